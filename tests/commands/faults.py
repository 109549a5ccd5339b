# SPDX-License-Identifier: Apache-2.0
"""For each command that changes something: fails its Nth system call, or kills the process there, for all N.

Both `holdfast` and the daemon take turns as the victim. Afterwards:

- hosts have lost neither data nor a reservation, and still use the LUNs that the command was not to take away;
- an exit status of 0 means that all is done, but for a LUN that the command or the status reports as not served;
- "nothing was changed" is true;
- a repeat completes the command, and the result survives a crash.

The class Power cuts the power instead (power_cut.py), which must leave the old or the new state. injector.py says how to try
a sample, or one case.
"""
import concurrent.futures
import contextlib
import dataclasses
import functools
import os
import re
import shutil
import signal
import subprocess
import unittest.mock
import zlib

import nexus
from command import HANG_S, IQN, ISCSI_PORT, PROGRAMS, TARGET, CommandTest, main, soon
from injector import FAIL, HOLD, MODES, UNDECIDED, Injector, sweep
from power_cut import PowerCuts

READ_BLOCK, READ_RESERVATION, SYNCHRONIZE_CACHE = "28000000000000000100", "5e010000000000001800", "35000000000000000000"


@dataclasses.dataclass
class Operation:
    command: str
    before: tuple = ()  # commands that prepare it
    serves: bool = True  # hosts can use the LUN `disk` throughout
    done_code: str = ""  # the error of a repeat when all is done
    repairs: tuple = ()  # the states of `disk` that it ends
    job: str = ""  # a command whose job is held until it has been cancelled
    in_steps: tuple = ()  # the parts of observe() that a power cut may leave neither old nor new, until the repeat


SNAPSHOT = ("snapshot create disk s",)
BACKUP = ("backup add job luns=disk to=/proc/nonexistent manual=on --force",)
VERSION = ("backup add job luns=disk to=DIR/backups manual=on", "backup run job")
PORTAL = ("portal add 127.0.0.2/8",)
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
    Operation("snapshot clone disk@s copy --force", SNAPSHOT, done_code="exists",
              in_steps=("configuration", "luns", "snapshots", "keys")),
    Operation("snapshot send disk@s data/stream --force", SNAPSHOT),
    Operation("snapshot receive data/received.img stream", (*SNAPSHOT, "snapshot send disk@s stream")),
    Operation("snapshot receive data/received.img increment",
              (*SNAPSHOT, "snapshot send disk@s stream", "snapshot receive data/received.img stream", "write", "snapshot create disk t",
               "snapshot send disk@t increment --since s"), in_steps=("data",)),
    Operation(f"target add {IQN}:new hosts=b", done_code="exists"),
    Operation("target set kvm alias=x"),
    Operation("target remove new --force", (f"target add {IQN}:new hosts=b",), done_code="not_found"),
    Operation(f"host add c initiators={IQN}:c", done_code="exists"),
    Operation("host set b iops=1000"),
    Operation("host remove b", done_code="not_found"),
    Operation(PORTAL[0], done_code="exists"),
    Operation("portal set storage2 group=7", PORTAL),
    Operation("portal remove storage2", PORTAL, done_code="not_found"),
    Operation("config set limits.logins=99"),
    Operation("notify set mail_from=a@example.com"),
    Operation("initiator allow kvm b"),
    Operation("initiator deny kvm b", ("initiator allow kvm b",)),
    Operation("secret set b secret --user b"),
    Operation("secret retire b", ("secret set b secret --user b", "secret set b new-secret --keep-previous")),
    Operation("token create t target=kvm pool=rbd", done_code="exists"),
    Operation("token revoke t", ("token create t target=kvm pool=rbd",), done_code="not_found"),
    Operation("reload", ("edit",)),
    Operation("pr import disk document --force", ("export",)),
    Operation("pr clear disk --force", ("register",)),
    Operation("pr prune disk --force", ("register",)),
    Operation(BACKUP[0], done_code="exists"),
    Operation("backup set job every=2d", BACKUP),
    Operation("backup remove job", BACKUP, done_code="not_found"),
    Operation("lun recover disk", ("fail flush",), repairs=("failed",)),
    Operation("lun adopt disk", ("register", "lose state"), done_code="refused", repairs=("lost_state", "strange_state"),
              in_steps=("luns",)),
    Operation("upgrade", ("edit",)),
    Operation("job cancel JOB", done_code="not_found", job="snapshot create disk s"),
    Operation("job cancel JOB", SNAPSHOT, done_code="not_found", job="snapshot clone disk@s copy --force"),
    Operation("backup open DIR/backups disk b", VERSION, done_code="exists"),
    Operation("backup close disk-backup --force", (*VERSION, "backup open DIR/backups disk b"), done_code="not_found"),
]
WITHOUT_DAEMON = ("snapshot receive", "token ")  # it accesses no file for them
# Commands that store nothing, and those that other tests interrupt.
ELSEWHERE = re.compile(r".* (list|show|status|history|export|log|explain|base|script)|status|history|top|help|complete|doctor|import .*|"
                       r"session close|notify test|initiator forget|can-stop|support|host (forget-)?paths|"
                       r"storage protect|"  # storage.py
                       r"storage (old-copies|delete)|"  # old_copies.py
                       r"storage relabel|"  # label.py
                       r"host admit|"  # admission.py
                       r"problem (ack|unack)|"  # problems.py
                       r"storage replace|"  # replace.py
                       r"recover|"  # recover_faults.py
                       r"cluster (convert|import)|"  # shared_config.py
                       r"backup (run|restore|delete|serve|verify|key)|"  # backup_faults.py
                       r"backup resume|"  # serve_early.py
                       r"pair .*|"  # pair_commands.py
                       r"init|"  # init_faults.py
                       r"cluster .*")  # cluster_faults.py


def undated(value):
    """As text, without the names of backup versions."""
    return re.sub(r"\d{8}-\d{6}", "VERSION", str(value))


class OperationTest(CommandTest):
    def configuration(self):
        other = f"      - {{lun: 1, name: other, path: {self.dir}/data/other.img, size: 1M}}\n"
        return super().configuration().replace(f"{self.dir}/disk.img", f"{self.dir}/data/disk.img") + other

    def setUp(self):
        self.make_directory()
        self.injectors = {name: Injector(self.dir / f"{name}.faults") for name in ("daemon", "command")}
        self.make_daemon(self.environment("daemon"))
        self.session = None
        self.addCleanup(self.log_out)

    def environment(self, process):
        return self.injectors[process].environment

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

    def check_host(self, both):
        for lun in (0, 1) if both else (1,):
            self.assertEqual(self.ask(lun, READ_BLOCK), self.written[lun], f"LUN {lun}")
        self.assertEqual(self.ask(1, READ_RESERVATION)[16:32], f"{0xa1:016x}")

    # ---- one case ----

    def kill_daemon(self):
        if self.daemon.process and self.daemon.process.returncode is None:
            os.killpg(self.daemon.pids[0], signal.SIGKILL)  # also if it has died, because its children may live
            self.daemon.process.wait()
        self.daemon.kill()

    def stop_daemon(self):
        self.daemon.process.terminate()
        self.log_out()
        self.assertEqual(self.daemon.process.wait(HANG_S), 0)

    def restart(self):
        self.kill_daemon()
        self.injectors["daemon"].disarm()
        self.start_daemon()
        self.log_in()

    def new_server(self):
        self.kill_daemon()
        for path in self.dir.iterdir():
            if path.is_dir():
                shutil.rmtree(path)
            elif path.suffix != ".faults":
                path.unlink()
        (self.dir / "data").mkdir()
        (self.dir / "secret").write_text("0123456789abcdef\n")
        (self.dir / "new-secret").write_text("fedcba9876543210\n")
        self.write_configuration()
        self.daemon.log.touch()

    def start_and_write(self):
        self.restart()
        self.written = {}
        self.write(0, 0x11)
        self.write(1, 0x22)
        self.does(1, "register", "0xa1")
        self.does(1, "reserve", "0xa1", 5)

    def prepare(self, operation):
        self.new_server()
        self.start_and_write()
        for step in operation.before:
            if step == "write":
                self.write(0, 0x33)
            elif step == "edit":
                self.config.write_text(self.config.read_text().replace("name: disk,", "name: disk, iops: 5000,"))
            elif step in ("register", "export"):
                self.register_absent_host(step == "export")
            elif step == "fail flush":
                self.fail_flush()
            elif step == "lose state":
                self.lose_state()
            else:
                self.text(*step.replace("DIR", str(self.dir)).split())
        self.job = self.hold_job(operation.job) if operation.job else ""

    def fail_flush(self):
        self.does(0, "fill", 0, 512, 0x11)
        self.injectors["daemon"].arm(FAIL, 1, "fdatasync disk.img")
        self.session.send(0, *nexus.COMMANDS["sync"]())
        self.assertNotEqual(self.session.status(), 0)
        self.injectors["daemon"].disarm()
        soon(lambda: self.luns()["disk"]["state"] == "failed")

    def lose_state(self):
        uuid = self.luns()["disk"]["uuid"].replace("-", "")
        self.stop_daemon()  # it waits for the disk's mark
        (self.dir / f"state/lu-{uuid}.state").unlink()
        self.restart()

    def hold_job(self, command):
        """Returns the number of its job, which has lost its client."""
        self.injectors["daemon"].arm(HOLD, *((2, "ftruncate") if "clone" in command else (1, "open disk.img")))  # as in jobs.py
        with subprocess.Popen([PROGRAMS / "holdfast", "--socket", self.socket, *command.split()]) as client:
            soon(self.injectors["daemon"].hit)
            client.kill()
        (job,) = self.request(cmd="job list")["jobs"]
        return str(job["job"])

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
        snapshots = {lun["name"]: [(undated(s["name"]), s["state"]) for s in lun["snapshots"]]
                     for lun in self.request(cmd="snapshot list")["luns"]}
        keys = {lun["name"]: re.findall(r"'key': '(\w+)'", str(lun)) for lun in self.request(cmd="pr show")["luns"]}
        data = {str(path.relative_to(self.dir)): zlib.crc32(path.read_bytes()) for path in self.dir.glob("data/**/*.img")}
        return {"configuration": re.sub(r"(uuid|cloning): [-\w\"]+", r"\1", undated(self.config.read_text())), "luns": luns,
                "snapshots": snapshots,
                "keys": keys, "data": data, "stream": [path.stat().st_size for path in self.dir.glob("data/stream")],
                "hosts": undated(self.request(cmd="host list")), "targets": undated(self.request(cmd="target list")),
                "portals": [(portal["listen"], portal["group"]) for portal in self.request(cmd="portal list")["portals"]],
                "settings": self.request(cmd="config show")["settings"],
                "tokens": [(path.name, path.stat().st_size) for path in self.dir.glob("state/api/*.token")]}

    def settled(self):
        """None while a job is held, which may have locked the list of snapshots."""
        if self.is_held():
            return None
        soon(lambda: not self.request(cmd="job list")["jobs"])
        self.await_luns()
        return self.observe()

    def is_held(self):
        return self.job and not re.search(f'cmd="job cancel" job={self.job}|state=ready.*state=ready', self.daemon.text(), re.S)

    def repair(self, operation):
        """Returns the LUNs that the fault has taken out of service, when they are back."""
        def out_of_service():
            return {name: lun["state"] for name, lun in self.luns().items()
                    if lun["state"] not in ("ready", "offline") and not (name == "disk" and lun["state"] in operation.repairs)}

        hit = out_of_service()
        for name, state in hit.items():
            if state == "failed":  # a flush
                self.text("lun", "recover", name)
        if hit:
            self.holdfast("reload")  # it retries at once
        soon(lambda: not out_of_service())
        return hit

    def run_command(self, operation):
        """Returns the code of its error: "" after a success."""
        words = operation.command.replace("DIR", str(self.dir)).replace("JOB", self.job).split()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            command = pool.submit(self.bare, "--socket", self.socket, "--json", *words, environment=self.environment("command"))
            soon(lambda: command.done() or not self.is_held())
            if not self.is_held():
                self.injectors["daemon"].release()
        self.output = command.result()
        return self.output.code()

    def before_and_after(self, operation):
        self.prepare(operation)
        before = self.settled()
        self.assertEqual(self.run_command(operation), "", self.output)
        after = self.settled()
        self.assertNotEqual(before, after)
        return before, after


class Faults(OperationTest):
    def has_ended(self, operation, mode, code):
        if operation.command.startswith("backup open"):  # the victim may have been the child that reads the destination
            with contextlib.suppress(OSError, ValueError):
                self.request(cmd="job list")
                return False
        if operation.command != "upgrade":
            return mode == "kill" and self.daemon.process.wait(HANG_S) == -signal.SIGKILL
        if mode != "kill" and code == "unreachable":
            # Only the new program may give up, and systemd starts it again.
            self.assertIn("event=upgrade program=", self.daemon.text())
            return True
        return mode == "kill" and code != "failed"  # otherwise the victim was the check of the new program

    def try_fault(self, operation, before, after, victim, mode, nth):
        """Returns False if the command has fewer calls."""
        self.prepare(operation)
        injector = self.injectors[victim]
        injector.arm(MODES[mode], nth)
        code = self.run_command(operation)
        injector.stop_counting()
        if not injector.hit():
            return False
        with self.subTest(case=f"{victim} {mode} {nth}", call=injector.hit(), outcome=self.output):
            if victim == "daemon" and self.has_ended(operation, mode, code):
                self.restart()
            elif victim == "daemon" and (flushed := re.fullmatch("fdatasync .*/data/(disk|other).img", injector.hit())):
                # A background flush may have been hit. That of a host is answered only when the LUN's state shows the error.
                self.ask(int(flushed[1] == "other"), SYNCHRONIZE_CACHE)
            if (operation.command, code) == ("lun adopt disk", "refused"):
                # The state shows the error of that attempt until the next one, which the refusal has started.
                soon(lambda: self.luns()["disk"]["state"] != "unfit")
            self.settled()
            for name, state in self.repair(operation).items():
                # These commands open the LUN again, and it is not served before its files in state_dir have been read.
                reopens = operation.command == "upgrade" or (operation.command, code) == (f"lun adopt {name}", "timeout")
                self.assertTrue(state == "failed" or not operation.serves or name not in ("disk", "other")
                                or reopens and state == "unfit" and re.search(r"\.(rollback|writers)", injector.hit()), (name, state))
            state = self.settled()
            self.check_host(operation.serves and not operation.repairs)
            if not code:
                self.assertEqual(state, after, "it has succeeded, but is not done")
            else:
                if re.search("nothing was changed|again as it was", self.output.err) and "incomplete" not in self.output.err:
                    self.assertEqual(state["configuration"], before["configuration"], "it has failed, but is done")
                allowed = ("", operation.done_code) if code in UNDECIDED else ("",)
                self.assertIn(self.run_command(operation), allowed, self.output)
                self.assertEqual(self.settled(), after, "after the repeat")
            self.restart()
            self.assertEqual(self.settled(), after, "after a crash")
            self.check_host(operation.serves)
        return True

    def sweep(self, operation):
        before, after = self.before_and_after(operation)
        victims = ["command"] if operation.command.startswith(WITHOUT_DAEMON) else self.injectors
        sweep(operation.command, victims, functools.partial(self.try_fault, operation, before, after))
        self.restart()


class Recovery(OperationTest):
    def recover_with_error(self, *before):
        operation = Operation("lun recover disk", before)
        self.prepare(operation)
        self.restart()
        self.stop_daemon()  # only after a clean stop is no background flush due, which could take the fault
        self.restart()
        self.injectors["daemon"].arm(FAIL, 1, "fdatasync disk.img")
        code = self.run_command(operation)
        self.assertTrue(self.injectors["daemon"].hit())
        return code, self.luns()["disk"]["state"]

    def test_lun_recover_reports_a_failed_flush(self):
        self.assertEqual(self.recover_with_error("fail flush"), ("failed", "failed"))
        self.assertIn("Input/output error", self.output.err)
        self.text("lun", "recover", "disk")
        self.write(0, 0x33)

    def test_lun_recover_needs_no_flush_if_read_only(self):
        self.assertEqual(self.recover_with_error("lun set disk readonly=on --force"), ("", "ready"))


class PowerTest:
    def make_directory(self):
        super().make_directory()
        self.cuts = PowerCuts(self, self.dir, ("daemon.log", "daemon.faults", "command.faults"))

    def environment(self, process):
        return self.cuts.environment(super().environment(process))

    def boot(self):
        self.restart()
        for name, lun in self.luns().items():
            if lun["state"] == "lost_writes":  # the host is listed as a writer until a moment after its flush
                self.text("lun", "recover", name)
        soon(lambda: all(lun["state"] != "lost_writes" for lun in self.luns().values()))

    def check(self, operation, before, after, ended):
        self.boot()
        state = self.settled()
        self.check_host(operation.serves and not operation.repairs)
        if not ended:
            for part in state.keys() - set(operation.in_steps):
                self.assertIn(state[part], (before[part], after[part]), part)
            self.assertIn(self.run_command(operation), ("", operation.done_code), self.output)
            state = self.settled()
        self.assertEqual(state, after)
        self.check_host(operation.serves)
        if operation.command.startswith("lun delete"):
            self.assertEqual([*self.dir.glob("data/disk*"), *self.dir.glob(f"state/lu-{self.uuid.replace('-', '')}*")], [])
        elif operation.command.startswith("lun rename"):
            self.assertEqual(self.luns()["renamed"]["uuid"], self.uuid)
        elif operation.command.startswith("snapshot rollback"):
            self.text("lun", "online", "disk", "--force")
            self.boot()
            self.assertEqual(self.ask(0, READ_BLOCK), "11" * 512)

    def sweep(self, operation):
        before, after = self.before_and_after(operation)
        self.prepare(operation)
        self.uuid = self.luns()["disk"].get("uuid")
        self.cuts.sweep(lambda: self.assertEqual(self.run_command(operation), "", self.output),
                        functools.partial(self.check, operation, before, after), self.kill_daemon)

    def test_first_start(self):
        uuids = {}

        def start():
            self.start_and_write()
            uuids.update({name: lun["uuid"] for name, lun in self.luns().items()})

        def check(ended):
            self.boot()
            self.assertEqual([lun["state"] for lun in self.luns().values()], ["ready"] * 2)
            if ended:
                self.assertEqual({name: lun["uuid"] for name, lun in self.luns().items()}, uuids)
                self.check_host(True)

        self.new_server()
        self.cuts.sweep(start, check, self.kill_daemon)


class Power(PowerTest, OperationTest):
    pass


class FailoverPower(PowerTest, OperationTest):
    """The daemon wants its files on a volume, and starts with applied.yaml."""

    def setUp(self):
        with unittest.mock.patch("tempfile.tempdir", "/dev/shm"):
            super().setUp()
        self.daemon.command += ("--failover",)

    def test_change(self):
        self.sweep(Operation("initiator deny kvm b", ("initiator allow kvm b",)))


class Table(CommandTest):
    def test_no_command_is_left_out(self):
        for name in self.command_names():
            self.assertTrue(ELSEWHERE.fullmatch(name) or any(f"{o.command} ".startswith(f"{name} ") for o in OPERATIONS), name)


def add_tests():
    for index, row in enumerate(OPERATIONS):
        power = FailoverPower if "edit" in row.before else Power  # only with --failover is an edit stored before the answer
        for cases in [Faults] if row.job else [Faults, power]:  # a cut ends a job, too
            setattr(cases, f"test_{'_'.join(row.command.split()[:2])}_{index}", lambda self, row=row: self.sweep(row))


add_tests()
main()
