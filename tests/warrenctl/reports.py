"""Tests of the reports that nodes give each other for operators: large ones, and missing ones."""

import signal
import unittest

from tests.harness.amqp import wire
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster
from tests.warrenctl.queues import QUORUM, publish

LEADERS = "check_for_quorum_queues_without_an_elected_leader"


class ReportTest(unittest.TestCase):
    def setUp(self):
        self.nodes = self.enterContext(Cluster("abc", management=True))
        self.a, self.b, self.c = self.nodes.values()

    def test_a_report_may_be_larger_than_any_message(self):
        padding = {"padding": wire.Value("S", "x" * 100_000)}
        client = self.a.client()
        client.ask("queue.declare", {"queue": "work", "durable": True})
        for number in range(60):  # 6 MB
            client.ask("basic.consume", {"queue": "work", "consumer-tag": str(number), "arguments": padding})
        self.assertEqual(len(self.b.rows("list_consumers", "consumer_tag")), 60)
        self.assertEqual(len(self.b.api("GET", "/consumers?columns=consumer_tag")[1]), 60)

    def silence_a(self):
        """New calls between a and the other nodes fail, while the connections for heartbeats stay."""
        path = self.a.folder / "warren.conf"
        path.write_text(path.read_text().replace("warren.cluster.secret = test", "warren.cluster.secret = other"))
        self.a.group.signal(signal.SIGHUP)
        self.a.await_log("cluster.secrets_changed")

    def test_a_missing_report_is_unknown(self):
        a, b = self.a, self.b
        publish(a, "classic", b"1")
        publish(a, "quorum", b"1", **QUORUM)
        self.nodes.await_votes()
        a.ctl("transfer_leadership", "quorum", "a")
        self.silence_a()

        listed = b.attempt("list_queues", "name", "state", "messages", "-s")
        self.assertEqual((listed.returncode, listed.stdout.split()), (0, ["classic", "unknown", "quorum", "unknown"]))
        self.assertIn("did not answer: warren@a", listed.stderr)
        self.assertEqual(b.rows("list_queues", "--offline"), [])
        b.await_log("admin.report_missing")
        self.assertIn("unknown", b.ctl(LEADERS, code=69))
        self.assertIn("no answer from warren@a", b.ctl("check_alarms", code=69))
        b.ctl("check_local_alarms")
        self.assertIn("missing_data", b.attempt("doctor", "--all", "--formatter", "json").stdout)

        self.assertEqual([(row["state"], "messages" in row) for row in b.api("GET", "/queues")[1]],
                         [("unknown", False)] * 2)
        overview = b.api("GET", "/overview")[1]
        self.assertNotIn("connections", overview["object_totals"])
        self.assertEqual((overview["message_stats"], overview["churn_rates"]), ({}, {}))
        node = b.api("GET", f"/nodes/{a.member}")[1]
        self.assertEqual((node["running"], node["is_silent"]), (True, True))
        status, check = b.api("GET", "/health/checks/quorum-queues-without-elected-leaders/all-vhosts")
        self.assertEqual((status, check["missing_nodes"]), (503, [a.member]))

    def test_a_node_in_a_minority_does_not_call_queues_down(self):
        a, b, c = self.a, self.b, self.c
        publish(a, "here", b"1")
        publish(b, "classic", b"1")
        publish(b, "quorum", b"1", **QUORUM)
        self.nodes.await_votes()
        b.ctl("transfer_leadership", "quorum", "b")
        for node in (b, c):
            node.group.freeze()
            self.addCleanup(node.group.thaw)
        await_that(lambda: [each["running"] for each in a.rows("cluster_status")["members"]] == [True, False, False],
                   "a is alone")
        self.assertEqual({row["name"]: row["state"] for row in a.rows("list_queues", "name", "state")},
                         {"here": "running", "classic": "unknown", "quorum": "unknown"})
        self.assertEqual(a.rows("list_queues", "name", "--offline"), [{"name": "classic"}, {"name": "quorum"}])
        self.assertIn("unknown", a.ctl(LEADERS, code=69))
        status, check = a.api("GET", "/health/checks/quorum-queues-without-elected-leaders/all-vhosts")
        self.assertEqual((status, check["missing_nodes"]), (503, [b.member, c.member]))

    def test_a_command_for_all_nodes_fails_if_it_misses_one(self):
        a, b = self.a, self.b
        kept = a.client()
        pid = a.rows("list_connections", "pid")[0]["pid"]
        user = a.login[0]
        self.silence_a()
        for words in (("close_all_connections", "--global", "bye"), ("close_all_user_connections", user, "bye"),
                      ("close_all_connections", "--per-connection-delay", "1", "bye")):
            closed = self.c.client()
            self.assertIn("no answer from warren@a", b.ctl(*words, code=69))
            self.assertEqual(closed.next().fields["reply-code"], 320)
            closed.connection.close()
        self.assertIn("no answer from warren@a", b.ctl("close_connection", pid, "bye", code=69))
        await_that(lambda: not b.rows("list_connections", "pid"), "the closed connections have ended")
        self.c.client()
        other = b.attempt("close_connection", b.rows("list_connections", "pid")[0]["pid"], "bye")
        self.assertEqual((other.returncode, other.stderr), (0, ""))
        self.assertEqual(b.api("DELETE", f"/connections/username/{user}")[0], 503)
        kept.ask("queue.declare", {"queue": "", "exclusive": True})

        a.kill()  # To the other nodes, it may only be cut off.
        await_that(lambda: b.attempt("check_alarms").returncode == 0, "a is down")
        self.assertIn("no answer from warren@a", b.ctl("close_all_connections", "--global", "bye", code=69))
        self.assertIn("did not answer: warren@a", b.attempt("list_connections").stderr)
