# SPDX-License-Identifier: Apache-2.0
"""For tests of the commands that the daemon runs: examples from the guides, and a daemon with the privileges of the packaged service."""
import os
import pathlib
import re
import shutil

from command import CommandTest

STORED = pathlib.Path("tests/daemon/stores/commands")
SECOND_PORT = int(os.environ["HF_PORTS"].split()[1])


def guide(page, block):
    return re.search(rf"^```\w+ {block}\n(.*?)^```", pathlib.Path(f"docs/{page}.md").read_text(), re.M | re.S)[1]


class ServiceTest(CommandTest):
    """Like `holdfast`, the user `nobody` has the home directory /nonexistent. systemd sets no HOME."""

    def configuration(self):
        return super().configuration() + "user: nobody\n"

    def setUp(self):
        if os.geteuid():
            print("SKIP: only root can change the daemon's user")
            self.skipTest("needs root")
        self.make_directory()
        self.write_configuration()
        for path in self.dir, self.config:
            shutil.chown(path, "nobody")
        self.make_daemon(["no_proxy=*", "env", "-u", "HOME", "setpriv", "--no-new-privs"])
        self.start_daemon()
