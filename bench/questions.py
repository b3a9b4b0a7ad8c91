#!/usr/bin/env python3
"""Measures what the questions to running services add to a dry run and to a publish.

    python3 bench/questions.py SERVER

Each case has two equal fleets of long pollers, which take turns. Only one of them sends a validator, and so gets
questions. Variables: IMPORTERS (1000), ROUNDS (10).
Prints Markdown. bench/questions.sh builds the server, and writes this into the page of results.
"""

import asyncio
import contextlib
import json
import statistics
import sys
import time
import urllib.request
from collections import Counter, defaultdict
from dataclasses import dataclass
from multiprocessing.connection import Connection
from typing import Any

from impact import (
    DELIVERY_SECONDS,
    IMPORTERS,
    PLATFORM,
    ROUNDS,
    Server,
    allow_many_connections,
    connected,
    encoded,
    free_port,
    started,
)

KEY = "Shared1"
REPLICAS = 5

# The server takes the last reports in this time. It also exceeds the 250 ms between two previews for one instance.
PAUSE_SECONDS = 0.5


@dataclass(frozen=True)
class Fleet:
    """Instances that get the settings of one scope."""

    publisher: Server
    scope: dict[str, str]
    port: int
    applications: list[str]
    """One entry for each instance."""
    has_validator: bool
    signs_in: bool = False


class Poller:
    def __init__(self, fleet: Fleet, number: int) -> None:
        name = fleet.applications[number]
        self.port = fleet.port
        self.route = f"/v1/apps/{name}/prod/effective/poll?instance={name}-{number}&wait=300s"
        self.route += "&validator=bench" if fleet.has_validator else ""
        self.headers = "Host: localhost\r\nContent-Type: application/json\r\n"
        self.headers += f"Authorization: Basic {encoded(f'{name}:{name}')}\r\n" if fleet.signs_in else ""

    async def connect(self) -> None:
        self.reader, self.writer = await asyncio.open_connection("127.0.0.1", self.port)

    async def poll(self, parameters: str, report: dict[str, Any]) -> Any:
        body = json.dumps(report)
        head = f"POST {self.route}{parameters} HTTP/1.1\r\n{self.headers}Content-Length: {len(body)}\r\n\r\n"
        self.writer.write((head + body).encode())
        status, *lines = (await self.reader.readuntil(b"\r\n\r\n")).decode().lower().strip().split("\r\n")
        if not status.startswith("http/1.1 200"):
            raise ConnectionError(f"{self.route}: {status}")
        headers = dict(line.split(": ", 1) for line in lines)
        if "content-length" in headers:
            return json.loads(await self.reader.readexactly(int(headers["content-length"])))
        text = b""
        while size := int(await self.reader.readline(), 16):
            text += (await self.reader.readexactly(size + 2))[:-2]
        await self.reader.readline()
        return json.loads(text)


def follow(fleet: Fleet, pipe: Connection) -> None:
    """Runs the instances. Whenever all of them have got a value of KEY, it sends the time."""
    holders: Counter[str] = Counter()

    async def run(poller: Poller, starting: asyncio.Semaphore) -> None:
        async with starting:
            await poller.connect()
            response = await poller.poll("", {})
        while True:
            report = {"applied": {"version": response["version"], "release": response["release"]}}
            if "settings" in response:
                value = response["settings"][KEY]
                holders[value] += 1
                if holders[value] == len(fleet.applications):
                    pipe.send(time.monotonic())
            if question := response.get("question"):
                report["answer"] = {"id": question["id"], "accepted": KEY in question["settings"]}
            response = await poller.poll(f"&from={response['id']}", report)

    async def run_all() -> None:
        starting = asyncio.Semaphore(10)
        await asyncio.gather(*(run(Poller(fleet, number), starting) for number in range(len(fleet.applications))))

    asyncio.run(run_all())


def one_round(fleet: Fleet, pipe: Connection, number: int) -> dict[str, float]:
    server = fleet.publisher
    server.connection.close()  # It may have been idle for too long.
    server.edit(fleet.scope, {KEY: f"round-{number}"})

    time.sleep(PAUSE_SECONDS)
    start = time.monotonic()
    preview = server.publish(fleet.scope, dryRun=True, withPreview=True)
    dry_run = time.monotonic() - start

    time.sleep(PAUSE_SECONDS)
    start = time.monotonic()
    release = server.publish(fleet.scope)
    responded = time.monotonic()
    if not pipe.poll(DELIVERY_SECONDS):
        raise TimeoutError("not all instances have got the release")
    delivered = pipe.recv()

    # A server that is still compiling its code may miss the time limit of the questions.
    if number >= ROUNDS:
        asked = len(set(fleet.applications)) if fleet.has_validator else 0
        for impact in (preview["impact"], release["impact"]):
            assert impact["instances"] == len(fleet.applications), impact
            assert impact["accepted"].get("count", 0) == asked, impact
    return {
        "dry run": dry_run,
        "publish, until the last instance has it": delivered - start,
        "publish, until its response": responded - start,
    }


def compare(case: str, *fleets: Fleet) -> None:
    """Prints the rows of one case. The first half of the rounds warms up."""
    times: dict[str, dict[bool, list[float]]] = defaultdict(lambda: defaultdict(list))
    with contextlib.ExitStack() as stack:
        turns = [(fleet, stack.enter_context(connected(follow, fleet))) for fleet in fleets]
        for number in range(2 * ROUNDS):
            turns.reverse()
            for fleet, pipe in turns:
                for name, seconds in one_round(fleet, pipe, number).items():
                    times[name][fleet.has_validator].append(seconds * 1000)
    for name, rounds in times.items():
        without, asked = (round(statistics.median(rounds[has_validator][ROUNDS:])) for has_validator in (False, True))
        print(f"| {case} | {name} | {without} | {asked} | {asked - without} |", flush=True)
        case = ""


def await_leader(server: Server) -> None:
    for _ in range(600):
        with contextlib.suppress(OSError), urllib.request.urlopen(f"http://127.0.0.1:{server.port}/health"):
            return
        time.sleep(0.1)
    raise TimeoutError("the cluster has no leader")


def one_application(program: str, case: str, size: int) -> None:
    """Both fleets use one cluster, so that the leader is the same for both."""
    peers = {f"n{number}": f"http://127.0.0.1:{free_port()}" for number in range(size)}
    cluster = ",".join(f"{name}={url}" for name, url in peers.items())
    with contextlib.ExitStack() as stack:
        members = []
        for name, url in peers.items():
            options = ["--name", name, "--listen-peer-urls", url, "--initial-advertise-peer-urls", url]
            members.append(stack.enter_context(started(program, *options, "--initial-cluster", cluster)))
        for member in members:
            await_leader(member)
        publisher, fleets = members[0], []
        for name, has_validator in (("unasked", False), ("asked", True)):
            scope = {"application": name, "environment": "prod"}
            publisher.edit(scope, {f"Shared{i}": "value" for i in range(50)})
            publisher.publish(scope)
            fleets.append(Fleet(publisher, scope, members[-1].port, [name] * REPLICAS, has_validator))
        compare(case, *fleets)


def importers(program: str) -> None:
    applications = [f"app{number}" for number in range(IMPORTERS)]
    with contextlib.ExitStack() as stack:
        fleets = []
        for has_validator in (False, True):
            server = stack.enter_context(started(program))
            await_leader(server)
            server.fill()
            fleets.append(Fleet(server, PLATFORM, server.port, applications, has_validator, signs_in=True))
        compare(f"{IMPORTERS} importers", *fleets)


def main() -> None:
    allow_many_connections()
    print(f"| Case | Median of {ROUNDS} rounds, ms | Without questions | With questions | Added |")
    print("|---|---|---:|---:|---:|")
    one_application(sys.argv[1], "one application, one server", 1)
    one_application(sys.argv[1], "one application, three members", 3)
    importers(sys.argv[1])


if __name__ == "__main__":
    main()
