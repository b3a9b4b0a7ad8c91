import atexit
import contextlib
import copy
import dataclasses
import os
import uuid
from collections.abc import Callable, Mapping, Sequence
from typing import Any, Generic, TypeVar

from ._cache import CacheFile, Snapshot
from ._changes import changed_keys
from ._errors import ConcordError, RejectedError, UnavailableError
from ._fingerprint import fingerprint
from ._transport import Transport
from ._worker import POLL_SECONDS, Worker, log

Settings = dict[str, Any]
T = TypeVar("T")

_REASON_MAX = 2000  # The server keeps no more.
_REFUSALS = (Exception, SystemExit)  # sys.exit() in a hook would end only the thread, and no release would follow.
_GOODBYE_SECONDS = 0.5  # An outage must not delay the end of a service.


class View:
    def __init__(self, scope: str, names: Sequence[str], labels: Mapping[str, str] | None) -> None:
        parts = scope.split("/")
        if len(parts) != 2 or not all(parts):
            raise ValueError(f"{scope!r} is not APPLICATION/ENVIRONMENT, such as 'orders/prod'.")
        pairs = sorted(f"{name}={value}" for name, value in (labels or {}).items())
        self.scope = scope
        self.path = ["apps", *parts, "effective"]
        self.query: dict[str, object] = {"name": names, "label": pairs}
        self.key = f"{scope}/{'+'.join(names)}@{','.join(pairs)}"


class Subscription(Worker, Generic[T]):
    """The current settings of a service. `Client.subscribe` makes one."""

    _value: T
    _applied: Snapshot | None = None
    _first: Snapshot | None = None
    _changed: Sequence[str] = ()
    _rejected: dict[str, object] | None = None
    _retry = 0
    _reply: dict[str, object] | None = None  # For the next poll only.
    _on_change: Callable[[T], object] | None = None

    def __init__(
        self,
        transport: Transport,
        view: View,
        host: str,
        validate: Callable[[Settings], T],
        on_change: Callable[[T], object] | None,
        cache: CacheFile | None,
        follow_forks: bool,
    ) -> None:
        super().__init__(view.scope)
        self._transport, self._validate, self._cache = transport, validate, cache
        self._validator = self._identify_validator()
        self._path = [*view.path, "poll"]
        self._query = {**view.query, "values": "typed", "host": host, "workload": host}
        self._follow_forks = follow_forks
        self._pid = os.getpid()
        self._query.update(instance=f"{host}-{self._pid}-{uuid.uuid4().hex[:8]}", pid=self._pid)
        self._start()
        self._on_change = on_change
        self._begin()
        atexit.register(self._say_goodbye)

    @property
    def value(self) -> T:
        """What the validator made of the newest valid settings. Read it once for a consistent set."""
        return self._value

    @property
    def release(self) -> int:
        """The release that `value` comes from."""
        return self._applied.release if self._applied else 0

    def close(self) -> None:
        """Ends the subscription, and tells the servers, which would otherwise list the instance as lost."""
        super().close()
        self._say_goodbye()

    def _identify_validator(self) -> str | None:
        """The server asks one instance for each such text, and none without it."""
        validate: object = self._validate
        return None if validate is dict else fingerprint(validate)

    def _continue_in_child(self) -> None:
        """It keeps the name of its parent. So they are canaries together, and its end aborts no rollout."""
        if not self._follow_forks:
            return
        # The parent may have received a release that it had not applied yet.
        self._position = f"{self._applied.revision}-{self._applied.version}" if self._applied else "0"
        super()._continue_in_child()

    def _say_goodbye(self) -> None:
        atexit.unregister(self._say_goodbye)
        # A forked process inherits the handler, but must not speak for its parent.
        if self._pid != os.getpid():
            return
        self._pid = 0
        self._closed.set()
        try:
            self._transport.request("POST", [*self._path[:-1], "goodbye"], self._query, timeout=_GOODBYE_SECONDS)
        except Exception as error:  # The token may be gone too, and a service must still end cleanly.
            log.info("%s: no server has taken the goodbye: %s", self._name, error)

    def _start(self) -> None:
        cached = self._cache.load() if self._cache else None
        # A member that is behind the file must not answer with older settings.
        self._position = str(cached.revision if cached else 0)
        try:
            self._take(self._poll(0))
        except (UnavailableError, RejectedError) as error:
            if cached is None:
                if self._rejected:
                    with contextlib.suppress(ConcordError):  # The rejection is the error that matters.
                        self._poll(0)
                raise
            self._apply(cached)
            if not self._rejected:
                self._position = f"{cached.revision}-{cached.version}"
            log.warning("%s: starting with the last known good release %d: %s", self._name, cached.release, error)

    def _step(self) -> None:
        try:
            self._take(self._poll(POLL_SECONDS))
        except RejectedError as error:
            log.warning("%s Keeping release %d; 'concord config instances' shows why.", error, self.release)

    def _poll(self, wait: int) -> Any:
        """Each poll has the whole report, because it may reach another member."""
        applied = self._applied and {"version": self._applied.version, "release": self._applied.release}
        report: dict[str, Any] = {"applied": applied, "rejected": self._rejected}
        query = {**self._query, "from": self._position, "validator": self._validator}
        if self._rejected:
            query["retry"] = self._retry  # After a later retry, the answer has the settings again.
        if self._changed:
            report["changed"] = self._changed
        if self._reply:
            report["answer"], self._reply = self._reply, None
        return self._transport.request("POST", self._path, query, report, wait=wait, cancellation=self._closed)

    def _take(self, answer: Any) -> None:
        self._position = answer["id"]
        if question := answer.get("question"):
            self._reply = self._reply_to(question)
        if self._applied and self._applied.version == answer["version"]:
            self._applied = dataclasses.replace(self._applied, release=answer["release"], revision=answer["revision"])
        elif "settings" not in answer:
            return
        else:
            for problem in answer["problems"]:
                log.warning("%s: %s", self._name, problem)
            try:
                self._apply(Snapshot.of(answer))
            except RejectedError as error:
                reason = _reason(error.__cause__)
                self._rejected = {"version": answer["version"], "release": answer["release"], "reason": reason}
                self._retry = answer.get("retry", 0)
                raise
        self._rejected = None
        # A staged release may still be taken back.
        if self._cache and self._applied and not answer.get("staged"):
            self._cache.save(self._applied)

    def _reply_to(self, question: Any) -> dict[str, object]:
        """Tells whether the service would accept settings that are not published."""
        try:
            self._validate(question["settings"])
        except _REFUSALS as error:
            return {"id": question["id"], "accepted": False, "reason": _reason(error)}
        return {"id": question["id"], "accepted": True}

    def _apply(self, snapshot: Snapshot) -> None:
        try:
            value = self._validate(copy.deepcopy(snapshot.settings))
            if self._on_change:
                self._on_change(value)
        except _REFUSALS as error:
            # The message is logged, and the cause may quote a secret.
            raise RejectedError(f"Release {snapshot.release} of {self._name} was rejected.", "rejected") from error
        self._value, self._applied = value, snapshot
        # The schema may say that some of them are read only at start.
        self._first = self._first or snapshot
        self._changed = changed_keys(self._first.settings, snapshot.settings)


def _reason(error: BaseException | None) -> str:
    """It is the same for a release and for a question, because the server compares them."""
    return _describe(error)[:_REASON_MAX]


def _describe(error: Any) -> str:
    """One line for people. The text of a pydantic error has several, and quotes the settings."""
    if type(error).__module__.startswith("pydantic") and hasattr(error, "errors"):
        return "; ".join(f"{':'.join(map(str, one['loc'])) or 'settings'}: {one['msg']}" for one in error.errors())
    return str(error) or repr(error)
