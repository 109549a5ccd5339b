# SPDX-License-Identifier: Apache-2.0
"""Each kind of fixture must fail a test whose daemon leaks memory, and only such a test. Needs the build with AddressSanitizer."""
import os
import subprocess
import sys
import unittest

from command import HANG_S, PROGRAMS, main

PYTHON = "import {0}, command\nclass Test({0}.{1}):\n    def test(self): pass\ncommand.main()"
SERVER = '. tests/daemon/{}.sh; config "$D/a.yaml" "${{ports[0]}}" state "$S"; ok start start "$D/a.yaml"; {}; result'
GATEWAYS = ". tests/daemon/cli_lib.sh; . tests/mock/lib.sh; ok start gateways_start; result"


class Fixtures(unittest.TestCase):
    def check(self, *command):
        for preload in "", f"{PROGRAMS}/tests/leak.so":
            options = f"{os.getenv('ASAN_OPTIONS', '')}:verify_asan_link_order=0"
            done = subprocess.run(command, env=os.environ | {"LD_PRELOAD": preload, "ASAN_OPTIONS": options}, text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=HANG_S, check=False)
            self.assertEqual((done.returncode, "LeakSanitizer" in done.stdout), (1, True) if preload else (0, False), done.stdout)

    def test_python(self):
        for fixture in ("command", "CommandTest"), ("command", "GatewayTest"), ("fixture", "Fixture"):
            with self.subTest(fixture):
                self.check("env", f"PYTHONPATH=tests/commands:{os.environ['PYTHONPATH']}", sys.executable, "-Bc", PYTHON.format(*fixture))

    def test_shell(self):
        stopped_earlier = 'finish TERM; LD_PRELOAD= start "$D/a.yaml"'
        for script in SERVER.format("cli_lib", ":"), SERVER.format("local_lib", stopped_earlier), GATEWAYS:
            with self.subTest(script):
                self.check("bash", "-c", script, "bash", PROGRAMS)


main()
