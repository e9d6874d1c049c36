"""Tests of what clients experience while definitions and queues are restored."""

import contextlib
import json
import threading
import time

from tests.harness.amqp.wire import Value
from tests.harness.sites import Sites
from tests.harness.waiting import TIMEOUT, await_that
from tests.harness.warren import Cluster, Node
from tests.warrenctl.backup import _Test, bodies, take, text_of
from tests.warrenctl.queues import QUORUM, messages, publish

_LIMITED = {"x-max-length": Value("I", 9)}


def _send(node, exchange, key, body=b"new"):
    """Returns a client whose message has been routed, and whose next frame is its outcome."""
    client = node.client()
    client.ask("confirm.select", {})
    client.publish(exchange, key, body, **{"delivery-mode": 2})
    client._player._say("C", 2, "channel.open", {})
    assert client.next(channel=2).name == "channel.open-ok"
    return client


def _outcome(node, exchange, key):
    return _send(node, exchange, key).next(TIMEOUT).name


def _findings(node):
    return [row["kind"] for row in json.loads(node.attempt("doctor", "--formatter", "json").stdout)]


class RestoreTest(_Test):
    def setUp(self):
        super().setUp()
        self.node = self.enterContext(Node())

    def back_up_shop(self):
        for queue in ("orders", "audit", "rest"):
            publish(self.node, queue, b"old", **QUORUM)
        publish(self.node, "limited", b"old", **_LIMITED)  # For paused_append().
        client = self.node.client()
        for exchange, kind in (("shop", "topic"), ("front", "fanout"), ("other", "fanout")):
            client.ask("exchange.declare", {"exchange": exchange, "type": kind, "durable": True})
        for exchange, key, queue in (("shop", "order.#", "orders"), ("shop", "order.#", "audit"),
                                     ("shop", "refund", "orders"), ("amq.direct", "key", "orders"),
                                     ("other", "", "rest")):
            client.ask("queue.bind", {"queue": queue, "exchange": exchange, "routing-key": key})
        client.ask("exchange.bind", {"destination": "shop", "source": "front"})
        self.node.ctl("set_policy", "rest", "^front$|^amq.topic$", '{"alternate-exchange": "other"}',
                      "--apply-to", "exchanges")
        self.node.ctl("backup", self.target)

    @contextlib.contextmanager
    def interrupted_restore(self, node):
        """Its body runs after the first pass. The restore then fails when it reads the contents."""
        last = max(self.target.glob("*/*.flow"))
        with self.paused_append(node) as errors:
            last.rename(self.folder / "away")
            yield
            self.assertIn("is missing", errors.read())
        (self.folder / "away").rename(last)

    def test_a_new_cluster_confirms_nothing_while_the_backup_is_read(self):
        self.back_up_shop()
        new = self.enterContext(Node())
        publish(new, "limited", **_LIMITED)
        new.client().ask("exchange.declare", {"exchange": "shop", "type": "topic", "durable": True})
        with self.paused_append(new) as errors:
            for route in (("", "orders"), ("amq.direct", "key"), ("amq.topic", "any"), ("shop", "order.new")):
                self.assertEqual(_outcome(new, *route), "basic.nack", route)
            client = new.client()
            client.ask("tx.select", {})
            client.publish("shop", "order.new", b"new")
            self.assertIn("being restored", str(client.next().fields["reply-text"]))
            publish(new, "rest", **QUORUM)  # Too late for the plan.
            errors.read()
        self.assertEqual(messages(new), {"orders": 1, "audit": 1, "rest": 1, "limited": 1})
        self.assertEqual(_outcome(new, "shop", "nothing"), "basic.ack")
        self.assertNotIn("unfinished_restore", _findings(new))

    def test_an_interrupted_restore_loses_no_confirmed_message(self):
        self.back_up_shop()
        a, b = self.enterContext(Cluster("ab")).values()
        publish(a, "limited", **_LIMITED)
        publish(a, "audit", **QUORUM)  # Its application is early, and does not bind it.
        with self.interrupted_restore(a):
            pass
        await_that(lambda: {"name": "orders", "state": "restoring"} in b.rows("list_queues", "name", "state"),
                   "b knows of the restore")
        routes = {("", "orders"): ["orders"], ("amq.direct", "key"): ["orders"], ("amq.topic", "any"): ["rest"],
                  ("shop", "order.new"): ["orders", "audit"], ("front", "order.new"): ["orders", "audit"]}
        clients = {route: _send(b, *route, repr(route).encode()) for route in routes}
        states = {row["name"]: row["state"] for row in b.rows("list_queues", "name", "state")}
        findings = _findings(b)
        a.ctl("restore", self.target, "--append")
        confirmed = [route for route, client in clients.items() if client.next(TIMEOUT).name == "basic.ack"]

        found = {queue: bodies(a, queue) for queue in ("orders", "audit", "rest")}
        for route in confirmed:
            for queue in routes[route]:
                self.assertIn(repr(route).encode(), found[queue], queue)
        self.assertEqual((found["orders"][0], found["rest"][0]), (b"old", b"old"))
        self.assertEqual(_outcome(b, "shop", "order.new"), "basic.ack")
        self.assertEqual(bodies(a, "audit"), [b"new"])
        self.assertEqual((states["orders"], states["limited"]), ("restoring", "running"))
        self.assertIn("unfinished_restore", findings)

    def test_a_backup_during_a_restore_is_incomplete_and_deletes_nothing(self):
        self.back_up_shop()
        self.node.ctl("delete_queue", "orders")
        with self.interrupted_restore(self.node):
            pass
        ended = self.node.attempt("backup", self.target, "--keep", "1")
        self.assertEqual(ended.returncode, 69)
        self.assertIn("queue 'orders'", ended.stderr)
        self.assertEqual(len(self.series(self.node)), 2)

    def test_a_promoted_site_can_finish_the_restore_of_the_lost_one(self):
        sites = self.enterContext(Sites())
        self.node, west = sites.east.node, sites.west.node
        self.back_up_shop()
        self.node.ctl("delete_queue", "orders")
        with self.interrupted_restore(self.node):
            pass
        self.assertEqual(_send(self.node, "shop", "refund", b"before").next(TIMEOUT).name, "basic.ack")
        sites.await_copy()
        self.assertIn("has not finished the restore", west.attempt("standby", "switchover").stderr)
        sites.east.kill()
        self.assertEqual([row["name"] for row in sites.failover()["incomplete_queues"]], ["orders"])
        client, confirmed, done = west.client(), [b"old", b"before"], threading.Event()

        def send():
            client.ask("confirm.select", {})
            while not done.wait(0.002) and len(confirmed) < 5000:
                client.publish("shop", "refund", body := b"%d" % len(confirmed))
                if client.next(TIMEOUT).name == "basic.ack":
                    confirmed.append(body)
        sender = threading.Thread(target=send)
        sender.start()
        try:
            west.ctl("restore", self.target, code=69)  # The other queues exist.
        finally:
            done.set()
            sender.join()
        self.assertEqual(_outcome(west, "shop", "refund"), "basic.ack")
        self.assertEqual((bodies(west, "orders"), bodies(west, "audit")), ([*confirmed, b"new"], [b"old"]))

    def test_a_promoted_site_names_a_restored_queue_that_it_had_not_copied(self):
        sites = self.enterContext(Sites(east=3))
        west, home = sites.west.node, sites.east["east3"]
        empty = [f"empty-{number}" for number in range(5)]  # Each node gets some.
        publish(home, "orders", b"old")
        for queue in empty:
            publish(home, queue)
        home.ctl("backup", self.target)
        for queue in ("orders", *empty):
            home.ctl("delete_queue", queue)
        sites.await_copy()
        west.kill()
        restore = ("restore", self.target, "--vhost", "/")
        home.ctl(*restore)
        leaders = {row["name"]: row["leader"] for row in home.rows("list_queues", "name", "leader")}
        sites.east[leaders["orders"].removeprefix("warren@")].kill()
        west.start()
        await_that(lambda: sites.west.status().get("incomplete_queues"), sites.west.status)
        sites.east.kill()
        sites.failover()

        ended = west.attempt(*restore)
        self.assertEqual(ended.returncode, 69, ended.stdout)
        self.assertEqual([line for line in ended.stdout.splitlines() if "not copied" in line],
                         ["queue 'orders' in vhost '/': 1 messages, not copied"])
        self.assertIn("the failover has lost its messages", ended.stderr)
        restore += ("--queue", "orders", "--as", "again")
        west.ctl(*restore)
        self.assertEqual((bodies(west, "orders"), bodies(west, "again")), ([], [b"old"]))
        self.assertIn("restored earlier", west.ctl(*restore))

    def test_a_standby_and_a_backup_know_of_a_restore_that_is_still_reading(self):
        sites = self.enterContext(Sites())
        self.node, west = sites.east.node, sites.west.node
        self.back_up_shop()
        self.node.ctl("delete_queue", "orders")
        with self.paused_append(self.node) as errors:
            self.node.ctl("backup", self.folder / "other", code=69)
            for words in (("verify_backup",), ("restore", "--dry-run")):
                self.assertIn("during a restore", self.node.attempt(*words, self.folder / "other").stderr)
            sites.await_copy()
            self.assertIn("has not finished the restore", west.attempt("standby", "switchover").stderr)
            sites.east.kill()
            errors.read()
        sites.failover()
        self.assertEqual(_outcome(west, "", "orders"), "basic.nack")
        west.ctl("restore", self.target, "--append")
        self.assertNotIn("unfinished_restore", _findings(west))

    def test_a_restored_holding_queue_passes_its_messages_and_bindings_on(self):
        self.back_up_shop()
        self.node.ctl("delete_queue", "orders")
        with self.interrupted_restore(self.node):
            pass
        self.assertEqual(_send(self.node, "shop", "refund", b"held").next(TIMEOUT).name, "basic.ack")
        self.node.ctl("backup", self.folder / "other", code=69)
        new = self.enterContext(Node())
        new.ctl("restore", self.folder / "other")
        self.assertEqual(_outcome(new, "shop", "refund"), "basic.ack")
        self.assertEqual(bodies(new, "orders"), [b"held", b"new"])
        self.assertNotIn("unfinished_restore", _findings(new))

    def test_a_consumer_learns_that_its_queue_is_being_restored(self):
        self.back_up_shop()
        self.node.ctl("delete_queue", "orders")
        with self.interrupted_restore(self.node):
            client = self.node.client()
        client.say("basic.consume", {"queue": "orders"})
        self.assertIn("a restore or a promotion has not opened it yet", str(client.next(TIMEOUT).fields["reply-text"]))

    def test_other_queues_are_served_until_the_restore_is_given_up(self):
        self.back_up_shop()
        node = self.node
        node.ctl("delete_queue", "orders")
        with self.interrupted_restore(node):
            for route in (("", "gone"), ("amq.fanout", ""), ("shop", "order.new")):
                self.assertEqual(_outcome(node, *route), "basic.ack", route)
        node.restart()
        for route in (("", "gone"), ("amq.fanout", ""), ("shop", "order.new")):
            self.assertEqual(_outcome(node, *route), "basic.ack", route)
        self.assertEqual(_outcome(node, "shop", "refund"), "basic.ack")
        waiting = _send(node, "amq.direct", "key")

        self.assertIn("1 unfinished queues would be deleted", node.ctl("restore", "--abort", "--dry-run"))
        self.assertIn("0 restores were given up", node.ctl("restore", "--abort", "--queue", "audit"))
        self.assertIn("queue 'orders'", node.ctl("restore", "--abort"))
        self.assertEqual(waiting.next(TIMEOUT).name, "basic.nack")
        self.assertEqual(messages(node), {"audit": 3, "rest": 1, "limited": 1, "orders.held-by-restore": 3})
        self.assertIn("unfinished_restore", _findings(node))
        self.assertEqual(_outcome(node, "shop", "refund"), "basic.ack")
        node.ctl("restore", self.target, "--queue", "orders")
        self.assertEqual(_outcome(node, "shop", "refund"), "basic.ack")
        self.assertEqual(bodies(node, "orders"), [b"old"] + [b"new"] * 4)

    def test_restored_queues_get_what_exchanges_in_use_route_meanwhile(self):
        node, stream = self.node, {"x-queue-type": Value("S", "stream")}
        publish(node, "log", b"old", **stream)
        client = node.client()
        client.ask("exchange.declare", {"exchange": "first", "type": "direct", "durable": True,
                                        "arguments": {"alternate-exchange": Value("S", "other")}})
        client.ask("queue.bind", {"queue": "log", "exchange": "first", "routing-key": "key"})
        self.back_up_shop()
        for queue in ("orders", "log"):
            node.ctl("delete_queue", queue)

        def send(body):
            for route in (("front", "order.new"), ("first", "key")):
                self.assertEqual(_send(node, *route, body).next(TIMEOUT).name, "basic.ack", route)
        with self.interrupted_restore(node):
            send(b"while it reads")
        node.restart()
        send(b"while it fills")
        node.ctl("restore", self.target, code=69)  # The other queues exist.
        send(b"afterwards")
        expected = [b"old", b"while it reads", b"while it fills", b"afterwards"]
        orders = take(node, "orders")
        self.assertEqual([got.body for got in orders], expected)
        self.assertEqual((orders[1].fields["exchange"], orders[1].fields["routing-key"]), ("front", "order.new"))
        client = node.client()
        client.ask("basic.qos", {"prefetch-count": 10})
        client.ask("basic.consume", {"queue": "log", "arguments": {"x-stream-offset": Value("S", "first")}})
        self.assertEqual([client.next(TIMEOUT).body for _ in expected], expected)
        self.assertEqual(messages(node).keys(), {"orders", "log", "audit", "rest", "limited"})

    def test_more_holding_queues_than_one_step_hands_over(self):
        node, queues = self.node, [f"q{number}" for number in range(20)]
        client = node.client()
        for queue in queues:
            publish(node, queue, b"old")
            client.ask("queue.bind", {"queue": queue, "exchange": "amq.fanout"})
        self.back_up_shop()
        client.ask("queue.bind", {"queue": "audit", "exchange": "amq.fanout"})  # So that the exchange is in use.
        for queue in queues:
            client.ask("queue.delete", {"queue": queue})
        with self.interrupted_restore(node):
            self.assertEqual(_send(node, "amq.fanout", "", b"held").next(TIMEOUT).name, "basic.ack")
        self.assertIn("q19.held-by-restore", messages(node))
        node.ctl("restore", self.target, code=69)  # The other queues exist.
        self.assertEqual(_outcome(node, "amq.fanout", ""), "basic.ack")
        self.assertEqual([bodies(node, queue) for queue in queues], [[b"old", b"held", b"new"]] * len(queues))
        self.assertEqual(messages(node).keys(), {*queues, "orders", "audit", "rest", "limited"})

    def test_held_messages_are_neither_overtaken_nor_dropped_by_a_policy(self):
        self.back_up_shop()
        node = self.node
        node.ctl("delete_queue", "orders")
        with self.interrupted_restore(node):
            pass
        node.ctl("set_policy", "short", "^(?!orders$)", '{"max-length": 1}', "--apply-to", "queues")
        client, confirmed, done = node.client(), [b"old"], threading.Event()
        client.ask("confirm.select", {})

        def send(numbers):
            for number in numbers:
                client.publish("shop", "refund", b"%d" % number)
                if client.next(TIMEOUT).name == "basic.ack":
                    confirmed.append(b"%d" % number)
                if done.wait(0.002):
                    return
        send(range(3))
        self.assertEqual(len(confirmed), 4)
        sender = threading.Thread(target=send, args=(range(3, 5000),))
        sender.start()
        try:
            node.ctl("restore", self.target, "--queue", "orders")
        finally:
            done.set()
            sender.join()
        self.assertEqual(bodies(node, "orders"), confirmed)

    def test_a_link_repeats_the_messages_that_a_restore_has_refused(self):
        self.back_up_shop()
        node = self.node
        node.ctl("delete_queue", "orders")
        with self.paused_append(node) as errors:
            publish(node, "outbox", b"moved")
            node.ctl("set_parameter", "shovel", "s", json.dumps(
                {"src-uri": "amqp://", "src-queue": "outbox", "dest-uri": "amqp://", "dest-exchange": "amq.direct",
                 "dest-exchange-key": "key"}))
            await_that(lambda: "being restored" in node.ctl("shovel_status", "--formatter", "json")
                       or messages(node)["outbox"] == 0, "the shovel has sent its message")
            waiting = messages(node)["outbox"]
            errors.read()
        self.assertEqual(waiting, 1)
        await_that(lambda: messages(node)["orders"] == 2, "the shovel has sent it again")

    def test_a_queue_that_was_declared_early_gets_the_messages_of_the_backup(self):
        self.back_up_shop()
        new = self.enterContext(Node())
        publish(new, "orders", b"new", **QUORUM)
        for _ in range(2):
            new.ctl("restore", self.target)
        self.assertEqual(bodies(new, "orders"), [b"new", b"old"])
        self.node.ctl("backup", self.target)
        self.assertIn("--append", new.ctl("restore", self.target, code=69))
        self.assertEqual(bodies(new, "orders"), [])

    def test_an_early_queue_confirms_no_message_that_others_would_lack(self):
        self.back_up_shop()
        new = self.enterContext(Node())
        publish(new, "limited", **_LIMITED)
        publish(new, "audit", **QUORUM)
        client = new.client()
        client.ask("exchange.declare", {"exchange": "shop", "type": "topic", "durable": True})
        client.ask("queue.bind", {"queue": "audit", "exchange": "shop", "routing-key": "order.#"})
        with self.paused_append(new) as errors:
            outcomes = [_outcome(new, "shop", "order.new"), _outcome(new, "", "audit")]
            errors.read()
        self.assertEqual(outcomes, ["basic.nack", "basic.ack"])

    def test_dead_letters_wait_for_their_routes(self):
        self.back_up_shop()
        node = self.node
        node.ctl("delete_queue", "orders")
        with self.interrupted_restore(node):
            pass
        for exchange, key in (("shop", "refund"), ("amq.direct", "key")):  # Held; bound to a copy.
            publish(node, key, key.encode() + b"1", key.encode() + b"2", **{
                "x-max-length": Value("I", 0), "x-dead-letter-exchange": Value("S", exchange)})
        node.ctl("restore", self.target, "--queue", "orders")
        await_that(lambda: messages(node)["orders"] == 5, lambda: messages(node))
        self.assertEqual([body for body in bodies(node, "orders") if b"refund" in body], [b"refund1", b"refund2"])

    def test_an_append_is_deduplicated_unless_duplicates_are_allowed(self):
        def send(node, *keys):
            publish(node, "q", **{"x-message-deduplication": Value("t", True)})
            for key in keys:
                node.client().publish_confirmed("q", [key.encode()], headers={"x-deduplication-header": Value("S", key)})
        send(self.node, "1", "2")
        self.node.ctl("backup", self.target)
        other = self.enterContext(Node())
        send(other, "1")
        warnings = other.attempt("restore", self.target, "--append").stderr
        send(other, "2", "3")
        self.assertEqual(bodies(other, "q"), [b"1", b"2", b"3"])
        self.assertIn("--allow-duplicates", warnings)
        for _ in range(2):
            other.ctl("restore", self.target, "--append", "--allow-duplicates")
        self.assertEqual(bodies(other, "q"), [b"1", b"2"])

    def test_a_time_long_after_the_last_cut_is_a_warning(self):
        self.node.ctl("backup", self.target)
        restore = ("restore", self.target, "--dry-run")
        self.assertRegex(self.node.attempt(*restore, "--time", text_of(time.time() + 7200)).stderr,
                         "warning: the last cut is [12]h.* before --time")
        self.assertNotIn("last cut", self.node.attempt(*restore).stderr)

    def test_a_restored_queue_has_its_length_limit_at_once(self):
        limit = {"x-max-length": Value("I", 2)}
        publish(self.node, "q", b"1", b"2", **limit)
        self.node.ctl("backup", self.target)
        self.node.ctl("delete_queue", "q")
        self.node.ctl("restore", self.target)
        publish(self.node, "q", b"3", **limit)
        self.assertEqual(bodies(self.node, "q"), [b"2", b"3"])

    def test_the_files_of_load_definitions_are_imported_together(self):
        node, folder = self.node, self.folder / "definitions"
        node.client().ask("exchange.declare", {"exchange": "hash", "type": "x-consistent-hash", "durable": True})
        folder.mkdir()
        (folder / "1.json").write_text(json.dumps({"exchanges": [
            {"vhost": "/", "name": name, "type": "direct"} for name in ("early", "hash")]}))
        (folder / "2.json").write_text(json.dumps({"bindings": [
            {"vhost": "/", "source": source, "destination": "amq.fanout", "destination_type": "exchange",
             "routing_key": "no weight"} for source in ("early", "hash")]}))
        node.stop()
        usual, node.settings["load_definitions"] = node.settings["load_definitions"], folder
        node.launch()
        self.assertNotEqual(node.group.process.wait(TIMEOUT), 0)
        self.assertIn("2.json: bindings[1]", node.log())
        node.settings["load_definitions"] = usual
        node.restart()
        self.assertNotIn("early", node.ctl("list_exchanges"))
