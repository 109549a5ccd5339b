# SPDX-License-Identifier: Apache-2.0
"""What people type: sizes and synonyms of commands; and messages that speak of the command, not of the file."""
import json
import re

from command import IQN, ISCSI_PORT, TARGET, CommandTest, main

M, G = 1 << 20, 1 << 30
# As typed, and as the file gets it.
SIZES = {"10g": "10G", "1.5T": "1536G", "1.5t": "1536G", "0.25g": "256M", "2.0M": "2M", "3mib": "3M", "4Gi": "4G", "5 GiB": "5G",
         "0.001953125p": "2T", "2097152B": "2M", "1.0009765625G": "1025M", "2048K": "2048K", "7GiB": "7GiB", "3145728": "3145728"}
SIZES |= {"1500GB": "1500G", "1.5gb": "1536M", "1 TB": "1T"}
ADVICE = {"1.92TB": "write 1966G, for example",
          "1.1G": "write 1126M, for example, which is a whole number of bytes", "4096.5": "write 4K, for example"}
NO_SIZES = ["1,5T", "1.T", ".5T", "010g", "1e3", "8192b", "1gg", "1g ", "16384P", "16777216.0T", "1.00000000000000000000001G"]


class Sizes(CommandTest):
    def written(self, key, *command):
        diff = self.json("--dry-run", "--force", *command)["diff"]
        return re.search(rf'^\+.*\b{key}: "?(\w+)', diff, re.M)[1]

    def init(self, size):
        return self.bare("init", "--dry-run", "--platform", "kvm", "--network", "127.0.0.0/8", "--host", f"a={IQN}:a", "--user", "root",
                         "--port", ISCSI_PORT, "--prefix", IQN, "--disk", f"d={size}",
                         *(f"--{key}={self.dir}/new-{key}" for key in ("data-dir", "state-dir", "socket", "config")))

    def test_spellings(self):
        for typed, canonical in SIZES.items():
            with self.subTest(typed):
                self.assertEqual(self.written("size", "lun", "add", "kvm", "new", "backend=null", f"size={typed}"), canonical)
                self.assertEqual(self.written("size", "lun", "resize", "disk", typed), canonical)

    def test_every_place(self):
        self.text("snapshot", "create", "disk", "snap")
        self.text("lun", "add", "kvm", "new", "path=new.img", "size=1.5g", "physical_block_size=4k")
        self.text("lun", "resize", "new", "+0.5g")
        self.assertEqual(self.luns()["new"]["size"], 2 * G)
        self.text("lun", "set", "new", "bandwidth=1.5g")
        self.text("host", "set", "a", "bandwidth=2.5g")
        self.text("host", "add", "c", f"initiators={IQN}:c", "bandwidth=3m")
        self.text("snapshot", "clone", "--force", "disk@snap", "clone", "bandwidth=4m")
        for text in "size: 2G", "physical_block_size: 4K", "bandwidth: 1536M", "bandwidth: 2560M", "bandwidth: 3M", "bandwidth: 4M":
            self.assertIn(text, self.config.read_text())
        self.assertEqual(self.json("token", "create", "t", "target=kvm", "pool=rbd", "quota=1.5g")["quota"], 1536 * M)
        self.assertRegex(self.init("1.5g").out, 'size: "?1536M')

    def test_a_rate_in_bits_is_refused(self):
        for typed in "80MB", "80MB/s", "80 MiB/s", "80MBps":
            self.assertEqual(self.written("bandwidth", "lun", "set", "disk", f"bandwidth={typed}"), "80M")
        for typed in "80Mb", "80mb", "80Mbit", "80 Mbit/s", "80Mbps":
            for place in ("lun", "set", "disk"), ("host", "set", "a"):
                self.assertIn("write 80M if you mean bytes, or 10M if you mean bits",
                              self.refused(1, "invalid", *place, f"bandwidth={typed}"))
        self.config.write_text(self.configuration().replace("size: 1M", "size: 1M, bandwidth: 80Mb"))
        self.assertIn("or 10M if you mean bits", self.holdfast("reload").err)

    def test_a_dash_in_an_iqn_is_named(self):
        name = "iqn.2026\u201311.com.example:c"
        for command in ("host", "add", "c", f"initiators={name}"), ("initiator", "allow", "kvm", name):
            self.assertIn("dash", self.refused(1, "needs_force", *command))
        self.assertIn("dash", self.refused(2, "bad_argument", "host", "add", f"c={name}"))
        self.assertIn("dash", self.bare("init", "--dry-run", "--platform", "kvm", "--network=127.0.0.0/8", "--host", f"c={name}").err)
        self.text("initiator", "allow", "--force", "kvm", name)
        self.assertIn("dash", self.text("reload"))

    def test_refusals(self):
        for typed, advice in {**ADVICE, **dict.fromkeys(NO_SIZES, "")}.items():
            with self.subTest(typed):
                init = self.init(typed)
                self.assertEqual(init.status, 2)
                for said in (self.refused(1, "invalid", "lun", "add", "kvm", "new", "path=new.img", f"size={typed}"),
                             self.refused(2, "bad_argument", "lun", "resize", "disk", typed),
                             self.refused(2, "bad_argument", "lun", "resize", "disk", f"+{typed}"),
                             self.refused(2, "bad_argument", "token", "create", "t", "target=kvm", "pool=rbd", f"quota={typed}"), init.err):
                    self.assertIn(typed, said)
                    self.assertRegex(said, re.escape(advice) or "expected|write")


class Synonyms(CommandTest):
    def test_create_and_add(self):
        self.text("target", "create", f"{IQN}:new")
        self.text("host", "create", "c", f"initiators={IQN}:c")
        self.text("lun", "create", "new", "ls", "path=ls.img", "size=1M")
        self.text("snapshot", "add", "ls", "add")
        self.text("token", "add", "create", "target=new", "pool=rbd")
        self.assertEqual([snapshot["name"] for snapshot in self.json("snapshot", "ls", "ls")["luns"][0]["snapshots"]], ["add"])
        self.assertEqual([lun["name"] for lun in self.json("ls", "ls")["luns"]], ["ls"])
        self.assertEqual(self.text("help", "lun", "create"), self.text("help", "lun", "add"))

    def test_ls(self):
        for noun in "lun", "target", "host", "portal", "session", "snapshot", "token":
            self.assertEqual(self.json(noun, "ls").keys(), self.json(noun, "list").keys())
        self.assertEqual(self.json("ls").keys(), self.json("lun", "list").keys())

    def test_none_takes_something_away(self):
        for command in "lun rm disk", "lun del disk", "lun destroy disk", "rm disk", "target delete kvm", "host rm b", "create disk":
            self.assertIn("unknown command", self.refused(2, "bad_argument", "--force", *command.split()))


class Messages(CommandTest):
    def test_errors_name_the_argument(self):
        for command, message in {
            "lun add kvm new path=new.img size=big": 'size: found "big" (expected',
            "lun add kvm no/name path=new.img size=1M": 'name: found "no/name" (expected',
            f"lun add kvm new path={self.dir}/disk.img": f'path: "{self.dir}/disk.img" is the path of another LUN already',
            "lun set disk snapshots.every=often": 'snapshots.every: found "often"',
            "target set kvm networks=here": 'networks: found "here"',
            f"host add c initiators={IQN}:b": f'initiators: "{IQN}:b" belongs to host b already',
        }.items():
            with self.subTest(command):
                said = self.refused(1, "invalid", *command.split())
                self.assertTrue(said.startswith(f"holdfast: {message}") and said.endswith(": nothing was changed\n"), said)

    def test_errors_in_the_file_keep_their_lines(self):
        self.config.write_text("nonsense: 1\n" + self.config.read_text())
        self.assertIn("holdfast.yaml:1: nonsense", self.refused(1, "invalid", "lun", "set", "disk", "iops=1000"))

    def test_flawed_arguments_are_named(self):
        self.assertIn("the argument HOST is empty", self.refused(1, "not_found", "lun", "map", "disk", ""))
        self.assertIn("the argument LUN is too long", self.refused(1, "not_found", "snapshot", "create", "disk", "x" * 5000, "s"))
        self.assertIn("the argument NAME is empty", self.holdfast("snapshot", "create", "disk", "").err)
        self.assertIn("the argument TARGET is in another encoding", self.refused(1, "not_found", "target", "set", "\udcff", "alias=x"))

    def test_upgrade_or_restart(self):
        """A reload proposes an upgrade exactly if that applies the edit."""
        original = self.config.read_text()
        for key, edited, upgrade in (("reactors", original.replace("reactors: 1", "reactors: 2"), True),
                                     ("poll_us", original + "poll_us: 7\n", True),
                                     ("witness.lane", original + "witness: {lane: off}\n", True),
                                     ("state_dir", original.replace("/state\n", "/other\n"), False),
                                     ("control", original.replace("control.sock", "other.sock"), False),
                                     ("poll_us", original.replace("control.sock", "other.sock") + "poll_us: 7\n", False)):
            with self.subTest(key):
                self.config.write_text(edited)
                self.assertIn(f"needs 'holdfast upgrade': {key}" if upgrade else f"needs a restart: {key}", self.text("reload", "-n"))
                self.assertEqual(self.holdfast("upgrade", "--dry-run").status, 0 if upgrade else 5)
        self.config.write_text(original + "poll_us: 7\n")
        self.text("upgrade")
        self.assertEqual(self.json("reload", "--dry-run")["restart"], [])


class Imports(CommandTest):
    """With a cost that grows as the square of the size, each of these takes minutes."""
    N = 100000

    def imported(self, kind, text, status=1):
        (self.dir / "source").write_text(text)
        done = self.bare("import", kind, "source")
        self.assertEqual(done.status, status, done.err[:1000])
        return done.err.splitlines()

    def test_nested_sections(self):
        for end in "", "</target>\n":
            self.assertEqual(self.imported("tgt", f"<target {TARGET}>\n" * self.N + end * self.N),
                             ["source:8: blocks more than 7 deep (expected at most 7; a target needs 2)"])

    def test_nested_json(self):
        for start in "[", '{"targets":':
            self.assertRegex("\n".join(self.imported("lio", start * self.N)), r"\Asource:1: column \d+: .* more than 2048 deep .*\Z")

    def test_a_file_of_lio_is_not_one_of_tgt(self):
        for indent in None, 2:
            said, = self.imported("tgt", json.dumps({"storage_objects": [], "targets": []}, indent=indent))
            self.assertIn("'holdfast import lio'", said)

    def test_many_errors(self):
        said = self.imported("tgt", "</target>\n" * self.N)
        self.assertEqual(said[100:], ["more than 100 errors; the others are not shown"])

    def test_many_remarks(self):
        self.assertGreaterEqual(len(self.imported("tgt", "".join(f"option{i} x\n" for i in range(self.N)), 0)), self.N)

    def test_many_targets(self):
        names = [f"{IQN}:t{i}" for i in range(5000)]
        for kind, text in (("tgt", "".join(f"<target {name}>\n</target>\n" for name in names)),
                           ("lio", json.dumps({"targets": [{"fabric": "iscsi", "wwn": name, "tpgs": [{"tag": 1}]} for name in names]}))):
            self.assertEqual(self.imported(kind, text), ["source: 5000 targets (expected at most 4096)"])

    def test_long_continued_line(self):
        self.assertEqual(len(self.imported("tgt", "continued_line\\\n" * 5 * self.N + "end\n")), 1)


if __name__ == "__main__":
    main()
