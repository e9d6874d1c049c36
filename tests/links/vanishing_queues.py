"""Queues that delete themselves during a migration. The tests delete a queue in place of its expiry."""

import contextlib
import json
import subprocess
import tempfile
import time

from tests.harness import programs, runner
from tests.harness.sites import Sites
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster
from tests.links import moves
from tests.links.clusters import WITH_RABBITMQ, start_rabbitmq
from tests.links.migration import policy, queue
from tests.links.moves import binding, exchange

LONG = 3_600_000


class VanishingTest(moves.MoveTest):
    expects_final_counts = False  # An overloaded node may store them later than the proof waits.

    def define_here(self, **definitions):
        self.new.ctl("import_definitions", stdin=json.dumps(definitions))

    def exists(self, name):
        return self.old.api("GET", f"/queues/%2F/{name}")[0] == 200

    def await_bound(self, source):
        def is_bound():
            status, bindings = self.old.api("GET", f"/exchanges/%2F/{source}/bindings/source")
            return status == 200 and bindings
        await_that(is_bound, f"the link has bound its queue to {source}")

    def pause(self):
        self.new.ctl("pause_upstream", "warren-migration")
        await_that(lambda: {row["status"] for row in self.new.rows("federation_status")} == {"paused"}, "paused links")

    def move_one_into_each(self, names):
        for name in names:
            self.fill(self.old, name, [b"1"])
            consumer = self.consume(self.new, name)
            self.receive(consumer)
            consumer.close()
        await_that(lambda: all(self.moved("in", name) for name in names), "the counts are stored")

    def end(self, step):
        """Returns the queues in doubt, and all notes."""
        await_that(lambda: not any(row["port"] for row in self.new.rows("list_connections", "port")), "no clients")
        ended = self.migrate(step, "--formatter", "json")
        report = json.loads(ended.stdout)
        notes = {row["name"]: row["note"] for row in report["queues"]}
        doubted = {name for name, note in notes.items() if note.startswith("messages may be missing")}
        if doubted or self.expects_final_counts:
            self.assertEqual(report["is_exact"], not doubted, notes)
        self.assertNotIn("was started during the migration", ended.stderr)
        for name in doubted:
            self.assertIn(f"'{name}' in vhost '/': {notes[name]}", ended.stderr)
        self.assertEqual([each["name"] for each in self.api("GET", "exchanges") if "migration" in each["name"]], [])
        return doubted, notes

    def check_queues_that_vanished_while_their_links_were_paused(self):
        expiring = [queue(name, expires=LONG) for name in ("kept", "by-link", "by-application", "gone")]
        self.api("POST", "definitions", {"queues": [*expiring, queue("by-policy"), queue("late"), queue("plain"),
                                                    queue("briefly")],
                                         "policies": [policy("by-policy", {"expires": LONG})]})
        self.assertIn(("differs", "queue 'kept' in vhost '/'"), self.findings(0))
        self.migrate("start")
        self.pause()
        for name in ("by-link", "by-application", "by-policy", "gone", "briefly"):
            self.api("DELETE", f"queues/%2F/{name}")
        self.new.ctl("delete_queue", "gone")
        self.api("POST", "definitions", {"queues": [queue("by-application", expires=LONG), queue("by-policy"),
                                                    queue("briefly"), queue("in-both")],
                                         "policies": [policy("late", {"expires": LONG})]})
        self.define_here(queues=[queue("in-both")])
        self.migrate("start")
        await_that(lambda: self.exists("by-link"), "the link has declared its queue")

        doubted, notes = self.end("abort")

        self.assertEqual(doubted, {"by-link", "by-application", "by-policy", "gone", "briefly", "in-both"})
        self.assertIn("has not watched it", notes["in-both"])

    def check_queues_that_vanished_after_back(self):
        self.define_here(queues=[queue("kept", "quorum", expires=LONG), queue("there", "quorum", expires=LONG),
                                 queue("here", expires=LONG), queue("brief", auto_delete=True)],
                         exchanges=[exchange("feed")], bindings=[binding("feed", "brief")])
        self.fill(self.new, "kept", [b"1"])
        await_that(lambda: not any(row["port"] for row in self.new.rows("list_connections", "port")), "no clients")
        self.assertIn("'kept' in vhost '/' could expire there", self.migrate("back").stdout)
        self.assertEqual(self.drain(self.old, "kept"), [])
        self.new.ctl("delete_queue", "here")
        self.define_here(queues=[queue("here", expires=LONG)])
        for name in ("there", "brief"):
            self.api("DELETE", f"queues/%2F/{name}")
        self.await_bound("feed")

        self.assertEqual(self.end("finish")[0], {"there", "here", "brief"})
        self.assertEqual(self.drain(self.old, "kept"), [b"1"])

    def check_queues_that_have_lasted(self):
        self.api("POST", "definitions", {"queues": [queue("old", expires=LONG), queue("unused", auto_delete=True)]})
        self.migrate("start")
        self.define_here(queues=[queue("new", expires=LONG)])
        self.await_bound("warren-migration-declared.new")
        self.pause()
        self.migrate("start")
        self.await_links("running")

        doubted, notes = self.end("finish")

        self.assertEqual(doubted, set())
        self.assertEqual([name for name, note in notes.items() if "can grow" in note], ["unused"])

    def check_a_declared_queue_gets_its_bindings(self):
        self.migrate("start")
        self.define_here(queues=[queue("session", expires=LONG)])
        await_that(lambda: self.exists("session"), "the link has declared its queue")
        self.pause()  # So the queue is there without its binding, as after a failure between the two steps.
        self.define_here(exchanges=[{**exchange(name), "auto_delete": True} for name in ("first", "second")],
                         bindings=[binding("first", "session")])
        self.migrate("start")
        self.await_bound("first")
        self.define_here(bindings=[binding("second", "session")])
        self.await_bound("second")


class WarrenTest(VanishingTest):
    def setUp(self):
        self.old = self.start_node("old", management=True)
        self.new = self.start_node("new")

    test_the_proof_names_queues_that_vanished_while_their_links_were_paused = \
        VanishingTest.check_queues_that_vanished_while_their_links_were_paused
    test_the_proof_names_queues_that_vanished_after_back = VanishingTest.check_queues_that_vanished_after_back
    test_the_proof_is_exact_for_queues_that_have_lasted = VanishingTest.check_queues_that_have_lasted
    test_a_declared_queue_gets_its_bindings = VanishingTest.check_a_declared_queue_gets_its_bindings

    def test_the_proof_names_queues_that_were_lost_here_with_moved_messages(self):
        """A lost disk replaces a classic queue, and recover_majority deletes it."""
        names = ("kept", "replaced", "deleted")
        self.api("POST", "definitions", {"queues": [queue(name) for name in (*names, "unused")]})
        self.migrate("start")
        self.move_one_into_each(names)
        self.pause()
        for name in ("replaced", "deleted", "unused"):
            self.new.ctl("delete_queue", name)
        self.define_here(queues=[queue("replaced"), queue("unused")])

        self.assertEqual(self.end("abort")[0], {"replaced", "deleted"})

    def test_abort_names_and_keeps_copied_bindings_that_have_ended_here(self):
        sources = [exchange(name) for name in ("kept", "unbound", "theirs")]
        self.api("POST", "definitions", {"exchanges": sources})
        self.migrate("start")
        self.define_here(queues=[queue(name, expires=LONG) for name in ("session", "replaced")],
                         exchanges=[{**exchange("passing"), "durable": False}],
                         bindings=[binding(source, name) for source in ("kept", "unbound") for name in ("session", "replaced")]
                         + [binding("passing", "session")])
        self.api("POST", "definitions", {"exchanges": [{**exchange("passing"), "durable": False}]})

        def bound():
            return {(row["source"], row["destination"]) for row in self.api("GET", "bindings") if row["source"]}
        copies = {(source, name) for source in ("kept", "unbound") for name in ("session", "replaced")}
        await_that(lambda: copies <= bound(), "the links have copied the bindings")
        self.pause()
        self.api("POST", "definitions", {"bindings": [binding("theirs", "session"), binding("passing", "session")]})
        client = self.new.client()
        client.ask("queue.unbind", {"queue": "session", "exchange": "unbound", "routing-key": "#"})
        client.close()
        self.new.ctl("delete_queue", "replaced")  # Its consumer may have moved, and need the same bindings there.
        self.define_here(queues=[queue("replaced", expires=LONG)])

        self.await_clients_gone()
        warnings = [line for line in self.migrate("abort").stderr.splitlines() if "was unbound here" in line]

        self.assertEqual(len(warnings), 1, warnings)
        self.assertIn("queue 'session' in vhost '/' was unbound here from 'unbound'", warnings[0])
        self.assertEqual(bound(), copies | {("theirs", "session"), ("passing", "session")})

    def test_the_proof_names_later_queues_that_were_lost_here(self):
        names = ("kept", "replaced", "deleted")
        self.migrate("start")
        self.define_here(queues=[queue(name) for name in names])
        self.await_links_of(*names)
        self.move_one_into_each(names)
        self.pause()
        for name in ("replaced", "deleted"):
            self.new.ctl("delete_queue", name)
        self.define_here(queues=[queue("replaced")])

        self.assertEqual(self.end("abort")[0], {"replaced", "deleted"})

    def test_the_proof_tells_an_orderly_end_from_a_lost_node(self):
        for loses_node in (False, True):
            with self.subTest(loses_node=loses_node), Cluster(["a", "b"]) as cluster:
                self.new = cluster["a"]
                found, later = (f"{name}-{loses_node}" for name in ("found", "later"))
                cluster["b"].ctl("import_definitions", stdin=json.dumps({"queues": [queue(found, expires=LONG)]}))
                self.api("POST", "definitions", {"queues": [queue(found, expires=LONG)]})
                self.migrate("start")
                cluster["b"].ctl("import_definitions", stdin=json.dumps({"queues": [queue(later, expires=LONG)]}))
                self.await_bound(f"warren-migration-declared.{later}")
                self.move_one_into_each((found, later))
                self.pause()
                for name in (found, later):
                    self.new.ctl("delete_queue", name)
                if loses_node:
                    cluster["b"].ctl("reset")

                doubted, notes = self.end("abort")

                self.assertEqual(doubted, {found, later} if loses_node else set())
                for name in (found, later):
                    self.assertIn("removed a node" if loses_node else "has ended in this cluster", notes[name])
                    self.api("DELETE", f"queues/%2F/{name}")

    def test_the_proof_is_not_exact_after_the_loss_of_a_node(self):
        """After recover_majority, nothing may be left of what the lost nodes have moved."""
        cluster = self.enterContext(Cluster(["a", "b"]))
        self.new = cluster["a"]
        self.migrate("start")
        cluster["b"].ctl("reset")

        ended = self.migrate("abort", "--formatter", "json")

        self.assertFalse(json.loads(ended.stdout)["is_exact"])
        self.assertIn("a node of this cluster was removed", ended.stderr)

    def test_the_proof_is_not_exact_after_a_failover(self):
        sites = self.enterContext(Sites())
        self.new = sites.east.node
        self.migrate("start")
        sites.await_copy()
        sites.east.kill()
        sites.failover()
        self.new = sites.west.node
        self.new.ctl("standby", "stop")  # The site forgets its epoch.

        self.assertIn("another site has taken over", self.migrate("abort").stderr)

    def test_the_proof_is_not_exact_after_a_failover_and_the_way_back(self):
        sites = self.enterContext(Sites())
        east = self.new = sites.east.node
        self.migrate("start")
        sites.await_copy()
        sites.failover()
        sites.east.await_status(role="replaced")
        await_that(lambda: east.attempt("standby", "rejoin", east.folder / "saved").returncode == 0, "east rejoins")
        sites.await_copy()
        sites.switchover()
        east.ctl("standby", "stop")

        self.assertIn("another site has taken over", self.migrate("abort").stderr)

    def test_abort_waits_for_the_merge_of_a_queue_from_a_partition(self):
        cluster = self.enterContext(Cluster(["a", "b", "c"], {"cluster_partition_handling": "ignore"}))
        self.new = cluster["a"]
        self.migrate("start")
        for name in "ab":
            cluster[name].kill()
        await_that(lambda: not any(row["has_majority"] for row in cluster["c"].rows("cluster_status")["members"]), "c is alone")

        def declare():
            with contextlib.closing(cluster["c"].client()) as client:
                return client.ask("queue.declare", {"queue": "orders", "durable": True}).name == "queue.declare-ok"
        await_that(declare, "c accepts queues")
        self.fill(cluster["c"], "orders", [b"1"])
        for name in "ab":
            cluster[name].launch()

        await_that(lambda: "has definitions from a partition" in self.new.attempt("migrate", "abort").stderr, "abort refuses")
        self.assertIn("warrenctl heal", self.migrate("back", code=69).stderr)
        await_that(lambda: self.new.attempt("heal").returncode == 0, "the merge succeeds")
        await_that(lambda: self.new.attempt("migrate", "abort").returncode == 0, "abort succeeds")

        self.assertEqual(self.drain(self.old, "orders"), [b"1"])

    def test_the_proof_is_not_exact_after_a_restart(self):
        """The node cannot tell its data directory from an older copy."""
        self.api("POST", "definitions", {"queues": [queue("orders")]})
        self.migrate("start")
        self.pause()
        self.new.stop()
        time.sleep(2)  # The node reports its uptime in seconds.
        self.new.start()
        self.migrate("start")

        ended = self.migrate("abort", "--formatter", "json")

        self.assertFalse(json.loads(ended.stdout)["is_exact"])
        self.assertIn("was started during the migration", ended.stderr)

    def test_the_proof_is_not_exact_after_a_restore(self):
        """The backup lacks what was moved after it."""
        self.api("POST", "definitions", {"queues": [queue("orders")]})
        self.migrate("start")
        self.pause()
        backup = self.enterContext(tempfile.TemporaryDirectory()) + "/backup"
        self.new.ctl("backup", backup)
        self.new = self.start_node("restored")
        self.new.ctl("restore", backup)
        self.await_clients_gone()

        records = [row["value"] for row in self.new.rows("list_global_parameters") if "-moved-" in row["name"]]
        self.assertEqual({record["state"] for record in records}, {"incomplete"})
        self.assertFalse(json.loads(self.migrate("abort", "--formatter", "json").stdout)["is_exact"])


class RabbitMqTest(WarrenTest):
    """With one RabbitMQ for all tests, because it needs seconds to start."""

    only_if_named = WITH_RABBITMQ
    expects_final_counts = True

    @classmethod
    def setUpClass(cls):
        cls.old = start_rabbitmq(cls.enterClassContext, lambda _: {}, [], management=True)

    def setUp(self):
        self.await_api()
        for kind in ("queues", "policies", "exchanges"):  # Of the previous test.
            for each in self.api("GET", f"{kind}/%2F"):
                if each["name"] and not each["name"].startswith("amq."):
                    self.old.api("DELETE", f"/{kind}/%2F/{each['name']}")
        self.new = self.start_node("new")

    def test_back_leaves_out_bindings_of_reserved_names(self):
        self.new.ctl("enable", "rabbitmq_event_exchange", program="rabbitmq-plugins")
        client = self.connect(self.new)
        self.queue(client, "audit", "amq.rabbitmq.event")
        generated = client.ask("queue.declare", {"queue": "", "auto-delete": True}).fields["queue"]
        for name in ("audit", generated):
            client.ask("queue.bind", {"queue": name, "exchange": "amq.fanout"})

        self.assertIn("its binding to 'audit' is not copied", self.migrate("back").stdout)

        self.assertEqual([row["destination"] for row in self.api("GET", "exchanges/%2F/amq.fanout/bindings/source")], ["audit"])

    def test_a_blocked_link_that_keeps_a_backlog_is_not_reversed(self):
        bodies = {b"%01000d" % number for number in range(300)}
        self.new.ctl("set_vhost_limits", '{"max-stored-bytes": 100000}')
        self.api("POST", "definitions", {"queues": [queue("held", auto_delete=True)]})
        first = self.consume(self.old, "held", prefetch=1)
        self.migrate("start")
        self.fill(self.old, "held", sorted(bodies))
        first.close()
        await_that(lambda: "max-stored-bytes" in self.status()["held"]["link"], "the link is blocked")

        for step in ("abort", "back"):
            self.assertIn("would delete the auto-delete queue 'held'", self.migrate(step, code=69).stderr)

        self.new.ctl("set_policy", "full", "held", '{"max-length": 1, "overflow": "reject-publish"}')
        self.new.ctl("clear_vhost_limits")
        await_that(lambda: "is full" in self.status()["held"]["link"], "the queue refuses messages")
        self.assertIn("would delete", self.migrate("abort", code=69).stderr)

        self.consume(self.old, "held", prefetch=1)
        self.migrate("abort")
        self.assertEqual(len(bodies - set(self.drain(self.old, "held"))), 1)  # The consumer has it.

    def test_a_link_that_will_be_blocked_keeps_its_backlog_during_abort(self):
        bodies = {b"%01000d" % number for number in range(900)}
        self.new.ctl("set_vhost_limits", '{"max-stored-bytes": 600000, "max-message-rate": 50}')
        self.api("POST", "definitions", {"queues": [queue("held", auto_delete=True)]})
        first = self.consume(self.old, "held", prefetch=1)
        self.migrate("start")
        self.fill(self.old, "held", sorted(bodies))
        first.close()

        # It refuses if the link is blocked already, and otherwise waits for it.
        with subprocess.Popen([programs.path("warrenctl"), "-n", self.new.data, "migrate", "abort"], text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as abort:
            said = abort.stdout.readline()
            abort.kill()
        self.assertIn("would delete the auto-delete queue 'held'", said)
        await_that(lambda: "max-stored-bytes" in self.status()["held"]["link"], "the link is blocked")

        self.new.ctl("clear_vhost_limits")
        await_that(lambda: "max-stored-bytes" not in self.new.ctl("federation_status", "error"), "the link has room")
        self.migrate("abort")
        self.assertEqual(set(self.drain(self.old, "held")), bodies)

    def test_the_proof_names_an_auto_delete_queue_that_ended_with_its_paused_link(self):
        self.api("POST", "definitions", {"queues": [queue("events", auto_delete=True)]})
        first = self.consume(self.old, "events")
        self.migrate("start")
        first.close()
        self.pause()
        await_that(lambda: not self.exists("events"), "RabbitMQ has deleted the queue")
        self.assertEqual(self.end("abort")[0], {"events"})

    def test_auto_delete_queues_that_end_in_order_leave_the_proof_exact(self):
        self.api("POST", "definitions", {"queues": [queue("events", auto_delete=True)]})
        first = self.consume(self.old, "events")
        self.migrate("start")
        first.close()
        self.define_here(queues=[queue("temporary", auto_delete=True)])
        await_that(lambda: self.status().get("temporary", {}).get("link") == "running", "the link keeps its queue")
        self.new.ctl("delete_queue", "temporary")
        await_that(lambda: not self.exists("temporary"), "the queue has ended with its link")
        self.assertEqual(self.end("finish")[0], set())


if __name__ == "__main__":
    runner.main()
