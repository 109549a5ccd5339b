# SPDX-License-Identifier: Apache-2.0
"""Backup jobs and restores, one case at a time."""
import fcntl
import json
import os
import pathlib
import shutil
import signal
import struct
import subprocess

from backup_fixture import BLOCK, DAY, FIRST_NIGHT, HOUR, M, PAGE, BackupTest, OnDevice, OnImage, frame, pages_of, run
from command import HANG_S, IQN, PROGRAMS, main, remove_in_use, soon
from fixture import children
from service import SECOND_PORT, STORED

ONLY_LAST = "keep_daily=0", "keep_weekly=0"


class WithVersion(BackupTest):
    """A manual job with one version of 40 blocks."""
    SSH = False

    def setUp(self):
        super().setUp()
        if self.SSH:
            self.use_ssh()
            self.authorize()
        self.write(*range(40))
        self.add_job("manual=on", *ONLY_LAST)
        self.assertEqual(self.backup()[1], 40)
        self.first = self.newest

    def snapshots(self):
        return {s["name"]: s["state"] for s in self.request(cmd="snapshot list", lun="disk")["luns"][0]["snapshots"]}

    def replace_data(self, data):
        self.text("lun", "offline", "--force", "disk")
        self.disk.write_bytes(data.ljust(self.SIZE, b"\0"))
        self.text("lun", "online", "disk")
        self.await_luns()


class Runs(WithVersion):
    def test_increments_and_retention(self):
        self.text("lun", "resize", "disk", "5T")  # its L1 table needs a second cluster
        far = (5 << 40) // BLOCK - 1
        self.write(128, 8191, 8192, far)
        self.backup()
        for blocks in (1, 2, 8192), (3, far), (4,):
            self.write(*blocks)
            self.write(20 + blocks[0], zero=True)
            self.assertEqual(self.backup(), (len(blocks) + 1, len(blocks)))
        self.assertEqual(list(self.versions()), list(self.saved)[-3:])
        self.assertEqual(len(list(self.repository.glob("disk/2*"))), 3 * len((".qcow2", ".json", ".digests")))
        self.assertEqual(self.snapshots(), {f"auto-backup-{self.newest}.job": "bookmark"})
        self.assert_all_good()
        self.assert_restores(self.newest)

    def test_only_changes_are_sent_after_a_crash(self):
        self.write(5, 128)
        self.write(6, zero=True)
        self.crash()
        self.assertEqual(self.job()["state"], "ok")
        self.assertEqual(self.backup()[1], 2)
        self.assertEqual(set(self.versions().values()), {"ok"})
        self.assert_all_good()

    def test_other_snapshots_stop_nothing(self):
        for i in range(10):
            self.text("snapshot", "create", "--temporary", "disk", f"script{i}")
            if i < 9:
                self.text("snapshot", "delete", f"disk@script{i}")
        for _ in range(2):
            self.write(7)
            self.assertEqual(self.backup(), (1, 1))
        self.assertEqual([name for name, state in self.snapshots().items() if state == "complete"], ["script9"])
        self.assert_all_good()

    def test_it_waits_for_another_snapshot(self):
        hold = self.dir / "hold"
        hold.touch()
        self.text("lun", "set", "disk", f"snapshots.before=while [ -e {hold} ]; do sleep 0.01; done", "snapshots.timeout=1h")
        self.request(cmd="snapshot create", luns=["disk"], snapshot="slow")
        for _ in range(2):
            self.request(cmd="backup run", source="job")
        self.text("backup", "verify", "job")
        self.assertEqual([j["kind"] for j in self.request(cmd="job list")["jobs"]], ["snapshot create", "backup run", "backup run"])
        hold.unlink()
        self.idle()
        self.assertEqual(len(self.versions()), 3)

    def test_a_lun_joins_the_job(self):
        self.text("lun", "add", "kvm", "log", "path=log.img", "size=1M")
        self.text("backup", "set", "job", "luns=disk,log")
        self.assertEqual(self.job()["state"], "none")
        self.backup()
        self.assertEqual([(v["lun"], v["name"]) for v in self.json("backup", "list", "job")["versions"]],
                         [("disk", self.first), ("disk", self.newest), ("log", self.newest)])

    def test_a_renamed_disk_is_restored_in_place(self):
        saved = dict(self.pages)
        self.write(1, 2)
        self.text("backup", "restore", "--force", "--online", "job", "disk", "copy")
        self.text("lun", "rename", "--force", "disk", "renamed")
        for words in ("renamed",), ("copy", "--online"):
            self.fails("there is a LUN", "backup", "restore", "--force", self.to, "disk", *words)
        self.text("backup", "restore", "--force", "--online", self.to, "disk", "renamed")
        self.assert_data(self.disk, saved)

    def test_rename_and_remove(self):
        for command in ("lun", "delete", "disk"), ("lun", "remove", "disk"), ("target", "remove", "kvm"):
            self.assertIn("in the backup job", self.refused(1, "refused", *command, "--force"))
        self.text("lun", "rename", "--force", "disk", "renamed")
        self.assertEqual(self.backup()[1], 0)
        self.assertEqual([path.name for path in self.repository.glob("[!.]*")], ["renamed"])
        self.text("lun", "rename", "--force", "renamed", "disk")
        self.backup()
        self.text("backup", "remove", "job")
        soon(lambda: not self.snapshots())
        self.assertEqual(len(self.versions()), 3)

    def test_remove_keeps_other_jobs(self):
        for name in "second", "third":
            self.text("lun", "add", "kvm", name, f"path={name}.img", "size=1M")
            self.text("backup", "add", name, f"luns={name}", f"to={self.to}", "manual=on")
        for name, left in ("second", ["job", "third"]), ("job", ["third"]), ("third", []):
            self.text("backup", "remove", name)
            self.assertEqual([job["name"] for job in self.json("backup", "list")["jobs"]], left)

    def test_a_full_destination(self):
        self.mount(self.repository, "2M")
        self.fails("No space left.*backup delete", "backup", "run", "--force", "job")
        self.assertEqual(list(self.repository.glob("disk/*.qcow2")), [])

    def test_bad_jobs(self):
        self.text("lun", "add", "kvm", "quorum", "type=witness", "path=quorum.img", "size=16M")
        for key in ("luns=quorum", "luns=disk,disk", f"to={self.to}/", "to=backups", "to=-oProxyCommand:/x", "to=a@-b:/x", "to=a:/x;y",
                    "to=a:x", "to=s3://bucket/x", "to=ssh://a:0/x", "to=/x/../y", "at=24:00", "at=10:5", "every=10s", "keep_last=0"):
            keys = {"luns": "disk", "to": self.dir / "other"} | dict([key.split("=", 1)])
            self.refused(1, "invalid", "backup", "add", "--dry-run", "second", *(f"{k}={v}" for k, v in keys.items()))
        self.refused(1, "refused", "backup", "add", "second", "luns=disk", f"to={self.dir}/no/such")

    def test_versions_stay_while_they_are_read(self):
        self.text("backup", "set", "job", "keep_last=1")
        with open(self.repository / "disk/lock") as lock:
            fcntl.lockf(lock, fcntl.LOCK_SH, 1, 1)
            self.backup()
            self.fails("another backup, restore or check", "backup", "delete", "--force", "job", f"disk@{self.first}")
            self.assertEqual(len(self.versions()), 2)
            self.text("status", "--check")
            for _ in range(12):
                self.backup()
            self.fails("old versions were not deleted", "status", "--check")
        self.backup()
        self.assertEqual(list(self.versions()), [self.newest])


class Batches(BackupTest):
    """A run reads one range, and then two at a time. The read of the third one is faulty while the file `self.fault` exists."""

    def begin(self, how):
        self.fault = self.dir / "fault"
        self.text("lun", "set", "disk", f"filters=fault:op=read,off={5 * BLOCK},len=1,{how},while={self.fault}")
        self.write(1, 3, 5, 100)
        self.add_job("manual=on")
        self.fault.touch()

    def test_each_read_can_fail_the_run(self):
        self.begin("err=EIO")
        self.fails("Input/output error", "backup", "run", "job")
        self.assertEqual(self.versions(), {})

    def test_a_write_ahead_of_the_run_keeps_the_old_data(self):
        self.begin("hang")
        before = dict(self.pages)
        self.request(cmd="backup run", source="job")
        soon(lambda: self.request(cmd="job list")["jobs"][0]["done"] > BLOCK)
        self.write(100)
        self.fault.unlink()
        self.idle()
        version, = self.versions()
        self.saved[version] = before
        self.assert_readable(version)


class Descent(WithVersion):
    def test_a_rebuilt_server_ages_nothing_out(self):
        self.text("lun", "set", "--force", "disk", f"uuid={self.luns()['disk']['uuid']}")
        self.lose_server(bare=False)
        self.pages = {}
        self.fails("is not the disk whose versions", "backup", "run", "job")
        self.fails("WARNING: job: backup failed: LUN disk is not the disk", "status", "--check")
        self.backup("--force")
        for _ in range(4):
            self.backup()
        self.assertEqual(list(self.versions().values()), ["held", "ok", "ok", "ok"])
        self.assert_all_good()
        self.text("backup", "delete", "--force", "job", f"disk@{self.first}")
        self.assertNotIn(self.first, self.versions())
        self.assert_all_good()

    def test_an_emptied_disk_is_refused(self):
        self.replace_data(b"")
        self.fails("is empty, but its last version has data", "backup", "run", "job")
        self.assertEqual(list(self.versions()), [self.first])
        self.restore_in_place(self.first)
        self.backup()
        self.assert_all_good()

    def test_a_restore_explains_one_loss_of_data(self):
        self.write(*range(40, 100))
        self.backup()
        self.restore_in_place(self.first)
        self.set_time(self.now - HOUR)
        self.backup()
        self.replace_data(b"")
        self.fails("is empty", "backup", "run", "job")

    def test_another_snapshot_of_that_name_is_no_base(self):
        self.write(1)
        self.text("backup", "set", "job", f"to={self.dir}/other")
        self.assertEqual(self.json("backup", "run", "job")["version"], self.first)
        self.text("backup", "set", "job", f"to={self.to}")
        self.backup()
        self.assert_all_good()

    def test_a_smaller_disk_with_a_partial_block(self):
        self.disk.write_bytes(data := self.random.randbytes(16 * BLOCK + PAGE))
        self.config.write_text(self.config.read_text().replace(f"size: {self.SIZE}", f"size: {len(data)}"))
        self.crash()
        self.pages = pages_of(self.disk)
        self.backup("--force")
        self.assert_all_good()
        self.assertTrue(data[-PAGE:].ljust(BLOCK, b"\0") in self.file_of(self.newest).read_bytes())

    def test_other_data_holds_the_old_versions(self):
        self.replace_data(self.random.randbytes(40 * BLOCK))
        self.backup()
        self.assertEqual(self.versions()[self.first], "held")
        self.fails("differs from most of its last version", "status", "--check")

    def test_a_directory_that_was_moved_aside_stays(self):
        (self.repository / "disk").rename(self.repository / "archive")
        self.assertEqual(self.backup()[1], 40)
        self.fails("had no versions of LUN disk", "status", "--check")
        self.text("backup", "verify", self.to, f"archive@{self.first}")

    def test_a_lineage_that_cannot_be_read(self):
        [path] = self.dir.glob("state/*.lineage")
        good = path.read_text()
        for text in good[:20], "{}", '{"holdfast_lineage": 1}':
            path.write_text(text)
            self.fails("lineage is damaged", "backup", "run", "job")
            self.assertEqual(path.read_text(), text)
        self.restore_in_place(self.first)
        self.backup()
        path.write_text("")
        self.backup("--force")
        self.backup()
        self.assertEqual(set(self.versions().values()), {"ok"})
        path.write_text(later := good.replace('lineage": 1', 'lineage": 2'))
        self.fails("a later version of Holdfast", "backup", "run", "job", "--force")
        self.assertEqual(path.read_text(), later)

    def test_a_history_that_cannot_be_read(self):
        path, kept = self.dir / "state/backups.json", self.dir / "state/backups.json.unreadable"
        for text, reason in ("{", "damaged"), ('{"holdfast_backups": 1}', "damaged"), ('{"holdfast_backups": 2, "jobs": {}}', "later"):
            self.idle()
            path.write_text(text)
            self.crash()
            self.fails(f"backups.json .*{reason}", "status", "--check")
            self.repository.rename(self.dir / "away")
            self.repository.mkdir()
            self.fails("no longer has the versions", "backup", "run", "job")
            (self.dir / "away").rename(self.repository)
            self.backup()
            self.assertEqual(self.job()["state"], "ok")
            self.assertEqual(kept.read_text(), text)
        self.idle()
        self.crash()
        self.backup()
        self.assertEqual(kept.read_text(), text)
        self.idle()
        path.rename(kept)  # as after a crash before the new one is written
        self.crash()
        self.fails("backups.json cannot be read", "status", "--check")

    def test_an_unmounted_destination_is_not_filled(self):
        shutil.rmtree(self.repository / "disk")
        run("mount", "-t", "tmpfs", "none", self.repository)
        try:
            self.backup()
        finally:
            run("umount", "-l", self.repository)
        before = list(self.repository.iterdir())
        self.fails("no longer has the versions", "backup", "run", "job")
        self.assertEqual(list(self.repository.iterdir()), before)
        self.assertEqual(self.backup("--force")[1], 40)


class Damage(WithVersion):
    def test_a_block_is_found_and_repaired(self):
        self.write(1)
        self.backup()
        self.damage(self.first, self.pages[3 * BLOCK // PAGE])
        self.fails(f"disk@{self.newest} is damaged: 1 damaged block of 64 KiB, the first at byte {3 * BLOCK}", "backup", "verify", "job")
        self.fails("newest version of LUN disk is damaged", "status", "--check")
        self.assertEqual(self.backup(), (1, 1))
        self.assertEqual(list(self.versions().values()), ["ok"] * 3)
        self.backup()
        self.backup()
        self.assert_all_good()

    def test_damage_is_followed_to_later_versions(self):
        for block, command in (3, ["verify", "job", "disk@{}"]), (4, ["restore", "--force", "job", "disk@{}", "copy"]):
            self.write(block)
            self.backup()
            older = self.newest
            self.backup()
            self.damage(older, self.pages[block * BLOCK // PAGE])
            self.fails("is damaged", "backup", *(word.format(older) for word in command))
            self.assertEqual((self.job()["state"], self.versions()[self.newest]), ("failed", "damaged"))
            self.file_of(self.newest).with_suffix(".damaged").unlink()  # as if it had been added during the check
            self.assertEqual(self.backup(), (1, 1))
            self.assert_readable(self.newest)

    def test_the_last_good_version_stays(self):
        self.write(1)
        self.backup()
        self.damage(self.newest, self.pages[BLOCK // PAGE])
        self.text("backup", "set", "job", "keep_last=1")
        self.fails("is damaged", "backup", "run", "job")
        self.assert_restores(self.first)
        self.backup()
        self.assertEqual(self.versions(), {self.newest: "ok"})
        self.assert_all_good()

    def test_retention_counts_only_good_versions(self):
        self.backup()
        self.write(1)
        self.backup()
        self.damage(self.newest, self.pages[BLOCK // PAGE])
        self.fails("is damaged", "backup", "verify", "job")
        self.write(1)
        self.backup()
        self.assertEqual(list(self.versions().values()), ["ok", "ok", "damaged", "ok"])

    def test_metadata(self):
        def patch(at, data):
            with open(self.file_of(self.newest), "r+b") as file:
                os.pwrite(file.fileno(), data, at)

        def table():
            data = self.file_of(self.newest).read_bytes()
            return struct.unpack_from(">Q", data, struct.unpack_from(">Q", data, 40)[0])[0] % (1 << 63)

        def edit_manifest():
            path = self.file_of(self.newest).with_suffix(".json")
            path.write_text(path.read_text().replace('"block_size": 512', '"block_size": 4096'))

        for name, harm in {"header": lambda: patch(23, b"\x11"), "lost entry": lambda: patch(table() + 8, bytes(8)),
                           "wild entry": lambda: patch(table() + 9, b"\x7f"), "hash": lambda: patch(table() + BLOCK + 16, b"12345678"),
                           "cut": lambda: os.truncate(self.file_of(self.newest), BLOCK), "gone": lambda: self.file_of(self.newest).unlink(),
                           "manifest": edit_manifest}.items():
            with self.subTest(name):
                self.write(1)
                self.backup()
                harm()
                self.fails("damaged", "backup", "restore", "--force", "job", "disk", "copy")
                self.holdfast("lun", "remove", "--force", "copy")
                self.fails(f"{self.newest} is damaged", "backup", "verify", "job")
                self.assertEqual(self.job()["state"], "failed")
                self.backup()
                self.assert_readable(self.newest)

    def test_a_missing_file_damages_the_later_versions(self):
        self.backup()
        self.backup()
        self.file_of(self.first).unlink()
        self.assertEqual(list(self.versions().values()), ["damaged"] * 3)
        self.fails("newest version of LUN disk is damaged", "status", "--check")
        self.backup()
        self.assertEqual(self.versions()[self.newest], "ok")
        self.assert_restores(self.newest)

    def test_a_lost_directory_is_in_the_status(self):
        self.fails("no such version", "backup", "verify", "job", "disk@20000101-000000")
        self.assertEqual(self.job()["state"], "ok")
        remove_in_use(self.repository)
        self.fails("No such file", "backup", "verify", f"{self.to}/", "disk")
        self.fails("No such file", "status", "--check")

    def test_a_new_lun_gets_no_damaged_block(self):
        self.damage(self.first, self.pages[39 * BLOCK // PAGE])
        self.fails("is damaged", "backup", "restore", "--force", "job", "disk", "copy")
        self.assertFalse((self.dir / "data/copy.img").exists())


class InPlace:
    SSH = True

    def test_a_restore_checks_first(self):
        self.damage(self.first, self.pages[39 * BLOCK // PAGE])
        self.write(0, 39)
        self.text("lun", "offline", "--force", "disk")
        self.fails("is damaged", "backup", "restore", "--force", "job", "disk")
        self.text("lun", "online", "disk")
        self.assert_data(self.disk, self.pages)

    def test_online(self):
        restore = ("backup", "restore", "--online", "job", "disk")
        self.write(0)
        self.fails("replaces all data", *restore)
        self.assertEqual([effect["effect"] for effect in self.json(*restore, "--dry-run")["effects"]], ["offline"])
        self.assert_data(self.disk, self.pages)
        self.assertNotIn("lun online", self.text(*restore, "--force"))
        self.assertEqual(self.sense(), "")
        self.assert_data(self.disk, self.saved[self.first])
        self.damage(self.first, self.pages[39 * BLOCK // PAGE])
        self.text("host", "admit", "--all")
        self.write(39)
        self.fails("is damaged", *restore, "--force")
        self.assertEqual(self.sense(), "")

    def test_a_half_restored_disk_is_not_served(self):
        self.write(*range(0, 60, 3))
        self.fails("is online", "backup", "restore", "--force", "job", "disk")
        self.text("lun", "offline", "--force", "disk")
        self.fails("replaces all data", "backup", "restore", "job", "disk")
        self.text("backup", "restore", "--dry-run", "job", "disk")
        self.sshd.kill()
        self.fails("Connection refused", "backup", "restore", "--force", "job", "disk")
        self.assert_data(self.disk, self.pages)
        self.sshd.start()
        self.cut_link(received=8 * BLOCK)
        self.fails("not served until a restore", "backup", "restore", "--force", "job", "disk")
        self.holdfast("lun", "online", "--force", "disk")
        self.crash()
        self.assertEqual((self.luns()["disk"]["state"], self.sense()[:4]), ("rollback_incomplete", "2/04"))
        self.cut_link()
        self.fails("not open", "backup", "run", "job")
        self.restore_in_place(self.first)
        self.assertEqual(len([name for name in self.snapshots() if name.startswith("before-")]), 1)
        self.write(2)
        self.backup()
        self.assert_all_good()


class Files(InPlace, WithVersion):
    def test_a_transfer_is_resumed(self):
        self.write(*range(40, 120))
        self.cut_link(sent=50 * BLOCK)
        self.fails("connection has ended", "backup", "run", "job")
        self.cut_link()
        self.damage("incoming", self.pages[41 * BLOCK // PAGE])
        self.write(42)
        self.assertEqual(self.backup()[1], 80 - 48 + 2)
        self.assert_all_good()

    def test_the_key_can_do_nothing_else(self):
        for other in f"{self.to}2", self.to.removesuffix("/backups"):
            self.fails("this key may use only", "backup", "set", "job", f"to={other}")
        ssh = self.dir / "state/backup-ssh"
        subprocess.run(["ssh", "-Fnone", f"-i{ssh}/id_ed25519", f"-oUserKnownHostsFile={ssh}/known_hosts", f"-p{SECOND_PORT}",
                        "root@127.0.0.1", f"touch {self.dir}/ran"], stdin=subprocess.DEVNULL, timeout=HANG_S, check=True)
        self.assertFalse((self.dir / "ran").exists())
        (self.dir / "authorized_keys").write_text("")
        self.fails("(?s)Permission denied.*holdfast backup key", "backup", "run", "job")

    def test_an_interrupted_new_lun_is_completed(self):
        self.refused(1, "needs_force", "backup", "restore", "job", "disk", "copy")  # the host would see both
        self.cut_link(received=20 * BLOCK)
        self.fails("incomplete and offline", "backup", "restore", "--force", "job", "disk", "copy")
        self.fails("incomplete", "lun", "online", "--force", "copy")
        self.cut_link()
        self.write(1)
        self.backup()
        self.fails("of other data", "backup", "restore", "--force", "job", f"disk@{self.newest}", "copy")
        self.text("backup", "restore", "--force", "job", "disk", "copy")
        self.assert_data(self.dir / "data/copy.img", self.saved[self.first])


class Device(OnDevice, InPlace, WithVersion):
    def test_a_device_is_trusted_only_while_it_is_open(self):
        self.text("upgrade")
        self.assertEqual(self.backup(), (0, 0))
        self.text("lun", "offline", "--force", "disk")
        self.text("lun", "online", "disk")
        self.assertEqual(self.backup(), (self.SIZE // BLOCK + 1, 0))

    def test_a_replacement_must_be_named(self):
        self.text("lun", "offline", "--force", "disk")
        for name, size, error in ("small", 4 * M, "but the backup has"), ("large", 9 * M, None):
            (self.dir / name).write_bytes(b"x" * size)
            self.disk = self.loop_device(name, size)
            self.text("lun", "set", "--force", "disk", f"path={self.disk}")
            self.fails("is not the device", "backup", "restore", "--force", "job", "disk")
            if error:
                self.fails(error, "backup", "restore", "--force", "job", "disk", f"path={self.disk}")
        self.restore_in_place(self.first, f"path={self.disk}")


class Image(OnImage, InPlace, WithVersion):
    def test_a_new_image(self):
        self.text("backup", "restore", "--force", "job", "disk", "copy", f"ceph_conf={self.dir}/ceph/1.conf")
        self.assert_data(self.dir / "ceph/image.copy", self.pages)
        self.write(3)
        self.backup()
        self.assertEqual(list(self.snapshots()), [f"auto-backup-{self.newest}.job"])


class BareServer(WithVersion):
    def store(self):
        return super().store() + ", block_size: 4096, serial: S123, iops: 90000, snapshots: {after: 'true', reserve: 1}"

    def configuration(self):
        return super().configuration().replace("lun: 0", "lun: 7")

    def identity(self, name):
        lun = self.luns()[name]
        return [lun[key] for key in ("lun", "uuid", "naa", "serial", "size", "block_size", "state")], lun["limits"]["iops"]

    def test_identity_geometry_and_settings(self):
        before = self.identity("disk")
        self.lose_server(bare=True)
        self.disk.write_bytes(b"x" * M)
        self.fails("exists, and the restore would replace", "backup", "restore", self.to, "disk")
        self.assertEqual((self.luns(), self.disk.read_bytes()), ({}, b"x" * M))
        self.disk.unlink()
        self.assertIn("snapshots.after is not restored", self.text("backup", "restore", self.to, "disk"))
        self.assertNotIn("after", self.config.read_text())
        self.assertEqual(self.identity("disk"), before)
        self.assert_data(self.disk, self.pages)
        self.add_job("manual=on")
        self.assertEqual(self.backup()[1], 0)
        self.assertEqual(list(self.versions().values()), ["held", "ok"])

    def test_another_target_keeps_the_number(self):
        before = self.identity("disk")
        self.lose_server(bare=True)
        self.text("target", "add", f"{IQN}:new", "hosts=a")
        self.text("backup", "restore", "--target", "new", self.to, "disk")
        self.assertEqual(self.identity("disk"), before)

    def test_a_copy_has_its_own_identity(self):
        self.text("target", "add", f"{IQN}:restore", "hosts=b")
        self.text("backup", "restore", "--target", "restore", "job", "disk", "copy")
        same = [a == b for a, b in zip(self.identity("disk")[0], self.identity("copy")[0])]
        self.assertEqual(same, [False] * 4 + [True] * 3)
        self.text("lun", "offline", "copy")
        self.refused(1, "exists", "backup", "restore", "--force", "job", "disk", "copy")

    def test_a_snapshot_is_not_overwritten(self):
        self.text("snapshot", "create", "disk", "kept")
        self.fails("snapshot", "backup", "restore", "--force", "job", "disk", "copy", "readonly=on", f"path={self.disk}.snapshots/kept.img")
        self.assertNotIn("copy", self.luns())

    def test_a_mistyped_path_leaves_no_lun(self):
        for directory, reason in ("missing", "No such file"), ("holdfast.yaml", "Not a directory"):
            self.fails(f"cannot write to .*{reason}", "backup", "restore", "job", "disk", "copy", f"path={self.dir}/{directory}/copy.img",
                       "--force")
            self.assertNotIn("copy", self.luns())

    def test_a_new_file_must_fit(self):
        self.mount(self.dir / "small", "2M")
        self.fails("needs 2.5M", "backup", "restore", "--force", "job", "disk", "copy", f"path={self.dir}/small/copy.img")
        self.assertNotIn("copy", self.luns())

    def test_a_lost_file_and_another_block_size(self):
        self.text("lun", "offline", "--force", "disk")
        self.crash()
        self.disk.unlink()
        self.text("lun", "set", "--force", "disk", "block_size=512")
        self.fails("blocks of 4096 bytes", "backup", "restore", "--force", "job", "disk")
        self.text("lun", "set", "--force", "disk", "block_size=4096")
        self.restore_in_place(self.first)

    def test_stored_formats(self):
        """HF_STORE=VERSION saves the fixture of a new version."""
        self.write(9)
        self.backup()
        if os.getenv("HF_STORE"):
            run("tar", "-C", self.dir, "-cJf", STORED.resolve() / f"{os.environ['HF_STORE']}.backups.tar.xz", "backups",
                "state/backups.json", next(self.dir.glob("state/*.lineage")).relative_to(self.dir))
        for version in "0.3.1", "0.4.0", "0.4.1", "0.5.0", "0.6.0", "0.7.0", "0.8.0", "0.9.0":
            archive = STORED / f"{version}.backups.tar.xz"
            self.lose_server(bare=True)
            remove_in_use(self.repository)
            run("tar", "-C", self.dir, "-xf", archive, "backups")
            self.text("backup", "restore", self.to, "disk")
            self.assert_data(self.disk, self.pages)
            self.add_job("manual=on")
            run("tar", "-C", self.dir, "-xf", archive, "state")
            history = self.dir / "state/backups.json"
            history.write_text(history.read_text().replace(json.loads(history.read_text())["jobs"]["job"]["to"], str(self.to)))
            self.crash()
            self.assertEqual((self.job()["state"], self.backup()[1]), ("ok", 0))
            self.assert_all_good()


class Schedule(BackupTest):
    def wait_for(self, state):
        soon(lambda: (job := self.job())["state"] == state and not job["running"])

    def begin_slow_run(self):
        self.text("lun", "resize", "disk", "64M")
        self.write(*range(300))
        self.add_job("bandwidth=64K")
        soon(lambda: (self.repository / "disk/incoming.qcow2").exists())
        self.text("backup", "set", "job", "bandwidth=")

    def test_times_and_retries(self):
        self.add_job("every=1w", "at=22:30")
        self.wait_for("ok")
        self.assertEqual(self.job()["next"], "2027-01-10T22:30:00.000Z")
        self.text("lun", "offline", "disk")
        self.set_time(FIRST_NIGHT + 7 * DAY)
        self.wait_for("failed")
        self.assertEqual((self.job()["next"], self.job()["error"]), ("2027-01-11T01:01:00.000Z", "LUN disk is offline"))
        self.set_time(self.now + 60)
        soon(lambda: self.job()["next"] == "2027-01-11T01:03:00.000Z")
        self.text("lun", "online", "disk")
        self.set_time(self.now + 120)
        self.wait_for("ok")
        self.set_time(FIRST_NIGHT - 30 * DAY)
        self.wait_for("ok")
        self.assertEqual(list(self.versions()), ["20270104-010000", "20270111-010300", "20261205-010000"])

    def test_a_manual_job_becomes_overdue(self):
        self.add_job("manual=on")
        self.fails("job: there is no backup yet", "status", "--check")
        self.backup()
        self.set_time(self.now + DAY)
        self.text("status", "--check")
        self.set_time(self.now + 3 * HOUR)
        self.fails("older than its interval", "status", "--check")
        self.assertIn("job: overdue, the newest 1d 03:00:00 old", self.text("status"))

    def test_hours_days_weeks_and_months(self):
        self.add_job("manual=on", "keep_last=1", "keep_hourly=2", "keep_daily=2", "keep_weekly=3", "keep_monthly=2")
        for hours in -200, -150, 0, 130, 150, 300, 320, 330, 340, 341, 341.5, 342, 342.5:
            self.set_time(FIRST_NIGHT + int(hours * HOUR))
            before = self.json("backup", "list", "job")["versions"] if hours > -200 else []
            self.set_time(self.now - 1)
            self.backup()
            after = self.versions()
            self.assertEqual([v["expiring"] for v in before], [v["name"] not in after for v in before], hours)
        self.assertEqual([name[4:13] for name in self.versions()],
                         ["1228-1900", "0109-1100", "0116-1300", "0117-1900", "0118-0630", "0118-0730"])

    def test_a_run_continues_after_an_upgrade(self):
        self.begin_slow_run()
        self.text("upgrade")
        self.assertIsNone(self.job()["error"])
        self.set_time(self.now + 60)
        self.wait_for("ok")
        self.saved = dict.fromkeys(self.versions(), self.pages)
        self.assert_all_good()

    def test_a_cancelled_run_waits_for_the_next_interval(self):
        self.begin_slow_run()
        self.text("job", "cancel", str(self.request(cmd="job list")["jobs"][0]["job"]))
        self.assertEqual((self.job()["state"], self.job()["next"]), ("failed", "2027-01-05T01:00:00.000Z"))
        self.assertEqual(self.request(cmd="snapshot list")["luns"][0]["snapshots"], [])

    def test_a_cancelled_run_kills_a_receiver_that_hangs(self):
        self.begin_slow_run()
        [receiver] = [pid for pid in children(self.daemon.process.pid)
                      if b"backup\0serve" in pathlib.Path(f"/proc/{pid}/cmdline").read_bytes()]
        os.kill(receiver, signal.SIGSTOP)
        self.text("job", "cancel", str(self.request(cmd="job list")["jobs"][0]["job"]))
        soon(lambda: receiver not in children(self.daemon.process.pid))
        self.backup()
        self.assert_all_good()


class Protocol(WithVersion):
    def serve(self, stream):
        return subprocess.run([PROGRAMS / "holdfast", "backup", "serve", self.repository], input=stream, capture_output=True,
                              timeout=HANG_S, check=False)

    def test_a_version_stays_before_a_damaged_one_and_with_both_manifests(self):
        self.backup()
        self.file_of(self.newest).with_suffix(".damaged").write_text("its tables are damaged\n")
        self.file_of(self.first).with_suffix(".expired").touch()
        requests = {"op": "hello", "protocol": 1, "directory": str(self.to)}, {"op": "expire", "lun": "disk", "names": [self.first]}
        self.assertEqual(self.serve(b"".join(frame(b"J", json.dumps(r).encode()) for r in requests)).returncode, 0)
        self.assertEqual(self.versions(), {self.first: "ok", self.newest: "damaged"})

    def test_wrong_requests_change_no_version(self):
        def op(name, lun="disk", **more):
            return frame(b"J", json.dumps({"op": name, "lun": lun, "protocol": 1, "size": 1 << 30, "previous": self.first} | more).encode())

        hello = op("hello", directory=str(self.repository))
        begun, manifest = hello + op("begin"), {"name": "20300101-000000"}
        for i, stream in enumerate([
                b"Welcome to this server, dear user", op("list"), op("hello", directory=f"{self.repository}/.."), hello + hello,
                op("hello", directory=str(self.repository), protocol=2), hello + op("list", "../data"), hello + op("finish"),
                hello + op("begin", previous=""), hello + op("begin", size=1 << 51), hello + frame(b"Z"), begun + op("begin"),
                hello + op("commit", manifest=manifest), begun + op("commit", manifest=manifest), begun + frame(b"D", b"x", 0, 1),
                begun + frame(b"Z", b"", 16384, 1), begun + frame(b"Z", b"", 1, 2**64 - 1), begun + frame(b"H", b"", 2),
                begun + frame(b"Z", b"", 8192, 1) + frame(b"Z", b"", 0, 1), begun + op("finish", "other"),
                *(begun + op("finish") + op("commit", manifest={"name": name}) for name in (self.first, "../x"))]):
            with self.subTest(i):
                done = self.serve(stream)
                self.assertEqual((done.returncode, b'{"error":' in done.stdout, done.stderr), (1, True, b""))
        self.assertEqual(list(self.versions()), [self.first])
        self.assert_all_good()


if __name__ == "__main__":
    main()
