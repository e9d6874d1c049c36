"""What tools for configuration and monitoring rely on."""

import concurrent.futures
import json
import pathlib
import tempfile
import unittest

from tests.harness import certificates, http_client
from tests.harness.amqp.wire import Value
from tests.harness.definitions import ADMIN
from tests.harness.ports import free_port
from tests.harness.waiting import await_that
from tests.harness.warren import Node

EXPORTS = pathlib.Path(__file__).parent / "exports"


class WithNode(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Node(management=True))

    def get(self, path):
        status, answer = self.node.api("GET", path)
        self.assertEqual(status, 200, path)
        return answer

    def change(self, method, path, body=None):
        status, answer = self.node.api(method, path, body)
        self.assertIn(status, (201, 204), (path, answer))


class ChangesTest(WithNode):
    def at_once(self, *changes):
        with concurrent.futures.ThreadPoolExecutor(len(changes)) as threads:
            list(threads.map(lambda change: self.change("PUT", *change), changes))

    def test_concurrent_changes_of_one_object_all_take_effect(self):
        self.change("PUT", "/parameters/shovel/%2F/s", {"value": {
            "src-uri": "amqp://", "src-queue": "in", "dest-uri": "amqp://", "dest-queue": "out"}})
        for number in range(100, 130):
            value, paused = {"value": number}, number % 2 == 0
            self.at_once(("/vhost-limits/%2F/max-queues", value), ("/vhost-limits/%2F/max-connections", value),
                         (f"/user-limits/{ADMIN[0]}/max-channels", value),
                         (f"/user-limits/{ADMIN[0]}/max-connections", value),
                         ("/shovels/vhost/%2F/s/rate-limit", value), ("/shovels/vhost/%2F/s/paused", {"value": paused}))
            self.assertEqual(list(self.get("/vhost-limits")[0]["value"].values()), [number, number])
            self.assertEqual(list(self.get("/user-limits")[0]["value"].values()), [number, number])
            shovel = self.get("/parameters/shovel/%2F/s")["value"]
            self.assertEqual((shovel["rate-limit"], shovel["paused"]), (number, paused))

    def test_a_negative_limit_is_stored_and_limits_nothing(self):
        self.change("PUT", "/vhost-limits/%2F/max-queues", {"value": -1})
        self.assertEqual(self.get("/vhost-limits/%2F")[0]["value"], {"max-queues": -1})
        self.change("PUT", "/queues/%2F/q", {})

    def test_a_binding_is_deleted_by_its_listed_key(self):
        self.change("PUT", "/queues/%2F/q", {})
        between = "/bindings/%2F/e/amq.topic/q/q"
        for key in ("#", "a b/c", "~", "100%"):
            self.change("POST", between, {"routing_key": key, "arguments": {"a": 1}})
            self.change("DELETE", f"{between}/{self.get(between)[0]['properties_key']}")
            self.assertEqual(self.get(between), [])
        self.assertEqual(self.get("/bindings/deleted/e/amq.topic/q/q"), [])


class ImportTest(WithNode):
    def test_real_exports(self):
        files = sorted(EXPORTS.glob("*.json"))
        self.assertEqual(len(files), 4)
        for file in files:
            with self.subTest(file=file.name), Node(management=True) as self.node:
                self.change("POST", "/definitions", json.loads(file.read_text()))
                self.assertEqual(self.get("/vhost-limits/shop")[0]["value"], {"max-connections": 500, "max-queues": -1})
                self.assertEqual(self.get("/user-limits/ann")[0]["value"], {"max-channels": 10})
                self.assertEqual(self.get("/global-parameters/team")["value"], {"name": "payments", "size": {"of": 3}})
                self.assertEqual(self.get("/queues/shop/orders")["effective_policy_definition"],
                                 {"max-length": 100, "message-ttl": 60_000})
                self.assertEqual(self.get("/parameters/shovel/shop/archive")["value"]["src-queue"], "orders")
                self.assertEqual(self.node.api("GET", "/whoami", login=("ann", "ann-password"))[0], 200)

    def test_the_answer_lists_what_was_skipped(self):
        status, answer = self.node.api("POST", "/definitions", {"exchanges": [
            {"vhost": "/", "name": "odd", "type": "x-odd"}, {"vhost": "/", "name": "usual", "type": "direct"}]})
        self.assertEqual((status, [each["object"] for each in answer["skipped"]]), (200, ["exchanges[0]"]))
        self.get("/exchanges/%2F/usual")

    def test_the_user_gets_permissions_in_new_vhosts_unless_the_file_has_others(self):
        self.change("POST", "/definitions", {"vhosts": [{"name": "new"}, {"name": "narrow"}], "permissions": [
            {"user": ADMIN[0], "vhost": "narrow", "configure": "", "write": "", "read": "^a"}]})
        self.assertEqual([self.get(f"/permissions/{vhost}/{ADMIN[0]}")["read"] for vhost in ("new", "narrow")],
                         [".*", "^a"])


class FiguresTest(WithNode):
    def test_a_vhost_counts_messages_and_not_their_copies(self):
        client = self.node.client()
        for queue in "ab":
            client.ask("queue.declare", {"queue": queue})
            client.ask("queue.bind", {"queue": queue, "exchange": "amq.fanout"})
        client.ask("confirm.select", {})
        for exchange in ("amq.fanout", "amq.direct"):
            client.publish(exchange, "", b"x" * 100_000)
            self.assertEqual(client.next().name, "basic.ack")
        stats = self.get("/vhosts/%2F")["message_stats"]
        self.assertEqual([stats[name] for name in ("publish", "confirm", "drop_unroutable", "return_unroutable")],
                         [2, 2, 1, 0])
        self.assertGreater(self.get("/queues/%2F/a")["memory"], 100_000)

    def test_the_parts_of_the_memory_add_up(self):
        client = self.node.client()
        client.ask("queue.declare", {"queue": "kept"})
        client.publish_confirmed("kept", [b"x" * 100_000] * 20)
        memory = self.get(f"/nodes/{self.node.member}/memory")["memory"]
        self.assertGreater(memory["binary"], 2_000_000)
        self.assertEqual(sum(part for part in memory.values() if isinstance(part, int)), memory["total"]["rss"])
        shares = self.get(f"/nodes/{self.node.member}/memory/relative")["memory"]
        self.assertAlmostEqual(shares.pop("total"), sum(shares.values()), delta=1)

    def test_lists_name_exclusive_and_single_active_consumers(self):
        client = self.node.client()
        client.ask("queue.declare", {"queue": "exclusive"})
        client.ask("queue.declare", {"queue": "single", "arguments": {"x-single-active-consumer": Value("t", True)}})
        client.ask("basic.consume", {"queue": "exclusive", "consumer-tag": "only", "exclusive": True})
        for tag in ("first", "second"):
            client.ask("basic.consume", {"queue": "single", "consumer-tag": tag})
        self.assertEqual([(row["exclusive_consumer_tag"], row["single_active_consumer_tag"])
                          for row in self.get("/queues")], [("only", None), (None, "first")])

    def test_a_federation_link_has_its_uri_and_a_local_channel(self):
        self.change("PUT", "/vhosts/down", {})
        self.change("PUT", "/parameters/federation-upstream/down/up", {"value": {"uri": f"{self.node.uri}/%2f"}})
        self.change("PUT", "/policies/down/p", {"pattern": "^amq.topic$", "definition": {"federation-upstream": "up"}})
        link, = await_that(lambda: [row for row in self.get("/federation-links") if row["status"] == "running"],
                           "the link runs")
        self.assertEqual(link["uri"], f"amqp://127.0.0.1:{self.node.port}/%2f")
        self.assertEqual(link["local_channel"]["message_stats"]["publish"], 0)


class MeasuredValuesTest(unittest.TestCase):
    def test_a_connection_names_the_parts_of_its_cipher_suite(self):
        certificate = certificates.issue(self.enterContext(tempfile.TemporaryDirectory()))
        for version, key_exchange in (("tlsv1.2", "ecdhe_ecdsa"), ("tlsv1.3", "any")):
            port = free_port()
            settings = {"listeners.ssl.default": f"127.0.0.1:{port}", "ssl_options.versions.1": version}
            with self.subTest(version), Node(management=True, settings=settings | certificate.settings("ssl_options")) as node:
                node.ctl("set_parameter", "shovel", "client", json.dumps(
                    {"src-uri": "amqps://{}:{}@127.0.0.1:{}?verify=verify_none".format(*ADMIN, port), "src-queue": "a",
                     "dest-uri": "amqp://", "dest-queue": "b"}))
                rows = await_that(lambda: [row for row in node.api("GET", "/connections")[1] if row["ssl"]],
                                  "the shovel connects")
                self.assertEqual((rows[0]["ssl_key_exchange"], rows[0]["ssl_hash"]), (key_exchange, "aead"))

    def test_no_vhost_runs_on_a_drained_node(self):
        node = self.enterContext(Node(metrics=True))

        def page():
            return http_client.request(node.metrics_port, "/metrics/detailed?family=vhost_status").body.decode()
        self.assertIn('rabbitmq_cluster_vhost_status{vhost="/"} 1', page())
        node.ctl("drain")
        self.assertIn('rabbitmq_cluster_vhost_status{vhost="/"} 0', page())
