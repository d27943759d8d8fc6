"""Who may use a host's gateway, and whom the audit trail names."""

import json
import os
import subprocess

from support import DOCKER, GATEWAY_ACCOUNT, OPERATORS, PATIENCE, Case

USER = 64200


class Admission(Case):
    HOSTS = "m1=none"

    def succeeds_as(self, group, groups, *command):
        identity = {"user": USER, "group": group, "extra_groups": groups, "env": self.hosts.environment()}
        done = subprocess.run(command, input=b"value", capture_output=True, timeout=PATIENCE, check=False, **identity)
        return done.returncode == 0

    def assert_admits(self, name, group, groups, is_admitted):
        connect = f"import socket; socket.socket(socket.AF_UNIX).connect('{self.hosts.folder}/m1/control.sock')"
        self.assertEqual(self.succeeds_as(group, groups, "/usr/bin/python3", "-c", connect), is_admitted)
        self.assertEqual(self.succeeds_as(group, groups, DOCKER, "secret", "create", name, "-"), is_admitted)

    def actor_of(self, name):
        records = map(json.loads, self.conclave("audit").splitlines())
        return next(record["Actor"] for record in records if record["Name"] == name)

    def test_the_socket_admits_those_whom_the_control_socket_admits(self):
        self.assert_admits("stranger", USER, [], False)
        self.assert_admits("primary", OPERATORS, [], True)
        self.assert_admits("member", USER, [OPERATORS], True)

    def test_the_audit_trail_names_the_caller(self):
        self.assert_admits("by-user", USER, [OPERATORS], True)
        self.assertIn(str(USER), self.actor_of("by-user"))
        self.docker("secret create by-root -", "value")
        self.conclave("secret create direct -", "value")
        self.assertEqual(self.actor_of("by-root"), self.actor_of("direct"))

    def test_the_gateway_has_no_privileges(self):
        pid = self.hosts.on("m1", f"pgrep -u {GATEWAY_ACCOUNT}")
        self.assertRegex(self.hosts.on("m1", f"cat /proc/{pid}/status"), r"CapPrm:\s+0+\n")

    def test_a_group_that_loses_the_control_socket_loses_the_gateway(self):
        def restart(*flags):
            self.hosts.rig("daemon", "m1", *flags)
            self.assertFalse(self.succeeds_as(USER, [OPERATORS], DOCKER, "secret", "ls"))
            self.assertEqual(self.gateways["m1"].wait(PATIENCE), os.EX_TEMPFAIL)
            self.gateways["m1"] = self.hosts.start_gateway("m1")

        self.addCleanup(restart, *self.hosts.DAEMON_FLAGS)
        restart()
        self.assert_admits("former", USER, [OPERATORS], False)
        self.docker("secret create still-root -", "value")
