"""Tests conclave-driver against real servers, in namespaces of its own. Needs root.

run.py PROGRAM postgres | mariadb | redis_server | vault | acme | inputs | issuer | stores | imitated_aws | web

$VAULT names Vault's program. With $MYSQL, the folder of MySQL's programs, `mariadb` runs against MySQL. $PROGRAMS lists
folders, as $PATH does, whose programs replace the installed ones. The driver finds no client that $HIDDEN names.
"""

import os
import subprocess
import sys
import unittest
from pathlib import Path

if any(word.startswith("imitated_aws") for word in sys.argv[2:]) and Path(sys.prefix).name != "drivers":
    here = Path(__file__).resolve().parent
    script = here.parents[1] / "Tools/Support/with-pypi"
    os.execv(script, [script, here, *sys.argv])
if os.getpid() != 1:
    # Every server ends with this process, and none can reach another host.
    spaces = ["--net", "--pid", "--mount-proc", "--kill-child"]
    os.execvp("unshare", ["unshare", *spaces, sys.executable, "-B", *sys.argv])
os.umask(0o022)
# Debian's own psql is a Perl script that takes longer than the work.
places = [os.environ.get("MYSQL"), os.environ.get("PROGRAMS"), max(Path("/usr/lib/postgresql").glob("*/bin"))]
os.environ["PATH"] = ":".join([*map(str, filter(None, places)), os.environ["PATH"], "/usr/sbin"])
subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "drivers", "/run"], check=True)
subprocess.run(["install", sys.argv[1], "/run/conclave-driver"], check=True)
os.chdir("/run")
unittest.main(module=None, argv=sys.argv[1:])
