"""While nodes are down, the interfaces omit what they do not know. Connections are named and counted alike."""

import socket
import unittest

from tests.harness.waiting import await_that
from tests.harness.warren import Cluster
from tests.interfaces.answers import await_agreement, get, quoted, samples, unequal
from tests.interfaces.preview import QUORUM, fill

WITH_SAMPLES = "?lengths_age=600&lengths_incr=5"
LOCAL_SHOVEL = {"src-uri": "amqp://", "dest-uri": "amqp://", "dest-queue": "target"}


class OutageTest(unittest.TestCase):
    def setUp(self):
        self.nodes = self.enterContext(Cluster("abc", management=True, metrics=True))
        self.a = self.nodes["a"]

    def totals(self):
        return get(self.a, f"/overview{WITH_SAMPLES}")["queue_totals"]

    def charted(self, name="messages"):
        return [each["sample"] for each in self.totals().get(f"{name}_details", {}).get("samples", [])]

    def test_sums_say_what_they_lack(self):
        fill(self.nodes["c"], "on-c", [b"x"] * 600)
        fill(self.a, "on-a", [b"x"] * 3)
        fill(self.nodes["b"], "quorum", [b"x"] * 50, QUORUM)
        self.nodes.await_votes()
        await_that(lambda: self.charted()[:2] == [653, 653], "two samples have all messages")
        self.assertFalse({"why_not_ready", "missing_nodes"} & get(self.a, "/overview").keys())
        self.assertNotIn("unknown_queues", self.totals())

        self.nodes["c"].kill()
        await_that(lambda: (self.totals().get("unknown_queues"), self.totals()["messages"]) == (1, 53),
                   "only the queue on c is unknown")
        self.assertNotIn("rate", self.totals()["messages_details"])
        self.assertNotIn(53, self.charted())
        self.assertIn(53, self.charted("messages_at_least"))
        self.assertEqual(get(self.a, "/overview")["missing_nodes"], ["warren@c"])
        vhost = get(self.a, f"/vhosts/%2F{WITH_SAMPLES}")
        self.assertEqual((vhost["unknown_queues"], vhost["messages"], vhost["messages_details"]), (1, 53, {"samples": []}))
        self.assertTrue({3, 53} & {each["sample"] for each in vhost["messages_at_least_details"]["samples"]})
        self.assertIn({"name": "on-c", "messages": None}, self.a.rows("list_queues", "name", "messages"))
        self.assertNotIn("on-c", [labels["queue"] for labels, _ in samples([self.a, self.nodes["b"]])["queue_messages"]])

        self.nodes["b"].kill()
        await_that(lambda: "why_not_ready" in get(self.a, "/overview") and self.totals()["unknown_queues"] >= 2,
                   "a refuses clients, and the quorum queue is unknown")
        self.assertIn("majority", get(self.a, "/overview")["why_not_ready"])
        status, _ = self.a.api("PUT", "/policies/%2F/p?dry_run=true", {"pattern": "", "definition": {"max-length": 1}})
        self.assertEqual(status, 503)

        for name in "bc":
            self.nodes[name].launch()
        for name in "bc":
            self.nodes[name].await_ready()
        await_that(lambda: self.charted()[:1] == [653], "a sample has all messages again")
        self.assertFalse({3, 53} & set(self.charted()))
        self.assertEqual(self.totals()["messages_details"].get("rate", 0), 0)

    def test_links_that_no_reachable_node_runs_are_listed(self):
        self.a.api("PUT", "/queues/%2F/source", {"durable": True, "arguments": QUORUM})
        self.a.api("PUT", "/parameters/shovel/%2F/s", {"value": LOCAL_SHOVEL | {"src-queue": "source"}})
        self.a.api("PUT", "/parameters/federation-upstream/%2F/up", {"value": {"uri": "amqp://127.0.0.1:1"}})
        self.a.api("PUT", "/policies/%2F/p", {"pattern": "^amq.topic$", "definition": {"federation-upstream": "up"}})
        self.nodes.await_votes()
        for name in "bc":
            self.nodes[name].kill()

        def states():
            return [[(row[field], row["node"], row.get("forwarded")) for row in rows] for field, rows in (
                ("state", get(self.a, "/shovels")), ("status", get(self.a, "/federation-links")),
                ("status", get(self.a, "/federation-links/state/down")),
                ("state", self.a.rows("shovel_status", "state", "node", "forwarded")),
                ("status", self.a.rows("federation_status", "status", "node", "forwarded")))]

        await_agreement(lambda: unequal("links", [("unknown", "", None)], *states()), "the links")
        self.assertIn("no answer from warren@b, warren@c", get(self.a, "/federation-links")[0]["error"])

    def test_connections_of_links_have_unique_names_and_are_counted(self):
        for number in range(6):
            self.a.api("PUT", f"/parameters/shovel/%2F/s{number}", {"value": LOCAL_SHOVEL | {"src-queue": f"q{number}"}})
        await_that(lambda: [row["state"] for row in get(self.a, "/shovels")] == ["running"] * 6, "the shovels run")
        self.enterContext(socket.create_connection(("127.0.0.1", self.a.port)))  # It never logs in.
        await_that(lambda: {"state": "starting"} in self.a.rows("list_connections", "state"), "a has accepted it")
        for kind in ("connections", "channels"):
            await_agreement(lambda: unequal(kind, get(self.a, "/overview")["object_totals"][kind],
                                            len(get(self.a, f"/{kind}"))), "their number")
            rows = get(self.a, f"/{kind}")
            self.assertGreaterEqual(len({row["name"] for row in rows}), max(12, len(rows)))
            for row in rows:
                self.assertRegex(row["name"], rf"^link \d+ in {row['node']}")
                self.assertNotIn("peer_port", row.get("connection_details", row))
                self.assertEqual(get(self.a, f"/{kind}/{quoted(row['name'])}")["node"], row["node"])
