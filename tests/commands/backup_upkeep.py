# SPDX-License-Identifier: Apache-2.0
"""Backups that are left alone: a full destination, a second server, bit rot, and a key with a minimum age."""
import fcntl
import json
import os
import re
import shutil
import struct
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from backup import ONLY_LAST, WithVersion
from backup_fixture import BLOCK, DAY, M, PAGE, SCRUB_DAYS, BackupTest, frame, run
from command import HANG_S, PROGRAMS, main, soon
from service import STORED


def serve(test, *requests, options=(), prefix=()):
    """Returns the output of `backup serve`."""
    hello = {"op": "hello", "protocol": 1, "directory": str(test.repository)}
    stream = b"".join(frame(b"J", json.dumps({"lun": "disk"} | r).encode()) for r in (hello, *requests))
    return subprocess.run([*prefix, PROGRAMS / "holdfast", "backup", "serve", *options, test.repository], input=stream,
                          stdout=subprocess.PIPE, timeout=HANG_S, check=False).stdout.decode("latin-1")


class Space(BackupTest):
    def setUp(self):
        super().setUp()
        self.mount(self.repository, "12M")
        self.add_job("manual=on", *ONLY_LAST)

    def make(self, *ranges):
        for blocks in ranges:
            self.write(*blocks)
            self.backup()
        return list(self.versions())

    def delete(self, version):
        self.text("backup", "delete", "--force", "job", f"disk@{version}")

    def assert_merged(self):
        self.assertEqual(sorted(path.stem for path in self.repository.glob("disk/*.qcow2")), list(self.versions()))
        self.assert_all_good()

    def test_growth_from_empty(self):
        self.assertEqual(len(self.make([], range(120), [1], [2], [3])), 3)
        self.text("status", "--check")
        self.assert_merged()

    def test_a_merge_needs_little_in_either_direction(self):
        for version in self.make(range(40), range(40, 90), range(90, 125))[:2]:
            self.fill_destination(leave=8 * BLOCK)
            self.delete(version)
            self.assert_merged()

    def test_deleting_frees_space_on_a_full_disk(self):
        first = self.make(range(60), range(40, 90))[0]
        self.fill_destination()
        self.delete(first)
        self.assertGreaterEqual(self.free_space(), 20 * BLOCK)
        self.assert_merged()

    def test_a_merge_that_has_to_wait_holds_no_blocks(self):
        for version in self.make(range(40), range(40, 70), range(20))[:2]:
            self.fill_destination()
            self.delete(version)
            self.assert_readable(self.newest)
        self.assertGreaterEqual(self.free_space(), 20 * BLOCK)
        self.backup()
        self.assert_merged()

    def test_the_rest_of_a_failed_merge_is_freed(self):
        """As version 0.4.0 has left it."""
        first = self.file_of(self.make([], range(120))[0])
        first.with_suffix(".json").rename(first.with_suffix(".expired"))
        with open(first, "ab") as file:
            file.write(b"x" * self.free_space())
        self.fails("No space left", "backup", "run", "job")
        self.backup()
        self.assert_merged()

    def test_keeping_fewer_versions_makes_room(self):
        self.make(*[range(50)] * 3)
        self.write(*range(50))
        self.fails("No space left.*keep fewer", "backup", "run", "job")
        self.text("backup", "set", "job", "keep_last=2")
        self.backup()
        self.assert_merged()

    def test_a_file_system_without_holes(self):
        def delete():
            return serve(self, {"op": "expire", "names": versions[:1], "force": True},
                         prefix=["strace", "-o/dev/null", "-einject=fallocate:error=EOPNOTSUPP"])

        versions = self.make(range(30), range(30, 90))
        self.fill_destination(leave=20 * BLOCK)
        self.assertIn("cannot punch holes", delete())
        self.assertEqual(list(self.versions()), versions)
        self.fill_destination(leave=40 * BLOCK)
        self.assertNotIn('"error"', delete())
        self.assertEqual(list(self.versions()), versions[1:])
        self.assert_merged()

    def test_all_writes_are_durable_before_a_hole_is_punched(self):
        """A hole can reach the disk before an earlier write, such as that of the entry which pointed there."""
        for version in self.make(range(20), range(20, 50), range(50, 70))[:2]:
            serve(self, {"op": "expire", "names": [version]}, prefix=["strace", "-epwrite64,fdatasync,fallocate", f"-o{self.dir}/trace"])
            unsynced, at_holes = set(), []
            for call, fd in re.findall(r"(?m)^(\w+)\((\d+)", (self.dir / "trace").read_text()):
                if call == "pwrite64":
                    unsynced.add(fd)
                elif call == "fdatasync":
                    unsynced.discard(fd)
                else:
                    at_holes.append(len(unsynced))
            self.assertGreater(len(at_holes), 3)
            self.assertEqual(set(at_holes), {0})
        self.assert_merged()

    def test_qemu_keeps_its_version(self):
        first = self.make(range(9), [1], [2])[0]
        before = self.file_of(first).read_bytes()
        with subprocess.Popen(["qemu-io", "-r", self.file_of(first)], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as qemu:
            self.assertTrue(qemu.stdout.read(1))  # its prompt
            self.assertIn(first, self.make([3]))
            self.fails("such as QEMU", "backup", "delete", "--force", "job", f"disk@{first}")
            self.assertTrue(self.file_of(first).read_bytes() == before)
            self.text("status", "--check")
        self.assertEqual(len(self.make([4])), 3)
        self.assert_merged()


class Servers(WithVersion):
    def recover(self, *flags):
        """Onto a new server. The former one is put aside."""
        self.swap_server()
        self.text("backup", "restore", *flags, self.to, "disk")
        self.pages = dict(self.saved[self.newest])
        self.add_job("manual=on", *ONLY_LAST)

    def assert_stale(self):
        before = self.versions()
        for command in ("backup", "run", "job"), ("backup", "run", "job"), ("status", "--check"):
            self.fails(f"another server or disk has added disk@{self.newest}", *command)
        self.assertEqual(self.versions(), before)

    def test_the_former_server_is_refused_until_it_is_forced(self):
        self.recover()
        for block in range(4):
            self.write(block)
            self.backup()
        self.assertEqual(list(self.versions().values()), ["held", "ok", "ok", "ok"])
        self.swap_server()
        self.assert_stale()
        self.backup("--force")
        self.backup()
        self.swap_server()
        self.assert_stale()
        self.restore_in_place(self.newest)
        self.backup()
        self.assert_all_good()

    def test_a_spare_that_has_fallen_behind(self):
        self.recover()
        self.swap_server()
        self.set_time(self.now - DAY)
        self.backup()
        self.swap_server()
        self.assert_stale()

    def test_a_later_version_with_a_lower_sequence(self):
        later = [self.backup() and self.newest for _ in range(2)]
        self.recover()
        for version in later:
            self.text("backup", "delete", "--force", "job", f"disk@{version}")
        self.backup()
        self.swap_server()
        self.assert_stale()

    def test_a_forced_retry_of_another_disk_deletes_nothing(self):
        self.backup()
        self.lose_server(bare=False)
        self.text("backup", "set", "job", "keep_last=1")
        self.fails("is not the disk", "backup", "run", "job")
        self.backup("--force")
        self.assertEqual(list(self.versions().values()), ["held", "held", "ok"])

    def test_the_stored_change_of_servers(self):
        manifest = {"name": "20300101-000000", "sequence": 2, "series": 1, "taken_over": self.first}
        serve(self, {"op": "begin", "size": self.SIZE, "previous": self.first}, {"op": "finish"}, {"op": "commit", "manifest": manifest})
        self.assertEqual(list(self.versions().values()), ["held", "ok"])

    def test_the_guide_finds_the_newest_version(self):
        self.set_time(self.now - DAY)
        self.backup()
        with open("docs/restore.md") as guide:
            line = next(line for line in guide if line.startswith("newest=")).replace("/srv/backup/csv1", f"{self.to}/disk")
        self.assertEqual(run("sh", "-c", line + 'echo "$newest"'), str(self.file_of(self.newest)))

    def test_the_stored_head(self):
        self.lose_server(bare=True)
        self.repository.rename(self.dir / "unused")
        run("tar", "-C", self.dir, "-xf", STORED / "0.4.0.backups.tar.xz", "backups")
        self.text("backup", "restore", self.to, "disk")
        [path] = self.dir.glob("state/*.lineage")
        self.assertEqual(json.loads(path.read_text())["heads"][0][1:], [2102930670, 2102930670, 2, self.now])

    def test_a_rehearsal_takes_nothing_over(self):
        self.recover("--rehearsal")
        self.fails("(?s)is not the disk.*remove the job", "backup", "run", "job")
        self.swap_server()
        self.backup()
        self.assertEqual(set(self.versions().values()), {"ok"})

    def test_a_rehearsal_on_an_image_of_the_server(self):
        self.restore_in_place(self.first, "--rehearsal")
        for _ in range(2):
            self.fails("(?s)is not the disk.*remove the job", "backup", "run", "job")
        self.restore_in_place(self.first)
        self.backup()

    def forget_base(self):
        self.text("snapshot", "delete", f"disk@auto-backup-{self.newest}.job")

    def test_an_earlier_image_of_this_server(self):
        [path] = self.dir.glob("state/*.lineage")
        earlier = path.read_text()
        for hours in 1, -2:
            self.set_time(self.now + hours * 3600)
            self.backup("--force")
            self.forget_base()
            path.write_text(earlier)
            self.assert_stale()
        self.set_time(self.now + DAY)
        self.backup("--force")
        self.forget_base()
        path.write_text(earlier)
        self.text("backup", "delete", "--force", "job", f"disk@{self.first}")
        self.assert_stale()

    def test_the_writer_is_not_refused(self):
        self.text("snapshot", "create", "disk", "early")
        for version in [self.backup() and self.newest for _ in range(2)]:
            self.text("backup", "delete", "--force", "job", f"disk@{version}")
        self.backup()
        self.forget_base()
        self.text("lun", "offline", "--force", "disk")
        self.text("snapshot", "rollback", "--force", "disk@early")
        self.text("lun", "online", "--force", "disk")
        self.await_luns()
        self.backup()
        self.forget_base()
        self.restore_in_place(self.first)
        (self.dir / "alias").symlink_to(self.repository)
        self.text("backup", "set", "job", f"to={self.dir}/alias")
        self.backup()
        self.assertEqual(set(self.versions().values()), {"ok"})

    def test_a_second_destination_after_a_recovery(self):
        for step in self.recover, self.backup:
            self.text("backup", "add", "far", "luns=disk", f"to={self.dir}/far", "manual=on")
            self.text("backup", "run", "far")
            step()
        self.swap_server()
        self.fails("another server or disk", "backup", "run", "far")

    def test_a_copy_takes_the_place_of_the_original(self):
        self.text("backup", "restore", "--force", "job", "disk", "copy")
        self.backup()
        self.text("lun", "rename", "--force", "disk", "spoilt")
        self.text("lun", "rename", "--force", "copy", "disk")
        self.text("backup", "set", "job", "luns=disk")
        self.backup()
        self.assert_all_good()


class Rot(WithVersion):
    def page(self, block):
        return self.pages[block * BLOCK // PAGE]

    def flip_entry(self, version, block, bits):
        data = bytearray(self.file_of(version).read_bytes())
        at = struct.unpack_from(">Q", data, struct.unpack_from(">Q", data, 40)[0])[0] % (1 << 63) + 8 * block
        struct.pack_into(">Q", data, at, struct.unpack_from(">Q", data, at)[0] ^ bits)
        self.file_of(version).write_bytes(data)

    def run_after(self, days):
        self.set_time(self.now + days * DAY)
        return self.json("backup", "run", "job")

    def salvage(self, lost):
        result = self.json("backup", "restore", "--force", "--salvage", "job", "disk", "copy")
        self.assertEqual([(r["offset"] // BLOCK, r["length"] // BLOCK) for r in result["lost"]], lost)
        self.assert_data(self.dir / "data/copy.img",
                         {n: page for n, page in self.pages.items() if not any(0 <= n * PAGE // BLOCK - at < count for at, count in lost)})
        self.text("lun", "delete", "--force", "copy")
        return result

    def test_a_cycle_reads_each_block_once(self):
        self.text("lun", "resize", "disk", "7G")
        self.write(*range(8192, 14 * 8192, 8192))
        blocks = [self.run_after(days)["verified"] // BLOCK for days in (4, 4, -4, 4, 4, 4, 4)]
        self.assertEqual(sum(blocks), 40 + 13)
        self.assertLessEqual(set(blocks[:-1]), {1, 2, 3})

    def test_the_stored_position(self):
        (self.repository / "disk/scrub").write_text(f'{{"holdfast_scrub": 1, "time": {self.now}, "position": 2246400, "unhealed": []}}')
        self.assertEqual([self.run_after(1)["verified"] for _ in range(3)], [0, 40 * BLOCK, 0])

    def test_all_versions_are_healed(self):
        self.damage(self.first, self.page(3))
        self.set_time(self.now + SCRUB_DAYS * DAY)
        for command in ("backup", "run", "job"), ("status", "--check"):
            self.fails(f"1 damaged block of 64 KiB, the first at byte {3 * BLOCK}", *command)
        self.assertEqual(self.run_after(0)["healed"], BLOCK)
        self.text("status", "--check")
        self.assert_restores(self.first)

    def test_a_block_that_the_lun_has_lost_is_a_problem(self):
        self.damage(self.first, self.page(3))
        self.write(3)
        before = self.file_of(self.first).read_bytes()
        self.assertEqual(self.run_after(SCRUB_DAYS)["healed"], 0)
        self.assertTrue(self.file_of(self.first).read_bytes() == before)
        self.crash()
        self.fails(f"damage in 1 of 2 versions, up to disk@{self.first}", "status", "--check")
        self.assertEqual([p["kind"] for p in self.json("problem", "list")["problems"]], ["backup_damaged"])
        self.text("backup", "delete", "--force", "job", f"disk@{self.first}")
        self.text("status", "--check")

    def test_a_lost_entry_of_an_older_version(self):
        self.write(3, zero=True)
        self.backup()
        older = self.newest
        self.write(3)
        self.backup()
        self.flip_entry(older, 3, 1)
        self.run_after(SCRUB_DAYS)
        self.assertEqual(self.versions()[older], "damaged")

    def test_a_flipped_bit_in_the_hashes(self):
        self.flip_entry(self.first, BLOCK // 8, 1)  # they follow the entries
        self.file_of(self.first).with_suffix(".digests").unlink()  # then a run checks all tables
        self.backup()
        self.assertEqual([w["kind"] for w in self.json("backup", "list")["warnings"]], ["damaged"])
        for _ in range(2):
            self.backup()
        self.assertEqual(list(self.versions().values()), ["ok"] * 3)
        self.assert_all_good()

    def test_an_unreadable_position_postpones_nothing(self):
        (self.repository / "disk/scrub").unlink()
        self.assertEqual(self.run_after(1)["verified"], 0)
        (self.repository / "disk/scrub").unlink()
        (self.repository / "disk/scrub").mkdir()
        self.assertEqual(self.run_after(1)["verified"], 40 * BLOCK)

    def test_healing_follows_no_wrong_entry(self):
        self.flip_entry(self.first, 3, BLOCK)
        self.fails("1 damaged block", "backup", "verify", "job")
        self.assertEqual(self.run_after(0)["healed"], 0)
        self.text("backup", "verify", "job", f"disk@{list(self.versions())[-1]}")

    def test_salvage(self):
        for block in 0, 15, 16, 39:
            self.damage(self.first, self.page(block))
        self.fails("--salvage", "backup", "restore", "--dry-run", "job", "disk", "copy")
        result = self.salvage([(0, 1), (15, 2), (39, 1)])
        self.assertEqual((result["lost_bytes"], result["uncertain"]), (4 * BLOCK, False))
        self.text("lun", "offline", "--force", "disk")
        for flag in "--dry-run", "--force":
            self.assert_data(self.disk, self.pages)
            self.assertRegex(self.text("backup", "restore", flag, "--salvage", "job", "disk"),
                             f"(?s){4 * BLOCK} bytes are damaged.*{2 * BLOCK} bytes at byte {15 * BLOCK}")
        self.assert_data(self.disk, {n: page for n, page in self.pages.items() if n * PAGE // BLOCK not in (0, 15, 16, 39)})

    def test_salvage_with_damaged_tables(self):
        self.write(5)
        self.backup()
        self.flip_entry(self.first, 7, 1 << 50)
        self.assertTrue(self.salvage([(7, 1)])["uncertain"])
        self.file_of(self.first).unlink()
        self.salvage([(0, 5), (6, 122)])

    def test_an_idle_run_reads_no_table(self):
        manifest = {"name": "20300101-000000", "sequence": 2, "time": self.now}
        output = serve(self, {"op": "begin", "size": self.SIZE, "previous": self.first}, {"op": "finish"},
                       {"op": "commit", "manifest": manifest}, {"op": "scrub"}, {"op": "expire", "names": [self.first]},
                       prefix=["strace", "-epread64", f"-o{self.dir}/trace"])
        self.assertEqual(list(self.versions()), [manifest["name"]], output)
        self.assertEqual((self.dir / "trace").read_text().count(f"= {3 * BLOCK}\n"), 0)


class MinimumAge(WithVersion):
    SSH = True

    def authorize(self):
        (self.dir / "authorized_keys").write_text(self.text("backup", "key", self.to))

    def age(self, version, days):
        os.utime(self.file_of(version).with_suffix(".json"), (time.time() - days * DAY,) * 2)

    def test_the_clock_of_the_destination_counts(self):
        self.text("backup", "set", "job", "keep_last=1")
        self.age(self.first, 100)
        self.fails("cannot delete", "backup", "delete", "--force", "job", f"disk@{self.first}")
        self.set_time(self.now + 400 * DAY)
        self.backup()
        second = self.newest
        for days in -1, 6:  # a clock may have been set back
            self.age(second, days)
            self.fails("until the next version is 1w old", "backup", "delete", "--force", "job", f"disk@{self.first}")
        self.text("status", "--check")
        self.age(second, 8)
        self.backup()
        self.assertEqual(list(self.versions()), [second, self.newest])

    def test_the_last_version_is_deleted_a_week_after_the_request(self):
        def deleted(days):
            os.utime(retired, (time.time() - days * DAY,) * 2)
            return not self.holdfast("backup", "delete", "--force", self.to, f"disk@{self.newest}").status

        retired = self.repository / "disk/retired"
        self.age(self.first, 100)
        retired.mkdir()
        self.assertFalse(deleted(8))
        retired.rmdir()
        self.fails("until 1w after the first request", "backup", "delete", "--force", "job", f"disk@{self.first}")
        self.assertFalse(deleted(6))
        self.assertLess(retired.stat().st_mtime, time.time() - DAY)
        self.backup()
        self.assertFalse(retired.exists())
        self.text("backup", "remove", "job")
        self.text("lun", "delete", "--force", "disk")
        self.age(self.newest, 100)
        self.fails("after the first request", "backup", "delete", "--force", self.to, f"disk@{self.newest}")
        self.assertTrue(deleted(8))
        self.text("backup", "delete", "--force", self.to, f"disk@{self.first}")
        self.assertEqual(self.versions(), {})

    def test_a_schedule_that_it_cannot_sustain(self):
        (self.repository / "second").mkdir()
        for command in ("set", "job"), ("add", "second", "luns=disk", f"to={self.to}/second"):
            self.assertIn("expected every=12m or more", self.refused(1, "refused", "backup", *command, "every=11m"))
        self.text("backup", "set", "job", "every=12m")
        self.text("status", "--check")
        self.text("backup", "set", "--force", "job", "every=10m")
        self.fails("keeps each version for 1w", "status", "--check")
        super().authorize()
        self.text("backup", "set", "job", "every=1m")
        self.backup()
        self.text("status", "--check")

    def test_a_young_version_with_a_damaged_manifest(self):
        self.backup()
        self.age(self.first, 100)
        self.file_of(self.newest).with_suffix(".json").write_text("damaged")
        self.fails("cannot delete", "backup", "delete", "--force", "job", f"disk@{self.newest}")

    def test_no_request_changes_a_version(self):
        def add(lun="disk", **manifest):
            begin = {"op": "begin", "size": M, "previous": self.first, "uuid": self.luns()["disk"]["uuid"]}
            return [request | {"lun": lun} for request in (begin, {"op": "finish"}, {"op": "commit", "manifest": manifest})]

        before = self.file_of(self.first).read_bytes()
        self.age(self.first, 100)
        for suffix in "damaged", "pending", "expired":  # a destination may be any directory below that of the key
            self.file_of(self.first).with_suffix(f".{suffix}").mkdir()
        for requests in add(name=self.first, sequence=2), add(name="20000101-000000", sequence=0):
            self.assertIn('"error"', serve(self, *requests, options=["--min-age=7d"]))
        requests = [*add("other", name="20000101-000000", sequence=2, time=1), {"op": "scrub", "lun": "other"},
                    {"op": "expire", "lun": "other", "names": [self.first], "force": True}]
        self.assertIn("cannot delete", serve(self, *requests, options=["--min-age=7d"]))
        self.assertTrue((self.repository / f"other/{self.first}.qcow2").read_bytes() == before)
        self.text("backup", "verify", self.to, f"other@{self.first}")

    def test_a_directory_in_use_is_not_renamed(self):
        begin = {"op": "begin", "size": M, "previous": self.first, "uuid": self.luns()["disk"]["uuid"]}
        self.assertIn("another backup", serve(self, begin, {"op": "finish"}, begin | {"lun": "other"}))
        self.assertEqual([path.name for path in self.repository.glob("[!.]*")], ["disk"])

    def test_a_directory_is_replaced_while_a_writer_waits(self):
        directory, trace = self.repository / "disk", self.dir / "trace"
        shutil.copytree(directory, self.dir / "copy")
        with ThreadPoolExecutor() as pool, open(directory / "lock", "w") as lock:
            fcntl.lockf(lock, fcntl.LOCK_EX)
            output = pool.submit(serve, self, {"op": "expire", "names": [self.first]}, prefix=["strace", "-efcntl", f"-o{trace}"])
            soon(lambda: trace.exists() and "EAGAIN" in trace.read_text())
            directory.rename(self.dir / "moved")
            (self.dir / "copy").rename(directory)
        self.assertIn("another backup", output.result())
        self.assert_readable(self.first)

    def test_a_bad_age_serves_nothing(self):
        for age in "7", "-1d", "", "99999999999999999999w":
            self.assertEqual(serve(self, options=[f"--min-age={age}"]), "", age)


main()
