"""Nodes of the active site that return after recover_majority."""

from tests.harness.waiting import await_that
from tests.standby.clients import bodies_of, publish, set_policy, take
from tests.standby.promotions import PairTest


class SupersededTest(PairTest):
    def test_the_standby_does_not_follow_superseded_nodes(self):
        sites = self.start(3, 1)
        east, west = sites.east, sites.west
        lost = [east["east2"], east["east3"]]
        set_policy(east, "q", {"standby-confirm": "both"})
        east.await_votes()
        for node in lost:
            node.kill()
        await_that(lambda: east.node.attempt("recover_majority", "east2,east3").returncode == 0, "they are down")
        east.node.ctl("recover_majority", "east2,east3", "--for-good")
        east.await_clients()
        publish(east, "q", [b"after the recovery"])
        sites.await_copy()
        west.kill()
        for node in lost:
            node.launch()
        for node in lost:
            node.await_log("cluster.superseded")
        east["east1"].kill()
        west.start()
        await_that(lambda: east.addresses[2] in west.status().get("problem", ""),
                   lambda: f"the standby has tried all nodes: {west.status()}")
        sites.failover()
        self.assertEqual(bodies_of(take(west, "q"))[-1:], [b"after the recovery"])
