"""unused: the product has no header and no function that only tests use.

The rule compares words, so it misses a function whose name also has another use. A name that ends with ForTest says
what it is.
"""

import collections
import re

import floors
from rule_includes import INCLUDE
from tree import Fault, code_only, is_test_code, line_of

_FUNCTION = re.compile(r"(?m)^ *(?!return\b)\w[\w:<>,*& ]*[ *&](\w+)\([^;{]*([;{])")


def _is_product(path):
    return not is_test_code(path) and not floors.owner(path, floors.TOOLS + ["tools"])


def _headers(tree, headers):
    """Programs that are built for users count as users: the load generator, and the examples."""
    includers = collections.defaultdict(list)
    for path in tree.select(".h", ".cc"):
        for included in INCLUDE.findall(tree.files[path]):
            if path != included.removesuffix(".h") + ".cc":
                includers[included].append(path)
    for header in headers:
        tests = [path for path in includers[header] if is_test_code(path) or floors.owner(path, ["chaos", "tests"])]
        if tests and tests == includers[header]:
            yield header, Fault(header, 1, "unused", "only tests include it: delete it, or move it to testing/")


def _functions(tree, headers):
    code = {path: code_only(tree.files[path]) for path in tree.select(".h", ".cc")}
    in_tests, elsewhere = collections.Counter(), collections.Counter()
    for path, text in code.items():
        (in_tests if is_test_code(path) or floors.owner(path, ["tests"]) else elsewhere).update(re.findall(r"\w+", text))
    for header in headers:
        source = code.get(header.removesuffix(".h") + ".cc", "")
        for match in _FUNCTION.finditer(code[header]):
            name, is_inline = match.group(1), match.group(2) == "{"
            if not in_tests[name] or elsewhere[name] > (1 if is_inline else 2) or name.endswith("ForTest"):
                continue
            if "override" not in match.group() and (is_inline or re.search(rf"(?m)^\S.*\b{name}\(", source)):
                line = line_of(code[header], match.start())
                yield f"{header}:{name}", Fault(header, line, "unused", f"only tests call {name}(): delete it")


def check(tree):
    headers = [path for path in tree.select(".h") if _is_product(path)]
    found = dict([*_headers(tree, headers), *_functions(tree, headers)])
    yield from (fault for key, fault in found.items() if key not in floors.ONLY_IN_TESTS)
    for key in floors.ONLY_IN_TESTS:
        if key not in found and (path := key.split(":")[0]) in tree.files:
            yield Fault(path, 1, "unused", f"remove {key} from ONLY_IN_TESTS")
