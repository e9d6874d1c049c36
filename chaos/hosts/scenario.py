"""Reads scenario files: TOML with a cluster, loads, faults, their schedule and expectations.

`docs/chaos.md` describes the format. All mistakes of a file are reported at once, each with its line.
"""

import collections
import copy
import dataclasses
import pathlib
import re
import tomllib
import types

from chaos.hosts import plugins
from chaos.hosts.options import Choice, Count, Duration, Flag, Option, Text, Texts, near

FOLDER = pathlib.Path(__file__).resolve().parent / "scenarios"

_CLUSTER = {
    "nodes": Count(3, "number of nodes that are started", at_least=1),
    "clusters": Count(1, "number of separate clusters that the nodes form; the load 'links' needs two", at_least=1),
    "rabbitmq": Choice("none", "with two clusters: the one that runs RabbitMQ", {
        "none": "both run Warren", "first": "the source of links", "second": "their destination"}),
    "tls": Flag(False, "the nodes of Warren use TLS between each other"),
    "settings": Text("", "lines of the nodes' configuration file"),
    "addresses": Texts([], "a running cluster: amqp://user:password@host:port of each node"),
}
_SCHEDULE = {
    "lasts": Duration(60, "time in which faults are injected"),
    "weight": Duration(0, "used instead of `lasts` when --within divides its time between scenarios"),
    "calm": Duration(3, "time without a fault between two faults, after all nodes serve again"),
    "order": Choice("in turn", "how the next fault is chosen",
                    {"in turn": "as they stand in the file", "random": "by the seed",
                     "once": "as they stand in the file; the run ends after the last one, whatever `lasts` is"}),
    "start-within": Duration(60, "time in which the cluster must form"),
    "heal-within": Duration(60, "time after a fault in which all nodes must serve again"),
    "drain-within": Duration(60, "time at the end in which all messages must be received"),
    "message-bytes": Count(100, "size of the messages of all loads", at_least=1),
}
# Options of every fault.
_ALL_FAULTS = {
    "together": Flag(False, "injected together with the fault before it in the file"),
    "after": Duration(0, "how much later than that one"),
}
# Options of the faults that set IS_CONDITION. Their `inject` yields once.
_CONDITIONS = {
    "throughout": Flag(False, "begins before the nodes start, and lasts until all other faults have ended"),
}
_PATH = r"(cluster|schedule|expect|load|fault)(\.[1-9]\d*)?\.[a-z-]+"  # In the `set` of a variant.
_TOP = ("title", "about", "cluster", "schedule", "commands", "load", "fault", "expect", "must-fail", "variant")


class Invalid(Exception):
    """The file is no valid scenario. The text lists all mistakes."""


@dataclasses.dataclass
class Part:
    """A fault or a load of the scenario."""

    kind: str
    module: types.ModuleType
    options: types.SimpleNamespace


@dataclasses.dataclass
class Scenario:
    name: str
    title: str
    about: str
    cluster: types.SimpleNamespace
    schedule: types.SimpleNamespace
    commands: dict  # Name -> shell command, for clusters that are not started by this program.
    loads: list
    faults: list
    expect: dict  # Name of a check -> bound; None if the figure is only reported.
    must_fail: list  # Checks whose bounds must not hold: the scenario shows that they find something.

    @property
    def weight(self):
        return self.schedule.weight or self.schedule.lasts

    @property
    def conditions(self):
        """Returns the faults that last throughout the run."""
        return [fault for fault in self.faults if getattr(fault.options, "throughout", False)]

    @property
    def settings(self):
        """Returns the settings of the nodes as {key: value}."""
        pairs = (line.split("=", 1) for line in self.cluster.settings.splitlines() if "=" in line)
        return {key.strip(): value.strip() for key, value in pairs}


class _Lines:
    """Line numbers of tables and keys, which tomllib does not tell."""

    def __init__(self, text):
        self._at = {}
        table, counts = ("", 0), collections.Counter()
        for number, line in enumerate(text.splitlines(), 1):
            if header := re.match(r"\s*\[\[?\s*([\w.-]+)\s*\]", line):
                table = (header[1], counts[header[1]])
                counts[header[1]] += 1
                self._at[(*table, "")] = number
            elif key := re.match(r"\s*[\"']?([\w.-]+)[\"']?\s*=", line):
                self._at.setdefault((*table, key[1]), number)

    def of(self, table="", index=0, key=""):
        return self._at.get((table, index, key)) or self._at.get((table, index, "")) or 1


class _Reader:
    """Converts one parsed file, and collects its mistakes."""

    def __init__(self, path, text):
        self._path, self._lines, self._mistakes = path, _Lines(text), set()

    def wrong(self, message, *where):
        self._mistakes.add((self._lines.of(*where), message))

    def check(self):
        if self._mistakes:
            raise Invalid("\n".join(f"{self._path}:{line}: {text}" for line, text in sorted(self._mistakes)))

    def options(self, known, given, what, table, index=0):
        """Returns the values of all known options as a namespace; "-" in names becomes "_"."""
        values = {name: option.default for name, option in known.items()}
        if not isinstance(given, dict):
            self.wrong(f"'{table}' is not a table; write [{table}]", "", 0, table)
            given = {}
        for name, value in given.items():
            if name not in known:
                self.wrong(f"{what} has no option '{name}'{near(name, list(known))}", table, index, name)
                continue
            try:
                values[name] = known[name].read(value)
            except ValueError as mistake:
                self.wrong(f"{name}: {mistake}", table, index, name)
        return types.SimpleNamespace(**{name.replace("-", "_"): value for name, value in values.items()})

    def parts(self, table, folder, given):
        """Returns the loads or faults of a file."""
        if not isinstance(given, list):
            self.wrong(f"write [[{table}]] with two brackets, since there may be several", table)
            return []
        found, known = [], plugins.find(folder)
        for index, fields in enumerate(given):
            kind = fields.get("kind")
            if kind not in known:
                what = f"there is no {table} '{kind}'" if kind else f"this {table} has no 'kind'"
                self.wrong(f"{what}{near(kind, list(known))}", table, index, "kind")
                continue
            rest = {name: value for name, value in fields.items() if name != "kind"}
            options = options_of_fault(known[kind]) if table == "fault" else known[kind].OPTIONS
            options = self.options(options, rest, f"the {table} '{kind}'", table, index)
            found.append(Part(kind, known[kind], options))
        return found

    def expectations(self, given):
        checks = plugins.find("checks")
        bounds = {name: check.BOUND.default for name, check in checks.items()}
        for name, value in given.items():
            if name not in checks:
                self.wrong(f"there is no check '{name}'{near(name, list(checks))}", "expect", 0, name)
            elif value == "any":
                bounds[name] = None
            else:
                try:
                    bounds[name] = checks[name].BOUND.read(value)
                except ValueError as mistake:
                    self.wrong(f"{name}: {mistake}, or \"any\"", "expect", 0, name)
        return bounds

    def scenario(self, name, data):
        for key in data.keys() - set(_TOP):
            where = (key,) if isinstance(data[key], (dict, list)) else ("", 0, key)
            self.wrong(f"'{key}' is not part of a scenario{near(key, _TOP)}", *where)
        made = Scenario(
            name=name, title=data.get("title", name), about=data.get("about", "").strip(),
            cluster=self.options(_CLUSTER, data.get("cluster", {}), "a cluster", "cluster"),
            schedule=self.options(_SCHEDULE, data.get("schedule", {}), "a schedule", "schedule"),
            commands=data.get("commands", {}),
            loads=self.parts("load", "loads", data.get("load", [{"kind": "work"}])),
            faults=self.parts("fault", "faults", data.get("fault", [])),
            expect=self.expectations(data.get("expect", {})), must_fail=data.get("must-fail", []))
        for check in set(made.must_fail) - made.expect.keys():
            self.wrong(f"there is no check '{check}'{near(check, list(made.expect))}", "", 0, "must-fail")
        for index, message in too_small(made):
            self.wrong(message, "fault", index)
        for index, fault in enumerate(made.faults):
            if fault in made.conditions and getattr(fault.options, "node", "any") != "any":
                self.wrong("no node is a leader or a follower before the cluster starts; leave out `node` or "
                           "`throughout`", "fault", index, "node")
        return made


def options_of_fault(module):
    return {**module.OPTIONS, **_ALL_FAULTS, **(_CONDITIONS if getattr(module, "IS_CONDITION", False) else {})}


def too_small(scenario):
    """Returns (number of a fault, what is wrong) for faults that need more nodes than the cluster has."""
    count = len(scenario.cluster.addresses) or scenario.cluster.nodes
    needed = [getattr(fault.module, "nodes_min", lambda _: 1)(fault.options) for fault in scenario.faults]
    return [(index, f"the fault '{scenario.faults[index].kind}' needs at least {least} nodes; the cluster has {count}")
            for index, least in enumerate(needed) if count < least]


def _vary(data, changes):
    """Returns a copy of the parsed file in which options have other values. "fault.lasts" means all faults,
    and "fault.2.lasts" the second one."""
    data = copy.deepcopy(data)
    for path, value in changes.items():
        table, *number, key = path.split(".", 2)
        tables = data.setdefault(table, {})
        tables = tables if isinstance(tables, list) else [tables]
        for each in tables[int(number[0]) - 1:int(number[0])] if number else tables:
            each[key] = value
    return data


def _variants(reader, data, name):
    """Yields (name, parsed file) for each variant; one without a suffix if the file lists none."""
    variants = data.pop("variant", [])
    if not variants:
        yield name, data
    for index, variant in enumerate(variants):
        if set(variant) != {"name", "set"} or not isinstance(variant["set"], dict):
            reader.wrong('write name = "..." and set = { "fault.lasts" = "10s" }', "variant", index)
            continue
        if not all(re.fullmatch(_PATH, path) for path in variant["set"]):
            reader.wrong("set names options by their table, such as \"fault.lasts\"", "variant", index, "set")
            continue
        varied = _vary(data, variant["set"])
        varied["title"] = f"{data.get('title', name)}: {variant['name']}"
        yield f"{name}/{variant['name']}", varied


def read(path):
    """Returns the scenarios of a file: one, or one for each of its variants."""
    path = pathlib.Path(path)
    text = path.read_text(encoding="utf-8")
    try:
        data = tomllib.loads(text)
    except tomllib.TOMLDecodeError as mistake:
        at = re.search(r"line (\d+)", str(mistake))
        raise Invalid(f"{path}:{at[1] if at else 1}: {mistake}") from None
    reader = _Reader(path, text)
    inside = path.resolve().is_relative_to(FOLDER)
    name = path.resolve().relative_to(FOLDER).with_suffix("").as_posix() if inside else path.stem
    scenarios = [reader.scenario(*variant) for variant in _variants(reader, data, name)]
    reader.check()
    return scenarios


def explain(known):
    """Returns lines that describe options, for people."""
    lines = []
    for name, option in known.items():
        assert isinstance(option, Option)
        default = f"; default: {option.default}" if option.default not in ("", [], None) else ""
        lines.append(f"    {name:12} {option.form}: {option.explanation}{default}")
    return lines
