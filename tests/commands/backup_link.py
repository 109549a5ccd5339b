#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Stands in for ssh, and runs `holdfast backup serve`. Files beside the link to this script control the connection:

    program  the path of holdfast
    away     connections end, and new ones are refused
    silent   requests are not passed on
    slow     the same for the requests of the background copy, which are told that the destination still works
"""
import os
import pathlib
import select
import struct
import subprocess
import sys
import time

HERE = pathlib.Path(sys.argv[0]).parent
HEADER, HOSTS_BLOCKS_MAX = struct.Struct(">4sIQQ"), 16


def end_if_away(child=None):
    if (HERE / "away").exists() or (child and child.poll() is not None):
        sys.exit(child.returncode if child and child.returncode is not None else "ssh: connect to host nas port 22: Connection refused")


def receive(count, child):
    data = b""
    while len(data) < count:
        end_if_away(child)
        if select.select([0], [], [], 0.05)[0]:
            data += (more := os.read(0, count - len(data)))
            if not more:
                sys.exit()
    return data


def relay(child):
    while True:
        header = receive(HEADER.size, child)
        kind, length, _, count = HEADER.unpack(header)
        while (HERE / "silent").exists() or (kind == b"HFBZ" and count > HOSTS_BLOCKS_MAX and (HERE / "slow").exists()):
            if not (HERE / "silent").exists():
                os.write(1, HEADER.pack(b"HFBP", 0, 0, 0))
            time.sleep(0.05)
            end_if_away(child)
        child.stdin.write(header + receive(length, child))
        child.stdin.flush()


end_if_away()
with subprocess.Popen([(HERE / "program").read_text(), "backup", "serve", "/"], stdin=subprocess.PIPE) as server:
    relay(server)
