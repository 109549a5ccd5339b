# SPDX-License-Identifier: Apache-2.0
"""`holdfast recover` for servers unlike that of recover.py: with backups on a share, with the API, and with a LUN in memory."""
import http.client
import json
import os
import pathlib
import shutil
import ssl
import subprocess

from backup_fixture import M, run
from command import HANG_S, PROGRAMS, main
from fixture import Program
from recover_fixture import NOBODY, NUMBERS, RecoverTest
from service import SECOND_PORT

RESTARTED = "--hosts-restarted"
SQUASHED_GROUP = NOBODY + 1


class Share(RecoverTest):
    def squash_root(self, directory):
        """As on NFS with root_squash. Capabilities do not apply to a file whose group has no ID in the user namespace."""
        holder = self.enterContext(subprocess.Popen(["unshare", "--user", "sh", "-c", "echo; exec cat"],
                                                    stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        holder.stdout.readline()
        for name in "uid_map", "gid_map":
            pathlib.Path(f"/proc/{holder.pid}/{name}").write_text(f"0 0 {SQUASHED_GROUP}")
        run("chgrp", "-R", str(SQUASHED_GROUP), directory)
        enter = f"nsenter --user --target {holder.pid}"
        run("sh", "-c", f"{enter} true && ! {enter} test -r {self.copies(directory)[0]}")
        self.CLI = self.dir / "squashed"
        self.CLI.write_text(f'#!/bin/sh\nexec {enter} {PROGRAMS}/holdfast "$@"\n')
        self.CLI.chmod(0o755)

    def assert_only_read(self, reason):
        before = self.files(self.to)
        self.assertEqual(self.recover(self.to, RESTARTED), "surviving restored surviving")
        self.assertEqual(self.values(), [2, 1, 2])
        self.assertRegex(str(self.result["notes"]), f"owner of {self.to} cannot be changed: {reason}.*user ID {NOBODY}")
        self.assertEqual([version["state"] for version in self.json("backup", "list", self.to)["versions"]], ["ok"] * 3)
        self.text("backup", "verify", self.to)
        version = f"second@{self.result['luns'][1]['version']}"
        for command in ["run", "job"], ["delete", "--force", self.to, version]:
            self.assertRegex(self.holdfast("backup", *command).err, "Permission denied|Read-only")
        self.assertEqual(self.files(self.to), before)

    def test_root_squash_and_another_user_id(self):
        listed = self.json("backup", "list", self.to)
        for version in listed["versions"]:
            version.pop("expiring", None)  # only a daemon knows the job's rules
        self.lose("data/second.img")
        self.squash_root(self.to)
        self.assertEqual(self.json("backup", "list", self.to), listed)
        self.assertEqual(self.json("backup", "list", self.to, "disk")["versions"], listed["versions"][:1])
        self.assertIn("no such version", self.holdfast("backup", "list", self.to, "disk@20200101-000000").err)
        self.assertIn("No such file", self.holdfast("backup", "list", self.root / "typo").err)
        self.assertEqual(self.recover(self.to, "--rehearsal", "--into", self.dir / "rehearsal"), "restored restored restored")
        self.assert_only_read("Operation not permitted")
        run("chown", "-R", "nobody", self.to)
        self.assert_series_continues()

    def test_a_share_to_which_everybody_may_write(self):
        self.lose("data/second.img")
        os.chown(self.to, 2, 2)
        self.to.chmod(0o777)
        self.squash_root(self.to)
        self.assertEqual(self.recover(self.data, RESTARTED), "surviving restored surviving")
        self.assertEqual(self.values(), [2, 1, 2])

    def test_root_squash_and_the_same_user_id(self):
        self.lose("data")
        self.squash_root(self.to)
        self.line = lambda *arguments: ["recover", "--config", self.config, *arguments]
        self.recover(self.to, RESTARTED)
        self.assertEqual(self.values(), [1, 1, 1])
        self.assertNotIn("cannot be changed", str(self.result["notes"]))
        self.assert_series_continues()

    def test_a_medium_that_is_read_only(self):
        self.lose("data/second.img")
        run("mount", "--bind", "-r", self.to, self.to)
        self.addCleanup(run, "umount", "-l", self.to)
        self.assert_only_read("Read-only")

    def test_surviving_disks_need_no_destination(self):
        self.lose("backups")
        self.to.touch()
        self.is_refused("backups cannot be read: Not a directory", self.data)
        self.recover(self.data, RESTARTED, "--force")
        self.assertEqual(self.values(), [2, 2, 2])


class Api(RecoverTest):
    """As in docs/api.md. The second token has no disk yet."""
    TOKENS = {"used": "vms", "unused": "clients/new"}

    def configuration(self):
        return super().configuration() + f'api: {{listen: "127.0.0.1:{SECOND_PORT}", user: bin}}\n'

    def store(self):
        run("install", "-d", "-m700", "-odaemon", *(self.data / name for name in self.TOKENS.values()))
        return "path: vms/second.img, size: 1M"

    def prepare_destination(self):
        self.tokens = {name: self.text("token", "create", name, "target=kvm", f"directory={self.data / directory}").strip()
                       for name, directory in self.TOKENS.items()}
        self.tls = ssl.create_default_context(cafile=self.state_dir / "api/certificate.pem")

    def call(self, token, method, path, body=None):
        connection = http.client.HTTPSConnection("127.0.0.1", SECOND_PORT, context=self.tls, timeout=HANG_S)
        self.addCleanup(connection.close)
        connection.request(method, f"/v1/{path}", body and json.dumps(body),
                           {"Authorization": f"Bearer {self.tokens[token]}", "Content-Type": "application/json"})
        return json.load(connection.getresponse())

    def assert_clients_continue(self):
        self.assertEqual(self.recover(self.to, RESTARTED), "restored restored restored")
        self.assertEqual(self.values(), [1, 1, 1])
        api = Program(self.dir / "api.log", "event=api_ready", PROGRAMS / "holdfast-api", "--config", self.config)
        self.addCleanup(api.kill)
        api.start()
        self.assertEqual([disk["naa"] for disk in self.call("used", "GET", "disks")["disks"]], [self.wwids["second"]])
        answer = self.call("unused", "PUT", "disks/new", {"size": M})
        self.assertEqual(len(list(self.data.glob("clients/new/*.img"))), 1, answer)

    def test_its_directories_are_created(self):
        self.lose("data")
        plain = self.plan(self.to)["id"]
        self.assertIn("the directory in api/used.token, does not exist", str(self.plan(self.to, f"{self.data}={self.root}/new")["notes"]))
        self.data.mkdir()
        (self.data / "vms").symlink_to(self.root / "unmounted")
        self.is_refused("vms does not exist", self.to)
        (self.data / "vms").unlink()
        run("install", "-D", "/dev/null", self.data / "vms/foreign")
        self.is_refused("data has other files", self.to)
        (self.data / "vms/foreign").unlink()
        self.assertEqual(self.plan(self.to)["id"], plain)
        shutil.rmtree(self.data)
        self.assert_clients_continue()

    def test_a_token_follows_a_restored_disk(self):
        self.text("lun", "offline", "second")
        (self.data / "vms/second.img").unlink()
        self.assertIn(f"token used follows its disks to {self.root}/new",
                      self.json("storage", "replace", "--dry-run", f"{self.data}/vms={self.root}/new")["notes"])

    def test_a_daemon_that_runs_as_root(self):
        self.lose("data")
        self.line = lambda *arguments: ["recover", "--config", self.config, "--user=root", *arguments]
        self.assert_clients_continue()


class Memory(RecoverTest):
    JOB = ("luns=disk", "secrets=on")

    def store(self):
        return "backend: memory, size: 1M"

    def test_it_comes_back_as_after_a_restart(self):
        self.lose("data")
        self.is_refused("applies to nothing", self.to, f"second={self.data}/second.img")
        self.assertEqual(self.recover(self.to, "--rehearsal", "--into", self.dir / "rehearsal"), "restored memory restored")
        self.assertEqual(self.recover(self.to, RESTARTED), "restored memory restored")
        self.assertEqual((self.values(), self.same_wwids()), ([1, 0, 1], list(NUMBERS)))


main()
