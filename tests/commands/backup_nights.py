# SPDX-License-Identifier: Apache-2.0
"""A seeded model of nightly backups over SSH, with kills, cut links, full disks, resizes, restores and a lost server.

Every listed version has the data of its instant, and the status is OK exactly if tonight's version exists.
HF_NIGHTS (60) and HF_SEED change the run.
"""
import contextlib
import os
import time

from backup_fixture import BLOCK, DAY, FIRST_NIGHT, HOUR, M, BackupTest, OnDevice, OnImage, run
from command import main, soon


class Files(BackupTest):
    def grow(self):
        self.text("lun", "resize", "disk", f"+{self.random.choice([4096, M, 300 * M])}")

    def new_store(self):
        """Returns the keys with which the LUN is restored after the loss of the server."""
        return []

    def at(self, seconds):
        """Any version of that time must have the present data."""
        self.due = time.strftime("%Y%m%d-%H%M%S", time.gmtime(seconds))
        self.saved[self.due] = dict(self.pages)
        self.set_time(seconds)

    def scheduled_run(self, succeeds=True):
        def ended():
            job = self.job()
            return not job["running"] and job["next"][:19] > time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(self.now))

        soon(ended)
        self.idle()
        status = self.holdfast("status", "--check")
        self.assertEqual((self.due in self.versions(), status.status), (succeeds, int(not succeeds)), status)
        if succeeds:
            self.assert_readable(self.due)

    # ---- what happens in a night ----

    def quiet(self, night):
        self.at(night)
        self.scheduled_run()

    def killed_before(self, night):
        self.crash()
        self.quiet(night)

    def killed_during(self, night):
        self.at(night)
        soon(lambda: (job := self.job())["running"] or job["age_s"] == 0)
        time.sleep(self.random.random() / 2)
        self.crash()
        if self.job()["age_s"]:
            self.quiet(night + HOUR)

    def link_cut(self, night):
        self.cut_link(sent=self.random.randrange(1, 4 * BLOCK))
        self.at(night)
        self.scheduled_run(succeeds=False)
        self.cut_link()

    def destination_full(self, night):
        with open(self.repository / "filler", "wb") as filler, contextlib.suppress(OSError):
            os.posix_fallocate(filler.fileno(), 0, os.statvfs(self.repository).f_bavail * 4096 - self.random.randrange(3) * BLOCK)
        self.at(night)
        self.scheduled_run(succeeds=False)
        (self.repository / "filler").unlink()

    def resized(self, night):
        self.grow()
        self.write(self.luns()["disk"]["size"] // BLOCK - 1)
        self.quiet(night)

    def restored(self, night):
        self.restore_in_place(self.random.choice(list(self.versions())), "--no-snapshot")
        self.quiet(night)

    def server_lost(self, night):
        uuid, version = self.luns()["disk"]["uuid"], list(self.versions())[-1]
        self.lose_server(bare=True)
        self.authorize()
        self.text("backup", "restore", "--force", "--no-snapshot", self.to, "disk", *self.new_store())
        self.pages = dict(self.saved[version])
        self.assert_data(self.disk, self.pages)
        self.assertEqual(self.luns()["disk"]["uuid"], uuid)
        self.at(night)
        self.add_job()
        self.scheduled_run()

    def test_nights(self):
        events = [self.quiet, self.quiet, self.quiet, self.killed_before, self.killed_during, self.link_cut, self.destination_full,
                  self.resized, self.restored, self.server_lost]
        self.random.seed(os.getenv("HF_SEED", "1") + type(self).__name__)
        self.mount(self.repository, "128M")
        self.use_ssh()
        self.authorize()
        self.write(*range(120))
        self.add_job()
        self.quiet(FIRST_NIGHT)
        for night in range(int(os.getenv("HF_NIGHTS", "60"))):
            if night % len(events) == 0:
                self.random.shuffle(events)
            blocks = self.random.sample(range(129), 7)
            self.write(*blocks[:5])
            self.write(*blocks[5:], zero=True)
            print(night, events[night % len(events)].__name__, flush=True)
            events[night % len(events)](FIRST_NIGHT + (night + 1) * DAY)
            if (night + 1) % len(events) == 0:
                self.assert_all_good()
        self.assertLessEqual(list(self.versions().values()).count("ok"), 3 + 7 + 4)
        for version in self.versions():
            self.assert_restores(version)


class Device(OnDevice, Files):
    def grow(self):
        run("truncate", "-s", "+1M", run("losetup", "-nO", "BACK-FILE", self.disk))
        run("losetup", "-c", self.disk)
        self.text("lun", "resize", "disk")

    def new_store(self):
        self.disk = self.loop_device(f"device{self.now}", run("blockdev", "--getsize64", self.disk))
        return [f"path={self.disk}"]


class Image(OnImage, Files):
    def grow(self):
        self.text("lun", "resize", "disk", "+1M")

    def new_store(self):
        ceph = self.dir / f"ceph{self.now}"
        ceph.mkdir()
        (ceph / "1.conf").touch()
        self.disk = ceph / "image.disk"
        return [f"ceph_conf={ceph}/1.conf"]


main()
