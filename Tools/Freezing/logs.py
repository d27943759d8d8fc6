"""Records the logs that a commit's own code writes, with digests of its store, for `ReplayTests`.

    logs.py prepare COMMIT CHECKOUT      makes a scratch checkout whose store prints each entry, and builds it
    logs.py record CHECKOUT FOLDER       runs its simulator's scenarios and its unit tests, and writes a recording of each
    logs.py convert CHECKOUT FILE        writes a recording of what one of its programs printed, from standard input

It works for every commit since 0.6.0. `Tests/ReplayTests/Replayer.swift` describes a recording.
"""

import contextlib
import lzma
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SIMULATOR = "Tools/Faults/simulate"
# The changes to a checkout: a file, one of its lines, and what replaces that line. A checkout has one of the first two
# files: up to 0.10.0, `apply` was in the module `Store`.
PATCHES = [
    (
        "Sources/Manager/Store/ReplicatedStore+Apply.swift",
        "        foldIntoStateHash(entry, applied)\n",
        (
            "        let hashBefore = stateHash\n"
            "        foldIntoStateHash(entry, applied)\n"
            '        print("recorded", entry.index.rawValue, hashBefore, stateHash, Hex.text(entry.encoded().array))\n'
        ),
    ),
    (
        "Sources/Manager/Applying/ReplicatedStore+Apply.swift",
        "        foldIntoStateHash(entry, applied, &tx)\n",
        (
            "        let hashBefore = tx.store.stateHash\n"
            "        foldIntoStateHash(entry, applied, &tx)\n"
            "        let hashAfter = tx.store.stateHash\n"
            '        print("recorded", entry.index.rawValue, hashBefore, hashAfter, Hex.text(entry.encoded().array))\n'
        ),
    ),
    (
        f"{SIMULATOR}/Main.swift",
        "    static func main() {\n",
        '    static func main() {\n        if CommandLine.arguments.contains("--digest") { return Digester.run() }\n',
    ),
]
PRINTED_ENTRY = re.compile(r"recorded (\d+) (\d+) (\d+) ([0-9a-f]+)$")
# Random bytes that would be most of a recording's size: the field numbers that lead there from an entry, and the length
# from which they become zeros. No store can open a value's ciphertext, and a config of that size only fills a disk.
FILLERS = [((6, 6), 0), ((5, 20, 3), 100_000)]

# The scenarios that have a store, by the option that chooses them. The others simulate consensus or an engine alone, or
# only choose among the stories.
SCENARIOS = {
    "absence": "",
    "cluster": "--seconds 20",
    "fault": "1",
    "grants": "--seconds 20",
    "greed": "--requests 20",
    "key-crash": "5",
    "lost-leader": "",
    "lost-messages": "",
    "lost-node": "",
    "members": "--seconds 2",
    "networks": "--seconds 20",
    "quiet": "--minutes 5",
    "refusals": "",
    "rollouts": "--seconds 30",
    "schedules": "--days 40",
    "sick-nodes": "",
    "signing-keys": "--seconds 30",
    "slow-disks": "",
    "stories": "",
    "team": "",
    "volumes": "",
    "years": "--episodes 3",
}
# Their stories reach rules that no scenario does.
UNIT_TESTS = ["Store", "SharedRules", "Applying", "Queries", "Admission", "Reporting", "Planning", "Rotating"]
UNIT_TESTS += ["ClientAPI", "Dispatching", "KeyManagement", "Membership"]


@dataclass(frozen=True)
class Bounds:
    """Where a log is cut, to keep the recordings small and their replay quick."""

    entries: int
    bytes: int
    # The store is saved after so many entries, and at the end of each log.
    digest_interval: int
    keeps_fillers: bool = False


SCENARIO_BOUNDS = Bounds(entries=1500, bytes=1_500_000, digest_interval=50)
# Longer tests repeat one step, or fill a limit.
UNIT_TEST_BOUNDS = Bounds(entries=60, bytes=20_000, digest_interval=10)
# A real cluster's log stays whole, so that it leads to the state in that cluster's files.
CLUSTER_BOUNDS = Bounds(entries=sys.maxsize, bytes=sys.maxsize, digest_interval=10, keeps_fillers=True)


@dataclass
class Step:
    """An applied entry. Tests copy their stores, so several entries may follow it."""

    index: int = 0
    # The size of the log up to here.
    bytes: int = 0
    # By the next entry, in hex.
    following: dict[str, "Step"] = field(default_factory=dict)


def read_varint(data: bytearray, offset: int) -> tuple[int, int]:
    """A number in protobuf's encoding, and the offset after it."""
    number = shift = 0
    while True:
        number |= (data[offset] & 0x7F) << shift
        shift += 7
        offset += 1
        if data[offset - 1] < 0x80:
            return number, offset


def find_field(data: bytearray, message: range, wanted: int) -> range:
    """Where a message has the content of a field of bytes. Empty if it has none, or is no message."""
    offset = message.start
    with contextlib.suppress(IndexError):
        while offset < message.stop:
            tag, offset = read_varint(data, offset)
            number, offset = read_varint(data, offset)
            if tag & 7 == 2:
                if tag >> 3 == wanted and offset + number <= message.stop:
                    return range(offset, offset + number)
                offset += number
            elif tag & 7 != 0:
                break
    return range(0)


def without_fillers(entry: str) -> str:
    data = bytearray.fromhex(entry)
    for path, shortest in FILLERS:
        place = range(len(data))
        for number in path:
            place = find_field(data, place, number)
        if len(place) >= shortest:
            data[place.start : place.stop] = bytes(len(place))
    return data.hex()


def collect(lines: Iterable[str], bounds: Bounds) -> Step:
    """Joins printed entries to a tree by their state hashes. An entry that several managers applied counts once."""
    root = Step()
    steps = {(0, "0"): root}
    for line in lines:
        found = PRINTED_ENTRY.search(line)
        if not found:
            continue
        index, hash_before, hash_after, entry = int(found[1]), found[2], found[3], found[4]
        previous = steps.get((index - 1, hash_before))
        if previous is None:
            continue
        size = previous.bytes + len(entry) // 2
        if index <= bounds.entries and size <= bounds.bytes:
            kept = entry if bounds.keeps_fillers else without_fillers(entry)
            steps[index, hash_after] = previous.following.setdefault(kept, Step(index, size))
    return root


def undigested_lines(root: Step, bounds: Bounds) -> Iterator[str]:
    """The tree as the input of `simulate --digest`: depth first, with a placeholder where the store is to be saved."""
    pending = sorted(root.following.items(), reverse=True)
    while pending:
        entry, step = pending.pop()
        is_saved = not step.following or step.index % bounds.digest_interval == 0
        yield f"{entry} ? ?\n" if is_saved else f"{entry} ?\n"
        pending += sorted(step.following.items(), reverse=True)


def write_recording(checkout: Path, root: Step, bounds: Bounds, path: Path) -> None:
    """Lets the checkout's store apply the entries again, from an empty store, and writes its lines."""
    if not root.following:
        sys.exit(f"freeze: no entry was applied for {path.name}")
    digester = [str(checkout / ".build/debug/simulate"), "--digest"]
    output = subprocess.check_output(digester, input="".join(undigested_lines(root, bounds)), text=True)
    lines = re.findall(r"^digested (.*\n)", output, re.MULTILINE)
    path.parent.mkdir(parents=True, exist_ok=True)
    with lzma.open(path, "xt", preset=9 | lzma.PRESET_EXTREME) as file:
        file.writelines(lines)
    print(f"{path.name}: {len(lines)} entries, {path.stat().st_size} bytes", file=sys.stderr)


def record_command(checkout: Path, command: list[str], bounds: Bounds, path: Path) -> None:
    """Records what a command of the checkout applies. The command must succeed."""
    environment = os.environ | {"CONCLAVE_EFFORT": "quick"}
    with subprocess.Popen(
        command, cwd=checkout, env=environment, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, errors="replace"
    ) as process:
        assert process.stdout
        root = collect(process.stdout, bounds)
    if process.returncode != 0:
        sys.exit(f"freeze: this failed in {checkout}: {' '.join(command)}")
    write_recording(checkout, root, bounds, path)


def prepare(commit: str, checkout: Path) -> None:
    subprocess.run(["git", "clone", "--quiet", "--no-checkout", ROOT, checkout], check=True)
    subprocess.run(["git", "-C", checkout, "checkout", "--quiet", "--detach", commit], check=True)
    patches = [patch for patch in PATCHES if (checkout / patch[0]).exists()]
    if len(patches) != len(PATCHES) - 1:
        sys.exit(f"freeze: the files to patch were not found at {commit}")
    for name, line, replacement in patches:
        text = (checkout / name).read_text()
        if text.count(line) != 1:
            sys.exit(f"freeze: {name} can't be patched at {commit}: it needs this line once: {line.strip()}")
        (checkout / name).write_text(text.replace(line, replacement))
    for name in ["Tests/ReplayTests/Replayer.swift", "Tools/Freezing/Digester.swift"]:
        shutil.copy(ROOT / name, checkout / SIMULATOR)
    manifest = checkout / "Package.swift"
    modules = '"Bytes", "Store", "Wire",'
    if (checkout / "Sources/Manager/Applying").exists():
        modules += ' "Applying",'
    manifest.write_text(manifest.read_text().replace(f'"{SIMULATOR}",', f'"{SIMULATOR}", {modules}'))
    # Earlier commits keep these tests in fewer folders.
    tests = [f"{name}Tests" for name in UNIT_TESTS if (checkout / f"Tests/{name}Tests").exists()]
    subprocess.run([checkout / "Tools/build", "debug", "simulate", "conclaved", *tests], check=True)


def record(checkout: Path, folder: Path) -> None:
    options = (checkout / SIMULATOR / "Main.swift").read_text()
    tests = [".build/debug/conclavePackageTests.xctest", "--testing-library", "swift-testing", "--no-parallel"]
    commands = {"unit-tests": (tests, UNIT_TEST_BOUNDS)}
    for name, arguments in SCENARIOS.items():
        if f'"--{name}"' in options:
            commands[name] = ([".build/debug/simulate", f"--{name}", *arguments.split()], SCENARIO_BOUNDS)
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        runs = [
            pool.submit(record_command, checkout, command, bounds, folder / f"{name}.xz")
            for name, (command, bounds) in commands.items()
            if not (folder / f"{name}.xz").exists()
        ]
    for run in runs:
        run.result()


def main(arguments: list[str]) -> None:
    match arguments:
        case ["prepare", commit, checkout]:
            prepare(commit, Path(checkout).resolve())
        case ["record", checkout, folder]:
            record(Path(checkout).resolve(), Path(folder))
        case ["convert", checkout, file]:
            write_recording(Path(checkout).resolve(), collect(sys.stdin, CLUSTER_BOUNDS), CLUSTER_BOUNDS, Path(file))
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main(sys.argv[1:])
