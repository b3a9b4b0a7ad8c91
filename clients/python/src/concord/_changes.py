from collections.abc import Iterator
from typing import Any

_CHARACTERS_MAX = 65536  # The server reads no more.


def changed_keys(before: dict[str, Any], after: dict[str, Any]) -> list[str]:
    """The keys whose values differ, in the server's ':' form."""
    keys, characters = [], 0
    for key in sorted({key for key, _ in set(_flatten(before, "")) ^ set(_flatten(after, ""))}):
        if (characters := characters + len(key) + 1) <= _CHARACTERS_MAX:
            keys.append(key)
    return keys


def _flatten(node: Any, prefix: str) -> Iterator[tuple[str, str]]:
    if isinstance(node, dict | list):
        for name, child in node.items() if isinstance(node, dict) else enumerate(node):
            yield from _flatten(child, f"{prefix}{name}:")
    else:
        yield prefix[:-1], repr(node)
