# SPDX-License-Identifier: Apache-2.0
"""Decides which jobs run with which mutants, and keeps the results in a file. README.md describes the method."""

import json
import math
import threading
import time
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from trial import Limits, Outcome, Trials

BASELINE = Limits(wall=1800, cpu=1800, stop_at_failure=False)
SINGLE_JOBS = 3         # a mutant runs alone against at most so many jobs,
SINGLE_CPU_SECONDS = 3  # which together cost no more than this, unless only one job infects it
CONTROL_SECONDS = 300   # for so long a pass of a job shows that it works


@dataclass
class JobRecord:
    tree: str  # hash of the tree that it ran in
    baseline: Outcome
    passed: list[str] = field(default_factory=list)  # the mutants that it did not catch
    unsteady: bool = False                           # it has both failed and passed with the same mutants


@dataclass
class Results:
    names: list[str]  # of the sample; a mutant's number is its index plus one
    tree: str = ""
    jobs: dict[str, JobRecord] = field(default_factory=dict)
    caught: dict[str, str] = field(default_factory=dict)  # by which job, and how
    tried: list[str] = field(default_factory=list)        # mutants that were on and infected in a run that passed
    slow: list[str] = field(default_factory=list)         # mutants that have delayed a job; they run last, and alone
    cpu: float = 0

    @staticmethod
    def load(path: Path) -> "Results":
        stored = json.loads(path.read_text())
        for name, job in stored["jobs"].items():
            stored["jobs"][name] = JobRecord(job["tree"], Outcome(**job["baseline"]), job["passed"], job["unsteady"])
        return Results(**stored)

    def save(self, path: Path) -> None:
        new = path.with_suffix(".new")
        new.write_text(json.dumps(self, default=vars))
        new.replace(path)

    def pending(self, job: str) -> list[str]:
        """The mutants that still have to run against a job."""
        record = self.jobs[job]
        infected = [] if record.baseline.failure else record.baseline.infected
        return [name for name in infected if name not in self.caught and name not in record.passed]


class Search:
    def __init__(self, trials: Trials, jobs: list[Any], results: Results, path: Path, hang_seconds: float):
        self.trials = trials
        self.jobs = jobs
        self.results = results
        self.path = path
        self.hang_seconds = hang_seconds
        self.lock = threading.Lock()  # for changes of `results`
        self.last_pass: dict[str, float] = {}
        self.last_save = time.monotonic()

    def run(self, parallel: int) -> None:
        """Raises Interrupted. The results so far are in the file then, too."""
        def each(function: Callable[[Any], None], items: Iterable[Any]) -> None:
            with ThreadPoolExecutor(parallel) as pool:
                list(pool.map(function, items))

        try:
            each(self.baseline, self.jobs)
            each(self.single, self.results.names)
            by_cost = sorted(self.jobs, key=self.cost)
            each(lambda job: self.group(job, self.results.names), by_cost)
            each(lambda pair: self.group(pair[0], [pair[1]]), [(job, name) for job in by_cost for name in self.results.slow])
        finally:
            self.results.save(self.path)

    def trial(self, job: Any, on: list[str], limits: Limits) -> Outcome:
        outcome = self.trials.run(job, on, limits)
        with self.lock:
            self.results.cpu += outcome.cpu
            if not outcome.failure:
                self.last_pass[job.name] = time.monotonic()
            if time.monotonic() > self.last_save + 10:
                self.results.save(self.path)
                self.last_save = time.monotonic()
        return outcome

    def baseline(self, job: Any) -> None:
        record = self.results.jobs.get(job.name)
        again = record is not None and record.tree == self.results.tree
        if record and again and not record.baseline.failure:
            return
        outcome = self.trial(job, [], BASELINE)
        with self.lock:
            self.results.jobs[job.name] = JobRecord(self.results.tree, outcome, unsteady=again)
        print(f"baseline {job.name}: {outcome.failure or f'{len(outcome.infected)} mutants infected'} "
              f"({outcome.wall:.1f} s, {outcome.cpu:.1f} s CPU)", flush=True)

    def cost(self, job: Any) -> float:
        baseline = self.results.jobs[job.name].baseline
        return baseline.cpu + baseline.wall / 50

    def limits(self, job: Any, factor: int = 1) -> Limits:
        baseline = self.results.jobs[job.name].baseline
        return Limits(factor * (3 * baseline.wall + self.hang_seconds), 2 * baseline.cpu + 2, not baseline.prints_failures)

    def single(self, name: str) -> None:
        """Most mutants are caught by a cheap job that infects few others, or that is named after their file."""
        def rank(job: Any) -> float:
            related = Path(name.split()[0]).stem in job.name
            return self.cost(job) * math.sqrt(len(self.results.jobs[job.name].baseline.infected)) / (8 if related else 1)

        budget: float = SINGLE_CPU_SECONDS
        infecting = [job for job in self.jobs if name in self.results.jobs[job.name].baseline.infected]
        for job in sorted(infecting, key=rank)[:SINGLE_JOBS]:
            budget -= self.cost(job)
            if budget >= 0 or len(infecting) == 1:
                self.group(job, [name])

    def group(self, job: Any, names: list[str]) -> None:
        """Runs the mutants together. If the job fails, finds those that make it fail alone."""
        names = [name for name in self.results.pending(job.name) if name in names and (len(names) == 1 or name not in self.results.slow)]
        if not names:
            return
        outcome = self.trial(job, names, self.limits(job))
        infected = [name for name in outcome.infected if name in names]
        if not outcome.failure:
            # One mutant may have kept the job from reaching another.
            masked = [name for name in names if infected and name not in infected and name not in self.results.tried]
            self.note_passed(job, [name for name in names if name not in masked], infected)
            self.group(job, masked)
        elif len(names) == 1:
            self.confirm(job, names[0], outcome)
        else:
            self.group(job, [self.suspect(job, infected or names, outcome)])
            self.group(job, names)

    def suspect(self, job: Any, names: list[str], failed: Outcome) -> str:
        """Bisects for the cause of a failure, with runs that end soon after its time. `names`: in the order of their infection."""
        limits = self.limits(job)
        limits.wall = min(limits.wall, 1.5 * failed.wall + 1)
        while len(names) > 1:
            later = names[len(names) // 2:]
            outcome = self.trial(job, later, limits)
            if not outcome.failure:
                infected = [name for name in later if name in outcome.infected]
                self.note_passed(job, infected, infected)
            names = later if outcome.failure and (failed.timed_out or not outcome.timed_out) else names[:len(names) // 2]
        return names[0]

    def confirm(self, job: Any, name: str, outcome: Outcome) -> None:
        """A failure counts if the mutant was infected, it repeats, and the job passes without the mutant."""
        record = self.results.jobs[job.name]
        failures = 1
        delayed = outcome.timed_out
        while outcome.failure and name in outcome.infected:
            if name in self.results.caught:
                return
            if failures >= (4 if record.unsteady else 2):
                if not self.works(job):
                    break
                with self.lock:
                    self.results.caught[name] = f"{job.name}: {outcome.failure}"
                print(f"caught {name}\n    by {self.results.caught[name]}", flush=True)
                return
            outcome = self.trial(job, [name], self.limits(job, 2))
            failures += 1
        if delayed and not outcome.failure:
            with self.lock:
                self.results.slow += [] if name in self.results.slow else [name]
        else:
            record.unsteady = True
        self.note_passed(job, [name], [])

    def works(self, job: Any) -> bool:
        if not self.results.jobs[job.name].unsteady and time.monotonic() < self.last_pass.get(job.name, -math.inf) + CONTROL_SECONDS:
            return True
        return not self.trial(job, [], self.limits(job, 2)).failure

    def note_passed(self, job: Any, names: list[str], infected: list[str]) -> None:
        with self.lock:
            self.results.jobs[job.name].passed += names
            self.results.tried += [name for name in infected if name not in self.results.tried]
