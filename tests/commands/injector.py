# SPDX-License-Identifier: Apache-2.0
"""Controls injector.c in the processes that run with `Injector.environment`."""
import itertools
import mmap
import os
import re
import struct
import zlib

from command import PROGRAMS

OFF, FAIL, KILL, HOLD, LOOKUP, DENY = range(6)
MODES = {"fail": FAIL, "kill": KILL, "lookup": LOOKUP, "deny": DENY}
STRIDE = int(os.getenv("HF_STRIDE", "1"))
# With these codes a command says that it does not know the outcome, or that the change stays without its full effect.
UNDECIDED = {"killed", "unreachable", "timeout", "unfinished"}


def sweep(name, victims, try_fault, modes=None):
    """Calls try_fault(victim, mode, N) for rising N, until it returns False because there are fewer calls.

    Fails if a victim makes no call at all. It need not make a lookup.
    HF_STRIDE=K tries only each Kth N, and no lookups. HF_MODES=lookup tries only those. HF_CASE="daemon kill 17" tries one.
    HF_FIRST=1 to K divides a whole sweep among K jobs with that stride.
    """
    if case := os.getenv("HF_CASE"):
        victim, mode, nth = case.split()
        assert try_fault(victim, mode, int(nth)), "there are fewer calls"
        return
    modes = modes or os.getenv("HF_MODES", "fail kill lookup" if STRIDE == 1 else "fail kill").split()
    for victim, mode in itertools.product(victims, modes):
        # The commands share most of their calls, so each begins at another one.
        first = nth = int(os.getenv("HF_FIRST", "0")) or 1 + zlib.crc32(f"{name} {MODES[mode]}".encode()) % STRIDE
        while try_fault(victim, mode, nth):
            nth += STRIDE
        assert nth > first or try_fault(victim, mode, 1) or mode == "lookup", f"{name}: no fault was injected: {victim} {mode}"


class Injector:
    """Calls count if their file is below the directory of `path`."""

    def __init__(self, path):
        path.write_bytes(bytes(512))
        with open(path, "r+b") as file:
            self.shared = mmap.mmap(file.fileno(), 0)
        library = f"{PROGRAMS}/tests/commands/injector.so"
        assert os.path.exists(library), f"{library} is not built, so no call would fail"
        self.environment = [f"LD_PRELOAD={library}", f"HOLDFAST_FAULTS={path}"]

    def arm(self, mode, nth, only=""):
        """only: the one function whose calls count, and after a blank a part of their path. A call that is held stays so."""
        self.shared[4:508] = struct.pack("II32s464x", 0, nth, only.encode())
        if mode == HOLD:
            self.shared[508:] = struct.pack("I", 1)
        self.shared[:4] = struct.pack("I", mode)

    def hit(self):
        """The function and the path of the Nth call; "" if there were fewer calls."""
        return self.shared[44:].split(b"\0")[0].decode()

    def hit_saved_state(self):
        """After such a fault, the daemon reports its state_dir as failed for up to a minute."""
        return bool(re.match(r"(pwrite|pwritev2|fdatasync) .*/state/", self.hit()))

    def release(self):
        """Lets a call that is held go on."""
        self.shared[508:] = bytes(4)

    def stop_counting(self):
        self.shared[:4] = struct.pack("I", OFF)

    def disarm(self):
        """Also releases a call that is held. Returns the number of calls."""
        self.stop_counting()
        self.release()
        return struct.unpack_from("I", self.shared, 4)[0]


class Injected:
    """For a BackupTest: its daemon runs with `self.injector`."""

    def preload(self):
        self.injector = Injector(self.dir / "faults")
        library, control = self.injector.environment
        return [f"{super().preload()[0]}:{library.partition('=')[2]}", control]
