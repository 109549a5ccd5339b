# SPDX-License-Identifier: Apache-2.0
"""Fails the Nth system call of `holdfast init`, and kills it there, for all N (injector.py). Afterwards:

- an exit status of 0 means that all files are complete;
- any other status means that no file is left;
- a configuration that exists is complete, because the daemon would start with it;
- unless all is done, a repeat completes the command.
"""
import re
import shutil

from command import IQN, ISCSI_PORT, CommandTest, main
from injector import MODES, Injector, sweep


class Faults(CommandTest):
    def setUp(self):
        self.make_directory()
        self.injector = Injector(self.dir / "faults")
        self.server = self.dir / "server"

    def prepare(self):
        shutil.rmtree(self.server, ignore_errors=True)
        self.server.mkdir()
        (self.server / "old.img").write_bytes(b"x" * 2**20)

    def init(self):
        at = self.server
        return self.bare("init", "--config", at / "etc/holdfast.yaml", "--socket", at / "control.sock", "--state-dir", at / "state",
                         "--data-dir", at / "data", "--port", ISCSI_PORT, "--prefix", IQN, "--user", "root", "--platform", "kvm",
                         "--network", "127.0.0.0/8", "--host", f"a={IQN}:a", "--host", f"b={IQN}:b", "--disk", "new=1M",
                         "--disk", f"old={at}/old.img", environment=self.injector.environment)

    def files(self):
        """Their modes and texts, with each secret replaced by its number, so that scripts must match the configuration."""
        files = {path.name: (path.stat().st_mode, path.read_text()) for path in self.server.glob("etc/*") if path.name[0] != "."}
        secrets = re.findall(r'secret: "?([^\s"}]+)', files.get("holdfast.yaml", (0, ""))[1])
        for number, secret in enumerate(secrets):
            files = {name: (mode, text.replace(secret, f"secret{number}")) for name, (mode, text) in files.items()}
        return {name: (mode, re.sub(r'uuid: [-\w]+|created=\d+', "varies", text.replace('"', ""))) for name, (mode, text) in files.items()}

    def try_fault(self, victim, mode, nth):
        self.prepare()
        self.injector.arm(MODES[mode], nth)
        done = self.init()
        self.injector.disarm()
        if not self.injector.hit():
            return False
        with self.subTest(case=f"{victim} {mode} {nth}", call=self.injector.hit(), status=done.status, err=done.err):
            if done.status > 0:
                self.assertEqual(self.files(), {}, "it has failed, but left files")
            if done.status and "holdfast.yaml" not in self.files():
                repeat = self.init()
                self.assertEqual(repeat.status, 0, repeat.err)
            self.assertEqual(self.files(), self.complete_files)
            self.assertEqual((self.server / "old.img").read_bytes(), b"x" * 2**20)
        return True

    def test_init(self):
        self.prepare()
        done = self.init()
        self.assertEqual(done.status, 0, done.err)
        self.complete_files = self.files()
        self.assertEqual(sorted(self.complete_files), ["connect-a.sh", "connect-b.sh", "holdfast.yaml"])
        sweep("init", ["command"], self.try_fault)


main()
