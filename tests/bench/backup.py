# SPDX-License-Identifier: Apache-2.0
"""The cost of backups and restores of a file LUN, each beside its aim. Fails if an aim is missed.

    tests/commands/run.sh BUILD ../bench/backup        BENCH_MIB: the size of the LUN (2048)
"""
import os
import pathlib
import re
import statistics
import sys
import time

sys.path.append("tests/commands")
from backup_fixture import BLOCK, M, BackupTest, run  # noqa: E402
from command import main  # noqa: E402


class Bench(BackupTest):
    SIZE = int(os.getenv("BENCH_MIB", "2048")) * M

    def preload(self):
        return []

    def store(self):
        keys, data = super().store(), self.random.randbytes(M)
        with open(self.disk, "wb") as file:
            file.writelines(data for _ in range(self.SIZE // M))
        return keys

    def report(self, name, value, aim, at_least=False):
        print(f"{name:70} {value:8.3f}   aim {aim}", flush=True)
        with self.subTest(name):
            self.assertTrue(value >= aim if at_least else value <= aim)

    def change(self):
        blocks = self.random.sample(range(self.SIZE // BLOCK), self.SIZE // BLOCK // 100)
        self.write(*blocks)
        return len(blocks) * BLOCK

    def cold_seconds(self, action):
        for path in self.disk, *self.repository.glob("disk/*.qcow2"):
            with open(path, "rb") as file:
                os.fsync(file.fileno())
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        began = time.monotonic()
        action()
        return time.monotonic() - began

    def restore_over_cp(self):
        copy = self.dir / "data/cp.img"
        cp = self.cold_seconds(lambda: (run("cp", "--reflink=never", self.disk, copy), run("sync", copy)))
        copy.unlink()
        restore = self.cold_seconds(lambda: self.text("backup", "restore", "--force", "job", "disk", "copy"))
        self.text("lun", "delete", "--force", "copy")
        print(f"cp {self.SIZE / cp / 1e6:.0f} MB/s, restore {self.SIZE / restore / 1e6:.0f} MB/s")
        return cp / restore

    def resident_mib(self):
        """Of the daemon and the destination's process."""
        daemon = pathlib.Path(f"/proc/{self.daemon.process.pid}")
        try:
            pids = [daemon.name, *(pid for path in daemon.glob("task/*/children") for pid in path.read_text().split())]
            text = "".join(pathlib.Path(f"/proc/{pid}/status").read_text() for pid in pids)
            return sum(map(int, re.findall(r"VmRSS:\s+(\d+)", text))) / 1024
        except OSError:  # a thread or process has just ended
            return 0

    def test_figures(self):
        self.add_job("manual=on")
        self.backup()
        changed, output = self.change(), self.json("backup", "run", "job")
        for what in "read", "sent":
            self.report(f"after 1 % has changed: {what} / changed", output["luns"][0][what] / changed, 1.2)
        self.report("after 1 % has changed: stored / changed", self.json("backup", "list", "job")["versions"][-1]["stored"] / changed, 1.2)
        changed = self.change()
        self.crash()
        output = self.json("backup", "run", "job")
        self.report("after kill -9: traffic beyond the change, % of the disk",
                    100 * (output["luns"][0]["sent"] + output["received"] - changed) / self.SIZE, 0.2)
        self.report("speed of a restore / cp, median of 3", statistics.median(self.restore_over_cp() for _ in range(3)), 0.8, True)
        self.text("lun", "resize", "disk", "1T")
        self.crash()
        self.write(*range(0, (1 << 40) // BLOCK, 8192))
        idle = peak = self.resident_mib()
        job = self.request(cmd="backup run", source="job")["job"]
        while self.request(cmd="snapshot job", job=job)["stage"] != "done":
            peak = max(peak, self.resident_mib())
            time.sleep(0.02)
        self.report("MiB of memory for a run of 1 TiB, with data in each 512 MiB", peak - idle, 64)


main()
