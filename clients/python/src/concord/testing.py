"""Settings and flags from plain values, for unit tests. They use no server, thread or file."""

import json
from collections.abc import Callable, Mapping
from typing import Any

from ._current import Current, Settings, Snapshot, T
from ._evaluation import Variant, flags_in
from ._flags import Flags
from ._subscription import Subscription

__all__ = ["FakeFlags", "FakeSubscription"]

_FlagValue = bool | Variant | Mapping[str, Any]


class FakeSubscription(Subscription[T]):
    """A `Subscription` whose settings the test publishes. Invalid ones raise `RejectedError`."""

    def __init__(
        self,
        settings: Mapping[str, Any],
        validate: Callable[[Settings], T],
        *,
        on_change: Callable[[T], object] | None = None,
    ) -> None:
        super().__init__(Current("the fake subscription", validate), close=lambda: None)
        self.publish(settings)
        self._current.on_change = on_change

    def publish(self, settings: Mapping[str, Any]) -> None:
        """Replaces all settings. If the validator or `on_change` rejects them, the old value stays."""
        _publish(self._current, settings)


class FakeFlags(Flags):
    """`Flags` that the test sets. Each is a boolean, the `Variant` that all users get, or a flag's whole definition."""

    def __init__(self, flags: Mapping[str, _FlagValue] | None = None) -> None:
        super().__init__(Current("the fake flags", flags_in), close=lambda: None)
        self._definitions = {name.lower(): _definition(name, value) for name, value in (flags or {}).items()}
        _publish(self._current, self._definitions)

    def set(self, name: str, value: _FlagValue) -> None:
        """Changes or adds one flag."""
        self._definitions[name.lower()] = _definition(name, value)
        _publish(self._current, self._definitions)


def _publish(current: Current[Any], settings: Mapping[str, Any]) -> None:
    release = current.release + 1
    # A server sends JSON, so the validator must not get other types from a test.
    current.apply(Snapshot(str(release), release, release, json.loads(json.dumps(dict(settings))), secrets=[]))


def _definition(name: str, value: _FlagValue) -> Settings:
    if isinstance(value, Variant):
        variants = [{"name": value.name, "configuration_value": value.value}]
        return {"id": name, "enabled": True, "variants": variants, "allocation": {"default_when_enabled": value.name}}
    return {"id": name, "enabled": value} if isinstance(value, bool) else {"id": name, **value}
