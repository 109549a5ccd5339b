# SPDX-License-Identifier: Apache-2.0
"""The columns of every table, in their order. Scripts count them: add a column only at the end, and mark it as late for pipes."""
import fcntl
import os
import pathlib
import re
import struct
import termios

from command import IQN, CommandTest, GatewayTest, main, soon

# A command, and the titles of each of its tables with --wide. A pipe lacks those with "+", a terminal of 80 columns may lack any.
SERVER = {
    "status": ["REACTOR, SERVES, CONNECTIONS, SESSIONS, TASKS, TURNS, SLEEPS, MESSAGES, I/OS, CPU"],
    "top --once": ["LUN, IOPS, READ/S, WRITTEN/S, LATENCY, 99 %, QUEUE, +COPIED/S, +REFUSED, TARGET, +CACHED, +HITS %",
                   "HOST, IOPS, READ/S, WRITTEN/S, LATENCY, QUEUE, SESSIONS"],
    "session list": ["TARGET, INITIATOR, ISID, TSIH, PORTAL, GROUP, PEER, REACTOR, SINCE, DIGESTS, COMMANDS, READ, WRITTEN, TASKS, OLDEST"],
    "lun list": ["TARGET, LUN, NAME, TYPE, SIZE, BLOCK, STATE, ENGINE, HOME, CACHE, THIN, READONLY, SESSIONS, TASKS, OLDEST, +LATENCY, "
                 "+99 %, +LEFT, READ, WRITTEN, +COPIED, +REFUSED, CONFLICTS, PR, KEYS, +MAX IOPS, +MAX BANDWIDTH, +BACKING STORE"],
    "lun list --brief": ["TARGET, LUN, NAME, SIZE, STATE"],
    "lun show disk": ["ACL, AS LUN, READONLY"],
    "lun set --dry-run disk iops=1000": ["CHANGE, WHAT, NAME, TARGET, LUN, KEYS"],
    "snapshot list": ["LUN, SNAPSHOT, TIME, STATE, METHOD, SIZE, USED, PATH"],
    "backup list": ["BACKUP, LUNS, TO, EVERY, STATE, RUNNING, NEWEST, NEXT"],
    "backup list job": ["LUN, VERSION, TIME, STATE, SIZE, DATA, STORED"],
    "target list": ["TARGET, LUNS, SESSIONS, CHAP, PORTALS, NETWORKS, ACL"],
    "target show kvm": ["ACL, HOST, CHAP, LUNS", "LUN, NAME, TYPE, SIZE, STATE, READONLY, IOPS, BANDWIDTH, BACKING STORE"],
    "host list": ["HOST, GROUP, SESSIONS, CHAP, IOPS, BANDWIDTH, TARGETS, INITIATORS, +PATHS"],
    "host paths": ["HOST, TARGET, GATEWAY, PORTAL, FROM, STATE, SINCE"],
    "host show a": ["TARGET, ENTRY, CHAP, LUN, NAME, READONLY"],
    "portal list": ["PORTAL, LISTEN, GROUP, LISTENING, SESSIONS, ADDRESS, NETWORKS"],
    "token list": ["NAME, ROLE, TARGET, DIRECTORY, POOL, QUOTA, CREATED"],
    "pr show disk": ["KEY, HOLDER, LOGGED IN, INITIATOR, ISID, GROUP, PEER, ITS SESSIONS"],
    "pr history disk": ["SEQ, TIME, ACTION, BY, KEY, SERVICE ACTION KEY, GENERATION, KEYS, RESERVATION, REGISTRATIONS"],
    "witness show": ["INITIATOR, OWNER, SESSIONS, KEYS, GONE SINCE, CHALLENGED, HEARTBEAT, BEATS"],
}
CLOSED = {f"session close {IQN}:a": ["CLOSED, TARGET, TSIH, PEER"]}
PRUNED = {"pr prune --dry-run disk": ["KEY, HOLDER, INITIATOR, ISID, GROUP, NOT LOGGED IN SINCE",
                                      "KEY, HOLDER, INITIATOR, ISID, GROUP, NOT LOGGED IN SINCE, KEPT"]}
LOAD = {"history --load": ["TIME, IOPS, READ/S, WRITTEN/S, LATENCY, WORST, USED, LUN, HOST, GAP",
                           "LUN, IOPS, READ/S, WRITTEN/S, LATENCY, WORST, USED", "HOST, IOPS, READ/S, WRITTEN/S, LATENCY"]}  # in load.py
JOBS = {"job list": ["JOB, KIND, LUNS, SNAPSHOT, CLONE, STARTED, DONE, TOTAL"]}  # jobs.py has it printed
STORAGE = {"storage list": ["NAME, TYPE, SIZE, FREE, SYSTEM, PATH"],  # storage.py has it printed
           "storage old-copies": ["LUN, MOVED, USED, SNAPSHOTS, PATH"]}  # and guide_move.py this one
GATEWAY = {"cluster status": ["GATEWAY, STATE, SINCE, LUNS, GROUPS, HOST, +TAKEOVER", "LUN, GATEWAY, MOVES TO, SIZE"]}


def titles(text):
    return [re.split(r"  +", line.strip()) for line in text.splitlines() if re.fullmatch(r" *[A-Z]+  [A-Z0-9/% ]+", line)]


class Tables:
    def on_terminal(self, *arguments):
        master, slave = os.openpty()
        with open(master, "rb", buffering=0) as terminal:
            fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("4H", 50, 80, 0, 0))
            self.text(*arguments, stdout=slave)
            os.write(slave, b"\0")
            text = b""
            while not text.endswith(b"\0"):
                text += terminal.read(4096)
            os.close(slave)
        return text.decode()

    def check(self, commands, prepare=lambda: None):
        for command, tables in commands.items():
            wide = [table.replace("+", "").split(", ") for table in tables]
            with self.subTest(command):
                prepare()
                self.assertEqual(titles(self.text("--wide", *command.split())), wide)
                prepare()
                self.assertEqual(titles(self.text(*command.split())),
                                 [[title for title in table.split(", ") if title[0] != "+"] for table in tables])
                prepare()
                narrow = titles(self.on_terminal(*command.split()))
                self.assertEqual(len(narrow), len(wide))
                self.assertEqual(narrow, [[title for title in table if title in shown] for table, shown in zip(wide, narrow)])


class Server(Tables, CommandTest):
    def test_tables(self):
        self.text("lun", "add", "kvm", "quorum", "type=witness", "path=quorum.img", "size=16M")
        self.text("snapshot", "create", "disk", "snap")
        self.text("backup", "add", "job", "luns=disk", f"to={self.dir}/backups", "manual=on")
        self.text("backup", "run", "job")
        self.text("token", "create", "token", "target=kvm", "pool=rbd")
        self.text("initiator", "allow", "kvm", "b")
        hosts = self.hosts()
        a, b = hosts.login("a"), hosts.login("b")
        for lun in self.luns().values():
            hosts.does("register", a, lun, 1)
            hosts.does("register", b, lun, 2)
            hosts.does("reserve", a, lun, 1, 1)
        self.check(SERVER)
        self.check(CLOSED, lambda: hosts.login("a"))
        self.text("session", "close", f"{IQN}:b")
        soon(lambda: not self.request(cmd="session list")["sessions"])
        self.check(PRUNED)

    def test_no_table_is_left_out(self):
        groups = SERVER, CLOSED, PRUNED, LOAD, JOBS, STORAGE, GATEWAY
        pinned = {table.replace("+", "") for group in groups for tables in group.values() for table in tables}
        found = {", ".join(re.findall(r'{ "([^"]+)"', columns)) for path in pathlib.Path("target").rglob("cli_*.c")
                 for columns in re.findall(r"struct cli_column \w+\[\] = {(.*?)};", path.read_text(), re.S)}
        # Lists of fields have titles in lower case. The first table of `pr prune` is the second without its last column.
        self.assertEqual({table for table in found if table.isupper()}, pinned - {PRUNED["pr prune --dry-run disk"][0]})


class Gateway(Tables, GatewayTest):
    def test_tables(self):
        self.check(GATEWAY)


if __name__ == "__main__":
    main()
