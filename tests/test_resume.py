#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Tests of the runner's records, of --since and of its load limit, each in a small git repository with a copy of the runner."""
import os
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

from job_table import TOP
from test_check import main

# A job notes its name, and then runs ../NAME.do, which is no input.
JOB = """echo $1 >> ../ran
[ ! -e ../$1.do ] || . ../$1.do
echo "2 passed, 0 failed, ${skips:-0} skipped" ${ROUNDS:+}
"""
TABLE = """full=1 {a,b} plain 1 sh tests/job.sh {}
rest=1 narrow plain 1 sh tests/job.sh narrow tests/own.sh
only narrow conf
reads b docs/b.md
"""
GUESTS = "kernels=1,setup cache plain all sh tests/job.sh cache\nkernels=1 guest plain 1 sh tests/job.sh guest\nreads guest README.md\n"
FILES = {"tests/job.sh": JOB, "tests/jobs.txt": TABLE, "tests/own.sh": '. "$DIR/lib.sh"\n# see README.md\n',
         "tests/lib.sh": "guide own x\n", "main.c": "", "conf/x": "", "conf/y": "", "README.md": "", "docs/b.md": "", "docs/own.md": "",
         ".gitignore": "__pycache__\n", ".ci/packages": "build: gcc\nrest: fio\ndeb: debhelper\n"}
PROLOGUE = """import os, shutil, sys, time, types
sys.path.insert(0, 'tests')
import check
os.environ['RUNNER'] = str(os.getpid())
space = types.SimpleNamespace(total=100, free=50)
shutil.disk_usage = lambda path: space
"""
ALL = "a b narrow"
CHANGES = [
    ("touch main.c", ""), ("echo >> README.md", ""), ("echo '# note' >> tests/jobs.txt", ""), ("sed -i s/=1/=2/ tests/jobs.txt", ""),
    ("echo >> main.c", "a b"), ("chmod +x main.c", "a b"), ("touch 'new file.c'", "a b"), ("echo >> docs/b.md", "b"),
    ("echo >> docs/own.md", "narrow"), ("echo >> tests/lib.sh", ALL), ("echo >> conf/x", ALL), ("git mv conf/x x", ALL),
    ("rm conf/y", ALL), ("sed -i 's/own.sh/& more/' tests/jobs.txt", "narrow"), ("echo >> tests/check.py", ALL),
    ("sed -i 's/rest=2/&,online/' tests/jobs.txt", "narrow"),
]


class Repository(unittest.TestCase):
    def setUp(self):
        self.dir = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.top, self.records = self.dir / "tree", self.dir / "records"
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

    def resume(self, *args, **options):
        return self.check("--records", self.records, "--built", str(time.time_ns()), *args, **options)


class Records(Repository):
    def test_an_interrupted_run_continues_in_another_clone(self):
        self.does("b", "kill $RUNNER; sleep 600")
        self.assertEqual(self.resume(status=1), "a b")
        self.assertEqual(self.out[-1], "INCOMPLETE: 3 jobs of all shards: 1 ran, 0 reused, 2 not run")
        self.does("b", "")
        self.shell("git clone -q . ../clone")
        self.top = self.dir / "clone"
        self.assertEqual(self.resume(), "b narrow")
        self.assertEqual(self.out[-2:], ["6 passed, 0 failed, 0 skipped", "complete: 3 jobs of all shards: 2 ran, 1 reused"])

    def test_parts_add_up(self):
        self.resume("a")
        self.assertEqual(self.out[-1], "partial: 3 jobs of all shards: 1 ran, 0 reused, 2 not selected")
        self.resume("--shard", "rest")
        self.assertEqual(self.out[-1], "complete: 1 jobs of rest: 1 ran, 0 reused")
        self.assertEqual(self.resume(), "b")
        self.assertEqual(self.check(), ALL)

    def test_a_change_reruns_the_jobs_that_it_affects(self):
        self.resume()
        for change, jobs in CHANGES:
            self.shell(change)
            self.assertEqual((self.resume(), self.check("--since", "HEAD")), (jobs, jobs), change)
            self.commit()
        self.assertEqual(self.check("--since", "HEAD~2"), ALL)

    def test_flags_and_environment_count(self):
        self.resume()
        for options, jobs in [({"HF_STRIDE": "7"}, ALL), ({"ROUNDS": "1"}, ALL), ({"SSH_TTY": "x", "TERM": "x"}, ""),
                              ({"patch": "os.geteuid = lambda: 4711"}, ALL), ({"patch": "space.free = 19"}, ALL),
                              ({"patch": "u = os.uname(); os.uname = lambda: os.uname_result((*u[:2], '1.0', *u[3:]))"}, ALL)]:
            self.assertEqual(self.resume(**options), jobs, options)
        self.shell("mkdir -p build-asan/flags/1")
        self.assertEqual(self.resume(), "")
        self.shell("mkdir -p build/flags/1")
        self.assertEqual(self.resume(), ALL)

    def test_only_the_packages_of_its_shard_count(self):
        for package, jobs in [("none", ALL), ("fio", "narrow"), ("debhelper", "narrow"), ("gcc", ALL)]:
            self.shell(f"printf '#!/bin/sh\\necho $* | sed s/{package}/newer/' > ../dpkg-query; chmod +x ../dpkg-query")
            self.assertEqual(self.resume(PATH=f"{self.dir}:{os.environ['PATH']}"), jobs)

    def test_no_pass_hides_a_failure(self):
        self.resume()
        self.does("a", "echo the cause; exit 1")
        self.assertEqual(self.resume("--rerun", status=1), ALL)
        self.does("a", "")
        for args, jobs in [((), ""), (("--rerun",), ALL), ((), "")]:
            self.assertEqual(self.resume(*args, status=1), jobs)
            self.assertIn("failed: a: it has failed with the same inputs", self.out[-3])
            self.assertTrue(self.out[-1].startswith("FAILED: "))
        self.assertEqual([path.read_text() for path in self.records.glob("*.log")], ["the cause\n"])
        self.shell("echo >> main.c")
        self.assertEqual(self.resume(), "a b")

    def test_a_hang_is_a_recorded_failure(self):
        self.does("a", "sleep 600")
        self.resume("a", "--hang-seconds", "0.2", status=1)
        self.does("a", "")
        self.assertEqual(self.resume("a", status=1), "")

    def test_a_damaged_record_is_no_pass(self):
        self.does("a", "exit 1")
        self.resume(status=1)
        for text in "", "{}", "[1]":
            for path in self.records.iterdir():
                path.write_text(text)
            self.assertEqual(self.resume(status=1), "b narrow")

    def test_a_skip_is_not_recorded(self):
        for ci, status, verdict in [("", 0, "partial"), ("true", 1, "FAILED")]:
            self.does("a", "skips=1")
            self.resume(CI=ci, status=status)
            self.assertEqual(self.out[-1].split(":")[0], verdict)
            self.does("a", "")
            self.assertEqual(self.resume(CI=ci), "a")

    def test_an_edit_during_the_run_even_if_undone(self):
        self.does("b", "echo >> main.c; : > main.c")
        self.resume(status=1)
        self.assertEqual(self.out[-1], "INCOMPLETE: 3 jobs of all shards: 3 ran, 0 reused, 1 outdated by edits during the run")
        self.does("b", "touch new.c")
        self.assertEqual(self.resume(status=1), "b")
        self.assertIn("2 outdated", self.out[-1])

    def test_no_failure_is_recorded_after_a_change_during_the_run(self):
        self.shell("mkdir -p build/flags/1")
        for change, path in [("rm main.c", "main.c"), ("echo >> main.c; touch -d yesterday main.c", "main.c"), ("rm -r build", "build")]:
            self.does("a", f"until [ -e build/check/a.log ]; do sleep 0.01; done; {change}; exit 1")
            self.resume("a", status=1)
            self.assertEqual(list(self.records.iterdir()), [])
            self.assertIn(f"a is not recorded: '{path}' has changed since the build began", self.out)
            self.shell("git checkout -q main.c; rm -rf build/check")

    def test_the_output_of_the_run_is_no_input(self):
        self.does("a", "touch nohup.out all.log conf/.x.swp conf/x~ 'conf/#x#'")
        self.resume()
        self.assertEqual(self.resume(), "")

    def test_the_lint_runs_again_after_git_add(self):
        self.shell("echo 'lint=1 lint plain 1 sh tests/job.sh lint' >> tests/jobs.txt; touch new.c")
        self.resume()
        self.shell("git add new.c")
        self.assertEqual(self.resume(), "lint")

    def test_a_program_from_elsewhere_counts(self):
        for change, jobs in [("echo >", "a"), ("touch", ""), ("echo >>", "a")]:
            self.shell(f"{change} ../daemon; chmod +x ../daemon")
            self.assertEqual(self.resume("a", HOLDFASTD="../daemon"), jobs)
        self.assertIn("HOLDFASTD", self.out[-3])

    def test_two_runs_at_once_judge_their_own_output(self):
        self.does("a", f"echo 'exit 1' > ../a.do; {sys.executable} tests/check.py a")
        self.assertEqual(self.resume("a"), "a a")

    def test_a_suspended_runner_finds_no_hang(self):
        self.resume("a", "--hang-seconds", "0", patch="time.sleep = lambda _: os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOWAIT)")

    def test_an_interruption_hides_no_hang(self):
        self.does("a", "sleep 600")
        self.resume("a", "--hang-seconds", "0", status=1,
                    patch="stop = check.Running.stop; check.Running.stop = lambda job: (stop(job), os.kill(os.getpid(), 2))")
        self.assertEqual(len(list(self.records.glob("*.failed"))), 1)

    def test_an_error_of_the_runner_ends_its_jobs(self):
        self.does("a", "until [ -e ../ready ]; do sleep 0.01; done; rm -r ../records")
        self.does("b", "exec 9> ../lock; flock 9; touch ../ready; sleep 600")
        self.resume("--slots", "2", status=2)
        self.shell("flock --timeout 120 ../lock true")

    def test_jobs_do_not_inherit_the_options_of_make(self):
        names = "MAKEFLAGS", "ONLY", "SINCE", "RECORDS", "RERUN", "ONCE"
        self.does("a", "! env | grep =inherited || exit")
        self.check("a", **dict.fromkeys(names, "inherited"))

    def test_an_edit_during_the_build(self):
        self.resume("--built", "1", status=1)
        self.assertEqual(self.resume(), ALL)

    def test_only_unused_records_expire(self):
        self.resume()
        self.shell("touch -d '29 days ago' ../records/* ../records/notes.log")
        self.resume("a")
        self.assertEqual(self.resume(patch="import job_records; job_records.KEEP_SECONDS -= 2 * 86400"), "b narrow")
        self.assertTrue((self.records / "notes.log").exists())

    def test_mistakes(self):
        for args, error in [(("--since", "yesterday"), "expected a commit"), (("--records", "../r"), "needs a current build"),
                            (("--built", "1", "--records", "r"), "outside the source tree"),
                            (("--built", "1", "--records", "../ran"), "File exists")]:
            self.assertEqual(self.check(*args, status=2), "")
            self.assertIn(error, self.out[-1])
        self.shell("git mv conf etc")
        self.check("--budget", status=1)
        self.assertEqual(self.out, ["narrow: no file matches its input conf"])


class Guests(Repository):
    def setUp(self):
        super().setUp()
        (self.top / "tests/jobs.txt").write_text(TABLE + GUESTS)
        self.commit()

    def test_a_failed_download_leaves_no_record(self):
        self.does("cache", "exit 1")
        self.assertEqual(self.resume(status=1), ALL + " cache")
        self.does("cache", "")
        self.assertEqual(self.resume(), "cache guest")
        self.assertEqual(self.resume(), "cache")

    def test_an_affected_scenario_gets_its_cache(self):
        self.shell("echo >> README.md")
        self.assertEqual(self.check("--since", "HEAD"), "cache guest")
        self.check("--since", "HEAD", "--list-shards")
        self.assertEqual(self.out, ["kernels"])

    def test_a_selected_scenario_gets_its_cache(self):
        self.assertEqual(self.resume("guest"), "cache guest")

    def test_none_joins_another_under_a_high_load(self):
        self.shell("echo 'kernels=1 second plain 1 sh tests/job.sh second' >> tests/jobs.txt")
        rising = ("os.getloadavg = lambda: [2e6 * os.path.exists('build/check/guest.log')]\n"
                  "check.Runner.wait_for_load = lambda self, limit: os.getloadavg()[0] <= limit")
        self.assertEqual(self.check("guest", "second", "--slots", "2", patch=rising, status=1), "guest")

    def test_they_wait_for_a_lower_load(self):
        high = "os.getloadavg = lambda: [2e6]"
        self.assertEqual(self.resume("a", patch=high), "a")
        self.assertEqual(self.check("guest", "--hang-seconds", "0.1", patch=high, status=1), "")
        self.assertIn("1 not run", self.out[-1])
        self.assertEqual(self.check("guest", patch="loads = iter([2e6] * 4); os.getloadavg = lambda: [next(loads, 0)]"), "guest")
        self.assertTrue(any(line.startswith("waiting until the load") for line in self.out))


if __name__ == "__main__":
    main()
