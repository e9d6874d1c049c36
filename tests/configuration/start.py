"""Tests of what containers and their tools expect from a node that starts."""

import resource
import subprocess
import tempfile
import unittest

from tests.harness import certificates, programs, runner
from tests.harness.ports import free_port
from tests.harness.warren import Node


class StartTest(unittest.TestCase):
    def test_log_has_the_lines_that_testcontainers_waits_for(self):
        certificate, port = certificates.issue(self.enterContext(tempfile.TemporaryDirectory())), free_port()
        node = self.enterContext(Node(management=True, settings={
            "listeners.ssl.default": f"127.0.0.1:{port}", **certificate.settings("ssl_options")}))
        node.await_log("Server startup complete")
        before, _ = node.log().split("Server startup complete")
        self.assertIn(f"started TLS (SSL) listener on 127.0.0.1:{port}", before)
        self.assertIn("management.started", before)  # Its module for Java calls rabbitmqadmin at once.

    def test_soft_limit_of_open_files_is_raised(self):
        node = Node()
        node.command[:0] = ["sh", "-c", 'ulimit -S -n 256 && exec "$@"', "sh"]
        with node:
            soft, hard = resource.prlimit(node.group.process.pid, resource.RLIMIT_NOFILE)
        self.assertEqual(soft, hard)

    def test_node_and_its_tool_work_without_proc(self):
        hide = ["unshare", "--user", "--map-root-user", "--mount", "sh", "-c", 'mount -t tmpfs none /proc && exec "$@"', "sh"]
        if subprocess.run([*hide, programs.path("warrend"), "--version"], capture_output=True, check=False).returncode:
            self.skipTest("needs user namespaces, and programs without sanitizers")
        node = Node()
        node.command[:0] = hide
        with node:
            node.client().ask("queue.declare", {"queue": "orders", "durable": True})
            node.client().publish_confirmed("orders", [b"one"])
            self.assertIn(b"orders", subprocess.check_output([*hide, programs.path("warrenctl"), "-n", node.data, "list_queues"]))


if __name__ == "__main__":
    runner.main()
