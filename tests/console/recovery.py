# SPDX-License-Identifier: Apache-2.0
"""The recovery of a server, done in the browser."""
import json
import os
import signal
import subprocess

from command import IQN, main, soon
from console_fixture import CONFIG, NETWORKS, PASSWORD, ROOT, SQL, VMS, ConsoleTest, holdfast, in_root

OFF = "The old server is off and stays off, or this is the same machine"
SOURCE = "Directory or backup server"
# Plays a backup server, which accepts this one once /mnt/authorized exists. The daemon's connections wait while /mnt/hold exists.
SSH = """#!/bin/sh
[ -e /mnt/authorized ] || { echo 'Permission denied (publickey).' >&2; exit 255; }
while [ "$(id -u)" != 0 ] && [ -e /mnt/hold ]; do sleep 0.1; done
for directory; do :; done
exec holdfast backup serve "$directory"
"""


class Recovery(ConsoleTest):
    """The disk vms has the value 1 in a backup without secrets, and 2 afterwards; sql has no backup. Host a has fenced b."""

    def setUp(self):
        super().setUp()
        self.addCleanup(in_root, "sh", "-c", "rm -rf /mnt/* /usr/sbin/ssh /run/systemd/system")
        (ROOT / "run/systemd/system").mkdir(parents=True)
        holdfast("init", "--platform=kvm", f"--network={NETWORKS[0]}/24", *(f"--host={name}={IQN}:{name}" for name in "abc"),
                 "--disk=vms=64M", "--disk=sql=64M", f"--prefix={IQN}")
        with CONFIG.open("a") as config:
            config.write("reactors: 1\nlimits: {nop_interval: 3600, login_timeout: 3600}\nnotify: 'true <b>notified</b>'\n")
        in_root("systemctl", "start", "holdfast")
        soon(lambda: holdfast("status")["luns"]["ready"] == 3)
        self.script = holdfast("host", "script", "a")["text"]
        a, b = self.connect("a"), self.connect("b")
        for host, command, *keys in (a, "register", 1), (b, "register", 2), (a, "reserve", 1, 5), (a, "preempt", 1, 2):
            host.does(command, 0, VMS, *keys)
        a.write(0, VMS, 1)
        soon(lambda: any(lun.get("preempted") for copy in ROOT.glob("srv/holdfast/.holdfast-config*.json")
                         for lun in json.loads(copy.read_text())["luns"]))
        holdfast("backup", "add", "job", "luns=vms", "to=/mnt/backup", "manual=on", "secrets=off")
        holdfast("backup", "run", "job")
        a.write(0, VMS, 2)
        a.close()
        b.close()
        soon(lambda: holdfast("status")["config_copy"]["current"])
        in_root("sh", "-c", "systemctl stop holdfast; rm -rf /etc/holdfast/* /var/lib/holdfast*")

    def read_vms(self, script, network=NETWORKS[0]):
        host = self.connect("a", networks=[network], script=script)
        host.ask(0, SQL, "120000002400")  # as a host that has restarted scans the target
        return host.read(0, VMS)

    def test_surviving_disks_at_another_place_and_address(self):
        ui = self.ui
        in_root("mv", "/srv/holdfast", "/srv/found")
        subprocess.run(["ip", "address", "del", f"{NETWORKS[0]}/24", "dev", "net1"], check=True)
        self.addCleanup(subprocess.run, ["ip", "address", "add", f"{NETWORKS[0]}/24", "dev", "net1"], check=True)
        ui.reload()
        ui.sees("/srv/found")
        ui.look("recover-found")
        ui.click("Set up this server")
        ui.sees("A new set-up does not bring them back")
        ui.click("Cancel")
        ui.click("Recover this server")
        ui.look("recover-sources")
        ui.click("Show plan", "/srv/found")
        ui.click("Use another address")
        ui.look("recover-obstacles")
        self.assertFalse(ui.can_click("Recover with this plan"))
        self.assertNotRegex(ui.text(), "--force|OLD=NEW|docs/")
        for address, old in ("10.77.9.9", NETWORKS[0]), (NETWORKS[1], "10.77.9.9"):
            if old != NETWORKS[0]:
                ui.click("Use another address")
            ui.fill({f"New address for {old}": address})
            ui.click("Use")
            ui.sees(f"becomes {address}")
        ui.click("Use /srv/found")
        ui.sees("Survived", "sql")
        ui.sees("true <b>notified</b>", "Settings")
        ui.click("Go back to an earlier time")
        ui.fill({"UTC, as 2026-11-22 03:00": "2020-01-01 03:00"})
        ui.click("Use")
        ui.sees("sql has survived, so it has its newest data")
        ui.click("Use the newest")
        ui.loses("so it has its newest data")
        ui.click("Use another network")
        ui.fill({"New network for 10.77.1.0/24": "10.77.2.0/24"})
        ui.click("Use")

        ui.click("Recover with this plan")
        ui.click("Recover")
        ui.sees("This is required")
        ui.fill({OFF: True})
        ui.look("recover-apply")
        in_root("mv", "/srv/found/vms.img", "/srv")
        ui.click("Recover")
        ui.sees("the plan is not the one")
        self.assertFalse(CONFIG.exists())
        in_root("mv", "/srv/vms.img", "/srv/found")
        ui.apply("Recover")

        ui.sees("each host needs its new script from Hosts", "Recovery")
        self.assertRegex(ui.text("Recovery"), r"3\s+b\s+Its cluster had fenced")
        ui.click("Hosts")
        ui.sees("The recovery keeps some hosts out")
        ui.click("Overview")
        ui.click("Admit all waiting hosts")
        ui.click("Admit")
        ui.sees("This is required")
        ui.fill({"These hosts are shut down": True})
        ui.apply("Admit")
        ui.loses("Shut the host down", "Recovery")
        ui.click("Admit", "Recovery")
        ui.sees("had fenced")
        ui.fill({"The host is shut down": True})
        ui.apply("Admit")
        self.assertEqual(self.read_vms(self.script, NETWORKS[1]), 2)
        ui.click("Hide")
        ui.loses("The server is recovered")

    def test_a_backup_server_and_an_interruption(self):
        ui = self.ui
        (ROOT / "usr/sbin/ssh").write_text(SSH)
        in_root("sh", "-c", "chmod 755 /usr/sbin/ssh; rm -r /srv/holdfast; mv /mnt/backup /mnt/.nas; touch /mnt/hold")
        ui.reload()
        ui.click("Recover this server")
        ui.sees("No saved configurations")
        ui.fill({SOURCE: "nas"})
        ui.click("Show plan")
        ui.sees("expected /DIRECTORY")
        ui.click("Back")
        ui.fill({SOURCE: "backup@localhost:/mnt/.nas"})
        ui.click("Show plan")
        ui.sees("ssh-ed25519")
        ui.look("recover-key")
        (ROOT / "mnt/authorized").touch()
        ui.click("Check again")
        ui.sees("ago), from backup@localhost", "vms")
        ui.sees("Lost", "sql")
        ui.sees("need a new script: a, b, c", "Hosts")
        self.assertFalse(ui.can_click("Recover with this plan"))
        ui.fill({"Recover despite these warnings": True})
        ui.wait("!!ui.button('Recover with this plan')")
        ui.js("ui.button('Recover with this plan').scrollIntoView()")
        ui.look("recover-plan")
        ui.click("Recover with this plan")
        ui.fill({OFF: True, "All hosts are shut down: admit them now": True})
        ui.click("Recover")
        soon(CONFIG.exists)

        ui.js("ui.frame().contentWindow.cockpit.logout()")
        soon(lambda: subprocess.run(["pgrep", "-x", "setsid"], stdout=subprocess.DEVNULL, check=False).returncode)
        ui.log_in("administrator", PASSWORD)
        ui.sees("0 of 2 disks are online")
        ui.sees("1 more will stay offline")
        ui.sees("The recovery is running")
        self.assertFalse(ui.can_click("Continue the recovery"))
        os.kill(int(subprocess.check_output(["pgrep", "-f", "^holdfast .*recover.*--plan"])), signal.SIGKILL)
        ui.sees("was interrupted")
        ui.sees("If the recovery was interrupted", "Health")
        ui.look("recover-interrupted")
        (ROOT / "mnt/hold").unlink()
        in_root("systemctl", "stop", "holdfast")
        ui.sees("not running yet")
        ui.click("Continue the recovery")
        ui.apply("Continue")

        ui.sees("These steps remain")
        ui.sees("The witness quorum has older contents", "Recovery")
        self.assertNotRegex(ui.text("Recovery"), "mount that first|address")
        ui.click("Notes from before the recovery")
        ui.sees("mount that first", "Recovery")
        ui.look("recover-steps")
        self.assertEqual(self.read_vms(self.download_script("a")), 1)
        ui.sees("Run the script on a")
        ui.click("Overview")
        ui.click("Give up")
        ui.confirm("Remove", "sql")
        ui.apply("Remove")
        ui.loses("was not found", "Recovery")


if __name__ == "__main__":
    main()
