"""Tests of the commands of rabbitmq-streams, and of other commands with streams."""

import contextlib
import json
import pathlib
import tempfile
import unittest

from tests.harness.amqp.wire import Value
from tests.harness.stream_app import StreamApp, entry
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster, Node
from tests.warrenctl.queues import await_queue, publish

STREAM = {"x-queue-type": Value("S", "stream")}


def values(rows, *columns):
    return [tuple(row[column] for column in columns) for row in rows]


class StreamCommandsTest(unittest.TestCase):
    """Uses three nodes. The commands use the node b."""

    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(Cluster("abc", streams=True))
        cls.nodes.await_votes()

    def ctl(self, *words, **choices):
        return self.nodes["b"].ctl(*words, program="rabbitmq-streams", **choices)

    def rows(self, *words):
        return self.nodes["b"].rows(*words, program="rabbitmq-streams")

    def declare(self, name, *bodies, **arguments):
        publish(self.nodes["a"], name, *bodies, **STREAM | arguments)
        self.addCleanup(self.ctl, "delete_queue", name)
        await_queue([self.nodes["b"], self.nodes["c"]], name)

    def connect(self, node):
        return self.enterContext(contextlib.closing(StreamApp(self.nodes[node])))

    def await_rows(self, words, columns, expected):
        await_that(lambda: values(self.rows(*words), *columns) == expected, lambda: f"{expected} in {self.rows(*words)}")

    def test_replicas_are_added_removed_and_led(self):
        self.declare("moved", b"0", b"1", b"2", **{"x-initial-cluster-size": Value("I", 1)})
        self.assertIn("warren@a", self.ctl("restart_stream", "moved"))
        self.ctl("add_replica", "moved", "warren@c")
        self.assertEqual(values(self.rows("grow", "warren@b", "all", "--queue-pattern", "^moved"), "result"), [("ok",)])
        self.await_rows(["stream_status", "moved"], ["role", "offset", "committed_offset", "first_offset", "segments"],
                        [(role, 2, 2, 0, 1) for role in ("writer", "replica", "replica")])
        self.assertNotIn("warren@a", self.ctl("restart_stream", "moved"))
        await_that(lambda: "warren@b" in self.nodes["b"].attempt(
            "restart_stream", "moved", "--preferred-leader-node", "warren@b").stdout, "the leadership is transferred")
        self.ctl("delete_replica", "moved", "warren@a")
        self.await_rows(["stream_status", "moved"], ["node", "role"], [("warren@b", "writer"), ("warren@c", "replica")])

    def test_each_type_is_rebalanced_by_itself(self):
        for number in range(3):
            self.declare(f"even-{number}")

        def homes(kind):
            return sorted(row["Number of streams"] for row in self.rows("rebalance", kind, "--queue-pattern", "^even"))

        self.assertEqual(homes("quorum"), [0, 0, 3])
        self.assertEqual(homes("stream"), [1, 1, 1])
        self.ctl("rebalance", "odd", code=65)

    def test_offsets_are_listed_and_reset(self):
        self.declare("tracked")
        client = self.connect("c")
        client.declare_publisher(1, "tracked", "till")
        client.append(1, 41, entry(b"sale"))
        client.store_offset("tracked", "billing", 7)
        self.assertEqual(values(self.rows("stream_status", "tracked", "--tracking"), "type", "reference", "value"),
                         [("offset", "billing", 7), ("sequence", "till", 41)])
        self.assertEqual(self.rows("list_stream_tracking", "tracked", "--writer"),
                         [{"type": "writer", "name": "till", "tracking_value": 41}])
        reset = ["reset_offset", "--stream", "tracked", "--reference"]
        for words, offset in (([], 0), (["--offset", "5"], 5)):
            self.ctl(*reset, "billing", *words)
            self.assertEqual(values(self.rows("list_stream_tracking", "tracked", "--offset"), "tracking_value"), [(offset,)])
        self.assertIn("no offset for 'other'", self.ctl(*reset, "other", code=65))
        self.ctl(*reset, "x" * 256, code=65)
        self.assertIn("--reference", self.ctl("reset_offset", "--stream", "tracked", code=65))

    def test_clients_and_their_groups_are_listed(self):
        self.declare("shared", b"0")
        first, second = self.connect("a"), self.connect("c")
        first.declare_publisher(3, "shared")
        single = {"single-active-consumer": "true", "name": "billing"}
        first.subscribe(1, "shared", credit=0, properties=single)
        first.accept_turn()
        second.subscribe(2, "shared", credit=0, properties=single)
        self.await_rows(["list_stream_connections", "--verbose"], ["conn_name", "subscriptions"], [(first.name, 1), (second.name, 1)])
        self.assertEqual(values(self.rows("list_stream_publishers"), "node", "publisher_id"), [("warren@a", 3)])
        self.await_rows(["list_stream_consumers"], ["activity_status", "offset_lag"], [("single_active", 1), ("waiting", None)])
        groups = [{"stream": "shared", "reference": "billing", "partition_index": -1, "consumers": 2}]
        await_that(lambda: self.rows("list_stream_consumer_groups") == groups, "the group has both consumers")
        group = ["--stream", "shared", "--reference", "billing"]
        self.assertEqual(values(self.rows("list_stream_group_consumers", *group), "connection_name", "state"),
                         [(first.name, "active (connected)"), (second.name, "waiting (connected)")])
        self.assertIn(first.name, self.ctl("activate_stream_consumer", *group))
        self.ctl("activate_stream_consumer", "--stream", "shared", "--reference", "other", code=65)

    def test_super_streams_are_added_exported_and_deleted(self):
        def partitions():
            return {row["name"]: row["arguments"] for row in self.rows("list_queues", "name", "arguments")
                    if row["name"].startswith("sales")}

        self.ctl("add_super_stream", "sales", "--binding-keys", "east, west", "--max-age", "P1DT1S", "--max-length-bytes", "2gb")
        before = partitions()
        self.assertEqual([(name, each["x-max-age"], each["x-max-length-bytes"]) for name, each in before.items()],
                         [(name, "86401s", 2_000_000_000) for name in ("sales-east", "sales-west")])
        self.assertIn("exists", self.ctl("add_super_stream", "sales", code=69))
        for words in (["--partitions", "0"], ["--partitions", "2", "--binding-keys", "a"], ["--max-age", "soon"]):
            self.ctl("add_super_stream", "wrong", *words, code=69)
        file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "definitions.json")
        self.ctl("export_definitions", file)
        self.assertIn("stream", [each["type"] for each in json.loads(file.read_text())["queues"]])
        self.ctl("delete_super_stream", "sales")
        self.assertEqual(partitions(), {})
        self.ctl("import_definitions", file)
        self.assertEqual(partitions(), before)
        self.ctl("delete_super_stream", "sales")
        self.assertEqual(partitions(), {})
        self.ctl("delete_super_stream", "sales", code=65)

    def test_messages_are_shown_but_not_purged(self):
        self.declare("kept", b"0", b"1", bytes(2 << 20))
        self.assertEqual(self.rows("peek", "kept", "2")["payload"], "1")
        self.assertIn("no message", self.ctl("peek", "kept", "4", code=65))
        self.assertIn("not supported by stream", self.ctl("purge_queue", "kept", code=69))

    def test_other_queues_are_refused(self):
        publish(self.nodes["a"], "classic")
        self.addCleanup(self.ctl, "delete_queue", "classic")
        await_queue([self.nodes["b"]], "classic")
        self.assertIn("not a stream", self.ctl("stream_status", "classic", code=65))


class StreamFailureTest(unittest.TestCase):
    def test_health_checks_drain_and_recovery_include_streams(self):
        nodes = self.enterContext(Cluster("abc", {"cluster_partition_handling": "ignore"}))
        a, b, c = nodes.values()
        publish(c, "log", b"kept", **STREAM)
        nodes.await_votes()
        c.ctl("drain")
        await_that(lambda: a.rows("list_queues", "leader")[0]["leader"] in (a.member, b.member), "another node leads")
        c.stop()
        await_that(lambda: ("log", "stream") in values(a.rows("list_critical_queues"), "name", "type"), "it needs a")
        b.kill()
        await_that(lambda: a.rows("list_queues", "state") == [{"state": "minority"}], "the stream has no leader")
        self.assertIn("log in /", a.ctl("check_for_quorum_queues_without_an_elected_leader", code=69))
        self.assertEqual(values(a.rows("stream_status", "log"), "role", "committed_offset"),
                         [("replica", None), ("noproc", None), ("noproc", None)])
        recovered = a.rows("recover_majority", f"{b.member},{c.member}", "--for-good")
        self.assertIn(("log", "stream"), values(recovered, "name", "type"))
        self.assertEqual(a.rows("peek", "log", "1")["payload"], "kept")

    def test_streams_can_be_the_default_type(self):
        node = self.enterContext(Node(settings={"default_queue_type": "stream"}, definitions={"vhosts": [{"name": "v"}]}))
        publish(node, "of-the-node")
        self.assertEqual(node.rows("list_queues", "type"), [{"type": "stream"}])
        node.ctl("update_vhost_metadata", "v", "--default-queue-type", "stream")
        node.client(vhost="v").ask("queue.declare", {"queue": "of-the-vhost", "durable": True})
        self.assertEqual(node.rows("list_queues", "-p", "v", "type"), [{"type": "stream"}])
