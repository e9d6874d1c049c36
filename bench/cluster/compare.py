"""Compares clusters of three nodes of warrend and RabbitMQ: ./dev bench cluster --against rabbitmq.

With --against FOLDER, the second cluster is another build of warrend, named baseline. Both may be given.

The load tool runs on the same machine. While one cluster is measured, the others are stopped with
SIGSTOP. Each row runs several times with all clusters in turn. Prints the medians as lines `figure
NAME VALUE UNIT`, and then as a table. Progress goes to stderr.
"""

import contextlib
import dataclasses
import functools
import statistics
import sys
import time

from bench.broker.comparing import new_parser, print_figure, run_and_clean_up, say
from bench.broker.load import Failed, LoadTool
from bench.cluster import mirrored_rows, rows
from bench.cluster.clusters import BaselineCluster, RabbitMqCluster, WarrenCluster
from tests.harness import rabbitmq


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
_ROWS = [*rows.ALL, *mirrored_rows.ALL]


def parse(arguments):
    parser = new_parser("cluster", __doc__, compares_builds=True, action="append")
    parser.add_argument("--only", action="extend", nargs="+", choices=_ROWS, metavar="ROW",
                        help="measure only these rows. Choices: " + ", ".join(_ROWS))
    parser.add_argument("--skip", action="extend", nargs="+", choices=_ROWS, metavar="ROW", default=[],
                        help="do not measure these rows")
    parser.add_argument("--rounds", type=int, default=3, help="number of runs (default: 3)")
    parser.add_argument("--seconds", type=float, default=5, help="duration of each run (default: 5)")
    parser.add_argument("--kills", type=int, default=20, help="how often leaders are killed (default: 20)")
    parser.add_argument("--stops", type=int, default=2, help="how often leaders are stopped (default: 2)")
    parser.add_argument("--restarts", type=int, default=3, choices=(1, 2, 3),
                        help="number of rolling restarts (default: 3)")
    parser.add_argument("--tiny", action="store_true",
                        help="only check that the comparison works, with short runs")
    options = parser.parse_args(arguments)
    rivals = [rival == "rabbitmq" for rival in options.against or ()]
    if len(set(rivals)) < len(rivals):
        parser.error("--against takes rabbitmq and one folder, each at most once")
    return options


def measure_once(name, row, cluster, others, tool, scale):
    """Returns the figures of one round; None if it failed."""
    for other in others:
        other.freeze()
    try:
        return row(cluster, tool, scale)
    except (Failed, AssertionError) as failure:  # The harness raises AssertionError if a node does not start.
        say(f"{cluster.name}.{name} failed: {failure}")
        return None
    finally:
        for other in others:
            other.thaw()


def measure(clusters, tool, scale, chosen, once=()):
    """Measures the rows {name: function}; those named in `once` have one round. Returns {(row, key, unit): {cluster:
    [value of each round]}}, and (cluster, row) for each failed round."""
    rounds, failures = {}, []
    for name, row in chosen.items():
        for number in range(1 if name in once else scale.rounds):
            for cluster in clusters:
                others = [other for other in clusters if other is not cluster]
                begun = time.monotonic()
                figures = measure_once(name, row, cluster, others, tool, scale)
                if figures is None:
                    failures.append((cluster.name, name))
                    continue
                told = ", ".join(f"{key} {value:.5g} {unit}" for key, (value, unit) in figures.items())
                say(f"{cluster.name}.{name}, round {number + 1} ({time.monotonic() - begun:.0f} s): {told}")
                for key, (value, unit) in figures.items():
                    rounds.setdefault((name, key, unit), {}).setdefault(cluster.name, []).append(value)
    return rounds, failures


def _number(value):
    return f"{value:,.0f}" if abs(value) >= 100 else f"{value:.3g}"


def _cell(values):
    spread = f" ({_number(min(values))} to {_number(max(values))})" if len(values) > 1 else ""
    return _number(statistics.median(values)) + spread


def report(names, rounds, failures):
    """Prints the figures of the clusters with these names. If any round of a row failed with a cluster, that cluster
    has no figures in the row."""
    own, *rivals = names
    ratio_names = [f"ratio.{rival}" for rival in rivals] if len(rivals) > 1 else ["ratio"]
    table = [("figure", *names, *ratio_names, "")]
    for (row, key, unit), values in rounds.items():
        medians = {name: statistics.median(values[name]) for name in names
                   if name in values and (name, row) not in failures}
        for name, median in medians.items():
            print_figure(f"{name}.{row}.{key}", median, unit)
        ratios = dict.fromkeys(ratio_names, "")
        for rival, ratio in zip(rivals, ratio_names):
            if own in medians and medians.get(rival):
                times = medians[own] / medians[rival]
                print_figure(f"{own}.{row}.{key}.{ratio}", times, "times")
                ratios[ratio] = _number(times)
        cells = [_cell(values[name]) if name in medians else "failed" if (name, row) in failures else "-"
                 for name in names]
        table.append((f"{row}.{key}", *cells, *ratios.values(), unit))
    for row in sorted({row for _, row in failures} - {row for row, *_ in rounds}):
        table.append((row, *["failed"] * len(names), *[""] * len(ratio_names), ""))
    widths = [max(len(line[column]) for line in table) for column in range(len(table[0]))]
    for line in table:
        print("  ".join(cell.ljust(width) for cell, width in zip(line, widths)).rstrip())


def compare(table, rivals, options):
    """Starts the clusters, and prints the chosen rows of the module `table`. Returns the names of failed rows.
    `rivals` has a function for each other cluster, which creates it."""
    scale = TINY if options.tiny else Scale(seconds=options.seconds, rounds=options.rounds, kills=options.kills,
                                            stops=options.stops, rolling_restarts=options.restarts)
    chosen = {name: row for name, row in table.ALL.items()
              if name in (options.only or table.ALL) and name not in options.skip}
    if not chosen:
        return []
    with contextlib.ExitStack() as stack:
        tool = LoadTool()
        clusters = [stack.enter_context(create()) for create in (WarrenCluster, *rivals)]
        for cluster in clusters:
            say(f"three nodes of {cluster.name} are running")
        rounds, failures = measure(clusters, tool, scale, chosen, table.ONCE)
        report([cluster.name for cluster in clusters], rounds, failures)
    return [f"{cluster}.{row}" for cluster, row in failures]


def run(options, _stack):
    against = options.against or ()
    rivals = [RabbitMqCluster if rival == "rabbitmq" else functools.partial(BaselineCluster, rival) for rival in against]
    failures = compare(rows, rivals, options)
    # These rows have clusters of their own, because only RabbitMQ 3 has mirrors.
    with_mirrors = [lambda: RabbitMqCluster(installation=rabbitmq.find(with_mirrors=True))]
    return failures + compare(mirrored_rows, with_mirrors if "rabbitmq" in against else [], options)


def main(arguments):
    options = parse(arguments)
    return run_and_clean_up(run, options)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
