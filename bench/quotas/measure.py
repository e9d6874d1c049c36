"""Measures how exactly three nodes keep a vhost's rates, and the instructions per message without quotas.

Prints lines `figure NAME VALUE UNIT`. With --against FOLDER, it compares the instructions with that build's, and
with `--only balance`, the rate of a queue that drops its messages and the memory of an idle queue.
"""

import concurrent.futures
import pathlib
import re
import shutil
import statistics
import subprocess
import sys
import time

from bench.broker.comparing import new_parser, print_figure, run_and_clean_up, say
from bench.broker.load import Failed, LoadTool
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster, Node

SIZE = 10_000
# The limit, and the amount that a message counts.
RATES = {"message": (1000, 1), "byte": (1000 * SIZE, SIZE)}
RATE_ERROR_MAX = 0.1
LOADS = {"transient": ["-s", 100], "quorum": ["-s", 100, "--quorum-queue", "-f", "persistent", "-c", 256]}
INSTRUCTIONS_RATIO_MAX = 1.01
DROP_RATIO_MIN = 0.9
IDLE_QUEUES, IDLE_BYTES_MAX = 10_000, 200


def rate_ratio(tool, name, seconds):
    """Returns the rate of three publishers that send as fast as they can, divided by the limit."""
    limit, amount = RATES[name]
    with Cluster("abc") as nodes, concurrent.futures.ThreadPoolExecutor(3) as threads:
        await_that(lambda: nodes["a"].attempt("set_vhost_limits", f'{{"max-{name}-rate": {limit}}}').returncode == 0,
                   "the cluster accepts quotas", every=0.2)
        summaries = threads.map(lambda node: tool.run(["-h", node.uri, "-u", node.name, "-s", SIZE, "-c", 20, "-z", seconds],
                                                      seconds + 60), nodes.values())
        return sum(each["confirmed"]["total"] / each["seconds"] for each in summaries) * amount / limit


def instructions(tool, folder, load, messages):
    """Returns the instructions of a node for each message that it accepts and delivers."""
    node = Node()
    node.install(folder)
    counts = node.folder / "callgrind.out"
    node.command[:0] = ["valgrind", "--tool=callgrind", "--instr-atstart=no", f"--callgrind-out-file={counts}"]
    with node:
        def count(switch):
            subprocess.run(["callgrind_control", f"--instr={switch}", str(node.group.process.pid)], check=True,
                           capture_output=True)

        count("on")
        tool.run(["-h", node.uri, "-u", "q", "-C", messages, *load], 900)
        count("off")
        node.stop()
        total = int(re.search(r"^totals: (\d+)", counts.read_text(errors="replace"), re.MULTILINE)[1])
    if total == 0:
        raise Failed("callgrind has counted no instructions")
    return total / messages


def compare_instructions(tool, options):
    """Yields the names of figures that miss their aim."""
    if not shutil.which("callgrind_control"):
        raise Failed("callgrind is missing; install the package valgrind")
    for name, load in LOADS.items():
        say(f"counts the instructions of {name} messages")
        counts = {folder: [] for folder in (None, options.against)}
        for _ in range(options.rounds):
            for folder, values in counts.items():
                values.append(instructions(tool, folder, load, options.messages))
        own, figure = statistics.median(counts[None]), f"quotas.instructions.{name}"
        print_figure(figure, own, "instructions")
        print_figure(f"{figure}.spread", max(max(each) / min(each) for each in counts.values()), "ratio")
        if options.against:
            ratio = own / statistics.median(counts[options.against])
            print_figure(f"{figure}.ratio", ratio, "ratio")
            if ratio > INSTRUCTIONS_RATIO_MAX:
                yield figure


def drop_rate(tool, node):
    summary = tool.run(["-h", node.uri, "-u", "q", "-y", 0, "-z", 4, "--queue-args", "x-max-length=1000", *LOADS["quorum"]], 60)
    return summary["confirmed"]["total"] / summary["seconds"]


def idle_bytes(_, node):
    before, client = node.group.resident_bytes(), node.client()
    for number in range(IDLE_QUEUES):
        client.ask("queue.declare", {"queue": f"q{number}"})
    time.sleep(6)  # The node takes a sample, and releases free memory.
    return (node.group.resident_bytes() - before) / IDLE_QUEUES


def compare_balance(tool, options):
    """Yields the names of figures that miss their aim."""
    def medians(measure):
        values = {folder: [] for folder in (None, options.against)}
        for folder in [*values] * options.rounds:
            node = Node()
            node.install(folder)
            with node:
                values[folder].append(measure(tool, node))
        return statistics.median(values[None]), statistics.median(values[options.against])

    own, other = medians(drop_rate)
    print_figure("balance.drops.rate", own, "msg/s")
    print_figure("balance.drops.ratio", own / other, "ratio")
    if own / other < DROP_RATIO_MIN:
        yield "balance.drops"
    own, other = medians(idle_bytes)
    print_figure("balance.idle_queue.more", own - other, "bytes")
    if own - other > IDLE_BYTES_MAX:
        yield "balance.idle_queue"


def run(options, _):
    tool, failures = LoadTool(), []
    if options.only == "balance":
        if not options.against:
            raise Failed("--only balance needs --against")
        return list(compare_balance(tool, options))
    for name in RATES if options.only != "instructions" else ():
        say(f"measures max-{name}-rate")
        ratio = rate_ratio(tool, name, options.seconds)
        print_figure(f"quotas.{name}_rate.ratio", ratio, "ratio")
        if abs(ratio - 1) > RATE_ERROR_MAX:
            failures.append(f"quotas.{name}_rate")
    if options.only != "rates":
        failures += compare_instructions(tool, options)
    return failures


def main(arguments):
    parser = new_parser("quotas", __doc__, compares=False)
    parser.add_argument("--against", metavar="FOLDER", type=pathlib.Path,
                        help="compare the instructions with the warrend in this folder")
    parser.add_argument("--only", choices=["rates", "instructions", "balance"])
    parser.add_argument("--seconds", type=int, default=60, help="of each rate")
    parser.add_argument("--messages", type=int, default=100_000, help="of each count of instructions")
    parser.add_argument("--rounds", type=int, default=3, help="of counting instructions")
    return run_and_clean_up(run, parser.parse_args(arguments))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
