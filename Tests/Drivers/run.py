"""Tests conclave-driver against real servers, in namespaces of its own. Needs root.

run.py PROGRAM postgres | mariadb | redis_server | vault | inputs

$VAULT names Vault's program. With $MYSQL, the folder of MySQL's programs, `mariadb` runs against MySQL.
"""

import os
import subprocess
import sys
import unittest

if os.getpid() != 1:
    # Every server ends with this process, and none can reach another host.
    spaces = ["--net", "--pid", "--mount-proc", "--kill-child"]
    os.execvp("unshare", ["unshare", *spaces, sys.executable, "-B", *sys.argv])
os.umask(0o022)
os.environ["PATH"] += ":/usr/sbin"
subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "drivers", "/run"], check=True)
subprocess.run(["install", sys.argv[1], "/run/conclave-driver"], check=True)
os.chdir("/run")
unittest.main(module=None, argv=sys.argv[1:])
