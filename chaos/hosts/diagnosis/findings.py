"""Reads the findings of a node from warrenctl, the HTTP API and the metrics."""

import dataclasses
import json
import re

from chaos.hosts.stage import Failed

_EXIT_CODES = {"info": 0, "warning": 1, "critical": 2}  # Of warrenctl doctor, by the worst severity.
_SERIES = re.compile(r'^rabbitmq_warren_findings\{kind="(\w+)",severity="(warning|critical)"\} (\d+)$', re.MULTILINE)


@dataclasses.dataclass(frozen=True)
class Finding:
    """A warning or a critical finding about one object."""

    kind: str
    name: str
    text: str = dataclasses.field(compare=False)

    def __str__(self):
        return f"{self.kind} '{self.name}': {self.text}"


@dataclasses.dataclass
class View:
    """The warnings and critical findings of one node. `metric` has their number for each kind."""

    doctor: list
    api: list
    metric: dict

    def showing(self, kind, name):
        """Returns the interfaces that show a finding of this kind for an object that matches the pattern `name`. The
        metric has no names: it shows the finding if it counts more objects than the others of this kind in the API."""
        def matches(finding):
            return finding.kind == kind and re.fullmatch(name, finding.name)

        others = sum(finding.kind == kind and not matches(finding) for finding in self.api)
        shown = {"doctor": any(map(matches, self.doctor)), "API": any(map(matches, self.api)),
                 "metric": self.metric.get(kind, 0) > others}
        return {interface for interface, shows in shown.items() if shows}

    def findings(self):
        """Returns the findings of all interfaces. One that only the metric has lacks the name of its object."""
        named = list(dict.fromkeys(self.api + self.doctor))
        return named + [Finding(kind, "", f"only the metric shows it, with the value {count}")
                        for kind, count in self.metric.items() if count and all(each.kind != kind for each in named)]


INTERFACES = {"doctor", "API", "metric"}


def look(node):
    """Returns the View of a node. Raises Failed if an interface gives no proper answer."""
    ended = node.attempt("doctor")
    if ended.returncode not in _EXIT_CODES.values():
        raise Failed(f"warrenctl doctor has failed on {node.name} with {ended.returncode}: {ended.stderr.strip()}")
    rows = json.loads(ended.stdout)
    if ended.returncode != max((_EXIT_CODES[row["severity"]] for row in rows), default=0):
        raise Failed(f"warrenctl doctor has ended with {ended.returncode} on {node.name} after it printed {rows}")
    answer = node.api("GET", "/findings")
    if answer.status != 200:
        raise Failed(f"{node.name} has answered /api/findings with {answer.status} {answer.body.decode(errors='replace')}")
    metric = {}
    for kind, _, count in _SERIES.findall(node.metrics()):
        metric[kind] = metric.get(kind, 0) + int(count)
    return View(_warnings(rows), _warnings(json.loads(answer.body)["findings"]), metric)


def _warnings(rows):
    """A row can stand for several objects. Its evidence is that of the first one."""
    return [Finding(row["kind"], each["name"], f"{row['summary']}. {each.get('evidence', '')}".strip())
            for row in rows if row["severity"] != "info" for each in [row, *row.get("others", [])]]
