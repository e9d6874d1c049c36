"""warrenctl migrate, and the import of paused links. The old cluster is a Warren node, or RabbitMQ."""

import collections
import contextlib
import json
import socket
import time

from tests.harness import mqtt, runner
from tests.harness.definitions import ADMIN
from tests.harness.ports import free_port
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster
from tests.links.clusters import WITH_RABBITMQ, LinkTest, one_node, save_queues, start_rabbitmq
from tests.links.traffic import Consumer, Publisher

USER, PASSWORD = ADMIN
TIMEOUT = 300
SHOVEL = {"vhost": "/", "component": "shovel", "name": "relay", "value": {
    "src-uri": "amqp://", "src-queue": "outbox", "dest-uri": "amqp://", "dest-queue": "inbox"}}


def queue(name, kind="classic", auto_delete=False, **arguments):
    """Returns a queue in the format of definitions."""
    return {"vhost": "/", "name": name, "durable": True, "auto_delete": auto_delete, "arguments": {
        "x-queue-type": kind, **{f"x-{key.replace('_', '-')}": value for key, value in arguments.items()}}}


def policy(name, definition):
    return {"vhost": "/", "name": name, "pattern": f"^{name}$", "apply-to": "queues", "priority": 0,
            "definition": definition}


class MigrationTest(LinkTest):
    """`self.old` is the old cluster, and `self.new` a node of the new one."""

    proxy_port = None  # Of the old cluster's management API.

    def api(self, method, path, body=None):
        status, answer = self.old.api(method, f"/{path}", body, seconds=TIMEOUT)
        self.assertLess(status, 300, answer)
        return answer

    def await_api(self):
        def lists_listeners():
            try:
                return (self.old.api("GET", "/overview")[1] or {}).get("listeners")
            except (OSError, ValueError):
                return False
        await_that(lists_listeners, "the management API answers", TIMEOUT)

    def migrate(self, step, *words, code=0, password=PASSWORD):
        """Only `check`, `start` and `back` get the URL and the password."""
        port = self.proxy_port or self.old.management_port
        login = [f"http://{USER}@127.0.0.1:{port}"] if step in ("check", "start", "back") else []
        ended = self.new.attempt("migrate", step, *login, *words, stdin=password if login else "")
        self.assertEqual(ended.returncode, code, ended.stdout + ended.stderr)
        self.assertNotIn(password, ended.stdout + ended.stderr)
        return ended

    def findings(self, code):
        rows = json.loads(self.migrate("check", "--formatter", "json", code=code).stdout)
        return {(row["result"], row["subject"]) for row in rows}

    def status(self):
        return {row["name"]: row for row in self.new.rows("migrate", "status")}

    def parameters(self):
        return {row["name"]: row["value"] for row in self.new.rows("list_parameters")}

    def is_paused(self, name):
        return self.parameters()[name].get("paused", False)

    def assert_cleaned_up(self):
        names = [*self.parameters(), *(row["name"] for row in self.new.rows("list_global_parameters"))]
        self.assertEqual([name for name in names if "migration" in name and "-users of " not in name], [])
        self.assertIn("no migration is in progress", self.migrate("status", code=69).stderr)

    def await_clients_gone(self):
        """The new cluster lists a connection for a moment after its client has closed it."""
        await_that(lambda: not any(row["port"] for row in self.new.rows("list_connections", "port")),
                   "the clients have left")

    def fill(self, broker, name, bodies):
        with contextlib.closing(broker.client()) as client:
            client.publish_confirmed(name, bodies)

    def drain(self, broker, name):
        with contextlib.closing(broker.client()) as client:
            return [frame.body for frame in client.take_all(name)]

    def start_node(self, name, settings=None, **choices):
        node = one_node(self.enterContext, name, settings, **choices)
        node.default_client.close()
        return node

    def check_federation_within(self):
        self.api("POST", "definitions", {
            "queues": [queue("federated", "classic")],
            "bindings": [{"vhost": "/", "source": "amq.fanout", "destination": "federated", "destination_type": "queue",
                          "routing_key": "#", "arguments": {}}],
            "parameters": [{"vhost": "/", "component": "federation-upstream", "name": "own",
                            "value": {"uri": "amqp://", "exchange": "amq.topic"}}],
            "policies": [{**policy("amq.fanout", {"federation-upstream": "own"}), "apply-to": "exchanges"}]})
        await_that(lambda: len(self.api("GET", "queues")) == 2, "the link has its queue")
        self.migrate("start")
        await_that(lambda: {"upstream": "own", "status": "running"} in self.new.rows("federation_status", "upstream", "status"),
                   "the link runs here too")
        self.assertEqual([row["name"] for row in self.new.rows("list_queues", "name") if row["name"] != "federated"],
                         ["federation: amq.topic -> new:amq.fanout"])
        with contextlib.closing(self.new.client()) as client:
            client.publish("amq.topic", "k", b"order")
            await_that(lambda: self.length(client, "federated"), "the message arrives")
        self.await_clients_gone()
        self.migrate("abort")
        self.assertEqual(self.drain(self.old, "federated"), [b"order"])

    def check_back_with_federation(self):
        """The new cluster and a far site federate an exchange of each other."""
        far = self.start_node("far")

        def set_upstream(cluster, source, **keys):
            cluster.ctl("set_parameter", "federation-upstream", "up", json.dumps({"uri": source.uri, "reconnect-delay": 1, **keys}))

        def publish(broker, exchange, count):
            with contextlib.closing(broker.client()) as client:
                for number in range(count):
                    client.publish(exchange, "k", b"%d" % number)

        for cluster, source, exchange in ((self.new, far, "amq.topic"), (far, self.new, "amq.fanout")):
            with contextlib.closing(cluster.client()) as client:
                self.queue(client, "federated", exchange)
            set_upstream(cluster, source, **{"rate-limit": 10})
            cluster.ctl("set_policy", "federate", f"^{exchange}$", '{"federation-upstream": "up"}', "--apply-to", "exchanges")
            await_that(lambda at=cluster: [row["status"] for row in at.rows("federation_status")] == ["running"], "the link runs")
        self.migrate("back")
        publish(self.old, "amq.fanout", 5)
        set_upstream(far, self.old)
        await_that(lambda: far.rows("list_queues", "name", "messages").count({"name": "federated", "messages": 5}),
                   "the far site has the messages from before it has connected")
        publish(far, "amq.topic", 120)
        self.await_clients_gone()
        self.assertIn("goes on collecting", self.migrate("finish").stderr)
        self.assertEqual(sorted(map(int, self.drain(self.old, "federated"))), list(range(120)))

    def check_abort(self):
        self.api("POST", "definitions", {"queues": [queue("both", "quorum")], "parameters": [SHOVEL]})
        self.fill(self.old, "both", [b"old"])
        self.migrate("start")
        self.new.ctl("resume_shovel", "relay")
        self.api("DELETE", "parameters/shovel/%2F/relay")
        client = self.new.client()
        self.queue(client, "only-new")
        for name in ("both", "only-new"):
            self.fill(self.new, name, [b"new"])
        self.assertIn("is still connected", self.migrate("abort", code=69).stderr)
        client.close()
        self.await_clients_gone()

        self.assertIn("shovel 'relay' in vhost '/' is paused here and was deleted", self.migrate("abort").stderr)

        self.assertEqual(self.drain(self.old, "both"), [b"old", b"new"])
        self.assertEqual(self.drain(self.old, "only-new"), [b"new"])
        self.assertEqual(self.drain(self.new, "both"), [])
        self.assertTrue(self.is_paused("relay"))
        self.assert_cleaned_up()


class WarrenTest(MigrationTest):
    def setUp(self):
        self.old = self.start_node("old", management=True)
        self.new = self.start_node("new", {"max_message_size": "1KiB"})

    def test_start_refuses_auto_delete_queues_without_room_for_their_links(self):
        self.api("POST", "definitions", {"queues": [queue("plain"), queue("held", auto_delete=True)]})
        self.api("PUT", "vhost-limits/%2F/max-queues", {"value": 5})
        self.assertIn(("fails", "vhost '/'"), self.findings(code=69))
        self.assertIn("raise max-queues to 8", self.migrate("start", code=69).stderr)
        self.api("PUT", "vhost-limits/%2F/max-queues", {"value": 6})
        self.assertIn("raise max-queues to 8", self.migrate("start").stderr)

    def test_check_names_exchanges_that_hash_differently(self):
        kinds = ("x-consistent-hash", "x-modulus-hash", "direct")
        for kind in kinds:
            self.api("PUT", f"exchanges/%2F/{kind}", {"type": kind})
            self.api("PUT", f"exchanges/%2F/late-{kind}", {"type": "x-delayed-message",
                                                           "arguments": {"x-delayed-type": kind}})
        rows = json.loads(self.migrate("check", "--formatter", "json").stdout)
        self.assertEqual({row["subject"].split("'")[1] for row in rows if "order of each key" in str(row)},
                         {prefix + kind for kind in kinds[:2] for prefix in ("", "late-")})

    def test_links_take_turns_to_connect(self):
        with socket.create_server(("127.0.0.1", 0), backlog=128) as silent:
            silent.settimeout(TIMEOUT)
            upstream = {"uri": f"amqp://127.0.0.1:{silent.getsockname()[1]}", "all-queues": "on-demand"}
            began = time.monotonic()
            self.new.ctl("import_definitions", stdin=json.dumps({
                "queues": [queue(f"q{number}") for number in range(40)],
                "parameters": [{"vhost": "/", "component": "federation-upstream", "name": "all", "value": upstream}]}))
            for _ in range(40):
                self.enterContext(silent.accept()[0])
            self.assertGreaterEqual(time.monotonic() - began, 2)  # A slower machine only makes it longer.

    def test_check_reports_and_changes_nothing(self):
        self.api("POST", "definitions", {"parameters": [SHOVEL], "queues": [
            queue("large"), queue("brief", auto_delete=True), queue("strict", "quorum", delivery_limit=3)]})
        self.assertLessEqual({("works", "definitions"), ("works", "1 quorum queues"),
                              ("differs", "queue 'brief' in vhost '/'"), ("differs", "queue 'strict' in vhost '/'"),
                              ("differs", "shovel 'relay' in vhost '/'")}, self.findings(code=0))
        self.fill(self.old, "large", [b"x" * 2000])
        self.api("PUT", "vhosts/closed", {"description": "The user has no access."})
        self.old.ctl("clear_permissions", "-p", "closed", USER)

        self.assertEqual({subject for result, subject in self.findings(code=69) if result == "fails"},
                         {"queue 'large' in vhost '/'", "vhost 'closed'"})
        self.assertIn("cannot connect", self.migrate("start", code=69).stderr)
        self.assertIn("wrong password", self.migrate("start", code=65, password="not-the-one").stderr)
        self.assertEqual(self.new.rows("list_queues"), [])

    def test_finish_refuses_until_everything_has_moved(self):
        bodies = [b"%d" % number for number in range(10)]
        limit = policy("orders", {"max-length": 4, "overflow": "reject-publish"})
        tap = {**SHOVEL, "name": "tap", "value": {"src-uri": "amqp://", "src-exchange": "amq.topic",
                                                  "dest-uri": "amqp://", "dest-queue": "inbox"}}
        self.api("POST", "definitions", {"queues": [queue("orders", "quorum")], "parameters": [SHOVEL, tap]})
        self.fill(self.old, "orders", bodies)
        self.api("POST", "definitions", {"policies": [limit]})
        holder = self.old.client()
        holder.ask("basic.qos", {"prefetch-count": 1})
        holder.ask("basic.consume", {"queue": "orders", "consumer-tag": "c"})
        self.assertEqual(holder.next().body, b"0")

        self.migrate("start")
        self.assertEqual((self.is_paused("relay"), self.is_paused("tap")), (True, False))
        self.assertEqual([row["name"] for row in self.new.rows("list_policies")], ["orders"])
        self.assertEqual(self.new.rows("cluster_status")["cluster_name"], "new")
        self.assertNotIn(PASSWORD, self.new.ctl("list_global_parameters"))
        row = await_that(lambda: (row := self.status()["orders"])["link"] == "running" and row, "a running link")
        self.assertEqual((row["old_ready"], row["old_unacked"], len(row["old_consumers"])), (9, 1, 1))

        refusal = self.migrate("finish", code=69).stderr
        self.assertIn("is still connected", refusal)
        self.assertIn("shovel 'relay' in vhost '/' is still defined", refusal)
        self.queue(holder, "late")
        self.fill(self.old, "late", [b"late"])
        holder.close()
        for name in ("relay", "tap"):
            self.old.ctl("clear_parameter", "shovel", name)
        await_that(lambda: "finish would refuse: queue 'late'" in self.migrate("status").stdout, "no clients")
        # A deleted shovel may have been connecting, and then shows up once more.
        await_that(lambda: "queue 'late' in vhost '/' has 1 messages" in self.migrate("finish", code=69).stderr,
                   "only the late queue is an obstacle")
        self.migrate("start")
        self.assertIn("messages to move", self.migrate("finish", "--timeout", "4", code=75).stderr)
        self.new.ctl("clear_policy", "orders")

        self.migrate("finish")

        self.assertEqual(sorted(self.drain(self.new, "orders")), bodies)
        self.assertEqual(self.drain(self.new, "late"), [b"late"])
        self.assertEqual(self.drain(self.old, "orders"), [])
        self.assertFalse(self.is_paused("relay"))
        self.assert_cleaned_up()
        self.assertNotIn(PASSWORD, self.new.log())

    def test_a_second_start_keeps_resumed_links_and_refuses_another_cluster(self):
        self.api("POST", "definitions", {"parameters": [SHOVEL]})
        self.migrate("start")
        self.new.ctl("resume_shovel", "relay")
        self.migrate("start")
        self.assertFalse(self.is_paused("relay"))
        self.old = self.start_node("old", management=True)
        self.assertIn("another cluster named", self.migrate("start", code=69).stderr)
        self.old.ctl("set_cluster_name", "another")
        self.assertIn("the URL leads to 'another'", self.migrate("start", code=69).stderr)

    def test_abort_returns_all_messages(self):
        self.check_abort()

    def test_abort_refuses_while_messages_wait_for_the_link_of_another_site(self):
        name = "federation: x -> far"
        self.api("POST", "definitions", {"queues": [queue(name, "quorum") | {"arguments": {"x-internal-purpose": "federation"}}]})
        self.migrate("start")
        self.fill(self.new, name, [b"for the other site"])
        self.await_clients_gone()
        self.assertIn("Point the upstream of the other site", self.migrate("abort", code=69).stderr)
        self.assertEqual(self.drain(self.new, name), [b"for the other site"])
        self.await_clients_gone()
        self.migrate("abort")

    def test_going_back_keeps_the_messages_of_federation(self):
        self.check_back_with_federation()

    def test_federation_within_the_cluster_runs_in_both(self):
        self.check_federation_within()

    def test_the_queue_of_another_site_does_not_expire(self):
        name = "federation: x -> far"
        self.api("PUT", f"queues/%2F/{name.replace(' ', '%20').replace('>', '%3E')}",
                 {"durable": True, "arguments": {"x-internal-purpose": "federation", "x-expires": 3000}})
        self.enterContext(contextlib.closing(self.old.client())).ask("basic.consume", {"queue": name})
        self.migrate("start")
        time.sleep(8)  # Longer than x-expires.
        self.assertIn(name, self.new.ctl("list_queues", "name"))
        self.assertIn("unless its site connects there within 3 s", self.migrate("back", "--check", code=69).stdout)

    def test_abort_refuses_while_a_new_shovel_brings_messages(self):
        far = self.start_node("far")
        self.migrate("start")
        self.new.ctl("set_parameter", "shovel", "late", json.dumps({**SHOVEL["value"], "src-uri": far.uri}))
        await_that(lambda: self.new.rows("shovel_status", "state") == [{"state": "running"}], "the shovel runs")
        self.assertIn("shovel 'late'", self.migrate("abort", code=69).stderr)
        self.new.ctl("pause_shovel", "late")
        await_that(lambda: self.new.rows("shovel_status", "state") == [{"state": "paused"}], "the shovel is paused")
        self.migrate("abort")

    def test_back_returns_although_a_shovel_keeps_bringing_messages(self):
        far = self.start_node("far")
        with contextlib.closing(far.client()) as client:
            self.queue(client, "outbox")
        self.fill(far, "outbox", [b"order"] * 5000)
        self.new.ctl("set_parameter", "shovel", "steady", json.dumps({**SHOVEL["value"], "src-uri": far.uri, "rate-limit": 200}))
        await_that(lambda: self.new.rows("shovel_status", "state") == [{"state": "running"}], "the shovel runs")
        self.assertIn("shovel 'steady' in vhost '/' brings more", self.migrate("back").stdout)

    def test_back_returns_although_a_shovel_brings_messages_from_a_vhost_that_stays(self):
        self.new.ctl("add_vhost", "moving")
        self.new.ctl("set_permissions", "-p", "moving", USER, ".*", ".*", ".*")
        with contextlib.closing(self.new.client()) as client:
            self.queue(client, "outbox")
        self.fill(self.new, "outbox", [b"order"] * 5000)
        self.new.ctl("set_parameter", "shovel", "steady",
                     json.dumps({**SHOVEL["value"], "dest-uri": "amqp:///moving", "rate-limit": 200}))
        await_that(lambda: self.new.rows("shovel_status", "state") == [{"state": "running"}], "the shovel runs")
        self.assertIn("shovel 'steady' in vhost '/' brings more", self.migrate("back", "--vhost", "moving").stdout)
        self.assertIn("would go on bringing messages", self.migrate("finish", code=69).stderr)

    def test_streams_stay_empty_without_the_stream_protocol(self):
        self.api("POST", "definitions", {"queues": [queue("log", "stream")]})
        self.fill(self.old, "log", [b"old"])
        self.assertIn(("differs", "queue 'log' in vhost '/'"), self.findings(code=0))
        self.migrate("start")
        await_that(lambda: self.status()["log"]["messages"] is not None, "the new stream has reported its length")
        self.assertEqual((self.status()["log"]["link"], self.status()["log"]["messages"]), ("none", 0))
        await_that(lambda: "is a stream" in self.migrate("finish", code=69).stderr, "only the stream is an obstacle")
        self.fill(self.new, "log", [b"new"])
        self.await_clients_gone()
        self.assertIn("stream 'log' in vhost '/' keeps its messages here", self.migrate("abort").stderr)

    def test_links_are_imported_as_paused(self):
        upstream = {"vhost": "/", "component": "federation-upstream", "name": "up", "value": {"uri": "amqp://far"}}
        definitions = {"parameters": [SHOVEL, upstream]}
        self.new.ctl("import_definitions", "--pause-links", stdin=json.dumps(definitions))
        self.api("POST", "definitions?pause_links=true", definitions)
        for cluster in (self.new, self.old):
            self.assertEqual([row["value"].get("paused") for row in cluster.rows("list_parameters")], [True, True])


class FederatedRabbitMqTest(MigrationTest):
    only_if_named = WITH_RABBITMQ

    def setUp(self):
        self.old = start_rabbitmq(self.enterContext, lambda _: {}, ["rabbitmq_federation_management"], management=True)
        self.await_api()
        self.new = self.start_node("new")

    def test_federation_within_the_cluster_runs_in_both(self):
        self.check_federation_within()

    def test_going_back_keeps_the_messages_of_federation(self):
        self.check_back_with_federation()


class RabbitMqTest(MigrationTest):
    """With one RabbitMQ for all tests, because it needs seconds to start."""

    only_if_named = WITH_RABBITMQ

    @classmethod
    def setUpClass(cls):
        cls.mqtt_port = free_port()
        cls.old = start_rabbitmq(cls.enterClassContext, lambda _: {}, ["rabbitmq_shovel", "rabbitmq_mqtt"], management=True,
                                 settings={"mqtt.listeners.tcp.1": f"127.0.0.1:{cls.mqtt_port}"})

    def setUp(self):
        self.await_api()

    def test_abort_returns_all_messages(self):
        self.new = self.start_node("new")
        self.check_abort()

    def test_a_session_of_mqtt_moves_with_the_topics_of_its_messages(self):
        port, topics = free_port(), ["plant/1/state", "plant/2"]
        self.new = self.start_node("new", {"warren.plugins.rabbitmq_mqtt": "true", "mqtt.listeners.tcp.1": f"127.0.0.1:{port}"})
        self.addCleanup(self.old.api, "DELETE", "/queues/%2F/mqtt-subscription-deviceqos1")
        with mqtt.Client(self.mqtt_port, "device", version=4, clean=False) as device:
            device.subscribe("plant/#")
            device.disconnect()
        with mqtt.Client(self.mqtt_port, version=4) as writer:
            for topic in topics:
                writer.publish(topic, b"old")
        self.migrate("start")
        with mqtt.Client(port, "device", version=4, clean=False) as device:
            self.assertTrue(device.has_session)
            self.assertEqual([device.receive()[3:6] for _ in topics], [(topic, b"old", 1) for topic in topics])
        self.await_clients_gone()
        self.migrate("abort")

    def test_check_names_a_stream(self):
        await_that(lambda: self.api("GET", "nodes")[0].get("enabled_plugins"), "RabbitMQ reports its plugins")
        self.new = self.start_node("new")
        self.api("POST", "definitions", {"queues": [queue("log", "stream")]})
        self.addCleanup(self.api, "DELETE", "queues/%2F/log")
        findings = self.findings(code=0)
        self.assertIn(("differs", "queue 'log' in vhost '/'"), findings)
        self.assertIn(("works", "plugin rabbitmq_shovel"), findings)

    def test_nothing_is_lost_under_load_with_a_killed_node_on_each_side(self):
        # Only "orders" and "events" have consumers. Rejected orders go to "dead", and "outbox" is shovelled to "inbox".
        fed = [queue("orders", "quorum"), queue("events", auto_delete=True), queue("unread", auto_delete=True),
               queue("ranked", max_priority=4), queue("outbox", "quorum")]
        self.api("POST", "definitions", {
            "queues": [*fed, queue("dead", "quorum"), queue("inbox", "quorum")], "parameters": [SHOVEL],
            "exchanges": [{"vhost": "/", "name": "in", "type": "direct", "durable": True, "auto_delete": False}],
            "bindings": [{"vhost": "/", "source": "in", "destination": each["name"], "destination_type": "queue",
                          "routing_key": each["name"], "arguments": {}} for each in fed],
            "policies": [policy("orders", {"dead-letter-exchange": "", "dead-letter-routing-key": "dead",
                                           "dead-letter-strategy": "at-least-once", "overflow": "reject-publish"})]})
        save_queues(self.old)
        nodes = self.enterContext(Cluster("abc"))
        self.new = nodes["a"]
        old, new = self.old.server(10), self.new.server(10)
        received = collections.defaultdict(dict)

        def consume(server, name, origin=None):
            consumer = Consumer(server, name, received[origin or name], lambda n: name == "orders" and n % 10 == 0)
            self.addCleanup(consumer.stop)
            return consumer

        def await_more(name):
            for progress in (publisher.confirmed[name], received[name]):
                goal = len(progress) + 100
                await_that(lambda: len(progress) >= goal, f"progress in {name}", TIMEOUT)

        def await_received(name):
            wanted = set(publisher.confirmed[name])
            await_that(lambda: not wanted - set(received[name].copy()),
                       lambda: f"lost in {name}: {sorted(wanted - set(received[name].copy()))}", TIMEOUT)

        publisher = Publisher(old, [each["name"] for each in fed])
        self.addCleanup(publisher.stop)
        orders, old_events = consume(old, "orders"), consume(old, "events")
        await_more("orders")
        self.migrate("check", "--accept-auto-delete")
        self.migrate("start", "--accept-auto-delete")
        orders.server = new
        consume(new, "events")
        await_more("orders")

        # If the node of an auto-delete queue or of its consumer fails, the queue is deleted, as in RabbitMQ.
        home = next(row["leader"] for row in self.new.rows("list_queues", "name", "leader") if row["name"] == "events")
        links = collections.Counter(row["node"] for row in self.new.rows("federation_status", "node"))
        victim = nodes[max((name for name in "bc" if f"warren@{name}" != home), key=lambda n: links[f"warren@{n}"])]
        victim.kill()
        await_more("orders")
        victim.start()
        self.old.restart()
        self.await_api()
        await_more("orders")

        self.assertIn("is still connected", self.migrate("finish", code=69).stderr)
        publisher.server = new
        await_more("events")
        await_received("events")
        old_events.stop()
        self.new.ctl("resume_shovel", "relay")
        self.api("DELETE", "parameters/shovel/%2F/relay")
        await_that(lambda: "run migrate finish" in self.migrate("status").stdout, "no clients", TIMEOUT)
        left = self.status()
        self.assertTrue(all(left[name]["old_ready"] > 0 for name in ("dead", "inbox", "ranked", "unread")), left)

        self.migrate("finish")

        self.old.stop()
        publisher.stop()
        self.assert_cleaned_up()
        consumer = self.new.client()
        first = consumer.ask("basic.get", {"queue": "ranked"})
        self.assertEqual(first.properties["priority"], 4)
        consumer.close()
        for name, origin in (("dead", "orders"), ("inbox", "outbox"), ("ranked", None), ("unread", None)):
            consume(new, name, origin)
        for name, confirmed in publisher.confirmed.items():
            await_received(name)
            for number in confirmed:
                sent, got = Publisher.properties(number), received[name][number]
                self.assertEqual(got["priority"], sent["priority"])
                for header, value in sent["headers"].items():
                    self.assertEqual(got["headers"][header].data, value.data)
        print(f"migration.confirmed {sum(map(len, publisher.confirmed.values()))}, none lost")


if __name__ == "__main__":
    runner.main()
