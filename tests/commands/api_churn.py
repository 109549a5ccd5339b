# SPDX-License-Identifier: Apache-2.0
"""Disks are created and deleted under a host that stays logged in, as by years of nightly backups."""
import http.client
import json
import os
import pathlib
import re
import statistics
import time

from command import main
from fixture import API_PORT, HANG_S, IQN, M, Fixture

ROUNDS = 10000
WINDOW = 1000
LUN_NUMBERS = 4096

# Resident memory is to show what is allocated. By default it also has the freed memory that the arena of each thread keeps.
os.environ["GLIBC_TUNABLES"] = "glibc.malloc.arena_max=1:glibc.malloc.mmap_threshold=65536"


def figure(name, value, unit, aim):
    """As in tests/figure.sh."""
    print(f"{name}: {value:.2f} {unit} (aim: at most {aim})", flush=True)
    with open(os.getenv("HF_FIGURES") or os.devnull, "a", encoding="utf-8") as figures:
        print(f"api churn: {name}", f"{value:.2f}", unit, "max", aim, sep="\t", file=figures)


class Churn(Fixture):
    def usage(self):
        """Resident KiB of the daemon, the API and its HTTP process; and the files of state_dir."""
        pids = self.daemon.process.pid, self.server.process.pid, re.search(r"api_http_started pid=(\d+)", self.server.text())[1]
        resident = [int(re.search(r"RssAnon:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1]) for pid in pids]
        return resident, sum(len(files) for _, _, files in os.walk(self.dir / "state"))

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
        times = [self.round(hosts, session) for _ in range(100)]
        dying.close()  # without a logout, so these 100 numbers never come back
        times += [self.round(hosts, session) for _ in range(100, LUN_NUMBERS + WINDOW)]
        resident, files = self.usage()
        times += [self.round(hosts, session) for _ in range(LUN_NUMBERS + WINDOW, ROUNDS)]
        last_resident, last_files = self.usage()

        first, last = (1000 * statistics.median(window) for window in (times[:WINDOW], times[-WINDOW:]))
        figure("a create and a delete, first 1,000", first, "ms", 100)
        figure("the last 1,000 of 10,000 against the first", last / first, "times", 1.5)
        for name, before, after in zip(("daemon", "API", "HTTP process"), resident, last_resident):
            figure(f"memory of the {name}, growth in the second half", after - before, "KiB", 1024)
        self.assertAlmostEqual(last_files, files, delta=2)  # temporary files of writes in the background
        self.assertEqual(self.files(), ["neighbour.img"])


if __name__ == "__main__":
    main()
