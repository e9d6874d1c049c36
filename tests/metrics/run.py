#!/usr/bin/env python3
"""Tests that dashboards and alert rules find their metrics. Prometheus scrapes a cluster of three nodes.

usage: run.py --server WARREND [--prometheus PROGRAM] [TEST...]
"""

import argparse
import os
import pathlib
import shutil
import sys
import time
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "amqp_scenarios"))
import dashboards
import prometheus
import server as servers
import wire
from client import Client

SKIPPED = 77
ALERTS = pathlib.Path(__file__).resolve().parents[2] / "deploy" / "helm" / "warren" / "alerts.yaml"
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

_prometheus = None
_traffic = None


class Traffic:
    """A client that publishes, consumes and polls."""

    def __init__(self, server):
        self._client = Client(server)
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

    def close(self):
        self._client.close()


class MetricsTest(unittest.TestCase):
    def await_all(self, wanted, seconds=60):
        """Waits until each check in {name: check} has returned something, while clients are active."""
        deadline = time.monotonic() + seconds
        while wanted:
            _traffic.flow()
            wanted = {name: check for name, check in wanted.items() if not check()}
            if wanted and time.monotonic() > deadline:
                self.fail(f"{len(wanted)} without data after {seconds} s:\n" + "\n".join(map(str, wanted)))
            time.sleep(0.1)  # A pause between two checks; Prometheus cannot notify us.

    def await_values(self, expressions):
        self.await_all({name: lambda each=each: _prometheus.values(each) for name, each in expressions.items()})

    def test_every_panel_has_data(self):
        loaded = dashboards.load()
        if not loaded:
            self.skipTest(f"{dashboards.FOLDER} is not here")
        # The first choice of a variable depends on the targets that Prometheus has read: three nodes in two jobs.
        self.await_values({"all targets": "count(rabbitmq_identity_info) == 6"})
        for name, dashboard in loaded.items():
            with self.subTest(dashboard=name):
                self.await_all({"the variables": lambda of=dashboard: dashboards.variables(of, _prometheus)})
                chosen = dashboards.variables(dashboard, _prometheus)
                found = {(title, text): text for title, text in dashboards.expressions(dashboard, chosen)}
                self.assertGreater(len(found), 5)
                self.await_values(found)

    def test_the_operators_rules_find_their_metrics(self):
        self.await_values({each: each for each in OPERATOR_RULES})

    def test_our_alert_rules_are_evaluated(self):
        self.await_all({"the first evaluation": lambda: all(
            rule["health"] != "unknown" for rule in _prometheus.rules() or [{"health": "unknown"}])})
        for rule in _prometheus.rules():
            self.assertEqual((rule["health"], rule.get("lastError")), ("ok", None), rule["name"])


def main():
    global _prometheus, _traffic
    parser = argparse.ArgumentParser(description="Dashboards and alert rules with a real Prometheus.")
    parser.add_argument("--server", required=True, help="warrend")
    parser.add_argument("--prometheus", default=shutil.which("prometheus"), help="the program")
    parser.add_argument("tests", nargs="*", help="MetricsTest.test_..; all of them")
    arguments = parser.parse_args()
    if arguments.prometheus is None:
        print("skipped: Prometheus is not installed (Debian's package prometheus)")
        return SKIPPED
    ports = {name: servers.free_port() for name in "abc"}
    # Without a common name, each node reports its own one, and a dashboard shows one node only.
    settings = {name: {"cluster_name": "metrics", "warren.http.enabled": "true", "prometheus.tcp.ip": "127.0.0.1",
                       "prometheus.tcp.port": port} for name, port in ports.items()}
    jobs = {"warren": ("/metrics", ports.values()),
            "detailed": ("/metrics/detailed?family=queue_coarse_metrics&family=queue_consumer_count",
                         ports.values())}
    loader = unittest.TestLoader()
    suite = (loader.loadTestsFromNames(arguments.tests, sys.modules[__name__]) if arguments.tests
             else loader.loadTestsFromTestCase(MetricsTest))
    with servers.started_cluster(os.path.abspath(arguments.server), list("abc"), settings) as nodes, \
            prometheus.running(arguments.prometheus, jobs, [str(ALERTS)]) as _prometheus:
        _traffic = Traffic(nodes["a"][0])
        try:
            result = unittest.TextTestRunner(verbosity=2).run(suite)
        finally:
            _traffic.close()
    return 0 if result.wasSuccessful() else 1


if __name__ == "__main__":
    sys.exit(main())
