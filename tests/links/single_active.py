"""RabbitMQ 3.10 fails if the single active consumer of a classic queue is cancelled while another one waits."""

import json

from tests.harness import rabbitmq, runner
from tests.harness.amqp.wire import Value
from tests.harness.programs import Missing
from tests.harness.waiting import TIMEOUT, await_that
from tests.links.clusters import WITH_RABBITMQ, one_node, start_rabbitmq
from tests.links.shovels import LAST, ShovelTest, numbers


class Version3RabbitMqTest(ShovelTest):
    only_if_named = WITH_RABBITMQ

    def setUp(self):
        try:
            installation = rabbitmq.find(with_mirrors=True)
        except Missing as why:
            self.skipTest(str(why))
        self.home = one_node(self.enterContext, "warren")
        self.rabbit = start_rabbitmq(self.enterContext, lambda _: {}, [], installation=installation)
        self.declaration = {"queue": "in", "durable": True, "arguments": {"x-single-active-consumer": Value("t", True)}}
        self.rabbit.client().ask("queue.declare", self.declaration)

    def test_a_shovel_continues_after_a_failure(self):
        self.shovel(self.rabbit.uri, self.home.uri, src_prefetch_count=5, reconnect_delay=3)
        self.await_status(state="running")
        self.rabbit.ctl("close_all_connections", "test")
        self.publish(self.rabbit, "in", [*numbers(50), LAST])
        self.assertEqual(self.bodies(self.home, "out"), numbers(50))

    def test_a_federated_queue_leaves_the_backlog_to_the_next_consumer(self):
        here, there = self.home.client(), self.rabbit.client()
        here.ask("queue.declare", self.declaration)
        here.ask("basic.qos", {"prefetch-count": 1})
        here.ask("basic.consume", {"queue": "in"})
        self.home.ctl("set_parameter", "federation-upstream", "up", json.dumps({"uri": self.rabbit.uri, "prefetch-count": 5}))
        self.home.ctl("set_policy", "federate", "in", '{"federation-upstream": "up"}')
        await_that(lambda: there.ask("queue.declare", self.declaration).fields["consumer-count"] == 1, "the link consumes")
        there.ask("basic.consume", {"queue": "in", "no-ack": True})
        self.home.group.freeze()
        self.publish(self.rabbit, "in", numbers(5000))
        self.home.group.thaw()
        self.assertEqual(there.next(TIMEOUT).name, "basic.deliver")
        self.assertNotIn("badmatch", self.rabbit.log())


if __name__ == "__main__":
    runner.main()
