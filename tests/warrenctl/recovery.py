"""Tests of nodes that return after recover_majority has declared them lost."""

import concurrent.futures
import contextlib
import json
import pathlib
import re
import shutil
import signal
import socket
import tempfile
import unittest

from tests.harness import amqp10
from tests.harness.amqp import wire
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster
from tests.warrenctl import formation
from tests.warrenctl.queues import QUORUM, messages, publish

SUPERSEDED = "the cluster has continued without this node"


class WithRecovery(formation.WithThreeSeeds):
    management = True

    def setUp(self):
        super().setUp()
        for node in self.nodes.values():  # Small files, because tests copy them.
            node.settings |= {"max_message_size": 100_000, "warren.storage.segment_size": "8MiB"}
        self.a, self.b, self.c = self.cluster()
        self.saved = self.enterContext(tempfile.TemporaryDirectory())

    def recover(self, node, lost):
        await_that(lambda: self.says(node, "recover_majority", lost)[0] == 0, f"{lost} are down")
        node.ctl("recover_majority", lost, "--for-good")
        node.await_ready()

    def await_service(self, node):
        await_that(lambda: self.says(node, "check_running")[0] == 0, f"{node.name} serves clients")

    def start(self, *nodes):
        for node in nodes:
            node.launch()
        for node in nodes:
            node.await_ready()

    def assert_superseded(self, node):
        self.assertIn(SUPERSEDED, node.ctl("check_running", code=69))
        with self.assertRaises(ConnectionRefusedError):
            socket.create_connection(("127.0.0.1", node.port)).close()

    def save_disk(self, node):
        node.stop()
        shutil.copytree(node.data, f"{self.saved}/{node.name}", ignore=shutil.ignore_patterns("*.sock", "reserve"))
        self.start(node)

    def restore_disk(self, node):
        node.wipe()
        shutil.copytree(f"{self.saved}/{node.name}", node.data)

    def replace(self, *nodes):
        for node in nodes:
            self.nodes.await_votes()
            node.kill()
            node.wipe()
            self.start(node)
        self.nodes.await_votes()

    def severity(self, node):
        rows = json.loads(node.attempt("doctor", "--formatter", "json").stdout)
        return [row["severity"] for row in rows if row["kind"] == "second_cluster"]


class CopiesOfDifferentTimesTest(WithRecovery):
    def test_the_newest_copy_reports_the_contradiction_and_can_continue_alone(self):
        a, b, c = self.a, self.b, self.c

        def take_snapshot(node):
            node.group.freeze()
            shutil.copytree(node.data, f"{self.saved}/{node.name}", ignore=shutil.ignore_patterns("*.sock", "reserve"))
            node.group.thaw()

        self.nodes.await_votes()
        take_snapshot(b)
        take_snapshot(c)
        for name in ("first", "second", "third"):  # A replica stores its commit index with later entries.
            a.ctl("add_vhost", name)
        take_snapshot(a)
        for node in (a, b, c):
            node.kill()
        for node in (a, b, c):
            self.restore_disk(node)
        self.start(b, c)
        a.launch()
        a.await_log("restored from copies of different times")
        for node in (a, b, c):
            node.kill()
        self.restore_disk(a)
        a.launch()
        self.recover(a, "b,c")
        self.assertIn("third", a.ctl("list_vhosts"))


class FailedCatalogTest(unittest.TestCase):
    def test_a_node_whose_definitions_have_stopped_serves_no_client(self):
        nodes = Cluster("abc", {"max_message_size": 100_000, "warren.storage.segment_size": "64MiB"})
        nodes["c"].settings["warren.storage.segment_size"] = "5MiB"  # Too small for the import.
        self.enterContext(nodes).await_votes()
        client = nodes["c"].client()
        large = [{"name": str(number), "value": "x" * 200_000} for number in range(15)]
        nodes["a"].ctl("import_definitions", stdin=json.dumps({"global_parameters": large}))
        nodes["c"].await_log("group.failed")
        await_that(lambda: "are outdated" in nodes["c"].attempt("check_running").stderr, "c is not ready", every=0.2)
        self.assertEqual(client.next().name, "connection.close")
        nodes["a"].ctl("check_running")


class RemovedNodeTest(WithRecovery):
    def test_recovering_a_removed_node_does_not_stop_its_cluster(self):
        a, c = self.a, self.c
        c.kill()
        await_that(lambda: self.says(a, "forget_cluster_node", "c")[0] == 0, "c is forgotten")
        c.launch()
        c.await_log("cluster.node_removed")
        self.recover(c, "a,b")
        self.await_reason(c, SUPERSEDED)
        c.ctl("backup", self.saved)
        a.restart()  # It asks its seeds before it serves.
        self.await_service(a)
        self.await_service(self.b)  # It has no majority while a restarts.

    def test_a_removed_node_that_was_recovered_while_cut_off_stops_nobody(self):
        a, b, c = self.a, self.b, self.c
        c.kill()
        await_that(lambda: self.says(a, "forget_cluster_node", "c")[0] == 0, "c is forgotten")
        for node in (a, b):
            node.await_log("peer.removed")
        for node in (a, b):
            node.stop()
        c.launch()
        self.recover(c, "a,b")
        self.start(a, b)
        for node in (a, b, c):
            await_that(lambda: "cluster.lost_nodes_not_stopped" in node.log() or "cluster.superseded" in node.log(),
                       f"{node.name} knows of the other side")
            self.assertNotIn("cluster.superseded", node.log())
            self.await_service(node)
            self.assertEqual(self.severity(node), ["critical"])

    def test_old_disks_of_replaced_nodes_yield_to_the_recovered_node(self):
        a, b, c = self.a, self.b, self.c
        self.save_disk(b)
        self.nodes.await_votes()
        self.save_disk(c)
        self.replace(b, c)
        for node in (a, b, c):
            node.kill()
        for node in (b, c):
            self.restore_disk(node)
        self.start(b, c)
        a.launch()
        self.await_reason(a, "without its old data")
        self.recover(a, "b,c")
        await_that(lambda: "cluster.lost_nodes_returned" in a.log() or "cluster.superseded" in a.log(), "a has decided")
        self.assertNotIn("cluster.superseded", a.log())
        for node in (b, c):
            self.await_reason(node, SUPERSEDED)
        self.await_service(a)

    def test_recovering_an_outdated_directory_makes_no_second_cluster(self):
        a, b, c = self.a, self.b, self.c
        self.save_disk(c)
        self.replace(a, b)
        c.stop()
        self.restore_disk(c)
        c.launch()
        self.await_reason(c, "without its old data")
        self.recover(c, "a,b")
        self.await_reason(c, SUPERSEDED)
        c.stop()
        c.wipe()
        self.start(c)
        for node in (a, b, c):
            self.await_service(node)
        await_that(lambda: messages(c) == {"kept": 1}, "the cluster still has its message")


class LostNodesReturnTest(WithRecovery):
    """The node a has continued without b and c."""

    def setUp(self):
        super().setUp()
        publish(self.a, "on a", b"stays")
        self.a.ctl("add_user", "former", "secret")
        self.b.kill()
        self.c.kill()
        self.recover(self.a, "b,c")
        self.a.ctl("delete_user", "former")

    def test_the_old_majority_stops_for_good_and_its_messages_are_saved(self):
        a, b, c = self.a, self.b, self.c
        a.stop()
        self.start(b, c)
        publish(b, "kept", b"only on the old side", **QUORUM)
        publish(c, "classic", b"only on the old side")
        declarer = b.client()
        declarer.ask("queue.declare", {"queue": "auto", "durable": True, "auto-delete": True})
        client = c.client()
        client.ask("queue.declare", {"queue": "expires", "durable": True,
                                     "arguments": {"x-expires": wire.Value("I", 20_000)}})
        client.ask("basic.consume", {"queue": "expires"})
        client.ask("basic.qos", {"prefetch-count": 1})
        client.ask("basic.consume", {"queue": "auto"})
        declarer.publish_confirmed("auto", [b"delivered", b"waits"])
        self.assertEqual(client.next().name, "basic.deliver")
        self.start(a)
        self.assertEqual(client.next().fields["reply-code"], 320)
        for node in (b, c):
            node.await_log("cluster.superseded")
            self.await_reason(node, SUPERSEDED, "warrenctl backup", "--append")
        a.await_log("cluster.lost_nodes_returned")
        self.assertEqual((self.severity(a), self.severity(b)), (["warning"], ["critical"]))
        self.assertIn("keeps its queues", b.ctl("delete_queue", "classic", "--if-unused", code=64))
        self.assertIn(SUPERSEDED, b.ctl("join_cluster", self.addresses["a"], "--for-good", code=69))

        for node in (a, b, c):
            node.kill()
        self.start(b, c)
        for node in (b, c):
            self.assert_superseded(node)

        self.start(a)
        b.ctl("backup", self.saved)  # The steps of docs/clusters.md.
        b.ctl("verify_backup", self.saved)
        self.assertIn("expires", messages(b))  # The backup has waited 30 s for the queue 'on a'.
        a.ctl("restore", self.saved, "--append", "--queues-only")
        # Both sides had the first message of 'kept'.
        self.assertEqual(messages(a), {"kept": 3, "classic": 1, "auto": 2, "expires": 0, "on a": 1})
        self.assertNotIn("former", a.ctl("list_users"))
        for node in (b, c):
            node.stop()
            node.wipe()
            self.start(node)
            self.await_service(node)
        self.assertEqual(self.members(c), ["a", "b", "c"])
        await_that(lambda: self.severity(a) == [], "the finding has ended")

    def test_an_old_majority_that_reaches_the_cluster_never_serves(self):
        self.start(self.b, self.c)
        for node in (self.b, self.c):
            self.assert_superseded(node)
        self.a.ctl("check_running")

    def supersede_the_old_majority(self):
        self.start(self.b, self.c)
        for node in (self.b, self.c):
            self.await_reason(node, SUPERSEDED)

    def test_the_hook_of_kubernetes_does_not_keep_an_old_node(self):
        self.supersede_the_old_majority()
        self.b.ctl("prepare_to_stop", "--timeout", "20")
        self.b.ctl("await_online_quorum_plus_one", "--timeout", "20")

    def test_commands_on_an_old_node_say_that_they_miss_the_cluster(self):
        self.supersede_the_old_majority()
        for words in (("cluster_status",), ("change_password", "former", "other")):
            code, warning = self.says(self.b, *words)
            self.assertEqual(code, 0, warning)
            self.assertIn(SUPERSEDED, warning)
        self.assertEqual(self.says(self.a, "cluster_status"), (0, ""))

    def test_an_old_node_fails_the_aliveness_test(self):
        self.supersede_the_old_majority()
        status, answer = self.b.api("GET", "/aliveness-test/%2F")
        self.assertEqual(status, 503)
        self.assertIn(SUPERSEDED, answer["reason"])
        self.assertEqual(self.a.api("GET", "/aliveness-test/%2F")[0], 200)

    def test_recovering_one_old_node_for_its_backup_does_not_stop_the_cluster(self):
        a, b = self.a, self.b
        b.launch()
        self.await_reason(b, SUPERSEDED)
        self.recover(b, "a,c")
        self.assert_superseded(b)
        b.ctl("backup", self.saved)
        a.restart()
        a.await_log("cluster.lost_nodes_returned")
        a.ctl("restore", self.saved, "--append", "--queues-only")
        a.ctl("check_running")
        self.assertEqual(messages(a), {"kept": 2, "on a": 1})

    def test_an_operator_can_choose_the_old_side_and_two_recovered_sides_only_warn(self):
        a, b, c = self.a, self.b, self.c
        self.start(b, c)
        for node in (b, c):
            node.await_log("cluster.superseded")
        for node in (a, b, c):
            node.kill()
        for node in (b, c):
            pathlib.Path(node.data, "superseded").unlink()
        self.start(b, c)
        self.recover(b, "a")
        for node in (b, c):
            await_that(pathlib.Path(node.data, "recovered").exists, f"{node.name} knows of the recovery")
        self.start(a)
        for node in (a, b):
            node.await_log("cluster.lost_nodes_not_stopped")
            self.await_service(node)
            self.assertEqual(self.severity(node), ["critical"])


class AnnotationTest(WithRecovery):
    def test_annotations_survive_empty_disks_and_a_lost_majority(self):
        def receive(node, outcome):
            with contextlib.closing(amqp10.Client(node)) as client:
                return client.receive("/queues/q", outcome)

        publish(self.a, "q", b"old", **QUORUM)
        receive(self.a, amqp10.Described(amqp10.MODIFIED, [False, False, {amqp10.Symbol("x-why"): "busy"}]))
        self.assertIn(b"busy", receive(self.a, amqp10.Described(amqp10.RELEASED, [])))
        self.replace(self.c)
        for node in (self.a, self.b):
            node.kill()
        self.recover(self.c, "a,b")
        await_that(lambda: messages(self.c).get("q") == 1, "the queue is back")
        self.assertIn(b"busy", receive(self.c, amqp10.Described(amqp10.ACCEPTED, [])))


class TwoSurvivors(unittest.TestCase):
    def test_the_one_that_goes_on_takes_its_damaged_entry_from_the_other(self):
        nodes = self.enterContext(Cluster("abcde", {"warren.storage.memory": "1MiB", "max_message_size": 100_000,
                                                    "warren.storage.segment_size": "8MiB"}))
        a, b, *lost = nodes.values()
        client = a.client()
        client.ask("queue.declare", {"queue": "q", "durable": True, "arguments": {
            "x-queue-type": wire.Value("S", "quorum"), "x-quorum-initial-group-size": wire.Value("I", 5)}})
        nodes.await_votes()
        client.ask("confirm.select", {})
        for number in range(40):
            client.publish("", "q", b"order %03d" % number + bytes(90_000), **{"delivery-mode": 2})
            self.assertEqual(client.next().name, "basic.ack")
        await_that(lambda: DamagedSurvivor.stores(b, b"order 039"), "b has all")
        for node, text in ((a, b"order 000"), (b, b"order 001")):
            DamagedSurvivor.damage(node, text)
        for node in lost:
            node.kill()
        await_that(lambda: a.attempt("recover_majority", "c,d,e").returncode == 0, "three nodes are down")

        def first_delivery():
            with contextlib.suppress(OSError, AssertionError, AttributeError):
                consumer = a.client()
                consumer.ask("basic.consume", {"queue": "q"})
                return [consumer.next().body[:9] for _ in range(2)]
            return None
        with concurrent.futures.ThreadPoolExecutor() as pool:
            recovery = pool.submit(a.ctl, "recover_majority", "c,d,e", "--for-good")
            self.assertEqual(await_that(first_delivery, "the queue is back", every=0.02), [b"order 000", b"order 001"])
            recovery.result()


class DamagedSurvivor(WithRecovery):
    EARLY_SNAPSHOTS = {"warren.storage.segment_size": "5MiB", "warren.storage.segments_kept": 2}

    def test_the_cluster_continues_with_a_node_that_cannot_vote(self):
        publish(self.a, "q", b"one", **QUORUM)
        self.nodes.await_votes()
        self.c.kill()
        self.b.kill()
        (watermark,) = pathlib.Path(self.b.data).rglob("watermark*")
        watermark.unlink()
        self.b.launch()
        self.b.await_log("group.cannot_vote")
        await_that(lambda: self.says(self.a, "recover_majority", self.c.name)[0] == 0, "the lost node is down")
        self.assertRegex(self.a.ctl("recover_majority", self.c.name), rf"q\s.*would continue; warren@{self.b.name} would vote")
        self.assertRegex(self.a.ctl("recover_majority", self.c.name, "--for-good"), r"q\s.*\sok")
        self.await_service(self.a)
        await_that(lambda: messages(self.a).get("q") == 1, "the queue is back")

    def test_a_replica_that_waits_for_a_lost_node_keeps_the_messages_before_its_damage(self):
        publish(self.b, "q", b"all have it", **QUORUM)
        self.nodes.await_votes()
        self.a.stop()
        for body in (b"two have it", b"two have it", b"damaged later", b"after the damage"):
            publish(self.b, "q", body, **QUORUM)
        self.b.stop()
        self.c.kill()
        self.damage(self.b, b"damaged later")
        self.start(self.a, self.b)
        await_that(lambda: "has fetched" in self.a.attempt("recover_majority", self.c.name).stdout, "the replica is awaited")
        self.assertRegex(self.a.ctl("recover_majority", self.c.name, "--for-good"), r"q\s.*\sok; .* has lost 1 entries")
        await_that(lambda: messages(self.a).get("q") == 4, "the queue is back")

    def test_two_damaged_replicas_keep_the_messages_after_their_damage(self):
        publish(self.a, "q", b"all have it", **QUORUM)
        self.nodes.await_votes()
        self.c.stop()
        for body in (b"damaged later", b"after the damage", b"the last one"):
            publish(self.a, "q", body, **QUORUM)
        for node in (self.a, self.b):
            node.stop()
            self.damage(node, b"damaged later")
        self.start(self.a, self.b, self.c)
        await_that(lambda: "has fetched" in self.c.attempt("recover_majority").stdout, "the replicas are awaited")
        self.assertIn("has lost 1 entries", self.c.ctl("recover_majority", "--for-good"))
        await_that(lambda: messages(self.c).get("q") == 3, "the queue is back")

    def test_damage_to_a_consumed_message_does_not_cost_those_that_the_third_replica_lacks(self):
        self.use_settings(self.EARLY_SNAPSHOTS)
        self.order(range(10))
        self.assertEqual(self.take(self.a, 5), list(range(5)))
        self.cause_snapshot(self.c)
        self.c.stop()
        self.order(range(10, 30))
        self.restart_with_damage(3, self.a, self.b)
        await_that(lambda: messages(self.a).get("q"), "the queue is back")
        self.assertEqual(self.take(self.a, 25), list(range(5, 30)))

    def test_replicas_with_different_snapshots_agree_after_a_loss(self):
        self.use_settings(self.EARLY_SNAPSHOTS)
        self.order(range(10))
        self.cause_snapshot(self.c)
        self.order(range(10, 20))
        self.restart_with_damage(3, self.a, self.b, self.c)
        await_that(lambda: self.a.attempt("recover_majority", "--for-good") and messages(self.a).get("q"), "the queue is back")
        self.order(range(20, 60))
        self.assertEqual(self.take(self.a, 40), [number for number in range(41) if number != 3])
        await_that(lambda: messages(self.a).get("q") == 19, "the acknowledgements are committed")
        self.nodes.await_votes()
        (leader,) = (row["Node Name"] for row in self.a.rows("quorum_status", "q") if row["Raft State"] == "leader")
        self.nodes[leader.split("@")[1]].kill()
        survivor = self.b if leader == self.a.member else self.a
        await_that(lambda: messages(survivor).get("q") == 19, "another replica leads")
        self.assertEqual(self.take(survivor, 19), list(range(41, 60)))

    def test_damage_to_the_latest_message_on_all_nodes_is_reported(self):
        self.order(range(10))
        await_that(lambda: self.all_store(b"order 009"), "all have it")
        for node in self.nodes.values():
            node.group.process.send_signal(signal.SIGSTOP)
        for node in self.nodes.values():
            node.kill()
            self.damage(node, b"order 009")
        self.start(self.a, self.b, self.c)
        await_that(lambda: self.a.attempt("recover_majority", "--for-good") and messages(self.a).get("q"), "the queue is back")
        self.assertEqual(self.take(self.a, 9), list(range(9)))
        await_that(lambda: "no replica had them" in self.a.ctl("balance", "q"), "the loss is listed")

    def test_consumers_get_past_a_message_that_is_damaged_on_all_running_nodes(self):
        self.use_settings({"warren.storage.memory": "1MiB"})
        self.order(range(200), size=90_000)
        await_that(lambda: self.all_store(b"order 199"), "all have it")
        for node in self.nodes.values():
            self.damage(node, b"order 005")
        self.assertEqual(self.take(self.a, 199), [number for number in range(200) if number != 5])

    def test_a_replica_does_not_replay_the_replacement_of_a_lost_entry(self):
        self.use_settings({"warren.storage.memory": "1MiB"})
        self.order(range(3))
        self.c.stop()
        self.order(range(3, 60), size=90_000)
        for node in (self.a, self.b):
            self.damage(node, b"order 005")
        self.start(self.c)
        self.a.await_log("group.entries_lost")
        self.nodes.await_votes()
        self.lead(self.b)
        self.assertEqual(self.take(self.b, 10), [0, 1, 2, 3, 4, 6, 7, 8, 9, 10])
        self.b.kill()
        self.start(self.b)
        self.nodes.await_votes()
        self.lead(self.b)
        self.assertEqual(self.take(self.b, 49), list(range(11, 60)))

    def test_a_running_replica_does_not_wait_for_a_node_that_is_lost_for_good(self):
        self.use_settings({"warren.storage.memory": "1MiB"})
        self.order(range(3))
        self.c.stop()
        self.order(range(3, 120), size=90_000)
        self.damage(self.b, b"order 005")
        self.a.kill()
        self.start(self.c)
        self.c.await_log("group.catching_up")
        await_that(lambda: self.b.attempt("recover_majority", self.a.name, "--for-good").returncode == 0, "the recovery ends")
        await_that(lambda: messages(self.b).get("q"), "the queue is back")
        self.assertEqual(self.take(self.b, 119), [number for number in range(120) if number != 5])

    def lose_the_leader_while_a_follower_lags(self):
        """Only b has a copy of the fifth order, which c needs, and it is damaged."""
        self.use_settings({"warren.storage.memory": "1MiB"})
        self.order(range(3))
        self.c.stop()
        self.order(range(3, 30), size=90_000)
        self.damage(self.b, b"order 005")
        self.a.kill()
        self.start(self.c)
        self.b.await_log("group.damaged")

    def test_the_recovery_ends_the_repair_of_a_new_leader_and_names_the_loss(self):
        self.lose_the_leader_while_a_follower_lags()
        await_that(lambda: self.says(self.b, "recover_majority", self.a.name)[0] == 0, "a is down")
        self.assertIn("has lost 1 entries", self.b.ctl("recover_majority", self.a.name, "--for-good"))
        await_that(lambda: messages(self.b).get("q"), "the queue is back")
        self.assertEqual(self.take(self.b, 29), [number for number in range(30) if number != 5])

    def test_a_repair_does_not_wait_for_a_forgotten_node(self):
        self.lose_the_leader_while_a_follower_lags()
        await_that(lambda: self.b.attempt("forget_cluster_node", self.a.name).returncode == 0, "a is forgotten")
        await_that(lambda: messages(self.b).get("q"), "the queue is back")
        self.assertEqual(self.take(self.b, 29), [number for number in range(30) if number != 5])

    def test_a_replica_keeps_the_only_copy_of_a_message_that_follows_its_own_damage(self):
        self.use_settings({"warren.storage.memory": "1MiB"} | self.EARLY_SNAPSHOTS)
        self.order(range(20))
        self.take(self.a, 5)
        await_that(lambda: self.all_store(b"order 019"), "all have it")
        self.c.stop()
        self.order(range(20, 50), size=90_000)
        for node in (self.a, self.b):
            self.damage(node, b"order 012")
        self.order(range(50, 320), size=90_000)
        self.damage(self.c, b"order 003")
        self.start(self.c)
        self.nodes.await_votes()
        self.assertEqual(self.take(self.a, 15), list(range(5, 20)))

    def test_a_replica_that_restarts_does_not_wait_for_a_consumer_to_find_the_damage(self):
        self.use_settings({"warren.storage.memory": "1MiB"})
        self.order(range(200), size=90_000)
        await_that(lambda: self.all_store(b"order 199"), "all have it")
        for node in self.nodes.values():
            self.damage(node, b"order 005")
        self.c.restart()
        await_that(lambda: "no replica had them" in self.a.ctl("balance", "q"), "the loss is listed")
        self.nodes.await_votes()

    def test_a_backup_during_the_outage_does_not_replace_the_only_copy(self):
        backup = pathlib.Path(self.saved) / "backup"
        self.order(range(120), size=90_000)
        self.a.ctl("backup", str(backup), "--keep", "1")
        self.restart_with_damage(3, self.a, self.b, self.c)
        self.assertNotEqual(self.a.attempt("backup", str(backup), "--keep", "1").returncode, 0)
        await_that(lambda: self.a.attempt("recover_majority", "--for-good") and messages(self.a).get("q"), "the queue is back")
        for _ in range(2):
            self.a.attempt("backup", str(backup), "--keep", "1")
        self.assertTrue((backup / "000001").exists(), list(backup.iterdir()))

    def test_a_backlog_loses_only_its_damaged_message(self):
        publish(self.b, "q", b"all have it", **QUORUM)
        self.nodes.await_votes()
        self.a.stop()
        self.b.client().publish_confirmed("q", [b"order %03d" % number + bytes(90_000) for number in range(400)])
        self.b.stop()
        self.c.kill()
        self.damage(self.b, b"order 003")
        self.start(self.a, self.b)
        await_that(lambda: "has fetched" in self.a.attempt("recover_majority", self.c.name).stdout, "the replica is awaited")
        self.assertIn("has lost 1 entries", self.a.ctl("recover_majority", self.c.name, "--for-good"))
        await_that(lambda: (messages(self.a).get("q") or 0) >= 400, "the queue is back")
        client = self.a.client()
        client.ask("basic.qos", {"prefetch-count": 1})
        client.ask("basic.consume", {"queue": "q"})
        bodies = []
        while b"order 399" not in bodies:
            delivery = client.next()
            bodies.append(delivery.body[:9])
            client.say("basic.ack", {"delivery-tag": delivery.fields["delivery-tag"]})
        self.assertNotIn(b"order 003", bodies)
        self.assertGreater(len(bodies), 380)  # An entry has up to 1 MiB.
        await_that(lambda: messages(self.a).get("q") == 0, "no lost message remains")

    def test_the_only_replica_keeps_what_follows_its_damage(self):
        client = self.a.client()
        client.ask("queue.declare", {"queue": "q", "durable": True})
        client.ask("confirm.select", {})
        bodies = [b"order %03d" % number for number in range(30)]
        for body in bodies:
            client.publish("", "q", body + bytes(5000), **{"delivery-mode": 2})
            self.assertEqual(client.next().name, "basic.ack")
        for _ in range(10):
            client.ask("basic.get", {"queue": "q", "no-ack": True})
        self.a.stop()
        self.damage(self.a, bodies[3])
        self.start(self.a)
        await_that(lambda: messages(self.a).get("q"), "the queue is back")
        found = self.a.client().take_all("q")
        self.assertEqual([frame.body[:9] for frame in found], bodies[:3] + bodies[4:])
        self.assertTrue(all(frame.fields["redelivered"] for frame in found))
        self.a.kill()
        self.start(self.a)
        await_that(lambda: "no replica had them" in self.a.ctl("balance", "q"), "the loss is listed")
        self.assertIn("A queue has lost entries", self.a.attempt("doctor").stdout)

    def test_a_restore_does_not_give_a_lost_message_the_content_of_another(self):
        client = self.a.client()
        client.ask("queue.declare", {"queue": "q", "durable": True})
        bodies = [b"order %03d" % number for number in range(400)]
        client.ask("confirm.select", {})
        for body in bodies:  # Each one has an entry of its own.
            client.publish("", "q", body + bytes(90_000), **{"delivery-mode": 2})
            self.assertEqual(client.next().name, "basic.ack")
        backup = str(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "backup")
        self.a.stop()
        self.damage(self.a, bodies.pop(3))
        self.start(self.a)
        await_that(lambda: messages(self.a).get("q"), "the queue is back")
        self.assertIn("queue 'q' in vhost '/' has lost messages", self.a.attempt("backup", backup).stderr)
        self.a.restart()
        await_that(lambda: "no replica had them" in self.a.ctl("balance", "q"), "the loss is still listed")
        for queue in ("q", "kept"):
            self.a.ctl("delete_queue", queue)
        self.assertIn("may lack messages of queue 'q'", self.a.attempt("restore", backup).stderr)
        self.assertEqual([frame.body[:9] for frame in self.a.client().take_all("q")], bodies)

    def test_the_only_replica_serves_the_backlog_behind_its_damage(self):
        client = self.a.client()
        client.ask("queue.declare", {"queue": "q", "durable": True})
        client.publish_confirmed("q", [b"order %03d" % number + bytes(90_000) for number in range(400)])
        self.a.stop()
        self.damage(self.a, b"order 020")
        self.start(self.a)
        await_that(lambda: messages(self.a).get("q"), "the queue is back")
        bodies = [frame.body[:9] for frame in self.a.client().take_all("q")]
        self.assertNotIn(b"order 020", bodies)
        self.assertEqual(bodies[-350:], [b"order %03d" % number for number in range(50, 400)])
        await_that(lambda: re.search(rf"damaged +{400 - len(bodies)}\n", self.a.ctl("balance", "q")), "the loss is counted")
        self.assertIn("no replica had them", self.a.ctl("balance", "q"))

    def test_the_only_replica_gets_mirrors_despite_its_damage(self):
        client = self.a.client()
        client.ask("queue.declare", {"queue": "q", "durable": True})
        client.publish_confirmed("q", [b"order %03d" % number + bytes(90_000) for number in range(400)])
        self.a.stop()
        self.damage(self.a, b"order 020")
        self.start(self.a)
        self.a.ctl("set_policy", "mirrored", "^q$", '{"ha-mode": "all"}')
        await_that(lambda: [row["Membership"] for row in self.a.rows("quorum_status", "q")] == ["voter"] * 3, "it has mirrors")
        self.a.kill()
        await_that(lambda: messages(self.b).get("q"), "a mirror leads")
        bodies = [frame.body[:9] for frame in self.b.client().take_all("q")]
        self.assertEqual(bodies[-350:], [b"order %03d" % number for number in range(50, 400)])

    def use_settings(self, settings):
        for node in self.nodes.values():
            node.stop()
            node.settings |= settings
        self.start(*self.nodes.values())

    def order(self, numbers, size=2000):
        """Publishes to the quorum queue q. Each message gets an entry of its own."""
        client = self.a.client()
        client.ask("queue.declare", {"queue": "q", "durable": True, "arguments": {"x-queue-type": wire.Value("S", "quorum")}})
        if numbers[0] == 0:
            self.nodes.await_votes()
        client.ask("confirm.select", {})
        for number in numbers:
            client.publish("", "q", b"order %03d" % number + bytes(size), **{"delivery-mode": 2})
            self.assertEqual(client.next().name, "basic.ack")

    def take(self, node, count):
        client = node.client()
        return [int(client.ask("basic.get", {"queue": "q", "no-ack": True}).body[6:9]) for _ in range(count)]

    def cause_snapshot(self, node):
        """Fills the log of one node with the messages of a classic queue."""
        client = node.client()
        client.ask("queue.declare", {"queue": "filler", "durable": True})
        client.publish_confirmed("filler", [bytes(95_000)] * 264)

    def restart_with_damage(self, number, *nodes):
        for node in nodes:
            node.stop()
        for node in nodes:
            self.damage(node, b"order %03d" % number)
        self.start(*self.nodes.values())

    def lead(self, node):
        self.a.ctl("transfer_leadership", "q", node.member)

    def all_store(self, text):
        return all(self.stores(node, text) for node in self.nodes.values())

    @staticmethod
    def stores(node, text):
        return any(file.is_file() and text in file.read_bytes() for file in pathlib.Path(node.data).rglob("*"))

    @staticmethod
    def damage(node, text):
        for file in pathlib.Path(node.data).rglob("*"):
            if file.is_file() and (at := file.read_bytes().find(text)) >= 0:
                with file.open("r+b") as opened:
                    opened.seek(at)
                    opened.write(b"XXXX")
