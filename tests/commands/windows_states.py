# SPDX-License-Identifier: Apache-2.0
"""The model of Windows (windows_fixture.py) in each state of a LUN, and with each unit attention.

The test of a state is called test_state_NAME, and that of a unit attention test_attention_NAME, as in enum ua.
"""
import fcntl
import os
import pathlib
import re
import shutil
import signal
import struct
import subprocess
import time
import unittest

import hung_flush
import loop
import windows_drivers
import windows_fixture
from command import ISCSI_PORT, main, soon
from failing_disk import FailingDisk
from fixture import children, is_opening
from windows_fixture import RESCAN_S, Disk

TEST_UNIT_READY = bytes(6)


def attention_codes():
    rows = re.findall(r"\[UA_(\w+)\]\s*= SENSE_CODE\(0x6, 0x(..), 0x(..)\)", pathlib.Path("scsi/ua.c").read_text())
    return {name.lower(): f"6/{asc}/{ascq}" for name, asc, ascq in rows}


class Completeness(unittest.TestCase):
    def covered(self, prefix):
        return {name.removeprefix(prefix).partition("__")[0] for tests in (Server, Plugin, Image, Gateways) for name in dir(tests)
                if name.startswith(prefix)}

    def test_each_state_has_a_test(self):
        table = pathlib.Path("target/admin/status/lun_state.c").read_text().partition("} rows[] = {")[2].partition("\n};")[0]
        names = re.findall(r'\{ (?:TROUBLE|IS)_\w+,\s*\{ "?(\w+)', table)
        self.assertEqual(len(names), len(re.findall(r"(?m)^\t\{", table)))
        self.assertEqual(self.covered("test_state_"), set(names))

    def test_each_unit_attention_has_a_test(self):
        names = re.findall(r"(?m)^\tUA_(\w+),", pathlib.Path("scsi/gate.h").read_text())
        self.assertEqual(self.covered("test_attention_"), set(map(str.lower, names)))


class States:
    def enter(self, state, action, disk=Disk.FAILS, lasts=True, **allowed):
        """lasts: a restart finds the LUN in that state again."""
        with self.step(disk, **allowed):
            action()
            self.await_state(state)
        with self.step():
            self.upgrade()
        if lasts:
            with self.step():
                self.restart()
                self.await_state(state)

    def leave(self, action, **allowed):
        with self.step(Disk.WORKS, **allowed):
            action()

    def command(self, line):
        return lambda: self.run_command(line)

    def attention(self, action, **allowed):
        """A node has to get the unit attention that the test is named after."""
        for node in self.nodes.values():
            node.seen.clear()
        with self.step(**allowed):
            action()
        code = attention_codes()[self.id().rpartition("test_attention_")[2].partition("__")[0]]
        self.assertIn(code, set().union(*(node.seen for node in self.nodes.values())))

    def tool_sends(self, cdb, data=b""):
        while (answer := self.tool.execute(1, cdb, data)).sense.startswith("6/"):
            pass
        return answer

    def other_session(self):
        """For commands during a step, when the nodes and `tool` are in use. It has a key."""
        hosts = self.hosts()
        hosts.tell("address", self.addresses[0])
        hosts.tell("isid", 2)
        self.assertEqual(hosts.tell("login", self.tool.target, self.tool.initiator), "open 1")
        hosts.does("register", 0, {"lun": 1}, 99)
        return hosts


class Server(States, windows_fixture.Server):
    def state_files(self):
        return self.dir / f"state/lu-{self.luns()['disk']['uuid'].replace('-', '')}"

    def while_stopped(self, action):
        def run():
            with self.stopped():
                action()
        return run

    def serve_faulty(self, fault):
        self.serve(f'filters: "fault:{fault},while={self.fault}"')

    def device(self, name):
        self.need_mounts()
        (self.dir / name).write_bytes(name.encode().ljust(1 << 20, b"\1"))
        device = loop.attach(self.dir / name)
        self.addCleanup(subprocess.check_call, ["losetup", "--detach", device])
        return device

    def serve_link(self, device):
        self.file.symlink_to(device)
        self.serve(store=f"path: {self.file}")

    def relink(self, device):
        self.file.unlink()
        self.file.symlink_to(device)

    def serve_small_file_system(self, keys=""):
        """Returns a function that leaves so many MiB of 40 free."""
        self.need_mounts()
        small = self.dir / "small"
        small.mkdir()
        subprocess.check_call(["mount", "-t", "tmpfs", "-o", "size=40M", "tmpfs", small])
        self.addCleanup(subprocess.check_call, ["umount", "--lazy", small])
        self.serve(keys, f"path: {small}/disk.img, size: 100M")

        def leave_free(mib):
            with open(small / "filler", "wb") as filler:
                if size := shutil.disk_usage(small).free - (mib << 20):
                    os.posix_fallocate(filler.fileno(), 0, size)
        return leave_free

    # ---- states in which the LUN is not ready

    def test_state_offline(self):
        self.serve()
        self.enter("offline", self.command("lun offline --force disk"))
        self.leave(self.command("lun online --force disk"))

    def test_state_offline__without_a_cache(self):
        self.serve("write_cache: off")
        self.enter("offline", self.command("lun offline --force disk"))
        self.run_command("lun set --force disk write_cache=on")
        self.leave(self.command("lun online --force disk"))

    def test_state_absent(self):
        self.serve()
        self.enter("absent", self.while_stopped(lambda: self.file.rename(self.fault)))
        self.leave(lambda: self.fault.rename(self.file))

    def test_state_unfit(self):
        self.serve()
        self.enter("unfit", self.while_stopped(lambda: os.truncate(self.file, 1000)))
        self.leave(lambda: os.truncate(self.file, 1 << 20))

    def test_state_waiting_for_lock(self):
        self.serve()
        with open(self.file, "rb+") as other:
            def lock():
                fcntl.flock(other, fcntl.LOCK_EX)
                fcntl.lockf(other, fcntl.LOCK_EX)
            self.enter("waiting_for_lock", self.while_stopped(lock))
            self.leave(other.close)

    def test_state_wrong_disk(self):
        right, wrong = self.device("right"), self.device("wrong")
        self.serve_link(right)
        self.enter("wrong_disk", self.while_stopped(lambda: self.relink(wrong)))
        self.leave(lambda: self.relink(right))

    def test_state_lost_state(self):
        self.serve()
        self.enter("lost_state", self.while_stopped(self.state_files().with_suffix(".state").unlink))
        self.leave(self.command("lun adopt disk"), loses_keys=True)

    def test_state_strange_state(self):
        self.serve()
        state = self.state_files().with_suffix(".state")
        older = state.read_bytes()
        self.other_session().close()
        self.enter("strange_state", self.while_stopped(lambda: state.write_bytes(older)))
        self.leave(self.command("lun adopt disk"), loses_keys=True)

    def test_state_damaged(self):
        self.serve()
        state = self.state_files().with_suffix(".state")

        def damage():
            shutil.copy(state, self.fault)
            state.write_bytes(b"\1" * state.stat().st_size)
        self.enter("damaged", self.while_stopped(damage))
        self.leave(self.while_stopped(lambda: shutil.copy(self.fault, state)))

    def test_state_rollback_incomplete(self):
        self.serve()
        self.run_command("snapshot create disk old")
        intent = self.state_files().with_suffix(".rollback")
        self.enter("rollback_incomplete", self.while_stopped(lambda: intent.write_text("holdfast-rollback 1 old\n")))
        with self.step():
            self.run_command("lun offline --force disk")
            self.run_command("snapshot rollback --force disk@old")
        self.leave(self.command("lun online --force disk"))

    # ---- states in which I/O fails or waits

    def test_state_shrunk(self):
        self.serve()
        self.enter("shrunk", lambda: os.truncate(self.file, 512 << 10), lasts=False)
        os.truncate(self.file, 1 << 20)
        self.leave(self.command("lun recover disk"))

    def test_state_failed(self):
        self.serve_faulty("op=flush")
        self.enter("failed", self.fault.touch)
        self.fault.unlink()
        self.leave(self.command("lun recover disk"))

    def test_state_io_errors(self):
        self.serve_faulty("op=write")
        self.enter("io_errors", self.fault.touch)
        self.leave(self.fault.unlink)

    def test_state_no_space(self):
        self.serve_faulty("op=write,err=ENOSPC")
        self.enter("no_space", self.fault.touch)
        self.leave(self.fault.unlink)

    def test_state_full(self):
        leave_free = self.serve_small_file_system()
        writer = self.other_session()

        def fill():
            leave_free(0)
            soon(lambda: writer.tell("write_at", 0, 1, 4096, 512) and self.luns()["disk"]["state"] == "full")
        self.enter("full", fill, lasts=False)
        self.leave(lambda: leave_free(30))

    def test_state_full__with_a_pause(self):
        """The answers are slow, so that Windows' repeats last for the 30 s that holdfast.yaml(5) promises."""
        leave_free = self.serve_small_file_system("on_full: pause")
        self.set_patience(lambda device: False)
        device = self.owner_node.disks[self.known["disk"]]
        leave_free(0)
        began = time.monotonic()
        answer, waited = device.write_through(block=4096)
        self.assertEqual(answer.status, windows_drivers.BUSY)
        self.assertGreater(time.monotonic() - began + waited, 30)
        leave_free(30)
        self.assertTrue(device.write_through(block=4096)[0].good)

    def test_state_file_system_failed(self):
        self.need_mounts()
        drive, data = FailingDisk(self, size=320 << 20), self.dir / "data"
        data.mkdir()
        drive.mount(data, "xfs")
        self.serve(store=f"path: {data}/disk.img, size: 1M")
        with self.step(Disk.HANGS):  # without writes, whose errors would make it a worse state
            drive.read_only()
            subprocess.run(f"touch {data}/x; sync -f {data}; touch {data}/y", shell=True, stderr=subprocess.DEVNULL, check=False)
            self.await_state("file_system_failed")
        with self.step(Disk.FAILS):
            pass

    def test_state_slow(self):
        self.serve_faulty("op=read,ms=1100")
        self.fault.touch()
        reader = self.other_session()
        self.enter("slow", lambda: reader.tell("ask_many", 0, 1, "28000000000000000100", 32), Disk.WORKS, lasts=False)

    def test_state_lost_writes(self):
        self.serve()
        self.assertEqual(self.other_session().tell("write_at", 0, 1, 0, 512), "status 00")
        self.enter("lost_writes", self.lose_power)

    # ---- states that hosts do not notice

    def test_state_ready(self):
        self.serve()
        self.enter("ready", lambda: None, Disk.WORKS)

    def test_state_nearly_full(self):
        leave_free = self.serve_small_file_system()
        self.enter("nearly_full", lambda: leave_free(6), Disk.WORKS)

    def test_state_moved(self):
        self.serve()
        self.enter("moved", lambda: self.file.rename(self.fault), Disk.WORKS, lasts=False)

    def test_state_deleted(self):
        self.serve()
        self.enter("deleted", self.file.unlink, Disk.WORKS, lasts=False)

    def test_state_replaced(self):
        self.serve()
        (self.dir / "new.img").write_bytes(bytes(1 << 20))
        self.enter("replaced", lambda: (self.file.rename(self.fault), (self.dir / "new.img").rename(self.file)), Disk.WORKS, lasts=False)

    def test_state_odd_size(self):
        self.serve()
        self.enter("odd_size", lambda: os.truncate(self.file, (1 << 20) + 1), Disk.WORKS, lasts=False)

    def test_state_image(self):
        self.serve()

        def make_image():
            with open(self.file, "rb+") as file:
                file.write(b"vhdxfile")
        self.enter("image", self.while_stopped(make_image), Disk.WORKS)

    def test_state_unconfirmed_flush(self):
        self.serve()
        writers = self.state_files().with_suffix(".writers")
        self.enter("unconfirmed_flush", self.while_stopped(lambda: writers.write_bytes(hung_flush.stored_record())), Disk.WORKS)
        self.leave(self.command("lun recover disk"))

    def test_state_inaccessible(self):
        self.serve_link(self.device("device"))
        self.enter("inaccessible", self.file.unlink, Disk.WORKS, lasts=False)

    def test_state_device_readonly(self):
        device = self.device("device")
        self.serve_link(device)
        self.addCleanup(subprocess.check_call, ["blockdev", "--setrw", device])
        self.enter("device_readonly", self.while_stopped(lambda: subprocess.check_call(["blockdev", "--setro", device])))
        self.leave(self.while_stopped(lambda: subprocess.check_call(["blockdev", "--setrw", device])))

    def test_state_shared(self):
        self.serve_link(self.device("device"))
        twin = f"  - {{name: {self.tool.target}2, hosts: [tool], luns: [{{lun: 0, name: twin, path: {self.dir}/device}}]}}\n"
        with self.step():
            with self.stopped():
                self.config.write_text(self.config.read_text() + twin)
            soon(lambda: "shared" in (lun["state"] for lun in self.luns().values()))

    # ---- unit attentions

    def test_attention_power_on(self):
        """After a loss of power, the hosts whose registrations are lost hear that instead."""
        self.assert_never_established("UA_POWER_ON")
        self.serve("pr_retain: standard")
        with self.step(loses_keys=True):
            self.lose_power()

    def test_attention_bus_reset(self):
        """MPIO waits a second for each session."""
        self.serve()
        other = self.other_session()
        self.attention(lambda: other.tell("warm", 0), pause=8)

    def test_attention_lu_reset(self):
        self.serve()
        other = self.other_session()
        self.attention(lambda: other.tell("reset", 0, 1), own_pause=8)

    def test_attention_nexus_loss(self):
        """Only the holder of a RESERVE(6) gets it, which a cluster does not use."""
        self.serve()
        device = self.owner_node.disks[self.known["disk"]]
        self.assertTrue(device.reserve(windows_drivers.CLEAR))
        self.assertTrue(device.dsm_send(device.paths[0], struct.pack(">B5x", 0x16)).good)
        self.assertTrue(self.luns()["disk"]["pr"]["reserve6"])
        device.paths[0].session.drop()
        # The other path gets RESERVATION CONFLICT until the target has seen the connection end.
        soon(lambda: not self.luns()["disk"]["pr"]["reserve6"])
        self.assertTrue(device.write_through()[0].good)
        device.verify()
        self.assertIn("6/29/07", self.owner_node.seen)
        self.check(loses_keys=True)

    def test_attention_commands_cleared(self):
        """The DSM would not repeat its commands after it. It is never established, because each session has its own task set."""
        self.assert_never_established("UA_COMMANDS_CLEARED")

    def assert_never_established(self, name):
        sources = (path for top in ("scsi", "pr", "target") for path in pathlib.Path(top).rglob("*.c"))
        self.assertEqual([str(path) for path in sources if name in path.read_text()], ["scsi/ua.c"])

    def test_attention_reservations_preempted(self):
        self.serve()
        other = self.other_session()
        self.attention(lambda: other.does("clear", 0, {"lun": 1}, 99), loses_keys=True)

    def test_attention_reservations_released(self):
        self.serve()
        self.attention(lambda: None if self.owner_node.disks[self.known["disk"]].reserve(windows_drivers.RELEASE) else self.fail())

    def test_attention_registrations_preempted(self):
        self.serve()
        other = self.other_session()
        self.attention(lambda: other.does("preempt", 0, {"lun": 1}, 99, self.nodes["busy4"].key), loses_keys=True)

    def test_attention_mode_changed(self):
        """The second time, the booting nodes have found no cache."""
        self.serve()
        other = self.other_session()
        for write_cache in "00", "04":
            self.attention(lambda on=write_cache: other.does("modes", 0, {"lun": 1}, f"0812{on}" + "00" * 17))

    def test_attention_capacity_changed(self):
        self.serve()
        self.attention(self.command("lun resize disk 2M"), own_pause=1)

    def test_attention_luns_changed(self):
        self.serve()
        self.attention(self.command("lun add kvm new path={dir}/new.img size=1M"))

    def test_attention_luns_changed__over_an_upgrade(self):
        self.serve()
        self.run_command("lun add kvm new path={dir}/new.img size=1M")
        self.upgrade()
        self.check()

    def test_attention_luns_changed__and_a_rescan(self):
        self.serve()
        self.run_command("lun add kvm new path={dir}/new.img size=1M")
        self.owner_node.scan(self.tool.target)
        self.owner_node.seen.clear()
        self.owner_node.disks[self.known["disk"]].verify()
        self.assertEqual(self.owner_node.seen, {""})

    def test_attention_capacity_changed__before_a_flush(self):
        self.serve()
        self.run_command("lun resize disk 2M")
        self.assertEqual(str(self.nodes["idle4"].disks[self.known["disk"]].flush()), "status 00")

    def test_attention_luns_changed__between_two_sessions(self):
        self.serve()
        new = f"      - {{lun: 3, name: new, path: {self.dir}/new.img, size: 1M}}\n      - {{lun: 2,"
        self.attention(self.while_stopped(lambda: self.config.write_text(self.config.read_text().replace("      - {lun: 2,", new))),
                       pause=RESCAN_S)
        for name in self.having("busy"):
            self.assertLessEqual(sum(device.waited for device in self.nodes[name].disks.values()), RESCAN_S, name)

    def test_attention_thin_soft_threshold(self):
        leave_free = self.serve_small_file_system()
        self.attention(lambda: (leave_free(6), self.await_state("nearly_full")))

    def test_attention_inquiry_changed(self):
        self.serve()
        self.attention(self.command(f"portal add net3 listen=127.0.3.1:{ISCSI_PORT}"))


class OutdatedDevices(States, windows_fixture.Server):
    """The rule that refuses the writes of an outdated device. Rollbacks and restores are in windows_commands.py."""
    BLOCK = 64  # no step writes there

    def setUp(self):
        super().setUp()
        self.serve()

    def assert_refused(self, *files):
        """The path check has taken the unit attentions, so only that rule protects the other disk."""
        for name, node in self.nodes.items():
            device = node.disks[self.known["disk"]]
            device.verify()
            self.assertFalse(device.write_through(self.BLOCK)[0].good, name)
        for file in files:
            self.assertEqual(file.read_bytes()[self.BLOCK * 512:][:512], bytes(512))

    def swap_numbers(self):
        with self.stopped():
            self.config.write_text(re.sub(r"lun: ([12]),", lambda number: f"lun: {3 - int(number[1])},", self.config.read_text()))
        self.await_luns()
        self.assert_refused(self.file, self.dir / "last.img")

    def test_swapped_numbers_and_a_boot(self):
        self.swap_numbers()
        for name in self.nodes:
            self.boot(name)
        self.check()

    def test_swapped_numbers_and_an_admission(self):
        """A rescan makes new devices. The target cannot tell that in a running session, so the administrator has to."""
        self.swap_numbers()
        for name, node in self.nodes.items():
            node.rescan()
            self.run_command(f"host admit {name}")
        self.check()

    def test_a_replaced_file(self):
        with self.step(meanwhile=Disk.FAILS), self.stopped():
            shutil.copy2(self.file, self.fault)
            self.fault.rename(self.file)


class Incomplete(States, windows_fixture.Server):
    def test_a_disk_that_is_served_early(self):
        """A damaged block of the backup keeps it incomplete."""
        self.file.write_bytes(bytes(1 << 19) + b"\1" * (1 << 16) + bytes(7 << 16))
        self.serve()
        self.run_command("backup add job luns=disk to={dir}/backups manual=on")
        self.run_command("backup run job")
        [image] = self.dir.glob("backups/disk/*.qcow2")
        image.write_bytes(image.read_bytes().replace(b"\1" * (1 << 16), b"\7" * (1 << 16)))
        with self.step(Disk.FAILS):
            self.run_command("lun offline --force disk")
            self.file.unlink()
            self.run_command("backup restore --force --serve-early job disk", status=1)
        self.leave(self.command("lun online --force disk"))
        for event in self.upgrade, self.restart:
            with self.step():
                event()
            self.assertIsNotNone(self.luns()["disk"]["restore"])
        with self.step():
            self.run_command("backup resume --accept-data-loss disk")
        self.assertIsNone(self.luns()["disk"]["restore"])


class Plugin(States, windows_fixture.Server):
    def setUp(self):
        super().setUp()
        subprocess.check_call(["qemu-img", "create", "-q", "-f", "qcow2", self.file, "1M"])
        self.serve(store=f"backend: tcmu, handler: qcow, config: {self.file}")

    def crash(self):
        helper, = children(self.daemon.process.pid)
        os.kill(helper, signal.SIGKILL)

    def test_state_crashed(self):
        with self.step(Disk.FAILS):
            self.file.rename(self.fault)
            self.crash()
            self.await_state("crashed")
        self.leave(lambda: self.fault.rename(self.file))

    def test_state_exchanged(self):
        with self.step(Disk.FAILS):
            self.file.rename(self.fault)
            shutil.copy(self.fault, self.file)
            self.crash()
            self.await_state("exchanged")
        self.leave(lambda: self.fault.rename(self.file))


class Image(States, windows_fixture.Server):
    """One server, whose `disk` is on the mock Ceph. Files beside the Ceph configuration switch its faults on."""
    DAEMON = "tests/mock/holdfastd"

    def setUp(self):
        super().setUp()
        self.conf = self.dir / "ceph/1.conf"
        self.conf.parent.mkdir()
        self.conf.touch()
        self.serve(store=f"backend: rbd, pool: rbd, image: disk, size: 1M, ceph_conf: {self.conf}")

    def test_state_hung(self):
        hang, writer = self.conf.with_suffix(".conf.hang"), self.other_session()
        with self.step(Disk.HANGS):
            pass
        with self.step():
            hang.touch()
            writer.tell("write_at", 0, 1, 0, 512, "&")
            self.await_state("hung")
        self.leave(hang.unlink)

    def test_state_opening(self):
        """It becomes no_answer after a second."""
        hang = self.conf.with_suffix(".conf.open")
        with self.step(Disk.FAILS):
            self.run_command("lun offline --force disk")
            hang.touch()
            self.holdfast("lun", "online", "--force", "disk")
            soon(lambda: is_opening(self.luns()["disk"]))
        self.leave(hang.unlink)

    def test_state_no_answer(self):
        hang = self.conf.with_suffix(".conf.open")
        with self.step(Disk.FAILS):
            with self.stopped():
                hang.touch()
            self.await_state("no_answer")
        self.leave(hang.unlink)

    def test_state_fenced(self):
        with self.step(meanwhile=Disk.FAILS):
            (self.conf.parent / "blocklist").write_text((self.conf.parent / "image.disk@lock").read_text() + "\n")
            soon(lambda: "event=lun_fenced" in self.daemon.text())


class Gateways(States, windows_fixture.Gateways):
    def test_state_elsewhere(self):
        self.enter("elsewhere", lambda: None, Disk.WORKS)

    def test_state_offline(self):
        self.enter("offline", self.command("lun offline --force disk"))
        self.leave(self.command("lun online --force disk"))

    def test_attention_access_changed(self):
        self.attention(self.command(f"cluster move --force disk {self.standby_of('disk').name}"))


if __name__ == "__main__":
    main()
