"""Measures AMQP 1.0 with three nodes, and compares it with RabbitMQ's: ./dev bench amqp10 --against rabbitmq.

The load tool runs on the same machine. While one cluster is measured, the other is stopped with SIGSTOP. Prints lines
`figure NAME VALUE UNIT`, a table, and a line for each aim. Progress goes to stderr.
"""

import contextlib
import dataclasses
import statistics
import sys
import time

from bench.broker.comparing import new_parser, run_and_clean_up
from bench.broker.load import Failed, LoadTool
from bench.cluster.clusters import BaselineCluster, RabbitMqCluster, WarrenCluster
from bench.cluster.compare import measure, report

_WARREN = "amqp10"  # The first part of the names of Warren's figures.
_AMQP10 = ("--protocol", "amqp10")
_PUBLISHER = ("-s", 1024, "-f", "persistent", "-c", 256)
_CONSUMER = ("-q", 1000, "-A", 100)
_SELECTED = 100  # The filter selects one of this many messages.


@dataclasses.dataclass
class Scale:
    seconds: float = 4
    rounds: int = 3
    rate: int = 20_000  # For the CPU time. Both protocols must reach it.
    stream: int = 300_000
    backlog: int = 3000
    connections: int = 10_000
    pace: float = 1  # The factor for pauses.


TINY = Scale(seconds=0.001, rounds=1, rate=2000, stream=1000, backlog=20, connections=20, pace=0.05)


def _queue(cluster, name, *kind):
    return ["-h", cluster.uris[0], "-u", name, *kind]


def _flow(cluster, tool, scale, *arguments):
    """Returns the messages per second, and the nodes' CPU time for each."""
    cpu = cluster.cpu_seconds()
    summary = tool.run([*_queue(cluster, "flow", "-qq"), *_PUBLISHER, *_CONSUMER, "-z", max(scale.seconds, 0.3), *arguments],
                       timeout=scale.seconds + 120)
    cpu, messages = cluster.cpu_seconds() - cpu, summary["sent"]["total"]
    if not messages or summary["nacked"]["total"]:
        raise Failed(f"{messages} messages were sent, and {summary['nacked']['total']} refused")
    return messages / (summary["seconds"] + summary["drain_seconds"]), max(cpu, 0.001) / messages


def _rate(cluster, tool, scale):
    rate, cpu = _flow(cluster, tool, scale, *_AMQP10)
    return {"1k": (rate, "msg/s"), "cpu_per_100k": (cpu * 1e5, "s")}


def _cpu(*arguments):
    def row(cluster, tool, scale):
        own, old = (_flow(cluster, tool, scale, "-r", scale.rate, *each)[1] for each in (arguments, ()))
        return {"ratio": (own / old, "times"), "per_100k": (own * 1e5, "s")}
    return row


def _read(tool, arguments, messages):
    """Returns the messages per second."""
    summary = tool.run([*arguments, "-x", 0, "-D", messages, "-z", 240], timeout=300)
    if summary["received"]["total"] != messages:
        raise Failed(f"{summary['received']['total']} of {messages} messages have arrived")
    return messages / max(summary["seconds"], 0.001)


def _filter(cluster, tool, scale):
    stream = _queue(cluster, "filtered", "--stream-queue", *_AMQP10)
    if not getattr(cluster, "has_stream", False):
        tool.run([*stream, *_PUBLISHER, "-y", 0, "-C", scale.stream, "--header-values", _SELECTED], timeout=300)
        cluster.has_stream = True
    selecting = [*stream, *_CONSUMER, "-sco", "first", "--consumer-args", f"x-sql-filter=n = {_SELECTED - 1}", "--allow-loss"]
    return {"rate": (_read(tool, selecting, scale.stream // _SELECTED) * _SELECTED, "msg/s")}


def _credit_1(cluster, tool, scale):
    queue = _queue(cluster, "backlog", "-qq")

    def rate(*protocol):
        tool.run([*queue, *_PUBLISHER, "-y", 0, "-C", scale.backlog, *protocol], timeout=300)
        return _read(tool, [*queue, "-q", 1, *protocol], scale.backlog)

    own, old = rate(*_AMQP10), rate()
    return {"ratio": (own / old, "times"), "rate": (own, "msg/s")}


def _idle(cluster, tool, scale):
    node = cluster.nodes[0]
    time.sleep(2 * scale.pace)
    before = node.group.resident_bytes()
    with tool.hold_idle(node.uri, scale.connections, 300, *_AMQP10):
        time.sleep(2 * scale.pace)
        return {"kib": ((node.group.resident_bytes() - before) / scale.connections / 1024, "KiB")}


# `idle` is first, because a node reuses the memory of earlier rows.
_OWN_ROWS = {"idle": _idle, "cpu": _cpu(*_AMQP10), "converted.cpu": _cpu(*_AMQP10, "--consumer-protocol", "amqp091"),
             "credit_1": _credit_1}
_COMPARED_ROWS = {"rate": _rate, "filter": _filter}
_AIMS = {"idle.kib": "at most 8", "cpu.ratio": "at most 1.2", "converted.cpu.ratio": "at most 1.4",
         "credit_1.ratio": "at least 0.8", "rate.1k": "at least 4 times RabbitMQ's", "filter.rate": "at least 2 times RabbitMQ's"}


def parse(arguments):
    parser = new_parser("amqp10", __doc__, compares_builds=True)
    parser.add_argument("--only", nargs="+", choices=[*_OWN_ROWS, *_COMPARED_ROWS], help="measure only these rows")
    parser.add_argument("--rounds", type=int, default=Scale.rounds, help="number of runs (default: %(default)s)")
    parser.add_argument("--seconds", type=float, default=Scale.seconds, help="duration of each run (default: %(default)s)")
    parser.add_argument("--tiny", action="store_true", help="only check that the comparison works, with short runs")
    return parser.parse_args(arguments)


def run(options, _stack):
    scale, tool = TINY if options.tiny else Scale(seconds=options.seconds, rounds=options.rounds), LoadTool()
    own, compared = ({name: row for name, row in rows.items() if name in (options.only or rows)}
                     for rows in (_OWN_ROWS, _COMPARED_ROWS))
    with contextlib.ExitStack() as stack:
        clusters = [stack.enter_context(WarrenCluster())]
        clusters[0].name = _WARREN
        rounds, failures = measure(clusters, tool, scale, own, once=["idle"])
        if options.against and compared:
            clusters.append(stack.enter_context(RabbitMqCluster() if options.against == "rabbitmq"
                                                else BaselineCluster(options.against)))
        more_rounds, more_failures = measure(clusters, tool, scale, compared)
    rounds, failures = rounds | more_rounds, failures + more_failures
    report([cluster.name for cluster in clusters], rounds, failures)
    for (row, key, unit), values in rounds.items():
        if f"{row}.{key}" in _AIMS and _WARREN in values:
            print(f"{_WARREN}.{row}.{key}: {statistics.median(values[_WARREN]):.6g} {unit} (aim: {_AIMS[f'{row}.{key}']})")
    return [f"{cluster}.{row}" for cluster, row in failures]


if __name__ == "__main__":
    sys.exit(run_and_clean_up(run, parse(sys.argv[1:])))
