#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Tests of the mutation tool: the conditions that it finds, and whole runs on a small project."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import conditions

HERE = Path(__file__).resolve().parent

MAKEFILE = """
all: $(B)/program
$(B)/program: $(B)/obj/src/program.o
\t$(CC) $(LDFLAGS) -o $@ $^
$(B)/obj/%.o: %.c
\tmkdir -p $(@D) && $(CC) -I. $(ALL_CFLAGS) -c -o $@ $<
"""
PROGRAM = """
int atoi(const char *);
int printf(const char *, ...);
static int clamp(int n) { if (n > 9) return 9; return n; }
static int positive(int n) { if (n < 0) return 0; return n; }
int unused(int n) { while (n) n--; return n; }
int main(int argc, char **argv) { printf("%d", positive(clamp(atoi(argv[1])))); }
"""
JOB = """quick {} plain 1 {} && echo "1 passed, 0 failed, 0 skipped"\n"""


def changes(body):
    return [f"{mutant.kind}: {mutant.condition}" for mutant in conditions.find("f.c", f"int f(void)\n{{\n{body}\n}}\n")]


class Conditions(unittest.TestCase):
    def test_a_guard_is_removed_and_other_branches_become_unconditional(self):
        self.assertEqual(changes("if (a) { g(); return 1; }"), ["always false: a", "negated: a"])
        self.assertEqual(changes("if (a) g(); return 1;"), ["negated: a", "always true: a"])

    def test_operands(self):
        self.assertCountEqual(changes("return a && !(b || g(c, d));"),
                              ["negated: a", "always true: a", "always true: !(b || g(c, d))", "negated: b", "always false: b",
                               "negated: g(c, d)", "always false: g(c, d)"])
        self.assertIn("always false: a && b", changes("if (a && b) goto out;"))

    def test_loops_and_conditional_expressions(self):
        self.assertEqual(changes("for (i = 0; i < n; i++) x = p->q ? 1 : 2;"), ["negated: i < n", "negated: p->q", "always true: p->q"])

    def test_what_is_not_mutated(self):
        self.assertEqual(changes('assert(a && b); /* if (a) */ g("a || b", a ?: b); static int n = A ? 1 : 2; while (1) g();'
                                 "if (MUTATION(X) && a) { if (b) g(); }"), [])
        self.assertEqual(changes("if (a && !MUTATION(X)) return;"), changes("if (a) return;"))

    def test_other_code_does_not_reshuffle_the_sample(self):
        old = "".join(f"int f{i}(void) {{ if (a) g(); if (a) h(); }}\n" for i in range(50))

        def sample(source, seed):
            return {mutant.name for mutant in conditions.sample(conditions.find("f.c", source), seed, 20)}

        self.assertEqual(len(sample(old, 1)), 20)
        self.assertEqual({name for name in sample("int e(void) { if (a) g(); }\n" + old, 1) - sample(old, 1) if "e()" not in name}, set())
        self.assertNotEqual(sample(old, 1), sample(old, 2))


class Runs(unittest.TestCase):
    def setUp(self):
        self.top = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.top)
        for folder in ("src", "tests/mutate", "build"):
            (self.top / folder).mkdir(parents=True)
        for file in [*HERE.parent.glob("*.py"), *HERE.glob("switch.*")]:
            shutil.copy(file, self.top / "tests" / file.relative_to(HERE.parent))
        (self.top / "Makefile").write_text(MAKEFILE)
        (self.top / "src/program.c").write_text(PROGRAM)
        (self.top / "tests/mutate/equivalent.txt").write_text("src/program.c unused(): negated: n\n\tNothing calls it.\n")

    def mutate(self, jobs, *options, status=0):
        (self.top / "tests/jobs.txt").write_text("".join(JOB.format(name, command) for name, command in jobs.items()))
        done = subprocess.run([sys.executable, "-B", HERE / "mutate.py", "--top", self.top, "--files", "src", "--targets", "all",
                               "--hang-seconds", "120", *options], cwd=self.top, capture_output=True, text=True, check=False,
                              env=os.environ | {"MARK": str(self.top / "build/mark")})
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        self.assertEqual((self.top / "src/program.c").read_text(), PROGRAM)
        return done.stdout

    def test_survivors_are_reported_and_run_again(self):
        jobs = {"small": "[ $($B/program 5) = 5 ]", "large": "$B/program 50"}
        out = self.mutate(jobs)
        self.assertIn("5 mutants: 2 caught, 2 survived, 1 change no behaviour, 0 not run\ncaught: 50.0 % of the 4 ", out)
        self.assertIn("survived: src/program.c:4 clamp(): always false: n > 9\n    not noticed by large\n", out)
        self.assertIn("positive(): always false: n < 0\n    the condition has that value in every job\n", out)
        out = self.mutate(jobs | {"large": "[ $($B/program 50) = 9 ]"}, "--survivors")
        self.assertIn("3 caught, 1 survived", out)
        self.assertEqual(out.count("\ncaught src/"), 1)

    def test_failures_that_the_mutant_did_not_cause_do_not_count(self):
        out = self.mutate({"once": "$B/program 5; echo >> $MARK; [ $(wc -l < $MARK) != 2 ]", "broken": "$B/program 50; false"},
                          "--parallel", "1", status=1)
        self.assertIn("0 caught, 4 survived", out)
        self.assertIn("not counted, fails without mutants: broken", out)

    def test_a_test_that_includes_a_source_file_builds(self):
        (self.top / "tests/whole.c").write_text('#include "src/program.c"\n')
        (self.top / "Makefile").write_text(MAKEFILE.replace("src/program.o", "tests/whole.o"))
        self.assertIn("2 caught", self.mutate({"small": "[ $($B/program 5) = 5 ]"}))

    def test_an_interrupted_run_continues(self):
        jobs = {"small": "[ $($B/program 5) = 5 ]", "stops": "if mkdir $MARK; then kill $PPID; sleep 600; fi"}
        self.assertIn("0 caught, 0 survived, 1 change no behaviour, 4 not run", self.mutate(jobs, "--parallel", "1", status=1))
        out = self.mutate(jobs)
        self.assertIn("2 caught, 2 survived", out)
        self.assertNotIn("baseline small", out)


if __name__ == "__main__":
    result = unittest.main(exit=False).result
    failed = len(result.failures) + len(result.errors)
    print(f"{result.testsRun - failed} passed, {failed} failed, 0 skipped")
    sys.exit(bool(failed))
