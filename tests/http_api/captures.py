"""Compares answers with those that RabbitMQ gave during an alarm, without a node, and to bodies above the limit.

The captures of a single healthy node are compared in management/captures_test.cc.
"""

import json
import pathlib
import unittest

_FOLDER = pathlib.Path(__file__).resolve().parents[3] / "shared" / "data" / "management"
# The names in the captures, and the names in the test.
_NAMES = {"rabbit@node1": "warren@a", "rabbit@node2": "warren@c", "rabbit@node3": "warren@b", "/orders": "/%2F"}


def read(name):
    """Returns the captures in a file, with the test's names in their paths. Skips the test if the file is missing."""
    if not (_FOLDER / name).exists():
        raise unittest.SkipTest(f"there is no {_FOLDER / name}")
    captures = json.loads((_FOLDER / name).read_text())["captures"]
    for capture in captures:
        capture["path"] = capture["request"]["path"].removeprefix("/api")
        for theirs, ours in _NAMES.items():
            capture["path"] = capture["path"].replace(theirs, ours)
    return captures


def differences(theirs, ours, path=""):
    """Returns the fields that `ours` lacks, or that have another type. The first element of their list must match one
    of ours, because the rows of a list can be of several kinds."""
    if theirs is None or ours is None:
        return []
    if _kind(theirs) != _kind(ours):
        return [f"{path} is a {_kind(theirs)}, ours a {_kind(ours)}"]
    if isinstance(theirs, dict):
        found = []
        for name, value in theirs.items():
            our_name = _NAMES.get(name, name)
            found += differences(value, ours[our_name], f"{path}.{name}") if our_name in ours else [f"{path}.{name}"]
        return found
    if isinstance(theirs, list) and theirs:
        return min((differences(theirs[0], each, f"{path}[]") for each in ours), key=len, default=[f"{path}[]"])
    return []


def _kind(value):
    return "number" if type(value) in (int, float) else type(value).__name__
