#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs a linter on the files named on standard input, except those that have passed it with the same inputs.

The inputs are the command, its --version, its settings, and the file's path and content. Findings are never cached. They are printed,
and the exit status is then 1. The cache is $HF_CACHE/lint; all clones share it, and deleting it is harmless.
"""
import argparse
import concurrent.futures
import contextlib
import functools
import hashlib
import os
import re
import subprocess
import sys
import tempfile
import time
from pathlib import Path

CACHE = Path(os.environ.get("HF_CACHE") or Path.home() / ".cache/holdfast") / "lint"
KEEP_SECONDS = 30 * 86400  # after an entry's last use
BEGAN = time.time()


@functools.cache
def content(path):
    try:
        return hashlib.sha256(Path(path).read_bytes()).hexdigest()
    except FileNotFoundError:
        return "absent"


def digest(*parts):
    return hashlib.sha256(repr(parts).encode()).hexdigest()


@functools.cache
def scripts_by_name():
    scripts = {}
    for path in subprocess.check_output(["git", "ls-files", "--cached", "--others", "--exclude-standard", "*.sh"], text=True).splitlines():
        scripts.setdefault(os.path.basename(path), []).append(path)
    return scripts


@functools.cache
def scripts_named_in(path):
    names = re.findall(r"[\w.-]+\.sh\b", Path(path).read_text(errors="replace")) if os.path.exists(path) else []
    return {script for name in names for script in scripts_by_name().get(name, ())}


def scripts_sourced(file):
    """More than it sources: all that it names, directly or through another."""
    found, todo = set(), {file}
    while todo:
        found |= todo
        todo = set().union(*map(scripts_named_in, todo)) - found
    return sorted(found)


class Linter:
    def __init__(self, args):
        self.args = args
        version = subprocess.check_output([args.command[0], "--version"], text=True)
        # LLVM names the machine's processor.
        self.tool = digest(re.sub(r".*Host CPU.*", "", version), args.command, list(map(content, args.settings)), content(__file__))

    def entry(self, paths, kind="passed"):
        return CACHE / f"{digest(self.tool, [(path, content(path)) for path in paths])}.{kind}"

    def inputs(self, unit):
        """Of files that pass or fail together. None: only a run can tell."""
        if self.args.follow == "scripts":
            return [*unit, *scripts_sourced(unit[0])]
        if self.args.follow == "headers":
            listed = self.entry(unit, "headers")
            return [*unit, *listed.read_text().split()] if use(listed) else None
        return unit

    def has_passed(self, unit):
        inputs = self.inputs(unit)
        return inputs is not None and use(self.entry(inputs))

    def run(self, units):
        """Returns the findings."""
        files, command = [file for unit in units for file in unit], self.args.command
        at = command.index("{}") if "{}" in command else len(command)
        with tempfile.NamedTemporaryFile("r") as rule:
            # clang-tidy removes the usual options for dependencies.
            extra = [f"-Wp,-MD,{rule.name}"] if self.args.follow == "headers" else []
            done = subprocess.run([*command[:at], *(files if at < len(command) else []), *command[at + 1:], *extra], text=True,
                                  stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors="replace")
            if done.returncode:
                return re.sub(r"(?m)^\d+ warnings? generated.*\n", "", done.stdout) or f"{command[0]} failed\n"
            headers = Path(rule.name).read_text().replace("\\\n", "").partition(":")[2]
        if extra:
            store(self.entry(files, "headers"), headers)
            assert headers, f"{command[0]} has listed no headers"
        for inputs in [[*files, *headers.split()]] if extra else map(self.inputs, units):
            # The linter may have seen another text of a file that was saved meanwhile.
            if all(os.path.exists(path) and os.stat(path).st_ctime < BEGAN for path in inputs):
                store(self.entry(inputs), "")
        return ""


def use(entry):
    """Returns whether it exists."""
    with contextlib.suppress(FileNotFoundError):
        os.utime(entry)
        return True
    return False


def store(entry, text):
    with tempfile.NamedTemporaryFile("w", dir=CACHE, delete=False) as new:
        new.write(text)
    os.replace(new.name, entry)


def prune():
    for entry in os.scandir(CACHE):
        with contextlib.suppress(FileNotFoundError):
            if entry.stat().st_mtime < BEGAN - KEEP_SECONDS:
                os.remove(entry)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--settings", action="append", default=[], metavar="FILE", help="is an input of each file")
    how = parser.add_mutually_exclusive_group()
    how.add_argument("--follow", choices=["headers", "scripts"], help="what a file includes or sources is an input, too")
    how.add_argument("--together", action="store_true", help="each file is an input of all others")
    parser.add_argument("command", nargs="+", help="{} stands for the files")
    args = parser.parse_args()
    CACHE.mkdir(parents=True, exist_ok=True)
    linter, files = Linter(args), sys.stdin.read().splitlines()
    units = [unit for unit in ([files] if args.together else [[file] for file in files]) if unit and not linter.has_passed(unit)]
    size = 1 if args.follow == "headers" else 16
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        findings = "".join(pool.map(linter.run, (units[i:i + size] for i in range(0, len(units), size))))
    if units:
        prune()
    print(findings, end="")
    return bool(findings)


sys.exit(main())
