"""warrenctl migrate: who may see it, one vhost at a time, and what its steps report. The old cluster is a Warren node."""

import concurrent.futures
import contextlib
import json
import pathlib
import tempfile

from tests.harness import runner
from tests.harness.waiting import await_that
from tests.links import migration
from tests.links.migration import PASSWORD, USER, policy, queue
from tests.links.moves import binding, exchange

MAKER = ("maker", "maker-password")
UPSTREAM = "/parameters/federation-upstream/%2F/warren-migration"


def user(name, tag, *vhosts):
    """Returns definitions."""
    return {"users": [{"name": name, "password": f"{name}-password", "tags": [tag]}], "permissions": [
        {"user": name, "vhost": vhost, "configure": ".*", "write": ".*", "read": ".*"} for vhost in vhosts]}


class ControlTest(migration.MigrationTest):
    def setUp(self):
        self.old = self.start_node("old", management=True)
        self.new = self.start_node("new", management=True)

    def assert_kept_from_policymakers(self):
        for path in ("/parameters", "/global-parameters"):
            self.assertNotIn("warren-migration", json.dumps(self.new.api("GET", path, login=MAKER)))
        for method, path in (("DELETE", UPSTREAM), ("PUT", UPSTREAM), ("PUT", "/global-parameters/warren-migration"),
                             ("PUT", "/global-parameters/warren-migration%20of%20%2F")):
            body = {"value": {"uri": "amqp://elsewhere"}} if method == "PUT" else None
            self.assertIn(self.new.api(method, path, body, login=MAKER)[0], (401, 404), path)
        shown = [json.dumps(self.new.api("GET", path)) for path in ("/parameters", UPSTREAM, "/definitions")]
        for text in (*shown, self.new.ctl("list_parameters"), self.new.ctl("export_definitions", "-")):
            self.assertNotIn(f":{PASSWORD}@", text)

    def test_only_administrators_see_a_migration_and_nobody_its_password(self):
        self.api("POST", "definitions", user("maker", "policymaker", "/"))
        self.migrate("start")
        self.assert_kept_from_policymakers()
        planted = {"url": f"http://{USER}@127.0.0.2:1", "amqp": "amqp://127.0.0.2:1", "cluster": "old", "vhosts": ["/"]}
        self.new.ctl("set_global_parameter", "warren-migration of planted", json.dumps(planted))
        self.migrate("status")
        self.new.ctl("set_global_parameter", "warren-migration of !",
                     json.dumps({**planted, "vhosts": ["!"], "direction": "in"}))
        self.assertIn("different users or addresses", self.migrate("status", code=69).stderr)
        self.new.ctl("set_global_parameter", "warren-migration of /", json.dumps(planted))
        self.assertIn("--amqp is not used", self.migrate("start", "--vhost", "/").stderr)

    def test_finish_refuses_if_a_message_arrives_while_it_writes_the_proof(self):
        self.api("POST", "definitions", {"queues": [queue("orders")], "parameters": [migration.SHOVEL]})
        self.migrate("start")
        self.api("DELETE", "parameters/shovel/%2F/relay")
        await_that(lambda: "run migrate finish" in self.migrate("status").stdout, "no clients")
        record = "warren-migration-moved-slow"  # finish waits for it after it has resumed the shovel.
        self.new.ctl("set_global_parameter", record, json.dumps({"vhost": "%2F", "state": "open"}))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            finish = pool.submit(self.migrate, "finish", code=69)
            await_that(lambda: finish.done() or not self.is_paused("relay"), "the old cluster is empty", seconds=120)
            self.fill(self.old, "orders", [b"late"])
            self.new.ctl("clear_global_parameter", record)
            self.assertIn("has received 1 messages", finish.result().stderr)
        self.assertFalse(self.is_paused("warren-migration"))

    def test_a_finish_that_waits_does_not_undo_a_later_abort(self):
        self.api("POST", "definitions", {"queues": [queue("orders", max_length=1, overflow="reject-publish")]})
        self.fill(self.old, "orders", [b"old"])
        self.migrate("start")
        self.fill(self.new, "orders", [b"new"])
        await_that(lambda: "run migrate finish" in self.migrate("status").stdout, "no clients")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            finish = pool.submit(self.new.attempt, "migrate", "finish")
            await_that(lambda: "drain" in self.parameters()["warren-migration"]["all-queues"], "finish waits for room")
            abort = pool.submit(self.migrate, "abort")
            await_that(lambda: "move-out" in self.parameters()["warren-migration"]["all-queues"], "abort has begun")
            bodies = set()
            await_that(lambda: bodies.update(self.drain(self.old, "orders")) or len(bodies) == 2, "both have returned")
            abort.result()
            self.assertIn("another migrate command has", finish.result().stderr)
        self.assert_cleaned_up()

    def test_a_migration_of_an_older_version_is_protected_and_can_end(self):
        self.new.ctl("import_definitions", stdin=json.dumps(user("maker", "policymaker", "/")))
        port = self.old.api("GET", "/overview")[1]["listeners"]
        port = next(each["port"] for each in port if each["protocol"] == "amqp")
        self.new.ctl("set_parameter", "federation-upstream", "warren-migration", json.dumps(
            {"uri": [f"amqp://{USER}:{PASSWORD}@127.0.0.1:{port}/%2F"], "all-queues": "on-demand"}))
        state = {"url": f"http://{USER}@127.0.0.1:{self.old.management_port}", "amqp": "", "cluster": "old",
                 "vhosts": ["/"], "links": []}
        self.new.ctl("set_global_parameter", "warren-migration", json.dumps({**state, "amqp": "amqp://127.0.0.2"}))
        self.assertIn("cannot be verified", self.migrate("status", code=69).stderr)
        self.new.ctl("set_global_parameter", "warren-migration", json.dumps(state))
        self.assert_kept_from_policymakers()
        ended = self.migrate("abort", "--delete-user")
        self.assertIn("to policymakers: change it", ended.stderr)
        self.assertIn("it is the last administrator", ended.stderr)
        self.assertIn(USER, self.new.ctl("list_users"))
        self.assert_cleaned_up()

    def test_a_loopback_user_does_not_count_as_another_administrator(self):
        self.new = self.start_node("strict", {"loopback_users.console": "true"})
        for name in ("guest", "console"):
            self.api("POST", "definitions", user(name, "administrator"))
        self.migrate("start")
        self.assertIn("it is the last administrator", self.migrate("abort", "--delete-user").stderr)
        self.assertIn(USER, [row["user"] for row in self.new.rows("list_users")])

    def test_an_interrupted_abort_is_shown_and_can_be_repeated(self):
        full = policy("q", {"max-length": 0, "overflow": "reject-publish"})
        self.api("POST", "definitions", {"queues": [queue("q")]})
        self.migrate("start")
        self.api("POST", "definitions", {"policies": [full]})
        self.fill(self.new, "q", [b"1"])

        def times_out_while_it_drains():
            self.new.attempt("migrate", "abort", "--timeout", "2")
            return self.parameters()["warren-migration"]["all-queues"] == "move-out-drain"
        await_that(times_out_while_it_drains, "the links are reversed")

        shown = self.migrate("status").stdout
        self.assertIn("run migrate abort", shown)
        self.assertIn("the links lead back", shown)
        self.assertIn("migrate abort has not ended", self.migrate("finish", code=69).stderr)
        self.api("DELETE", "policies/%2F/q")
        shown = self.migrate("abort").stdout
        self.assertIn("the migration is aborted", shown)
        self.assertIn("drops are unknown for 1 queues", shown)
        self.assertEqual(self.drain(self.old, "q"), [b"1"])
        self.assert_cleaned_up()

    def test_check_compares_policies_and_names_replaced_passwords(self):
        self.api("POST", "definitions", {**user("maker", "policymaker"), "queues": [queue("short"), queue("same")],
                                         "policies": [policy("same", {"max-length": 9})]})
        self.new.ctl("add_user", "maker", "another-password")
        self.new.ctl("set_policy", "local", "^short$", '{"max-length": 1}')
        findings = self.findings(code=69)
        self.assertIn(("differs", "effective policy of queue 'short' in vhost '/'"), findings)
        self.assertNotIn(("differs", "effective policy of queue 'same' in vhost '/'"), findings)
        self.assertIn(("differs", "user 'maker'"), findings)

    def test_status_does_not_recommend_a_finish_that_would_refuse(self):
        self.migrate("start")
        self.api("POST", "definitions", {"queues": [queue("late")]})
        self.fill(self.old, "late", [b"late"])
        shown = await_that(lambda: "still connected" not in (text := self.migrate("status").stdout) and text, "no clients")
        self.assertNotIn("run migrate finish", shown)
        self.assertIn("queue 'late' in vhost '/' has 1 messages", shown)

    def test_a_link_that_waits_for_consumers_has_no_lag(self):
        self.api("POST", "definitions", {"queues": [queue("idle")]})
        self.fill(self.old, "idle", [b"waits"])
        self.migrate("start")
        link = await_that(lambda: [row for row in self.new.rows("federation_status", "upstream_messages", "lag_seconds")
                                   if row.get("upstream_messages") == 1], "the link knows its backlog")[0]
        self.assertIn(link.get("lag_seconds"), (None, ""))

    def test_the_proof_has_the_drops_of_the_other_broker_or_leaves_them_unknown(self):
        self.api("POST", "definitions", {"queues": [queue("kept"), queue("purged"), queue("short", max_length=3)]})
        for name in ("kept", "purged", "short"):
            self.fill(self.old, name, [b"1", b"2"])
        self.migrate("start")
        self.old.ctl("purge_queue", "purged")
        self.fill(self.new, "short", [b"3", b"4", b"5"])
        await_that(lambda: not [row for node in (self.old, self.new) for row in node.rows(
            "list_connections", "port", "client_properties") if row["port"] and "warren-migration" not in str(row)],
            "no clients")

        rows = json.loads(self.migrate("abort", "--formatter", "json").stdout)["queues"]

        self.assertEqual([bool(row["note"]) for row in rows], [False, True, True], rows)
        self.assertEqual([row["dropped"] if isinstance(row.get("dropped"), int) else None for row in rows], [0, None, 2])

    def test_the_proof_claims_no_loss_of_dead_letters_that_waited_for_a_quota(self):
        self.new.ctl("import_definitions", stdin=json.dumps({
            "exchanges": [exchange("dead")], "queues": [queue("work", dead_letter_exchange="dead"), queue("a"), queue("b")],
            "bindings": [binding("dead", "a"), binding("dead", "b")]}))
        self.fill(self.new, "work", [b"x" * 100_000])
        await_that(lambda: self.new.attempt("set_vhost_limits", '{"max-stored-bytes": 1}').returncode == 0, "a quota")
        consumer = self.new.client()
        frame = consumer.ask("basic.get", {"queue": "work"})
        consumer.say("basic.reject", {"delivery-tag": frame.fields["delivery-tag"], "requeue": False})
        await_that(lambda: any(row.get("messages_dlx") for row in self.new.api("GET", "/queues")[1]), "the letter waits")
        consumer.close()
        self.migrate("back")
        self.await_clients_gone()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            finish = pool.submit(self.migrate, "finish", "--formatter", "json")
            await_that(lambda: finish.done() or "drain" in json.dumps(self.parameters()), "finish has read the lengths")
            self.new.ctl("clear_vhost_limits")
            rows = json.loads(finish.result().stdout)["queues"]

        self.assertEqual([row for row in rows if row.get("dropped") or "expired" in row["note"]], [])
        self.assertEqual([len(self.drain(self.old, name)) for name in "ab"], [1, 1])

    def test_one_vhost_finishes_with_a_proof_while_others_are_in_use(self):
        self.api("POST", "definitions", {"vhosts": [{"name": "busy"}, {"name": "later"}],
                                         "queues": [queue("orders"), queue("short")]})
        for vhost in ("busy", "later"):
            self.old.ctl("set_permissions", "-p", vhost, USER, ".*", ".*", ".*")
        self.api("POST", "definitions", user("keeper", "administrator", "/"))
        self.api("POST", "definitions", user("tenant", "management", "later"))
        for name in ("orders", "short"):
            self.fill(self.old, name, [b"1", b"2", b"3"])
        self.enterContext(contextlib.closing(self.old.client(vhost="busy")))
        self.assertIn("has no vhost 'none'", self.migrate("start", "--vhost", "none", code=69).stderr)
        for vhost in ("/", "busy"):
            self.migrate("start", "--vhost", vhost)
        self.assertNotIn("later", self.new.ctl("list_vhosts"))
        self.assertNotIn("tenant", self.new.ctl("list_users"))
        self.new.ctl("set_policy", "local", "^short$", '{"max-length": 1}')
        self.assertIn("is still connected", self.migrate("finish", code=69).stderr)
        await_that(lambda: "run migrate finish" in self.migrate("status", "--vhost", "/", "--accept-differences").stdout,
                   "no clients in /")
        file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "report.json"

        ended = self.migrate("finish", "--vhost", "/", "--report", str(file), "--delete-user", "--accept-differences")

        self.assertNotIn("can be stopped", ended.stdout)
        report = json.loads(file.read_text())
        self.assertEqual([(row["name"], row["moved"], row["left"], row["messages"], bool(row["note"]))
                          for row in report["queues"]], [("orders", 3, 0, 3, False), ("short", 3, 0, 1, True)])
        self.assertEqual({row["subject"] for row in report["differences"]},
                         {"effective policy of queue 'short' in vhost '/'", "policy 'local' in vhost '/'"})
        self.assertEqual((report["user"], report["user_deleted"]), (USER, True))
        self.assertNotIn(USER, [row["user"] for row in self.new.rows("list_users")])
        self.assertIn("no migration is in progress", self.migrate("status", "--vhost", "/", code=69).stderr)
        self.assertIn("is still connected", self.migrate("status").stdout)
        self.migrate("abort", "--vhost", "busy")
        self.assert_cleaned_up()


if __name__ == "__main__":
    runner.main()
