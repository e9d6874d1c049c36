"""How two sites find and trust each other, and how the copy continues after restarts."""

from tests.harness.sites import SECRET, Sites
from tests.harness.waiting import await_that
from tests.harness.warren import Node
from tests.standby.clients import QUORUM, accepts_connections, bodies_of, declare, lengths, numbers, publish, take
from tests.standby.promotions import PairTest


def await_problem(site):
    return await_that(lambda: (status := site.status()).get("problem") and status, site.status)


class RestartTest(PairTest):
    def test_the_copy_continues_while_each_node_restarts(self):
        sites = self.start(3, 3)
        for site in (sites.east, sites.west):
            site.await_votes()
        for turn, nodes in enumerate(zip(sites.east.values(), sites.west.values()), 1):
            nodes[0].kill()
            nodes[1].ctl("prepare_to_stop")  # As in an upgrade.
            nodes[1].stop()
            publish(sites.east, "q", numbers(10 * turn, 10 * turn + 10))
            for node in nodes:
                node.launch()
            for node in nodes:
                node.await_ready()
                node.ctl("await_startup")
            sites.await_copy()
        sites.east.kill()
        sites.failover()
        self.assertEqual(bodies_of(take(sites.west, "q")), numbers(40))

    def test_a_standby_that_restarts_alone_can_be_promoted(self):
        sites = self.start()
        sites.await_copy()
        sites.east.kill()
        sites.west.node.restart()
        self.assertFalse(accepts_connections(sites.west.node.port))
        sites.failover()
        publish(sites.west, "q", [b"new"])
        sites.west.node.restart()
        self.assertEqual(bodies_of(take(sites.west, "q")), [*numbers(10), b"new"])

    def test_the_active_site_keeps_old_formats_until_its_standby_is_upgraded(self):
        sites = self.enterContext(Sites(settings={"warren.cluster.protocol_max": 7}))
        east, west = sites.east.node, sites.west.node

        def upgrade(node):
            del node.settings["warren.cluster.protocol_max"]
            node.restart()

        def is_raised(node):
            return "Protocol between nodes: 7" not in node.ctl("cluster_status")

        upgrade(east)
        declare(sites.east, "q", QUORUM)
        publish(sites.east, "q", numbers(10))
        await_that(lambda: is_raised(east) or "cluster.protocol_awaits_standby" in east.log(), east.log)
        self.assertFalse(is_raised(east))
        sites.await_copy()
        self.assertFalse(is_raised(east))
        upgrade(west)
        await_that(lambda: is_raised(east), east.log)
        publish(sites.east, "q", numbers(10, 20))
        sites.await_copy()
        ended = west.attempt("standby", "switchover")
        if ended.returncode != 0:  # The flow begins again up to a second after the upgrade.
            self.assertIn("the active site has been upgraded", ended.stderr)
            sites.await_copy()
            west.ctl("standby", "switchover")
        sites.exchange_roles()
        self.assertEqual(bodies_of(take(sites.west, "q")), numbers(20))


class PairingTest(PairTest):
    def test_a_wrong_secret_gets_nothing(self):
        sites = self.start(paired=False)
        east, west = sites.east.node, sites.west.node
        self.assertFalse(accepts_connections(int(sites.east.addresses[0].split(":")[1])))
        printed = east.ctl("standby", "allow", *sites.west.addresses).split()
        secret = printed[printed.index("--secret") + 1].strip("'")
        west.attempt("standby", "follow", *sites.east.addresses, "--secret", SECRET)
        status = await_problem(sites.west)
        self.assertIn("secret", status["problem"])
        self.assertFalse(status["is_healthy"])
        self.assertEqual(lengths(sites.west), {})
        west.ctl("standby", "follow", *sites.east.addresses, "--secret", secret)
        await_that(lambda: lengths(sites.west) == {"q": 10}, sites.west.status)
        for node in (east, west):
            self.assertNotIn(secret, node.log() + node.ctl("standby", "status") + node.ctl("report"))

    def test_a_follow_that_has_reached_no_site_can_be_undone(self):
        sites = self.start(paired=False)
        sites.east.node.ctl("standby", "follow", "127.0.0.1:1", "--secret", SECRET, "--force")
        sites.east.await_status(role="standby", state="disconnected")
        sites.east.node.ctl("standby", "stop")
        sites.east.await_clients()
        self.assertEqual(len(take(sites.east, "q")), 10)

    def test_a_cluster_with_queues_becomes_a_standby_only_by_force(self):
        sites = self.start(paired=False)
        declare(sites.west, "precious")
        publish(sites.west, "precious", [b"m"])
        refused = sites.west.node.attempt("standby", "follow", *sites.east.addresses, "--secret", SECRET)
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("precious", refused.stdout + refused.stderr)
        self.assertEqual(bodies_of(take(sites.west, "precious")), [b"m"])
        sites.pair("--force")
        await_that(lambda: lengths(sites.west) == {"q": 10}, lambda: lengths(sites.west))

    def test_a_standby_that_has_lost_its_data_refuses_clients_until_it_is_paired_again(self):
        sites = self.start()
        west = sites.west.node
        sites.await_copy()
        west.stop()
        [mark] = west.folder.glob("standby-*")
        with Node(west.name, {"warren.standby.mark_dir": west.folder}) as namesake:
            self.assertTrue(accepts_connections(namesake.port))
        west.wipe()
        west.start()
        self.assertFalse(accepts_connections(west.port))
        self.assertIn(str(mark), sites.west.status()["problem"])
        sites.pair()
        sites.switchover()
        self.assertEqual(bodies_of(take(sites.west, "q")), numbers(10))
        await_that(lambda: not mark.exists(), "the active site deletes its mark")

    def configured(self):
        """Starts two sites whose configuration files pair them."""
        sites = Sites(paired=False)
        secret = sites.nodes[0].folder / "secret"
        secret.write_text(SECRET + "\n")
        for site, other, role in ((sites.east, sites.west, "active"), (sites.west, sites.east, "standby")):
            for node in site.values():
                node.settings |= {"warren.standby.first_role": role, "warren.standby.secret_file": secret,
                                  "warren.standby.peers": ",".join(other.addresses)}
        self.enterContext(sites)
        declare(sites.east, "q", QUORUM)
        publish(sites.east, "q", numbers(10))
        sites.await_copy()
        return sites

    def test_the_configuration_sets_only_the_first_role(self):
        sites = self.configured()
        self.assertFalse(accepts_connections(sites.west.node.port))
        sites.switchover()
        sites.await_copy()
        for node in sites.nodes:
            node.restart()
        sites.await_copy()
        self.assertEqual([site.status()["role"] for site in (sites.east, sites.west)], ["standby", "active"])
        self.assertEqual(bodies_of(take(sites.west, "q")), numbers(10))

    def test_an_active_site_that_has_lost_its_data_does_not_empty_the_standby(self):
        sites = self.configured()
        sites.east.kill()
        sites.nodes[0].wipe()
        sites.east.start()
        await_that(lambda: "--force" in sites.west.status().get("problem", ""),
                   lambda: f"the standby refuses the new cluster: {sites.west.status()}")
        self.assertFalse(sites.west.status()["is_healthy"])
        sites.failover()
        self.assertEqual(bodies_of(take(sites.west, "q")), numbers(10))
