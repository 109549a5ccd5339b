# SPDX-License-Identifier: Apache-2.0
"""A seeded model of nightly backups over SSH. The disk begins empty, and the destination is tight. There are kills, cut links, full disks,
power cuts, bit rot, resizes, restores, trims, a rotated destination, a lost server and a second one.

Every listed version has the data of its instant. The status is OK exactly if tonight's version of the live disk is the newest, and no
damage is older than SCRUB_DAYS.
HF_NIGHTS (60) and HF_SEED change the run.
"""
import os
import shutil
import time

from backup_fixture import BLOCK, DAY, FIRST_NIGHT, HOUR, M, PAGE, SCRUB_DAYS, BackupTest, OnDevice, OnImage, run
from command import main, soon
from power_cut import PowerCuts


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

    def status_after_run(self):
        def ended():
            job = self.job()
            return not job["running"] and job["next"][:19] > time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(self.now))

        soon(ended)
        self.idle()
        return self.holdfast("status", "--check")

    def scheduled_run(self, succeeds=True):
        status = self.status_after_run()
        self.assertEqual((list(self.versions())[-1] == self.due, status.status), (succeeds, int(not succeeds)), status)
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
        self.fill_destination(leave=self.random.randrange(3) * BLOCK)
        self.at(night)
        self.scheduled_run(succeeds=False)
        (self.repository / "filler").unlink()

    def tight(self, night):
        """Beyond the reserve of 2 %, there is room for the changes of some nights, but not for a copy of the disk."""
        self.fill_destination(leave=5 * M)
        self.quiet(night)
        (self.repository / "filler").unlink()
        self.assertEqual(list(self.repository.glob("disk/*.expired")), [])

    def power_cut(self, night):
        """Of the destination, at any point of the run. The server restarts, too."""
        cuts = PowerCuts(self, self.repository / "disk", scratch=self.repository)
        self.cut_link(environment=cuts.environment())
        cuts.sweep(lambda: self.quiet(night), lambda ended: self.cut_link(), choose=self.random.choice)
        shutil.rmtree(cuts.own)
        self.crash()
        for version in self.versions():
            self.assert_readable(version)
        self.quiet(night + DAY)

    def bit_rot(self, night):
        self.quiet(night)
        page = self.random.choice(list(self.pages.values()))
        self.damage(next(v for v in reversed(self.versions()) if page in self.file_of(v).read_bytes()), page)
        for days in SCRUB_DAYS // 2, SCRUB_DAYS:
            self.at(night + days * DAY)
            if (status := self.status_after_run()).status:
                break
        self.assertIn("1 damaged block", status.out)
        self.quiet(self.now + HOUR)
        self.assert_all_good()

    def second_server(self, night):
        """A spare follows the guide, and adds the job after the live server has run again."""
        disk = self.disk
        self.other_server()
        self.text("backup", "restore", "--force", "--no-snapshot", self.to, "disk", *self.new_store())
        self.disk = disk
        self.other_server()
        self.quiet(night)
        self.other_server()
        self.at(night + HOUR)
        self.add_job()
        self.scheduled_run(succeeds=False)
        self.assertIn("another server", self.job()["error"])
        self.other_server()
        shutil.rmtree(self.dir / "other")

    def other_server(self):
        self.swap_server()
        self.authorize()

    def resized(self, night):
        self.grow()
        self.write(self.luns()["disk"]["size"] // BLOCK - 1)
        self.quiet(night)

    def restored(self, night):
        self.restore_in_place(self.random.choice(list(self.versions())), "--no-snapshot")
        self.quiet(night)

    def rotated(self, night):
        """The destination is empty for one night, and then lacks that version."""
        (self.repository / "disk").rename(self.repository / ".away")
        self.at(night)
        self.assertIn("start anew", self.status_after_run().out)
        self.assert_readable(self.due)
        shutil.rmtree(self.repository / "disk")
        (self.repository / ".away").rename(self.repository / "disk")
        self.quiet(night + DAY)

    def trimmed(self, night):
        """Most data goes, and a crash loses the changed blocks, unless Ceph has them. Either way, the last version is held."""
        self.write(*(block for block in range(100) if block * BLOCK // PAGE not in self.pages))  # a trimmed version may be restored
        self.quiet(night)
        last = self.due
        self.write(*range(100), zero=True)
        self.crash()
        self.at(night + DAY)
        self.assertEqual(("has lost more" in self.status_after_run().out, self.versions()[last] == "held"), (True, True))
        self.assert_readable(self.due)
        self.write(*range(100))
        self.quiet(night + 2 * DAY)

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
        events = [self.quiet, self.tight, self.killed_before, self.killed_during, self.link_cut, self.destination_full, self.power_cut,
                  self.bit_rot, self.resized, self.restored, self.server_lost, self.second_server, self.rotated, self.trimmed]
        self.random.seed(os.getenv("HF_SEED", "1") + type(self).__name__)
        self.mount(self.repository, "128M")
        self.use_ssh()
        self.authorize()
        self.add_job()
        self.quiet(FIRST_NIGHT)
        empty = self.due
        self.write(*range(120))
        self.quiet(self.now + DAY)
        self.text("backup", "set", "job", "keep_last=1", "keep_daily=2")
        self.tight(self.now + DAY)
        self.assertNotIn(empty, self.versions())
        self.text("backup", "set", "job", "keep_last=", "keep_daily=")
        for night in range(int(os.getenv("HF_NIGHTS", "60"))):
            if night % len(events) == 0:
                self.random.shuffle(events)
            blocks = self.random.sample(range(129), 7)
            self.write(*blocks[:5])
            self.write(*blocks[5:], zero=True)
            print(night, events[night % len(events)].__name__, flush=True)
            events[night % len(events)](self.now - (self.now - FIRST_NIGHT) % DAY + DAY)
            if (night + 1) % len(events) == 0:
                self.assert_all_good()
        self.assertLessEqual(list(self.versions().values()).count("ok"), 3 + 7 + 4)
        self.assertLessEqual(list(self.versions().values()).count("held"), 3 + 1)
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
