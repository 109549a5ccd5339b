# SPDX-License-Identifier: Apache-2.0
"""A witness that changes or fails during its backup, and the backup commands for it. See also recover_witness.py."""
import os
import pathlib
import sys
import urllib.request

from backup_fixture import BLOCK, DAY, PAGE, SCRUB_DAYS, BackupTest, run
from command import IQN, PROGRAMS, main, soon
from injector import FAIL, Injector
from service import SECOND_PORT

# Stands in for ssh. Before it passes on a request with all the words in the first line of `hook`, it runs that script once.
RELAY = """
import os, select, sys
hook = sys.argv[1]
while select.select([0], [], []) and (data := os.read(0, 1 << 20)):
    if os.path.exists(hook) and all(word in data for word in open(hook, "rb").readline().split()[1:]):
        os.system(f"sh -e {hook} </dev/null >&2 && rm {hook}")
    sys.stdout.buffer.write(data)
    sys.stdout.buffer.flush()
"""
DATA = b"\7" * PAGE


class WitnessTest(BackupTest):
    def setUp(self):
        super().setUp()
        self.file = self.dir / "data/quorum.img"
        self.text("lun", "add", "kvm/5", "quorum", "type=witness", "path=quorum.img", "size=1M", "preallocate=off")
        with open(self.file, "r+b") as file:  # its block begins with a hole
            os.pwrite(file.fileno(), DATA, PAGE)
        self.prepare_destination()
        self.add_job("manual=on")

    def prepare_destination(self):
        pass

    def back_up(self, warning="^$", job="job"):
        """The directories of the witnesses that were saved."""
        self.set_time(self.now + 1)
        done = self.json("backup", "run", job)
        self.assertRegex(" ".join(each["text"] for each in self.json("backup", "list")["warnings"]), warning)
        return [witness["directory"] for witness in done.get("witnesses", [])]

    def files(self):
        return sorted(self.repository.glob("witness-*/2*.qcow2"))


class Commands(WitnessTest):
    def identity(self):
        return [self.luns()["quorum"][key] for key in ("lun", "type", "naa", "state")], hash(self.file.read_bytes())

    def test_restore(self):
        before = self.identity()
        for name in "quorum", *self.back_up():
            self.fails("cannot be restored in place", "backup", "restore", "--force", "--online", "job", name)
            self.fails("copies of one disk", "backup", "restore", "job", name, "copy")
            self.text("lun", "delete", "--force", "quorum")
            self.text("backup", "restore", "job", name)
            self.assertEqual(self.identity(), before)
        self.assertEqual(self.back_up(), [name])
        self.fails("no version of LUN other", "backup", "restore", "job", "other")
        self.lose_server(bare=True)
        self.fails("no version of LUN quorum", "backup", "restore", self.to, "quorum")
        self.text("backup", "restore", self.to, name)
        self.assertEqual(self.identity(), before)

    def test_two_jobs_with_one_destination(self):
        first = self.back_up()
        version = self.files()[0].stem
        self.text("lun", "add", "kvm", "second", "size=1M")
        self.text("backup", "add", "other", "luns=second", f"to={self.to}", "manual=on")
        self.assertNotEqual(self.back_up(job="other"), first)
        for *arguments, job in ("job", "quorum", "job"), (self.to, "quorum", "other"), (self.to, f"quorum@{version}", "job"):
            self.assertEqual([each["job"] for each in self.json("backup", "list", *arguments)["versions"]], [job])

    def test_damage_is_found_and_repaired(self):
        self.back_up()
        self.files()[0].write_bytes(self.files()[0].read_bytes().replace(DATA, bytes(PAGE)))
        self.set_time(self.now + SCRUB_DAYS * DAY)
        self.back_up("witness quorum: .* is damaged")
        self.fails("quorum@.* is damaged", "backup", "verify", "job")
        self.back_up()
        self.text("backup", "verify", "job")

    def test_retention_goes_on_after_an_error(self):
        self.back_up()
        [directory] = self.back_up()
        newest = self.files()[1]
        (self.repository / directory / "incoming.qcow2").mkdir()
        self.text("backup", "set", "job", "keep_last=1", "keep_daily=0", "keep_weekly=0")
        self.back_up("witness quorum: ")
        self.assertEqual(self.files(), [newest])

    def test_a_version_name_is_used_again(self):
        self.back_up()
        self.text("backup", "delete", "--force", "job", f"disk@{self.files()[0].stem}")
        self.assertEqual(self.json("backup", "run", "--force", "job")["witnesses"], [])
        self.assertEqual(self.json("backup", "list")["warnings"], [])

    def test_a_job_with_only_witnesses_says_that_it_waits(self):
        self.text("target", "add", f"{IQN}:votes", "hosts=a")
        self.text("lun", "add", "votes", "vote", "type=witness", "size=1M")
        self.assertIn("does not run", str(self.json("backup", "add", "other", "targets=votes", f"to={self.to}2", "manual=on")))
        listed = self.json("backup", "list")
        self.assertEqual((listed["jobs"][-1]["state"], [w for w in listed["warnings"] if w["name"] == "other"]), ("none", []))
        self.text("config", "set", "metrics.enabled=on", f"metrics.listen=127.0.0.1:{SECOND_PORT}")
        self.crash()
        soon(lambda: f":{SECOND_PORT:04X} 00000000:0000 0A" in pathlib.Path("/proc/net/tcp").read_text())  # it listens
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://127.0.0.1:{SECOND_PORT}/metrics") as answer:
            self.assertIn(b'overdue{backup="job"} 1\nholdfast_backup_overdue{backup="other"} 0', answer.read())
        self.assertNotIn("does not run", str(self.json("backup", "set", "other", "targets=votes,kvm")))

    def test_marks(self):
        run("truncate", "-s1M", self.dir / "data/fixed.img")
        self.text("lun", "add", "kvm", "fixed", "type=witness", "path=fixed.img", "readonly=on")
        self.assertEqual(len(self.back_up()), 2)
        run("cp", "-a", self.file.rename(self.dir / "served"), self.file)
        self.assertEqual(len(self.back_up("quorum.img was replaced")), 1)

    def readers(self):
        return run("sh", "-c", f"cat /proc/{self.daemon.process.pid}/task/*/comm 2>&1; true").count("hf-direct")

    def test_hung_readers_are_limited(self):
        served = self.file.rename(self.dir / "served")
        os.mkfifo(self.file)
        for count in 1, 2:
            job = self.request(cmd="backup run", source="job")["job"]
            soon(lambda: self.readers() == count)
            self.text("job", "cancel", str(job))
            self.idle()
        self.back_up("still does not respond")
        with open(self.file, "wb"):
            soon(lambda: not self.readers())
        served.rename(self.file)
        self.assertTrue(self.back_up())


class ReadErrors(WitnessTest):
    def make_daemon(self, environment):
        self.injector = Injector(self.dir / "faults")
        super().make_daemon([*environment, *self.injector.environment])

    def test_in_the_transfer_and_in_the_comparison(self):
        for nth in 1, 2:
            self.injector.arm(FAIL, nth, "pread quorum.img")
            self.assertEqual(self.back_up("witness quorum: "), [])
            self.assertTrue(self.injector.hit())
        self.assertEqual(self.files(), [])


class Changes(WitnessTest):
    def make_daemon(self, environment):
        super().make_daemon([each.replace("PATH=", f"PATH={self.dir}:") for each in environment])

    def prepare_destination(self):
        (self.dir / "relay.py").write_text(RELAY)
        (self.dir / "ssh").touch(0o755)
        relay = f"{sys.executable} -S {self.dir}/relay.py {self.dir}/hook"
        (self.dir / "ssh").write_text(f"#!/bin/sh\n{relay} | holdfast backup serve {self.dir}\n")
        self.to = f"ssh://root@127.0.0.1:{SECOND_PORT}{self.repository}"

    def during(self, words, script, warning="^$"):
        (self.dir / "hook").write_text(f"# {words}\n{script}\n")
        saved = self.back_up(warning)
        self.assertFalse((self.dir / "hook").exists())
        return saved

    def command(self, text):
        return f"{PROGRAMS}/holdfast --socket {self.socket} {text}"

    def test_data_moves_to_another_block(self):
        dd = f"dd if={self.file} of={self.file} bs={BLOCK} count=1 conv=notrunc"
        self.during("finish witness-", f"{dd} seek=1; {dd} skip=2")
        run("qemu-img", "compare", self.file, *self.files())

    def test_allocating_a_hole_is_no_change(self):
        hook = f"dd if=/dev/zero of={self.file} bs={BLOCK} seek=$(wc -l <{self.dir}/hook) count=1 conv=notrunc"
        (self.dir / "hook").write_text(f"# finish witness-\n{hook}\necho >>$0; false\n")  # so it runs at each attempt
        self.assertTrue(self.json("backup", "run", "job")["witnesses"][0]["consistent"])

    def test_it_is_cut_short(self):
        self.during("begin witness-", f"truncate -s0 {self.file}", "cut short")
        self.assertEqual(self.files(), [])

    def test_it_grows(self):
        self.assertTrue(self.during("finish witness-", self.command("lun resize quorum 2M")))

    def test_it_is_replaced_or_deleted(self):
        delete = self.command("lun delete --force quorum")
        add = self.command("lun add --force kvm quorum type=witness path=new.img size=1M")
        self.assertTrue(self.during("finish disk", f"{delete}; {add}"))
        self.assertFalse(self.during("begin witness-", delete))


main()
