# SPDX-License-Identifier: Apache-2.0
"""A random sequence of fencing, changes, snapshots, backups, upgrades and failovers on each deployment, while two hosts write and verify.

    HF_SEED=N HF_SECONDS=N tests/gateways/soak.sh BUILD [Server|TwoServers|Gateways]...

The seed decides the steps and the data, but not how they interleave. Each step runs at least once. These must hold:

- A host reads what it wrote last, and gets no error but from a fence or a crash. A write that a crash cuts off may or may not be there.
- No write of a preempted host reaches the disk, also after a failover.
- A snapshot or a backup has each host's data of one instant during the command, and a version of a backup never changes.
"""
import concurrent.futures
import contextlib
import os
import random
import struct
import time

import deployment_fixture
import nexus
from command import IQN, ISCSI_PORT, TARGET, main, soon

SEED, SECONDS = int(os.getenv("HF_SEED", "1")), int(os.getenv("HF_SECONDS", "0"))
BLOCK, AREA, READ_MAX, WRITE_MAX = 512, 1024, 8, 16  # bytes; blocks of each host, of a read and of a write
CONFLICT, ABORTED, WRITE_EXCLUSIVE_REGISTRANTS = "status 18", "status 40", 5
READ_KEYS, READ_RESERVATION = "5e000000000000100000", "5e010000000000100000"
STEPS = {"fence": 6, "change": 12, "grow": 1, "snapshot": 4, "backup": 4, "restore_older": 2, "upgrade": 3, "crash": 3,
         "crash_in_backup": 2}


class Host:
    """Writes to its own area of the disk, in which all bytes of a block have one value."""

    def __init__(self, name, number):
        self.name, self.key, self.first = name, 0x11 * (number + 1), number * AREA
        self.random = random.Random(f"{SEED} {name}")
        self.blocks = bytearray(AREA)  # as acknowledged
        self.writes = []  # since the step began; the last one may be unanswered
        self.session, self.fenced, self.count = None, False, 0

    def log_in(self):
        if self.session:
            self.session.s.close()
        self.session = nexus.Session(int(ISCSI_PORT), TARGET, f"{IQN}:{self.name}", 1)

    @staticmethod
    def repeated(command):
        """As an initiator does after a unit attention, BUSY or TASK ABORTED."""
        answers = []
        soon(lambda: answers.append(command()) or not answers[-1].startswith(("6/", "busy", ABORTED)))
        return answers[-1]

    def ask(self, cdb, lun=0):
        return self.repeated(lambda: nexus.ask(self.session, lun, cdb, True))

    def send(self, command, *arguments):
        """Returns "" for GOOD."""
        cdb, data = nexus.COMMANDS[command](*map(str, arguments))
        return self.repeated(lambda: self.session.send(0, cdb, data) or nexus.read_answer(self.session))

    def does(self, command, *arguments):
        answer = self.send(command, *arguments)
        assert not answer, (self.name, command, answer)

    def read(self, first, count, lun=0):
        values = bytearray()
        for at in range(first, first + count, READ_MAX):
            data = bytes.fromhex(self.ask(struct.pack(">BxIxHx", 0x28, at, min(READ_MAX, first + count - at)).hex(), lun))
            assert data == b"".join(bytes([value]) * BLOCK for value in data[::BLOCK]), f"a block from {at} on is torn"
            values += data[::BLOCK]
        return values

    def write(self):
        """Returns whether it was allowed."""
        count = self.random.randint(1, WRITE_MAX)
        at, value = self.random.randrange(AREA - count + 1), self.random.randrange(256)
        self.writes.append((at, bytes([value]) * count))
        answer = self.send("fill", self.first + at, count * BLOCK, value)
        if answer:
            assert self.fenced and answer == CONFLICT, (self.name, answer)
            return False
        self.blocks[at:at + count] = self.writes[-1][1]
        self.count += 1
        return True

    def work(self, going_on):
        while self.write():
            at = self.random.randrange(AREA - READ_MAX + 1)
            assert self.read(self.first + at, READ_MAX) == self.blocks[at:at + READ_MAX], f"{self.name} reads other data at {at}"
            if not going_on():
                return

    def check_area(self, reader):
        """Accepts the blocks of the last write either way if it got no GOOD."""
        found, written = reader.read(self.first, AREA), bytearray(self.blocks)
        for at, values in self.writes[-1:]:
            written[at:at + len(values)] = values
        wrong = [at for at in range(AREA) if found[at] not in (self.blocks[at], written[at])]
        assert not wrong, f"{self.name} has lost the blocks {wrong}"
        self.blocks, self.writes = found, []

    def had(self, before, blocks):
        """Whether its area had these blocks between two of this step's writes."""
        state = bytearray(before)
        for at, values in self.writes:
            if state == blocks:
                return True
            state[at:at + len(values)] = values
        return state == blocks


class Soak:
    def log_in(self):
        nexus.address = getattr(self.server, "address", "127.0.0.1")
        for host in self.both:
            host.log_in()

    def register(self):
        for host in self.both:
            host.does("register", host.key)  # another gateway is another I_T nexus
            host.fenced = False

    @contextlib.contextmanager
    def writing(self, *hosts, crashes=False):
        """Both hosts, or these."""
        going = [True]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            works = [pool.submit(host.work, lambda: time.sleep(0.002) or going) for host in hosts or self.both]
            try:
                yield works
            finally:
                going.clear()
        for work in works:
            if not crashes or not isinstance(work.exception(), (SystemExit, OSError)):  # nexus.py exits when its connection ends
                work.result()

    def run_all(self, *commands):
        with self.writing():
            for command in commands:
                self.admin.text(*command.split())

    def content_of(self, name):
        """Also deletes that LUN."""
        soon(lambda: any(server.luns()[name]["state"] == "ready" for server in (self.admin, self.server)))
        owner = self.server if self.server.luns()[name]["state"] == "ready" else self.admin
        reader = Host("a", 0)
        nexus.address = getattr(owner, "address", "127.0.0.1")
        reader.session = nexus.Session(int(ISCSI_PORT), TARGET, f"{IQN}:a", 2)
        with reader.session.s:
            content = reader.read(0, 2 * AREA, owner.luns()[name]["lun"])
        self.admin.text("lun", "delete", "--force", name)
        return content

    def check_instant(self, before, content):
        for host, blocks in zip(self.both, before):
            self.assertTrue(host.had(blocks, content[host.first:host.first + AREA]), f"the area of {host.name} is of no instant")

    def versions(self):
        return [version["name"] for version in self.admin.json("backup", "list", "job", "disk")["versions"]]

    def restored(self, version):
        self.admin.text("backup", "restore", "--force", "job", f"disk@{version}", "restored")
        return self.content_of("restored")

    def fail_over_while_writing(self):
        with self.writing(*(host for host in self.both if not host.fenced), crashes=True):
            time.sleep(self.random.random() / 20)
            self.fail_over()
        self.log_in()

    # ---- steps

    def fence(self):
        winner, victim = self.random.sample(self.both, 2)
        with self.writing(victim) as works:
            time.sleep(self.random.random() / 50)
            victim.fenced = True
            winner.does("preempt", winner.key, victim.key)
            at_fence = winner.read(victim.first, AREA)
            works[0].result()
        victim.check_area(winner)
        if self.random.random() < 0.3:
            self.fail_over_while_writing()
        self.assertNotIn(f"{victim.key:016x}", winner.ask(READ_KEYS))
        self.assertFalse(victim.write())
        self.assertEqual(winner.read(victim.first, AREA), at_fence)

    def change(self):
        store = " ".join(self.store("extra"))
        self.run_all(*self.random.choice([
            [f"lun set disk iops={self.random.randint(5000, 50000)}"],
            [f"host add c initiators={IQN}:c --generate", "initiator allow kvm c", "initiator deny kvm c", "host remove c"],
            [f"lun add kvm extra {store} size=1M", "lun resize extra 2M", "lun delete --force extra"],
            [f"target add {IQN}:more hosts=b", "target remove --force more"],
            ["reload", "status", "pr show disk", "top --once"]]))

    def grow(self):
        self.run_all("lun resize disk +64K")

    def snapshot(self):
        before = [bytes(host.blocks) for host in self.both]
        self.run_all("snapshot create disk s", "snapshot clone --force disk@s clone")
        self.check_instant(before, self.content_of("clone"))
        self.admin.text("snapshot", "delete", "disk@s")

    def backup(self):
        before = [bytes(host.blocks) for host in self.both]
        self.run_all("backup run job", "backup verify job")
        version = max(self.versions())
        self.contents[version] = self.restored(version)
        self.check_instant(before, self.contents[version])
        # Retention holds the older versions if most of the disk has changed after a crash, which is the rule here.
        for old in sorted(self.versions())[:-8]:
            self.admin.text("backup", "delete", "--force", "job", f"disk@{old}")

    def restore_older(self):
        version = self.random.choice(self.versions())
        content = self.restored(version)
        self.assertEqual(content, self.contents.setdefault(version, content))  # a crash can leave a version that was not checked

    def upgrade(self):
        with self.writing():
            for server in {self.admin, self.server}:
                server.text("upgrade")

    def crash(self):
        self.fail_over_while_writing()

    def crash_in_backup(self):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            pool.submit(self.admin.holdfast, "backup", "run", "job")
            self.fail_over_while_writing()
        self.end_step()
        soon(lambda: not self.admin.json("backup", "list")["jobs"][0]["running"])
        self.backup()

    def end_step(self):
        for host in self.both:
            host.check_area(host)
        self.assertEqual(int(self.both[0].ask(READ_RESERVATION)[42:44] or "0", 16), WRITE_EXCLUSIVE_REGISTRANTS)
        self.register()

    def test_soak(self):
        self.random, self.contents, self.both = random.Random(SEED), {}, [Host("a", 0), Host("b", 1)]
        self.admin.text("initiator", "allow", "kvm", "b")
        self.admin.text("backup", "add", "job", "luns=disk", f"to={self.dir}/backups", "manual=on", "keep_last=4")
        self.log_in()
        self.addCleanup(lambda: [host.session.s.close() for host in self.both])
        self.register()
        self.both[0].does("reserve", self.both[0].key, WRITE_EXCLUSIVE_REGISTRANTS)
        steps, done, end = list(STEPS), [], time.monotonic() + SECONDS
        while steps or time.monotonic() < end:
            done.append(steps.pop(0) if steps else self.random.choices(list(STEPS), list(STEPS.values()))[0])
            try:
                getattr(self, done[-1])()
                self.end_step()
            except BaseException:
                print(f"HF_SEED={SEED} fails in step {len(done)}, after {' '.join(done[-8:])}\n{self.server.daemon.text()[-4000:]}")
                raise
        print(f"{type(self).__name__}: {sum(host.count for host in self.both)} writes;",
              ", ".join(f"{done.count(step)} {step}" for step in STEPS))


class Server(Soak, deployment_fixture.Server):
    pass


class TwoServers(Soak, deployment_fixture.TwoServers):
    pass


class Gateways(Soak, deployment_fixture.CephGateways):
    pass


if __name__ == "__main__":
    main()
