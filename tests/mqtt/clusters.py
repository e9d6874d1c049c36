"""MQTT while nodes and sites fail."""

import concurrent.futures
import itertools
import select
import shutil
import tempfile
import threading
import time

from tests.harness import mqtt
from tests.harness.sites import Sites
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster, Node
from tests.mqtt.nodes import STATE, STORED, MqttTest, payloads, with_mqtt

QUORUM = {"mqtt.durable_queue_type": "quorum"}


class WithCluster(MqttTest):
    def setUp(self):
        self.nodes = Cluster("abc", QUORUM | {"shards": 2})
        with_mqtt(*self.nodes.values())
        self.a, self.b, self.c = self.enterContext(self.nodes).values()

    def freeze(self, node):
        node.group.freeze()
        self.addCleanup(node.group.thaw)

    def hold_queue(self, topic):
        """Binds the classic queue q on node c to the topic, and freezes that node."""
        self.connect(self.a)
        self.nodes.await_votes()
        client = self.c.client()
        client.ask("queue.declare", {"queue": "q", "durable": True})
        client.ask("queue.bind", {"queue": "q", "exchange": "amq.topic", "routing-key": topic})
        self.freeze(self.c)


class ThreeNodes(WithCluster):
    def test_the_will_of_a_dead_node_is_sent_once_and_its_session_continues(self):
        reader = self.subscriber(self.b, "will")
        self.connect(self.a, will={"topic": "will", "payload": b"gone", "qos": 1})
        device = self.subscriber(self.a, "t", "device", **STORED)
        self.nodes.await_votes()
        reader.publish("t", b"in flight")
        sent = device.next()
        self.a.kill()
        again = self.connect(self.c, "device", **STORED).receive()
        self.assertEqual((again.id, again.dup, again.payload), (sent.id, True, b"in flight"))
        self.assertEqual(reader.receive().payload, b"gone")
        self.a.start()
        self.connect(self.a).publish("will", b"end")
        self.assertEqual(reader.receive_until(b"end"), [])

    def test_a_subscription_with_qos_0_does_not_tie_a_session_to_its_node(self):
        self.subscriber(self.a, "t", "device", qos=0, **STORED)
        self.nodes.await_votes()
        self.a.kill()
        self.assertEqual(self.connect(self.b).publish("t", b"news"), 0)
        self.assertEqual(self.connect(self.c, "device", **STORED).receive().payload, b"news")

    def test_subscribers_without_queues_get_the_messages_of_all_nodes(self):
        readers = [self.subscriber(node, "t", qos=0) for node in (self.a, self.b)]
        self.subscriber(self.c, "only/c", qos=0)
        self.nodes.await_votes()
        self.assertEqual(self.connect(self.c).publish("t", b"first"), 0)
        self.c.kill()
        publisher = self.b.client()
        publisher.ask("confirm.select", {})
        publisher.publish("amq.topic", "only.c", b"")
        self.assertEqual(publisher.next(120).name, "basic.ack")
        writer = self.connect(self.b)
        await_that(lambda: writer.publish("only/c") == 0x10, "the filters of the dead node have ended", 120)
        writer.publish("t", b"second")
        self.assertEqual([payloads(each.receive_until(b"second")) for each in readers], [[b"first"]] * 2)

    def test_a_frozen_node_gives_up_its_client_when_it_returns(self):
        old = self.subscriber(self.a, "t", "device", **STORED)
        self.nodes.await_votes()
        self.freeze(self.a)
        new = self.connect(self.b, "device", **STORED)
        self.a.group.thaw()
        old.await_end()
        self.connect(self.c).publish("t", b"for the new one")
        self.assertEqual(new.receive().payload, b"for the new one")

    def test_a_takeover_loses_no_retained_message_and_a_late_one_replaces_no_newer_one(self):
        self.connect(self.c).publish("cleared", b"first", retain=True)
        old = self.connect(self.b, "device")
        live = self.subscriber(self.c, "replaced")
        self.nodes.await_votes()
        self.freeze(self.b)
        late = (("cleared", b"late"), ("replaced", b"late"), ("kept", b"outdated"), ("kept", b"late"))
        old.send(b"".join(old.encode_publish(*each, retain=True) for each in late) + mqtt.packet("DISCONNECT"))
        new = self.connect(self.a, "device")
        new.publish("cleared", b"", retain=True)
        new.publish("replaced", b"new", retain=True)
        self.b.group.thaw()
        await_that(lambda: "kept" in self.c.ctl("list_retained_messages"), "the late message is stored")
        reader = self.subscriber(self.c, "#")
        self.assertEqual([(each.topic, each.payload) for each in (reader.receive(), reader.receive())], [("kept", b"late"), ("replaced", b"new")])
        live.publish("replaced", b"end")
        self.assertEqual(payloads(live.receive_until(b"end")), [b"new"])

    def test_a_connection_ends_only_when_its_will_is_deleted(self):
        client = self.connect(self.a, will={"topic": "will", "payload": b"false"})
        self.nodes.await_votes()
        self.freeze(self.b)
        self.freeze(self.c)
        client.send(mqtt.packet("DISCONNECT"))
        self.assertEqual(select.select([client.socket], [], [], 0.2)[0], [])
        self.b.group.thaw()
        client.await_end()

    def test_disconnect_cancels_the_will_although_a_message_waits_for_a_queue(self):
        reader = self.subscriber(self.b, "will")
        client = self.connect(self.a, "device", will={"topic": "will", "payload": b"false", "qos": 1}, **STORED)
        self.hold_queue("t")
        client.send(client.encode_publish("t", qos=2) + client.encode_publish("mark", b"x", retain=True) + mqtt.packet("DISCONNECT"))
        await_that(lambda: "mark" in self.a.ctl("list_retained_messages"), "the node has read the packets")
        self.connect(self.b, "device", **STORED).publish("will", b"end")
        self.assertEqual(reader.receive_until(b"end"), [])

    def test_a_will_that_waits_for_a_queue_survives_its_node(self):
        self.subscriber(self.b, "will", "offline", **STORED).disconnect()
        reader = self.subscriber(self.b, "will")
        client = self.connect(self.a, will={"topic": "will", "payload": b"gone", "qos": 1})
        self.hold_queue("will")
        self.c.kill()
        await_that(lambda: reader.publish("will", b"probe") == 0x83, "the queue is known to be down", 120)
        client.drop()
        reader.receive_until(b"gone")
        self.connect(self.a).disconnect()  # It follows the row of the waiting will.
        self.a.kill()
        self.c.start()
        self.a.start()
        consumer = self.c.client()
        consumer.ask("basic.consume", {"queue": "q", "no-ack": True})
        await_that(lambda: consumer.next().body == b"gone", "the queue gets the will")
        reader = self.connect(self.b, "offline", **STORED)
        reader.publish("will", b"end")
        self.assertEqual(payloads(reader.receive_until(b"end")).count(b"gone"), 1)

    def test_a_returned_client_does_not_overtake_its_will_in_a_slow_queue(self):
        names = [f"device{number}" for number in range(10)]
        devices = [self.connect(self.b, name, will={"topic": name, "payload": b"offline", "qos": 1}) for name in names]
        self.hold_queue("#")
        self.c.group.thaw()
        for _ in names:  # The shards of clients then have sessions with the queue, and are faster.
            self.connect(self.a).publish("device0", b"online")
        self.freeze(self.c)
        for device in devices:
            device.drop()
        with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
            devices = list(pool.map(lambda name: self.connect(self.a, name), names))
        for device in devices:
            device.send(device.encode_publish(device.id, b"online", 1))
        self.c.group.thaw()
        for device in devices:
            if device.expect("PUBACK").codes != (0,):  # The node was taken for dead.
                await_that(lambda: device.publish(device.id, b"online") == 0, "the queue is back")
        last = {each.fields["routing-key"]: each.body for each in self.c.client().take_all("q")}
        self.assertEqual(last, dict.fromkeys(names, b"online"))

    def test_a_client_gets_an_answer_without_a_majority(self):
        self.connect(self.a)
        self.nodes.await_votes()
        self.b.kill()
        self.c.kill()
        try:
            self.assertIn(self.attempt(self.a).connack.codes, ((0x88,), ()))
        except ConnectionError:
            pass  # The node has closed its listeners.

    def test_qos_2_is_exactly_once_while_nodes_die(self):
        self.subscriber(self.a, "t", "reader", 2, **STORED).disconnect()
        self.nodes.await_votes()
        received, sent, stops = [], [], threading.Event()
        threads = [threading.Thread(target=self.persist, args=each, daemon=True)
                   for each in (("writer", Writer(sent, stops)), ("reader", Reader(received)))]
        for thread in threads:
            thread.start()
        for node in (self.a, self.b, self.c):
            await_that(lambda before=len(received): len(received) > before + 200, "messages flow")
            node.restart()
            self.nodes.await_votes()
        stops.set()
        await_that(lambda: received[-1] == b"end", lambda: f"the last message arrives: {len(received)} of {len(sent)}")
        self.assertEqual(received, sent)

    def test_packet_ids_are_released_only_after_all_nodes_were_down(self):
        for name in ("rolling", "together"):
            self.subscriber(self.a, "t", name, 2, **STORED).disconnect()
        self.connect(self.a).publish("t", b"once", 2)
        self.nodes.await_votes()
        self.b.restart()
        self.assertEqual(self.connect(self.b, "rolling", **STORED).next().type, "PUBLISH")
        for node in self.nodes.values():
            node.kill()
        self.nodes.start()
        self.assertEqual(self.connect(self.b, "together", **STORED).next().type, "PUBREL")

    def persist(self, client_id, application):
        """Reconnects until the application has finished."""
        for node in itertools.islice(itertools.cycle(self.nodes.values()), 2000):
            try:
                with mqtt.Client(node.mqtt_port, client_id, **STORED) as client:
                    if client.connack.codes == (0,) and application.run(client):
                        return
            except (OSError, IndexError, AssertionError):  # The connection has ended within a packet.
                pass
            time.sleep(0.05)


class Writer:
    """Keeps ten messages with QoS 2 in flight, and repeats them as the specification demands."""

    def __init__(self, sent, stops):
        self._sent, self._stops, self._flight = sent, stops, {}  # The payload by id; None after PUBREC.

    def run(self, client):
        for number, payload in self._flight.items():
            client.send(client.encode_publish("t", payload, 2, packet_id=number, dup=True)) if payload else client.acknowledge("PUBREL", number)
        while self._flight or self._sent[-1:] != [b"end"]:
            while len(self._flight) < 10 and self._sent[-1:] != [b"end"]:
                self._sent.append(b"end" if self._stops.is_set() else b"%d" % len(self._sent))
                number = len(self._sent) % 65535 + 1
                self._flight[number] = self._sent[-1]
                client.send(client.encode_publish("t", self._sent[-1], 2, packet_id=number))
            answer = client.next()
            if answer.type == "PUBCOMP":
                del self._flight[answer.id]
            elif answer.type == "PUBREC" and answer.codes == (0,):
                self._flight[answer.id] = None
                client.acknowledge("PUBREL", answer.id)
            else:
                return False
        return True


class Reader:
    def __init__(self, received):
        self._received, self._unreleased = received, set()

    def run(self, client):
        while self._received[-1:] != [b"end"]:
            packet = client.next()
            if packet.type == "PUBLISH":
                if packet.id not in self._unreleased:
                    self._received.append(packet.payload)
                self._unreleased.add(packet.id)
                client.acknowledge("PUBREC", packet.id)
            elif packet.type == "PUBREL":
                self._unreleased.discard(packet.id)
                client.acknowledge("PUBCOMP", packet.id)
            else:
                return False
        return True


class ClassicQueues(MqttTest):
    def test_a_will_waits_for_a_stopped_node_and_is_routed_once(self):
        nodes = Cluster("abc")
        with_mqtt(*nodes.values())
        a, b, c = self.enterContext(nodes).values()
        self.subscriber(c, "state", "away", **STORED).disconnect()
        reader = self.subscriber(a, "state")
        nodes.await_votes()
        c.stop()
        self.connect(a, "device", will={"topic": "state", "payload": b"offline", "qos": 1}).drop()
        self.assertEqual(reader.receive().payload, b"offline")
        c.start()
        self.assertEqual(self.connect(b, "away", **STORED).receive().payload, b"offline")
        reader.publish("state", b"end")
        self.assertEqual(reader.receive_until(b"end"), [])

    def test_a_waiting_will_does_not_follow_the_messages_of_its_returned_client(self):
        nodes = Cluster("abc")
        with_mqtt(*nodes.values())
        a, b, c = self.enterContext(nodes).values()
        self.subscriber(c, "state", "away", **STORED).disconnect()
        reader = self.subscriber(a, "state")
        nodes.await_votes()
        c.stop()
        await_that(lambda: reader.publish("state", b"probe") == 0x83, "the queue is known to be down", 120)
        self.connect(a, "device", will={"topic": "state", "payload": b"offline", "qos": 1}).drop()
        reader.receive_until(b"offline")
        device = self.connect(b, "device")
        a.await_log("its client has returned")
        c.start()
        await_that(lambda: device.publish("state", b"online") == 0, "the queue is back")
        self.assertNotIn(b"offline", payloads(self.connect(b, "away", **STORED).receive_until(b"online")))


class TwoSites(MqttTest):
    def test_a_client_finds_its_session_after_a_failover_which_sends_no_wills(self):
        sites = Sites(settings=QUORUM)
        with_mqtt(*sites.nodes)
        self.enterContext(sites)
        self.subscriber(sites.east.node, "t/#", "device", **STORED).disconnect()
        self.connect(sites.east.node, will={"topic": "t/will", "payload": b"will", "qos": 1}).publish("t/a", b"kept", retain=True)
        sites.await_copy()
        sites.east.kill()
        sites.failover()
        await_that(lambda: len(sites.west.node.rows("list_mqtt_sessions")) == 1, "the other session has ended")
        client = self.connect(sites.west.node, "device", **STORED)
        client.publish("t/end", b"end")
        self.assertEqual(payloads(client.receive_until(b"end")), [b"kept"])
        self.assertEqual(self.subscriber(sites.west.node, "t/a").receive().payload, b"kept")

    def test_a_switchover_does_not_hide_a_restored_directory(self):
        sites = Sites(settings=QUORUM)
        with_mqtt(*sites.nodes)
        east = self.enterContext(sites).east.node
        self.subscriber(east, "t", "device", 2, **STORED).disconnect()
        await_that(lambda: not east.rows("list_mqtt_sessions")[0]["connected"], "the session is offline")

        def end():
            return max(row["committed_offset"] for row in east.rows("stream_status", STATE))
        before = end()
        east.ctl("set_global_parameter", "internal_restore_salt", '"as after a restore"')
        await_that(lambda: end() > before, "the session is rewritten")
        sites.await_copy()
        sites.switchover()
        self.connect(sites.west.node).publish("t", b"new", 2)
        self.assertEqual(self.connect(sites.west.node, "device", **STORED).next().type, "PUBREL")

    def test_a_restored_directory_does_not_spoil_later_backups(self):
        sites = Sites(settings=QUORUM, paired=False)
        with_mqtt(*sites.nodes)
        east = self.enterContext(sites).east.node
        self.subscriber(east, "t", "device", 2, **STORED).disconnect()
        east.stop()
        saved = shutil.copytree(east.data, east.folder / "saved", ignore=shutil.ignore_patterns("*.sock"))
        shutil.rmtree(east.data)
        saved.rename(east.data)
        east.start()
        east.await_log("node.may_be_restored")
        target = east.folder / "backup"
        east.ctl("backup", target)
        east.ctl("verify_backup", target)
        sites.west.node.ctl("restore", target)
        self.assertEqual([row["client_id"] for row in sites.west.node.rows("list_mqtt_sessions")], ["device"])

    def test_sessions_survive_a_switchover_and_its_return(self):
        sites = Sites(settings=QUORUM)
        with_mqtt(*sites.nodes)
        self.enterContext(sites)
        self.subscriber(sites.east.node, "t/#", "device", 2, **STORED).disconnect()

        def changes():
            return next(row["messages"] for row in sites.active.node.rows("list_queues", "name", "messages") if row["name"] == STATE)

        for name in ("a", "b"):
            writer = self.connect(sites.active.node, will={"topic": "unused", "payload": b""})  # Its end waits for the state.
            writer.publish(f"t/{name}", name.encode(), 2, retain=True)
            writer.disconnect()
            before = changes()
            sites.await_copy()
            sites.switchover()
            # If the roles changed again before that, the session would be in doubt.
            await_that(lambda: changes() > before, "the site has adopted the session")
        client = self.connect(sites.east.node, "device", **STORED)
        self.assertEqual([client.next().payload for _ in "ab"], [b"a", b"b"])
        self.assertEqual([row["topic"] for row in sites.east.node.rows("list_retained_messages")], ["t/a", "t/b"])


class AtSize(WithCluster):
    only_if_named = "it takes minutes"
    TOPICS = 1_000_000

    def assert_all_topics(self, node):
        def count():
            ended = node.attempt("list_retained_messages", "topic", "--silent")
            return ended.returncode == 0 and len(ended.stdout.splitlines())
        self.assertEqual(await_that(count, f"{node.name} lists the topics"), self.TOPICS)

    def test_a_million_topics_survive_a_restart_an_empty_disk_and_a_restore(self):
        writer = self.connect(self.a)
        for first in range(0, self.TOPICS, 1000):
            writer.send(b"".join(writer.encode_publish(f"{n // 100_000}/{n}", b"%020d" % n, retain=True) for n in range(first, first + 1000)))
        writer.publish("end")
        reader, began = self.subscriber(self.b, "3/#", qos=0), time.monotonic()
        self.assertEqual(len({reader.next().topic for _ in range(100_000)}), 100_000)
        print(f"100,000 retained messages took {time.monotonic() - began:.1f} s")
        for payload in [bytes(500_000)] * 400 + [b"last"]:  # The rows are copied when half of the stream is obsolete.
            self.assertLess(writer.publish("0/0", payload, retain=True), 0x80)
        await_that(lambda: all(row["first_offset"] > 0 for row in self.a.rows("stream_status", STATE)), "the stream is compacted", 200, 2)
        for node in self.nodes.values():
            node.kill()
        self.nodes.start()
        self.assert_all_topics(self.a)
        self.nodes.await_votes()
        self.c.kill()
        self.c.wipe()
        self.c.start()
        self.assert_all_topics(self.c)
        backup = self.enterContext(tempfile.TemporaryDirectory()) + "/backup"
        self.b.ctl("backup", backup)
        other = self.enterContext(Node())
        other.ctl("restore", backup)
        self.assert_all_topics(other)
