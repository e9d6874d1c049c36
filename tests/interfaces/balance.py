"""Tests that each message is accounted for, in the same way in all interfaces."""

import json
import tempfile
import unittest

from tests.harness.sites import Sites
from tests.harness.stream_client import StreamClient, blob, u8
from tests.harness.waiting import TIMEOUT, await_that
from tests.harness.warren import Cluster, Node
from tests.standby.clients import QUORUM, STREAM, ask, table


def declare(node, queue, arguments, **fields):
    client = node.client()
    ask(client, "queue.declare", {"queue": queue, "durable": True, "arguments": table(arguments), **fields})
    return client


def publish(node, queue, count, **properties):
    client = node.client()
    client.publish_confirmed(queue, [b"secret body"] * count, **properties)
    client.close()


def reject(node, queue, requeue=False):
    client = node.client()
    tag = ask(client, "basic.get", {"queue": queue}).fields["delivery-tag"]
    client.say("basic.reject", {"delivery-tag": tag, "requeue": requeue})
    client.close()


def not_zero(entries):
    return {name: count for name, count in entries.items() if count}


class BalanceCase(unittest.TestCase):
    def await_queue(self, node, queue, **wanted):
        def get():
            status, balance = node.api("GET", f"/balance/%2F/{queue}")
            if status != 200 or balance["state"] != "counted":
                return None
            self.assertEqual(balance["in"], balance["out"] + balance["present"])
            return all(not_zero(balance[part]) == entries for part, entries in wanted.items()) and balance

        return await_that(get, f"the balance of {queue} has {wanted}")

    def await_totals(self, node, **wanted):
        def get():
            balance = node.api("GET", "/balance/%2F")[1]
            return not balance["missing_nodes"] and not_zero(balance["totals"]) == wanted and balance

        return await_that(get, f"the totals are {wanted}")

    def await_lost(self, node, text):
        return await_that(lambda: [each for each in node.api("GET", "/balance/%2F")[1].get("lost", ())
                                   if text in each["detail"]], f"a loss with '{text}' is listed")


class OneNodeTest(BalanceCase):
    def setUp(self):
        self.node = self.enterContext(Node(management=True, metrics=True, streams=True))

    def test_each_way_out_is_counted(self):
        client = declare(self.node, "q", QUORUM | {"x-max-length": 6, "x-delivery-limit": 0})
        publish(self.node, "q", 8)
        client.say("basic.ack", {"delivery-tag": ask(client, "basic.get", {"queue": "q"}).fields["delivery-tag"]})
        ask(client, "basic.get", {"queue": "q", "no-ack": True})
        reject(self.node, "q")
        reject(self.node, "q", requeue=True)
        ask(client, "queue.purge", {"queue": "q"})
        publish(self.node, "q", 1, expiration="0")
        publish(self.node, "q", 3)
        wanted = {"arrivals": {"published": 12}, "states": {"ready": 3}, "fates": {"no_dead_letter_exchange": 5},
                  "departures": {"maxlen": 2, "acknowledged": 1, "sent_without_ack": 1, "rejected": 1,
                                 "delivery_limit": 1, "purged": 2, "expired": 1}}
        self.await_queue(self.node, "q", **wanted)
        self.assertRegex(self.node.ctl("balance", "q"), r"In +12\n.*\nOut +9\n(.*\n)*Present +3\n")
        self.assertIn("q\t12\t9\t3\t5\tcounted", self.node.ctl("balance"))
        shown = json.loads(self.node.ctl("balance", "q", "--formatter", "json"))
        self.assertEqual(shown["queues"][0]["discarded"], 5)
        self.node.stop()
        self.node.start()
        self.await_queue(self.node, "q", **wanted)
        self.await_totals(self.node, maxlen=2, rejected=1, delivery_limit=1, purged=2, expired=1)

    def test_the_fate_of_each_dead_letter_is_counted(self):
        declare(self.node, "kept", {})
        declare(self.node, "full", {"x-max-length": 0, "x-overflow": "reject-publish"})
        for fate, exchange, key in (("dead_lettered", "", "kept"), ("missing_exchange", "none", ""),
                                    ("no_binding", "amq.direct", ""), ("cycle", "", "cycle"),
                                    ("target_refused", "", "full")):
            declare(self.node, fate, {"x-message-ttl": 0, "x-dead-letter-exchange": exchange,
                                      "x-dead-letter-routing-key": key})
            publish(self.node, fate, 3)
            self.await_queue(self.node, fate, departures={"expired": 3}, fates={fate: 3})
        self.await_queue(self.node, "kept", arrivals={"dead_letter": 3})
        self.await_queue(self.node, "full", departures={"refused": 3})

    def test_a_kept_dead_letter_is_present_until_its_target_has_it(self):
        declare(self.node, "q", QUORUM | {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "late",
                                          "x-dead-letter-strategy": "at-least-once", "x-overflow": "reject-publish"})
        publish(self.node, "q", 1)
        reject(self.node, "q")
        self.await_queue(self.node, "q", states={"dead_letters": 1}, departures={})
        declare(self.node, "late", {})
        self.await_queue(self.node, "q", departures={"rejected": 1}, fates={"dead_lettered": 1})

    def test_lost_messages_are_found_by_their_ids(self):
        declare(self.node, "sms", {"x-message-ttl": 50})
        publish(self.node, "sms", 1, **{"message-id": "a17"})
        publish(self.node, "nowhere", 1, **{"message-id": "b18"})
        await_that(lambda: "expired in 'sms'" in self.node.ctl("find_message", "--id", "a17"), "the message is found")
        [loss] = self.node.api("GET", "/vhosts/%2F/find-message?id=b18")[1]["losses"]
        self.assertEqual((loss["reason"], loss["routing_key"], loss["user"]), ("unroutable", "nowhere", self.node.login[0]))
        balance = self.await_totals(self.node, expired=1, unroutable=1)
        self.assertFalse(balance["is_sample"])
        self.assertNotIn("secret", str(balance))

    def test_a_flood_is_counted_whole_and_named_in_part(self):
        declare(self.node, "q", {"x-max-length": 1})
        publish(self.node, "q", 20_000)
        self.assertTrue(self.await_totals(self.node, maxlen=19_999)["is_sample"])

    def test_names_need_the_permission_to_read(self):
        for queue in ("own", "other"):
            declare(self.node, queue, {"x-message-ttl": 0})
            publish(self.node, queue, 1, **{"message-id": "m"})
        publish(self.node, "nowhere", 1, **{"message-id": "m"})
        await_that(lambda: len(self.node.api("GET", "/balance/%2F")[1]["recent"]) == 3, "all have names")
        for user, tags in (("reader", "management"), ("monitor", "monitoring"), ("stranger", "management")):
            self.node.api("PUT", f"/users/{user}", {"password": "password", "tags": tags})
        self.node.ctl("set_permissions", "reader", "", "", "^own$")
        for path, key in (("/balance/%2F", "recent"), ("/vhosts/%2F/find-message?id=m", "losses")):
            self.assertEqual([each["queue"] for each in self.node.api("GET", path, login=("reader", "password"))[1][key]], ["own"])
            self.assertIn(self.node.api("GET", path, login=("stranger", "password"))[0], (401, 404))
        self.assertEqual(self.node.api("GET", "/balance/%2F", login=("monitor", "password"))[1]["recent"], [])

    def test_the_messages_of_deleted_queues_are_counted(self):
        client = declare(self.node, "deleted", {})
        owner = declare(self.node, "exclusive", {}, exclusive=True)
        waiting = declare(self.node, "expiring", {})
        for queue, count in (("deleted", 2), ("exclusive", 3), ("expiring", 4)):
            publish(self.node, queue, count)
        ask(client, "basic.get", {"queue": "deleted"})
        ask(waiting, "queue.delete", {"queue": "deleted"})
        owner.close()
        self.node.ctl("set_policy", "p", "^expiring$", '{"expires": 100}')
        balance = self.await_totals(self.node, queue_deleted=5, queue_expired=4)
        self.assertEqual([each["user"] for each in balance["recent"] if each["queue"] == "deleted"], [self.node.login[0]])

    def test_the_messages_of_a_deleted_stream_are_counted(self):
        client = declare(self.node, "s", STREAM)
        publish(self.node, "s", 7)
        ask(client, "queue.delete", {"queue": "s"})
        self.await_totals(self.node, queue_deleted=7)

    def test_temporary_queues_that_end_with_their_node_share_an_entry(self):
        for queue in ("a", "b"):
            declare(self.node, queue, {}, durable=False)
            publish(self.node, queue, 2)
        self.node.restart()
        self.assertEqual([each["messages"] for each in self.await_lost(self.node, "temporary")], ["unknown"])

    def test_messages_that_follow_an_error_are_refused(self):
        client = declare(self.node, "q", {})
        for exchange in ("missing", "", ""):
            client.publish(exchange, "q", b"")
        self.await_totals(self.node, refused=3)
        self.node.client().publish("", "q", bytes(17 << 20))
        self.await_totals(self.node, refused=4)

    def test_a_reply_without_a_requester_is_unroutable(self):
        publish(self.node, "amq.rabbitmq.reply-to.gone", 1)
        self.await_totals(self.node, unroutable=1)

    def test_an_id_may_be_among_purged_messages(self):
        client = declare(self.node, "q", {})
        publish(self.node, "q", 1, **{"message-id": "m"})
        self.assertFalse(self.node.api("GET", "/vhosts/%2F/find-message?id=other")[1]["are_losses_a_sample"])
        ask(client, "queue.purge", {"queue": "q"})
        self.assertIn("not known by name", self.node.attempt("find_message", "--id", "m").stderr)

    def test_a_stream_counts_what_retention_removes_and_a_consumer_misses(self):
        declare(self.node, "s", STREAM | {"x-max-length-bytes": 1000, "x-stream-max-segment-size-bytes": 500})
        for _ in range(20):
            self.node.client().publish_confirmed("s", [bytes(600)])
        removed = await_that(lambda: self.await_queue(self.node, "s")["departures"]["retention"] > 10
                             and self.await_queue(self.node, "s")["out"], "retention removes messages")
        reader = self.node.client()
        ask(reader, "basic.qos", {"prefetch-count": 1})
        ask(reader, "basic.consume", {"queue": "s", "arguments": table({"x-stream-offset": 2})})
        self.assertIsNotNone(reader.next(TIMEOUT))
        balance = self.await_queue(self.node, "s", arrivals={"published": 20})
        self.assertIn(balance["missed_by_consumers"], range(removed - 2, balance["out"] - 1))

    def test_a_stream_counts_the_messages_of_a_publisher_that_counts_from_the_start_again(self):
        declare(self.node, "s", STREAM)
        client = StreamClient(self.node.stream_port)
        self.addCleanup(client.close)
        client.handshake(self.node.login)
        self.assertEqual(client.code("declare_publisher", u8(0), "till", "s"), 1)
        for ids in (range(5), range(7)):
            client.publish(0, {number: blob(b"\0\x53\x75\xa0\0") for number in ids})
            client.confirms(len(ids))
        self.await_queue(self.node, "s", arrivals={"published": 7})
        loss, = self.await_totals(self.node, refused_by_queue=5)["recent"]
        self.assertEqual((loss["queue"], loss["messages"]), ("s", 5))
        self.assertIn("publishing id", loss["detail"])

    def test_a_marked_finding_is_no_warning_and_is_exported(self):
        declare(self.node, "q", {"x-dead-letter-exchange": "none"})
        self.assertEqual(self.node.attempt("doctor").returncode, 1)
        self.node.ctl("mark_intended", "ineffective_setting", "q", "the exchange comes later")
        self.assertIn("the exchange comes later", self.node.ctl("doctor"))
        self.assertIn("intended-finding", str(self.node.api("GET", "/definitions")[1]["parameters"]))
        self.assertNotEqual(self.node.attempt("mark_intended", "lost_redundancy", "q", "why not").returncode, 0)
        self.node.ctl("unmark_intended", "ineffective_setting", "q")
        self.assertEqual(self.node.attempt("doctor").returncode, 1)


class OlderProceduresTest(BalanceCase):
    WANTED = {"arrivals": {"published": 5}, "departures": {"maxlen": 3}, "states": {"ready": 2}}

    def fill(self, node):
        declare(node, "q", QUORUM | {"x-max-length": 2}).close()
        publish(node, "q", 5)
        self.await_queue(node, "q", **self.WANTED)

    def test_a_new_leader_and_a_recovered_majority_keep_the_counts(self):
        nodes = self.enterContext(Cluster(management=True))
        a, b, c = nodes.values()
        self.fill(b)
        declare(c, "single", {"x-queue-type": "classic"}).close()
        nodes.await_votes()
        self.await_queue(a, "single")
        b.kill()
        self.await_queue(a, "q", **self.WANTED)
        self.assertEqual(len(a.api("GET", "/balance/%2F")[1]["missing_nodes"]), 1)
        c.kill()
        await_that(lambda: a.attempt("recover_majority", "b,c").returncode == 0, "b and c are down", every=0.2)
        a.ctl("recover_majority", "b,c", "--for-good")
        self.await_queue(a, "q", **self.WANTED)
        for _ in range(2):
            self.assertEqual([each["messages"] for each in self.await_lost(a, "recover_majority")], ["unknown"])
            self.assertEqual([each["queue"] for each in self.await_lost(a, "its node")], ["single"])
            a.stop()
            a.start()

    def test_an_empty_disk_is_an_entry(self):
        nodes = self.enterContext(Cluster(management=True))
        a, _, c = nodes.values()
        declare(c, "single", {"x-queue-type": "classic"}).close()
        nodes.await_votes()
        self.assertFalse(a.api("GET", "/balance/%2F")[1]["lacks_former_nodes"])
        c.kill()
        c.wipe()
        c.start()
        self.assertEqual([each["queue"] for each in self.await_lost(a, "its node")], ["single"])
        self.assertTrue(a.api("GET", "/balance/%2F")[1]["lacks_former_nodes"])
        self.assertIn("Removed nodes or another cluster may have counted more", a.attempt("balance").stdout)

    def test_a_restore_keeps_the_counts(self):
        old, new = (self.enterContext(Node(name, management=True)) for name in ("old", "new"))
        backup = self.enterContext(tempfile.TemporaryDirectory()) + "/backup"
        self.fill(old)
        old.ctl("backup", backup)
        new.ctl("restore", backup)
        self.await_queue(new, "q", **self.WANTED)
        self.assertEqual(new.api("GET", "/balance/%2F")[1]["lost"], [])
        self.assertTrue(new.api("GET", "/balance/%2F")[1]["lacks_former_nodes"])

    def test_a_failover_keeps_the_counts_and_is_an_entry(self):
        sites = self.enterContext(Sites(management=True))
        self.fill(sites.east.node)
        sites.await_copy()
        sites.east.kill()
        sites.failover()
        self.await_queue(sites.west.node, "q", **self.WANTED)
        self.assertEqual([each["detail"][:8] for each in self.await_lost(sites.west.node, "")], ["failover"])
        sites.east.start()
        sites.east.await_status(role="replaced")
        saved = sites.east.node.folder / "saved"
        await_that(lambda: sites.east.node.attempt("standby", "rejoin", saved).returncode == 0, "the site rejoins")
        sites.await_copy()
        self.assertEqual(len(self.await_lost(sites.east.node, "failover")), 1)
        self.assertEqual(sites.east.node.api("GET", "/balance/%2F")[1]["totals"]["queue_deleted"], 0)

    def test_a_switchover_loses_nothing(self):
        sites = self.enterContext(Sites(management=True))
        self.fill(sites.east.node)
        sites.await_copy()
        self.assertFalse(sites.east.node.api("GET", "/balance/%2F")[1]["lacks_former_nodes"])
        sites.switchover()
        self.assertTrue(sites.west.node.api("GET", "/balance/%2F")[1]["lacks_former_nodes"])
        self.assertEqual(self.await_queue(sites.west.node, "q", **self.WANTED)["lost"], [])
        self.assertTrue(sites.west.node.api("GET", "/vhosts/%2F/find-message?id=m")[1]["are_losses_a_sample"])

    def test_counting_begins_when_all_nodes_are_upgraded(self):
        node = self.enterContext(Node(settings={"warren.cluster.protocol_max": 10}, management=True))
        declare(node, "q", {}).close()
        publish(node, "q", 4)
        self.assertEqual(node.api("GET", "/balance/%2F/q")[1]["state"], "not_upgraded")
        node.stop()
        del node.settings["warren.cluster.protocol_max"]
        node.start()
        self.await_queue(node, "q", arrivals={"initial": 4})
        publish(node, "q", 1)
        self.await_queue(node, "q", arrivals={"initial": 4, "published": 1})
