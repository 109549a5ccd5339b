# SPDX-License-Identifier: Apache-2.0
"""Disks are created and deleted under a host that stays logged in, as by years of nightly backups. HF_LONG=1: 10,000 times."""
import http.client
import itertools
import json
import os
import pathlib
import re
import socket
import statistics
import time

from command import PROGRAMS, main
from fixture import API_PORT, HANG_S, IQN, M, Fixture, use_all_numbers

LONG = os.getenv("HF_LONG") == "1"
# The warm-up fills the bounded records. A long one uses all 4,096 LUN numbers.
WARM_UP, WINDOW, ROUNDS = (4096, 1000, 10000) if LONG else (70, 30, 300)
STALE = 20
# Allowed between the two windows. Resident memory varies with fragmentation.
GROWTH = {"resident KiB": 1024, "allocated KiB": 64, "descriptors": 0}

# Resident memory is to show what is allocated. By default it also has the freed memory that the arena of each thread keeps.
os.environ["GLIBC_TUNABLES"] = "glibc.malloc.arena_max=1:glibc.malloc.mmap_threshold=65536:glibc.malloc.tcache_count=0"


def figure(name, value, unit, aim):
    """As in tests/figure.sh."""
    print(f"{name}: {value:.2f} {unit} (aim: at most {aim})", flush=True)
    with open(os.getenv("HF_FIGURES") or os.devnull, "a", encoding="utf-8") as figures:
        print(f"api churn: {name}", f"{value:.2f}", unit, "max", aim, sep="\t", file=figures)


class Churn(Fixture):
    def setUp(self):
        super().setUp()
        self.daemon.kill()
        preload = f"LD_PRELOAD={PROGRAMS}/tests/commands/heap_size.so"
        self.daemon.command = ("env", preload, f"HEAP_SIZE={self.dir}/heap", *self.daemon.command)
        self.daemon.start()
        self.await_luns()

    def usage(self):
        """{(process, measure): value}. Reads and writes stand for time, which depends on the machine's load."""
        with socket.socket(socket.AF_UNIX) as heap, heap.makefile() as answer:
            heap.connect(f"{self.dir}/heap")
            values = {("daemon", "allocated KiB"): int(answer.read()) // 1024}
        for name, pid in self.pids.items():
            text = "".join(pathlib.Path(f"/proc/{pid}/{file}").read_text() for file in ("status", "io"))
            field = {key: int(value) for key, value in re.findall(r"(\w+):\s*(\d+)", text)}
            values |= {(name, "resident KiB"): field["RssAnon"], (name, "descriptors"): len(os.listdir(f"/proc/{pid}/fd")),
                       (name, "calls"): field["syscr"] + field["syscw"], (name, "bytes"): field["rchar"] + field["wchar"]}
        return values

    def window(self, hosts, session):
        """Returns the median seconds of a round, and for each key of usage() the values of all rounds."""
        times, samples = zip(*((self.round(hosts, session), self.usage()) for _ in range(WINDOW)))
        series = {key: [sample[key] for sample in samples] for key in samples[0]}
        for key, values in series.items():
            if key[1] in ("calls", "bytes"):
                series[key] = [after - before for before, after in itertools.pairwise(values)]
        return statistics.median(times), series

    def state_files(self):
        return sum(not name.startswith(".holdfast-config") for _, _, files in os.walk(self.dir / "state") for name in files)

    def send(self, connection, method, path, body=None):
        connection.request(method, f"/v1/{path}", body and json.dumps(body), {"Authorization": f"Bearer {self.token}"})
        response = connection.getresponse()
        answer = json.load(response)
        self.assertLess(response.status, 300, answer)
        return answer

    def round(self, hosts, session):
        """Returns the seconds that it has taken."""
        connection = http.client.HTTPSConnection("127.0.0.1", API_PORT, context=self.tls, timeout=HANG_S)
        begin = time.monotonic()
        disk = self.send(connection, "PUT", "disks/d", {"size": M})
        self.assertEqual(hosts.read(session, disk), 0)
        hosts.write(session, disk, 1)
        self.send(connection, "DELETE", "disks/d")
        self.assertTrue(self.send(connection, "DELETE", f"initiators/{IQN}:a/stale-luns/{disk['lun']}")["deleted"])
        connection.close()
        return time.monotonic() - begin

    def test_memory_and_time_are_flat(self):
        hosts, dying = self.hosts(), self.hosts()
        session, _ = hosts.login("a"), dying.login("b")
        self.pids = {"daemon": self.daemon.process.pid, "API": self.server.process.pid,
                     "HTTP process": re.search(r"api_http_started pid=(\d+)", self.server.text())[1]}
        for _ in range(STALE):
            self.round(hosts, session)
        dying.close()  # without a logout, so these numbers never come back
        if not LONG:
            use_all_numbers(self.dir / "state")
        for _ in range(STALE, WARM_UP):
            self.round(hosts, session)
        first_seconds, first = self.window(hosts, session)
        files = self.state_files()
        for _ in range(WARM_UP + WINDOW, ROUNDS - WINDOW):
            self.round(hosts, session)
        last_seconds, last = self.window(hosts, session)

        figure("a create and a delete", 1000 * first_seconds, "ms", 100)
        figure(f"the last {WINDOW:,} of {ROUNDS:,} against those after the warm-up", last_seconds / first_seconds, "times", 1.5)
        for (name, measure), before in first.items():
            # Work in the background and stalls only add to a sample, so the least one shows what has stayed.
            usual, least = statistics.median_high(before), min(last[name, measure])
            print(f"{name}, {measure}: {usual} at first, {least} at last")
            with self.subTest(name, measure=measure):
                self.assertLessEqual(least, usual + GROWTH.get(measure, usual / 5))
        self.assertAlmostEqual(self.state_files(), files, delta=2)  # temporary files of writes in the background
        self.assertEqual(self.files(), ["neighbour.img"])


if __name__ == "__main__":
    main()
