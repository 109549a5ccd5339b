# SPDX-License-Identifier: Apache-2.0
"""The guides' sections on a UPS, new storage addresses, configuration management and the upgrade of Debian."""
import concurrent.futures

from command import HANG_S, main, soon
from manual_fixture import GuideTest

PREFIX = "iqn.2026-11.com.example"
DISK, KEY, REGISTRANTS_ONLY = {"lun": 0}, "0xa", 5


class Operations(GuideTest):
    ADDRESSES = [f"10.77.{n}.1/24" for n in (1, 2, 3)]
    INIT = f"--platform kvm --network 10.77.1.0/24 --network 10.77.2.0/24 --prefix {PREFIX} --host a={PREFIX}:a --disk csv1=10G"

    def systemctl(self, *words):
        super().systemctl(*(("stop", "holdfast") if words == ("poweroff",) else words))

    def test_ups_waits_for_the_hosts(self):
        session = self.log_in("a", "data")
        self.initiators.does("register", session, DISK, KEY)
        self.initiators.does("reserve", session, DISK, KEY, REGISTRANTS_ONLY)
        self.stand_in("sleep", f"touch {self.dir}/waited; exec /usr/bin/sleep 0.2")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            script = pool.submit(self.run_guide, "operate", "ups")
            soon((self.dir / "waited").exists)
            self.initiators.does("fill", session, DISK, 0, 512, 7)
            self.initiators.tell("logout", session)
            self.assertRegex(script.result(HANG_S), r"(?s)\Ano: a would lose .*\nyes: [^\n]*\n\Z")
        self.assertIsNone(self.daemon.process)
        self.shell("systemctl start holdfast")
        soon(lambda: "0x000000000000000a" in self.text("pr", "show", "csv1"))
        with open("/srv/holdfast/csv1.img", "rb") as disk:
            self.assertEqual(disk.read(512), b"\7" * 512)

    def test_ups_does_not_wait_for_ever(self):
        self.log_in("a", "data")
        self.assertIn("not waiting any longer", self.run_guide("operate", "ups", replace={"300": "0.2"}))
        self.assertIsNone(self.daemon.process)

    def test_new_addresses(self):
        targets, identity = ("data", "quorum"), self.luns()["csv1"]["naa"]
        old, kept = ([self.log_in("a", target, network) for target in targets] for network in (1, 2))
        self.stand_in("ssh", "grep -q 10.77.3.1:3260")
        self.run_guide("multipath", "address-add")
        new = [self.log_in("a", target, 3) for target in targets]
        self.run_guide("multipath", "address-check", wait=True)
        self.assertIn("a path to iqn.2026-11.com.example:data would end", self.run_guide("multipath", "address-remove", statuses=[1]))
        for session in old:
            self.initiators.tell("logout", session)
        soon(lambda: self.request(cmd="status")["sessions"] == len(kept + new))
        self.run_guide("multipath", "address-remove")
        for session in kept[0], new[0]:
            self.initiators.does("fill", session, DISK, 0, 512, 7)
        self.assertNotIn("10.77.1.1", self.text("host", "script", "a"))
        self.assertEqual([path["state"] for path in self.request(cmd="host paths")["paths"]], ["up"] * 4)
        self.assertEqual((self.luns()["csv1"]["naa"], self.json("status")["health"]), (identity, "ok"))

    def test_a_managed_file(self):
        def permissions():
            status = self.config.stat()
            return status.st_uid, status.st_gid, status.st_mode

        template, before = self.dir / "new.yaml", permissions()
        template.touch(0o600)
        template.write_text(self.config.read_text().replace('size: "10G"', 'size: "10G"\n        iops: 500'))
        self.assertRegex(self.run_guide("operate", "managed"), "change +lun +csv1 .* iops")
        self.assertIn("nothing changes", self.run_guide("operate", "managed"))
        self.assertEqual(permissions(), before)
        installed = self.config.read_text()
        template.write_text(installed + "nonsense: 1\n")
        self.run_guide("operate", "managed", statuses=[1])
        self.assertEqual(self.config.read_text(), installed)

    def test_a_restart_applies_a_refused_file(self):
        self.log_in("a", "data")
        self.config.write_text(self.config.read_text().replace("10.77.1.", "10.77.3."))
        self.assertEqual(self.holdfast("reload").status, 1)
        self.shell("systemctl restart holdfast")
        self.assertIn("10.77.3.1", self.text("portal", "list"))

    def test_repeated_commands(self):
        self.shell("install -d -o holdfast /srv/backup")
        for command, status, edits in (
                ("lun add data more size=1G", 1, False), (f"host add b={PREFIX}:b", 1, False),
                ("backup add nightly luns=more to=/srv/backup manual=on", 1, False), ("lun set more iops=100", 0, False),
                ("host set b iops=100", 0, False), ("target set data alias=data", 0, False), ("config set log_level=debug", 0, False),
                ("lun resize more 2G", 0, False), ("lun map more b", 0, False), ("lun offline more", 0, False),
                ("lun online more", 0, False), ("lun resize more +1G", 0, True), ("secret set b --generate", 0, True),
                ("host remove b", 1, False)):
            with self.subTest(command):
                self.text(*command.split())
                before = self.config.read_text()
                done = self.holdfast("--json", *command.split())
                self.assertEqual((done.status, self.config.read_text() != before), (status, edits), done)
                if not status:
                    self.assertEqual(bool(done.json()["changes"]), edits)

    def test_checks_around_an_upgrade_of_debian(self):
        """tests/package/run.sh tests that apt does not keep the doctor with another libiscsi."""
        self.run_guide("upgrade", "debian-before")
        self.shell("systemctl restart holdfast")
        self.run_guide("upgrade", "debian-after", wait=True)


if __name__ == "__main__":
    main()
