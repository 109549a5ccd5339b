# SPDX-License-Identifier: Apache-2.0
"""Two servers with a real Pacemaker and DRBD. tests/cluster/console.sh boots them, and Cockpit's `holdfast` runs in one of them."""
import os
import subprocess

import browser
from command import main
from console_fixture import ROOT, ConsoleTest, in_root

browser.HANG_SECONDS = 300  # as long as `holdfast pair` waits for Pacemaker
# in-guest SERVER COMMAND...: a job of tests/cluster/guest-init.
IN_GUEST = """#!/bin/bash
HF_RUN=/guests HF_GUARD=240
. /lib-guest.sh
job=$HF_RUN/share/$1/$({ flock 9; hf_job_start "$1" "exec $(printf '%q ' "${@:2}")"; hf_job_last "$1"; } 9</lib-guest.sh)
until [ -s "$job.rc" ]; do sleep 0.3; done
cat "$job.out"
exit "$(cat "$job.rc")"
"""
HOLDFAST = '#!/bin/sh\nexec in-guest "$(cat /server)" env HOLDFAST_HINTS="$HOLDFAST_HINTS" holdfast "$@"\n'


class Pair(ConsoleTest):
    """Each test continues from the state that the one before has left."""

    @classmethod
    def setUpClass(cls):
        subprocess.run(["mount", "--mkdir", "--bind", os.environ["HF_RUN"], ROOT / "guests"], check=True)
        subprocess.run(["cp", "tests/cluster/lib-guest.sh", ROOT], check=True)
        (ROOT / "server").write_text("a")
        for path, text in ("usr/bin/in-guest", IN_GUEST), ("usr/local/bin/holdfast", HOLDFAST):
            (ROOT / path).touch(0o755)
            (ROOT / path).write_text(text)

    def open(self, server):
        (ROOT / "server").write_text(server)
        self.ui.reload("servers")

    def shows(self, name, *texts, **states):
        for server, state in states.items():
            self.ui.sees(state, server)
        for text in texts:
            self.ui.sees(text)
        self.ui.look(f"pacemaker-{name}")

    def test_1_switch(self):
        self.open("b")
        self.shows("standby", "managed on a", "In sync", a="Active", b="Standby")
        self.open("a")
        self.shows("active", "Overview", "In sync", a="Active", b="Standby")
        self.ui.click("Make active", "b")
        self.shows("switch", "move the service from a to b")
        self.ui.apply("Switch")
        self.shows("switched", "managed on b", a="Standby", b="Active")

    def test_2_maintenance_of_the_active_server(self):
        self.open("a")
        self.ui.click("Start maintenance", "b")
        self.shows("leave", "move the service from b to a")
        self.ui.apply("Start maintenance")
        self.shows("peer-in-maintenance", "Overview", "Disconnected", a="Active", b="Maintenance")
        self.open("b")
        self.shows("maintenance", "cannot take over now", "Stopped on this server", b="Maintenance")
        self.ui.click("End maintenance", "b")
        self.ui.apply("End maintenance")
        self.ui.sees("In sync")
        self.ui.loses("cannot take over")

    def test_3_stopped_peer(self):
        self.open("a")
        in_root("in-guest", "b", "sh", "-c", "pacemakerd --shutdown &")
        self.shows("peer-stopped", "b is offline", "Disconnected", a="Active", b="Offline")
        self.open("b")
        self.shows("stopped", "Pacemaker does not answer", "Pacemaker's service and log")


if __name__ == "__main__":
    main()
