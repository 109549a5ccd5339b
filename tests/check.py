#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the jobs of tests/jobs.txt, several at a time, and adds up their results.

A job ends its output with "N passed, N failed, N skipped". One that ends without that line, or with an exit status other than 0, has
failed. No job is retried. If CI is set in the environment, a skipped test is a failure. Logs: BUILD/check/JOB.log.
"""
import argparse
import contextlib
import dataclasses
import functools
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import uuid
from pathlib import Path

import figures
import job_inputs
import job_table
from job_table import SHARDS, TIERS, TOP, read_jobs, select

SLOTS_PER_CORE = 4
# Ceph and the cluster software in guests have time-outs of a few seconds, which have expired at a load of 7 for each core.
LOAD_SENSITIVE_SHARDS = ("ceph", "kernels")
MAX_LOAD_PER_CORE = 3
HANG_SECONDS = 1800  # for one job
KILL_SECONDS = 40  # from SIGTERM to SIGKILL: scenarios remove their guests meanwhile
COUNTS = re.compile(r"^(?:[\w -]+: )?(\d+) passed, (\d+) failed, (\d+) skipped$", re.M)
EXPECTED = re.compile(r"^(\d+) expected$", re.M)
MEASURED = re.compile(r"^ok +(\S+) .* ([\d.]+) s CPU$", re.M)
CAUSE = re.compile(r"\bFAIL(ED)?\b|BROKEN|Sanitizer:|runtime error:|^[ |]+\d+\. .*:\d+ +- |^ *SKIP")


@dataclasses.dataclass
class Result:
    passed: int = 0
    failed: int = 0
    skipped: int = 0
    expected: int = 0
    why: str = ""  # of a failure


@functools.cache
def can_isolate():
    return subprocess.run("unshare --net ip link set lo up", shell=True, capture_output=True).returncode == 0


def environment(job, build):
    directory = job.directory(build)
    env = {
        "HOLDFASTD": str(TOP / directory / "holdfastd"),
        "ASAN_OPTIONS": "detect_leaks=1",
        "UBSAN_OPTIONS": "print_stacktrace=1",
        "TSAN_OPTIONS": f"suppressions={TOP}/tests/tsan/suppressions halt_on_error=0 exitcode=66",
        "PR_SEED": "3355513987",
        "WIRE_SLOW": "1" if job.build == "plain" else "5",
    }
    # On a busy machine any disk can seem slow, so a read cache would begin by chance. Its own tests remove this variable.
    env.update(os.environ, B=directory, HF_BUILD=directory, HOLDFAST_NO_READ_CACHE="1")
    # Jobs that call make must not take the options and variables of the make that runs this.
    for name in ("MAKEFLAGS", "MFLAGS", "MAKELEVEL", "ONLY", "SINCE", "TIER", "ONCE", "OPTIMISED"):
        env.pop(name, None)
    # Tests start python3 often, and that of a version manager starts ten times slower and lacks the distribution's modules.
    if os.path.exists("/usr/bin/python3"):
        env["PATH"] = f"{TOP}/tests/bin:{env['PATH']}"
    faster = os.path.join(env.get("HF_CACHE") or os.path.expanduser("~/.cache/holdfast"), "bin")  # see fast_jq.sh
    if os.path.isdir(faster):
        env["PATH"] = f"{faster}:{env['PATH']}"
    return env


def start(job, build, log, env=None):
    """Starts the job in a process group of its own and, if possible, a network namespace. `env` adds to its environment."""
    argv = ["bash", "-c", job.command]
    if "online" not in job.flags and can_isolate():
        argv = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"] + argv
    mark = f"HF_JOB_{uuid.uuid4().hex}"  # in the name, so that the jobs of a nested runner have both marks
    with open(log, "wb") as out:
        process = subprocess.Popen(argv, cwd=TOP, env=environment(job, build) | (env or {}) | {mark: "1"}, stdin=subprocess.DEVNULL,
                                   stdout=out, stderr=subprocess.STDOUT, process_group=0)
    process.mark = mark
    return process


def signal_group(process, number):
    try:
        os.killpg(process.pid, number)
    except ProcessLookupError:
        pass


def kill_leftovers(process, stopped):
    """Of a job that has ended. If it has failed or was stopped, it may not have ended the daemons that left its process group."""
    signal_group(process, signal.SIGKILL)
    if not stopped and not process.returncode:
        return
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):
            if f"{process.mark}=1".encode() in Path("/proc", pid, "environ").read_bytes().split(b"\0"):
                os.kill(int(pid), signal.SIGKILL)


def judge(output, status, strict):
    """Returns the Result of a job from its output and exit status. `strict`: skipped tests are failures."""
    counts = COUNTS.findall(output)
    if not counts:
        return Result(failed=1, why=f"no result, exit status {status}")
    result = Result(*map(int, counts[-1]), expected=sum(map(int, EXPECTED.findall(output))))
    if result.failed:
        result.why = f"{result.failed} failed"
    elif status:
        result.failed, result.why = 1, f"exit status {status}"
    elif not result.passed and not result.skipped:
        result.failed, result.why = 1, "it ran no test"
    if strict and result.skipped:
        result.why = result.why or f"{result.skipped} skipped, which is a failure in CI"
        result.failed, result.skipped = result.failed + result.skipped, 0
    return result


class Running:
    def __init__(self, job, build, env):
        self.job = job
        self.log = TOP / build / "check" / (job.name.replace("/", "-") + ".log")
        self.log.parent.mkdir(parents=True, exist_ok=True)
        self.began = time.monotonic()
        self.stopped = None  # when it got SIGTERM
        # The log stays open, because another run of this job replaces it.
        own = self.log.with_suffix(f".{os.getpid()}")
        self.output = open(own, "w+", errors="replace")
        self.process = start(job, build, own, env)
        own.rename(self.log)

    def stop(self):
        if self.stopped is None:
            self.stopped = time.monotonic()
            signal_group(self.process, signal.SIGTERM)
        elif time.monotonic() > self.stopped + KILL_SECONDS:
            signal_group(self.process, signal.SIGKILL)

    def abandon(self):
        """Waits for a stopped job whose result is not needed."""
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.process.wait(KILL_SECONDS)
        kill_leftovers(self.process, stopped=True)

    def poll(self):
        """Returns None while the job runs. Then prints its line, and returns its Result."""
        pid, status, usage = os.wait4(self.process.pid, os.WNOHANG)
        if not pid:
            return None
        self.process.returncode = os.waitstatus_to_exitcode(status)
        kill_leftovers(self.process, self.stopped is not None)
        with self.output:
            output = self.output.read()
        lines = output.splitlines()
        result = judge(output, self.process.returncode, strict=bool(os.environ.get("CI")))
        if self.stopped is not None:
            result.failed, result.why = max(result.failed, 1), f"stopped after {self.stopped - self.began:.0f} s"
        seconds = time.monotonic() - self.began
        print(f"{'FAILED' if result.failed else 'ok':6} {self.job.name:36} {result.passed:5} passed {seconds:6.1f} s "
              f"{usage.ru_utime + usage.ru_stime:6.1f} s CPU  {result.why}".rstrip())
        shown = lines[-60:] if result.failed else [line for line in lines if re.match(" *SKIP", line)]
        print("".join(f"    | {line[:400]}\n" for line in shown), end="", flush=True)
        if result.failed:
            causes = [f"\n    | {line.lstrip(' |')[:400]}" for line in lines if CAUSE.search(line)]
            result.why += f" (log: {os.path.relpath(self.log, TOP)})" + "".join(causes[:12])
        return result


class Runner:
    """After SIGINT, SIGTERM or SIGHUP it stops its jobs, which then have no result, and starts no others."""

    def __init__(self, args, env=None):
        self.args, self.env = args, env
        self.results = {}  # by name
        self.interrupted = False
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, lambda *_: setattr(self, "interrupted", True))

    def wait_for_load(self, max_load):
        """Returns whether the load average has fallen to max_load in time."""
        deadline = time.monotonic() + self.args.hang_seconds
        if os.getloadavg()[0] > max_load:
            print(f"waiting until the load average falls from {os.getloadavg()[0]:.1f} to {max_load:g}", flush=True)
        while os.getloadavg()[0] > max_load:
            if self.interrupted or time.monotonic() > deadline:
                return False
            time.sleep(0.2)
        return True

    def run(self, jobs, slots, max_load=float("inf")):
        """Starts the jobs in their order whenever enough slots are free. Gives up if other programs keep the load too high."""
        running = []
        try:
            self.schedule(list(jobs), running, slots, max_load)
        finally:  # after an error such as a closed pipe or a full disk
            for r in running:
                r.stop()
            for r in running:
                r.abandon()

    def schedule(self, waiting, running, slots, max_load):
        aborted = set()
        while running or (waiting and not self.interrupted and self.wait_for_load(max_load)):
            while (waiting and not self.interrupted and (not running or sum(r.job.slots for r in running) + waiting[0].slots <= slots)
                   and os.getloadavg()[0] <= max_load):
                running.append(Running(waiting.pop(0), self.args.build, self.env))
            time.sleep(0.02)
            for r in list(running):
                if self.interrupted and r.stopped is None:
                    aborted.add(r)
                    r.stop()
                result = r.poll()
                if result:
                    running.remove(r)
                    if r not in aborted:
                        self.results[r.job.name] = result
                # Only after the poll: the job may have ended in time while the runner was suspended.
                elif r in aborted or time.monotonic() > r.began + self.args.hang_seconds:
                    r.stop()

    def run_shard(self, shard, jobs, setup):
        """`setup` fills a cache for the other jobs."""
        began, cpu = time.monotonic(), children_cpu()
        self.run(setup, self.args.slots)
        if all(job.name in self.results and not self.results[job.name].failed for job in setup):
            self.run(jobs, self.args.slots, self.args.max_load if shard in LOAD_SENSITIVE_SHARDS else float("inf"))
        ran = [job for job in setup + jobs if job.name in self.results]
        if ran:
            print(f"shard {shard}: {len(ran)} jobs in {time.monotonic() - began:.0f} s, {children_cpu() - cpu:.0f} s CPU "
                  f"(stated: {sum(job.cost for job in ran):.0f} s)", flush=True)

    def finish(self, jobs, left_out):
        """Prints the last lines, and returns the exit status. `left_out`: how many jobs of the shards and tier were not selected."""
        failed = summary(self.results)
        missing = len(jobs) - len(self.results)
        if missing or self.args.since or self.args.tier:
            skipped = sum(bool(result.skipped) for result in self.results.values())
            others = {"not run": missing, "with skipped tests": skipped, "not selected": left_out}
            verdict = "FAILED" if failed else "INCOMPLETE" if missing else "partial" if skipped or left_out else "complete"
            scope = ", ".join(self.args.shard or ["all shards"]) + (f" in the tier {self.args.tier}" if self.args.tier else "")
            print(f"{verdict}: {len(jobs) + left_out} jobs of {scope}: {len(self.results)} ran"
                  + "".join(f", {count} {what}" for what, count in others.items() if count))
        return int(bool(failed or missing or len(jobs) + left_out == 0))


def summary(results):
    """Prints the failures and the sums, and returns the number of failed tests."""
    for name, result in results.items():
        if result.failed:
            print(f"failed: {name}: {result.why}")
    passed, failed, skipped, expected = (sum(getattr(r, field) for r in results.values())
                                         for field in ("passed", "failed", "skipped", "expected"))
    if expected:
        print(f"{expected} expected: known non-passes of libiscsi's suite (tests/conformance/iscsi-test-cu/expected)")
    print(f"{passed} passed, {failed} failed, {skipped} skipped")
    return failed


def children_cpu():
    return os.times().children_user + os.times().children_system


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("patterns", nargs="*", metavar="JOB", help="only these jobs: a name, its first part (unit), or a pattern with *")
    parser.add_argument("--shard", action="append", choices=SHARDS, help="only this shard; may be repeated (default: all)")
    parser.add_argument("--tier", choices=TIERS, help="only this tier (default: all)")
    parser.add_argument("--build", default="build", help="the build directory; sanitizer builds are BUILD-asan and BUILD-tsan")
    parser.add_argument("--slots", type=int, default=SLOTS_PER_CORE * len(os.sched_getaffinity(0)), help="default: 4 for each core")
    parser.add_argument("--hang-seconds", type=float, default=HANG_SECONDS, help="stop a job after this time")
    parser.add_argument("--max-load", type=float, default=MAX_LOAD_PER_CORE * os.cpu_count(),
                        help="start no guests and no Ceph above this load average (default: 3 for each core)")
    parser.add_argument("--since", metavar="COMMIT", help="only the jobs that the changes since this commit can affect")
    parser.add_argument("--once", action="store_true", help="leave out the quick jobs, and those that san repeats with AddressSanitizer")
    parser.add_argument("--table", default=TOP / job_table.TABLE)
    parser.add_argument("--list", action="store_true", help="print the jobs and their commands")
    parser.add_argument("--list-shards", action="store_true", help="print the shards that these jobs need prepared")
    parser.add_argument("--inputs", action="store_true", help="print the files that these jobs depend on")
    parser.add_argument("--programs", action="store_true", help="print the test programs that the jobs' commands name")
    parser.add_argument("--budget", action="store_true", help="check the table's costs and paths; no output is a pass")
    parser.add_argument("--state-costs", metavar="FILE", help="write the CPU times in this output of a run into the table")
    parser.add_argument("--figures", action="store_true", help="run the jobs that report figures, one at a time, and print the figures")
    return parser.parse_args()


def choose(args):
    """Returns the selected jobs, and the number of others in their shards and tier."""
    table = read_jobs(args.table)
    shards = ["figures"] if args.figures else args.shard or (SHARDS + ("figures",) if args.list else SHARDS)
    jobs = select(table, shards, args.patterns, args.tier)
    if args.once:
        repeated = job_table.repeated_with_asan(table)
        jobs = [job for job in jobs if job not in repeated and "quick" not in job.shards]
    if args.since:
        jobs = job_inputs.affected(jobs, args.since, args.build)
    if args.since or args.tier:
        # A setup job with a subject serves only the jobs of that subject, and is selected with them.
        needed = {job.shards[0] for job in jobs if job.shards and "setup" not in job.flags}
        jobs = [job for job in select(table, shards, [])
                if job in jobs or ("setup" in job.flags and not job.subject and job.shards[0] in needed)]
    return jobs, len(set(select(table, shards, [], args.tier)) - set(jobs))


def run_figures(args, jobs):
    path = TOP / args.build / "figures.tsv"
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text("")
    runner = Runner(args, env={"HF_FIGURES": str(path)})
    runner.run(jobs, slots=0)
    print(figures.table(path.read_text()))
    return runner


def run_shards(args, jobs):
    space = shutil.disk_usage(tempfile.gettempdir())
    low_space = space.free < min(space.total // 5, 2**40)
    if low_space and any("quick" not in job.shards for job in jobs):
        print(f"{tempfile.gettempdir()} has less than 20 % free. Tests with thin LUNs will get warnings about space, and fail. "
              "Free some space, or set TMPDIR.", flush=True)
    runner = Runner(args)
    # One shard after the other: the cluster software in guests has time-outs that a busy compiler or sanitizer would exceed.
    for shard in args.shard or SHARDS:
        todo = [job for job in jobs if shard in job.shards and job.name not in runner.results]
        runner.run_shard(shard, [job for job in todo if "setup" not in job.flags], [job for job in todo if "setup" in job.flags])
    return runner


def perform(args):
    jobs, left_out = choose(args)
    logs = TOP / args.build / "check"
    if args.list:
        print("".join(f"{','.join(job.shards + job.flags):16} {job.name:36} {job.command}\n" for job in jobs), end="")
    elif args.list_shards:
        print(*dict.fromkeys(job.shards[0].replace("quick", "full") for job in jobs))
    elif args.inputs:
        tree = job_inputs.Tree(args.build)
        print(*sorted(set().union(*(paths for job in jobs for paths in tree.inputs(job)))), sep="\n")
    elif args.programs:
        print(*job_table.programs(jobs, args.build))
    elif args.budget:
        return "\n".join(job_table.budget_errors(jobs) + job_inputs.path_errors(jobs, args.build)) or 0
    elif args.state_costs:
        measured = {name: float(seconds) for name, seconds in MEASURED.findall(Path(args.state_costs).read_text(errors="replace"))}
        if not measured:
            raise ValueError(f"{args.state_costs}: expected lines like `ok JOB ... 1.2 s CPU`")
        job_table.state_costs(args.table, measured)
    elif logs.exists() and not os.access(logs, os.W_OK):
        return f"{logs} is not writable. If root has run the tests before, run `make clean` as root"
    else:
        return (run_figures if args.figures else run_shards)(args, jobs).finish(jobs, left_out)
    return 0


def main():
    args = parse_arguments()
    if sys.version_info < (3, 11):
        return f"{sys.executable} is too old: the tests need Python 3.11 or later"
    try:
        return perform(args)
    except (ValueError, OSError) as e:
        print(f"check.py: {e}", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
