"""A dry run lists what the real command then does, in warrenctl and in the HTTP API."""

import json
import unittest

from tests.harness.waiting import await_that
from tests.harness.warren import Cluster, Node
from tests.interfaces.answers import await_agreement, get, unequal
from tests.interfaces.audit import Audit

QUORUM = {"x-queue-type": "quorum"}


def fill(node, queue, bodies, arguments=None):
    """Declares the queue on this node, and publishes the messages."""
    assert node.api("PUT", f"/queues/%2F/{queue}", {"durable": True, "arguments": arguments or {}})[0] < 300
    client = node.client()
    client.publish_confirmed(queue, bodies)
    client.close()


def lengths(node):
    return {row["name"]: row["messages"] for row in node.rows("list_queues", "name", "messages")}


def members(node):
    return {row["name"]: sorted(row["members"]) for row in node.rows("list_queues", "name", "members")}


def brief(preview):
    return {(each["action"], each["kind"], each["name"]) for each in preview["changes"]}


def losses(preview):
    return {each["name"]: each["messages_lost"] for each in preview["changes"] if each.get("messages_lost")}


def detail(preview, queue):
    return next(each["detail"] for each in preview["changes"] if (each["kind"], each["name"]) == ("queue", queue))


def as_in_http(value):
    """warrenctl prints null, 0 or an empty list for the fields that the HTTP API omits."""
    if isinstance(value, list):
        return [as_in_http(each) for each in value]
    if not isinstance(value, dict):
        return value
    return {key: as_in_http(each) for key, each in value.items()
            if each is not None and (key, each) not in (("changes_omitted", 0), ("skipped", []))}


class PolicyPreviewTest(unittest.TestCase):
    """The queues are on the node b, and the node a is asked."""

    def setUp(self):
        self.nodes = self.enterContext(Cluster("ab", management=True))
        self.a, self.b = self.nodes.values()

    def preview_and_set(self, definition, operator=False):
        """Checks that both interfaces predict the same, and that the lengths then are the predicted ones."""
        command, path = ("set_operator_policy", "operator-policies") if operator else ("set_policy", "policies")
        words = (command, "p", "^q", json.dumps(definition), "--apply-to", "queues")
        before, definitions = lengths(self.a), get(self.a, "/definitions")
        preview = as_in_http(self.a.rows(*words, "--dry-run"))
        self.assertEqual(self.a.api("PUT", f"/{path}/%2F/p?dry_run=true",
                                    {"pattern": "^q", "definition": definition, "apply-to": "queues"}), (200, preview))
        self.assertEqual((lengths(self.a), get(self.a, "/definitions")), (before, definitions))
        self.assertEqual(preview["messages_lost"], sum(losses(preview).values()))
        self.a.ctl(*words)
        predicted = {name: length - losses(preview).get(name, 0) for name, length in before.items()
                     if ("delete", "queue", name) not in brief(preview)}
        await_agreement(lambda: unequal("lengths", predicted, lengths(self.a)), "the effect of the policy")
        return preview

    def test_limits_of_length(self):
        fill(self.b, "q-classic", [b"x"] * 3000)
        fill(self.b, "q-quorum", [b"x"] * 30, QUORUM)
        fill(self.b, "q-short", [b"x"] * 3)
        fill(self.b, "q-rejects", [b"x"] * 30, {"x-overflow": "reject-publish"})
        fill(self.b, "other", [b"x"] * 30)
        held = self.b.client()
        for _ in range(5):  # Unacknowledged messages are not dropped.
            held.ask("basic.get", {"queue": "q-quorum"})
        preview = self.preview_and_set({"max-length": 10})
        self.assertEqual(losses(preview), {"q-classic": 2990, "q-quorum": 15})
        self.assertEqual(detail(preview, "q-short"), "max-length: none -> 10; policy: none -> p")
        self.assertEqual(losses(self.preview_and_set({"max-length": 8}, operator=True)), {"q-classic": 2, "q-quorum": 2})
        self.assertIn("dry run: nothing would change", self.a.ctl(
            "set_policy", "p", "^q", '{"max-length":10}', "--apply-to", "queues", "--dry-run"))

    def test_limit_of_bytes_with_messages_of_different_sizes(self):
        fill(self.b, "q", [b"x" * size for size in (5000, 1, 1, 700, 600, 300, 2)])
        preview = self.preview_and_set({"max-length-bytes": 1000, "dead-letter-exchange": "amq.fanout"})
        self.assertEqual(losses(preview), {"q": 4})
        self.assertIn("dead-lettered to 'amq.fanout'", detail(preview, "q"))

    def test_dead_letters_that_stop_waiting_for_their_target(self):
        target = {"dead-letter-exchange": "missing"}
        waiting = {"dead-letter-strategy": "at-least-once", "overflow": "reject-publish", "message-ttl": 1}
        self.a.ctl("set_policy", "p", "^q", json.dumps(target | waiting), "--apply-to", "queues")
        fill(self.b, "q", [b"x"] * 40, QUORUM)
        await_that(lambda: get(self.a, "/queues/%2F/q")["messages_dlx"] == 40, "the messages are dead letters")
        self.assertEqual(losses(self.preview_and_set(target)), {"q": 40})

    def test_a_new_time_to_live_spares_existing_messages(self):
        fill(self.b, "q", [b"x"] * 5)
        preview = self.preview_and_set({"message-ttl": 1})
        self.assertIn("only to new messages", detail(preview, "q"))
        self.assertEqual(len(self.b.client().take_all("q")), 5)

    def test_unused_queues_expire(self):
        fill(self.b, "q-unused", [b"x"] * 5)
        fill(self.b, "q-used", [])
        self.b.client().ask("basic.consume", {"queue": "q-used"})
        self.assertIn("expires later with 5 messages", detail(self.preview_and_set({"expires": 3_600_000}), "q-unused"))
        preview = as_in_http(self.a.rows("set_policy", "p", "^q", '{"expires": 1}', "--apply-to", "queues",
                                         "--dry-run"))
        self.assertIn("expires later with 5 messages", detail(preview, "q-unused"))  # The period begins again.
        self.assertEqual(brief(preview), {("change", "policy", "p"), ("change", "queue", "q-used"),
                                          ("change", "queue", "q-unused")})

    def test_retention_of_a_stream(self):
        for _ in range(6):  # Each round fills a segment.
            fill(self.b, "q", [b"x" * 2000] * 2, {"x-queue-type": "stream", "x-stream-max-segment-size-bytes": 1000})
        self.assertIn(losses(self.preview_and_set({"max-length-bytes": 10_000}))["q"], range(1, 12))

    def test_clearing_a_policy_uncovers_another(self):
        fill(self.b, "q", [b"x"] * 9)
        self.a.ctl("set_policy", "high", "^q", '{"max-length":100}', "--priority", "1")
        self.a.ctl("set_policy", "low", "^q", '{"max-length":2}')
        audit = Audit(self.a)
        preview = as_in_http(self.a.rows("clear_policy", "high", "--dry-run"))
        self.assertEqual(self.a.api("DELETE", "/policies/%2F/high?dry_run=true"), (200, preview))
        self.assertIn("7 messages would be removed", self.a.ctl("clear_policy", "high", "--dry-run"))
        self.assertEqual((audit.take(), lengths(self.a)), ([], {"q": 9}))
        self.assertNotIn("management.changed", self.a.log())
        self.a.ctl("clear_policy", "high")
        await_that(lambda: lengths(self.a) == {"q": 9 - preview["messages_lost"]}, "the other policy applies")


class ImportPreviewTest(unittest.TestCase):
    SECTIONS = {"vhosts": "vhost", "users": "user", "permissions": "permission", "policies": "policy",
                "queues": "queue", "exchanges": "exchange"}

    def setUp(self):
        self.node = self.enterContext(Node(management=True))

    def objects(self):
        exported = get(self.node, "/definitions")
        return {(kind, row.get("vhost", ""), row.get("name", row.get("user"))): row
                for section, kind in self.SECTIONS.items() for row in exported[section]}

    def test_the_listed_objects_are_those_that_change(self):
        fill(self.node, "old", [b"x"] * 4)
        self.node.ctl("add_user", "ann", "first-password")
        text = json.dumps({
            "vhosts": [{"name": "shop"}], "users": [{"name": "ann", "password": "hush-hush", "tags": ["monitoring"]}],
            "permissions": [{"user": "ann", "vhost": "shop", "configure": "", "write": ".*", "read": ".*"}],
            "policies": [{"vhost": "/", "name": "p", "pattern": "^old$", "definition": {"max-length": 1}}],
            "exchanges": [{"vhost": "shop", "name": "x", "type": "topic", "durable": True}],
            "queues": [{"vhost": "shop", "name": "new", "durable": True}, {"vhost": "/", "name": "old", "durable": True}],
            "parameters": [{"vhost": "/", "component": "unheard-of", "name": "n", "value": {}}]})
        before, audit = self.objects(), Audit(self.node)
        preview = self.node.rows("import_definitions", "--dry-run", stdin=text)
        self.assertEqual((audit.take(), self.objects()), ([], before))
        self.assertNotIn("hush-hush", json.dumps(preview))
        self.assertEqual((len(preview["skipped"]), losses(preview)), (1, {"old": 3}))
        self.node.ctl("import_definitions", stdin=text)
        real = {("change" if key in before else "create", *key)
                for key, row in self.objects().items() if before.get(key) != row}
        self.assertEqual({(each["action"], each["kind"], each["vhost"], each["name"]) for each in preview["changes"]},
                         real | {("change", "queue", "/", "old")})  # An export does not show the effect of policies.
        await_that(lambda: lengths(self.node) == {"old": 1}, "the policy applies")

    def test_errors_are_those_of_the_real_command(self):
        for words, stdin in ((("set_policy", "p", "(", '{"max-length":1}'), ""),
                             (("set_policy", "p", "q", '{"max-length":1}', "-p", "missing"), ""),
                             (("set_operator_policy", "p", "q", '{"dead-letter-exchange":"x"}'), ""),
                             (("clear_operator_policy", "missing"), ""),
                             (("import_definitions",), "{"),
                             (("import_definitions",), '{"queues":[{"vhost":"missing","name":"q"}]}'),
                             (("forget_cluster_node", "missing"), ""), (("forget_cluster_node", "node"), ""),
                             (("evacuate",), "")):
            with self.subTest(words):
                dry, real = (self.node.attempt(*words, *more, stdin=stdin) for more in (["--dry-run"], []))
                self.assertNotEqual(real.returncode, 0)
                self.assertEqual((dry.returncode, dry.stderr), (real.returncode, real.stderr))

    def test_reset_of_a_single_node_deletes_everything(self):
        fill(self.node, "q", [b"x"] * 4)
        preview = self.node.rows("reset", "--for-good", "--dry-run")
        self.assertLessEqual({("delete", "queue", "q"), ("delete", "user", self.node.login[0])}, brief(preview))
        self.assertEqual((preview["messages_lost"], lengths(self.node)), (4, {"q": 4}))


class NodePreviewTest(unittest.TestCase):
    def setUp(self):
        self.nodes = self.enterContext(Cluster("abc", management=True))
        self.a, self.c = self.nodes["a"], self.nodes["c"]
        fill(self.c, "classic", [b"x"] * 7)
        fill(self.c, "quorum", [b"x"] * 5, QUORUM)
        self.nodes.await_votes()

    def stop_c(self):
        self.c.kill()
        await_that(lambda: not get(self.a, "/nodes/warren@c")["running"] and lengths(self.a)["quorum"] == 5
                   and "warren@c" not in self.a.rows("cluster_status")["running_nodes"], "a goes on without c")

    def test_forgetting_a_lost_node(self):
        self.stop_c()
        preview = self.a.rows("forget_cluster_node", "c", "--dry-run")
        self.assertEqual(brief(preview), {("delete", "node", "warren@c"), ("delete", "queue", "classic"),
                                          ("change", "queue", "quorum")})
        self.assertEqual(detail(preview, "quorum"), "members: warren@a,warren@b,warren@c -> warren@a,warren@b")
        self.assertEqual((preview["messages_lost"], preview["messages_lost_at_least"]), (None, 0))
        self.assertIn("an unknown number of messages", self.a.ctl("forget_cluster_node", "c", "--dry-run"))
        self.a.ctl("forget_cluster_node", "c")
        self.assertEqual(members(self.a), {"quorum": ["warren@a", "warren@b"]})

    def test_forgetting_a_drained_node(self):
        self.c.ctl("drain")
        self.assertEqual(self.a.ctl("forget_cluster_node", "c", "--dry-run", code=69),
                         self.a.ctl("forget_cluster_node", "c", code=69))
        preview = self.a.rows("forget_cluster_node", "c", "--for-good", "--dry-run")
        self.assertEqual((losses(preview), lengths(self.a)), ({"classic": 7}, {"classic": 7, "quorum": 5}))
        self.a.ctl("forget_cluster_node", "c", "--for-good")
        await_that(lambda: lengths(self.a) == {"quorum": 5}, "the classic queue is gone")

    def test_evacuating_a_node(self):
        self.c.ctl("purge_queue", "classic")
        preview = self.c.rows("evacuate", "--dry-run")
        self.assertEqual((brief(preview), preview["messages_lost"]),
                         ({("delete", "queue", "classic"), ("change", "queue", "quorum")}, 0))
        self.c.ctl("evacuate")
        self.assertEqual(members(self.a), {"quorum": ["warren@a", "warren@b"]})

    def test_a_queue_that_would_lose_its_majority_is_first(self):
        fill(self.c, "pair", [b"x"], QUORUM | {"x-quorum-initial-group-size": 2})
        self.c.ctl("purge_queue", "classic")
        preview = self.a.rows("preview_node_replacement", "c")
        self.assertEqual((preview["changes"][0]["name"], preview["messages_lost"]), ("pair", None))
        self.assertIn("loses its majority", detail(preview, "pair"))

    def test_replacing_a_node(self):
        preview = self.a.rows("preview_node_replacement", "c")
        self.assertEqual(losses(preview), {"classic": 7})
        self.assertEqual(detail(preview, "classic"), "it is created again, empty")
        self.stop_c()
        self.c.wipe()
        self.c.start()
        await_that(lambda: lengths(self.a) == {"classic": 0, "quorum": 5}, "the classic queue is empty")
