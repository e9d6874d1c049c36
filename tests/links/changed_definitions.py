"""Migrations between clusters whose definitions differ in ways that an import does not correct."""

import json

from tests.harness import runner
from tests.harness.waiting import await_that
from tests.links.migration import USER, policy, queue
from tests.links.moves import MoveTest, exchange

LOGIN = {"name": "left", "password": "left-password", "tags": []}
UNCHANGED = queue("same", max_length=2), policy("same", {"expires": 99999}), exchange("same")
EARLIER = {
    "users": [LOGIN, {**LOGIN, "name": "deleted"}],
    "permissions": [{"user": "left", "vhost": "/", "configure": ".*", "write": ".*", "read": ".*"}],
    "queues": [UNCHANGED[0], queue("limited", max_length=2), queue("routed"), queue("typed"), queue("safe", "quorum")],
    "policies": [UNCHANGED[1], policy("brief", {"message-ttl": 1})],
    "exchanges": [UNCHANGED[2], exchange("changed"), exchange("deleted")]}
PRESENT = {
    "users": [LOGIN],
    "queues": [UNCHANGED[0], queue("limited"), queue("routed", dead_letter_exchange="same"), queue("typed", "quorum"),
               queue("safe", "quorum", dead_letter_strategy="at-least-once")],
    "policies": [UNCHANGED[1]],
    "exchanges": [UNCHANGED[2], {**exchange("changed"), "type": "direct"}]}
HARMFUL = {f"{name} in vhost '/'" for name in (
    "permission of 'left'", "queue 'limited'", "queue 'routed'", "queue 'typed'", "queue 'safe'", "policy 'brief'",
    "operator_policy 'cap'", "exchange 'changed'")}


class WarrenTest(MoveTest):
    def setUp(self):
        self.old = self.start_node("old", management=True)
        self.new = self.start_node("new")

    def assert_refused(self, step, source, destination):
        source.ctl("import_definitions", stdin=json.dumps(PRESENT))
        destination.ctl("import_definitions", stdin=json.dumps(EARLIER))
        destination.ctl("set_operator_policy", "cap", "^limited$", '{"max-length": 2}')
        rows = json.loads(self.migrate(step, "--formatter", "json", code=69).stdout)
        self.assertEqual({row["subject"] for row in rows if row["result"] == "fails"}, HARMFUL)
        self.assertLessEqual({"exchange 'deleted' in vhost '/'", "user 'deleted'"}, {row["subject"] for row in rows})

    def test_back_refuses_earlier_definitions(self):
        self.assert_refused("back", self.new, self.old)

    def test_start_refuses_earlier_definitions(self):
        self.assert_refused("check", self.old, self.new)
        self.assertIn("queue 'limited'", self.migrate("start", code=69).stderr)
        self.assert_cleaned_up()
        self.assertIn("user 'deleted'", self.migrate("start", "--accept-differences").stderr)

    def test_back_refuses_policies_between_which_rabbitmq_may_choose(self):
        self.new.ctl("import_definitions", stdin=json.dumps({
            "queues": [queue(name) for name in ("orders", "ranked", "other")],
            "policies": [policy("orders", {"max-length": 100}), {**policy("ranked", {"max-length": 100}), "priority": 1},
                         {**policy("standard", {"max-length": 2}), "pattern": ""}]}))
        rows = json.loads(self.migrate("back", "--formatter", "json", code=69).stdout)
        self.assertEqual([row["subject"] for row in rows if row["result"] == "fails"], ["queue 'orders' in vhost '/'"])

    def test_a_deleted_user_must_not_keep_its_login(self):
        self.api("POST", "definitions", {key: EARLIER[key] for key in ("users", "permissions")})
        self.new.ctl("add_user", "local", "local-password")
        self.migrate("start")
        self.migrate("abort")
        self.old.ctl("delete_user", "left")
        self.assertIn("'left' was deleted", self.migrate("start", code=69).stderr)
        self.assertIn("permission of 'left'", self.migrate("start", "--vhost", "/", code=69).stderr)
        self.new.ctl("delete_user", "left")
        self.migrate("start")
        self.new.ctl("delete_user", "deleted")
        self.assertIn("was deleted", self.migrate("back", "--vhost", "/", code=69).stdout)

    def test_start_does_not_undo_a_revocation(self):
        self.api("POST", "definitions", {"users": [{**LOGIN, "tags": ["administrator"]}]})
        self.migrate("start")
        self.new.ctl("set_user_tags", "left")
        self.assertIn("would get more tags", self.migrate("start", code=69).stderr)
        self.new.ctl("delete_user", "left")
        self.assertIn("would return", self.migrate("start", code=69).stderr)

    def test_start_copies_a_new_permission_but_not_a_revoked_one(self):
        self.api("POST", "definitions", {"users": [LOGIN]})
        self.migrate("start")
        self.old.ctl("set_permissions", "left", ".*", ".*", ".*")
        self.old.ctl("set_topic_permissions", "left", "amq.topic", ".*", ".*")
        self.migrate("start")
        for change in (("set_topic_permissions", "left", "amq.topic", "^a", "^a"), ("set_permissions", "left", "", "", ".*"),
                       ("clear_permissions", "left")):
            self.new.ctl(*change)
            self.assertIn("was changed or cleared in this cluster", self.migrate("start", code=69).stderr)
            self.old.ctl(*change)
        self.migrate("start")
        self.old.ctl("set_permissions", "left", ".*", ".*", ".*")
        self.migrate("start")

    def test_start_adds_no_administrator_unasked(self):
        self.migrate("start")
        self.api("POST", "definitions", {"users": [{**LOGIN, "tags": ["administrator"]}]})
        self.assertIn("would become a new administrator", self.migrate("start", code=69).stderr)
        self.old.ctl("set_user_tags", "left")
        self.assertIn("user 'left' is new", self.migrate("start").stderr)

    def test_a_further_vhost_brings_only_the_administrators_that_were_known(self):
        def add_administrator(name):
            self.api("POST", "definitions", {"users": [{**LOGIN, "name": name, "tags": ["administrator"]}]})
            self.old.ctl("set_permissions", "-p", "b", name, ".*", ".*", ".*")
        self.old.ctl("add_vhost", "b")
        self.old.ctl("set_permissions", "-p", "b", USER, ".*", ".*", ".*")
        add_administrator("known")
        self.migrate("start", "--vhost", "/")
        add_administrator("later")
        self.assertIn("'later' would become", self.migrate("start", "--vhost", "b", code=69).stderr)
        self.old.ctl("delete_user", "later")
        self.assertIn("user 'known' is new", self.migrate("start", "--vhost", "b").stderr)

    def test_a_cluster_that_reports_another_name_is_recognised(self):
        self.api("POST", "definitions", {"users": [LOGIN]})
        self.migrate("start")
        self.old.ctl("set_cluster_name", "another node")
        self.migrate("abort")
        self.new.ctl("delete_user", "left")
        self.assertIn("would return", self.migrate("start", code=69).stderr)

    def test_a_cluster_that_was_installed_again_gets_all_passwords(self):
        self.api("POST", "definitions", {"users": [LOGIN]})
        self.migrate("start")
        self.migrate("abort")
        self.old = self.start_node("old", management=True)
        self.old.ctl("add_user", "left", "default-password")
        self.migrate("back")
        self.old.ctl("authenticate_user", "left", LOGIN["password"])

    def test_a_changed_password_outlasts_a_new_installation(self):
        self.api("POST", "definitions", {"users": [LOGIN]})
        self.migrate("start")
        self.migrate("abort")
        self.new.ctl("change_password", "left", "second-password")
        self.old = self.start_node("old", management=True)
        self.old.ctl("add_user", "left", "default-password")
        for step in ("start", "start", "back"):
            self.migrate(step)
        for node in (self.new, self.old):
            node.ctl("authenticate_user", "left", "second-password")

    def test_passwords_that_were_changed_in_both_clusters_stay_in_both(self):
        self.api("POST", "definitions", {"users": [LOGIN]})
        self.migrate("start")
        passwords = {self.old: "second-password", self.new: "third-password"}
        for node, password in passwords.items():
            node.ctl("change_password", "left", password)
        for step in ("back", "start", "abort", "back"):
            self.migrate(step)
            for node, password in passwords.items():
                node.ctl("authenticate_user", "left", password)

    def assert_changed_password_stays(self, step, source, destination):
        self.api("POST", "definitions", {"users": [LOGIN]})
        self.migrate("start")
        source.ctl("change_password", "left", "second-password")
        self.migrate(step)
        destination.ctl("authenticate_user", "left", "second-password")
        destination.ctl("change_password", "left", "third-password")
        for _ in range(2):
            self.migrate(step)
            destination.ctl("authenticate_user", "left", "third-password")
        destination.ctl("clear_password", "left")
        self.assertIn("keeps its changed password", self.migrate(step).stderr)
        self.assertNotEqual(destination.attempt("authenticate_user", "left", "second-password").returncode, 0)

    def test_start_keeps_a_changed_password(self):
        self.assert_changed_password_stays("start", self.old, self.new)

    def test_back_keeps_a_changed_password(self):
        self.assert_changed_password_stays("back", self.new, self.old)

    def lift_a_limit(self, step, source, limit):
        """Returns the bodies of a backlog that the other cluster has no room for."""
        bodies = [b"%02d" % number for number in range(100)]
        self.api("POST", "definitions", {"queues": [queue("q")], "policies": [policy("q", limit)]})
        self.migrate("start")
        self.connect(source)
        self.migrate(step)
        source.ctl("set_policy", "q", "^q$", json.dumps(dict.fromkeys(limit, 1000)))
        self.assertIn("has a lower max-length", self.migrate("status").stderr)
        self.new.restart()
        self.fill(source, "q", bodies)
        return bodies

    def assert_receives(self, consumer, bodies):
        for body in bodies:
            delivery = self.receive(consumer)
            self.assertEqual(delivery.body, body)
            consumer.say("basic.ack", {"delivery-tag": delivery.fields["delivery-tag"]})

    def assert_backlog_waits_for_equal_limits(self, step, source, destination):
        bodies = self.lift_a_limit(step, source, {"max-length": 10})
        consumer = self.consume(destination, "q", prefetch=1)
        await_that(lambda: "exceeds the max-length of 10" in self.migrate("status").stdout, "the link explains")
        self.connect(source)
        self.migrate(step)
        self.assert_receives(consumer, bodies)

    def test_a_backlog_waits_for_a_higher_limit_here(self):
        self.assert_backlog_waits_for_equal_limits("start", self.old, self.new)

    def test_a_backlog_waits_for_a_higher_limit_on_its_way_back(self):
        self.assert_backlog_waits_for_equal_limits("back", self.new, self.old)

    def test_a_backlog_passes_a_lower_limit_in_bytes(self):
        bodies = self.lift_a_limit("start", self.old, {"max-length-bytes": 40})
        consumer = self.consume(self.new, "q", prefetch=1)
        await_that(lambda: "waits for room" in self.migrate("status").stdout, "the link waits")
        self.assert_receives(consumer, bodies)

    def test_returned_messages_pass_a_lower_limit(self):
        bodies = self.lift_a_limit("start", self.old, {"max-length": 50})
        first = self.consume(self.old, "q", prefetch=len(bodies))
        self.assertEqual([self.receive(first).body for _ in bodies], bodies)
        moved = self.consume(self.new, "q", prefetch=1)
        await_that(lambda: len(self.old.rows("list_consumers")) == 2, "the link consumes")
        first.close()
        await_that(lambda: "waits for room" in self.migrate("status").stdout, "the link waits")
        self.assert_receives(moved, bodies)

    def test_the_link_of_a_short_lived_queue_hands_over_only_if_another_can_follow(self):
        self.api("POST", "definitions", {"queues": [queue("q", message_ttl=59_000)]})
        self.migrate("start")
        moved = self.consume(self.new, "q")

        def has_handed_over():
            self.fill(self.old, "q", [b"passes"])
            self.assert_receives(moved, [b"passes"])
            link, = self.new.rows("federation_status", "id", "status")
            if link["status"] == "running" and "-lock" not in self.old.log():
                self.new.ctl("restart_federation_link", link["id"])
                return False
            return link["status"] == "running"
        await_that(has_handed_over, "a new link has waited for the lock, and runs", every=1)
        self.new.ctl("drain")

    def test_finish_compares_the_limit_of_an_empty_queue(self):
        self.api("POST", "definitions", {"queues": [queue("q"), queue("retry")], "policies": [policy("q", {"max-length": 2})]})
        self.migrate("start")
        self.old.ctl("clear_policy", "q")
        self.fill(self.old, "retry", [b"may return to q"])
        await_that(lambda: "has a lower max-length" in self.migrate("finish", code=69).stderr, "the client has left")

    def assert_refused_after_a_raise(self, step, source, destination):
        bodies = [b"%d" % number for number in range(20)]
        raised = ("set_policy", "--priority", "5", "raised", "^q$", '{"max-length": 100}')
        self.api("POST", "definitions", {"queues": [queue("q")], "policies": [policy("q", {"max-length": 2})]})
        self.migrate("start")
        source.ctl(*raised)
        self.fill(source, "q", bodies)
        await_that(lambda: "has a lower max-length" in self.migrate(step, code=69).stderr, "the client has left")
        destination.ctl(*raised)
        self.migrate(step)
        self.assertEqual(self.drain(destination, "q"), bodies)

    def test_finish_refuses_a_limit_that_was_raised_since_start(self):
        self.assert_refused_after_a_raise("finish", self.old, self.new)

    def test_abort_refuses_a_limit_that_was_raised_since_start(self):
        self.assert_refused_after_a_raise("abort", self.new, self.old)


if __name__ == "__main__":
    runner.main()
