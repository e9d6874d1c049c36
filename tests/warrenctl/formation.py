"""Tests of how nodes without data find their cluster, and of what waiting nodes report."""

import os
import subprocess
import tempfile
import unittest

from tests.harness import programs
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster, Node
from tests.warrenctl.queues import QUORUM, messages, publish


class WithThreeSeeds(unittest.TestCase):
    """Uses the nodes a, b and c, which are the seeds in this order."""

    management = False

    def setUp(self):
        self.nodes = Cluster("abc", management=self.management)
        self.addCleanup(self.nodes.close)
        self.addresses = {name: node.peer_address for name, node in self.nodes.items()}

    def launch(self, name, **settings):
        self.nodes[name].settings |= settings
        self.nodes[name].launch()
        return self.nodes[name]

    def cluster(self, **settings_of_a):
        """Starts all nodes, and publishes a message to the queue 'kept'."""
        nodes = list(self.nodes.values())
        nodes[0].settings |= settings_of_a
        self.nodes.start()
        publish(nodes[0], "kept", b"old", **QUORUM)
        self.nodes.await_votes()
        return nodes

    def says(self, node, *words):
        """Returns the exit code and the error of a command."""
        node.check()
        ended = node.attempt(*words)
        return ended.returncode, ended.stderr

    def await_reason(self, node, *parts):
        """Waits until the node is not ready for a reason that contains the texts, and returns the reason."""
        reasons = []

        def is_given():
            reasons.append(self.says(node, "check_running")[1])
            return all(part in reasons[-1] for part in parts)

        await_that(is_given, lambda: f"{parts}; the last reason: {reasons[-1]}")
        return reasons[-1]

    def members(self, node):
        return sorted(member["node"][-1] for member in node.rows("cluster_status")["members"])


class FormationTest(WithThreeSeeds):
    @staticmethod
    def wipe_first(nodes):
        """Kills all nodes, and starts the first one without its data."""
        for node in nodes:
            node.kill()
        nodes[0].wipe()
        nodes[0].launch()

    def test_the_first_seed_with_an_empty_disk_waits_for_the_others(self):
        a, b, c = nodes = self.cluster()
        self.wipe_first(nodes)
        # By its second line, the node has tried each seed many times.
        await_that(lambda: a.log().count("cluster.waits_to_join") >= 2 or "cluster.created" in a.log(),
                   "the node waits")
        self.assertNotIn("cluster.created", a.log())
        b.launch()
        self.await_reason(a, f"{self.addresses['b']} belongs to a cluster", f"No answer from {self.addresses['c']}")
        self.assertIn("a cluster exists already", a.ctl("create_cluster", code=69))
        c.launch()
        a.await_ready()
        self.assertEqual(self.members(a), ["a", "b", "c"])
        await_that(lambda: messages(a) == {"kept": 1}, "the queue is there")

    def test_waiting_nodes_are_found_without_their_directory(self):
        """Otherwise `stop` would choose another node of the machine, or say that none is running."""
        if any(os.path.exists(f"/var/lib/{folder}/identity") for folder in ("warren", "rabbitmq/warren")):
            self.skipTest("warrenctl prefers the node that is installed on this machine")
        nodes = self.launch("a"), self.launch("b")
        for node in nodes:
            self.await_reason(node, f"No answer from {self.addresses['c']}")
        said = subprocess.run([programs.path("warrenctl"), "ping"], env={}, text=True, capture_output=True,
                              check=False).stderr
        for node in nodes:
            self.assertIn(f"-n {node.data}", said)

    def test_a_waiting_node_names_the_missing_ones_and_creates_without_them(self):
        a, b = self.launch("a"), self.launch("b")
        self.await_reason(a, f"No answer from {self.addresses['c']}", "create_cluster")
        await_that(lambda: self.addresses["b"] not in self.says(a, "status")[1], "b has answered")
        self.assertIn("is running but not ready", a.ctl("status", code=69))
        a.ctl("ping")
        b.ctl("stop")
        b.stop()
        b.launch()
        a.ctl("create_cluster")
        b.await_ready()
        self.assertEqual(self.members(b), ["a", "b"])
        self.assertIn("already belongs to a cluster", a.ctl("create_cluster", code=69))

    def test_a_refused_node_keeps_trying(self):
        a = self.launch("a", **{"warren.cluster.secret": "another"})
        b = self.launch("b")
        self.await_reason(b, "uses a different warren.cluster.secret")
        a.stop()
        a.wipe()
        self.launch("a", **{"warren.cluster.secret": "test"})
        self.launch("c")
        b.await_ready()

    def test_a_second_cluster_is_not_ready_and_its_messages_are_saved(self):
        a, b, c = nodes = self.cluster()
        self.wipe_first(nodes)
        self.await_reason(a, "create_cluster")
        a.ctl("create_cluster")
        publish(a, "kept", b"new", **QUORUM)
        publish(a, "other", b"new", **QUORUM)
        client = a.client()
        b.launch()
        c.launch()
        self.assertEqual(client.next().fields["reply-code"], 320)
        self.await_reason(a, "only 1 of the 3 expected nodes", "warrenctl backup")
        b.await_log("cluster.foreign_seeds")
        for node in (b, c):
            node.ctl("await_startup")
        a.stop()
        a.launch()
        self.await_reason(a, "only 1 of the 3 expected nodes")
        with tempfile.TemporaryDirectory() as folder:  # The steps of docs/clusters.md.
            # The node gives that reason before all its services have started.
            await_that(lambda: self.says(a, "backup", folder)[0] == 0, "the node accepts a backup")
            a.ctl("verify_backup", folder)
            self.assertIn("would be lost", a.ctl("join_cluster", self.addresses["b"], code=69))
            a.ctl("join_cluster", self.addresses["b"], "--for-good")
            a.ctl("restore", folder, "--append")
        a.ctl("check_running")
        self.assertEqual(self.members(b), ["a", "b", "c"])
        await_that(lambda: messages(b) == {"kept": 2, "other": 1}, "all messages are there")

    def test_a_seed_that_is_reset_is_not_ready_until_it_joins_again(self):
        a, _, c = self.cluster()
        self.assertIn("accepts no clients", c.ctl("reset"))
        a.ctl("check_running")
        c.ctl("join_cluster", self.addresses["a"])
        c.ctl("check_running")

    def test_an_isolated_node_and_a_forgotten_node_say_which_they_are(self):
        a, b, c = nodes = self.cluster()
        c.kill()
        await_that(lambda: self.says(a, "forget_cluster_node", "c")[0] == 0, "c is forgotten")
        for node in nodes:
            node.kill()
        c.launch()
        reason = self.await_reason(c, "waits for a majority", "'a' (", "'b' (")
        c.await_log("cluster.waits_for_majority")
        for destructive in ("force_reset", "recover_majority"):
            self.assertNotIn(destructive, reason + c.log())
        a.launch()
        b.launch()
        self.await_reason(c, "was removed from its cluster")
        self.assertIn("was removed from its cluster", c.ctl("status"))
        c.await_log("cluster.node_removed")

    def test_a_node_that_has_waited_for_its_majority_lists_its_links(self):
        keys = {"src_uri": "amqp://", "src_queue": "in", "dest_uri": "amqp://", "dest_queue": "out"}
        a, b, _ = nodes = self.cluster(**{f"warren.shovel.static.{key}": value for key, value in keys.items()})
        self.assertIn("static", a.ctl("shovel_status", "name"))
        for node in nodes:
            node.kill()
        a.launch()
        self.await_reason(a, "waits for a majority")
        b.launch()
        await_that(lambda: self.says(a, "check_running")[0] == 0, "a has started")
        self.assertIn("static", a.ctl("shovel_status", "name"))

    def test_a_node_that_its_cluster_cannot_reach_answers_ping(self):
        """Kubernetes may publish the address of a pod only after its probe has succeeded."""
        a = self.launch("a")
        self.await_reason(a, "create_cluster")
        a.ctl("create_cluster")
        b = self.launch("b", **{"warren.cluster.address": "127.0.0.1:1"})
        for _ in range(2):  # After its admission, and after a restart.
            self.await_reason(b, "waits for its cluster to connect to it")
            b.ctl("ping")
            b.kill()
            b.launch()

    def test_a_list_of_one_seed_creates_a_cluster_with_a_warning(self):
        node = Cluster("a", {"cluster_formation.target_cluster_size_hint": "3"})["a"]
        self.addCleanup(node.close)
        node.launch()
        node.await_log("cluster.created")
        self.assertIn("cluster.size_unknown", node.log())

    def test_without_a_list_a_node_creates_a_cluster_with_a_warning(self):
        self.enterContext(Node(peers=True)).await_log("cluster.size_unknown")
