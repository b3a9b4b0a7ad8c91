import atexit
import contextlib
import dataclasses
import os
import threading
import uuid
from collections.abc import Sequence
from typing import Any

from ._cache import CacheFile
from ._changes import changed_keys
from ._context import Context
from ._current import REFUSALS, Current, Snapshot
from ._errors import ConcordError, RejectedError, UnavailableError, describe
from ._log import log
from ._patch import PatchBase
from ._renewals import hold_one
from ._view import View
from ._worker import POLL_SECONDS, Worker

_REASON_MAX = 2000  # The server keeps no more.
_QUESTION_SECONDS = 2  # The server waits no longer for an answer.
_GOODBYE_SECONDS = 0.5  # An outage must not delay the end of a service.


class Follower(Worker):
    """Polls for releases, gives them to `current`, and reports to the servers what became of them."""

    _first: Snapshot | None = None
    _changed: Sequence[str] = ()
    _rejected: dict[str, object] | None = None
    _retry = 0
    _reply: dict[str, object] | None = None  # For the next poll only.
    _question_thread: threading.Thread | None = None

    def __init__(
        self,
        context: Context,
        view: View,
        current: Current[Any],
        file: CacheFile | None,
        *,
        validator: str | None,
        follow_forks: bool,
    ) -> None:
        """The server asks questions of one instance for each `validator`, and of none without it."""
        super().__init__(context, view.scope)
        self._current, self._file, self._validator = current, file, validator
        self._path = [*view.path, "poll"]
        self._query = {**view.query, "values": "typed", "host": context.host, "workload": context.host}
        self._follow_forks = follow_forks
        self._base = PatchBase()
        self._pid = os.getpid()
        self._query.update(instance=f"{context.host}-{self._pid}-{uuid.uuid4().hex[:8]}", pid=self._pid)

    def load(self) -> None:
        """Gets the first settings from a server, or else from the file."""
        cached = self._file.load(Snapshot.of) if self._file else None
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
                self._position = _position_after(cached)
            log.warning("%s: starting with the last known good release %d: %s", self._name, cached.release, error)

    def follow(self) -> None:
        self._begin()
        atexit.register(self._say_goodbye)

    def close(self) -> None:
        super().close()
        self._say_goodbye()

    def _continue_in_child(self) -> None:
        """It keeps the name of its parent. So they are canaries together, and its end aborts no rollout."""
        # A child that the validator has forked is no copy of the service.
        if not self._follow_forks or threading.current_thread() is self._question_thread:
            return
        self._question_thread = None
        # The parent may have received a release that it had not applied yet.
        self._position = _position_after(self._current.snapshot) if self._current.snapshot else "0"
        super()._continue_in_child()

    def _say_goodbye(self) -> None:
        atexit.unregister(self._say_goodbye)
        # A forked process inherits the handler, but must not speak for its parent.
        if self._pid != os.getpid():
            return
        self._pid = 0
        self._closed.set()
        try:
            path = [*self._path[:-1], "goodbye"]
            self._context.transport.request("POST", path, self._query, timeout=_GOODBYE_SECONDS)
        except Exception as error:  # The token may be gone too, and a service must still end cleanly.
            log.info("%s: no server has taken the goodbye: %s", self._name, error)

    def _step(self) -> None:
        try:
            self._take(self._poll(POLL_SECONDS))
        except RejectedError as error:
            log.warning("%s Keeping release %d; 'concord config instances' shows why.", error, self._current.release)

    def _poll(self, wait: int) -> Any:
        """Each poll has the whole report, because it may reach another member."""
        snapshot = self._current.snapshot
        applied = snapshot and {"version": snapshot.version, "release": snapshot.release}
        report: dict[str, Any] = {"applied": applied, "rejected": self._rejected}
        query = {**self._query, "from": self._position, "base": self._base.version, "validator": self._validator}
        if self._rejected:
            query["retry"] = self._retry  # After a later retry, the answer has the settings again.
        if self._changed:
            report["changed"] = self._changed
        if self._reply:
            report["answer"], self._reply = self._reply, None
        with hold_one(self._context.renewals if wait else []) as (renewal, on_space):
            answer = self._context.transport.request(
                "POST", self._path, query | renewal, report, wait=wait, cancellation=self._closed, on_space=on_space
            )
        self._base.complete(answer)
        return answer

    def _take(self, answer: Any) -> None:
        self._position = answer["id"]
        if question := answer.get("question"):
            self._reply = self._reply_to(question)
        applied = self._current.snapshot
        if applied and applied.version == answer["version"]:
            secrets = answer.get("secrets", applied.secrets)
            applied = dataclasses.replace(
                applied, release=answer["release"], revision=answer["revision"], secrets=secrets
            )
            self._current.snapshot = applied
        elif "settings" not in answer:
            return
        else:
            for problem in answer["problems"]:
                log.warning("%s: %s", self._name, problem)
            try:
                self._apply(applied := Snapshot.of(answer))
            except RejectedError as error:
                reason = _reason(error.__cause__)
                self._rejected = {"version": answer["version"], "release": answer["release"], "reason": reason}
                self._retry = answer.get("retry", 0)
                raise
        self._rejected = None
        # A staged release may still be taken back.
        if self._file and not answer.get("staged"):
            self._file.save(vars(applied), has_secrets=applied.secrets != [])

    def _reply_to(self, question: Any) -> dict[str, object]:
        """Tells whether the service would accept settings that are not published. Without `accepted`, it cannot tell.

        A validator that hangs must not keep releases from the service, so it runs in a thread of its own.
        """
        verdict: dict[str, object] = {}

        def validate() -> None:
            try:
                self._current.validate(question["settings"])
            except REFUSALS as error:
                verdict.update(accepted=False, reason=_reason(error))
            else:
                verdict.update(accepted=True)

        # A thread cannot be interrupted. So no second one starts beside one that hangs.
        if not (self._question_thread and self._question_thread.is_alive()):
            name = f"concord {self._name} question"
            self._question_thread = threading.Thread(target=validate, name=name, daemon=True)
            self._question_thread.start()
            self._question_thread.join(_QUESTION_SECONDS)
        return {"id": question["id"], **verdict}

    def _apply(self, snapshot: Snapshot) -> None:
        self._current.apply(snapshot)
        # The schema may say that some of them are read only at start.
        self._first = self._first or snapshot
        self._changed = changed_keys(self._first.settings, snapshot.settings)


def _position_after(snapshot: Snapshot) -> str:
    """Without the version, the server sends the settings again, and with them the list of their secrets."""
    return str(snapshot.revision) if snapshot.secrets is None else f"{snapshot.revision}-{snapshot.version}"


def _reason(error: BaseException | None) -> str:
    """It is the same for a release and for a question, because the server compares them."""
    return describe(error)[:_REASON_MAX]
