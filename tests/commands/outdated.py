# SPDX-License-Identifier: Apache-2.0
"""Writes through a device that is older than its disk's data (target/serve/manage/outdated.h). cluster/outdated.sh has a real Linux."""
import os
import pathlib
import re
import shutil
import struct
import subprocess

import nexus
from cluster_fixture import ClusterTest, read
from command import HANG_S, IQN, ISCSI_PORT, TARGET, CommandTest, main, soon
from recover_fixture import state_crc
from service import STORED

A, B, WINDOWS = f"{IQN}:a", f"{IQN}:b", "iqn.1991-05.com.microsoft:hv"
READY, READ, CAPACITY, REPORT_LUNS = "00", "28000000000000000100", "25000000000000000000", "a00000000000000010000000"
PROTECTED, NOP_IN = "7/27/00", 0x20
DOCTOR_ISID, OPEN_ISCSI, IPXE = int.from_bytes(b"HD", "big"), 0x00023d000001, 0x400027230000
READ_KEYS = "5e000000000000200000"


def standard(length):
    return f"120000{length:04x}00"


def vpd(length, *pages):
    return [f"1201{page:02x}{length:04x}00" for page in pages]


# What initiators send, without their repetitions.
RESCAN = [*vpd(4, 0x00, 0x80, 0x83, 0xb0), READY, CAPACITY]
LINUX = [standard(36), standard(96), *RESCAN]
OLD_LINUX = [standard(36), standard(96), *vpd(255, 0x00, 0x80, 0x83), READY, CAPACITY, *vpd(64, 0xb0)]
QEMU = [READY, standard(64), CAPACITY, *vpd(64, 0x00, 0x83, 0xb0)]
BUS_SCAN = [REPORT_LUNS, standard(36), *vpd(255, 0x00, 0x80, 0x83)]
CLASS_DRIVER = [*BUS_SCAN, CAPACITY, READ, *vpd(255, 0xb0)]
SG_INQ = [standard(36), standard(96), *vpd(252, 0x00, 0x80)]
LONG_TARGET_NAME = [standard(36), standard(96), *vpd(4, 0x00, 0x83), *vpd(252, 0x83), *vpd(4, 0xb0)]
SCSI_ID = [standard(254), *vpd(254, 0x00, 0x83)]
LSHW = [standard(36), standard(96), *vpd(255, 0x80)]
SG_PERSIST = [standard(36), READ_KEYS]
SG_MODES = [standard(36), "5a003f00000000100000"]
PATCHED_RESCAN = [standard(96), *RESCAN]


class Path:
    """A session, which first sends these commands to LUN 0."""

    def __init__(self, test, initiator=A, commands=(), isid=1, address="127.0.0.1"):
        nexus.address = address
        self.session = nexus.Session(int(ISCSI_PORT), TARGET, initiator, isid)
        test.addCleanup(self.drop)
        self.sends(commands)

    def drop(self):
        self.session.s.close()

    def ask(self, cdb, lun=0):
        while (answer := nexus.ask(self.session, lun, cdb, True)).startswith("6/"):
            pass
        return answer

    def sends(self, commands, lun=0):
        for cdb in commands:
            self.ask(cdb, lun)
        return self

    def change(self, cdb, data, lun=0):
        """Returns "" or the sense code."""
        while True:
            self.session.send(lun, cdb, data)
            if not (answer := nexus.read_answer(self.session)).startswith("6/"):
                return answer

    def write(self, lun=0):
        return self.change(*nexus.COMMANDS["fill"](0, 512, 7), lun)


class OutdatedTest(CommandTest):
    def configuration(self):
        return super().configuration().replace("hosts: [a]", f'hosts: [a, b]\n    initiators: ["{WINDOWS}*"]').replace(
            "reactors: 1", "reactors: 2") + f"      - {{lun: 1, name: second, path: {self.dir}/second.img, size: 1M}}\n"

    def setUp(self):
        super().setUp()
        self.text("snapshot", "create", "disk", "old")
        self.attached = {A}

    def mounted(self, initiator=A, isid=1):
        self.attached.add(initiator)
        path = Path(self, initiator, LINUX, isid)
        self.assertEqual(path.write(), "")
        return path

    def roll_back(self):
        return self.holdfast("snapshot", "rollback", "--force", "--online", "--no-snapshot", "disk@old")

    def problems(self):
        return {p["subject"].rpartition(":")[2]: p["level"].lower() for p in self.request(cmd="problem list")["problems"]
                if p["kind"] == "host_outdated"}

    def records(self, kind="outdated"):
        return list(self.dir.glob(f"state/lu-*.{kind}"))

    def stop(self):
        process, self.daemon.process = self.daemon.process, None
        process.terminate()
        self.assertEqual(process.wait(HANG_S), 0)

    def crash(self):
        """The daemon stores its table of hosts in the background."""
        table = self.dir / "state/host-luns"
        soon(lambda: table.exists() and all(f"{host} attached 0=" in table.read_text() for host in self.attached))
        self.end_daemon()
        self.start_daemon()


class ReplacedData(OutdatedTest):
    def test_no_command_changes_the_data(self):
        path = self.mounted()
        self.assertEqual(path.write(lun=1), "")
        self.assertIn("iscsiadm -m session --rescan", self.roll_back().err)
        self.assertIn("has not replaced a device for LUN 0", self.holdfast("problem", "list").out)
        self.assertEqual((path.ask(READ), self.problems()), ("00" * 512, {"a": "warning"}))
        self.assertIn("uses a device for LUN 0", self.holdfast("problem", "list").out)
        naa = {name: bytes.fromhex(lun["naa"]) for name, lun in self.luns().items()}
        ends = b"".join(struct.pack(">B3xBBxB16s8x", 0xe4, 1, 3, 16, naa[name])[:29] + b"\0\2\0" for name in ("second", "disk"))
        copy = struct.pack(">BBH4xI4x", 0, 0x18, 64, 28) + ends + struct.pack(">BxHHH2xHQQ", 2, 24, 0, 1, 1, 0, 0)
        for name, cdb, data, lun in (
                ("WRITE(6)", "0a0000000100", b"x" * 512, 0), ("WRITE AND VERIFY", "2e000000000000000100", b"x" * 512, 0),
                ("WRITE SAME", "41000000000000000100", b"x" * 512, 0), ("ORWRITE", f"8b{1:026x}0000", b"x" * 512, 0),
                ("COMPARE AND WRITE", f"89{1:026x}0000", bytes(512) + b"x" * 512, 0),
                ("UNMAP", "42000000000000001800", struct.pack(">HH4xQI4x", 22, 16, 0, 8), 0),
                ("EXTENDED COPY to its source", f"83{len(copy):026x}0000", copy, 1)):
            with self.subTest(name):
                self.assertRegex(path.change(bytes.fromhex(cdb), data, lun), "^[7a]/")
        self.assertEqual((path.write(), self.problems()), (PROTECTED, {"a": "critical"}))
        self.assertEqual((self.dir / "disk.img").read_bytes(), bytes(1 << 20))
        self.assertEqual(path.change(*nexus.COMMANDS["register"]("1")) + path.change(*nexus.COMMANDS["reserve"]("1", 5)), "")
        self.assertEqual(path.write(lun=1), "")
        self.assertEqual(path.sends(LINUX).change(bytes.fromhex(f"83{len(copy):026x}0000"), copy, 1), "")
        self.assertEqual((path.ask(READ), self.problems()), ("07" * 512, {}))

    def test_only_a_new_device_may_write(self):
        path = self.mounted()
        self.roll_back()
        for commands in RESCAN, SG_INQ, SG_INQ + RESCAN, SCSI_ID + RESCAN, [standard(36), *RESCAN], BUS_SCAN, CLASS_DRIVER:
            self.assertEqual(path.sends(commands).write(), PROTECTED, commands)
        for commands in [], RESCAN, SG_INQ + RESCAN, SCSI_ID + RESCAN, BUS_SCAN, [READY, READ, *QEMU]:
            self.assertEqual(Path(self, A, commands).write(), PROTECTED, commands)
        self.assertEqual(Path(self, A, LINUX, DOCTOR_ISID).write(), "")
        self.assertEqual(Path(self).write(), PROTECTED)
        for commands in LINUX, OLD_LINUX, LONG_TARGET_NAME, QEMU, CLASS_DRIVER:
            self.assertEqual(Path(self, A, commands).write(), "", commands)
            path = Path(self)
            self.assertEqual(path.write(), "", commands)
            self.roll_back()
        for commands in LINUX, OLD_LINUX, LONG_TARGET_NAME:
            self.assertEqual((path.write(), path.sends(commands).write()), (PROTECTED, ""))
            self.roll_back()

    def test_no_tool_looks_like_a_driver(self):
        self.mounted(isid=OPEN_ISCSI)
        self.roll_back()
        for isid, tools in (OPEN_ISCSI, [SG_MODES, [standard(36)], BUS_SCAN]), (1, []):
            for tool in SG_INQ, SCSI_ID, SG_PERSIST, [standard(96)], *tools:
                for rescan in RESCAN, PATCHED_RESCAN if len(tool) > 1 else RESCAN:
                    self.assertEqual(Path(self, A, tool + rescan, isid).write(), PROTECTED, (isid, tool))
        for before in [], [READ]:
            self.assertEqual(Path(self, A, before + LSHW + RESCAN, OPEN_ISCSI).write(), PROTECTED)
        Path(self, A, LINUX)
        self.assertEqual(Path(self, A, LINUX, OPEN_ISCSI).write(), "")

    def test_a_host_boots_from_the_disk(self):
        self.mounted().drop()
        self.roll_back()
        firmware = Path(self, A, [READY, CAPACITY, READ], IPXE)
        self.assertEqual((firmware.write(), self.problems()), ("", {}))
        self.assertEqual(Path(self).write(), PROTECTED)
        self.assertEqual(Path(self, A, LINUX).write(), "")

    def test_a_path_without_a_session_stays_outdated(self):
        self.mounted(isid=2).drop()
        self.mounted()
        self.roll_back()
        self.crash()
        self.assertEqual(Path(self, A, LINUX).write(), "")
        self.assertEqual(Path(self, isid=3).write(), "")  # libiscsi reconnects with a new ISID
        self.assertEqual(Path(self, isid=2).write(), PROTECTED)

    def test_a_logout_renews_all_paths(self):
        for path in [self.mounted(isid=isid) for isid in (1, 2)]:
            self.roll_back()
            nexus.logout(path.session)
        soon(lambda: f"{A} detached" in (self.dir / "state/host-luns").read_text())
        first = Path(self)
        self.assertEqual(self.problems(), {})
        self.assertEqual((first.write(), Path(self, isid=2).write()), ("", ""))

    def test_an_idle_host_is_named(self):
        self.mounted()
        self.mounted(B).drop()
        self.roll_back()
        self.assertEqual(self.problems(), {"a": "warning"})
        self.crash()
        self.assertEqual(self.problems(), {})
        path = Path(self)
        self.assertEqual(self.problems(), {"a": "warning"})
        self.text("lun", "map", "--force", "disk", "a", "readonly=on")
        self.assertEqual(self.problems(), {})
        self.text("lun", "map", "--force", "disk", "a", "readonly=off")
        path.sends(LINUX)
        self.assertEqual(self.problems(), {})

    def test_the_steps_come_before_the_confirmation(self):
        self.mounted()
        self.assertRegex(self.refused(2, "bad_argument", "snapshot", "rollback", "--online", "disk@old"), "(?s)multipath -f.*--force")

    def test_a_new_path_does_not_admit_the_old_ones(self):
        old = self.mounted()
        self.roll_back()
        new = Path(self, A, LINUX, isid=2)
        self.assertEqual((old.write(), new.write(), new.write(lun=1)), (PROTECTED, PROTECTED, ""))
        soon(lambda: f"{A} 800000000001" in self.records()[0].read_text())
        self.crash()
        old, new = Path(self), Path(self, isid=2)
        self.assertEqual((old.write(), new.write()), (PROTECTED, PROTECTED))
        self.assertEqual((old.sends(LINUX).write(), new.write(), self.problems()), ("", "", {}))
        soon(lambda: not self.records())

    def test_the_path_of_a_crashed_host_is_pinged(self):
        old = self.mounted()
        self.roll_back()
        self.assertEqual(old.write(), PROTECTED)
        Path(self, A, LINUX, isid=2)
        self.assertEqual(old.session.s.recv(48)[0], NOP_IN)

    def test_a_session_without_a_device_hinders_nobody(self):
        paths = [self.mounted(isid=isid) for isid in (1, 2)]
        self.roll_back()
        self.assertEqual((paths[1].sends(LINUX).write(), self.problems()), ("", {"a": "warning"}))

    def test_only_a_host_that_has_logged_out_is_spared(self):
        reader, writer = Path(self, A, LINUX + [READ]), self.mounted(B)
        gone = self.mounted(f"{WINDOWS}1")
        nexus.logout(gone.session)
        self.roll_back()
        self.assertEqual(sorted(self.request(cmd="lun list", brief=True)["luns"][0]["outdated_hosts"]), [A, B])
        self.assertEqual([reader.write(), writer.write(), Path(self, f"{WINDOWS}1").write()], [PROTECTED, PROTECTED, ""])
        nexus.logout(writer.session)
        self.assertEqual(Path(self, B).write(), "")

    def test_a_write_over_one_path_counts_for_all(self):
        self.mounted()
        idle = Path(self, A, LINUX, isid=2)
        self.roll_back()
        self.assertEqual(idle.write(), PROTECTED)

    def test_a_host_restarts_while_the_disk_waits(self):
        self.mounted()
        stale = self.mounted(B)
        self.text("lun", "offline", "disk")
        self.assertIn("An administrator took disk offline", self.holdfast("status").out)
        self.assertIn("every host has detached it", self.text("snapshot", "rollback", "--force", "disk@old"))
        self.assertIn("Disk disk waits offline after a restore or rollback", self.holdfast("status").out)
        self.crash()
        self.assertIn("Disk disk waits offline after a restore or rollback", self.holdfast("status").out)
        restarted, stale = Path(self, A, LINUX), Path(self, B, RESCAN)
        self.text("lun", "online", "disk")
        self.assertEqual((restarted.write(), stale.write(), self.records("replaced")), ("", PROTECTED, []))
        self.roll_back()
        self.assertEqual(restarted.write(), PROTECTED)

    def test_only_a_new_device_of_an_offline_lun_has_no_size(self):
        old = self.mounted()
        self.text("lun", "offline", "disk")
        new = Path(self, B, LINUX)
        for path, size in (old, "000007ff00000200"), (Path(self, A, RESCAN, 2), "000007ff00000200"), (new, "2/04/03"):
            self.assertEqual(path.sends(RESCAN).ask(CAPACITY), size)
        self.assertEqual(old.ask("9e100000000000000000000000200000")[28:30], "c0")  # it is still thin
        self.assertEqual(old.change(bytes.fromhex("42000000000000001800"), struct.pack(">HH4xQI4x", 22, 16, 0, 8)), "2/04/03")

    def test_windows_has_one_device_for_all_paths(self):
        paths = [self.mounted(f"{WINDOWS}1", isid) for isid in (1, 2)]
        self.roll_back()
        self.assertEqual(paths[1].write(), PROTECTED)
        self.assertEqual((Path(self, f"{WINDOWS}1", CLASS_DRIVER, 3).write(), paths[1].write()), ("", ""))

    def test_windows(self):
        first = self.mounted(f"{WINDOWS}1")
        self.roll_back()
        self.assertEqual(first.write(), PROTECTED)
        self.assertEqual(first.change(*nexus.COMMANDS["register"]("0x734d")) + first.write(), "")
        first.change(*nexus.COMMANDS["register"]("0"))
        renamed = self.mounted(B)
        second, linux = self.mounted(f"{WINDOWS}2"), self.mounted()
        self.roll_back()
        self.assertEqual([path.write() for path in (first, second, linux)], ["", "", PROTECTED])
        for path, key, outcome in (linux, "1", PROTECTED), (renamed, "0x1734d", ""):
            self.assertEqual(path.change(*nexus.COMMANDS["register"](key)) + path.write(), outcome)
        self.roll_back()
        self.assertEqual(list(self.problems()), ["a"])

    def test_another_vm_of_the_host_is_not_named(self):
        neighbour, vm = (Path(self, A, isid=0x80 << 40 | number << 16) for number in (1, 2))
        self.assertEqual((neighbour.sends(QEMU, 1).write(1), vm.sends(QEMU).write()), ("", ""))
        nexus.logout(vm.session)
        self.roll_back()
        self.assertEqual((Path(self, A, QEMU, 0x80 << 40 | 3 << 16).write(), self.problems()), ("", {}))

    def test_it_lasts_until_the_host_is_admitted(self):
        path, other = self.mounted(), self.mounted(B)
        self.roll_back()
        self.text("upgrade")
        self.assertEqual(path.write(), PROTECTED)
        self.crash()
        path, other = Path(self), Path(self, B)
        self.assertEqual(sorted(self.request(cmd="lun list", brief=True)["luns"][0]["outdated_hosts"]), [A, B])
        self.assertEqual((path.write(), self.json("host", "admit", "a")["admitted"]), (PROTECTED, [A]))
        self.assertEqual((self.problems(), path.write(), other.write()), ({"b": "warning"}, "", PROTECTED))
        self.crash()
        self.assertEqual((Path(self).write(), Path(self, B).write()), ("", PROTECTED))
        self.assertEqual((self.json("host", "admit", "--all")["admitted"], self.records()), ([B], []))

    def test_an_admission_while_the_lun_is_offline(self):
        path, other = self.mounted(), self.mounted(B)
        self.text("lun", "offline", "second")
        self.text("lun", "offline", "disk")
        self.assertEqual(self.json("host", "admit", "--all")["offline_luns"], [])
        self.text("snapshot", "rollback", "--force", "disk@old")
        self.assertEqual(self.json("host", "admit", "b")["offline_luns"], ["disk"])
        self.text("snapshot", "rollback", "--force", "--no-snapshot", "disk@old")
        self.assertEqual(self.text("host", "admit", "a"), "LUN disk is offline. The admission applies when it comes online.\n")
        self.assertEqual(self.records("admitted")[0].read_text(), f"holdfast outdated 1\n{A}\nend\n")
        self.text("lun", "online", "disk")
        self.assertEqual((path.write(), other.write(), self.records("admitted")), ("", PROTECTED, []))
        self.text("lun", "offline", "disk")
        self.text("host", "admit", "b")
        self.text("lun", "online", "disk")
        self.assertEqual(other.write(), "")

    def test_only_a_known_initiator_is_admitted(self):
        self.assertIn("that has logged in", self.refused(1, "not_found", "host", "admit", f"{WINDOWS}1"))
        self.mounted(f"{WINDOWS}1").drop()
        self.text("initiator", "allow", "kvm", f"{A}-new")
        for name in f"{WINDOWS}1".upper(), B, f"{A}-new":
            self.text("host", "admit", name)

    def test_a_host_reports_that_it_has_no_device(self):
        path, other = self.mounted(), self.mounted(B)
        self.roll_back()
        forget = {"cmd": "initiator forget", "target": TARGET, "initiator": A}
        self.text("target", "add", f"{IQN}:other", "hosts=a")
        self.assertEqual(self.request(**forget | {"target": f"{IQN}:other"}, luns=[0], force=True)["outdated"], [])
        self.assertEqual(self.request(**forget, force=True)["outdated"], [0])
        self.assertEqual([self.request(**forget, luns=[lun], force=True)["count"] for lun in (1, 0, 0)], [0, 1, 0])
        self.assertEqual((path.write(), other.write()), ("", PROTECTED))

    def test_the_problem_shows_all_that_an_admission_covers(self):
        self.text("snapshot", "create", "second", "old")
        path = self.mounted()
        self.assertEqual(path.write(lun=1), "")
        self.roll_back()
        self.assertEqual(path.write(), PROTECTED)
        self.assertRegex(self.holdfast("problem", "list").out, r"its writes were refused\n.* had unmounted the disk before .* all disks")
        self.text("snapshot", "rollback", "--force", "--online", "second@old")
        path.ask(READY, lun=1)
        self.assertIn("its writes were refused; its device for second is outdated, too", self.holdfast("problem", "list").out)

    def test_restores(self):
        self.text("backup", "add", "job", "luns=disk", f"to={self.dir}/backups", "manual=on")
        self.text("backup", "run", "job")
        path = self.mounted()
        self.text("backup", "restore", "--dry-run", "--force", "--online", "job", "disk")
        self.assertEqual(path.write(), "")
        self.text("backup", "restore", "--force", "--online", "job", "disk")
        self.assertEqual((path.write(), path.sends(LINUX).write()), (PROTECTED, ""))
        self.text("lun", "offline", "disk")
        (self.dir / "disk.img").unlink()
        self.text("backup", "restore", "--force", "--online", "job", "disk")
        self.assertEqual(path.write(), PROTECTED)

    def test_a_restore_under_a_new_name_replaces_nothing(self):
        """After a restart, the daemon cannot know which devices a host has."""
        self.text("backup", "add", "job", "luns=disk", f"to={self.dir}/backups", "manual=on")
        self.text("backup", "run", "job")
        self.mounted()
        self.crash()
        path = Path(self)
        self.assertEqual(path.write(), "")
        self.text("backup", "restore", "--force", "job", "disk", "copy")
        self.assertEqual(self.problems(), {})
        self.text("snapshot", "create", "copy", "old")
        self.text("snapshot", "rollback", "--force", "--online", "copy@old")
        self.assertEqual(self.problems(), {"a": "warning"})

    def test_a_copy_that_returns_with_its_identity_replaces_its_data(self):
        self.text("backup", "add", "job", "luns=disk", f"to={self.dir}/backups", "manual=on")
        self.text("backup", "run", "job")
        self.text("backup", "restore", "--force", "job", "disk", "copy")
        self.text("backup", "set", "job", "luns=copy")
        self.text("backup", "run", "job")
        self.text("backup", "remove", "job")
        self.mounted()
        self.crash()
        self.assertEqual(Path(self).write(), "")
        uuid, restore = self.luns()["copy"]["uuid"], ("backup", "restore", "--force", self.dir / "backups")
        self.refused(1, "exists", *restore, "disk", "twin", f"uuid={self.luns()['disk']['uuid']}")
        for words in ("copy",), ("disk", "copy", f"uuid={uuid}", "--target", "kvm/2"):
            self.text("lun", "offline", "--force", "copy")
            self.text("lun", "delete", "--force", "copy")
            self.text(*restore, *words)
            self.assertEqual(self.problems(), {"a": "warning"}, words)

    def test_a_replaced_file_after_a_crash(self):
        disk, copy = self.dir / "disk.img", self.dir / "copy.img"
        self.mounted()
        self.crash()
        for make_copy in shutil.copy2, shutil.copyfile:  # with the mark, and without
            self.assertEqual(Path(self).write(), "")
            make_copy(disk, copy)
            self.end_daemon()
            copy.replace(disk)
            self.start_daemon()
            self.assertEqual(Path(self).write(), PROTECTED)
            self.text("host", "admit", "a")

    def test_the_same_file_after_a_remount(self):
        """Some file systems renumber their inodes, and a new kernel may tell the time of birth."""
        disk = self.dir / "disk.img"
        self.mounted()
        self.crash()
        for line in r"file 1 \2", r"file \1 0":
            self.end_daemon()
            mark = re.sub(r"file (\d+) (\d+)", line, os.getxattr(disk, "user.holdfast").decode().partition("\ncrc ")[0] + "\n").encode()
            os.setxattr(disk, "user.holdfast", mark + b"crc %08x\n" % state_crc(mark))
            self.start_daemon()
            self.assertEqual(Path(self).write(), "", line)

    def test_a_disk_that_moves_with_its_state(self):
        """As in the conversion to a pair."""
        self.mounted()
        self.crash()
        self.end_daemon()
        pathlib.Path(shutil.copy2(self.dir / "disk.img", self.dir / "copy.img")).replace(self.dir / "disk.img")
        (self.dir / "state").rename(self.dir / "volume")
        self.config.write_text(self.config.read_text().replace(f"{self.dir}/state", f"{self.dir}/volume"))
        self.start_daemon()
        self.assertEqual(Path(self).write(), "")

    def test_nothing_is_replaced_unrecorded(self):
        path = self.mounted()
        (self.dir / f"state/lu-{self.luns()['disk']['uuid'].replace('-', '')}.replaced/in-the-way").mkdir(parents=True)
        self.assertIn("cannot record the replacement", self.roll_back().err)
        path.drop()
        self.assertEqual((self.dir / "disk.img").read_bytes()[0], 7)

    def test_the_stored_format(self):
        self.mounted()
        self.mounted(B)
        record = self.dir / f"state/lu-{self.luns()['disk']['uuid'].replace('-', '')}.outdated"
        whole = pathlib.Path("tests/commands/outdated-1.txt").read_text()
        for text, outcomes in (whole, [PROTECTED, "", PROTECTED]), (whole.partition("end")[0], [PROTECTED] * 3):
            record.write_text(text)
            self.crash()
            self.assertEqual([Path(self).write(), Path(self, B).write(), Path(self, B, isid=2).write()], outcomes)


class ClosedFiles(OutdatedTest):
    """What other programs do to the file of a LUN that was closed cleanly."""

    def setUp(self):
        super().setUp()
        self.disk = self.dir / "disk.img"
        self.mounted()
        self.shell("cp -a disk.img older.img")

    def shell(self, command):
        subprocess.run(command, shell=True, cwd=self.dir, check=True)

    def write_after(self, command):
        self.assertEqual(Path(self, A, LINUX).write(), "")
        soon(lambda: f"{A} attached 0=" in (self.dir / "state/host-luns").read_text())
        self.stop()
        self.shell(command)
        self.start_daemon()
        self.assertEqual(self.records("successor"), [])
        return Path(self).write()

    def test_the_same_data(self):
        for command in ("true", "cp -a disk.img new && mv new disk.img", "cp -p disk.img new && mv new disk.img",
                        "tar -cf archive disk.img && rm disk.img && tar -xf archive", "truncate -s +1M disk.img"):
            with self.subTest(command):
                self.assertEqual(self.write_after(command), "")

    def test_other_data(self):
        for command in ("qemu-img convert -n older.img disk.img", "cp -a older.img disk.img", "cp -a older.img new && mv new disk.img",
                        "cp disk.img new && mv new disk.img", "touch -r disk.img new && truncate -s 2M new && mv new disk.img",
                        "cp -a older.img new && truncate -s 3M new && touch -d 2020-01-01 new && mv new disk.img",
                        "cp -a older.img new && truncate -s 4M new && mv new disk.img", "truncate -s 2M disk.img"):
            with self.subTest(command):
                self.assertEqual(self.write_after(command), PROTECTED)

    def test_the_lun_is_shrunk(self):
        self.text("lun", "offline", "disk")
        self.shell("truncate -s 512K disk.img")
        self.text("lun", "resize", "--force", "disk", "512K")
        self.text("lun", "online", "disk")
        self.assertEqual(Path(self).write(), "")

    def test_an_offline_lun_keeps_its_note_over_a_restart(self):
        self.text("lun", "offline", "disk")
        self.crash()
        self.shell("qemu-img convert -n older.img disk.img")
        self.text("lun", "online", "disk")
        self.assertEqual(Path(self).write(), PROTECTED)

    def test_an_admission_covers_a_change_that_is_not_found_yet(self):
        self.text("lun", "offline", "disk")
        self.shell("touch -d 2001-01-01 disk.img")
        self.assertEqual(self.json("host", "admit", "a")["offline_luns"], ["disk"])
        self.disk.chmod(0o640)
        self.text("lun", "online", "disk")
        self.assertEqual(Path(self).write(), "")

    def test_an_admission_covers_no_later_change(self):
        self.text("lun", "offline", "disk")
        self.shell("touch -d 2001-01-01 disk.img")
        self.text("host", "admit", "a")
        self.shell("cp older.img disk.img")
        self.text("host", "admit", "b")
        self.text("lun", "online", "disk")
        self.assertEqual(Path(self).write(), PROTECTED)

    def test_a_failed_opening_hides_no_change(self):
        state = f"state/lu-{self.luns()['disk']['uuid'].replace('-', '')}.state"
        soon(lambda: f"{A} attached 0=" in (self.dir / "state/host-luns").read_text())
        for command, is_ready in ((f"cp older.img disk.img && mv {state} away && mkdir {state}", False),
                                  (f"rmdir {state} && mv away {state}", True)):
            self.stop()
            self.shell(command)
            self.start_daemon()
            self.assertEqual(self.luns()["disk"]["state"] == "ready", is_ready)
        self.assertEqual(Path(self).write(), PROTECTED)

    def test_a_change_within_the_same_second(self):
        self.text("lun", "offline", "disk")
        seconds, nanoseconds = divmod(self.disk.stat().st_mtime_ns, 10**9)
        os.utime(self.disk, ns=(0, seconds * 10**9 + (nanoseconds + 1111) % 10**9))
        self.text("lun", "online", "disk")
        self.assertEqual(Path(self).write(), PROTECTED)

    def test_no_note_outlasts_a_write(self):
        self.assertEqual(self.write_after("cp -a disk.img closed.img"), "")
        self.crash()
        self.assertEqual(Path(self).write(), "")
        self.end_daemon()
        self.shell("mv closed.img disk.img")
        self.start_daemon()
        self.assertEqual(Path(self).write(), PROTECTED)

    def test_a_move_replaces_nothing(self):
        (self.dir / "new").mkdir()
        for name, close in ("live", ()), ("offline", ("offline",)):
            for word in close:
                self.text("lun", word, "disk")
            move = "storage", "replace", f"disk={self.dir}/new/{name}.img"
            self.text(*move, "--plan", self.json(*move, "--dry-run")["id"])
            self.text("lun", "online", "disk")
            self.assertEqual(Path(self).write(), "", name)

    def test_the_stored_note(self):
        note = self.dir / f"state/lu-{self.luns()['disk']['uuid'].replace('-', '')}.successor"
        copy = ("cp -p disk.img new && mv new disk.img && touch -d @1799000000.123456789 disk.img"
                f" && cp {STORED.resolve()}/format-1.closed {note}")
        self.assertEqual(self.write_after(copy), "")
        self.assertEqual(self.write_after(f"{copy} && truncate -s -1 {note}"), PROTECTED)


class ChangedNumbers(OutdatedTest):
    def swap_numbers(self):
        self.config.write_text(self.config.read_text().replace("lun: 0", "lun: X").replace("lun: 1", "lun: 0").replace("lun: X", "lun: 1"))
        self.crash()

    def test_a_refused_write_to_either_disk_is_critical(self):
        self.mounted()
        self.swap_numbers()
        for lun in 0, 1:
            path = Path(self, A, RESCAN).sends([READ]).sends([READ], 1)
            self.assertEqual((path.write(lun), self.problems()), (PROTECTED, {"a": "critical"}))
            self.crash()

    def test_a_write_reaches_no_other_disk(self):
        self.mounted()
        self.swap_numbers()
        for _ in range(2):
            path = Path(self, A, RESCAN)
            self.assertEqual((path.write(), path.write(lun=1), self.problems()), (PROTECTED, PROTECTED, {"a": "critical"}))
            self.assertEqual(path.change(*nexus.COMMANDS["reserve6"]()), PROTECTED)
            self.text("upgrade")
            self.assertEqual(path.write(), PROTECTED)
            self.crash()
        self.assertEqual((self.dir / "second.img").read_bytes(), bytes(1 << 20))
        self.swap_numbers()
        self.assertEqual(Path(self).write(), "")

    def test_new_devices_and_the_admission(self):
        self.mounted()
        self.swap_numbers()
        old = Path(self)
        self.assertEqual(self.problems(), {"a": "warning"})
        old.sends([READY])
        self.assertEqual((Path(self, A, LINUX, isid=2).write(), old.write()), ("", PROTECTED))
        self.assertEqual((old.sends(LINUX).write(), old.write(lun=1)), ("", PROTECTED))
        self.assertEqual(self.json("host", "admit", "a")["admitted"], [A])
        self.assertEqual((self.problems(), old.write(lun=1), Path(self).write()), ({}, "", ""))


class Gateways(ClusterTest):
    def path(self, gateway, commands=()):
        return Path(self, A, commands, address=gateway.address)

    def problems(self, gateway):
        return [p["level"] for p in gateway.request(cmd="problem list")["problems"] if p["kind"] == "host_outdated"]

    def list_of(self, gateway):
        return "".join(read(file) for file in self.ceph.glob(f"*.outdated.{gateway.name}"))

    def mount(self):
        """Returns the host's paths by gateway."""
        self.owner.text("snapshot", "create", "disk", "old")
        paths = {gateway: self.path(gateway, LINUX) for gateway in self.gateways}
        self.assertEqual(paths[self.owner].write(), "")
        soon(lambda: sum(f"{A} attached 0=" in read(file) for file in self.ceph.glob("*host-luns.gw?")) == 2)
        return paths

    def while_offline(self, step):
        with self.time_passing():
            self.running()[0].text("lun", "offline", "--force", "disk")
            soon(lambda: all(gateway.luns()["disk"]["state"] == "offline" for gateway in self.running()))
            step()
            self.running()[0].text("lun", "online", "disk")
            self.owner = self.owner_of("disk")
        self.standby = next(gateway for gateway in self.gateways if gateway is not self.owner)

    def roll_back(self):
        self.while_offline(lambda: self.running()[0].text("snapshot", "rollback", "--force", "--no-snapshot", "disk@old"))

    def fail_over(self):
        self.owner.kill()
        self.owner, self.standby = self.standby, self.owner
        self.pass_time_until(lambda: self.owner.luns()["disk"]["state"] == "ready")

    def copy_image(self, source, name):
        """With its metadata. The copy has another ID."""
        for file in self.ceph.glob(f"image.{source}*"):
            shutil.copyfile(file, self.ceph / "copy")
            (self.ceph / "copy").rename(file.with_name(file.name.replace(f"image.{source}", f"image.{name}")))

    def switch_to(self, source, migrating=True):
        self.copy_image(source, "disk")
        (self.ceph / "image.disk@migrating").write_text("yes" if migrating else "")
        self.owner.text("cluster", "redefine", "disk")

    def rename_image(self):
        for file in self.ceph.glob("image.disk*"):
            file.rename(file.with_name(file.name.replace("image.disk", "image.renamed")))
        self.owner.text("lun", "set", "--force", "disk", "image=renamed")
        self.owner.text("cluster", "redefine", "disk")

    def move(self):
        self.owner, self.standby = self.standby_of("disk"), self.owner_of("disk")
        with self.time_passing():
            self.owner.text("cluster", "move", "--force", "disk", self.owner.name)
        soon(lambda: self.owner.luns()["disk"]["state"] == "ready")

    def test_a_new_device_counts_only_at_its_gateway(self):
        paths = self.mount()
        self.roll_back()
        soon(lambda: self.problems(self.standby) == self.problems(self.owner) == ["warning"])
        self.assertEqual([gateway.request(cmd="lun list", brief=True)["luns"][0].get("outdated_hosts")
                          for gateway in (self.owner, self.standby)], [[A], None])
        self.assertEqual((paths[self.owner].write(), self.path(self.owner, LINUX).write()), (PROTECTED, ""))
        self.fail_over()
        self.assertEqual((paths[self.owner].write(), paths[self.owner].sends(LINUX).write()), (PROTECTED, ""))
        soon(lambda: not self.list_of(self.owner))

    def test_a_standby_remembers_a_new_device(self):
        paths = self.mount()
        self.roll_back()
        paths[self.standby].sends(LINUX)
        soon(lambda: not self.list_of(self.standby))
        self.assertEqual(self.problems(self.standby), [])
        self.standby.kill()
        with self.time_passing():
            self.standby.start()
        self.fail_over()
        self.assertEqual(self.path(self.owner).write(), "")

    def test_one_admission_covers_all_gateways(self):
        paths = self.mount()
        self.roll_back()
        soon(lambda: self.problems(self.standby))
        self.assertEqual(self.standby.json("host", "admit", "a")["admitted"], [A])
        self.assertEqual((self.problems(self.standby), paths[self.owner].write()), ([], ""))
        self.roll_back()
        self.standby.stop()
        self.await_rounds()
        self.owner.text("host", "admit", "a")
        self.standby.start()
        self.move()
        self.assertEqual(self.path(self.owner).write(), "")

    def test_an_admission_while_the_lun_is_offline(self):
        def roll_back_and_admit():
            self.owner.text("snapshot", "rollback", "--force", "disk@old")
            self.assertEqual(self.standby.json("host", "admit", "a")["offline_luns"], ["disk"])
        paths = self.mount()
        self.while_offline(roll_back_and_admit)
        self.assertEqual(paths[self.owner].write(), "")
        self.assertEqual(list(self.ceph.glob("*.outdated*")) + list(self.ceph.glob("*.admitted")), [])

    def test_the_common_list_of_0_9_0(self):
        def store_common_list():
            self.owner.text("snapshot", "rollback", "--force", "disk@old")
            for file in self.ceph.glob("*.replaced*"):
                file.rename(file.with_name(file.name.replace(".replaced", ".outdated")))
            next(self.ceph.glob("*.outdated")).write_text(pathlib.Path("tests/commands/outdated-1.txt").read_text())
        paths = self.mount()
        self.while_offline(store_common_list)
        self.assertEqual((paths[self.owner].write(), list(self.ceph.glob("*.outdated"))), (PROTECTED, []))
        self.assertIn(f"\n{A}\n", self.list_of(self.standby))

    def test_a_migration_replaces_nothing(self):
        paths = self.mount()
        self.while_offline(lambda: (self.copy_image("disk", "older"), self.switch_to("disk")))
        self.assertEqual(paths[self.owner].write(), "")
        self.while_offline(lambda: self.switch_to("older"))
        self.assertEqual(paths[self.owner].write(), PROTECTED)

    def test_a_clone_with_the_present_metadata_replaces_the_data(self):
        paths = self.mount()
        self.while_offline(lambda: self.switch_to("disk", migrating=False))
        self.assertEqual(paths[self.owner].write(), PROTECTED)

    def test_windows_has_one_device_at_all_gateways(self):
        self.owner.text("initiator", "allow", "kvm", f"{WINDOWS}1")
        self.await_settled()
        self.owner.text("snapshot", "create", "disk", "old")
        paths = {gateway: Path(self, f"{WINDOWS}1", CLASS_DRIVER, address=gateway.address) for gateway in self.gateways}
        self.assertEqual(paths[self.owner].write(), "")
        self.roll_back()
        self.assertEqual((paths[self.owner].write(), paths[self.owner].sends(LINUX).write()), (PROTECTED, ""))
        soon(lambda: not self.list_of(self.owner))
        self.fail_over()
        self.assertEqual(paths[self.owner].write(), "")

    def test_the_stored_note_of_an_image(self):
        def store_note():
            note, = self.ceph.glob("*.image")
            word = read(note).split("\n")[1]
            note.write_text((STORED / "format-1.image").read_text().replace("WORD", word))
            self.switch_to("disk")
        paths = self.mount()
        self.while_offline(store_note)
        self.assertEqual(paths[self.owner].write(), "")
        _, word, *names = read(next(self.ceph.glob("*.image"))).split("\n")
        self.assertEqual((int(word, 16), "0123456789abcdef" in names), (0, True))  # the word must not outlast a write

    def test_an_image_is_renamed_while_a_gateway_is_off(self):
        self.mount()
        self.standby.stop()
        self.while_offline(self.rename_image)
        self.standby.start()
        self.pass_time_until(lambda: self.standby.luns()["disk"]["state"] == "elsewhere")
        path = self.path(self.standby)
        self.assertEqual(self.problems(self.standby), [])
        self.fail_over()
        self.assertEqual(path.write(), "")

    def test_a_rename_hides_no_rollback(self):
        paths = self.mount()
        self.while_offline(lambda: (self.owner.text("snapshot", "rollback", "--force", "disk@old"), self.rename_image()))
        self.assertEqual(paths[self.owner].write(), PROTECTED)

    def test_a_host_restarts_while_the_disk_waits(self):
        self.owner.text("snapshot", "create", "disk", "old")
        self.assertEqual(self.path(self.owner, LINUX).write(), "")
        with self.time_passing():
            self.owner.text("lun", "offline", "--force", "disk")
            soon(lambda: self.standby.luns()["disk"]["state"] == "offline")
            self.owner.text("snapshot", "rollback", "--force", "disk@old")
            paths = {gateway.name: self.path(gateway, LINUX) for gateway in (self.owner, self.standby)}
            self.owner.text("lun", "online", "disk")
        self.assertEqual(paths[self.owner_of("disk").name].write(), "")

    def test_a_host_restarts_while_the_disk_waits_and_its_gateway_is_off(self):
        self.owner.text("snapshot", "create", "disk", "old")
        self.assertEqual(self.path(self.owner, LINUX).write(), "")
        soon(lambda: any(f"{A} attached 0=" in file.read_text() for file in self.ceph.glob("*host-luns.gw?")))
        with self.time_passing():
            self.owner.text("lun", "offline", "--force", "disk")
            soon(lambda: self.standby.luns()["disk"]["state"] == "offline")
            self.owner.text("snapshot", "rollback", "--force", "disk@old")
        self.owner.kill()
        path = self.path(self.standby, LINUX)
        with self.time_passing():
            self.standby.text("lun", "online", "disk")
            self.assertIs(self.owner_of("disk"), self.standby)
        self.assertEqual(path.write(), "")

    def test_a_gateway_cannot_know_that_a_host_never_wrote(self):
        self.owner.text("snapshot", "create", "disk", "old")
        path = self.path(self.standby, QEMU)
        self.assertEqual(self.path(self.owner, QEMU).write(), "")
        self.move()
        with self.time_passing():
            self.owner.text("snapshot", "rollback", "--force", "--online", "disk@old")
        if self.owner_of("disk") is not self.owner:  # an offline LUN has no owner, so either gateway can take it afterwards
            self.move()
        self.assertEqual(path.write(), PROTECTED)

    def test_a_renamed_image_is_the_same_disk(self):
        self.path(self.standby, LINUX).drop()
        self.assertEqual(self.path(self.owner, LINUX).write(), "")
        self.path(self.owner)
        self.while_offline(self.rename_image)
        self.assertEqual(self.path(self.owner_of("disk")).write(), "")
        self.move()
        self.assertEqual(self.path(self.owner).write(), "")


if __name__ == "__main__":
    main()
