# SPDX-License-Identifier: Apache-2.0
"""A crowd of hosts on two partitions of a modelled drive: its queue stays in the daemon, also over an upgrade, and the status shows it."""
import concurrent.futures
import json
import sys
import time

from backup_fixture import run
from command import IQN, ISCSI_PORT, TARGET, CommandTest, main, soon

sys.path.append("tests/bench")
from model_drive import AT_ONCE, Crowd, Load, Model, ModelDrive  # noqa: E402

M = 1 << 20
SIZE, HOSTS, DEPTH = 256 * M, 24, 16
ONE_DISK = Model(1, 0.005, 0)


class Saturation(CommandTest):
    def setUp(self):
        self.need_mounts()
        super().setUp()
        self.addCleanup(self.drive.set_speed, AT_ONCE)

    def configuration(self):
        self.drive = ModelDrive(self, "drive", 3 * SIZE)
        first, second = (self.drive.partition(number, number * SIZE, SIZE) for number in (1, 2))
        names = [f"h{number}" for number in range(1, HOSTS + 1)]
        hosts = ", ".join(f'{{name: {name}, initiators: ["{IQN}:{name}"]}}' for name in names)
        return f"""\
state_dir: {self.dir}/state
control: {self.socket}
reactors: 2
limits: {{buffers: 128M, nop_interval: 3600, login_timeout: 3600}}
portals: [{{name: net, listen: "127.0.0.1:{ISCSI_PORT}"}}]
hosts: [{hosts}]
targets:
  - name: {TARGET}
    hosts: [{", ".join(names)}]
    luns:
      - {{lun: 1, name: first, path: {first}}}
      - {{lun: 2, name: second, path: {second}}}
      - {{lun: 3, name: elsewhere, path: {self.dir}/disk.img, size: 1M}}
"""

    def saturated(self):
        time.sleep(0.1)
        return self.request(cmd="status")["saturated_drives"]

    def in_drive(self):
        return sum(lun["tasks"] for lun in self.request(cmd="top")["luns"])

    def test_crowd(self):
        self.assertEqual(self.saturated(), [])
        self.drive.set_speed(ONE_DISK)
        crowd = Crowd(self, SIZE, Load(1, depth=4 * DEPTH), Load(HOSTS - 1, depth=DEPTH, lun=2))
        soon(lambda: [drive["hosts"][0]["name"] for drive in self.saturated() if len(drive["hosts"]) == HOSTS] == ["h1"])

        with self.subTest("status and top"):
            drive, = self.json("status")["saturated_drives"]
            self.assertEqual((drive["luns"], drive["count"], drive["hosts"][0]["initiator"]), (["first", "second"], 2, f"{IQN}:h1"))
            self.assertEqual(drive["waiting"], sum(host["waiting"] for host in drive["hosts"]))
            lines = r"saturated +the drive of first, second\n +waiting commands: \d+, from h1 \(\d+\), h\d+ .* and \d+ more\n"
            self.assertRegex(self.holdfast("status").out, lines)
            self.assertRegex(self.text("top", "--once"), lines)
            self.assertGreater(self.luns()["first"]["counters"]["delayed_by_drive"]["us"], 0)
        with self.subTest("hosts wait for over a second, although the drive does not take so long"):
            soon(lambda: self.luns()["first"]["state"] == "slow" or time.sleep(0.1))
        with self.subTest("an upgrade"):
            self.text("upgrade")
            self.assertLess(self.in_drive(), HOSTS * DEPTH * 3 // 4)
            before = crowd.hosts()
            soon(lambda: all(now.commands > then.commands for now, then in zip(crowd.hosts(), before)) or time.sleep(0.05))
            self.assertEqual((crowd.total("logins"), crowd.total("errors")), (HOSTS, 0))
        with self.subTest("the end of the load"):
            soon(self.saturated)
            crowd.stop()
            soon(lambda: not self.saturated())
            self.assertNotIn("saturated", self.holdfast("status").out)

    def test_a_move_to_a_slow_drive(self):
        """The hosts' writes queue for the copy longer than one of them may take, and the old drive is idle meanwhile."""
        self.text("lun", "add", "kvm", "moving", "lun=4", f"path={self.dir}/moving.img", "size=16M")
        device, new = self.drive.partition(3, 16 * M, 64 * M), self.dir / "new"
        run("mkfs.ext4", "-qO", "^has_journal", device)
        run("mount", "--no-mtab", "--mkdir", "-osync", device, new)
        self.addCleanup(run, "umount", "-nl", new)
        crowd = Crowd(self, 16 * M, Load(16, depth=32, lun=4))
        self.drive.set_speed(Model(1, 0.012, 0))
        move = "storage", "replace", f"moving={new}/moving.img"
        with concurrent.futures.ThreadPoolExecutor() as pool:
            moved = pool.submit(self.text, "--json", *move, "--plan", self.json(*move, "--dry-run")["id"])
            soon(lambda: self.request(cmd="job list")["jobs"])
            until = time.monotonic() + 12
            while time.monotonic() < until and not moved.done():
                self.assertNotIn("elsewhere", str([drive["luns"] for drive in self.saturated()]))
            self.drive.set_speed(AT_ONCE)
            self.assertEqual((json.loads(moved.result())["luns"][0]["stays_online"], crowd.total("errors")), (True, 0))


main()
