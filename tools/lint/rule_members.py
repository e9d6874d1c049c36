"""members: a class with many data members has several concepts in it. Cut it by its state.

Plain structs are records, such as a configuration or the row of a list, and may have any number of fields. A struct
with the name of a class (`struct Session::Impl`), or with private members, counts as a class.
"""

import re

import floors
from tree import Fault, code_only, is_test_code, line_of

MEMBERS_MAX = 30

_HEAD = re.compile(r"(?<!enum )\b(class|struct)\s+(?:alignas\(\w+\)\s+)?([\w:]+)(?:\s+final)?\s*(?::[^{;()]*)?\{")
_ACCESS = re.compile(r"\b(?:public|protected|private)\s*:(?!:)")
_ANNOTATION = re.compile(r"\b(?:ABSL_\w+|alignas|decltype)\s*\([^()]*\)")
_NO_MEMBER = re.compile(r"\s*(?:using|friend|static|typedef|template)\b"
                        r"|\s*(?:enum class|enum|class|struct)\s+\w+\s*(?::[^{]*)?(?:\{\})?\s*$")


def _body(code, start):
    """Returns the text from `start` to the brace that closes the class, without the content of inner braces."""
    depth, kept = 0, []
    for match in re.finditer(r"[{}]|[^{}]+", code[start:]):
        token = match.group()
        depth -= token == "}"
        if depth < 0:
            break
        if depth == 0:
            kept.append(token)
        depth += token == "{"
    return "".join(kept)


def _without_template_arguments(text):
    while (shorter := re.sub(r"<[^<>;]*>", "", text)) != text:
        text = shorter
    return text


def count_members(body):
    text = _without_template_arguments(_ANNOTATION.sub("", _ACCESS.sub(";", body)))
    text = re.sub(r"(\)[\w\s&]*\{\})", r"\1;", text)  # A function's body ends its declaration.
    count = 0
    for declaration in text.split(";"):
        before_value = declaration.split("=")[0].replace("{}", "")
        is_function = "(" in before_value or "operator" in before_value
        if len(before_value.split()) >= 2 and not is_function and not _NO_MEMBER.match(declaration):
            count += 1 + before_value.count(",")
    return count


def classes(tree):
    """Yields (path, line, name, number of data members) for the classes of the product."""
    for path in tree.select(".h", ".cc"):
        if is_test_code(path) or floors.owner(path, floors.TOOLS):
            continue
        code = code_only(tree.files[path])
        for head in _HEAD.finditer(code):
            body = _body(code, head.end())
            if head.group(1) == "class" or "::" in head.group(2) or _ACCESS.search(body):
                yield path, line_of(code, head.start()), head.group(2), count_members(body)


def check(tree):
    for path, line, name, count in classes(tree):
        is_excepted = floors.LARGE_CLASSES.get(name) == path
        if count > MEMBERS_MAX and not is_excepted:
            message = f"{name} has {count} data members, at most {MEMBERS_MAX}: give a part of its state its own type"
            yield Fault(path, line, "members", message)
        elif count <= MEMBERS_MAX and is_excepted:
            yield Fault(path, line, "members", f"{name} has only {count} data members: remove it from LARGE_CLASSES")
