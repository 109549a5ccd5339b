#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Makes a gateway lose its messages: removes the object that gets them, whenever it is made anew.

    unbox.py CEPH_CONF POOL OBJECT

It prints "ready" after the first removal, and runs until it is killed.
"""
import contextlib
import sys
import time

import rados


def main(conf: str, pool: str, box: str) -> None:
    with rados.Rados(conffile=conf) as cluster, cluster.open_ioctx(pool) as objects:
        objects.remove_object(box)
        print("ready", flush=True)
        while True:
            with contextlib.suppress(rados.ObjectNotFound):
                objects.remove_object(box)
            time.sleep(0.002)


main(*sys.argv[1:])
