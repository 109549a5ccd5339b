# SPDX-License-Identifier: Apache-2.0
"""The fixture of command tests: each test gets a daemon in a temporary directory, and runs `holdfast` there. run.sh starts them."""
import dataclasses
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import unittest

from fixture import BUILD, HANG_S, IQN, ISCSI_PORT, TARGET, Hosts, Program, is_opening, soon

__all__ = ["HANG_S", "IQN", "ISCSI_PORT", "PROGRAMS", "TARGET", "CommandTest", "GatewayTest", "main", "soon"]
PROGRAMS = pathlib.Path(BUILD).resolve()


@dataclasses.dataclass
class Outcome:
    status: int
    out: str
    err: str

    def json(self):
        """Fails unless the output is one document in UTF-8."""
        return json.loads(self.out.encode())

    def code(self):
        """The error code of a command with --json, "killed", or "" after a success."""
        if self.status <= 0:
            return "killed" if self.status else ""
        return re.search(r'"code": "(\w+)"', self.out + self.err)[1]


class CommandTest(unittest.TestCase):
    """The target `kvm` has the LUN `disk`, which the host `a` sees. Commands run in `self.dir`."""
    DAEMON, CLI = "holdfastd", "holdfast"
    maxDiff = None

    def configuration(self):
        # With more buffers, each start fills huge pages, which takes a fifth of a fault sweep's time.
        return f"""\
state_dir: {self.dir}/state
control: {self.socket}
reactors: 1
limits: {{buffers: 128M, nop_interval: 3600, login_timeout: 3600}}
portals: [{{name: net, listen: "127.0.0.1:{ISCSI_PORT}"}}]
hosts:
  - {{name: a, initiators: ["{IQN}:a"]}}
  - {{name: b, initiators: ["{IQN}:b"]}}
targets:
  - name: {TARGET}
    hosts: [a]
    luns:
      - {{lun: 0, name: disk, path: {self.dir}/disk.img, size: 1M}}
"""

    def need_mounts(self):
        if not os.environ.get("HF_CAN_MOUNT"):
            print(f"SKIP {self.id()}: needs root and a mount namespace")
            self.skipTest("cannot mount")

    def setUp(self):
        self.make_directory()
        self.write_configuration()
        self.make_daemon()
        self.start_daemon()

    def make_directory(self):
        temporary = tempfile.TemporaryDirectory()
        self.addCleanup(temporary.cleanup)
        self.dir = pathlib.Path(temporary.name).resolve()
        self.config, self.socket = self.dir / "holdfast.yaml", self.dir / "control.sock"

    def write_configuration(self):
        self.config.write_text(self.configuration())
        self.config.chmod(0o600)

    def make_daemon(self, environment=()):
        # AddressSanitizer wants to be loaded before injector.c.
        sanitizer = f"ASAN_OPTIONS={os.getenv('ASAN_OPTIONS', '')}:verify_asan_link_order=0"
        self.daemon = Program(self.dir / "daemon.log", "state=ready", "env", sanitizer, *environment, PROGRAMS / self.DAEMON, "--config",
                              self.config)
        self.addCleanup(self.end_daemon, crash=False)

    def start_daemon(self):
        self.daemon.start()
        self.await_luns()

    def await_luns(self):
        """Until each LUN is open, or has a reason not to be. A start and a command wait only 5 s for that."""
        soon(lambda: not any(map(is_opening, self.luns().values())))

    def end_daemon(self, crash=True):
        process = self.daemon.process
        if not (self.daemon.kill() if crash else self.daemon.end()):
            log = self.daemon.text()
            # The runner repeats lines with this word in its summary.
            self.fail(f"{log[-3000:]}FAIL: the daemon ended with status {process.returncode} after {log[-300:]!r}")
        self.assertEqual(self.daemon.reports(), "")

    def hosts(self):
        hosts = Hosts()
        self.addCleanup(hosts.close)
        return hosts

    def bare(self, *arguments, stdin="", stdout=subprocess.PIPE, environment=()):
        """Runs `holdfast` with only these arguments. Surrogates stand for bytes that are not UTF-8, in both directions."""
        done = subprocess.run([PROGRAMS / self.CLI, *arguments], input=stdin, stdout=stdout, stderr=subprocess.PIPE, cwd=self.dir,
                              env=os.environ | dict(pair.split("=", 1) for pair in environment), encoding="utf-8",
                              errors="surrogateescape", timeout=HANG_S, check=False)
        if not environment or done.returncode != -signal.SIGKILL:
            self.assertGreaterEqual(done.returncode, 0, done.stderr[-3000:])
        self.assertNotRegex(done.stderr, "Sanitizer|runtime error")
        return Outcome(done.returncode, done.stdout, done.stderr)

    def complete(self, *words):
        return self.bare("complete", "--socket", self.socket, *words, "").out.split()

    def command_names(self):
        return [name for first in self.complete() for name in [f"{first} {second}" for second in self.complete("help", first)] or [first]]

    def holdfast(self, *arguments, **streams):
        return self.bare("--socket", self.socket, *arguments, **streams)

    def text(self, *arguments, **streams):
        """The output of a command that must succeed."""
        done = self.holdfast(*arguments, **streams)
        self.assertEqual(done.status, 0, (arguments, done))
        return done.out

    def json(self, *arguments):
        return json.loads(self.text("--json", *arguments))

    def refused(self, status, code, *arguments):
        """Runs a command that must fail and change nothing. Returns its standard error."""
        before = self.state()
        done = self.holdfast("--json", *arguments)
        self.assertEqual((done.status, done.json().get("error", {}).get("code")), (status, code), (arguments, done))
        self.assertEqual(self.state(), before, arguments)
        return done.err

    def request(self, **request):
        """The result of a request to the control socket, which is cheaper than a command."""
        return self.answer(**request)["result"]

    def answer(self, wait=True, **request):
        with socket.socket(socket.AF_UNIX) as s, s.makefile("rb") as answers:
            s.settimeout(HANG_S)
            s.connect(str(self.socket))
            s.sendall(json.dumps(request).encode() + b"\n")
            return json.loads(answers.readline()) if wait else None

    def luns(self):
        return {lun["name"]: lun for lun in self.request(cmd="lun list")["luns"]}

    def state(self):
        """What a refused command must not change: the configuration, the LUNs, and the names of all files."""
        listed = self.luns()
        luns = {name: [lun[member] for member in ("target", "lun", "state", "size", "readonly")] for name, lun in listed.items()}
        # Nothing waits for the lock or the first record of a journal, which create their files. That of a refused LUN still counts.
        uuids = "|".join(lun["uuid"].replace("-", "") for lun in listed.values() if lun["uuid"])
        journals = rf"/state/(sessions|lu-({uuids})\.\w+)\.0$"
        # The mock Ceph replaces its files all the time. The daemon writes these in the background, after an earlier change or for hosts.
        background = re.compile(rf"{journals}|/\.holdfast-config|"
                                r"/state/(applied\.yaml|cluster-|events\.|host-(luns|paths)|load-history|notified|"
                                r"sessions\.lock|shown-|lu-\w+\.writers)")
        paths = []
        for at, dirs, files in os.walk(self.dir):
            if at == f"{self.dir}/build":  # the guides' tests mount the build directory, where other jobs write their logs
                dirs.clear()
            elif at != f"{self.dir}/ceph":
                paths += [os.path.join(at, name) for name in dirs + files]
        return self.config.read_text(), luns, sorted(path for path in paths if not background.search(path))


class GatewayTest(CommandTest):
    """The only gateway, `gw`, of a cluster on the mock Ceph (tests/mock)."""
    DAEMON = "tests/mock/holdfastd"

    def configuration(self):
        (self.dir / "ceph").mkdir()
        (self.dir / "ceph/1.conf").touch()
        ceph = f"ceph_conf: {self.dir}/ceph/1.conf, user: holdfast"
        return (super().configuration().replace(f"path: {self.dir}/disk.img", f"backend: rbd, pool: rbd, image: disk, {ceph}")
                + f"cluster: {{name: hv, gateway: gw, {ceph}}}\n")

    def setUp(self):
        super().setUp()
        soon(lambda: self.luns()["disk"]["state"] == "ready")


class Counts(unittest.TextTestResult):
    """Counts each subtest as a test."""
    passed = 0

    def addSuccess(self, test):
        super().addSuccess(test)
        self.passed += 1

    def addSubTest(self, test, subtest, err):
        super().addSubTest(test, subtest, err)
        self.passed += err is None


def remove_in_use(directory):
    """A running daemon may add, rename or remove a file there meanwhile, such as its configuration copy."""
    soon(lambda: shutil.rmtree(directory, ignore_errors=True) or not directory.exists())


def main():
    result = unittest.main(exit=False, testRunner=unittest.TextTestRunner(resultclass=Counts)).result
    print(f"{result.passed} passed, {len(result.failures + result.errors)} failed, {len(result.skipped)} skipped")
    sys.exit(not result.wasSuccessful())
