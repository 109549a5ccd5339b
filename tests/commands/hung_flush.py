# SPDX-License-Identifier: Apache-2.0
"""A flush that hangs or fails on a disk that really loses data is never forgotten, and one that is only slow raises nothing."""
import concurrent.futures
import contextlib
import ctypes
import fcntl
import gzip
import itertools
import os
import pathlib
import re
import signal
import struct
import threading
import time

from command import HANG_S, TARGET, CommandTest, main, soon
from failing_disk import FailingDisk
from storage_fixture import run

AT, BYTES = 1 << 20, 64 << 10  # the write that is lost
SLOT_BYTES, FLAGS_AT, UNCONFIRMED = 64 << 10, 64, 8  # target/state/writers.c
TEST_UNIT_READY, READ = "00" * 6, "28000000000000000100"
FIXTURE = pathlib.Path("tests/daemon/stores/commands/0.7.0-unconfirmed.writers.gz")
LATE_S = 3.2  # UNFLUSHED_LATE_MS and EXIT_ROUNDING_MS
THREAD_AT, STEPS_AT, FAILED_AT = 0, 8, 16  # struct sync_notes
CLONE_NEWIPC = 0x08000000


def stored_record():
    """The file of a daemon whose flush hung, on another boot."""
    return gzip.decompress(FIXTURE.read_bytes())


class Disks(CommandTest):
    """Each LUN of KEYS has a failing disk, and sessions of its own."""
    KEYS = {"direct": "direct: on", "buffered": "direct: off"}

    def setUp(self):
        self.need_mounts()
        self.disks = {name: FailingDisk(self, size=64 << 20) for name in self.KEYS}
        self.values = itertools.cycle(range(1, 256))
        self.host = {}
        super().setUp()

    def make_directory(self):
        """The control socket is in tmpfs, as in /run."""
        super().make_directory()
        self.socket = self.dir / "run/control.sock"
        run("mount", "--no-mtab", "--mkdir", "-ttmpfs", "none", self.socket.parent)
        self.addCleanup(run, "umount", "-nl", self.socket.parent)

    def path(self, name):
        return self.disks[name].path

    def configuration(self):
        luns = (f"      - {{lun: {n}, name: {name}, path: {self.path(name)}, {self.KEYS[name]}}}\n" for n, name in enumerate(self.KEYS))
        return super().configuration().partition("      - {lun: 0")[0].replace("hosts: [a]", "hosts: [a, b]") + "".join(luns)

    def number(self, name):
        return list(self.KEYS).index(name)

    def login(self, name, host="a"):
        hosts = self.hosts()
        hosts.tell("isid", 1 + self.number(name))
        self.assertRegex(hosts.tell("login", TARGET, TARGET.replace(":kvm", f":{host}")), "^open")
        hosts.ask(0, {"lun": self.number(name)}, TEST_UNIT_READY)
        return hosts

    def write_unflushed(self, name):
        """The first writes of a host are flushed, until state_dir has its name."""
        self.host[name] = self.login(name)

        def stays_in_a_cache():
            self.value = next(self.values)
            self.assertEqual(self.host[name].tell("fill", 0, self.number(name), AT // 512, BYTES, self.value), "status 00")
            return self.disks[name].read(AT, 1)[0] != self.value
        soon(stays_in_a_cache)
        return self.value

    def hang(self, name):
        """A buffered LUN hangs while it writes the page cache out, the others in the flush of the disk's cache."""
        other = self.login(name, "b") if name == "fua" else None
        self.disks[name].hang("write" if name == "buffered" else "flush")
        if other:
            other.tell("fill", 0, self.number(name), 0, 4096, 1, "&")
        elif name == "behind":
            self.disks[name].hang("write")
            self.start_write_behind(name)
        else:
            self.host[name].tell("sync", 0, self.number(name), "&")
        soon(self.disks[name].held)

    def start_write_behind(self, name):
        """Half of FILE_DIRTY_FIRST does that. After it has failed, so do the writes."""
        for at in range(2 * AT, 2 * AT + (32 << 20), BYTES):
            self.host[name].tell("write_at", 0, self.number(name), at // 512, BYTES)

    def writers(self, name):
        return self.dir / f"state/lu-{self.uuids[name]}.writers"

    def await_luns(self):
        super().await_luns()
        self.uuids = {name: lun["uuid"].replace("-", "") for name, lun in self.luns().items()}

    def is_recorded(self, name):
        data = self.writers(name).read_bytes()
        return max(data[:SLOT_BYTES], data[SLOT_BYTES:], key=lambda slot: struct.unpack_from(">Q", slot, 8))[FLAGS_AT] == UNCONFIRMED

    def await_records(self):
        soon(lambda: all(map(self.is_recorded, self.KEYS)))

    def states(self):
        return {name: lun["state"] for name, lun in self.luns().items()}

    def await_served(self):
        soon(lambda: all(lun["served"] for lun in self.luns().values()))

    def critical(self):
        return {p["subject"]: p["kind"] for p in self.request(cmd="problem list")["problems"] if p["level"] == "critical"}

    def logged(self, event):
        return re.findall(f".*event={event}.*", self.daemon.text())

    def end_with(self, number):
        """The process lingers while one of its threads waits for a disk."""
        stops = self.daemon.text().count("event=stopped")
        self.daemon.process.send_signal(number)
        if number != signal.SIGKILL:
            soon(lambda: self.daemon.text().count("event=stopped") > stops)

    def start_again(self):
        status = self.daemon.process.wait(HANG_S)
        self.start_daemon()
        self.await_served()
        return status

    def restart(self, number=signal.SIGTERM):
        self.end_with(number)
        return self.start_again()


class Losses(Disks):
    """The daemon ends, or gives the LUNs up, while their syncs hang. Then the disks fail those syncs, and lose their caches."""
    KEYS = Disks.KEYS | {"fua": "direct: on", "behind": "direct: off"}

    def setUp(self):
        super().setUp()
        self.written = {name: self.write_unflushed(name) for name in self.KEYS}
        for name in self.KEYS:
            self.hang(name)

    def lose(self):
        for name, disk in self.disks.items():
            disk.drop_cache()
            disk.release(ok=False)
            self.assertNotEqual(disk.read(AT, 1)[0], self.written[name], "nothing was lost")

    def check_reported(self):
        self.await_served()
        for name in self.KEYS:
            with self.subTest(name):
                self.assertIn(self.critical().get(name), ("lun_unconfirmed_flush", "lun_failed"))

    def take_offline(self):
        """The commands time out, and the change remains."""
        self.config.write_text(self.config.read_text().replace(", direct:", ", online: off, direct:"))
        self.holdfast("reload", "--force")
        soon(lambda: set(self.states().values()) <= {"offline", "opening", "no_answer"})

    def bring_online(self):
        self.config.write_text(self.config.read_text().replace(" online: off,", ""))

    def test_stop(self):
        self.end_with(signal.SIGTERM)
        self.lose()
        self.assertEqual(self.start_again(), 1)
        self.check_reported()

    def test_kill(self):
        self.await_records()
        self.end_with(signal.SIGKILL)
        self.lose()
        self.start_again()
        self.check_reported()

    def test_early_kill(self):
        self.end_with(signal.SIGKILL)
        time.sleep(LATE_S)
        self.lose()
        self.start_again()
        self.check_reported()
        self.restart()
        self.check_reported()

    def test_upgrade(self):
        self.text("upgrade")
        self.lose()
        self.check_reported()

    def test_second_upgrade(self):
        self.text("upgrade")
        self.text("upgrade")
        self.lose()
        self.check_reported()

    def test_upgrade_and_offline(self):
        self.text("upgrade")
        self.take_offline()
        self.lose()
        self.bring_online()
        self.holdfast("reload", "--force")  # it fails if the old process still has a lock
        self.check_reported()

    def test_offline_and_kill(self):
        self.take_offline()
        self.await_records()
        self.end_with(signal.SIGKILL)
        self.lose()
        self.bring_online()
        self.start_again()
        self.check_reported()


class Problem(Disks):
    KEYS = {"direct": "direct: on"}

    def check_raised(self):
        self.assertEqual(self.critical(), {"direct": "lun_unconfirmed_flush"})
        self.assertEqual(self.states(), {"direct": "unconfirmed_flush"})

    def test_it_lasts_until_it_is_cleared(self):
        self.write_unflushed("direct")
        self.hang("direct")
        self.await_records()
        self.end_with(signal.SIGKILL)
        self.disks["direct"].release()
        self.start_again()
        for event in (self.restart, lambda: self.restart(signal.SIGKILL), lambda: self.text("upgrade"),
                      lambda: [self.text("lun", verb, "direct", "--force") for verb in ("offline", "online")]):
            self.write_unflushed("direct")
            self.assertEqual(self.host["direct"].tell("sync", 0, 0), "status 00")
            event()
            self.check_raised()
        self.text("lun", "recover", "direct")
        self.assertEqual(self.critical(), {})
        self.restart()
        self.assertEqual(self.critical(), {})

    def test_early_kill_after_an_upgrade(self):
        self.text("upgrade")
        self.write_unflushed("direct")
        self.hang("direct")
        self.end_with(signal.SIGKILL)
        time.sleep(LATE_S)
        self.disks["direct"].release()
        self.start_again()
        self.check_raised()

    def test_kill_after_the_flush(self):
        self.write_unflushed("direct")
        self.assertEqual(self.host["direct"].tell("sync", 0, 0), "status 00")
        self.write_unflushed("direct")
        time.sleep(LATE_S)
        self.end_with(signal.SIGKILL)
        self.start_again()
        self.assertEqual(self.critical(), {})

    def test_stored_format(self):
        self.end_with(signal.SIGTERM)
        self.writers("direct").write_bytes(stored_record())
        self.start_again()
        self.check_raised()

    def test_late_success_removes_the_record(self):
        self.write_unflushed("direct")
        self.hang("direct")
        self.await_records()
        self.disks["direct"].release()
        soon(lambda: not self.is_recorded("direct"))
        self.restart(signal.SIGKILL)
        self.assertEqual(self.critical(), {})

    def test_disk_without_unflushed_writes(self):
        self.disks["direct"].hang("flush")
        self.end_with(signal.SIGTERM)
        self.disks["direct"].release()  # a daemon that is slow to exit would still store an error
        self.assertEqual(self.start_again(), 1)
        self.assertEqual(self.critical(), {})


class Notes(Disks):
    """The daemon is killed. Its notes are then edited, so that the length of a sync does not depend on this machine's speed."""
    KEYS = {"direct": "direct: on"}

    def setUp(self):
        self.need_mounts()
        self.assertEqual(ctypes.CDLL(None).unshare(CLONE_NEWIPC), 0)  # the exits of other tests' daemons would count
        super().setUp()
        self.write_unflushed("direct")
        self.end_with(signal.SIGKILL)
        self.daemon.process.wait(HANG_S)

    def note(self, at, value):
        with open(f"{self.socket}.syncs", "r+b") as table:
            os.pwrite(table.fileno(), struct.pack("=Q", value), at)

    def note_sync(self, at, before_exit_s):
        segment = dict(zip(*map(str.split, pathlib.Path("/proc/sysvipc/shm").read_text().splitlines())))
        self.note(at, int((time.monotonic() - time.time() + int(segment["dtime"]) - before_exit_s) * 1000))

    def check(self, state):
        self.start_again()
        self.assertEqual(self.states(), {"direct": state})

    def test_ordinary_syncs_and_a_late_start(self):
        self.note_sync(THREAD_AT, 0)
        self.note_sync(STEPS_AT, 0)
        time.sleep(LATE_S)
        self.check("ready")

    def test_a_late_write_with_fua(self):
        self.note_sync(STEPS_AT, LATE_S)
        self.check("unconfirmed_flush")

    def test_a_failure_that_was_not_stored(self):
        self.note(FAILED_AT, 0x0101010101010101)
        self.check("unconfirmed_flush")

    def test_the_exit_was_not_recorded(self):
        self.note_sync(THREAD_AT, -1.5)
        time.sleep(1.5 + LATE_S)
        self.check("unconfirmed_flush")

    def test_a_sync_that_outlasts_the_process(self):
        self.note_sync(STEPS_AT, 0)
        time.sleep(LATE_S)
        with open(self.path("direct"), "rb") as device:
            fcntl.flock(device, fcntl.LOCK_EX)
            self.start_daemon()
            soon(lambda: self.states() == {"direct": "waiting_for_lock"})
        self.await_served()
        self.assertEqual(self.states(), {"direct": "unconfirmed_flush"})


class SlowStop(Disks):
    """The flushes take longer than all fixed stages of a stop, and succeed."""

    def check_stop(self):
        self.daemon.process.send_signal(signal.SIGINT)
        time.sleep(13)
        for disk in self.disks.values():
            disk.release()
        self.assertEqual(self.start_again(), 0)
        self.assertEqual(self.critical(), {})

    def test_flush_of_a_host(self):
        for name in self.KEYS:
            self.write_unflushed(name)
            self.hang(name)
        self.check_stop()

    def test_last_flush(self):
        for name, disk in self.disks.items():
            self.write_unflushed(name)
            disk.hang("flush")
        self.check_stop()


class OwnFlush(CommandTest):
    """After a host's flush the daemon flushes once more, before it forgets the writers."""

    def configuration(self):
        self.hangs = self.dir / "hangs"
        fault = f"fault:op=flush,hang,first=2,count=1,while={self.hangs}"
        return super().configuration().replace("name: disk,", f'name: disk, filters: "{fault}",')

    def test_a_stop_waits_for_it(self):
        host = self.hosts()
        self.assertRegex(host.tell("login", TARGET, TARGET.replace(":kvm", ":a")), "^open")
        host.ask(0, {"lun": 0}, TEST_UNIT_READY)
        self.assertEqual(host.tell("fill", 0, 0, 0, 4096, 1), "status 00")
        self.hangs.touch()

        def second_flush_hangs():
            """A host's flush starts the daemon's own only once the host is among the writers."""
            time.sleep(0.3)
            if "event=fault" in self.daemon.text():
                return True
            host.tell("sync", 0, 0, "&")
            return False
        soon(second_flush_hangs)
        host.tell("drop", 0)
        self.daemon.process.send_signal(signal.SIGINT)
        time.sleep(1)
        self.assertIsNone(self.daemon.process.poll())
        self.hangs.unlink()
        process, self.daemon.process = self.daemon.process, None
        self.assertEqual(process.wait(HANG_S), 0)


class WriteBehind(Disks):
    KEYS = {"behind": "direct: off"}

    def setUp(self):
        super().setUp()
        self.text("snapshot", "create", "behind", "before")
        self.write_unflushed("behind")
        self.disks["behind"].read_only()

    def test_own_write_behind(self):
        self.start_write_behind("behind")
        self.check_reported_and_stored_without_a_flush()

    def test_writeback_of_the_kernel(self):
        """Once any process has got the error, the kernel does not report it to the next daemon."""
        with open(self.path("behind"), "rb") as device:
            self.assertRaises(OSError, os.fsync, device)
        self.check_reported_and_stored_without_a_flush()

    def test_next_backup_reads_all_data(self):
        """The repair drops the cache, so blocks change without a write."""
        self.start_write_behind("behind")
        soon(self.critical)
        self.disks["behind"].heal()
        self.text("lun", "recover", "behind")
        self.text("snapshot", "create", "behind", "after")
        self.assertTrue(self.logged("snapshot_chain_broken.*a flush of the LUN failed"))

    def check_reported_and_stored_without_a_flush(self):
        soon(lambda: self.critical() == {"behind": "lun_failed"})
        self.end_with(signal.SIGKILL)
        self.daemon.process.wait(HANG_S)
        self.disks["behind"].heal()
        self.start_again()
        self.assertEqual(self.critical(), {"behind": "lun_failed"})
        self.assertEqual(self.login("behind").tell("sync", 0, 0), "status 02")
        self.text("lun", "recover", "behind")
        self.restart()
        self.assertEqual(self.critical(), {})


class Status(Disks):
    """The FUSE file itself answers reads while a flush hangs."""
    KEYS = {"file": "direct: off"}

    def path(self, name):
        return self.disks[name].file

    def test_reads_and_snapshots_do_not_hide_a_hang(self):
        self.write_unflushed("file")
        reader = self.login("file", "b")
        self.hang("file")

        def state_after_a_read():
            self.assertEqual(len(reader.ask(0, {"lun": 0}, READ)), 1024)
            time.sleep(0.1)
            return self.states()["file"]
        soon(lambda: state_after_a_read() == "hung")
        self.assertIn("holdfast upgrade", self.holdfast("status").out)
        self.answer(wait=False, cmd="snapshot create", luns=["file"])
        self.assertEqual({state_after_a_read() for _ in range(30)}, {"hung"})
        self.disks["file"].release()
        soon(lambda: not self.critical())


class StateOnTheDisk(Disks):
    KEYS = {"direct": "direct: on"}

    def configuration(self):
        self.disks["direct"].mount(self.dir / "drive")
        witness = "      - {lun: 1, name: quorum, type: witness, backend: memory, size: 1M}\n"
        return super().configuration().replace(f"{self.dir}/state", f"{self.dir}/drive/state") + witness

    def path(self, name):
        return f"{self.dir}/drive/disk.img, size: 8M"

    def test_nothing_else_waits(self):
        self.host["direct"] = self.login("direct")
        self.host["direct"].write(0, {"lun": 0}, 1)
        soon(lambda: any(b":a" in path.read_bytes() for path in self.dir.glob("drive/state/*.writers")))
        witness = self.login("direct", "b")
        self.hang("direct")
        soon(lambda: self.states()["direct"] == "hung")
        self.assertEqual(witness.read(0, {"lun": 1}), 0)
        self.end_with(signal.SIGTERM)
        self.assertNotIn("is not waited for any longer", self.daemon.text())
        self.disks["direct"].release()
        self.start_again()


class SlowDisks(Disks):
    """Two hosts write and flush without a pause, beside snapshots and backups."""
    FLUSH_S, ROUNDS = float(os.getenv("HF_FLUSH_S", "1.5")), int(os.getenv("HF_ROUNDS", "1"))

    def configuration(self):
        return super().configuration().replace(", direct:", ", snapshots: {every: 5s, keep: 2}, direct:")

    @contextlib.contextmanager
    def load(self):
        over = threading.Event()

        def work(hosts, name):
            with contextlib.suppress(BrokenPipeError):
                while not over.is_set() and hosts.tell("fill", 0, self.number(name), AT // 512, BYTES, next(self.values)):
                    hosts.tell("write_at", 0, self.number(name), 0, BYTES)
                    hosts.tell("sync", 0, self.number(name))
        sessions = [(self.login(name, host), name) for name in self.KEYS for host in "ab"]
        with concurrent.futures.ThreadPoolExecutor(len(sessions)) as pool:
            results = [pool.submit(work, *session) for session in sessions]
            try:
                time.sleep(3 * self.FLUSH_S)
                yield
            finally:
                over.set()
        for result in results:
            result.result()

    def test_restarts_and_upgrades_raise_nothing(self):
        self.text("backup", "add", "job", "luns=direct,buffered", f"to={self.dir}/backups", "manual=on")
        self.text("backup", "run", "job")
        soon(lambda: self.logged("snapshot_created.*method=copy"))  # slow flushes and restarts may fail all later ones
        for disk in self.disks.values():
            disk.slow_flush(self.FLUSH_S)
        for event in (lambda: self.text("upgrade"), self.restart, lambda: self.restart(signal.SIGINT)) * self.ROUNDS:
            with self.load():
                self.answer(wait=False, cmd="backup run", source="job")
                event()
                self.await_served()
            self.assertEqual(self.logged("flush_unconfirmed"), [])
        self.assertTrue(self.logged("snapshot_created.*auto-backup"), self.logged("snapshot"))

    def test_stop_waits_for_a_late_flush(self):
        for name, disk in self.disks.items():
            self.write_unflushed(name)
            disk.slow_flush(5)
        self.assertEqual(self.restart(), 0)
        self.assertEqual(self.logged("flush_unconfirmed"), [])


if __name__ == "__main__":
    main()
