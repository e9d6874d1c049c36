"""Measures how fast `warrenctl migrate` moves a backlog, compared with a plain consumer of the same broker."""

import concurrent.futures
import contextlib
import time

from bench.broker.comparing import print_figure, say
from bench.links import sides
from tests.harness.rabbitmq import RabbitMq
from tests.harness.waiting import await_that
from tests.harness.warren import Node

_TIMEOUT = 1200


def _fill(tool, old, count):
    tool.run(["-h", old.uri, "-x", 1, "-y", 0, "-C", count, "-c", 2000, "-s", 100, "-f", "persistent", "-p",
              "-u", "backlog"], timeout=_TIMEOUT)


def _rate(left, count, drain):
    """Calls drain(), and returns how fast left() falls, without the set-up. None if it was over too soon."""
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        draining = pool.submit(drain)

        def when_at_most(goal):
            def look():
                if draining.done():
                    draining.result()
                now = left()
                return now <= goal and (time.monotonic(), now)
            return await_that(look, f"at most {goal} messages are left", _TIMEOUT, every=0.02)

        since, first = when_at_most(count - count // 20)
        until, last = when_at_most(0)
        draining.result()
    return (first - last) / (until - since) if first > last else None


def measure(tool, count, is_rabbitmq):
    with contextlib.ExitStack() as stack:
        old = stack.enter_context((RabbitMq if is_rabbitmq else Node)("old", management=True, as_installed=True))
        new = stack.enter_context(Node("new", as_installed=True))
        old.ctl("set_cluster_name", "old")
        with contextlib.closing(old.client()) as client:
            sides.ask(client, "queue.declare", {"queue": "backlog", "durable": True})
        _fill(tool, old, count)
        with contextlib.closing(old.client()) as client:
            consumer = ["-h", old.uri, "-x", 0, "-y", 1, "-D", count, "-q", 1000, "-A", 100, "-p", "-u", "backlog"]
            plain = _rate(lambda: sides.length(client, "backlog"), count, lambda: tool.run(consumer, timeout=_TIMEOUT))
        _fill(tool, old, count)
        new.ctl("migrate", "start", f"http://guest@127.0.0.1:{old.management_port}", "--amqp",
                f"amqp://127.0.0.1:{old.port}", stdin="guest")
        # The same change as in `migrate finish`, which then waits for the old broker's statistics.
        upstream = {"uri": old.uri, "all-queues": "move-in-drain", "trust-user-id": True}
        with contextlib.closing(new.client()) as client:
            moved = _rate(lambda: count - sides.length(client, "backlog"), count,
                          lambda: sides.define(new, "federation-upstream", "warren-migration", upstream))
    if not moved or not plain:
        say("migrate: ended too early to measure")
        return
    print_figure("migrate.rate", moved, "msg/s")
    print_figure("migrate.consumer.rate", plain, "msg/s")
    print_figure("migrate.ratio", moved / plain, "times")
