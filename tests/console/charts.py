# SPDX-License-Identifier: Apache-2.0
"""The page History, and the used space and latency of disks. With HF_SCREENSHOTS=1, readme.png is the source of docs/console.png."""
import datetime
import os
import re
import subprocess
import tempfile

import cluster_fixture
from command import IQN, main, soon
from console import PICTURES, SCREENS
from console_fixture import NETWORKS, ROOT, ConsoleTest, ServerTest, holdfast, in_root
from planted_history import HOUR, MINUTE, Week

USERS = {"hv1": "csv1", "hv2": "csv2", "hv3": "sql"}
SLOWEST, SELECTED = "Slowest time of the day", "Selected time"
SLIDER = "ui.all('[role=slider]')[0]"
TOKYO = datetime.timezone(datetime.timedelta(hours=9))


def whole_page(ui, name):
    ui.look(name)
    if os.environ.get("HF_SCREENSHOTS"):
        for style, height in ("narrow", 2000), ("light", 1700):
            picture(ui, f"{name}-whole-{style}", SCREENS[style][0], height)


def picture(ui, name, width, height):
    ui.screen(width, height)
    ui.wait(f"innerHeight === {height} && ui.all('.plot').every(plot => plot.firstChild?.clientWidth === plot.clientWidth)")
    ui.picture(PICTURES / f"{name}.png", False)
    ui.screen(*SCREENS["light"])


class Planted(ConsoleTest):
    def start(self, week):
        holdfast("init", "--platform=kvm", f"--network={NETWORKS[0]}/24", f"--prefix={IQN}",
                 *(f"--host={host}={IQN}:{host}" for host in USERS), *(f"--disk={disk}=64M" for disk in USERS.values()))
        in_root("sh", "-ec", "systemctl start holdfast; systemctl stop holdfast")
        week.plant(ROOT / "var/lib/holdfast")
        in_root("systemctl", "start", "holdfast")
        soon(lambda: sum(not point["measured_ms"] for point in holdfast("history", "--load", "--since=7d", "--step=30m")["points"][:-1])
             == sum(end - begin for begin, end in week.gaps) // (30 * MINUTE))
        self.ui.reload()
        self.ui.click("Why was it slow?")

    def drag(self, first, last):
        """From the middle of one element to that of another, at the height of the first."""
        def middle(selector):
            self.ui.wait(f"ui.all('{selector}').length")
            return self.ui.js(f"[ui.frame(), ui.all('{selector}')[0]].map(e => e.getBoundingClientRect())"
                              ".reduce((frame, box) => [frame.x + box.x + box.width / 2, frame.y + box.y + box.height / 2])")
        (left, y), (right, _) = middle(first), middle(last)
        for kind, x, held in ("mousePressed", left, 1), ("mouseMoved", right, 1), ("mouseReleased", right, 0):
            self.ui.call("Input.dispatchMouseEvent", type=kind, x=x, y=y, button="left", buttons=held, clickCount=1)

    def key(self, key, shift=False):
        self.ui.js(f"{SLIDER}.focus()")
        for kind in "keyDown", "keyUp":
            self.ui.call("Input.dispatchKeyEvent", type=kind, key=key, modifiers=8 * shift)

    def test_a_host_caused_it(self):
        ui, week = self.ui, Week(USERS, culprit="hv3")
        for day in range(7):
            week.backup(week.ago(24 * day + 13), week.ago(24 * day + 12.25), "csv1")
        week.problem(week.slow[0] + 10 * MINUTE, week.slow[1], "lun_slow", "sql", "sql: the backing store is slow")
        week.event(week.ago(4), "incident", "quorum_takeover", "quorum", "quorum: <b>hv2</b> took the disk from hv1")
        week.event(week.ago(2), "config", "lun", "csv2", "lun csv2: grow")
        week.outage(week.ago(19), week.ago(18.5))
        self.start(week)
        for text in "were much busier", "Busiest host\nhv3", "Busiest disk\nsql", "backing store is slow":
            ui.sees(text, SLOWEST)
        exact = holdfast("history", "--load", "--step=5m", *(
            f"--{option}={datetime.datetime.fromtimestamp(at, datetime.timezone.utc):%F %R}"
            for option, at in zip(("since", "until"), week.slow)))["summary"]["all"]
        ui.sees(f"{exact['iops']:,} IOPS", SLOWEST)
        self.assertRegex(ui.text(SLOWEST), r"\n[34]\d ms on average.*\nUsually 0\.6\d? ms")
        self.assertNotRegex(ui.text("Events"), "backup|quorum")
        whole_page(ui, "history")
        if os.environ.get("HF_SCREENSHOTS"):
            picture(ui, "readme", 1280, 900)
        # The line of writes reaches the upper half of the latency chart only in the slow hour, at 15 to 16 of 24.
        ui.wait("""ui.all('canvas').slice(0, 1).some(canvas => {
            const row = canvas.getContext('2d').getImageData(68, 55, canvas.width - 92, 1).data;
            const hours = [...row.keys()].filter(i => i % 4 === 0 && row[i] > row[i + 2] + 30).map(i => 24 * i / row.length);
            return hours.length && hours.every(hour => hour > 14 && hour < 16.5); })""")

        self.key("ArrowRight")
        ui.sees("Busiest host\nhv1", SELECTED)
        ui.wait(f"/latency 0.\\d+ ms/.test({SLIDER}.ariaValueText)")
        self.key("End", shift=True)
        ui.sees("<b>hv2</b> took the disk", "Events")
        self.drag(".gap", ".gap")
        ui.sees("Not recorded", SELECTED)
        self.drag(".gap", ".mark.teal")
        for text in "lost power", "backup run of csv1":
            ui.sees(text, "Events")
        self.drag(".mark.purple", ".mark.purple")
        ui.sees("Failover", SELECTED)
        ui.loses("backing store is slow", "Events")
        ui.click("Whole day")
        ui.sees("lost power", "Events")
        ui.click("Slowest time")
        ui.sees("hv3", SLOWEST)
        ui.click("Hour")
        ui.sees("Busiest host\nhv1", "The whole hour")

    def test_a_backup_caused_it_days_ago(self):
        ui, week = self.ui, Week(USERS, culprit=None, hours_ago=57)
        week.backup(week.slow[0], week.slow[1] + HOUR, "csv2", error="the destination is full")
        for n in range(3):
            week.problem(week.ago(200), week.ago(30), "host_paths", f"old{n}", f"old{n} has one path")
        week.event(week.ago(150), "start", "daemon", "other", "Holdfast runs on other")
        week.outage(week.ago(100), week.ago(94))
        ui.call("Emulation.setTimezoneOverride", timezoneId="Asia/Tokyo")
        self.addCleanup(ui.call, "Emulation.setTimezoneOverride", timezoneId="")
        self.start(week)
        ui.sees("Busiest host\nhv1", "The whole day")
        ui.click("Week")
        for text in "not much busier", "Backup failed", "1 more event", f"{datetime.datetime.fromtimestamp(week.slow[0], TOKYO):%-I:%M}":
            ui.sees(text, "Slowest time of the week")
        ui.look("history-week")
        ui.click("Whole week")
        ui.sees("lost power", "Events")
        self.assertEqual(re.findall(r"(\w+)\s+Holdfast .*runs on", ui.text("Events")), ["Start", "Failover", "Start"])


class Running(ServerTest):
    def test_used_space_and_latency(self):
        ui = self.ui
        with next(ROOT.glob("srv/**/sql.*")).open("r+b") as disk:
            os.posix_fallocate(disk.fileno(), 0, 5 << 20)
        ui.click("Disks")
        for text, disk in (" ms", "vms"), ("Idle", "sql"), ("5 MiB", "sql"):
            ui.sees(text, disk)
        ui.js("ui.named(ui.all('th button'), 'Used').click()")
        ui.wait("/sql[^]*quorum/.test(ui.text('Disks'))")
        ui.look("disks-usage")
        ui.click("sql")
        ui.sees("Used\n5 MiB")
        ui.sees("Latency\nIdle")
        ui.look("disk-usage")
        soon(lambda: holdfast("history", "--load")["summary"].get("hosts"))
        holdfast("lun", "offline", "sql")
        ui.click("History", "sql")
        ui.click("Hour")
        ui.sees("Busiest disk\nvms")
        ui.sees("Busiest host\na")
        ui.js("ui.click('Whole hour')")  # a stall may have made a time the slowest
        ui.sees("took it offline", "Events")
        self.assertEqual(ui.text("Events").count("took it offline"), 1)


class UnusedGateways(ConsoleTest):
    def test_empty_charts_and_all_events(self):
        # The daemons run outside the root. Their files have the same paths inside it.
        tempfile.tempdir = tempfile.mkdtemp(dir=ROOT.parent)
        subprocess.run(["mount", "--mkdir", "--bind", tempfile.tempdir, f"{ROOT}{tempfile.tempdir}"], check=True)
        ui, cluster = self.ui, cluster_fixture.ClusterTest()
        cluster.addCleanup = self.addCleanup
        cluster.setUp()
        (ROOT / "run/holdfast").mkdir(exist_ok=True)
        (ROOT / "run/holdfast/control.sock").symlink_to(cluster.standby.socket)
        ui.reload("history")
        for text in "this gateway only", "Open the console of", "No load was recorded in the last day", "by gw1", "by gw2":
            ui.sees(text)
        ui.look("history-empty")
        cluster.owner.kill()
        ui.reload("history")
        ui.sees("Events of these gateways are missing: gw1")


if __name__ == "__main__":
    main()
