"""Tests of list_dead_letters, redrive, find_message and cancel_consumer, and of their HTTP routes."""

import contextlib
import json
import pathlib
import shutil
import signal
import socket
import subprocess
import time
import unittest
import urllib.parse

from tests.harness import amqp10, programs
from tests.harness.amqp.wire import Value
from tests.harness.ports import free_port
from tests.harness.stream_app import StreamApp
from tests.harness.waiting import TIMEOUT, await_that
from tests.harness.warren import Cluster, Node


def _table(fields):
    kinds = {str: "S", int: "l", bool: "t"}
    return {name: Value(kinds[type(value)], value) for name, value in fields.items()}


def _numbers(first, count):
    return [b"%d" % number for number in range(first, first + count)]


class MessageCase(unittest.TestCase):
    """Clients use `node`. Each test has a virtual host of its own."""

    def enter_vhost(self, node):
        self.node, self.vhost = node, self.id().rsplit(".", 1)[1]
        node.ctl("add_vhost", self.vhost)
        node.ctl("set_permissions", "-p", self.vhost, node.login[0], ".*", ".*", ".*")

    def client(self, **settings):
        return self.node.client(vhost=self.vhost, **settings)

    def declare(self, queue, dead=None, **arguments):
        """Declares a quorum queue, unless the arguments name another type. `dead` is its dead-letter queue."""
        fields = {"x-queue-type": "quorum"} | {f"x-{name.replace('_', '-')}": each for name, each in arguments.items()}
        if dead:
            fields |= {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": dead}
        answer = self.client().ask("queue.declare", {"queue": queue, "durable": True, "arguments": _table(fields)})
        self.assertEqual(answer.name, "queue.declare-ok", answer)

    def lengths(self, column="messages"):
        return {row["name"]: row[column] for row in self.node.rows("list_queues", "-p", self.vhost, "name", column)}

    def await_lengths(self, column="messages", **wanted):
        await_that(lambda: wanted.items() <= self.lengths(column).items(), lambda: f"{wanted}: {self.lengths(column)}")

    def expire(self, queue, bodies, **properties):
        self.client().publish_confirmed(queue, bodies, expiration="0", **properties)

    def reject_all(self, queue):
        client = self.client()
        while (frame := client.ask("basic.get", {"queue": queue})).name == "basic.get-ok":
            client.say("basic.reject", {"delivery-tag": frame.fields["delivery-tag"], "requeue": False})

    def bodies(self, queue):
        return [frame.body for frame in self.client().take_all(queue)]

    def start_redrive(self, node, *options):
        """Returns the running command when it has reported progress."""
        process = self.enterContext(subprocess.Popen(
            ["env", "--default-signal=INT",  # The background jobs of a script ignore it.
             programs.path("warrenctl"), "-n", node.data, "redrive", "-p", self.vhost, "dead", *options],
            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        line = process.stdout.readline()
        self.assertRegex(line, "^returned", line or process.stderr.read())
        return process


class MessagesTest(MessageCase):
    """Uses three nodes. Clients use the node a, and the commands use the node b."""

    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(Cluster("abc", management=True))

    def setUp(self):
        self.enter_vhost(self.nodes["a"])
        self.api = self.nodes["b"].api

    def ctl(self, command, *words, **choices):
        return self.nodes["b"].ctl(command, "-p", self.vhost, *words, **choices)

    def rows(self, command, *words):
        return self.nodes["b"].rows(command, "-p", self.vhost, *words)

    def redrive(self, *options):
        result = self.rows("redrive", "dead", *options)
        self.assertTrue(result["is_complete"])
        return result["returned"], result["skipped"]

    def user(self, name, write=".*", read=".*"):
        login = (f"{self.vhost}-{name}", "secret")
        self.api("PUT", f"/users/{login[0]}", {"password": login[1], "tags": "management"})
        self.api("PUT", f"/permissions/{self.vhost}/{login[0]}", {"configure": "", "write": write, "read": read})
        return login

    def await_audit(self, *expected):
        """Waits for these lines about the test's virtual host: (interface, action, object, details, result)."""
        def lines():
            text = pathlib.Path(self.nodes["b"].data, "log-files", "audit.log").read_text()
            rows = [json.loads(line) for line in text.splitlines(keepends=True) if line.endswith("\n")]
            return [tuple(row.get(field) for field in ("interface", "action", "object", "details", "result"))
                    for row in rows if row.get("vhost") == self.vhost
                    and not row["action"].startswith(("permission.", "messages.viewed"))]
        await_that(lambda: lines() == list(expected), lambda: f"{expected} in the audit log: {lines()}")

    # Dead letters

    def test_letters_are_grouped_and_returned_by_filter(self):
        self.declare("dead")
        self.declare("orders", "dead")
        self.declare("mails", "dead", queue_type="classic")
        begun = int(time.time()) - 60
        self.client().publish_confirmed("dead", [b"stranger"])
        self.expire("orders", _numbers(0, 3))
        self.expire("mails", _numbers(10, 2))
        self.await_lengths(dead=6)
        self.client().publish_confirmed("orders", [b"rejected"])
        self.reject_all("orders")
        self.await_lengths(dead=7)

        groups = [("orders", "expired", 3), ("mails", "expired", 2), ("orders", "rejected", 1)]
        rows = self.rows("list_dead_letters", "dead")
        self.assertEqual([(row["queue"], row["reason"], row["count"]) for row in rows], groups)
        self.assertRegex(rows[0]["first_death"], r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$")
        self.assertIn("without x-death: 1", self.ctl("list_dead_letters", "dead"))
        _, answer = self.api("GET", f"/queues/{self.vhost}/dead/dead-letters")
        self.assertEqual([(row["queue"], row["reason"], row["count"]) for row in answer["groups"]], groups)
        self.assertEqual((answer["scanned"], answer["without_death"], answer["is_complete"]), (7, 1, True))
        self.assertTrue(begun * 1000 < answer["groups"][0]["first_time"] <= answer["groups"][0]["last_time"])

        self.assertEqual(self.redrive("--reason", "rejected"), (1, 6))
        self.assertEqual(self.redrive("--source-queue", "orders", "--limit", "2")[0], 2)
        self.assertEqual((self.bodies("orders"), self.bodies("mails")), ([b"rejected", b"0", b"1"], []))
        self.assertIn("done: returned 3, skipped 1", self.ctl("redrive", "dead"))
        self.assertEqual((self.bodies("orders"), self.bodies("mails")), ([b"2"], _numbers(10, 2)))
        self.assertEqual([(frame.body, frame.fields["redelivered"]) for frame in self.client().take_all("dead")],
                         [(b"stranger", False)])
        self.await_audit(*[("warrenctl", "messages.redriven", "dead", details, "ok") for details in (
            {"reason": "rejected", "returned": "1"}, {"queue": "orders", "returned": "2"}, {"returned": "3"})])
        self.assertIn("must be rejected", self.ctl("redrive", "dead", "--reason", "old", code=65))

    def test_a_letter_reaches_only_its_queue_and_looks_as_before(self):
        self.declare("dead")
        self.declare("work", "dead", queue_type="classic", message_deduplication=True)
        self.declare("sibling")
        client = self.client()
        for queue in "work", "sibling":
            client.ask("queue.bind", {"queue": queue, "exchange": "amq.topic", "routing-key": "order.*"})
        headers = _table({"x-deduplication-header": "same"}) | {"CC": Value("A", [Value("S", "sibling")])}
        for _ in range(2):
            client.publish("amq.topic", "order.paid", b"one", headers=headers, **{"user-id": self.node.login[0]})
        self.await_lengths(work=1, sibling=2)
        for _ in range(2):
            self.reject_all("work")
            self.await_lengths(dead=1)
            self.assertEqual(self.redrive(), (1, 0))
        [frame] = self.client().take_all("work")
        self.assertEqual((frame.fields["exchange"], frame.fields["routing-key"], frame.properties["user-id"]),
                         ("amq.topic", "order.paid", self.node.login[0]))
        self.assertEqual(frame.properties["headers"]["x-death"].data[0].data["count"].data, 2)
        self.assertEqual(self.lengths(), {"dead": 0, "work": 0, "sibling": 2})

    def test_letters_stay_if_their_queue_is_missing_or_full(self):
        self.declare("dead", delivery_limit=1)
        overflows = ["drop-head", "reject-publish", "reject-publish-dlx"]
        for queue in overflows:
            self.declare(queue, "dead", queue_type="classic", max_length=2, overflow=queue)
            for body in _numbers(0, 3):
                self.expire(queue, [body])
            self.client().publish_confirmed(queue, [b"live"])
        self.declare("gone", "dead")
        self.expire("gone", [b"orphan"])
        self.await_lengths(dead=10)
        self.node.ctl("delete_queue", "-p", self.vhost, "gone")
        for _ in range(4):  # More often than the delivery limit of the letters.
            errors = self.ctl("redrive", "dead", code=69)
            self.assertIn("1 for 'gone': the queue does not exist", errors)
            self.assertEqual([f"2 for '{queue}': the queue is full" in errors for queue in overflows], [True] * 3)
        self.assertEqual([self.bodies(queue) for queue in overflows], [[b"live", b"0"]] * 3)
        self.declare("gone")
        self.assertEqual(self.redrive(), (7, 0))
        self.assertEqual([self.bodies(queue) for queue in [*overflows, "gone"]], [[b"1", b"2"]] * 3 + [[b"orphan"]])

    def test_a_published_x_death_needs_the_name_of_its_queue(self):
        self.declare("dead")
        self.declare("payments")
        death = Value("A", [Value("F", _table({"queue": "payments", "reason": "rejected", "exchange": "bank"}))])
        self.client().publish_confirmed("dead", [b"forged"], headers={"x-death": death})
        self.assertIn("1 for 'payments': a client has published", self.ctl("redrive", "dead", code=69))
        self.assertEqual(self.redrive("--source-queue", "payments"), (1, 0))
        (returned,) = self.client().take_all("payments")
        self.assertEqual((returned.fields["exchange"], returned.fields["routing-key"]), ("", "payments"))

    def test_letters_that_die_again_are_returned_once_and_at_the_rate(self):
        self.declare("dead")
        self.declare("work", "dead", message_ttl=0)
        self.client().publish_confirmed("work", _numbers(0, 50))
        self.await_lengths(dead=50)
        self.assertEqual(self.redrive(), (50, 0))
        self.await_lengths(dead=50)
        begun, request, returned = time.monotonic(), {"rate": 10}, []
        while True:
            status, answer = self.api("POST", f"/queues/{self.vhost}/dead/redrive", request)
            self.assertEqual(status, 200, answer)
            returned.append(answer["returned"])
            request["until"] = answer["until"]
            if answer["is_complete"]:
                break
        self.assertEqual(sum(returned), 50)
        self.assertGreater(len(returned), 1)
        self.assertGreater(time.monotonic() - begun, 4.9)
        self.await_lengths(dead=50)
        self.assertEqual([(frame.body, frame.properties["headers"]["x-death"].data[0].data["count"].data)
                          for frame in self.client().take_all("dead")], [(body, 3) for body in _numbers(0, 50)])

    def test_an_old_letter_can_follow_a_much_newer_one(self):
        self.declare("dead")
        self.declare("work", "dead")
        self.client().publish_confirmed("work", [b"old"])
        self.reject_all("work")
        self.await_lengths(dead=1)
        self.expire("work", _numbers(0, 9000))  # More than the window of a producer.
        self.await_lengths(dead=9001)
        self.assertEqual(self.redrive("--reason", "expired"), (9000, 1))
        self.assertEqual(self.redrive(), (1, 0))
        self.assertEqual(self.lengths(), {"dead": 0, "work": 9001})

    def test_a_redrive_ends_with_its_command_or_with_a_later_one(self):
        self.declare("dead")
        self.declare("work", "dead")
        self.expire("work", _numbers(0, 1000))
        self.await_lengths(dead=1000)
        for number in signal.SIGINT, signal.SIGKILL:
            self.start_redrive(self.nodes["b"], "--rate", "2").send_signal(number)
            self.await_lengths("consumers", dead=0)
            self.await_lengths("messages_unacknowledged", dead=0)
            self.assertGreater(self.lengths()["dead"], 500)
        earlier = self.start_redrive(self.nodes["c"], "--rate", "2")
        self.redrive()
        self.assertIn("a later command has taken over", earlier.communicate(timeout=TIMEOUT)[1])
        self.assertEqual((self.bodies("work"), self.bodies("dead")), (_numbers(0, 1000), []))

    def test_routes_need_the_permissions_of_a_client(self):
        self.declare("dead")
        self.declare("work", "dead")
        self.expire("work", [b"one"], **{"message-id": "m"})
        self.await_lengths(dead=1)
        blind, reader = self.user("blind", read="^work$"), self.user("reader", write="^other$")
        path = f"/queues/{self.vhost}/dead"
        self.assertEqual([self.api("GET", f"{path}/dead-letters", login=each)[0] for each in (blind, reader)],
                         [401, 200])
        _, found = self.api("GET", f"/vhosts/{self.vhost}/find-message?id=m", login=blind)
        self.assertEqual((found["matches"], found["unsearched"], found["is_complete"]), ([], ["dead"], False))
        self.assertEqual([self.api("POST", f"{path}/redrive", {}, login=each)[0] for each in (blind, reader)],
                         [401, 401])
        mover = self.user("mover", write="^amq.default$", read="^dead$")
        self.assertEqual(self.api("POST", f"{path}/redrive", {}, login=mover)[1]["returned"], 1)
        self.await_audit(*[("HTTP", "messages.redriven", "dead", None, "refused")] * 2,
                         ("HTTP", "messages.redriven", "dead", {"returned": "1"}, "ok"))

    # Searching

    def test_messages_are_found_by_id_and_by_header(self):
        for queue, kind in ("held", "quorum"), ("log", "stream"), ("waiting", "classic"):
            self.declare(queue, queue_type=kind)
            self.client().publish_confirmed(queue, _numbers(0, 70))
            self.client().publish_confirmed(queue, [b"it"], headers=_table({"order": 4711, "shop": "a b"}),
                                            **{"message-id": "m1"})
        holder = self.client()
        holder.ask("basic.consume", {"queue": "held"})
        self.await_lengths("messages_unacknowledged", held=71)
        expected = [("held", None, "unacked"), ("log", 71, "stream"), ("waiting", 71, "ready")]
        for options in ["--id", "m1"], ["--header", "order", "--value", "4711"]:
            self.assertEqual([(row["queue"], row["position"] or None, row["state"])
                              for row in self.rows("find_message", *options)], expected)
        _, found = self.api("GET", f"/vhosts/{self.vhost}/find-message?header=shop&value=a+b")
        self.assertEqual([(row["queue"], row.get("position"), row["state"]) for row in found["matches"]], expected)
        self.assertEqual((found["scanned"], found["is_complete"], found["matches"][2]["message_id"]), (213, True, "m1"))
        self.assertEqual(self.rows("find_message", "--id", "m2"), [])
        self.assertIn("give either an id", self.ctl("find_message", "--header", "shop", code=65))
        self.assertEqual({frame.fields["redelivered"] for frame in self.client().take_all("waiting")}, {False})
        self.await_audit()

    def test_a_search_names_what_it_has_left_out(self):
        self.declare("many")
        self.client().publish_confirmed("many", _numbers(0, 150), **{"message-id": "m"})
        owner = self.client()
        owner.ask("queue.declare", {"queue": "private", "exclusive": True})
        owner.publish_confirmed("private", [b"secret"], **{"message-id": "m"})
        _, found = self.api("GET", f"/vhosts/{self.vhost}/find-message?id=m")
        self.assertEqual(([row["queue"] for row in found["matches"]], found["unsearched"], found["is_complete"]),
                         (["many"] * 100, ["private", "many"], False))
        self.assertIn("not searched completely: private",
                      self.nodes["b"].attempt("find_message", "-p", self.vhost, "--id", "x").stderr)

    def test_the_balance_counts_and_a_finding_can_be_marked(self):
        self.declare("counted")
        self.client().publish_confirmed("counted", _numbers(0, 3))
        self.assertRegex(self.ctl("balance", "counted"), r"Present +3\n")
        self.ctl("balance", "missing", code=65)
        self.ctl("mark_intended", "no_consumer", "counted", "it is read at night")
        self.assertEqual([row["name"] for row in self.rows("list_parameters")], ["no_consumer counted"])
        self.ctl("unmark_intended", "no_consumer", "counted")
        self.assertEqual(self.rows("list_parameters"), [])

    # Consumers

    def consume(self, client, tag, count):
        client.ask("basic.consume", {"queue": "work", "consumer-tag": tag})
        return [client.next() for _ in range(count)]

    def test_a_cancelled_consumer_loses_only_its_messages(self):
        self.declare("work", delivery_limit=0)
        self.client().publish_confirmed("work", _numbers(0, 4))
        client = self.client()
        client.ask("basic.qos", {"prefetch-count": 2})
        stuck = self.consume(client, "stuck", 2)
        self.consume(client, "healthy", 2)
        channel = self.rows("list_consumers")[0]["channel_pid"]
        self.assertIn("'stuck' of queue 'work' was cancelled", self.ctl("cancel_consumer", channel, "stuck"))
        cancel = client.next()
        self.assertEqual((cancel.name, cancel.fields["consumer-tag"]), ("basic.cancel", "stuck"))
        self.await_lengths("messages_ready", work=2)
        # A late acknowledgement neither closes the channel nor removes the message.
        client.say("basic.ack", {"delivery-tag": stuck[0].fields["delivery-tag"]})
        self.assertEqual([(frame.body, frame.fields["redelivered"]) for frame in client.take_all("work")],
                         [(b"0", True), (b"1", True)])
        self.await_lengths("messages_unacknowledged", work=2)
        self.assertEqual([row["consumer_tag"] for row in self.rows("list_consumers")], ["healthy"])
        self.assertIn("no consumer 'stuck'", self.ctl("cancel_consumer", channel, "stuck", code=65))
        self.await_audit(*[("warrenctl", "consumer.cancelled_by_operator", "stuck", {"channel": channel}, result)
                           for result in ("ok", "refused")])

    def test_the_last_consumer_of_an_auto_delete_queue_with_messages_is_not_cancelled(self):
        client = self.client()
        client.ask("queue.declare", {"queue": "work", "durable": True, "auto-delete": True})
        self.client().publish_confirmed("work", [b"one"])
        self.consume(client, "last", 1)
        channel = self.rows("list_consumers")[0]["channel_pid"]
        self.assertIn("would be deleted with its messages", self.ctl("cancel_consumer", channel, "last", code=69))
        self.await_lengths("messages_unacknowledged", work=1)

    def test_a_client_without_cancel_notifications_loses_its_channel(self):
        self.declare("work")
        self.client().publish_confirmed("work", [b"one"])
        owner, stranger = self.user("owner"), self.user("stranger")
        client = self.client(user=owner[0], password=owner[1],
                             capabilities={"consumer_cancel_notify": Value("t", False)})
        self.consume(client, "a/b", 1)
        channel = self.api("GET", f"/consumers/{self.vhost}")[1][0]["channel_details"]["name"]
        path = f"/consumers/{self.vhost}/{urllib.parse.quote(channel)}/a%2Fb"
        self.assertEqual([self.api("DELETE", path, login=each)[0] for each in (stranger, owner, owner)],
                         [401, 204, 404])
        self.assertIn("'a/b' was cancelled by an operator", client.next().fields["reply-text"])
        self.await_lengths("messages_ready", work=1)
        self.await_audit(*[("HTTP", "consumer.cancelled_by_operator", "a/b", {"channel": channel}, result)
                           for result in ("refused", "ok", "refused")])


class OtherProtocolsTest(MessageCase):
    def cancel(self, code=0):
        [row] = await_that(lambda: self.node.rows("list_consumers"), "the consumer is listed")
        return self.node.ctl("cancel_consumer", row["channel_pid"], row["consumer_tag"], code=code)

    def test_an_amqp10_consumer_on_channel_0_is_told(self):
        self.vhost = "/"
        self.node = self.enterContext(Node())
        self.declare("work")
        self.client().publish_confirmed("work", [b"one"])
        client = self.enterContext(contextlib.closing(amqp10.Client(self.node)))
        client.hold("/queues/work")
        self.cancel()
        self.assertIn("an operator has cancelled the consumer", str(client.next(amqp10.DETACH).fields))
        self.await_lengths("messages_ready", work=1)

    def test_a_consumer_whose_link_owns_a_queue_with_messages_is_not_cancelled(self):
        self.vhost = "/"
        self.node = self.enterContext(Node())
        client = self.enterContext(contextlib.closing(amqp10.Client(self.node)))
        client.attach("/topic/key", receives=True)
        [queue] = self.node.rows("list_queues", "name")
        self.client().publish_confirmed(queue["name"], [b"one"])
        self.assertIn("could be deleted with its messages", self.cancel(code=69))
        self.await_lengths("messages_ready", **{queue["name"]: 1})
        self.node.ctl("purge_queue", queue["name"])
        self.cancel()

    def test_a_stomp_client_is_told_and_a_stream_client_is_refused(self):
        port = free_port()
        self.vhost = "/"
        self.node = self.enterContext(Node(settings={"stomp.listeners.tcp.1": f"127.0.0.1:{port}"}, streams=True))
        self.node.ctl("enable", "rabbitmq_stomp", program="rabbitmq-plugins")
        self.declare("work")
        self.client().publish_confirmed("work", [b"one"])
        connection = self.enterContext(socket.create_connection(("127.0.0.1", port), TIMEOUT))

        def receive(text):
            received = b""
            while text not in received:
                received += (part := connection.recv(4096))
                self.assertTrue(part, received)

        connection.sendall("CONNECT\nlogin:{}\npasscode:{}\n\n\0".format(*self.node.login).encode() +
                           b"SUBSCRIBE\nid:1\ndestination:/amq/queue/work\nack:client\n\n\0")
        receive(b"MESSAGE")
        self.cancel()
        receive(b"an operator has cancelled the subscription")
        self.await_lengths("messages_ready", work=1)

        self.declare("log", queue_type="stream")
        client = self.client()
        client.ask("basic.qos", {"prefetch-count": 1})
        client.ask("basic.consume", {"queue": "log"})
        self.cancel()
        self.assertEqual(client.next().name, "basic.cancel")
        stream_client = StreamApp(self.node)
        self.assertEqual(stream_client.subscribe(1, "log"), 1)
        self.assertIn("close the connection", self.cancel(code=69))


class RedriveCrashTest(MessageCase):
    def test_new_letters_of_a_restored_queue_are_no_duplicates(self):
        nodes = self.enterContext(Cluster("abc"))
        restored = nodes["c"]
        self.enter_vhost(restored)
        self.declare("dead", queue_type="classic")
        self.declare("work", "dead")
        self.node = nodes["a"]

        def lose_and_redrive(body):
            self.expire("work", [body])
            self.await_lengths(dead=1)
            self.node.ctl("redrive", "-p", self.vhost, "dead")
            self.assertEqual(self.bodies("work"), [body])

        nodes.await_votes()
        restored.stop()
        saved = shutil.copytree(restored.data, restored.folder / "saved", ignore=shutil.ignore_patterns("*.sock"))
        restored.start()
        lose_and_redrive(b"before the restore")
        restored.kill()
        restored.wipe()
        shutil.copytree(saved, restored.data)
        restored.launch()
        restored.await_log("If its data directory was restored, restart it once more")
        restored.restart()
        lose_and_redrive(b"after the restore")

    def test_each_letter_is_returned_once_although_nodes_are_killed(self):
        nodes = self.enterContext(Cluster("abc", management=True))
        self.enter_vhost(nodes["a"])
        self.declare("dead", delivery_limit=1)
        self.declare("work", "dead")
        bodies = _numbers(0, 30_000)
        self.expire("work", bodies)
        self.await_lengths(dead=len(bodies))

        def counts():
            """A queue has no count during an election, also when its leadership returns to a restarted node."""
            def known():
                lengths = self.lengths()
                return all(isinstance(each, int) for each in lengths.values()) and lengths
            return await_that(known, "both queues have a leader")

        # Kills each node at least once, and continues until a crash has left letters in both queues.
        kills, in_both = 0, 0
        while kills < 3 or in_both == 0:
            nodes.await_votes()
            victim, self.node = nodes["abc"[kills % 3]], nodes["bca"[kills % 3]]
            command = self.start_redrive(victim, "--rate", "1000")
            before = counts()["work"]
            await_that(lambda: counts()["work"] > before, "the redrive goes on")
            victim.kill()
            kills += 1
            self.assertIn("Repeat the command", command.communicate(timeout=TIMEOUT)[1])
            in_both += sum(counts().values()) - len(bodies)
            victim.start()

        # Another user completes it, with another interface.
        path = f"/queues/{self.vhost}/dead/redrive"
        while not (answer := self.node.api("POST", path, {})[1])["is_complete"]:
            self.assertEqual(answer["obstacles"], [])
        self.assertEqual(counts(), {"dead": 0, "work": len(bodies)})
        client = self.client()
        client.ask("basic.consume", {"queue": "work", "no-ack": True})
        self.assertEqual([client.next().body for _ in bodies], bodies)
