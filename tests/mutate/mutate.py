#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Plants a seeded sample of small bugs in the product's code, and reports those that no test catches."""

import argparse
import fnmatch
import importlib
import os
import signal
import sys
from pathlib import Path
from typing import Any

import report
import source
import tree
from search import Results, Search
from trial import Interrupted, Trials

FOLDERS = ["scsi", "pr", "witness", "backends", "target"]
# These do not test the daemon's behaviour, need a kernel, or expect a daemon with a planted bug to fail.
WITHOUT = ["kernel*", "mutant/*", "tools/*"]
TARGETS = ["all", "units", "daemon-tests", "pr-tests", "tools", "bench-tools", "rbd-tests",
           f"{tree.BUILD}/tests/sim/sim", f"{tree.BUILD}/tests/gwsim/gwsim"]


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=200)
    parser.add_argument("--files", nargs="+", default=FOLDERS, help="C files or folders")
    parser.add_argument("--survivors", action="store_true", help="keep the last run's sample and catches although the tree has changed")
    parser.add_argument("--shards", nargs="+", default=["full"], choices=["quick", "full", "ceph", "rest"], help="of tests/jobs.txt")
    parser.add_argument("--jobs", nargs="+", default=[], help="only these jobs, as for tests/check.py")
    parser.add_argument("--without", nargs="+", default=[], help="patterns of jobs to leave out")
    parser.add_argument("--parallel", type=int, default=3 * len(os.sched_getaffinity(0)), help="jobs at a time")
    parser.add_argument("--hang-seconds", type=float, default=30, help="a job hangs after three times its usual duration and this")
    parser.add_argument("--targets", nargs="+", default=TARGETS, help="what make builds for the jobs")
    parser.add_argument("--top", type=Path, default=Path(__file__).resolve().parents[2], help="the source tree")
    parser.add_argument("--work", type=Path, default=Path("build/mutate"), help="for the copy, the logs and the results")
    parser.add_argument("--list", action="store_true", help="only print the sample")
    args = parser.parse_args()
    if args.count < 1:
        parser.error("--count: expected 1 or more")
    return args


def all_mutants(top: Path, paths: list[str]) -> list[source.Mutant]:
    files = [file for path in paths for file in (sorted((top / path).rglob("*.c")) if (top / path).is_dir() else [top / path])]
    return [mutant for file in dict.fromkeys(files) for mutant in source.find(str(file.relative_to(top)), file.read_text())]


def choose_jobs(check: Any, args: argparse.Namespace) -> list[Any]:
    return [job for job in check.select(check.read_jobs(), args.shards, args.jobs)
            if job.build == "plain" and not any(fnmatch.fnmatchcase(job.name, pattern) for pattern in WITHOUT + args.without)]


def run(args: argparse.Namespace, top: Path, work: Path) -> int:
    path = work / "results.json"
    last = Results.load(path) if path.exists() else None
    equivalent = set(report.read_reasons(top / "tests/mutate/equivalent.txt"))
    if not args.survivors:
        mutants = source.sample(all_mutants(top, args.files), args.seed, args.count)
        names = [mutant.name for mutant in mutants]
    elif last:
        names = last.names
        files = [file for file in dict.fromkeys(name.split()[0] for name in names) if (top / file).exists()]
        mutants = [mutant for mutant in all_mutants(top, files) if mutant.name in names]
    else:
        raise ValueError(f"{work} has no earlier run")
    numbers = {mutant: names.index(mutant.name) + 1 for mutant in mutants}
    digest = tree.update(top, work, numbers)
    results = last if last and (args.survivors or last.tree == digest) else Results(names)
    results.tree = digest

    sys.path.insert(0, str(work / "tree/tests"))
    check = importlib.import_module("check")
    jobs = choose_jobs(check, args)
    known = {job.name for job in check.read_jobs()}
    results.jobs = {name: record for name, record in results.jobs.items() if name in known}
    print(f"building {len(mutants)} mutants for {len(jobs)} jobs in {work}", flush=True)
    if not tree.build(work, numbers, args.targets):
        raise ValueError(f"the build failed: {work / 'build.log'}")

    trials = Trials(check, names, work / "logs")
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: trials.stop.set())
    try:
        Search(trials, jobs, results, path, args.hang_seconds).run(args.parallel)
    except Interrupted:
        print("interrupted; the same command continues")
    complete = all(job.name in results.jobs and results.jobs[job.name].tree == digest for job in jobs)
    print(report.report(mutants, results, equivalent, complete))
    return 1 if trials.stop.is_set() or any(results.jobs[job.name].baseline.failure for job in jobs) else 0


def main() -> int:
    args = arguments()
    top, work = args.top.resolve(), args.work.resolve()
    try:
        if args.list:
            print("\n".join(map(str, source.sample(all_mutants(top, args.files), args.seed, args.count))))
            return 0
        with tree.locked(work):
            return run(args, top, work)
    except (OSError, ValueError) as error:
        print(f"mutate: {error}", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
