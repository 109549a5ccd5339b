# SPDX-License-Identifier: Apache-2.0
"""Changes that would expose data: to hosts without a secret, or as an image that hosts offer to initialise."""
import json
import re
import shutil
import subprocess

import deployment_fixture
from command import HANG_S, IQN, TARGET, CommandTest, main, soon
from init_fixture import DATA, InitTest

NETWORKS = "networks: [127.0.0.0/8]"
HEADERS = {"VHDX": b"vhdxfile", "qcow2": b"QFI\xfb\0\0\0\3"}


class Secrets(InitTest):
    def test_no_command_opens_the_server(self):
        self.text("host", "add", "plain", f"initiators={IQN}:plain")
        for command in (f"target add {IQN}:new networks=127.0.0.0/8", f"target add {IQN}:new initiators={IQN}:x",
                        f"target add {IQN}:new hosts=a,plain", "lun map vms plain", "initiator allow data plain",
                        f"initiator allow data {IQN}:x*"):
            with self.subTest(command):
                self.assertIn("would be open without a CHAP secret", self.refused(1, "needs_force", *command.split()))

    def test_no_reload_opens_the_server(self):
        self.config.write_text(self.config.read_text().replace("targets:\n", f"targets:\n  - {{name: '{IQN}:new', {NETWORKS}}}\n"))
        self.assertIn("hosts=cluster", self.refused(1, "needs_force", "reload"))
        effect, = self.json("reload", "--force")["effects"]
        self.assertEqual((effect["effect"], effect["initiators"], effect["force"]), ("opened", ["*"], True))

    def incidents_of_restart(self):
        process, self.daemon.process = self.daemon.process, None
        process.terminate()
        self.assertEqual(process.wait(HANG_S), 0)
        self.start_daemon()
        soon(lambda: (self.dir / "state/applied.yaml").read_text() == self.config.read_text())
        return [(event["kind"], event["subject"]) for event in self.request(cmd="history")["events"] if event["event"] == "incident"]

    def replace_acl(self, text):
        soon((self.dir / "state/applied.yaml").exists)
        before, acl, after = self.config.read_text().rpartition("hosts: [cluster]")
        self.assertTrue(acl)
        self.config.write_text(before + text + after + "# edited\n")

    def login_status(self, host, *chap):
        hosts = self.hosts()
        hosts.tell("address", "127.0.1.1")
        hosts.tell("from", "127.0.1.21")
        outcome, detail = hosts.tell("login", DATA, f"{IQN}:{host}", *chap).split()
        return outcome if outcome == "open" else detail

    def test_a_target_that_names_nobody_admits_only_hosts_with_a_secret(self):
        self.text("host", "add", "plain", f"initiators={IQN}:plain")
        secret = self.json("secret", "set", "a", "--generate")["secret"]
        self.replace_acl("")
        self.assertEqual((self.incidents_of_restart(), self.json("status")["open_targets"]), ([], []))
        self.assertEqual([self.login_status(host) for host in ("stranger", "plain", "a")], ["0202", "0202", "0201"])
        self.assertEqual(self.login_status("a", "a", secret), "open")
        self.assertIn(DATA, self.text("host", "script", "a"))

    def test_a_target_with_a_secret_of_its_own_needs_no_hosts(self):
        self.replace_acl("auth: {user: shared, secret: twelve-bytes-or-more}")
        self.incidents_of_restart()
        self.assertEqual(self.login_status("stranger", "shared", "twelve-bytes-or-more"), "open")

    def test_the_first_secret_locks_no_host_out(self):
        self.config.write_text(re.sub(r"(?ms)^hosts:.*", f"""\
hosts: [{{name: a, initiators: ["{IQN}:a"]}}, {{name: b, initiators: ["{IQN}:b"]}}]
targets: [{{name: "{DATA}", luns: [{{lun: 0, name: scratch, backend: memory, size: 1M}}]}}]
""", self.config.read_text()))
        self.incidents_of_restart()
        self.assertIn("b has none", self.refused(1, "needs_force", "secret", "set", "a", "--generate"))
        done = self.holdfast("secret", "set", "a", "--generate", "--force")
        self.assertIn("admits only those with a secret", done.out + done.err)
        self.assertNotIn("no target names", done.out + done.err)

    def test_commands_replace_the_implied_hosts_only_when_forced(self):
        self.text("target", "add", f"{IQN}:new")
        self.text("lun", "add", "new", "more", "size=1M")
        for code, command in (("needs_force", "initiator allow new a"), ("needs_force", "lun map more a"),
                              ("refused", "initiator deny new a"), ("refused", "lun unmap more a")):
            self.assertIn("every host with a secret", self.refused(1, code, *command.split()))
        self.text("lun", "map", "--force", "more", "a")
        self.assertEqual([entry["host"] for entry in self.json("lun", "show", "more")["luns"][0]["access"]], ["a"])

    def test_a_start_reports_that_it_opens_a_target(self):
        self.replace_acl(NETWORKS)
        self.assertRegex(self.json("status")["config_file"]["text"],
                         f"reload is refused without --force, because target {DATA} would be open .* to everybody. A restart would apply")
        self.assertEqual(self.incidents_of_restart(), [("target_opened", DATA)])
        self.assertEqual(self.luns()["vms"]["state"], "ready")
        self.assertEqual(self.incidents_of_restart(), [("target_opened", DATA)])

    def test_a_start_reports_a_target_once_for_all_names(self):
        self.replace_acl(f'initiators: ["{IQN}:x", "{IQN}:y"]')
        self.assertEqual(self.incidents_of_restart(), [("target_opened", DATA)])

    def test_a_start_does_not_report_a_forced_reload(self):
        self.replace_acl(NETWORKS)
        self.request(cmd="reload", force=True)
        self.assertEqual(self.incidents_of_restart(), [])

    def test_a_start_does_not_report_a_target_that_is_meant_for_everybody(self):
        self.replace_acl('initiators: ["*"]')
        self.assertEqual(self.incidents_of_restart(), [])

    def test_the_hosts_get_a_target_without_force(self):
        self.text("target", "add", f"{IQN}:new", "hosts=cluster")
        self.text("host", "add", f"c={IQN}:c")
        self.text("target", "add", f"{IQN}:own", "auth.user=u", "auth.secret=-", stdin="a-secret-of-its-own")

    def test_a_host_that_is_also_listed_by_its_iqn_keeps_its_secret(self):
        self.config.write_text(self.config.read_text().replace(
            "targets:\n", f"targets:\n  - {{name: '{IQN}:new', hosts: [a], initiators: ['{IQN}:a']}}\n"))
        self.text("reload")

    def test_the_first_target_of_hosts_with_secrets(self):
        self.config.write_text(self.config.read_text().partition("targets:\n")[0] + "targets: []\nreactors: 1\n")
        self.text("reload", "--force")
        self.refused(1, "needs_force", "target", "add", f"{IQN}:new", "initiators=*")

    def test_an_open_target_blocks_no_change_and_opens_no_other(self):
        self.text("target", "add", "--force", f"{IQN}:open", "initiators=*")
        self.text("lun", "add", "open", "more", "size=1M")
        self.text("target", "add", f"{IQN}:second", "initiators=*")
        self.refused(1, "needs_force", "initiator", "allow", "data", f"{IQN}:x")


class TwoServers(deployment_fixture.TwoServers):
    AUTH = "    auth: {user: a, secret: twelve-bytes-or-more}\n"
    incidents_of_restart = Secrets.incidents_of_restart

    def configuration(self):
        return super().configuration().replace("    luns:\n", self.AUTH + "    luns:\n")

    def test_a_start_reports_that_it_opens_a_target(self):
        self.config.write_text(self.config.read_text().replace(self.AUTH, ""))
        self.starts += 1  # the same boot ID again
        self.assertEqual(self.incidents_of_restart(), [("target_opened", TARGET)])


class Images(CommandTest):
    def image(self, name, header=HEADERS["VHDX"]):
        (self.dir / name).write_bytes(header.ljust(1 << 20, b"\0"))
        return self.dir / name

    def assert_served(self, *names):
        soon(lambda: {self.luns()[name]["state"] for name in names} <= {"ready", "image"})

    def test_an_image_needs_format_raw(self):
        for kind, header in HEADERS.items():
            path = f"path={self.image(kind, header)}"
            for more in [], ["--force"], ["online=off"]:
                self.assertRegex(self.refused(1, "refused", "lun", "add", "kvm", kind, path, *more), f"{kind} image.*convert.*format=raw")
            self.text("lun", "add", "kvm", kind, path, "format=raw")
            self.assertEqual(self.luns()[kind]["state"], "ready")

    def test_a_reload(self):
        self.config.write_text(self.configuration() + f"      - {{lun: 1, name: vm, path: {self.image('vm')}}}\n")
        self.refused(1, "refused", "reload", "--force")

    def test_a_start(self):
        path = self.image("vm")
        for more, state in ("", "unfit"), ("", "unfit"), (", readonly: on", "image"), (", format: raw", "ready"):
            self.assertTrue(self.daemon.kill())
            self.config.write_text(self.configuration() + f"      - {{lun: 1, name: vm, path: {path}{more}}}\n")
            self.start_daemon()
            self.assertEqual((self.luns()["disk"]["state"], self.luns()["vm"]["state"]), ("ready", state))
            if state == "unfit":
                self.assertRegex(self.luns()["vm"]["why"], "VHDX image.*convert.*format: raw")

    def test_another_path(self):
        self.text("lun", "add", "kvm", "vm", f"path={self.image('raw', b'')}")
        self.text("lun", "offline", "vm")
        self.assertIn("format=raw", self.refused(1, "refused", "lun", "set", "--force", "vm", f"path={self.image('vm')}"))

    def test_a_file_that_comes_later(self):
        self.text("lun", "add", "kvm", "vm", f"path={self.dir}/vm", "online=off")
        self.image("vm")
        self.assertIn("format=raw", self.refused(1, "refused", "lun", "online", "vm"))

    def test_a_read_only_image_stays_so(self):
        self.text("lun", "add", "kvm", "vm", f"path={self.image('vm')}", "readonly=on")
        self.assertIn("format=raw", self.refused(1, "refused", "lun", "set", "--force", "vm", "readonly=off"))

    def test_an_image_that_a_handler_has_served(self):
        path = self.dir / "vm.qcow2"
        subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", path, "1M"], check=True)
        self.text("lun", "add", "kvm", "vm", "backend=tcmu", "handler=qcow", f"config={path}")
        self.text("lun", "offline", "vm")
        as_file = "backend=", "handler=", "config=", f"path={path}"
        self.assertIn("format=raw", self.refused(1, "refused", "lun", "set", "--force", "vm", *as_file))
        self.text("lun", "remove", "--force", "vm")
        self.assertIn("format=raw", self.refused(1, "refused", "lun", "add", "--force", "kvm", "vm", f"path={path}"))

    def test_init(self):
        done = self.bare("init", "--dry-run", "--platform", "kvm", "--host", f"a={IQN}:a", "--network", "127.0.1.1/24",
                         "--config", self.dir / "new.yaml", "--user", "root", "--disk", f"vm={self.image('vm')}")
        self.assertNotEqual(done.status, 0)
        self.assertIn("format=raw", done.err)

    def test_an_import_keeps_what_was_served_raw(self):
        (self.dir / "targets.conf").write_text(f"<target {IQN}:old>\nbacking-store {self.image('vm')}\n</target>\n")
        self.assertIn("format: raw", self.bare("import", "tgt", "targets.conf").out)

    def test_a_disk_with_a_header_outlives_its_state(self):
        """Its mark shows that hosts have had it."""
        self.assertTrue(self.daemon.kill())
        with open(self.dir / "disk.img", "r+b") as disk:
            disk.write(HEADERS["qcow2"])
        shutil.rmtree(self.dir / "state")
        self.start_daemon()
        self.assert_served("disk")

    def test_a_header_that_a_host_has_written(self):
        self.assertTrue(self.daemon.kill())
        with open(self.dir / "disk.img", "r+b") as disk:
            disk.write(HEADERS["qcow2"])
        self.start_daemon()
        self.text("snapshot", "create", "disk", "s")
        self.text("snapshot", "clone", "--force", "disk@s", "clone")
        (self.dir / "backups").mkdir()
        self.text("backup", "add", "job", "luns=disk", f"to={self.dir}/backups", "manual=on")
        self.text("backup", "run", "job")
        self.text("backup", "restore", "--force", "job", "disk", "restored")
        self.assert_served("disk", "clone", "restored")

        self.text("lun", "rename", "clone", "renamed")
        self.text("lun", "rename", "renamed", "clone")
        for value in "on", "off":
            self.text("lun", "set", "--force", "clone", f"readonly={value}")
        self.text("lun", "offline", "disk")
        shutil.copyfile(self.dir / "disk.img", self.dir / "copy.img")
        self.text("lun", "set", "--force", "disk", f"path={self.dir}/copy.img")
        self.text("lun", "online", "--force", "disk")
        (self.dir / "new").mkdir()
        replace = "storage", "replace", f"restored={self.dir}/new/restored.img"
        self.text(*replace, "--plan", json.loads(self.text("--json", *replace, "--dry-run"))["id"])
        self.assert_served("disk", "clone", "restored")
        self.assertTrue((self.dir / "new/restored.img").exists())


if __name__ == "__main__":
    main()
