# SPDX-License-Identifier: Apache-2.0
"""`holdfast storage replace` for disks that can still be read, wholly or in part. The bytes are right, or the administrator is told."""
import contextlib
import json
import mmap
import os
import pathlib
import random
import re
import shutil
import signal
import subprocess
import time
from unittest import mock

from backup_fixture import M, run
from command import HANG_S, PROGRAMS, main, remove_in_use, soon
from failing_disk import EVERYTHING, FailingDisk, evict, extents
from hung_flush import stored_record
from injector import HOLD, MODES, Injector
from move_fixture import K, MoveTest
from replace_fixture import EachFault, SmallDrives

CONSENT = "--accept-data-loss"
MAP_LOCKED = 0x2000


class Healthy(MoveTest):
    def store(self):
        return "path: second.img, size: 64M"

    def test_a_directory_moves_without_a_backup(self):
        self.write("second", 32 * M, 8 * K, 7)
        self.write("second", 40 * M, 128 * K, 0)
        self.text("snapshot", "create", "disk", "kept")
        self.repository.rename(self.root / "away")
        before = {path.name: (path.read_bytes(), path.stat().st_mtime_ns) for path in self.data.glob("*.img")}
        plan = self.attempt("--dry-run", self.mapping).out
        self.assertRegex(plan, f"second +moved.*\n +from {self.data}/second.img, while it stays online\n.*become zeroes")
        self.assertIn(f"the snapshots of disk stay in {self.data}/disk.img.snapshots", plan)
        self.assertEqual(self.recover(self.mapping), "moved moved moved")
        self.assert_restored([2, 2, 2])
        self.assertEqual({path.name: (path.read_bytes(), path.stat().st_mtime_ns) for path in self.data.glob("*.img")}, before)
        self.assertEqual({path.name: path.read_bytes() for path in self.new.glob("*.img*") if path.is_file()},
                         {name: was[0] for name, was in before.items()})
        self.assertLess((self.new / "second.img").stat().st_blocks * 512, M)

        self.text("lun", "offline", "--force", "disk")
        run("cp", "-a", self.data / "disk.img.snapshots", self.new)
        self.text("lun", "online", "disk")
        self.assertIn("kept", self.text("snapshot", "list", "disk"))
        (self.root / "away").rename(self.repository)
        self.assert_protected()
        self.assertIn("the LUN has got new storage since", self.holdfast("lun", "set", "second", f"path={self.data}/second.img").err)
        self.text("backup", "remove", "job")
        self.text("lun", "delete", "--force", "second")
        self.assertFalse((self.new / "second.img").exists())

    def test_a_file_that_shrank_offline_is_measured_again(self):
        self.config.write_text(self.config.read_text().replace(self.store(), "path: second.img"))
        self.text("reload")
        self.text("lun", "offline", "--force", "second")
        os.truncate(self.data / "second.img", 2 * M)
        self.assertEqual(self.recover(f"second={self.new}/second.img"), "moved")
        self.assert_bytes("second", (self.data / "second.img").read_bytes())

    def test_the_old_drive_comes_back(self):
        """In the place of the new one, after a restore and after a move."""
        self.stop()
        for name in "disk.img", "second.img":
            (self.data / name).rename(self.root / name)
        self.start_daemon()
        self.assertEqual(self.recover("--hosts-restarted"), "restored restored")
        self.assertEqual(self.recover(f"quorum={self.data}/witness.img"), "moved")
        self.stop()
        (self.data / "quorum.img").rename(self.data / "witness.img")
        for name in "disk.img", "second.img":
            (self.root / name).rename(self.data / name)
        self.start_daemon()
        self.assertEqual((self.states(), self.values()), (["strange_state"] * 3, [None] * 3))
        self.assertIn("new storage", self.text("problem", "list"))
        self.assertNotEqual(self.holdfast("backup", "run", "job").status, 0)
        self.is_refused("is an outdated copy of disk", f"disk={self.new}/disk.img")
        self.assertEqual(self.recover(f"disk={self.new}/disk.img", "disk=backup", "--hosts-restarted"), "restored")
        self.text("lun", "adopt", "second")
        self.assertEqual(self.values(), [1, 2, None])

    def test_a_file_that_only_the_daemon_has(self):
        (self.data / "disk.img").rename(self.data / "renamed.img")
        (self.data / "second.img").unlink()
        soon(lambda: self.states() == ["moved", "deleted", "ready"])
        self.is_refused("the file of second was deleted")
        self.assertEqual(self.recover("--force"), "moved moved")
        self.assert_restored([2, 2, 2])

    def test_a_file_that_was_cut_short(self):
        """Its lost end spans two tables of the backup, and has grown since that."""
        self.text("lun", "resize", "second", "600M")
        self.write("second", 512 * M - 4 * K, 8 * K, 7)
        self.text("backup", "run", "job")
        self.text("lun", "resize", "second", "700M")
        self.await_copy(lambda copy: copy["luns"][1]["size"] == 700 * M)
        self.text("lun", "offline", "--force", "second")
        os.truncate(self.data / "second.img", 500 * M + 512)
        self.assertEqual(self.ranges(self.start(f"second={self.new}/second.img", CONSENT), "second"), [(500 * M, 200 * M, "backup")])
        with open(self.new / "second.img", "rb") as file:
            self.assertEqual(os.pread(file.fileno(), 16 * K, 512 * M - 8 * K), bytes(4 * K) + b"\7" * 8 * K + bytes(4 * K))
            self.assertEqual(file.seek(0, os.SEEK_END), 700 * M)
        self.assertLess((self.new / "second.img").stat().st_blocks * 512, M)

    def test_10_tb(self):
        self.mount(self.root / "big", "16M")
        self.text("lun", "add", "kvm", "huge", f"path={self.place(self.root / 'big/old')}/huge.img", "size=10T", "online=off")
        self.is_refused("none of the lost disks has a backup", f"huge={self.root}/big/new/huge.img")
        self.text("lun", "online", "huge")
        with open(self.root / "big/old/huge.img", "r+b") as file:
            file.seek((10 << 40) - 3)
            file.write(b"end")
        self.assertEqual(self.recover(f"huge={self.root}/big/new/huge.img"), "moved")
        with open(self.root / "big/new/huge.img", "rb") as file:
            file.seek(-4, os.SEEK_END)
            self.assertEqual((file.read(), file.tell()), (b"\0end", 10 << 40))

    def test_holes_cost_no_flushes(self):
        self.text("lun", "add", "kvm", "huge", f"path={self.data}/huge.img", "size=200G")
        self.text("lun", "offline", "--force", "huge")
        with open(self.data / "huge.img", "r+b") as file:
            for at in range(0, 200 << 30, 4 << 30):
                os.pwrite(file.fileno(), b"x", at)
        injector = Injector(self.dir / "faults")
        self.environment = injector.environment
        injector.arm(MODES["fail"], 1000, "fdatasync .part-")
        start = time.monotonic()
        self.assertTrue(self.start(f"huge={self.new}/huge.img")["complete"])
        self.assertIn(injector.disarm(), range(1, 3 + int(time.monotonic() - start) // 10))  # a checkpoint is due every 10 s

    def test_an_open_backup_keeps_its_overlay(self):
        self.text("backup", "open", "--force", "job", "disk", "b")
        self.assertNotIn("overlay", str(self.plan(f"second={self.new}/second.img")["notes"]))
        self.assertEqual(self.recover(self.mapping), "moved moved moved")
        self.assertIn(f"disk-backup keeps its writes in {self.data}/disk-backup.overlay", str(self.result["notes"]))
        self.assertEqual(self.states(), ["ready"] * 4)
        self.assertIn(f"overlay: {self.data}/disk-backup.overlay", self.config.read_text())

    def test_a_configuration_copy_does_not_alter_a_plan(self):
        """The daemon writes one beside a moved disk, which may happen between the review of the next plan and its start."""
        self.recover(f"disk={self.new}/disk.img")
        soon(lambda: list(self.copies(self.new)))
        self.assertNotIn(".holdfast-config", str(self.plan(f"second={self.new}/second.img")))

    def test_data_dir_follows_its_last_disk(self):
        self.mount(self.new, "128M")
        for name in "disk", "quorum", "second":
            self.assertIn(f"data_dir: {self.data}\n", self.config.read_text())
            self.recover(f"{name}={self.new}/disks/{name}.img")
        self.assertIn(f"data_dir becomes {self.new}/disks", self.result["notes"])
        remove_in_use(self.data)
        self.text("backup", "open", "--force", "job", "disk", "b")
        self.text("backup", "restore", "--force", "job", "second", "copy")
        self.assertEqual(self.states(), ["ready"] * 5)

    def test_old_snapshots_join_newer_ones(self):
        """The schedule takes a snapshot at the new place before the administrator can copy the old ones."""
        for name in "one", "two":
            self.text("snapshot", "create", "disk", name)
        self.text("lun", "offline", "--force", "disk")
        self.recover(f"disk={self.new}/disk.img", "--hosts-restarted")
        self.text("snapshot", "create", "disk", "three")
        run("cp", "-a", self.data / "disk.img.snapshots", self.new)
        self.stop()
        self.start_daemon()
        self.assertEqual(re.findall(r"\b(one|two|three)\b(?!\.)", self.text("snapshot", "list", "disk")), ["one", "two", "three"])

    def test_the_flush_of_the_copy_fails(self):
        injector = Injector(self.dir / "faults")
        self.environment = injector.environment
        injector.arm(MODES["fail"], 1, "fdatasync .part-")
        self.text("lun", "offline", "--force", "second")
        result = self.start(f"second={self.new}/second.img")
        self.assertEqual((result["complete"], self.progress()["copied"]), (False, 0), injector.hit())
        self.assertEqual(self.attempt("--hosts-restarted").status, 0)
        self.assert_restored([2, 2, 2])

    def test_the_next_backup_reads_all_data(self):
        """An offline copy may differ from the old disk where no host has written."""
        self.text("lun", "set", "second", f"snapshots.dir={self.place(self.root / 'snapshots')}")
        self.text("backup", "run", "job")
        self.assertRegex(self.text("backup", "run", "job"), r"second@\S+ 0B read")
        self.text("lun", "offline", "--force", "second")
        self.recover(f"second={self.new}/second.img", "--hosts-restarted")
        self.assertRegex(self.text("backup", "run", "job"), r"second@\S+ [1-9]\S* read")

    def place(self, directory):
        run("install", "-d", "-odaemon", directory)
        return directory

    def test_a_disk_that_was_never_served(self):
        run("install", "-odaemon", "-m600", self.data / "disk.img", self.root / "spare.img")
        self.text("lun", "add", "kvm", "spare", f"path={self.root}/spare.img", "online=off")
        self.is_refused("spare was never served", f"spare={self.new}/spare.img")

    def test_a_renamed_file_without_its_mark(self):
        """Nothing identifies it among the daemon's open files."""
        for name in os.listxattr(self.data / "second.img"):
            os.removexattr(self.data / "second.img", name)
        (self.data / "second.img").rename(self.data / "renamed.img")
        soon(lambda: self.states() == ["ready", "moved", "ready"])
        self.is_refused("second is still served from a file that is no longer at")
        self.assertEqual(self.values(), [2, 2, 2])

    def test_refusals(self):
        (self.data / "disk.img").chmod(0)
        soon(lambda: self.states() == ["inaccessible", "ready", "ready"])
        self.is_refused("the daemon's user cannot read", f"disk={self.new}/disk.img")
        for path, code in ("/x", "refused"), ("x", "bad_request"):
            self.assertEqual(self.answer(cmd="lun moved", lun="second", cloning="being-moved-00000000", path=path)["code"], code)
        first = {"offset": 0, "length": 512}
        for ranges, code in ([first], "refused"), ([], "bad_request"), ([first, first], "bad_request"):
            self.assertEqual(self.answer(cmd="backup fill", lun="second", cloning="x", path="/x", source="job", version="20270101-000000",
                                         ranges=ranges)["code"], code)


class Interrupted(MoveTest):
    """`second` has lost its second half, and its move has stopped at the question. The backup has 1 in its last 256 KiB."""
    EXPECTED = (b"\2" * 512).ljust(768 * K, b"\0") + b"\1" * 256 * K

    def fill(self, session, value):
        super().fill(session, value)
        for at in range(768 * K, M, 4 * K):
            self.does(session, "second", "fill", at // 512, 4 * K, value)

    def setUp(self):
        super().setUp()
        self.text("lun", "offline", "--force", "second")
        os.truncate(self.data / "second.img", 512 * K)
        self.assertTrue(self.start(f"second={self.new}/second.img")["luns"][0]["needs_consent"])
        [self.part] = self.new.glob("*.part-*")

    def contents(self):
        return self.config.read_text(), {path: path.read_bytes() for path in (*self.data.glob("*.img"), *self.new.iterdir())}

    def assert_completes(self):
        done = self.attempt(CONSENT, "--hosts-restarted")
        self.assertEqual(done.status, 0, done)
        self.assert_bytes("second", self.EXPECTED)
        self.assert_restored([2, 2, 2])

    def hold(self, call, nth, meanwhile):
        """Returns the error of a repeat that waits at this system call."""
        injector = Injector(self.dir / "faults")
        self.environment = injector.environment
        injector.arm(HOLD, nth, call)
        command = self.in_background(CONSENT, "--hosts-restarted")
        soon(injector.hit)
        meanwhile()
        injector.disarm()
        said = command.communicate(timeout=HANG_S)[1]
        self.assertEqual(command.returncode, 1, said)
        return said

    def test_a_damaged_plan(self):
        good, before = self.plan_file().read_text(), self.contents()

        def ranges(*pairs):
            return {"unreadable": [{"offset": offset, "length": length} for offset, length in pairs]}
        for damage in ({"size": 0, "copied": 0, **ranges()}, {"readable": False}, {"copied": 2 * M}, {"copied": 512, **ranges()},
                       {"copied": 4 * K, "filled": True, **ranges()}, {"copied": 768 * K}, {"path": "second.img"}, {"mount": None},
                       ranges((8 * K, 4 * K), (0, 4 * K)), ranges((2 * M, 4 * K)), ranges((512, 4 * K)), ranges((0, 0))):
            with self.subTest(damage=damage):
                plan = json.loads(good)
                plan["luns"][0].update(damage)
                self.plan_file().write_text(json.dumps(plan))
                self.assertIn(f"the plan in {self.plan_file()} is damaged", self.attempt(CONSENT).err)
                self.assertEqual(self.contents(), before)
        self.plan_file().write_text(good)
        self.assert_completes()

    def test_version_0_7_0_rejects_the_configuration(self):
        """It takes at most 16 characters. Otherwise it would advise deleting the disk as an incomplete clone."""
        self.assertGreater(len(re.search(r"cloning: ([-\w]+)", self.config.read_text())[1]), 16)

    def test_the_daemon_touches_only_the_copy(self):
        before, other = self.contents(), self.data / "disk.img"
        move = {"lun": "second", "cloning": re.search(r"being-moved-\w+", before[0])[0]}
        self.assertIn("is the disk of another LUN", self.answer(cmd="lun moved", path=str(other), **move)["error"])
        other_move = move | {"cloning": "being-moved-0"}
        self.assertIn("is not being moved", self.answer(cmd="lun moved", path=str(self.part), **other_move)["error"])
        disguised = self.root / self.part.name
        disguised.symlink_to(other)
        for path, length, reason in ((other, M, "is not a copy of LUN second"), (self.part, 2 * M, "a range ends behind"),
                                     (disguised, M, "is the disk of another LUN")):
            job = self.request(cmd="backup fill", path=str(path), source="job", version=self.progress()["version"],
                               ranges=[{"offset": 0, "length": length}], **move)["job"]
            soon(lambda: not self.request(cmd="job list")["jobs"])
            self.assertIn(reason, self.answer(cmd="snapshot job", job=job)["error"])
        self.assertEqual(self.contents(), before)
        self.assert_completes()

    def test_the_manifest_is_damaged(self):
        [manifest] = self.repository.glob("second/2*.json")
        good, before = manifest.read_bytes(), self.contents()
        manifest.write_bytes(good[:20])
        self.assertIn(f"version second@{manifest.stem} is damaged", self.attempt(CONSENT).err)
        self.assertEqual(self.contents(), before)
        manifest.write_bytes(good)
        self.assert_completes()

    def test_several_blocks_of_the_backup_are_damaged(self):
        [image] = self.repository.glob("second/*.qcow2")
        data, expected = bytearray(image.read_bytes()), bytearray(self.EXPECTED)
        first = data.rindex(b"\1" * 64 * K) - 192 * K
        for at in 0, 64 * K, 192 * K:
            data[first + at] = 9
            expected[768 * K + at:832 * K + at] = bytes(64 * K)
        image.write_bytes(data)
        self.assertEqual(self.ranges(self.attempt("--json", CONSENT).json(), "second"),
                         [(512 * K, 256 * K, "backup"), (768 * K, 128 * K, "zeroes"), (896 * K, 64 * K, "backup"),
                          (960 * K, 64 * K, "zeroes")])
        self.assert_bytes("second", expected)

    def test_the_copy_is_cut_short(self):
        os.truncate(self.part, 0)
        self.assert_completes()

    def test_the_copy_is_removed_before_it_is_filled(self):
        configuration = self.config.read_text()
        self.assertIn(f"{self.part} was removed", self.hold("fdatasync .part-", 1, self.part.unlink))
        self.assertEqual(self.config.read_text(), configuration)
        self.assert_completes()

    def test_another_file_gets_the_new_name(self):
        taken, configuration = self.new / "second.img", self.config.read_text()
        self.assertIn("File exists", self.hold("renameat2 second.img", 1, lambda: taken.write_text("other data")))
        self.assertEqual((taken.read_text(), self.config.read_text()), ("other data", configuration))
        taken.unlink()
        self.assert_completes()

    def test_it_is_cancelled_just_before_the_switch(self):
        """The saved state is tied to the complete copy by then."""
        said = self.hold("flock", 5, lambda: self.holdfast("lun", "online", "second"))
        self.assertIn("second: its move was cancelled\n", said)
        self.assertEqual((self.stored("second"), self.values()), (self.data / "second.img", [2, None, 2]))
        self.text("lun", "set", "second", f"path={self.new}/second.img")
        self.assert_bytes("second", self.EXPECTED)
        self.assert_restored([2, 2, 2])


class OnFailingFileSystem(MoveTest):
    """`second` has 1 in its first 256 KiB in the backup, and 2 now."""
    KIND = "ext4"

    def configuration(self):
        self.drive = FailingDisk(self)
        self.drive.mount(self.data, self.KIND)
        shutil.chown(self.data, "daemon")
        return super().configuration()

    def store(self):
        return "path: second.img, size: 4M"

    def fill(self, session, value):
        super().fill(session, value)
        for lba in range(0, 512, 8):
            self.does(session, "second", "fill", lba, 4 * K, value)
        self.does(session, "second", "sync")

    def setUp(self):
        super().setUp()
        self.expected = bytearray((b"\2" * 256 * K).ljust(4 * M, b"\0"))

    def damage(self, offset, length, becomes):
        self.drive.fail_file(self.data / "second.img", offset, length)
        self.expected[offset:offset + length] = bytes([becomes]) * length

    def start_offline(self, *arguments):
        self.text("lun", "offline", "--force", "second")
        return self.start(*arguments)


class Ext4(OnFailingFileSystem):
    def test_it_has_gone_read_only(self):
        self.stop()  # otherwise the daemon's own flush after a write may fail before the plan, or after it
        self.start_daemon()
        run("sync", "-f", self.data)
        self.drive.read_only()
        subprocess.run(["sh", "-c", "touch $0/x; sync -f $0; touch $0/y", self.data], stderr=subprocess.DEVNULL, check=False)
        with self.assertRaisesRegex(OSError, "Read-only"):
            (self.data / "z").touch()
        self.assertEqual(self.recover(self.mapping, "--hosts-restarted"), "moved moved moved")
        for name, lun in self.luns().items():
            if lun["state"] == "failed":  # its last flush
                self.assertIn(f"holdfast lun recover {name}", self.attempt("--plan", self.result["id"]).out)
                self.text("lun", "recover", name)
        self.assert_restored([2, 2, 2])
        self.assert_bytes("second", self.expected)
        self.assert_protected()

    def test_bad_ranges(self):
        self.write("second", M, 8 * K, 3)
        self.expected[M:M + 8 * K] = b"\3" * 8 * K
        self.damage(0, 4 * K, 1)
        self.damage(60 * K, 72 * K, 1)
        self.damage(M, 4 * K, 0)  # the backup has zeroes there
        bad = [(0, 4 * K), (60 * K, 72 * K), (M, 4 * K)]
        result = self.start(self.mapping)
        self.assertEqual(self.ranges(result, "second"), [(*each, None) for each in bad])
        self.assertEqual([lun.get("needs_consent") for lun in result["luns"]], [None, True, None])
        self.assertEqual(self.states(), ["ready", "offline", "ready"])
        self.assertIn("The move of second", self.text("problem", "list"))
        self.assertIn("is being moved", self.holdfast("lun", "resize", "second", "8M").err)
        self.assertRegex(self.attempt().err, f"81920 bytes in 3 ranges cannot be read.*{CONSENT}")

        # On a terminal it asks.
        line = " ".join(map(str, [PROGRAMS / self.CLI, *self.line()]))
        for answer, status in ("no", 1), ("yes", 0):
            done = subprocess.run(["script", "-qec", line, "/dev/null"], input=f"{answer}\n", capture_output=True, text=True,
                                  timeout=HANG_S, check=False)
            self.assertEqual(done.returncode, status, done.stdout)
            self.assertRegex(done.stdout, "(?s)73728 bytes at byte 61440.*Fill these ranges with older data")
        self.assertRegex(done.stdout, r"(?s)73728 bytes at byte 61440, now from backup \d+.*holdfast lun online second")
        self.text("lun", "online", "second")
        self.assert_bytes("second", self.expected)
        self.assert_restored([2, 1, 2])
        self.assert_protected()

    def test_a_snapshot_is_newer_than_the_backup(self):
        time.sleep(1.1)  # their times have whole seconds
        self.text("snapshot", "create", "second", "noon")
        self.write("second", 0, 256 * K, 3)
        self.expected[:256 * K] = b"\3" * 256 * K
        self.damage(8 * K, 12 * K, 2)
        self.drive.fail_file(self.data / "second.img.snapshots/noon.img", 12 * K, 4 * K)
        self.expected[12 * K:16 * K] = b"\1" * 4 * K
        self.assertRegex(self.attempt("--dry-run", self.mapping).out, "from snapshot noon.*\n *or else from version")
        self.assertEqual(self.ranges(self.start(self.mapping, CONSENT, "--hosts-restarted"), "second"),
                         [(8 * K, 4 * K, "snapshot"), (12 * K, 4 * K, "backup"), (16 * K, 4 * K, "snapshot")])
        self.assert_bytes("second", self.expected)
        self.assert_restored([2, 3, 2])

    def test_a_thin_disk_whose_first_block_is_bad(self):
        """All its data is in the first thousandth, so evenly spread samples would take it for dead."""
        self.text("lun", "add", "kvm", "thin", f"path={self.data}/thin.img", "size=10G")
        with open(self.data / "thin.img", "r+b") as file:
            for at in 0, M:
                os.pwrite(file.fileno(), b"x", at)
            os.fsync(file.fileno())
        self.drive.fail_file(self.data / "thin.img", 0, 4 * K)
        self.assertEqual(self.ranges(self.start(f"thin={self.new}/thin.img"), "thin"), [(0, 4 * K, None)])

    def test_the_backup_is_damaged_too(self):
        [image] = self.repository.glob("second/*.qcow2")
        at = image.read_bytes().rindex(b"\1" * 64 * K)
        with open(image, "r+b") as file:
            file.seek(at)
            file.write(b"x")
        self.damage(188 * K, 4 * K, 1)
        self.damage(192 * K, 4 * K, 0)
        self.assertEqual(self.ranges(self.start_offline(self.mapping, CONSENT), "second"),
                         [(188 * K, 4 * K, "backup"), (192 * K, 4 * K, "zeroes")])
        self.assert_bytes("second", self.expected)

    def test_no_backup_and_a_cancelled_move(self):
        self.repository.rename(self.root / "away")
        self.damage(8 * K, 4 * K, 0)
        moved = f"second={self.new}/second.img"
        first = self.start_offline(moved)
        self.assertIn("with zeroes", first["error"]["message"])
        self.text("lun", "online", "second")
        self.write("second", 0, 4 * K, 5)
        self.expected[:4 * K] = b"\5" * 4 * K
        self.assertIn("its move was cancelled", self.attempt("--plan", first["id"], CONSENT).err)
        self.assertEqual(self.ranges(self.start_offline(moved, CONSENT), "second"), [(8 * K, 4 * K, "zeroes")])
        self.assert_bytes("second", self.expected)
        self.assertEqual([path.name for path in self.new.glob("second*")], ["second.img"])

    def test_the_old_file_changes_before_the_repeat(self):
        self.damage(8 * K, 4 * K, 1)
        self.start_offline(f"second={self.new}/second.img")
        with open(self.data / "second.img", "r+b") as file:
            self.expected[2 * M:2 * M + 4 * K] = b"\6" * 4 * K
            os.pwrite(file.fileno(), b"\6" * 4 * K, 2 * M)
        self.assertEqual(self.attempt(CONSENT).status, 0)
        self.assert_bytes("second", self.expected)

    def test_another_file_has_the_old_name_at_the_repeat(self):
        self.damage(8 * K, 4 * K, 1)
        self.start_offline(f"second={self.new}/second.img")
        (self.data / "second.img").rename(self.data / "aside")
        (self.data / "second.img").write_bytes(b"\7" * 4 * M)
        shutil.chown(self.data / "second.img", "daemon")
        self.assertEqual(self.attempt(CONSENT).status, 0)
        self.assert_bytes("second", self.expected)

    def test_the_copy_is_missing_at_the_repeat(self):
        self.damage(8 * K, 4 * K, 1)
        self.mount(self.root / "drive", "16M")
        self.new.mkdir()
        run("mount", "--bind", self.root / "drive", self.new)
        try:
            self.start_offline(f"second={self.new}/second.img")
        finally:
            run("umount", self.new)
        self.assertIn(f"was planned on the file system of {self.new}", self.attempt(CONSENT).err)
        self.mount(self.new, "16M")
        shutil.chown(self.new, "daemon")
        self.assertEqual(self.attempt(CONSENT).status, 0)
        self.assert_bytes("second", self.expected)

    def replace_mount(self):
        run("umount", "-l", self.data)
        self.mount(self.data, "16M")

    def test_a_lazy_unmount_of_a_drive_that_works(self):
        self.replace_mount()
        self.assertEqual(self.recover(), "moved moved moved")
        self.assert_restored([2, 2, 2])
        self.assert_bytes("second", self.expected)

    def test_a_lazy_unmount_of_a_dead_drive(self):
        """No host has touched the disks since, so the daemon has seen no error."""
        run("sync", "-f", self.data)
        self.drive.fail(kinds=EVERYTHING)
        self.replace_mount()
        # The witness uses the page cache, which may still have all of it.
        witness = {"restored restored restored": 1, "restored restored moved": 2}[self.recover("--hosts-restarted")]
        self.assert_restored([1, 1, witness])


class TooManyRanges(OnFailingFileSystem):
    def store(self):
        return "path: second.img, size: 128M"

    def test_the_limit(self):
        self.text("lun", "offline", "--force", "second")
        with open(self.data / "second.img", "r+b") as file:
            for n in range(10001):
                os.pwrite(file.fileno(), b"x", M + n * 8 * K)
            os.fsync(file.fileno())
        good = sorted(each for name in ("disk", "second", "quorum") for each in extents(self.data / f"{name}.img", 0, M))
        evict(self.data / "second.img")
        for (start, length), (end, _) in zip([(0, 0)] + good, good + [(1 << 40, 0)]):
            if start + length < end:
                self.drive.fail(start + length, end - start - length, ["read"])
        moved = f"second={self.new}/second.img"
        result = self.start(moved, CONSENT)
        self.assertRegex(result["error"]["message"], "more than 10000 unreadable ranges.*second=backup")
        self.assertEqual(len(self.ranges(result, "second")), 10000)
        self.assertEqual(self.recover(moved, "second=backup", "--hosts-restarted"), "restored")
        self.assert_restored([2, 1, 2])


class Xfs(OnFailingFileSystem):
    KIND = "xfs"

    def test_bad_ranges(self):
        self.damage(64 * K, 8 * K, 1)
        self.damage(80 * K, 4 * K, 1)  # in the same block of the backup
        self.assertEqual(self.ranges(self.start(self.mapping, CONSENT, "--hosts-restarted"), "second"),
                         [(64 * K, 8 * K, "backup"), (80 * K, 4 * K, "backup")])
        self.assert_bytes("second", self.expected)
        self.assert_restored([2, 2, 2])


class OnFailingDevice(MoveTest):
    """`second` has random data, which is not in its backup."""
    SIZE = 8 * M

    def store(self):
        self.drive = FailingDisk(self, self.SIZE)
        self.give_device()
        return f"path: {self.drive.path}"

    def give_device(self):
        """A node of its own, whose owner may change."""
        node = self.dir / f"node-{os.path.basename(self.drive.device)}"
        os.mknod(node, 0o60600, os.stat(self.drive.device).st_rdev)
        shutil.chown(node, "daemon")
        self.drive.path.unlink()
        self.drive.path.symlink_to(node)

    def setUp(self):
        super().setUp()
        self.text("lun", "offline", "--force", "second")
        self.expected = bytearray(b"\2" * 512 + random.Random(1).randbytes(self.SIZE - 512))
        with open(self.drive.path, "r+b") as device:
            device.write(self.expected)
            device.flush()
            os.fsync(device.fileno())
        self.text("lun", "online", "second")
        evict(self.drive.path)
        self.moved = f"second={self.new}/second.img"

    def interrupt_in_the_middle(self, wait, copied=4 * M):
        """The first half comes from the page cache, and the next read hangs. Returns what the command says."""
        self.text("lun", "offline", "--force", "second")
        self.mount(self.new, "16M")
        run("mount", "-o", "remount,ro", self.new)
        self.assertIn("Read-only", self.start(self.moved)["error"]["message"])
        run("mount", "-o", "remount,rw", self.new)
        evict(self.drive.path)
        with open(self.drive.path, "rb", buffering=0) as device, contextlib.ExitStack() as stack:
            os.posix_fadvise(device.fileno(), 0, 0, os.POSIX_FADV_RANDOM)
            device.read(4 * M)
            # The kernel may reclaim idle pages at any time.
            stack.enter_context(mmap.mmap(device.fileno(), 4 * M, mmap.MAP_SHARED | MAP_LOCKED, mmap.PROT_READ))
            self.drive.hang("read")
            command = self.in_background()
            soon(lambda: [path.read_bytes()[:4 * M] for path in self.new.glob("*.part-*")] == [self.expected[:4 * M]])
            said = wait(command)
            command.send_signal(signal.SIGINT)
            said += command.communicate(timeout=HANG_S)[1]
            self.drive.release()
        evict(self.drive.path)
        self.assertEqual(self.progress().get("copied", 0), copied)
        return said


class Device(OnFailingDevice):
    def test_a_long_run_of_errors(self):
        self.drive.fail(M + 4 * K, 5 * M)
        self.assertEqual(self.ranges(self.start(self.moved, CONSENT, "--hosts-restarted"), "second"), [(M + 4 * K, 5 * M, "backup")])
        self.expected[M + 4 * K:6 * M + 4 * K] = bytes(5 * M)
        self.assert_bytes("second", self.expected)

    def test_a_read_hangs(self):
        """The first half is then unreadable, so only a move that resumes can have it."""
        said = self.interrupt_in_the_middle(lambda command: command.stderr.readline() + self.attempt().err)
        self.assertRegex(said, "(?s)has not answered for 10 s.*another command.*interrupted")
        self.drive.fail(0, 4 * M)
        self.assertEqual(self.ranges(self.attempt("--json", "--hosts-restarted").json(), "second"), [])
        self.assert_bytes("second", self.expected)
        self.assert_restored([2, 2, 2])

    def test_a_flush_in_the_middle_fails(self):
        """A checkpoint is due after the wait. A second flush would succeed without the data."""
        def fail_the_checkpoint(command):
            said = command.stderr.readline()
            injector.arm(MODES["fail"], 1, "fdatasync .part-")
            self.drive.release()
            self.assertEqual(command.wait(HANG_S), 1)
            return said
        injector = Injector(self.dir / "faults")
        self.environment = injector.environment
        self.interrupt_in_the_middle(fail_the_checkpoint, copied=0)
        self.assertTrue(injector.hit())
        self.assertEqual(self.attempt("--hosts-restarted").status, 0)
        self.assert_bytes("second", self.expected)

    def test_the_terminal_closes(self):
        """The signal goes to the reading child, too."""
        def hang_up(command):
            children = pathlib.Path(f"/proc/{command.pid}/task/{command.pid}/children").read_text().split()
            self.assertTrue(children)
            for pid in *children, command.pid:
                os.kill(int(pid), signal.SIGHUP)
            command.wait(HANG_S)
            return ""
        self.assertIn("interrupted", self.interrupt_in_the_middle(hang_up))

    def test_the_last_flush_hangs(self):
        """The command would poll the LUN's state for a minute, so it is interrupted there."""
        self.text("lun", "set", "second", "filters=fault:op=read,off=4K,len=512")  # so that it is copied offline
        injector, plan = Injector(self.dir / "faults"), self.plan(self.moved)["id"]
        self.environment = injector.environment
        self.drive.hang("flush")
        command = self.in_background("--plan", plan, self.moved, "--hosts-restarted")
        soon(lambda: "being-moved" in self.config.read_text())
        injector.arm(HOLD, 50, "connect")
        soon(injector.hit)
        command.send_signal(signal.SIGINT)
        injector.disarm()
        self.assertIn("has not ended all I/O", command.communicate(timeout=HANG_S)[1])
        self.assertEqual(list(self.new.glob("second*")), [])
        self.drive.release()
        soon(lambda: self.luns()["second"]["state"] == "offline")
        self.assertEqual(self.attempt().status, 0)
        self.assert_bytes("second", self.expected)

    def test_it_dies_before_the_repeat(self):
        self.interrupt_in_the_middle(lambda _: "")
        self.drive.vanish()
        self.assertIn("add --force to keep the part that is copied", self.attempt(CONSENT).err)
        self.assertEqual(self.ranges(self.attempt("--json", "--force", CONSENT).json(), "second"), [(4 * M, 4 * M, "backup")])
        self.assert_bytes("second", self.expected[:4 * M] + bytes(4 * M))

    def test_it_vanishes_and_comes_back(self):
        self.drive.fail(4 * M)
        self.assertEqual(self.ranges(self.start(self.moved, "--hosts-restarted"), "second"), [(4 * M, 4 * M, None)])
        self.drive.heal()
        self.drive.vanish()
        self.daemon.kill()
        self.start_daemon()
        self.assertEqual(self.ranges(self.attempt("--json").json(), "second"), [(4 * M, 4 * M, None)])
        self.drive.come_back()
        self.give_device()
        self.drive.fail(0, 4 * M)
        self.assertEqual(self.ranges(self.attempt("--json").json(), "second"), [])
        self.assert_bytes("second", self.expected)
        self.assert_restored([2, 2, 2])

    def test_data_that_is_only_in_the_page_cache(self):
        self.text("lun", "set", "--force", "second", "direct=off")
        session = self.login("a")

        def is_cached(values=iter(range(3, 256))):
            """The first writes of a host are flushed at once."""
            self.expected[M:M + 4 * K] = bytes([next(values)]) * 4 * K
            self.does(session, "second", "fill", M // 512, 4 * K, self.expected[M])
            return self.drive.read(M, 4 * K) != self.expected[M:M + 4 * K]
        soon(is_cached)
        self.drive.read_only()
        self.assertEqual(self.recover(self.moved, "--hosts-restarted"), "moved")
        self.assertNotEqual(self.drive.read(M, 4 * K), self.expected[M:M + 4 * K])
        self.assert_bytes("second", self.expected)
        self.assertIn(self.luns()["second"]["state"], ("failed", "offline"))  # whether the daemon knew of it before the plan
        self.assertRegex(self.attempt("--plan", self.result["id"]).out, "flush of (second has|these disks .*) failed")

    def test_a_failed_last_flush_beside_a_bad_range(self):
        """The list of unreadable ranges does not have the writes that this flush has lost."""
        self.drive.fail(4 * M, 4 * K)
        self.drive.fail(kinds=["flush"])
        done = self.attempt("--plan", self.plan(self.moved)["id"], self.moved, CONSENT, "--hosts-restarted")
        self.assertEqual((done.status, self.luns()["second"]["state"]), (0, "failed"), done)
        self.assertIn("holdfast lun recover second", done.out)

    def test_an_unconfirmed_flush_beside_a_bad_range(self):
        uuid = self.luns()["second"]["uuid"].replace("-", "")
        self.stop()
        [writers] = self.root.rglob(f"lu-{uuid}.writers")
        writers.write_bytes(stored_record())
        self.start_daemon()
        self.drive.fail(4 * M, 4 * K)
        done = self.attempt("--plan", self.plan(self.moved)["id"], self.moved, CONSENT, "--hosts-restarted")
        self.assertEqual((done.status, self.luns()["second"]["state"]), (0, "unconfirmed_flush"), done)
        self.assertIn("holdfast lun recover second", done.out)

    def test_only_a_snapshot_survives(self):
        time.sleep(1.1)  # their times have whole seconds
        self.text("snapshot", "create", "second", "noon")
        self.write("second", 0, 4 * K, 3)
        self.stop()
        self.drive.vanish()
        self.start_daemon()
        self.assertRegex(self.attempt("--dry-run", self.moved).out, "second +moved.*\n +from snapshot noon")
        self.assertEqual(self.recover(self.moved), "moved")
        self.assertEqual(self.luns()["second"]["state"], "offline")
        self.text("lun", "online", "second")
        self.assert_bytes("second", self.expected)
        self.assert_restored([2, 2, 2])


class ToDevice(MoveTest):
    def store(self):
        (self.dir / "ramfs").mkdir()
        run("mount", "-t", "ramfs", "none", self.dir / "ramfs")
        self.addCleanup(run, "umount", "-l", self.dir / "ramfs")
        (self.dir / "drive2").symlink_to("ramfs/drive")  # ramfs has no fallocate()
        self.drives = SmallDrives(self)
        self.enterContext(mock.patch.dict(os.environ, PATH=f"{self.dir}:{os.environ['PATH']}"))
        return super().store()

    def test_there_and_back(self):
        first, larger = self.drives.paths[:2]
        pathlib.Path(first).write_bytes(b"\7" * 2 * M)
        self.is_refused("contains data", f"second={first}")
        self.assertEqual(self.recover(f"second={first}", "second=overwrite"), "moved")
        self.assert_bytes("second", (b"\2" * 512).ljust(2 * M, b"\0"))
        self.assertEqual(self.drives.protected(), [0])
        self.is_refused("belongs to LUN second", "second=overwrite")
        self.assertEqual(self.recover(f"second={larger}"), "moved")
        self.write("second", 0, 4 * K, 3)
        self.assertIn("the LUN has got new storage since", self.holdfast("lun", "set", "second", f"path={first}").err)
        self.is_refused("smaller than", f"second={first}", "second=overwrite")
        self.assert_restored([2, 3, 2])
        self.assert_protected()

    def test_a_drive_without_write_zeroes(self):
        """Its former data must not show in the disk's holes and zeroes, or behind its end."""
        drive = self.drives.paths[2]
        self.write("second", 128 * K, 64 * K, 0)
        with open(drive, "r+b", buffering=0) as file:
            self.assertNotEqual(subprocess.run(["fallocate", "-p", "-l4096", drive], stderr=subprocess.DEVNULL, check=False).returncode, 0)
            file.write(b"\7" * 512 * K + bytes(256 * K - 1) + b"\7" * (1280 * K + 1))
        self.assertEqual(self.recover(f"second={drive}", "second=overwrite"), "moved")
        self.assert_bytes("second", (b"\2" * 512).ljust(2 * M, b"\0"))

    def interrupt(self):
        """The move stops at its question. Returns the new drive."""
        self.text("lun", "offline", "--force", "second")
        os.truncate(self.stored("second"), 512 * K)
        self.assertTrue(self.start(f"second={self.drives.paths[0]}")["luns"][0]["needs_consent"])
        return self.drives.paths[0]

    def test_the_new_drive_is_overwritten_before_the_repeat(self):
        with open(self.interrupt(), "r+b", buffering=0) as drive:
            os.pwrite(drive.fileno(), b"x", 4 * K)
        self.assertIn("was overwritten while the move was interrupted", self.attempt(CONSENT).err)
        with open(self.drives.paths[0], "r+b", buffering=0) as drive:
            os.pwrite(drive.fileno(), b"\0", 4 * K)
        self.assertEqual(self.attempt(CONSENT).status, 0)
        self.assert_bytes("second", (b"\2" * 512).ljust(2 * M, b"\0"))

    def test_another_lun_has_the_new_drive_at_the_repeat(self):
        drive = self.interrupt()
        self.text("lun", "add", "--force", "kvm", "other", f"path={drive}", "--keep-data")
        self.text("lun", "remove", "--force", "other")
        with open(drive, "r+b", buffering=0) as file:
            os.pwrite(file.fileno(), b"x", M - 1)
            self.assertEqual(self.attempt(CONSENT).status, 1)
            self.assertEqual(os.pread(file.fileno(), 1, M - 1), b"x")


class Faults(EachFault, MoveTest):
    MEANWHILE = [None, 2, 2], [2, 2, 2]

    def fill(self, session, value):
        super().fill(session, value)
        self.does(session, "disk", "fill", (M - 4 * K) // 512, 4 * K, value)

    def damage(self, new):
        """Each round moves the disk of the last one. It has lost its end, which the backup fills."""
        self.text("lun", "offline", "--force", "disk")
        os.truncate(self.stored("disk"), 512 * K)
        return f"disk={new}/disk.img", "--hosts-restarted", CONSENT

    def assert_complete(self):
        self.assertEqual(self.values(), [2, 2, 2])
        self.assert_bytes("disk", (b"\2" * 512).ljust(M - 4 * K, b"\0") + b"\1" * 4 * K)


main()
