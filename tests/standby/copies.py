"""What a standby copies, and the state of its queues after a promotion."""

import contextlib
import json
import struct
import time
import unittest

from tests.harness import http_client
from tests.harness.definitions import ADMIN, permissions
from tests.harness.sites import Sites
from tests.harness.stream_app import StreamApp, entry
from tests.harness.stream_client import FIRST, u16, u64
from tests.harness.waiting import await_that
from tests.harness.warren import Node
from tests.standby.clients import (QUORUM, STREAM, accepts_connections, ask, bodies_of, consume, declare, lengths,
                                   numbers, publish, set_policy, table, take)

_SECTIONS = ("users", "vhosts", "permissions", "topic_permissions", "parameters", "global_parameters", "policies",
             "queues", "exchanges", "bindings")
_LOCAL = ("cluster_name", "internal_cluster_id")  # Global parameters.


def definitions(site):
    """Returns the definitions that both sites must have, as sorted texts by section."""
    exported = site.node.api("GET", "/definitions")[1]
    found = {section: [each for each in exported[section] if each.get("name") not in _LOCAL] for section in _SECTIONS}
    for command in ("list_operator_policies", "list_vhost_limits --global", "list_user_limits --global"):
        found[command] = site.node.rows(*command.split())
    return {section: sorted(map(repr, objects)) for section, objects in found.items()}


class CopyTest(unittest.TestCase):
    def test_a_copy_follows_the_type_of_its_queue(self):
        sites = self.enterContext(Sites())
        declare(sites.east, "q", {"x-max-priority": 5})
        publish(sites.east, "q", numbers(10))
        sites.await_copy()
        await_that(lambda: sites.east.node.attempt("change_queue_type", "q", "quorum").returncode == 0, "a new type")
        publish(sites.east, "q", numbers(10, 20))
        sites.await_copy()
        sites.east.kill()
        sites.failover()
        self.assertEqual(sites.west.node.rows("list_queues", "name", "type"), [{"name": "q", "type": "quorum"}])
        declare(sites.west, "q", {"x-max-priority": 5})
        self.assertEqual(bodies_of(take(sites.west, "q")), numbers(20))

    def test_old_and_new_messages_and_acknowledgements_reach_a_site_of_another_size(self):
        sites = self.enterContext(Sites(3, 1, paired=False))
        kinds = {"classic": {}, "quorum": QUORUM}
        for queue, arguments in kinds.items():
            declare(sites.east, queue, arguments)
            publish(sites.east, queue, numbers(100))
        sites.pair()
        for queue in kinds:
            publish(sites.east, queue, numbers(100, 200))
            client, frames = consume(sites.east, queue, 200)
            for frame in frames[1:150]:  # The first message stays unacknowledged.
                client.say("basic.ack", {"delivery-tag": frame.fields["delivery-tag"]})
        await_that(lambda: lengths(sites.west) == dict.fromkeys(kinds, 51), lambda: lengths(sites.west))
        sites.east.kill()
        self.assertEqual(sites.failover()["incomplete_queues"], [])
        for queue in kinds:
            frames = take(sites.west, queue)
            self.assertEqual(bodies_of(frames), [b"0", *numbers(150, 200)])
            self.assertTrue(all(frame.fields["redelivered"] for frame in frames))
            publish(sites.west, queue, [b"new"])
            self.assertEqual([(each.body, each.fields["redelivered"]) for each in take(sites.west, queue)],
                             [(b"new", False)])

    def test_definitions_and_their_deletion_are_copied(self):
        self.maxDiff = None
        sites = self.enterContext(Sites(management=True, definitions={
            "users": [{"name": "ann", "password": "anns-password"}], "vhosts": [{"name": "old"}],
            "permissions": [permissions("ann", "old")]}))
        east, before = sites.east.node, definitions(sites.east)
        self.assertEqual(definitions(sites.west), before)
        client = east.client()
        for name in ("x", "y"):
            ask(client, "exchange.declare", {"exchange": name, "type": "topic", "durable": True})
        declare(sites.east, "q", QUORUM | {"x-max-length": 7})
        ask(client, "queue.bind", {"queue": "q", "exchange": "y", "routing-key": "a.#"})
        ask(client, "exchange.bind", {"destination": "y", "source": "x", "routing-key": "#"})
        changes = [  # Each with the command that undoes it.
            (["add_vhost", "new"], ["delete_vhost", "new"]),
            (["add_user", "bob", "bobs-password"], ["delete_user", "bob"]),
            (["set_permissions", "ann", "a", "b", "c"], ["clear_permissions", "ann"]),
            (["set_topic_permissions", "ann", "x", "a", "b"], ["clear_topic_permissions", "ann"]),
            (["set_policy", "p", "^q$", '{"message-ttl": 100000}'], ["clear_policy", "p"]),
            (["set_operator_policy", "o", "^q$", '{"max-length": 5}'], ["clear_operator_policy", "o"]),
            (["set_vhost_limits", '{"max-queues": 9}'], ["clear_vhost_limits"]),
            (["set_user_limits", "ann", '{"max-connections": 3}'], ["clear_user_limits", "ann", "all"]),
            (["set_global_parameter", "colour", '"blue"'], ["clear_global_parameter", "colour"]),
            (["set_parameter", "federation-upstream", "up", '{"uri": "amqp://far"}'],
             ["clear_parameter", "federation-upstream", "up"])]
        for change, _ in changes:
            east.ctl(*change)
        sites.await_copy()
        changed = definitions(sites.east)
        self.assertEqual([section for section in before if before[section] == changed[section]], [])
        self.assertEqual(definitions(sites.west), changed)
        sites.west.node.ctl("authenticate_user", "bob", "bobs-password")

        for _, undo in changes:
            east.ctl(*undo)
        ask(client, "queue.delete", {"queue": "q"})
        for name in ("x", "y"):
            ask(client, "exchange.delete", {"exchange": name})
        await_that(lambda: definitions(sites.west) == before, lambda: f"{definitions(sites.west)} is {before}")

    def test_a_purge_and_a_queue_that_is_declared_again_are_copied(self):
        sites = self.enterContext(Sites())
        for queue in ("purged", "again"):
            declare(sites.east, queue, QUORUM)
            publish(sites.east, queue, numbers(5))
        sites.await_copy()
        sites.east.node.ctl("purge_queue", "purged")
        sites.east.node.ctl("delete_queue", "again")
        declare(sites.east, "again")
        publish(sites.east, "again", [b"new"])
        sites.await_copy()
        sites.failover()
        self.assertEqual([bodies_of(take(sites.west, queue)) for queue in ("purged", "again")], [[], [b"new"]])

    def test_the_kept_user_and_the_clusters_name_stay_local(self):
        sites = self.enterContext(Sites(paired=False))
        east, west = sites.east.node, sites.west.node
        for node, user in ((east, "keeper"), (west, "keeper"), (west, "other")):
            node.ctl("add_user", user, f"password-of-{node.name}")
            node.ctl("set_cluster_name", node.name)
        sites.pair("--keep-user", "keeper")
        self.assertCountEqual([row["user"] for row in west.rows("list_users")], [ADMIN[0], "keeper"])
        west.ctl("authenticate_user", "keeper", "password-of-west1")
        self.assertEqual(west.rows("cluster_status")["cluster_name"], "west1")

    def test_switchovers_do_not_bring_a_revoked_user_back(self):
        sites = self.enterContext(Sites(paired=False))
        east, west = sites.east.node, sites.west.node
        for node in (east, west):
            node.ctl("add_user", "keeper", "leaked")
            node.ctl("set_permissions", "keeper", ".*", ".*", ".*")
        sites.pair("--keep-user", "keeper")
        for revoke in (("change_password", "keeper", "new"), ("delete_user", "keeper")):
            east.ctl(*revoke)
            for _ in range(2):
                sites.await_copy()
                sites.switchover()
            self.assertNotEqual(east.attempt("authenticate_user", "keeper", "leaked").returncode, 0, revoke)

    def test_a_new_password_on_the_standby_does_not_bring_a_deleted_user_back(self):
        sites = self.enterContext(Sites(paired=False))
        east, west = sites.east.node, sites.west.node
        for node in (east, west):
            node.ctl("add_user", "keeper", "leaked")
        sites.pair("--keep-user", "keeper")
        east.ctl("delete_user", "keeper")
        sites.await_copy()
        west.ctl("change_password", "keeper", "new")
        sites.switchover()
        sites.await_copy()
        self.assertNotIn("keeper", [row["user"] for row in east.rows("list_users")])
        west.ctl("authenticate_user", "keeper", "new")

    def test_a_shared_user_loses_its_password_at_both_sites(self):
        sites = self.enterContext(Sites(paired=False))
        east, west = sites.east.node, sites.west.node
        west.ctl("add_user", "keeper", "old")
        sites.pair("--keep-user", "keeper")
        west.ctl("clear_password", "keeper")
        sites.switchover()
        west.ctl("change_password", "keeper", "leaked")
        sites.await_copy()
        east.ctl("authenticate_user", "keeper", "leaked")
        west.ctl("clear_password", "keeper")
        sites.await_copy()
        self.assertNotEqual(east.attempt("authenticate_user", "keeper", "leaked").returncode, 0)

    def test_a_site_copies_the_demotion_of_the_other_sites_kept_user(self):
        sites = self.enterContext(Sites(paired=False))
        east, west = sites.east.node, sites.west.node
        for node in (east, west):
            node.ctl("add_user", "zoe", f"password-of-{node.name}")
            node.ctl("set_user_tags", "zoe", "administrator")
        sites.pair("--keep-user", "zoe")
        sites.switchover()
        for tags in ((), ("monitoring",), ("administrator",)):  # The last ones are those of the switchover.
            west.ctl("set_user_tags", "zoe", *tags)
            sites.await_copy()
            self.assertIn({"user": "zoe", "tags": []}, east.rows("list_users"))
        east.ctl("authenticate_user", "zoe", "password-of-east1")

    def test_a_tag_that_a_user_gets_on_the_standby_stays_there(self):
        sites = self.enterContext(Sites(paired=False))
        east, west = sites.east.node, sites.west.node
        east.ctl("add_user", "zoe", "secret")
        users = east.folder / "users.json"
        east.ctl("export_definitions", users)
        west.ctl("import_definitions", users)  # The same hash.
        sites.pair("--keep-user", "zoe")
        sites.await_copy()
        west.ctl("set_user_tags", "zoe", "administrator")
        sites.switchover()
        sites.await_copy()
        self.assertIn({"user": "zoe", "tags": []}, east.rows("list_users"))

    def test_a_policy_excludes_the_messages_of_a_queue(self):
        sites = self.enterContext(Sites())
        for queue in ("never", "later"):
            set_policy(sites.east, queue, {"standby": False})
        for queue in ("never", "later", "no-more"):
            declare(sites.east, queue)
            publish(sites.east, queue, numbers(3))
        declare(sites.east, "temporary", durable=False)
        sites.await_copy()
        sites.east.node.ctl("clear_policy", "later")
        set_policy(sites.east, "no-more", {"standby": False})
        sites.await_copy()
        sites.failover()
        await_that(lambda: lengths(sites.west) == {"never": 0, "later": 3, "no-more": 0}, lambda: lengths(sites.west))
        publish(sites.west, "never", [b"new"])

    def test_an_excluded_queue_is_emptied_when_its_site_becomes_the_standby(self):
        sites = self.enterContext(Sites())
        set_policy(sites.east, "q", {"standby": False})
        declare(sites.east, "q")
        publish(sites.east, "q", numbers(3))
        for _ in range(2):
            sites.await_copy()
            for step in ("switchover", "promote"):
                self.assertIn("'q' in vhost '/'", sites.standby.node.ctl("standby", step, "--dry-run"))
            sites.switchover()
        self.assertEqual(take(sites.east, "q"), [])

    def test_an_operators_both_overrides_the_exclusion(self):
        sites = self.enterContext(Sites())
        sites.east.node.ctl("set_operator_policy", "q", "q", '{"standby-confirm": "both"}')
        set_policy(sites.east, "q", {"standby": False})
        declare(sites.east, "q")
        publish(sites.east, "q", numbers(3))
        sites.east.kill()
        sites.failover()
        self.assertEqual(bodies_of(take(sites.west, "q")), numbers(3))

    def test_a_standby_serves_operators_but_no_clients(self):
        sites = self.enterContext(Sites(metrics=True, management=True, streams=True))
        west = sites.west.node
        declare(sites.east, "q", QUORUM)
        publish(sites.east, "q", [b"first-body", b"second-body"])
        sites.await_copy()
        self.assertEqual([accepts_connections(port) for port in (west.port, west.stream_port)], [False, False])
        self.assertEqual([http_client.request(node.metrics_port, f"/health/{check}").status
                          for node in sites.nodes for check in ("ready", "operable")], [200, 200, 503, 200])
        await_that(lambda: lengths(sites.west) == {"q": 2}, lambda: lengths(sites.west))
        self.assertIn("second-body", west.ctl("peek", "q", "2"))
        self.assertEqual(west.api("GET", "/standby")[1]["role"], "standby")
        for command in (["add_vhost", "v"], ["purge_queue", "q"], ["delete_queue", "q"], ["redrive", "q"]):
            with self.subTest(command):
                refused = west.attempt(*command)
                self.assertNotEqual(refused.returncode, 0)
                self.assertIn("standby", refused.stderr)
                self.assertNotIn("does not answer", refused.stderr)
        status, answer = west.api("POST", "/exchanges/%2F/amq.default/publish", {
            "properties": {}, "routing_key": "q", "payload": "x", "payload_encoding": "string"})
        self.assertGreaterEqual(status, 400)
        self.assertIn("the cluster is a standby", answer["reason"])
        self.assertEqual(lengths(sites.west), {"q": 2})

    def test_links_run_only_at_the_active_site(self):
        sites = self.enterContext(Sites())

        def running(site):
            rows = site.node.rows("shovel_status", "name", "state")
            return [row["name"] for row in rows if row["state"] == "running"]

        for queue in ("in", "out"):
            declare(sites.east, queue, QUORUM)
        sites.east.node.ctl("set_parameter", "shovel", "s", '{"src-uri": "amqp://", "src-queue": "in", '
                            '"dest-uri": "amqp://", "dest-queue": "out", "reconnect-delay": 1}')
        for count, promote in ((10, sites.switchover), (20, sites.failover), (30, None)):
            publish(sites.active, "in", numbers(count - 10, count))
            await_that(lambda: lengths(sites.active) == {"in": 0, "out": count}, lambda: lengths(sites.active))
            if promote:
                sites.await_copy()
                self.assertEqual((running(sites.active), running(sites.standby)), (["s"], []))
                promote()
        self.assertEqual(bodies_of(take(sites.active, "out")), numbers(30))

    def test_an_exchange_link_continues_with_its_upstream_queue_after_each_promotion(self):
        sites, far = self.enterContext(Sites()), self.enterContext(Node("far"))
        declare(sites.east, "news", QUORUM)
        with contextlib.closing(sites.east.node.client()) as client:
            ask(client, "queue.bind", {"queue": "news", "exchange": "amq.fanout"})
        sites.east.node.ctl("set_parameter", "federation-upstream", "far", json.dumps({"uri": far.uri}))
        sites.east.node.ctl("set_policy", "far", "^amq.fanout$", '{"federation-upstream": "far"}')
        await_that(lambda: sites.east.node.rows("federation_status", "status") == [{"status": "running"}], "the link runs")
        for count, promote in enumerate((sites.switchover, sites.switchover, sites.failover), 1):
            sites.active.node.ctl("pause_upstream", "far")
            await_that(lambda: not far.rows("list_consumers"), "the link has stopped")
            with contextlib.closing(far.client()) as client:
                client.publish("amq.fanout", "", b"one")
            await_that(lambda: far.rows("list_queues", "messages") == [{"messages": 1}], "the message waits upstream")
            sites.await_copy()
            promote()
            sites.active.node.ctl("resume_upstream", "far")
            await_that(lambda count=count: lengths(sites.active) == {"news": count}, lambda: far.rows("list_queues"))
            self.assertEqual(len(far.rows("list_queues")), 1)

    def test_an_exchange_link_reports_a_rename_that_a_failover_has_undone(self):
        sites, far = self.enterContext(Sites()), self.enterContext(Node("far"))
        east, west = sites.east.node, sites.west.node
        declare(sites.east, "news", QUORUM)
        with contextlib.closing(east.client()) as client:
            ask(client, "queue.bind", {"queue": "news", "exchange": "amq.fanout"})
        east.ctl("set_parameter", "federation-upstream", "far", json.dumps({"uri": far.uri}))
        east.ctl("set_policy", "far", "^amq.fanout$", '{"federation-upstream": "far"}')

        def await_link(node, status):
            await_that(lambda: node.rows("federation_status", "status") == [{"status": status}],
                       lambda: node.rows("federation_status"))

        await_link(east, "running")
        sites.await_copy()
        west.stop()
        east.ctl("set_cluster_name", "renamed")
        await_that(lambda: far.rows("list_queues", "name") == [{"name": "federation: amq.fanout -> renamed"}],
                   "the old queue is deleted")
        sites.east.kill()
        with contextlib.closing(far.client()) as client:
            client.publish("amq.fanout", "", b"waits")
        west.start()
        sites.failover()
        await_link(west, "error")
        west.ctl("set_global_parameter", "internal_federation_name", '"renamed"')
        await_that(lambda: lengths(sites.west) == {"news": 1}, lambda: far.rows("list_queues"))
        await_link(west, "running")


class AfterFailoverTest(unittest.TestCase):
    """Each test has its own queue in one pair of sites."""

    EXPIRES, DELAY = 4, 7  # Seconds.

    @classmethod
    def setUpClass(cls):
        sites = cls.enterClassContext(Sites())
        east, cls.west = sites.east, sites.west
        declare(east, "priorities", {"x-max-priority": 5})
        for priority in (1, 5, 3):
            publish(east, "priorities", [b"%d-a" % priority, b"%d-b" % priority], priority=priority)
        declare(east, "deduplicated", QUORUM | {"x-message-deduplication": True})
        declare(east, "sequences", QUORUM)
        cls.publish_with_ids(east, 1)
        take(east, "deduplicated")
        take(east, "sequences")
        declare(east, "counted", QUORUM | {"x-delivery-limit": 2})
        publish(east, "counted", [b"m"])
        client, (frame,) = consume(east, "counted", 1)
        for _ in range(2):  # The message stays with the consumer, at its limit.
            client.say("basic.reject", {"delivery-tag": frame.fields["delivery-tag"], "requeue": True})
            frame = client.next()
        cls.headers = frame.properties["headers"]
        declare(east, "auto-delete", **{"auto-delete": True})
        publish(east, "auto-delete", [b"m"])
        consume(east, "auto-delete", 1)
        declare(east, "expires", {"x-expires": 1000 * cls.EXPIRES})
        consume(east, "expires", 0)
        cls.begin_timers(east)
        sites.await_copy()
        east.kill()
        await_that(lambda: cls.west.status()["lag_seconds"] > cls.EXPIRES, "the queue has been unused for its time")
        begin = time.monotonic()
        sites.failover()
        cls.queues = lengths(cls.west)
        cls.listed_after = time.monotonic() - begin

    @staticmethod
    def publish_with_ids(site, number):
        publish(site, "deduplicated", [b"%d" % number], headers=table({"x-deduplication-header": str(number)}))
        publish(site, "sequences", [b"%d" % number],
                headers=table({"x-warren-producer-id": "p", "x-warren-producer-sequence": number}))

    @classmethod
    def begin_timers(cls, east):
        for queue in ("delayed", "expired"):
            declare(east, queue, QUORUM)
        declare(east, "ttl", QUORUM | {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "expired"})
        client = east.node.client()
        ask(client, "exchange.declare", {"exchange": "later", "type": "x-delayed-message", "durable": True,
                                         "arguments": table({"x-delayed-type": "fanout"})})
        ask(client, "queue.bind", {"queue": "delayed", "exchange": "later"})
        ask(client, "confirm.select", {})
        cls.due = time.monotonic() + cls.DELAY
        for body, delay in ((b"tomorrow", 86_400), (b"soon", cls.DELAY)):
            client.publish("later", "key", body, headers=table({"x-delay": 1000 * delay}), **{"delivery-mode": 2})
            assert client.next().name == "basic.ack"
        publish(east, "ttl", [b"short"], expiration=str(1000 * cls.DELAY))
        publish(east, "ttl", [b"long"], expiration="86400000")

    def test_priorities_keep_their_order(self):
        self.assertEqual(b" ".join(bodies_of(take(self.west, "priorities"))), b"5-a 5-b 3-a 3-b 1-a 1-b")

    def test_consumed_messages_are_still_deduplicated(self):
        for number in (1, 2):
            self.publish_with_ids(self.west, number)
        self.assertEqual([bodies_of(take(self.west, queue)) for queue in ("deduplicated", "sequences")], [[b"2"]] * 2)

    def test_the_promotion_is_no_failed_delivery(self):
        (frame,) = take(self.west, "counted")
        self.assertEqual(frame.properties["headers"]["x-delivery-count"], self.headers["x-delivery-count"])

    def test_queues_outlast_the_consumers_of_the_other_site(self):
        self.assertEqual(bodies_of(take(self.west, "auto-delete")), [b"m"])
        if "expires" not in self.queues and self.listed_after >= self.EXPIRES:
            self.skipTest(f"the promotion took {self.listed_after:.1f} s, so the queue has expired rightly")
        self.assertIn("expires", self.queues)

    def test_an_unused_queue_expires_after_the_promotion(self):
        await_that(lambda: "expires" not in lengths(self.west), "the queue expires")

    def test_a_delay_continues(self):
        _, (frame,) = consume(self.west, "delayed", 1)
        self.assertGreater(time.monotonic(), self.due - 0.1)
        self.assertEqual((frame.body, frame.fields["exchange"], frame.fields["routing-key"]), (b"soon", "later", "key"))
        self.assertIn({"name": "delayed", "messages_delayed": 1},
                      self.west.node.rows("list_queues", "name", "messages_delayed"))

    def test_a_time_to_live_continues(self):
        self.assertEqual(bodies_of(consume(self.west, "expired", 1)[1]), [b"short"])
        self.assertEqual(bodies_of(take(self.west, "ttl")), [b"long"])


class StreamTest(unittest.TestCase):
    @staticmethod
    def append(site, ids):
        app = StreamApp(site.node)
        app.declare_publisher(0, "s", "writer")
        for number in ids:
            app.append(0, number, entry(b"%d" % number))
        app.close()

    @staticmethod
    def read(site, count, start=FIRST):
        """Returns the offset, the time and the contents of each chunk."""
        app, chunks = StreamApp(site.node), []
        assert app.subscribe(0, "s", start) == 1
        for _ in range(count):
            written, offset = struct.unpack_from(">Q8xQ", (chunk := app.next("deliver").rest[1:]), 8)
            chunks.append((offset, written, chunk[48:]))
        app.close()
        return chunks

    def test_a_stream_keeps_its_offsets_and_times_through_two_promotions(self):
        sites = self.enterContext(Sites(streams=True, paired=False))
        declare(sites.east, "s", STREAM)
        self.append(sites.east, range(1, 6))
        sites.pair()
        self.append(sites.east, range(6, 11))
        StreamApp(sites.east.node).store_offset("s", "reader", 7)
        written = self.read(sites.east, 10)
        for promote in (sites.switchover, sites.failover):
            sites.await_copy()
            promote()
            count = len(written)
            await_that(lambda: accepts_connections(sites.active.node.stream_port), "the stream port is open")
            self.assertEqual(self.read(sites.active, count), written)
            self.assertEqual(self.read(sites.active, 1, u16(4) + u64(8)), written[8:9])
            code, answer = StreamApp(sites.active.node).ask("query_offset", "reader", "s")
            self.assertEqual((code, answer.number("Q")), (1, 7))
            self.append(sites.active, range(count, count + 3))  # The first one is a duplicate.
            written = self.read(sites.active, count + 2)
            self.assertEqual([(offset, data) for offset, _, data in written],
                             [(number, entry(b"%d" % (number + 1))) for number in range(count + 2)])
