import dataclasses

from ._cache import Cache
from ._renewals import Renewals
from ._transport import Transport


@dataclasses.dataclass(frozen=True, eq=False)
class Context:
    """What everything that one client makes has in common."""

    transport: Transport
    cache: Cache
    host: str
    zone: str | None
    region: str | None
    renewals: list[Renewals] = dataclasses.field(default_factory=list)  # Those of its open registrations.
