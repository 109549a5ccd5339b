# SPDX-License-Identifier: Apache-2.0
"""For each command that changes something: fails its Nth system call, or kills the process there, for all N.

Both `holdfast` and the daemon take turns as the victim. Afterwards:

- hosts have lost neither data nor a reservation, and still use the LUNs that the command was not to take away;
- an exit status of 0 means that all is done, but for a LUN that the command or the status reports as not served;
- "nothing was changed" is true;
- a repeat completes the command, and the result survives a crash.

HF_STRIDE=K tries only each Kth N. HF_CASE="daemon kill 17" tries one.
"""
import dataclasses
import hashlib
import itertools
import os
import re
import shutil
import zlib

import nexus
from command import IQN, ISCSI_PORT, TARGET, CommandTest, main, soon
from injector import FAIL, KILL, Injector

STRIDE = int(os.getenv("HF_STRIDE", "1"))
READ_BLOCK, READ_RESERVATION = "28000000000000000100", "5e010000000000001800"
# With these codes the command says that it does not know the outcome, or that the change stays without its full effect.
UNDECIDED = {"unreachable", "timeout", "unfinished"}


@dataclasses.dataclass
class Operation:
    command: str
    before: tuple = ()  # commands that prepare it
    serves: bool = True  # hosts can use the LUN `disk` throughout
    done_code: str = ""  # the error of a repeat when all is done


SNAPSHOT = ("snapshot create disk s",)
BACKUP = ("backup add job luns=disk to=/nonexistent manual=on --force",)
OPERATIONS = [
    Operation("lun add kvm new path=DIR/data/new.img size=1M", done_code="exists"),
    Operation("lun set disk iops=5000"),
    Operation("lun set disk preallocate=on --force", serves=False),
    Operation("lun map disk b"),
    Operation("lun unmap disk b --force", ("lun map disk b",)),
    Operation("lun resize disk 2M"),
    Operation("lun offline disk --force", serves=False),
    Operation("lun online disk", ("lun offline disk --force",), serves=False),
    Operation("lun remove disk --force", ("lun offline disk --force",), serves=False, done_code="not_found"),
    Operation("lun delete disk --force", SNAPSHOT, serves=False, done_code="not_found"),
    Operation("lun rename disk renamed --force", SNAPSHOT, serves=False, done_code="not_found"),
    Operation("snapshot create disk s", done_code="refused"),
    Operation("snapshot create disk other s", done_code="refused"),
    Operation("snapshot delete disk@s", SNAPSHOT, done_code="not_found"),
    Operation("snapshot rollback disk@s --force --no-snapshot", (*SNAPSHOT, "write", "lun offline disk --force"), serves=False),
    Operation("snapshot clone disk@s copy --force", SNAPSHOT, done_code="exists"),
    Operation("snapshot send disk@s data/stream --force", SNAPSHOT),
    Operation("snapshot receive data/received.img stream", (*SNAPSHOT, "snapshot send disk@s stream")),
    Operation(f"target add {IQN}:new hosts=b", done_code="exists"),
    Operation("target set kvm alias=x"),
    Operation("target remove new --force", (f"target add {IQN}:new hosts=b",), done_code="not_found"),
    Operation(f"host add c initiators={IQN}:c", done_code="exists"),
    Operation("host set b iops=1000"),
    Operation("host remove b", done_code="not_found"),
    Operation("initiator allow kvm b"),
    Operation("initiator deny kvm b", ("initiator allow kvm b",)),
    Operation("secret set b secret --user b"),
    Operation("token create t target=kvm pool=rbd", done_code="exists"),
    Operation("token revoke t", ("token create t target=kvm pool=rbd",), done_code="not_found"),
    Operation("reload", ("edit",)),
    Operation("pr import disk document --force", ("export",)),
    Operation("pr clear disk --force", ("register",)),
    Operation("pr prune disk --force", ("register",)),
    Operation(BACKUP[0], done_code="exists"),
    Operation("backup set job every=2d", BACKUP),
    Operation("backup remove job", BACKUP, done_code="not_found"),
]
# Commands that store nothing, and those that other tests interrupt.
ELSEWHERE = re.compile(r".* (list|show|status|history|export|log|explain|base)|status|top|help|complete|doctor|import .*|session close|"
                       r"job cancel|"  # jobs.py
                       r"notify test|"
                       r"backup (run|restore|delete|serve|verify|key)|"  # backup_faults.py
                       r"lun (recover|adopt)|"  # tests/daemon/trouble.sh, tie.sh
                       r"init|upgrade|"  # tests/daemon/init.sh, upgrade.sh
                       r"cluster .*")  # tests/gwsim


class Faults(CommandTest):
    def configuration(self):
        other = f"      - {{lun: 1, name: other, path: {self.dir}/data/other.img, size: 1M}}\n"
        return super().configuration().replace(f"{self.dir}/disk.img", f"{self.dir}/data/disk.img") + other

    def setUp(self):
        self.make_directory()
        self.injectors = {name: Injector(self.dir / f"{name}.faults") for name in ("daemon", "command")}
        self.make_daemon(self.injectors["daemon"].environment)
        self.session = None
        self.addCleanup(self.log_out)

    # ---- the host ----

    def log_out(self):
        if self.session:
            self.session.s.close()
        self.session = None

    def log_in(self):
        self.log_out()
        self.session = nexus.Session(int(ISCSI_PORT), TARGET, f"{IQN}:a", 1)

    def ask(self, lun, cdb):
        while (answer := nexus.ask(self.session, lun, cdb, True)).startswith("6/"):
            pass
        return answer

    def does(self, lun, action, *arguments):
        self.assertEqual(self.ask(lun, "00" * 6), "")
        self.session.send(lun, *nexus.COMMANDS[action](*arguments))
        self.assertEqual(self.session.status(), 0)

    def write(self, lun, value):
        self.does(lun, "fill", 0, 512, value)
        self.does(lun, "sync")
        self.written[lun] = f"{value:02x}" * 512

    def check_host(self, operation):
        for lun in (0, 1) if operation.serves else (1,):
            self.assertEqual(self.ask(lun, READ_BLOCK), self.written[lun], f"LUN {lun}")
        self.assertEqual(self.ask(1, READ_RESERVATION)[16:32], f"{0xa1:016x}")

    # ---- one case ----

    def restart(self):
        self.daemon.kill()
        self.start_daemon()
        self.log_in()

    def prepare(self, operation):
        self.daemon.kill()
        for path in self.dir.iterdir():
            if path.is_dir():
                shutil.rmtree(path)
            elif path.suffix != ".faults":
                path.unlink()
        (self.dir / "data").mkdir()
        (self.dir / "secret").write_text("0123456789abcdef\n")
        self.write_configuration()
        self.daemon.log.touch()
        self.restart()
        self.written = {}
        self.write(0, 0x11)
        self.write(1, 0x22)
        self.does(1, "register", "0xa1")
        self.does(1, "reserve", "0xa1", 5)
        for step in operation.before:
            if step == "write":
                self.write(0, 0x33)
            elif step == "edit":
                self.config.write_text(self.config.read_text().replace("name: disk,", "name: disk, iops: 5000,"))
            elif step in ("register", "export"):
                self.register_absent_host(step == "export")
            else:
                self.text(*step.split())

    def register_absent_host(self, export):
        """export: the registration goes into a document instead."""
        own, self.session = self.session, nexus.Session(int(ISCSI_PORT), TARGET, f"{IQN}:a", 2)
        self.does(0, "register", "0xb2")
        nexus.logout(self.session)
        self.log_out()
        self.session = own
        soon(lambda: len(self.request(cmd="session list")["sessions"]) == 1)
        if export:
            (self.dir / "document").write_text(self.text("pr", "export", "disk"))
            self.text("pr", "clear", "disk", "--force")

    def observe(self):
        """All that the commands change, without what is random."""
        luns = {name: [lun[member] for member in ("lun", "state", "size", "readonly", "limits")] for name, lun in self.luns().items()}
        snapshots = {lun["name"]: [(s["name"], s["state"]) for s in lun["snapshots"]] for lun in self.request(cmd="snapshot list")["luns"]}
        keys = {lun["name"]: re.findall(r"'key': '(\w+)'", str(lun)) for lun in self.request(cmd="pr show")["luns"]}
        data = {str(path.relative_to(self.dir)): hashlib.sha1(path.read_bytes()).hexdigest()[:8] for path in self.dir.glob("data/**/*.img")}
        return {"configuration": re.sub(r"uuid: [-\w\"]+", "uuid", self.config.read_text()), "luns": luns, "snapshots": snapshots,
                "keys": keys, "data": data, "stream": [path.stat().st_size for path in self.dir.glob("data/stream")],
                "hosts": self.request(cmd="host list"), "targets": self.request(cmd="target list"),
                "tokens": [path.name for path in self.dir.glob("state/api/*.token")]}

    def settled(self):
        soon(lambda: not self.request(cmd="job list")["jobs"] and all(lun["state"] != "opening" for lun in self.luns().values()))
        return self.observe()

    def repair(self):
        """Returns the LUNs that the fault has taken out of service, when they are back."""
        hit = {name: lun["state"] for name, lun in self.luns().items() if lun["state"] not in ("ready", "offline")}
        for name, state in hit.items():
            if state == "failed":  # a flush
                self.text("lun", "recover", name)
        if hit:
            self.holdfast("reload")  # it retries at once
        soon(lambda: all(lun["state"] in ("ready", "offline") for lun in self.luns().values()))
        return hit

    def run_command(self, operation):
        """Returns the code of its error: "" after a success."""
        done = self.bare("--socket", self.socket, "--json", *operation.command.replace("DIR", str(self.dir)).split(),
                         environment=self.injectors["command"].environment)
        self.output = done
        if done.status <= 0:
            return "killed" if done.status else ""
        return re.search(r'"code": "(\w+)"', done.out + done.err)[1]

    def try_fault(self, operation, victim, mode, nth, before, after):
        """Returns False if the command has fewer calls."""
        self.prepare(operation)
        injector = self.injectors[victim]
        injector.arm(mode, nth)
        code = self.run_command(operation)
        injector.disarm()
        if not injector.hit():
            return False
        with self.subTest(case=f"{victim} {'kill' if mode == KILL else 'fail'} {nth}", call=injector.hit(), outcome=self.output):
            if victim == "daemon" and mode == KILL:
                self.daemon.process.wait()
                self.restart()
            self.settled()
            for name, state in self.repair().items():
                self.assertTrue(state == "failed" or not operation.serves or name not in ("disk", "other"), (name, state))
            state = self.settled()
            self.check_host(operation)
            if not code:
                self.assertEqual(state, after, "it has succeeded, but is not done")
            else:
                if re.search("nothing was changed|again as it was", self.output.err) and "incomplete" not in self.output.err:
                    self.assertEqual(state["configuration"], before["configuration"], "it has failed, but is done")
                allowed = ("", operation.done_code) if code in {"killed", *UNDECIDED} else ("",)
                self.assertIn(self.run_command(operation), allowed, self.output)
                self.assertEqual(self.settled(), after, "after the repeat")
            self.restart()
            self.assertEqual(self.settled(), after, "after a crash")
            self.check_host(operation)
        return True

    def sweep(self, operation):
        self.prepare(operation)
        before = self.settled()
        self.assertEqual(self.run_command(operation), "", self.output)
        after = self.settled()
        self.assertNotEqual(before, after)
        if case := os.getenv("HF_CASE"):
            victim, mode, nth = case.split()
            self.assertTrue(self.try_fault(operation, victim, KILL if mode == "kill" else FAIL, int(nth), before, after))
            return
        for victim, mode in itertools.product(self.injectors, (FAIL, KILL)):
            # The commands share most of their calls, so each begins at another one.
            first = 1 + zlib.crc32(f"{operation.command} {mode}".encode()) % STRIDE
            for nth in itertools.count(first, STRIDE):
                if not self.try_fault(operation, victim, mode, nth, before, after):
                    break


class Table(CommandTest):
    def test_no_command_is_left_out(self):
        for name in self.command_names():
            self.assertTrue(ELSEWHERE.fullmatch(name) or any(f"{o.command} ".startswith(f"{name} ") for o in OPERATIONS), name)


for index, row in enumerate(OPERATIONS):
    setattr(Faults, f"test_{'_'.join(row.command.split()[:2])}_{index}", lambda self, row=row: self.sweep(row))

main()
