"""Streams in a migration, with a Warren node as the old cluster. same_application.py has the tests with RabbitMQ."""

import http.client
import http.server
import json
import subprocess
import threading
import time

from tests.harness import programs, runner
from tests.harness.amqp.wire import Value
from tests.harness.waiting import await_that
from tests.interfaces.audit import Audit
from tests.links import migration
from tests.links.disguise import as_rabbitmq
from tests.links.stream_user import StreamUser, at_time

BODIES = [b"%d" % number for number in range(12)]


class StreamsTest(migration.MigrationTest):
    def setUp(self):
        self.old = self.start_node("old", management=True, streams=True)
        self.new = self.start_node("new", streams=True)
        self.api("POST", "definitions", {"queues": [migration.queue("log", "stream")]})

    def assert_content(self, broker, bodies):
        with StreamUser(broker, "log") as user:
            user.publish([b"end"])
            self.assertEqual([each.body for each in user.read_through(b"end")], [*bodies, b"end"])

    def refusal_after(self, step, marker, publish):
        """Runs a step through a proxy, which calls `publish` at the first list of queues after a path with `marker`."""
        port, paths, actions = self.old.management_port, [], [publish]

        class Proxy(http.server.BaseHTTPRequestHandler):
            def forward(self):
                if actions and self.path.startswith("/api/queues") and any(marker in each for each in paths):
                    actions.pop()()
                paths.append(self.path)
                onward = http.client.HTTPConnection("127.0.0.1", port)
                onward.request(self.command, self.path, headers={"Authorization": self.headers["Authorization"]})
                reply = onward.getresponse()
                body = reply.read()
                onward.close()
                self.send_response(reply.status)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            do_GET = do_DELETE = forward

            def log_message(self, *_):
                pass

        with http.server.HTTPServer(("127.0.0.1", 0), Proxy) as proxy:
            threading.Thread(target=proxy.serve_forever, daemon=True).start()
            url = f"http://{migration.USER}@127.0.0.1:{proxy.server_port}"
            ended = self.new.attempt("migrate", step, url, stdin=migration.PASSWORD)
            proxy.shutdown()
        self.assertEqual(ended.returncode, 69, ended.stdout + ended.stderr)
        return ended.stderr

    def publish(self, broker, bodies):
        with StreamUser(broker, "log") as user:
            user.publish(bodies)

    def stream_of(self, broker):
        return next(row for row in broker.rows("list_queues", "name", "messages") if row["name"] == "log")

    def record(self):
        return next(row for row in self.new.rows("list_global_parameters") if "-stream " in row["name"])

    def await_no_clients(self):
        await_that(lambda: "still connected" not in self.migrate("status").stdout, "no clients")

    def end(self, step, *words):
        """Returns the report, and the counts of its only row."""
        report = json.loads(self.migrate(step, "--formatter", "json", *words).stdout)
        return report, [report["queues"][0].get(key) for key in ("moved", "left", "dropped")]

    def follow(self):
        follow = self.enterContext(subprocess.Popen(
            [programs.path("warrenctl"), "-n", self.new.data, "migrate", "follow"], stdout=subprocess.PIPE))
        self.addCleanup(follow.kill)
        self.assertIn(b"streams are copied", follow.stdout.readline())
        return follow

    def test_a_copy_stops_at_the_quota(self):
        bodies = [b"%0200d" % number for number in range(60)]
        self.publish(self.old, bodies)
        self.new.ctl("set_vhost_limits", '{"max-stored-bytes": 5000}')
        self.assertIn("quota max-stored-bytes (5000)", self.migrate("start", code=69).stderr)
        self.new.ctl("set_vhost_limits", '{"max-stored-bytes": 100000}')
        self.migrate("start")
        self.assert_content(self.new, bodies)

    def test_follow_copies_new_messages_and_offsets_once(self):
        self.publish(self.old, BODIES[:4])
        self.migrate("start")
        self.publish(self.old, BODIES[4:6])
        self.assertEqual(self.status()["log"].get("uncopied"), 2)
        first, _ = self.follow(), self.follow()
        self.publish(self.old, BODIES[6:8])
        await_that(lambda: self.stream_of(self.new)["messages"] == 8, "follow has caught up")
        first.kill()
        self.old.restart()
        with StreamUser(self.old, "log") as user:
            user.publish(BODIES[8:])
            user.store("reader", 9)
        with StreamUser(self.new, "log") as user:
            await_that(lambda: user.stored("reader") == 9, "the offset is translated")
            self.assertEqual(user.resume("reader", BODIES[-1]), BODIES[10:])
            user.store("reader", 2)
            with StreamUser(self.old, "log") as other:
                other.store("second", 4)
            await_that(lambda: user.stored("second") == 4, "a later round has passed the first name")
            self.assertEqual(user.stored("reader"), 2)

        self.assertIn("12 messages were copied, 0 are left", self.migrate("status").stdout)
        self.assert_content(self.new, BODIES)

    def test_the_proof_of_abort_counts_only_the_messages_of_its_migration(self):
        for bodies in (BODIES[:4], BODIES[4:7]):
            self.migrate("start")
            self.publish(self.new, bodies)
            await_that(lambda: not self.new.rows("list_connections"), "no clients")
            self.assertEqual(self.end("abort")[1], [len(bodies), 0, 0])

    def test_the_proof_does_not_trust_the_length_of_a_stream_in_rabbitmq(self):
        self.proxy_port = self.enterContext(as_rabbitmq(self.old, "4.2.0"))
        self.migrate("start")
        self.assertIsNone(self.end("abort")[0]["queues"][0].get("messages"))

    def test_finish_refuses_if_retention_has_deleted_messages_without_a_copy(self):
        self.api("DELETE", "queues/%2F/log")
        self.api("POST", "definitions", {"queues": [migration.queue("log", "stream", stream_max_segment_size_bytes=1)]})
        self.publish(self.old, BODIES[:4])
        self.migrate("start")
        before = self.record()
        self.publish(self.old, BODIES[4:9])
        self.publish(self.old, BODIES[9:10])
        self.old.ctl("set_policy", "brief", "^log$", '{"max-length-bytes": 1}')
        await_that(lambda: self.stream_of(self.old)["messages"] == 1, "retention has left one message")
        self.await_no_clients()

        self.assertNotIn("run migrate finish", self.migrate("status").stdout)
        self.assertIn("retention has deleted 5 messages", self.migrate("start").stderr)
        self.new.ctl("set_global_parameter", before["name"], json.dumps(before["value"]))  # As by a slower command.
        self.assertIn("retention has deleted 5 messages", self.migrate("finish", code=69).stderr)
        follow = self.follow()
        report, counts = self.end("finish", "--accept-gaps")
        self.assertEqual((counts, report["moved"], report["is_exact"]), ([5, 0, 5], 5, True))
        self.assertEqual([(run["source"], run["target"], run["count"]) for run in report["offsets"]],
                         [(0, 0, 4), (9, 4, 1)])
        self.assertEqual(follow.wait(migration.TIMEOUT), 0)
        self.assertNotIn("-gaps-", self.new.ctl("list_global_parameters"))

    def test_abort_repeats_the_gaps_of_the_way_in(self):
        self.api("DELETE", "queues/%2F/log")
        self.api("POST", "definitions", {"queues": [migration.queue("log", "stream", stream_max_segment_size_bytes=1)]})
        self.publish(self.old, BODIES[:4])
        self.migrate("start")
        self.publish(self.old, BODIES[4:9])
        self.publish(self.old, BODIES[9:10])
        self.old.ctl("set_policy", "brief", "^log$", '{"max-length-bytes": 1}')
        await_that(lambda: self.stream_of(self.old)["messages"] == 1, "retention has left one message")
        self.migrate("start")
        await_that(lambda: not any(row["port"] for row in self.new.rows("list_connections", "port")), "no clients")
        self.assertIn("in the other direction, retention has deleted up to 5 messages", self.migrate("abort").stderr)

    def test_an_offset_before_the_stored_translation_is_translated(self):
        self.publish(self.old, BODIES)
        self.migrate("start")
        row = self.record()
        row["value"]["in"] |= {"runs": [{"source": 9, "target": 9, "count": 3}],
                               "source_forgotten": 9, "target_forgotten": 9}  # As after many offsets in RabbitMQ.
        self.new.ctl("set_global_parameter", row["name"], json.dumps(row["value"]))
        with StreamUser(self.old, "log") as user:
            user.store("slow", 3)
        self.migrate("start")
        with StreamUser(self.new, "log") as user:
            self.assertEqual(user.stored("slow"), 3)

    def test_doctor_names_a_stream_that_nobody_copies(self):
        self.publish(self.old, BODIES)
        self.migrate("start")
        row = self.record()
        self.new.ctl("set_global_parameter", row["name"], json.dumps({**row["value"], "copied_at": 1000}))
        await_that(lambda: "migrate follow" in self.new.attempt("doctor").stdout, "the finding")
        self.migrate("start")
        await_that(lambda: "migrate follow" not in self.new.attempt("doctor").stdout, "the finding has ended")

    def test_the_audit_log_names_what_is_copied(self):
        with StreamUser(self.old, "log") as user:
            user.publish(BODIES)
            user.store("reader", 5)
        audit = Audit(self.new)
        self.migrate("start")
        lines = [line for line in audit.take() if line.get("request", "").endswith("WriteStream")]
        self.assertEqual({(line["action"], line.get("object")) for line in lines}, {("stream.written", "log")})
        self.assertEqual(sum(int(line["details"]["entries"]) for line in lines), len(BODIES))
        self.assertEqual(lines[-1]["details"], {"reference": "reader", "entries": "0", "offset": "5"})
        self.publish(self.old, [b"more"])
        self.migrate("start")
        self.assertEqual([line for line in audit.take() if line["action"] == "stream.written"
                          or line.get("object", "").startswith("warren-migration-stream ")], [])

    def test_finish_notices_a_message_that_arrives_after_the_copy(self):
        def publish():
            with StreamUser(self.old, "log") as user:
                user.publish([b"late"])

        self.migrate("start")
        self.assertIn("has received messages since its copy", self.refusal_after("finish", "/tracking", publish))

    def test_abort_notices_a_message_that_arrives_after_the_return(self):
        def publish():
            self.fill(self.new, "jobs", [b"late"])
            await_that(lambda: {row["name"]: row["messages"] for row in self.new.rows("list_queues")}["jobs"] == 1,
                       "the message is counted")
            self.await_clients_gone()

        self.api("POST", "definitions", {"queues": [migration.queue("jobs")]})
        self.migrate("start")
        self.assertIn("1 messages in this cluster meanwhile", self.refusal_after("abort", "/api/bindings", publish))

    def test_an_advertised_address_of_this_cluster_is_not_taken_for_the_old_one(self):
        advertised = {"stream.advertised_host": "127.0.0.1", "stream.advertised_port": self.new.stream_port}
        self.old = self.start_node("astray", advertised, management=True, streams=True)
        self.api("POST", "definitions", {"queues": [migration.queue("log", "stream")]})
        with StreamUser(self.old, "log") as user:
            user.publish(BODIES)

        self.migrate("start")

        self.assert_content(self.new, BODIES)

    def test_messages_keep_their_order_and_times_when_steps_are_repeated(self):
        with StreamUser(self.old, "log") as user:
            user.publish(BODIES[:4])
            first = user.read_through(BODIES[3])[-1].time
            await_that(lambda: time.time() * 1000 > first + 1000, "the next chunk is a second later")
            user.publish(BODIES[4:8])
            originals = user.read_through(BODIES[7])
            user.store("reader", 5)
        self.migrate("start")
        self.new.restart()
        with StreamUser(self.new, "log") as user:
            self.assertEqual(user.resume("reader", BODIES[7]), BODIES[6:8])
            self.assertEqual(user.read_through(BODIES[7], at_time(originals[4].time))[0].body, BODIES[4])
            user.store("reader", 7)
        with StreamUser(self.old, "log") as user:
            user.publish(BODIES[8:])
        self.old.restart()
        self.migrate("start")

        self.assertIn("offsets 0-11 there are 0-11 here", self.migrate("status").stdout)
        with StreamUser(self.new, "log") as user:
            self.assertEqual(user.stored("reader"), 7)
        self.assert_content(self.new, BODIES)

    def test_messages_of_rabbitmq_3_keep_their_type_and_app_id(self):
        pairs = b"\xa1\x0cx-basic-type\xa1\x01t\xa1\x0ex-basic-app-id\xa1\x01a"
        with StreamUser(self.old, "log") as user:
            user.publish([b"1"], b"\x00\x53\x74\xc1" + bytes([len(pairs) + 1, 4]) + pairs)
        self.migrate("start")
        client = self.new.client()
        self.addCleanup(client.close)
        client.ask("basic.qos", {"prefetch-count": 1})
        client.ask("basic.consume", {"queue": "log", "consumer-tag": "c",
                                     "arguments": {"x-stream-offset": Value("S", "first")}})
        seen = client.next().properties
        self.assertEqual((seen.get("type"), seen.get("app-id"), list(seen["headers"])), ("t", "a", ["x-stream-offset"]))

    def test_abort_returns_only_new_messages_and_hides_none_from_a_consumer(self):
        with StreamUser(self.old, "log") as user:
            user.publish(BODIES[:4])
        self.migrate("start")
        with StreamUser(self.old, "log") as user:
            user.publish(BODIES[4:6])
        with StreamUser(self.new, "log") as user:
            user.publish(BODIES[6:])
            user.store("early", 1)
            user.store("late", 7)
        await_that(lambda: not self.new.rows("list_connections"), "no clients")

        self.migrate("abort")

        with StreamUser(self.old, "log") as user:
            self.assertEqual(user.resume("early", BODIES[-1]), BODIES[2:])
            self.assertEqual(user.resume("late", BODIES[-1]), BODIES[4:])
        self.migrate("start")
        self.assert_content(self.old, BODIES)
        self.assert_content(self.new, BODIES[:4] + BODIES[6:] + BODIES[4:6])

    def test_a_stream_that_was_declared_again_is_copied_from_its_beginning(self):
        with StreamUser(self.old, "log") as user:
            user.publish(BODIES[:4])
        self.migrate("start")
        self.api("DELETE", "queues/%2F/log")
        self.api("POST", "definitions", {"queues": [migration.queue("log", "stream")]})
        with StreamUser(self.old, "log") as user:
            user.publish(BODIES[4:])

        self.migrate("start")

        self.assert_content(self.new, BODIES)


if __name__ == "__main__":
    runner.main()
