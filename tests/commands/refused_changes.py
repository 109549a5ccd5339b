# SPDX-License-Identifier: Apache-2.0
"""Changes of a server or of gateways that are refused: each gives its reason, and changes nothing."""
import os
import resource

from cluster_fixture import SECTIONS, ClusterTest
from command import IQN, TARGET, CommandTest, main, soon
from fixture import Relay


def write_secret(path, data=b"not-utf-8-\xff\xfe-secret"):
    path.touch(0o600)
    path.write_bytes(data)


def add_relay(test, hook):
    relay = Relay(test.socket)
    test.addCleanup(relay.close)
    relay.hook = hook
    relay.insert()


class Server(CommandTest):
    def configuration(self):
        write_secret(self.dir / "secret")
        return super().configuration().replace(':a"]', f':a"], auth: {{user: a, secret_file: {self.dir}/secret}}') + f"""\
      - {{lun: 1, name: unopened, path: {self.dir}/missing/disk.img, online: off}}
  - name: {IQN}:open
    luns: []
backups: [{{name: job, luns: [disk], to: {self.dir}/backups, manual: on}}]
"""

    def test_commands(self):
        (self.dir / "latin1").write_bytes(b"targets: []\na \xe4\n")
        (self.dir / "long").write_text("#" * (1280 << 10) + "\n")
        for status, code, command, reason in (
                (1, "needs_force", "initiator allow open b", "every host with a secret may log in to .*open now"),
                (1, "refused", "initiator deny open b", "every host with a secret may log in to .*open"),
                (2, "bad_argument", f"initiator allow kvm {IQN}:\udcff", "the name is not valid UTF-8"),
                (1, "exists", f"backup add job luns=disk to={self.dir}/other", "there is a backup job job already"),
                (1, "exists", "portal add net listen=127.0.0.2", "there is a portal net already"),
                (1, "refused", "cluster convert", "this server is not a Ceph gateway"),
                (1, "refused", "cluster export", "this server has no shared configuration"),
                (1, "invalid", "cluster import latin1", "line 2: byte 0xe4 is not UTF-8"),
                (1, "invalid", "cluster import long", "long: longer than 1310720 bytes"),
                (2, "bad_argument", f"lun add kvm new path={self.dir}/new size=1M cloning=disk", "cloning cannot be given"),
                (2, "bad_argument", "lun set disk iops=100 iops=200", "iops is given twice"),
                (1, "refused", "lun rename unopened new", "has not been served yet, so its identity is not known"),
                (1, "refused", "lun resize unopened +1M", "is not open, so its size is not known"),
                (2, "bad_argument", f"host add initiators={IQN}:c", "the host has no name"),
                (2, "bad_argument", "host add c=wrong", "expected .*NAME=IQN"),
                (2, "bad_argument", "host script b platform=kvm platform=kvm", "each at most once"),
                (1, "refused", "host script a platform=kvm", "the secret for .* is no text"),
                (1, "refused", "secret set a --generate --keep-previous", "(?s)a file of its own.*without --keep-previous"),
                (1, "refused", "secret set a --generate --user other", "(?s)a file of its own.*change user in")):
            with self.subTest(command):
                self.assertRegex(self.refused(status, code, *command.split()), reason)
        self.assertIn(b"not-utf-8", (self.dir / "secret").read_bytes())

    def test_a_configuration_that_is_a_pipe(self):
        self.config.unlink()
        os.mkfifo(self.config)
        done = self.holdfast("--json", "lun", "set", "disk", "readonly=on")
        self.assertIn("holdfast.yaml is not a regular file", done.err)
        self.assertEqual((done.code(), self.config.is_fifo(), self.luns()["disk"]["readonly"]), ("file", True, False))

    def test_a_file_that_cannot_grow(self):
        resource.prlimit(self.daemon.process.pid, resource.RLIMIT_FSIZE, (1 << 30, 1 << 30))
        self.assertIn("LUN disk cannot grow", self.refused(1, "backend", "lun", "resize", "disk", "2G"))
        self.assertEqual((self.dir / "disk.img").stat().st_size, 1 << 20)

    def test_a_file_that_cannot_grow_after_the_check(self):
        def limit(request, _):
            if request["cmd"] == "lun resize":
                resource.prlimit(self.daemon.process.pid, resource.RLIMIT_FSIZE, (1 << 30, 1 << 30))
            return True

        add_relay(self, limit)
        self.assertIn("its size is as it was", self.refused(1, "backend", "lun", "resize", "disk", "2G"))
        self.assertEqual((self.dir / "disk.img").stat().st_size, 1 << 20)

    def test_no_drive_is_judged_without_the_luns(self):
        self.config.write_text(self.config.read_text() + "unknown: 1\n")
        self.assertIn("holdfast.yaml has errors", self.refused(1, "invalid", "storage", "list"))

    def test_a_rename_during_a_snapshot(self):
        os.mkfifo(self.dir / "go")
        self.text("lun", "set", "disk", f"snapshots.before=cat {self.dir}/go", "snapshots.timeout=1h", "snapshots.reserve=0")
        self.request(cmd="snapshot create", luns=["disk"], snapshot="one")
        with open(self.dir / "go", "wb"):
            self.assertIn("a snapshot job of LUN disk is running", self.refused(1, "refused", "lun", "rename", "disk", "new"))

    def test_can_stop_with_a_host(self):
        self.text("initiator", "allow", "--force", "kvm", "b")
        self.hosts().login("b")
        self.assertIn("this server cannot be turned off now", self.refused(1, "refused", "can-stop"))


class Restore(CommandTest):
    def setUp(self):
        super().setUp()
        self.restore = "backup", "restore", "--force", f"{self.dir}/backups", "disk"
        self.text("backup", "add", "job", "luns=disk", f"to={self.dir}/backups", "manual=on")
        self.text("backup", "run", "job")
        self.new_server()

    def new_server(self, old="", new=""):
        """The server that made the backup writes files in the background, which would look like a change."""
        self.end_daemon()
        self.addCleanup(setattr, self, "daemon", self.daemon)  # for its own clean-up
        self.make_directory()
        self.config.write_text(self.configuration().replace(old.format(self.dir), new))
        self.make_daemon()
        self.start_daemon()

    def test_arguments_that_do_not_suit_the_server(self):
        for argument in "--target=kvm", "iops=100", f"path={self.dir}/other.img":
            self.assertIn("exists, and keeps its target and settings", self.refused(1, "exists", *self.restore, argument))
        self.assertIn("a copy gets a new WWID", self.refused(2, "bad_argument", *self.restore, "copy", "--with-wwid"))
        self.new_server("path: {}/disk.img", "backend: memory, uuid: 5c1e07aa-8f3b-4d90-84e6-a71100000001")
        self.assertIn("so its WWID cannot change", self.refused(1, "refused", *self.restore, "--with-wwid"))
        self.new_server(TARGET, f"{IQN}:other")
        self.assertIn(f"{TARGET}, which this server lacks", self.refused(1, "not_found", *self.restore, "copy", f"path={self.dir}/new"))

    def test_a_lun_that_is_replaced_meanwhile(self):
        def replace(request, answered):
            if answered and request["cmd"] == "backup restore" and not request.get("dry_run"):
                soon(lambda: not self.request(cmd="job list")["jobs"])
                self.text("lun", "remove", "--force", "copy")
                self.text("lun", "add", "kvm", "copy", "backend=memory", "size=1M", "online=off")
                texts.append(self.config.read_text())
            return True

        texts = []
        add_relay(self, replace)
        done = self.holdfast("--json", *self.restore, "copy", f"path={self.dir}/copy.img")
        self.assertIn("LUN copy was changed during the restore", done.err)
        self.assertEqual((done.code(), [self.config.read_text()]), ("conflict", texts))


class Gateways(ClusterTest):
    def setUp(self):
        self.make_cluster()

    def add_owner(self, sections):
        owner = self.add_gateway(sections)
        soon(lambda: owner.luns()["disk"]["state"] == "ready")
        return owner

    def test_with_separate_files(self):
        def remove_secret(request, answered):
            if answered and request["cmd"] == "reload":
                secret.unlink(missing_ok=True)
            return True

        secret = self.dir / "secret"
        write_secret(secret)
        sections = SECTIONS.replace(':a"]', f':a"], auth: {{user: a, secret_file: {secret}}}')
        owner, standby = self.add_owner(sections), self.add_gateway(sections)
        self.await_settled()
        self.assertIn("other gateways know it by this name", owner.refused(1, "refused", "lun", "rename", "disk", "new"))
        self.assertRegex(standby.refused(1, "refused", "lun", "resize", "disk", "2M"), "(?s)LUN disk has 1M, and .*gw1.*there first")
        self.assertIn(f"the secret in {secret} is no text", owner.refused(1, "refused", "cluster", "convert"))
        add_relay(owner, remove_secret)
        self.assertRegex(owner.refused(1, "invalid", "cluster", "convert"), "secret_file: .*No such file")
        self.assertFalse((self.ceph / "holdfast.hv@cfg").exists())

    def test_imports(self):
        gateway = self.add_gateway("targets: []\n")
        for text, reason in (("", "^holdfast: the file is empty"),
                             ("targets: []\nhosts: a: b\n", "line 2: column 9: a second"),
                             (f"targets: [{{name: '{TARGET}', portals: [net], luns: []}}]\n", "portals of its own")):
            with self.subTest(text):
                (self.dir / "text").write_text(text)
                self.assertRegex(gateway.refused(1, "invalid", "cluster", "import", self.dir / "text"), reason)
                self.assertFalse((self.ceph / "holdfast.hv@cfg").exists())

    def test_sections_that_cannot_be_removed_from_the_file(self):
        owner = self.add_owner(SECTIONS.replace("targets:", "?\n  targets\n:"))
        before = owner.config.read_text()
        done = owner.holdfast("--json", "cluster", "convert")
        self.assertRegex(done.err, r"holdfast.yaml:\d+: .*cannot be changed safely: delete the key targets")
        self.assertEqual((done.code(), owner.config.read_text()), ("file", before))


if __name__ == "__main__":
    main()
