# SPDX-License-Identifier: Apache-2.0
"""A daemon and its API server in a temporary directory, for calls.py. Every response is checked against the OpenAPI file."""
import contextlib
import functools
import http.client
import json
import os
import pathlib
import re
import signal
import socket
import ssl
import subprocess
import tempfile
import threading
import time
import unittest
import urllib.parse

BUILD = os.environ["HF_BUILD"]
ISCSI_PORT, API_PORT = os.environ["HF_PORTS"].split()
IQN = "iqn.2026-11.com.example"
TARGET = f"{IQN}:kvm"
M = 1 << 20
HANG_S = 120
os.environ.setdefault("HOLDFAST_QUIET_MS", "0")  # many tests roll back or delete right after a write


def soon(condition):
    """A condition that misses a file is not true yet, because the daemon creates and replaces its files in the background."""
    end, pause = time.monotonic() + HANG_S, 0.005
    while True:
        try:
            if condition():
                return
        except FileNotFoundError:
            if time.monotonic() >= end:
                raise
        assert time.monotonic() < end, "the condition has not come true"
        time.sleep(pause)
        pause = min(pause * 1.5, 0.2)


@functools.cache
def checks_leaks():
    with open(f"{BUILD}/holdfastd", "rb") as program:
        return b"__asan_init" in program.read(M)  # its dynamic symbols come first


def is_opening(lun):
    """An attempt shows as no_answer after a second, and as waiting_for_lock without a reason just before it succeeds."""
    return lun["state"] in ("opening", "no_answer") or (lun["state"] == "waiting_for_lock" and not lun.get("why"))


def children(pid="self"):
    for thread in os.listdir(f"/proc/{pid}/task"):
        with contextlib.suppress(OSError):  # the thread has just ended
            yield from map(int, pathlib.Path(f"/proc/{pid}/task/{thread}/children").read_text().split())


class Program:
    """Runs in a process group of its own. Its log grows over all starts."""

    def __init__(self, log, ready, *command):
        self.log, self.ready, self.command = log, ready, command
        self.process = None
        log.touch()

    @property
    def process(self):
        """Its Popen, or None. If a thread was slow, an upgrade continues in a new process: our child too, and in the same group."""
        for pid in children() if self.popen else ():
            with contextlib.suppress(OSError):
                if pid not in self.pids and os.getpgid(pid) == self.pids[0] and self.is_successor(pid):
                    self.pids.append(pid)
                    self.popen.pid, self.popen.returncode = pid, None
        return self.popen

    @process.setter
    def process(self, popen):
        self.popen, self.pids = popen, [popen.pid] if popen else []

    def is_successor(self, pid):
        """As opposed to an orphaned helper. A process that has ended has no arguments left, so the log tells."""
        return f" pid={pid} " in self.text() or b"holdfastd\0" in pathlib.Path(f"/proc/{pid}/cmdline").read_bytes()

    def text(self):
        return self.log.read_text(errors="replace")

    def start(self):
        before = self.text().count(self.ready)
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(self.command, stderr=log, start_new_session=True)
        soon(lambda: self.text().count(self.ready) > before or self.process.poll() is not None)
        assert self.process.poll() is None, self.text()

    def kill(self):
        """Returns whether it was still running."""
        process, self.process = self.process, None
        if not process or process.poll() is not None:
            return not process
        os.killpg(os.getpgid(process.pid), signal.SIGKILL)
        process.wait()
        return True

    def end(self):
        """As kill(). But where LeakSanitizer would check the program, it first stops in order. A test may leave a disk broken, so
        any exit status will do."""
        process = self.process
        if not checks_leaks() or not process or process.poll() is not None:
            return self.kill()
        group = os.getpgid(process.pid)
        try:
            process.terminate()
            process.send_signal(signal.SIGCONT)
            process.wait(HANG_S)
        finally:
            self.process = None
            with contextlib.suppress(ProcessLookupError):
                os.killpg(group, signal.SIGKILL)
        return process.returncode >= 0

    def reports(self):
        """Those of sanitizers, or ""."""
        found = re.search(r"(?s)[^\n]*(Sanitizer|runtime error).{,6000}", self.text())
        return found[0] if found else ""


def is_closed(port):
    with socket.socket() as s:
        return s.connect_ex(("127.0.0.1", int(port))) != 0


def use_all_numbers(*state_dirs):
    """As if TARGET had had a disk at each LUN number just now, except at those that it really had.

    Pass the directories of all gateways: only one that has served a LUN has a record with the target's name."""
    records = (path for state_dir in state_dirs for path in state_dir.glob("shown-*-0"))
    prefix = next(path for path in records if f" {TARGET} " in path.read_text()).name.rpartition("-")[0]
    for state_dir in state_dirs:
        for lun in range(4096):
            with open(state_dir / f"{prefix}-{lun}", "a", encoding="utf-8"):
                pass


class Relay:
    """Stands at the path of the control socket. hook(request, answered) is called before and after each request; False cuts it off."""

    def __init__(self, path):
        self.path, self.real, self.own = path, path.with_name("real.sock"), path.with_name("relay.sock")
        self.hook = lambda request, answered: True
        self.listener = socket.socket(socket.AF_UNIX)
        self.listener.bind(str(self.own))
        self.listener.listen()
        threading.Thread(target=self.accept, daemon=True).start()

    def insert(self):
        self.path.replace(self.real)
        self.path.symlink_to(self.own)

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self):
        try:
            while True:
                threading.Thread(target=self.serve, args=self.listener.accept()[:1], daemon=True).start()
        except OSError:
            pass

    def serve(self, client):
        with client, socket.socket(socket.AF_UNIX) as daemon, client.makefile("rb") as requests, daemon.makefile("rb") as answers:
            try:
                daemon.connect(str(self.real))
                for line in requests:
                    if not self.hook(json.loads(line), False):
                        return
                    daemon.sendall(line)
                    answer = answers.readline()
                    if not answer or not self.hook(json.loads(line), True):
                        return
                    client.sendall(answer)
            except OSError:
                pass


class Hosts:
    """Initiators, played by tests/daemon/nexus.py."""

    def __init__(self):
        self.process = subprocess.Popen(["python3", "tests/daemon/nexus.py", ISCSI_PORT], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        text=True)
        self.sessions = 0

    def close(self):
        if self.process.returncode is None:
            self.process.kill()
            self.process.communicate()

    def tell(self, *words):
        print(*words, file=self.process.stdin, flush=True)
        return self.process.stdout.readline().strip()

    def login(self, host):
        assert self.tell("open", TARGET, f"{IQN}:{host}", 1).startswith("open")
        self.sessions += 1
        return self.sessions - 1

    def ask(self, session, disk, cdb):
        while (answer := self.tell("ask", session, disk["lun"], cdb)).startswith("6/"):
            pass
        return answer

    def create_device(self, session, disk):
        """As Linux does when it finds a disk."""
        pages = (f"1201{page}000400" for page in ("00", "80", "83", "b0"))
        for cdb in "120000002400", "120000006000", *pages, "9e10" + "00" * 11 + "200000":
            self.ask(session, disk, cdb)

    def does(self, action, session, disk, *arguments):
        self.ask(session, disk, "00" * 6)
        answer = self.tell(action, session, disk["lun"], *arguments)
        assert answer == "status 00", answer

    def write(self, session, disk, value):
        self.does("fill", session, disk, 0, 512, value)

    def read(self, session, disk):
        """The value of each byte of block 0, or the sense code."""
        answer = self.ask(session, disk, "28000000000000000100")
        return int(answer[:2], 16) if answer == answer[:2] * 512 else answer


class Fixture(unittest.TestCase):
    """The token `self.token` has the directory `self.disks` and the target TARGET. The LUNs of the configuration are not its own."""
    DAEMON = "holdfastd"
    maxDiff = None

    def configuration(self):
        return f"""
state_dir: {self.dir}/state
control: {self.dir}/control.sock
reactors: 1
limits: {{nop_interval: 3600, login_timeout: 3600}}
api: {{listen: "127.0.0.1:{API_PORT}", rate: 100000}}
portals: [{{name: net, listen: "127.0.0.1:{ISCSI_PORT}"}}]
hosts:
  - {{name: a, initiators: ["{IQN}:a"]}}
  - {{name: b, initiators: ["{IQN}:b"]}}
  - {{name: stranger, initiators: ["{IQN}:stranger"]}}
targets:
  - name: {TARGET}
    hosts: [a, b]
    luns:
      - {{lun: 0, name: outside, path: {self.dir}/outside.img, size: 1M}}
  - name: {IQN}:other
    hosts: [stranger]
    luns:
      - {{lun: 0, name: neighbour, path: {self.disks}/neighbour.img, size: 1M}}
"""

    def place(self):
        return [f"directory={self.disks}"]

    def setUp(self):
        temporary = tempfile.TemporaryDirectory()
        self.addCleanup(temporary.cleanup)
        self.dir = pathlib.Path(temporary.name).resolve()
        self.disks, self.config = self.dir / "disks", self.dir / "holdfast.yaml"
        self.disks.mkdir()
        self.config.write_text(self.configuration())
        self.daemon = Program(self.dir / "daemon.log", "state=ready", f"{BUILD}/{self.DAEMON}", "--config", self.config)
        self.server = Program(self.dir / "api.log", "event=api_ready", f"{BUILD}/holdfast-api", "--config", self.config)
        for program in self.daemon, self.server:
            self.addCleanup(self.end, program)
            program.start()
        self.await_luns()
        self.tls = ssl.create_default_context(cafile=self.dir / "state/api/certificate.pem")
        self.token = self.new_token("main")

    def end(self, program):
        """The server stops in order, so that a sanitizer looks for leaks."""
        if program is self.server and program.process:
            program.process.terminate()
            self.assertEqual(program.process.wait(HANG_S), 0, program.text()[-3000:])
        else:
            self.assertTrue(program.end(), program.text()[-3000:])
        self.assertEqual(program.reports(), "")
        soon(lambda: program is not self.server or is_closed(API_PORT))

    def await_luns(self):
        soon(lambda: not any(map(is_opening, json.loads(self.cli("--json", "lun", "list"))["luns"])))

    def hosts(self):
        hosts = Hosts()
        self.addCleanup(hosts.close)
        return hosts

    def cli(self, *arguments):
        done = subprocess.run([f"{BUILD}/holdfast", "--socket", self.dir / "control.sock", *arguments], capture_output=True, text=True,
                              timeout=HANG_S, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def new_token(self, name, *keys, target=TARGET, place=None):
        return self.cli("token", "create", name, f"target={target}", *(place or self.place()), *keys).strip()

    def files(self):
        return sorted(str(path.relative_to(self.disks)) for path in self.disks.rglob("*")
                      if path.is_file() and not path.name.startswith(".holdfast-config"))

    def request(self, method, path, body=None, token=None, name=None):
        """token "": none. Returns the status and the body."""
        token = self.token if token is None else token
        connection = http.client.HTTPSConnection("127.0.0.1", API_PORT, context=self.tls, timeout=HANG_S)
        headers = {"Content-Type": "application/json", **({"Authorization": f"Bearer {token}"} if token else {})}
        try:
            connection.request(method, path, None if body is None else json.dumps(body), headers)
            response = connection.getresponse()
            status, answer = response.status, json.load(response)
        finally:
            connection.close()
        import openapi  # it is slow to load, and most tests make no call
        openapi.check_response(name, status, answer)
        return status, answer

    def call(self, name, body=None, token=None, query="", **parameters):
        """name: an operationId."""
        import openapi
        method, path = openapi.OPERATIONS[name]
        path = path.format(**{key: urllib.parse.quote(value, safe="") for key, value in parameters.items()})
        return self.request(method, path + query, body, token, name)

    def gives(self, expected, name, body=None, **arguments):
        """expected: a status, or the code of an error. Returns the body."""
        status, answer = self.call(name, body, **arguments)
        self.assertEqual(answer["error"]["code"] if status >= 400 else status, expected, (name, body, arguments, answer))
        return answer

    def create(self, disk, size=M, **arguments):
        return self.gives(201, "createDisk", {"size": size}, disk=disk, **arguments)

    def names(self, **arguments):
        return sorted(disk["name"] for disk in self.gives(200, "listDisks", **arguments)["disks"])

    def snapshots(self, disk):
        return [snapshot["name"] for snapshot in self.gives(200, "listSnapshots", disk=disk)["snapshots"]]
