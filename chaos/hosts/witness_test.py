"""Tests the clients in witness.py with real nodes."""

import types
import unittest

from chaos.hosts.witness import Consumer
from tests.harness import runner
from tests.harness.waiting import await_that
from tests.harness.warren import Node


class ConsumerTest(unittest.TestCase):
    def test_heartbeats_move_it_away_from_a_silent_node(self):
        nodes = [self.enterContext(Node(name, {"shards": 1})) for name in "ab"]
        for node in nodes:
            node.client().ask("queue.declare", {"queue": "q", "durable": True})
        consumer = Consumer("q", [types.SimpleNamespace(server=node.server(2)) for node in nodes], heartbeat=1)
        consumer.start()
        self.addCleanup(consumer.stop)
        silent = await_that(lambda: next((node for node in nodes if node.rows("list_consumers")), None), "it consumes")
        silent.group.freeze()
        nodes.remove(silent)
        nodes[0].client().publish_confirmed("q", [b"1"])
        await_that(lambda: consumer.received == {1}, "it receives the message of the other node")


if __name__ == "__main__":
    runner.main()
