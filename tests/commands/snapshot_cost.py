# SPDX-License-Identifier: Apache-2.0
"""What snapshots cost on XFS, in counts: space for each write, extents, flushes and copied bytes."""
import filecmp
import pathlib
import re
import shutil
import struct
import subprocess

from backup_fixture import BLOCK, HOUR, M, PAGE, BackupTest, run
from command import IQN, ISCSI_PORT, PROGRAMS, TARGET, main, soon

HINT = 128 << 10


class CostTest(BackupTest):
    """The LUN is on a file system of its own, which holds less than twice its size."""
    SIZE = 128 * M

    def store(self):
        self.device = self.loop_device("fs", 300 * M)
        run("/sbin/mkfs.xfs", "-q", self.device)
        run("mount", self.device, self.dir / "data")
        self.addCleanup(run, "umount", "-l", self.dir / "data")
        return super().store()

    def load(self, *options):
        """Fails unless every command ends with GOOD."""
        run(PROGRAMS / "tests/bench/hf-bench", "-p", ISCSI_PORT, "-t", TARGET, "--initiator", f"{IQN}:a", "-w", "0", "-T", "600", *options)

    def fill(self):
        self.load("-F", "-b", "1M")

    def scatter(self, mib=SIZE // M):
        """A page into each MiB. Returns the space that each has taken."""
        before = self.free()
        self.write(*range(1, mib * M // BLOCK, M // BLOCK))
        return (before - self.free()) // mib

    def free(self):
        return shutil.disk_usage(self.dir / "data").free

    def attribute(self, name):
        return int(re.search(rf"fsxattr.{name} = (\d+)", run("/sbin/xfs_io", "-r", "-c", "stat", self.disk))[1])

    def snapshots(self):
        return self.request(cmd="snapshot list", lun="disk")["luns"][0]["snapshots"]

    def assert_written(self):
        with open(self.disk, "rb") as file:
            for page, data in self.pages.items():
                file.seek(page * PAGE)
                self.assertTrue(file.read(PAGE) == data, page)


class NewFile(CostTest):
    def test_first_writes(self):
        self.assertLessEqual(self.scatter(), HINT + PAGE)

    def test_writes_after_a_snapshot(self):
        self.fill()
        self.text("snapshot", "create", "disk", "one")
        self.assertLessEqual(self.scatter(), HINT + PAGE)

    def test_writes_to_a_clone(self):
        self.fill()
        self.text("snapshot", "create", "disk", "one")
        self.text("lun", "rename", "disk", "origin")
        self.text("snapshot", "clone", "--force", "origin@one", "copy")
        self.text("lun", "rename", "copy", "disk")
        self.assertLessEqual(self.scatter(), HINT + PAGE)

    def test_extents_of_interleaved_writers(self):
        self.load("-r", "0", "-s", "-b", "16K", "-n", "4", "-c", "1024")
        self.assertLessEqual(self.attribute("nextents"), 16 * M // HINT + 8)


class Steps(CostTest):
    def reflinks(self):
        """The length of each that a snapshot makes, without the probe."""
        trace = self.dir / "trace"
        with subprocess.Popen(["strace", "-f", "-eioctl", f"-o{trace}", f"-p{self.daemon.process.pid}"], stderr=subprocess.PIPE) as tracer:
            self.assertIn(b"attached", tracer.stderr.readline())
            try:
                self.text("snapshot", "create", "disk", "one")
            finally:
                tracer.terminate()
        self.assertTrue(filecmp.cmp(self.disk, self.snapshots()[0]["path"], shallow=False))
        return [int(length) for length in re.findall(r"FICLONERANGE.*src_length=(\d+)", trace.read_text()) if int(length) > BLOCK]

    def test_few_extents_take_one_step(self):
        self.load("-F", "-b", "1M", "-q", "1")
        self.assertEqual(self.reflinks(), [self.SIZE])

    def test_many_extents_take_short_steps(self):
        self.scatter()
        self.assertLessEqual(max(self.reflinks()), 16 * M)


class Reclaim(CostTest):
    def configuration(self):
        (self.dir / "messages").touch()
        return super().configuration() + f"notify: cat >> {self.dir}/messages\n"

    def preload(self):
        return [*super().preload(), "HOLDFAST_NOTIFY_FAST=1"]

    def test_a_deletion_for_space_is_sent(self):
        self.fill()
        self.text("lun", "set", "disk", "snapshots.every=1h", "snapshots.keep=9", "snapshots.reserve=25")
        soon(lambda: [s["state"] for s in self.snapshots()] == ["complete"])
        self.fill()
        soon(lambda: "the oldest scheduled snapshot of LUN disk was deleted" in (self.dir / "messages").read_text())
        self.assertEqual([e["kind"] for e in self.request(cmd="history")["events"] if e["event"] == "incident"], ["snapshot_reclaimed"])


class LargeHint(CostTest):
    """A file as version 0.5.0 has created it."""

    def store(self):
        keys = super().store()
        run("/sbin/xfs_io", "-f", "-c", "extsize 1m", "-c", f"truncate {self.SIZE}", "-c", f"pwrite -W -b 1m 0 {self.SIZE}", self.disk)
        return keys

    def share(self):
        run("cp", "--reflink", self.disk, self.dir / "data/copy")

    def assert_trimmed(self):
        soon(lambda: "event=cowblocks_trimmed" in self.daemon.text())
        self.assertNotRegex(self.daemon.text(), "event=(lun_full|lun_space|snapshot_reclaimed)")

    def test_writes_under_load(self):
        self.text("snapshot", "create", "disk", "one")
        for flags in [], ["--fua"]:
            self.load("-r", "70", "-q", "32", "-c", "2000", "--seed", str(len(flags) + 1), *flags)
        self.scatter()
        self.assert_trimmed()
        self.assert_written()
        with open(self.snapshots()[0]["path"], "rb") as file:
            self.assertEqual(file.read().count(0xcd), self.SIZE)

    def test_a_temporary_snapshot_gets_the_space(self):
        self.share()
        self.text("snapshot", "create", "--temporary", "disk", "view")
        self.load("-r", "70", "-q", "32", "-c", "1500")
        self.assert_trimmed()
        self.assertEqual(self.snapshots()[0]["state"], "complete")

    def test_zeroing_parts_of_blocks(self):
        self.share()
        self.sense()
        for offset in range(0, self.SIZE, M):
            self.session.send(0, struct.pack(">BxQI2x", 0x93, offset // 512, 1), bytes(512))
            self.assertEqual(self.session.status(), 0)
        self.assert_trimmed()

    def test_another_lun_gets_the_space(self):
        self.share()
        self.text("lun", "add", "kvm", "other", "size=32M")
        self.scatter(self.free() // M - 8)
        self.load("-l", "1", "-F", "-b", "1M")
        self.assert_trimmed()

    def test_space_taken_before_the_start(self):
        self.daemon.kill()
        self.share()
        free = self.free()
        with open(self.disk, "r+b"):  # XFS may trim a file that nobody has open
            run("/sbin/xfs_io", "-d", *(f"-cpwrite {mib}m 4k" for mib in range(free // M - 4)), self.disk)
            self.assertLess(self.free(), 8 * M)
            self.start_daemon()
        soon(lambda: self.free() > free - 4 * M)

    def test_the_reserve_keeps_snapshots(self):
        """As on a large file system, the reserve is reached long before a trim is possible."""
        self.text("lun", "set", "disk", "snapshots.every=1h", "snapshots.keep=9", "snapshots.reserve=30")
        for count in 1, 2, 3:
            soon(lambda: [s["state"] for s in self.snapshots()] == ["complete"] * count)
            self.scatter(48)
            self.assertLess(self.free(), shutil.disk_usage(self.disk).total * 0.3)
            self.set_time(self.now + HOUR)
        self.assertNotRegex(self.daemon.text(), "event=snapshot_(reclaimed|kept)")

    def test_a_full_file_system_is_still_reported(self):
        self.share()
        run("fallocate", "-l", str(self.free() - M // 2), self.dir / "data/filler")
        soon(lambda: "event=lun_space" in self.daemon.text())
        while "event=lun_full" not in self.daemon.text():  # the warning's unit attention may come first
            self.sense()
            self.session.send(0, struct.pack(">BxQI2x", 0x8a, 0, PAGE // 512), bytes(PAGE))
            self.assertEqual(self.session.status(), 2)

    def test_the_reserve_keeps_snapshots_of_an_offline_lun(self):
        self.text("lun", "set", "disk", "snapshots.every=1h", "snapshots.keep=9", "snapshots.reserve=30")
        soon(lambda: [s["state"] for s in self.snapshots()] == ["complete"])
        self.load("-F", "-b", "1M", "-R", "8M")  # deleting the snapshot would free that
        self.scatter(8 + (self.free() - shutil.disk_usage(self.disk).total * 3 // 10) // M + 4)
        self.enterContext(open(self.disk, "r+b"))  # XFS may trim a file that nobody has open
        self.text("lun", "offline", "--force", "disk")
        soon(lambda: re.search("event=snapshot_(reclaimed|kept)", self.daemon.text()))
        self.assertEqual([s["state"] for s in self.snapshots()], ["complete"])

    def test_the_witness_counts_the_space_as_free(self):
        def space():
            return self.json("witness", "show")["luns"][0]["space"]["store"]
        self.share()
        self.scatter(32)
        self.text("lun", "add", "--force", "kvm", "quorum", "type=witness", "size=16M")
        soon(space)
        self.assertGreater(space()["free"], self.free() + 24 * M)

    def test_space_that_cannot_be_trimmed_counts_as_used(self):
        self.share()
        self.daemon.kill()
        run("/sbin/xfs_io", "-r", "-c", "chattr +i", self.dir / "data")  # no probe can be created
        self.start_daemon()
        self.scatter(32)
        soon(lambda: abs(self.request(cmd="status")["stores"][0]["free"] - self.free()) < 4 * M)

    def test_a_rollback_does_not_empty_a_grown_file(self):
        """After a crash, the repeated rollback would give it only the snapshot's size."""
        self.text("snapshot", "create", "disk", "one")
        self.text("lun", "resize", "disk", str(self.SIZE + M))
        self.text("lun", "offline", "--force", "disk")
        self.text("snapshot", "rollback", "--force", "disk@one")
        self.assertEqual((self.attribute("extsize"), self.disk.stat().st_size), (M, self.SIZE + M))

    def test_a_rollback_replaces_the_hint(self):
        self.assertEqual([(mode["kind"], mode["luns"]) for mode in self.json("status")["slow_modes"]], [("large_extent_size", ["disk"])])
        self.text("snapshot", "create", "disk", "one")
        self.scatter(16)
        self.text("lun", "offline", "--force", "disk")
        self.text("snapshot", "rollback", "--force", "disk@one")
        self.assertEqual(self.attribute("extsize"), HINT)
        self.assertLess(self.disk.stat().st_blocks * 512, self.SIZE + M)
        self.assertTrue(filecmp.cmp(self.disk, self.snapshots()[0]["path"], shallow=False))
        self.text("lun", "online", "--force", "disk")
        soon(lambda: self.luns()["disk"]["served"])
        self.assertEqual(self.json("status")["slow_modes"], [])

    def test_a_rollback_that_died_with_an_empty_file(self):
        self.text("snapshot", "create", "disk", "one")
        self.text("lun", "offline", "--force", "disk")
        self.disk.write_bytes(b"")
        self.crash()
        self.text("snapshot", "rollback", "--force", "disk@one")
        self.text("lun", "online", "--force", "disk")
        soon(lambda: self.luns()["disk"]["state"] == "ready")
        self.assertTrue(filecmp.cmp(self.disk, self.snapshots()[0]["path"], shallow=False))


class Temporary(CostTest):
    WRITES = 100

    def flushes_of_writes(self):
        def flushes():
            return int(pathlib.Path("/sys/block", self.device.removeprefix("/dev/"), "stat").read_text().split()[15])
        run("sync", "-f", self.disk)
        before = flushes()
        self.load("-r", "0", "-b", "8K", "--fua", "-c", str(self.WRITES))
        return flushes() - before

    def test_first_writes_stay_in_place(self):
        self.fill()
        self.text("snapshot", "create", "--temporary", "disk", "view")
        extents, free = self.attribute("nextents"), self.free()
        # The file system adds a few of its own. A write that moves its blocks needs two.
        self.assertIn(self.flushes_of_writes(), range(self.WRITES, self.WRITES * 3 // 2))
        self.assertEqual(self.attribute("nextents"), extents)
        self.assertAlmostEqual(self.snapshots()[0]["used"] / BLOCK, self.WRITES, delta=self.WRITES / 4)
        run("sync", "-f", self.disk)  # until then, XFS reserves blocks for the worst case
        self.assertLess(free - self.free(), self.WRITES * BLOCK * 1.25)

    def has_reflink_flag(self):
        """No system call reports the flag. A freeze writes the inode to the device."""
        for option in "--freeze", "--unfreeze":
            run("/sbin/fsfreeze", option, self.dir / "data")
        run("/sbin/blockdev", "--flushbufs", self.device)
        text = run("/sbin/xfs_db", "-r", "-c", f"inode {self.disk.stat().st_ino}", "-c", "print v3.reflink", self.device)
        return re.search(r"v3.reflink = (\d)", text)[1] == "1"

    def test_only_long_changes_set_the_reflink_flag(self):
        """With the flag, XFS takes unaligned direct writes through the page cache."""
        self.load("-F", "-b", "1M", "-R", "16M")
        self.text("snapshot", "create", "--dry-run", "disk", "one")
        self.text("snapshot", "create", "--temporary", "disk", "view")
        self.load("-F", "-b", "1M", "-R", "2M")
        self.assertFalse(self.has_reflink_flag())
        self.sense()
        write_same_with_unmap = struct.pack(">BBQI2x", 0x93, 8, 8 * M // 512, 8 * M // 512)
        self.session.send(0, write_same_with_unmap, bytes(512))
        self.assertEqual(self.session.status(), 0)
        self.assertTrue(self.has_reflink_flag())

    def test_space_for_a_sequential_writer(self):
        self.fill()
        self.text("snapshot", "create", "--temporary", "disk", "view")
        free = self.free()
        self.load("-F", "-b", "64K", "-R", "17M")
        self.write(self.SIZE // BLOCK - 1)
        self.assertLess(free - self.free(), 20 * M)


class Backup(CostTest):
    SIZE = 32 * M

    def test_blocks_that_were_sent_are_not_copied(self):
        self.use_ssh()
        self.authorize()
        blocks, hold = self.SIZE // BLOCK, self.dir / "hold"
        self.write(*range(blocks))
        self.add_job("manual=on")
        # The destination stops reading after 8 MiB. Earlier connections end before that.
        (self.dir / "bin/holdfast").write_text(f"""#!/bin/sh
{{ stdbuf -o0 head -c 8M; if [ -e {self.file_of("incoming")} ]; then touch {hold}; fi
while [ -e {hold} ]; do sleep 0.02; done; cat; }} | {PROGRAMS}/holdfast "$@"
""")
        self.text("backup", "run", "--no-wait", "job")
        soon(hold.exists)
        instant = dict(self.pages)
        self.write(*range(100), blocks - 1)
        self.assertEqual(self.snapshots()[0]["used"], PAGE)
        self.write(*range(blocks))
        hold.unlink()
        self.idle()
        self.assertEqual(self.job()["state"], "ok")
        self.saved[list(self.versions())[-1]] = instant
        self.assert_all_good()


if __name__ == "__main__":
    main()
