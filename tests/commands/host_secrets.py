# SPDX-License-Identifier: Apache-2.0
"""The rotation of CHAP secrets, and `host script` for Linux. cluster/journey.sh has both with open-iscsi, and windows.py for Windows."""
import os
import re
import subprocess

from cluster_fixture import ClusterTest
from command import IQN, ISCSI_PORT, CommandTest, main
from init_fixture import DATA, InitTest

REFUSED = "refused 0201"
RECORDS = "iscsi/nodes/*/*/*"


def secret_of(server, host):
    return server.request(cmd="host logins", host=host)["logins"][0]["auth"]["secret"]


class Rotation(InitTest):
    def setUp(self):
        super().setUp()
        self.initiators = self.hosts()
        self.initiators.tell("address", "127.0.1.1")
        self.initiators.tell("from", "127.0.1.21")
        self.old = secret_of(self, "a")

    def login(self, secret):
        return self.initiators.tell("login", DATA, f"{IQN}:a", "a", secret)

    def rotate(self, *options):
        return self.json("secret", "set", "a", "--generate", *options)

    def test_both_secrets_work_until_the_old_one_is_retired(self):
        self.assertEqual(self.login(self.old), "open 1")
        result = self.rotate("--keep-previous")
        self.assertEqual(result["effects"], [])
        self.assertNotIn(self.old, result["diff"] + self.text("--json", "host", "show", "a"))
        self.assertIn("still use it", self.refused(1, "needs_force", "secret", "retire", "a"))
        self.text("upgrade")
        self.refused(1, "needs_force", "secret", "retire", "a")
        self.assertTrue(self.daemon.kill())
        self.start_daemon()
        self.assertEqual(self.login(self.old), "open 2")
        self.assertEqual(self.json("lun", "add", "data", "more", "path=more.img", "size=1M")["effects"][0]["effect"], "gets_disk")
        self.initiators.write(1, {"lun": 1}, 7)
        self.refused(1, "needs_force", "secret", "retire", "a")
        self.refused(1, "needs_force", "secret", "set", "a", "--generate", "--keep-previous")
        self.assertEqual(self.login("another-secret"), REFUSED)
        self.assertEqual(self.initiators.tell("login", DATA, f"{IQN}:b", "b", self.old), REFUSED)
        self.assertEqual(self.login(result["secret"]), "open 3")
        self.text("secret", "retire", "a")
        self.assertEqual(self.login(self.old), REFUSED)
        self.assertEqual(self.initiators.read(2, {"lun": 1}), 7)
        self.assertIn("no previous secret", self.text("secret", "retire", "a"))

    def test_a_repeat_keeps_the_secret_that_hosts_use(self):
        for _ in range(2):
            self.text("secret", "set", "a", "--keep-previous", stdin="the-new-secret\n")
        self.assertIn("'holdfast secret retire a'", self.refused(1, "needs_force", "secret", "set", "a", "--generate", "--keep-previous"))
        self.assertEqual(self.login(self.old), "open 1")
        self.rotate("--keep-previous", "--force")
        self.assertEqual([self.login(secret) for secret in (self.old, "the-new-secret")], [REFUSED, "open 2"])

    def test_without_the_option_all_older_secrets_end(self):
        second = self.rotate("--keep-previous")["secret"]
        third = self.rotate()["secret"]
        self.assertEqual([self.login(secret) for secret in (self.old, second, third)], [REFUSED, REFUSED, "open 1"])

    def test_an_unfinished_rotation_is_shown(self):
        self.rotate("--keep-previous")
        self.assertEqual([host["name"] for host in self.json("host", "list")["hosts"] if host["has_previous_secret"]], ["a"])
        self.assertRegex(self.text("host", "show", "a"), "previous secret +yes")
        self.text("secret", "retire", "a")
        self.assertRegex(self.text("host", "show", "a"), "previous secret +no")

    def test_a_new_mutual_secret_leaves_a_rotation_alone(self):
        self.rotate("--keep-previous")
        self.rotate("--mutual", "--user", "target")
        self.assertEqual(self.login(self.old), "open 1")

    def test_the_previous_secret_proves_no_other_user(self):
        self.assertEqual(self.login(self.old), "open 1")
        self.rotate("--keep-previous")
        self.config.write_text(re.sub(r'user: "?a"?', "user: other", self.config.read_text()))
        self.text("reload", "--force")
        effects = self.json("lun", "add", "data", "more", "path=more.img", "size=1M")["effects"]
        self.assertIn("withheld", [effect["effect"] for effect in effects])

    def test_the_secret_of_a_target_that_no_host_would_use(self):
        (self.dir / "secret").write_text("the-new-secret\n")
        for arguments in ["--generate"], ["secret"], ["secret", "--user", "all"], ["--generate", "--mutual"], ["--generate", "--dry-run"]:
            said = self.refused(1, "refused", "secret", "set", "data", *arguments)
            self.assertIn("'holdfast secret set a --generate --keep-previous'", said)
        self.text("initiator", "allow", "data", f"{IQN}:c", "--force")
        self.assertIn("such as a, do not use this one", self.text("secret", "set", "data", "secret", "--user", "all"))
        self.assertEqual(self.initiators.tell("login", DATA, f"{IQN}:c", "all", "the-new-secret"), "open 1")

    def test_mistakes(self):
        self.refused(2, "bad_argument", "secret", "set", "a", "--generate", "--keep-previous", "--mutual")
        self.refused(2, "bad_argument", "secret", "set", "a", "--generate", "--keep-previous", "--user", "other")
        self.refused(1, "refused", "secret", "set", "discovery", "--generate", "--keep-previous")
        self.text("secret", "retire", "data")
        self.rotate("--keep-previous")
        self.assertIn("'holdfast secret retire a'", self.refused(1, "refused", "secret", "retire", "data"))
        self.text("secret", "retire", "b")
        self.assertIn("both directions", self.holdfast("secret", "set", "a", "--mutual", "--user", "target", stdin=self.old).err)

    def test_others_must_not_read_the_previous_secret(self):
        (self.dir / "secret").write_text("the-new-secret\n")
        (self.dir / "secret").chmod(0o600)
        self.config.write_text("discovery_auth: {user: a, secret_file: secret, previous_secret: the-old-secret}\ntargets: []\n")
        self.config.chmod(0o644)
        self.assertIn("previous_secret: a secret in a file of mode 0644", self.holdfast("reload").err)


class Gateways(ClusterTest):
    def test_a_session_on_another_gateway_keeps_the_previous_secret(self):
        old, hosts = self.owner.json("secret", "set", "a", "--generate")["secret"], self.hosts()
        new = self.owner.json("secret", "set", "a", "--generate", "--keep-previous")["secret"]
        self.assertEqual(self.standby.login(hosts, "a", "a", old), 0)
        self.assertIn("still use it", self.owner.holdfast("secret", "retire", "a").err)
        self.assertEqual(self.standby.login(hosts, "a", "a", new), 1)
        self.owner.text("secret", "retire", "a")
        self.assertEqual(self.standby.login(hosts, "a", "a", old), REFUSED)


class LinuxScript(CommandTest):
    """The host's programs are linux_host.sh."""

    def setUp(self):
        super().setUp()
        self.root = self.dir / "host"
        self.etc = self.root / "etc"
        (self.etc / "iscsi").mkdir(parents=True)
        for program in "iscsiadm systemctl multipath multipathd udevadm findmnt lsblk dmsetup vgchange dmesg ip sg_persist".split():
            (self.root / program).symlink_to(os.path.abspath("tests/commands/linux_host.sh"))

    def run_script(self, text, *options, iqn=f"{IQN}:a", **mock):
        (self.etc / "iscsi/initiatorname.iscsi").write_text(f"# InitiatorName=other\nInitiatorName={iqn}\n")
        return subprocess.run(["sh", "-s", "--", "--wait=120", *options], input=re.sub("/(etc|sys|proc|var)/", r"\1/", text), cwd=self.root,
                              env={"PATH": f"{self.root}:/usr/bin:/bin", **mock}, capture_output=True, text=True, check=False)

    def says(self, status, text, *options, **mock):
        done = self.run_script(text, *options, **mock)
        self.assertEqual(done.returncode, status, done)
        return done.stdout + done.stderr

    def files(self, pattern="**/*"):
        return "".join(f"{path}\n{path.read_text()}" for path in sorted(self.etc.glob(pattern)) if path.is_file())

    def two_portals(self):
        self.text("portal", "add", "second", f"listen=127.0.0.2:{ISCSI_PORT}", "group=2")
        return self.text("host", "script", "a")

    def hold_first_disk(self, name, uuid):
        holder = next(self.root.glob("sys/**/sd1")) / "holders/dm-0/dm"
        holder.mkdir(parents=True)
        (holder / "name").write_text(f"{name}\n")
        (holder / "uuid").write_text(f"{uuid}\n")

    def test_volumes_on_a_single_path(self):
        script = self.two_portals()
        self.says(0, script)
        self.hold_first_disk("vms-web", "LVM-1")
        self.assertIn("Needed: move the volume group vms", self.says(1, script, "--check"))
        self.assertIn("vms-web uses only the path sd1", self.says(1, script, BUSY="yes"))
        self.says(0, script)
        self.hold_first_disk("secret", "CRYPT-1")
        self.assertIn("secret uses only the path sd1", self.says(1, script))

    def open_backup(self):
        """Returns the target of the temporary LUN, and its script."""
        (self.dir / "backups").mkdir()
        self.text("backup", "add", "job", "luns=disk", f"to={self.dir}/backups", "manual=on")
        self.text("backup", "run", "job")
        return self.json("backup", "open", "--force", "job", "disk", "a")["target"], self.text("host", "script", "a", "lun=disk-backup")

    def sessions(self):
        return sorted(path.read_text() for path in self.root.glob("sys/class/iscsi_session/*/path"))

    def test_a_temporary_lun_beside_other_logins(self):
        secret = "it's $(>made) `>made`"
        self.text("secret", "set", "a", "--user=a", stdin=f"{secret}\n")
        self.says(0, self.two_portals())
        files, sessions = self.files(), self.sessions()
        target, script = self.open_backup()
        self.assertIn("expected --check, --logout or", self.says(1, script, "--logoff"))
        self.says(1, script, "--check")
        self.assertEqual((self.files(), self.sessions()), (files, sessions))
        self.assertNotIn(secret, self.says(0, script, SCAN="manual") + (self.root / "arguments").read_text())
        self.assertEqual(len(self.sessions()), len(sessions) + 1)
        record, = self.etc.glob(f"iscsi/nodes/{target}/*/*")
        self.assertLessEqual({f"node.session.auth.password = {secret}", "node.session.scan = auto"}, set(record.read_text().splitlines()))
        (self.root / "sys/class/iscsi_session/session3/state").write_text("FREE\n")
        self.assertIn(f"the session to {target} is down", self.says(1, script))
        for _ in range(2):
            self.says(0, script, "--logout")
            self.assertEqual((self.files(), self.sessions()), (files, sessions))
        self.assertFalse((self.root / "made").exists())

    def test_a_temporary_lun(self):
        self.assertIn("only for the script of a temporary LUN", self.says(1, self.two_portals(), "--logout"))
        target, script = self.open_backup()
        self.assertIn("no session", self.says(1, script, "--check"))
        self.assertIn(f"The disk of {target} is /dev/sd2.", self.says(0, script, DOWN=f"127.0.0.1:{ISCSI_PORT},1"))
        self.assertNotIn("Changing", self.says(0, script))
        record, = self.etc.glob(RECORDS)
        self.assertIn("node.startup = manual", record.read_text())
        self.assertNotRegex(self.files(), "holdfast-login|multipath")
        self.says(0, script, "--logout")
        self.assertEqual([*self.etc.glob(RECORDS), *self.root.glob("sys/class/iscsi_session/*")], [])

    def test_a_path_for_booting_gets_only_the_secret(self):
        script = self.two_portals()
        self.says(0, script)
        record = min(self.etc.glob(RECORDS))
        for key in "node.startup", "node.conn[0].startup":
            before = f"#\n{key} = onboot\nnode.conn[0].timeo.noop_out_timeout = 0\n"
            record.write_text(before)
            self.assertIn("initramfs", self.says(0, script))
            self.assertEqual(re.subn(r"node.session.auth.*\n", "", record.read_text()), (before, 3))

    def test_a_system_disk_that_the_initramfs_has_connected(self):
        self.says(0, self.text("host", "script", "a"))
        record, = self.etc.glob(RECORDS)
        record.unlink()
        script, before = self.two_portals(), self.files()
        self.assertIn("without multipath", self.says(1, script, SYSTEM="sd1"))
        self.assertEqual(self.files(), before)
        self.hold_first_disk("root", "mpath-3")
        self.says(0, script, SYSTEM="sd1")
        self.assertIn("node.startup = onboot", record.read_text())
        self.assertIn("no_path_retry queue", self.files("multipath/*/*"))

    def test_a_mount_by_path_prevents_multipath(self):
        line = f"/dev/disk/by-path/ip-127.0.0.1:3260-iscsi-{IQN}:kvm-lun-0 /srv ext4 _netdev\n"
        (self.etc / "fstab").write_text(line)
        self.says(0, self.text("host", "script", "a"))
        script, before = self.two_portals(), self.files()
        self.assertIn("fstab has a by-path name", self.says(1, script))
        self.assertEqual(self.files(), before)
        (self.etc / "fstab").rename(self.etc / "crypttab")
        self.assertIn("crypttab has a by-path name", self.says(1, script))
        (self.etc / "crypttab").unlink()
        (self.etc / "fstab").write_text("#" + line + line.replace(":kvm", ":other"))
        self.says(0, script)

    def test_multipathd_claims_no_other_disks(self):
        script, conf = self.two_portals(), self.etc / "multipath.conf"
        self.says(0, script)
        self.assertIn("find_multipaths strict", conf.read_text())
        self.assertIn(f"-iscsi-{IQN}:kvm-lun-", self.files("udev/*/*"))
        conf.write_text("# edited\n")
        (self.etc / "start/multipathd").unlink()
        self.says(0, script)
        self.assertEqual(conf.read_text(), "# edited\n")
        conf.unlink()
        self.says(0, script)
        self.assertFalse(conf.exists())
        (self.etc / "iscsi/holdfast.conf").write_text("multipath=no\n")
        self.says(0, script)
        self.assertNotIn("multipath", self.files("udev/*/*"))

    def test_a_check_and_a_repeat_change_nothing(self):
        script = self.two_portals()
        self.assertIn("expected --check", self.says(1, script, "--chekc"))
        before = self.files()
        self.assertEqual((self.says(1, script, "--check").count("no session"), self.files()), (2, before))
        self.says(0, script)
        for said in self.says(0, script), self.says(0, script, "--check").partition("== Check\n")[2]:
            self.assertEqual(said, "This host is connected on all paths.\n")
        (self.etc / "iscsi/holdfast.conf").write_text("noop_out_timeout=9 no_path_retry=7\n")
        before = self.files()
        self.assertEqual((self.says(1, script, "--check").count("Needed"), self.files()), (3, before))
        self.assertIn("at the next login", self.says(0, script))
        self.assertIn("no_path_retry 7", self.files("multipath/*/*"))

    def test_a_check_describes_the_host_without_secrets(self):
        secret = self.json("secret", "set", "a", "--generate")["secret"]
        script = self.two_portals()
        self.says(0, script)
        said = self.says(1, script, "--check", iqn=f"{IQN}:renamed", SECRET=secret)
        self.assertRegex(said, "(?s)InitiatorName=.*:renamed.*username = a.*active ready.*ping timeout.*this script is for")
        self.assertNotIn(secret, said)

    def test_the_timeouts_suit_the_deployment(self):
        def timeouts():
            return dict(re.findall(r"(\w+_timeout|retry_max) = (\d+)", self.files(RECORDS)))

        self.says(0, self.text("host", "script", "a"), REPLACEMENT="5")
        self.assertEqual((timeouts(), self.files("multipath/*/*")), ({"replacement_timeout": "120"}, ""))
        script = self.two_portals()
        for deployment, login, retries, ping, queue in ("gateways", "5", "24", "3", 60), ("two-servers", "2", "60", "2", "queue"):
            self.says(0, script.replace("deployment=server", f"deployment={deployment}"), REPLACEMENT="600")
            self.assertEqual(timeouts(),
                             {"replacement_timeout": "600", "login_timeout": login, "retry_max": retries, "noop_out_timeout": ping})
            self.assertIn(f"no_path_retry {queue}", self.files("multipath/*/*"))
        self.says(0, script)
        self.assertIn("no_path_retry queue", self.files("multipath/*/*"))

    def script_with(self, sessions):
        self.text("host", "set", "a", f"sessions_per_path={sessions}")
        return self.text("host", "script", "a")

    def session_counts(self):
        """In the record, and logged in."""
        return re.findall(r"nr_sessions = (\d)", self.files(RECORDS)), len(list(self.root.glob("sys/class/iscsi_session/*")))

    def test_sessions_per_path(self):
        self.says(0, self.text("host", "script", "a"))
        script = self.script_with(3)
        self.assertIn("fewer than 3 sessions", self.says(1, script, "--check"))
        self.assertIn("sd1 is reserved", self.says(1, script, RESERVATION="Key=0xa"))
        self.assertEqual(self.session_counts(), (["3"], 1))
        self.says(0, script, RESERVATION="Key=0xa", KEY="0xa")
        self.assertEqual((self.session_counts(), "alua" in self.files("multipath/*/*")), ((["3"], 3), True))
        self.says(0, script, "--check")
        self.assertEqual(re.findall(r"-r (\d) --logout", self.says(0, self.script_with(""))), ["2", "3"])
        self.assertEqual(self.session_counts(), (["1"], 3))

    def test_no_further_session_while_a_reservation_is_unknown(self):
        self.says(0, self.text("host", "script", "a"))
        script = self.script_with(2)
        self.assertIn("sd1 is reserved", self.says(1, script, RESERVATION="Key=0xa", FAILING_QUERIES="1"))
        self.assertIn("cannot tell whether sd1 is reserved", self.says(1, script, FAILING_QUERIES="99"))
        self.assertEqual(self.session_counts(), (["2"], 1))
        self.says(0, script, FAILING_QUERIES="99", KEY="0xa")
        self.says(0, self.script_with(3))
        self.assertEqual(self.session_counts(), (["3"], 3))

    def test_no_service_opens_the_postponed_sessions(self):
        self.says(0, self.text("host", "script", "a"))
        (self.etc / "enable/open-iscsi").touch()
        script = self.script_with(2)
        self.assertNotIn("start open-iscsi", self.says(1, script, RESERVATION="Key=0xa"))
        self.assertIn("start open-iscsi", self.says(0, script))

    def test_each_iface_keeps_its_oldest_sessions(self):
        self.says(0, self.script_with(4))
        for number in 3, 4:
            (self.root / f"sys/class/iscsi_session/session{number}/ifacename").write_text("second\n")
        self.assertEqual(re.findall(r"-r (\d) --logout", self.says(0, self.script_with(""))), ["2", "4"])

    def test_the_administrators_own_sessions_stay(self):
        self.says(0, self.script_with(2))
        record, = self.etc.glob(RECORDS)
        record.write_text(record.read_text().replace("nr_sessions = 2", "nr_sessions = 4"))
        for sessions in 2, "":
            self.says(0, self.script_with(sessions))
            self.assertEqual(self.session_counts(), (["4"], 2))

    def test_paths_that_do_not_work(self):
        script = self.two_portals()
        self.says(0, script, STATE="active ghost")
        self.assertIn("is failed faulty", self.says(1, script, "--check", STATE="failed faulty"))
        (self.root / "maps").unlink()
        self.assertIn("in no multipath map", self.says(1, script, "--wait=1", BUSY="yes"))
        (self.root / "disks").write_text("")
        self.assertIn("blacklist", self.says(1, script, "--check"))
        for state in self.root.glob("sys/class/iscsi_session/*/state"):
            state.write_text("FREE\n")
        self.assertIn("the session is down", self.says(1, script))

    def test_an_imported_lun_is_configured_by_its_wwid(self):
        self.says(0, self.two_portals(), VENDOR="IET")
        self.assertIn("wwid " + (self.etc / "wwids").read_text(), self.files("multipath/*/*"))
        self.assertNotRegex(self.files("multipath/*/*"), r'"\^?IET|(defaults|blacklist|overrides) {')

    def test_a_secret_stays_text(self):
        secret = "it's; $(echo x) \"\\n"
        self.text("secret", "set", "a", "--user", "u s'er", stdin=secret)
        done = self.run_script(self.text("host", "script", "a"), iqn=f"{IQN}:A")
        self.assertEqual(done.returncode, 0, done)
        for line in "username = u s'er", f"password = {secret}":
            self.assertIn(f"\nnode.session.auth.{line}\n", self.files(RECORDS))
        self.assertIn("12 to 16 bytes", self.refused(1, "refused", "host", "script", "a", "platform=hyper-v"))

    def test_no_program_gets_a_secret_as_an_argument(self):
        secrets = [self.json("secret", "set", "a", "--generate", *options)["secret"] for options in ([], ["--mutual", "--user", "t"])]
        self.says(0, self.text("host", "script", "a"))
        for secret in secrets:
            self.assertNotIn(secret, (self.root / "arguments").read_text())
            self.assertIn(secret, self.files(RECORDS))
        copy, = self.etc.glob("iscsi/holdfast-records/*/*/*")
        self.assertEqual(copy.stat().st_mode & 0o777, 0o600)

    def test_the_boot_restores_a_record_after_a_discovery(self):
        def after_boot(text):
            record.write_text(text)
            boot()
            return sorted(record.read_text().splitlines())

        def boot():
            subprocess.run(["sh", "etc/iscsi/holdfast-records.sh"], cwd=self.root, check=True, capture_output=True)

        secret = self.json("secret", "set", "a", "--generate")["secret"]
        self.says(0, self.text("host", "script", "a"))
        record, = self.etc.glob(RECORDS)
        own = record.read_text()
        discovered = "node.startup = manual\nnode.discovery_type = send_targets\n"
        self.assertEqual(after_boot(discovered), sorted(own.splitlines()))
        (self.etc / "iscsi/iscsid.conf").write_text("node.session.auth.password = of-other-storage\n")
        self.assertEqual(after_boot(discovered + "node.session.auth.password = of-other-storage\n"), sorted(own.splitlines()))
        by_hand = after_boot(discovered + "node.session.auth.password = set-by-hand\n")
        self.assertLessEqual({"node.startup = automatic", "node.session.auth.password = set-by-hand"}, set(by_hand))
        self.assertNotIn(secret, str(by_hand))
        manual = own.replace("automatic", "manual")
        for text in manual, discovered:
            self.assertEqual(after_boot(text), sorted(manual.splitlines()))
        record.unlink()
        boot()
        self.assertEqual(after_boot(discovered), sorted(discovered.splitlines()))
        self.says(0, self.text("host", "script", "a"))
        self.assertNotIn("node.discovery_type", record.read_text())
        record.write_text(record.read_text() + "node.discovery_type = static\n")  # which open-iscsi 2.1.9 to 2.1.11 cannot delete
        self.says(0, self.text("host", "script", "a"))
        self.assertNotIn("node.discovery_type", record.read_text())

    def test_a_record_without_a_tag(self):
        secret = self.json("secret", "set", "a", "--generate")["secret"]
        self.says(0, self.text("host", "script", "a"), UNTAGGED="yes")
        record, = self.etc.glob("iscsi/nodes/*/*")
        own = record.read_text()
        self.assertIn(secret, own)
        record.write_text("node.discovery_type = send_targets\n")
        subprocess.run(["sh", "etc/iscsi/holdfast-records.sh"], cwd=self.root, check=True, capture_output=True)
        self.assertEqual(sorted(record.read_text().splitlines()), sorted(own.splitlines()))

    def test_a_restored_record_no_longer_belongs_to_the_discovery(self):
        script = self.text("host", "script", "a")
        self.says(0, script)
        record, = self.etc.glob(RECORDS)
        link = self.etc / "iscsi/send_targets/server,3260" / ",".join(record.parts[-3:])
        link.parent.mkdir(parents=True)
        other = link.with_name("other")
        other.touch()
        for restore in (lambda: subprocess.run(["sh", "etc/iscsi/holdfast-records.sh"], cwd=self.root, check=True, capture_output=True),
                        lambda: self.says(0, script)):
            record.write_text("node.startup = manual\nnode.discovery_type = send_targets\n")
            link.symlink_to(record.parent)
            restore()
            self.assertEqual(list(link.parent.iterdir()), [other])

    def test_another_host_and_an_outdated_script_change_nothing(self):
        old = self.text("host", "script", "a")
        self.text("secret", "set", "a", "--generate")
        self.assertEqual(self.run_script(self.text("host", "script", "a")).returncode, 0)
        for done, message in (self.run_script(old, iqn=f"{IQN}:b"), "this script is for"), (self.run_script(old), "a newer script"):
            self.assertEqual((done.returncode, done.stdout), (1, ""))
            self.assertIn(message, done.stderr)

    def test_a_path_that_is_down_does_not_stop_the_others(self):
        self.text("target", "add", f"{IQN}:more", "hosts=a")
        said = self.says(1, self.two_portals(), DOWN=f"127.0.0.1:{ISCSI_PORT},1")
        self.assertEqual((said.count("no session"), len((self.root / "maps").read_text().split())), (2, 2))
        self.assertEqual((self.root / "logins").read_text().count("127.0.0.1"), 1)
        self.assertTrue((self.etc / "start/holdfast-login").exists())

    def test_a_host_with_one_card(self):
        self.two_portals()
        self.text("target", "add", f"{IQN}:more", "hosts=a", "portals=net")
        self.says(0, self.text("host", "script", "a", "network=127.0.0.2/31"))
        self.assertEqual((self.root / "logins").read_text(), f"127.0.0.2:{ISCSI_PORT},2\n")
        self.text("portal", "set", "second", "address=[2001:db8::1]:3260")
        self.assertIn("portal in '[2001:db8::1]:3260,2';", self.text("host", "script", "a", "network=2001:db8::/32"))
        for network, message in ("192.0.2.0/24", "no portal"), ("second", "bad network"):
            self.assertIn(message, self.refused(2, "bad_argument", "host", "script", "a", f"network={network}"))

    def test_any_host(self):
        self.assertIn("'holdfast host script c'", self.text("host", "add", "c", f"initiators={IQN}:c?,{IQN}:x"))
        self.assertIn("no target admits c", self.refused(1, "refused", "host", "script", "c"))
        self.assertIn("no target names c", self.text("secret", "set", "c", "--generate"))
        self.text("lun", "map", "disk", "c")
        self.assertEqual(self.run_script(self.text("host", "script", "c"), iqn=f"{IQN}:c1").returncode, 0)
        self.text("initiator", "allow", "kvm", "iqn.1991-05.com.microsoft:hv9")
        self.assertEqual(self.json("host", "script", "iqn.1991-05.com.microsoft:HV9")["extension"], "ps1")
        self.assertEqual(self.json("host", "script", "iqn.1991-05.com.microsoft:hv9", "platform=kvm")["extension"], "sh")

    def test_a_portal_on_all_addresses(self):
        plain, needless = (self.holdfast("host", "script", "a", *keys) for keys in ([], ["address=192.0.2.1"]))
        self.assertEqual((plain.err, needless.status, "192.0.2.1" in needless.out), ("", 0, False))
        self.assertIn("the address is ignored", needless.err)
        for listen, portal in ("0.0.0.0", "192.0.2.1"), ("[::]", "[2001:db8::1]"):
            self.assertTrue(self.daemon.kill())
            self.config.write_text(self.configuration().replace("127.0.0.1", listen))
            self.start_daemon()
            self.assertIn("address=ADDRESS", self.refused(2, "bad_argument", "host", "script", "a"))
            one, two = (self.holdfast("host", "script", "a", f"address={portal.strip('[]')}{more}") for more in ("", ",192.0.2.2"))
            self.assertIn(f"portal in '{portal}:{ISCSI_PORT},1';", one.out)
            self.assertIn("no multipath", one.err)
            self.assertIn(f"portal in '{portal}:{ISCSI_PORT},1' '192.0.2.2:{ISCSI_PORT},1';", two.out)
            self.assertEqual(("multipath=yes" in two.out, two.err), (True, ""))
        for bad in "192.0.2.1,", ",", "192.0.2.1,192.0.2.1":
            self.refused(2, "bad_argument", "host", "script", "a", f"address={bad}")

    def test_secrets_that_open_iscsi_would_trim(self):
        for secret in " space-before", "a-space-after ":
            self.text("secret", "set", "a", "--user", "a", stdin=secret)
            self.assertIn("the secret for a (expected no space", self.refused(1, "refused", "host", "script", "a"))
            self.text("host", "script", "a", "platform=hyper-v")

    def test_secrets_that_windows_cannot_use(self):
        for owner, *options in ["discovery"], ["a"], ["a", "--mutual"]:
            self.text("secret", "set", owner, *options, "--user", "name", stdin="seventeen-letters")
            self.text("host", "script", "a")
            self.assertIn("Windows cannot use", self.refused(1, "refused", "host", "script", "a", "platform=hyper-v"))
            self.text("secret", "set", owner, *options, "--generate")
            self.text("host", "script", "a", "platform=hyper-v")
        self.config.write_text(self.configuration() + "discovery_auth: {user: a, secret: only-eleven, allow_short_secret: on}\n")
        self.text("reload", "--force")
        self.assertIn("Windows cannot use", self.refused(1, "refused", "host", "script", "a", "platform=hyper-v"))


class StandardInput(CommandTest):
    KEYS = ("target", "set", "kvm", "auth.user=u", "auth.secret=-", "alias=-", "auth.mutual_user=m", "auth.mutual_secret=-", "--force")

    def test_each_secret_key_takes_a_line(self):
        shown = self.text("--json", *self.KEYS, stdin="first-0123456\r\nsecond-0123456789\r\n")
        self.assertNotIn("0123456", shown)
        self.assertIn("Windows accepts only", shown)
        self.assertRegex(self.config.read_text(), r'(?s) secret: "?first-0123456\b.*mutual_secret: "?second-0123456789\b')
        self.assertEqual(self.json("target", "show", "kvm")["targets"][0]["alias"], "-")

    def test_every_way_in_names_a_pasted_blank(self):
        said = "a blank at its beginning or end"
        self.assertIn(said, self.text(*self.KEYS, stdin="first-0123456 \nsecond-0123456\n"))
        self.assertIn(said, self.text("secret", "set", "a", "--user", "a", stdin=" third-0123456\n"))
        self.assertIn(said, self.text("reload"))

    def test_an_empty_line_removes_no_secret(self):
        done = self.holdfast(*self.KEYS, "auth.previous_secret=-", stdin="first-0123456\n\nthird-0123456\n")
        self.assertIn("expected 3 lines", done.err)

    def test_wrong_input_changes_nothing(self):
        before, line = self.state(), "first-0123456\n"
        for stdin in ("", line, line + "\n", "\n" + line, line * 3, line + "x" * 5000, line + "\udcff", line + "0123456"):
            done = self.holdfast("--json", *self.KEYS, stdin=stdin)
            self.assertIn("expected", done.json()["error"]["message"], stdin)
            self.assertNotIn("0123456", done.out + done.err)
            self.assertEqual(self.state(), before)


main()
