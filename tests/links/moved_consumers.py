"""Consumers that move while their queue needs more than a link: a transient queue, or a single active consumer."""

import time

from tests.harness import runner
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster
from tests.links.clusters import WITH_RABBITMQ, start_rabbitmq
from tests.links.migration import queue
from tests.links.moves import MoveTest, binding, exchange


class TransientQueueTest(MoveTest):
    def begin(self, node):
        self.old, self.new = self.start_node("old", management=True), node
        self.api("POST", "definitions", {
            "queues": [{**queue("t", auto_delete=True), "durable": False}], "bindings": [binding("events", "t")],
            "exchanges": [{**exchange("events"), "durable": False, "auto_delete": True}]})
        self.first = self.consume(self.old, "t", prefetch=1)
        self.migrate("start")

    def home(self):
        return [row["leader"] for row in self.new.rows("list_queues", "leader")]

    def assert_backlog_follows(self):
        self.await_links_of("t")
        self.assertIn("events", [row["source_name"] for row in self.new.rows("list_bindings")])
        self.fill(self.old, "t", [b"1", b"2"])
        self.first.close()
        consumer = self.consume(self.new, "t")
        self.assertEqual({self.receive(consumer).body for _ in range(2)}, {b"1", b"2"})

    def test_the_link_returns_after_a_restart(self):
        self.begin(self.start_node("new"))
        self.new.stop()
        self.new.start()
        self.assert_backlog_follows()

    def test_the_link_returns_while_the_node_of_its_queue_is_down(self):
        nodes = self.enterContext(Cluster("abc"))
        self.begin(nodes["a"])
        nodes.await_votes()
        home = nodes[self.home()[0].removeprefix("warren@")]
        others = [each for each in nodes.values() if each is not home]
        self.new = others[0]
        home.stop()
        await_that(lambda: set(self.home()) & {each.member for each in others}, "another node has the queue")
        self.assert_backlog_follows()


class SingleActiveCase(MoveTest):
    def check_one_consumer_is_active(self, name, source, destination):
        active, standby = self.consume(source, name, prefetch=1), self.consume(destination, name, prefetch=1)
        self.fill(source, name, [b"1", b"2", b"3"])
        self.assertEqual(self.receive(active).body, b"1")
        self.assertIsNone(standby.next(2))
        active.close()
        self.assertEqual(self.receive(standby).body, b"1")
        self.assertIsNone(standby.next(2))  # The link has time to see that this consumer is busy.

        restarted = self.consume(source, name)
        self.fill(source, name, [b"4"])

        self.assertIsNone(restarted.next(2))
        await_that(lambda: f"'{name}' in vhost '/' has consumers in both" in self.migrate("status").stderr, "a warning")

    def check_direction(self, step, source, destination):
        kinds = {f"{step}-{kind}": kind for kind in ("classic", "quorum")}
        self.api("POST", "definitions", {
            "queues": [queue(name, kind, single_active_consumer=True) for name, kind in kinds.items()]})
        self.assertIn("move all its consumers together", self.migrate("start").stderr)
        self.connect(self.new)
        self.migrate(step)
        self.await_links_of(*kinds)
        for name in kinds:
            self.check_one_consumer_is_active(name, source, destination)


class WarrenTest(SingleActiveCase):
    def setUp(self):
        self.old, self.new = self.start_node("old", management=True), self.start_node("new")

    def test_one_consumer_is_active(self):
        self.check_direction("start", self.old, self.new)

    def test_one_consumer_is_active_on_the_way_back(self):
        self.check_direction("back", self.new, self.old)

    def test_status_names_messages_that_no_consumer_gets(self):
        self.api("POST", "definitions", {"queues": [queue("q")]})
        self.migrate("start")
        self.consume(self.old, "q")
        self.fill(self.new, "q", [b"waits"])
        await_that(lambda: "consumers only in the old cluster" in self.migrate("status").stderr, "status warns")

    def test_a_message_that_waits_for_room_leaves_no_dead_letter(self):
        self.api("POST", "definitions", {"queues": [queue("dead"), queue(
            "q", single_active_consumer=True, max_length=1, overflow="reject-publish-dlx", dead_letter_exchange="",
            dead_letter_routing_key="dead")]})
        self.migrate("start")
        self.new.ctl("pause_upstream", "warren-migration")
        self.await_links("paused")
        consumer = self.consume(self.new, "q", prefetch=1)
        self.fill(self.new, "q", [b"1"])
        frame = self.receive(consumer)
        self.fill(self.new, "q", [b"2"])
        self.fill(self.old, "q", [b"3"])
        self.new.ctl("resume_upstream", "warren-migration")
        await_that(lambda: ":" in self.status()["q"]["link"], "the link reports the full queue")
        for body in (b"2", b"3"):
            consumer.say("basic.ack", {"delivery-tag": frame.fields["delivery-tag"]})
            frame = self.receive(consumer)
            self.assertEqual(frame.body, body)
        self.assertEqual(self.drain(self.new, "dead"), [])

    def test_a_full_queue_keeps_the_order(self):
        bodies = [b"%d" % number for number in range(8)]
        self.api("POST", "definitions", {
            "queues": [queue("q", single_active_consumer=True, max_length_bytes=100, overflow="reject-publish")]})
        self.migrate("start")
        consumer = self.consume(self.new, "q", prefetch=1)
        self.fill(self.new, "q", [b"busy"])
        self.fill(self.new, "q", [b"x" * 100])
        self.fill(self.old, "q", bodies[:4])
        await_that(lambda: "refuses" in self.status()["q"]["link"], "the queue here is full")
        received = []
        while len(received) < 2 + len(bodies):
            received.append(self.receive(consumer))
            consumer.say("basic.ack", {"delivery-tag": received[-1].fields["delivery-tag"]})
            if len(received) == 2:  # There is room before the link's next retry.
                self.fill(self.old, "q", bodies[4:])
        self.assertEqual([frame.body for frame in received[2:]], bodies)


class RabbitMqTest(SingleActiveCase):
    only_if_named = WITH_RABBITMQ

    def test_one_consumer_is_active(self):
        self.old = start_rabbitmq(self.enterContext, lambda _: {}, [], management=True)
        self.await_api()
        self.new = self.start_node("new")
        self.api("POST", "definitions", {"queues": [queue("brief", auto_delete=True, single_active_consumer=True)]})
        self.check_direction("start", self.old, self.new)
        self.check_one_consumer_is_active("brief", self.old, self.new)

    def test_a_link_does_not_poll_past_a_consumer_that_has_just_become_active(self):
        self.old = start_rabbitmq(self.enterContext, lambda _: {}, [], management=True)
        self.await_api()
        self.new = self.start_node("new")
        names, standbys = [f"q{number}" for number in range(12)], {}
        self.api("POST", "definitions", {"queues": [queue(name, auto_delete=True, single_active_consumer=True) for name in names]})
        self.migrate("start")
        self.await_links_of(*names)
        for name in names:
            self.consume(self.old, name, prefetch=1)
            standbys[name] = self.consume(self.new, name)
            self.fill(self.old, name, [b"1", b"2"])
            time.sleep(0.13)  # Each link is at another point between two of its looks.
        time.sleep(2)
        self.assertEqual([name for name in names if standbys[name].next(0.05)], [])


if __name__ == "__main__":
    runner.main()
