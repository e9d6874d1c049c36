"""The brokers at the ends of a link: two clusters of one node each."""

import json
import time

from bench.broker.load import Failed
from tests.harness.amqp.wire import Value
from tests.harness.rabbitmq import RabbitMq
from tests.harness.waiting import await_that
from tests.harness.warren import Node

_TIMEOUT = 300
_QUORUM = {"x-queue-type": Value("S", "quorum")}


class Pair:
    """`source` has the messages, and `destination` gets them. `prefix` precedes the names of its figures, and `messages`
    is their number in one round."""

    def __init__(self, stack, is_rabbitmq):
        self.prefix, self.messages = ("rabbitmq.", 50_000) if is_rabbitmq else ("", 400_000)
        self.source, self.destination = self.sides = [
            stack.enter_context(
                RabbitMq(f"rabbitmq-{name}", plugins=("rabbitmq_shovel", "rabbitmq_federation"), as_installed=True)
                if is_rabbitmq else Node(f"warren-{name}", as_installed=True)) for name in "ab"]
        for side in self.sides:
            side.ctl("set_cluster_name", side.name)  # Federation needs different names.

    def cpu_seconds(self):
        return sum(side.group.cpu_seconds() for side in self.sides)


def define(side, component, name, value):
    side.ctl("set_parameter", component, name, json.dumps(value))


def declare(client, queue, exchange=None):
    """Declares a quorum queue, and binds it to a fanout exchange."""
    ask(client, "queue.declare", {"queue": queue, "durable": True, "arguments": _QUORUM})
    if exchange:
        ask(client, "exchange.declare", {"exchange": exchange, "type": "fanout", "durable": True})
        ask(client, "queue.bind", {"queue": queue, "exchange": exchange})


def ask(client, method, fields):
    frame = client.ask(method, fields)
    if frame is None or frame.name != f"{method}-ok":
        raise Failed(f"{method} was answered by {frame}")
    return frame.fields


def length(client, queue):
    return ask(client, "queue.declare", {"queue": queue, "passive": True})["message-count"]


def await_length(client, queue, count):
    """Returns (seconds since the system started, length) when the queue has at least `count` messages."""
    found = await_that(lambda: (now := length(client, queue)) >= count and now,
                       lambda: f"'{queue}' has {count} messages, not {length(client, queue)}", _TIMEOUT, every=0.01)
    return time.monotonic(), found
