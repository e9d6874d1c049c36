"""MQTT clients that must not keep a revoked permission, or harm other virtual hosts."""

import select
import socket
import struct

from tests.harness import mqtt
from tests.harness.waiting import await_that
from tests.harness.warren import Node
from tests.mqtt.nodes import MqttTest, with_mqtt

EVE = ("other:eve", "secret-of-eve")


def send_subscribe(client, filters, options=0):
    client.send(mqtt.packet("SUBSCRIBE", struct.pack(">H", client.next_id()) + client.properties({})
                            + b"".join(mqtt.string(each) + bytes([options]) for each in filters)))


class Tenants(MqttTest):
    def setUp(self):
        self.node = Node(settings={"shards": 1})
        with_mqtt(self.node)
        self.enterContext(self.node)
        self.node.ctl("add_vhost", "other")
        self.node.ctl("add_user", "eve", EVE[1])
        self.node.ctl("set_permissions", "-p", "other", "eve", ".*", ".*", ".*")

    def test_a_revocation_ends_a_subscription_that_is_on_its_way(self):
        clients = [self.connect(self.node, login=EVE) for _ in range(12)]
        self.node.ctl("set_vhost_limits", "-p", "other", '{"max-declaration-rate": 3}')
        for number, client in enumerate(clients):
            send_subscribe(client, [f"secret/{number}"], options=number % 2)
        self.node.ctl("set_topic_permissions", "-p", "other", "eve", "amq.topic", "^$", "^$")
        for client in clients:
            self.assertEqual(client.await_end(), 0x87)

    def test_a_large_subscribe_counts_towards_the_quota(self):
        self.node.ctl("set_vhost_limits", "-p", "other", '{"max-memory-bytes": 8000000, "max-declaration-rate": 10}')
        clients = [self.connect(self.node, login=EVE) for _ in range(20)]
        for client in clients:
            send_subscribe(client, ["t" * 200] * 5000)
            self.assertEqual(self.connect(self.node).publish("t"), 0x10)
        self.assertEqual(clients[-1].await_end(), 0x97)

    def test_many_filters_leave_time_for_other_virtual_hosts(self):
        levels = "/" * 240
        heavy = self.subscriber(self.node, levels + "a/t", qos=0, login=EVE)
        send_subscribe(heavy, [f"{levels}+/{number}" for number in range(500)])
        self.assertEqual(set(heavy.expect("SUBACK").codes), {0})
        writer, other = self.connect(self.node, login=EVE), self.connect(self.node)

        def others_are_served_between_its_messages():
            writer.send(writer.encode_publish(levels + "a/t") * 500)
            select.select([heavy.socket], [], [], 60)
            other.send(mqtt.packet("PINGREQ"))
            other.expect("PINGRESP")
            arrived = len(heavy.socket.recv(1 << 20, socket.MSG_PEEK))
            for _ in range(500):
                heavy.receive()
            return arrived < 100 * len(levels)
        await_that(others_are_served_between_its_messages, "the other client is served early", seconds=20)
