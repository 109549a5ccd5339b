# SPDX-License-Identifier: Apache-2.0
"""Delete, rollback, restore and offline share one rule for a LUN that is in use (target/tools/txn/in_use.h)."""
import concurrent.futures
import fcntl
import os
import pathlib
import signal
import subprocess
import unittest.mock

from cluster_fixture import ClusterTest
from command import IQN, PROGRAMS, CommandTest, main, soon
from fixture import Fixture
from injector import HOLD, Injector

A, DISK, READ_KEYS = f"{IQN}:a", {"lun": 0}, "5e000000000000010000"
ROLLBACK = ("snapshot", "rollback", "--force", "--online", "disk@one")
RESTORE = ("backup", "restore", "--force", "--online", "job", "disk")
DELETE, OFFLINE = ("lun", "delete", "--force", "disk"), ("lun", "offline", "disk")
FOREVER_MS = 3600000  # so that no stall of the machine makes a host quiet


def set_quiet_period(test, ms):
    test.enterContext(unittest.mock.patch.dict(os.environ, HOLDFAST_QUIET_MS=str(ms)))


def watch_only_writers(test):
    set_quiet_period(test, 0)
    test.enterContext(unittest.mock.patch.dict(os.environ, HOLDFAST_WRITER_QUIET_MS=str(FOREVER_MS)))


def during(action, function, *arguments, **keywords):
    """Repeats the action until the function has returned."""
    action()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        result = pool.submit(function, *arguments, **keywords)
        while not concurrent.futures.wait([result], 0.05).done:
            action()
        return result.result()


class Server(CommandTest):
    """The snapshot and the backup have zeroes."""
    QUIET_MS = FOREVER_MS

    def setUp(self):
        set_quiet_period(self, self.QUIET_MS)
        super().setUp()
        self.text("snapshot", "create", "disk", "one")
        self.text("backup", "add", "job", "luns=disk", f"to={self.dir}/backups", "manual=on")
        self.text("backup", "run", "job")
        soon(lambda: not self.request(cmd="job list")["jobs"])
        self.host = self.hosts()
        self.session = self.host.login("a")

    def write(self):
        self.host.write(self.session, DISK, 7)

    def write_anew(self):
        """Through a new device, as after a rollback."""
        self.host.create_device(self.session, DISK)
        self.write()

    def read(self):
        return self.host.read(self.session, DISK)

    def reserve(self):
        self.host.does("reserve", self.session, DISK, 1, 5)

    def hold(self):
        self.host.does("register", self.session, DISK, 1)
        self.reserve()


class Active(Server):
    def check_refusal(self, action, role, command, code="refused"):
        before = self.config.read_text()
        error = during(action, self.holdfast, "--json", *command).json()["error"]
        self.assertEqual((error["code"], self.config.read_text()), (code, before))
        self.assertRegex(error["message"], f"LUN disk is in use: .* by {A}$")
        self.assertEqual(error["activity"][role], [{"initiator": A, "active": True}])

    def test_a_writer(self):
        for command in ROLLBACK, RESTORE, DELETE:
            if command == DELETE:
                self.text("backup", "remove", "job")
            self.check_refusal(self.write, "writers", command)
            self.check_refusal(self.write, "writers", (*command, "--dry-run"))
        self.check_refusal(self.write, "writers", OFFLINE, "needs_force")
        effects = during(self.write, self.json, *OFFLINE, "--dry-run")["effects"]
        self.assertEqual([(e["effect"], e["initiators"]) for e in effects if e["force"]], [("in_use", [A])])

    def test_a_defender(self):
        self.hold()
        self.check_refusal(self.reserve, "holders", ROLLBACK)
        self.host.tell("isid", 2)
        self.host.tell("login", self.luns()["disk"]["target"], A)
        self.check_refusal(lambda: self.host.ask(self.session + 1, DISK, READ_KEYS), "holders", RESTORE)

    def test_a_defender_with_reserve6(self):
        self.check_refusal(lambda: self.host.does("reserve6", self.session, DISK), "holders", ROLLBACK)

    def test_a_lost_session_hides_no_defender(self):
        self.hold()
        defended = self.request(cmd="lun activity", lun="disk")["last_ms"]
        self.host.tell("drop", self.session)
        soon(lambda: not self.request(cmd="session list")["sessions"])
        self.assertEqual(self.request(cmd="lun activity", lun="disk")["last_ms"], defended)

    def test_a_reader_does_not_count(self):
        during(lambda: (self.read(), self.host.ask(self.session, DISK, READ_KEYS)), self.text, *ROLLBACK)

    def test_forced_offline_comes_first(self):
        self.hold()
        for command in ROLLBACK, RESTORE:
            self.write_anew()
            self.text(*OFFLINE, "--force")
            self.text(*command)
            self.assertEqual(self.read(), 0)

    def test_only_a_logout_ends_the_wait(self):
        for end, waits in ("logout", False), ("drop", True):
            self.write()
            self.host.tell(end, self.session)
            soon(lambda: not self.request(cmd="session list")["sessions"])
            self.assertEqual(self.request(cmd="lun activity", lun="disk")["wait_ms"] > 0, waits)
            self.session = self.host.login("a")

    def test_an_upgrade_hides_no_writer(self):
        self.write()
        self.text("upgrade")
        self.assertGreater(self.request(cmd="lun activity", lun="disk")["wait_ms"], 0)

    def test_the_wait_locks_nothing_and_can_be_interrupted(self):
        self.write()
        with subprocess.Popen([PROGRAMS / "holdfast", "--socket", self.socket, "--json=lines", *ROLLBACK], stdout=subprocess.PIPE) as p:
            try:
                self.assertIn(b"--rescan", p.stdout.readline())
                self.assertIn(f"recently written by {A}".encode(), p.stdout.readline())
                self.assertIn(b"whether a host still uses the disk", p.stdout.readline())
                self.text("initiator", "allow", "kvm", "b")
            finally:
                p.terminate()
            self.assertIn(b"nothing was changed", p.stdout.read())
        self.assertEqual((p.returncode, self.read()), (-signal.SIGTERM, 7))


class Mounted(Server):
    """A host that has the disk mounted, and is quiet for longer than the short period."""
    QUIET_MS = 0

    def setUp(self):
        watch_only_writers(self)
        super().setUp()

    def watched(self, command, action):
        with subprocess.Popen([PROGRAMS / "holdfast", "--socket", self.socket, "--json=lines", *command], stdout=subprocess.PIPE) as p:
            self.assertTrue(any(b"watching" in line for line in p.stdout))
            during(action, p.stdout.read)
        return p.returncode

    def test_a_rare_writer_delays_no_rollback(self):
        self.write()
        for command in ROLLBACK, RESTORE:
            self.assertIn(f"recently written by {A}" if command is ROLLBACK else "--rescan", self.holdfast(*command).err)
            self.assertEqual((self.read(), self.host.tell("fill", self.session, 0, 0, 512, 7), self.read()), (0, "status 02", 0))

    def test_the_disk_of_a_rare_writer_is_not_deleted(self):
        self.text("backup", "remove", "job")
        self.write()
        self.assertEqual((self.watched(DELETE, self.write), self.read()), (1, 7))
        self.host.tell("logout", self.session)
        self.text(*DELETE)

    def test_a_write_waits_for_a_truncated_disk(self):
        self.daemon.kill()
        os.truncate(self.dir / "disk.img", 1)
        self.start_daemon()
        host = self.hosts()
        host.ask(host.login("a"), DISK, "000000000000")
        self.assertRegex(self.refused(1, "refused", *RESTORE), f"may be waiting on {A}")

    def test_a_write_waits_for_a_missing_disk(self):
        self.daemon.kill()
        (self.dir / "disk.img").unlink()
        self.start_daemon()
        host = self.hosts()
        host.ask(host.login("a"), DISK, "000000000000")
        self.assertRegex(self.refused(1, "refused", *RESTORE), f"LUN disk is missing, .* on {A}\n.*'holdfast lun offline disk'")
        self.assertRegex(self.json(*OFFLINE)["warnings"][-1], f"LUN disk is missing, .* on {A}")
        self.text(*RESTORE)
        self.assertEqual(self.luns()["disk"]["state"], "ready")


class Quiet(Server):
    QUIET_MS = 300

    def test_just_unmounted_or_dead(self):
        self.hold()
        for command in ROLLBACK, RESTORE:
            self.write_anew()
            self.text(*command)
            self.assertEqual(self.read(), 0)

    def test_dry_runs_name_the_hosts(self):
        self.hold()
        hosts = [{"initiator": A, "active": False}]
        for command in ROLLBACK, RESTORE, OFFLINE:
            self.write()
            self.assertRegex(self.text(*command, "--dry-run"), f"recently written by {A}\n.*is reserved by {A}\n")
            self.assertEqual(self.json(*command, "--dry-run")["activity"], {"in_use": False, "holders": hosts, "writers": hosts})

    def test_a_clone_in_the_target(self):
        self.text("snapshot", "clone", "--force", "disk@one", "copy")
        for command in ROLLBACK, RESTORE:
            self.text(*command)
            self.assertEqual(self.luns()["disk"]["state"], "ready")
        self.text("lun", "set", "--force", "disk", "readonly=on")
        self.refused(1, "refused", *ROLLBACK)

    def test_a_clone_may_have_replaced_an_offline_lun(self):
        self.text(*OFFLINE)
        self.text("snapshot", "clone", "disk@one", "copy")
        for command in ROLLBACK, RESTORE:
            self.assertIn("'holdfast lun online --force'", self.holdfast(*command).err)
            self.assertEqual(self.luns()["disk"]["state"], "offline")
        self.text("lun", "online", "--force", "disk")

    def test_online_fails_while_the_file_is_locked(self):
        self.text(*OFFLINE)
        with open(self.dir / "disk.img", "r+b") as file:
            fcntl.flock(file, fcntl.LOCK_EX)
            fcntl.lockf(file, fcntl.LOCK_EX)
            for _ in range(2):
                done = self.holdfast("--json", "lun", "online", "disk")
                self.assertEqual((done.status, done.code()), (1, "backend"), done)
            self.text("lun", "online", "--force", "disk")
        soon(lambda: self.luns()["disk"]["state"] == "ready")


class Interrupted(Server):
    QUIET_MS = 0

    def make_daemon(self, environment=()):
        self.injector = Injector(self.dir / "faults")
        super().make_daemon(self.injector.environment)
        self.addCleanup(self.injector.disarm)

    def interrupt(self, command, is_waiting):
        process = subprocess.Popen([PROGRAMS / "holdfast", "--socket", self.socket, *command], stderr=subprocess.PIPE, text=True)
        self.addCleanup(process.kill)
        soon(lambda: is_waiting(process.pid))
        process.terminate()
        return process

    def test_behind_another_change(self):
        def check(*command):
            fcntl.flock(directory, fcntl.LOCK_EX)
            process = self.interrupt(command, lambda pid: f"FLOCK  ADVISORY  WRITE {pid} " in pathlib.Path("/proc/locks").read_text())
            fcntl.flock(directory, fcntl.LOCK_UN)
            self.assertIn("nothing was changed", process.communicate()[1])

        directory = os.open(self.dir, os.O_RDONLY)
        self.addCleanup(os.close, directory)
        self.write()
        for command in ROLLBACK, RESTORE:
            check(*command)
            self.assertEqual(self.read(), 7)
        self.text(*OFFLINE)
        check("backup", "restore", "--force", "job", "disk")

    def test_the_advice_completes_the_job(self):
        for command in ROLLBACK, RESTORE:
            self.write_anew()
            self.injector.arm(HOLD, 1, "fsync before-rollback")
            process = self.interrupt(command, lambda _: self.injector.hit())
            self.assertRegex(process.communicate()[1], "stays offline.*'holdfast history'.*'holdfast lun online'")
            self.injector.disarm()
            soon(lambda: not self.request(cmd="job list")["jobs"] and f"{command[1]} of disk has succeeded" in self.text("history"))
            self.text("lun", "online", "disk")
            self.assertEqual(self.read(), 0)

    def test_a_missing_confirmation(self):
        self.assertIn("disk: confirm that (--force)", self.holdfast("backup", "restore", "--online", "job", "disk").err)


class Gateways(ClusterTest):
    def setUp(self):
        set_quiet_period(self, FOREVER_MS)
        super().setUp()

    def test_the_owner_sees_all_paths(self):
        self.owner.text("snapshot", "create", "disk", "one")
        host = self.hosts()
        direct, forwarded = self.owner.login(host, "a"), self.standby.login(host, "b")
        host.does("register", forwarded, DISK, 1)
        done = during(lambda: host.does("reserve", forwarded, DISK, 1, 5), self.owner.holdfast, *ROLLBACK)
        self.assertIn(f"defended by {IQN}:b", done.err)
        host.does("register", direct, DISK, 2)
        self.assertIn(f"being written by {A}", during(lambda: host.write(direct, DISK, 7), self.standby.holdfast, *ROLLBACK).err)


class Api(Fixture):
    def setUp(self):
        set_quiet_period(self, FOREVER_MS)
        super().setUp()

    def test_a_writer(self):
        disk, host = self.create("d"), self.hosts()
        session = host.login("a")
        self.gives(201, "createSnapshot", disk="d", snapshot="s")
        for call, arguments in ("rollBack", {"snapshot": "s"}), ("deleteDisk", {"query": "?force=true"}):
            error = during(lambda: host.write(session, disk, 7), self.gives, "refused", call, disk="d", **arguments)["error"]
            self.assertEqual(error["activity"]["writers"], [{"initiator": A, "active": True}])


class ApiWithQuietWriter(Fixture):
    def setUp(self):
        watch_only_writers(self)
        super().setUp()

    def test_only_the_short_period_applies(self):
        disk, host = self.create("d"), self.hosts()
        self.gives(201, "createSnapshot", disk="d", snapshot="s")
        host.write(host.login("a"), disk, 7)
        self.gives(200, "rollBack", disk="d", snapshot="s")


main()
