"""Tests of a disk that hangs, and of the disk space of consumed messages."""

import concurrent.futures
import contextlib
import os
import pathlib
import struct
import time
import unittest

from tests.harness import http_client, programs
from tests.harness.amqp import wire
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster, Node

_MIB = 1 << 20
_BODY = os.urandom(256 << 10)


def _declare(client, name, kind):
    answer = client.ask("queue.declare", {"queue": name, "durable": True,
                                          "arguments": {"x-queue-type": wire.Value("S", kind)}})
    assert answer is not None and answer.name == "queue.declare-ok", answer


def _publisher(node):
    client = node.client()
    client.ask("confirm.select", {})
    return client


def _publish(client, queue, messages=1):
    """Returns the longest wait for a confirm."""
    longest = 0
    for _ in range(messages):
        began = time.monotonic()
        client.publish("", queue, _BODY, **{"delivery-mode": 2})
        answer = client.next()
        assert answer is not None and answer.name == "basic.ack", f"'{queue}' has answered {answer}"
        longest = max(longest, time.monotonic() - began)
    return longest


def _health(node, path):
    return http_client.request(node.metrics_port, f"/health/{path}").status


def _bytes_in(folder):
    total = 0
    for path in folder.iterdir():
        with contextlib.suppress(FileNotFoundError):
            total += path.stat().st_size
    return total


class WithHungDisk(unittest.TestCase):
    """The disk of `self.a` hangs from hang() until resume()."""

    def prepare(self, node):
        self.a = node
        self._control = node.folder / "disk" / "control"
        self._control.parent.mkdir()
        self._control.write_bytes(bytes(16))
        node.command[:0] = ["env", f"LD_PRELOAD={programs.path('warren-disk-faults.so')}",
                            "ASAN_OPTIONS=verify_asan_link_order=0", f"CHAOS_DISK={self._control.parent}",
                            f"CHAOS_DISK_DATA={pathlib.Path(node.data).resolve()}"]

    def start(self, nodes):
        self.enterContext(nodes)
        self.addCleanup(self.resume)

    def start_cluster(self, order="abc", settings_of_c=None, settings=None):
        self.nodes = Cluster(order, settings, metrics=True, management=True)
        self.b, self.c = self.nodes["b"], self.nodes["c"]
        self.c.settings |= settings_of_c or {}
        self.prepare(self.nodes["a"])
        self.start(self.nodes)
        self.nodes.await_votes()

    def _set_delay(self, seconds):
        with open(self._control, "r+b") as control:
            control.write(struct.pack("=q", seconds * 10**6))

    def hang(self):
        self._set_delay(10**6)

    def resume(self):
        self._set_delay(0)


class HungDiskTest(WithHungDisk):
    def queues(self):
        rows = self.b.rows("list_queues", "name", "leader", "missing_members")
        return {row["name"]: (row["leader"], row["missing_members"]) for row in rows}

    def test_queues_go_on_and_the_node_catches_up(self):
        self.start_cluster()
        here, there = _publisher(self.a), _publisher(self.b)
        _declare(here, "quorum", "quorum")
        _declare(here, "stream", "stream")
        here.ask("queue.declare", {"queue": "exclusive", "exclusive": True})
        self.nodes.await_votes()
        before_the_hang = len(self.b.log())  # A node that joins may be suspected until its port is open.
        self.hang()
        # More than the node keeps in memory for its disk.
        waits = [_publish(client, queue, 90) for client in (here, there) for queue in ("quorum", "stream")]
        self.assertLess(max(waits), 15)
        await_that(lambda: all(self.queues()[name][0] != self.a.member for name in ("quorum", "stream")),
                   "the leaders have moved", every=0.2)

        _publish(here, "exclusive")
        for name, kind in (("new-classic", "classic"), ("new-quorum", "quorum")):
            _declare(here, name, kind)
            _publish(here, name)
            self.assertNotEqual(self.queues()[name][0], self.a.member)
        here.ask("queue.declare", {"queue": "new-exclusive", "exclusive": True})
        _publish(here, "new-exclusive")
        reader = self.a.client()
        reader.ask("basic.qos", {"prefetch-count": 1})
        reader.ask("basic.consume", {"queue": "stream", "arguments": {"x-stream-offset": wire.Value("l", 179)}})
        self.assertEqual(reader.next().name, "basic.deliver")

        self.resume()
        await_that(lambda: self.queues()["quorum"] == self.queues()["stream"] == (self.a.member, 0),
                   "the node leads its queues again", 90, every=0.5)
        self.assertIn("disk.resumed", self.a.log())
        self.assertNotIn("peer.suspected", self.b.log()[before_the_hang:])

    def test_the_state_is_reported(self):
        self.start_cluster()
        _declare(self.b.client(), "q", "quorum")
        self.nodes.await_votes()
        self.hang()  # No client writes, so only a probe can find it.
        self.a.await_log("disk.stalled")
        self.b.await_log("peer.disk_stalled")
        self.assertEqual([_health(self.a, path) for path in ("ready", "operable", "live")], [503, 503, 200])
        self.assertEqual(_health(self.b, "ready"), 200)
        self.assertIn("the disk hangs", self.a.attempt("check_threads").stderr)
        self.assertIn("has a disk that hangs", self.a.attempt("check_local_alarms").stderr)
        self.assertIn("has a disk that hangs", self.b.attempt("check_alarms").stderr)
        self.assertEqual([node.request("GET", "/health/checks/local-alarms").status for node in (self.a, self.b)],
                         [503, 200])
        self.assertRegex(http_client.request(self.a.metrics_port, "/metrics").body.decode(),
                         r"(?m)^rabbitmq_warren_disk_wait_seconds ([5-9]|\d\d+)$")
        for node in (self.a, self.b):
            self.assertIn("The disk of a node hangs", node.attempt("doctor").stdout)
            members = node.rows("cluster_status")["members"]
            self.assertEqual([(each["running"], each["disk_stalled"]) for each in members],
                             [(True, True), (True, False), (True, False)])
            self.assertEqual([each["disk_stalled"] for each in node.api("GET", "/nodes")[1]], [True, False, False])
        self.assertEqual(self.queues()["q"], (self.b.member, 1))
        self.assertNotEqual(self.c.attempt("check_if_node_is_quorum_critical").returncode, 0)
        await_that(lambda: self.a.attempt("check_if_node_is_quorum_critical").returncode == 0,
                   "the cluster can do without the stalled node", every=0.2)

    def test_queues_that_wait_for_the_disk_are_not_running(self):
        self.start_cluster()
        client = self.a.client()
        _declare(client, "classic", "classic")
        client.ask("queue.declare", {"queue": "exclusive", "exclusive": True})
        _declare(self.b.client(), "quorum", "quorum")
        self.nodes.await_votes()

        def await_states(classic, quorum):
            wanted = {"classic": classic, "exclusive": "running", "quorum": quorum}
            await_that(lambda: {row["name"]: row["state"] for row in self.b.rows("list_queues", "name", "state")}
                       == wanted, f"the states are {wanted}", every=0.2)

        self.hang()
        self.b.await_log("peer.disk_stalled")
        await_states("stalled", "running")
        self.c.stop()
        await_states("stalled", "stalled")
        self.resume()
        await_states("running", "running")

    def test_nodes_are_ready_if_most_disks_are_slow(self):
        nodes = Cluster(metrics=True)
        self.prepare(nodes["b"])
        control_of_b = self._control
        self.prepare(nodes["a"])
        control_of_b.unlink()
        control_of_b.hardlink_to(self._control)
        self.start(nodes)
        nodes.await_votes()
        self.hang()
        for name in "ab":
            nodes[name].await_log(" disk.stalled")
        self.assertEqual([_health(node, "ready") for node in nodes.values()], [200, 200, 200])

    def test_a_node_is_ready_as_soon_as_the_only_disk_returns(self):
        self.prepare(Node(metrics=True))
        self.start(self.a)
        self.hang()
        await_that(lambda: _health(self.a, "ready") == 503, "the node is not ready", 90, every=0.5)
        self.resume()
        await_that(lambda: _health(self.a, "ready") == 200, "the node is ready", every=0.1)
        self.assertIn("the disk hangs", self.a.attempt("check_threads").stderr, "the stall is still remembered")

    def test_a_consumer_without_acknowledgements_loses_nothing(self):
        self.prepare(Node())
        self.start(self.a)
        client = self.a.client()
        _declare(client, "q", "classic")
        client.ask("basic.consume", {"queue": "q", "no-ack": True})
        client.publish("", "q", b"before")
        self.assertEqual(client.next().body, b"before")
        self.hang()
        client.publish("", "q", b"during")
        self.a.await_log("disk.stalled")
        self.resume()
        client.publish("", "q", b"after")
        self.assertEqual(client.next().body, b"during")

    def test_memory_does_not_grow_with_the_number_of_queues(self):
        self.start_cluster()
        client = _publisher(self.b)
        names = [f"q{number}" for number in range(16)]
        for name in names:
            _declare(client, name, "quorum")
        self.nodes.await_votes()
        self.hang()
        _publish(client, "q0", 48)
        self.a.await_log("disk.stalled")
        before = self.a.group.resident_bytes()
        for name in names[1:]:
            _publish(client, name, 32)  # 120 MiB in all.
        self.assertLess(self.a.group.resident_bytes() - before, 60 * _MIB)

    def stall(self):
        """Waits until the node hands its leaders over, as a new queue shows."""
        _declare(self.a.client(), "q", "quorum")
        await_that(lambda: self.queues()["q"] == (self.a.member, 0), "the queue is complete", every=0.2)
        self.hang()
        self.change_definitions(1, 1)
        await_that(lambda: self.queues()["q"][0] in (self.b.member, self.c.member), "a has handed over", every=0.5)

    def change_definitions(self, changes, size):
        for number in range(changes):
            status, _ = self.b.api("PUT", "/global-parameters/changed", {"value": f"{number}{'x' * size}"})
            self.assertIn(status, (201, 204))

    def test_clients_keep_their_queues_however_many_definitions_change(self):
        self.start_cluster()
        client = _publisher(self.a)
        client.ask("queue.declare", {"queue": "exclusive", "exclusive": True})
        _publish(client, "exclusive")
        self.stall()
        self.change_definitions(80, 250_000)  # More than twice the limit of unwritten entries.
        self.assertNotIn("catalog.outdated", self.a.log())
        _declare(self.b.client(), "last", "quorum")
        _publish(client, "last")
        self.assertEqual(len(client.take_all("exclusive")), 1)
        self.resume()
        self.b.ctl("add_vhost", "later")
        await_that(lambda: self.a.request("GET", "/vhosts/later").status == 200, "a has the last change")
        self.assertNotIn("group.failed", self.a.log())
        self.a.stop()
        self.a.start()  # Its log has a snapshot in place of the entries.
        self.assertEqual(self.a.request("GET", "/vhosts/later").status, 200)

    def miss_definitions(self):
        """Starts a cluster, and pauses the stalled node until the leader no longer has the entries that it lacks."""
        self.start_cluster(settings={"max_message_size": 100_000, "warren.storage.segment_size": "5MiB",
                                     "warren.storage.segments_kept": 1, "warren.storage.memory": "1MiB"})
        self.stall()
        self.a.group.freeze()
        try:
            for node in (self.b, self.c):
                await_that(lambda: not node.rows("cluster_status")["members"][0]["running"], "a counts as down")
            self.change_definitions(200, 120_000)
        finally:
            self.a.group.thaw()
        self.a.await_log("catalog.outdated")

    def test_a_node_with_outdated_definitions_refuses_clients(self):
        self.miss_definitions()
        self.assertEqual(self.a.request("PUT", "/vhosts/new", {}).status, 503)
        self.b.ctl("add_vhost", "last")
        self.resume()
        self.a.await_log("catalog.current")
        self.assertEqual(self.a.request("GET", "/vhosts/last").status, 200)
        await_that(lambda: self.a.attempt("check_protocol_listener", "amqp").returncode == 0, "a listens", every=0.2)
        self.a.client()

    def test_a_recovery_ends_the_outdated_state_for_good(self):
        self.miss_definitions()
        self.b.kill()
        self.c.kill()
        self.resume()
        await_that(lambda: self.a.attempt("recover_majority", "b,c").returncode == 0, "b and c are down", every=0.2)
        self.a.ctl("recover_majority", "b,c", "--for-good")
        await_that(lambda: self.a.attempt("check_running").returncode == 0, "a serves clients", every=0.2)
        self.assertEqual(self.a.request("PUT", "/vhosts/new", {}).status, 201)
        self.assertEqual(self.a.log().count("catalog.outdated"), 1)

    def test_an_older_node_is_not_told(self):
        self.start_cluster("cab", {"warren.cluster.protocol_max": 7})  # An older node could not join later.
        self.hang()
        self.b.ctl("add_vhost", "new")
        self.b.await_log("peer.disk_stalled")
        self.c.ctl("add_vhost", "newer")
        self.assertNotIn("peer.disk_stalled", self.c.log())


class PolicyTest(WithHungDisk):
    """The queue is on `self.a`, and the policy is changed through `self.b`."""

    def setUp(self):
        self.start_cluster("bca")
        _declare(self.a.client(), "q", "classic")
        self.b.ctl("set_policy", "short", "^q$", '{"max-length": 1}')

    def test_a_change_is_answered_with_the_queues_that_have_not_applied_it(self):
        self.hang()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            answer = pool.submit(self.c.request, "PUT", "/operator-policies/%2F/long",
                                 {"pattern": "^q$", "definition": {"message-ttl": 3_600_000}, "apply-to": "queues"})
            cleared = self.b.attempt("clear_policy", "short")
        self.assertEqual((cleared.returncode, answer.result().status), (0, 201))
        self.assertIn("'q' in vhost '/'", cleared.stderr)
        self.assertIn("'q' in vhost '/'", answer.result().headers["x-warren-warning"])

        self.resume()
        await_that(lambda: "warning" not in self.b.attempt("set_policy", "other", "^x$", '{"max-length": 1}').stderr,
                   "the queue has applied the change")
        self.b.client().publish_confirmed("q", [b"1", b"2", b"3"])
        self.assertEqual(len(self.b.client().take_all("q")), 3)

    def test_a_queue_that_was_down_has_the_change_when_its_node_is_ready(self):
        self.a.stop()
        self.assertIn("'q' in vhost '/'", self.b.attempt("clear_policy", "short").stderr)
        self.a.start()
        self.a.client().publish_confirmed("q", [b"1", b"2", b"3"])
        self.assertEqual(len(self.a.client().take_all("q")), 3)


class QuietNodeTest(unittest.TestCase):
    def test_a_consumed_backlog_is_freed(self):
        node = self.enterContext(Node(settings={"max_message_size": len(_BODY), "warren.storage.segment_size": "8MiB"}))
        client = _publisher(node)
        _declare(client, "q", "quorum")
        _publish(client, "q", 400)

        def stored():
            return _bytes_in(pathlib.Path(node.data, "store"))

        await_that(lambda: stored() > 50 * _MIB, "the backlog is in the store")
        self.assertEqual(len(client.take_all("q")), 400)
        await_that(lambda: stored() < 5 * _MIB, "the store has shrunk", 60, every=0.2)
