# SPDX-License-Identifier: Apache-2.0
"""The steps of docs/troubleshooting.md and docs/explain-failover.md, with the output that they show."""
from command import main, soon
from manual import guide
from manual_fixture import GuideTest

DISK, KEY1, KEY2, REGISTRANTS_ONLY = {"lun": 0}, "0xa1", "0xb2", 5


class Guides(GuideTest):
    ADDRESSES = GuideTest.ADDRESSES[:1]
    INIT = GuideTest.INIT.replace("--network 10.77.2.0/24 ", "")

    def join(self, host, key):
        sessions = [self.log_in(host, target) for target in ("quorum", "data")]
        for session in sessions:
            self.initiators.does("register", session, DISK, key)
        return sessions

    def test_troubleshooting(self):
        self.text("lun", "offline", "sql")
        self.run_guide("troubleshooting", "status", wait=True)
        self.run_guide("troubleshooting", "repair")
        self.run_guide("troubleshooting", "result", wait=True)

    def test_changes(self):
        self.shell("holdfast host set hv1 iops=5000; SUDO_USER=alice holdfast host set hv1 iops=500")
        self.run_guide("troubleshooting", "changes", wait=True)

    def test_a_renamed_host_keeps_its_secret(self):
        old, new = "iqn.1991-05.com.microsoft:hv1.example.com", "iqn.2026-11.com.example:a2"
        self.assertIn("host set HOST initiators=IQN", self.attempt(f"holdfast host script {new}").stdout)
        self.assertIn("host set HOST initiators=IQN", self.shell(f"holdfast initiator allow --dry-run data {new}"))
        self.shell("holdfast target add --force iqn.2026-11.com.example:open")
        self.assertIn("without the CHAP secret", self.shell(f"holdfast initiator allow --dry-run open {old}"))
        self.assertNotIn("WARNING", self.shell("holdfast initiator allow --dry-run open hv1"))

        self.stand_in("ssh", f"grep {new}")
        for block in guide("troubleshooting", "renamed"), guide("troubleshooting", "script"):
            self.shell(block.replace(" a ", " hv1 "))
        self.log_in("hv1", "data")
        self.assertEqual(self.initiators.tell("login", "iqn.2026-11.com.example:data", new), "refused 0201")

    def test_explain_a_failover(self):
        hosts, owner = self.initiators, self.join("hv1", KEY1)
        for session in owner:
            hosts.does("reserve", session, DISK, KEY1, REGISTRANTS_ONLY)
        challenger = self.join("hv2", KEY2)
        for session in owner:
            hosts.tell("drop", session)
        soon(lambda: self.request(cmd="witness show")["luns"][0]["nodes"][0]["gone"])
        self.assertEqual(hosts.tell("reserve", challenger[0], DISK["lun"], KEY2, REGISTRANTS_ONLY), "status 18")
        for session in challenger:
            hosts.does("preempt", session, DISK, KEY2, KEY1)
        self.run_guide("explain-failover", "explain", wait=True)
        self.run_guide("explain-failover", "log", wait=True)
        self.run_guide("explain-failover", "data", wait=True)
        self.run_guide("explain-failover", "history", wait=True)
        self.join("hv1", KEY1)
        self.run_guide("explain-failover", "back", wait=True)


if __name__ == "__main__":
    main()
