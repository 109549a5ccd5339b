# SPDX-License-Identifier: Apache-2.0
"""The speed of a move from a modelled drive, and what its hosts keep. README.md has the method.

    tests/commands/run.sh BUILD ../bench/move Figures

BENCH_OLD: a directory with the holdfastd and holdfast to compare with. BENCH_SECONDS=10: of each measurement and its warm-up.
"""
import os
import pathlib
import subprocess
import sys
import time
import unittest

sys.path.append("tests/commands")
from backup_fixture import M  # noqa: E402
from busy_drives import ONE_DISK, TWELVE_DISKS, Server  # noqa: E402
from command import PROGRAMS, main, soon  # noqa: E402
from model_drive import Crowd, Load, Model, ModelDrive  # noqa: E402

SIZE = 16384 * M
ARRAY = Model(12, 0.006, 150 * 10 ** 6, stripe=256 << 10, ncq=32)
SATURATING, LIGHT = Load(8, depth=32, percent_writes=30), Load(1, depth=2, percent_writes=30)
ROWS = {"array, saturated": (ARRAY, SATURATING), "array, light load": (ARRAY, LIGHT), "array, idle": (ARRAY, None),
        "slow array, saturated": (TWELVE_DISKS, SATURATING), "one disk, saturated": (ONE_DISK, SATURATING),
        "one disk, light load": (ONE_DISK, LIGHT)}


class Mover(Server):
    LUN_KEYS = ", format: raw"

    def paths(self):
        self.drive = ModelDrive(self, "drive", SIZE + 32 * M, full=True)
        return [self.drive.partition(1, 12 * M, SIZE), self.drive.partition(2, SIZE + 12 * M, 12 * M)]

    def copied(self):
        return sum(job["done"] for job in self.request(cmd="job list")["jobs"])

    def rates(self, crowd, seconds):
        """Returns the hosts' IOPS, and the MB/s of the move."""
        time.sleep(seconds / 2)
        before = time.monotonic(), crowd.total("commands") if crowd else 0, self.copied()
        time.sleep(seconds)
        took = time.monotonic() - before[0]
        return ((crowd.total("commands") if crowd else 0) - before[1]) / took, (self.copied() - before[2]) / took / 1e6

    def measure(self, model, load, seconds):
        """Returns the MB/s, and the share of their IOPS that hosts keep."""
        line = ["storage", "replace", "--force", f"disk1={self.dir}/moved.img"]
        soon(lambda: self.request(cmd="status")["config_copy"]["current"])
        line += ["--plan", self.json(*line, "--dry-run")["id"]]
        self.set_speed(model)
        crowd = load and Crowd(self, SIZE, load)
        alone, _ = self.rates(crowd, seconds * bool(load))
        command = self.enterContext(subprocess.Popen([self.CLI, "--socket", self.socket, *line], stdout=subprocess.DEVNULL))
        self.addCleanup(command.kill)
        soon(self.copied)
        beside, speed = self.rates(crowd, seconds)
        return speed, beside / alone if load else 1


class Figures(unittest.TestCase):
    def test_move(self):
        builds = {"new": PROGRAMS} | ({"old": pathlib.Path(os.environ["BENCH_OLD"]).resolve()} if "BENCH_OLD" in os.environ else {})
        for name, (model, load) in ROWS.items():
            for build, programs in builds.items() if os.getenv("BENCH_ROW", "") in name else ():
                with Mover(model, programs) as server:
                    speed, kept = server.measure(model, load, float(os.getenv("BENCH_SECONDS", "10")))
                print(f"{name:24}{build:4}{speed:8.1f} MB/s, hosts keep {kept:4.0%}", flush=True)
                self.assertGreater(speed, 0)


if __name__ == "__main__":
    main()
