"""Measures streams with three replicas, and compares them with RabbitMQ's: ./dev bench streams --against rabbitmq.

The load tool runs on the same machine. While one cluster is measured, the other is stopped with SIGSTOP. The rows
`large` and `idle` measure only Warren. Prints lines `figure NAME VALUE UNIT`, a table of the rates, and a line for each
aim. Progress goes to stderr.
"""

import contextlib
import dataclasses
import statistics
import sys

from bench.broker.comparing import new_parser, print_figure, run_and_clean_up, say
from bench.broker.load import Failed, LoadTool
from bench.cluster import disk
from bench.cluster.clusters import NODES, BaselineCluster, RabbitMqCluster, WarrenCluster
from bench.cluster.compare import measure, report
from bench.streams import rates, sizes

_WARREN = "streams"  # The first part of the names of Warren's figures.
_NEAR = 0.75  # A row that reaches this share of a limit counts as limited by it.


@dataclasses.dataclass
class Scale:
    seconds: float = 2
    rounds: int = 3
    backlog: int = 300_000  # This and the next three are numbers of messages of 1 KiB.
    small_chunks: int = 10_000
    published: int = 400_000  # Before the first row.
    large: int = 5_000_000
    positions: int = 10  # Offsets, and times, at which subscriptions start.
    streams: int = 5000
    pace: float = 1  # The factor for pauses.
    disk_speed: float = 0  # Bytes per second; measured at the start.


TINY = Scale(seconds=0.001, rounds=1, backlog=2000, small_chunks=20, published=100, large=2000, positions=1, streams=10,
             pace=0.05)


def parse(arguments):
    parser = new_parser("streams", __doc__, compares_builds=True)
    parser.add_argument("--only", action="extend", nargs="+", metavar="ROW",
                        help="measure only the rows whose names begin like this, such as publish or read.1k. Rows: "
                        + ", ".join([*rates.ALL, *sizes.ALL]))
    parser.add_argument("--rounds", type=int, default=Scale.rounds, help="number of runs (default: %(default)s)")
    parser.add_argument("--seconds", type=float, default=Scale.seconds, help="duration of each run (default: %(default)s)")
    parser.add_argument("--scale", type=float, default=1, help="factor for the numbers of stored messages and of streams")
    parser.add_argument("--tiny", action="store_true", help="only check that the comparison works, with short runs")
    options = parser.parse_args(arguments)
    for start in options.only or ():
        if not any(name.startswith(start) for name in [*rates.ALL, *sizes.ALL]):
            parser.error(f"no row begins with '{start}'")
    return options


def _verdict(row, rounds, rival):
    """Returns a sentence about the aim of a row with rates."""
    def median(key, cluster=_WARREN):
        found = [values[cluster] for (name, each, _), values in rounds.items() if (name, each) == (row, key)]
        return statistics.median(found[0]) if found else None

    rate, parts = median("rate"), []
    if rival:
        parts.append(f"{rate / median('rate', rival):.2f} times the rate of {rival} (aim: {rates.ALL[row].aim})")
    for key, what in (("disk_limit", "the disk"), ("tool_limit", "the load tool")):
        if median(key) and rate >= _NEAR * median(key):
            parts.append(f"limited by {what} to {median(key):,.0f} msg/s")
    if rival and median("cpu_per_100k", rival):
        parts.append(f"{median('cpu_per_100k') / median('cpu_per_100k', rival):.2f} times its CPU per message")
    return "; ".join(parts)


def compare_rates(options, tool, scale, rows):
    """Returns the lines about aims, and the names of the failed rows."""
    scale.disk_speed = max(disk.bytes_per_second(NODES, scale.pace) for _ in range(scale.rounds))
    print_figure("disk.mb_s", scale.disk_speed / 1e6, "MB/s")
    with contextlib.ExitStack() as stack:
        clusters = [stack.enter_context(WarrenCluster(streams=True))]
        clusters[0].name = _WARREN
        if options.against == "rabbitmq":
            clusters.append(stack.enter_context(RabbitMqCluster(streams=True)))
        elif options.against:
            clusters.append(stack.enter_context(BaselineCluster(options.against, streams=True)))
        for cluster in clusters:
            say(f"three nodes of {cluster.name} are running; filling their streams")
            rates.prepare(cluster, tool, scale, rows)
        rounds, failures = measure(clusters, tool, scale, rows)
    report([cluster.name for cluster in clusters], rounds, failures)
    rival = clusters[1].name if options.against else None
    verdicts = {row: _verdict(row, rounds, rival) for row in rows if all(row != failed for _, failed in failures)}
    return ([f"{_WARREN}.{row}: {verdict}" for row, verdict in verdicts.items() if verdict],
            [f"{cluster}.{row}" for cluster, row in failures])


def measure_size(row, tool, scale):
    """Yields the lines about aims."""
    say(f"measuring {_WARREN}.{row} with three new nodes")
    with WarrenCluster(streams=True) as cluster:
        for name, value, unit in sizes.ALL[row](cluster, tool, scale):
            print_figure(f"{_WARREN}.{name}", value, unit)
            if name in sizes.AIMS:
                yield f"{_WARREN}.{name}: {value:.3g} {unit} (aim: at most {sizes.AIMS[name]})"


def run(options, _stack):
    counts = {name: max(10, int(getattr(Scale, name) * options.scale))
              for name in ("backlog", "small_chunks", "published", "large", "streams")}
    scale = TINY if options.tiny else Scale(seconds=options.seconds, rounds=options.rounds, **counts)
    tool, starts = LoadTool(), tuple(options.only or [""])
    rows = {name: row for name, row in rates.ALL.items() if name.startswith(starts)}
    verdicts, failures = compare_rates(options, tool, scale, rows) if rows else ([], [])
    for row in (name for name in sizes.ALL if name.startswith(starts)):
        try:
            verdicts += measure_size(row, tool, scale)
        except (Failed, AssertionError) as failure:
            say(f"{_WARREN}.{row} failed: {failure}")
            failures.append(f"{_WARREN}.{row}")
    print("\n".join(verdicts))
    return failures


if __name__ == "__main__":
    sys.exit(run_and_clean_up(run, parse(sys.argv[1:])))
