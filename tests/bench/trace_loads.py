# SPDX-License-Identifier: Apache-2.0
"""The loads of traces.py: recorded ones from files, and generated ones."""
import collections
import random
import struct
import subprocess

K, M, SECTOR = 1 << 10, 1 << 20, 512
REGION = 2 * M  # the unit in which addresses are sampled and packed

Command = collections.namedtuple("Command", "kind offset length")  # as replay.c reads them
Machine = collections.namedtuple("Machine", "depth commands")


def parse_vscsi(data):
    """VMware's vscsiStats. Records of 32 bytes: serial, bytes, elements, opcode, version, LBA, microseconds."""
    kinds = dict.fromkeys((0x08, 0x28, 0xa8, 0x88), "R") | dict.fromkeys((0x0a, 0x2a, 0xaa, 0x8a), "F")
    return [Command(kinds[opcode], lba * SECTOR, length)
            for _, length, _, opcode, _, lba, _ in struct.iter_unpack("<3I2H2Q", data) if opcode in kinds and length]


def parse_disksim(data):
    """Lines of: time, disk, sector, sectors, 1 for a read."""
    rows = ([int(word) for word in line.split()[1:]] for line in data.splitlines())
    return [Command("R" if reads else "F", (disk << 50) + sector * SECTOR, sectors * SECTOR) for disk, sector, sectors, reads in rows]


def regions_of(command):
    return range(command.offset // REGION, (command.offset + command.length - 1) // REGION + 1)


def shrink(commands, most, bytes_max):
    """Keeps all commands to some of the addresses, which keeps their reuse. Then it packs those addresses, in their order."""
    by_area = collections.defaultdict(list)
    for command in commands:
        by_area[command.offset // (4 * REGION)].append(command)
    areas, regions, count = set(), set(), 0
    for area in random.Random(1).sample(sorted(by_area), len(by_area)):
        if count >= most or len(regions) * REGION >= bytes_max:
            break
        areas.add(area)
        regions.update(region for command in by_area[area] for region in regions_of(command))
        count += len(by_area[area])
    place = {region: number for number, region in enumerate(sorted(regions))}
    return [command._replace(offset=place[command.offset // REGION] * REGION + command.offset % REGION)
            for command in commands if command.offset // (4 * REGION) in areas]


def recorded(folder, most, bytes_max):
    """Yields the name and the machines of each NAME.vscsi or NAME.trace, which may be compressed with zstd."""
    for path in sorted(folder.iterdir()):
        name, _, suffix = path.name.removesuffix(".zst").rpartition(".")
        if parse := {"vscsi": parse_vscsi, "trace": parse_disksim}.get(suffix):
            data = subprocess.run(["zstd", "-dcf", path], capture_output=True, check=True).stdout
            yield name, [Machine(8, shrink(parse(data), most, bytes_max))]


def with_flushes(machines, every=32):
    """As from Linux: no FUA, but a flush after so many writes."""
    def convert(commands):
        writes = 0
        for command in commands:
            writes += command.kind == "F"
            yield command._replace(kind="W") if command.kind == "F" else command
            if command.kind == "F" and writes % every == 0:
                yield Command("S", 0, 0)
    return [Machine(machine.depth, list(convert(machine.commands))) for machine in machines]


def side_by_side(machines):
    """Gives each machine its own part of the LUN."""
    start = 0
    for machine in machines:
        yield machine._replace(commands=[c._replace(offset=start + c.offset) for c in machine.commands])
        start += (max(c.offset + c.length for c in machine.commands) // REGION + 1) * REGION


def generated(most):
    """Yields the name and the machines of each load, with about so many commands."""
    dice = random.Random(1)

    def runs(count, reads, length):
        return [Command("R", start + i * length, length) for start in dice.sample(range(0, 512 * M, 128 * K), count) for i in range(reads)]
    yield "a boot, four times", [Machine(4, runs(most // 8, 2, 16 * K) * 4)]
    each = most // 4
    yield "four backup streams", [Machine(1, [Command("R", (n * each + i) * 64 * K, 64 * K) for i in range(each)]) for n in range(4)]
    yield "reads with gaps", [Machine(16, [Command("R", i * 768 * K, 256 * K) for i in range(min(most // 8, 1024))])]
    yield "runs of four reads", [Machine(8, runs(min(most // 4, 4096), 4, 8 * K))]
    yield "random reads and writes", [Machine(8, [c._replace(kind=dice.choice("RRF")) for c in runs(min(most // 2, 4096), 1, 8 * K)])]
