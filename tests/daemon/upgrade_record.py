#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Prints the fields of a handover record (target/base/record.h), as lines KIND:NAME=HEX.

    upgrade_record.py FILE
"""
import sys


def items(data):
    while data:
        name, rest = data.split(b"\0", 1)
        end = 4 + int.from_bytes(rest[:4], "big")
        yield name.decode(), rest[4:end]
        data = rest[end:]


with open(sys.argv[1], "rb") as file:
    record = file.read()
for kind, fields in items(record[16:]):
    for name, value in items(fields):
        print(f"{kind}:{name}={value.hex()}")
