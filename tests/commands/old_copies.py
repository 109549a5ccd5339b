# SPDX-License-Identifier: Apache-2.0
"""The files that moves leave behind: `storage old-copies`, and `storage delete`, which deletes nothing else."""
import fcntl
import json
import os
import pathlib

from backup_fixture import run
from command import main
from injector import MODES, Injector, sweep
from move_fixture import MoveTest


class OldCopies(MoveTest):
    def setUp(self):
        super().setUp()
        self.old, self.snapshots = self.data / "disk.img", self.data / "disk.img.snapshots"
        self.record = self.config.with_name("holdfast.yaml.old-copies")
        self.text("snapshot", "create", "disk", "kept")
        self.recover(f"disk={self.new}/disk.img")

    def listed(self):
        return [(copy["lun"], copy["path"], copy["snapshots"]) for copy in self.json("storage", "old-copies")["copies"]]

    def assert_kept(self, code, path=None):
        before = sorted(self.data.rglob("disk.img*")), sorted(self.snapshots.iterdir())
        message = self.refused(1, code, "storage", "delete", "--force", path or self.old)
        self.assertEqual((sorted(self.data.rglob("disk.img*")), sorted(self.snapshots.iterdir())), before)
        return message

    def store_record(self, template=None):
        """Its item then describes the present file."""
        record, found = json.loads((template or self.record).read_text()), self.old.stat()
        record["copies"][0] |= {"path": str(self.old), "inode": found.st_ino, "changed": found.st_ctime_ns}
        self.record.write_text(json.dumps(record))

    def test_it_outlives_its_lun_until_it_is_deleted(self):
        self.assertEqual(self.listed(), [("disk", str(self.old), 1)])
        self.text("backup", "remove", "job")
        for name in "disk", "second":
            self.text("pr", "clear", "--force", name)
            done = self.holdfast("lun", "delete", "--force", name)
            self.assertEqual((done.status, f"its old copy {self.old} stays" in done.out + done.err), (0, name == "disk"), done)
        self.refused(1, "needs_force", "storage", "delete", self.old)
        self.text("storage", "delete", "--dry-run", "--force", self.old)
        self.assertEqual(self.listed(), [("disk", str(self.old), 1)])
        self.text("storage", "delete", "--force", self.old)
        self.assertEqual((self.listed(), list(self.data.glob("disk.img*"))), ([], []))

    def test_the_disk_and_its_new_snapshots_stay(self):
        self.text("snapshot", "create", "disk", "later")
        for path in self.new / "disk.img", self.data / "second.img":
            self.assert_kept("not_found", path)
        self.text("storage", "delete", "--force", self.old)
        self.assertIn("later", self.text("snapshot", "list", "disk"))
        self.assert_restored([2, 2, 2])

    def test_a_file_that_is_in_use_again(self):
        with open(self.old) as file:
            fcntl.flock(file, fcntl.LOCK_SH)
            self.assertIn("has locked", self.assert_kept("refused"))
        link, text = self.new / "link.img", self.config.read_text()
        link.symlink_to(self.old)
        self.config.write_text(text.replace(f"{self.new}/disk.img", str(link)))
        self.assert_kept("not_found")
        self.config.write_text(text)
        self.assertEqual(len(self.listed()), 1)
        with open(self.old, "r+b") as file:
            file.write(b"later")
        self.assert_kept("not_found")

    def test_another_file_has_its_name(self):
        run("cp", "-a", self.old, self.data / "copy")
        (self.data / "copy").rename(self.old)
        self.assert_kept("not_found")

    def test_snapshots_that_a_lun_uses(self):
        link = self.new / "disk.img.snapshots"
        link.rename(self.new / "aside")
        link.symlink_to(self.snapshots)
        self.assertIn("LUN disk uses the snapshots", self.assert_kept("refused"))
        link.unlink()
        [image] = self.snapshots.glob("*.img")
        run("cp", "-as", self.snapshots, link)
        self.assertIn("LUN disk uses the snapshots", self.assert_kept("refused"))
        run("rm", "-r", link)
        text = self.config.read_text()
        self.text("lun", "set", "--force", "second", f"snapshots.dir={self.snapshots}")
        self.assertIn("LUN second uses the snapshots", self.assert_kept("refused"))
        self.config.write_text(text)
        self.config.write_text(self.config.read_text().replace(f"{self.new}/disk.img", str(image)))
        self.assertIn("LUN disk uses the snapshots", self.assert_kept("refused"))

    def test_the_new_file_is_lost(self):
        self.stop()
        (self.new / "disk.img").unlink()
        self.start_daemon()
        self.assertIn("its old copy may be needed", self.assert_kept("refused"))

    def test_a_file_whose_mark_has_changed(self):
        """As by `lun adopt`, which leaves the data as it is."""
        os.setxattr(self.old, "user.holdfast", b"adopted")
        self.assert_kept("not_found")

    def test_the_file_of_a_read_only_lun(self):
        self.text("snapshot", "create", "second", "base")
        self.text("snapshot", "clone", "--force", "--readonly", "second@base", "view")
        self.assertEqual(self.recover(f"view={self.new}/view.img"), "moved")
        self.assertEqual([lun for lun, _, _ in self.listed()], ["disk"])

    def test_each_move_adds_its_files(self):
        self.recover(f"disk={self.new}/again.img", f"quorum={self.new}/quorum.img")
        self.assertEqual(sorted(path for _, path, _ in self.listed()), [str(self.old), f"{self.data}/quorum.img", f"{self.new}/disk.img"])

    def test_the_configuration_is_a_link(self):
        self.config.symlink_to(self.config.rename(self.config.with_name("real.yaml")))
        self.recover(f"second={self.new}/second.img")
        self.assertIn(("second", f"{self.data}/second.img", 0), self.listed())

    def test_a_damaged_record_stops_no_move(self):
        self.record.write_text("{")
        self.refused(1, "file", "storage", "old-copies")
        self.assertEqual(self.recover(f"second={self.new}/second.img"), "moved")

    def test_stored_format(self):
        """Format 1. The members that describe the file are given anew."""
        self.store_record(pathlib.Path("tests/commands/old-copies-1.json"))
        [copy] = self.json("storage", "old-copies")["copies"]
        self.assertEqual([copy[key] for key in ("lun", "uuid", "moved")],
                         ["csv1", "5f0c2a9e-7b1d-4c3a-9e55-0d6b8a41c7f2", "2027-01-10T12:00:00.000Z"])

    def test_a_repeat_completes_a_deletion(self):
        def try_fault(_victim, mode, nth):
            run("cp", "-aT", self.dir / "snapshots", self.snapshots)
            if not self.old.exists():
                self.old.touch()
                self.store_record()
            injector.arm(MODES[mode], nth)
            first = self.bare("--socket", self.socket, "storage", "delete", "--force", self.old, environment=injector.environment)
            injector.disarm()
            if first.status and self.old.exists():
                self.text("storage", "delete", "--force", self.old)
            self.assertEqual((self.old.exists(), list(self.snapshots.glob("*"))), (False, []), (injector.hit(), first))
            return bool(injector.hit())
        run("cp", "-a", self.snapshots, self.dir / "snapshots")
        injector = Injector(self.dir / "faults")
        sweep("storage delete", ["command"], try_fault, ["fail", "kill"])


if __name__ == "__main__":
    main()
