# SPDX-License-Identifier: Apache-2.0
"""A single server, two servers and gateways, alike for tests.

Each has `admin`, which takes commands, and `server`, which serves the LUN `disk`. fail_over() kills that one, and returns when the LUNs are
served again. store() gives the keys for a new LUN's backing store, and place() those for a token.
"""
import contextlib
import os
import shutil
import subprocess

from cluster_fixture import ClusterTest, Gateway
from command import PROGRAMS, CommandTest, soon
from fixture import Program


class Server(CommandTest):
    def setUp(self):
        super().setUp()
        self.admin = self.server = self

    def store(self, name):
        return [f"path={self.dir}/{name}.img"]

    def place(self):
        return [f"directory={self.dir}"]

    def fail_over(self):
        self.assertTrue(self.daemon.kill())
        self.start_daemon()


class TwoServers(Server):
    """Both have the same volume, and start the daemon as the resource agent does."""
    starts = 0

    def make_directory(self):
        self.need_mounts()
        super().make_directory()
        image, self.dir = self.dir / "volume.img", self.dir / "volume"
        self.dir.mkdir()
        for command in ["mkfs.ext4", "-q", image, "64M"], ["mount", "-o", "loop", image, self.dir]:
            subprocess.run(command, check=True, capture_output=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", self.dir], check=True)
        self.config = self.dir / "holdfast.yaml"

    def make_daemon(self, environment=()):
        self.environment = environment
        self.addCleanup(self.end_daemon, crash=False)

    def start_daemon(self):
        self.starts += 1
        self.daemon = Program(self.dir / "daemon.log", "state=ready", "env", f"HOLDFAST_BOOT_ID={self.starts % 2:036}",
                              *self.environment, PROGRAMS / self.DAEMON, "--failover", "--config", self.config)
        super().start_daemon()


class Gateways(ClusterTest):
    def setUp(self):
        super().setUp()
        self.admin, self.server = self.standby, self.owner

    def store(self, name):
        return [f"image={name}", f"ceph_conf={self.ceph}/all.conf"]

    def place(self):
        return ["pool=rbd"]

    def fail_over(self):
        self.admin, self.server = self.server, self.admin
        self.admin.kill()
        self.pass_time_until(lambda: all(lun["state"] in ("ready", "offline") for lun in self.server.luns().values()))
        with self.time_passing():
            self.admin.start()
        self.await_settled()
        soon(lambda: self.admin.luns()["disk"]["state"] == "elsewhere")


class CephGateway(Gateway):
    """With the real librbd. The clock of the leases waits for its heartbeats while it runs (tests/gateways/lease_clock.c)."""
    DAEMON = "holdfastd"

    def make_daemon(self, environment=()):
        shutil.copy(os.environ["HF_CEPH_CONF"], self.cluster.ceph / f"{self.name}.conf")
        super().make_daemon([f"LD_PRELOAD={PROGRAMS}/tests/gateways/lease_clock.so", f"GW_NUMBER={self.number}"])

    def set_healthy(self, healthy):
        with open(os.environ["GW_CLOCK"], "r+b") as clock:
            os.pwrite(clock.fileno(), b"%d" % healthy, self.number)

    def start(self):
        self.set_healthy(True)
        super().start()

    def kill(self):
        super().kill()
        self.set_healthy(False)


class CephGateways(Gateways):
    """On the Ceph cluster of tests/gateways/lib.sh, whose snapshots have data, unlike those of the mock."""
    GATEWAY = CephGateway

    def make_cluster(self):
        super().make_cluster()
        shutil.copy(os.environ["HF_CEPH_CONF"], self.ceph / "all.conf")

    def await_rounds(self):
        for gateway in self.running():
            soon(lambda g=gateway: [peer["state"] for peer in g.status()["gateways"]].count("alive") == len(self.running()))

    def time_passing(self):
        return contextlib.nullcontext()
