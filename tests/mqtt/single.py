"""MQTT on one node."""

import itertools
import json
import pathlib
import shutil
import socket
import struct
import tempfile

from tests.harness import mqtt, programs
from tests.harness.waiting import await_that
from tests.harness.warren import Node
from tests.mqtt.nodes import STATE, STORED, MqttTest, payloads, queues, with_mqtt

ANN = ("ann", "secret-of-ann")


class OneNode(MqttTest):
    def start(self, settings=None):
        node = Node(settings=settings, management=True)
        with_mqtt(node)
        return self.enterContext(node)

    @staticmethod
    def add_ann(node, topics):
        node.ctl("add_user", *ANN)
        node.ctl("set_permissions", "ann", *["^(mqtt-subscription-{client_id}qos.|amq.topic)$"] * 3)
        node.ctl("set_topic_permissions", "ann", "amq.topic", topics, topics)

    def test_permissions_know_the_client_id(self):
        node = self.start()
        self.add_ann(node, r"^own\.{client_id}$")
        self.assertEqual(self.connect(node, "a", login=ANN).publish("own/a", retain=True), 0x10)
        for client_id in (".*", "a|b", "a-z"):  # CVE-2026-44838
            self.assertEqual(self.connect(node, client_id, login=ANN).subscribe("own/a"), 0x87)
        thief = self.connect(node, "b", login=ANN)
        thief.send(thief.encode_publish("own/a", b"forged", retain=True))
        self.assertEqual(thief.await_end(), 0x87)
        self.assertEqual(node.rows("list_retained_messages"), [])
        self.assertEqual(self.attempt(node, "b", login=ANN, will={"topic": "own/a", "payload": b""}).connack.codes, (0x87,))
        steps = node.rows("explain_access", "ann", "--exchange", "amq.topic", "--key", "own.a", "--right", "read", "--client-id", "a")
        self.assertEqual({step["answer"] for step in steps}, {"allowed"})

    def test_a_client_id_is_no_wildcard(self):
        node = self.start()
        self.add_ann(node, r"^own\.{client_id}\.")
        self.assertEqual(self.connect(node, "*", login=ANN).subscribe("own/+/#"), 0x87)

    def test_a_user_without_permissions_cannot_end_the_session_of_another(self):
        node = self.start()
        node.ctl("add_user", *ANN)
        node.ctl("set_permissions", "ann", "^$", "^$", "^$")
        self.subscriber(node, "$share/g/jobs", "worker", **STORED).disconnect()
        self.connect(node).publish("jobs", b"job")
        self.assertEqual(self.attempt(node, "worker", login=ANN).connack.codes, (0x87,))
        self.assertEqual(self.connect(node, "worker", **STORED).receive().payload, b"job")

    def test_a_user_without_permissions_cannot_reserve_an_id(self):
        node = self.start()
        for name, write in (("ann", "^$"), ("sensor", "amq.topic")):
            node.ctl("add_user", name, ANN[1])
            node.ctl("set_permissions", name, "^$", write, "^$")
            self.assertEqual(self.attempt(node, "sensor", login=(name, ANN[1]), **STORED).connack.codes, (0,))

    def test_a_client_learns_that_it_must_subscribe_again(self):
        node = self.start()
        client = self.subscriber(node, "news", "device", qos=0, **STORED)
        client.subscribe("orders")
        client.disconnect()
        self.connect(node).publish("orders", b"order")
        node.ctl("delete_queue", "mqtt-subscription-deviceqos0")
        self.connect(node, "device", **STORED).drop()  # It may not have got its CONNACK.
        client = self.connect(node, "device", **STORED)
        self.assertEqual((client.has_session, client.receive().payload), (False, b"order"))
        client.subscribe("orders")
        self.assertTrue(self.connect(node, "device", **STORED).has_session)

    def test_a_session_that_has_lost_a_queue_forgets_its_packet_ids(self):
        node = self.start()
        reader = self.subscriber(node, "count")
        device = self.subscriber(node, "orders", "device", **STORED)
        for is_second in (False, True):
            device.send(device.encode_publish("count", b"+1", 2, packet_id=1))
            device.expect("PUBREC")
            if not is_second:
                device.drop()
                node.ctl("delete_queue", "mqtt-subscription-deviceqos1")
                device = self.connect(node, "device", **STORED)
        reader.publish("count", b"end")
        self.assertEqual(payloads(reader.receive_until(b"end")), [b"+1", b"+1"])

    def test_the_packet_id_of_a_purged_message_is_released(self):
        node = self.start()
        device, writer = self.subscriber(node, "t", "device", 2, **STORED), self.connect(node)
        writer.publish("t", b"purged", 2)
        held = device.next().id
        device.disconnect()
        await_that(lambda: "1" in node.ctl("list_queues", "messages_ready", "--silent").split() and
                   node.rows("list_consumers") == [], "the message has returned")
        node.ctl("purge_queue", "mqtt-subscription-deviceqos1")
        device = self.connect(node, "device", **STORED)
        writer.publish("t", b"next", 2)
        self.assertEqual(device.next()[:2], ("PUBREL", held))
        device.acknowledge("PUBCOMP", held)
        self.assertEqual(device.receive().payload, b"next")

    def interrupt_qos_2(self, node, client_id):
        """Returns the id of a message that the client has got, but not answered."""
        device = self.subscriber(node, client_id, client_id, 2, **STORED)
        self.connect(node).publish(client_id, b"once", 2)
        held = device.next().id
        device.disconnect()
        return held

    def test_a_repeated_pubrec_does_not_release_a_message_that_comes_again(self):
        node = self.start({"mqtt.durable_queue_type": "quorum"})
        node.ctl("set_policy", "later", "^mqtt-", '{"delayed-retry-type": "all", "delayed-retry-min": 600000}')
        held = self.interrupt_qos_2(node, "device")
        await_that(lambda: node.rows("list_consumers") == [], "the message has returned")
        device = self.connect(node, "device", **STORED)
        device.acknowledge("PUBREC", held)
        device.publish("device", b"newer")
        self.assertEqual(device.next().payload, b"newer")

    def test_an_urgent_message_does_not_release_the_ids_of_those_behind_it(self):
        node = self.start({"mqtt.durable_queue_type": "quorum"})
        held = self.interrupt_qos_2(node, "device")
        node.client().publish_confirmed("mqtt-subscription-deviceqos1", [b"urgent"], priority=9)
        device = self.connect(node, "device", **STORED)
        packets = {(each.type, each.id) for each in (device.next(), device.next())}
        self.assertIn(("PUBLISH", held), packets)
        self.assertNotIn(("PUBREL", held), packets)

    def test_a_refused_share_ends_the_session_only_once_and_keeps_its_messages(self):
        node = self.start()
        node.ctl("add_user", *ANN)
        node.ctl("set_permissions", "ann", *[".*"] * 3)
        self.subscriber(node, "$share/g/jobs", "worker", login=ANN, **STORED).disconnect()
        self.connect(node).publish("jobs", b"job")
        node.ctl("set_permissions", "ann", ".*", ".*", "^amq.topic$")
        for has_session in (False, True):
            worker = self.connect(node, "worker", login=ANN, **STORED)
            self.assertEqual(worker.has_session, has_session)
            worker.disconnect()
        self.assertEqual(self.connect(node, "worker", login=ANN, **STORED).subscribe("$share/g/jobs"), 0x87)
        other = self.subscriber(node, "$share/g/jobs")
        self.assertEqual(other.receive().payload, b"job")
        other.disconnect()
        self.assertEqual(self.connect(node, "worker", login=ANN, **STORED).unsubscribe("$share/g/jobs"), (0,))
        await_that(lambda: not queues(node), "the share has ended")

    def test_unreleased_messages_have_a_limit(self):
        client = self.connect(self.start(), "x" * 4096, **STORED)
        most = dict(client.connack.properties)["receive_max"]
        self.assertLess(most, 1024)
        client.send(b"".join(client.encode_publish("t", qos=2) for _ in range(most + 1)))
        self.assertEqual(client.await_end(), 0x93)

    def test_another_user_cannot_leave_a_session_that_deceives_or_excludes_a_device(self):
        node = self.start()
        self.add_ann(node, "^own")
        self.connect(node, "first", **STORED).disconnect()
        self.assertFalse(self.connect(node, "first", login=ANN, **STORED).has_session)
        self.subscriber(node, "$share/g/secret", "second", **STORED).disconnect()
        connack = self.attempt(node, "second", login=ANN, **STORED).connack
        self.assertEqual((connack.codes, connack.retain), ((0,), False))

    def test_further_routing_keys_give_no_access(self):
        node = self.start()
        self.add_ann(node, r"^(t\.a\.|[^.]+$)")
        reader = self.subscriber(node, "+", "reader", login=ANN, receive_max=1)
        self.assertEqual(reader.subscribe("t.a.x/+"), 1)
        writer = self.connect(node)
        writer.publish("first", b"first")
        first = reader.next()
        self.assertEqual(writer.publish("secret/" + "x" * 300, b"long"), 0x10)
        writer.publish("secret.key", b"dotted")
        self.assertTrue(node.api("POST", "/exchanges/%2F/amq.topic/publish", {
            "routing_key": "t/a/x.y", "payload": "slashes", "payload_encoding": "string", "properties": {}})[1]["routed"])
        reader.unsubscribe("+")
        writer.publish("t.a.x/end", b"end")
        reader.acknowledge("PUBACK", first.id)
        self.assertEqual(reader.receive_until(b"end"), [])

    def test_a_retained_message_reaches_subscribers_although_its_sender_closes_at_once(self):
        node = self.start()
        reader = self.subscriber(node, "sensors/+")
        for number in range(10):
            with self.connect(node) as sensor:
                sensor.publish(f"sensors/{number}", b"%d" % number, qos=0, retain=True)
            self.assertEqual(reader.receive().payload, b"%d" % number)

    def test_a_release_of_an_unknown_id_is_not_stored(self):
        node = self.start()
        self.assertEqual(self.attempt(node, "x" * 4097).connack.codes, (0x85,))
        client = self.connect(node, "x" * 4096, **STORED)
        before = node.rows("stream_status", STATE)[0]["offset"]
        for packet_id in range(1, 100):
            client.acknowledge("PUBREL", packet_id)
            self.assertEqual(client.expect("PUBCOMP").codes, (0x92,))
        self.assertLess(node.rows("stream_status", STATE)[0]["offset"], before + 10)

    def test_stored_sessions_leave_memory_for_other_clients(self):
        node = self.start()
        node.ctl("set_vhost_limits", '{"max-memory-bytes": 4000000}')
        for number in range(1000):
            with self.attempt(node, f"{number:04000}", **STORED) as client:
                if client.connack.codes != (0,):
                    break
        self.assertEqual(client.connack.codes, (0x97,))
        self.assertLess(number, 200)
        self.assertEqual(self.subscriber(node, "t").publish("t"), 0)

    def test_wills_wait_at_a_quota(self):
        node = self.start()
        self.subscriber(node, "wills", "mourner", **STORED).disconnect()
        node.ctl("set_vhost_limits", '{"max-stored-bytes": 50000}')
        for _ in range(100):
            self.connect(node, "flapping", will={"topic": "wills", "payload": bytes(3000), "qos": 1}).drop()
        self.connect(node, "last", will={"topic": "wills", "payload": b"last" + bytes(3000), "qos": 1}).drop()
        node.await_log("mqtt.will_refused")
        self.assertEqual(self.attempt(node, will={"topic": "wills", "payload": bytes(60_000)}).connack.codes, (0x97,))
        node.ctl("clear_vhost_limits")
        self.assertLess(len(self.connect(node, "mourner", **STORED).receive_until(b"last" + bytes(3000))), 50)

    def test_wills_that_wait_for_an_alarm_survive_many_changes(self):
        node = self.start()
        reader = self.subscriber(node, "wills", **STORED)
        leaving = {at: self.connect(node, name, will={"topic": "wills", "payload": name, "qos": 1})
                   for at, name in ((45, "z-old"), (215, "a-new"))}  # Wills are sent in the order of their clients.
        node.ctl("set_vm_memory_high_watermark", "absolute", "1")
        await_that(lambda: node.attempt("check_alarms").returncode != 0, "there is an alarm")
        hello = mqtt.packet("CONNECT", mqtt.string("MQTT") + b"\4\xc2\0\0" + b"".join(map(mqtt.string, ("", *node.login))))
        for number in range(300):  # Each connection changes the state twice. A queue checks the latest 65,536 stamps.
            if number in leaving:
                leaving[number].drop()
            others = [socket.create_connection(("127.0.0.1", node.mqtt_port)) for _ in range(200)]
            for each in others:
                each.sendall(hello)
            for each in others:
                with each:
                    self.assertEqual(each.recv(4), b"\x20\2\0\0")
                    each.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        node.ctl("set_vm_memory_high_watermark", "0.6")
        self.assertEqual({reader.receive().payload for _ in leaving}, {b"z-old", b"a-new"})

    def test_a_user_cannot_resume_topics_that_it_may_not_read(self):
        node = self.start()
        self.add_ann(node, "^own")
        owner = self.subscriber(node, "secret", "device", **STORED)
        self.assertEqual(self.attempt(node, "device", login=ANN, **STORED).connack.codes, (0x87,))
        owner.publish("secret", b"still connected")
        self.assertEqual(owner.receive().payload, b"still connected")

    def test_revoked_permissions_end_subscriptions_and_wills(self):
        node = self.start()
        self.add_ann(node, "^own")
        reader = self.subscriber(node, "own/#")
        will = {"topic": "own/will", "payload": b"forbidden", "qos": 1}
        self.connect(node, "gone", login=ANN, will=will | {"will_delay": 600}, **STORED).drop()
        client = self.subscriber(node, "own/a", "present", login=ANN, will=will)
        node.ctl("set_topic_permissions", "ann", "amq.topic", "^$", "^$")
        self.assertEqual(client.await_end(), 0x87)
        node.ctl("delete_mqtt_session", "gone")
        node.await_log("mqtt.will_refused")
        reader.publish("own/end", b"end")
        self.assertEqual(reader.receive_until(b"end"), [])

    def test_users_and_policies_cannot_touch_the_state(self):
        node = self.start()
        self.connect(node).publish("t", b"kept", retain=True)
        node.ctl("set_policy", "all", ".*", '{"max-age": "1s"}')
        self.assertEqual([row["policy"] for row in node.rows("list_queues", "name", "policy")], [""])
        self.assertIn(node.api("DELETE", f"/queues/%2F/{STATE}")[0], (401, 403))
        client = node.client()
        client.say("basic.consume", {"queue": STATE})
        self.assertEqual(client.next().name, "channel.close")
        self.assertEqual(node.api("GET", "/definitions")[1]["queues"], [])

    def test_sessions_and_retained_messages_survive_a_crash_and_wills_follow_it(self):
        node = self.start()
        self.subscriber(node, "t/#", "device", **STORED).disconnect()
        self.connect(node, will={"topic": "t/will", "payload": b"will", "qos": 1}).publish("t/a", b"kept", retain=True)
        node.restart()
        self.assertEqual(payloads(self.connect(node, "device", **STORED).receive_until(b"will")), [b"kept"])
        self.assertEqual(self.subscriber(node, "t/+").receive()[4:7], (b"kept", 1, True))

    def test_expiry_deletes_the_queues_of_sessions_and_shares(self):
        node = self.start()
        self.subscriber(node, "t", "stays", **STORED).disconnect()
        client = self.subscriber(node, "t", "expires", **STORED)
        self.assertEqual((client.subscribe("u", 0), client.subscribe("$share/g/t")), (0, 1))
        self.assertEqual(len(queues(node)), 4)
        client.disconnect(session_expiry=1)
        await_that(lambda: queues(node) == {"mqtt-subscription-staysqos1"}, "only one session is left")
        self.assertFalse(self.connect(node, "expires", **STORED).has_session)

    def test_an_imported_queue_becomes_a_session(self):
        node = self.start()
        name = "mqtt-subscription-oldqos1"
        self.assertLess(node.api("POST", "/definitions", {
            "queues": [{"vhost": "/", "name": name, "durable": True, "auto_delete": False, "arguments": {"x-expires": 86400000}}],
            "bindings": [{"vhost": "/", "source": "amq.topic", "destination": name, "destination_type": "queue",
                          "routing_key": "v1.0.*", "arguments": {}}]})[0], 300)
        self.connect(node).publish("v1.0/a", b"waits")
        self.await_end(node, self.abandon(node, "old", True, b""))
        client = self.connect(node, "old", version=4, clean=False)
        self.assertEqual((client.has_session, client.receive()[3:5]), (True, ("v1.0/a", b"waits")))

    def test_a_full_queue_refuses_visibly(self):
        node = self.start()
        node.ctl("set_policy", "short", "^mqtt-", '{"max-length": 1, "overflow": "reject-publish"}')
        self.subscriber(node, "t", "device", **STORED).disconnect()
        self.assertEqual([self.connect(node, **STORED).publish("t", qos=qos) for qos in (1, 1, 2)], [0, 0x97, 0x97])
        old = self.connect(node, version=4)
        old.send(old.encode_publish("t", qos=1))
        self.assertEqual(old.next().type, "CLOSED")

    def test_retained_messages_have_a_limit(self):  # GHSA-5jgm-jxp7-gwjh
        node = self.start({"mqtt.retained_message_store.max_messages": 2})
        client = self.connect(node)
        self.assertEqual([client.publish(topic, b"x", retain=True) for topic in "abca"], [0x10, 0x10, 0x97, 0x10])
        client.publish("a", b"x", retain=True, expiry=1)
        await_that(lambda: client.publish("c", b"x", retain=True) == 0x10, "the expired message makes room")

    def test_a_step_of_the_wall_clock_expires_no_retained_message(self):
        with_mqtt(node := Node())
        clock = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "clock"
        clock.write_bytes(struct.pack("=q", 0))
        node.command[:0] = ["env", f"LD_PRELOAD={programs.path('warren-wall-clock.so')}",
                            "ASAN_OPTIONS=allocator_release_to_os_interval_ms=-1",
                            f"CHAOS_WALL_CLOCK={clock}"]
        self.connect(self.enterContext(node)).publish("t", b"kept", retain=True, expiry=3600)
        with clock.open("r+b") as file:
            file.write(struct.pack("=q", 7200))
        node.await_log("node.clock_stepped")
        reader = self.subscriber(node, "t")
        reader.publish("t", b"end")
        self.assertEqual(payloads(reader.receive_until(b"end")), [b"kept"])
        self.assertGreater(node.rows("list_retained_messages", "seconds_left")[0]["seconds_left"], 3000)

    def test_a_subscriber_connects_during_an_alarm(self):
        node = self.start()
        self.connect(node).publish("t", b"kept", retain=True)
        node.ctl("set_vm_memory_high_watermark", "absolute", "1")
        writer = self.connect(node, "writer")
        writer.send(writer.encode_publish("t", b"later", 1))
        reader = self.subscriber(node, "t")
        self.assertEqual(reader.receive().payload, b"kept")
        await_that(lambda: {"client_id": "writer", "state": "blocked"} in node.rows("list_mqtt_connections", "client_id", "state"),
                   "the publisher is blocked")
        node.ctl("set_vm_memory_high_watermark", "0.6")
        self.assertEqual(reader.receive().payload, b"later")

    def test_doctor_names_a_shared_client_id_and_dropped_messages_but_no_offline_session(self):
        node = self.start({"warren.mqtt.qos0_backlog_max": "100KB"})
        self.subscriber(node, "offline", "offline", **STORED).disconnect()
        self.subscriber(node, "t", "slow", qos=0)
        writer = self.connect(node)

        def findings():
            self.connect(node, "sensor-7")
            for topic in ("offline", "unheard", *"t" * 10):
                writer.publish(topic, bytes(100_000 if topic == "t" else 1))
            rows = json.loads(node.attempt("doctor", "--formatter", "json").stdout)
            return "client id taken over: sensor-7" in str(rows) and "slowqos0" in str(rows) and rows
        rows = await_that(findings, "doctor has both findings", 120, 1)
        self.assertLessEqual({"failing_client", "discarded_messages"}, {row["kind"] for row in rows})
        self.assertNotRegex(str(rows), "offlineqos1|unroutable")

    def test_a_subscriber_that_leaves_is_no_loss(self):
        node = self.start()
        self.subscriber(node, "t").disconnect()
        await_that(lambda: not queues(node), "its queue is deleted")
        self.assertNotIn("ended with their node", node.ctl("balance"))

    def test_the_http_api_lists_and_deletes(self):
        node = self.start()
        self.assertEqual(node.rows("list_mqtt_sessions"), [])
        client = self.subscriber(node, "t", "device", will={"topic": "w/1", "payload": b"gone", "retain": True}, **STORED)
        self.assertEqual(node.api("GET", "/mqtt/sessions/%2F")[1]["items"][0]["will_topic"], "w/1")
        self.assertEqual(node.api("DELETE", "/mqtt/sessions/%2F/device")[0], 204)
        self.assertEqual((client.await_end(), queues(node), node.rows("list_mqtt_sessions")), (0x98, set(), []))
        await_that(lambda: node.rows("list_retained_messages", "--topic", "w/+"), "the will is retained")
        self.assertEqual(node.api("GET", "/mqtt/retained/%2F")[1]["items"][0]["payload"], "gone")
        self.assertEqual([node.api("DELETE", "/mqtt/retained/%2F/w%2F1")[0] for _ in range(2)], [204, 404])

    def test_clients_wait_for_the_upgrade(self):
        node = self.start({"warren.cluster.protocol_max": 15})
        connack = self.attempt(node).connack
        self.assertEqual(connack.codes, (0x88,))
        self.assertIn("upgraded", dict(connack.properties)["reason_string"])

    def test_a_restore_has_the_sessions_and_sends_no_wills(self):
        node, backup = self.start(), self.enterContext(tempfile.TemporaryDirectory()) + "/backup"
        self.subscriber(node, "t/#", "device", **STORED).disconnect()
        self.connect(node, "present", will={"topic": "t/will", "payload": b"will", "qos": 1}).publish("t/a", b"kept", retain=True)
        node.ctl("backup", backup)
        self.assertIn("first upgrade", self.start({"warren.cluster.protocol_max": 15}).attempt("restore", backup).stderr)
        other = self.start()
        other.ctl("restore", backup)
        await_that(lambda: [row["client_id"] for row in other.rows("list_mqtt_sessions")] == ["device"], "the other session has ended")
        client = self.connect(other, "device", **STORED)
        client.publish("t/end", b"end")
        self.assertEqual(payloads(client.receive_until(b"end")), [b"kept"])
        self.assertEqual(self.subscriber(other, "t/a").receive().payload, b"kept")

    def test_packet_ids_from_after_a_backup_lose_no_message_after_its_restore(self):
        with_mqtt(old := Node(), new := Node())
        self.enterContext(old)
        reader, writer = self.subscriber(old, "t", "reader", 2, **STORED), self.connect(old, "writer", **STORED)
        writer.send(writer.encode_publish("t", b"on", 2, packet_id=1))
        writer.expect("PUBREC")
        reader.receive()
        backup = self.enterContext(tempfile.TemporaryDirectory()) + "/backup"
        old.ctl("backup", backup)
        writer.acknowledge("PUBREL", 1)
        writer.expect("PUBCOMP")
        writer.publish("t", b"off", 2, packet_id=2)
        held = reader.next().id
        old.kill()

        self.enterContext(new).ctl("restore", backup)
        self.connect(new, "writer", **STORED).publish("t", b"on", 2, packet_id=1)
        self.connect(new).publish("t", b"end")
        reader = self.connect(new, "reader", **STORED)
        before_end = itertools.takewhile(lambda each: each.payload != b"end", iter(reader.next, mqtt.Packet("CLOSED")))
        self.assertEqual([(each.type, each.payload) for each in before_end if each.id == held], [("PUBREL", None), ("PUBLISH", b"on")])

    def test_a_recent_snapshot_releases_the_ids_from_after_it(self):
        node, copy = self.start(), self.enterContext(tempfile.TemporaryDirectory()) + "/copy"
        self.subscriber(node, "t", "reader", 2, **STORED).disconnect()
        node.stop()
        shutil.copytree(node.data, copy, ignore=shutil.ignore_patterns("*.sock"))
        node.start()
        self.connect(node).publish("t", b"old", 2)
        held = self.connect(node, "reader", **STORED).next().id
        node.kill()
        # Like a snapshot of the volume, this keeps the folder by which the node would notice a copy.
        for path in [each for each in pathlib.Path(node.data).rglob("*") if not each.is_dir()]:
            path.unlink()
        shutil.copytree(copy, node.data, dirs_exist_ok=True)
        node.start()
        self.connect(node).publish("t", b"new", 2)
        reader = self.connect(node, "reader", **STORED)
        self.assertEqual(reader.next()[:2], ("PUBREL", held))
        self.assertEqual(reader.next().payload, b"new")

    def test_a_repetition_after_a_crash_needs_no_mark(self):
        node = self.start()
        self.subscriber(node, "t", "reader", **STORED).disconnect()
        for _ in range(2):
            writer = self.connect(node, "writer", **STORED)
            writer.send(writer.encode_publish("t", b"once", 2, packet_id=1))
            writer.expect("PUBREC")
            node.restart()
        self.connect(node).publish("t", b"end")
        self.assertEqual(payloads(self.connect(node, "reader", **STORED).receive_until(b"end")), [b"once"])

    @staticmethod
    def abandon(node, client_id, clean, packets):
        """Sends a client's earlier attempt of version 3.1.1, which the node sees only after the client has closed it."""
        texts = b"".join(map(mqtt.string, (client_id, *mqtt.ADMIN)))
        node.group.freeze()
        try:
            with socket.create_connection(("127.0.0.1", node.mqtt_port)) as earlier:
                earlier.sendall(mqtt.packet("CONNECT", mqtt.string("MQTT") + bytes([4, 0xc0 | 2 * clean, 0, 0]) + texts) + packets)
                return earlier.getsockname()[1]
        finally:
            node.group.thaw()

    @staticmethod
    def await_end(node, port):
        await_that(lambda: any("connection.closed" in line and f":{port}" in line for line in node.log().splitlines()),
                   "the node has ended that connection")

    def test_an_abandoned_connection_does_not_repeat_a_completed_exchange(self):
        node = self.start()
        reader = self.subscriber(node, "t")
        writer = self.connect(node, "writer", version=4, clean=False)
        writer.publish("t", b"once", 2)
        writer.disconnect()
        self.abandon(node, "writer", False, writer.encode_publish("t", b"once", 2, packet_id=1) + writer.encode_publish("t", b"end", 0))
        self.assertEqual(payloads(reader.receive_until(b"end")), [b"once"])

    def test_an_abandoned_connection_does_not_end_a_stored_session(self):
        node = self.start()
        self.subscriber(node, "t", "device", **STORED).disconnect()
        writer = self.connect(node, version=4)
        writer.publish("t", b"kept", 2)
        self.await_end(node, self.abandon(node, "device", True, b""))
        self.abandon(node, "sensor", True, writer.encode_publish("t", b"end", 1, packet_id=1))  # It ends no session.
        device = self.connect(node, "device", **STORED)
        self.assertTrue(device.has_session)
        self.assertEqual(payloads(device.receive_until(b"end")), [b"kept"])
        self.assertFalse(self.connect(node, "device", clean=True).has_session)

    def test_a_retained_message_is_routed_although_its_connection_is_reset(self):
        node = self.start()
        reader = self.subscriber(node, "t")
        for number in range(10):
            client = self.connect(node, will={"topic": "t", "payload": b"will"})
            client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            client.send(client.encode_publish("t", b"%d" % number, retain=True) + mqtt.packet("DISCONNECT"))
            client.drop()
        self.assertEqual(sorted(reader.receive().payload for _ in range(10)), [b"%d" % number for number in range(10)])

    def test_the_last_packets_are_executed_although_a_reset_follows(self):
        node = self.start()
        reader = self.subscriber(node, "state")
        for _ in range(10):
            client = self.connect(node, will={"topic": "state", "payload": b"will", "qos": 1})
            waits = mqtt.packet("SUBSCRIBE", b"\0\1\0" + mqtt.string("t") + b"\1")
            client.send(waits + client.encode_publish("state", b"goodbye", 1, retain=True) + mqtt.packet("DISCONNECT"))
            client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            client.drop()
        await_that(lambda: sum(row["connected"] for row in node.rows("list_mqtt_sessions")) == 1, "they are offline")
        reader.publish("state", b"end")
        self.assertEqual(payloads(reader.receive_until(b"end")), [b"goodbye"] * 10)

    def test_a_restore_does_not_append_to_the_state(self):
        node, backup = self.start(), self.enterContext(tempfile.TemporaryDirectory()) + "/backup"
        self.subscriber(node, "$share/g/jobs", "worker", **STORED).disconnect()
        self.connect(node).publish("jobs", b"old", retain=True)
        node.ctl("backup", backup)
        other = self.start()
        self.connect(other).publish("jobs", b"new", retain=True)
        self.assertIn("because an MQTT client has connected", other.attempt("restore", backup).stderr)
        self.assertIn("is left out", other.attempt("restore", backup, "--append").stderr)
        other.restart()
        self.assertEqual(self.subscriber(other, "jobs").receive().payload, b"new")
        self.connect(other, "brief", clean=False, session_expiry=2).disconnect()
        await_that(lambda: "brief" not in other.ctl("list_mqtt_sessions"), "the node has done its duties")
        self.assertEqual(self.subscriber(other, "$share/g/jobs").receive().payload, b"old")

    def test_a_client_that_never_reads_is_not_read(self):  # CVE-2023-28366
        client = self.connect(self.start())
        client.socket.settimeout(5)
        with self.assertRaises(TimeoutError):
            for _ in range(1000):
                client.send(mqtt.packet("PINGREQ") * 100_000)
