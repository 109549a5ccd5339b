# SPDX-License-Identifier: Apache-2.0
"""The copy of the source tree that has the mutants compiled in."""

import contextlib
import fcntl
import fnmatch
import hashlib
import os
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

from source import Mutant, instrument

BUILD = "build"  # within the copy
EDITOR_FILES = (".*.sw?", "*~", "#*#")
OUTPUT_FILES = ("*.log", "*.out")  # at the top, as from tee or nohup


@contextlib.contextmanager
def locked(work: Path) -> Iterator[None]:
    """Creates the work directory. Raises ValueError if another run uses it."""
    (work / "logs").mkdir(parents=True, exist_ok=True)
    with open(work / "lock", "wb") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise ValueError(f"another run uses {work}") from None
        yield


def source_files(top: Path, work: Path) -> Iterator[Path]:
    """The files of a tree, relative to it, without what builds, runs and editors have left there."""
    for directory, folders, files in os.walk(top):
        here = Path(directory)
        folders[:] = sorted(name for name in folders if name not in (".git", "__pycache__") and here / name != work
                            and not (here == top and (name.startswith("build") or name == "run")))
        patterns = (".git", *EDITOR_FILES, *(OUTPUT_FILES if here == top else ()))
        left_out = {name for pattern in patterns for name in fnmatch.filter(files, pattern)}
        yield from ((here / name).relative_to(top) for name in sorted(files) if name not in left_out)


def update(top: Path, work: Path, numbers: dict[Mutant, int]) -> str:
    """Makes work/tree a mutated copy of `top`; unchanged files keep their times. Returns a hash of all that tests depend on."""
    copy = work / "tree"
    digest = hashlib.sha256()
    files = list(source_files(top, work))
    for stale in set(source_files(copy, work)).difference(files):
        (copy / stale).unlink()
    by_file: dict[str, dict[Mutant, int]] = {}
    for mutant, number in numbers.items():
        by_file.setdefault(mutant.file, {})[mutant] = number
    for file in files:
        content = (top / file).read_bytes()
        if own := by_file.get(str(file)):
            content = instrument(content.decode(), own).encode()
        if file.suffix != ".md" and file.name not in ("equivalent.txt", "untested.txt"):
            digest.update(bytes(file) + hashlib.sha256(content).digest())
        target = copy / file
        if not target.exists() or target.read_bytes() != content:
            target.parent.mkdir(parents=True, exist_ok=True)
            target.write_bytes(content)
        target.chmod((top / file).stat().st_mode | 0o200)
    return digest.hexdigest()


def build(work: Path, numbers: dict[Mutant, int], targets: list[str]) -> bool:
    """Builds the targets in the copy. Only mutated files get other flags, so that a compiler cache serves the rest."""
    switch = f"{BUILD}/obj/tests/mutate/switch.o"
    mutated = {mutant.file for mutant in numbers}
    includers = {str(test.relative_to(work / "tree")) for test in (work / "tree/tests").rglob("*.c")
                 if mutated.intersection(re.findall(r'#include "(.*)"', test.read_text(errors="replace")))}
    objects = sorted({f"{BUILD}/{folder}/{file[:-2]}.o" for file in mutated | includers for folder in ("obj", "obj-mutants")})
    rules = work / "mutants.mk"
    rules.write_text(f"{' '.join(objects)}: ALL_CFLAGS += -w -include tests/mutate/switch.h\n")
    # With the flags of the shard full, whose object files are in the cache.
    make = ["make", "-s", f"-j{len(os.sched_getaffinity(0))}", "-f", "Makefile", "-f", str(rules), f"B={BUILD}", "FAST=1", "WERROR=1",
            f"LDFLAGS={switch}"]
    env = {name: value for name, value in os.environ.items() if name not in ("MAKEFLAGS", "MFLAGS", "MAKELEVEL")}
    with open(work / "build.log", "wb") as log:
        return all(subprocess.run(make + goals, cwd=work / "tree", env=env, stdout=log, stderr=log, check=False).returncode == 0
                   for goals in ([switch], targets))
