"""Durations in settings. All of Concord's clients read the same forms."""

import re
from datetime import timedelta
from fractions import Fraction

_SECOND = 10**9
_NANOSECONDS = {
    "ns": 1,
    "us": 10**3,
    "ms": 10**6,
    "s": _SECOND,
    "m": 60 * _SECOND,
    "h": 3600 * _SECOND,
    "d": 86400 * _SECOND,
}
_NANOSECONDS_MAX = 2**63 - 1  # About 292 years, which is what Go can hold.

_PART = re.compile(r"(\d+(?:\.\d*)?|\.\d+)(ns|us|ms|s|m|h|d)", re.ASCII)
_PARTS = re.compile(f"(?:{_PART.pattern})+", re.ASCII)
# The groups of these two are days, hours, minutes and seconds.
_ISO_8601 = re.compile(r"P(?=.)(?:(\d+)D)?(?:T(?=.)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?", re.ASCII)
_CLOCK = re.compile(r"(?:(\d+)\.)?(\d\d?):([0-5]\d):([0-5]\d(?:\.\d+)?)", re.ASCII)

PATTERN = f"^-?(?:0|{_PARTS.pattern}|{_ISO_8601.pattern}|{_CLOCK.pattern})$"
"""All forms, for a JSON Schema. Its format `duration` would allow only ISO 8601."""


def parse_duration(value: object) -> timedelta:
    """Reads 1m30s, PT1M30S or 00:01:30. All else raises `ValueError`, also a number other than 0: it has no unit."""
    text = str(value)
    unsigned = text.removeprefix("-")
    nanoseconds = sum(Fraction(number) * _NANOSECONDS[unit] for number, unit in _parts(unsigned))
    if nanoseconds > _NANOSECONDS_MAX:
        raise ValueError("a duration must be at most 292 years")
    duration = timedelta(microseconds=nanoseconds // 1000)
    return duration if text == unsigned else -duration


def _parts(text: str) -> list[tuple[str, str]]:
    if text == "0":
        return []
    if _PARTS.fullmatch(text):
        return _PART.findall(text)
    if match := _ISO_8601.fullmatch(text) or _CLOCK.fullmatch(text):
        return list(zip(match.groups("0"), "dhms", strict=True))
    raise ValueError("expected a duration with a unit, such as 500ms, 1m30s or 2d")
