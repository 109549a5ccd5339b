# SPDX-License-Identifier: Apache-2.0
"""`holdfast pair status`, and the warnings that monitor.py passes to the daemon. holdfast-control(7) describes the JSON."""
from __future__ import annotations

import dataclasses
import typing

import standby
from cluster import LEAD_CONFIRMED, Cluster
from plan import printable, size_text
from system import HOSTNAME

# It is no repair: it can lose data, so the administrator has to read its plan first.
TAKE_OVER = "see 'holdfast pair take-over --dry-run'."


@dataclasses.dataclass(frozen=True)
class Problem:
    kind: str
    subject: str
    text: str
    advice: str | None = None
    repair: str | None = None
    severity: str = "warning"


Problems = typing.Iterator[Problem]


def service_problems(cluster: Cluster) -> Problems:
    """A daemon that runs knows these better."""
    if cluster.is_starting:
        yield Problem("pair_stopped", "", "Pacemaker is still starting on this server, and knows of no active server",
                      "Repeat the command in a minute.", severity="critical")
    elif not cluster.active and cluster.is_switching():
        yield Problem("pair_stopped", "", "a switch is under way, and neither server is active yet",
                      "If this lasts for minutes, run 'holdfast pair repair'.", severity="critical")
    elif not cluster.active:
        if online := cluster.node_is(cluster.peer, "online"):
            advice = f"Correct the cause ({'; '.join(cluster.failures()) or 'see crm_mon -1'}), and repair the pair."
        else:
            advice = f"Start {cluster.peer}, or power {cluster.peer} off and let this server run alone; {TAKE_OVER}"
        yield Problem("pair_stopped", "", "neither server is active", advice, "holdfast pair repair" if online else None, "critical")
    elif cluster.replica and not cluster.replica.is_supported:
        return  # the state of the replica is unknown, and member_problems() says why
    elif cluster.replica and not cluster.replica.state().in_sync and cluster.state(cluster.other(cluster.active)) == "standby":
        yield Problem("pair_replica", "", "the replica is not in sync, so there is no failover",
                      "Wait for the resync." if cluster.replica.state().connection.startswith("Sync")
                      else "If this lasts, check the replication link and the disks. Then run 'holdfast pair repair' on the standby.")


def fencing_problems(cluster: Cluster, server: str) -> Problems:
    # The other server runs, and so checks, the devices.
    if cluster.state(cluster.other(server)) not in ("active", "standby") or not cluster.has_quorum:
        return
    devices = standby.fence_devices(cluster.cib, cluster.status, server)
    advice = "Check the fence device, its address and its password. 'crm_mon -1' shows the error."
    if not any(devices.values()) and not cluster.has_watchdog:
        yield Problem("pair_fencing", server, f"no working fence device can power off {server}, so "
                      + ("all I/O stalls if it fails" if cluster.replica or server == cluster.active else "its failure blocks the cluster"),
                      advice)
    elif broken := [name for name, works in devices.items() if not works]:
        yield Problem("pair_fence_device", server, f"the fence device {broken[0]} for {server} does not work", advice)


def member_problems(cluster: Cluster, server: str) -> Problems:
    report, other = cluster.reports.get(server), cluster.reports.get(cluster.other(server))
    if server == HOSTNAME:
        reasons, diverged, vote = cluster.own_problems, cluster.diverged, cluster.third_vote
    else:
        reasons, diverged, vote = (report.problems, report.diverged, report.third_vote) if report else ([], False, None)
    if cluster.has_monitor and cluster.active and not report:
        yield Problem("pair_monitor", server, f"the monitor does not run on {server}, so a lost storage link causes no failover",
                      f"If this lasts for minutes, install this version of Holdfast on {server}.", "holdfast pair update")
    if fault := cluster.module_fault if server == HOSTNAME else report and report.module_fault:
        yield Problem("pair_drbd_version", server, f"on {server}, {fault}")
    if vote is False:
        yield Problem("pair_third_vote", server, f"{server} does not reach the third vote, so it resets itself if the other server stops",
                      f"Check corosync-qnetd on the third machine, and corosync-qdevice on {server}.")
    if other and other.lead == LEAD_CONFIRMED:
        yield Problem("pair_network", server, f"{server} has fewer paths to the hosts than {cluster.other(server)}",
                      f"Check the storage cables and switch ports of {server}.")
    if cluster.active != cluster.other(server):
        return
    if diverged:
        yield Problem("pair_split_brain", server, f"split brain: {server} has writes that {cluster.active} lacks",
                      f"Run 'holdfast pair repair' on {server}, which lets you choose a copy.")
    elif reasons and (not cluster.replica or cluster.replica.state().in_sync):
        yield Problem("pair_standby", server, f"{server} cannot take over: {reasons[0].replace('this server', server)}",
                      f"Correct the cause on {server}. 'holdfast status --check' there lists all causes.")
    if shortcomings := cluster.own_shortcomings if server == HOSTNAME else report and report.shortcomings:
        yield Problem("pair_standby_incomplete", server, f"backups or the API would fail after a failover to {server}: {shortcomings[0]}",
                      f"Mount the backup directory, or install the missing program, on {server}.")


def failover_problems(cluster: Cluster) -> Problems:
    if cluster.is_starting:
        return
    for server in cluster.servers:
        state = cluster.state(server)
        if state == "lost":
            stalls = cluster.replica is not None and cluster.replica.state().peer_disk == "DUnknown"
            yield Problem("pair_not_fenced", server, f"{server} is lost and has not been fenced{', so I/O stalls' if stalls else ''}",
                          f"If this lasts, power {server} off and confirm that; {TAKE_OVER}", severity="critical" if stalls else "warning")
        elif state == "maintenance":
            yield Problem("pair_maintenance", server, f"{server} is in maintenance, so there is no failover",
                          repair=f"holdfast pair maintenance off {server}")
        elif state == "offline":
            yield Problem("pair_offline", server, f"{server} is offline, so there is no failover",
                          f"Start {server}, or start Pacemaker on {server}.")
        else:
            yield from member_problems(cluster, server)
        yield from fencing_problems(cluster, server)
    # The constraint of `pair switch` has a rule instead, and expires.
    for pin in cluster.cib.iterfind(f"configuration/constraints/rsc_location[@id='cli-prefer-{cluster.group}'][@node]"):
        yield Problem("pair_pinned", "", f"an earlier move keeps the service on {pin.get('node')}, even if that loses a storage link",
                      repair="holdfast pair repair")
    if not cluster.has_monitor:
        yield Problem("pair_monitor", "", "this pair has no monitor, so a lost storage link causes no failover",
                      repair="holdfast pair update")


def document(cluster: Cluster) -> dict[str, typing.Any]:
    drbd = cluster.replica.state() if cluster.replica else None
    reports = cluster.reports
    return {"server": HOSTNAME, "active": cluster.active, "quorum": cluster.has_quorum,
            "fencing": "watchdog" if cluster.has_watchdog else "power", "third_vote": cluster.third_vote,
            "servers": [{"name": name, "state": cluster.state(name), "disk": drbd and (drbd.disk if name == HOSTNAME else drbd.peer_disk),
                         "hosts_reached": reports[name].reach[1] if name in reports else None} for name in cluster.servers],
            "hosts_probed": max((len(report.hosts) for report in reports.values()), default=0),
            "replica": drbd and {"connection": drbd.connection, "in_sync": drbd.in_sync, "out_of_sync": drbd.out_of_sync},
            "warnings": [dataclasses.asdict(problem) for problem in (*service_problems(cluster), *failover_problems(cluster))]}


def problem_lines(problem: Problem, words: dict[str, typing.Any]) -> typing.Iterator[str]:
    """In the layout of `holdfast status`. words: from target/admin/health/problem_kinds.c, with SERVER for the subject."""
    yield f"{problem.severity.upper()}: {words['title'].replace('SERVER', problem.subject)}. {words['effect']}"
    yield f"  detail: {problem.text}"
    yield f"  advice: {problem.advice or words['advice']}"
    if problem.repair:
        yield f"  repair: {problem.repair}"


def replica_text(drbd: dict[str, typing.Any]) -> str:
    if drbd["connection"] == "Unconfigured":
        return "unknown, because DRBD is stopped on this server"
    return "in sync" if drbd["in_sync"] else f"{drbd['connection']}, {size_text(drbd['out_of_sync'])} known to differ"


def show(status: dict[str, typing.Any], wording: dict[str, typing.Any]) -> None:
    width = max(len("SERVER"), *(len(server["name"]) for server in status["servers"]))
    print(f"{'SERVER':{width}}  {'STATE':11}  {'DISK':12}  HOST ADDRESSES REACHED")
    for server in status["servers"]:
        reached = "-" if server["hosts_reached"] is None else f"{server['hosts_reached']} of {status['hosts_probed']}"
        print(f"{server['name']:{width}}  {server['state']:11}  {server['disk'] or 'shared':12}  {reached}")
    print(f"\nfencing: {status['fencing']}\nquorum:  {'yes' if status['quorum'] else 'no'}"
          + {None: "", True: ", the third vote answers", False: ", the third vote does not answer"}[status["third_vote"]])
    if drbd := status["replica"]:
        print("replica:", replica_text(drbd))
    for problem in status["warnings"]:
        for line in problem_lines(Problem(**problem), wording[problem["kind"]]):
            print(printable(line))
