"""Tests of nodes without enough file descriptors, disk space or memory."""

import contextlib
import os
import pathlib
import select
import socket
import subprocess
import sys
import tempfile
import unittest

from tests.harness import runner
from tests.harness.waiting import await_that
from tests.harness.warren import Node
from tests.limits import disks, listeners, neighbours, quota_reports, quotas, shares, streams, waiting_letters

BODY = b"x" * 100_000
# Small segments, so that the log often starts a new one.
SETTINGS = {"max_message_size": len(BODY), "warren.storage.segment_size": "8MiB",
            "memory_monitor_interval": "100ms", "default_queue_type": "classic", "disk_free_limit.absolute": None,
            "warren.storage.reserve": None}


class WithNode(unittest.TestCase):
    def start(self, *prefix, **settings):
        """`prefix` is a command that runs the node."""
        self.node = Node(settings=SETTINGS | settings)
        self.node.command[:0] = prefix
        self.enterContext(self.node)

    def declare(self, client, durable=True):
        declared = client.ask("queue.declare", {"queue": "q", "durable": durable})
        self.assertEqual(declared.name, "queue.declare-ok")
        client.ask("confirm.select", {})

    def publish(self, client, messages):
        for _ in range(messages):
            client.publish("", "q", BODY, **{"delivery-mode": 2})
            self.assertEqual(client.next().name, "basic.ack")

    def publish_until_blocked(self, client, body=BODY):
        """Returns the number of confirmed messages."""
        confirmed = 0
        while True:
            client.publish("", "q", body, **{"delivery-mode": 2})
            answer = None
            while answer is None:
                answer = client.connection.next(1, 0.05)
                blocked = client.connection.next(0, 0)
                if blocked is not None:
                    self.assertEqual(blocked.name, "connection.blocked")
                    return confirmed + (answer is not None)
            self.assertEqual(answer.name, "basic.ack")
            confirmed += 1


class DescriptorsTest(WithNode):
    def test_clients_cannot_take_the_descriptors_of_the_log(self):
        self.start("prlimit", "--nofile=400", handshake_timeout="5m")
        client = self.node.client()
        self.declare(client)
        crowd = self.enterContext(contextlib.ExitStack())
        closed = select.poll()
        for _ in range(450):
            closed.register(crowd.enter_context(socket.create_connection(self.node.server().address, 30)), select.POLLIN)
        await_that(lambda: len(closed.poll(0)) > 150, "the node closes the new connections, or the silent ones")
        self.publish(client, 300)  # This fills several segments.
        self.node.check()
        crowd.close()
        self.node.client()


class DiskTest(WithNode):
    def setUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="warren-test-"))
        mounted = subprocess.run(["mount", "-t", "tmpfs", "-o", "size=200m", "warren-test", folder],
                                 capture_output=True, check=False)
        if mounted.returncode != 0:
            self.skipTest("a small disk cannot be mounted here")
        self.addCleanup(subprocess.run, ["umount", "-l", folder], check=True)
        self.disk = pathlib.Path(folder)

    def fill(self):
        """Fills the rest of the disk with other files."""
        with open(self.disk / "others", "ab", buffering=0) as others:
            for size in (1 << 20, 1 << 12):
                with contextlib.suppress(OSError):
                    while True:
                        others.write(b"x" * size)

    def test_a_full_disk_blocks_only_publishers(self):
        self.start(data_dir=self.disk / "data")
        publisher = self.node.client()
        self.declare(publisher)
        confirmed = self.publish_until_blocked(publisher)
        self.assertGreater(confirmed, 100)
        self.fill()

        self.node.restart()

        self.assertGreaterEqual(len(self.node.client().take_all("q")), confirmed)

        # The space of the consumed messages is free again, so publishers can continue.
        publisher = self.node.client()
        self.declare(publisher)
        publisher.publish("", "q", BODY)
        told = publisher.connection.next(0, 0.2)
        if told is not None:
            self.assertEqual(told.name, "connection.blocked")
            self.assertEqual(publisher.next(channel=0).name, "connection.unblocked")
        self.assertEqual(publisher.next().name, "basic.ack")

    def test_consumers_empty_a_queue_although_other_files_have_taken_the_reserve(self):
        # The alarm comes early, so the newest messages are still in the segments.
        self.start(data_dir=self.disk / "data", **{"disk_free_limit.absolute": "70MB"})
        publisher = self.node.client()
        self.declare(publisher)
        # Their removals fill more than two segments.
        confirmed = self.publish_until_blocked(publisher, BODY[:8000])
        self.fill()
        await_that(lambda: not (self.disk / "data" / "reserve").exists(), "the node releases its reserve")
        self.fill()

        self.node.restart()

        self.assertGreaterEqual(len(self.node.client().take_all("q")), confirmed)


class MemoryTest(WithNode):
    def test_the_alarm_ends_with_the_burst(self):
        self.start(**{"vm_memory_high_watermark.absolute": "300MB"})
        publisher, other = self.node.client(), self.node.client()
        # The node keeps the messages of such a queue in memory.
        self.declare(publisher, durable=False)
        self.publish_until_blocked(publisher)
        self.assertEqual(other.ask("queue.purge", {"queue": "q"}).name, "queue.purge-ok")
        self.assertEqual(publisher.next(channel=0).name, "connection.unblocked")


if __name__ == "__main__":
    # In a separate namespace, a mount is invisible to other processes and ends with this one.
    if "WARREN_TEST_MAY_MOUNT" not in os.environ:
        os.environ["WARREN_TEST_MAY_MOUNT"] = "1"
        apart = ["unshare", "--mount", "--map-root-user"]
        if subprocess.run([*apart, "true"], capture_output=True, check=False).returncode == 0:
            os.execvp(apart[0], [*apart, sys.executable, *sys.orig_argv[1:]])
    runner.main(disks, listeners, neighbours, quota_reports, quotas, shares, streams, waiting_letters,
                sys.modules[__name__])
