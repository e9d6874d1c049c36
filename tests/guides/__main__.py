"""Runs the examples of the guides against real nodes. Needs a Python with pika."""

import contextlib
import os
import re
import subprocess
import sys
import tempfile
import unittest

from tests.guides import disaster_recovery, metrics
from tests.guides.reader import Block, Reader, blocks_of
from tests.harness import http_client, programs, runner
from tests.harness.ports import free_port
from tests.harness.waiting import TIMEOUT, await_that
from tests.harness.warren import Cluster, Node
from tests.warrenctl.queues import messages, publish

_ONE_BY_ONE = """
declare("many")
for number in range(25):
    publish("many", str(number))
for number in range(25):
    for tag, headers, body in consume("many", 1):
        channel.basic_ack(tag)
print(body)
"""


class GuideTest(unittest.TestCase):
    def setUp(self):
        self.enterContext(contextlib.chdir(self.enterContext(tempfile.TemporaryDirectory())))

    def reader_after_dev_up(self):
        """Starts three nodes that stand for those of ./dev up."""
        a, b, c = self.enterContext(Cluster("abc", metrics=True)).values()
        return Reader({r"admin:\.\.\.": ":".join(a.login), r"\b5672\b": a.port, r"\b5673\b": b.port, r"\b5674\b": c.port,
                       r"\b15692\b": a.metrics_port, "build/up/node-1/data": a.data}, a)

    def test_production(self):
        blocks = blocks_of("docs/production.md")
        # Like the package's warren.conf, the nodes' own files have a listener without TLS, and no user.
        nodes = [Node(f"warren-{number}", {"load_definitions": None, "warren.management.enabled": None}, metrics=True)
                 for number in (1, 2, 3)]
        for node in nodes:
            self.addCleanup(node.close)
            (node.folder / "warren.conf").write_text(f"node_name = {node.name}\nlisteners.tcp.default = 5672\n")
        readers = _readers_on_hosts(nodes)

        def follow(heading, some_readers):
            for reader in some_readers:
                reader.follow([block for block in blocks if block.heading.startswith(heading)])

        follow("1.", readers[:1])
        for heading in ("2.", "Running in production", "3."):
            follow(heading, readers)
        for node in nodes:  # Step 4.
            node.launch()
        for node in nodes:
            node.await_ready()
            self.assertCountEqual([row["protocol"] for row in node.rows("listeners")],
                                  ["amqp/ssl", "https", "clustering", "http/prometheus"])
        follow("5.", readers[2:])
        follow("6.", readers[:1])
        for node in nodes:  # The replicas of the new queue catch up.
            await_that(lambda: node.attempt("check_if_node_is_quorum_critical").returncode == 0, "it is not needed")
        follow("A shared cluster", readers[:1])
        follow("Checklist", readers)
        left = [block for block in blocks if not block.has_run]
        self.assertEqual([block.not_run for block in left], ["it needs systemd"])
        print(f"1 block is not run: {left[0].where}, because {left[0].not_run}")

    def test_warren_perf(self):
        self.reader_after_dev_up().follow(blocks_of("docs/warren-perf.md"))

    def test_warren_perf_keeps_a_queue_that_it_cannot_declare(self):
        node = self.enterContext(Node())
        publish(node, "orders", b"one")
        ended = subprocess.run([programs.path("warren-perf"), "-h", node.uri, "-u", "orders", "--pmessages", "1"],
                               capture_output=True, text=True, timeout=TIMEOUT, check=False)
        self.assertIn("inequivalent arg 'durable'", ended.stdout + ended.stderr)
        self.assertEqual(messages(node), {"orders": 1})

    def test_applications(self):
        reader = self.reader_after_dev_up()
        reader.follow(blocks_of("docs/applications.md"))
        # Each call of the guide's consume() returns the messages that it has prefetched.
        reader.follow([Block("", "", "python", _ONE_BY_ONE, "24\n")])

    def test_amqp_1_0(self):
        self.reader_after_dev_up().follow(blocks_of("docs/amqp-1.0.md"))

    def test_first_example_of_streams(self):
        self.reader_after_dev_up().follow(blocks_of("docs/streams.md")[:1])

    def test_first_message_of_the_readme(self):
        (block,) = (block for block in blocks_of("README.md") if block.language == "python")
        block.output = block.output or "b'it works'\n"
        self.reader_after_dev_up().follow([block])

    def test_differences_from_rabbitmq(self):
        Reader({}).follow(blocks_of("docs/differences-from-rabbitmq.md"))

    def test_example_of_metrics(self):
        self.reader_after_dev_up().follow(blocks_of("docs/metrics.md"))

    def test_list_of_metrics_is_current(self):
        self.maxDiff = None
        self.assertEqual(metrics.PAGE.read_text(), metrics.current_page(), "run python3 -m tests.guides.metrics")

    def test_troubleshooting_explains_each_finding_and_alert(self):
        page = (programs.ROOT / "docs" / "troubleshooting.md").read_text()
        node = self.enterContext(Node(metrics=True))
        kinds = await_that(lambda: set(re.findall(r'^rabbitmq_warren_findings\{kind="(\w+)"', http_client.request(
            node.metrics_port, "/metrics").body.decode(), re.MULTILINE)), "the node reports findings")
        sections = {heading.lower().replace(" ", "_") for heading in re.findall(r"^### (.*)", page, re.MULTILINE)}
        self.assertEqual(sections - {"other_alerts"}, kinds)
        rules = (programs.ROOT / "deploy" / "helm" / "warren" / "alerts.yaml").read_text()
        self.assertEqual(set(re.findall(r"`(Warren\w+)`", page)), set(re.findall(r"alert: (\w+)", rules)))

    def test_commands_of_troubleshooting_are_valid(self):
        page = (programs.ROOT / "docs" / "troubleshooting.md").read_text()
        node = self.enterContext(Node())
        for command in sorted(set(re.findall(r"`warrenctl ([^`]+)`", page))):
            with self.subTest(command):
                words = command.split()
                needs_pair = words[0] == "standby" and words[1] != "status"  # A wrong command line has the code 65.
                node.ctl(*(["help", *words] if len(words) == 1 else [*words, "--dry-run"]), code=69 if needs_pair else 0)

    def test_a_wrong_example_fails(self):
        for wrong in (Block("", "", "python", "print(1)\n", "2\n"), Block("", "", "sh", "false | cat\ntrue\n"),
                      Block("", "", "sh", "echo 3 lost\n", "0 lost\n", figures_vary=True), Block("", "", "", "true\n")):
            with self.subTest(wrong), self.assertRaises(AssertionError):
                Reader({}).follow([wrong])


def _readers_on_hosts(nodes):
    """Returns a reader for each host of production.md. All hosts are this machine, with ports and folders of their own."""
    peers = {node.name: free_port() for node in nodes}
    password = "a-password"
    return [Reader({
        r"(?<=address = )warren-1\.example\.com:25672": f"localhost:{peers[node.name]}",
        **{rf"{name}\.example\.com:25672": f"localhost:{port}" for name, port in peers.items()},
        r"(?:warren-1|\$node)\.example\.com": "localhost", r"warren-1(?=\.pem|\.key)": node.name, "rack-1": node.name,
        r"\b25672\b": peers[node.name], r"\b5671\b": free_port(), r"\b15671\b": free_port(), r"\b15692\b": node.metrics_port,
        "/etc/warren": node.folder, "-g warren": f"-g {os.getgid()}", r"\b2GB\b": "1MB", r"app:\.\.\.": f"app:{password}",
    }, node, typed=f"{password}\n") for node in nodes]


if __name__ == "__main__":
    runner.main(disaster_recovery, sys.modules[__name__])
