#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Runs a command of `holdfast`, and kills it with SIGKILL at one step of its talk with the daemon.

    control_proxy.py SOCKET STEP HOLDFAST ARGUMENT...

Step 2N - 1 comes before the daemon gets request N, and step 2N before the command gets the answer.
Exits with 0 after the kill, and with 3 if the command has ended before that step.
"""
import os
import select
import socket
import subprocess
import sys


def main():
    path, step, program = sys.argv[1], int(sys.argv[2]), sys.argv[3]
    listener = socket.socket(socket.AF_UNIX)
    listener.bind(path + ".proxy")
    listener.listen()
    command = subprocess.Popen([program, "--socket", path + ".proxy"] + sys.argv[4:])
    try:
        while command.poll() is None:
            if not select.select([listener], [], [], 0.01)[0]:
                continue
            with listener.accept()[0] as client, socket.socket(socket.AF_UNIX) as daemon:
                daemon.connect(path)
                for source, sink in (client, daemon), (daemon, client):
                    line = source.makefile("rb").readline()
                    step -= 1
                    if not step:
                        command.kill()
                        command.wait()
                        return 0
                    sink.sendall(line)
        return 3
    finally:
        os.unlink(path + ".proxy")


sys.exit(main())
