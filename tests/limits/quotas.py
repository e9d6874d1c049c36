"""Tests of the quotas of virtual hosts."""

import itertools
import socket
import time
import unittest

from tests.harness.amqp.player import Mismatch
from tests.harness.amqp.wire import Value
from tests.harness.ports import free_port
from tests.harness.stream_app import StreamApp, entry
from tests.harness.waiting import TIMEOUT, await_that
from tests.harness.warren import Cluster, Node

QUOTA = 1_000_000
BODY = b"x" * 100_000
PERSISTENT = {"delivery-mode": 2}
PRECONDITION_FAILED = 17  # Of the stream protocol.


class QuotaCase(unittest.TestCase):
    """Clients use `node` and `vhost`."""

    vhost = "%2F"

    def client(self, node=None):
        return (node or self.node).client(vhost=self.vhost.replace("%2F", "/"))

    def limit(self, name, value):
        """A new cluster refuses quotas until it knows that all nodes support them."""
        await_that(lambda: self.node.api("PUT", f"/vhost-limits/{self.vhost}/{name}", {"value": value})[0] == 204,
                   "the quota is set")

    def used(self, name, node=None):
        return (node or self.node).api("GET", f"/vhost-quotas/{self.vhost}")[1][0]["quotas"][name]["used"]

    def await_stored(self, above, node=None):
        await_that(lambda: (self.used("max-stored-bytes", node) or 0) > above, "the messages are measured")

    def waiting_letters(self):
        return sum(each.get("messages_dlx", 0) for each in self.node.api("GET", f"/queues/{self.vhost}")[1]
                   if "x-dead-letters-of" in each["arguments"])

    def declare(self, queue, **arguments):
        table = {f"x-{name.replace('_', '-')}": Value("S", each) for name, each in arguments.items()}
        answer = self.client().ask("queue.declare", {"queue": queue, "durable": True, "arguments": table})
        self.assertEqual(answer.name, "queue.declare-ok", answer)

    def fill(self, key, exchange="", body=BODY, node=None, **properties):
        """Publishes until the first nack. Returns the number of confirmed messages, and the client."""
        client = self.client(node)
        client.ask("confirm.select", {})
        for confirmed in range(30):
            before = self.used("max-stored-bytes", node) or 0
            client.publish(exchange, key, body, **PERSISTENT, **properties)
            if client.next(TIMEOUT).name == "basic.nack":
                return confirmed, client
            self.await_stored(before, node)  # A node that measures late admits a further message.
        self.fail("the vhost has stored three times its quota")


class QuotasTest(QuotaCase):
    """Each test has a virtual host of its own."""

    @classmethod
    def setUpClass(cls):
        cls.stomp_port = free_port()
        cls.node = cls.enterClassContext(Node(management=True, settings={
            "warren.plugins.rabbitmq_stomp": "true", "stomp.listeners.tcp.1": f"127.0.0.1:{cls.stomp_port}"}))

    def setUp(self):
        self.vhost = self.id().rsplit(".", 1)[1]
        self.node.api("PUT", f"/vhosts/{self.vhost}", {})
        self.node.api("PUT", f"/permissions/{self.vhost}/{self.node.login[0]}",
                      dict.fromkeys(("configure", "write", "read"), ".*"))
        self.declare("q")

    def test_a_full_vhost_stops_only_itself_and_says_why(self):
        self.limit("max-stored-bytes", QUOTA)
        confirmed, client = self.fill("q")
        self.assertEqual(confirmed, 9)
        self.assertIn("max-stored-bytes", client.next(channel=0).fields["reason"])
        status, answer = self.node.api("POST", f"/exchanges/{self.vhost}/amq.default/publish", {
            "properties": {}, "routing_key": "q", "payload": BODY.decode(), "payload_encoding": "string"})
        self.assertGreaterEqual(status, 400)
        self.assertIn("max-stored-bytes", answer["reason"])
        other = self.node.client()
        other.ask("queue.declare", {"queue": "other", "durable": True})
        other.publish_confirmed("other", [BODY] * 12)
        self.assertEqual(len(self.client().take_all("q")), confirmed)
        self.assertEqual(client.next(TIMEOUT, channel=0).name, "connection.unblocked")

    def test_streams_delayed_and_unacknowledged_messages_count(self):
        self.limit("max-stored-bytes", QUOTA)
        self.declare("s", queue_type="stream")
        client = self.client()
        client.ask("exchange.declare", {"exchange": "later", "type": "x-delayed-message",
                                        "arguments": {"x-delayed-type": Value("S", "direct")}})
        client.ask("queue.bind", {"queue": "q", "exchange": "later", "routing-key": "q"})
        self.client().publish_confirmed("s", [BODY] * 3)
        self.client().publish_confirmed("q", [BODY] * 3)
        client.ask("basic.consume", {"queue": "q"})
        self.await_stored(6 * len(BODY))
        self.assertEqual(self.fill("q", "later", headers={"x-delay": Value("l", 10**9)})[0], 3)

    def test_acknowledgements_overtake_the_messages_that_wait(self):
        self.limit("max-stored-bytes", QUOTA)
        client = self.client()
        client.ask("basic.qos", {"prefetch-count": 1})
        client.ask("basic.consume", {"queue": "q"})
        for number in range(20):
            client.publish("", "q", b"%02d" % number + BODY)
        self.assertEqual(client.next(TIMEOUT, channel=0).name, "connection.blocked")
        for number in range(20):
            frame = client.next(TIMEOUT)
            self.assertEqual(int(frame.body[:2]), number)
            client.say("basic.ack", {"delivery-tag": frame.fields["delivery-tag"]})

    def test_a_consumer_gets_back_the_messages_that_cannot_wait_and_the_log_shows_it(self):
        self.limit("max-stored-bytes", 2)
        client = self.client()
        client.ask("basic.consume", {"queue": "q"})
        for _ in range(90):
            client.publish("", "q", BODY)
        self.assertEqual(client.next(TIMEOUT).fields["reply-code"], 406)
        self.node.await_log("PRECONDITION_FAILED - quota max-stored-bytes (2)")

    def test_a_shovel_moves_messages_within_a_full_vhost(self):
        self.declare("target")
        self.limit("max-stored-bytes", QUOTA)
        confirmed, _ = self.fill("q")
        uri = f"amqp:///{self.vhost}"
        self.node.api("PUT", f"/parameters/shovel/{self.vhost}/s", {"value": {
            "src-uri": uri, "src-queue": "q", "dest-uri": uri, "dest-queue": "target"}})
        client, moved = self.client(), []
        await_that(lambda: moved.extend(client.take_all("target")) or len(moved) == confirmed, "all messages move")

    def test_a_blocked_publisher_can_delete_its_queue(self):
        self.limit("max-stored-bytes", QUOTA)
        client = self.client()
        for _ in range(12):
            client.publish("", "q", BODY)
        self.assertEqual(client.next(TIMEOUT, channel=0).name, "connection.blocked")
        self.assertGreaterEqual(client.ask("queue.delete", {"queue": "q"}).fields["message-count"], 9)
        self.assertEqual(client.ask("channel.close", {}).name, "channel.close-ok")

    def test_a_close_waits_for_room_but_not_for_ever(self):
        self.limit("max-stored-bytes", 1)
        close = {"reply-code": 200}
        channel, connection, patient = self.client(), self.client(), self.client()
        for client in (channel, connection, patient):
            client.publish("", "q", b"waits")
            self.assertEqual(client.next(TIMEOUT, channel=0).name, "connection.blocked")
        channel.say("channel.close", close)
        connection.say("connection.close", close, channel=0)
        for client, number, name in ((channel, 1, "channel"), (connection, 0, "connection")):
            self.assertIn("max-stored-bytes", client.next(TIMEOUT, channel=number).fields["reply-text"])
            self.assertEqual(client.next(TIMEOUT, channel=number).name, f"{name}.close-ok")
        self.limit("max-stored-bytes", -1)
        self.assertEqual(patient.ask("channel.close", close).name, "channel.close-ok")
        self.assertEqual(len(await_that(lambda: self.client().take_all("q"), "the message arrives")), 1)

    def test_a_stomp_publisher_waits_for_room(self):
        self.limit("max-stored-bytes", 1)
        stomp = self.enterContext(socket.create_connection(("127.0.0.1", self.stomp_port), TIMEOUT))
        user, password = self.node.login
        stomp.sendall(f"CONNECT\nlogin:{user}\npasscode:{password}\nhost:{self.vhost}\n\n\0"
                      "SEND\ndestination:/amq/queue/q\nreceipt:1\n\nbody\0".encode())
        await_that(lambda: {"vhost": self.vhost, "state": "blocked"} in self.node.rows(
            "list_connections", "vhost", "state"), "the publisher is blocked")
        self.limit("max-stored-bytes", -1)
        self.assertIn(b"RECEIPT\n", stomp.makefile("rb"))

    def test_rates_delay_connections_and_declarations(self):
        client = self.client()
        for name, request in (("max-connection-rate", self.client),
                              ("max-declaration-rate", lambda: client.ask("queue.declare", {"queue": "new"}))):
            began = time.monotonic()
            self.limit(name, 10)
            for _ in range(13):
                request()
            self.assertGreaterEqual(time.monotonic() - began, 0.29)
            self.limit(name, 0)
        self.assertIn("max-declaration-rate", client.ask("queue.declare", {"queue": "new"}).fields["reply-text"])
        self.assertRaisesRegex(Mismatch, "max-connection-rate", self.client)
        self.assertEqual(self.node.api("DELETE", f"/queues/{self.vhost}/q")[0], 204)

    def test_queues_in_memory_get_half_of_the_memory_quota_also_by_dead_letters(self):
        self.declare("source", queue_type="quorum", dead_letter_exchange="", dead_letter_routing_key="volatile")
        client = self.client()
        client.ask("queue.declare", {"queue": "volatile", "durable": False})
        self.limit("max-memory-bytes", 2 * QUOTA)
        confirmed, publisher = self.fill("volatile")
        self.assertEqual(confirmed, 9)
        self.assertIn("max-memory-bytes", publisher.next(channel=0).fields["reason"])
        self.client().publish_confirmed("source", [BODY * 3])
        frame = client.ask("basic.get", {"queue": "source"})
        client.say("basic.reject", {"delivery-tag": frame.fields["delivery-tag"], "requeue": False})
        await_that(self.waiting_letters, "the dead letter waits")
        client.ask("queue.purge", {"queue": "volatile"})
        await_that(lambda: client.take_all("volatile"), "the dead letter arrives", 2 * TIMEOUT)

    def test_letters_that_die_again_by_themselves_keep_the_rate(self):
        self.declare("first", dead_letter_exchange="", dead_letter_routing_key="second")
        self.declare("second", dead_letter_exchange="", dead_letter_routing_key="a")
        self.declare("a")
        client = self.client()
        client.publish_confirmed("first", [b"x"] * 100)
        self.limit("max-message-rate", 1)
        for queue in ("second", "first"):
            self.node.ctl("set_policy", "-p", self.vhost, queue, f"^{queue}$", '{"max-length": 0}')
        await_that(self.waiting_letters, "letters wait")
        self.node.ctl("clear_vhost_limits", "-p", self.vhost)
        await_that(lambda: client.ask("queue.declare", {"queue": "a", "passive": True}).fields["message-count"] == 100,
                   "all letters arrive")

    def bind_many(self, count):
        client = self.client()
        for number in range(count):
            client.ask("queue.declare", {"queue": f"t{number}"})
            client.ask("queue.bind", {"queue": f"t{number}", "exchange": "amq.fanout"})

    def test_the_rate_counts_a_message_once_for_each_eight_queues(self):
        self.bind_many(40)
        client = self.client()
        began = time.monotonic()
        self.limit("max-message-rate", 10)
        for _ in range(4):
            client.publish("amq.fanout", "", b"x")
        await_that(lambda: client.ask("queue.declare", {"queue": "t0", "passive": True}).fields["message-count"] == 4,
                   "the messages arrive")
        self.assertGreaterEqual(time.monotonic() - began, 0.99)  # They count as 20, and 10 pass at once.

    def test_letters_for_many_queues_keep_the_rate(self):
        self.bind_many(9)
        self.declare("source", dead_letter_exchange="amq.fanout")
        client = self.client()
        client.publish_confirmed("source", [b"x"] * 100)
        self.limit("max-message-rate", 1)
        self.node.ctl("set_policy", "-p", self.vhost, "source", "^source$", '{"max-length": 0}')
        await_that(self.waiting_letters, "letters wait")
        self.node.ctl("clear_vhost_limits", "-p", self.vhost)
        await_that(lambda: client.ask("queue.declare", {"queue": "t0", "passive": True}).fields["message-count"] == 100,
                   "all letters arrive")

    def test_letters_that_multiply_again_keep_the_rate(self):
        self.bind_many(1)
        self.declare("source", dead_letter_exchange="amq.fanout")
        client = self.client()
        client.ask("queue.bind", {"queue": "source", "exchange": "amq.fanout"})
        client.publish_confirmed("source", [b"x"] * 20)
        self.limit("max-message-rate", 1)

        def reject():
            if (frame := client.ask("basic.get", {"queue": "source"})).name == "basic.get-ok":
                client.say("basic.reject", {"delivery-tag": frame.fields["delivery-tag"], "requeue": False})
        await_that(lambda: reject() or self.waiting_letters(), "letters wait", 15, every=0.01)

    def declare_history(self, client, name):
        client.ask("exchange.declare", {"exchange": name, "type": "x-recent-history"})

    def test_the_rate_counts_a_message_once_for_each_eight_histories(self):
        client = self.client()
        for number in range(40):
            self.declare_history(client, f"h{number}")
            client.ask("exchange.bind", {"destination": f"h{number}", "source": "amq.fanout"})
        self.bind_many(1)
        began = time.monotonic()
        self.limit("max-message-rate", 10)
        for _ in range(4):
            client.publish("amq.fanout", "", b"x")
        await_that(lambda: client.ask("queue.declare", {"queue": "t0", "passive": True}).fields["message-count"] == 4,
                   "the messages arrive")
        self.assertGreaterEqual(time.monotonic() - began, 0.99)  # They count as 20, and 10 pass at once.

    def fill_history(self, bodies, *queues):
        client = self.client()
        client.ask("exchange.declare", {"exchange": "history", "type": "x-recent-history",
                                        "arguments": {"x-recent-history-length": Value("I", len(bodies))}})
        for queue in queues:
            self.declare(queue)
        for body in bodies:
            client.publish("history", "", body)
        client.ask("queue.declare", {"queue": queues[0], "passive": True})
        return client

    def take(self, queue, count):
        client = self.client()
        client.ask("basic.consume", {"queue": queue, "no-ack": True})
        return [client.next(3 * TIMEOUT).body for _ in range(count)]

    def test_a_history_waits_for_the_rate(self):
        bodies = [b"%d" % number for number in range(200)]
        client = self.fill_history(bodies, "first", "second")
        self.limit("max-message-rate", 5)  # A history counts as 25 messages.
        for queue in ("first", "second"):
            client.ask("queue.bind", {"queue": queue, "exchange": "history"})
        self.assertEqual([self.take(queue, 200) for queue in ("first", "second")], [bodies, bodies])

    def test_a_history_waits_for_room(self):
        bodies = [BODY + b"%d" % number for number in range(20)]
        client = self.fill_history(bodies, "late")
        self.limit("max-stored-bytes", QUOTA)
        client.ask("queue.bind", {"queue": "late", "exchange": "history"})
        self.assertEqual(self.take("late", 20), bodies)

    def test_a_history_that_can_neither_pass_nor_wait_is_logged(self):
        client = self.fill_history([BODY] * 20, "first", "second")
        self.limit("max-byte-rate", 1000)
        self.limit("max-memory-bytes", 3_000_000)
        for queue in ("first", "second"):
            client.ask("queue.bind", {"queue": queue, "exchange": "history"})
        self.node.await_log("exchange.history_skipped")

    def test_the_copies_of_a_history_count_as_memory(self):
        queues = [f"t{number}" for number in range(8)]
        client = self.fill_history([b""] * 2000, *queues)
        self.limit("max-memory-bytes", 2_048_000)  # Half of it is for 8,000 messages.
        for queue in queues:
            client.ask("queue.bind", {"queue": queue, "exchange": "history"})
        lengths = [client.ask("queue.declare", {"queue": queue, "passive": True}).fields["message-count"] for queue in queues]
        self.assertLessEqual(sum(lengths), 10_000)
        self.assertGreater(sum(lengths), 0)

    def test_a_new_message_does_not_overtake_a_large_history(self):
        bodies = [BODY + b"%d" % number for number in range(100)]
        client = self.fill_history(bodies, "late")
        client.ask("queue.bind", {"queue": "late", "exchange": "history"})
        client.publish("history", "", b"new")
        self.assertEqual([body[-3:] for body in self.take("late", 101)], [body[-3:] for body in [*bodies, b"new"]])

    def test_a_queue_gets_a_second_history_while_it_stores_the_first(self):
        client = self.client()
        self.declare("both", queue_type="quorum")
        for name, body in (("large", BODY), ("small", b"x")):
            self.declare_history(client, name)
            for _ in range(20):
                client.publish(name, "", body)
        for name in ("large", "small"):
            client.ask("queue.bind", {"queue": "both", "exchange": name})
        await_that(lambda: client.ask("queue.declare", {"queue": "both", "passive": True}).fields["message-count"] == 40,
                   "both histories arrive", 20)

    def test_a_backlog_has_paid_for_the_memory_of_its_dead_letters(self):
        self.limit("max-memory-bytes", 2_048_000)  # Half of it is for 8,000 messages.
        self.declare("source", queue_type="quorum", overflow="reject-publish", dead_letter_exchange="amq.fanout",
                     dead_letter_strategy="at-least-once")
        self.client().publish_confirmed("source", [b""] * 7900)
        await_that(lambda: self.used("max-stored-bytes") >= 7900 * 128, "the messages are charged")
        client = self.client()
        client.ask("confirm.select", {})
        for confirmed in range(7900, 10_000):
            client.publish("", "source", b"")
            if client.next(TIMEOUT).name == "basic.nack":
                break
        else:
            self.fail("no quota bounds the number of messages")
        self.assertGreaterEqual(confirmed, 8000)
        self.assertIn("max-memory-bytes", client.next(TIMEOUT, channel=0).fields["reason"])
        worker = self.client()
        worker.ask("basic.consume", {"queue": "source"})
        tags = [worker.next(TIMEOUT).fields["delivery-tag"] for _ in range(confirmed)]
        worker.say("basic.nack", {"delivery-tag": tags[-1], "multiple": True, "requeue": False})
        await_that(lambda: self.node.api("GET", f"/queues/{self.vhost}/source")[1].get("messages_dlx") == confirmed,
                   "the letters are kept")
        self.assertGreaterEqual(self.used("max-memory-bytes"), 1_024_000)
        self.limit("max-memory-bytes", 1_000_000)  # A backlog beyond the quota locks out no consumer.
        consumer = self.client()
        consumer.ask("queue.bind", {"queue": "q", "exchange": "amq.fanout"})
        consumer.ask("basic.consume", {"queue": "q", "no-ack": True})
        for _ in range(confirmed):
            self.assertEqual(consumer.next(2 * TIMEOUT).name, "basic.deliver")
        self.assertEqual(client.next(TIMEOUT, channel=0).name, "connection.unblocked")

    def test_remembered_ids_count_as_memory(self):
        self.limit("max-memory-bytes", 60_000)
        client = self.client()
        client.ask("confirm.select", {})
        sequence = {"x-warren-producer-sequence": Value("l", 1)}
        for name, more, arguments in (
                ("x-deduplication-header", {}, {"x-message-deduplication": Value("t", True)}),
                ("x-warren-producer-id", sequence, {}),
                ("x-warren-producer-id", sequence, {"x-queue-type": Value("S", "stream")})):
            client.ask("queue.declare", {"queue": name, "durable": True, "arguments": arguments})
            numbers = itertools.count()

            def is_refused(name=name, more=more, numbers=numbers):
                for number in itertools.islice(numbers, 100):
                    client.publish("", name, b"", headers={name: Value("S", f"{number:0200}"), **more})
                    if client.next(TIMEOUT).name == "basic.nack":
                        return True
                return False
            await_that(is_refused, "the ids reach the quota")
            client.ask("queue.delete", {"queue": name})
            await_that(lambda: self.used("max-stored-bytes") == 0, "the ids are gone")

    def test_an_import_keeps_the_quotas_that_it_does_not_name(self):
        self.limit("max-stored-bytes", QUOTA)
        self.limit("max-queues", 5)
        self.node.api("POST", "/definitions", {"parameters": [
            {"vhost": self.vhost, "component": "vhost-limits", "name": "limits", "value": {"max-connections": 9}}]})
        self.assertEqual([row["value"] for row in self.node.api("GET", f"/vhost-limits/{self.vhost}")[1]],
                         [{"max-connections": 9, "max-stored-bytes": QUOTA}])

    def test_memory_refuses_new_clients_but_no_deletion(self):
        client, consumer = self.client(), self.client()
        consumer.ask("basic.consume", {"queue": "q"})
        self.limit("max-memory-bytes", 1)
        consumer.say("channel.open", {}, channel=2)
        self.assertEqual(consumer.next(TIMEOUT, channel=2).name, "channel.open-ok")
        self.assertRaisesRegex(Mismatch, "max-memory-bytes", self.client)
        self.assertIn("max-memory-bytes", client.ask("basic.consume", {"queue": "q"}).fields["reply-text"])
        self.assertEqual(self.node.api("DELETE", f"/queues/{self.vhost}/q")[0], 204)


class StreamQuotasTest(QuotaCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Node(management=True, streams=True,
                                              settings={"vm_memory_high_watermark.absolute": "200MiB"}))

    def connect(self):
        app = StreamApp(self.node)
        self.addCleanup(app.close)
        app.code("create", "s", {})
        return app

    def test_large_filters_are_refused_without_any_configuration(self):
        app = self.connect()
        filters = {f"filter.{number}": f"{number:04}" + "f" * 1000 for number in range(120)}
        self.assertIn(PRECONDITION_FAILED, (app.subscribe(number, "s", properties=filters) for number in range(256)))
        app.close()
        await_that(lambda: self.used("max-memory-bytes") < 100_000, "the memory is released")

    def test_a_connection_with_subscriptions_gets_errors_instead_of_waiting(self):
        app = self.connect()
        app.declare_publisher(1, "s")
        self.assertEqual(app.subscribe(1, "s", credit=0), 1)
        self.limit("max-stored-bytes", 1)
        app.publish(1, {1: entry(b"refused")})
        self.assertEqual(app.errors(), {1: PRECONDITION_FAILED})
        self.limit("max-stored-bytes", -1)
        app.append(1, 2, entry(b"stored"))


class DefaultQuotasTest(QuotaCase):
    def test_an_alarm_closes_no_slow_consumer_without_a_quota(self):
        self.node = self.enterContext(Node(management=True, settings={"vm_memory_high_watermark.absolute": "128MiB"}))
        self.declare("q")
        self.node.ctl("add_vhost", "other")
        self.node.ctl("set_vm_memory_high_watermark", "absolute", "2GB")
        for _ in range(12):
            self.client().publish_confirmed("q", [b"x" * 12_000_000])
        self.node.ctl("set_vm_memory_high_watermark", "absolute", "1")
        self.node.await_log("alarm.on")
        consumers = [self.client() for _ in range(12)]
        for each in consumers:
            each.ask("basic.qos", {"prefetch-count": 1})
            each.say("basic.consume", {"queue": "q"})
        await_that(lambda: self.used("max-memory-bytes") > 80_000_000 or "resource_error" in self.node.log(),
                   "the buffers are beyond the default quota")
        for each in consumers:
            self.assertEqual([each.next(TIMEOUT).name for _ in range(2)], ["basic.consume-ok", "basic.deliver"])


class UpgradeQuotasTest(QuotaCase):
    def test_default_quotas_do_not_fail_a_start_before_the_upgrade_is_complete(self):
        self.node = self.enterContext(Node(management=True, settings={
            "warren.cluster.protocol_max": 9, "default_limits.vhosts.all.pattern": "new",
            "default_limits.vhosts.all.max_queues": 5, "default_limits.vhosts.all.max_stored_bytes": QUOTA,
        }, definitions={"vhosts": [{"name": "/"}, {"name": "new"}]}))
        self.assertEqual(self.node.api("PUT", "/vhosts/newer", {})[0], 201)
        self.assertEqual([row["value"] for row in self.node.api("GET", "/vhost-limits")[1]], [{"max-queues": 5}] * 2)
        self.node.await_log("vhost.quotas_skipped")
        self.assertIn("upgrade", self.node.api("PUT", "/vhost-limits/new/max-stored-bytes", {"value": 1})[1]["reason"])


class ClusterQuotasTest(QuotaCase):
    def test_waiting_letters_do_not_take_the_room_of_a_node_that_restarts(self):
        nodes = self.enterContext(Cluster(management=True))
        self.node, late = nodes["a"], nodes["c"]
        self.limit("max-stored-bytes", 10 * QUOTA)
        client = self.client()
        self.client(late).ask("queue.declare", {"queue": "backlog", "durable": True})
        self.declare("source", queue_type="quorum", dead_letter_exchange="amq.fanout")
        for target in "abcdefgh":
            self.declare(target)
            client.ask("queue.bind", {"queue": target, "exchange": "amq.fanout"})
        client.publish_confirmed("backlog", [BODY] * 75)
        client.publish_confirmed("source", [BODY] * 20)
        self.node.ctl("set_policy", "source", "^source$", '{"max-length": 0}')
        await_that(self.waiting_letters, "letters wait")
        nodes.await_votes()
        late.stop()
        time.sleep(8)  # For their next attempts.
        late.start()
        stored = await_that(lambda: (used := self.used("max-stored-bytes") or 0) > 9 * QUOTA and used, "the use is known")
        self.assertLess(stored, 12.5 * QUOTA)

    def test_nodes_share_the_rates_and_the_size_of_headers_also_after_a_restart(self):
        nodes = self.enterContext(Cluster("abc", management=True))
        self.node = nodes["a"]
        self.limit("max-stored-bytes", QUOTA)
        self.declare("q", queue_type="classic")
        headers = {"h": Value("S", BODY.decode())}
        self.assertEqual(self.fill("q", body=b"", node=nodes["b"], headers=headers)[0], 9)
        nodes["a"].stop()
        await_that(lambda: self.used("max-stored-bytes", nodes["c"]) is None, "c does not know the use")
        nodes["a"].start()
        await_that(lambda: (self.used("max-stored-bytes", nodes["c"]) or 0) > 0.9 * QUOTA, "c knows the use")
        self.assertEqual(self.fill("q", node=nodes["c"])[0], 0)

        # Alone, each node would need a second for its 200 messages. Together they need 5 s, less their shares.
        began = time.monotonic()
        self.limit("max-message-rate", 100)
        for node in nodes.values():
            self.client(node).publish_confirmed("nowhere", [b""] * 200)
        self.assertGreater(time.monotonic() - began, 3.3)
