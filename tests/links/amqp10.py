"""Links and AMQP 1.0: shovels that use the protocol, and its messages in other links."""

import contextlib
import json
import re
import tempfile
import time

from tests.harness import amqp10, runner
from tests.harness.amqp.wire import Value
from tests.harness.amqp10 import BARE, MESSAGE
from tests.harness.waiting import await_that
from tests.links.clusters import WITH_RABBITMQ, one_node, start_rabbitmq
from tests.links.shovels import LAST, ShovelTest, numbers

FROM = {"src_protocol": "amqp10", "src_queue": None, "src_address": "/queues/in"}
TO = {"dest_protocol": "amqp10", "dest_queue": None, "dest_address": "/queues/out"}


def expiring_at(milliseconds):
    """Returns a bare message with this absolute-expiry-time."""
    return bytes.fromhex("005373 c0 12 09" + " 40" * 8 + " 83") + milliseconds.to_bytes(8, "big") + bytes.fromhex("005375 a0 01 78")


class Amqp10Test(ShovelTest):
    def connect(self, broker):
        return self.enterContext(contextlib.closing(amqp10.Client(broker)))

    def assert_arrives(self, source, address, destination, queue="out"):
        self.assertEqual(self.connect(source).send(address, MESSAGE), amqp10.ACCEPTED)
        received = self.connect(destination).receive(f"/queues/{queue}")
        self.assertEqual(received[-len(BARE):], BARE)
        sections = dict(amqp10.decode_all(received[:-len(BARE)]))
        self.assertEqual((sections[amqp10.MESSAGE_HEADER][0], sections[amqp10.ANNOTATIONS]["x-a"]), (True, True))
        return sections[amqp10.ANNOTATIONS]


class PairTest(Amqp10Test):
    def setUp(self):
        self.home, self.far = one_node(self.enterContext, "near", management=True), one_node(self.enterContext, "far")
        self.queue(self.home.default_client, "in", queue_type="quorum")
        self.queue(self.far.default_client, "out", queue_type="quorum")

    def test_shovels_of_each_protocol_keep_the_bytes(self):
        for keys in ({}, FROM, TO, FROM | TO):
            with self.subTest(keys):
                self.shovel(self.home.uri, self.far.uri, dest_add_forward_headers=True, **keys)
                self.await_status(state="running")
                annotations = self.assert_arrives(self.home, "/queues/in", self.far)
                self.assertIn("x-opt-shovelled-by" if "dest_address" in keys else "x-shovelled", annotations)
                await_that(lambda: self.home.rows("list_queues", "messages") == [{"messages": 0}], "it is acknowledged")
        (row,) = self.home.api("GET", "/shovels")[1]
        self.assertEqual((row["src_protocol"], row["src_address"], row["dest_address"]), ("amqp10", "/queues/in", "/queues/out"))

    def test_dead_letters_do_not_expire_again(self):
        self.queue(self.home.default_client, "expiring", dead_letter_exchange="", dead_letter_routing_key="in")
        self.assertEqual(self.connect(self.home).send("/queues/expiring", expiring_at(1)), amqp10.ACCEPTED)
        letter = self.connect(self.home).receive("/queues/in")
        self.assertEqual(self.connect(self.home).send("/queues/in", letter), amqp10.ACCEPTED)  # As an application does.
        self.shovel(self.home.uri, self.far.uri, **TO)
        self.assertTrue(self.connect(self.far).receive("/queues/out").endswith(expiring_at(1)))

    def test_a_shovel_keeps_the_expiry_of_other_messages(self):
        self.assertEqual(self.connect(self.home).send("/queues/in", expiring_at(int(time.time() + 3600) * 1000)), amqp10.ACCEPTED)
        self.shovel(self.home.uri, self.far.uri, **TO)
        self.assertIn("expiration", self.get(self.far.default_client, "out").properties)

    def test_the_time_to_live_begins_after_a_delay(self):
        client = self.home.default_client
        client.ask("exchange.declare", {"exchange": "later", "type": "x-delayed-message", "arguments": {"x-delayed-type": Value("S", "fanout")}})
        client.ask("queue.bind", {"queue": "in", "exchange": "later"})
        for address, name in (("/exchanges/later", "x-delay"), ("/queues/in", "x-opt-delivery-time")):
            due = int(time.time() * 1000) + 2000
            delay = 2000 if name == "x-delay" else amqp10.Encoded(b"\x83" + due.to_bytes(8, "big"))
            sections = ((amqp10.MESSAGE_HEADER, [True, None, 3_600_000]), (amqp10.ANNOTATIONS, {amqp10.Symbol(name): delay}))
            self.connect(self.home).send(address, b"".join(amqp10.encode(amqp10.Described(*each)) for each in sections) + BARE)
            received = self.connect(self.home).receive("/queues/in")
            ttl = dict(amqp10.decode_all(received[:-len(BARE)]))[amqp10.MESSAGE_HEADER][2]
            self.assertGreater(ttl, 3_600_000 - (time.time() * 1000 - due) - 1000, name)

    def test_federation_keeps_the_bytes(self):
        for node in (self.home, self.far):
            self.exchange(node.default_client)
        self.queue(self.far.default_client, "in")
        self.queue(self.far.default_client, "bound", exchange="x")
        self.far.ctl("set_parameter", "federation-upstream", "near", json.dumps({"uri": self.home.uri}))
        self.far.ctl("set_policy", "federated", "^(x|in)$", '{"federation-upstream": "near"}')
        await_that(lambda: self.home.rows("list_bindings", "source_name").count({"source_name": "x"}), "x is bound")
        self.assert_arrives(self.home, "/exchanges/x/key", self.far, "bound")
        self.assert_arrives(self.home, "/queues/in", self.far, "in")

    def test_a_shovel_sets_fields_and_ends_after_its_messages(self):
        self.publish(self.home, "in", numbers(5), **{"message-id": "kept"})
        self.shovel(self.home.uri, self.far.uri, **FROM, **TO, src_delete_after=3, dest_properties={"subject": "s"},
                    dest_application_properties={"a": "b"}, dest_message_annotations={"x-c": "d"})
        await_that(lambda: self.length(self.far.default_client, "out") == 3 and self.status() is None, "the shovel has ended")
        sections = dict(amqp10.decode_all(self.connect(self.far).receive("/queues/out")))
        self.assertEqual((sections[amqp10.PROPERTIES][0], sections[amqp10.PROPERTIES][3], sections[amqp10.DATA]), ("kept", "s", b"0"))
        self.assertEqual((sections[amqp10.APPLICATION_PROPERTIES], sections[amqp10.ANNOTATIONS]["x-c"]), ({"a": "b"}, "d"))
        self.assertEqual(self.length(self.home.default_client, "in"), 2)

    def test_no_message_is_lost_while_the_destination_is_full_unbound_deleted_or_killed(self):
        client = self.far.default_client
        self.exchange(client)
        self.publish(self.home, "in", numbers(300))
        self.shovel(self.home.uri, self.far.uri, **FROM, **TO | {"dest_address": "/exchanges/x/key"})
        self.await_status(termination_reason="no queue is bound")
        self.far.ctl("set_policy", "full", "^out$", '{"max-length": 10, "overflow": "reject-publish"}')
        self.queue(client, "out", "x", queue_type="quorum")
        self.await_status(termination_reason="the queue is full")
        self.far.kill()
        self.far.start()
        self.far.ctl("clear_policy", "full")
        await_that(lambda: self.home.rows("list_queues", "messages") == [{"messages": 0}], "all messages are moved")
        self.publish(self.far, "out", [LAST])
        self.assertEqual(set(self.bodies(self.far, "out")), set(numbers(300)))
        self.shovel(self.home.uri, self.far.uri, **FROM, **TO)
        self.await_status(state="running")
        self.far.client().ask("queue.delete", {"queue": "out"})
        self.publish(self.home, "in", [b"again"])
        await_that(lambda: self.far.rows("list_queues", "name", "messages") == [{"name": "out", "messages": 1}], "it is declared again")

    def test_a_full_queue_does_not_flood_its_sibling(self):
        client = self.far.default_client
        self.exchange(client)
        self.far.ctl("set_policy", "full", "^full", '{"max-length": 0, "overflow": "reject-publish"}')
        for name in ("full", "full too"):
            self.queue(client, name, "x")
        self.queue(client, "out", "x", queue_type="quorum")
        self.connect(self.home).send("/queues/in", MESSAGE)
        steering = amqp10.encode(amqp10.Described(amqp10.APPLICATION_PROPERTIES, {"x-warren-only-queues": ["in"]}))
        self.connect(self.home).send("/queues/in", steering + amqp10.encode(amqp10.Described(amqp10.DATA, b"m")))
        self.publish(self.home, "in", numbers(1))
        self.shovel(self.home.uri, self.far.uri, **FROM, **TO | {"dest_address": "/exchanges/x/key"})
        await_that(lambda: sum(row.get("refused", 0) for row in self.home.api("GET", "/shovels")[1]) > 6, "it has tried again")
        self.far.ctl("clear_policy", "full")
        await_that(lambda: self.length(client, "full") == 3, "the queue has its messages")
        self.assertEqual(self.length(client, "out"), 3)
        for _ in range(3):
            self.assertNotIn(b"full too", self.connect(self.far).receive("/queues/full"))

    def test_a_temporary_source_queue_outlasts_the_probe_after_a_failure(self):
        self.exchange(self.far.default_client)
        self.shovel(self.far.uri, "amqp://", **FROM | {"src_address": "/exchange/x/in"}, dest_queue="in")
        self.await_status(state="running")
        self.far.ctl("close_all_connections", "test")
        await_that(lambda: [row for row in self.home.api("GET", "/shovels")[1] if row["failures"] and row["state"] == "running"]
                   and self.far.rows("list_consumers", "queue_name"), "the shovel runs again")
        client = self.far.client()
        client.ask("confirm.select", {})
        for body in [*numbers(300), LAST]:
            client.publish("x", "in", body)
        self.assertEqual(self.bodies(self.home, "in"), numbers(300))

    def test_a_shovel_continues_in_a_stream_after_a_restart(self):
        self.queue(self.far.default_client, "log", queue_type="stream")
        self.publish(self.far, "log", [b"m"], headers={"x-größe": Value("S", "1")}, **{"content-type": "é"})
        self.shovel(self.far.uri, self.far.uri, **FROM | {"src_address": "/queues/log"}, **TO,
                    src_consumer_args={"x-stream-offset": "first"})
        self.assertEqual(self.get(self.far.default_client, "out").properties["headers"]["x-größe"].data, "1")
        await_that(lambda: re.search(r"warren-link-\w+\s+1\b", self.far.ctl("list_stream_tracking", "log")), "the position is stored")
        self.home.stop()
        self.publish(self.far, "log", [*numbers(3), LAST])
        self.home.start()
        self.assertEqual(self.bodies(self.far, "out"), numbers(3))
        self.assertNotIn("warning", self.home.api("GET", "/shovels")[1][0])

    def test_a_shovel_continues_in_a_stream_with_another_user(self):
        self.far.ctl("add_user", "ann", "secret")
        self.far.ctl("set_permissions", "ann", ".*", ".*", ".*")
        for name, keys in (("a", {"src_queue": "a"}), ("b", FROM | {"src_address": "/queues/b"})):
            self.queue(self.far.default_client, name, queue_type="stream")
            self.shovel(self.far.uri, self.far.uri, name, **keys)
            await_that(lambda: "warren-link" in self.far.ctl("list_stream_tracking", name), "the shovel reads")
            self.publish(self.far, name, [LAST])
            self.assertEqual(self.bodies(self.far, "out"), [])
            await_that(lambda: re.search(r"warren-link-\w+\s+1\b", self.far.ctl("list_stream_tracking", name)), "it is acknowledged")
            self.shovel(f"amqp://ann:wrong@127.0.0.1:{self.far.port}", self.far.uri, name, **keys)
            self.await_status(name, state="terminated")
            self.home.restart()
            self.publish(self.far, name, [*numbers(3), LAST])
            self.shovel(f"amqp://ann:secret@localhost:{self.far.port}", self.far.uri, name, **keys)
            self.assertEqual(self.bodies(self.far, "out"), numbers(3))

    def test_a_shovel_reads_a_stream_that_was_replaced_during_a_pause(self):
        for name, keys in (("a", {"src_queue": "a"}), ("b", FROM | {"src_address": "/queues/b"})):
            self.queue(self.far.default_client, name, queue_type="stream")
            self.shovel(self.far.uri, self.far.uri, name, **keys)
            await_that(lambda: "warren-link" in self.far.ctl("list_stream_tracking", name), "the shovel reads")
            self.publish(self.far, name, [LAST])
            self.assertEqual(self.bodies(self.far, "out"), [])
            self.home.ctl("pause_shovel", name)
            self.far.ctl("delete_queue", name)
            self.queue(self.far.default_client, name, queue_type="stream")
            self.publish(self.far, name, [*numbers(3), LAST])
            self.home.ctl("resume_shovel", name)
            self.assertEqual(self.bodies(self.far, "out"), numbers(3))

    def test_a_restored_shovel_moves_again_what_its_restored_destination_lacks(self):
        backup = self.enterContext(tempfile.TemporaryDirectory()) + "/backup"
        self.queue(self.far.default_client, "log", queue_type="stream")
        self.queue(self.home.default_client, "out")
        self.publish(self.far, "log", [LAST])
        self.shovel(self.far.uri, "amqp://", src_queue="log", src_consumer_args={"x-stream-offset": "first"})
        self.assertEqual(self.bodies(self.home, "out"), [])
        self.home.restart()  # It stores the position.
        self.home.ctl("backup", backup)
        self.publish(self.far, "log", [*numbers(3), LAST])
        self.assertEqual(self.bodies(self.home, "out"), numbers(3))
        self.home.ctl("clear_parameter", "shovel", "s")
        for name in ("in", "out"):
            self.home.ctl("delete_queue", name)
        await_that(lambda: not self.home.rows("shovel_status"), "the shovel has ended")
        self.home.restart()  # It deletes the position.
        self.home.ctl("restore", backup)
        self.home.ctl("resume_shovel", "s")
        self.assertEqual(self.bodies(self.home, "out"), numbers(3))

    def test_a_shovel_with_an_offset_declares_its_missing_source_as_a_stream(self):
        self.shovel(self.far.uri, self.far.uri, src_queue="log", src_consumer_args={"x-stream-offset": "first"})
        self.await_status(state="running")
        self.assertIn({"name": "log", "type": "stream"}, self.far.rows("list_queues", "name", "type"))

    def test_a_local_shovel_continues_in_a_stream_when_another_user_edits_it(self):
        def define(destination):
            return {"src-uri": "amqp://", "src-queue": "log", "dest-uri": destination, "dest-queue": "out", "reconnect-delay": 1}

        self.queue(self.home.default_client, "log", queue_type="stream")
        self.home.api("PUT", "/parameters/shovel/%2F/s", {"value": define(self.far.uri)})
        await_that(lambda: "warren-link" in self.home.ctl("list_stream_tracking", "log"), "the shovel reads")
        self.publish(self.home, "log", [LAST])
        self.assertEqual(self.bodies(self.far, "out"), [])
        await_that(lambda: re.search(r"warren-link-\w+\s+1\b", self.home.ctl("list_stream_tracking", "log")), "it is acknowledged")
        self.home.ctl("pause_shovel", "s")
        await_that(lambda: not self.home.rows("list_consumers", "queue_name"), "it has stopped")
        self.publish(self.home, "log", [*numbers(3), LAST])
        self.home.ctl("set_parameter", "shovel", "s", json.dumps(define(self.far.uri + "?heartbeat=20")))
        self.home.attempt("resume_shovel", "s")
        self.assertEqual(self.bodies(self.far, "out"), numbers(3))

    def test_a_message_that_is_too_large_is_set_aside(self):
        small = one_node(self.enterContext, "small", {"max_message_size": "1000"})
        self.queue(self.home.default_client, "refused")
        self.publish(self.home, "in", [b"first", bytes(2000), b"second", LAST])
        self.shovel(self.home.uri, small.uri, **FROM, **TO, refused_queue="/queues/refused")
        await_that(lambda: small.rows("list_queues", "messages") == [{"messages": 3}], "the others are moved")
        self.assertEqual(self.get(self.home.default_client, "refused").body, bytes(2000))

    def test_an_idle_shovel_reports_a_source_that_does_not_answer(self):
        self.queue(self.far.default_client, "in")
        self.shovel(self.far.uri + "?idle_time_out=600000", "amqp://", **FROM, dest_queue="in")
        self.await_status(state="running")
        self.far.group.freeze()
        self.await_status(termination_reason="has stopped answering")
        self.far.group.thaw()
        self.await_status(blocked_status="running")

    def test_a_password_is_shown_nowhere(self):
        self.shovel(self.home.uri, f"amqp://ann:canary@127.0.0.1:{self.far.port}", **FROM, **TO)
        self.await_status(termination_reason="refused the login")
        shown = [self.home.log(), self.far.log(), self.home.ctl("shovel_status"), self.home.api("GET", "/shovels")]
        self.assertNotIn("canary", str(shown))


class RabbitMqTest(Amqp10Test):
    only_if_named = WITH_RABBITMQ

    def test_a_shovel_continues_in_a_stream_after_a_failure(self):
        self.home = one_node(self.enterContext, "warren")
        rabbit = start_rabbitmq(self.enterContext, lambda _: {})
        keys = [{"src_queue": "log0", "src_predeclared": True}]  # Otherwise it may declare a classic queue in its place.
        if not rabbit.installation.version.startswith("3."):
            keys.append(FROM | {"src_address": "/queues/log1"})
        for number, each in enumerate(keys):
            self.queue(rabbit.client(), f"log{number}", queue_type="stream")
            self.queue(self.home.default_client, "out")
            self.publish(rabbit, f"log{number}", [*numbers(50), LAST])
            self.shovel(rabbit.uri, "amqp://", **each, src_consumer_args={"x-stream-offset": "first"})
            self.assertEqual(self.bodies(self.home, "out"), numbers(50))
            self.home.ctl("restart_shovel", "s")
            self.shovel(rabbit.uri + "?heartbeat=20", "amqp://", **each, src_consumer_args={"x-stream-offset": "first"})
            self.publish(rabbit, f"log{number}", [b"later", LAST])
            self.assertEqual(self.bodies(self.home, "out"), [b"later"])
            rabbit.client().ask("queue.delete", {"queue": f"log{number}"})
            self.queue(rabbit.client(), f"log{number}", queue_type="stream")
            self.publish(rabbit, f"log{number}", [b"new", LAST])
            self.assertEqual(self.bodies(self.home, "out"), [b"new"])

    def test_an_offset_in_the_definition_does_not_make_a_queue_a_stream(self):
        self.home = one_node(self.enterContext, "warren")
        rabbit = start_rabbitmq(self.enterContext, lambda _: {})
        if rabbit.installation.version.startswith("3."):
            self.skipTest("RabbitMQ 3 has no AMQP 1.0 without a plugin")
        self.queue(rabbit.client(), "in", queue_type="quorum")
        self.queue(self.home.default_client, "out")
        self.shovel(rabbit.uri, "amqp://", **FROM, src_consumer_args={"x-stream-offset": "first"})
        for _ in range(2):
            self.publish(rabbit, "in", [b"same"], headers={"x-stream-offset": Value("l", 3)})
            self.assertEqual(self.get(self.home.default_client, "out").body, b"same")
            self.home.ctl("pause_shovel", "s")
            self.await_status(state="paused")
            self.home.ctl("resume_shovel", "s")

    def test_a_shovel_continues_in_a_stream_after_the_end_of_its_process(self):
        self.home = one_node(self.enterContext, "warren")
        rabbit = start_rabbitmq(self.enterContext, lambda _: {})
        self.queue(rabbit.client(), "log", queue_type="stream")
        self.queue(self.home.default_client, "out")
        self.shovel(rabbit.uri, "amqp://", src_queue="log", src_consumer_args={"x-stream-offset": "next"})
        self.await_status(state="running")
        for end in (self.home.kill, self.home.stop):
            end()
            self.publish(rabbit, "log", [*numbers(5), LAST])
            self.home.start()
            self.assertEqual(self.bodies(self.home, "out"), numbers(5))
        self.home.stop()
        rabbit.client().ask("queue.delete", {"queue": "log"})
        self.queue(rabbit.client(), "log", queue_type="stream")
        self.publish(rabbit, "log", [*numbers(50), LAST])
        self.home.start()
        self.assertEqual(self.bodies(self.home, "out"), numbers(50))

    def test_shovels_of_both_brokers_move_messages_in_both_directions(self):
        def shovels(rabbit):
            uris = {"pull": (self.home.uri, rabbit.uri), "push": (rabbit.uri, self.home.uri)}
            return {"queues": [{"vhost": "/", "name": name, "durable": True, "auto_delete": False, "arguments": {}} for name in uris],
                    "parameters": [{"vhost": "/", "component": "shovel", "name": name, "value": {
                        "src-protocol": "amqp10", "src-uri": source, "src-address": f"/queues/{name}", "reconnect-delay": 1,
                        "dest-protocol": "amqp10", "dest-uri": destination, "dest-address": f"/queues/{name}"}}
                                   for name, (source, destination) in uris.items()]}

        self.home = one_node(self.enterContext, "warren")
        for name in ("pull", "push"):
            self.queue(self.home.default_client, name)
        rabbit = start_rabbitmq(self.enterContext, shovels)
        if rabbit.installation.version.startswith("3."):
            self.skipTest("AMQP 1.0 needs RabbitMQ 4")
        for source, destination, queue in ((self.home, rabbit, "pull"), (rabbit, self.home, "push")):
            self.publish(source, queue, [*numbers(1000), LAST])
            self.assertEqual(self.bodies(destination, queue), numbers(1000))
            self.shovel(source.uri, destination.uri, **FROM, **TO, src_queue_args={"x-queue-type": "quorum"})
            self.await_status(state="running")
            self.publish(source, "in", [*numbers(1000, 100), LAST], headers={"n": Value("I", 1)})
            received = self.receive(destination, "out")
            self.assertEqual([each.body for each in received], numbers(1000, 100))
            self.assertEqual(received[0].properties["headers"]["n"].data, 1)
            self.assertEqual(self.connect(source).send("/queues/in", MESSAGE), amqp10.ACCEPTED)
            self.assertEqual(self.connect(destination).receive("/queues/out")[-len(BARE):], BARE)


if __name__ == "__main__":
    runner.main()
