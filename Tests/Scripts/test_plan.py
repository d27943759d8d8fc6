"""The parts of Tools/test: together they run every test with every seed, and no step twice."""

import importlib
import os
import re
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "Tools/Testing"))
plan, report, steps = map(importlib.import_module, ["plan", "report", "steps"])

SOURCE = """
struct S {
    @Test func `plain`() {
        #expect(true)
    }

    @Test(arguments: Effort.seeds(1...12))
    func `many seeds (twelve)`(seed: Int) {
    }

    @Test(arguments: Effort.seeds(UInt64(2)...2))
    func `one seed`(seed: Int) {
    }

    @Test(arguments: Array(zip(Effort.seeds([0, 1]), [1, 3])))
    func `paired`(seed: Int, managers: Int) {
    }
}

@Test(arguments: Effort.seeds([0, 3]))
func sampled(seed: Int) {
    for step in Effort.cases(1...100) {}
}
"""
UNIT = ["S/`plain`()", "S/`many seeds (twelve)`(seed:)", "S/`one seed`(seed:)", "S/`paired`(seed:managers:)"]
LISTED = [f"StoreTests.{test}" for test in [*UNIT, "sampled(seed:)"]]
LISTED += [f"IntegrationTests.{suite}Tests/`a`()" for suite in ["Problems", "Article", "SickNode", "Package"]]
LISTED += [f"IntegrationTests.StacksTests/`{plan.HEAVY_TESTS[0]}`(_:)", "FuzzTests.CaseTests/`a`()"]


class Parts(unittest.TestCase):
    def setUp(self):
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.folder = root / "Tests/StoreTests"
        self.folder.mkdir(parents=True)
        (self.folder / "S.swift").write_text(SOURCE)
        self.addCleanup(os.chdir, Path.cwd())
        os.chdir(root)
        self.enterContext(mock.patch.object(plan, "isolation", list))
        self.enterContext(mock.patch.object(plan.os, "getuid", lambda: 0))
        self.enterContext(mock.patch.object(plan.subprocess, "check_output", return_value="\n".join(LISTED)))

    def names(self, scope, *words):
        made = plan.Plan(list(words), scope)
        return {step.name for step in made.first_steps() + made.steps_after_build()}

    def test_every_exit_test_has_a_process_of_its_own(self):
        files = [file for file in ROOT.glob("Tests/*Tests/**/*.swift") if "processExitsWith" in file.read_text()]
        self.assertTrue(files)
        for file in files:
            module = file.relative_to(ROOT).parts[1]
            self.assertTrue(plan.OWN_PROCESS.match(f"{module}.{file.stem}/"), file)

    def test_the_later_parts_finish_what_the_first_began(self):
        parts = [plan.efforts_in(scope, LISTED) for scope in [plan.Scope.PLAIN, plan.Scope.REST, plan.Scope.SEEDS]]
        once, heavy = ("quick", None, None), (None, "full", None)
        expected = [once, ("quick", None, "rest"), once, ("quick", None, "full"), ("quick", None, "full")]
        expected += [once, once, heavy, heavy, (None, "quick", None), ("full", None, None)]
        self.assertEqual([tuple(part.get(test) for part in parts) for test in LISTED], expected)

    def test_the_parts_have_the_steps_of_the_whole(self):
        scopes = [plan.Scope.PLAIN, plan.Scope.REST, plan.Scope.SEEDS, plan.Scope.ALL]
        first, second, third, whole = map(self.names, scopes)
        self.assertEqual(first | second | third, whole | {"StoreTests, further seeds"})
        self.assertEqual(first & (second | third), {"packages", "build, warnings are errors", "StoreTests"})
        self.assertLessEqual({"the hosts' system", "the hosts' packages"}, second)
        self.assertEqual(first - self.names(plan.Scope.QUICK), {"IntegrationTests.ArticleTests"})

    def test_the_second_part_runs_the_release_programs(self):
        made = plan.Plan([], plan.Scope.REST)
        self.assertIn(made.release, made.first_steps())
        for step in made.steps_after_build():
            self.assertIn(f"CONCLAVE_BIN={plan.RELEASE}", step.command, step.name)
            self.assertIn(made.release, step.after, step.name)

    def test_ci_has_the_tests_and_the_steps_of_the_first_two_parts(self):
        scopes = [plan.Scope.PLAIN, plan.Scope.REST, plan.Scope.CI]
        first, second, both = (plan.efforts_in(scope, LISTED) for scope in scopes)
        self.assertEqual((both, len(both)), (first | second, len(LISTED)))
        first, second, both = map(self.names, scopes)
        self.assertEqual((first | second) ^ both, {"release build", "the release's programs"})

    def test_ci_uses_no_debug_build(self):
        made = plan.Plan([], plan.Scope.CI)
        self.assertEqual(made.build.command, ["Tools/build", "release", "--tests"])
        for step in made.first_steps() + made.steps_after_build():
            self.assertNotIn("debug", " ".join(step.command).replace(str(ROOT), ""), step.name)
            self.assertEqual(made.release in step.after, f"CONCLAVE_BIN={plan.RELEASE}" in step.command, step.name)
            self.assertTrue(made.release in step.after or not step.name.startswith("Integration"), step.name)

    def test_a_module_on_the_release_builds_the_programs_only_if_it_runs_them(self):
        for word, needs_programs in [("Store", False), ("IntegrationTests.SickNodeTests", True), ("Sick.*", True)]:
            made = plan.Plan([word], plan.Scope.PLAIN, is_release=True)
            self.assertEqual(made.release in made.first_steps(), needs_programs, word)

    def test_the_fuzzers_and_the_torture_test_run_only_on_request(self):
        for name in ["fuzzers", "torture"]:
            self.assertNotIn(name, self.names(plan.Scope.ALL))
            self.assertIn(name, self.names(plan.Scope.PLAIN, name))

    def test_a_slow_seeded_test_is_finished_by_the_further_seeds(self):
        self.enterContext(mock.patch.object(plan, "HEAVY_TESTS", ["sampled"]))
        parts = [plan.efforts_in(scope, LISTED) for scope in [plan.Scope.PLAIN, plan.Scope.REST, plan.Scope.SEEDS]]
        self.assertEqual([part.get("StoreTests.sampled(seed:)") for part in parts], [None, "quick", "full"])

    def test_a_test_that_takes_minutes_runs_only_with_the_further_seeds(self):
        self.enterContext(mock.patch.object(plan, "SOAK_TESTS", ["plain"]))
        parts = [plan.efforts_in(scope, LISTED) for scope in [plan.Scope.PLAIN, plan.Scope.REST, plan.Scope.SEEDS]]
        self.assertEqual([part.get(LISTED[0]) for part in parts], [None, None, "full"])

    def test_a_chosen_test_keeps_the_effort_of_the_environment(self):
        made = plan.Plan(["SickNode"], plan.Scope.PLAIN)
        [step] = made.test_steps()
        self.assertEqual(step.command[: len(made.bundle)], made.bundle)

    def test_further_seeds_run_only_their_own_tests(self):
        made = plan.Plan([], plan.Scope.SEEDS)
        [step] = [step for step in made.test_steps() if "further" in step.name]
        selection = ["--filter", f"^(?:\\Q{LISTED[1]}\\E)"]
        self.assertEqual(step.command, ["env", "CONCLAVE_EFFORT=rest", *made.bundle, *selection])

    def test_a_helper_that_uses_seeds_repeats_its_whole_module(self):
        (self.folder / "Helper.swift").write_text("let all = Effort.seeds(1...3)\n")
        efforts = plan.remaining_efforts(LISTED)
        self.assertEqual({efforts.get(test) for test in LISTED[:5]}, {"full"})

    def test_a_seeded_test_that_the_build_lacks_is_an_error(self):
        self.assertRaises(plan.UsageError, plan.remaining_efforts, LISTED[2:])


class Repository(unittest.TestCase):
    def test_each_listed_suite_and_test_is_found_in_the_source(self):
        source = "".join(path.read_text() for path in ROOT.glob("Tests/*Tests/*.swift"))
        for name in [f" {suite}Tests " for suite in plan.MAIN_JOB + plan.HEAVY] + plan.HEAVY_TESTS + plan.SOAK_TESTS:
            self.assertTrue(name in source, name)

    def test_no_test_needs_the_internal_names_of_a_module_whose_release_lacks_them(self):
        [listed] = re.findall(r"let closedToTests: Set = \[(.*?)\]", (ROOT / "Package.swift").read_text(), re.DOTALL)
        source = "".join(path.read_text() for path in ROOT.glob("Tests/**/*.swift"))
        opened = set(re.findall(r"@testable import (\w+)", source))
        self.assertEqual(opened & set(re.findall(r"\w+", listed)), set())

    def test_the_suites_that_get_a_process_of_their_own_are_those_that_swift_test_skips(self):
        suite = re.compile(r"(?ms)^(@Suite(?:\(.*?\))?\s)?(?:struct|final class) (\w+Tests)\b")
        marked = {}
        for path in ROOT.glob("Tests/*Tests/**/*.swift"):
            module = path.relative_to(ROOT).parts[1]
            for attribute, name in suite.findall(path.read_text()):
                marked[f"{module}.{name}/"] = ".ownProcess" in attribute
        self.assertTrue(marked["IntegrationTests.CrashTests/"])
        wrong = [name for name, is_marked in marked.items() if is_marked != bool(plan.OWN_PROCESS.match(name))]
        self.assertEqual(wrong, [])


class Summary(unittest.TestCase):
    def test_building_and_testing_are_added_up_apart(self):
        purposes = [steps.Purpose.BUILDING, steps.Purpose.TESTING, steps.Purpose.TESTING]
        ended = [steps.Step("step", [], purpose=purpose, cpu_seconds=3) for purpose in purposes]
        self.assertEqual(report.cpu_by_purpose(ended), "CPU: 0 s installing, 3 s building, 6 s testing")
