# SPDX-License-Identifier: Apache-2.0
"""The output that the guides to backups, snapshots, routine changes, migration and the API show. tests/cluster has the real hosts."""
import pathlib
import re
import time

from command import main, soon
from fixture import Program
from manual import guide, guide_shows
from manual_fixture import GuideTest

CSV1, SQL = {"lun": 0}, {"lun": 1}
PREFIX = "iqn.2026-11.com.example"
# No scheduled backup may begin during a test.
LATER = time.strftime("at=%H:%M", time.gmtime(time.time() + 12 * 3600))


class TaskTest(GuideTest):
    def systemctl(self, *words):
        if words[-1] == "holdfast-api":
            super().systemctl("start", "holdfast")
            api = Program(self.dir / "api.log", "event=api_ready", "/usr/sbin/holdfast-api")
            self.addCleanup(api.kill)
            api.start()
        else:
            super().systemctl(*words)

    def write(self, value):
        """A host changes the first block of each of the first 16 MiB of both LUNs."""
        session = self.log_in("hv1", "data")
        for lun in CSV1, SQL:
            for mib in range(16):
                self.initiators.does("fill", session, lun, mib * 2048, 512, value)
        self.initiators.tell("logout", session)

    def assert_value(self, name, value):
        with open(f"/srv/holdfast/{name}.img", "rb") as disk:
            self.assertEqual(disk.read(512), bytes([value]) * 512)

    def add_recovery_host(self):
        self.run_guide("host-access", "recovery-host")
        self.run_guide("host-access", "recovery-target")

    def await_first_backup(self):
        soon(lambda: any(job["state"] == "ok" and not job["running"] for job in self.request(cmd="backup list")["jobs"]))


class Data(TaskTest):
    def test_backup_and_restore(self):
        self.stand_in("ssh", 'case $1 in root@nas) cat > authorized_keys ;; *) exec holdfast backup serve /srv/backup ;; esac')
        self.shell("install -d -o holdfast /srv/backup")
        self.write(1)
        self.run_guide("backups", "add", replace={"at=22:30": LATER})
        self.assertIn("--min-age 1w", (self.dir / "authorized_keys").read_text())
        self.await_first_backup()
        self.write(2)
        self.run_guide("backups", "verify")
        self.run_guide("backup-retention", "keep")
        self.run_guide("backup-retention", "versions")
        self.write(3)
        self.run_guide("restore", "versions")
        self.run_guide("restore", "restore")
        self.run_guide("restore", "check", exact=True)
        self.add_recovery_host()
        self.run_guide("restore", "copy")
        for name in "csv1", "csv1-old":
            self.assert_value(name, 2)
        self.run_guide("consistent-backups", "manual")

    def test_restore_to_another_drive(self):
        for drive in "backup", "old", "new":
            self.add_drive(f"/mnt/{drive}")
        self.shell("install -d -o holdfast /mnt/old/holdfast; holdfast lun delete --force csv1\n"
                   "holdfast lun add data/0 csv1 path=/mnt/old/holdfast/csv1.img size=10G")
        self.write(1)
        self.run_guide("backups", "local", replace={"at=22:30": LATER})
        self.await_first_backup()
        self.assertEqual(self.initiators.read(self.log_in("hv2", "data"), CSV1), 1)  # this host does not log out
        self.shell("systemctl stop holdfast; umount /mnt/old; systemctl start holdfast")
        self.log_in("hv2", "data")
        self.shell("install -d -o holdfast /mnt/new/holdfast; holdfast lun offline csv1\n"
                   "holdfast lun set --force csv1 path=/mnt/new/holdfast/csv1.img")
        self.assertNotIn("mark", self.shell(guide("restore", "restore") + "holdfast backup run nightly"))
        self.assertEqual(self.initiators.read(self.log_in("hv1", "data"), CSV1), 1)

    def test_recovery(self):
        self.add_drive("/mnt/backup")
        self.write(1)
        self.run_guide("backups", "local", replace={"at=22:30": LATER})
        self.await_first_backup()
        self.shell("systemctl stop holdfast; rm -rf /etc/holdfast /srv/holdfast /var/lib/holdfast.disks\n"
                   "find /var/lib/holdfast -mindepth 1 -delete")
        self.run_guide("recovery", "find")
        # The command asks only on a terminal, where it also shows its progress and erases that again.
        command = guide("recovery", "plan")
        screen = self.shell(rf"set -o pipefail; echo yes | script -qe --echo never -c '{command}' /dev/null | sed 's/\r$//; s/\r.*\r//'")
        plan, prompt, rest = screen.partition("Type yes:")
        guide_shows("recovery", "plan", plan + prompt)
        guide_shows("recovery", "applied", rest)
        self.run_guide("recovery", "admit")
        self.run_guide("recovery", "check", exact=True)
        self.run_guide("recovery", "backup")
        self.assert_value("csv1", 1)

    def test_snapshots(self):
        self.write(1)
        self.run_guide("snapshots", "create")
        self.write(2)
        self.add_recovery_host()
        self.run_guide("snapshot-restore", "clone")
        self.assert_value("csv1-old", 1)
        self.run_guide("snapshot-restore", "clone-remove")
        self.run_guide("host-access", "recovery-remove")
        self.run_guide("snapshot-restore", "rollback")
        self.run_guide("snapshot-restore", "check", exact=True)
        self.assert_value("csv1", 1)
        self.run_guide("snapshots", "delete")
        self.run_guide("snapshots", "schedule")


class Changes(TaskTest):
    INIT = f"--platform kvm --network 10.77.1.0/24 --prefix {PREFIX} --host a={PREFIX}:a --disk csv1=10G --disk web=256M"

    def test_disks_and_hosts(self):
        self.run_guide("operate", "dry-run")
        self.run_guide("operate", "add")
        self.run_guide("operate", "grow")
        self.run_guide("operate", "remove")
        self.run_guide("operate", "can-stop")
        self.stand_in("ssh", "cat > script")
        self.run_guide("host-access", "host")
        self.run_guide("host-access", "show")
        self.run_guide("host-access", "secret")
        self.run_guide("host-access", "secret-retire")
        self.run_guide("host-access", "masking")
        self.run_guide("host-access", "host-remove")

    def test_shrink_rename_and_move(self):
        def identity(name):
            return self.luns()[name]["naa"], [each["name"] for each in self.json("snapshot", "list", name)["luns"][0]["snapshots"]]

        self.run_guide("operate", "grow")
        session = self.log_in("a", "data")
        self.initiators.does("register", session, {"lun": 1}, "0xa1")
        self.initiators.tell("logout", session)
        self.text("snapshot", "create", "web", "large")
        before = identity("web")
        self.run_guide("operate", "shrink")
        self.assertEqual([self.luns()["web"][key] for key in ("size", "state")], [384 << 20, "ready"])
        self.run_guide("operate", "rename", exact=True)
        self.text("target", "add", f"{PREFIX}:data2", "hosts=cluster")
        self.run_guide("operate", "move", replace={"UUID": re.search(r"UUID +(\S+)", self.text("lun", "show", "www"))[1]})
        self.assertEqual((self.luns()["www"]["target"], identity("www")), (f"{PREFIX}:data2", before))
        self.assertIn("0x00000000000000a1", self.text("pr", "show", "www"))
        self.text("snapshot", "rollback", "--force", "--online", "www@large")
        self.assertEqual(self.luns()["www"]["size"], 512 << 20)

    def test_api(self):
        self.run_guide("api", "enable")
        self.run_guide("api", "token")
        self.shell("cp /var/lib/holdfast/api/certificate.pem .")
        client = guide("api", "client").replace("curl ", "curl --fail --noproxy '*' --resolve storage:3261:127.0.0.1 ")
        guide_shows("api", "create", self.shell(client + guide("api", "create")))
        self.shell(client + guide("api", "clone"))
        guide_shows("api", "status", self.shell(client + guide("api", "status")))
        self.assertEqual(self.luns().keys() - {"quorum", "csv1", "web"}, {"vm-101-disk-0"})


class NewServer(TaskTest):
    INIT = None

    def test_proxmox(self):
        self.init_with(guide("proxmox", "options"), "--host", "--disk")
        self.run_guide("proxmox", "server")

    def test_qemu(self):
        self.init_with(guide("proxmox-libvirt", "options"), "--host", "--disk")
        self.run_guide("proxmox-libvirt", "server")
        self.run_guide("proxmox-libvirt", "luns", exact=True)
        options = "cp chap-secret /etc; HOST=kvm1\n" + guide("qemu-initiator", "options")
        guide_shows("qemu-initiator", "look", self.shell(options + guide("qemu-initiator", "look")), exact=True)

        self.shell("holdfast lun add data source size=16M; holdfast lun add data csv1 size=16M")
        self.shell(options + """qemu-io --object $secret --image-opts $iscsi,lun=3 -c 'write 0 16M'
            qemu-img convert -C -W -n --object $secret --image-opts $iscsi,lun=3 --target-image-opts $iscsi,lun=4""")
        self.run_guide("copy-offload", "counters", exact=True)
        self.run_guide("copy-offload", "off")

    def test_from_tgt(self):
        self.shell("mkdir -p /etc/tgt; truncate -s 100G /srv/vm.img")
        pathlib.Path("/etc/tgt/targets.conf").write_text(f"<target {PREFIX}:disk>\nbacking-store /srv/vm.img\n"
                                                         f"initiator-name {PREFIX}:kvm1\n</target>\n")
        self.run_guide("moving", "config")
        self.shell("mv /etc/holdfast/new.yaml /etc/holdfast/holdfast.yaml; systemctl start holdfast")
        for step in ("address", "10.77.1.1"), ("from", "10.77.1.11"), ("alias", "kvm1"), ("login", f"{PREFIX}:disk", f"{PREFIX}:kvm1"):
            self.initiators.tell(*step)
        self.run_guide("moving", "look")


if __name__ == "__main__":
    main()
