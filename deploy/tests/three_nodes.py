"""Tests deploy/compose: three nodes behind HAProxy serve clients while one of them fails, and Prometheus collects their
metrics. Uses Debian's HAProxy and Prometheus, and leaves out Grafana."""

import json
import re
import shlex
import shutil
import tempfile
import urllib.parse

import yaml

from chaos.hosts import network
from chaos.hosts.witness import Witness
from deploy.tests import documents
from deploy.tests.compose import Project
from deploy.tests.machine import run
from deploy.tests.manifests import DEPLOY
from tests.harness.amqp.player import Server
from tests.harness.waiting import await_that

_NODES = ("warren-1", "warren-2", "warren-3")


class _Entrance:
    """The address of the load balancer. Witness expects a node with this property."""

    def __init__(self, address, password):
        self.server = Server((address, 5672), "admin", password, seconds=5)


def _expressions():
    """Returns what the alerts and the dashboard ask Prometheus."""
    alerts = yaml.safe_load((DEPLOY / "helm" / "warren" / "alerts.yaml").read_text())
    board = json.loads((DEPLOY / "compose" / "grafana" / "dashboards" / "warren.json").read_text())
    return [rule["expr"] for group in alerts["groups"] for rule in group["rules"]] + [
        target["expr"] for panel in board["panels"] for target in panel.get("targets", [])]


def _check_metrics(page, expressions):
    """A node has each metric that an alert or the dashboard uses."""
    used = set(re.findall(r"\brabbitmq_\w+", " ".join(expressions))) - {"rabbitmq_cluster"}  # A label.
    missing = sorted(name for name in used if f"# TYPE {name} " not in page)
    assert used and not missing, f"no node has the metrics {missing}"


def _check_prometheus(prometheus, expressions):
    """It reads all nodes, and understands the alerts and the dashboard."""
    def ask(path):
        return json.loads(prometheus.read_page(9090, f"/api/v1/{path}"))["data"]

    await_that(lambda: [each["health"] for each in ask("targets")["activeTargets"]] == ["up"] * len(_NODES),
               "Prometheus reads all nodes", 40)
    for expression in expressions:
        ask(f"query?query={urllib.parse.quote(expression)}")


def _play(project, password, image, debian):
    nodes = [project.services[name] for name in _NODES]
    assert list(nodes[0].description["environment"].values()).count(password) == 1, "the password has another use"
    assert (DEPLOY / "compose" / "compose.yaml").read_text().count("${WARREN_PASSWORD") == 1, "Grafana needs its own"
    proxy, prometheus = project.services["haproxy"], project.services["prometheus"]
    for node in nodes:
        node.start(image)
    for node in nodes:
        node.await_healthy()
    prometheus.start(debian, ["prometheus", "--config.file=/etc/prometheus/prometheus.yml",
                              "--storage.tsdb.path=/prometheus"])
    prometheus.execute("promtool", "check", "config", "/etc/prometheus/prometheus.yml")  # And the alerts.
    # These hosts have no name server. Without its answers, HAProxy would take all nodes out of service.
    without_server = "sed 's/ resolvers containers / /' /usr/local/etc/haproxy/haproxy.cfg >/tmp/haproxy.cfg"
    proxy.start(debian, ["sh", "-c", f"{without_server} && exec haproxy -f /tmp/haproxy.cfg"])
    proxy.execute("haproxy", "-c", "-f", "/usr/local/etc/haproxy/haproxy.cfg")
    witness = Witness([_Entrance(proxy.address, password)], "kept")
    witness.start()
    await_that(lambda: witness.count() > 0, "a message is confirmed", 30)
    assert "<html" in proxy.read_page(15672, "/")
    expressions = _expressions()
    _check_metrics(nodes[0].read_page(15692, "/metrics"), expressions)
    _check_prometheus(prometheus, expressions)
    nodes[0].kill()
    before = witness.count()
    await_that(lambda: witness.count() > before + 50, "messages are confirmed without the first node", 30)
    assert not witness.judge(), "messages are lost"


def play(image, debian):
    """`debian` is an image with HAProxy."""
    _, create_secrets, _ = documents.commands("install.md", "Three nodes with one command")
    folder, hosts = tempfile.mkdtemp(prefix="warren-compose-"), network.Network(len(_NODES) + 2)
    try:
        lines = run("bash", "-c", f"cd {shlex.quote(folder)} && {create_secrets} && cat .env").split()
        secrets = dict(line.split("=") for line in lines)
        with Project(DEPLOY / "compose" / "compose.yaml", hosts, folder, secrets,
                     [*_NODES, "haproxy", "prometheus"]) as project:
            try:
                _play(project, secrets["WARREN_PASSWORD"], image, debian)
            except AssertionError as failure:
                logs = "".join(f"\n--- {each.name}\n{each.log()}" for each in project.services.values())
                raise AssertionError(f"{failure}{logs}") from None
    finally:
        hosts.close()
        shutil.rmtree(folder, ignore_errors=True)
