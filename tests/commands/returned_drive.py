# SPDX-License-Identifier: Apache-2.0
"""`lun recover` after a drive has dropped off the bus and returned as a new device."""
import os
import shutil
import subprocess

import nexus
from command import ISCSI_PORT, IQN, TARGET, CommandTest, main, soon
from failing_disk import FailingDisk, evict
from storage_fixture import run

RESERVATION_CONFLICT = 0x18


class ReturnTest(CommandTest):
    """The disk has the value 1, and host a has the reservation."""

    def configuration(self):
        self.need_mounts()
        return super().configuration().replace("hosts: [a]", "hosts: [a, b]").replace(f"path: {self.dir}/disk.img, size: 1M", self.store())

    def setUp(self):
        super().setUp()
        self.a, self.b = (self.login(host) for host in "ab")
        self.assertEqual([self.does(self.a, *command) for command in (("register", 1), ("reserve", 1, 1), ("fill", 0, 4096, 1))], [0] * 3)
        self.ask("35")
        self.wwid = self.luns()["disk"]["naa"]

    def login(self, host):
        session = nexus.Session(int(ISCSI_PORT), TARGET, f"{IQN}:{host}", 1)
        self.addCleanup(session.s.close)
        return session

    def ask(self, cdb, session=None, lun=0):
        while (answer := nexus.ask(session or self.a, lun, cdb, True)).startswith("6/"):
            pass
        return answer

    def does(self, session, command, *arguments):
        self.ask("00", session)
        session.send(0, *nexus.COMMANDS[command](*map(str, arguments)))
        return session.status()

    def is_refused(self, pattern, state):
        done = self.holdfast("lun", "recover", "disk")
        self.assertEqual((done.status, self.luns()["disk"]["state"]), (1, state), done)
        self.assertRegex(done.err, pattern)

    def assert_recovers(self):
        self.assertRegex(self.text("lun", "recover", "disk"), "is ready\nWARNING: .*may have lost cached writes")
        self.assertEqual((self.ask("28000000000000000100"), self.luns()["disk"]["naa"]), ("01" * 512, self.wwid))
        self.assertEqual([self.does(host, "fill", 0, 4096, 3) for host in (self.b, self.a)], [RESERVATION_CONFLICT, 0])
        self.ask("35")
        self.assertNotIn("reopened", self.json("lun", "recover", "disk"))
        self.daemon.kill()
        self.start_daemon()
        self.assertEqual(self.luns()["disk"]["state"], "ready")


class Device(ReturnTest):
    def store(self):
        self.drive = FailingDisk(self, 1 << 20)
        return f"path: {self.drive.path}, write_cache: on"

    def setUp(self):
        super().setUp()
        self.drive.vanish()
        self.does(self.a, "fill", 0, 4096, 2)
        soon(lambda: self.luns()["disk"]["state"] == "shrunk")

    def test_only_the_same_drive_is_served(self):
        self.is_refused("cannot open .*No such file", "shrunk")
        self.drive.path.symlink_to(FailingDisk(self, 1 << 20).device)
        self.is_refused("leads to another disk", "shrunk")
        self.drive.path.unlink()
        self.drive.come_back()
        self.assert_recovers()
        self.assertEqual(self.drive.read(0, 1), b"\3")

    def test_the_old_device_works_again(self):
        self.drive.come_back(same_device=True)
        self.assertEqual(self.json("lun", "recover", "disk").keys() & {"reopened"}, set())
        self.assertEqual(self.ask("28000000000000000100"), "01" * 512)


class FileTest(ReturnTest):
    KIND = "ext4"

    def store(self):
        self.drive, self.file = FailingDisk(self), self.dir / "data/disk.img"
        self.drive.mount(self.file.parent, self.KIND)
        return f"path: {self.file}, size: 1M, write_cache: on"

    def drop_off_and_return(self):
        run("sync", "-f", self.file)
        self.drive.vanish()
        self.does(self.a, "fill", 0, 4096, 2)
        self.ask("35")
        self.is_refused("flushing its backing store has failed", "failed")
        run("umount", "-l", self.file.parent)
        self.drive.come_back()


class Xfs(FileTest):
    KIND = "xfs"

    def test_the_old_mount_must_end_first(self):
        """XFS refuses a second mount with the same UUID."""
        old_mount = f"/sys/fs/xfs/{os.path.basename(self.drive.device)}"
        self.drop_off_and_return()
        self.assertTrue(os.path.exists(old_mount))
        self.assertIn("last flush failed", self.holdfast("lun", "offline", "--force", "disk").err)
        soon(lambda: not os.path.exists(old_mount))
        self.drive.mount(self.file.parent, self.KIND)
        self.text("lun", "online", "disk")
        self.text("lun", "recover", "disk")
        self.assertEqual((self.ask("28000000000000000100"), self.does(self.a, "fill", 0, 4096, 3)), ("01" * 512, 0))


class Ext4(FileTest):
    def test_its_file_system_is_mounted_again(self):
        self.drop_off_and_return()
        self.drive.mount(self.file.parent)
        self.file.rename(self.dir / "data/original")
        subprocess.run(["cp", "-a", self.dir / "data/original", self.file], check=True)
        self.is_refused("is not the file that was served", "failed")
        os.replace(self.dir / "data/original", self.file)
        os.truncate(self.file, 4096)
        self.is_refused("has only 4096 bytes", "failed")
        os.truncate(self.file, 1 << 20)
        self.assert_recovers()
        self.assertEqual(self.file.read_bytes()[0], 3)

    def test_the_file_of_another_lun(self):
        other = self.file.with_name("other.img")
        self.text("lun", "add", "kvm", "other", f"path={other}", "size=1M")
        self.text("lun", "offline", "--force", "other")
        self.drop_off_and_return()
        self.drive.mount(self.file.parent)
        os.replace(other, self.file)
        self.is_refused("was served as another LUN", "failed")

    def test_a_readonly_lun(self):
        """Its file has no mark, and only its reads fail."""
        image, original = self.file.with_name("cd.iso"), self.file.with_name("original")
        image.write_bytes(b"\4" * (1 << 20))
        self.text("lun", "add", "kvm/1", "cd", f"path={image}", "readonly=on")
        run("sync", image)
        evict(image)
        self.drop_off_and_return()
        self.drive.mount(self.file.parent)
        image.rename(original)
        image.write_bytes(b"\5" * (1 << 20))
        self.assertRegex(self.ask("28000000000000000100", lun=1), "^3/")
        self.assertNotIn("was disconnected", self.holdfast("lun", "recover", "cd").out)
        os.replace(original, image)
        self.assertRegex(self.ask("28000000000000000100", lun=1), "^3/")
        self.assertIn("was disconnected", self.text("lun", "recover", "cd"))
        self.assertEqual(self.ask("28000000000000000100", lun=1), "04" * 512)

    def test_a_file_that_works_stays_open(self):
        shutil.copy2(self.file, self.dir / "data/copy")
        os.replace(self.dir / "data/copy", self.file)
        self.assertEqual(self.does(self.a, "fill", 0, 4096, 2), 0)
        self.text("lun", "recover", "disk")
        self.assertEqual(self.ask("28000000000000000100"), "02" * 512)


main()
