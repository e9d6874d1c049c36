"""Nodes form one cluster through a registry, and never a second one."""

import contextlib
import http.server
import itertools
import threading
import time
import unittest

from tests.discovery.registries import Consul, ConsulStandIn, Etcd
from tests.harness import certificates, http_client
from tests.harness.ports import free_port
from tests.harness.waiting import await_that
from tests.harness.warren import Node

HINT = "cluster_formation.target_cluster_size_hint"


class _Helpers:
    def nodes(self, registry, names, settings=None):
        nodes = [Node(name, registry.settings() | (settings or {}), peers=True) for name in names]
        for node in nodes:
            self.addCleanup(node.close)
        return nodes

    def started_registry(self, **choices):
        registry = self.enterContext(self.Registry(**choices))
        registry.start()
        return registry

    def serve(self, port, answer):
        """answer(path, method, body) returns the status and the body."""
        class Handler(http.server.BaseHTTPRequestHandler):
            def reply(self):
                status, body = answer(self.path, self.command, self.rfile.read(int(self.headers["Content-Length"] or 0)))
                with contextlib.suppress(OSError):
                    self.send_response(status)
                    self.end_headers()
                    self.wfile.write(body)

            do_GET = do_PUT = do_POST = reply

            def log_message(self, *_):
                pass

        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)

    def await_one_cluster(self, nodes):
        for node in nodes:
            node.await_ready()
        for node in nodes:
            await_that(lambda: set(node.rows("cluster_status")["running_nodes"]) == {each.member for each in nodes},
                       f"{node.name} runs with all others")

    def await_entries(self, registry, nodes):
        await_that(lambda: set(registry.entries()) == {node.member for node in nodes},
                   lambda: f"{len(nodes)} nodes are registered: {registry.entries()}")

    def await_waiting(self, node, why):
        await_that(lambda: why in (status := node.attempt("status")).stdout + status.stderr,
                   lambda: f"{node.name} waits with {why!r}:\n{node.log()[-3000:]}")
        self.assertNotIn("cluster.created", node.log())


class _Cases(_Helpers):
    def test_a_new_node_waits_while_the_cluster_is_stopped(self):
        registry = self.started_registry()
        old, new = self.nodes(registry, "ba")
        old.start()
        old.stop()
        self.await_entries(registry, [])
        new.launch()
        self.await_waiting(new, "a cluster was created before")
        new.await_log("a cluster was created before")
        old.launch()
        self.await_one_cluster([old, new])
        self.assertNotIn("cluster.created", old.log() + new.log())

    def test_two_clusters_in_one_registry_are_noticed_without_a_hint(self):
        old, new = self.nodes(self.started_registry(), "ab")
        old.start()
        old.stop()
        new.launch()
        self.await_waiting(new, "a cluster was created before")
        await_that(lambda: new.attempt("create_cluster").returncode == 0, "the node has tried its seeds")
        old.launch()
        for node in (old, new):
            node.await_log("cluster.foreign_seeds")

    def test_nodes_that_start_one_by_one_form_one_cluster(self):
        registry = self.started_registry()
        nodes = self.nodes(registry, "cba")
        for node in nodes:
            node.start()
        self.await_one_cluster(nodes)
        nodes[1].kill()
        self.await_entries(registry, nodes[::2])
        self.assertEqual(len(nodes[0].rows("cluster_status")["disk_nodes"]), 3)

    def test_nodes_that_start_together_wait_for_the_registry_and_form_one_cluster(self):
        registry = self.enterContext(self.Registry())
        nodes = self.nodes(registry, "abc")
        for node in nodes:
            node.launch()
        for node in nodes:
            self.await_waiting(node, "cannot be used")
        registry.start()
        self.await_one_cluster(nodes)
        self.assertEqual(sum("cluster.created" in node.log() for node in nodes), 1)

    def test_with_a_hint_an_empty_registry_proves_nothing(self):
        registry = self.started_registry()
        *old, new = self.nodes(registry, "bca", {HINT: 2})
        for node in old:
            node.launch()
        self.await_one_cluster(old)
        registry.kill()
        for node in old:
            node.stop()
        registry.start()
        new.launch()
        self.await_waiting(new, "only when all 2 expected nodes")
        for node in old:
            node.launch()
        self.await_one_cluster([*old, new])

    def test_a_member_starts_without_the_registry_and_restores_its_keys(self):
        registry = self.started_registry()
        [node] = self.nodes(registry, "a")
        node.start()
        registry.group.freeze()
        node.stop()
        self.assertNotIn("server.stop_timeout", node.log())
        node.start()
        node.await_log("discovery.failed")
        registry.kill()
        node.restart()
        node.await_log("discovery.failed")
        registry.start()
        self.await_entries(registry, [node])
        self.assertTrue(registry.has_lock())
        node.await_log("discovery.resumed")

        registry.revoke(node.member)
        self.await_entries(registry, [node])
        registry.delete_lock()
        await_that(registry.has_lock, "the member creates the lock again")

    def test_a_new_cluster_is_created_after_the_lock_is_deleted(self):
        registry = self.started_registry()
        [node] = self.nodes(registry, "a")
        node.start()
        node.stop()
        node.wipe()
        node.launch()
        self.await_waiting(node, "If their data is lost, delete the key")
        registry.delete_lock()
        node.await_ready()

    def test_nonsense_is_not_an_empty_list(self):
        registry = self.enterContext(self.Registry())
        bodies = itertools.cycle([b"", b"{}", b"<html>", b"[" * 10_000, b'{"header": 1, "kvs": [1, {"value": 2}]}',
                                  b'[{"Checks": 1, "Service": []}, null]', b'{"result": null}'])
        calls = []

        def answer(*call):
            calls.append(call)
            return 200, next(bodies)

        self.serve(registry.port, answer)
        [node] = self.nodes(registry, "a")
        node.launch()
        await_that(lambda: len(calls) >= 14, "each reply was sent twice")
        self.await_waiting(node, "waits to join a cluster")

    def test_tls_and_credentials(self):
        registry = self.started_registry(is_protected=True)
        right, wrong, distrusts = self.nodes(registry, "abc")
        wrong.settings[registry.password_key] = "a-wrong-password"
        authority = certificates.issue(distrusts.folder).cacertfile
        distrusts.settings[f"cluster_formation.{registry.name}.ssl_options.cacertfile"] = authority
        for node in (right, wrong, distrusts):
            node.launch()
        right.await_ready()
        self.await_waiting(wrong, "unexpected reply")
        self.await_waiting(distrusts, "certificate")
        self.await_entries(registry, [right])
        self.assertLessEqual(wrong.log().count("discovery.failed"), 2)  # A slow first call may time out.
        for node in (right, wrong):
            self.assertNotIn(node.settings[registry.password_key], node.log())


class EtcdTest(_Cases, unittest.TestCase):
    Registry = Etcd

    def test_a_deleted_key_is_restored_although_its_lease_exists_and_the_login_has_ended(self):
        registry = self.started_registry(is_protected=True)
        [node] = self.nodes(registry, "a")
        node.launch()
        self.await_entries(registry, [node])
        registry.end_logins()
        registry.delete_entries()
        self.await_entries(registry, [node])


class ConsulTest(_Cases, unittest.TestCase):
    Registry = Consul

    def test_the_service_has_the_configured_fields_and_ends_with_the_node(self):
        registry = self.started_registry()
        own = {"cluster_name": "shop", "svc_id": "an id/1", "svc_addr_auto": "true", "svc_port": 5673, "svc_ttl": 3600,
               "svc_tags.1": "eu", "svc_meta.team": "red", "deregister_after": 90}
        [node] = self.nodes(registry, "a", {f"cluster_formation.consul.{key}": value for key, value in own.items()})
        node.start()
        service = registry.entries()[node.member]
        self.assertEqual([service[field] for field in ("ID", "Address", "Port", "Tags")],
                         ["an id/1", "127.0.0.1", 5673, ["shop", "eu"]])
        self.assertEqual((service["Meta"]["team"], service["Meta"]["cluster"]), ("red", "shop"))
        self.assertEqual(node.log().count("discovery.registered"), 1)
        node.stop()
        self.await_entries(registry, [])


class SlowRegistryTest(_Helpers, unittest.TestCase):
    only_if_named = "it takes two minutes"
    Registry = Etcd

    def test_each_call_takes_longer_than_the_first_limit_and_the_lease(self):
        registry, port = self.started_registry(), free_port()

        def answer(*call):
            time.sleep(2.5)
            reply = http_client.request(registry.port, *call)
            return reply.status, reply.body

        self.serve(port, answer)
        nodes = self.nodes(registry, "abc", {"cluster_formation.etcd.endpoints.2": f"127.0.0.1:{port}",
                                             "cluster_formation.etcd.node_ttl": 2})
        for node in nodes:
            node.launch()
        await_that(registry.has_lock, "a node takes the lock", seconds=300)
        self.await_one_cluster(nodes)
        self.assertEqual(sum("cluster.created" in node.log() for node in nodes), 1)


class ConsulStandInTest(ConsulTest):
    Registry = ConsulStandIn
