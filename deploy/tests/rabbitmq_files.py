"""Tests that files written for RabbitMQ's image also work with Warren's image."""

import pathlib
import shutil
import tempfile

import yaml

from chaos.hosts import network
from chaos.hosts.witness import ask, publish
from deploy.tests import kubernetes
from deploy.tests.compose import Project
from deploy.tests.load import Load
from deploy.tests.manifests import Manifests
from tests.harness.amqp.client import Client
from tests.harness.amqp.player import Server
from tests.harness.waiting import await_that

_FILES = pathlib.Path(__file__).with_name("rabbitmq")
_DURABLE = {"queue": "kept", "durable": True, "arguments": {}}


def _play_compose(folder, hosts, image):
    """A container that is replaced keeps users and messages on its volume."""
    with Project(_FILES / "compose.yaml", hosts, folder) as project:
        service = project.services["rabbitmq"]
        server = Server((service.address, 5672), "shop", "secret")
        service.start(image)
        service.await_healthy()
        await_that(lambda: service.succeeds("rabbitmq-diagnostics", "check_running"), "clients are served", 30)
        client = Client(server, vhost="orders")
        ask(client, "queue.declare", _DURABLE, "queue.declare-ok")
        ask(client, "confirm.select", {}, "confirm.select-ok")
        publish(client, "kept", b"one", **{"delivery-mode": 2})
        client.close()
        service.stop(60)
        service.start(image)
        await_that(lambda: service.succeeds("rabbitmq-diagnostics", "check_running"), "clients are served again", 30)
        client = Client(server, vhost="orders")
        assert ask(client, "queue.declare", _DURABLE, "queue.declare-ok").fields["message-count"] == 1
        service.execute("rabbitmqadmin", "-u", "shop", "-p", "secret", "list", "queues")
        assert (project.volume("rabbitmq-log") / "rabbit.log").stat().st_size > 0


def play_compose(image):
    folder, hosts = tempfile.mkdtemp(prefix="warren-rabbitmq-"), network.Network(1)
    try:
        _play_compose(folder, hosts, image)
    finally:
        hosts.close()
        shutil.rmtree(folder, ignore_errors=True)


def _objects(file):
    """Returns the objects of a file with Warren's image and more frequent probes, and a service for the load."""
    text = (_FILES / file).read_text().replace("rabbitmq:4-management", "warren:0.1.0")
    found = Manifests([each for each in yaml.safe_load_all(text) if each])
    for probe in found.node.keys() & {"startupProbe", "readinessProbe"}:
        found.node[probe].update(initialDelaySeconds=0, periodSeconds=5)
    return [*found.objects, {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "clients"},
                             "spec": {"selector": found.set["selector"]["matchLabels"], "ports": [{"port": 5672}]}}]


def _play_set(pods, file):
    """The pods become one cluster, and keep their messages when all of them are replaced."""
    def is_one_cluster():
        try:
            return all(list(pods.members(name).values()) == [True] * 3 for name in pods.pods())
        except AssertionError:  # A pod passes these readiness probes before it has joined.
            return False

    pods.apply(_objects(file))
    pods.await_pods()
    kubernetes.await_that(is_one_cluster, "the pods are one cluster", 300)
    pods.shell(f"kubectl exec {pods.name}-0 -- test -e /var/lib/rabbitmq/mnesia/warren/identity")  # On the volume.
    with Load(pods.get("services/clients")["spec"]["clusterIP"], ("shop", "secret")) as load:
        load.await_confirms()
        pods.shell(f"kubectl rollout restart statefulset {pods.name}")
        pods.await_pods(600)
        kubernetes.await_that(is_one_cluster, "the new pods are one cluster", 300)
        load.await_confirms()
        assert load.lost_at_last() == 0, "messages are lost"


def rabbitmq_statefulset(cluster, watched):
    """The pods start one after the other, and have no hint of their number."""
    _play_set(watched(kubernetes.Namespace(cluster, "tutorial", "rabbitmq", "baseline")), "statefulset.yaml")


def rabbitmq_operator(cluster, watched):
    """The pods of RabbitMQ's cluster operator, and the command that it runs in them to reconcile plugins."""
    pods = watched(kubernetes.Namespace(cluster, "operator", "shop-server", "baseline"))
    _play_set(pods, "operator.yaml")
    said = pods.shell("kubectl exec shop-server-0 -- rabbitmq-plugins set rabbitmq_management rabbitmq_top")
    assert "rabbitmq_top" in said, said
