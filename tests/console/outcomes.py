# SPDX-License-Identifier: Apache-2.0
"""The console tells what a change will do, and a user can go on with what it shows afterwards."""
import re

from command import IQN, main, soon
from console_fixture import NETWORKS, ROOT, SQL, ServerTest, holdfast, in_root, lun, secret_in
from storage_fixture import Drives, run

AGE = r" \(\d+ minutes? ago\)"


class OutcomeTest(ServerTest):
    def back_up(self, luns):
        self.addCleanup(in_root, "rm", "-r", "/mnt/outcomes")
        holdfast("backup", "add", "job", f"luns={luns}", "to=/mnt/outcomes", "manual=on")
        holdfast("backup", "run", "job")

    def visit(self, page):
        self.ui.js(f"ui.frame().contentWindow.location.hash = '/{page}'")

    def choices(self, label):
        self.ui.wait(f"!!ui.input('{label}')")
        return self.ui.js(f"[...ui.input('{label}').options].map(option => option.text.split(' ')[0])")

    def downloaded(self, name):
        file = self.ui.downloads / name
        soon(lambda: file.exists() and file.stat().st_size)
        self.addCleanup(file.unlink)
        return file.read_text()


class TemporaryDisks(OutcomeTest):
    def test_a_recovery_host_reads_a_backup(self):
        ui, writer = self.ui, self.connect("b")
        writer.write(0, SQL, 1)
        self.back_up("sql")
        writer.write(0, SQL, 2)
        ui.click("Hosts")
        ui.click("Add host")
        ui.review({"Name": "aid", "IQN": f"{IQN}:aid", "Group": "None"})
        ui.apply("Add")
        holdfast("host", "add", f"later={IQN}:later")
        self.visit("backups/job")
        ui.click("Open as temporary disk", "sql")
        ui.review({})
        ui.apply("Open")
        ui.click("Download script", "sql-backup")
        ui.apply("Download")
        ui.sees("sudo sh connect-sql-backup.sh --logout")
        ui.look("temporary-disk")
        script, host = self.downloaded("connect-sql-backup.sh"), self.initiator()
        target, address, user = re.search(r"(?s)for target in '(.*?)'.*?for portal in '(.*?):.*?username -v '(.*?)'", script).groups()
        self.secrets.append(secret_in(script))
        host.tell("address", address)
        self.assertRegex(host.tell("login", target, f"{IQN}:aid", user, secret_in(script)), "^open")
        self.assertEqual(host.read(0, {"lun": 0}), 1)
        ui.click("Hosts")
        ui.sees("Connected to sql-backup", "aid")
        host.close()
        soon(lambda: holdfast("status")["sessions"] == 2)
        ui.sees("Not connected", "aid")
        ui.click("Download script", "aid")
        ui.sees("It connects the host to sql-backup, until the next boot.")
        ui.click("Cancel")
        self.assertIn(target, self.download_script("aid"))
        ui.sees("sudo sh connect-aid.sh --logout")
        self.visit("disks/sql-backup")
        ui.click("Close disk")
        ui.apply("Close disk")
        ui.sees("Backup jobs")
        self.assertEqual(holdfast("backup", "list")["temporary"], [])

    def test_no_form_offers_what_a_temporary_disk_refuses(self):
        ui = self.ui
        self.add_recovery_target()
        self.back_up("sql")
        holdfast("snapshot", "create", "sql", "good")
        holdfast("backup", "open", "job", "sql", "r")
        ui.reload("disks/sql-backup")
        ui.sees("This temporary disk")
        self.assertNotRegex(ui.text(), "Grow|Take snapshot")
        for page, action, row in ("disks/sql", "Clone", "good"), ("backups/job", "Restore as new disk", "sql"):
            self.visit(page)
            ui.click(action, row)
            self.assertEqual(self.choices("Target"), ["data", "recovery", "quorum"])
            ui.review({})
            ui.sees(f"--target={IQN}:recovery")
            ui.click("Cancel")
        ui.menu("Edit", "job")
        ui.sees("Single disks")
        self.assertNotIn("sql-backup", ui.text())
        ui.click("Cancel")
        ui.click("Disks")
        ui.click("More actions", "sql-backup")
        ui.wait("ui.all('[role=menuitem]').map(item => item.textContent).join() === 'Download script,Close disk'")


class Hosts(OutcomeTest):
    def test_a_fence_and_the_removal_of_the_holder(self):
        holdfast("host", "add", f"c={IQN}:c")
        ui, b, c = self.ui, self.connect("b"), self.connect("c")
        c.does("register", 0, SQL, 1)
        b.does("register", 0, SQL, 2)
        c.does("reserve", 0, SQL, 1, 5)
        b.does("preempt", 0, SQL, 2, 1)
        ui.sees("b fenced c at", "Health")
        self.assertNotIn("No problems", ui.text())
        ui.sees("Fenced", "c")
        ui.look("fenced")
        c.does("register", 0, SQL, 1)
        ui.sees("No problems")
        ui.click("Hosts")
        ui.menu("Remove", "b")
        ui.sees("keeps the reservation of b")
        ui.sees("clear them on the tab Witness")
        self.assertNotIn("loses the reservation", ui.text())
        ui.fill({"Apply it despite this warning": True})
        ui.look("remove-holder")
        ui.apply("Remove")
        ui.click("Witness")
        ui.sees("Only registered hosts can write", "Reservations")
        ui.menu("Clear reservation", "sql")
        ui.confirm("Clear", "sql")
        ui.apply("Clear")
        ui.sees("No reservations")

    def test_a_plain_preempt_is_a_fence(self):
        holdfast("host", "add", f"c={IQN}:c")
        b, c = self.connect("b"), self.connect("c")
        c.does("register", 0, SQL, 1)
        b.does("register", 0, SQL, 2)
        c.does("reserve", 0, SQL, 1, 5)
        b.does("take", 0, SQL, 2, 1)
        self.assertEqual([each["abort"] for each in holdfast("status")["preempted"]], [False])
        self.ui.sees("b fenced c at", "Health")
        self.ui.sees("Fenced", "c")

    def test_a_host_keeps_its_other_path(self):
        ui = self.ui
        holdfast("portal", "add", f"{NETWORKS[1]}/24")
        host = self.connect("b", networks=NETWORKS)
        ui.click("Networks")
        ui.menu("Remove", "storage2")
        ui.sees("the host keeps 1 path")
        self.assertNotRegex(ui.text(), "refuses|could not log in")
        ui.fill({"Apply it despite this warning": True})
        ui.look("remove-network")
        ui.apply("Remove")
        host.write(0, SQL, 1)

    def test_a_download_in_the_background(self):
        ui, gate = self.ui, ROOT / "run/holdfast/go-on"
        self.wrap_holdfast('case $* in *"host script"*) until [ -e /run/holdfast/go-on ]; do sleep 0.1; done ;; esac\n'
                           'exec /usr/bin/holdfast "$@"')
        ui.click("Hosts")
        ui.click("Download script", "b")
        ui.click("Download")
        ui.click("Continue in the background")
        ui.click("Disks")
        gate.touch()
        ui.sees("Download the script for b: done")
        self.connect("b", script=self.downloaded("connect-b.sh"))
        self.assertEqual(ui.js("ui.frame().contentWindow.location.hash"), "#/disks")


class Restores(OutcomeTest):
    def test_the_review_has_the_age_and_the_loss(self):
        ui = self.ui
        self.back_up("sql")
        holdfast("snapshot", "create", "sql", "good")
        for page, action, row in ("disks/sql", "Roll back", "good"), ("backups/job", "Restore in place", "sql"):
            self.visit(page)
            ui.menu(action, row)
            ui.review({})
            self.assertRegex(ui.text(), f"(?s){AGE}, so the disk loses all later writes.*goes offline for a")
            ui.click("Cancel")

    def test_a_renamed_disk_is_restored_in_place(self):
        ui, host = self.ui, self.connect("b")
        host.write(0, SQL, 1)
        self.back_up("sql")
        host.write(0, SQL, 2)
        holdfast("backup", "remove", "job")
        holdfast("lun", "rename", "sql", "db")
        ui.click("Backups")
        ui.click("Open a destination")
        ui.fill({"Destination": "/mnt/outcomes"})
        ui.apply("Open")
        ui.menu("Restore in place", "sql")
        ui.review({})
        ui.sees("replaces all data of db")
        ui.sees("udevadm settle")
        ui.in_view("#change-outcome .pf-v6-c-alert__title", "#change-consent input")
        ui.look("restore-renamed")
        ui.confirm("Restore", "db")
        ui.click("Restore")
        ui.sees("Each host must attach the disk anew")
        self.assertEqual(host.read(0, SQL), 1)

    def test_a_run_names_the_versions_that_expire(self):
        self.back_up("sql")
        self.visit("backups/job")
        for keep, text in (2, "No version expires"), (1, "These versions then expire, and are deleted: sql of"):
            holdfast("backup", "set", "job", f"keep_last={keep}", "keep_daily=0", "keep_weekly=0")
            self.ui.click("Run now")
            self.ui.sees(text)
            self.ui.click("Cancel")

    def test_a_disk_that_is_served_early(self):
        ui = self.ui
        self.connect("b").write(0, SQL, 1)
        self.back_up("sql")
        [image] = ROOT.glob("mnt/outcomes/sql/*.qcow2")
        image.write_bytes(image.read_bytes().replace(b"\1" * 512, b"\7" * 512))  # so the restore cannot end
        holdfast("lun", "offline", "--force", "sql")
        in_root("sh", "-c", "rm /srv/holdfast/sql.img; holdfast backup restore --force --serve-early job sql 2>&1 | grep 'are damaged'")
        self.visit("disks/sql")
        ui.sees("the disk needs its backup", "sql")
        ui.sees("Only disks on slow drives", "sql")
        ui.sees("Restoring sql", "Running jobs")
        self.assertNotIn("Stop", ui.text("Running jobs"))
        ui.look("served-early")

    def test_the_review_of_a_move_from_a_backup(self):
        ui = self.ui
        self.back_up("vms")
        ui.click("Disks")
        ui.menu("Move to new storage", "vms")
        ui.fill({"New storage for vms": "Another directory or device"})
        ui.review({"Directory or device": "/srv/new", "Restore the backups instead of copying": True, "Accept doubts": True})
        self.assertRegex(ui.text(), f"(?s)being written by a.*goes offline for a.*the backup of .*{AGE}.*All later writes are lost")
        self.assertFalse(ui.can_click("Move"))
        ui.sees("udevadm settle")  # the hosts' steps
        ui.look("move-in-use")


class OldData(OutcomeTest):
    def test_warnings_name_it(self):
        ui = self.ui
        drives = Drives(self, ROOT, ROOT / "usr/bin", 2, 2 << 30)
        drives.mount("sys", "--bind", "-o", "ro", "/sys")
        run("mkfs.ext4", "-q", drives.paths[0])
        holdfast("lun", "remove", "--force", "sql")
        ui.click("Disks")
        ui.click("Add disk")
        ui.sees("Existing device")
        ui.js("ui.all('label').find(label => label.innerText.includes('Existing device')).click()")
        ui.review({"Name": "new", "Path": drives.paths[0], "Data on a device": "Erase it"})
        ui.wait("ui.all('#change-outcome .pf-m-warning').some(alert => /erased, although .*ext4/.test(alert.innerText))")
        ui.fill({"Path": drives.paths[1]})
        self.assertEqual(ui.js("ui.input('Data on a device').value"), "")
        ui.click("Cancel")
        ui.click("Add disk")
        ui.sees("System disk")
        ui.js("ui.all('label').find(label => label.innerText.includes('System disk')).click()")
        ui.review({"Name": "sql", "Size": "64M"})
        ui.wait("ui.all('#change-outcome .pf-m-warning').some(alert => /sql.img exists already/.test(alert.innerText))")
        ui.click("Cancel")
        ui.menu("Move to new storage", "vms")
        ui.fill({"New storage for vms": "Another directory or device"})
        ui.fill({"Directory or device": drives.paths[0]})
        ui.review({"Erase the data on this device": True})
        ui.wait("ui.all('#change-outcome .pf-m-warning').some(alert => /erased, although .*ext4/.test(alert.innerText))")


class Moves(OutcomeTest):
    """Host a writes to vms all the time, and must get no error."""

    def review_move(self, disk, storage, **more):
        self.ui.click("Disks")
        self.ui.menu("Move to new storage", disk)
        self.ui.fill({f"New storage for {disk}": storage})
        self.ui.review(more)
        self.ui.confirm("Move", "move")

    def test_progress_and_stop(self):
        ui, hold = self.ui, ROOT / "run/holdfast/hold"
        for lba in 8, 1 << 20:
            self.assertEqual(self.connect("b").tell("fill", 0, 0, lba, 512, 1), "status 00")
        holdfast("lun", "set", "vms", "filters=fault:op=read,hang,off=536870912,len=512,while=/run/holdfast/hold")
        hold.touch()
        self.review_move("vms", "Another", **{"Directory or device": "/srv/new"})
        ui.sees("vms stays online for a, b")
        self.assertNotRegex(ui.text(), "goes offline|in use|unreadable ranges would")
        ui.look("move-review")
        ui.click("Move")
        ui.sees(" of 1 GiB")
        ui.in_view("[role=dialog] [role=progressbar]")
        ui.click("Continue in the background")
        ui.menu("Move to new storage", "sql")
        ui.sees("New storage for sql")
        self.assertNotRegex(ui.text(), "unfinished|New storage for vms")
        ui.click("Cancel")
        ui.sees("Moving vms to new storage", "Running jobs")
        ui.sees(" of 1 GiB", "Running jobs")
        ui.look("move-running")
        ui.click("Stop", "Running jobs")
        ui.sees("stays on its old storage")
        ui.click("Stop job")
        ui.sees("is cancelled, but still waits")  # for the read that hangs
        hold.unlink()
        ui.click("Cancel")
        ui.sees("Move disks to new storage: stopped")
        self.assertNotRegex(ui.text(), "failed|repeat")
        ui.loses("Running jobs")
        ui.look("move-stopped")
        self.assertEqual([lun("vms")[key] for key in ("state", "backing_store")], ["ready", "/srv/holdfast/vms.img"])
        self.review_move("vms", "Another", **{"Directory or device": "/srv/new"})
        ui.click("Move")
        ui.sees("Hosts need no step")
        ui.sees("stay until you delete them: /srv/holdfast/vms.img")
        self.assertEqual(lun("vms")["backing_store"], "/srv/new/vms.img")

    def test_an_old_copy(self):
        ui, move = self.ui, ("storage", "replace", "sql=/srv/new/sql.img")
        holdfast(*move, "--plan", holdfast(*move, "--dry-run")["id"])
        ui.click("Disks")
        ui.menu("Delete", "sql")
        ui.sees("its old copy /srv/holdfast/sql.img stays")
        ui.click("Cancel")
        ui.look("old-copies")
        ui.click("Delete", "Old copies")
        ui.confirm("Delete", "sql")
        ui.apply("Delete")
        ui.loses("Old copies")
        self.assertEqual([(ROOT / f"srv/{drive}/sql.img").exists() for drive in ("holdfast", "new")], [False, True])

    def test_restores_after_all_disks_have_left_the_old_drive(self):
        ui, host = self.ui, self.connect("b")
        drives = Drives(self, ROOT, ROOT / "usr/bin", 1, 2 << 30)
        drives.mount("sys", "--bind", "-o", "ro", "/sys")
        run("mkfs.ext4", "-q", drives.paths[0])
        drives.mount("media/new", drives.paths[0])
        self.add_recovery_target()
        host.write(0, SQL, 1)
        self.back_up("sql")
        host.write(0, SQL, 2)
        self.review_move("sql", "File system /media/new", **{"Also move the other disks in /srv/holdfast": True})
        ui.in_view("#change-outcome .pf-v6-c-alert__title", "#change-consent input")
        ui.look("move-all")
        ui.apply("Move")
        self.assertEqual([lun(disk)["backing_store"].split("/")[1] for disk in ("sql", "vms", "quorum")], ["media"] * 3)
        in_root("sh", "-c", "rm -r /srv/holdfast; touch /srv/holdfast")
        self.visit("backups/job")
        ui.click("Restore as new disk", "sql")
        ui.review({})
        ui.apply("Restore")
        self.assertEqual((self.connect("r", "recovery").read(0, lun("sql-restored")), host.read(0, SQL)), (1, 2))
        holdfast("host", "add", f"aid={IQN}:aid", "group=")
        ui.click("Open as temporary disk", "sql")
        ui.review({})
        ui.apply("Open")
        ui.sees("Ready", "sql-backup")
        ui.click("Overview")
        ui.sees("No problems")


if __name__ == "__main__":
    main()
