# SPDX-License-Identifier: Apache-2.0
"""`holdfast history`, and the alerts for incidents."""
import os
import re
import shutil
import subprocess
import threading

import nexus
from command import HANG_S, IQN, CommandTest, main, soon
from injector import FAIL, HOLD, Injector
from notifications import Mocks, Webhook
from redundancy_fixture import Host, TwoNetworks
from service import STORED


class History(TwoNetworks, CommandTest):
    def configuration(self):
        (self.dir / "messages").touch()
        quorum = "      - {lun: 1, name: quorum, backend: memory, size: 1M, type: witness}\n"
        return (super().configuration().replace("metrics:", quorum + "metrics:")
                + f"notify: test ! -e {self.dir}/down && cat >> {self.dir}/messages\n")

    def make_daemon(self, environment=()):
        self.injector = Injector(self.dir / "faults")
        super().make_daemon(["HOLDFAST_NOTIFY_FAST=1", *self.injector.environment, *environment])

    def events(self, event):
        return [e["kind"] for e in self.request(cmd="history")["events"] if e["event"] == event]

    def sent(self, text):
        return (self.dir / "messages").read_text().count(text)

    def sent_outage(self):
        """A stall can make it a long one."""
        return self.sent("had no path") + self.sent("lost all its paths")

    def stored(self, name, text):
        path = self.dir / "state" / name
        soon(lambda: path.exists() and text in path.read_text())

    def crash(self):
        self.stored("events.0", '"start"')
        self.daemon.kill()
        self.start_daemon()

    def stop(self):
        self.daemon.process.terminate()
        self.assertEqual(self.daemon.process.wait(HANG_S), 0)

    def host(self, name="a"):
        host = Host(self, name)
        host.connect(self)
        return host

    def cut(self, host, *networks):
        for network in networks:
            host.unplug(network)
        soon(lambda: len(self.request(cmd="session list")["sessions"]) == len(host.sessions))
        host.unplugged.clear()
        host.connect(self)
        host.writes()

    def does(self, host, lun, action, *arguments):
        session = host.sessions[self, 1]
        while nexus.ask(session, lun, "00" * 6, True).startswith("6/"):
            pass
        session.send(lun, *nexus.COMMANDS[action](*arguments))
        self.assertEqual(session.status(), 0)

    def test_planned_work_is_no_incident(self):
        for end in [Host.log_out, Host.drop] * 4:
            end(self.host())
            soon(lambda: not self.request(cmd="status")["sessions"])
        self.text("lun", "offline", "--force", "disk")
        soon(lambda: "lun_offline" in self.events("begin"))
        self.text("upgrade", "--force")
        self.stop()
        self.start_daemon()
        self.text("lun", "offline", "--force", "quorum")
        soon(lambda: self.events("begin").count("lun_offline") > 1)
        self.text("lun", "online", "disk")
        soon(lambda: "lun_offline" in self.events("end"))
        self.assertEqual(self.events("begin").count("lun_offline"), 2)
        disk, quorum, ended = [e["problem"] for e in self.json("history")["events"] if e["kind"] == "lun_offline"]
        self.assertTrue(ended == disk != quorum)
        self.assertEqual(self.events("incident"), [])
        self.assertRegex(self.text("history"), "(?s) start .* config +lun disk: .* upgrade .* stop .* start .* end +disk: ")
        self.assertRegex(self.text("history"), r"\A(\d{4}-\d\d-\d\d .*\n)+\Z")  # one line for each event, for grep
        self.assertRegex(self.text("history"), " begin +disk: .*  advice: Bring the disk online")
        self.assertEqual(self.text("history", "--since", "2099-01-01 00:00"), "no events\n")

    def test_changes_name_their_host_or_job(self):
        self.text("host", "add", "c", f"initiators={IQN}:c")
        self.text("host", "set", "c", "iops=100")
        self.text("host", "remove", "c")
        (self.dir / "backups").mkdir()
        self.text("backup", "add", "nightly", "luns=disk", f"to={self.dir}/backups", "manual=on")
        soon(lambda: "backup" in self.events("config"))
        self.assertEqual(re.findall("config +((?:host|backup|setting) .*?) by ", self.text("history")),
                         ["host c: add", "host c: change", "host c: remove", "backup nightly: add"])

    def test_failed_job(self):
        self.text("lun", "set", "disk", "snapshots.reserve=0", "snapshots.before=false")
        self.holdfast("snapshot", "create", "disk", "monday")
        soon(lambda: self.events("job") == ["snapshot create"])
        self.text("lun", "set", "disk", "snapshots.before=true")
        self.text("snapshot", "create", "disk", "tuesday")
        self.text("snapshot", "clone", "--force", "disk@tuesday", "copy")
        soon(lambda: len(self.events("job")) == 2)
        jobs = [e for e in self.json("history")["events"] if e["event"] == "job"]
        self.assertEqual([job["level"] for job in jobs], ["warning", None])
        for job in jobs:
            self.assertTrue("2020" < job["started"] <= job["time"], job)

    def test_crash_loop_and_mail_outage(self):
        (self.dir / "down").touch()
        self.text("lun", "offline", "disk")
        self.stored("notified.json", "offline")
        self.text("lun", "online", "disk")
        self.crash()
        soon(lambda: self.events("incident") == ["daemon_crashed"])
        self.stop()
        (self.dir / "down").unlink()
        self.start_daemon()
        soon(lambda: self.sent("took it offline"))
        self.stored("events.0", '"notified"')
        self.crash()
        soon(lambda: len(self.events("incident")) == 2)
        self.cut(self.host(), 1, 2)
        soon(lambda: self.sent_outage())
        self.assertEqual(self.sent("daemon crashed"), 1)

    def test_power_cut(self):
        host = self.host()
        self.stored("events.0", '"start"')
        soon(lambda: host.writes() and any(host.initiator.encode() in path.read_bytes() for path in self.dir.glob("state/*.writers")))
        self.daemon.kill()
        super().make_daemon(["HOLDFAST_NOTIFY_FAST=1", "HOLDFAST_BOOT_ID=next"])
        self.start_daemon()
        soon(lambda: self.sent("disk: unflushed writes may be lost") and self.sent("lost power, crashed or was fenced"))

    def test_flapping_path(self):
        host = self.host()
        for _ in range(3):
            self.cut(host, 2)
        soon(lambda: self.sent("to portal net2 has broken 3 times.\n  advice: ") and self.events("incident") == ["path_flapping"])

    def test_a_flapping_switch_is_named_once(self):
        (self.dir / "down").touch()
        for name in "ab":
            host = self.host(name)
            for _ in range(3):
                self.cut(host, 2)
            host.log_out()
        soon(lambda: self.events("incident") == ["path_flapping"] * 2)
        self.stop()
        (self.dir / "down").unlink()
        self.start_daemon()
        soon(lambda: self.sent(": 2 hosts keep losing their paths at portal net2.\n  affected: a, b\n"))
        self.assertEqual(self.sent("has broken"), 0)

    def test_a_long_outage_has_one_alert(self):
        (self.dir / "down").touch()  # so the problem is not resolved before the host's first command
        host = self.host()
        host.lose(list(host.sessions))
        self.stored("notified.json", "lost all its paths")
        self.cut(host)
        soon(lambda: self.events("incident") == ["host_outage"])
        (self.dir / "down").unlink()
        soon(lambda: self.sent("Resolved:"))
        self.assertTrue(self.sent("a has lost all its paths") and not self.sent("had no path"))

    def test_takeover(self):
        a, b = self.host("a"), self.host("b")
        self.does(a, 1, "register", "0xa")
        self.does(a, 1, "reserve", "0xa", 5)
        a.drop()
        soon(lambda: self.text("witness", "log").count("lost its connection") == 2)
        self.does(b, 1, "register", "0xb")
        self.does(b, 1, "preempt", "0xb", "0xa")
        soon(lambda: self.sent(": b took the disk from a,") and "owner" in self.events("witness"))
        self.assertIn("  b took this disk from a at ", self.text("witness", "explain"))
        soon(lambda: ": b owns the disk now" in self.text("witness", "log"))

    def test_takeover_after_a_logout(self):
        a, b = self.host("a"), self.host("b")
        self.does(a, 1, "register", "0xa")
        self.does(a, 1, "reserve", "0xa", 5)
        a.log_out()
        soon(lambda: self.text("witness", "log").count("logged out") == 2)
        self.does(b, 1, "register", "0xb")
        self.does(b, 1, "preempt", "0xb", "0xa")
        self.does(b, 1, "clear", "0xb")
        soon(lambda: self.events("witness").count("owner") == 3)
        self.assertEqual(self.events("incident"), [])

    def test_no_pause_after_a_crash(self):
        """With the real delays. The second heartbeat marks the end of the daemon's first minute, and the sleep lets it win a tie."""
        hook = Mocks.serve(self, Webhook, status=200)
        self.stored("events.0", '"start"')
        self.daemon.kill()
        text = self.config.read_text().replace("type: witness", "type: witness, online: false").replace("notify: ", "notify: sleep 2; ")
        self.config.write_text(text + f'notifications: {{heartbeat: "http://{hook.at}/"}}\n')
        super().make_daemon()
        self.start_daemon()
        soon(lambda: self.sent("took it offline"))
        self.assertEqual(len(hook.received), 1)

    def alert_despite(self, fault):
        self.stored("events.0", '"start"')
        self.injector.arm(fault, 1, "pwrite events.")
        self.cut(self.host(), 1, 2)
        soon(lambda: self.sent_outage() and self.injector.hit())
        self.injector.disarm()

    def test_journal_hangs(self):
        self.alert_despite(HOLD)

    def test_the_history_has_an_event_that_is_still_being_written(self):
        self.stored("events.0", '"start"')
        self.injector.arm(HOLD, 1, "pwrite events.")
        self.text("lun", "offline", "disk")
        soon(self.injector.hit)
        self.assertEqual(self.events("config"), [])  # the wait has a limit
        release = threading.Timer(0.2, self.injector.release)
        release.start()
        self.addCleanup(release.join)
        self.assertEqual(self.events("config"), ["lun"])

    def test_upgrade_while_the_journal_hangs(self):
        """The daemon continues in a new process, which the fixture must follow."""
        old = self.daemon.process.pid
        self.stored("events.0", '"start"')
        self.injector.arm(HOLD, 1, "pwrite events.")
        self.text("lun", "offline", "disk")
        soon(self.injector.hit)
        new = self.json("upgrade")["pid"]
        self.assertNotEqual(new, old)
        self.assertEqual(self.daemon.process.pid, new)
        soon(lambda: self.events("upgrade"))
        self.stop()
        self.start_daemon()

    def test_journal_fails(self):
        self.alert_despite(FAIL)
        self.text("lun", "offline", "--force", "disk")
        soon(lambda: self.events("gap"))

    def test_crash_after_a_lost_start(self):
        self.stop()
        self.injector.arm(FAIL, 1, "pwrite events.")
        self.start_daemon()
        soon(lambda: "records are lost" in self.daemon.text())
        self.text("lun", "offline", "disk")
        soon(lambda: self.events("gap"))
        self.crash()
        soon(lambda: self.sent("daemon crashed"))

    def test_each_call_on_the_journal_fails(self):
        self.text("lun", "offline", "disk")
        soon(lambda: self.events("config"))
        for number, call in enumerate(["open", "fstat", "pread", "fallocate", "pwrite", "fdatasync"]):
            with self.subTest(call):
                self.stop()
                self.injector.arm(FAIL, 1, f"{call} events.0")
                self.start_daemon()
                soon(self.injector.hit)
                soon(lambda: call not in ("pwrite", "fdatasync") or "records are lost" in self.daemon.text().rpartition("state=stopped")[2])
                self.text("host", "add", f"h{number}", f"initiators={IQN}:h{number}")
                soon(lambda n=number: self.events("config").count("host") > n)
                self.assertEqual((self.events("config"), self.events("incident")), (["lun"] + ["host"] * (number + 1), []))

    def test_torn_record(self):
        self.text("lun", "offline", "disk")
        self.stop()
        journal = self.dir / "state/events.0"
        os.truncate(journal, journal.read_bytes().index(b'"stop"'))
        self.start_daemon()
        soon(lambda: self.sent("daemon crashed") and self.events("incident"))
        self.assertEqual([self.events(event) for event in ("config", "start", "stop")], [["lun"], ["daemon"] * 2, []])

    def test_full_state_dir(self):
        self.need_mounts()
        self.stop()
        state = self.dir / "state"
        # A start deletes the close note, and the journal could get that space.
        kept = shutil.copytree(state, self.dir / "kept", ignore=shutil.ignore_patterns("events.*", "*.successor"))
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=16M,mode=700", "none", state], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", state], check=True)
        shutil.copytree(kept, state, dirs_exist_ok=True)
        self.assertRaises(OSError, (state / "filler").write_bytes, bytes(16 << 20))
        self.start_daemon()
        self.text("lun", "offline", "disk")
        soon(lambda: self.sent("took it offline") and re.search("events.*records are lost.*No space", self.daemon.text()))
        (state / "filler").unlink()
        self.text("lun", "online", "disk")
        soon(lambda: self.events("gap"))
        # Now it has reserved space.
        self.assertRaises(OSError, (state / "filler").write_bytes, bytes(16 << 20))
        text, changes = self.config.read_text(), 40
        for number in range(changes):
            self.config.write_text(text.replace("hosts:\n", f'hosts:\n  - {{name: c, initiators: ["{IQN}:c{number}"]}}\n'))
            self.request(cmd="reload")
        soon(lambda: self.events("config").count("host") == changes)

    def test_each_relapse_is_recorded(self):
        text = self.config.read_text()
        for count in 1, 2:
            for end, events in ("      - {lun: 2, name: new, backend: memory, size: 1M}\n", ["begin", "better"]), ("nonsense\n", ["worse"]):
                new = self.dir / "new.yaml"
                new.touch(0o600)
                new.write_text(text.replace("metrics:", end + "metrics:"))
                new.replace(self.config)
                soon(lambda e=events, n=count: self.request(cmd="status") and str(list(map(self.events, e))).count("config_") == n)

    def test_crash_while_the_message_hangs(self):
        text = self.config.read_text()
        self.config.write_text(text.replace("notify: ", "notify: while kill -0 $PPID; do sleep 1; done; exit 1; "))
        self.text("reload")
        self.text("lun", "offline", "disk")
        self.stored("notified.json", "offline")
        self.daemon.kill()
        self.config.write_text(text)
        self.start_daemon()
        soon(lambda: self.sent("(absent at the last check)\n  detail: disk: ") and self.sent("repair: holdfast lun online disk"))

    def test_stored_groups(self):
        """A daemon could not send that two LUNs were offline, and that the paths of two hosts kept breaking."""
        self.stop()
        shutil.copy(STORED / "events-1-groups.journal", self.dir / "state/events.0")
        shutil.copy(STORED / "notified-1-groups.json", self.dir / "state/notified.json")
        self.start_daemon()
        soon(lambda: self.sent("2 LUNs in /srv have the same problem") and self.sent("2 hosts keep losing their paths at portal net2"))

    def test_stored_formats(self):
        """A daemon wrote these files. Of three crashes long ago, the first was sent. The last daemon did not crash."""
        self.stop()
        shutil.copy(STORED / "events-1.journal", self.dir / "state/events.0")
        shutil.copy(STORED / "notified-1-unsent.json", self.dir / "state/notified.json")
        self.start_daemon()
        soon(lambda: self.sent("the last of 2 such incidents") and self.sent("online disk") and self.sent("Resolved:\nWARNING: quorum"))
        history = self.text("history", "--since", "2020-01-01 00:00")
        self.assertRegex(history, "(?s) worse .* better .* begin +disk: the administrator took it offline")
        self.assertEqual(history.count("daemon crashed"), 3)
        # The next crash waits for an hour after that message.
        soon(lambda: '"count":2' in (self.dir / "state/events.0").read_text())
        self.crash()
        soon(lambda: self.text("history", "--since", "2020-01-01 00:00").count("daemon crashed") == 4)
        self.cut(self.host(), 1, 2)
        soon(self.sent_outage)
        self.assertEqual(self.sent("daemon crashed"), 1)


if __name__ == "__main__":
    main()
