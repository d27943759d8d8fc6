"""Accounts without root on the host outside, which reach a cluster only at its managers' port."""

import json
import re
import shlex

from cluster import DETACHED, Failure, expect, within

NOBODY = 65534


class Person:
    def __init__(self, cluster, name, home=None, **variables):
        self.cluster, self.name, self.variables = cluster, name, variables
        self.home = home or f"/srv/{name}"
        cluster.must("outside", f"install -d -m 700 -o {NOBODY} {self.home}")

    @classmethod
    def invited(cls, cluster, name, options):
        person = cls(cluster, name)
        person.must(f"echo {add_user(cluster, name, options)} | conclave login")
        return person

    def run(self, line):
        variables = " ".join(f"{name}={shlex.quote(value)}" for name, value in self.variables.items())
        return self.cluster.run(
            "outside",
            f"cd {self.home}; setpriv --reuid {NOBODY} --regid {NOBODY} --clear-groups "
            f'env -i PATH="$PATH" HOME={self.home} {variables} bash -ec {shlex.quote(line)}',
        )

    def must(self, line):
        code, output = self.run(line)
        if code:
            raise Failure(f"{self.name}$ {line}\n{output}")
        return output

    def sees(self, line, pattern):
        output = self.must(line)
        expect(re.search(pattern, output), f"{self.name} gets {pattern} from {line}", output)

    def is_refused(self, line, pattern, claim=None):
        code, output = self.run(line)
        expect(code and re.search(pattern, output), claim or f"{self.name} is refused {line}", output)
        return output

    def save(self, name, text):
        self.must(f"printf %s {shlex.quote(text)} >{name}")

    def begin(self, label, line):
        """Leaves a command running. Its output goes to LABEL.out, and its exit code to LABEL.code."""
        self.must(f"setsid bash -c {shlex.quote(f'{line} >{label}.out 2>&1; echo $? >{label}.code')} {DETACHED}")

    def awaits(self, seconds, claim, line):
        within(seconds, claim, lambda: self.run(f"{line} || {{ tail -n 5 ./*.out; echo not yet; exit 1; }}")[0])


def add_user(cluster, name, options):
    """What the user is handed: an invitation, a credential or the cluster's value."""
    return cluster.must("m1", f"conclave user add {name} {options}").split()[0]


def expect_record(cluster, host, actor, action):
    def look():
        records = [json.loads(line) for line in cluster.must(host, "conclave audit").splitlines()]
        found = [
            r
            for r in records
            if actor in (r["Actor"].partition("@")[0], r["Name"]) and re.search(action, json.dumps(r))
        ]
        return "" if found else records[-12:]

    within(10, f"the audit trail has {action} by {actor}", look)
