# SPDX-License-Identifier: Apache-2.0
"""docs/direct-cables.md, portals in one subnet, and which commands show the hosts' steps. tests/cluster/host-script.sh runs those steps."""
import re

from command import main, soon
from manual import guide
from manual_fixture import GuideTest

PREFIX = "iqn.2026-11.com.example"
INIT = "holdfast init --platform kvm --disk vms=1M"


def networks_in(script):
    return "".join(re.findall(r"10\.77\.(\d)\.1:3260", script))


class Wiring(GuideTest):
    ADDRESSES = [f"10.77.{n}.1/24" for n in (1, 2, 3, 4)]
    INIT = ""

    def test_wiring(self):
        self.shell("""ip link add n1 up type veth peer n2; ip link set n2 up
            ip address add 10.88.0.1/16 dev n1; ip address add 10.88.0.2/16 dev n2
            ip address add 10.88.1.1/24 dev n1; ip address add 10.88.1.2/24 dev n2; ip address add 10.88.2.1/24 dev n2""")
        self.check_init()
        self.init_with(guide("direct-cables", "options") + f"--prefix {PREFIX} --disk shared=1T", "--network", "--host", "--disk")
        self.check_scripts()
        self.check_unreachable_target()
        self.check_hosts_without_steps()
        self.check_paths()
        self.check_steps()
        self.check_lost_scripts()
        self.check_portals()

    def check_init(self):
        for networks, reason in ("10.77.2.0/24", "storage networks"), ("10.77.1.0/24,", "bad network ''"):
            done = self.attempt(f"{INIT} --network 10.77.1.0/24 --host a={PREFIX}:a,{networks}")
            self.assertEqual((done.returncode, reason in done.stdout, self.config.exists()), (2, True, False), done)
        self.assertIn('script_networks: ["10.77.1.0/24"]',
                      self.shell(f"{INIT} --dry-run --network 10.77.1.1/24 --host a={PREFIX}:a,10.77.1.1/24"))
        for second, warns in ("1.2", True), ("1.100", True), ("2.1", False):
            said = self.shell(f"{INIT} --dry-run --host a={PREFIX}:a --network 10.88.1.1/24 --network 10.88.{second}/24")
            self.assertEqual(f"warning: 10.88.1.1 and 10.88.{second} are in one subnet" in said, warns, said)

    def check_scripts(self):
        for host, networks in ("a", "12"), ("b", "34"):
            for script in self.config.with_name(f"connect-{host}.sh").read_text(), self.text("host", "script", host):
                self.assertEqual((networks_in(script), "multipath=yes" in script), (networks, True))
        self.assertEqual(networks_in(self.text("host", "script", "a", "network=10.77.4.0/24,10.77.1.0/24")), "14")
        self.assertIn("no portal in 10.77.5.0/24",
                      self.refused(2, "bad_argument", "host", "script", "a", "network=10.77.5.0/24,10.77.1.0/24"))
        said = self.shell("holdfast host set a script_networks=10.77.1.0/24,10.77.2.11,10.77.5.0/24")
        self.assertEqual(re.findall("no portal is in (.*?),", said), ["10.77.2.11/32", "10.77.5.0/24"])
        self.assertIn("correct the host's key script_networks", self.refused(1, "refused", "host", "script", "a"))
        self.text("host", "set", "a", "script_networks=")
        self.assertEqual(networks_in(self.text("host", "script", "a")), "1234")
        self.run_guide("direct-cables", "set")
        self.assertRegex(self.text("host", "show", "a"), "script networks.*10.77.1.0/24\n +10.77.2.0/24")
        self.text("host", "add", "hv=iqn.1991-05.com.microsoft:hv,10.77.2.0/24,10.77.3.0/24")
        self.assertEqual(networks_in(self.text("host", "script", "hv")), "23")

    def check_unreachable_target(self):
        self.text("target", "add", "--force", f"{PREFIX}:far", "portals=storage3", f"initiators={PREFIX}:a,{PREFIX}:b")
        self.assertEqual([f"{PREFIX}:far" in self.text("host", "script", host) for host in "ab"], [False, True])
        self.text("target", "remove", "--force", f"{PREFIX}:far")

    def await_paths_up(self, count):
        soon(lambda: [path["state"] for path in self.request(cmd="host paths")["paths"]].count("up") == count)

    def check_hosts_without_steps(self):
        for session in [self.log_in("b", "data", network) for network in (3, 4)]:
            self.initiators.tell("logout", session)
        self.await_paths_up(0)
        self.assertEqual(self.resize_steps(), [])
        self.assertEqual(self.steps("lun offline --dry-run shared"), [])
        for path in ("hv", "data", 2), ("hv", "data", 3), ("a", "data", 1), ("b", "quorum", 3), ("b", "quorum", 4):
            self.log_in(*path)
        self.await_paths_up(5)
        self.assertEqual(self.resize_steps("--dry-run"), ["iscsiadm -m session --rescan", "Update-HostStorageCache"])
        self.assertIn("must be its owner node", self.holdfast("lun", "resize", "--dry-run", "shared", "+1M").err)
        self.assertEqual(self.steps("lun offline --dry-run shared"), [])

    def check_paths(self):
        self.log_in("a", "data", 2)
        for network in 3, 4:
            self.log_in("b", "data", network)
        self.run_guide("direct-cables", "paths", wait=True)
        self.assertEqual([(host["state"], host["expected_paths"]) for host in self.json("host", "list")["hosts"]], [("ok", 2)] * 3)

    def steps(self, command):
        naa = self.luns()["shared"]["naa"]
        lines = [line for line in self.shell(f"holdfast {command}").splitlines() if f"-v1 3{naa})" in line]
        return re.findall(r"\w+queueing|-f\b", "\n".join(lines))

    def resize_steps(self, *options, size="+1M"):
        return re.findall(r"(?m)^  (.*)", self.holdfast("lun", "resize", *options, "shared", size).err)

    def check_steps(self):
        self.assertEqual(self.resize_steps(), ["iscsiadm -m session --rescan",
                                               f"multipathd resize map $(multipath -l -v1 3{self.luns()['shared']['naa']})",
                                               "Update-HostStorageCache"])
        self.assertEqual(self.resize_steps(size="1M"), [])
        pause, removal = ["disablequeueing", "restorequeueing"], ["disablequeueing", "-f"]
        self.text("snapshot", "create", "shared", "old")
        self.assertEqual(self.steps("snapshot rollback --dry-run --online shared@old"), ["-f"])
        self.assertIn("--rescan", self.holdfast("backup", "restore", "--dry-run", "--online", "no-job", "shared").err)
        self.assertEqual(self.steps("lun offline --force shared"), pause)
        self.assertEqual(self.steps("lun online --dry-run shared"), ["restorequeueing"])
        self.assertEqual(self.steps("lun remove --dry-run shared"), removal)
        self.assertEqual(self.steps("lun delete --force shared"), removal)

    def check_lost_scripts(self):
        def named(command):
            said = self.shell(f"holdfast portal {command}")
            return re.findall(r"WARNING: no portal is left in one of the script_networks of (.*?)\. ", said)

        self.assertEqual(named("remove --dry-run storage2"), ["a, hv"])
        self.assertEqual(named("set --dry-run storage1 listen=10.88.2.1:3260"), ["a"])
        self.assertEqual(named("set --dry-run storage1 listen=10.77.1.99:3260"), [])
        self.text("portal", "add", "--force", "spare", "listen=10.77.4.99:3260")
        self.assertEqual(named("remove --force spare"), [])
        self.assertEqual(named("remove --force storage4"), ["b"])
        self.refused(1, "refused", "host", "script", "b")
        self.assertEqual(named("set --dry-run storage1 listen=10.77.1.99:3260"), [])
        many = [letter * 60 for letter in "cdefgh"]
        for name in many:
            self.text("host", "add", name, f"initiators={PREFIX}:{name}", "script_networks=10.77.1.0/24")
        self.assertEqual(named("remove --dry-run storage1"), [f"a, {', '.join(many[:4])} and 2 more"])

    def check_portals(self):
        self.assertIn("a host with script_networks, such as a,", self.shell("holdfast portal add --dry-run 10.88.1.1/24"))
        for command, warns in (("add 10.88.1.1/24", False), ("add port listen=10.88.1.1:3270", False), ("add 10.88.2.1/24", False),
                               ("add --dry-run 10.88.1.2/24", True), ("set port listen=10.88.1.2:3260", True)):
            self.assertEqual("are in one subnet" in self.shell(f"holdfast portal {command}"), warns, command)


if __name__ == "__main__":
    main()
