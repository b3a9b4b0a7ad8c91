import abc
import logging
import random
import threading
from typing import TypeVar

from ._transport import Cancellation

log = logging.getLogger("concord")

# A frozen server is noticed after this many seconds, plus the timeout.
POLL_SECONDS = 10

_Self = TypeVar("_Self", bound="Worker")


class Worker(abc.ABC):
    """Repeats a step in a daemon thread until it is closed, with a backoff after failures."""

    def __init__(self, name: str) -> None:
        self._name = name
        self._closed = Cancellation()
        self._thread = threading.Thread(target=self._run, name=f"concord {name}", daemon=True)

    def close(self) -> None:
        """Ends the background work, and waits for a callback that is running."""
        self._closed.set()
        if threading.current_thread() is not self._thread:
            self._thread.join()

    def __enter__(self: _Self) -> _Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    @abc.abstractmethod
    def _step(self) -> None: ...

    def _run(self) -> None:
        backoff = 0.0
        while not self._closed.wait(backoff * random.uniform(0.5, 1)):
            try:
                self._step()
            except Exception as error:
                if not backoff and not self._closed.is_set():
                    log.warning("%s: retrying in the background: %s", self._name, error)
                backoff = min(2 * backoff or 0.2, 5)
            else:
                if backoff:
                    log.info("%s: connected again", self._name)
                backoff = 0
