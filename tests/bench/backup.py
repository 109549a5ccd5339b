# SPDX-License-Identifier: Apache-2.0
"""The cost of backups and restores of a file LUN, each beside its aim. Fails if an aim is missed.

    tests/commands/run.sh BUILD ../bench/backup        BENCH_MIB: the size of the LUN (2048)
"""
import json
import os
import pathlib
import re
import statistics
import subprocess
import sys
import time

sys.path.append("tests/commands")
from backup_fixture import BLOCK, M, BackupTest, frame, run  # noqa: E402
from command import PROGRAMS, main  # noqa: E402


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

    def stored(self):
        try:
            return sum(path.stat().st_blocks * 512 for path in self.repository.glob("disk/*.qcow2"))
        except FileNotFoundError:  # the merge has just ended
            return 0

    def expire_oldest(self, case):
        old, successor = self.json("backup", "list", "job")["versions"][:2]
        requests = {"op": "hello", "protocol": 1, "directory": str(self.to)}, {"op": "expire", "lun": "disk", "names": [old["name"]]}
        before = peak = self.stored()
        with subprocess.Popen([PROGRAMS / "holdfast", "backup", "serve", self.to], stdin=subprocess.PIPE,
                              stdout=subprocess.DEVNULL) as serve:
            serve.stdin.write(b"".join(frame(b"J", json.dumps(request).encode()) for request in requests))
            serve.stdin.close()
            while not os.waitid(os.P_PID, serve.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT):
                peak = max(peak, self.stored())
                time.sleep(0.002)
            read, written = map(int, re.findall(r"[rw]char: (\d+)", pathlib.Path(f"/proc/{serve.pid}/io").read_text()))
        self.assertFalse(self.file_of(old["name"]).exists())
        self.report(f"expiry, {case}: MiB of extra space", (peak - before) / M, 66)
        self.report(f"expiry, {case}: written / the smaller file", written / min(old["stored"], successor["stored"]), 1.2)
        self.report(f"expiry, {case}: read / the successor", read / successor["stored"], 2.3)

    def test_expiry(self):
        self.text("lun", "offline", "disk")
        run("fallocate", "--punch-hole", "-l", str(self.SIZE), self.disk)
        self.text("lun", "online", "disk")
        self.add_job("manual=on")
        self.backup()
        blocks = self.SIZE // BLOCK
        for case, changed in (("growth from empty", range(0, blocks, 2)), ("data doubled", range(1, blocks, 2)),
                              ("1 % changed", range(0, blocks, 100))):
            self.write(*changed)
            self.backup()
            self.expire_oldest(case)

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
