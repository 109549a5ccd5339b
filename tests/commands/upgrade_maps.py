# SPDX-License-Identifier: Apache-2.0
"""An upgrade keeps the changed blocks of LUNs, in the same memory, and survives a record that is too long."""
import pathlib
import signal

from command import HANG_S, CommandTest, main

BLOCK = 64 << 10


class ChangedDisk(CommandTest):
    def change(self, block):
        hosts = self.hosts()
        hosts.does("fill", hosts.login("a"), {"lun": 0}, block * BLOCK // 512, BLOCK, block)

    def maps(self):
        """The inode of each."""
        lines = pathlib.Path(f"/proc/{self.daemon.process.pid}/maps").read_text().splitlines()
        return [line.split()[4] for line in lines if "holdfast-changes" in line]

    def sent_blocks(self):
        self.text("snapshot", "create", "disk", "two")
        self.text("snapshot", "send", "--since", "one", "disk@two", "stream")
        self.assertNotIn("snapshot_chain_broken", self.daemon.text())
        stream = (self.dir / "stream").read_bytes()
        return [block for block in range(1, 16) if bytes([block]) * 512 in stream]

    def setUp(self):
        super().setUp()
        self.change(1)
        self.text("snapshot", "create", "disk", "one")
        self.change(3)

    def check_upgrades(self, shared=1):
        before = self.maps()
        for block in 5, 7:
            self.text("upgrade")
            self.change(block)
        self.assertEqual((len(before), self.maps()), (shared, before))
        self.assertEqual(self.sent_blocks(), [3, 5, 7])


class Maps(ChangedDisk):
    def test_the_map_of_a_new_snapshot(self):
        self.check_upgrades()

    def test_a_stored_map(self):
        self.daemon.process.send_signal(signal.SIGTERM)
        self.daemon.process.wait(HANG_S)
        self.start_daemon()
        self.check_upgrades()


class CopiedMaps(ChangedDisk):
    DAEMON = "tests/daemon/holdfastd-steps"

    def make_daemon(self, environment=()):
        super().make_daemon(["UPGRADE_PRIVATE_MAPS=1"])

    def test_a_map_without_a_descriptor(self):
        self.check_upgrades(shared=0)


class FullRecord(CommandTest):
    DAEMON = "tests/daemon/holdfastd-steps"

    def make_daemon(self, environment=()):
        super().make_daemon(["UPGRADE_RECORD_FULL=1"])

    def test_data_and_reservations_stay(self):
        hosts, disk = self.hosts(), {"lun": 0}
        session = hosts.login("a")
        hosts.does("register", session, disk, 1)
        hosts.does("reserve", session, disk, 1, 5)
        hosts.write(session, disk, 7)
        before = self.luns()["disk"]["pr"]["type"]
        self.assertEqual(self.json("upgrade")["logged_out"], 1)
        self.assertIn("LUNs are opened again", self.daemon.text())
        self.await_luns()
        self.assertEqual((hosts.read(hosts.login("a"), disk), self.luns()["disk"]["pr"]["type"], before), (7, 5, 5))


if __name__ == "__main__":
    main()
