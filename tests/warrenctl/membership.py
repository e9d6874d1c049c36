"""Tests of nodes that join and leave clusters, with and without a restart."""

import base64
import contextlib
import http.client
import json
import pathlib
import subprocess
import time
import unittest

import command
import server as servers
import wire
from client import Client

_QUORUM = {"x-queue-type": wire.Value("S", "quorum")}


class MembershipTest(unittest.TestCase):
    """Uses two single nodes that other tests do not use."""

    programs = None  # Paths of warrend and warrenctl.

    def start(self, name, **settings):
        address = f"127.0.0.1:{servers.free_port()}"
        node = self.enter(servers.started_node(self.programs[0], {
            "node_name": name, "warren.cluster.listener": address, "warren.cluster.secret": "test",
            "disk_free_limit.absolute": "1MB",
            # The node must ignore this setting after it has joined a cluster.
            "cluster_formation.classic_config.nodes.1": address, **settings}))
        node.address = address
        return node

    def enter(self, context):
        value = context.__enter__()
        self.addCleanup(context.__exit__, None, None, None)
        return value

    def setUp(self):
        self.a, self.b = self.start("a"), self.start("b")

    def ctl(self, node, *words, code=0):
        return command.run(self.programs[1], node.data, *words, code=code)

    def rows(self, node, *words):
        return json.loads(self.ctl(node, *words, "--formatter", "json"))

    def members(self, node):
        """Returns {name of member: True if it is running}."""
        return {member["node"][-1]: member["running"]
                for member in self.rows(node, "cluster_status")["members"]}

    def await_that(self, holds, what):
        for _ in range(600):
            if holds():
                return
            time.sleep(0.05)
        self.fail(f"still not: {what}")

    def publish(self, node, queue, *bodies, **arguments):
        client = Client(node.server())
        client.ask("queue.declare", {"queue": queue, "durable": True, "arguments": arguments})
        client.ask("confirm.select", {})
        for body in bodies:
            client.publish("", queue, body, **{"delivery-mode": 2})
            self.assertEqual(client.next().name, "basic.ack")
        client.close()

    def messages(self, node):
        return {row["name"]: row["messages"] for row in self.rows(node, "list_queues")}

    def test_a_node_joins_and_leaves(self):
        process = self.b.process.pid
        self.ctl(self.b, "join_cluster", f"rabbit@{self.a.address}")
        self.assertEqual(self.members(self.a), {"a": True, "b": True})
        self.assertIn("already a member of this cluster",
                      self.ctl(self.b, "join_cluster", self.a.address, code=70))
        self.publish(self.b, "kept", b"one", b"two", **_QUORUM)
        self.b.end()
        self.b.start()
        self.b.await_ready()
        self.assertEqual(self.members(self.b), {"a": True, "b": True})
        client = Client(self.b.server())
        self.assertEqual(client.ask("basic.get", {"queue": "kept", "no-ack": True}).body, b"one")
        client.close()
        process = self.b.process.pid
        self.ctl(self.b, "reset")
        self.assertEqual(self.b.process.pid, process)
        self.assertEqual((self.members(self.b), self.messages(self.b)), ({"b": True}, {}))
        self.assertEqual((self.members(self.a), self.messages(self.a)), ({"a": True}, {"kept": 1}))
        self.publish(self.a, "more", b"one", **_QUORUM)  # Requires a majority.

    def test_what_would_be_lost_is_named(self):
        self.publish(self.b, "alone", b"one")
        for words in (["join_cluster", self.a.address], ["reset"]):
            self.assertIn("'alone' in vhost '/'", self.ctl(self.b, *words, code=69))
        self.ctl(self.b, "join_cluster", self.a.address, "--for-good")
        self.assertEqual(self.messages(self.b), {})
        self.publish(self.b, "classic", b"one")
        self.publish(self.b, "empty")
        self.publish(self.b, "moves", b"one",
                     **_QUORUM, **{"x-quorum-initial-group-size": wire.Value("I", 1)})
        self.assertIn("'classic' in vhost '/'", self.ctl(self.b, "reset", code=69))
        self.assertEqual(self.messages(self.b), {"classic": 1, "empty": 0, "moves": 1})
        self.ctl(self.b, "purge_queue", "classic")
        self.ctl(self.b, "reset")
        self.assertEqual(self.messages(self.a), {"moves": 1})

    def test_who_cannot_join_stays_as_it_is(self):
        self.publish(self.b, "kept", b"one")
        stranger = self.start("c", **{"warren.cluster.secret": "another"})
        refusals = {stranger.address: "uses a different warren.cluster.secret", "127.0.0.1:1": "onnect",
                    "a b": "not a node address"}
        for address, why in refusals.items():
            code = 65 if " " in address else 69
            self.assertIn(why, self.ctl(self.b, "join_cluster", address, "--for-good", code=code))
        self.assertEqual((self.members(self.b), self.messages(self.b)), ({"b": True}, {"kept": 1}))

    def test_a_node_that_others_cannot_reach(self):
        hermit = self.enter(servers.started_node(self.programs[0], {
            "node_name": "h", "disk_free_limit.absolute": "1MB"}))
        self.assertIn("set warren.cluster.listener",
                      self.ctl(hermit, "join_cluster", self.a.address, code=69))
        self.publish(hermit, "gone", b"one")
        self.ctl(hermit, "reset", "--for-good")
        self.assertEqual(self.messages(hermit), {})

    def test_a_node_goes_from_one_cluster_to_another(self):
        other = self.start("c")
        self.ctl(self.b, "join_cluster", self.a.address)
        self.publish(self.b, "stays", b"one", **_QUORUM)
        self.ctl(self.b, "join_cluster", other.address)
        self.assertEqual((self.members(self.a), self.messages(self.a)), ({"a": True}, {"stays": 1}))
        self.assertEqual(self.members(other), {"b": True, "c": True})

    def is_alone(self, node):
        try:
            return len(self.members(node)) == 1
        except AssertionError:  # The node is restarting.
            return False

    def test_a_stopped_node_is_forgotten_and_starts_empty(self):
        self.ctl(self.b, "join_cluster", self.a.address)
        self.publish(self.b, "moves", b"one", **_QUORUM,
                     **{"x-quorum-initial-group-size": wire.Value("I", 1)})
        self.assertIn("is running", self.ctl(self.a, "forget_cluster_node", "b", code=69))
        self.ctl(self.b, "stop_app")
        self.ctl(self.a, "forget_cluster_node", "b")
        self.assertEqual((self.members(self.a), self.messages(self.a)), ({"a": True}, {"moves": 1}))
        self.await_that(lambda: self.is_alone(self.b), "'b' is a cluster of its own")
        self.ctl(self.b, "start_app")
        self.assertEqual(self.messages(self.b), {})

    def test_the_only_member_of_a_queue_is_not_forgotten(self):
        lost = self.start("c")
        for node in (self.b, lost):
            self.ctl(node, "join_cluster", self.a.address)
        self.publish(lost, "only", b"one", **_QUORUM,
                     **{"x-quorum-initial-group-size": wire.Value("I", 1)})
        self.publish(lost, "classic")
        lost.kill()
        self.await_that(lambda: not self.members(self.a)["c"], "'c' is missed")
        self.assertIn("'only' in vhost '/'", self.ctl(self.a, "forget_cluster_node", "c", code=69))
        self.ctl(self.a, "forget_cluster_node", "c", "--for-good")
        self.assertEqual((self.members(self.a), self.messages(self.a)),
                         ({"a": True, "b": True}, {}))

    def test_a_node_waits_until_others_can_do_without_it(self):
        self.ctl(self.b, "join_cluster", self.a.address)
        self.publish(self.b, "kept", b"one", **_QUORUM)
        self.assertIn("would lose its majority",
                      self.ctl(self.b, "prepare_to_stop", "--timeout", "2", code=75))
        self.assertIn("is not waiting", self.ctl(self.a, "stop_waiting", code=69))
        with subprocess.Popen([self.programs[1], "-n", self.b.data, "prepare_to_stop", "--timeout", "50"],
                              stdout=subprocess.DEVNULL) as hook:
            self.await_that(lambda: command.succeeds(self.programs[1], self.b.data, "stop_waiting"), "b waits")
            self.assertEqual(hook.wait(), 0)
        self.ctl(self.b, "check_running")  # It was not drained, either.

    def test_the_http_check_includes_the_catalog(self):
        port = servers.free_port()
        node = self.start("c", **{"warren.management.enabled": "true", "management.tcp.ip": "127.0.0.1",
                                  "management.tcp.port": port})
        self.ctl(self.b, "join_cluster", node.address)
        self.await_that(lambda: self.rows(node, "list_critical_queues"), "b votes")
        login = base64.b64encode(":".join(servers.ADMIN).encode()).decode()
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=30)) as connection:
            connection.request("GET", "/api/health/checks/node-is-quorum-critical",
                               headers={"Authorization": f"Basic {login}"})
            answer = connection.getresponse()
            self.assertEqual(answer.status, 503)
            self.assertEqual([row["readable_name"] for row in json.load(answer)["queues"]], ["the catalog"])

    def test_a_queue_without_a_leader_is_found(self):
        check = "check_for_quorum_queues_without_an_elected_leader"
        self.ctl(self.b, "join_cluster", self.a.address)
        self.publish(self.b, "stuck", b"one", **_QUORUM)
        self.ctl(self.b, check)
        self.a.kill()
        self.await_that(lambda: self.rows(self.b, "list_queues", "--offline"), "the queue has no leader")
        self.assertIn("stuck in /", self.ctl(self.b, check, "^stuck", "--across-all-vhosts", code=69))
        self.ctl(self.b, check, "^(?!stuck)")
        # No leader reports the queue, but it needs this node more than ever.
        self.await_that(lambda: {row["type"]: row["why"] for row in self.rows(self.b, "list_critical_queues")} ==
                        {"catalog": "has no majority on the node", "quorum": "has no leader"}, "b is critical")
        self.assertIn("stuck in / has no leader", self.ctl(self.b, "check_if_node_is_quorum_critical", code=69))
        self.assertIn("no majority", self.ctl(self.b, "prepare_to_stop", "--timeout", "3", code=75))
        self.b.kill()

    def test_a_node_without_a_majority_is_reset_by_force(self):
        self.ctl(self.b, "join_cluster", self.a.address)
        self.a.kill()
        self.await_that(lambda: not self.members(self.b)["a"], "'a' is missed")
        self.await_that(lambda: not self.rows(self.b, "status")["runtime"]["ready"], "b is fenced")
        self.assertIn("accepts no clients", self.ctl(self.b, "check_running", code=69))
        self.assertIn("force_reset", self.ctl(self.b, "reset", "--for-good", code=69))
        self.b.kill()
        self.b.start()  # The node cannot become ready without the other one.
        socket = pathlib.Path(self.b.data, "admin.sock")
        socket.unlink()
        self.await_that(socket.exists, "it can be asked")
        self.ctl(self.b, "force_reset")
        self.assertEqual(self.members(self.b), {"b": True})
        self.publish(self.b, "new", b"one")

    def test_a_reset_that_is_killed_is_done_or_has_not_begun(self):
        """Kills the node at two moments: after the reset was recorded, and after the old data was
        deleted."""
        begun = pathlib.Path(self.b.data, "fresh-start")
        identity = pathlib.Path(self.b.data, "identity")
        for moment in (begun.exists, lambda: begun.exists() and not identity.exists()):
            if "a" not in self.members(self.b):
                self.ctl(self.b, "join_cluster", self.a.address)
            self.publish(self.a, "kept", b"one", **_QUORUM)
            with self.resetting(self.b) as command_runs:
                while command_runs() and not moment():
                    pass
                self.b.kill()
            self.b.start()
            self.b.await_ready()
            left = self.members(self.b).keys() == {"b"}
            self.await_that(lambda: self.members(self.a) == (
                {"a": True} if left else {"a": True, "b": True}), "both say the same")
            self.assertFalse(begun.exists())
            self.assertEqual("kept" in self.messages(self.b), not left)
            client = Client(self.a.server())
            self.assertEqual(client.ask("queue.purge", {"queue": "kept"}).fields["message-count"], 1)
            client.close()

    @contextlib.contextmanager
    def resetting(self, node):
        command.typed.add("reset")
        with subprocess.Popen([self.programs[1], "-n", node.data, "reset"], stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL) as typed:
            yield lambda: typed.poll() is None
            typed.kill()
