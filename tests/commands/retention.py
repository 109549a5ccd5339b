# SPDX-License-Identifier: Apache-2.0
"""Scheduled snapshots are deleted for space at once, only if that helps, and with a warning."""
import contextlib
import os
import shutil
import subprocess
import time
import urllib.request

from command import HANG_S, TARGET, main, soon
from fixture import API_PORT
from volume import MIB, VolumeTest, overwrite


class Retention(VolumeTest):
    def configuration(self):
        return super().configuration() + f'metrics: {{enabled: on, listen: "127.0.0.1:{API_PORT}"}}\n'

    def history(self, kind, changes, name="vm"):
        """A LUN of 8 MiB with a scheduled snapshot for each of `changes`: the MiB that are overwritten after it."""
        self.volume = self.dir / kind if (self.dir / kind).exists() else self.mount(kind, 320 if kind == "xfs" else 64)
        self.disk = self.volume / f"{name}.img"
        overwrite(self.disk, 8)
        self.text("lun", "add", TARGET, name, f"path={self.disk}")
        self.text("lun", "set", name, "snapshots.reserve=0")
        for number, mib in enumerate(changes):
            self.text("snapshot", "create", name, f"{number:06}")
            overwrite(self.disk, mib)
        self.daemon.kill()
        for file in list(self.volume.glob(f"{name}.img.snapshots/*")):  # the schedule would need a second for each
            file.rename(file.with_name(f"auto-20260101-{file.name}"))
        self.start_daemon()

    def left(self, name="vm"):
        return sorted(int(file.stem[-6:]) for file in self.volume.glob(f"{name}.img.snapshots/auto-*.img"))

    def warnings(self, name="vm"):
        return {warning["kind"] for warning in (self.luns()[name]["snapshots"] or {}).get("warnings", [])}

    def miss_reserve(self, mib):
        """Another file leaves so much less than the reserve. The daemon does not see it grow."""
        self.text("lun", "set", "vm", "snapshots.reserve=25")
        self.daemon.kill()
        usage = shutil.disk_usage(self.volume)
        with open(self.volume / "other", "wb") as other:
            os.posix_fallocate(other.fileno(), 0, usage.free - usage.total // 4 + mib * MIB)
        self.start_daemon()

    def logs(self, text):
        soon(lambda: text in self.daemon.text())

    def test_only_as_many_as_needed(self):
        self.history("xfs", [0] * 3, "idle")
        self.history("xfs", [0, 0, 4, 0, 4, 4, 0])
        self.text("lun", "set", "idle", "snapshots.reserve=25")
        self.miss_reserve(6)
        soon(lambda: list(self.dir.glob("state/lu-*.reclaimed")))
        self.assertEqual((self.left(), self.left("idle")), ([5, 6], [0, 1, 2]))

    def test_unrelated_file(self):
        self.history("xfs", [0, 0, 1, 0, 0, 0])
        self.miss_reserve(4)
        self.logs("event=snapshot_kept")
        self.assertEqual((len(self.left()), self.warnings()), (6, {"no_space"}))

    def test_blocks_of_a_manual_snapshot(self):
        self.history("xfs", [0, 0])
        self.text("snapshot", "create", "vm", "manual")
        overwrite(self.disk, 8)
        self.miss_reserve(4)
        self.logs("event=snapshot_kept")
        self.assertEqual(self.left(), [0, 1])

    def test_copy_that_cannot_fit(self):
        self.history("tmpfs", [0, 0, 0])
        overwrite(self.disk, 24, at=8)
        self.crash()
        self.text("lun", "set", "vm", "snapshots.every=1s")
        soon(lambda: self.luns()["vm"]["snapshots"]["failures"] >= 2)
        self.assertEqual(self.left(), [0, 1, 2])

    def test_lost_history(self):
        self.history("tmpfs", [0] * 6)
        self.text("lun", "set", "vm", "snapshots.every=1s")
        soon(lambda: list(self.dir.glob("state/lu-*.reclaimed")))
        self.text("lun", "set", "vm", "snapshots.every=52w")
        for step in self.jobs_end, self.crash, lambda: self.text("upgrade"):
            step()
            self.assertIn("history_lost", self.warnings())
        self.assertRegex(self.holdfast("status", "--check").out, r"WARNING: vm: .* deleted for lack of space; it has \d of 24")
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(f"http://127.0.0.1:{API_PORT}/metrics", timeout=HANG_S) as metrics:
            self.assertIn(b'holdfast_lun_snapshot_history_lost{lun="vm"} 1', metrics.read())
        self.text("lun", "set", "vm", "snapshots.keep=3")
        soon(lambda: not list(self.dir.glob("state/lu-*.reclaimed")))
        self.text("lun", "set", "vm", "snapshots.keep=99")
        self.assertNotIn("history_lost", self.warnings())

    def test_stored_warning_without_a_schedule(self):
        """Every later version must read this file."""
        marker = next(self.dir.glob("state/lu-*.state")).with_suffix(".reclaimed")
        marker.touch()
        for hours, warnings in (23, {"history_lost"}), (25, set()):
            os.utime(marker, (0, time.time() - hours * 3600))
            self.crash()
            self.assertEqual(self.warnings("disk"), warnings)

    def test_schedule_of_full_copies(self):
        def warns(*arguments):
            done = self.holdfast("lun", *arguments)
            self.assertEqual(done.status, 0, done)
            return "is a full copy" in done.out + done.err

        for kind in "tmpfs", "xfs":
            self.assertFalse(warns("add", TARGET, kind, f"path={self.mount(kind, 320)}/a.img", "size=1M"))
            self.assertEqual(warns("set", kind, "snapshots.every=1h"), kind == "tmpfs")
        self.assertTrue(warns("set", "--dry-run", "xfs", f"snapshots.dir={self.dir}/tmpfs/new"))
        for name, new in ("xfs", "tmpfs"), ("tmpfs", "xfs"):
            plan = self.text("storage", "replace", "--dry-run", f"{name}={self.dir}/{new}/missing/b.img")
            self.assertEqual(f"each scheduled snapshot of {name} will be a full copy" in plan, new == "tmpfs", plan)
            self.text("lun", "offline", name)
            subprocess.run(["cp", "-a", self.dir / name / "a.img", self.dir / new / "b.img"], check=True)
            self.assertEqual(warns("set", name, f"path={self.dir}/{new}/b.img"), new == "tmpfs")

    def test_waiting_write(self):
        """All snapshots share the blocks, so writes have to wait for the last of them."""
        self.history("xfs", [0] * 72)
        self.miss_reserve(4)
        hosts, lun = self.hosts(), self.luns()["vm"]
        session = hosts.login("a")
        self.logs("event=snapshot_kept")  # from now on, writes wait
        with open(self.volume / "rest", "wb") as rest, contextlib.suppress(OSError):
            while True:
                os.posix_fallocate(rest.fileno(), os.fstat(rest.fileno()).st_size, MIB // 16)
        began = time.monotonic()
        for lba in range(0, 4 * MIB // 512, 16):  # the first ones may still find space
            soon(lambda: hosts.tell("fill", session, lun["lun"], lba, 8192, 1) == "status 00")
            if not self.left():
                break
        with open(os.getenv("HF_FIGURES") or os.devnull, "a") as figures:
            waited = round((time.monotonic() - began) * 1000)
            print("write that waits for the deletion of 72 snapshots on XFS", waited, "ms", "max", 5000, sep="\t", file=figures)
        soon(lambda: "history_lost" in self.warnings())


main()
