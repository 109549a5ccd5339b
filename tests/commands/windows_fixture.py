# SPDX-License-Identifier: Apache-2.0
"""A cluster of six modelled Windows nodes (windows_drivers.py), and what must hold for them after each step of a test.

Steps concern the LUN `disk`. The LUNs `first` and `last` of its target, and the witness on another target, must not notice them.
"""
import concurrent.futures
import contextlib
import enum
import itertools
import math
import re
import threading
import time

import cluster_fixture
from command import HANG_S, IQN, ISCSI_PORT, TARGET, CommandTest, soon
from windows_drivers import Node, Session

QUORUM = f"{IQN}:quorum"
MICROSOFT = "iqn.1991-05.com.microsoft"
OTHER_LUNS = ("first", "last", "quorum")
# A node is idle, writes all the time, or boots after each step. The number is its sessions on each path.
NODES = {f"{role}{count}": (role, count) for role in ("idle", "busy", "booting") for count in (1, 4)}
# The class driver waits this long, once, when I/O hears that the list of LUNs has changed.
RESCAN_S = 5


class Disk(enum.Enum):
    """What hosts may expect of `disk`."""
    WORKS = "all commands succeed"
    FAILS = "it has its identity and its paths, but commands may fail"
    HANGS = "the same, but reads and writes may not end"


def sections(store):
    """store(name) returns the keys of a LUN's backing store."""
    hosts = "".join(f'  - {{name: {name}, initiators: ["{MICROSOFT}:{name}"]}}\n' for name in NODES)
    luns = "".join(f"      - {{lun: {n}, name: {name}, {store(name)}}}\n" for n, name in enumerate(("first", "disk", "last")))
    names = ", ".join(NODES)
    return f"""\
hosts:
{hosts}  - {{name: tool, initiators: ["{IQN}:tool"]}}
targets:
  - name: {TARGET}
    hosts: [{names}, tool]
    luns:
{luns}  - name: {QUORUM}
    hosts: [{names}]
    luns:
      - {{lun: 0, name: quorum, type: witness, {store("quorum")}}}
"""


class Nodes:
    """In front of a test class with `admin`, the server that runs commands, `addresses`, served_luns() and settle().

    A step that ends sessions sets `ends_sessions`."""
    has_failed = False

    def start_nodes(self):
        self.nodes = {name: Node(f"{MICROSOFT}:{name}", key) for key, name in enumerate(NODES, 1)}
        self.owner_node, self.disk, self.ends_sessions = self.nodes["idle1"], Disk.WORKS, False
        self.writing = threading.Lock()  # a step that holds it stops the nodes between two writes
        self.known = {name: lun["naa"] for name, lun in self.served_luns().items()}
        for name, node in self.nodes.items():
            self.addCleanup(node.disconnect)
            node.idle = self.idle
            self.boot(name)
        self.tool = Session(f"{IQN}:tool", TARGET, self.addresses[0], 1)
        self.addCleanup(self.tool.drop)
        self.check()

    def having(self, role):
        return [name for name in NODES if NODES[name][0] == role]

    def connect(self, name, address):
        self.nodes[name].connect(TARGET, address, NODES[name][1])
        self.nodes[name].connect(QUORUM, address, 1)

    def boot(self, name):
        self.nodes[name].disconnect()
        for address in self.addresses:
            self.connect(name, address)

    def idle(self):
        assert not self.has_failed
        for node in self.nodes.values():
            node.poll()
        self.tool.poll()
        time.sleep(0.03)

    def write(self, name, disk, pause, own_pause):
        """Writes to each LUN once. Returns what was wrong with that."""
        wrong = []
        for lun in ("first", "disk", "last", "quorum"):
            device = self.nodes[name].disks.get(self.known[lun])
            if lun == "disk" and (disk == Disk.HANGS or not device):
                continue
            answer, waited = device.write_through()
            if lun == "disk" and disk == Disk.FAILS:
                continue
            if not answer.good or waited > max(pause, own_pause * (lun == "disk")):
                wrong.append(f"{name}: a write to {lun} ends with {answer} after {waited} s")
        return wrong

    def set_patience(self, is_patient):
        for node in self.nodes.values():
            node.is_patient = is_patient

    @contextlib.contextmanager
    def step(self, disk=None, meanwhile=None, pause=0, own_pause=0, loses_keys=False, unplugged=None):
        """The busy nodes write during the body, and then all nodes are checked.

        disk: what to expect of `disk` from now on; meanwhile: and during the body, if that is less than before and afterwards.
        pause: the seconds that Windows may wait with one write; own_pause: with a write to `disk`.
        loses_keys: the step removes registrations from `disk`, so the cluster brings it online again.
        unplugged: an address whose paths MPIO removes afterwards."""
        before, self.disk = self.disk, disk or self.disk
        meanwhile = max(before, self.disk, meanwhile or before, key=list(Disk).index)
        done = threading.Event()

        def work():
            wrong = []
            while not done.is_set():
                with self.writing:
                    for name in self.having("busy"):
                        wrong += self.write(name, Disk.FAILS if loses_keys else meanwhile, pause, own_pause)
                self.idle()
            return wrong
        self.set_patience(lambda device: device.naa != self.known["disk"] or meanwhile == Disk.WORKS)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            writers = pool.submit(work)
            try:
                yield
                self.settle()
            except BaseException:
                self.has_failed = True
                raise
            finally:
                done.set()
        self.assertEqual(writers.result(HANG_S), [])
        for node in self.nodes.values() if unplugged else ():
            node.disconnect(unplugged)
        self.set_patience(lambda device: device.naa != self.known["disk"] or self.disk == Disk.WORKS)
        # A node that has started the disk while it did not work must get along without another boot.
        keeps_running = before != Disk.WORKS and self.disk == Disk.WORKS
        for name in () if keeps_running else self.having("booting"):
            self.boot(name)
        self.check(pause, own_pause, is_back=meanwhile != Disk.WORKS, loses_keys=loses_keys)

    def check(self, pause=0, own_pause=0, is_back=False, loses_keys=False):
        """is_back: `disk` has not worked during the step, so its first write may wait."""
        luns = self.served_luns()
        for name, node in self.nodes.items():
            if loses_keys and (device := node.disks.get(self.known["disk"])):
                device.key = 0
            if NODES[name][0] == "busy" and all(device.key for device in node.disks.values()):
                self.assertEqual(self.write(name, self.disk, pause, math.inf if is_back else own_pause), [])
                if self.disk == Disk.WORKS and not is_back:
                    self.assertEqual(node.disks[self.known["disk"]].size, luns["disk"]["size"], name)
            for device in list(node.disks.values()):
                device.verify()
            node.rescan()
            self.assertEqual((node.faults, node.nameless & {0, 1, 2}), ([], set()), name)
            self.assertEqual(set(node.disks), {lun["naa"] for lun in luns.values()}, name)
        lost = [f"{name}: {session}" for name, node in self.nodes.items() for session in node.sessions if session.take_losses()]
        self.assertTrue(self.ends_sessions or not lost, lost)
        self.ends_sessions = False
        self.known |= {name: lun["naa"] for name, lun in luns.items()}
        for (lun_name, lun), name in itertools.product(luns.items(), self.nodes):
            self.check_disk(name, lun, works=lun_name != "disk" or self.disk == Disk.WORKS)

    def check_disk(self, name, lun, works):
        node, subject = self.nodes[name], f"{lun['name']} on {name}"
        device = node.disks[lun["naa"]]
        self.assertEqual({path.session for path in device.paths}, {s for s in node.sessions if s.target == lun["target"]}, subject)
        if not device.key and not device.register(node.key):
            self.assertFalse(works, f"{subject} cannot register")
            device.key = 0
        if not works:
            return
        self.assertEqual(device.keyless_paths(), [], subject)
        self.assertTrue(node is not self.owner_node or device.reserve(), subject)
        self.assertEqual(device.size, lun["size"], subject)
        answer, waited = device.write_through()
        self.assertEqual((str(answer), waited), ("status 00", 0), subject)
        if lun["write_cache"] and not device.has_cache:
            self.assertIn(lun["name"], self.written_through(), f"{subject} never flushes")

    def written_through(self):
        modes = self.admin.request(cmd="status")["slow_modes"]
        return [name for mode in modes if mode["kind"] == "write_through" for name in mode["luns"]]

    def visible(self, luns):
        return {name: lun for name, lun in luns.items() if lun["target"] in (TARGET, QUORUM)}

    def run_command(self, line, status=0):
        done = self.admin.holdfast(*line.format(dir=self.dir).split())
        self.assertEqual(done.status, status, (line, done))
        return done.out


class Server(Nodes, CommandTest):
    """One server with two portals. A test calls serve() first."""
    addresses = ("127.0.1.1", "127.0.2.1")

    def setUp(self):
        self.admin = self
        self.make_directory()
        self.file, self.fault, self.boots = self.dir / "disk.img", self.dir / "fault", itertools.count(1)

    def configuration(self):
        def store(name):
            return self.store if name == "disk" else f"path: {self.dir}/{name}.img, size: 1M"
        portals = ", ".join(f'{{name: net{n}, listen: "{address}:{ISCSI_PORT}", group: {n}}}'
                            for n, address in enumerate(self.addresses, 1))
        return re.sub("portals: .*", f"portals: [{portals}]\n{sections(store)}", super().configuration(), flags=re.S)

    def serve(self, keys="", store=None):
        self.store = (store or f"path: {self.file}, size: 1M") + (keys and f", {keys}")
        self.write_configuration()
        self.make_daemon()
        self.start_daemon()
        self.start_nodes()

    def served_luns(self):
        return self.visible(self.luns())

    def settle(self):
        soon(lambda: all(self.luns()[name]["state"] in ("ready", "lost_writes") for name in OTHER_LUNS))
        soon(lambda: self.disk != Disk.WORKS or self.luns()["disk"]["served"])

    def await_state(self, state):
        soon(lambda: self.luns()["disk"]["state"] == state)

    @contextlib.contextmanager
    def stopped(self):
        self.ends_sessions = True
        process, self.daemon.process = self.daemon.process, None
        process.terminate()
        process.wait(HANG_S)
        yield
        self.daemon.start()

    def restart(self):
        with self.stopped():
            pass

    def upgrade(self):
        self.run_command("upgrade")

    def lose_power(self):
        self.ends_sessions = True
        self.daemon.kill()
        self.make_daemon([f"HOLDFAST_BOOT_ID={next(self.boots):08}-0000-0000-0000-000000000000"])
        self.daemon.start()


class Gateways(Nodes, cluster_fixture.ClusterTest):
    """Two gateways with a portal each."""

    def setUp(self):
        self.make_cluster()
        self.admin = self.add_gateway("targets: []\n")
        self.admin.text("cluster", "import", "-",
                        stdin=sections(lambda name: f"backend: rbd, image: {name}, size: 1M, ceph_conf: {self.ceph}/all.conf"))
        soon(lambda: all(lun["state"] == "ready" for lun in self.admin.luns().values()))
        self.add_gateway("targets: []\n")
        self.addresses, self.disk = [gateway.address for gateway in self.gateways], Disk.WORKS
        self.settle()
        self.start_nodes()

    def served_luns(self):
        """As their owners show them."""
        shown = [lun for gateway in self.running() for lun in gateway.luns().values()]
        return self.visible({lun["name"]: lun for lun in sorted(shown, key=lambda lun: lun["state"] != "elsewhere")})

    def settle(self):
        def is_settled(name):
            states = sorted(gateway.luns().get(name, {}).get("state", "") for gateway in self.running())
            return states == ["elsewhere"] * (len(states) - 1) + ["ready"]
        self.await_rounds()
        soon(lambda: all(is_settled(name) for name in self.served_luns() if name != "disk" or self.disk == Disk.WORKS))
        soon(lambda: all(gateway.luns()["disk"]["naa"] for gateway in self.running()))

    def await_state(self, state):
        soon(lambda: any(gateway.luns()["disk"]["state"] == state for gateway in self.running()))

    def upgrade(self):
        for gateway in self.running():
            gateway.text("upgrade")
            gateway.await_joined()

    def restart(self):
        self.ends_sessions = True
        for gateway in self.running():
            gateway.stop()
            self.settle()
            gateway.start()
            self.settle()
