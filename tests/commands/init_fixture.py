# SPDX-License-Identifier: Apache-2.0
"""A server whose configuration `holdfast init` has written."""
from command import IQN, ISCSI_PORT, CommandTest

DATA, QUORUM = f"{IQN}:data", f"{IQN}:quorum"


class InitTest(CommandTest):
    NETWORKS = ["127.0.1.1/24", "127.0.2.1/24"]
    OPTIONS = ["--platform", "kvm", "--host", f"a={IQN}:a", "--host", f"b={IQN}:b", "--disk", "vms=1M"]

    def write_configuration(self):
        done = self.bare("init", *self.OPTIONS, *(f"--network={network}" for network in self.NETWORKS), "--prefix", IQN,
                         "--port", ISCSI_PORT, "--user", "root", "--config", self.config, "--socket", self.socket,
                         "--state-dir", self.dir / "state", "--data-dir", self.dir / "data")
        self.assertEqual(done.status, 0, done)
        with self.config.open("a") as config:
            config.write("reactors: 1\nlimits: {nop_interval: 3600, login_timeout: 3600}\n")
