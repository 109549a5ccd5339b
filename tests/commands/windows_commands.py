# SPDX-License-Identifier: Apache-2.0
"""The model of Windows (windows_fixture.py) with each command of `holdfast`. A new command needs a row in one of the tables."""
import contextlib
import dataclasses
import re

import windows_fixture
from command import IQN, ISCSI_PORT, CommandTest, main, soon
from windows_fixture import MICROSOFT, RESCAN_S, Disk


@dataclasses.dataclass
class Row:
    """`allowed` has the arguments of Commands.step(). `before` and `after` name methods of the test, which run within the step."""
    line: str
    allowed: dict = dataclasses.field(default_factory=dict)
    status: int = 0
    before: str = ""
    after: str = ""


def rows(text, **arguments):
    return [Row(line, **arguments) for line in text.split("; ")]


NEW_LIST = {"new_list": True}
GOES, RETURNS = {"disk": Disk.FAILS}, {"disk": Disk.WORKS}
REOPENS, LOSES_KEYS = {"own_pause": 1}, {"loses_keys": True}

QUERIES = rows("status; problem list; history; top --once; session list; lun list; lun show disk; snapshot list; job list; target list; "
               "target show kvm; host list; host show idle1; host paths; host script idle1; portal list; config show; pr show; "
               "pr history; pr export disk; witness show; witness log; witness explain; reload")
ACCESS = [
    *rows(f"host add new={IQN}:new; host set new iops=1000; secret set new --user new --generate; "
          "secret set new --user new --generate --keep-previous; secret retire new; initiator allow kvm new; "
          f"initiator deny --force kvm new; initiator forget --force kvm {IQN}:new; host forget-paths new; target set kvm alias=x; "
          f"target add {IQN}:more hosts=new; target remove --force more; host set busy4 iops=100000; config set log_level=info; "
          "notify set mail_from=a@example.com"),
    Row("lun map --force disk tool"),
    Row("lun unmap --force disk tool"),
    Row("host remove --force new"),
    Row(f"session close {MICROSOFT}:busy4", before="expect_logins"),
]
RESERVATIONS = [
    Row("pr prune --force --older-than 1h disk"),
    Row("pr clear --force disk", LOSES_KEYS, before="export_reservations"),
    Row("pr import --force disk {dir}/exported", LOSES_KEYS),
]
DISK = [
    Row("lun resize disk 2M", {"own_pause": 1}),
    Row("lun set disk iops=100000"),
    Row("lun set disk copy_offload=off"),
    Row("lun set --force disk write_cache=off", REOPENS),
    Row("lun set --force disk write_cache=on", REOPENS),
    Row("lun recover disk"),
    Row("snapshot create disk old"),
    Row("snapshot send disk@old {dir}/stream"),
    Row("snapshot create last origin"),
    Row("snapshot clone --force last@origin clone", NEW_LIST),
    Row("lun rename clone renamed", NEW_LIST),
    Row("lun remove --force renamed", NEW_LIST, before="close_renamed"),
    Row("lun offline --force disk", GOES),
    Row("snapshot rollback --force disk@old"),
    Row("lun online --force disk", RETURNS),
    Row("status", after="assert_no_outdated_device"),
    Row("snapshot delete disk@old"),
    Row("upgrade"),
]
SERVER = [
    Row("lun add kvm new path={dir}/new.img size=1M", NEW_LIST),
    Row("lun delete --force new", NEW_LIST, before="release_new"),
    *rows(f"portal add net3 listen=127.0.3.1:{ISCSI_PORT} group=3; portal set net3 group=4; portal remove net3; storage list; "
          "token create token target=kvm directory={dir}; token list; token revoke token; support {dir}/support.txt; host admit --all"),
    Row("can-stop", status=1),
    Row("problem ack lun_offline", GOES, before="take_offline"),
    Row("problem unack lun_offline", RETURNS, after="bring_online"),
    Row("notify test", status=1),
    Row("job cancel 99", status=1),
    Row(f"doctor --initiator {IQN}:tool --foreign-ok iscsi://127.0.1.1:{ISCSI_PORT}/{IQN}:kvm/1"),
]
BACKUPS = [
    *rows("backup add job luns=disk to={dir}/backups manual=on; backup set job every=2d; backup run job; backup list job; "
          "backup verify job; backup open --force job disk tool temporary; backup close --force temporary"),
    Row("backup restore --force job disk restored", NEW_LIST),
    Row("lun offline --force disk", GOES),
    Row("backup restore --force job disk"),
    Row("lun online --force disk", RETURNS),
    Row("backup run job"),
    Row("backup delete --force job disk@{found}", before="find_oldest"),
    Row("backup remove job"),
    Row("storage replace --force --plan {found} {dir}/disk.img={dir}/moved.img", REOPENS, before="find_plan"),
]
GATEWAYS = [
    *rows("cluster status; cluster export; cluster move --force disk gw2; cluster move --force first gw2; cluster maintenance on; "
          "cluster maintenance off; cluster move --force quorum gw1; cluster convert"),
    Row("cluster import {dir}/exported", before="export_configuration"),
    Row("lun add kvm new image=new size=1M ceph_conf={dir}/ceph/all.conf", NEW_LIST),
    Row("cluster redefine disk", status=1),
    Row("cluster forget gw2", status=1),
]
# Commands that run in another test of the model, or send nothing to a daemon with hosts.
ELSEWHERE = {
    "it runs in windows_states.py": ("lun adopt",),
    "no daemon serves the disks yet": ("init", "recover", "import tgt", "import lio"),
    "it only reads or writes files": ("snapshot receive", "snapshot base", "backup key", "backup serve", "storage protect",
                                      "storage old-copies", "storage delete"),
    "it writes only outside the LUN's data, and does not change the LUN": ("storage relabel",),
    "it only waits for a restore, or supplies its data (serve_early.py)": ("backup resume",),
    "it prints its own text": ("help", "complete"),
    "hosts see at most a stop and a start, as in restart()": ("pair status", "pair switch", "pair maintenance", "pair take-over",
                                                              "pair repair", "pair update", "pair grow"),
}


class Completeness(CommandTest):
    def test_each_command_has_a_row(self):
        names = self.command_names()
        lines = [row.line for table in (QUERIES, ACCESS, RESERVATIONS, DISK, SERVER, BACKUPS, GATEWAYS) for row in table]
        without_row = {name for name in names if not any(re.match(rf"{name}( |$)", line) for line in lines)}
        self.assertEqual(without_row, {name for commands in ELSEWHERE.values() for name in commands})


class Commands:
    found, new_list_pause = "", 0

    def step(self, new_list=False, **allowed):
        """new_list: the step changes the list of LUNs."""
        return super().step(pause=self.new_list_pause * new_list, **allowed)

    def run_rows(self, table):
        for row in table:
            try:
                with self.step(**row.allowed):
                    if row.before:
                        getattr(self, row.before)()
                    self.run_command(row.line.replace("{found}", self.found), row.status)
                    if row.after:
                        getattr(self, row.after)()
            except AssertionError as e:
                e.add_note(f"with: holdfast {row.line}")
                raise

    def expect_logins(self):
        self.ends_sessions = True

    def export_reservations(self):
        (self.dir / "exported").write_text(self.run_command("pr export disk"))

    def export_configuration(self):
        (self.dir / "exported").write_text(self.run_command("cluster export"))

    def release_new(self):
        self.run_command("pr clear --force new")

    def close_renamed(self):
        self.run_command("lun offline --force renamed")

    def take_offline(self):
        self.run_command("lun offline --force disk")
        soon(lambda: "lun_offline" in str(self.admin.request(cmd="problem list")))

    def bring_online(self):
        self.run_command("lun online --force disk")

    def assert_no_outdated_device(self):
        self.assertNotIn("outdated", str(self.admin.request(cmd="problem list")))

    def find_oldest(self):
        self.found = min(re.findall(r"\d{8}-\d{6}", self.run_command("backup list job disk")))

    def find_plan(self):
        self.found = self.json("storage", "replace", "--dry-run", f"{self.file}={self.dir}/moved.img")["id"]

    def test_queries(self):
        with self.step():
            for row in QUERIES:
                self.run_command(row.line)

    def test_access(self):
        self.run_rows(ACCESS)

    def test_reservations(self):
        self.run_rows(RESERVATIONS)

    def test_disk(self):
        self.run_rows(DISK)


class Server(Commands, windows_fixture.Server):
    def setUp(self):
        super().setUp()
        self.serve()

    def test_server(self):
        self.run_rows(SERVER)

    def test_backups(self):
        (self.dir / "backups").mkdir()
        self.run_rows(BACKUPS)


class Upgrades(Server):
    """What a command has left for idle nodes to hear has to survive an upgrade."""

    def run_command(self, line, status=0):
        out = super().run_command(line, status)
        super().run_command("upgrade")
        return out


class Restarts(Server):
    """The next sessions report a new list of LUNs to I/O, because a number may have another disk by then. A LUN that opens
    after the rescan reports it once more."""
    new_list_pause = 2 * RESCAN_S

    @contextlib.contextmanager
    def step(self, **allowed):
        """A write waits once for a new capacity only if no restart falls between the reports of the node's sessions."""
        with super().step(**allowed), self.writing if "own_pause" in allowed else contextlib.nullcontext():
            yield

    def run_command(self, line, status=0):
        out = super().run_command(line, status)
        self.restart()
        self.await_luns()
        return out


class Gateways(Commands, windows_fixture.Gateways):
    def test_gateways(self):
        self.run_rows(GATEWAYS)

    def test_a_gateway_fails_and_returns(self):
        """MPIO removes its paths meanwhile, so they arrive again."""
        failing = self.owner_of("disk")
        self.admin = self.standby_of("disk")
        self.addresses = [self.admin.address]
        with self.step(unplugged=failing.address):
            self.ends_sessions = True
            failing.kill()
            self.pass_time_until(lambda: all(lun["state"] == "ready" for lun in self.admin.luns().values()))
        with self.step():
            with self.time_passing():
                failing.start()
        self.addresses.append(failing.address)
        for name in self.nodes:
            self.connect(name, failing.address)
        self.check()


if __name__ == "__main__":
    main()
