# SPDX-License-Identifier: Apache-2.0
"""Each command on a LUN whose drive has died. One that fails says why, and in which state it has left the LUN."""
import pathlib
import re
import shutil
import subprocess

import nexus
from command import main, soon
from failing_disk import EVERYTHING, FailingDisk
from recover_fixture import RecoverTest
from storage_fixture import Drives

# None of these may change the LUN's state, so they share a server.
HARMLESS = """lun list; lun show disk; lun recover disk; lun adopt disk; lun add kvm new size=1M path={dead}/new.img; lun set disk iops=100;
    lun map disk a; lun unmap --force disk b; lun resize disk 2M; lun resize disk; snapshot create disk two; snapshot list;
    snapshot clone --force disk@one clone; snapshot send disk@one {dir}/stream; snapshot rollback --force disk@one;
    snapshot delete disk@one; backup run job; backup list job; backup verify job; backup restore --force job disk;
    backup restore --force job disk copy; backup set job keep_last=2; backup resume disk; pr show disk; pr history disk; pr export disk;
    pr prune --force disk; pr clear --force disk; storage list; status; problem list; history; reload; can-stop; support {dir}/support"""
# Each of these sequences gets its own.
CLOSING = {
    "offline": "lun offline --force disk; lun online disk; lun online --force disk; lun recover disk",
    "set": "lun set disk write_cache=off; lun set --force disk write_cache=off",
    "rename": "lun rename --force disk other",
    "rollback": "snapshot rollback --force --online disk@one; snapshot rollback --force --online disk@one",
    "restore": "backup restore --force --online job disk; backup restore --force --online job disk",
    "remove": "backup remove job; pr clear --force disk; lun remove --force disk",
    "delete": "backup remove job; pr clear --force disk; lun delete --force disk",
    "upgrade": "upgrade",
}
# They use no LUN's storage, or have their own tests with a dead drive (replace.py).
ELSEWHERE = {"backup add", "backup delete", "backup key", "backup serve", "snapshot receive", "snapshot base", "pr import",
             "storage replace", "storage old-copies", "storage delete", "storage protect", "storage relabel",
             "backup open", "backup close"}
CAUSE = ("Input/output error|Read-only file system|No such device|No such file|does not exist|has 0 bytes|is smaller than|"
         "last flush failed|there is no device|needs no adopting|is online, and only|cannot be read")


class DeadDrive(RecoverTest):
    STATE = "failed"

    def setUp(self):
        super().setUp()
        self.text("snapshot", "create", "disk", "one")
        session = self.login("a")
        self.fill(session, 3)
        self.kill_drive()
        session.send(0, *nexus.COMMANDS["fill"]("0", "512", "4"))
        session.status()
        self.ask(session, "disk", "35")
        session.s.close()
        soon(lambda: self.subject()["state"] == self.STATE)

    def subject(self):
        return next((lun for lun in self.luns().values() if lun["lun"] == 0), None)

    def check(self, line, may_change):
        before = self.subject()
        done = self.holdfast(*line.format(dir=self.dir, dead=self.dead).split())
        after = self.subject()
        if not may_change:
            self.assertEqual(after["state"], before["state"], done)
        if "the configuration is applied, but" in done.err:
            self.assertEqual(done.status, 1, done)
        if not done.status:
            return
        self.assertEqual(done.status, 1, done)
        self.assertRegex(done.err, CAUSE)
        if after and re.search(r" (disk|other)\b", line) and not before["state"] == after["state"] == "offline":
            self.assertIn(after["state_text"], done.err)

    def run_all(self, lines, may_change):
        for line in lines.split(";"):
            with self.subTest(line.strip()):
                self.check(line, may_change)

    def test_commands_that_keep_it_open(self):
        self.run_all(HARMLESS, False)


for name, lines in CLOSING.items():
    setattr(DeadDrive, f"test_{name}", lambda test, lines=lines: test.run_all(lines, True))


class Ext4(DeadDrive):
    """It goes read-only."""
    KIND = "ext4"

    def configuration(self):
        self.drive, self.dead = FailingDisk(self), self.data
        self.drive.mount(self.data, self.KIND)
        shutil.chown(self.data, "daemon")
        return super().configuration()

    def kill_drive(self):
        self.drive.fail(kinds=EVERYTHING)
        subprocess.run(f"touch {self.data}/x; sync -f {self.data}; touch {self.data}/y", shell=True, stderr=subprocess.DEVNULL, check=False)


class Xfs(Ext4):
    """It shuts down."""
    KIND = "xfs"


class OneDrive(Drives):
    def attach(self, _):
        return self.test.drive.device


class Device(DeadDrive):
    """It vanishes."""
    STATE, LINK = "shrunk", pathlib.Path("/dev/disk/by-id/wwn-0")

    def first_store(self):
        self.drive, self.dead = FailingDisk(self, 1 << 20), self.data
        OneDrive(self, pathlib.Path("/"), self.dir, 1)
        shutil.chown(self.LINK, "daemon")
        return f"path: {self.LINK}\n        snapshots: {{dir: {self.data}}}"

    def kill_drive(self):
        self.drive.vanish()
        self.LINK.unlink()

    def test_no_command_is_forgotten(self):
        tried = {" ".join(line.split()[:2]) for line in ";".join([HARMLESS, *CLOSING.values()]).split(";")}
        groups = "lun", "snapshot", "backup", "pr", "storage"
        self.assertEqual({f"{group} {word}" for group in groups for word in self.complete("help", group)} - tried, ELSEWHERE)


del DeadDrive
main()
