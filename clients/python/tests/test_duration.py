import contextlib
import json
import unittest
from datetime import timedelta
from pathlib import Path
from random import Random

import pydantic
from concord import parse_duration
from concord.pydantic import Duration

TABLE = json.loads((Path(__file__).parents[2] / "scenarios/durations.json").read_bytes())


class Timing(pydantic.BaseModel):
    wait: Duration = pydantic.Field(default=timedelta(seconds=1), le=timedelta(hours=1))


class DurationTests(unittest.TestCase):
    def test_the_table_of_all_clients(self) -> None:
        for text, milliseconds in TABLE["valid"].items():
            self.assertEqual(parse_duration(text), timedelta(milliseconds=milliseconds), text)
        for value in [*TABLE["invalid"], 30, 1.5, False, None, ["1s"], "1s\n"]:
            with self.subTest(value):
                self.assertRaises(ValueError, parse_duration, value)

    def test_all_forms_of_a_duration_agree(self) -> None:
        random = Random(1)
        for _ in range(500):
            d, h, m, s, ms = (random.randrange(end) for end in (10000, 24, 60, 60, 1000))
            parts = "".join(random.sample([f"{d}d", f"{h}h", f"{m}m", f"{s}s", f"{ms}ms"], 5))
            expected = timedelta(days=d, hours=h, minutes=m, seconds=s, milliseconds=ms)
            for text in (parts, f"P{d}DT{h}H{m}M{s}.{ms:03}S", f"{d}.{h:02}:{m:02}:{s:02}.{ms:03}"):
                self.assertEqual((parse_duration(text), parse_duration(f"-{text}")), (expected, -expected), text)

    def test_any_text_is_refused_or_survives_a_round_trip(self) -> None:
        random, parsed = Random(2), []
        for _ in range(5000):
            with contextlib.suppress(ValueError):
                parsed.append(parse_duration("".join(random.choices("0159.:-dhmsPTDS ", k=random.randrange(7)))))
        self.assertGreater(len(parsed), 50)
        for duration in parsed:
            self.assertEqual(parse_duration(f"{duration // timedelta(microseconds=1)}us"), duration)

    def test_the_exported_schema_accepts_the_same_texts(self) -> None:
        exported = Timing.model_json_schema()["properties"]["wait"]

        self.assertNotIn("format", exported)
        for text in TABLE["valid"]:
            self.assertRegex(text, exported["pattern"])
        for text in ("30", "1 s", "P", "1s,"):
            self.assertNotRegex(text, exported["pattern"])

    def test_the_type_for_pydantic_keeps_constraints_and_takes_no_bare_number(self) -> None:
        self.assertEqual(Timing.model_validate({"wait": "1m30s"}), Timing(wait=timedelta(seconds=90)))
        self.assertEqual(Timing.model_validate({"wait": 0}).wait, timedelta())
        for wrong in (30, "30", "2h"):
            self.assertRaises(pydantic.ValidationError, Timing.model_validate, {"wait": wrong})
