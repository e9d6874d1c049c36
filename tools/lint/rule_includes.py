"""includes: a file includes only headers of its own and lower layers, by their path from the root."""

import re

import floors
from tree import Fault, is_test_code, line_of

INCLUDE = re.compile(r'^[ \t]*#[ \t]*include[ \t]+"([^"]+)"', re.MULTILINE)
_LIBRARIES = ("absl/", "gtest/", "gmock/", "fmt/", "spdlog/", "CLI/", "rocksdb/", "boost/")


def _allowed(path, included):
    own = floors.owner(path, floors.MAY_INCLUDE)
    target = floors.owner(included, floors.MAY_INCLUDE)
    if target == own or target in floors.MAY_INCLUDE[own]:
        return True
    if is_test_code(path) and floors.owner(included, [floors.TEST_CLIENTS]) is not None:
        return True
    of_test = path.endswith(("_test.cc", "_fuzz.cc"))
    return of_test and floors.owner(included, [floors.TEST_SUPPORT]) is not None


def check(tree):
    for path in tree.select(".h", ".cc"):
        own = floors.owner(path, floors.MAY_INCLUDE)
        if own is None:
            message = "this folder belongs to no layer; add it to tools/lint/floors.py"
            yield Fault(path, 1, "includes", message)
            continue
        text = tree.files[path]
        for match in INCLUDE.finditer(text):
            included = match.group(1)
            line = line_of(text, match.start())
            if included.startswith(_LIBRARIES):
                continue
            if floors.owner(included, floors.MAY_INCLUDE) is None:
                message = f'"{included}" is neither a path from the root nor a known library'
                yield Fault(path, line, "includes", message)
            elif not _allowed(path, included):
                below = ", ".join(floors.MAY_INCLUDE[own]) or "nothing"
                message = f'{own}/ must not include "{included}"; it may include: {below}'
                yield Fault(path, line, "includes", message)
