# SPDX-License-Identifier: Apache-2.0
"""What `holdfast history` says about changes of the configuration: the author and the values, but no secret."""
import json
import os
import pwd

from command import IQN, TARGET, CommandTest, main, soon

SECRET = "do-not-show"


class Changes(CommandTest):
    def changes(self):
        return [e["text"] for e in self.request(cmd="history")["events"] if e["event"] == "config"]

    def recorded(self, command, *expected, user="alice"):
        before = len(self.changes())
        self.text(*command.split(), environment=[f"SUDO_USER={user}"])
        soon(lambda: len(self.changes()) >= before + len(expected))
        self.assertEqual(self.changes()[before:], list(expected))

    def edit(self, old, new):
        self.assertIn(old, self.config.read_text())
        self.config.write_text(self.config.read_text().replace(old, new))

    def test_luns(self):
        self.recorded("lun add kvm new backend=memory size=1M", "lun new: add by alice")
        self.recorded("lun set new iops=100 bandwidth=1536K",
                      "lun new: change by alice: iops from none to 100; bandwidth from none to 1536K")
        self.recorded("lun set new iops=200 bandwidth=", "lun new: change by bob: iops from 100 to 200; bandwidth from 1536K to none",
                      user="bob")
        self.recorded("lun resize disk 2M", "lun disk: change by alice: size from 1M to 2M")
        self.recorded("lun set disk snapshots.timeout=2m", "lun disk: change by alice: snapshots.timeout from 1m to 2m")
        self.recorded("lun offline disk", "lun disk: replace by alice: online from on to off")
        self.recorded("lun rename disk old", 'lun old: replace by alice: name from "disk" to "old"; uuid (values not shown)')
        self.recorded("lun remove --force old", f'lun old: remove by alice: lun was 0; path was "{self.dir}/disk.img"; size was 2M; '
                                                'online was off; snapshots.timeout was 2m; pr_retain was always')

    def test_access(self):
        self.recorded(f"host set b initiators={IQN}:b2",
                      f'host b: change by alice: initiators removed ["{IQN}:b"] added ["{IQN}:b2"]')
        self.recorded("host remove b", f'host b: remove by alice: initiators was ["{IQN}:b2"]')
        self.recorded("target set kvm networks=127.0.0.0/8", 'target kvm: change by alice: networks added ["127.0.0.0/8"]')
        self.recorded("portal set net group=2", "portal net: change by alice: group from 1 to 2")
        self.edit("portals: [", 'portals: [{name: other, listen: "127.0.0.2:1"}, ')
        self.recorded("reload", "portal other: add by alice", 'target kvm: change by alice: portals added ["other"]')
        self.recorded(f"target add {TARGET}2 hosts=a", "target kvm2: add by alice")

    def test_settings(self):
        self.recorded("config set limits.sessions=100", "setting limits.sessions: change by alice: from 10240 to 100")
        self.recorded("config set --force iscsi.data_digest=off", "setting iscsi.data_digest: change by alice: from allowed to off")
        self.recorded("config set log_level=debug", "setting log_level: change by alice: from info to debug")

    def test_secrets(self):
        """Commands may have credentials, and a secret may be typed in place of a user."""
        plain = self.config.read_text()
        for n in 1, 2:
            def auth(name):
                keys = "user", "secret", "previous_secret", "mutual_user", "mutual_secret"
                return json.dumps({key: f"{SECRET}-{name}-{key}-{n}" for key in keys})

            self.config.write_text(plain + f"""\
discovery_auth: {auth("discovery")}
notify: true {SECRET}{n}
notifications: {{user: {SECRET}{n}, password: {SECRET}{n}, webhook: "http://127.0.0.1:1/{SECRET}{n}",
  heartbeat: "http://127.0.0.1:1/{SECRET}{n}", mail_to: [root@example.com], smtp: "smtp://127.0.0.1:1"}}
""")
            self.edit("{name: a, ", f"{{name: a, auth: {auth('host')}, ")
            self.edit("    hosts: [a]\n", f"    hosts: [a]\n    auth: {auth('target')}\n")
            self.edit("name: disk,", f"name: disk, snapshots: {{before: true {SECRET}{n}, after: true {SECRET}{n}}},")
            self.text("reload", "--force")
        self.config.write_text(plain.replace(TARGET, f"{TARGET}2").replace("name: a,", "name: c,").replace("[a]", "[c]"))
        self.text("reload", "--force")
        soon(lambda: any(change.startswith("lun disk: remove") for change in self.changes()))
        history = self.text("history")
        for shown in ("host a: change", "auth.secret (values not shown)", "snapshots.before (values not shown)", "host a: remove",
                      "setting notifications.webhook: change", "setting discovery_auth.secret: change", "setting notify: change"):
            self.assertIn(shown, history)
        self.assertNotIn(SECRET, history + (self.dir / "state/events.0").read_text(errors="replace"))

    def test_authors(self):
        with open("/proc/self/loginuid", encoding="ascii") as file:
            session = int(file.read())
        login = pwd.getpwuid(os.getuid() if session == 2**32 - 1 else session).pw_name
        self.recorded("host set a iops=10", f"host a: change by {login}: iops from none to 10", user="")
        self.recorded("host set a iops=20", f"host a: change by {login}: iops from 10 to 20", user="root")
        self.recorded("host set a iops=30", f"host a: change by ?{'x' * 126}: iops from 20 to 30", user="\n" + "x" * 1000)
        self.edit("iops: 30", "iops: 40")
        self.request(cmd="reload")
        soon(lambda: self.changes()[-1] == "host a: change: iops from 30 to 40")


if __name__ == "__main__":
    main()
