"""Moving, copying and deleting messages over HTTP."""

import unittest

from tests.harness import mqtt
from tests.harness.amqp.wire import Value
from tests.harness.ports import free_port
from tests.harness.waiting import await_that
from tests.harness.warren import Node
from tests.interfaces.answers import get


class MessageActionsTest(unittest.TestCase):
    def setUp(self):
        self.mqtt_port = free_port()
        self.node = self.enterContext(Node(management=True, settings={
            "warren.plugins.rabbitmq_mqtt": "true", "mqtt.listeners.tcp.1": f"127.0.0.1:{self.mqtt_port}"}))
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

    def test_a_parked_dead_letter_returns_with_its_routing_key(self):
        self.declare("work", dead_letter_exchange="amq.direct", dead_letter_routing_key="failed")
        for name in ("dead", "parked"):
            self.declare(name)
        for exchange, key, queue in (("amq.topic", "order.new", "work"), ("amq.direct", "failed", "dead")):
            self.client.ask("queue.bind", {"queue": queue, "exchange": exchange, "routing-key": key})
        self.node.api("POST", "/exchanges/%2F/amq.topic/publish",
                      {"routing_key": "order.new", "properties": {}, "payload": "order", "payload_encoding": "string"})
        self.post("work", "get", count=1, ackmode="reject_requeue_false", encoding="auto")
        await_that(lambda: self.post("dead", "move", destination="parked", count=1)["moved"], "the dead letter is parked")
        letter, = get(self.node, "/queues/%2F/parked/messages")
        self.post("parked", "messages/selected", action="return", destination="work", messages=[letter["fingerprint"]])
        returned, = get(self.node, "/queues/%2F/work/messages")
        self.assertEqual((returned["exchange"], returned["routing_key"]), ("amq.topic", "order.new"))

    def test_moving_needs_permissions(self):
        for words in (("add_user", "ann", "secret"), ("set_user_tags", "ann", "management"), ("set_permissions", "ann", "", "", "q")):
            self.node.ctl(*words)
        for name in ("q", "other"):
            self.declare(name)
        self.client.publish_confirmed("q", [b"order"], **{"user-id": self.node.login[0]})
        move = ("POST", "/queues/%2F/q/move", {"destination": "other", "count": 1})
        self.assertEqual(self.node.api(*move, login=("ann", "secret"))[0], 401)
        self.node.ctl("set_permissions", "ann", "", ".*", "q")
        self.assertIn("user_id", self.node.api(*move, login=("ann", "secret"))[1]["reason"])
        self.node.ctl("set_user_tags", "ann", "administrator")
        self.assertEqual(self.node.api(*move, login=("ann", "secret"))[1]["moved"], 1)

    def test_an_expired_letter_passes_a_retry_queue(self):
        self.declare("work", dead_letter_exchange="", dead_letter_routing_key="dead")
        self.declare("retry", message_ttl=1, dead_letter_exchange="", dead_letter_routing_key="work")
        self.declare("dead")
        self.client.publish_confirmed("work", [b"order"], expiration="1")
        await_that(lambda: self.post("dead", "move", destination="retry", count=1)["moved"], "the letter is moved")
        self.assertEqual(await_that(lambda: self.bodies("work"), "the letter is back", 20), [b"order"])

    def test_the_topic_of_mqtt_does_not_choose_the_destination(self):
        for name in ("q", "park", "orders.eu"):
            self.declare(name)
        self.client.ask("queue.bind", {"queue": "q", "exchange": "amq.topic", "routing-key": "#"})
        with mqtt.Client(self.mqtt_port, version=4) as device:
            device.publish("orders.eu", b"order")
        await_that(lambda: self.post("q", "move", destination="park", count=1)["moved"], "the message is moved")
        parked, = self.client.take_all("park")
        self.assertEqual((parked.fields["exchange"], parked.fields["routing-key"]), ("", "park"))
