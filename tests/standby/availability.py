"""A standby must not make the active site less available than its policies ask for."""

import json
import os
import time
import unittest

from tests.harness.sites import Sites
from tests.harness.stream_app import StreamApp, entry
from tests.harness.waiting import await_that
from tests.standby.clients import (QUORUM, STREAM, ask, bodies_of, consume, declare, lengths, numbers, publish,
                                   set_policy, take)
from tests.standby.link import Link

LIMIT = {"standby-max-lag": 2000}
BOTH = {"standby-confirm": "both"}


def names(status, field):
    return sorted(queue["name"] for queue in status.get(field, []))


def send(site, queue, body):
    """Publishes a message, and returns the client, which has not read the confirm."""
    client = site.node.client()
    ask(client, "confirm.select", {})
    client.publish("", queue, body, **{"delivery-mode": 2})
    return client


def incompressible(megabytes):
    return [os.urandom(100_000) for _ in range(10 * megabytes)]


def stop_home_of(site, queue):
    site.await_votes()
    home = site.node.api("GET", f"/queues/%2F/{queue}")[1]["node"]
    node = next(node for node in site.values() if node.member == home)
    node.kill()
    return node


class LimitTest(unittest.TestCase):
    def test_the_limit_concerns_only_the_publishers_of_its_queues(self):
        sites = self.enterContext(Sites(streams=True, management=True))
        east, node = sites.east, sites.east.node
        for queue, arguments in (("q", QUORUM), ("s", STREAM), ("free", QUORUM), ("source", QUORUM)):
            declare(east, queue, arguments)
        node.ctl("set_policy", "limit", "^(q|s)$", json.dumps(LIMIT))
        sites.west.kill()
        east.await_status(blocks_publishers=True)
        node.ctl("check_alarms")
        await_that(lambda: names(east.status(), "blocked_queues") == ["q", "s"], east.status)

        confirming = send(east, "q", b"confirmed")
        committing = node.client()
        ask(committing, "tx.select", {})
        committing.publish("", "q", b"committed")
        committing.say("tx.commit", {})
        for client in (confirming, committing):
            self.assertEqual(client.next(channel=0).name, "connection.blocked")
        app = StreamApp(node)
        app.declare_publisher(0, "s")
        app.publish(0, {1: entry(b"m")})
        await_that(lambda: node.rows("list_connections", "state").count({"state": "blocked"}) == 3, "the stream waits")
        publish(east, "source", [b"shovelled"])
        node.ctl("set_parameter", "shovel", "link", json.dumps(
            {"src-uri": "amqp://", "src-queue": "source", "dest-uri": "amqp://", "dest-queue": "q"}))
        await_that(lambda: node.rows("shovel_status", "blocked_status") == [{"blocked_status": "blocked"}], "a block")
        code, answer = node.api("POST", "/exchanges/%2F/amq.default/publish", {
            "properties": {}, "routing_key": "q", "payload": "refused", "payload_encoding": "string"})
        self.assertGreaterEqual(code, 400)
        self.assertIn("standby", str(answer))
        publish(east, "free", [b"m"])
        self.assertEqual(take(east, "q"), [])

        node.ctl("clear_policy", "limit")
        self.assertEqual([client.next().name for client in (confirming, committing)], ["basic.ack", "tx.commit-ok"])
        app.confirms(1)
        await_that(lambda: lengths(east)["q"] == 3, lambda: lengths(east))
        self.assertCountEqual(bodies_of(take(east, "q")), [b"confirmed", b"committed", b"shovelled"])

    def test_a_stopped_node_of_the_standby_blocks_only_the_queue_that_it_had(self):
        sites = self.enterContext(Sites(1, 3, management=True))
        east = sites.east
        for queue, arguments in (("orders", QUORUM), ("classic", {})):
            declare(east, queue, arguments)
            set_policy(east, queue, LIMIT)
        sites.await_copy()
        stop_home_of(sites.west, "classic")
        await_that(lambda: names(east.status(), "incomplete_queues") == ["classic"], east.status)
        east.await_status(blocks_publishers=True)
        status = await_that(lambda: names(status := east.status(), "blocked_queues") == ["classic"] and status,
                            east.status)
        self.assertGreater(status["lag_seconds"], 2)
        publish(east, "orders", [b"m"])
        await_that(lambda: (status := sites.west.status())["state"] == "incomplete" and status["lag_seconds"] > 2,
                   sites.west.status)


class IndependenceTest(unittest.TestCase):
    def test_a_stopped_node_of_the_active_site_delays_no_other_queue(self):
        sites = self.enterContext(Sites(3, 1))
        east = sites.east
        last = list(east.values())[-1]
        ask(last.client(), "queue.declare", {"queue": "on-the-last-node", "durable": True})
        declare(east, "orders", QUORUM)
        set_policy(east, "orders", LIMIT | BOTH)
        east.await_votes()
        sites.await_copy()
        last.kill()
        east.await_status(is_healthy=False)
        confirm = send(east, "orders", b"m").next(20)  # The cuts wait for 30 s.
        self.assertEqual(confirm and confirm.name, "basic.ack")
        east.kill()
        sites.failover()
        self.assertEqual(bodies_of(take(sites.west, "orders")), [b"m"])

    def test_a_confirm_overtakes_a_burst(self):
        sites = self.enterContext(Sites(paired=False))
        link = self.enterContext(Link(sites, bytes_per_second=1_000_000))
        east = sites.east
        set_policy(east, "orders", BOTH)
        declare(east, "bulk", QUORUM)
        sites.pair()
        declare(east, "orders", QUORUM)
        publish(east, "orders", [b"before"])
        publish(east, "bulk", incompressible(20))
        before = link.bytes
        publish(east, "orders", [b"during"])
        self.assertLess(link.bytes - before, 10_000_000)
        east.kill()
        sites.failover()
        self.assertEqual(bodies_of(take(sites.west, "orders")), [b"before", b"during"])


class CheckTest(unittest.TestCase):
    def test_the_active_site_does_not_trust_a_silent_standby(self):
        sites = self.enterContext(Sites())
        await_that(lambda: sites.east.node.attempt("standby", "check").returncode == 0, sites.east.status)
        sites.west.node.group.freeze()
        self.assertNotEqual(sites.east.node.attempt("standby", "check").returncode, 0)


class InclusionTest(unittest.TestCase):
    def test_both_sites_name_a_queue_that_is_no_longer_excluded_until_it_is_copied(self):
        sites = self.enterContext(Sites(paired=False))
        link = self.enterContext(Link(sites))
        set_policy(sites.east, "q", {"standby": False})
        declare(sites.east, "q")
        publish(sites.east, "q", incompressible(2))
        sites.pair()
        most = link.bytes + 1_000_000
        link.cut_when(lambda: link.bytes > most)
        sites.east.node.ctl("clear_policy", "q")
        self.assertEqual(names(sites.east.status(), "incomplete_queues"), ["q"])
        await_that(lambda: sites.west.node.rows("list_policies") == [], "the standby knows of the change")
        self.assertEqual(names(sites.west.status(), "incomplete_queues"), ["q"])
        link.heal()
        sites.await_copy()


class FullDiskTest(unittest.TestCase):
    def test_copies_free_consumed_messages_but_keep_the_others(self):
        sites = self.enterContext(Sites())
        east, west = sites.east, sites.west
        for queue in ("drained", "moved-on", "waiting"):
            declare(east, queue, QUORUM)
            publish(east, queue, numbers(10))
        east.node.client().ask("queue.bind", {"queue": "moved-on", "exchange": "amq.fanout"})
        await_that(lambda: set(lengths(west).values()) == {10}, lambda: lengths(west))
        west.node.ctl("set_disk_free_limit", "1000000GB")
        # The standby learns of its own alarm a moment later.
        declare(east, "probe")
        await_that(lambda: publish(east, "probe", [b"m"]) or "low on disk" in west.status().get("problem", ""),
                   west.status)
        backlog = incompressible(1)
        for queue in ("drained", "moved-on", "waiting"):
            publish(east, queue, backlog)
        client, _ = consume(east, "drained", 20)
        for tag in range(2, 21):  # The first message stays.
            client.say("basic.ack", {"delivery-tag": tag})
        other = east.node.client()
        for _ in range(10):
            other.ask("basic.get", {"queue": "moved-on", "no-ack": True})
        wanted = {"drained": 1, "moved-on": 0, "waiting": 10}
        await_that(lambda: wanted.items() <= lengths(west).items(), lambda: lengths(west))
        await_that(lambda: {"moved-on", "waiting"} <= set(names(west.status(), "incomplete_queues")), west.status)

        west.node.ctl("set_disk_free_limit", "1MB")
        sites.await_copy()
        east.kill()
        sites.failover()
        self.assertIn("amq.fanout", west.node.ctl("list_bindings"))
        self.assertEqual([bodies_of(take(west, queue)) for queue in wanted],
                         [[b"0"], backlog, numbers(10) + backlog])

    def test_a_copy_keeps_a_message_whose_dead_letter_the_standby_lacks(self):
        sites = self.enterContext(Sites())
        east, west = sites.east, sites.west
        for queue in ("kept", "freed"):
            declare(east, f"{queue}-dead", QUORUM)
            declare(east, queue, {**QUORUM, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": f"{queue}-dead"})
            publish(east, queue, [b"m"])
        declare(east, "probe")
        sites.await_copy()
        west.node.ctl("set_disk_free_limit", "1000000GB")
        await_that(lambda: publish(east, "probe", [b"m"]) or "low on disk" in west.status().get("problem", ""),
                   west.status)
        client, [frame] = consume(east, "kept", 1)
        client.say("basic.reject", {"delivery-tag": frame.fields["delivery-tag"], "requeue": False})
        await_that(lambda: lengths(east)["kept-dead"] == 1, "the message is dead-lettered")
        take(east, "freed")
        await_that(lambda: lengths(west)["freed"] == 0, lambda: lengths(west))
        east.kill()
        sites.failover()
        self.assertEqual(bodies_of(take(west, "kept")), [b"m"])


class IncompleteTargetTest(unittest.TestCase):
    def setUp(self):
        """Moves two messages to a queue whose copy is down."""
        self.sites = self.enterContext(Sites(1, 3, management=True))
        east, west = self.sites.east, self.sites.west
        declare(east, "target")
        declare(east, "moved", QUORUM)
        declare(east, "rejected", {**QUORUM, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "target"})
        declare(east, "growing", QUORUM)
        for queue in ("moved", "rejected"):
            publish(east, queue, [b"order"])
        self.sites.await_copy()
        self.lost = stop_home_of(west, "target")
        await_that(lambda: names(west.status(), "incomplete_queues") == ["target"], west.status)
        publish(east, "target", [b"order"])
        for queue, method, fields in (("moved", "basic.ack", {}), ("rejected", "basic.reject", {"requeue": False})):
            client, [frame] = consume(east, queue, 1)
            client.say(method, {"delivery-tag": frame.fields["delivery-tag"], **fields})
            await_that(lambda: lengths(east)[queue] == 0, "the message is removed")
            client.close()
        publish(east, "growing", [b"order"])
        for _ in range(2):  # A cut releases the round before its own.
            since = time.time() * 1e6
            await_that(lambda: west.status().get("last_cut_us", 0) > since, west.status)
        await_that(lambda: lengths(west)["growing"] == 1, lambda: lengths(west))

    def test_copies_keep_the_messages_that_have_moved_to_an_incomplete_queue(self):
        west = self.sites.west
        self.assertIn("consumed before the cut", " ".join(west.node.attempt("doctor").stdout.split()))
        self.sites.east.kill()
        for step in ("status", "promote"):
            self.assertIn("consumed before the cut", west.node.ctl("standby", step))
        self.sites.failover()
        self.assertEqual([bodies_of(take(west, queue)) for queue in ("moved", "rejected")], [[b"order"]] * 2)

    def test_the_next_complete_cut_frees_them(self):
        self.lost.start()
        wanted = {"moved": 0, "rejected": 0, "growing": 1, "target": 2}
        await_that(lambda: lengths(self.sites.west) == wanted, lambda: lengths(self.sites.west))


class LostNodeTest(unittest.TestCase):
    def test_a_copy_begins_again_and_the_old_one_stays_until_it_is_compared(self):
        sites = self.enterContext(Sites(1, 3, {"warren.cluster.replace_after": "1s"}, management=True))
        east, west = sites.east, sites.west
        declare(east, "classic")
        set_policy(east, "classic", BOTH)
        publish(east, "classic", [b"before"])
        sites.await_copy()
        lost = stop_home_of(west, "classic")
        publish(east, "classic", [b"after"])
        sites.await_copy()
        await_that(lambda: [(each["name"], each["cause"], each["state"]) for each in west.status()["set_aside"]]
                   == [("classic", "node_lost", "comparing")], west.status)
        self.assertIn("their node was lost", west.node.attempt("doctor").stdout)
        lost.start()
        await_that(lambda: not west.status().get("set_aside"), west.status)
        east.kill()
        sites.failover()
        self.assertEqual(bodies_of(take(west, "classic")), [b"before", b"after"])
