#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Fails if the product has a refusal that no job runs, unless untested.txt gives the reason."""

import argparse
import dataclasses
import importlib
import json
import math
import os
import re
import signal
import sys
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path
from typing import Any

import sites
import tree
from mutate import FOLDERS
from report import read_reasons
from source import Mutant
from trial import Interrupted, Limits, Outcome, Trials

# Scripts use these. The programs that a job's command names are built as well.
TARGETS = ["all", "tools", "daemon-tests", "pr-tests", "bench-tools"]


@dataclasses.dataclass
class Record:
    """The last run of a job."""
    tree: str  # the hash of tree.update()
    failure: str
    reached: list[int]  # indexes of Measurement.names
    infected: list[int]


class Measurement:
    """Sites keep their numbers, so an edit recompiles only its own file, and the records of earlier runs stay usable."""

    def __init__(self, path: Path, current: list[Mutant]):
        saved = json.loads(path.read_text()) if path.exists() else {"names": [], "jobs": {}}
        self.path = path
        self.names = list(dict.fromkeys(saved["names"] + [site.name for site in current]))
        self.index = {name: i for i, name in enumerate(self.names)}
        self.jobs = {name: Record(**record) for name, record in saved["jobs"].items()}

    def add(self, job: str, digest: str, outcome: Outcome) -> None:
        self.jobs[job] = Record(digest, outcome.failure, [self.index[name] for name in outcome.reached],
                                [self.index[name] for name in outcome.infected])
        new = self.path.with_suffix(".new")
        new.write_text(json.dumps({"names": self.names, "jobs": self.jobs}, default=vars))
        new.replace(self.path)

    def is_current(self, job: str, digest: str) -> bool:
        return job in self.jobs and self.jobs[job].tree == digest

    def reached_by(self) -> dict[str, list[str]]:
        jobs: dict[str, list[str]] = {}
        for job, record in sorted(self.jobs.items()):
            for i in record.reached:
                jobs.setdefault(self.names[i], []).append(job)
        return jobs


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--jobs", nargs="+", default=[], help="run only these jobs, and keep the earlier results of the others")
    parser.add_argument("--since", metavar="COMMIT", help="also print the conditions that have changed since then, and never vary")
    parser.add_argument("--report", action="store_true", help="build and run nothing; judge the source by the earlier results")
    parser.add_argument("--parallel", type=int, default=4 * len(os.sched_getaffinity(0)), help="jobs at a time")
    parser.add_argument("--targets", nargs="+", default=TARGETS, help="what make builds for the jobs")
    parser.add_argument("--top", type=Path, default=Path(__file__).resolve().parents[2], help="the source tree")
    parser.add_argument("--work", type=Path, default=Path("build/refusals"), help="for the copy, the logs and the results")
    return parser.parse_args()


def read_scope(path: Path) -> tuple[list[str], list[str]]:
    """The patterns of jobs, and those of functions as "FILE NAME"."""
    jobs, functions = [], []
    for line in path.read_text().splitlines():
        words = line.partition("#")[0].split()
        if words[:1] == ["without"]:
            jobs += words[1:]
        elif words[:1] == ["function"] and len(words) > 2:
            functions += [f"{words[1]} {name}" for name in words[2:]]
        elif words:
            raise ValueError(f"{path}: {line}: expected `without JOB...` or `function FILE NAME...`")
    return jobs, functions


def choose_jobs(check: Any, without: list[str], only: list[str]) -> tuple[list[Any], list[Any]]:
    """The jobs that count, and those of them that `only` selects."""
    table, shards = check.read_jobs(), ["full", "rest"]
    left_out = check.select(table, shards, without) if without else []
    jobs = [job for job in check.select(table, shards, []) if job not in left_out]
    for pattern in only:
        if set(check.select(table, shards, [pattern])).isdisjoint(jobs):
            raise ValueError(f"{pattern} is not measured: see tests/mutate/scope.txt")
    return jobs, check.select(jobs, shards, only)


def measure(trials: Trials, jobs: list[Any], measurement: Measurement, digest: str, parallel: int) -> None:
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: trials.stop.set())
    with ThreadPoolExecutor(parallel) as pool:
        runs = {pool.submit(trials.run, job, [], Limits(trials.check.HANG_SECONDS, math.inf, False)): job.name for job in jobs}
        try:
            for done in as_completed(runs):
                outcome = done.result()
                measurement.add(runs[done], digest, outcome)
                print(f"{'FAILED' if outcome.failure else 'ok':6} {runs[done]:36} {outcome.cpu:6.1f} s CPU", flush=True)
        finally:
            trials.stop.set()


def print_constant(conditions: list[tuple[Mutant, Mutant]], measurement: Measurement) -> None:
    infected = {measurement.names[i] for record in measurement.jobs.values() for i in record.infected}
    count = 0
    for pair in conditions:
        if constant := [mutant for mutant in pair if mutant.name not in infected]:
            print("never varies:", constant[0] if len(constant) == 1 else dataclasses.replace(constant[0], kind="not reached"))
            count += 1
    print(f"{len(conditions)} changed conditions: {count} never vary")


def print_failures(failures: list[Mutant], measurement: Measurement) -> None:
    reached, path = measurement.reached_by(), measurement.path.with_name("failures.txt")
    missed = [f"{site}\n" for site in failures if site.name not in reached]
    path.write_text("".join(missed))
    print(f"{len(failures)} calls report failures, and do not count: {len(missed)} never run ({path})")


def stale_entries(reasons: dict[str, str], refusals: list[Mutant], reached: dict[str, list[str]], unmeasured: set[str]) -> list[str]:
    names, errors = {site.name for site in refusals}, []
    for name, reason in reasons.items():
        job = re.match(r"Job (\S+):", reason)
        if name not in names:
            errors.append(f"listed, but not in the source: {name}")
        elif name in reached and not reason.startswith("Race:"):
            errors.append(f"listed, but {reached[name][0]} runs it: {name}")
        elif job and job[1] not in unmeasured:
            errors.append(f"listed, but {job[1]} is unknown or does not run it: {name}")
    return errors


def judge(refusals: list[Mutant], reasons: dict[str, str], measurement: Measurement, unmeasured: set[str]) -> bool:
    """Prints the findings, and returns whether there are none."""
    reached, work = measurement.reached_by(), measurement.path.parent
    (work / "reached.txt").write_text("".join(f"{site}\n\t{' '.join(reached[site.name])}\n" for site in refusals if site.name in reached))
    unlisted = [site for site in refusals if site.name not in reasons]
    missed = [f"never run: {site}" for site in unlisted if site.name not in reached]
    errors = missed + stale_entries(reasons, refusals, reached, unmeasured)
    errors += [f"failed: {job}: {record.failure} (log in {work / 'logs'})" for job, record in measurement.jobs.items() if record.failure]
    print(*errors, f"{len(refusals)} refusals: {len(unlisted) - len(missed)} run, {len(refusals) - len(unlisted)} listed, "
          f"{len(missed)} never run", sep="\n")
    return not errors


def run(args: argparse.Namespace, top: Path, work: Path) -> int:
    without, others = read_scope(top / "tests/mutate/scope.txt")
    reasons = read_reasons(top / "tests/mutate/untested.txt")
    files = {str(file.relative_to(top)): file.read_text() for folder in FOLDERS for file in sorted((top / folder).rglob("*.[ch]"))}
    conditions = sites.changed_conditions(top, files, args.since) if args.since else []
    reports = sites.reports(files, others)
    marked = reports + [mutant for pair in conditions for mutant in pair]
    measurement = Measurement(work / "results.json", marked)
    numbers = {site: measurement.index[site.name] + 1 for site in marked}
    digest = tree.update(top, work, numbers)

    sys.path.insert(0, str(work / "tree/tests"))
    check = importlib.import_module("check")
    jobs, todo = choose_jobs(check, without, args.jobs)
    measurement.jobs = {job.name: measurement.jobs[job.name] for job in jobs if job.name in measurement.jobs}
    todo = [job for job in todo if args.jobs or not measurement.is_current(job.name, digest)]
    if todo and not args.report:
        print(f"building for {len(todo)} jobs in {work}", flush=True)
        if not tree.build(work, numbers, ["CFLAGS=-Og -g1", *args.targets, *check.job_table.programs(todo, tree.BUILD)]):
            raise ValueError(f"the build failed: {work / 'build.log'}")
        measure(Trials(check, measurement.names, work / "logs"), todo, measurement, digest, args.parallel)

    if args.since:
        print_constant(conditions, measurement)
    print_failures([site for site in reports if not sites.is_refusal(site)], measurement)
    unmeasured = {job.name for job in set(check.read_jobs()).difference(jobs)}
    passed = judge(list(filter(sites.is_refusal, reports)), reasons, measurement, unmeasured)
    current = sum(measurement.is_current(job.name, digest) for job in jobs)
    print(f"{'FAILED' if not passed else 'complete' if current == len(jobs) else 'partial'}: {len(jobs)} jobs: "
          f"{current} measured on this tree, {len(measurement.jobs) - current} on an earlier one")
    return int(not passed)


def main() -> int:
    args = arguments()
    try:
        with tree.locked(args.work):
            return run(args, args.top.resolve(), args.work.resolve())
    except Interrupted:
        print("interrupted; the same command continues")
        return 1
    except (OSError, ValueError) as error:
        print(f"refusals: {error}", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
