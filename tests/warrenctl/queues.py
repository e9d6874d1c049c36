"""Fills and counts queues, for tests of nodes that come and go."""

import contextlib

from tests.harness.amqp import wire

QUORUM = {"x-queue-type": wire.Value("S", "quorum")}


def publish(node, queue, *bodies, **arguments):
    """Declares the queue, and waits until these messages are confirmed."""
    with contextlib.closing(node.client()) as client:
        client.ask("queue.declare", {"queue": queue, "durable": True, "arguments": arguments})
        client.publish_confirmed(queue, bodies)


def messages(node):
    return {row["name"]: row["messages"] for row in node.rows("list_queues")}
