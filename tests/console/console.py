# SPDX-License-Identifier: Apache-2.0
"""A user of the console, in Chromium. Each step waits until it is possible."""
import json
import os
import pathlib

from browser import Browser

URL = "http://127.0.0.1:9090/holdfast"
PICTURES = pathlib.Path(os.environ["HF_PICTURES"])
AXE = PICTURES.parent / "source/node_modules/axe-core/axe.min.js"
# Cockpit ends a session that has no socket for 15 s, and a slow machine needs longer to load the shell.
HOLD_SESSION = "if (window === top && location.host) window.held = new WebSocket(`ws://${location.host}/cockpit/socket`, 'cockpit1')"
SCREENS = {"dark": (1280, 800, True), "narrow": (400, 800, False), "light": (1280, 800, False)}


def ui(function, *arguments):
    return f"window.ui?.{function}(...{json.dumps(arguments)})"


class Console(Browser):
    def __init__(self, home):
        self.commands = []  # each argument list that the browser has sent to Cockpit
        self.contexts = {}  # of JavaScript, by frame
        super().__init__(home)
        self.downloads = pathlib.Path(home)
        PICTURES.mkdir(parents=True, exist_ok=True)
        self.call("Page.addScriptToEvaluateOnNewDocument", source=pathlib.Path(__file__).with_name("find.js").read_text())
        self.call("Page.addScriptToEvaluateOnNewDocument", source=HOLD_SESSION)
        self.call("Browser.setDownloadBehavior", behavior="allow", downloadPath=home)
        self.screen(*SCREENS["light"])

    def note(self, message):
        method = message.get("method")
        if method == "Network.webSocketFrameSent":
            frame = message["params"]["response"]["payloadData"]
            if frame.startswith("\n") and "spawn" in json.loads(frame):
                self.commands.append(json.loads(frame)["spawn"])
        elif method == "Runtime.executionContextCreated":
            context = message["params"]["context"]
            self.contexts[context["auxData"]["frameId"]] = context["id"]
        elif "error" in message and "navigated" in message["error"]["message"]:
            super().note({"id": message["id"], "result": {"result": {}}})  # an expression has no value while the page is replaced
        elif not method or method.startswith("Network.") or "/holdfast/" in json.dumps(message):  # Cockpit's shell has its own warnings
            super().note(message)

    def wait(self, expression):
        if self.until(expression) is None:
            self.picture(PICTURES / "failure.png", False)
            raise AssertionError(f"never true: {expression}\n{self.text() or self.js('document.body.innerText')}\n{self.errors}")

    def leave(self):
        self.open("about:blank")
        self.wait("location.href === 'about:blank'")

    def log_in(self, user, password, administrative=True):
        self.leave()
        self.call("Network.clearBrowserCookies")
        self.open(URL)
        self.wait("document.activeElement?.id === 'login-user-input'")
        # Cockpit remembers here whether the user had administrative access in the last session.
        self.js(f"localStorage.setItem('superuser:{user}', '{'any' if administrative else 'none'}')")
        self.call("Input.insertText", text=user)
        self.js("document.getElementById('login-password-input').focus()")
        self.call("Input.insertText", text=password)
        self.press("Enter")
        self.wait(ui("text"))

    def reload(self, location=""):
        self.js(f"(w => {{ w.location.hash = '/{location}'; w.isOld = true; w.location.reload(); }})(ui.frame().contentWindow)")
        self.wait("!ui.frame().contentWindow.isOld && ui.text()")

    def press(self, key, held=False):
        event = {"key": key, "windowsVirtualKeyCode": {"Tab": 9, "Enter": 13, "Escape": 27}[key]}
        self.call("Input.dispatchKeyEvent", type="keyDown", text="\r" * (key == "Enter"), autoRepeat=held, **event)
        self.call("Input.dispatchKeyEvent", type="keyUp", **event)

    def text(self, place=None):
        return self.js(ui("text", place))

    def sees(self, text, place=None):
        self.wait(f"{ui('text', place)}.includes({json.dumps(text)})")

    def loses(self, text, place=None):
        self.wait(f"{ui('text', place)} && !{ui('text', place)}.includes({json.dumps(text)})")

    def click(self, name, place=None):
        self.wait(ui("click", name, place))

    def can_click(self, name):
        return self.js(f"!!{ui('button', name)}")

    def menu(self, name, place):
        self.click("More actions", place)
        self.click(name, place)

    def fill(self, fields):
        for label, value in fields.items():
            self.wait(f"!!{ui('input', label)}")
            if self.js(ui("choose", label, value)):
                self.call("Input.insertText", text=value)

    def review(self, fields):
        self.fill(fields)
        self.click("Review")
        self.sees("Equivalent command")

    def rejects(self, fields, label, text):
        """The error stands beside the field with this label."""
        self.fill(fields)
        self.click("Review")
        self.wait(f"{ui('complaint', label)}.includes({json.dumps(text)})")

    def confirm(self, verb, name):
        self.fill({"Confirm": name[:-1]})
        assert not self.can_click(verb), "a wrong name is enough"
        self.fill({"Confirm": name})

    def apply(self, verb):
        self.sees("Equivalent command")
        title = self.js("ui.all('#change-title')[0].innerText").splitlines()[-1]
        self.click(verb)
        self.sees(f"{title}: done")
        self.js("ui.all('.pf-m-toast .pf-v6-c-alert__action button').forEach(button => button.click())")

    def in_view(self, *selectors):
        """The first element of each is neither scrolled out of view nor covered."""
        for selector in selectors:
            self.wait(ui("inView", selector))

    def frame_id(self):
        frames = (child["frame"] for child in self.call("Page.getFrameTree")["frameTree"]["childFrames"])
        return next(frame["id"] for frame in frames if "/holdfast/" in frame["url"])

    def barriers(self):
        """The violations of WCAG 2.1 AA that axe-core finds in the open dialog, or else in the page."""
        self.wait("!ui.all('[aria-label=Loading]').length")
        if not self.js("!!ui.frame().contentWindow.axe"):
            self.call("Runtime.evaluate", expression=AXE.read_text(), contextId=self.contexts[self.frame_id()])
        return self.js("""ui.frame().contentWindow.axe.run(ui.scope(), {
            runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa"], resultTypes: ["violations"], preload: false,
        }).then(({ violations }) => violations.map(({ id, nodes: [node] }) => `${id}: ${node.html}: ${node.failureSummary}`))""")

    def look(self, name):
        """Checks that the screen follows the theme and fits the window. HF_SCREENSHOTS=1 also saves it."""
        self.wait("!ui.all('[aria-label=Loading]').length")
        for style, (width, height, dark) in SCREENS.items():
            self.screen(width, height, dark)
            self.wait(f"ui.all('.pf-v6-theme-dark').length === {int(dark)} && innerWidth === {width} && !ui.overflows()")
            if os.environ.get("HF_SCREENSHOTS"):
                self.picture(PICTURES / f"{name}-{style}.png", False)
