#!/usr/bin/env python3
"""Measures how long a change takes to reach all subscribers in one process, for each client, in turns.

    python3 bench/clients/run.py SERVER

Variables: SUBSCRIBERS (200), ROUNDS (50). Prints Markdown.
"""

import contextlib
import json
import os
import socket
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from pathlib import Path

HERE = Path(__file__).resolve().parent
SUBSCRIBERS, ROUNDS = os.environ.get("SUBSCRIBERS", "200"), int(os.environ.get("ROUNDS", 50))
PROGRAMS = {
    "node": ("subscribers.mjs", ["node", "subscribers.mjs"]),
    "go": ("subscribers.go", ["./subscribers-go"]),
    "java": ("Subscribers.java", ["java", "-cp", "classes:lib/*", "Subscribers"]),
}


def publish(url, language, number):
    """Returns the time at which the publish was sent."""
    scope = {"application": language, "environment": "prod"}
    edit = {"id": scope, "set": {"round": str(number)}}
    for method, body in (("EditDraft", edit), ("Publish", {"targets": [scope]})):
        start = time.perf_counter()
        headers = {"Content-Type": "application/json"}
        request = urllib.request.Request(f"{url}/v1/rpc/Configs/{method}", json.dumps(body).encode(), headers)
        urllib.request.urlopen(request, timeout=60).close()
    return start


def measure(stack, folder):
    environment = {name: value for name, value in os.environ.items() if not name.startswith("CONCORD_")}

    def start(command):
        process = subprocess.Popen(command, cwd=folder, env=environment, stdout=subprocess.PIPE, text=True)
        stack.callback(stack.enter_context(process).kill)
        return process

    sources = [HERE / source for source, _ in PROGRAMS.values()]
    install = [HERE.parents[1] / "clients/install", folder, *sources]
    subprocess.run(install, env=environment | {"LANGUAGES": " ".join(PROGRAMS)}, check=True)
    with socket.create_server(("127.0.0.1", 0)) as free:
        address = free.getsockname()
    url = f"http://127.0.0.1:{address[1]}"
    start([Path(sys.argv[1]).resolve(), "--data-dir", "data", "--log-level", "error", "--listen-client-urls", url])
    for _ in range(600):
        with contextlib.suppress(OSError), socket.create_connection(address):
            break
        time.sleep(0.1)

    environment["CONCORD_ENDPOINTS"] = url
    outputs, times = {}, {language: [] for language in PROGRAMS}
    for language, (_, command) in PROGRAMS.items():
        publish(url, language, 0)
        outputs[language] = start([*command, f"{language}/prod", SUBSCRIBERS]).stdout
        assert outputs[language].readline() == "ready\n"
    for number in range(1, 2 * ROUNDS + 1):
        for language, output in outputs.items():
            time.sleep(0.2)  # The subscribers of the last turn poll again.
            sent = publish(url, language, number)
            assert output.readline() == f"{number}\n"
            times[language].append(1000 * (time.perf_counter() - sent))
    return {language: all[ROUNDS:] for language, all in times.items()}  # The first half warms up.


def main():
    with contextlib.ExitStack() as stack:
        times = measure(stack, stack.enter_context(tempfile.TemporaryDirectory()))
    print(f"- load average: {os.getloadavg()[0]:.1f}\n")
    print("| Client | Median, ms | 90th percentile, ms | Median beside Node's |\n|---|---:|---:|---:|")
    for language, rounds in times.items():
        median, high = statistics.median(rounds), statistics.quantiles(rounds, n=10)[-1]
        print(f"| {language.title()} | {median:.0f} | {high:.0f} | {median / statistics.median(times['node']):.2f} |")


if __name__ == "__main__":
    main()
