import dataclasses
import os
from collections.abc import Mapping, Sequence
from typing import Any

from ._errors import ConcordError, UnavailableError
from ._transport import Transport
from ._worker import POLL_SECONDS, Worker, log


@dataclasses.dataclass(frozen=True)
class Instance:
    """An instance of a service. `url` is its first endpoint."""

    id: str
    url: str
    zone: str | None
    version: str | None
    weight: int
    tags: Sequence[str]
    metadata: Mapping[str, str]


class Discovery(Worker):
    """The healthy instances of a service. `Client.discover` makes one."""

    def __init__(self, transport: Transport, service: str, query: Mapping[str, object]) -> None:
        super().__init__(f"instances of {service}")
        self._transport = transport
        self._path = ["services", service, "instances"]
        self._query = {**query, "healthy": "true"}
        self._read(0)
        self._begin()

    @property
    def instances(self) -> Sequence[Instance]:
        """While no server answers, it is the last list."""
        return self._instances

    def _step(self) -> None:
        self._read(POLL_SECONDS)

    def _read(self, wait: int) -> None:
        answer = self._transport.request("GET", self._path, self._query, wait=wait, cancellation=self._closed)
        self._instances = tuple(_instance(one) for one in answer["instances"] if one["endpoints"])
        self._query.update(since=answer["revision"], view=answer["view"])


class Registration(Worker):
    """Keeps an instance registered until it is closed. `Client.register` makes one."""

    def __init__(self, transport: Transport, service: str, instance: str, body: Mapping[str, Any]) -> None:
        super().__init__(f"registration {service}/{instance}")
        self._transport, self._body = transport, body
        self._path = ["services", service, "instances", instance]
        self._generation = 0
        self._pause = 0.0
        self._pid = os.getpid()
        try:
            self._register()
        except UnavailableError as error:
            log.warning("%s: starting without it: %s", self._name, error)
        self._begin()

    def close(self) -> None:
        """Deregisters the instance. If that fails, it expires."""
        super().close()
        generation, self._generation = self._generation, 0
        if generation and self._pid == os.getpid():  # uWSGI forks without the hooks of Python.
            try:
                self._transport.request("DELETE", self._path, {"generation": generation})
            except ConcordError as error:
                log.warning("%s: cannot deregister: %s", self._name, error)

    def _continue_in_child(self) -> None:
        """The instance is the parent's, so a child neither renews nor ends it."""
        self._generation = 0

    def _register(self) -> None:
        answer = self._transport.request("PUT", self._path, body=self._body)
        self._generation, self._pause = answer["generation"], answer["ttlSeconds"] / 3

    def _step(self) -> None:
        pause, self._pause = self._pause, 0
        if self._closed.wait(pause):
            return
        if not self._generation:
            self._register()
            return
        try:
            # After a frozen member, there must be time left for another one.
            query = {"generation": self._generation}
            answer = self._transport.request("POST", [*self._path, "renew"], query, timeout=pause)
            self._pause = answer["ttlSeconds"] / 3
        except ConcordError as error:
            # A superseded instance does not take its id back while the newer process has it.
            if error.code not in ("expired", "unknown_instance", "unknown_service"):
                raise
            self._generation = 0


def _instance(entry: Any) -> Instance:
    endpoint = entry["endpoints"][0]
    host = f"[{endpoint['host'].strip('[]')}]" if ":" in endpoint["host"] else endpoint["host"]
    return Instance(
        id=entry["id"],
        url=f"{endpoint['scheme']}://{host}:{endpoint['port']}",
        zone=entry.get("zone"),
        version=entry.get("version"),
        weight=entry["weight"],
        tags=entry["tags"],
        metadata=entry["metadata"],
    )
