"""MQTT clients that must not keep a revoked permission, or harm other virtual hosts."""

import select
import socket
import struct

from tests.harness import mqtt
from tests.harness.waiting import await_that
from tests.harness.warren import Node
from tests.mqtt.nodes import STORED, MqttTest, with_mqtt

EVE = ("other:eve", "secret-of-eve")
LEVELS = "/" * 240  # Slow to compare.
MARK = b"the mark"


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

    def used_memory(self):
        return next(row["used"] for row in self.node.rows("list_vhost_quotas", "-p", "other") if "max-memory-bytes" in row.values())

    def test_aliases_count_towards_the_quota(self):
        client = self.connect(self.node, login=EVE)
        for alias in range(1, 17):
            client.publish("t" * 65_000, alias=alias)
        await_that(lambda: self.used_memory() > 1_000_000, self.used_memory)

    def test_messages_that_wait_for_a_full_window_count_towards_the_quota(self):
        writer, reader = self.connect(self.node, login=EVE), self.subscriber(self.node, "t", qos=0, login=EVE, receive_max=1)
        for topic in ("kept/a", "kept/b"):
            writer.publish(topic, b"x", retain=True)
        reader.subscribe("kept/#")
        self.assertEqual(reader.next().type, "PUBLISH")
        for _ in range(5):
            writer.publish("t", bytes(1_000_000))
        reader.subscribe("t")
        await_that(lambda: {"routing_key": "t"} not in [{"routing_key": row["routing_key"]} for row in self.node.rows(
            "list_bindings", "-p", "other") if "relay" in row["destination_name"]], "the relay has given the messages up")
        await_that(lambda: self.used_memory() > 5_000_000, self.used_memory)

    def test_the_filters_of_a_session_have_a_limit_and_count_while_it_resumes(self):
        client = self.connect(self.node, "large", login=EVE, **STORED)
        codes = [client.subscribe(f"{number}/{'t' * 60_000}") for number in range(75)]
        self.assertEqual((codes[0], codes[-1]), (1, 0x97))
        client.disconnect()
        self.node.ctl("set_vhost_limits", "-p", "other", '{"max-memory-bytes": 8000000}')
        self.assertEqual(self.attempt(self.node, "large", login=EVE, **STORED).connack.codes, (0x97,))

    def check_that_others_are_served_early(self, begin, readers, count):
        """`begin` causes work that ends with `count` messages for each reader."""
        other = self.connect(self.node)

        def is_served_early():
            begin()
            sockets = [each.socket for each in readers]
            select.select(sockets, [], [], 60)
            other.send(mqtt.packet("PINGREQ"))
            other.expect("PINGRESP")
            arrived = sum(each.recv(1 << 20, socket.MSG_PEEK).count(MARK) for each in select.select(sockets, [], [], 0)[0])
            for each in readers * count:
                each.receive()
            return arrived < len(readers) * count / 4
        await_that(is_served_early, "the other client is served early", seconds=30)

    def test_many_filters_leave_time_for_other_virtual_hosts(self):
        heavy, writer = self.subscriber(self.node, LEVELS + "a/t", qos=0, login=EVE), self.connect(self.node, login=EVE)
        send_subscribe(heavy, [f"{LEVELS}+/{number}" for number in range(500)])
        self.assertEqual(set(heavy.expect("SUBACK").codes), {0})
        self.check_that_others_are_served_early(lambda: writer.send(writer.encode_publish(LEVELS + "a/t", MARK) * 500), [heavy], 500)

    def test_long_topics_leave_time_for_other_virtual_hosts(self):
        readers = [self.subscriber(self.node, "t/#", qos=0, login=EVE, packet_max=100) for _ in range(300)]
        writer = self.connect(self.node, login=EVE)
        self.check_that_others_are_served_early(
            lambda: writer.send(writer.encode_publish("t/" + "a." * 32_000) + writer.encode_publish("t/a", MARK)), readers, 1)

    def test_scans_of_retained_messages_leave_time_for_other_virtual_hosts(self):
        writer = self.connect(self.node, login=EVE)
        writer.send(b"".join(writer.encode_publish(f"a{LEVELS}{number}", b"x", retain=True) for number in range(500)))
        writer.publish(f"a{LEVELS}last", MARK, retain=True)
        readers = [self.connect(self.node, login=EVE) for _ in range(300)]

        def subscribe():
            for each in readers:
                send_subscribe(each, [f"+{LEVELS}last"])
            for each in readers:
                each.expect("SUBACK")
        self.check_that_others_are_served_early(subscribe, readers, 1)
