"""Federation between real servers."""

import contextlib
import json
import shutil
import time

from tests.harness import runner
from tests.harness.definitions import ADMIN
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster, Node
from tests.links.clusters import WITH_RABBITMQ, LinkTest, one_node, start_rabbitmq


class Federated(Node):
    def set_upstream(self, name, uri, vhost="/", **keys):
        self.ctl("set_parameter", "-p", vhost, "federation-upstream", name,
                 json.dumps({"uri": uri, "reconnect-delay": 1, **keys}))

    def federate(self, pattern, apply_to, upstream="up", vhost="/"):
        self.ctl("set_policy", "-p", vhost, "federate", pattern,
                 json.dumps({"federation-upstream": upstream}), "--apply-to", apply_to)

    def links(self, obj=None):
        """Returns the links of the cluster, or those of one exchange or queue."""
        return [row for row in self.rows("federation_status") if obj in (None, row["exchange"], row["queue"])]


class FederationTest(LinkTest):
    def start(self, name):
        return one_node(self.enterContext, name, kind=Federated)

    def await_links(self, cluster, count, obj=None):
        """Waits until the cluster, or one of its exchanges or queues, has so many links, and all are running."""
        def are_running():
            return [link["status"] for link in cluster.links(obj)] == ["running"] * count
        await_that(are_running, lambda: f"{count} links are running: {cluster.links()}")

    def undo_a_rename(self, upstream, upstream_client):
        """Renames a node, and restores its directory. Its link must have an error until it has the later name."""
        node = self.start("west")
        self.exchange(node.client(), "undone")
        self.queue(node.client(), exchange="undone", queue_type="quorum")
        node.set_upstream("up", upstream.uri)
        node.federate("^undone$", "exchanges")

        def has_queue(name):
            with contextlib.closing(upstream.client()) as client:
                answer = client.ask("queue.declare", {"queue": f"federation: undone -> {name}", "passive": True})
                return answer.name == "queue.declare-ok"

        self.await_links(node, 1)
        node.stop()
        saved = shutil.copytree(node.data, f"{node.data}.saved", ignore=shutil.ignore_patterns("*.sock"))
        node.start()
        node.ctl("set_cluster_name", "renamed")
        await_that(lambda: not has_queue("west"), "the old queue is deleted")
        self.await_links(node, 1)
        node.ctl("clear_policy", "federate")
        await_that(lambda: not has_queue("renamed"), "the link is deleted")
        node.federate("^undone$", "exchanges")
        self.await_links(node, 1)
        node.stop()
        upstream_client.publish("undone", "k", b"waits")
        shutil.rmtree(node.data)
        shutil.move(saved, node.data)
        node.start()
        await_that(lambda: [link["status"] for link in node.links()] == ["error"], node.links)
        self.assertIn("a second upstream queue", node.ctl("federation_status"))
        node.ctl("set_cluster_name", "wrong")
        await_that(lambda: not has_queue("west"), "the old queue is deleted again")
        await_that(lambda: [link["status"] for link in node.links()] == ["error"], node.links)
        node.ctl("set_global_parameter", "internal_federation_name", '"renamed"')
        self.assertEqual(self.get(node.client()).body, b"waits")
        await_that(lambda: not has_queue("wrong"), "the queue of the wrong name is deleted")
        self.await_links(node, 1)


class PairTest(FederationTest):
    def setUp(self):
        self.east, self.west = self.start("east"), self.start("west")
        self.west.set_upstream("up", self.east.uri)

    def test_exchange(self):
        self.exchange(self.east.default_client)
        self.exchange(self.west.default_client)
        self.queue(self.west.default_client, exchange="x")
        next_event = self.watch(self.west, "federation.link.*")
        self.west.federate("^x$", "exchanges")
        self.await_links(self.west, 1)
        for status in ("starting", "running"):
            name, fields = next_event()
            self.assertEqual((name, fields["upstream"], fields["status"]), ("federation.link.status", "up", status))
        self.east.default_client.publish("x", "k", b"one")
        message = self.get(self.west.default_client)
        self.assertEqual(message.body, b"one")
        self.assertIn("x-received-from", message.properties["headers"])

        # Messages wait while the link is down, and the link comes back.
        self.assertNotIn(ADMIN[1], self.west.ctl("federation_status"))
        self.east.kill()
        await_that(lambda: self.west.links()[0]["status"] != "running", "the link is down")
        self.assertEqual(len(self.west.rows("federation_status", "--only-down")), 1)
        self.east.start()
        client = self.east.client()
        client.publish("x", "k", b"two")
        self.assertEqual(self.get(self.west.default_client).body, b"two")
        self.west.ctl("restart_federation_link", self.west.links()[0]["id"])
        self.west.ctl("restart_federation_link", "nosuch", code=65)

        self.await_links(self.west, 1)
        self.west.ctl("clear_policy", "federate")
        self.await_nothing_left(self.east)

    def await_nothing_left(self, upstream):
        def is_clean():
            return all("federation: " not in upstream.ctl(listing, "name") for listing in ("list_queues", "list_exchanges"))
        await_that(is_clean, "the upstream queue and exchanges are deleted")

    def test_upstream_objects_are_removed_when_the_upstream_is_back(self):
        for cluster in (self.east, self.west):
            self.exchange(cluster.default_client)
        self.west.federate("^x$", "exchanges")
        self.await_links(self.west, 1)
        self.assertIn("federation: x -> west", self.east.ctl("list_queues", "name"))
        self.east.kill()
        await_that(lambda: self.west.links()[0]["status"] != "running", "the link is down")
        self.west.ctl("clear_policy", "federate")
        await_that(lambda: not self.west.links(), "the link is gone")
        self.east.start()
        self.await_nothing_left(self.east)

    def link_x(self):
        for cluster in (self.east, self.west):
            self.exchange(cluster.default_client)
        self.queue(self.west.default_client, exchange="x")
        self.west.federate("^x$", "exchanges")
        self.await_links(self.west, 1)

    def check_successor_keeps_the_backlog(self, uri):
        self.link_x()
        self.west.ctl("pause_upstream", "up")
        await_that(lambda: self.west.links()[0]["status"] == "paused", "the link is paused")
        for number in range(20):
            self.east.default_client.publish("x", "k", b"%d" % number)
        await_that(lambda: self.length(self.east.default_client, "federation: x -> west") == 20, "the messages wait")
        self.west.set_upstream("next", uri, **{"rate-limit": 5, "prefetch-count": 1})
        self.west.federate("^x$", "exchanges", "next")
        self.assertEqual([int(self.get(self.west.default_client).body) for _ in range(20)], list(range(20)))
        self.west.await_log("link.queue_left")

    def test_an_upstream_with_another_name_keeps_the_backlog(self):
        self.check_successor_keeps_the_backlog(self.east.uri)

    def test_an_upstream_with_another_name_and_address_keeps_the_backlog(self):
        self.check_successor_keeps_the_backlog(self.east.uri.replace("127.0.0.1", "localhost"))

    def test_the_queue_at_a_replaced_upstream_cluster_is_removed(self):
        self.link_x()
        self.west.set_upstream("next", self.start("north").uri)
        self.west.federate("^x$", "exchanges", "next")
        self.await_nothing_left(self.east)

    def test_renaming_the_cluster_moves_and_deletes_the_old_queue(self):
        for cluster in (self.east, self.west):
            self.exchange(cluster.default_client)
        self.queue(self.west.default_client, exchange="x")
        self.west.federate("^x$", "exchanges")
        self.await_links(self.west, 1)
        self.west.ctl("pause_upstream", "up")
        await_that(lambda: self.west.links()[0]["status"] == "paused", "the link is paused")
        self.east.default_client.publish("x", "k", b"waits")
        await_that(lambda: self.length(self.east.default_client, "federation: x -> west"), "the message waits")
        self.west.ctl("set_cluster_name", "renamed")
        self.west.ctl("resume_upstream", "up")
        self.assertEqual(self.get(self.west.default_client).body, b"waits")
        await_that(lambda: [row["name"] for row in self.east.rows("list_queues", "name")]
                   == ["federation: x -> renamed"], "only the new queue exists")

    def test_links_with_the_same_short_id_retire_their_own_queues(self):
        north = self.start("north")
        self.exchange(self.west.default_client)
        self.queue(self.west.default_client, exchange="x")
        self.west.set_upstream("199727", self.east.uri)
        self.west.set_upstream("214335", north.uri)
        self.west.ctl("set_policy", "federate", "^x$", '{"federation-upstream-pattern": "[0-9]"}', "--apply-to", "exchanges")
        self.await_links(self.west, 2)
        self.assertEqual(len({link["id"] for link in self.west.links()}), 1)
        self.west.ctl("pause_upstream", "199727")
        await_that(lambda: not self.east.rows("list_consumers"), "the link is paused")
        self.east.default_client.publish("x", "k", b"waits")
        self.west.ctl("set_cluster_name", "renamed")
        await_that(lambda: '"west",0]' in self.west.ctl("list_global_parameters"), "the other link has retired its queue")
        self.west.ctl("resume_upstream", "199727")
        self.assertEqual(self.get(self.west.default_client).body, b"waits")

    def test_a_rename_while_the_link_is_refused_keeps_the_backlog(self):
        self.exchange(self.west.default_client, "team:x")
        self.queue(self.west.default_client, exchange="team:x")
        self.west.set_upstream("up", self.east.uri, exchange="x")
        self.west.federate("^team:x$", "exchanges")
        self.await_links(self.west, 1)
        self.west.ctl("add_vhost", "team")
        await_that(lambda: "another vhost" in self.west.links()[0]["error"], self.west.links)
        self.east.default_client.publish("x", "k", b"waits")
        self.west.ctl("set_cluster_name", "renamed")
        self.assertIn("another vhost", self.west.links()[0]["error"])
        self.west.ctl("delete_vhost", "team")
        self.assertEqual(self.get(self.west.default_client).body, b"waits")

    def test_the_restore_of_a_vhost_tells_how_to_get_the_upstream_backlog(self):
        self.exchange(self.west.default_client)
        self.queue(self.west.default_client, exchange="x")
        self.west.federate("^x$", "exchanges")
        self.await_links(self.west, 1)
        backup = self.west.folder / "backup"
        self.west.ctl("backup", backup)
        self.west.stop()
        self.east.default_client.publish("x", "k", b"waits")
        new = self.start("new")
        self.assertIn("""`warrenctl set_global_parameter internal_federation_name '"west"'`\n""",
                      new.attempt("restore", backup, "--vhost", "/").stderr)
        self.assertNotIn("internal_federation_name", new.ctl("list_global_parameters"))
        new.ctl("set_global_parameter", "internal_federation_name", '"west"')
        new.ctl("resume_upstream", "up")
        self.assertEqual(self.get(new.default_client).body, b"waits")

    def test_a_restore_warns_of_a_name_that_other_links_would_get_too(self):
        backup = self.west.folder / "backup"
        self.west.ctl("backup", backup)
        new = self.start("new")
        new.set_upstream("up", self.east.uri)  # The backup has one with the same name.
        self.assertRegex(new.attempt("restore", backup).stderr, "already had upstreams.*resume the links, and when they run")

    def test_a_silent_upstream_is_reported(self):
        for cluster in (self.east, self.west):
            self.exchange(cluster.default_client)
        self.west.federate("^x$", "exchanges")
        self.await_links(self.west, 1)
        self.east.group.freeze()
        try:
            await_that(lambda: "stopped answering" in self.west.links()[0]["error"], "the link is stalled")
            self.assertEqual(self.west.links()[0]["status"], "error")
        finally:
            self.east.group.thaw()
        self.await_links(self.west, 1)

    def test_a_second_queue_does_not_hide_a_silent_upstream(self):
        self.exchange(self.west.default_client)
        self.west.federate("^x$", "exchanges")
        self.await_links(self.west, 1)
        self.west.ctl("set_cluster_name", "renamed")

        def marks():
            return [row["name"] for row in self.east.rows("list_exchanges", "name") if row["name"].startswith("federation: renamed")]

        await_that(lambda: [row["name"] for row in self.east.rows("list_queues", "name")] == ["federation: x -> renamed"]
                   and marks(), "the rename is complete")
        self.west.ctl("pause_upstream", "up")
        await_that(lambda: not self.east.rows("list_consumers"), "the link is paused")
        self.queue(self.east.default_client, "second")
        self.east.default_client.ask("queue.bind", {"queue": "second", "exchange": marks()[0]})
        self.west.ctl("resume_upstream", "up")
        await_that(lambda: "a second upstream queue" in self.west.links()[0]["error"], self.west.links)
        self.east.group.freeze()
        self.addCleanup(self.east.group.thaw)
        await_that(lambda: "stopped answering" in self.west.links()[0]["error"], self.west.links)
        self.assertIn("a second upstream queue", self.west.links()[0]["error"])

    def test_a_link_connects_again_with_few_channels(self):
        self.exchange(self.west.default_client)
        self.queue(self.west.default_client, exchange="x")
        self.west.set_upstream("up", self.east.uri + "?channel_max=4")
        self.west.federate("^x$", "exchanges")
        for _ in range(2):  # Each time, the link finds the internal exchange of the earlier connection.
            self.await_links(self.west, 1)
            self.west.ctl("pause_upstream", "up")
            await_that(lambda: not self.east.rows("list_consumers"), "the link is paused")
            self.west.ctl("resume_upstream", "up")
        self.await_links(self.west, 1)
        self.east.default_client.publish("x", "k", b"one")
        self.assertEqual(self.get(self.west.default_client).body, b"one")

    def test_queue(self):
        self.queue(self.east.default_client)
        self.queue(self.west.default_client)
        self.west.federate("^q$", "queues")
        self.await_links(self.west, 1)
        for number in range(40):
            self.east.default_client.publish("", "q", b"%d" % number)
        consumer = self.west.client()
        consumer.ask("basic.consume", {"queue": "q", "consumer-tag": "c", "no-ack": True})
        self.assertEqual([consumer.next().body for _ in range(40)],
                         [b"%d" % number for number in range(40)])


class VhostTest(FederationTest):
    def test_two_vhosts_of_one_cluster(self):
        cluster = self.start("one")
        cluster.ctl("add_vhost", "other")
        self.exchange(cluster.default_client)
        cluster.ctl("import_definitions", stdin=json.dumps({
            "queues": [{"vhost": "other", "name": "q", "durable": True}],
            "bindings": [{"vhost": "other", "source": "amq.fanout", "destination": "q",
                          "destination_type": "queue", "routing_key": ""}]}))
        cluster.set_upstream("up", "amqp:///%2F", vhost="other", exchange="x")
        cluster.federate("^amq.fanout$", "exchanges", vhost="other")
        self.await_links(cluster, 1)
        cluster.default_client.publish("x", "", b"one")
        await_that(lambda: "q\t1" in cluster.ctl("list_queues", "-p", "other", "-q"),
                   "the message is in the other vhost")

    def test_the_author_of_an_upstream_needs_permissions(self):
        cluster = self.start("one")
        for vhost in ("there", "here"):
            cluster.ctl("add_vhost", vhost)
        cluster.ctl("add_user", "ann", "secret")
        # As the HTTP API stores it, and as it is exported.
        cluster.ctl("import_definitions", stdin=json.dumps({"parameters": [{
            "vhost": "here", "component": "federation-upstream", "name": "up", "user": "ann",
            "value": {"uri": "amqp:///there", "reconnect-delay": 1}}]}))
        cluster.federate("^amq.fanout$", "exchanges", vhost="here")

        def await_error(part):
            await_that(lambda: any(part in link["error"] for link in cluster.links()),
                       lambda: f"'{part}' is the error: {cluster.links()}")
        await_error("user 'ann'")
        cluster.ctl("set_permissions", "-p", "here", "ann", "^$", "^amq.fanout$", "^$")
        cluster.ctl("set_permissions", "-p", "there", "ann", "^federation: ", "^federation: ", "^federation: ")
        await_error("ACCESS_REFUSED")
        cluster.ctl("set_permissions", "-p", "there", "ann", "^federation: ", "^federation: ", "^federation: |^amq")
        self.await_links(cluster, 1)
        cluster.ctl("delete_user", "ann")
        await_error("does not exist any more")


class OwnerTest(FederationTest):
    def start_as(self, tag, read=".*", **keys):
        """Links the exchanges amq.fanout by an upstream that the user "ann" sets."""
        self.east, self.west = self.start("east"), one_node(self.enterContext, "west", kind=Federated, management=True)
        for words in (("add_user", "ann", "secret"), ("set_user_tags", "ann", tag), ("set_permissions", "ann", ".*", ".*", read)):
            self.west.ctl(*words)
        self.assertEqual(self.west.api("PUT", "/parameters/federation-upstream/%2F/up", login=("ann", "secret"),
                                       body={"value": {"uri": self.east.uri, "reconnect-delay": 1, **keys}})[0], 201)
        self.queue(self.west.default_client, exchange="amq.fanout")
        self.west.federate("^amq.fanout$", "exchanges")
        self.await_links(self.west, 1)
        self.west.ctl("delete_user", "ann")

    def test_a_link_outlasts_the_administrator_who_has_set_it(self):
        self.start_as("administrator")
        self.west.ctl("restart_federation_link", self.west.links()[0]["id"])
        self.await_links(self.west, 1)
        self.east.default_client.publish("amq.fanout", "", b"after")
        self.assertEqual(self.get(self.west.default_client).body, b"after")

    def test_a_link_within_the_cluster_outlasts_its_administrator(self):
        self.start_as("administrator", uri="amqp://", exchange="amq.topic")
        self.west.ctl("restart_federation_link", self.west.links()[0]["id"])
        self.await_links(self.west, 1)
        self.west.default_client.publish("amq.topic", "k", b"after")
        self.assertEqual(self.get(self.west.default_client).body, b"after")

    def test_a_link_within_the_cluster_has_the_limits_of_its_administrator(self):
        self.start_as("administrator", "^federation: |^amq", uri="amqp://", exchange="amq.topic")
        await_that(lambda: "does not exist any more" in self.west.links()[0]["error"], "the link has acted for its owner", 20)

    def test_the_upstream_queue_does_not_expire_while_only_the_destination_fails(self):
        self.start_as("policymaker", expires=4000)
        self.west.ctl("restart_federation_link", self.west.links()[0]["id"])
        await_that(lambda: "does not exist any more" in self.west.links()[0]["error"], "the destination fails")
        self.east.default_client.publish("amq.fanout", "", b"waits")
        time.sleep(10)  # Longer than `expires`.
        self.west.set_upstream("up", self.east.uri, expires=4000)
        self.assertEqual(self.get(self.west.default_client).body, b"waits")


class RingTest(FederationTest):
    def test_each_cluster_gets_one_copy(self):
        ring = [self.start(name) for name in "abc"]
        for cluster, upstream in zip(ring, ring[-1:] + ring[:-1]):
            self.exchange(cluster.default_client)
            self.queue(cluster.default_client, exchange="x")
            cluster.set_upstream("up", upstream.uri, **{"max-hops": 2})
            cluster.federate("^x$", "exchanges")
        for cluster in ring:
            self.await_links(cluster, 1)
            # The binding of the next cluster and that of the one after it.
            await_that(lambda each=cluster: each.ctl("list_bindings").count("federation: ") >= 3,
                       "all bindings are there")
        for cluster in ring:
            cluster.default_client.publish("x", "k", cluster.name.encode())
        for cluster in ring:
            self.assertEqual(sorted(self.get(cluster.default_client).body for _ in ring), [b"a", b"b", b"c"])
        for cluster in ring:
            self.assertTrue(self.is_empty(cluster.default_client))


class NodesTest(FederationTest):
    def test_links_leave_a_drained_node(self):
        nodes = {node.member: node for node in self.enterContext(Cluster("abc")).values()}
        first = nodes["warren@a"]

        def place():
            """Returns the node that runs the link; None if none does, or several."""
            rows = first.rows("federation_status", "node", "status")
            return rows[0]["node"] if [row["status"] for row in rows] == ["running"] else None

        first.ctl("add_vhost", "other")
        first.ctl("set_parameter", "federation-upstream", "up", '{"uri": "amqp:///other"}')
        first.ctl("set_policy", "federate", "^amq.fanout$", '{"federation-upstream": "up"}', "--apply-to", "exchanges")
        before = await_that(place, "the link runs")
        nodes[before].ctl("drain")
        await_that(lambda: place() not in (None, before), f"the link has left {before}")
        nodes[before].ctl("revive")
        await_that(lambda: place() == before, f"the link is back on {before}")

    def test_a_node_that_has_missed_renames_leaves_the_queue_of_the_old_name_alone(self):
        nodes = {node.member: node for node in self.enterContext(Cluster("abc")).values()}
        first, upstream = nodes["warren@a"], self.start("east")
        self.exchange(first.client())
        first.ctl("set_cluster_name", "name-0")
        first.ctl("set_parameter", "federation-upstream", "up", json.dumps({"uri": upstream.uri}))
        first.ctl("set_policy", "federate", "^x$", '{"federation-upstream": "up"}', "--apply-to", "exchanges")
        await_that(lambda: first.rows("federation_status", "status") == [{"status": "running"}], "the link runs")
        frozen = nodes.pop(first.rows("federation_status", "node")[0]["node"])
        other = next(iter(nodes.values()))

        def rename(number):
            await_that(lambda: other.attempt("set_cluster_name", f"name-{number}").returncode == 0, "the cluster is renamed")
            await_that(lambda: f'"name-{number - 1}",0]' in other.ctl("list_global_parameters"), "the old queue is retired")

        self.addCleanup(frozen.group.thaw)
        frozen.group.freeze()
        rename(1)
        rename(2)
        taken = "federation: x -> name-0"  # By another cluster, whose link is down.
        self.queue(upstream.default_client, taken)
        upstream.default_client.publish_confirmed(taken, [b"waits"])
        frozen.group.thaw()
        await_that(lambda: other.attempt("federation_status", "node", "status").stdout.split()[-2:] == [frozen.member, "running"],
                   "the link is back")
        rename(3)  # Earlier retirements have begun by then.
        self.assertEqual({row["name"]: row["messages"] for row in upstream.rows("list_queues", "name", "messages")},
                         {taken: 1, "federation: x -> name-3": 0})

    def test_a_node_that_gets_the_link_after_a_rename_empties_the_old_queue(self):
        nodes = {node.member: node for node in self.enterContext(Cluster("abc")).values()}
        first, upstream = nodes["warren@a"], self.start("east")
        self.exchange(first.client())
        self.queue(first.client(), exchange="x", queue_type="quorum")
        first.ctl("set_parameter", "federation-upstream", "up", json.dumps({"uri": upstream.uri}))
        first.ctl("set_policy", "federate", "^x$", '{"federation-upstream": "up"}', "--apply-to", "exchanges")
        await_that(lambda: first.rows("federation_status", "status") == [{"status": "running"}], "the link runs")
        former = nodes.pop(first.rows("federation_status", "node")[0]["node"])
        other = next(iter(nodes.values()))
        other.ctl("pause_upstream", "up")
        await_that(lambda: not upstream.rows("list_consumers"), "the link has stopped")
        upstream.default_client.publish("x", "k", b"waits")
        other.ctl("set_cluster_name", "renamed")
        former.stop()
        other.ctl("resume_upstream", "up")
        self.assertEqual(self.get(other.client()).body, b"waits")

    def test_the_old_queue_is_emptied_if_all_nodes_have_restarted_since_the_rename(self):
        node, upstream = self.start("west"), self.start("east")
        self.exchange(node.client())
        self.queue(node.client(), exchange="x", queue_type="quorum")
        node.ctl("set_parameter", "federation-upstream", "up", json.dumps({"uri": upstream.uri}))
        node.ctl("set_policy", "federate", "^x$", '{"federation-upstream": "up"}', "--apply-to", "exchanges")
        await_that(lambda: node.rows("federation_status", "status") == [{"status": "running"}], "the link runs")
        node.ctl("pause_upstream", "up")
        await_that(lambda: not upstream.rows("list_consumers"), "the link has stopped")
        upstream.default_client.publish("x", "k", b"waits")
        node.ctl("set_cluster_name", "renamed")
        await_that(lambda: "former_names" in node.ctl("list_global_parameters"), "the node has recorded the rename")
        node.restart()
        node.ctl("resume_upstream", "up")
        self.assertEqual(self.get(node.client()).body, b"waits")
        await_that(lambda: upstream.rows("list_queues", "name") == [{"name": "federation: x -> renamed"}],
                   "the old queue is deleted")

    def test_a_change_of_an_inherited_name_is_remembered_through_a_restart(self):
        node, upstream = self.start("west"), self.start("east")
        self.exchange(node.client())
        self.queue(node.client(), exchange="x", queue_type="quorum")
        node.ctl("set_global_parameter", "internal_federation_name", '"inherited"')
        node.set_upstream("up", upstream.uri)
        node.federate("^x$", "exchanges")
        self.await_links(node, 1)
        upstream.stop()
        node.ctl("clear_global_parameter", "internal_federation_name")
        await_that(lambda: "former_names" in node.ctl("list_global_parameters"), "the node has recorded the change")
        node.stop()
        upstream.start()
        upstream.client().publish("x", "k", b"waits")
        node.start()
        self.assertEqual(self.get(node.client()).body, b"waits")

    def test_a_rename_that_a_restored_directory_has_lost_is_reported(self):
        upstream = self.start("east")
        self.undo_a_rename(upstream, upstream.default_client)


class RabbitMqTest(FederationTest):
    """With one RabbitMQ for all tests, because it needs seconds to start. It federates exchanges and queues whose names
    begin with "to-rabbit"."""

    only_if_named = WITH_RABBITMQ

    @classmethod
    def setUpClass(cls):
        cls.warren = one_node(cls.enterClassContext, "warren", kind=Federated)
        cls.rabbit = start_rabbitmq(cls.enterClassContext, lambda _: {
            "parameters": [{"vhost": "/", "component": "federation-upstream", "name": "warren",
                            "value": {"uri": cls.warren.uri, "reconnect-delay": 1}}],
            "policies": [{"vhost": "/", "name": "from-warren", "pattern": "^to-rabbit", "apply-to": "all",
                          "priority": 0, "definition": {"federation-upstream": "warren"}}]})
        cls.warren.set_upstream("up", cls.rabbit.uri)
        cls.warren.federate("^from-rabbit", "all")

    def setUp(self):
        self.rabbit_client = self.rabbit.client()
        self.addCleanup(self.rabbit_client.close)

    def test_exchange_from_rabbitmq(self):
        self.exchange(self.rabbit_client, "from-rabbit-x")
        self.exchange(self.warren.default_client, "from-rabbit-x")
        self.queue(self.warren.default_client, "copies", exchange="from-rabbit-x")
        self.await_links(self.warren, 1, "from-rabbit-x")
        self.rabbit_client.publish("from-rabbit-x", "k", b"from rabbit")
        self.assertEqual(self.get(self.warren.default_client, "copies").body, b"from rabbit")

    def test_a_rename_that_a_restored_directory_has_lost_is_reported(self):
        self.undo_a_rename(self.rabbit, self.rabbit_client)

    def test_exchange_to_rabbitmq(self):
        self.exchange(self.warren.default_client, "to-rabbit-x")
        self.exchange(self.rabbit_client, "to-rabbit-x")
        self.queue(self.rabbit_client, "copies", exchange="to-rabbit-x")
        # RabbitMQ creates this binding last.
        await_that(lambda: "\nto-rabbit-x\t" in self.warren.ctl("list_bindings"), "the binding in the upstream")
        self.warren.default_client.publish("to-rabbit-x", "k", b"from warren")
        self.assertEqual(self.get(self.rabbit_client, "copies").body, b"from warren")

    def test_queue_from_rabbitmq(self):
        self.queue(self.rabbit_client, "from-rabbit-q")
        self.queue(self.warren.default_client, "from-rabbit-q")
        self.rabbit_client.publish("", "from-rabbit-q", b"from rabbit")
        self.await_links(self.warren, 1, "from-rabbit-q")
        consumer = self.warren.client()
        consumer.ask("basic.consume", {"queue": "from-rabbit-q", "consumer-tag": "c", "no-ack": True})
        self.assertEqual(consumer.next().body, b"from rabbit")

    def test_queue_to_rabbitmq(self):
        self.queue(self.warren.default_client, "to-rabbit-q")
        self.queue(self.rabbit_client, "to-rabbit-q")
        self.warren.default_client.publish("", "to-rabbit-q", b"from warren")
        self.rabbit_client.ask("basic.consume", {"queue": "to-rabbit-q", "consumer-tag": "c", "no-ack": True})
        self.assertEqual(self.rabbit_client.next().body, b"from warren")


if __name__ == "__main__":
    runner.main()
