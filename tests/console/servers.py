# SPDX-License-Identifier: Apache-2.0
"""Gateways on the mock Ceph, and two servers with the stand-ins for Pacemaker and DRBD of tests/commands."""
import socket
import subprocess
import tempfile
import types

import cluster_fixture
import pair_commands
import pair_fixture
from command import main
from console_fixture import ROOT, ConsoleTest


class Gateways(ConsoleTest):
    def test_move_and_maintenance(self):
        # The daemons run outside the root. Their files have the same paths inside it.
        tempfile.tempdir = tempfile.mkdtemp(dir=ROOT.parent)
        subprocess.run(["mount", "--mkdir", "--bind", tempfile.tempdir, f"{ROOT}{tempfile.tempdir}"], check=True)
        ui, cluster = self.ui, cluster_fixture.ClusterTest()
        cluster.addCleanup = self.addCleanup
        cluster.setUp()
        (ROOT / "run/holdfast").mkdir(exist_ok=True)
        (ROOT / "run/holdfast/control.sock").symlink_to(cluster.standby.socket)
        host = self.initiator()
        self.keep_writing(host, [gateway.login(host, "a") for gateway in cluster.gateways])
        ui.reload("servers")
        ui.sees("Open the console of", "gw1")
        ui.click("Move", "disk")
        ui.apply("Move")
        self.assertEqual(cluster.owner_of("disk").name, "gw2")
        ui.click("Start maintenance", "gw2")
        ui.apply("Start maintenance")
        ui.sees("Maintenance", "gw2")
        ui.sees("gw1", "disk")
        ui.look("gateways")
        self.assertEqual(ui.barriers(), [])
        ui.click("End maintenance", "gw2")
        ui.apply("End maintenance")
        ui.sees("Alive", "gw2")
        ui.click("disk", "disk")
        ui.click("Take snapshot")
        ui.review({"Name": "forwarded"})
        ui.apply("Take snapshot")
        ui.sees("Complete", "forwarded")
        ui.menu("Roll back", "forwarded")
        ui.review({})
        ui.sees("goes offline")
        ui.click("Cancel")
        ui.click("Witness")
        ui.sees("no witness")
        ui.sees("No reservations")


def root_as_server_b():
    class InRoot(pair_fixture.PairTest):
        def setUp(self):
            self.dir, self.b = ROOT, types.SimpleNamespace(file=lambda path: ROOT / path.lstrip("/"))
            for path in "etc/corosync", "etc/drbd.d", "var/lib/pacemaker/cib":
                (ROOT / path).mkdir(parents=True)
            (ROOT / "etc/holdfast").rmdir()
            self.program("usr/local/bin/holdfast", 'HOLDFAST_PROC_DRBD=/run/drbd exec /usr/bin/holdfast "$@"')
            for agent in "heartbeat/IPaddr2", "heartbeat/Filesystem", "linbit/drbd":
                self.program(f"usr/lib/ocf/resource.d/{agent}", "")

        def make_disk(self):
            return None

    class Server(pair_commands.Commands, InRoot):
        pass

    socket.sethostname("b")
    server = Server()
    server.setUp()
    return server


class Pair(ConsoleTest):
    """It leaves the stand-ins in the root, so it runs last."""

    def test_maintenance_and_switch(self):
        ui, b = self.ui, root_as_server_b()
        now, moved = ROOT / "run/now", ROOT / "run/moved"
        b.state(**pair_commands.ACTIVE)
        active = now.read_text()
        b.state(active=None, pin="")
        ui.reload()
        ui.sees("a switch is under way")
        self.assertFalse(ui.can_click("Make active"))
        b.state()
        standby = now.read_text()
        ui.reload()
        ui.sees("This server is the standby, but cannot take over now")
        self.assertEqual(ui.js("ui.button('Open the console of a').href"), "http://a:9090/holdfast")
        ui.look("standby")
        self.assertEqual(ui.barriers(), [])
        moved.write_text(standby.replace('name="b" online', 'name="b" standby="true" online').replace('"b"/>', '"a"/>'))
        # As pacemaker.py shows, maintenance also stops DRBD.
        b.recorded("crm_attribute", "cp /run/moved /run/now; mv /run/drbd /run/drbd.stopped")
        ui.click("Start maintenance", "b")
        ui.apply("Start maintenance")
        ui.sees("Maintenance", "b")
        ui.sees("Stopped on this server")
        self.assertNotRegex(ui.text("Servers"), "DUnknown|holdfast pair")
        moved.write_text(standby)
        b.recorded("crm_attribute", "cp /run/moved /run/now; mv /run/drbd.stopped /run/drbd")
        ui.click("End maintenance", "b")
        ui.apply("End maintenance")
        ui.sees("Standby", "b")
        moved.write_text(active)
        ui.click("Make active", "b")
        ui.sees("move the service from a to b")
        ui.look("switch")
        # The root has no `ip`, so the takeover check fails. Only the real run asks for --force.
        ui.click("Switch")
        ui.fill({"Apply it despite this warning": True})
        self.assertNotIn("crm_resource", (ROOT / "calls").read_text())
        ui.apply("Switch")
        ui.sees("Active", "b")
        self.assertRegex((ROOT / "calls").read_text(), "(?s)--update on.*--update off.*crm_resource")


if __name__ == "__main__":
    main()
