# SPDX-License-Identifier: Apache-2.0
"""A file system that stops after an error, or is not mounted: it is reported, and no command trades its data for older or empty disks."""
import fcntl
import os
import shutil
import struct
import subprocess

from backup_fixture import run
from command import CommandTest, main, soon
from failing_disk import EVERYTHING, FailingDisk
from replace_fixture import ReplaceTest

FS_IOC_SHUTDOWN, NO_LOG_FLUSH = 0x8004587d, 2
ADVICE = "has shut down, but its drive can still be read.*unmount"


class Stopped(ReplaceTest):
    """No host uses the disks. They have the value 2, and their backups 1."""
    KIND = "xfs"

    def configuration(self):
        self.drive = FailingDisk(self)
        self.drive.mount(self.data, self.KIND)
        shutil.chown(self.data, "daemon")
        return super().configuration()

    def setUp(self):
        super().setUp()
        run("sync", "-f", self.data)

    def await_states(self, state):
        soon(lambda: {lun["state"] for lun in self.luns().values()} == {state})

    def fail_log_write(self):
        self.drive.read_only()
        subprocess.run(f"touch {self.data}/x; sync -f {self.data}; touch {self.data}/y", shell=True, stderr=subprocess.DEVNULL, check=False)
        self.drive.heal()

    def await_problem(self):
        soon(lambda: self.luns()["second"]["state"] == "file_system_failed")
        problems = self.request(cmd="problem list")["problems"]
        self.assertIn(("lun_file_system_failed", "critical"), [(problem["kind"], problem["level"]) for problem in problems])

    def remount(self):
        """As in docs/troubleshooting.md."""
        for name in self.luns():
            self.holdfast("lun", "offline", "--force", name)
        self.await_states("offline")
        run("umount", self.data)
        self.drive.mount(self.data, self.KIND)
        for name in self.luns():
            self.holdfast("lun", "online", name)
            self.holdfast("lun", "recover", name)
        self.await_states("ready")
        self.assertEqual(self.values(), [2, 2, 2])

    def elsewhere(self):
        return f"{self.data}={self.root}/new", "--hosts-restarted"


class Xfs(Stopped):
    def test_one_failed_log_write(self):
        self.fail_log_write()
        self.await_problem()
        self.is_refused(ADVICE, *self.elsewhere())
        self.remount()

    def test_a_failed_flush_offers_no_repair_before_the_remount(self):
        def problem():
            return next((each for each in self.request(cmd="problem list")["problems"] if each["kind"] == "lun_failed"), {})
        session = self.login("a")
        self.does(session, "second", "fill", 8, 512, 2)
        self.fail_log_write()
        self.ask(session, "second", "35" + "00" * 9)
        soon(lambda: "mount it again" in problem().get("action", ""))
        self.assertIsNone(problem()["repair"])
        session.s.close()
        self.remount()

    def test_force_after_a_restart(self):
        self.fail_log_write()
        self.daemon.kill()
        self.start_daemon()
        self.is_refused(ADVICE, *self.elsewhere())
        self.assertEqual(self.recover(*self.elsewhere(), "--force"), "restored restored restored")

    def test_a_dead_drive_is_restored_unasked(self):
        self.fail_log_write()
        self.drive.fail(kinds=EVERYTHING)
        self.assertEqual(self.recover(*self.elsewhere()), "restored restored restored")


class Ext4(Stopped):
    KIND = "ext4"

    def test_one_failed_log_write(self):
        self.fail_log_write()
        self.await_problem()
        self.remount()

    def test_shutdown(self):
        directory = os.open(self.data, os.O_RDONLY)
        fcntl.ioctl(directory, FS_IOC_SHUTDOWN, struct.pack("I", NO_LOG_FLUSH))
        os.close(directory)
        self.await_problem()
        self.is_refused(ADVICE, *self.elsewhere())
        self.remount()

    def test_the_drive_vanishes(self):
        self.drive.vanish()
        self.await_problem()


class Btrfs(Stopped):
    KIND = "btrfs"

    def test_read_only_disks_move_with_their_data(self):
        self.fail_log_write()
        self.await_problem()
        self.assertEqual(self.recover(*self.elsewhere()), "moved moved moved")
        self.assertEqual(self.values(), [2, 2, 2])


class Mounts(CommandTest):
    def setUp(self):
        self.need_mounts()
        super().setUp()
        self.point = self.dir / "drive"
        self.point.mkdir()

    def mount(self, *arguments):
        run("mount", "--no-mtab", *arguments)
        self.addCleanup(run, "umount", "-nl", arguments[-1])

    def test_a_read_only_mount_is_no_failure(self):
        """The odd size shows that both files have been checked twice."""
        self.mount("--bind", "-oro", self.dir, self.point)
        run("truncate", "-s1M", self.dir / "iso.img")
        self.text("lun", "add", "kvm", "iso", f"path={self.point}/iso.img", "readonly=on")
        for size, state in ("+1", "odd_size"), ("2M", "ready"):
            run("truncate", "-s", size, self.dir / "disk.img", self.dir / "iso.img")
            soon(lambda state=state: {lun["state"] for lun in self.luns().values()} == {state})

    def test_no_file_is_created_below_a_missing_mount(self):
        (self.dir / "fstab").write_text(f"none {self.point} tmpfs nofail 0 0\n")
        self.mount("--bind", self.dir / "fstab", "/etc/fstab")
        done = self.holdfast("lun", "add", "--dry-run", "kvm", "new", f"path={self.point}/new.img", "size=1M")
        self.assertIn(f"{self.point} is not mounted", done.err)
        self.daemon.kill()
        self.config.write_text(self.configuration() + f"      - {{lun: 1, name: new, path: {self.point}/new.img, size: 1M}}\n")
        self.start_daemon()
        self.assertEqual(([lun["state"] for lun in self.luns().values()], list(self.point.glob("*.img"))), (["ready", "absent"], []))
        self.mount("-ttmpfs", "none", self.point)
        soon(lambda: self.luns()["new"]["state"] == "ready")


if __name__ == "__main__":
    main()
