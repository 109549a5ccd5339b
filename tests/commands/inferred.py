# SPDX-License-Identifier: Apache-2.0
"""`lun add`, `host add` and `portal add` infer what `init` does: both ways lead to the same configuration."""
import subprocess

import deployment_fixture
import loop
from cluster_fixture import ClusterTest
from command import IQN, ISCSI_PORT, PROGRAMS, CommandTest, main
from gateway_init import NEW, NewGateway


class Server(CommandTest):
    def write_configuration(self, *more):
        done = self.bare("init", "--platform", "hyper-v", "--network", "127.0.0.1/8", "--host", "hv1.example.com", "--disk", "csv1=1M",
                         "--port", ISCSI_PORT, "--user", "root", "--config", self.config, "--socket", self.socket,
                         "--state-dir", self.dir / "state", "--data-dir", self.dir / "data", *more)
        self.assertEqual(done.status, 0, done)
        self.config.write_text(self.config.read_text().replace("1G", "64M") + "reactors: 1\n")

    def shown(self):
        return self.json("host", "list"), self.json("portal", "list"), self.json("lun", "show", "csv2")["luns"][0]["settings"]

    def test_the_addresses_of_the_server_are_offered(self):
        self.need_mounts()
        script = 'ip link add n1 up type veth peer n2; ip address add 10.0.1.5/24 dev n1; ip link set lo up; exec "$@" ""'
        for words in ("init", "--network"), ("portal", "add"):
            offers = subprocess.check_output(["unshare", "--net", "sh", "-ec", script, "sh", PROGRAMS / self.CLI, "complete", *words])
            self.assertEqual(offers, b"10.0.1.5/24\n")

    def test_same_as_init(self):
        for command in "lun add data csv2 size=2M", "host add HV3.example.com", f"host add k={IQN}:k", "portal add 127.0.0.2/8":
            self.assertNotIn("secret", self.text(*command.split()))
        added = self.shown()
        self.daemon.kill()
        subprocess.run(["find", self.dir, "-mindepth", "1", "!", "-name", "daemon.log", "-delete"], check=True)
        self.write_configuration("--disk", "csv2=2M", "--host", "HV3.example.com", "--host", f"k={IQN}:k", "--network", "127.0.0.2/8")
        self.start_daemon()
        self.assertEqual(added, self.shown())

    def test_given_keys_win(self):
        self.assertEqual(self.json("host", "add", "b.example.com", "group=", "--generate")["user"], "b")
        self.text("host", "add", "c.example.com", f"initiators={IQN}:c")
        self.assertEqual([(host["name"], host["group"], host["chap"]) for host in self.json("host", "list")["hosts"][1:]],
                         [("b", None, "one-way"), ("c.example.com", None, "none")])
        self.refused(1, "exists", "host", "add", "hv1.example.com")
        self.assertIn("size=SIZE", self.refused(1, "invalid", "lun", "add", "data", "csv2"))

    def test_file_of_an_earlier_lun(self):
        self.text("lun", "rename", "csv1", "sql")
        self.assertIn("/data/csv1-2.img\n", self.text("lun", "add", "data", "csv1", "size=1M"))
        self.text("lun", "remove", "--force", "csv1")
        self.assertIn("csv1-2.img exists already", self.text("lun", "add", "data", "csv1", "size=1M"))

    def test_4kn_device(self):
        self.need_mounts()
        (self.dir / "device").write_bytes(bytes(1 << 20))
        device = loop.attach("--sector-size", "4096", self.dir / "device")
        self.addCleanup(subprocess.run, ["losetup", "--detach", device], check=True)
        self.text("lun", "add", "data", "new", f"path={device}")
        self.assertEqual(self.luns()["new"]["block_size"], 4096)


class TwoServers(deployment_fixture.TwoServers):
    def test_lun_is_on_the_volume(self):
        self.text("lun", "add", "kvm", "new", "size=1M")
        self.fail_over()
        self.assertEqual(self.luns()["new"]["state"], "ready")


class Gateways(ClusterTest):
    def setUp(self):
        self.make_cluster()

    def test_same_as_init(self):
        gateway = NewGateway(self, 1, "")
        self.assertEqual(gateway.init(*NEW).status, 0)
        gateway.start()
        for command in "lun add data more size=1M", f"host add b={IQN}:b":
            gateway.text(*command.split())
        gateway.await_luns()
        first, added = (gateway.json("lun", "show", name)["luns"][0]["settings"] for name in ("vms", "more"))
        self.assertEqual(added, first | {"lun": 1, "name": "more", "image": "hv-more"})
        self.assertIn("NAME=IQN", gateway.refused(2, "bad_argument", "host", "add", "kvm3.example.com"))
        gateway.text("lun", "add", "data", "other", "image=hv-taken", "size=1M", *(f"{key}={first[key]}" for key in ("pool", "ceph_conf")))
        self.assertIn("/hv-taken-2\n", gateway.text("lun", "add", "data", "taken", "size=1M"))
        # Last, because a new portal group makes the gateway reopen its LUNs in the background.
        gateway.text("portal", "add", "127.0.0.99/8")
        self.assertIn(f"127.0.0.99:{ISCSI_PORT},102", gateway.text("host", "script", "b"))


if __name__ == "__main__":
    main()
