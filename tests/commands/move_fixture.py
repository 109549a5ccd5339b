# SPDX-License-Identifier: Apache-2.0
"""The fixture of `holdfast storage replace` for disks that are moved."""
import json
import pathlib
import subprocess

from command import PROGRAMS
from replace_fixture import ReplaceTest

K = 1024


class MoveTest(ReplaceTest):
    def setUp(self):
        super().setUp()
        self.new = self.root / "new"
        self.mapping = f"{self.data}={self.new}"

    def write(self, lun, offset, length, value):
        session = self.login("a")
        for at in range(offset, offset + length, 4 * K):
            self.does(session, lun, "fill", at // 512, 4 * K, value)
        self.does(session, lun, "sync")
        session.s.close()

    def start(self, *arguments):
        """The JSON of a new plan's first run, which may fail."""
        return self.attempt("--json", "--plan", self.plan(*arguments)["id"], *arguments).json()

    def ranges(self, result, name):
        lun = next(lun for lun in result["luns"] if lun["name"] == name)
        return [(each["offset"], each["length"], each.get("source")) for each in lun["unreadable"]]

    def stored(self, lun):
        return pathlib.Path(self.data, self.luns()[lun]["backing_store"])

    def states(self):
        return [lun["state"] for lun in self.luns().values()]

    def assert_bytes(self, lun, expected):
        found = self.stored(lun).read_bytes()
        self.assertEqual((len(found), [at for at in range(0, len(expected), 512) if found[at:at + 512] != expected[at:at + 512]]),
                         (len(expected), []))

    def in_background(self, *arguments):
        process = self.enterContext(subprocess.Popen(["env", *self.environment, PROGRAMS / self.CLI, *self.line(*arguments)],
                                                     stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
                                                     text=True))
        self.addCleanup(process.kill)
        return process

    def plan_file(self):
        return self.config.with_name("holdfast.yaml.replacement") / "plan.json"

    def progress(self):
        return json.loads(self.plan_file().read_text())["luns"][0]
