"""The steps of a switchover: a lost link between them, and the queues that the old site keeps."""

import contextlib
import json
import re
import os
import subprocess
import time
import unittest

from tests.harness import programs
from tests.harness.sites import Sites
from tests.harness.stream_app import StreamApp
from tests.harness.waiting import TIMEOUT, await_count, await_that
from tests.standby.clients import QUORUM, STREAM, ask, bodies_of, consume, declare, numbers, publish, set_policy, take
from tests.standby.link import Link
from tests.standby.losses import read_stream, restore_directory, save_directory

KINDS = {"classic": {}, "quorum": QUORUM, "stream": STREAM}


def noise(count):
    """Returns bodies of 10 kB that cannot be compressed."""
    return [os.urandom(10_000) for _ in range(count)]


def contents(site, queue):
    return read_stream(site, queue) if queue == "stream" else bodies_of(take(site, queue))


def role_of(site):
    """Needs no program, so a link can ask for each packet."""
    return site.node.api("GET", "/standby")[1]["role"]


@contextlib.contextmanager
def switching_over(site, seconds=TIMEOUT):
    """Runs the command meanwhile."""
    words = [programs.path("warrenctl"), "-n", site.node.data, "standby", "switchover", "--timeout", str(seconds)]
    with subprocess.Popen(words, stdout=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.kill()


class LinkTest(unittest.TestCase):
    def start(self, *sizes, **choices):
        """Returns two sites that are not paired yet, and their link."""
        sites = self.enterContext(Sites(*sizes, paired=False, management=True, **choices))
        return sites, self.enterContext(Link(sites))


class LostLinkTest(LinkTest):
    def test_a_site_that_has_handed_over_does_not_claim_that_the_other_is_active(self):
        sites, link = self.start()
        east, west = sites.east, sites.west
        declare(east, "q", QUORUM)
        publish(east, "q", numbers(10))
        sites.pair()
        link.cut_when(lambda: role_of(east) == "replaced")
        with switching_over(west) as switchover:
            status = east.await_status(role="replaced")
            self.assertEqual(role_of(west), "standby")
            self.assertEqual(status["state"], "handed_over", status["summary"])
            self.assertIn("A switchover has not ended", east.node.attempt("doctor").stdout)
            link.heal()
            self.assertEqual(switchover.wait(), 0)
        sites.exchange_roles()
        sites.await_copy()
        self.assertEqual(bodies_of(take(west, "q")), numbers(10))

    def test_a_switchover_can_follow_a_rejoin_at_once(self):
        sites, link = self.start()
        east, west = sites.east, sites.west
        sites.pair()
        sites.failover()
        east.await_status(role="replaced")
        delays = [1.5]

        def delay_once():
            """Gives the active site time to record its new standby during the switchover."""
            if delays and role_of(west) == "handing_over":
                time.sleep(delays.pop())
            return False
        link.cut_when(delay_once)
        await_that(lambda: east.node.attempt("standby", "rejoin", east.node.folder / "saved").returncode == 0, "east rejoins")
        sites.await_copy()
        sites.switchover()

    def test_a_switchover_waits_for_a_complete_cut(self):
        sites, link = self.start(3, 1)
        west, home = sites.west, list(sites.east.values())[-1]
        home.client().ask("queue.declare", {"queue": "q", "durable": True})
        publish(sites.east, "q", numbers(10))
        sites.east.await_votes()
        sites.pair()
        link.cut_when(lambda: west.node.api("GET", "/standby")[1]["state"] == "switching_over")
        with switching_over(west, 4 * TIMEOUT) as switchover:
            await_that(lambda: link.is_cut, "the request is lost")
            home.kill()
            link.heal()
            await_that(lambda: west.status().get("incomplete_queues"), "the standby has an incomplete cut")
            home.start()
            self.assertEqual(switchover.wait(), 0)
        sites.exchange_roles()
        self.assertEqual(bodies_of(take(west, "q")), numbers(10))


def declare_dead_letter_route(site, keys, targets=1, is_slow=True):
    """Declares the queue `source` with these keys of a policy, and its targets t0, t1 and so on."""
    set_policy(site, "source", {**keys, "dead-letter-exchange": "amq.topic", "dead-letter-routing-key": ".".join("a" * 127)})
    declare(site, "source", QUORUM)
    slow = [".".join("a*"[number >> bit & 1] for bit in range(6)) + ".#.a" * 58 for number in range(64)]
    with contextlib.closing(site.node.client()) as client:
        for target in range(targets):
            declare(site, f"t{target}")
            for pattern in slow if is_slow else "#":  # Routing a slow letter takes milliseconds.
                client.ask("queue.bind", {"queue": f"t{target}", "exchange": "amq.topic", "routing-key": pattern})


class DeadLetterTest(LinkTest):
    def switch_over(self, bodies, targets=1, is_slow=True, limits=None):
        """The messages die as the switchover disconnects their consumer. Returns the new active site."""
        sites = self.enterContext(Sites())
        self.old_log = sites.east.node.log
        client = sites.east.node.client()
        if limits:
            sites.east.node.ctl("set_vhost_limits", json.dumps(limits))
        declare_dead_letter_route(sites.east, {"delivery-limit": 0}, targets, is_slow)
        publish(sites.east, "source", bodies)
        client.ask("basic.consume", {"queue": "source"})
        for _ in bodies:
            self.assertEqual(client.next().name, "basic.deliver")
        sites.await_copy()
        with switching_over(sites.west, 4 * TIMEOUT) as switchover:
            self.assertEqual(switchover.wait(), 0)
        sites.exchange_roles()
        return sites.west

    def arrived(self, site):
        return sum(row["messages"] for row in site.node.rows("list_queues") if row["name"].startswith("t"))

    def await_letters(self, site, wanted):
        self.assertEqual(await_count(lambda: self.arrived(site), wanted, "letters arrive"), wanted)

    def test_a_switchover_waits_for_letters_that_have_left_their_queue(self):
        site = self.switch_over([b"x" * 20_000] * 600)
        self.assertEqual(len(take(site, "t0")), 600)

    def test_messages_that_expire_during_a_switchover_arrive_once(self):
        sites, link = self.start()
        declare_dead_letter_route(sites.east, {"message-ttl": 2000})
        sites.pair()
        publish(sites.east, "source", numbers(400))
        expired_at = time.monotonic() + 2.2

        def delay_until_expiry():
            if role_of(sites.east) == "handing_over":
                time.sleep(max(0, expired_at - time.monotonic()))
            return False
        link.cut_when(delay_until_expiry)
        with switching_over(sites.west, 4 * TIMEOUT) as switchover:
            self.assertEqual(switchover.wait(), 0)
        sites.exchange_roles()
        self.await_letters(sites.west, 400)
        self.assertEqual(bodies_of(take(sites.west, "t0")), numbers(400))

    def test_messages_that_have_expired_at_their_consumer_arrive_after_a_failover(self):
        sites = self.enterContext(Sites())
        declare_dead_letter_route(sites.east, {"message-ttl": 0}, is_slow=False)
        consumer, _ = consume(sites.east, "source", 0)
        self.addCleanup(consumer.close)
        publish(sites.east, "source", numbers(10))
        sites.await_copy()
        self.assertEqual(self.arrived(sites.east), 0)
        sites.east.kill()
        sites.failover()
        await_that(lambda: self.arrived(sites.west) == 10, "all letters arrive")

    def test_messages_that_have_expired_at_their_consumer_return_from_a_copy(self):
        sites = self.enterContext(Sites(3, 1))
        east, home = sites.east, list(sites.east.values())[-1]
        declare(east, "t0")
        set_policy(east, "source", {"message-ttl": 0, "dead-letter-exchange": "", "dead-letter-routing-key": "t0"})
        consumer = home.client()
        ask(consumer, "queue.declare", {"queue": "source", "durable": True})
        ask(consumer, "basic.consume", {"queue": "source"})
        publish(east, "source", numbers(10))
        east.await_votes()
        sites.await_copy()
        home.kill()
        await_that(lambda: east.node.attempt("forget_cluster_node", home.name).returncode == 0, "the node is forgotten")
        await_that(lambda: sites.west.node.attempt("standby", "return", "source").returncode == 0, "the copy returns")
        await_that(lambda: self.arrived(east) == 10, "all letters arrive")

    def test_a_letter_in_an_endless_ring_does_not_prevent_a_switchover(self):
        sites = self.enterContext(Sites())
        size = 258  # x-death has room for 256 queues, so nothing notices the cycle.
        sites.east.node.ctl("import_definitions", stdin=json.dumps({"queues": [
            {"vhost": "/", "name": f"t{number}", "durable": True, "arguments": {
                "x-dead-letter-exchange": "", "x-dead-letter-routing-key": f"t{(number + 1) % size}"}} for number in range(size)]}))
        sites.east.node.ctl("set_policy", "ring", "^t", '{"message-ttl": 0}')
        publish(sites.east, "t0", [b"circles"])
        sites.await_copy()
        sites.switchover()
        consumer, (delivery,) = consume(sites.west, "t0", 1)
        consumer.close()
        self.assertEqual(delivery.body, b"circles")

    def test_the_new_site_routes_the_slow_letters_of_a_tenant(self):
        site = self.switch_over([b"x"] * 600, limits={"max-stored-bytes": 10 ** 9})
        self.assertEqual(set(re.findall(r"dead_letter\.\w+", self.old_log())), {"dead_letter.returned"})
        self.await_letters(site, 600)

    def test_returned_letters_outlast_their_queue(self):
        site = self.switch_over([b"x"] * 600, limits={"max-stored-bytes": 10 ** 9})
        site.node.ctl("delete_queue", "source")
        self.await_letters(site, 600)

    def check_letters_without_a_lasting_queue(self, fields, is_deleted):
        sites = self.enterContext(Sites())
        sites.east.node.ctl("set_vhost_limits", '{"max-stored-bytes": 1000000000}')
        declare_dead_letter_route(sites.east, {})
        client = sites.east.node.client()
        ask(client, "queue.delete", {"queue": "source"})
        ask(client, "queue.declare", {"queue": "source", **fields})
        publish(sites.east, "source", [b"x"] * 1000)
        sites.await_copy()
        ask(client, "basic.consume", {"queue": "source"})
        for _ in range(1000):
            self.assertEqual(client.next().name, "basic.deliver")
        client.say("basic.nack", {"delivery-tag": 1000, "multiple": True, "requeue": False})
        client.ask(*(("queue.delete", {"queue": "source"}) if is_deleted else ("queue.declare", {"queue": "source", **fields})))
        with switching_over(sites.west, 4 * TIMEOUT) as switchover:
            self.assertEqual(switchover.wait(), 0)
        sites.exchange_roles()
        self.await_letters(sites.west, 1000)

    def test_the_new_site_routes_the_slow_letters_of_a_deleted_queue(self):
        self.check_letters_without_a_lasting_queue({"durable": True}, is_deleted=True)

    def test_the_new_site_routes_the_slow_letters_of_a_queue_in_memory(self):
        self.check_letters_without_a_lasting_queue({"durable": False}, is_deleted=False)

    def test_letters_keep_their_quota(self):
        site = self.switch_over([b"x" * 20_000] * 100, targets=20, is_slow=False, limits={"max-stored-bytes": 4_000_000})
        self.assertLess(self.arrived(site), 1000)
        site.node.ctl("clear_vhost_limits")
        self.await_letters(site, 2000)


class KeptQueuesTest(LinkTest):
    def fill(self, site):
        """Returns the bodies of each queue, 1 MB."""
        bodies = {queue: noise(100) for queue in KINDS}
        for queue, arguments in KINDS.items():
            declare(site, queue, arguments)
            publish(site, queue, bodies[queue])
        return bodies

    def switch_over_and_cut(self, sites, link):
        """The old site becomes the standby, but does not begin to follow."""
        old = sites.active
        link.cut_when(lambda: role_of(old) == "standby")
        sites.switchover()
        old.await_status(role="standby")

    def pass_only(self, link, count):
        """Lets so many more bytes pass."""
        limit = link.bytes + count
        link.cut_when(lambda: link.bytes > limit)
        await_that(lambda: link.is_cut, "the link is cut")

    def assert_contents(self, site, bodies):
        for queue, expected in bodies.items():
            self.assertTrue(contents(site, queue) == expected, f"{queue} has other messages")

    def test_the_backlog_does_not_cross_the_link_again(self):
        sites, link = self.start(1, 3, streams=True)
        bodies = self.fill(sites.east)
        app = StreamApp(sites.east.node)
        for number in range(350):  # The log of east gets a hole between two chunks, and that of west none.
            app.store_offset("stream", "r" * 200, number)
        app.close()
        publish(sites.east, "stream", [b"after the hole"])
        bodies["stream"].append(b"after the hole")
        sites.pair()
        for turn in range(3):
            before = link.bytes
            sites.switchover()
            for queue, expected in bodies.items():
                expected.append(b"%d" % turn)
                publish(sites.active, queue, expected[-1:])
            client, frames = consume(sites.active, "quorum", 2, prefetch=2)
            client.say("basic.ack", {"delivery-tag": frames[1].fields["delivery-tag"]})
            del bodies["quorum"][1]
            self.assertEqual(client.next().name, "basic.deliver")  # So the acknowledgement was applied.
            ask(client, "basic.cancel", {"consumer-tag": "c"})
            client.close()
            sites.await_copy()
            self.assertLess(link.bytes - before, 900_000)
        sites.west.kill()
        sites.east.node.restart()
        sites.failover()
        self.assert_contents(sites.east, bodies)

    def test_the_old_site_can_be_promoted_before_it_follows(self):
        sites, link = self.start()
        bodies = self.fill(sites.east)
        sites.pair()
        self.switch_over_and_cut(sites, link)
        for queue in KINDS:
            publish(sites.west, queue, noise(200))
        self.pass_only(link, 1_000_000)
        sites.west.kill()
        sites.east.node.restart()
        sites.failover()
        self.assert_contents(sites.east, bodies)

    def test_a_restart_of_the_new_site_loses_no_copy(self):
        sites, link = self.start()
        bodies = self.fill(sites.east)
        sites.pair()
        self.switch_over_and_cut(sites, link)
        sites.west.node.stop()
        sites.west.start()
        link.heal()
        self.assert_standby_has(sites, bodies)
        self.assertNotIn("cause=switchover", sites.east.node.log())

    def test_the_queues_stay_until_a_site_of_an_earlier_version_has_sent_them(self):
        sites, link = self.start(settings={"warren.cluster.protocol_max": 7})
        bodies = self.fill(sites.east)
        sites.pair()
        del sites.east.node.settings["warren.cluster.protocol_max"]
        sites.east.node.restart()
        sites.await_copy()
        self.switch_over_and_cut(sites, link)
        link.heal()
        self.assert_standby_has(sites, bodies)
        self.assertEqual(sites.east.node.log().count("cause=switchover"), len(KINDS))

    def assert_standby_has(self, sites, bodies):
        sites.await_copy()
        await_that(lambda: not sites.east.status().get("set_aside"), sites.east.status)
        sites.west.kill()
        sites.failover()
        self.assert_contents(sites.east, bodies)

    def test_queues_with_messages_that_the_new_site_has_lost_are_set_aside(self):
        sites, link = self.start()
        east, west = sites.east, sites.west
        bodies = self.fill(east)
        sites.pair()
        save_directory(west.node)
        for queue in KINDS:
            publish(east, queue, [b"only at east"])
        sites.await_copy()
        link.cut_when(lambda: role_of(east) == "replaced")
        with switching_over(west):
            east.await_status(role="replaced")
        restore_directory(west.node)
        link.heal()
        sites.exchange_roles()
        sites.await_copy()
        await_that(lambda: [copy["state"] for copy in east.status().get("set_aside", [])] == ["unknown"] * len(KINDS),
                   east.status)
        east.node.ctl("standby", "return", "--all", "--force")
        self.assert_contents(west, {queue: [*old, *old, b"only at east"] for queue, old in bodies.items()})
