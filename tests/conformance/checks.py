"""Functions shared by the programs of Python clients. A program consists of named checks and prints
one line for each."""

import os
import signal
import sys
import traceback

HOST = os.environ["AMQP_HOST"]
PORT = int(os.environ["AMQP_PORT"])
USER = os.environ["AMQP_USER"]
PASSWORD = os.environ["AMQP_PASSWORD"]
LOGIN = (USER, PASSWORD)
TLS_PORT = int(os.environ.get("AMQP_TLS_PORT") or 0)
CA_FILE = os.environ.get("AMQP_CA_FILE", "")
# Use quorum queues where possible. The server is only used for this run, so queues may remain.
QUORUM = bool(os.environ.get("AMQP_QUORUM"))

_checks = []


def check(function):
    """Registers a check under the name of the function. A check fails if it raises an exception."""
    _checks.append(function)
    return function


class Skip(Exception):
    """The check is not possible here."""


def setting(name):
    if name not in os.environ:
        raise Skip(f"{name} is not set")
    return os.environ[name]


def expect(seen, wanted):
    if seen != wanted:
        raise AssertionError(f"{wanted!r} was expected, not {seen!r}")


def _on_alarm(*_):
    raise TimeoutError("the check has exceeded its time limit")


def main(seconds=60):
    """`seconds` is the time limit of each check."""
    signal.signal(signal.SIGALRM, _on_alarm)
    failed = 0
    for function in _checks:
        name = function.__name__.replace("_", " ")
        signal.alarm(seconds)
        try:
            function()
            print(f"ok {name}")
        except Skip as why:
            print(f"skipped {name}: {why}")
        except Exception:  # Any exception means that the check has failed.
            failed += 1
            print(f"FAILED {name}\n{traceback.format_exc()}")
        signal.alarm(0)
        sys.stdout.flush()
    sys.exit(1 if failed else 0)
