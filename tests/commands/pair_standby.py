# SPDX-License-Identifier: Apache-2.0
"""Commands on the standby of two servers, in a cluster whose resources have names of their own. HF_STRIDE=N tries every Nth fault."""
import json
import os
import subprocess
import urllib.parse

from command import main
from pair_fixture import VOLUME, PairTest

STRIDE = int(os.getenv("HF_STRIDE", "1"))


def primitive(name, agent, **parameters):
    standard, provider, kind = agent.split(":")
    pairs = "".join(f'<nvpair name="{key}" value="{value}"/>' for key, value in parameters.items())
    return (f'<primitive id="{name}" class="{standard}" provider="{provider}" type="{kind}">'
            f"<instance_attributes>{pairs}</instance_attributes></primitive>")


def resources(server, *names):
    return "".join(f'<resource id="{name}" managed="true" failed="false"><node name="{server}"/></resource>' for name in names)


FILES = {
    "cib": f"""<cib><configuration>
        <crm_config><cluster_property_set><nvpair name="stonith-enabled" value="true"/></cluster_property_set></crm_config>
        <resources>{primitive("ipmi", "stonith::fence_test", pcmk_host_list="a")}
        <group>{primitive("fs", "ocf:heartbeat:Filesystem", device=VOLUME, fstype="ext4", directory="/srv/volume")}
        {primitive("iscsi", "ocf:holdfast:server")}
        {primitive("ip", "ocf:heartbeat:IPaddr2", ip="10.77.1.100")}</group>
        <clone>{primitive("r0", "ocf:linbit:drbd", drbd_resource="r0")}</clone></resources><constraints/></configuration>
        <status><node_state uname="a" in_ccm="1790000000" crmd="1790000000"><transient_attributes><instance_attributes>
        <nvpair name="holdfast-needs-iscsi" value="version=0.1.0 ids=902:902 user=holdfast program=sh"/>
        </instance_attributes></transient_attributes></node_state></status></cib>""",
    "now": f"""<result><summary><current_dc with_quorum="true"/></summary><nodes><node name="b" online="true" standby="false"/></nodes>
        <resources>{resources("a", "fs", "iscsi", "ip")}{resources("b", "ipmi")}</resources></result>""",
    "after": f"""<result><revised_cluster_status><resources>{resources("b", "fs", "iscsi", "ip")}</resources>
        </revised_cluster_status></result>""",
    "cstate": "Connected", "dstate": "UpToDate/UpToDate", "dump": 'handlers {\n fence-peer "/bin/true";\n}',
}
STAYS = ("after", 'name="b"', 'name="a"')
# The changes of FILES, the exit status of `status --check`, and its text.
FAULTS = [
    ([("dstate", "UpToDate/", "Inconsistent/")], 1, "replica is not up to date (Connected, Inconsistent/UpToDate"),
    ([("cstate", "Connected", "StandAlone")], 1, "replica is not up to date (StandAlone"),
    ([("dump", "/bin/true", "/run/crm-fence-peer.sh")], 1, "would suspend I/O for ever"),
    ([("dump", "/bin/true", "/run/crm-fence-peer.sh"), ("cib", 'crmd="1790000000"', 'crmd="online"')], 0, "ready"),
    ([("dump", "/bin/true", "/bin/none")], 1, "handler /bin/none is not installed"),
    ([STAYS, ("now", 'standby="false"', 'standby="true" pending="true"')], 1, "has not joined"),
    ([STAYS, ("now", 'managed="true"', 'managed="false"')], 1, "maintenance mode"),
    ([STAYS, ("cib", "<constraints/>", '<constraints><rsc_location id="cli-ban-x"/></constraints>')], 1, "cli-ban-x forbids it"),
    ([("after", 'id="ip"', 'id="other"')], 1, "Pacemaker would not start the service here"),
    ([("cib", 'value="true"', 'value="false"')], 1, "fencing is off"),
    ([("cib", 'value="a"', 'value="b"')], 1, "no working fence device can power off a"),
    ([("now", 'id="ipmi" managed="true" failed="false"', 'id="ipmi" failed="true"')], 1, "no working fence device"),
    ([("cib", "fence_test", "fence_none")], 1, "no working fence device"),
    ([("cib", f'value="{VOLUME}"', 'value="/dev/none"')], 1, "the shared disk /dev/none is missing"),
    ([("cib", "ext4", "tmpfs")], 1, "has no tmpfs file system"),
    ([("cib", "10.77.1.100", "10.77.9.100")], 1, "no working link in the network of 10.77.9.100"),
    ([("cib", "linbit", "none")], 1, "ocf:none:drbd is not installed"),
    ([("cib", "program=sh", "program=none")], 1, "none is not installed"),
    ([("cib", "program=sh", "device=/dev/none")], 1, "the device /dev/none of a LUN is missing"),
    ([("cib", "program=sh", f"device={VOLUME}")], 1, "of a LUN is not replicated"),
    ([("cib", "program=sh", "directory=/srv/volume2/backups")], 1,
     "can take over from a, but the backup directory /srv/volume2/backups is missing"),
    ([("cib", "program=sh", "directory=/srv/volume/backups directory=/dev")], 0, "ready"),
    ([("cib", "program=sh", "directory=/usr")], 1, "the backup directory /usr is on this server's own disk"),
    ([("cib", "program=sh", "directory=/dev/my%20backups")], 1, "the backup directory /dev/my backups is missing"),
    ([("cib", "program=sh", "file=/etc/ceph/ceph.conf")], 1, "/etc/ceph/ceph.conf is missing"),
    ([("cib", "program=sh", "library=libnone.so.1")], 1, "libnone.so.1 is not installed"),
    ([("cib", "program=sh", "library=libc.so.6 file=/etc/passwd")], 0, "ready"),
    ([("cib", "902:902", "903:902")], 1, "does not have the IDs 903:902"),
    ([("cib", "0.1.0", "10.0.0")], 1, "is older than 10.0.0 on a"),
    ([("now", FILES["now"], "")], 2, "Pacemaker does not answer"),
    ([("now", 'id="iscsi"', 'id="other"')], 2, "neither server is active"),
    ([("now", 'name="a"', 'name="b"')], 2, "holdfastd does not answer"),
]


class Standby(PairTest):
    def setUp(self):
        super().setUp()
        self.stand_in("cibadmin", "cat /var/lib/pacemaker/cib/cib.xml")
        self.stand_in("crm_mon", "cat /run/now")
        self.stand_in("crm_simulate", "grep -q 'uname=\"a\" in_ccm=\"false\"' && cat /run/after")
        self.stand_in("drbdadm", 'cat "/run/$1"')
        for name in ("holdfastd", "fence_test"):
            self.stand_in(name)
        self.program("b/run/crm-fence-peer.sh", "")
        self.b.disk = self.make_disk(8)
        subprocess.check_call(["mkfs.ext4", "-q", self.b.disk])
        self.change([])

    def change(self, changes):
        files = dict(FILES)
        for name, old, new in changes:
            self.assertIn(old, files[name])
            files[name] = files[name].replace(old, new)
        for name, text in files.items():
            self.b.file("/var/lib/pacemaker/cib/cib.xml" if name == "cib" else f"/run/{name}").write_text(text)

    def test_ready(self):
        done = self.b.holdfast("status", "--check")
        self.assertEqual((done.status, done.out, done.err), (0, "HOLDFAST OK: standby, ready to take over from a\n", ""))
        done = self.b.holdfast("status", "--check", "--json")
        self.assertEqual((done.status, done.json()["role"], done.json()["active"], done.json()["problems"]), (0, "standby", "a", []))

    def test_maintenance_is_no_fault_of_the_fence_device_or_the_replica(self):
        self.change([STAYS, ("now", 'standby="false"', 'standby="true"'), ("now", resources("b", "ipmi"), ""),
                     ("cstate", "Connected", "Unconfigured")])
        done = self.b.holdfast("status", "--check")
        self.assertEqual(done.status, 1)
        self.assertRegex(done.out, r"\AHOLDFAST WARNING: standby, cannot take over from a: this server is in maintenance [^;]*\Z")

    def test_commands_name_the_active_server(self):
        for command in ["status", "lun add data x size=1G", "top --once", "token list", "snapshot create x y", "backup run x",
                        "witness log --follow", "upgrade"][::STRIDE]:
            with self.subTest(command):
                done = self.b.holdfast("--json", *command.split())
                self.assertEqual((done.status, done.json()["error"]["code"]), (3 if command == "upgrade" else 1, "unreachable"))
                self.assertEqual(done.err, "holdfast: this server is the standby: run the command on a, the active server\n")

    def test_another_socket_is_not_the_cluster_s(self):
        done = self.b.holdfast("--socket", "/run/other.sock", "status", "--check")
        self.assertEqual((done.status, done.out), (2, "HOLDFAST CRITICAL: holdfastd does not answer\n"))

    def can_stop(self, changes):
        self.change(changes)
        done = self.b.holdfast("can-stop")
        self.assertEqual(done.status, int(done.out.startswith("no: ")), done)
        return done.out

    def test_stopping_the_standby(self):
        self.assertIn("yes: ", self.can_stop([("dstate", "UpToDate/", "Inconsistent/")]))
        self.assertIn("replica is not up to date", self.can_stop([("dstate", "/UpToDate", "/Diskless")]))
        self.assertIn("neither server is active", self.can_stop([("now", 'id="iscsi"', 'id="other"')]))
        self.assertIn("is unknown", self.can_stop([("now", FILES["now"], "")]))

    def test_stopping_the_active_server(self):
        """b plays both servers in turn."""
        active = [("now", 'name="a"', 'name="b"'), ("now", 'name="b" online', 'name="a" online'), ("after", 'name="b"', 'name="a"')]
        self.stand_in("crm_simulate", "cat > /dev/null; cat /run/after")
        self.stand_in("attrd_updater", """if [ $1 = --query ]; then cat /run/$3; else echo 'value="'$5'"' > /run/$3; fi""")
        self.b.file("/run/holdfast-standby-iscsi").write_text('value="1000:0"')
        self.assertIn("a has not been checked", self.can_stop(active))
        for need, text in ("library=none", "a could not take over"), ("directory=/none", "yes: "):
            self.change([("cib", "program=sh", need)])
            self.b.holdfast("status", "--check")
            self.assertIn(text, self.can_stop(active))
        self.assertIn("would not start the service", self.can_stop(active[:2]))
        self.assertIn("replica is not up to date", self.can_stop([*active, ("dstate", "/UpToDate", "/DUnknown")]))

    def test_a_device_must_be_the_same_disk_on_both_servers(self):
        self.change([("cib", "program=sh", f"device={VOLUME}")])
        number = os.stat(self.b.disk).st_rdev
        disk = self.b.file(f"/run/sys/dev/block/{os.major(number)}:{os.minor(number)}/slaves/sda")
        disk.mkdir(parents=True)
        self.stand_in("attrd_updater", f"""echo 'value="{urllib.parse.quote(json.dumps({VOLUME: ["naa.6a"]}))}"'""")
        for wwid, text in ("naa.6A", "ready"), ("naa.6b", "another disk here than on a"), ("", "has no WWID"):
            (disk / "wwid").write_text(f"{wwid}\n")
            self.assertIn(text, self.b.holdfast("status", "--check", HOLDFAST_SYSFS="/run/sys").out)

    def test_a_daemon_that_does_not_run(self):
        self.stand_in("holdfastd", "exit 127")
        self.assertIn("cannot take over from a: the installed holdfastd does not run", self.b.holdfast("status", "--check").out)

    def test_both_names_of_a_cluster_property(self):
        no_device = ("cib", 'value="a"', 'value="b"')
        for properties, more, text in [({"fencing-enabled": "false"}, [], "fencing is off (fencing-enabled=false)"),
                                       ({"fencing-enabled": "Off"}, [], "fencing is off"),
                                       ({"fencing-watchdog-timeout": "20s"}, [no_device], "ready"),
                                       ({"stonith-watchdog-timeout": "20s"}, [no_device], "ready"),
                                       ({"fencing-watchdog-timeout": "0", "stonith-watchdog-timeout": "20s"}, [no_device], "no working")]:
            pairs = "".join(f'<nvpair name="{name}" value="{value}"/>' for name, value in properties.items())
            self.change([("cib", "</cluster_property_set>", f"{pairs}</cluster_property_set>"), *more])
            self.assertIn(text, self.b.holdfast("status", "--check").out)

    def test_drbd_9(self):
        self.program("b/run/crm-fence-peer.9.sh", "")
        for loaded, installed, handler, status, text in [
                ("8.4.11", "8.4.11", "/bin/true", 0, "ready"), ("9.2.8", "9.2.8", "/bin/true", 1, "cannot take over from a: DRBD 9.2.8"),
                ("8.4.11", "9.2.8", "/bin/true", 1, "can take over from a, but DRBD 9.2.8 is installed"),
                ("9.2.8", "9.2.8", "/run/crm-fence-peer.9.sh", 0, "ready")]:
            self.change([("dump", "/bin/true", handler)])
            self.stand_in("modinfo", f"echo {installed}")
            self.b.file("/run/drbd").write_text(f"version: {loaded} (api:1/proto:86-101)\n")
            done = self.b.holdfast("status", "--check", HOLDFAST_PROC_DRBD="/run/drbd")
            self.assertEqual((done.status, text in done.out), (status, True), done)
        self.stand_in("drbdadm", "echo 'drbd.d/holdfast.res:19: Parse error' >&2; exit 10")
        done = self.b.holdfast("status", "--check", HOLDFAST_PROC_DRBD="/run/drbd")
        self.assertIn("cannot take over from a: DRBD 9.2.8 is loaded", done.out)

    def test_an_unknown_or_unused_module_is_no_fault(self):
        replica = primitive("r0", "ocf:linbit:drbd", drbd_resource="r0")
        for modinfo, changes in ("exit 1", []), ("echo 9.2.8", [("cib", replica, "")]):
            self.stand_in("modinfo", modinfo)
            self.change(changes)
            self.assertEqual(self.b.holdfast("status", "--check").out, "HOLDFAST OK: standby, ready to take over from a\n")

    def test_faults(self):
        for changes, status, text in FAULTS[::STRIDE]:
            with self.subTest(text):
                self.change(changes)
                done = self.b.holdfast("status", "--check")
                self.assertEqual((done.status, len(done.out.splitlines())), (status, 1), done)
                self.assertIn(text, done.out)


main()
