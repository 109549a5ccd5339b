# SPDX-License-Identifier: Apache-2.0
"""Backup jobs that are left alone: their LUNs, mounts, keys and snapshots, and a new server."""
import json
import pathlib
import shutil
import time

from backup_fixture import BLOCK, DAY, HOUR, BackupTest, OnDevice, run
from command import PROGRAMS, TARGET, main, soon
from injector import FAIL, HOLD, Injected
from service import STORED


class JobTest(BackupTest):
    def add_lun(self, name, *keys):
        self.text("lun", "add", "kvm", name, "size=1M", *keys)

    def run_job(self, status=0):
        """Returns the LUNs that got a version."""
        self.set_time(self.now + 1)
        before = self.all_versions()
        done = self.holdfast("backup", "run", "job")
        self.assertEqual(done.status, status, done)
        return sorted(lun for lun, _ in self.all_versions() - before)

    def all_versions(self):
        return {(v["lun"], v["name"]) for v in self.json("backup", "list", "job")["versions"]}

    def without_backup(self):
        return self.json("status")["backups"]["without_backup"]

    def warnings(self):
        return [warning["kind"] for warning in self.json("backup", "list")["warnings"]]

    def wait_for(self, state):
        soon(lambda: (job := self.job())["state"] == state and not job["running"])


class Coverage(JobTest):
    def add_target_job(self, *keys):
        self.text("backup", "add", "job", "targets=kvm", f"to={self.to}", *keys)

    def swap(self):
        """The restored copy of an older version takes the name of the spoilt disk."""
        self.write(*range(10))
        self.backup()
        good = self.newest
        self.write(1)
        self.backup()
        self.text("backup", "restore", "--force", "job", f"disk@{good}", "copy")
        self.assertEqual(self.warnings(), [])
        self.text("lun", "rename", "--force", "disk", "bad")
        self.text("lun", "rename", "--force", "copy", "disk")
        return self.saved[good]

    def assert_newest(self, pages):
        newest = list(self.versions())[-1]
        self.saved[newest] = pages
        self.assert_readable(newest)

    def test_a_target_with_its_future_luns(self):
        self.text("lun", "add", "kvm", "quorum", "type=witness", "size=16M")
        self.add_lun("scratch")
        self.add_target_job("exclude=scratch")
        self.wait_for("ok")
        self.assertEqual((self.job()["targets"], self.job()["luns"]), ([TARGET], ["disk"]))
        self.text("lun", "rename", "--force", "scratch", "temporary")
        self.add_lun("new")
        self.assertRegex(self.text("status"), r"without backup +temporary, new\n")
        self.text("backup", "verify", "job")
        self.assertEqual(self.warnings(), [])
        self.set_time(self.now + DAY)
        soon(lambda: self.without_backup() == ["temporary"])
        self.idle()
        self.text("lun", "delete", "--force", "new")
        self.assertEqual(self.run_job(), ["disk"])
        self.assertIn("in the backup job", self.refused(1, "refused", "target", "remove", "--force", "kvm"))
        for keys in ["targets=other"], ["targets="], ["luns=temporary"]:
            self.refused(1, "invalid", "backup", "set", "job", *keys)
        self.text("lun", "delete", "--force", "temporary")
        self.assertEqual(self.job()["exclude"], [])

    def test_a_job_that_lists_a_lun_takes_it(self):
        self.add_target_job("manual=on")
        self.text("backup", "add", "own", "luns=disk", f"to={self.to}", "manual=on")
        self.assertEqual((self.job()["luns"], self.job()["state"]), ([], "none"))
        self.fails("has no LUNs yet", "backup", "run", "job")

    def test_more_luns_than_one_snapshot_takes(self):
        self.mount(self.repository, "64M")
        self.mount(self.dir / "data/more", "64M")
        with self.config.open("a") as config:
            config.writelines(f"      - {{lun: {i}, name: a{i}, path: more/{i}.img, size: 1M}}\n" for i in range(1, 66))
        self.text("reload")
        self.await_luns()
        self.add_target_job("manual=on")
        self.write(3)
        self.assertEqual(len(self.run_job()), 66)
        self.assertEqual(len({name for _, name in self.all_versions()}), 1)
        self.assert_newest(self.pages)

    def test_an_offline_lun_is_skipped_until_it_returns(self):
        self.add_lun("log")
        self.add_target_job()
        self.wait_for("ok")
        self.text("lun", "offline", "log")
        self.assertEqual(self.run_job(1), ["disk"])
        self.crash()
        self.text("backup", "verify", "job")
        self.fails("job: backup failed: LUN log is offline", "status", "--check")
        self.assertEqual(self.job()["error"], "it skipped 1 of 2 LUNs: LUN log is offline")
        self.assertEqual((self.job()["skipped"], self.job()["next"], self.without_backup()), (["log"], "2027-01-05T01:00:00.000Z", []))
        self.set_time(self.now + HOUR)
        self.text("lun", "online", "log")
        self.wait_for("ok")
        self.assertIn(("log", "20270104-020001"), self.all_versions())
        self.text("lun", "offline", "log")
        self.assertEqual(self.holdfast("--json", "backup", "run", "job").json()["error"]["code"], "refused")
        self.text("backup", "set", "job", "exclude=log")
        self.assertEqual(self.warnings(), [])

    def test_swapped_names_are_reported(self):
        self.add_job("manual=on")
        good = self.swap()
        self.backup()
        self.crash()
        self.fails("LUN disk has no backup: .* now bad", "status", "--check")
        self.text("backup", "set", "job", "luns=disk")
        self.run_job()
        self.assertEqual((self.warnings(), self.without_backup()), ([], ["bad"]))
        self.assert_newest(good)

    def test_the_stored_results(self):
        self.add_lun("renamed", "uuid=01234567-89ab-4def-8123-456789abcdef")
        self.add_lun("log")
        self.text("backup", "add", "job", "luns=renamed,log", f"to={self.to}", "manual=on")
        (self.dir / "state/backups.json").write_text((STORED / "0.4.1.backups.json").read_text().replace("DIR", str(self.to)))
        self.crash()
        self.assertEqual((self.job()["skipped"], self.warnings()), (["log"], ["failed", "damaged", "renamed", "not_mounted"]))

    def test_swapped_names_in_a_target(self):
        self.add_target_job("manual=on")
        good = self.swap()
        for _ in range(2):
            self.assertEqual(self.run_job(), ["bad", "disk"])
        self.assertEqual(self.warnings(), [])
        self.assert_newest(good)


class Mounts(JobTest):
    def overlay_etc(self):
        self.mount(self.dir / "etc", "1M")
        for name in "upper", "work":
            (self.dir / "etc" / name).mkdir()
        run("mount", "-t", "overlay", "-o", f"lowerdir=/etc,upperdir={self.dir}/etc/upper,workdir={self.dir}/etc/work", "none", "/etc")
        self.addCleanup(run, "umount", "-l", "/etc")

    def check_share(self, file, text):
        self.overlay_etc()
        share, self.to = self.dir / "nas", self.dir / "link/backups"
        share.mkdir()
        (self.dir / "link").symlink_to(share)
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text.format(share))
        self.assertIn("nas is not mounted", self.refused(1, "refused", "backup", "add", "job", "luns=disk", f"to={self.to}"))
        self.add_job("manual=on", "--force")
        self.fails("nas is not mounted", "backup", "run", "--force", "job")
        for source in "job", share:
            self.fails("nas is not mounted", "backup", "list", source)
            self.fails("nas is not mounted", "backup", "restore", source, "disk", "copy")
        self.assertEqual((list(share.iterdir()), self.warnings()), ([], ["failed"]))
        self.mount(share, "8M")
        self.backup()
        self.assertRegex(self.holdfast("backup", "set", "job", f"to={self.to}").err, "^.* is in memory, .*$")
        self.assertIn("on the file system of LUN disk", self.holdfast("backup", "set", "job", f"to={share}2").err)
        self.backup()
        self.assertEqual(self.warnings(), [])
        self.to = f"{share}2"
        file.write_text(text.format(self.to))
        self.assert_restores(self.newest)

    def test_fstab(self):
        self.check_share(pathlib.Path("/etc/fstab"), "/dev/root / ext4 defaults 0 1\nnas:/backup {}/ nfs nofail 0 0\n")

    def test_a_mount_unit(self):
        self.check_share(pathlib.Path("/etc/systemd/system/nas.mount"), "[Mount]\nWhat=nas:/backup\nWhere={}\n")


class Keys(JobTest):
    def install(self, line):
        with open(self.dir / "authorized_keys", "a") as file:
            file.write(line)

    def test_a_line_for_each_directory(self):
        self.use_ssh()
        for name in "first", "second":
            self.fails("holdfast backup key", "backup", "add", name, "luns=disk", f"to={self.to}-{name}")
            self.install(line := self.text("backup", "key", f"{self.to}-{name}"))
            self.assertIn(f'serve --min-age 1w {self.repository}-{name}"', line)
            self.text("backup", "add", name, "luns=disk", f"to={self.to}-{name}", "manual=on")
            self.assertEqual(self.text("backup", "key", name), line)
        self.text("backup", "set", "second", f"to={self.to}-second/below/")
        for name in "first", "second":
            version = self.json("backup", "run", name)["version"]
            self.fails("--min-age", "backup", "delete", "--force", name, f"disk@{version}")
        self.assertIn("serve --min-age 30d /", self.text("backup", "key", "--min-age", "30d", "first"))
        self.assertIn("serve /", self.text("backup", "key", "--min-age", "0s", "first"))

    def test_the_stored_keys(self):
        ssh, tag = self.dir / "state/backup-ssh", "e9cb12bbd726445c"  # of /srv/second
        ssh.mkdir()
        for name, comment in (f"id_ed25519-{tag}", "any"), ("id_ed25519", f"holdfast-{tag}@server"):
            (ssh / "id_ed25519").unlink(missing_ok=True)
            run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", comment, "-f", ssh / name)
            self.text("backup", "key", "root@127.0.0.1:/srv/first")
            self.assertIn((ssh / f"{name}.pub").read_text(), self.text("backup", "key", "root@127.0.0.1:/srv/second/"))

    def test_a_line_of_0_4_0(self):
        self.use_ssh()
        ssh = self.dir / "state/backup-ssh"
        ssh.mkdir()
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", ssh / "id_ed25519")
        self.install(f'restrict,command="holdfast backup serve {self.repository}" {(ssh / "id_ed25519.pub").read_text()}')
        self.add_job("manual=on")
        self.text("backup", "key", "job")  # not installed
        self.install(self.text("backup", "key", f"{self.to}2"))
        self.text("backup", "add", "second", "luns=disk", f"to={self.to}2", "manual=on")
        self.backup()


class Increments(JobTest):
    def test_only_changed_blocks_are_preserved(self):
        self.use_ssh()
        self.authorize()
        self.write(*range(100))
        self.add_job("manual=on")
        self.backup()
        hold = self.dir / "hold"
        (self.dir / "bin/holdfast").write_text(f'#!/bin/sh\nwhile [ -e {hold} ]; do sleep 0.02; done\nexec {PROGRAMS}/holdfast "$@"\n')
        for between in False, True:
            self.write(1, 2)
            if between:
                self.text("snapshot", "create", "disk", "between")
            self.write(50)
            self.text("lun", "set", "disk", f"snapshots.before=touch {hold}")
            self.text("backup", "run", "--no-wait", "job")
            self.text("lun", "set", "disk", "snapshots.before=")
            instant = dict(self.pages)
            self.write(*range(100))
            snapshot = self.request(cmd="snapshot list", lun="disk")["luns"][0]["snapshots"][-1]
            self.assertIn(snapshot["used"], range(1, 3 * BLOCK + 1))
            with open(self.dir / "stream", "wb") as stream:
                self.assertEqual(self.holdfast("snapshot", "send", f"disk@{snapshot['name']}", stdout=stream).status, 1)
            hold.unlink()
            self.idle()
            self.assertEqual(self.job()["state"], "ok")
            self.saved[list(self.versions())[-1]] = instant
            self.backup()
            self.assert_all_good()

    def test_a_resumed_run_reads_no_overwritten_block(self):
        """The interrupted transfer has blocks that the next run compares, although they have not changed."""
        self.use_ssh()
        self.authorize()
        self.write(*range(40))
        self.add_job("manual=on")
        self.backup()
        shutil.copy(self.file_of(self.newest), self.file_of("incoming"))
        hold = self.dir / "hold"
        self.text("lun", "set", "disk", f"snapshots.after=touch {hold}; while [ -e {hold} ]; do sleep 0.02; done", "snapshots.timeout=1h")
        self.request(cmd="backup run", source="job")
        soon(hold.exists)
        self.write(5)
        self.text("lun", "set", "disk", "snapshots.after=")
        hold.unlink()
        self.idle()
        self.assertEqual((self.job()["state"], len(self.versions())), ("failed", 1))
        self.backup()
        self.assert_all_good()


class NewServer(JobTest):
    def test_the_advice_leads_to_the_old_wwid(self):
        self.write(*range(10))
        self.add_job("manual=on")
        self.backup()
        wwid = self.luns()["disk"]["naa"]
        self.lose_server(bare=False)
        self.assertNotEqual(self.luns()["disk"]["naa"], wwid)
        self.fails("holdfast backup restore --with-wwid", "backup", "run", "job")
        self.fails("keeps its own WWID.*--with-wwid", "backup", "restore", "job", "disk")
        self.fails("(?s)keeps its own WWID.*is online", "backup", "restore", "--force", "job", "disk")
        self.refused(1, "refused", "backup", "restore", "--force", "--with-wwid", "job", "disk")
        self.text("lun", "offline", "disk")
        self.text("backup", "restore", "--dry-run", "--with-wwid", "job", "disk")
        self.before_restore()
        self.assertNotIn("WWID", self.text("backup", "restore", "--force", "--with-wwid", "job", "disk"))
        self.text("lun", "online", "disk")
        self.crash()
        self.assertEqual((self.luns()["disk"]["naa"], self.sense()), (wwid, ""))
        self.assert_data(self.disk, self.pages)
        self.assertEqual(self.backup()[1], 0)
        self.assertEqual(self.warnings(), [])

    def before_restore(self):
        pass


class Online(Injected, JobTest):
    RESTORE = ("backup", "restore", "--online", "--with-wwid", "job", "disk")

    def setUp(self):
        super().setUp()
        self.write(*range(10))
        self.add_job("manual=on")
        self.backup()
        self.wwid = self.luns()["disk"]["naa"]
        self.lose_server(bare=False)

    def assert_served_as(self, wwid):
        self.assertEqual((self.luns()["disk"]["naa"], self.sense()), (wwid, ""))

    def test_an_online_lun_gets_the_wwid(self):
        before = self.config.read_text()
        self.text(*self.RESTORE, "--dry-run")
        self.assertEqual(self.config.read_text(), before)
        self.text(*self.RESTORE, "--force")
        self.assert_served_as(self.wwid)
        self.assert_data(self.disk, self.pages)

    def test_an_offline_lun_gets_the_wwid(self):
        self.text("lun", "offline", "disk")
        self.test_an_online_lun_gets_the_wwid()

    def test_a_refused_restore_leaves_the_lun_as_it_was(self):
        before, wwid = self.config.read_text(), self.luns()["disk"]["naa"]
        self.damage(self.newest, self.pages[0])
        self.fails("is damaged", *self.RESTORE, "--force")
        self.assertEqual(self.config.read_text(), before)
        self.assert_served_as(wwid)

    def test_a_restore_that_fails_keeps_the_new_wwid(self):
        """Hosts must not take the partly overwritten disk for the old one."""
        self.injector.arm(FAIL, 1, "pwrite disk.img")
        self.fails("Input/output error", *self.RESTORE, "--force")
        self.assertEqual((self.luns()["disk"]["naa"], self.luns()["disk"]["served"]), (self.wwid, False))
        self.text(*self.RESTORE, "--force")
        self.assert_served_as(self.wwid)
        self.assert_data(self.disk, self.pages)

    def test_the_disk_of_another_lun_is_refused(self):
        self.add_lun("other")
        for name in "other", "disk":
            self.text("lun", "offline", name)
        (self.dir / "data/other.img").rename(self.disk)
        self.fails("the disk of another LUN", *self.RESTORE, "--force")
        self.assert_data(self.disk, {})

    def test_a_copy_in_the_target_is_only_a_warning(self):
        self.text("backup", "restore", "--force", "job", "disk", "copy")
        self.assertIn("copies of one disk", self.text(*self.RESTORE, "--force"))
        self.assert_served_as(self.wwid)
        self.assert_data(self.disk, self.pages)


class TwoDestinations(Injected, JobTest):
    """The job `far` has taken its snapshot, and its destination does not write."""

    def hold_far_job(self):
        self.write(1, 2)
        self.add_job("manual=on")
        self.text("backup", "add", "far", "luns=disk", f"to={self.dir}/far", "manual=on")
        self.injector.arm(HOLD, 1, "pwrite .qcow2")
        self.text("backup", "run", "--no-wait", "far")
        soon(self.injector.hit)
        self.injector.stop_counting()

    def use_reflinks(self):
        self.daemon.kill()
        run("truncate", "-s", "512M", self.dir / "xfs")
        run("mkfs.xfs", "-q", self.dir / "xfs")
        run("mount", "-o", "loop", self.dir / "xfs", self.dir / "data")
        self.addCleanup(run, "umount", "-l", self.dir / "data")
        for name in "state", "state.disks":
            shutil.rmtree(self.dir / name, ignore_errors=True)
        self.start_daemon()

    def test_one_job_does_not_stop_the_other(self):
        self.use_reflinks()
        self.hold_far_job()
        for block in 3, 4:
            self.write(block)
            self.backup()
        self.injector.disarm()
        self.idle()
        [lineage] = self.dir.glob("state/*.lineage")
        self.assertEqual(len(json.loads(lineage.read_text())["heads"]), 2)
        self.write(5)
        self.assertEqual((self.backup(), self.json("backup", "run", "far")["luns"][0]["read"] // BLOCK), ((1, 1), 3))
        self.assert_all_good()
        self.assertEqual(self.warnings(), [])

    def test_runs_to_one_destination_take_turns(self):
        """The run of `far` keeps the destination that it began with."""
        self.use_reflinks()
        self.addCleanup(self.injector.disarm)
        self.hold_far_job()
        self.text("backup", "set", "far", f"to={self.dir}/elsewhere")
        self.text("backup", "add", "heir", "luns=disk", f"to={self.dir}/far")
        # The timer that starts this job has also checked `heir`.
        self.add_lun("spare")
        self.text("backup", "add", "probe", "luns=spare", f"to={self.dir}/spare")

        def jobs():
            return {job["name"]: (job["state"], job["running"]) for job in self.request(cmd="backup list")["jobs"]}
        soon(lambda: jobs()["probe"] == ("ok", False))
        self.assertEqual(jobs()["heir"], ("none", False))
        self.injector.disarm()
        soon(lambda: jobs()["heir"] == ("ok", False))

    def test_without_reflinks_they_take_turns(self):
        """A second snapshot would be a full copy."""
        self.mount(self.dir / "data/small", "64M")
        self.text("lun", "delete", "--force", "disk")
        self.text("lun", "add", "kvm/0", "disk", "path=small/disk.img", f"size={self.SIZE}")
        self.hold_far_job()
        self.request(cmd="backup run", source="job")
        time.sleep(.5)
        self.assertEqual(list(self.repository.glob("disk/*")), [])
        self.injector.disarm()
        self.wait_for("ok")


class NewDevice(OnDevice, NewServer):
    pass


class SecondAttempt(NewServer):
    def before_restore(self):
        kept = self.json("backup", "restore", "--force", "job", "disk")["snapshot"]
        self.assertIn(kept, self.refused(1, "refused", "backup", "restore", "--force", "--with-wwid", "job", "disk"))
        self.text("snapshot", "delete", f"disk@{kept}")


if __name__ == "__main__":
    main()
