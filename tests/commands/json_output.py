# SPDX-License-Identifier: Apache-2.0
"""JSON OUTPUT of holdfast(8). The program itself lists the commands, and arguments.py has their valid arguments."""
import json
import os
import pty
import re
import select
import signal
import subprocess

import arguments
from command import HANG_S, IQN, PROGRAMS, CommandTest, main

# Commands for which the fixture has nothing to do, so that they answer with this error.
NO_RESULT = {"problem ack": "not_found", "problem unack": "not_found", "storage replace": "not_found",
             "job cancel": "not_found", "session close": "not_found", "lun adopt": "refused", "backup key": "refused",
             "backup delete": "not_found", "backup serve": "bad_argument", "notify test": "refused", "cluster redefine": "refused",
             "cluster forget": "refused", "storage relabel": "refused", "backup resume": "refused", "storage delete": "not_found"}


class EveryCommand:
    test_every_argument = None

    def answer_of(self, done, lines):
        objects = [json.loads(line) for line in done.out.splitlines()] if lines else [done.json()]
        answer = [item for item in objects if item.keys() not in ({"progress"}, {"notice"})][-1]
        self.assertEqual(bool(answer.get("error")) or answer.get("complete") is False, done.status != 0, done)
        self.assertNotIn("standard error says why", done.out)
        return answer

    def valid_line(self, name, words, options):
        _, plain, given = next(self.cases(name, words, options, None))
        plain = {"import tgt": ["tgt.conf"], "import lio": ["lio.json"], "backup verify": ["job"], "backup serve": ["relative"],
                 "backup list": ["job"], "witness show": [], "witness log": [], "witness explain": [],
                 "doctor": ["--initiator", f"{IQN}:a", "--only", "inquiry", *plain]}.get(name, plain)
        return [*name.split(), *(word for pair in given.items() for word in pair), *plain, *({"--force"} & options.keys())]

    def check_command(self, name, line, options):
        if name != "complete":  # all its arguments are words to complete
            error = self.answer_of(self.bare(*name.split(), "--nosuch", "--json"), False)["error"]
            self.assertTrue(name == "doctor" or (error["code"], error["field"]) == ("bad_argument", "--nosuch"), error)
        answer = self.answer_of(self.bare("--json", *line, *({"--dry-run"} & options.keys())), False)
        self.assertEqual((answer.get("error") or {}).get("code"), NO_RESULT.get(name), answer)

    def check_commands(self, of_gateways):
        commands = [(name, self.valid_line(name, words, options), options) for name, words, options in self.commands()
                    if name.startswith("cluster ") == of_gateways and not name.startswith(("pair ", "recover"))]  # see their own tests
        self.assertTrue(commands)
        for name, line, options in commands:
            if name == "snapshot rollback":
                self.text("lun", "offline", "disk")
            with self.subTest(name):
                self.check_command(name, line, options)
            if name == "snapshot rollback":
                self.text("lun", "online", "disk")
        # Without --dry-run a command can make a later one fail, which is an answer, too.
        for name, line, _ in sorted(commands, key=lambda command: bool(re.search("remove|delete|rename", command[0]))):
            with self.subTest(f"{name}: lines"):
                self.answer_of(self.bare("--json=lines", *line), True)


class Server(EveryCommand, arguments.Server):
    def test_every_command(self):
        (self.dir / "old.img").write_bytes(bytes(1 << 20))
        (self.dir / "tgt.conf").write_text(f"<target {IQN}:old>\nbacking-store {self.dir}/old.img\n</target>\n")
        (self.dir / "lio.json").write_text(json.dumps({"storage_objects": [], "targets": [{"fabric": "iscsi", "wwn": f"{IQN}:old", "tpgs": [
            {"tag": 1, "enable": True, "luns": [], "node_acls": [{"node_wwn": f"{IQN}:a"}], "attributes": {"authentication": 0},
             "portals": [{"ip_address": "127.0.0.1", "port": 3260}]}]}]}))
        self.check_commands(False)


class Gateway(EveryCommand, arguments.Gateway):
    def test_every_command(self):
        self.text("cluster", "convert")
        (self.dir / "sections").write_text(self.text("cluster", "export"))
        self.check_commands(True)


class Contract(arguments.Sweep, CommandTest):
    def init_line(self, without=None):
        return ["init", *(f"{option}={value}" for option, value in self.valid_options("init", {}).items() if option != without)]

    def start(self, *words, **streams):
        process = subprocess.Popen([PROGRAMS / self.CLI, *words], cwd=self.dir,
                                   **{"stdout": subprocess.PIPE, "stderr": subprocess.DEVNULL} | streams)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def test_an_error_names_its_field(self):
        self.text("snapshot", "create", "disk", "snap")
        for line, field in {
            "lun add kvm new path=new.img size=huge": "size", "lun add kvm disk path=new.img size=1M": "name",
            "lun add kvm a/b path=new.img size=1M": "name", "lun add nosuch new": "target", "lun add kvm new path=disk.img": "path",
            "lun set disk iops=x": "iops", "lun set disk snapshots.every=x": "snapshots.every", "lun set disk nosuch=1": "nosuch",
            "lun set nosuch iops=1": "lun", "lun resize disk x": "size", "lun show": "lun", "target set kvm networks=x": "networks",
            "host set a auth.secret=-": "auth.secret", "host set a auth.secret=x": "auth.secret", "token create t quota=x": "quota",
            "backup add job luns=nosuch to=/proc/nonexistent": "luns", "pr history --last x": "--last", "pr history --last": "--last",
            "status --force": "--force", "status -xw": "-x", "status --json=x": "--json", "lun remove disk": "--force",
            "lun rename disk a/b": "name", "host add c=bad": "name", "portal add bad": "network", "portal add 127.0.0.1/8": "network",
            "snapshot create disk a/b": "name", "snapshot clone disk@snap a/b": "name", "snapshot clone disk@snap disk": "name",
            "nosuch": None, "": None,
        }.items():
            with self.subTest(line):
                error = self.holdfast("--json", *line.split()).json()["error"]
                self.assertEqual(error["field"], field, error)
                self.assertNotIn("standard error", error["message"])

    def test_init(self):
        for option in ("--disk", "--network", "--host", "--port", "--config", "--socket"):
            self.assertEqual(self.bare(*self.init_line(option), f"{option}=", "-j").json()["error"]["field"], option)
        files = self.bare(*self.init_line(), "--json").json()["files"]
        self.assertEqual([file["text"] for file in files], [(self.dir / name).read_text() for name in ("new-config", "connect-a.sh")])
        self.assertEqual(self.bare("--json", *self.init_line()).code(), "exists")

    def on_terminal(self, words, *dialogue):
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        process = self.start("--json", *words, stdin=terminal, stderr=terminal)
        os.close(terminal)
        for prompt, answer in dialogue:
            shown = ""
            while prompt not in shown:
                self.assertTrue(select.select([keyboard], [], [], HANG_S)[0], shown)
                shown += os.read(keyboard, 4096).decode()
            os.write(keyboard, f"{answer}\n".encode())
        process.wait(HANG_S)
        return json.load(process.stdout)

    def test_questions_on_a_terminal(self):
        self.assertEqual(self.on_terminal(self.init_line("--disk"))["error"]["field"], "--disk")
        for line, *dialogue in (("secret set a --user a", ("not shown", "0123456789ab"), ("once more", "0123456789ab")),
                                ("host set a auth.secret=-", ("auth.secret", "ba9876543210"), ("once more", "ba9876543210")),
                                ("lun delete disk", ("to confirm", "disk"))):
            self.assertTrue(self.on_terminal(["-s", self.socket, *line.split()], *dialogue)["changes"])

    def test_progress_of_an_interrupted_job(self):
        (self.dir / "hold").touch()
        self.text("lun", "set", "disk", f"snapshots.before=while [ -e {self.dir}/hold ]; do sleep 0.1; done")
        process = self.start("-s", self.socket, "--json=lines", "snapshot", "create", "disk", "snap")
        self.assertEqual(json.loads(process.stdout.readline())["progress"]["job"], self.json("job", "list")["jobs"][0]["job"])
        process.terminate()
        *_, notice, error = map(json.loads, process.stdout)
        (self.dir / "hold").unlink()
        self.assertIn("snapshot list", notice["notice"])
        self.assertIn("interrupted", error["error"]["message"])
        self.assertEqual(process.wait(HANG_S), -signal.SIGTERM)

    def test_progress_of_streams(self):
        self.text("snapshot", "create", "disk", "snap")
        for words in (("send", "disk@snap", "stream"), ("receive", "copy", "stream")):
            first, *_, result = map(json.loads, self.text("--json=lines", "snapshot", *words).splitlines())
            self.assertTrue(0 < first["progress"]["done"] <= result["bytes"])
        self.assertEqual(json.loads(self.holdfast("--json", "snapshot", "send", "disk@snap").err)["snapshot"], "snap")
        reader, writer = os.pipe()
        os.close(reader)
        self.holdfast("--json=lines", "snapshot", "receive", "unread", "stream", stdout=writer)
        os.close(writer)
        self.assertEqual(self.json("snapshot", "base", "unread")["snapshot"], "snap")

    def test_check_without_a_daemon(self):
        self.assertRegex(self.bare("-s", "none", "--json", "status", "--check").out, r"\AHOLDFAST CRITICAL.*\n\Z")
        done = self.bare("-s", "none", "--json=lines", "status", "--check")
        self.assertEqual((done.status, done.json()["error"]["code"]), (2, "unreachable"))

    def test_doctor_reads_its_password(self):
        self.text("host", "set", "a", "auth.user=a", "auth.secret=-", stdin="0123456789ab\n")
        line = ("doctor", "--json", "--initiator", f"{IQN}:a", "--only", "inquiry", arguments.VALID["URL"].replace("//", "//a%-@"))
        self.assertIsNone(self.bare(*line, stdin="0123456789ab\n").json()["error"])
        self.assertIn("no password", self.bare(*line).json()["error"])


if __name__ == "__main__":
    main()
