#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Times the management of a daemon with 1,000 file LUNs, and prints each median beside its aim.

    tests/bench/disks.py [BUILD]

Changes are timed as whole runs of `holdfast`. Queries are timed on the control socket, from the
connection to the parsed answer. API calls are timed with a new TLS connection each. The processor
time is that of daemon and client, without holdfast-api. Exits with 1 if an aim is missed.
"""
import http.client
import json
import os
import socket
import ssl
import statistics
import subprocess
import sys
import tempfile
import time

LUNS, ROUNDS = 1000, 21
PORT = int(os.environ.get("BENCH_PORT", 13270))
TARGET = "iqn.2026-11.com.example:bench"


def configuration(work):
    luns = "".join(f"      - {{lun: {i}, name: l{i}, path: {work}/l{i}.img, size: 1G}}\n"
                   for i in range(LUNS))
    return (f"state_dir: {work}/state\ncontrol: {work}/sock\n"
            f"portals: [{{name: net, listen: '127.0.0.1:{PORT}', group: 1}}]\n"
            f"api: {{listen: '127.0.0.1:{PORT + 1}'}}\n"
            f"targets:\n  - name: {TARGET}\n    initiators: ['*']\n    luns:\n{luns}")


def ask(work, **request):
    with socket.socket(socket.AF_UNIX) as s:
        s.connect(f"{work}/sock")
        s.sendall(json.dumps(request).encode() + b"\n")
        return json.loads(s.makefile().readline())["result"]


def wait_served(work, daemon):
    deadline = time.monotonic() + 300
    while daemon.poll() is None and time.monotonic() < deadline:
        time.sleep(0.2)
        if os.path.exists(f"{work}/sock") and all(
                lun["state"] != "opening" and "naa" in lun
                for lun in ask(work, cmd="lun list", brief=True)["luns"]):
            return
    sys.exit("the daemon does not serve its LUNs")


def cpu_ms(daemon):
    with open(f"/proc/{daemon.pid}/stat") as f:
        ticks = sum(int(field) for field in f.read().split()[13:15])
    return (ticks / os.sysconf("SC_CLK_TCK") + sum(os.times()[:4])) * 1000


def measure(daemon, name, aim, action):
    times, cpu = [], cpu_ms(daemon)
    for i in range(ROUNDS):
        began = time.monotonic()
        action(i)
        times.append((time.monotonic() - began) * 1000)
    median = statistics.median(times)
    print(f"{name:12} median {median:6.1f} ms, longest {max(times):6.1f} ms, "
          f"processor {(cpu_ms(daemon) - cpu) / ROUNDS:4.0f} ms" + (f" (aim: {aim})" if aim else ""))
    return not aim or median < aim


def measure_all(build, work, daemon):
    def holdfast(*words):
        subprocess.run([f"{build}/holdfast", "--socket", f"{work}/sock", *words], check=True,
                       stdout=subprocess.DEVNULL)

    rows = [
        ("create", 200,
         lambda i: holdfast("lun", "add", TARGET, f"n{i}", f"path={work}/n{i}.img", "size=1G")),
        ("status poll", 20, lambda i: ask(work, cmd="lun space", directory=work)),
        ("brief list", None, lambda i: ask(work, cmd="lun list", brief=True)),
        ("rename", None, lambda i: holdfast("lun", "rename", f"n{i}", f"r{i}")),
        ("delete", None, lambda i: holdfast("lun", "delete", "--force", f"r{i}")),
    ]
    return all([measure(daemon, *row) for row in rows])


def measure_api(build, work, daemon):
    token = subprocess.check_output(
        [f"{build}/holdfast", "--socket", f"{work}/sock", "token", "create", "bench",
         f"target={TARGET}", f"directory={work}"], text=True, stderr=subprocess.DEVNULL).strip()

    def call(method, path, body=None):
        connection = http.client.HTTPSConnection("127.0.0.1", PORT + 1, context=tls)
        connection.request(method, "/v1/" + path, body, {"Authorization": "Bearer " + token})
        response = connection.getresponse()
        text = response.read()
        connection.close()
        if response.status >= 300:
            sys.exit(f"{method} {path}: {response.status} {text}")

    rows = [
        ("API create", 200, lambda i: call("PUT", f"disks/a{i}", b'{"size": 1073741824}')),
        ("API status", 20, lambda i: call("GET", "status")),
        ("API list", None, lambda i: call("GET", "disks")),
    ]
    with subprocess.Popen([f"{build}/holdfast-api", "--config", f"{work}/c.yaml"],
                          stderr=subprocess.PIPE, text=True) as server:
        try:
            if not any("event=api_ready" in line for line in server.stderr):
                sys.exit("holdfast-api does not start")
            tls = ssl.create_default_context(cafile=f"{work}/state/api/certificate.pem")
            return all([measure(daemon, *row) for row in rows])
        finally:
            server.terminate()


def main():
    build = sys.argv[1] if len(sys.argv) > 1 else "build"
    with tempfile.TemporaryDirectory() as work:
        with open(f"{work}/c.yaml", "w") as f:
            f.write(configuration(work))
        with subprocess.Popen([f"{build}/holdfastd", "--config", f"{work}/c.yaml"],
                              stderr=subprocess.DEVNULL) as daemon:
            try:
                wait_served(work, daemon)
                met = [part(build, work, daemon) for part in (measure_all, measure_api)]
                return 0 if all(met) else 1
            finally:
                daemon.terminate()


sys.exit(main())
