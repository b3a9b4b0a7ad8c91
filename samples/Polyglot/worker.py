"""worker.py PORT NEXT: answers / itself, and /next with a call to the service NEXT."""

import signal
import sys
import threading
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import concord
from concord.pydantic import Duration
from pydantic import BaseModel, Field


class Settings(BaseModel):
    batch: int = Field(ge=1, le=1000)
    timeout: Duration
    spool: Path


def show(settings: Settings) -> None:
    print(f"Batches of {settings.batch}", flush=True)


def check_health() -> None:
    if not settings.value.spool.is_dir():
        raise OSError("the spool directory is missing")


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        answer = "worker (express)" if flags.is_enabled("express") else "worker"
        if self.path.startswith("/next"):
            timeout = settings.value.timeout.total_seconds()
            with urllib.request.urlopen(next_service.pick().url, timeout=timeout) as response:
                answer += f" -> {response.read().decode()}"
        self.send_response_only(200)
        self.end_headers()
        self.wfile.write(answer.encode())


stopping = threading.Event()
for number in (signal.SIGINT, signal.SIGTERM):
    signal.signal(number, lambda *_: stopping.set())

# The client closes first, and drains while the server still answers.
# The demonstration runs on one machine, so each service acts as a host of its own.
with ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler) as server, concord.Client(host="python") as client:
    settings = client.subscribe("shop/prod", Settings.model_validate, on_change=show)
    flags = client.flags("shop/prod")
    next_service = client.discover(sys.argv[2], environment="prod")
    show(settings.value)

    threading.Thread(target=server.serve_forever, daemon=True).start()
    url = f"http://127.0.0.1:{server.server_port}"
    client.register("worker", url, environment="prod", health=check_health, health_interval=1, drain_time=2)
    print(f"Listening on {url}", flush=True)
    stopping.wait()
