# SPDX-License-Identifier: Apache-2.0
"""Gives every argument, option and key of every command an unknown, an empty, an overlong and a non-UTF-8 value.

Commands, arguments and options come from `holdfast help`, and keys from `holdfast complete`, which both print the program's own tables.
A new kind of argument fails here until VALID has a value for it.
"""
import re

from command import IQN, ISCSI_PORT, TARGET, CommandTest, GatewayTest, main

BAD = {"unknown": "nosuch", "empty": "", "overlong": "x" * 5000, "not UTF-8": "a\udcffb"}
# The unknown value where a command creates what is named, so that "nosuch" is valid.
UNKNOWN_NEW = "no/such"

# A value that lets a command get to its other arguments. ("COMMAND", "WORD") overrides "WORD".
VALID = {
    "LUN": "disk", "LUN@NAME": "disk@snap", "NAME": "new", "NEW": "new", "SIZE": "2M", "TARGET": "kvm", "HOST": "a", "TARGET|HOST": "a",
    "INITIATOR": f"{IQN}:a", "INITIATOR|HOST": "b", "TOKEN": "token", "JOB": "1", "GATEWAY": "gw", "GATEWAY|LUN": "gw", "on|off": "off",
    "STREAM": "stream", "FILE": "missing", "COMMAND": "status", "WORD": "lun", "URL": f"iscsi://127.0.0.1:{ISCSI_PORT}/{TARGET}/0",
    "LUN|URL": "disk", "OLD=NEW": "disk=skip",
    ("target add", "TARGET"): f"{IQN}:new", ("host remove", "HOST"): "b", ("secret set", "FILE"): "secret",
    ("pr import", "FILE"): "document", "BACKUP": "job", "LUN[@VERSION": "saved", "LUN@VERSION": "saved@20260101-000000", "DIRECTORY": "/",
    ("snapshot send", "FILE"): "new", ("snapshot receive", "FILE"): "new", ("snapshot base", "FILE"): "copy",
    ("support", "FILE"): "-", ("backup close", "LUN"): "temporary",
    ("cluster import", "FILE"): "sections", "NETWORK|NAME": "127.0.0.3/8", "PORTAL": "storage2", "KIND": "lun_offline", "SUBJECT": "disk",
}
KEYS = {"lun add": {"path": "new.img", "size": "1M"}, "lun set": {"iops": "1000"}, "target set": {"alias": "x"},
        "host set": {"iops": "1000"}, "host add": {"initiators": f"{IQN}:new"}, "token create": {"target": "kvm", "pool": "rbd"},
        "backup add": {"luns": "saved", "to": "/proc/nonexistent"}, "backup set": {"every": "2d"}, "portal set": {"group": "7"},
        "config set": {"log_level": "warn"}, "notify set": {"starttls": "on"}}
OPTIONS = {"secret set": {"--user": "user"}}

# Patterns of "COMMAND: ARGUMENT: KIND" for which the value is valid.
ACCEPTED = [
    "complete: .*",  # it offers nothing
    "((lun|target|host|backup|portal|config|notify) set|backup restore): .*=: empty",  # restores the default
    "snapshot (send|receive): FILE: not UTF-8",  # a file name is any bytes
    "support: (--(socket|config): .*|FILE: (unknown|not UTF-8))",  # the file reports what could not be read
    "init: --(data-dir|state-dir|socket|config): unknown",
    "snapshot send: --since: empty",  # a full stream, for the first run of a backup script
    "(snapshot (receive|base)|backup serve): --socket: .*",  # they need no daemon
    ".*: (alias|group|serial|t10_id|vendor|product|path|origin)=: unknown", "token create: (pool|user)=: unknown",
    "portal add: networks=: empty", "portal (add|set): congestion=: unknown", "config set: notify=: unknown",
    "backup restore: (pool|image)=: unknown", "backup open: --overlay: unknown",
    "secret set: --user: unknown", "host script: address=: unknown",
]
# A refusal says what was expected, where to find valid values, or what the system or a guard has against the value.
EXPLAINS = re.compile(r"expected|' shows |No such file|name too long|does not exist|not a received copy|has no target or host|"
                      r"cannot be (set|given)|needs a value|is given twice|is a section")


class Sweep:
    def commands(self):
        """Yields the name, the words of the synopsis, and the options with the names of their values."""
        for name in self.command_names():
            text = self.bare("help", *name.split()).out
            synopsis = text.splitlines()[0].removeprefix(f"usage: holdfast {name}").replace("--force", "").replace("[OPTIONS]", "")
            options = re.findall(r"^  (?:-\w, |    )(--\S+) ?(\S*)", text.split("\nexample:")[0], re.M)
            if name == "init":  # pair_init.py and gateway_init.py have the other options
                options = [option for option in options if not re.search(f"{option[0]} .*(two servers|gateways):", text)]
            yield name, [word.strip("[].") for word in synopsis.split()], dict(options)

    def valid_options(self, name, options):
        if name == "init":
            return {"--platform": "kvm", "--network": "127.0.0.0/8", "--host": f"a={IQN}:a", "--disk": "d=1M", "--user": "root",
                    "--port": ISCSI_PORT, "--prefix": IQN,
                    **{f"--{key}": f"{self.dir}/new-{key}" for key in ("data-dir", "state-dir", "socket", "config")}}
        return {**({"--socket": self.socket} if "--socket" in options else {}), **OPTIONS.get(name, {})}

    def cases(self, name, words, options, value):
        """Yields what gets the value, the arguments and the options. value None: only the valid command."""
        given, keys = self.valid_options(name, options), KEYS.get(name, {})
        plain = [VALID.get((name, word)) or VALID[word] for word in words if word != "KEY=VALUE"]

        def pairs(changed):
            return [f"{key}={text}" for key, text in {**keys, **changed}.items()]

        if value is None:
            yield "nothing", [*plain, *pairs({})], given
            return
        for i, word in enumerate(words[:len(plain)]):
            text = UNKNOWN_NEW if value == BAD["unknown"] and plain[i] == "new" else value
            yield word, [*plain[:i], text, *plain[i + 1:], *pairs({})], given
            if word == "LUN@NAME":
                yield "LUN@", [f"{value}@snap", *plain[1:]], given
                yield "@NAME", [f"disk@{value}", *plain[1:]], given
        if "KEY=VALUE" in words:
            yield "KEY=VALUE", [*plain, *pairs({}), value], given
            yield "KEY", [*plain, *pairs({value: "1"})], given
            known = [key.rstrip("=") for key in self.complete(*name.split(), *plain) if "." not in key]
            self.assertTrue(known, f"the row of {name} lacks .keys or .own_keys")
            for key in known:
                yield f"{key}=", [*plain, *pairs({key: value})], given
        for option in filter(options.get, options):
            yield option, [*plain, *pairs({})], {**given, option: value}
        if not words:
            yield "surplus", [value], given

    def command(self, name, flags, arguments, given):
        return self.bare(*name.split(), *flags, *(word for pair in given.items() for word in pair), *arguments)

    def check(self, label, name, arguments, given, options):
        accepted = any(re.fullmatch(pattern, label) for pattern in ACCEPTED)
        flags = [flag for flag in ("--json", "--force", "--once", *["--dry-run"] * accepted) if flag in options]
        done = self.command(name, flags, arguments, {"--socket": self.socket} if name == "complete" else given)
        if accepted and done.status == 0 and name == "token create":
            self.text("token", "revoke", "new")
        if accepted and done.status == 0 and label.startswith("support: FILE"):
            (self.dir / arguments[0]).unlink()
        before, self.before = self.before, self.state()
        self.assertEqual(self.before, before)
        if accepted and done.status == 0:
            return
        self.assertIn(done.status, (3,) if label.startswith("upgrade: --socket") else (1, 2), done)
        self.assertRegex(done.err, EXPLAINS)
        self.assertNotRegex(done.err, r"holdfast\.yaml:\d|on line \d|\w\[\d+\]")
        if "--json" not in flags:
            self.assertEqual(done.out, "")
            return
        error = done.json()["error"]
        self.assertTrue(error["message"] and "standard error says why" not in error["message"], error)
        # The status 1 of the doctor means that a check has failed.
        self.assertTrue(done.status != 2 or name == "doctor" or error["code"] == "bad_argument", done)

    def sweep(self, name, words, options):
        self.before = self.state()
        # Otherwise each refusal below might have another reason than its value.
        if "--dry-run" in options:
            with self.subTest(f"{name}: valid"):
                _, arguments, given = next(self.cases(name, words, options, None))
                done = self.command(name, [flag for flag in ("--dry-run", "--force") if flag in options], arguments, given)
                self.assertEqual(done.status, 0, done)
        for kind, value in BAD.items():
            for what, arguments, given in self.cases(name, words, options, value):
                label = f"{name}: {what}: {kind}"
                with self.subTest(label):
                    self.check(label, name, arguments, given, options)


class Server(Sweep, CommandTest):
    def setUp(self):
        super().setUp()
        self.text("snapshot", "create", "disk", "snap")
        self.text("portal", "add", "127.0.0.2/8")
        self.text("snapshot", "send", "disk@snap", "stream")
        self.text("snapshot", "receive", "copy", "stream")
        self.text("target", "add", f"{IQN}:other", "hosts=a")
        self.text("lun", "add", "other", "saved", "path=saved.img", "size=1M")
        self.text("backup", "add", "job", "luns=saved", f"to={self.dir}/backups", "manual=on")
        self.text("backup", "run", "job")
        self.text("host", "add", "c", f"initiators={IQN}:c")
        self.text("backup", "open", "job", "saved", "c", "temporary")
        self.text("token", "create", "token", "target=kvm", "pool=rbd")
        (self.dir / "document").write_text(self.text("pr", "export", "disk"))
        (self.dir / "secret").write_text("0123456789abcdef")

    def test_every_argument(self):
        commands = list(self.commands())
        self.assertEqual(len(commands), len(re.findall(r"^  [a-z]", self.bare("help", "all").out, re.M)))
        for name, words, options in commands:
            if name == "snapshot rollback":
                self.text("lun", "offline", "disk")
            # These have tests of their own.
            if not name.startswith(("cluster ", "pair ", "recover", "storage replace", "storage relabel", "storage delete")):
                self.sweep(name, words, options)
            if name == "snapshot rollback":
                self.text("lun", "online", "disk")


class Gateway(Sweep, GatewayTest):
    def test_every_argument(self):
        self.text("cluster", "convert")
        (self.dir / "sections").write_text(self.text("cluster", "export"))
        for name, words, options in self.commands():
            if name.startswith("cluster "):
                self.sweep(name, words, options)


if __name__ == "__main__":
    main()
