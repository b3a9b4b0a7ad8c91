"""Live settings and service discovery from Concord."""

from ._client import Client
from ._errors import ConcordError, RejectedError, UnavailableError
from ._evaluation import Variant
from ._flags import Flags
from ._registry import Discovery, Instance, Registration
from ._subscription import Settings, Subscription

__all__ = [
    "Client",
    "ConcordError",
    "Discovery",
    "Flags",
    "Instance",
    "Registration",
    "RejectedError",
    "Settings",
    "Subscription",
    "UnavailableError",
    "Variant",
]
