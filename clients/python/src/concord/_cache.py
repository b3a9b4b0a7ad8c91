import dataclasses
import json
import os
import tempfile
from pathlib import Path
from typing import Any

from ._worker import log

_FORMAT = 1


@dataclasses.dataclass(frozen=True)
class Snapshot:
    version: str
    release: int
    revision: int
    settings: dict[str, Any] = dataclasses.field(repr=False)

    @staticmethod
    def of(answer: Any) -> "Snapshot":
        return Snapshot(answer["version"], int(answer["release"]), int(answer["revision"]), dict(answer["settings"]))


class CacheFile:
    """The last known good settings. Only its owner can read the file, because they include secrets."""

    def __init__(self, path: str | os.PathLike[str], view: str) -> None:
        self._path = Path(path).absolute()
        self._view = view
        self._saved: Snapshot | None = None

    def load(self) -> Snapshot | None:
        try:
            stored = json.loads(self._path.read_bytes())
            if (stored["format"], stored["view"]) == (_FORMAT, self._view):
                return Snapshot.of(stored)
            log.warning("Ignoring %s: it is of another view or format", self._path)
        except FileNotFoundError:
            pass
        except (OSError, ValueError, KeyError, TypeError) as error:
            log.warning("Ignoring %s: it cannot be read (%s)", self._path, type(error).__name__)
        return None

    def save(self, snapshot: Snapshot) -> None:
        """A failure is logged, because the service works without the file."""
        if snapshot == self._saved:
            return
        try:
            self._replace(json.dumps({"format": _FORMAT, "view": self._view, **vars(snapshot)}))
            self._saved = snapshot
        except OSError as error:
            log.warning("Cannot write %s: %s", self._path, error)

    def _replace(self, text: str) -> None:
        self._path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        descriptor, temporary = tempfile.mkstemp(dir=self._path.parent, prefix=f"{self._path.name}.")
        try:
            with open(descriptor, "w", encoding="utf-8") as file:
                file.write(text)
                file.flush()
                os.fsync(descriptor)
            os.replace(temporary, self._path)
        finally:
            Path(temporary).unlink(missing_ok=True)
