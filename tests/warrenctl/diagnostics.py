"""Tests of commands that scripts and courses for RabbitMQ use."""

import os
import pathlib
import subprocess
import tempfile
import unittest

from tests.harness import certificates
from tests.harness.definitions import ADMIN
from tests.harness.ports import free_port
from tests.harness.waiting import TIMEOUT
from tests.harness.warren import Node
from tests.warrenctl.timeouts import assert_times_out


class DiagnosticsTest(unittest.TestCase):
    """Uses a separate node that writes a log file."""

    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(
            Node("examined", {"log.file": "examined.log", "cluster_formation.target_cluster_size_hint": "2"}))
        cls.ctl, cls.rows = cls.node.ctl, cls.node.rows

    def test_the_node_runs(self):
        self.assertIn("fully booted and running", self.ctl("is_running"))
        self.assertRegex(self.ctl("server_version"), r"^\d+\.\d+\.\d+\n$")
        self.assertIn("tlsv1.3", self.ctl("tls_versions"))
        self.ctl("await_online_nodes", "1")
        assert_times_out(self.node, "await_online_nodes", "2", seconds=1)
        self.assertIn("1 of 2 nodes", self.ctl("has_reached_target_cluster_size", code=69))
        self.assertEqual(self.ctl("eval", "rabbit_nodes:reached_target_cluster_size()."), "false\n")
        self.assertIn("does not run on Erlang", self.ctl("eval", "node().", code=65))
        self.assertRegex(self.ctl("status", "--unit", "mb"), r"(?m)^Free disk space: \d+\.\d+ mb$")

    def test_access_is_explained_without_another_backend(self):
        self.assertEqual({row["answer"] for row in self.rows("explain_access", ADMIN[0], "--queue", "q")}, {"allowed"})
        self.assertEqual([row["answer"] for row in self.rows("explain_access", "nobody")], ["refused"])
        self.ctl("clear_auth_backend_cache")

    def test_certificates_that_expire_are_found(self):
        issued = certificates.issue(self.enterContext(tempfile.TemporaryDirectory()), days=10, key=certificates.RSA)
        settings = {"listeners.ssl.default": f"127.0.0.1:{free_port()}", **issued.settings("ssl_options")}
        with Node("secured", settings) as node:
            self.assertIn(issued.certfile, node.ctl("certificates"))
            self.assertIn(issued.certfile, node.ctl("check_certificate_expiration", code=69))
            self.assertIn("no certificate expires",
                          node.ctl("check_certificate_expiration", "--within", "1", "--unit", "weeks"))
            node.ctl("check_certificate_expiration", "--unit", "moons", code=65)
        self.assertEqual(self.ctl("certificates"), "")
        self.ctl("check_certificate_expiration", "--within", "9", "--unit", "years")

    def test_a_detached_server_runs_in_the_background(self):
        node = Node("detached")
        self.addCleanup(node.close)
        words = [word for key, value in node.settings.items() for word in ("--set", f"{key}={value}")]
        # Without a file, the node would take the cookie of an installed RabbitMQ, and listen on its port for peers.
        subprocess.run([*node.command, "-detached", "--config", os.devnull, *words], check=True, capture_output=True,
                       timeout=TIMEOUT)
        node.ctl("await_startup", "--timeout", str(TIMEOUT))
        node.ctl("stop")
        self.assertIn("server.ready", pathlib.Path(node.data, "log-files", "warren.log").read_text(encoding="utf-8"))

    def test_the_log_is_found(self):
        path = self.ctl("log_location").strip()
        self.assertTrue(path.endswith("examined.log"), path)
        self.assertIn(path, self.ctl("status"))
        shown = self.ctl("log_tail", "-N", "2").splitlines()
        lines = pathlib.Path(path).read_text(encoding="utf-8").splitlines()
        self.assertEqual(len(shown), 2)
        self.assertIn(shown[0], lines)

    def test_features_that_warren_does_not_have_are_not_found(self):
        self.ctl("check_if_node_is_mirror_sync_critical")
        self.ctl("check_if_new_quorum_queue_replicas_have_finished_initial_sync")
        self.ctl("force_gc")
        self.ctl("activate_free_disk_space_monitoring")
        self.ctl("force_boot")
        self.ctl("force_checkpoint", "--vhost-pattern", ".*")
        self.ctl("reconcile_vhosts")
        self.ctl("restart_vhost", "-p", "/")
        self.ctl("reclaim_quorum_memory", "any")
        self.assertEqual(self.rows("force_gc"), {"result": "ok"})
        self.assertIn("Erlang", self.ctl("observer", code=64))

    def test_deprecated_features_in_use_are_found(self):
        self.ctl("check_if_any_deprecated_features_are_used")
        self.assertEqual(self.rows("list_deprecated_features"),
                         [{"name": "global_qos", "state": "permitted"},
                          {"name": "transient_nonexcl_queues", "state": "permitted"}])
        client = self.node.client()
        self.addCleanup(client.close)
        client.ask("queue.declare", {"queue": "transient"})
        self.assertEqual([row["name"] for row in self.rows("list_deprecated_features", "--used")],
                         ["transient_nonexcl_queues"])
        self.assertIn("transient_nonexcl_queues", self.ctl("check_if_any_deprecated_features_are_used", code=69))
        client.ask("queue.delete", {"queue": "transient"})

    def test_an_encrypted_value_is_decrypted(self):
        value = self.ctl("encrypt_conf_value", "pass: word", "phrase").strip()
        self.assertEqual(self.ctl("decrypt_conf_value", value, "phrase"), "pass: word\n")

    def test_a_hashed_password_logs_in(self):
        hashed = self.ctl("hash_password", "secret", "--hashing-algorithm", "sha-256").strip()
        self.ctl("hash_password", "secret", "--hashing-algorithm", "sha512", code=69)
        flag = "--pre-hashed-password"
        self.ctl("add_user", "hal", hashed, flag)
        self.ctl("add_user", flag, "ivy", hashed)
        self.ctl("add_user", "jim", flag, stdin=hashed + "\n")
        for user in ("hal", "ivy", "jim"):
            self.ctl("authenticate_user", user, "secret")
        self.assertIn("wrong length", self.ctl("add_user", flag, hashed, "kate", code=65))

    def test_permissions_in_all_virtual_hosts(self):
        self.ctl("add_user", "eve", "eve")
        self.ctl("add_vhost", "other")
        self.ctl("set_permissions_globally", "eve", "^a", "^b", ".*")
        self.assertEqual({row["vhost"]: row["write"] for row in self.rows("list_user_permissions", "eve")},
                         {"/": "^b", "other": "^b"})

    def test_metadata_of_a_virtual_host(self):
        self.ctl("update_vhost_metadata", "/", "--description", "the first", "--tags", "a,b")
        row = self.rows("list_vhosts", "name", "description", "tags")[0]
        self.assertEqual((row["description"], row["tags"]), ("the first", ["a", "b"]))

    def test_connections_of_one_user_are_closed(self):
        client = self.node.client()
        self.addCleanup(client.close)
        self.assertIn("closing 0", self.ctl("close_all_user_connections", "nobody", "bye"))
        self.assertIn("closing 1", self.ctl("close_all_user_connections", ADMIN[0], "bye"))
        self.assertEqual(client.next(channel=0).name, "connection.close")
