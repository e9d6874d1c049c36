"""interfaces: shared rules depend on no client protocol, and no interface calls another. Tests are exempt."""

import floors
from rule_includes import INCLUDE
from tree import Fault, is_test_code, line_of


def check(tree):
    for path in tree.select(".h", ".cc"):
        folder = floors.owner(path, floors.MUST_NOT_INCLUDE)
        if folder is None or is_test_code(path):
            continue
        forbidden, remedy = floors.MUST_NOT_INCLUDE[folder]
        text = tree.files[path]
        for match in INCLUDE.finditer(text):
            if floors.owner(match.group(1), forbidden) is not None:
                message = f'{folder}/ must not include "{match.group(1)}"; {remedy}'
                yield Fault(path, line_of(text, match.start()), "interfaces", message)
