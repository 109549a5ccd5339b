# SPDX-License-Identifier: Apache-2.0
"""Fails the Nth system call of `holdfast recover`, and kills it there, for all N (injector.py). A repeat must complete the same plan."""
import pathlib
import shutil
import socket

from backup_fixture import run
from command import PROGRAMS, main, soon
from fixture import children
from injector import MODES, Injector, sweep
from recover_fixture import NUMBERS, RecoverTest


class Faults(RecoverTest):
    def await_successor(self):
        """Until it has its control socket, a repeat would start a second daemon. Then one could get that, and the other the portal."""
        if any(pathlib.Path(f"/proc/{pid}/comm").read_text() == "holdfastd\n" for pid in children()):
            with socket.socket(socket.AF_UNIX) as control:
                soon(lambda: control.connect_ex(str(self.socket)) == 0)

    def try_fault(self, victim, mode, nth):
        self.end_successor()
        shutil.rmtree(self.root)
        run("cp", "-a", self.dir / "saved", self.root)
        self.injector.arm(MODES[mode], nth)
        done = self.attempt(*self.arguments)
        self.injector.disarm()
        if not self.injector.hit():
            return False
        with self.subTest(case=f"{victim} {mode} {nth}", call=self.injector.hit(), status=done.status, err=done.err):
            if done.status:
                if nth % 2 and list(self.root.glob("etc/*/plan.json")):
                    self.end_successor()
                self.await_successor()
                repeat = self.attempt(*self.arguments)
                self.assertEqual(repeat.status, 0, repeat.err)
            self.assertEqual((self.values(), self.same_wwids(), self.login("b")), ([2, 1, 1], list(NUMBERS), None))
            self.assertFalse((self.state_dir / ".holdfast-config.hold").exists())
        return True

    def test_a_disk_of_each_fate(self):
        self.lose("data/second.img", "data/quorum.img")
        run("cp", "-a", self.root, self.dir / "saved")
        # The command starts the daemon beside it. backup_faults.py has the daemon's part of a restore.
        self.CLI = shutil.copy(PROGRAMS / "holdfast", self.dir)
        (self.dir / "holdfastd").write_text(f'#!/bin/sh\nLD_PRELOAD= exec {PROGRAMS}/holdfastd "$@"\n')
        (self.dir / "holdfastd").chmod(0o755)
        self.arguments = self.data, "--hosts-restarted", "--plan", self.plan(self.data)["id"]
        self.injector = Injector(self.dir / "faults")
        self.environment = self.injector.environment
        sweep("recover", ["command"], self.try_fault)


main()
