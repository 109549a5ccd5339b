# SPDX-License-Identifier: Apache-2.0
"""Several gateways with a shared configuration on the mock Ceph (tests/mock). Its clock stands still unless a test lets time pass."""
import contextlib
import fcntl
import json
import os
import signal
import threading

from command import IQN, ISCSI_PORT, TARGET, CommandTest, soon

SECTIONS = f"""\
hosts:
  - {{name: a, initiators: ["{IQN}:a"]}}  # the first host
  - {{name: b, initiators: ["{IQN}:b"]}}
targets:
  - name: {TARGET}
    hosts: [a, b]
    luns:
      - {{lun: 0, name: disk, backend: rbd, image: disk, size: 1M, ceph_conf: CEPH/all.conf}}
"""
TICK_MS = 900  # less than a lease


class Gateway(CommandTest):
    """One daemon, with the methods of CommandTest. Images are opened with ceph/all.conf, and the table with ceph/NAME.conf."""
    DAEMON = "tests/mock/holdfastd"
    __eq__, __hash__ = object.__eq__, object.__hash__  # TestCase would take all gateways for equal

    def __init__(self, cluster, number, sections):
        super().__init__()
        self.cluster, self.number, self.name, self.sections = cluster, number, f"gw{number}", sections
        self.address = f"127.0.0.{number}"
        self.addCleanup = cluster.addCleanup
        self.beats = False
        self.make_directory()
        (cluster.ceph / f"{self.name}.conf").touch()
        self.write_configuration()
        self.make_daemon([f"MOCK_CLOCK={cluster.clock}"])

    def configuration(self):
        return f"""\
state_dir: {self.dir}/state
control: {self.socket}
reactors: 1
limits: {{nop_interval: 3600, login_timeout: 3600}}
cluster: {{name: hv, gateway: {self.name}, ceph_conf: {self.cluster.ceph}/{self.name}.conf}}
portals: [{{name: net, listen: "{self.address}:{ISCSI_PORT}", group: {self.number}}}]
""" + self.sections.replace("CEPH", str(self.cluster.ceph))

    def status(self):
        return self.request(cmd="cluster status")

    def warnings(self):
        return [warning["text"] for warning in self.status()["warnings"]]

    def beat(self):
        """0 while a state pool that was emptied lacks its heartbeat."""
        words = read(self.cluster.ceph / f"holdfast.hv@gw.{self.name}").split()
        return int(words[2]) if words else 0

    def await_joined(self):
        soon(lambda: self.status()["state"] == "joined")
        self.beats = True

    def start(self):
        self.daemon.start()
        self.await_joined()

    def stop(self):
        self.beats = False
        process, self.daemon.process = self.daemon.process, None
        process.terminate()
        self.assertEqual(process.wait(), 0)

    def kill(self):
        self.beats = False
        self.assertTrue(self.daemon.kill())

    def freeze(self):
        """Not while it has the lock of the mock cluster."""
        self.beats = False
        tasks = f"/proc/{self.daemon.process.pid}/task"
        with self.cluster.ceph_locked():
            self.daemon.process.send_signal(signal.SIGSTOP)
            soon(lambda: all(read(f"{tasks}/{task}/stat").rpartition(") ")[2][:1] in "T" for task in os.listdir(tasks)))

    def thaw(self):
        self.daemon.process.send_signal(signal.SIGCONT)

    def fault(self, name):
        """The file that switches a fault of this gateway's connection to the state pool on."""
        return self.cluster.ceph / f"{self.name}.conf.{name}"

    def login(self, hosts, host, *chap):
        """The number of the new session, or the login's status."""
        hosts.tell("address", self.address)
        answer = hosts.tell("login", TARGET, f"{IQN}:{host}", *chap)
        if not answer.startswith("open"):
            return answer
        hosts.sessions += 1
        return hosts.sessions - 1


def read(path):
    with contextlib.suppress(OSError), open(path, encoding="utf-8") as f:
        return f.read()
    return ""


class ClusterTest(CommandTest):
    """`self.gateways` serve SECTIONS from the shared configuration. `self.owner` has the LUN `disk`, and `self.standby` does not."""
    GATEWAYS, GATEWAY = 2, Gateway

    def setUp(self):
        self.make_cluster()
        self.owner = self.add_gateway("targets: []\n")
        self.owner.text("cluster", "import", "-", stdin=SECTIONS.replace("CEPH", str(self.ceph)))
        soon(lambda: self.owner.luns()["disk"]["state"] == "ready")
        for _ in range(self.GATEWAYS - 1):
            self.standby = self.add_gateway("targets: []\n")
        self.await_settled()

    def make_cluster(self):
        self.make_directory()
        self.ceph, self.clock, self.gateways = self.dir / "ceph", self.dir / "clock", []
        self.ceph.mkdir()
        (self.ceph / "all.conf").touch()
        self.clock.write_text("1000000")

    def add_gateway(self, sections):
        gateway = self.GATEWAY(self, len(self.gateways) + 1, sections)
        self.gateways.append(gateway)
        gateway.start()
        return gateway

    def running(self):
        return [gateway for gateway in self.gateways if gateway.beats]

    def await_settled(self):
        """Each running gateway has seen the others' heartbeats change, and knows who serves each LUN."""
        self.await_rounds()
        for gateway in self.running():
            soon(lambda g=gateway: all(lun["state"] in ("ready", "elsewhere", "offline") for lun in g.luns().values()))

    def await_rounds(self):
        with self.ceph_locked():
            wanted = [(gateway, gateway.beat() + 2) for gateway in self.running()]

        def have_beaten():
            with self.ceph_locked():
                return all(not gateway.beats or gateway.beat() >= beat for gateway, beat in wanted)
        soon(have_beaten)

    @contextlib.contextmanager
    def ceph_locked(self):
        fd = os.open(self.ceph, os.O_RDONLY)
        try:
            fcntl.flock(fd, fcntl.LOCK_EX)
            yield
        finally:
            os.close(fd)

    def tick(self):
        later = self.clock.with_suffix(".new")
        later.write_text(str(int(self.clock.read_text()) + TICK_MS))
        later.replace(self.clock)
        self.await_rounds()

    @contextlib.contextmanager
    def time_passing(self):
        """The clock advances only as fast as the running gateways renew their leases."""
        done = threading.Event()

        def run():
            while not done.is_set():
                self.tick()
        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()

    def pass_time_until(self, condition):
        with self.time_passing():
            soon(condition)

    def owner_of(self, lun):
        soon(lambda: any(gateway.luns()[lun]["state"] == "ready" for gateway in self.running()))
        return next(gateway for gateway in self.running() if gateway.luns()[lun]["state"] == "ready")

    def standby_of(self, lun):
        owner = self.owner_of(lun)
        return next(gateway for gateway in self.running() if gateway is not owner)

    def document(self):
        with self.ceph_locked():
            return json.loads((self.ceph / "holdfast.hv").read_text())

    def commit_unchecked(self, **members):
        """As a gateway of a later version would."""
        document = self.document() | {"generation": 2, "id": "1" * 16} | members
        with self.ceph_locked():
            (self.ceph / "holdfast.hv").write_text(json.dumps(document))
            (self.ceph / "holdfast.hv@cfg").write_text(f"1 {document['generation']} {'1' * 16}")

    def add_lun(self, gateway, name, *keys):
        gateway.text("lun", "add", "kvm", name, f"image={name}", "size=1M", f"ceph_conf={self.ceph}/all.conf", *keys)
        return gateway.luns()[name]
