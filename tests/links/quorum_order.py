"""The order of messages from RabbitMQ's quorum queues without a delivery limit, which put returned ones at their end."""

import contextlib
import time
import unittest

from tests.harness import rabbitmq, runner
from tests.harness.programs import Missing
from tests.harness.waiting import await_that
from tests.links.clusters import WITH_RABBITMQ, one_node, start_rabbitmq
from tests.links.migration import queue
from tests.links.moves import MoveTest

COUNT = 6000


class RabbitMqTest(MoveTest):
    only_if_named = WITH_RABBITMQ
    is_version_3 = False

    def setUp(self):
        try:
            installation = rabbitmq.find(with_mirrors=self.is_version_3)
        except Missing as why:
            raise unittest.SkipTest(str(why)) from None
        self.old = start_rabbitmq(self.enterContext, lambda _: {}, [], management=True, installation=installation)
        self.await_api()
        self.new = one_node(self.enterContext, "new")

    def check_order(self, every_1000=lambda: None, **arguments):
        """A consumer that takes one message at a time makes its link pause again and again."""
        if not self.old.installation.version.startswith("3."):
            arguments["delivery_limit"] = -1
        self.api("POST", "definitions", {"queues": [queue("q", "quorum", **arguments)]})
        self.fill(self.old, "q", [b"%d" % number for number in range(COUNT)])
        self.migrate("start", "--accept-differences")
        numbers = []
        with contextlib.closing(self.consume(self.new, "q", prefetch=1)) as client:
            for count in range(1, COUNT + 1):
                frame = self.receive(client)
                client.say("basic.ack", {"delivery-tag": frame.fields["delivery-tag"]})
                numbers.append(int(frame.body))
                if count % 1000 == 0:
                    every_1000()
        self.assertEqual([(a, b) for a, b in zip([-1, *numbers], numbers) if b != a + 1][:6], [])

    def test_a_link_that_pauses_keeps_the_order(self):
        self.check_order()
        client = self.connect(self.old)
        await_that(lambda: client.ask("queue.declare", {"queue": "q", "passive": True}).fields["consumer-count"] == 0,
                   "the link leaves an empty queue that has no consumer here")

    def test_a_link_that_restarts_keeps_the_order(self):
        def restart():
            for link in self.new.rows("federation_status", "id"):
                self.new.ctl("restart_federation_link", link["id"])
        # So the link holds many messages that wait for room.
        self.new.ctl("set_policy", "short", "^q$", '{"max-length": 200, "overflow": "reject-publish"}')
        self.check_order(restart, single_active_consumer=True)

    def test_a_link_that_waits_for_room_acknowledges_what_has_moved(self):
        self.api("POST", "definitions", {"queues": [queue("q", "quorum")]})
        self.fill(self.old, "q", [b""] * 900)
        self.new.ctl("set_policy", "short", "^q$", '{"max-length": 50, "overflow": "reject-publish"}')
        self.migrate("start", "--accept-differences")
        client = self.consume(self.new, "q", prefetch=1)
        for _ in range(300):
            client.say("basic.ack", {"delivery-tag": self.receive(client).fields["delivery-tag"]})
            time.sleep(0.01)  # So the queue here is never empty.
        await_that(lambda: self.api("GET", "queues/%2F/q").get("messages") in range(500, 601), "RabbitMQ has only the rest")

    def test_pauses_do_not_use_up_the_delivery_limit(self):
        self.api("POST", "definitions", {"queues": [queue("q", "quorum", delivery_limit=3, single_active_consumer=True)]})
        self.fill(self.old, "q", [b"%d" % number for number in range(200)])
        self.new.ctl("set_policy", "short", "^q$", '{"max-length": 50, "overflow": "reject-publish"}')
        self.migrate("start", "--accept-differences")
        client = self.consume(self.new, "q", prefetch=1)
        for _ in range(4):
            time.sleep(3)  # The link takes the messages.
            self.new.ctl("pause_upstream", "warren-migration")
            time.sleep(2)
            errors = str(self.new.rows("federation_status", "error"))
            self.new.ctl("resume_upstream", "warren-migration")
        for number in range(200):
            frame = self.receive(client)
            client.say("basic.ack", {"delivery-tag": frame.fields["delivery-tag"]})
            self.assertEqual(int(frame.body), number)
        self.assertIn("near their delivery limit", errors)

    def test_pauses_do_not_drop_a_message_that_is_too_large(self):
        self.new = one_node(self.enterContext, "small", {"max_message_size": 1000})
        self.api("POST", "definitions", {"queues": [queue("q", "quorum", delivery_limit=1)]})
        self.fill(self.old, "q", [bytes(2000)])
        self.migrate("start", "--accept-differences")
        self.consume(self.new, "q", prefetch=1)
        for wanted in ("paused", "remove the reason"):
            self.new.ctl("resume_upstream", "warren-migration")
            await_that(lambda: "refuses" in self.links(), self.links)
            self.new.ctl("pause_upstream", "warren-migration")
            await_that(lambda wanted=wanted: wanted in self.links(), self.links)
        time.sleep(12)  # Longer than the link waits for other messages.
        self.assertIn("remove the reason", self.links())
        self.assertEqual(self.api("GET", "queues/%2F/q")["messages"], 1)

    def test_a_link_that_stops_waits_for_messages_on_their_way(self):
        self.api("POST", "definitions", {"queues": [queue("q", "quorum", delivery_limit=3)]})
        self.fill(self.old, "q", [b"%d" % number for number in range(50)])
        for _ in range(3):  # Uses up their returns.
            with contextlib.closing(self.consume(self.old, "q", prefetch=50)) as client:
                for _ in range(50):
                    self.receive(client)
        self.migrate("start", "--accept-differences")
        self.await_links_of("q")
        self.old.group.freeze()
        try:
            client = self.consume(self.new, "q")
            time.sleep(2)  # The link subscribes.
            self.new.ctl("pause_upstream", "warren-migration")
            time.sleep(2)
        finally:
            self.old.group.thaw()
        self.assertEqual([int(self.receive(client).body) for _ in range(50)], list(range(50)))

    def test_abort_refuses_while_a_link_cannot_return_its_messages(self):
        self.api("POST", "definitions", {"queues": [queue("q", "quorum", delivery_limit=1)]})
        self.fill(self.old, "q", [b"%d" % number for number in range(200)])
        with contextlib.closing(self.consume(self.old, "q", prefetch=200)) as client:  # Uses up their returns.
            for _ in range(200):
                self.receive(client)
        self.new.ctl("set_policy", "short", "^q$", '{"max-length": 50, "overflow": "reject-publish"}')
        self.migrate("start", "--accept-differences")
        with contextlib.closing(self.consume(self.new, "q", prefetch=1)):
            await_that(lambda: "is full" in self.links(), self.links)
        self.new.default_client.close()
        self.await_clients_gone()
        self.assertIn("have reached their delivery limit", self.migrate("abort", code=69).stderr)

        self.old.ctl("close_all_connections", "test")
        await_that(lambda: "only this node has copies" in self.links(), self.links)
        client = self.consume(self.new, "q")
        self.assertEqual([int(self.receive(client).body) for _ in range(200)], list(range(200)))

    def links(self):
        return str(self.new.rows("federation_status", "status", "error"))


class Version3RabbitMqTest(RabbitMqTest):
    is_version_3 = True


class ConsumerTimeoutTest(MoveTest):
    only_if_named = WITH_RABBITMQ

    def test_a_link_keeps_the_messages_that_a_timeout_drops(self):
        self.old = start_rabbitmq(self.enterContext, lambda _: {}, [], management=True, settings={"consumer_timeout": 60_000})
        self.await_api()
        self.new = one_node(self.enterContext, "new")
        self.api("POST", "definitions", {"queues": [queue("q", "quorum", delivery_limit=1, single_active_consumer=True)]})
        self.fill(self.old, "q", [b"%d" % number for number in range(200)])
        with contextlib.closing(self.consume(self.old, "q", prefetch=200)) as client:  # Uses up their returns.
            for _ in range(200):
                self.receive(client)
        self.new.ctl("set_policy", "short", "^q$", '{"max-length": 50, "overflow": "reject-publish"}')
        self.migrate("start", "--accept-differences")
        client = self.consume(self.new, "q", prefetch=1)
        await_that(lambda: any("timed out" in log.read_text() for log in self.old.folder.glob("log/*.log")),
                   "RabbitMQ has closed the channel", seconds=240)
        self.new.ctl("pause_upstream", "warren-migration")
        for number in range(200):
            frame = self.receive(client)
            client.say("basic.ack", {"delivery-tag": frame.fields["delivery-tag"]})
            self.assertEqual(int(frame.body), number)


if __name__ == "__main__":
    runner.main()
