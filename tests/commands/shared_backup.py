# SPDX-License-Identifier: Apache-2.0
"""Backup jobs of gateways with a shared configuration: one key, one known_hosts, and one state."""
import subprocess

from cluster_fixture import ClusterTest
from command import PROGRAMS, main, soon
from service import SECOND_PORT, start_sshd


class Backups(ClusterTest):
    def setUp(self):
        super().setUp()
        self.sshd = start_sshd(self, f"AuthorizedKeysFile {self.dir}/authorized_keys\nKexAlgorithms ecdh-sha2-nistp256\n"
                                     f"SetEnv PATH={PROGRAMS.resolve()}:/usr/bin:/bin HOME={self.dir}\n")
        self.to = f"ssh://root@127.0.0.1:{SECOND_PORT}{self.dir}/backups"

    def authorize(self, gateway):
        line = gateway.text("backup", "key", self.to)
        (self.dir / "authorized_keys").write_text(line)
        return line

    def add_job(self, gateway):
        gateway.text("backup", "add", "job", "luns=disk", f"to={self.to}", "manual=on")

    def move(self):
        self.owner.text("cluster", "move", "disk", self.standby.name)
        self.owner, self.standby = self.standby, self.owner
        self.await_settled()

    def fails(self, gateway, text, *arguments):
        outcome = gateway.holdfast(*arguments)
        self.assertEqual(outcome.status, 1, outcome)
        self.assertIn(text, outcome.err)

    def await_applied(self):
        generation = self.document()["generation"]
        for gateway in self.gateways:
            soon(lambda g=gateway: (self.ceph / f"holdfast.hv@gen.{g.name}").read_text().split()[2:3] == [str(generation)])

    def state_of_job(self):
        return self.standby.json("backup", "list")["jobs"][0]["state"]

    def test_a_directory_is_needed_on_every_gateway(self):
        self.assertIn("every gateway must mount", self.standby.text("backup", "add", "job", "luns=disk", f"to={self.dir}/b", "manual=on"))

    def test_one_key_and_one_state(self):
        line = self.authorize(self.standby)
        self.assertEqual(self.owner.text("backup", "key", self.to), line)
        self.add_job(self.standby)
        self.standby.text("backup", "run", "job")
        self.move()
        soon(lambda: self.state_of_job() == "ok")
        self.assertTrue(self.standby.json("backup", "run", "job")["luns"][0]["tracked"])
        self.owner.text("lun", "offline", "disk")
        self.standby.text("backup", "restore", "--force", "job", "disk")
        self.owner.text("lun", "online", "disk")
        self.pass_time_until(lambda: any(gateway.luns()["disk"]["state"] == "ready" for gateway in self.gateways))
        self.owner, self.standby = self.owner_of("disk"), self.standby_of("disk")
        self.standby.text("backup", "run", "job")
        max((self.dir / "backups/disk").glob("*.qcow2")).write_bytes(b"")
        self.fails(self.standby, "damaged", "backup", "verify", "job")
        self.assertEqual(self.state_of_job(), "failed")

    def test_a_second_directory_and_an_offline_lun(self):
        self.owner.text("backup", "key", f"{self.to}-first")
        self.authorize(self.standby)
        self.owner.text("lun", "add", "kvm", "archive", "backend=rbd", "image=archive", "size=1M", f"ceph_conf={self.ceph}/all.conf")
        self.owner.text("lun", "offline", "archive")
        self.owner.text("backup", "add", "job", "targets=kvm", f"to={self.to}", "manual=on")
        for count in 1, 2:
            self.fails(self.standby, "archive is offline, so it was skipped", "backup", "run", "job")
            self.assertEqual([v["lun"] for v in self.standby.json("backup", "list", "job")["versions"]], ["disk"] * count)
            self.move()
            soon(lambda: self.standby.json("backup", "list")["jobs"][0]["skipped"] == ["archive"])
            soon(lambda: self.standby.json("status")["backups"]["jobs"][0]["state"] == "elsewhere")

    def test_a_host_key_is_known_everywhere_until_it_is_removed(self):
        self.authorize(self.owner)
        self.add_job(self.owner)
        self.sshd.kill()
        for path in self.dir.glob("host*"):
            path.unlink()
        subprocess.run(["ssh-keygen", "-q", "-t", "ecdsa", "-N", "", "-f", self.dir / "host"], check=True)
        self.sshd.start()
        self.fails(self.standby, "Host key verification failed", "backup", "list", self.to)
        (self.standby.dir / "state/backup-ssh/known_hosts").write_text("")
        self.standby.text("backup", "list", self.to)
        self.await_applied()
        self.owner.text("backup", "run", "job")
        self.assertEqual((self.owner.dir / "state/backup-ssh/known_hosts.shared").read_text(),
                         self.document()["files"]["backup-ssh/known_hosts"])

    def test_an_earlier_key_still_works_and_a_removed_one_is_replaced(self):
        ssh = self.standby.dir / "state/backup-ssh"
        ssh.mkdir()
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", ssh / "id_ed25519"], check=True)
        own = (ssh / "id_ed25519.pub").read_text()
        first = self.authorize(self.owner)
        self.assertEqual(self.standby.text("backup", "key", self.to), first)
        (self.dir / "authorized_keys").write_text(own)
        self.add_job(self.standby)
        (ssh / "id_ed25519").unlink()
        second = self.authorize(self.standby)
        self.assertNotEqual(second, first)
        soon(lambda: self.owner.text("backup", "key", self.to) == second)
        self.owner.text("backup", "run", "job")


if __name__ == "__main__":
    main()
