from collections.abc import Callable
from typing import Generic

from ._closing import Closing
from ._current import Current, T


class Subscription(Closing, Generic[T]):
    """The current settings of a service. `Client.subscribe` makes one."""

    def __init__(self, current: Current[T], close: Callable[[], None]) -> None:
        self._current, self._close = current, close

    @property
    def value(self) -> T:
        """What the validator made of the newest valid settings. Read it once for a consistent set."""
        return self._current.value

    @property
    def release(self) -> int:
        """The release that `value` comes from."""
        return self._current.release

    def close(self) -> None:
        """Ends the subscription, and tells the servers, which would otherwise list the instance as lost."""
        self._close()
