"""Live settings and service discovery from Concord."""

from ._client import Client
from ._current import Settings
from ._discovery import Discovery, Instance
from ._duration import parse_duration
from ._errors import ConcordError, RejectedError, UnavailableError
from ._evaluation import Variant
from ._flags import Flags
from ._health import State
from ._registration import Registration
from ._subscription import Subscription

__all__ = [
    "Client",
    "ConcordError",
    "Discovery",
    "Flags",
    "Instance",
    "Registration",
    "RejectedError",
    "Settings",
    "State",
    "Subscription",
    "UnavailableError",
    "Variant",
    "parse_duration",
]
