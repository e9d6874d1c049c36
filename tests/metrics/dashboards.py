"""The expressions of Grafana's dashboards, with the values that Grafana would insert."""

import json
import pathlib
import re

FOLDER = pathlib.Path("../shared/data/grafana")
_INTERVALS = {"__rate_interval": "4s", "__range": "10s", "__interval": "1s"}


def _insert(expression, variables):
    """Inserts longer names first, because one name may begin with another."""
    for name in sorted(variables, key=len, reverse=True):
        expression = expression.replace("$" + name, variables[name])
    return expression


def variables(dashboard, prometheus):
    """Returns the first choice for each variable of a dashboard; None if a variable has no choice yet."""
    queries = {each["name"]: each["definition"] for each in dashboard["templating"]["list"]
               if each["type"] == "query"}
    chosen = {}
    # A variable may use others that the dashboard lists after it.
    for name in sorted(queries, key=lambda each: queries[each].count("$")):
        selector, label = re.fullmatch(r"label_values\((.+), *(\w+)\)", queries[name]).groups()
        choices = prometheus.label_values(_insert(selector, chosen), label)
        if not choices:
            return None
        chosen[name] = choices[0]
    return chosen


def _panels(panels):
    for panel in panels:
        yield panel
        yield from _panels(panel.get("panels", []))


def expressions(dashboard, chosen):
    """Yields the title and the expression of each query of each panel."""
    for panel in _panels(dashboard["panels"]):
        for target in panel.get("targets", []):
            if "expr" in target:
                yield panel.get("title", ""), _insert(target["expr"], {**_INTERVALS, **chosen})


def load():
    return {file.stem: json.loads(file.read_text(encoding="utf-8")) for file in sorted(FOLDER.glob("*.json"))}
