# SPDX-License-Identifier: Apache-2.0
"""The state of Pacemaker, corosync and DRBD, as this server sees it. Functions raise Failure, and change nothing."""
from __future__ import annotations

import contextlib
import dataclasses
import functools
import json
import re
import socket
import typing
import urllib.parse
import xml.etree.ElementTree as ET

import standby
import templates
from plan import hint
from replica import Replica, module_fault
from standby import ask, running_on, values
from system import HOSTNAME, Failure, Refused, succeeds

REPORT, RECONNECT = "holdfast-report", "holdfast-reconnect"
LEAD_CONFIRMED = 3
# The default mode would cancel a pending stop of corosync.
START_QDEVICE = ("systemctl", "start", "--job-mode=fail", "corosync-qdevice")


@dataclasses.dataclass
class Report:
    """What monitor.py tells the other server: percent-encoded JSON in the private node attribute REPORT. Members may only be added."""
    hosts: dict[str, int] = dataclasses.field(default_factory=dict)  # the probed addresses; those of one host have the same number
    reach: list[int] = dataclasses.field(default_factory=lambda: [0, 0, 0])  # hosts and addresses that answer, links that are up
    lead: int = 0  # successive comparisons in which this server had the greater reach, up to LEAD_CONFIRMED
    echo: int = 0  # the other server's lead before this probe
    serving: bool = False
    problems: list[str] = dataclasses.field(default_factory=list)  # why this standby could not take over
    diverged: bool = False  # this standby has writes that the active server lacks
    third_vote: bool | None = None
    disk_size: int = 0  # bytes
    volume_size: int = 0
    disk: str | None = None  # DRBD's state of it
    addresses: list[str] = dataclasses.field(default_factory=list)  # of this server
    logged_in: bool | None = None  # whether a host has a session; valid while serving
    shortcomings: list[str] = dataclasses.field(default_factory=list)  # why backups or the API would fail on this standby
    module_fault: str | None = None  # see replica.module_fault()
    volatile_cache: bool = True  # unless the disks of this server are known to have none

    def encode(self) -> str:
        return urllib.parse.quote(json.dumps(dataclasses.asdict(self), separators=(",", ":")), safe="{}[]:,")

    @classmethod
    def decode(cls, text: str) -> "Report":
        members = json.loads(urllib.parse.unquote(text))
        return cls(**{field.name: members[field.name] for field in dataclasses.fields(cls) if field.name in members})


def attribute(name: str) -> dict[str, str]:
    """By server. The query fails if none has it."""
    with contextlib.suppress(Failure):
        return dict(re.findall(r'host="([^"]+)" value="([^"]+)"', ask("attrd_updater", "--query", "--all", "--name", name)))
    return {}


def read_reports() -> dict[str, Report]:
    return {server: Report.decode(text) for server, text in attribute(REPORT).items() if text.startswith("{")}


class Cluster:
    """A snapshot. It finds the resources by their agents, so they may have any names."""

    def __init__(self, socket: str, version: str) -> None:
        self.socket, self.version = socket, version
        try:
            self.cib = ET.fromstring(ask("cibadmin", "--query"))
            self.refresh_status()
        except (Failure, ET.ParseError):
            raise Failure("Pacemaker does not answer on this server" + hint(" (see systemctl status pacemaker corosync)")) from None
        self.target = standby.find_target(self.cib, socket) or ""
        group = self.cib.find(f"configuration/resources/group/primitive[@id='{self.target}']/..")
        self.servers = sorted(node.get("name", "") for node in self.status.iterfind("nodes/node"))
        if group is None or len(self.servers) != 2 or HOSTNAME not in self.servers:
            raise Refused("this cluster is not a pair, or is still starting (expected two servers, and a group with ocf:holdfast:server)")
        self.group, self.members = group.get("id", ""), group.findall("primitive")
        self.peer = next(name for name in self.servers if name != HOSTNAME)
        self.clone = self.cib.find("configuration/resources/*/primitive[@type='drbd']/..")
        self.has_monitor = self.cib.find(f"configuration/constraints/rsc_location[@id='{templates.PREFERRED}']") is not None
        self.has_watchdog = standby.has_watchdog(self.cib)

    def refresh_status(self) -> "Cluster":
        self.status = ET.fromstring(ask("crm_mon", "--output-as=xml", "--inactive"))
        return self

    def ask_daemon(self, **request: object) -> dict[str, typing.Any]:
        """The answer from the control socket. It is empty if no daemon answers."""
        with contextlib.suppress(OSError, ValueError), socket.socket(socket.AF_UNIX) as control:
            control.settimeout(standby.TIMEOUT_S)
            control.connect(self.socket)
            control.sendall(json.dumps(request).encode() + b"\n")
            return dict(json.loads(control.makefile("rb").readline()))
        return {}

    @functools.cached_property
    def reports(self) -> dict[str, Report]:
        return {server: report for server, report in read_reports().items() if self.node_is(server, "online")}

    @functools.cached_property
    def replica(self) -> Replica | None:
        return None if self.clone is None else Replica(values(self.clone, "primitive/instance_attributes")["drbd_resource"])

    @functools.cached_property
    def module_fault(self) -> str | None:
        return None if self.clone is None else module_fault()

    @functools.cached_property
    def third_vote(self) -> bool | None:
        return standby.third_vote()

    @functools.cached_property
    def takeover(self) -> standby.Takeover:
        return standby.Takeover(self.target, self.active or "", self.status, self.version, self.cib)

    @functools.cached_property
    def own_problems(self) -> list[str]:
        """Why this server, if it is the standby, could not take over."""
        return self.takeover.problems() if self.active == self.peer else []

    @functools.cached_property
    def own_shortcomings(self) -> list[str]:
        return list(self.takeover.shortcomings()) if self.active == self.peer else []

    @functools.cached_property
    def diverged(self) -> bool:
        """Whether this is the standby after a split brain."""
        return self.active == self.peer and self.ran_alone()

    def ran_alone(self) -> bool:
        """Whether this server has a usable, disconnected copy with writes that the other one lacks."""
        if not self.replica or (state := self.replica.state()).connected or not state.attached:
            return False
        metadata = self.replica.metadata()
        return metadata is not None and metadata.ran_alone and metadata.disk != "Inconsistent"

    def qdevice_is_stopped(self) -> bool:
        """Debian's package stops it for an upgrade, and does not start it again."""
        return self.third_vote is False and not succeeds("systemctl", "is-active", "--quiet", "corosync-qdevice")

    def other(self, server: str) -> str:
        return self.peer if server == HOSTNAME else HOSTNAME

    def node_is(self, server: str, flag: str) -> bool:
        return self.status.find(f"nodes/node[@name='{server}'][@{flag}='true']") is not None

    @property
    def has_quorum(self) -> bool:
        return self.status.find("summary/current_dc[@with_quorum='true']") is not None

    @property
    def is_starting(self) -> bool:
        """Until Pacemaker has elected its controller, crm_mon shows every server as unclean, even this one."""
        return self.status.find("summary/current_dc[@present='false']") is not None and self.node_is(HOSTNAME, "unclean")

    @property
    def is_managed(self) -> bool:
        return self.status.find(f"resources//resource[@id='{self.target}'][@managed='false']") is None

    @property
    def active(self) -> str | None:
        return next((server for server in running_on(self.status, self.target) if self.node_is(server, "online")), None)

    def serves(self, server: str) -> bool:
        return all(running_on(self.status, member.get("id", "")) == [server] for member in self.members)

    def runs_drbd(self) -> bool:
        return any(HOSTNAME in running_on(self.status, primitive.get("id", ""))
                   for primitive in self.cib.iterfind("configuration/resources//primitive[@type='drbd']"))

    def is_promoted(self, server: str) -> bool:
        return any(self.status.find(f"resources//resource[@role='{role}']/node[@name='{server}']") is not None
                   for role in ("Promoted", "Master", "Demoting"))

    def is_idle(self, server: str) -> bool:
        return self.status.find(f"resources//resource/node[@name='{server}']") is None

    def in_maintenance(self, server: str) -> bool:
        """A server that runs corosync without Pacemaker is "pending", and crm_mon shows it in standby mode whatever is configured."""
        if not self.node_is(server, "pending"):
            return self.node_is(server, "standby")
        mode = values(self.cib, f"configuration/nodes/node[@uname='{server}']/instance_attributes").get("standby", "")
        return mode.lower() in ("on", "true", "yes", "y", "1")

    def state(self, server: str) -> str:
        if self.node_is(server, "unclean"):
            return "lost"
        if server == self.active:
            return "active"
        if self.in_maintenance(server):
            return "maintenance"
        return "standby" if self.node_is(server, "online") and not self.node_is(server, "pending") else "offline"

    def parameters(self, agent: str) -> list[dict[str, str]]:
        return [values(member) for member in self.members if member.get("type") == agent]

    def volume(self) -> dict[str, str]:
        return next(iter(self.parameters("Filesystem")), {})

    def disk(self) -> str:
        """It is empty if it is unknown."""
        if not self.replica:
            return self.volume().get("device", "")
        return self.replica.backing_disk() if self.replica.is_supported else ""

    def only_current_copy(self) -> str | None:
        """The server that the constraint of DRBD's fence-peer handler allows to be primary."""
        return next((expression.get("value") for expression in self.cib.iterfind("configuration/constraints/rsc_location/rule/expression")
                     if expression.get("id", "").startswith(templates.DRBD_CONSTRAINT)), None)

    def is_pinned(self) -> bool:
        """Whether `crm_resource --move` has left its constraint."""
        return self.cib.find(f"configuration/constraints/rsc_location[@id='cli-prefer-{self.group}']") is not None

    def is_switching(self) -> bool:
        """Whether `pair switch`, whose constraint has a rule in place of a node, has begun and met no failure."""
        pin = self.cib.find(f"configuration/constraints/rsc_location[@id='cli-prefer-{self.group}']")
        return pin is not None and not pin.get("node") and self.node_is(self.peer, "online") and not self.failures()

    def failures(self) -> list[str]:
        return [f"{failure.get('op_key')} on {failure.get('node')}: {failure.get('exitreason') or failure.get('exitstatus')}"
                for failure in self.status.iterfind("failures/failure")]
