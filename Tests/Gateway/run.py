"""Tests conclave-gateway with Docker's real clients, on hosts of Tools/rig. Needs root.

run.py replay | commands | specs | libraries | admission | inputs | discovery | outages | routing [-k PATTERN]

The programs are those of $CONCLAVE_BIN, or of .build/debug. $DOCKER names another docker command than Debian's.
"""

import os
import sys
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
HERE = Path(__file__).resolve().parent
if len(sys.argv) < 2:
    sys.exit(__doc__)
if any(word.startswith("libraries") for word in sys.argv) and Path(sys.prefix).name != "gateway":
    script = HERE.parents[1] / "Tools/Support/with-pypi"
    os.execv(script, [script, HERE, *sys.argv])
os.umask(0o022)
unittest.main(module=None)
