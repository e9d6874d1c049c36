"""The stream protocol, frame by frame. With AGAINST_RABBITMQ=1, ProtocolTest runs with RabbitMQ."""

import ssl
import struct
import tempfile
import uuid

from tests.harness import certificates, http_client, runner
from tests.harness.definitions import permissions
from tests.harness.ports import free_port
from tests.harness.rabbitmq import RabbitMq
from tests.harness.stream_client import FIRST, KEYS, LAST, NEXT, StreamClient, blob, encode, u8, u16, u64
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster, Node
from tests.stream_protocol.case import (AGAINST_RABBITMQ, EXISTS, ID_IN_USE, ID_UNKNOWN, NOT_AVAILABLE, NO_OFFSET,
                                        NO_PUBLISHER, NO_STREAM, OK, PRECONDITION, REFUSED, Case, at, group,
                                        only_warren, sub_batch, together)


class ProtocolTest(Case):
    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.issued, cls.own = (certificates.issue(folder, name) for name in ("localhost", "reader"))
        cls.tls_port = free_port()
        settings = cls.issued.settings("ssl_options") | {
            "stream.listeners.ssl.1": f"127.0.0.1:{cls.tls_port}", "stream.advertised_tls_host": "tls.example",
            "ssl_options.verify": "verify_peer", "ssl_options.fail_if_no_peer_cert": "false",
            "auth_mechanisms.1": "PLAIN", "auth_mechanisms.2": "EXTERNAL", "ssl_cert_login_from": "common_name"}
        rights = {"reader": ("^$", "^$", ".*"), "writer": ("^$", ".*", "^$"), "nobody": ("^$",) * 3,
                  "changing": (".*",) * 3}
        definitions = {"users": [{"name": name, "password": name} for name in rights],
                       "permissions": [permissions(name, "/", *each) for name, each in rights.items()]}
        choices = {"plugins": ["rabbitmq_auth_mechanism_ssl"]} if AGAINST_RABBITMQ else {"metrics": True}
        cls.node = cls.enterClassContext((RabbitMq if AGAINST_RABBITMQ else Node)(
            settings=settings, definitions=definitions, streams=True, management=True, **choices))
        cls.node.await_log("completed with" if AGAINST_RABBITMQ else "ready")

    def setUp(self):
        self.client, self.stream = self.connect(), str(uuid.uuid4())
        self.assertEqual(self.client.code("create", self.stream, {}), OK)

    def connect(self, user=None, **choices):
        return self.connect_to(self.node, user and (user, user), **choices)

    # The connection

    def test_the_handshake_tells_version_limits_and_address(self):
        self.assertRegex(self.client.server_properties["version"], r"^4\.\d+\.\d+")
        self.assertEqual(self.client.tune, (1 << 20, 60))
        self.assertEqual(self.client.advertised, ("127.0.0.1", self.node.stream_port))
        fields = self.client.ask("versions", [])[1]
        self.assertEqual(fields.array(lambda: fields.take(6))[1], u16(2) + u16(1) + u16(2))
        self.assertEqual(self.client.code("close", u16(OK), "done"), OK)
        self.client.await_end()

    def test_refused_handshakes_end_with_a_code(self):
        def refusal(login, choices):
            client = self.socket(self.node.stream_port)
            code = client.handshake(login, **choices)
            client.await_end()
            return code
        self.assertEqual(together(refusal, [("reader", "wrong"), self.node.login, self.node.login],
                                  [{}, {"mechanism": "NONE"}, {"vhost": "none"}]), [8, 7, 12])
        client = self.socket(self.node.stream_port)
        client.ask("peer_properties", {})
        client.ask("sasl_handshake")
        self.assertEqual(client.code("authenticate", "PLAIN", blob(b"garbage")), 9)

    @only_warren
    def test_other_bytes_before_the_login_close_the_socket_silently(self):
        for data in (b"\x16\x03\x01\x02\x00", b"AMQP\0\0\x09\x01", struct.pack(">I", 8193), bytes(4),
                     blob(u16(13) + u16(1) + encode(bytes(4), "early", {}))):
            client = self.socket(self.node.stream_port)
            client.socket.sendall(data)
            client.await_end()
            self.assertEqual(client.unread, [])

    def test_an_unknown_frame_is_answered_with_close(self):
        self.client.socket.sendall(blob(u16(999) + u16(1)))
        self.assertEqual(self.client.next("close").rest[4:6], u16(13))

    def test_a_publish_may_exceed_the_negotiated_frame_size(self):
        for own in (0, 10_000):
            client = self.connect(frame_max=own)
            client.code("declare_publisher", u8(1), "", self.stream)
            client.publish(1, {number: blob(bytes(10_000)) for number in range(1, 301)})
            client.confirms(300)

    @only_warren
    def test_frames_have_a_limit_nevertheless(self):
        for key, limit in ((2, (16 << 20) + (64 << 10)), (15, 1 << 20)):  # Publish and Metadata.
            client = self.connect()
            client.socket.sendall(struct.pack(">IH", limit + 1, key))
            self.assertEqual(client.next("close").rest[4:6], u16(14))

    @only_warren
    def test_a_large_frame_cannot_ask_for_a_large_answer(self):
        client = self.connect()
        client.publish(1, dict.fromkeys(range(1 << 17), blob(b"")))
        self.assertEqual([len(client.next("publish_error").rest) // 10 for _ in range(2)], [104_856, 26_216])
        client.publish(1, dict.fromkeys(range((1 << 17) + 1), blob(b"")))
        self.assertEqual(client.next("close").rest[4:6], u16(14))

    def test_an_idle_connection_gets_heartbeats(self):
        self.connect(heartbeat=1).next("heartbeat")

    def test_a_new_secret_must_be_valid_and_for_the_same_user_and_mechanism(self):
        client = self.connect("changing")
        self.assertEqual(self.node.api("PUT", "/users/changing", {"password": "new", "tags": ""})[0], 204)
        self.assertEqual(client.authenticate("changing", "new"), OK)
        self.node.api("PUT", "/users/changing", {"password": "changing", "tags": ""})
        attempts = [("changing", "new"), ("reader", "reader", "EXTERNAL"), ("writer", "writer")]
        self.assertEqual(together(lambda each, attempt: each.authenticate(*attempt),
                                  [client, self.connect("reader"), self.connect("reader")], attempts), [8, 20, 21])

    def test_tls_has_its_own_address_and_logins_by_certificate(self):
        context = ssl.create_default_context(cafile=self.issued.cacertfile)
        context.load_cert_chain(self.own.certfile, self.own.keyfile)
        client = self.socket(self.tls_port, context)
        self.assertEqual(client.handshake(("", ""), mechanism="EXTERNAL"), OK)
        self.assertEqual(client.advertised, ("tls.example", self.tls_port))
        self.assertEqual(client.metadata(self.stream)[self.stream][1], client.advertised)
        self.fill(self.client, self.stream, [1])
        self.assertEqual(client.subscribe(1, self.stream), OK)
        self.assertEqual(client.chunk().data, blob(b"1"))

    # Streams

    def test_create_and_delete_refuse_what_they_cannot_do(self):
        self.node.client().ask("queue.declare", {"queue": "classic", "durable": True})
        self.assertEqual(self.client.code("create", self.stream, {"other": "is ignored"}), EXISTS)
        for name, arguments in ((self.stream, {"max-age": "1h"}), ("", {}), ("amq.s", {}), ("classic", {}),
                                ("new", {"initial-cluster-size": "0"}), ("new", {"queue-leader-locator": "x"})):
            self.assertEqual(self.client.code("create", name, arguments), PRECONDITION, (name, arguments))
        self.assertEqual([self.client.code("delete", name) for name in ("classic", self.stream, self.stream)],
                         [NO_STREAM, OK, NO_STREAM])

    def test_requests_for_a_missing_stream_say_so(self):
        for request in (("declare_publisher", u8(1), "", "none"), ("query_sequence", "r", "none"), ("stats", "none"),
                        ("query_offset", "r", "none"), ("subscribe", u8(1), "none", FIRST, u16(1)),
                        ("route", "k", "none"), ("partitions", "none"), ("delete_super_stream", "none")):
            self.assertEqual(self.client.code(*request), NO_STREAM, request)
        self.assertEqual(self.client.metadata("none", self.stream),
                         {"none": (NO_STREAM, None, set()), self.stream: (OK, self.client.advertised, set())})

    def test_the_deletion_of_a_stream_ends_its_idle_publishers_and_subscriptions(self):
        publisher, consumer = self.connect(), self.connect()
        for client in (publisher, self.client):
            client.code("declare_publisher", u8(1), "", self.stream)
        consumer.subscribe(1, self.stream, credit=0)
        self.assertEqual(self.client.code("delete", self.stream), OK)
        self.assertEqual(self.client.unread, [])
        for client in (publisher, consumer, self.client):
            self.assertEqual(client.next("metadata_update").rest, encode(u16(NOT_AVAILABLE), self.stream))
        publisher.publish(1, {5: blob(b"")})
        self.assertEqual(publisher.errors(), {5: NO_PUBLISHER})
        self.assertEqual(consumer.code("unsubscribe", u8(1)), ID_UNKNOWN)

    def test_stats_have_the_first_and_the_last_chunk(self):
        def stats():
            fields = self.client.ask("stats", self.stream)[1]
            found = dict(fields.array(lambda: (fields.text(), fields.number("q"))))
            return found["first_chunk_id"], found["committed_chunk_id"], found["last_chunk_id"]
        self.assertEqual(stats(), (-1, -1, -1))
        self.fill(self.client, self.stream, range(3))
        await_that(lambda: stats() == (0, 2, 2), "the stream has three chunks")

    @only_warren
    def test_offset_specifications_are_resolved(self):
        def resolved():
            future = u16(5) + u64(1 << 50)
            return [self.client.ask("resolve", self.stream, start, {})[1].rest
                    for start in (FIRST, LAST, NEXT, at(1), at(99), u16(5) + u64(1), future)]
        self.assertEqual(resolved(), [at(0)] * 7)
        self.fill(self.client, self.stream, range(3))
        self.assertEqual(resolved(), [at(offset) for offset in (0, 2, 3, 1, 3, 0, 3)])

    # Publishing

    def test_publishers_need_their_own_id_and_reference(self):
        def declare(number, reference):
            return self.client.code("declare_publisher", u8(number), reference, self.stream)
        self.assertEqual([declare(0, "a"), declare(0, "b"), declare(1, "a"), declare(1, "x" * 256)],
                         [OK] + [PRECONDITION] * 3)
        self.assertEqual({declare(number, "") for number in range(1, 256)}, {OK})
        self.assertEqual([self.client.code("delete_publisher", u8(0)) for _ in range(2)], [OK, NO_PUBLISHER])
        self.assertEqual(declare(0, "a"), OK)

    def test_duplicates_are_confirmed_and_not_stored(self):
        def sequence():
            return self.client.ask("query_sequence", "r", self.stream)[1].number("Q")
        self.assertEqual(sequence(), 0)
        for ids in ([0, 1, 5], [1, 5, 6]):
            client = self.connect()
            client.code("declare_publisher", u8(1), "r", self.stream)
            client.publish(1, {number: blob(b"%d" % number) for number in ids})
            self.assertEqual(client.confirms(3), ids)
        self.assertEqual(sequence(), 6)
        self.client.subscribe(1, self.stream)
        data = b""
        while not data.endswith(b"6"):
            data += self.client.chunk().data
        self.assertEqual(data, b"".join(map(blob, (b"0", b"1", b"5", b"6"))))

    def test_any_number_is_a_publishing_id(self):
        self.client.code("declare_publisher", u8(1), "", self.stream)
        ids = [2**64 - 2, 2**64 - 1, 0, 1, 7, 3]
        self.client.publish(1, {number: blob(b"") for number in ids})
        self.assertEqual(self.client.confirms(len(ids)), sorted(ids))

    def test_a_sub_batch_has_one_id_and_an_offset_for_each_message(self):
        self.client.code("declare_publisher", u8(1), "", self.stream)
        entry = sub_batch(2, blob(b"a") + blob(b"b"))
        self.client.publish(1, {1: entry})
        self.client.confirms(1)
        self.fill(self.client, self.stream, [2])
        self.client.subscribe(1, self.stream, at(1))
        self.assertEqual([self.client.chunk()[2:] for _ in range(2)], [(0, 2, entry), (2, 1, blob(b"2"))])

    @only_warren
    def test_an_invalid_sub_batch_is_refused_with_the_rest_of_its_frame(self):
        self.client.code("declare_publisher", u8(1), "", self.stream)
        for entry in (sub_batch(0, bytes(4)), sub_batch(2, bytes(7)), sub_batch(1, bytes(4), 5),
                      sub_batch(1, b"", 1, 4), sub_batch(1, b"x", 1, (64 << 20) + 1)):
            self.client.publish(1, {1: blob(b"a"), 2: entry, 3: blob(b"b")})
            self.assertEqual((self.client.confirms(1), self.client.errors()), ([1], {2: PRECONDITION, 3: PRECONDITION}))

    def test_filters_skip_chunks(self):
        self.client.code("declare_publisher", u8(1), "", self.stream)
        for number, value in enumerate(("apple", "pear", b"\xff\xff", "apple")):
            self.client.send("publish", u8(1), [encode(u64(number), value, blob(b"x"))], version=2)
            self.client.confirms(1)
        for more, offsets in (({}, [0, 3]), ({"match-unfiltered": "true"}, [0, 2, 3]), ({"filter.1": "pear"}, [0, 1])):
            client = self.connect()
            client.subscribe(1, self.stream, properties={"filter.0": "apple"} | more)
            self.assertEqual([client.chunk().offset for _ in offsets], offsets)

    # Consuming

    def test_each_credit_is_one_chunk(self):
        self.fill(self.client, self.stream, range(4))
        self.client.subscribe(1, self.stream, credit=1)
        self.assertEqual(self.client.chunk().offset, 0)
        self.assert_silent(self.client)
        self.client.send("credit", u8(1), u16(2))
        self.assertEqual([self.client.chunk().offset for _ in range(2)], [1, 2])
        self.assert_silent(self.client)
        self.client.send("credit", u8(77), u16(1))
        self.assertEqual(self.client.next("credit", is_response=True).rest, u16(ID_UNKNOWN) + u8(77))

    def test_subscriptions_need_their_own_id_and_a_valid_name(self):
        self.assertEqual({self.client.subscribe(number, self.stream) for number in range(1, 256)}, {OK})
        self.assertEqual(self.client.subscribe(1, self.stream), ID_IN_USE)
        for properties in (group("x" * 256), {"single-active-consumer": "true"}):
            self.assertEqual(self.client.subscribe(0, self.stream, properties=properties), PRECONDITION)
        self.assertEqual([self.client.code("unsubscribe", u8(1)) for _ in range(2)], [OK, ID_UNKNOWN])

    def test_deliver_has_the_last_chunk_if_the_client_knows_version_2(self):
        self.fill(self.client, self.stream, range(3))
        self.client.ask("versions", [u16(8) + u16(1) + u16(2)])
        self.client.subscribe(9, self.stream)
        self.assertEqual(self.client.chunk()[:3], (9, 2, 0))

    def test_the_last_stored_offset_counts(self):
        self.fill(self.client, self.stream, range(3))
        self.assertEqual(self.client.code("query_offset", "r", self.stream), NO_OFFSET)
        for reference, offset in (("r", 2), ("r", 1), ("x" * 256, 1)):
            self.client.send("store_offset", reference, self.stream, u64(offset))
        await_that(lambda: self.client.ask("query_offset", "r", self.stream)[1].rest == u64(1), "1 is stored")
        self.assertEqual(self.client.code("query_offset", "x" * 256, self.stream), NO_OFFSET)

    def test_a_single_active_consumer_starts_where_its_answer_says(self):
        self.fill(self.client, self.stream, range(3))
        first, second = self.connect(), self.connect()
        first.subscribe(1, self.stream, properties=group("g"))
        second.subscribe(1, self.stream, credit=0, properties=group("g"))
        self.answer_update(first, True)
        self.assertEqual(first.chunk().offset, 0)
        second.send("credit", u8(1), u16(1))
        self.assertEqual(second.next("credit", is_response=True).number("H"), PRECONDITION)
        self.assert_silent(second)
        first.close()
        self.answer_update(second, True, at(2))
        self.assertEqual(second.chunk().offset, 2)

    # Super streams

    def create_super_stream(self, keys="ba"):
        name = f"super-{self.stream}"
        partitions = [f"{name}-{key}" for key in keys]
        self.assertEqual(self.client.code("create_super_stream", name, partitions, list(keys), {}), OK)
        return name, partitions

    def test_a_super_stream_is_created_routed_and_deleted(self):
        def streams(*request):
            fields = self.client.ask(*request)[1]
            return fields.array(fields.text)
        name, partitions = self.create_super_stream()
        self.assertEqual(streams("partitions", name), partitions)
        self.assertEqual([streams("route", key, name) for key in "ac"], [partitions[1:], []])
        for code, *request in ((EXISTS, name, ["p"], ["0"]), (EXISTS, "x", ["p", self.stream], ["0", "1"]),
                               (PRECONDITION, "x", ["p"], []), (PRECONDITION, "x", ["p", "p"], ["0", "1"]),
                               (PRECONDITION, "amq.x", ["p"], ["0"]), (PRECONDITION, "x", ["amq.p"], ["0"])):
            self.assertEqual(self.client.code("create_super_stream", *request, {}), code, request)
        self.assertEqual(self.client.code("delete", partitions[0]), OK)
        self.assertEqual(streams("partitions", name), partitions[1:])
        self.assertEqual(self.client.code("delete_super_stream", name), OK)
        self.assertEqual({each[0] for each in self.client.metadata("p", *partitions).values()}, {NO_STREAM})

    def test_the_second_partition_moves_to_the_second_consumer_when_the_first_has_answered(self):
        name, partitions = self.create_super_stream()
        first, second = self.connect(), self.connect()
        first.subscribe(1, partitions[1], properties=group("g", super_stream=name))
        self.answer_update(first, True)
        second.subscribe(1, partitions[1], properties=group("g", super_stream=name))
        self.assert_silent(second)
        self.answer_update(first, False)
        self.answer_update(second, True)
        self.fill(self.client, partitions[1], [1])
        second.chunk()
        self.assert_silent(first)
        if not AGAINST_RABBITMQ:
            self.assertEqual(first.subscribe(2, partitions[1], properties=group("g")), PRECONDITION)

    # Permissions

    @only_warren
    def test_each_request_needs_its_permission(self):
        name, _ = self.create_super_stream()
        needs = {("declare_publisher", u8(1), "", self.stream): "writer", ("route", "a", name): "writer",
                 ("subscribe", u8(1), self.stream, FIRST, u16(1)): "reader", ("stats", self.stream): "reader",
                 ("query_sequence", "r", self.stream): "reader", ("query_offset", "r", self.stream): "reader",
                 ("resolve", self.stream, FIRST, encode({})): "reader", ("partitions", name): "reader writer",
                 ("create", "new", encode({})): "", ("delete", self.stream): "", ("delete", "none"): "",
                 ("create_super_stream", "x", encode(["p"], ["0"], {})): "", ("delete_super_stream", name): ""}
        for user in ("nobody", "writer", "reader"):
            client = self.connect(user)
            client.send("store_offset", user, self.stream, u64(1))
            for request, allowed in needs.items():
                self.assertEqual(client.code(*request) != REFUSED, user in allowed, (user, request))
            self.assertEqual(client.metadata(self.stream)[self.stream][0], REFUSED if user == "nobody" else OK)
            self.assertEqual(self.client.code("query_offset", user, self.stream), OK if user == "reader" else NO_OFFSET)

    @only_warren
    def test_revoked_permissions_end_publishers_and_subscriptions(self):
        publisher, consumer = self.connect("changing"), self.connect("changing")
        publisher.code("declare_publisher", u8(1), "", self.stream)
        consumer.subscribe(1, self.stream)
        self.node.ctl("set_permissions", "changing", "", "", ".*")
        publisher.next("metadata_update")
        self.assert_silent(consumer)
        self.node.ctl("set_permissions", "changing", "", "", "")
        consumer.next("metadata_update")

    @only_warren
    def test_operators_see_consumers_and_errors(self):
        self.client.subscribe(3, self.stream)
        self.assertIn({"queue_name": self.stream, "consumer_tag": "stream.subid-3"},
                      self.node.rows("list_consumers", "queue_name", "consumer_tag"))
        self.client.subscribe(3, self.stream)
        self.assertRegex(http_client.request(self.node.metrics_port, "/metrics").body.decode(),
                         r'global_stream_error_subscription_id_already_exists_total{protocol="stream"} [1-9]')


@only_warren
class UserIdTest(Case):
    BODY = b"\x00\x53\x75\xa0\x01x"

    @staticmethod
    def properties(user_id, descriptor=b"\x53\x73"):
        return b"\x00" + descriptor + b"\xc0" + u8(len(user_id) + 4) + b"\x02\x40\xa0" + u8(len(user_id)) + user_id

    def start(self, settings=None):
        users = [{"name": "ann", "password": "ann"}, {"name": "relay", "password": "relay", "tags": ["impersonator"]}]
        self.node = self.enterContext(Node(
            settings=settings, streams=True,
            definitions={"users": users, "permissions": [permissions(each["name"]) for each in users]}))
        self.assertEqual(self.connect_to(self.node).code("create", "s", {}), OK)

    def stores(self, user, entries):
        """Returns for each entry whether it is confirmed."""
        client = self.connect_to(self.node, (user, user))
        self.assertEqual(client.code("declare_publisher", u8(1), "", "s"), OK)
        for number, entry in enumerate(entries):
            client.publish(1, {number: entry})
        self.assertEqual(client.code("delete_publisher", u8(1)), OK)  # Follows all outcomes.
        confirmed = set()
        while any(key == KEYS["confirm"] for key, _, _ in client.unread):
            confirmed |= set(client.confirms(1))
        return [number in confirmed for number in range(len(entries))]

    def test_only_an_impersonator_publishes_the_user_id_of_another_user(self):
        self.start()
        own, forged = (blob(self.properties(name) + self.BODY) for name in (b"ann", b"boss"))
        allowed = [own, blob(self.BODY), blob(self.properties(b"")), blob(b"raw"), sub_batch(2, own + own),
                   sub_batch(1, b"packed", compression=1)]
        refused = [forged, sub_batch(2, own + forged), blob(self.BODY + self.properties(b"boss")),
                   blob(self.properties(b"ann") + self.properties(b"boss")),
                   blob(self.properties(b"boss", b"\xa3\x14amqp:properties:list"))]
        self.assertEqual(self.stores("ann", allowed + refused), [True] * len(allowed) + [False] * len(refused))
        self.assertEqual(self.stores("relay", refused), [True] * len(refused))

    def test_unreadable_entries_can_be_refused(self):
        self.start({"warren.stream.refuse_unreadable": "true"})
        entries = [blob(self.BODY), blob(b"raw"), sub_batch(1, b"packed", compression=1), sub_batch(1, blob(b"raw"))]
        self.assertEqual(self.stores("ann", entries), [True, False, False, False])
        self.assertEqual(self.stores("relay", entries), [True] * 4)


@only_warren
class NodeTest(Case):
    stream = "s"

    def test_only_a_disk_alarm_blocks_publishers(self):
        node = self.enterContext(Node(settings={"vm_memory_high_watermark.absolute": "1"}, streams=True))
        publisher, consumer = self.connect_to(node), self.connect_to(node)
        publisher.code("create", "s", {})
        self.fill(publisher, "s", [1])
        publisher.code("declare_publisher", u8(1), "", "s")
        node.ctl("set_disk_free_limit", "1000000GB")
        await_that(lambda: node.rows("list_connections", "state") == [{"state": "blocking"}] * 2, "the alarm begins")
        self.assertEqual(consumer.code("declare_publisher", u8(1), "", "s"), PRECONDITION)
        publisher.publish(1, {2: blob(b"2")})
        await_that(lambda: {"state": "blocked"} in node.rows("list_connections", "state"), "the publisher is blocked")
        consumer.subscribe(1, "s")
        self.assertEqual(consumer.chunk().offset, 0)
        self.assert_silent(consumer)
        node.ctl("set_disk_free_limit", "1MB")
        self.assertEqual(publisher.confirms(1), [2])

    def test_large_frames_that_wait_for_their_stream_have_a_limit(self):
        nodes = self.enterContext(Cluster("abc", {"vm_memory_high_watermark.absolute": "200MB", "shards": 1}, streams=True))
        nodes.await_votes()
        clients = [self.connect_to(nodes["a"]) for _ in range(10)]
        self.assertEqual(clients[0].code("create", "s", {"initial-cluster-size": "2"}), OK)
        self.fill(clients[0], "s", [1])
        for client in clients:
            self.assertEqual(client.code("declare_publisher", u8(1), "", "s"), OK)
        (_, port), = clients[0].metadata("s")["s"][2]
        next(node for node in nodes.values() if node.stream_port == port).kill()
        for client in clients:
            client.publish(1, dict.fromkeys(range(100), blob(bytes(100_000))))
        nodes["a"].await_log("too many large messages are incomplete")

    def test_the_management_plugin_in_enabled_plugins_enables_the_protocol(self):
        port = free_port()
        node = Node(settings={"stream.listeners.tcp.default": f"127.0.0.1:{port}"}, management=True)
        (node.folder / "enabled_plugins").write_text("[rabbitmq_stream_management].\n")
        self.enterContext(node)
        self.assertEqual(self.socket(port).handshake(node.login), OK)
        self.assertEqual(node.api("GET", "/stream/connections")[0], 200)

    def test_limits_timeouts_and_the_plugin_apply(self):
        node = self.enterContext(Node(settings={"max_message_size": 2000}, streams=True))
        client = self.connect_to(node)
        client.code("create", "s", {})
        client.code("declare_publisher", u8(1), "", "s")
        client.publish(1, {1: blob(bytes(2001))})
        self.assertEqual(client.errors(), {1: PRECONDITION})
        node.ctl("set_vhost_limits", '{"max-connections": 1}')
        self.assertEqual(self.socket(node.stream_port).handshake(node.login), 12)
        node.ctl("disable", "rabbitmq_stream", program="rabbitmq-plugins")
        client.await_end()
        self.assertRaises(ConnectionRefusedError, StreamClient, node.stream_port)
        node.stop()
        node.settings["handshake_timeout"] = 100
        node.start()
        node.ctl("enable", "rabbitmq_stream", program="rabbitmq-plugins")
        self.socket(node.stream_port).await_end()

    def test_any_node_serves_a_stream_and_knows_the_addresses_of_the_others(self):
        nodes = self.enterContext(Cluster("abcd", streams=True))
        clients = {name: self.connect_to(node) for name, node in nodes.items()}
        self.assertEqual(clients["a"].code("create", "s", {}), OK)

        def metadata(name):
            return clients[name].metadata("s")["s"]
        for name in nodes:
            await_that(lambda: metadata(name)[:2] == (OK, clients["a"].advertised) and len(metadata(name)[2]) == 2,
                       f"{name} knows the members")
        outsider = next(name for name in "bcd" if clients[name].advertised not in metadata("a")[2])
        client = clients[outsider]
        clients["a"].subscribe(1, "s", properties=group("g"))
        self.answer_update(clients["a"], True)
        client.subscribe(1, "s", properties=group("g"))
        client.subscribe(2, "s")
        client.code("declare_publisher", u8(1), "r", "s")
        client.publish(1, {1: blob(b"1")})
        self.assertEqual((client.confirms(1), client.chunk().data), ([1], blob(b"1")))
        nodes.await_votes()
        nodes["a"].kill()
        client.publish(1, {1: blob(b"1"), 2: blob(b"2")})
        self.assertEqual((client.confirms(2), client.chunk().data), ([1, 2], blob(b"2")))
        await_that(lambda: metadata(outsider)[0] == OK and len(metadata(outsider)[2]) == 1, "a is left out")


if __name__ == "__main__":
    runner.main()
