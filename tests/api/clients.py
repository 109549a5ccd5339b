#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The cases of server.sh that curl cannot play: clients.py CASE PORT DIRECTORY TOKEN [ARGUMENT...]"""
import concurrent.futures
import fcntl
import http.client
import json
import os
import pathlib
import signal
import socket
import ssl
import subprocess
import sys
import time

HANG_S = 120
CASE, PORT, DIRECTORY, TOKEN = sys.argv[1], int(sys.argv[2]), pathlib.Path(sys.argv[3]), sys.argv[4]
TLS = ssl.create_default_context(cafile=DIRECTORY / "state/api/certificate.pem")


def connect(source="127.0.0.1"):
    client = http.client.HTTPSConnection("127.0.0.1", PORT, context=TLS, timeout=HANG_S, source_address=(source, 0))
    client.connect()
    return client


def call(client, method="GET", path="/v1/status", body=None):
    """Returns the status, or the code of an error."""
    client.request(method, path, body and json.dumps(body), {"Authorization": f"Bearer {TOKEN}"})
    response = client.getresponse()
    answer = json.loads(response.read())
    if response.status in (429, 503):
        assert response.getheader("Retry-After")
    return answer["error"]["code"] if response.status >= 400 else response.status


def create(name):
    return call(connect(), "PUT", f"/v1/disks/{name}", {"size": 1 << 20})


def can_connect(source):
    try:
        connect(source).close()
    except (ssl.SSLError, ConnectionError):
        return False
    return True


def until(condition, pause=0.01):
    end = time.monotonic() + HANG_S
    while not condition():
        assert time.monotonic() < end
        time.sleep(pause)


def logged(text):
    return text in (DIRECTORY / "api.log").read_text()


def hold_changes():
    """Takes the lock of transactions. Closing the descriptor releases it."""
    lock = os.open(DIRECTORY, os.O_RDONLY)
    fcntl.flock(lock, fcntl.LOCK_EX)
    return lock


def trickle():
    """A client that is never silent, and never finishes its request, is disconnected."""
    sock = connect("127.0.0.3").sock

    def disconnected():
        try:
            sock.sendall(b"a")
        except (ssl.SSLError, ConnectionError):
            return True
        return False

    sock.sendall(b"GET /v1/status HTTP/1.1\r\nX-Slow: ")
    until(disconnected, 0.2)


def connections():
    # Without TLS: so many handshakes can take longer than the server waits for the first client's request.
    held = [socket.create_connection(("127.0.0.1", PORT), HANG_S, ("127.0.0.2", 0)) for _ in range(127)]
    held.append(connect("127.0.0.2"))
    assert not can_connect("127.0.0.2")
    assert call(connect()) == 200
    held.pop().close()
    until(lambda: can_connect("127.0.0.2"))


def rate():
    client = connect("127.0.0.4")
    assert call(client) == 200
    until(lambda: call(client) == "rate_limited", 0)
    assert call(connect("127.0.0.5")) == 200
    until(lambda: not can_connect("127.0.0.4"), 0)


def queue(*revoke):
    """While one change is stuck: 63 wait, the next is refused, reads work, and a revocation reaches those that wait."""
    with concurrent.futures.ThreadPoolExecutor(65) as pool:
        lock = hold_changes()
        first = pool.submit(create, "first")
        until(lambda: logged("path=/v1/disks/first"))
        others = [pool.submit(create, f"other{i}") for i in range(64)]
        assert next(concurrent.futures.as_completed(others)).result() == "busy"
        assert set(pool.map(lambda _: call(connect()), range(20))) == {200}
        subprocess.run(revoke, check=True, stdout=subprocess.DEVNULL)
        assert not first.done()
        os.close(lock)
        assert first.result() == 201
        assert sorted(other.result() for other in others) == ["busy"] + 63 * ["unauthorized"]


def interrupt(name, pid, signal_name, event):
    """Signals a process while a change is stuck, and releases the change when the event is logged."""
    lock = hold_changes()
    client = connect()
    client.request("PUT", f"/v1/disks/{name}", json.dumps({"size": 1 << 20}), {"Authorization": f"Bearer {TOKEN}"})
    until(lambda: logged(f"path=/v1/disks/{name}"))
    if signal_name == "SIGTERM":
        waiting = connect()
        waiting.request("DELETE", "/v1/disks/waiting", None, {"Authorization": f"Bearer {TOKEN}"})
        assert call(connect()) == 200
    os.kill(int(pid), signal.Signals[signal_name])
    until(lambda: logged(event))
    os.close(lock)
    until(lambda: logged(f"path=/v1/disks/{name} status="))
    assert logged(f"path=/v1/disks/{name} status=201")


globals()[CASE](*sys.argv[5:])
