# SPDX-License-Identifier: Apache-2.0
"""The JSON members of each release keep their names and types: in commands, the control socket, the status page and the API.

Each class collects the answers of one scenario, and compares them with the tables tests/daemon/stores/json/RELEASE.CLASS.xz. With
HF_STORE=RELEASE it writes its table instead. A line of a table is a source, the path of a member, and its types, between tabs.
"""
import collections
import http.client
import json
import lzma
import os
import pathlib
import re
import unittest

import calls
import cluster_fixture
import openapi
import pair_commands
import recover_fixture
from command import HANG_S, IQN, ISCSI_PORT, TARGET, CommandTest, main, soon
from fixture import API_PORT, Fixture

TABLES = pathlib.Path("tests/daemon/stores/json")
STORE = os.environ.get("HF_STORE")
NAMES = {dict: "object", list: "list", str: "string", int: "integer", float: "real", bool: "boolean", type(None): "null"}
# Patterns of "SOURCE PATH" for members that the machine or the moment may leave out or make null. Their other types still count.
OPTIONAL = [
    r"storage list .*", r"(history --load|page: load) .*", r".*\.(recent|stores\[\]|takeover_check|config_copy)(\..*)?",
]


def members(value, path=""):
    """Yields each path and its type. The entries of a list share a path, unless they say that they are of different kinds."""
    yield path or ".", NAMES[type(value)]
    if isinstance(value, dict):
        for name, member in value.items():
            yield from members(member, f"{path}.{name}")
    for entry in value if isinstance(value, list) else ():
        kind = " ".join(str(entry[name]) for name in ("event", "kind") if name in entry) if isinstance(entry, dict) else ""
        yield from members(entry, f"{path}[{kind}]")


def differences(released, present):
    """Both are {(source, path): types}. A member may be added, and one that was always null may get a value.

    Which entries a list has, such as problems and events, is no matter of types. So only those that occur in both are compared."""
    for key, before in released.items():
        if (entry := re.match(r".*\]", key[1])) and (key[0], entry[0]) not in present:
            continue
        now = present.get(key, set())
        if any(re.fullmatch(pattern, " ".join(key)) for pattern in OPTIONAL):
            before, now = before - {"null"}, now - {"null"}
            is_kept = not before or now <= before
        else:
            is_kept = bool(now) if before == {"null"} else before - {"null"} <= now <= before
        if not is_kept:
            yield f"{' '.join(key)}: was {' or '.join(sorted(before))}, is {' or '.join(sorted(now)) or 'missing'}"


class Types:
    """Comes before a fixture, whose tests it leaves out. The subclass has scenario()."""

    def __init_subclass__(cls):
        for name in dir(cls):
            if name.startswith("test_") and name != "test_types":
                setattr(cls, name, None)

    def note(self, source, value):
        for path, kind in members(value):
            self.types[source, path].add(kind)
        return value

    def command(self, line, status=0, through=None, source=None):
        """Each document of the output counts."""
        through = through or self
        done = through.holdfast(*line.format(dir=through.dir).split(), "--json")
        with self.subTest(line):
            self.assertEqual(done.status, status, done)
        rest = done.out.strip()
        while rest:
            document, end = json.JSONDecoder().raw_decode(rest)
            self.note(source or line, document)
            rest = rest[end:].strip()

    def requests(self, requests, through=None):
        for request in requests:
            self.note(f"socket: {request['cmd']} {' '.join(list(request)[1:])}".strip(), (through or self).answer(**request))

    def test_types(self):
        self.types = collections.defaultdict(set)
        self.scenario()
        name = type(self).__name__
        if STORE:
            text = "".join(f"{source}\t{path}\t{' '.join(sorted(kinds))}\n" for (source, path), kinds in sorted(self.types.items()))
            (TABLES / f"{STORE}.{name}.xz").write_bytes(lzma.compress(text.encode()))
            return
        tables = sorted(TABLES.glob(f"*.{name}.xz"))
        self.assertTrue(tables)
        for table in tables:
            rows = (line.split("\t") for line in lzma.decompress(table.read_bytes()).decode().splitlines())
            found = list(differences({(source, path): set(kinds.split()) for source, path, kinds in rows}, self.types))
            with self.subTest(table.name):
                self.assertEqual(len(found), 0, "\n" + "\n".join(found[:60]))


SETUP = f"""\
target add {IQN}:other hosts=a
lun add other saved path=saved.img size=1M
portal add 127.0.0.2/8
portal set storage2 group=7
host add c={IQN}:c
host set c iops=1000
target set kvm alias=x
initiator allow kvm b
secret set c --user c --generate
secret set c --user c --generate --keep-previous
snapshot create disk snap
snapshot send disk@snap stream
snapshot receive copy stream
snapshot base copy
snapshot clone --force disk@snap clone
backup add job luns=saved to={{dir}}/backups manual=on
backup set job every=2d
backup run job
token create token target=kvm directory={{dir}}
config set log_level=info
notify set mail_from=a@example.com
lun set disk iops=100000 snapshots.every=1d
"""
QUERIES = """\
status
problem list
history
top --once
session list
lun list
lun list --brief
lun show disk
snapshot list
job list
target list
target show kvm
host list
host show a
host paths
host script a
portal list
config show
pr show
pr history
pr export disk
reload
"""
SERVER_QUERIES = """\
history --load
storage list
storage old-copies
backup list
backup list job
backup verify job
token list
witness show
witness log
witness explain
support -
upgrade --dry-run
import tgt tgt.conf
import lio lio.json
help lun add
"""
CHANGES = f"""\
pr prune --force --dry-run --older-than 1s disk
pr import --force disk document
pr clear --force disk
lun recover disk
lun map saved b
lun unmap --force saved b
lun offline --force --dry-run disk
session close {IQN}:a
host forget-paths a
lun offline --force disk
snapshot rollback --force disk@snap
lun online --force disk
host admit a
snapshot delete disk@snap
lun resize disk 2M
backup open --force job saved a temporary
lun show temporary
backup close --force temporary
backup restore --force job saved restored
backup remove job
lun rename clone renamed
lun remove --force renamed
lun delete --force restored
initiator deny --force kvm b
initiator forget --force kvm {IQN}:b
secret retire c
host remove c
portal remove storage2
target remove --force other
token revoke token
upgrade
"""
# Commands that answer with an error here, and their exit status.
ERRORS = {"lun show nosuch": 1, "lun set disk iops=x": 2, "lun remove disk": 2, "lun adopt disk": 1, "job cancel 99": 1, "notify test": 1,
          "backup key job": 1, "backup delete --force job saved@20260101-000000": 1, "backup serve relative": 2,
          "storage relabel disk": 1, "storage delete --force /nosuch": 1}
REQUESTS = [{"cmd": name} for name in (
    "status", "top", "problem list", "history", "target list", "host list", "host paths", "can-stop", "config show", "portal list",
    "session list", "lun list", "snapshot list", "backup list", "job list", "pr show", "pr history", "witness show", "witness log",
    "witness explain", "nosuch")] + [{"cmd": name, "lun": "disk"} for name in ("lun show", "lun activity", "pr export")] + [
    {"cmd": "host logins", "host": "a"}, {"cmd": "lun number", "target": TARGET}, {"cmd": "reload", "dry_run": True},
    {"cmd": "lun list", "brief": True}]


class Server(Types, CommandTest):
    def configuration(self):
        return (super().configuration() + f"      - {{lun: 1, name: quorum, type: witness, path: {self.dir}/quorum.img, size: 1M}}\n"
                f'metrics: {{enabled: on, listen: "127.0.0.1:{API_PORT}"}}\n')

    def make_daemon(self, environment=()):
        super().make_daemon(["HOLDFAST_LOAD_FAST=1"])

    def use_disks(self):
        """On both disks, host a takes the reservation from b."""
        hosts = self.hosts()
        a, b = hosts.login("a"), hosts.login("b")
        for disk in {"lun": 0}, {"lun": 1}:
            for session, action, *arguments in (b, "register", 2), (b, "reserve", 2, 5), (a, "register", 1), (a, "preempt", 1, 2):
                hosts.does(action, session, disk, *arguments)

        def has_load():
            hosts.write(a, {"lun": 0}, 1)
            hosts.read(a, {"lun": 0})
            summary = self.request(cmd="history", load=True)["summary"]
            return summary.get("write") and summary.get("read")
        soon(has_load)
        soon(lambda: (self.request(cmd="witness show")["luns"][0]["owner"] or {}).get("initiator") == f"{IQN}:a")

    def page(self):
        for name in "now", "load", "log", "log-full", "luns", "reservations", "sessions":
            connection = http.client.HTTPConnection("127.0.0.1", API_PORT, timeout=HANG_S)
            self.addCleanup(connection.close)
            connection.request("GET", f"/page/{name}.json")
            self.note(f"page: {name}", json.load(connection.getresponse()))

    def scenario(self):
        (self.dir / "old.img").write_bytes(bytes(1 << 20))
        (self.dir / "tgt.conf").write_text(f"<target {IQN}:old>\nbacking-store {self.dir}/old.img\n</target>\n")
        (self.dir / "lio.json").write_text(pathlib.Path("tests/import/lio-optional-chap.json").read_text())
        for line in SETUP.splitlines():
            self.command(line)
        # The scheduled snapshot would make later jobs wait or fail.
        soon(lambda: self.luns()["disk"]["snapshots"]["count"] == 2 and not self.request(cmd="job list")["jobs"])
        url = f"iscsi://127.0.0.1:{ISCSI_PORT}/{IQN}:other/0"
        self.note("doctor", self.bare("doctor", "--json", "--initiator", f"{IQN}:a", "--only", "inquiry", url).json())
        self.note("complete", self.bare("--json", "complete", "lun").json())
        self.note("init", self.bare("init", "--json", "--dry-run", "--platform=kvm", "--network=127.0.0.0/8", f"--host=a={IQN}:a",
                                    "--disk=d=1M", "--user=root", f"--port={ISCSI_PORT}",
                                    *(f"--{key}={self.dir}/new-{key}" for key in ("data-dir", "state-dir", "socket", "config"))).json())
        self.use_disks()
        for line in (QUERIES + SERVER_QUERIES).splitlines():
            self.command(line)
        self.requests([*REQUESTS, {"cmd": "lun space", "directory": str(self.dir)}, {"cmd": "backup versions", "source": "job"}])
        self.page()
        for line, status in ERRORS.items():
            self.command(line, status)
        self.command("can-stop", 1)
        (self.dir / "document").write_text(self.text("pr", "export", "disk"))
        for line in CHANGES.splitlines():
            self.command(line)


class Problem(Types, CommandTest):
    def scenario(self):
        self.config.write_text(self.config.read_text() + "nosuch: 1\n")
        self.command("reload", 1)
        soon(lambda: self.request(cmd="problem list")["problems"])
        kind = self.request(cmd="problem list")["problems"][0]["kind"]
        for line in "status", "problem list", f"problem ack {kind}", "problem list", f"problem unack {kind}":
            self.command(line)


class Gateways(Types, cluster_fixture.ClusterTest):
    def scenario(self):
        hosts = self.hosts()
        hosts.does("register", self.owner.login(hosts, "a"), {"lun": 0}, 1)
        self.await_rounds()
        for line in [*QUERIES.splitlines(), "cluster status", "cluster export"]:
            self.command(line, through=self.owner)
        for line in "cluster status", "lun list", "pr show":
            self.command(line, through=self.standby, source=f"standby: {line}")
        self.requests([*REQUESTS, {"cmd": "cluster status"}, {"cmd": "cluster config"}], through=self.owner)
        (self.owner.dir / "sections").write_text(self.owner.text("cluster", "export"))
        with self.time_passing():
            for line in ("cluster import sections", "lun set disk iops=1000", "cluster move --force disk gw2", "cluster maintenance on",
                         "cluster maintenance off"):
                self.command(line, through=self.owner)
        for line in "cluster redefine disk", "cluster forget gw2":
            self.command(line, 1, through=self.owner)


class Pair(Types, pair_commands.Commands):
    def scenario(self):
        for name, state, commands in (("standby", {}, ("status", "switch b --dry-run", "switch c")),
                                      ("cut", pair_commands.CUT, ("status", "maintenance on --dry-run", "repair --dry-run")),
                                      ("alone", pair_commands.BOOTED, ("take-over --dry-run",)),
                                      ("active", pair_commands.ACTIVE, ("update --dry-run", "grow --dry-run"))):
            self.state(**state)
            for command in commands:
                self.note(f"{name}: pair {command}", self.pair(f"{command} --json").json())


class Recover(Types, recover_fixture.RecoverTest):
    def scenario(self):
        self.lose("data")
        self.note("recover --dry-run", self.plan(self.repository, f"{self.data}={self.root}/new"))


class Replace(Types, recover_fixture.RecoverTest):
    def scenario(self):
        self.stop()
        (self.data / "disk.img").unlink()
        self.start_daemon()
        self.note("lun list", self.json("lun", "list"))
        plan = self.note("storage replace --dry-run", self.json("storage", "replace", "--dry-run"))
        self.note("storage replace", self.json("storage", "replace", "--plan", plan["id"]))


class Move(Types, recover_fixture.RecoverTest):
    def scenario(self):
        (self.root / "new").mkdir()
        rule = f"{self.data}={self.root}/new"
        plan = self.note("storage replace --dry-run", self.json("storage", "replace", "--dry-run", rule))
        self.note("storage replace", self.json("storage", "replace", "--plan", plan["id"], rule))


class Api(Types, Fixture):
    def scenario(self):
        for name in openapi.OPERATIONS:
            disk = self.note("createDisk", self.create("d"))
            self.gives(201, "createSnapshot", disk="d", snapshot="s")
            self.note(name, self.call(name, **calls.valid_call(name, disk))[1])
            for left in self.names():
                self.gives(200, "deleteDisk", disk=left)
        self.note("error", self.gives("not_found", "getDisk", disk="none"))


class Rules(unittest.TestCase):
    @staticmethod
    def changed(before, now):
        def table(value):
            types = collections.defaultdict(set)
            for path, kind in members(value):
                types["status", path].add(kind)
            return types
        return list(differences(table(before), table(now)))

    def test_a_member_keeps_its_type(self):
        for now, said in (None, "null"), ("1", "string"), (1.5, "real"), (True, "boolean"):
            self.assertEqual(self.changed({"a": [{"b": 1}]}, {"a": [{"b": now}]}), [f"status .a[].b: was integer, is {said}"])
        self.assertEqual(self.changed({"a": None}, {"b": None}), ["status .a: was null, is missing"])
        self.assertEqual(self.changed([1, 2], [1, None]), ["status []: was integer, is integer or null"])

    def test_additions_are_allowed(self):
        self.assertEqual(self.changed({"a": None}, {"a": 1, "b": 2}), [])
        self.assertEqual(self.changed([{"kind": "x", "a": 1}], [{"kind": "x", "a": 1}, {"kind": "y", "a": None}]), [])

    def test_entries_are_compared_by_kind(self):
        before = [{"kind": "x", "a": 1}, {"kind": "y", "a": "1"}]
        self.assertEqual(self.changed(before, [{"kind": "y"}]), ["status [y].a: was string, is missing"])


if __name__ == "__main__":
    main()
