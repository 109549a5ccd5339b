# SPDX-License-Identifier: Apache-2.0
"""No command changes a complete snapshot, and no stream destroys a good copy."""
import os
import shutil
import subprocess

from command import PROGRAMS, TARGET, main
from volume import MIB, VolumeTest, overwrite

NOBODY = 65534


class StreamTest(VolumeTest):
    def configuration(self):
        return super().configuration().replace(", size: 1M", ", uuid: 5c1e07aa-8f3b-4d90-84e6-a71100000001, snapshots: {reserve: 0}")

    def write_configuration(self):
        super().write_configuration()
        self.disk = self.dir / "disk.img"
        overwrite(self.disk, 8)

    def send(self, name, *options):
        self.text("snapshot", "create", "disk", name)
        self.text("snapshot", "send", f"disk@{name}", name, *options)
        return name

    def fails(self, message, *arguments):
        done = self.holdfast(*arguments)
        self.assertEqual(done.status, 1, done)
        self.assertIn(message, done.err)


class Snapshots(StreamTest):
    def setUp(self):
        super().setUp()
        with open(self.disk, "r+b") as disk:  # `send` replaces only files that look like a stream
            disk.write(b"rbd diff v1\n")
        self.send("one")
        self.file = self.dir / "disk.img.snapshots/one.img"
        self.file.chmod(0o600)  # as it is for root
        self.changed = self.file.stat().st_ctime_ns

    def tearDown(self):
        self.assertEqual(self.file.stat().st_ctime_ns, self.changed)

    def test_writable_lun(self):
        (self.dir / "link").symlink_to(self.file)
        for path in self.file, self.dir / "link":
            self.fails("belongs to a snapshot", "lun", "add", TARGET, "old", f"path={path}")
        self.text("lun", "add", TARGET, "old", f"path={self.file}", "readonly=on")
        self.fails("belongs to a snapshot", "lun", "set", "--force", "old", "readonly=off")
        self.fails("", "lun", "resize", "old", "16M")
        self.fails("", "lun", "delete", "--force", "old")
        self.config.write_text(self.config.read_text().replace("readonly: on", "readonly: off"))
        self.crash()
        self.assertNotEqual(self.luns()["old"]["state"], "ready")
        self.assertIn("belongs to a snapshot", self.daemon.text())

    def test_lun_of_an_earlier_version_is_still_served(self):
        shutil.copy(self.file.with_suffix(".record"), self.disk.with_suffix(".record"))
        self.crash()
        self.assertEqual(self.luns()["disk"]["state"], "ready")

    def test_rollback(self):
        self.text("snapshot", "create", "disk", "two")
        self.text("lun", "offline", "disk")
        self.text("lun", "set", "--force", "disk", f"path={self.file}")
        self.fails("not a writable file", "snapshot", "rollback", "--force", "disk@two")

    def test_streams(self):
        for path in self.file, self.file.with_suffix(".record"):
            self.fails("belongs to a snapshot", "snapshot", "receive", "--force", path, "one")
            self.fails("belongs to a snapshot", "snapshot", "send", "--force", "disk@one", path)


class Copies(StreamTest):
    def setUp(self):
        super().setUp()
        self.copy = self.dir / "copy"
        self.receive(self.send("one"))

    def receive(self, *arguments):
        result = self.json("snapshot", "receive", self.copy, *arguments)
        self.assertTrue(self.copy.read_bytes() == self.disk.read_bytes())
        return result

    def keeps_copy(self, message, stream):
        before = self.copy.read_bytes(), self.text("snapshot", "base", self.copy)
        for options in ["--dry-run"], []:
            self.fails(message, "snapshot", "receive", *options, self.copy, stream)
        self.assertTrue((self.copy.read_bytes(), self.text("snapshot", "base", self.copy)) == before)

    def test_rebuilt_server(self):
        for name, restored, size, message in ("empty", 0, 8, "would erase"), ("quarter", 2, 8, "would erase"), ("cut", 2, 2, "is larger"):
            self.daemon.kill()
            for directory in "state", "disk.img.snapshots":
                shutil.rmtree(self.dir / directory)
            self.disk.unlink()
            self.disk.write_bytes(self.copy.read_bytes()[:restored * MIB])
            os.truncate(self.disk, size * MIB)
            self.start_daemon()
            self.keeps_copy(message, self.send(name))
        self.receive("--force", "cut")

    def test_older_stream(self):
        overwrite(self.disk, 8)
        self.crash()
        self.receive(self.send("after-crash"))
        self.keeps_copy("is newer", "one")

    def test_a_full_stream_keeps_the_owner_if_it_may(self):
        for name, prefix, owner in ("two", [], NOBODY), ("three", ["setpriv", "--bounding-set", "-chown"], 0):
            os.chown(self.copy, NOBODY, NOBODY)
            self.copy.chmod(0o640)
            overwrite(self.disk, 8)
            self.crash()
            subprocess.run([*prefix, PROGRAMS / self.CLI, "snapshot", "receive", self.copy, self.dir / self.send(name)], check=True)
            self.assertTrue(self.copy.read_bytes() == self.disk.read_bytes())
            self.assertEqual((self.copy.stat().st_uid, self.copy.stat().st_mode & 0o777), (owner, 0o640))

    def test_no_room_for_a_second_copy(self):
        self.copy = self.mount("tmpfs", 13) / "copy"
        self.receive("one")
        os.truncate(self.disk, 7 * MIB)
        overwrite(self.disk, 1, at=9)
        overwrite(self.disk, 1, at=3)
        self.crash()
        self.assertIsNone(self.receive(self.send("two", "--since", "one"))["since"])
        self.assertEqual(self.receive(self.send("three", "--since", "two"))["since"], "two")

    def test_served_copy(self):
        for base, name in ("one", "off"), ("off", "on"):
            self.text("lun", "add", TARGET, "check", f"path={self.copy}", f"preallocate={name}")
            self.text("lun", "remove", "--force", "check")
            self.assertEqual(self.receive(self.send(name, "--since", base))["since"], base)
        self.text("lun", "add", TARGET, "check", f"path={self.copy}")
        hosts = self.hosts()
        hosts.write(hosts.login("a"), self.luns()["check"], 1)
        self.fails("has been changed", "snapshot", "base", self.copy)


main()
