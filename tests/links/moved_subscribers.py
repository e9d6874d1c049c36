"""warrenctl migrate names the clients that no link serves. The old cluster is a Warren node, or RabbitMQ."""

import contextlib
import json

from tests.harness import runner
from tests.harness.waiting import await_that
from tests.links import migration
from tests.links.clusters import WITH_RABBITMQ, start_rabbitmq
from tests.links.migration import TIMEOUT, queue


class WarrenTest(migration.MigrationTest):
    def setUp(self):
        self.old = self.start_old()
        self.await_api()
        self.new = self.start_node("new")

    def start_old(self):
        return self.start_node("old", management=True)

    def connect(self, broker):
        return self.enterContext(contextlib.closing(broker.client()))

    def declare(self, client, exchange=None, **flags):
        """Returns the subject of a new server-named queue."""
        name = client.ask("queue.declare", {"queue": "", **(flags or {"exclusive": True})}).fields["queue"]
        name = name.decode() if isinstance(name, bytes) else name
        if exchange:
            self.assertEqual(client.ask("queue.bind", {"queue": name, "exchange": exchange}).name, "queue.bind-ok")
        return f"queue '{name}' in vhost '/'"

    def rows(self, step, *words, code=0):
        rows = json.loads(self.migrate(step, *words, "--formatter", "json", code=code).stdout)
        return {row["subject"]: (row["result"], row["detail"]) for row in rows}

    def test_start_refuses_a_subscriber_until_it_is_accepted(self):
        subject = self.declare(self.connect(self.old), "amq.fanout")
        result, detail = self.rows("check", code=69)[subject]
        self.assertEqual(result, "fails")
        self.assertIn("bound to 'amq.fanout'", detail)
        await_that(lambda: "; connection 127.0.0.1" in self.rows("check", code=69)[subject][1], "its owner", TIMEOUT)
        self.assertIn(subject, self.migrate("start", code=69).stderr)
        self.assert_cleaned_up()
        self.assertEqual(self.rows("check", "--accept-subscribers")[subject][0], "differs")
        self.assertIn(subject, self.migrate("start", "--accept-subscribers").stderr)
        self.assertIn(subject, self.migrate("start").stderr)
        self.migrate("abort")

    def test_back_refuses_a_subscriber_until_it_is_accepted(self):
        subject = self.declare(self.connect(self.new), "amq.fanout")
        self.assertIn("; connection 127.0.0.1", self.rows("back", "--check", code=69)[subject][1])
        self.migrate("back", code=69)
        self.assert_cleaned_up()
        self.migrate("back", "--accept-subscribers")
        self.assertEqual(self.rows("back", "--check")[subject][0], "differs")
        self.assertIn(f"not moved: {subject}", self.migrate("status").stderr)

    def test_callers_are_named_but_not_refused(self):
        subject = self.declare(self.connect(self.old))
        self.assertIn(("differs", "direct reply-to"), self.findings(code=0))
        await_that(lambda: ("differs", subject) in self.findings(code=0), "the queue of replies", TIMEOUT)
        self.assertIn(subject, self.migrate("start").stderr)

    def test_status_and_the_proof_name_what_misses_messages(self):
        self.api("POST", "definitions", {"queues": [queue("orders")], "bindings": [
            {"vhost": "/", "source": "amq.headers", "destination": "orders", "destination_type": "queue",
             "routing_key": "", "arguments": {"x-match": "all", "kind": "order", "size": 1}}]})
        self.migrate("start")
        client = self.connect(self.new)
        subject = self.declare(client, "amq.fanout")
        self.queue(client, "added", "amq.topic")
        with contextlib.closing(self.old.client()):
            await_that(lambda: f"moved: {subject}" in self.migrate("status").stderr, "the warning", TIMEOUT)
            warnings = self.migrate("status").stderr
        self.assertIn("binding 'amq.topic -> queue added'", warnings)
        self.assertNotIn("amq.headers", warnings)
        await_that(lambda: "run migrate finish" in self.migrate("status").stdout, "no clients", TIMEOUT)
        self.assertNotIn(subject, self.migrate("status").stderr)
        report = json.loads(self.migrate("finish", "--formatter", "json").stdout)
        self.assertIn(subject, [row["subject"] for row in report["differences"]])

    def test_the_queues_of_links_are_not_named(self):
        self.api("POST", "definitions", {"queues": [queue("inbox"), queue("brief", auto_delete=True)], "parameters": [
            {**migration.SHOVEL, "value": {"src-uri": "amqp://", "src-exchange": "amq.topic", "src-exchange-key": "#",
                                           "dest-uri": "amqp://", "dest-queue": "inbox"}}]})
        consumer = self.connect(self.old)
        consumer.ask("basic.consume", {"queue": "brief"})
        await_that(lambda: any(row["source"] == "amq.topic" for row in self.api("GET", "bindings")), "the shovel", TIMEOUT)
        self.migrate("start")
        await_that(lambda: "has no link" not in self.migrate("status").stderr, "no warning", TIMEOUT)
        await_that(lambda: "shovel: " in self.new.ctl("list_bindings"), "the shovel of the new cluster", TIMEOUT)
        self.assertNotIn("shovel: ", self.migrate("status").stderr)
        consumer.close()
        self.api("DELETE", "parameters/shovel/%2F/relay")
        await_that(lambda: "run migrate finish" in self.migrate("status").stdout, "no clients", TIMEOUT)
        report = json.loads(self.migrate("finish", "--formatter", "json").stdout)
        self.assertEqual([row for row in report["differences"] if "shovel: " in row["subject"]], [])

    def test_check_promises_no_link_for_a_server_named_queue(self):
        self.declare(self.connect(self.old), "amq.fanout", **{"auto-delete": True, "durable": True})
        self.assertNotIn("move here at once", self.migrate("check", code=69).stdout)

    def test_check_compares_the_backlog_with_the_quota(self):
        self.api("POST", "definitions", {"queues": [queue("orders")]})
        self.fill(self.old, "orders", [b"x" * 100_000] * 20)
        self.new.ctl("set_vhost_limits", json.dumps({"max-stored-bytes": 1_000_000}))
        await_that(lambda: self.api("GET", "queues")[0].get("message_bytes", 0) >= 2_000_000, "statistics", TIMEOUT)
        self.assertIn(("differs", "max-stored-bytes of vhost '/'"), self.findings(code=0))


class RabbitMqTest(WarrenTest):
    only_if_named = WITH_RABBITMQ

    def start_old(self):
        return start_rabbitmq(self.enterContext, lambda _: {}, ["rabbitmq_shovel"], management=True)

    def test_back_names_the_retry_counters_of_version_4(self):
        self.assertNotIn("retry counters", self.rows("back", "--check"))
        with contextlib.closing(self.new.client()) as client:
            self.queue(client, "work", dead_letter_exchange="amq.direct")
        is_old = self.api("GET", "overview")["rabbitmq_version"].startswith("3.")
        self.assertEqual("retry counters" in self.rows("back", "--check"), not is_old)


if __name__ == "__main__":
    runner.main()
