#!/usr/bin/python3 -BEs
# SPDX-License-Identifier: Apache-2.0
"""
`holdfast pair` (docs/two-servers.md), which runs it as

    pair.py HOLDFAST command VERB socket PATH version VERSION wording JSON [OPTION VALUE]... [argument WORD]...

Options have no dashes, and flags have an empty value.
"""
import json
import os
import pathlib
import signal
import sys
import xml.etree.ElementTree as ET
from collections.abc import Callable

import operations
import recovery
import replica
import standby
import status
import system
from cluster import Cluster
from plan import Plan, print_error
from settings import Options, UsageError, parse_options
from system import Failure, Refused

COMMANDS: dict[str, Callable[..., None]] = {
    "switch": operations.switch, "maintenance": operations.maintenance, "grow": operations.grow, "update": operations.update,
    "take-over": recovery.take_over, "repair": recovery.repair, "use-this-copy": recovery.use_this_copy}


def join(holdfast: str, options: Options) -> None:
    names = {"join": "join", "argument": "volume", "dry-run": "dry-run", "force": "force", "json": "json"}
    script = str(pathlib.Path(__file__).with_name("init.py"))
    os.execv(script, [script, holdfast, "repair", "",
                      *(word for name in names for value in options.get(name, []) for word in (names[name], value))])


def detach() -> None:
    """Continues in a child with a session of its own, which only SIGINT interrupts. The parent exits with the child's status.

    A move ends the processes that use the volume, and the logins to a floating address. If the caller is among them, this process gets
    SIGHUP, or from sudo SIGTERM and then SIGKILL."""
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    mask = signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGINT])
    if child := os.fork():
        signal.signal(signal.SIGINT, lambda number, _: os.kill(child, number))
    else:
        os.setsid()
    signal.pthread_sigmask(signal.SIG_SETMASK, mask)
    if child:
        code = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
        os._exit(code if code >= 0 else 128 - code)


def main(holdfast: str, options: Options) -> None:
    verb, arguments, socket = options["command"][0], options.get("argument", []), os.path.abspath(options["socket"][0])
    if verb == "maintenance" and arguments[0] not in ("on", "off"):
        raise UsageError(f"'{arguments[0][:100]}' is not valid (expected on or off)")
    if "use-this-copy" in options:
        if arguments or "join" in options:
            raise UsageError("--use-this-copy keeps the present disk (expected neither a PATH nor --join)")
        verb = "use-this-copy"
    if os.geteuid():
        raise Refused("only root can operate two servers (try sudo)")
    if "join" in options:
        join(holdfast, options)
    if 'provider="holdfast"' not in system.read_text(pathlib.Path(standby.CIB)):
        raise Refused("this is not one of two servers (expected a pair of docs/two-servers.md; a new server needs 'pair repair --join')")
    os.chdir("/")  # a move kills the processes that use the volume
    if verb == "status":
        document = status.document(Cluster(socket, options["version"][0]))
        if "json" in options:
            print(json.dumps(document))
        else:
            status.show(document, json.loads(options["wording"][0]))
        return
    with system.exclusive():
        cluster, plan = Cluster(socket, options["version"][0]), Plan()
        if not cluster.is_managed and verb not in ("grow", "repair", "take-over"):
            raise Refused("Pacemaker does not manage the service now (expected no maintenance-mode: see crm_mon -1)")
        if verb not in ("maintenance", "update") and cluster.replica and not cluster.replica.is_supported:
            raise Refused(f"{cluster.module_fault}\n{replica.MODULE_ADVICE}")
        COMMANDS[verb](cluster, plan, *arguments)
        detach()
        plan.execute(options)


if __name__ == "__main__":
    try:
        main(sys.argv[1], parse_options(sys.argv[2:]))
    except (Failure, OSError, ET.ParseError, KeyboardInterrupt) as problem:
        print_error(problem, "json" in sys.argv[2::2])
        sys.exit(problem.status if isinstance(problem, Failure) else 1)
