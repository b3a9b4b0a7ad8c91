"""What every client must do. Each scenario in test_*.py runs them side by side, installed from their packages.

python3 clients/scenarios/scenarios.py [-k WORD]     after a build of the server and the command line

LANGUAGES="go python" runs only those, and CONCORD_LONG=1 adds the slow scenarios.
"""

import sys
import unittest
from pathlib import Path

from scenario import Scenario

with Scenario.prepared():
    unittest.main(None, argv=[sys.argv[0], "discover", "-s", str(Path(__file__).parent), *sys.argv[1:]])
