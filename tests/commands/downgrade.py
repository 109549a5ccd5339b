# SPDX-License-Identifier: Apache-2.0
"""The check refuses a return to a program that would ignore a LUN's state. The program's check answers as that of 0.8.0."""
import shutil

import label
import outdated
from command import PROGRAMS, CommandTest, main

LINE = b"knows outdated devices and labels"


class Downgrade(CommandTest):
    def make_daemon(self, environment=()):
        (self.dir / "holdfast").symlink_to(PROGRAMS / "holdfast")
        self.DAEMON = shutil.copy(PROGRAMS / "holdfastd", self.dir)
        super().make_daemon(environment)

    def check(self, *options, line=LINE.upper()):
        program = self.dir / "holdfastd"
        program.unlink()
        program.write_bytes((PROGRAMS / "holdfastd").read_bytes().replace(LINE, line))
        program.chmod(0o755)
        return self.holdfast("upgrade", *options)

    def assert_passes(self, *options, **program):
        done = self.check("--dry-run", *options, **program)
        self.assertEqual(done.status, 0, done)

    def assert_refuses(self, reason):
        self.assert_passes(line=LINE)
        self.assert_passes("--force")
        for options in ["--dry-run"], []:
            done = self.check(*options)
            self.assertEqual(done.status, 1, done)
            self.assertRegex(done.err, f"{reason}.*--force")


class Devices(Downgrade, outdated.OutdatedTest):
    def test_an_outdated_device(self):
        first = self.mounted()
        self.mounted(outdated.B)
        self.roll_back()
        self.assert_refuses("write to LUN disk through an outdated device")
        self.assertEqual((first.write(), first.sends(outdated.LINUX).write()), (outdated.PROTECTED, ""))
        self.assert_refuses(f"would let {outdated.B} write to LUN disk")
        self.text("host", "admit", "b")
        self.assert_passes()

    def test_an_outdated_device_of_a_lun_that_is_offline_again(self):
        self.mounted().drop()
        self.roll_back()
        self.text("lun", "offline", "--force", "disk")
        self.assert_refuses("LUN disk is not served, .* outdated devices")
        self.assert_passes(line=LINE)  # the restart needs the unchanged program
        self.crash()
        self.assert_refuses("LUN disk is not served, .* outdated devices")
        self.text("lun", "online", "disk")
        self.text("host", "admit", "a")
        self.text("lun", "offline", "--force", "disk")
        self.assert_passes()

    def test_a_restored_lun_that_is_offline(self):
        self.text("lun", "offline", "disk")
        self.assert_passes()
        self.text("snapshot", "rollback", "--force", "disk@old")
        self.assert_refuses("LUN disk waits offline after a restore or rollback")
        self.text("lun", "online", "disk")
        self.assert_passes()
        self.text("lun", "offline", "disk")
        self.assert_passes()


class Labels(Downgrade, label.LabelTest):
    def test_a_snapshot_of_the_former_drive(self):
        self.add(self.first)
        shutil.chown(self.other, "daemon")
        self.text("lun", "set", "new", f"snapshots.create=dd if=$HOLDFAST_PATH of={self.other} bs=1M conv=fsync && echo {self.other}",
                  "snapshots.delete=true")
        self.text("snapshot", "create", "new", "one")
        self.assertEqual(self.recover(f"new={self.data}/new.img"), "moved")
        self.assert_refuses("snapshots .* of the labelled drive of LUN new")
        self.text("snapshot", "delete", "new@one")
        self.assert_passes()


if __name__ == "__main__":
    main()
