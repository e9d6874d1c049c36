"""Writes the files in exports/ for the installed RabbitMQ: python3 -m tests.http_api.make_exports"""

import json

from tests.harness.rabbitmq import RabbitMq
from tests.http_api.tools import EXPORTS

OBJECTS = {
    "/vhosts/shop": {"description": "The shop"},
    "/vhost-limits/shop/max-connections": {"value": 500},
    "/vhost-limits/shop/max-queues": {"value": -1},
    "/users/ann": {"password": "ann-password", "tags": "management"},
    "/user-limits/ann/max-channels": {"value": 10},
    "/permissions/shop/ann": {"configure": "^ann", "write": ".*", "read": ".*"},
    "/topic-permissions/shop/ann": {"exchange": "amq.topic", "write": "^ann", "read": ".*"},
    "/global-parameters/team": {"value": {"name": "payments", "size": {"of": 3}}},
    "/policies/shop/short": {"pattern": "^(?!amq)", "apply-to": "queues", "definition": {"max-length": 100}},
    "/operator-policies/shop/brief": {"pattern": ".*", "apply-to": "queues", "definition": {"message-ttl": 60_000}},
    "/queues/shop/orders": {"durable": True, "arguments": {"x-queue-type": "quorum"}},
    "/exchanges/shop/events": {"type": "topic", "durable": True},
    "/parameters/federation-upstream/shop/far": {"value": {"uri": "amqp://127.0.0.1:1", "max-hops": 2}},
    "/parameters/shovel/shop/archive": {"value": {"src-uri": "amqp://127.0.0.1:1", "src-queue": "orders",
                                                  "dest-uri": "amqp://127.0.0.1:1", "dest-queue": "archive"}},
}


def main():
    with RabbitMq(management=True, plugins=("rabbitmq_federation", "rabbitmq_shovel")) as rabbit:
        for path, body in OBJECTS.items():
            assert rabbit.api("PUT", path, body)[0] < 300, path
        rabbit.api("POST", "/bindings/shop/e/events/q/orders", {"routing_key": "#", "arguments": {"a": 1}})
        rabbit.ctl("set_cluster_name", "old")
        rabbit.ctl("export_definitions", str(rabbit.folder / "export.json"))
        exports = {"cli": json.loads((rabbit.folder / "export.json").read_text()),
                   "http": rabbit.api("GET", "/definitions")[1]}
        for how, export in exports.items():
            (EXPORTS / f"{rabbit.installation.version}-{how}.json").write_text(json.dumps(export) + "\n")


if __name__ == "__main__":
    main()
