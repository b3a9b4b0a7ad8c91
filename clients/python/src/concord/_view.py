from collections.abc import Mapping, Sequence


class View:
    """Which settings a service reads."""

    def __init__(self, scope: str, names: Sequence[str], labels: Mapping[str, str] | None) -> None:
        parts = scope.split("/")
        if len(parts) != 2 or not all(parts):
            raise ValueError(f"{scope!r} is not APPLICATION/ENVIRONMENT, such as 'orders/prod'.")
        pairs = sorted(f"{name}={value}" for name, value in (labels or {}).items())
        self.scope = scope
        self.path = ["apps", *parts, "effective"]
        self.query: dict[str, object] = {"name": names, "label": pairs}
        self.key = f"{scope}/{'+'.join(names)}@{','.join(pairs)}"
