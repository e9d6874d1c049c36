"""Asks warrenctl, the HTTP API and the metrics, and compares their answers."""

import collections
import re
import urllib.parse

from tests.harness import http_client
from tests.harness.waiting import await_that

# Measurements that change between two requests.
VOLATILE = {"memory", "consumer_capacity", "consumer_utilisation", "recv_oct", "send_oct", "recv_cnt", "send_cnt",
            "send_pend", "oldest_message_seconds", "redelivery_rate", "oldest_unacknowledged_seconds", "last_ack_seconds",
            "deliver_rate", "ack_rate"}
# Columns that warrenctl accepts for the sake of RabbitMQ's scripts, and may leave blank.
BLANK = {"messages_ram", "message_bytes_ram", "cluster_state", "metadata", "provided_by", "doc_url",
         "deprecation_phase"}


def quoted(name):
    return urllib.parse.quote(name, safe="")


def get(node, path):
    status, body = node.api("GET", path)
    if status != 200:
        raise AssertionError(f"{node.name}: GET {path}: {status} {body}")
    return body


def listed(node, command, *words):
    """Returns the rows of a command with all columns that its help names, so that new columns are compared, too."""
    columns = re.search(r"^Columns\n(.*?)\n\n", node.ctl("help", command), re.MULTILINE | re.DOTALL)
    return [{column: value for column, value in row.items() if value is not None or column not in BLANK}
            for row in node.rows(command, *words, *(re.findall(r"[\w-]+", columns[1]) if columns else ()))]


def samples(nodes, path="/metrics/per-object"):
    """Returns {metric: [(labels, value)]} of these nodes, without the prefix rabbitmq_."""
    found = collections.defaultdict(list)
    for node in nodes:
        page = http_client.request(node.metrics_port, path).body.decode()
        for name, labels, value in re.findall(r"^rabbitmq_(\w+)(?:\{(.*)\})? (\S+)$", page, re.MULTILINE):
            found[name].append((dict(re.findall(r'(\w+)="([^"]*)"', labels)), float(value)))
    return found


def total(metrics, name, **labels):
    """Returns the sum of the samples with these labels. The metric must exist."""
    if name not in metrics:
        raise AssertionError(f"there is no metric rabbitmq_{name}")
    return sum(value for has, value in metrics[name] if labels.items() <= has.items())


def _plain(value):
    """Both interfaces keep RabbitMQ's ways to show a missing value, and do not define the order of nodes."""
    if value in (None, "", [], {}, "unlimited"):
        return None
    if isinstance(value, list) and all(isinstance(each, str) for each in value):
        return sorted(value)
    return value


def differences(first, second, key, needed=()):
    """Compares the rows with the same fields `key`, in all fields that both have. The fields `needed` must be among
    these. Returns the differences as texts."""
    first, second = ({tuple(row[each] for each in key): row for row in rows} for rows in (first, second))
    found = [f"{name}: only in the {'first' if name in first else 'second'} answer" for name in first.keys() ^ second]
    compared = set()
    for name in first.keys() & second:
        common = (first[name].keys() & second[name]) - VOLATILE
        compared |= common
        found += [f"{name}: {field}: {first[name][field]!r} != {second[name][field]!r}" for field in sorted(common)
                  if _plain(first[name][field]) != _plain(second[name][field])]
    return found + [f"{field}: was not compared" for field in sorted({*key, *needed} - compared)]


def await_agreement(compare, what):
    """Waits until compare() returns no differences. Statistics of other nodes may be a few seconds old."""
    last = []

    def agree():
        last[:] = compare()
        return not last

    await_that(agree, lambda: f"the interfaces agree about {what}:\n  " + "\n  ".join(last))


def unequal(what, *values):
    return [] if all(value == values[0] for value in values) else [f"{what}: {values}"]
