"""Compares warrend with RabbitMQ on this machine: ./dev bench broker --against rabbitmq.

Both brokers run at the same time, but the one that is not being measured is stopped with SIGSTOP.
Each scenario runs several times with both brokers in turn. Prints the medians as lines `figure NAME
VALUE UNIT`. Progress goes to stderr.
"""

import dataclasses
import resource
import statistics
import subprocess
import sys

from bench.broker import scenarios
from bench.broker.comparing import new_parser, print_figure, run_and_clean_up, say
from bench.broker.load import Failed, LoadTool
from tests.harness import programs
from tests.harness.rabbitmq import RabbitMq
from tests.harness.warren import Node


@dataclasses.dataclass
class Scale:
    seconds: float
    rounds: int
    connections: int
    idle_connections: int
    settling: float = 1  # Seconds until the memory usage is stable.


def parse(arguments):
    parser = new_parser("broker", __doc__)
    parser.add_argument("--only", action="append", choices=list(scenarios.ALL), metavar="SCENARIO",
                        help="measure only this one; can be repeated. Choices: " + ", ".join(scenarios.ALL))
    parser.add_argument("--rounds", type=int, default=3, help="number of runs (default: 3)")
    parser.add_argument("--seconds", type=float, default=5, help="duration of each run (default: 5)")
    parser.add_argument("--tiny", action="store_true",
                        help="only check that the comparison works, with short runs and few connections")
    return parser.parse_args(arguments)


def scale_of(options):
    if options.tiny:
        return Scale(seconds=0.5, rounds=1, connections=20, idle_connections=50, settling=0)
    return Scale(seconds=options.seconds, rounds=options.rounds, connections=1000,
                 idle_connections=10_000)


def measure(brokers, tool, scale, names):
    """Returns {(broker, scenario, key): ([value of each round], unit)}, and the names of failed
    scenarios."""
    values = {}
    failures = []
    for name in names:
        for number in range(scale.rounds):
            for broker in brokers:
                others = [other for other in brokers if other is not broker]
                for other in others:
                    other.group.freeze()
                try:
                    figures = scenarios.ALL[name](broker, tool, scale)
                except Failed as failure:
                    say(f"{broker.name}.{name} failed: {failure}")
                    failures.append(f"{broker.name}.{name}")
                    figures = {}
                finally:
                    for other in others:
                        other.group.thaw()
                told = ", ".join(f"{key} {value:.5g} {unit}" for key, (value, unit) in figures.items())
                say(f"{broker.name}.{name}, round {number + 1} of {scale.rounds}: {told}")
                for key, (value, unit) in figures.items():
                    values.setdefault((broker.name, name, key), ([], unit))[0].append(value)
    return values, failures


def report(values, against):
    medians = {key: statistics.median(rounds) for key, (rounds, _) in values.items()}
    for (broker, scenario, key), median in medians.items():
        name = scenarios.NAMES.get((scenario, key), f"{scenario}.{key}")
        print_figure(f"{broker}.{name}", median, values[(broker, scenario, key)][1])
    if against is None:
        return
    for scenario, key in sorted(scenarios.RATIOS):
        ours = medians.get(("broker", scenario, key))
        theirs = medians.get((against, scenario, key))
        if ours is not None and theirs:
            print_figure(f"broker.{scenario}.ratio", ours / theirs, "times")


def measure_tool(tool, scale):
    """Measures the load tool alone. This is the upper limit for every broker."""
    for size, name in ((16, "16b"), (1024, "1k")):
        sending = tool.run(["--sink", "-y", 0, "-s", size, "-z", scale.seconds], timeout=120)
        print_figure(f"tool.sink_{name}.sent", sending["sent"]["median"], "msg/s")
        per_100k = sending["cpu_seconds"] / max(sending["sent"]["total"], 1) * 1e5
        print_figure(f"tool.sink_{name}.sent_cpu_per_100k", per_100k, "s")
        receiving = tool.run(["--sink", "-x", 0, "-a", "-s", size, "-z", scale.seconds],
                             timeout=120)
        print_figure(f"tool.sink_{name}.received", receiving["received"]["median"], "msg/s")


def measure_routing(program, tiny):
    """Returns the figures of the routing benchmark, which needs no broker."""
    command = [program, "routing"] + (["--tiny"] if tiny else [])
    done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=600)
    for line in done.stdout.splitlines():
        if line.startswith("figure broker.routes"):
            print(line, flush=True)
    return done.returncode == 0


def run(options, stack):
    scale = scale_of(options)
    tool = LoadTool()
    brokers = [stack.enter_context(Node("broker", as_installed=True))]  # The name is used in its figures.
    if options.against == "rabbitmq":
        brokers.append(stack.enter_context(RabbitMq(as_installed=True)))
    for broker in brokers:
        say(f"{broker.name} serves at port {broker.port}")
    names = [name for name in scenarios.ALL if options.only is None or name in options.only]
    values, failures = measure(brokers, tool, scale, names)
    report(values, options.against)
    for broker in brokers:
        broker.stop()
    if options.only is None:
        measure_tool(tool, scale)
        if not measure_routing(programs.path("warren-bench"), options.tiny):
            failures.append("routing")
    return failures


def main(arguments):
    options = parse(arguments)
    # The brokers and the load tool need thousands of connections.
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    return run_and_clean_up(run, options)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
