#!/usr/bin/env python3
"""Prints `N passed, N failed` for a JUnit report of ctest. Called by ./dev test.

For ctest, a program is one test. This counts the tests in it, if its output has the totals of GoogleTest or of
tests/harness. A program that fails without naming a failed test counts as one failure.
The failures are repeated before the totals, because long logs are read from their end.
"""

import re
import sys
from xml.etree import ElementTree

LINES_OF_A_FAILURE = 18


def reported(output, word):
    """Returns the program's own last count of passed, failed or skipped tests."""
    found = re.findall(rf"^\[ +{word.upper()} +\] (\d+) tests?\b|^(?=\d+ passed, \d+ failed).*?(\d+) {word}", output, re.M)
    return int("".join(found[-1])) if found else 0


def print_failure(name, output):
    """Prints the names of the program's failed tests, and the beginning of its first failure."""
    first = re.search(r"^======== FAILED |^.*: Failure$", output, re.M)
    lines = output[first.start() if first else 0:].splitlines()
    lines = lines[:LINES_OF_A_FAILURE] if first else lines[-LINES_OF_A_FAILURE:]
    names = re.findall(r"^(?:FAILED +[\d.]+ s +|\[  FAILED  \] )(\w+[./]\S+)", output, re.M)
    print(f"--- {name} has failed: {' '.join(dict.fromkeys(names))}".rstrip(": "), *lines, sep="\n")


def main(report):
    passed = failed = skipped = 0
    for program in ElementTree.parse(report).iter("testcase"):
        output, skip = program.findtext("system-out", ""), program.find("skipped")
        if skip is not None and skip.get("message", "").startswith("SKIP_"):
            skipped += max(reported(output, "skipped"), 1)
            continue
        counts = [reported(output, word) for word in ("passed", "failed", "skipped")]
        has_passed = program.get("status") == "run"
        passed += counts[0] if any(counts) else int(has_passed)
        failed += 0 if has_passed else max(counts[1], 1)
        skipped += counts[2]
        if not has_passed:
            print_failure(program.get("name"), output)
    if skipped:
        print(f"{skipped} skipped; the reasons are in {report}")
    print(f"{passed} passed, {failed} failed")


if __name__ == "__main__":
    main(sys.argv[1])
