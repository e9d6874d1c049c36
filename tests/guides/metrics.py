"""Writes the lists in docs/metrics.md from the pages that running nodes serve."""

import argparse
import collections
import json
import re

from tests.harness import http_client, programs
from tests.harness.amqp import wire
from tests.harness.sites import Sites
from tests.harness.waiting import await_that

PAGE = programs.ROOT / "docs/metrics.md"
_MARK = "<!-- The rest is generated: python3 -m tests.guides.metrics -->\n"
_SOURCES = programs.ROOT / "server/monitoring"
# These have no labels, and a value only if the machine can measure it.
_OF_SOME_MACHINES = {f"rabbitmq_warren_cpu_{name}" for name in ("limit_cores", "throttled_ratio", "waiting_ratio")}

Metric = collections.namedtuple("Metric", "type help labels")


def _scrape(nodes, path):
    """Returns the metrics of all nodes by name, in the order of the page. `labels` is None without a sample."""
    metrics = {}
    for node in nodes.values():
        text = http_client.request(node.metrics_port, path).body.decode()
        for name, kind, meaning, sample in re.findall(r"^# TYPE (\S+) (\S+)\n# HELP \S+ (.*)\n(\w.*)?", text, re.MULTILINE):
            labels = tuple(label for label in re.findall(r'[{,](\w+)="', sample) if label != "le") if sample else None
            if name in _OF_SOME_MACHINES:
                labels = ()
            if name not in metrics or metrics[name].labels is None:
                metrics[name] = Metric(kind, meaning, labels)
    return metrics


def _create_one_of_each(node):
    """A node reports a metric of an object only while it has such an object."""
    client = node.client()
    quorum = {"x-queue-type": wire.Value("S", "quorum")}
    for queue in ("source", "target"):
        client.ask("queue.declare", {"queue": queue, "durable": True, "arguments": quorum})
    client.publish_confirmed("source", [b"a message"])
    client.ask("queue.declare", {"queue": "work", "durable": True})
    node.client().publish_confirmed("work", [b"acknowledged", b"held", b"ready"], timestamp=1)
    worker = node.client()
    worker.ask("basic.qos", {"prefetch-count": 1})
    worker.ask("basic.consume", {"queue": "work"})
    worker.next()
    worker.say("basic.ack", {"delivery-tag": 1})
    client.ask("queue.declare", {"queue": "stream", "durable": True, "arguments": {"x-queue-type": wire.Value("S", "stream")}})
    client.ask("basic.qos", {"prefetch-count": 1})
    client.ask("basic.consume", {"queue": "stream"})
    node.client().publish_confirmed("stream", [b"a message"])
    node.client().ask("queue.declare", {"queue": "drops", "durable": True, "arguments": {"x-max-length": wire.Value("l", 0)}})
    node.client().publish_confirmed("drops", [b"a message"])
    node.ctl("set_parameter", "shovel", "dynamic", json.dumps(
        {"src-uri": "amqp://", "src-queue": "source", "dest-uri": "amqp://", "dest-queue": "target"}))
    node.ctl("backup", node.folder / "backup")
    node.ctl("add_vhost", "upstream")
    node.ctl("set_parameter", "federation-upstream", "upstream", '{"uri": "amqp:///upstream"}')
    node.ctl("set_policy", "federated", "^amq.direct$", '{"federation-upstream": "upstream"}', "--apply-to", "exchanges")


def _pages():
    """Returns the metrics of each page, once every one has a sample that shows its labels."""
    families = re.findall(r'string_view k\w+ = "(\w+)";', (_SOURCES / "object_metrics.cc").read_text())
    paths = ["", "/per-object", "/memory-breakdown", *(f"/detailed?family={family}" for family in families)]
    static = {"src_uri": "amqp://", "src_queue": "static", "dest_uri": "amqp://", "dest_queue": "static-target"}
    pages = {}

    def missing():
        """Reads the names in the source too, to notice a metric of an object that this cluster lacks."""
        written = {name for file in _SOURCES.glob("*_metrics.cc")
                   for name in re.findall(r'"([a-z_]+)",\s*(?:Type::k|"[^"]*[ .])', file.read_text())}
        served = [each for page in pages.values() for each in page.items()]
        return ([name for name, metric in served if metric.labels is None] +
                sorted(written - {re.sub("^(rabbitmq_(cluster_)?|erlang_vm_)", "", name) for name, _ in served}))

    def are_complete():
        pages.update({path: _scrape(nodes, f"/metrics{path}") for path in paths})
        return not missing()

    with Sites(2, 1, paired=False, metrics=True, settings={f"warren.shovel.static.{key}": value
                                                            for key, value in static.items()}) as sites:
        sites.pair("--force")
        nodes = sites.active
        _create_one_of_each(nodes.node)
        await_that(are_complete, lambda: f"nodes report {missing()}; add their objects to {__file__}", every=0.2)
    return pages


def _table(title, about, metrics):
    rows = (f"| `{name}` | {each.type} | {', '.join(each.labels)} | {each.help} |\n" for name, each in metrics.items())
    return f"\n{title}\n\n{about}| metric | type | labels | meaning |\n|---|---|---|---|\n{''.join(rows)}"


def current_page():
    """Returns the text that the page must have."""
    pages = _pages()
    sums, objects = pages.pop(""), pages.pop("/per-object")
    of_node = {name: metric for name, metric in sums.items() if objects.get(name) == metric}

    def others(page):
        return {name: metric for name, metric in page.items() if of_node.get(name) != metric}

    text = _table("## The node", "On `/metrics` and `/metrics/per-object`.\n\n", of_node)
    text += _table("## Sums", "Only on `/metrics`.\n\n", others(sums))
    text += _table("## Memory", "Only on `/metrics/memory-breakdown`.\n\n", others(pages.pop("/memory-breakdown")))
    text += ("\n## Each object\n\nOn `/metrics/per-object`. `/metrics/detailed` serves the families that you select, with "
             "`rabbitmq_detailed_` in place of\n`rabbitmq_`. Names that begin with `rabbitmq_cluster_` are only there.\n")
    listed = set(of_node)
    for path, page in pages.items():
        renamed = {name.replace("rabbitmq_detailed_", "rabbitmq_"): metric for name, metric in page.items()}
        text += _table(f"### Family `{path.partition('=')[2]}`", "",
                       {name: metric for name, metric in renamed.items() if name not in listed})
        listed |= set(renamed)
    if set(objects) - listed:
        raise AssertionError(f"these metrics are in no family: {set(objects) - listed}")
    return PAGE.read_text().partition(_MARK)[0] + _MARK + text


if __name__ == "__main__":
    parser = argparse.ArgumentParser(prog="python3 -m tests.guides.metrics", description=__doc__)
    programs.add_option(parser)
    parser.parse_args()
    PAGE.write_text(current_page())
