#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Runs a command in a terminal of its own, and prints what it writes there.

    terminal.py LINES COLUMNS KEYS COMMAND...

When the command has written "q ends", the last line of a screen of `holdfast top`, it types
KEYS, if there are any.
Its exit status is that of the command, or 99 if the command left the terminal in another mode than
it found it.
"""
import fcntl
import os
import pty
import select
import struct
import subprocess
import sys
import termios


def main():
    lines, columns, keys = int(sys.argv[1]), int(sys.argv[2]), sys.argv[3].encode()
    ours, theirs = pty.openpty()
    fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("HHHH", lines, columns, 0, 0))
    before = termios.tcgetattr(theirs)
    p = subprocess.Popen(sys.argv[4:], stdin=theirs, stdout=theirs, stderr=theirs,
                         preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0),
                         start_new_session=True)
    out = b""
    while True:
        ended = p.poll() is not None
        if select.select([ours], [], [], 0 if ended else 0.1)[0]:
            out += os.read(ours, 65536)
        elif ended:
            break
        if keys and b"q ends" in out:
            os.write(ours, keys)
            keys = b""
    after = termios.tcgetattr(theirs)
    sys.stdout.buffer.write(out.replace(b"\r\n", b"\n"))
    sys.exit(99 if after != before else 128 - p.returncode if p.returncode < 0 else p.returncode)


main()
