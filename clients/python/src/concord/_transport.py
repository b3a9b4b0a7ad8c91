"""JSON requests with failover between endpoints."""

import base64
import contextlib
import http.client
import json
import os
import random
import socket
import ssl
import threading
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any
from urllib.parse import SplitResult, quote, urlencode, urlsplit

from ._errors import ConcordError, UnavailableError

Token = str | Callable[[], str]


class Cancellation(threading.Event):
    """An event that also interrupts a request, so that a long poll ends at once. It keeps the connection of polls."""

    _socket: socket.socket | None = None
    idle: tuple[SplitResult, http.client.HTTPConnection] | None = None

    def set(self) -> None:
        super().set()
        if current := self._socket:
            with contextlib.suppress(OSError):  # The request has just ended by itself.
                current.shutdown(socket.SHUT_RDWR)

    def disown(self) -> None:
        """Closes a forked child's copy of the socket. A shutdown would end the parent's request."""
        current = self.idle[1].sock if self.idle else self._socket
        if current and (descriptor := current.detach()) >= 0:
            os.close(descriptor)

    def take_idle(self, endpoint: SplitResult | None) -> http.client.HTTPConnection | None:
        """A connection to another endpoint is closed."""
        idle, self.idle = self.idle, None
        if idle and idle[0] != endpoint:
            idle[1].close()
        return idle[1] if idle and idle[0] == endpoint else None

    @contextlib.contextmanager
    def interrupting(self, current: socket.socket) -> Iterator[None]:
        self._socket = current
        try:
            if self.is_set():
                raise ConnectionAbortedError("cancelled")
            yield
        finally:
            self._socket = None


class Transport:
    """Thread-safe. A poll uses the connection of the one before it. Other requests are rare, and have their own."""

    def __init__(
        self, endpoints: str | Sequence[str] | None, token: Token | None, tls: ssl.SSLContext | None, timeout: float
    ) -> None:
        endpoints = endpoints or os.environ.get("CONCORD_ENDPOINTS") or "localhost:2379"
        texts = endpoints.split(",") if isinstance(endpoints, str) else endpoints
        self._tls = tls or _tls_from_environment()
        self._endpoints = [_endpoint(text.strip(), "https" if self._tls else "http") for text in texts]
        self._token = token
        self.timeout = timeout
        self._preferred = random.randrange(len(self._endpoints))  # Spreads a fleet over the members.

    @property
    def urls(self) -> list[str]:
        return [endpoint.geturl().rstrip("/") for endpoint in self._endpoints]

    def request(
        self,
        method: str,
        path: Sequence[str],
        query: Mapping[str, object] | None = None,
        body: object = None,
        *,
        wait: int | None = None,
        timeout: float | None = None,
        cancellation: Cancellation | None = None,
        on_space: Callable[[], None] | None = None,
    ) -> Any:
        """Tries each endpoint. `wait` is how many seconds the server may hold the request.

        `on_space` runs for each space before an answer.
        """
        parameters = {name: value for name, value in {**(query or {}), "wait": wait}.items() if value is not None}
        target = f"/v1/{'/'.join(quote(part, safe='') for part in path)}?{urlencode(parameters, doseq=True)}"
        headers = {"User-Agent": "concord-python", "Content-Type": "application/json", **self._authorization()}
        content = None if body is None else json.dumps(body).encode()
        cancellation = cancellation or Cancellation()
        timeout = timeout or self.timeout
        failures, stale = {}, []
        first = self._preferred
        # A single endpoint may be a load balancer, which has other members.
        for offset in range(max(len(self._endpoints), 2)):
            index = (first + offset) % len(self._endpoints)
            endpoint = self._endpoints[index]
            try:
                with self._link(endpoint, timeout, cancellation, is_poll=bool(wait)) as link:
                    link.sock.settimeout(timeout + (wait or 0))
                    link.request(method, endpoint.path.rstrip("/") + target, content, headers)
                    answer = _read(response := link.getresponse(), on_space)
            except (OSError, http.client.HTTPException, UnavailableError) as error:
                failures[index] = f"{endpoint.geturl()}: {error}"
                if cancellation.is_set():
                    break
            else:
                if not response.getheader("Concord-Stale"):
                    self._preferred = index
                    return answer
                stale.append(answer)
        if stale:  # The answer of a member without a leader is better than none.
            return stale[0]
        raise UnavailableError(f"No Concord server answers. {'; '.join(failures.values())}", "unavailable")

    @contextlib.contextmanager
    def _link(
        self, endpoint: SplitResult, timeout: float, cancellation: Cancellation, *, is_poll: bool
    ) -> Iterator[http.client.HTTPConnection]:
        link = cancellation.take_idle(endpoint) or self._connect(endpoint, timeout)
        with contextlib.ExitStack() as closing:
            closing.callback(link.close)
            with cancellation.interrupting(link.sock):
                yield link
            if is_poll and link.sock:
                cancellation.idle = (endpoint, link)
                closing.pop_all()

    def _connect(self, endpoint: SplitResult, timeout: float) -> http.client.HTTPConnection:
        link = (
            http.client.HTTPSConnection(endpoint.netloc, timeout=timeout, context=self._tls)
            if endpoint.scheme == "https"
            else http.client.HTTPConnection(endpoint.netloc, timeout=timeout)
        )
        link.connect()
        return link

    def _authorization(self) -> dict[str, str]:
        """Runs for each request, because tokens are rotated."""
        token = self._token() if callable(self._token) else self._token or os.environ.get("CONCORD_TOKEN")
        if not token and (file := os.environ.get("CONCORD_TOKEN_FILE")):
            token = Path(file).read_text(encoding="utf-8-sig")
        if token:
            if not token.strip().isprintable():  # The error of http.client would quote it.
                raise ValueError("The token has a line break or a control character.")
            return {"Authorization": f"Bearer {token.strip()}"}
        if user := os.environ.get("CONCORD_USER"):
            pair = f"{user}:{password}" if (password := os.environ.get("CONCORD_PASSWORD")) else user
            return {"Authorization": f"Basic {base64.b64encode(pair.encode()).decode()}"}
        return {}


def _read(response: http.client.HTTPResponse, on_space: Callable[[], None] | None) -> Any:
    """Anything but JSON from Concord, such as the error page of a proxy, counts as an outage."""
    if response.status == 204:
        return None
    status = f"HTTP {response.status} {response.reason}"
    start = b""
    while on_space and response.status == 200 and (start := response.read(1)) == b" ":
        on_space()
    try:
        answer = json.loads(start + response.read())
    except ValueError:
        raise UnavailableError(f"{status}, without JSON") from None
    if response.status == 200:
        return answer
    if not isinstance(answer, dict) or "remedy" not in answer:
        raise UnavailableError(status)
    kind = UnavailableError if response.status >= 500 or response.status in (408, 429) else ConcordError
    raise kind(f"{answer.get('detail', status)} {answer['remedy']}".strip(), answer["code"])


def _endpoint(text: str, scheme: str) -> SplitResult:
    url = urlsplit(text if "://" in text else f"{scheme}://{text}")
    if url.scheme not in ("http", "https") or not url.hostname or url.username or url.port == 0:
        raise ValueError("Write each endpoint as http://HOST:PORT or https://HOST:PORT.")
    return url if url.port else url._replace(netloc=f"{url.netloc.rstrip(':')}:2379")


def _tls_from_environment() -> ssl.SSLContext | None:
    authority, certificate = os.environ.get("CONCORD_CACERT"), os.environ.get("CONCORD_CERT")
    if not authority and not certificate:
        return None
    context = ssl.create_default_context(cafile=authority or None)
    if certificate:
        context.load_cert_chain(certificate, os.environ.get("CONCORD_KEY"))
    return context
