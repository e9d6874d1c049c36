"""Commands as deployment scripts and configuration tools call them, and the log lines that operators look for."""

import os
import socket
import subprocess
import unittest

from tests.harness import programs
from tests.harness.amqp.wire import Value
from tests.harness.definitions import ADMIN
from tests.harness.waiting import TIMEOUT, await_that
from tests.harness.warren import Cluster, Node


class ScriptsTest(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Node())

    def test_await_startup_returns_while_an_operator_keeps_clients_out(self):
        for command in ("suspend_listeners", "drain"):
            self.node.ctl(command)
            self.node.ctl("await_startup", "--timeout", "30")
        self.assertIn("Is under maintenance?: true", self.node.ctl("status"))
        self.node.ctl("check_threads")
        doctor = self.node.attempt("doctor")
        self.assertEqual(doctor.returncode, 2)
        self.assertIn("CRITICAL: A node is in maintenance mode", doctor.stdout)

    def test_the_default_node_name_does_not_override_the_environment(self):
        other = self.enterContext(Node("other"))
        for node in (self.node, other):
            done = subprocess.run([programs.path("rabbitmqctl"), "-n", "rabbit", "ping"], text=True, check=False,
                                  env=os.environ | {"WARRENCTL_NODE": node.data}, capture_output=True)
            self.assertIn(node.member, done.stdout, done.stderr)

    def test_puppet_checks_passwords(self):
        def check(password):
            return self.node.ctl("eval", "rabbit_access_control:check_user_pass_login("
                                         f'list_to_binary("{ADMIN[0]}"), list_to_binary("{password}")).')
        self.assertTrue(check(ADMIN[1]).startswith("{ok,"))
        self.assertTrue(check(r"wr\"ong").startswith("{refused,"))

    def test_add_vhost_reports_success(self):
        self.assertIn("was added", self.node.ctl("add_vhost", "shop"))

    def test_the_statsd_plugin_exports_while_it_is_enabled(self):
        server = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        server.bind(("127.0.0.1", 0))
        server.settimeout(TIMEOUT)
        node = self.enterContext(Node("sender", {"statsd.port": server.getsockname()[1], "statsd.interval": "100ms"}))
        node.ctl("is_enabled", "rabbitmq_statsd", program="rabbitmq-plugins", code=69)
        node.ctl("enable", "rabbitmq_statsd", program="rabbitmq-plugins")
        self.assertIn(b"sender.", server.recv(65536))

    def test_a_missing_file_in_rabbitmq_config_file_is_a_warning(self):
        done = subprocess.run([programs.path("warrend"), "--print-config"], text=True, capture_output=True, check=False,
                              env=os.environ | {"RABBITMQ_CONFIG_FILE": str(self.node.folder / "none")})
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("does not exist", done.stdout + done.stderr)

    def test_a_delivery_limit_and_a_blocked_connection_are_logged(self):
        client = self.node.client()
        client.ask("queue.declare", {"queue": "q", "durable": True, "arguments": {
            "x-queue-type": Value("S", "quorum"), "x-delivery-limit": Value("I", 0)}})
        client.publish_confirmed("q", [b"poison"])
        client.ask("basic.get", {"queue": "q"})
        client.say("basic.reject", {"delivery-tag": 1, "requeue": True})
        self.node.await_log("queue.delivery_limit_reached")
        self.node.ctl("set_vm_memory_high_watermark", "0")
        client.publish("", "q", b"blocked")
        self.node.await_log("connection.blocked")


class LostNodeTest(unittest.TestCase):
    def test_the_temporary_queues_of_a_crashed_node_are_deleted(self):
        nodes = self.enterContext(Cluster("abc"))
        nodes.await_votes()
        client = nodes["c"].client()
        kinds = {"exclusive": {"exclusive": True}, "transient": {}, "durable": {"durable": True, "auto-delete": True}}
        for queue, fields in kinds.items():
            client.ask("queue.declare", {"queue": queue, **fields})
        nodes["c"].kill()
        await_that(lambda: "warren@c" not in nodes["a"].rows("cluster_status")["running_nodes"], "c is suspected")
        client = nodes["a"].client()
        client.say("queue.declare", {"queue": "exclusive", "exclusive": True})  # Waits for the deletion.
        self.assertEqual(client.next(TIMEOUT).name, "queue.declare-ok")
        client.publish_confirmed("exclusive", [b"x"])
        await_that(lambda: {row["name"] for row in nodes["b"].rows("list_queues", "name")} == {"exclusive", "durable"},
                   "b knows of both deletions")
        await_that(lambda: nodes["a"].log().count("queue.temporary_deleted") == 2, nodes["a"].log)
        nodes["c"].start()
        self.assertEqual(len(client.take_all("exclusive")), 1)
