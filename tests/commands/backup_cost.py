# SPDX-License-Identifier: Apache-2.0
"""What runs, temporary LUNs and restores cost, in bytes that are read; and that the caches hide no damage."""
import json
import os
import pathlib
import re
import struct
import subprocess

from backup_fixture import BLOCK, DAY, M, PAGE, SCRUB_DAYS, BackupTest, OnDevice, frame
from backup_open import MEDIUM_ERROR, TABLE, OpenTest
from command import PROGRAMS, main
from injector import FAIL, Injected

TABLE_BLOCKS, TABLE_SIZE = TABLE // BLOCK, 3 * BLOCK


def bytes_read(pid):
    """Also by the children that have ended, and from pipes."""
    return int(re.search(r"rchar: (\d+)", pathlib.Path(f"/proc/{pid}/io").read_text())[1])


class Tables(OpenTest):
    """The first version has a block in each table."""
    TABLES = 16
    SIZE, BLOCKS = TABLES * TABLE, range(0, TABLES * TABLE_BLOCKS, TABLE_BLOCKS)

    def night(self):
        """Changes each table. Returns what the daemon and the destination have read."""
        self.write(*(block + 9 for block in self.BLOCKS))
        before = bytes_read(self.daemon.process.pid)
        self.assertEqual(self.backup()[1], self.TABLES)
        return bytes_read(self.daemon.process.pid) - before

    def caches(self):
        return sorted(path.name for path in self.repository.glob("disk/*") if path.suffix == ".digests" or path.name == "hashes")

    def test_a_run_does_not_read_older_versions(self):
        self.text("backup", "set", "job", "keep_last=99")
        first, *_, last = (self.night() for _ in range(8))
        self.assertLess(last - first, self.TABLES * TABLE_SIZE // 2)  # half of what one version has

    def test_a_run_reads_only_the_tables_that_change(self):
        self.text("backup", "set", "job", "keep_last=99")
        self.write(7)
        before = bytes_read(self.daemon.process.pid)
        self.backup()
        self.assertLess(bytes_read(self.daemon.process.pid) - before, self.TABLES * TABLE_SIZE // 2)

    def test_a_merge_reads_no_hashes_of_other_tables(self):
        before = bytes_read(self.daemon.process.pid)
        self.text("backup", "delete", "--force", "job", f"disk@{self.first}")
        self.assertLess(bytes_read(self.daemon.process.pid) - before, 1.5 * self.TABLES * TABLE_SIZE)

    def test_opening_reads_only_the_tables_in_use(self):
        self.open()
        self.assert_page(self.BLOCKS[-1] * BLOCK)
        self.assertLess(bytes_read(*self.readers()), self.TABLES * TABLE_SIZE // 2)

    def test_a_damaged_table_is_not_served(self):
        self.clear_entry(self.first, self.BLOCKS[5])
        self.open()
        self.assertEqual([self.read(5 * TABLE), self.read(5 * TABLE + 300 * M)], [MEDIUM_ERROR] * 2)
        self.assert_page(6 * TABLE)

    def test_the_scrub_finds_a_damaged_table(self):
        self.clear_entry(self.first, self.BLOCKS[5])
        self.set_time(self.now + SCRUB_DAYS * DAY)
        self.fails("damaged tables", "backup", "run", "job")
        self.backup()
        self.assert_restores(self.newest)

    def test_a_run_meets_a_damaged_table(self):
        (self.repository / "disk/hashes").unlink()
        self.clear_entry(self.first, self.BLOCKS[5])
        self.write(self.BLOCKS[5] + 1)
        self.fails("damaged", "backup", "run", "job")
        self.assertEqual(self.versions()[self.newest], "damaged")
        self.backup()
        self.assert_restores(self.newest)

    def test_a_run_finds_a_missing_table_at_once(self):
        self.text("backup", "set", "job", "keep_last=99")
        self.clear_entry(self.first, self.BLOCKS[5], whole_table=True)
        self.backup()
        self.assert_restores(self.newest)

    def lose_entry_of_successor(self, cache, whole_table=False):
        """Retention must keep the only good version."""
        self.clear_entry(self.middle, 4, whole_table)
        if not cache:
            self.file_of(self.first).with_suffix(".digests").unlink()
        self.fails("damaged tables", "backup", "run", "job")
        self.assertEqual([self.versions()[name] for name in (self.first, self.middle)], ["ok", "damaged"])
        self.assert_restores(self.first)

    def test_expiry_finds_a_lost_entry(self):
        self.lose_entry_of_successor(cache=True)

    def test_expiry_finds_a_lost_table(self):
        self.lose_entry_of_successor(cache=True, whole_table=True)

    def test_expiry_finds_a_lost_entry_without_the_cache(self):
        self.lose_entry_of_successor(cache=False)

    def test_wrong_caches_are_ignored(self):
        def flip(path):
            data = bytearray(path.read_bytes())
            data[0] ^= 1
            path.write_bytes(data)

        self.text("backup", "set", "job", "keep_last=99")
        hashes = self.repository / "disk/hashes"
        outdated = hashes.read_bytes()
        for harm in flip, pathlib.Path.unlink, lambda path: os.truncate(path, 8), lambda path: path.write_bytes(outdated):
            harm(hashes)
            self.night()
            harm(self.file_of(self.newest).with_suffix(".digests"))
            self.night()
        self.assertEqual(set(self.versions().values()), {"ok"})
        self.text("backup", "verify", "job")
        self.assert_restores(self.newest)

    def test_the_caches_go_with_their_versions(self):
        (self.repository / "disk/20200101-000000.digests").touch()  # of a version that 0.8.0 has deleted
        self.night()
        self.assertEqual(self.caches(), [*(f"{name}.digests" for name in self.versions()), "hashes"])
        for name in self.versions():
            self.text("backup", "delete", "--force", "job", f"disk@{name}")
        self.assertEqual(self.caches(), [])


class OtherDisks(BackupTest):
    def first_run_reads(self, name):
        self.text("lun", "add", "kvm", name, "size=1M")
        self.text("backup", "add", name, f"luns={name}", f"to={self.to}", "manual=on")
        before = bytes_read(self.daemon.process.pid)
        self.text("backup", "run", name)
        return bytes_read(self.daemon.process.pid) - before

    def test_a_first_run_reads_only_their_last_manifests(self):
        self.add_job("manual=on", "keep_last=99")
        self.backup()
        self.backup()
        before = self.first_run_reads("first")
        for path in self.repository.glob("disk/*.json"):
            if path.stem != self.newest:
                path.write_text(path.read_text() + " " * (M // 2))
        self.assertLess(self.first_run_reads("second") - before, M // 4)


class LargeDisk(BackupTest):
    SIZE = 1 << 40

    def test_a_deletion_reads_only_the_headers_of_other_versions(self):
        def deletion():
            oldest, before = next(iter(self.versions())), bytes_read(self.daemon.process.pid)
            self.text("backup", "delete", "--force", "job", f"disk@{oldest}")
            return bytes_read(self.daemon.process.pid) - before

        self.add_job("manual=on", "keep_last=99")
        costs = []
        for runs in 3, 7:
            for _ in range(runs):
                self.backup()
            costs.append(deletion())
        index = self.SIZE // TABLE * 8
        self.assertLess(costs[1] - costs[0], 6 * 2 * index)  # the listing before it reads each index once


class Restore(BackupTest):
    def setUp(self):
        super().setUp()
        self.write(*range(100), self.SIZE // BLOCK)
        self.add_job("manual=on")
        self.backup()

    def restore(self):
        """Returns what the daemon and the destination have read."""
        self.text("lun", "offline", "--force", "disk")
        before = bytes_read(self.daemon.process.pid)
        self.text("backup", "restore", "--force", "--no-snapshot", "job", "disk")
        self.assert_data(self.disk, self.saved[self.newest])
        return bytes_read(self.daemon.process.pid) - before

    def test_it_reads_the_disk_once_and_only_the_differences(self):
        self.write(3, 110, self.SIZE // BLOCK)
        self.write(50, zero=True)
        self.assertLess(self.restore(), self.SIZE + 2 * M)

    def test_it_needs_no_damaged_block_that_the_disk_has(self):
        self.damage(self.newest, self.pages[4 * BLOCK // PAGE])
        self.write(3)
        self.restore()

    def test_a_lost_entry_changes_nothing(self):
        OpenTest.clear_entry(self, self.newest, 4)
        self.write(3)
        self.text("lun", "offline", "--force", "disk")
        self.fails("damaged tables", "backup", "restore", "--force", "job", "disk")
        self.assert_data(self.disk, self.pages)


class RestoreFile(Restore):
    def test_zeroes_become_a_hole_again(self):
        self.write(110, zero=True)
        self.restore()
        with open(self.disk, "rb") as file:
            self.assertEqual(os.lseek(file.fileno(), 110 * BLOCK, os.SEEK_DATA), self.SIZE // BLOCK * BLOCK)

    def test_a_file_that_was_cut_short(self):
        self.text("lun", "offline", "--force", "disk")
        os.truncate(self.disk, 20 * BLOCK + 100)
        self.restore()

    def test_an_entry_that_is_lost_after_the_comparison(self):
        def answer():
            """The next frame that is no progress report."""
            while True:
                kind, length = struct.unpack(">3xcI16x", server.stdout.read(24))
                if kind != b"P":
                    return kind, server.stdout.read(length)

        requests = [{"op": "hello", "protocol": 1, "directory": str(self.repository)},
                    {"op": "compare", "lun": "disk", "version": self.newest}]
        command = PROGRAMS / "holdfast", "backup", "serve", self.repository
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as server:
            os.write(server.stdin.fileno(), b"".join(frame(b"J", json.dumps(request).encode()) for request in requests) + frame(b"H"))
            self.assertEqual([answer() for _ in range(3)][-1], (b"J", b"{}"))
            OpenTest.clear_entry(self, self.newest, 0)
            os.write(server.stdin.fileno(), frame(b"J", b"{}"))
            self.assertIn(b"this version is damaged", answer()[1])


class ReadError(Injected, BackupTest):
    def test_an_unreadable_block_is_overwritten(self):
        self.write(50)
        self.add_job("manual=on")
        self.backup()
        self.write(3)
        self.text("lun", "offline", "--force", "disk")
        self.injector.arm(FAIL, 1, "pread disk.img")
        self.text("backup", "restore", "--force", "--no-snapshot", "job", "disk")
        self.assertTrue(self.injector.hit())
        self.assert_data(self.disk, self.saved[self.newest])


class RestoreDevice(OnDevice, Restore):
    pass


del Restore

if __name__ == "__main__":
    main()
