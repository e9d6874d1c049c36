"""Moving, copying and deleting messages over HTTP."""

import unittest

from tests.harness.amqp.wire import Value
from tests.harness.warren import Node
from tests.interfaces.answers import get


class MessageActionsTest(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Node(management=True))
        self.client = self.node.client()

    def declare(self, name, **arguments):
        arguments = {"x-" + key.replace("_", "-"): value for key, value in {"queue_type": "quorum", **arguments}.items()}
        self.assertEqual(self.node.api("PUT", f"/queues/%2F/{name}", {"durable": True, "arguments": arguments})[0], 201)

    def post(self, queue, route, **body):
        return self.node.api("POST", f"/queues/%2F/{queue}/{route}", body)[1]

    def bodies(self, queue):
        return [frame.body for frame in self.client.take_all(queue)]

    def test_other_messages_do_not_reach_their_delivery_limit(self):
        self.declare("q", delivery_limit=0)
        self.declare("copies")
        self.declare("full", queue_type="classic", max_length=0, overflow="reject-publish")
        self.client.publish_confirmed("q", [b"first", b"second", b"third"])
        last = [get(self.node, "/queues/%2F/q/messages")[-1]["fingerprint"]]
        self.assertEqual(self.post("q", "messages/selected", action="copy", destination="copies", messages=last)["done"], 1)
        self.assertEqual(self.post("q", "messages/selected", action="delete", messages=["gone"])["missing"], 1)
        self.assertIn("refused", self.post("q", "messages/selected", action="move", destination="full", messages=last)["reason"])
        self.assertIn("refused", self.post("q", "move", destination="full", count=1)["reason"])
        self.assertEqual((self.bodies("q"), self.bodies("copies")), ([b"first", b"second", b"third"], [b"third"]))

    def test_a_message_returns_to_a_queue_that_remembers_its_id(self):
        self.declare("q", message_deduplication=True)
        self.declare("parked")
        self.client.publish_confirmed("q", [b"order"], headers={"x-deduplication-header": Value("S", "1")})
        self.assertEqual(self.post("q", "move", destination="parked", count=1)["moved"], 1)
        self.assertEqual(self.post("parked", "move", destination="q", count=1)["moved"], 1)
        self.assertEqual(self.bodies("q"), [b"order"])

    def test_a_moved_message_is_not_routed_by_cc_again(self):
        for name in "abc":
            self.declare(name)
        self.client.publish_confirmed("a", [b"order"], headers={"CC": Value("A", [Value("S", "b")])})
        self.assertEqual(self.post("b", "move", destination="c", count=50)["moved"], 1)
        self.assertEqual([self.bodies(name) for name in "abc"], [[b"order"], [], [b"order"]])
