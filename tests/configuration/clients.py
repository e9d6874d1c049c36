"""Tests of keys that change published messages and declarations."""

import time
import unittest

from tests.harness import runner
from tests.harness.amqp.wire import Value, content_frames, method_frame
from tests.harness.warren import Node


def table(fields):
    return {name: Value("l" if isinstance(value, int) else "S", value) for name, value in fields.items()}


OWN = {"timestamp": 5, "headers": table({"timestamp_in_ms": 5000, "x-routed-by": "me", "other": "kept"})}


class InterceptorTest(unittest.TestCase):
    def start(self, overwrite):
        return self.enterContext(Node(settings={
            f"message_interceptors.incoming.set_header_{name}.overwrite": overwrite
            for name in ("timestamp", "routing_node")}))

    def pass_through(self, overwrite):
        """Returns the properties of a message without any, and of one with OWN."""
        client = self.start(overwrite).client()
        client.ask("queue.declare", {"queue": "orders", "durable": True})
        client.publish("", "orders", b"plain")
        client.publish_confirmed("orders", [b"own"], **OWN)
        return [message.properties for message in client.take_all("orders")]

    def test_a_returned_message_has_the_values_too(self):
        client = self.start("false").client()
        client.connection.send(method_frame(1, "basic.publish", {"routing-key": "none", "mandatory": True})
                               + content_frames(1, {}, b"lost", 0))
        self.assert_is_stamped(client.next().properties)

    def assert_is_stamped(self, properties):
        self.assertEqual(properties["headers"]["x-routed-by"].data, "warren@node")
        self.assertEqual(properties["headers"]["timestamp_in_ms"].data // 1000, properties["timestamp"])
        self.assertAlmostEqual(properties["timestamp"], time.time(), delta=3600)

    def test_without_overwrite_the_publishers_values_stay(self):
        plain, own = self.pass_through("false")
        self.assert_is_stamped(plain)
        self.assertEqual(own, {**OWN, "delivery-mode": 2})

    def test_with_overwrite_they_are_replaced(self):
        for properties in self.pass_through("true"):
            self.assert_is_stamped(properties)
        self.assertEqual(properties["headers"]["other"].data, "kept")


class RelaxedRedeclarationTest(unittest.TestCase):
    def answers(self, relaxed):
        """Returns the reply codes for four declarations of an existing quorum queue."""
        node = self.enterContext(Node(settings={
            "quorum_queue.property_equivalence.relaxed_checks_on_redeclaration": relaxed}))

        def declare(arguments, durable=True):
            answer = node.client().ask("queue.declare", {"queue": "orders", "durable": durable,
                                                         "arguments": table(arguments)})
            return answer.fields.get("reply-code", 200)

        limit = {"x-max-length": 5}
        self.assertEqual(declare({**limit, "x-queue-type": "quorum", "x-delivery-limit": 3}), 200)
        return [declare(limit), declare({**limit, "x-queue-type": "classic", "x-max-priority": 5}, durable=False),
                declare({"x-max-length": 6}), declare({**limit, "x-queue-type": "quorum"})]

    def test_a_quorum_queue_can_be_declared_as_a_classic_one_with_the_same_limits(self):
        self.assertEqual(self.answers("true"), [200, 200, 406, 406])
        self.assertEqual(self.answers("false"), [406] * 4)


if __name__ == "__main__":
    runner.main()
