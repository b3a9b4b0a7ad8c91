from collections.abc import Sequence

from ._errors import ConcordError
from ._evaluation import Flag, Variant
from ._subscription import Subscription


class Flags(Subscription[dict[str, Flag]]):
    """Feature flags, evaluated in this process. `Client.flags` makes them."""

    def is_enabled(self, name: str, user: str = "", groups: Sequence[str] = ()) -> bool:
        """An unknown flag is off. One that cannot be evaluated raises `ConcordError`."""
        return self._evaluate(name, user, groups)[0]

    def variant(self, name: str, user: str = "", groups: Sequence[str] = ()) -> Variant | None:
        """The user's variant, if the flag allocates one."""
        return self._evaluate(name, user, groups)[1]

    def _evaluate(self, name: str, user: object, groups: Sequence[str]) -> tuple[bool, Variant | None]:
        flag = self.value.get(name.lower())
        # Ids are often numbers or UUIDs, and a string is a sequence too.
        names = [groups] if isinstance(groups, str) else [str(group) for group in groups]
        try:
            return flag.evaluate("" if user is None else str(user), names) if flag else (False, None)
        except ValueError as error:
            raise ConcordError(f"The flag {name} cannot be evaluated: {error}", "invalid_flag") from error
