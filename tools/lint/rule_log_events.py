"""log_events: docs/log-events.md lists exactly the events that the code logs.

An event's name is a string literal with a dot, such as "queue.members_changed". The rule finds it in
calls of a logger, in base::LogName values, and in calls of functions with a parameter `LogName event`.
"""

import re

from tree import Fault, line_of

_PAGE = "docs/log-events.md"
# Folders with code of programs that operators run.
_FOLDERS = ("auth/", "base/", "broker/", "cluster/", "federation/", "links/", "management/", "net/", "operations/",
            "replication/", "server/", "shovel/")  # fmt: skip
_NAME = r'"([a-z][a-z0-9_]*(?:\.[a-z0-9_]+)+)"'
_LEVELS = {"Debug", "Info", "Warning", "Error"}  # Methods of base::Logger.
_COMMENT = re.compile(r"//[^\n]*")
_TAKES_EVENT = re.compile(r"\b(\w+)\([^;{}()]*\bLogName event\b")
_RETURNS_EVENT = re.compile(r"\bLogName \w+\([^;{}]*\) \{.*?\n\}", re.DOTALL)
_RETURNED = re.compile(r"\breturn " + _NAME)
_ROW = re.compile(r"^\| `([a-z0-9_.]+)`", re.MULTILINE)


def _sources(tree):
    for path in tree.select(".h", ".cc"):
        if path.startswith(_FOLDERS) and not path.endswith("_test.cc") and "/testing/" not in path:
            # Without comments, because they may contain examples. Line numbers do not change.
            yield path, _COMMENT.sub("", tree.files[path])


def _logged(tree):
    """Returns {event: (file, line) of its first occurrence}."""
    sources = dict(_sources(tree))
    callers = {"LogName"}
    for code in sources.values():
        if "LogName event" in code:
            callers.update(_TAKES_EVENT.findall(code))
    names = "|".join(sorted(callers - _LEVELS))
    called = re.compile(rf"(?:\.(?:{'|'.join(sorted(_LEVELS))})|\b(?:{names}))\([^;\"]*?" + _NAME)
    assigned = re.compile(r"\b(?:event|LogName \w+) = " + _NAME)
    events = {}
    for path, code in sources.items():
        if "Log" not in code and "event" not in code and "log" not in code:
            continue
        matches = [*called.finditer(code), *assigned.finditer(code)]
        for match in matches:
            events.setdefault(match.group(1), (path, line_of(code, match.start(1))))
        for function in _RETURNS_EVENT.finditer(code):
            for name in _RETURNED.findall(function.group()):
                events.setdefault(name, (path, line_of(code, function.start())))
    return events


def check(tree):
    events = _logged(tree)
    if _PAGE not in tree.files:
        if events:
            yield Fault(_PAGE, 1, "log_events", "the page is missing")
        return
    page = tree.files[_PAGE]
    rows = {match.group(1): line_of(page, match.start()) for match in _ROW.finditer(page)}
    for name in sorted(events.keys() - rows.keys()):
        path, line = events[name]
        yield Fault(path, line, "log_events", f"{_PAGE} does not list the event {name}")
    for name in sorted(rows.keys() - events.keys()):
        yield Fault(_PAGE, rows[name], "log_events", f"no code logs the event {name}")
