# SPDX-License-Identifier: Apache-2.0
"""The list of problems in all outputs, repairs, and acknowledgements. tests/unit/test_problems.c has their timing."""
import json
import os
import pathlib
import re
import shlex
import shutil
import socket
import subprocess
import threading
import time
import urllib.request

from command import HANG_S, IQN, TARGET, CommandTest, GatewayTest, main, soon
from fixture import API_PORT
from service import STORED

LEVELS = ["ok", "warning", "critical"]


class Problems(CommandTest):
    def configuration(self):
        # An allocated disk has no warning, however full the file system is.
        (self.dir / "disk.img").write_bytes(b"\1" * (1 << 20))
        return (super().configuration().replace("limits: {", "limits: {sessions: 10, ")
                + f"      - {{lun: 1, name: other, backend: memory, size: 1M, filters: 'fault:op=write,hang,while={self.dir}/hang'}}\n"
                + f'metrics: {{enabled: on, listen: "127.0.0.1:{API_PORT}"}}\n')

    def web(self, path):
        def listens():
            with socket.socket() as s:
                return not s.connect_ex(("127.0.0.1", int(API_PORT)))
        soon(listens)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://127.0.0.1:{API_PORT}/{path}", timeout=HANG_S) as answer:
            return answer.read().decode()

    def problems(self):
        return self.request(cmd="problem list")["problems"]

    def problem(self, kind):
        soon(lambda: kind in [p["kind"] for p in self.problems()])
        return next(p for p in self.problems() if p["kind"] == kind)

    def agree(self, health, *kinds):
        """Waits for these problems, of which acknowledged ones are in brackets, and compares all outputs."""
        soon(lambda: [f"({p['kind']})" if p["acknowledged"] else p["kind"] for p in self.problems()] == list(kinds))
        problems, plain, check = self.problems(), self.text("status"), self.holdfast("status", "--check")
        self.assertEqual(check.status, LEVELS.index(health), check)
        self.assertRegex(plain, f"health +{health}\n")
        self.assertEqual(plain.count("WARNING"), sum(not p["acknowledged"] for p in problems))
        for p in problems:
            for output in plain, check.out, self.text("problem", "list"):
                self.assertIn(p["text"], output)
            self.assertIn(p["repair"] or "", plain)
        # The HTTP server may repeat a recent answer.
        lines = {f'holdfast_problem{{kind="{p["kind"]}",subject="{p["subject"]}",severity="{p["level"]}"}} {int(not p["acknowledged"])}'
                 for p in problems}
        soon(lambda: set(re.findall(r"^holdfast_problem.*", self.web("metrics"), re.M)) == lines)

        def page():
            now = json.loads(self.web("page/now.json"))
            return now["health"], [{key: p[key] for key in p if key != "group"} for p in now["problems"]]
        soon(lambda: page() == (health, problems))

    def repair(self, kind=None):
        for command in (self.problem(kind) if kind else self.problems()[0])["repair"].split(" && "):
            self.text(*shlex.split(command.replace("$$", "1"))[1:])
        self.agree("ok")

    def test_repairs(self):
        self.text("lun", "offline", "disk")
        self.agree("warning", "lun_offline")
        self.assertEqual([lun["served"] for lun in self.luns().values()], [False, True])
        self.repair()
        self.config.write_text(self.config.read_text().replace("hosts: [a]", "hosts: [a, b]"))
        self.agree("warning", "config_changed")
        self.repair()
        hosts = self.hosts()
        hosts.tell("open", TARGET, f"{IQN}:a", 9)
        self.agree("warning", "session_limit")
        self.repair()

    def test_repairs_of_disks(self):
        self.text("lun", "add", "kvm/2", "bad", "backend=memory", "size=1M", f"filters=fault:op=write+flush,while={self.dir}/fail")
        hosts = self.hosts()
        session = hosts.login("a")
        hosts.ask(session, {"lun": 2}, "00" * 6)
        hosts.tell("write_at", session, 2, 0, 512)
        (self.dir / "fail").touch()
        hosts.ask(session, {"lun": 2}, "35" + "00" * 9)
        (self.dir / "fail").unlink()
        self.repair("lun_failed")
        (self.dir / "fail").touch()
        for _ in range(5):
            hosts.tell("write_at", session, 2, 0, 512)
        (self.dir / "fail").unlink()
        self.repair("lun_io_errors")
        os.truncate(self.dir / "disk.img", 4096)
        self.problem("lun_shrunk")
        (self.dir / "disk.img").write_bytes(b"\1" * (1 << 20))
        self.repair("lun_shrunk")

    def test_repair_of_a_snapshot(self):
        self.text("lun", "set", "disk", f"snapshots.before=test -e {self.dir}/works")
        self.holdfast("snapshot", "create", "disk", "first")
        (self.dir / "works").touch()
        self.repair("snapshot_failed")

    def test_repair_of_a_witness(self):
        self.text("lun", "add", "kvm", "quorum", f"path={self.dir}/quorum.img", "size=1M", "type=witness")
        self.text("lun", "remove", "--force", "other")
        self.text("lun", "remove", "--force", "disk")
        self.repair("witness_no_lane")

    def test_repairs_of_backups(self):
        (self.dir / "backups").mkdir()
        self.text("backup", "add", "job", "luns=disk", f"to={self.dir}/backups", "manual=on")
        self.repair("backup_none")
        (self.dir / "backups").rename(self.dir / "away")
        (self.dir / "backups").touch()
        self.holdfast("backup", "run", "job")
        (self.dir / "backups").unlink()
        (self.dir / "away").rename(self.dir / "backups")
        self.repair("backup_failed")

    def test_deleted_state_dir(self):
        soon((self.dir / "state/applied.yaml").exists)
        shutil.rmtree(self.dir / "state")
        self.agree("critical", "state_dir_deleted")
        self.assertIn("no: state_dir ", self.holdfast("can-stop").out)
        self.assertIn("only until the next start", self.holdfast("problem", "ack", "state_dir_deleted").err)
        self.text("can-stop")

    def test_a_stop_would_lose_open_files(self):
        (self.dir / "disk.img").unlink()
        (self.dir / "state").rename(self.dir / "moved")
        self.agree("critical", "lun_deleted", "state_dir_hidden")
        self.assertRegex(self.holdfast("can-stop").out, "^no: disk: .*\nno: state_dir ")

    def test_metrics_address_in_use(self):
        self.daemon.kill()
        with socket.create_server(("127.0.0.1", int(API_PORT))):
            self.start_daemon()
            soon(lambda: [p["kind"] for p in self.problems()] == ["metrics"])
            self.assertRegex(self.holdfast("status", "--check").out, f"^HOLDFAST WARNING: .*:{API_PORT}: .*in use")
        self.agree("ok")

    def test_the_next_start_would_fail(self):
        good = self.config.read_text()
        self.config.write_text(good + "nosuch: 1\n")
        self.assertIsNone(self.problem("config_invalid")["repair"])
        self.text("problem", "ack", "config_invalid")
        self.assertRegex(self.holdfast("can-stop").out, "^no: .*the next start would fail")
        self.config.write_text(good)
        (self.dir / "disk.img").rename(self.dir / "moved.img")
        self.agree("warning", "lun_moved")
        self.assertRegex(self.holdfast("can-stop").out, "^no: disk: ")
        self.text("problem", "ack", "lun_moved")
        self.text("can-stop")

    def test_less_space_ends_an_acknowledgement(self):
        self.need_mounts()
        small = self.dir / "small"
        small.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=10M", "none", small], check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", small], check=True)
        (small / "first").write_bytes(bytes(8400 << 10))
        self.text("lun", "add", "kvm", "thin", f"path={small}/thin.img", "size=5M")
        self.problem("lun_nearly_full")
        self.text("problem", "ack", "lun_nearly_full")
        self.agree("ok", "(lun_nearly_full)")
        (small / "second").write_bytes(bytes(1700 << 10))
        self.agree("warning", "lun_nearly_full")

    def test_degraded_raid(self):
        """The file system is on a logical volume in a partition of md0. Nothing uses md1."""
        def write(name, text):
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / "new").write_text(f"{text}\n")
            (root / "new").rename(root / name)
        root, device = self.dir / "sys", self.dir.stat().st_dev
        (root / "dev/block").mkdir(parents=True)
        for name, number in (("md0", "9:900"), ("md1", "9:901"), ("md0/md0p1", "259:900"),
                             ("dm-0", f"{os.major(device)}:{os.minor(device)}")):
            write(f"block/{name}/dev", number)
            (root / "block" / name / "holders").mkdir()
            (root / "dev/block" / number).symlink_to(root / "block" / name)
        (root / "block/md0/md0p1/holders/dm-0").symlink_to(root / "block/dm-0")
        write("block/md1/md/degraded", 1)
        write("block/md0/md/degraded", 0)
        write("block/md0/md/sync_action", "check")
        self.daemon.kill()
        self.daemon.command = ("env", f"HOLDFAST_SYSFS={root}", *self.daemon.command)
        self.start_daemon()
        self.text("lun", "set", "--force", "disk", "readonly=on")
        self.text("upgrade")
        self.agree("ok")
        write("block/md0/md/degraded", 1)
        soon(lambda: self.problem("raid_degraded")["text"] == "the RAID md0 below LUN disk and 1 more is degraded by 1 disk")
        self.text("problem", "ack", "raid_degraded", "md0")
        write("block/md0/md/sync_action", "recover")
        self.agree("ok", "(raid_degraded)")
        self.assertIn("being rebuilt", self.text("status"))
        write("block/md0/md/degraded", 2)
        self.text("lun", "remove", "--force", "disk")
        self.agree("warning", "raid_degraded")
        self.assertIn("below state_dir is degraded by 2 disks", self.text("status"))

    def test_no_luns(self):
        for lun in "disk", "other":
            self.text("lun", "remove", "--force", lun)
        self.agree("ok")

    def test_acknowledgement(self):
        for lun in "disk", "other":
            self.text("lun", "offline", "--force", lun)
        self.agree("warning", "lun_offline", "lun_offline")
        self.refused(1, "not_found", "problem", "ack", "lun_offline", "nosuch")
        self.text("problem", "ack", "lun_offline", "disk")
        self.agree("warning", "(lun_offline)", "lun_offline")
        before = self.json("problem", "ack", "lun_offline")["problems"]
        self.daemon.kill()
        self.start_daemon()
        self.text("upgrade")
        self.agree("ok", "(lun_offline)", "(lun_offline)")
        self.assertEqual(self.problems(), before)
        self.text("problem", "unack", "lun_offline", "other")
        self.text("lun", "online", "disk")
        self.text("lun", "offline", "disk")
        self.agree("warning", "lun_offline", "lun_offline")
        soon(lambda: "offline" not in (self.dir / "state/acknowledged.json").read_text())

    def test_acknowledgement_by_host_name(self):
        self.text("secret", "set", "a", "--generate", "--user", "a")
        self.hosts().tell("login", TARGET, f"{IQN}:a")
        self.agree("warning", "host_refused")
        self.refused(1, "not_found", "problem", "ack", "host_refused", "b")
        self.text("problem", "ack", "host_refused", "a")
        self.agree("ok", "(host_refused)")

    def test_stored_format(self):
        self.text("lun", "offline", "disk")
        for text, health, kind in (("{", "warning", "lun_offline"),
                                   ((STORED / "0.4.1.acknowledged.json").read_text(), "ok", "(lun_offline)")):
            self.daemon.kill()
            (self.dir / "state/acknowledged.json").write_text(text)
            self.start_daemon()
            self.agree(health, kind)
        self.assertEqual(self.problems()[0]["since"], "2026-12-30T00:00:00.000Z")

    def test_slow_host_and_slow_disk(self):
        self.text("lun", "add", "kvm/2", "ram", "backend=memory", "size=1M")
        hosts = self.hosts()
        session = hosts.login("a")
        hosts.ask(session, {"lun": 2}, "00" * 6)
        for _ in range(3):
            self.assertEqual(hosts.tell("stall", session, 2), "asked")
            time.sleep(1.2)
            self.assertEqual(hosts.tell("go_on", session), "status 00")
        self.assertEqual(self.luns()["ram"]["state"], "ready")
        hosts.ask(session, {"lun": 1}, "00" * 6)
        (self.dir / "hang").touch()
        for lba in range(3):
            hosts.tell("write_at", session, 1, lba * 512, 512, "&")
        soon(lambda: self.luns()["other"]["tasks"] == 3)
        time.sleep(1.2)
        (self.dir / "hang").unlink()
        self.agree("warning", "lun_slow")

    def test_stores(self):
        self.text("lun", "add", "kvm", "thin", f"path={self.dir}/thin.img", "size=5M")
        self.assertEqual([store["luns"] for store in self.request(cmd="status")["stores"]], [2])
        store, fs = self.request(cmd="status")["stores"][0], os.statvfs(self.dir)
        self.assertEqual(store["free"] + store["used"], fs.f_blocks * fs.f_frsize)
        self.assertRegex(self.text("status"), f"{self.dir}:\n .* free, .* used, 6(.0)?M promised to 2 LUNs")

    def test_daemon_of_0_4_0(self):
        self.text("lun", "offline", "disk")
        self.agree("warning", "lun_offline")
        answer = self.answer(cmd="status")
        for member in "problems", "health", "stores", "hosts":
            answer["result"].pop(member, None)
        for member in "served", "repair", "degree":
            del answer["result"]["troubles"][0][member]

        def serve():
            with server.accept()[0] as client, client.makefile("rb") as requests:
                requests.readline()
                client.sendall(json.dumps(answer).encode() + b"\n")
        with socket.create_server(str(self.dir / "old"), family=socket.AF_UNIX) as server:
            for options, text in ([], "WARNING: disk: "), (["--check"], "HOLDFAST WARNING: disk: "), (["--counts"], "served 1\ntotal 2\n"):
                threading.Thread(target=serve, daemon=True).start()
                self.assertIn(text, self.bare("--socket", self.dir / "old", "status", *options).out)

    def test_suggested_commands_parse(self):
        """A repair is a complete command. Advice may name one without its arguments."""
        files = [*pathlib.Path("target/control").glob("*.c"), *map(pathlib.Path, ["target/base/health.c", "target/live/config_watch.c",
                                                                                  "witness/health.c"])]
        source = re.sub(r'"\s+"', "", "".join(file.read_text() for file in files))
        repairs = {command for line in re.findall(r'"(holdfast [^"]*)"', source) for command in re.split(r" && | \| ", line)}
        # Each of these changes something, and prints no secret. A new one needs a test that it ends its problem.
        self.assertEqual({" ".join(command.split()[1:3]) for command in repairs},
                         {"lun online", "lun offline", "lun recover", "reload", "upgrade", "config set", "snapshot create", "backup run",
                          "pair repair", "cluster export", "cluster import"})
        for command in sorted(repairs):
            with self.subTest(command):
                done = self.holdfast(*re.sub(r"%[.\d]*s", "nosuch", re.sub(r"%lld|\$\$", "20", command)).split()[1:])
                self.assertNotEqual(done.status, 2, done.err)
        names = self.command_names()
        for command in sorted(set(re.findall(r"'holdfast ([a-z][^'\"]*)'", source))):
            with self.subTest(command):
                name, = (name for name in names if f"{command} ".startswith(f"{name} "))
                for option in re.findall(r"--[a-z-]+", command):
                    self.assertIn(option, self.bare("help", *name.split()).out)


class Pool(GatewayTest):
    def test_space(self):
        while not (store := self.request(cmd="status")["stores"][0])["size"] and self.request(cmd="status")["uptime_s"] < HANG_S:
            time.sleep(1)
        self.assertEqual(store, {"type": "pool", "name": "rbd", "size": 6000, "used": 1000, "free": 5000, "luns": 1, "promised": 1 << 20})


main()
