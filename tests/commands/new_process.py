# SPDX-License-Identifier: Apache-2.0
"""`holdfastd --check` beside a daemon that an upgrade has moved to a new process."""
import concurrent.futures
import fcntl
import os
import re
import shutil
import signal
import struct
import subprocess

from command import HANG_S, PROGRAMS, CommandTest, main, soon
from injector import HOLD, Injector
from storage import QEMU_DENIES_WRITES, NewServer

AS_NOBODY = "setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"


class Upgraded(CommandTest):
    def make_daemon(self, environment=()):
        self.injector = Injector(self.dir / "faults")
        (self.dir / "faults").chmod(0o666)
        super().make_daemon([*self.injector.environment, *environment])

    def upgrade(self):
        old, journal = self.daemon.process.pid, self.dir / "state/events.0"
        soon(lambda: journal.exists() and '"start"' in journal.read_text())
        self.injector.arm(HOLD, 1, "pwrite events.")
        self.text("lun", "set", "disk", "iops=1000")
        soon(self.injector.hit)
        new = self.json("upgrade")["pid"]
        self.assertNotEqual(new, old)
        self.assertEqual(self.daemon.process.pid, new)
        self.await_luns()
        return new

    def check(self, *wrapper):
        return subprocess.run([*wrapper, PROGRAMS / self.DAEMON, "--check", "--config", self.config], capture_output=True, text=True,
                              timeout=HANG_S, check=False).stderr

    def add(self, name, *keys):
        self.text("lun", "add", self.luns()["disk"]["target"], name, *keys, "--force")
        self.await_luns()

    def file(self, path):
        path.write_bytes(bytes(1 << 20))
        path.chmod(0o666)
        return f"path={path}"

    def image(self, name):
        path = self.dir / f"{name}.qcow2"
        subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", path, "1M"], check=True)
        return "backend=tcmu", "handler=qcow", f"config={path}"

    def lock(self, name):
        fcntl.flock(self.enterContext(open(self.dir / name, "rb")), fcntl.LOCK_EX)

    def check_while_opening(self, *keys):
        """The daemon opens a LUN with these keys after the search for a lock of `idle` has filled the check's cache."""
        for name, online in ("idle", "off"), ("pause", "on"):
            self.add(name, self.file(self.dir / f"{name}.img"), f"online={online}")
        self.add("late", *keys, "online=off")
        running, self.config = self.config, self.dir / "checked.yaml"
        self.config.write_text(running.read_text().replace("online: off", "online: on"))
        injector = Injector(self.dir / "check.faults")
        injector.arm(HOLD, 1, f"open lu-{self.luns()['pause']['uuid'][:8]}")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            check = pool.submit(self.check, "env", *injector.environment)
            soon(injector.hit)
            self.text("lun", "online", "late", "--force")
            self.await_luns()
            injector.disarm()
        return check.result()


class NewProcess(Upgraded):
    def test_its_own_locks(self):
        latin1 = self.dir / os.fsdecode(b"\xe4")
        latin1.mkdir()
        (self.dir / "link").symlink_to(latin1)
        self.add("linked", f"path={self.dir}/link/linked.img", "size=1M")
        for name in "first", "second":  # their buffers have the same name in /proc
            self.add(name, *self.image(name))
        self.upgrade()
        self.add("new", "size=1M")
        self.add("new-image", *self.image("new"))
        self.assertEqual({lun["state"] for lun in self.luns().values()}, {"ready"})
        self.assertNotRegex(self.check(), "is locked|is used")

    def test_the_crash_of_a_helper_that_the_old_process_has_started(self):
        self.add("image", *self.image("a"))
        helper = int(subprocess.check_output(["pgrep", "-P", str(self.daemon.process.pid)]))
        self.upgrade()
        os.kill(helper, signal.SIGKILL)
        soon(lambda: re.search('event=lun_crashed .* why="?unknown', self.daemon.text()))
        soon(lambda: self.luns()["image"]["state"] == "ready")

    def test_the_locks_of_others(self):
        self.upgrade()
        keys = self.image("foreign")
        (self.dir / "foreign.img").write_bytes(bytes(1 << 20))
        self.lock("foreign.img")
        self.lock("foreign.qcow2")
        self.add("file", f"path={self.dir}/foreign.img")
        self.add("image", *keys)
        self.assertRegex(self.check(), f"foreign.img is locked by process {os.getpid()}:.*\n.*foreign.qcow2 is used by another process")

    def test_an_open_file_is_not_a_lock(self):
        """Each attempt to lock a disk opens it for a moment. As standard input it stays open."""
        self.end_daemon()
        self.lock("disk.img")
        self.make_daemon(["sh", "-c", 'exec "$@" < "$0"', self.dir / "disk.img"])
        self.start_daemon()
        self.assertIn(f"disk.img is locked by process {os.getpid()}:", self.check())

    def test_without_a_daemon_no_lock_is_inherited(self):
        """As after `flock 9` in a script. The taker stays a zombie, or /proc/locks would omit its lock in a container."""
        self.end_daemon()
        disk = self.enterContext(open(self.dir / "disk.img", "rb"))
        taker = self.enterContext(subprocess.Popen(["flock", f"--timeout={HANG_S}", "0"], stdin=disk))
        os.waitid(os.P_PID, taker.pid, os.WEXITED | os.WNOWAIT)
        self.assertIn(f"disk.img is locked by process {taker.pid}:", self.check())

    def test_proc_is_not_read_again_for_each_lun(self):
        for n in range(8):
            self.add(f"more{n}", "size=1M")
        new, trace = self.upgrade(), self.dir / "trace"
        self.assertNotIn("is locked", self.check("strace", "-eopenat", f"-o{trace}"))
        self.assertEqual(trace.read_text().count(f'"/proc/{new}/fd"'), 1)
        self.assertIn(trace.read_text().count('"/proc/locks"'), (1, 2, 3))

    def test_a_missing_lock_is_sought_three_times_for_all_luns(self):
        """One read of /proc/locks can skip an entry."""
        self.add("more", "size=1M")
        self.end_daemon()
        for disk in self.dir.glob("*.img"):  # io_uring releases the files of a killed process later
            subprocess.run(["flock", disk, "true"], timeout=HANG_S, check=True)
        self.check("strace", "-eopenat", f"-o{self.dir}/trace")
        self.assertEqual((self.dir / "trace").read_text().count('"/proc/locks"'), 3)

    def test_a_disk_that_the_daemon_opens_during_the_check(self):
        self.assertNotIn("is locked", self.check_while_opening(self.file(self.dir / "late.img")))

    def test_an_image_that_a_plugin_opens_during_the_check(self):
        self.assertNotIn("is used", self.check_while_opening(*self.image("late")))

    def test_a_deleted_disk_can_be_rescued(self):
        new = self.upgrade()
        (self.dir / "disk.img").unlink()
        self.assertRegex(self.check(), f"deleted while it is served.* /proc/{new}/fd/")


class DaemonsUser(Upgraded, NewServer):
    """That user cannot see the daemon's descriptors."""

    def setUp(self):
        super().setUp()
        self.DAEMON = shutil.copy(PROGRAMS / self.DAEMON, self.dir)  # where it can reach it
        self.serve("--disk=disk=1M")
        self.file(self.dir / "foreign.img")

    def test_locks(self):
        self.upgrade()
        self.lock("foreign.img")
        self.text("lun", "add", "data", "file", f"path={self.dir}/foreign.img", "--force")
        for wrapper in (), AS_NOBODY:
            self.assertEqual(re.findall(r"(\w+).img is locked", self.check(*wrapper)), ["foreign"], wrapper)

    def test_the_old_process_is_gone(self):
        old = self.daemon.process.pid
        self.upgrade()
        self.injector.disarm()
        soon(lambda: os.waitpid(old, os.WNOHANG)[0])
        self.assertNotIn("is locked by process", self.check(*AS_NOBODY))

    def test_a_lock_of_qemu_has_no_taker(self):
        image = self.enterContext(open(self.dir / "foreign.img", "rb"))
        fcntl.fcntl(image, fcntl.F_OFD_SETLK, struct.pack("hhqqi4x", fcntl.F_RDLCK, 0, QEMU_DENIES_WRITES, 1, 0))
        # Not applied, because each attempt of the daemon would lock the file for a moment.
        self.config.write_text(self.config.read_text().replace("path: disk.img", f"path: {image.name}"))
        self.assertIn("foreign.img is locked by QEMU", self.check(*AS_NOBODY))

    def test_root_recognises_locks_on_btrfs(self):
        """There, /proc/locks and stat() have different device numbers."""
        self.text("lun", "add", "data", "thin", f"path={self.file_system('mkfs.btrfs')}/holdfast/", "size=1M")
        self.await_luns()
        self.assertNotIn("is locked", self.check())

    def test_a_disk_on_btrfs_that_is_opened_during_the_check(self):
        self.assertNotIn("is locked", self.check_while_opening(self.file(self.file_system("mkfs.btrfs") / "late.img")))


main()
