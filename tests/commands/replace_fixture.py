# SPDX-License-Identifier: Apache-2.0
"""The fixture of `holdfast storage replace`: the server of recover_fixture.py, which keeps running."""
import pathlib

import loop
from backup_fixture import run
from injector import MODES, Injector, sweep
from recover_fixture import NUMBERS, RecoverTest
from storage_fixture import Drives

RESERVATION_CONFLICT = 0x18


class ReplaceTest(RecoverTest):
    def line(self, *arguments):
        return ["--socket", self.socket, "storage", "replace", *arguments]

    def files(self, root=None):
        return self.state()

    def recover(self, *arguments):
        self.result = self.json("storage", "replace", "--plan", self.plan(*arguments)["id"], *arguments)
        return " ".join(lun["fate"] for lun in self.result["luns"])

    def restart_without(self, *names):
        self.stop()
        run("rm", "-rf", *(self.data / name for name in names))
        self.start_daemon()

    def assert_restored(self, values):
        self.assertEqual((self.values(), self.same_wwids()), (values, list(NUMBERS)))
        fenced = self.login("b")
        with self.assertRaisesRegex(AssertionError, f"^{RESERVATION_CONFLICT} != 0"):
            self.does(fenced, "disk", "fill", 0, 512, 9)
        fenced.s.close()
        self.assertNotIn("lacks the LUN's mark", self.daemon.text())

    def assert_protected(self):
        self.text("snapshot", "create", "disk", "second", "afterwards")
        self.assert_series_continues()


class EachFault:
    """A repeat completes a replacement after a fault at each of its system calls.

    The test class has damage(new_directory), which returns the command's arguments, and assert_complete(). MEANWHILE lists the values that
    hosts may read before the repeat."""

    def try_fault(self, victim, mode, nth):
        arguments = self.damage(self.root / f"{mode}{nth}")
        arguments += "--plan", self.plan(*arguments)["id"]
        self.injector.arm(MODES[mode], nth)
        done = self.attempt(*arguments)
        self.injector.disarm()
        hit = self.injector.hit()
        with self.subTest(case=f"{mode} {nth}", call=hit, err=done.err):
            if nth % 2:
                self.daemon.kill()
                self.start_daemon()
            self.assertIn(self.values(), self.MEANWHILE)
            repeat = self.attempt(*arguments)
            self.assertEqual(repeat.status, 0, repeat.err)
            self.assertEqual(self.same_wwids(), list(NUMBERS))
            self.assert_complete()
        return bool(hit)

    def test_a_repeat_completes_it(self):
        self.injector = Injector(self.dir / "faults")
        self.environment = self.injector.environment
        sweep("storage replace", ["command"], self.try_fault)


class SmallDrives(Drives):
    """The old drive, its replacement, another LUN's, a smaller one, and one with larger sectors."""
    def __init__(self, test, kinds=(("2M", "512"), ("3M", "512"), ("2M", "512"), ("1M", "512"), ("2M", "4096"))):
        self.kinds = enumerate(kinds)
        super().__init__(test, pathlib.Path("/"), test.dir, len(kinds))

    def attach(self, _):
        n, (size, sector) = next(self.kinds)
        run("truncate", "-s", size, self.test.dir / f"drive{n}")
        device = loop.attach("--sector-size", sector, self.test.dir / f"drive{n}")
        self.test.addCleanup(run, "losetup", "-d", device)
        return device
