# SPDX-License-Identifier: Apache-2.0
"""A host overwrites its disk: the hold on the last clean version, its release, and the history."""
from backup import WithVersion
from backup_fixture import DAY, HOUR
from command import main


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

    def test_a_routine_ends(self):
        self.night(*range(40))
        self.night(1, after=9 * DAY)
        self.encrypt()

    def test_a_second_attack_after_the_restore(self):
        self.night(1)
        self.restore_in_place(self.encrypt())
        self.assertEqual(self.night(), [])
        self.assertIn(self.encrypt(), self.held())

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

    def test_expired_versions_are_in_the_history(self):
        for _ in range(3):
            self.night(1)
        self.assertEqual(self.events("backup_expired"), [f"backup job job has deleted 1 expired version: disk@{self.first}"])


if __name__ == "__main__":
    main()
