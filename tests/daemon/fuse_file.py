#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Mounts an empty file with FUSE (fuse(4)), whose close(2) can be held. Needs root.

    fuse_file.py FILE HOLD

While the file HOLD exists, a close adds a line to it and waits.
"""
import ctypes
import errno
import os
import stat
import struct
import sys
import time

GETATTR, OPEN, RELEASE, FLUSH, INIT, INTERRUPT = 3, 14, 18, 25, 26, 36
ANSWERS = {
    INIT: struct.pack("=4I2HI40x", 7, 31, 0, 0, 0, 0, 4096),
    GETATTR: struct.pack("=16xQ52x2I20x", 1, stat.S_IFREG | 0o600, 1),
    OPEN: bytes(16),
    RELEASE: b"",
    FLUSH: b"",
}


def main(path, hold):
    device = os.open("/dev/fuse", os.O_RDWR)
    options = f"fd={device},rootmode={stat.S_IFREG:o},user_id=0,group_id=0"
    if ctypes.CDLL(None).mount(b"test", path.encode(), b"fuse", 0, options.encode()):
        sys.exit(f"cannot mount {path}")
    while True:
        opcode, unique = struct.unpack_from("=4xIQ", os.read(device, 1 << 17))
        if opcode == INTERRUPT:
            continue
        if opcode == FLUSH and os.path.exists(hold):
            with open(hold, "a") as f:
                print("held", file=f)
            while os.path.exists(hold):
                time.sleep(0.01)
        body = ANSWERS.get(opcode, b"")
        error = 0 if opcode in ANSWERS else -errno.ENOSYS
        os.write(device, struct.pack("=IiQ", 16 + len(body), error, unique) + body)


main(*sys.argv[1:])
