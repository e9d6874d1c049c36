"""Tests of the commands for MQTT. tests/mqtt has the protocol."""

from tests.harness.waiting import await_that
from tests.harness.warren import Node
from tests.mqtt import nodes


class MqttCommandsTest(nodes.MqttTest):
    def test_clients_sessions_and_retained_messages_are_listed_and_deleted(self):
        node = Node()
        nodes.with_mqtt(node)
        self.enterContext(node)
        self.assertEqual(node.rows("list_mqtt_sessions"), [])
        client = self.subscriber(node, "t", "device", will={"topic": "w/1", "payload": b"gone", "retain": True}, **nodes.STORED)
        self.assertEqual(node.rows("list_mqtt_connections", "client_id"), [{"client_id": "device"}])
        self.assertEqual(node.rows("list_web_mqtt_connections"), [])
        node.ctl("delete_mqtt_session", "device")
        self.assertEqual((client.await_end(), nodes.queues(node), node.rows("list_mqtt_sessions")), (0x98, set(), []))
        await_that(lambda: node.rows("list_retained_messages", "--topic", "w/+"), "the will is retained")
        node.ctl("delete_retained_message", "w/1")
        self.assertEqual(node.rows("list_retained_messages"), [])

    def test_a_consumer_is_not_cancelled_because_that_would_end_the_session(self):
        node = Node()
        nodes.with_mqtt(node)
        self.enterContext(node)
        client = self.subscriber(node, "$share/group/t", "device")
        [row] = await_that(lambda: node.rows("list_consumers"), "the consumer is listed")
        self.assertIn("MQTT cannot cancel", node.ctl("cancel_consumer", row["channel_pid"], row["consumer_tag"], code=69))
        client.send(client.encode_publish("t", b"still here"))
        client.receive_until(b"still here")
