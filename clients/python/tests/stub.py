"""A server on loopback whose answers a test chooses, for cases that a real cluster does not produce on demand."""

import http.server
import json
import logging
import os
import tempfile
import threading
import time
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import Any
from unittest import mock
from urllib.parse import parse_qsl, urlsplit

import concord


def until(holds: Callable[[], object]) -> None:
    deadline = time.monotonic() + 30
    while not holds():
        assert time.monotonic() < deadline, "The condition did not become true."
        time.sleep(0.005)


class Stub(http.server.ThreadingHTTPServer):
    """`answers` has a body for the last part of each path. A text is the code of a refusal, and None an outage."""

    class Handler(http.server.BaseHTTPRequestHandler):
        server: "Stub"
        protocol_version = "HTTP/1.1"

        def respond(self) -> None:
            url = urlsplit(self.path)
            name, query = url.path.split("/")[-1], dict(parse_qsl(url.query))
            body = json.loads(self.rfile.read(int(self.headers["Content-Length"] or 0)) or "{}")
            if query.get("wait", "0") != "0":
                time.sleep(0.02)  # Otherwise a client's long polls would keep a core busy.
            answer = self.server.answers.get(name)
            self.server.requests.append(
                {"call": f"{self.command} {name}", "port": self.client_address[1], **query, **body}
            )
            text = json.dumps({"code": answer, "remedy": ""} if isinstance(answer, str) else answer)
            content = self.server.prefix + text.encode()
            self.send_response_only(503 if answer is None else 403 if isinstance(answer, str) else 200)
            self.send_header("Content-Length", str(len(content)))
            self.end_headers()
            self.wfile.write(content)

        do_GET = do_POST = do_PUT = do_DELETE = respond

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.answers: dict[str, Any] = {"goodbye": {}}
        self.prefix = b""  # It comes before each answer.
        self.requests: list[dict[str, Any]] = []
        threading.Thread(target=self.serve_forever, args=[0.01], daemon=True).start()

    def handle_error(self, request: Any, client_address: Any) -> None:
        """A client that closes interrupts its long poll."""

    def sent(self, call: str, field: str) -> list[Any]:
        return [one.get(field) for one in self.requests if one["call"] == call]

    def await_requests(self, call: str) -> None:
        """The client has then processed the present answer."""
        count = len(self.sent(call, "call"))
        until(lambda: len(self.sent(call, "call")) >= count + 3)


class StubTest(unittest.TestCase):
    """Each test has a stub, a home directory and a list of the client's warnings."""

    def setUp(self) -> None:
        self.stub = Stub()
        self.addCleanup(self.stub.server_close)
        self.addCleanup(self.stub.shutdown)
        home = tempfile.TemporaryDirectory()
        self.addCleanup(home.cleanup)
        self.home = Path(home.name)
        self.warnings: list[str] = []
        for patch in (
            mock.patch.dict(os.environ, {"HOME": home.name}, clear=True),
            mock.patch.object(logging.getLogger("concord"), "warning", self._warn),
        ):
            patch.start()
            self.addCleanup(patch.stop)

    def client(self, **options: Any) -> concord.Client:
        client = concord.Client(**{"endpoints": self.stub.url, **options})
        self.addCleanup(client.close)
        return client

    def _warn(self, message: str, *arguments: object) -> None:
        self.warnings.append(message % arguments)
