# SPDX-License-Identifier: Apache-2.0
"""Tests of injector.py and power_cut.py themselves: if they tried too little, every sweep would still pass."""
import pathlib
import subprocess
import sys
import tempfile
import unittest
import unittest.mock

import injector
from command import main
from power_cut import PAGE, PowerCuts, Tree


class Faults(unittest.TestCase):
    def injected(self, calls, stride):
        """calls: how many each victim makes."""
        def try_fault(victim, mode, nth):
            if nth <= calls[victim]:
                faults.append((victim, nth))
            return nth <= calls[victim]

        faults = []
        with unittest.mock.patch("injector.STRIDE", stride):
            injector.sweep("name", calls, try_fault, ["fail"])
        return faults

    def test_each_call_fails_once(self):
        self.assertEqual(self.injected({"a": 2, "b": 1}, 1), [("a", 1), ("a", 2), ("b", 1)])

    def test_a_sample_of_few_calls_is_not_empty(self):
        self.assertEqual(self.injected({"a": 1}, 1000), [("a", 1)])

    def test_a_victim_without_calls_fails_the_sweep(self):
        for stride in 1, 1000:
            self.assertRaisesRegex(AssertionError, "no fault was injected: b", self.injected, {"a": 1, "b": 0}, stride)

    def test_the_calls_of_each_mode(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        faults = injector.Injector(root / "faults")
        script = (f"import ctypes, os; c = ctypes.CDLL(None); b = ctypes.create_string_buffer(512); p = b'{root}/file'\n"
                  "c.stat(p, b); c.lstat(p, b); c.open(p, os.O_CREAT, 0o600); c.open(p, 0); c.fopen(p, b'r'); c.fopen(p, b'w')\n"
                  "c.unlink(p); c.stat(p, b); c.lstat(p, b); c.access(p, 0); c.realpath(p, None)\n"
                  "c.opendir.restype = ctypes.c_void_p; d = ctypes.c_void_p(c.opendir(p[:-4])); d and (c.readdir(d), c.readdir(d))")
        hits = {mode: [] for mode in injector.MODES}

        def try_fault(victim, mode, nth):
            faults.arm(injector.MODES[mode], nth)
            subprocess.run(["env", *faults.environment, sys.executable, "-ISc", script])
            hits[mode] += faults.hit().split()[:1]
            return faults.hit()

        injector.sweep("name", ["command"], try_fault)
        injector.sweep("name", ["command"], try_fault, ["deny"])
        self.assertEqual(hits, {"fail": "stat lstat open open fopen fopen unlink stat lstat opendir".split(),
                                "lookup": "access realpath readdir".split(),
                                "deny": "stat lstat open fopen stat lstat access realpath opendir readdir".split(),
                                "kill": "stat open open fopen unlink stat".split()})


class Power(unittest.TestCase):
    def contents(self, script):
        """What a cut can leave in `file`, without zeroes: at any time, and after the end. It begins with "old"."""
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        file, cuts, found = root / "file", PowerCuts(self, root), {False: set(), True: set()}
        file.write_text("old")
        # Python's os module calls pwrite64(), unlike the product.
        prelude = ("from os import *; import ctypes as c; f = open('file', O_RDWR); d = open('.', O_RDONLY)\n"
                   "def put(fd, data, at=0): c.CDLL(None).pwrite(fd, data, c.c_size_t(len(data)), c.c_long(at))\n")
        cuts.sweep(lambda: subprocess.check_call(["env", *cuts.environment(), sys.executable, "-Sc", prelude + script], cwd=root),
                   lambda ended: found[ended].add(file.read_text().replace("\0", "") if file.exists() else None))
        return found[False] | found[True], found[True]

    def test_a_write_needs_a_sync_of_its_file(self):
        self.assertEqual(self.contents("put(f, b'new'); fsync(d)"), ({"old", "new"}, {"old"}))
        self.assertEqual(self.contents("put(f, b'new'); fdatasync(f)"), ({"old", "new"}, {"new"}))

    def test_only_a_sync_orders_writes(self):
        self.assertIn("old+", self.contents(f"put(f, b'new'); put(f, b'+', {PAGE}); fsync(f)")[0])
        self.assertEqual(self.contents(f"put(f, b'new'); fsync(f); put(f, b'+', {PAGE}); fsync(f)")[0], {"old", "new", "new+"})

    def test_o_dsync_covers_only_its_own_write(self):
        self.assertEqual(self.contents(f"put(f, b'new'); put(open('file', O_RDWR | O_DSYNC), b'+', {PAGE})")[1], {"old+"})

    def test_a_replacement_needs_both_syncs(self):
        replace = "n = open('n', O_RDWR | O_CREAT); write(n, b'new'); {}; rename('n', 'file'); {}".format
        self.assertEqual(self.contents(replace("fsync(n)", "fsync(d)")), ({"old", "new"}, {"new"}))
        self.assertEqual(self.contents(replace("fsync(n)", "pass"))[1], {"old", "new"})
        self.assertEqual(self.contents(replace("pass", "fsync(d)"))[1], {""})

    def test_a_removed_file_can_return(self):
        self.assertEqual(self.contents("fsync(d); unlink('file')")[1], {"old", None})

    def test_a_concurrent_exchange_makes_no_hard_link(self):
        def open_then_exchange(*arguments):
            del tree.open
            number = tree.open(*arguments)
            for old, new in "ac", "ba", "cb":
                (root / old).rename(root / new)
            return number

        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in "ab":
            (root / name).touch()
        tree = Tree(root, (), None)
        self.addCleanup(tree.close)
        tree.open = open_then_exchange
        self.assertEqual(tree.read(tree.top).content, {(name, (root / name).stat().st_ino) for name in "ab"})

    def test_a_command_without_a_sync_fails_the_sweep(self):
        self.assertRaisesRegex(AssertionError, "no sync was recorded", self.contents, "put(f, b'new')")


main()
