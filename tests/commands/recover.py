# SPDX-License-Identifier: Apache-2.0
"""`holdfast recover`. recover_faults.py interrupts it, and tests/cluster/recover.sh has systemd and real hosts."""
import fcntl
import json
import os
import pathlib
import pty
import re
import shutil
import socket
import string
import subprocess
import time

from backup_fixture import M, run
from command import HANG_S, IQN, ISCSI_PORT, PROGRAMS, main, soon
from recover_fixture import NOBODY, NUMBERS, SECRETS, RecoverTest, seal
from service import SECOND_PORT, guide
from storage_fixture import Drives, mount_dead

RESTARTED = "--hosts-restarted"
PLAN_1 = pathlib.Path(__file__).with_name("recover-plan-1.json")


class Survivors(RecoverTest):
    def test_a_temporary_lun_is_left_out(self):
        self.text("backup", "open", "--force", "job", "disk", "b")
        self.await_copy(lambda copy: "disk-backup" in copy["text"])
        self.lose()
        self.assertEqual(self.recover(self.data), "surviving surviving surviving")
        self.assertNotIn("disk-backup", self.config.read_text())

    def test_a_lost_system_disk(self):
        self.text("snapshot", "create", "disk", "early")
        self.text("token", "create", "main", "target=kvm", f"directory={self.data}")
        self.await_copy(lambda copy: "api/main.token" in [file["name"] for file in copy["files"]])
        self.lose()
        done = self.bare("init", "--config", self.config, "--socket", self.socket, "--state-dir", self.state_dir, "--data-dir", self.data,
                         "--platform=kvm", "--network=127.0.0.0/8", f"--port={ISCSI_PORT}", f"--host=a={IQN}:a", "--disk=disk=1M")
        self.assertIn(f"holdfast recover {self.data}", done.err)
        self.assertEqual(self.recover(self.data), "surviving surviving surviving")
        self.assertIsNone(self.login("a"))
        self.text("host", "admit", "--all")
        self.assertIsNone(self.login("b"))
        self.text("host", "admit", "b")
        self.assertTrue(self.login("b"))
        self.assertEqual((self.values(), self.same_wwids()), ([2, 2, 2], list(NUMBERS)))
        self.assertIn("early", self.text("snapshot", "list", "disk"))
        self.assertIn("main", self.text("token", "list"))
        self.assert_series_continues()
        self.text("lun", "resize", "disk", "2M")
        run(PROGRAMS / "holdfastd", "--config", self.config, "--check")
        soon(lambda: [bool(json.loads(path.read_text())["recovered"]) for path in self.copies(self.data)] == [True])
        self.assertIn("set up already", self.attempt(self.data).err)

    def test_the_daemon_can_enter_a_private_configuration_directory(self):
        self.lose()
        self.config.parent.mkdir(0o700, parents=True)
        self.recover(self.data, RESTARTED)
        self.assertEqual((self.config.parent.stat().st_mode & 0o777, self.values()), (0o750, [2, 2, 2]))

    def test_a_backup_replaces_only_the_lost_disk(self):
        self.lose("data/second.img", "data/disk.img.snapshots")
        self.assertEqual(self.recover(self.to, RESTARTED), "surviving restored surviving")
        self.assertEqual(self.values(), [2, 1, 2])
        self.assert_series_continues()

    def test_a_readonly_file_and_the_copy_of_two_servers(self):
        run("install", "-m600", "-odaemon", self.data / "disk.img", self.data / "cd.iso")
        self.text("lun", "add", "kvm", "cd", "path=cd.iso", "readonly=on")
        self.lose()
        self.forge(lambda copy: copy.update(failover=True))
        os.truncate(self.data / "cd.iso", M // 2)
        self.is_refused("cd=keep", self.data)
        os.truncate(self.data / "cd.iso", M)
        self.recover(self.data)
        self.assertEqual(self.luns()["cd"]["state"], "ready")
        self.assertIn("serves alone", str(self.result["notes"]))

    def test_another_mount_point_and_address(self):
        self.lose()
        new = self.data.rename(self.root / "new")
        self.is_refused(f"add {self.data}={new}", new, "--force")
        self.assertEqual(self.findings("obstacle", new), {f"the disks of {self.data} have survived in {new}": [f"{self.data}={new}"]})
        self.assertEqual(self.recover(new, f"{self.data}={new}/", "127.0.0.1=127.0.0.2"), "surviving surviving surviving")
        socket.create_connection(("127.0.0.2", int(ISCSI_PORT))).close()

    def test_an_address_in_another_network(self):
        self.text("portal", "set", "net", "networks=127.0.0.0/24")
        self.text("host", "set", "a", "script_networks=127.0.0.0/24")
        self.lose()
        self.assertIn("needs its new script", str(self.plan(self.data, "127.0.0.1=127.0.0.2")["notes"]))
        self.assertNotIn("needs its new script", str(self.plan(self.data)["notes"]))
        moved = self.data, "127.0.0.1=127.0.1.1"
        self.is_refused("none from its own network", *moved)
        self.assertEqual(list(self.findings("doubt", *moved).values()), [["127.0.0.0/24="]])
        self.recover(*moved, "127.0.0.0/24=127.0.1.0/24")
        self.assertIn("127.0.1.1:", self.text("host", "script", "a"))

    def test_a_file_needs_its_mark_or_its_name(self):
        self.lose()
        os.setxattr(self.data / "second.img", "user.holdfast", os.getxattr(self.data / "disk.img", "user.holdfast"))
        os.removexattr(self.data / "disk.img", "user.holdfast")
        self.is_refused("lacks the mark of disk.*another disk than second", self.data, "--force", "second=keep")
        self.assertNotRegex(self.attempt(self.data).out, "missing|no backup")
        os.removexattr(self.data / "second.img", "user.holdfast")
        self.is_refused("applies to nothing", self.data, "disk=overwrite")
        self.recover(self.data, "disk=keep", "second=keep", RESTARTED)
        self.assertEqual((self.values(), self.same_wwids()), ([2, 2, 2], list(NUMBERS)))

    def test_a_directory_that_everybody_can_use_keeps_its_owner(self):
        self.lose()
        os.chown(self.data, 0, 0)
        self.data.chmod(0o1777)
        [ours] = self.copies(self.data)
        foreign = self.data / f".holdfast-config-{'1' * 16}.json"
        foreign.write_text(seal(json.loads(ours.read_text()) | {"server": "1" * 16}))
        self.recover(self.to, RESTARTED)
        self.assertEqual([path.stat().st_uid for path in (self.data, foreign, ours)], [0, 0, NOBODY])
        self.await_copy(lambda copy: copy["recovered"])
        self.assertEqual(self.values(), [2, 2, 2])

    def test_no_empty_disk_without_its_file_system(self):
        self.text("lun", "offline", "--force", "disk")
        self.lose("backups")
        self.recover(self.data, RESTARTED)
        self.assertEqual(self.to.stat().st_uid, NOBODY)
        (self.data / "disk.img").unlink()
        self.holdfast("lun", "online", "--force", "disk")
        self.assertEqual(self.values(), [None, 2, 2])

    def test_a_forgotten_file_system(self):
        fast = self.data / "fast"
        run("mount", "-m", "-ttmpfs", "fast", fast)
        self.addCleanup(lambda: fast.is_mount() and run("umount", "-l", fast))
        (fast / "bound").mkdir()
        shutil.chown(fast / "bound", "daemon")
        run("mount", "--bind", fast / "bound", fast / "bound")
        self.text("lun", "add", "kvm", "quick", f"path={fast}/bound/quick.img", "size=1M")
        self.text("backup", "set", "job", "luns=disk,second,quick")
        self.text("backup", "run", "job")
        self.text("lun", "offline", "--force", "quick")
        self.lose("data/fast/bound/quick.img")
        self.plan(self.to)
        run("umount", "-R", fast)
        (fast / "bound").mkdir()
        self.is_refused(f"had a file system on {fast}. Mount", self.to)
        self.plan(self.to, "--force")
        self.plan(self.to, f"quick={self.data}/quick.img")

    def test_a_move_keeps_reservations(self):
        self.lose(state=False)
        run("cp", "-a", self.data, self.dir / "copied")
        shutil.rmtree(self.data)
        (self.dir / "copied").rename(self.data)
        elsewhere = self.state_dir.rename(self.root / "elsewhere")
        self.is_refused("is a state_dir", elsewhere)
        elsewhere.rename(self.state_dir)
        run("unshare", "-u", "sh", "-c", 'hostname other && exec "$@"', "sh", PROGRAMS / "holdfast",
            *self.line(self.state_dir, "--plan", self.plan(self.state_dir)["id"]))
        self.assertEqual([lun.get("outdated_hosts") for lun in self.request(cmd="lun list", brief=True)["luns"]], [None] * 3)
        self.assertEqual((self.values(), self.same_wwids()), ([2, 2, 2], list(NUMBERS)))
        self.assertRaisesRegex(AssertionError, "24 != 0", self.does, self.login("b"), "disk", "fill", 0, 512, 9)
        self.assert_series_continues()

    def test_an_old_image_of_the_server_is_no_move(self):
        self.stop()
        run("cp", "-a", self.state_dir, self.data, self.dir)
        self.start_daemon()
        self.text("config", "set", "log_level=warn")
        self.text("backup", "run", "job")
        self.lose("data")
        run("mv", self.dir / "state", self.dir / "data", self.root)
        self.is_refused("backups has a newer copy", self.state_dir)
        self.is_refused("typo does not exist", self.state_dir, self.root / "typo")
        self.is_refused("state is outdated", self.state_dir, self.to)
        shutil.rmtree(self.state_dir)
        self.assertIn("data has an outdated copy", str(self.plan(self.to)["notes"]))

    def test_an_old_state_dir_is_no_move(self):
        self.stop()
        run("cp", "-a", self.state_dir, self.dir / "old")
        self.start_daemon()
        self.does(self.login("b"), "disk", "register", 2)
        self.await_copy(lambda copy: not copy["luns"][0]["preempted"])
        self.lose()
        (self.dir / "old").rename(self.state_dir)
        self.is_refused("state is outdated", self.state_dir, "--force")
        older = f"--generation={json.loads(self.copies(self.state_dir)[0].read_text())['generation']}"
        self.assertEqual([lun["keeps_reservations"] for lun in self.plan(self.state_dir, older)["luns"]], [False] * 3)
        self.copies(self.data)[0].unlink()
        shutil.chown(self.data, "nobody")
        self.recover(self.state_dir)
        self.assertEqual([lun["keeps_reservations"] for lun in self.result["luns"]], [False, True, True])
        self.assertIsNone(self.login("a"))


class Backups(RecoverTest):
    def test_a_lost_server(self):
        self.lose("data")
        self.assertEqual(self.recover(self.to, RESTARTED), "restored restored restored")
        self.assertEqual((self.values(), self.same_wwids(), self.login("b")), ([1, 1, 1], list(NUMBERS), None))
        self.assert_series_continues()

    def test_one_instant_and_the_old_witness(self):
        version = self.json("backup", "run", "job")["version"]
        self.text("backup", "delete", "--force", "job", f"second@{version}")
        self.lose("data")
        self.assertEqual(self.plan(self.to, "disk=newest")["luns"][0]["version"], version)
        self.recover(self.to, RESTARTED, "quorum=empty", "--with-wwid")
        self.assertEqual((self.values(), self.same_wwids()), ([1, 1, 0], list(NUMBERS)))

    def test_a_renamed_and_an_offline_lun(self):
        self.text("lun", "rename", "--force", "second", "renamed")
        self.text("lun", "offline", "--force", "disk")
        self.text("lun", "add", "kvm", "second", "path=reused.img", "size=1M")
        self.lose("data/second.img", "data/disk.img", "data/reused.img")
        self.recover(self.data, RESTARTED)
        self.assertEqual({lun["name"]: lun["fate"] for lun in self.result["luns"]}["second"], "missing")
        self.assertIn("other data", self.holdfast("backup", "restore", "--force", self.to, "second").err)
        self.assertEqual(self.values(), [None, 1, 2])
        self.text("lun", "online", "disk")
        self.assertEqual(self.values(), [1, 1, 2])

    def add_and_back_up(self, name):
        self.text("lun", "add", "kvm", name, f"path={name}.img", "size=1M")
        self.text("backup", "set", "job", f"luns=disk,{name}")
        return self.holdfast("backup", "run", "job")

    def test_the_name_of_a_disk_that_the_lost_server_deleted(self):
        for name in "first", "later":
            self.assertEqual(self.add_and_back_up(name).status, 0)
            self.text("backup", "set", "job", "luns=disk")
            self.text("lun", "delete", "--force", name)
        self.await_copy(lambda copy: len(copy["luns"]) == len(NUMBERS))
        self.lose()
        self.recover(self.data, RESTARTED)
        done = self.add_and_back_up("first")
        self.assertEqual(done.status, 0, done)
        self.assertEqual([version["state"] for version in self.json("backup", "list", "job", "first")["versions"]], ["held", "ok"])
        self.assertNotIn("backup", self.text("problem", "list"))

        # The lost server has run again, and made that version after the recovery.
        self.end_successor()
        [path] = self.copies(self.state_dir)
        copy = json.loads(path.read_text())
        self.assertEqual(sorted(map(bool, copy["backup_owners"].values())), [False, True])
        path.write_text(seal(copy | {"backup_owners": {owner: end and 1 for owner, end in copy["backup_owners"].items()}}))
        self.start_daemon()
        self.assertIn("is not the disk whose versions", self.add_and_back_up("later").err)

    def test_the_name_of_a_disk_that_is_newer_than_the_copy(self):
        """Nobody has deleted that disk, so an empty one must not displace its versions."""
        self.text("backup", "run", "job")
        copy = json.loads(self.copies(self.to)[-1].read_text())
        self.assertTrue(copy["backup_owners"])
        soon(lambda: time.time() >= copy["time"] + 1)
        self.assertEqual(self.add_and_back_up("newer").status, 0)
        self.lose("data")
        self.recover(self.to, RESTARTED, "--generation", str(copy["generation"]))
        self.assertIn("is not the disk whose versions", self.add_and_back_up("newer").err)

    def test_a_disk_without_a_backup(self):
        self.lose("data")
        (self.to / "second").rename(self.dir / "later")
        self.is_refused("second has no backup here", self.to)
        self.assertEqual(self.recover(self.to, RESTARTED, "--force"), "restored missing restored")
        for command in ["online", "second"], ["resize", "second", "1M"]:
            self.assertEqual(self.holdfast("lun", "--force", *command).status, 1)
        self.end_successor()
        self.start_daemon()
        self.holdfast("backup", "run", "job")
        self.assertEqual((self.values(), list(self.to.glob("second/*.json"))), ([1, None, 1], []))
        run("chown", "-R", "nobody", (self.dir / "later").rename(self.to / "second"))
        self.text("backup", "restore", self.to, "second")
        self.assertEqual((self.values(), self.same_wwids()), ([1, 1, 1], list(NUMBERS)))

    def test_a_file_that_turns_up_needs_no_outage(self):
        self.does(self.login("a"), "second", "register", 1)
        self.lose()
        file, later = self.data / "second.img", (self.data / "second.img").rename(self.dir / "later")
        (self.to / "second").rename(self.dir / "versions")
        self.recover(self.data, RESTARTED)
        self.assertIn("not been recovered", self.luns()["second"]["state_text"])
        for attributes in "--no-preserve=xattr", "--preserve=xattr":
            run("cp", "-a", attributes, self.data / "disk.img", file)
            self.assertIn("not been recovered", self.holdfast("lun", "online", "--force", "second").err)
        later.rename(file)
        run("chown", "-R", "nobody", *self.data.glob("second.*"), (self.dir / "versions").rename(self.to / "second"))
        self.text("lun", "online", "--force", "second")
        soon(lambda: self.luns()["second"]["state"] == "lost_state")
        self.text("lun", "adopt", "second")
        self.assertEqual((self.values(), self.same_wwids()), ([2, 2, 2], list(NUMBERS)))
        self.assert_series_continues()

    def test_a_job_waits_for_the_recovery(self):
        self.lose("data/second.img", "backups/second")
        self.recover(self.data)
        hold = self.state_dir / ".holdfast-config.hold"
        hold.touch()
        soon(lambda: self.json("status")["config_copy"]["held"])
        self.text("backup", "set", "job", "manual=off")
        # The timer that starts this job has also checked the first. Runs of one LUN then take turns.
        self.text("lun", "add", "kvm", "spare", "size=1M")
        self.text("backup", "add", "other", "luns=spare", f"to={self.data}/other", "--force")
        soon(lambda: list(self.data.glob("other/spare/*.json")))
        self.text("backup", "set", "other", "luns=disk,spare")
        self.text("backup", "run", "other")
        self.assertEqual(len(list(self.to.glob("disk/*.json"))), 1)
        hold.unlink()
        soon(lambda: len(list(self.to.glob("disk/*.json"))) == 2)
        # The run's `backup serve` would outlive the daemon, and write while the directory is removed.
        soon(lambda: not self.request(cmd="job list")["jobs"])

    def test_a_fence_outlasts_two_losses(self):
        self.lose()
        self.recover(self.data, RESTARTED)
        soon(lambda: not json.loads(self.copies(self.data)[0].read_text())["luns"][0]["preempted"])
        self.end_successor()
        run("rm", "-r", self.config.parent, self.state_dir)
        self.recover(self.data, RESTARTED)
        self.assertEqual((self.values(), self.login("b")), ([2, 2, 2], None))

    def test_a_disk_that_turns_up_later(self):
        self.lose("backups/second")
        (self.data / "second.img").rename(self.dir / "later")
        self.assertEqual(self.recover(self.data, RESTARTED), "surviving missing surviving")
        soon(lambda: "lost-" in self.copies(self.data)[0].read_text())
        self.end_successor()
        self.config.unlink()
        (self.dir / "later").rename(self.data / "second.img")
        self.recover(self.data, RESTARTED)
        self.assertEqual((self.values(), self.same_wwids(), self.login("b")), ([2, 2, 2], list(NUMBERS), None))

    def lose_the_first_server_after_a_trial(self, trial, *options, job="job", prepare=lambda: None):
        """Another server recovers it and is given up. The first one then saves the value 7."""
        own, aside = ("etc", "run", "state", "state.disks", "data"), self.dir / "aside"
        self.stop()
        aside.mkdir()
        for name in own:
            (self.root / name).rename(aside / name)
        time.sleep(1)  # copies and versions have whole seconds
        self.recover(self.repository, RESTARTED)
        trial()
        soon(lambda: any(json.loads(path.read_text())["recovered"] for path in self.copies(self.repository)))
        self.end_successor()
        for name in own:
            shutil.rmtree(self.root / name, ignore_errors=True)
            (aside / name).rename(self.root / name)
        run("chown", "-R", "daemon", self.repository)
        self.start_daemon()
        prepare()
        session = self.login("a")
        self.fill(session, 7)
        session.s.close()
        time.sleep(1)
        self.text("backup", "run", *options, job)
        self.lose("data")

    def assert_the_first_server_returns(self, *sources):
        self.recover(*sources or [self.repository], RESTARTED)
        self.assertEqual(self.values()[:2], [7, 7])

    def test_a_trial_takeover_without_a_backup(self):
        self.lose_the_first_server_after_a_trial(lambda: None)
        self.assert_the_first_server_returns()

    def test_the_first_server_takes_its_backups_back_after_a_trial(self):
        self.lose_the_first_server_after_a_trial(lambda: self.text("backup", "run", "job"), "--force")
        self.assert_the_first_server_returns()

    def add_second_job(self, luns):
        nas = self.root / "nas"
        run("install", "-d", "-odaemon", "-m700", nas)
        self.text("backup", "add", "nas", f"luns={luns}", f"to={nas}", "manual=on", "secrets=on")
        return nas

    def test_the_newest_versions_are_not_ignored_unasked(self):
        nas = self.add_second_job("disk,second")
        self.lose_the_first_server_after_a_trial(lambda: self.text("backup", "run", "job"), job="nas")
        self.is_refused("If the takeover was only a trial", self.repository, nas)
        self.assertIn("are ignored", str(self.plan("--rehearsal", "--into", self.dir / "rehearsal", self.repository, nas)["notes"]))
        first = max(copy["generation"] for path in self.copies(nas) if not (copy := json.loads(path.read_text()))["recovered"])
        self.assert_the_first_server_returns(nas, self.repository, f"--generation={first}")

    def test_a_trial_counts_only_for_the_disks_that_it_has_saved(self):
        def trial():
            self.text("backup", "set", "job", "luns=disk")
            self.text("backup", "run", "job")

        def add_disk():
            self.text("lun", "add", "kvm", "extra", "size=1M")
            self.text("backup", "set", "nas", "luns=second,extra")
        nas = self.add_second_job("second")
        self.lose_the_first_server_after_a_trial(trial, job="nas", prepare=add_disk)
        self.recover(self.repository, nas, RESTARTED)
        self.assertEqual((self.values()[:2], "extra is left out" in str(self.result["notes"])), ([1, 7], True))

    def test_another_server_at_the_destination_has_not_taken_over(self):
        """The destinations are asked in turn, and at the second one this server has really been recovered."""
        def states():
            return [each["state"] == "superseded" for each in self.json("status")["config_copy"]["destinations"]]
        second = self.root / "second"
        run("install", "-d", "-odaemon", "-m700", second)
        self.text("backup", "add", "later", "luns=disk", f"to={second}", "manual=on")
        self.stop()
        [own] = self.copies(self.repository)
        copy = json.loads(own.read_text())
        for directory, server in (self.repository, "f" * 16), (second, copy["server"]):
            other = directory / f".holdfast-config-{server}-{1 << 32:016x}-{1:016x}.json"
            run("cp", "-a", own, other)
            other.write_text(seal(copy | {"server": server, "recovered": 1 << 32}))
        self.start_daemon()
        soon(lambda: states()[1])
        self.assertEqual(states(), [False, True])

    def test_starting_over_with_the_forgotten_drive(self):
        self.text("lun", "add", "kvm", "newer", "size=1M")
        self.lose()
        drive = self.data.rename(self.dir / "drive")
        self.recover(self.to)
        self.text("lun", "add", "kvm", "meanwhile", "size=1M")
        self.text("backup", "run", "job")
        self.await_copy(lambda copy: "meanwhile" in copy["text"])
        self.end_successor()
        shutil.rmtree(self.config.parent)
        hidden = self.data.rename(self.dir / "hidden")
        drive.rename(self.data)
        (hidden / "meanwhile.img").unlink()
        first = json.loads(self.copies(hidden)[0].read_text())
        self.assertIn("newer", [lun["name"] for lun in self.plan(self.data)["luns"]])
        self.is_refused("newer is left out", self.data, hidden)
        self.assertIn("newer is left out", str(self.plan(hidden, self.data, f"--generation={first['generation']}")["notes"]))
        self.copies(self.state_dir)[0].write_text(seal(first | {"recovered": 1 << 32}))  # a clock that was ahead
        self.assertEqual(self.recover(self.data, self.to, RESTARTED), " ".join(["surviving"] * 4))
        self.assertIn("meanwhile is left out", str(self.result["notes"]))
        self.assertEqual((self.values(), self.luns()["newer"]["state"], self.login("b")), ([2, 2, 2], "ready", None))
        self.await_copy(lambda copy: copy["recovered"] > 1 << 32)

    def test_a_drive_that_was_nearly_full(self):
        self.lose("data")
        self.mount(self.data, "20M,mode=700")
        shutil.chown(self.data, "nobody")
        run("fallocate", "-l", "18500K", self.data / "other")
        self.assertEqual(self.recover(self.to, RESTARTED), "restored restored restored")
        self.assertEqual(self.values(), [1, 1, 1])
        self.assertIn("less free space than snapshots.reserve", str(self.result["notes"]))
        self.assertIn("a reserve of 2", self.holdfast("backup", "restore", "--force", "job", "disk", "copy").err)
        self.assertIn("and snapshots.reserve, it needs", self.attempt(self.to, "--rehearsal", "--into", self.data / "rehearsal").err)

    def test_a_damaged_version_stops_no_other_disk(self):
        self.lose()
        old = self.data.rename(self.dir / "old")
        [image] = self.to.glob("disk/*.qcow2")
        good = image.read_bytes()
        image.write_bytes(good.replace(b"\1" * 512, b"\3" * 512))
        self.assertIn("damaged", self.attempt(self.to, "--plan", self.plan(self.to)["id"]).err)
        self.assertEqual([self.survey()["plan"][name] for name in ("complete", "running")], [False, False])
        self.assertIn("other sources", self.attempt(old).err)
        for choice in f"disk={old}/disk.img", "--with-wwid", "--generation=1":
            self.assertIn(f"planned without {choice}", self.attempt(self.to, choice).err)
        (old / "disk.img").rename(self.data / "disk.img")
        self.assertIn("not overwritten", self.attempt(self.to, RESTARTED).err)
        self.assertEqual(self.values(), [None, 1, 1])
        (self.data / "disk.img").unlink()
        image.write_bytes(good)
        self.text("backup", "verify", self.to)
        (self.data / "disk.img").symlink_to(device := self.device("other"))
        device.write_bytes(b"\5" * M)
        self.assertIn("not overwritten", self.attempt(self.to, RESTARTED).err)
        self.assertEqual(device.read_bytes(), b"\5" * M)
        (self.data / "disk.img").unlink()
        [plan] = self.config.parent.glob("*/plan.json")
        stored = string.Template(PLAN_1.read_text())
        plan.write_text(stored.substitute(root=self.root, id=json.loads(plan.read_text())["id"], version=image.stem))
        self.assertEqual((self.attempt(self.to).status, self.values()), (0, [1, 1, 1]))

    def test_damage_in_a_rehearsal_stops_no_backup(self):
        [image] = self.to.glob("disk/*.qcow2")
        image.write_bytes(image.read_bytes().replace(b"\1" * 512, b"\3" * 512))
        rehearsal = self.to, "--rehearsal", "--into", self.dir / "rehearsal"
        self.assertIn("damaged", self.attempt(*rehearsal, "--plan", self.plan(*rehearsal)["id"]).err)
        self.assert_series_continues()

    def test_a_rehearsal_beside_the_original(self):
        before, into = self.files(self.to), self.dir / "rehearsal"
        self.assertIn("is in use", self.attempt(self.to, "--rehearsal", "--into", self.root).err)
        self.assertEqual(self.recover(self.to, "--rehearsal", "--into", into), "restored restored restored")
        self.assertEqual({path.name: path.read_bytes()[0] for path in (into / "data").iterdir()}, {f"{name}.img": 1 for name in NUMBERS})
        self.assertNotRegex((into / "rehearsal.yaml").read_text(), f"{self.root}|{IQN}|notif|{self.luns()['disk']['uuid']}")
        self.assertEqual((self.files(self.to), self.values(), (into / "control.sock").exists()), (before, [2, 2, 2], False))
        self.assert_series_continues()


class WithoutSecrets(RecoverTest):
    JOB = ("luns=disk,second", "secrets=off")

    def test_hosts_need_new_ones(self):
        self.lose()
        self.assertEqual(self.plan(self.to)["new_secrets"], [])
        shutil.rmtree(self.data)
        self.recover(self.to, RESTARTED)
        self.assertEqual((self.result["new_secrets"], self.login("a")), (["a", "b"], None))
        self.assertIn("'notify'", str(self.result["notes"]))
        self.assertTrue(self.login("a", re.search(r"secret: ['\"]?([\w.+]{16})", self.config.read_text())[1]))


class Plans(RecoverTest):
    def test_only_a_shown_plan_applies(self):
        self.lose()
        before, old_id = self.files(), self.plan(self.data)["id"]
        self.assertIn(f"(--plan {old_id})", self.attempt(self.data).err)
        self.assertEqual(self.files(), before)
        self.forge(lambda copy: copy.update(text=copy["text"].replace(SECRETS["a"], "secret-of-a-thief")))
        self.assertIn("not the one", self.attempt(self.data, "--plan", old_id).err)
        script = guide("recovery", "recover").replace("/srv/holdfast", " ".join(map(str, self.line(self.data)[1:])))
        for answer in b"no\n", b"yes\n":
            self.assertFalse(self.config.exists())
            ours, theirs = pty.openpty()
            os.write(ours, answer)
            with subprocess.Popen(["env", f"PATH={PROGRAMS}", "/bin/sh", "-ec", script], stdin=theirs, stdout=theirs, stderr=theirs):
                os.close(theirs)
                shown = subprocess.run(["cat"], stdin=ours, capture_output=True, timeout=HANG_S).stdout
            os.close(ours)
            self.assertRegex(shown, b"(?s)notify: true notified.*Type yes")
        self.assertEqual(self.same_wwids(), list(NUMBERS))

    def test_without_a_source(self):
        self.assertEqual(self.survey(), {"copies": [], "plan": None})
        self.lose()
        (self.root / "link").symlink_to(self.data)
        (self.root / f".holdfast-config-{'0' * 16}.json").write_text("{")
        run("install", "-Dt", self.root / "a/b/c", *self.copies(self.data))
        run("install", "-Dt", self.root / "a/b/c/too-deep", *self.copies(self.data))
        self.assertCountEqual([copy["source"] for copy in self.survey()["copies"]], map(str, (self.data, self.to, self.root / "a/b/c")))
        self.is_refused("SOURCE is missing")
        self.recover(self.data)
        self.assertTrue(self.survey()["plan"]["complete"])
        text = self.config.read_text()
        self.config.write_text(text.replace(self.result["id"], "another"))
        self.assertIsNone(self.survey()["plan"])
        self.config.write_text(text)
        done = pathlib.Path(f"{self.config}.recovery/done.json")
        done.write_text(string.Template(PLAN_1.read_text()).substitute(root=self.root, id=self.result["id"], version="old"))
        self.assertEqual(self.survey()["plan"], json.loads(done.read_text()) | {"complete": True, "running": False})
        os.utime(done, (0, 0))
        self.assertIsNone(self.survey()["plan"])

    def test_a_share_that_hangs(self):
        self.lose("backups")
        self.mount(self.dir / "share", "1M")
        shutil.copy(*self.copies(self.data), self.dir / "share")
        mount_dead(self, self.root / "dead")
        self.assertCountEqual([copy["source"] for copy in self.survey(self.root / "dead", self.dir / "share")["copies"]],
                              map(str, (self.data, self.dir / "share")))

    def test_obstacles(self):
        self.config.rename(self.config.with_name("moved"))
        self.assertIn("a running daemon", self.attempt(self.data).err)
        self.lose("data/second.img")
        with socket.create_server(("127.0.0.1", int(ISCSI_PORT))), open(self.data / "disk.img") as disk:
            fcntl.flock(disk, fcntl.LOCK_EX)
            self.is_refused("stop the old server.*cannot listen", self.data, "--force")
        self.mount(self.root / "small", "32K,mode=755")
        for pattern, *arguments in (("lacks the address", "127.0.0.1=192.0.2.1"), ("no unprivileged user", "--user=nosuch"),
                                    ("lacks the space", f"second={self.root}/small/x"), ("mount or create", f"second={self.root}/no/x"),
                                    ("may have backups", f"{self.to}={self.root}/no"), ("has '..'", f"second={self.data}/../data/x"),
                                    ("has other files", f"second={self.root}/x"), ("attach it", "second=/dev/nosuch"),
                                    ("cannot belong", f"--config={self.data}/etc/x"), ("others can write", f"--config={self.data}/x"),
                                    ("no such copy", "--generation=1"), ("expected", "--rehearsal"), ("expected", "--config=x"),
                                    ("expected", "/a=b"), ("expected", "=/b"), ("expected", ""), ("expected", "/\udcff"),
                                    ("expected", "/a=/b"), ("expected", "/" + "x" * 5000)):
            with self.subTest(pattern):
                self.is_refused(pattern, self.data, *arguments)
        self.is_refused("0.5.0 made no copies", self.to / "disk")
        (self.dir / "fstab").write_text(f"/dev/nosuch {self.data} ext4 defaults 0 0\n")
        run("mount", "--bind", self.dir / "fstab", "/etc/fstab")
        self.addCleanup(run, "umount", "/etc/fstab")
        self.is_refused("is not mounted", self.to, "--force")

    def test_several_servers_and_generations(self):
        self.text("config", "set", "log_level=warn")
        self.lose()
        plan = self.plan(self.to)
        oldest = min(copy["generation"] for copy in plan["copies"])
        self.assertEqual(plan["copy"]["source"], str(self.data))
        self.assertEqual(self.plan(self.to, f"--generation={oldest}")["copy"]["source"], str(self.to))
        copy, other = json.loads(self.copies(self.data)[0].read_text()), self.data / f".holdfast-config-{'0' * 16}.json"
        other.write_text(seal(copy | {"server": "0" * 16, "hostname": "another"}))
        self.is_refused("several servers.*another", self.data)
        self.assertEqual(self.plan(self.data, "--server=another")["copy"]["server"], "0" * 16)
        other.write_text("{")
        self.is_refused("may be the newest copy", self.data)

    def test_system_directories(self):
        self.lose()
        [path] = self.copies(self.data)
        original = path.read_text()
        # The machine's own stay out of reach.
        run("cp", "/etc/passwd", "/etc/group", self.root)
        (self.root / "udev/rules.d").mkdir(parents=True)
        (self.dir / "link").symlink_to("/etc/udev")
        for tree in "/etc", "/run", "/var/spool":
            run("mount", "--no-mtab", "--bind", self.root, tree)
            self.addCleanup(run, "umount", "--no-mtab", "--lazy", tree)
        keys = {"name: second": "name: second, snapshots: {dir: %s}", str(self.socket): "%s/control.sock", str(self.state_dir): "%s",
                str(self.to): "%s", "quorum.img": "%s/quorum.img"}
        cases = [(old, "/etc/udev/rules.d") for old in keys]
        cases += [(str(self.socket), place) for place in ("/run/tmpfiles.d", "/var/spool", "/var/spool/cron", f"{self.dir}/link/new")]
        for old, place in cases:
            with self.subTest(old=old, place=place):
                path.write_text(original)
                self.forge(lambda copy: copy.update(text=copy["text"].replace(old, keys[old] % place)))
                self.is_refused(f"{os.path.realpath(place)} is a system directory", self.data, "--force")
        path.write_text(original)
        run("install", "-d", "-onobody", self.root / "prepared")
        for place in "/run/holdfast", "/run/prepared":
            self.plan(self.data, f"{self.socket.parent}={place}")

    def test_a_forged_copy_and_links(self):
        self.lose()
        private = self.dir / "private"
        private.mkdir()
        (private / "file").touch()
        (self.data / "quorum.img.snapshots").symlink_to(private)
        (self.data / "disk.img.snapshots/soft").symlink_to(private)
        (self.data / "disk.img.snapshots/hard").hardlink_to(private / "file")

        def change(copy):
            copy["hostname"] = "\x1b[2J\x9b"
            copy["text"] = copy["text"].replace("b.secret", f"{private}/new").replace("notified", "x" * 3000 + "end")
            copy["text"] += f"notifications: {{webhook: 'http://127.0.0.1:{SECOND_PORT}/secret-of-hook'}}\n"
            copy["files"][0]["name"] = f"{private}/new"
            copy["files"] += [{"kind": "ssh", "name": f"backup-ssh/{name}", "text": "Port 1\nUser u"}
                              for name in ("config", "../../\x1b\x9b")]

        self.forge(change)
        self.is_refused("invalid file", self.data, "--force")
        self.assertNotRegex(self.attempt(self.data).err, "\x1b|\x9b")
        self.forge(lambda copy: copy["files"].pop())
        shown = self.attempt("--dry-run", self.data).out
        self.assertRegex(shown, f"(?s)config: User u.*xend.*webhook: 127.0.0.1:{SECOND_PORT}")
        self.assertNotRegex(shown + str(self.plan(self.data)), "\x1b|\x9b|secret-of")
        self.recover(self.data)
        self.assertEqual([path.stat().st_uid for path in (private, *private.iterdir())], [0, 0])


class WholeDrive(RecoverTest):
    def store(self):
        run("cp", "/etc/passwd", "/etc/group", self.root)
        for tree, source in ("/etc", ["--bind", self.root]), ("/run", ["-t", "tmpfs", "tmpfs"]):
            run("mount", "--no-mtab", *source, tree)
            self.addCleanup(run, "umount", "--no-mtab", "--lazy", tree)
        self.drives = Drives(self, pathlib.Path("/"), self.dir, 1, size=M)
        shutil.chown(self.drives.paths[0], "daemon")
        return "path: /dev/disk/by-id/wwn-0"

    def test_a_surviving_drive_is_hidden_again(self):
        self.lose()
        [rule] = self.drives.rules.glob("64-*")
        rule.unlink()
        self.assertEqual(self.recover(self.data, RESTARTED), "surviving surviving surviving")
        self.assertEqual(self.drives.protected(), [0])


class Devices(RecoverTest):
    def store(self):
        return f"path: {self.device('device')}"

    def test_it_survives(self):
        self.lose("data")
        self.mount(pathlib.Path("/dev/shm"), "1M")
        os.symlink(self.dir / "device", "/dev/shm/link")
        (self.root / "udev/rules.d").mkdir(parents=True)
        self.assertEqual(self.recover(self.to, RESTARTED, "second=/dev/shm/link"), "restored surviving restored")
        [rule] = self.root.glob("udev/*/*")
        self.assertIn('\nSUBSYSTEM=="block", SYMLINK=="shm/link", OWNER="nobody"\n', rule.read_text())
        self.assertEqual((self.values(), (self.dir / "device").stat().st_uid), ([1, 2, 1], NOBODY))
        self.assert_series_continues()
        # The server's directory stands for /etc. Without a PATH, the machine's udev is left alone.
        run("cp", "/etc/passwd", "/etc/group", self.root)
        run("mount", "--no-mtab", "--bind", self.root, "/etc")
        self.addCleanup(run, "umount", "--no-mtab", "--lazy", "/etc")
        for command in "backup set job luns=disk", "lun offline second", "lun remove second":
            self.assertTrue(rule.exists())
            self.text(*command.split(), "--force", environment=["PATH=/nonexistent"])
        self.assertEqual((rule.exists(), (self.dir / "device").stat().st_uid), (False, 0))

    def test_another_one_must_be_named(self):
        self.lose()
        self.device("other").rename(self.dir / "device")
        self.is_refused("not known as the device", self.data)
        self.assertEqual(self.plan(self.data, "--force")["luns"][1]["fate"], "missing")
        self.is_refused("is smaller", self.data, f"second={self.device('small', M // 2)}", "second=overwrite")
        self.recover(self.data, RESTARTED, "second=overwrite")
        self.assertEqual(self.values(), [2, 1, 2])

    def test_a_move_to_a_copy_of_it(self):
        self.lose(state=False)
        self.device("other").write_bytes((self.dir / "device").read_bytes())
        (self.dir / "other").rename(self.dir / "device")
        self.recover(self.state_dir, "second=keep")
        self.assertEqual(self.values(), [2, 2, 2])


class TwoDevices(RecoverTest):
    def first_store(self):
        return f"path: {self.device('sdb')}"

    def store(self):
        return f"path: {self.device('sdc')}"

    def test_their_names_have_swapped(self):
        self.lose("backups/second")
        sdb, sdc = self.dir / "sdb", self.dir / "sdc"
        for old, new in (sdb, self.dir / "moved"), (sdc, sdb), (self.dir / "moved", sdc):
            old.rename(new)
        for words in ["disk=overwrite", "--force"], ["disk=keep", "second=keep"], ["disk=overwrite", "second=overwrite"], []:
            self.is_refused(f"sdb is the device of second, not of disk. Add second={sdb}", self.data, *words)
        self.assertEqual(list(self.findings("doubt", self.data).values()), [["disk="], ["second="]])
        self.assertEqual([lun["fate"] for lun in self.plan(self.data, "--force")["luns"]], ["missing", "missing", "surviving"])
        (self.dir / "alias").symlink_to(self.device("new"))
        self.is_refused("also the device", self.data, f"disk={self.dir}/new", f"second={self.dir}/alias", "disk=overwrite", "second=keep")
        with open(os.open(sdb, os.O_EXCL)):
            self.is_refused("sdb is in use, or mounted", self.data, f"disk={sdc}", f"second={sdb}")
        self.recover(self.data, RESTARTED, f"disk={sdc}", f"second={sdb}")
        self.assertEqual((self.values(), self.same_wwids()), ([2, 2, 2], list(NUMBERS)))

    def test_volumes_that_were_created_again(self):
        """One is blank. The other has what was on its new drive before, which only the administrator can know."""
        self.lose()
        (self.dir / "sdb").write_bytes(bytes(M))
        (self.dir / "sdc").write_bytes(bytes(M - 1) + b"x")
        self.is_refused("sdb is blank at its start", self.data)
        self.assertEqual(list(self.findings("doubt", self.data).values()), [["disk=keep", "disk=overwrite", "disk="]])
        self.assertEqual([self.plan(self.data, word)["luns"][0]["fate"] for word in ("disk=keep", "--force")], ["surviving", "missing"])
        self.assertEqual(self.recover(self.data, RESTARTED, "disk=overwrite", "second=overwrite"), "restored restored surviving")
        self.assertEqual((self.values(), self.same_wwids()), ([1, 1, 2], list(NUMBERS)))


class Image(RecoverTest):
    DAEMON, CLI = "tests/mock/holdfastd", "tests/mock/holdfast"

    def store(self):
        run("install", "-d", "-odaemon", self.dir / "ceph")
        (self.dir / "ceph/1.conf").touch()
        return f"backend: rbd, image: second, size: 1M, ceph_conf: {self.dir}/ceph/1.conf"

    def test_it_survives_in_ceph(self):
        self.does(self.login("a"), "second", "register", 1)
        self.lose("data")
        run("chown", "-R", "nobody", self.dir / "ceph")
        self.assertEqual(self.recover(self.to, RESTARTED), "restored ceph restored")
        self.assertEqual((self.values(), self.same_wwids()), ([1, 2, 1], list(NUMBERS)))


class Ssh(RecoverTest):
    def prepare_destination(self):
        self.use_ssh()
        (self.dir / "authorized_keys").write_text(self.text("backup", "key", self.to))

    def test_a_bare_server_needs_one_key(self):
        self.lose("data")
        refused = self.attempt("--json", "--dry-run", self.to)
        self.assertIn(refused.json()["ssh_key"], refused.err)
        fingerprint = subprocess.check_output(["ssh-keygen", "-lf", self.dir / "host.pub"], text=True).split()[1]
        self.assertIn(f"{fingerprint} is trusted for [127.0.0.1]:{SECOND_PORT}:", str(refused.json()["findings"]))
        (self.dir / "authorized_keys").write_text(refused.json()["ssh_key"])
        self.recover(self.to, RESTARTED)
        self.assertEqual(self.values(), [1, 1, 1])
        self.assert_series_continues()

    def test_the_key_survives_with_the_disks(self):
        self.lose("data/second.img")
        self.is_refused("give it as another source", self.data)
        owned = [owner["path"] for owner in self.plan(self.data, self.to)["owners"]]
        self.assertEqual((str(self.data) in owned, [path for path in owned if "backups" in path]), (True, []))
        self.recover(self.data, self.to, RESTARTED)
        self.assertEqual(self.values(), [2, 1, 2])


main()
