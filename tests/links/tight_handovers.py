"""The order of messages when a link is handed over while its destination is full, or RabbitMQ is at max-queues."""

import concurrent.futures
import time

from tests.harness import rabbitmq, runner
from tests.harness.programs import Missing
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster
from tests.links.clusters import WITH_RABBITMQ, one_node, start_rabbitmq
from tests.links.migration import USER, queue
from tests.links.moves import MoveTest

TTL_MS = 59_000  # Less than a minute, so the old link waits for the next one.
LONGER_THAN_A_STALL = 17  # In seconds.


class HandoverTest(MoveTest):
    only_if_named = WITH_RABBITMQ
    is_version_3 = False

    def setUp(self):
        try:
            installation = rabbitmq.find(with_mirrors=self.is_version_3)
        except Missing as why:
            self.skipTest(str(why))
        self.old = start_rabbitmq(self.enterContext, lambda _: {}, [], management=True, installation=installation)
        self.await_api()
        self.new = one_node(self.enterContext, "new")
        self.sent = 0
        self.size = 0
        self.numbers = []

    def start(self, kind, **arguments):
        """Returns when the link has moved a message."""
        self.api("POST", "definitions", {"queues": [queue("q", kind, message_ttl=TTL_MS, **arguments)]})
        self.migrate("start", "--accept-differences")
        self.consumer = self.consume(self.new, "q", prefetch=1)
        self.publish(1)
        self.take_all()
        time.sleep(1)  # The link measures its traffic.

    def publish(self, count):
        self.fill(self.old, "q", [b"%*d" % (self.size, number) for number in range(self.sent, self.sent + count)])
        self.sent += count

    def errors(self):
        return str(self.new.rows("federation_status", "error"))

    def connections(self):
        return {row["name"] for row in self.api("GET", f"connections/username/{USER}")}

    def take_all(self):
        """A message that had no confirm when its link ended arrives twice."""
        seen = set(self.numbers)
        while len(seen) < self.sent:
            frame = self.receive(self.consumer)
            self.consumer.say("basic.ack", {"delivery-tag": frame.fields["delivery-tag"]})
            if int(frame.body) not in seen:
                seen.add(int(frame.body))
                self.numbers.append(int(frame.body))
        self.assertEqual([(a, b) for a, b in zip([-1, *self.numbers], self.numbers) if b != a + 1][:6], [])

    def hand_over(self, before, after, size=0):
        """The old link gets the first messages, and cannot move all of them."""
        self.publish(before)
        client = self.connect(self.old)
        await_that(lambda: self.length(client, "q") == 0, "the link has taken the messages")
        self.new.ctl("restart_federation_link", self.new.rows("federation_status", "id")[0]["id"])
        time.sleep(4)  # The next link subscribes.
        self.size = size
        self.publish(after)
        time.sleep(LONGER_THAN_A_STALL)

    def block_a_cluster(self, kind, **arguments):
        """Returns the nodes, and that of the link. The link holds messages that it cannot move."""
        nodes = self.enterContext(Cluster("abc"))
        self.new = nodes["a"]
        self.new.ctl("set_policy", "mirrors", ".", '{"ha-mode": "all"}')
        self.start(kind, **arguments)
        await_that(lambda: len(self.new.rows("list_queues", "members")[0]["members"]) == 3, "mirrors")
        nodes.await_votes()
        home = nodes[self.new.rows("federation_status", "node")[0]["node"].removeprefix("warren@")]
        self.new = next(node for node in nodes.values() if node is not home)
        self.consumer.close()
        self.consumer = self.consume(self.new, "q", prefetch=1)
        self.publish(1)
        self.take_all()
        for node in nodes.values():
            node.ctl("set_vm_memory_high_watermark", "absolute", "1")
            node.await_log("alarm.on")
        self.publish(300)
        return nodes, home

    def check_alarm(self):
        self.new.ctl("set_vm_memory_high_watermark", "absolute", "1")
        self.new.await_log("alarm.on")
        self.hand_over(100, 2500)
        self.new.ctl("set_vm_memory_high_watermark", "0.6")
        self.take_all()


class Version3RabbitMqTest(HandoverTest):
    is_version_3 = True

    def test_a_single_active_consumer_with_a_backlog_is_not_cancelled(self):
        self.start("classic", single_active_consumer=True)
        self.check_alarm()
        self.publish(1)
        self.take_all()
        self.assertNotIn("badmatch", self.old.log())

    def test_a_quorum_queue_with_a_single_active_consumer_keeps_its_order_when_the_node_stops(self):
        nodes, home = self.block_a_cluster("quorum", single_active_consumer=True)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            pool.submit(home.attempt, "drain")
            time.sleep(5)  # The next link subscribes.
            self.publish(2100)
            group, home.group = home.group, None
            self.assertTrue(group.stop(60))
        for node in nodes.values():
            if node is not home:
                node.ctl("set_vm_memory_high_watermark", "0.6")
        self.take_all()


class RabbitMqTest(HandoverTest):
    def test_an_old_link_that_waits_for_room_goes_first(self):
        self.new.ctl("set_policy", "short", "^q$", '{"max-length": 60, "overflow": "reject-publish"}')
        self.start("classic", single_active_consumer=True)
        self.hand_over(200, 100)
        errors = self.errors()
        self.take_all()
        self.assertIn("make room in the queue 'q'", errors)

    def test_a_blocked_link_takes_no_further_messages_from_a_quorum_queue(self):
        self.start("quorum")
        self.check_alarm()

    def test_a_link_that_exceeds_its_memory_gets_its_turn(self):
        self.start("classic")
        self.new.ctl("set_vm_memory_high_watermark", "absolute", "1")
        self.new.await_log("alarm.on")
        self.hand_over(100, 1000, size=25_000)
        self.new.ctl("set_vm_memory_high_watermark", "0.6")
        self.take_all()

    def test_a_refused_message_goes_first_when_the_limit_is_removed(self):
        self.start("classic", single_active_consumer=True)
        for _ in range(3):
            self.new.ctl("set_policy", "short", "^q$", '{"max-length": 60, "overflow": "reject-publish"}')
            self.publish(200)
            await_that(lambda: "refuses" in self.errors(), lambda: f"a message is refused: {self.errors()}", 20)
            self.new.ctl("clear_policy", "short")
            self.take_all()

    def test_repeated_failures_of_the_connection_keep_the_order_of_a_quorum_queue(self):
        self.new.ctl("set_policy", "short", "^q$", '{"max-length": 60, "overflow": "reject-publish"}')
        self.start("quorum", single_active_consumer=True)
        self.publish(200)
        for _ in range(2):
            await_that(lambda: "refuses" in self.errors(), lambda: f"a message is refused: {self.errors()}", 30)
            before = self.connections()
            # On a busy machine, rabbitmqctl can take so long that the messages expire.
            self.api("DELETE", f"connections/username/{USER}")
            await_that(lambda: self.connections() - before, "the link has connected again")
        self.take_all()

    def test_a_link_that_returns_to_its_node_during_an_alarm(self):
        self.check_return("classic")

    def test_the_link_of_a_quorum_queue_returns_too(self):
        self.check_return("quorum")

    def check_return(self, kind):
        nodes, home = self.block_a_cluster(kind)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            pool.submit(home.attempt, "drain")
            await_that(lambda: "must precede" in self.errors(), lambda: f"the next link has subscribed: {self.errors()}", 20)
            self.publish(20)
            home.ctl("revive")
            for _ in range(LONGER_THAN_A_STALL):
                time.sleep(1)
                self.publish(5)
            for node in nodes.values():
                node.ctl("set_vm_memory_high_watermark", "0.6")
        self.take_all()

    def test_the_messages_of_an_abandoned_link_go_first(self):
        self.check_abandoned("classic", newer=20)

    def test_they_go_first_although_newer_ones_fill_the_prefetch_count(self):
        self.check_abandoned("quorum", newer=1100)

    def test_they_go_first_with_a_single_active_consumer(self):
        self.check_abandoned("classic", newer=1100, single_active_consumer=True)

    def test_they_go_first_while_an_application_waits_to_become_active(self):
        self.check_abandoned("classic", newer=1100, with_application=True, single_active_consumer=True)

    def test_they_go_first_although_newer_ones_exceed_the_memory_of_a_link(self):
        self.check_abandoned("classic", newer=1100, size=25_000)

    def test_they_go_first_after_the_timeout_of_rabbitmq_for_sending(self):
        self.check_abandoned("quorum", newer=1000, size=60_000, seconds=25)

    def check_abandoned(self, kind, newer, size=0, seconds=0, with_application=False, **arguments):
        nodes, home = self.block_a_cluster(kind, **arguments)
        self.size = size
        with concurrent.futures.ThreadPoolExecutor() as pool:
            drain = pool.submit(home.attempt, "drain")
            await_that(lambda: "must precede" in self.errors(), lambda: f"the next link has subscribed: {self.errors()}", 20)
            if with_application:
                self.consume(self.old, "q", prefetch=1)
                time.sleep(6)  # The link counts the consumers.
            self.publish(newer)
            time.sleep(seconds)
            group, home.group = home.group, None
            self.assertTrue(group.stop(60))
        self.assertIn("link.abandoned", home.log())
        for node in nodes.values():
            if node is not home:
                node.ctl("set_vm_memory_high_watermark", "0.6")
        self.take_all()
        self.assertNotEqual(drain.result().returncode, 0)

    def test_without_room_for_the_lock(self):
        self.start("classic")
        self.api("PUT", "vhost-limits/%2F/max-queues", {"value": 1})
        self.check_alarm()

    def test_without_room_for_the_announcement(self):
        self.start("classic")
        self.api("PUT", "vhost-limits/%2F/max-queues", {"value": 2})
        self.check_alarm()

    def test_start_refuses_a_delivery_limit_of_0(self):
        self.api("POST", "definitions", {"queues": [queue("q", "quorum", delivery_limit=0)]})
        self.assertIn(("fails", "queue 'q' in vhost '/'"), self.findings(code=69))
        self.assertIn("has a delivery limit of 0", self.migrate("start", code=69).stderr)
        self.migrate("start", "--accept-differences")


if __name__ == "__main__":
    runner.main()
