# SPDX-License-Identifier: Apache-2.0
"""As faults.py, for the commands that use a destination. The Nth call is one of the daemon or of `holdfast backup serve`."""

from backup_fixture import BackupTest
from command import main, remove_in_use
from injector import MODES, Injected, sweep
from power_cut import PowerCuts


class Cases:
    """In sweep(command, check), command() prepares and returns the arguments. check(succeeded) follows the fault and a restart."""

    def start_anew(self):
        self.write_configuration()
        remove_in_use(self.repository)
        self.lose_server(bare=False)
        self.pages = {}
        self.add_job("manual=on", "keep_last=2", "keep_daily=0", "keep_weekly=0")

    def prepare(self):
        self.start_anew()
        self.write(*range(8))
        self.backup()
        self.first = self.newest
        self.write(1, 9)
        self.write(2, zero=True)
        self.backup()
        self.write(3)

    def check_versions(self):
        for version in self.json("backup", "verify", "job")["versions"]:
            self.saved.setdefault(version["name"], dict(self.pages))
            self.assert_readable(version["name"])
        self.set_time(self.now + 1)
        self.backup()
        self.backup()
        self.assert_all_good()
        self.assertEqual(len(list(self.repository.glob("disk/*.qcow2"))), 2)

    def test_run(self):
        def check(succeeded):
            self.assertIn(self.newest, self.versions())
            self.assertTrue(list(self.versions())[-1] != self.newest or not succeeded)
            self.check_versions()

        self.sweep(lambda: ("run", "job"), check)

    def test_delete(self):
        def check(succeeded):
            self.assertIn(list(self.versions()), [[self.newest]] + [[self.first, self.newest]] * (not succeeded))
            self.check_versions()

        self.sweep(lambda: ("delete", "--force", "job", f"disk@{self.first}"), check)

    def sweep_merge(self, old, new):
        """Of a version with the blocks `old`, and its successor. It takes more than one batch."""
        def prepare():
            self.start_anew()
            self.write(*old)
            self.backup()
            self.first = self.newest
            self.write(*new)
            self.write(1, zero=True)
            self.backup()

        self.prepare = prepare
        self.test_delete()

    def test_merge_up(self):
        self.sweep_merge(range(9), range(8, 19))

    def test_merge_down(self):
        self.sweep_merge(range(11), range(10, 18))

    def test_heal(self):
        def command():
            self.text("backup", "set", "job", "keep_last=9")
            self.damage(self.first, self.pages[0])
            self.fails("damaged", "backup", "verify", "job")
            return "run", "job"

        def check(succeeded):
            self.backup()
            self.text("backup", "verify", "job")
            self.assert_readable(self.first)

        self.sweep(command, check)

    def test_overwrite(self):
        def command():
            self.text("lun", "offline", "--force", "disk")
            return "restore", "--force", "--no-snapshot", "job", f"disk@{self.first}"

        def check(succeeded):
            self.holdfast("lun", "online", "--force", "disk")
            self.await_luns()
            if succeeded or not self.sense():
                untouched = not succeeded and self.pages[16] in self.disk.read_bytes()
                self.assert_data(self.disk, self.pages if untouched else self.saved[self.first])
            self.text("backup", "verify", "job")  # a read error counts as damage until then
            self.restore_in_place(self.first)
            self.backup()
            self.assert_readable(self.newest)

        self.sweep(command, check)

    def test_new(self):
        arguments = "restore", "--force", "job", "disk", "copy"

        def check(succeeded):
            self.text("backup", "verify", "job")
            if not succeeded and self.luns().get("copy", {}).get("state") != "ready":
                self.text("backup", *arguments)
            self.assertEqual(self.luns()["copy"]["state"], "ready")
            self.assert_data(self.dir / "data/copy.img", self.saved[self.newest])

        self.sweep(lambda: arguments, check)


class Faults(Injected, Cases, BackupTest):
    def sweep(self, command, check):
        def try_fault(victim, mode, nth):
            self.prepare()
            arguments = command()
            self.injector.arm(MODES[mode], nth)
            done = self.holdfast("backup", *arguments)
            self.injector.disarm()
            if not self.injector.hit():
                self.assertEqual(done.status, 0, done)
                return False
            with self.subTest(case=f"{victim} {mode} {nth}", call=self.injector.hit(), outcome=done):
                self.crash()
                check(done.status == 0)
            return True

        sweep(self.id(), ["daemon"], try_fault)


class Power(Cases, BackupTest):
    def preload(self):
        self.cuts = PowerCuts(self, self.dir, ("daemon.log", "time", "converted"))
        return self.cuts.environment(super().preload())

    def holdfast(self, *arguments):
        return super().holdfast(*arguments, environment=self.cuts.environment())

    def sweep(self, command, check):
        def restart_and_check(ended):
            self.newest, self.pages, self.saved = newest, dict(pages), dict(saved)
            self.crash()
            check(ended)

        self.prepare()
        self.daemon.process.terminate()  # so that the host has no unflushed writes to lose
        self.log_out()
        self.daemon.process.wait()
        self.crash()
        arguments = command()
        newest, pages, saved = self.newest, self.pages, self.saved
        self.cuts.sweep(lambda: self.text("backup", *arguments), restart_and_check, self.daemon.kill)

    def test_damage_stays_known(self):
        def check(ended):
            self.crash()
            self.assertIn(self.versions()[self.newest], ["damaged"] if ended else ["damaged", before])

        self.prepare()
        self.damage(self.newest, self.pages[16])
        before = self.versions()[self.newest]
        self.cuts.sweep(lambda: self.fails("damaged", "backup", "verify", "job"), check, self.daemon.kill)

    def test_new_table(self):
        """The merge adds an L2 table, which covers 8192 blocks, to the file that all versions depend on."""
        def check(ended):
            self.crash()
            self.text("backup", "verify", "job")
            self.assert_readable(self.newest)

        self.add_job("manual=on")
        self.text("lun", "resize", "disk", "513M")
        self.write(0)
        self.backup()
        first = self.newest
        self.write(8192)
        self.backup()
        self.cuts.sweep(lambda: self.text("backup", "delete", "--force", "job", f"disk@{first}"), check, self.daemon.kill)

    def test_first_run(self):
        def command():
            remove_in_use(self.repository)
            return "run", "job", "--force"

        def check(succeeded):
            self.saved = {}
            if succeeded:
                self.assertEqual(len(self.versions()), 1)
            else:
                self.backup("--force")
            self.check_versions()

        self.sweep(command, check)


main()
