# SPDX-License-Identifier: Apache-2.0
"""A host overwrites its disk: the hold on the last clean version, its release, and the history."""
import json
import os
import shutil

from backup import WithVersion
from backup_fixture import DAY, FIRST_NIGHT, HOUR, BackupTest, OnImage, run
from command import main, remove_in_use
from service import STORED


class Rewrites(WithVersion):
    def night(self, *blocks, zero=False, after=DAY):
        """Returns the warnings."""
        self.write(*blocks, zero=zero)
        self.set_time(self.now + after)
        self.backup()
        return [w["text"] for w in self.json("backup", "list")["warnings"]]

    def held(self):
        return [name for name, state in self.versions().items() if state == "held"]

    def events(self, kind):
        return [e["text"] for e in self.request(cmd="history")["events"] if e["kind"] == kind]

    def encrypt(self):
        """Returns the last clean version."""
        clean = self.newest
        self.assertEqual(self.night(*range(30)), [f"backup: LUN disk differs from most of its last version, so version {clean} is held"])
        return clean

    def test_the_clean_version_outlasts_retention(self):
        self.assertEqual(self.night(*range(19)), [])
        clean = self.encrypt()
        self.fails("is held", "status", "--check")
        for _ in range(5):
            self.night(*range(40))
        self.assertEqual(self.held(), [clean])
        self.assert_restores(clean)

    def test_a_wiped_disk(self):
        self.night(1)
        clean = self.newest
        self.assertIn("has lost more than half of its data", self.night(*range(40), zero=True)[0])
        self.assertEqual(self.held(), [clean])

    def test_a_log_disk(self):
        for blocks in 40, 40, 0, 1, 40, 40:  # with a quiet weekend
            self.assertEqual(self.night(*range(blocks)), [])
        for _ in range(3):
            self.assertEqual(self.night(after=HOUR), [])
        self.crash()
        self.assertEqual((self.night(*range(40)), self.held()), ([], []))

    def test_a_log_disk_that_is_replaced(self):
        self.night(*range(40))
        last = self.newest
        self.log_out()
        self.replace_data(b"partition table")
        self.backup()
        self.assertEqual(self.held(), [last])

    def test_a_routine_ends(self):
        self.night(*range(40))
        self.night(1, after=9 * DAY)
        self.encrypt()

    def test_a_second_attack_after_the_restore(self):
        self.night(1)
        self.restore_in_place(self.encrypt())
        self.assertEqual(self.night(), [])
        self.assertIn(self.encrypt(), self.held())

    def test_a_restore_is_not_called_an_attack(self):
        self.night(1)
        self.restore_in_place(self.encrypt())
        self.set_time(self.now + DAY)
        said = self.holdfast("backup", "run", "job")
        self.assertIn(f"LUN disk was restored or rolled back, so version {self.newest} is held", said.out + said.err)

    def test_a_disk_with_hardly_any_data(self):
        self.night(*range(8, 40), zero=True)
        self.night(after=9 * DAY)
        self.assertEqual((self.night(*range(8)), self.held()), ([], []))

    def test_release(self):
        self.night(1)
        clean = self.encrypt()
        for wrong, error in (clean, "expected LUN@"), ("disk@yesterday", "expected LUN@"), (f"other@{clean}", "has no LUN other"):
            self.fails(error, "backup", "run", "--release", wrong, "job")
        self.assertEqual(self.job()["state"], "ok")
        for wrong, warning in (self.newest, "was not held"), ("20200101-000000", "does not exist"):
            self.assertIn(warning, self.holdfast("backup", "run", "--release", f"disk@{wrong}", "job").err)
        self.night()
        self.assertEqual(self.held(), [clean])
        self.backup("--release", f"disk@{clean}")
        self.assertNotIn(clean, self.versions())
        self.text("status", "--check")
        self.assertEqual(self.events("backup_released"), [f"version disk@{clean} is no longer held"])

    def test_a_run_prints_all_its_warnings(self):
        self.night(1)
        shutil.rmtree(self.repository / "disk")
        self.set_time(self.now + 1)
        said = self.holdfast("backup", "run", "--release", "disk@20200101-000000", "job").err
        self.assertEqual((said.count("start anew"), said.count("does not exist")), (1, 1), said)

    def test_a_release_ends_the_series_of_warnings(self):
        self.text("backup", "set", "job", "keep_last=99")
        self.night(1)
        self.backup("--release", f"disk@{self.encrypt()}")
        clean = []
        for _ in range(4):  # one more than can be held
            self.night(1, after=9 * DAY)
            clean.append(self.encrypt())
        self.assertEqual(self.held(), [clean[0], *clean[2:]])

    def test_expired_versions_are_in_the_history(self):
        for _ in range(3):
            self.night(1)
        self.assertEqual(self.events("backup_expired"), [f"backup job job has deleted 1 expired version: disk@{self.first}"])


class RestoredImage(OnImage, WithVersion):
    """Ceph tracks the writes of a restore like those of a host."""
    night, held, encrypt = Rewrites.night, Rewrites.held, Rewrites.encrypt
    test_a_second_attack_after_the_restore = Rewrites.test_a_second_attack_after_the_restore
    test_a_restore_is_not_called_an_attack = Rewrites.test_a_restore_is_not_called_an_attack


class Stored(BackupTest):
    """The members `rewritten` and `restored`, and the caches. HF_STORE=1 saves the fixture."""
    ARCHIVE = STORED / "rewrites-1.tar.xz"

    def contents(self):
        manifests = [json.loads(path.read_text()) for path in sorted(self.repository.glob("disk/2*.json"))]
        caches = [*sorted(self.repository.glob("disk/*.digests")), self.repository / "disk/hashes"]
        return [(m["rewritten"], m["restored"], m["held"]) for m in manifests], {path.name: path.read_bytes() for path in caches}

    def test_stored_formats(self):
        self.random.randbytes = lambda length: self.random.getrandbits(32).to_bytes(4, "big") * (length // 4)  # for a small archive
        self.add_job("manual=on", "keep_last=99")
        for blocks in 20, 1, 20:
            self.write(*range(blocks))
            self.backup()
        _, clean, encrypted = self.saved
        self.restore_in_place(clean)
        self.backup()
        written = self.contents()
        self.assertEqual(written[0][2:], [(FIRST_NIGHT + 3, False, [clean]), (0, True, [clean, encrypted])])
        if os.getenv("HF_STORE") == "1":
            run("tar", "-C", self.dir, "-cJf", self.ARCHIVE.resolve(), "backups/disk")
        remove_in_use(self.repository)
        run("tar", "-C", self.dir, "-xf", self.ARCHIVE)
        self.assertEqual(self.contents(), written)
        self.assertEqual(list(self.versions().values()), ["ok", "held", "held", "ok"])
        self.assert_all_good()
        self.assert_restores(clean)


if __name__ == "__main__":
    main()
