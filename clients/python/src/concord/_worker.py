import abc
import os
import random
import threading

from ._closing import Closing
from ._context import Context
from ._log import log
from ._transport import Cancellation

# A frozen server is noticed after this many seconds, plus the timeout.
POLL_SECONDS = 10

# Many children run another program or exit at once. Those need no connection.
_FORK_DELAY_SECONDS = 0.2

_running: set["Worker"] = set()


class Worker(Closing):
    """Repeats a step in a daemon thread until it is closed, with a backoff after failures."""

    def __init__(self, context: Context, name: str) -> None:
        self._context, self._name = context, name
        self._closed = Cancellation()
        self._thread: threading.Thread | None = None
        self._thread_pid = 0

    def close(self) -> None:
        """Ends the background work, and waits for a callback that is running."""
        self._stop()
        # uWSGI forks without the hooks of Python, so its workers have the object of a thread that does not exist.
        if self._thread and threading.current_thread() is not self._thread and self._thread_pid == os.getpid():
            self._thread.join()

    @abc.abstractmethod
    def _step(self) -> None: ...

    def _stop(self) -> None:
        _running.discard(self)
        self._closed.set()

    def _pause(self, seconds: float) -> None:
        self._closed.wait(seconds)

    def _continue_in_child(self) -> None:
        self._begin(_FORK_DELAY_SECONDS)

    def _begin(self, delay: float = 0) -> None:
        self._thread = threading.Thread(target=self._run, args=[delay], name=f"concord {self._name}", daemon=True)
        self._thread_pid = os.getpid()
        self._thread.start()
        _running.add(self)

    def _after_fork(self) -> None:
        """The child has no thread, and its copies of the event and the socket are still in use by the parent."""
        is_in_callback = threading.current_thread() is self._thread
        _running.discard(self)
        self._closed.disown()
        self._closed, self._thread = Cancellation(), None
        # The child of a callback would get the same release again, and fork without end.
        if not is_in_callback:
            self._continue_in_child()

    def _run(self, delay: float) -> None:
        backoff, pid = 0.0, os.getpid()
        self._closed.wait(delay)
        while not self._closed.is_set() and pid == os.getpid():
            try:
                self._step()
            except Exception as error:
                if not backoff and not self._closed.is_set():
                    log.warning("%s: retrying in the background: %s", self._name, error)
                backoff = min(2 * backoff or 0.2, 5)
                if not self._closed.is_set():
                    self._pause(backoff * random.uniform(0.5, 1))
            else:
                if backoff:
                    log.info("%s: connected again", self._name)
                backoff = 0
        self._closed.take_idle(None)


def workers_of(context: Context) -> list[Worker]:
    return [worker for worker in list(_running) if worker._context is context]


def _after_fork() -> None:
    for worker in list(_running):
        worker._after_fork()


if hasattr(os, "register_at_fork"):  # Windows has no fork.
    os.register_at_fork(after_in_child=_after_fork)
