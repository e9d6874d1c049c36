"""Tests upgrades from the programs of an old version to those of this build, and the way back."""

import unittest

from tests.harness import runner
from tests.harness.sites import Sites
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster, Node
from tests.upgrades import contents, old, store
from tests.upgrades.load import Load
from tests.upgrades.store import protocol

NEW = None  # For Node.install().
_HOLD = "warren.cluster.protocol_max"


def replace(node, programs):
    """As with packages, the other version's warrenctl prepares the stop."""
    node.install(programs)
    node.ctl("prepare_to_stop")
    node.stop()
    node.start()
    node.ctl("await_startup")


def await_new_formats(*nodes):
    for node in nodes:
        await_that(lambda: protocol(node) > old.PROTOCOL, f"{node.name} uses the new formats")


class UpgradeTest(unittest.TestCase):
    def start_old(self, server, nodes=None):
        """`nodes` are those of the server, unless it is a node itself."""
        for node in nodes or [server]:
            node.install(old.folder())
        return self.enterContext(server)

    def start_load(self, nodes):
        self.far = self.start_old(Node("far", {"shards": 1}))
        self.load = self.enterContext(Load(list(nodes), self.far))

    def roll(self, nodes, programs):
        for node in nodes:
            replace(node, programs)
            self.load.await_progress()


class SitesTest(UpgradeTest):
    def setUp(self):
        self.sites = Sites(3, 3, {"shards": 2})
        self.start_old(self.sites, self.sites.nodes)
        self.east, self.west = list(self.sites.east.values()), list(self.sites.west.values())
        self.start_load(self.sites.nodes)
        self.sites.await_copy()

    def roll(self, nodes, programs):
        for node in nodes:
            super().roll([node], programs)
            self.sites.await_copy()

    def switch_over(self):
        self.sites.await_copy()
        first = self.sites.standby.node.attempt("standby", "switchover")
        if "has been upgraded, so the flow begins again" in first.stderr:  # Once, a moment after the version has risen.
            self.sites.await_copy()
            self.sites.standby.node.ctl("standby", "switchover")
        else:
            self.assertEqual(first.returncode, 0, first.stderr)
        self.sites.exchange_roles()
        self.load.await_progress()

    def test_the_standby_is_upgraded_first(self):
        self.roll([*self.west, *self.east], NEW)
        await_new_formats(*self.sites.nodes)
        self.roll([self.far], NEW)
        self.switch_over()
        self.load.check(self, self.west[0])

    def test_the_active_site_is_upgraded_first(self):
        self.roll([self.far, *self.east], NEW)
        self.assertEqual(protocol(self.east[0]), old.PROTOCOL)
        self.roll(self.west, NEW)
        await_new_formats(*self.sites.nodes)
        self.switch_over()
        self.load.check(self, self.west[0])

    def test_sites_of_different_versions_exchange_their_roles(self):
        self.roll(self.east, NEW)
        self.switch_over()
        self.switch_over()
        self.load.check(self, self.east[0])


class ClusterTest(UpgradeTest):
    def setUp(self):
        self.cluster = Cluster("abc", contents.SETTINGS, streams=True)
        self.a, self.b, self.c = self.nodes = list(self.cluster.values())
        self.start_old(self.cluster, self.nodes)
        self.start_load(self.nodes)

    def crash_all(self, programs):
        """Starts the nodes again with these programs."""
        for node in self.nodes:
            node.kill()
            node.install(programs)
        self.cluster.start()

    def lead_from(self, node, *more):
        """The node's program writes the next entries of the load's queues, and of those in `more`."""
        for queue in ("work", "backlog", "feed", "outbox", *more):
            await_that(lambda: node.attempt("transfer_leadership", queue, node.member).returncode == 0,
                       f"{node.name} leads {queue}")
        self.load.await_progress()

    def test_a_node_returns_to_the_old_version_before_the_last_one_is_upgraded(self):
        self.roll([self.a, self.b], NEW)
        self.lead_from(self.a)
        contents.fill(self.a)
        self.assertEqual(protocol(self.a), old.PROTOCOL)
        self.roll([self.a], old.folder())
        self.lead_from(self.a)
        contents.check(self, self.a)
        self.roll(self.nodes, NEW)
        await_new_formats(*self.nodes)
        self.load.check(self, self.a)

    def test_an_old_node_with_an_empty_disk_gets_its_replicas_from_new_ones(self):
        self.roll([self.a, self.b], NEW)
        contents.fill(self.a)
        self.roll([self.a], NEW)
        self.cluster.await_votes()
        self.c.stop()
        self.c.wipe()
        self.c.start()
        self.lead_from(self.c, "quorum", "large", "limited", "events", "archive")
        contents.check(self, self.c)
        self.load.check(self, self.c)

    def test_all_nodes_return_after_a_crash_if_the_protocol_version_was_held(self):
        for node in self.nodes:
            node.settings[_HOLD] = old.PROTOCOL
        self.roll(self.nodes, NEW)
        contents.fill(self.b)
        self.crash_all(old.folder())
        contents.check(self, self.b)
        self.load.check(self, self.a)

    def test_a_stopped_cluster_starts_with_the_new_version(self):
        contents.fill(self.b)
        self.crash_all(NEW)
        await_new_formats(*self.nodes)
        contents.check(self, self.b)
        self.load.check(self, self.a)


class NodeTest(UpgradeTest):
    def test_a_single_node_returns_if_the_protocol_version_was_held(self):
        node = self.start_old(store.new_node())
        node.settings[_HOLD] = old.PROTOCOL
        replace(node, NEW)
        contents.fill(node)
        replace(node, old.folder())
        contents.check(self, node)

    def test_a_new_node_restores_the_backup_of_an_old_cluster(self):
        cluster = Cluster("abc", contents.SETTINGS, streams=True)
        source = self.start_old(cluster, cluster.values())["a"]
        contents.fill(source)
        source.ctl("backup", source.folder / "backup")
        node = self.enterContext(store.new_node())
        node.ctl("restore", source.folder / "backup")
        node.ctl("resume_shovel", "move")
        contents.check(self, node)


if __name__ == "__main__":
    runner.main(jobs=1)
