# SPDX-License-Identifier: Apache-2.0
"""Disks that are served while they are restored: `--serve-early` and `backup resume`."""
import json
import os
import pathlib
import re
import shutil
import signal
import struct
import subprocess
import tarfile
import time

import nexus
from backup_fixture import BLOCK, DAY, HOUR, PAGE, M, frame, run
from command import IQN, ISCSI_PORT, PROGRAMS, TARGET, main, soon
from injector import FAIL, HOLD, MODES, Injected, sweep
from month import previous_release
from recover_fixture import RecoverTest
from serve_early_fixture import CHECK_CONDITION, GOOD, LAST, PAGES, EarlyTest

MEDIUM_ERROR = "3/11/00"


class Served(EarlyTest):
    def test_hosts_use_the_disk_before_the_command_ends(self):
        command = self.begin()
        self.assertIn("the backup is a part of these disks", " ".join(self.plan["notes"]))
        self.assertEqual((self.restore()["done"], list(self.problems())), (0, ["backup_restoring"]))
        self.assert_reads(0, 1, 5 * PAGES, 50 * PAGES, LAST * PAGES)
        soon(lambda: self.restore()["done"] == 3 * BLOCK + PAGE)
        self.assertEqual([self.put(7 * PAGES + 1), self.put(8 * PAGES, PAGES), self.put(10 * PAGES + 8, PAGES), self.put(LAST * PAGES),
                          self.put(20 * PAGES + 1, 3 * PAGES, zeroes=True)], [GOOD] * 5)
        self.assert_reads(*(block * PAGES + n for block in (7, 8, 10, 11, 20, 21, 23, 24) for n in (0, 1)))
        [job] = self.request(cmd="job list")["jobs"]
        self.assertEqual((job["kind"], job["luns"], job["total"], command.poll()), ("live restore", ["disk"], self.SIZE, None))
        self.refused(1, "refused", "job", "cancel", "--force", str(job["job"]))
        self.set_link()
        status, out = self.outcome(command)
        self.assertEqual((status, self.disk.stat().st_size, self.problems()), (0, self.SIZE, {}), out)
        self.assert_completes()
        self.backup()
        self.assert_all_good()

    def test_a_disk_has_no_holes_while_it_lacks_data(self):
        self.begin()
        self.assertEqual(self.sense(), "")
        answer = nexus.ask(self.session, 0, f"9e12{0:016x}{24:08x}0000", True)
        self.assertEqual(bytes.fromhex(answer)[20] & 15, 0, answer)  # mapped

    def test_acknowledged_writes_survive_a_kill_a_stop_and_an_upgrade(self):
        command = self.begin()
        command.send_signal(signal.SIGINT)
        self.assertIn("holdfast backup resume disk", self.outcome(command)[1])
        for block, event in enumerate([self.crash, lambda: self.stop() or self.start_daemon(), lambda: self.text("upgrade")]):
            self.assertEqual([self.put(block * PAGES + 1), self.put((block + 10) * PAGES, PAGES)], [GOOD] * 2)
            event()
            self.assert_reads(block * PAGES, block * PAGES + 1, (block + 10) * PAGES, (block + 30) * PAGES)
            self.assertEqual(list(self.problems()), ["backup_restoring"])
        self.assertNotIn("next start", self.text("status"))
        self.assert_completes()

    def test_a_repeat_waits_too(self):
        self.lose_disk()
        self.set_link("slow")
        line = self.replace_line("--hosts-restarted")
        for _ in range(2):
            command = self.start(*line)
            soon(lambda: (self.restore() or {}).get("total") and self.luns()["disk"]["served"])
            with self.assertRaises(subprocess.TimeoutExpired):
                command.wait(1)
            command.kill()
        self.assert_completes()
        self.text(*line)

    def test_an_offline_lun_is_restored_and_can_go_online_meanwhile(self):
        command = self.begin(online=False)
        self.text("lun", "online", "disk")
        self.text("host", "admit", "--all")
        self.assertEqual(self.put(1), GOOD)
        self.text("lun", "offline", "--force", "disk")
        self.assertIn("backup_restoring", self.problems())
        self.set_link()
        self.assertEqual(self.outcome(command)[0], 0)
        self.assert_completes()
        self.text("lun", "online", "disk")
        self.assertEqual(self.put(2), GOOD)  # the copy has not replaced what the host knows

    def test_a_host_that_was_admitted_during_the_copy_stays_so(self):
        command = self.begin(online=False)
        self.text("host", "admit", "a")
        self.set_link()
        self.assertEqual(self.outcome(command)[0], 0)
        self.text("lun", "online", "disk")
        self.assertEqual(self.put(1), GOOD)

    def test_what_needs_all_data_is_refused(self):
        self.text("snapshot", "create", "disk", "old")
        self.text("lun", "add", "kvm", "other", "size=1M")
        self.text("backup", "set", "job", "luns=disk,other")
        self.begin().kill()
        self.fails("still being restored", "snapshot", "create", "disk", "now")
        self.fails("still being restored", "backup", "run", "job")
        self.assertTrue(list(self.repository.glob("other/*.json")))
        self.fails("until its restore is complete", "lun", "resize", "disk", "16M")
        self.fails("still being restored, so it cannot move", "storage", "replace", "-n", f"disk={self.dir}/moved.img")
        self.assertIn("still being restored", self.answer(cmd="lun mirror", lun="disk", path="/dev/null")["error"])
        self.text("lun", "offline", "--force", "disk")
        self.fails("still being restored", "snapshot", "rollback", "--force", "disk@old")
        self.fails("discard it .--force --no-snapshot", "backup", "restore", "--force", "job", "disk")
        shutil.copyfile(self.disk, self.dir / "view.img")
        self.fails("still being restored", "lun", "add", "kvm", "view", f"path={self.dir}/view.img", "readonly=on")
        self.assert_completes()

    def test_a_scheduled_backup_waits_for_the_data(self):
        self.begin().kill()
        self.set_time(self.now + 2 * HOUR)
        self.text("backup", "set", "job", "manual=off", "every=1h")
        time.sleep(1.5)  # the schedule is checked once a second
        self.assertIsNone(self.job()["error"])
        self.assert_completes()
        soon(lambda: self.first < max(self.versions()))

    def test_a_deleted_lun_leaves_nothing(self):
        self.begin().kill()
        self.text("backup", "remove", "job")
        self.text("lun", "delete", "--force", "disk")
        self.assertEqual((self.pins(), list(self.dir.glob("state/*.restoring")), self.request(cmd="job list")["jobs"]), ([], [], []))
        self.text("lun", "add", "--force", "kvm/0", "disk", "path=disk.img", "size=1M")
        self.text("host", "admit", "--all")
        self.assertEqual((self.read(0), self.restore()), (bytes(PAGE), None))

    def test_the_file_of_a_removed_lun_keeps_its_writes(self):
        """The copy goes on while a refused command has added the LUN. A damaged block keeps the file incomplete."""
        self.damage(self.first, self.pages[80 * PAGES])
        self.begin().kill()
        self.assertEqual(self.put(0, PAGES), GOOD)
        self.log_out()
        self.text("backup", "remove", "job")
        self.text("lun", "remove", "--force", "disk")
        self.set_link()
        for _ in "with its mark", "without":
            for words in ("disk",), ("disk", "--serve-early"), ("disk", "other", "path=disk.img", "--serve-early"), ("disk", "--force"):
                self.fails("still being restored", "backup", "restore", self.to, *words)
                self.assertEqual(self.disk.read_bytes()[:PAGE], self.pages[0])
            for name in os.listxattr(self.disk):
                os.removexattr(self.disk, name)

    def test_another_disk_is_restored_to_an_incomplete_file(self):
        self.text("lun", "add", "kvm", "other", f"size={self.SIZE}")
        self.text("backup", "set", "job", "luns=disk,other")
        self.text("backup", "run", "job")
        self.begin().kill()
        self.log_out()
        self.text("backup", "remove", "job")
        self.text("lun", "remove", "--force", "disk")
        self.set_link()
        for name in os.listxattr(self.disk):
            os.removexattr(self.disk, name)
        line = "backup", "restore", "--force", self.to, "other", "third", "path=disk.img"
        self.fails("still being restored", *line)
        self.text(*line, "--no-snapshot")
        self.assertEqual((self.disk.stat().st_size, self.luns()["third"]["restore"]), (self.SIZE, None))

    def test_an_existing_file_is_restored_in_place(self):
        other = self.disk.with_name("other.img")
        other.write_bytes(b"\7" * self.SIZE)
        shutil.chown(other, self.disk.owner())
        done = self.holdfast("backup", "restore", "--force", "--serve-early", "job", "disk", "other", "path=other.img")
        self.assertRegex(done.out + done.err, r"(?s)^(?!.*served now).*restored LUN other")
        self.assert_data(other, self.pages)

    def test_a_repeat_without_the_option_waits_too(self):
        """The key `cloning` is as after a command that was interrupted just before it could serve the LUN."""
        self.begin(online=False).kill()
        key = json.loads(next(self.dir.glob("state/*.restoring")).read_text())["cloning"]
        self.config.write_text(re.sub(r"online: (false|off|no)", rf"\g<0>, cloning: {key}", self.config.read_text()))
        self.text("reload", "--force")
        self.set_link("away")
        command = self.start("backup", "restore", self.repository, "disk")
        self.await_line(command, "Connection refused")
        self.set_link()
        self.assertEqual((self.outcome(command)[0], self.disk.stat().st_size), (0, self.SIZE))

    def test_a_damaged_trailer_is_named(self):
        self.begin().kill()
        self.stop()
        with open(self.disk, "r+b") as file:
            os.pwrite(file.fileno(), b"#", self.disk.stat().st_size - BLOCK + 60)
        self.start_daemon()
        self.assertRegex(self.luns()["disk"]["why"], "no valid trailer.*would lack data")

    def test_a_copy_of_the_file_has_its_record(self):
        self.begin().kill()
        self.assertEqual(self.put(1), GOOD)
        self.stop()
        shutil.copyfile(self.disk, self.dir / "copy.img")  # without its mark
        shutil.copyfile(self.disk, self.dir / "foreign.img")
        (self.dir / "copy.img").rename(self.disk)
        self.start_daemon()
        self.assert_reads(0, 1, 3 * PAGES)
        self.text("lun", "add", "kvm", "foreign", f"path={self.dir}/foreign.img")
        soon(lambda: "file of another LUN" in (self.luns()["foreign"]["restore"]["error"] or ""))
        self.sense(1)
        self.assertEqual(nexus.ask(self.session, 1, f"2800{3 * BLOCK // 512:08x}00000800", True), "busy")
        self.assert_completes()


class Stored(EarlyTest):
    FILLED = 0, 3, 8, LAST

    def test_stored_formats(self):
        """Format 1 of the trailer, the pin and the record in state_dir. Their destination is given anew."""
        archive = pathlib.Path("tests/commands/serve-early-1.tar.xz")
        self.begin().kill()
        self.assertEqual([self.put(1), self.put(8 * PAGES, PAGES)], [GOOD] * 2)
        uuid = self.luns()["disk"]["uuid"]
        self.stop()
        if os.getenv("HF_STORE"):
            (self.dir / "uuid").write_text(uuid)
            run("tar", "-cJSf", archive.resolve(), "-C", self.dir, "uuid", "data/disk.img", "backups/disk",
                *(path.relative_to(self.dir) for path in self.dir.glob("state/*.restoring")))
        for name in "state", "data", "backups":
            shutil.rmtree(self.dir / name)
        with tarfile.open(archive) as stored:
            stored.extractall(self.dir)
        for manifest in self.repository.glob("disk/*.json"):  # so that the pin is read
            manifest.rename(manifest.with_suffix(".expired"))
        self.config.write_text(self.configuration().replace("path: disk.img", f"path: disk.img, uuid: {(self.dir / 'uuid').read_text()}"))
        self.start_daemon()
        soon(lambda: self.restore()["version"])
        self.set_link()
        self.text("backup", "resume", "disk", self.repository)
        self.assert_completes()


class PinTest(EarlyTest):
    def another_server_saves(self, program, *names):
        """As retention does. Returns the answer."""
        requests = ({"op": "hello", "protocol": 1, "directory": str(self.repository), "write": True},
                    {"op": "expire", "lun": "disk", "names": names})
        return subprocess.run([program, "backup", "serve", self.repository],
                              input=b"".join(frame(b"J", json.dumps(r).encode()) for r in requests),
                              stdout=subprocess.PIPE, check=True).stdout

    def begin_in_the_middle(self):
        """Three versions, of which the second is restored. The daemon is stopped, so only the pin keeps it."""
        self.write(1, 2, 50)
        self.backup()
        middle = self.newest
        self.set_time(self.now + DAY)
        self.write(2, 3, 51)
        self.backup()
        self.newest = middle
        self.begin("--at", "2027-01-04 12:00").kill()
        self.assertEqual(self.restore()["version"], middle)
        self.stop()


class Pin(PinTest):
    def test_a_pinned_version_does_not_expire(self):
        self.begin_in_the_middle()
        self.another_server_saves((self.link / "program").read_text(), *self.saved)
        self.assertEqual([path.stem for path in self.repository.glob("disk/*.json")], [self.newest])
        self.start_daemon()
        self.fails("is pinned", "backup", "delete", "--force", "job", f"disk@{self.newest}")
        self.assert_completes()
        self.assert_all_good()
        self.text("backup", "delete", "--force", "job", f"disk@{self.newest}")
        self.assertEqual(list(self.repository.glob("disk/*.qcow2")), [])

    def test_the_pin_has_become_another_version(self):
        self.begin_in_the_middle()
        [pin], other = self.repository.glob("disk/*.pin"), self.repository / f"disk/{max(self.saved)}.json"
        (self.repository / f"disk/{self.newest}.json").unlink()
        shutil.copyfile(other, pin)
        shutil.copyfile(other.with_suffix(".qcow2"), pin.with_suffix(".qcow2"))
        self.set_link()
        self.start_daemon()
        soon(lambda: not self.restore() or self.restore()["error"])
        self.assertIn("the version has other data now", str(self.restore()))

    def test_a_destination_that_takes_no_pin(self):
        self.lose_disk()
        run("mount", "-o", "bind,ro", self.repository, self.repository)
        self.addCleanup(run, "umount", "-l", self.repository)
        line = self.replace_line("--hosts-restarted")
        self.fails("cannot pin version.*Read-only file system.*do not serve it early", *line)
        self.assertFalse(self.disk.exists())
        self.text(*(word for word in line if word != "--serve-early"))
        self.assert_data(self.disk, self.pages)

    def test_the_pin_is_released_when_the_backup_returns(self):
        self.begin().kill()
        self.set_link("away")
        for block in range(LAST):
            self.assertEqual(self.put(block * PAGES, PAGES), GOOD)
        self.assertEqual(self.put(LAST * PAGES), GOOD)
        soon(lambda: self.restore() is None)
        self.assertEqual(self.pins(), [".pin", ".qcow2"])
        self.set_link()
        self.crash()
        self.assert_completes()


class PreviousRelease(PinTest):
    def test_its_retention_keeps_the_data(self):
        self.begin_in_the_middle()
        for name in self.saved:
            self.another_server_saves(previous_release(self) / "holdfast", name)
        self.assertEqual(list(self.repository.glob("disk/*.json")), [])
        self.start_daemon()
        self.assert_completes()

    def test_it_is_refused_as_a_destination(self):
        self.lose_disk()
        (self.link / "program").write_text(str(previous_release(self) / "holdfast"))
        self.fails("--serve-early., which needs Holdfast 0.10.0", *self.replace_line())

    def test_it_serves_no_holes(self):
        self.begin().kill()
        self.stop()
        self.DAEMON = previous_release(self) / "holdfastd"
        self.make_daemon()
        self.start_daemon()
        self.assertEqual(self.luns()["disk"]["state"], "unfit")

    def test_no_upgrade_returns_to_it(self):
        self.begin().kill()
        self.stop()
        self.DAEMON = shutil.copy(PROGRAMS / "holdfastd", self.dir)
        shutil.copy(PROGRAMS / "holdfast", self.dir)
        self.make_daemon()
        self.start_daemon()
        os.unlink(self.DAEMON)
        shutil.copy(previous_release(self) / "holdfastd", self.DAEMON)
        self.fails("cannot serve LUN disk until", "upgrade", "--force")
        self.assert_reads(0, PAGES)
        self.assert_completes()
        self.text("upgrade")
        self.assert_reads(0, PAGES, 70 * PAGES)


class Trouble(EarlyTest):
    def begin_damaged(self, *options):
        for block in 3, 4, 80:
            self.damage(self.first, self.pages[block * PAGES])
        return self.begin(*options)

    def test_damaged_blocks(self):
        command = self.begin_damaged()
        self.assertEqual((self.read(3 * PAGES), self.put(3 * PAGES + 1), self.put(4 * PAGES, PAGES)), (MEDIUM_ERROR, CHECK_CONDITION, GOOD))
        self.assert_reads(2 * PAGES, 4 * PAGES)
        self.assertEqual({kind: problem["level"] for kind, problem in self.problems().items()}, {"backup_restoring_damaged": "critical"})
        self.assertIn("more of its data", self.answer(cmd="backup resume", lun="disk", accept_data_loss=True)["error"])
        self.set_link()
        status, out = self.outcome(command)
        ranges = rf"(?s){2 * BLOCK} bytes of disk are damaged.*{BLOCK} bytes at byte {3 * BLOCK}\n.*{BLOCK} bytes at byte {80 * BLOCK}\n"
        self.assertEqual(status, 1)
        self.assertRegex(out, ranges)
        self.fails(ranges, "backup", "resume", "disk")
        done = self.holdfast("backup", "resume", "--accept-data-loss", "disk")
        self.assertRegex(done.err, ranges)
        del self.pages[3 * PAGES], self.pages[80 * PAGES]
        self.assertEqual((done.status, self.problems()), (0, {}))
        self.assert_completes()

    def test_a_repeat_reads_damaged_blocks_again(self):
        [image] = self.repository.glob("disk/*.qcow2")
        intact = image.read_bytes()
        self.damage(self.first, self.pages[3 * PAGES])
        self.lose_disk()
        line = self.replace_line("--hosts-restarted")
        self.fails("are damaged in its backup", *line)
        image.write_bytes(intact)
        self.text(*line)
        self.assert_completes()

    def test_an_intact_copy_at_another_address(self):
        intact = self.copy_repository()
        command = self.begin_damaged()
        self.set_link()
        self.assertEqual(self.outcome(command)[0], 1)
        (self.dir / "empty").mkdir()
        self.fails("no such version", "backup", "resume", "disk", self.dir / "empty")
        self.repository = intact
        self.text("backup", "resume", "disk", intact)
        self.assert_completes()

    def test_another_address_has_other_data_under_the_same_name(self):
        other = self.copy_repository()
        manifest = other / f"disk/{self.first}.json"
        digest = json.loads(manifest.read_text())["digest"]
        manifest.write_text(manifest.read_text().replace(digest, digest[::-1]))
        self.begin().kill()
        self.fails("no such version", "backup", "resume", "disk", other)
        self.assert_completes()

    def test_the_version_is_abandoned_for_another(self):
        self.write(60)
        self.backup()
        self.damage(self.newest, self.pages[60 * PAGES])
        self.begin().kill()
        self.assertEqual((self.read(60 * PAGES), self.put(1)), (MEDIUM_ERROR, GOOD))
        self.log_out()
        command = self.start("backup", "restore", "--force", "--online", "--no-snapshot", "--serve-early", "job", f"disk@{self.first}")
        self.await_line(command, "is served now")
        self.pages = dict(self.saved[self.first])
        self.assert_reads(1, 60 * PAGES, 3 * PAGES)
        self.assertEqual(self.pins(), [".pin", ".qcow2"])
        self.assert_completes()
        self.assertEqual(self.outcome(command)[0], 0)

    def test_a_backup_that_is_away(self):
        command = self.begin()
        self.assert_reads(0)
        self.set_link("away")
        self.await_line(command, "Connection refused")
        self.assertEqual(self.read(PAGES), "busy")
        self.assertEqual((self.put(1), self.put(2 * PAGES, PAGES), self.luns()["disk"]["state"]), (GOOD, GOOD, "ready"))
        [problem] = self.problems().values()
        self.assertEqual((problem["kind"], problem["level"]), ("backup_restoring_unreachable", "critical"))
        self.assertIn("may be intact", self.refused(1, "needs_force", "backup", "resume", "--accept-data-loss", "disk"))
        self.set_link()
        self.assertEqual(self.outcome(command)[0], 0)
        self.assert_completes()

    def test_a_backup_that_is_gone_for_good(self):
        self.begin().kill()
        self.assertEqual(self.put(1), GOOD)
        self.set_link("away")
        self.text("backup", "resume", "--accept-data-loss", "--force", "disk")
        self.assert_data(self.disk, {page: self.pages[page] for page in (0, 1)})

    def test_a_fence_does_not_wait_for_the_backup(self):
        self.text("initiator", "allow", "kvm", "b")
        self.begin().kill()
        self.assert_reads(0)
        other = nexus.Session(int(ISCSI_PORT), TARGET, f"{IQN}:b", 1)
        self.addCleanup(other.s.close)

        def does(session, command, *arguments):
            while nexus.ask(session, 0, "00" * 6, True).startswith("6/"):
                pass
            session.send(0, *nexus.COMMANDS[command](*map(str, arguments)))
            return session.status()

        self.assertEqual([does(self.session, "register", 1), does(other, "register", 2), does(self.session, "reserve", 1, 5)], [GOOD] * 3)
        self.set_link("silent")
        self.session.send(0, *nexus.COMMANDS["fill"](str(5 * BLOCK // 512), "512", "9"))
        soon(lambda: self.luns()["disk"]["tasks"])
        self.assertEqual(does(other, "preempt", 2, 1), GOOD)
        self.assertNotEqual(self.session.status(), GOOD)

    def test_a_full_drive_is_not_taken_for_the_backup(self):
        self.stop()
        run("cp", "-a", self.dir / "data", self.dir / "kept")
        self.mount(self.dir / "data", "16M")
        run("cp", "-a", f"{self.dir}/kept/.", self.dir / "data")
        self.start_daemon()
        self.begin("--force").kill()
        with open(self.dir / "data/filler", "wb") as filler:
            os.posix_fallocate(filler.fileno(), 0, shutil.disk_usage(self.dir / "data").free - M)
        self.set_link()
        soon(lambda: "backup_restoring_failing" in self.problems())
        self.assertIn("No space left", self.restore()["error"])
        (self.dir / "data/filler").unlink()
        self.assert_completes()


class Syncs(Injected, EarlyTest):
    def test_a_write_waits_for_its_data_and_then_its_bit(self):
        self.begin().kill()
        for nth, call in (1, "fdatasync"), (1, "pwrite"), (2, "fdatasync"):
            with self.subTest(call=call, nth=nth):
                page, block = (nth + len(call)) * PAGES, (nth + len(call))
                self.injector.arm(FAIL, nth, f"{call} disk.img")
                self.assertEqual(self.put(page, PAGES), CHECK_CONDITION)
                self.injector.disarm()
                with open(self.disk, "rb") as file:
                    bit = os.pread(file.fileno(), 1, 12 * M + block // 8)[0] >> block % 8 & 1
                self.assertEqual(bit, nth == 2)
                self.assertEqual(self.put(page, PAGES), GOOD)
        self.crash()
        self.assert_completes()

    def test_the_file_is_complete_before_the_repeat_of_a_failed_command(self):
        self.lose_disk()
        line = self.replace_line("--hosts-restarted")
        self.injector.arm(FAIL, 1, "rename .rollback")
        self.assertEqual(self.holdfast(*line).status, 1)
        self.injector.disarm()
        soon(lambda: self.disk.stat().st_size == self.SIZE)
        self.text(*line)
        self.assert_completes()

    def test_a_new_lun_is_complete_before_the_repeat_of_a_failed_command(self):
        line = "backup", "restore", "--force", "--serve-early", "job", "disk", "other"
        other = self.disk.with_name("other.img")
        self.injector.arm(FAIL, 1, "rename .rollback")
        self.assertEqual(self.holdfast(*line).status, 1)
        self.injector.disarm()
        soon(lambda: not other.exists() or other.stat().st_size == self.SIZE)
        self.text(*line)
        self.assert_data(other, self.pages)

    def test_a_table_that_could_not_be_read_once(self):
        self.begin(online=False).kill()
        self.stop()
        self.set_link()
        self.injector.arm(FAIL, 4, "pread .qcow2")  # the headers come first
        self.start_daemon()
        soon(lambda: not self.restore() or self.restore()["stalled"])
        self.assertEqual([self.restore()[key] for key in ("state", "done")], ["damaged", 0])
        self.assert_completes()

    def test_no_fetch_overwrites_what_a_host_is_writing(self):
        self.text("lun", "set", "--force", "disk", "engine=workers")  # whose calls can be held
        self.begin().kill()
        self.assertEqual(self.sense(), "")
        self.injector.arm(HOLD, 1, "pwrite disk.img")
        self.session.send(0, struct.pack(">BxQI2x", 0x8a, 30 * BLOCK // 512, BLOCK // 512), b"\7" * BLOCK)
        soon(self.injector.hit)
        self.injector.stop_counting()
        self.set_link()
        soon(lambda: self.restore()["done"] >= self.SIZE - BLOCK)
        self.pages |= {30 * PAGES + n: b"\7" * PAGE for n in range(PAGES)}
        self.assertEqual(self.disk.read_bytes()[30 * BLOCK:][:PAGE], bytes(PAGE))
        self.injector.disarm()
        self.assertEqual(self.session.status(), GOOD)
        self.assert_completes()


class Faults(Injected, EarlyTest):
    """After a fault at each system call of the daemon, a repeat completes the disk, and it has each write that was acknowledged."""
    daemon_may_end = True

    def write_what_can_be(self):
        for page, count in (1, 1), (8 * PAGES, PAGES), (10 * PAGES + 8, PAGES):
            before = dict(self.pages)
            try:
                done = self.luns()["disk"]["served"] and self.sense() == "" and self.put(page, count) == GOOD
            except (OSError, SystemExit, ValueError, AssertionError):
                self.log_out()
                done, self.pages = False, before
            if not done:
                self.unknown |= set(range(page, page + count))

    def try_fault(self, victim, mode, nth):
        self.set_link()
        self.lose_disk()
        self.unknown = set()
        self.set_link("slow")
        line = self.replace_line("--hosts-restarted")
        self.injector.arm(MODES[mode], nth)
        command = self.start(*line)
        while (text := command.stdout.readline()) and "is served now" not in text:
            pass
        self.holdfast("host", "admit", "--all")
        self.write_what_can_be()
        self.set_link()
        out = self.outcome(command)
        self.injector.disarm()
        hit = self.injector.hit()
        with self.subTest(case=f"{victim} {mode} {nth}", call=hit, out=out):
            if mode == "kill" or nth % 2 or self.injector.hit_saved_state():
                self.crash()
            if self.luns()["disk"]["state"] in ("failed", "unconfirmed_flush", "io_errors"):
                self.text("lun", "recover", "disk")
            soon(lambda: self.luns()["disk"]["state"] != "unfit")  # the daemon opens such a LUN again
            repeat = self.holdfast(*line)
            self.assertEqual(repeat.status, 0, repeat)
            with open(self.disk, "rb") as file:
                self.pages |= {page: os.pread(file.fileno(), PAGE, page * PAGE) for page in self.unknown}
            self.pages = {page: data for page, data in self.pages.items() if any(data)}
            self.assertEqual(self.disk.stat().st_size, self.SIZE)
            self.assert_data(self.disk, self.pages)
        for pin in self.repository.glob("disk/00000000-*"):
            pin.unlink(missing_ok=True)
        return bool(hit)

    def test_a_repeat_completes_it(self):
        sweep("serve early", ["daemon"], self.try_fault)


class Recovery(RecoverTest):
    def test_recover(self):
        self.lose("data")
        self.is_refused("a rehearsal serves no host", "--serve-early", "--rehearsal", "--into", self.dir / "r", self.repository)
        self.assertEqual(self.recover("--serve-early", "--hosts-restarted", self.repository), "restored restored restored")
        self.assertEqual([lun.get("served_early", False) for lun in self.result["luns"]], [True, True, False])
        self.assertEqual((self.values(), [lun["restore"] for lun in self.luns().values()]), ([1, 1, 1], [None] * 3))
        self.assert_series_continues()

    def test_a_source_that_the_daemon_cannot_read(self):
        self.lose("data")
        run("cp", "-r", self.repository, self.dir / "copy")
        shutil.rmtree(self.repository)
        self.is_refused("belongs to another user", "--serve-early", "--hosts-restarted", self.dir / "copy")

    def test_a_second_loss_of_the_server(self):
        """A damaged block keeps the disk incomplete. The backup then has a new address, where that block is intact."""
        intact = self.dir / "intact"
        run("cp", "-a", self.repository, intact)
        [image] = self.repository.glob("disk/*.qcow2")
        image.write_bytes(image.read_bytes().replace(b"\1" * 512, b"\7" * 512))
        self.stop()
        (self.data / "disk.img").unlink()
        self.start_daemon()
        line = "storage", "replace", "--serve-early", "--hosts-restarted"
        self.assertIn("are damaged", self.holdfast(*line, "--plan", self.json(*line, "--dry-run")["id"]).err)
        self.does(self.login("a"), "disk", "fill", BLOCK // 512, 512, 5)
        self.lose()
        self.assertIn("complete that on a single server", self.bare("recover", "--failover", "--dry-run", self.data).err)
        done = self.attempt("--hosts-restarted", "--plan", self.plan("--hosts-restarted", self.data)["id"], self.data)
        self.assertEqual((done.status, "are damaged" in done.err, self.values()), (1, True, [None, 2, 2]), done)
        run("chown", "-R", "nobody", intact)
        self.text("backup", "resume", "disk", intact)
        self.assertEqual((self.values(), (self.data / "disk.img").read_bytes()[BLOCK]), ([1, 2, 2], 5))


if __name__ == "__main__":
    main()
