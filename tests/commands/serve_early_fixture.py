# SPDX-License-Identifier: Apache-2.0
"""The fixture of --serve-early: a disk has lost its file, and its backup is behind backup_link.py, which holds the background copy."""
import os
import pathlib
import shutil
import struct
import subprocess

import nexus
from backup_fixture import BLOCK, PAGE, BackupTest
from command import HANG_S, PROGRAMS, soon

GOOD, CHECK_CONDITION = 0, 2
PAGES = BLOCK // PAGE
LAST = BackupTest.SIZE // BLOCK  # the last block, which has only one page


class EarlyTest(BackupTest):
    FILLED = *range(0, 40), *range(70, 100), LAST  # blocks with data in their first page

    def preload(self):
        self.link = self.dir / "backup-link"
        self.link.mkdir()
        (self.link / "ssh").symlink_to(pathlib.Path("tests/commands/backup_link.py").resolve())
        (self.link / "program").write_text(str(PROGRAMS / "holdfast"))
        return super().preload()

    def make_daemon(self, environment=()):
        super().make_daemon([*environment, f"PATH={self.link}:{PROGRAMS}:{os.environ['PATH']}"])

    def setUp(self):
        super().setUp()
        self.to = f"nas:{self.repository}"
        self.write(*self.FILLED)
        self.add_job("manual=on")
        self.backup()
        self.first = self.newest

    def set_link(self, *states):
        for state in "away", "silent", "slow":
            if state in states:
                (self.link / state).touch()
            else:
                (self.link / state).unlink(missing_ok=True)

    def stop(self):
        self.log_out()
        soon(lambda: self.request(cmd="status")["config_copy"]["current"])
        self.daemon.process.terminate()
        self.assertEqual(self.daemon.process.wait(HANG_S), 0)
        self.daemon.kill()

    def lose_disk(self):
        self.stop()
        self.disk.unlink()
        self.start_daemon()
        self.pages = dict(self.saved[self.newest])

    def start(self, *arguments):
        command = subprocess.Popen([PROGRAMS / "holdfast", "--socket", self.socket, *map(str, arguments)], stdout=subprocess.PIPE,
                                   stderr=subprocess.STDOUT, text=True)
        self.addCleanup(command.communicate)
        self.addCleanup(command.kill)
        return command

    def replace_line(self, *options):
        line = ["storage", "replace", "--serve-early", *options]
        self.plan = self.json(*line, "--dry-run")
        return [*line, "--plan", self.plan["id"]]

    def begin(self, *options, online=True):
        """Returns the command, when it has said that the disk can be used."""
        self.lose_disk()
        self.set_link("slow")
        command = self.start(*self.replace_line(*options, *["--hosts-restarted"] * online))
        self.await_line(command, "is served now" if online else "can be served now")
        soon(lambda: self.restore()["total"])
        if online:
            self.text("host", "admit", "--all")
        return command

    def await_line(self, command, text):
        lines = ""
        while text not in lines:
            line = command.stdout.readline()
            self.assertTrue(line, lines)
            lines += line

    def outcome(self, command):
        out = command.stdout.read()
        return command.wait(HANG_S), out

    def restore(self):
        return self.luns()["disk"]["restore"]

    def problems(self):
        return {problem["kind"]: problem for problem in self.request(cmd="status")["problems"] if problem["subject"] == "disk"}

    def pins(self):
        return sorted(path.suffix for path in self.repository.glob("disk/00000000-*"))

    def copy_repository(self):
        shutil.copytree(self.repository, self.dir / "other")
        return self.dir / "other"

    # ---- the host ----

    def read(self, page):
        """The data, or the answer."""
        self.assertEqual(self.sense(), "")
        answer = nexus.ask(self.session, 0, f"2800{page * PAGE // 512:08x}00000800", True)
        return bytes.fromhex(answer) if len(answer) == 2 * PAGE else answer

    def put(self, page, count=1, zeroes=False):
        """Returns the status of a write."""
        data = bytes(count * PAGE) if zeroes else self.random.randbytes(count * PAGE)
        self.assertEqual(self.sense(), "")
        if zeroes:
            self.session.send(0, struct.pack(">BBQI2x", 0x93, 8, page * PAGE // 512, len(data) // 512), bytes(512))
        else:
            self.session.send(0, struct.pack(">BxQI2x", 0x8a, page * PAGE // 512, len(data) // 512), data)
        status = self.session.status()
        for n in range(count * (status == GOOD)):
            self.pages[page + n] = data[n * PAGE:][:PAGE]
            if zeroes:
                del self.pages[page + n]
        return status

    def assert_reads(self, *pages):
        """As a host does, it repeats a read that gets BUSY while the daemon connects to the backup."""
        found = {}
        for page in pages:
            soon(lambda page=page: found.update({page: self.read(page)}) or found[page] != "busy")
        self.assertEqual([page for page in pages if found[page] != self.pages.get(page, bytes(PAGE))], [])

    def assert_completes(self):
        self.set_link()
        self.assertIn("has all its data", self.text("backup", "resume", "disk"))
        self.assertEqual(self.disk.stat().st_size, self.SIZE)
        self.assert_data(self.disk, self.pages)
        soon(lambda: not self.pins() and not list(self.dir.glob("state/*.restoring")))
