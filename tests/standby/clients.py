"""Operations of clients and operators that the tests of a standby have in common."""

import json
import socket

from tests.harness.amqp.wire import Value

QUORUM = {"x-queue-type": "quorum"}
STREAM = {"x-queue-type": "stream"}


def table(values):
    """Returns an AMQP table of these booleans, integers and texts."""
    return {name: Value({bool: "t", int: "l", str: "S"}[type(value)], value) for name, value in values.items()}


def ask(client, method, fields):
    frame = client.ask(method, fields)
    assert frame and frame.name == f"{method}-ok", f"{method} was answered by {frame}"
    return frame


def declare(site, queue, arguments=None, **fields):
    client = site.node.client()
    ask(client, "queue.declare", {"queue": queue, "durable": True, "arguments": table(arguments or {}), **fields})
    client.close()


def numbers(*bounds):
    return [b"%d" % number for number in range(*bounds)]


def publish(site, queue, bodies, **properties):
    client = site.node.client()
    client.publish_confirmed(queue, bodies, **properties)
    client.close()


def take(site, queue):
    """Empties the queue, and returns the frames of its messages."""
    client = site.node.client()
    frames = client.take_all(queue)
    client.close()
    return frames


def bodies_of(frames):
    return [frame.body for frame in frames]


def consume(site, queue, count, prefetch=1000, arguments=None):
    """Returns a client and its first deliveries, which are not acknowledged."""
    client = site.node.client()
    ask(client, "basic.qos", {"prefetch-count": prefetch})
    ask(client, "basic.consume", {"queue": queue, "consumer-tag": "c", "arguments": table(arguments or {})})
    frames = [client.next() for _ in range(count)]
    assert all(frame and frame.name == "basic.deliver" for frame in frames), frames[-3:]
    return client, frames


def lengths(site):
    return {row["name"]: row.get("messages") for row in site.node.rows("list_queues", "name", "messages")}


def set_policy(site, pattern, keys):
    site.node.ctl("set_policy", pattern, f"^{pattern}$", json.dumps(keys), "--apply-to", "queues")


def accepts_connections(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0
