"""Tests of how nodes without data find their cluster, and of what waiting nodes report."""

import contextlib
import json
import pathlib
import shutil
import tempfile
import time
import unittest

import command
import server as servers
import wire
from client import Client

_QUORUM = {"x-queue-type": wire.Value("S", "quorum")}


class WithThreeSeeds(unittest.TestCase):
    """Uses the nodes a, b and c, which are the seeds in this order."""

    programs = None  # Paths of warrend and warrenctl.

    def setUp(self):
        self.addresses = {name: f"127.0.0.1:{servers.free_port()}" for name in "abc"}
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)

    def launch(self, name, **settings):
        seeds = {f"cluster_formation.classic_config.nodes.{number}": address
                 for number, address in enumerate(self.addresses.values(), 1)}
        return self.stack.enter_context(servers.launched_node(self.programs[0], {
            "node_name": name, "warren.cluster.listener": self.addresses[name], "warren.cluster.secret": "test",
            "disk_free_limit.absolute": "1MB", **seeds, **settings}))

    def cluster(self, **settings_of_a):
        """Starts all nodes, and publishes a message to the queue 'kept'."""
        nodes = [self.launch("a", **settings_of_a), self.launch("b"), self.launch("c")]
        for node in nodes:
            node.await_ready()
        self.publish(nodes[0], "kept", b"old")
        self.await_that(lambda: all(self.says(node, "check_if_node_is_quorum_critical")[0] == 0 for node in nodes),
                        "all nodes vote")
        return nodes

    def ctl(self, node, *words, code=0):
        return command.run(self.programs[1], node.data, *words, code=code)

    def says(self, node, *words):
        """Returns the exit code and the error of a command."""
        node.check()
        ended = command.attempt(self.programs[1], node.data, *words)
        return ended.returncode, ended.stderr

    def await_that(self, holds, what):
        deadline = time.monotonic() + 60
        while not holds():
            self.assertLess(time.monotonic(), deadline, f"still not: {what}")
            time.sleep(0.05)

    def await_reason(self, node, *parts):
        """Waits until the node is not ready for a reason that contains the texts, and returns the reason."""
        reasons = []

        def is_given():
            reasons.append(self.says(node, "check_running")[1])
            return all(part in reasons[-1] for part in parts)

        try:
            self.await_that(is_given, parts)
        except AssertionError as failure:
            raise AssertionError(f"{failure}; the last reason: {reasons[-1:]}") from None
        return reasons[-1]

    def await_log(self, node, event):
        self.await_that(lambda: node.check() or event in node.log(), event)

    def publish(self, node, queue, body):
        client = Client(node.server())
        client.ask("queue.declare", {"queue": queue, "durable": True, "arguments": _QUORUM})
        client.ask("confirm.select", {})
        client.publish("", queue, body, **{"delivery-mode": 2})
        self.assertEqual(client.next().name, "basic.ack")
        client.close()

    def rows(self, node, *words):
        return json.loads(self.ctl(node, *words, "--formatter", "json"))

    def members(self, node):
        return sorted(member["node"][-1] for member in self.rows(node, "cluster_status")["members"])

    def messages(self, node):
        return {row["name"]: row["messages"] for row in self.rows(node, "list_queues")}


class FormationTest(WithThreeSeeds):
    @staticmethod
    def wipe_first(nodes):
        """Kills all nodes, and starts the first one without its data."""
        for node in nodes:
            node.kill()
        shutil.rmtree(nodes[0].data)
        nodes[0].start()

    def test_the_first_seed_with_an_empty_disk_waits_for_the_others(self):
        a, b, c = nodes = self.cluster()
        self.wipe_first(nodes)
        # By its second line, the node has tried each seed many times.
        self.await_that(lambda: a.log().count("cluster.waits_to_join") >= 2 or "cluster.created" in a.log(),
                        "the node waits")
        self.assertNotIn("cluster.created", a.log())
        b.start()
        self.await_reason(a, f"{self.addresses['b']} belongs to a cluster", f"No answer from {self.addresses['c']}")
        self.assertIn("a cluster exists already", self.ctl(a, "create_cluster", code=69))
        c.start()
        a.await_ready(60)
        self.assertEqual(self.members(a), ["a", "b", "c"])
        self.await_that(lambda: self.messages(a) == {"kept": 1}, "the queue is there")

    def test_a_waiting_node_names_the_missing_ones_and_creates_without_them(self):
        a, b = self.launch("a"), self.launch("b")
        self.await_reason(a, f"No answer from {self.addresses['c']}", "create_cluster")
        self.await_that(lambda: self.addresses["b"] not in self.says(a, "status")[1], "b has answered")
        self.assertIn("is running but not ready", self.ctl(a, "status", code=69))
        self.ctl(a, "ping")
        self.ctl(b, "stop")
        b.start()
        self.ctl(a, "create_cluster")
        b.await_ready()
        self.assertEqual(self.members(b), ["a", "b"])
        self.assertIn("already belongs to a cluster", self.ctl(a, "create_cluster", code=69))

    def test_a_refused_node_keeps_trying(self):
        a = self.launch("a", **{"warren.cluster.secret": "another"})
        b = self.launch("b")
        self.await_reason(b, "uses a different warren.cluster.secret")
        a.end()
        self.launch("a")
        self.launch("c")
        b.await_ready()

    def test_a_second_cluster_is_not_ready_and_its_messages_are_saved(self):
        a, b, c = nodes = self.cluster()
        self.wipe_first(nodes)
        self.await_reason(a, "create_cluster")
        self.ctl(a, "create_cluster")
        self.publish(a, "kept", b"new")
        self.publish(a, "other", b"new")
        client = Client(a.server(60))
        b.start()
        c.start()
        self.assertEqual(client.next().fields["reply-code"], 320)
        self.await_reason(a, "only 1 of the 3 expected nodes", "export_messages")
        self.await_log(b, "cluster.foreign_seeds")
        for node in (b, c):
            self.ctl(node, "await_startup")
        a.end()
        a.start()
        self.await_reason(a, "only 1 of the 3 expected nodes")
        with tempfile.TemporaryDirectory() as folder:  # The steps of docs/clusters.md.
            definitions, messages = (str(pathlib.Path(folder, name)) for name in ("definitions", "messages"))
            self.ctl(a, "export_definitions", definitions)
            self.ctl(a, "export_messages", messages)
            self.assertIn("would be lost", self.ctl(a, "join_cluster", self.addresses["b"], code=69))
            self.ctl(a, "join_cluster", self.addresses["b"], "--for-good")
            self.ctl(a, "import_definitions", definitions)
            self.ctl(a, "import_messages", messages)
        self.ctl(a, "check_running")
        self.assertEqual(self.members(b), ["a", "b", "c"])
        self.await_that(lambda: self.messages(b) == {"kept": 2, "other": 1}, "all messages are there")

    def test_a_seed_that_is_reset_is_not_ready_until_it_joins_again(self):
        a, _, c = self.cluster()
        self.assertIn("accepts no clients", self.ctl(c, "reset"))
        self.ctl(a, "check_running")
        self.ctl(c, "join_cluster", self.addresses["a"])
        self.ctl(c, "check_running")

    def test_an_isolated_node_and_a_forgotten_node_say_which_they_are(self):
        a, b, c = nodes = self.cluster()
        c.kill()
        self.await_that(lambda: self.says(a, "forget_cluster_node", "c")[0] == 0, "c is forgotten")
        for node in nodes:
            node.kill()
        c.start()
        reason = self.await_reason(c, "waits for a majority", "'a' (", "'b' (")
        self.await_log(c, "cluster.waits_for_majority")
        for destructive in ("force_reset", "recover_majority"):
            self.assertNotIn(destructive, reason + c.log())
        a.start()
        b.start()
        self.await_reason(c, "was removed from its cluster")
        self.assertIn("was removed from its cluster", self.ctl(c, "status"))
        self.await_log(c, "cluster.node_removed")

    def test_a_node_that_has_waited_for_its_majority_lists_its_links(self):
        keys = {"src_uri": "amqp://", "src_queue": "in", "dest_uri": "amqp://", "dest_queue": "out"}
        a, b, _ = nodes = self.cluster(**{f"warren.shovel.static.{key}": value for key, value in keys.items()})
        self.assertIn("static", self.ctl(a, "shovel_status", "name"))
        for node in nodes:
            node.kill()
        a.start()
        self.await_reason(a, "waits for a majority")
        b.start()
        self.await_that(lambda: self.says(a, "check_running")[0] == 0, "a has started")
        self.assertIn("static", self.ctl(a, "shovel_status", "name"))

    def test_a_node_that_its_cluster_cannot_reach_answers_ping(self):
        """Kubernetes may publish the address of a pod only after its probe has succeeded."""
        a = self.launch("a")
        self.await_reason(a, "create_cluster")
        self.ctl(a, "create_cluster")
        b = self.launch("b", **{"warren.cluster.address": "127.0.0.1:1"})
        for _ in range(2):  # After its admission, and after a restart.
            self.await_reason(b, "waits for its cluster to connect to it")
            self.ctl(b, "ping")
            b.kill()
            b.start()

    def test_a_list_of_one_seed_creates_a_cluster_with_a_warning(self):
        self.addresses = {"a": self.addresses["a"]}
        node = self.launch("a", **{"cluster_formation.target_cluster_size_hint": "3"})
        self.await_log(node, "cluster.created")
        self.assertIn("cluster.size_unknown", node.log())

    def test_without_a_list_a_node_creates_a_cluster_with_a_warning(self):
        node = self.stack.enter_context(servers.started_node(self.programs[0], {
            "warren.cluster.listener": self.addresses["a"], "warren.cluster.secret": "test",
            "disk_free_limit.absolute": "1MB"}))
        self.await_log(node, "cluster.size_unknown")
