"""Tests of TLS between nodes, with the procedure of docs/clusters.md."""

import json
import pathlib
import socket
import subprocess
import tempfile
import time
import unittest

import command
import server as servers
import wire
from client import Client

_NAMES = ("a", "b", "c")


class PeerTlsTest(unittest.TestCase):
    programs = None  # Paths of warrend and warrenctl.

    def enter(self, context):
        value = context.__enter__()
        self.addCleanup(context.__exit__, None, None, None)
        return value

    def setUp(self):
        self.folder = pathlib.Path(self.enter(tempfile.TemporaryDirectory(prefix="warren-tls-")))
        self.issue("ca")
        for name in _NAMES:
            self.issue(name, "-CA", "ca.crt", "-CAkey", "ca.key", "-addext", f"subjectAltName=DNS:{name}")
        self.published = 0

    def issue(self, name, *words):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                        "-nodes", "-days", "1", "-subj", f"/CN={name}", "-keyout", f"{name}.key",
                        "-out", f"{name}.crt", *words], cwd=self.folder, check=True, capture_output=True)

    def tls_settings(self, name, mode):
        if mode is None:
            return ""
        return (f"warren.cluster.cacertfile = {self.folder}/ca.crt\n"
                f"warren.cluster.certfile = {self.folder}/{name}.crt\n"
                f"warren.cluster.keyfile = {self.folder}/{name}.key\n"
                f"warren.cluster.tls_mode = {mode}\n")

    def rows(self, node, *words):
        return json.loads(command.run(self.programs[1], node.data, *words, "--formatter", "json"))

    def start_cluster(self):
        nodes = {}
        for name in _NAMES:
            port = servers.free_port()
            # Peers are known by a name, so that the system's resolver is tested too.
            settings = {"node_name": name, "warren.cluster.listener": f"127.0.0.1:{port}", "shards": 1,
                        "warren.cluster.address": f"localhost:{port}", "warren.cluster.secret": "test",
                        "disk_free_limit.absolute": "1MB"}
            node = nodes[name] = self.enter(servers.started_node(self.programs[0], settings))
            node.peer_port, node.file = port, pathlib.Path(node.data).parent / "warren.conf"
            node.without_tls = node.file.read_text()
            if name != "a":
                command.run(self.programs[1], node.data, "join_cluster", f"localhost:{nodes['a'].peer_port}")
        return nodes

    def await_all_connected(self, nodes):
        for node in nodes.values():
            deadline = time.monotonic() + 60
            while not all(member["running"] for member in self.rows(node, "cluster_status")["members"]):
                self.assertLess(time.monotonic(), deadline, node.last_words())
                time.sleep(0.05)

    def publish(self, node):
        """Retries, because a node on a busy machine may lose its lease for a moment."""
        deadline = time.monotonic() + 60
        while True:
            try:
                return self.publish_once(node)
            except Exception:  # The client has several kinds of errors for a closed connection.
                if time.monotonic() > deadline:
                    raise
                time.sleep(0.1)

    def publish_once(self, node):
        client = Client(node.server(60))
        client.ask("queue.declare", {"queue": "kept", "durable": True,
                                     "arguments": {"x-queue-type": wire.Value("S", "quorum")}})
        client.ask("confirm.select", {})
        client.publish("", "kept", b"one", **{"delivery-mode": 2})
        self.assertEqual(client.next().name, "basic.ack")
        client.close()
        self.published += 1

    def restart_each(self, nodes, mode):
        for name, node in nodes.items():
            command.run(self.programs[1], node.data, "await_online_quorum_plus_one")
            node.end()
            for other in nodes.values():  # The other two have a majority only together.
                if other is not node:
                    self.publish(other)
            node.file.write_text(node.without_tls + self.tls_settings(name, mode))
            node.start()
            node.await_ready()
            self.await_all_connected(nodes)

    def test_tls_is_turned_on_and_off_node_by_node(self):
        nodes = self.start_cluster()
        self.await_all_connected(nodes)
        self.publish(nodes["a"])
        for mode in ("accept", "connect", "require"):
            self.restart_each(nodes, mode)
        for node in nodes.values():
            with socket.create_connection(("127.0.0.1", node.peer_port), 60) as plaintext:
                plaintext.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
                self.assertIn(b"426 Upgrade Required", plaintext.recv(1000))
        for mode in ("connect", "accept", None):
            self.restart_each(nodes, mode)
        (queue,) = self.rows(nodes["a"], "list_queues")
        self.assertGreaterEqual(queue["messages"], self.published)

    def check_config(self, text, **environment):
        file = self.folder / "warren.conf"
        file.write_text(f"warren.cluster.listener = 25672\nwarren.cluster.secret = {'x' * 32}\n{text}")
        done = subprocess.run([self.programs[0], "--check-config", file], env=environment,
                              capture_output=True, text=True, check=False)
        return done.returncode == 0, done.stdout + done.stderr

    def test_the_check_of_the_configuration_knows_the_name_of_the_node(self):
        is_good, said = self.check_config("node_name = b\n" + self.tls_settings("a", "require"))
        self.assertFalse(is_good)
        self.assertRegex(said, "warren.cluster.certfile.* is for a, .*Add 'b'")
        is_good, said = self.check_config(self.tls_settings("a", "accept"), RABBITMQ_NODENAME="rabbit@a")
        self.assertTrue(is_good, said)
        self.assertIn("lets other nodes connect without TLS", said)
        is_good, said = self.check_config("warren.cluster.tls_mode = require\n")
        self.assertFalse(is_good)
        self.assertIn("warren.cluster.certfile is not", said)
