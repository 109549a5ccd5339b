#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the jobs of tests/jobs.txt, several at a time, and adds up their results.

A job ends its output with "N passed, N failed, N skipped". One that ends without that line, or with an exit status other than 0, has
failed. No job is ever run again. If CI is set in the environment, a skipped test is a failure. Logs: BUILD/check/JOB.log.
"""
import argparse
import contextlib
import fnmatch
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
from dataclasses import dataclass
from pathlib import Path

import figures

TOP = Path(__file__).resolve().parent.parent
SHARDS = ("quick", "full", "lint", "san", "ceph", "rest", "kernels")
BUILDS = ("plain", "asan", "tsan")
FLAGS = ("figures", "online")
SLOTS_PER_CORE = 4
QUICK_CPU_SECONDS = 120  # `make check` has 5 minutes on two cores, and its build takes more than half of them
HANG_SECONDS = 1800  # for one job
KILL_SECONDS = 40  # from SIGTERM to SIGKILL: scenarios remove their guests meanwhile
COUNTS = re.compile(r"^(?:[\w -]+: )?(\d+) passed, (\d+) failed, (\d+) skipped$", re.M)
EXPECTED = re.compile(r"^(\d+) expected$", re.M)
CAUSE = re.compile(r"\bFAIL(ED)?\b|BROKEN|Sanitizer:|runtime error:|^[ |]+\d+\. .*:\d+ +- |^ *SKIP")


@dataclass(frozen=True)
class Job:
    name: str
    shards: tuple
    flags: tuple
    build: str
    slots: float  # infinite: the job runs alone
    command: str
    cost: float = 0  # CPU seconds, of a job of the shard quick


@dataclass
class Result:
    passed: int = 0
    failed: int = 0
    skipped: int = 0
    expected: int = 0
    why: str = ""  # of a failure


def read_jobs(table=TOP / "tests/jobs.txt"):
    """Returns the jobs in the table's order. Raises ValueError, with the line, if the table is wrong."""
    jobs = {}
    for number, line in enumerate(Path(table).read_text().splitlines(), 1):
        if not line.strip() or line.startswith("#"):
            continue
        try:
            for job in parse_line(line):
                jobs.setdefault(job.name, job)
        except ValueError as e:
            raise ValueError(f"{table}:{number}: {e}") from None
    return list(jobs.values())


def parse_line(line):
    fields = line.split(None, 4)
    if len(fields) != 5:
        raise ValueError("expected TAGS NAME BUILD SLOTS COMMAND")
    tags, name, build, slots, command = fields
    stated = re.search(r"(?<=quick)=([\d.]+)", tags)
    tags = tags.replace(stated[0], ",full") if stated else tags
    for word, known in [(tag, SHARDS + FLAGS) for tag in tags.split(",")] + [(build, BUILDS)]:
        if word not in known:
            raise ValueError(f"{word}: expected one of {', '.join(known)}")
    shards = tuple(tag for tag in tags.split(",") if tag in SHARDS)
    flags = tuple(tag for tag in tags.split(",") if tag in FLAGS)
    if not shards and "figures" not in flags:
        raise ValueError("the job is in no shard")
    listed = re.fullmatch(r"(.*)\{(.*)\}(.*)", name)
    names = {name: command}
    if listed:
        words = [word for pattern in listed[2].split(",") for word in expand(pattern)]
        names = {listed[1] + word + listed[3]: command.replace("{}", word) for word in words}
    slots, cost = float("inf") if slots == "all" else int(slots), float(stated[1]) if stated else 0
    return [Job(n, shards, flags, build, slots, c, cost) for n, c in names.items()]


def budget_errors(jobs):
    """Returns the reasons why these jobs would make `make check` too slow, or dependent on the network."""
    quick = [job for job in jobs if "quick" in job.shards]
    errors = [f"{job.name}: expected quick=SECONDS" for job in quick if not job.cost]
    errors += [f"{job.name}: it downloads or needs a sanitizer" for job in quick if "online" in job.flags or job.build != "plain"]
    cost = sum(job.cost for job in quick)
    if cost > QUICK_CPU_SECONDS:
        errors.append(f"the jobs of quick cost {cost:.0f} s, expected at most {QUICK_CPU_SECONDS}: move some to the shard full")
    return errors


def programs(jobs, build):
    """Returns the files of the build that the jobs' commands name."""
    return list(dict.fromkeys(build + path for job in jobs for path in re.findall(r"\$B(/[\w/.-]+)", job.command)))


def expand(pattern):
    """Returns the word itself or, for a path with one *, what the * stands for in the source tree."""
    if "*" not in pattern:
        return [pattern]
    before, after = pattern.split("*")
    paths = sorted(str(path.relative_to(TOP)) for path in TOP.glob(pattern))
    if not paths:
        raise ValueError(f"no file matches {pattern}")
    return [path[len(before):len(path) - len(after)] for path in paths]


@functools.cache
def can_isolate():
    return subprocess.run("unshare --net ip link set lo up", shell=True, capture_output=True).returncode == 0


def environment(job, build):
    directory = build if job.build == "plain" else f"{build}-{job.build}"
    env = {
        "HOLDFASTD": str(TOP / directory / "holdfastd"),
        "ASAN_OPTIONS": "detect_leaks=1",
        "UBSAN_OPTIONS": "print_stacktrace=1",
        "TSAN_OPTIONS": f"suppressions={TOP}/tests/tsan/suppressions halt_on_error=0 exitcode=66",
        "PR_SEED": "3355513987",
        "WIRE_SLOW": "1" if job.build == "plain" else "5",
    }
    env.update(os.environ, B=directory, HF_BUILD=directory)
    # Jobs that call make must not take the options and variables of the make that runs this.
    for name in ("MAKEFLAGS", "MFLAGS", "MAKELEVEL", "ONLY"):
        env.pop(name, None)
    # Tests start python3 often, and that of a version manager starts ten times slower and lacks the distribution's modules.
    if os.path.exists("/usr/bin/python3"):
        env["PATH"] = "/usr/bin:" + env["PATH"]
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
        self.log.unlink(missing_ok=True)  # it may be from a run as root
        self.began = time.monotonic()
        self.stopped = None  # when it got SIGTERM
        self.process = start(job, build, self.log, env)

    def stop(self):
        if self.stopped is None:
            self.stopped = time.monotonic()
            signal_group(self.process, signal.SIGTERM)
        elif time.monotonic() > self.stopped + KILL_SECONDS:
            signal_group(self.process, signal.SIGKILL)

    def poll(self):
        """Returns None while the job runs. Then prints its line and returns its Result."""
        pid, status, usage = os.wait4(self.process.pid, os.WNOHANG)
        if not pid:
            return None
        self.process.returncode = os.waitstatus_to_exitcode(status)
        kill_leftovers(self.process, self.stopped is not None)
        lines = self.log.read_text(errors="replace").splitlines()
        result = judge("\n".join(lines), self.process.returncode, bool(os.environ.get("CI")))
        seconds = time.monotonic() - self.began
        if self.stopped is not None:
            result.failed, result.why = max(result.failed, 1), f"stopped after {seconds:.0f} s"
        print(f"{'FAILED' if result.failed else 'ok':6} {self.job.name:36} {result.passed:5} passed {seconds:6.1f} s "
              f"{usage.ru_utime + usage.ru_stime:6.1f} s CPU  {result.why}".rstrip())
        shown = lines[-60:] if result.failed else [line for line in lines if re.match(" *SKIP", line)]
        print("".join(f"    | {line[:400]}\n" for line in shown), end="", flush=True)
        if result.failed:
            causes = [f"\n    | {line.lstrip(' |')[:400]}" for line in lines if CAUSE.search(line)]
            result.why += f" (log: {os.path.relpath(self.log, TOP)})" + "".join(causes[:12])
        return result


def run(jobs, build, slots, hang_seconds, env=None):
    """Starts the jobs in their order whenever enough slots are free. Returns {name: Result}. A signal stops all jobs and exits."""
    waiting, running, results, signals = list(jobs), [], {}, []
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda got, _: signals.append(got))
    while running or (waiting and not signals):
        while waiting and not signals and (not running or sum(r.job.slots for r in running) + waiting[0].slots <= slots):
            running.append(Running(waiting.pop(0), build, env))
        time.sleep(0.02)
        for r in list(running):
            if signals or time.monotonic() > r.began + hang_seconds:
                r.stop()
            result = r.poll()
            if result:
                results[r.job.name] = result
                running.remove(r)
    if signals:
        sys.exit(f"interrupted; {len(waiting)} jobs were not started")
    return results


def select(jobs, shards, patterns):
    """Returns the jobs of these shards (or flags), shard by shard and each once. Raises ValueError if a pattern matches none."""
    chosen = list(dict.fromkeys(job for shard in shards for job in jobs if shard in job.shards + job.flags))

    def matches(job, pattern):
        return fnmatch.fnmatchcase(job.name, pattern) or job.name.startswith(pattern + "/")

    for pattern in patterns:
        if not any(matches(job, pattern) for job in chosen):
            others = (f"it is in `make check-{job.shards[0]}`" for job in jobs if job.shards and matches(job, pattern))
            raise ValueError(f"no job of {', '.join(shards)} matches {pattern}; {next(others, 'tests/check.py --list names all jobs')}")
    return [job for job in chosen if not patterns or any(matches(job, pattern) for pattern in patterns)]


def summary(results):
    for name, result in results.items():
        if result.failed:
            print(f"failed: {name}: {result.why}")
    passed, failed, skipped, expected = (sum(getattr(r, field) for r in results.values())
                                         for field in ("passed", "failed", "skipped", "expected"))
    if expected:
        print(f"{expected} expected: known non-passes of libiscsi's suite (tests/conformance/iscsi-test-cu/expected)")
    print(f"{passed} passed, {failed} failed, {skipped} skipped")
    return 1 if failed or not results else 0


def children_cpu():
    return os.times().children_user + os.times().children_system


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("patterns", nargs="*", metavar="JOB", help="only these jobs: a name, its first part (unit), or a pattern with *")
    parser.add_argument("--shard", action="append", choices=SHARDS, help="only this shard; may be repeated (default: all)")
    parser.add_argument("--build", default="build", help="the build directory; sanitizer builds are BUILD-asan and BUILD-tsan")
    parser.add_argument("--slots", type=int, default=SLOTS_PER_CORE * len(os.sched_getaffinity(0)), help="default: 4 for each core")
    parser.add_argument("--hang-seconds", type=float, default=HANG_SECONDS, help="stop a job after this time")
    parser.add_argument("--table", default=TOP / "tests/jobs.txt")
    parser.add_argument("--list", action="store_true", help="print the jobs and their commands")
    parser.add_argument("--programs", action="store_true", help="print the test programs that the jobs' commands name")
    parser.add_argument("--budget", action="store_true", help="check the stated costs of the shard quick; no output is a pass")
    parser.add_argument("--figures", action="store_true", help="run the jobs that report figures, one at a time, and print the figures")
    args = parser.parse_args()
    if sys.version_info < (3, 11):
        return f"{sys.executable} is too old: the tests need Python 3.11 or later"
    try:
        everything = SHARDS + ("figures",) if args.list else SHARDS
        jobs = select(read_jobs(args.table), ["figures"] if args.figures else args.shard or everything, args.patterns)
    except ValueError as e:
        parser.exit(2, f"{parser.prog}: {e}\n")
    if args.list:
        print("".join(f"{','.join(job.shards + job.flags):16} {job.name:36} {job.command}\n" for job in jobs), end="")
        return 0
    if args.programs:
        print(*programs(jobs, args.build))
        return 0
    if args.budget:
        return "\n".join(budget_errors(jobs)) or 0
    logs = TOP / args.build / "check"
    if logs.exists() and not os.access(logs, os.W_OK):
        return f"{logs} is not writable. If root has run the tests before, run `make clean` as root"
    if args.figures:
        path = TOP / args.build / "figures.tsv"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("")
        results = run(jobs, args.build, 0, args.hang_seconds, {"HF_FIGURES": str(path)})
        print(figures.table(path.read_text()))
        return summary(results)
    space = shutil.disk_usage(tempfile.gettempdir())
    if space.free < min(space.total // 5, 2**40) and any("quick" not in job.shards for job in jobs):
        print(f"{tempfile.gettempdir()} has less than 20 % free. Tests with thin LUNs will get warnings about space, and fail. "
              "Free some space, or set TMPDIR.", flush=True)
    # One shard after the other: the cluster software in guests has time-outs that a busy compiler or sanitizer would exceed.
    results = {}
    for shard in args.shard or SHARDS:
        todo = [job for job in jobs if shard in job.shards and job.name not in results]
        began, cpu = time.monotonic(), children_cpu()
        results |= run(todo, args.build, args.slots, args.hang_seconds)
        if todo:
            stated = f" (stated: {sum(job.cost for job in todo):.0f} s)" if shard == "quick" else ""
            print(f"shard {shard}: {len(todo)} jobs in {time.monotonic() - began:.0f} s, {children_cpu() - cpu:.0f} s CPU{stated}",
                  flush=True)
    return summary(results)


if __name__ == "__main__":
    sys.exit(main())
