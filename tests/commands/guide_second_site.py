# SPDX-License-Identifier: Apache-2.0
"""docs/second-site.md and docs/serve-early.md. The two servers take turns in one set of namespaces, where sshd runs all the time."""
import pathlib
import re
import subprocess
import time

from command import main, soon
from fixture import Program
from manual import guide, guide_shows
from manual_fixture import ENVIRONMENT, GuideTest

CSV1 = {"lun": 0}
OWN = "/etc/holdfast", "/var/lib/holdfast", "/var/lib/holdfast.disks", "/srv/holdfast", "/srv/nas"
KEYS = pathlib.Path("/home/hfbackup/.ssh/authorized_keys")


class Confirming(GuideTest):
    def confirm(self, command):
        """The command asks only on a terminal, where it also shows its progress and erases that again."""
        (self.dir / "command").write_text(command)
        return self.shell(r"set -o pipefail; echo yes | script -qe --echo never -c 'sh command' /dev/null | sed 's/\r$//; s/\r.*\r//'")


class DeadArray(Confirming):
    def install(self):
        super().install()
        self.mount("/srv", "-t", "tmpfs", "-o", "mode=755", "none")  # below the drive that is lost

    def test_it_is_served_early(self):
        for drive in "backup", "new":
            self.add_drive(f"/mnt/{drive}")
        self.initiators.does("fill", self.log_in("hv1", "data"), CSV1, 0, 512, 7)
        self.shell("holdfast backup add nightly luns=csv1,sql to=/mnt/backup/storage manual=on; holdfast backup run nightly\n"
                   "systemctl stop holdfast; umount /srv; systemctl start holdfast")
        guide_shows("serve-early", "served", self.confirm(guide("serve-early", "replace")))
        self.run_guide("serve-early", "resume")
        self.assertEqual(self.initiators.read(self.log_in("hv2", "data"), CSV1), 7)


class TwoSites(Confirming):
    site = "storage"

    def install(self):
        super().install()
        self.shell("umount /var/lib/holdfast; rmdir /var/lib/holdfast; echo '127.0.0.1 standby' >> /etc/hosts; mkdir -m 755 /run/sshd\n"
                   "ssh-keygen -q -t ed25519 -N '' -f host")
        self.mount("/home", "-t", "tmpfs", "-o", "mode=755", "none")
        (self.dir / "sshd_config").write_text(f"HostKey {self.dir}/host\nUsePAM yes\nKexAlgorithms curve25519-sha256\n")
        sshd = Program(self.dir / "sshd.log", "Server listening", "/usr/sbin/sshd", "-De", "-f", self.dir / "sshd_config")
        self.addCleanup(sshd.kill)
        sshd.start()

    def systemctl(self, *words):
        super().systemctl(*(("stop", "holdfast") if words[0] == "disable" else words))

    def go_to(self, site):
        self.shell("systemctl stop holdfast")
        for path in map(pathlib.Path, OWN):
            for old, new in (path, path.with_name(f"{path.name}@{self.site}")), (path.with_name(f"{path.name}@{site}"), path):
                if old.exists():
                    subprocess.run(["mv", old, new], check=True, env=ENVIRONMENT)
        self.site = site

    def host_finds(self, value, then_writes):
        session = self.log_in("hv1", "data")
        self.initiators.create_device(session, CSV1)
        self.assertEqual(self.initiators.read(session, CSV1), value)
        self.initiators.does("fill", session, CSV1, 0, 512, then_writes)
        self.initiators.tell("logout", session)

    def await_backups(self):
        soon(lambda: not self.request(cmd="job list")["jobs"] and self.request(cmd="backup list")["jobs"][0]["state"] == "ok")

    def prepare_takeover(self):
        line = re.search("^restrict,.*\n", self.run_guide("second-site", "key", statuses=[1]), re.M)[0]
        KEYS.write_text(KEYS.read_text() + line)
        self.assertRegex(self.shell(guide("second-site", "key")), "csv1 +restored")

    def test_a_test_a_takeover_and_the_way_back(self):
        self.host_finds(0, then_writes=1)
        session = self.log_in("hv1", "data")
        for mib in 1, 2:  # or each write would replace most of the data
            self.initiators.does("fill", session, CSV1, mib * 2048, 512, 9)
        self.initiators.tell("logout", session)
        self.run_guide("second-site", "account")
        self.run_guide("second-site", "job", replace={"ssh root@standby": "sh -c"})
        self.await_backups()
        self.shell("install -d -o holdfast /srv/nas; holdfast backup add nas targets=data to=/srv/nas manual=on\n"
                   "holdfast backup run nas; holdfast backup run offsite")
        self.host_finds(1, then_writes=2)  # which the takeover loses

        self.go_to("standby")
        self.prepare_takeover()
        self.confirm(guide("second-site", "rehearse"))
        with open("/srv/rehearsal/data/csv1.img", "rb") as disk:
            self.assertEqual(disk.read(512), b"\1" * 512)
        self.assertIn("LUN csv1 is served now", self.confirm(guide("second-site", "takeover")))
        self.run_guide("second-site", "check", exact=True)
        self.host_finds(1, then_writes=3)
        soon(lambda: len({path.name.split("-")[3] for path in pathlib.Path("/srv/backup").glob(".holdfast-config-*")}) == 2)

        self.go_to("storage")
        self.shell("systemctl start holdfast")
        self.run_guide("second-site", "returned", statuses=[0, 1, 2, 3], wait=True)

        self.go_to("standby")
        self.shell("systemctl start holdfast")
        self.run_guide("second-site", "leave")

        self.go_to("storage")
        self.shell("systemctl start holdfast")
        versions = set(pathlib.Path("/srv/backup").glob("*/*.json"))
        self.assertTrue(self.attempt("holdfast backup run offsite").returncode)
        self.assertEqual(set(pathlib.Path("/srv/backup").glob("*/*.json")), versions)
        time.sleep(1)  # versions have whole seconds
        self.shell("holdfast backup run nas")  # the newest version of all, but of an outdated disk
        self.go_to("standby")
        self.shell("systemctl start holdfast")
        self.assertIn("are ignored", self.shell("holdfast storage replace -n /srv/nas@storage csv1=/srv/holdfast/b.img"))  # and no doubt
        self.go_to("storage")
        keys = KEYS.read_text()
        self.shell("mv /srv/holdfast /srv/kept; mkdir /srv/holdfast")
        self.run_guide("second-site", "aside")
        self.shell("rmdir /srv/holdfast.old; mv /srv/kept /srv/holdfast")
        self.assertIn("another server has taken over since", self.attempt(guide("second-site", "return").strip() + " -n").stdout)
        self.shell("mv /srv/holdfast /srv/holdfast.old")
        doubted = self.attempt(guide("second-site", "return").strip() + " -n")
        self.assertEqual((doubted.returncode, "If the takeover was only a trial" in doubted.stdout), (1, True), doubted)
        self.assertIn("added to /srv/nas since the takeover are ignored", self.confirm(guide("second-site", "return").strip() + " --force"))
        self.host_finds(3, then_writes=4)
        witnesses = set(pathlib.Path("/srv/backup").glob("witness-*/*.json"))
        self.run_guide("second-site", "continues")
        self.assertTrue(set(pathlib.Path("/srv/backup").glob("witness-*/*.json")) - witnesses)
        self.shell("holdfast backup run nas")
        self.assertEqual([problem for problem in self.request(cmd="status")["problems"] if re.match("backup|config", problem["kind"])], [])
        self.assertEqual((KEYS.read_text(), self.shell("find /srv/backup ! -user hfbackup")), (keys, ""))


main()
