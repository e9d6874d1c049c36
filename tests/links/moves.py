"""What a migration keeps of messages and queues, in both directions. The old cluster is a Warren node, or RabbitMQ."""

import contextlib
import json
import re

from tests.harness import runner
from tests.harness.amqp.wire import Value
from tests.harness.waiting import await_that
from tests.links.clusters import WITH_RABBITMQ, start_rabbitmq
from tests.links.disguise import as_rabbitmq
from tests.links.migration import PASSWORD, USER, MigrationTest, policy, queue

NEW_SETTINGS = {"default_queue_type": "quorum", "message_interceptors.incoming.set_header_timestamp.overwrite": "true",
                "message_interceptors.incoming.set_header_routing_node.overwrite": "true"}


def exchange(name):
    return {"vhost": "/", "name": name, "type": "topic", "durable": True, "auto_delete": False, "arguments": {}}


def binding(source, destination):
    return {"vhost": "/", "source": source, "destination": destination, "destination_type": "queue", "routing_key": "#",
            "arguments": {}}


def seen(frame):
    """Returns all that a consumer can see of a message."""
    return frame.fields["exchange"], frame.fields["routing-key"], frame.properties, frame.body


class MoveTest(MigrationTest):
    def connect(self, broker, **settings):
        return self.enterContext(contextlib.closing(broker.client(**settings)))

    def send(self, client, source, key, body, **properties):
        client.ask("confirm.select", {})
        client.publish(source, key, body, **properties)
        self.assertEqual(client.next().name, "basic.ack")

    def consume(self, broker, name, prefetch=0):
        client = self.connect(broker)
        client.ask("basic.qos", {"prefetch-count": prefetch})
        self.assertEqual(client.ask("basic.consume", {"queue": name, "consumer-tag": "c"}).name, "basic.consume-ok")
        return client

    def receive(self, client):
        frame = client.next(30)
        self.assertEqual(frame and frame.name, "basic.deliver")
        return frame

    def back(self, *words, code=0):
        url = f"http://{USER}@127.0.0.1:{self.old.management_port}"
        return self.new.ctl("migrate", "back", url, *words, stdin=PASSWORD, code=code)

    def moved(self, direction, name):
        records = [row["value"] for row in self.new.rows("list_global_parameters") if "-moved-" in row["name"]]
        return sum(record[direction].get(name, 0) for record in records)

    def await_links(self, state):
        await_that(lambda: {row["link"] for row in self.status().values()} == {state}, f"all links are {state}")

    def await_links_of(self, *names):
        """`start` and `back` return before the links run."""
        await_that(lambda: set(names) <= {name for name, row in self.status().items() if row["link"] == "running"},
                   f"the links of {names} run")

    def check_messages_stay_as_they_are(self):
        self.api("POST", "definitions", {
            "exchanges": [exchange("shop"), exchange("retry"), exchange("parked")],
            "queues": [queue("orders", dead_letter_exchange="retry"), queue("wait", dead_letter_exchange="parked"),
                       queue("end"), queue("bystander")],
            "bindings": [binding("shop", "orders"), binding("retry", "wait"), binding("parked", "end")]})
        client = self.old.client()
        self.send(client, "shop", "order.created", b"1", priority=3, timestamp=7, **{"user-id": USER},
                  headers={"CC": Value("A", [Value("S", "bystander")])})
        tag = client.ask("basic.get", {"queue": "orders"}).fields["delivery-tag"]
        client.say("basic.reject", {"delivery-tag": tag, "requeue": False})
        before = await_that(lambda: (got := client.ask("basic.get", {"queue": "wait"})).name == "basic.get-ok" and got,
                            "a dead letter")
        client.close()

        self.migrate("start")
        consumer = self.consume(self.new, "wait")
        after = self.receive(consumer)

        self.assertEqual(seen(after), seen(before))
        consumer.say("basic.reject", {"delivery-tag": after.fields["delivery-tag"], "requeue": False})
        client = self.connect(self.new)
        dead = self.get(client, "end")
        self.assertEqual((dead.fields["routing-key"], len(dead.properties["headers"]["x-death"].data)),
                         ("order.created", 2))
        self.assertTrue(self.is_empty(client, "bystander"))
        await_that(lambda: self.moved("in", "wait") == 1, "the message is counted")

    def check_queues_keep_their_type(self):
        declarations = {"plain": {}, "lazy": {"x-queue-mode": Value("S", "lazy")}, "ranked": {"x-max-priority": Value("I", 4)}}

        def declare(broker, names):
            client = self.connect(broker)
            for name in names:
                answer = client.ask("queue.declare", {"queue": name, "durable": True, "arguments": declarations.get(name, {})})
                self.assertEqual(answer.name, "queue.declare-ok", answer.fields)

        declare(self.old, declarations)
        self.migrate("start")

        declare(self.new, [*declarations, "later"])
        types = {row["name"]: row["type"] for row in self.new.rows("list_queues", "name", "type")}
        self.assertEqual({types[name] for name in [*declarations, "later"]}, {"classic"})

    def check_auto_delete_queue_keeps_its_backlog(self, *options):
        bodies = [b"%d" % number for number in range(10)]
        self.api("POST", "definitions", {"queues": [queue("brief", auto_delete=True)]})
        self.fill(self.old, "brief", bodies)
        first = self.consume(self.old, "brief", prefetch=1)
        self.receive(first)
        self.migrate("start", *options)
        self.assertEqual(self.length(first, "brief"), 9)

        first.ask("basic.cancel", {"consumer-tag": "c"})
        first.close()
        self.assertEqual(self.connect(self.old).ask("queue.declare", {"queue": "brief", "passive": True}).name,
                         "queue.declare-ok")

        second = self.consume(self.new, "brief")
        self.assertEqual(sorted(self.receive(second).body for _ in bodies), bodies)

    def check_start_refuses_an_auto_delete_queue_with_a_backlog(self):
        names = ("behind", "replies", "unread")
        self.api("POST", "definitions", {"queues": [queue(name, auto_delete=True) for name in names]})
        for name in ("behind", "unread"):
            self.fill(self.old, name, [b"1", b"2"])
        self.consume(self.old, "replies")
        self.receive(self.consume(self.old, "behind", prefetch=1))

        refusal = self.migrate("start", code=69).stderr

        self.assertEqual([name for name in names if f"'{name}'" in refusal], ["behind"])
        self.assertEqual(self.new.rows("list_queues"), [])
        self.migrate("start", "--accept-auto-delete")
        self.assertIn("'behind' in vhost '/' is an auto-delete queue with messages", self.migrate("status").stderr)

    def check_expiring_queues_keep_their_backlog(self):
        kinds = ("classic", "quorum")
        self.api("POST", "definitions", {"queues": [queue(name, name) for name in kinds]})
        first = [self.consume(self.old, name, prefetch=1) for name in kinds]
        for name in kinds:
            self.fill(self.old, name, [b"old"] * 3)
        self.migrate("start")
        second = []
        for name in kinds:
            self.fill(self.new, name, [b"new"] * 2)  # So no consumer waits for the link.
            second.append(self.consume(self.new, name, prefetch=1))
        self.await_links_of(*kinds)
        expiry = {"policies": [{**policy("brief", {"expires": 6000}), "pattern": "^(classic|quorum)$"}]}
        self.new.ctl("import_definitions", stdin=json.dumps(expiry))
        self.api("POST", "definitions", expiry)
        for client in first:
            client.close()
        self.new.ctl("import_definitions", stdin=json.dumps({"queues": [queue("full"), queue("abandoned")]}))
        self.fill(self.new, "full", [b"1"])
        self.new.ctl("set_policy", "short", "^(full|abandoned)$", '{"expires": 2000}')
        self.api("POST", "definitions", {"queues": [queue("clock", expires=8000)]})
        await_that(lambda: self.old.api("GET", "/queues/%2F/clock")[0] == 404, "an unused queue has expired")

        await_that(lambda: "abandoned" not in self.new.ctl("list_queues", "name"), "an empty queue expires here")
        self.assertIn("full", self.new.ctl("list_queues", "name"))
        for client in second:
            bodies = []
            for _ in range(5):
                frame = self.receive(client)
                bodies.append(frame.body)
                client.say("basic.ack", {"delivery-tag": frame.fields["delivery-tag"]})
            self.assertEqual(sorted(bodies), [b"new"] * 2 + [b"old"] * 3)

    def check_an_expired_queue_gets_its_bindings_again(self):
        self.api("POST", "definitions", {"exchanges": [exchange("feed")], "queues": [queue("session", expires=600000)],
                                         "bindings": [binding("feed", "session")]})
        self.migrate("start")
        consumer = self.consume(self.new, "session")
        self.api("DELETE", "queues/%2F/session")  # As if it had expired while its link was down.
        await_that(lambda: self.api("GET", "exchanges/%2F/feed/bindings/source"), "the link has bound it again")
        self.send(self.connect(self.old), "feed", "a.key", b"1")
        self.assertEqual(self.receive(consumer).body, b"1")

    def check_no_delivery_limit(self, name):
        self.queue(self.connect(self.new), name, queue_type="quorum")
        self.fill(self.new, name, [b"1"])
        consumer = self.consume(self.new, name)
        for _ in range(25):
            consumer.say("basic.reject", {"delivery-tag": self.receive(consumer).fields["delivery-tag"], "requeue": True})

    def check_back(self):
        self.new.ctl("import_definitions", stdin=json.dumps({
            "vhosts": [{"name": "/", "default_queue_type": "classic"}],
            "exchanges": [exchange("since")], "queues": [queue("busy", "quorum"), queue("idle")],
            "bindings": [binding("since", "busy"), binding("since", "idle")],
            "policies": [policy("busy", {"max-length": 9, "standby": False})]}))
        publisher = self.new.client()
        self.send(publisher, "since", "a.key", b"1", priority=2)
        self.assertIn("does not have standby", self.back("--check"))
        self.assertNotIn("busy", [each["name"] for each in self.api("GET", "queues")])

        self.back()
        consumer = self.consume(self.old, "busy")
        message = self.receive(consumer)
        self.assertEqual((message.fields["routing-key"], message.properties["priority"]), ("a.key", 2))
        self.assertEqual(self.length(publisher, "idle"), 1)
        self.assertEqual(self.api("GET", "policies/%2F/busy")["definition"], {"max-length": 9})
        self.assertIn("is still connected", self.migrate("finish", code=69).stderr)
        publisher.close()
        self.await_clients_gone()
        self.migrate("finish")

        self.assertEqual(self.get(self.connect(self.old), "idle").fields["routing-key"], "a.key")
        self.assertEqual([each["name"] for each in self.api("GET", "exchanges") if "migration" in each["name"]], [])
        self.assert_cleaned_up()

    def check_back_leaves_out_quotas(self):
        self.new.ctl("set_vhost_limits", json.dumps({"max-queues": 900, "max-stored-bytes": 10**9, "max-byte-rate": -1}))
        self.new.ctl("add_vhost", "team")
        self.new.ctl("set_vhost_limits", "-p", "team", json.dumps({"max-message-rate": 5000}))

        shown = self.migrate("back").stdout

        self.assertEqual(re.findall(r"does not have the quota (\S+)", shown), ["max-stored-bytes", "max-message-rate"])
        self.assertEqual(self.api("GET", "vhost-limits"), [{"vhost": "/", "value": {"max-queues": 900}}])

    def check_back_names_values_that_rabbitmq_refuses(self):
        refused = {"locator": {"queue-master-locator": "odd"}, "segment": {"stream-max-segment-size-bytes": 4 * 10**9}}
        if self.migrate("back", "--check").stdout.count("RabbitMQ 3."):
            refused |= {"mode": {"ha-mode": "exactly"}, "sync": {"ha-mode": "all", "ha-sync-mode": "odd"}}
        self.new.ctl("import_definitions", stdin=json.dumps({
            "policies": [policy(name, keys) for name, keys in refused.items()],
            "exchanges": [{**exchange("void"), "arguments": {"a": None}}],
            "queues": [queue("led", queue_leader_locator="balanced"), queue("old", "quorum", queue_master_locator="random")]}))
        rows = json.loads(self.migrate("back", "--check", "--formatter", "json", code=69).stdout)
        self.assertEqual({row["subject"].split("'")[1] for row in rows if row["result"] == "fails"}, {*refused, "void"})

        for name in refused:
            self.new.ctl("clear_policy", name)
        self.connect(self.new).ask("exchange.delete", {"exchange": "void"})
        self.assertIn("does not have this x-queue-master-locator", self.migrate("back").stdout)


class WarrenTest(MoveTest):
    def setUp(self):
        self.old = self.start_node("old", management=True)
        self.new = self.start_node("new", NEW_SETTINGS, management=True)

    def test_messages_stay_as_they_are(self):
        self.check_messages_stay_as_they_are()

    def test_queues_keep_their_type(self):
        self.check_queues_keep_their_type()

    def test_an_auto_delete_queue_keeps_its_backlog(self):
        self.check_auto_delete_queue_keeps_its_backlog()

    def test_back_copies_definitions_and_moves_messages_on_demand(self):
        self.check_back()

    def test_start_refuses_an_auto_delete_queue_with_a_backlog(self):
        self.proxy_port = self.enterContext(as_rabbitmq(self.old, "4.2.0"))
        self.check_start_refuses_an_auto_delete_queue_with_a_backlog()

    def test_expiring_queues_keep_their_backlog(self):
        self.check_expiring_queues_keep_their_backlog()

    def test_an_expired_queue_gets_its_bindings_again(self):
        self.check_an_expired_queue_gets_its_bindings_again()

    def test_back_binds_a_queue_again_that_has_expired_before_its_consumer_moved(self):
        self.new.ctl("import_definitions", stdin=json.dumps({
            "exchanges": [exchange("feed")], "queues": [queue("session", "quorum", expires=600000)],
            "bindings": [binding("feed", "session")]}))
        self.consume(self.new, "session")
        self.migrate("back")
        self.await_links_of("session")
        self.api("DELETE", "queues/%2F/session")
        await_that(lambda: self.api("GET", "exchanges/%2F/feed/bindings/source"), "the link has bound it again")

    def test_back_keeps_an_empty_expiring_queue_whose_consumer_has_moved(self):
        kinds = ("classic", "quorum")
        self.new.ctl("import_definitions", stdin=json.dumps({"queues": [queue(name, name) for name in kinds]}))
        first = [self.consume(self.new, name) for name in kinds]
        self.migrate("back")
        for name in kinds:
            self.fill(self.old, name, [b"1", b"2"])  # So no consumer waits for the link.
            self.consume(self.old, name, prefetch=1)
        self.await_links_of(*kinds)
        self.new.ctl("set_policy", "brief", "^(classic|quorum)$", '{"expires": 6000}')
        for client in first:
            client.close()
        self.api("POST", "definitions", {"queues": [queue("clock", expires=8000)]})
        await_that(lambda: self.old.api("GET", "/queues/%2F/clock")[0] == 404, "an unused queue has expired")
        self.assertEqual({row["name"] for row in self.new.rows("list_queues", "name")}, set(kinds))

    def test_default_policies_do_not_reach_moved_queues(self):
        self.new = self.start_node("capped", {f"default_policies.operator.cap.{key}": value for key, value in (
            ("vhost_pattern", ".*"), ("queue_pattern", ".*"), ("max_length", "1"))})
        self.api("POST", "definitions", {"vhosts": [{"name": "shop"}], "queues": [{**queue("q"), "vhost": "shop"}]})
        self.old.ctl("set_permissions", "-p", "shop", USER, ".*", ".*", ".*")
        self.migrate("start")
        self.assertEqual(self.new.rows("list_operator_policies", "-p", "shop"), [])

    def test_abort_keeps_the_routing_key(self):
        self.api("POST", "definitions", {"exchanges": [exchange("x")], "queues": [queue("q")], "bindings": [binding("x", "q")]})
        self.migrate("start")
        with contextlib.closing(self.new.client()) as client:
            self.send(client, "x", "a.key", b"1")
        self.await_clients_gone()
        self.migrate("abort")
        self.assertEqual(self.get(self.connect(self.old)).fields["routing-key"], "a.key")

    def test_abort_returns_the_backlog_of_auto_delete_queues(self):
        prefetches = {"ready": 1, "unacknowledged": 0}
        self.api("POST", "definitions", {"queues": [queue(name, auto_delete=True) for name in prefetches]})
        self.migrate("start")
        for name, prefetch in prefetches.items():
            self.fill(self.new, name, [b"1", b"2"])
            consumer = self.consume(self.new, name, prefetch)
            for _ in range(prefetch or 2):
                self.receive(consumer)
            consumer.ask("basic.cancel", {"consumer-tag": "c"})
            consumer.close()
        self.await_clients_gone()
        self.migrate("abort")
        client = self.connect(self.old)
        self.assertEqual([self.length(client, name) for name in prefetches], [2, 2])

    def test_abort_returns_delayed_messages(self):
        later = {**exchange("later"), "type": "x-delayed-message", "arguments": {"x-delayed-type": "topic"}}
        self.api("POST", "definitions", {"exchanges": [later], "queues": [queue("q")], "bindings": [binding("later", "q")]})
        self.migrate("start")
        with contextlib.closing(self.new.client()) as client:
            self.send(client, "later", "a.key", b"1", headers={"x-delay": Value("I", 8000)})
        self.await_clients_gone()
        self.migrate("abort")
        self.assertEqual(self.drain(self.old, "q"), [b"1"])

    def test_back_gives_no_queue_the_policy_of_another(self):
        self.proxy_port = self.enterContext(as_rabbitmq(self.old, "3.10.8"))
        self.new.ctl("import_definitions", stdin=json.dumps({
            "queues": [queue("a.b", "quorum"), queue("a-b"), queue("exempt", "quorum")],
            "policies": [{**policy("short", {"max-length": 1}), "pattern": "", "apply-to": "quorum_queues"},
                         {**policy("exempt", {"standby": False}), "priority": 1},
                         {**policy("low", {"message-ttl": 1}), "pattern": "^exempt$", "priority": -1}]}))
        self.migrate("back")
        self.assertEqual({row["name"]: row["policy"] or "" for row in self.old.rows("list_queues", "name", "policy")},
                         {"a.b": "short", "a-b": "", "exempt": "exempt"})

    def test_start_after_back_keeps_the_original_policies(self):
        self.proxy_port = self.enterContext(as_rabbitmq(self.old, "3.10.8"))
        self.new.ctl("import_definitions", stdin=json.dumps({
            "queues": [queue("q", "quorum"), *(queue(letter * 250) for letter in "abcde")],
            "policies": [{**policy("many", {"max-length": 9, "standby": False}), "pattern": "", "apply-to": "classic_queues"},
                         {**policy("few", {"max-length": 1}), "pattern": "", "apply-to": "quorum_queues"}]}))
        before = {row["name"]: row for row in self.new.rows("list_policies")}
        self.migrate("back")
        self.api("POST", "definitions", {"queues": [queue("since", "quorum")]})
        self.assertIn("policy 'few' in vhost '/' keeps its list", self.migrate("start").stderr)
        after = {row["name"]: row for row in self.new.rows("list_policies")}
        self.assertEqual((set(after), after["many"], after["few"]["pattern"]), ({"many", "few"}, before["many"], "^(q)$"))

    def test_back_leaves_out_quotas(self):
        self.check_back_leaves_out_quotas()

    def test_back_names_values_that_rabbitmq_refuses(self):
        self.proxy_port = self.enterContext(as_rabbitmq(self.old, "3.10.8"))
        self.check_back_names_values_that_rabbitmq_refuses()

    def test_the_checks_name_limits_and_operator_policies_that_are_in_the_way(self):
        self.proxy_port = self.enterContext(as_rabbitmq(self.old, "3.10.8"))
        for node in (self.old, self.new):
            node.ctl("set_vhost_limits", '{"max-connections": 50}')
        self.new.ctl("set_operator_policy", "full", "", '{"overflow": "reject-publish"}')
        self.assertIn("allows 50 connections", self.migrate("check").stdout)
        shown = self.migrate("back", "--check", code=69).stdout
        self.assertIn("allows 50 connections", shown)
        self.assertIn("accepts overflow only in a policy", shown)

    def test_finish_after_back_names_the_vhosts_that_it_has_not_moved(self):
        self.migrate("back")
        self.new.ctl("add_vhost", "since")
        self.assertIn("has moved nothing from 'since'", self.migrate("finish").stdout)

    def test_an_imported_upstream_cannot_move_messages(self):
        self.new.ctl("import_definitions", stdin=json.dumps({"queues": [queue("q")], "parameters": [
            {"vhost": "/", "component": "federation-upstream", "name": "theirs",
             "value": {"uri": self.old.uri, "all-queues": "move-in-drain"}}]}))
        await_that(lambda: "only warrenctl migrate" in self.new.ctl("federation_status", "error"), "the link is refused")

    def test_users_cannot_move_messages(self):
        client = self.connect(self.new, properties={"x-warren-move-to": Value("S", "q")})
        self.queue(client)
        self.send(client, "amq.topic", "forged", b"1")
        self.assertTrue(self.is_empty(client))

        status, _ = self.new.api("PUT", "/parameters/federation-upstream/%2F/mine",
                                 {"value": {"uri": self.old.uri, "all-queues": "move-out-drain"}})
        self.assertEqual(status, 201)
        await_that(lambda: "only warrenctl migrate" in self.new.ctl("federation_status", "error"), "the link is refused")

    def test_the_default_delivery_limit_of_a_queue_is_not_compared(self):
        self.new.ctl("import_definitions", stdin=json.dumps({"queues": [queue("q", "quorum", default_delivery_limit=-1)]}))
        self.check_no_delivery_limit("q")


class RabbitMqTest(MoveTest):
    """With one RabbitMQ for all tests, because it needs seconds to start."""

    only_if_named = WITH_RABBITMQ

    @classmethod
    def setUpClass(cls):
        cls.old = start_rabbitmq(cls.enterClassContext, lambda _: {}, [], management=True)

    def setUp(self):
        self.await_api()
        self.api("DELETE", "vhosts/%2F")  # `back` would refuse the policies of earlier tests.
        self.api("PUT", "vhosts/%2F", {})
        self.api("PUT", f"permissions/%2F/{USER}", {"configure": ".*", "write": ".*", "read": ".*"})
        self.new = self.start_node("new", NEW_SETTINGS)

    def test_messages_stay_as_they_are(self):
        self.check_messages_stay_as_they_are()

    def test_queues_keep_their_type(self):
        self.check_queues_keep_their_type()

    def test_an_auto_delete_queue_keeps_its_backlog(self):
        self.check_auto_delete_queue_keeps_its_backlog("--accept-auto-delete")

    def test_the_messages_of_a_new_consumer_do_not_count_as_dropped(self):
        self.api("POST", "definitions", {"queues": [queue("q")]})
        for _ in range(3):  # RabbitMQ may happen to list the consumer at once.
            self.migrate("start")
            self.fill(self.new, "q", [b"1", b"2"])
            consumer = self.connect(self.old)
            consumer.ask("basic.consume", {"queue": "q", "no-ack": True})
            row, = json.loads(self.migrate("abort", "--formatter", "json").stdout)["queues"]
            self.assertEqual([self.receive(consumer).body for _ in range(2)], [b"1", b"2"])
            self.assertFalse(row.get("dropped"))
            consumer.close()

    def test_start_refuses_an_auto_delete_queue_with_a_backlog(self):
        self.addCleanup(self.old.api, "DELETE", "/queues/%2F/behind")
        self.check_start_refuses_an_auto_delete_queue_with_a_backlog()

    def test_back_copies_definitions_and_moves_messages_on_demand(self):
        self.check_back()

    def test_back_leaves_out_quotas(self):
        for path in ("vhosts/team", "vhost-limits/%2F/max-queues"):
            self.addCleanup(self.old.api, "DELETE", f"/{path}")
        self.check_back_leaves_out_quotas()

    def test_expiring_queues_keep_their_backlog(self):
        for path in ("policies/%2F/brief", "queues/%2F/classic", "queues/%2F/quorum"):
            self.addCleanup(self.old.api, "DELETE", f"/{path}")
        self.check_expiring_queues_keep_their_backlog()

    def test_an_expired_queue_gets_its_bindings_again(self):
        self.addCleanup(self.old.api, "DELETE", "/queues/%2F/session")
        self.check_an_expired_queue_gets_its_bindings_again()

    def test_back_names_values_that_rabbitmq_refuses(self):
        for name in ("led", "old"):
            self.addCleanup(self.old.api, "DELETE", f"/queues/%2F/{name}")
        self.check_back_names_values_that_rabbitmq_refuses()

    def test_finish_accepts_an_empty_stream_without_its_plugin(self):
        self.api("POST", "definitions", {"queues": [queue("log", "stream")]})
        self.migrate("start")
        self.migrate("finish", "--timeout", "60")

    def test_back_names_the_plugin_that_a_policy_needs(self):
        await_that(lambda: self.api("GET", "nodes")[0].get("enabled_plugins"), "RabbitMQ has its first statistics")
        self.new.ctl("set_policy", "federated", "^q$", '{"federation-upstream-set": "all"}')
        rows = json.loads(self.migrate("back", "--check", "--formatter", "json", code=69).stdout)
        self.assertIn(("fails", "plugin rabbitmq_federation"), [(row["result"], row["subject"]) for row in rows])
        self.new.ctl("set_policy", "federated", "^q$", '{"federation-upstream-pattern": "a", "shards-per-node": 2}')
        self.assertEqual(re.findall(r"plugin (rabbitmq_\w+)", self.migrate("back", "--check", code=69).stdout),
                         ["rabbitmq_federation", "rabbitmq_sharding"])

    def test_a_link_that_stops_empties_its_auto_delete_queue(self):
        self.api("POST", "definitions", {"queues": [queue("last", auto_delete=True)]})
        self.fill(self.old, "last", [b"%d" % number for number in range(500)])
        first = self.consume(self.old, "last", prefetch=1)
        self.receive(first)
        self.migrate("start", "--accept-auto-delete")
        first.close()
        probe = self.connect(self.old)
        await_that(lambda: probe.ask("queue.declare", {"queue": "last", "passive": True}).fields["consumer-count"] == 1,
                   "the consumer has left")
        self.new.ctl("clear_parameter", "federation-upstream", "warren-migration")
        client = self.connect(self.new)
        await_that(lambda: self.length(client, "last") == 500, "the backlog is here")

    def test_quorum_queues_of_version_3_get_no_delivery_limit(self):
        if not self.api("GET", "overview")["rabbitmq_version"].startswith("3."):
            self.skipTest("RabbitMQ 4 has the same default")
        self.api("POST", "definitions", {"queues": [queue("patient", "quorum")]})
        self.migrate("start")
        self.check_no_delivery_limit("patient")


if __name__ == "__main__":
    runner.main()
