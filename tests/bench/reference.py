# SPDX-License-Identifier: Apache-2.0
"""The speed of the reference server (reference_fixture.py) in each state of a disk, relative to a filled file. Fails if an aim is missed.

    tests/commands/run.sh BUILD ../bench/reference Figures|Smoke

BENCH_HOLDFASTD="new=build/holdfastd old=DIR/holdfastd" compares builds; `holdfast` must be beside each, and the aim is for the first.
In each of BENCH_REPEAT (3) rounds, each build gets a new server. A ratio is the median of the rounds' ratios.

A row is a fixed number of commands, so that the share of first writes does not depend on the speed. Only those of backups last as long
as the incremental run. All 16 paths have queue depth 2.
"""
import contextlib
import json
import os
import pathlib
import shutil
import statistics
import subprocess
import sys

sys.path.append("tests/commands")
from backup_fixture import M, run  # noqa: E402
from command import HANG_S, PROGRAMS, CommandTest, main, soon  # noqa: E402
from init_fixture import DATA  # noqa: E402
from reference_fixture import ReferenceServer  # noqa: E402
from reference_host import NETWORKS  # noqa: E402

# The options of hf-bench, and the commands for each MiB of the disk. The mix then writes a third of the disk's size, the other a ninth.
MIX, WRITES = "VM mix", "8 KiB writes"
LOADS = {MIX: (["-r70", "-b8K-64K", "--align", "8K"], 32), WRITES: (["-r0", "-b8K"], 14)}
FILLED, LARGE_BACKUP, BACKUP, BACKUP_AIM = "filled file", "backup of 80 % of the disk", "backup of 10 % of the disk", 0.8


class Server(ReferenceServer):
    def __init__(self, programs, size, drives):
        """drives: the directory for the loop devices' files, which later servers use again. None: they are in memory."""
        super().__init__(programs)
        self.SIZES, self.drives, self.seed, self.rows = dict.fromkeys(self.SIZES, size), drives, 0, {}

    def make_devices(self, **sizes):
        """Their files are written in full, or the file system below would add its own cost to first writes."""
        if not self.drives:
            return super().make_devices(**sizes)
        for name, size in sizes.items():
            if not (self.drives / name).exists():
                run("dd", "if=/dev/zero", f"of={self.drives / name}", "bs=4M", f"count={size // (4 * M)}", "oflag=direct", "status=none")
        return [self.loop_device("--direct-io=on", self.drives / name) for name in sizes]

    def reads(self, disk):
        return self.luns()[disk.name]["counters"]["read"]["ios"]

    def load(self, name, disk, during=None, divisor=1):
        """hf-bench takes over the hosts' sessions, with their registrations, and ends them."""
        options, per_mib = LOADS[name]
        paths = [host.paths.pop((DATA, network)) for host in self.cluster for network in NETWORKS]
        self.seed += 1
        reads = self.reads(disk)
        with contextlib.ExitStack() as stack:
            fds = [stack.enter_context(path.detach()).fileno() for path in paths]
            bench = stack.enter_context(subprocess.Popen(
                [PROGRAMS / "tests/bench/hf-bench", *options, "--fua", "-q2", f"-l{disk.lun}", "-w0", "-T3600", f"--seed={self.seed}",
                 f"-P{self.daemon.process.pid}", "--json", *([] if during else [f"-c{per_mib * disk.size // M // divisor}"]),
                 *(f"{fd}:{path.cmdsn}:{path.statsn}" for fd, path in zip(fds, paths))], pass_fds=fds, stdout=subprocess.PIPE))
            stack.callback(bench.kill)
            if during:
                soon(lambda: self.reads(disk) > reads)
                during()
                bench.terminate()
            output = bench.communicate(timeout=HANG_S)[0]
        self.assertEqual(bench.returncode, 0)
        for host in self.cluster:
            host.log_in()
        return json.loads(output)

    def row(self, name, state, disk, during=None):
        run("sync", "--file-system", self.dir / "data", self.dir)
        self.rows[name, state] = self.load(name, disk, during)

    @contextlib.contextmanager
    def new_disk(self, *keys):
        free = shutil.disk_usage(self.dir / "data").free
        self.text("lun", "add", DATA, "new", f"size={self.SIZES['thin']}", *keys)
        disk = self.add_to_cluster("new")
        yield disk
        for host in self.cluster:
            host.register(disk, on=False)
        self.text("lun", "offline", "--force", "new")
        self.text("lun", "delete", "--force", self.disks.pop("new").name)
        soon(lambda: shutil.disk_usage(self.dir / "data").free > free - 8 * M)  # XFS frees blocks in the background

    def incremental_backup(self):
        csv, = (lun for lun in self.json("backup", "run", "nightly")["luns"] if lun["name"] == "csv")
        self.assertTrue(csv["tracked"] and csv["sent"], csv)

    def measure(self):
        """Snapshots come last, because they leave the file fragmented."""
        csv = self.disks["csv"]
        self.add_backup_job("manual=on", "exclude=volume", "keep_last=4")  # or the small run would merge the large one
        self.text("backup", "run", "nightly")
        for name in WRITES, MIX:
            for state, keys in ("new thin file", []), ("new preallocated file", ["preallocate=on"]):
                with self.new_disk(*keys) as disk:
                    self.row(name, state, disk)
            self.row(name, "block device", self.disks["volume"])
            self.row(name, FILLED, csv)
        self.row(MIX, LARGE_BACKUP, csv, self.incremental_backup)
        self.text("backup", "run", "nightly")
        self.load(MIX, csv, divisor=11)
        self.row(MIX, BACKUP, csv, self.incremental_backup)
        for name in MIX, WRITES:
            self.text("snapshot", "create", "csv", "daily")
            self.row(name, "after a snapshot", csv)
            self.text("snapshot", "delete", "csv@daily")
        self.assertFalse(self.errors)
        return self.rows


def ratios(rounds, row, base_rounds, base_row):
    return [rows[row]["iops"] / base[base_row]["iops"] for rows, base in zip(rounds, base_rounds)]


def print_table(results):
    first = next(iter(results.values()))
    print(f"{'':36} {'build':8} {'IOPS':>7} {'p99 ms':>7} {'CPU us/IO':>9} {'/first':>7} {'/filled':>7}  range")
    for row in sorted(first[0], key=lambda row: (row[0] != MIX, row[1] != FILLED)):
        for build, rounds in results.items():
            iops, p99, cpu = (statistics.median(rows[row][column] for rows in rounds) for column in ("iops", "p99", "cpu"))
            to_first, to_filled = ratios(rounds, row, first, row), ratios(rounds, row, rounds, (row[0], FILLED))
            print(f"{', '.join(row):36} {build:8} {iops:7.0f} {p99 / 1000:7.1f} {cpu:9.1f} {statistics.median(to_first):7.2f} "
                  f"{statistics.median(to_filled):7.2f}  {min(to_filled):.2f} to {max(to_filled):.2f}")


class Bench(CommandTest):
    def setUp(self):
        self.need_mounts()
        self.make_directory()

    def compare(self, builds, repeat, size, drives=None):
        """Returns the rounds of each build."""
        results = {build: [] for build in builds}
        for number in range(repeat):
            for build in reversed(builds) if number % 2 else builds:
                with Server(builds[build], size, drives) as server:
                    results[build].append(server.measure())
        print_table(results)
        return results


class Figures(Bench):
    def test_figures(self):
        words = (word.rpartition("=") for word in os.getenv("BENCH_HOLDFASTD", f"{PROGRAMS}/holdfastd").split())
        builds = {name or "holdfast": pathlib.Path(path).resolve().parent for name, _, path in words}
        results = self.compare(builds, int(os.getenv("BENCH_REPEAT", "3")), 512 * M, self.dir)
        first = next(iter(results.values()))
        self.assertGreaterEqual(statistics.median(ratios(first, (MIX, BACKUP), first, (MIX, FILLED))), BACKUP_AIM, f"{MIX}, {BACKUP}")


class Smoke(Bench):
    def test_each_row_runs(self):
        for rows, in self.compare({"one": PROGRAMS, "other": PROGRAMS}, 1, 8 * M).values():
            for state in LARGE_BACKUP, BACKUP:
                self.assertGreater(rows.pop((MIX, state))["ios"], 0)
            self.assertEqual({row: result["ios"] for row, result in rows.items()}, {row: 8 * LOADS[row[0]][1] for row in rows})


main()
