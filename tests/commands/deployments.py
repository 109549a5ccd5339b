# SPDX-License-Identifier: Apache-2.0
"""Every administrative command on a single server, on two servers in turn, and on gateways, with the same steps for all three.

A host holds a reservation, and writes and verifies during each step. A crash and a failover follow each step, or with HF_STRIDE=N each
Nth. Gateways get each command at one that does not own the host's disk. A new command fails here until it has a step.
"""
import concurrent.futures
import os
import threading

import deployment_fixture
from command import IQN, main

STRIDE = int(os.getenv("HF_STRIDE", "1"))
DISK, KEY = {"lun": 0}, 0x11
READ_KEYS = "5e000000000000100000"
NO_STEP = {
    "needs no daemon": ["init", "recover", "import tgt", "import lio", "doctor", "help", "complete", "backup serve", "storage list"],
    "needs Pacemaker": [f"pair {word}" for word in "status switch maintenance take-over repair grow update".split()],  # pair_commands.py
    "needs block devices": ["storage protect", "storage relabel"],  # storage.py, label.py
    "works with and without a daemon": ["support"],  # support.py
    "replaces the daemon": ["upgrade"],  # daemon/upgrade.sh, mock/upgrade.sh
    "has another answer in each": ["can-stop"],  # redundancy.py
    "only for a single server": ["storage replace", "backup open", "backup close", "backup resume"],  # replace.py, serve_early.py
    "only after a move": ["storage old-copies", "storage delete"],  # old_copies.py
    "only for gateways": [f"cluster {word}" for word in "status move maintenance redefine forget convert export import".split()],
}

# A command, and what it prints. "!" in front: it fails with that text. STORE:NAME and PLACE stand for the deployment's keys.
STEPS = [
    ("status", "ready"), ("top --once", "IOPS"), ("session list", ""), ("portal list", "net"), ("reload", ""), ("notify test", "!notify"),
    ("history", ""), ("problem list", ""), ("problem ack nosuch", "!no problem"), ("problem unack nosuch", "!no problem"),
    ("config set limits.logins=99", "logins"), ("notify set mail_from=a@example.com", ""), ("config show", "a@example.com"),
    ("portal add --dry-run 127.0.0.99/8 group=99", "storage2"), ("portal set net networks=127.0.0.0/8", ""), ("portal remove net", "!only"),
    (f"host add c initiators={IQN}:c", ""), ("host set c iops=1000", ""), ("secret set c --generate", ""), ("host show c", "1000"),
    ("secret set c --generate --keep-previous", "retire"), ("secret retire c", "hosts"), ("host script a", "iscsiadm"),
    (f"target add {IQN}:more hosts=b", ""), ("target set more alias=second", ""), ("initiator allow more c", ""),
    ("target show more", "second"), ("host list", f"{IQN}:c"), ("target list", "more"), ("initiator deny more b", ""),
    ("host paths a", "net"), ("host forget-paths b", "no paths"), ("host admit a", "No host"),
    (f"initiator forget --force more {IQN}:b", "0 LUN numbers"),
    ("lun add more one STORE:one size=1M", ""), ("lun add more two STORE:two size=1M", ""), ("lun set one iops=5000", ""),
    ("lun resize one 2M", ""), ("lun unmap one c", ""), ("lun map one c", ""), ("lun rename two second", ""), ("lun show one", "5000"),
    ("lun list", "second"), ("lun recover one", "one"), ("lun adopt one", "!needs no adopting"),
    ("snapshot create one s", ""), ("snapshot list one", "s"), ("snapshot send one@s DIR/stream", ""),
    ("snapshot receive DIR/copy DIR/stream", ""), ("snapshot base DIR/copy", ""),
    ("lun offline one", ""), ("snapshot rollback --force one@s", ""), ("lun online one", ""),
    ("snapshot clone one@s third", ""), ("lun delete --force third", ""), ("snapshot delete one@s", ""),
    ("backup add job luns=one to=DIR/backups manual=on", ""), ("backup set job every=2d", ""), ("backup run job", ""),
    ("backup list job", "one"), ("backup verify job", ""), ("backup restore job one restored", ""), ("backup run job", ""),
    ("backup delete --force job one@VERSION", ""), ("backup key ssh://backup@192.0.2.1/backups", "ssh-"), ("backup remove job", ""),
    ("job list", ""), ("job cancel 1", "!job"),
    ("token create t target=more PLACE", "holdfast.t."), ("token list", "provision"), ("token revoke t", "revoked"),
    ("pr show disk", f"{IQN}:a"), ("pr history disk", f"{IQN}:a"), ("pr export one", "{"), ("pr import --force one -", ""),
    ("pr prune --force one", ""), ("pr clear --force one", ""), (f"session close {IQN}:b", "!no such session"),
    ("lun add more quorum STORE:quorum size=1M type=witness", ""), ("witness show quorum", "quorum"), ("witness log quorum", ""),
    ("witness explain quorum", "quorum"),
    ("lun remove --force restored", ""), ("lun delete --force second", ""), ("target remove --force more", ""), ("host remove c", ""),
]


class Steps:
    def words(self, command):
        if "VERSION" in command:
            command = command.replace("VERSION", self.admin.json("backup", "list", "job", "one")["versions"][0]["name"])
        words = []
        for word in command.replace("DIR", str(self.dir)).split():
            words += self.store(word[len("STORE:"):]) if word.startswith("STORE:") else self.place() if word == "PLACE" else [word]
        return words

    def log_in(self):
        self.host.tell("address", getattr(self.server, "address", "127.0.0.1"))
        self.session = self.host.login("a")

    def write_and_verify(self, done):
        while True:
            self.value = self.value % 255 + 1
            self.host.write(self.session, DISK, self.value)
            self.assertEqual(self.host.read(self.session, DISK), self.value)
            if done.wait(0.01):
                return

    def step(self, command, expected, stdin):
        done = threading.Event()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            writes = pool.submit(self.write_and_verify, done)
            try:
                outcome = self.admin.holdfast(*self.words(command), stdin=stdin)
            finally:
                done.set()
        writes.result()
        fails = expected.startswith("!")
        self.assertEqual(outcome.status, int(fails), (command, outcome))
        self.assertIn(expected.lstrip("!"), outcome.err if fails else outcome.out, command)
        return outcome.out

    def settings(self):
        """What a failover must not change."""
        targets = [[target[member] for member in ("name", "hosts", "alias")] for target in self.admin.request(cmd="target list")["targets"]]
        hosts = [[host[member] for member in ("name", "initiators", "iops")] for host in self.admin.request(cmd="host list")["hosts"]]
        luns = [[lun["target"], lun["lun"], name] for name, lun in self.admin.luns().items()]
        snapshots = [snapshot["name"] for lun in self.admin.request(cmd="snapshot list")["luns"] for snapshot in lun["snapshots"]
                     if not snapshot["name"].startswith("auto-backup-")]  # those of a removed job go in the background
        return targets, hosts, luns, snapshots, self.admin.json("token", "list")

    def test_every_command(self):
        names = self.admin.command_names()
        stepped = {name for name in names for command, _ in STEPS if f"{command} ".startswith(f"{name} ")}
        self.assertEqual(sorted([*stepped, *(name for group in NO_STEP.values() for name in group)]), sorted(names))
        self.host, self.value, printed = self.hosts(), 0, ""
        self.log_in()
        self.host.does("register", self.session, DISK, KEY)
        self.host.does("reserve", self.session, DISK, KEY, 5)
        for number, (command, expected) in enumerate(STEPS):
            printed = self.step(command, expected, printed)
            if number % STRIDE:
                continue
            before = self.settings()
            self.fail_over()
            self.log_in()
            self.assertEqual(self.host.read(self.session, DISK), self.value, command)
            self.assertIn(f"{KEY:016x}", self.host.ask(self.session, DISK, READ_KEYS), command)
            self.host.does("register", self.session, DISK, KEY)  # another gateway is another I_T nexus
            self.assertEqual(self.settings(), before, command)


class Server(Steps, deployment_fixture.Server):
    pass


class WithFailover(Steps):
    def test_no_temporary_lun(self):
        self.admin.text("backup", "add", "job", "luns=disk", f"to={self.dir}/backups", "manual=on")
        self.admin.text("backup", "run", "job")
        self.assertIn("cannot serve a temporary LUN", self.admin.holdfast("backup", "open", "job", "disk", "b").err)


class TwoServers(WithFailover, deployment_fixture.TwoServers):
    pass


class Gateways(WithFailover, deployment_fixture.Gateways):
    pass


if __name__ == "__main__":
    main()
