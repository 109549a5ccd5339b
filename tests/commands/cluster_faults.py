# SPDX-License-Identifier: Apache-2.0
"""The `cluster` commands on two gateways: fails the Nth call of `holdfast` or of a gateway, or kills the process there, for all N.

Calls of the mock Ceph count, too, except heartbeats; a write fails once before and once after it has taken effect. Afterwards:

- an exit status of 0 means that all is done, unless a gateway was killed;
- a repeat completes the command;
- the owner of the LUN has the host's data and reservation.

The gateways' clock advances only while the test waits for a gateway that it has started again.
"""
import dataclasses
import functools
import shutil
import subprocess

import nexus
from command import HANG_S, IQN, ISCSI_PORT, PROGRAMS, TARGET, CommandTest, Outcome, main, soon
from fixture import API_PORT
from injector import MODES, UNDECIDED, Injector, sweep

READ_BLOCK, READ_RESERVATION = "28000000000000000100", "5e010000000000001800"
PORTS = ISCSI_PORT, API_PORT  # no API runs here


@dataclasses.dataclass
class Operation:
    command: str  # it runs on gw1, which has the LUN at first
    before: tuple = ()  # (gateway, command)
    after: tuple = ()  # (gateway, command): they bring the LUN back
    done_code: str = ""  # the error of a repeat when all is done
    gateways: tuple = ("gw1",)  # those that work for it


OFFLINE = (("gw2", "lun offline disk --force"), ("gw1", "lun offline disk --force"))
REMOVED = (("gw2", "lun remove disk --force"), ("gw1", "lun remove disk --force"))
OPERATIONS = [
    Operation("cluster move disk gw2", gateways=("gw1", "gw2")),
    Operation("cluster maintenance on", gateways=("gw1", "gw2")),
    Operation("cluster maintenance off", (("gw1", "cluster maintenance on"),)),
    Operation("cluster redefine disk", OFFLINE, (("gw1", "lun online disk"),)),
    Operation("cluster forget gw2", (("gw2", "kill"),), done_code="refused"),
    Operation("cluster forget disk", OFFLINE + REMOVED, done_code="refused"),
]


class Gateway(CommandTest):
    """One of the two, in a directory of its own. It has no tests."""
    DAEMON = "tests/mock/holdfastd"

    def __init__(self, top, number):
        super().__init__()
        self.name, self.number, self.top = f"gw{number}", number, top
        self.dir = top / self.name
        self.dir.mkdir()
        self.config, self.socket = self.dir / "holdfast.yaml", self.dir / "control.sock"
        self.injector = Injector(self.dir / "faults")
        self.make_daemon([*self.injector.environment, f"MOCK_CLOCK={top}/clock"])

    def configuration(self):
        ceph = f"ceph_conf: {self.top}/ceph/{self.number}.conf, user: holdfast"
        return (super().configuration().replace(f"path: {self.dir}/disk.img", f"backend: rbd, pool: rbd, image: disk, {ceph}")
                .replace(f':{PORTS[0]}"', f':{PORTS[self.number - 1]}", group: {self.number}')
                + f"cluster: {{name: hv, gateway: {self.name}, pool: holdfast, {ceph}}}\n")

    def reset(self):
        shutil.rmtree(self.dir / "state", ignore_errors=True)
        self.daemon.log.write_text("")
        (self.top / f"ceph/{self.number}.conf").touch()
        self.write_configuration()

    def status(self):
        return self.request(cmd="cluster status")

    def beat(self):
        return int((self.top / f"ceph/holdfast.hv@gw.{self.name}").read_text().split()[2])

    def has_read_table(self, beat):
        """Since it had that beat. A gateway that waits for the death of its predecessor has no heartbeat."""
        return self.beat() >= beat + 2 or (self.beat() == beat and [self.status()[key] for key in ("state", "age_ms")] == ["waiting", 0])


class Faults(CommandTest):
    def setUp(self):
        self.make_directory()
        self.gateways = {g.name: g for g in (Gateway(self.dir, 1), Gateway(self.dir, 2))}
        self.gw1, self.gw2 = self.gateways.values()
        self.addCleanup(self.end_gateways)
        (self.dir / "command").mkdir()
        self.injectors = {"command": Injector(self.dir / "command/faults"), **{name: g.injector for name, g in self.gateways.items()}}

    def end_gateways(self):
        ended = [g for g in self.gateways.values() if not g.daemon.kill()]
        for g in self.gateways.values():
            self.assertNotIn(g, ended, g.daemon.text()[-3000:])
            self.assertNotRegex(g.daemon.text(), "Sanitizer|runtime error")

    def running(self):
        return [g for g in self.gateways.values() if g.daemon.process and g.daemon.process.poll() is None]

    # ---- time ----

    def set_clock(self, ms):
        self.clock = ms
        (self.dir / "clock.new").write_text(f"{ms}\n")
        (self.dir / "clock.new").replace(self.dir / "clock")

    def next_round(self):
        """Waits until all running gateways have read the table, and have written their changes."""
        for g, beat in [(g, g.beat()) for g in self.running()]:
            soon(lambda: g not in self.running() or g.has_read_table(beat))

    def ticks_until(self, condition):
        """Each step is shorter than a lease."""
        def or_tick():
            if condition():
                return True
            self.set_clock(self.clock + 900)
            self.next_round()
            return False

        soon(or_tick)

    # ---- the host ----

    def as_host(self, work):
        (owner,) = [g for g in self.running() if g.luns()["disk"]["state"] == "ready"]
        session = nexus.Session(int(PORTS[owner.number - 1]), TARGET, f"{IQN}:a", 1)
        with session.s:
            while nexus.ask(session, 0, "00" * 6, True).startswith("6/"):
                pass
            work(session)

    def write_and_reserve(self, session):
        for action, *arguments in ("fill", 0, 512, 0x11), ("sync",), ("register", "0xa1"), ("reserve", "0xa1", 5):
            session.send(0, *nexus.COMMANDS[action](*arguments))
            self.assertEqual(session.status(), 0)

    def check_host(self, session):
        self.assertEqual(nexus.ask(session, 0, READ_BLOCK, True), "11" * 512)
        self.assertEqual(nexus.ask(session, 0, READ_RESERVATION, True)[16:32], f"{0xa1:016x}")

    def is_served(self):
        return sorted(g.luns()["disk"]["state"] for g in self.running()).count("ready") == 1

    # ---- one case ----

    def prepare(self, operation):
        self.end_gateways()
        shutil.rmtree(self.dir / "ceph", ignore_errors=True)
        (self.dir / "ceph").mkdir()
        self.set_clock(1000000)
        for g, state in (self.gw1, "ready"), (self.gw2, "elsewhere"):
            g.reset()
            g.daemon.start()
            soon(lambda: g.luns()["disk"]["state"] == state)
            if g is self.gw1:  # the ports of the second gateway cause unit attentions
                self.as_host(self.write_and_reserve)
        soon(lambda: [g["state"] for g in self.gw1.status()["gateways"]] == ["alive", "alive"])
        self.next_round()  # gw2 offers to take the LUN
        self.next_round()  # gw1 reads that
        for name, command in operation.before:
            if command == "kill":
                self.gateways[name].daemon.kill()
                self.ticks_until(lambda: self.observe()["gateways"][name] == "dead")
            else:
                self.gateways[name].text(*command.split())
        if operation.before:
            self.next_round()

    def observe(self):
        status = self.gw1.status()
        return {"gateways": {g["name"]: g["state"] for g in status["gateways"]},
                "owners": {lun["name"]: lun["gateway"] for lun in status["luns"] if lun["served"]},
                "rows": sorted(path.name.split("@")[1].split(".")[0] for key in ("lun", "disk")
                               for path in self.dir.glob(f"ceph/holdfast.hv@{key}.*"))}

    def run_command(self, operation):
        """Lets time pass once a gateway has died, because the command may wait for its LUN."""
        alive = self.running()
        with subprocess.Popen(["env", *self.injectors["command"].environment, PROGRAMS / "holdfast", "--socket", self.gw1.socket, "--json",
                               *operation.command.split()], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
            soon(lambda: process.poll() is not None or self.running() != alive)
            self.ticks_until(lambda: process.poll() is not None)
            self.output = Outcome(process.returncode, *process.communicate())
        return self.output.code()

    def restart(self, g):
        g.daemon.process.wait(HANG_S)
        g.daemon.kill()
        self.ticks_until(lambda: all(other["state"] == "dead" for r in self.running() for other in r.status()["gateways"]
                                     if other["name"] == g.name))
        g.daemon.start()
        self.ticks_until(lambda: all(r.status()["state"] == "joined" and self.observe()["gateways"][r.name] != "dead"
                                     for r in self.running()))

    def try_fault(self, operation, after, victim, mode, nth):
        self.prepare(operation)
        injector = self.injectors[victim]
        injector.arm(MODES[mode], nth)
        code = self.run_command(operation)
        injector.disarm()
        if not injector.hit():
            return False
        with self.subTest(case=f"{victim} {mode} {nth}", call=injector.hit(), outcome=self.output):
            crashed = mode == "kill" and victim != "command"
            if crashed:
                self.restart(self.gateways[victim])
            if after["owners"]:
                self.ticks_until(lambda: self.is_served() and self.observe()["owners"])
            if code or crashed:
                allowed = ("", operation.done_code) if code in UNDECIDED or crashed else ("",)
                self.assertIn(self.run_command(operation), allowed, self.output)
            state = self.observe()
            if crashed and "maintenance off" in operation.command:
                state["owners"] = after["owners"]  # either gateway may have it
            self.assertEqual(state, after, "after the repeat" if code or crashed else "it has succeeded, but is not done")
            for name, command in operation.after:
                self.gateways[name].text(*command.split())
            if after["owners"] or operation.after:
                soon(self.is_served)
                self.as_host(self.check_host)
        return True

    def sweep(self, operation):
        self.prepare(operation)
        before = self.observe()
        self.assertEqual(self.run_command(operation), "", self.output)
        after = self.observe()
        self.assertNotEqual(before, after)
        sweep(operation.command, ["command", *operation.gateways], functools.partial(self.try_fault, operation, after))


for row in OPERATIONS:
    setattr(Faults, f"test_{'_'.join(row.command.split()[1:3])}", lambda self, row=row: self.sweep(row))

main()
