import copy
import dataclasses
from collections.abc import Callable
from typing import Any, Generic, TypeVar

from ._errors import RejectedError

Settings = dict[str, Any]
T = TypeVar("T")

REFUSALS = (Exception, SystemExit)  # sys.exit() in a hook would end only the thread, and no release would follow.


@dataclasses.dataclass(frozen=True)
class Snapshot:
    version: str
    release: int
    revision: int
    settings: Settings = dataclasses.field(repr=False)
    secrets: list[str] | None  # Their keys. None if the server or the file does not tell.

    @staticmethod
    def of(answer: Any) -> "Snapshot":
        release, revision = int(answer["release"]), int(answer["revision"])
        return Snapshot(answer["version"], release, revision, dict(answer["settings"]), answer.get("secrets"))


class Current(Generic[T]):
    """The newest settings that the service has accepted, and what its validator made of them."""

    value: T
    snapshot: Snapshot | None = None
    on_change: Callable[[T], object] | None = None

    def __init__(self, name: str, validate: Callable[[Settings], T]) -> None:
        self._name, self.validate = name, validate

    @property
    def release(self) -> int:
        return self.snapshot.release if self.snapshot else 0

    def apply(self, snapshot: Snapshot) -> None:
        try:
            value = self.validate(copy.deepcopy(snapshot.settings))
            if self.on_change:
                self.on_change(value)
        except REFUSALS as error:
            # The message is logged, and the cause may quote a secret.
            raise RejectedError(f"Release {snapshot.release} of {self._name} was rejected.", "rejected") from error
        self.value, self.snapshot = value, snapshot
