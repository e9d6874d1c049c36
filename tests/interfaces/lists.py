"""The lists of a cluster with objects of every kind. Each node is asked."""

import contextlib
import unittest

from tests.harness.amqp.wire import Value
from tests.harness.definitions import ADMIN, permissions
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster
from tests.interfaces.answers import await_agreement, differences, get, listed, quoted, samples, total, unequal

VHOSTS = ("/", "other")
QUORUM = {"x-queue-type": "quorum"}
# A message of a delayed-message exchange counts only when it is due.
MESSAGES = {"plain": 3, "limited": 0, "single": 2, "delayed": 0, "retrying": 1, "dead": 1}


def _queue(name, arguments, vhost="/"):
    return {"name": name, "vhost": vhost, "durable": True, "auto_delete": False, "arguments": arguments}


def _policy(name, pattern, definition):
    return {"vhost": "/", "name": name, "pattern": pattern, "apply-to": "all", "priority": 1, "definition": definition}


def _parameter(component, name, value):
    return {"vhost": "/", "component": component, "name": name, "value": value}


DEFINITIONS = {
    "vhosts": [{"name": "other", "metadata": {"description": "the second", "tags": ["x"]}}],
    "users": [{"name": "app", "password": "app-password", "tags": ["monitoring"]}],
    "permissions": [permissions("app", "other", "^a", "^b", "^c")],
    "topic_permissions": [{"user": "app", "vhost": "other", "exchange": "amq.topic", "write": "^w", "read": "^r"}],
    "exchanges": [{"name": "later", "vhost": "/", "type": "x-delayed-message", "durable": True, "auto_delete": False,
                   "arguments": {"x-delayed-type": "direct"}}],
    "queues": [
        _queue("plain", {}), _queue("plain", {}, "other"), _queue("delayed", QUORUM),
        _queue("limited", QUORUM | {"x-delivery-limit": 9}),
        _queue("single", QUORUM | {"x-single-active-consumer": True}),
        _queue("retrying", QUORUM | {"x-delayed-retry-type": "all", "x-delayed-retry-min": 3_600_000}),
        # The exchange does not exist, so the queue keeps its dead letters.
        _queue("dead", QUORUM | {"x-dead-letter-exchange": "missing", "x-dead-letter-strategy": "at-least-once",
                                 "x-overflow": "reject-publish"})],
    "bindings": [{"source": "later", "vhost": "/", "destination": "delayed", "destination_type": "queue",
                  "routing_key": "k", "arguments": {}},
                 {"source": "amq.headers", "vhost": "/", "destination": "amq.direct", "destination_type": "exchange",
                  "routing_key": "", "arguments": {"x-match": "any", "a": 1}}],
    "policies": [_policy("limit", "^limited$", {"delivery-limit": 3}),
                 _policy("federate", "^amq.match$", {"federation-upstream": "up"})],
    "parameters": [_parameter("federation-upstream", "up", {"uri": "amqp://", "exchange": "amq.fanout"}),
                   _parameter("shovel", "move", {"src-uri": "amqp://", "src-queue": "from",
                                                 "dest-uri": "amqp://", "dest-queue": "to"})],
    "global_parameters": [{"name": "colour", "value": {"is": "green"}}],
}


def _of_vhosts(node, command):
    return [{"vhost": vhost} | row for vhost in VHOSTS for row in listed(node, command, "-p", vhost)]


def _renamed(rows, **names):
    """`names`: the field in warrenctl -> the field in the HTTP API."""
    return [{names.get(field, field): value for field, value in row.items()} for row in rows]


class ListsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        stack = contextlib.ExitStack()
        cls.addClassCleanup(stack.close)
        cls.nodes = stack.enter_context(Cluster("abc", definitions=DEFINITIONS, management=True, metrics=True))
        a, b, c = cls.nodes.values()
        a.ctl("set_operator_policy", "cap", "^plain$", '{"max-length": 100}')
        a.ctl("set_vhost_limits", "-p", "other", '{"max-queues": 50}')
        a.ctl("set_user_limits", "app", '{"max-channels": 20}')
        for queue in ("plain", "single", "retrying", "dead"):
            a.client().publish_confirmed(queue, [b"body"] * MESSAGES[queue])
        b.client(vhost="other").publish_confirmed("plain", [b"body"])
        b.client().publish("later", "k", b"body", headers={"x-delay": Value("I", 3_600_000)})
        for queue, requeue in (("retrying", True), ("dead", False)):
            client = c.client()
            client.ask("basic.get", {"queue": queue})
            client.say("basic.reject", {"delivery-tag": 1, "requeue": requeue})
        for node in (b, c):
            client = node.client()
            client.ask("basic.qos", {"prefetch-count": 1})
            client.ask("basic.consume", {"queue": "single", "consumer-tag": node.name})
        c.client().ask("queue.declare", {"queue": "own", "exclusive": True})
        c.client().ask("queue.declare", {"queue": "transient"})  # A deprecated feature.
        cls.nodes.await_votes()
        await_that(lambda: [row["state"] for row in a.rows("shovel_status")] == ["running"], "the shovel runs")
        await_that(lambda: [row["status"] for row in a.rows("federation_status")] == ["running"], "the link runs")

    def agree(self, what, compare):
        for node in self.nodes.values():
            await_agreement(lambda: compare(node), f"{what} on {node.name}")

    def agree_on_rows(self, by_command, path, key, needed=()):
        self.agree(path, lambda node: differences(by_command(node), get(node, path), key, needed))

    def metrics(self, path="/metrics/per-object"):
        return samples(self.nodes.values(), path)

    def test_queues(self):
        self.agree_on_rows(lambda node: _of_vhosts(node, "list_queues"), "/queues", ("vhost", "name"),
                           ("type", "policy", "operator_policy", "leader", "members", "messages", "consumers"))

    def test_metrics_of_queues(self):
        names = {"queue_messages": "messages", "queue_messages_ready": "messages_ready",
                 "queue_messages_unacked": "messages_unacknowledged", "queue_consumers": "consumers",
                 "queue_messages_persistent": "messages_persistent", "queue_messages_bytes": "message_bytes",
                 "queue_messages_ready_bytes": "message_bytes_ready",
                 "queue_messages_unacked_bytes": "message_bytes_unacknowledged",
                 "warren_queue_messages_delayed": "messages_delayed"}

        def compare(node):
            metrics = self.metrics()
            rows = [{"vhost": labels["vhost"], "name": labels["queue"]} |
                    {field: total(metrics, name, **labels) for name, field in names.items()}
                    for labels, _ in metrics["queue_messages"]]
            return differences(_of_vhosts(node, "list_queues"), rows, ("vhost", "name"), names.values())

        self.agree("the metrics of queues", compare)

    def test_the_delivery_limit_includes_policies(self):
        self.agree("delivery_limit", lambda node: unequal(
            "limited", 3, get(node, "/queues/%2F/limited")["delivery_limit"],
            *(row["delivery_limit"] for row in node.rows("list_queues", "name", "delivery_limit")
              if row["name"] == "limited")))

    def test_messages_include_retries_and_dead_letters(self):
        def compare(node):
            counts = {row["name"]: row["messages"] for row in node.rows("list_queues", "name", "messages")}
            found = [text for name, count in MESSAGES.items() for text in
                     unequal(name, count, counts[name], get(node, f"/queues/%2F/{name}").get("messages"))]
            found += unequal("vhost", sum(MESSAGES.values()), get(node, "/vhosts/%2F").get("messages"))
            return found + unequal("total", sum(MESSAGES.values()) + 1,
                                   get(node, "/overview")["queue_totals"].get("messages"),
                                   total(self.metrics("/metrics"), "queue_messages"))

        self.agree("messages", compare)

    def test_replicas(self):
        def compare(node):
            members = node.rows("quorum_status", "single")
            status = get(node, "/queues/quorum/%2F/single/status")
            groups = [row for row in _of_vhosts(node, "list_queues") if row["type"] == "quorum"]
            replicas = [labels["membership"] for labels, _ in self.metrics()["queue_info"]
                        if labels["queue"] == "single"]
            return (differences(members, status, ("Node Name",), ("Raft State", "Term")) +
                    differences([row | {"members": len(row["members"])} for row in groups], get(node, "/raft-groups"),
                                ("vhost", "name"), ("leader", "members")) +
                    unequal("roles", sorted(row["Raft State"] for row in members), sorted(replicas)))

        self.agree("replicas", compare)

    def test_exchanges(self):
        self.agree_on_rows(lambda node: _of_vhosts(node, "list_exchanges"), "/exchanges", ("vhost", "name"),
                           ("type", "arguments", "policy"))

    def test_bindings(self):
        self.agree_on_rows(lambda node: _renamed(_of_vhosts(node, "list_bindings"), source_name="source",
                                                 destination_name="destination", destination_kind="destination_type"),
                           "/bindings", ("vhost", "source", "destination_type", "destination", "routing_key"),
                           ("arguments",))

    def test_connections(self):
        self.agree_on_rows(lambda node: listed(node, "list_connections"), "/connections", ("node", "name"),
                           ("user", "vhost", "protocol", "state", "channels", "client_properties"))

    def test_channels(self):
        def rows(node):  # The connections of links on different nodes may have the same name.
            return [row | {"node": row["pid"][1:].split(".")[0]} for row in listed(node, "list_channels")]

        self.agree_on_rows(rows, "/channels", ("node", "name"),
                           ("user", "confirm", "consumer_count", "messages_unacknowledged", "prefetch_count"))

    def test_consumers(self):
        def compare(node):
            rows = _of_vhosts(node, "list_consumers")
            states = sorted(row["activity_status"] for row in rows if row["queue_name"] == "single")
            by_http = [row | {"queue_name": row["queue"]["name"]} for row in get(node, "/consumers")]
            return (differences(rows, by_http, ("queue_name", "consumer_tag"), ("active", "activity_status")) +
                    unequal("single", ["single_active", "waiting"], states))

        self.agree("consumers", compare)

    def test_totals(self):
        def compare(node):
            overview, metrics = get(node, "/overview")["object_totals"], self.metrics("/metrics")
            rows = {kind: _of_vhosts(node, f"list_{kind}") for kind in ("queues", "consumers", "exchanges")}
            rows |= {kind: listed(node, f"list_{kind}") for kind in ("connections", "channels")}
            own = samples([node], "/metrics")  # Each node counts all exchanges and vhosts.
            return unequal("vhosts", len(VHOSTS), total(own, "vhosts")) + [
                text for kind in rows for text in
                unequal(kind, len(rows[kind]), overview[kind], total(own if kind == "exchanges" else metrics, kind))]

        self.agree("totals", compare)

    def test_users_and_vhosts(self):
        self.agree_on_rows(lambda node: _renamed(listed(node, "list_users"), user="name"), "/users", ("name",),
                           ("tags",))
        self.agree_on_rows(lambda node: listed(node, "list_vhosts"), "/vhosts", ("name",), ("description", "tags"))

    def test_permissions(self):
        self.agree_on_rows(lambda node: _of_vhosts(node, "list_permissions"), "/permissions", ("vhost", "user"),
                           ("configure", "write", "read"))
        self.agree_on_rows(lambda node: _of_vhosts(node, "list_topic_permissions"), "/topic-permissions",
                           ("vhost", "user", "exchange"), ("write", "read"))
        for user in ("app", ADMIN[0]):
            self.agree_on_rows(lambda node: listed(node, "list_user_permissions", user),
                               f"/users/{quoted(user)}/permissions", ("vhost",), ("configure", "write", "read"))
        self.agree_on_rows(lambda node: listed(node, "list_user_topic_permissions", "app"),
                           "/users/app/topic-permissions", ("vhost", "exchange"), ("write", "read"))

    def test_policies(self):
        for command, path in (("list_policies", "/policies"), ("list_operator_policies", "/operator-policies")):
            self.agree_on_rows(lambda node: _of_vhosts(node, command), path, ("vhost", "name"),
                               ("pattern", "apply-to", "definition", "priority"))

    def test_parameters(self):
        self.agree_on_rows(lambda node: _of_vhosts(node, "list_parameters"), "/parameters",
                           ("vhost", "component", "name"), ("value",))
        self.agree_on_rows(lambda node: listed(node, "list_global_parameters"), "/global-parameters", ("name",),
                           ("value",))

    def test_limits(self):
        for kind in ("vhost", "user"):
            self.agree_on_rows(lambda node: _renamed(node.rows(f"list_{kind}_limits", "--global"), limits="value"),
                               f"/{kind}-limits", (kind,), ("value",))

    def test_shovels(self):
        self.agree_on_rows(lambda node: _renamed(listed(node, "shovel_status"), last_changed="timestamp",
                                                 source="src_uri", source_queue="src_queue",
                                                 destination="dest_uri", destination_queue="dest_queue"),
                           "/shovels", ("vhost", "name"), ("state", "type", "src_queue", "dest_queue"))
        self.assertEqual(total(self.metrics("/metrics"), "shovel_dynamic", status="running"), 1)

    def test_federation_links(self):
        self.agree_on_rows(lambda node: _renamed(listed(node, "federation_status"), last_changed="timestamp"),
                           "/federation-links", ("vhost", "id"), ("status", "upstream", "exchange", "uri"))
        self.assertEqual(total(self.metrics("/metrics"), "federation_links", status="running"), 1)

    def test_features(self):
        self.agree_on_rows(lambda node: listed(node, "list_feature_flags"), "/feature-flags", ("name",), ("state",))
        self.agree_on_rows(lambda node: listed(node, "list_deprecated_features"), "/deprecated-features", ("name",))
        self.agree_on_rows(lambda node: listed(node, "list_deprecated_features", "--used"),
                           "/deprecated-features/used", ("name",))

    def test_listeners_plugins_and_resources_of_nodes(self):
        def compare(node):
            row, status, metrics = get(node, f"/nodes/{node.member}"), node.rows("status"), samples([node], "/metrics")
            plugins = node.ctl("list", "-e", "-m", "-q", program="rabbitmq-plugins").split()
            listeners = _renamed(node.rows("listeners"), interface="ip_address")
            in_overview = [each for each in get(node, "/overview")["listeners"] if each["node"] == node.member]
            return (differences(listeners, row["listeners"], ("protocol", "port"), ("node", "ip_address")) +
                    differences(listeners, in_overview, ("protocol", "port")) +
                    unequal("plugins", sorted(plugins), sorted(row["enabled_plugins"])) +
                    unequal("pid", status["runtime"]["os_pid"], int(row["os_pid"])) +
                    unequal("memory", status["memory"]["limit_bytes"], row["mem_limit"],
                            total(metrics, "resident_memory_limit_bytes")) +
                    unequal("disk", status["disk"]["limit_bytes"], row["disk_free_limit"],
                            total(metrics, "disk_space_available_limit_bytes")) +
                    unequal("files", status["file_descriptors"]["limit"], row["fd_total"],
                            total(metrics, "process_max_fds")))

        self.agree("the node", compare)
