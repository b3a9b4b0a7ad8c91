import dataclasses
import json
import random
from collections.abc import Mapping, Sequence
from typing import Any

from ._context import Context
from ._errors import UnavailableError
from ._log import log
from ._worker import POLL_SECONDS, Worker


@dataclasses.dataclass(frozen=True)
class Instance:
    """An instance of a service. `url` is its first endpoint, and `weight` its share of this caller's calls."""

    id: str
    url: str
    zone: str | None
    version: str | None
    weight: int
    tags: Sequence[str]
    metadata: Mapping[str, str]


class Discovery(Worker):
    """The instances of a service that take calls from this process. `Client.discover` makes one."""

    def __init__(self, context: Context, service: str, filters: Mapping[str, object]) -> None:
        super().__init__(context, f"instances of {service}")
        self._service = service
        self._path = ["services", service, "instances"]
        selection = {**filters, "callerZone": context.zone, "callerRegion": context.region}
        self._query = {**selection, "healthy": "true", "routed": "true"}
        self._file = context.cache.file(f"instances-{service}", json.dumps([service, selection]))
        try:
            self._read(0)
        except UnavailableError as error:
            saved = self._file.load(_instances_in) if self._file else None
            if saved is None:
                raise
            self._instances = saved
            log.warning("%s: starting with the saved list: %s", self._name, error)
        self._begin()

    @property
    def instances(self) -> Sequence[Instance]:
        """While no server answers, it is the last list."""
        return self._instances

    def pick(self) -> Instance:
        """Chooses the instance for one call, at random by weight. Without any, it raises `UnavailableError`."""
        candidates = [one for one in self._instances if one.weight > 0]
        if not candidates:
            raise UnavailableError(f"No instance of {self._service} takes calls.", "no_instance")
        return random.choices(candidates, [one.weight for one in candidates])[0]

    def _step(self) -> None:
        self._read(POLL_SECONDS)

    def _read(self, wait: int) -> None:
        answer = self._context.transport.request("GET", self._path, self._query, wait=wait, cancellation=self._closed)
        self._instances = _instances_in(answer)
        self._query.update(since=answer["revision"], view=answer["view"])
        if self._file:
            self._file.save({"instances": answer["instances"]})


def _instances_in(answer: Any) -> Sequence[Instance]:
    return tuple(_instance(one) for one in answer["instances"] if one["endpoints"])


def _instance(entry: Any) -> Instance:
    endpoint = entry["endpoints"][0]
    host = f"[{endpoint['host'].strip('[]')}]" if ":" in endpoint["host"] else endpoint["host"]
    return Instance(
        id=entry["id"],
        url=f"{endpoint['scheme']}://{host}:{endpoint['port']}",
        zone=entry.get("zone"),
        version=entry.get("version"),
        weight=int(entry["weight"]),
        tags=entry["tags"],
        metadata=entry["metadata"],
    )
