"""Busy queues that would drop messages or delete themselves, while the links of their migration change nodes."""

import concurrent.futures
import threading
import time

from tests.harness import runner
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster
from tests.links.clusters import WITH_RABBITMQ, start_rabbitmq
from tests.links.migration import queue
from tests.links.moves import MoveTest

QUEUES = [
    queue("short", max_length=150), queue("replicated", "quorum", max_length=150), queue("brief", message_ttl=9000),
    queue("single", max_length=150, single_active_consumer=True),
    queue("single-replicated", "quorum", max_length=150, single_active_consumer=True),
    queue("held", auto_delete=True), queue("held-single", auto_delete=True, max_length=150, single_active_consumer=True),
    queue("held-short", auto_delete=True, max_length=150, message_ttl=9000), queue("expiring")]
PROPERTIES = {"expiring": {"expiration": "1500"}}
NAMES = [each["name"] for each in QUEUES]


class RabbitMqTest(MoveTest):
    only_if_named = WITH_RABBITMQ

    def setUp(self):
        self.old = start_rabbitmq(self.enterContext, lambda _: {}, [], management=True)
        self.await_api()
        self.nodes = self.enterContext(Cluster("abc"))
        self.new = self.nodes["a"]
        self.api("POST", "definitions", {"queues": QUEUES})

    def publish(self, client, stops):
        """Sends at most 200 messages a second to each queue. Returns their number."""
        count = 0
        while not stops.wait(0.02):
            for name in NAMES:
                for number in range(count, count + 4):
                    client.publish("", name, b"%d" % number, **PROPERTIES.get(name, {}))
            count += 4
        for name in NAMES:
            client.publish("", name, b"")
        return count

    def collect(self, client):
        numbers = []
        while (frame := self.receive(client)).body:
            client.say("basic.ack", {"delivery-tag": frame.fields["delivery-tag"]})
            numbers.append(int(frame.body))
        return numbers

    def await_running(self):
        time.sleep(3)  # A link must have measured its traffic.
        await_that(lambda: {row["status"] for row in self.new.rows("federation_status", "status")} == {"running"}, "links run")

    def check_handovers(self, step, source, destination):
        first = [self.consume(source, name) for name in ("held", "held-single", "held-short")]
        self.migrate(step)
        self.new.ctl("set_policy", "mirrors", ".", '{"ha-mode": "all"}')
        await_that(lambda: all(len(row["members"]) == 3 for row in self.new.rows("list_queues", "members")), "mirrors")
        self.nodes.await_votes()
        consumers = {name: self.consume(destination, name) for name in NAMES}
        for client in first:
            client.close()
        self.await_running()
        stops = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(len(NAMES) + 1) as pool:
            received = {name: pool.submit(self.collect, client) for name, client in consumers.items()}
            sent = pool.submit(self.publish, self.connect(source), stops)
            try:
                for node, command in [(node, command) for node in "bc" for command in ("drain", "revive")]:
                    self.await_running()
                    self.nodes[node].ctl(command)
                self.await_running()
                for link in self.new.rows("federation_status", "id"):
                    self.new.ctl("restart_federation_link", link["id"])
                self.await_running()
            finally:
                stops.set()
        jumps = {name: [(a, b) for a, b in zip([-1, *each.result()], [*each.result(), sent.result()]) if b != a + 1]
                 for name, each in received.items()}
        self.assertFalse({name: pairs[:6] for name, pairs in jumps.items() if pairs})

    def test_all_messages_arrive_in_order(self):
        self.check_handovers("start", self.old, self.new)

    def count_consumers_during_a_drain(self):
        return self.count_consumers("held", lambda link: self.nodes[link["node"].removeprefix("warren@")].attempt("drain"))

    def count_consumers(self, name, hand_over):
        link, = (row for row in self.new.rows("federation_status", "id", "queue", "node") if row["queue"] == name)
        looker, counts = self.connect(self.old), set()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            steps = pool.submit(lambda: (hand_over(link), self.await_running()))
            while not steps.done():
                counts.add(looker.ask("queue.declare", {"queue": name, "passive": True}).fields["consumer-count"])
        steps.result()
        return counts

    def test_a_link_keeps_its_hold_beside_an_application_until_the_next_one_has_it(self):
        self.consume(self.old, "held")
        self.migrate("start")
        self.assertEqual(self.count_consumers_during_a_drain(), {2, 3})

    def test_an_empty_queue_outlasts_a_handover_while_its_consumer_reconnects(self):
        first = self.consume(self.old, "held")
        self.migrate("start")
        first.close()
        self.await_running()
        self.assertEqual(self.count_consumers_during_a_drain(), {1, 2})

    def test_an_auto_delete_queue_that_would_drop_messages_is_consumed_all_the_time(self):
        first = self.consume(self.old, "held-short")
        self.migrate("start")
        self.consume(self.new, "held-short")
        first.close()
        self.await_running()
        counts = self.count_consumers("held-short", lambda link: self.new.ctl("restart_federation_link", link["id"]))
        self.assertGreaterEqual(min(counts), 2)  # One is the hold.

    def test_all_messages_return_in_order(self):
        self.migrate("start")
        self.check_handovers("back", self.new, self.old)


if __name__ == "__main__":
    runner.main(jobs=1)  # A link that gets too little time cannot keep up with a short queue.
