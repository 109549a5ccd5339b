# SPDX-License-Identifier: Apache-2.0
"""Controls injector.c in the processes that run with `Injector.environment`."""
import mmap
import struct

from command import PROGRAMS

OFF, FAIL, KILL, HOLD = range(4)


class Injector:
    """Calls count if their file is below the directory of `path`."""

    def __init__(self, path):
        path.write_bytes(bytes(512))
        with open(path, "r+b") as file:
            self.shared = mmap.mmap(file.fileno(), 0)
        self.environment = [f"LD_PRELOAD={PROGRAMS}/tests/commands/injector.so", f"HOLDFAST_FAULTS={path}"]

    def arm(self, mode, nth, only=""):
        """only: the name of the one function whose calls count."""
        self.shared[4:] = struct.pack("II32s468x", 0, nth, only.encode())
        self.shared[:4] = struct.pack("I", mode)

    def hit(self):
        """The function and the path of the Nth call; "" if there were fewer calls."""
        return self.shared[44:].split(b"\0")[0].decode()

    def disarm(self):
        """Also releases a call that is held. Returns the number of calls."""
        self.shared[:4] = struct.pack("I", OFF)
        return struct.unpack_from("I", self.shared, 4)[0]
