"""Evaluates flags as Microsoft.FeatureManagement does in .NET, where keys ignore case and all values are texts."""

import copy
import dataclasses
import email.utils
import hashlib
import random
import re
import time
from collections.abc import Sequence
from datetime import datetime
from typing import Any

_FIELDS = {"id", "enabled", "description", "display_name", "conditions", "variants", "allocation", "telemetry"}


@dataclasses.dataclass(frozen=True)
class Variant:
    name: str
    value: Any


class _Node:
    """A part of a flag. A missing one is empty."""

    def __init__(self, raw: Any) -> None:
        pairs = raw.items() if isinstance(raw, dict) else enumerate(raw if isinstance(raw, list) else ())
        self.raw = raw
        self.text = "" if raw is None or isinstance(raw, dict | list) else str(raw)
        self.fields = {str(key).lower(): _Node(value) for key, value in pairs}
        self.items = list(self.fields.values())
        self.texts = {item.text for item in self.items}

    def __getitem__(self, key: str) -> "_Node":
        return self.fields.get(key, _MISSING)

    def word(self, key: str, *allowed: str) -> str:
        """The first allowed word is the default."""
        if (word := self[key].text.strip().lower() or allowed[0]) not in allowed:
            raise ValueError(f"'{key}' must be {' or '.join(allowed)}.")
        return word

    def percent(self, key: str) -> float:
        if not 0 <= (percent := float(self[key].text or 0)) <= 100:
            raise ValueError(f"'{key}' must be between 0 and 100.")
        return percent


_MISSING = _Node(None)


@dataclasses.dataclass(frozen=True)
class Flag:
    name: str
    _node: _Node = dataclasses.field(repr=False)

    def evaluate(self, user: str, groups: Sequence[str]) -> tuple[bool, Variant | None]:
        is_switched_on = self._node.word("enabled", "false", "true") == "true"
        is_on = is_switched_on and self._meets_conditions(user, groups)
        name = self._allocate(user, groups) if is_on else self._node["allocation"]["default_when_disabled"].text
        for variant in self._node["variants"].items:
            if name and variant["name"].text == name:
                override = variant.word("status_override", "none", "enabled", "disabled")
                if is_switched_on and override != "none":
                    is_on = override == "enabled"
                return is_on, Variant(name, copy.deepcopy(variant["configuration_value"].raw))
        return is_on, None

    def _meets_conditions(self, user: str, groups: Sequence[str]) -> bool:
        conditions = self._node["conditions"]
        combine = all if conditions.word("requirement_type", "any", "all") == "all" else any
        filters = conditions["client_filters"].items
        named = [one for one in filters if one["name"].text]
        return combine(self._passes(one, user, groups) for one in named) if named else not filters

    def _passes(self, condition: _Node, user: str, groups: Sequence[str]) -> bool:
        parameters = condition["parameters"]
        match condition["name"].text.lower():
            case "alwayson" | "on":
                return True
            case "microsoft.targeting" | "targeting":
                return self._targets(parameters["audience"], user, groups)
            case "microsoft.percentage" | "percentage":
                return random.random() * 100 < float(parameters["value"].text or 0)
            case "microsoft.timewindow" | "timewindow":
                return _is_open(parameters)
        raise ValueError(f"this client has no filter '{condition['name'].text}'.")

    def _targets(self, audience: _Node, user: str, groups: Sequence[str]) -> bool:
        if user in audience["exclusion"]["users"].texts or audience["exclusion"]["groups"].texts.intersection(groups):
            return False
        shares = {one["name"].text: one.percent("rolloutpercentage") for one in reversed(audience["groups"].items)}
        return (
            user in audience["users"].texts
            or any(_is_within(0, shares[group], user, self.name, group) for group in groups if group in shares)
            or _is_within(0, audience.percent("defaultrolloutpercentage"), user, self.name)
        )

    def _allocate(self, user: str, groups: Sequence[str]) -> str:
        rules = self._node["allocation"]
        seed = f"allocation\n{self.name}" if rules["seed"].raw is None else rules["seed"].text
        matches = [one for one in rules["user"].items if user in one["users"].texts]
        matches += [one for one in rules["group"].items if one["groups"].texts.intersection(groups)]
        matches += [
            one for one in rules["percentile"].items if _is_within(one.percent("from"), one.percent("to"), user, seed)
        ]
        return (matches[0]["variant"].text if matches else "") or rules["default_when_enabled"].text


def flags_in(settings: dict[str, Any]) -> dict[str, Flag]:
    """The entries that the server takes for flags too, by their names in lower case."""
    flags = {}
    for name, entry in settings.items():
        node = _Node(entry)
        if node["id"].text.lower() == name.lower():
            flags[name.lower()] = Flag(node["id"].text, node)
        elif "enabled" in node.fields and node.fields.keys() <= _FIELDS:
            flags[name.lower()] = Flag(name, node)
    return flags


def _is_within(low: float, high: float, *lines: str) -> bool:
    digest = hashlib.sha256("\n".join(lines).encode()).digest()
    percent = int.from_bytes(digest[:4], "little") / 0xFFFFFFFF * 100
    return low <= percent and (percent < high or high == 100)


def _is_open(window: _Node) -> bool:
    if window["recurrence"].items:
        raise ValueError("this client has no recurring time windows. Ask the server through OFREP.")
    start, end, now = window["start"].text, window["end"].text, time.time()
    return bool(start or end) and (not start or _timestamp(start) <= now) and (not end or now < _timestamp(end))


def _timestamp(text: str) -> float:
    if not text[:4].isdigit():
        return email.utils.parsedate_to_datetime(text).timestamp()
    # Python 3.10 reads neither "Z" nor the seven decimals of .NET.
    return datetime.fromisoformat(re.sub(r"\.\d+", "", text).replace("Z", "+00:00")).timestamp()
