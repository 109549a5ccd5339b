# SPDX-License-Identifier: Apache-2.0
"""The help against the commands: each key that it lists is accepted, and has the default that it states."""
import pathlib
import re

from command import IQN, ISCSI_PORT, CommandTest, main

# The arguments of each command that takes keys. Those with `new` create an object, which the second command can change.
COMMANDS = {
    "lun add": ("kvm new size=1M", "lun set new"), "lun set": ("disk", None), "lun map": ("disk a", None),
    "snapshot clone": ("disk@s new1", "lun set new1"), "backup restore": ("job disk new2", "lun set new2"),
    "backup add": ("new luns=spare to=DIR/other", "backup set new"), "backup set": ("job", None),
    "target add": (f"{IQN}:new hosts=a", "target set new"), "target set": ("kvm", None),
    "host add": (f"new initiators={IQN}:new", "host set new"), "host set": ("a", None),
    "portal add": (f"new listen=127.0.0.2:{ISCSI_PORT}", "portal set new"), "portal set": ("net", None),
    "config set": ("", None), "notify set": ("", None), "initiator allow": ("kvm b", None),
}
NO_DRY_RUN = {"host script": ("a platform=kvm", None), "token create": ("KEY target=kvm pool=rbd", None)}
# For keys whose help has no value that suits the fixture.
VALUES = {"lun": "9", "path": "DIR/x.img", "size": "2M", "luns": "spare", "targets": "kvm", "exclude": "new", "hosts": "a",
          "portals": "net", "to": "DIR/backups", "initiators": f"{IQN}:x", "networks": "127.0.0.0/8", "network": "127.0.0.0/8",
          "listen": f"127.0.0.3:{ISCSI_PORT}", "quota": "1G", "target": "kvm", "format": "raw", "naa": "5" * 16, "user": "nobody",
          "mail_to": "a@example.com", "mail_from": "a@example.com", "directory": "DIR/backups", "ceph_conf": "DIR/ceph.conf",
          "data_dir": "DIR/state"}
# Without these keys the configuration has no value to compare: the SCSI core applies their defaults.
UNSET = ("vendor", "max_transfer", "max_unmap")
NEEDS_OTHER_KEYS = r"beside it\)|: missing \(|expected only with backend|either directory=PATH or pool"


def stated_default(text):
    """If it is a value, and no description."""
    found = re.search(r"Default: (?!none|all\b|state_dir)(\S+?)(?: for data, .*|; off for .*)?\.$", text)
    return found and found[1]


def sample(key, text):
    if text.startswith(("- ", "ADDRESS")):
        return "-" if text[0] == "-" else "127.0.0.1"
    found = re.search(r"Value: .*?(?:such as|from) (\S+?)[,.]?(?: |$)|Value: (\w+)(?:,| or)|^(\w+)\|", text)
    return (stated_default(text) or VALUES.get(key.removeprefix("notifications."))
            or (found[found.lastindex] if found else "DIR/x" if "path" in text else "x"))


class Help(CommandTest):
    def configuration(self):
        for name in "backups", "other":
            (self.dir / name).mkdir()
        return (re.sub("limits: .*\n", "", super().configuration())
                + f"      - {{lun: 1, name: spare, path: {self.dir}/spare.img, size: 1M}}\n"
                + f"backups: [{{name: job, luns: [disk], to: {self.dir}/backups}}]\n")

    def keys(self, command, heading="(?:common |other )?"):
        """Each with its text."""
        section = "".join(re.findall(rf"(?s)\n{heading}keys:(.*?)\n(?=\n)", self.text("help", *command.split())))
        return {key: " ".join(text.split()) for key, text in re.findall(r"\n  ([\w.]+)=(.*(?:\n   .*)*)", section)}

    def run_with(self, command, key="", value="", dry_run=True):
        words = [word for word in command.replace("KEY", key).split() if not word.startswith(f"{key}=")] + [f"{key}={value}"] * bool(key)
        return self.holdfast("--json", *["--dry-run", "--force"] * dry_run, *(word.replace("DIR", str(self.dir)) for word in words),
                             stdin="http://127.0.0.1/secret\n").json()

    def check_key(self, command, key, value, dry_run=True):
        """Returns the changes that it would make."""
        result = self.run_with(command, key, value, dry_run)
        if "error" in result:
            self.assertRegex(str(result["error"]), NEEDS_OTHER_KEYS)
        return result.get("changes", []) + result.get("restart", [])

    def test_no_command_is_left_out(self):
        self.assertCountEqual(re.findall(r"^  (\w+ \w+) .*KEY=VALUE", self.text("help", "all"), re.M), COMMANDS | NO_DRY_RUN)

    def test_keys(self):
        self.text("lun", "set", "disk", "snapshots.reserve=0")
        self.text("snapshot", "create", "disk", "s")
        self.text("backup", "run", "job")
        self.text("lun", "set", "disk", "snapshots.reserve=")
        for command, (arguments, change) in (NO_DRY_RUN | COMMANDS).items():
            keys = self.keys(command)
            self.assertTrue(keys, command)
            if command == "host script":  # its `lun` is a temporary LUN
                self.text("backup", "open", "--force", "job", "disk", "a", "temporary")
                self.check_key(f"{command} {arguments}", "lun", "temporary", dry_run=False)
                del keys["lun"]
                self.text("backup", "close", "--force", "temporary")
            for key, text in keys.items():
                with self.subTest(command, key=key):
                    changes = self.check_key(f"{command} {arguments}", key, sample(key, text), command in COMMANDS)
                    if command.endswith(" set") and stated_default(text) and key not in (*UNSET, "state_dir", "control", "reactors"):
                        self.assertEqual(changes, [])
            if change:
                self.assertNotIn("error", self.run_with(f"{command} --force {arguments}", dry_run=False))
                for key in filter(lambda key: stated_default(keys[key]) and key not in (*UNSET, "online"), keys):
                    with self.subTest(command, default=key):
                        self.assertEqual(self.check_key(change, key, stated_default(keys[key])), [])

    def test_common_keys_come_first(self):
        self.assertEqual(list(self.keys("lun add"))[:7], ["size", "path", "type", "lun", "pool", "image", "backend"])
        listed = re.findall(r'\.common = "(.*?)"', (pathlib.Path(__file__).parents[2] / "target/tools/cli/cli_cmd.c").read_text())
        shown = {command: list(self.keys(command, "common ")) for command in COMMANDS}
        self.assertCountEqual([" ".join(keys) for keys in shown.values() if keys], listed)
        for command, common in shown.items():
            self.assertEqual(bool(common), len(self.keys(command)) > 12, command)
            self.assertFalse(self.keys(command, "other ").keys() & common, command)

    def test_pr_retain_is_about_reboots(self):
        for command in "lun add", "config set":
            self.assertIn("without APTPL survive a reboot of the server", self.keys(command)["pr_retain"])

    def test_the_default_path(self):
        name = re.search(r"Default: (\S+) in data_dir", self.keys("lun add")["path"])[1]
        self.text("lun", "add", "kvm", "new", "size=1M")
        self.assertTrue(any(self.dir.rglob(name.replace("NAME", "new"))))

    def test_the_defaults_of_a_restore_under_another_name(self):
        settings = {"iops": "500", "snapshots.every": "1w"}
        self.text("lun", "set", "disk", "snapshots.reserve=0", *map("=".join, settings.items()))
        self.text("backup", "run", "job")
        self.text("backup", "restore", "--force", "job", "disk", "new")
        for key, value in settings.items():
            self.assertEqual(self.check_key("lun set new", key, value) == [],
                             self.keys("backup restore")[key].endswith("Default: as in the backup."), key)

    def test_a_lun_gets_the_given_number(self):
        self.text("lun", "add", "kvm", "new", "size=1M", "lun=7")
        self.assertEqual(self.luns()["new"]["lun"], 7)
        for number in "7", "x", "-1", "99999999999":
            self.assertIn("expected", self.holdfast("lun", "add", "kvm", "other", "size=1M", f"lun={number}").err)

    def test_only_the_given_key_changes(self):
        for setting in "iscsi.max_burst_length=2M", "iscsi.data_digest=required":
            self.assertEqual(re.findall(r"\w+_(?:digest|length)", str(self.json("config", "set", "--force", setting)["changes"])),
                             re.findall(r"(\w+)=", setting))

    def test_small_sizes_have_a_unit(self):
        self.text("lun", "set", "disk", "snapshots.reserve=0")
        self.assertRegex(self.text("backup", "run", "job"), r": 0B read, [\d.]+[BK] sent")

    def test_suggestions(self):
        for typed, meant in (("disk list", ["lun list"]), ("nodes ad", ["host add"]), ("hots list", ["host list"]), ("user list", []),
                             ("lunlist", ["lun list"]), ("explain", ["witness explain"])):
            self.assertEqual(re.findall("did you mean '(.*)'", self.holdfast(*typed.split()).err), meant)
        self.assertCountEqual(re.findall(r"'(\w+) maintenance'", self.holdfast("maintenance", "on").err), ["pair", "cluster"])


main()
