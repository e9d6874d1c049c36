"""One user or virtual host asks for all threads of the HTTP API, or for all memory through its definitions."""

import base64
import contextlib
import http.client
import itertools
import pathlib
import re
import unittest

from tests.harness.amqp.wire import Value
from tests.harness.definitions import permissions
from tests.harness.waiting import TIMEOUT, await_that
from tests.harness.warren import Cluster, Node

JOE = ("joe", "joe-password")
DEFINITIONS = {"vhosts": [{"name": "own"}], "permissions": [permissions("joe", "own")],
               "users": [{"name": "joe", "password": JOE[1], "tags": ["policymaker"]}]}
SMALL_NODE = {"vm_memory_high_watermark.absolute": "200MiB"}
QUOTA = "max-definition-bytes"
HUGE_SHOVEL = {"src-uri": "amqp:///own", "src-queue": "q", "dest-uri": ["amqp://a"] * 50_000, "dest-queue": "x",
               "workers": 64, "paused": True}


def mib(node, field):
    status = pathlib.Path(f"/proc/{node.group.process.pid}/status").read_text()
    return int(re.search(rf"{field}:\s+(\d+)", status)[1]) / 1024


class TenantCase(unittest.TestCase):
    def start(self, settings=None):
        self.node = self.enterContext(Node(settings=settings, definitions=DEFINITIONS, management=True))

    def client(self):
        return self.node.client(user=JOE[0], password=JOE[1], vhost="own")

    def put(self, path, body):
        return self.node.api("PUT", path, body, login=JOE)

    def send(self, method, path, body, login=JOE):
        """Sends a request of the tenant, and returns its connection."""
        connection = http.client.HTTPConnection("127.0.0.1", self.node.management_port, timeout=TIMEOUT)
        self.enterContext(contextlib.closing(connection))
        connection.request(method, "/api" + path, body,
                           {"Authorization": "Basic " + base64.b64encode(":".join(login).encode()).decode()})
        return connection


class HttpSharesTest(TenantCase):
    def send_slow_requests(self, logins):
        client, queues = self.client(), [f"dead{number}" for number in range(40)]
        client.ask("basic.qos", {"prefetch-count": 1})
        for queue in queues:  # A redrive waits for the single active consumer.
            client.ask("queue.declare", {"queue": queue, "arguments": {"x-single-active-consumer": Value("t", True)}})
        for queue in queues * 2:
            client.publish("", queue, b"")
        for queue in queues:
            client.ask("basic.consume", {"queue": queue})
            self.assertEqual(client.next().name, "basic.deliver")
        return [self.send("POST", f"/queues/own/{queue}/redrive", "{}", login)
                for queue, login in zip(queues, itertools.cycle(logins))]

    def test_an_administrator_can_delete_a_user_with_slow_requests_which_then_end(self):
        self.start()
        redrives = self.send_slow_requests([JOE])
        self.assertEqual(self.node.api("DELETE", "/users/joe")[0], 204)
        self.assertIn(401, [each.getresponse().status for each in redrives])

    def test_the_users_of_one_tenant_leave_threads_for_another_tenant(self):
        self.start()
        vhosts = {f"joe{number}": "own" for number in range(20)} | {"ann": "/"}
        self.node.api("POST", "/definitions", {
            "users": [{"name": name, "password": "secret", "tags": ["policymaker"]} for name in vhosts],
            "permissions": [permissions(name, vhost) for name, vhost in vhosts.items()]})
        self.send_slow_requests([(name, "secret") for name in vhosts if name != "ann"])
        policy = '{"pattern": "^x", "definition": {"max-length": 1}}'
        self.assertEqual(self.send("PUT", "/policies/%2F/p", policy, ("ann", "secret")).getresponse().status, 201)

    def test_a_user_s_connections_do_not_displace_one_that_has_not_sent_its_request_yet(self):
        self.start({"management.tcp.max_connections": 8})
        slow = http.client.HTTPConnection("127.0.0.1", self.node.management_port, timeout=TIMEOUT)
        self.enterContext(contextlib.closing(slow)).connect()
        for path in ["/whoami", "/nothing"] * 10:
            self.send("GET", path, None).getresponse().read()
        slow.request("GET", "/api/whoami")
        self.assertEqual(slow.getresponse().status, 401)

    def test_dry_runs_do_not_copy_other_virtual_hosts(self):
        self.start()
        self.node.api("POST", "/definitions/%2F", {"bindings": [
            {"source": "amq.direct", "destination": "amq.fanout", "destination_type": "exchange", "routing_key": str(key)}
            for key in range(30_000)]})
        before = mib(self.node, "VmHWM")
        policy = '{"pattern": "^x", "definition": {"max-length": 1}}'
        previews = [self.send("PUT", "/policies/own/p?dry_run=true", policy) for _ in range(32)]
        self.assertEqual({each.getresponse().status for each in previews}, {200})
        self.assertLess(mib(self.node, "VmHWM") - before, 30)

    def test_only_monitoring_users_get_lists_of_any_size(self):
        self.start(SMALL_NODE)
        client, escaped = self.client(), {"a": Value("S", "\x01" * 120_000)}
        for key in range(15):
            client.ask("exchange.bind", {"source": "amq.direct", "destination": "amq.fanout", "routing-key": str(key),
                                         "arguments": escaped})
        self.assertEqual(self.node.request("GET", "/bindings", login=JOE).status, 400)
        self.assertEqual(len(self.node.api("GET", "/bindings?columns=routing_key", login=JOE)[1]), 15)
        self.assertEqual(self.node.request("GET", "/bindings").status, 200)


class DefinitionBytesTest(TenantCase):
    def bind(self, client, key, method="queue.bind"):
        return client.ask(method, {"queue": "q", "exchange": "amq.direct", "routing-key": str(key),
                                   "arguments": {"a": Value("S", "x" * 120_000)}})

    def test_the_default_stops_large_bindings_also_after_a_restart(self):
        self.start(SMALL_NODE)
        client = self.client()
        client.ask("queue.declare", {"queue": "q", "durable": True})
        refusal = next((each for key in range(200) if (each := self.bind(client, key)).name != "queue.bind-ok"), None)
        self.assertIn(QUOTA, str(refusal))
        self.node.restart()
        self.assertIn(QUOTA, str(self.bind(self.client(), "new")))
        self.assertEqual(self.node.api("PUT", "/queues/%2F/q", {"arguments": {"a": "x" * 120_000}})[0], 201)
        client = self.client()
        self.assertEqual(self.bind(client, 0).name, "queue.bind-ok")
        self.assertEqual(self.bind(client, 0, "queue.unbind").name, "queue.unbind-ok")
        self.assertEqual(self.bind(client, "x").name, "queue.bind-ok")

    def test_the_only_virtual_host_has_a_larger_default(self):
        self.start(SMALL_NODE)
        shovel = {"value": HUGE_SHOVEL | {"dest-uri": ["amqp://a"] * 4500}}  # It counts about 100 MiB.
        self.assertIn(QUOTA, str(self.put("/parameters/shovel/own/s", shovel)))
        self.node.ctl("delete_vhost", "/")
        self.assertEqual(self.put("/parameters/shovel/own/s", shovel)[0], 201)

    def test_the_default_refuses_names_that_would_slow_down_the_deletion_of_a_policy(self):
        self.start()
        self.node.api("POST", "/definitions/own", {
            "policies": [{"name": "slow", "pattern": "^(?!x)(a+)+$", "definition": {"alternate-exchange": "x"}}],
            "exchanges": [{"name": f"x{number}", "type": "direct", "durable": True} for number in range(1000)]})
        slow = "/exchanges/own/" + "a" * 12 + "-"
        self.assertIn(QUOTA, str(self.put(slow, {"type": "direct"})))
        self.assertEqual(self.put("/exchanges/own/aaaa-", {"type": "direct"})[0], 201)
        self.node.ctl("delete_vhost", "/")
        self.assertEqual(self.put(slow, {"type": "direct"})[0], 201)

    def test_the_default_refuses_a_pattern_that_is_slow_for_all_names_together(self):
        self.start()
        self.node.api("POST", "/definitions/own", {
            "exchanges": [{"name": f"{'a' * 35}{number}", "type": "direct", "durable": True} for number in range(10_000)]})
        slow = {"pattern": "(?=a)a*?(?=b)", "definition": {"alternate-exchange": "x"}}
        self.assertIn("takes too long", str(self.put("/policies/own/p", slow)))
        self.assertEqual(self.put("/policies/own/p", {**slow, "pattern": r"^(?!.*\.dlq$)"})[0], 201)
        self.assertEqual(self.node.api("PUT", "/policies/own/p", slow)[0], 204)
        self.assertEqual(self.put("/policies/own/p", {**slow, "priority": 1})[0], 204)

    def test_the_default_accepts_a_policy_for_each_name(self):
        self.start()
        names = [f"orders.{number}" for number in range(1500)]
        status, _ = self.node.api("POST", "/definitions/own", {
            "policies": [{"name": name, "pattern": f"^{name}$", "definition": {"alternate-exchange": "x"}} for name in names],
            "exchanges": [{"name": name, "type": "direct", "durable": True} for name in names]}, seconds=4 * TIMEOUT)
        self.assertIn(status, (204, 503))  # A busy machine applies them later than the API waits, and lists nothing until then.
        await_that(lambda: len(self.node.api("GET", "/policies/own", seconds=4 * TIMEOUT)[1]) == len(names),
                   "all policies exist", 4 * TIMEOUT)
        self.assertEqual(self.put("/exchanges/own/orders.new", {"type": "direct"})[0], 201)

    def test_the_default_bounds_the_steps_of_all_names_together(self):
        self.start()
        self.node.api("POST", "/definitions/own", {
            "exchanges": [{"name": f"x{number}", "type": "direct", "durable": True} for number in range(24_000)]})
        self.put("/policies/own/p", {"pattern": "(?=a)a*?(?=b)", "definition": {"alternate-exchange": "x"}})
        self.assertIn(QUOTA, str(self.put(f"/exchanges/own/{'a' * 47}", {"type": "fanout"})))
        self.assertEqual(self.put(f"/exchanges/own/{'a' * 35}", {"type": "fanout"})[0], 201)
        # A long name with an ordinary pattern needs more than its share.
        self.put("/policies/own/p", {"pattern": "^(?!.*(dlq|retry|error))", "definition": {"alternate-exchange": "x"}})
        self.assertEqual(self.put(f"/exchanges/own/{'orders.' * 36}", {"type": "fanout"})[0], 201)

    def test_replicas_with_different_memory_agree(self):
        nodes = Cluster("ab", definitions=DEFINITIONS, management=True)
        nodes["a"].settings |= SMALL_NODE
        nodes["b"].settings |= {"vm_memory_high_watermark.absolute": "600MiB"}
        self.enterContext(nodes)
        shovel = {"value": HUGE_SHOVEL | {"dest-uri": ["amqp://a"] * 4500}}  # It counts about 100 MiB.
        await_that(lambda: nodes["a"].api("PUT", f"/vhost-limits/%2F/{QUOTA}", {"value": -1})[0] < 300, "quotas work")
        self.assertIn(QUOTA, str(nodes["a"].api("PUT", "/parameters/shovel/own/a", shovel)))
        self.assertEqual(nodes["b"].api("PUT", "/parameters/shovel/own/b", shovel)[0], 201)
        for node in nodes.values():
            await_that(lambda: [each["name"] for each in node.api("GET", "/parameters/shovel")[1]] == ["b"],
                       f"{node.name} has one shovel")

    def test_links_count_and_an_imported_shovel_stays_small(self):
        self.start(SMALL_NODE)
        self.assertIn(QUOTA, str(self.put("/parameters/shovel/own/s", {"value": HUGE_SHOVEL})))
        before = mib(self.node, "VmRSS")
        imported = {"parameters": [{"component": "shovel", "name": "s", "value": HUGE_SHOVEL}]}
        self.assertEqual(self.node.api("POST", "/definitions/own", imported)[0], 204)
        await_that(lambda: "paused" in str(self.node.api("GET", "/shovels")), "the shovel is listed")
        self.assertLess(mib(self.node, "VmRSS") - before, 100)
        self.assertEqual(self.node.api("DELETE", "/parameters/shovel/own/s", login=JOE)[0], 204)

    def test_a_policy_cannot_multiply_links_beyond_the_quota(self):
        self.start(SMALL_NODE)
        upstream = {"uri": "amqp://far", "paused": True}
        self.node.api("POST", "/definitions/own", {
            "exchanges": [{"name": f"x{number}", "type": "direct", "durable": True} for number in range(60)],
            "parameters": [{"component": "federation-upstream", "name": f"u{number}", "value": upstream}
                           for number in range(60)]})
        policy = {"pattern": "^x", "definition": {"federation-upstream-set": "all"}}
        self.assertIn(QUOTA, str(self.put("/policies/own/p?dry_run=true", policy)))
        self.assertIn(QUOTA, str(self.put("/policies/own/p", policy)))
        self.assertEqual(self.put("/policies/own/p", policy | {"pattern": "^x1$"})[0], 201)

    def test_a_quota_bounds_the_comparison_of_the_first_names_too(self):
        self.start()
        await_that(lambda: self.node.api("PUT", f"/vhost-limits/own/{QUOTA}", {"value": 10**7})[0] < 300, "quotas work")
        self.put("/policies/own/p", {"pattern": "(?=a)a*?(?=b)", "definition": {"alternate-exchange": "x"}})
        self.assertIn(QUOTA, str(self.put(f"/exchanges/own/{'a' * 60}", {"type": "fanout"})))
        self.assertEqual(self.put(f"/exchanges/own/{'a' * 20}", {"type": "fanout"})[0], 201)

    def test_the_comparison_of_upstreams_with_patterns_is_bounded(self):
        self.start()
        for name in ("a" * 30 + "!", "fast!"):
            self.put(f"/parameters/federation-upstream/own/{name}", {"value": {"uri": "amqp://far", "paused": True}})
        for exchange, definition in (("amq.direct", {"federation-upstream-pattern": "^(?!x)(a+)+$|!"}),
                                     ("amq.topic", {"federation-upstream": "fast!"})):
            self.put(f"/policies/own/{exchange}", {"pattern": exchange, "definition": definition})
        await_that(lambda: [link.get("exchange") for link in self.node.api("GET", "/federation-links/own")[1]]
                   == ["amq.topic"], "only the policy without a pattern has a link")

    def test_policymakers_cannot_fill_the_memory_with_global_parameters(self):
        self.start(SMALL_NODE)
        large = {"value": "x" * 1_000_000}
        self.assertEqual([self.put(f"/global-parameters/{name}", large)[0] for name in "abcb"], [201, 201, 400, 204])
        self.assertEqual(self.node.api("PUT", "/global-parameters/c", large)[0], 201)
