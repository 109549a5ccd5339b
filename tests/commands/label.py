# SPDX-License-Identifier: Apache-2.0
"""Block devices with Holdfast's label: hosts get the right bytes by every way, and the server's tools find none of them."""
import contextlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import zlib
from unittest import mock

import loop
from arguments import VALID, Sweep
from backup_fixture import M, run
from command import PROGRAMS, main, soon
from recover_fixture import NUMBERS, RecoverTest
from replace_fixture import ReplaceTest
from storage_fixture import Drives

MARGIN, SIZE = 16 * M, 32 * M
FIXTURE = pathlib.Path(__file__).with_name("label-1.json")
PVS = """#!/bin/sh
case " $* " in *" --shared --foreign "*) cat %s ;; *) echo '{"report": [{"pv": []}]}' ;; esac
"""


def read(path, offset, length):
    with open(path, "rb", buffering=0) as file:
        return os.pread(file.fileno(), length, offset)


def write(path, offset, data):
    with open(path, "r+b", buffering=0) as file:
        os.pwrite(file.fileno(), data, offset)
        os.fsync(file.fileno())


def write_fixture(path):
    for offset, data in json.loads(FIXTURE.read_text()).items():
        write(path, int(offset), bytes.fromhex(data))


def signatures(path):
    return set(subprocess.check_output(["wipefs", "--noheadings", "--output=TYPE", path], text=True).split())


class LabelDrives(Drives):
    """Two with room for SIZE behind a label, one of just that size, and one with large sectors."""
    def __init__(self, test):
        self.kinds = enumerate([("64M", "512"), ("64M", "512"), ("32M", "512"), ("64M", "4096")])
        super().__init__(test, pathlib.Path("/"), test.dir, 4)

    def attach(self, _):
        n, (size, sector) = next(self.kinds)
        run("truncate", "-s", size, self.test.dir / f"drive{n}")
        device = loop.attach("--sector-size", sector, self.test.dir / f"drive{n}")
        self.test.addCleanup(run, "losetup", "-d", device)
        return device


class LabelTest(Sweep, ReplaceTest):
    def store(self):
        self.drives = LabelDrives(self)
        self.first, self.other, self.small, self.large_sectors = self.drives.paths
        self.enterContext(mock.patch.dict(os.environ, PATH=f"{self.dir}:{os.environ['PATH']}"))
        return "path: second.img, size: 32M"

    def setUp(self):
        self.enterContext(mock.patch.dict(NUMBERS))
        super().setUp()

    def add(self, path, *options, name="new", number=7):
        NUMBERS[name] = number
        return self.text("lun", "add", f"kvm/{number}", name, f"path={path}", *options)

    def host_does(self, lun, *command):
        session = self.login("a")
        self.does(session, lun, *command)
        self.does(session, lun, "sync")
        session.s.close()

    def host_reads(self, lun, offset):
        """The byte that fills the block."""
        session = self.login("a")
        answer = self.ask(session, lun, f"2800{offset // 512:08x}00000100")
        session.s.close()
        self.assertEqual(answer, answer[:2] * 512)
        return int(answer[:2], 16)

    def mark_ends(self, lun, value):
        self.host_does(lun, "fill", 0, 512, value)
        self.host_does(lun, "fill", SIZE // 512 - 1, 512, value + 1)

    def assert_ends(self, path, offset, value):
        expected = bytes([value]) * 512 + bytes(SIZE - 1024) + bytes([value + 1]) * 512
        self.assertTrue(read(path, offset, SIZE) == expected, (read(path, offset, 1), read(path, offset + SIZE - 1, 1)))

    def assert_label(self, path):
        self.assertEqual(signatures(path), {"gpt", "PMBR"})
        self.assertIn("No problems found", subprocess.check_output(["sgdisk", "--verify", path], text=True))

    def problems(self):
        return {(problem["kind"], problem["subject"], problem["level"]) for problem in self.request(cmd="status")["problems"]
                if problem["kind"].startswith("drive_")}

    def reopen(self):
        self.daemon.kill()
        self.start_daemon()


class Adding(LabelTest):
    def test_an_empty_drive(self):
        self.assertIn("gets a label", self.add(self.first, "--dry-run"))
        self.assertEqual(signatures(self.first), set())
        self.add(self.first)
        self.assertEqual((self.luns()["new"]["size"], self.drives.protected()), (SIZE, []))
        self.mark_ends("new", 5)
        self.host_does("new", "fill", 8, 4096, 9)
        session = self.login("a")
        session.send(7, bytes.fromhex("9308" f"{8:016x}{8:08x}0000"), bytes(512))  # WRITE SAME with UNMAP
        self.assertEqual(session.status(), 0)
        self.assert_ends(self.first, MARGIN, 5)
        self.assert_label(self.first)
        [record] = self.state_dir.glob("lu-*.device")
        self.assertRegex(record.read_text(), "^holdfast device 2\n")  # which 0.8.0 refuses, whatever the configuration says
        for step in lambda: self.text("upgrade"), self.reopen:
            step()
            self.assertEqual([self.host_reads("new", at) for at in (0, SIZE - 512)], [5, 6])

        self.add(self.large_sectors, name="large", number=8)
        self.host_does("large", "sync")
        self.assert_label(self.large_sectors)
        self.assertIn("too small for a label", self.add(self.small, name="small", number=9))
        self.assertEqual((self.luns()["small"]["size"], self.drives.protected()), (SIZE, [2]))

    def test_the_server_finds_nothing_and_refuses_to_format(self):
        self.add(self.first)
        self.text("lun", "remove", "--force", "new")
        run("mkfs.ext4", "-qF", self.small)
        write(self.first, MARGIN, read(self.small, 0, SIZE))
        self.assertEqual(signatures(self.first), {"gpt", "PMBR"})
        mkfs = subprocess.run(["mkfs.xfs", self.first], capture_output=True, text=True, check=False)
        self.assertIn("appears to contain a partition table", mkfs.stderr)

    def test_the_data_of_a_former_lun(self):
        for at in MARGIN + 1024, MARGIN + SIZE - 1024:
            self.add(self.first, "--erase")
            self.host_does("new", "fill", (at - MARGIN) // 512, 512, 5)
            self.text("lun", "remove", "--force", "new")
            write(self.first, 0, bytes(MARGIN))
            write(self.first, MARGIN + SIZE, bytes(MARGIN))
            self.assertIn("contains data", self.refused(1, "refused", "lun", "add", "kvm", "other", f"path={self.first}"))
            self.assertIn("contains data", self.holdfast("storage", "replace", "--dry-run", f"second={self.first}").err)

    def test_a_drive_with_data(self):
        write(self.first, 5 * M, b"no sample is taken here")
        run("mkfs.ext4", "-qF", self.other)
        for path, what in (self.first, "of an unknown kind"), (self.other, r"\(ext4\)"):
            for force in [], ["--force"]:
                self.assertRegex(self.refused(1, "refused", "lun", "add", "kvm", "new", f"path={path}", *force),
                                 f"(?s)contains data {what}.*--erase.*--keep-data")
        self.refused(2, "bad_argument", "lun", "add", "kvm", "new", f"path={self.other}", "--erase", "--keep-data")
        self.refused(2, "bad_argument", "lun", "add", "kvm", "new", f"path={self.other}", "--erase", "readonly=on")
        self.refused(2, "bad_argument", "lun", "add", "kvm", "new", "size=1M", "--erase")
        self.assertNotEqual(self.holdfast("lun", "add", "kvm", "new", f"path={self.other}", "--erase", "size=512K").status, 0)
        with open(os.open(self.other, os.O_EXCL), "rb"):
            self.assertIn("in use", self.holdfast("lun", "add", "kvm", "new", f"path={self.other}", "--erase", "--force").err)
        self.add(self.other, "--keep-data")
        self.assertEqual((self.luns()["new"]["size"], signatures(self.other)), (64 * M, {"ext4"}))
        write(self.first, 0, b"QFI\xfb\0\0\0\3")
        write(self.first, MARGIN, b"\7" * 512)
        self.add(self.first, "--erase", name="erased", number=8)
        self.assert_label(self.first)
        self.assertEqual(self.host_reads("erased", 0), 0)

    def test_a_labelled_drive_returns(self):
        self.add(self.first)
        self.mark_ends("new", 5)
        self.text("lun", "remove", "--force", "new")
        self.assertIn("Holdfast's label", self.refused(1, "refused", "lun", "add", "kvm", "other", f"path={self.first}"))
        self.add(self.first)
        self.assertEqual(self.host_reads("new", 0), 5)
        self.text("lun", "remove", "--force", "new")
        run("wipefs", "-qaf", self.first)
        self.assertIn("is not empty", self.refused(1, "refused", "lun", "add", "kvm", "new", f"path={self.first}"))
        NUMBERS["other"] = 8
        added = self.holdfast("lun", "add", "kvm/8", "other", f"path={self.first}", "--erase")
        self.assertEqual((added.status, "not served" in added.out + added.err), (0, False), added)
        self.assertEqual([self.host_reads("other", at) for at in (0, SIZE - 512)], [0, 0])

    def test_data_in_the_last_margin(self):
        write(self.first, 61 * M, b"no sample is taken here")
        self.assertIn("of an unknown kind", self.refused(1, "refused", "lun", "add", "kvm", "new", f"path={self.first}"))

    def test_an_interrupted_labelling(self):
        """The first header is written last, and the configuration after it."""
        for path in self.first, self.other:
            write_fixture(path)
        write(self.other, 512, bytes(512))
        self.assertIn("--erase", self.refused(1, "refused", "lun", "add", "kvm", "new", f"path={self.other}"))
        self.add(self.first)
        self.assertEqual(self.luns()["new"]["size"], SIZE)

    def test_a_damaged_or_later_label(self):
        write_fixture(self.first)
        header = bytearray(read(self.first, 512, 92))
        header[41] += 8  # FirstUsableLBA, by 1 MiB
        write(self.first, 512, header)
        self.assertIn("contains data", self.refused(1, "refused", "lun", "add", "kvm", "new", f"path={self.first}"))
        header[62], header[16:20] = 2, bytes(4)
        header[16:20] = zlib.crc32(header).to_bytes(4, "little")
        write(self.first, 512, header)
        self.assertIn("label of a later version", self.holdfast("lun", "add", "kvm", "new", f"path={self.first}", "data_offset=17M").err)

    def test_format_1(self):
        write_fixture(self.first)
        write(self.first, MARGIN, b"\5" * 512)
        self.add(self.first, "--keep-data")
        self.assertEqual((self.luns()["new"]["size"], self.host_reads("new", 0)), (SIZE, 5))

    def test_init(self):
        run("mkfs.ext4", "-qF", self.other)
        run("mkfs.ext4", "-qF", self.small)
        new = self.dir / "fresh"
        new.mkdir()
        line = ["init", "--platform=kvm", "--network=127.0.0.0/8", "--host=h=iqn.2026-11.com.example:h", "--user=root", "--port=1",
                f"--config={new}/holdfast.yaml", f"--state-dir={new}/state", f"--data-dir={new}/data", f"--socket={new}/control",
                f"--disk=empty={self.first}", f"--disk=old={self.other}", f"--disk=kept={self.small}", "--keep-data=kept"]
        self.assertIn("destroy that data (--erase old)", self.bare(*line).err)
        self.assertIn("both erased and kept", self.bare(*line, "--erase=kept").err)
        self.assertIn("the name of a disk", self.bare(*line, "--erase=none").err)
        planned = self.bare(*line, "--erase=old", "--dry-run").out
        self.assertEqual([signatures(path) for path in self.drives.paths[:3]], [set(), {"ext4"}, {"ext4"}])
        done = self.bare(*line, "--erase=old")
        self.assertEqual(done.status, 0, done.err)
        self.assertEqual([signatures(path) for path in self.drives.paths[:3]], [{"gpt", "PMBR"}] * 2 + [{"ext4"}])
        for text in planned, (new / "holdfast.yaml").read_text():
            self.assertEqual(re.findall(r'data_offset: "?(\w+)', text), ["16M", "16M"])


class Serving(LabelTest):
    def setUp(self):
        super().setUp()
        self.add(self.first)
        self.mark_ends("new", 5)

    def test_a_wrong_key_serves_nothing(self):
        text, head = self.config.read_text(), read(self.first, 0, MARGIN)
        for key in "write_cache: on", "data_offset: 17M":
            self.config.write_text(re.sub(r'data_offset: "?16M"?', key, text))
            check = subprocess.run([PROGRAMS / "holdfastd", "--check", "--config", self.config], capture_output=True, text=True,
                                   check=False)
            self.assertIn("data_offset does not match", check.stderr)
            self.reopen()
            self.assertEqual(self.luns()["new"]["state"], "unfit")
            self.is_refused("data_offset does not match", f"new={self.data}/new.img")
        self.assertTrue(read(self.first, 0, MARGIN) == head)

    def test_another_path_needs_the_same_layout(self):
        shutil.copyfile(self.first, self.data / "image.img")
        shutil.chown(self.data / "image.img", "daemon")
        shutil.chown(self.other, "daemon")
        for path, why in (self.data / "image.img", "no image of the whole labelled drive"), (self.other, "needs no data_offset"):
            self.text("lun", "offline", "--force", "new")
            self.text("lun", "set", "--force", "new", f"path={path}")
            self.assertIn(why, self.holdfast("lun", "online", "new").err)
            self.assertNotEqual(self.luns()["new"]["state"], "ready")

    def test_an_image_of_the_drive_is_no_new_disk(self):
        self.add(self.large_sectors, "block_size=4096", name="large", number=8)
        image = self.data / "image.img"
        for drive in self.first, self.large_sectors:
            shutil.copyfile(drive, image)
            shutil.chown(image, "daemon")
            refused = self.holdfast("lun", "add", "--force", "kvm/9", "rescued", f"path={image}")
            self.assertIn("an image of a drive with Holdfast's label", refused.err)
            self.assertNotIn("rescued", self.luns())
        self.add(image, "format=raw", name="nested", number=9)
        self.assertEqual((self.luns()["nested"]["state"], self.luns()["nested"]["size"]), ("ready", SIZE + 2 * MARGIN))

    def test_it_grows(self):
        """By one margin, so that the old backup of the label would be the disk's last sector."""
        for size, adopt in (80 * M, lambda: self.text("lun", "resize", "new")), (96 * M, self.reopen):
            os.truncate(self.dir / "drive0", size)
            run("losetup", "--set-capacity", self.first)
            adopt()
            self.assertEqual(self.luns()["new"]["size"], size - 2 * MARGIN)
            self.assertEqual(self.host_reads("new", size - 2 * MARGIN - 512), 0)
            self.assert_ends(self.first, MARGIN, 5)
            self.assert_label(self.first)
        os.truncate(self.dir / "drive0", 88 * M)
        run("losetup", "--set-capacity", self.first)
        self.reopen()
        self.assertIn("smaller than its label", self.luns()["new"]["why"])

    def test_a_wiped_label(self):
        run("wipefs", "-qaf", self.first)
        lost = {("drive_label_missing", "new", "critical")}
        soon(lambda: self.problems() == lost)
        self.text("storage", "relabel", "kvm/7")
        soon(lambda: not self.problems())
        run("sgdisk", "--zap-all", self.first)
        self.reopen()
        self.assertEqual((self.luns()["new"]["state"], self.problems()), ("unfit", lost))
        self.text("storage", "relabel", "--dry-run", "new")
        self.assertEqual(signatures(self.first), set())
        run("mkswap", "-q", self.first)
        self.assertIn("contains data (swap)", self.refused(1, "needs_force", "storage", "relabel", "new"))
        self.refused(1, "refused", "storage", "relabel", "--force", "disk")
        self.refused(1, "not_found", "storage", "relabel", "none")
        self.text("storage", "relabel", "--force", "new")
        soon(lambda: self.luns()["new"]["state"] == "ready")
        self.assertEqual(self.problems(), set())
        self.assert_label(self.first)
        self.assert_ends(self.first, MARGIN, 5)

    @contextlib.contextmanager
    def partition(self):
        """A copy of its start, which is written back. The device has no node for it."""
        copy, start = self.dir / "partition", read(self.first, M, M)
        copy.write_bytes(start)
        os.truncate(copy, 62 * M)
        yield copy
        if read(copy, 0, M) != start:
            write(self.first, M, read(copy, 0, M))

    def test_the_partition_looks_used(self):
        for prepare in lambda: None, lambda: write(self.first, M, bytes(512)), lambda: write(self.first, M + 510, bytes(2)):
            prepare()  # as version 0.9.0 and wipefs leave it
            soon(lambda: read(self.first, M + 510, 2) == b"\x55\xaa")
            with self.partition() as device:
                mkfs = subprocess.run(["mkfs.xfs", device], capture_output=True, text=True, check=False)
            self.assertIn("appears to contain a partition table", mkfs.stderr)
            self.assertEqual(self.problems(), set())
        self.assert_ends(self.first, MARGIN, 5)

    def test_a_formatted_partition(self):
        for tool in ["mkfs.ext4", "-qF"], ["mkswap", "-q"], ["xfs_io", "-c", "pwrite -q 64k 4k"]:  # btrfs has its superblock there
            self.text("lun", "offline", "--force", "new")
            with self.partition() as device:
                run(*tool, device)
            self.text("lun", "online", "new")
            self.assertEqual((self.luns()["new"]["state"], self.problems()), ("ready", {("drive_formatted", "new", "critical")}))
            self.refused(1, "needs_force", "storage", "relabel", "new")
            self.text("storage", "relabel", "--force", "new")
            soon(lambda: not self.problems())

    def test_every_argument_of_relabel(self):
        self.enterContext(mock.patch.dict(VALID, LUN="kvm/7"))
        self.sweep(*next(command for command in self.commands() if command[0] == "storage relabel"))

    def test_no_label_for_what_may_be_other_data(self):
        run("sgdisk", "--zap-all", self.first)
        run("sgdisk", "--clear", self.first)
        self.assertIn("contains data (gpt)", self.refused(1, "needs_force", "storage", "relabel", "new"))
        self.text("lun", "offline", "--force", "new")
        self.text("lun", "set", "--force", "new", f"path={self.other}")
        self.assertIn("is not known as the device", self.refused(1, "needs_force", "storage", "relabel", "new"))

    def roll_back(self, snapshot):
        self.text("lun", "offline", "--force", "new")
        kept = self.json("snapshot", "rollback", "--force", snapshot)
        self.assertIn("before-rollback", json.dumps(kept))
        self.assert_label(self.first)

    def test_snapshots_and_streams(self):
        self.text("snapshot", "create", "new", "one")
        self.mark_ends("new", 7)
        self.text("snapshot", "send", "new@one", self.dir / "stream")
        self.text("snapshot", "receive", self.dir / "copy.img", self.dir / "stream")
        self.assert_ends(self.dir / "copy.img", 0, 5)
        self.roll_back("new@one")
        self.assert_ends(self.first, MARGIN, 5)
        [present] = self.root.rglob("before-rollback-*.img")
        self.assert_ends(present, 0, 7)

    def test_a_snapshot_by_a_command_has_the_label_too(self):
        shutil.chown(self.other, "daemon")
        self.text("lun", "set", "new", f"snapshots.create=dd if=$HOLDFAST_PATH of={self.other} bs=1M conv=fsync && echo {self.other}",
                  "snapshots.delete=true")
        self.text("snapshot", "create", "new", "one")
        self.mark_ends("new", 7)
        self.reopen()
        self.text("snapshot", "clone", "--force", "new@one", "copy")
        self.assert_ends(self.data / self.luns()["copy"]["backing_store"], 0, 5)
        self.text("snapshot", "clone", "--force", "--readonly", "new@one", "view")
        NUMBERS["view"] = self.luns()["view"]["lun"]
        self.assertEqual((self.luns()["view"]["size"], self.host_reads("view", 0)), (SIZE, 5))
        run("wipefs", "-qaf", self.other)
        self.assertIn("lacks Holdfast's label", self.holdfast("snapshot", "clone", "--force", "new@one", "bad").err)

    def test_the_backup_of_a_witness(self):
        self.add(self.other, "type=witness", name="vote", number=8)
        self.mark_ends("vote", 3)
        others = set(self.repository.glob("witness-*"))
        self.text("backup", "run", "job")
        [directory] = set(self.repository.glob("witness-*")) - others
        [image] = directory.glob("*.qcow2")
        run("qemu-img", "convert", image, self.dir / "vote.raw")
        self.assert_ends(self.dir / "vote.raw", 0, 3)


class Moving(LabelTest):
    def test_through_all_kinds_of_storage(self):
        self.mark_ends("second", 5)
        for path, offset in (self.first, MARGIN), (self.other, MARGIN), (self.small, 0), (self.first, MARGIN), (self.data / "last.img", 0):
            arguments = f"second={path}", "second=overwrite"
            self.assertEqual("served bare" in self.attempt("--dry-run", *arguments).out, path == self.small)
            self.assertEqual(self.recover(*arguments), "moved")
            self.assert_ends(path, offset, 5)
            self.assertEqual(("data_offset" in self.config.read_text(), self.luns()["second"]["size"]), (bool(offset), SIZE))
            self.assertEqual([self.host_reads("second", at) for at in (0, SIZE - 512)], [5, 6])

    def test_from_a_drive_that_has_lost_its_label(self):
        self.mark_ends("second", 5)
        self.assertEqual(self.recover(f"second={self.first}"), "moved")
        run("wipefs", "-qaf", self.first)
        self.assertEqual(self.recover(f"second={self.data}/last.img"), "moved")
        self.assert_ends(self.data / "last.img", 0, 5)

    def test_a_drive_with_data_between_the_samples(self):
        for path, at in (self.first, 5 * M), (self.other, 61 * M):
            write(path, at, b"no sample is taken here")
            self.is_refused("contains data of an unknown kind", f"second={path}")

    def interrupt(self):
        """The disk loses its end after a backup, so the move stops at its question."""
        self.mark_ends("second", 5)
        self.text("backup", "run", "job")
        self.text("lun", "offline", "--force", "second")
        os.truncate(self.data / "second.img", M)
        move = f"second={self.first}"
        self.assertIn("--accept-data-loss", self.attempt("--plan", self.plan(move)["id"], move).err)

    def test_a_backup_fills_the_copy(self):
        self.interrupt()
        self.assertEqual(self.attempt("--accept-data-loss").status, 0)
        self.assert_ends(self.first, MARGIN, 5)
        self.assert_label(self.first)

    def test_a_cancelled_move_leaves_no_key(self):
        self.interrupt()
        run("wipefs", "-qaf", self.first)
        self.assertIn("was overwritten while", self.attempt("--accept-data-loss").err)
        os.truncate(self.data / "second.img", SIZE)
        self.text("lun", "online", "--force", "second")
        self.assertNotIn("data_offset", self.config.read_text())

    def test_a_restore_to_a_new_drive(self):
        self.mark_ends("second", 5)
        self.text("backup", "run", "job")
        self.restart_without("second.img")
        self.assertEqual(self.recover(f"second={self.first}", "--hosts-restarted"), "restored")
        self.assert_ends(self.first, MARGIN, 5)
        self.assert_label(self.first)
        self.assertEqual(self.luns()["second"]["state"], "ready")

    def test_a_clash_of_group_names_ends_with_a_move(self):
        self.assertEqual(self.recover(f"second={self.small}"), "moved")
        members = [{"pv_name": path, "vg_uuid": path, "vg_name": "system"} for path in (self.small, self.other)]
        (self.dir / "members").write_text(json.dumps({"report": [{"pv": members}]}))
        (self.dir / "pvs").write_text(PVS % (self.dir / "members"))
        (self.dir / "pvs").chmod(0o755)
        run("mount", "--bind", self.dir / "pvs", "/sbin/pvs")
        self.addCleanup(run, "umount", "/sbin/pvs")
        self.assertEqual(self.problems(), set())
        self.assertIn("LUN second: a volume group", self.text("storage", "protect", "--names-only"))
        self.assertEqual(self.problems(), {("drive_group_clash", "second", "critical")})
        self.assertEqual(self.recover(f"second={self.first}"), "moved")
        self.assertEqual(self.problems(), set())
        self.assertEqual(self.json("storage", "protect", "--names-only"), {"devices": []})
        self.assertIn("is protected", self.text("storage", "protect"))


class Recovering(LabelTest):
    def setUp(self):
        super().setUp()
        self.mark_ends("second", 5)
        self.assertEqual(self.recover(f"second={self.first}"), "moved")
        self.text("backup", "run", "job")
        self.mark_ends("second", 7)
        self.await_copy(lambda copy: "16M" in copy["text"] and "cloning" not in copy["text"])
        self.lose()
        self.line = lambda *arguments: RecoverTest.line(self, *arguments)

    def recovers(self, fate, path, offset, value, *arguments):
        self.assertEqual(RecoverTest.recover(self, self.data, "--hosts-restarted", *arguments).split()[1], fate)
        self.assert_ends(path, offset, value)
        self.assertEqual([self.host_reads("second", at) for at in (0, SIZE - 512)], [value, value + 1])

    def test_the_drive_survives(self):
        self.recovers("surviving", self.first, MARGIN, 7)

    def test_to_another_drive(self):
        self.recovers("restored", self.other, MARGIN, 5, f"second={self.other}", "second=overwrite")
        self.assert_label(self.other)

    def test_to_a_small_drive(self):
        self.recovers("restored", self.small, 0, 5, f"second={self.small}", "second=overwrite")

    def test_to_a_file(self):
        self.recovers("restored", self.data / "new.img", 0, 5, f"second={self.data}/new.img")


if __name__ == "__main__":
    main()
