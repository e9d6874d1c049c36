"""Functions shared by all comparisons: the command line, output and cleaning up."""

import argparse
import contextlib
import signal
import sys

from bench.broker.load import Failed
from tests.harness import processes, programs


def new_parser(name, description, *, compares=True, compares_builds=False, action="store"):
    parser = argparse.ArgumentParser(prog=f"./dev bench {name}", description=description,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    programs.add_option(parser)
    if compares_builds:
        parser.add_argument("--against", metavar="rabbitmq|FOLDER", action=action,
                            help="also measure RabbitMQ, or the warrend in this folder")
    elif compares:
        parser.add_argument("--against", choices=["rabbitmq"], help="also measure this broker")
    return parser


def say(text):
    print(f"bench: {text}", file=sys.stderr, flush=True)


def print_figure(name, value, unit):
    print(f"figure {name} {value:.6g} {unit}", flush=True)


def run_and_clean_up(run, options):
    """Calls run(options, stack), which returns the names of failed parts. Returns the exit code. In any case, ends
    everything on the stack."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        with contextlib.ExitStack() as stack:
            stack.callback(processes.kill_all)
            failures = run(options, stack)
    except (programs.Missing, Failed, AssertionError) as error:
        say(f"error: {error}")
        return 1
    except KeyboardInterrupt:
        say("interrupted")
        return 1
    if failures:
        say("failed: " + ", ".join(sorted(set(failures))))
        return 1
    return 0
