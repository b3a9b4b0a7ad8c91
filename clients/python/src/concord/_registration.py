import contextlib
import os
import threading
import time
from collections.abc import Mapping
from typing import Any

from ._context import Context
from ._errors import ConcordError, UnavailableError
from ._health import Health, HealthCheck, HealthMonitor, State
from ._log import log
from ._renewals import Renewals
from ._worker import Worker

_DRAINING = Health("draining")
_ANNOUNCE_SECONDS = 10  # Servers that hang must not keep a service from stopping.


class Registration(Worker):
    """Keeps an instance registered until it is closed. `Client.register` makes one.

    One thread sends all renewals and states, so an older state cannot overtake a newer one.
    """

    def __init__(
        self,
        context: Context,
        service: str,
        instance: str,
        body: Mapping[str, Any],
        health: Health,
        check: HealthCheck | None,
        drain_time: float,
    ) -> None:
        super().__init__(context, f"registration {service}/{instance}")
        self._path, self._body = ["services", service, "instances", instance], body
        self._pid = os.getpid()
        self._generation = 0
        self._renewals = Renewals(service, instance)
        self._timeout = context.transport.timeout
        self._wake = threading.Event()
        self._drain_time = drain_time
        self._is_draining = False
        self._drain_announced = threading.Event()
        self._drain_end: float | None = None
        self._monitor = check and HealthMonitor(context, f"health of {service}/{instance}", check, self._set)
        self._health = self._monitor.measure() if self._monitor else health
        self._reported: Health | None = None
        try:
            self._register(self._health)
        except UnavailableError as error:
            log.warning("%s: starting without it: %s", self._name, error)
        context.renewals.append(self._renewals)
        self._begin()
        if self._monitor:
            self._monitor.start()

    def set_health(self, state: State, note: str = "") -> None:
        """Reports the state in the background. It does not end a drain. The next result of `health` replaces it."""
        health = Health.of(state, note)
        if self._is_inherited():
            log.warning("%s: ignoring the state %s: only the process that registered can set it", self._name, state)
        else:
            self._set(health)

    def drain(self) -> None:
        """Tells callers to send no new calls, and returns after the drain time. Keep serving until then."""
        if self._is_inherited():
            return
        self._begin_drain()
        if self._drain_end is None:
            self._drain_announced.wait(_ANNOUNCE_SECONDS)
        self._closed.wait(self._start_drain_time() - time.monotonic())

    def close(self) -> None:
        """Drains the instance, unless that is done, and deregisters it. If that fails, it expires."""
        if self._is_inherited():
            return
        self.drain()
        self._stop()
        self._wake.set()
        super().close()
        with contextlib.suppress(ValueError):  # It was closed before.
            self._context.renewals.remove(self._renewals)
        generation, self._generation = self._generation, 0
        if generation:
            try:
                self._context.transport.request("DELETE", self._path, {"generation": generation}, timeout=self._timeout)
            except ConcordError as error:
                log.warning("%s: cannot deregister: %s", self._name, error)

    def _is_inherited(self) -> bool:
        """The instance is the parent's, so a forked child neither changes nor ends it."""
        return self._pid != os.getpid()

    def _continue_in_child(self) -> None:
        """Only the parent renews the instance."""

    def _set(self, health: Health) -> None:
        if health != self._health:
            self._health = health
            self._wake.set()

    def _begin_drain(self) -> None:
        if self._is_inherited():
            return
        if self._monitor:
            self._monitor.close()
        self._is_draining = True
        self._wake.set()

    def _start_drain_time(self) -> float:
        """Returns its end. Only the first call starts it."""
        self._drain_end = self._drain_end or time.monotonic() + self._drain_time
        return self._drain_end

    def _wanted(self) -> Health:
        return _DRAINING if self._is_draining else self._health

    def _pause(self, seconds: float) -> None:
        """A new state ends it."""
        self._wake.wait(seconds)
        self._wake.clear()

    def _step(self) -> None:
        if self._generation and self._wanted() == self._reported:
            self._pause(self._renewals.time_left())
        if self._closed.is_set():
            return
        health = self._wanted()
        try:
            if self._generation:
                self._update(health)
            if not self._generation:
                self._register(health)
        finally:
            if health is _DRAINING:
                self._start_drain_time()
                self._drain_announced.set()

    def _register(self, health: Health) -> None:
        """Closing does not cancel this request, because only its answer has the generation to deregister."""
        body = {**self._body, "state": health.state, "reason": health.note}
        answer = self._context.transport.request("PUT", self._path, body=body)
        self._generation, self._reported = answer["generation"], health
        self._extend(answer["ttlSeconds"])

    def _update(self, health: Health) -> None:
        lease = {"generation": self._generation}
        try:
            if self._renewals.time_left() <= 0:
                self._extend(self._send("POST", "renew", query=lease)["ttlSeconds"])
            # Repeating "passing" would end a drain by an operator.
            if health != self._reported:
                self._reported = None  # A request that fails may still have been applied.
                self._send("PUT", "state", body={**lease, "state": health.state, "reason": health.note})
                self._reported = health
        except ConcordError as error:
            # A superseded instance does not take its id back while the newer process has it.
            if error.code not in ("expired", "unknown_instance", "unknown_service"):
                raise
            self._generation = 0

    def _extend(self, ttl: float) -> None:
        self._renewals.granted(self._generation, ttl / 3)
        # After a frozen member, there must be time left for another one.
        self._timeout = min(ttl / 3, self._context.transport.timeout)

    def _send(self, method: str, action: str, query: Mapping[str, object] | None = None, body: object = None) -> Any:
        return self._context.transport.request(
            method, [*self._path, action], query, body, timeout=self._timeout, cancellation=self._closed
        )
