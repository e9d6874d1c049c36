"""Tests of what operators see of mirrored classic queues."""

import json
import unittest

from tests.harness.waiting import await_that
from tests.harness.warren import Cluster, Node
from tests.warrenctl.queues import publish
from tests.warrenctl.timeouts import assert_times_out

LISTS = ("slave_nodes", "synchronised_slave_nodes")
PIDS = ("slave_pids", "synchronised_slave_pids", "mirror_pids", "synchronised_mirror_pids")
CHECK = "check_if_node_is_mirror_sync_critical"


def set_policy(node, definition, *options):
    """Returns the warnings of the command."""
    ended = node.attempt("set_policy", "ha", "^mirrored", json.dumps(definition), *options)
    assert ended.returncode == 0, ended.stderr
    return ended.stderr


def row_of(node, queue):
    return next(row for row in node.rows("list_queues", "name", "leader", *LISTS, *PIDS) if row["name"] == queue)


def findings_of(node):
    return node.attempt("doctor", "--formatter", "json").stdout


class MirrorsTest(unittest.TestCase):
    def test_lists_and_checks_follow_the_mirrors(self):
        nodes = self.enterContext(Cluster("abc", management=True))
        a, b, c = nodes.values()
        publish(a, "mirrored", b"order")
        publish(a, "plain", b"order")
        nodes.await_votes()
        await_that(lambda: "upgrade" not in set_policy(a, {"ha-mode": "all"}), "the cluster has the newest protocol")
        await_that(lambda: len(row_of(b, "mirrored")["synchronised_slave_pids"] or []) == 2, "two mirrors are listed")
        b.ctl("sync_queue", "mirrored")
        b.ctl("cancel_sync_queue", "mirrored")
        self.assertIn("not mirrored", b.ctl("sync_queue", "plain", code=69))
        row, (_, shown) = row_of(b, "mirrored"), b.api("GET", "/queues/%2F/mirrored")
        self.assertEqual(shown["type"], "classic")
        for column in LISTS:
            self.assertCountEqual([row["leader"], *row[column]], [node.member for node in nodes.values()])
            self.assertCountEqual(shown[column], row[column])
        self.assertEqual([len(row[column]) for column in PIDS], [2] * len(PIDS))
        self.assertEqual({row_of(b, "plain")[column] for column in LISTS + PIDS}, {None})
        self.assertNotIn("slave_nodes", b.api("GET", "/queues/%2F/plain")[1])
        a.ctl("await_online_synchronized_mirror")

        self.assertIn("three replicas", set_policy(a, {"ha-mode": "exactly", "ha-params": 2}, "--dry-run"))
        self.assertIn("unknown nodes: rabbit@old.", set_policy(
            a, {"ha-mode": "nodes", "ha-params": ["rabbit@a", "rabbit@b", "rabbit@old"]}, "--dry-run"))

        c.kill()
        await_that(lambda: [len(row_of(a, "mirrored")[column] or []) for column in LISTS] == [1, 1], "one mirror is left")
        self.assertIn("mirrored in /", a.ctl(CHECK, code=69))
        status, answer = a.api("GET", "/health/checks/node-is-mirror-sync-critical")
        self.assertEqual((status, answer["queues"][0]["name"]), (503, "mirrored"))
        assert_times_out(a, "await_online_synchronized_mirror", seconds=3)
        publish(a, "mirrored", b"missed")
        c.start()
        a.ctl("await_online_synchronized_mirror")
        await_that(lambda: a.attempt(CHECK).returncode == 0, "the queue can do without a")

        a.ctl("set_policy", "move", "^plain$", '{"ha-mode": "nodes", "ha-params": ["rabbit@b"]}')
        a.ctl("sync_queue", "plain")
        members = {row["name"]: row["members"] for row in a.rows("list_queues", "name", "members")}
        self.assertIn(b.member, members["plain"])

    def test_a_cluster_of_two_is_advised_to_add_a_node(self):
        a = self.enterContext(Cluster("ab", management=True))["a"]
        self.assertIn("Add a third node", set_policy(a, {"ha-mode": "all"}))
        await_that(lambda: "Mirrored queues need both nodes" in findings_of(a), "doctor has the finding")
        answer = a.request("PUT", "/policies/%2F/other", {"pattern": "x", "definition": {"ha-mode": "all"}})
        self.assertIn("Add a third node", answer.headers["x-warren-warning"])

    def test_policies_with_mirroring_are_found(self):
        node = self.enterContext(Node())
        node.ctl("set_policy", "short", "", '{"max-length": 5}')
        node.ctl("check_if_cluster_has_classic_queue_mirroring_policy")
        notes = set_policy(node, {"ha-mode": "all", "ha-sync-mode": "manual", "ha-promote-on-failure": "always"})
        for text in ("one node", "ha-sync-mode manual has no effect", "ha-promote-on-failure always has no effect"):
            self.assertIn(text, notes)
        self.assertIn("'ha'", node.ctl("check_if_cluster_has_classic_queue_mirroring_policy", code=69))
        self.assertEqual([row["name"] for row in node.rows("list_policies_with_classic_queue_mirroring")], ["ha"])
        self.assertEqual(node.rows("list_operator_policies_with_classic_queue_mirroring"), [])

    def test_the_configuration_can_mirror_the_queues_of_new_vhosts(self):
        prefix = "default_policies.operator.ha.classic_queues"
        node = self.enterContext(Node(settings={f"{prefix}.ha_mode": "exactly", f"{prefix}.ha_params": 3,
                                                f"{prefix}.ha_sync_mode": "automatic"}))
        node.ctl("add_vhost", "new")
        self.assertEqual([row["definition"] for row in node.rows("list_operator_policies", "-p", "new")],
                         [{"ha-mode": "exactly", "ha-params": 3, "ha-sync-mode": "automatic"}])
