# SPDX-License-Identifier: Apache-2.0
"""A compressed month of the reference server, with 16 reactors. It yields counts, for all of which less is better.

To add an event, write a method of Month and give it a row in CALENDAR. It calls attempt() for a command that a release might refuse, and
note() for a count, which must then be 0 or have a limit in month_rules.py. The previous release runs the same events.

The time of day moves only between events, and the hosts' commands follow from a fixed seed. Wrong data is no count, but fails at once.
"""
import calendar
import collections
import concurrent.futures
import copy
import fcntl
import mmap
import os
import pathlib
import random
import re
import statistics
import time

from backup_fixture import DAY, HOUR, PAGE, M, run
from command import IQN, PROGRAMS, soon
from init_fixture import DATA
from reference_fixture import FILES, HOSTS, KEEP_SNAPSHOTS, SNAPSHOT_HOUR, ReferenceServer
from reference_host import NETWORKS, TRANSFER_MAX, WRITE_EXCLUSIVE_REGISTRANTS, Path, inquiry, read, unmap, write, write_zeroes

DAYS, REACTORS = range(1, 31), 16
# A Monday. It is in the future, because the kernel compares the daemon's deadlines with the real time.
FIRST_DAY = calendar.timegm((2037, 6, 1, 0, 0, 0))
CALENDAR = [  # hour, event, days
    (1, "nightly_backup", DAYS),
    (SNAPSHOT_HOUR, "scheduled_snapshots", DAYS),
    (8, "copy_from_version", (19,)),
    (9, "single_writes", DAYS),
    (11, "parallel_writes", DAYS),
    (12, "measure_files", DAYS),
    (14, "deep_reads", DAYS),
    (15, "delete_machine", (6, 20)),
    (16, "manual_snapshot", (9, 23)),
    (17, "swap_usb_disk", DAYS[2::3]),
    (18, "undo_installation", (7, 22)),
    (18, "reuse_name", (10, 25)),
    (20, "rolling_reboot", (9, 23)),
    (21, "roll_back", (30,)),
    (22, "recover_files", (14, 30)),
    (23, "open_version", (18,)),
    (23, "verify_disks", (30,)),
]
RETRIM_DAYS = DAYS[6::7]  # during the nightly backup
VM = "vm-100-disk-0"
# These describe the load of the machine that runs the test.
LATENCY_PROBLEMS = ("lun_slow", "lun_hung", "witness_slow")


def extents(path):
    """The length in bytes of each, and its flags."""
    rows = re.findall(r"^ *\d+:[^:]+:[^:]+: *(\d+):(.*)", run("filefrag", "-v", "-b512", path), re.M)
    return [(int(blocks) * 512, flags) for blocks, flags in rows]


def flushes(device):
    return int(pathlib.Path("/sys/block", os.path.basename(device), "stat").read_text().split()[15])


def poll(condition):
    """Like soon(), for conditions that cost the daemon CPU time."""
    soon(lambda: condition() or time.sleep(0.05))


class Month(ReferenceServer):
    # The busiest day has about 150 writes to the volume. They would change most blocks of a smaller one, as ransomware does.
    SIZES = ReferenceServer.SIZES | {"volume": 64 * M}

    def write_configuration(self):
        super().write_configuration()
        with self.config.open("a") as config:
            config.write(f"reactors: {REACTORS}\nnotify: cat >> {self.dir}/messages\n")

    def make_daemon(self, environment=()):
        os.environ.pop("HOLDFAST_QUIET_MS", None)
        os.environ["HOLDFAST_WRITER_QUIET_MS"] = "0"  # commands/in_use tests the longer watch
        (self.dir / "syncs").touch()
        (self.dir / "time").write_bytes(bytes(8))
        with open(self.dir / "time", "r+b") as file:
            self.clock = mmap.mmap(file.fileno(), 0)
        self.set_time(FIRST_DAY - HOUR)
        super().make_daemon([f"LD_PRELOAD={PROGRAMS}/tests/commands/wall_clock.so:{PROGRAMS}/tests/commands/sync_count.so",
                             f"WALL_CLOCK={self.dir}/time", f"SYNC_COUNT={self.dir}/syncs", "TZ=UTC"])

    def setUp(self):
        super().setUp()
        self.random, self.notes = random.Random(1), collections.defaultdict(list)
        self.pages = {name: {} for name in self.disks}  # by offset, those that hosts have written since the disk was filled
        self.saved = {}  # `pages` at the time of each snapshot and backup
        self.recent = {name: [] for name in self.disks}  # offset and length of the writes since the last scheduled snapshot
        self.allocated, self.written = collections.Counter(), collections.Counter()  # bytes
        self.text("host", "add", "recovery", f"initiators={IQN}:recovery", "--generate")
        self.text("target", "add", f"{IQN}:restore", "hosts=recovery")
        self.schedule_snapshots()
        self.await_snapshots()
        self.add_backup_job()
        poll(self.backup_has_ended)
        self.add_usb_job()
        # The command that would thaw guests holds a backup after its instant, so that the same writes always meet its snapshot.
        self.text("lun", "set", "volume", f"snapshots.after=touch {self.dir}/instant; flock {self.dir}/hold true", "snapshots.timeout=1h")
        self.hold = self.enterContext(open(self.dir / "hold", "wb"))
        fcntl.flock(self.hold, fcntl.LOCK_EX)

    def set_time(self, seconds):
        self.now, self.stamp = seconds, time.strftime("%Y%m%d-%H%M%S", time.gmtime(seconds))
        memoryview(self.clock).cast("q")[0] = seconds

    def live(self, days):
        """Returns the counts of these days by name."""
        for day in days:
            for hour, event, _ in sorted(row for row in CALENDAR if day in row[2]):
                self.day = day
                self.set_time(FIRST_DAY + (day - 1) * DAY + hour * HOUR)
                try:
                    getattr(self, event)()
                    self.check_status()
                except BaseException as error:
                    error.add_note(f"on day {day}, in {event}")
                    raise
        self.check_alerts()
        counts = {name: combine(values) for (name, combine), values in self.notes.items()} | self.errors
        self.notes.clear()
        self.errors.clear()
        return counts

    def upgrade(self, programs):
        """Between writes and the check of their answers. No host logs in again, and the later days get the same commands as without it."""
        state = self.random.getstate()
        self.install(programs)
        self.write(self.disks["volume"], self.places(self.disks["volume"], 64), meanwhile=lambda: self.text("upgrade"))
        self.random.setstate(state)
        self.assertTrue(os.path.samefile(f"/proc/{self.daemon.process.pid}/exe", programs / "holdfastd"))

    # ---- counting

    def note(self, name, value=1, combine=sum):
        self.notes[name, combine].append(value)

    def attempt(self, *command):
        """Returns whether it has succeeded."""
        done = self.holdfast(*command)
        if done.status:
            print(f"day {self.day}: {' '.join(command)}: {done.err}")
            self.note(f"refused {command[0]} {command[1]}")
        return not done.status

    def check_status(self):
        """Alerts and notifications are made of the status's problems."""
        for problem in self.request(cmd="status")["problems"]:
            if problem["kind"] not in LATENCY_PROBLEMS:
                print(f"day {self.day}: {problem['text']}")
                self.note(f"problem {problem['kind']}")

    def check_alerts(self):
        """The delays of alerts are not compressed, so check_status() has to find the problems that are too short for one here."""
        events = self.answer(cmd="history", since=1).get("result", {"events": []})["events"]  # 0.5.0 has no history
        self.assertEqual([past for past in events if past["event"] == "incident"], [])
        self.text("notify", "test")
        messages = (self.dir / "messages").read_text()
        (self.dir / "messages").unlink()
        self.assertIn("holdfast notify test", messages)
        latency = {re.sub(r"[\d.]+ ?\w*", "", past["text"]) for past in events if past["kind"] in LATENCY_PROBLEMS}
        for section in re.findall(r"^(?:New|Worse|Incidents):\n((?:.+\n)+)", messages, re.M):
            for text in re.findall(r"^\S.*?: (.*?)(?: \([a-z ]+ last check\))?$", section, re.M):
                print(f"alert: {text}")
                self.note("alerts", re.sub(r"[\d.]+ ?\w*", "", text) not in latency)

    def check_spread(self):
        reactors = [session["reactor"] for session in self.request(cmd="session list")["sessions"] if session["target"] == DATA]
        self.assertEqual(len(reactors), HOSTS * len(NETWORKS))
        self.note("reactors without a data session", REACTORS - len(set(reactors)), max)

    # ---- data

    def expected(self, name, offset, length, pages):
        first = self.fill_data if name == "csv" else bytes(TRANSFER_MAX)
        return b"".join(pages[name].get(at) or first[at % TRANSFER_MAX:][:PAGE] for at in range(offset, offset + length, PAGE))

    def save(self):
        self.saved[self.stamp] = {name: dict(pages) for name, pages in self.pages.items()}

    def places(self, disk, count):
        """Offsets and lengths as in the VM mix, 8 to 64 KiB, without overlap."""
        return [(offset + self.random.randrange(8) * 8192, self.random.randint(1, 8) * 8192)
                for offset in self.random.sample(range(0, disk.size, 2 * TRANSFER_MAX), count)]

    def in_parallel(self, disk, commands, meanwhile=lambda: None):
        paths = self.paths(disk.target)
        paths = self.random.sample(paths, min(len(paths), len(commands)))
        for number, path in enumerate(paths):
            path.start(*commands[number::len(paths)])
        meanwhile()
        for path in paths:
            path.finish()

    def write(self, disk, places, meanwhile=lambda: None):
        """All at once, through random paths. Then reads them back through others."""
        commands = [write(disk, offset, self.random.randbytes(length)) for offset, length in places]
        self.in_parallel(disk, commands, meanwhile)
        done = {offset: command.data for (offset, _), command in zip(places, commands) if not command.error}
        for offset, data in done.items():
            self.pages[disk.name].update((offset + at, data[at:at + PAGE]) for at in range(0, len(data), PAGE))
        self.recent[disk.name] += places
        self.verify(disk, [(offset, len(data)) for offset, data in done.items()])

    def verify(self, disk, places, path=None):
        commands = [read(disk, *place) for place in places]
        if path:
            path.run(*commands)
        else:
            self.in_parallel(disk, commands)
        for place, command in zip(places, commands):
            assert command.error or command.received == self.expected(disk.name, *place, self.pages), f"{disk.name} is wrong at {place}"

    def verify_copy(self, name, stamp):
        """Also deletes the LUN `copy`."""
        with open(self.luns()["copy"]["path"], "rb") as file:
            for offset in range(0, self.disks[name].size, M):
                assert file.read(M) == self.expected(name, offset, M, self.saved[stamp]), f"{name}@{stamp} is wrong in MiB {offset // M}"
        self.text("lun", "delete", "--force", "copy")

    def data_disks(self):
        return [disk for disk in self.disks.values() if disk.target == DATA]

    # ---- snapshots and backups

    def idle(self):
        return not self.request(cmd="job list")["jobs"]

    def backup_job(self):
        return self.request(cmd="backup list")["jobs"][0]

    def backup_has_ended(self):
        job = self.backup_job()
        return not job["running"] and job["next"][:19] > time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(self.now)) and self.idle()

    def snapshots(self, name):
        """The times of the scheduled ones, the oldest first."""
        found = self.request(cmd="snapshot list", lun=name)["luns"][0]["snapshots"]
        return sorted(s["name"].removeprefix("auto-") for s in found if re.match(r"auto-\d", s["name"]) and s["state"] == "complete")

    def await_snapshots(self):
        def ended(name):
            kept = self.snapshots(name)
            return (self.stamp in kept and len(kept) <= KEEP_SNAPSHOTS or
                    any((p["kind"], p["subject"]) == ("snapshot_failed", name) for p in self.request(cmd="status")["problems"]))

        self.save()
        poll(lambda: all(map(ended, FILES)) and self.idle())

    # ---- a second job, for a machine's disk, to two USB disks in turn

    def add_usb_job(self):
        self.text("target", "add", f"{IQN}:machines", "hosts=recovery")
        self.create_machine()
        self.usb_disks = [self.dir / "drives" / name for name in ("usb1", "usb2")]
        for disk in self.usb_disks:
            disk.mkdir()
        self.mount("usb", "--bind", self.usb_disks[0])
        self.text("backup", "add", "usb", "targets=machines", f"to={self.dir}/usb", "manual=on", "every=1w")
        self.usb_backup()
        self.swap_usb_disk("--force")  # without the warning about an empty destination

    def create_machine(self):
        self.text("lun", "add", "machines", VM, "size=1M")
        self.fill_machine(M // 4)

    def machine_file(self):
        return pathlib.Path(self.luns()[VM]["path"])

    def fill_machine(self, length):
        """Its data depends on its identity, and grows with the length."""
        path, data = self.machine_file(), self.luns()[VM]["uuid"].encode()[:32] * (length // 32)
        self.text("lun", "offline", VM)
        with open(path, "r+b") as file:
            file.write(data)
        self.text("lun", "online", VM)
        self.await_luns()

    def usb_backup(self, *flags):
        """Returns the version and its data. A refusal counts once, because the administrator overrides it."""
        if not self.attempt("backup", "run", "usb", *flags):
            self.text("backup", "run", "--force", "usb")
        version = self.json("backup", "list", "usb", VM)["versions"][-1]["name"], self.machine_file().read_bytes()
        self.verify_usb(*version, "ok")
        return version

    def verify_usb(self, name, data, state):
        self.assertEqual(self.json("backup", "list", "usb", f"{VM}@{name}")["versions"][0]["state"], state)
        run("qemu-img", "convert", self.dir / f"usb/{VM}/{name}.qcow2", self.dir / "converted")
        assert (self.dir / "converted").read_bytes() == data, f"{VM}@{name} is wrong"

    # ---- events

    def swap_usb_disk(self, *flags):
        self.usb_disks.reverse()
        run("umount", "--lazy", self.dir / "usb")
        run("mount", "--bind", self.usb_disks[0], self.dir / "usb")
        self.usb_backup(*flags)

    def undo_installation(self):
        """A rollback to a quarter of the data."""
        self.text("snapshot", "create", VM, "fresh")
        self.fill_machine(M)
        installed = self.usb_backup()
        self.text("lun", "offline", VM)
        self.text("snapshot", "rollback", "--force", "--no-snapshot", f"{VM}@fresh")
        self.text("lun", "online", VM)
        self.await_luns()
        self.text("snapshot", "delete", f"{VM}@fresh")
        self.usb_backup()
        self.verify_usb(*installed, "held")

    def reuse_name(self):
        deleted = self.usb_backup()
        self.text("lun", "delete", "--force", VM)
        self.create_machine()
        self.usb_backup()
        self.verify_usb(*deleted, "held")

    def clear(self, disk, places, commands):
        self.paths(disk.target)[0].run(*commands)
        for offset, length in places:
            self.pages[disk.name].update((at, bytes(PAGE)) for at in range(offset, offset + length, PAGE))
        self.verify(disk, [(offset, TRANSFER_MAX) for offset, _ in places[:64]])

    def delete_machine(self):
        """Its disks are wiped, as by Proxmox's saferemove, and then discarded. Each had a sixteenth of a LUN."""
        for disk in self.data_disks():
            place, before = (self.day // 2 * disk.size // 16, disk.size // 16), os.stat(disk.path).st_blocks
            self.clear(disk, [place], [write_zeroes(disk, *place)])
            self.note("MiB taken by a wipe", max(0, os.stat(disk.path).st_blocks - before) * 512 // M)
            self.clear(disk, [place], [unmap(disk, [place])])

    def retrim(self, disk):
        """All free space, most of which was trimmed before, and a deleted file that hosts have changed since the last backup."""
        deleted = self.recent[disk.name][4][0] // TRANSFER_MAX * TRANSFER_MAX
        places = [(offset, TRANSFER_MAX) for offset in range(0, disk.size, TRANSFER_MAX)
                  if offset == deleted or self.expected(disk.name, offset, TRANSFER_MAX, self.pages) == bytes(TRANSFER_MAX)]
        self.clear(disk, places, [unmap(disk, places[first:first + 256]) for first in range(0, len(places), 256)])

    def nightly_backup(self):
        """Hosts overwrite blocks that it has yet to read."""
        self.save()
        poll(lambda: (self.dir / "instant").exists() or self.backup_has_ended())
        (self.dir / "instant").unlink(missing_ok=True)
        for disk in self.data_disks():
            self.write(disk, self.recent[disk.name][:4])
            if self.day in RETRIM_DAYS:
                self.retrim(disk)
        fcntl.flock(self.hold, fcntl.LOCK_UN)
        poll(self.backup_has_ended)
        fcntl.flock(self.hold, fcntl.LOCK_EX)
        job = self.backup_job()
        self.note("failed backups", job["state"] != "ok" or job["age_s"] != 0)
        self.note("MiB sent by a backup", (job["sent"] or 0) / M, max)

    def scheduled_snapshots(self):
        self.await_snapshots()
        for name in FILES:
            self.note("missing snapshots", min(self.day + 1, KEEP_SNAPSHOTS) - len(self.snapshots(name)), max)
        for places in self.recent.values():
            places.clear()

    def single_writes(self):
        """One at a time, so that no two can share a flush. The median leaves out the file system's periodic ones."""
        for disk in self.disks.values():
            device = self.volume_device if disk.name == "volume" else self.xfs_device
            for place in self.places(disk, 8):
                before, syncs = flushes(device), (self.dir / "syncs").stat().st_size
                self.write(disk, [place])
                self.note(f"flushes per write to {disk.name}", flushes(device) - before, statistics.median)
                if disk.name == "volume":
                    self.note("sync calls per write to volume", (self.dir / "syncs").stat().st_size - syncs, statistics.median)

    def parallel_writes(self):
        for disk in self.data_disks():
            self.write(disk, self.places(disk, 64 if disk.name == "volume" else 16))
        self.check_spread()

    def measure_files(self):
        """The space is that of the month so far: each day's new blocks, and those that XFS has set aside for later writes."""
        for name in FILES:
            found = extents(self.disks[name].path)
            data = [(length, flags) for length, flags in found if "unwritten" not in flags]
            set_aside = os.stat(self.disks[name].path).st_blocks * 512 - sum(length for length, _ in data)
            self.allocated[name] += sum(length for length, flags in data if "shared" not in flags)
            self.written[name] += sum(length for _, length in self.recent[name])
            self.note(f"space per byte written to {name}", (self.allocated[name] + set_aside) / self.written[name], max)
            self.note(f"extents of {name}", len(found), max)

    def deep_reads(self):
        """A host that uses all disks queues 255 reads of one, as far as its command window allows."""
        path = self.random.choice(self.paths())
        for disk in self.data_disks():
            self.verify(disk, [(number * TRANSFER_MAX, PAGE) for number in range(min(255, path.window()))], path)

    def manual_snapshot(self):
        if self.attempt("snapshot", "create", *FILES, "before-patch"):
            self.parallel_writes()
            for name in FILES:
                self.attempt("snapshot", "delete", f"{name}@before-patch")

    def rolling_reboot(self):
        for host in self.cluster:
            self.shut_down(host)
            self.set_time(self.now + 300)
            for disk in self.disks.values():
                self.write(disk, self.places(disk, 1))
            self.check_status()
            self.boot(host)
            self.check_spread()

    def roll_back(self):
        """After a bad patch. The cluster defends the disk at first. Then it stops, but leaves its reservation."""
        disk, pages = self.disks["thin"], dict(self.pages["thin"])
        command, places = ("snapshot", "rollback", "--force", "--online", "thin@before-patch"), self.places(disk, 4)
        if not self.attempt("snapshot", "create", "thin", "before-patch"):
            return
        self.write(disk, places)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            dry_run = pool.submit(self.holdfast, *command, "--dry-run")
            while not concurrent.futures.wait([dry_run], 0.1).done:
                disk.owner.reserve(disk)
        self.note("rollbacks allowed under a cluster", f"defended by {disk.owner.initiator}" not in dry_run.result().err)
        if self.attempt(*command):
            self.pages["thin"] = pages
        self.verify(disk, places)

    def recover_files(self):
        """From the oldest snapshot of a file, and from last night's backup of each disk."""
        oldest = self.snapshots("csv")[0]
        if self.attempt("snapshot", "clone", "--target", "restore", f"csv@auto-{oldest}", "copy"):
            self.verify_copy("csv", oldest)
        self.attempt("backup", "verify", "nightly")
        for disk in self.data_disks():
            newest = max(version["name"] for version in self.json("backup", "list", "nightly", disk.name)["versions"])
            if self.attempt("backup", "restore", "--target", "restore", "nightly", f"{disk.name}@{newest}", "copy"):
                self.verify_copy(disk.name, newest)

    def open_version(self):
        """The oldest one, on a node of the cluster. It stays open during the next backup."""
        oldest = self.json("backup", "list", "nightly", "csv")["versions"][0]["name"]
        self.opened = self.attempt("backup", "open", "--force", "nightly", f"csv@{oldest}", self.cluster[0].name) and oldest

    def copy_from_version(self):
        if not self.opened:
            return
        disk, path = copy.copy(self.disks["csv"]), Path(self.cluster[0], self.luns()["csv-backup"]["target"], NETWORKS[0])
        disk.lun = 0
        path.run(inquiry(disk))
        for offset in range(0, disk.size, 8 * TRANSFER_MAX):
            path.run(command := read(disk, offset, TRANSFER_MAX))
            assert command.received == self.expected("csv", offset, TRANSFER_MAX, self.saved[self.opened]), f"it is wrong at {offset}"
        self.check_status()
        path.s.close()
        self.attempt("backup", "close", "--force", "csv-backup")

    def verify_disks(self):
        for disk in self.disks.values():
            written = sorted({offset - offset % TRANSFER_MAX for offset in self.pages[disk.name]})
            offsets = range(0, disk.size, TRANSFER_MAX) if disk.target == DATA else written
            for first in range(0, len(offsets), 64):
                self.verify(disk, [(offset, TRANSFER_MAX) for offset in offsets[first:first + 64]])
            state = self.request(cmd="pr show", lun=disk.name)["luns"][0]
            self.assertEqual((state["type"], len(state["registrants"])), (WRITE_EXCLUSIVE_REGISTRANTS, HOSTS * len(NETWORKS)))
