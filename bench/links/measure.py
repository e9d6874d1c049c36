"""Measures links between clusters: ./dev bench links --against rabbitmq.

A shovel and a federation link move messages of 1 KiB between two clusters of one node each: persistent, in quorum
queues, acknowledged after the destination has confirmed them. All messages wait at the source before the link begins.
Then a cluster of three nodes runs many links. Prints lines `figure NAME VALUE UNIT`; progress goes to stderr.
"""

import collections
import contextlib
import json
import statistics
import sys
import time

from bench.broker.comparing import new_parser, print_figure, run_and_clean_up, say
from bench.broker.load import LoadTool
from bench.cluster.clusters import WarrenCluster
from bench.links import migration, sides
from tests.harness.rabbitmq import RabbitMq
from tests.harness.waiting import await_that

_TINY = 20_000  # Messages.


def publish(tool, side, count, *where):
    tool.run(["-h", side.uri, "-x", 1, "-y", 0, "-C", count, "-c", 2000, "-s", 1024, "-f", "persistent", "-p", *where],
             timeout=600)


def moved(pair, queue, count, begin):
    """Calls begin() and waits for the messages in this queue of the destination. Returns the rate, and the CPU time of
    both brokers; None if all messages had arrived before the first check, as in a tiny run on a busy machine."""
    client = pair.destination.client()
    begin()
    # The set-up of the link does not count.
    since, first = sides.await_length(client, queue, count // 20)
    cpu = pair.cpu_seconds()
    until, last = sides.await_length(client, queue, count)
    cpu = pair.cpu_seconds() - cpu
    client.close()
    if last == first:
        return None
    return {"rate": ((last - first) / (until - since), "msg/s"), "cpu_per_100k": (cpu / (last - first) * 1e5, "s")}


def shovel(pair, tool, count):
    source, destination = pair.source.client(), pair.destination.client()
    sides.declare(source, "in")
    sides.declare(destination, "out")
    publish(tool, pair.source, count, "-u", "in")
    try:
        return moved(pair, "out", count, lambda: sides.define(pair.source, "shovel", "s", {
            "src-uri": "amqp://", "src-queue": "in", "dest-uri": pair.destination.uri, "dest-queue": "out",
            "ack-mode": "on-confirm"}))
    finally:
        pair.source.ctl("clear_parameter", "shovel", "s")
        sides.ask(source, "queue.delete", {"queue": "in"})
        sides.ask(destination, "queue.delete", {"queue": "out"})
        source.close()
        destination.close()


def federation(pair, tool, count):
    """While messages are published, the destination is stopped, so that they wait in the link's queue."""
    source, destination = pair.source.client(), pair.destination.client()
    for client in (source, destination):
        sides.declare(client, "copies", "x")
    sides.ask(source, "queue.delete", {"queue": "copies"})  # Only the link gets the messages.
    sides.define(pair.destination, "federation-upstream", "up", {"uri": pair.source.uri, "ack-mode": "on-confirm"})
    pair.destination.ctl("set_policy", "federate", "^x$", '{"federation-upstream": "up"}', "--apply-to", "exchanges")
    while sides.length(destination, "copies") == 0:  # Until the link exists.
        source.publish("x", "", b"probe")
        time.sleep(0.1)
    sides.ask(destination, "queue.purge", {"queue": "copies"})
    pair.destination.group.freeze()
    try:
        publish(tool, pair.source, count, "-e", "x", "-k", "", "-u", "none")
    finally:
        pair.destination.group.thaw()
    try:
        return moved(pair, "copies", count, lambda: None)
    finally:
        pair.destination.ctl("clear_policy", "federate")
        pair.destination.ctl("clear_parameter", "federation-upstream", "up")
        sides.ask(destination, "queue.delete", {"queue": "copies"})
        source.close()
        destination.close()


def idle_shovels(count):
    """Returns definitions of shovels within a cluster that have nothing to do."""
    value = {"src-uri": "amqp://", "src-queue": "idle-in", "dest-uri": "amqp://", "dest-queue": "idle-out"}
    return json.dumps({
        "queues": [{"vhost": "/", "name": name, "durable": True, "auto_delete": False, "arguments": {}}
                   for name in ("idle-in", "idle-out")],
        "parameters": [{"vhost": "/", "component": "shovel", "name": f"s{number}", "value": value}
                       for number in range(count)]})


def running(node):
    """Returns {node: number of running shovels}."""
    columns = () if isinstance(node, RabbitMq) else ("node", "state")
    rows = json.loads(node.ctl("shovel_status", *columns, "--formatter", "json") or "[]")
    return collections.Counter(row.get("node") for row in rows if row["state"] == "running")


def await_running(nodes, count):
    """Returns {node: number of shovels} when all are running on these nodes."""
    return await_that(lambda: sum((found := running(nodes[0])).values()) == count and len(found) <= len(nodes) and found,
                      lambda: f"{count} shovels are running: {dict(running(nodes[0]))}", seconds=120, every=0.05)


def idle(side, count, settling):
    """Returns the memory of an idle shovel, in KiB. The memory usage is stable after `settling` seconds."""
    side.stop()
    side.wipe()
    side.start()
    time.sleep(settling)
    before = side.group.resident_bytes()
    definitions = side.folder / "shovels.json"
    definitions.write_text(idle_shovels(count), encoding="ascii")
    side.ctl("import_definitions", definitions)
    await_running([side], count)
    time.sleep(settling)
    return (side.group.resident_bytes() - before) / count / 1024


def many(cluster, count):
    """Spreads links over three nodes, and kills one of them."""
    first = cluster.nodes[0]
    first.ctl("import_definitions", stdin=idle_shovels(count))
    found = await_running(cluster.nodes, count)
    print_figure("links.spread", max(found.values()) / (count / len(cluster.nodes)), "times")
    begun = time.monotonic()
    cluster.kill(2)
    await_running(cluster.nodes[:2], count)
    print_figure("links.takeover.s", time.monotonic() - begun, "s")


def measure(pair, tool, options):
    """Prints the figures of two brokers. Returns the rates by the kind of link."""
    rates = {}
    for kind in (shovel, federation):
        rounds = []
        for number in range(options.rounds):
            count = _TINY if options.tiny else pair.messages
            figures = kind(pair, tool, count)
            say(f"{pair.source.name}.{kind.__name__}, round {number + 1}: {figures or 'ended too early to measure'}")
            if figures:
                rounds.append(figures)
        if not rounds:
            continue
        for key, (_, unit) in rounds[0].items():
            value = statistics.median(each[key][0] for each in rounds)
            print_figure(f"{pair.prefix}links.{kind.__name__}.{key}", value, unit)
            if key == "rate":
                rates[kind.__name__] = value
    kib = idle(pair.source, 5, settling=0) if options.tiny else idle(pair.source, 200, settling=2)
    print_figure(f"{pair.prefix}links.idle.kib", kib, "KiB")
    return rates


def compare_links(tool, options):
    rates = []
    for is_rabbitmq in (False, True) if options.against else (False,):
        with contextlib.ExitStack() as brokers:
            rates.append(measure(sides.Pair(brokers, is_rabbitmq), tool, options))
    for kind, theirs in (rates[1] if options.against else {}).items():
        if kind in rates[0]:
            print_figure(f"links.{kind}.ratio", rates[0][kind] / theirs, "times")


def run(options, stack):
    tool = LoadTool()
    if options.only in (None, "rates"):
        compare_links(tool, options)
    if options.only in (None, "migrate"):
        migration.measure(tool, _TINY if options.tiny else 1_000_000, is_rabbitmq=bool(options.against))
    if options.only in (None, "many"):
        many(stack.enter_context(WarrenCluster()), 12 if options.tiny else 500)
    return []


def main(arguments):
    parser = new_parser("links", __doc__)
    parser.add_argument("--only", choices=["rates", "migrate", "many"], help="measure only this part")
    parser.add_argument("--rounds", type=int, default=3, help="number of runs (default: 3)")
    parser.add_argument("--tiny", action="store_true", help="only check that the measurement works")
    return run_and_clean_up(run, parser.parse_args(arguments))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
