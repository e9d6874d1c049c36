"""Confirms that wait for the standby, switchover, failover, and the return of the old site."""

import json
import unittest

from tests.harness.sites import Sites
from tests.harness.waiting import await_that
from tests.standby.clients import (QUORUM, accepts_connections, ask, bodies_of, consume, declare, lengths, numbers,
                                   publish, set_policy, take)


class PairTest(unittest.TestCase):
    def start(self, *sizes, **choices):
        """Starts two sites with the queue "q", which has ten messages."""
        sites = self.enterContext(Sites(*sizes, **choices))
        declare(sites.east, "q", QUORUM)
        publish(sites.east, "q", numbers(10))
        return sites


class ConfirmTest(PairTest):
    def test_both_waits_for_the_standby_and_local_does_not(self):
        sites = self.start()
        declare(sites.east, "safe", QUORUM)
        set_policy(sites.east, "safe", {"standby-confirm": "both"})
        publish(sites.east, "safe", [b"before"])
        sites.west.kill()
        client = sites.east.node.client()
        ask(client, "confirm.select", {})
        client.publish("", "safe", b"held", **{"delivery-mode": 2})
        publish(sites.east, "q", [b"local"])
        self.assertIsNone(client.next(1))  # Only a wait shows that no confirm comes.
        sites.west.start()
        self.assertEqual(client.next().name, "basic.ack")
        publish(sites.east, "safe", numbers(100))
        sites.east.kill()
        sites.failover()
        self.assertEqual(bodies_of(take(sites.west, "safe")), [b"before", b"held", *numbers(100)])
        publish(sites.west, "safe", [b"there is no standby to wait for"])
        self.assertTrue(sites.west.status()["runs_alone"])

    def test_a_large_lag_blocks_publishers_but_not_consumers(self):
        sites = self.start()
        set_policy(sites.east, "q", {"standby-max-lag": 2000})
        sites.await_copy()
        sites.west.node.group.freeze()
        sites.east.await_status(blocks_publishers=True)
        client = sites.east.node.client()
        ask(client, "confirm.select", {})
        # The status may be a moment ahead of the client's shard.
        blocked = await_that(lambda: client.publish("", "q", b"late") or client.next(0.1, channel=0), "a block")
        self.assertEqual(blocked.name, "connection.blocked")
        self.assertIn("standby", blocked.fields["reason"])
        self.assertEqual(bodies_of(take(sites.east, "q"))[:10], numbers(10))
        sites.west.node.group.thaw()
        self.assertEqual(client.next(channel=0).name, "connection.unblocked")
        publish(sites.east, "q", [b"again"])

    def test_a_node_that_starts_without_its_standby_blocks_publishers_at_once(self):
        sites = self.start()
        set_policy(sites.east, "q", {"standby-max-lag": 3_600_000})
        sites.west.kill()
        sites.east.node.restart()
        sites.east.await_status(blocks_publishers=True)
        sites.west.start()
        publish(sites.east, "q", [b"the lag is known again"])

    def test_the_end_of_the_pairing_releases_confirms(self):
        sites = self.start()
        set_policy(sites.east, "q", {"standby-confirm": "both"})
        sites.west.kill()
        client = sites.east.node.client()
        ask(client, "confirm.select", {})
        client.publish("", "q", b"held", **{"delivery-mode": 2})
        await_that(lambda: lengths(sites.east) == {"q": 11}, "the message is stored")
        sites.east.node.ctl("standby", "stop")
        self.assertEqual(client.next().name, "basic.ack")


class SwitchoverTest(PairTest):
    def test_sites_exchange_their_roles_without_loss_or_repetition(self):
        sites = self.start(1, 3)
        epoch = sites.east.status()["epoch"]
        for turn in (1, 2):
            sites.await_copy()
            publish(sites.active, "q", numbers(10 * turn, 10 * turn + 10))
            client, _ = consume(sites.active, "q", 5, prefetch=5)
            client.say("basic.ack", {"delivery-tag": 5, "multiple": True})
            for _ in range(5):  # The queue sends these when it has applied the acknowledgement.
                self.assertEqual(client.next().name, "basic.deliver")
            sites.switchover()
            self.assertEqual(client.next().fields["reply-code"], 320)
            sites.active.await_status(role="active", epoch=epoch + turn)
            sites.standby.await_status(role="standby")
            self.assertFalse(accepts_connections(sites.standby.node.port))
        frames = take(sites.east, "q")
        self.assertEqual(bodies_of(frames), numbers(10, 30))
        self.assertEqual([frames[0].fields["redelivered"], frames[-1].fields["redelivered"]], [True, False])

    def test_the_active_site_continues_if_the_standby_cannot_catch_up(self):
        sites = self.start(3, 1)
        east = sites.east
        last = list(east.values())[-1]
        ask(last.client(), "queue.declare", {"queue": "on-the-last-node", "durable": True})
        east.await_votes()
        sites.await_copy()
        last.kill()
        client = east.node.client()

        def begins_and_fails():
            failed = sites.west.node.attempt("standby", "switchover", "--timeout", "2")
            self.assertNotEqual(failed.returncode, 0, failed.stdout)
            return client.next(10)  # On a busy machine, the time can be over before the switchover begins.
        self.assertEqual(await_that(begins_and_fails, "the switchover has begun").fields["reply-code"], 320)
        east.await_status(role="active")
        east.await_clients()
        publish(east, "q", [b"after"])
        self.assertEqual(sites.west.status()["role"], "standby")

    def test_a_switchover_needs_the_active_site(self):
        sites = self.start()
        sites.await_copy()
        sites.east.kill()
        self.assertNotEqual(sites.west.node.attempt("standby", "switchover", "--timeout", "1").returncode, 0)
        sites.east.start()
        sites.await_copy()
        self.assertEqual([site.status()["role"] for site in (sites.east, sites.west)], ["active", "standby"])


class FailoverTest(PairTest):
    def test_a_standby_waits_for_force(self):
        sites = self.start()
        sites.await_copy()
        sites.east.kill()
        sites.west.await_status(is_healthy=False)
        self.assertNotEqual(sites.west.node.attempt("standby", "check").returncode, 0)
        preview = sites.west.node.attempt("standby", "promote")
        self.assertIn("--force", preview.stdout + preview.stderr)
        status = sites.west.status()
        self.assertEqual(status["role"], "standby")
        self.assertEqual(sites.failover()["last_cut_us"], status["last_cut_us"])
        self.assertEqual(sites.west.status()["epoch"], status["epoch"] + 1)

    def test_nodes_without_a_majority_refuse_clients_when_the_other_site_is_promoted(self):
        sites = self.start(4, 1, settings={"cluster_partition_handling": "autoheal"}, management=True)
        survivors, lost = list(sites.east.values())[:2], list(sites.east.values())[2:]
        sites.await_copy()
        for node in lost:
            node.kill()
        sites.failover()
        message = {"properties": {}, "routing_key": "q", "payload": "m", "payload_encoding": "string"}
        for node in survivors:  # The promoted site talks to only one of them.
            await_that(lambda node=node: not accepts_connections(node.port), f"{node.name} closes its port")
            self.assertEqual(node.rows("standby", "status")["state"], "replaced")
            await_that(lambda node=node: "replaced" in str(node.api("POST", "/exchanges/%2F/amq.default/publish",
                                                                    message)), f"{node.name} refuses to publish")
        sites.west.kill()
        # With this node, the site has a majority, and records its new role while the node parses the file.
        exchanges = [{"vhost": "/", "name": f"e{number}", "type": "direct"} for number in range(100_000)]
        lost[0].settings["load_definitions"].write_text(json.dumps({"exchanges": exchanges}))
        lost[0].start()
        lost[0].await_log("role=replaced")

    def test_the_old_site_is_fenced_and_rejoins_with_its_messages_saved(self):
        sites = self.start()
        east, west = sites.east, sites.west
        sites.await_copy()
        west.kill()
        publish(east, "q", [b"east-1", b"east-2"])
        declare(east, "only-east")
        publish(east, "only-east", [b"east-3"])
        client = east.node.client()
        east.node.group.freeze()
        west.start()
        sites.failover()
        publish(west, "q", [b"west"])
        east.node.group.thaw()
        self.assertEqual(client.next().fields["reply-code"], 320)
        east.await_status(role="replaced")
        east.node.restart()
        self.assertEqual(east.status()["role"], "replaced")
        self.assertFalse(accepts_connections(east.node.port))

        saved = east.node.folder / "saved"
        preview = await_that(lambda: east.node.attempt("standby", "rejoin", saved, "--dry-run").stdout, east.status)
        self.assertIn("'only-east' in vhost '/': all messages", preview)
        self.assertIn("'q' in vhost '/': the messages after the copied ones", preview)
        self.assertIn("only-east", east.node.ctl("standby", "rejoin", saved))
        west.node.ctl("restore", saved, "--append")
        sites.await_copy()
        west.await_status(runs_alone=False)
        sites.switchover()
        self.assertEqual(bodies_of(take(east, "q")), [*numbers(10), b"west", b"east-1", b"east-2"])
        self.assertEqual(bodies_of(take(east, "only-east")), [b"east-3"])
