"""Compares clusters of three nodes of warrend and RabbitMQ: ./dev bench cluster --against rabbitmq.

The load tool runs on the same machine. While one cluster is measured, the other is stopped with
SIGSTOP. Each row runs several times with both clusters in turn. Prints the medians as lines `figure
NAME VALUE UNIT`, and then as a table. Progress goes to stderr.
"""

import dataclasses
import statistics
import sys

from bench.broker.comparing import new_parser, print_figure, run_and_clean_up, say
from bench.broker.load import Failed, LoadTool
from bench.cluster import rows
from bench.cluster.clusters import RabbitMqCluster, WarrenCluster


@dataclasses.dataclass
class Scale:
    seconds: float = 5
    rounds: int = 3
    queues: int = 1000
    backlog: int = 1_000_000
    kills: int = 20
    stops: int = 2
    rolling_restarts: int = 3
    pace: float = 1  # The factor for pauses, and for the length of runs with a failure.


TINY = Scale(seconds=0.5, rounds=1, queues=10, backlog=2000, kills=1, stops=1, rolling_restarts=1, pace=0.25)


def parse(arguments):
    parser = new_parser("cluster", __doc__)
    parser.add_argument("--only", action="append", choices=list(rows.ALL), metavar="ROW",
                        help="measure only this one; can be repeated. Choices: " + ", ".join(rows.ALL))
    parser.add_argument("--rounds", type=int, default=3, help="number of runs (default: 3)")
    parser.add_argument("--seconds", type=float, default=5, help="duration of each run (default: 5)")
    parser.add_argument("--kills", type=int, default=20, help="how often leaders are killed (default: 20)")
    parser.add_argument("--tiny", action="store_true",
                        help="only check that the comparison works, with short runs")
    return parser.parse_args(arguments)


def measure_once(name, cluster, others, tool, scale):
    """Returns the figures of one round; None if it failed."""
    for other in others:
        other.freeze()
    try:
        return rows.ALL[name](cluster, tool, scale)
    except Failed as failure:
        say(f"{cluster.name}.{name} failed: {failure}")
        return None
    finally:
        for other in others:
            other.thaw()


def measure(clusters, tool, scale, names):
    """Returns {(row, key): {cluster: median}}, the units, and the names of failed rows."""
    rounds, units, failures = {}, {}, []
    for name in names:
        for number in range(1 if name in rows.ONCE else scale.rounds):
            for cluster in clusters:
                others = [other for other in clusters if other is not cluster]
                figures = measure_once(name, cluster, others, tool, scale)
                if figures is None:
                    failures.append(f"{cluster.name}.{name}")
                    continue
                told = ", ".join(f"{key} {value:.5g} {unit}" for key, (value, unit) in figures.items())
                say(f"{cluster.name}.{name}, round {number + 1}: {told}")
                for key, (value, unit) in figures.items():
                    units[name, key] = unit
                    rounds.setdefault((name, key), {}).setdefault(cluster.name, []).append(value)
    medians = {figure: {cluster: statistics.median(values) for cluster, values in by_cluster.items()}
               for figure, by_cluster in rounds.items()}
    return medians, units, failures


def report(medians, units):
    table = [("figure", "cluster", "rabbitmq", "ratio", "")]
    for (row, key), by_cluster in medians.items():
        name = f"{row}.{key}"
        ours, theirs = by_cluster.get("cluster"), by_cluster.get("rabbitmq")
        ratio = ours / theirs if ours is not None and theirs else None
        for prefix, value in (("cluster", ours), ("rabbitmq", theirs)):
            if value is not None:
                print_figure(f"{prefix}.{name}", value, units[row, key])
        if ratio is not None:
            print_figure(f"cluster.{name}.ratio", ratio, "times")
        table.append((name, *("" if value is None else f"{value:.4g}" for value in
                              (ours, theirs, ratio)), units[row, key]))
    widths = [max(len(line[column]) for line in table) for column in range(len(table[0]))]
    for line in table:
        print("  ".join(cell.ljust(width) for cell, width in zip(line, widths)).rstrip())


def run(options, stack):
    scale = TINY if options.tiny else Scale(seconds=options.seconds, rounds=options.rounds,
                                            kills=options.kills)
    tool = LoadTool()
    clusters = [stack.enter_context(WarrenCluster())]
    if options.against == "rabbitmq":
        clusters.append(stack.enter_context(RabbitMqCluster()))
    for cluster in clusters:
        say(f"three nodes of {cluster.name} are running")
    names = [name for name in rows.ALL if options.only is None or name in options.only]
    medians, units, failures = measure(clusters, tool, scale, names)
    report(medians, units)
    return failures


def main(arguments):
    options = parse(arguments)
    return run_and_clean_up(run, options)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
