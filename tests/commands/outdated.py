# SPDX-License-Identifier: Apache-2.0
"""Writes through a device that is older than its disk's data (target/serve/manage/outdated.h). cluster/snapshot.sh has a real Linux."""
import os
import pathlib
import re
import shutil
import struct

import nexus
from cluster_fixture import ClusterTest
from command import IQN, ISCSI_PORT, TARGET, CommandTest, main, soon
from recover_fixture import state_crc

A, B, WINDOWS = f"{IQN}:a", f"{IQN}:b", "iqn.1991-05.com.microsoft:hv"
READY, READ, CAPACITY, REPORT_LUNS = "00", "28000000000000000100", "25000000000000000000", "a00000000000000010000000"
PROTECTED = "7/27/00"
DOCTOR_ISID = int.from_bytes(b"HD", "big")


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
        self.assertEqual(self.problems(), {})
        self.assertEqual((path.ask(READ), self.problems()), ("00" * 512, {"a": "warning"}))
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

    def test_a_session_without_a_device_hinders_nobody(self):
        paths = [self.mounted(isid=isid) for isid in (1, 2)]
        self.roll_back()
        self.assertEqual((paths[1].sends(LINUX).write(), self.problems()), ("", {}))

    def test_who_is_spared(self):
        reader, writer = Path(self, A, LINUX + [READ]), self.mounted(B)
        gone = self.mounted(f"{WINDOWS}1")
        nexus.logout(gone.session)
        self.roll_back()
        self.assertEqual(self.request(cmd="lun list", brief=True)["luns"][0]["outdated_hosts"], [B])
        self.assertEqual([reader.write(), writer.write(), Path(self, f"{WINDOWS}1").write()], ["", PROTECTED, ""])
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

    def test_it_lasts_until_the_host_is_admitted(self):
        path, other = self.mounted(), self.mounted(B)
        self.roll_back()
        self.text("upgrade")
        self.assertEqual(path.write(), PROTECTED)
        self.crash()
        path, other = Path(self), Path(self, B)
        self.assertEqual(sorted(self.request(cmd="lun list", brief=True)["luns"][0]["outdated_hosts"]), [A, B])
        self.assertEqual((path.write(), self.json("host", "admit", "a")["admitted"]), (PROTECTED, [A]))
        self.assertEqual((self.problems(), path.write(), other.write()), ({}, "", PROTECTED))
        self.crash()
        self.assertEqual((Path(self).write(), Path(self, B).write()), ("", PROTECTED))
        self.assertEqual((self.json("host", "admit", "--all")["admitted"], self.records()), ([B], []))

    def test_an_admission_names_the_offline_luns(self):
        path = self.mounted()
        self.text("lun", "offline", "second")
        self.text("lun", "offline", "disk")
        self.text("snapshot", "rollback", "--force", "disk@old")
        for _ in "before the host is listed", "afterwards":
            self.assertEqual(self.json("host", "admit", "a")["offline_luns"], ["disk"])
            self.assertIn("LUN disk is offline, so no host is admitted to it", self.text("host", "admit", "a"))
            self.text("lun", "online", "disk")
            self.assertEqual(path.write(), PROTECTED)
            self.text("lun", "offline", "disk")
        self.text("lun", "online", "disk")
        self.assertEqual((self.json("host", "admit", "a")["offline_luns"], path.write()), ([], ""))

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

    def test_a_replaced_file(self):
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
        old = Path(self, A, [READY])
        self.assertEqual((Path(self, A, LINUX, isid=2).write(), old.write()), ("", PROTECTED))
        self.assertEqual((old.sends(LINUX).write(), old.write(lun=1)), ("", PROTECTED))
        self.assertEqual(self.json("host", "admit", "a")["admitted"], [A])
        self.assertEqual((self.problems(), old.write(lun=1), Path(self).write()), ({}, "", ""))


class Gateways(ClusterTest):
    def path(self, gateway, commands=()):
        return Path(self, A, commands, address=gateway.address)

    def move(self):
        self.owner, self.standby = self.standby_of("disk"), self.owner_of("disk")
        with self.time_passing():
            self.owner.text("cluster", "move", "--force", "disk", self.owner.name)
        soon(lambda: self.owner.luns()["disk"]["state"] == "ready")

    def test_each_owner_knows_the_outdated_devices(self):
        self.owner.text("snapshot", "create", "disk", "old")
        self.path(self.standby, LINUX)
        self.assertEqual(self.path(self.owner, LINUX).write(), "")
        soon(lambda: sum(f"{A} attached 0=" in file.read_text() for file in self.ceph.glob("*host-luns.gw?")) == 2)
        with self.time_passing():
            self.standby.text("snapshot", "rollback", "--force", "--online", "disk@old")
        self.owner = self.owner_of("disk")
        self.assertEqual(self.path(self.owner).write(), PROTECTED)
        self.move()
        self.assertEqual(self.path(self.owner).write(), PROTECTED)
        soon(lambda: self.standby.luns()["disk"]["state"] == "elsewhere")
        self.assertEqual([gateway.request(cmd="lun list", brief=True)["luns"][0].get("outdated_hosts")
                          for gateway in (self.owner, self.standby)], [[A], None])
        self.assertEqual(self.path(self.owner, LINUX).write(), "")
        soon(lambda: not list(self.ceph.glob("*.outdated")))
        self.move()
        self.assertEqual(self.path(self.owner).write(), "")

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
        with self.time_passing():
            self.owner.text("lun", "offline", "--force", "disk")
            for file in self.ceph.glob("image.disk*"):
                file.rename(file.with_name(file.name.replace("image.disk", "image.renamed")))
            self.owner.text("lun", "set", "--force", "disk", "image=renamed")
            self.owner.text("cluster", "redefine", "disk")
            self.owner.text("lun", "online", "disk")
        self.assertEqual(self.path(self.owner_of("disk")).write(), "")
        self.move()
        self.assertEqual(self.path(self.owner).write(), "")


if __name__ == "__main__":
    main()
