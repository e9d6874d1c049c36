"""Tests of dead letters that wait for a quota."""

import itertools
import time

from tests.harness.amqp.wire import Value
from tests.harness.sites import Sites
from tests.harness.waiting import TIMEOUT, await_that
from tests.harness.warren import Cluster, Node
from tests.limits.quotas import BODY, QUOTA, QuotaCase


class DeadLetterQuotasTest(QuotaCase):
    def test_dead_letters_move_in_a_full_vhost_and_outlive_their_queues_instead_of_multiplying(self):
        self.node = self.enterContext(Node(management=True))
        client, route = self.client(), {"x-dead-letter-exchange": Value("S", "amq.fanout")}
        at_least_once = {"x-queue-type": Value("S", "quorum"), "x-overflow": Value("S", "reject-publish"),
                         "x-dead-letter-strategy": Value("S", "at-least-once")}
        sources = {"exclusive": {"exclusive": True, "arguments": route},
                   "auto-delete": {"auto-delete": True, "arguments": route},
                   "at-least-once": {"durable": True, "arguments": route | at_least_once}}
        self.declare("q")
        self.declare("second")
        for name, fields in sources.items():
            client.ask("queue.declare", {"queue": name, **fields})
            self.client().publish_confirmed(name, [BODY] * (2 if name == "exclusive" else 1))
        self.limit("max-stored-bytes", 1)
        self.limit("max-queues", 1)
        self.node.api("PUT", "/policies/%2F/p", {"pattern": "^amq", "apply-to": "queues", "definition": {"expires": 1}})

        def reject(queue):
            frame = client.ask("basic.get", {"queue": queue})
            client.say("basic.reject", {"delivery-tag": frame.fields["delivery-tag"], "requeue": False})

        client.ask("queue.bind", {"queue": "q", "exchange": "amq.fanout"})
        reject("exclusive")
        await_that(lambda: client.take_all("q"), "the dead letter arrives")
        client.ask("queue.bind", {"queue": "second", "exchange": "amq.fanout"})
        for name in sources:
            reject(name)
        await_that(lambda: self.waiting_letters() == len(sources), "the dead letters are stored")
        for name in sources:
            client.ask("queue.delete", {"queue": name})
        self.node.restart()
        client = self.client()
        self.assertEqual(client.take_all("second"), [])
        self.limit("max-stored-bytes", -1)
        for queue in ("q", "second"):
            origins = set()

            def have_arrived(queue=queue, origins=origins):
                frame = client.ask("basic.get", {"queue": queue, "no-ack": True})
                if frame.name == "basic.get-ok":
                    origins.add(frame.properties["headers"]["x-first-death-queue"].data)
                return origins == set(sources)
            await_that(have_arrived, "the copies arrive", 2 * TIMEOUT)

    def test_messages_that_are_rejected_just_before_the_end_of_their_queue_are_dead_lettered(self):
        self.node = self.enterContext(Node(management=True))
        self.declare("q")
        self.client().ask("queue.bind", {"queue": "q", "exchange": "amq.fanout"})
        for kind, end in itertools.product(("exclusive", "auto-delete"), ("close", "disconnect")):
            name = f"{kind}-{end}"
            with self.subTest(name):
                reader, client = self.client(), self.client()
                reader.ask("queue.purge", {"queue": "q"})
                client.ask("queue.declare", {"queue": name, kind: True,
                                             "arguments": {"x-dead-letter-exchange": Value("S", "amq.fanout")}})
                self.client().publish_confirmed(name, [BODY] * 200)  # More than a shard publishes at once.
                client.ask("basic.consume", {"queue": name})
                tag = [client.next(TIMEOUT) for _ in range(200)][-1].fields["delivery-tag"]

                with client.connection.corked():
                    client.say("basic.nack", {"delivery-tag": tag, "multiple": True, "requeue": False})
                    if end == "close":
                        client.say("connection.close", {"reply-code": 200}, channel=0)
                    else:
                        client.connection.half_close()

                await_that(lambda reader=reader: reader.ask("queue.declare", {"queue": "q", "passive": True})
                           .fields["message-count"] == 200, "all dead letters arrive")
                await_that(lambda name=name: self.node.api("GET", f"/queues/%2F/{name}")[0] == 404, "the queue is deleted")

    def test_the_deletion_of_an_exclusive_queue_does_not_overtake_its_rejections(self):
        """Only a catalog on a fast disk can overtake them, as with TMPDIR=/dev/shm, and only in a few rounds."""
        self.node = self.enterContext(Node(management=True, settings={"shards": 2}))
        self.declare("q")
        reader, rounds = self.client(), 200
        reader.ask("queue.bind", {"queue": "q", "exchange": "amq.fanout"})
        for name in map(str, range(rounds)):
            client = self.client()
            client.ask("queue.declare", {"queue": name, "exclusive": True,
                                         "arguments": {"x-dead-letter-exchange": Value("S", "amq.fanout")}})
            client.publish_confirmed(name, [b""] * 2)
            tags = [client.ask("basic.get", {"queue": name}).fields["delivery-tag"] for _ in range(2)]

            client.say("basic.reject", {"delivery-tag": tags[0], "requeue": False})
            with client.connection.corked():
                client.say("basic.reject", {"delivery-tag": tags[1], "requeue": False})
                client.say("connection.close", {"reply-code": 200}, channel=0)

        await_that(lambda: reader.ask("queue.declare", {"queue": "q", "passive": True})
                   .fields["message-count"] == 2 * rounds, "all dead letters arrive")

    def test_waiting_letters_outlive_changes_of_their_route_their_queue_and_a_crash(self):
        self.node = self.enterContext(Node(management=True))
        client, keys = self.client(), ["k1", "k2", "k3", "k4", "", None, "k7"]
        self.declare("source", queue_type="quorum")
        for name in ("q", "second"):
            self.declare(name)
            for exchange in ("amq.fanout", "amq.topic"):
                client.ask("queue.bind", {"queue": name, "exchange": exchange, "routing-key": "#"})
        self.client().publish_confirmed("source", [BODY] * len(keys))
        self.limit("max-stored-bytes", 1)
        routes = list(zip(itertools.cycle(["amq.fanout", "amq.topic"]), keys))
        for count, (exchange, key) in enumerate(routes, 1):
            route = {"dead-letter-exchange": exchange} | ({} if key is None else {"dead-letter-routing-key": key})
            self.node.api("PUT", f"/policies/{self.vhost}/p", {"pattern": "^source$", "definition": route})
            frame = client.ask("basic.get", {"queue": "source"})
            client.say("basic.reject", {"delivery-tag": frame.fields["delivery-tag"], "requeue": False})
            await_that(lambda: self.waiting_letters() == count, "the letter is in a waiting queue")
        client.ask("queue.delete", {"queue": "source"})
        self.node.kill()
        self.node.start()
        self.limit("max-stored-bytes", 10 * QUOTA)
        client, letters = self.client(), []

        def distinct():
            """A letter that was being moved during the crash arrives twice."""
            letters.extend(client.take_all("q"))
            return {(each.fields["exchange"], each.fields["routing-key"], each.body) for each in letters}

        await_that(lambda: len(distinct()) >= len(keys), "all letters arrive")
        self.assertEqual(distinct(), {(exchange, "source" if key is None else key, BODY) for exchange, key in routes})

    def test_a_tenant_cannot_exclude_queues_from_the_standby(self):
        self.node = self.enterContext(Node(management=True))
        self.node.api("PUT", "/users/tenant", {"password": "secret", "tags": "policymaker"})
        self.node.api("PUT", "/permissions/%2F/tenant", {"configure": ".*", "write": ".*", "read": ".*"})
        request = "PUT", "/policies/%2F/p", {"pattern": ".", "definition": {"standby": False}}
        self.assertEqual(self.node.api(*request, login=("tenant", "secret"))[0], 201)
        self.limit("max-stored-bytes", QUOTA)
        self.assertEqual(self.node.api(*request, login=("tenant", "secret"))[0], 400)
        self.assertEqual(self.node.api(*request)[0], 204)

    def test_waiting_letters_keep_the_guarantees_of_their_queue(self):
        sites = self.enterContext(Sites(management=True))
        self.node = sites.active.node
        route = {"dead-letter-exchange": "amq.fanout", "overflow": "reject-publish"}
        at_least_once = route | {"dead-letter-strategy": "at-least-once"}

        def set_policy(name, definition, priority=1):
            policy = {"pattern": f"^{name}", "apply-to": "queues", "definition": definition, "priority": priority}
            self.assertLess(self.node.api("PUT", f"/policies/%2F/p{name}", policy)[0], 300)

        def reject(queue):
            frame = client.ask("basic.get", {"queue": queue})
            client.say("basic.reject", {"delivery-tag": frame.fields["delivery-tag"], "requeue": False})

        set_policy("", {"standby": False, "overflow": "drop-head"}, priority=0)
        sources = {"orders": at_least_once, "local": route | {"standby": False}, "changed": route}
        client = self.client()
        for name, definition in sources.items():
            set_policy(name, definition)
            self.declare(name, queue_type="quorum")
            self.client().publish_confirmed(name, [BODY] * 2)
        for name in ("q", "second"):
            self.declare(name)
            client.ask("queue.bind", {"queue": name, "exchange": "amq.fanout"})
        self.limit("max-stored-bytes", 1)
        for name in sources:
            reject(name)
        await_that(lambda: self.waiting_letters() == 3, "the dead letters are stored")
        set_policy("changed", at_least_once)
        reject("changed")
        await_that(lambda: self.waiting_letters() == 4, "a second waiting queue has at-least-once")
        sites.await_copy()
        sites.active.kill()
        self.assertEqual(len(sites.failover()["emptied_queues"]), 4)  # With "local" and its waiting queue.

    def test_an_appended_letter_continues_its_retry_loop(self):
        self.node = self.enterContext(Node(management=True))
        client, backup = self.client(), self.node.folder / "backup"
        self.declare("work", dead_letter_exchange="amq.fanout")
        self.declare("audit")
        client.ask("queue.declare", {"queue": "retry", "durable": True, "arguments": {
            "x-message-ttl": Value("l", 0), "x-dead-letter-exchange": Value("S", "")}})
        for name in ("retry", "audit"):
            client.ask("queue.bind", {"queue": name, "exchange": "amq.fanout"})
        self.client().publish_confirmed("work", [BODY])
        self.limit("max-stored-bytes", 1)
        frame = client.ask("basic.get", {"queue": "work"})
        client.say("basic.reject", {"delivery-tag": frame.fields["delivery-tag"], "requeue": False})
        await_that(self.waiting_letters, "the dead letter waits")
        self.node.ctl("backup", backup)
        self.limit("max-stored-bytes", -1)
        await_that(lambda: client.take_all("work"), "the original returns", 2 * TIMEOUT)

        self.node.ctl("restore", backup, "--append")

        await_that(lambda: client.take_all("work"), "the appended letter returns")

    def test_the_restore_of_one_queue_names_the_letters_that_it_leaves_out(self):
        self.node = self.enterContext(Node(management=True))
        client, backup = self.client(), self.node.folder / "backup"
        self.declare("work", dead_letter_exchange="amq.fanout")
        for name in ("failed", "audit"):
            self.declare(name)
            client.ask("queue.bind", {"queue": name, "exchange": "amq.fanout"})
        self.client().publish_confirmed("work", [BODY])
        self.limit("max-stored-bytes", 1)
        frame = client.ask("basic.get", {"queue": "work"})
        client.say("basic.reject", {"delivery-tag": frame.fields["delivery-tag"], "requeue": False})
        await_that(self.waiting_letters, "the dead letter waits")
        self.node.ctl("backup", backup)
        [waiting] = {each["name"] for each in self.node.api("GET", "/queues")[1]} - {"work", "failed", "audit"}
        for name in (waiting, "work", "failed"):
            self.node.ctl("delete_queue", name)
        self.limit("max-stored-bytes", -1)

        for name in ("work", "failed"):
            self.assertIn(waiting, self.node.attempt("restore", backup, "--queue", name).stderr)
        self.node.ctl("restore", backup, "--queue", waiting, "--append")

        await_that(lambda: client.take_all("failed"), "the letter arrives", 2 * TIMEOUT)

    def let_letters_wait(self, bodies, quota, home=None):
        """Their targets are "q" and "second", on the node `home`. Returns the name of the waiting queue."""
        client = self.client(home)
        for name in ("q", "second"):
            client.ask("queue.declare", {"queue": name, "durable": True,
                                         "arguments": {"x-queue-leader-locator": Value("S", "client-local")}})
            client.ask("queue.bind", {"queue": name, "exchange": "amq.fanout"})
        self.declare("work", dead_letter_exchange="amq.fanout")
        self.client().publish_confirmed("work", bodies)
        self.limit("max-stored-bytes", quota)
        self.await_stored(sum(map(len, bodies)) - 1)
        client = self.client()
        for _ in bodies:
            frame = client.ask("basic.get", {"queue": "work"})
            client.say("basic.reject", {"delivery-tag": frame.fields["delivery-tag"], "requeue": False})
        await_that(lambda: self.waiting_letters() == len(bodies), "the dead letters wait")
        return next(each["name"] for each in self.node.api("GET", "/queues")[1] if each["name"].startswith("amq."))

    def test_waiting_letters_stay_while_their_targets_are_down(self):
        nodes = self.enterContext(Cluster("abc", management=True))
        self.node = nodes["a"]
        self.let_letters_wait([BODY], 1, home=nodes["c"])
        nodes.await_votes()
        nodes["c"].stop()
        self.limit("max-stored-bytes", -1)
        time.sleep(8)  # For a retry. Without one the test passes too.
        self.assertEqual(self.waiting_letters(), 1)
        nodes["c"].start()
        await_that(lambda: self.waiting_letters() == 0, "the letter leaves", 4 * TIMEOUT)
        for name in ("q", "second"):
            await_that(lambda name=name: self.client().take_all(name), "the letter arrives")

    def test_consumers_empty_a_vhost_that_is_full_of_waiting_letters(self):
        self.node = self.enterContext(Node(management=True))
        self.let_letters_wait([BODY] * 13, QUOTA)
        consumers = {name: self.client() for name in ("q", "second")}
        for name, each in consumers.items():
            each.ask("basic.consume", {"queue": name, "no-ack": True})
        for each in consumers.values():
            self.assertEqual([each.next(2 * TIMEOUT).name for _ in range(13)], ["basic.deliver"] * 13)

    def test_waiting_letters_leave_while_clients_use_most_of_the_memory(self):
        self.node = self.enterContext(Node(management=True))
        self.let_letters_wait([BODY] * 13, QUOTA)
        self.limit("max-memory-bytes", 10**9)
        self.declare("idle")
        idle = self.client()
        for _ in range(100):
            idle.ask("basic.consume", {"queue": "idle"})
        self.limit("max-memory-bytes", self.used("max-memory-bytes") * 3 // 2)
        consumers = {name: self.client() for name in ("q", "second")}
        for name, each in consumers.items():
            each.ask("basic.consume", {"queue": name, "no-ack": True})
        for each in consumers.values():
            self.assertEqual([each.next(2 * TIMEOUT).name for _ in range(13)], ["basic.deliver"] * 13)

    def test_consumers_empty_a_vhost_whose_memory_is_full_of_waiting_letters(self):
        self.node = self.enterContext(Node(management=True))
        client = self.client()
        for name in ("q", "second"):
            self.declare(name)
            client.ask("queue.bind", {"queue": name, "exchange": "amq.fanout"})
        self.declare("work", dead_letter_exchange="amq.fanout")
        client.publish_confirmed("work", [b""] * 8000)
        self.limit("max-memory-bytes", 1_000_000)  # Half of it is for 3,906 messages.
        self.await_stored(8000 * 128 - 1)
        self.node.api("PUT", "/policies/%2F/p", {"pattern": "^work$", "definition": {"max-length": 0}})
        await_that(self.waiting_letters, "the dead letters wait")
        client.ask("basic.consume", {"queue": "q", "no-ack": True})
        for _ in range(8000):
            self.assertEqual(client.next(4 * TIMEOUT).name, "basic.deliver")

    def test_a_target_that_is_too_long_refuses_a_waiting_letter_for_good(self):
        self.node = self.enterContext(Node(management=True))
        self.let_letters_wait([BODY], 1)
        self.node.api("PUT", "/policies/%2F/p", {
            "pattern": "^second$", "definition": {"max-length": 0, "overflow": "reject-publish"}})
        self.limit("max-stored-bytes", -1)
        await_that(lambda: self.waiting_letters() == 0, "the letter leaves", 2 * TIMEOUT)
        self.assertEqual(len(self.client().take_all("q")), 1)

    def test_clients_cannot_publish_to_a_waiting_queue(self):
        self.node = self.enterContext(Node(management=True))
        waiting = self.let_letters_wait([BODY], 1)
        self.limit("max-stored-bytes", -1)
        self.client().ask("queue.bind", {"queue": waiting, "exchange": "amq.direct", "routing-key": waiting})
        for exchange in ("amq.default", "amq.direct"):
            self.assertEqual(self.node.api("POST", f"/exchanges/%2F/{exchange}/publish", {
                "properties": {}, "routing_key": waiting, "payload": "", "payload_encoding": "string"})[1],
                {"routed": False})

    def test_the_tools_name_waiting_letters(self):
        self.node = self.enterContext(Node(management=True))
        waiting = self.let_letters_wait([BODY], 1)
        self.assertIn("dead letters of 'work'", self.node.attempt("list_dead_letters", waiting).stderr)
        await_that(lambda: waiting in self.node.attempt("doctor").stdout, "doctor names the queue", 2 * TIMEOUT)

    def test_copies_count_while_they_are_on_their_way(self):
        self.node = self.enterContext(Node(management=True))
        self.limit("max-stored-bytes", 20 * QUOTA)
        client = self.client()
        for queue in "abcdefghijklmn":
            client.ask("queue.declare", {"queue": queue, "durable": True, "arguments": {
                "x-message-ttl": Value("l", 0), "x-dead-letter-exchange": Value("S", "amq.fanout")}})
            client.ask("queue.bind", {"queue": queue, "exchange": "amq.fanout"})
        client.publish("amq.fanout", "", BODY)
        await_that(lambda: self.waiting_letters() > 200, "the letters fill the vhost")
        self.assertLess(self.waiting_letters(), 250)
