#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Sessions for tests of the command line: logs in, does what standard input says, a line each, and
answers each with a line. At the end of its input it goes away without logging out.

    nexus.py PORT
    open TARGET INITIATOR N         N sessions (ISIDs 1..N of that initiator); their numbers go on
    login TARGET INITIATOR [USER SECRET [MUTUAL]]   one session, with CHAP (SHA-256) if a user is given;
                                    "open N" or the status. The target must know the MUTUAL secret
    discover INITIATOR [USER SECRET]   SendTargets=All in a discovery session: the values of the answer
    targets S                       SendTargets without a value, in session number S: the same
    port N                          sessions that are opened from now on go there
    address ADDRESS                 to this address instead of 127.0.0.1
    from ADDRESS                    and come from this local address
    isid N                          the ISID of `login`, at first 1
    alias TEXT                      the alias of those that are opened from now on
    register S LUN KEY              PERSISTENT RESERVE OUT by session number S: the SCSI status
    reserve S LUN KEY TYPE
    preempt S LUN KEY OTHER         PREEMPT AND ABORT
    preempt-plain S LUN KEY OTHER   PREEMPT, with which Windows fences
    take S LUN KEY OTHER            PREEMPT
    clear S LUN KEY
    storm S LUN N KEY               registers so often, with keys KEY, KEY + 1, ...; the last key
                                    that was answered
    timed S LUN N                   registers so often: the median and the longest time in us
    write S LUN BYTES               one block of zeroes
    write_at S LUN LBA BYTES        WRITE(16) of zeroes, in blocks of 512 bytes
    fill S LUN LBA BYTES VALUE      the same, with this value in each byte
    stall S LUN                     begins a write of one block, and does not send it: "asked"
    go_on S                         sends that block
    sync S LUN                      SYNCHRONIZE CACHE(10)
    reserve6 S LUN                  RESERVE(6)
    modes S LUN PAGE                MODE SELECT(6) of a page in hex, to be saved
    modes_now S LUN PAGE            the same, not to be saved
    populate S LUN BLOCKS           POPULATE TOKEN from block 1 on, for 600 s
    use_token S LUN HEX LBA BLOCKS  WRITE USING TOKEN
    ready S LUN                     TEST UNIT READY
    ask S LUN CDB                   any command that reads, in hex: its data, "busy", or KEY/ASC/ASCQ
    answer S                        the answer to an earlier `ask ... &`
    ask_many S LUN CDB N            sends N of them at once: how many were GOOD without data
    pings S 1|0                     whether it answers the target's pings, at first not
    drop S                          closes its connection without a logout
    logout S                        logs out, and waits until the target has closed the connection
    rest S                          the responses and Async Messages (event, parameters 2 and 3) that come
                                    until the target closes the connection
    reset S LUN                     LOGICAL UNIT RESET: its response, 0 for complete
    warm S                          TARGET WARM RESET
    ... &                           do not wait for the answer
"""
import hashlib
import select
import socket
import struct
import sys
import time

port = 0
sessions = []
address = "127.0.0.1"
source = None
login_isid = 1
alias = "test \u00e4\x1b[31m"


class Refused(SystemExit):
    """A login with its status, class and detail."""


def chap_response(identifier, secret, challenge):
    """RFC 1994 4.1, with SHA-256: number 7 in IANA's registry."""
    return "0x" + hashlib.sha256(bytes([int(identifier)]) + secret.encode() +
                                 bytes.fromhex(challenge[2:])).hexdigest()


class Session:
    def __init__(self, port, target, initiator, isid, auth=()):
        self.s = socket.create_connection((address, port), timeout=120, source_address=source)
        self.cmdsn = self.itt = 1
        self.statsn = 0
        self.r2t = b""  # that of stall()
        self.answers_pings = False
        names = {"InitiatorName": initiator, "SessionType": "Normal", "TargetName": target,
                 "InitiatorAlias": alias}
        if not target:
            names = {"InitiatorName": initiator, "SessionType": "Discovery"}
        if auth:
            self.authenticate(isid, names, *auth)
            names = {}
        # T=1, operational negotiation to full feature phase.
        self.ask(isid, 0x87, names)

    def ask(self, isid, flags, keys):
        """One login request, immediate (RFC 7143 11.12); the keys of the answer."""
        text = "".join(f"{k}={v}\0" for k, v in keys.items()).encode()
        bhs = struct.pack(">BBBBI6sHIHHII16x", 0x43, flags, 0, 0, len(text),
                          (isid if isid >> 32 else 0x80 << 40 | isid).to_bytes(6, "big"), 0, 0, 0, 0, self.cmdsn,
                          self.statsn)
        self.s.sendall(bhs + text + b"\0" * (-len(text) % 4))
        rsp, data = self.receive()
        if rsp[0] != 0x23 or rsp[36]:
            raise Refused(rsp[36:38].hex())
        self.statsn = struct.unpack_from(">I", rsp, 24)[0] + 1
        return dict(pair.split("=", 1) for pair in data.decode().split("\0") if pair)

    def authenticate(self, isid, names, user, secret, mutual=None):
        """CHAP (RFC 7143 12.1.3), up to operational negotiation."""
        self.ask(isid, 0, names | {"AuthMethod": "CHAP"})
        asked = self.ask(isid, 0, {"CHAP_A": 7})
        answer = {"CHAP_N": user,
                  "CHAP_R": chap_response(asked["CHAP_I"], secret, asked["CHAP_C"])}
        own = "0x" + "5a" * 32
        if mutual:
            answer |= {"CHAP_I": 9, "CHAP_C": own}
        proof = self.ask(isid, 0x81, answer)
        if mutual and proof["CHAP_R"] != chap_response(9, mutual, own):
            raise Refused("by the initiator")

    def exactly(self, n):
        b = b""
        while len(b) < n:
            got = self.s.recv(n - len(b))
            if not got:
                raise SystemExit("the target closed the connection")
            b += got
        return b

    def receive(self):
        """The next PDU that is not a ping."""
        while (pdu := self.receive_any())[0][0] == 0x20:
            pass
        return pdu

    def receive_any(self) -> tuple[bytes, bytes]:
        bhs = self.exactly(48)
        n = int.from_bytes(bhs[5:8], "big")
        if bhs[0] == 0x20 and self.answers_pings:  # NOP-Out, with the LUN and both tags of the NOP-In (11.18)
            self.s.sendall(struct.pack(">BB6x16sII16x", 0x40, 0x80, bhs[8:24], self.cmdsn, self.statsn))
        return bhs, self.exactly(n + -n % 4)[:n]

    def send(self, lun, cdb, data):
        # A write with all its data immediate (11.3); F, W, SIMPLE.
        flags = 0x81 | (0x20 if data else 0)
        bhs = struct.pack(">BBxxI8sIIII16s", 0x01, flags, len(data),
                          struct.pack(">H6x", lun), self.itt, len(data), self.cmdsn, self.statsn,
                          cdb.ljust(16, b"\0"))
        self.itt += 1
        self.cmdsn += 1
        self.s.sendall(bhs + data)

    def status(self):
        while True:
            bhs, _ = self.receive()
            if bhs[0] == 0x21:
                self.statsn = struct.unpack_from(">I", bhs, 24)[0] + 1
                return bhs[3]


def read_pdu(s, lun, cdb):
    """A command that reads 4096 bytes at most."""
    pdu = struct.pack(">BBxxI8sIIII16s", 0x01, 0xc1, 0, struct.pack(">H6x", lun), s.itt, 4096,
                      s.cmdsn, s.statsn, bytes.fromhex(cdb).ljust(16, b"\0"))
    s.itt += 1
    s.cmdsn += 1
    return pdu


def ask(session, lun, cdb, wait):
    session.s.sendall(read_pdu(session, lun, cdb))
    return read_answer(session) if wait else "sent"


def ask_many(session, lun, cdb, n):
    session.s.sendall(b"".join(read_pdu(session, lun, cdb) for _ in range(n)))
    return f"good {[read_answer(session) for _ in range(n)].count('')}"


def read_answer(s):
    """Data in hex."""
    data = b""
    while True:
        bhs, got = s.receive()
        data += got
        if bhs[0] == 0x21 or (bhs[0] == 0x25 and bhs[1] & 1):
            s.statsn = struct.unpack_from(">I", bhs, 24)[0] + 1
            if bhs[3] == 2:
                return f"{data[4] & 15:x}/{data[14]:02x}/{data[15]:02x}"
            return "busy" if bhs[3] == 8 else data.hex() if bhs[3] == 0 else f"status {bhs[3]:02x}"


def reset(session, function, lun):
    s = session
    # Immediate: it takes no CmdSN (RFC 7143 11.5).
    s.s.sendall(struct.pack(">BBxx4x8sIIII16x", 0x42, 0x80 | function, struct.pack(">H6x", lun), s.itt,
                            0xffffffff, s.cmdsn, s.statsn))
    s.itt += 1
    while True:
        bhs, _ = s.receive()
        if bhs[0] == 0x22:
            s.statsn = struct.unpack_from(">I", bhs, 24)[0] + 1
            return f"reset {bhs[2]}"


def send_targets(s: Session, value: str) -> str:
    """RFC 7143 11.10: an immediate text request, and further ones until the answer is complete."""
    text, tag, answer = f"SendTargets={value}\0".encode(), b"\xff" * 4, b""
    while True:
        bhs = struct.pack(">BBxxI8xI4sII16x", 0x44, 0x80, len(text), 0, tag, s.cmdsn, s.statsn)
        s.s.sendall(bhs + text + b"\0" * (-len(text) % 4))
        rsp, data = s.receive()
        if rsp[0] != 0x24:
            return f"opcode {rsp[0]:02x}"
        s.statsn = struct.unpack_from(">I", rsp, 24)[0] + 1
        text, tag, answer = b"", rsp[20:24], answer + data
        if rsp[1] & 0x80:
            return " ".join(pair.split("=", 1)[1] for pair in answer.decode().split("\0") if pair)


def logout(s):
    s.s.sendall(struct.pack(">BBxx12xI4xII16x", 0x46, 0x80, s.itt, s.cmdsn, s.statsn))
    while s.s.recv(4096):
        pass
    return "logged out"


def rest(s: Session) -> str:
    seen = []
    try:
        while True:
            bhs, _ = s.receive()
            seen.append("async %d %d %d" % struct.unpack_from(">B3xHH", bhs, 36) if bhs[0] == 0x32 else f"status {bhs[3]:02x}")
    except (SystemExit, ConnectionResetError):
        return ", ".join(seen)


def stall(s: Session, lun: int) -> str:
    cdb, _ = COMMANDS["write"](0)
    s.s.sendall(struct.pack(">BBxx4x8sIIII16s", 0x01, 0xa1, struct.pack(">H6x", lun), s.itt, 512,
                            s.cmdsn, s.statsn, cdb))
    s.itt += 1
    s.cmdsn += 1
    s.r2t, _ = s.receive()
    return "asked" if s.r2t[0] == 0x31 else f"PDU {s.r2t[0]:02x}"


def go_on(s: Session) -> str:
    """Data-Out with the LUN and both tags of the R2T (RFC 7143 11.7)."""
    s.s.sendall(struct.pack(">BBxxI16s4xI16x", 0x05, 0x80, 512, s.r2t[8:24], s.statsn) + bytes(512))
    return f"status {s.status():02x}"


def pr_out(action, kind, key, sa_key):
    cdb = struct.pack(">BBBxxIx", 0x5f, action, kind, 24)
    return cdb, struct.pack(">QQ8x", int(key, 0), int(sa_key, 0))


COMMANDS = {
    "register": lambda key: pr_out(6, 0, "0", key),
    "reserve": lambda key, kind: pr_out(1, int(kind), key, "0"),
    "preempt": lambda key, other: pr_out(5, 5, key, other),
    "preempt-plain": lambda key, other: pr_out(4, 5, key, other),
    "take": lambda key, other: pr_out(4, 5, key, other),
    "clear": lambda key: pr_out(3, 0, key, "0"),
    "write": lambda size: (struct.pack(">BBIBHB", 0x2a, 0, 0, 0, 1, 0), bytes(int(size))),
    "write_at": lambda lba, size: (struct.pack(">BxQIxx", 0x8a, int(lba), int(size) // 512),
                                   bytes(int(size))),
    "fill": lambda lba, size, value: (struct.pack(">BxQIxx", 0x8a, int(lba), int(size) // 512),
                                      bytes([int(value)]) * int(size)),
    "sync": lambda: (struct.pack(">B9x", 0x35), b""),
    "modes": lambda page: (struct.pack(">BBxxBx", 0x15, 0x11, 4 + len(page) // 2),
                           bytes(4) + bytes.fromhex(page)),
    "modes_now": lambda page: (struct.pack(">BBxxBx", 0x15, 0x10, 4 + len(page) // 2),
                           bytes(4) + bytes.fromhex(page)),
    "populate": lambda blocks: (struct.pack(">BB4xIIxx", 0x83, 0x10, 1, 32),
                                struct.pack(">HxxI6xHQI4x", 30, 600, 16, 1, int(blocks))),
    "use_token": lambda token, lba, blocks: (
        struct.pack(">BB4xIIxx", 0x83, 0x11, 2, 552),
        struct.pack(">H14x512s6xHQI4x", 550, bytes.fromhex(token), 16, int(lba), int(blocks))),
    "ready": lambda: (bytes(6), b""),
    "reserve6": lambda: (struct.pack(">B5x", 0x16), b""),
}


def storm(session, lun, n, key):
    """The target may be killed in the middle."""
    done = 0
    try:
        for k in range(key, key + n):
            session.send(lun, *pr_out(6, 0, "0", hex(k)))
            if session.status() == 0:
                done = k
    except (SystemExit, OSError):
        pass
    return f"done {done}"


def timed(session: Session, lun: int, n: int) -> str:
    times = []
    for key in range(n, 0, -1):
        begun = time.monotonic()
        session.send(lun, *pr_out(6, 0, "0", hex(key - 1)))  # the last one removes the key
        status = session.status()
        if status:
            return f"status {status:02x}"
        times.append(round((time.monotonic() - begun) * 1e6))
    return f"us {sorted(times)[n // 2]} {max(times)}"


def run(words):
    global address, alias, login_isid, port, source
    wait = words[-1] != "&"
    if not wait:
        words = words[:-1]
    if words[0] == "alias":
        alias = " ".join(words[1:])
        return "alias"
    if words[0] == "address":
        address = words[1]
        return "address"
    if words[0] == "from":
        source = (words[1], 0)
        return "from"
    if words[0] == "port":
        port = int(words[1])
        return "port"
    if words[0] == "isid":
        login_isid = int(words[1])
        return "isid"
    if words[0] == "open":
        target, initiator, n = words[1:]
        for i in range(int(n)):
            sessions.append(Session(port, target, initiator, i + 1))
        return f"open {len(sessions)}"
    if words[0] == "login":
        try:
            sessions.append(Session(port, words[1], words[2], login_isid, words[3:]))
        except Refused as e:
            return f"refused {e}"
        return f"open {len(sessions)}"
    if words[0] == "discover":
        return send_targets(Session(port, None, words[1], 1, words[2:]), "All")
    session = sessions[int(words[1])]
    if words[0] == "targets":
        return send_targets(session, "")
    if words[0] == "pings":
        session.answers_pings = words[2] == "1"
        return "pings"
    if words[0] == "drop":
        session.s.close()
        return "dropped"
    if words[0] == "logout":
        return logout(session)
    if words[0] == "rest":
        return rest(session)
    if words[0] == "storm":
        return storm(session, int(words[2]), int(words[3]), int(words[4]))
    if words[0] == "stall":
        return stall(session, int(words[2]))
    if words[0] == "go_on":
        return go_on(session)
    if words[0] == "timed":
        return timed(session, int(words[2]), int(words[3]))
    if words[0] == "reset":
        return reset(session, 5, int(words[2]))
    if words[0] == "warm":
        return reset(session, 6, 0)
    if words[0] == "answer":
        return read_answer(session)
    if words[0] == "ask_many":
        return ask_many(session, int(words[2]), words[3], int(words[4]))
    if words[0] == "ask":
        return ask(session, int(words[2]), words[3], wait)
    session.send(int(words[2]), *COMMANDS[words[0]](*words[3:]))
    return f"status {session.status():02x}" if wait else "sent"


def answer_pings():
    """Until there is input. Other PDUs are left to the next command."""
    idle = {s.s: s for s in sessions if s.answers_pings and s.s.fileno() >= 0}
    while idle and sys.stdin not in (ready := select.select([sys.stdin, *idle], [], [])[0]):
        for sock in ready:
            try:
                is_ping = sock.recv(1, socket.MSG_PEEK) == b"\x20"
                if is_ping:
                    idle[sock].receive_any()
            except ConnectionError:
                is_ping = False
            if not is_ping:
                del idle[sock]


def main():
    for line in sys.stdin:
        print(run(line.split()), flush=True)
        answer_pings()


if __name__ == "__main__":
    port = int(sys.argv[1])
    main()
