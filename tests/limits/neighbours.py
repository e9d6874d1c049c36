"""Tests that the messages and dead letters of one virtual host do not harm another one."""

import pathlib
import re
import socket
import struct
import unittest

from tests.harness.amqp import wire
from tests.harness.amqp.wire import Value
from tests.harness.stream_app import StreamApp
from tests.harness.waiting import TIMEOUT, await_that
from tests.harness.warren import Cluster, Node

LARGE = b"x" * 6_000_000
MANY_HEADERS = {f"{number:x}": Value("t", True) for number in range(4000)}


def declare(client, name, target, exchange="", exclusive=False):
    arguments = {"x-dead-letter-exchange": Value("S", exchange), "x-dead-letter-routing-key": Value("S", target)}
    client.ask("queue.declare", {"queue": name, "durable": not exclusive, "exclusive": exclusive, "arguments": arguments})


class FrozenTargetTest(unittest.TestCase):
    def setUp(self):
        nodes = self.enterContext(Cluster(settings={"shards": 1}))
        self.node, far = nodes["a"], nodes["c"]
        self.client = self.node.client()
        for number in range(4):
            far.client().ask("queue.declare", {"queue": f"far{number}", "durable": True})
            far.client().ask("queue.bind", {"queue": f"far{number}", "exchange": "amq.fanout"})
        self.client.ask("queue.declare", {"queue": "failed", "durable": True})
        declare(self.client, "source", "", "amq.fanout")
        self.node.ctl("set_policy", "p", "^source", '{"message-ttl": 0}')
        nodes.await_votes()
        self.addCleanup(far.kill)
        self.freeze = far.group.freeze

    def reject_behind_a_frozen_target(self, worker):
        worker.publish_confirmed("work", [b"order"])
        tag = worker.ask("basic.get", {"queue": "work"}).fields["delivery-tag"]
        self.freeze()
        self.client.publish_confirmed("source", [b"x" * 900_000] * 20)
        worker.say("basic.reject", {"delivery-tag": tag, "requeue": False})

    def test_an_exclusive_queue_keeps_its_last_letter(self):
        worker = self.node.client()
        declare(worker, "work", "failed", exclusive=True)
        self.reject_behind_a_frozen_target(worker)
        worker.close()
        await_that(lambda: self.client.take_all("failed"), "the letter arrives")

    def test_a_deleted_queue_keeps_its_last_letter(self):
        worker = self.node.client()
        declare(worker, "work", "failed")
        self.reject_behind_a_frozen_target(worker)
        worker.ask("queue.delete", {"queue": "work"})
        await_that(lambda: self.client.take_all("failed"), "the letter arrives")


class SharedFramesTest(unittest.TestCase):
    def test_small_messages_do_not_keep_the_large_ones_that_came_with_them(self):
        nodes = self.enterContext(Cluster("ab", settings={"shards": 1}))
        home, client, rounds, large = nodes["a"], nodes["b"].client(), 2500, bytes(200_000)
        for name, arguments in (("kept", {}), ("dropped", {"x-max-length": Value("l", 1)})):
            home.client().ask("queue.declare", {"queue": name, "arguments": arguments})
        client.ask("confirm.select", {})
        pair = b"".join(wire.method_frame(1, "basic.publish", {"routing-key": name})
                        + wire.content_frames(1, {}, body, client.connection.frame_max)
                        for name, body in (("dropped", large), ("kept", b"small")))
        before = home.group.resident_bytes()
        for number in range(1, rounds + 1):
            client.connection.send(pair)
            while client.next(TIMEOUT).fields["delivery-tag"] != 2 * number:
                pass
        self.assertLess(home.group.resident_bytes() - before, rounds * len(large) // 5)


class NeighboursTest(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Node(settings={"shards": 1}, management=True))

    def process(self):
        return pathlib.Path(f"/proc/{self.node.group.pids()[0]}")

    def used_memory(self):
        return self.node.api("GET", "/vhost-quotas/%2F")[1][0]["quotas"]["max-memory-bytes"]["used"] or 0

    def peak_bytes(self):
        return int(re.search(r"VmHWM:\s*(\d+)", (self.process() / "status").read_text())[1]) * 1024

    def test_letters_that_are_slow_to_route_delay_only_their_vhost(self):
        self.node.ctl("add_vhost", "slow")
        self.node.ctl("set_permissions", "-p", "slow", self.node.login[0], ".*", ".*", ".*")
        slow, quiet, worker = self.node.client(vhost="slow"), self.node.client(), self.node.client()
        declare(slow, "source", ".".join("a" * 127), "amq.topic")
        for number in range(64):
            key = ".".join("a*"[number >> bit & 1] for bit in range(6)) + ".#.a" * 58 + ".z"
            slow.ask("queue.bind", {"queue": "source", "exchange": "amq.topic", "routing-key": key})
        self.node.ctl("set_policy", "-p", "slow", "p", "", '{"message-ttl": 0}')
        slow.publish_confirmed("source", [b""] * 20_000 + [b"x" * 5_000_000])  # Routing takes a minute.

        quiet.ask("queue.declare", {"queue": "failed"})
        declare(worker, "work", "failed", exclusive=True)
        worker.publish_confirmed("work", [b"order"])
        tag = worker.ask("basic.get", {"queue": "work"}).fields["delivery-tag"]
        worker.say("basic.reject", {"delivery-tag": tag, "requeue": False})
        worker.close()

        await_that(lambda: quiet.take_all("failed"), "the letter arrives", TIMEOUT)

    def connect_to_slow_vhost(self):
        """Returns a client, and a key that takes milliseconds to reach the queue `q`."""
        self.node.ctl("add_vhost", "slow")
        self.node.ctl("set_permissions", "-p", "slow", self.node.login[0], ".*", ".*", ".*")
        setup = self.node.client(vhost="slow")
        setup.ask("queue.declare", {"queue": "q"})
        for number in range(64):
            pattern = ".".join("a*"[number >> bit & 1] for bit in range(6)) + ".#.a" * 58
            setup.ask("queue.bind", {"queue": "q", "exchange": "amq.topic", "routing-key": pattern})
        return setup, ".".join("a" * 127)

    def length(self, client):
        return client.ask("queue.declare", {"queue": "q", "passive": True}).fields["message-count"]

    def test_messages_that_wait_for_their_turn_outlast_the_end_of_their_socket(self):
        setup, key = self.connect_to_slow_vhost()
        clients = [self.node.client(vhost="slow") for _ in range(5)]
        self.node.group.freeze()
        for client in clients:
            for _ in range(20):
                client.publish("amq.topic", key, b"")
            client.connection.half_close()
        self.node.group.thaw()
        await_that(lambda: self.length(setup) == 100, "all messages arrive")

    def test_many_cheap_requests_take_turns_with_other_vhosts(self):
        setup, _ = self.connect_to_slow_vhost()
        self.node.ctl("set_vhost_limits", "-p", "slow", '{"max-stored-bytes": 1000000000}')
        quiet, clients = self.node.client(), [self.node.client(vhost="slow") for _ in range(50)]
        self.node.group.freeze()  # So all requests arrive in one turn.
        for client in clients:
            for _ in range(2000):
                client.say("basic.ack", {"delivery-tag": 0, "multiple": True})
            client.publish("", "q", b"")
        quiet.say("basic.qos", {"prefetch-count": 1})
        setup.say("queue.declare", {"queue": "q", "passive": True})
        self.node.group.thaw()

        self.assertEqual(quiet.next(TIMEOUT).name, "basic.qos-ok")
        self.assertLess(setup.next(TIMEOUT).fields["message-count"], 25)
        await_that(lambda: self.length(setup) == 50, "all messages arrive")

    def test_a_client_that_asks_without_end_before_its_login_is_closed(self):
        close = b"\x01\0\0\0\0\0\x0b\0\x0a\0\x32\0\xc8\0\0\0\0\0\xce"  # connection.close
        with socket.create_connection(("127.0.0.1", self.node.port)) as client:
            client.sendall(b"AMQP\0\0\x09\x01" + close * 8000)
            self.node.await_log("too many requests before the login")

    def test_large_frames_take_turns_with_other_vhosts(self):
        setup, _ = self.connect_to_slow_vhost()
        self.node.ctl("set_vhost_limits", "-p", "slow", '{"max-stored-bytes": 1000000000}')
        clients = [self.node.client(vhost="slow") for _ in range(50)]
        self.node.group.freeze()
        for client in clients:
            client.publish("", "nowhere", b"", headers={"h": Value("S", "x" * 60_000)})
            client.publish("", "q", b"")
        setup.say("queue.declare", {"queue": "q", "passive": True})
        self.node.group.thaw()

        self.assertLess(setup.next(TIMEOUT).fields["message-count"], 25)
        await_that(lambda: self.length(setup) == 50, "all messages arrive")

    def declare_streams(self, client, count):
        for number in range(count):
            client.ask("queue.declare", {"queue": f"s{number}", "durable": True,
                                         "arguments": {"x-queue-type": Value("S", "stream")}})
            client.ask("queue.bind", {"queue": f"s{number}", "exchange": "amq.fanout"})

    def cpu_ticks(self):
        return sum(map(int, (self.process() / "stat").read_text().rsplit(")", 1)[1].split()[11:13]))

    def check_conversion_takes_turns(self, streams, body, **properties):
        """A neighbour is served before half of the work is done."""
        (quiet, _), client = self.connect_to_slow_vhost(), self.node.client()
        self.declare_streams(client, streams)
        client.ask("confirm.select", {})
        before = self.cpu_ticks()
        for number in range(3):
            client.publish("amq.fanout", "", body, **properties, **{"message-id": str(number)})
        await_that(lambda: self.cpu_ticks() > before + 5, "the work has begun")
        for _ in range(3):
            quiet.ask("basic.qos", {"prefetch-count": 1})
        served = self.cpu_ticks()
        while client.next(TIMEOUT).fields["delivery-tag"] < 3:
            pass

        self.assertLess(served - before, (self.cpu_ticks() - before) / 2)
        client.ask("basic.qos", {"prefetch-count": 3})
        client.ask("basic.consume", {"queue": "s9", "arguments": {"x-stream-offset": Value("S", "first")}})
        self.assertEqual([client.next(TIMEOUT).properties["message-id"] for _ in range(3)], ["0", "1", "2"])

    def test_headers_for_streams_are_converted_in_turns(self):
        self.check_conversion_takes_turns(500, b"", headers=MANY_HEADERS)

    def test_encoded_bodies_for_streams_are_checked_in_turns(self):
        self.check_conversion_takes_turns(500, b"\0\x53\x76\x45" * 15_000, type="amqp-1.0")

    def test_records_that_consumers_skip_are_read_in_turns(self):
        self.node = self.enterContext(Node(settings={"shards": 1}, management=True, streams=True))
        (quiet, _), client = self.connect_to_slow_vhost(), self.node.client()
        self.declare_streams(client, 1)
        app, records = StreamApp(self.node), 65_535
        self.addCleanup(app.close)
        app.declare_publisher(0, "s0")
        app.append(0, 1, struct.pack(">BHII", 0x80, records, 4 * records, 4 * records) + bytes(4 * records))
        channels = range(2, 1502)
        for channel in channels:
            client.say("channel.open", {}, channel)
            client.say("basic.qos", {"prefetch-count": 1}, channel)
        client.ask("basic.qos", {"prefetch-count": 1})
        self.node.group.freeze()
        before = self.cpu_ticks()
        for channel in channels:
            client.say("basic.consume", {"queue": "s0", "arguments": {"x-stream-offset": Value("l", records - 1)}}, channel)
        self.node.group.thaw()

        longest = 0  # The CPU time of the node during one request of the neighbour.

        def have_all_arrived():
            nonlocal longest
            began = self.cpu_ticks()
            quiet.ask("basic.qos", {"prefetch-count": 1})
            longest = max(longest, self.cpu_ticks() - began)
            client.next(0.01)
            return all(any(frame.name == "basic.deliver" for frame in client.connection.inbox[each]) for each in channels)

        await_that(have_all_arrived, "each consumer has its message")
        self.assertLess(longest, (self.cpu_ticks() - before) / 4)

    def test_ended_consumers_leave_no_filters_behind(self):
        client = self.node.client()
        self.declare_streams(client, 10)
        client.ask("basic.qos", {"prefetch-count": 1})
        arguments = {"x-stream-filter": Value("A", [Value("S", "%0250d" % number) for number in range(450)])}
        before = self.peak_bytes()
        for number in range(500):
            client.ask("basic.consume", {"queue": f"s{number % 10}", "consumer-tag": "c", "arguments": arguments})
            client.ask("basic.cancel", {"consumer-tag": "c"})
        self.assertLess(self.peak_bytes() - before, 30_000_000)  # The filters have 65 MB.

        client.ask("basic.consume", {"queue": "s0", "arguments": arguments})
        for value in ("other", "%0250d" % 7):
            self.node.client().publish_confirmed("s0", [value.encode()], headers={"x-stream-filter-value": Value("S", value)})
        self.assertEqual(client.next(TIMEOUT).body, b"%0250d" % 7)

    def test_a_message_counts_as_memory_until_all_of_it_is_written(self):
        client = self.node.client()
        self.declare_streams(client, 1)
        client.publish_confirmed("s0", [LARGE])
        self.node.ctl("set_vhost_limits", '{"max-memory-bytes": 100000000}')
        client.ask("basic.qos", {"prefetch-count": 1})
        client.say("basic.consume", {"queue": "s0", "arguments": {"x-stream-offset": Value("S", "first")}})
        await_that(lambda: self.used_memory() > 0.99 * len(LARGE), "the whole message is charged", 10)

    def test_many_connections_that_are_slow_to_route_take_turns_with_other_vhosts(self):
        (setup, key), quiet = self.connect_to_slow_vhost(), self.node.client()
        clients = [self.node.client(vhost="slow") for _ in range(60)]
        self.node.group.freeze()  # So all requests arrive in one turn.
        for client in clients:
            for _ in range(3):
                client.publish("amq.topic", key, b"")
        self.node.group.thaw()

        for _ in range(10):
            quiet.ask("basic.qos", {"prefetch-count": 1})

        self.assertLess(self.length(setup), 2 * len(clients))
        await_that(lambda: self.length(setup) == 180, "all messages arrive")

    def test_delayed_exchanges_cannot_multiply_a_message_without_limit(self):
        client = self.node.client()
        for number in range(400):
            client.ask("exchange.declare", {"exchange": f"x{number}", "type": "x-delayed-message",
                                            "arguments": {"x-delayed-type": Value("S", "fanout")}})
            client.ask("exchange.bind", {"source": "amq.topic", "destination": f"x{number}", "routing-key": "#"})
            client.ask("exchange.bind", {"source": f"x{number}", "destination": "amq.fanout"})
            client.ask("queue.declare", {"queue": f"q{number}"})
            client.ask("queue.bind", {"queue": f"q{number}", "exchange": "amq.fanout"})
        client.ask("confirm.select", {})
        client.publish("amq.topic", "", b"", headers={"x-delay": Value("I", 1000)})
        answer = client.next(TIMEOUT)
        self.assertEqual((answer.name, answer.fields.get("reply-code")), ("channel.close", 406))

    def start_slow_letters(self, count, body=b"x" * 1000):
        """Returns a client. The queue `source` then has dead letters for `target`; routing each takes milliseconds."""
        client, key = self.node.client(), ".".join("a" * 127)
        declare(client, "source", key, "amq.topic")
        client.ask("queue.declare", {"queue": "target", "durable": True})
        for number in range(64):
            pattern = ".".join("a*"[number >> bit & 1] for bit in range(6)) + ".#.a" * 58
            client.ask("queue.bind", {"queue": "target", "exchange": "amq.topic", "routing-key": pattern})
        self.node.ctl("set_policy", "p", "^source", '{"max-length": 0}')
        client.publish_confirmed("source", [body] * count)
        return client

    def test_a_queue_is_deleted_before_its_letters_have_left(self):
        client, consumer = self.start_slow_letters(25_000), self.node.client()
        consumer.ask("basic.consume", {"queue": "source"})
        self.assertEqual(client.ask("queue.delete", {"queue": "source"}).name, "queue.delete-ok")
        self.assertEqual(consumer.next().name, "basic.cancel")
        self.assertNotIn("dead_letter.lost", self.node.log())

    def test_all_letters_of_a_deleted_queue_arrive(self):
        client = self.start_slow_letters(400, b"x" * 20_000)
        client.ask("queue.delete", {"queue": "source"})
        await_that(lambda: client.ask("queue.declare", {"queue": "target", "passive": True}).fields["message-count"] == 400,
                   "all letters arrive", 2 * TIMEOUT)

    def test_letters_that_wait_in_the_log_count_as_memory(self):
        self.start_slow_letters(25_000)
        self.node.ctl("set_vhost_limits", '{"max-memory-bytes": 100000000}')
        await_that(lambda: self.used_memory() > 1_000_000, "the letters are charged")

    def test_channels_cannot_keep_deleted_queues_without_limit(self):
        # Far beyond its quota, a connection is closed if a large frame arrives in parts. So the quota falls later.
        self.node.ctl("set_vhost_limits", '{"max-memory-bytes": 100000000}')
        declarer, publishers = self.node.client(), [self.node.client() for _ in range(20)]
        for publisher in publishers * 20:
            declarer.ask("queue.declare", {"queue": "q", "arguments": {"padding": Value("S", "x" * 100_000)}})
            publisher.publish("", "q", b"")
            publisher.ask("basic.qos", {})
            declarer.ask("queue.delete", {"queue": "q"})
        await_that(lambda: self.used_memory() > 36_000_000, "the records are charged")
        self.node.ctl("set_vhost_limits", '{"max-memory-bytes": 32000000}')
        why = await_that(lambda: declarer.ask("queue.declare", {"queue": ""}).fields.get("reply-text"), "a refusal")
        self.assertIn("max-memory-bytes", why)

    def test_a_backlog_that_dies_at_once_is_not_read_at_once(self):
        bodies = [LARGE] * 64
        client = self.node.client()
        client.ask("queue.declare", {"queue": "failed", "durable": True})
        declare(client, "q", "failed")
        client.publish_confirmed("q", bodies)
        self.node.restart()  # Empties the caches.
        before = self.node.group.resident_bytes()
        (self.process() / "clear_refs").write_text("5")  # Resets the peak.

        self.node.ctl("set_policy", "p", "^q", '{"max-length": 0}')

        client = self.node.client()
        target = {"queue": "failed", "passive": True}
        await_that(lambda: client.ask("queue.declare", target).fields["message-count"] == len(bodies),
                   "all letters arrive", 2 * TIMEOUT)
        self.assertLess(self.peak_bytes() - before, sum(map(len, bodies)))

    def test_a_queue_does_not_keep_its_last_message_in_memory(self):
        client, queues = self.node.client(), 80
        client.ask("confirm.select", {})
        for number in range(queues):
            client.ask("queue.declare", {"queue": f"q{number}", "durable": True})
            client.publish("", f"q{number}", LARGE)
            self.assertEqual(client.next(TIMEOUT).name, "basic.ack")
        self.assertLess(self.peak_bytes(), queues * len(LARGE))

    def test_a_message_reaches_many_queues_in_steps(self):
        client, queues = self.node.client(), 80
        await_that(lambda: self.node.attempt("set_vhost_limits", '{"max-memory-bytes": 100000000}').returncode == 0,
                   "the quota is set")
        for number in range(queues):
            client.ask("queue.declare", {"queue": f"q{number}", "durable": True})
            client.ask("queue.bind", {"queue": f"q{number}", "exchange": "amq.fanout"})
        client.ask("confirm.select", {})
        client.publish("amq.fanout", "", LARGE)
        self.assertEqual(client.next(2 * TIMEOUT).name, "basic.ack")
        self.assertLess(self.peak_bytes(), queues * len(LARGE))

    def test_a_transaction_keeps_only_its_messages_in_memory(self):
        client, messages, body = self.node.client(), 1500, b"x" * 33_000
        client.ask("queue.declare", {"queue": "q"})
        client.ask("tx.select", {})
        padding = {"exchange": "amq.direct", "type": "direct", "passive": True,
                   "arguments": {"a": Value("S", "x" * 110_000)}}
        before = self.node.group.resident_bytes()
        for _ in range(messages):
            self.node.group.freeze()  # So one read has all frames.
            client.publish("", "q", body)
            client.say("exchange.declare", padding)
            self.node.group.thaw()
            self.assertEqual(client.next().name, "exchange.declare-ok")
        self.assertLess(self.node.group.resident_bytes() - before, 2 * messages * len(body))

    def test_a_commit_that_waits_counts_as_memory(self):
        client = self.node.client()
        client.ask("queue.declare", {"queue": "q", "durable": True})
        client.ask("basic.consume", {"queue": "q"})  # So the connection is read while its messages wait.
        client.ask("tx.select", {})
        await_that(lambda: self.node.attempt("set_vhost_limits", '{"max-message-rate": 0}').returncode == 0,
                   "the quota is set")
        client.publish("", "q", LARGE)
        client.say("tx.commit", {})
        self.assertIsNone(client.next(2))
        await_that(lambda: self.used_memory() >= len(LARGE), "the commit is charged")
