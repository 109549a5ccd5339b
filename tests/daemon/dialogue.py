#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Runs a command in a terminal of its own, answers its prompts, and prints what it wrote there.

    dialogue.py PROMPT ANSWER... -- COMMAND...

Each time the new output ends with the regular expression PROMPT, it types the next ANSWER as it is.
The exit status is that of the command.
"""
import os
import pty
import re
import signal
import sys

HANG_SECONDS = 120


def read(terminal):
    try:
        return os.read(terminal, 65536)
    except OSError:  # the command has ended
        return b""


def main():
    split = sys.argv.index("--")
    prompt = re.compile(os.fsencode(sys.argv[1]) + rb"\Z")
    answers, command = sys.argv[2:split], sys.argv[split + 1:]
    pid, terminal = pty.fork()
    if pid == 0:
        os.execvp(command[0], command)
    signal.alarm(HANG_SECONDS)
    fresh = b""
    while data := read(terminal):
        os.write(1, data.replace(b"\r", b""))
        fresh += data
        if answers and prompt.search(fresh):
            os.write(terminal, os.fsencode(answers.pop(0)))
            fresh = b""
    return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])


sys.exit(main())
