"""Tests of the commands for clusters."""

import concurrent.futures
import unittest

from tests.harness.amqp import wire
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster
from tests.warrenctl.queues import QUORUM, await_queue, publish
from tests.warrenctl.timeouts import assert_times_out


class ClusterTest(unittest.TestCase):
    """Uses three nodes. Each of them must return information about all."""

    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(Cluster("abc"))
        cls.nodes.await_votes()

    def ctl(self, node, *words, **choices):
        return self.nodes[node].ctl(*words, **choices)

    def rows(self, node, *words):
        return self.nodes[node].rows(*words)

    def client(self, node):
        client = self.nodes[node].client()
        self.addCleanup(client.close)
        return client

    def declare(self, node, name, kind="quorum", **arguments):
        client = self.client(node)
        client.ask("queue.declare", {"queue": name, "durable": True, "arguments": {
            "x-queue-type": wire.Value("S", kind), **arguments}})
        self.addCleanup(self.ctl, node, "delete_queue", name)
        await_queue([other for other in self.nodes.values() if other.name != node], name)
        return client

    def await_placement(self, node, name, *members):
        """Waits until the node knows of a change of members that another node has made."""
        def known():
            return next(sorted(row["members"]) for row in self.rows(node, "list_queues", "name", "members")
                        if row["name"] == name)
        await_that(lambda: known() == [f"warren@{each}" for each in members], lambda: f"{members} on {node}: {known()}")

    def await_maintenance(self, *expected):
        await_that(lambda: tuple(each["in_maintenance"] for each in self.rows("a", "cluster_status")["members"])
                   == expected, f"a knows which nodes are in maintenance: {expected}")

    def members(self, name):
        return {row["Node Name"]: row["Raft State"] for row in self.rows("a", "quorum_status", name)}

    def leader(self, name):
        """Returns the leader. Waits for it, because there is none for a moment after a transfer."""
        return await_that(lambda: [node for node, state in self.members(name).items() if state == "leader"],
                          f"the queue {name!r} has a leader")[0]

    def test_members_see_each_other(self):
        status = self.rows("b", "cluster_status")
        names = [f"warren@{name}" for name in "abc"]
        self.assertEqual([(each["node"], each["running"], each["has_majority"])
                          for each in status["members"]], [(name, True, True) for name in names])
        self.assertEqual((status["disk_nodes"], status["running_nodes"]), (names, names))
        text = self.ctl("b", "cluster_status")
        self.assertIn("Running Nodes\n\n" + "\n".join(names), text)
        self.assertRegex(text, r"(?m)^Cluster name: \S+$")

    def test_the_probe_of_the_cluster_operator_is_answered(self):
        self.assertEqual(self.ctl("a", "eval", "rabbit_nodes:reached_target_cluster_size()."), "true\n")

    def test_every_node_tells_of_all(self):
        client = self.declare("b", "classic-b", kind="classic")
        client.ask("confirm.select", {})
        client.publish("", "classic-b", b"one")
        client.next()
        for name in "abc":
            queues = self.rows(name, "list_queues", "name", "messages", "leader")
            self.assertIn({"name": "classic-b", "messages": 1, "leader": "warren@b"}, queues)
            nodes = [row["node"] for row in self.rows(name, "list_connections", "node")]
            self.assertIn("warren@b", nodes)
        self.assertEqual(self.rows("a", "list_queues", "--local", "name"), [])
        pid = next(row["pid"] for row in self.rows("a", "list_connections", "pid", "node")
                   if row["node"] == "warren@b")
        self.ctl("a", "close_connection", pid, "elsewhere")

    def test_members_of_a_queue_come_and_go(self):
        size = wire.Value("I", 1)
        self.declare("a", "small", **{"x-quorum-initial-group-size": size})
        self.assertEqual(list(self.members("small")), ["warren@a"])
        self.ctl("c", "add_member", "small", "b")
        self.ctl("c", "add_member", "small", "b")  # Changes nothing.
        self.assertEqual(set(self.members("small")), {"warren@a", "warren@b"})
        grown = self.rows("a", "grow", "c", "even", "--queue-pattern", "^small$")
        self.assertEqual([(row["name"], row["size"], row["result"]) for row in grown],
                         [("small", 3, "ok")])
        shrink = ("shrink", "c", "--queue-pattern", "^small$", "--errors-only")
        self.assertNotIn("nothing to change", self.ctl("a", *shrink))
        self.assertIn("nothing to change", self.ctl("a", *shrink))
        self.ctl("a", "add_member", "small", "c", "--membership", "promotable")
        self.ctl("a", "transfer_leadership", "small", "c")
        await_that(lambda: self.leader("small") == "warren@c", "c leads")
        self.ctl("a", "delete_member", "small", "a")
        self.ctl("a", "delete_member", "small", "a")  # Changes nothing.
        self.await_placement("b", "small", "b", "c")
        self.assertEqual(self.rows("b", "shrink", "b", "--queue-pattern", "^small$")[0]["size"], 1)
        self.await_placement("a", "small", "c")
        await_that(lambda: list(self.members("small")) == ["warren@c"], lambda: self.members("small"))
        self.ctl("a", "delete_member", "small", "c", code=69)
        self.assertIn("queue 'small' has no other member", self.ctl("a", *shrink, code=69))
        self.assertIn("warren@a", self.ctl("a", "add_member", "small", "d", code=65))

    def test_a_member_can_lead_as_soon_as_it_was_added(self):
        """The new member ignores a request to lead in about one of three rounds."""
        self.declare("a", "moved")
        for _ in range(6):
            self.ctl("a", "delete_member", "moved", "c")
            self.ctl("a", "add_member", "moved", "c")
            self.ctl("a", "transfer_leadership", "moved", "c")
            self.assertNotEqual(self.leader("moved"), "warren@a")  # On a busy machine, b can win an election.
            await_that(lambda: self.leader("moved") == "warren@c", "c leads")
            self.ctl("a", "transfer_leadership", "moved", "a")
            await_that(lambda: self.leader("moved") == "warren@a", "a leads again")

    def test_leaders_are_spread(self):
        for number in range(6):
            self.declare("a", f"spread-{number}")
        homes = {row["Node name"]: row["Number of quorum queues"]
                 for row in self.rows("b", "rebalance", "quorum", "--queue-pattern", "^spread")}
        self.assertEqual(homes, {"warren@a": 2, "warren@b": 2, "warren@c": 2})
        self.ctl("a", "post_upgrade")

    def test_a_drained_node_can_be_stopped(self):
        self.declare("c", "kept")
        # The declaration needs only a majority. The third member may still be starting.
        self.ctl("a", "await_online_quorum_plus_one")
        self.ctl("c", "drain")
        self.addCleanup(self.ctl, "c", "revive")
        self.assertIn("maintenance", self.ctl("c", "check_running", code=69))
        self.assertFalse(self.rows("c", "status")["runtime"]["ready"])
        await_that(lambda: self.leader("kept") != "warren@c", "another node leads the queue")
        await_that(lambda: not self.rows("a", "list_critical_queues", "--member", "c"), "no queue needs the node")
        with self.assertRaises(OSError):
            self.nodes["c"].client()
        self.await_maintenance(False, False, True)
        self.ctl("c", "revive")
        self.ctl("c", "check_running")
        self.client("c")
        self.ctl("a", "await_online_quorum_plus_one")
        self.ctl("a", "check_if_node_is_quorum_critical")

    def test_a_node_stops_when_no_queue_needs_it(self):
        self.declare("c", "safe")
        self.ctl("a", "await_online_quorum_plus_one")
        self.ctl("a", "await_online_synchronized_mirror")
        self.ctl("c", "drain")
        self.addCleanup(self.ctl, "c", "revive")
        self.await_maintenance(False, False, True)
        assert_times_out(self.nodes["a"], "prepare_to_stop", seconds=3, reason="would lose its majority")
        self.ctl("c", "revive")
        self.ctl("a", "prepare_to_stop")
        self.addCleanup(self.ctl, "a", "revive")
        self.assertIn("maintenance", self.ctl("a", "check_running", code=69))

    def test_an_evacuated_node_has_no_queues(self):
        self.declare("b", "moves", **{"x-quorum-initial-group-size": wire.Value("I", 1)})
        self.declare("a", "shrinks")
        self.ctl("b", "evacuate")
        self.addCleanup(self.ctl, "b", "revive")
        await_that(lambda: "warren@b" not in self.members("moves"), lambda: self.members("moves"))
        # Its removed replicas hear from no leader, but must not keep it from stopping.
        await_that(lambda: "warren@b" not in self.members("shrinks"), lambda: self.members("shrinks"))
        self.ctl("b", "await_online_quorum_plus_one", "--timeout", "30")
        self.await_maintenance(False, True, False)

    def test_there_was_no_partition(self):
        self.assertEqual(self.rows("a", "partition_history"), [])
        self.ctl("b", "heal")
        self.assertEqual(self.rows("a", "healing_history"), [])

    def test_a_node_that_runs_is_not_forgotten(self):
        self.assertIn("is running", self.ctl("a", "forget_cluster_node", "b", code=69))
        self.assertIn("is running", self.ctl("a", "recover_majority", "b,c", "--for-good", code=69))

    def test_healthy_replicas_need_no_permission_to_vote(self):
        self.assertIn("no replica on this node needs this", self.ctl("a", "resume_voting", code=69))


class ClusterAlarmTest(unittest.TestCase):
    def test_an_alarm_of_one_node_stops_publishers_on_all(self):
        nodes = Cluster("ab")
        nodes["b"].settings["vm_memory_high_watermark.absolute"] = "0"
        a = self.enterContext(nodes)["a"]
        client = a.client()
        blocked = await_that(lambda: client.publish("", "no queue", b"x") or client.next(0.2, channel=0),
                             "a knows about the alarm and blocks the client")
        self.assertEqual((blocked.name, blocked.fields["reason"]), ("connection.blocked", "low on memory"))
        self.assertIn({"node": "warren@b", "resource": "memory"}, a.rows("alarms"))
        a.ctl("check_local_alarms")
        self.assertIn("warren@b is low on memory", a.ctl("check_alarms", code=69))


class TransferTest(unittest.TestCase):
    def test_a_transfer_fails_if_another_member_takes_over(self):
        nodes = self.enterContext(Cluster("abc"))
        a = nodes["a"]
        publish(a, "q", b"one", **QUORUM)
        nodes.await_votes()
        nodes["c"].group.freeze()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            transfer = pool.submit(a.attempt, "transfer_leadership", "q", "c")
            concurrent.futures.wait([transfer], 0.5)
            a.attempt("transfer_leadership", "q", "b")
            self.assertNotEqual(transfer.result().returncode, 0, "c cannot lead while it is frozen")
