# SPDX-License-Identifier: Apache-2.0
"""The list of problems in all outputs, and acknowledgements. tests/unit/test_problems.c has their timing."""
import json
import os
import pathlib
import re
import socket
import subprocess
import time
import urllib.request
import uuid

from command import HANG_S, IQN, TARGET, CommandTest, main, remove_in_use, soon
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
        for level in "warning", "critical":
            self.assertEqual(plain.count(level.upper()), sum(p["level"] == level and not p["acknowledged"] for p in problems))
        for p in problems:
            self.assertIn(p["text"], check.out)
            for output in plain, self.text("problem", "list"):
                for words in f"{p['title']}. {p['effect']}", p["detail"], p["action"], *(c["command"] for c in p["commands"]):
                    self.assertIn(words, output)
            self.assertIn(p["repair"] or "", plain)
        # The HTTP server may repeat a recent answer.
        lines = {f'holdfast_problem{{kind="{p["kind"]}",subject="{p["subject"]}",severity="{p["level"]}"}} {int(not p["acknowledged"])}'
                 for p in problems}
        soon(lambda: set(re.findall(r"^holdfast_problem.*", self.web("metrics"), re.M)) == lines)

        def page():
            now = json.loads(self.web("page/now.json"))
            return now["health"], [{key: p[key] for key in p if key != "page_group"} for p in now["problems"]]
        soon(lambda: page() == (health, problems))

    def test_outputs_agree(self):
        self.text("lun", "offline", "disk")
        self.assertEqual([lun["served"] for lun in self.luns().values()], [False, True])
        self.config.write_text(self.config.read_text().replace("hosts: [a]", "hosts: [a, b]"))
        self.hosts().tell("open", TARGET, f"{IQN}:a", 9)
        self.agree("warning", "lun_offline", "config_changed", "session_limit")

    def test_deleted_state_dir(self):
        soon((self.dir / "state/applied.yaml").exists)
        soon(lambda: self.json("status")["config_copy"]["current"])
        remove_in_use(self.dir / "state")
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
        (small / "second").unlink()
        (small / "quorum.img").write_bytes(bytes(1 << 20))
        (small / "second").write_bytes(bytes(760 << 10))
        self.text("lun", "add", "kvm", "quorum", f"path={small}/quorum.img", "size=1M", "type=witness")
        self.assertEqual(self.problem("witness_nearly_full")["degree"], 4)  # less than 1 %

    def write_sysfs(self, name, text):
        path = (self.dir / "sys" / name).resolve()
        path.parent.mkdir(parents=True, exist_ok=True)
        (self.dir / "new").write_text(f"{text}\n")
        (self.dir / "new").rename(path)

    def use_own_sysfs(self):
        self.daemon.kill()
        self.daemon.command = ("env", f"HOLDFAST_SYSFS={self.dir}/sys", *self.daemon.command)
        self.start_daemon()

    def texts(self):
        return [p["text"] for p in self.problems()]

    def test_degraded_zfs(self):
        write, device = self.write_sysfs, f"{os.major(self.dir.stat().st_dev)}:{os.minor(self.dir.stat().st_dev)}"
        write("block/zd0/dev", "230:900")
        write("dev/block/230:900/zd0p1/dev", device)
        write("../proc/spl/kstat/zfs/tan/state", "FAULTED")
        self.use_own_sysfs()
        for file, line in (("../proc/self/mountinfo", f"40 1 {device} / /srv rw shared:1 - zfs tank rw"),
                           ("../run/udev/data/b230:900", "S:zvol/tank/vms/a")):
            write(file, line)
            for state, warns in ("DEGRADED", True), ("ONLINE", False), ("SUSPENDED", True), ("TRANSITIONING", False):
                write("../proc/spl/kstat/zfs/tank/state", state)
                soon(lambda: self.texts() == [f"the ZFS pool tank below LUN disk and 1 more is {state}"] * warns)
            write(file, "")

    def test_degraded_btrfs(self):
        """The LUN and state_dir are in two subvolumes of a real mirror that has lost a disk."""
        def run(*command):
            return subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()
        self.need_mounts()
        images, top, fsid = [self.dir / "0.img", self.dir / "1.img"], self.dir / "btrfs", uuid.uuid4()
        run("truncate", "-s", "256M", *images)
        run("mkfs.btrfs", "-d", "raid1", "-m", "raid1", "-U", str(fsid), *images)
        run("mount", "--mkdir", "-o", "loop,degraded", images[0], top)
        self.addCleanup(run, "umount", "-l", top)
        for name in "luns", "state":
            run("btrfs", "subvolume", "create", top / name)
        self.daemon.kill()
        self.config.write_text(self.config.read_text().replace(f"{self.dir}/state", f"{top}/state/holdfast")
                               .replace(f"{self.dir}/disk", f"{top}/luns/disk"))
        self.start_daemon()
        text = "the Btrfs below LUN disk and 1 more has 1 disk missing or with write errors"
        soon(lambda: self.texts() == [text])
        self.use_own_sysfs()
        for writes, flushes in (7, 0), (0, 1), (0, 0):
            self.write_sysfs(f"fs/btrfs/{fsid}/devinfo/1/error_stats", f"write_errs {writes}\nread_errs 3\nflush_errs {flushes}")
            soon(lambda: self.texts() == [text] * bool(writes + flushes))
        for name, value in (f"fs/btrfs/{fsid}/devices/md0/dev", "9:900"), ("block/md0/dev", "9:900"), ("block/md0/md/degraded", 1):
            self.write_sysfs(name, value)
        self.agree("warning", "raid_degraded")

    def test_degraded_raid(self):
        """The file system is on a logical volume in a partition of md0. Nothing uses md1."""
        write, root, device = self.write_sysfs, self.dir / "sys", self.dir.stat().st_dev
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
        self.use_own_sysfs()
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

    def test_acknowledgement_from_a_gateway_that_saw_less(self):
        self.text("lun", "offline", "--force", "disk")
        self.agree("warning", "lun_offline")
        degree = self.problems()[0]["degree"]
        for seen, count in (degree - 1, 0), (degree, 1):
            result = self.request(cmd="problem ack", kind="lun_offline", seen={"/troubles/disk/offline": {"level": 1, "degree": seen}})
            self.assertEqual(len(result["problems"]), count)

    def test_acknowledgement_by_host_name(self):
        self.text("secret", "set", "a", "--generate", "--user", "a")
        self.hosts().tell("login", TARGET, f"{IQN}:a")
        self.agree("warning", "host_refused")
        problem, = self.problems()
        self.assertIn("login of a to kvm ", problem["text"])
        self.assertEqual((problem["subject"], problem["key"]), (f"{IQN}:a", f"WARNING/hosts/{IQN}:a/host_refused"))
        self.assertTrue(json.loads(self.web("page/now.json"))["hosts"]["list"][0]["named"])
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

    def test_suggested_commands_parse(self):
        """Advice may name a command without its arguments."""
        files = [file for folder in ("admin/health", "admin/control", "admin/status")
                 for file in pathlib.Path("target", folder).glob("*.c")]
        source = re.sub(r'"\s+"', "", "".join(file.read_text() for file in files))
        names = self.command_names()
        for command in sorted(set(re.findall(r"""['"]holdfast ([a-z][^'"]*)['"]""", source))):
            with self.subTest(command):
                name, = (name for name in names if f"{command} ".startswith(f"{name} "))
                for option in re.findall(r"--[a-z-]+", command):
                    self.assertIn(option, self.bare("help", *name.split()).out)


class Pool(CommandTest):
    """Each LUN is in a mock Ceph cluster of its own, with these health checks. The warning names the first LUN that it applies to."""
    DAEMON = "tests/mock/holdfastd"
    CHECKS = {"healthy": {}, "muted": {"PG_DEGRADED": {"muted": True}},
              "planned": {"PG_DEGRADED": {}, "OSDMAP_FLAGS": {"summary": {"message": "noout flag(s) set"}}},
              "maintained": {"PG_DEGRADED": {}, "OSD_FLAGS": {"summary": {"message": "1 OSDs have {NOIN,NOOUT} flags set"}}},
              "bad": {"PG_DEGRADED": {"muted": False}, "OSDMAP_FLAGS": {"summary": {"message": "noscrub flag(s) set"}}}}
    FILLING = ["POOL_NEARFULL", "POOL_BACKFILLFULL", "POOL_NEAR_FULL", "POOL_FULL"]  # the names of checks, LUNs and their pools
    CHECKS |= {name: {name: {"detail": [{"message": f"pool '{pool}' is nearfull"} for pool in ("foreign", name)]}} for name in FILLING}
    CHECKS["muted"]["POOL_NEARFULL"] = {"muted": True, "detail": [{"message": "pool 'rbd' is nearfull"}]}

    def configuration(self):
        text = super().configuration().partition("      - {lun")[0]
        for number, (name, checks) in enumerate(self.CHECKS.items()):
            (self.dir / name).mkdir()
            (self.dir / name / "1.conf").touch()
            (self.dir / name / "health").write_text(json.dumps({"checks": checks}))
            place = f"pool: {name if name in self.FILLING else 'rbd'}, image: {name}, ceph_conf: {self.dir}/{name}/1.conf"
            text += f"      - {{lun: {number}, name: {name}, backend: rbd, size: 1M, {place}}}\n"
        return text

    def test_space_and_redundancy(self):
        soon(lambda: time.sleep(1) or all(store["size"] for store in self.request(cmd="status")["stores"] if store["name"] == "rbd"))
        soon(lambda: {p["subject"] for p in self.request(cmd="status")["problems"] if p["kind"] == "ceph_nearly_full"} == set(self.FILLING))
        status = self.request(cmd="status")
        self.assertEqual([p["text"] for p in status["problems"] if p["subject"] not in self.FILLING],
                         ["the Ceph cluster of LUN bad reports degraded data redundancy"])
        store = status["stores"][0]
        self.assertEqual(store, {"type": "pool", "name": "rbd", "size": 6000, "used": 1000, "free": 5000, "luns": 1, "promised": 1 << 20})


main()
