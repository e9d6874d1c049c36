"""The audit log and the event exchange name the same changes and their causes, whichever interface was used."""

import json
import pathlib
import re
import socket
import unittest

from tests.harness import http_client
from tests.harness.amqp.client import Client
from tests.harness.amqp.player import Mismatch, Server
from tests.harness.ports import free_port
from tests.harness.waiting import TIMEOUT, await_that
from tests.harness.warren import Cluster, Node

ROOT = pathlib.Path(__file__).parents[2]
SECRET = "hush-hush"


class Audit:
    """Reads the audit log of a node."""

    def __init__(self, node):
        self.node, self.seen, self.marks = node, 0, 0
        self.file = pathlib.Path(node.data, "log-files", "audit.log")
        self.take()

    def take(self):
        """Returns the lines since the last call. A refused change marks their end."""
        self.marks += 1
        mark = f"mark-{self.marks}"
        self.node.attempt("delete_user", mark)
        await_that(lambda: re.search(f'"{mark}".*\n', self.file.read_text()), "the audit log has the mark")
        lines = [json.loads(line) for line in self.file.read_text().splitlines()]
        new, self.seen = lines[self.seen:], len(lines)
        return [line for line in new if line.get("target_user") != mark]

    def brief(self, *fields):
        return [tuple(line.get(field) for field in fields) for line in self.take()]


class Events:
    """Receives the events with these keys."""

    def __init__(self, node, *keys):
        self.client = node.client()
        self.client.ask("queue.declare", {"queue": "events", "exclusive": True})
        for key in keys:
            self.client.ask("queue.bind", {"queue": "events", "exchange": "amq.rabbitmq.event", "routing-key": key})
        self.client.ask("basic.consume", {"queue": "events", "no-ack": True})

    def user_of(self, key):
        """Skips to the next event with this key, and returns its acting user."""
        while (frame := self.client.next()).fields["routing-key"] != key:
            pass
        return frame.properties["headers"]["user_who_performed_action"].data


class AuditTest(unittest.TestCase):
    def test_each_change_is_written_once_by_the_node_that_took_it(self):
        nodes = self.enterContext(Cluster("abc", management=True))
        node, admin = nodes["b"], nodes["b"].login[0]
        events = Events(nodes["c"], "queue.#", "exchange.*", "binding.*", "user.created", "policy.*", "maintenance.*")
        audits = {name: Audit(each) for name, each in nodes.items()}

        def check(interface, user, *expected):
            self.assertEqual(audits["b"].brief("interface", "user", "action", "result"),
                             [(interface, user, action, "ok") for action, _ in expected])
            for _, event in expected:
                self.assertEqual(events.user_of(event) if event else user, user, event)

        routing = [("queue.declared", "queue.created"), ("exchange.declared", "exchange.created"),
                   ("binding.added", "binding.created"), ("queue.purged", None),
                   ("exchange.deleted", "exchange.deleted"), ("queue.deleted", "queue.deleted")]
        client = node.client()
        for _ in range(2):  # The second time changes nothing.
            client.ask("queue.declare", {"queue": "q", "durable": True})
            client.ask("exchange.declare", {"exchange": "x", "type": "fanout"})
            client.ask("queue.bind", {"queue": "q", "exchange": "x"})
        client.ask("queue.purge", {"queue": "q"})
        client.ask("exchange.delete", {"exchange": "x"})
        client.ask("queue.delete", {"queue": "q"})
        check("AMQP", admin, *routing)

        for _ in range(2):
            node.api("PUT", "/queues/%2F/q", {"durable": True})
            node.api("PUT", "/exchanges/%2F/x", {"type": "fanout"})
            node.api("POST", "/bindings/%2F/e/x/q/q", {})
        for path in "/queues/%2F/q/contents", "/exchanges/%2F/x", "/queues/%2F/q":
            node.api("DELETE", path)
        check("HTTP", admin, *routing)

        operating = [("user.added", "user.created"), ("policy.set", "queue.policy.updated"),
                     ("policy.cleared", "queue.policy.cleared")]
        node.api("PUT", "/queues/%2F/q", {"durable": True})
        node.api("PUT", "/users/ann", {"password": SECRET, "tags": ""})
        node.api("PUT", "/policies/%2F/p", {"pattern": "^q$", "definition": {"max-length": 5}})
        node.api("DELETE", "/policies/%2F/p")
        check("HTTP", admin, routing[0], *operating)

        for words in (["add_user", "bob", SECRET], ["set_policy", "p", "^q$", '{"max-length": 5}'],
                      ["clear_policy", "p"], ["purge_queue", "q"], ["delete_queue", "q"]):
            node.ctl(*words)
        check("warrenctl", "rmq-cli", *operating, routing[3], routing[5])

        nodes.await_votes()
        node.ctl("drain")
        node.ctl("revive")
        check("warrenctl", "rmq-cli", ("node.drained", "maintenance.draining"), ("node.revived", "maintenance.revived"))

        node.api("DELETE", f"/connections/username/{admin}")  # The connection is on another node.
        check("HTTP", admin, ("connection.closed_by_operator", None))
        self.assertEqual(audits["a"].take() + audits["c"].take(), [])

    def test_refusals_stomp_links_and_imports_are_written_without_secrets(self):
        stomp_port = free_port()
        node = self.enterContext(Node(settings={"stomp.listeners.tcp.1": f"127.0.0.1:{stomp_port}"}, management=True,
                                      metrics=True))
        node.ctl("enable", "rabbitmq_stomp", program="rabbitmq-plugins")
        audit, (admin, password) = Audit(node), node.login

        def stomp(frames, until):
            with socket.create_connection(("127.0.0.1", stomp_port), TIMEOUT) as connection:
                connection.sendall(frames.encode())
                received = b""
                while until not in received:
                    received += (part := connection.recv(4096))
                    self.assertTrue(part, received)

        hostile = 'eve"}\n{"action":"forged'
        with self.assertRaises((Mismatch, OSError)):
            Client(Server(("127.0.0.1", node.port), hostile, SECRET, TIMEOUT))
        node.request("GET", "/overview", login=("eve", SECRET))
        stomp(f"CONNECT\nlogin:eve\npasscode:{SECRET}\n\n\0", b"ERROR")
        with self.assertRaises((Mismatch, OSError)):
            node.client(vhost="none")
        self.assertEqual(audit.brief("action", "interface", "user", "vhost", "result"),
                         [("login.refused", *rest, "refused") for rest in
                          [("AMQP", hostile, None), ("HTTP", "eve", None), ("STOMP", "eve", None),
                           ("AMQP", admin, "none")]])

        stomp(f"CONNECT\nlogin:{admin}\npasscode:{password}\n\n\0SEND\ndestination:/queue/s\nreceipt:1\n\n\0", b"RECEIPT")
        line, = audit.take()
        self.assertRegex(line.pop("address"), r"^127\.0\.0\.1:\d+$")
        self.assertRegex(line.pop("time"), r"^\d{4}-.*Z$")
        self.assertEqual(line, {"log": "audit", "node": node.member, "user": admin, "backend": "internal",
                                "interface": "STOMP", "action": "queue.declared", "vhost": "/", "object": "s",
                                "result": "ok"})

        node.api("POST", "/definitions", {"users": [{"name": "ann", "password": SECRET, "tags": ["management"]}]})
        node.api("DELETE", f"/users/{admin}", login=("ann", SECRET))
        node.client().ask("exchange.delete", {"exchange": "amq.topic"})
        node.attempt("set_parameter", "shovel", "bad", json.dumps({"src-uri": f"nonsense://{SECRET}"}))
        self.assertEqual(audit.brief("user", "target_user", "result"),
                         [(admin, None, "ok"), (admin, "ann", "ok"), ("ann", admin, "refused"),
                          (admin, None, "refused"), ("rmq-cli", None, "refused")])

        node.api("PUT", "/parameters/shovel/%2F/s", {"value": {
            "src-uri": "amqp://", "src-queue": "s", "dest-uri": "amqp://", "dest-queue": "t"}})
        await_that(lambda: '"object":"t"' in audit.file.read_text(), "the shovel declares its queue")
        self.assertCountEqual(audit.brief("interface", "user", "action"),
                              [("HTTP", admin, "parameter.set"), ("link", admin, "queue.declared")])

        self.assertNotRegex(audit.file.read_text(), f"{SECRET}|amqp:")
        metrics = http_client.request(node.metrics_port, "/metrics").body.decode()
        self.assertRegex(metrics, r"audit_lines_written_total [1-9]")
        self.assertRegex(metrics, r"audit_lines_dropped_total 0")

    def test_every_changing_route_is_written(self):
        node = self.enterContext(Node(management=True))
        node.ctl("enable", "rabbitmq_tracing", "rabbitmq_shovel_management", "rabbitmq_federation_management",
                 "rabbitmq_stream_management", program="rabbitmq-plugins")
        audit = Audit(node)
        routes = re.findall(r"\| (PUT|POST|DELETE) \| `/api(/[^`]*)", (ROOT / "docs/http-api.md").read_text())
        routes = [(method, path) for method, path in routes if not re.search("/login$|/publish$|/route$|/oauth/", path)]
        self.assertGreater(len(routes), 50)
        for method, path in routes:
            node.request(method, re.sub(r"\{.*?\}", "none", path), {})
        self.assertEqual({line["request"].replace("?", "") for line in audit.take()},
                         {f"{method} /api{path}" for method, path in routes})

    def test_admin_calls_are_written_also_if_they_end_early(self):
        node = self.enterContext(Node())
        audit = Audit(node)
        for words in ["purge_queue", "none"], ["list_queues"], ["status"], ["set_log_level", "info"]:
            node.attempt(*words)
        self.assertEqual(audit.brief("request", "action", "object", "result"),
                         [("QueueAdmin/PurgeQueue", "operator.request", "none", "refused"),
                          ("ControlAdmin/SetLogLevel", "log.level_set", "info", "ok")])

    def test_exports_and_views_of_messages_are_written(self):
        node = self.enterContext(Node(management=True))
        node.ctl("enable", "rabbitmq_tracing", program="rabbitmq-plugins")
        node.api("PUT", "/queues/%2F/q", {"durable": True})
        node.client().publish_confirmed("q", [SECRET.encode()])
        audit = Audit(node)
        for path in "/definitions", "/definitions/%2F", "/all-configuration", "/queues/%2F/q":
            node.api("GET", path)
        node.ctl("export_definitions", "-")
        self.assertEqual(audit.brief("action", "vhost", "result"),
                         [("definitions.exported", vhost, "ok") for vhost in (None, "/", None, None)])
        node.api("GET", "/queues/%2F/q/messages")
        node.ctl("peek", "q", "1")
        node.api("POST", "/queues/%2F/q/get", {"count": 1, "ackmode": "ack_requeue_true", "encoding": "auto"})
        node.api("GET", f"/vhosts/%2F/find-message?id={SECRET}")
        node.ctl("find_message", "--id", SECRET)
        node.request("GET", "/trace-files/none.log")
        self.assertEqual(audit.brief("action", "object"),
                         [("messages.viewed", name) for name in ("q", "q", "q", None, None, "none.log")])
        self.assertNotIn(SECRET, audit.file.read_text())

    def test_the_vhost_of_the_event_exchange_is_created(self):
        node = self.enterContext(Node(settings={"event_exchange.vhost": "events"}))
        self.assertIn({"name": "amq.rabbitmq.event"}, node.rows("list_exchanges", "-p", "events", "name"))

    def test_a_container_gets_the_lines_on_its_standard_output(self):
        node = self.enterContext(Node(settings={"warren.audit.output": "stdout"}))
        node.ctl("add_vhost", "v")
        node.await_log('"action":"vhost.added","vhost":"v"')
        self.assertFalse(pathlib.Path(node.data, "log-files").exists())
