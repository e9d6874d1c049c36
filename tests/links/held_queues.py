"""Auto-delete queues of RabbitMQ whose last consumer is a link that cannot move their messages, and is told to stop."""

import subprocess
import time

from tests.harness import programs, runner
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster
from tests.links.clusters import WITH_RABBITMQ, start_rabbitmq
from tests.links.migration import queue
from tests.links.moves import MoveTest

BODIES = {b"%01000d" % number for number in range(200)}
UPSTREAM = "warren-migration"
LONGER_THAN_A_STOP = 5  # In seconds. Other links wait for three.


class HeldQueueCase(MoveTest):
    only_if_named = WITH_RABBITMQ
    settings = {}

    @classmethod
    def setUpClass(cls):
        cls.old = start_rabbitmq(cls.enterClassContext, lambda _: {}, [], management=True, settings=cls.settings)

    def setUp(self):
        self.await_api()
        self.addCleanup(self.old.api, "DELETE", "/queues/%2F/last")

    def block(self, node=None, by_quota=False, bodies=BODIES):
        """Leaves the link as the last consumer of a backlog for which the new cluster has no room."""
        self.new = node or self.start_node("new")
        self.api("POST", "definitions", {"queues": [queue("last", auto_delete=True)]})
        self.fill(self.old, "last", sorted(bodies))
        first = self.consume(self.old, "last", prefetch=1)
        self.receive(first)
        self.migrate("start", "--accept-auto-delete")
        if by_quota:
            self.new.ctl("set_vhost_limits", '{"max-stored-bytes": 20000}')
        else:
            self.new.ctl("set_policy", "full", "^last$", '{"max-length": 10, "overflow": "reject-publish"}')
        first.close()
        await_that(lambda: any(link["error"] for link in self.links()), "the link is blocked")

    def links(self):
        return self.new.rows("federation_status", "node", "status", "error")

    def await_status(self, *states):
        await_that(lambda: tuple(link["status"] for link in self.links()) == states, lambda: f"{states}: {self.links()}")

    def assert_holds(self):
        time.sleep(LONGER_THAN_A_STOP)
        self.assertEqual(self.old.api("GET", "/queues/%2F/last")[0], 200, "RabbitMQ has deleted the queue")
        self.await_status("stopping")
        self.assertIn("RabbitMQ would delete the auto-delete queue 'last'", self.links()[0]["error"])

    def make_room(self):
        self.new.attempt("clear_vhost_limits")
        self.new.attempt("clear_policy", "full")

    def assert_all_arrive(self, *brokers, bodies=BODIES):
        arrived = set()

        def has_all():
            for broker in brokers:
                arrived.update(self.drain(broker, "last"))
            return arrived == bodies
        await_that(has_all, lambda: f"{len(arrived)} of {len(bodies)} messages have arrived")


class RabbitMqTest(HeldQueueCase):
    def test_a_short_queue_keeps_a_consumer_that_takes_its_messages(self):
        self.new = self.start_node("new")
        self.api("POST", "definitions", {"queues": [queue("last", auto_delete=True, max_length=20)]})
        first = self.consume(self.old, "last")
        self.migrate("start")
        moved, looker = self.consume(self.new, "last", prefetch=0), self.connect(self.old)
        first.close()
        await_that(lambda: looker.ask("queue.declare", {"queue": "last", "passive": True}).fields["consumer-count"] == 2,
                   "the link consumes beside its hold")
        self.assertIn("nothing was changed", self.migrate("back", code=69).stderr)
        bodies = sorted(BODIES)[:100]
        self.fill(self.old, "last", bodies)
        self.assertEqual([self.receive(moved).body for _ in bodies], bodies)

    def test_a_paused_link_waits_for_room(self):
        self.block(by_quota=True)
        self.assertIn("nothing was changed", self.migrate("abort", code=69).stderr)
        self.new.ctl("pause_upstream", UPSTREAM)
        self.assert_holds()
        self.make_room()
        self.await_status("paused")
        self.assert_all_arrive(self.new)

    def test_a_restarted_link_waits_for_room(self):
        self.block()
        self.new.ctl("restart_federation_link", self.new.rows("federation_status", "id")[0]["id"])
        self.assert_holds()
        self.make_room()
        self.assert_all_arrive(self.new)

    def test_a_deleted_link_that_reads_no_more_waits_for_a_consumer(self):
        large = {body * 200 for body in BODIES}  # More than a link holds.
        self.block(by_quota=True, bodies=large)
        self.new.ctl("clear_parameter", "federation-upstream", UPSTREAM)
        self.assert_holds()
        self.consume(self.old, "last", prefetch=1)
        self.await_status()
        client = self.connect(self.old)
        await_that(lambda: self.length(client, "last") == len(large) - 1, "the link has returned its messages")

    def test_a_link_ends_with_its_queue_here(self):
        self.block()
        self.new.ctl("delete_queue", "last")
        await_that(lambda: self.old.api("GET", "/queues/%2F/last")[0] == 404, "the queue has ended there, too")
        self.await_status()

    def test_a_drained_node_is_needed_until_its_link_has_stopped(self):
        self.block()
        self.assertIn("still needed: queue 'last'", self.new.attempt("drain", "--wait-seconds", "1").stderr)
        self.assert_holds()
        self.new.ctl("revive")
        self.make_room()
        self.assert_all_arrive(self.new)

    def test_a_node_that_stops_names_the_queue_that_it_gives_up(self):
        self.block()
        self.new.stop()
        self.assertIn("link.abandoned", self.new.log())

    def test_a_node_that_stops_waits_while_the_backlog_shrinks(self):
        self.block()
        self.new.ctl("set_vhost_limits", '{"max-message-rate": 4}')
        self.new.ctl("clear_policy", "full")
        self.assertTrue(self.new.group.stop(180))
        self.new.restart()
        self.assert_all_arrive(self.new)

    def test_another_node_takes_the_queue_over(self):
        nodes = self.enterContext(Cluster("abc"))
        self.block(nodes["a"])
        for leave in (lambda node: node.ctl("drain"), lambda node: node.stop()):
            node = nodes[self.links()[0]["node"].removeprefix("warren@")]
            self.new = next(each for each in nodes.values() if each is not node)
            leave(node)
            self.assertEqual(self.old.api("GET", "/queues/%2F/last")[0], 200, "RabbitMQ has deleted the queue")
            node.attempt("revive")
        node.start()
        self.make_room()
        self.assert_all_arrive(self.new)

    def test_a_paused_link_waits_for_the_node_of_its_queue(self):
        nodes = self.enterContext(Cluster("abc"))
        self.block(nodes["a"])
        nodes.await_votes()
        home = nodes[self.new.rows("list_queues", "leader")[0]["leader"].removeprefix("warren@")]
        self.new = next(each for each in nodes.values() if each is not home)
        home.ctl("drain")
        home.stop()
        self.new.ctl("pause_upstream", UPSTREAM)
        time.sleep(LONGER_THAN_A_STOP)
        self.assert_holds()
        home.start()
        self.make_room()
        self.assert_all_arrive(self.new)

    def test_an_empty_queue_stays_while_its_consumer_is_here(self):
        nodes = self.enterContext(Cluster("abc"))
        self.new = nodes["a"]
        self.api("POST", "definitions", {"queues": [queue("last", auto_delete=True)]})
        first = self.consume(self.old, "last", prefetch=1)
        self.migrate("start")
        # The consumer would end if the link's node were also the only node of the queue.
        self.new.ctl("set_policy", "mirrors", "^last$", '{"ha-mode": "all"}')
        await_that(lambda: len(self.new.rows("list_queues", "members")[0]["members"]) == 3, "the queue has mirrors")
        nodes.await_votes()
        # No link would declare this binding again, so it shows that the queue has lasted.
        self.api("POST", "bindings/%2F/e/amq.direct/q/last", {"routing_key": "mark"})
        host = nodes[self.links()[0]["node"].removeprefix("warren@")]
        self.new = next(each for each in nodes.values() if each is not host)
        consumer = self.consume(self.new, "last", prefetch=0)
        first.close()

        def assert_lasts(status):
            time.sleep(LONGER_THAN_A_STOP)
            self.await_status(status)
            self.assertIn("mark", str(self.old.api("GET", "/queues/%2F/last/bindings")))
            self.fill(self.old, "last", [b"next"])
            self.assertEqual(self.receive(consumer).body, b"next")
        self.new.ctl("restart_federation_link", self.new.rows("federation_status", "id")[0]["id"])
        assert_lasts("running")
        for step in (lambda: host.ctl("drain"), lambda: host.ctl("revive"), host.stop, host.start):
            step()
            assert_lasts("running")
        self.new.ctl("pause_upstream", UPSTREAM)
        assert_lasts("stopping")
        self.new.ctl("resume_upstream", UPSTREAM)
        assert_lasts("running")
        self.connect(self.old)
        assert_lasts("running")
        self.assertIn("First start a consumer", self.migrate("back", code=69).stderr)
        self.consume(self.old, "last", prefetch=1)
        await_that(lambda: self.old.api("GET", "/queues/%2F/last")[1]["consumers"] == 2, "RabbitMQ lists the consumer")
        self.migrate("back")
        self.await_status("running")
        self.assertIn("mark", str(self.old.api("GET", "/queues/%2F/last/bindings")))

    def test_abort_waits_for_a_link_that_has_not_stopped(self):
        self.block()
        self.new.ctl("pause_upstream", UPSTREAM)
        self.assert_holds()
        abort = self.enterContext(subprocess.Popen(
            [programs.path("warrenctl"), "-n", self.new.data, "migrate", "abort"], stdout=subprocess.PIPE))
        self.addCleanup(abort.kill)
        self.assertIn(b"has not stopped yet", abort.stdout.readline())
        self.make_room()
        self.assertEqual(abort.wait(), 0)
        self.assert_all_arrive(self.old)


class ConsumerTimeoutTest(HeldQueueCase):
    settings = {"consumer_timeout": 60_000}  # The least that RabbitMQ supports.

    def test_a_blocked_link_outlasts_the_consumer_timeout(self):
        self.block()
        await_that(lambda: any("timed out" in log.read_text() for log in self.old.folder.glob("log/*.log")),
                   "RabbitMQ has closed the channel", seconds=240)
        time.sleep(LONGER_THAN_A_STOP)
        self.make_room()
        self.assert_all_arrive(self.new)
        await_that(lambda: self.old.api("GET", "/queues/%2F/last")[1].get("messages") == 0, "all are acknowledged")


if __name__ == "__main__":
    runner.main()
