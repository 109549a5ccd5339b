#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Prints each lock and atomic read-modify-write in these C files that the list does not allow, and each entry that allows nothing.

It finds calls, but no operator on an atomic variable, such as ++.

    locks.py LIST FILE...
"""
import pathlib
import re
import sys

SHARED = re.compile(r"atomic_(fetch_|\w+_fetch|exchange|compare|flag_test|test_and)|__sync_|uatomic_(?!read|set|load|store)|"
                    r"pthread_(mutex|rwlock|spin)_\w*(?<!un)lock\(")
DEFINITION = re.compile(r"(?:[a-z][^(]*\b)(\w+)\(|#define (\w+)")


def read_entries(path):
    """Returns {(PATH, FUNCTION or None)}. A line that begins with a tab continues the one before."""
    entries = set()
    for line in pathlib.Path(path).read_text().replace("\n\t", " ").splitlines():
        if not line or line.startswith("#"):
            continue
        subject, _, reason = line.partition(": ")
        if not reason.strip():
            sys.exit(f"{path}: {line}: expected PATH [FUNCTION...]: REASON")
        where, *functions = subject.split()
        entries |= {(where, function) for function in functions or [None]}
    return entries


def sites(file):
    """Yields the line's number and the function of each."""
    function = ""
    for number, line in enumerate(pathlib.Path(file).read_text().splitlines(), 1):
        if found := DEFINITION.match(line):
            function = found[1] or found[2]
        if SHARED.search(line):
            yield number, function


def main(listed, *files):
    entries, used = read_entries(listed), set()
    for file in files:
        places = {(str(path), None) for path in (file, *pathlib.PurePath(file).parents)}
        for number, function in sites(file):
            allowing = entries & (places | {(file, function)})
            used |= allowing
            if not allowing:
                print(f"{file}:{number}: {function}")
    for where, function in sorted(entries - used, key=str):
        print(f"{listed}: {where} {function or 'as a whole'} has no lock or atomic operation")


main(*sys.argv[1:])
