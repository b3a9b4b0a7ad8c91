from collections.abc import Sequence
from typing import Any


class PatchBase:
    """The settings that a server has sent last, even if they were rejected."""

    version: str | None = None
    _settings: Any = None

    def complete(self, answer: Any) -> None:
        """Gives settings to an answer that has a patch. After an error, the next poll asks for no patch."""
        if "patch" in answer:
            self.version, answer["settings"] = None, self._settings
            for change in answer["patch"]:
                answer["settings"] = _replaced(answer["settings"], change["path"], change["value"])
        if "settings" in answer:
            self._settings, self.version = answer["settings"], answer["version"]


def _replaced(old: Any, path: Sequence[str], value: object) -> object:
    """It changes nothing, because earlier snapshots share the settings."""
    return {**old, path[0]: _replaced(old[path[0]], path[1:], value)} if path else value
