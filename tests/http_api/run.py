#!/usr/bin/env python3
"""Tests of the management HTTP API with a cluster of three nodes.

usage: run.py --server WARREND [TEST...]
"""

import argparse
import base64
import contextlib
import http.client
import itertools
import json
import os
import pathlib
import signal
import subprocess
import sys
import time
import unittest
import urllib.parse

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "amqp_scenarios"))
import captures
import decoders
import server as servers
from admin import AdminTest, OwnAdminTest, RabbitAdminTest
from client import Client

_ports = {}  # Of the HTTP API, by node.
_warrenctl = {}  # The command line that calls it, by node.
_PREFIXES = {"c": "/rabbit"}  # management.path_prefix


def ask(method, path, body=None, node="a", user=servers.ADMIN, headers=None):
    """Returns the status and the decoded answer."""
    connection = http.client.HTTPConnection("127.0.0.1", _ports[node], timeout=30)
    login = base64.b64encode(":".join(user).encode()).decode()
    try:
        connection.request(method, _PREFIXES.get(node, "") + "/api" + path, None if body is None else json.dumps(body),
                           {"Authorization": f"Basic {login}", **(headers or {})})
        response = connection.getresponse()
        text = response.read()
        return response.status, json.loads(text) if text else None
    finally:
        connection.close()


class ClientsTest(unittest.TestCase):
    """Tests with a client that has a connection and a consumer, so that objects of all kinds exist."""

    @classmethod
    def setUpClass(cls):
        ask("PUT", "/queues/%2F/http", {"durable": True, "arguments": {"x-queue-type": "quorum"}})
        ask("PUT", "/policies/%2F/http", {"pattern": "^http$", "definition": {"max-length": 100}})

    def test_strict_clients_can_decode_every_answer(self):
        for route in decoders.REQUIRED:
            with self.subTest(route=route):
                status, answer = ask("GET", route)
                self.assertEqual(status, 200)
                self.assertTrue(answer, "the answer is empty")
                self.assertEqual(decoders.faults(route, answer), [])

    def test_every_node_answers_for_the_cluster(self):
        for node in _ports:
            with self.subTest(node=node):
                self.assertEqual(len(ask("GET", "/nodes", node=node)[1]), 3)
                self.assertEqual(ask("GET", "/queues/%2F/http", node=node)[1]["type"], "quorum")
                self.assertEqual([row["user"] for row in ask("GET", "/connections", node=node)[1]],
                                 [servers.ADMIN[0]])

    def test_what_one_node_changes_all_others_show(self):
        self.assertEqual(ask("PUT", "/vhosts/there", {}, node="a")[0], 201)
        self.assertEqual(ask("GET", "/vhosts/there", node="b")[0], 200)
        self.assertEqual(ask("DELETE", "/vhosts/there", node="c")[0], 204)
        self.assertEqual(ask("GET", "/vhosts/there", node="a")[0], 404)

    def test_replicas_of_a_quorum_queue(self):
        status, replicas = ask("GET", "/queues/quorum/%2F/http/status", node="b")
        self.assertEqual(status, 200)
        self.assertEqual(sorted(row["Raft State"] for row in replicas), ["follower", "follower", "leader"])
        name = next(row["Node Name"] for row in replicas if row["Raft State"] == "follower")
        self.assertEqual(ask("DELETE", "/queues/quorum/%2F/http/replicas/delete", {"node": name})[0], 204)
        self.assertEqual(ask("POST", "/queues/quorum/%2F/http/replicas/add", {"node": name})[0], 204)
        self.assertEqual(ask("POST", "/queues/quorum/%2F/http/replicas/add", {"node": "warren@nobody"})[0], 404)

    def test_a_message_over_http(self):
        key = {"routing_key": "http", "payload": "x", "payload_encoding": "string", "properties": {"priority": 3}}
        self.assertEqual(ask("POST", "/exchanges/%2F/amq.default/publish", key), (200, {"routed": True}))
        status, got = ask("POST", "/queues/%2F/http/get", {"count": 1, "ackmode": "ack_requeue_false",
                                                          "encoding": "auto"}, node="c")
        self.assertEqual((status, got[0]["payload"], got[0]["properties"]["priority"]), (200, "x", 3))

    def test_a_prefix_applies_to_all_pages(self):
        for path, expected in (("/rabbit/", 200), ("/rabbit/cli/index.html", 200), ("/rabbit/api/index.html", 200),
                               ("/api/version", 404), ("/", 301), ("/rabbit/mgmt", 301)):
            with self.subTest(path=path):
                connection = http.client.HTTPConnection("127.0.0.1", _ports["c"], timeout=30)
                connection.request("GET", path)
                response = connection.getresponse()
                self.assertEqual(response.status, expected)
                if expected == 301:
                    self.assertTrue(response.getheader("location").startswith("/rabbit/"))
                connection.close()

    def test_health(self):
        for check in ("alarms", "local-alarms", "virtual-hosts", "ready-to-serve-clients"):
            self.assertEqual(ask("GET", f"/health/checks/{check}")[0], 200, check)


class CapturesTest(unittest.TestCase):
    def compare(self, capture, node="a"):
        with self.subTest(path=capture["path"], node=node):
            status, answer = ask(capture["request"]["method"], capture["path"], node=node)
            self.assertEqual(status, capture["status"], answer)
            self.assertEqual(captures.differences(capture["body"], answer), [], answer)

    def wait_until(self, condition):
        deadline = time.monotonic() + 30
        while not condition():
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.05)  # A pause between two checks.


class LimitsTest(CapturesTest):
    def test_answers_during_an_alarm(self):
        captured = captures.read("alarm.json")
        self.addCleanup(self._set_watermark, "0.6", health=200)
        self._set_watermark("absolute", "1MB", health=503)
        for capture in captured:
            if capture["path"].startswith("/overview"):  # Warren only returns the requested columns.
                capture["body"]["queue_totals"] = {"messages": 0}
            self.compare(capture, node="c" if capture.get("note") == "asked on rabbit@node2" else "a")

    def _set_watermark(self, *value, health):
        subprocess.run([*_warrenctl["c"], "set_vm_memory_high_watermark", *value], check=True, capture_output=True)
        self.wait_until(lambda: ask("GET", "/health/checks/alarms")[0] == health)

    def test_bodies_above_the_limit(self):
        captured = captures.read("write/too-large.json")
        for capture in captured:
            with self.subTest(path=capture["path"]):
                answer = ask(capture["request"]["method"], capture["path"], headers={"Content-Length": str(21 * 2**20)})
                # On routes other than publish, RabbitMQ fails with the status 500.
                self.assertEqual(answer, (400, captured[0]["body"]))


class NodeDownTest(CapturesTest):
    """The last test: it suspends the node b."""

    def test_a_missing_node_is_marked(self):
        ask("PUT", "/queues/%2F/on-b", {"durable": True, "arguments": {"x-queue-type": "classic"}}, node="b")
        ask("PUT", "/queues/%2F/quorum", {"durable": True, "arguments": {"x-queue-type": "quorum"}})
        self.wait_until(lambda: ask("GET", "/health/checks/node-is-quorum-critical")[0] == 200)
        self.assertIsNone(_missing_nodes())
        pid = int(ask("GET", "/nodes/warren@b")[1]["os_pid"])
        os.kill(pid, signal.SIGSTOP)
        self.addCleanup(os.kill, pid, signal.SIGCONT)
        self.assertEqual(_missing_nodes(), "warren@b")  # It does not answer, or already counts as down.
        for _ in range(100):
            if not ask("GET", "/nodes/warren@b")[1]["running"]:
                break
        self.assertEqual(_missing_nodes(), "warren@b")
        self.assertEqual({row["name"]: row["running"] for row in ask("GET", "/nodes")[1]},
                         {"warren@a": True, "warren@b": False, "warren@c": True})
        self.assertEqual(ask("GET", "/queues/%2F/on-b")[1]["state"], "down")
        self.assertEqual(ask("GET", "/nodes/warren@b/memory"), (200, {"memory": "not_available"}))
        self.assertEqual(ask("GET", "/healthchecks/node/warren@b")[0], 503)
        with self.subTest("captures"):
            self.wait_until(lambda: ask("GET", "/health/checks/node-is-quorum-critical")[0] == 503)
            # The later captures are from a minority, in which Warren refuses clients by default.
            for capture in itertools.takewhile(lambda each: "no majority" not in each.get("note", ""),
                                               captures.read("node-down.json")):
                self.compare(capture)


def _missing_nodes():
    login = base64.b64encode(":".join(servers.ADMIN).encode()).decode()
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", _ports["a"], timeout=30)) as connection:
        connection.request("GET", "/api/connections", headers={"Authorization": f"Basic {login}"})
        return connection.getresponse().getheader("x-warren-missing-nodes")


def main():
    parser = argparse.ArgumentParser(description="The management HTTP API of a cluster.")
    parser.add_argument("--server", required=True, help="warrend")
    parser.add_argument("tests", nargs="*", help="ClientsTest, OwnAdminTest.test_..; all of them")
    arguments = parser.parse_args()
    loader = unittest.TestLoader()
    suite = unittest.TestSuite()
    if arguments.tests:
        suite.addTests(loader.loadTestsFromNames(arguments.tests, sys.modules[__name__]))
    else:
        suite.addTests(loader.loadTestsFromTestCase(case)
                       for case in (ClientsTest, OwnAdminTest, RabbitAdminTest, LimitsTest, NodeDownTest))
    _ports.update({name: servers.free_port() for name in "abc"})
    settings = {name: {"warren.management.enabled": "true", "management.tcp.ip": "127.0.0.1",
                       "management.tcp.port": port} for name, port in _ports.items()}
    for name, prefix in _PREFIXES.items():
        settings[name]["management.path_prefix"] = prefix
    with servers.started_cluster(os.path.abspath(arguments.server), list("abc"), settings) as nodes:
        program = str(pathlib.Path(arguments.server).resolve().with_name("warrenctl"))
        _warrenctl.update({name: [program, "-n", data] for name, (_, data) in nodes.items()})
        AdminTest.server = ("127.0.0.1", _ports["a"], *servers.ADMIN)
        client = Client(nodes["a"][0])
        try:
            client.ask("queue.declare", {"queue": "consumed", "durable": True})
            client.ask("basic.consume", {"queue": "consumed"})
            result = unittest.TextTestRunner(verbosity=2).run(suite)
        finally:
            client.close()
    return 0 if result.wasSuccessful() else 1


if __name__ == "__main__":
    sys.exit(main())
