# SPDX-License-Identifier: Apache-2.0
"""This server's side of a DRBD 8.4 resource with one volume. Functions raise Failure."""
from __future__ import annotations

import dataclasses
import os
import pathlib
import re

import system
import templates
from system import Failure, run

FILE = pathlib.Path(f"/etc/drbd.d/{templates.DRBD_RESOURCE}.res")
PROC = pathlib.Path(os.environ.get("HOLDFAST_PROC_DRBD", "/proc/drbd"))
MODULE_ADVICE = "remove the package of that module, such as drbd-dkms, and reboot; Debian's kernel has DRBD 8.4"


@dataclasses.dataclass
class State:
    connection: str = "Unconfigured"
    role: str = "Unknown"
    peer_role: str = "Unknown"
    disk: str = "DUnknown"
    peer_disk: str = "DUnknown"
    out_of_sync: int = dataclasses.field(default=0, compare=False)  # bytes

    @property
    def running(self) -> bool:
        return self.connection != "Unconfigured"

    @property
    def connected(self) -> bool:
        return self.peer_role != "Unknown"

    @property
    def attached(self) -> bool:
        return self.disk in ("Inconsistent", "Outdated", "Consistent", "UpToDate")

    @property
    def in_sync(self) -> bool:
        return self.connected and self.disk == self.peer_disk == "UpToDate"


@dataclasses.dataclass
class Metadata:
    disk: str  # the state that it has after an attach without a connection
    ran_alone: bool  # it has been primary without its peer, which has not been synchronised since


class Replica:
    def __init__(self, resource: str) -> None:
        self.resource = resource
        # With DRBD 9, drbdadm rejects the configuration of 8.4. The monitor and `pair status` must still run, to report that.
        self.is_supported = not is_unsupported(loaded_module())
        self.minor = self.drbdadm("sh-minor") if self.is_supported else ""

    def drbdadm(self, *words: str) -> str:
        return drbdadm(*words, self.resource, timeout=600)

    def backing_disk(self) -> str:
        return self.drbdadm("sh-ll-dev")

    def state(self) -> State:
        found = re.search(rf"^ *{self.minor}: cs:(\S+) ro:(\w+)/(\w+) ds:(\w+)/(\w+).*\n.* oos:(\d+)", system.read_text(PROC), re.M)
        return State(found[1], found[2], found[3], found[4], found[5], int(found[6]) << 10) if found else State()

    def metadata(self) -> Metadata | None:
        """None: the disk is missing, or has none. `drbdadm show-gi` explains the fields."""
        try:
            text = self.drbdadm("get-gi") if self.state().attached else run(
                "drbdmeta", self.minor, "v08", self.backing_disk(), "internal", "get-gi", timeout=60)
            _, bitmap, _, _, consistent, up_to_date, _, _, _, peer_outdated, *_ = text.strip().split(":")
        except (Failure, ValueError):
            return None
        disk = "UpToDate" if peer_outdated == "1" else "Consistent"
        return Metadata("Inconsistent" if consistent != "1" else "Outdated" if up_to_date != "1" else disk, int(bitmap, 16) > 1)


def loaded_module() -> str:
    """The version of the kernel module. It is empty if none is loaded."""
    found = re.match(r"version: (\S+)", system.read_text(PROC))
    return found[1] if found else ""


def installed_module() -> str:
    """The version that modprobe would load. It is empty if that is unknown."""
    try:
        return run("modinfo", "--field=version", "drbd", timeout=60).strip()
    except Failure:
        return ""


def is_unsupported(version: str) -> bool:
    """From version 9 on, /proc/drbd lists no devices. The fence-peer handler, the resource agent and the status all depend on that list."""
    return version != "" and not version.startswith("8.")


def module_fault() -> str | None:
    """Why the kernel module is unsupported, now or after a reboot."""
    if is_unsupported(version := loaded_module()):
        return f"DRBD {version} is loaded (expected DRBD 8.4)"
    if is_unsupported(version := installed_module()):
        return f"DRBD {version} is installed, and would be loaded at the next boot (expected DRBD 8.4)"
    return None


def drbdadm(*words: str, timeout: int) -> str:
    try:
        return run("drbdadm", *words, timeout=timeout).strip()
    except Failure as failure:
        # It reads the configuration in the syntax of the module's version.
        if "Parse error" in str(failure) and (fault := module_fault()):
            raise Failure(f"{fault}: {MODULE_ADVICE}") from None
        raise


def capacity(disk_bytes: int) -> int:
    """What internal metadata leaves: it takes 36 KiB, and 4 KiB of bitmap for each 128 MiB."""
    return (disk_bytes // 4096 - 9 - -(-disk_bytes // (128 << 20))) * 4096


def disk_needed(volume_bytes: int) -> int:
    """The size of the smallest disk with that capacity()."""
    size = volume_bytes
    while capacity(size) < volume_bytes:
        size += volume_bytes - capacity(size)
    return size


def raise_resync_rate() -> None:
    """Gives a file of 0.4.0's `init` the options that it lacks, and applies them."""
    text = system.read_text(FILE)
    for section, (option, value) in templates.DRBD_RESYNC.items():
        if text.startswith(templates.HEADER) and option not in text:
            text = text.replace(f"    {section} {{\n", f"    {section} {{\n        {option} {value};\n", 1)
            system.write(FILE, text)
            # This fails while DRBD is stopped. It then reads the file when it starts.
            system.succeeds("drbdadm", "--", f"--{option}={value}", f"{section}-options", templates.DRBD_RESOURCE)
