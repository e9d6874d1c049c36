"""Tests of the management HTTP API with a cluster of three nodes."""

import itertools
import os
import signal
import sys

from tests.harness import http_client, runner
from tests.harness.definitions import ADMIN
from tests.harness.waiting import await_that
from tests.http_api import admin, captures, decoders, hostile, tools
from tests.http_api.cluster import WithCluster


class ClientsTest(WithCluster):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.ask("PUT", "/policies/%2F/http", {"pattern": "^http$", "definition": {"max-length": 100}})

    def test_strict_clients_can_decode_every_answer(self):
        for route in decoders.REQUIRED:
            with self.subTest(route=route):
                status, answer = self.ask("GET", route)
                self.assertEqual(status, 200)
                self.assertTrue(answer, "the answer is empty")
                self.assertEqual(decoders.faults(route, answer), [])

    def test_every_node_answers_for_the_cluster(self):
        for node in self.nodes:
            with self.subTest(node=node):
                self.assertEqual(len(self.ask("GET", "/nodes", node=node)[1]), 3)
                self.assertEqual(self.ask("GET", "/queues/%2F/http", node=node)[1]["type"], "quorum")
                self.assertEqual([row["user"] for row in self.ask("GET", "/connections", node=node)[1]],
                                 [ADMIN[0]])

    def test_what_one_node_changes_all_others_show(self):
        self.assertEqual(self.ask("PUT", "/vhosts/there", {}, node="a")[0], 201)
        self.assertEqual(self.ask("GET", "/vhosts/there", node="b")[0], 200)
        self.assertEqual(self.ask("DELETE", "/vhosts/there", node="c")[0], 204)
        self.assertEqual(self.ask("GET", "/vhosts/there", node="a")[0], 404)

    def test_replicas_of_a_quorum_queue(self):
        status, replicas = self.ask("GET", "/queues/quorum/%2F/http/status", node="b")
        self.assertEqual(status, 200)
        self.assertEqual(sorted(row["Raft State"] for row in replicas), ["follower", "follower", "leader"])
        name = next(row["Node Name"] for row in replicas if row["Raft State"] == "follower")
        self.assertEqual(self.ask("DELETE", "/queues/quorum/%2F/http/replicas/delete", {"node": name})[0], 204)
        self.assertEqual(self.ask("POST", "/queues/quorum/%2F/http/replicas/add", {"node": name})[0], 204)
        self.assertEqual(self.ask("POST", "/queues/quorum/%2F/http/replicas/add", {"node": "warren@nobody"})[0], 404)

    def test_a_message_over_http(self):
        key = {"routing_key": "http", "payload": "x", "payload_encoding": "string", "properties": {"priority": 3}}
        self.assertEqual(self.ask("POST", "/exchanges/%2F/amq.default/publish", key), (200, {"routed": True}))
        status, got = self.ask("POST", "/queues/%2F/http/get", {"count": 1, "ackmode": "ack_requeue_false",
                                                                "encoding": "auto"}, node="c")
        self.assertEqual((status, got[0]["payload"], got[0]["properties"]["priority"]), (200, "x", 3))

    def test_a_prefix_applies_to_all_pages(self):
        for path, expected in (("/rabbit/", 200), ("/rabbit/cli/index.html", 200), ("/rabbit/api/index.html", 200),
                               ("/api/version", 404), ("/", 301), ("/rabbit/mgmt", 301)):
            with self.subTest(path=path):
                answer = http_client.request(self.nodes["c"].management_port, path)
                self.assertEqual(answer.status, expected)
                if expected == 301:
                    self.assertTrue(answer.headers["location"].startswith("/rabbit/"))

    def test_health(self):
        for check in ("alarms", "local-alarms", "virtual-hosts", "ready-to-serve-clients"):
            self.assertEqual(self.ask("GET", f"/health/checks/{check}")[0], 200, check)


class CapturesTest(WithCluster):
    def compare(self, capture, node="a"):
        with self.subTest(path=capture["path"], node=node):
            status, answer = self.ask(capture["request"]["method"], capture["path"], node=node)
            self.assertEqual(status, capture["status"], answer)
            self.assertEqual(captures.differences(capture["body"], answer), [], answer)

    def await_check(self, name, status):
        await_that(lambda: self.ask("GET", f"/health/checks/{name}")[0] == status, f"{name} answers {status}")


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
        self.nodes["c"].ctl("set_vm_memory_high_watermark", *value)
        self.await_check("alarms", health)

    def test_bodies_above_the_limit(self):
        captured = captures.read("write/too-large.json")
        for capture in captured:
            with self.subTest(path=capture["path"]):
                answer = self.ask(capture["request"]["method"], capture["path"],
                                  headers={"Content-Length": str(21 * 2**20)})
                # On routes other than publish, RabbitMQ fails with the status 500.
                self.assertEqual(answer, (400, captured[0]["body"]))


class NodeDownTest(CapturesTest):
    def missing_nodes(self):
        return self.nodes["a"].request("GET", "/connections").headers["x-warren-missing-nodes"]

    def test_a_missing_node_is_marked(self):
        self.ask("PUT", "/queues/%2F/on-b", {"durable": True, "arguments": {"x-queue-type": "classic"}}, node="b")
        self.ask("PUT", "/queues/%2F/quorum", {"durable": True, "arguments": {"x-queue-type": "quorum"}})
        self.await_check("node-is-quorum-critical", 200)
        self.assertIsNone(self.missing_nodes())
        pid = int(self.ask("GET", "/nodes/warren@b")[1]["os_pid"])
        os.kill(pid, signal.SIGSTOP)
        self.addCleanup(os.kill, pid, signal.SIGCONT)
        self.assertEqual(self.missing_nodes(), "warren@b")  # It does not answer, or already counts as down.
        await_that(lambda: not self.ask("GET", "/nodes/warren@b")[1]["running"], "b counts as down")
        self.assertEqual(self.missing_nodes(), "warren@b")
        self.assertEqual({row["name"]: row["running"] for row in self.ask("GET", "/nodes")[1]},
                         {"warren@a": True, "warren@b": False, "warren@c": True})
        self.assertEqual(self.ask("GET", "/nodes/warren@a")[1]["partitions"], [])  # A missing node is no partition.
        self.assertEqual(self.ask("GET", "/queues/%2F/on-b")[1]["state"], "down")
        self.assertEqual(self.ask("GET", "/nodes/warren@b/memory"), (200, {"memory": "not_available"}))
        self.assertEqual(self.ask("GET", "/healthchecks/node/warren@b")[0], 503)
        with self.subTest("captures"):
            self.await_check("node-is-quorum-critical", 503)
            # The later captures are from a minority, in which Warren refuses clients by default.
            for capture in itertools.takewhile(lambda each: "no majority" not in each.get("note", ""),
                                               captures.read("node-down.json")):
                self.compare(capture)


if __name__ == "__main__":
    runner.main(sys.modules[__name__], admin, hostile, tools)
