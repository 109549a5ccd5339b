# SPDX-License-Identifier: Apache-2.0
"""test_page.py BUILD ISCSI_PORT HTTP_PORT OTHER_PORT: see run.sh."""
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import urllib.request

from browser import HANG_SECONDS, Browser

BUILD, ISCSI, HTTP, OTHER = sys.argv[1], *map(int, sys.argv[2:])
IQN = "iqn.2026-11.com.example"
URL = f"http://127.0.0.1:{HTTP}/"
# What a browser would do with this if it were more than text is asked of a port where nobody listens.
EVIL = f"<img src=http://127.0.0.1:{OTHER}/ onerror=document.title='evil'>"
LONG = f"{IQN}:" + "long-name-" * 18

CONFIG = f"""
state_dir: DIR/state
control: DIR/control.sock
reactors: 2
limits: {{nop_interval: 3600, login_timeout: 3600}}
metrics: {{enabled: on, listen: "127.0.0.1:{HTTP}"}}
portals:
  - {{name: san, listen: "127.0.0.1:{ISCSI}", group: 1}}
targets:
  - name: {IQN}:quorum
    luns:
      - {{lun: 0, name: quorum, type: witness, path: quorum.img, size: 16M}}
  - name: {IQN}:cluster1
    luns:
      - {{lun: 0, name: csv, path: csv.img, size: 1G,
          snapshots: {{reserve: 0, before: test ! -e DIR/fail}}}}
      - {{lun: 1, name: sql, path: DIR/elsewhere/sql.img}}
"""

passed = failed = 0


def ok(what, good, more=""):
    global passed, failed
    if good:
        passed += 1
    else:
        failed += 1
        print(f"FAILED: {what}: {more}", flush=True)


def figure(name, value, unit, aim):
    """As in tests/figure.sh."""
    if os.environ.get("HF_FIGURES"):
        with open(os.environ["HF_FIGURES"], "a") as f:
            print(name, value, unit, "max", aim, sep="\t", file=f)


class Daemon:
    def __init__(self, home):
        self.home = home
        self.config = f"{home}/holdfast.yaml"
        with open(self.config, "w") as f:
            f.write(CONFIG.replace("DIR", home))
        os.chmod(self.config, 0o600)

    def start(self):
        self.log = open(f"{self.home}/log", "ab")
        self.process = subprocess.Popen([f"{BUILD}/holdfastd", "--config", self.config],
                                        stderr=self.log)

    def await_quorum_and_csv(self):
        """Waits until hosts can use these LUNs, and the HTTP server listens: it starts last."""
        end = time.monotonic() + HANG_SECONDS
        while self.process.poll() is None and time.monotonic() < end:
            luns = subprocess.run([f"{BUILD}/holdfast", "--socket", f"{self.home}/control.sock", "lun", "list"],
                                  capture_output=True, text=True).stdout
            if luns.count(" ready ") == 2 and "event=metrics listen" in self.logged():
                return
            time.sleep(0.05)
        raise SystemExit("the daemon does not serve")

    def snapshot(self, name):
        """Whether a snapshot of csv is created."""
        return not subprocess.run([f"{BUILD}/holdfast", "--socket", f"{self.home}/control.sock",
                                   "snapshot", "create", "csv", name], capture_output=True).returncode

    def logged(self):
        with open(f"{self.home}/log", errors="replace") as f:
            return f.read()

    def stop(self):
        """Whether it ends well. It gives up on disks that stand still for seconds, and says so."""
        began = time.monotonic()
        self.process.send_signal(signal.SIGTERM)
        status = self.process.wait(HANG_SECONDS)
        return status == 0 or (status == 1 and time.monotonic() > began + 3 and "unfinished=" in self.logged())


class Hosts:
    """Initiators (tests/daemon/nexus.py)."""

    def __init__(self):
        self.process = subprocess.Popen(
            [sys.executable, "tests/daemon/nexus.py", str(ISCSI)], text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)

    def tell(self, line):
        try:
            self.process.stdin.write(line + "\n")
            self.process.stdin.flush()
        except BrokenPipeError:
            pass
        return self.process.stdout.readline().strip()

    def end(self):
        self.process.kill()
        self.process.wait()


def text(selector):
    return f"(document.querySelector({selector!r})?.textContent ?? '')"


# Text whose contrast with what is behind it is below 4.5 to 1 (WCAG 2, 1.4.3).
PALE = """(() => {
	const numbers = (c) => c.match(/[\\d.]+/g).map(Number);
	const light = (c) => numbers(c).slice(0, 3).map((v) => v / 255)
		.map((v) => (v <= 0.04045 ? v / 12.92 : ((v + 0.055) / 1.055) ** 2.4))
		.reduce((sum, v, i) => sum + v * [0.2126, 0.7152, 0.0722][i], 0);
	const behind = (e) => {
		for (; e; e = e.parentElement) {
			const c = getComputedStyle(e).backgroundColor;
			if (numbers(c)[3] !== 0) return c;
		}
		return "rgb(255, 255, 255)";
	};
	return [...document.body.querySelectorAll("*")].filter((e) => {
		if (![...e.childNodes].some((n) => n.nodeType === 3 && n.data.trim()) || !e.checkVisibility()) return false;
		const [a, b] = [light(getComputedStyle(e).color), light(behind(e))];
		return (Math.max(a, b) + 0.05) / (Math.min(a, b) + 0.05) < 4.5;
	}).map((e) => `${e.tagName} ${e.className} ${e.textContent.slice(0, 40)}`);
})()"""


def check_access(b):
    """What people who do not see the page, or have no mouse, depend on."""
    nodes = b.call("Accessibility.getFullAXTree")["nodes"]
    nameless = [n["role"]["value"] for n in nodes if not n.get("ignored") and
                n["role"]["value"] in ("button", "link", "searchbox", "checkbox", "region", "table",
                                       "heading") and not n.get("name", {}).get("value")]
    ok("everything that can be used has a name", not nameless, nameless)
    levels = b.js("[...document.querySelectorAll('h1, h2, h3')].map((h) => +h.tagName[1])")
    ok("headings leave out no level",
       levels[0] == 1 and all(n <= m + 1 for m, n in zip(levels, levels[1:])), levels)
    b.js("document.querySelector('#hosts thead button').focus()")
    for kind in ("keyDown", "keyUp"):
        b.call("Input.dispatchKeyEvent", type=kind, key="Enter", code="Enter", text="\r",
               windowsVirtualKeyCode=13)
    ok("a table is sorted with the keyboard",
       b.until("document.querySelector('#hosts th').ariaSort === 'ascending'") is not None)


def check_search(b):
    rows = "document.querySelectorAll('#hosts tbody').length"
    for words, n in (("HV2 quorum", 1), ("nobody", 0), ("", 3)):
        b.js(f"""(() => {{
            const search = document.querySelector('#hosts input');
            search.value = '{words}';
            search.dispatchEvent(new Event('input'));
        }})()""")
        ok(f"search for '{words}'", b.until(f"{rows} === {n}") is not None, b.js(rows))


def check_screens(b, pictures, prefix=""):
    """The page as a phone, a desk and a wall show it."""
    for name, width, height, dark in (("phone", 390, 844, True), ("desk", 1280, 800, False),
                                      ("wall", 2560, 1440, True)):
        b.screen(width, height, dark)
        wide = b.js("document.documentElement.scrollWidth")
        ok(f"{name}: no sideways scrolling", wide <= width, f"{wide} of {width}")
        pale = b.js(PALE)
        ok(f"{name}: text stands out", not pale, pale)
        b.picture(f"{pictures}/{prefix}{name}.png")


def row(table, name):
    """An expression for the <tbody> with this name."""
    return (f"[...document.querySelectorAll('#{table} tbody')]"
            f".find((row) => row.querySelector('th').textContent === '{name}')")


def unfold(b, table, name):
    b.js(f"{row(table, name)}.querySelector('button').click()")


def shows(b, what, node, words):
    """Waits until a person can read the words in a node, which is an expression."""
    seen = f"({node}?.innerText ?? '').replace(/\\s+/g, ' ')"
    ok(what, b.until(f"{seen}.includes({words!r})") is not None, b.js(seen))


def write_unobserved(hosts):
    """Writes until the history has it. No page is open yet."""
    end = time.monotonic() + HANG_SECONDS
    while time.monotonic() < end:
        for lba in range(200):
            hosts.tell(f"write_at 2 0 {lba * 16} 8192")
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"{URL}page/load.json") as answer:
            points = [(n, size) for _, _, _, (n, size, _, _) in json.load(answer)["points"] if n]
        if points:
            return
        time.sleep(0.2)
    raise SystemExit("the history has no writes")


def check_charts(b):
    line = "document.querySelector('#charts path.write')?.getAttribute('d')"
    b.until("document.querySelector('#charts figure') !== null")
    b.js("document.querySelector('#ranges').lastChild.click()")
    heights = b.js(f"[...{line}.matchAll(/ ([0-9.]+)H/g)].map((match) => +match[1])")
    ok("a chart shows the writes from before the page was opened", heights and 0 <= min(heights) < 100, heights)
    scales = b.js("[...document.querySelectorAll('.scale')].map((axis) => [...axis.children].map((n) => n.innerText))")
    top, half = (float(label.replace(",", "")) for label in scales[0][:2])
    ok("with a scale", top == 2 * half > 0 and scales[1][0].endswith("iB/s") and scales[2][0].endswith("s"), scales)
    minutes = b.js("[...document.querySelector('.times').children].map((n) => +n.innerText.slice(3))")
    ok("and the times of an hour", minutes[0] == minutes[2] == (minutes[1] + 30) % 60, minutes)
    b.js("document.querySelector('#ranges').firstChild.click()")


def check_copy_offload(b):
    url = f"iscsi://127.0.0.1:{ISCSI}/{IQN}:cluster1/1"
    copy = subprocess.run([f"{BUILD}/tests/tools/odx", "copy", url, url, "0", "8M", "3M"], capture_output=True)
    ok("an offloaded copy", copy.returncode == 0, copy.stderr)
    unfold(b, "luns", "sql")
    shows(b, "its bytes are in the LUN's details", row("luns", "sql"), "Copy offload 3 MiB copied to this LUN")
    unfold(b, "luns", "sql")


def check_fenced(b, hosts, pictures):
    """hv2 has fenced hv1. On a small screen all tables are far below."""
    b.screen(390, 300, True)
    shows(b, "the cause at a glance", "document.querySelector('.change')", "Taken by force hv1 → hv2")
    shows(b, "the top of the page names the host", "document.querySelector('#problems')", "hv1: by hv2 at")
    shows(b, "so does the cluster", "document.querySelector('.members')", "hv1 fenced by hv2")
    hosts.tell("drop 0")
    ok("a fenced host without a session stays in a table that is off the screen",
       b.until(f"/^hv1fenced.*no session/.test({row('hosts', 'hv1')}?.textContent)") is not None, b.js(text("#hosts")))
    below = b.js("document.querySelector('#hosts').getBoundingClientRect().top - innerHeight")
    ok("and far from it", below > 300, below)
    b.screen(390, 844, True)
    height = b.js("document.documentElement.scrollHeight")
    ok("phone: three screens hold the page", height <= 3 * 844, height)
    unfold(b, "luns", "csv")
    shows(b, "phone: the details have the other columns", row("luns", "csv"), "Target cluster1/0")
    check_screens(b, pictures, "fenced-")
    b.screen(1280, 800)
    session = int(hosts.tell(f"open {IQN}:quorum {IQN}:hv1 1").split()[1]) - 1
    ok("it registers again", "status 00" in [hosts.tell(f"register {session} 0 0x11") for _ in range(3)])
    shows(b, "and is no longer fenced", row("hosts", "hv1"), "hv1 connected")


def check_snapshots(b, daemon, pictures):
    cell = "#luns td.wide.warning"
    ok("a snapshot", daemon.snapshot("one"))
    with open(f"{daemon.home}/fail", "w"):
        ok("and one that fails", not daemon.snapshot("two"))
    ok("the failure is a warning", b.until(f"{text('#problems')}.includes('csv: snapshot failed: ')") is not None,
       b.js(text("#problems")))
    ok("the LUN has its number and age",
       b.until(f"{text(cell)}.split(/[ ,]/)[0] === '1' && {text(cell)}.endsWith(' ago')") is not None,
       b.js(text("#luns")))
    b.picture(f"{pictures}/snapshots.png")
    shows(b, "the repair", "document.querySelector('#problems')", "Repair: holdfast snapshot create csv")
    subprocess.run([f"{BUILD}/holdfast", "--socket", f"{daemon.home}/control.sock", "problem", "ack", "snapshot_failed"], check=True)
    shows(b, "an acknowledged problem does not count", "document.querySelector('#verdict')", "✔ 1 acknowledged problem")
    shows(b, "but stays visible", "document.querySelector('#problems')", "csv: snapshot failed")
    shows(b, "the space of the file system", "document.querySelector('#facts')", "used, 1.03 GiB promised")
    os.unlink(f"{daemon.home}/fail")
    ok("a success ends the warning",
       daemon.snapshot("two") and b.until(f"{text('#verdict')} === '✔ Healthy'") is not None, b.js(text("#state")))


def test(b, daemon, home, pictures):
    daemon.await_quorum_and_csv()
    hosts = Hosts()
    hosts.tell(f"open {IQN}:quorum {IQN}:hv1 1")
    hosts.tell(f"alias {EVIL}")
    hosts.tell(f"open {IQN}:quorum {IQN}:hv2 1")
    hosts.tell(f"open {IQN}:cluster1 {LONG} 2")
    for i, key in enumerate(("0x11", "0x22")):
        hosts.tell(f"register {i} 0 {key}")
    hosts.tell("reserve 0 0 0x11 5")
    hosts.tell("register 2 0 0x33")
    hosts.tell("reserve 2 0 0x33 5")

    write_unobserved(hosts)

    b.screen(1280, 800)
    b.open(URL)
    check_charts(b)
    ok("what is wrong comes first", b.until(f"{text('#verdict')} === '✖ 1 critical problem'")
       is not None, b.js(text("#verdict")))
    for words in "The file or device of sql is missing. Hosts cannot use this disk.", "Action: Mount its file system":
        ok("which LUN, why, and what to do", b.until(f"{text('#problems')}.includes('{words}')") is not None,
           b.js(text("#problems")))
    ok("the owner", b.until(f"{text('.owner')} === 'hv1 (owner)'") is not None, b.js(text(".owner")))
    for part in ("hosts", "luns", "reservations"):
        ok(f"{part} are listed", b.until(f"document.querySelector('#{part} tbody') !== null") is not None)
    ok("reservations that are not known are not shown as none",
       "2 LUNs. Unknown for 1 LUN that" in b.js(text("#reservations")), b.js(text("#reservations")))
    idle = int(hosts.tell(f"open {IQN}:cluster1 {IQN}:idle 1").split()[1]) - 1
    column = "[...document.querySelectorAll('#luns th')].findIndex(th => th.innerText.startsWith('Sessions'))"
    shows(b, "a session counts before its first command", f"{row('luns', 'csv')}?.querySelector('tr').cells[{column}]", "2")
    hosts.tell(f"logout {idle}")
    unfold(b, "hosts", "hv2")
    ok("a hostile alias is text", EVIL in b.js(text("#hosts")), b.js(text("#hosts")))
    ok("and nothing else", b.js("document.images.length") == 0)
    check_search(b)
    check_screens(b, pictures)
    check_access(b)

    os.mkdir(f"{home}/elsewhere")
    with open(f"{home}/elsewhere/sql.img", "wb") as f:
        f.truncate(16 << 20)
    ok("all is well when the disk is there", b.until(f"{text('#verdict')} === '✔ Healthy'")
       is not None, b.js(text("#state")))

    b.screen(1280, 800)
    check_snapshots(b, daemon, pictures)
    check_copy_offload(b)

    ok("PREEMPT", hosts.tell("take 1 0 0x22 0x11") == "status 00")
    took = b.until(f"{text('.owner')} === 'hv2 (owner)'")
    ok("a PREEMPT shows", took is not None, b.js(text(".owner")))
    figure("web page, time until a PREEMPT shows", round((took or HANG_SECONDS) * 1000), "ms", 2000)
    took = b.until(f"{text('#events')}.includes('hv2 removed the registration of hv1')")
    ok("the timeline tells it", took is not None, b.js(text("#events")))
    check_fenced(b, hosts, pictures)
    ok("no errors", not b.errors, b.errors)

    hosts.tell("drop 2")
    took = b.until(f"/long-name- .*path/.test({text('#problems')})")
    ok("a host with one path left is a warning", took is not None, b.js(text("#problems")))

    hosts.end()
    ok("the daemon ends", daemon.stop())
    took = b.until(f"{text('#verdict')} === '✖ The daemon is not responding'")
    ok("it is told that the daemon does not answer", took is not None, b.js(text("#verdict")))
    b.picture(f"{pictures}/silent.png")
    daemon.start()
    took = b.until(f"!{text('#verdict')}.includes('responding')")
    ok("the page goes on by itself", took is not None, b.js(text("#verdict")))
    ok("the owner is still known", b.until(f"{text('.owner')} === 'hv2 (owner)'") is not None, b.js(text(".owner")))
    others = [e for e in b.errors if "net::ERR_" not in e]
    ok("no errors over the restart but those of the network", not others, others)
    elsewhere = [url for url in b.requests if not url.startswith(URL) and not url.startswith("data:")]
    ok("nobody but the daemon is asked", b.requests and not elsewhere, elsewhere)


def main():
    home = tempfile.mkdtemp(prefix="hf-page.")
    pictures = f"{BUILD}/page"
    os.makedirs(pictures, exist_ok=True)
    daemon = Daemon(home)
    daemon.start()
    browser = Browser(home)
    try:
        test(browser, daemon, home, pictures)
    finally:
        browser.close()
        if daemon.process.poll() is None:
            daemon.stop()
        if failed:
            with open(f"{home}/log", errors="replace") as f:
                print("the end of the daemon's log:", *f.readlines()[-20:], sep="\n    | ")
        shutil.rmtree(home, ignore_errors=True)
    print(f"{passed} passed, {failed} failed, 0 skipped")
    return failed != 0


sys.exit(main())
