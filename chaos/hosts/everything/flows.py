"""The queues of the applications, and the definitions that they need."""

import dataclasses
import json

from chaos.hosts.everything.installation import EXCHANGE, VHOST
from chaos.hosts.nodes import ADMINISTRATOR, PASSWORD
from tests.harness.amqp import wire

SHOVEL, UPSTREAM, FEDERATED_EXCHANGE = "exports", "remote", "news"


@dataclasses.dataclass(frozen=True)
class Flow:
    """A publisher, its queue and its consumers."""

    queue: str
    arguments: dict  # None: clients do not declare the queue, because the operator changes its type.
    is_replicated: bool = True
    consumers: int = 1  # 0: the messages wait until the end of the round.
    rejects_to: str = None  # The consumer rejects some messages once, and they go to this queue.
    protocol: str = "amqp"  # Of the publisher.
    link: str = None  # "out": a shovel moves the messages to the third cluster. "in": they come by federation.
    waits_for_standby: bool = False


def queue_arguments(kind="quorum", **arguments):
    def value(plain):
        return wire.Value({str: "S", int: "I", bool: "t"}[type(plain)], plain)
    return {"x-" + name.replace("_", "-"): value(plain) for name, plain in {"queue_type": kind, **arguments}.items()}


def _dead_letters_to(queue, **arguments):
    return queue_arguments(dead_letter_exchange="", dead_letter_routing_key=queue, dead_letter_strategy="at-least-once",
                           overflow="reject-publish", **arguments)


QUORUM = queue_arguments()
TERMINAL = "terminal"  # The id of an MQTT client, whose session has the queue of a flow.
FLOWS = {flow.queue: flow for flow in (
    Flow("orders", QUORUM),
    Flow("archive", QUORUM, consumers=0),
    Flow("clicks", queue_arguments("classic"), is_replicated=False),
    Flow("invoices", queue_arguments("classic"), is_replicated=False, consumers=0),
    Flow("both-payments", QUORUM, waits_for_standby=True),
    Flow("both-receipts", queue_arguments("classic"), is_replicated=False, consumers=0, waits_for_standby=True),
    Flow("mirrored", queue_arguments("classic")),
    Flow("steps", queue_arguments(single_active_consumer=True), consumers=2),
    Flow("jobs", _dead_letters_to("jobs.retry"), rejects_to="jobs.retry"),
    Flow("mails", _dead_letters_to("mails.failed"), rejects_to="mails.failed"),
    Flow("prices", queue_arguments(max_length=20), consumers=0),
    Flow("scratch", QUORUM, consumers=0),  # The operator purges and deletes it.
    Flow("moving", None, is_replicated=False),  # The operator changes its type and its members.
    Flow("events", queue_arguments("stream", max_age="30m", stream_max_segment_size_bytes=20_000), consumers=0,
         protocol="stream"),
    Flow("sensors", QUORUM, protocol="stomp"),
    Flow("quotes", QUORUM, protocol="amqp10"),
    Flow("tickets", QUORUM, consumers=0, protocol="amqp10"),
    Flow(f"mqtt-subscription-{TERMINAL}qos1", QUORUM, protocol="mqtt"),
    Flow("exports", QUORUM, link="out"),
    Flow("news", QUORUM, link="in"),
)}
DEAD_LETTER_QUEUES = {"jobs.retry": _dead_letters_to("jobs", message_ttl=1000), "mails.failed": QUORUM}
PERMISSIONS = ("set_permissions", ADMINISTRATOR, ".*", ".*", ".*")
QUOTAS = json.dumps({"max-stored-bytes": 200 << 20, "max-memory-bytes": 200 << 20})


def uri_of(remote):
    return f"amqp://{ADMINISTRATOR}:{PASSWORD}@{remote.address}:5672/%2F"


def definitions(remote):
    """Returns the commands that define what clients do not declare. `remote` is the node of the third cluster."""
    uri = uri_of(remote)
    return [
        PERMISSIONS,
        ("set_policy", "both", "^both-", '{"standby-confirm": "both"}', "--apply-to", "queues"),
        ("set_policy", "mirrored", "^mirrored$", '{"ha-mode": "all"}', "--apply-to", "queues"),
        ("set_policy", "news", "^news$", json.dumps({"federation-upstream": UPSTREAM}), "--apply-to", "exchanges"),
        ("set_parameter", "federation-upstream", UPSTREAM, json.dumps({"uri": uri, "reconnect-delay": 1})),
        ("set_parameter", "shovel", SHOVEL, json.dumps({
            "src-uri": f"amqp:///{VHOST}", "src-queue": "exports", "src-queue-args": {"x-queue-type": "quorum"},
            "dest-uri": uri, "dest-queue": "exports", "dest-queue-args": {"x-queue-type": "quorum"},
            "reconnect-delay": 1})),
    ]
