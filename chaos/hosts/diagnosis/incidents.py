"""The incidents. Each is a generator with three parts: it sets up a healthy state, yields the findings that it will
cause, plants the fault, yields again, and cures it."""

import contextlib
import dataclasses
import itertools
import time

from chaos.hosts.diagnosis.applications import POISON, always, for_poison
from chaos.hosts.witness import ask
from tests.harness import certificates

ANY = ".*"
SMALL_SEGMENTS = {"warren.storage.segment_size": "8MiB", "max_message_size": "1MiB"}
LARGE_SEGMENTS = {"warren.storage.segment_size": "20MiB", "max_message_size": "4MiB"}


@dataclasses.dataclass(frozen=True)
class Expected:
    """A finding that the node `asked` must show. `name` is a pattern for its object, and `says` for a part of its text."""

    kind: str
    name: str
    says: str = ""
    asked: int = 0
    appears_within: int = 60  # Seconds after the fault.
    disappears_within: int = 60  # Seconds after the cure.


@dataclasses.dataclass(frozen=True)
class Possible:
    """A finding that is a true consequence of the incident, but need not appear."""

    kind: str
    name: str


class Leftover(Possible):
    """A finding that may appear only after the cure, because the samples still contain the backlog."""


# ---- Applications


def a_consumer_hangs(scene):
    _, worker = scene.flow("invoices", 10)
    yield Expected("stuck_consumer", "invoices"), Possible("growing_queue", "invoices")
    worker.hangs = True
    yield
    worker.hangs = False


def a_message_is_requeued_for_ever(scene):
    _, worker = scene.flow("payments", 10, kind="classic", pause=0.03, answer=for_poison("requeue"))
    yield Expected("requeue_loop", "payments"),
    scene.publish("payments", POISON)
    yield
    worker.answer = always("ack")


def publishers_get_faster(scene):
    producer, worker = scene.flow("clicks", 10, pause=0.04, prefetch=50)
    yield Expected("growing_queue", "clicks", says="more is published"),
    producer.rate = 100
    yield
    producer.rate, worker.pause = 10, 0


def a_consumer_gets_slower(scene):
    _, worker = scene.flow("thumbnails", 20, prefetch=50)
    yield Expected("growing_queue", "thumbnails", says="less is consumed"),
    worker.pause = 0.25
    yield
    worker.pause = 0


def the_last_consumer_leaves(scene):
    _, worker = scene.flow("emails", 10)
    yield Expected("no_consumer", "emails"), Leftover("growing_queue", "emails")
    worker.stop()
    yield
    scene.worker("emails")


def a_queue_is_full(scene):
    producer, worker = scene.flow("uploads", 2, {"x-max-length": 50, "x-overflow": "reject-publish"}, pause=0.2)
    yield Expected("blocked_publishers", "uploads", says="full"),
    producer.rate = 25
    yield
    worker.pause = 0


def a_vhost_nears_its_quota(scene):
    scene.api("PUT", "/vhosts/team", {})
    scene.api("POST", "/definitions/team", {"queues": [{"name": f"q{number}", "durable": True} for number in range(9)]})
    yield Expected("vhost_quota", "max-queues", says="90 %"),
    scene.api("PUT", "/vhost-limits/team/max-queues", {"value": 10})
    yield
    scene.api("PUT", "/vhost-limits/team/max-queues", {"value": 100})


def a_binding_is_deleted(scene):
    binding = "/bindings/%2F/e/shop/q/orders"
    scene.api("PUT", "/exchanges/%2F/shop", {"type": "direct", "durable": True})
    scene.queue("orders")
    scene.api("POST", binding, {"routing_key": "order"})
    scene.worker("orders")
    scene.producer("order", 10, exchange="shop")
    yield Expected("unroutable_messages", "shop"),
    scene.api("DELETE", f"{binding}/order")
    yield
    scene.api("POST", binding, {"routing_key": "order"})


def clients_connect_for_each_message(scene):
    scene.flow("visits", 0)
    yield Expected("connection_churn", "warren@n0"),
    clients = [scene.repeat(lambda: scene.publish("visits", b"visit"), every=0.2) for _ in range(5)]
    yield
    for client in clients:
        client.stop()


def a_client_declares_a_queue_for_each_request(scene):
    client, numbers = scene.enter_context(contextlib.closing(scene.cluster[1].client())), itertools.count()

    def request():
        queue = {"queue": f"reply-{next(numbers)}"}
        ask(client, "queue.declare", {**queue, "exclusive": True}, "queue.declare-ok")
        ask(client, "queue.delete", queue, "queue.delete-ok")

    yield Expected("queue_churn", ANY),
    requests = scene.repeat(request, every=0.05)
    yield
    requests.stop()


# ---- Links


def _shovel(scene, name):
    """Starts a shovel with a producer and a worker. Returns the producer."""
    scene.queue(f"{name}.in")
    scene.queue(f"{name}.out")
    scene.worker(f"{name}.out", prefetch=100)
    scene.shovel(name, f"{name}.in", f"{name}.out")
    return scene.producer(f"{name}.in", 5)


def a_shovel_loses_its_destination(scene):
    _shovel(scene, "export")
    yield (Expected("dead_link", "export"), Leftover("lagging_link", "export"), Leftover("growing_queue", r"export\.in"),
           Leftover("no_consumer", r"export\.in"))
    scene.shovel("export", "export.in", "export.out", {"dest-uri": f"amqp://{scene.cluster[0].address}:1"})
    yield
    scene.shovel("export", "export.in", "export.out")


def a_shovel_is_too_slow(scene):
    producer = _shovel(scene, "archive")
    scene.operate(0, "limit_shovel", "archive", "10")
    yield Expected("lagging_link", "archive"), Possible("growing_queue", r"archive\.in")
    producer.rate = 100
    yield
    producer.rate = 5
    scene.operate(0, "limit_shovel", "archive", "0")


def an_upstream_refuses_the_password(scene):
    server = scene.cluster[0].server

    def log_in_with(password):
        uri = f"amqp://{server.user}:{password}@{server.address[0]}/east"
        scene.api("PUT", "/parameters/federation-upstream/%2F/east", {"value": {"uri": uri}})

    scene.api("PUT", "/vhosts/east")
    scene.api("PUT", f"/permissions/east/{server.user}", {"configure": ANY, "write": ANY, "read": ANY})
    scene.api("PUT", "/exchanges/%2F/news", {"type": "fanout", "durable": True})
    log_in_with(server.password)
    scene.api("PUT", "/policies/%2F/news",
              {"pattern": "^news$", "apply-to": "exchanges", "definition": {"federation-upstream": "east"}})
    yield Expected("dead_link", "news from east", says="ACCESS_REFUSED"), Possible("failing_client", "Federation link .*")
    log_in_with("outdated")
    yield
    log_in_with(server.password)


# ---- Configuration


def a_certificate_expires_soon(scene):
    node = scene.cluster[2]
    files = certificates.issue(scene.folder, days=300)
    scene.restart(2, {"listeners.ssl.default": f"{node.address}:5671", **files.settings("ssl_options")})
    yield Expected("expiring_certificate", "warren@n2"),
    certificates.issue(scene.folder, days=3)
    yield
    certificates.issue(scene.folder, days=300)


def backups_have_stopped(scene):
    yield Expected("overdue_backup", ".*", says="last complete backup"),
    scene.operate(0, "set_global_parameter", "internal_last_backup", '{"cut": 1}')
    yield
    scene.operate(0, "clear_global_parameter", "internal_last_backup")


def a_policy_names_an_unknown_node(scene):
    yield Expected("mirrored_queues", ".*", says="unknown nodes"),
    scene.operate(0, "set_policy", "ha", "^mirrored$", '{"ha-mode": "nodes", "ha-params": ["rabbit@old"]}')
    yield
    scene.operate(0, "clear_policy", "ha")


def guest_can_log_in_from_anywhere(scene):
    yield Expected("unsafe_configuration", "warren@n.", says="guest"),
    scene.api("PUT", "/users/guest", {"password": "guest", "tags": "administrator"})
    yield
    scene.api("DELETE", "/users/guest")


def a_node_takes_no_samples(scene):
    yield Expected("missing_data", "warren@n1"),
    scene.restart(1, {"management_agent.disable_metrics_collector": "true"})
    yield
    scene.restart(1, {"management_agent.disable_metrics_collector": "false"})


def a_replica_cannot_store_a_message(scene):
    scene.restart(2, SMALL_SEGMENTS)
    scene.flow("scans", 5)
    yield Expected("lagging_replica", "scans", says="warren@n2"), Possible("lost_redundancy", "scans")
    scene.publish("scans", bytes(3 << 20))
    yield
    scene.restart(2, LARGE_SEGMENTS)


# ---- Machines


def a_disk_fills_up(scene):
    node = scene.cluster[0]
    yield Expected("alarm_forecast", "warren@n0"),
    filler = scene.repeat(lambda: node.fill_disk(mebibytes=4), every=1)
    yield
    filler.stop()
    node.free_disk()


def a_disk_gets_slow(scene):
    scene.flow("ledger", 20)
    yield Expected("slow_disk", "warren@n1"),
    scene.cluster[1].set_disk(delay=0.3)
    yield
    scene.cluster[1].set_disk()


def a_node_gets_too_little_cpu(scene):
    node = scene.cluster[2]
    node.cgroups["cpu"].limit_cpu(2)
    scene.queue("positions", kind="classic", on=2)
    scene.worker("positions", nodes=[node], prefetch=100)
    scene.producer("positions", 200, nodes=[node])
    yield (Expected("cpu_starvation", "warren@n2", says="throttled"), Possible("slow_disk", "warren@n2"),
           Possible("growing_queue", "positions"))
    node.cgroups["cpu"].limit_cpu(0.02)
    yield
    node.cgroups["cpu"].limit_cpu(2)


def a_node_is_short_of_memory(scene):
    yield Expected("blocked_publishers", "warren@n1", says="memory"),
    scene.operate(1, "set_vm_memory_high_watermark", "absolute", "10MB")
    yield
    scene.operate(1, "set_vm_memory_high_watermark", "0.6")


# ---- The network


def a_node_is_cut_off(scene):
    scene.flow("bookings", 20)
    scene.queue("sessions", kind="classic", on=2)
    yield (Expected("node_down", "warren@n2"), Expected("lost_redundancy", "bookings"),
           Expected("queue_unavailable", "sessions"), Expected("no_majority", "warren@n2", asked=2),
           Possible("node_down", "warren@n[01]"))  # As n2 sees it.
    scene.cluster.cut([2], [0, 1])
    yield
    scene.cluster.network.heal()


def leaders_lose_their_network_again_and_again(scene):
    cluster = scene.cluster

    def interrupt():
        if (leader := cluster.leader("trades")) is not None:
            cluster.cut([leader], [number for number in range(len(cluster)) if number != leader])
            time.sleep(2.5)  # The others need a second to notice it.
            cluster.network.heal()

    scene.flow("trades", 20)
    yield (Expected("repeated_elections", ANY), Possible("no_majority", ANY), Possible("node_down", ANY),
           Possible("queue_unavailable", "trades"))
    interruptions = scene.repeat(interrupt, every=6)
    yield
    interruptions.stop()
