"""Tests of nodes that join and leave clusters, with and without a restart."""

import concurrent.futures
import contextlib
import fcntl
import json
import pathlib
import shutil
import subprocess
import unittest

from tests.harness import programs
from tests.harness.amqp import wire
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster, Node
from tests.warrenctl.queues import QUORUM, messages, publish
from tests.warrenctl.timeouts import assert_times_out


class MembershipTest(unittest.TestCase):
    """Uses two single nodes that other tests do not use."""

    def start(self, name, settings=None, **choices):
        """The node is its own seed. It must ignore that setting after it has joined a cluster."""
        return self.enterContext(Cluster([name], settings, **choices))[name]

    def setUp(self):
        self.a, self.b = self.start("a"), self.start("b")

    def members(self, node):
        """Returns {name of member: True if it is running}."""
        return {member["node"][-1]: member["running"]
                for member in node.rows("cluster_status")["members"]}

    def await_view(self, node, members, queues):
        """A command of another node can end before this one has applied its changes, or has elected new leaders."""
        def view():
            return self.members(node), messages(node)
        await_that(lambda: view() == (members, queues), lambda: f"{members} and {queues} on {node.name}: {view()}")

    def test_a_node_joins_and_leaves(self):
        self.b.ctl("join_cluster", f"rabbit@{self.a.peer_address}")
        self.await_view(self.a, {"a": True, "b": True}, {})
        self.assertIn("already a member of this cluster",
                      self.b.ctl("join_cluster", self.a.peer_address, code=70))
        publish(self.b, "kept", b"one", b"two", **QUORUM)
        self.assertIn("it loses its majority", self.a.ctl("preview_node_replacement", "b"))
        self.b.stop()
        self.b.start()
        self.assertEqual(self.members(self.b), {"a": True, "b": True})
        client = self.b.client()
        self.assertEqual(client.ask("basic.get", {"queue": "kept", "no-ack": True}).body, b"one")
        client.close()
        process = self.b.group.process.pid
        self.b.ctl("reset")
        self.assertEqual(self.b.group.process.pid, process)
        self.assertEqual((self.members(self.b), messages(self.b)), ({"b": True}, {}))
        self.await_view(self.a, {"a": True}, {"kept": 1})
        publish(self.a, "more", b"one", **QUORUM)  # Requires a majority.

    def test_what_would_be_lost_is_named(self):
        publish(self.b, "alone", b"one")
        for words in (["join_cluster", self.a.peer_address], ["reset"]):
            self.assertIn("'alone' in vhost '/'", self.b.ctl(*words, code=69))
        self.b.ctl("join_cluster", self.a.peer_address, "--for-good")
        self.assertEqual(messages(self.b), {})
        publish(self.b, "classic", b"one")
        publish(self.b, "empty")
        publish(self.b, "moves", b"one",
                **QUORUM, **{"x-quorum-initial-group-size": wire.Value("I", 1)})
        self.assertIn("'classic' in vhost '/'", self.b.ctl("reset", code=69))
        self.assertEqual(messages(self.b), {"classic": 1, "empty": 0, "moves": 1})
        self.b.ctl("purge_queue", "classic")
        self.b.ctl("reset")
        self.await_view(self.a, {"a": True}, {"moves": 1})

    def test_who_cannot_join_stays_as_it_is(self):
        publish(self.b, "kept", b"one")
        stranger = self.start("c", {"warren.cluster.secret": "another"})
        refusals = {stranger.peer_address: "uses a different warren.cluster.secret", "127.0.0.1:1": "onnect",
                    "a b": "not a node address"}
        for address, why in refusals.items():
            code = 65 if " " in address else 69
            self.assertIn(why, self.b.ctl("join_cluster", address, "--for-good", code=code))
        self.assertEqual((self.members(self.b), messages(self.b)), ({"b": True}, {"kept": 1}))

    def test_a_node_that_others_cannot_reach(self):
        hermit = self.enterContext(Node("h"))
        self.assertIn("set warren.cluster.listener",
                      hermit.ctl("join_cluster", self.a.peer_address, code=69))
        publish(hermit, "gone", b"one")
        hermit.ctl("reset", "--for-good")
        self.assertEqual(messages(hermit), {})

    def test_a_node_goes_from_one_cluster_to_another(self):
        other = self.start("c")
        self.b.ctl("join_cluster", self.a.peer_address)
        publish(self.b, "stays", b"one", **QUORUM)
        self.b.ctl("join_cluster", other.peer_address)
        self.await_view(self.a, {"a": True}, {"stays": 1})
        self.await_view(other, {"b": True, "c": True}, {})

    def is_alone(self, node):
        try:
            return len(self.members(node)) == 1
        except AssertionError:  # The node is restarting.
            return False

    def test_a_stopped_node_is_forgotten_and_starts_empty(self):
        self.b.ctl("join_cluster", self.a.peer_address)
        publish(self.b, "moves", b"one", **QUORUM,
                **{"x-quorum-initial-group-size": wire.Value("I", 1)})
        self.assertIn("is running", self.a.ctl("forget_cluster_node", "b", code=69))
        self.b.ctl("stop_app")
        self.a.ctl("forget_cluster_node", "b")
        self.await_view(self.a, {"a": True}, {"moves": 1})
        await_that(lambda: self.is_alone(self.b), "'b' is a cluster of its own")
        self.b.ctl("start_app")
        self.assertEqual(messages(self.b), {})

    def test_the_only_member_of_a_queue_is_not_forgotten(self):
        lost = self.start("c")
        for node in (self.b, lost):
            node.ctl("join_cluster", self.a.peer_address)
        await_that(lambda: self.a.attempt("check_if_node_is_quorum_critical").returncode == 0, "all three nodes vote")
        publish(lost, "only", b"one", **QUORUM,
                **{"x-quorum-initial-group-size": wire.Value("I", 1)})
        publish(lost, "classic")
        lost.kill()
        await_that(lambda: not self.members(self.a)["c"], "'c' is missed")
        self.assertIn("'only' in vhost '/'", self.a.ctl("forget_cluster_node", "c", code=69))
        self.a.ctl("forget_cluster_node", "c", "--for-good")
        self.assertEqual((self.members(self.a), messages(self.a)),
                         ({"a": True, "b": True}, {}))

    def test_a_node_is_not_forgotten_before_its_queue_has_moved_away(self):
        lost = self.start("c")
        for node in (self.b, lost):
            node.ctl("join_cluster", self.a.peer_address)
        await_that(lambda: self.a.attempt("check_if_node_is_quorum_critical").returncode == 0, "all three nodes vote")
        publish(lost, "only", b"one", **QUORUM, **{"x-quorum-initial-group-size": wire.Value("I", 1)})
        self.b.kill()
        for words, members in ((("grow", "b", "all"), ["warren@c", "warren@b"]), (("shrink", "c"), ["warren@b"])):
            def has_changed(words=words, members=members):
                self.assertNotEqual(self.a.attempt(*words, "--timeout", "2").returncode, 0, "b is down")
                return self.a.rows("list_queues", "members") == [{"members": members}]

            await_that(has_changed, f"the catalog names {members}")
        for words in (("grow", "b", "all"), ("shrink", "c"), ("delete_member", "only", "c")):
            self.assertNotEqual(self.a.attempt(*words, "--timeout", "2").returncode, 0, f"{words} again")
        lost.kill()
        self.b.start()
        await_that(lambda: not self.members(self.a)["c"], "'c' is missed")
        self.assertIn("'only' in vhost '/'", self.a.ctl("forget_cluster_node", "c", code=69))
        lost.start()
        self.await_view(self.a, {"a": True, "b": True, "c": True}, {"only": 1})

    def test_the_only_voter_is_critical_while_another_node_joins(self):
        with subprocess.Popen([programs.path("warrenctl"), "-n", self.b.data, "join_cluster", self.a.peer_address],
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as join:
            await_that(lambda: "cluster.members nodes=2" in self.a.log(), self.a.log, every=0.001)
            self.b.kill()
            join.kill()
        await_that(lambda: self.a.attempt("check_if_node_is_quorum_critical").returncode == 69, "a is critical", 20)

    def test_a_node_waits_until_others_can_do_without_it(self):
        self.b.ctl("join_cluster", self.a.peer_address)
        publish(self.b, "kept", b"one", **QUORUM)
        assert_times_out(self.b, "prepare_to_stop", seconds=2, reason="would lose its majority")
        self.assertIn("is not waiting", self.a.ctl("stop_waiting", code=69))
        with subprocess.Popen([programs.path("warrenctl"), "-n", self.b.data, "prepare_to_stop", "--timeout", "50"],
                              stdout=subprocess.DEVNULL) as hook:
            await_that(lambda: self.b.attempt("stop_waiting").returncode == 0, "b waits")
            self.assertEqual(hook.wait(), 0)
        self.b.ctl("check_running")  # It was not drained, either.

    def test_the_http_check_includes_the_catalog(self):
        node = self.start("c", management=True)
        self.b.ctl("join_cluster", node.peer_address)
        await_that(lambda: node.rows("list_critical_queues"), "b votes")
        status, answer = node.api("GET", "/health/checks/node-is-quorum-critical")
        self.assertEqual((status, [row["readable_name"] for row in answer["queues"]]), (503, ["the catalog"]))

    def test_a_queue_without_a_leader_is_found(self):
        check = "check_for_quorum_queues_without_an_elected_leader"
        self.b.ctl("join_cluster", self.a.peer_address)
        publish(self.b, "stuck", b"one", **QUORUM)
        self.b.ctl(check)
        self.a.kill()
        await_that(lambda: self.b.rows("list_queues", "--offline"), "the queue has no leader")
        self.assertIn("stuck in /", self.b.ctl(check, "^stuck", "--across-all-vhosts", code=69))
        self.b.ctl(check, "^(?!stuck)")
        # No leader reports the queue, but it needs this node more than ever.
        await_that(lambda: {row["type"]: row["why"] for row in self.b.rows("list_critical_queues")} ==
                   {"catalog": "has no majority on the node", "quorum": "has no leader"}, "b is critical")
        self.assertIn("stuck in / has no leader", self.b.ctl("check_if_node_is_quorum_critical", code=69))
        assert_times_out(self.b, "prepare_to_stop", seconds=3, reason="no majority")
        self.b.kill()

    def test_a_node_without_a_majority_is_reset_by_force(self):
        self.b.ctl("join_cluster", self.a.peer_address)
        self.a.kill()
        await_that(lambda: not self.members(self.b)["a"], "'a' is missed")
        await_that(lambda: not self.b.rows("status")["runtime"]["ready"], "b is fenced")
        self.assertIn("accepts no clients", self.b.ctl("check_running", code=69))
        self.assertIn("force_reset", self.b.ctl("reset", "--for-good", code=69))
        self.b.kill()
        socket = pathlib.Path(self.b.data, "admin.sock")
        socket.unlink()
        self.b.launch()  # The node cannot become ready without the other one.
        await_that(socket.exists, "it can be asked")
        self.b.ctl("force_reset")
        self.assertEqual(self.members(self.b), {"b": True})
        publish(self.b, "new", b"one")

    def test_a_removal_ends_only_when_the_learner_is_gone(self):
        """`reset` waits in the same way. A learner that stays is promoted, and its queue then needs a node that has
        left. The messages make it likely that the removal meets a learner."""
        publish(self.a, "q", *[bytes(1 << 20)] * 40, **QUORUM)
        self.b.ctl("join_cluster", self.a.peer_address)
        await_that(lambda: len(self.a.rows("quorum_status", "q")) == 2, "b gets a replica", every=0.01)
        self.a.ctl("delete_member", "q", self.b.member)
        self.assertEqual(len(self.a.rows("quorum_status", "q")), 1)

    def test_a_reset_waits_for_a_move_that_a_policy_has_begun(self):
        self.b.ctl("join_cluster", self.a.peer_address)
        publish(self.b, "q", *[bytes(1 << 20)] * 20)
        self.a.ctl("set_policy", "move", "^q$", json.dumps({"ha-mode": "nodes", "ha-params": [self.a.member]}))
        await_that(lambda: self.b.rows("list_queues", "members") == [{"members": [self.a.member]}],
                   "the catalog names only a", every=0.01)
        self.b.ctl("reset")
        self.await_view(self.a, {"a": True}, {"q": 20})
        publish(self.a, "q", b"one")

    def test_two_resets_at_once_leave_no_queue_down(self):
        """Either may be refused. Several rounds, because the commands must meet."""
        leavers = self.b, self.start("c")
        publish(self.a, "q", b"one", **QUORUM)
        for number in range(1, 4):
            for node in leavers:
                if node.name not in self.members(self.a):
                    node.ctl("join_cluster", self.a.peer_address)
            await_that(lambda: [row["Membership"] for row in self.a.rows("quorum_status", "q")] == ["voter"] * 3,
                       "all three nodes vote")
            with concurrent.futures.ThreadPoolExecutor() as pool:
                list(pool.map(lambda node: node.attempt("reset", "--timeout", "30"), leavers))
            await_that(lambda number=number: messages(self.a) == {"q": number}, "the queue answers")
            publish(self.a, "q", b"more", **QUORUM)

    def test_a_reset_that_is_killed_is_done_or_has_not_begun(self):
        """Kills the node at two moments: after the reset was recorded, and after the old data was
        deleted."""
        begun = pathlib.Path(self.b.data, "fresh-start")
        identity = pathlib.Path(self.b.data, "identity")
        for moment in (begun.exists, lambda: begun.exists() and not identity.exists()):
            if "a" not in self.members(self.b):
                self.b.ctl("join_cluster", self.a.peer_address)
            publish(self.a, "kept", b"one", **QUORUM)
            with self.resetting(self.b) as command_runs:
                while command_runs() and not moment():
                    pass
                self.b.kill()
            self.b.start()
            left = self.members(self.b).keys() == {"b"}
            await_that(lambda: self.members(self.a) == (
                {"a": True} if left else {"a": True, "b": True}), "both say the same")
            self.assertFalse(begun.exists())
            self.assertEqual("kept" in messages(self.b), not left)
            client = self.a.client()
            purged = client.ask("queue.purge", {"queue": "kept"})
            self.assertEqual(purged.fields.get("message-count"), 1, purged)
            client.close()

    def test_the_directory_stays_locked_during_a_reset(self):
        """Otherwise `stop --idempotent` would report the node as stopped, and another process could start there."""
        self.b.ctl("join_cluster", self.a.peer_address)
        with open(pathlib.Path(self.b.data, "lock"), "rb") as lock, self.resetting(self.b) as command_runs:
            while command_runs():
                self.assertRaises(BlockingIOError, fcntl.flock, lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
        self.assertEqual(self.members(self.b), {"b": True})

    @contextlib.contextmanager
    def resetting(self, node):
        with subprocess.Popen([programs.path("warrenctl"), "-n", node.data, "reset"], stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL) as typed:
            yield lambda: typed.poll() is None
            typed.kill()


class RestoredNodeTest(unittest.TestCase):
    def test_a_restored_node_does_not_pass_for_its_earlier_process(self):
        cluster = self.enterContext(Cluster())
        cluster.await_votes()
        a, c = cluster["a"], cluster["c"]
        publish(a, "q", b"one")
        c.stop()
        saved = shutil.copytree(c.data, c.folder / "saved", ignore=shutil.ignore_patterns("*.sock"))
        c.start()
        self.assertEqual(c.client().ask("basic.get", {"queue": "q"}).body, b"one")
        c.kill()
        c.wipe()
        shutil.copytree(saved, c.data)
        c.launch()
        c.await_log("If its data directory was restored, restart it once more")
        c.kill()
        c.start()
        await_that(lambda: a.rows("list_queues", "messages_ready") == [{"messages_ready": 1}], "the message returns")
