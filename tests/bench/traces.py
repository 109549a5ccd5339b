# SPDX-License-Identifier: Apache-2.0
"""Recorded and generated loads on modelled arrays, beside the previous release and tgtd. README.md has the method.

    [BENCH_TRACES=FOLDER] tests/commands/run.sh BUILD ../bench/traces Figures[.test_NAME]
    tests/commands/run.sh BUILD ../bench/traces Smoke

BENCH_COMMANDS=20000: of each load. BENCH_TARGETS="new old tgtd tgtd-device". BENCH_LOAD: a part of a generated load's name.
"""
import mmap
import os
import pathlib
import statistics
import struct
import subprocess
import sys
import time

sys.path.append("tests/commands")
import trace_loads  # noqa: E402
from backup_fixture import M, run  # noqa: E402
from busy_drives import Server, Tgtd  # noqa: E402
from command import IQN, ISCSI_PORT, PROGRAMS, TARGET, CommandTest, main  # noqa: E402
from model_drive import Crowd, Load, Model, ModelDrive  # noqa: E402

os.environ.pop("HOLDFAST_NO_READ_CACHE", None)
PREVIOUS_COMMIT, PAGE, BYTES_MAX = "eec9be28", 4096, 1024 * M
FOUR_DISKS = Model(4, 0.004, 150 * 10 ** 6, stripe=256 << 10, ncq=32)
ARRAYS = {"four disks": FOUR_DISKS, "protected cache": FOUR_DISKS._replace(cache=1024)}


def fill(path, size):
    """As replay.c expects it, and past the page cache."""
    with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_DIRECT | os.O_CLOEXEC), "wb", buffering=0) as file, mmap.mmap(-1, M) as chunk:
        for first in range(0, size // PAGE, M // PAGE):
            chunk[:] = b"".join(struct.pack("Q", page << 16) * (PAGE // 8) for page in range(first, first + M // PAGE))
            file.write(chunk)
        os.fsync(file.fileno())


class OnArray:
    """LUN 1 has `size` bytes, and is a file on XFS or the whole array."""
    on_device, size = False, 0

    def paths(self):
        self.drive = ModelDrive(self, "drive", self.size + (0 if self.on_device else 512 * M))
        path = self.drive.device
        if not self.on_device:
            run("mkfs.xfs", "-q", "-K", self.drive.device)
            run("mount", "--mkdir", self.drive.device, self.dir / "data")
            self.addCleanup(run, "umount", "--lazy", self.dir / "data")
            path = self.dir / "data/disk.img"
        fill(path, self.size)
        return [path]

    def requests(self):
        counters = pathlib.Path(f"/sys/class/block/{os.path.basename(self.drive.device)}/stat").read_text().split()
        return int(counters[0]) + int(counters[4])

    def replay(self, machines):
        """Returns the seconds, and the array's reads and writes."""
        self.set_speed(self.store)
        before, processes = self.requests(), []
        for number, machine in enumerate(machines):
            path = self.dir / f"commands-{number}"
            path.write_text("".join(f"{kind} {offset} {length}\n" for kind, offset, length in machine.commands))
            command = PROGRAMS / "tests/bench/replay", ISCSI_PORT, TARGET, f"{IQN}:h{number}", str(machine.depth), str(self.size)
            with open(path, "rb") as commands:
                processes.append(self.enterContext(subprocess.Popen(command, stdin=commands, stdout=subprocess.PIPE)))
        times = [process.communicate()[0] for process in processes]
        self.assertEqual({process.returncode for process in processes}, {0})
        return max(map(float, times)), self.requests() - before


class Holdfast(OnArray, Server):
    LUN_KEYS = ""


class BufferedTgtd(OnArray, Tgtd):
    ENGINE = "rdwr"


def make_server(target, array, size):
    if target.startswith("tgtd"):
        server = BufferedTgtd(array)
    else:
        server = Holdfast(array, PROGRAMS if target == "new" else PROGRAMS / f"old-{PREVIOUS_COMMIT}")
    server.on_device = target == "tgtd-device"
    server.size = size
    return server


def measure(target, array, machines):
    size = (max(c.offset + c.length for machine in machines for c in machine.commands) // M + 1) * M
    with make_server(target, array, size) as server:
        return server.replay(machines)


class Figures(CommandTest):
    def setUp(self):
        self.need_mounts()
        self.targets = os.environ.get("BENCH_TARGETS", "new old tgtd tgtd-device").split()
        self.commands = int(os.environ.get("BENCH_COMMANDS", "20000"))
        if "old" in self.targets:
            run("tests/gateways/build_old.sh", PREVIOUS_COMMIT, PROGRAMS / f"old-{PREVIOUS_COMMIT}")

    def table(self, rows):
        """Each cell has seconds, the array's requests, and the first target's speed relative to this one."""
        print(f"\n{'':44}", *(f"{target:>24}" for target in self.targets))
        ratios = []
        for name, array, machines in rows:
            results = [measure(target, ARRAYS[array], machines) for target in self.targets]
            ratios.append([seconds / results[0][0] for seconds, _ in results])
            print(f"{f'{name}; {array}':44}",
                  *(f"{seconds:8.2f} s {requests:6} {ratio:6.2f}" for (seconds, requests), ratio in zip(results, ratios[-1])), flush=True)
        print(f"{'geometric mean':44}", *(f"{statistics.geometric_mean(column):24.2f}" for column in zip(*ratios)))

    def traces(self):
        if "BENCH_TRACES" not in os.environ:
            print(f"SKIP {self.id()}: BENCH_TRACES names no folder with traces")
            self.skipTest("no traces")
        traces = list(trace_loads.recorded(pathlib.Path(os.environ["BENCH_TRACES"]), self.commands, BYTES_MAX))
        self.assertTrue(traces, "expected files NAME.vscsi or NAME.trace, or the same with .zst")
        return traces

    def test_recorded(self):
        self.table((name, array, machines) for name, machines in self.traces() for array in ARRAYS)

    def test_with_flushes(self):
        self.table((f"{name} with flushes", "four disks", trace_loads.with_flushes(machines)) for name, machines in self.traces()[:1])

    def test_together(self):
        machines = trace_loads.side_by_side(machine for _, machines in self.traces() for machine in machines)
        self.table([("all traces at once", "protected cache", list(machines))])

    def test_generated(self):
        loads = trace_loads.generated(self.commands)
        self.table((name, "four disks", machines) for name, machines in loads if os.environ.get("BENCH_LOAD", "") in name)

    def test_hits_beside_a_saturated_array(self):
        """Repeated reads of one page would count as heartbeats."""
        reads = [trace_loads.Command("R", offset, 2 * PAGE) for offset in range(BYTES_MAX, BYTES_MAX + 64 * M, M)]
        for target in self.targets[:2]:
            with make_server(target, FOUR_DISKS, BYTES_MAX + 64 * M) as server:
                server.replay([trace_loads.Machine(1, reads * 3)])
                Crowd(server, BYTES_MAX, Load(8, percent_writes=0))
                time.sleep(5)
                seconds, _ = server.replay([trace_loads.Machine(1, reads * 2)])
                print(f"{target}: a repeated read takes {1000 * seconds / len(reads) / 2:.2f} ms beside 8 hosts with 32 reads each")


class Smoke(CommandTest):
    def setUp(self):
        self.need_mounts()
        self.make_directory()

    def test_a_recorded_trace(self):
        (self.dir / "a.trace").write_text("".join(f"0 {i % 3} {i * 60 + 63} {8 + i % 9} {int(i % 4 != 0)}\n" for i in range(100)) * 2)
        (name, machines), = trace_loads.recorded(self.dir, 200, 64 * M)
        self.assertEqual((name, len(machines[0].commands)), ("a", 200))
        for target in "new", "tgtd-device":
            self.assertGreater(measure(target, FOUR_DISKS, trace_loads.with_flushes(machines))[1], 0)

    def test_repeated_reads_need_few_requests(self):
        commands = [trace_loads.Command("R", offset, 2 * PAGE) for offset in range(0, 64 * M, M)] * 20
        self.assertLess(measure("new", FOUR_DISKS, [trace_loads.Machine(2, commands)])[1], len(commands) // 2)


if __name__ == "__main__":
    main()
