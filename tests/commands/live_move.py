# SPDX-License-Identifier: Apache-2.0
"""`holdfast storage replace` for disks that stay online. Hosts write all the time, get no error, and lose no write."""
import concurrent.futures
import contextlib
import json
import os
import pathlib
import random
import re
import select
import signal
import string
import struct
import threading
import time
from unittest import mock

import nexus
from backup_fixture import M, run
from command import HANG_S, IQN, ISCSI_PORT, TARGET, main, remove_in_use, soon
from injector import FAIL, HOLD, MODES, Injector, sweep
from move_fixture import K, MoveTest
from power_cut import PowerCuts
from recover_fixture import NUMBERS, SECRETS
from replace_fixture import RESERVATION_CONFLICT, SmallDrives

BLOCK = 4 * K
STORED = pathlib.Path("tests/daemon/stores/commands")
LU_FAILURE = "4/3e/01"


def figure(name, value, unit, aim):
    """As in tests/figure.sh."""
    print(f"{name}: {value:.0f} {unit} (aim: at most {aim})", flush=True)
    with open(os.getenv("HF_FIGURES") or os.devnull, "a", encoding="utf-8") as figures:
        print(f"live move: {name}", f"{value:.0f}", unit, "max", aim, sep="\t", file=figures)


class Host(threading.Thread):
    """One path of host a. Like a driver, it repeats a command after BUSY, a unit attention or a lost connection."""

    def __init__(self, test, number, lun, step):
        super().__init__(daemon=True)
        self.test, self.number, self.lun, self.step = test, number, NUMBERS[lun], step
        self.random, self.ending, self.session = random.Random(number), threading.Event(), None
        self.commands, self.longest, self.error = 0, 0, None
        self.met_failure = False

    def attempt(self, cdb, data):
        self.session = self.session or nexus.Session(int(ISCSI_PORT), TARGET, f"{IQN}:a", 10 + self.number, ("a", SECRETS["a"]))
        self.session.send(self.lun, cdb, data)
        return nexus.read_answer(self.session)

    def does(self, cdb, data=b""):
        start = time.monotonic()
        while True:
            try:
                answer = self.attempt(cdb, data)
            except (OSError, SystemExit, nexus.Refused):
                assert self.test.daemon_may_end, "the connection was lost"
                answer, self.session = "busy", None
            if not answer:
                break
            if answer == LU_FAILURE and self.test.disk_may_fail:
                self.met_failure, answer = True, "busy"
            assert (answer == "busy" or answer.startswith("6/")) and time.monotonic() < start + HANG_S, answer
            time.sleep(.002)
        self.commands += 1
        self.longest = max(self.longest, time.monotonic() - start)

    def run(self):
        try:
            while not self.ending.is_set():
                self.step(self)
        except AssertionError as error:
            self.error = error
        if self.session:
            self.session.s.close()


class LiveTest(MoveTest):
    """`second` has random data in its first half. The copy reads it slowly, and waits in the middle while the file `hold` exists."""
    SIZE, PATHS, PAUSE_S, daemon_may_end, disk_may_fail = 16 * M, 3, .002, False, False

    def slow_reads(self):
        return f"fault:op=read,ms=5|fault:op=read,hang,off={self.SIZE // 4},len=512,while={self.dir}/hold"

    def filters(self):
        return f'filters: "{self.slow_reads()}"'

    def store(self):
        return f"path: second.img, size: {self.SIZE}, {self.filters()}"

    def configuration(self):
        return super().configuration().replace("reactors: 1", "reactors: 2")

    def setUp(self):
        super().setUp()
        self.expected = bytearray(b"\2" * 512 + random.Random(1).randbytes(self.SIZE // 2 - 512) + bytes(self.SIZE // 2))
        host = Host(self, 0, "second", None)
        for at in range(0, self.SIZE // 2, 8 * K):
            host.does(struct.pack(">BxQIxx", 0x8a, at // 512, 16), self.expected[at:at + 8 * K])
        host.does(*nexus.COMMANDS["sync"]())
        host.session.s.close()
        self.moved, self.hosts_now = f"second={self.new}/second.img", []

    def change_a_block(self, host):
        """Each path has its own blocks, so the order of their commands does not matter."""
        at = (host.random.randrange(self.SIZE // BLOCK // self.PATHS - 1) * self.PATHS + host.number + 1) * BLOCK
        data = host.random.randbytes(BLOCK) if host.random.randrange(8) else bytes(BLOCK)
        if any(data):
            host.does(struct.pack(">BxQIxx", 0x8a, at // 512, BLOCK // 512), data)
        else:
            host.does(struct.pack(">BBQIxx", 0x93, 8, at // 512, BLOCK // 512), bytes(512))  # WRITE SAME with UNMAP
        self.expected[at:at + BLOCK] = data
        time.sleep(self.PAUSE_S)

    def await_commands(self, n=20):
        goals = [host.commands + n for host in self.hosts_now]
        soon(lambda: all(host.error or host.commands >= goal for host, goal in zip(self.hosts_now, goals)))

    @contextlib.contextmanager
    def writing(self, *others):
        self.hosts_now = [Host(self, n, "second", self.change_a_block) for n in range(self.PATHS)] + list(others)
        for host in self.hosts_now:
            host.start()
        try:
            self.await_commands(2)
            yield
            self.await_commands(2)
        finally:
            for host in self.hosts_now:
                host.ending.set()
            for host in self.hosts_now:
                host.join()
        self.assertEqual([host.error for host in self.hosts_now if host.error], [])

    def inject_into_daemon(self):
        injector = Injector(self.dir / "daemon.faults")
        self.stop()
        self.make_daemon(injector.environment)
        self.start_daemon()
        return injector

    def jobs(self):
        return [job for job in self.request(cmd="job list")["jobs"] if job["kind"] == "storage replace"]

    def await_while_running(self, command, condition):
        soon(lambda: condition() or command.poll() is not None and self.fail(command.stderr.read()))

    def start_and_hold(self, *arguments):
        """Returns the command, whose copy waits at a quarter of the disk."""
        (self.dir / "hold").touch()
        command = self.in_background("--plan", self.plan(*arguments)["id"], *arguments)
        self.await_while_running(command, lambda: [job["done"] for job in self.jobs() if job["luns"] == ["second"]] == [self.SIZE // 4])
        return command

    def finish(self, command, status):
        (self.dir / "hold").unlink(missing_ok=True)
        said = command.communicate(timeout=HANG_S)[1]
        self.assertEqual(command.returncode, status, said)
        return said

    def assert_served_from(self, path):
        self.assertEqual(self.stored("second"), pathlib.Path(path))
        self.assert_bytes("second", self.expected)
        self.assert_restored([2, 2, 2])

    def assert_unmoved(self):
        soon(lambda: not self.jobs())
        self.assert_served_from(self.data / "second.img")
        self.assertEqual((list(self.new.glob("second*")), list(self.state_dir.glob("*.successor"))), ([], []))

    def assert_next_backup_is_incremental(self):
        """It has the same bytes as the disk, and the snapshots in between are no obstacle."""
        said = self.text("backup", "run", "job")
        self.assertNotIn("chain_broken", self.daemon.text())
        self.assertRegex(said, r"disk@\S+ 0B read")
        self.text("backup", "restore", "--force", "job", "second", "copy", f"path={self.state_dir}/copy.img")
        self.assertEqual((self.state_dir / "copy.img").read_bytes(), self.stored("second").read_bytes())


class Files(LiveTest):
    def test_a_directory_moves_under_load(self):
        def defend(host):
            host.does(*nexus.COMMANDS["register"]("7"))
            host.does(*nexus.COMMANDS["reserve"]("7", 1))
            host.does(*nexus.COMMANDS["fill"](8, 512, host.commands % 256))
            time.sleep(.005)
        self.text("backup", "run", "job")
        self.text("snapshot", "create", "disk", "second", "noon")
        self.assertRegex(self.attempt("--dry-run", self.mapping).out, f"from {self.data}/quorum.img, while it stays online")
        defender = Host(self, 9, "quorum", defend)
        with self.writing(defender):
            self.assertEqual(self.recover(self.mapping), "moved moved moved")
        figure("longest write", 1000 * max(host.longest for host in self.hosts_now[:-1]), "ms", 1000)
        figure("longest command of the witness", 1000 * defender.longest, "ms", 1000)
        self.assert_served_from(self.new / "second.img")
        self.assertEqual((self.states(), self.json("problem", "list")["problems"]), (["ready"] * 3, []))
        self.assertEqual((self.new / "quorum.img").read_bytes()[BLOCK], (defender.commands - 1) % 256)
        switches = [event["subject"] for event in self.request(cmd="history")["events"] if "path from" in event["text"]]
        self.assertEqual(switches, ["disk", "second", "quorum"])
        self.assertIn("the LUN has got new storage since", self.holdfast("lun", "set", "second", f"path={self.data}/second.img").err)
        self.assert_next_backup_is_incremental()
        self.assertNotIn("noon", self.text("snapshot", "list", "disk"))

    def test_a_thin_disk_of_10_tb(self):
        self.text("lun", "add", "kvm", "huge", f"path={self.data}/huge.img", "size=10T")
        with open(self.data / "huge.img", "r+b") as file:
            os.pwrite(file.fileno(), bytes(M) + b"end", (10 << 40) - M - 3)
        self.assertEqual((self.recover(f"huge={self.new}/huge.img"), self.result["luns"][0]["stays_online"]), ("moved", True))
        with open(self.new / "huge.img", "rb") as file:
            self.assertEqual(os.pread(file.fileno(), 5, (10 << 40) - 4), b"\0end")
        self.assertLess((self.new / "huge.img").stat().st_blocks * 512, M // 2)

    def test_a_write_to_the_present_step_is_not_lost(self):
        """The copy has read its old data, and writes that after the host's new data has reached the old disk."""
        injector = self.inject_into_daemon()
        injector.arm(HOLD, 1, "pwrite .part-")
        command = self.in_background("--plan", self.plan(self.moved)["id"], self.moved)
        self.await_while_running(command, injector.hit)
        session = self.login("a")
        self.ask(session, "second", "00")
        session.send(NUMBERS["second"], *nexus.COMMANDS["fill"](8, BLOCK, 9))
        self.expected[BLOCK:2 * BLOCK] = b"\x09" * BLOCK
        soon(lambda: (self.data / "second.img").read_bytes()[BLOCK] == 9)
        injector.disarm()
        self.assertEqual(session.status(), 0)
        self.finish(command, 0)
        self.assert_served_from(self.new / "second.img")

    def test_each_kind_of_change_reaches_the_copy(self):
        """In the copied part, across the present step's start, and behind it."""
        def change(at, cdb, data, result):
            host.does(cdb, data)
            self.expected[at:at + len(result)] = result
        command, host = self.start_and_hold(self.moved), Host(self, 0, "second", None)
        session, step = self.login("a"), self.SIZE // 4
        self.does(session, "second", "populate", 8)
        token = self.ask(session, "second", struct.pack(">BBI4xIxx", 0x84, 7, 1, 1024).hex())[-1024:]
        for base in M, 3 * step:
            at, lba = base + 512, base // 512 + 1
            change(at, struct.pack(">BxQ3xBxx", 0x89, lba, 1), self.expected[at:at + 512] + b"c" * 512, b"c" * 512)
            change(at + 8 * K, struct.pack(">BxQIxx", 0x93, lba + 16, 9), b"s" * 512, b"s" * 9 * 512)
            change(at + 16 * K, struct.pack(">BxQIxx", 0x93, lba + 32, 9), bytes(512), bytes(9 * 512))
            change(at + 32 * K, struct.pack(">B6xHx", 0x42, 24), struct.pack(">HH4xQI4x", 22, 16, lba + 64, 33), bytes(33 * 512))
            self.does(session, "second", "use_token", token, lba + 128, 8)
            self.expected[at + 64 * K:at + 68 * K] = self.expected[512:512 + 4 * K]
        session.send(NUMBERS["second"], *nexus.COMMANDS["fill"](step // 512 - 8, 2 * BLOCK, 9))
        self.expected[step - BLOCK:step + BLOCK] = b"\x09" * 2 * BLOCK
        soon(lambda: (self.data / "second.img").read_bytes()[step] == 9)
        self.finish(command, 0)
        self.assertEqual(session.status(), 0)
        host.session.s.close()
        self.assertTrue((self.data / "second.img").read_bytes() == self.expected)
        self.assert_served_from(self.new / "second.img")

    def test_reserve6(self):
        def release():
            session.send(NUMBERS["second"], struct.pack(">B5x", 0x17), b"")
            self.assertEqual(session.status(), 0)
        session = self.login("a")
        self.does(session, "second", "reserve6")
        self.assertIn("a host holds second with RESERVE(6)", self.attempt("--force", "--dry-run", self.moved).err)
        release()
        command = self.start_and_hold(self.moved)
        self.does(session, "second", "reserve6")
        (self.dir / "hold").unlink()
        self.assertIn("Waiting for a host to release its RESERVE(6)", command.stderr.readline())
        release()
        self.finish(command, 0)
        self.assert_served_from(self.new / "second.img")

    def test_the_job_ends_while_the_switch_waits(self):
        session = self.login("a")
        command = self.start_and_hold(self.moved)
        self.does(session, "second", "reserve6")
        (self.dir / "hold").unlink()
        self.assertIn("Waiting for a host to release its RESERVE(6)", command.stderr.readline())
        self.text("job", "cancel", str(self.jobs()[0]["job"]))
        soon(lambda: not self.jobs())
        session.send(NUMBERS["second"], struct.pack(">B5x", 0x17), b"")
        self.assertEqual(session.status(), 0)
        self.assertIn("the job was cancelled", self.finish(command, 1))
        self.assert_unmoved()

    def test_data_dir_is_lost_after_the_move(self):
        def problems():
            return [problem["text"] for problem in self.json("problem", "list")["problems"]]
        self.recover(self.mapping)
        self.text("config", "set", "--force", f"data_dir={self.data}")
        soon(lambda: self.request(cmd="status")["config_copy"]["current"])  # which the daemon also writes there
        remove_in_use(self.data)
        soon(lambda: problems() == [f"data_dir {self.data} is missing"])
        self.assertNotEqual(self.holdfast("backup", "open", "--force", "job", "disk", "a").status, 0)
        self.data.mkdir(0o755)
        soon(lambda: problems() == [f"data_dir {self.data} is not writable for the daemon's user"])
        self.text("config", "set", "--force", f"data_dir={self.new}")
        self.assertEqual(problems(), [])
        self.text("backup", "open", "--force", "job", "disk", "a")

    def test_it_is_cancelled(self):
        with self.writing():
            command = self.start_and_hold(self.moved, f"disk={self.new}/disk.img")
            [job] = self.jobs()
            self.assertEqual((job["total"], self.luns()["second"]["state"]), (self.SIZE, "ready"))
            threading.Timer(.2, (self.dir / "hold").unlink).start()
            self.text("job", "cancel", str(job["job"]))
            self.assertIn("second: the job was cancelled", self.finish(command, 1))
        self.assert_unmoved()

    def test_only_a_cancelled_move_is_marked_so(self):
        (self.dir / "hold").touch()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            move = pool.submit(self.start, self.moved)
            soon(self.jobs)
            threading.Timer(.2, (self.dir / "hold").unlink).start()
            self.text("job", "cancel", str(self.jobs()[0]["job"]))
        self.assertIs(move.result()["error"]["cancelled"], True)
        self.text("lun", "set", "second", f"filters=fault:op=read,off={M},len=512")
        self.assertNotIn("cancelled", self.start(self.moved)["error"])

    def test_the_command_is_interrupted(self):
        with self.writing():
            command = self.start_and_hold(self.moved)
            self.assertNotIn("repeat", self.text("job", "list"))
            command.send_signal(signal.SIGINT)
            self.assertRegex(self.finish(command, -signal.SIGINT), "(?s)the job continues.*repeat this command")
            soon(lambda: self.jobs()[0]["done"] == self.SIZE)
            self.assertIn("repeat that command", self.text("job", "list"))
            other = f"second={self.new}/other.img"
            self.await_commands()
            [part] = self.new.glob("*.part-*")
            inode = part.stat().st_ino
            self.assertEqual(self.attempt(self.moved).status, 0)
        self.assertEqual((self.new / "second.img").stat().st_ino, inode)
        self.assert_served_from(self.new / "second.img")
        with self.writing():
            command = self.start_and_hold(other)
            command.kill()
            self.finish(command, -signal.SIGKILL)
            self.assertIn("is being moved to", self.start(f"second={self.new}/third.img")["error"]["message"])

    def interrupt(self, event):
        """Hosts write before and after it. Returns the partial file."""
        with self.writing():
            command = self.start_and_hold(self.moved)
            command.kill()
            self.finish(command, -signal.SIGKILL)
        [part] = self.new.glob("*.part-*")
        event(part)
        return part

    def assert_resumes(self, part):
        inode = part.stat().st_ino
        with self.writing():
            soon(lambda: [job["done"] for job in self.jobs()] == [self.SIZE])
            self.assertEqual(self.attempt(self.moved).status, 0)
        self.assertEqual((self.new / "second.img").stat().st_ino, inode)
        self.assert_served_from(self.new / "second.img")

    def restart(self, meanwhile=lambda: None):
        self.stop()
        meanwhile()
        self.start_daemon()

    def test_an_upgrade(self):
        """The copy is slow enough to be under way, and the command follows it."""
        self.text("lun", "set", "second", "filters=fault:op=read,ms=700")
        with self.writing():
            command = self.in_background("--plan", self.plan(self.moved)["id"], self.moved)
            self.await_while_running(command, lambda: any(job["done"] for job in self.jobs()))
            inode = next(self.new.glob("*.part-*")).stat().st_ino
            self.text("upgrade")
            self.finish(command, 0)
        self.assertEqual((self.new / "second.img").stat().st_ino, inode)
        self.assert_served_from(self.new / "second.img")

    def test_an_upgrade_without_the_command(self):
        self.assert_resumes(self.interrupt(lambda _: self.text("upgrade")))

    def test_the_daemon_stops(self):
        def name_and_restart(_):
            for command in ["can-stop"], ["upgrade", "--dry-run"]:
                self.assertIn("LUN second is being moved", self.holdfast(*command).out)
            self.assertIn("discards its copy", self.text("lun", "set", "--dry-run", "second", "direct=off"))
            self.restart()
            self.restart()
        self.assert_resumes(self.interrupt(name_and_restart))

    def test_a_copy_does_not_resume_after_a_change(self):
        def overwrite(path):
            with open(path, "r+b") as file:
                file.write(self.expected[:512])

        for reason, change in (("disk was changed", lambda _: overwrite(self.data / "second.img")), ("it was changed", overwrite),
                               ("No such file", os.unlink)):
            with self.subTest(reason):
                self.interrupt(lambda part, how=change: self.restart(lambda: how(part)))
                soon(lambda r=reason: r in self.daemon.text())
                self.text("host", "admit", "--all")
                self.assert_unmoved()

    def test_a_copy_does_not_resume_in_another_file(self):
        """Its size and time are those of the copy."""
        def replace(part):
            other, st = part.with_name("other"), part.stat()
            other.write_bytes(bytes(st.st_size))
            os.chown(other, st.st_uid, st.st_gid)
            os.utime(other, ns=(st.st_atime_ns, st.st_mtime_ns))
            other.rename(part)

        self.interrupt(lambda part: self.restart(lambda: replace(part)))
        soon(lambda: "changed or replaced" in self.daemon.text())
        self.assertEqual(self.recover(self.moved), "moved")
        self.assert_served_from(self.new / "second.img")

    def test_a_copy_does_not_resume_after_a_crash(self):
        self.interrupt(lambda _: (self.restart(), self.daemon.kill(), self.start_daemon()))
        with self.writing():
            self.assertEqual(self.recover(self.moved), "moved")
        self.assertEqual(self.daemon.text().count('cmd="lun mirror"'), 2)
        self.assert_served_from(self.new / "second.img")

    def test_the_stored_note(self):
        """Format 1."""
        def rewrite(part):
            [note] = (path for path in self.state_dir.glob("*.successor") if "moving" in path.read_text())
            copy, disk = part.stat(), (self.data / "second.img").stat()
            copied = note.read_text().split()[4]
            self.assertEqual(note.read_text(),
                             f"holdfast moving 1\n{self.SIZE} {copied} 0 0 {copy.st_ino} {copy.st_mtime_ns} {disk.st_mtime_ns}\n{part}\n")
        self.assert_resumes(self.interrupt(lambda part: self.restart(lambda: rewrite(part))))

    def test_a_write_fails_on_the_old_drive(self):
        """A part of it is there nevertheless."""
        self.text("lun", "set", "second", f"filters={self.slow_reads()}|fault:op=write,off={BLOCK},len=512,err=ENOSPC")
        command = self.start_and_hold(self.moved)
        self.expected[BLOCK:BLOCK + 512] = b"\x09" * 512
        with open(self.data / "second.img", "r+b") as file:
            os.pwrite(file.fileno(), b"\x09" * 512, BLOCK)
        session = self.login("a")
        with self.assertRaises(AssertionError):
            self.does(session, "second", "fill", BLOCK // 512, BLOCK, 9)
        self.finish(command, 0)
        self.assert_served_from(self.new / "second.img")

    def test_a_write_does_not_wait_for_the_old_drive(self):
        """The read of its piece hangs."""
        command = self.start_and_hold(self.moved)
        at = self.SIZE // 4 + BLOCK
        self.write("second", at, BLOCK, 9)
        self.expected[at:at + BLOCK] = b"\x09" * BLOCK
        self.finish(command, 0)
        self.assert_served_from(self.new / "second.img")

    def test_a_write_is_merged_into_a_piece_that_was_read_before(self):
        self.text("lun", "set", "second", "filters=delay:op=read,ms=1000,after")
        command = self.in_background("--plan", self.plan(self.moved)["id"], self.moved)
        with self.writing():
            self.finish(command, 0)
        self.assert_served_from(self.new / "second.img")

    def test_the_new_drive_hangs_while_no_host_writes(self):
        injector = self.inject_into_daemon()
        injector.arm(HOLD, 2, "pwrite .part-")
        self.assertIn("has not responded for 30 s", self.start(self.moved)["error"]["message"])
        injector.disarm()
        soon(lambda: not list(self.new.glob("second*")))
        self.assert_unmoved()

    def test_a_read_error_in_state_dir_is_no_damage(self):
        """Its advice would be to give up the reservations."""
        def reopen(_victim, _mode, nth):
            self.text("lun", "offline", "--force", "second")
            injector.arm(FAIL, nth, "pread .state")
            done = self.holdfast("lun", "online", "--force", "second")
            injector.disarm()
            self.assertNotRegex(done.err + self.daemon.text(), "checksum|Bad message")
            soon(lambda: self.luns()["second"]["state"] == "ready")
            return bool(injector.hit())
        injector = self.inject_into_daemon()
        sweep("reads of the state", ["daemon"], reopen, ["fail"])

    def test_the_lun_grows_or_is_reopened(self):
        for change, reason in (("set", "second", "direct=off"), "was closed"), (("resize", "second", "20M"), "has grown"):
            command = self.start_and_hold(self.moved)
            command.send_signal(signal.SIGSTOP)
            (self.dir / "hold").unlink()
            self.text("lun", *change)
            command.send_signal(signal.SIGCONT)
            self.assertIn(reason, self.finish(command, 1))
            self.expected += bytes(self.luns()["second"]["size"] - len(self.expected))
            self.assert_unmoved()

    def test_the_new_file_system_fills_up(self):
        self.mount(self.new, "24M")
        with self.writing():
            command = self.start_and_hold(self.moved)
            with contextlib.suppress(OSError), open(self.new / "ballast", "wb", buffering=0) as ballast:
                while ballast.write(bytes(M)):
                    pass
            self.assertIn("No space left on device", self.finish(command, 1))
        self.assert_unmoved()

    def test_the_new_drive_hangs(self):
        injector = self.inject_into_daemon()
        command = self.start_and_hold(self.moved)
        [part], last = self.new.glob("second.img.part-*"), slice(self.SIZE // 4 + M, self.SIZE // 2)
        soon(lambda: part.read_bytes()[last] == self.expected[last])  # so the next write is the host's, not one of a later piece
        injector.arm(HOLD, 1, "pwrite .part-")
        self.write("second", BLOCK, BLOCK, 9)
        self.expected[BLOCK:2 * BLOCK] = b"\x09" * BLOCK
        self.assertIn("has not completed a write within 5 s", self.finish(command, 1))
        injector.disarm()
        self.assert_unmoved()

    def test_a_fence_waits_for_no_step(self):
        with self.writing():
            command = self.start_and_hold(self.moved)
            a, b = self.login("a"), self.login("b")
            for session, *words in (a, "register", 1), (b, "register", 2), (a, "preempt", 1, 2), (a, "clear", 1):
                self.does(session, "second", *words)
            self.finish(command, 0)
        self.assert_served_from(self.new / "second.img")

    def test_the_copy_passes_a_fenced_write_that_hangs(self):
        """It reads the old data there. No host may see that, before the switch or after it."""
        at, hang = self.SIZE * 3 // 8, self.dir / "hang"
        self.text("lun", "set", "second", f"filters={self.slow_reads()}|fault:op=write,hang,off={at},len=512,while={hang}")
        command = self.start_and_hold(self.moved)
        command.send_signal(signal.SIGSTOP)
        a, b = self.login("a"), self.login("b")
        for session, *words in (a, "register", 1), (b, "register", 2), (a, "reserve", 1, 5), (b, "sync"):
            self.does(session, "second", *words)
        hang.touch()
        b.send(NUMBERS["second"], *nexus.COMMANDS["fill"](at // 512, 512, 9))
        self.expected[at:at + 512] = b"\x09" * 512
        soon(lambda: self.luns()["second"]["tasks"])
        self.does(a, "second", "preempt", 1, 2)
        nexus.ask(a, NUMBERS["second"], f"2800{at // 512:08x}00000100", False)
        (self.dir / "hold").unlink()
        soon(lambda: self.jobs()[0]["done"] == self.SIZE)
        self.assertEqual(self.ask(a, "second", "28000000000000000100"), "02" * 512)
        hang.unlink()
        self.assertEqual(nexus.read_answer(a), "09" * 512)
        command.send_signal(signal.SIGCONT)
        self.finish(command, 0)
        self.assert_served_from(self.new / "second.img")
        with self.assertRaisesRegex(AssertionError, f"^{RESERVATION_CONFLICT} != 0"):
            self.does(self.login("b"), "second", "fill", 0, 512, 7)

    def test_a_bad_block_takes_no_disk_offline(self):
        self.text("lun", "set", "second", f"filters=fault:op=read,off={M},len=512")
        self.assertRegex(self.start(self.moved)["error"]["message"], "cannot read the old storage.*offline")
        self.assertEqual((self.states(), list(self.new.glob("second*"))), (["ready"] * 3, []))
        plans = [self.attempt("--dry-run", self.moved, *option).out for option in ([], ["--hosts-restarted"])]
        self.assertEqual(["is copied offline" in plan for plan in plans], [False, True])

    def test_the_switch_waits_for_a_snapshot(self):
        gate = self.state_dir / "gate"
        self.text("lun", "set", "second", f"snapshots.before=until [ -e {gate} ]; do sleep 0.05; done")
        self.request(cmd="snapshot create", luns=["second"], snapshot="slow")
        command = self.in_background("--plan", self.plan(self.moved)["id"], self.moved)
        self.assertIn("Waiting for the disk's other jobs", command.stderr.readline())
        gate.touch()
        self.finish(command, 0)
        self.assertTrue((self.data / "second.img.snapshots/slow.img").exists())

    def test_the_daemon_overwrites_only_a_copy(self):
        before, suffix = (self.data / "disk.img").read_bytes(), ".part-" + self.luns()["second"]["uuid"][:8]
        run("install", "-odaemon", "-m600", "/dev/null", self.data / "plain")
        os.truncate(self.data / "plain", self.SIZE)
        (self.data / f"link{suffix}").symlink_to("disk.img")
        for name, reason in ("disk.img", "another LUN"), ("second.img", "in use"), ("plain", "neither"), (f"link{suffix}", "symbolic"):
            job = self.request(cmd="lun mirror", lun="second", path=str(self.data / name))["job"]
            soon(lambda: not self.jobs())
            self.assertIn(reason, self.answer(cmd="snapshot job", job=job)["error"])
        self.assertEqual(self.answer(cmd="lun mirror", lun="second", path="x")["code"], "bad_request")
        self.assertEqual(self.answer(cmd="lun mirrored", lun="second", path="/x")["code"], "not_found")
        self.assertEqual((self.data / "disk.img").read_bytes(), before)
        self.assert_served_from(self.data / "second.img")


class Devices(LiveTest):
    """A bare drive, a larger one with former data, and one that is large enough for a label."""
    SIZE = 4 * M

    def store(self):
        self.drives = SmallDrives(self, [(size, "512") for size in ("4M", "6M", "64M")])
        self.enterContext(mock.patch.dict(os.environ, PATH=f"{self.dir}:{os.environ['PATH']}"))
        return super().store()

    def test_files_and_devices_in_any_combination(self):
        bare, larger, labelled = self.drives.paths
        pathlib.Path(larger).write_bytes(b"\7" * 6 * M)
        size = self.SIZE
        for place, offset in (bare, 0), (larger, 0), (labelled, 16 * M), (f"{self.new}/second.img", 0):
            with self.writing():
                self.recover(f"second={place}", *["second=overwrite"] * (place == larger))
            lun, = self.result["luns"]
            self.assertEqual((lun["stays_online"], lun.get("data_offset", 0), self.states()), (True, offset, ["ready"] * 3))
            before, size = size, self.luns()["second"]["size"]
            self.assertEqual("second grows to" in str(self.result["notes"]), size > before, place)
            self.assertTrue(self.stored("second").read_bytes()[offset:offset + size] == self.expected.ljust(size, b"\0"), place)
        self.assertLess((self.new / "second.img").stat().st_blocks * 512, 2 * self.SIZE)
        self.assert_restored([2, 2, 2])
        self.text("backup", "run", "job")
        self.assertNotIn("chain_broken", self.daemon.text())

    def test_the_copy_resumes_after_a_stop(self):
        larger = pathlib.Path(self.drives.paths[1])
        larger.write_bytes(b"\7" * 6 * M)
        self.moved = f"second={larger}"
        with self.writing():
            command = self.start_and_hold(self.moved, "second=overwrite")
            command.kill()
            self.finish(command, -signal.SIGKILL)
        self.stop()
        self.start_daemon()
        with self.writing():
            soon(lambda: [job["done"] for job in self.jobs()] == [self.SIZE])
            self.assertEqual(self.attempt(self.moved, "second=overwrite").status, 0)
        self.assertTrue(self.stored("second").read_bytes() == self.expected.ljust(6 * M, b"\0"))

    def test_a_freed_device_takes_another_disk(self):
        """Online, and then offline."""
        bare, larger, _ = self.drives.paths
        self.recover(f"disk={bare}")
        self.is_refused("is the path of another LUN", f"second={bare}", "second=overwrite")
        self.recover(f"disk={self.new}/disk.img")
        self.is_refused("second=overwrite", f"second={bare}")
        with self.writing():
            self.recover(f"second={bare}", "second=overwrite")
        self.assert_bytes("second", self.expected)
        self.recover(f"second={larger}")
        self.text("lun", "offline", "--force", "disk")
        self.recover(f"disk={bare}", "disk=overwrite", "--hosts-restarted")
        self.assertFalse(self.result["luns"][0]["stays_online"])
        self.stop()
        self.start_daemon()
        self.assertEqual((self.states(), self.stored("disk").resolve()), (["ready"] * 3, pathlib.Path(bare)))
        self.assert_restored([2, 2, 2])

    def test_the_device_of_a_removed_lun_is_not_freed(self):
        bare = self.drives.paths[0]
        self.recover(f"second={bare}")
        self.text("backup", "remove", "job")
        self.text("lun", "remove", "--force", "second")
        # The job's bookmarks are deleted in the background.
        soon(lambda: not any((self.data / f"{name}.img.snapshots").exists() for name in ("disk", "quorum")))
        self.is_refused("has the data of LUN second", f"disk={bare}", "disk=overwrite")

    def test_the_plan_says_that_data_dir_stays(self):
        places = [f"{name}={drive}" for name, drive in zip(("disk", "second", "quorum"), self.drives.paths)]
        self.assertNotIn("data_dir", str(self.plan(*places[1:])["notes"]))
        self.assertIn(f"data_dir stays {self.data}", str(self.plan(*places)["notes"]))
        self.assertEqual(self.plan(*places, self.mapping)["data_dir"], str(self.new))


class Offered(LiveTest):
    """The steps of a command that is killed when it has written the configuration."""
    SIZE = M

    def offer(self):
        self.new.mkdir(exist_ok=True)
        os.chown(self.new, self.data.stat().st_uid, -1)
        part = self.new / f"second.img.part-{self.luns()['second']['uuid'][:8]}"
        run("install", f"-o{self.data.stat().st_uid}", "-m600", self.data / "second.img", part)
        self.request(cmd="lun mirror", lun="second", path=str(part))
        soon(lambda: self.jobs()[0]["done"] == self.SIZE)
        part.rename(self.new / "second.img")
        self.request(cmd="lun mirrored", lun="second", path=f"{self.new}/second.img")

    def set_path(self, old, new):
        self.config.write_text(self.config.read_text().replace(f"path: {old}", f"path: {new}"))

    def write_once(self, value):
        self.write("second", BLOCK, BLOCK, value)
        self.expected[BLOCK:2 * BLOCK] = bytes([value]) * BLOCK

    def test_either_path_is_right_after_a_stop_or_a_kill(self):
        for end, path in (self.stop, self.data), (lambda: self.daemon.kill(), self.data), (self.stop, self.new):
            (self.new / "second.img").unlink(missing_ok=True)
            self.offer()
            self.write_once(self.expected[BLOCK] ^ 1)
            end()
            if path == self.new:
                self.set_path("second.img", self.new / "second.img")
            self.start_daemon()
            self.assert_served_from(path / "second.img")
            other = self.new if path == self.data else self.data
            self.assertIn("new storage", self.holdfast("lun", "set", "second", f"path={other}/second.img").err)

    def store_record(self):
        """Format 1, for the copy. Returns its path."""
        mark = dict(line.split(" ", 1) for line in os.getxattr(self.new / "second.img", "user.holdfast").decode().splitlines())
        path = self.state_dir / f"lu-{self.luns()['second']['uuid'].replace('-', '')}.successor"
        path.write_text(string.Template((STORED / "format-1.successor").read_text()).substitute(mark))
        return path

    def test_the_stored_record(self):
        self.offer()
        [record] = self.state_dir.glob("*.successor")
        self.assertEqual(self.store_record(), record)
        self.daemon.kill()
        self.set_path("second.img", self.new / "second.img")
        self.start_daemon()
        self.assert_served_from(self.new / "second.img")

    def test_the_stored_plan(self):
        """Of a command that was killed just before its switch. The template gets the values that differ in each run."""
        injector = Injector(self.dir / "faults")
        self.environment, arguments = injector.environment, ("--plan", self.plan(self.moved)["id"], self.moved)
        injector.arm(MODES["kill"], 1, "renameat2 holdfast.yaml")
        self.attempt(*arguments)
        injector.disarm()
        self.daemon.kill()
        self.start_daemon()
        self.write_once(9)
        own = json.loads(self.plan_file().read_text())
        run("install", "-d", "-m700", "-odaemon", self.state_dir / "api")
        token = string.Template((STORED / "other-directories.token").read_text()).substitute(dir=self.dir, target=TARGET)
        (self.state_dir / "api/stored.token").write_text(token)
        text = string.Template((STORED / "live-move-1.plan").read_text()).substitute(own | own["luns"][0], root=self.root)
        self.plan_file().write_text(re.sub(r'"#(\d+)"', r"\1", text))
        self.assertTrue((self.new / "second.img").exists())
        self.assertEqual(self.attempt(*arguments).status, 0)
        self.assert_served_from(self.new / "second.img")
        self.assertEqual(self.json("token", "list")["tokens"][0]["directory"], str(self.new))

    def test_what_ends_an_offer(self):
        """A write that fails may have changed the disk, so the copy gets what the disk has then."""
        def fail_a_write():
            session = self.login("a")
            self.ask(session, "second", "00")
            session.send(NUMBERS["second"], *nexus.COMMANDS["fill"](8, BLOCK, 9))
            self.assertNotEqual(session.status(), 0)
        self.text("lun", "set", "second", f"filters=fault:op=write,off={BLOCK},len=512")
        self.offer()
        self.assertEqual(self.answer(cmd="lun mirrored", lun="second", path=f"{self.data}/disk.img").get("code"), "refused")
        fail_a_write()
        self.assertEqual((len(list(self.state_dir.glob("*.successor"))), len(self.jobs())), (1, 1))
        self.assertTrue((self.new / "second.img").read_bytes() == (self.data / "second.img").read_bytes())
        self.text("lun", "offline", "--force", "second")
        self.await_luns()
        self.assertEqual(list(self.state_dir.glob("*.successor")), [])

    def test_a_slow_offer_is_awaited(self):
        """The daemon gives up its request after some seconds, and the command asks again."""
        injector = self.inject_into_daemon()
        injector.arm(HOLD, 1, "rename .successor")
        command = self.in_background("--plan", self.plan(self.moved)["id"], self.moved)
        self.assertIn("Waiting for a drive", command.stderr.readline())
        injector.disarm()
        self.finish(command, 0)
        self.assert_served_from(self.new / "second.img")

    def test_an_upgrade_is_refused_at_the_switch(self):
        self.offer()
        self.assertIn("the move of LUN second was interrupted at its switch", self.holdfast("upgrade", "--dry-run").err)
        self.text("job", "cancel", str(self.jobs()[0]["job"]))
        soon(lambda: not self.jobs())
        self.write_once(9)
        self.text("upgrade")
        self.await_luns()
        self.assert_served_from(self.data / "second.img")

    def test_a_copy_that_lacks_a_write_is_never_served(self):
        injector = self.inject_into_daemon()
        self.offer()
        injector.arm(MODES["fail"], 1, "fdatasync new/second.img")
        self.write_once(9)
        self.daemon.kill()
        self.set_path("second.img", self.new / "second.img")
        self.start_daemon()
        self.assertEqual(self.states(), ["ready", "strange_state", "ready"])
        self.text("lun", "set", "--force", "second", f"path={self.data}/second.img")
        self.assert_served_from(self.data / "second.img")

    def test_a_write_that_the_copy_lacks_waits_for_the_withdrawal(self):
        injector, at = self.inject_into_daemon(), self.SIZE - BLOCK
        self.mount(self.new, "4M")
        self.offer()
        with contextlib.suppress(OSError), open(self.new / "ballast", "wb", buffering=0) as ballast:
            while ballast.write(bytes(M)):
                pass
        session = self.login("a")
        self.ask(session, "second", "00")
        injector.arm(HOLD, 1, "unlink .successor")
        session.send(NUMBERS["second"], *nexus.COMMANDS["fill"](at // 512, BLOCK, 9))
        soon(injector.hit)
        self.assertEqual((self.luns()["second"]["tasks"], select.select([session.s], [], [], .2)[0]), (1, []))
        injector.disarm()
        self.assertEqual((session.status(), list(self.state_dir.glob("*.successor"))), (0, []))
        self.expected[at:] = b"\x09" * BLOCK
        self.assert_served_from(self.data / "second.img")

    def test_the_switch_waits_for_a_write_that_hangs(self):
        """The configuration names the copy meanwhile. But that is served only with this write, so a later one stays the last."""
        hang = self.dir / "hang"
        self.text("lun", "set", "second", f"filters=fault:op=write,hang,off={BLOCK},len=512,while={hang}")
        self.offer()
        session = self.login("a")
        self.does(session, "second", "sync")
        hang.touch()
        session.send(NUMBERS["second"], *nexus.COMMANDS["fill"](8, 2 * BLOCK, 9))
        soon(lambda: self.luns()["second"]["tasks"])
        self.set_path("second.img", self.new / "second.img")
        self.assertIn("second", self.request(cmd="reload", force=True)["unserved"])
        self.assertFalse(self.luns()["second"]["served"])
        hang.unlink()
        soon(lambda: self.luns()["second"]["served"])
        self.write_once(7)
        self.expected[2 * BLOCK:3 * BLOCK] = b"\x09" * BLOCK
        self.assert_served_from(self.new / "second.img")

    def test_the_copy_fails_while_the_lun_is_closed(self):
        injector = self.inject_into_daemon()
        injector.arm(HOLD, 1, "rename .changes")
        with self.writing():
            command = self.in_background("--plan", self.plan(self.moved)["id"], self.moved)
            self.await_while_running(command, injector.hit)
            (self.new / "second.img").chmod(0)
            injector.disarm()
            self.assertIn("the copy cannot be served", self.finish(command, 1))
        self.assert_served_from(self.data / "second.img")


class Power(LiveTest):
    SIZE = M
    offer, set_path, write_once = Offered.offer, Offered.set_path, Offered.write_once

    def configuration(self):
        return super().configuration().replace("user: daemon\n", "")

    def make_daemon(self):
        for path in self.config.parent.iterdir():
            path.chmod(0o600)
        self.cuts = PowerCuts(self, self.root, ("run", "backups"))
        self.environment = self.cuts.environment()
        super().make_daemon(self.environment)

    def boot(self):
        self.start_daemon()
        for name, lun in self.luns().items():
            if lun["state"] in ("lost_writes", "unconfirmed_flush"):  # the host is listed as a writer until a moment after its flush
                self.text("lun", "recover", name)

    def test_a_cut_at_any_point(self):
        arguments = "--plan", self.plan(self.moved)["id"], self.moved

        def check(ended):
            self.boot()
            self.assert_served_from(self.new / "second.img" if ended else self.stored("second"))
            repeat = self.attempt(*arguments)
            self.assertEqual(repeat.status, 0, repeat.err)
            self.assert_served_from(self.new / "second.img")
        self.cuts.sweep(lambda: self.assertEqual(self.attempt(*arguments).status, 0), check, self.daemon.kill)

    def test_a_write_just_before_the_switch(self):
        self.offer()
        self.set_path("second.img", self.new / "second.img")

        def check(ended):
            self.boot()
            if ended:
                self.assert_served_from(self.new / "second.img")
        self.cuts.sweep(lambda: self.write_once(9), check, self.daemon.kill)


class Faults(LiveTest):
    """After a fault at each system call, the disk has all writes, and a repeat moves it."""
    SIZE, PATHS, PAUSE_S, daemon_may_end, disk_may_fail = M, 1, .02, True, True

    def filters(self):
        return "format: raw"

    def change_a_block(self, host):
        """Unlike an UNMAP, this makes no call that could fail on the old disk."""
        at, data = host.random.randrange(1, self.SIZE // BLOCK) * BLOCK, os.urandom(BLOCK)
        host.does(struct.pack(">BxQIxx", 0x8a, at // 512, BLOCK // 512), data)
        self.expected[at:at + BLOCK] = data
        time.sleep(self.PAUSE_S)

    def try_fault(self, victim, mode, nth):
        injector, path = self.injectors[victim], self.root / f"{victim}-{mode}{nth}/second.img"
        arguments = "--plan", self.plan(f"second={path}")["id"], f"second={path}"
        with self.subTest(case=f"{victim} {mode} {nth}"):
            with self.writing():
                injector.arm(MODES[mode], nth)
                done = self.attempt(*arguments)
                injector.disarm()
                restarts = (victim, mode) == ("daemon", "kill") or nth % 4 == 0 or injector.hit_saved_state()
                if restarts:
                    self.daemon.kill()
                    self.start_daemon()
                flush_failed = self.luns()["second"]["state"] in ("failed", "unconfirmed_flush")
                if flush_failed:  # the fault was in a flush of the disk itself
                    self.assertRegex(injector.hit() if mode != "kill" and not restarts else "fdatasync", "^fdatasync|^sync_file_range")
                    self.text("lun", "recover", "second")
            self.assertTrue(flush_failed or not self.hosts_now[0].met_failure, injector.hit())
            self.assertTrue(self.stored("second").read_bytes() == self.expected, (injector.hit(), done.err))
            with self.writing():
                repeat = self.attempt(*arguments)
                if "the plan is not the one" in repeat.err:
                    repeat = self.attempt("--plan", self.plan(arguments[2])["id"], arguments[2])
            self.assertEqual((repeat.status, self.hosts_now[0].met_failure), (0, False), (injector.hit(), done.err, repeat.err))
            self.assert_served_from(path)
        return bool(injector.hit())

    def test_a_repeat_completes_it(self):
        self.injectors = {"daemon": self.inject_into_daemon(), "command": Injector(self.dir / "faults")}
        self.environment = self.injectors["command"].environment
        sweep("live move", ["command", "daemon"], self.try_fault)


main()
