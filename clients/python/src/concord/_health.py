import concurrent.futures
import dataclasses
import inspect
import re
import threading
from collections.abc import Callable
from typing import Literal

from ._context import Context
from ._errors import describe
from ._worker import Worker

State = Literal["starting", "passing", "warning", "critical"]

_NOTE_MAX = 512  # The server refuses more UTF-16 units, and control characters.


@dataclasses.dataclass(frozen=True)
class Health:
    state: State | Literal["draining"]
    note: str = ""

    @staticmethod
    def of(state: State, note: str = "") -> "Health":
        if state not in ("starting", "passing", "warning", "critical"):
            raise ValueError(f"{state!r} is not starting, passing, warning or critical.")
        line = re.sub(r"[\x00-\x1f\x7f-\x9f]+", " ", note).strip()
        return Health(state, line.encode("utf-16-le", "replace")[: 2 * _NOTE_MAX].decode("utf-16-le", "ignore"))


_RETURNED_FALSE = Health("critical", "The health check returned False.")


@dataclasses.dataclass(frozen=True)
class HealthCheck:
    """A function of the service that tells whether it works. The times are in seconds."""

    function: Callable[[], object]
    interval: float
    timeout: float

    def __post_init__(self) -> None:
        if not (self.interval > 0 and self.timeout > 0):
            raise ValueError("health_interval and health_timeout must be more than 0.")


class HealthMonitor(Worker):
    """Repeats a check, and reports each result. A slow check delays no renewal, because it has its own thread."""

    def __init__(self, context: Context, name: str, check: HealthCheck, report: Callable[[Health], None]) -> None:
        super().__init__(context, name)
        self._check, self._report = check, report
        self._call: threading.Thread | None = None
        self._result = Health("starting")

    def start(self) -> None:
        self._begin(self._check.interval)

    def close(self) -> None:
        """A check that hangs must not delay the end of the service."""
        self._stop()

    def measure(self) -> Health:
        """It ignores a late result, or a slow instance would pass every other check."""
        # A thread cannot be interrupted. So no second call starts beside one that hangs.
        if not (self._call and self._call.is_alive()):
            self._call = threading.Thread(target=self._run_check, name=f"concord {self._name} check", daemon=True)
            self._call.start()
            self._call.join(self._check.timeout)
            if not self._call.is_alive():
                return self._result
        return Health("critical", f"The health check did not answer within {self._check.timeout:g} s.")

    def _run_check(self) -> None:
        try:
            result = self._check.function()
            if inspect.isawaitable(result):  # A lambda hides that the check is async, and it would always pass.
                if inspect.iscoroutine(result):
                    result.close()
                raise TypeError("The health check cannot be async. Use asyncio.run_coroutine_threadsafe.")
            if isinstance(result, concurrent.futures.Future):  # As asyncio.run_coroutine_threadsafe returns it.
                result = result.result()
        except BaseException as error:  # asyncio.CancelledError and the timeouts of gevent are no Exception.
            self._result = Health.of("critical", describe(error))
        else:
            self._result = _RETURNED_FALSE if result is False else Health("passing")

    def _step(self) -> None:
        self._report(self.measure())
        self._closed.wait(self._check.interval)

    def _continue_in_child(self) -> None:
        """The instance is the parent's."""
