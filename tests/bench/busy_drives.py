# SPDX-License-Identifier: Apache-2.0
"""A quiet host, a fence and an upgrade on a saturated drive, and its throughput, beside 0.8.0 and tgtd. README.md has the method.

    tests/commands/run.sh BUILD ../bench/busy_drives Figures[.test_NAME]
    tests/commands/run.sh BUILD ../bench/busy_drives Smoke       each modelled row runs, briefly and on this build alone

BENCH_OLD: a directory with the holdfastd and holdfast to compare with. Without it, 0.8.0 is built from the history.
BENCH_TARGETS="old tgtd new". BENCH_SECONDS=15: of each measurement, after a warm-up of the same length.
"""
import contextlib
import dataclasses
import math
import os
import pathlib
import shutil
import statistics
import struct
import subprocess
import sys
import time

sys.path.append("tests/commands")
import nexus  # noqa: E402
from backup_fixture import M, run  # noqa: E402
from command import IQN, ISCSI_PORT, PROGRAMS, TARGET, CommandTest, main, soon  # noqa: E402
from model_drive import AT_ONCE, Crowd, Load, Model, ModelDrive  # noqa: E402

OLD_COMMIT, SIZE, HOSTS_MAX = "218a92e6", 1024 * M, 64
GOOD, CHECK_CONDITION = 0, 2
REGISTER, RESERVE, PREEMPT, REGISTRANTS_ONLY, OWN_KEY = 6, 1, 4, 5, "1000"
ONE_DISK = Model(1, 0.005, 180 * 10 ** 6)
TWELVE_DISKS = Model(12, 0.006, 16 * 10 ** 6)
RAID = TWELVE_DISKS._replace(stripe=M, ncq=32)
DISTANT = Model(128, 0.150, 0)
REAL_DISK, CEPH = "the real disk", "Ceph"


def seconds(action, *arguments):
    began = time.monotonic()
    action(*arguments)
    return time.monotonic() - began


class Server(CommandTest):
    """Holdfast with the LUNs 1 and 2 on one store, which is a Model, REAL_DISK or CEPH. A context manager."""
    LUN_KEYS = ", direct: on"

    def __init__(self, store, programs=PROGRAMS):
        super().__init__()
        self.DAEMON, self.CLI = programs / "holdfastd", programs / "holdfast"
        self.store, self.drive = store, None

    def __enter__(self):
        try:
            self.setUp()
        except BaseException:
            self.doCleanups()
            raise
        return self

    def __exit__(self, *_):
        self.set_speed(AT_ONCE)
        assert self.doCleanups()

    def set_speed(self, model):
        if self.drive:
            self.drive.set_speed(model)

    def paths(self):
        """Two partitions of a modelled drive, or two files."""
        if self.store == REAL_DISK:
            for name in "12":
                run("dd", "if=/dev/zero", f"of={self.dir}/{name}.img", "bs=4M", f"count={SIZE // M // 4}", "oflag=direct", "status=none")
            return [f"{self.dir}/{name}.img" for name in "12"]
        self.drive = ModelDrive(self, "drive", 2 * SIZE + 12 * M)
        return [self.drive.partition(number, 12 * M + (number - 1) * SIZE, SIZE) for number in (1, 2)]

    def start_ceph(self):
        script = '. tests/rbd/ceph.sh; trap ceph_down EXIT; ceph_up "$1" "$2" >&2 && echo "$ceph_conf" && read -r'
        port = next(port for port in os.environ["HF_PORTS"].split() if port != ISCSI_PORT)
        ceph = self.enterContext(subprocess.Popen(["bash", "-c", script, "ceph", self.dir / "ceph", port], text=True,
                                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        return ceph.stdout.readline().strip()

    def configuration(self):
        if self.store == CEPH:
            conf = self.start_ceph()
            stores = [f"backend: rbd, image: disk{number}, user: holdfast, ceph_conf: {conf}, size: {SIZE // M}M" for number in (1, 2)]
        else:
            stores = [f"path: {path}{self.LUN_KEYS}" for path in self.paths()]
        names = [f"h{number}" for number in range(HOSTS_MAX + 1)]
        hosts = ", ".join(f'{{name: {name}, initiators: ["{IQN}:{name}"]}}' for name in names)
        luns = ", ".join(f"{{lun: {number}, name: disk{number}, {store}}}" for number, store in enumerate(stores, 1))
        return f"""\
state_dir: {self.dir}/state
control: {self.socket}
portals: [{{name: net, listen: "127.0.0.1:{ISCSI_PORT}"}}]
limits: {{nop_interval: 3600}}
hosts: [{hosts}]
targets: [{{name: {TARGET}, hosts: [{", ".join(names)}], luns: [{luns}]}}]
"""

    def make_daemon(self, environment=()):
        super().make_daemon([f"PATH={self.CLI.parent}:{os.environ['PATH']}"])

    def log_in(self):
        return nexus.Session(int(ISCSI_PORT), TARGET, f"{IQN}:h0", 1)

    def upgrade_figures(self, crowd):
        logins = crowd.total("logins")
        yield "an upgrade's pause, s", crowd.longest_pause(lambda: self.text("upgrade"))
        yield "sessions closed by it", crowd.total("logins") - logins


class Tgtd(Server):
    ENGINE = "aio"

    def setUp(self):
        self.make_directory()
        paths = self.paths()
        control = str(int(ISCSI_PORT) % 32768)
        admin = ["tgtadm", "-C", control, "--lld", "iscsi", "--tid", "1"]
        os.makedirs("/var/run/tgtd", exist_ok=True)
        daemon = self.enterContext(subprocess.Popen(["tgtd", "-f", "-C", control, "--iscsi", f"portal=127.0.0.1:{ISCSI_PORT}"],
                                                    stderr=subprocess.DEVNULL))
        self.addCleanup(daemon.kill)
        create = [*admin, "--op", "new", "--mode", "target", "-T", TARGET]
        soon(lambda: subprocess.run(create, capture_output=True, check=False).returncode == 0)
        for number, path in enumerate(paths, 1):
            run(*admin, "--op", "new", "--mode", "logicalunit", "--lun", str(number), "-b", path, "--bstype", self.ENGINE)
        for key, value in ("MaxRecvDataSegmentLength", 262144), ("MaxXmitDataSegmentLength", 262144), ("MaxBurstLength", M):
            run(*admin, "--op", "update", "--mode", "target", "-n", key, "-v", str(value))
        run(*admin, "--op", "bind", "--mode", "target", "-I", "ALL")

    def log_in(self):
        """tgtd has offers of its own, so the login takes another request."""
        session = super().log_in()
        session.ask(1, 0x87, {})
        return session

    def upgrade_figures(self, crowd):
        return ()


class Move(Server):
    """LUN 1 is full of data, and can move to `destination`, which is on a second drive of the same model."""
    SIZE, drives = 128 * M, ()

    def paths(self):
        self.drives = [ModelDrive(self, name, 2 * self.SIZE + 12 * M, full=name == "old") for name in ("old", "new")]
        self.destination = self.drives[1].partition(1, 12 * M, self.SIZE)
        return [self.drives[0].partition(1, 12 * M, self.SIZE)]

    def set_speed(self, model):
        for drive in self.drives:
            drive.set_speed(model)

    def figures(self, load, duration):
        """The hosts' commands are counted from the start of the command to its end."""
        def commands_per_s(action, *arguments):
            before = crowd.total("commands")
            took = seconds(action, *arguments)
            return (crowd.total("commands") - before) / took, took

        def move():
            result["IOPS during the move"], took = commands_per_s(self.text, *line, "--plan", plan)
            result["the copy, MB/s"] = self.SIZE / took / 1e6
        line = "storage", "replace", f"disk1={self.destination}", "disk1=overwrite"
        soon(lambda: self.json("status")["config_copy"]["current"])
        plan = self.json(*line, "--dry-run")["id"]
        self.set_speed(self.store)
        crowd = Crowd(self, self.SIZE, load)
        time.sleep(duration)
        result = {"IOPS before": commands_per_s(time.sleep, duration)[0]}
        result["longest pause before, s"] = crowd.longest_pause(lambda: time.sleep(duration))
        result["longest pause of the move, s"] = crowd.longest_pause(move)
        result["share of the IOPS, %"] = 100 * result["IOPS during the move"] / result["IOPS before"]
        self.assertEqual((crowd.total("errors"), crowd.total("logins")), (0, load.hosts))
        self.assertEqual(self.luns()["disk1"]["backing_store"], str(self.destination))
        return result


class QuietHost:
    """It holds the reservation of LUN 1."""

    def __init__(self, server):
        self.session = server.log_in()
        server.addCleanup(self.session.s.close)
        self.command(*nexus.pr_out(REGISTER, 0, "0", OWN_KEY))
        self.command(*nexus.pr_out(RESERVE, REGISTRANTS_ONLY, OWN_KEY, "0"))

    def command(self, cdb, data):
        """Repeats it after a unit attention."""
        for _ in range(8):
            self.session.send(1, cdb, data)
            if (status := self.session.status()) != CHECK_CONDITION:
                break
        assert status == GOOD, status

    def write(self):
        self.command(struct.pack(">BxQI2x", 0x8a, SIZE // 512 - 8, 8), b"q" * 4096)

    def preempt(self, key):
        self.command(*nexus.pr_out(PREEMPT, REGISTRANTS_ONLY, OWN_KEY, str(key)))


class Figures(CommandTest):
    SECONDS = float(os.getenv("BENCH_SECONDS", "15"))

    def setUp(self):
        self.need_mounts()
        self.targets = os.getenv("BENCH_TARGETS", "old tgtd new").split()
        self.old = pathlib.Path(os.getenv("BENCH_OLD") or PROGRAMS / f"old-{OLD_COMMIT}").resolve()
        if "old" in self.targets and not os.getenv("BENCH_OLD"):
            run("tests/gateways/build_old.sh", OLD_COMMIT, self.old)

    def need(self, program):
        if not shutil.which(program):
            print(f"SKIP {self.id()}: needs {program}")
            self.skipTest(program)

    def measure(self, server, loads, deadlines):
        """Yields names and values."""
        quiet = QuietHost(server)
        server.set_speed(server.store)
        crowd = Crowd(server, SIZE - M, *loads)
        time.sleep(self.SECONDS)
        began, before, waits = time.monotonic(), crowd.total("bytes"), []
        while not waits or time.monotonic() < began + self.SECONDS:
            waits.append(seconds(quiet.write))
            time.sleep(min(0.5, self.SECONDS))
        yield "MB/s", (crowd.total("bytes") - before) / (time.monotonic() - began) / 1e6
        yield "a quiet host's write: median, s", statistics.median(waits)
        yield "a quiet host's write: longest, s", max(waits)
        if deadlines:
            yield "PREEMPT: longest of 3, s", max(seconds(quiet.preempt, key) for key in (1, 2, 3))
            yield from server.upgrade_figures(crowd)
        self.assertEqual(crowd.total("errors"), 0)

    def compare(self, store, *loads, deadlines=False, without=()):
        servers = {"old": lambda: Server(store, self.old), "tgtd": lambda: Tgtd(store), "new": lambda: Server(store)}
        results = {}
        for target in self.targets:
            if target in without:
                continue
            if target == "tgtd":
                self.need("tgtd")
            with servers[target]() as server:
                results[target] = dict(self.measure(server, loads, deadlines))
        self.report(results)

    def report(self, results):
        lines = [f"\n{self._testMethodName.removeprefix('test_'):40}" + "".join(f"{target:>9}" for target in results) + "  new/old"]
        for name in dict.fromkeys(name for result in results.values() for name in result):
            line = f"  {name:38}" + "".join(f"{result[name]:9.3f}" if name in result else " " * 9 for result in results.values())
            with contextlib.suppress(KeyError, ZeroDivisionError):
                line += f"{results['new'][name] / results['old'][name]:9.2f}"
            lines.append(line)
        print("\n".join(lines), flush=True)

    def test_one_disk(self):
        self.compare(ONE_DISK, Load(64), deadlines=True)

    def test_twelve_disks(self):
        self.compare(TWELVE_DISKS, Load(16, size=M), deadlines=True)

    def test_ncq(self):
        self.compare(ONE_DISK._replace(ncq=32), Load(8))

    def test_striping(self):
        self.compare(RAID, Load(16, size=8192, percent_writes=30))

    def test_cache_hits(self):
        self.compare(ONE_DISK._replace(hit_percent=80), Load(8, percent_writes=0))

    def test_controller_cache(self):
        self.compare(RAID._replace(cache=2048), Load(16, size=8192, percent_writes=70))

    def test_flushes(self):
        """tgtd's aio ignores FUA."""
        self.compare(TWELVE_DISKS._replace(flush=0.03), Load(16, fua=True), without=["tgtd"])

    def test_streams(self):
        self.compare(ONE_DISK._replace(ncq=32), Load(4, size=256 << 10, percent_writes=0, sequential=True))

    def test_long_beside_short(self):
        self.compare(TWELVE_DISKS, Load(4, size=M), Load(4, depth=1, percent_writes=0))

    def test_distant_store(self):
        self.compare(DISTANT, Load(4, percent_writes=70))

    def test_two_luns(self):
        self.compare(ONE_DISK, Load(8), Load(8, lun=2))

    def move(self, store, load):
        """Only this build moves a disk that is served."""
        with Move(store) as server:
            self.report({"new": server.figures(load, self.SECONDS)})

    def test_move_busy_array(self):
        self.move(RAID, Load(16, size=8192, percent_writes=30))

    def test_move_quiet_array(self):
        self.move(RAID, Load(4, depth=1, size=8192, percent_writes=70))

    def test_move_one_disk(self):
        self.move(ONE_DISK, Load(2, depth=1, size=8192, percent_writes=30))

    def test_move_busy_disk(self):
        self.move(ONE_DISK, Load(8, size=8192, percent_writes=30))

    def test_real_disk(self):
        self.compare(REAL_DISK, Load(16, size=M), deadlines=True)

    def test_ceph(self):
        """Debian's tgtd has no backend for Ceph."""
        self.need("ceph-osd")
        self.compare(CEPH, Load(16, size=64 << 10), deadlines=True, without=["tgtd"])


class Smoke(Figures):
    SECONDS = 0.05
    test_real_disk = test_ceph = test_move_busy_array = test_move_quiet_array = test_move_busy_disk = None

    def setUp(self):
        self.need_mounts()
        self.targets = ["new"]

    def compare(self, store, *loads, **options):
        super().compare(store, *(dataclasses.replace(load, hosts=4, depth=2) for load in loads), **options)

    def report(self, results):
        self.assertEqual({math.isfinite(value) for value in results["new"].values()}, {True}, results)


if __name__ == "__main__":
    main()
