# SPDX-License-Identifier: Apache-2.0
"""Problems and mistakes are put right without a shell."""
from command import IQN, main, soon
from console_fixture import CONFIG, NETWORKS, SQL, ServerTest, holdfast, in_root, lun


class Remedies(ServerTest):
    def assert_no_hint(self, place=None):
        """No command or option of the server. The console cannot run a host's steps, so it shows them."""
        text = self.ui.text(place).partition("Equivalent command")[0].replace("iscsiadm -m session --rescan", "")
        self.assertNotRegex(text, r"holdfastd? [a-z-]| --\w|WARNING")

    def test_problems(self):
        ui = self.ui
        optional = "{user: anybody, secret: twelve-bytes-or-more, optional: on}"  # without it, only hosts with a secret are admitted
        CONFIG.write_text(CONFIG.read_text().replace("\ntargets:\n", f"\ntargets:\n  - name: {IQN}:open\n    auth: {optional}\n"))
        holdfast("reload", "--force")
        holdfast("lun", "add", "open", "spare", "path=/srv/holdfast/spare.img", "size=1M")
        holdfast("backup", "add", "job", "luns=spare", "to=/mnt/problems", "manual=on")
        holdfast("portal", "add", "--force", "storage2", "listen=10.99.0.5:3260")
        holdfast("portal", "add", "any", "listen=0.0.0.0:3261")  # without which no target counts as open
        in_root("mv", "/srv/holdfast/sql.img", "/srv/holdfast/moved.img")
        for text in "Change path", "Admit a host", "Run now", "needs the package cockpit-networkmanager":
            ui.sees(text, "Health")
        self.assert_no_hint("Health")
        ui.look("remedies")
        ui.click("Change path")
        ui.review({"Path": "/srv/holdfast/moved.img"})
        ui.confirm("Save", "sql")
        ui.apply("Save")
        ui.click("Admit a host")
        ui.review({"Host or group": "cluster"})
        ui.click("Admit")
        ui.fill({"Apply it despite this warning": True})
        ui.sees("the others lose their disks")
        self.assert_no_hint()
        ui.apply("Admit")
        ui.click("Run now")
        ui.apply("Run")
        ui.click("Networks", "Health")
        ui.menu("Remove", "storage2")
        ui.apply("Remove")
        ui.click("Overview")
        ui.sees("No problems")

        good = CONFIG.read_text()
        CONFIG.write_text(good + "typo: 1\n")
        ui.sees("Terminal", "Health")
        ui.sees("The running configuration is in", "Health")
        CONFIG.write_text(good.replace("login_timeout: 3600", "login_timeout: 3000"))
        ui.click("Repair")
        ui.apply("Repair")
        ui.sees("No problems")

    def test_a_permission_error(self):
        in_root("chmod", "0", "/srv/holdfast/sql.img")
        self.ui.sees("Move to new storage", "Health")
        self.assertRegex(self.ui.text("Health"), r"(?s)\nTerminal\s.*\nChange path\s+Move to new storage\s")
        self.ui.look("permission")

    def test_steps_on_hosts_can_be_copied(self):
        ui = self.ui
        holdfast("portal", "add", f"{NETWORKS[1]}/24")
        self.connect("b", networks=NETWORKS)
        blocks = "ui.all('code').map(code => code.innerText)"
        device = f"$(multipath -l -v1 3{lun('sql')['naa']})"
        steps = f"iscsiadm -m session --rescan\nmultipathd resize map {device}"
        ui.click("Disks")
        ui.menu("Delete", "sql")
        ui.sees("udevadm settle")
        self.assertIn(f"multipathd disablequeueing map {device}\nudevadm settle\n", ui.js(blocks)[0])
        ui.sees("is taken away from a, b")
        ui.look("steps-on-hosts")
        ui.click("Cancel")
        ui.menu("Grow", "sql")
        ui.review({"New size": "1"})
        self.assertEqual(ui.js(blocks)[0], steps)
        ui.click("Grow")
        ui.sees("Grow sql: done")
        self.assertEqual(ui.js(blocks), [steps])
        ui.look("steps-in-report")

    def test_a_lost_drive(self):
        ui = self.ui
        in_root("install", "-d", "-oholdfast", "/srv/dead")
        holdfast("lun", "add", "data", "logs", "path=/srv/dead/logs.img", "size=1M")
        wwid = lun("logs")["naa"]
        for line in "backup add job luns=logs to=/mnt/drive manual=on", "backup run job", "lun offline logs":
            holdfast(*line.split())
        in_root("rm", "-r", "/srv/dead")
        holdfast("lun", "online", "--force", "logs")
        ui.click("Move to new storage", "Health")
        ui.sees("In place of /srv/dead")
        ui.click("Cancel")
        ui.click("Backups")
        ui.click("job")
        ui.menu("Restore in place", "logs")
        ui.fill({"New storage for logs": "Another directory or device"})
        ui.review({"Directory or device": "/srv/new", "Every host has detached these disks, or was restarted": True})
        ui.sees("to /srv/new/logs.img")
        self.assert_no_hint()
        ui.look("replace-drive")
        ui.confirm("Move", "move")
        ui.apply("Move")
        self.assertEqual([lun("logs")[key] for key in ("state", "naa", "backing_store")], ["ready", wwid, "/srv/new/logs.img"])

    def test_a_disk_moves_without_its_end(self):
        ui = self.ui
        holdfast("lun", "offline", "--force", "sql")
        in_root("truncate", "-s", "63M", "/srv/holdfast/sql.img")
        ui.click("Disks")
        ui.menu("Move to new storage", "sql")
        ui.fill({"New storage for sql": "Another directory or device"})
        ui.review({"Directory or device": "/srv/moved"})
        ui.sees("Copy sql from /srv/holdfast/sql.img to /srv/moved/sql.img")
        ui.confirm("Move", "move")
        ui.click("Move")
        ui.sees("1048576 bytes at byte 66060288")
        ui.review({"Fill unreadable ranges with older data": True, "Every host has detached these disks, or was restarted": True})
        ui.confirm("Move", "move")
        ui.apply("Move")
        self.assertEqual([lun("sql")[key] for key in ("state", "backing_store")], ["ready", "/srv/moved/sql.img"])

    def test_a_shrunk_disk_needs_its_name(self):
        ui = self.ui
        in_root("truncate", "-s", "1M", "/srv/holdfast/sql.img")
        soon(lambda: lun("sql")["state"] == "shrunk")
        in_root("truncate", "-s", "64M", "/srv/holdfast/sql.img")
        ui.click("Repair")
        ui.confirm("Repair", "sql")
        ui.apply("Repair")
        ui.sees("No problems")

    def test_an_image_a_failed_thaw_and_a_deleted_file(self):
        ui = self.ui
        holdfast("lun", "offline", "--force", "sql")
        in_root("sh", "-c", "printf vhdxfile 1<>/srv/holdfast/sql.img")
        holdfast("lun", "online", "sql")
        holdfast("lun", "set", "vms", "snapshots.before=true", "snapshots.after=false")
        holdfast("snapshot", "create", "vms", "frozen")
        for button, verb, disk in ("Serve unchanged", "Serve", "sql"), ("Remove the commands", "Remove", "vms"):
            ui.click(button)
            ui.confirm(verb, disk)
            ui.apply(verb)
        soon(lambda: not {"lun_image", "snapshot_after_pending"} & {p["kind"] for p in holdfast("problem", "list")["problems"]})
        in_root("rm", "/srv/holdfast/sql.img")
        ui.click("Add disk", "Health")
        ui.review({"Name": "rescued", "Size": "1"})
        ui.apply("Add")
        self.assertEqual(lun("sql")["state"], "deleted")

    def test_hosts(self):
        ui, stranger = self.ui, self.initiator()
        holdfast("host", "add", "hv1=iqn.1991-05.com.microsoft:hv1.example.com")
        ui.click("Hosts")
        ui.menu("Edit", "b")
        ui.rejects({"IQN": "wrong"}, "IQN", "expected")
        ui.review({"IQN": f"{IQN}:typo"})
        ui.apply("Save")
        stranger.tell("address", NETWORKS[0])
        self.assertRegex(stranger.tell("login", f"{IQN}:data", f"{IQN}:b"), "^refused")
        ui.sees(f"{IQN}:typo", "b")
        ui.menu("Edit", "b")
        ui.review({"Refused IQNs": f"{IQN}:b from"})
        ui.look("edit-host")
        ui.apply("Save")
        self.connect("b", script=self.download_script("b"))
        ui.sees("sudo sh connect-b.sh")
        self.download_script("hv1", "ps1")
        ui.sees(r'powershell -ExecutionPolicy Bypass -File "$HOME\Downloads\connect-hv1.ps1"')
        ui.look("run-script")
        ui.click("Show the steps")
        ui.sees("Add to Cluster Shared Volumes")
        ui.js("ui.scope('Create a CSV and a quorum disk').scrollIntoView()")
        ui.look("cluster-steps")

    def test_previews_name_the_users(self):
        ui, host = self.ui, self.connect("b")
        holdfast("backup", "add", "job", "luns=vms,sql", "to=/mnt/users", "manual=on")
        holdfast("backup", "run", "job")
        holdfast("snapshot", "create", "vms", "sql", "good")
        host.does("register", 0, SQL, 1)
        host.does("reserve", 0, SQL, 1, 5)
        for disk, text in ("vms", "being written by a"), ("sql", "reserved by b"):
            for page, action, row in (f"disks/{disk}", "Roll back", "good"), ("backups/job", "Restore in place", disk):
                ui.js(f"ui.frame().contentWindow.location.hash = '/{page}'")
                ui.menu(action, row)
                ui.click("Review")
                ui.sees(text)
                self.assertEqual("No host is writing" in ui.text(), disk == "sql")
                self.assert_no_hint()
                if row == disk:
                    ui.look(f"restore-{disk}")
                ui.click("Cancel")

    def test_a_restore_offers_the_wwid_and_a_target(self):
        ui = self.ui
        self.add_recovery_target()
        holdfast("lun", "add", "recovery", "old", "path=/srv/holdfast/old.img", "size=1M")
        wwid = lun("old")["naa"]
        for line in ("backup add job luns=old to=/mnt/wwid manual=on", "backup run job", "backup remove job", "lun delete --force old",
                     "target remove --force recovery"):
            holdfast(*line.split())
        ui.click("Backups")
        ui.click("Open a destination")
        ui.fill({"Destination": "/mnt/wwid"})
        ui.apply("Open")
        ui.menu("Restore in place", "old")
        ui.rejects({}, "Target", "this server lacks")
        self.assert_no_hint()
        ui.review({"Target": "data"})
        ui.confirm("Restore", "old")
        ui.apply("Restore")
        holdfast("lun", "delete", "--force", "old")
        holdfast("target", "add", f"{IQN}:other", "hosts=r")
        holdfast("lun", "add", "other", "old", "path=/srv/holdfast/new.img", "size=1M")
        self.assertNotEqual(lun("old")["naa"], wwid)
        ui.menu("Restore in place", "old")
        ui.review({})
        ui.sees("keeps its own WWID")
        self.assert_no_hint()
        ui.review({"Also restore its unique ID (WWID)": True})
        ui.confirm("Restore", "old")
        ui.apply("Restore")
        self.assertEqual(lun("old")["naa"], wwid)


if __name__ == "__main__":
    main()
