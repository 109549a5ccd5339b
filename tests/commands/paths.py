# SPDX-License-Identifier: Apache-2.0
"""Expected and actual paths, refused hosts, and the commands that would cut a host off. tests/unit/test_paths.c has the timing."""
import time

import nexus
from command import IQN, ISCSI_PORT, TARGET, CommandTest, main, soon
from redundancy_fixture import Host, TwoNetworks


class Paths(TwoNetworks, CommandTest):
    def setUp(self):
        super().setUp()
        self.a = Host(self, "a")
        self.a.connect(self)

    def becomes(self, state, *kinds):
        def matches():
            status = self.request(cmd="status")
            return (status["hosts"]["list"][0]["state"], *(problem["kind"] for problem in status["problems"])) == (state, *kinds)
        soon(matches)

    def restart(self):
        self.daemon.process.terminate()
        soon(lambda: not self.socket.exists())
        self.a.drop()
        self.assertEqual(self.daemon.process.wait(), 0)
        self.start_daemon()

    def test_a_lost_path_is_missed_until_it_is_forgotten(self):
        self.a.unplug(2)
        for event in self.a.writes, self.a.log_out, lambda: self.text("upgrade"), self.restart:
            event()
            self.a.connect(self)
            self.becomes("degraded", "host_paths")
            self.assertEqual([host["had"] for host in self.request(cmd="status")["one_path"]], [2])
            self.assertIn("from 127.0.2.97 at portal net2", self.request(cmd="status")["problems"][0]["text"])
        self.assertRegex(self.text("--wide", "host", "list"), r"\na .* 1 of 2 paths\nb .* new\n")
        self.assertRegex(self.text("host", "paths", "a"), r"net1 +127.0.1.97 +up .*\n.* net2 +127.0.2.97 +lost")
        self.assertEqual([path["portal"] for path in self.json("host", "forget-paths", "a")["paths"]], ["net2"])
        self.restart()
        self.a.connect(self)
        self.becomes("ok")

    def test_a_witness_does_not_repeat_a_lost_path(self):
        self.a.log_out()
        self.text("lun", "add", "kvm", "quorum", "backend=memory", "size=1M", "type=witness")
        self.text("lun", "remove", "--force", "disk")
        self.text("upgrade", "--force")
        self.a.connect(self)
        self.a.unplug(2)
        soon(lambda: time.sleep(0.2) or ": a has lost a path" in self.text("witness", "show"))
        self.becomes("degraded", "host_paths")
        self.text("host", "forget-paths", "a")
        self.becomes("ok")

    def test_removed_portals_and_denied_hosts_are_not_missed(self):
        self.assertIn(self.a.initiator, self.refused(1, "needs_force", "portal", "remove", "net2"))
        self.text("portal", "remove", "net2", "--force")
        self.becomes("ok")
        self.text("initiator", "deny", "kvm", "a")
        self.a.drop()
        self.a.cards = [1]
        self.a.connect(self)
        self.becomes("new")
        self.assertIn("admits other hosts", self.text("host", "show", "a"))

    def test_changes_that_cut_a_host_off(self):
        for command in ("portal set net1 group=9", "portal set net1 networks=127.9.0.0/16", "target set kvm networks=127.9.0.0/16",
                        "target set kvm portals=net1", f"host set a initiators={self.a.initiator}2", "host remove a", "lun unmap disk a"):
            with self.subTest(command):
                self.assertIn(self.a.initiator, self.refused(1, "needs_force", *command.split()))

    def test_a_silent_host_is_lost(self):
        self.a.drop()
        self.becomes("off")
        self.config.write_text(self.config.read_text().replace("nop_interval: 3600", "nop_interval: 1, nop_timeout: 1"))
        self.restart()
        self.a.connect(self)
        self.becomes("lost", "host_lost")
        self.assertRegex(self.problem()["text"], "a has lost all .* at portal net[12][.]")

    def problem(self):
        problem, = self.request(cmd="status")["problems"]
        self.assertEqual((problem["subject"], problem["repair"]), (self.a.initiator, None))
        return problem

    def await_sessions(self, count):
        soon(lambda: self.request(cmd="status")["sessions"] == count)

    def reboot(self, *hosts):
        for host in self.a, *hosts:
            host.log_out()
        self.await_sessions(0)
        self.a.connect(self)

    def second_target(self, *keys):
        self.text("target", "add", f"{IQN}:quorum", "hosts=a")
        self.text("lun", "add", "quorum", "vote", "backend=memory", "size=1M", *keys)
        return Host(self, "a", target=f"{IQN}:quorum")

    def test_a_host_without_a_witness_may_return_to_one_target(self):
        other = self.second_target()
        other.connect(self)
        self.reboot(other)
        self.becomes("ok")

    def test_a_witness_that_is_masked_does_not_count(self):
        other = self.second_target()
        self.text("lun", "add", "quorum", "hidden", "backend=memory", "size=1M", "type=witness")
        self.text("lun", "unmap", "hidden", "a", "--force")
        self.text("upgrade", "--force")  # starts the witness's reactor
        other.connect(self)
        self.reboot(other)
        self.becomes("ok")

    def test_a_cluster_node_returns_to_one_target(self):
        quorum = self.second_target("type=witness")
        self.text("upgrade", "--force")  # starts the witness's reactor
        self.reboot()
        self.becomes("ok")  # it has never used that target
        quorum.connect(self)
        for event in lambda: self.reboot(quorum), self.reboot, self.restart:
            event()
            self.a.connect(self)
            self.becomes("degraded", "host_disks")
        self.assertRegex(self.problem()["text"], "a cannot use LUN vote, because .* no session to target .*quorum[.].* portal net")
        quorum.connect(self)
        self.becomes("ok")
        self.reboot(quorum)
        self.becomes("degraded", "host_disks")
        self.text("lun", "remove", "--force", "vote")
        self.becomes("ok")

    def test_targets_that_are_used_on_demand(self):
        quorum = self.second_target()
        quorum.connect(self)
        quorum.log_out()
        self.await_sessions(2)
        self.becomes("ok")
        self.a.log_out()
        self.await_sessions(0)
        self.text("host", "forget-paths", "a")
        for host in [quorum, self.a] * 2:
            host.connect(self)
            self.becomes("ok")
            host.log_out()
            self.await_sessions(0)

    def test_key_on_one_path(self):
        one, two, b = (self, 1), (self, 2), Host(self, "b", cards=[1])
        b.connect(self)
        for kind in 1, 8, 7, 6, 5:
            self.a.does(one, "register", "0xa")
            self.a.does(one, "clear", "0xa")
            self.a.does(one, "register", "0xa")
            self.becomes("ok")
            self.a.does(one, "reserve", "0xa", kind)
            self.becomes(*["ok"] if kind == 1 else ["degraded", "host_key"])
        self.assertFalse(self.a.writes_through(two))
        self.assertIn("a cannot write to LUN disk through a path at portal net2", self.problem()["text"])
        self.a.isid = 2
        self.reboot(b)
        self.becomes("ok")  # its key is that of an earlier session
        self.a.does(two, "register", "0xa")
        self.assertIn("portal net1", self.problem()["text"])
        self.a.does(one, "register", "0xa")
        other_vm, doctor = Host(self, "a"), Host(self, "doctor")
        other_vm.isid, doctor.isid, doctor.initiator = 3, 0x4844, self.a.initiator
        for host in other_vm, doctor, b:
            host.connect(self)
        self.becomes("ok")
        b.does(one, "register", "0xb")
        b.does(one, "preempt", "0xb", "0xa")
        self.becomes("ok")

    def second_sessions(self):
        host = Host(self, "a")
        host.isid = 2
        host.connect(self)
        return host

    def test_missing_sessions(self):
        self.second_target("type=witness").connect(self)
        self.text("upgrade", "--force")  # starts the witness's reactor
        self.text("host", "set", "a", "sessions_per_path=2")
        self.becomes("degraded", "host_paths")
        self.assertRegex(self.problem()["text"], "a has 1 of 2 sessions to .*kvm on the path from .* at portal net")
        second = self.second_sessions()
        self.becomes("ok")
        self.assertEqual([(p["sessions"], p["expected_sessions"]) for p in self.json("host", "paths", "a")["paths"]],
                         [(2, 2), (2, 2), (1, 1), (1, 1)])
        second.unplug(2)
        soon(lambda: self.request(cmd="status")["problems"])
        self.assertRegex(self.problem()["text"], "1 of 2 sessions .* at portal net2")
        self.a.unplug(2)
        soon(lambda: "a has one path left" in str(self.request(cmd="status")["problems"]))
        self.a.unplugged.clear()
        self.a.connect(self)
        self.text("host", "set", "a", "sessions_per_path=")
        self.becomes("ok")

    def test_each_expected_session_needs_the_key(self):
        second = self.second_sessions()
        self.text("host", "set", "a", "sessions_per_path=2")
        for host, network in (self.a, 1), (self.a, 2), (second, 1):
            host.does((self, network), "register", "0xa")
        self.a.does((self, 1), "reserve", "0xa", 5)
        self.becomes("degraded", "host_key")
        self.assertIn("portal net2", self.problem()["text"])
        second.does((self, 2), "register", "0xa")
        self.becomes("ok")

    def test_sessions_must_fit_the_limits(self):
        for count in 0, 9:
            self.assertIn("1 to 8", self.holdfast("host", "set", "a", f"sessions_per_path={count}").err)
        self.text("config", "set", "limits.sessions=17")
        self.assertIn("up to 18 sessions", self.refused(1, "needs_force", "host", "set", "a", "sessions_per_path=8"))
        self.text("config", "set", "limits.sessions=")
        self.text("host", "set", "a", "sessions_per_path=8")
        for n in 3, 4:
            self.text("portal", "add", f"net{n}", f"listen=127.0.{n}.1:{ISCSI_PORT}")
        self.text("host", "add", "hv", "initiators=iqn.1991-05.com.microsoft:hv", "sessions_per_path=8")
        self.text("initiator", "allow", TARGET, "hv")
        fifth = "portal", "add", "net5", f"listen=127.0.5.1:{ISCSI_PORT}"
        self.assertIn("up to 40 sessions (expected at most 32", self.refused(1, "needs_force", *fifth))
        self.text("host", "set", "hv", "sessions_per_path=6")
        self.text(*fifth)
        for n in range(6, 26):
            self.text("portal", "add", "--force", f"net{n}", f"listen=127.0.{n}.1:{ISCSI_PORT}")
        self.text("host", "set", "hv", "sessions_per_path=")
        said = self.refused(1, "needs_force", "portal", "add", "net26", f"listen=127.0.26.1:{ISCSI_PORT}")
        self.assertIn("one host would have up to 208 sessions (expected at most 203", said)

    def test_windows_has_32_paths_to_a_disk(self):
        self.text("host", "add", "hv", "initiators=iqn.1991-05.com.microsoft:hv")
        self.text("initiator", "allow", TARGET, "hv")
        for n in range(3, 33):
            self.text("portal", "add", f"net{n}", f"listen=127.0.{n}.1:{ISCSI_PORT}")
        self.text("host", "script", "hv")
        last = "portal", "add", "net33", f"listen=127.0.33.1:{ISCSI_PORT}"
        self.assertIn("up to 33 sessions (expected at most 32", self.refused(1, "needs_force", *last))
        self.text("host", "set", "hv", "script_networks=127.0.0.0/20")
        self.text(*last)
        self.text("host", "script", "hv")
        self.assertIn("33 sessions to one target", self.refused(1, "refused", "host", "script", "hv", "network=127.0.0.0/8"))

    def test_windows_has_256_sessions(self):
        for n in 3, 4:
            self.text("portal", "add", f"net{n}", f"listen=127.0.{n}.1:{ISCSI_PORT}")
        self.text("host", "add", "hv", "initiators=iqn.1991-05.com.microsoft:hv", "sessions_per_path=8")
        for n in range(8):
            self.text("target", "add", f"{IQN}:t{n}", "hosts=hv")
        self.text("host", "script", "hv")
        self.assertIn("up to 288 sessions (expected at most 256", self.refused(1, "needs_force", "initiator", "allow", TARGET, "hv"))
        self.text("initiator", "allow", "--force", TARGET, "hv")
        self.assertIn("288 sessions (expected at most 256", self.refused(1, "refused", "host", "script", "hv"))
        self.text("host", "script", "hv", "platform=kvm")

    def test_each_change_must_fit_the_limits(self):
        def needs_force(*command):
            self.assertIn("up to 40 sessions (expected at most 32", self.refused(1, "needs_force", *command))
        for n in 3, 4, 5:
            self.text("portal", "add", f"net{n}", f"listen=127.0.{n}.1:{ISCSI_PORT}")
        self.text("host", "add", "hv", "initiators=iqn.1991-05.com.microsoft:hv", "sessions_per_path=8")
        needs_force("initiator", "allow", TARGET, "hv")
        needs_force("target", "add", f"{IQN}:more", "hosts=hv")
        self.text("target", "add", f"{IQN}:more", "hosts=hv", "portals=net1")
        needs_force("target", "set", "more", "portals=")
        self.text("lun", "add", "more", "quorum", "backend=memory", "size=1M", "type=witness")
        self.text("target", "set", "more", "portals=")
        needs_force("lun", "add", "more", "data", "backend=memory", "size=1M")
        self.assertIn("up to 40 sessions", self.text("initiator", "allow", "--force", TARGET, "hv"))
        self.text("initiator", "deny", TARGET, "hv")

    def test_the_registrations_of_64_hosts(self):
        def set_last(count):
            return "host", "set", "h63", f"sessions_per_path={count}"
        hosts = "".join(f'  - {{name: h{i}, group: all, initiators: ["{IQN}:h{i}"], sessions_per_path: {7 if i < 25 else 6}}}\n'
                        for i in range(64))
        self.a.log_out()
        self.config.write_text(self.config.read_text().replace("hosts:\n", f"hosts:\n{hosts}", 1).replace("[a, b]", "[all]"))
        self.text("reload")
        self.assertIn("one target would have up to 820", self.refused(1, "needs_force", *set_last(7)))
        self.text(*set_last(8), "--force")
        self.text(*set_last(7))

    def test_a_host_has_time_to_register(self):
        self.daemon.command = ("env", "-u", "HOLDFAST_PATHS_FAST", *self.daemon.command)
        self.restart()
        self.a.connect(self)
        self.a.does((self, 1), "register", "0xa")
        self.a.does((self, 1), "reserve", "0xa", 5)
        self.becomes("degraded")

    def test_reinstalled_host(self):
        new = Host(self, "a")
        new.initiator = f"{IQN}:fresh"
        self.a.log_out()
        soon(lambda: new.connect(self) or self.request(cmd="status")["problems"])
        self.becomes("refused", "host_refused")
        self.assertRegex(self.problem()["text"], f"login of .*a to .*kvm from .* unknown initiator name {new.initiator}")
        self.text(*self.problem()["commands"][-1]["command"].split()[1:])
        new.connect(self)
        self.becomes("ok")

    def test_a_reboot_is_no_outage(self):
        def vanish(first_command, *hosts):
            for host in hosts:
                host.lose(list(host.sessions))
            self.await_sessions(4 - 2 * len(hosts))
            for host in hosts:
                host.connect(self)
                nexus.ask(host.sessions[self, 1], 0, first_command, True)
                host.writes()

        def incidents():
            return [(e["kind"], e["subject"][-1]) for e in self.request(cmd="history")["events"] if e["event"] == "incident"]
        inquiry, report_luns, b = "120000002400", "a00000000000000002000000", Host(self, "b")
        b.connect(self)
        for _ in range(3):
            vanish(inquiry, self.a)
        vanish(report_luns, b)
        vanish("12010000ff00", b)  # as Linux after a reconnection
        soon(lambda: self.text("history").count("had no path") == 5)
        self.assertEqual(incidents(), [("host_outage", "b")])
        vanish(report_luns, self.a, b)
        soon(lambda: sorted(incidents()) == [("host_outage", name) for name in "abb"])

    def test_strangers(self):
        Host(self, "stranger").connect(self)
        self.assertEqual([host["host"] for host in self.request(cmd="status")["hosts"]["list"]], ["a", "b"])
        self.becomes("ok")

    def test_changed_secret(self):
        self.a.log_out()
        self.a.secret = self.json("secret", "set", "a", "--generate", "--user", "a")["secret"]
        self.a.connect(self)
        secret = self.json("secret", "set", "a", "--generate", "--keep-previous")["secret"]
        self.becomes("ok")
        self.text("secret", "retire", "a", "--force")
        self.text("upgrade")
        self.becomes("degraded", "host_credentials")
        for command in ["session", "close", self.a.initiator], ["portal", "set", "net1", "congestion=reno"]:
            self.assertIn(self.a.initiator, self.refused(1, "needs_force", *command))
        self.assertTrue(self.a.writes())
        self.text("session", "close", "--force", self.a.initiator)
        self.a.drop()
        self.a.connect(self)
        self.becomes("refused", "host_refused")
        self.assertRegex(self.text("host", "show", "a"), "refused because .*CHAP")
        self.a.secret = secret
        self.a.connect(self)
        self.becomes("ok")

    def test_changed_mutual_secret(self):
        def rotate():
            return self.json("secret", "set", "a", "--generate", "--mutual", "--user", "target")["secret"]
        self.a.log_out()
        self.a.secret = self.json("secret", "set", "a", "--generate", "--user", "a")["secret"]
        rotate()
        self.a.connect(self)
        self.a.mutual = rotate()
        self.becomes("ok")  # these sessions have not asked for it
        self.a.log_out()
        self.a.connect(self)
        self.text("upgrade")
        self.becomes("ok")
        rotate()
        self.becomes("degraded", "host_credentials")
        self.refused(1, "needs_force", "session", "close", self.a.initiator)

    def test_can_stop(self):
        done = self.holdfast("can-stop")
        self.assertEqual((done.status, done.out), (1, "no: a would lose LUN disk, which only this server has\n"))
        self.a.log_out()
        self.assertEqual(self.json("can-stop"), {"can_stop": True, "reasons": [], "moves": []})

    def test_can_stop_ignores_luns_that_the_host_cannot_use(self):
        self.text("lun", "add", "kvm", "other", "backend=memory", "size=1M")
        self.text("lun", "unmap", "--force", "disk", "a")
        self.assertIn("a would lose LUN other", self.holdfast("can-stop").out)
        self.text("lun", "offline", "--force", "other")
        self.text("can-stop")

    def test_can_stop_waits_for_hosts_that_reconnect(self):
        soon((self.dir / "state/host-paths").exists)
        self.daemon.kill()
        self.daemon.command = ("env", "-u", "HOLDFAST_PATHS_FAST", *self.daemon.command)
        self.start_daemon()
        self.assertIn("a would lose LUN disk", self.holdfast("can-stop").out)

    def test_an_outdated_secret_does_not_protect_other_hosts(self):
        Host(self, "b").connect(self)
        self.text("secret", "set", "b", "--generate", "--user", "b")
        self.becomes("ok", "host_credentials")
        self.text("session", "close", self.a.initiator)

    def test_damaged_file(self):
        self.assertTrue(self.daemon.kill())
        (self.dir / "state/host-paths").write_text('{"host_paths": 1, "hos')
        self.start_daemon()
        soon(lambda: "event=host_paths" in self.daemon.text())
        self.becomes("new")


main()
