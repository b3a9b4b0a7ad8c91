import contextlib
import os
import threading
import time
from collections.abc import Callable, Iterator, Sequence

Holding = tuple[dict[str, object], Callable[[], None] | None]


class Renewals:
    """The schedule of a registration.

    A waiting poll can have the server follow it, so that the instance needs no second connection. The registration
    renews itself whenever the server's confirmation stays away.
    """

    def __init__(self, service: str, instance: str) -> None:
        self._name, self._pid = f"{service}/{instance}", os.getpid()
        self._generation = 0
        self._interval = self._due = 0.0
        self._patience = 0.0  # How late a confirmation may be.
        self._held = threading.Lock()

    def granted(self, generation: int, interval: float) -> None:
        """Notes a renewal by the registration itself."""
        self._interval, self._due, self._patience = interval, time.monotonic() + interval, 0
        self._generation = generation

    def time_left(self) -> float:
        """The time until the registration must renew itself."""
        return self._due + self._patience - time.monotonic()

    def _try_hold(self) -> bool:
        """A forked child must not keep the instance of a dead parent registered."""
        return self._generation != 0 and self._pid == os.getpid() and self._held.acquire(blocking=False)

    def _holding(self) -> Holding:
        generation, due_in = self._generation, max(self._due - time.monotonic(), 0)
        scheduled, self._patience = time.monotonic() + due_in, self._interval / 2

        def confirm() -> None:
            nonlocal scheduled
            # A confirmation that is read late says nothing about the present.
            scheduled = min(scheduled, time.monotonic()) + self._interval
            if generation == self._generation:
                self._due = max(self._due, scheduled)

        return {"renew": self._name, "generation": generation, "renewIn": f"{int(due_in * 1000)}ms"}, confirm


@contextlib.contextmanager
def hold_one(registrations: Sequence[Renewals]) -> Iterator[Holding]:
    """Gives a poll the parameters and the callback for a registration that no other poll renews, if there is one."""
    held = next((one for one in list(registrations) if one._try_hold()), None)
    try:
        yield held._holding() if held else ({}, None)
    finally:
        if held:
            held._held.release()
