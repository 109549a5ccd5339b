# SPDX-License-Identifier: Apache-2.0
"""`holdfast storage replace` for lost disks, and the option --at. move.py has disks that can be read.

tests/cluster/replace.sh has udev, a reboot and real hosts."""
import concurrent.futures
import fcntl
import json
import os
import pathlib
import shutil
import struct
import time
from unittest import mock

import nexus
from backup_fixture import run
from command import GatewayTest, main, soon
from recover_fixture import NUMBERS, RecoverTest
from replace_fixture import EachFault, ReplaceTest, SmallDrives

FS_IOC_SHUTDOWN, NO_LOG_FLUSH = 0x8004587d, 2


class Files(ReplaceTest):
    def test_two_of_three_disks(self):
        new = self.root / "new"
        moved = f"{self.data}={new}"
        self.is_refused("no disk has lost")
        self.is_refused("can still be read, and its backup is older", f"disk={new}/disk.img", "--at", "2200-01-01")
        self.text("lun", "add", "kvm", "scratch", "path=scratch.img", "size=1M")
        self.restart_without("disk.img", "quorum.img", "scratch.img")
        self.assertIn("holdfast storage replace", self.text("problem", "list"))
        self.mount(self.dir / "small", "4k")
        (self.dir / "small/filler").write_text("full")
        for reason, *arguments in (
                ("applies to nothing", "nosuch=/srv/x"), ("it exists already", f"disk={self.data}/second.img"),
                ("it is a directory", f"disk={self.root}"), ("no such device", "disk=/dev/nosuch"),
                ("Not a directory", f"disk={self.config}/x"), ("does not exist", f"disk={new}/a/b/disk.img"),
                ("lacks the space", f"disk={self.dir}/small/disk.img"), ("none of the lost disks has a backup", "disk=skip", "quorum=skip"),
                ("has no backups.*write OLD=NEW", new),
                ("expected a time in UTC", "--at", "2027-02-30"), ("all backups of disk are newer", "--at", "2020-01-01")):
            with self.subTest(reason):
                self.is_refused(reason, *arguments)
        self.assertIn("read the plan", self.refused(1, "refused", "storage", "replace", moved))
        self.assertIn("not the one with this ID", self.refused(1, "conflict", "storage", "replace", "--plan", self.plan()["id"], moved))

        session = self.login("a")
        self.assertEqual(self.recover(moved, "second=skip"), "restored restored missing")
        self.assertIn("scratch has no backup", " ".join(self.result["notes"]))
        self.assertIn("disk goes to the file system of its backups", " ".join(self.result["notes"]))
        self.assertIn(f"data_dir: {self.data}\n", self.config.read_text())
        self.assertIn("lacks the LUN's mark", self.holdfast("lun", "set", "disk", f"path={new}/typo.img").err)
        self.assertNotIn("typo", self.config.read_text())
        self.does(session, "second", "fill", 0, 512, 3)
        self.assertEqual([lun["state"] for lun in self.luns().values()], ["offline", "ready", "offline", "absent"])
        for name in "disk", "quorum":
            done = self.holdfast("lun", "online", name)
            self.assertEqual((done.status, "mark" in done.out + done.err), (0, False), done)
        self.assert_restored([1, 3, 1])
        self.assertEqual(sorted(path.name for path in new.glob("*.img")), ["disk.img", "quorum.img"])
        self.assert_protected()

    def test_what_the_server_lacks(self):
        self.restart_without("disk.img")
        state = self.state_dir / f"lu-{self.luns()['disk']['uuid'].replace('-', '')}.state"
        for path, reason in (state, "a fenced host could write"), (self.copies(self.state_dir)[0], "if state_dir is lost too"):
            run("mount", "--bind", self.config, path)  # the daemon would write a missing file again
            self.is_refused(reason)
            run("umount", path)
        self.repository.rename(self.root / "moved")
        self.is_refused("disk may have backups in")
        work = self.config.with_name("holdfast.yaml.replacement")
        work.mkdir()
        held = os.open(work, os.O_RDONLY)
        fcntl.flock(held, fcntl.LOCK_EX)
        arguments = self.root / "moved", "--hosts-restarted"
        plan = self.plan(*arguments)["id"]
        self.assertIn("another command", self.refused(1, "conflict", "storage", "replace", "--plan", plan, *arguments))
        os.close(held)
        self.assertEqual(self.recover(*arguments), "restored")
        self.assert_restored([1, 2, 2])

    def test_a_configuration_with_an_error(self):
        self.restart_without("disk.img")
        self.config.write_text(self.config.read_text() + "no_such_key: 1\n")
        self.is_refused("no_such_key")

    def test_the_new_file_system_is_not_mounted_again(self):
        self.restart_without("disk.img")
        point = self.root / "new"
        self.mount(point, "8M")
        run("mount", "-o", "remount,ro", point)
        arguments = f"disk={point}/holdfast/disk.img", "--hosts-restarted"
        self.assertIn("incomplete", self.attempt("--plan", self.plan(*arguments)["id"], *arguments).err)
        run("umount", point)
        self.assertIn("was planned on the file system", self.refused(1, "conflict", "storage", "replace"))
        run("mount", "-t", "tmpfs", "none", point)
        self.assertEqual(self.recover(f"disk={self.data}/other.img", "--hosts-restarted"), "restored")
        self.assert_restored([1, 2, 2])

    def test_a_place_that_a_reboot_empties(self):
        self.mount(pathlib.Path("/dev/shm"), "8M")
        self.is_refused("is in memory, so disk would be lost", "disk=/dev/shm/disk.img")
        self.assertEqual(self.recover("disk=/dev/shm/disk.img", "--force"), "moved")
        added = self.holdfast("lun", "add", "kvm", "new", "path=/dev/shm/new.img", "size=1M")
        self.assertIn("LUN new will be in memory", added.out + added.err)

    def test_a_file_that_has_grown_offline_moves_whole(self):
        self.text("lun", "offline", "--force", "second")
        with open(self.data / "second.img", "ab") as file:
            file.write(b"\7" * (1 << 20))
        self.assertEqual(self.recover(f"second={self.data}/moved.img"), "moved")
        self.assertTrue((self.data / "moved.img").read_bytes() == (self.data / "second.img").read_bytes())

    def test_the_restore_finds_damage(self):
        self.text("backup", "run", "job")
        self.restart_without("disk.img")
        image = max(self.to.glob("disk/*.qcow2"))
        image.write_bytes(image.read_bytes().replace(b"\2" * 512, b"\3" * 512))
        arguments = f"{self.data}/disk.img={self.data}/new.img", "--hosts-restarted"
        self.assertIn("damaged", self.attempt("--plan", self.plan(*arguments)["id"], *arguments).err)
        self.assertIn("damaged", self.attempt().err)
        self.assertIn("read the plan", self.attempt(*arguments).err)
        self.assertEqual(self.recover(*arguments), "restored")
        self.assert_restored([1, 2, 2])


class BadSector(ReplaceTest):
    def store(self):
        return f'{super().store()}, filters: "fault:op=read,off=4096,len=512,while={self.dir}/bad"'

    def is_refused_under_writes(self, session, *arguments):
        self.does(session, "second", "fill", 0, 512, 3)
        before = self.config.read_text()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            command = pool.submit(self.attempt, "--plan", self.plan(*arguments)["id"], *arguments)
            while not concurrent.futures.wait([command], 0.05).done:
                self.does(session, "second", "fill", 0, 512, 3)
        self.assertIn("LUN second is in use", command.result().err)
        self.assertEqual(self.config.read_text(), before)

    def test_a_host_still_writes(self):
        with mock.patch.dict(os.environ, HOLDFAST_QUIET_MS="3600000"):  # no stall makes the host quiet
            self.restart_without()
        session, moved = self.login("a"), f"second={self.data}/new.img"
        (self.dir / "bad").touch()
        self.assertRegex(self.ask(session, "second", "28000000000800000100"), "^[34]/")
        self.is_refused_under_writes(session, moved)
        self.is_refused_under_writes(session, moved, "second=backup")
        self.is_refused_under_writes(session, moved, "second=backup", "--hosts-restarted")


class FailedFlush(ReplaceTest):
    def first_store(self):
        return f'{super().first_store()}\n        filters: "fault:op=flush,while={self.dir}/bad"'

    def fail_flush(self):
        session = self.login("a")
        self.does(session, "disk", "fill", 0, 512, 3)
        (self.dir / "bad").touch()
        session.send(NUMBERS["disk"], *nexus.COMMANDS["fill"]("0", "512", "4"))
        session.status()
        self.ask(session, "disk", "35")
        soon(lambda: self.luns()["disk"]["state"] == "failed")
        session.s.close()
        (self.dir / "bad").unlink()

    def assert_replacement_works(self, name):
        self.recover(f"disk={self.data}/{name}", "disk=backup", "--hosts-restarted")
        self.assertEqual(self.luns()["disk"]["state"], "ready")
        self.assert_restored([1, 2, 2])

    def test_the_failure_stays_with_the_old_storage(self):
        self.fail_flush()
        self.assert_replacement_works("new.img")
        self.fail_flush()
        self.daemon.kill()
        self.make_daemon(["HOLDFAST_BOOT_ID=next"])
        self.start_daemon()
        self.assert_replacement_works("after-reboot.img")

    def test_a_move_reports_it(self):
        self.fail_flush()
        self.assertEqual(self.recover(f"disk={self.data}/new.img"), "moved")
        self.assertIn("a flush of disk has failed", str(self.result["notes"]))
        self.assertEqual(self.luns()["disk"]["state"], "offline")
        self.text("lun", "online", "disk")
        self.assertEqual(self.luns()["disk"]["state"], "ready")
        self.assert_restored([4, 2, 2])


class FailingFileSystem(ReplaceTest):
    def configuration(self):
        run("truncate", "-s", "320M", self.dir / "drive")
        run("mkfs.xfs", "-qK", self.dir / "drive")
        run("mount", "-o", "loop", self.dir / "drive", self.data)
        self.addCleanup(run, "umount", "-l", self.data)
        shutil.chown(self.data, "daemon")
        return super().configuration()

    def test_the_mount_is_forgotten(self):
        self.stop()
        run("umount", "-l", self.data)
        self.addCleanup(run, "mount", "-t", "tmpfs", "none", self.data)
        self.start_daemon()
        self.is_refused(f"this server had a file system on {self.data}")

    def test_it_stays_mounted(self):
        self.text("snapshot", "create", "disk", "before")
        session, directory = self.login("a"), os.open(self.data, os.O_RDONLY)
        fcntl.ioctl(directory, FS_IOC_SHUTDOWN, struct.pack("I", NO_LOG_FLUSH))
        os.close(directory)
        self.assertRegex(self.ask(session, "disk", "28000000000000000100"), "^[34]/")
        self.assertRegex(self.attempt("--dry-run").err, "cannot take second: Input/output error")
        self.assertEqual(self.recover(f"{self.data}={self.root}/new", "--hosts-restarted", "--force"), "restored restored restored")
        self.assert_restored([1, 1, 1])
        self.assert_protected()
        self.text("lun", "add", "kvm", "more", "path=more.img", "size=1M")
        self.assertTrue((self.root / "new/more.img").exists())


class Devices(ReplaceTest):
    def store(self):
        self.drives = SmallDrives(self)
        self.enterContext(mock.patch.dict(os.environ, PATH=f"{self.dir}:{os.environ['PATH']}"))
        run("chown", "daemon", self.drives.paths[0], self.drives.paths[2])
        os.symlink(self.drives.paths[0], "/dev/slot")
        return "path: /dev/slot"

    def test_a_new_device_under_the_old_name(self):
        old, new, other, small, native = self.drives.paths
        self.text("lun", "add", "kvm", "other", f"path={other}")
        pathlib.Path(new).write_text("data without a signature")
        self.stop()
        run("ln", "-sf", new, "/dev/slot")
        self.start_daemon()
        self.is_refused("contains data.*second=overwrite")
        self.is_refused("is the device from which second was served", f"second={old}", "second=overwrite")
        self.assertIn("may have newer data", str(self.plan(f"second={old}", "second=overwrite", "--force")["forced"]))
        self.is_refused("smaller than", f"second={small}")
        self.is_refused("sectors of 4096", f"second={native}")
        self.text("lun", "offline", "other")
        self.is_refused("belongs to LUN other", f"second={other}", "second=overwrite")
        self.text("lun", "remove", "--force", "other")
        self.is_refused("has the data of LUN other", f"second={other}", "second=overwrite")

        # Before the repeat, the new drive vanishes, and a third drive gets its name.
        with self.unreadable_backup("second"):
            self.assertIn("incomplete", self.attempt("--plan", self.plan("second=overwrite")["id"], "second=overwrite").err)
        os.rename(new, "/dev/away")
        self.assertIn("wwn-1: No such file", self.attempt().err)
        os.rename(native, new)
        self.assertIn("not what the plan has found", self.attempt().err)
        self.assertEqual(os.stat(new).st_uid, 0)
        os.rename("/dev/away", new)
        self.assertEqual(self.recover("second=overwrite"), "restored")
        self.assertEqual(self.drives.protected(), [1])
        self.text("lun", "online", "second")
        self.assert_restored([2, 1, 2])
        self.assert_protected()


class Hanging(ReplaceTest):
    def store(self):
        return f'{super().store()}, filters: "fault:hang,while={self.dir}/hang"'

    def test_a_drive_that_does_not_respond(self):
        session = self.login("a")
        self.ask(session, "second", "00")
        (self.dir / "hang").touch()
        session.send(NUMBERS["second"], *nexus.COMMANDS["fill"]("0", "512", "3"))
        soon(lambda: self.luns()["second"]["state"] == "hung")
        self.is_refused("second does not respond")
        self.assertIn("no disk has lost", self.attempt("second=skip").err)


class Gateway(GatewayTest):
    def test_it_has_no_drives(self):
        self.assertIn("for a single server", self.refused(1, "refused", "storage", "replace"))


class ChosenTime(RecoverTest):
    def test_before_an_attack(self):
        good = max(json.loads(path.read_text())["time"] for path in self.repository.glob("**/*.json"))
        at = "--at", time.strftime("%F %TZ", time.gmtime(good))
        soon(lambda: time.time() > good + 1.1)  # time(2) lags by a clock tick
        self.text("config", "set", "notify=true planted")
        self.text("lun", "add", "kvm", "later", "path=later.img", "size=1M")
        self.text("backup", "set", "job", "luns=disk,second,later")
        self.text("backup", "run", "job")
        self.lose("data/second.img", "data/quorum.img")
        self.assertIn("later has later backups", " ".join(self.findings("note", self.repository, *at)))
        self.assertIn("is in the future", " ".join(self.findings("note", self.repository, "--at", "2200-01-01")))
        generation = str(self.plan(self.repository)["copy"]["generation"])
        self.assertIn("For older data, add --at", " ".join(self.plan(self.repository, "--generation", generation)["notes"]))
        self.is_refused("disk has survived, so it has its newest data", self.repository, *at)
        self.assertEqual(self.plan(self.repository, *at, "disk=keep")["luns"][0]["fate"], "surviving")
        self.assertRegex(" ".join(self.findings("note", self.repository, "--at", "2020-01-01")), "configuration is newer.*oldest backup")
        self.assertEqual(self.recover(self.repository, *at, f"disk={self.data}/clean.img", "--hosts-restarted"),
                         "restored restored restored")
        self.assertEqual((self.values(), self.login("b")), ([1, 1, 1], None))
        self.assertNotIn("planted", self.config.read_text())
        self.text("backup", "run", "job")


class Faults(EachFault, ReplaceTest):
    MEANWHILE = [None, 2, None], [None, 2, 1], [1, 2, 1], [1, 2, None]

    def damage(self, new):
        """Each round loses the files of the last one."""
        lost = [self.luns()[name]["backing_store"] for name in ("disk", "quorum")]
        self.restart_without(*lost)
        return f"{os.path.dirname(lost[0])}={new}", "second=skip", "--hosts-restarted"

    def assert_complete(self):
        self.assertEqual(self.values(), [1, 2, 1])


main()
