#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Tests of `make refusals`: what counts as a refusal, and whole runs on a small project."""

import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import sites
from test_mutate import HERE, JOB, MAKEFILE

PROGRAM = """int atoi(const char *), puts(const char *), raise(int);
static int refuse(const char *why) { return puts(why) >= 0; }
int main(int argc, char **argv)
{
    const int n = atoi(argv[1]);
    if (n > 9 && refuse("large")) raise(9);
    return n < 0 ? refuse("negative") : 0;
}
"""
NEGATIVE = 'target/program.c main(): call: refuse("negative")'
JOBS = {"small": "$B/program 5", "killed": "! $B/program 50", "sweep": "! $B/program -1"}


def refusals(files, others=()):
    return [site.name.replace("(): call", "") for site in sites.reports(files, others) if sites.is_refusal(site)]


class Sites(unittest.TestCase):
    def test_a_new_reporter_counts_without_being_listed(self):
        files = {"a.h": "#define object(...) g(__VA_ARGS__)\nvoid complain(char *fmt, ...);",
                 "a.c": "static void reject_it(void) {} void failover(void) {} void f(void) { reject_it(); s->reject_it(); failover(); }",
                 "b.c": "void g(void) { reject_it(); h(complain(1)); object(2); /* object(3); */ }"}
        self.assertEqual(refusals(files), ["a.c f: reject_it()", "b.c g: complain(1)", "b.c g: object(2)"])
        self.assertEqual(refusals(files, ["a.h .*"]), ["a.c f: reject_it()"])
        self.assertRaisesRegex(ValueError, "matches b.c complain", refusals, files, ["b.c complain"])

    def test_failures_do_not_count(self):
        code = 'void fail(int e) {} void f(void) { fail(-EINVAL); fail(-ENOMEM); fail(strerror(e)); fail("out of memory"); }'
        self.assertEqual(refusals({"a.c": code}), ["a.c f: fail(-EINVAL)"])
        code = 'void fail(int e) {} void f(void) { fail(TXN_FAILED); fail("timeout", 1); fail("refused", errno); }'
        self.assertEqual(refusals({"a.c": code}), ['a.c f: fail("refused", errno)'])

    def test_a_message_without_a_reporter_counts(self):
        code = 'void f(void) { snprintf(d->why, 9, "too big"); snprintf(path, 9, "a name"); }'
        self.assertEqual(refusals({"a.c": code}), ['a.c f: snprintf(d->why, 9, "too big")'])

    def test_names_do_not_depend_on_the_format(self):
        code = 'void fail(int e) {} void f(void) { fail(1, "a b"); fail(\n\t1,\n\t"a "\n\t"b"); }'
        self.assertEqual(refusals({"a.c": code}), ['a.c f: fail(1, "a b")', 'a.c f: fail(1, "a b") #2'])


class Runs(unittest.TestCase):
    def setUp(self):
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in ("target", "tests/mutate"):
            (self.top / folder).mkdir(parents=True)
        for file in [*HERE.parent.glob("*.py"), *HERE.glob("switch.*")]:
            shutil.copy(file, self.top / "tests" / file.relative_to(HERE.parent))
        (self.top / "Makefile").write_text(MAKEFILE.replace("src/", "target/"))
        (self.top / "target/program.c").write_text(PROGRAM)
        (self.top / "tests/mutate/scope.txt").write_text("without sweep\n")

    def expect(self, status, text, *options, jobs=JOBS, listed=""):
        (self.top / "tests/jobs.txt").write_text("".join(JOB.format(*job) for job in jobs.items()))
        (self.top / "tests/mutate/untested.txt").write_text(listed)
        done = subprocess.run([sys.executable, "-B", HERE / "refusals.py", "--top", self.top, "--targets", "all", *options],
                              cwd=self.top, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        self.assertIn(text, done.stdout)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def test_a_refusal_needs_a_job_or_a_reason(self):
        self.expect(1, 'never run: target/program.c:7 main(): call: refuse("negative")\n2 refusals: 1 run, 0 listed, 1 never run\nFAILED')
        entry, large = f"{NEGATIVE}\n\tJob sweep: it is slow.\n", NEGATIVE.replace("negative", "large")
        for status, text, listed in [(0, "1 run, 1 listed, 0 never run\ncomplete", entry),
                                     (1, f"listed, but killed runs it: {large}", f"{large}\n{entry}"),
                                     (0, "0 run, 2 listed", f"{entry}{large}\n\tRace: with a signal.\n"),
                                     (1, "listed, but not in the source: gone", f"gone\n{entry}"),
                                     (1, "listed, but small is unknown or does not run it", entry.replace("sweep", "small")),
                                     (2, f"no reason for {large}", f"{large}\n\n{entry}")]:
            self.assertNotIn("building", self.expect(status, text, listed=listed))
        self.expect(2, "sweep is not measured", "--jobs", "sweep")

    def test_logs_and_files_of_editors_do_not_start_a_new_run(self):
        self.expect(1, "building for 2 jobs")
        for name in "nohup.out", "refusals.log", "target/.program.c.swp":
            (self.top / name).touch()
        self.assertNotIn("building", self.expect(1, "2 measured on this tree"))
        (self.top / "tests/fixture.log").touch()
        self.expect(1, "building for 2 jobs")

    def test_failures_are_only_listed(self):
        (self.top / "target/program.c").write_text(PROGRAM.replace("negative", "out of memory").replace("large", "no memory"))
        self.expect(0, "2 calls report failures, and do not count: 1 never run")
        self.assertIn("out of memory", (self.top / "build/refusals/failures.txt").read_text())

    def test_some_jobs_are_measured_again(self):
        self.expect(1, "0 never run\nFAILED", jobs=JOBS | {"new": "$B/program -1"})
        (self.top / "target/program.c").write_text(PROGRAM.replace("    if", '    if (!n) return refuse("zero");\n    if'))
        self.expect(0, "3 run, 0 listed, 0 never run\npartial: 3 jobs: 1 measured on this tree, 2 on an earlier one", "--jobs", "new",
                    jobs=JOBS | {"new": "! $B/program -1 && ! $B/program 0"})
        self.expect(1, "1 run, 0 listed, 2 never run", "--report")
        self.expect(1, "0 run, 0 listed, 3 never run", jobs=JOBS | {"killed": "true"})
        (self.top / "target/program.c").write_text(PROGRAM + "#error\n")
        self.expect(2, "the build failed")

    def test_changed_conditions_that_never_vary(self):
        for command in ("init", "add target", "-c user.name=test -c user.email=test@example.com -c commit.gpgsign=0 commit -m first"):
            sites.git(self.top, *command.split())
        (self.top / "target/program.c").write_text(PROGRAM.replace("n > 9", "argc && n > 8 && (n == 7 || n || argv)"))
        self.expect(0, "CPU\n" + "".join(f"never varies: target/program.c:6 main(): {text}\n" for text in (
            "always true: argc", "always false: n == 7", "always true: n", "not reached: argv")) + "5 changed conditions: 4 never vary",
            "--since", "HEAD", listed=f"{NEGATIVE}\n\tA reason.\n")
        (self.top / "target/untracked.c").write_text("int f(int n) { return n ? 1 : 2; }")
        self.expect(1, "never varies: target/untracked.c:1 f(): not reached: n", "--since", "HEAD", "--report")
        self.expect(2, "nowhere", "--since", "nowhere")


if __name__ == "__main__":
    result = unittest.main(exit=False).result
    failed = len(result.failures) + len(result.errors)
    print(f"{result.testsRun - failed} passed, {failed} failed, 0 skipped")
    sys.exit(bool(failed))
