"""Tests of what warrenctl reports about replicas that do not catch up."""

from tests.harness.waiting import await_that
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
        self.assertIn("group.member_behind", a.log())
