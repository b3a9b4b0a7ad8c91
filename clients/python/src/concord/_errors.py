from typing import Any


class ConcordError(Exception):
    """A call has failed. `code` is a stable word, such as "permission_denied"."""

    def __init__(self, message: str, code: str = "") -> None:
        super().__init__(message)
        self.code = code


class UnavailableError(ConcordError):
    """No endpoint could answer, or a service has no instance. The same call may succeed later."""


class RejectedError(ConcordError):
    """The first settings are not valid, and there are no last known good ones."""


def describe(error: Any) -> str:
    """One line for people. The text of a pydantic error has several, and quotes the settings."""
    if type(error).__module__.startswith("pydantic") and hasattr(error, "errors"):
        return "; ".join(f"{':'.join(map(str, one['loc'])) or 'settings'}: {one['msg']}" for one in error.errors())
    if type(error) is KeyError and error.args:  # Its text is only the key. Subclasses have sentences.
        return f"The key {error} is missing."
    return str(error) or repr(error)
