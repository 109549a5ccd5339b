#!/usr/bin/python3 -BEs
# SPDX-License-Identifier: Apache-2.0
"""
Runs on both servers as the resource ocf:holdfast:monitor:

    monitor.py HOLDFAST SOCKET

The main thread probes the hosts, and exchanges a Report with the other server. The server that reaches more sets the node attribute
holdfast-preferred, which attracts the service. A lead counts only if the other server has probed again after hearing of it, and is still
behind. So hosts that go down or return move nothing, whichever server notices first. A lost carrier needs no such confirmation. A server
whose carrier has returned attracts the service only after a hold-down time. A lead in paths alone must last for PATIENCE_S, because
multipath hides a lost path from the hosts, whereas a move stalls them all.

A second thread runs the slower checks. It gives the daemon their result in /run/holdfast-pair.json, whose members may only be added:

    valid_until_s            in CLOCK_MONOTONIC
    warnings                 as in `holdfast pair status`
    peer_has_volatile_cache  false only if the other server reports that its disks have none
"""
from __future__ import annotations

import contextlib
import dataclasses
import ipaddress
import json
import os
import pathlib
import sys
import syslog
import threading
import time
import typing

import neighbors
import reasons
import replica
import standby
import status
import system
import templates
from cluster import LEAD_CONFIRMED, RECONNECT, REPORT, START_QDEVICE, Cluster, Report, attribute, read_reports
from settings import RECORD, Record
from standby import ask
from system import HOSTNAME, Failure

WARNINGS = pathlib.Path("/run/holdfast-pair.json")
PROBE_S, COMPARE_S, HOSTS_S, QUIET_S = 4, 1, 15, 30
CHECK_S, SETTLE_S, VALID_S = 50, 10, 300
HOLD_DOWN_S, FLAPS_S, FLAPS_MAX = 20, 3600, 7
PATIENCE_S = 20
SAMPLE = 4  # switches with ARP inspection shut a port down at 15 packets a second


def choose_hosts(paths: list[dict[str, str]]) -> dict[str, int]:
    """paths: of `host paths`. At each portal it takes about SAMPLE hosts that came up last, and as many that lost a path last. It takes
    all addresses of a host, or the loss of one link would look like the loss of that host."""
    hosts: dict[str, list[dict[str, str]]] = {}
    for path in sorted(paths, key=lambda path: path["since"] or "", reverse=True):
        if path["address"] and path["state"] in ("up", "closed", "lost"):
            hosts.setdefault(path["initiator"], []).append(path)
    groups: dict[tuple[str, bool], dict[str, str]] = {}
    for initiator, own in hosts.items():
        is_up = all(path["state"] == "up" for path in own)
        places = [groups.setdefault((path["portal"], is_up), {}) for path in own]
        if not all(places) or all(len(group) < SAMPLE for group in places):
            for path, group in zip(own, places):
                group[path["address"].strip("[]").removeprefix("::ffff:")] = initiator
    chosen = sorted(item for group in groups.values() for item in group.items())
    initiators = [initiator for _, initiator in chosen]
    return {address: initiators.index(initiator) for address, initiator in chosen}


def exclude_servers(own: Report, peer: Report | None) -> None:
    """A server that has logged in, say to import an image, answers only the other one's probes, and would give that a lead."""
    servers = own.addresses + (peer.addresses if peer else [])
    own.hosts = {address: host for address, host in own.hosts.items() if address not in servers}


class Carriers:
    """Flap damping for this server's storage links. Times are in seconds."""

    def __init__(self) -> None:
        self.up: dict[str, int] | None = None
        self.returns: list[float] = []

    def update(self, up: dict[str, int], now: float) -> None:
        """up: the number of carrier changes of each link that is up."""
        if self.up is not None and up.items() - self.up.items():
            self.returns = [then for then in (*self.returns, now) if then > now - FLAPS_S][-FLAPS_MAX:]
        self.up = up

    def steady(self, now: float, outage: bool) -> bool:
        """Each return within FLAPS_S doubles the hold-down time, except in an outage: when the other server reaches no host."""
        return not self.returns or now >= self.returns[-1] + (HOLD_DOWN_S << (0 if outage else len(self.returns) - 1))


def compare(own: Report, peer: Report | None, steady: bool, lasting: bool) -> None:
    """Updates the lead and the echo. peer was read before the probe that gave own.reach. steady: see Carriers. lasting: this server has
    been ahead for PATIENCE_S."""
    own.echo = peer.lead if peer else 0
    if not peer or own.reach <= peer.reach:
        own.lead = 0
    elif own.lead < LEAD_CONFIRMED and peer.hosts == own.hosts:
        limit = LEAD_CONFIRMED if lasting or own.reach[0] > peer.reach[0] else LEAD_CONFIRMED - 1
        if steady and own.reach[2] > peer.reach[2]:
            own.lead = limit
        elif peer.echo == own.lead:
            own.lead = min(own.lead + 1, limit)


def write_warnings(warnings: list[dict[str, typing.Any]], peer: Report | None = None) -> None:
    report = {"valid_until_s": int(time.monotonic()) + VALID_S, "warnings": warnings,
              "peer_has_volatile_cache": peer is None or peer.volatile_cache}
    system.write(WARNINGS, json.dumps(report), 0o644)


def record_growth(volume_size: int, replicated: bool) -> None:
    """A new server learns from pair.json how large its disk must be."""
    size = replica.disk_needed(volume_size) if replicated else volume_size
    # A pair that was set up by hand has no such file. While a command holds the lock, this waits for the next check.
    with contextlib.suppress(Failure, FileNotFoundError):
        if Record.read(str(RECORD)).size < size:
            with system.exclusive():
                system.write(RECORD, dataclasses.replace(Record.read(str(RECORD)), size=size).text())


def repeat(step: typing.Callable[[], None]) -> None:
    logged = ""
    while True:
        try:
            step()
        except Exception as error:  # the tools fail in many ways while the cluster changes
            if repr(error) != logged:
                syslog.syslog(syslog.LOG_WARNING, logged := repr(error))
            time.sleep(PROBE_S)


class Monitor:
    def __init__(self, holdfast: str, socket: str) -> None:
        self.holdfast, self.socket, self.version = holdfast, socket, ask(holdfast, "--version").split()[1]
        self.program = os.stat(__file__).st_ctime_ns
        self.report = Report()
        self.changed = threading.Event()
        # Set by the second thread.
        self.cluster = Cluster(socket, self.version)
        self.could_start, self.could_serve, self.disk = False, False, self.cluster.disk()
        self.explained = 0  # the ctime of the control socket whose daemon has been told why it runs here
        self.problems: list[status.Problem] = []
        self.checked = time.monotonic()
        # Set by the main thread.
        self.preferred: bool | None = None
        self.ahead_since = 0.0
        self.reconnected: str | None = None
        self.peer_missing = False
        self.seen: object = None
        self.hosts_due = 0.0
        self.carriers = Carriers()
        self.carrier_changes: dict[str, int] = {}

    def explain_move(self, cluster: Cluster) -> None:
        with contextlib.suppress(OSError, Failure):
            started = os.stat(self.socket).st_ctime_ns
            if started != self.explained and reasons.tell_daemon(cluster):
                self.explained = started

    def check(self) -> None:
        self.changed.clear()
        begin = time.monotonic()
        cluster = Cluster(self.socket, self.version)
        self.disk = cluster.disk()
        if cluster.qdevice_is_stopped():
            syslog.syslog("starting corosync-qdevice, which is stopped")
            system.succeeds(*START_QDEVICE, "--no-block")
        problems = list(status.failover_problems(cluster))
        self.report.problems, self.report.diverged, self.report.third_vote = cluster.own_problems[:3], cluster.diverged, cluster.third_vote
        self.report.shortcomings, self.report.module_fault = cluster.own_shortcomings[:3], cluster.module_fault
        self.cluster, self.could_start, self.could_serve = cluster, cluster.takeover.could_start, cluster.takeover.could_serve
        if cluster.active == HOSTNAME:
            cluster.takeover.publish_devices()
            self.explain_move(cluster)
        elif cluster.active == cluster.peer:
            # A `status --check` may meanwhile have found the problems gone.
            last = standby.last_check(cluster.target, HOSTNAME) if cluster.own_problems else None
            if not last or last[0] > time.monotonic() - begin + 1:
                standby.publish(cluster.target, cluster.own_problems)
        # A problem that only one check finds belongs to a transition.
        earlier = {(problem.kind, problem.subject) for problem in self.problems}
        lasting = [dataclasses.asdict(problem) for problem in problems if (problem.kind, problem.subject) in earlier]
        write_warnings(lasting, read_reports().get(cluster.peer))
        self.problems, self.checked = problems, time.monotonic()
        # On an overloaded server, the checks must not compete with a failover.
        pause = min(SETTLE_S + 3 * (time.monotonic() - begin), CHECK_S)
        if not problems and not cluster.own_problems:
            self.changed.wait(CHECK_S)
        time.sleep(pause)
        record_growth(self.report.volume_size, cluster.replica is not None)  # last, so that an error does not skip the pause

    def learn_hosts(self, peer: Report | None) -> None:
        if not os.path.exists(self.socket):
            self.hosts_due, self.report.serving = 0, False
        elif time.monotonic() >= self.hosts_due:
            self.hosts_due, self.report.serving = time.monotonic() + HOSTS_S, False
            with contextlib.suppress(Failure):
                paths = json.loads(ask(self.holdfast, "--socket", self.socket, "--json", "host", "paths"))["paths"]
                # After a switch, this daemon may not have heard of any host yet.
                self.report.hosts, self.report.serving = choose_hosts(paths) or self.report.hosts, True
                self.report.logged_in = any(path["state"] == "up" for path in paths)
        if peer and peer.serving and not self.report.serving:
            self.report.hosts = peer.hosts

    def reconnect(self, drbd: replica.Replica, peer_is_new: bool) -> None:
        """DRBD gives up after a split brain, or when it meets a second primary. It gets one more attempt when the other server returns, and
        for each request of `pair repair` there."""
        request = attribute(RECONNECT).get(self.cluster.peer)
        if peer_is_new or request and request != self.reconnected:
            self.reconnected = request
            drbd.drbdadm("connect")

    def drbd_state(self) -> replica.State | None:
        return self.cluster.replica.state() if self.cluster.replica else None

    def local_state(self, drbd: replica.State | None) -> object:
        return self.report.encode(), os.path.exists(self.socket), drbd, system.device_size(self.disk)

    def wait_for_change(self, state: object, reached: list[str], floating: list[str], links: list[neighbors.Link]) -> None:
        """Probes for up to QUIET_S without running Pacemaker's tools."""
        for _ in range(QUIET_S // PROBE_S):
            for _ in range(PROBE_S):
                time.sleep(1)
                if neighbors.carrier_changes() != self.carrier_changes:
                    return
            if self.local_state(self.drbd_state()) != state:
                return
            if neighbors.reached([*self.report.hosts, *floating], links) != reached + floating:
                return

    def probe(self) -> None:
        cluster, own, reports = self.cluster, self.report, read_reports()
        peer = reports.get(cluster.peer)
        if time.monotonic() > self.checked + VALID_S:
            own.problems = ["its checks fail (see journalctl -t holdfast-monitor there)"]
        self.learn_hosts(peer)
        floating = [address["ip"] for address in cluster.parameters("IPaddr2")]
        own.addresses = sorted({*floating, *(str(interface.ip) for interface in system.interfaces())})
        exclude_servers(own, peer)
        self.carrier_changes = neighbors.carrier_changes()
        links = neighbors.storage_links([ipaddress.ip_address(ip) for ip in floating])
        self.carriers.update({link.name: self.carrier_changes.get(link.name, 0) for link in links}, time.monotonic())
        reached = neighbors.reached(list(own.hosts), links)
        own.reach = [len({own.hosts[address] for address in reached}), len(reached), len(links)]
        own.disk_size, own.volume_size = system.device_size(self.disk), system.device_size(cluster.volume().get("device", ""))
        own.volatile_cache = system.may_have_volatile_cache(self.disk)
        drbd = self.drbd_state()
        own.disk = drbd.disk if drbd else None
        now, outage = time.monotonic(), peer is not None and own.reach[0] > peer.reach[0] == 0
        if not own.lead:
            self.ahead_since = now
        steady, lasting = self.carriers.steady(now, outage), now >= self.ahead_since + PATIENCE_S
        compare(own, peer, steady, lasting)
        state = self.local_state(drbd)
        if own != reports.get(HOSTNAME):
            ask("attrd_updater", "--private", "--name", REPORT, "--update", own.encode())
        # A server that would lack some LUNs is still better than one that no host reaches.
        preferred = own.lead == LEAD_CONFIRMED and steady and (self.could_serve or self.could_start and outage and lasting)
        if preferred != self.preferred or HOSTNAME not in reports:
            ask("attrd_updater", "--name", templates.PREFERRED, "--update", str(int(preferred)))
            self.preferred = preferred
            if preferred and peer:
                syslog.syslog(f"this server is preferred: its hosts, paths and links are {own.reach}, against {peer.reach}")
                if not own.serving:
                    reasons.announce(HOSTNAME, reasons.lost_paths(cluster.peer, peer.reach, own.reach))

        standalone = drbd is not None and (drbd.connection, drbd.role) == ("StandAlone", "Primary")
        peer_is_new, self.peer_missing = self.peer_missing and peer is not None, peer is None
        if cluster.replica and standalone:
            self.reconnect(cluster.replica, peer_is_new)
        if (seen := (drbd, peer, own.reach, own.serving)) != self.seen:
            self.seen = seen
            self.changed.set()
        if peer and (own.lead or own.echo or peer.reach != own.reach and peer.hosts == own.hosts):
            time.sleep(PROBE_S if LEAD_CONFIRMED in (own.lead, own.echo) else COMPARE_S)
        elif standalone:
            time.sleep(PROBE_S)
        else:
            # The standby notices a lost link of the active server by its floating address. Right after a move, that server has not yet
            # reported that it serves.
            self.wait_for_change(state, reached, floating if peer and not os.path.exists(self.socket) else [], links)
        if os.stat(__file__).st_ctime_ns != self.program:
            os.execv(__file__, sys.argv)  # the package was upgraded


def main() -> None:
    # The daemon warns when the file expires, but not if there has never been one.
    if not WARNINGS.exists():
        write_warnings([])
    replica.raise_resync_rate()
    monitor = Monitor(*sys.argv[1:])
    threading.Thread(target=repeat, args=(monitor.check,), daemon=True).start()
    repeat(monitor.probe)


if __name__ == "__main__":
    os.environ.pop("OCF_RESKEY_CRM_meta_on_node", None)  # attrd_updater 2.1.5 would query only that server, despite --all
    syslog.openlog("holdfast-monitor", facility=syslog.LOG_DAEMON)
    repeat(main)
