"""MQTT clients that must not keep a revoked permission, or harm other virtual hosts."""

import json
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
        self.node = Node(settings={"shards": 1, "vm_memory_high_watermark.absolute": "2GB"})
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

    def test_the_filters_of_a_session_have_a_limit_and_count_when_it_has_resumed(self):
        client = self.connect(self.node, "large", login=EVE, **STORED)
        codes = [client.subscribe(f"{number}/{'t' * 60_000}") for number in range(75)]
        self.assertEqual((codes[0], codes[-1]), (1, 0x97))
        self.node.ctl("set_vhost_limits", "-p", "other", '{"max-memory-bytes": 20000000}')
        self.assertTrue(self.attempt(self.node, "large", login=EVE, **STORED).has_session)  # It replaces the first connection.
        await_that(lambda: 12_000_000 < self.used_memory() < 14_000_000, self.used_memory)

    def test_a_session_loads_few_bindings_of_one_filter(self):
        self.subscriber(self.node, "a", "twins", **STORED).disconnect()
        self.node.ctl("import_definitions", stdin=json.dumps({"bindings": [
            {"vhost": "/", "source": "amq.topic", "destination": "mqtt-subscription-twinsqos1", "destination_type": "queue",
             "routing_key": "a", "arguments": {"number": number}} for number in range(100)]}))
        self.connect(self.node, "twins", **STORED).unsubscribe("a")
        self.assertGreater(len(self.node.rows("list_bindings")), 90)

    def test_a_shared_message_that_waits_locks_out_no_client(self):
        writer = self.connect(self.node)
        for topic, size in (("image/a", 1), ("image/b", 4_000_000)):
            writer.publish(topic, bytes(size), retain=True)
        for _ in range(300):  # Half of the node's memory would hold 250 copies.
            reader = self.attempt(self.node, receive_max=1)
            self.assertEqual((reader.connack.codes, reader.subscribe("image/#"), reader.next().topic), ((0,), 1, "image/a"))

    def test_claims_that_race_for_an_id_are_not_all_repeated(self):
        self.connect(self.node)
        hello = mqtt.packet("CONNECT", mqtt.string("MQTT") + b"\4\xc2\0\0" + b"".join(map(mqtt.string, ("same", *self.node.login))))
        claims = [self.enterContext(socket.create_connection(("127.0.0.1", self.node.mqtt_port), 60)) for _ in range(200)]
        self.node.group.freeze()
        for each in claims:
            each.sendall(hello)
        self.node.group.thaw()
        self.assertIn(b"\x20\2\0\0", [each.recv(4) for each in claims])
        (row,) = self.node.rows("list_queues", "messages")
        self.assertLess(row["messages"], 1000)

    def test_large_wills_count_towards_the_rate_of_bytes(self):
        self.node.ctl("set_vhost_limits", "-p", "other", '{"max-byte-rate": 10000}')
        will = {"topic": "will", "payload": bytes(60_000)}
        self.assertIn((0x97,), [self.attempt(self.node, login=EVE, will=will).connack.codes for _ in range(20)])
        self.connect(self.node, login=EVE, will={"topic": "will", "payload": b"small"})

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
