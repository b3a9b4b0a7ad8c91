"""Types for pydantic 2 models. Only this module needs pydantic."""

from datetime import timedelta
from typing import Annotated

from pydantic import BeforeValidator, WithJsonSchema

from ._duration import PATTERN, parse_duration

__all__ = ["Duration"]


def _to_timedelta(value: object) -> timedelta:
    return value if isinstance(value, timedelta) else parse_duration(value)


Duration = Annotated[timedelta, BeforeValidator(_to_timedelta), WithJsonSchema({"type": "string", "pattern": PATTERN})]
"""A `timedelta` that is written as 1m30s, PT1M30S or 00:01:30."""
