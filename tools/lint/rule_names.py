"""names: some folders must not know certain names, because a rule about them belongs elsewhere. Tests are exempt."""

import re

import floors
from tree import Fault, code_only, is_test_code, line_of

_IS_STREAM = re.compile(r"\bis_stream_?\b")


def _matches(tree, pattern, is_checked):
    for path in tree.select(".h", ".cc"):
        if not is_test_code(path) and is_checked(path):
            code = code_only(tree.files[path])
            yield from ((path, line_of(code, match.start()), match.group()) for match in re.finditer(pattern, code))


def check(tree):
    for folders, pattern, advice in floors.MUST_NOT_NAME:
        for path, line, name in _matches(tree, pattern, lambda path: floors.owner(path, folders)):
            yield Fault(path, line, "names", f"{name}: {advice}")
    uses = list(_matches(tree, _IS_STREAM, lambda path: not floors.owner(path, floors.STREAM_FOLDERS)))
    for path, line, _ in uses if len(uses) > floors.IS_STREAM_USES_MAX else ():
        message = f"{len(uses)} uses of is_stream, at most {floors.IS_STREAM_USES_MAX}: ask for the trait that you need"
        yield Fault(path, line, "names", message)
