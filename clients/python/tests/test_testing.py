import re
import subprocess
import sys
import unittest
from pathlib import Path

import concord
from concord.testing import FakeFlags, FakeSubscription

GUIDE = Path(__file__).parents[3] / "docs/connect/python.md"


class FakeTests(unittest.TestCase):
    def test_a_change_is_validated_and_then_given_to_the_callback(self) -> None:
        def on_change(size: int) -> None:
            seen.append((size, fake.value))
            if size == 13:
                raise OSError("unlucky")

        seen: list[tuple[int, int]] = []
        fake = FakeSubscription({"size": "1"}, lambda settings: int(settings["size"]), on_change=on_change)

        fake.publish({"size": 2})
        for wrong, cause in (({}, KeyError), ({"size": 13}, OSError)):
            with self.assertRaises(concord.RejectedError) as rejection:
                fake.publish(wrong)
            self.assertIsInstance(rejection.exception.__cause__, cause)

        self.assertIsInstance(fake, concord.Subscription)
        self.assertEqual((fake.value, fake.release, seen), (2, 2, [(2, 1), (13, 2)]))

    def test_settings_have_the_types_of_json(self) -> None:
        self.assertEqual(FakeSubscription({"ports": (1, 2)}, dict).value, {"ports": [1, 2]})
        self.assertRaises(TypeError, FakeSubscription, {"folder": Path()}, dict)

    def test_flags_are_booleans_variants_or_definitions(self) -> None:
        filters = [{"name": "Targeting", "parameters": {"audience": {"users": ["ann"]}}}]
        beta = {"enabled": True, "conditions": {"client_filters": filters}}
        flags = FakeFlags({"New": True, "size": concord.Variant("large", 48), "beta": beta})
        self.assertTrue(flags.is_enabled("new"))

        flags.set("NEW", False)

        self.assertIsInstance(flags, concord.Flags)
        self.assertEqual([flags.is_enabled(name, "bob") for name in ("new", "beta", "unknown")], [False] * 3)
        self.assertTrue(flags.is_enabled("beta", "ann"))
        self.assertEqual(flags.variant("size"), concord.Variant("large", 48))

    def test_only_the_types_for_pydantic_import_it(self) -> None:
        program = "import sys, concord.testing; assert 'pydantic' not in sys.modules"
        subprocess.run([sys.executable, "-B", "-c", program], check=True)

    def test_the_model_and_the_unit_test_of_the_guide(self) -> None:
        blocks = re.findall(r"test_testing\.py.*? -->\n```python\n(.*?)```", GUIDE.read_text("utf-8"), re.DOTALL)

        self.assertEqual(len(blocks), 2)
        subprocess.run([sys.executable, "-B", "-c", "".join(blocks)], check=True)
