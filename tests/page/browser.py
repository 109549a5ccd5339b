# SPDX-License-Identifier: Apache-2.0
"""Drives headless Chromium through the DevTools protocol, over a pipe: no port, no driver program.

Everything that the page asks for and everything that it complains about is kept, so that a test can
judge it at the end: `requests` (URLs) and `errors` (console errors, exceptions, breaches of the
Content-Security-Policy).
"""
import base64
import json
import os
import select
import subprocess
import time

HANG_SECONDS = 120


class Browser:
    def __init__(self, home):
        """home: a directory of its own for the profile."""
        to_read, self.write_fd = os.pipe()
        self.read_fd, to_write = os.pipe()

        def fds():  # the protocol's: it reads 3 and writes 4
            a, b = os.dup(to_read), os.dup(to_write)
            os.dup2(a, 3)
            os.dup2(b, 4)

        self.process = subprocess.Popen(
            ["chromium", "--headless=new", "--no-sandbox", "--remote-debugging-pipe",
             "--disable-gpu", "--disable-dev-shm-usage", "--disable-extensions",
             "--disable-background-networking", "--disable-component-update", "--no-first-run",
             "--no-default-browser-check", "--hide-scrollbars", f"--user-data-dir={home}/profile",
             "about:blank"],
            close_fds=False, preexec_fn=fds, env={**os.environ, "HOME": home},
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        os.close(to_read)
        os.close(to_write)
        self.buffer = b""
        self.number = 0
        self.answers = {}
        self.requests, self.errors, self.sent = [], [], 0
        self.session = None
        target = self.call("Target.createTarget", url="about:blank")["targetId"]
        self.session = self.call("Target.attachToTarget", targetId=target, flatten=True)["sessionId"]
        for domain in ("Page", "Runtime", "Log", "Network"):
            self.call(f"{domain}.enable")

    def close(self):
        os.close(self.write_fd)  # Chromium ends when the pipe does
        try:
            self.process.wait(5)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        os.close(self.read_fd)

    def take(self, seconds):
        """Takes one message if there is one within so many seconds."""
        end = time.monotonic() + seconds
        while b"\0" not in self.buffer:
            if not select.select([self.read_fd], [], [], max(0, end - time.monotonic()))[0]:
                return
            got = os.read(self.read_fd, 1 << 20)
            if not got:
                raise SystemExit("chromium has ended")
            self.buffer += got
        text, self.buffer = self.buffer.split(b"\0", 1)
        self.note(json.loads(text))

    def note(self, message):
        p = message.get("params", {})
        method = message.get("method")
        if "id" in message:
            self.answers[message["id"]] = message
        elif method == "Network.requestWillBeSent":
            self.requests.append(p["request"]["url"])
        elif method == "Network.loadingFinished":
            self.sent += p["encodedDataLength"]
        elif method == "Log.entryAdded" and p["entry"]["level"] in ("error", "warning"):
            self.errors.append(f'{p["entry"]["source"]}: {p["entry"]["text"]}')
        elif method == "Runtime.consoleAPICalled" and p["type"] in ("error", "warning", "assert"):
            self.errors.append(f'console: {p["args"]}')
        elif method == "Runtime.exceptionThrown":
            d = p["exceptionDetails"]
            self.errors.append(f'exception: {d["text"]} {d.get("exception", {}).get("description")}')

    def call(self, method, **params):
        self.number += 1
        message = {"id": self.number, "method": method, "params": params}
        if self.session:
            message["sessionId"] = self.session
        os.write(self.write_fd, json.dumps(message).encode() + b"\0")
        end = time.monotonic() + HANG_SECONDS
        while self.number not in self.answers:
            if time.monotonic() > end:
                raise SystemExit(f"no answer to {method}")
            self.take(1)
        answer = self.answers.pop(self.number)
        if "error" in answer:
            raise SystemExit(f'{method}: {answer["error"]}')
        return answer["result"]

    def screen(self, width, height, dark=False):
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height,
                  deviceScaleFactor=1, mobile=width < 600)
        self.call("Emulation.setEmulatedMedia",
                  features=[{"name": "prefers-color-scheme", "value": "dark" if dark else "light"}])

    def open(self, url):
        self.call("Page.navigate", url=url)

    def js(self, expression):
        """The value of an expression in the page."""
        r = self.call("Runtime.evaluate", expression=expression, returnByValue=True,
                      awaitPromise=True)
        if "exceptionDetails" in r:
            raise SystemExit(f'{expression}: {r["exceptionDetails"]}')
        return r["result"].get("value")

    def until(self, expression):
        """The seconds until an expression is true, or None if it never is."""
        began = time.monotonic()
        while time.monotonic() < began + HANG_SECONDS:
            if self.js(expression):
                return time.monotonic() - began
            self.take(0.1)
        return None

    def picture(self, path, whole=True):
        """A PNG of the whole page, or of the part on the screen."""
        data = self.call("Page.captureScreenshot", format="png", captureBeyondViewport=whole)
        with open(path, "wb") as f:
            f.write(base64.b64decode(data["data"]))
