"""The recorder of Tools/freeze still fits the source, and joins printed entries to logs."""

import importlib
import random
import re
import sys
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "Tools/Freezing"))
logs = importlib.import_module("logs")

WIDE = logs.Bounds(entries=100, bytes=1000, digest_interval=100)


def lines(printed, bounds=WIDE):
    return [line.strip() for line in logs.undigested_lines(logs.collect(printed, bounds), bounds)]


class Source(unittest.TestCase):
    def test_each_patch_finds_its_line_once(self):
        patches = [patch for patch in logs.PATCHES if (ROOT / patch[0]).exists()]
        self.assertEqual(patches, logs.PATCHES[1:])
        for name, line, _ in patches:
            self.assertEqual((ROOT / name).read_text().count(line), 1, name)

    def test_every_scenario_with_a_store_is_recorded(self):
        source = (ROOT / logs.SIMULATOR / "Main.swift").read_text()
        options = set(re.findall(r'^        case "--([\w-]+)":', source, re.MULTILINE))
        self.assertEqual(options - {"containers", "pairs", "story", "login-pairs"}, set(logs.SCENARIOS))


class Collecting(unittest.TestCase):
    def test_an_entry_that_several_managers_apply_counts_once(self):
        printed = ["recorded 1 0 7 0801", "other output", "recorded 2 7 8 0802", "recorded 1 0 7 0801"]
        self.assertEqual(lines(printed), ["0801 ?", "0802 ? ?"])

    def test_copies_of_a_store_become_branches_that_each_end_with_a_digest(self):
        printed = ["recorded 1 0 7 0801", "recorded 2 7 8 0802", "recorded 2 7 9 0803", "recorded 3 8 5 0804"]
        self.assertEqual(lines(printed), ["0801 ?", "0802 ?", "0804 ? ?", "0803 ? ?"])

    def test_an_entry_without_a_recorded_predecessor_is_left_out(self):
        self.assertEqual(lines(["recorded 1 0 7 0801", "recorded 2 6 8 0802"]), ["0801 ? ?"])

    def test_a_log_is_cut_at_either_bound(self):
        printed = [f"recorded {index} {index - 1} {index} 080{index}" for index in range(1, 5)]
        self.assertEqual(lines(printed, logs.Bounds(3, 1000, 2)), ["0801 ?", "0802 ? ?", "0803 ? ?"])
        self.assertEqual(lines(printed, logs.Bounds(100, 4, 100)), ["0801 ?", "0802 ? ?"])

    def test_only_the_ciphertext_of_an_envelope_becomes_zeros(self):
        body, envelope = "2a03320199", "320a08012a01aa3203"
        self.assertEqual(logs.without_fillers(body + envelope + "bbccdd"), body + envelope + "000000")

    def test_any_other_bytes_keep_their_length_and_only_gain_zeros(self):
        generator = random.Random(1)
        for _ in range(5000):
            entry = bytes(generator.choices([0, 1, 2, 4, 8, 0x32, 0x32, 0x80, 0xFF], k=generator.randrange(12)))
            changed = bytes.fromhex(logs.without_fillers(entry.hex()))
            self.assertTrue(all(new in (old, 0) for old, new in zip(entry, changed, strict=True)), entry.hex())


if __name__ == "__main__":
    unittest.main()
