"""The files from which a service starts while no server answers."""

import hashlib
import json
import os
import re
import tempfile
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any, TypeVar

from ._log import log

FilePath = str | os.PathLike[str]
T = TypeVar("T")

_FORMAT = 1


class Cache:
    """The cache directory of a client. Its failures are only logged, because a service works without it."""

    def __init__(self, directory: FilePath | None, saves_secrets: bool | None, endpoints: Sequence[str]) -> None:
        chosen = directory or os.environ.get("CONCORD_CACHE_DIR")
        self._is_off = chosen == "off"
        self._directory = Path(chosen).absolute() if chosen else _default_directory(endpoints)
        self._warned: set[Path | None] = set()
        if saves_secrets is None:
            saves_secrets = os.environ.get("CONCORD_CACHE_SECRETS", "").lower() == "true"
        self.saves_secrets = saves_secrets

    def file(self, prefix: str, view: str, path: FilePath | None = None) -> "CacheFile | None":
        """`view` identifies the content, and `prefix` is for people. A `path` overrides the directory."""
        if path:
            return CacheFile(self, Path(path).absolute(), view)
        if self._is_off:
            return None
        if not self._directory:
            self.warn_once(None, "there is no home directory")
            return None
        readable = re.sub(r"[^A-Za-z0-9_.-]", "-", prefix)[:100]
        return CacheFile(self, self._directory / f"{readable}-{_hash(view)}.json", view)

    def warn_once(self, directory: Path | None, problem: object) -> None:
        if directory not in self._warned:
            self._warned.add(directory)
            log.warning("Cannot use the cache (%s). Set CONCORD_CACHE_DIR to a writable directory, or to off.", problem)


class CacheFile:
    """Only its owner can read it. It is replaced atomically, so processes can share it."""

    def __init__(self, cache: Cache, path: Path, view: str) -> None:
        self._cache, self._path, self._view = cache, path, view
        self._saved: Mapping[str, object] | None = None
        self._is_withheld = False

    def load(self, parse: Callable[[Any], T]) -> T | None:
        try:
            stored = json.loads(self._path.read_bytes())
            if (stored["format"], stored["view"]) == (_FORMAT, self._view):
                return parse(stored)
            log.warning("Ignoring %s: it is of another view or format", self._path)
        except FileNotFoundError:
            pass
        except OSError as error:
            self._cache.warn_once(self._path.parent, error)
        except (ValueError, LookupError, TypeError) as error:  # Its text may quote the file.
            log.warning("Ignoring %s: it is damaged (%s)", self._path, type(error).__name__)
        return None

    def save(self, content: Mapping[str, object], *, has_secrets: bool = False) -> None:
        try:
            if has_secrets and not self._cache.saves_secrets:
                self._withhold()
            elif content != self._saved:
                self._replace(json.dumps({"format": _FORMAT, "view": self._view, **content}))
                self._saved, self._is_withheld = content, False
        except OSError as error:
            self._cache.warn_once(self._path.parent, error)

    def _withhold(self) -> None:
        """An older file would start the service with outdated settings."""
        if not self._is_withheld:
            log.warning(
                "%s is not saved, because the settings may have secrets. So this service cannot start while no server "
                "answers. To save secrets unencrypted, pass cache_secrets=True or set CONCORD_CACHE_SECRETS=true.",
                self._path,
            )
        self._saved, self._is_withheld = None, True
        self._path.unlink(missing_ok=True)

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


def _default_directory(endpoints: Sequence[str]) -> Path | None:
    """Each cluster has its own, so that a service never starts with the settings of another."""
    home = Path(os.environ.get("HOME", os.path.expanduser("~")))
    for data in (Path(os.environ.get("XDG_DATA_HOME", "")), home / ".local/share"):
        if data.is_absolute():
            return data / "concord/clients" / _hash(",".join(sorted(endpoints)))
    return None


def _hash(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:16]
