"""Tests that the clients of one virtual host's streams do not harm another one."""

import json
import struct
import tempfile
import unittest

from tests.harness.amqp.wire import Value
from tests.harness.stream_app import StreamApp, entry
from tests.harness.stream_client import KEYS, NEXT, blob, encode, u8, u16, u64
from tests.harness.waiting import TIMEOUT, await_that
from tests.harness.warren import Cluster, Node

STREAM = {"x-queue-type": Value("S", "stream")}
ID = struct.pack(">I", 7)
AT_OFFSET_0 = u16(4) + u64(0)


def frame(name, *fields):
    return blob(u16(KEYS[name]) + u16(1) + encode(*fields))


def declare(client, name):
    client.ask("queue.declare", {"queue": name, "durable": True, "arguments": STREAM})


class StreamNeighboursTest(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Node(settings={"shards": 1}, management=True, streams=True))
        self.node.ctl("add_vhost", "quiet")
        self.node.ctl("set_permissions", "-p", "quiet", self.node.login[0], ".*", ".*", ".*")
        self.client, self.quiet = self.node.client(), self.node.client(vhost="quiet")
        declare(self.client, "s")

    def connect(self):
        app = StreamApp(self.node)
        self.addCleanup(app.close)
        return app

    def used_memory(self):
        return self.node.api("GET", "/vhost-quotas/%2F")[1][0]["quotas"]["max-memory-bytes"]["used"] or 0

    def test_a_new_quota_counts_the_memory_of_an_idle_stream(self):
        app = self.connect()
        for number in range(1000):
            app.send("store_offset", f"{number:0255}", "s", u64(1))
        app.store_offset("s", "known", 1)
        app.declare_publisher(0, "s")
        app.append(0, 1, entry(b"last"))
        await_that(lambda: self.node.api("GET", "/vhost-quotas/%2F")[1][0]["quotas"]["max-stored-bytes"]["used"],
                   "the stream is measured without a quota")
        self.node.ctl("set_vhost_limits", '{"max-memory-bytes": 2000000}')
        await_that(lambda: self.used_memory() > 150_000, "the names are measured")

    def test_new_names_need_room_but_known_offsets_are_still_stored(self):
        app, named = self.connect(), self.connect()
        named.declare_publisher(0, "s", "new")
        for number in range(8000):
            app.send("store_offset", f"{number:0255}", "s", u64(1))
        app.store_offset("s", "known", 1)
        self.node.ctl("set_vhost_limits", '{"max-memory-bytes": 2000000}')
        await_that(lambda: self.used_memory() > 1_100_000, "the names are measured")

        app.store_offset("s", "known", 2)
        self.assertEqual(app.ask("query_offset", "known", "s")[1].number("Q"), 2)
        app.send("store_offset", "new", "s", u64(1))
        self.node.await_log("cannot store the new offset 'new': quota max-memory-bytes")
        self.assertEqual(self.connect().code("query_offset", "new", "s"), 19)

        self.client.ask("basic.qos", {"prefetch-count": 1})
        refusal = self.client.ask("basic.consume", {"queue": "s", "arguments": {"x-warren-link": Value("S", "new")}})
        self.assertIn("max-memory-bytes", refusal.fields["reply-text"])

        named.publish(0, {1: entry(b"waits")})
        unnamed = self.connect()
        unnamed.declare_publisher(0, "s")
        unnamed.append(0, 1, entry(b"passes"))
        self.assertEqual(unnamed.ask("query_sequence", "new", "s")[1].number("Q"), 0)
        self.node.ctl("clear_vhost_limits")
        self.assertEqual(named.confirms(1), [1])

    def test_publishers_count_as_memory(self):
        self.node.ctl("set_vhost_limits", '{"max-memory-bytes": 200000}')
        app = self.connect()
        self.assertEqual({app.code("declare_publisher", u8(number), "", "s") for number in range(256)}, {1, 17})

    def test_the_search_for_a_partition_takes_turns(self):
        self.node.ctl("import_definitions", stdin=json.dumps({"bindings": [
            {"vhost": "/", "source": "amq.direct", "destination": "s", "destination_type": "queue", "routing_key": str(key)}
            for key in range(3000)]}))
        app, other = self.connect(), self.connect()
        group = {"single-active-consumer": "true", "name": "g", "super-stream": "amq.direct"}
        pair = frame("subscribe", ID, u8(0), "s", NEXT, u16(1), group) + frame("unsubscribe", ID, u8(0))
        self.node.group.freeze()  # So all requests arrive in one turn.
        app.socket.sendall(pair * 100 + frame("store_offset", "done", "s", u64(1)))
        self.node.group.thaw()
        app.next("unsubscribe", is_response=True)
        self.assertEqual(other.code("query_offset", "done", "s"), 19)
        await_that(lambda: other.code("query_offset", "done", "s") == 1, "all requests are executed")

    def test_a_read_of_another_vhost_overtakes_searches_in_large_chunks(self):
        self.client.publish_confirmed("s", [bytes(10_000_000)])
        declare(self.quiet, "s")
        self.quiet.publish_confirmed("s", [b"order"])
        self.quiet.ask("basic.qos", {"prefetch-count": 1})
        app = self.connect()
        app.socket.sendall(frame("resolve", ID, "s", AT_OFFSET_0, {}) * 250)
        app.next("resolve", is_response=True)
        self.quiet.ask("basic.consume", {"queue": "s", "arguments": {"x-stream-offset": Value("S", "first")}})
        self.assertEqual(self.quiet.next(TIMEOUT).body, b"order")

        app.ask("versions", [])
        self.assertLess(len(app.unread), 125)
        for _ in range(249):
            app.next("resolve", is_response=True)


class OlderProceduresTest(unittest.TestCase):
    """A stream with 8,000 stored offsets, in a virtual host whose memory quota leaves no room for a further name."""

    def fill(self, node):
        client = node.client()
        declare(client, "s")
        client.publish_confirmed("s", [bytes(100_000)] * 100)
        app = self.connect(node)
        for number in range(8000):
            app.send("store_offset", f"{number:0255}", "s", u64(1))
        app.store_offset("s", "known", 1)
        node.ctl("set_vhost_limits", '{"max-memory-bytes": 2000000}')

    def connect(self, node):
        app = StreamApp(node)
        self.addCleanup(app.close)
        return app

    def check(self, node):
        def used_memory():
            return node.api("GET", "/vhost-quotas/%2F")[1][0]["quotas"]["max-memory-bytes"]["used"] or 0

        await_that(lambda: used_memory() > 1_100_000, "the names are measured")
        app = self.connect(node)
        self.assertEqual(app.ask("query_offset", f"{7999:0255}", "s")[1].number("Q"), 1)
        app.store_offset("s", "known", 2)
        self.assertEqual(app.ask("query_offset", "known", "s")[1].number("Q"), 2)
        app.send("store_offset", "new", "s", u64(1))
        node.await_log("cannot store the new offset 'new': quota max-memory-bytes")
        client = node.client()
        client.ask("basic.qos", {"prefetch-count": 100})
        client.ask("basic.consume", {"queue": "s", "arguments": {"x-stream-offset": Value("S", "first")}})
        for _ in range(100):  # Five times the quota.
            self.assertEqual(len(client.next(TIMEOUT).body), 100_000)

    def test_quotas_hold_after_the_recovery_of_a_majority(self):
        a, b, c = self.enterContext(Cluster(management=True, streams=True)).values()
        self.fill(b)
        await_that(lambda: self.connect(a).code("query_offset", "known", "s") == 1, "a knows the offsets")
        await_that(lambda: len({row["offset"] for row in a.rows("stream_status", "s")}) == 1, "all replicas are current")
        await_that(lambda: a.rows("list_vhost_limits"), "a knows the quota")
        b.kill()
        c.kill()
        await_that(lambda: a.attempt("recover_majority", "b,c").returncode == 0, "b and c are down", every=0.2)
        a.ctl("recover_majority", "b,c", "--for-good")
        await_that(lambda: a.attempt("check_running").returncode == 0, "a serves clients", every=0.2)
        self.check(a)

    def test_the_restore_of_one_queue_brings_the_limits_of_its_vhost_or_names_them(self):
        old, new = self.enterContext(Node("old")), self.enterContext(Node("new"))
        older = self.enterContext(Node("older", {"warren.cluster.protocol_max": 9}, peers=True))
        backup = self.enterContext(tempfile.TemporaryDirectory()) + "/backup"
        old.ctl("add_vhost", "tenant")
        old.ctl("set_permissions", "-p", "tenant", old.login[0], ".*", ".*", ".*")
        declare(old.client(vhost="tenant"), "s")
        old.ctl("set_vhost_limits", "-p", "tenant", '{"max-stored-bytes": 7000000}')
        old.ctl("backup", backup)
        new.ctl("restore", backup, "--vhost", "tenant", "--queue", "s")
        self.assertIn("7000000", str(new.rows("list_vhost_limits", "-p", "tenant")))
        self.assertIn("has not got the quotas", older.attempt("restore", backup).stderr)

    def test_a_restore_ignores_the_quota_which_then_holds(self):
        old, new = (self.enterContext(Node(name, management=True, streams=True)) for name in ("old", "new"))
        backup = self.enterContext(tempfile.TemporaryDirectory()) + "/backup"
        self.fill(old)
        old.ctl("backup", backup)
        new.client().ask("queue.declare", {"queue": "early", "durable": True})
        self.assertIn("has got these limits of the backup: max-memory-bytes", new.attempt("restore", backup).stderr)
        self.check(new)
