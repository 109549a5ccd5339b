# SPDX-License-Identifier: Apache-2.0
"""An error is not "absent": what cannot be read causes a refusal that changes nothing, and counts again when it can be read.

Records fails one lookup in each test. Guards and Start fail each call that only reads, in turn (injector.py).
"""
import contextlib
import fcntl
import os
import shutil
import subprocess
import time

import nexus
from backup_fixture import BackupTest, run
from command import HANG_S, IQN, PROGRAMS, main, soon
from injector import DENY, HOLD, LOOKUP, MODES, Injector, sweep

DELETE = "lun", "delete", "--force", "disk"


@contextlib.contextmanager
def unreadable(path):
    """A loop of links also stops root."""
    aside = path.rename(path.with_name("aside"))
    path.symlink_to(path.name)
    yield
    assert path.is_symlink(), f"{path} was replaced"
    aside.rename(path)


class LookupTest(BackupTest):
    SIZE = 1 << 20

    def preload(self):
        self.injector = Injector(self.dir / "faults")
        return self.injector.environment

    @contextlib.contextmanager
    def failing(self, call, nth=1, mode=DENY):
        self.injector.arm(mode, nth, call)
        yield
        self.injector.disarm()
        self.assertTrue(self.injector.hit(), call)

    def record(self, kind):
        (path,) = self.dir.glob(f"state/lu-*.{kind}")
        return path

    def stop(self):
        self.daemon.process.terminate()
        self.log_out()
        self.assertEqual(self.daemon.process.wait(HANG_S), 0)

    def await_ready(self):
        if self.luns()["disk"]["state"] != "ready":
            self.holdfast("reload")  # it retries at once
        soon(lambda: self.luns()["disk"]["state"] == "ready")

    def snapshot(self, name):
        self.text("snapshot", "create", "disk", name)
        return self.dir / f"data/disk.img.snapshots/{name}.img"

    def snapshots(self):
        return [s["name"] for s in self.request(cmd="snapshot list", lun="disk")["luns"][0]["snapshots"]]

    def move(self):
        """Stops the daemon, and moves the LUN's file away from its snapshots."""
        self.stop()
        self.disk = self.disk.rename(self.disk.with_name("moved.img"))
        self.config.write_text(self.config.read_text().replace("disk.img", "moved.img"))

    def does(self, action, *arguments):
        self.assertEqual(self.sense(), "")
        self.session.send(0, *nexus.COMMANDS[action](*arguments))
        self.assertEqual(self.session.status(), 0)

    def reserve(self):
        self.does("register", "0xa1")
        self.does("reserve", "0xa1", 5)

    def offline(self):
        self.text("lun", "offline", "--force", "disk")

    def increment(self):
        """The stream of the changes since the snapshot `s`."""
        self.snapshot("t")
        self.text("snapshot", "send", "disk@t", "stream", "--since", "s", "--force")
        self.text("snapshot", "delete", "disk@t")
        return (self.dir / "stream").read_bytes()


class Records(LookupTest):
    def test_the_change_map_of_a_new_file_waits_for_its_mark(self):
        self.add_job("manual=on")
        self.write(1, 2)
        self.backup()
        self.injector.arm(HOLD, 1, "setxattr")
        self.does("register", "1")
        soon(self.injector.hit)
        self.daemon.process.terminate()
        self.log_out()
        time.sleep(0.3)  # for a stop that does not wait
        self.injector.disarm()
        self.assertEqual(self.daemon.process.wait(HANG_S), 0)
        self.start_daemon()
        self.assertEqual(self.backup(), (0, 0))

    def test_the_snapshots_of_a_moved_lun_come_back(self):
        record = self.snapshot("s").with_suffix(".record")
        self.move()
        for path in record, self.record("snapshots"):
            with unreadable(path):
                self.crash()
                self.write(0)
                self.fails(f"cannot read {path}", "snapshot", "create", "disk", "t")
            self.assertEqual(self.snapshots(), ["s"])
        with self.failing("open s.record"):
            self.crash()
            soon(self.injector.hit)
        self.assertEqual(self.snapshots(), ["s"])

    def test_delete_knows_of_a_served_snapshot(self):
        image = self.snapshot("s")
        self.text("lun", "add", "kvm", "old", f"path={image}", "readonly=on", "--force")
        with unreadable(image.with_suffix(".record")):
            self.crash()
            self.assertIn("cannot read", self.refused(1, "failed", *DELETE))
        self.assertIn("is served as LUN old", self.refused(1, "refused", *DELETE))

    def test_delete_and_remove_know_of_a_reservation(self):
        self.reserve()
        self.offline()
        with unreadable(self.record("state")):
            self.assertIn("reservations cannot be read", self.refused(1, "failed", *DELETE))
            text = self.config.read_text()
            self.config.write_text(text.partition("    luns:")[0] + "    luns: []\n")
            self.fails("reservations cannot be read", "reload")
            self.config.write_text(text)
        self.assertIn("has a reservation", self.refused(1, "refused", *DELETE))

    def test_a_purge_waits_for_the_reservations(self):
        with self.failing("open .state"):
            self.fails("cannot read the reservations", *DELETE)
        self.assertTrue(self.disk.exists())
        self.text(*DELETE)
        self.assertFalse(self.disk.exists())

    def test_an_unreadable_deletion_does_not_outlast_the_return_of_its_lun(self):
        text = self.config.read_text()
        for call in "open disk.committed", "opendir /deleting":
            for apply in self.crash, lambda: self.text("reload", "--force"):
                with self.failing("open .state"):
                    self.fails("is not complete", *DELETE)
                self.text("reload")
                record = self.dir / "state/deleting/disk.committed"
                self.assertTrue(record.exists())
                self.config.write_text(text)
                with self.failing(call):
                    apply()
                    soon(lambda: not record.exists())
                # A start goes on to complete the record that it has dropped, and would find the next one.
                soon(lambda: "hf-purge" not in run("sh", "-c", f"cat /proc/{self.daemon.process.pid}/task/*/comm 2>&1; true"))
                self.await_ready()
        self.text("lun", "remove", "--force", "disk")
        self.holdfast(*DELETE)  # completes any record
        self.assertTrue(self.disk.exists())

    def test_a_stored_chain_overrides_an_inherited_one(self):
        self.write(0)
        self.snapshot("s")
        self.offline()
        self.text("snapshot", "rollback", "disk@s", "--force", "--no-snapshot")
        path = self.record("changes")
        rolled_back = path.read_bytes()
        self.text("lun", "online", "--force", "disk")
        self.await_luns()
        self.text("snapshot", "delete", "disk@s")
        self.snapshot("s")
        self.assertFalse(self.pages[0] in self.increment())
        path.write_bytes(rolled_back)
        self.log_out()
        with self.failing("access .changes"):
            self.text("upgrade")
            self.await_ready()
        self.assertTrue(self.pages[0] in self.increment())

    def test_the_numbers_that_hosts_have_used_are_kept(self):
        path = self.dir / "state/host-luns"
        self.write(0)
        self.stop()
        path.write_text(path.read_text().replace(f"{IQN}:a", f"{IQN}:b"))
        with unreadable(path):
            self.crash()
            self.write(0)
            self.fails("host-luns in state_dir cannot be read", "lun", "set", "disk", "iops=5000")
            self.text("lun", "set", "disk", "iops=5000", "--force")
        self.text("lun", "set", "disk", "iops=6000")
        nexus.logout(self.session)
        soon(lambda: f"{IQN}:a" in path.read_text())
        self.assertIn(f"{IQN}:b", path.read_text())

    def test_hosts_are_told_of_a_size_that_may_have_changed(self):
        self.stop()
        self.crash()
        self.assertNotIn("event=lun_changed", self.daemon.text())
        with self.failing("open /shown-", nth=2):
            self.crash()
        soon(lambda: "what=size" in self.daemon.text())

    def test_a_lun_waits_for_its_list_of_writers(self):
        self.write(0)
        soon(lambda: any(self.dir.glob("state/lu-*.writers")))  # it is written in the background
        self.daemon.kill()
        with unreadable(self.record("writers")):
            self.crash()
            self.assertEqual(self.luns()["disk"]["state"], "unfit")
        self.await_ready()

    def test_a_new_lun_does_not_get_a_former_identity(self):
        uuid, text = self.luns()["disk"]["uuid"], self.config.read_text()
        self.stop()
        self.config.write_text(text.partition("    luns:")[0] + "    luns: []\n")
        self.crash()
        self.config.write_text(text.replace("disk.img", "new.img"))
        with unreadable(self.record("uuid")):
            self.holdfast("reload", "--force")
            soon(lambda: self.luns()["disk"]["state"] == "unfit")
        self.await_ready()
        self.assertNotEqual(self.luns()["disk"]["uuid"], uuid)

    def test_the_disk_of_another_lun_is_not_taken_for_a_copy(self):
        self.stop()
        mark = [os.getxattr(self.disk, name) for name in os.listxattr(self.disk)]
        self.config.write_text(self.config.read_text().replace("name: disk", "name: other"))

        def try_fault(victim, mode, nth):
            self.daemon.kill()
            self.injector.arm(LOOKUP, nth, "statx disk.img")
            self.start_daemon()
            self.injector.disarm()
            self.assertEqual([os.getxattr(self.disk, name) for name in os.listxattr(self.disk)], mark)
            return self.injector.hit()

        sweep(self.id(), ["daemon"], try_fault, ["deny"])

    def test_a_failover_needs_the_applied_configuration(self):
        volume = self.dir / "volume"
        self.stop()
        self.mount(volume, "16M")
        config = shutil.copy(self.config, volume)
        (volume / self.config.name).write_text(self.config.read_text().replace(f"_dir: {self.dir}", f"_dir: {volume}"))
        self.daemon.command = (PROGRAMS / self.DAEMON, "--failover", "--config", config)
        self.crash()
        soon((volume / "state/applied.yaml").exists)
        (volume / "state/applied.yaml").unlink()
        (volume / "state/applied.yaml").symlink_to("applied.yaml")
        soon(lambda: "a failover would fail" in self.holdfast("status", "--check").out)
        self.text("reload")
        soon(lambda: not self.request(cmd="status")["config_file"])
        self.daemon.kill()
        for path in volume / "state/applied.yaml", volume / ".holdfast.yaml.failover":
            with unreadable(path):
                done = subprocess.run(self.daemon.command, stderr=subprocess.PIPE, text=True, timeout=HANG_S, check=False)
                self.assertIn(f"{path}: Too many levels", done.stderr)
        self.crash()


class Guards(LookupTest):
    def stays_refused(self, reason, *command, victim="daemon"):
        def files():
            return self.state(), {path: path.read_bytes() for pattern in ("data/**/*.img", "state/api/*", "secret")
                                  for path in self.dir.glob(pattern)}

        def try_fault(victim, mode, nth):
            injectors[victim].arm(MODES[mode], nth)
            done = self.holdfast(*command, environment=injectors["command"].environment)
            injectors[victim].disarm()
            case = victim, mode, nth, injectors[victim].hit(), done
            self.assertTrue(done.status and files() == before, case)
            return injectors[victim].hit()

        injectors = {"daemon": self.injector, "command": Injector(self.dir / "command.faults")}
        self.fails(reason, *command)
        before = files()
        sweep(self.id(), [victim], try_fault, ["deny", "lookup"])
        self.fails(reason, *command)

    def test_delete_a_reserved_lun(self):
        self.reserve()
        self.offline()
        self.stays_refused("has a reservation", *DELETE)

    def test_delete_a_locked_file(self):
        self.offline()
        fcntl.flock(self.enterContext(open(self.disk, "rb")), fcntl.LOCK_EX)
        self.stays_refused("has locked", *DELETE)

    def test_delete_the_file_of_another_lun(self):
        self.text("lun", "add", "kvm", "other", "path=other.img", "size=1M")
        self.text("lun", "offline", "--force", "other")
        self.offline()
        (self.dir / "data/other.img").rename(self.disk)
        self.stays_refused("is the disk of", *DELETE)

    def test_delete_a_locked_snapshot(self):
        fcntl.flock(self.enterContext(open(self.snapshot("s"), "rb")), fcntl.LOCK_EX)
        self.stays_refused("is in use", "snapshot", "delete", "disk@s")

    def test_create_a_snapshot_over_a_file(self):
        self.snapshot("s").with_name("mine.img").write_text("mine")
        self.stays_refused("belongs to no snapshot", "snapshot", "create", "disk", "mine")

    def back_up_and_change(self):
        self.add_job("manual=on")
        self.write(0)
        self.backup()
        self.write(1)

    def test_roll_back_or_restore_into_a_snapshot(self):
        record = self.snapshot("s").with_suffix(".record")
        self.back_up_and_change()
        self.offline()
        shutil.copy(record, self.disk.with_suffix(".record"))
        for reason, *command in (("not a writable file", "snapshot", "rollback", "disk@s"),
                                 ("is a snapshot", "backup", "restore", "job", "disk")):
            self.fails(reason, *command, "--force", "--no-snapshot")
            with unreadable(self.disk.with_suffix(".record")):
                self.fails("Too many levels", *command, "--force", "--no-snapshot")
        self.assert_data(self.disk, self.pages)

    def test_restore_with_the_wwid_over_an_unreadable_mark(self):
        def try_fault(victim, mode, nth):
            self.config.write_text(text)
            self.lose_server(bare=False)
            self.offline()
            self.injector.arm(DENY, nth, "getxattr disk.img")
            failed = self.holdfast(*command).status
            self.injector.disarm()
            if failed:
                self.text(*command)
            self.text("lun", "online", "--force", "disk")
            self.await_luns()
            self.assertEqual(self.sense(), "")
            self.assert_data(self.disk, self.saved[self.newest])
            return self.injector.hit()

        self.back_up_and_change()
        text, command = self.config.read_text(), ("backup", "restore", "--force", "--no-snapshot", "--with-wwid", "job", "disk")
        sweep(self.id(), ["daemon"], try_fault, ["deny"])

    def test_receive_into_a_snapshot(self):
        image = self.snapshot("s")
        self.write(0)
        self.snapshot("t")
        self.text("snapshot", "send", "disk@t", "stream")
        self.stays_refused("belongs to a snapshot", "snapshot", "receive", image, "stream", "--force", victim="command")

    def test_create_a_token_twice(self):
        command = "token", "create", "t", "target=kvm", "pool=rbd"
        self.text(*command)
        self.stays_refused("exists|already", *command, victim="command")

    def test_leave_a_disk_behind(self):
        self.offline()
        self.stays_refused("would lose", "config", "set", f"data_dir={self.dir}/new", "--force", victim="command")

    def test_change_a_shared_secret(self):
        for name in "secret", "new":
            (self.dir / name).touch(0o600)
            (self.dir / name).write_text(f"{name:x<16}\n")
        self.config.write_text(self.config.read_text().replace('"]}', f'"], auth: {{user: u, secret_file: {self.dir}/secret}}}}'))
        self.text("reload", "--force")
        self.stays_refused("is also the secret", "secret", "set", "b", "new", victim="command")


class Start(LookupTest):
    def sweep(self, moved):
        def try_fault(victim, mode, nth):
            self.write_configuration()
            self.store()
            self.lose_server(bare=False)
            self.reserve()
            self.snapshot("s")
            self.write(0)
            uuid = self.luns()["disk"]["uuid"]
            (self.move if moved else self.stop)()
            with open(self.dir / "state/host-luns", "a", encoding="utf-8") as file:
                file.write(f"{IQN}:kvm {IQN}:b attached 7=0000000000000007\n")
            self.injector.arm(MODES[mode], nth)
            try:
                self.start_daemon()
                self.answer(cmd="snapshot list")  # they may be loaded in the background
            except AssertionError:
                self.assertRegex(self.injector.hit(), "holdfast.yaml|control.sock", self.daemon.text()[-1000:])
                self.start_daemon()
            self.injector.disarm()
            with self.subTest(case=f"{victim} {mode} {nth}", call=self.injector.hit()):
                self.check(uuid)
            return self.injector.hit()

        sweep(self.id(), ["daemon"], try_fault, ["deny"])

    def check(self, uuid):
        self.await_ready()
        self.assertEqual((self.luns()["disk"]["uuid"], self.snapshots()), (uuid, ["s"]))
        self.assertRegex(str(self.request(cmd="pr show")), r"'key': '0x0*a1'")
        self.write(1)
        self.assert_data(self.disk, self.pages)
        stream = self.increment()
        self.assertTrue(all(page in stream for page in self.pages.values()))
        nexus.logout(self.session)
        self.stop()
        self.crash()
        self.assertEqual((self.luns()["disk"]["state"], self.snapshots()), ("ready", ["s"]))
        self.assertIn(" 7=", (self.dir / "state/host-luns").read_text())

    def test_in_place(self):
        self.sweep(False)

    def test_moved(self):
        self.sweep(True)


main()
