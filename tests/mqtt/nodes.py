"""Nodes with a port for MQTT."""

import unittest

from tests.harness import mqtt
from tests.harness.ports import free_port
from tests.harness.waiting import await_that

STORED = {"clean": False, "session_expiry": 3600}
STATE = "amq.mqtt-state"


def with_mqtt(*nodes):
    for node in nodes:
        node.mqtt_port = free_port()
        node.settings |= {"warren.plugins.rabbitmq_mqtt": "true", "mqtt.listeners.tcp.1": f"127.0.0.1:{node.mqtt_port}"}


def queues(node):
    return {row["name"] for row in node.rows("list_queues", "name")} - {STATE}


def payloads(messages):
    return [each.payload for each in messages]


class MqttTest(unittest.TestCase):
    def attempt(self, node, client_id=None, **choices):
        return self.enterContext(mqtt.Client(node.mqtt_port, client_id, **choices))

    def connect(self, node, client_id=None, **choices):
        """Tries again while the cluster elects leaders."""
        def accepted():
            try:
                client = self.attempt(node, client_id, **choices)
            except ConnectionError:
                return None
            return client.connack.codes == (0,) and client
        return await_that(accepted, lambda: f"{node.name} accepts an MQTT client:\n{node.log()[-3000:]}", every=0.2)

    def subscriber(self, node, topic_filter, client_id=None, qos=1, **choices):
        client = self.connect(node, client_id, **choices)
        self.assertEqual(client.subscribe(topic_filter, qos), qos)
        return client
