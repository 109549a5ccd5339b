# SPDX-License-Identifier: Apache-2.0
"""The read cache on a modelled drive: who gets one, what ends it, and what the administrator sees. tests/sim has its rules."""
import itertools
import os
import pathlib
import socket
import subprocess
import sys

import loop
import nexus
from backup_fixture import M, run
from command import IQN, ISCSI_PORT, TARGET, CommandTest, main, soon

sys.path.append("tests/bench")
from model_drive import AT_ONCE, Model, ModelDrive  # noqa: E402

os.environ.pop("HOLDFAST_NO_READ_CACHE", None)
SIZE, BYTES, HOT = 64 * M, 8192, 63 * M
KEYS = {"disk": "", "direct": ", direct: on", "image": ", readonly: on"}


class SlowDriveTest(CommandTest):
    def setUp(self):
        self.need_mounts()
        super().setUp()
        self.addCleanup(self.drive.set_speed, AT_ONCE)
        self.drive.set_speed(Model(1, 0.004, 0))
        self.session = nexus.Session(int(ISCSI_PORT), TARGET, f"{IQN}:a", 1)
        self.addCleanup(self.session.s.close)

    def configuration(self):
        self.drive = ModelDrive(self, "drive", 5 * SIZE)
        self.paths = {name: self.drive.partition(number, number * SIZE, SIZE) for number, name in enumerate(KEYS, 1)}
        luns = (f"      - {{lun: {n}, name: {name}, path: {self.paths[name]}{keys}}}\n" for n, (name, keys) in enumerate(KEYS.items()))
        return super().configuration().partition("      - {lun: 0")[0] + "".join(luns)

    def read(self, offset, lun=0):
        """Returns the first byte."""
        while "/" in (answer := nexus.ask(self.session, lun, f"2800{offset // 512:08x}00{BYTES // 512:04x}00", True)):
            self.assertRegex(answer, "^6/")
        return int(answer[:2], 16)

    def cache(self, name="disk"):
        return self.luns()[name]["counters"]["read_cache"]

    def warm_up(self):
        offsets = itertools.cycle(range(0, HOT, M))
        soon(lambda: [self.read(next(offsets)) for _ in range(20)] and self.cache()["bytes"])
        self.read(HOT)

    def write_behind_the_daemon(self, value):
        (self.dir / "data").write_bytes(bytes([value]) * BYTES)
        run("dd", f"if={self.dir}/data", f"of={self.paths['disk']}", f"bs={BYTES}", f"seek={HOT // BYTES}", "oflag=direct", "status=none")

    def drive_reads(self):
        with open(f"/sys/class/block/{os.path.basename(self.drive.device)}p1/stat", encoding="ascii") as counters:
            return int(counters.read().split()[0])


class LittleMemory(SlowDriveTest):
    """AddressSanitizer needs more address space."""

    def make_daemon(self, environment=()):
        super().make_daemon([*environment, "prlimit", f"--as={1535 * M}"])

    def test_the_daemon_has_no_cache(self):
        for offset in [*range(0, SIZE, M)] * 4:
            self.read(offset)
        self.assertEqual((self.json("status")["read_cache"]["max_bytes"], self.cache()["bytes"]), (0, 0))


class Cache(SlowDriveTest):
    def test_hits_are_counted_and_shown(self):
        self.warm_up()
        reads, hits = self.drive_reads(), self.cache()["hits"]
        for _ in range(200):
            self.read(HOT)
        self.assertLess(self.drive_reads() - reads, 100)
        self.assertGreater(self.cache()["hits"] - hits, 100)
        total, memory = self.json("status")["read_cache"], os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
        self.assertTrue(0 < total["bytes"] <= total["max_bytes"] <= memory // 4, total)
        self.assertRegex(self.text("status"), r"(?m)^read cache .*%")

    def test_other_luns_get_none(self):
        for number, name in list(enumerate(KEYS))[1:]:
            for offset in [*range(0, SIZE, M)] * 2:
                self.read(offset, number)
            self.assertEqual((self.cache(name)["bytes"], self.cache(name)["hits"]), (0, 0), name)

    def test_closing_drops_the_data(self):
        self.warm_up()
        self.text("lun", "offline", "--force", "disk")
        self.write_behind_the_daemon(5)
        self.text("lun", "online", "disk")
        self.assertEqual(self.read(HOT), 5)

    def test_a_write_by_another_program_drops_the_data(self):
        self.warm_up()
        descriptors = pathlib.Path(f"/proc/{self.daemon.process.pid}/fdinfo")
        soon(lambda: subprocess.run(["grep", "-qrs", "^inotify.* mask:8 ", descriptors], check=False).returncode == 0)
        self.read(HOT)
        self.write_behind_the_daemon(5)
        soon(lambda: "event=lun_foreign_write lun=disk " in self.daemon.text().replace('"', ""))
        self.assertEqual(self.read(HOT), 5)

    def test_an_overlapping_lun_ends_the_cache(self):
        self.warm_up()
        alias = loop.attach("--direct-io=on", self.paths["disk"])
        self.addCleanup(run, "losetup", "--detach", alias)
        self.text("lun", "add", "--force", "kvm", "alias", f"path={alias}")
        self.assertEqual(self.cache()["bytes"], 0)

    def test_an_upgrade_keeps_only_the_counters(self):
        self.warm_up()
        self.read(HOT)
        before = self.cache()
        self.text("upgrade")
        self.assertEqual(self.cache(), before | {"bytes": 0})
        self.warm_up()

    def test_the_cache_returns_after_a_refused_upgrade(self):
        """The client leaves while the upgrade waits for a job. Until then, no other job is accepted."""
        self.text("lun", "add", "kvm", "file", "size=1M", f"snapshots.before=until test -e {self.dir}/go; do sleep .01; done")
        self.warm_up()
        self.request(cmd="snapshot create", luns=["file"], snapshot="s")
        with socket.socket(socket.AF_UNIX) as client:
            client.connect(str(self.socket))
            client.sendall(b'{"cmd": "upgrade"}\n')
            soon(lambda: "upgrade" in self.answer(cmd="snapshot create", luns=["file"], snapshot="s").get("error", ""))
        (self.dir / "go").touch()
        soon(lambda: "its client has gone" in self.daemon.text())
        self.assertEqual(self.cache()["bytes"], 0)
        self.warm_up()


main()
