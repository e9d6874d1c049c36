"""Health checks, alarms and the states of nodes, in a healthy cluster and after faults."""

import unittest

from tests.harness.amqp.wire import Value
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster, Node
from tests.interfaces.answers import await_agreement, differences, get, listed, samples, total, unequal

LEADERS = "check_for_quorum_queues_without_an_elected_leader"
# The path after /api/health/checks/ -> the same check in warrenctl.
CHECKS = {
    "alarms": "check_alarms",
    "local-alarms": "check_local_alarms",
    "port-listener/{port}": "check_port_listener {port}",
    "port-listener/1": "check_port_listener 1",
    "protocol-listener/amqp": "check_protocol_listener amqp",
    "certificate-expiration/1/months": "check_certificate_expiration --within 1 --unit months",
    "virtual-hosts": "check_virtual_hosts",
    "node-is-quorum-critical": "check_if_node_is_quorum_critical",
    "node-is-mirror-sync-critical": "check_if_node_is_mirror_sync_critical",
    "quorum-queues-without-elected-leaders/all-vhosts": f"{LEADERS} --across-all-vhosts",
    "quorum-queues-without-elected-leaders/all-vhosts/pattern/alone": f"{LEADERS} --across-all-vhosts alone",
    "quorum-queues-without-elected-leaders/vhost/%2F": LEADERS,
    "quorum-queues-without-elected-leaders/vhost/%2F/pattern/three": f"{LEADERS} three",
    "metadata-store/initialized": "check_if_metadata_store_is_initialized",
    "metadata-store/initialized/with-data": "check_if_metadata_store_is_initialized_with_data",
    "reached-target-cluster-size": "has_reached_target_cluster_size",
    "threads": "check_threads",
}
ALWAYS_FAIL = {"port-listener/1"}


def passes(node, path, command):
    """Returns whether the check passes over HTTP, and whether it passes in warrenctl."""
    status = node.request("GET", f"/health/checks/{path}").status
    ended = node.attempt(*command.split())
    if status not in (200, 503) or ended.returncode == 64:
        raise AssertionError(f"{path} is not understood: {status}, {ended.stderr}")
    return status == 200, ended.returncode == 0


class HealthTest(unittest.TestCase):
    def setUp(self):
        self.nodes = self.enterContext(Cluster("abc", {"cluster_formation.target_cluster_size_hint": 3},
                                               management=True, metrics=True))
        self.declare("three", 3)
        self.nodes.await_votes()

    def declare(self, queue, replicas):
        self.nodes["c"].client().ask("queue.declare", {"queue": queue, "durable": True, "arguments": {
            "x-queue-type": Value("S", "quorum"), "x-quorum-initial-group-size": Value("I", replicas)}})

    def expect(self, node, failing=(), alarms=(), stopped="", drained=""):
        """`alarms` are pairs of a node's name and a resource."""
        def checks():
            return [text for path, command in CHECKS.items() for text in unequal(
                path, path not in {*failing, *ALWAYS_FAIL},
                *passes(node, path.format(port=node.port), command.format(port=node.port)))]

        def states():
            wanted = [{"name": each.member, "running": name not in stopped} |
                      ({} if name in stopped else {"being_drained": name in drained,
                                                   "mem_alarm": (name, "memory") in alarms,
                                                   "disk_free_alarm": (name, "disk") in alarms})
                      for name, each in self.nodes.items()]
            members = [{"name": row["node"], "running": row["running"], "being_drained": row["in_maintenance"]}
                       for row in node.rows("cluster_status")["members"]]
            metrics = samples([node], "/metrics")
            return (differences(wanted, get(node, "/nodes"), ("name",), ("running", "mem_alarm", "being_drained")) +
                    differences(wanted, members, ("name",)) +
                    unequal("alarms", sorted((f"warren@{name}", resource) for name, resource in alarms),
                            sorted((row["node"], row["resource"]) for row in node.rows("cluster_status")["alarms"])) +
                    unequal("memory", (node.name, "memory") in alarms, total(metrics, "alarms_memory_used_watermark")) +
                    unequal("disk", (node.name, "disk") in alarms, total(metrics, "alarms_free_disk_space_watermark")))

        await_agreement(checks, f"the checks of {node.name} (expected, HTTP, warrenctl)")
        await_agreement(states, f"the nodes, as {node.name} sees them")
        await_agreement(lambda: differences(listed(node, "list_queues"), get(node, "/queues"), ("name",), ("state",)),
                        f"the queues, as {node.name} sees them")

    def test_a_healthy_cluster(self):
        for node in self.nodes.values():
            self.expect(node)

    def test_alarms(self):
        self.nodes["b"].ctl("set_vm_memory_high_watermark", "absolute", "1")
        self.nodes["c"].ctl("set_disk_free_limit", "1000000GB")
        alarms = {("b", "memory"), ("c", "disk")}
        self.expect(self.nodes["a"], {"alarms"}, alarms)
        for name in "bc":
            self.expect(self.nodes[name], {"alarms", "local-alarms"}, alarms)

    def test_a_stopped_node(self):
        self.declare("alone", 1)
        self.assertEqual(get(self.nodes["c"], "/queues/%2F/alone")["members"], ["warren@c"])
        self.nodes["c"].kill()
        leaders = {path for path in CHECKS if "leaders" in path and "three" not in path}
        for name in "ab":
            self.expect(self.nodes[name], {"node-is-quorum-critical", "reached-target-cluster-size", *leaders},
                        stopped="c")

    def test_a_node_in_maintenance(self):
        self.nodes["c"].ctl("drain")
        self.expect(self.nodes["a"], {"node-is-quorum-critical"}, drained="c")
        await_agreement(lambda: [text for path, command in CHECKS.items() for text in unequal(path, *passes(
            self.nodes["c"], path.format(port=self.nodes["c"].port), command.format(port=self.nodes["c"].port)))],
                        "the checks of c (HTTP, warrenctl)")


class AlivenessTest(unittest.TestCase):
    def test_a_node_without_a_majority_fails(self):
        a, b, c = self.enterContext(Cluster("abc", management=True)).values()
        self.assertEqual(a.api("GET", "/aliveness-test/%2F")[0], 200)
        b.kill()
        c.kill()
        await_that(lambda: a.api("GET", "/health/checks/is-in-service")[0] == 503, "a has noticed")
        self.assertEqual(a.api("GET", "/aliveness-test/%2F")[0], 503)


class ProtocolNamesTest(unittest.TestCase):
    def test_both_accept_the_same_names(self):
        node = self.enterContext(Node(management=True, metrics=True))
        present = ("amqp", "AMQP", "amqp091", "amqp0-9-1", "amqp10", "amqp1.0", "http", "management", "ui", "prometheus")
        absent = ("amqps", "mqtt", "stomp", "https", "coffee")
        self.assertEqual([text for name in present + absent for text in unequal(name, name in present, *passes(
            node, f"protocol-listener/{name}", f"check_protocol_listener {name}"))], [])
