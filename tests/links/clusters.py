"""Common parts of the tests of links: clusters of one node, RabbitMQ, and operations of clients."""

import unittest

from tests.harness.amqp.wire import Value
from tests.harness.programs import Missing
from tests.harness.rabbitmq import RabbitMq
from tests.harness.waiting import await_that
from tests.harness.warren import Node

WITH_RABBITMQ = "RabbitMQ needs seconds for each start and each command"


def one_node(enter, name, settings=None, kind=Node, **choices):
    """Starts a cluster of one node, and connects its `default_client`. `enter` is enterContext() or enterClassContext()."""
    node = enter(kind(name, settings, **choices))
    node.ctl("set_cluster_name", name)
    node.default_client = node.client()
    return node


def start_rabbitmq(enter, definitions, plugins=("rabbitmq_federation", "rabbitmq_shovel"), **choices):
    """Starts a server whose cluster is named "rabbit", with the definitions that `definitions(server)` returns. Skips
    the test if RabbitMQ is not installed."""
    name = {"global_parameters": [{"name": "cluster_name", "value": "rabbit"}]}
    try:
        rabbit = RabbitMq(plugins=plugins, **choices)
    except Missing as why:
        raise unittest.SkipTest(str(why)) from None
    rabbit.define(name | definitions(rabbit))
    rabbit.environment["RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS"] += " +sbwt none +S 1"  # Leaves the CPU to the other side.
    return enter(rabbit)


def save_queues(rabbit):
    """Writes the names of quorum queues to the disk. RabbitMQ 3.10 does so only seconds after a declaration, and a
    quorum queue is empty after a restart if the server was killed before."""
    rabbit.ctl("eval", "[ok = dets:sync(Table) || Table <- dets:all()].")


class LinkTest(unittest.TestCase):
    def exchange(self, client, name="x"):
        self.assertEqual(client.ask("exchange.declare", {
            "exchange": name, "type": "topic", "durable": True}).name, "exchange.declare-ok")

    def queue(self, client, name="q", exchange=None, **arguments):
        self.assertEqual(client.ask("queue.declare", {
            "queue": name, "durable": True,
            "arguments": {f"x-{key.replace('_', '-')}": Value("S", value) for key, value in arguments.items()},
        }).name, "queue.declare-ok")
        if exchange is not None:
            self.assertEqual(client.ask("queue.bind", {
                "queue": name, "exchange": exchange, "routing-key": "#"}).name, "queue.bind-ok")

    def length(self, client, name):
        return client.ask("queue.declare", {"queue": name, "passive": True}).fields["message-count"]

    def get(self, client, name="q"):
        """Waits for a message in the queue."""
        def look():
            frame = client.ask("basic.get", {"queue": name, "no-ack": True})
            return frame if frame.name == "basic.get-ok" else None
        return await_that(look, f"a message in {name}")

    def is_empty(self, client, name="q"):
        return client.ask("basic.get", {"queue": name, "no-ack": True}).name == "basic.get-empty"

    def watch(self, broker, events):
        """Returns a function that returns the headers of the next event whose name matches."""
        client = broker.client()
        self.queue(client, "events")
        self.assertEqual(client.ask("queue.bind", {
            "queue": "events", "exchange": "amq.rabbitmq.event", "routing-key": events}).name, "queue.bind-ok")
        client.ask("basic.consume", {"queue": "events", "consumer-tag": "c", "no-ack": True})

        def next_event():
            event = client.next()
            self.assertEqual(event and event.name, "basic.deliver")
            headers = {name: value.data for name, value in event.properties["headers"].items()}
            return event.fields["routing-key"], headers
        return next_event
