# SPDX-License-Identifier: Apache-2.0
"""The API's calls against a daemon. calls.sh runs this."""
import collections
import concurrent.futures
import http.client
import itertools
import json
import os
import pathlib
import re
import resource
import string
import sys
import threading
import unittest

import jsonschema

import openapi
from fixture import API_PORT, IQN, ISCSI_PORT, M, TARGET, Fixture, Relay, is_closed, soon, use_all_numbers

NO_LUN = "5/25/00"
CHANGES = [name for name, (method, _) in openapi.OPERATIONS.items() if method != "GET"]
OUTDATED = {"outdated_hosts": [f"{IQN}:a"]}  # after a rollback under that host


def valid_call(name, disk):
    """Arguments with which an operation succeeds for a disk of 1M that has the snapshot s."""
    body = {"createDisk": {"size": M}, "growDisk": {"size": 2 * M}, "renameDisk": {"name": "renamed", "naa": disk["naa"]}}.get(name)
    return {"body": body, "disk": disk["name"], "snapshot": "s", "host": "a", "clone": "copy", "initiator": f"{IQN}:a", "lun": "4000"}


class Calls(Fixture):
    def test_openapi_file(self):
        for schema in openapi.SPEC["components"]["schemas"].values():
            jsonschema.Draft202012Validator.check_schema(schema)
        codes = openapi.SPEC["components"]["schemas"]["Error"]["properties"]["error"]["properties"]["code"]["enum"]
        self.assertEqual(sorted(codes), sorted(openapi.STATUS_OF_CODE))
        with open("target/tools/api/call.c", encoding="utf-8") as source:
            self.assertEqual(sorted(re.findall(r'\{ API_(\w+), "(v1[^"]*)"', source.read())),
                             sorted((method, path[1:]) for method, path in openapi.OPERATIONS.values()))
        sizes = re.findall(r"""'(?:size|quota|provisioned|total|used|free)': {(.*?)}""", str(openapi.SPEC))
        self.assertEqual(["'format': 'int64'" in size for size in sizes], [True] * 10)
        for method, path in openapi.OPERATIONS.values():
            self.assertIn(f"`{method} {path}`", openapi.GUIDE)
        for path, method in itertools.product(openapi.SPEC["paths"], openapi.METHODS):
            if (method, path) not in openapi.OPERATIONS.values():
                self.assertEqual(self.request(method, re.sub("[{}]", "", path))[0], 405, (method, path))
        for path in "/", "/v1", "/v2/status", "/v1/status/x", "/v1/disks/x/snapshots/s/clones", "/v1/disks/../status":
            self.assertEqual(self.request("GET", path)[0], 404, path)

    def test_the_history_names_the_token(self):
        self.create("d")
        self.gives(200, "growDisk", {"size": 2 * M}, disk="d")
        soon(lambda: ": change by token main: size from 1M to 2M" in self.cli("history"))

    def test_each_operation_twice(self):
        for name in openapi.OPERATIONS:
            disk = self.create("d")
            self.gives(201, "createSnapshot", disk="d", snapshot="s")
            first, second = (self.call(name, **valid_call(name, disk)) for _ in range(2))
            self.assertEqual((first[0], second[0]), (201 if name == "cloneSnapshot" else 200, 200), (name, first, second))
            if "deleted" in first[1]:
                self.assertEqual((first[1]["deleted"], second[1]["deleted"]), (name != "deleteStaleLun", False))
            elif name not in ("getStatus", "getLoad"):
                self.assertEqual(first[1], second[1])
            for left in self.names():
                self.gives(200, "deleteDisk", disk=left)
            self.assertEqual(self.files(), ["neighbour.img"])

    def test_life_of_a_disk(self):
        hosts = self.hosts()
        a = hosts.login("a")
        disk = self.create("vm-100-disk-0")
        self.assertEqual(disk, {"name": "vm-100-disk-0", "size": M, "lun": 1, "naa": disk["naa"], "state": "ready", "target": TARGET,
                                "served": True, "portals": [f"127.0.0.1:{ISCSI_PORT}"], "hosts": ["a", "b"]})
        self.assertIn(disk["naa"], hosts.ask(a, disk, "12018300ff00"))
        self.gives("exists", "createDisk", {"size": 2 * M}, disk="vm-100-disk-0")
        hosts.write(a, disk, 1)
        self.gives(201, "createSnapshot", disk="vm-100-disk-0", snapshot="s")
        hosts.write(a, disk, 2)
        self.assertEqual(self.gives(200, "growDisk", {"size": 2 * M}, disk="vm-100-disk-0")["size"], 2 * M)
        self.gives("refused", "growDisk", {"size": M}, disk="vm-100-disk-0")

        base = self.gives(200, "renameDisk", {"name": "base", "naa": disk["naa"]}, disk="vm-100-disk-0")
        self.assertEqual(base, {**disk, "name": "base", "size": 2 * M})
        self.assertEqual((hosts.read(a, base), self.snapshots("base")), (2, ["s"]))
        again = self.create("vm-100-disk-0")
        self.assertEqual(hosts.read(a, again), 0)
        self.assertEqual(self.gives(200, "renameDisk", {"name": "base", "naa": disk["naa"]}, disk="vm-100-disk-0"), base)
        self.gives("exists", "renameDisk", {"name": "base", "naa": again["naa"]}, disk="vm-100-disk-0")
        self.gives("not_found", "renameDisk", {"name": "third", "naa": disk["naa"]}, disk="vm-100-disk-0")

        clone = self.gives(201, "cloneSnapshot", disk="base", snapshot="s", clone="copy")
        self.assertEqual((clone["size"], hosts.read(a, clone)), (M, 1))
        hosts.write(a, clone, 3)
        self.gives(200, "cloneSnapshot", disk="base", snapshot="s", clone="copy")
        self.gives(201, "createSnapshot", disk="base", snapshot="t")
        self.gives("exists", "cloneSnapshot", disk="base", snapshot="t", clone="copy")
        self.gives("exists", "cloneSnapshot", disk="base", snapshot="s", clone="vm-100-disk-0")
        self.assertEqual(self.gives(200, "rollBack", disk="base", snapshot="s"), base | OUTDATED)
        self.assertEqual((hosts.read(a, base), self.snapshots("base")), (1, ["s", "t"]))
        self.gives("not_found", "rollBack", disk="base", snapshot="none")
        self.gives("bad_argument", "createSnapshot", disk="base", snapshot="auto-1")

        self.gives(200, "deleteDisk", disk="base")
        self.assertEqual((hosts.read(a, base), hosts.read(a, clone)), (NO_LUN, 3))
        new = self.create("base")
        self.assertEqual((hosts.read(a, new), self.snapshots("base")), (0, []))
        self.assertEqual(len({d["naa"] for d in (base, again, clone, new)}), 4)
        self.assertEqual(len({d["lun"] for d in (base, again, clone, new)}), 4)

    def test_load(self):
        disk, hosts = self.create("d"), self.hosts()
        a = hosts.login("a")

        def recorded():
            hosts.write(a, disk, 1)
            return self.gives(200, "getLoad", query="?since=1&step=86400")["summary"].get("disks")
        soon(recorded)
        own = self.gives(200, "getLoad", query="?step=3600")
        self.assertEqual((own["step_s"], [d["name"] for d in own["disks"] + own["summary"]["disks"]]), (3600, ["d", "d"]))
        foreign = self.gives(200, "getLoad", token=self.new_token("target", target=f"{IQN}:other"))
        self.assertEqual(re.findall(r'"name": "(.*?)"', json.dumps(foreign)), ["neighbour"])
        for bad in "?since=", "?since=1h", "?step=0", "?since=2&until=2", "?force=true", f"?until={2**63}":
            self.gives("bad_argument", "getLoad", query=bad)

    def test_late_delete(self):
        query = "?naa=" + self.create("d")["naa"]
        self.assertEqual(self.gives(200, "deleteDisk", disk="d", query=query), {"deleted": True})
        newer = self.create("d")
        self.assertEqual(self.gives(200, "deleteDisk", disk="d", query=query), {"deleted": False})
        for bad in "?naa=", "?naa=x", query + "&force=1", query + "&resize=true":
            self.gives("bad_argument", "deleteDisk", disk="d", query=bad)
        self.assertEqual(self.gives(200, "getDisk", disk="d"), newer)
        self.cli("lun", "add", TARGET, "closed", f"path={self.disks}/closed.img", "online=off", "--force")
        self.gives("refused", "deleteDisk", disk="closed", query=query)

    def test_map(self):
        disk, hosts = self.create("d"), self.hosts()
        self.assertEqual(self.gives(200, "unmapDisk", disk="d", host="b")["hosts"], ["a"])
        a, b = hosts.login("a"), hosts.login("b")
        self.assertEqual((hosts.read(a, disk), hosts.read(b, disk)), (0, NO_LUN))
        self.assertEqual(self.gives(200, "mapDisk", disk="d", host="b")["hosts"], ["a", "b"])
        self.assertEqual(hosts.read(b, disk), 0)
        self.gives("needs_force", "unmapDisk", disk="d", host="b")
        self.gives("needs_force", "unmapDisk", disk="d", host="b", query="?force=false")
        self.gives(200, "unmapDisk", disk="d", host="b", query="?force=true")
        self.assertEqual((hosts.read(b, disk), hosts.read(b, {"lun": 0})), (NO_LUN, 0))
        for name, host in itertools.product(("mapDisk", "unmapDisk"), ("stranger", "nobody")):
            self.gives("not_found", name, disk="d", host=host)

    def test_guards(self):
        disk, hosts = self.create("d"), self.hosts()
        a = hosts.login("a")
        hosts.does("register", a, disk, 1)
        hosts.does("reserve", a, disk, 1, 5)
        self.gives("refused", "deleteDisk", disk="d")

        (self.disks / "precious.img").write_bytes(b"x" * M)
        self.cli("lun", "add", TARGET, "precious", f"path={self.disks}/precious.img")
        self.gives("refused", "deleteDisk", disk="precious")
        self.assertEqual((self.disks / "precious.img").read_bytes(), b"x" * M)

        self.cli("lun", "add", TARGET, "quorum", "type=witness", f"path={self.disks}/quorum.img", "size=1M")
        self.assertEqual(self.names(), ["d", "precious"])
        self.assertEqual([self.gives(200, "getStatus")[key] for key in ("disks", "provisioned")], [2, 2 * M])

        text = self.config.read_text()
        self.config.write_text(text.replace("hosts: [a, b]", "hosts: [a, b, stranger]"))
        self.gives("conflict", "createDisk", {"size": M}, disk="e")
        self.config.write_text(text)
        self.daemon.kill()
        for name in openapi.OPERATIONS:
            self.gives("unreachable", name, **valid_call(name, disk))

    def test_reserved_disk(self):
        (self.disks / "precious.img").write_bytes(b"x" * M)
        self.cli("lun", "add", TARGET, "precious", f"path={self.disks}/precious.img")
        disks, hosts = (self.create("d"), self.gives(200, "getDisk", disk="precious")), self.hosts()
        a = hosts.login("a")
        for disk in disks:
            hosts.does("register", a, disk, 1)
            hosts.does("reserve", a, disk, 1, 5)
        hosts.close()
        self.gives("refused", "deleteDisk", disk="d", query="?force=false")
        self.assertFalse(self.gives(200, "deleteDisk", disk="d", query=f"?force=true&naa={disks[1]['naa']}")["deleted"])
        self.gives("refused", "deleteDisk", disk="precious", query="?force=true")
        self.assertEqual([bool(lun["type"]) for lun in json.loads(self.cli("--json", "pr", "show"))["luns"]
                          if lun["name"] in ("d", "precious")], [True, True])
        self.assertTrue(self.gives(200, "deleteDisk", disk="d", query=f"?force=true&naa={disks[0]['naa']}")["deleted"])
        self.assertEqual(self.names(), ["precious"])

    def test_stale_numbers(self):
        def stale(host):
            return self.gives(200, "listStaleLuns", initiator=f"{IQN}:{host}".upper())["luns"]

        def forget(host, lun):
            return self.gives(200, "deleteStaleLun", initiator=f"{IQN}:{host}", lun=str(lun))["deleted"]

        def number_of_a_temporary_disk():
            lun = self.create("d")["lun"]
            self.gives(200, "deleteDisk", disk="d")
            return lun
        hosts, dying = self.hosts(), self.hosts()
        a, _ = hosts.login("a"), dying.login("b")
        self.assertEqual(number_of_a_temporary_disk(), 1)
        dying.close()
        soon(lambda: len(json.loads(self.cli("--json", "session", "list"))["sessions"]) == 1)
        use_all_numbers(self.dir / "state")
        self.assertEqual((stale("a"), stale("b"), stale("stranger")), ([1], [1], []))
        self.assertEqual((forget("a", 0), forget("a", 1), forget("a", 1)), (False, True, False))
        self.assertEqual(number_of_a_temporary_disk(), 2)  # 1 has been free longest, but the dead host may have a device there
        self.assertEqual(self.cli("initiator", "forget", "--dry-run", "kvm", f"{IQN}:b"), "1 LUN number would be freed\n")
        self.assertEqual(self.cli("initiator", "forget", "--force", "kvm", f"{IQN}:b"), "1 LUN number freed\n")
        disk = self.create("new")
        self.assertEqual((disk["lun"], hosts.read(a, disk), stale("a"), stale("b")), (1, 0, [2], []))
        soon(lambda: re.search(":b attached 0=[0-9a-f]*\n", (self.dir / "state/host-luns").read_text()))
        self.gives("bad_argument", "deleteStaleLun", initiator=f"{IQN}:a", lun="4096")

    def test_an_outdated_device_is_stale(self):
        disk, hosts, initiator = self.create("d"), self.hosts(), f"{IQN}:a"
        hosts.login("a")
        self.gives(201, "createSnapshot", disk="d", snapshot="s")
        hosts.write(0, disk, 1)
        self.gives(200, "rollBack", disk="d", snapshot="s")
        self.assertEqual(self.gives(200, "listStaleLuns", initiator=initiator)["luns"], [disk["lun"]])
        self.assertTrue(self.gives(200, "deleteStaleLun", initiator=initiator, lun=str(disk["lun"]))["deleted"])
        self.assertEqual((self.gives(200, "listStaleLuns", initiator=initiator)["luns"], self.gives(200, "getDisk", disk="d")), ([], disk))

    def test_own_number_is_not_stale(self):
        self.create("d")
        self.gives(200, "unmapDisk", disk="d", host="b")
        self.cli("lun", "map", "d", "b", "lun=7")
        hosts = self.hosts()
        self.assertEqual(hosts.read(hosts.login("b"), {"lun": 7}), 0)
        self.assertEqual(self.gives(200, "listStaleLuns", initiator=f"{IQN}:b")["luns"], [])
        self.gives(200, "deleteDisk", disk="d")
        self.assertEqual(self.gives(200, "listStaleLuns", initiator=f"{IQN}:b")["luns"], [7])

    def test_no_number_is_left(self):
        self.create("origin")
        self.gives(201, "createSnapshot", disk="origin", snapshot="s")
        self.daemon.kill()
        seen = " ".join(f"{lun}={1:016x}" for lun in range(2, 4096))
        (self.dir / "state/host-luns").write_text(f"holdfast host-luns 1\n{TARGET} {IQN}:b attached {seen}\n")
        self.daemon.start()
        self.await_luns()
        error = self.gives("needs_force", "createDisk", {"size": M}, disk="d")["error"]
        self.assertRegex(str(error), f"{IQN}:b.*holdfast initiator forget")
        for query in "", "?linked=true":
            self.gives("needs_force", "cloneSnapshot", disk="origin", snapshot="s", clone="d", query=query)
        self.assertEqual(self.names(), ["origin"])
        self.cli("initiator", "forget", "--force", "kvm", f"{IQN}:b")
        self.create("d")

    def test_rollback_past_a_resize(self):
        self.token = self.new_token("small", "quota=9M")
        disk, hosts = self.create("d"), self.hosts()
        a = hosts.login("a")
        for snapshot, size in ("small", 1), ("large", 2):
            self.gives(200, "growDisk", {"size": size * M}, disk="d")
            hosts.write(a, disk, size)
            self.gives(201, "createSnapshot", disk="d", snapshot=snapshot)
        for snapshot, query, size, data in ("small", "", 2, 1), ("small", "?resize=true", 1, 1), ("large", "", 2, 2):
            self.assertEqual(self.gives(200, "rollBack", disk="d", snapshot=snapshot, query=query), {**disk, "size": size * M} | OUTDATED)
            self.assertEqual((hosts.read(a, disk), int(hosts.ask(a, disk, "25" + "00" * 9)[:8], 16) + 1), (data, size * M // 512))
            self.assertEqual(self.gives(200, "getStatus")["provisioned"], (size + 4) * M)
        self.gives(200, "rollBack", disk="d", snapshot="small", query="?resize=true")
        self.create("e", 4 * M)
        self.gives("quota", "rollBack", disk="d", snapshot="large")

    def test_quota_above_the_free_space(self):
        status, fs = self.gives(200, "getStatus", token=self.new_token("large", "quota=4000T")), os.statvfs(self.disks)
        self.assertEqual((status["total"], status["used"] + status["free"]), (fs.f_blocks * fs.f_frsize,) * 2)

    def test_copy_of_the_configuration(self):
        self.create("d")
        self.end(self.server)
        copy = self.dir / "copy.yaml"
        copy.write_text(self.config.read_text())
        self.server.command = (*self.server.command[:-1], copy)
        self.server.start()
        self.gives("file", "unmapDisk", disk="d", host="a")
        self.gives("file", "deleteDisk", disk="d")
        self.assertEqual(copy.read_text(), self.config.read_text())
        copy.unlink()
        copy.symlink_to(self.config)
        self.assertEqual(self.gives(200, "unmapDisk", disk="d", host="a")["hosts"], ["b"])

    def test_failed_copy(self):
        """A clone that fails leaves nothing, and a rollback that cannot begin leaves the disk online."""
        disk = self.create("d")
        self.gives(201, "createSnapshot", disk="d", snapshot="s")
        files, relay = self.files(), Relay(self.dir / "control.sock")
        self.addCleanup(relay.close)

        def touch(request, answered):
            if request["cmd"] == "snapshot clone" and not request["dry_run"]:
                os.utime(next(self.disks.glob("*.snapshots/s.img")), (1, 1))
            return True
        relay.hook = touch
        relay.insert()
        self.gives("failed", "cloneSnapshot", disk="d", snapshot="s", clone="copy")
        self.gives("failed", "rollBack", disk="d", snapshot="s")
        self.assertEqual((self.names(), self.files(), self.gives(200, "getDisk", disk="d")), (["d"], files, disk))

    def test_changes_during_a_clone(self):
        self.token = self.new_token("small", "quota=3M")
        self.create("d")
        self.gives(201, "createSnapshot", disk="d", snapshot="s")
        relay = Relay(self.dir / "control.sock")
        self.addCleanup(relay.close)
        relay.insert()

        def is_copy(request):
            return request["cmd"] == "snapshot clone" and not request["dry_run"]
        relay.hook = lambda request, answered: not is_copy(request)
        self.gives("unreachable", "cloneSnapshot", disk="d", snapshot="s", clone="copy")
        self.create("e")
        self.gives("quota", "cloneSnapshot", disk="d", snapshot="s", clone="copy")
        self.gives(200, "deleteDisk", disk="e")

        def replace(request, answered):
            if is_copy(request) and not answered:
                self.cli("lun", "remove", "copy", "--force")
                self.cli("lun", "add", TARGET, "copy", f"path={self.disks}/other.img", "online=off", "--force")
            return True
        relay.hook = replace
        self.gives("exists", "cloneSnapshot", disk="d", snapshot="s", clone="copy")
        self.assertEqual([self.gives(200, "getDisk", disk="copy")[key] for key in ("state", "served")], ["offline", False])

    def test_clone_stays_in_scope(self):
        self.create("d")
        self.gives(201, "createSnapshot", disk="d", snapshot="s")
        origin = next(self.disks.glob("disk-*.img"))
        self.disks.rename(self.dir / "moved")
        self.disks.symlink_to("moved")
        self.gives(201, "cloneSnapshot", disk="d", snapshot="s", clone="copy")
        self.assertEqual((self.names(), self.gives(200, "getStatus")["provisioned"]), (["copy", "d"], 3 * M))
        # As for a block device, the daemon would now put the copy into its data directory.
        origin.unlink()
        before = self.config.read_text()
        self.gives("refused", "cloneSnapshot", disk="d", snapshot="s", clone="stray")
        self.assertEqual(self.config.read_text(), before)

    def test_the_token_follows_its_disks(self):
        def move(*arguments):
            line = "--json", "storage", "replace", *arguments
            self.cli(*line, "--plan", json.loads(self.cli(*line, "--dry-run"))["id"])

        def paths():
            return {lun["name"]: pathlib.Path(lun["backing_store"]) for lun in json.loads(self.cli("--json", "lun", "list"))["luns"]}
        new = self.dir / "new"
        self.create("d")
        self.create("e")
        with self.assertRaisesRegex(AssertionError, "token main would also get outside"):
            move(f"d={self.dir}/d.img")
        move(f"d={new}/d.img")
        self.gives(201, "createSnapshot", disk="d", snapshot="s")
        self.gives(201, "cloneSnapshot", disk="d", snapshot="s", clone="copy")
        self.assertEqual((self.names(), self.gives(200, "getStatus")["provisioned"]), (["copy", "d", "e"], 4 * M))
        move(f"{self.disks}={new}")
        self.create("f")
        self.assertEqual({paths()[name].parent for name in self.names()}, {new})
        [token] = json.loads(self.cli("--json", "token", "list"))["tokens"]
        self.assertEqual((token["directory"], token.get("other_directories")), (str(new), None))
        old = paths()["e"]
        self.gives(200, "deleteDisk", disk="e")
        self.assertFalse(old.exists())

    def store_token_with_two_directories(self):
        template = string.Template(pathlib.Path("tests/daemon/stores/commands/other-directories.token").read_text())
        (self.dir / "state/api/stored.token").write_text(template.substitute(dir=self.dir, target=TARGET))
        (self.dir / "new").mkdir()
        return "holdfast.stored." + "5a" * 32

    def test_a_stored_token_with_two_directories(self):
        self.create("d")
        self.token = self.store_token_with_two_directories()
        self.create("e")
        self.assertEqual((self.names(), len(list(self.dir.glob("new/*.img")))), (["d", "e"], 1))

    def test_store_cannot_grow(self):
        disk = self.create("d")
        before = self.config.read_text()
        resource.prlimit(self.daemon.process.pid, resource.RLIMIT_FSIZE, (8 * M, 8 * M))
        self.gives("backend", "growDisk", {"size": 9 * M}, disk="d")
        self.assertEqual((self.gives(200, "getDisk", disk="d"), self.config.read_text()), (disk, before))
        self.gives("backend", "createDisk", {"size": 9 * M}, disk="e")
        self.assertEqual((self.names(), len(self.files())), (["d"], 2))

    def test_quota(self):
        self.token = self.new_token("small", "quota=8M")

        def space():
            status = self.gives(200, "getStatus")
            return [status[key] // M for key in ("quota", "total", "provisioned", "used", "free")]
        self.assertEqual(space(), [8, 8, 0, 0, 8])
        self.gives("quota", "createDisk", {"size": 8 * M + 4096}, disk="d")
        self.create("d", 2 * M)
        self.gives(201, "createSnapshot", disk="d", snapshot="s")
        self.gives(201, "cloneSnapshot", disk="d", snapshot="s", clone="copy")
        self.assertEqual(space(), [8, 8, 6, 6, 2])
        self.gives("quota", "growDisk", {"size": 3 * M + 4096}, disk="d")
        self.gives(200, "growDisk", {"size": 3 * M}, disk="d")
        self.cli("lun", "offline", "copy")
        self.gives("refused", "growDisk", {"size": 3 * M}, disk="copy")
        self.assertEqual(space(), [8, 8, 8, 8, 0])
        self.gives("quota", "createDisk", {"size": 4096}, disk="e")
        self.gives("quota", "createSnapshot", disk="d", snapshot="t")
        self.gives("quota", "cloneSnapshot", disk="d", snapshot="s", clone="e")
        self.gives(200, "createDisk", {"size": 3 * M}, disk="d")
        self.gives(200, "createSnapshot", disk="d", snapshot="s")
        self.gives(200, "cloneSnapshot", disk="d", snapshot="s", clone="copy")
        self.gives(200, "deleteSnapshot", disk="d", snapshot="s")
        self.assertEqual(space(), [8, 8, 5, 5, 3])


class Access(Fixture):
    def setUp(self):
        super().setUp()
        self.disk = self.create("d")
        self.gives(201, "createSnapshot", disk="d", snapshot="s")

    def state(self):
        return self.config.read_text(), sorted(self.dir.glob("*.img")), self.files(), self.snapshots("d")

    def test_tokens(self):
        (self.dir / "disks2").mkdir()
        revoked, reader = self.new_token("revoked"), self.new_token("reader", "role=read")
        foreign = [self.new_token("target", target=f"{IQN}:other"), self.new_token("sibling", place=[f"directory={self.disks}2"])]
        self.gives(200, "getStatus", token=revoked)
        self.cli("token", "revoke", "revoked")
        before = self.state()
        for name in openapi.OPERATIONS:
            arguments = valid_call(name, self.disk)
            for token in "", revoked, self.token[:-1]:
                self.gives("unauthorized", name, token=token, **arguments)
            self.gives("forbidden" if name in CHANGES else 200, name, token=reader, **arguments)
            expected = {"getStatus": 200, "listDisks": 200, "deleteDisk": 200, "createDisk": "exists", "listStaleLuns": 200,
                        "deleteStaleLun": 200, "getLoad": 200}.get(name, "not_found")
            for token in foreign:
                self.gives(expected, name, token=token, **arguments)
            for lun in "outside", "neighbour":
                self.gives(expected, name, **{**arguments, "disk": lun})
        self.gives("exists", "renameDisk", {"name": "outside", "naa": self.disk["naa"]}, disk="d")
        self.gives("exists", "cloneSnapshot", disk="d", snapshot="s", clone="neighbour")
        self.assertEqual(self.state(), before)
        self.assertEqual([self.names(token=token) for token in (reader, *foreign)], [["d"], ["neighbour"], []])
        self.assertEqual(self.names(token=self.new_token("parent", place=[f"directory={self.dir}"])), ["outside"])

    def test_log(self):
        token = self.new_token("cluster-7")
        for name in CHANGES:
            self.call(name, token=token, **valid_call(name, self.disk))
        soon(lambda: len(re.findall("event=api_change token=cluster-7 .*/v1/(?:disks/d|initiators/)", self.server.text())) == len(CHANGES))
        self.assertNotIn(token, self.server.text() + self.daemon.text())

    def test_bad_names(self):
        bad = ["", ".", "..", "../outside", "/etc/passwd", "a/b", f"{TARGET}/0", "kvm/0", ".hidden", "-x", "d@s", "a b", "a'b", 'a"b',
               "a\\b", "a: b", "a,b", "{a}", "a#b", "%2e", "%s%n", "d\n", "d\r\nevent=x", "a\tb", "a\x1b[2J", "a\x7f", "d\0", "\u00e4",
               "x" * 65]
        before = self.state()
        for (name, (_, path)), text in itertools.product(openapi.OPERATIONS.items(), bad):
            for parameter in re.findall("{(.*?)}", path):
                self.gives("bad_argument", name, **{**valid_call(name, self.disk), parameter: text})
        for text in bad:
            self.gives("bad_argument", "renameDisk", {"name": text, "naa": self.disk["naa"]}, disk="d")
        self.assertEqual(self.state(), before)
        self.assertNotRegex(self.server.text(), "(?m)[\0-\t\v-\x1f\x7f]|^event=x")

    def test_odd_names(self):
        """Valid ones that YAML, a file system or the command line could take for something else."""
        for name in "0", "007", "1e3", "off", "null", "a..b", "neighbour.img", "D", "x" * 64:
            self.assertEqual(self.create(name)["name"], name)
            self.gives(201, "createSnapshot", disk=name, snapshot=name)
            self.gives(200, "unmapDisk", disk=name, host="a")
            self.gives(200, "mapDisk", disk=name, host="a")
            self.assertEqual(self.gives(200, "deleteDisk", disk=name), {"deleted": True})
        self.assertEqual(self.names(), ["d"])

    def test_bad_bodies(self):
        naa = self.disk["naa"]
        bodies = [{}, {"path": "/etc/passwd"}, {"size": M, "path": "x"}, {"name": "e"}, {"naa": naa}, {"name": 1, "naa": naa},
                  {"name": "e", "naa": ""}, {"name": "e", "naa": naa, "size": M}, {"force": True},
                  *({"size": size} for size in (0, -4096, 512, M + 1, (1 << 53) + 4096, 1 << 64, "1M", True, None, 4096.5, [M]))]
        before = self.state()
        for name in CHANGES:
            for body in bodies:
                if not openapi.allows_body(name, body):
                    self.gives("bad_argument", name, **{**valid_call(name, self.disk), "body": body})
            for query in "?force=1", "?force=true&x=y", "?x=y", *(["?force=true"] if name not in ("unmapDisk", "deleteDisk") else []):
                self.gives("bad_argument", name, query=query, **valid_call(name, self.disk))
        self.assertEqual(self.state(), before)


class Callers(Fixture):
    N = 50

    def at_once(self, call):
        """Returns how often each status or error code came."""
        barrier = threading.Barrier(self.N)

        def run(i):
            barrier.wait()
            status, answer = call(i)
            return answer["error"]["code"] if status >= 400 else status
        with concurrent.futures.ThreadPoolExecutor(self.N) as pool:
            return collections.Counter(pool.map(run, range(self.N)))

    def test_own_disks(self):
        self.assertEqual(self.at_once(lambda i: self.call("createDisk", {"size": M}, disk=f"d{i}")), {201: self.N})
        disks = self.gives(200, "listDisks")["disks"]
        self.assertEqual([len({disk[key] for disk in disks}) for key in ("name", "lun", "naa")], [self.N] * 3)
        self.assertEqual(self.at_once(lambda i: self.call("listDisks" if i % 2 else "deleteDisk", disk=f"d{i}")), {200: self.N})
        self.assertEqual((len(self.names()), len(self.files())), (self.N // 2, self.N // 2 + 1))

    def test_one_disk(self):
        once = {201: 1, 200: self.N - 1}
        self.assertEqual(self.at_once(lambda i: self.call("createDisk", {"size": M}, disk="d")), once)
        self.assertEqual(self.at_once(lambda i: self.call("createSnapshot", disk="d", snapshot="s")), once)
        self.assertEqual(self.at_once(lambda i: self.call("cloneSnapshot", disk="d", snapshot="s", clone="copy")), once)
        self.assertEqual(len(list(self.disks.glob("*.img"))), 3)

    def test_quota(self):
        tokens = [self.new_token(name, "quota=20M") for name in ("one", "two")]
        self.create("d")
        self.gives(201, "createSnapshot", disk="d", snapshot="s")
        calls = [lambda i: ("createDisk", {"body": {"size": M}, "disk": f"d{i}"}),
                 lambda i: ("createSnapshot", {"disk": "d", "snapshot": f"s{i}"}),
                 lambda i: ("cloneSnapshot", {"disk": "d", "snapshot": "s", "clone": f"d{i}"})]

        def call(i):
            name, arguments = calls[i % 3](i)
            return self.call(name, token=tokens[i % 2], **arguments)
        self.assertEqual(self.at_once(call), {201: 18, "quota": self.N - 18})
        self.assertEqual(len(self.names()) + len(self.snapshots("d")), 20)


class Crashes(Fixture):
    """Kills the API server or the daemon before or after each request that changes something. Then the caller repeats the call."""
    QUERIES = {"lun list", "lun space", "lun number", "target list", "portal list", "snapshot list", "snapshot job", "job list",
               "cluster status"}

    def setUp(self):
        super().setUp()
        self.relay = Relay(self.dir / "control.sock")
        self.addCleanup(self.relay.close)
        self.relay.insert()

    def interrupt(self, step, victim, after, name, arguments):
        """Returns False if the call has fewer steps."""
        steps, killed = itertools.count(), threading.Event()

        def hook(request, answered):
            if answered != after or request["cmd"] in self.QUERIES or request.get("dry_run") or next(steps) != step:
                return True
            victim.kill()
            killed.set()
            return False
        self.relay.hook = hook
        try:
            status, answer = self.call(name, **arguments)
            self.assertTrue(status == 503 if killed.is_set() else status < 400, answer)
        except (OSError, http.client.HTTPException):
            soon(killed.is_set)
        self.relay.hook = lambda request, answered: True
        if killed.is_set() and victim is self.server:
            soon(lambda: is_closed(API_PORT))
            victim.start()
        elif killed.is_set():
            self.relay.path.unlink()
            victim.start()
            self.await_luns()
            self.relay.insert()
        return killed.is_set()

    def data(self):
        """The first byte of each of the token's files."""
        return sorted(path.read_bytes()[0] for path in self.disks.glob("*.img") if path.name != "neighbour.img")

    def prepare(self):
        """A disk with the data 2, whose snapshot s has the data 1."""
        disk = self.create("d")
        with open(next(path for path in self.disks.glob("*.img") if path.name != "neighbour.img"), "r+b", buffering=0) as file:
            file.write(b"\1")
            self.gives(201, "createSnapshot", disk="d", snapshot="s")
            os.pwrite(file.fileno(), b"\2", 0)
        return disk

    def clear(self):
        for name in self.names():
            self.gives(200, "deleteDisk", disk=name)
        self.assertEqual(self.files(), ["neighbour.img"])

    def each_step(self, name, check, repeat=True, mapped=False, grown=False, **more):
        for victim, after in itertools.product((self.server, self.daemon), (False, True)):
            for step in itertools.count():
                arguments = {**valid_call(name, disk := self.prepare()), **more}
                if mapped:
                    self.gives(200, "mapDisk", disk="d", host="a")
                if grown:
                    self.gives(200, "growDisk", {"size": 2 * M}, disk="d")
                killed = self.interrupt(step, victim, after, name, arguments)
                status, answer = self.call(name, **arguments) if repeat else (200, None)
                self.assertLess(status, 400, (victim.log.name, step, after, answer))
                check(disk, answer)
                self.clear()
                if not killed:
                    self.assertGreater(step, 0)
                    break

    def test_create(self):
        self.each_step("createDisk", lambda _, new: self.assertEqual((new["state"], self.data()), ("ready", [0, 2])), disk="new")

    def test_delete(self):
        self.each_step("deleteDisk", lambda *_: self.assertEqual((self.names(), self.files()), ([], ["neighbour.img"])))

    def test_grow(self):
        def check(old, new):
            self.assertEqual((new, self.data()), ({**old, "size": 2 * M}, [2]))
            self.assertIn("size: 2M", self.config.read_text())
        self.each_step("growDisk", check)

    def test_grow_further(self):
        self.each_step("growDisk", lambda *_: self.gives(200, "growDisk", {"size": 3 * M}, disk="d"), repeat=False)

    def test_rename(self):
        def check(old, new):
            self.assertEqual((new, self.snapshots("renamed")), ({**old, "name": "renamed"}, ["s"]))
        self.each_step("renameDisk", check)

    def test_map(self):
        self.gives(200, "unmapDisk", disk=self.create("first")["name"], host="a")
        self.clear()
        self.each_step("mapDisk", lambda _, new: self.assertCountEqual(new["hosts"], ["a", "b"]))

    def test_unmap(self):
        self.each_step("unmapDisk", lambda _, new: self.assertEqual(new["hosts"], ["b"]), mapped=True)

    def test_snapshot(self):
        self.each_step("createSnapshot", lambda *_: self.assertEqual(next(self.disks.glob("*/t.img")).read_bytes()[0], 2), snapshot="t")

    def test_snapshot_delete(self):
        self.each_step("deleteSnapshot", lambda *_: self.assertEqual((self.snapshots("d"), list(self.disks.glob("*/s.img"))), ([], [])))

    def test_rollback(self):
        self.each_step("rollBack", lambda old, new: self.assertEqual((new, self.data(), self.snapshots("d")), (old, [1], ["s"])))

    def test_rollback_with_resize(self):
        self.each_step("rollBack", lambda old, new: self.assertEqual((new, self.data()), (old, [1])), grown=True, query="?resize=true")

    def test_clone(self):
        self.each_step("cloneSnapshot", lambda _, new: self.assertEqual((new["state"], new["size"], self.data()), ("ready", M, [1, 2])))

    def test_clone_given_up(self):
        self.each_step("cloneSnapshot", lambda *_: self.gives(200, "deleteDisk", disk="copy"), repeat=False)


class Pool(Fixture):
    """On the mock Ceph (tests/mock), whose snapshots have no data."""
    DAEMON = "tests/mock/holdfastd"

    def place(self):
        return ["pool=rbd", f"ceph_conf={self.dir}/ceph/1.conf", "user=holdfast"]

    def configuration(self):
        (self.dir / "ceph").mkdir()
        (self.dir / "ceph/1.conf").touch()
        ceph = f"backend: rbd, ceph_conf: {self.dir}/ceph/1.conf, user: holdfast, size: 1M"
        return super().configuration().replace("    luns:\n", f"""    luns:
      - {{lun: 1, name: old, pool: rbd, image: old, {ceph}}}
      - {{lun: 2, name: other-pool, pool: other, image: other-pool, {ceph}}}
      - {{lun: 3, name: other-namespace, pool: rbd, namespace: n, image: other-namespace, {ceph}}}
""", 1)

    def images(self):
        return sorted(path.name for path in self.dir.glob("ceph/image.*") if "@" not in path.name)


class Images(Pool):
    def test_life_of_an_image(self):
        before, hosts = self.images(), self.hosts()
        self.assertEqual(self.names(), ["old"])
        self.token = self.new_token("small", "quota=7M")
        disk, a = self.create("d"), hosts.login("a")
        self.gives(200, "createDisk", {"size": M}, disk="d")
        hosts.write(a, disk, 1)
        self.gives(201, "createSnapshot", disk="d", snapshot="s")
        self.gives(200, "growDisk", {"size": 2 * M}, disk="d")
        base = self.gives(200, "renameDisk", {"name": "base", "naa": disk["naa"]}, disk="d")
        self.assertEqual((base, hosts.read(a, base)), ({**disk, "name": "base", "size": 2 * M}, 1))
        self.assertEqual(self.gives(200, "rollBack", disk="base", snapshot="s"), base | OUTDATED)
        clone = self.gives(201, "cloneSnapshot", disk="base", snapshot="s", clone="copy")
        self.assertEqual(self.gives(200, "cloneSnapshot", disk="base", snapshot="s", clone="copy"), clone)
        self.assertEqual((clone["size"], clone["state"], len(self.images())), (M, "ready", len(before) + 2))
        self.assertEqual(self.gives(200, "getStatus")["provisioned"], 6 * M)
        self.gives("quota", "createDisk", {"size": 2 * M}, disk="e")
        self.gives("refused", "deleteSnapshot", disk="base", snapshot="s")
        self.gives("refused", "deleteDisk", disk="base")
        for name in "other-pool", "other-namespace", "outside", "copy", "base":
            self.assertEqual(self.gives(200, "deleteDisk", disk=name), {"deleted": name in ("copy", "base")})
        self.assertEqual(self.images(), before)

    def test_linked_clone(self):
        disk = self.create("d")
        self.gives(201, "createSnapshot", disk="d", snapshot="s")
        self.assertNotIn("parent", self.gives(201, "cloneSnapshot", disk="d", snapshot="s", clone="plain"))
        for status in 201, 200:
            self.assertEqual(self.gives(status, "cloneSnapshot", disk="d", snapshot="s", clone="copy", query="?linked=true")["parent"], "d")
        self.gives(201, "createSnapshot", disk="copy", snapshot="s")
        self.gives(201, "cloneSnapshot", disk="copy", snapshot="s", clone="second", query="?linked=true")
        self.gives(200, "renameDisk", {"name": "base", "naa": disk["naa"]}, disk="d")
        self.assertEqual({disk["name"]: disk["parent"] for disk in self.gives(200, "listDisks")["disks"] if "parent" in disk},
                         {"copy": "base", "second": "copy"})

    def test_stored_names_of_linked_clones(self):
        for name, image in (("base", "disk-5e0c9b1a77d2f043"), ("copy", "disk-0b7f1e3f9d10c4a2-5e0c9b1a77d2f043-000663c7d25162b7")):
            self.cli("lun", "add", "kvm", name, "backend=rbd", f"image={image}", "size=1M", *self.place())
        self.assertEqual(self.gives(200, "getDisk", disk="copy")["parent"], "base")

    def test_other_cluster(self):
        (self.dir / "ceph/2.conf").touch()
        self.assertEqual(self.names(token=self.new_token("far", place=["pool=rbd", f"ceph_conf={self.dir}/ceph/2.conf"])), [])


class Gateway(Pool):
    def configuration(self):
        return super().configuration() + f"cluster: {{name: hv, gateway: gw1, ceph_conf: {self.dir}/ceph/1.conf, user: holdfast}}\n"

    def test_changes_are_refused(self):
        soon(lambda: self.gives(200, "getDisk", disk="old")["state"] == "ready")
        disk = self.gives(200, "getDisk", disk="old")
        before = self.config.read_text(), self.images()
        for name in openapi.OPERATIONS:
            self.gives("gateways" if name in CHANGES else 200, name, **valid_call(name, disk))
        self.assertTrue(self.gives(200, "getStatus")["gateways"])
        self.assertEqual((self.config.read_text(), self.images(), self.snapshots("old")), (*before, []))


if __name__ == "__main__":
    result = unittest.main(exit=False).result
    failed = len(result.failures + result.errors)
    print(f"{result.testsRun - failed} passed, {failed} failed, 0 skipped")
    sys.exit(not result.wasSuccessful())
