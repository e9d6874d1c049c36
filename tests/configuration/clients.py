"""Tests of keys that change published messages and declarations."""

import time
import unittest

from tests.harness import runner
from tests.harness.warren import Node

OWN = {"timestamp": 5, "headers": {"timestamp_in_ms": 5000, "x-routed-by": "me", "other": "kept"}}


class InterceptorTest(unittest.TestCase):
    def pass_through(self, overwrite):
        """Returns the properties of a message without any, and of one with OWN."""
        node = self.enterContext(Node(settings={
            f"message_interceptors.incoming.set_header_{name}.overwrite": overwrite
            for name in ("timestamp", "routing_node")}))
        client = node.client()
        client.ask("queue.declare", {"queue": "orders", "durable": True})
        client.publish("", "orders", b"plain")
        client.publish_confirmed("orders", [b"own"], **OWN)
        return [message.properties for message in client.take_all("orders")]

    def assert_is_stamped(self, properties):
        self.assertEqual(properties["headers"]["x-routed-by"], "warren@node")
        self.assertEqual(properties["headers"]["timestamp_in_ms"] // 1000, properties["timestamp"])
        self.assertAlmostEqual(properties["timestamp"], time.time(), delta=3600)

    def test_without_overwrite_the_publishers_values_stay(self):
        plain, own = self.pass_through("false")
        self.assert_is_stamped(plain)
        self.assertEqual(own, {**OWN, "delivery-mode": 2})

    def test_with_overwrite_they_are_replaced(self):
        for properties in self.pass_through("true"):
            self.assert_is_stamped(properties)
        self.assertEqual(properties["headers"]["other"], "kept")


if __name__ == "__main__":
    runner.main()
