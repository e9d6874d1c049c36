"""Tests of commands that control a node's process, change its settings at run time, or manage
plugins."""

import concurrent.futures
import contextlib
import os
import pathlib
import re
import subprocess
import tempfile
import unittest
import unittest.mock

from tests.harness import amqp10, http_client, programs
from tests.harness.amqp import wire
from tests.harness.waiting import TIMEOUT, await_that
from tests.harness.warren import Node


class ControlTest(unittest.TestCase):
    """Uses a separate node with metrics."""

    @classmethod
    def setUpClass(cls):
        # warrenctl finds nodes by name among all processes of the machine.
        cls.node = cls.enterClassContext(Node(f"controlled-{os.getpid()}", metrics=True))
        cls.ctl, cls.rows = cls.node.ctl, cls.node.rows

    def plugins(self, *words, **choices):
        return self.ctl(*words, program="rabbitmq-plugins", **choices)

    def metrics(self):
        return http_client.request(self.node.metrics_port, "/metrics")

    def client(self):
        client = self.node.client()
        self.addCleanup(client.close)
        return client

    def assert_no_client_connects(self):
        with self.assertRaises(OSError):
            self.node.client()

    def test_a_stopped_app_has_no_clients(self):
        client = self.client()
        self.ctl("stop_app")
        self.assertEqual(client.next(channel=0).name, "connection.close")
        self.assert_no_client_connects()
        self.assertIn("maintenance", self.ctl("check_running", code=69))
        self.assertTrue(self.rows("status")["is_under_maintenance"])
        self.assertTrue(self.rows("cluster_status")["members"][0]["in_maintenance"])
        self.ctl("start_app")
        self.assertFalse(self.rows("status")["is_under_maintenance"])
        self.client()

    def test_suspended_listeners_keep_connected_clients(self):
        client = self.client()
        self.ctl("suspend_listeners")
        self.assertIn("suspended", self.ctl("check_running", code=69))
        self.assert_no_client_connects()
        self.assertEqual(client.ask("queue.declare", {"queue": "q", "exclusive": True}).name,
                         "queue.declare-ok")
        self.ctl("resume_listeners")
        self.client()

    def test_a_node_is_stopped_and_awaited(self):
        with Node() as node:
            self.assertIn("has started", node.ctl("await_startup"))
            node.group.freeze()
            try:
                self.assertIn("is still running", node.ctl("stop", "--idempotent", "-t", "1", code=75))
            finally:
                node.group.thaw()
            self.assertIn("stopped", node.ctl("stop"))
            self.assertEqual(node.group.process.wait(TIMEOUT), 0)
            node.stop()
            self.assertIn("no node is running", node.ctl("ping", code=69))
            node.ctl("stop", code=69)
            self.assertIn(str(node.data), node.ctl("stop", "--idempotent"))
            node.ctl("wait", "no-such-file", "-t", "0.1", code=75)

    def test_stop_waits_for_a_node_that_does_not_listen(self):
        """A node has no socket while it recovers its data, and while it stops."""
        for options, ends_otherwise, code in ((), False, 0), ((), True, 69), (("--idempotent",), True, 0):
            with Node() as node, concurrent.futures.ThreadPoolExecutor() as pool:
                socket = pathlib.Path(node.data, "admin.sock")
                hidden = socket.rename(socket.with_name("hidden"))
                said = pool.submit(node.ctl, "stop", *options, code=code)
                self.assertIn("is still running", node.ctl("stop", *options, "-t", "0.5", code=75))
                if ends_otherwise:
                    node.group.process.terminate()
                else:
                    hidden.rename(socket)
                said.result()
                self.assertEqual(node.group.process.wait(TIMEOUT), 0)
                node.stop()

    def test_a_node_is_seen_before_it_has_opened_its_log(self):
        node = Node("slow")
        self.addCleanup(node.close)
        os.mkfifo(node.folder / "pipe")  # Opening it blocks.
        node.settings["log.file"] = node.folder / "pipe"
        node.launch()
        self.addCleanup(node.kill)
        await_that(lambda: node.attempt("stop", "--idempotent", "-t", "0.1").returncode == 75, "it is still running")

    def test_limits_change_at_once(self):
        self.ctl("set_vm_memory_high_watermark", "0")
        self.assertEqual([row["resource"] for row in self.rows("alarms")], ["memory"])
        self.ctl("set_vm_memory_high_watermark", "absolute", "1TB")
        self.ctl("set_disk_free_limit", "1000PB")
        self.assertEqual([row["resource"] for row in self.rows("alarms")], ["disk"])
        self.ctl("set_disk_free_limit", "mem_relative", "0.000001")
        self.ctl("set_vm_memory_high_watermark", "0.9")
        self.assertEqual(self.rows("alarms"), [])
        self.ctl("set_vm_memory_high_watermark", "much", code=65)
        self.ctl("set_vm_memory_high_watermark", "absolute", "much", code=65)
        self.ctl("set_disk_free_limit", "much", code=65)

    def test_the_log_changes_its_level(self):
        self.ctl("set_log_level", "error")
        self.ctl("add_user", "unheard", "x")
        self.ctl("set_log_level", "info")
        self.ctl("rotate_logs")
        self.ctl("add_user", "heard", "x")
        self.node.await_log("user=heard")
        self.assertNotIn("user=unheard", self.node.log())
        self.ctl("set_log_level", "loud", code=65)

    def test_the_log_names_queues(self):
        client = self.client()
        client.ask("queue.declare", {"queue": "labelled", "durable": True, "arguments": {
            "x-queue-type": wire.Value("S", "quorum")}})
        client.ask("basic.get", {"queue": "labelled"})  # Waits until the queue has a leader.
        await_that(lambda: re.search("group.leads .*queue=labelled vhost=/", self.node.log()), self.node.log)

    def test_a_node_on_this_machine_is_found_by_its_name(self):
        self.assertIn(f"{self.node.name} answers", self.ctl("ping", target=f"rabbit@{self.node.name}"))
        self.assertIn(self.node.data, self.ctl("status", target=self.node.name))
        with unittest.mock.patch.dict(os.environ, WARREN_DATA_DIR=self.node.data):
            self.assertIn(f"{self.node.name} answers", self.ctl("ping", target="rabbit"))
        with tempfile.TemporaryDirectory() as folder:
            os.symlink(self.node.data, os.path.join(folder, "warren"))
            with unittest.mock.patch.dict(os.environ, RABBITMQ_MNESIA_BASE=folder):
                self.assertIn(f"{self.node.name} answers", self.ctl("ping", target="rabbit"))

    def test_status_has_each_figure_on_a_line_of_its_own(self):
        lines = self.ctl("status").splitlines()
        for name in ("Total memory used: ", "Memory high watermark setting: ", "Free disk space: ",
                     "Low free disk space watermark: "):
            self.assertRegex([line for line in lines if line.startswith(name)][0], r"\d+\.\d+ gb")
        self.assertIn("Node data directory: " + self.node.data, lines)
        self.assertRegex(self.ctl("memory_breakdown", "--unit", "kb"), r"(?m)^total: \d+\.\d+ kb \(100")
        self.assertIn("total", [row["name"] for row in self.rows("memory_breakdown")])

    def test_a_report_has_what_other_commands_show(self):
        report = self.ctl("report")
        for part in ("Total memory used", "== list_queues in /", "amq.topic"):
            self.assertIn(part, report)

    def test_feature_flags_are_enabled(self):
        self.assertIn({"name": "quorum_queue", "state": "enabled"}, self.rows("list_feature_flags"))
        self.ctl("enable_feature_flag", "all")
        for flag in ("stream_queue", "message_containers"):
            self.ctl("enable_feature_flag", flag)
        self.ctl("enable_feature_flag", "mqtt_v5", code=65)

    def test_the_cluster_has_a_name(self):
        self.ctl("set_cluster_name", 'the "main" one')
        self.assertEqual(self.rows("cluster_status")["cluster_name"], 'the "main" one')
        self.assertIn(r'rabbitmq_cluster="the \"main\" one"', self.metrics().body.decode())

    def test_messages_are_traced(self):
        client = self.client()
        client.ask("queue.declare", {"queue": "traces", "exclusive": True})
        client.ask("queue.bind", {"queue": "traces", "exchange": "amq.rabbitmq.trace",
                                  "routing-key": "publish.#"})
        self.ctl("trace_on")
        client.ask("basic.consume", {"queue": "traces", "no-ack": True})
        client.publish("amq.topic", "key", b"traced")
        self.assertEqual(client.next().body, b"traced")
        other = self.enterContext(contextlib.closing(amqp10.Client(self.node)))
        sections = {amqp10.PROPERTIES: [None, None, None, "key"], amqp10.VALUE: "text"}
        other.send("/exchanges/amq.topic/key", b"".join(amqp10.encode(amqp10.Described(*each)) for each in sections.items()))
        trace = client.next()
        self.assertEqual(trace.body, b"text")
        self.assertIn("subject", str(trace.properties["headers"]["sections"]))
        self.ctl("trace_off")
        self.assertEqual(self.rows("list_vhosts", "tracing"), [{"tracing": False}])

    def test_listeners_are_checked(self):
        self.ctl("check_port_listener", str(self.node.port))
        self.assertIn("the node has none", self.ctl("check_port_listener", "1", code=69))
        self.ctl("check_protocol_listener", "amqp091")
        self.assertIn("the node has none", self.ctl("check_protocol_listener", "mqtt", code=69))
        self.ctl("check_virtual_hosts")

    def test_a_disabled_plugin_is_off_until_it_is_enabled(self):
        self.assertIn("[E*] rabbitmq_prometheus", self.plugins("list"))
        self.assertIn("rabbitmq_shovel\n", self.plugins("list", "-e", "-m"))
        explicit, enabled = (set(self.plugins("list", flag, "-m").split()) for flag in ("-E", "-e"))
        self.assertEqual(explicit, {name for name in enabled if not name.startswith("rabbitmq_auth_backend_")})
        self.plugins("disable", "rabbitmq_prometheus")
        self.assertEqual(self.metrics().status, 404)
        self.plugins("is_enabled", "rabbitmq_prometheus", code=69)
        self.node.stop()
        self.assertNotIn("rabbitmq_prometheus", self.plugins("list", "-e", "-m"))
        self.node.start()
        self.assertEqual(self.metrics().status, 404)
        self.plugins("enable", "rabbitmq_prometheus")
        self.assertEqual(self.metrics().status, 200)
        self.plugins("is_enabled", "rabbitmq_prometheus")
        built_in = "rabbitmq_web_dispatch"
        self.assertIn("still works", self.node.attempt("disable", built_in, program="rabbitmq-plugins").stderr)
        self.assertIn(f"[e*] {built_in}\n", self.plugins("list"))
        self.assertNotIn(f"{built_in}\n", self.plugins("list", "-E", "-m"))

    def test_events_are_published_while_their_plugin_is_enabled(self):
        client = self.client()
        client.ask("queue.declare", {"queue": "events", "exclusive": True})
        client.ask("queue.bind", {"queue": "events", "exchange": "amq.rabbitmq.event",
                                  "routing-key": "user.created"})
        client.ask("basic.consume", {"queue": "events", "no-ack": True})
        self.plugins("disable", "rabbitmq_event_exchange")
        self.ctl("add_user", "untold", "x")
        self.plugins("enable", "rabbitmq_event_exchange")
        self.ctl("add_user", "told", "x")
        self.assertIn("told", str(client.next().properties["headers"]))

    def test_plugins_are_enabled_before_a_node_runs(self):
        with tempfile.TemporaryDirectory() as nobody:
            self.plugins("enable", "rabbitmq_prometheus", target=nobody)
            self.assertEqual(list(pathlib.Path(nobody).iterdir()), [])
            self.assertIn("rabbitmq_coffee", self.plugins("enable", "rabbitmq_coffee", target=nobody, code=65))
            self.plugins("disable", "rabbitmq_prometheus", target=nobody)
            self.plugins("is_enabled", "rabbitmq_prometheus", target=nobody, code=69)
            self.plugins("enable", "rabbitmq_prometheus", "--online", target=nobody, code=69)


@unittest.skipUnless(os.geteuid() == 0, "it needs root")
class StartedByRootTest(unittest.TestCase):
    """Uses nodes that continue as the user nobody."""

    ISOLATED = ["unshare", "--pid", "--net", "--fork", "--kill-child", "--mount-proc"]

    def test_a_configuration_file_cannot_take_a_folder_from_root(self):
        """The node's user may be able to edit that file."""
        node = Node(settings={"warren.user": "nobody"})
        self.addCleanup(node.close)
        folder = pathlib.Path(node.data)
        folder.mkdir(exist_ok=True)
        node.launch()
        self.addCleanup(node.kill)
        await_that(lambda: node.group.process.poll() is not None or folder.stat().st_uid != 0, "it has ended")
        self.assertEqual(folder.stat().st_uid, 0)

    def errors_of_start(self, script, arguments="--set warren.user=nobody --config warren.conf"):
        """Runs the script in an empty /var/lib of its own, and then a node. If that reads all files, its port is an error."""
        self.require_namespaces()
        script = f"""mount -t tmpfs -o mode=755 none /var/lib && cd /var/lib && umask 022 && {script} || exit
            "$0" --set listeners.tcp.last=invalid {arguments}; exit"""  # With exec, the node would outlive a timeout.
        return subprocess.run([*self.ISOLATED, "sh", "-c", script, programs.path("warrend")],
                              text=True, capture_output=True, timeout=TIMEOUT, check=False).stderr

    def require_namespaces(self):
        if subprocess.run([*self.ISOLATED, "true"], capture_output=True, check=False).returncode != 0:
            self.skipTest("it needs namespaces")

    def test_a_link_does_not_reveal_a_file_of_root(self):
        """Root has to read this configuration, because it names the user."""
        errors = self.errors_of_start("echo a-secret >private && chmod 600 private && ln -s private link && "
                                      r"printf 'warren.user = nobody\nheartbeat = $(</var/lib/link)' >warren.conf",
                                      "--config warren.conf")
        self.assertNotIn("a-secret", errors)
        self.assertIn("Permission denied", errors)

    def test_folders_that_only_root_can_read_are_not_skipped(self):
        private = "mkdir -m 700 more && touch warren.conf more/a.conf && export RABBITMQ_CONFIG_FILE=warren.conf"
        for script in ("mv more conf.d", "echo 'include more/*.conf' >warren.conf", "export RABBITMQ_CONFIG_FILES=more",
                       "export RABBITMQ_CONFIG_FILES=more/a.conf", "RABBITMQ_CONFIG_FILE=more/a.conf"):
            with self.subTest(script):
                self.assertRegex(self.errors_of_start(f"{private} && {script}", "--set warren.user=nobody"),
                                 "error: .* cannot be read: Permission denied")

    def test_root_opens_no_file_if_it_knows_the_user(self):
        """A link could also lead to a device. Opening this FIFO would block."""
        self.assertIn("cannot be read: Permission denied", self.errors_of_start("mkfifo -m 600 warren.conf"))

    def test_a_node_does_not_leave_its_data_if_it_cannot_read_them(self):
        errors = self.errors_of_start("mkdir -m 700 warren && touch warren/identity && install -d -o nobody rabbitmq",
                                      "--set warren.user=nobody --config /dev/null --set listeners.tcp.last=5673")
        self.assertRegex(errors, "/var/lib/warren.* is not writable for user")

    def test_a_passphrase_can_come_from_a_pipe(self):
        """A pipe can be read only once, so the search for warren.user must not read it."""
        value = re.search(r'encrypted:[^\s"]+', subprocess.check_output(
            [programs.path("warrenctl"), "encrypt_conf_value", "word", "phrase"], text=True))[0]
        errors = self.errors_of_start("mkfifo pipe && (echo phrase >pipe &)", "--config /dev/null "
                                      f"--set config_entry_decoder.passphrase_file=pipe --set 'default_pass={value}'")
        self.assertRegex(errors, r"\A[^\n]*listeners.tcp.last[^\n]*\n\Z")

    def test_a_cookie_and_plugins_that_only_root_can_read_are_reported(self):
        errors = self.errors_of_start("mkdir rabbitmq && touch a.conf && export RABBITMQ_CONFIG_FILE=a.conf && umask 077 && "
                                      "echo oreo >rabbitmq/.erlang.cookie && echo '[].' >enabled_plugins",
                                      "--set warren.user=nobody")
        self.assertRegex(errors, "warning: .*the cluster's secret cannot be read")
        self.assertRegex(errors, "warning: .*enabled_plugins.*cannot be read")

    def test_a_node_that_root_cannot_inspect_is_not_overlooked(self):
        """Root lacks that capability in Docker. Namespaces hide all other nodes from the command."""
        data = self.enterContext(tempfile.TemporaryDirectory(dir="/tmp"))
        script = """mount -t tmpfs none /var/lib && ip link set lo up || exit
            "$0" --config /dev/null --set warren.user=nobody --set "data_dir=$2" --set warren.storage.reserve=0 >&2 &
            "$1" -n "$2" await_startup && setpriv --bounding-set=-sys_ptrace "$1" stop --idempotent"""
        self.require_namespaces()
        ended = subprocess.run([*self.ISOLATED, "sh", "-c", script, programs.path("warrend"), programs.path("warrenctl"), data],
                               text=True, capture_output=True, timeout=5 * TIMEOUT, check=False)
        self.assertIn("another user's node", ended.stderr)
        self.assertEqual(ended.returncode, 64)
