#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""An iSCSI proxy on 127.0.0.1 with which a test acts at an exact point of the doctor's run.

    trigger.py PORT TO [PATTERN N ACTION]...

Before it passes on the N-th SCSI command (counted from 1, over all connections) that matches the regular expression PATTERN, it runs
the bash command ACTION and waits for it. If ACTION fails, the target never gets that command. A command is matched as its CDB in
lower-case hexadecimal digits, a space, and the length of its immediate data. No reservation command overtakes one that waits for its
ACTION. The proxy prints "ready" when it listens.

An ACTION of the form @OFFSET=HEX changes the command instead: it overwrites the PDU from that byte on. The CDB is at 32, immediate data
at 48. A correct target then behaves like a faulty one. If N is "all", the rule applies to each command that matches.
"""
import contextlib
import re
import socket
import subprocess
import sys
import threading
from collections.abc import Iterator

SCSI_COMMAND = 0x01
PERSISTENT_RESERVE = (0x5e, 0x5f)
reservation_lock = threading.Lock()


class Rule:
    def __init__(self, pattern: str, n: str, action: str) -> None:
        self.pattern, self.left, self.action = re.compile(pattern), None if n == "all" else int(n), action
        self.lock = threading.Lock()

    def passes(self, command: str, pdu: bytearray) -> bool:
        if not self.pattern.search(command):
            return True
        with self.lock:
            if self.left is not None:
                self.left -= 1
            due = not self.left
        if due and (patch := re.fullmatch(r"@(\d+)=(\w+)", self.action)):
            at, data = int(patch[1]), bytes.fromhex(patch[2])
            pdu[at:at + len(data)] = data
            return True
        return not due or subprocess.run(["bash", "-c", self.action], check=False).returncode == 0


def pdus(source: socket.socket) -> Iterator[bytearray]:
    """Whole PDUs without digests (RFC 7143 11.2), until the connection ends."""
    with source.makefile("rb") as f:
        while len(bhs := f.read(48)) == 48:
            n = int.from_bytes(bhs[5:8], "big")
            yield bytearray(bhs + f.read(4 * bhs[4] + n + -n % 4))


def passes(pdu: bytearray, rules: list[Rule]) -> bool:
    if pdu[0] & 0x3f != SCSI_COMMAND:
        return True
    command = f"{pdu[32:48].hex()} {int.from_bytes(pdu[5:8], 'big')}"
    with reservation_lock if pdu[32] in PERSISTENT_RESERVE else contextlib.nullcontext():
        return all(rule.passes(command, pdu) for rule in rules)


def forward(source: socket.socket, sink: socket.socket, rules: list[Rule]) -> None:
    try:
        for pdu in pdus(source):
            if passes(pdu, rules):
                sink.sendall(pdu)
    except OSError:
        pass
    for s in source, sink:
        try:
            s.shutdown(socket.SHUT_RDWR)
        except OSError:
            pass


def main() -> None:
    port, to, *words = sys.argv[1:]
    rules = [Rule(*words[i:i + 3]) for i in range(0, len(words), 3)]
    listener = socket.create_server(("127.0.0.1", int(port)))
    print("ready", flush=True)
    while True:
        near = listener.accept()[0]
        far = socket.create_connection(("127.0.0.1", int(to)))
        for s in near, far:
            s.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for way in (near, far, rules), (far, near, []):
            threading.Thread(target=forward, args=way, daemon=True).start()


main()
