#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""A path that can fail: passes TCP connections to 127.0.0.1 on to another port or network namespace.

    relay.py [--from PID] [--to PID] [--mute FILE] PORT[:TO]...

PID: a process in whose namespace it listens or connects. It prints "ready".

While it is stopped (SIGSTOP), nobody learns that the other side is out of reach, as with a broken
switch. With --mute it carries iSCSI, and while FILE exists, the target never gets a READ KEYS.
"""
import argparse
import ctypes
import os
import socket
import threading

CLONE_NEWNET = 0x40000000


def enter(pid):
    """Sockets belong to the namespace in which they were made; os.setns() is too new."""
    with open(f"/proc/{pid}/ns/net", encoding="ascii") as ns:
        if ctypes.CDLL(None, use_errno=True).setns(ns.fileno(), CLONE_NEWNET):
            raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def read(s, n):
    b = b""
    while len(b) < n:
        got = s.recv(n - len(b))
        if not got:
            raise EOFError
        b += got
    return b


def pdus(s):
    """Whole PDUs: header, additional headers, data (RFC 7143 11.2). There are no digests."""
    while True:
        bhs = read(s, 48)
        n = int.from_bytes(bhs[5:8], "big")
        yield bhs + read(s, 4 * bhs[4] + n + -n % 4)


def read_keys(pdu):
    return pdu[0] & 0x3f == 1 and pdu[32:34] == b"\x5e\0"


def pieces(s, mute):
    """What is to be passed on. mute None: everything, as it comes."""
    if mute is None:
        while data := s.recv(1 << 16):
            yield data
    else:
        yield from (pdu for pdu in pdus(s) if not (read_keys(pdu) and os.path.exists(mute)))


def forward(source, sink, mute):
    try:
        for piece in pieces(source, mute):
            sink.sendall(piece)
    except (EOFError, OSError):
        pass
    for s in source, sink:
        try:
            s.shutdown(socket.SHUT_RDWR)
        except OSError:
            pass


def serve(listener, port, mute):
    while True:
        near = listener.accept()[0]
        try:
            far = socket.create_connection(("127.0.0.1", port), timeout=120)
        except OSError:
            near.close()
            continue
        far.settimeout(None)
        for s in near, far:
            s.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for way in (near, far, mute), (far, near, None):
            threading.Thread(target=forward, args=way, daemon=True).start()


def main():
    arguments = argparse.ArgumentParser()
    arguments.add_argument("--from", dest="near", metavar="PID")
    arguments.add_argument("--to", dest="far", metavar="PID")
    arguments.add_argument("--mute", metavar="FILE")
    arguments.add_argument("ports", nargs="+", metavar="PORT[:TO]")
    a = arguments.parse_args()
    ports = [[int(n) for n in p.split(":")] for p in a.ports]
    if a.near:
        enter(a.near)
    listeners = [socket.create_server(("127.0.0.1", p[0]), backlog=64) for p in ports]
    if a.far:
        enter(a.far)
    threads = [threading.Thread(target=serve, args=(s, p[-1], a.mute)) for s, p in zip(listeners, ports)]
    for t in threads:
        t.start()
    print("ready", flush=True)
    for t in threads:
        t.join()


main()
