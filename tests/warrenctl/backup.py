"""Tests of export_messages and import_messages."""

import os
import pathlib
import tempfile
import unittest

from tests.harness.amqp import wire
from tests.harness.definitions import ADMIN
from tests.harness.warren import Cluster

_QUORUM = {"x-queue-type": wire.Value("S", "quorum")}


class BackupTest(unittest.TestCase):
    """Uses three nodes. Clients use the node a, and the commands use the node b."""

    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(Cluster("abc"))
        cls.ctl = cls.nodes["b"].ctl

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.file = str(self.folder / "messages")
        self.client = self.nodes["a"].client()
        self.addCleanup(self.client.close)
        self.client.ask("confirm.select", {})

    def fill(self, queue, bodies, arguments=None, **properties):
        self.client.ask("queue.declare", {"queue": queue, "durable": True, "arguments": arguments or {}})
        self.addCleanup(self.client.ask, "queue.delete", {"queue": queue})
        for body in bodies:
            self.client.publish("", queue, body, **properties)
            self.assertEqual(self.client.next().name, "basic.ack")

    def test_messages_come_back_in_their_order(self):
        bodies = [b"", os.urandom(3 << 20), *(b"%d" % number for number in range(30))]
        self.fill("replicated", bodies, _QUORUM)
        self.fill("other", [])
        self.fill("single", [b"one"], **{"user-id": ADMIN[0], "message-id": "m1",
                                         "headers": {"CC": wire.Value("A", [wire.Value("S", "other")])}})
        self.assertIn("34 messages were written", self.ctl("export_messages", self.file))
        self.assertEqual(os.stat(self.file).st_mode & 0o777, 0o600)
        self.assertEqual([got.body for got in self.client.take_all("replicated")], bodies)  # They have stayed.
        for queue in ("single", "other"):
            self.ctl("purge_queue", queue)
        self.assertIn("34 messages were imported", self.ctl("import_messages", self.file))
        self.assertEqual([got.body for got in self.client.take_all("replicated")], bodies)
        self.assertEqual([(got.properties["user-id"], got.properties["message-id"])
                          for got in self.client.take_all("single")],
                         [(ADMIN[0], "m1")])
        self.assertEqual(len(self.client.take_all("other")), 1)  # CC has not added a second copy.

    def test_unacknowledged_messages_are_reported(self):
        self.fill("held", [b"one", b"two"], _QUORUM)
        self.client.ask("basic.get", {"queue": "held"})
        self.assertIn("1; NOT exported because they are not ready for delivery: 1",
                      self.ctl("export_messages", self.file, "--queue", "held"))

    def test_a_failed_export_keeps_the_earlier_file(self):
        pathlib.Path(self.file).write_bytes(b"earlier")
        self.assertIn("no queue 'nosuch'", self.ctl("export_messages", self.file, "--queue", "nosuch", code=65))
        self.assertEqual([(path.name, path.read_bytes()) for path in self.folder.iterdir()], [("messages", b"earlier")])

    def test_a_damaged_file_changes_nothing(self):
        self.fill("whole", [b"one", b"two"])
        self.ctl("export_messages", self.file, "--queue", "whole")
        self.ctl("purge_queue", "whole")
        whole = pathlib.Path(self.file).read_bytes()
        for damaged in (whole[:-8], whole.replace(b"two", b"twO"), whole + b"x", b"{}"):
            pathlib.Path(self.file).write_bytes(damaged)
            self.ctl("import_messages", self.file, code=65)
        self.assertEqual(self.client.take_all("whole"), [])

    def test_an_import_needs_its_queues_and_room_in_them(self):
        self.fill("gone", [b"one", b"two"])
        self.ctl("export_messages", self.file, "--queue", "gone")
        self.ctl("delete_queue", "gone")
        self.assertIn("import the definitions first", self.ctl("import_messages", self.file, code=69))
        self.fill("gone", [], {"x-max-length": wire.Value("I", 1), "x-overflow": wire.Value("S", "reject-publish")})
        self.assertIn("refused", self.ctl("import_messages", self.file, code=69))
