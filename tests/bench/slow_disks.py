# SPDX-License-Identifier: Apache-2.0
"""Backups and trims on models of slow disks (slowdisk.c), beside the same figures of 0.7.0. README.md has the method.

    tests/commands/run.sh BUILD ../bench/slow_disks Figures[.test_NAME]
    tests/commands/run.sh BUILD ../bench/slow_disks Smoke        each row runs, at a small size and without 0.7.0

BENCH_OLD: a directory with the holdfastd and holdfast to compare with. Without it, 0.7.0 is built from the history.
"""
import concurrent.futures
import contextlib
import json
import math
import os
import pathlib
import struct
import subprocess
import sys
import time

sys.path.append("tests/commands")
import nexus  # noqa: E402
from backup_fixture import BLOCK, M, run  # noqa: E402
from command import HANG_S, IQN, ISCSI_PORT, PROGRAMS, TARGET, CommandTest, main, soon  # noqa: E402
from model_drive import AT_ONCE, Model, ModelDrive  # noqa: E402
from reference_host import RESPONSE, unmap  # noqa: E402

G, VOLUME, BUSY, OLD_COMMIT = 1024 * M, 10 ** 13, 0x08, "013c3f99"
ARRAY, ONE_DISK, DISTANT = Model(12, 0.006, 150 * M), Model(1, 0.005, 150 * M), Model(256, 0.020, 0)
# Long transfers run on disks that are so many times slower, so that the time is spent waiting even on a busy machine.
SLOWDOWN = int(os.getenv("BENCH_SLOWDOWN", "8"))
WRITES = "-r0", "-b8K", "--fua"


def slowed(model, factor):
    return model._replace(latency=model.latency * factor, bytes_per_s=model.bytes_per_s // factor)


def seconds(action, *arguments):
    began = time.monotonic()
    action(*arguments)
    return time.monotonic() - began


class Server(CommandTest):
    """A context manager. The LUN `disk` is a full device, or with `file_size` a file on XFS. Its disks begin without a delay."""

    def __init__(self, programs, size, file_size=0):
        super().__init__()
        self.DAEMON, self.CLI = programs / "holdfastd", programs / "holdfast"
        self.size, self.file_size, self.drives, self.seed = size, file_size, [], 0

    def __enter__(self):
        try:
            self.setUp()
        except BaseException:
            self.doCleanups()
            raise
        return self

    def __exit__(self, *_):
        assert self.doCleanups()

    def configuration(self):
        if self.file_size:
            self.file_system("data")
            with open(self.dir / "data/disk.img", "wb") as file:
                file.writelines(b"d" * M for _ in range(self.size // M))
                file.truncate(self.file_size)
                os.fsync(file.fileno())
            keys = f"path: {self.dir}/data/disk.img"
        else:
            (self.dir / "data").mkdir()
            keys = f"path: {self.device('disk', self.size, full=True)}"
        text = super().configuration().replace(f"path: {self.dir}/disk.img, size: 1M", keys)
        return f"data_dir: {self.dir}/data\n" + text.replace("buffers: 128M, ", "").replace("hosts: [a]", "hosts: [a, b]")

    def make_daemon(self, environment=()):
        super().make_daemon([f"PATH={self.CLI.parent}:{os.environ['PATH']}"])

    def device(self, name, size, full=False):
        self.drives.append(ModelDrive(self, name, size, full))
        return self.drives[-1].device

    def file_system(self, name):
        device = self.device(name, 4 * G)
        run("mkfs.xfs", "-qfK", device)
        (self.dir / name).mkdir()
        run("mount", device, self.dir / name)
        self.addCleanup(run, "umount", self.dir / name)

    def set_speed(self, model, pause=0):
        for drive in self.drives:
            drive.set_speed(model, pause)

    def add_job(self):
        self.text("backup", "add", "job", "luns=disk", f"to={self.dir}/backups", "manual=on", "keep_last=9")

    def command(self, *arguments):
        """It may take longer than a test's."""
        return subprocess.run([self.CLI, "--socket", self.socket, *arguments], capture_output=True, text=True, check=False)

    def must(self, *arguments):
        done = self.command(*arguments)
        self.assertEqual(done.returncode, 0, done.stderr)

    def commands_done(self):
        return sum(self.luns()["disk"]["counters"][kind]["ios"] for kind in ("read", "write"))

    @contextlib.contextmanager
    def running(self, *options):
        """Yields a dictionary, which gets the results of hf-bench. Two can run at a time."""
        self.seed += 1
        result, before, host = {}, self.commands_done(), f"{IQN}:{'ab'[self.seed % 2]}"
        with subprocess.Popen([PROGRAMS / "tests/bench/hf-bench", "-t", TARGET, "-p", ISCSI_PORT, f"--initiator={host}", f"-R{self.size}",
                               "-w0", "-T3600", f"--seed={self.seed}", "--json", *options], stdout=subprocess.PIPE) as bench:
            try:
                soon(lambda: self.commands_done() > before or time.sleep(0.05))
                yield result
            finally:
                if not any(option.startswith(("-c", "-T")) for option in options):
                    bench.terminate()
            result.update(json.loads(bench.communicate(timeout=5 * HANG_S)[0]))

    def load(self, *options):
        with self.running(*options) as result:
            pass
        return result

    def session(self):
        session = nexus.Session(int(ISCSI_PORT), TARGET, f"{IQN}:a", 1)
        self.addCleanup(session.s.close)
        while nexus.ask(session, 0, "00" * 6, True).startswith("6/"):
            pass
        return session

    def discard(self, offsets, length, depth):
        """Repeats commands after BUSY. Returns the seconds of the slowest with its repeats."""
        session, todo, pending, longest = self.session(), [(offset, None) for offset in reversed(offsets)], {}, 0
        while todo or pending:
            while todo and len(pending) < depth:
                offset, since = todo.pop()
                pending[session.itt] = offset, since or time.monotonic()
                command = unmap(None, [(offset, length)])
                session.send(0, command.cdb, command.data)
            header, _ = session.receive()
            self.assertIn((header[0], header[3]), [(RESPONSE, 0), (RESPONSE, BUSY)])
            tag, statsn = struct.unpack_from(">I4xI", header, 16)
            session.statsn, (offset, since) = statsn + 1, pending.pop(tag)
            longest = max(longest, time.monotonic() - since)
            todo += [(offset, since)] if header[3] == BUSY else []
        return longest

    @contextlib.contextmanager
    def snapshot(self):
        """That of a backup which has read nothing yet. Yields a function that says whether it is still intact."""
        name = f"s{self.seed}"
        self.text("snapshot", "create", "--temporary", "disk", name)
        yield lambda: self.request(cmd="snapshot list", lun="disk")["luns"][0]["snapshots"][-1]["state"] == "complete"
        self.text("snapshot", "delete", f"disk@{name}")


class Figures(CommandTest):
    """The function of each test yields names and values."""
    SHRINK = 1  # divides the sizes

    def lasting(self, duration):
        """The option of hf-bench for so many seconds."""
        return f"-T{duration}"

    def setUp(self):
        self.need_mounts()
        self.old = pathlib.Path(os.getenv("BENCH_OLD") or PROGRAMS / f"old-{OLD_COMMIT}").resolve()
        if not os.getenv("BENCH_OLD"):
            run("tests/gateways/build_old.sh", OLD_COMMIT, self.old)

    def compare(self, measure, *sizes):
        results = []
        for programs in self.old, PROGRAMS:
            with Server(programs, *sizes) as server:
                results.append(dict(measure(server)))
                server.set_speed(AT_ONCE)
        print(f"\n{'':72} {'old':>8} {'new':>8} {'new/old':>8}")
        for name, new in results[1].items():
            old = results[0][name]
            if isinstance(new, bool):
                print(f"{name:72} {'yes' if old else 'no':>8} {'yes' if new else 'no':>8}", flush=True)
                with self.subTest(name):
                    self.assertTrue(new)
            else:
                print(f"{name:72} {old:8.2f} {new:8.2f} {new / old:8.2f}", flush=True)

    def test_hours(self):
        def measure(s):
            def hours(*command, fixed=0, scale=1):
                return (seconds(s.must, *command) - fixed) / SLOWDOWN * VOLUME / s.size * scale / 3600

            s.file_system("backups")
            s.add_job()
            s.set_speed(slowed(ARRAY, SLOWDOWN))
            first = seconds(s.must, "backup", "run", "job")
            fixed = seconds(s.must, "backup", "run", "job")
            yield "array, hours for 10 TB: full backup", (first - fixed) / SLOWDOWN * VOLUME / s.size / 3600
            s.set_speed(AT_ONCE)
            session = s.session()
            for offset in range(0, s.size, 8 * BLOCK):
                session.send(0, struct.pack(">BxQI2x", 0x8a, offset // 512, 8), b"n" * 4096)
                self.assertEqual(session.status(), 0)
            nexus.logout(session)
            s.set_speed(slowed(ARRAY, SLOWDOWN))
            yield "array, hours for 10 TB: backup of 3 %, scattered", hours("backup", "run", "job", fixed=fixed, scale=0.03 * 8)
            oldest = "disk@" + s.json("backup", "list", "job")["versions"][0]["name"]
            yield "array, hours for 10 TB: verification", hours("backup", "verify", "job", oldest)
            run("sync", "--file-system", s.dir / "backups")
            for path in s.dir.glob("backups/disk/*.qcow2"):
                run("dd", f"if={path}", "iflag=nocache", "count=0", "status=none")
            yield "array, hours for 10 TB: restore to a new LUN", hours("backup", "restore", "--force", "job", oldest, "copy")
            s.text("lun", "offline", "--force", "disk")
            yield "array, hours for 10 TB: restore in place", hours("backup", "restore", "--force", "--no-snapshot", "job", oldest)

        self.compare(measure, 256 * M // self.SHRINK, 256 * M // self.SHRINK)

    def test_first_writes(self):
        def measure(s):
            for name, model, load in (("disk of 20 ms, first writes at depth 32", DISTANT, ["-q32"]),
                                      ("disk of 20 ms, sequential ones at depth 4", DISTANT, ["-q4", "-b64K", "-s"]),
                                      ("array, first writes at depth 32", ARRAY, ["-q32"])):
                s.set_speed(model)
                usual = s.load(*WRITES, *load, self.lasting(2))["iops"]
                with s.snapshot():
                    first = s.load(*WRITES, *load, "-w1", self.lasting(3))["iops"]
                yield f"{name}: share of the usual IOPS", first / usual
            with s.snapshot() as intact:
                s.load(*WRITES, "-q128", "-n64", f"-c{8192 // self.SHRINK}")
                yield "array, 8,192 queued first writes: the backup succeeds", intact()

        self.compare(measure, 8 * G)

    def test_one_disk(self):
        def measure(s):
            s.set_speed(ONE_DISK)
            with s.snapshot(), s.running(*WRITES, "-q32"):
                yield "one disk, reads beside first writes at depth 32: p99 in ms", s.load("-b8K", self.lasting(8))["p99"] / 1000
            s.add_job()
            usual = s.load("-b8K", self.lasting(2))["iops"]
            with s.running("-b8K") as reads:
                took = seconds(s.must, "backup", "run", "job")
            yield "one disk, reads beside a full backup: share of the usual IOPS", reads["iops"] / usual
            yield "one disk, reads beside a full backup: p99 in ms", reads["p99"] / 1000
            yield "one disk, that backup: MiB/s", s.size / M / took

        self.compare(measure, 512 * M // self.SHRINK)

    def test_pause(self):
        def measure(s):
            s.set_speed(ARRAY)
            with s.snapshot() as intact, s.running(*WRITES, "-q8"):
                s.set_speed(ARRAY, pause=3.5)
                time.sleep(4)
                yield "array that pauses for 3.5 s: the backup succeeds", intact()

        self.compare(measure, 256 * M // self.SHRINK, 256 * M // self.SHRINK)

    def test_retrim(self):
        def measure(s):
            s.set_speed(DISTANT)
            load, offsets = ("-b8K", "-r70", "-q8"), range(G, 33 * G, 256 * M)
            usual = s.load(*load, self.lasting(2))["iops"]
            rounds, began = 0, time.monotonic()
            with s.running(*load) as beside:
                while time.monotonic() < began + 3:
                    s.discard(offsets, offsets.step, 1)
                    rounds += 1
            yield "disk of 20 ms, UNMAP of holes: seconds for 1 TiB", (time.monotonic() - began) / rounds * 32
            yield "a VM beside it: share of the usual IOPS", beside["iops"] / usual

        self.compare(measure, 64 * M // self.SHRINK, 33 * G)

    def test_discard(self):
        """UNMAPs are as much shorter than 256 MiB as the disk is slower."""
        length = 256 * M // SLOWDOWN // self.SHRINK

        def measure(s):
            s.add_job()
            s.set_speed(slowed(Model(1, 0, 150 * M), SLOWDOWN))
            with concurrent.futures.ThreadPoolExecutor() as pool:
                backup = pool.submit(s.command, "backup", "run", "job")
                soon(lambda: any(s.dir.glob("backups/disk/*.qcow2")) or time.sleep(0.05))
                longest = s.discard(range(0, s.size, length), length, 32)
                s.set_speed(AT_ONCE)
                yield "disk of 150 MiB/s, discard at depth 32: the first backup succeeds", not backup.result().returncode
            yield "its slowest UNMAP: seconds", longest

        self.compare(measure, 40 * length)


class Smoke(Figures):
    SHRINK = 32

    def setUp(self):
        self.need_mounts()

    def lasting(self, duration):
        """A count, because no command might end within a time on a busy machine."""
        return "-c32"

    def compare(self, measure, *sizes):
        with Server(PROGRAMS, *sizes) as server:
            rows = dict(measure(server))
            server.set_speed(AT_ONCE)
        self.assertEqual({math.isfinite(value) for value in rows.values()}, {True}, rows)


main()
