"""Tests that dashboards and alert rules find their metrics. Prometheus scrapes a cluster of three nodes."""

import shutil
import subprocess
import unittest

from tests.harness import runner
from tests.harness.amqp import wire
from tests.harness.programs import ROOT
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster
from tests.metrics import dashboards, prometheus

ALERTS = ROOT / "deploy" / "helm" / "warren" / "alerts.yaml"
NODE = "on(instance) group_left(rabbitmq_cluster, rabbitmq_node) rabbitmq_identity_info{job='warren'}"

# The metrics of the alert rules of RabbitMQ's cluster operator, joined with the node's names as they do.
OPERATOR_RULES = [
    *(f"max_over_time(rabbitmq_{metric}{{job='warren'}}[4s]) * {NODE}" for metric in (
        "alarms_memory_used_watermark", "alarms_free_disk_space_watermark", "alarms_file_descriptor_limit",
        "process_open_fds", "process_max_fds", "process_open_tcp_sockets", "process_max_tcp_sockets", "connections",
        "disk_space_available_bytes", "disk_space_available_limit_bytes", "build_info")),
    *(f"increase(rabbitmq_{metric}{{job='warren'}}[4s]) * {NODE}" for metric in (
        "connections_opened_total", "connections_closed_total", "channel_messages_unroutable_dropped_total",
        "channel_messages_unroutable_returned_total")),
    f"count(erlang_vm_dist_node_state{{job='warren'}} * {NODE} == 3) == 3 * 2",
    *(f"rabbitmq_detailed_queue_{metric}{{vhost='/'}} * on(instance) group_left(rabbitmq_cluster) "
      "max by (instance, rabbitmq_cluster) (rabbitmq_identity_info)" for metric in ("consumers", "messages")),
]


class Traffic:
    """A client that publishes, consumes and polls."""

    def __init__(self, node):
        self._client = node.client()
        self._client.ask("queue.declare", {"queue": "q", "durable": True,
                                           "arguments": {"x-queue-type": wire.Value("S", "quorum")}})
        self._client.ask("confirm.select", {})

    def flow(self):
        for size in (10, 5000):
            self._client.publish("", "q", b"x" * size)
            self._client.next()
        self._client.publish("", "nowhere", b"x")
        self._client.next()
        self._client.ask("basic.get", {"queue": "q", "no-ack": True})


@unittest.skipUnless(shutil.which("prometheus"), "Prometheus is not installed (Debian's package prometheus)")
class MetricsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        # Without a common name, each node reports its own one, and a dashboard shows one node only.
        nodes = cls.enterClassContext(Cluster("abc", {"cluster_name": "metrics"}, metrics=True, streams=True))
        ports = [node.metrics_port for node in nodes.values()]
        jobs = {"warren": ("/metrics", ports),
                "detailed": ("/metrics/detailed?family=queue_coarse_metrics&family=queue_consumer_count", ports)}
        cls.prometheus = cls.enterClassContext(prometheus.running(jobs, [str(ALERTS)]))
        cls.node = nodes["a"]
        cls.traffic = Traffic(cls.node)

    def await_all(self, wanted):
        """Waits until each check in {name: check} has returned something, while clients are active."""
        def have_data():
            self.traffic.flow()
            for name in [name for name, check in wanted.items() if check()]:
                del wanted[name]
            return not wanted
        await_that(have_data, lambda: "data for\n" + "\n".join(map(str, wanted)), every=0.1)

    def await_values(self, expressions):
        self.await_all({name: lambda each=each: self.prometheus.values(each) for name, each in expressions.items()})

    def test_every_panel_has_data(self):
        loaded = dashboards.load()
        if not loaded:
            self.skipTest(f"{dashboards.FOLDER} is not here")
        # The first choice of a variable depends on the targets that Prometheus has read: three nodes in two jobs.
        self.await_values({"all targets": "count(rabbitmq_identity_info) == 6"})
        for name, dashboard in loaded.items():
            with self.subTest(dashboard=name):
                self.await_all({"the variables": lambda of=dashboard: dashboards.variables(of, self.prometheus)})
                chosen = dashboards.variables(dashboard, self.prometheus)
                found = {(title, text): text for title, text in dashboards.expressions(dashboard, chosen)}
                self.assertGreater(len(found), 5)
                self.await_values(found)

    def test_the_operators_rules_find_their_metrics(self):
        self.await_values({each: each for each in OPERATOR_RULES})

    def test_our_alert_rules_are_evaluated(self):
        self.await_all({"the first evaluation": lambda: all(
            rule["health"] != "unknown" for rule in self.prometheus.rules() or [{"health": "unknown"}])})
        for rule in self.prometheus.rules():
            self.assertEqual((rule["health"], rule.get("lastError")), ("ok", None), rule["name"])

    def test_a_finding_of_the_nodes_reaches_its_alert(self):
        def kinds():
            return [alert["labels"]["kind"] for rule in self.prometheus.rules() for alert in rule["alerts"]
                    if rule["name"] == "WarrenCriticalFinding"]

        self.node.ctl("set_vm_memory_high_watermark", "absolute", "1MB")
        self.addCleanup(self.node.ctl, "set_vm_memory_high_watermark", "0.6")
        await_that(lambda: "blocked_publishers" in kinds(), "the alert is pending")


@unittest.skipUnless(shutil.which("promtool"), "promtool is not installed (Debian's package prometheus)")
class AlertsTest(unittest.TestCase):
    def test_alerts_fire_for_the_series_in_alerts_test_yaml(self):
        ended = subprocess.run(["promtool", "test", "rules", ROOT / "tests" / "metrics" / "alerts_test.yaml"],
                               capture_output=True, text=True, check=False)
        self.assertEqual(ended.returncode, 0, ended.stdout + ended.stderr)


if __name__ == "__main__":
    runner.main()
