"""What consumers of a real node see in a handover, and after a crash."""

import unittest

from tests.harness import runner
from tests.harness.amqp.wire import Value
from tests.harness.warren import Node


def numbers(count):
    return [b"%d" % number for number in range(count)]


class ConsumerTest(unittest.TestCase):
    def setUp(self):
        # With one shard, commands for different queues reach the log in the order in which they were sent.
        self.node = self.enterContext(Node(settings={"shards": 1}))

    def fill(self, queue, bodies, **arguments):
        client = self.node.client()
        client.ask("queue.declare", {"queue": queue, "durable": True,
                                     "arguments": {"x-queue-type": Value("S", "quorum"), **arguments}})
        client.publish_confirmed(queue, bodies)

    def consumer(self, queue, prefetch):
        client = self.node.client()
        client.ask("basic.qos", {"prefetch-count": prefetch})
        client.ask("basic.consume", {"queue": queue, "consumer-tag": "c"})
        return client

    def left_after_crash(self, queue, bodies):
        """Returns those of `bodies` that the queue delivers after a crash."""
        self.node.restart()
        self.node.client().publish_confirmed(queue, [b"last"])
        client, left = self.consumer(queue, 100), []
        while (body := client.next().body) != b"last":
            left.append(body)
        return [body for body in left if body in bodies]

    def test_a_single_active_consumer_hands_over_in_order(self):
        turns, each = 8, 60
        self.fill("q", numbers(turns * each), **{"x-single-active-consumer": Value("t", True)})
        active, received = self.consumer("q", 1), []
        for _ in range(turns):
            waiting = self.consumer("q", 1)
            for left in reversed(range(each)):
                frame = active.next()
                received.append((frame.body, frame.fields["redelivered"]))
                if left == 0:
                    active.ask("basic.cancel", {"consumer-tag": "c"})
                active.say("basic.ack", {"delivery-tag": frame.fields["delivery-tag"]})
            active = waiting
        self.assertEqual(received, [(body, False) for body in numbers(turns * each)])

    def test_a_get_without_acknowledgement_is_not_repeated_after_a_crash(self):
        for queue in "abc":
            self.fill(queue, [b"m"])
            self.assertEqual(self.node.client().ask("basic.get", {"queue": queue, "no-ack": True}).body, b"m")
            self.assertEqual(self.left_after_crash(queue, [b"m"]), [])

    def test_messages_that_were_acknowledged_before_a_confirm_do_not_return(self):
        self.fill("results", [])
        for queue in "abc":
            self.fill(queue, numbers(5))
            worker = self.consumer(queue, 100)
            worker.say("basic.ack", {"delivery-tag": [worker.next() for _ in range(5)][-1].fields["delivery-tag"],
                                     "multiple": True})
            worker.publish_confirmed("results", [b"done"])
            self.assertEqual(self.left_after_crash(queue, numbers(5)), [])


if __name__ == "__main__":
    runner.main()
