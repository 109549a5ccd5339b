# SPDX-License-Identifier: Apache-2.0
"""
The CPU time that an open console costs a server with 1,000 LUNs and 64 connected hosts, and how old its data gets.
HF_SECONDS: for each page (default 90). HF_PAGES: their titles.
"""
import contextlib
import os
import pathlib
import time

from command import IQN, main
from console_fixture import NETWORKS, ROOT, ServerTest, secret_in

SECONDS = int(os.getenv("HF_SECONDS", "90"))
PAGES = os.getenv("HF_PAGES", "Overview Disks Hosts Witness").split()
AIM_PERCENT = 5
# Keeps the longest time between two answers to each command in `ages`, in seconds.
WATCH_AGES = """(cockpit => {
    const spawn = cockpit.unwatched ??= cockpit.spawn, last = {}, ages = window.ages = {};
    cockpit.spawn = (argv, options) => {
        const child = spawn(argv, options), name = argv.slice(2).join(" ");
        child.always(() => {
            if (last[name]) ages[name] = Math.max(ages[name] ?? 0, Math.round((Date.now() - last[name]) / 1000));
            last[name] = Date.now();
        });
        return child;
    };
})(ui.frame().contentWindow.cockpit)"""


def server_ticks(program):
    """Of the processes in the root whose program's name begins so, and of their children that have ended."""
    ticks = 0
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (process / "root").samefile(ROOT) and (process / "exe").readlink().name.startswith(program):
                ticks += sum(map(int, (process / "stat").read_text().rpartition(")")[2].split()[11:15]))
    return ticks


class Large(ServerTest):
    OPTIONS = [f"--disk=disk{n}=1M" for n in range(997)] + [f"--host=host{n}={IQN}:host{n}" for n in range(62)]

    def percent_of_a_core(self, program=""):
        ticks, start = server_ticks(program), time.monotonic()
        while time.monotonic() < start + SECONDS:
            self.ui.take(1)
        return 100 * (server_ticks(program) - ticks) / os.sysconf("SC_CLK_TCK") / (time.monotonic() - start)

    def test_search(self):
        for page, name in ("Hosts", "host61"), ("Disks", "disk996"):
            self.ui.click(page)
            self.ui.fill({f"Search {page.lower()}": name[:4]})
            self.ui.loses(name, page)
            self.ui.look(f"many-{page.lower()}")
            self.ui.fill({f"Search {page.lower()}": name.upper()})
            self.ui.sees(name, page)
        self.ui.click("Backups")
        self.ui.click("Add backup job")
        self.ui.fill({"Search input": "DISK996"})
        self.ui.loses("disk995")
        self.ui.sees("disk996")

    def test_with_an_open_page(self):
        hosts, used = self.initiator(), {}
        hosts.tell("address", NETWORKS[0])
        for name in "b", *(f"host{n}" for n in range(62)):
            secret = secret_in((ROOT / f"etc/holdfast/connect-{name}.sh").read_text())
            self.assertRegex(hosts.tell("login", f"{IQN}:data", f"{IQN}:{name}", name, secret), "^open")
        for page in PAGES:
            self.ui.js(WATCH_AGES)
            self.ui.click(page)
            used[page] = self.percent_of_a_core()
            print(f"{page}: greatest age in seconds: {self.ui.js('ages')}")
        self.ui.leave()
        # Cockpit's processes end meanwhile, which would subtract all of their earlier time.
        idle = self.percent_of_a_core("holdfastd")
        print(f"without the console: {idle:.1f} % of a core")
        for page, percent in used.items():
            print(f"{page}: {percent - idle:.1f} % more (aim: under {AIM_PERCENT})")
        self.assertLess(max(used.values()) - idle, AIM_PERCENT)


if __name__ == "__main__":
    main()
