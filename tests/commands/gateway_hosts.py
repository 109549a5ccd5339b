# SPDX-License-Identifier: Apache-2.0
"""LUNs go where their hosts have sessions, and a stopped gateway stays a member."""
from cluster_fixture import SECTIONS, ClusterTest, Gateway, read
from command import IQN, ISCSI_PORT, main, soon


class TwoPortals(Gateway):
    """The portal groups are those of `init`, and the hosts use only the second one."""

    def configuration(self) -> str:
        unused = f'{{name: unused, listen: "127.0.1.{self.number}:{ISCSI_PORT}", group: {self.number}01}}'
        return super().configuration().replace(f"group: {self.number}}}", f"group: {self.number}02}}, {unused}")


class Sessions(ClusterTest):
    GATEWAY = TwoPortals

    def setUp(self) -> None:
        super().setUp()
        self.initiators = self.hosts()

    def login(self, host: str, *gateways: Gateway) -> list[int]:
        sessions = [gateway.login(self.initiators, host) for gateway in gateways]
        self.assertTrue(all(isinstance(session, int) for session in sessions), sessions)
        for session in sessions:
            self.initiators.tell("pings", session, 1)
        return sessions

    def await_hosts(self, *counts: int) -> None:
        soon(lambda: all(tuple(g["hosts"] for g in gateway.status()["gateways"]) == counts for gateway in self.running()))
        self.await_rounds()

    def refusal(self, gateway: Gateway, *words: str) -> str:
        done = gateway.bare("--socket", gateway.socket, "cluster", *words)
        self.assertEqual(done.status, 1, done)
        return str(done.err)

    def owners(self) -> set[str]:
        return {lun["served"] and lun["gateway"] for lun in self.running()[0].status()["luns"]}

    def moves(self, gateway: Gateway) -> list[tuple[str, str]]:
        """The reasons for the moves of `disk` in the history."""
        events = gateway.json("history")["events"]
        return [(e["event"], e["text"].partition("because ")[2]) for e in events if e["kind"] == "move" and " disk " in e["text"]]

    def test_luns_avoid_a_new_gateway_without_sessions(self) -> None:
        self.add_gateway("targets: []\n")
        self.login("a", self.owner, self.standby)
        self.await_hosts(1, 1, 0)
        for number in range(5):
            self.add_lun(self.owner, f"d{number}")
        soon(lambda: self.owners() == {"gw1", "gw2"})
        self.await_settled()
        self.owner.text("cluster", "maintenance", "on")
        soon(lambda: self.owners() == {"gw2"})
        self.owner.text("cluster", "maintenance", "off")
        self.standby.stop()
        soon(lambda: self.owners() == {"gw1"})
        self.standby.start()
        self.login("a", self.standby)
        self.await_hosts(1, 1, 0)
        self.owner.kill()
        self.await_rounds()  # both see its last heartbeat at the same time
        while any(lun["alive"] for lun in self.standby.status()["luns"] if lun["gateway"] == "gw1"):
            self.tick()
        soon(lambda: self.owners() == {"gw2"})

    def test_a_host_that_reaches_only_the_owner(self) -> None:
        self.login("a", self.owner)
        self.login("b", self.owner, self.standby)
        self.await_hosts(2, 1)
        for said in self.refusal(self.owner, "maintenance", "on"), self.refusal(self.standby, "move", "disk", "gw2"):
            self.assertRegex(said, "(?s): host a has no session at gateway gw2 and would lose LUN disk\n.*--force")
        self.assertIn("no gateway gw9", self.refusal(self.owner, "move", "disk", "gw9"))
        self.owner.text("cluster", "move", "disk", "gw2", "--force")
        self.owner.text("cluster", "move", "disk", "gw1")
        self.owner.text("cluster", "maintenance", "on", "--force")
        self.assertEqual(self.owners(), {"gw2"})
        told = [("job", f"{name} was told to by 'holdfast cluster move'.") for name in ("gw1", "gw2")]
        soon(lambda: self.moves(self.owner) == [*told, ("job", "gw1 is in maintenance mode.")])

    def test_luns_follow_a_host_that_loses_their_owner(self) -> None:
        """`disk` and `held` stay while their reservations admit b only at the owner."""
        def places() -> dict[str, str]:
            return {lun["name"]: lun["served"] and lun["gateway"] for lun in self.owner.status()["luns"]}
        self.owner.text("config", "set", "limits.nop_interval=1", "limits.nop_timeout=3600")
        self.standby.stop()
        self.owner.stop()
        self.owner.daemon.command = ("env", "HOLDFAST_PATHS_FAST=1", *self.owner.daemon.command)
        self.owner.start()
        soon(lambda: self.owners() == {"gw1"})
        self.standby.start()
        lost, = self.login("a", self.owner)
        self.await_hosts(1, 0)
        for name in "one", "two":
            self.add_lun(self.owner, name, "snapshots.group=g", "snapshots.every=52w")
        self.add_lun(self.owner, "held")
        soon(lambda: list(places().values()) == ["gw1"] * 4)
        self.login("a", self.standby)
        first, _ = self.login("b", self.owner, self.standby)
        self.reserve_for(first)
        soon(lambda: self.initiators.tell("reserve6", first, 3) == "status 00")
        self.await_hosts(2, 2)
        self.initiators.tell("drop", lost)
        self.await_hosts(1, 2)
        for _ in range(12):  # 10.8 of 11 s
            self.tick()
        self.assertEqual(self.owners(), {"gw1"})
        self.tick()
        soon(lambda: places()["one"] == places()["two"] == "gw2")
        soon(lambda: "a cannot use LUN disk" in self.owner.holdfast("status", "--check").out.partition("CRITICAL")[2])
        self.assertEqual(places()["disk"], "gw1")
        self.assertEqual(self.initiators.tell("clear", first, 0, 1), "status 00")
        soon(lambda: places()["disk"] == "gw2" and ("incident", "gw1 lost contact with a running host.") in self.moves(self.owner))
        self.assertEqual(places()["held"], "gw1")

    def test_a_reservation_on_any_member_keeps_a_group(self) -> None:
        self.shorten_the_wait_for_stranded_hosts()
        lost, = self.login("a", self.owner)
        self.await_hosts(1, 0)
        for name in "a1", "a2", "b1", "b2":
            self.add_lun(self.owner, name, f"snapshots.group={name[0]}", "snapshots.every=52w")
        soon(lambda: [lun["state"] for lun in self.owner.luns().values()] == ["ready"] * 5)
        self.login("a", self.standby)
        holder, _ = self.login("b", self.owner, self.standby)
        for lun in 1, 4:
            soon(lambda n=lun: self.initiators.tell("reserve6", holder, n) == "status 00")
        self.await_hosts(2, 2)
        self.initiators.tell("drop", lost)
        self.await_hosts(1, 2)
        self.check_only_disk_moves()

    def check_only_disk_moves(self) -> None:
        self.pass_time_until(lambda: self.standby.luns()["disk"]["state"] == "ready")
        self.await_rounds()
        self.assertEqual([name for name, lun in self.owner.luns().items() if not lun["served"]], ["disk"])

    def reserve_for(self, *sessions: int, lun: int = 0, kind: int = 5) -> None:
        for session in sessions:
            soon(lambda s=session: self.initiators.tell("register", s, lun, 1) == "status 00")
        self.assertEqual(self.initiators.tell("reserve", sessions[0], lun, 1, kind), "status 00")

    def shorten_the_wait_for_stranded_hosts(self) -> None:
        for gateway in self.gateways:
            gateway.text("config", "set", "limits.nop_interval=1", "limits.nop_timeout=3600")
        self.owner.text("upgrade")

    def test_a_reserved_lun_follows_when_each_writer_has_its_key_there(self) -> None:
        """Like Linux with scsi_dh_alua, the hosts send no I/O to the standby."""
        self.shorten_the_wait_for_stranded_hosts()
        a, b = (self.login(host, self.owner, self.standby) for host in "ab")
        self.initiators.tell("isid", 2)
        late, = self.login("b", self.standby)
        self.reserve_for(*a, *b)
        self.await_hosts(2, 2)
        self.initiators.tell("drop", a[0])
        self.await_hosts(1, 2)
        self.check_stays_for_a_while()
        soon(lambda: self.initiators.tell("register", late, 0, 1) == "status 00")
        soon(lambda: self.owners() == {"gw2"})
        for session in a[1], b[1], late:
            soon(lambda s=session: self.initiators.tell("write_at", s, 0, 0, 512) == "status 00")
        soon(lambda: ("incident", "gw1 lost contact with a running host.") in self.moves(self.owner))

    def check_stays_for_a_while(self, owner: str = "gw1", ticks: int = 15) -> None:
        """15 ticks are 13.5 s, and a host is stranded after 11 s."""
        for _ in range(ticks):
            self.tick()
        self.assertEqual(self.owners(), {owner})

    def test_a_reserved_lun_waits_for_a_key_at_the_next_owner(self) -> None:
        """After a move the host's writes would fail. Until then they only wait for its path."""
        self.shorten_the_wait_for_stranded_hosts()
        lost, left = self.login("a", self.owner, self.standby)
        self.reserve_for(lost)
        self.await_hosts(1, 1)
        self.initiators.tell("drop", lost)
        self.await_hosts(0, 1)
        self.check_stays_for_a_while()
        soon(lambda: self.initiators.tell("register", left, 0, 1) == "status 00")
        self.pass_time_until(lambda: self.owners() == {"gw2"})
        soon(lambda: self.initiators.tell("write_at", left, 0, 0, 512) == "status 00")

    def test_a_key_of_an_earlier_session_admits_no_move(self) -> None:
        self.shorten_the_wait_for_stranded_hosts()
        lost, earlier = self.login("a", self.owner, self.standby)
        self.reserve_for(lost, earlier, *self.login("b", self.owner, self.standby))
        self.initiators.tell("logout", earlier)
        self.initiators.tell("isid", 2)
        self.login("a", self.standby)
        self.await_hosts(2, 2)
        self.initiators.tell("drop", lost)
        self.await_hosts(1, 2)
        self.check_stays_for_a_while()

    def test_io_over_a_standby_path_moves_nothing(self) -> None:
        self.shorten_the_wait_for_stranded_hosts()
        holder, = self.login("a", self.owner)
        self.reserve_for(holder)
        visitor, = self.login("b", self.standby)
        self.await_hosts(1, 1)
        self.stop_answering("a", (self.owner, holder))
        for _ in range(15):
            self.assertNotEqual(self.initiators.tell("write_at", visitor, 0, 0, 512), "status 00")
            self.tick()
        self.initiators.tell("drop", holder)
        self.await_hosts(0, 1)
        self.check_stays_for_a_while()

    def test_a_lun_that_has_had_no_host_follows_a_visitor(self) -> None:
        self.shorten_the_wait_for_stranded_hosts()
        self.login("b", self.standby)
        self.await_hosts(0, 1)
        self.check_stays_for_a_while(ticks=10)
        self.pass_time_until(lambda: self.owners() == {"gw2"})

    def lose_only_host_and_get_visitor(self) -> None:
        self.shorten_the_wait_for_stranded_hosts()
        gone, = self.login("a", self.owner)
        self.await_hosts(1, 0)
        self.initiators.tell("drop", gone)
        self.login("b", self.standby)
        self.await_hosts(0, 1)

    def test_a_lun_waits_for_its_absent_host(self) -> None:
        self.lose_only_host_and_get_visitor()
        self.check_stays_for_a_while(ticks=40)

    def test_a_lun_does_not_wait_for_a_host_that_cannot_see_it(self) -> None:
        self.add_lun(self.owner, "other")
        self.owner.text("lun", "unmap", "--force", "disk", "a")
        self.lose_only_host_and_get_visitor()
        self.pass_time_until(lambda: self.standby.luns()["disk"]["state"] == "ready")

    def test_a_lun_follows_a_host_that_gives_up_its_key_at_the_owner(self) -> None:
        """No session changes meanwhile."""
        self.shorten_the_wait_for_stranded_hosts()
        here, there = self.login("a", self.owner, self.standby)
        self.reserve_for(there, here)
        self.await_hosts(1, 1)
        self.check_stays_for_a_while()
        self.assertEqual(self.initiators.tell("register", here, 0, 0), "status 00")
        self.pass_time_until(lambda: self.owners() == {"gw2"})

    def test_a_lun_returns_to_a_host_that_its_move_has_locked_out(self) -> None:
        def locked_out() -> list[tuple[str, str]]:
            problems = self.standby.request(cmd="problem list")["problems"]
            return [(p["subject"], p["level"]) for p in problems if p["kind"] == "host_locked_out"]
        self.standby.stop()
        self.standby.daemon.command = ("env", "HOLDFAST_PATHS_FAST=1", *self.standby.daemon.command)
        self.standby.start()
        self.shorten_the_wait_for_stranded_hosts()
        a, b = (self.login(host, self.owner, self.standby) for host in "ab")
        self.reserve_for(*a, b[0])
        self.await_hosts(2, 2)
        self.stop_answering("a", (self.owner, a[0]))
        self.stop_answering("b", (self.owner, b[0]))
        self.check_stays_for_a_while()
        for session in a[0], b[0]:
            self.initiators.tell("drop", session)
        self.pass_time_until(lambda: self.owners() == {"gw2"})
        soon(lambda: locked_out() == [(f"{IQN}:b", "critical")])
        back, = self.login("b", self.owner)
        self.check_stays_for_a_while("gw2")  # a would lose the LUN
        self.login("a", self.owner)
        self.pass_time_until(lambda: self.owners() == {"gw1"})
        soon(lambda: self.initiators.tell("write_at", back, 0, 0, 512) == "status 00")
        soon(lambda: any("key is registered only" in reason for _, reason in self.moves(self.standby)))
        self.assertEqual(locked_out(), [])

    def test_a_lun_returns_to_a_host_that_reaches_only_its_former_owner(self) -> None:
        self.shorten_the_wait_for_stranded_hosts()
        self.login("a", self.owner, self.standby)
        self.await_hosts(1, 1)
        self.owner.text("cluster", "move", "disk", "gw2")
        self.login("b", self.owner)
        self.await_hosts(2, 1)
        self.pass_time_until(lambda: self.owners() == {"gw1"})

    def test_a_host_that_restarts_keeps_the_lun_from_its_former_owner(self) -> None:
        self.shorten_the_wait_for_stranded_hosts()
        self.owner.text("cluster", "move", "disk", "gw2")
        session, = self.login("a", self.standby)
        self.login("b", self.owner)
        self.await_hosts(1, 1)
        self.check_stays_for_a_while("gw2")
        self.initiators.tell("drop", session)
        self.await_hosts(1, 0)
        self.check_stays_for_a_while("gw2")

    def stop_answering(self, host: str, *sessions: tuple[Gateway, int]) -> None:
        """Returns when the gateways have reported the silence. Their clock stands still meanwhile."""
        def is_silent(gateway: Gateway) -> bool:
            with self.ceph_locked():
                return any(f"{IQN}:{host}" in read(box).partition('"silent"')[2] for box in self.ceph.glob(f"holdfast.hv*{gateway.name}*"))
        for _, session in sessions:
            self.initiators.tell("pings", session, 0)
        soon(lambda: all(is_silent(gateway) for gateway, _ in sessions))
        self.await_rounds()

    def test_a_reserved_lun_follows_a_silent_host_within_seconds(self) -> None:
        self.shorten_the_wait_for_stranded_hosts()
        a, b = (self.login(host, self.owner, self.standby) for host in "ab")
        self.reserve_for(*a, *b)
        self.await_hosts(2, 2)
        self.stop_answering("a", (self.owner, a[0]))
        self.check_stays_for_a_while(ticks=4)  # 3.6 of 4 s
        self.tick()
        soon(lambda: self.owners() == {"gw2"})
        for session in a[1], b[1]:
            soon(lambda s=session: self.initiators.tell("write_at", s, 0, 0, 512) == "status 00")

    def test_a_crashed_host_moves_nothing_and_has_time_to_return(self) -> None:
        self.shorten_the_wait_for_stranded_hosts()
        sessions = self.login("a", self.owner, self.standby)
        self.await_hosts(1, 1)
        self.stop_answering("a", *zip((self.owner, self.standby), sessions))
        self.check_stays_for_a_while()
        self.login("a", self.standby)
        self.check_stays_for_a_while(ticks=10)
        self.pass_time_until(lambda: self.owners() == {"gw2"})

    def test_a_host_keeps_its_lun_with_one_of_two_sessions(self) -> None:
        self.shorten_the_wait_for_stranded_hosts()
        silent, _ = self.login("a", self.owner, self.standby)
        self.initiators.tell("isid", 2)
        self.login("a", self.owner)
        self.await_hosts(1, 1)
        self.stop_answering("a", (self.owner, silent))
        self.check_stays_for_a_while(ticks=7)

    def test_no_lun_follows_to_a_gateway_where_a_working_host_is_silent(self) -> None:
        self.shorten_the_wait_for_stranded_hosts()
        a, b = (self.login(host, self.owner, self.standby) for host in "ab")
        self.await_hosts(2, 2)
        self.stop_answering("b", (self.standby, b[1]))
        self.stop_answering("a", (self.owner, a[0]))
        self.check_stays_for_a_while()
        self.assertIn("host b has no session at gateway gw2", self.refusal(self.owner, "move", "disk", "gw2"))
        self.initiators.tell("pings", b[1], 1)
        soon(lambda: self.owners() == {"gw2"})

    def test_an_exclusive_reservation_stays_with_the_path_of_its_holder(self) -> None:
        self.shorten_the_wait_for_stranded_hosts()
        sessions = self.login("a", self.owner, self.standby)
        self.reserve_for(*sessions, kind=1)
        self.await_hosts(1, 1)
        self.initiators.tell("drop", sessions[0])
        self.await_hosts(0, 1)
        self.check_stays_for_a_while()
        back, = self.login("a", self.owner)
        soon(lambda: self.initiators.tell("write_at", back, 0, 0, 512) == "status 00")

    def test_an_exclusive_reservation_follows_the_path_of_its_holder(self) -> None:
        self.shorten_the_wait_for_stranded_hosts()
        lost, left = self.login("a", self.owner, self.standby)
        self.reserve_for(left, kind=3)
        self.check_follows(lost, left)

    def test_an_all_registrants_reservation_follows_any_key(self) -> None:
        self.shorten_the_wait_for_stranded_hosts()
        sessions = self.login("a", self.owner, self.standby)
        self.reserve_for(*sessions, kind=7)
        self.check_follows(*sessions)

    def test_a_key_without_a_reservation_keeps_no_lun(self) -> None:
        self.shorten_the_wait_for_stranded_hosts()
        lost, left = self.login("a", self.owner, self.standby)
        soon(lambda: self.initiators.tell("register", lost, 0, 1) == "status 00")
        self.check_follows(lost, left)

    def check_follows(self, lost: int, left: int) -> None:
        self.await_hosts(1, 1)
        self.initiators.tell("drop", lost)
        self.pass_time_until(lambda: self.owners() == {"gw2"})
        soon(lambda: self.initiators.tell("write_at", left, 0, 0, 512) == "status 00")

    def test_a_member_without_a_key_at_the_next_owner_keeps_its_group(self) -> None:
        self.shorten_the_wait_for_stranded_hosts()
        lost, = self.login("a", self.owner)
        self.await_hosts(1, 0)
        for name in "a1", "a2", "b1", "b2":
            self.add_lun(self.owner, name, f"snapshots.group={name[0]}", "snapshots.every=52w")
        soon(lambda: [lun["state"] for lun in self.owner.luns().values()] == ["ready"] * 5)
        self.login("a", self.standby)
        for lun in 1, 4:
            self.reserve_for(lost, lun=lun)
        self.await_hosts(1, 1)
        self.initiators.tell("drop", lost)
        self.check_only_disk_moves()

    def test_no_lun_follows_to_a_gateway_that_fails_its_takeover_check(self) -> None:
        self.shorten_the_wait_for_stranded_hosts()
        self.standby.fault("weak").touch()
        self.owner.text("lun", "set", "disk", "iops=5000")  # starts the check
        soon(lambda: "takeover_check" in [warning["kind"] for warning in self.owner.status()["warnings"]])
        lost, _ = self.login("a", self.owner, self.standby)
        self.await_hosts(1, 1)
        self.initiators.tell("drop", lost)
        self.await_hosts(0, 1)
        self.check_stays_for_a_while()

    def test_a_reserved_lun_follows_a_host_that_has_reset_itself(self) -> None:
        self.shorten_the_wait_for_stranded_hosts()
        sessions = self.login("a", self.owner, self.standby)
        self.reserve_for(*sessions)
        self.await_hosts(1, 1)
        self.tick()
        for session, left in zip(reversed(sessions), (1, 0)):
            self.initiators.tell("drop", session)
            self.await_hosts(left, 0)
        for _ in range(15):  # longer than the wait for a stranded host
            self.tick()
        self.assertEqual(self.owners(), {"gw1"})
        self.login("a", self.standby)
        self.await_hosts(0, 1)
        self.check_stays_for_a_while(ticks=8)  # a host that boots logs in at one gateway after the other
        self.pass_time_until(lambda: self.owners() == {"gw2"})

    def test_hosts_of_an_unreserved_member_do_not_keep_a_group(self) -> None:
        self.shorten_the_wait_for_stranded_hosts()
        lun = "      - {lun: 1, name: other, backend: rbd, image: other, size: 1M, ceph_conf: CEPH/all.conf}\n"
        text = SECTIONS.replace("[a, b]", "[a, {name: b, luns: [other]}]") + lun
        self.owner.text("cluster", "import", "-", stdin=text.replace("CEPH", str(self.ceph)))
        for name in "disk", "other":
            self.owner.text("lun", "set", name, "snapshots.group=g", "snapshots.every=52w")
        self.pass_time_until(lambda: self.owners() in ({"gw1"}, {"gw2"}))
        owner, standby = self.owner_of("disk"), self.standby_of("disk")
        sessions = self.login("a", owner, standby)
        others = self.login("b", owner, standby)
        self.reserve_for(*sessions)
        self.reserve_for(others[0], lun=1)
        self.await_hosts(2, 2)
        self.initiators.tell("drop", sessions[0])
        self.check_stays_for_a_while(owner.name)
        self.assertEqual(self.initiators.tell("clear", others[0], 1, 1), "status 00")
        self.pass_time_until(lambda: self.owners() == {standby.name})

    def test_an_idle_visitor_moves_nothing(self) -> None:
        self.shorten_the_wait_for_stranded_hosts()
        self.login("a", self.owner, self.standby)
        self.login("b", self.standby)
        self.await_hosts(1, 2)
        for _ in range(75):  # 67 s; version 0.6.0 moved the LUN after 60 s
            self.tick()
        self.assertEqual(self.owners(), {"gw1"})

    def test_sessions_are_known_after_a_handover(self) -> None:
        self.login("a", self.owner)
        self.owner.text("upgrade")
        self.login("b", self.owner, self.standby)
        self.await_hosts(2, 1)

    def test_hosts_that_lose_nothing_refuse_nothing(self) -> None:
        lun = "      - {lun: 1, name: other, backend: rbd, image: other, size: 1M, ceph_conf: CEPH/all.conf}\n"
        text = SECTIONS.replace("[a, b]", "[a, {name: b, luns: [other]}]") + lun
        self.owner.text("cluster", "import", "-", stdin=text.replace("CEPH", str(self.ceph)))
        self.login("b", self.owner)
        self.initiators.tell("logout", *self.login("a", self.owner))
        self.owner.text("cluster", "move", "disk", "gw2")

    def test_a_gateway_in_maintenance_waits_for_hosts_to_return(self) -> None:
        self.login("a", self.owner, self.standby)
        self.await_hosts(1, 1)
        self.owner.text("cluster", "maintenance", "on")
        self.standby.stop()
        soon(lambda: self.owners() == {"gw1"})
        self.standby.start()
        self.await_hosts(1, 0)
        self.await_rounds()
        self.assertEqual(self.owners(), {"gw1"})
        self.login("a", self.standby)
        soon(lambda: self.owners() == {"gw2"} and ("job", "gw2 was stopped.") in self.moves(self.standby))

    def test_all_gateways_report_a_failing_lun(self) -> None:
        def seen() -> list[tuple[str, str, str]]:
            return [(p["kind"], p["subject"], p["level"]) for p in standby.request(cmd="problem list")["problems"]]
        self.owner.text("lun", "set", "disk", f"filters=fault:op=write,while={self.dir}/broken")
        owner, standby = self.owner_of("disk"), self.standby_of("disk")
        session, _ = self.login("a", owner, standby)
        (self.dir / "broken").touch()
        soon(lambda: self.initiators.tell("write_at", session, 0, 0, 512) and owner.luns()["disk"]["state"] == "io_errors")
        soon(lambda: seen() == [("luns_failing", owner.name, "critical")])
        self.assertEqual(owner.warnings(), [])
        (self.dir / "broken").unlink()
        standby.text("lun", "recover", "disk")
        soon(lambda: not seen())

    def test_a_stopped_gateway_stays_a_member(self) -> None:
        def seen() -> tuple[list[str], list[tuple[str, str]], bool, bool]:
            status, portal = self.owner.status(), f"{self.standby.address}:{ISCSI_PORT}"
            return ([g["state"] for g in status["gateways"]], [(w["kind"], w["subject"]) for w in status["warnings"]],
                    portal in self.owner.text("host", "script", "a"), portal in self.initiators.tell("discover", f"{IQN}:a"))
        stopped = (["alive", "stopped"], [("gateway_stopped", "gw2")], True, True)
        self.standby.stop()
        soon(lambda: seen() == stopped)
        self.assertIn("gw2 is stopped", self.refusal(self.owner, "move", "disk", "gw2"))
        self.standby.start()
        soon(lambda: seen() == (["alive", "alive"], [], True, True))
        self.standby.stop()
        self.owner.stop()
        self.owner.start()
        soon(lambda: seen() == stopped)
        self.owner.text("cluster", "forget", "gw2")
        soon(lambda: seen() == (["alive"], [], False, False))
        self.assertEqual(list(self.ceph.glob("holdfast.hv*gw2*")), [])


if __name__ == "__main__":
    main()
