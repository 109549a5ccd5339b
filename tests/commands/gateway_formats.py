# SPDX-License-Identifier: Apache-2.0
"""Format 1 of what gateways announce and keep in an image's metadata, by the names of the mock Ceph's files."""
import json
import os
import pathlib

from cluster_fixture import SECTIONS, ClusterTest
from command import IQN, PROGRAMS, main, soon

STORED = json.loads(pathlib.Path(__file__).with_name("gateway-formats-1.json").read_text())


class Formats(ClusterTest):
    def setUp(self):
        self.make_cluster()

    def test_announcements(self):
        local = f"{{lun: 0, name: l, path: {self.dir}/l, size: 1M, serial: abc}}"
        self.add_gateway(SECTIONS + f"  - {{name: {IQN}:local, hosts: [a], luns: [{local}]}}\n")
        self.await_rounds()
        for name in "gen", "grp", "loc":
            name = f"holdfast.hv@{name}.gw1"
            self.assertRegex((self.ceph / name).read_text(), f"^1 [0-9a-f]{{16}} {STORED[name]}$")

    def test_history_and_lineage(self):
        gateway = self.add_gateway(SECTIONS)
        soon(lambda: gateway.luns()["disk"]["state"] == "ready")
        gateway.stop()
        for name in "image.disk@holdfast_backup.job", "image.disk@holdfast_lineage":
            (self.ceph / name).write_text(STORED[name].replace("DIR", str(self.dir)))
        with gateway.config.open("a") as config:
            config.write(f"backups: [{{name: job, luns: [disk], to: {self.dir}/backups, manual: on}}]\n")
        gateway.start()
        soon(lambda: gateway.json("backup", "list")["jobs"][0]["last_success"] == "2026-12-29T12:33:58.000Z")
        self.assertEqual([gateway.json("backup", "list")["jobs"][0][key] for key in ("duration_s", "sent")], [7, 912])
        gateway.text("backup", "set", "job", f"to={self.dir}/new")
        gateway.text("backup", "run", "job")
        self.assertTrue(any(b"dd42660e328bbd53" in path.read_bytes() for path in (self.dir / "new").rglob("*") if path.is_file()))


if __name__ == "__main__":
    os.environ["PATH"] = f"{PROGRAMS}:{os.environ['PATH']}"  # the daemon runs holdfast for a destination
    main()
