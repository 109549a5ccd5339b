#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Tests of --since, of interrupted runs and of the load limit, each in a small git repository with a copy of the runner."""
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from job_table import TOP
from test_check import main

# A job notes its name, and then runs ../NAME.do, which is no input.
JOB = """echo $1 >> ../ran
[ ! -e ../$1.do ] || . ../$1.do
echo "2 passed, 0 failed, ${skips:-0} skipped"
"""
TABLE = """full=1 {a,b} plain 1 sh tests/job.sh {}
rest=1 narrow plain 1 sh tests/job.sh narrow tests/own.sh
only narrow conf
rest=1 rare plain 1 sh tests/job.sh rare tests/own.sh
subject rare conf/x
reads b docs/b.md
"""
GUESTS = """kernels=1,setup {cache,zfs} plain all sh tests/job.sh {}
kernels=1 {guest,stores,pair} plain 1 sh tests/job.sh {}
reads guest README.md
subject {zfs,stores} conf/y
subject pair main.c
"""
FILES = {"tests/job.sh": JOB, "tests/jobs.txt": TABLE, "tests/own.sh": '. "$DIR/lib.sh"\n# see README.md\nguide own x\n',
         "tests/lib.sh": "guide lib x\n", "main.c": "", "conf/x": "", "conf/y": "", "README.md": "", "docs/b.md": "", "docs/own.md": "",
         "docs/lib.md": "", ".gitignore": "__pycache__\n"}
PROLOGUE = """import os, sys, time
sys.path.insert(0, 'tests')
import check
os.environ['RUNNER'] = str(os.getpid())
"""
ALL = "a b narrow rare"
CHANGES = [
    ("touch main.c", ""), ("echo >> README.md", ""), ("echo '# note' >> tests/jobs.txt", ""), ("sed -i s/=1/=2/ tests/jobs.txt", ""),
    ("touch nohup.out all.log conf/.x.swp conf/x~ 'conf/#x#'", ""),
    ("echo >> main.c", "a b"), ("chmod +x main.c", "a b"), ("touch 'new file.c'", "a b"), ("echo >> docs/b.md", "b"),
    ("echo >> docs/own.md", "narrow rare"), ("echo >> docs/lib.md", "narrow"),
    ("echo >> tests/lib.sh", "a b narrow"), ("echo >> tests/own.sh", ALL),
    ("echo >> conf/x", ALL), ("git mv conf/x x", ALL), ("rm conf/y", "a b narrow"),
    ("sed -i 's/own.sh/& more/' tests/jobs.txt", "narrow rare"), ("sed -i 's/rest=2/&,online/' tests/jobs.txt", "narrow rare"),
    ("echo >> tests/check.py", "a b narrow"),
]


class Repository(unittest.TestCase):
    def setUp(self):
        self.dir = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.top = self.dir / "tree"
        for name, text in FILES.items():
            (self.top / name).parent.mkdir(parents=True, exist_ok=True)
            (self.top / name).write_text(text)
        for path in TOP.glob("tests/*.py"):
            shutil.copy(path, self.top / "tests")
        self.shell("git init -q")
        self.commit()

    def shell(self, command):
        subprocess.run(command, shell=True, cwd=self.top, check=True)

    def commit(self):
        self.shell("git add -A ':!build' && git -c user.name=test -c user.email=test@example.com commit -qm change --allow-empty")

    def does(self, job, command):
        (self.dir / f"{job}.do").write_text(command)

    def check(self, *args, status=0, patch="", **env):
        """Returns the names of the jobs that ran."""
        (self.dir / "ran").write_text("")
        program = f"{PROLOGUE}\n{patch}\nsys.exit(check.main())"
        done = subprocess.run([sys.executable, "-c", program, "--slots", "1", "--max-load", "1e6", *args], cwd=self.top,
                              env=os.environ | {"CI": ""} | env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.assertEqual(done.returncode, status, done.stdout)
        self.out = done.stdout.splitlines()
        return " ".join((self.dir / "ran").read_text().split())


class Since(Repository):
    def test_a_change_selects_the_jobs_that_it_affects(self):
        for change, jobs in CHANGES:
            self.shell(change)
            self.assertEqual(self.check("--since", "HEAD"), jobs, change)
            self.commit()
        self.assertEqual(self.check("--since", "HEAD~2"), ALL)

    def test_within_a_tier(self):
        for change, jobs, last in [("echo >> main.c", "", "partial: 1 jobs of all shards in the tier change: 0 ran, 1 not selected"),
                                   ("echo >> conf/x", "rare", "complete: 1 jobs of all shards in the tier change: 1 ran")]:
            self.shell(change)
            self.assertEqual((self.check("--since", "HEAD", "--tier", "change"), self.out[-1]), (jobs, last))

    def test_mistakes(self):
        self.assertEqual(self.check("--since", "yesterday", status=2), "")
        self.assertIn("expected a commit", self.out[-1])
        self.shell("git mv conf etc")
        self.check("--budget", status=1)
        self.assertEqual(self.out, ["narrow: no file matches its input conf", "rare: no file matches its input conf/x"])


class Runs(Repository):
    def test_an_interrupted_run_is_incomplete(self):
        self.does("b", "kill $RUNNER; sleep 600")
        self.assertEqual(self.check(status=1), "a b")
        self.assertEqual(self.out[-1], "INCOMPLETE: 4 jobs of all shards: 1 ran, 3 not run")

    def test_a_tier_with_a_skip_is_not_complete(self):
        self.does("narrow", "skips=1")
        for ci, status, verdict in [("", 0, "partial"), ("true", 1, "FAILED")]:
            self.check("--tier", "release", CI=ci, status=status)
            self.assertEqual(self.out[-1].split(":")[0], verdict)

    def test_two_runs_at_once_judge_their_own_output(self):
        self.does("a", f"echo 'exit 1' > ../a.do; {sys.executable} tests/check.py a")
        self.assertEqual(self.check("a"), "a a")

    def test_a_suspended_runner_finds_no_hang(self):
        self.check("a", "--hang-seconds", "0", patch="time.sleep = lambda _: os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOWAIT)")

    def test_an_interruption_hides_no_hang(self):
        self.does("a", "sleep 600")
        self.check("a", "--hang-seconds", "0", status=1,
                   patch="stop = check.Running.stop; check.Running.stop = lambda job: (stop(job), os.kill(os.getpid(), 2))")
        self.assertTrue(any(line.startswith("failed: a: stopped after") for line in self.out), self.out)

    def test_an_error_of_the_runner_ends_its_jobs(self):
        self.does("a", "until [ -e ../ready ]; do sleep 0.01; done")
        self.does("b", "exec 9> ../lock; flock 9; touch ../ready; sleep 600")
        self.check("--slots", "2", status=2, patch="check.judge = lambda *args, **options: open('/')")
        self.shell("flock --timeout 120 ../lock true")

    def test_jobs_do_not_inherit_the_options_of_make(self):
        self.does("a", "! env | grep =inherited || exit")
        self.check("a", **dict.fromkeys(("MAKEFLAGS", "ONLY", "SINCE", "TIER", "ONCE", "OPTIMISED"), "inherited"))


class Guests(Repository):
    def setUp(self):
        super().setUp()
        (self.top / "tests/jobs.txt").write_text(TABLE + GUESTS)
        self.commit()

    def test_no_scenario_runs_after_a_failed_download(self):
        self.does("cache", "exit 1")
        self.assertEqual(self.check(status=1), ALL + " cache zfs")

    def test_an_affected_scenario_gets_its_cache(self):
        self.shell("echo >> README.md")
        self.assertEqual(self.check("--since", "HEAD"), "cache guest")
        self.check("--since", "HEAD", "--list-shards")
        self.assertEqual(self.out, ["kernels"])

    def test_a_cache_with_a_subject_is_filled_only_for_that_subject(self):
        self.assertEqual(self.check("--tier", "release"), "narrow cache guest")
        for path, jobs in [("main.c", "cache pair"), ("conf/y", "cache zfs stores")]:
            self.shell(f"echo >> {path}")
            self.assertEqual(self.check("--tier", "change", "--since", "HEAD"), jobs)
            self.commit()

    def test_none_joins_another_under_a_high_load(self):
        self.shell("echo 'kernels=1 second plain 1 sh tests/job.sh second' >> tests/jobs.txt")
        rising = ("os.getloadavg = lambda: [2e6 * os.path.exists('build/check/guest.log')]\n"
                  "check.Runner.wait_for_load = lambda self, limit: os.getloadavg()[0] <= limit")
        self.assertEqual(self.check("guest", "second", "--slots", "2", patch=rising, status=1), "guest")

    def test_they_wait_for_a_lower_load(self):
        high = "os.getloadavg = lambda: [2e6]"
        self.assertEqual(self.check("a", patch=high), "a")
        self.assertEqual(self.check("guest", "--hang-seconds", "0.1", patch=high, status=1), "")
        self.assertIn("1 not run", self.out[-1])
        self.assertEqual(self.check("guest", patch="loads = iter([2e6] * 4); os.getloadavg = lambda: [next(loads, 0)]"), "guest")
        self.assertTrue(any(line.startswith("waiting until the load") for line in self.out))


if __name__ == "__main__":
    main()
