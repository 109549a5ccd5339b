# SPDX-License-Identifier: Apache-2.0
"""Records what a power cut during a command could leave of a directory tree, and then restores each of these states.

The command runs once, with power_cut.c. A sync makes one file or one directory durable, so a new file needs both. At each write, sync and
unlink, and at the end, these states are possible:

- only what is durable;
- that, and all names;
- that, and one file or directory that has just changed;
- that, and the last write without the earlier ones.

The changes of one directory keep their order, and a page is written whole. Writes through io_uring or libaio are durable only after a sync.
"""
import contextlib
import dataclasses
import errno
import os
import pathlib
import socket
import stat
import tempfile
import threading
import unittest.mock
import uuid

from command import PROGRAMS

PAGE = 4096
STRIDE = int(os.getenv("HF_STRIDE", "1"))


@dataclasses.dataclass(frozen=True)
class Inode:
    mode: int
    content: frozenset = frozenset()  # (offset, page) without pages of zeroes; (name, inode number) in a directory
    size: int = 0
    attributes: frozenset = frozenset()
    mtime_ns: int = 0


def read_pages(path):
    with open(path, "rb", buffering=0) as file:
        at = 0
        while True:
            try:
                at = file.seek(at, os.SEEK_DATA) // PAGE * PAGE
            except OSError as error:
                assert error.errno == errno.ENXIO
                return
            if (page := os.pread(file.fileno(), PAGE, at).ljust(PAGE, b"\0")) != bytes(PAGE):
                yield at, page
            at += PAGE


def write_file(path, inode):
    os.chmod(path, 0o600)
    with open(path, "wb", buffering=0) as file:
        for at, page in sorted(inode.content):
            os.pwrite(file.fileno(), page, at)
        file.truncate(inode.size)
    for name in user_attributes(path):
        os.removexattr(path, name)
    for name, value in inode.attributes:
        os.setxattr(path, name, value)
    os.chmod(path, stat.S_IMODE(inode.mode))
    os.utime(path, ns=(inode.mtime_ns, inode.mtime_ns))


def user_attributes(path):
    return [name for name in os.listxattr(path) if name.startswith("user.")]


class Tree:
    """Reads and restores files. They keep their inodes, because a disk's mark tells a copy from the original."""

    def __init__(self, root, spared, unlinked):
        self.root, self.spared, self.unlinked = root, spared, unlinked
        self.handles = {}  # by inode number, which they keep from being used again
        self.top = self.open(root)

    def close(self):
        for fd in self.handles.values():
            os.close(fd)

    def open(self, path, flags=0):
        fd = os.open(path, os.O_PATH | flags)
        number = os.fstat(fd).st_ino
        if self.handles.setdefault(number, fd) != fd:
            os.close(fd)
        return number

    def read(self, number):
        path, st = f"/proc/self/fd/{self.handles[number]}", os.fstat(self.handles[number])
        if stat.S_ISREG(st.st_mode):
            attributes = frozenset((name, os.getxattr(path, name)) for name in user_attributes(path))
            return Inode(st.st_mode, frozenset(read_pages(path)), st.st_size, attributes, st.st_mtime_ns)
        while stat.S_ISDIR(st.st_mode):
            with contextlib.suppress(FileNotFoundError):  # another thread has removed a name meanwhile
                entries = frozenset((name, self.open(f"{path}/{name}", os.O_NOFOLLOW)) for name in self.names(path))
                # A rename between two of these opens would show one file under both names.
                if all(os.lstat(f"{path}/{name}").st_ino == child for name, child in entries):
                    return Inode(st.st_mode, entries)
        return Inode(st.st_mode)

    def names(self, directory):
        return [name for name in os.listdir(directory) if name not in self.spared]

    def walk(self, read, path="", number=None):
        """Yields (path, number, read(number)), parents first."""
        inode = read(number or self.top)
        yield path, number or self.top, inode
        if stat.S_ISDIR(inode.mode):
            for name, child in sorted(inode.content):
                yield from self.walk(read, f"{path}/{name}", child)

    def keep(self, path):
        """Before a name is removed."""
        st = os.lstat(path)
        if st.st_ino in self.handles and not stat.S_ISDIR(st.st_mode) and not os.path.lexists(self.unlinked / str(st.st_ino)):
            os.link(path, self.unlinked / str(st.st_ino), follow_symlinks=False)

    def clear(self, directory):
        for path in map(directory.joinpath, self.names(directory)):
            if stat.S_ISDIR(path.lstat().st_mode):
                self.clear(path)
                path.rmdir()
            else:
                self.keep(path)
                path.unlink()

    def restore(self, state):
        """state: a result of walk()."""
        self.clear(self.root)
        for path, number, inode in state[1:]:
            if stat.S_ISDIR(inode.mode):
                os.mkdir(f"{self.root}{path}", stat.S_IMODE(inode.mode))
                continue
            kept = self.unlinked / str(number)
            if not os.path.lexists(kept):  # its removal was under way when the recording began
                kept.touch()
            os.link(kept, f"{self.root}{path}", follow_symlinks=False)
            if stat.S_ISREG(inode.mode) and self.read(self.open(kept)) != inode:
                write_file(f"{self.root}{path}", inode)
        for _, number, _ in state:
            (self.unlinked / str(number)).unlink(missing_ok=True)


class Recording:
    """All that exists at its start is durable."""

    def __init__(self, tree):
        self.tree, self.syncs = tree, 0
        self.current = {number: inode for _, number, inode in tree.walk(tree.read)}
        self.durable = dict(self.current)
        self.states = {}  # to their descriptions

    def durable_inode(self, number):
        return self.durable.get(number) or Inode(os.fstat(self.tree.handles[number]).st_mode)

    def add_state(self, description, surviving):
        state = tuple(self.tree.walk(lambda number: surviving.get(number) or self.durable_inode(number)))
        self.states.setdefault(state, description)
        return state

    def cut(self, when):
        """Returns the states with only durable data."""
        found = list(self.tree.walk(self.tree.read))
        directories = {number: inode for _, number, inode in found if stat.S_ISDIR(inode.mode)}
        states = [self.add_state(f"{when}, nothing unsynced", {}), self.add_state(f"{when}, with all names", directories)]
        for path, number, inode in found:
            if inode != self.current.get(number):
                self.current[number] = inode
                self.add_state(f"{when}, with .{path}", {number: inode})
        return states

    def note(self, event, number, name, at, length):
        if event in ("sync", "unlink"):
            self.cut(f"before the {event} of {name}")
        inode = self.tree.read(number)
        if length:
            old, written = self.durable_inode(number), range(at // PAGE * PAGE, at + length)
            pages = [page for page in old.content if page[0] not in written] + [page for page in inode.content if page[0] in written]
            inode = dataclasses.replace(old, content=frozenset(pages), size=max(old.size, at + length), mtime_ns=inode.mtime_ns)
            self.add_state(f"with the write of {length} bytes at {at} of {name}", {number: inode})
        if event in ("sync", "durable"):
            self.durable[number] = inode
            self.syncs += 1


class PowerCuts:
    """For the files below `root`, except those with the names in `spared`. scratch: a directory on their file system."""

    def __init__(self, test, root, spared=(), scratch=None):
        self.test, self.root, self.spared = test, root, spared
        self.own = pathlib.Path(test.enterContext(tempfile.TemporaryDirectory(dir=scratch)))
        self.lock, self.recording = threading.Lock(), None

    def environment(self, other=()):
        """For the processes that write. other: variables with an LD_PRELOAD of their own."""
        variables = dict(pair.split("=", 1) for pair in other)
        variables["LD_PRELOAD"] = f"{variables.get('LD_PRELOAD', '')}:{PROGRAMS}/tests/commands/power_cut.so"
        return [f"{name}={value}" for name, value in variables.items()] + [f"HOLDFAST_POWER_CUT={self.own}/socket"]

    def handle(self, tree, event, descriptor, at, length):
        path = pathlib.Path(os.readlink(descriptor))
        if not path.is_relative_to(self.root) or path.name in self.spared:
            return
        if self.recording:
            self.recording.note(event, tree.open(descriptor), path.relative_to(self.root), int(at), int(length))
        if event == "unlink":
            with contextlib.suppress(FileNotFoundError):  # another thread has removed it, and so has had it kept
                tree.keep(path)

    def serve(self, listener, tree, errors):
        while True:
            with listener.accept()[0] as client, self.lock:
                words = client.recv(256).decode().split()
                if words == ["end"]:
                    return
                try:
                    if words:
                        self.handle(tree, *words)
                except Exception as error:
                    if self.recording and os.path.exists(words[1]):  # otherwise the test has killed the process
                        errors.append(error)

    @contextlib.contextmanager
    def listening(self):
        address, errors = str(self.own / "socket"), []
        with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as listener, \
                contextlib.closing(Tree(self.root, self.spared, self.own)) as tree:
            listener.bind(address)
            listener.listen()
            server = threading.Thread(target=self.serve, args=(listener, tree, errors))
            server.start()
            try:
                yield tree
            finally:
                with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as client:
                    client.connect(address)
                    client.send(b"end")
                server.join()
                os.unlink(address)
        if errors:
            raise errors[0]

    def sweep(self, command, check, stop=lambda: None, choose=None):
        """Calls command(). Then for each state: stop(), which ends all processes, and check(whether the command had ended).

        HF_STRIDE=K tries the states at the end, and each Kth of the others. choose(states) returns the only one to try.
        """
        with self.listening() as tree:
            with self.lock:
                recording = self.recording = Recording(tree)
            command()
            with self.lock:
                final, self.recording = recording.cut("at the end"), None
            self.test.assertTrue(recording.syncs, "no sync was recorded")
            states = list(recording.states)
            for state in [choose(states)] if choose else dict.fromkeys(final + states[STRIDE // 2::STRIDE]):
                stop()
                with self.lock:
                    tree.restore(state)
                with self.test.subTest(cut=recording.states[state], ended=state in final), \
                        unittest.mock.patch.dict(os.environ, HOLDFAST_BOOT_ID=str(uuid.uuid4())):
                    check(state in final)
