# SPDX-License-Identifier: Apache-2.0
"""The output that docs/move-disk.md shows."""
from command import main
from manual import guide, guide_shows
from manual_fixture import GuideTest


class HealthyDisk(GuideTest):
    def test_a_move(self):
        self.add_drive("/mnt/new")
        self.initiators.does("fill", self.log_in("hv1", "data"), {"lun": 0}, 0, 512, 7)
        self.text("snapshot", "create", "csv1", "before")
        # The command asks only on a terminal, where it also shows its progress and erases that again.
        command = guide("move-disk", "move")
        screen = self.shell(rf"set -o pipefail; echo yes | script -qe --echo never -c '{command}' /dev/null | sed 's/\r$//; s/\r.*\r//'")
        plan, prompt, rest = screen.partition("Type yes:")
        guide_shows("move-disk", "move", plan + prompt)
        guide_shows("move-disk", "apply", rest)
        self.run_guide("move-disk", "check")
        self.assertEqual(self.initiators.read(self.log_in("hv2", "data"), {"lun": 0}), 7)
        self.assertNotIn("before", self.text("snapshot", "list", "csv1"))
        self.text("snapshot", "create", "csv1", "meanwhile")
        self.run_guide("move-disk", "snapshots")
        self.assertRegex(self.text("snapshot", "list", "csv1"), "(?s)before.*meanwhile")
        self.run_guide("move-disk", "old-copy")
        self.assertRegex(self.text("snapshot", "list", "csv1"), "(?s)before.*meanwhile")


main()
