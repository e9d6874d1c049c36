"""What users with few rights can do to others, and what they can find out."""

import http.client
import itertools
import json
import time
import unittest
import urllib.parse

from tests.harness.amqp.player import Mismatch
from tests.harness.amqp.wire import Value
from tests.harness.definitions import ADMIN, permissions
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster, Node

MAKER = ("maker", "maker-password")  # A policymaker with all permissions in the vhost "own".
DEFINITIONS = {"vhosts": [{"name": "own"}, {"name": "other"}],
               "users": [{"name": MAKER[0], "password": MAKER[1], "tags": ["policymaker"]}],
               "permissions": [permissions(MAKER[0], "own")]}


def nested(depth):
    return Value("I", 1) if depth == 0 else Value("F", {"a": nested(depth - 1)})


class WithMaker(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Node(definitions=DEFINITIONS, management=True))

    def as_maker(self, method, path, body=None):
        return self.node.api(method, path, body, login=MAKER)

    def client(self):
        return self.node.client(user=MAKER[0], password=MAKER[1], vhost="own")


class LinkRightsTest(WithMaker):
    def reason_of(self, **keys):
        """Defines a shovel as the policymaker, and returns why it moves no message."""
        value = {"src-uri": "amqp:///own", "src-queue": "in", **{k.replace("_", "-"): v for k, v in keys.items()}}
        name = f"s{len(self.node.api('GET', '/shovels')[1])}"
        self.as_maker("PUT", "/queues/own/in", {"durable": True})
        self.assertEqual(self.as_maker("PUT", f"/parameters/shovel/own/{name}", {"value": value})[0], 201)
        self.client().publish_confirmed("in", [b"{}"] * 5000)  # More than earlier shovels take.
        return await_that(lambda: next((row.get("reason") for row in self.node.api("GET", "/shovels")[1]
                                        if row["name"] == name), None), f"{name} fails")

    def test_tls_files_must_be_regular_and_in_a_configured_folder(self):
        (self.node.folder / "device.pem").symlink_to("/dev/ptmx")
        for file, text in (("/dev/ptmx", "warren.links.file_folders"),
                           (self.node.folder / "../../dev/ptmx", "warren.links.file_folders"),
                           (self.node.folder / "device.pem", "not a regular file")):
            with self.subTest(file=file):
                uri = f"amqps://u:p@127.0.0.1:{self.node.port}?cacertfile={file}"
                self.assertIn(text, self.reason_of(dest_uri=uri, dest_queue="out"))
        self.assertEqual(self.node.api("GET", "/health/checks/threads")[0], 200)

    def test_http_destinations_do_not_reach_this_machine(self):
        for host in ("127.0.0.1", "localhost"):
            with self.subTest(host=host):
                uri = f"http://{host}:{self.node.management_port}/api/definitions"
                self.assertIn("warren.links.http_networks", self.reason_of(dest_protocol="http", dest_uri=uri))

    def test_links_of_policymakers_do_not_log_in_as_guest(self):
        self.node.api("PUT", "/users/guest", {"password": "guest", "tags": "administrator"})
        self.node.api("PUT", "/permissions/other/guest", {"configure": ".*", "write": ".*", "read": ".*"})
        uri = f"amqp://localhost:{self.node.port}/other"
        self.assertIn("loopback_users", self.reason_of(dest_uri=uri, dest_queue="out"))
        uri = f"amqp://any:any@localhost:{self.node.port}/other"
        self.assertIn("loopback_users", self.reason_of(dest_uri=uri + "?auth_mechanism=anonymous", dest_queue="out"))
        self.assertIn("loopback_users", self.reason_of(dest_uri=uri + "?sasl=anon", dest_protocol="amqp10", dest_address="/queues/out"))


class FederationRightsTest(WithMaker):
    def await_error(self, text, links=1):
        def errors():
            return [row.get("error", "") for row in self.node.api("GET", "/federation-links")[1]]
        await_that(lambda: sum(text in each for each in errors()) == links, errors)

    def test_an_upstream_for_one_object_of_another_vhost_opens_no_other(self):
        for vhost in ("own", "other"):
            self.node.ctl("set_permissions", "-p", vhost, self.node.login[0], ".*", ".*", ".*")
        self.node.api("PUT", "/parameters/federation-upstream/own/news", {"value": {"uri": "amqp:///other", "exchange": "amq.fanout"}})
        self.as_maker("PUT", "/parameters/federation-upstream-set/own/set", {"value": [{"upstream": "news", "queue": "payroll"}]})
        self.as_maker("PUT", "/exchanges/own/news", {"type": "fanout"})
        for queue in ("payroll", "loot"):
            self.as_maker("PUT", f"/queues/own/{queue}", {"durable": True})
        for pattern, definition in (("payroll|news", {"federation-upstream": "news"}), ("loot", {"federation-upstream-set": "set"})):
            self.as_maker("PUT", f"/policies/own/{pattern[:4]}", {"pattern": pattern, "definition": definition})
        self.await_error("the upstream names another exchange or queue", links=2)
        await_that(lambda: [row.get("exchange") for row in self.node.api("GET", "/federation-links")[1]
                            if row["status"] == "running"] == ["news"], "the link of the exchange runs")
        self.as_maker("PUT", "/parameters/federation-upstream-set/own/set", {"value": [{"upstream": "news", "expires": 10 ** 9}]})
        self.as_maker("PUT", "/exchanges/own/loot", {"type": "fanout"})
        self.await_error("NOT_ALLOWED")  # The link of this exchange acts for the user of the set.

    def test_a_set_cannot_exceed_the_limits_of_an_upstream_with_credentials(self):
        far = self.enterContext(Node("far"))

        def put_upstream(limit):
            value = {"uri": far.uri + "/%2F", "exchange": "amq.fanout", "expires": limit, "message-ttl": limit}
            self.node.ctl("set_parameter", "-p", "own", "federation-upstream", "far", json.dumps(value))

        def put_set(keys):
            return self.as_maker("PUT", "/parameters/federation-upstream-set/own/set", {"value": [{"upstream": "far"} | keys]})

        def limits_of_new_link(exchange):
            self.as_maker("PUT", f"/exchanges/own/{exchange}", {"type": "fanout"})
            queue, = await_that(lambda: [row for row in far.rows("list_queues", "name", "arguments")
                                         if row["name"].endswith(exchange)], "the link has declared its queue")
            return queue["arguments"]["x-expires"], queue["arguments"]["x-message-ttl"]

        put_upstream(3_000_000)
        for key in ("expires", "message-ttl"):
            self.assertIn(f"{key} is 3000001, but", put_set({key: 3_000_001})[1]["reason"])
        self.assertEqual(put_set({"expires": 3_000_000, "message-ttl": 2_000_000})[0], 201)
        self.as_maker("PUT", "/policies/own/p", {"pattern": "^news", "definition": {"federation-upstream-set": "set"}})
        self.assertEqual(limits_of_new_link("news1"), (3_000_000, 2_000_000))
        put_upstream(1_000_000)
        self.assertEqual(limits_of_new_link("news2"), (1_000_000, 1_000_000))
        await_that(lambda: [row["status"] for row in self.node.api("GET", "/federation-links")[1]] == ["running"] * 2, "both run")
        self.node.ctl("set_parameter", "-p", "own", "federation-upstream-set", "set", '[{"upstream": "far", "expires": 4000000}]')
        self.assertEqual(limits_of_new_link("news3"), (4_000_000, 1_000_000))

    def test_only_the_owner_of_an_upstream_can_link_the_objects_of_other_links(self):
        far, name = self.enterContext(Node("far")), "federation: orders -> other"
        far.client().ask("queue.declare", {"queue": name, "durable": True})
        far.client().publish_confirmed(name, [b"secret"])
        value = {"uri": far.uri + "/%2F"}
        self.node.ctl("set_parameter", "-p", "own", "federation-upstream", "far", json.dumps(value))
        self.as_maker("PUT", "/parameters/federation-upstream-set/own/set", {"value": [
            {"upstream": "far", "queue": each} for each in (name, f"\n{name}", name.replace("d", "d\r", 1))]})
        self.as_maker("PUT", "/queues/own/loot", {"durable": True})
        self.as_maker("PUT", f"/exchanges/own/{urllib.parse.quote(name + ' A')}", {"type": "fanout"})
        self.as_maker("PUT", "/policies/own/p", {"pattern": "^(loot|federation)", "definition": {"federation-upstream-set": "set"}})
        self.await_error("source: names that begin with 'federation: '", links=4)
        self.assertEqual(far.rows("list_connections", "name")[2:], [])  # Only the two clients above.
        self.node.ctl("set_parameter", "-p", "own", "federation-upstream", "far", json.dumps(value | {"queue": name}))
        await_that(lambda: [row.get("queue") for row in self.node.api("GET", "/federation-links")[1]
                            if row["status"] == "running"] == ["loot"], "the link of the named queue runs")

    def test_an_exchange_cannot_take_the_upstream_queue_of_another_vhost(self):
        self.node.ctl("add_vhost", "own:prod")
        self.node.ctl("set_parameter", "-p", "own", "federation-upstream", "news", '{"uri": "amqp:///other", "exchange": "amq.fanout"}')
        self.as_maker("PUT", "/exchanges/own/prod:x", {"type": "fanout"})
        self.as_maker("PUT", "/policies/own/p", {"pattern": "^prod", "definition": {"federation-upstream": "news"}})
        self.await_error("could belong to another vhost")

    def test_the_short_name_of_an_upstream_queue_cannot_take_that_of_another_vhost(self):
        for name, uri in (("short", "amqp://"), ("long", "amqp:///other")):
            self.node.ctl("set_parameter", "-p", "own", "federation-upstream", name, json.dumps({"uri": uri, "exchange": "amq.fanout"}))
        for exchange in ("other:amq.topic", "other:later", "no-vhost:x"):
            self.as_maker("PUT", f"/exchanges/own/{exchange}", {"type": "fanout"})
        self.as_maker("PUT", "/policies/own/p", {"pattern": ":", "definition": {"federation-upstream-set": "all"}})
        self.await_error("could belong to another vhost", links=2)
        await_that(lambda: {(row["upstream"], row["exchange"]) for row in self.node.api("GET", "/federation-links")[1]
                            if row["status"] != "running"} == {("short", "other:amq.topic"), ("short", "other:later")},
                   "the other links run")

    def test_a_policymaker_reads_only_the_passwords_of_its_own_links(self):
        self.node.ctl("set_parameter", "-p", "own", "federation-upstream", "theirs", '{"uri": "amqp://fed:canary@/other"}')
        self.as_maker("PUT", "/parameters/federation-upstream/own/mine", {"value": {"uri": "amqp://me:known@far.invalid"}})
        shown = str(self.as_maker("GET", "/parameters")[1])
        self.assertEqual(("theirs" in shown, "canary" in shown, "known" in shown), (True, False, True))

    def test_a_link_publishes_with_the_permissions_of_its_owner(self):
        far = self.enterContext(Node("far"))
        for client in (far.client(), self.client()):
            client.ask("queue.declare", {"queue": "orders", "durable": True})
        value = {"uri": far.uri + "/%2F", "all-queues": "drain", "trust-user-id": True, "reconnect-delay": 1, "ack-mode": "on-publish"}
        self.assertEqual(self.as_maker("PUT", "/parameters/federation-upstream/own/far", {"value": value})[0], 201)
        far.client().publish_confirmed("orders", [b"plain"])
        await_that(lambda: self.node.rows("list_queues", "-p", "own", "messages") == [{"messages": 1}], "it arrives")
        far.client().publish("", "orders", b"forged", **{"user-id": far.login[0]})
        self.await_error("user_id")
        self.node.api("DELETE", f"/users/{MAKER[0]}")
        self.await_error("does not exist any more")
        self.assertEqual(self.node.rows("list_queues", "-p", "own", "messages"), [{"messages": 1}])
        await_that(lambda: far.rows("list_queues", "messages") == [{"messages": 1}], "the forged message waits")


class RightsTest(WithMaker):
    def test_the_viewer_does_not_read_exclusive_queues(self):
        client = self.client()
        client.ask("queue.declare", {"queue": "private", "exclusive": True})
        client.publish_confirmed("private", [b"secret"])
        status, answer = self.as_maker("GET", "/queues/own/private/messages")
        self.assertEqual(status, 400)
        self.assertIn("RESOURCE_LOCKED", answer["reason"])

    def test_only_administrators_change_the_brokers_own_global_parameters(self):
        names = ("queue_history", "internal_cluster_id", "cluster_name", "mqtt_default_vhosts", "mqtt_port_to_vhost_mapping")
        for name, method in itertools.product(names, ("PUT", "DELETE")):
            self.assertEqual(self.as_maker(method, f"/global-parameters/{name}", {"value": "x"})[0], 401, name)
        self.assertEqual(self.as_maker("PUT", "/global-parameters/team", {"value": "x"})[0], 201)

    def test_a_hidden_vhost_looks_like_a_missing_one(self):
        for method, path in (("GET", "/queues/{}"), ("PUT", "/queues/{}/q"), ("DELETE", "/policies/{}/p"),
                             ("GET", "/queues/{}/q/bindings"),
                             ("GET", "/health/checks/quorum-queues-without-elected-leaders/vhost/{}")):
            self.assertEqual(self.as_maker(method, path.format("other")), self.as_maker(method, path.format("none")))

    def test_forwarded_messages_do_not_evade_topic_permissions(self):
        self.node.ctl("set_topic_permissions", "-p", "own", MAKER[0], "amq.topic", "^mine$", ".*")
        topic, names = Value("S", "amq.topic"), (f"name{number}" for number in itertools.count())

        def dead_letters(**key):
            arguments = {"x-dead-letter-exchange": topic} | {"x-dead-letter-routing-key": v for v in key.values()}
            return self.client().ask("queue.declare", {"queue": next(names), "arguments": arguments})

        def bind(source):
            return self.client().ask("exchange.bind", {"source": source, "destination": "amq.topic",
                                                       "routing-key": "mine"})

        self.assertEqual(dead_letters(key=Value("S", "mine")).name, "queue.declare-ok")
        alternate = self.client().ask("exchange.declare", {"exchange": "x", "type": "direct",
                                                           "arguments": {"alternate-exchange": topic}})
        for refused in (dead_letters(key=Value("S", "theirs")), dead_letters(), bind("amq.direct"), alternate):
            self.assertEqual(refused.fields.get("reply-code"), 403, refused)

    def test_passwords_in_uris_are_not_shown(self):
        for uri in ("amqp:/u:SECRET@h", "amqps://h:x?password=SECRET", "amqps://u:SECRET@h?password=SECRET"):
            _, answer = self.as_maker("PUT", "/parameters/federation-upstream/own/u", {"value": {"uri": uri}})
            self.assertNotIn("SECRET", str(answer))
        report = self.node.ctl("report")
        self.assertIn("amqps://h", report)
        self.assertNotIn("SECRET", report)
        self.assertIn("no-store", self.node.request("GET", "/definitions").headers["cache-control"])


class BodiesTest(WithMaker):
    def test_large_bodies_need_a_login_and_a_route_that_takes_them(self):
        large = {"x": "x" * 3_000_000}
        self.assertEqual(self.node.api("POST", "/definitions", large, login=None)[0], 401)
        self.assertEqual(self.as_maker("POST", "/definitions", large)[0], 401)
        self.assertIn("size limit", self.as_maker("PUT", "/queues/own/q", large)[1]["reason"])
        self.assertEqual(self.node.api("POST", "/definitions", large)[0], 204)
        message = {"routing_key": "", "properties": {}, "payload": large["x"], "payload_encoding": "string"}
        self.assertEqual(self.as_maker("POST", "/exchanges/own/amq.direct/publish", message)[0], 200)
        self.assertIn("values", self.as_maker("PUT", "/queues/own/q", {"x": [0] * 200_000})[1]["reason"])

    def test_the_viewer_counts_headers(self):
        client = self.client()
        client.ask("queue.declare", {"queue": "q"})
        client.publish_confirmed("q", [b""] * 30, headers={"h": Value("S", "x" * 120_000)})
        self.assertLess(len(self.node.request("GET", "/queues/own/q/messages?count=30").body), 2_500_000)


class LoginThrottleTest(WithMaker):
    def test_guesses_slow_down_both_protocols_but_lock_out_nobody(self):
        guessers = [http.client.HTTPConnection("127.0.0.1", self.node.management_port) for _ in range(60)]
        form = urllib.parse.urlencode({"username": MAKER[0], "password": "guess"})

        def guess():
            for guesser in guessers:
                guesser.request("POST", "/api/login", form)
            for guesser in guessers:
                with guesser.getresponse() as answer:
                    self.assertEqual((answer.status, bool(answer.read())), (401, True))

        def is_slow(log_in):
            guess()
            begun = time.monotonic()
            log_in()
            return time.monotonic() - begun > 0.5

        await_that(lambda: is_slow(self.client), "a login over AMQP waits")
        await_that(lambda: is_slow(lambda: self.assertEqual(self.as_maker("GET", "/whoami")[0], 200)),
                   "a login over HTTP waits")
        with self.assertRaises(Mismatch):
            self.node.client(user=MAKER[0], password="guess")
        for guesser in guessers:
            guesser.close()


class StoredValuesTest(unittest.TestCase):
    def setUp(self):
        self.nodes = self.enterContext(Cluster("abc", definitions=DEFINITIONS, management=True))

    def test_odd_arguments_break_neither_lists_nor_imports(self):
        client = self.nodes["a"].client()
        odd = {"deep": nested(30), "time": Value("T", 1 << 63), "bytes": Value("S", b"\xff" * 100_000)}
        self.assertEqual(client.ask("queue.declare", {"queue": "q", "durable": True, "arguments": odd}).name,
                         "queue.declare-ok")
        client.ask("basic.consume", {"queue": "q", "arguments": {"deep": nested(30)}})
        self.assertEqual(len(self.nodes["b"].api("GET", "/consumers")[1]), 1)
        _, export = self.nodes["b"].api("GET", "/definitions")
        other = self.enterContext(Node(management=True))
        self.assertEqual(other.api("POST", "/definitions", export), (204, None))
        self.assertEqual(other.api("GET", "/definitions")[1]["queues"], export["queues"])

        client.say("queue.declare", {"queue": b"\xff"})
        self.assertEqual(client.next(channel=0).fields["reply-text"], "FRAME_ERROR - Malformed UTF-8 in shortstr")
        self.assertEqual(other.api("PUT", "/vhosts/%FF", {})[0], 400)

    def test_health_checks_name_only_queues_that_the_user_may_see(self):
        for vhost in ("own", "other"):
            self.nodes["a"].api("PUT", f"/queues/{vhost}/of-{vhost}", {"arguments": {"x-queue-type": "quorum"}})
        self.nodes.await_votes()
        self.nodes["c"].kill()

        def critical(login):
            return json.dumps(self.nodes["a"].api("GET", "/health/checks/node-is-quorum-critical", login=login))

        await_that(lambda: "of-other" in critical(ADMIN) and "of-own" in critical(MAKER), "the queues need node a")
        self.assertNotIn("of-other", critical(MAKER))
