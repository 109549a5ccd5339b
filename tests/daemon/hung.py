#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""What is rarely asked of a disk, all at once: a session for each LUN sends flushes, discards and
questions, says "sent", waits for all the answers, and says how many were GOOD.

    hung.py PORT TARGET INITIATOR LUN...
"""
import socket
import struct
import sys

BLOCKS = 8                              # per discard

COMMANDS = (                            # name, CDB, data out, length of data in
    ("SYNCHRONIZE CACHE", struct.pack(">B9x", 0x35), b"", 0),
    ("UNMAP", struct.pack(">B6xHx", 0x42, 24),
     struct.pack(">HH4xQI4x", 22, 16, 64, BLOCKS), 0),
    ("WRITE SAME", struct.pack(">BBQIBB", 0x93, 0x08, 128, BLOCKS, 0, 0), bytes(512), 0),
    ("PRE-FETCH", struct.pack(">BBIBHB", 0x34, 0, 256, 0, BLOCKS, 0), b"", 0),
) + 4 * (
    ("GET LBA STATUS", struct.pack(">BBQIBB", 0x9e, 0x12, 0, 24, 0, 0), b"", 24),
    ("LOG SENSE", struct.pack(">BBB4xHB", 0x4d, 0, 0x4c, 256, 0), b"", 256),
)


class Session:
    def __init__(self, port, target, initiator, lun, isid):
        self.s = socket.create_connection(("127.0.0.1", port), timeout=120)
        self.lun = lun
        text = "".join(f"{k}={v}\0" for k, v in (
            ("InitiatorName", initiator), ("SessionType", "Normal"),
            ("TargetName", target))).encode()
        # Login, immediate; T=1, operational negotiation to full feature phase (RFC 7143 11.12).
        self.s.sendall(struct.pack(">BBBBI6sHIHHII16x", 0x43, 0x87, 0, 0, len(text),
                                   b"\x80\0" + struct.pack(">I", isid), 0, 0, 0, 0, 1, 0) +
                       text + b"\0" * (-len(text) % 4))
        answer = self.receive()
        if answer[0] != 0x23 or answer[36]:
            raise SystemExit(f"login failed: {answer.hex()}")
        self.statsn = struct.unpack_from(">I", answer, 24)[0] + 1

    def exactly(self, n):
        b = b""
        while len(b) < n:
            got = self.s.recv(n - len(b))
            if not got:
                raise SystemExit("the target closed the connection")
            b += got
        return b

    def receive(self):
        bhs = self.exactly(48)
        n = int.from_bytes(bhs[5:8], "big")
        self.data = self.exactly(n + -n % 4)
        return bhs

    def send(self):
        for i, (_, cdb, out, length) in enumerate(COMMANDS):
            # F, SIMPLE, and W with all its data immediate (11.3), or R.
            flags = 0x81 | (0x20 if out else 0x40 if length else 0)
            self.s.sendall(struct.pack(">BBxxI8sIIII16s", 0x01, flags, len(out),
                                       struct.pack(">H6x", self.lun), i + 1, len(out) or length,
                                       i + 1, self.statsn, cdb.ljust(16, b"\0")) + out)

    def answers(self):
        """The names of those that were not GOOD."""
        left, bad = len(COMMANDS), []
        while left:
            bhs = self.receive()
            # A response, or the last Data-In with the status in it.
            if bhs[0] == 0x21 or (bhs[0] == 0x25 and bhs[1] & 1):
                left -= 1
                if bhs[3]:
                    name = COMMANDS[struct.unpack_from(">I", bhs, 16)[0] - 1][0]
                    bad.append(f"{name} (status {bhs[3]:02x} {self.data.hex()})")
        return bad


def main():
    port, target, initiator = int(sys.argv[1]), sys.argv[2], sys.argv[3]
    sessions = [Session(port, target, initiator, int(lun), i + 1)
                for i, lun in enumerate(sys.argv[4:])]
    for s in sessions:
        s.send()
    print("sent", flush=True)
    bad = [f"LUN {s.lun}: {name}" for s in sessions for name in s.answers()]
    print("bad:", ", ".join(bad) if bad else "none", flush=True)


main()
