#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Tests of the mutation tool: the mutants that it finds, and whole runs on a small project."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import source
from trial import ENTRY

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
JOB = """full {} plain 1 {} && echo "1 passed, 0 failed, 0 skipped"\n"""


def find(body):
    return source.find("f.c", f"int f(void)\n{{\n{body}\n}}\n")


def changes(body):
    return [f"{mutant.kind}: {mutant.text}" for mutant in find(body) if mutant.kind not in (source.SHIFTED, source.DELETED)]


def texts(kind, body):
    return [mutant.text for mutant in find(body) if mutant.kind == kind]


class Conditions(unittest.TestCase):
    def test_a_guard_is_removed_and_other_branches_become_unconditional(self):
        self.assertEqual(changes("if (a) { g(); return 1; }"), ["always false: a", "negated: a"])
        self.assertEqual(changes("if (a) g(); return 1;"), ["always true: a", "negated: a"])

    def test_operands(self):
        self.assertCountEqual(changes("return a && !(b || g(c, d));"),
                              ["negated: a", "always true: a", "always true: !(b || g(c, d))", "negated: b", "always false: b",
                               "negated: g(c, d)", "always false: g(c, d)"])
        self.assertIn("always false: a && b", changes("if (a && b) goto out;"))

    def test_loops_and_conditional_expressions(self):
        self.assertEqual(changes("for (i = 0; i < n; i++) x = p->q ? 1 : 2;"), ["negated: i < n", "always true: p->q", "negated: p->q"])

    def test_what_is_not_mutated(self):
        self.assertEqual(changes('assert(a && b); /* if (a) */ g("a || b", a ?: b); static int n = A ? 1 : 2; while (1) g();'
                                 "if (MUTATION(X) && a) { if (b) g(); }"), [])
        self.assertEqual(changes("if (a && !MUTATION(X)) return;"), changes("if (a) return;"))

    def test_other_code_does_not_reshuffle_the_sample(self):
        old = "".join(f"int f{i}(void) {{ if (a) g(); if (a) h(); }}\n" for i in range(50))

        def sample(code, seed):
            return {mutant.name for mutant in source.sample(source.find("f.c", code), seed, 20)}

        self.assertEqual(len(sample(old, 1)), 20)
        self.assertEqual({name for name in sample("int e(void) { if (a) g(); }\n" + old, 1) - sample(old, 1) if "e()" not in name}, set())
        self.assertNotEqual(sample(old, 1), sample(old, 2))


class BoundsAndStatements(unittest.TestCase):
    def test_bounds(self):
        self.assertEqual(texts(source.SHIFTED, "if (a + 1 < b << 2 && p->q >= &r[1]) x = m & g(c <= d) > e; assert(a < b); y = a >> 1;"),
                         ["a + 1 < b << 2", "p->q >= &r[1]", "g(c <= d) > e", "c <= d"])

    def test_statements(self):
        self.assertEqual(texts(source.DELETED, "if (a) *p = 1; else { n++; } out: (void)g(); switch (a) { case 1: s = (struct s){ 1 }; }"),
                         ["*p = 1;", "n++;", "(void)g();", "s = (struct s){ 1 };"])

    def test_what_is_not_deleted(self):
        self.assertEqual(texts(source.DELETED, "int a = g(); FILE *f; struct { int b; } s; void (*h)(void); (void)a; assert(a);"
                                               "if (MUTATION(X)) g(); do { break; } while (g()); return (int)g();"), [])

    def test_each_mutant_has_its_effect_and_no_other(self):
        code = """int putchar(int);
                  int main(void) { struct { int n : 8; } s = { 0 };
                                   while (s.n++ < 3) if (s.n >= 2) putchar('b'); else putchar('a');
                                   putchar('.'); }"""
        expected = {"": "abb.", "s.n++ < 3": "abbb.", "s.n >= 2": "aab.", "putchar('b');": "a.", "putchar('a');": "bb.",
                    "putchar('.');": "abb"}
        mutants = source.find("f.c", code)
        with tempfile.TemporaryDirectory() as directory:
            program, table = Path(directory, "program"), Path(directory, "table")
            subprocess.run(["cc", "-I", HERE.parents[1], "-include", HERE / "switch.h", "-o", program, HERE / "switch.c", "-xc", "-"],
                           input=source.instrument(code, {mutant: i for i, mutant in enumerate(mutants, 1)}), text=True, check=True)
            for text, output in expected.items():
                on = [False] + [mutant.text == text and mutant.kind in (source.SHIFTED, source.DELETED) for mutant in mutants]
                table.write_bytes(b"".join(ENTRY.pack(flag, 0, 0) for flag in on))
                self.assertEqual(subprocess.check_output([program], env={"HF_MUTANTS": table}, text=True), output, text)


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
        self.assertIn("9 mutants: 3 caught, 5 survived, 1 change no behaviour, 0 not run\ncaught: 37.5 % of the 8 ", out)
        self.assertIn("clamp(): bound shifted: n > 9\n    no job meets the bound\n", out)
        self.assertIn("survived: src/program.c:4 clamp(): always false: n > 9\n    not noticed by large\n", out)
        self.assertIn("positive(): always false: n < 0\n    the condition has that value in every job\n", out)
        out = self.mutate(jobs | {"large": "[ $($B/program 50) = 9 ]"}, "--survivors")
        self.assertIn("4 caught, 4 survived", out)
        self.assertEqual(out.count("\ncaught src/"), 1)

    def test_failures_that_the_mutant_did_not_cause_do_not_count(self):
        out = self.mutate({"once": "$B/program 5; echo >> $MARK; [ $(wc -l < $MARK) != 2 ]", "broken": "$B/program 50; false"},
                          "--parallel", "1", status=1)
        self.assertIn("0 caught, 8 survived", out)
        self.assertIn("not counted, fails without mutants: broken", out)

    def test_a_test_that_includes_a_source_file_builds(self):
        (self.top / "tests/whole.c").write_text('#include "src/program.c"\n')
        (self.top / "Makefile").write_text(MAKEFILE.replace("src/program.o", "tests/whole.o"))
        self.assertIn("3 caught", self.mutate({"small": "[ $($B/program 5) = 5 ]"}))

    def test_an_interrupted_run_continues(self):
        jobs = {"small": "[ $($B/program 5) = 5 ]", "stops": "if mkdir $MARK; then kill $PPID; sleep 600; fi"}
        self.assertIn("0 caught, 0 survived, 1 change no behaviour, 8 not run", self.mutate(jobs, "--parallel", "1", status=1))
        out = self.mutate(jobs)
        self.assertIn("3 caught, 5 survived", out)
        self.assertNotIn("baseline small", out)


if __name__ == "__main__":
    result = unittest.main(exit=False).result
    failed = len(result.failures) + len(result.errors)
    print(f"{result.testsRun - failed} passed, {failed} failed, 0 skipped")
    sys.exit(bool(failed))
