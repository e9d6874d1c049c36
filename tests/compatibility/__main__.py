"""Arguments, policies and consumers that must behave as in RabbitMQ."""

import itertools
import json
import time
import unittest

from tests.harness import runner
from tests.harness.amqp.wire import Value, method_frame
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster, Node

QUORUM = {"x-queue-type": "quorum"}
SINGLE = {"x-single-active-consumer": True}


def table(fields):
    return {name: Value({bool: "t", int: "l", str: "S"}[type(value)], value) for name, value in fields.items()}


class WithNode(unittest.TestCase):
    node = None

    def declare(self, queue, arguments, bodies=()):
        client = self.node.client()
        answer = client.ask("queue.declare", {"queue": queue, "durable": True, "arguments": table(arguments)})
        self.assertEqual(answer.name, "queue.declare-ok", answer)
        client.publish_confirmed(queue, bodies)

    def consumer(self, queue, **arguments):
        client = self.node.client()
        client.ask("basic.qos", {"prefetch-count": 1})
        client.ask("basic.consume", {"queue": queue, "consumer-tag": "c", "arguments": table(arguments)})
        return client

    def set_policy(self, queue, definition):
        """Returns the warnings."""
        ended = self.node.attempt("set_policy", queue, f"^{queue}$", json.dumps(definition))
        self.assertEqual(ended.returncode, 0, ended.stderr)
        return ended.stderr

    def bodies(self, queue):
        return [frame.body for frame in self.node.client().take_all(queue)]

    def queues(self):
        return [row["name"] for row in self.node.rows("list_queues", "name")]


class CompatibilityTest(WithNode):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Node(settings={"shards": 1}))

    def test_a_policy_for_mirrors_skips_quorum_queues_and_says_so(self):
        self.declare("skipped", QUORUM)
        warnings = self.set_policy("skipped", {"ha-mode": "all", "max-length": 1})
        self.node.client().publish_confirmed("skipped", [b"1", b"2"])
        self.assertEqual(self.bodies("skipped"), [b"1", b"2"])
        self.assertIn("does not apply to quorum queue 'skipped'", warnings)

    def test_a_policy_with_a_leader_locator_does_not_hide_one_for_mirrors(self):
        def policy_after(*command):
            self.node.ctl(*command)
            return next(row["policy"] for row in self.node.rows("list_queues", "name", "policy") if row["name"] == "ha")

        def put(name, priority, definition):
            return policy_after("set_policy", name, "^ha$", json.dumps(definition), "--priority", str(priority))
        self.declare("ha", {})
        self.assertEqual(put("leaders", 2, {"queue-leader-locator": "balanced"}), "leaders")
        self.assertEqual(put("mirrors", 0, {"ha-mode": "all", "queue-mode": "lazy"}), "mirrors")
        self.assertEqual(put("between", 1, {"max-length": 9}), "leaders")
        self.assertEqual(policy_after("clear_policy", "between"), "mirrors")

    def test_a_policy_with_a_leader_locator_does_not_hide_a_dead_letter_exchange(self):
        self.declare("rejected", {})
        self.declare("placed", {}, [b"1"])
        self.set_policy("placed", {"dead-letter-exchange": "", "dead-letter-routing-key": "rejected"})
        ended = self.node.attempt("set_policy", "locator", "^placed$", "--priority", "1",
                                  '{"queue-leader-locator": "balanced", "queue-mode": "lazy"}')
        policies = {row["name"]: row["policy"] for row in self.node.rows("list_queues", "name", "policy")}
        self.assertEqual(policies["placed"], "placed")
        self.assertIn("'locator' does not apply to classic queue 'placed'", ended.stderr)
        client = self.consumer("placed")
        client.say("basic.reject", {"delivery-tag": client.next().fields["delivery-tag"], "requeue": False})
        self.assertEqual(self.consumer("rejected").next().body, b"1")

    def test_classic_queues_have_a_consumer_timeout(self):
        self.set_policy("by-policy", {"consumer-timeout": 100})
        for queue, arguments in (("by-policy", {}), ("by-argument", {"x-consumer-timeout": 100})):
            self.declare(queue, arguments, [b"1"])
            slow = self.consumer(queue)
            self.assertEqual(slow.next().body, b"1")
            self.assertIsNotNone(slow.next(), "the consumer has not timed out")
            self.assertEqual(self.bodies(queue), [b"1"])

    def test_the_period_of_expires_begins_with_the_policy(self):
        self.declare("old", {}, [b"1"])
        time.sleep(1.1)  # Longer than the period.
        begun = time.monotonic()
        self.set_policy("old", {"expires": 1000})
        await_that(lambda: "old" not in self.queues(), "the queue has expired")
        self.assertGreater(time.monotonic() - begun, 0.9)

    def test_a_quorum_queue_does_not_expire_while_a_message_is_held(self):
        self.declare("held", QUORUM, [b"1"])
        holder = self.node.client()
        holder.ask("basic.get", {"queue": "held"})
        self.set_policy("held", {"expires": 1})
        self.declare("later", {})
        self.set_policy("later", {"expires": 300})
        await_that(lambda: "later" not in self.queues(), "a queue with a longer period has expired")
        self.assertIn("held", self.queues())
        holder.say("basic.ack", {"delivery-tag": 1})
        await_that(lambda: "held" not in self.queues(), "the queue has expired")

    def test_a_requeued_message_is_not_dropped_for_the_limit_while_its_consumer_has_room(self):
        self.declare("full", QUORUM | {"x-max-length": 1}, [b"1"])
        client = self.consumer("full")
        client.next()
        self.node.client().publish_confirmed("full", [b"2"])
        client.say("basic.nack", {"delivery-tag": 1, "requeue": True})
        self.assertEqual(client.next().body, b"1")

    def test_a_requeued_message_returns_to_the_consumer_of_higher_priority(self):
        self.declare("ranked", {}, [b"1"])
        high = self.consumer("ranked", **{"x-priority": 9})
        high.next()
        low = self.consumer("ranked")
        self.node.client().publish_confirmed("ranked", [b"2"])
        low.say("basic.ack", {"delivery-tag": low.next().fields["delivery-tag"]})
        low.ask("queue.declare", {"queue": "ranked", "passive": True})
        high.say("basic.reject", {"delivery-tag": 1, "requeue": True})
        self.assertIsNotNone(high.next(), "the other consumer has the message")

    def test_messages_that_are_requeued_together_return_in_their_order(self):
        self.declare("together", {}, [b"1", b"2", b"3"])
        client = self.node.client()
        client.ask("basic.qos", {"prefetch-count": 3})
        client.ask("basic.consume", {"queue": "together"})
        for _ in range(20):
            frames = [client.next() for _ in range(3)]
            self.assertEqual([frame.body for frame in frames], [b"1", b"2", b"3"])
            again = client.ask("basic.reject", {"delivery-tag": frames[0].fields["delivery-tag"], "requeue": True})
            client.say("basic.nack", {"delivery-tag": again.fields["delivery-tag"], "multiple": True, "requeue": True})

    def test_recover_counts_towards_the_delivery_limit(self):
        self.declare("recovered", QUORUM | {"x-delivery-limit": 0}, [b"1", b"2"])
        client = self.node.client()
        client.ask("basic.get", {"queue": "recovered"})
        client.ask("basic.recover", {"requeue": True})
        self.assertEqual([frame.body for frame in client.take_all("recovered")], [b"2"])

    def test_priority_does_not_replace_the_active_consumer_of_a_classic_queue(self):
        self.declare("kept", SINGLE)
        first = self.consumer("kept")
        self.consumer("kept", **{"x-priority": 9})
        self.node.client().publish_confirmed("kept", [b"1"])
        self.assertIsNotNone(first.next(), "the other consumer has the message")

    def test_the_next_active_consumer_first_gets_the_messages_of_a_closed_channel(self):
        self.declare("passed", SINGLE, [b"1", b"2"])
        first = self.consumer("passed")
        first.next()
        second = self.consumer("passed")
        self.node.client().publish_confirmed("passed", [b"3"])
        first.ask("channel.close", {"reply-code": 200})
        self.assertEqual(second.next().body, b"1")

    def test_a_length_limit_drops_nothing_that_the_next_active_consumer_can_take(self):
        self.declare("tight", QUORUM | SINGLE | {"x-max-length": 1}, [b"1"])
        first = self.consumer("tight")
        first.next()
        second = self.consumer("tight")
        self.node.client().publish_confirmed("tight", [b"2"])
        first.ask("channel.close", {"reply-code": 200})
        self.assertEqual(second.next().body, b"1")
        self.assertEqual(second.ask("basic.ack", {"delivery-tag": 1}).body, b"2")

    def test_a_handover_at_a_length_limit_does_not_mark_the_successor_of_a_dead_message(self):
        self.declare("spent", QUORUM | SINGLE | {"x-max-length": 1, "x-delivery-limit": 0}, [b"1"])
        first = self.consumer("spent")
        first.next()
        second = self.consumer("spent")
        self.node.client().publish_confirmed("spent", [b"2"])
        first.ask("channel.close", {"reply-code": 200})
        delivery = second.next()
        self.assertEqual((delivery.body, delivery.fields["redelivered"]), (b"2", False))

    def test_a_message_that_is_returned_with_the_cancel_is_not_overtaken_by_the_next_active_consumer(self):
        self.declare("resigned", SINGLE, [b"1", b"2"])
        first = self.consumer("resigned")
        first.next()
        second = self.consumer("resigned")
        self.node.client().publish_confirmed("resigned", [b"3"])
        first.connection.send(method_frame(1, "basic.nack", {"delivery-tag": 1, "requeue": True})
                              + method_frame(1, "basic.cancel", {"consumer-tag": "c"}))
        again = first.next()  # As in RabbitMQ, the consumer can get the message again before its cancel is answered.
        self.assertEqual((again if again.name == "basic.deliver" else second.next()).body, b"1")

    def test_the_next_active_consumer_of_an_auto_delete_queue_first_gets_the_returned_messages(self):
        client = self.node.client()
        client.ask("queue.declare", {"queue": "temporary", "auto-delete": True, "arguments": table(SINGLE)})
        client.publish_confirmed("temporary", [b"1", b"2"])
        first = self.consumer("temporary")
        first.next()
        second = self.consumer("temporary")
        self.node.client().publish_confirmed("temporary", [b"3"])
        first.ask("channel.close", {"reply-code": 200})
        self.assertEqual(second.next().body, b"1")

    def test_deliveries_on_their_way_do_not_reorder_the_handover_of_an_auto_delete_queue(self):
        client, bodies = self.node.client(), [b"%d" % number for number in range(20)]
        client.ask("queue.declare", {"queue": "busy", "auto-delete": True, "arguments": table(SINGLE)})
        client.publish_confirmed("busy", bodies)
        first, second = self.node.client(), self.node.client()
        first.ask("basic.qos", {"prefetch-count": 3})
        for each in (first, second):
            each.ask("basic.consume", {"queue": "busy", "consumer-tag": "c"})
        self.assertEqual([first.next().body for _ in range(3)], bodies[:3])
        first.connection.send(method_frame(1, "basic.ack", {"delivery-tag": 1})
                              + method_frame(1, "basic.nack", {"delivery-tag": 3, "requeue": True, "multiple": True})
                              + method_frame(1, "channel.close", {"reply-code": 200}))
        self.assertEqual([second.next().body for _ in bodies[1:]], bodies[1:])

    def test_a_waiting_consumer_of_a_closing_channel_does_not_become_the_successor(self):
        client = self.node.client()
        client.ask("queue.declare", {"queue": "shared", "auto-delete": True, "arguments": table(SINGLE)})
        client.publish_confirmed("shared", [b"1", b"2"])
        closing = self.consumer("shared")
        closing.next()
        closing.ask("basic.consume", {"queue": "shared", "consumer-tag": "waiting", "no-ack": True})
        staying = self.consumer("shared")
        self.assertEqual(closing.ask("channel.close", {"reply-code": 200}).name, "channel.close-ok")
        self.assertEqual(staying.next().body, b"1")

    def test_a_quorum_queue_with_an_unacknowledged_message_is_not_empty(self):
        self.declare("unacked", QUORUM, [b"1"])
        self.consumer("unacked").next()
        answer = self.node.client().ask("queue.delete", {"queue": "unacked", "if-empty": True})
        self.assertEqual(answer.fields.get("reply-code"), 406, answer)

    def test_an_uncommitted_acknowledgement_of_a_closed_channel_counts_towards_the_delivery_limit(self):
        self.declare("poisoned", QUORUM | SINGLE | {"x-delivery-limit": 0}, [b"1", b"2"])
        first = self.consumer("poisoned")
        first.next()
        first.ask("tx.select", {})
        first.say("basic.ack", {"delivery-tag": 1})
        first.ask("channel.close", {"reply-code": 200})
        self.assertEqual(self.consumer("poisoned").next().body, b"2")

    def test_a_classic_queue_can_be_declared_again_with_a_locator(self):
        self.declare("located", {})
        self.declare("located", {"x-queue-leader-locator": "balanced"})

    def test_get_works_on_a_classic_queue_with_a_single_active_consumer(self):
        self.declare("fetched", SINGLE, [b"1"])
        self.assertEqual(self.bodies("fetched"), [b"1"])

    def test_low_priorities_are_not_overtaken_in_a_quorum_queue(self):
        self.declare("low", QUORUM)
        self.node.client().publish_confirmed("low", [b"1"], priority=1)
        self.node.client().publish_confirmed("low", [b"none"])
        self.assertEqual(self.bodies("low"), [b"1", b"none"])

    def test_the_default_exchange_is_no_alternate(self):
        self.declare("named", {})
        client = self.node.client()
        client.ask("exchange.declare", {"exchange": "x", "type": "direct",
                                        "arguments": table({"alternate-exchange": ""})})
        client.ask("confirm.select", {})
        client.publish("x", "named", b"1")
        self.assertEqual(client.next().name, "basic.ack")
        self.assertEqual(self.bodies("named"), [])

    def test_definitions_that_one_version_accepts_are_imported(self):
        def queue(name, arguments, **fields):
            return {"name": name, "vhost": "/", "durable": True, "arguments": arguments, **fields}
        path = self.node.folder / "definitions.json"
        path.write_text(json.dumps({
            "users": [{"name": "untagged", "password_hash": "", "tags": [""]}],
            "policies": [{"name": "long", "vhost": "/", "pattern": r"^import[\w-.]+",
                          "definition": {"message-ttl": 10 ** 15}}],
            "queues": [queue("import-1", {"x-queue-version": 1}), queue("import-2", {"x-queue-type": "undefined"}),
                       queue("import-3", {}, type="rabbit_quorum_queue")]}))
        self.node.ctl("import_definitions", path)
        self.assertEqual({row["name"]: row["type"] for row in self.node.rows("list_queues", "name", "type", "policy")
                          if row["policy"] == "long"},
                         {"import-1": "classic", "import-2": "classic", "import-3": "quorum"})


class PlacementTest(WithNode):
    def test_a_policy_can_spread_new_queues_over_the_nodes(self):
        self.node = self.enterContext(Cluster("ab", settings={"shards": 1}))["a"]
        self.node.ctl("set_policy", "spread", ".*", '{"queue-leader-locator": "balanced"}')
        names = map(str, itertools.count())

        def is_spread():  # A node that has just started may not know yet that the other one is up.
            self.declare(next(names), {})
            return len({row["leader"] for row in self.node.rows("list_queues", "leader")}) == 2
        await_that(is_spread, "both nodes have queues", every=0.2)


class UpgradeTest(WithNode):
    def test_a_stored_policy_begins_to_delete_messages_only_when_it_is_changed(self):
        self.node = self.enterContext(Node(settings={"shards": 1, "warren.cluster.protocol_max": 8}))
        limit = {"consumer-timeout": 60_000, "max-length": 1}
        self.set_policy("backlog", limit)
        self.declare("backlog", {}, [b"1", b"2", b"3"])
        del self.node.settings["warren.cluster.protocol_max"]
        self.node.restart()
        self.set_policy("backlog", limit)
        self.assertEqual(self.bodies("backlog"), [b"1", b"2", b"3"])

        self.assertIn("outdated_policy", self.node.attempt("doctor", "--formatter", "json").stdout)
        self.set_policy("backlog", limit | {"max-length": 2})
        self.node.client().publish_confirmed("backlog", [b"1", b"2", b"3"])
        self.assertEqual(self.bodies("backlog"), [b"2", b"3"])


if __name__ == "__main__":
    runner.main()
