# SPDX-License-Identifier: Apache-2.0
"""The time of a restore with `--serve-early`, beside an ordinary one. Fails if an aim is missed.

    tests/commands/run.sh BUILD ../bench/early_restore        BENCH_MIB: the data of the full disk (4096)
"""
import os
import statistics
import sys
import time

sys.path.append("tests/commands")
from backup_fixture import BLOCK, M, BackupTest  # noqa: E402
from command import main  # noqa: E402
from serve_early_fixture import GOOD, EarlyTest  # noqa: E402


class Restore(EarlyTest):
    """From a directory on this server."""

    def preload(self):
        return BackupTest.preload(self)

    def make_daemon(self, environment=()):
        BackupTest.make_daemon(self, environment)

    def setUp(self):
        BackupTest.setUp(self)

    def save(self, pieces, length):
        self.stop()
        with open(self.disk, "r+b") as file:
            for piece in range(pieces):
                os.pwrite(file.fileno(), os.urandom(length), piece * (self.SIZE // pieces // BLOCK * BLOCK))
        self.start_daemon()
        self.add_job("manual=on")
        self.backup()

    def plan_replacement(self, *options):
        self.lose_disk()
        os.sync()
        line = ["storage", "replace", "--hosts-restarted", *options]
        return [*line, "--plan", self.json(*line, "--dry-run")["id"]]

    def report(self, name, value, aim):
        print(f"{name:70} {value:8.2f}   aim {aim}", flush=True)
        self.assertLessEqual(value, aim)


class FullDisk(Restore):
    SIZE = int(os.getenv("BENCH_MIB", "4096")) * M

    def seconds(self, *options):
        line = self.plan_replacement(*options)
        began = time.monotonic()
        self.text(*line)
        return time.monotonic() - began

    def test_with_idle_hosts(self):
        self.save(self.SIZE // M, M)
        rounds = []
        for _ in range(3):  # in both orders, because the speed of a drive drifts
            first, ordinary, ordinary_again, last = (self.seconds(*["--serve-early"] * early) for early in (1, 0, 0, 1))
            rounds += (first, ordinary), (last, ordinary_again)
        print("seconds, early and ordinary:", "; ".join(f"{early:.2f}, {ordinary:.2f}" for early, ordinary in rounds))
        self.report("time of an early restore / an ordinary one", statistics.median(a / b for a, b in rounds), 1.2)


class LargeDisk(Restore):
    SIZE = 10 << 40

    def test_the_first_write(self):
        self.save(2000, BLOCK)
        line = self.plan_replacement("--serve-early")
        began = time.monotonic()
        self.await_line(self.start(*line), "is served now")
        self.text("host", "admit", "--all")
        self.assertEqual(self.put(1), GOOD)
        self.report("seconds until a host has written to a thin disk of 10 TiB", time.monotonic() - began, 60)


if __name__ == "__main__":
    main()
