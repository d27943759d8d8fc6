"""Which tests a quick run leaves unfinished, and with which effort (Tests/TestSupport/Effort.swift) they are finished."""

import re
from pathlib import Path

# The formatter puts a test's closing brace at the indentation of its attribute.
TEST = re.compile(r"(?ms)^( *)@Test\b(?P<traits>.*?)\bfunc `?(?P<name>[^\n`]+?)`?\((?P<body>.*?)^\1\}$")
USE = re.compile(r"\bEffort\.(?:seeds|cases|current)\b")
ONE_SEED = re.compile(r"Effort\.seeds\((?:\[\d+\]|(?:\w+\()?(\d+)\)?\.\.\.\1\b)")


def effort_of(traits: str, body: str) -> str | None:
    """`rest` if the seeds are only the test's arguments; `full` for any other use; `None` if a quick run does it all."""
    uses = USE.findall(traits + body)
    if not uses:
        return None
    # Seeds that are paired with another list would meet other partners without the first one.
    if uses != ["Effort.seeds"] or USE.search(body) or "zip(" in traits:
        return "full"
    return None if ONE_SEED.search(traits) else "rest"


def unfinished_tests(folder: Path) -> dict[str, str]:
    """The effort by test name for one test target. The name is empty if a helper's use may concern any of its tests."""
    efforts: dict[str, str] = {}
    for path in sorted(folder.rglob("*.swift")):
        text = path.read_text(encoding="utf-8")
        if not USE.search(text):
            continue
        tests = list(TEST.finditer(text))
        has_helper = USE.search(TEST.sub("", text)) is not None
        if has_helper and not tests:
            efforts[""] = "full"
        for test in tests:
            effort = "full" if has_helper else effort_of(test["traits"], test["body"])
            if effort and efforts.get(test["name"]) != "full":
                efforts[test["name"]] = effort
    return efforts
