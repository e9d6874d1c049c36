"""Fills and counts queues, for tests of nodes that come and go."""

import contextlib

from tests.harness.amqp import wire
from tests.harness.waiting import await_that

QUORUM = {"x-queue-type": wire.Value("S", "quorum")}


def publish(node, queue, *bodies, **arguments):
    """Declares the queue, and waits until these messages are confirmed."""
    with contextlib.closing(node.client()) as client:
        client.ask("queue.declare", {"queue": queue, "durable": True, "arguments": arguments})
        client.publish_confirmed(queue, bodies)


def messages(node):
    return {row["name"]: row["messages"] for row in node.rows("list_queues")}


def await_queue(nodes, queue):
    """Waits until these nodes know the queue. A declaration waits only for a second for a slow node."""
    for node in nodes:
        await_that(lambda: {"name": queue} in node.rows("list_queues", "name"), f"{node.name} knows {queue}")
