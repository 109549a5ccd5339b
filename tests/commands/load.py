# SPDX-License-Identifier: Apache-2.0
"""`holdfast history --load`. With HF_STORE=1, test_stored_format writes its fixture."""
import gzip
import os
import random
import struct

import nexus
from command import HANG_S, IQN, ISCSI_PORT, PROGRAMS, TARGET, CommandTest, main, soon
from service import STORED
from tables import LOAD, Tables

NIGHT = 1798772400  # 2027-01-01 03:00


class Load(Tables, CommandTest):
    def configuration(self):
        self.file = self.dir / "state/load-history"
        hangs = f'      - {{lun: 1, name: other, backend: memory, size: 1M, filters: "fault:hang,while={self.dir}/hang"}}\n'
        return super().configuration() + hangs + "metrics: {enabled: off}\n"

    def make_daemon(self, environment=()):
        super().make_daemon(["HOLDFAST_LOAD_FAST=1", *environment])

    def stop(self):
        self.daemon.process.terminate()
        self.assertEqual(self.daemon.process.wait(HANG_S), 0)

    def summary(self):
        return self.request(cmd="history", load=True)["summary"]

    def written(self):
        return self.summary().get("write", {}).get("commands", 0)

    def await_samples(self):
        for _ in range(2):  # the first may have begun earlier
            soon(lambda before=self.summary()["measured_ms"]: self.summary()["measured_ms"] > before)

    def log_in(self):
        self.session = nexus.Session(int(ISCSI_PORT), TARGET, f"{IQN}:a", 1, ())
        self.addCleanup(self.session.s.close)
        self.await_samples()

    def send(self, lun, action, *arguments):
        while nexus.ask(self.session, lun, "00" * 6, True).startswith("6/"):
            pass
        self.session.send(lun, *nexus.COMMANDS[action](*arguments))

    def write(self, count):
        for _ in range(count):
            self.send(0, "fill", 0, 4096, 1)
            self.assertEqual(self.session.status(), 0)
        self.await_samples()

    def await_stored(self, commands):
        """In the ring of the week, which is written last."""
        def stored():
            items = self.file.read_bytes()[744 * 1536 + 290 * 4096:].split(b"write".ljust(71, b"\0"))[1:]
            return sum(int.from_bytes(item[:8], "big") for item in items)
        soon(lambda: self.file.exists() and stored() == commands)

    def test_upgrade_restart_and_crash(self):
        self.log_in()
        self.write(3)
        self.await_stored(3)
        self.text("upgrade")
        soon(lambda: self.written() == 3)
        self.await_samples()
        self.write(4)
        self.await_stored(7)
        self.daemon.kill()
        self.make_daemon(["HOLDFAST_BOOT_ID=other-server"])
        self.start_daemon()
        self.stop()
        self.start_daemon()
        soon(lambda: self.written() == 7)
        summary = self.summary()
        self.assertEqual([(item["name"], item["commands"]) for item in summary["luns"] + summary["hosts"]], [("disk", 7), ("a", 7)])
        for item in summary["all"], summary["luns"][0], summary["hosts"][0]:
            self.assertAlmostEqual(item["written_per_s"], 7 * 4096000 / summary["measured_ms"], delta=1)
        self.assertEqual([store["name"] for store in summary["stores"]], [str(self.dir)])
        self.assertEqual([lun["used"] for lun in self.json("history", "--load")["luns"]],
                         [min((self.dir / "disk.img").stat().st_blocks * 512, 1 << 20), None])
        self.check(LOAD)

    def test_counters_start_again(self):
        self.log_in()
        self.write(5)
        self.text("lun", "offline", "--force", "disk")
        self.text("lun", "online", "disk")
        self.await_samples()
        self.write(1)
        self.assertEqual(self.written(), 6)
        self.assertLess(self.summary()["all"]["written_per_s"], 1 << 20)

    def test_hung_lun(self):
        self.log_in()
        (self.dir / "hang").touch()
        self.send(1, "fill", 0, 512, 1)
        soon(lambda: (self.summary()["all"]["worst_us"] or 0) > 200000)
        self.assertEqual([(lun["name"], lun["commands"]) for lun in self.summary()["luns"]], [("other", 0)])

    def work_despite(self, make):
        self.stop()
        self.file.unlink(missing_ok=True)
        make(self.file)
        self.start_daemon()
        self.log_in()
        self.write(2)
        self.send(0, "register", "0xa")
        self.assertEqual((self.session.status(), self.written()), (0, 2))
        nexus.logout(self.session)

    def test_file_hangs(self):
        self.work_despite(os.mkfifo)
        self.text("upgrade")
        self.stop()
        self.start_daemon()

    def test_file_fails(self):
        self.work_despite(os.mkdir)
        soon(lambda: "event=load_history" in self.daemon.text())
        self.file.rmdir()
        self.await_stored(2)
        self.assertEqual(self.daemon.text().count("event=load_history"), 1)

    def test_no_write_to_a_state_dir_in_trouble(self):
        def await_saves():
            for _ in range(12):
                self.await_samples()
        soon(self.file.exists)
        self.file.parent.rename(self.dir / "moved")
        self.file.parent.mkdir(0o700, exist_ok=True)
        soon(lambda: "event=state_dir_" in self.daemon.text())
        await_saves()
        self.file.unlink(missing_ok=True)
        await_saves()
        self.assertFalse(self.file.exists())

    def test_file_is_damaged(self):
        self.work_despite(lambda path: path.write_bytes(random.Random(1).randbytes(3000001)))
        self.await_stored(2)

    def test_bad_periods(self):
        for arguments in "--step 5m", "--until 1h", "--load --since 1h --until 2h", "--load --step 0s":
            self.assertIn("expected", self.holdfast("history", *arguments.split()).err)
        self.assertEqual(self.text("history", "--load", "--until", "2w"), "no load was recorded in this period\n")

    def start_at(self, seconds, stored):
        self.daemon.kill()
        self.file.write_bytes(stored)
        (self.dir / "time").write_bytes(struct.pack("q", seconds))
        self.make_daemon([f"LD_PRELOAD={PROGRAMS}/tests/commands/wall_clock.so", f"WALL_CLOCK={self.dir}/time"])
        self.start_daemon()

    def test_stored_format(self):
        fixture = STORED / "load-history-1.gz"
        if os.getenv("HF_STORE"):
            self.start_at(NIGHT + 2, b"")
            self.log_in()
            self.write(9)
            self.stop()
            fixture.write_bytes(gzip.compress(self.file.read_bytes(), mtime=0))
        self.start_at(NIGHT + 1802, gzip.decompress(fixture.read_bytes()))
        soon(lambda: self.written() == 9)
        for step in 5, 300, 1800:
            point, = self.request(cmd="history", load=True, since=NIGHT, until=NIGHT + 1, step=step)["points"]
            self.assertEqual([item["commands"] for item in (point["write"], *point["luns"], *point["hosts"])], [9] * 3)
            self.assertAlmostEqual(point["all"]["written_per_s"], 9 * 4096000 / point["measured_ms"], delta=1)
        self.assertRegex(self.text("history", "--load", "--since", "2027-01-01 03:00", "--step", "5m"),
                         r"03:00:00.* disk +a +00:0[45]:\d\d\n.*03:05:00\S*( +-){8} +00:25:00\n")


if __name__ == "__main__":
    main()
