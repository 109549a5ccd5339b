#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Plays systemd 252 for one service, with the settings of the unit that concern restarts.

    service_manager.py [--unit FILE] [--pid-file FILE] PROGRAM [ARGUMENT...]

SIGUSR1 is `systemctl restart`. SIGTERM is `systemctl stop`. A service that fails is started again.
When it has ended for good, this program exits with its status. Standard output gets "ready PID" for
each READY=1, "reloading" for RELOADING=1, "store N" for each change of the descriptor store,
"status TEXT" for STATUS=, and "ended STATUS" for each end.
"""
import argparse
import ctypes
import fcntl
import os
import select
import signal
import socket
import struct
import sys
import time

PR_SET_CHILD_SUBREAPER = 36
FIRST_FD = 3  # sd_listen_fds(3)


class Service:
    def __init__(self, options):
        with open(options.unit) as f:
            lines = [line.strip().split("=", 1) for line in f if line[0].isupper()]
        self.unit = dict(lines)
        self.environment = dict(v.split("=", 1) for k, v in lines if k == "Environment")
        self.options = options
        self.store = []  # (name, descriptor), the newest first
        self.pid = 0
        self.job = None  # "stop" or "restart"
        self.notify = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
        self.notify.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
        self.notify.bind("")

    def set_pid(self, pid):
        self.pid = pid
        if self.options.pid_file:
            with open(self.options.pid_file + ".new", "w") as f:
                print(pid, file=f)
            os.rename(f.name, self.options.pid_file)

    def execute(self):
        env = os.environ | self.environment
        env["NOTIFY_SOCKET"] = "@" + self.notify.getsockname()[1:].decode()
        if self.store:
            env |= {"LISTEN_PID": str(os.getpid()), "LISTEN_FDS": str(len(self.store)),
                    "LISTEN_FDNAMES": ":".join(name for name, _ in self.store)}
        above = FIRST_FD + len(self.store)
        copies = [fcntl.fcntl(fd, fcntl.F_DUPFD_CLOEXEC, above) for _, fd in self.store]
        for number, fd in enumerate(copies, FIRST_FD):
            os.dup2(fd, number)
        os.execvpe(self.options.command[0], self.options.command, env)

    def start(self):
        self.job = None
        pid = os.fork()
        if not pid:
            try:
                self.execute()
            finally:
                os._exit(203)
        self.set_pid(pid)

    def stop(self, job):
        self.job = job
        name = self.unit.get("KillSignal", "SIGTERM")
        if job == "restart":
            name = self.unit.get("RestartKillSignal", name)
        os.kill(self.pid, signal.Signals[name])

    def obey(self, state, fds):
        name = state.get("FDNAME", "stored")
        if "MAINPID" in state:
            self.set_pid(int(state["MAINPID"]))
        if "STATUS" in state:
            print("status", state["STATUS"], flush=True)
        if "RELOADING" in state:
            print("reloading", flush=True)
        if "READY" in state:
            print("ready", self.pid, flush=True)
        if "FDSTOREREMOVE" in state:
            fds += [fd for stored, fd in self.store if stored == name]
            self.store = [entry for entry in self.store if entry[0] != name]
        elif "FDSTORE" in state:
            while fds and len(self.store) < int(self.unit.get("FileDescriptorStoreMax", 0)):
                self.store.insert(0, (name, fds.pop()))
        else:
            return
        print("store", len(self.store), flush=True)

    def read_notifications(self):
        while select.select([self.notify], [], [], 0)[0]:
            text, control, _, _ = self.notify.recvmsg(4096, 4096, socket.MSG_CMSG_CLOEXEC)
            parts = {kind: data for _, kind, data in control}
            fds = [fd for fd, in struct.iter_unpack("i", parts.get(socket.SCM_RIGHTS, b""))]
            if struct.unpack_from("i", parts[socket.SCM_CREDENTIALS])[0] == self.pid:
                self.obey(dict(line.split("=", 1) for line in text.decode().splitlines()), fds)
            for fd in fds:
                os.close(fd)

    def reap(self):
        """The status of the main process, or None while it runs."""
        while True:
            pid, status = os.waitpid(-1, os.WNOHANG)
            self.read_notifications()  # its last ones may name another main process
            if pid == self.pid:
                code = os.waitstatus_to_exitcode(status)
                return code if code >= 0 else 128 - code
            if not pid:
                return None

    def restart_delay(self):
        text = self.unit["RestartSec"]
        return float(text[:-2]) / 1000 if text.endswith("ms") else float(text)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--unit", default=os.path.dirname(__file__) + "/../../conf/holdfast.service")
    parser.add_argument("--pid-file")
    parser.add_argument("command", nargs=argparse.REMAINDER)
    service = Service(parser.parse_args())
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    signals, wakeup = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
    signal.set_wakeup_fd(wakeup)
    jobs = {signal.SIGTERM: "stop", signal.SIGUSR1: "restart", signal.SIGCHLD: None}
    for number in jobs:
        signal.signal(number, lambda *_: None)
    service.start()
    while True:
        if signals in select.select([signals, service.notify], [], [])[0]:
            job = jobs.get(os.read(signals, 1)[0])
            if job:
                service.stop(job)
        status = service.reap()
        if status is None:
            continue
        print("ended", status, flush=True)
        final = ["0"] + service.unit.get("RestartPreventExitStatus", "").split()
        if service.job == "stop" or (not service.job and str(status) in final):
            sys.exit(status)
        if not service.job:
            time.sleep(service.restart_delay())
        service.start()


main()
