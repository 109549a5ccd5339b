# SPDX-License-Identifier: Apache-2.0
"""Long jobs: they are listed and cancelled, block no other change, and an interrupted clone is completed by a repeat."""
import concurrent.futures
import os
import signal
import subprocess

from command import HANG_S, IQN, PROGRAMS, CommandTest, GatewayTest, main, soon
from fixture import Fixture, M
from injector import FAIL, HOLD, Injector

CLONE = ("snapshot", "clone", "disk@one", "copy", "--force")


class Jobs(CommandTest):
    """The disk has the data 3, and its snapshots `one` and `two` have 1 and 2."""

    def setUp(self):
        self.make_directory()
        self.write_configuration()
        self.injector = Injector(self.dir / "faults")
        self.make_daemon(self.injector.environment)
        self.start_daemon()
        self.host = self.hosts()
        self.session = self.host.login("a")
        for value, name in enumerate(("one", "two", None), 1):
            self.host.write(self.session, {"lun": 0}, value)
            if name:
                self.text("snapshot", "create", "disk", name)

    def spawn(self, *arguments):
        process = subprocess.Popen([PROGRAMS / "holdfast", "--socket", self.socket, *arguments], cwd=self.dir, stdout=subprocess.PIPE,
                                   stderr=subprocess.PIPE, text=True)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def held(self, *arguments, at="ftruncate", nth=2):
        """Starts a command whose job waits in a system call; by default a clone, whose dry run makes the first such call."""
        self.injector.arm(HOLD, nth, at)
        process = self.spawn(*arguments)
        soon(lambda: self.injector.hit() or process.poll() is not None)
        self.assertIsNone(process.poll())
        return process

    def ends(self, process, status, text=""):
        _, err = process.communicate(timeout=HANG_S)
        self.assertEqual(process.returncode, status, err)
        self.assertIn(text, err)

    def job(self):
        (job,) = self.json("job", "list")["jobs"]
        return job

    def cancelling(self, *arguments):
        """Runs a command that cancels the job, which then continues."""
        process = self.spawn(*arguments)
        soon(lambda: 'cmd="job cancel"' in self.daemon.text())
        self.injector.disarm()
        self.ends(process, 0)

    def cancel(self, *options):
        self.cancelling("job", "cancel", str(self.job()["job"]), *options)

    def data(self, name):
        return self.host.read(self.session, self.luns()[name])

    def interrupt_clone(self, *more):
        process = self.held(*CLONE, *more)
        process.send_signal(signal.SIGHUP)
        self.ends(process, -signal.SIGHUP, "repeat this command")

    def finish_copy(self):
        self.injector.disarm()
        soon(lambda: not self.json("job", "list")["jobs"])

    def test_list_and_other_changes(self):
        self.assertEqual(self.text("job", "list"), "no jobs\n")
        process = self.held(*CLONE)
        job = self.job()
        self.assertEqual([job[key] for key in ("kind", "luns", "snapshot", "clone")], ["snapshot clone", ["disk"], "one", "copy"])
        self.assertRegex(self.text("job", "list"),
                         rf"^ *JOB  KIND +LUNS +SNAPSHOT +CLONE +STARTED +DONE +TOTAL\n{job['job']}  snapshot clone +disk +one +copy ")
        self.text("lun", "set", "disk", "iops=5000")
        self.text("snapshot", "delete", "disk@two")
        self.injector.disarm()
        self.ends(process, 0)
        self.assertEqual(self.data("copy"), 1)
        self.refused(1, "not_found", "job", "cancel", str(job["job"]))

    def test_cancelled_clone_leaves_nothing(self):
        text = self.config.read_text()
        process = self.held(*CLONE)
        self.cancel()
        self.ends(process, 1, "the job was cancelled")
        self.assertEqual((self.config.read_text(), list(self.luns()), list(self.dir.glob("copy*"))), (text, ["disk"], []))

    def test_cancelled_snapshot_is_no_failure(self):
        process = self.held("snapshot", "create", "disk", "three", at="open disk.img", nth=1)
        self.cancel()
        self.ends(process, 1, "the job was cancelled")
        (lun,) = self.json("snapshot", "list")["luns"]
        self.assertEqual(([s["name"] for s in lun["snapshots"]], lun["summary"]["warnings"]), (["one", "two"], []))

    def test_lun_delete_waits_for_the_deletion_of_a_snapshot(self):
        self.text("lun", "add", "kvm", "other", "size=8M")
        self.text("snapshot", "create", "other", "old")
        snapshot = self.held("snapshot", "delete", "other@old", at="unlink .img", nth=1)
        self.assertIn("is being made, changed or read", self.refused(1, "refused", "lun", "delete", "--force", "other"))
        lun = self.spawn("lun", "delete", "--force", "other")
        self.assertRaises(subprocess.TimeoutExpired, lun.wait, 1)
        self.injector.disarm()
        self.ends(snapshot, 0)
        self.ends(lun, 0)
        self.assertEqual(list(self.dir.rglob("other*")), [])

    def test_lun_delete_waits_for_a_job_that_begins_after_its_check(self):
        self.text("lun", "add", "kvm", "other", "size=8M")
        self.text("snapshot", "create", "other", "old")
        command = Injector(self.dir / "command")
        command.arm(HOLD, 1, "renameat2")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            lun = pool.submit(self.holdfast, "lun", "delete", "--force", "other", environment=command.environment)
            soon(command.hit)
            self.injector.arm(HOLD, 1, "unlink .deleted")
            self.request(cmd="snapshot delete", lun="other", snapshot="old")
            soon(self.injector.hit)
            command.disarm()
            self.assertRaises(TimeoutError, lun.result, 1)
            self.injector.disarm()
            self.assertEqual(lun.result().status, 0, lun.result())
        self.assertEqual(list(self.dir.rglob("other*")), [])

    def test_rollback_needs_force(self):
        rollback = ("snapshot", "rollback", "disk@one", "--force", "--no-snapshot")
        self.text("lun", "offline", "disk", "--force")
        process = self.held(*rollback, at="rename .changes", nth=1)
        self.refused(1, "needs_force", "job", "cancel", str(self.job()["job"]))
        self.cancel("--force")
        self.ends(process, 1, "the job was cancelled")
        self.assertEqual(self.holdfast("lun", "online", "disk").status, 1)
        self.text("lun", "offline", "disk", "--force")
        self.text(*rollback)
        self.text("lun", "online", "disk")
        self.assertEqual(self.data("disk"), 1)

    def test_rollback_online(self):
        rollback = ("snapshot", "rollback", "--online", "--force")
        self.refused(1, "not_found", *rollback, "--dry-run", "disk@none")
        self.assertIn("would be kept", self.text(*rollback, "--dry-run", "disk@one"))
        self.assertEqual(self.data("disk"), 3)
        before = self.config.read_text()
        self.text("lun", "offline", "disk")  # which makes that system call, too
        process = self.held(*rollback, "--no-snapshot", "disk@two", at="rename .changes", nth=1)
        self.cancel("--force")
        self.ends(process, 1, "the job was cancelled")
        self.text(*rollback, "disk@two")
        self.assertEqual((self.data("disk"), self.config.read_text()), (2, before))
        self.assertNotIn("lun online", self.text(*rollback, "disk@one"))
        self.assertEqual((self.data("disk"), self.config.read_text()), (1, before))

    def test_force_of_a_rollback_overrides_no_other_guard(self):
        self.text(*CLONE)
        self.text("lun", "offline", "disk")
        self.refused(1, "needs_force", "lun", "online", "disk")
        done = self.holdfast("snapshot", "rollback", "--online", "--force", "disk@one")
        self.assertEqual((done.status, self.luns()["disk"]["state"]), (1, "offline"))
        self.assertIn("the data is rolled back", done.err)
        self.assertNotIn("nothing was changed", done.err)
        self.text("lun", "online", "--force", "disk")
        self.assertEqual(self.data("disk"), 1)

    def test_refused_rollback_changes_nothing(self):
        self.text("lun", "set", "disk", "readonly=on", "--force")
        for state in "online", "offline":
            self.text("lun", state, "disk")
            before = self.config.read_text()
            self.refused(1, "refused", "snapshot", "rollback", "--online", "--force", "disk@one")
            self.assertEqual(self.config.read_text(), before)

    def test_deletions_are_not_cancelled(self):
        for command, at in (("snapshot delete disk@two", "rename .deleted"), ("lun delete disk --force", "rmdir")):
            process = self.held(*command.split(), at=at, nth=1)
            job = self.job()
            self.assertEqual((job["kind"], job["luns"]), (" ".join(command.split()[:2]), ["disk"]))
            self.assertIn("cannot be cancelled", self.holdfast("job", "cancel", "--force", str(job["job"])).err)
            self.injector.disarm()
            self.ends(process, 0)

    def test_cancelled_send(self):
        process = self.held("snapshot", "send", "disk@one", "stream", at="pread one.img", nth=1)
        self.assertEqual(self.job()["kind"], "snapshot send")
        self.cancel()
        self.ends(process, 1, "incomplete")
        self.assertEqual(list(self.dir.glob("*stream*")), [])

    def test_repeat_waits_for_the_running_copy(self):
        self.interrupt_clone()
        repeat = self.spawn(*CLONE, "iops=1000")
        self.text("lun", "set", "disk", "iops=5000")
        self.injector.disarm()
        self.ends(repeat, 0)
        self.assertEqual((self.data("copy"), self.luns()["copy"]["limits"]["iops"]), (1, 1000))
        self.assertEqual(self.daemon.text().count("event=snapshot_cloned"), 1)
        self.assertNotRegex(self.config.read_text(), "cloning|online")

    def test_only_the_same_command_completes_it(self):
        self.text("target", "add", f"{IQN}:other", "hosts=b")
        self.interrupt_clone()
        self.finish_copy()
        self.assertIn("incomplete clone", self.luns()["copy"]["state_text"])
        for command in "online copy", "resize copy 2M", "set copy path=other.img":
            self.assertIn("incomplete clone", self.refused(1, "refused", "lun", *command.split(), "--force"))
        self.refused(1, "exists", "snapshot", "clone", "disk@two", "copy", "--force")
        for target in "other", "kvm/0", "kvm/9":
            self.refused(1, "exists", *CLONE, "--target", target)
        self.refused(1, "needs_force", *CLONE[:-1])
        for target in "kvm", "kvm/1":
            self.assertIn("would be completed", self.text(*CLONE, "--dry-run", "--target", target))
        self.text("snapshot", "delete", "disk@one")
        self.text("snapshot", "create", "disk", "one")
        self.refused(1, "exists", *CLONE)

    def test_finished_clone_is_not_taken_for_an_interrupted_one(self):
        self.text(*CLONE, "online=off")
        self.assertEqual(self.luns()["copy"]["state"], "offline")
        self.assertIn("lun online", self.luns()["copy"]["advice"])
        self.refused(1, "exists", *CLONE)
        self.text("lun", "online", "copy", "--force")
        self.assertEqual(self.data("copy"), 1)

    def test_deleting_the_lun_cancels_the_copy(self):
        self.interrupt_clone()
        self.cancelling("lun", "delete", "copy", "--force")
        self.assertEqual((list(self.luns()), list(self.dir.glob("copy*"))), (["disk"], []))

    def test_other_removals_leave_the_copy_running(self):
        (self.dir / "copy.raw").write_bytes(bytes(4096))
        self.text("lun", "add", "kvm", "old", f"path={self.dir}/copy.raw", "online=off")
        process = self.held(*CLONE)
        for command in "remove old --force", "remove copy --dry-run", "delete copy --dry-run":
            self.text("lun", *command.split())
        self.injector.disarm()
        self.ends(process, 0)

    def test_deleting_the_lun_deletes_the_copy(self):
        self.interrupt_clone()
        self.finish_copy()
        self.text("lun", "delete", "copy", "--force")
        self.assertEqual(list(self.dir.glob("copy*")), [])

    def test_file_that_appears_during_the_copy(self):
        process = self.held(*CLONE)
        (self.dir / "copy.img").write_bytes(b"x" * 512)
        self.injector.disarm()
        self.ends(process, 1, "exists already")
        self.assertEqual((list(self.luns()), (self.dir / "copy.img").read_bytes()), (["disk"], b"x" * 512))

    def test_path_that_changes_during_the_copy(self):
        (self.dir / "other.img").write_bytes(bytes(4096))
        process = self.held(*CLONE)
        self.config.write_text(self.config.read_text().replace("copy.img", "other.img"))
        self.text("reload", "--force")
        self.injector.disarm()
        self.ends(process, 1, "there is a LUN copy already")
        self.assertEqual(self.luns()["copy"]["state"], "offline")

    def test_failed_repeat_keeps_the_lun(self):
        self.interrupt_clone()
        self.cancel()
        self.injector.arm(FAIL, 1, "linkat")
        self.assertIn("repeat this command", self.refused(1, "failed", *CLONE))
        self.text(*CLONE)
        self.assertEqual(self.data("copy"), 1)

    def test_edit_during_the_copy(self):
        process = self.held(*CLONE)
        text = self.config.read_text()
        self.config.write_text(text + "log_level: debug\n")
        self.injector.disarm()
        self.ends(process, 1, "repeat this command")
        self.config.write_text(text)
        self.text(*CLONE)
        self.assertEqual(self.data("copy"), 1)


class Api(Fixture):
    def test_other_changes_run_during_a_copy(self):
        injector = Injector(self.dir / "faults")
        self.daemon.kill()
        sanitizer = f"ASAN_OPTIONS={os.getenv('ASAN_OPTIONS', '')}:verify_asan_link_order=0"
        self.daemon.command = ("env", sanitizer, *injector.environment, *self.daemon.command)
        self.daemon.start()
        self.await_luns()
        self.token = self.new_token("small", "quota=4M")
        other = self.new_token("other", "quota=2M", target=f"{IQN}:other")
        self.create("d")
        self.gives(201, "createSnapshot", disk="d", snapshot="s")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            injector.arm(HOLD, 1, "linkat")
            clone = pool.submit(self.gives, 201, "cloneSnapshot", disk="d", snapshot="s", clone="copy")
            try:
                soon(injector.hit)
                self.gives("quota", "createDisk", {"size": 2 * M}, disk="e")
                self.create("e")
                self.create("f", token=other)
                self.assertIn("incomplete clone", self.cli("lun", "list", "copy"))
                grow = pool.submit(self.gives, "refused", "growDisk", {"size": M // 2}, disk="copy")
                soon(lambda: 'body="{\\"size\\":524288' in self.server.text())
                self.gives(200, "deleteDisk", disk="e")
                self.assertFalse(grow.done() or clone.done())
            finally:
                injector.disarm()
            self.assertEqual(clone.result()["state"], "ready")
            self.assertIn("cannot shrink", grow.result()["error"]["message"])


class Gateway(GatewayTest):
    def test_clone(self):
        self.text("snapshot", "create", "disk", "one")
        self.text(*CLONE)
        self.assertEqual(self.luns()["copy"]["state"], "ready")

    def test_repeat_with_fewer_rights(self):
        """Snapshots in Ceph have no path, so --readonly needs a clone, too."""
        self.text("snapshot", "create", "disk", "one")
        self.text(*CLONE, "online=off")
        (snapshot,) = self.json("snapshot", "list", "disk")["luns"][0]["snapshots"]
        self.config.write_text(self.config.read_text().replace("origin: disk", f'cloning: "{snapshot["id"]}"'))
        self.text("reload")
        self.refused(1, "exists", *CLONE, "--readonly")
        self.text(*CLONE)
        self.assertEqual(self.luns()["copy"]["state"], "ready")


main()
