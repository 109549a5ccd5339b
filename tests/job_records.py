# SPDX-License-Identifier: Apache-2.0
"""Keeps the results of jobs, so that a later run can reuse them.

A record is the file KEY.passed or KEY.failed, a Result in JSON; a failure also has its log in KEY.log. KEY is a hash of the job's
command, inputs (job_inputs.py), compiler flags and environment. It has no path of the work tree, so clones share records. Nothing
overwrites a failure. Several runners may use one directory at the same time.
"""
import contextlib
import dataclasses
import functools
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

from job_inputs import Tree
from job_table import TOP

KEEP_SECONDS = 30 * 86400  # after a record's last use
RECORD_NAME = re.compile(r"[0-9a-f]{64}\.(passed|failed|log|\d+)")
SETTING_PREFIXES = ("HF_", "HOLDFAST", "WIRE_", "PR_", "GW_", "LD_", "ASAN_", "UBSAN_", "TSAN_")
# These differ between two terminals or two parts of a run, and change no result.
NO_SETTING = re.compile(r"PATH|HOME|TERM|B|ONLY|HF_BUILD|HF_CACHE|HF_JOB_\w+|JOURNAL_STREAM")
# The package lists that prepare-SHARD installs (tests.mk), apart from build, test and the shard's own.
PACKAGE_LISTS = {"lint": (), "ceph": ("full", "san"), "rest": ("full", "deb"), "kernels": ("full", "deb", "ceph")}


@dataclasses.dataclass
class Result:
    passed: int = 0
    failed: int = 0
    skipped: int = 0
    expected: int = 0
    why: str = ""  # of a failure


@functools.cache
def package_versions(shard):
    """Of the Debian packages that a shard needs. Those of other shards may be installed between two parts of a run."""
    uses = "|".join(("build", "test", shard, *PACKAGE_LISTS.get(shard, ("full",))))
    lists = "".join(path.read_text() for path in [*TOP.glob(".ci/packages"), *TOP.glob("tests/*/packages")])
    names = sorted(" ".join(re.findall(rf"^(?:{uses}): (.*)", lists, re.M)).split())
    if not names or not shutil.which("dpkg-query"):
        return ""
    return subprocess.run(["dpkg-query", "--show", *names], capture_output=True, text=True).stdout


def settings(tree):
    """The variables of the environment that tests read."""
    return {name: value for name, value in sorted(os.environ.items()) if value and not NO_SETTING.fullmatch(name)
            and (name.startswith(SETTING_PREFIXES) or name in tree.setting_names())}


def build_flags(job, build):
    return sorted(path.name for path in (TOP / job.directory(build)).glob("flags/*"))


def keys(jobs, tree, build, low_space):
    variables = settings(tree)
    # As with HOLDFASTD=PATH: the tree says nothing about such a program.
    programs = [tree.file_digest(value) for value in variables.values() if os.access(TOP / value, os.X_OK) and (TOP / value).is_file()]
    machine = os.uname().release, os.uname().machine, os.geteuid(), sys.version, low_space

    def key(job):
        untracked = sorted(tree.new) if "lint" in job.shards else []  # many rules see a file only after `git add`
        parts = (job.definition(), [tree.digest(paths) for paths in tree.inputs(job)], untracked, build_flags(job, build),
                 variables, programs, machine, package_versions(job.shards[0]))
        return hashlib.sha256(ascii(parts).encode()).hexdigest()

    return {job: key(job) for job in jobs}


class Records:
    """`built_ns`: when the build began, since the epoch. A file that has changed since then may differ from what was tested.

    `low_space`: TMPDIR is so full that some tests fail. Those failures do not count once there is space.
    """

    def __init__(self, directory, jobs, build, built_ns, low_space):
        self.directory, self.build, self.built_ns = Path(directory).expanduser().resolve(), build, built_ns
        if self.directory.is_relative_to(TOP):
            raise ValueError(f"{directory}: expected a directory for records outside the source tree")
        self.tree, self.low_space = Tree(build), low_space
        self.keys = keys(jobs, self.tree, build, low_space)
        self.flags = {job: build_flags(job, build) for job in jobs}
        self.unrecorded = set()  # jobs whose inputs changed before they ended
        self.directory.mkdir(parents=True, exist_ok=True)
        if not os.access(self.directory, os.W_OK):
            raise ValueError(f"{directory}: expected a writable directory for records")
        for path in self.directory.iterdir():
            with contextlib.suppress(FileNotFoundError):
                if RECORD_NAME.fullmatch(path.name) and path.stat().st_mtime < time.time() - KEEP_SECONDS:
                    path.unlink()

    def path(self, job, kind):
        return self.directory / f"{self.keys[job]}.{kind}"

    def load(self, job, kind):
        """Returns None if the record is missing or damaged."""
        with contextlib.suppress(FileNotFoundError, ValueError, TypeError):
            os.utime(self.path(job, kind))
            return Result(**json.loads(self.path(job, kind).read_text()))

    def failure(self, job):
        if not self.path(job, "failed").exists():
            return None
        with contextlib.suppress(FileNotFoundError):
            os.utime(self.path(job, "log"))
        result = self.load(job, "failed") or Result(why="its record is damaged")
        result.failed = max(result.failed, 1)
        result.why = f"it has failed with the same inputs ({self.path(job, '{failed,log}')}): {result.why}"
        return result

    def find(self, job):
        """Returns the Result to reuse, or None."""
        passed = self.load(job, "passed")
        return self.failure(job) or (passed if passed and passed.passed else None)

    def changed_input(self, job):
        """Returns a path that has changed during the run, or None."""
        if build_flags(job, self.build) != self.flags[job]:  # as after `make clean`
            return job.directory(self.build)
        for path in frozenset.union(*self.tree.inputs(job)):
            try:
                if os.stat(f"{TOP}/{path}").st_ctime_ns >= self.built_ns:
                    return path
            except FileNotFoundError:
                return path
        return None

    def add(self, job, result, output):
        """`result` counts skipped tests as such, also in CI. A pass with any is not kept: their prerequisite may be there next time."""
        if path := self.changed_input(job):
            print(f"{job.name} is not recorded: {path!a} has changed since the build began")
            self.unrecorded.add(job)
        elif (result.failed or not result.skipped) and not self.failure(job):
            new = self.path(job, os.getpid())
            new.write_text(json.dumps(dataclasses.asdict(result)))
            new.rename(self.path(job, "failed" if result.failed else "passed"))
            if result.failed:
                self.path(job, "log").write_text(output)

    def outdated(self):
        """Returns the names of the jobs whose results in this run do not hold for the tree as it is now."""
        now = keys(self.keys, Tree(self.build), self.build, self.low_space)
        return {job.name for job in self.keys if job in self.unrecorded or now[job] != self.keys[job]}
