#!/usr/bin/python3 -BEs
# SPDX-License-Identifier: Apache-2.0
"""
Tells `holdfast` which of two servers is active, and whether this one could take over. It also understands clusters that were configured
by hand. It changes only the private node attribute holdfast-standby-RESOURCE, by which the active server learns the result:
"SECONDS:PROBLEMS", the time of the check since 1970 and the number of problems.

    standby.py SOCKET VERSION [stop]

It prints nothing if no resource ocf:holdfast:server has this control socket. Otherwise it prints a JSON object:

    role      "standby" if the other server is active, else "none"
    active    the name of the active server, or null
    message   why a command fails here
    summary   the line of `status --check`
    problems  a line for each reason why this server could not take over

With `stop` it prints a JSON array instead: the reasons not to turn this server off.
"""
import contextlib
import ipaddress
import json
import os
import pathlib
import re
import shutil
import sys
import time
import typing
import xml.etree.ElementTree as ET

import system
from plan import hint
from system import HOSTNAME, Failure

CIB = os.environ.get("CIB_file", "/var/lib/pacemaker/cib/cib.xml")
CONTROL = "/run/holdfast/control.sock"
TIMEOUT_S = 20
CHECK_VALID_S = 600
Problems = typing.Iterator[str]


def ask(*command: str, stdin: str = "") -> str:
    return system.run(*command, stdin=stdin, timeout=TIMEOUT_S).strip()


def values(element: ET.Element, path: str = "instance_attributes") -> dict[str, str]:
    return {pair.get("name", ""): pair.get("value", "") for pair in element.iterfind(f"{path}/nvpair")}


def find_target(cib: ET.Element, socket: str) -> str | None:
    """The ID of the resource with this control socket."""
    for primitive in cib.iterfind("configuration/resources//primitive[@provider='holdfast'][@type='server']"):
        if os.path.realpath(values(primitive).get("control", CONTROL)) == os.path.realpath(socket):
            return primitive.get("id")
    return None


def running_on(status: ET.Element, resource: str) -> list[str]:
    return [node.get("name", "") for found in status.iterfind(f"resources//resource[@id='{resource}'][@failed='false']")
            if "Starting" not in (found.get("role"), found.get("pending")) for node in found.iterfind("node")]


def has_watchdog(cib: ET.Element) -> bool:
    return values(cib, "configuration/crm_config/cluster_property_set").get("stonith-watchdog-timeout", "0").rstrip("s") != "0"


def fence_devices(cib: ET.Element, status: ET.Element, server: str) -> dict[str, bool]:
    """Those that can power this server off, each with whether it works."""
    devices = {}
    for device in cib.iterfind("configuration/resources//primitive[@class='stonith']"):
        name, agent, parameters = device.get("id", ""), device.get("type", ""), values(device)
        hosts = re.split(r"[\s,;:=]+", f"{parameters.get('pcmk_host_list', '')} {parameters.get('pcmk_host_map', '')}".strip())
        if server in hosts or hosts == [""]:
            devices[name] = bool(running_on(status, name) and (server == HOSTNAME or shutil.which(agent) or not agent.startswith("fence_")))
    return devices


def third_vote() -> bool | None:
    """Whether this server is connected to corosync-qnetd. None: the cluster has no quorum device."""
    if not re.search(r"^\s*model:\s*net", system.read_text(pathlib.Path("/etc/corosync/corosync.conf")), re.M):
        return None
    with contextlib.suppress(Failure):
        return re.search(r"^State:\s*Connected", ask("corosync-qdevice-tool", "-s"), re.M) is not None
    return False


def publish(target: str, problems: list[str]) -> None:
    # Without the attribute the active server assumes the worst.
    with contextlib.suppress(Failure):
        ask("attrd_updater", "--private", "--name", f"holdfast-standby-{target}", "--update", f"{int(time.time())}:{len(problems)}")


def last_check(target: str, server: str) -> tuple[float, int] | None:
    """The age in seconds and the number of problems of what it has published."""
    with contextlib.suppress(Failure):
        answer = ask("attrd_updater", "--query", "--name", f"holdfast-standby-{target}", "--node", server)
        if result := re.search(r'value="(\d+):(\d+)"', answer):
            return abs(time.time() - int(result[1])), int(result[2])
    return None


def version_of(text: str) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", text)[:3]]


class Takeover:
    """The checks of this server while another one is active."""

    def __init__(self, target: str, active: str, status: ET.Element, version: str, cib: ET.Element | None = None) -> None:
        self.target, self.active, self.status, self.version = target, active, status, version
        self.cib = ET.fromstring(ask("cibadmin", "--query")) if cib is None else cib
        self.could_serve = True  # problems() has found nothing missing that the daemon needs
        self.properties = values(self.cib, "configuration/crm_config/cluster_property_set")
        self.primitives = self.cib.findall("configuration/resources//primitive")
        self.members = self.cib.findall(f"configuration/resources/group/primitive[@id='{target}']/../primitive") or [
            primitive for primitive in self.primitives if primitive.get("id") == target]

    def attributes(self, server: str) -> dict[str, str]:
        state = self.cib.find(f"status/node_state[@uname='{server}']")
        return {} if state is None else values(state, "transient_attributes/instance_attributes")

    def would_start_on(self, server: str) -> bool:
        """Lets Pacemaker's scheduler decide on a copy of the CIB in which the active server is lost."""
        cib = ET.fromstring(ET.tostring(self.cib))
        # --node-fail would end the XML output of Pacemaker 3.0 early.
        for state in cib.iterfind(f"status/node_state[@uname='{self.active}']"):
            state.attrib.update(in_ccm="false", crmd="offline")
        result = ask("crm_simulate", "--xml-pipe", "--simulate", "--output-as=xml", stdin=ET.tostring(cib, encoding="unicode"))
        after = ET.fromstring(result).find("revised_cluster_status")
        return after is not None and all(running_on(after, member.get("id", "")) == [server] for member in self.members)

    def scheduler(self) -> Problems:
        if not self.would_start_on(HOSTNAME):
            yield f"Pacemaker would not start the service here: {self.obstacle()}"

    def obstacle(self) -> str:
        node = self.status.find(f"nodes/node[@name='{HOSTNAME}']")
        if node is None or node.get("online") != "true":
            return "this server has not joined the cluster"
        for mode in ("standby", "maintenance"):
            if node.get(mode) == "true":
                return f"this server is in {mode} mode"
        if self.status.find(f"resources//resource[@id='{self.target}'][@managed='false']") is not None:
            return "the cluster is in maintenance mode, or the resource is unmanaged"
        for name, count in self.attributes(HOSTNAME).items():
            if name.startswith("fail-count-") and count == "INFINITY":
                resource = name.removeprefix("fail-count-").partition("#")[0]
                return f"{resource} has failed here (see crm_mon -1; then: holdfast pair repair)"
        for location in self.cib.iterfind("configuration/constraints/rsc_location"):
            if location.get("id", "").startswith(("drbd-fence-by-handler", "cli-ban")):
                return f"the constraint {location.get('id')} forbids it"
        return "see crm_mon -1, and crm_simulate --live-check --show-scores"

    def fencing(self) -> Problems:
        if self.properties.get("stonith-enabled", "true").lower() in ("false", "off", "no", "n", "0"):
            yield "fencing is off (stonith-enabled=false)"
        if not has_watchdog(self.cib) and not any(fence_devices(self.cib, self.status, self.active).values()):
            yield f"no working fence device can power off {self.active} (see crm_mon -1)"
        if third_vote() is False:
            yield "the third vote does not answer (see corosync-qdevice-tool -s)"

    def replica(self, resource: str) -> Problems:
        connection, disks = ask("drbdadm", "cstate", resource), ask("drbdadm", "dstate", resource)
        # The active server may have lost its disk.
        if connection != "Connected" or not all(disk.startswith("UpToDate/") for disk in disks.split()):
            yield f"the DRBD replica is not up to date ({connection}, {disks}; see 'holdfast pair status')"
        has_times = any(state.get("crmd", "").isdigit() for state in self.cib.iterfind("status/node_state"))
        handler = re.search(r'^\s*fence-peer\s+"?(/[^\s";]+)', ask("drbdadm", "dump", resource), re.M)
        if handler and not os.access(handler[1], os.X_OK):
            yield f"DRBD's fence-peer handler {handler[1]} is not installed"
        elif handler and has_times and handler[1].endswith("/crm-fence-peer.sh"):
            yield f"DRBD's fence-peer handler would suspend I/O for ever with this Pacemaker (use {system.FENCE_PEER} on both servers)"

    def volume(self, parameters: dict[str, str]) -> Problems:
        device, kind = parameters.get("device", ""), parameters.get("fstype", "")
        if kind not in pathlib.Path("/proc/filesystems").read_text().split() and not system.succeeds("modprobe", "--dry-run", f"fs-{kind}"):
            yield f"this kernel cannot mount {kind}"
        # A secondary cannot open its DRBD device.
        if device.startswith("/dev/") and not device.startswith("/dev/drbd"):
            if not system.is_block_device(device):
                yield f"the shared disk {device} is missing"
            elif kind not in (found for found, _ in system.signatures(device)):
                yield f"the shared disk {device} has no {kind} file system"

    def address(self, parameters: dict[str, str]) -> Problems:
        floating = ipaddress.ip_address(parameters.get("ip", ""))
        links = [is_up for interface, is_up in system.interfaces().items() if floating in interface.network]
        if not links and "nic" in parameters:
            links = ["LOWER_UP" in ask("ip", "-oneline", "link", "show", "dev", parameters["nic"])]
        if not any(links):
            yield f"this server has no working link in the network of {floating}"

    def resource(self, primitive: ET.Element) -> Problems:
        provider, kind, parameters = primitive.get("provider", ""), primitive.get("type", ""), values(primitive)
        if primitive.get("class") == "ocf" and not system.agent_exists(provider, kind):
            yield f"the resource agent ocf:{provider}:{kind} is not installed"
        elif kind == "drbd":
            yield from self.replica(parameters.get("drbd_resource", ""))
        elif kind == "Filesystem":
            yield from self.volume(parameters)
        elif kind == "IPaddr2":
            yield from self.address(parameters)

    def needs(self) -> Problems:
        """Those that the resource agent has published on the active server."""
        words = [word.partition("=") for word in self.attributes(self.active).get(f"holdfast-needs-{self.target}", "").split()]
        ids = next((value for key, _, value in words if key == "ids"), None)
        volumes = tuple(values(member).get("directory", "").rstrip("/") + "/" for member in self.members
                        if member.get("type") == "Filesystem")
        for key, _, value in [("program", "=", "holdfastd"), *words]:
            value = value.replace("%20", " ").replace("%25", "%")
            if key == "program" and not shutil.which(value) or key == "library" and not system.library_exists(value):
                yield f"{value} is not installed"
            elif key == "file" and not os.path.exists(value):
                yield f"{value} is missing"
            elif key == "device" and not system.is_block_device(value):
                yield f"the device {value} of a LUN is missing"
            elif key == "directory" and not value.startswith(volumes):
                if not os.path.isdir(value):
                    yield f"the backup directory {value} is missing"
                elif os.stat(value).st_dev == os.stat("/").st_dev:
                    yield f"the backup directory {value} is on this server's own disk (expected a file system that both servers mount)"
            elif key == "user" and system.user_ids(value) != ids:
                yield f"the user {value} does not have the IDs {ids} that it has on {self.active}"
            elif key == "version" and version_of(self.version) < version_of(value):
                yield f"Holdfast {self.version} is older than {value} on {self.active}, and may not read its files"

    def problems(self) -> list[str]:
        replicas = [primitive for primitive in self.primitives if primitive.get("type") == "drbd"]
        found: list[str] = []
        # A planned move needs no fencing, and the scheduler and the monitor weigh the replica and the links themselves.
        checks = [(self.resource(primitive), primitive.get("type") not in ("drbd", "IPaddr2")) for primitive in replicas + self.members]
        for check, essential in (*checks, (self.needs(), True), (self.fencing(), False), (self.scheduler(), False)):
            before = len(found)
            try:
                found.extend(check)
            except (Failure, OSError, ValueError, ET.ParseError) as error:
                found.append(str(error))
            self.could_serve &= not essential or len(found) == before
        return found


def verdict(message: str, active: str | None = None, problems: list[str] | None = None) -> dict[str, object]:
    """problems None: this server is no standby."""
    lines = [" ".join(problem.replace("|", "/").split()) for problem in problems or []]
    summary = message
    if problems is not None:
        summary = f"standby, cannot take over from {active}: {lines[0]}" if lines else f"standby, ready to take over from {active}"
    return {"role": "none" if problems is None else "standby", "active": active, "message": message,
            "summary": summary + (f"; and {len(lines) - 1} more" if len(lines) > 1 else ""), "problems": lines}


def examine(target: str, version: str) -> dict[str, object]:
    try:
        status = ET.fromstring(ask("crm_mon", "--output-as=xml", "--inactive"))
        servers = running_on(status, target)
        if HOSTNAME in servers:
            return verdict("Pacemaker runs Holdfast on this server, but holdfastd does not answer (see crm_mon -1)", HOSTNAME)
        if not servers or status.find(f"nodes/node[@name='{servers[0]}'][@online='false']") is not None:
            if status.find("nodes/node[@online='false']") is None:
                return verdict("neither server is active" + hint(" (see 'holdfast pair status')"))
            return verdict("neither server is active: the cluster waits for the other server "
                           "(if that stays off, see 'holdfast pair take-over --dry-run')")
        problems = Takeover(target, servers[0], status, version).problems()
    except (Failure, ET.ParseError):
        return verdict("Pacemaker does not answer on this server, so it cannot take over"
                       + hint(" (see systemctl status pacemaker corosync)"))
    publish(target, problems)
    return verdict(f"this server is the standby{', but cannot take over' if problems else ''}: run the command on {servers[0]}, "
                   "the active server", servers[0], problems)


def standby_objections(target: str, standby: str) -> Problems:
    """Only the standby can check its disks, links and programs."""
    result = last_check(target, standby)
    if not result or result[0] > CHECK_VALID_S:
        yield f"{standby} has not been checked in the last {CHECK_VALID_S // 60} minutes: run 'holdfast status --check' there"
    elif result[1]:
        yield f"{standby} could not take over: 'holdfast status --check' there says why"


def replica_objections(cib: ET.Element, is_active: bool) -> Problems:
    """An active server whose disk has failed, or is being synchronised, reads from the standby."""
    for primitive in cib.iterfind("configuration/resources//primitive[@type='drbd']"):
        try:
            disks = ask("drbdadm", "dstate", values(primitive).get("drbd_resource", ""))
        except Failure:
            if is_active:
                raise
            continue  # DRBD is down here
        harmless = ("UpToDate",) if is_active else ("UpToDate", "DUnknown", "")
        if any(disk.partition("/")[2] not in harmless for disk in disks.split()):
            yield f"the other server's DRBD replica is not up to date ({disks}; see /proc/drbd)"


def stop_objections(cib: ET.Element, target: str, version: str) -> Problems:
    try:
        status = ET.fromstring(ask("crm_mon", "--output-as=xml", "--inactive"))
        servers = running_on(status, target)
        yield from replica_objections(cib, HOSTNAME in servers)
        if third_vote() is False:
            yield "the third vote does not answer, so the other server would reset itself"
        if not servers:
            yield "neither server is active, and this one may be needed to start the service (see crm_mon -1)"
        if HOSTNAME not in servers:
            return
        takeover = Takeover(target, HOSTNAME, status, version)
        online = (node.get("name", "") for node in status.iterfind("nodes/node[@online='true']"))
        standby = next((name for name in online if name != HOSTNAME and takeover.would_start_on(name)), None)
        if standby:
            yield from standby_objections(target, standby)
        else:
            yield "Pacemaker would not start the service on the other server (see crm_mon -1)"
    except (Failure, ET.ParseError) as error:
        yield f"the state of the cluster is unknown: {error}"


def main(socket: str, version: str, mode: str = "") -> None:
    try:
        cib = ET.parse(CIB).getroot()
    except (OSError, ET.ParseError):
        return
    target = find_target(cib, socket)
    if target:
        print(json.dumps(list(stop_objections(cib, target, version)) if mode == "stop" else examine(target, version)))


if __name__ == "__main__":
    main(*sys.argv[1:])
