#!/usr/bin/env python3
"""Measures the preview and the publish of shared settings, both of which compute the impact of the change.

    python3 bench/impact.py SERVER

The server has access control, and importers of one shared application. Each importer has its own role and user, and
instances that follow it by server-sent events. Variables: IMPORTERS (1000), INSTANCES (10000), ROUNDS (10).
Prints Markdown. bench/impact.sh builds the server, and writes this into the page of results.
"""

import base64
import contextlib
import http.client
import json
import multiprocessing
import os
import resource
import selectors
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from multiprocessing.connection import Connection
from typing import Any

IMPORTERS = int(os.environ.get("IMPORTERS", 1000))
INSTANCES = int(os.environ.get("INSTANCES", 10000))
ROUNDS = int(os.environ.get("ROUNDS", 10))
PLATFORM = {"application": "platform", "environment": "prod"}
DELIVERY_SECONDS = 120


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


def await_all(selector: selectors.BaseSelector, streams: set[socket.socket], mark: bytes) -> list[float]:
    """The times at which the streams have got the mark."""
    times = []
    while streams:
        ready = selector.select(DELIVERY_SECONDS)
        if not ready:
            raise TimeoutError(f"{len(streams)} instances have not got {mark!r}")
        for key, _ in ready:
            text = key.data.recv(1 << 16)
            if not text or text.startswith(b"HTTP/1.1 4") or text.startswith(b"HTTP/1.1 5"):
                raise ConnectionError(f"a stream has ended: {text!r}")
            if mark in text and key.data in streams:
                streams.remove(key.data)
                times.append(time.monotonic())
    return times


def follow(port: int, pipe: Connection) -> None:
    """Runs in its own process, so that it reads the streams while the publish is waiting for its response."""
    selector, streams = selectors.DefaultSelector(), []
    for number in range(INSTANCES):
        name = f"app{number % IMPORTERS}"
        stream = socket.create_connection(("127.0.0.1", port))
        stream.sendall(
            f"GET /v1/apps/{name}/prod/effective/watch?instance=i{number} HTTP/1.1\r\nHost: localhost\r\n"
            f"Authorization: Basic {encoded(f'{name}:{name}')}\r\n\r\n".encode()
        )
        selector.register(stream, selectors.EVENT_READ, stream)
        streams.append(stream)
        if len(streams) % 50 == 0 or number == INSTANCES - 1:
            await_all(selector, set(streams[number // 50 * 50 :]), b"200 OK")
    pipe.send("connected")
    while True:
        times = await_all(selector, set(streams), pipe.recv())
        pipe.send((times[0], times[-1]))


class Server:
    def __init__(self, port: int) -> None:
        self.port, self.headers = port, {"Content-Type": "application/json"}
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=300)

    def call(self, route: str, body: dict[str, Any]) -> Any:
        self.connection.request("POST", route, json.dumps(body), self.headers)
        response = self.connection.getresponse()
        text = response.read()
        if response.status >= 300:
            raise RuntimeError(f"{route}: {text!r}")
        return json.loads(text)

    def edit(self, scope: dict[str, str], values: dict[str, str], **more: Any) -> None:
        self.call("/v1/rpc/Configs/EditDraft", {"id": scope, "set": values, **more})

    def publish(self, *targets: dict[str, str], **more: Any) -> Any:
        return self.call("/v1/rpc/Configs/Publish", {"targets": targets, **more})

    def add_user(self, name: str, *grants: str) -> None:
        self.call("/v3/auth/role/add", {"name": name})
        for grant in grants:
            permission = {"permType": "READWRITE", "key": encoded(f"/concord/rights/v1/{grant}")}
            self.call("/v3/auth/role/grant", {"name": name, "perm": permission})
        self.call("/v3/auth/user/add", {"name": name, "password": name})
        self.call("/v3/auth/user/grant", {"user": name, "role": name})

    def fill(self) -> None:
        self.edit(PLATFORM, {f"Shared{i}": "value" for i in range(50)})
        self.publish(PLATFORM)
        imports = {"format": "FORMAT_YAML", "content": "- platform"}
        for first in range(0, IMPORTERS, 50):
            scopes = [{"application": f"app{i}", "environment": "prod"} for i in range(IMPORTERS)[first : first + 50]]
            for scope in scopes:
                self.call("/v1/rpc/Configs/PutDraft", {"id": {**scope, "name": "imports"}, "document": imports})
                self.edit(scope, {f"Own{i}": "value" for i in range(20)})
                self.add_user(scope["application"], f"read/{scope['application']}/prod", "read/platform/prod")
            self.publish(*scopes)
        self.add_user("root")
        self.call("/v3/auth/enable", {})
        self.headers["Authorization"] = f"Basic {encoded('root:root')}"

    def preview(self) -> tuple[float, Any]:
        start = time.monotonic()
        answer = self.publish(PLATFORM, dryRun=True, withPreview=True)
        return time.monotonic() - start, answer

    def round(self, number: int, fleet: Connection) -> dict[str, float]:
        self.connection.close()  # It may have been idle for too long.
        mark = f"mark-{number}-end"
        self.edit(PLATFORM, {"Shared1": mark})
        preview, answer = self.preview()
        assert answer["impact"]["instances"] == INSTANCES, answer["impact"]
        fleet.send(mark.encode())
        start = time.monotonic()
        self.publish(PLATFORM)
        answered = time.monotonic()
        first, last = fleet.recv()

        self.edit(PLATFORM, {"Token": "secret"}, secret=["Token"])
        lock_out, answer = self.preview()
        assert answer["warnings"], "the lock-out is not reported"
        self.call("/v1/rpc/Configs/DiscardDraft", {"id": PLATFORM})
        return {
            "preview of one shared key": preview,
            "preview of a secret that locks everybody out": lock_out,
            "publish, until the first instance has it": first - start,
            "publish, until the last instance has it": last - start,
            "publish, until its response": answered - start,
        }


@contextlib.contextmanager
def started(program: str, *options: str) -> Iterator[Server]:
    server = Server(free_port())
    with tempfile.TemporaryDirectory() as directory:
        line = [program, *options, "--data-dir", directory, "--log-level", "error", "--bcrypt-cost", "4"]
        line += ["--listen-client-urls", f"http://127.0.0.1:{server.port}"]
        process = subprocess.Popen(line, stdout=subprocess.DEVNULL)
        try:
            for _ in range(600):
                with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", server.port)):
                    break
                time.sleep(0.1)
            yield server
        finally:
            process.terminate()
            process.wait()


@contextlib.contextmanager
def connected(instances: Callable[..., None], *arguments: Any) -> Iterator[Connection]:
    """Runs the instances in a process, with a pipe as their last argument. Their first message means "connected"."""
    pipe, their_end = multiprocessing.Pipe()
    process = multiprocessing.Process(target=instances, args=(*arguments, their_end), daemon=True)
    process.start()
    try:
        their_end.close()
        pipe.recv()
        yield pipe
    finally:
        process.terminate()


def allow_many_connections() -> None:
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))


def main() -> None:
    allow_many_connections()
    times: dict[str, list[float]] = defaultdict(list)
    with started(sys.argv[1], "--dev") as server:
        server.fill()
        with connected(follow, server.port) as fleet:
            for number in range(2 * ROUNDS):
                for name, seconds in server.round(number, fleet).items():
                    times[name].append(seconds * 1000)
    print(f"| {IMPORTERS} importers, {INSTANCES} instances | Median of {ROUNDS} rounds, ms |\n|---|---:|")
    for name, rounds in times.items():
        # The first half of the rounds warms up.
        print(f"| {name} | {statistics.median(rounds[ROUNDS:]):.0f} |")


if __name__ == "__main__":
    main()
