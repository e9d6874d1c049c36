"""Shovels between real servers."""

import base64
import collections
import json
import os
import pathlib
import shutil
import tempfile

from tests.harness import certificates, runner
from tests.harness.amqp.wire import Value
from tests.harness.definitions import ADMIN
from tests.harness.ports import free_port
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster
from tests.links.clusters import WITH_RABBITMQ, LinkTest, one_node, save_queues, start_rabbitmq
from tests.links.web_server import WebServer

LAST = b"last"
MODES = ("on-confirm", "on-publish", "no-ack")
STATUS = ("name", "state", "source_queue", "blocked_status", "termination_reason", "forwarded", "pending")


def numbers(count, size=1):
    return [b"%d" % number * size for number in range(count)]


class ShovelTest(LinkTest):
    """`self.home` is the cluster that runs the shovels."""

    def shovel(self, source, destination, name="s", **keys):
        """Moves messages from the queue "in" to the queue "out", unless the keys say otherwise."""
        value = {"src-uri": source, "src-queue": "in", "dest-uri": destination, "dest-queue": "out",
                 "reconnect-delay": 1, **{key.replace("_", "-"): each for key, each in keys.items()}}
        self.home.ctl("set_parameter", "shovel", name,
                      json.dumps({key: each for key, each in value.items() if each is not None}))

    def status(self, name="s"):
        return next((row for row in self.home.rows("shovel_status", *STATUS) if row["name"] == name), None)

    def await_status(self, name="s", **wanted):
        """Waits until the fields of the shovel's status contain these texts."""
        def holds():
            row = self.status(name)
            return row if row and all(text in str(row[field]) for field, text in wanted.items()) else None
        return await_that(holds, lambda: f"{wanted}: {self.status(name)}")

    def publish(self, broker, queue, bodies, **properties):
        broker.client().publish_confirmed(queue, bodies, **properties)

    def receive(self, broker, queue):
        """Consumes until the message LAST has come. Returns those before it."""
        client = broker.client()
        client.ask("basic.consume", {"queue": queue, "consumer-tag": "c", "no-ack": True})
        messages = []
        while True:
            frame = client.next()
            if frame is None or frame.name != "basic.deliver":
                self.fail(f"{frame} after {len(messages)} messages\nshovel: {self.status()}\n"
                          f"queues: {[each.rows('list_queues', 'name', 'messages') for each in (self.home, broker)]}")
            if frame.body == LAST:
                client.close()  # Otherwise it would get the next messages, too.
                return messages
            messages.append(frame)

    def bodies(self, broker, queue):
        return [message.body for message in self.receive(broker, queue)]


class PairTest(ShovelTest):
    """Between two clusters of Warren."""

    def setUp(self):
        self.near, self.far = one_node(self.enterContext, "near"), one_node(self.enterContext, "far")
        self.home = self.near
        for client, queue in ((self.near.default_client, "in"), (self.far.default_client, "out")):
            self.queue(client, queue)

    def start(self, **keys):
        self.shovel("amqp://", self.far.uri, **keys)
        self.await_status(state="running")

    def test_moves_messages_to_another_cluster(self):
        next_event = self.watch(self.near, "shovel.worker.*")
        self.publish(self.near, "in", [*numbers(500), LAST])
        self.start()
        self.assertEqual(self.bodies(self.far, "out"), numbers(500))
        self.near.ctl("restart_shovel", "s")
        self.publish(self.near, "in", [b"again", LAST])
        self.assertEqual(self.bodies(self.far, "out"), [b"again"])
        self.near.ctl("delete_shovel", "s")
        await_that(lambda: self.status() is None, "the shovel is gone")
        for status in ("starting", "running", "starting", "running"):
            name, fields = next_event()
            self.assertEqual((name, fields["name"], fields["status"]), ("shovel.worker.status", "s", status))
        self.assertEqual(next_event()[0], "shovel.worker.removed")

    def test_moves_large_messages(self):
        self.publish(self.near, "in", [b"x" * 300_000, LAST])
        self.start()
        self.assertEqual(self.bodies(self.far, "out"), [b"x" * 300_000])

    def test_each_message_arrives_once_although_nodes_are_killed(self):
        self.publish(self.near, "in", numbers(3000))
        self.start(rate_limit=1000)
        for killed, moved in ((self.far, 500), (self.near, 1000), (self.far, 1500)):
            client = self.far.client()
            await_that(lambda: self.length(client, "out") >= moved, f"{moved} messages have moved")
            killed.kill()
            for path in pathlib.Path(killed.data).rglob("*"):  # As after a long outage.
                os.utime(path, (0, 0))
            killed.start()
        self.publish(self.near, "in", [LAST])
        self.assertEqual(sorted(self.bodies(self.far, "out"), key=int), numbers(3000))

    def take_snapshot(self):
        """Kills the source. Returns a function that restores it as a volume's snapshot would, with the same folders."""
        saved = f"{self.enterContext(tempfile.TemporaryDirectory())}/data"
        self.near.kill()
        shutil.copytree(self.near.data, saved, ignore=shutil.ignore_patterns("*.sock"))
        self.near.start()

        def restore():
            self.near.kill()
            for path in pathlib.Path(self.near.data).rglob("*"):
                if not path.is_dir():
                    path.unlink()
            shutil.copytree(saved, self.near.data, dirs_exist_ok=True)
            self.near.start()
        return restore

    def test_new_messages_of_a_restored_source_are_no_duplicates(self):
        kinds = ("classic", "quorum", "stream")
        for kind in kinds:
            self.queue(self.near.default_client, kind, queue_type=kind)
            self.queue(self.far.default_client, kind)
            self.shovel("amqp://", self.far.uri, kind, src_queue=kind, dest_queue=kind,
                        src_consumer_args={"x-stream-offset": "first"} if kind == "stream" else None)
            self.publish(self.near, kind, [LAST])
            self.assertEqual(self.bodies(self.far, kind), [])
        restore = self.take_snapshot()
        for body in (b"before the restore", b"after the restore"):
            for kind in kinds:
                self.publish(self.near, kind, [body, LAST])
                self.assertEqual(self.bodies(self.far, kind), [body], kind)
            restore()

    def test_a_restored_source_without_eras_notices_that_its_directory_is_a_copy(self):
        self.near = self.home = one_node(self.enterContext, "old", {"warren.cluster.protocol_max": 11})
        self.start()
        saved = f"{self.enterContext(tempfile.TemporaryDirectory())}/data"
        self.near.stop()
        shutil.copytree(self.near.data, saved, ignore=shutil.ignore_patterns("*.sock"))
        for body in (b"before the restore", b"after the restore"):
            self.near.start()
            self.publish(self.near, "in", [body, LAST])
            self.assertEqual(self.bodies(self.far, "out"), [body])
            self.near.kill()
            self.near.wipe()
            shutil.copytree(saved, self.near.data)

    def test_a_restored_backlog_that_the_destination_has_forgotten_is_moved_again(self):
        later = numbers(70_000)  # More than the destination remembers.
        self.start()
        self.near.ctl("pause_shovel", "s")
        self.await_status(state="paused")
        self.publish(self.near, "in", [b"backlog", *later])
        restore = self.take_snapshot()
        self.near.ctl("resume_shovel", "s")
        self.publish(self.near, "in", [LAST])
        self.assertEqual(len(self.bodies(self.far, "out")), len(later) + 1)
        restore()
        self.near.ctl("resume_shovel", "s")
        await_that(lambda: [row["messages"] for row in self.near.rows("list_queues", "messages")] == [0],
                   "the backlog has moved")
        self.assertEqual(self.get(self.far.client(), "out").body, b"backlog")

    def test_waits_while_the_destination_has_an_alarm(self):
        bodies = numbers(200, size=10_000)
        for mode in MODES:
            with self.subTest(mode):
                self.far.ctl("set_vm_memory_high_watermark", "0")
                await_that(lambda: "running" not in [row["state"] for row in self.far.rows("list_connections")],
                           "clients of the destination are blocked")
                self.start(ack_mode=mode)
                self.publish(self.near, "in", bodies)
                self.await_status(state="running", blocked_status="blocked")
                self.assertLess(self.length(self.far.default_client, "out"), len(bodies) / 2)
                self.far.ctl("set_vm_memory_high_watermark", "0.9")
                self.publish(self.near, "in", [LAST])
                self.assertEqual(self.bodies(self.far, "out"), bodies)
                self.await_status(blocked_status="running")
                self.near.ctl("delete_shovel", "s")

    def test_a_slow_destination_slows_the_source_down(self):
        """Without acknowledgements, only the connections limit how much a shovel takes."""
        self.shovel("amqp://", self.far.uri + "?heartbeat=60", ack_mode="no-ack")
        self.await_status(state="running")
        self.far.group.freeze()
        try:
            self.publish(self.near, "in", [b"x" * 100_000] * 500)
            self.await_status(blocked_status="flow", termination_reason="has stopped answering")
            self.assertGreater(self.length(self.near.default_client, "in"), 250)
        finally:
            self.far.group.thaw()
        self.publish(self.near, "in", [LAST])
        self.assertEqual(len(self.bodies(self.far, "out")), 500)

    def test_deletes_itself_when_the_queue_is_empty(self):
        self.publish(self.near, "in", [*numbers(50), LAST])
        self.shovel("amqp://", self.far.uri, src_delete_after="queue-length")
        self.assertEqual(self.bodies(self.far, "out"), numbers(50))
        await_that(lambda: "src-queue" not in self.near.ctl("list_parameters"), "the shovel is deleted")

    def test_deletes_itself_when_its_stream_is_empty(self):
        self.queue(self.near.default_client, "stream", queue_type="stream")
        self.shovel("amqp://", self.far.uri, src_queue="stream", src_delete_after="queue-length")
        await_that(lambda: "src-queue" not in self.near.ctl("list_parameters"), "the shovel is deleted")

    def test_the_queue_of_an_exchange_follows_the_definition(self):
        def own_queues():
            return [row["name"] for row in self.near.rows("list_queues", "name") if row["name"].startswith("shovel: ")]

        keys = {"src_queue": None, "src_exchange": "amq.topic"}
        self.start(src_exchange_key="a", **keys)
        old, = own_queues()
        self.near.ctl("pause_shovel", "s")
        self.await_status(state="paused")
        self.near.default_client.publish("amq.topic", "a", b"waits")
        await_that(lambda: self.length(self.near.default_client, old), "the message waits")
        self.start(src_exchange_key="b", **keys)
        self.assertEqual(self.get(self.far.default_client, "out").body, b"waits")
        await_that(lambda: len(queues := own_queues()) == 1 and old not in queues, "only the new queue exists")
        self.near.ctl("delete_shovel", "s")
        await_that(lambda: not own_queues(), "the queue is deleted")

    def test_shows_that_the_queue_of_its_former_key_cannot_be_emptied(self):
        keys = {"src_queue": None, "src_exchange": "amq.topic"}
        self.shovel("amqp://", f"amqp://127.0.0.1:{free_port()}", src_exchange_key="a", **keys)
        self.await_status(state="terminated")
        self.start(src_exchange_key="b", **keys)
        self.await_status(state="running", termination_reason="under the former name 'shovel: s ")

    def test_a_removed_binding_is_restored(self):
        def bound():
            return [row["destination_name"] for row in self.near.rows("list_bindings")
                    if row["source_name"] == "amq.topic"]

        self.start(src_queue=None, src_exchange="amq.topic", src_exchange_key="k")
        queue, = bound()
        self.near.default_client.ask("queue.unbind", {"queue": queue, "exchange": "amq.topic", "routing-key": "k"})
        self.near.await_log("link.binding_removed")
        await_that(bound, "the binding is restored")
        self.near.default_client.publish("amq.topic", "k", b"after")
        self.assertEqual(self.get(self.far.default_client, "out").body, b"after")

    def test_shows_why_it_does_not_run(self):
        self.shovel("amqp://", f"amqp://nobody:secret@127.0.0.1:{self.far.port}")
        row = self.await_status(state="terminated", termination_reason="refused")
        self.assertNotIn("secret", json.dumps(row))


class AccessTest(ShovelTest):
    def test_the_author_of_a_shovel_needs_permissions(self):
        self.home = one_node(self.enterContext, "one")
        self.home.ctl("add_user", "ann", "secret")
        # As the HTTP API stores it, and as it is exported.
        self.home.ctl("import_definitions", stdin=json.dumps({"parameters": [{
            "vhost": "/", "component": "shovel", "name": "s", "user": "ann", "value": {
                "src-uri": "amqp://", "src-queue": "in", "dest-uri": "amqp://", "dest-queue": "out",
                "reconnect-delay": 1}}]}))
        self.await_status(termination_reason="user 'ann'")
        self.home.ctl("set_permissions", "ann", "", "", "")
        self.await_status(termination_reason="ACCESS_REFUSED")
        self.home.ctl("set_permissions", "ann", ".*", ".*", ".*")
        self.await_status(state="running")


class NodesTest(ShovelTest):
    def test_a_local_shovel_waits_while_its_destination_is_down(self):
        nodes = self.enterContext(Cluster("abc"))
        nodes.await_votes()
        a, c = nodes["a"], nodes["c"]
        self.queue(a.client(), "in", queue_type="classic")
        self.queue(c.client(), "out", queue_type="classic")
        a.ctl("set_parameter", "shovel", "s", json.dumps({
            "src-protocol": "local", "src-uri": "amqp://", "src-queue": "in", "reconnect-delay": 1,
            "dest-protocol": "local", "dest-uri": "amqp://", "dest-queue": "out"}))
        await_that(lambda: "running" in a.ctl("shovel_status", "state"), "the shovel runs")
        c.group.freeze()
        await_that(lambda: "down" in a.ctl("list_queues", "state"), "the destination is down")
        self.publish(a, "in", [*numbers(100), LAST])
        c.group.thaw()
        await_that(lambda: "out\t101" in a.ctl("list_queues", "-q"), "all messages have arrived")
        self.assertCountEqual(self.bodies(a, "out"), numbers(100))

    def test_queue_length_includes_the_messages_that_a_killed_node_held(self):
        nodes = self.enterContext(Cluster("abc"))
        self.home = nodes["a"]
        for queue in ("in", "out"):
            self.queue(self.home.client(), queue, queue_type="quorum")
        nodes.await_votes()
        self.publish(self.home, "in", numbers(800))
        self.home.ctl("set_policy", "full", "^out$", '{"max-length": 100, "overflow": "reject-publish"}')
        self.shovel("amqp://", "amqp://", src_delete_after="queue-length")
        client = self.home.client()
        await_that(lambda: self.length(client, "in") == 0 and self.length(client, "out") >= 100,
                   "the shovel has taken all messages")
        row, = self.home.rows("shovel_status", "node")
        killed, = (node for node in nodes.values() if node.member == row["node"])
        self.home = next(node for node in nodes.values() if node is not killed)
        killed.kill()
        self.home.ctl("clear_policy", "full")
        await_that(lambda: "src-queue" not in self.home.ctl("list_parameters"), "the shovel is deleted")
        self.assertEqual(self.length(self.home.client(), "out"), 800)


class TlsTest(ShovelTest):
    def test_the_certificate_of_the_destination_is_verified(self):
        issued = certificates.issue(self.enterContext(tempfile.TemporaryDirectory()))
        port = free_port()
        self.home = one_node(self.enterContext, "one", {
            "listeners.ssl.default": f"127.0.0.1:{port}", **issued.settings("ssl_options")})
        self.queue(self.home.default_client, "in")
        self.publish(self.home, "in", [b"secret", LAST])
        uri = "amqps://{}:{}@localhost:{}".format(*ADMIN, port)
        self.shovel("amqp://", uri)
        self.await_status(state="terminated", termination_reason="certificate")
        self.shovel("amqp://", f"{uri}?cacertfile={issued.cacertfile}&verify=verify_peer")
        self.await_status(state="running")
        self.assertEqual(self.bodies(self.home, "out"), [b"secret"])


class WebServerTest(ShovelTest):
    def setUp(self):
        self.home = one_node(self.enterContext, "one", {"warren.links.http_networks.1": "127.0.0.0/8"})
        self.queue(self.home.default_client, "dead")
        self.queue(self.home.default_client, "in", dead_letter_exchange="", dead_letter_routing_key="dead")
        self.port = free_port()

    def start_server(self, *statuses):
        server = WebServer(self.port, *statuses)
        self.addCleanup(server.stop)
        return server

    def start(self):
        self.shovel("amqp://", f"http://ann:secret@127.0.0.1:{self.port}/hook?a=b", dest_protocol="http",
                    dest_queue=None)

    def await_posts(self, server, count):
        await_that(lambda: len(server.posts) >= count, lambda: f"{count} posts: {server.posts}")
        return server.posts

    def test_accepted_messages_are_acknowledged(self):
        server = self.start_server(200, 201, 204)
        self.publish(self.home, "in", numbers(20), **{"content-type": "text/plain"})
        self.start()
        posts = self.await_posts(server, 20)
        self.assertEqual([post.body for post in posts], numbers(20))
        self.assertEqual(posts[0].path, "/hook?a=b")
        self.assertEqual(posts[0].fields["Content-Type"], "text/plain")
        self.assertEqual(base64.b64decode(posts[0].fields["Authorization"].split()[1]), b"ann:secret")
        self.assertEqual(len({post.fields["Idempotency-Key"] for post in posts}), 20)
        await_that(lambda: self.status()["pending"] == 0, "the last answer has come")
        self.home.ctl("delete_shovel", "s")
        await_that(lambda: self.status() is None, "the shovel is gone")
        self.assertEqual(self.length(self.home.default_client, "in"), 0)

    def test_refused_messages_are_posted_again_after_growing_delays(self):
        server = self.start_server(503, 500)
        self.publish(self.home, "in", numbers(2))
        self.start()
        self.await_status(termination_reason="the server answered 50")
        posts = self.await_posts(server, 4)
        self.assertEqual([post.body for post in posts], [b"0", b"0", b"0", b"1"])
        self.assertEqual(len({post.fields["Idempotency-Key"] for post in posts[:3]}), 1)
        self.assertGreater(posts[1].time - posts[0].time, 0.9)
        self.assertGreater(posts[2].time - posts[1].time, 1.9)

    def test_a_server_that_is_down_is_awaited(self):
        self.publish(self.home, "in", numbers(3))
        self.start()
        row = self.await_status(termination_reason="refused")
        self.assertNotIn("secret", json.dumps(row))
        self.assertEqual([post.body for post in self.await_posts(self.start_server(), 3)], numbers(3))

    def test_a_message_that_the_server_will_never_take_is_dead_lettered(self):
        server = self.start_server(422)
        self.publish(self.home, "in", numbers(2))
        self.start()
        self.await_posts(server, 2)
        self.assertEqual(self.get(self.home.default_client, "dead").body, b"0")


class ManagementTest(ShovelTest):
    def test_the_management_api_has_shovels(self):
        self.home = one_node(self.enterContext, "one", management=True)
        value = {"src-uri": "amqp://", "src-queue": "in", "dest-uri": "amqp://", "dest-queue": "out"}
        self.assertEqual(self.home.api("PUT", "/parameters/shovel/%2F/s", {"value": value})[0], 201)
        self.assertEqual(self.home.api("GET", "/shovels/vhost/%2F/s")[1]["value"], value)
        row = await_that(lambda: next((row for row in self.home.api("GET", "/shovels/%2F")[1]
                                       if row["state"] == "running"), None), "the shovel runs")
        self.assertEqual((row["src_uri"], row["dest_queue"], row["type"]), ("amqp://", "out", "dynamic"))
        self.publish(self.home, "in", [*numbers(10), LAST])
        self.assertEqual(self.bodies(self.home, "out"), numbers(10))

        self.assertEqual(self.home.api("DELETE", "/shovels/vhost/%2F/s/restart")[0], 204)
        self.assertEqual(self.home.api("PUT", "/shovels/vhost/%2F/s/paused", {"value": True})[0], 204)
        await_that(lambda: self.home.api("GET", "/shovels/%2F")[1][0]["state"] == "paused", "the shovel is paused")
        self.assertEqual(self.home.api("DELETE", "/shovels/vhost/%2F/s")[0], 204)
        await_that(lambda: not self.home.api("GET", "/shovels")[1], "the shovel is gone")

        exchanges = {"src-uri": "amqp://", "src-exchange": "amq.direct", "src-exchange-key": "k",
                     "dest-uri": "amqp://", "dest-exchange": "amq.fanout"}
        self.assertEqual(self.home.api("PUT", "/parameters/shovel/%2F/x", {"value": exchanges})[0], 201)
        row = await_that(lambda: next((row for row in self.home.api("GET", "/shovels/%2F")[1]
                                       if row["state"] == "running"), None), "the shovel of exchanges runs")
        self.assertEqual((row["src_exchange"], row["src_exchange_key"], row["dest_exchange"]),
                         ("amq.direct", "k", "amq.fanout"))

        status, answer = self.home.api("PUT", "/parameters/shovel/%2F/s", {"value": {"src-queue": "q"}})
        self.assertEqual(status, 400)
        self.assertIn('Key "src-uri" not found in s', answer["reason"])


class RabbitMqTest(ShovelTest):
    """With one RabbitMQ for all tests, because it needs seconds to start. It has two shovels of its own: "pull" and
    "push" move messages from and to the queues with these names at Warren."""

    only_if_named = WITH_RABBITMQ

    @classmethod
    def setUpClass(cls):
        def shovels(rabbit):
            uris = {"pull": (cls.home.uri, rabbit.uri), "push": (rabbit.uri, cls.home.uri)}
            return {"parameters": [
                {"vhost": "/", "component": "shovel", "name": name, "value": {
                    "src-uri": source, "src-queue": name, "dest-uri": destination, "dest-queue": name,
                    "reconnect-delay": 1}}
                for name, (source, destination) in uris.items()]}

        cls.home = one_node(cls.enterClassContext, "warren")
        cls.rabbit = start_rabbitmq(cls.enterClassContext, shovels)

    def for_each_direction(self, check):
        """Calls check(source, destination, queue_type) for both directions and both types of queues. The queue "in"
        at the source and "out" at the destination are empty."""
        for queue_type in ("classic", "quorum"):
            for source, destination in ((self.rabbit, self.home), (self.home, self.rabbit)):
                ends = ((source, "in"), (destination, "out"))
                with self.subTest(f"from {source.name}, {queue_type} queues"):
                    for end, queue in ends:
                        self.queue(end.client(), queue, queue_type=queue_type)
                    try:
                        check(source, destination, queue_type)
                    finally:
                        self.home.ctl("clear_parameter", "shovel", "s")
                        await_that(lambda: self.status() is None, "the shovel is gone")
                        for end, queue in ends:
                            end.client().ask("queue.delete", {"queue": queue})

    def test_messages_arrive_once_and_complete(self):
        properties = {"content-type": "text/plain", "message-id": "1", "app-id": "before", "headers": {
            "text": Value("S", "a"), "list": Value("A", [Value("l", 1 << 40), Value("t", True)])}}

        def check(source, destination, _queue_type):
            self.publish(source, "in", [*numbers(1000), LAST], **properties)
            self.shovel(source.uri, destination.uri, dest_publish_properties={"app_id": "after"},
                        dest_add_forward_headers=True)
            messages = self.receive(destination, "out")
            self.assertEqual([message.body for message in messages], numbers(1000))
            got = messages[0].properties
            shovelled = got["headers"].pop("x-shovelled").data[0].data
            self.assertEqual(shovelled["src-queue"].data, "in")
            self.assertNotIn(ADMIN[1], str(shovelled))
            self.assertEqual(got, {**properties, "app-id": "after", "delivery-mode": 2})

        self.for_each_direction(check)

    def test_no_message_is_lost_when_rabbitmq_is_killed(self):
        def check(source, destination, queue_type):
            save_queues(self.rabbit)
            self.publish(source, "in", numbers(1500))
            self.shovel(source.uri, destination.uri, rate_limit=500, src_prefetch_count=100)
            client = destination.client()
            await_that(lambda: self.length(client, "out") >= 300, "300 messages have moved")
            self.rabbit.restart()
            self.publish(source, "in", [LAST])
            counts = collections.Counter(self.bodies(destination, "out"))
            self.assertEqual(sorted(counts, key=int), numbers(1500))
            # A classic queue of RabbitMQ writes acknowledgements when it is idle. After the restart it may deliver all
            # messages again.
            deliveries = 2 if source is self.rabbit and queue_type == "classic" else 1
            # Only messages that were on the way can arrive more often than they were delivered.
            self.assertLessEqual(sum(max(count - deliveries, 0) for count in counts.values()), 100)

        self.for_each_direction(check)

    def test_the_offsets_of_messages_do_not_make_their_queue_a_stream(self):
        self.queue(self.rabbit.client(), "from_stream", queue_type="quorum")
        self.queue(self.home.client(), "from_stream")
        self.publish(self.rabbit, "from_stream", numbers(50), headers={"x-stream-offset": Value("l", 7)})
        self.shovel(self.rabbit.uri, "amqp://", "offsets", src_queue="from_stream", dest_queue="from_stream", workers=2)
        self.addCleanup(self.home.ctl, "clear_parameter", "shovel", "offsets")
        await_that(lambda: self.length(self.rabbit.client(), "from_stream") == 0, "the shovel has taken all messages")
        self.assertNotIn("invalid arg", self.home.log())

    def test_the_first_message_after_a_failure_is_followed_by_all_others(self):
        for kind in ("stream", "classic"):
            name = f"probed_{kind}"
            self.rabbit.client().ask("queue.declare", {"queue": name, "durable": True, "auto-delete": kind == "classic",
                                                       "arguments": {"x-queue-type": Value("S", kind)}})
            self.shovel(self.rabbit.uri, "amqp://", name, src_queue=name, dest_queue=name, dest_predeclared=True)
            self.addCleanup(self.home.ctl, "clear_parameter", "shovel", name)
            self.await_status(name, state="terminated")
            self.queue(self.home.client(), name)
            self.await_status(name, state="running")
            self.publish(self.rabbit, name, numbers(201), headers={"x-stream-offset": Value("l", 7)} if kind == "classic" else {})
            await_that(lambda: self.length(self.home.client(), name) == 201, "all messages arrive")

    def test_a_failing_destination_does_not_use_up_the_delivery_limit(self):
        client = self.rabbit.client()
        self.addCleanup(client.ask, "queue.delete", {"queue": "limited"})
        client.ask("queue.declare", {"queue": "limited", "durable": True, "arguments": {
            "x-queue-type": Value("S", "quorum"), "x-delivery-limit": Value("I", 2)}})
        self.publish(self.rabbit, "limited", [*numbers(50), LAST])
        self.home.ctl("add_user", "link", "link")
        self.home.ctl("set_permissions", "link", ".*", "^$", ".*")
        self.addCleanup(self.home.ctl, "delete_shovel", "limited")
        self.shovel(self.rabbit.uri, f"amqp://link:link@127.0.0.1:{self.home.port}", "limited", src_queue="limited",
                    dest_queue="limited")
        await_that(lambda: self.home.log().count("ACCESS_REFUSED") > 8, "the destination has refused it often")
        self.home.ctl("set_permissions", "link", ".*", ".*", ".*")
        self.assertEqual(self.bodies(self.home, "limited"), numbers(50))

    def start_with_full_destination(self, name, limit, bodies, **keys):
        """The shovel, its quorum queue in RabbitMQ, its destination and the policy that fills that have this name."""
        client = self.rabbit.client()
        self.addCleanup(client.ask, "queue.delete", {"queue": name})
        client.ask("queue.declare", {"queue": name, "durable": True, "arguments": {
            "x-queue-type": Value("S", "quorum"), "x-delivery-limit": Value("I", limit)}})
        self.publish(self.rabbit, name, bodies)
        self.home.ctl("set_policy", name, f"^{name}$", '{"max-length": 0, "overflow": "reject-publish"}')
        self.addCleanup(self.home.ctl, "delete_shovel", name)
        self.shovel(self.rabbit.uri, "amqp://", name, src_queue=name, dest_queue=name, src_delivery_limit=limit, **keys)

    def pause(self, name):
        self.home.ctl("pause_shovel", name)
        self.await_status(name, state="paused")

    def check_pauses(self, name, limit, pauses, **keys):
        self.start_with_full_destination(name, limit, numbers(50), **keys)
        source = self.rabbit.client()
        for _ in range(pauses):
            await_that(lambda: "is full" in str(self.home.rows("shovel_status", *STATUS)), "the shovel has messages")
            self.pause(name)
            await_that(lambda: self.length(source, name) == 50, "RabbitMQ has all messages again")
            self.home.ctl("resume_shovel", name)
        self.home.ctl("clear_policy", name)
        home, arrived = self.home.client(), set()
        await_that(lambda: arrived.update(frame.body for frame in home.take_all(name)) or arrived == set(numbers(50)),
                   lambda: f"all messages have moved, not only {len(arrived)}")

    def test_pauses_do_not_use_up_the_delivery_limit(self):
        self.check_pauses("paused", limit=6, pauses=9)

    def test_workers_do_not_pass_their_messages_on_when_they_stop(self):
        self.check_pauses("workers", limit=4, pauses=6, workers=8)

    def test_a_full_queue_does_not_stop_workers_at_their_first_message(self):
        self.start_with_full_destination("first", 20, numbers(50), workers=2)
        await_that(lambda: sum(row["pending"] for row in self.home.rows("shovel_status", *STATUS)) == 50,
                   "the workers have all messages")

    def test_a_pause_causes_no_delivery_that_the_source_would_drop(self):
        self.start_with_full_destination("once", 1, [*numbers(2000), LAST])
        self.await_status("once", pending="1000")
        self.pause("once")
        self.home.ctl("clear_policy", "once")
        home = self.home.client()
        for moved in (10, 100):  # The shovel now takes single messages, which have no return left.
            self.home.ctl("resume_shovel", "once")
            await_that(lambda moved=moved: self.length(home, "once") >= moved, "messages move")
            self.pause("once")
        self.home.ctl("resume_shovel", "once")
        self.assertEqual(sorted(self.bodies(self.home, "once"), key=int), numbers(2000))

    def test_waits_while_rabbitmq_has_an_alarm(self):
        self.queue(self.home.default_client, "in")
        self.publish(self.home, "in", numbers(100))
        self.rabbit.ctl("set_vm_memory_high_watermark", "0")
        try:
            self.shovel("amqp://", self.rabbit.uri)
            self.await_status(state="running", blocked_status="blocked")
        finally:
            self.rabbit.ctl("set_vm_memory_high_watermark", "0.8")
        self.publish(self.home, "in", [LAST])
        self.assertEqual(self.bodies(self.rabbit, "out"), numbers(100))
        self.home.ctl("delete_shovel", "s")

    def test_rabbitmqs_own_shovels_work_with_warren(self):
        for queue, source, destination in (("pull", self.home, self.rabbit), ("push", self.rabbit, self.home)):
            with self.subTest(queue):
                self.queue(source.client(), queue)
                self.queue(destination.client(), queue)
                self.publish(source, queue, [*numbers(1000), LAST])
                self.assertEqual(self.bodies(destination, queue), numbers(1000))


if __name__ == "__main__":
    runner.main()
