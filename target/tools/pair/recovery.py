# SPDX-License-Identifier: Apache-2.0
"""`holdfast pair take-over` and `pair repair`. Each adds its steps to a plan."""
from __future__ import annotations

import functools
import os
import re
import time

import operations
import reasons
import replica
import system
import templates
from cluster import RECONNECT, Cluster
from plan import Plan, size_text, wait_until
from replica import Replica
from settings import RECORD, Record, UsageError, stable_name
from system import HOSTNAME, Failure, Refused, run

UNFENCE_PEER = "/usr/lib/drbd/crm-unfence-peer.sh"


def check_peer_is_gone(cluster: Cluster) -> None:
    """Silence proves nothing, but any sign of life refutes --force."""
    node = cluster.cib.find(f"status/node_state[@uname='{cluster.peer}']")
    port = int(Record.read(str(RECORD)).options.get("port", ["3260"])[-1]) if RECORD.exists() else 3260
    own = [str(interface.ip) for interface in system.interfaces()]
    if cluster.node_is(cluster.peer, "online") or node is not None and node.get("in_ccm", "0") not in ("0", "false"):
        sign = "it is in the cluster"
    elif cluster.replica and cluster.replica.state().connected:
        sign = "DRBD is connected to it"
    elif cluster.third_vote and not cluster.has_quorum:
        sign = "it has the third vote"
    elif any(system.accepts_connections(address["ip"], port) for address in cluster.parameters("IPaddr2") if address["ip"] not in own):
        sign = "a floating address answers"
    else:
        return
    raise Refused(f"{cluster.peer} is running: {sign} (expected that it is powered off; to move the service, use 'holdfast pair switch')")


def await_drbd(cluster: Cluster, drbd: Replica) -> None:
    """A command during the resource agent's start could make its `drbdadm connect` fail."""
    wait_until(lambda: drbd.state().running and cluster.refresh_status().runs_drbd(), "Pacemaker to start DRBD")


def force_current(cluster: Cluster, drbd: Replica) -> None:
    await_drbd(cluster, drbd)
    if drbd.state().disk != "UpToDate":
        drbd.drbdadm("primary", "--force")
        # udev opens the device after each change.
        wait_until(lambda: system.succeeds("drbdadm", "secondary", drbd.resource), "DRBD to become secondary")


def forbid_peer(cluster: Cluster, plan: Plan, drbd: Replica, clone: str) -> None:
    plan.add_command(f"forbid {cluster.peer} to serve until it has been synchronised", "cibadmin", "--modify", "--allow-create", "--scope",
                     "constraints", "--xml-text", templates.drbd_constraint(drbd.resource, clone, HOSTNAME))


def declare_current(cluster: Cluster, plan: Plan, drbd: Replica, clone: str) -> None:
    plan.add("declare this copy current", functools.partial(force_current, cluster, drbd))
    plan.add_command("let Pacemaker probe DRBD again", "crm_resource", "--refresh", "--resource", clone, "--node", HOSTNAME)


def check_copy(cluster: Cluster, plan: Plan, drbd: Replica) -> bool:
    """Returns whether this server's copy may be out of date."""
    state, peer = drbd.state(), cluster.peer
    metadata = None if state.running else drbd.metadata()
    disk = metadata.disk if metadata else state.disk
    if disk not in ("UpToDate", "Consistent", "Outdated"):
        raise Refused(f"this server has no usable copy: {'a resync was interrupted' if disk == 'Inconsistent' else 'its disk has failed'} "
                      f"(bring {peer} back, or restore a backup)")
    if disk == "Outdated" or cluster.only_current_copy() == peer:
        risk = f"this copy is out of date: all writes and reservation changes since {peer} went on alone are lost"
    elif disk == "Consistent":
        risk = f"this copy may be out of date: if {peer} kept running after this server had stopped, its writes since then are lost"
    else:
        return False
    plan.confirm(f"{risk}. Stop the hosts first, and check their file systems afterwards", "accept-data-loss")
    return True


def take_over(cluster: Cluster, plan: Plan) -> None:
    peer, drbd, lost = cluster.peer, cluster.replica, cluster.node_is(cluster.peer, "unclean")
    if cluster.serves(HOSTNAME) and not lost:
        return
    if cluster.status.find("summary/current_dc[@present='false']") is not None:
        raise Refused("Pacemaker is still starting on this server (repeat the command in a minute)")
    check_peer_is_gone(cluster)
    # corosync never expects fewer votes than those of this server and the quorum device.
    if cluster.third_vote is False:
        raise Refused("this server cannot run alone without the third vote "
                      "(expected corosync-qnetd at its address; a new installation on any machine will do)")
    plan.confirm(f"{peer} must be powered off: if it still runs, both servers write and data is destroyed")
    stale = drbd is not None and check_copy(cluster, plan, drbd)
    if cluster.active != HOSTNAME:
        # The highest admin_epoch wins when the servers meet. The time also outranks an earlier take-over on the other one.
        epoch = max(int(cluster.cib.get("admin_epoch", "0")) + 1, int(time.time()) // 60)
        plan.add_command(f"give this server's cluster configuration precedence over that of {peer}",
                         "cibadmin", "--modify", "--xml-text", f'<cib admin_epoch="{epoch}"/>')
    if stale and drbd and cluster.clone is not None:
        forbid_peer(cluster, plan, drbd, cluster.clone.get("id", ""))
    if lost:
        plan.add_command(f"tell the cluster that {peer} is off", "stonith_admin", "--confirm", peer)
    if not cluster.has_quorum:
        plan.add_command(f"stop waiting for {peer}", "corosync-cmapctl", "-s", "quorum.cancel_wait_for_all", "u8", "1")
    if cluster.node_is(HOSTNAME, "standby"):
        plan.add("end the maintenance of this server", lambda: operations.set_maintenance(HOSTNAME, "off"))
    if cluster.failures() and cluster.active != HOSTNAME:
        plan.add_command("clear the failed operations", "crm_resource", "--cleanup", "--node", HOSTNAME)
    if stale and drbd and cluster.clone is not None:
        declare_current(cluster, plan, drbd, cluster.clone.get("id", ""))
        plan.warnings.append(f"if {peer} returns, run 'holdfast pair repair' there")
    plan.add("wait for the service", lambda: wait_until(
        lambda: cluster.refresh_status().serves(HOSTNAME) and not cluster.node_is(peer, "unclean"), "the service to start"))


def use_this_copy(cluster: Cluster, plan: Plan) -> None:
    """Exchanges the roles after a split brain. Both copies remain, so the same command on the other server undoes it."""
    peer, drbd, report = cluster.peer, cluster.replica, cluster.reports.get(cluster.peer)
    if not drbd or cluster.clone is None or not cluster.ran_alone():
        raise Refused("this server has no copy that differs (expected a split brain: see 'holdfast pair status')")
    plan.warnings.append(f"there is no failover until 'holdfast pair repair --force' on {peer} has discarded the changes there")
    if cluster.serves(HOSTNAME):
        return
    if not cluster.node_is(peer, "online"):
        raise Refused(f"{peer} is not in the cluster (if it is powered off, see 'holdfast pair take-over --dry-run')")
    # Their caches belong to the other copy, and would corrupt this one.
    if cluster.active == peer and not (report and report.serving and report.logged_in is False):
        raise Refused(f"hosts may be logged in to {peer} (expected that all are shut down, or have unmounted their LUNs and logged out; "
                      "the monitor of this version there reports that within a minute)")
    if cluster.own_problems and not cluster.takeover.could_serve:
        raise Refused("this server could not start the service (see 'holdfast status --check')")
    plan.confirm(f"hosts get the data, reservations and configuration of {HOSTNAME}, without what they wrote to {peer} while it ran alone. "
                 "A host that still has a LUN mounted, even without a connection, will corrupt it")
    operations.unpin(cluster, plan)
    if cluster.failures():
        plan.add_command("clear the failed operations", "crm_resource", "--cleanup", "--node", HOSTNAME)
    forbid_peer(cluster, plan, drbd, cluster.clone.get("id", ""))
    if drbd.state().disk != "UpToDate":
        plan.add(f"wait until {peer} has stopped serving",
                 lambda: wait_until(lambda: not cluster.refresh_status().is_promoted(peer), f"{peer} to become secondary"))
        declare_current(cluster, plan, drbd, cluster.clone.get("id", ""))

    def await_service() -> None:
        reasons.announce(HOSTNAME, reasons.Reason(f"an administrator chose the copy of {HOSTNAME} after a split brain"))
        wait_until(lambda: cluster.refresh_status().serves(HOSTNAME), "the service to start")

    plan.add("wait for the service", await_service)


def check_size(cluster: Cluster, disk: str) -> None:
    size, block = system.geometry(disk)
    record, report = Record.read(str(RECORD)) if RECORD.exists() else None, cluster.reports.get(cluster.peer)
    needed = report.volume_size if report else replica.capacity(record.size) if record else 0
    if replica.capacity(size) < needed:
        raise Refused(f"{disk} is too small: it has room for {replica.capacity(size)} bytes (expected {needed}, besides DRBD's metadata)")
    if record and block != record.block:
        raise Refused(f"{disk} has blocks of {block} bytes (expected {record.block})")


def rename_disk(plan: Plan, disk: str) -> None:
    text, found = re.subn(rf'(on "{re.escape(HOSTNAME)}" .* disk ")[^"]*', rf"\g<1>{disk}", system.read_text(replica.FILE))
    if found != 1 or not RECORD.exists():
        raise Refused(f"DRBD was configured by hand (expected that you first put {disk} into its resource file)")

    def write() -> None:
        record = Record.read(str(RECORD))
        record.set_disk(HOSTNAME, disk)
        system.write(RECORD, record.text())
        system.write(replica.FILE, text)

    plan.add(f"put {disk} into {RECORD} and {replica.FILE}", write)


def check_other_copy(cluster: Cluster, state: replica.State) -> None:
    """Before this server's copy is discarded. The other one counts as active for a while after it has lost both its disk and the link."""
    report = cluster.reports.get(cluster.peer)
    if state.connected:
        current = state.peer_disk == "UpToDate"
    elif report:
        current = cluster.active == cluster.peer and report.disk == "UpToDate"
    else:
        raise Refused(f"this server may have the only copy (expected that {cluster.peer} is active, and that its monitor reports its disk: "
                      "see 'holdfast pair status')")
    if not current:
        raise Refused(f"this server may have the only copy (expected that {cluster.peer} is active, and its disk up to date)")


def new_disk(cluster: Cluster, plan: Plan, drbd: Replica, disk: str) -> None:
    state, configured = drbd.state(), drbd.backing_disk()
    check_other_copy(cluster, state)
    if not system.is_block_device(disk):
        raise Refused(f"{disk} is not a block device (expected: holdfast pair repair PATH, with a name from 'ls -l /dev/disk/by-id')")
    check_size(cluster, disk)
    if not (state.attached and os.path.realpath(disk) == os.path.realpath(configured)) and system.is_in_use(disk):
        raise Refused(f"{disk} is in use (expected a disk that is neither mounted nor part of another device)")
    if state.attached:
        plan.confirm(f"this discards the copy on {configured}")
        plan.add(f"detach {configured}", lambda: drbd.drbdadm("detach"))
    if (found := sorted({kind for kind, _ in system.signatures(disk)})) or not system.looks_blank(disk):
        plan.confirm(f"{disk} contains data{' (' + ', '.join(found) + ')' if found else ''}, which is erased")
    plan.add_command(f"erase {disk}", "wipefs", "--all", "--force", disk)
    if disk != configured:
        rename_disk(plan, disk)
    plan.add("create DRBD's metadata", lambda: drbd.drbdadm("create-md", "--force"))
    plan.warnings.append(f"there is no failover until DRBD has copied the whole volume from {cluster.peer}")


def connect(cluster: Cluster, drbd: Replica, discard: bool) -> None:
    def connected() -> bool:
        state = drbd.state()
        if state.connection == "StandAlone":
            raise Failure("DRBD has refused the connection: see the kernel log\n"
                          "on the standby, 'holdfast pair repair' resolves a split brain, and with the path of its disk it copies all data")
        return state.connected

    await_drbd(cluster, drbd)
    if discard:
        if drbd.state().connection != "StandAlone":
            drbd.drbdadm("disconnect")
        drbd.drbdadm("connect", "--discard-my-data")
    elif drbd.state().connection == "StandAlone":
        drbd.drbdadm("connect")
    run("attrd_updater", "--private", "--name", RECONNECT, "--update", str(time.time_ns()))
    try:
        wait_until(connected, "DRBD to connect", f"check the replication link, and run this command on {cluster.peer}, too")
    finally:
        run("attrd_updater", "--private", "--name", RECONNECT, "--delete")


def repair_disk(cluster: Cluster, plan: Plan, drbd: Replica, disk: str | None) -> bool:
    """Returns whether the disk is erased."""
    state, configured = drbd.state(), drbd.backing_disk()
    if disk and state.attached and state.connected and os.path.realpath(disk) == os.path.realpath(configured):
        return False
    metadata = drbd.metadata()
    # An earlier run has prepared it.
    if disk == configured and metadata and metadata.disk == "Inconsistent":
        disk = None
    erase = disk is not None or not state.attached and not metadata
    if erase:
        new_disk(cluster, plan, drbd, disk or configured)
    elif not state.connected:
        check_size(cluster, configured)
    if state.running and (erase or not state.attached):
        plan.add(f"attach {disk or configured}", lambda: drbd.drbdadm("attach"))
    return erase


def repair(cluster: Cluster, plan: Plan, disk: str | None = None) -> None:
    drbd = cluster.replica
    if disk is not None:
        stable_name("", disk)
        if not drbd:
            raise UsageError("this pair has a shared disk (expected no PATH, which is for DRBD)")
    operations.restore_third_vote(cluster, plan)
    erased = drbd is not None and repair_disk(cluster, plan, drbd, disk)
    operations.unpin(cluster, plan)
    if failures := cluster.failures():
        plan.add_command(f"clear the failed operations ({'; '.join(failures)})", "crm_resource", "--cleanup")
    absent = [server for server in cluster.servers if cluster.state(server) not in ("active", "standby")]
    plan.warnings += [f"there is no failover while the state of {server} is '{cluster.state(server)}'" for server in absent]
    if not drbd:
        return
    state = drbd.state()
    if absent:
        if state.connection == "StandAlone":
            plan.add(f"let DRBD wait for {cluster.peer}", functools.partial(drbd.drbdadm, "connect"))
    elif not state.connected:
        discard = cluster.diverged and not erased
        if discard:
            check_other_copy(cluster, state)
            plan.confirm(f"split brain: this discards what hosts wrote to {HOSTNAME} while it ran alone "
                         f"(up to {size_text(state.out_of_sync)}), and keeps the data of {cluster.peer}. "
                         f"To keep that of {HOSTNAME} instead, add --use-this-copy")
        # For a minute after --use-this-copy, the active server's report can still be that of a standby.
        if cluster.active != cluster.peer and cluster.peer in cluster.reports and cluster.reports[cluster.peer].diverged:
            raise Refused(f"split brain: {cluster.peer} has writes that this server lacks (expected this command there, to choose a copy)")
        plan.add(f"connect DRBD to {cluster.peer}", functools.partial(connect, cluster, drbd, discard))
    elif state.in_sync and cluster.only_current_copy() == HOSTNAME:
        # Only here does the script exclude the fence-peer handler, which may rely on the constraint at any moment.
        plan.add_command(f"allow {cluster.peer} to take over again",
                         "env", f"DRBD_RESOURCE={drbd.resource}", UNFENCE_PEER, "--flock-required")
    elif state.in_sync and cluster.only_current_copy() or state.peer_disk in ("Diskless", "Failed"):
        plan.warnings.append(f"run this command on {cluster.peer}, too")
