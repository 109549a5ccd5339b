# SPDX-License-Identifier: Apache-2.0
"""Logs in once for each socket, and runs the commands that sg_io.c sends there on LUN 0, until it is killed.

    sg_sessions.py TARGET {SOCKET PORT INITIATOR}...
"""
import select
import socket
import struct
import sys

from nexus import Session

SCSI_RESPONSE, DATA_IN, CHECK_CONDITION = 0x21, 0x25, 2


def execute(session, request):
    cdb, to_read = struct.unpack_from("=16sI", request)
    data = request[20:]
    flags = 0x81 | (0x40 if to_read else 0) | (0x20 if data else 0)  # F and SIMPLE, R, W (RFC 7143 11.3.1)
    header = struct.pack(">BBxxI8xIIII16s", 0x01, flags, len(data), session.itt, to_read + len(data), session.cmdsn, session.statsn, cdb)
    session.s.sendall(header + data + bytes(-len(data) % 4))
    session.itt += 1
    session.cmdsn += 1
    received = b""
    while True:
        header, segment = session.receive()
        if header[0] == DATA_IN:
            received += segment
        if header[0] == SCSI_RESPONSE or (header[0] == DATA_IN and header[1] & 1):
            session.statsn = struct.unpack_from(">I", header, 24)[0] + 1
            return header[3:4] + (segment[2:] if header[3] == CHECK_CONDITION else received)


def main(target, *arguments):
    sessions = {}
    for path, port, initiator in zip(*[iter(arguments)] * 3):
        listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        listener.bind(path)
        listener.listen()
        sessions[listener] = Session(int(port), target, initiator, 1)
    print("ready", flush=True)
    while True:
        for listener in select.select(sessions, [], [])[0]:
            with listener.accept()[0] as client:
                client.send(execute(sessions[listener], client.recv(1 << 17)))


if __name__ == "__main__":
    main(*sys.argv[1:])
