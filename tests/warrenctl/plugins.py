"""A disabled plugin stops its feature, and enabling it again needs no restart."""

import json
import unittest

from tests.harness.waiting import await_that
from tests.harness.warren import Node


class PluginsTest(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Node(management=True))
        for queue in ("from", "to"):
            self.node.client().ask("queue.declare", {"queue": queue, "durable": True})

    def switch(self, verb, plugin):
        self.node.ctl(verb, plugin, program="rabbitmq-plugins")

    def await_count(self, column, **wanted):
        def counts():
            return {row["name"]: row[column] for row in self.node.rows("list_queues", "name", column)}
        await_that(lambda: wanted.items() <= counts().items(), lambda: f"{column}: {wanted}, not {counts()}")

    def check_link(self, plugin, path):
        """Requires a link that moves messages from the queue `from` to a consumer of `to`."""
        consumer = self.node.client()
        consumer.ask("basic.consume", {"queue": "to", "no-ack": True})
        self.await_count("consumers", **{"from": 1})
        self.switch("disable", plugin)
        self.await_count("consumers", **{"from": 0})
        self.assertEqual(self.node.request("GET", path).status, 404)
        self.node.client().publish_confirmed("from", [b"waits"])
        self.await_count("messages_ready", **{"from": 1})
        self.switch("enable", plugin)
        self.assertEqual(consumer.next().name, "basic.deliver")
        self.assertEqual(len(self.node.api("GET", path)[1]), 1)

    def test_shovels_stop(self):
        self.node.ctl("set_parameter", "shovel", "s", json.dumps(
            {"src-uri": "amqp://", "src-queue": "from", "dest-uri": "amqp://", "dest-queue": "to"}))
        self.check_link("rabbitmq_shovel", "/shovels")

    def test_federation_links_stop(self):
        self.node.ctl("set_parameter", "federation-upstream", "u", '{"uri": "amqp://", "queue": "from"}')
        self.node.ctl("set_policy", "f", "^to$", '{"federation-upstream": "u"}')
        self.check_link("rabbitmq_federation", "/federation-links")

    def test_traces_stop(self):
        def put():
            return self.node.request("PUT", "/traces/%2F/t", {"format": "text", "pattern": "#"}).status

        def is_tracing():
            return any(row["source_name"] == "amq.rabbitmq.trace" for row in self.node.rows("list_bindings"))

        self.assertLess(put(), 300)
        await_that(is_tracing, "the trace runs")
        self.switch("disable", "rabbitmq_tracing")
        self.assertEqual((put(), self.node.request("GET", "/traces").status), (404, 404))
        await_that(lambda: not is_tracing(), "the trace has stopped")
        self.switch("enable", "rabbitmq_tracing")
        self.assertLess(put(), 300)
        await_that(is_tracing, "the trace runs again")

    def test_no_exchange_of_a_disabled_type_is_created(self):
        def declare(name):
            return self.node.client().ask("exchange.declare", {"exchange": name, "type": "x-random"})

        def types():
            return [each["name"] for each in self.node.api("GET", "/overview")[1]["exchange_types"]]

        self.assertEqual(declare("old").name, "exchange.declare-ok")
        self.switch("disable", "rabbitmq_random_exchange")
        self.assertIn("its plugin is disabled", declare("new").fields["reply-text"])
        self.assertEqual(self.node.request("PUT", "/exchanges/%2F/new", {"type": "x-random"}).status, 400)
        self.assertEqual(declare("old").name, "exchange.declare-ok")
        self.assertNotIn("x-random", types())
        self.switch("enable", "rabbitmq_random_exchange")
        self.assertEqual(declare("new").name, "exchange.declare-ok")
        self.assertIn("x-random", types())
