"""Tests that backup and restore fail when they cannot do what was asked."""

import os
import signal

from tests.harness.amqp.wire import Value
from tests.harness.waiting import TIMEOUT, await_that
from tests.harness.warren import Node
from tests.warrenctl.backup import _Test, bodies
from tests.warrenctl.queues import publish


class BackupFailureTest(_Test):
    def test_a_follower_without_its_node_says_so_and_fails(self):
        node = self.enterContext(Node())
        backup = self.start(node, "backup", self.target, "--follow")
        self.await_cut(node)
        node.kill()
        await_that(lambda: "trying again" in self.output(), self.output)
        backup.signal(signal.SIGINT)
        self.assertEqual(backup.process.wait(TIMEOUT), 69, self.output())
        self.assertRegex(self.output(), "error: the backup is not connected .*; nothing was stored since 2")

    def test_an_append_to_a_restored_queue_fails_unless_work_remains(self):
        node = self.enterContext(Node())
        for queue in ("first", "second"):
            publish(node, queue, b"one")
        node.ctl("backup", self.target)
        for queue in ("first", "second"):
            node.ctl("delete_queue", queue)
        first = ("restore", self.target, "--queue", "first", "--append")
        node.ctl(*first)
        node.ctl("restore", self.target, "--append")
        self.assertEqual(bodies(node, "first") + bodies(node, "second"), [b"one", b"one"])
        self.assertIn("or delete the queue", node.ctl(*first, code=69))
        self.assertIn("reserved", node.ctl(*first, "--as", "amq.x", code=65))
        node.ctl("delete_queue", "first")
        node.ctl(*first)
        self.assertEqual(bodies(node, "first"), [b"one"])

    def test_a_follower_gets_every_entry_of_a_node_with_many_shards(self):
        """A reader that misses entries needs a snapshot, and a round with a snapshot makes no cut."""
        node = self.enterContext(Node(settings={"shards": 64}))
        publish(node, "short", **{"x-max-length": Value("I", 1)})
        backup = self.start(node, "backup", self.target, "--follow")
        self.await_cut(node)
        node.client().publish_confirmed("short", [os.urandom(1 << 20) for _ in range(8)])
        self.await_cut(node)
        self.stop(backup)
        self.assertGreater(self.series(node)[0]["bytes"], 8 << 20)
