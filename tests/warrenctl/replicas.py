"""Tests of replicas that do not catch up, and of what warrenctl reports about them."""

import unittest

from tests.harness.waiting import await_that
from tests.harness.warren import Cluster
from tests.warrenctl.formation import WithThreeSeeds
from tests.warrenctl.queues import QUORUM, publish


class StalledReplicaTest(WithThreeSeeds):
    def test_stalled_replicas_are_missing_even_if_nothing_is_committed(self):
        # The segments of b and c are too small for the message, so both replicas fail.
        small = {"max_message_size": "100000", "warren.storage.segment_size": "8MiB"}
        a, b, c = self.launch("a"), self.launch("b", **small), self.launch("c", **small)
        for node in (a, b, c):
            node.await_ready()
        publish(a, "q", b"small", **QUORUM)

        def state():
            row, = a.rows("list_queues", "missing_members", "online")
            return row["missing_members"], len(row["online"])

        await_that(lambda: state() == (0, 3), "all replicas are complete")
        a.client().publish("", "q", bytes(3 << 20))
        await_that(lambda: state() == (2, 1), "both followers are missing")
        a.await_log("group.member_behind")


class PausedMemberTest(unittest.TestCase):
    def test_a_cleared_limit_deletes_nothing_while_the_first_member_is_paused(self):
        nodes = self.enterContext(Cluster("abc"))
        a, b = nodes["a"], nodes["b"]
        self.addCleanup(a.group.thaw)
        publish(a, "q", b"first", **QUORUM)
        nodes.await_votes()

        def length():
            return b.client().ask("queue.declare", {"queue": "q", "passive": True}).fields["message-count"]

        b.ctl("set_policy", "limit", "^q$", '{"max-length": 0}')
        await_that(lambda: length() == 0, "the queue has the limit")
        # The node stays the first member of the queue, but leads neither it nor the catalog.
        a.ctl("drain")
        await_that(lambda: b.rows("list_queues", "leader")[0]["leader"] != a.member, "the leader has moved")
        publisher = b.client()
        a.group.freeze()
        b.ctl("clear_policy", "limit")
        publisher.publish_confirmed("q", [b"order"] * 20)
        self.assertEqual(length(), 20)
