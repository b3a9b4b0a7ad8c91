class ConcordError(Exception):
    """A call has failed. `code` is a stable word, such as "permission_denied"."""

    def __init__(self, message: str, code: str = "") -> None:
        super().__init__(message)
        self.code = code


class UnavailableError(ConcordError):
    """No endpoint could answer. The same call may succeed later."""


class RejectedError(ConcordError):
    """The first settings are not valid, and there are no last known good ones."""
