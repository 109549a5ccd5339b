# SPDX-License-Identifier: Apache-2.0
"""Prints each -k pattern of tests/jobs.txt that selects no test, and each Python test that no job or script runs.

    selected_tests.py [TABLE]
"""
import argparse
import functools
import importlib.util
import os
import re
import shlex
import sys
import unittest
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
FOLDERS = "commands", "api", "console"
# A benchmark, and a scenario that runs only on demand.
WITHOUT_JOBS = "tests/console/bench.py", "tests/console/pacemaker.py"
# How a command names a file of tests; the arguments of unittest follow.
LAUNCHERS = ((r"tests/commands/run\.sh \S+ ([\w./]+)", "tests/commands/{}.py"),
             (r"tests/api/(calls)\.sh \S+", "tests/api/{}.py"),
             (r"tests/console/run\.sh \S+ \w+ (\w+)", "tests/console/{}.py"))


@functools.cache
def load(path):
    spec = importlib.util.spec_from_file_location(path.stem, path)
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


def flatten(suite):
    return [test for part in suite for test in (flatten(part) if isinstance(part, unittest.TestSuite) else [part])]


def select(path, names=(), pattern=None):
    """The IDs of the tests that these arguments select. Raises ValueError for an unknown name."""
    loader, module = unittest.TestLoader(), load(path)
    loader.testNamePatterns = pattern and [pattern if "*" in pattern else f"*{pattern}*"]
    tests = flatten(loader.loadTestsFromNames(names, module) if names else loader.loadTestsFromModule(module))
    if loader.errors:
        raise ValueError(loader.errors[0].splitlines()[-1])
    return {f"{path.parent.name}/{test.id()}" for test in tests}


def selected_by(where, command):
    """Also prints the patterns that select nothing."""
    parser, selected = argparse.ArgumentParser(), set()
    parser.add_argument("names", nargs="*")
    parser.add_argument("-k", action="append")
    for launcher, file in LAUNCHERS:
        for name, rest in re.findall(launcher + r"((?: [\w.'*\[\]-]+)*)", command):
            args = parser.parse_args(shlex.split(rest))
            for pattern in args.k or [None]:
                try:
                    tests = select((TOP / file.format(name)).resolve(), args.names, pattern)
                except ValueError as e:
                    print(f"{where}: {e}")
                    continue
                if not tests:
                    print(f"{where}: {f'-k {pattern}' if pattern else name} selects no test")
                selected |= tests
    return selected


def main():
    os.chdir(TOP)
    sys.path[:0] = [str(TOP / "tests" / folder) for folder in (*FOLDERS, "daemon", "page", "")]
    os.environ.update(HF_BUILD="build", HF_PORTS="1 2", HF_PICTURES="", HF_ROOT="", HF_PROGRAMS_ROOT="")
    # Some files call it when they are imported.
    importlib.import_module("command").main = lambda: None
    commands = {job.name: job.command for job in importlib.import_module("job_table").read_jobs(*sys.argv[1:]) if job.shards}
    for script in TOP.glob("tests/*/*.sh"):
        commands[script.relative_to(TOP)] = re.sub(r"(?m)^\s*#.*", "", script.read_text())
    selected = set().union(*(selected_by(*item) for item in commands.items()))
    for path in sorted(path for folder in FOLDERS for path in TOP.glob(f"tests/{folder}/*.py")):
        if "def test" in path.read_text() and str(path.relative_to(TOP)) not in WITHOUT_JOBS:
            for test in sorted(select(path) - selected):
                print(f"{test}: no job runs it")


main()
