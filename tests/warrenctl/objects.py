"""Tests of the commands for the objects of one node: users, virtual hosts, queues and connections."""

import csv
import io
import json
import os
import pathlib
import tempfile
import unittest

from tests.harness.amqp import wire
from tests.harness.definitions import ADMIN
from tests.harness.waiting import await_that
from tests.harness.warren import Node

_node = None  # Each class runs in a process of its own.


def ctl(*words, **choices):
    return _node.ctl(*words, **choices)


def rows(*words):
    return _node.rows(*words)


class WithNode(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        global _node
        _node = cls.enterClassContext(Node("tested", {"default_user": "unused", "default_pass": "secret"}))


class WithClient(WithNode):
    def setUp(self):
        self.client = _node.client()
        self.addCleanup(self.client.close)

    def queue(self, name, *bodies, **arguments):
        """Declares the queue and publishes these messages to it."""
        self.client.ask("queue.declare", {"queue": name, "durable": True, "arguments": arguments})
        self.client.ask("confirm.select", {})
        for body in bodies:
            self.client.publish("", name, body)
            self.assertEqual(self.client.next().name, "basic.ack")
        self.addCleanup(ctl, "delete_queue", name)


class NodeTest(WithNode):
    def test_status_tells_what_the_node_is(self):
        status = rows("status")
        self.assertTrue(status["runtime"]["node"].startswith("warren@"))
        self.assertEqual((status["runtime"]["data_directory"], status["data_directory"]), (_node.data, _node.data))
        self.assertEqual(status["rabbitmq_version"], ctl("server_version").strip())
        self.assertGreater(status["memory"]["used_bytes"], 0)
        self.assertIn(_node.port, [each["port"] for each in status["listeners"]])
        self.assertIn("Node data directory: " + _node.data, ctl("status"))

    def test_the_cluster_has_one_member_that_runs(self):
        status = rows("cluster_status")
        self.assertEqual([each["running"] for each in status["members"]], [True])

    def test_health(self):
        self.assertIn("answers", ctl("ping"))
        self.assertEqual(ctl("ping", "-q"), "")
        ctl("check_running")
        ctl("check_local_alarms")
        ctl("check_alarms")
        ctl("node_health_check")
        ctl("check_port_connectivity")
        ctl("check_port_connectivity", "--address", "127.0.0.1")
        ctl("check_if_metadata_store_is_initialized")
        ctl("check_if_metadata_store_is_initialized_with_data")
        self.assertEqual(rows("alarms"), [])
        self.assertEqual(rows("listeners", "port")[0], {"port": _node.port})

    def test_the_configuration_has_no_secrets(self):
        settings = {row["key"]: row["value"] for row in rows("environment")}
        self.assertEqual(settings["data_dir"], _node.data)
        self.assertEqual(settings["default_pass"], "<redacted>")

    def test_a_node_that_does_not_run_is_named(self):
        with tempfile.TemporaryDirectory() as nobody:
            self.assertIn(nobody, ctl("list_queues", target=nobody, code=69))

    def test_the_socket_is_for_its_owner(self):
        self.assertEqual(os.stat(os.path.join(_node.data, "admin.sock")).st_mode & 0o777, 0o600)

    def test_it_answers_to_rabbitmqs_names(self):
        for name in ("rabbitmqctl", "rabbitmq-queues", "rabbitmq-streams", "rabbitmq-diagnostics", "rabbitmq-upgrade"):
            self.assertIn("answers", ctl("ping", program=name))


class UserTest(WithNode):
    def test_a_user_from_its_first_password_to_its_end(self):
        ctl("add_user", "ann", stdin="first\n")
        self.addCleanup(ctl, "delete_user", "ann", code=67)
        self.assertIn("no password", ctl("add_user", "nobody", stdin="", code=65))
        ctl("authenticate_user", "ann", "first")
        self.assertIn("ann", ctl("add_user", "ann", "x", code=70))
        ctl("change_password", "ann", "second")
        self.assertNotIn("first", ctl("authenticate_user", "ann", "first", code=65))
        ctl("set_user_tags", "ann", "monitoring", "policymaker")
        self.assertIn({"user": "ann", "tags": ["monitoring", "policymaker"]}, rows("list_users"))
        self.assertIn("ann\t[monitoring, policymaker]\n", ctl("list_users", "-s"))
        ctl("set_user_tags", "ann")
        self.assertIn({"user": "ann", "tags": []}, rows("list_users"))
        ctl("clear_password", "ann")
        ctl("authenticate_user", "ann", "second", code=65)
        ctl("delete_user", "ann")
        self.assertIn("no user 'ann'", ctl("change_password", "ann", "x", code=67))

    def test_limits_are_changed_one_by_one(self):
        ctl("add_user", "bob", "x")
        self.addCleanup(ctl, "delete_user", "bob")
        ctl("set_user_limits", "bob", '{"max-connections": 5}')
        ctl("set_user_limits", "bob", '{"max-channels": 7}')
        wanted = {"user": "bob", "limits": {"max-connections": 5, "max-channels": 7}}
        self.assertEqual(rows("list_user_limits"), [wanted])
        ctl("clear_user_limits", "bob", "max-channels")
        self.assertEqual(rows("list_user_limits", "--user", "bob")[0]["limits"],
                         {"max-connections": 5})
        self.assertEqual(ctl("list_user_limits", "--user", "bob"), '{"max-connections":5}\n')
        self.assertIn("max-channels", ctl("set_user_limits", "bob", '{"max": 1}', code=65))

    def test_permissions(self):
        ctl("add_user", "eve", "x")
        self.addCleanup(ctl, "delete_user", "eve")
        ctl("set_permissions", "eve", "^a", "^b", ".*")
        wanted = {"vhost": "/", "configure": "^a", "write": "^b", "read": ".*"}
        self.assertEqual(rows("list_user_permissions", "eve"), [wanted])
        self.assertIn("eve", [row["user"] for row in rows("list_permissions", "-p", "/")])
        ctl("set_topic_permissions", "eve", "amq.topic", "^x", "^y")
        wanted = {"user": "eve", "exchange": "amq.topic", "write": "^x", "read": "^y"}
        self.assertEqual(rows("list_topic_permissions"), [wanted])
        self.assertEqual(len(rows("list_user_topic_permissions", "eve")), 1)
        ctl("clear_topic_permissions", "eve")
        ctl("clear_permissions", "eve")
        self.assertEqual(rows("list_user_permissions", "eve"), [])
        ctl("set_permissions", "nobody", "", "", "", code=67)
        ctl("set_permissions", "eve", "", "", "", "-p", "no queue", code=65)
        ctl("set_permissions", "eve", "(", "", "", code=69)


class VhostTest(WithNode):
    def test_a_virtual_host_from_its_beginning_to_its_end(self):
        ctl("add_vhost", "v", "--description", "for tests", "--tags", "a,b")
        ctl("set_vhost_limits", "-p", "v", '{"max-queues": 3}')
        self.assertEqual(rows("list_vhost_limits", "-p", "v"),
                         [{"vhost": "v", "limits": {"max-queues": 3}}])
        self.assertEqual(len(rows("list_vhost_limits", "--global")), 1)
        self.assertEqual(ctl("list_vhost_limits", "-p", "v"), '{"max-queues":3}\n')
        self.assertIn(["v", "max-queues", "0", "3", "0.0", "false"],
                      [line.split("\t") for line in ctl("list_vhost_quotas", "-p", "v").splitlines()])
        self.assertLessEqual({"/", "v"}, {row["vhost"] for row in rows("list_vhost_quotas", "--global")})
        ctl("list_vhost_quotas", "-p", "missing", code=65)
        ctl("clear_vhost_limits", "-p", "v")
        self.assertEqual(ctl("list_vhost_limits", "-p", "v"), "{}\n")
        self.assertEqual(rows("list_vhost_limits", "-p", "v"), [])
        ctl("set_vhost_tags", "v", "c")
        self.assertIn({"name": "v", "description": "for tests", "tags": ["c"]},
                      rows("list_vhosts", "name", "description", "tags"))
        self.assertIn("'odd'", ctl("add_vhost", "w", "--default-queue-type", "odd", code=69))
        ctl("enable_vhost_deletion_protection", "v")
        self.assertIn("protected", ctl("delete_vhost", "v", code=69))
        ctl("disable_vhost_deletion_protection", "v")
        ctl("update_vhost_metadata", "v", "--protected-from-deletion=true")
        ctl("delete_vhost", "v", code=69)
        ctl("update_vhost_metadata", "v", "--protected-from-deletion=perhaps", code=65)
        ctl("update_vhost_metadata", "v", "--protected-from-deletion=false")
        ctl("delete_vhost", "v")
        self.assertIn("no virtual host 'v'", ctl("list_queues", "-p", "v", code=65))

    def test_policies(self):
        for kind in ("policy", "operator_policy"):
            plural = kind.replace("policy", "policies")
            ctl(f"set_{kind}", "p", "^q", '{"max-length": 5}', "--priority", "3", "--apply-to",
                "queues")
            self.assertEqual(rows(f"list_{plural}"), [{
                "vhost": "/", "name": "p", "pattern": "^q", "apply-to": "queues",
                "definition": {"max-length": 5}, "priority": 3}])
            ctl(f"clear_{kind}", "p")
            self.assertEqual(rows(f"list_{plural}"), [])
        ctl("set_policy", "p", "^q", "max-length", code=65)
        ctl("set_policy", "p", "^q", "{}", "--priority", "high", code=65)

    def test_parameters(self):
        self.assertIn('Key "dest-uri" not found in s',
                      ctl("set_parameter", "shovel", "s", '{"src-uri": "amqp://"}', code=65))
        self.assertIn("max-hops should be a number",
                      ctl("set_parameter", "federation-upstream", "u",
                          '{"uri": "amqp://", "max-hops": "2"}', code=65))
        self.assertEqual(rows("list_parameters"), [])
        ctl("set_parameter", "shovel", "s", json.dumps({
            "src-uri": "amqp://", "src-queue": "shovelled", "src-predeclared": True,
            "dest-uri": "amqp://", "dest-queue": "shovelled"}))
        await_that(lambda: [row["name"] for row in rows("shovel_status")] == ["s"], "the shovel is listed")
        ctl("restart_shovel", "s")
        ctl("limit_shovel", "s", "100")
        ctl("pause_shovel", "s")
        changed = rows("list_parameters")[0]["value"]
        self.assertEqual((changed["rate-limit"], changed["paused"]), (100, True))
        ctl("limit_shovel", "s", "0")
        ctl("resume_shovel", "s")
        self.assertFalse({"rate-limit", "paused"} & set(rows("list_parameters")[0]["value"]))
        ctl("delete_shovel", "s")
        ctl("delete_shovel", "s", code=65)
        ctl("clear_parameter", "shovel", "s", code=65)
        ctl("set_global_parameter", "g", "[1, 2]")
        self.assertIn({"name": "g", "value": [1, 2]}, rows("list_global_parameters"))
        ctl("clear_global_parameter", "g")

    def test_definitions_come_back(self):
        with tempfile.TemporaryDirectory() as folder:
            file = os.path.join(folder, "definitions.json")
            ctl("add_vhost", "kept")
            ctl("export_definitions", file)
            self.assertEqual(os.stat(file).st_mode & 0o777, 0o600)
            ctl("delete_vhost", "kept")
            ctl("import_definitions", file)
            self.assertIn({"name": "kept"}, rows("list_vhosts"))
            text = pathlib.Path(file).read_text(encoding="utf-8")
            ctl("import_definitions", "-p", "kept", file)  # The definitions name their virtual hosts.
            self.assertEqual(json.loads(ctl("export_definitions", "-")), json.loads(text))
            ctl("import_definitions", stdin=text)
            ctl("export_definitions", "-p", "kept", file)
            ctl("import_definitions", "-p", "nosuch", file, code=65)
            ctl("set_policy", "-p", "kept", "lost", "^x$", '{"max-length": 1}')
            ctl("export_definitions", "-p", "kept", file)
            ctl("clear_policy", "-p", "kept", "lost")
            ctl("import_definitions", "-p", "kept", file)
            self.assertEqual([row["name"] for row in rows("list_policies", "-p", "kept")], ["lost"])
            ctl("import_definitions", "-p", "kept", stdin=json.dumps({"policies": [
                {"vhost": "/", "name": "named", "pattern": "^x$", "definition": {"max-length": 1}}]}))
            ctl("clear_policy", "named")
            ctl("delete_vhost", "kept")
        self.assertIn("no migration is in progress", ctl("migrate", "status", code=69))
        self.assertIn("has no standby", ctl("standby", "check", code=69))
        self.assertIn('parameters[0].value: Key "uri" not found in s',
                      ctl("import_definitions", code=65, stdin=json.dumps({"parameters": [
                          {"vhost": "/", "component": "federation-upstream", "name": "s", "value": {}}]})))
        self.assertIn("queues[0].name", ctl("import_definitions", "-", code=65,
                                            stdin='{"queues": [{"name": 5, "vhost": "/"}]}'))


class FederationTest(WithClient):
    def test_an_exchange_follows_one_in_another_vhost(self):
        ctl("add_vhost", "upstream")
        self.addCleanup(ctl, "delete_vhost", "upstream")
        ctl("set_parameter", "federation-upstream", "up", '{"uri": "amqp:///upstream"}')
        self.addCleanup(ctl, "clear_parameter", "federation-upstream", "up")
        ctl("set_policy", "federated", r"^federated\.", '{"federation-upstream": "up"}', "--apply-to", "exchanges")
        self.addCleanup(ctl, "clear_policy", "federated")
        self.client.ask("exchange.declare", {"exchange": "federated.x", "type": "fanout", "durable": True})
        links = await_that(lambda: [row for row in rows("federation_status") if row["status"] == "running"],
                           lambda: f"the link runs: {rows('federation_status')}")
        self.assertEqual((links[0]["exchange"], links[0]["upstream"]), ("federated.x", "up"))
        ctl("restart_federation_link", links[0]["id"])
        ctl("restart_federation_link", "nosuch", code=65)
        ctl("limit_upstream", "up", "100")
        ctl("pause_upstream", "up")
        await_that(lambda: [row["status"] for row in rows("federation_status")] == ["paused"],
                   lambda: f"the link is paused: {rows('federation_status')}")
        ctl("resume_upstream", "up")
        ctl("pause_upstream", "nosuch", code=65)


class QueueTest(WithClient):
    def test_queues_are_listed_with_the_columns_asked_for(self):
        self.queue("lists", b"one", b"three")
        self.assertIn({"name": "lists", "messages": 2}, rows("list_queues"))
        self.assertIn("lists\t2\n", ctl("list_queues", "-q"))
        table = list(csv.DictReader(io.StringIO(
            ctl("list_queues", "name", "message_bytes", "state", "memory", "--formatter", "csv"))))
        self.assertIn({"name": "lists", "message_bytes": "8", "state": "running", "memory": ""},
                      table)
        self.assertEqual(rows("list_queues", "--offline"), [])
        self.assertIn("messages_ready", ctl("list_queues", "message_ready", code=64))

    def test_a_message_is_looked_at(self):
        self.queue("peeked", b"one", b"two")
        message = rows("peek", "peeked", "2")
        self.assertEqual((message["payload"], message["routing_key"]), ("two", "peeked"))
        ctl("peek", "peeked", "3", code=65)
        self.assertIn({"name": "peeked", "messages": 2}, rows("list_queues"))

    def test_the_policies_of_a_queue_are_merged(self):
        self.queue("governed")
        ctl("set_policy", "short", "^governed$", '{"max-length": 5, "expires": 60000}')
        self.addCleanup(ctl, "clear_policy", "short")
        ctl("set_operator_policy", "shorter", "^governed$", '{"max-length": 3}')
        self.addCleanup(ctl, "clear_operator_policy", "shorter")
        merged = {"max-length": 3, "expires": 60000}
        self.assertIn({"name": "governed", "effective_policy_definition": merged},
                      rows("list_queues", "name", "effective_policy_definition"))

    def test_messages_that_wait_for_a_retry_are_counted(self):
        self.queue("retries", b"one", **{"x-queue-type": wire.Value("S", "quorum"),
                                         "x-delayed-retry-type": wire.Value("S", "all"),
                                         "x-delayed-retry-min": wire.Value("I", 60000)})
        got = self.client.ask("basic.get", {"queue": "retries"})
        self.client.say("basic.nack", {"delivery-tag": got.fields["delivery-tag"], "requeue": True})
        self.assertEqual(self.client.ask("basic.get", {"queue": "retries"}).name, "basic.get-empty")
        counted = {"name": "retries", "messages": 1, "messages_ready": 0, "messages_delayed": 1}
        self.assertIn(counted, rows("list_queues", *counted))

    def test_queues_are_purged_and_deleted(self):
        self.queue("purged", b"one")
        ctl("delete_queue", "purged", "--if-empty", code=64)
        self.assertIn("had 1 messages", ctl("purge_queue", "purged"))
        self.client.ask("basic.consume", {"queue": "purged"})
        ctl("delete_queue", "purged", "-u", code=64)
        ctl("purge_queue", "nothing", code=65)

    def test_a_quorum_queue_has_members(self):
        self.queue("quorum", **{"x-queue-type": wire.Value("S", "quorum")})
        await_that(lambda: rows("quorum_status", "quorum")[0]["Raft State"] == "leader", "the queue has its leader")
        member = rows("quorum_status", "quorum")[0]
        self.assertEqual((member["Raft State"], member["Membership"]), ("leader", "voter"))
        self.queue("classic")
        self.assertIn("not a quorum queue", ctl("quorum_status", "classic", code=65))

    def test_routes_are_traced(self):
        self.queue("traced")
        self.client.ask("queue.bind", {"queue": "traced", "exchange": "amq.topic",
                                       "routing-key": "a.#"})
        self.assertIn({"name": "amq.topic", "type": "topic"}, rows("list_exchanges"))
        bound = [row["source_name"] for row in rows("list_bindings")
                 if row["destination_name"] == "traced"]
        self.assertEqual(bound, ["", "amq.topic"])
        wanted = [{"kind": "queue", "name": "traced", "type": "classic"}]
        self.assertEqual(rows("trace_route", "amq.topic", "a.b"), wanted)
        self.assertEqual(rows("trace_route", "", "traced"), wanted)
        self.assertEqual(rows("trace_route", "amq.topic", "c", "--headers", '{"CC": ["a"]}'), wanted)
        self.assertIn("no queue", ctl("trace_route", "amq.topic", "c"))


class ConnectionTest(WithClient):
    def test_connections_and_what_is_on_them(self):
        self.queue("consumed")
        self.client.ask("basic.qos", {"prefetch-count": 9})
        self.client.ask("basic.consume", {"queue": "consumed", "consumer-tag": "tag"})
        connection = rows("list_connections", "pid", "user", "state", "protocol")[-1]
        self.assertEqual((connection["user"], connection["state"]), (ADMIN[0], "running"))
        self.assertIn('{"product","scenarios"}', ctl("list_connections", "client_properties"))
        self.assertEqual(rows("list_stomp_connections"), [])
        channel = rows("list_channels", "pid", "connection", "confirm", "consumer_count")[-1]
        self.assertEqual(channel, {"pid": channel["pid"], "connection": connection["pid"],
                                   "confirm": True, "consumer_count": 1})
        self.assertEqual(rows("list_consumers"), [{
            "queue_name": "consumed", "channel_pid": channel["pid"], "consumer_tag": "tag",
            "ack_required": True, "prefetch_count": 9, "active": True, "arguments": {}}])

    def test_a_connection_is_closed_with_a_reason(self):
        pid = rows("list_connections", "pid")[-1]["pid"]
        ctl("close_connection", pid, "maintenance")
        close = self.client.next(channel=0)
        self.assertEqual((close.name, close.fields["reply-code"]), ("connection.close", 320))
        self.assertIn("maintenance", close.fields["reply-text"])
        ctl("close_connection", "<nobody.1>", "x", code=65)

    def test_all_connections_are_closed(self):
        ctl("add_vhost", "quiet")
        self.addCleanup(ctl, "delete_vhost", "quiet")
        self.assertIn("0 connections", ctl("close_all_connections", "-p", "quiet", "x"))
        ctl("close_all_connections", "--global", "--per-connection-delay", "1", "bye")
        self.assertIn("bye", self.client.next(channel=0).fields["reply-text"])
