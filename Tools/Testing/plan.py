"""Which steps a run has, and in which order."""

import os
import re
import shutil
import subprocess
import sys
from collections import defaultdict
from pathlib import Path

from steps import Lane, Step

PRODUCTS = Path(__file__).resolve().parents[2] / ".build/debug"
BUNDLE = [f"{PRODUCTS}/conclavePackageTests.xctest", "--testing-library", "swift-testing"]

# Suites on hosts that boot Debian, and install this build's package.
BOOTED = ["ClusterUp", "Operations", "RecoveryPages", "Package"]
# The suites that --quick leaves out: booted hosts, real engines, the browser, other foreign programs, KeyCrash.
HEAVY = [*BOOTED, "NetworkFaults", "NetworkStacks", "NetworkPages"]
HEAVY += ["GatewayClients", "GatewayDiscovery", "GatewayReplay", "GatewayPages"]
HEAVY += ["ConsumerFaults", "ConsumerPages", "TaskSocket"]
HEAVY += ["Containers", "ContainerTargets", "Variables", "Engine", "KeyCrash", "ContainerPages", "BrokenRuntime"]
HEAVY += ["Article", "Import", "ProgramPages", "RotationPages", "Verification", "Web", "Client", "ForeignNoise"]
HEAVY += ["ShippedDrivers"]
# These suites and modules begin first, so that no long one runs alone at the end.
LONGEST = [*HEAVY, "Simulation", "Lifetime", "Runners", "KeyRotation", "Logs", "Race", "Leaving", "Planning"]
# Modules whose tests wait for processes, sockets or timers.
WAITING = ["Integration", "Runners", "NodeAgent", "Linux", "Managing", "Transport"]
# A suite that matches gets a process of its own. Those of memory watch a child, and would wait for others' children too.
OWN_PROCESS = re.compile(r"(IntegrationTests\.\w+|RunnersTests\.EngineTests|\w+\.\w*MemoryTests)/")
# The simulations take minutes of CPU, and are dealt out to so many processes.
SIMULATION_SHARES = 8
ANY_SUITE = re.compile(r"(\w+\.\w+)/")


class UsageError(Exception):
    """The command line asks for something that does not exist."""


def rank(name: str, listed: list[str]) -> int | None:
    """Where a step's module or suite stands in one of the lists above."""
    parts = [part.removesuffix("Tests") for part in name.split(".")]
    return next((place for place, entry in enumerate(listed) if entry in parts), None)


def target_of(word: str) -> str | None:
    """The one test target that `Planning`, `PlanningTests` or `PlanningTests.Suite` needs."""
    found = re.fullmatch(r"([\w-]+?)(Tests(\.[^|]*)?)?", word)
    return f"{found[1]}Tests" if found and Path(f"Tests/{found[1]}Tests").is_dir() else None


def pattern_of(word: str) -> re.Pattern[str]:
    """What a word of the command line selects among the tests' IDs."""
    target = target_of(word)
    try:
        return re.compile(rf"^{target.replace('-', '_')}\.{word.partition('.')[2]}" if target else word)
    except re.error as error:
        raise UsageError(f"{word} is neither a module nor a regular expression: {error}") from error


def isolation() -> list[str]:
    """The prefix of a command whose daemons see no others, and whose mounts and network namespaces end with it.

    A task's sandbox covers the folders of all daemons that it knows of, and those of another process may be removed
    while it is made.
    """
    script = (
        'for d in /run/conclave.d /run/netns; do mkdir -p $d && mount -t tmpfs conclave $d || exit; done; exec "$@"'
    )
    prefix = [shutil.which("unshare") or "false", "--mount", "sh", "-c", script, "sh"]
    return prefix if subprocess.run([*prefix, "true"], capture_output=True, check=False).returncode == 0 else []


class Plan:
    """The steps for a command line: `first_steps`, and `steps_after_build` once the tests can be listed."""

    def __init__(self, words: list[str], is_quick: bool) -> None:
        self.words = words
        self.is_quick = is_quick
        self.isolation = isolation()
        filters = [word for word in words if word not in ("torture", "fuzzers")]
        self.patterns = [pattern_of(word) for word in filters] if words else [re.compile("")]
        known = [target for target in map(target_of, filters) if target]
        targets = known + (["conclaved", "torture"] if "torture" in words else []) if len(known) == len(filters) else []
        self.build = Step("build, warnings are errors", ["Tools/build", "debug", *targets], limit_seconds=800)
        self.build.is_live = True
        self.packages = Step("packages", ["Tools/Testing/packages"], Lane.WAITING)
        self.system = Step("the hosts' system", ["Tools/hosts", "prepare"], Lane.WAITING, after=[self.packages])

    def wants(self, word: str) -> bool:
        return word in self.words if self.words else not self.is_quick

    @property
    def prepares_hosts(self) -> bool:
        return not self.words and not self.is_quick and os.getuid() == 0

    def first_steps(self) -> list[Step]:
        steps = [self.packages, self.build]
        if not self.words:
            lint = ["swift", "format", "lint", "--strict", "--recursive", "--configuration", ".swift-format"]
            steps.append(Step("format", [*lint, "Package.swift", "Sources", "Tests", "Tools"]))
            scripts = Step("scripts", ["Tools/scripts"], after=[self.packages])
            own_tests = [sys.executable, "-B", "-m", "unittest", "discover", "--start-directory", "Tests/Scripts"]
            steps += [scripts, Step("tests of the scripts", own_tests, Lane.WAITING, after=[scripts])]
        return [*steps, self.system] if self.prepares_hosts else steps

    def steps_after_build(self) -> list[Step]:
        steps = self.test_steps() if self.patterns else []
        if self.prepares_hosts:
            pack = Step("the hosts' packages", ["Tools/Testing/pack"], Lane.WAITING)
            for step in steps:
                if rank(step.name, BOOTED) is not None:
                    step.after += [self.system, pack]
            steps.insert(0, pack)
        if self.wants("fuzzers"):
            fuzz = ["Tools/fuzz", "--debug"]
            build = Step("build for fuzzing", [*fuzz, "--list"], limit_seconds=800)
            run = Step("fuzzers", [*fuzz, "all", "--runs", "2000", "--seconds", "1", "--jobs", "2"], after=[build])
            steps[:0] = [build, run]
        if self.wants("torture") and os.getuid() == 0:
            steps.append(Step("torture", [*self.isolation, f"{PRODUCTS}/torture", "--minutes", "2"], Lane.WAITING))
        elif self.wants("torture"):
            print("torture is skipped: its hosts and disks need root", file=sys.stderr)
        if not self.words:
            steps[:0] = [
                Step("arrows", [f"{PRODUCTS}/arrows"]),
                Step("expectations", [f"{PRODUCTS}/expectations"]),
                Step("protocol", [f"{PRODUCTS}/wire", "check"]),
            ]
        for step in steps:
            step.after.append(self.packages)
        return steps

    def test_steps(self) -> list[Step]:
        """A process for each module; for each suite if tests were chosen, so that one module uses all cores."""
        listed = subprocess.check_output([*BUNDLE, "--list-tests"], encoding="utf-8").splitlines()
        for pattern in self.patterns:
            if not any(map(pattern.search, listed)):
                raise UsageError(f"no test matches {pattern.pattern}; try a module, such as Tools/test Planning")
        groups = defaultdict(list)
        for test in listed:
            if any(pattern.search(test) for pattern in self.patterns):
                suite = (ANY_SUITE if self.words else OWN_PROCESS).match(test)
                groups[suite[1] if suite else test.partition(".")[0]].append(test)
        if self.is_quick and not self.words:
            for name in [name for name in groups if "." in name and rank(name, HEAVY) is not None]:
                del groups[name]
        names = sorted(groups, key=lambda name: (rank(name, LONGEST) is None, rank(name, LONGEST)))
        steps = []
        for name in names:
            shares = min(SIMULATION_SHARES if name == "SimulationTests" else 1, len(groups[name]))
            for share in range(shares):
                steps.append(self.test_step(name, groups[name][share::shares], listed))
                steps[-1].name += f" {share + 1}/{shares}" if shares > 1 else ""
        return steps

    def test_step(self, name: str, tests: list[str], listed: list[str]) -> Step:
        step = Step(name, [*self.isolation, *BUNDLE], tests=len(tests))
        prefix = name + ("/" if "." in name else ".")
        others = [test for test in listed if test.startswith(prefix) and test not in tests]
        step.command += ["--filter", "^" + re.escape(prefix)]
        if others:
            step.command += ["--skip", "^(?:" + "|".join(rf"\Q{test}\E" for test in others) + ")"]
        if rank(name.partition(".")[0], WAITING) is not None:
            step.lane = Lane.WAITING
        if not name.startswith(("IntegrationTests", "RunnersTests.EngineTests")):
            # One at a time, each test's time is its own. The cases of a lone test may use all cores.
            step.command += ["--no-parallel"] if len(tests) > 1 or step.lane is Lane.WAITING else []
            step.has_unit_tests = not name.startswith("SimulationTests")
        return step
