# SPDX-License-Identifier: Apache-2.0
"""Runs one job of tests/check.py with some mutants switched on."""

import dataclasses
import os
import re
import signal
import struct
import subprocess
import tempfile
import threading
import time
from pathlib import Path
from typing import Any, Optional

from tree import BUILD

ENTRY = struct.Struct("III")  # struct mutant of switch.h
FAILURE = re.compile(r"^(?: *FAILED\b|BROKEN|== seed | +\d+\. \S+:\d+ +- ).*", re.M)
HANGS = "hangs"
CLEANUP_SECONDS = 20  # from SIGTERM to SIGKILL


class Interrupted(Exception):
    pass


@dataclasses.dataclass
class Limits:
    wall: float  # seconds
    cpu: float
    stop_at_failure: bool


@dataclasses.dataclass
class Outcome:
    failure: str         # a line for people; empty if the job passed
    reached: list[str]   # names of mutants, switched on or not
    infected: list[str]  # those that had another value than the condition, in the order of the first time
    wall: float
    cpu: float
    prints_failures: bool

    @property
    def timed_out(self) -> bool:
        return self.failure.startswith(HANGS)


class Trials:
    """`check` is tests/check.py of the copy. run() may be called from several threads; `stop` ends all runs with Interrupted."""

    def __init__(self, check: Any, names: list[str], logs: Path):
        self.check = check
        self.names = names
        self.logs = logs
        self.stop = threading.Event()

    def run(self, job: Any, on: list[str], limits: Limits) -> Outcome:
        if self.stop.is_set():
            raise Interrupted
        # The directory takes what a stopped test leaves behind. Some tests run programs as another user.
        with tempfile.TemporaryDirectory(prefix="hfm", ignore_cleanup_errors=True) as directory:
            os.chmod(directory, 0o1777)
            table, log = Path(directory, "mutants"), Path(directory, "log")
            table.write_bytes(b"".join(ENTRY.pack(name in on, 0, 0) for name in [""] + self.names))
            table.chmod(0o666)
            no_core = dataclasses.replace(job, command=f"ulimit -c 0; {job.command}")
            began = time.monotonic()
            process = self.check.start(no_core, BUILD, log, {"HF_MUTANTS": str(table), "TMPDIR": directory})
            stopped_for, cpu = self.wait(process, log, limits)
            wall = time.monotonic() - began
            output = read_end(log)
            entries: dict[str, tuple[int, ...]] = dict(zip(self.names, ENTRY.iter_unpack(table.read_bytes()[ENTRY.size:])))
        if self.stop.is_set():
            raise Interrupted
        printed = FAILURE.search(output)
        failure = stopped_for or self.check.judge(output, process.returncode, False).why
        if failure:
            failure = " ".join(printed[0].split())[:200] if printed else failure
            number = self.names.index(on[0]) + 1 if len(on) == 1 else "group" if on else "plain"
            (self.logs / f"{job.name.replace('/', '-')}.{number}.log").write_text(output)
        infected = sorted((name for name in entries if entries[name][2]), key=lambda name: entries[name][2])
        return Outcome(failure, [name for name in entries if entries[name][1]], infected, wall, cpu, bool(printed))

    def wait(self, process: subprocess.Popen[bytes], log: Path, limits: Limits) -> tuple[str, float]:
        """Waits for the end of the job. Returns why it was stopped, if it was, and its CPU seconds."""
        began = time.monotonic()
        stopped: Optional[float] = None
        why = ""
        while True:
            pid, status, usage = os.wait4(process.pid, os.WNOHANG)
            if pid:
                process.returncode = os.waitstatus_to_exitcode(status)
                self.check.kill_leftovers(process, stopped is not None)
                return why, usage.ru_utime + usage.ru_stime
            now = time.monotonic()
            if stopped is None:
                if self.stop.is_set() or now > began + limits.wall:
                    why = f"{HANGS} for {limits.wall:.0f} s"
                elif now > began + 1 and cpu_seconds(process.pid) > limits.cpu:
                    why = f"{HANGS} for {limits.cpu:.0f} s of CPU time"
                elif limits.stop_at_failure and FAILURE.search(read_end(log)):
                    why = "failed"
                if why:
                    stopped = now
                    self.check.signal_group(process, signal.SIGTERM)
            elif now > stopped + CLEANUP_SECONDS:
                self.check.signal_group(process, signal.SIGKILL)
            time.sleep(min(0.25, 0.01 + (now - began) / 4))


def cpu_seconds(pid: int) -> float:
    """Of a running process and its descendants. Tests set limits of their own, so RLIMIT_CPU cannot be used."""
    try:
        ticks = sum(map(int, Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:15]))
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
    except OSError:
        return 0
    return ticks / os.sysconf("SC_CLK_TCK") + sum(cpu_seconds(int(child)) for child in children)


def read_end(log: Path) -> str:
    """A mutant may make a test print without end."""
    with open(log, "rb") as file:
        file.seek(max(0, log.stat().st_size - (256 << 10)))
        return file.read().decode(errors="replace")
