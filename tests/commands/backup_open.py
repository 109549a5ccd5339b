# SPDX-License-Identifier: Apache-2.0
"""Temporary LUNs: `backup open` and `backup close`. The host `b` uses them."""
import fcntl
import gzip
import os
import pathlib
import re
import select
import shutil
import signal
import struct

import nexus
from backup_fixture import BLOCK, M, PAGE, BackupTest
from command import HANG_S, IQN, ISCSI_PORT, TARGET, main, soon
from fixture import children

MEDIUM_ERROR, HARDWARE_ERROR, NO_SPACE, BUSY = "3/11/00", "4/44/00", "7/27/07", "busy"
NAME, TABLE = "disk-backup", 512 * M
STORED = pathlib.Path("tests/daemon/stores/commands/format-1.overlay.gz")


class OpenTest(BackupTest):
    """Three versions, of which `self.middle` has blocks of its own and of the first."""
    BLOCKS = 0, 1, 2, 3, 17, 128

    def setUp(self):
        super().setUp()
        self.add_job("manual=on")
        self.write(*self.BLOCKS)
        self.backup()
        self.first = self.newest
        self.write(1, 4)
        self.write(2, zero=True)
        self.backup()
        self.middle = self.newest
        self.write(0, 1, 5)
        self.backup()
        self.overlay = self.dir / f"data/{NAME}.overlay"

    def open(self, *arguments):
        self.target = self.json("backup", "open", "job", f"disk@{self.middle}", "b", *arguments)["target"]
        self.expected = dict(self.saved[self.middle])
        self.log_in()

    def log_in(self):
        self.copy = nexus.Session(int(ISCSI_PORT), self.target, f"{IQN}:b", 1)
        self.addCleanup(self.copy.s.close)
        soon(lambda: nexus.ask(self.copy, 0, "00" * 6, True) == "")

    def read(self, offset, length=PAGE):
        """The data, or the sense code."""
        cdb = struct.pack(">BxQI2x", 0x88, offset // 512, length // 512)
        pdu = bytearray(nexus.read_pdu(self.copy, 0, cdb.hex()))
        pdu[20:24] = length.to_bytes(4, "big")
        self.copy.s.sendall(pdu)
        answer = nexus.read_answer(self.copy)
        return bytes.fromhex(answer) if len(answer) == 2 * length else answer

    def change(self, offset, pages=1):
        """Returns "" or the sense code."""
        data = self.random.randbytes(pages * PAGE)
        self.copy.send(0, struct.pack(">BxQI2x", 0x8a, offset // 512, len(data) // 512), data)
        answer = nexus.read_answer(self.copy)
        if not answer:
            self.expected.update((offset // PAGE + n, data[n * PAGE:][:PAGE]) for n in range(pages))
        return answer

    def assert_page(self, offset):
        self.assertEqual(self.read(offset), self.expected.get(offset // PAGE, bytes(PAGE)), offset)

    def assert_served(self):
        """Reads that begin within a block span 17 of them."""
        data = self.read(0) + b"".join(self.read(at, min(M, self.SIZE - at)) for at in range(PAGE, self.SIZE, M))
        self.assertEqual([n for n in range(self.SIZE // PAGE) if data[n * PAGE:][:PAGE] != self.expected.get(n, bytes(PAGE))], [])

    def readers(self):
        """The daemon's children, also those that it has not reaped."""
        return list(children(self.daemon.process.pid))

    def kill_reader(self):
        reader, = self.readers()
        ended = os.pidfd_open(reader)
        self.addCleanup(os.close, ended)
        os.kill(reader, signal.SIGKILL)
        self.assertTrue(select.select([ended], [], [], HANG_S)[0])

    def read_checked(self, offset):
        """Like a host, it repeats the read while the tables are checked."""
        while (answer := self.read(offset)) == BUSY:
            pass
        return answer

    def stored(self):
        return {path: (path.stat().st_mtime_ns, path.read_bytes()) for path in self.repository.glob("disk/*")}

    def problems(self):
        return {problem["kind"] for problem in self.request(cmd="status")["problems"]} - {"lun_slow"}

    def clear_entry(self, version, block, whole_table=False):
        """In the L2 table, with its hash; or in the L1 table."""
        with open(self.file_of(version), "r+b") as file:
            l1, = struct.unpack(">Q", os.pread(file.fileno(), 8, 40))
            pointer, at = l1 + block * BLOCK // TABLE * 8, block % (TABLE // BLOCK)
            table = struct.unpack(">Q", os.pread(file.fileno(), 8, pointer))[0] - (1 << 63)
            for offset, length in [(pointer, 8)] if whole_table else [(table + at * 8, 8), (table + BLOCK + at * 16, 16)]:
                os.pwrite(file.fileno(), bytes(length), offset)


class Use(OpenTest):
    def test_which_script_has_a_temporary_lun(self):
        def targets_in(*keys):
            script = self.json("host", "script", "recovery", *keys)
            return [target in script["text"] for target in (first, second, f"{IQN}:own")], script["once"]

        self.text("host", "add", "recovery", f"initiators={IQN}:recovery")
        first, second = (self.json("backup", "open", "--force", "job", "disk", "recovery", name)["target"] for name in ("one", "two"))
        self.assertEqual(targets_in(), ([True, True, False], True))
        self.assertIn("recovery still has the temporary LUN one", self.refused(1, "refused", "host", "remove", "recovery"))
        self.text("target", "add", f"{IQN}:own", "hosts=recovery")
        for platform in "platform=kvm", "platform=hyper-v":
            self.assertEqual(targets_in(platform), ([False, False, True], False))
            self.assertEqual(targets_in(platform, "lun=two"), ([False, True, False], True))
        self.assertIn("lun=LUN", self.holdfast("host", "script", "recovery").err)
        self.assertIn("b has no temporary LUN two", self.refused(1, "not_found", "host", "script", "b", "lun=two"))

    def test_from_open_to_close(self):
        configuration, stored, script = self.config.read_text(), self.stored(), self.request(cmd="host logins", host="b")
        self.text("backup", "open", "--dry-run", "job", "disk", "b")
        self.assertEqual(self.config.read_text(), configuration)
        self.open()
        self.assert_served()
        self.assertNotEqual(self.luns()[NAME]["uuid"], self.luns()["disk"]["uuid"])
        extents = bytes.fromhex(nexus.ask(self.copy, 0, struct.pack(">BB8xI2x", 0x9e, 0x12, 24).hex(), True))  # GET LBA STATUS
        self.assertEqual(struct.unpack(">8xQIB3x", extents), (0, self.SIZE // 512, 0), "a copy must not skip any block")
        with self.assertRaises(nexus.Refused):
            nexus.Session(int(ISCSI_PORT), self.target, f"{IQN}:a", 1)
        for offset, pages in (PAGE, 1), (2 * BLOCK - PAGE, 2), (BLOCK, 1), (self.SIZE - PAGE, 1):
            self.assertEqual(self.change(offset, pages), "")
        self.copy.send(0, struct.pack(">BxQI2x", 0x93, 3 * BLOCK // 512, 2 * BLOCK // 512), bytes(512))  # WRITE SAME
        self.assertEqual(self.copy.status(), 0)
        del self.expected[3 * BLOCK // PAGE], self.expected[4 * BLOCK // PAGE]
        self.assert_served()
        logins = self.request(cmd="host logins", host="b")
        self.assertEqual(logins.pop("temporary")[NAME][0]["targets"], [self.target])
        self.assertEqual(logins, {**script, "temporary_target": self.target})
        self.assertEqual(self.request(cmd="backup list")["without_backup"], [])
        self.refused(1, "needs_force", "backup", "close", NAME)
        self.text("backup", "close", "--force", NAME)
        self.assertEqual((self.config.read_text(), self.stored(), self.overlay.exists()), (configuration, stored, False))

    def test_the_writes_survive_a_crash_and_an_upgrade(self):
        self.open()
        self.assertEqual(self.change(BLOCK + PAGE), "")
        self.crash()
        self.log_in()
        self.assertEqual(self.change(9 * BLOCK), "")
        self.text("upgrade")
        soon(lambda: nexus.ask(self.copy, 0, "00" * 6, True) == "")
        self.assert_served()
        soon(lambda: len(self.readers()) == 1)

    def test_a_stored_overlay_is_read(self):
        """HF_STORE=1 saves it. It has block 9, and gets the ID of this test's version."""
        self.open()
        self.copy.send(0, struct.pack(">BxQI2x", 0x8a, (9 * BLOCK + PAGE) // 512, PAGE // 512), b"stored, " * (PAGE // 8))
        self.assertEqual(nexus.read_answer(self.copy), "")
        self.daemon.kill()
        made, identity = self.overlay.read_bytes(), slice(19, 83)
        if os.getenv("HF_STORE"):
            STORED.write_bytes(gzip.compress(made, mtime=0))
        stored = bytearray(gzip.decompress(STORED.read_bytes()))
        stored[identity] = made[identity]
        self.overlay.write_bytes(stored)
        self.start_daemon()
        self.log_in()
        self.expected[9 * BLOCK // PAGE + 1] = b"stored, " * (PAGE // 8)
        self.assert_served()

    def test_each_removal_discards_the_writes(self):
        for command in ("lun", "remove"), ("lun", "delete"), ("target", "remove"):
            self.open()
            self.assert_served()
            self.assertEqual(self.change(0), "")
            left = self.overlay.read_bytes()
            self.text(*command, "--force", self.target if "target" in command else NAME)
            self.assertEqual((self.overlay.exists(), len(self.json("target", "list")["targets"])), (False, 1))
            self.overlay.write_bytes(left)  # as after a kill of that command
        self.fails("no LUN", "backup", "close", NAME)
        self.assertFalse(self.overlay.exists())

    def test_versions_stay_and_backups_go_on(self):
        self.open()
        self.text("backup", "set", "job", "keep_last=1", "keep_daily=0", "keep_weekly=0")
        reader, = self.readers()
        os.kill(reader, signal.SIGKILL)
        soon(lambda: set(self.readers()) - {reader})
        self.assert_page(0)
        self.write(1, 3)
        self.backup()
        self.assertEqual(len(self.versions()), 4)
        self.fails("temporary LUN", "backup", "delete", "--force", "job", f"disk@{self.middle}")
        self.assert_served()
        self.text("lun", "offline", "--force", NAME)
        self.backup()
        self.assertEqual(list(self.versions()), [self.middle, self.newest])
        self.text("lun", "online", NAME)
        self.log_in()
        self.assert_served()
        self.text("backup", "close", "--force", NAME)
        soon(lambda: not self.readers())
        self.backup()
        self.assertEqual(list(self.versions()), [self.newest])

    def test_a_rename_of_the_original(self):
        self.open()
        self.text("lun", "rename", "--force", "disk", "new")
        self.text("backup", "set", "job", "keep_last=1", "keep_daily=0", "keep_weekly=0")
        self.text("lun", "offline", "--force", NAME)
        self.backup()
        self.assertEqual(sorted(path.stem for path in self.repository.glob("new/*.json")), [self.middle, self.newest])
        self.text("lun", "online", NAME)
        self.log_in()
        self.assert_served()

    def open_as(self, name, version):
        self.target = self.json("backup", "open", "--force", "job", f"{name}@{version}", "b", NAME)["target"]
        self.expected = dict(self.saved[version])
        self.log_in()

    def test_a_version_from_before_a_rename_does_not_expire(self):
        self.text("lun", "rename", "--force", "disk", "new")
        self.backup()
        self.open_as("new", self.middle)
        self.text("backup", "set", "job", "keep_last=1", "keep_daily=0", "keep_weekly=0")
        self.text("lun", "offline", "--force", NAME)
        self.backup()
        self.assertEqual(sorted(path.stem for path in self.repository.glob("new/*.json")), [self.middle, self.newest])

    def test_a_version_of_a_disk_that_has_taken_the_name_of_another(self):
        self.text("lun", "add", "kvm", "web", "path=web.img", f"size={self.SIZE}")
        self.text("backup", "set", "job", "luns=disk,web")
        self.backup()
        of_both = self.newest
        for old, new in ("web", "old"), ("disk", "web"):
            self.text("lun", "rename", "--force", old, new)
            self.backup()
        self.open_as("web", of_both)
        self.assert_served()

    def test_a_file_that_takes_the_name_of_the_overlay(self):
        self.open()
        self.overlay.write_text("other data")
        self.assertNotEqual(self.change(0), "")
        self.assertIn("has other data", self.text("backup", "close", "--force", NAME))
        self.assertEqual(self.overlay.read_text(), "other data")

    def test_the_overlay_of_another_lun_stays(self):
        self.open()
        self.assertEqual(self.change(0), "")
        self.fails(f"overlay of LUN {NAME}", "backup", "open", "--force", "--overlay", f"../data/{NAME}.overlay", "job", "disk", "b", "two")
        self.text("lun", "rename", NAME, "renamed")
        self.fails("no LUN", "backup", "close", NAME)
        self.assertTrue(self.overlay.exists())

    def test_a_host_without_the_chap_that_the_original_needs(self):
        self.log_out()
        self.text("secret", "set", "--force", "--generate", "--user", "cluster", TARGET)
        self.fails("no CHAP secret", "backup", "open", "job", "disk", "b")

    def test_it_is_listed_but_no_problem_yet(self):
        self.open()
        self.assertIn(f"WARNING: {NAME}", self.text("backup", "list"))
        self.assertEqual(self.problems(), set())

    def test_refusals(self):
        self.refused(1, "needs_force", "backup", "open", "job", "disk", "a")
        self.refused(1, "not_found", "backup", "open", "job", "disk", "nosuch")
        self.refused(1, "not_found", "backup", "open", "job", "disk@20200101-000000", "b")
        self.refused(1, "exists", "backup", "open", "job", "disk", "b", "disk")
        self.refused(1, "refused", "backup", "close", "--force", "disk")
        self.fails("has other data", "backup", "open", "--overlay", "disk.img", "job", "disk", "b")
        self.assert_data(self.disk, self.pages)
        self.open()
        self.fails("temporary LUN", "snapshot", "create", NAME, "s")
        for command in (("lun", "set", NAME, "snapshots.every=1h"), ("backup", "set", "job", f"luns=disk,{NAME}"),
                        ("lun", "add", self.target, "more", "size=1M")):
            self.assertIn("temporary LUN", self.holdfast(*command).err)

    def test_a_witness(self):
        self.text("lun", "add", "kvm/5", "quorum", "type=witness", "path=quorum.img", "size=1M")
        self.backup()
        [directory] = self.repository.glob("witness-*")
        self.assertIn("is a witness", self.refused(1, "refused", "backup", "open", self.to, directory.name, "b", "copy"))

    def test_ssh(self):
        self.use_ssh()
        self.authorize()
        self.fails("mount its directory", "backup", "open", self.to, "disk", "b")


class Failures(OpenTest):
    def test_a_damaged_block(self):
        self.damage(self.first, self.saved[self.first][3 * BLOCK // PAGE])
        stored = self.stored()
        self.open()
        self.assertEqual((self.read(3 * BLOCK + PAGE), self.read(0, M)), (MEDIUM_ERROR, MEDIUM_ERROR))
        self.assertNotEqual(self.change(3 * BLOCK), "")
        self.assert_page(4 * BLOCK)
        self.assertEqual(self.stored(), stored)
        self.fails("damaged", "backup", "verify", "job")
        self.assertIn("some reads will fail", self.text("backup", "open", "--force", "job", "disk", "b", "known"))

    def test_damaged_tables(self):
        self.clear_entry(self.middle, 1)
        configuration = self.config.read_text()
        self.fails("this version is damaged", "backup", "open", "job", f"disk@{self.middle}", "b")
        self.assertEqual(self.config.read_text(), configuration)

    def test_a_damaged_manifest(self):
        self.file_of(self.middle).with_suffix(".json").write_text("{")
        version = f"disk@{self.middle}"
        self.assertIn(f"version {version} is damaged", self.refused(1, "refused", "backup", "open", "job", version, "b"))

    def test_another_size_in_the_configuration(self):
        self.open()
        self.assertEqual(self.change(0), "")
        configuration = self.config.read_text()
        self.config.write_text(re.sub(r"(\n +|, )backend: backup", r"\g<0>\1size: 16M", configuration))
        self.crash()
        self.assertIn(f"has {self.SIZE} bytes", self.text("problem", "list"))
        self.config.write_text(configuration)
        self.crash()
        self.log_in()
        self.assert_served()

    def test_an_overlay_that_was_cut_short(self):
        self.open()
        self.assertEqual(self.change(BLOCK), "")
        os.truncate(self.overlay, self.overlay.stat().st_size - BLOCK + 512)
        self.assertEqual(self.read(BLOCK), MEDIUM_ERROR)

    def test_an_entry_that_is_lost_while_it_is_open(self):
        self.open()
        self.clear_entry(self.middle, 2)
        self.assertEqual(self.read(2 * BLOCK), MEDIUM_ERROR)

    def test_a_full_overlay(self):
        self.mount(self.dir / "small", "512K")
        self.open("--overlay", self.dir / "small/overlay")
        self.assertEqual({self.change(block * BLOCK) for block in range(10)}, {"", NO_SPACE})
        self.assertEqual(self.luns()[NAME]["state"], "no_space")
        self.assert_served()

    def test_an_overlay_of_16_gib(self):
        """Its last slot gets block 9, whose zeroes take no space."""
        slots = 16 * 1024 * M // BLOCK
        self.open()
        self.assertEqual(self.change(0), "")
        self.daemon.kill()
        with open(self.overlay, "r+b") as overlay:
            os.pwrite(overlay.fileno(), struct.pack(">Q", 9 + 1), 4096 + (slots - 1) * 8)
            overlay.truncate(4 * M + slots * BLOCK)
        self.start_daemon()
        self.log_in()
        self.assertEqual((self.change(BLOCK), self.change(9 * BLOCK)), (NO_SPACE, ""))
        self.assert_served()

    def test_the_overlay_leaves_space_for_others(self):
        self.mount(self.dir / "small", "64M")
        self.open("--overlay", self.dir / "small/overlay")
        with open(self.dir / "small/filler", "wb") as filler:
            os.posix_fallocate(filler.fileno(), 0, 62 * M)
        self.assertEqual({self.change(block * BLOCK) for block in range(32)}, {"", NO_SPACE})
        self.assertGreater(shutil.disk_usage(self.dir / "small").free, M)

    def test_other_data_under_the_same_name(self):
        self.open()
        self.assertEqual(self.change(BLOCK), "")
        self.text("backup", "remove", "job")
        self.text("backup", "add", "other", "luns=disk", f"to={self.dir}/other", "manual=on")
        self.set_time(self.now - 1)
        self.assertEqual(self.json("backup", "run", "other")["version"], self.middle)
        self.repository.rename(self.dir / "away")
        (self.dir / "other").rename(self.repository)
        self.kill_reader()
        self.assertEqual(self.read(0), HARDWARE_ERROR)
        self.crash()
        self.assertEqual(self.luns()[NAME]["state"], "unfit")

    def test_a_missing_destination(self):
        self.open()
        self.repository.rename(self.dir / "away")
        soon(lambda: self.luns()[NAME]["state"] == "inaccessible")
        self.assert_served()
        self.crash()
        self.assertEqual({name: lun["state"] for name, lun in self.luns().items()}, {"disk": "ready", NAME: "unfit"})
        (self.dir / "away").rename(self.repository)
        self.log_in()
        self.assert_served()

    def test_a_version_that_is_deleted_by_hand(self):
        self.open()
        self.file_of(self.first).unlink()
        soon(lambda: self.luns()[NAME]["state"] == "inaccessible")

    def stop_reader(self):
        reader, = self.readers()
        os.kill(reader, signal.SIGSTOP)

    def test_a_reader_that_hangs(self):
        self.open()
        self.stop_reader()
        nexus.ask(self.copy, 0, "28000000000000000100", False)
        self.write(7)
        self.backup()
        self.assertEqual(nexus.read_answer(self.copy), HARDWARE_ERROR)
        soon(lambda: isinstance(self.read(0), bytes))
        self.assert_served()

    def test_reads_queue_behind_a_slow_one(self):
        self.open()
        self.stop_reader()
        blocks = 0, 1, 3, 17
        for block in blocks:
            nexus.ask(self.copy, 0, struct.pack(">BxIxHx", 0x28, block * BLOCK // 512, 1).hex(), False)
        self.assertEqual(self.luns()["disk"]["state"], "ready")
        os.kill(*self.readers(), signal.SIGCONT)
        self.assertCountEqual([nexus.read_answer(self.copy) for _ in blocks],
                              [self.expected[block * BLOCK // PAGE][:512].hex() for block in blocks])

    def test_an_upgrade_and_a_stop_while_it_hangs(self):
        self.open()
        self.stop_reader()
        self.text("upgrade")
        soon(lambda: isinstance(self.read(0), bytes))
        self.stop_reader()
        self.log_out()
        self.copy.s.close()
        self.daemon.process.terminate()
        self.assertEqual(self.daemon.process.wait(HANG_S), 0)
        self.start_daemon()

    def test_an_upgrade_does_not_wait_for_the_destination(self):
        """A lease makes the next reader wait, and needs a file that is not open. All hosts would wait for LUS_RESTORE_MS."""
        self.open()
        self.addCleanup(signal.signal, signal.SIGIO, signal.signal(signal.SIGIO, signal.SIG_IGN))
        path = self.file_of(self.middle)
        shutil.copy(path.rename(self.dir / "away"), path)
        with open(path, "r+b") as version:
            fcntl.fcntl(version, fcntl.F_SETLEASE, fcntl.F_WRLCK)
            self.assertLess(self.json("upgrade")["pause_us"], 5_000_000)
            self.assertEqual(self.read(0), BUSY)
        self.assertEqual(self.read_checked(0), self.expected[0])


class Large(OpenTest):
    """It lacks the cached digests, as after 0.8.0, and has more tables than are checked before the LUN is ready."""
    TABLES = 300
    SIZE, BLOCKS = TABLES * TABLE, (*OpenTest.BLOCKS, *range(TABLE // BLOCK, TABLES * TABLE // BLOCK, TABLE // BLOCK))

    def setUp(self):
        super().setUp()
        self.file_of(self.middle).with_suffix(".digests").unlink()

    def test_a_lost_table(self):
        last = self.BLOCKS[-1]
        self.open()
        self.assertEqual(self.read(TABLE - PAGE, 2 * PAGE), bytes(PAGE) + self.expected[TABLE // PAGE])
        self.assert_page(last * BLOCK)
        self.clear_entry(self.first, last, whole_table=True)
        self.kill_reader()
        answer = self.read_checked(last * BLOCK)
        self.assertEqual((answer, self.read(0), self.luns()[NAME]["state"]), (MEDIUM_ERROR, MEDIUM_ERROR, "io_errors"))
        self.assertIn("tables of its backup version are damaged", self.luns()[NAME]["state_text"])
        self.text("backup", "close", "--force", NAME)
        self.fails("this version is damaged", "backup", "open", "job", f"disk@{self.middle}", "b")
        self.assertNotIn(NAME, self.luns())

    def test_blocks_in_one_bucket_of_the_overlay(self):
        blocks = 0, 514229, 1346269
        self.assertEqual({block * 0x9e3779b97f4a7c15 % (1 << 64) >> 45 for block in blocks}, {0})  # as in overlay.c
        self.open()
        for block in blocks:
            self.assert_page(block * BLOCK)
            self.assertEqual(self.change(block * BLOCK), "")
        self.crash()
        self.log_in()
        for block in blocks:
            self.assertEqual(self.read_checked(block * BLOCK), self.expected[block * BLOCK // PAGE])

    def test_reads_wait_for_the_check(self):
        self.open()
        self.kill_reader()
        self.assertEqual((self.read_checked(0), self.luns()[NAME]["state"]), (self.expected[0], "ready"))


if __name__ == "__main__":
    main()
