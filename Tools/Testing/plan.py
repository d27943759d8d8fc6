"""Which steps a run has, and in which order."""

import enum
import os
import re
import shutil
import subprocess
import sys
from collections import defaultdict
from pathlib import Path

from seeds import unfinished_tests
from steps import Lane, Purpose, Step

DEBUG = Path(__file__).resolve().parents[2] / ".build/debug"
RELEASE = DEBUG.with_name("release")

# Suites on hosts that boot Debian, and install this build's package.
BOOTED = ["ClusterUp", "StoppedUpgrade", "Operations", "RecoveryPages", "Package", "WatchdogUnderSystemd"]
# The suites of --rest: booted hosts, real engines, the browser, other foreign programs, and the costliest others.
# They begin in this order, so a suite that takes long belongs near the top.
HEAVY = ["Team", *BOOTED, "ShippedDrivers", "NetworkFaults", "GatewayReplay", "Containers", "Database"]
HEAVY += ["IdentityTokens", "LoginsInUse", "RestoredStacks", "DefaultLock"]
HEAVY += ["ContainerPages", "GatewayClients", "Engine", "Roles", "ContainerTargets", "Web", "Locking", "StackLogins"]
HEAVY += ["NetworkIsolation", "Issuers", "DataSafety", "ImageVolumes", "FailedUpdates", "Logs", "Lifetime"]
HEAVY += ["Leaks", "GatewayDiscovery"]
HEAVY += ["ConsumerPages", "NetworkPages", "ForeignNoise", "VolumePages", "ConsumerFaults", "TaskSocket"]
HEAVY += ["RotationPages", "KeyCrash"]
HEAVY += ["Race", "Notify", "Variables", "KeyRotation", "ProgramPages", "Interface", "ComposeStories", "Verification"]
HEAVY += ["Documents", "SigningKeys"]
HEAVY += ["SickNode", "Import", "ManualSite", "BrokenRuntime", "ComposeProject", "Client", "GatewayPages", "Sizes"]
HEAVY += ["Freezing", "FaultMix", "SignOn"]
# Single tests of --rest, in suites that otherwise run earlier. Those that only compute run beside the release build.
HEAVY_TESTS = [
    "a stack of containers and processes is deployed, updated and removed",
    "daemons that crash on one object start in safe mode, report it, and allow its removal",
    "a lost node's tasks run elsewhere within the lease and a second, and none runs twice after it returns",
    "in a year of schedules no credential is retired in use, and none is forgotten",
    "a task runs until its node has the next image",
    "updates that no node takes cost no replica",
    "long refusals are remembered in abridged form",
    "a cluster under faults keeps acknowledged changes, sends values only where needed, and settles",
    "rollouts keep to their batches, come back whole and outlive their leaders",
    "tasks stay with their volumes, write alone, keep their order and return to what worked",
    "a story that once lost data, or never ended, keeps all demands",
    "a seeded story about data keeps all demands",
]
# Tests that take minutes, and are left to --seeds. CI runs another case of the same feature.
SOAK_TESTS = [
    "lintian finds no error",
    "a problem is reported before anything is changed, and an interrupted or failed run can be run again",
    "MariaDB goes from a Compose file to a rotating login in three commands, and both databases are backed up",
    "Ansible and the library for Python get back what they put",
    "Traefik loses no request",
    "the jobs for GitHub and GitLab deploy from the client's image",
    "systemd brings the daemon back after a hang, a read-only disk and a late address",
    "aws reads from moto, and libcurl signs as botocore does",
    "a store's values reach nginx in stages, and a deployer's driver stays off the host",
    "a local network survives new settings and each update, and moves as a whole",
    "strict clients accept the chains, bad input changes nothing, and a new root waits for its tasks",
    "the recordings of a real Swarm replay",
    "a shop in the middle of a rotation gives the picture for the README",
    "a seed reproduces a whole cluster run, event for event",
    "all keys are rotated under load, whichever step a manager crashes after",
]
# The main job in real containers over real networks: the only suites of the plain run that --quick leaves out.
MAIN_JOB = ["Article", "NetworkStacks"]
# Modules and suites that always run with all their seeds and cases.
THOROUGH = ["Fuzz", *HEAVY]
# These suites and modules begin first, so that no long one runs alone at the end.
LONGEST = [*HEAVY, *MAIN_JOB, "Simulation", "TroubledUpgrade", "Releases", "Watchdog", "Problems"]
LONGEST += ["Runners", "Leaving", "Planning"]
# Modules whose tests wait for processes, sockets or timers.
WAITING = ["Integration", "Runners", "NodeAgent", "Linux", "Managing", "Transport"]
# A suite that matches gets a process of its own. An exit test needs that: it waits for any child, and never ends
# while another test has left one unreaped. These suites have the trait `.ownProcess`, so that `swift test` skips them.
OWN_PROCESS = re.compile(r"(IntegrationTests\.\w+|RunnersTests\.EngineTests|\w+\.\w*(?:Memory|Exit)Tests)/")
# The simulations take minutes of CPU, and are dealt out to so many processes.
SIMULATION_SHARES = 8
# Gives a command of root a whole core. Most kernels share the processor among sessions first, and then by niceness.
URGENT = ["setsid", "--wait", "sh", "-c", 'echo -15 2>/dev/null >/proc/self/autogroup; exec nice -n -15 "$@"', "sh"]
ANY_SUITE = re.compile(r"(\w+\.\w+)/")


class UsageError(Exception):
    """The command line asks for something that does not exist."""


class Scope(enum.Enum):
    """How much a run without words does, by its option. PLAIN and REST together make CI, and with SEEDS make ALL."""

    QUICK = "--quick"
    PLAIN = ""
    REST = "--rest"
    CI = "--ci"
    SEEDS = "--seeds"
    ALL = "--all"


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


def any_of(tests: list[str]) -> str:
    """The test library's regular expression for exactly these IDs."""
    return "^(?:" + "|".join(rf"\Q{test}\E" for test in tests) + ")"


def is_named(test: str, name: str) -> bool:
    """Whether the ID `test` is that of a function `name`."""
    return re.search(rf"[./]`?{re.escape(name)}`?\(", test) is not None


def is_in_suites(test: str, suites: list[str]) -> bool:
    suite = OWN_PROCESS.match(test)
    return suite is not None and rank(suite[1], suites) is not None


def is_heavy(test: str) -> bool:
    return is_in_suites(test, HEAVY) or any(is_named(test, name) for name in HEAVY_TESTS + SOAK_TESTS)


def is_for_soak(test: str) -> bool:
    return any(is_named(test, name) for name in SOAK_TESTS)


def is_thorough(test: str) -> bool:
    return is_in_suites(test, THOROUGH) or rank(test.partition(".")[0], THOROUGH) is not None


def first_effort(test: str) -> str:
    return "full" if is_thorough(test) else "quick"


def remaining_efforts(listed: list[str], root: Path = Path("Tests")) -> dict[str, str]:
    """The tests that the plain run and --rest leave unfinished, each with the effort that finishes it."""
    efforts: dict[str, str] = {}
    for folder in sorted(root.glob("*Tests")):
        own = [test for test in listed if test.startswith(folder.name.replace("-", "_") + ".")]
        for name, effort in unfinished_tests(folder).items():
            tests = [test for test in own if not name or is_named(test, name)]
            if not tests:
                raise UsageError(f'"{name}" in {folder} uses Effort, but the build has no such test')
            efforts |= {test: effort for test in tests if efforts.get(test) != "full" and not is_thorough(test)}
    return efforts


def efforts_in(scope: Scope, listed: list[str]) -> dict[str, str]:
    """The tests of a run without words, each with its effort; an empty effort is that of the environment."""
    match scope:
        case Scope.QUICK:
            return {test: "" for test in listed if not is_heavy(test) and not is_in_suites(test, MAIN_JOB)}
        case Scope.PLAIN:
            return {test: first_effort(test) for test in listed if not is_heavy(test)}
        case Scope.REST:
            return {test: first_effort(test) for test in listed if is_heavy(test) and not is_for_soak(test)}
        case Scope.CI:
            return efforts_in(Scope.PLAIN, listed) | efforts_in(Scope.REST, listed)
        case Scope.SEEDS:
            return remaining_efforts(listed) | dict.fromkeys(filter(is_for_soak, listed), "full")
        case Scope.ALL:
            return dict.fromkeys(listed, "")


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

    def __init__(self, words: list[str], scope: Scope, is_release: bool = False) -> None:
        """With `is_release`, the tests are linked to the release's modules, and there is no debug build."""
        self.has_heavy_steps = scope not in (Scope.QUICK, Scope.PLAIN)
        if words and self.has_heavy_steps:
            raise UsageError(f"{scope.value} takes no module or filter; a chosen test always runs with all its seeds")
        self.words = words
        self.scope = scope
        self.has_checks = not words and scope not in (Scope.REST, Scope.SEEDS)
        is_release = is_release or scope is Scope.CI
        self.products = RELEASE if is_release else DEBUG
        self.bundle = [f"{self.products}/conclavePackageTests.xctest", "--testing-library", "swift-testing"]
        self.isolation = isolation()
        filters = [word for word in words if word not in ("torture", "fuzzers")]
        self.patterns = [pattern_of(word) for word in filters] if words else [re.compile("")]
        known = [target for target in map(target_of, filters) if target]
        targets = known + (["conclaved", "torture"] if "torture" in words else []) if len(known) == len(filters) else []
        self.has_release = self.has_heavy_steps or (is_release and (not targets or "IntegrationTests" in targets))
        build = ["Tools/build", *(["release", "--tests"] if is_release else ["debug"]), *targets]
        self.build = Step("build, warnings are errors", build, limit_seconds=1600 if is_release else 800)
        self.build.is_live = True
        self.build.purpose = Purpose.BUILDING
        self.release = Step("release build", ["Tools/build", "release"], limit_seconds=800, after=[self.build])
        if is_release:
            # It only links the programs again, and every integration suite waits for it.
            self.release.name, self.release.lane = "the release's programs", Lane.WAITING
        self.release.is_live = True
        self.release.purpose = Purpose.BUILDING
        install = ["Tools/Testing/packages", *(["--all"] if words or self.has_heavy_steps else [])]
        self.packages = Step("packages", install, Lane.WAITING, purpose=Purpose.INSTALLING)
        prepare = ["Tools/Fixtures/hosts", "prepare"]
        self.system = Step("the hosts' system", prepare, Lane.WAITING, after=[self.packages])
        self.system.purpose = Purpose.INSTALLING

    @property
    def prepares_hosts(self) -> bool:
        return self.has_heavy_steps and os.getuid() == 0

    def first_steps(self) -> list[Step]:
        steps = [self.packages, self.build, *([self.release] if self.has_release else [])]
        if self.has_checks:
            lint = ["swift", "format", "lint", "--strict", "--recursive", "--configuration", ".swift-format"]
            steps.append(Step("format", [*lint, "Package.swift", "Sources", "Tests", "Tools"]))
            scripts = Step("scripts", ["Tools/scripts"], after=[self.packages])
            own_tests = [sys.executable, "-B", "-m", "unittest", "discover", "--start-directory", "Tests/Scripts"]
            steps += [scripts, Step("tests of the scripts", own_tests, Lane.WAITING, after=[scripts])]
        if self.prepares_hosts:
            # The package holds the site. It is rendered here, since the longest suites wait for the package.
            site = Step("the manual's site", ["Tools/site"], after=[self.packages], purpose=Purpose.BUILDING)
            steps += [self.system, site]
        return steps

    def steps_after_build(self) -> list[Step]:
        steps = self.test_steps() if self.patterns else []
        if self.prepares_hosts:
            # The longest suites wait for this one process, which would get a tenth of a core beside the others' daemons.
            pack = Step("the hosts' packages", [*URGENT, "Tools/Testing/pack"], Lane.WAITING)
            for step in steps:
                if rank(step.name, BOOTED) is not None:
                    step.after += [self.system, pack]
            steps.insert(0, self.on_release(pack))
        if "fuzzers" in self.words:
            fuzz = ["Tools/fuzz", "--debug"]
            build = Step("build for fuzzing", [*fuzz, "--list"], limit_seconds=800, purpose=Purpose.BUILDING)
            run = Step("fuzzers", [*fuzz, "all", "--runs", "2000", "--seconds", "1", "--jobs", "2"], after=[build])
            steps[:0] = [build, run]
        if "torture" in self.words and os.getuid() == 0:
            torture = Step("torture", [*self.isolation, f"{self.products}/torture", "--minutes", "2"], Lane.WAITING)
            steps.append(self.on_release(torture))
        elif "torture" in self.words:
            print("torture is skipped: its hosts and disks need root", file=sys.stderr)
        if self.has_checks:
            steps[:0] = [
                Step("arrows", [f"{self.products}/arrows"]),
                Step("expectations", [f"{self.products}/expectations"]),
                Step("protocol", [f"{self.products}/wire", "check"]),
            ]
        for step in steps:
            step.after.append(self.packages)
        return steps

    def on_release(self, step: Step) -> Step:
        """Lets a step use the programs that we ship, if this run builds them."""
        if self.has_release:
            step.command[:0] = ["env", f"CONCLAVE_BIN={RELEASE}"]
            step.after.append(self.release)
        return step

    def test_steps(self) -> list[Step]:
        """A process for each module; for each suite if tests were chosen, so that one module uses all cores."""
        listed = subprocess.check_output([*self.bundle, "--list-tests"], encoding="utf-8").splitlines()
        for pattern in self.patterns:
            if not any(map(pattern.search, listed)):
                raise UsageError(f"no test matches {pattern.pattern}; try a module, such as Tools/test Planning")
        return self.steps_for(listed)

    def steps_for(self, listed: list[str]) -> list[Step]:
        if self.words:
            efforts = {test: "" for test in listed if any(pattern.search(test) for pattern in self.patterns)}
        else:
            efforts = efforts_in(self.scope, listed)
        groups = defaultdict(list)
        for test in filter(efforts.__contains__, listed):
            suite = (ANY_SUITE if self.words else OWN_PROCESS).match(test)
            groups[suite[1] if suite else test.partition(".")[0], efforts[test]].append(test)
        steps = []
        for name, effort in sorted(groups, key=lambda key: (rank(key[0], LONGEST) is None, rank(key[0], LONGEST))):
            tests = groups[name, effort]
            shares = min(SIMULATION_SHARES if name == "SimulationTests" else 1, len(tests))
            for share in range(shares):
                step = self.test_step(name, tests[share::shares], listed)
                step.command[:0] = ["env", f"CONCLAVE_EFFORT={effort}"] if effort else []
                step.name += ", further seeds" if effort == "rest" else ""
                step.name += f" {share + 1}/{shares}" if shares > 1 else ""
                steps.append(self.on_release(step) if name.startswith("IntegrationTests") else step)
        return steps

    def test_step(self, name: str, tests: list[str], listed: list[str]) -> Step:
        step = Step(name, [*self.isolation, *self.bundle], tests=len(tests))
        prefix = name + ("/" if "." in name else ".")
        others = [test for test in listed if test.startswith(prefix) and test not in tests]
        # The shorter list is named: one argument holds at most 128 KiB.
        if len(tests) < len(others):
            step.command += ["--filter", any_of(tests)]
        else:
            step.command += ["--filter", "^" + re.escape(prefix), *(["--skip", any_of(others)] if others else [])]
        if rank(name.partition(".")[0], WAITING) is not None:
            step.lane = Lane.WAITING
        if not name.startswith(("IntegrationTests", "RunnersTests.EngineTests")):
            # One at a time, each test's time is its own. The cases of a lone test may use all cores.
            step.command += ["--no-parallel"] if len(tests) > 1 or step.lane is Lane.WAITING else []
            step.has_unit_tests = not name.startswith("SimulationTests")
        return step
