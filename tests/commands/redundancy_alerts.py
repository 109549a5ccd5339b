# SPDX-License-Identifier: Apache-2.0
"""Outages that end by themselves, each with an obstacle for its alert, in random order on the deployments of redundancy.py:

- if a running host got errors, or had no path until the problem was due, the history says so and a mail arrives;
- that stays so after any later obstacle, and no mail repeats it;
- each crash is in the history, and a server's crashes within an hour cause one mail;
- planned reboots and upgrades send nothing.

The delays are 100 times shorter (tests/unit/test_alerts.c has the real ones), so a stall can cause other alerts. Each outage therefore has
its own LUN or hosts. HF_SEED selects the order, and HF_OUTAGES limits their number.
"""
import collections
import itertools
import json
import os
import random
import re

import deployment_fixture
from command import IQN, main, soon
from notifications import Mocks, Smtp
from redundancy import SEED, Model, TwoNetworkGateway
from redundancy_fixture import Host, TwoNetworks

OUTAGES = int(os.getenv("HF_OUTAGES", "10"))
CRASH = "daemon crashed|crashed or was fenced"
# A stall between two logins or logouts, or in an upgrade, outlasts the short delays.
STALLS = r"has [1-9]\d* of \d+ paths|is being opened|is slow|not responded"
os.environ["HOLDFAST_NOTIFY_FAST"] = "1"

# text: a pattern for the history and the mail
Outage = collections.namedtuple("Outage", "kind text")


class Relay(Smtp):
    def handle(self):
        if self.server.down:
            self.server.refusals += 1
            self.wfile.write(b"421 down\r\n")
        else:
            super().handle()


class Alerts(Mocks):
    eventually, wait = Model.eventually, Model.wait

    def members(self):
        return [self]

    def setUp(self):
        super().setUp()
        self.smtp.RequestHandlerClass, self.smtp.down, self.smtp.refusals = Relay, False, 0
        self.random = random.Random(f"{type(self).__name__} {SEED}")
        self.outages, self.crashes = [], collections.Counter()
        self.admin.text("notify", "set", "mail_to=a@example.com", f"smtp=smtp://{self.smtp.at}")

    def alerts(self, pattern, sections=("New", "Worse", "Incidents")):
        """The text of each entry: its detail, or else its first line."""
        entries = [entry for part in self.mails(sections, "") for entry in re.findall(r"\n(\S.*)(?:\n  detail: (.*))?", part)]
        return [text for title, detail in entries if re.search(pattern, text := (detail or title).rstrip())]

    def history(self, server, pattern, *events):
        own = [e for e in server.request(cmd="history")["events"] if not e.get("gateway") or e["gateway"] == server.name]
        return [e["kind"] for e in own if e["event"] in events and re.search(pattern, e["text"])]

    def stored(self, server, member):
        file = server.dir / "state/notified-mail.json"
        return "\n".join(p["text"] for p in json.loads(file.read_text())[member].values()) if file.exists() else ""

    def owner_first(self):
        return sorted(self.members(), key=lambda server: server is not self.server)

    def await_reports(self, host):
        """A gateway's report of its sessions can take longer than the short delays. If a host then seems to reach only the standby, that
        is critical, and the mail has it in place of the host's outage. So hosts log in to the owner first, and leave it last."""
        def sessions_seen_by(server):
            return sum(path["initiator"] == host.initiator and path["state"] == "up" for path in server.request(cmd="host paths")["paths"])
        self.eventually(lambda: self.assertEqual({sessions_seen_by(server) for server in self.members()}, {len(host.sessions)}))

    def boot(self, host):
        def connect(server):
            host.connect(server)
            self.assertEqual([card for card in host.cards if (server, card) not in host.sessions], [])
        for server in self.owner_first():
            self.eventually(lambda s=server: connect(s))
            self.await_reports(host)
        self.eventually(lambda: self.assertTrue(host.writes()))
        return host

    def unplug(self, host, network):
        for server in reversed(self.owner_first()):
            host.lose([(server, network)])
            self.await_reports(host)

    def log_out(self, host):
        for server in reversed(self.owner_first()):
            host.log_out(server)
            self.await_reports(host)

    def lasts_until_due(self, outage, on):
        """on: any or all, for the servers that have to find it due."""
        def is_due():
            stored = [self.stored(server, "unsent") + "\n" + self.stored(server, "problems") for server in self.members()]
            self.assertTrue(on(re.search(outage.text, text) for text in stored), (outage, stored))
            self.check_history(outage)
        self.outages.append(outage)
        self.eventually(is_due)

    # ---- outages

    def write_errors(self):
        name, broken = f"data{len(self.outages):02}", self.dir / "broken"
        self.admin.text("lun", "add", "kvm", name, "size=1M", *self.store(name), f"filters=fault:op=write,while={broken}")
        host, lun = self.boot(Host(self, "a")), self.admin.luns()[name]["lun"]
        self.eventually(lambda: self.assertTrue(host.writes(lun)))
        broken.touch()
        soon(lambda: not host.writes(lun))
        self.lasts_until_due(Outage("lun_io_errors", f"{name}: .*hosts get errors"), on=any)
        broken.unlink()
        host.log_out()
        self.admin.text("lun", "remove", "--force", name)

    def dead_switches(self):
        """Two hosts, because one alone might be rebooting."""
        suffix = f"-host{len(self.outages):02}"
        hosts = [Host(self, "c" + suffix), Host(self, "d" + suffix, cards=[1])]
        for host in hosts:
            self.admin.text("host", "add", host.name, f"initiators={IQN}:{host.name}")
            self.admin.text("initiator", "allow", "kvm", host.name)
        cables = [(host, network) for host in map(self.boot, hosts) for network in host.cards]
        for host, network in self.random.sample(cables, len(cables)):
            self.unplug(host, network)
        # If the first gateway missed it, the other would send it only after CLUSTER_TURN_MS, which is most of the test's guard.
        for host in hosts:
            self.lasts_until_due(Outage("host_lost", f"{host.name}.* has lost all its paths"), on=all)
        for host in hosts:
            self.log_out(self.boot(host))
            # By the real clock it was short, so the history has an incident as well.
            self.eventually(lambda h=host: self.check_history(Outage("host_outage", f"{h.name}.* had no path")))

    # ---- obstacles

    def await_recorded(self, server):
        """An end of the daemon between a delivery and its record repeats the mail."""
        def is_recorded():
            unsent = self.stored(server, "unsent")
            self.assertFalse([outage for outage in self.outages if self.alerts(outage.text) and re.search(outage.text, unsent)])
            records = [json.loads(line[9:]) for line in (server.dir / "state/events.0").read_text().split("\n")[:-1]]
            incidents, sent = ({r["key"] for r in records if r["event"] == e and "mail" in r["channels"]} for e in ("incident", "notified"))
            self.assertTrue(self.smtp.down or incidents <= sent, incidents - sent)
            # Otherwise the next daemon would miss the hosts.
            self.assertNotRegex((server.dir / "state/host-paths").read_text(), '"(up|lost)"')
        soon((server.dir / "state/host-paths").exists)
        self.eventually(is_recorded)

    def crash(self):
        self.await_recorded(self.server)
        self.crashes[self.server] += 1
        self.fail_over()

    def upgrade(self):
        self.await_recorded(self.server)
        self.server.text("upgrade", "--force")

    def refusal(self):
        before = self.smtp.refusals
        self.eventually(lambda: self.assertGreater(self.smtp.refusals, before))

    # ---- properties

    def check_history(self, outage):
        counts = [self.history(server, outage.text, "begin", "worse", "incident").count(outage.kind) for server in self.members()]
        self.assertEqual(max(counts), 1, outage)

    def check(self):
        for outage in self.outages:
            self.assertIn(len(self.alerts(outage.text)), range(1, len(self.members()) + 1), outage)
        self.assertEqual(len(self.alerts(CRASH)), len(self.crashes))
        for outage in self.outages:
            self.check_history(outage)
        for server in self.members():
            self.assertEqual(len(self.history(server, CRASH, "incident")), self.crashes[server])

    def await_earlier_mails(self):
        """They come before that of a new problem."""
        self.admin.text("lun", "offline", "--force", "disk")
        self.eventually(lambda: self.assertTrue(self.alerts("took it offline")))

    def test_each_outage_is_reported_once(self):
        print(type(self).__name__, "with seed", SEED)
        # Whether the mail server is down, and what follows the outage. A short run has the hardest cases.
        obstacles = [(True, self.crash), (False, self.crash), (True, self.upgrade), (False, self.upgrade), (True, self.refusal)]
        cases = list(itertools.product(obstacles, [self.write_errors, self.dead_switches]))[:OUTAGES]
        for (down, obstacle), outage in self.random.sample(cases, len(cases)):
            print(outage.__name__, obstacle.__name__, "without mail" * down, flush=True)
            self.smtp.down = down
            outage()
            if not down:
                self.eventually(self.check)
            obstacle()
            self.smtp.down = False
            self.eventually(self.check)
            for server in self.members():
                self.await_recorded(server)
        self.await_earlier_mails()
        self.check()

    def test_planned_work_sends_nothing(self):
        hosts = [self.boot(Host(self, "a")), self.boot(Host(self, "b", cards=[1]))]
        reboots = list(itertools.product(hosts, [Host.log_out, Host.drop] * 3))
        for host, shut_down in self.random.sample(reboots, len(reboots)):
            shut_down(host)
            soon(lambda: sum(server.request(cmd="status")["sessions"] for server in self.members()) == sum(len(h.sessions) for h in hosts))
            self.boot(host)
        self.server.text("upgrade", "--force")
        hosts[0].log_out()
        hosts[1].drop()
        self.await_earlier_mails()
        self.admin.text("lun", "online", "disk")
        # That takes longer than the alert for a lost host would.
        self.eventually(lambda: self.assertTrue(self.alerts("took it offline", "Resolved")))
        self.assertEqual([line for line in self.alerts("") if not re.search(f"took it offline|{STALLS}", line)], [])
        for server in self.members():
            self.assertEqual(self.history(server, "", "incident"), [])
            self.await_recorded(server)  # no path counts as lost


class Server(Alerts, TwoNetworks, deployment_fixture.Server):
    pass


class TwoServers(Alerts, TwoNetworks, deployment_fixture.TwoServers):
    pass


class Gateways(Alerts, deployment_fixture.Gateways):
    GATEWAY = TwoNetworkGateway
    wait = deployment_fixture.Gateways.tick

    def members(self):
        return self.gateways

    def setUp(self):
        # A report of sessions takes real time to the other gateway, which can be longer than the short grace periods.
        if self.id().endswith("planned_work_sends_nothing"):
            self.addCleanup(os.environ.update, HOLDFAST_PATHS_FAST=os.environ.pop("HOLDFAST_PATHS_FAST"))
        super().setUp()


main()
