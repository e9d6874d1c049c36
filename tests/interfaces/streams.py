"""A stream with one replica on the node a, and clients on the other nodes."""

import contextlib
import unittest

from tests.harness.amqp.wire import Value
from tests.harness.definitions import permissions
from tests.harness.stream_app import StreamApp, compressed, entry
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster
from tests.interfaces.answers import await_agreement, differences, get, listed, quoted, samples, total, unequal

READER, OUTSIDER = ("reader", "reader-password"), ("outsider", "outsider-password")
DEFINITIONS = {
    "users": [{"name": name, "password": password, "tags": ["management"]} for name, password in (READER, OUTSIDER)],
    "permissions": [permissions("reader", configure="^own", write="^own", read="^(log|own)"),
                    permissions("outsider", configure="^$", write="^$", read="^$")]}
MESSAGES = "/queues/%2F/log/messages"


class StreamsTest(unittest.TestCase):
    """The stream has the offsets 0 to 11; the last two are compressed."""

    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(Cluster("abc", definitions=DEFINITIONS, management=True, metrics=True, streams=True))
        cls.a, cls.b, cls.c = cls.nodes.values()
        cls.a.api("PUT", "/queues/%2F/log", {"arguments": {"x-queue-type": "stream", "x-initial-cluster-size": 1}})
        cls.publisher = cls.enterClassContext(contextlib.closing(StreamApp(cls.b)))
        cls.publisher.declare_publisher(1, "log", "till")
        for number, message in enumerate([*(entry(b"%d" % each) for each in range(10)), compressed(2)]):
            cls.publisher.append(1, number, message)
        cls.consumer = cls.enterClassContext(contextlib.closing(StreamApp(cls.c, READER)))
        cls.consumer.store_offset("log", "billing", 1)
        cls.consumer.subscribe(2, "log", credit=3)
        for _ in range(3):
            cls.consumer.chunk()
        client = cls.a.client()
        client.ask("basic.qos", {"prefetch-count": 5})
        client.ask("basic.consume", {"queue": "log", "arguments": {"x-stream-offset": Value("S", "first")}})
        for _ in range(5):
            client.next()

    def test_offsets_and_segments(self):
        for node in self.nodes.values():
            queue, (replica,) = get(node, "/queues/%2F/log"), listed(node, "stream_status", "log")
            self.assertEqual([queue[field] for field in ("type", "state", "members", "messages", "committed_chunk_id")],
                             ["stream", "running", ["warren@a"], 12, 10])
            self.assertEqual((queue.pop("readers"), replica["readers"]), ({"warren@a": 1, "warren@c": 1}, 1))
            self.assertEqual(differences([queue], [replica], ["node"], ["first_offset", "committed_offset", "segments"]), [])
        for path in ("/metrics", "/metrics/per-object"):
            metrics = samples(self.nodes.values(), path)
            self.assertEqual([total(metrics, name) for name in ("stream_segments", "warren_stream_messages", "queue_messages_ready")],
                             [1, 12, 12])

    def test_clients(self):
        for node in self.nodes.values():
            self.assertEqual(differences(listed(node, "list_stream_publishers"), get(node, "/stream/publishers/%2F/log"),
                                         ["publisher_id"], ["reference", "messages_published", "messages_confirmed"]), [])
            self.assertEqual(differences(listed(node, "list_stream_consumers"), get(node, "/stream/consumers"),
                                         ["subscription_id"], ["offset", "offset_lag", "credits", "messages_consumed"]), [])
            await_agreement(lambda: differences(listed(node, "list_stream_connections"), get(node, "/stream/connections/%2F"),
                                                ["pid"], ["user", "peer_port"]), "connections")
            self.assertEqual(get(node, "/stream/%2F/log/tracking"), {"offsets": {"billing": 1}, "writers": {"till": 10}})

    def test_lag(self):
        details = get(self.b, "/queues/%2F/log")["consumer_details"]
        self.assertEqual(sorted((each["channel_details"]["node"], each["offset"], each["offset_lag"]) for each in details),
                         [("warren@a", 4, 7), ("warren@c", 2, 9)])
        for path in ("/metrics/per-object", "/metrics"):
            def lags():
                return [[value for _, value in samples([node], path)["stream_consumer_max_offset_lag"]]
                        for node in self.nodes.values()]
            await_agreement(lambda: unequal(path, lags(), [[7], [], [9]]), "the lag")

    def test_users_see_and_close_only_their_own_clients(self):
        def ask(method, path, login):
            return self.a.api(method, f"/stream/{path}", login=login)

        for path, counts in (("consumers/%2F", [1, 0]), ("publishers", [0, 0]), ("connections", [1, 0])):
            self.assertEqual([len(ask("GET", path, login)[1]) for login in (READER, OUTSIDER)], counts, path)
        own = f"connections/%2F/{quoted(self.consumer.name)}"
        self.assertEqual(ask("GET", f"{own}/consumers", READER)[1][0]["queue"], {"name": "log", "vhost": "/"})
        for method, path in (("GET", own), ("GET", f"{own}/consumers"), ("GET", f"{own}/publishers"), ("DELETE", own)):
            self.assertEqual(ask(method, path, OUTSIDER)[0], 401, path)
        with contextlib.closing(StreamApp(self.b, READER)) as client:
            path = f"connections/%2F/{quoted(client.name)}"
            self.assertEqual(ask("DELETE", path, READER)[0], 204)
        await_that(lambda: ask("GET", path, READER)[0] == 404, "the connection is closed")

    def test_a_super_stream_needs_permissions(self):
        def put(name, body):
            return self.b.api("PUT", f"/stream/super-streams/%2F/{name}", body, login=READER)[0]

        self.assertEqual(put("other", {"partitions": 2}), 401)
        self.assertEqual([put("own", {}), put("own", {"partitions": 10 ** 12})], [400, 400])
        self.assertEqual([put("own", {"binding-keys": "x,y", "arguments": {"max-age": "1h"}}) for _ in range(2)], [204, 400])
        self.assertEqual(get(self.c, "/queues/%2F/own-y")["arguments"]["x-max-age"], "1h")
        self.assertEqual(get(self.c, "/queues/%2F/own-y/messages"), [])
        self.a.ctl("delete_super_stream", "own")

    def test_messages_are_read_from_an_offset_or_a_time(self):
        def read(query):
            return [(each["offset"], each.get("payload", each.get("unreadable"))) for each in get(self.c, f"{MESSAGES}?{query}")]

        self.assertEqual(read("count=2"), [(0, "0"), (1, "1")])
        self.assertEqual(read("offset=9"), [(9, "9"), (10, 2)])
        self.assertEqual([read("offset=11"), read("offset=last"), read("offset=12")], [[(11, 1)], [(10, 2)], []])
        times = [each["timestamp"] for each in get(self.c, MESSAGES)]
        self.assertEqual(read(f"timestamp={times[6]}")[0][0], times.index(times[6]))
        self.assertEqual(read(f"timestamp={times[-1] + 1}"), [])
        self.assertEqual(self.c.api("GET", f"{MESSAGES}?offset=-1")[0], 400)
        self.assertEqual([self.c.api("GET", MESSAGES, login=login)[0] for login in (READER, OUTSIDER)], [200, 401])

    def test_requests_that_remove_messages_are_refused(self):
        self.a.api("PUT", "/queues/%2F/target", {"durable": True})
        for method, action, body in (("DELETE", "contents", None), ("POST", "move", {"destination": "target", "count": 1}),
                                     ("POST", "get", {"count": 1, "ackmode": "ack_requeue_true", "encoding": "auto"}),
                                     ("POST", "messages/selected", {"action": "delete", "messages": ["x"]})):
            status, answer = self.b.api(method, f"/queues/%2F/log/{action}", body)
            self.assertEqual(status, 400, action)
            self.assertIn("not supported by stream", answer["reason"])
