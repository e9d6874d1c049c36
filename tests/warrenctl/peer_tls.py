"""Tests of TLS between nodes, with the procedure of docs/clusters.md."""

import contextlib
import pathlib
import socket
import subprocess
import tempfile
import unittest

from tests.harness import certificates, programs
from tests.harness.amqp.player import Mismatch
from tests.harness.waiting import TIMEOUT, await_that
from tests.harness.warren import Node
from tests.warrenctl.queues import QUORUM, messages, publish


class PeerTlsTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="warren-tls-")))
        self.issued = {name: certificates.issue(self.folder, name) for name in "abc"}
        self.published = 0

    def tls_settings(self, name, mode):
        """The mode None omits all of them."""
        settings = self.issued[name].settings("warren.cluster") | {"warren.cluster.tls_mode": mode}
        return settings if mode else dict.fromkeys(settings)

    def start_cluster(self, mode):
        nodes = [Node(name, {"shards": 1, **self.tls_settings(name, mode)}, peers=True) for name in "abc"]
        for node in nodes:
            # Peers are known by a name, so that the system's resolver is tested too.
            node.settings["warren.cluster.address"] = node.peer_address.replace("127.0.0.1", "localhost")
            self.enterContext(node)
            if node is not nodes[0]:
                node.ctl("join_cluster", nodes[0].settings["warren.cluster.address"])
        self.await_all_connected(nodes)
        self.publish(nodes[0])
        return nodes

    def await_all_connected(self, nodes):
        for node in nodes:
            await_that(lambda: all(member["running"] for member in node.rows("cluster_status")["members"]), node.log)

    def publish(self, node):
        """Retries, because a node on a busy machine may lose its lease for a moment."""
        def is_confirmed():
            with contextlib.suppress(OSError, Mismatch):
                publish(node, "kept", b"one", **QUORUM)
                return True
            return False
        await_that(is_confirmed, lambda: f"a message is confirmed:\n{node.log()}")
        self.published += 1

    def restart_each(self, nodes, mode):
        for node in nodes:
            node.ctl("await_online_quorum_plus_one")
            node.stop()
            for other in nodes:  # The other two have a majority only together.
                if other is not node:
                    self.publish(other)
            node.settings |= self.tls_settings(node.name, mode)
            node.start()
            self.await_all_connected(nodes)
        # The queue has no count while its leadership returns to a restarted node.
        await_that(lambda: (messages(nodes[0])["kept"] or 0) >= self.published, "the queue has all confirmed messages")

    def test_tls_is_turned_on_node_by_node(self):
        nodes = self.start_cluster(None)
        for mode in ("accept", "connect", "require"):
            self.restart_each(nodes, mode)
        for node in nodes:
            with socket.create_connection(tuple(node.peer_address.split(":")), TIMEOUT) as plaintext:
                plaintext.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
                self.assertIn(b"426 Upgrade Required", plaintext.recv(1000))

    def test_tls_is_turned_off_node_by_node(self):
        nodes = self.start_cluster("require")
        for mode in ("connect", "accept", None):
            self.restart_each(nodes, mode)

    def check_config(self, settings, **environment):
        file = self.folder / "warren.conf"
        settings = {"warren.cluster.listener": 25672, "warren.cluster.secret": "x" * 32, **settings}
        file.write_text("".join(f"{key} = {value}\n" for key, value in settings.items()))
        done = subprocess.run([programs.path("warrend"), "--check-config", file], env=environment,
                              capture_output=True, text=True, check=False)
        return done.returncode == 0, done.stdout + done.stderr

    def test_the_check_of_the_configuration_knows_the_name_of_the_node(self):
        is_good, said = self.check_config({"node_name": "b"} | self.tls_settings("a", "require"))
        self.assertFalse(is_good)
        self.assertRegex(said, "warren.cluster.certfile.* is for a, .*Add 'b'")
        is_good, said = self.check_config(self.tls_settings("a", "accept"), RABBITMQ_NODENAME="rabbit@a")
        self.assertTrue(is_good, said)
        self.assertIn("lets other nodes connect without TLS", said)
        is_good, said = self.check_config({"warren.cluster.tls_mode": "require"})
        self.assertFalse(is_good)
        self.assertIn("warren.cluster.certfile is not", said)
