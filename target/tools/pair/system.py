# SPDX-License-Identifier: Apache-2.0
"""Programs, files, disks and addresses of this server. Functions raise Failure."""
from __future__ import annotations

import contextlib
import ctypes
import errno
import fcntl
import ipaddress
import json
import os
import pathlib
import pwd
import re
import socket
import stat
import struct
import subprocess
import typing

# Cron and monitoring agents often run without these directories.
os.environ["PATH"] = os.environ.get("PATH", "/usr/bin:/bin") + ":/usr/sbin:/sbin"

Interface = typing.Union[ipaddress.IPv4Interface, ipaddress.IPv6Interface]
HOSTNAME = os.uname().nodename
FENCE_PEER = str(pathlib.Path(__file__).resolve().with_name("fence-peer"))
BLKSSZGET = 0x1268
SAMPLES, SAMPLE_BYTES = 16, 1 << 20


class Failure(Exception):
    """Its text is for the administrator, and may have several lines."""
    status, code = 1, "failed"


class NeedsForce(Failure):
    code = "needs_force"


class Refused(Failure):
    code = "refused"


def exclusive() -> typing.BinaryIO:
    """Excludes other commands that change this server, until the result is closed."""
    lock = open(__file__, "rb")
    try:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        raise Failure("another 'holdfast init' or 'holdfast pair' is running") from None
    return lock


def run(*command: str, stdin: str = "", timeout: int | None = None, warnings: list[str] | None = None) -> str:
    """Returns the standard output of a command that must succeed. timeout: seconds. warnings: gets the lines of its standard error."""
    try:
        done = subprocess.run(command, input=stdin, capture_output=True, timeout=timeout, check=False, encoding="utf-8", errors="replace")
    except subprocess.TimeoutExpired:
        raise Failure(f"{command[0]} has not answered within {timeout} s") from None
    except OSError as error:
        raise Failure(f"cannot run {command[0]}: {error.strerror}") from None
    if done.returncode:
        raise Failure(f"'{' '.join(command)}' failed with status {done.returncode}:\n{(done.stderr or done.stdout).strip()}")
    if warnings is not None:
        warnings.extend(done.stderr.splitlines())
    return done.stdout


def succeeds(*command: str) -> bool:
    try:
        run(*command)
    except Failure:
        return False
    return True


def read_text(path: pathlib.Path) -> str:
    return path.read_text(errors="replace") if path.exists() else ""


def write(path: pathlib.Path, content: str | bytes, mode: int = 0o600, owner: str = "root") -> None:
    """Replaces a file atomically and durably."""
    user = pwd.getpwnam(owner)
    path.parent.mkdir(mode=0o755 if mode & 0o004 else 0o700, exist_ok=True)
    new = path.with_name(f".{path.name}.new")
    new.unlink(missing_ok=True)
    with open(os.open(new, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb") as file:
        file.write(content.encode() if isinstance(content, str) else content)
        file.flush()
        os.fchown(file.fileno(), user.pw_uid, user.pw_gid)
        os.fchmod(file.fileno(), mode)
        os.fsync(file.fileno())
    new.replace(path)
    for parent in path.parent, path.parent.parent:  # the directory may be new, too
        directory = os.open(parent, os.O_RDONLY)
        os.fsync(directory)
        os.close(directory)


def agent_exists(provider: str, name: str) -> bool:
    return os.access(f"{os.environ.get('OCF_ROOT', '/usr/lib/ocf')}/resource.d/{provider}/{name}", os.X_OK)


def library_exists(name: str) -> bool:
    try:
        ctypes.CDLL(name)
    except OSError:
        return False
    return True


def user_ids(name: str) -> str | None:
    """Returns "UID:GID", or None if there is no such user."""
    try:
        user = pwd.getpwnam(name)
    except KeyError:
        return None
    return f"{user.pw_uid}:{user.pw_gid}"


def interfaces() -> dict[Interface, bool]:
    """This server's addresses, each with whether its link is up."""
    return {ipaddress.ip_interface(f"{address['local']}/{address['prefixlen']}"): "LOWER_UP" in link["flags"]
            for link in json.loads(run("ip", "-json", "address")) for address in link["addr_info"]}


def accepts_connections(address: str, port: int) -> bool:
    try:
        socket.create_connection((address, port), timeout=2).close()
    except OSError:
        return False
    return True


def is_block_device(path: str) -> bool:
    return os.path.exists(path) and stat.S_ISBLK(os.stat(path).st_mode)


def is_in_use(disk: str) -> bool:
    """Whether it, or a partition of it, is mounted or is part of another device."""
    try:
        os.close(os.open(disk, os.O_RDONLY | os.O_EXCL))
    except OSError as error:
        if error.errno != errno.EBUSY:
            raise
        return True
    return False


def geometry(disk: str) -> tuple[int, int]:
    """The size of a disk and of its logical blocks, in bytes."""
    with open(disk, "rb") as file:
        return file.seek(0, os.SEEK_END), struct.unpack("i", fcntl.ioctl(file, BLKSSZGET, bytes(4)))[0]


def device_size(path: str) -> int:
    """In bytes, without opening the device. 0: it is missing."""
    if not is_block_device(path):
        return 0
    number = os.stat(path).st_rdev
    return 512 * int(read_text(pathlib.Path(f"/sys/dev/block/{os.major(number)}:{os.minor(number)}/size")) or 0)


def contains(disk: str, device: str) -> bool:
    """Whether the block device is that disk, or a partition of it."""
    outer, inner = (pathlib.Path(f"/sys/dev/block/{os.major(number)}:{os.minor(number)}").resolve()
                    for number in (os.stat(disk).st_rdev, os.stat(device).st_rdev))
    return outer in (inner, inner.parent)


def disks_below(device: pathlib.Path) -> typing.Iterator[pathlib.Path]:
    """The directories in sysfs of the whole disks or DRBD devices that hold this device's data."""
    device = device.resolve()
    lower = [device.parent] if (device / "partition").exists() else list(device.glob("slaves/*"))
    if not lower or device.name.startswith("drbd"):
        yield device
    else:
        for each in lower:
            yield from disks_below(each)


def may_have_volatile_cache(path: str) -> bool:
    """False only if each disk below this block device reports that it has none."""
    try:
        number = os.stat(path).st_rdev
    except OSError:
        return True
    device = pathlib.Path(os.environ.get("HOLDFAST_SYSFS", "/sys"), f"dev/block/{os.major(number)}:{os.minor(number)}")
    return any(read_text(disk / "queue/write_cache").strip() != "write through" for disk in disks_below(device))


def is_local_file(path: str) -> bool:
    """Whether its file system is of a type that only one server can mount. Does not touch the file, because a share may hang."""
    mounts = [line.split() for line in read_text(pathlib.Path("/proc/mounts")).splitlines()]
    mounts.sort(key=lambda mount: len(mount[1]))
    types = [kind for _, point, kind, *_ in mounts if pathlib.Path(path).is_relative_to(point.replace("\\040", " "))]
    return bool(types) and not path.startswith("/dev/") and types[-1] in ("btrfs", "ext2", "ext3", "ext4", "tmpfs", "xfs", "zfs")


def disk_identifiers(path: str) -> list[str] | None:
    """The WWIDs and serial numbers of the disks below a block device. None: it is of a type that no other server can have."""
    number, found = os.stat(path).st_rdev, set()
    for disk in disks_below(pathlib.Path(os.environ.get("HOLDFAST_SYSFS", "/sys"), f"dev/block/{os.major(number)}:{os.minor(number)}")):
        # A pool of ZFS is imported on one server at a time. A loop device may lie on a shared disk or a network file system.
        if disk.name.startswith(("ram", "zram", "zd")) or is_local_file(read_text(disk / "loop/backing_file").strip()):
            return None
        found.update(re.findall(r"^drbd\d+|^rbd", disk.name))
        for name in "wwid", "device/wwid", "serial":
            with contextlib.suppress(OSError):
                found.add((disk / name).read_text(errors="replace").strip().lower())
    # QEMU numbers the disks of each virtual machine alike.
    return sorted(text for text in found if text and not re.search(r"qm000\d\d|drive-scsi", text))


def signatures(disk: str) -> list[tuple[str, str | None]]:
    """The type and UUID of each file system, partition table and so on."""
    found = json.loads(run("wipefs", "--no-act", "--json", disk, timeout=60) or "{}")
    return [(signature["type"], signature["uuid"]) for signature in found.get("signatures", [])]


def label(disk: str) -> str:
    return run("wipefs", "--no-act", "--types=xfs", "--noheadings", "--output=LABEL", disk, timeout=60).strip()


def looks_blank(disk: str) -> bool:
    """Whether there are only zeroes at the start, at the end and at some places between."""
    with open(disk, "rb") as file:
        last = file.seek(0, os.SEEK_END) - SAMPLE_BYTES
        return all(os.pread(file.fileno(), SAMPLE_BYTES, last * i // SAMPLES) == bytes(SAMPLE_BYTES) for i in range(SAMPLES + 1))
