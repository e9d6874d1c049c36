"""Subscribers with QoS 0 that have no queue of their own."""

from tests.harness import mqtt
from tests.harness.waiting import await_that
from tests.harness.warren import Node
from tests.mqtt.nodes import MqttTest, payloads, queues, with_mqtt

ANN = ("ann", "secret-of-ann")


class Relayed(MqttTest):
    def start(self, settings=None):
        """With one shard, all subscribers have the same relay."""
        self.node = Node(settings={"shards": 1} | (settings or {}), management=True)
        with_mqtt(self.node)
        return self.enterContext(self.node)

    def reader(self, topic_filter, client_id=None, **choices):
        return self.subscriber(self.node, topic_filter, client_id, 0, **choices)

    def is_routed(self, key, body="", exchange="amq.topic", **properties):
        return self.node.api("POST", f"/exchanges/%2F/{exchange}/publish", {
            "routing_key": key, "payload": body, "payload_encoding": "string", "properties": properties})[1]["routed"]

    def test_subscribers_share_a_queue_and_their_filters_count_as_bindings(self):
        node = self.start()
        node.ctl("set_vhost_limits", '{"max-queues": 1}')
        first, second, other = self.reader("a/+"), self.reader("a/+"), self.reader("b")
        self.assertEqual(len(queues(node)), 1)
        self.assertEqual(sorted(row["routing_key"] for row in node.rows("list_bindings") if row["source_name"]), ["a.*", "b"])
        self.assertIn("amq.mqtt-relay-", node.ctl("trace_route", "amq.topic", "a.x"))
        self.assertEqual([self.is_routed(key, key) for key in ("a.x", "c", "b")], [True, False, True])
        self.assertEqual([each.receive().payload for each in (first, second, other)], [b"a.x", b"a.x", b"b"])
        first.unsubscribe("a/+")
        self.assertTrue(self.is_routed("a.y"))
        self.assertEqual(second.receive().topic, "a/y")
        second.unsubscribe("a/+")
        self.assertFalse(self.is_routed("a.z"))
        for each in (first, second, other):
            each.drop()
        await_that(lambda: not queues(node), "the relay has ended")

    def test_several_filters_get_each_message_once_and_in_order(self):
        self.start()
        reader, writer = self.reader("a/#"), self.connect(self.node)
        for each in ("+/b", "v1.0/+", "v1/0/x", "x" * 300):
            reader.subscribe(each, 0)
        topics = ["a/b", "c/b", "v1.0/x", "a", "x" * 300, "v1/0/x"] * 500
        writer.send(b"".join(writer.encode_publish(topic, b"%d" % n) for n, topic in enumerate(topics)))
        received = sorted((reader.receive()[3:5] for _ in topics), key=lambda each: each[0])
        self.assertEqual(received, sorted(((topic, b"%d" % n) for n, topic in enumerate(topics)), key=lambda each: each[0]))
        for header in ("CC", "BCC"):
            self.assertTrue(self.is_routed("elsewhere", header, headers={header: ["a.c"]}))
            self.assertEqual(reader.receive().payload, header.encode())

    def test_filters_that_multiply_the_work_of_the_relay_get_queues(self):
        node = self.start()
        overlapping = self.reader("a/b", "overlapping")
        overlapping.subscribe("a/#", 0)
        for number in range(40):
            self.reader(f"devices/{number}/#")
        last = [self.reader("+/" * number + "x", f"shape{number}") for number in range(1, 33)][-1]
        self.assertEqual({name for name in queues(node) if "relay" not in name},
                         {"mqtt-subscription-overlappingqos0", "mqtt-subscription-shape32qos0"})
        last.publish("a/" * 32 + "x", b"deep")
        self.assertEqual([each.receive().payload for each in (overlapping, last)], [b"deep"] * 2)

    def test_the_bindings_of_many_subscribers_end_with_them(self):
        node = self.start()
        self.reader("stays")
        for each in [self.reader(f"devices/{number}") for number in range(200)]:
            each.drop()
        await_that(lambda: [row["routing_key"] for row in node.rows("list_bindings") if row["source_name"]] == ["stays"], "they are removed")

    def test_a_subscription_changes_its_qos_and_gets_no_earlier_message(self):
        self.start()
        self.reader("t")
        client = self.connect(self.node)
        client.send(client.encode_publish("t", b"earlier") + mqtt.packet("SUBSCRIBE", b"\0\1\0" + mqtt.string("t") + b"\0"))
        client.expect("SUBACK")
        for qos in (0, 1, 0):
            client.subscribe("t", qos)
            client.publish("t", b"%d" % qos)
            self.assertEqual(client.receive()[4:6], (b"%d" % qos, qos))

    def test_a_slow_subscriber_loses_counted_messages_and_delays_nobody(self):
        node = self.start({"warren.mqtt.qos0_backlog_max": "100KB"})
        slow, fast, writer = self.reader("t", "slow"), self.reader("t"), self.connect(node)
        for number in range(400):
            writer.publish("t", b"%050000d" % number)
            self.assertEqual(int(fast.receive().payload.lstrip(b"0") or 0), number)
        writer.publish("t", b"end")
        dropped = 400 - len(slow.receive_until(b"end"))
        self.assertGreater(dropped, 0)
        self.assertEqual(node.api("GET", "/balance/%2F")[1]["totals"]["maxlen"], dropped)
        self.assertIn("mqtt-subscription-slowqos0", node.ctl("balance"))

    def test_users_and_policies_cannot_touch_it(self):
        node = self.start()
        node.ctl("set_policy", "all", ".*", '{"max-length": 0, "overflow": "reject-publish"}')
        reader = self.reader("#")
        relay, = queues(node)
        self.assertFalse(self.is_routed(relay, exchange="amq.default"))
        self.assertIn(node.api("DELETE", f"/queues/%2F/{relay}/contents")[0], (401, 403))
        self.assertTrue(self.is_routed("t", "first"))
        self.assertEqual(reader.receive().payload, b"first")
        self.assertEqual({row["policy"] for row in node.rows("list_queues", "policy")}, {""})

    def test_its_deletion_disconnects_the_subscribers(self):
        node = self.start()
        reader = self.reader("t")
        node.ctl("delete_queue", *queues(node))
        self.assertEqual(reader.await_end(), 0x89)
        reader = self.reader("t")
        reader.publish("t", b"again")
        self.assertEqual(reader.receive().payload, b"again")

    def test_an_exchange_that_was_declared_again_is_bound_again(self):
        node = self.start({"mqtt.exchange": "devices"})
        readers = []
        for _ in range(2):
            node.api("DELETE", "/exchanges/%2F/devices")
            node.api("PUT", "/exchanges/%2F/devices", {"type": "topic"})
            readers.append(self.reader("t"))
        self.assertTrue(self.is_routed("t", "news", "devices"))
        self.assertEqual(payloads(each.receive() for each in readers), [b"news"] * 2)

    def test_permissions_are_those_of_a_queue(self):
        node = self.start()
        node.ctl("add_user", *ANN)
        node.ctl("set_permissions", "ann", *["^(mqtt-subscription-own.*|amq.topic)$"] * 3)
        owner = self.reader("t", "device")
        self.assertEqual(self.attempt(node, "device", login=ANN).connack.codes, (0x87,))
        self.assertEqual(owner.publish("t"), 0)
        reader = self.reader("t", "own", login=ANN)
        node.ctl("set_permissions", "ann", ".*", ".*", "^amq.topic$")
        self.assertEqual(reader.await_end(), 0x87)
