# SPDX-License-Identifier: Apache-2.0
"""A month of the reference server (month_fixture.py), judged by month_rules.py.

    tests/commands/run.sh BUILD month Rules|Limits|Releases|OpenTarget
"""
import pathlib
import subprocess
import unittest

from command import IQN, PROGRAMS, TARGET, CommandTest, main, soon
from month_fixture import DAYS, Month
from month_rules import beyond_limits, explained, regressions

PREVIOUS_RELEASE, PREVIOUS_COMMIT = "0.9.0", "eec9be28"
# The counts that are known to exceed their limits in that release, and still do after an upgrade.
INHERITED_FAULTS = set()
HALVES = DAYS[:len(DAYS) // 2], DAYS[len(DAYS) // 2:]


def print_counts(columns):
    print(" " * 36, *(f"{title:>12}" for title in columns))
    for name in sorted(set().union(*columns.values())):
        print(f"{name:36}", *(f"{round(counts.get(name, 0), 1):12g}" for counts in columns.values()), flush=True)


def previous_release(test):
    """Returns the directory of its programs."""
    programs = PROGRAMS / f"old-{PREVIOUS_COMMIT}"
    status = subprocess.run(["tests/gateways/build_old.sh", PREVIOUS_COMMIT, programs], check=False).returncode
    if status == 77:
        print(f"SKIP {test.id()}: needs git, and the commit {PREVIOUS_COMMIT} in the history")
        test.skipTest("no history")
    test.assertEqual(status, 0)
    return programs


class Limits(CommandTest):
    def setUp(self):
        self.need_mounts()

    def test_month(self):
        with Month() as month:
            counts = month.live(DAYS)
        print_counts({"count": counts})
        self.assertEqual(beyond_limits(counts), {})


class Releases(CommandTest):
    """Compares each half by itself, so that the faults of the days before an upgrade cannot hide those after it."""

    def setUp(self):
        self.need_mounts()
        self.old = previous_release(self)

    @staticmethod
    def halves(programs, upgrade=False):
        with Month(programs) as month:
            first = month.live(HALVES[0])
            if upgrade:
                month.upgrade(PROGRAMS)
            return first, month.live(HALVES[1])

    def test_against_previous_release(self):
        allowed = explained(pathlib.Path("CHANGES.md").read_text(), PREVIOUS_RELEASE)
        previous, new, upgraded = self.halves(self.old), self.halves(PROGRAMS), self.halves(self.old, upgrade=True)
        cases = {"new 1": (previous[0], new[0]), "new 2": (previous[1], new[1]), "upgraded 2": (previous[1], upgraded[1])}
        print_counts({"previous 1": previous[0], "previous 2": previous[1]} | {case: pair[1] for case, pair in cases.items()})
        for case, pair in cases.items():
            with self.subTest(case):
                self.assertEqual(regressions(*pair, allowed), {}, "correct these, or explain them as month_rules.py says")
        with self.subTest("an upgraded server meets the limits"):
            self.assertEqual(set(beyond_limits(upgraded[1])) - INHERITED_FAULTS, set())


class OpenTarget(CommandTest):
    """The previous release admits anybody to a target without hosts, even if a host has a secret."""

    def configuration(self):
        text = super().configuration().replace("    hosts: [a]\n", "")
        return text.replace(':a"]}', ':a"], auth: {user: a, secret: twelve-bytes-or-more}}')

    def make_daemon(self):
        self.DAEMON = self.dir / "holdfastd"
        self.DAEMON.symlink_to(previous_release(self) / "holdfastd")
        super().make_daemon()

    def test_an_upgrade_locks_no_host_out(self):
        """Even the host that has a secret has logged in without it."""
        hosts = self.hosts()
        for session, host in enumerate("ab"):
            self.assertRegex(hosts.tell("login", TARGET, f"{IQN}:{host}"), "^open")
            hosts.ask(session, {"lun": 0}, "00" * 6)
        soon(lambda: "".join(table.read_text() for table in self.dir.glob("state/host-luns")).count(" attached") == 2)
        self.DAEMON.unlink()
        self.DAEMON.symlink_to(PROGRAMS / "holdfastd")
        said = self.holdfast("upgrade").err
        self.assertEqual([f"{IQN}:{host} would lose {TARGET}" in said for host in "ab"], [True, True], said)
        self.text("initiator", "allow", "kvm", "*")
        self.text("upgrade")
        self.assertEqual(hosts.tell("fill", 0, 0, 0, 512, 1), "status 00")


class Rules(unittest.TestCase):
    ENTRY = "- Files have more extents,\n  to save space. <!-- month: extents <= 150 -->\n"

    @staticmethod
    def failing(counts, new="", old=""):
        allowed = explained(f"# Changes\n\n## Unreleased\n\n{new}\n## 1.0\n\n{old}", "1.0")
        return set(regressions({"extents": 100, "failed backups": 0, "refused lun add": 2}, counts, allowed))

    def test_a_fifth_worse_fails(self):
        for extents, failing in (0, set()), (100, set()), (119, set()), (120, {"extents"}):
            self.assertEqual(self.failing({"extents": extents, "failed backups": 0}), failing)

    def test_anything_new_fails(self):
        new = {"refused snapshot create": 1, "7/27/07 from csv": 1, "failed backups": 1}
        self.assertEqual(self.failing(new | {"refused lun add": 2}), set(new))
        self.assertEqual(beyond_limits(new | {"extents of csv": 1, "missing snapshots": 0}), new)

    def test_an_entry_explains_one_count_up_to_its_value(self):
        self.assertEqual(self.failing({"extents": 150, "extents of csv": 1}, self.ENTRY), {"extents of csv"})
        self.assertEqual(self.failing({"extents": 151}, self.ENTRY), {"extents"})

    def test_an_entry_needs_text_and_must_be_new(self):
        for mark in "- <!-- month: extents <= 150 -->\n", "- Other news.\n\n<!-- month: extents <= 150 -->\n", "- More extents.\n":
            self.assertEqual(self.failing({"extents": 150}, mark), {"extents"})
        self.assertEqual(self.failing({"extents": 150}, old=self.ENTRY), {"extents"})

    def test_the_previous_release_is_up_to_date(self):
        explained(pathlib.Path("CHANGES.md").read_text(), PREVIOUS_RELEASE)
        for release in "0.9", "1.0":
            self.assertRaises(ValueError, explained, "# Changes\n\n## Unreleased\n\n## 1.1\n\n## 1.0\n", release)


if __name__ == "__main__":
    main()
