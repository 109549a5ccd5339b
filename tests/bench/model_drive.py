# SPDX-License-Identifier: Apache-2.0
"""A modelled drive (slowdisk.c) as a loop device, and a crowd of hosts (crowd.c). Both end with the CommandTest that they are given."""
import collections
import dataclasses
import mmap
import os
import pathlib
import stat
import struct
import subprocess
import time

import loop
from backup_fixture import M, run
from command import IQN, ISCSI_PORT, PROGRAMS, TARGET, soon

READAHEAD = 128 << 10  # that of most disks; for loop devices it depends on the kernel

# The members of slowdisk.c's struct control, with times in seconds.
Model = collections.namedtuple("Model", "disks latency bytes_per_s stripe ncq hit_percent cache flush", defaults=[0] * 5)
AT_ONCE = Model(1, 0, 0)


def shared_file(path, size):
    path.write_bytes(bytes(size))
    with open(path, "r+b") as file:
        return mmap.mmap(file.fileno(), 0)


class ModelDrive:
    """It begins without a delay. `device` is its path. With `full` it has data instead of zeroes."""
    CONTROL = struct.Struct("9Q")

    def __init__(self, test, name, size, full=False):
        path, control = test.dir / f"{name}.fuse", test.dir / f"{name}.control"
        path.touch()
        self.test = test
        self.control = shared_file(control, self.CONTROL.size)
        command = [PROGRAMS / "tests/bench/slowdisk", path, str(size), control, *["full"] * full]
        model = test.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE))
        test.addCleanup(model.kill)
        test.assertEqual(model.stdout.readline(), b"mounted\n")
        test.addCleanup(run, "umount", "--lazy", path)
        self.device = loop.attach("--direct-io=on", "--sector-size=512", "--partscan", path)
        test.enterContext(open(self.device, "rb"))
        run("losetup", "--detach", self.device)  # takes effect at its last close
        test.addCleanup(run, "blockdev", "--setra", run("blockdev", "--getra", self.device), self.device)
        run("blockdev", "--setra", str(READAHEAD // 512), self.device)

    def partition(self, number, offset, size):
        """Returns the path of a new partition. Its node is in the test's directory, because /dev may be static."""
        run("addpart", self.device, str(number), str(offset // 512), str(size // 512))
        name = f"{os.path.basename(self.device)}p{number}"
        major, minor = pathlib.Path(f"/sys/class/block/{name}/dev").read_text().split(":")
        os.mknod(self.test.dir / name, stat.S_IFBLK | 0o600, os.makedev(int(major), int(minor)))
        return self.test.dir / name

    def set_speed(self, model, pause=0):
        """For `pause` seconds, the drive begins no request."""
        paused_until = time.monotonic_ns() + int(pause * 1e9)
        self.control[:] = self.CONTROL.pack(model.disks, int(model.latency * 1e9), model.bytes_per_s, paused_until,
                                            model.stripe, model.ncq, model.hit_percent, model.cache, int(model.flush * 1e9))


@dataclasses.dataclass(frozen=True)
class Load:
    """What each of `hosts` hosts does. Each has an equal part of the LUN."""
    hosts: int
    depth: int = 32
    size: int = 4096
    percent_writes: int = 100
    sequential: bool = False
    fua: bool = False
    lun: int = 1


class Crowd:
    """The hosts are IQN:h1, IQN:h2 and so on, and each registers its number as its key."""
    Counters = collections.namedtuple("Counters", "logins commands bytes repeats conflicts errors longest_us pause_us")
    COUNTERS = struct.Struct("8Q")

    def __init__(self, test, lun_size, *loads):
        hosts = []
        for load in loads:
            mib = lun_size // M // load.hosts
            for part in range(load.hosts):
                number = len(hosts) + 1
                hosts.append(f"{IQN}:h{number},{load.lun},{load.depth},{load.size},{load.percent_writes},"
                             f"{load.sequential + 2 * load.fua},{part * mib},{mib},{number}")
        path = test.dir / "crowd.counters"
        self.memory = shared_file(path, len(hosts) * self.COUNTERS.size)
        self.process = subprocess.Popen([PROGRAMS / "tests/bench/crowd", ISCSI_PORT, TARGET, path, *hosts], stderr=subprocess.DEVNULL)
        test.addCleanup(self.stop)
        soon(lambda: all(host.logins for host in self.hosts()) or time.sleep(0.05))

    def hosts(self):
        return [self.Counters(*values) for values in self.COUNTERS.iter_unpack(self.memory[:])]

    def total(self, counter):
        return sum(getattr(host, counter) for host in self.hosts())

    def longest_pause(self, action):
        """Runs action(), waits until each host completes commands again, and returns the longest time that one has not, in seconds."""
        for end in range(self.COUNTERS.size, len(self.memory) + 1, self.COUNTERS.size):
            self.memory[end - 8:end] = bytes(8)
        action()
        before = self.hosts()
        soon(lambda: all(now != then and (now.commands > then.commands or now.conflicts) for now, then in zip(self.hosts(), before))
             or time.sleep(0.05))
        return max(host.pause_us for host in self.hosts()) / 1e6

    def stop(self):
        self.process.kill()
        self.process.wait()
