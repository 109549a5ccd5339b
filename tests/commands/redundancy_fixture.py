# SPDX-License-Identifier: Apache-2.0
"""Servers with two storage networks, and hosts that log in through them. HOLDFAST_PATHS_FAST shortens the daemon's grace periods."""
import contextlib
import os
import re
import struct

import nexus
from command import IQN, ISCSI_PORT, TARGET
from fixture import API_PORT

NETWORKS = (1, 2)
os.environ["HOLDFAST_PATHS_FAST"] = "1"


class TwoNetworks:
    """In front of a class with configuration()."""
    number = 1

    def configuration(self):
        portals = ", ".join(f'{{name: net{n}, listen: "127.0.{n}.{self.number}:{ISCSI_PORT}", group: {self.number}{n}}}' for n in NETWORKS)
        # An allocated disk has no warning, however full the file system is.
        (self.dir / "disk.img").write_bytes(b"\1" * (1 << 20))
        return (re.sub("portals: .*", f"portals: [{portals}]", super().configuration()).replace("hosts: [a]", "hosts: [a, b]")
                + f'metrics: {{enabled: on, listen: "127.0.0.{self.number}:{API_PORT}"}}\n')


class Host:
    """`sessions` is by server and network."""
    mutual = None

    def __init__(self, test, name, cards=NETWORKS, target=TARGET):
        self.target, self.isid, self.unreachable = target, 1, set()
        self.name, self.initiator, self.cards = name, f"{IQN}:{name}", cards
        self.sessions, self.unplugged, self.secret, self.running = {}, set(), None, True
        test.addCleanup(self.drop)

    def address(self, network):
        return f"127.0.{network}.{ord(self.name[0])}"

    def connect(self, *servers):
        for server in servers:
            for network in self.cards:
                if network not in self.unplugged and server.number not in self.unreachable and (server, network) not in self.sessions:
                    nexus.address, nexus.source = f"127.0.{network}.{server.number}", (self.address(network), 0)
                    chap = (self.name, self.secret, self.mutual) if self.secret else ()
                    with contextlib.suppress(nexus.Refused):
                        self.sessions[server, network] = nexus.Session(int(ISCSI_PORT), self.target, self.initiator, self.isid, chap)

    def drop(self, server=None):
        for path in [path for path in self.sessions if server is None or server is path[0]]:
            self.sessions.pop(path).s.close()

    def does(self, path, action, *arguments):
        self.sends(path, *nexus.COMMANDS[action](*arguments))

    def sends(self, path, cdb, data):
        session = self.sessions[path]
        while nexus.ask(session, 0, "00" * 6, True).startswith("6/"):
            pass
        session.send(0, cdb, data)
        assert session.status() == 0

    def log_out(self, server=None):
        for path, session in self.sessions.items():
            if server is None or server is path[0]:
                nexus.logout(session)
        self.drop(server)

    def unplug(self, network):
        self.unplugged.add(network)
        self.lose([path for path in self.sessions if path[1] == network])

    def cut_from(self, server):
        self.unreachable.add(server.number)
        self.lose([path for path in self.sessions if path[0] is server])

    def lose(self, paths):
        """A PDU that is too long makes the target end the session, as it would after limits.nop_timeout."""
        for path in paths:
            session = self.sessions.pop(path)
            session.s.sendall(struct.pack(">BBxxI40x", 0x40, 0x80, 0xffffff))
            nexus.rest(session)
            session.s.close()

    def writes_through(self, path, lun=0):
        session = self.sessions[path]
        while nexus.ask(session, lun, "00" * 6, True).startswith("6/"):
            pass
        value = session.cmdsn % 256
        session.send(lun, *nexus.COMMANDS["fill"](0, 512, value))
        return session.status() == 0 and nexus.ask(session, lun, "28000000000000000100", True) == f"{value:02x}" * 512

    def writes(self, lun=0):
        return any(self.writes_through(path, lun) for path in self.sessions)
