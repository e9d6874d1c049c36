"""Tests of change_queue_type."""

import json
import pathlib
import tempfile
import unittest

from tests.harness.amqp.wire import Value
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster, Node
from tests.warrenctl.queues import QUORUM, publish

CLASSIC = {"x-queue-type": Value("S", "classic")}
PRIORITIES = {"x-max-priority": Value("I", 5)}
REFUSED = 69


class _Test(unittest.TestCase):
    def client(self, node):
        client = node.client()
        self.addCleanup(client.close)
        return client

    def declares(self, node, queue, arguments):
        answer = self.client(node).ask("queue.declare", {"queue": queue, "durable": True, "arguments": arguments})
        return answer.name == "queue.declare-ok"

    def type_of(self, node, queue):
        return next(row["type"] for row in node.rows("list_queues", "name", "type") if row["name"] == queue)

    def await_upgrade(self, node, queue):
        """A new cluster raises its protocol version a moment after its start."""
        await_that(lambda: node.attempt("change_queue_type", queue, "quorum", "--dry-run").returncode == 0,
                   f"the type of {queue} can change")


class QueueTypeInClusterTest(_Test):
    def test_messages_bindings_and_consumers_stay_in_both_directions(self):
        nodes = self.enterContext(Cluster("abc"))
        nodes.await_votes()
        a, b = nodes["a"], nodes["b"]
        publish(a, "q", b"0", b"1")
        self.await_upgrade(b, "q")  # Then b also knows the queue.
        publisher, consumer = self.client(b), self.client(b)
        publisher.ask("queue.bind", {"queue": "q", "exchange": "amq.fanout"})
        publisher.ask("confirm.select", {})
        consumer.ask("basic.qos", {"prefetch-count": 1})
        consumer.ask("basic.consume", {"queue": "q"})
        held = consumer.next()
        self.assertIn("type: classic -> quorum", b.ctl("change_queue_type", "q", "quorum", "--dry-run"))
        self.assertEqual(self.type_of(b, "q"), "classic")

        self.assertIn("no delivery limit is added", b.ctl("change_queue_type", "q", "quorum"))
        self.assertIn("already", b.ctl("change_queue_type", "q", "quorum"))
        await_that(lambda: [row["Membership"] for row in b.rows("quorum_status", "q")] == ["voter"] * 3, "three voters")
        publisher.publish("amq.fanout", "", b"2", priority=9)
        self.assertEqual(publisher.next().name, "basic.ack")
        for _ in range(25):
            consumer.say("basic.nack", {"delivery-tag": held.fields["delivery-tag"], "requeue": True})
            held = consumer.next()
            self.assertEqual(held.body, b"0")
        for arguments in {}, CLASSIC, QUORUM:
            self.assertTrue(self.declares(b, "q", arguments), arguments)

        b.ctl("change_queue_type", "q", "classic")
        await_that(lambda: len(b.rows("list_queues", "members")[0]["members"]) == 1, "one replica is left")
        self.assertTrue(self.declares(b, "q", QUORUM))
        for body in b"1", b"2":
            consumer.say("basic.ack", {"delivery-tag": held.fields["delivery-tag"]})
            held = consumer.next()
            self.assertEqual(held.body, body)


class QueueTypeTest(_Test):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Node(management=True))

    def create(self, queue, *bodies, **arguments):
        publish(self.node, queue, *bodies, **arguments)
        self.await_upgrade(self.node, queue)

    def assert_refused(self, queue, why):
        for options in [], ["--dry-run"]:
            self.assertIn(why, self.node.ctl("change_queue_type", queue, "quorum", *options, code=REFUSED))
        self.assertEqual(self.type_of(self.node, queue), "classic")

    def test_a_policy_of_the_new_type_must_not_drop_messages(self):
        self.create("long", b"1", b"2", b"3")
        self.node.ctl("set_policy", "long", "^long$", '{"max-length": 2}', "--apply-to", "quorum_queues")
        self.assert_refused("long", "max-length of 2")
        self.client(self.node).ask("basic.get", {"queue": "long", "no-ack": True})
        await_that(lambda: self.node.attempt("change_queue_type", "long", "quorum").returncode == 0, "it fits")
        self.assertEqual([got.body for got in self.client(self.node).take_all("long")], [b"2", b"3"])

    def test_connected_clients_must_keep_working(self):
        self.create("alone")
        self.client(self.node).ask("basic.consume", {"queue": "alone", "exclusive": True})
        self.assert_refused("alone", "is exclusive")
        self.create("shared")
        client = self.client(self.node)
        client.ask("basic.qos", {"prefetch-count": 5, "global": True})
        client.ask("basic.consume", {"queue": "shared"})
        self.assert_refused("shared", "global prefetch")

    def test_the_http_api_has_a_dry_run_and_writes_the_audit_log(self):
        self.create("http")
        status, preview = self.node.api("PUT", "/queues/%2F/http/type?dry_run=true", {"type": "quorum"})
        self.assertEqual((status, len(preview["changes"])), (200, 1))
        status, changed = self.node.api("PUT", "/queues/%2F/http/type", {"type": "quorum"})
        self.assertEqual((status, changed["old_type"], changed["type"]), (200, "classic", "quorum"))
        self.assertEqual(self.node.api("PUT", "/queues/%2F/http/type", {"type": "stream"})[0], 400)
        audit = pathlib.Path(self.node.data, "log-files", "audit.log")
        await_that(lambda: '"action":"queue.type_changed","vhost":"/","object":"http"' in audit.read_text(), "a line")

    def test_exports_and_backups_have_both_types(self):
        self.create("kept", b"low", **PRIORITIES)
        self.node.ctl("change_queue_type", "kept", "quorum")
        self.client(self.node).publish_confirmed("kept", [b"high"], priority=1)
        exported = json.loads(self.node.ctl("export_definitions", "-"))
        exported = {"queues": [each for each in exported["queues"] if each["name"] == "kept"]}
        backup = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "backup")
        self.node.ctl("backup", backup)

        def check():
            self.assertEqual(self.type_of(self.node, "kept"), "quorum")
            self.assertTrue(self.declares(self.node, "kept", PRIORITIES))
        self.node.ctl("delete_queue", "kept")
        self.assertLess(self.node.api("POST", "/definitions", exported)[0], 300)
        check()
        self.node.ctl("delete_queue", "kept")
        self.node.ctl("restore", backup, "--queue", "kept", "-p", "/")
        check()
        self.assertEqual([got.body for got in self.client(self.node).take_all("kept")], [b"high", b"low"])

    def test_an_old_cluster_refuses(self):
        node = self.enterContext(Node(settings={"warren.cluster.protocol_max": 8}))
        publish(node, "q")
        self.assertIn("first upgrade", node.ctl("change_queue_type", "q", "quorum", code=REFUSED))
