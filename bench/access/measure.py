"""Measures logins and publishing with LDAP and with tokens.

Prints lines `figure NAME VALUE UNIT`, which are medians of several rounds.
"""

import contextlib
import socket
import statistics
import sys
import tempfile
import threading
import time

from bench.broker.comparing import new_parser, print_figure, run_and_clean_up, say
from bench.broker.load import LoadTool
from tests.harness import slapd, tokens
from tests.harness.amqp import wire
from tests.harness.definitions import permissions
from tests.harness.waiting import await_that
from tests.harness.warren import Node

LOGINS = 3000
WAITING_LOGINS = 100
LOGIN = ("ann", "secret")
ANN = slapd.user_dn("ann")


def uri(node, user, password):
    return f"amqp://{user}:{password}@127.0.0.1:{node.port}"


def logins_per_second(tool, node):
    began = time.monotonic()
    with tool.hold_idle(uri(node, *LOGIN), LOGINS, 60):
        return LOGINS / (time.monotonic() - began)


def publish_ratio(tool, folder, options):
    """Both users have a topic permission for the same routing keys."""
    key = tokens.Key(folder)
    definitions = {"users": [{"name": LOGIN[0], "password": LOGIN[1]}], "permissions": [permissions("ann")],
                   "topic_permissions": [{"user": "ann", "vhost": "/", "exchange": "amq.topic", "write": "^eu", "read": ".*"}]}
    settings = key.settings() | {"auth_backends.1": "internal", "auth_backends.2": "oauth2"}
    with Node("tokens", settings, definitions) as node:
        token = key.token("configure:*/*", "write:*/*/eu*", "read:*/*/*", sub="bob")
        uris = [uri(node, *LOGIN), uri(node, "bob", token)]
        ratios = []
        for number in range(options.rounds):
            rates = {}
            for each in uris[::1 if number % 2 else -1]:
                summary = tool.run(["-h", each, "-e", "amq.topic", "-t", "topic", "-k", "eu.paid", "-a", "-c", 2000,
                                    "-z", options.seconds], 120)
                rates[each] = summary["received"]["total"] / summary["seconds"]
            ratios.append(rates[uris[1]] / rates[uris[0]])
        return statistics.median(ratios)


@contextlib.contextmanager
def waiting_logins(node):
    with contextlib.ExitStack() as stack:
        for number in range(WAITING_LOGINS):
            connection = stack.enter_context(socket.create_connection(("127.0.0.1", node.port)))
            connection.sendall(wire.PROTOCOL_HEADER + wire.method_frame(0, "connection.start-ok", {
                "mechanism": "PLAIN", "response": f"\0user{number}\0secret", "locale": "en_US"}))
        yield


def p99(tool, node, directory, is_stalled, seconds):
    """The clients ask the directory for their permissions again each second. In a stalled run it stops as soon as they
    have sent a message, so the run includes the beginning of the outage."""
    summaries, queue = [], f"q{time.monotonic_ns()}"
    run = threading.Thread(target=lambda: summaries.append(
        tool.run(["-h", uri(node, *LOGIN), "-u", queue, "-r", 2000, "-c", 100, "-z", seconds], 120)))
    searches = directory.log().count(" RESULT ")
    run.start()
    await_that(lambda: {"queue_name": queue} in node.rows("list_consumers", "queue_name"), "the clients are connected")
    time.sleep(0.3)  # For the first message.
    assert directory.log().count(" RESULT ") > searches, "the clients have not used the directory"
    with directory.paused() if is_stalled else contextlib.nullcontext(), waiting_logins(node):
        run.join()
    return summaries[0]["end_to_end_ms"]["p99"]


def run(options, stack):
    tool = LoadTool()
    directory = stack.enter_context(slapd.Slapd())
    directory.add(slapd.user(*LOGIN), slapd.group("users", ANN))
    query = f'{{in_group, "{slapd.group_dn("users")}"}}'
    ldap = directory.settings() | {f"auth_ldap.queries.{name}_access": query for name in ("vhost", "resource")}
    say("measures logins")
    for name, chain in (("cached", {"auth_backends.1": "cache", "auth_cache.cached_backend": "ldap"}),
                        ("uncached", {"auth_backends.1": "ldap"})):
        with Node(name, ldap | chain) as node:
            rate = statistics.median(logins_per_second(tool, node) for _ in range(options.rounds))
            print_figure(f"access.logins.{name}", rate, "logins/s")
    say("measures publishing")
    folder = stack.enter_context(tempfile.TemporaryDirectory())
    print_figure("access.publish.ratio", publish_ratio(tool, folder, options), "ratio")
    say("measures the latency while the directory does not answer")
    latencies = {False: [], True: []}
    for _ in range(options.rounds):
        for is_stalled, values in latencies.items():
            with Node("stalled", ldap | {"auth_backends.1": "ldap", "warren.auth.refresh_interval": 1000}) as node:
                values.append(p99(tool, node, directory, is_stalled, options.seconds + 1))
    normal, stalled = (statistics.median(values) for values in latencies.values())
    print_figure("access.normal.p99", normal, "ms")
    print_figure("access.stalled.p99_ratio", stalled / normal, "ratio")
    return []


def main(arguments):
    parser = new_parser("access", __doc__)
    parser.add_argument("--rounds", type=int, default=12, help="even, so that each user publishes first equally often")
    parser.add_argument("--seconds", type=int, default=3, help="of each run")
    options = parser.parse_args(arguments)
    if options.against:
        parser.error("--against is not supported")
    return run_and_clean_up(run, options)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
