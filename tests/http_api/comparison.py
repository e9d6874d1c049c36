"""Sends the example of every route, and wrong variants of it, to Warren and to RabbitMQ 4.2, and compares the answers.

usage: python3 -m tests.http_api.comparison [--bin FOLDER]
"""

import json
import re
import shlex
import tomllib
import unittest

from tests.harness import http_client, programs, runner
from tests.harness.definitions import permissions, with_admin
from tests.harness.rabbitmq import RabbitMq
from tests.harness.waiting import await_that
from tests.harness.warren import Node

PLUGINS = ("rabbitmq_federation_management", "rabbitmq_shovel_management", "rabbitmq_tracing")
OUTSIDER = ("outsider", "outsider-password")  # Has the tag management, and no permissions.
LIMITED = {"vhost": "orders", "pattern": "^invoices", "apply-to": "queues", "definition": {"max-length": 1000}}
# The objects that the examples name.
DEFINITIONS = {
    "vhosts": [{"name": "orders"}],
    "users": [{"name": "alice", "password": "s3cret", "tags": ["management"]},
              {"name": OUTSIDER[0], "password": OUTSIDER[1], "tags": ["management"]}],
    "permissions": [permissions("alice", "orders")],
    "topic_permissions": [{"user": "alice", "vhost": "orders", "exchange": "events", "write": "^paid$", "read": ".*"}],
    "global_parameters": [{"name": "team", "value": "payments"}, {"name": "cluster_name", "value": "production"}],
    "policies": [{"name": "short", "priority": 0, **LIMITED}],
    "exchanges": [{"vhost": "orders", "name": "events", "type": "topic", "durable": True, "auto_delete": False}],
    "queues": [{"vhost": "orders", "name": "invoices", "durable": True, "auto_delete": False,
                "arguments": {"x-queue-type": "quorum"}}],
    "bindings": [{"vhost": "orders", "source": "events", "destination": "invoices", "destination_type": "queue",
                  "routing_key": "paid", "arguments": {}}],
}
MORE = {"/operator-policies/orders/short": LIMITED, "/vhost-limits/orders/max-queues": {"value": 100},
        "/user-limits/alice/max-channels": {"value": 100},
        "/parameters/shovel/orders/archive": {"value": {
            "src-uri": "amqp://127.0.0.1:1", "src-queue": "invoices", "dest-uri": "amqp://127.0.0.1:1",
            "dest-queue": "invoices", "reconnect-delay": 3600}}}
NAMES = re.compile(r"\b(invoices|events|alice|short|team|archive|paid|all\.log|warren@node1)\b")


def examples():
    """Returns (method, route, path, body) for each route of docs/http-api.md that RabbitMQ has, reading ones first."""
    rows = []
    for line in (programs.ROOT / "docs/http-api.md").read_text().splitlines():
        match = re.fullmatch(r"\| [A-Z]+ \| `/api(\S+)` \|.*\| `api (.*)` \|", line)
        if match and not re.search("Not in RabbitMQ|Warren only|/auth/oauth/portal", line):
            method, path, body = [*shlex.split(match[2]), None][:3]
            rows.append((method, match[1], path, body))
    return sorted(rows, key=lambda row: row[0] != "GET")


def variants(path, body):
    """Yields (name, changes of the request). The example itself comes last, because it may delete its object."""
    yield "without login", {"login": None}
    yield "as outsider", {"login": OUTSIDER}
    if "/orders" in path:
        yield "missing vhost", {"path": path.replace("/orders", "/missing")}
    if NAMES.search(path):
        yield "missing object", {"path": NAMES.sub("missing", path)}
    if body and body.startswith("{"):
        yield "malformed body", {"body": "{"}
        yield "empty body", {"body": "{}"}
        yield "wrong types", {"body": json.dumps(dict.fromkeys(json.loads(body), [1]))}
    yield "example", {}


def ask(broker, method, path, body, login):
    """Returns the status and the answer, with the node's own names and ports replaced."""
    own = {"warren@node1": broker.member, "/5672": f"/{broker.port}"}
    for usual, actual in own.items():
        path, body = path.replace(usual, actual), body and body.replace(usual, actual)
    kind = "application/json" if path != "/login" else "application/x-www-form-urlencoded"
    answer = http_client.request(broker.management_port, "/api" + path, method, body and body.encode(), login=login,
                                 headers={"Content-Type": kind})
    text = answer.body.decode().replace(broker.member, "NODE").replace(str(broker.port), "5672")
    return answer.status, json.loads(text) if "json" in answer.headers.get("content-type", "") and text else None


def restore(broker):
    """Undoes the changes of a request."""
    for path in ("/vhosts/missing", "/users/missing", "/global-parameters/missing",
                 "/vhosts/orders/deletion/protection", "/vhosts/orders"):
        broker.request("DELETE", path)
    assert broker.request("POST", "/definitions", with_admin(DEFINITIONS)).status == 204
    for path, body in MORE.items():
        assert broker.request("PUT", path, body).status < 300, path


def differences(theirs, ours, path=""):
    """Yields what differs. Further keys in Warren's answers harm no client."""
    if isinstance(theirs, dict) and isinstance(ours, dict):
        for key, value in theirs.items():
            yield from differences(value, ours[key], f"{path}.{key}") if key in ours else [f"{path}.{key} is missing"]
    elif isinstance(theirs, list) and isinstance(ours, list) and len(theirs) == len(ours):
        def order(row):
            return [str(row.get(key)) for key in ("vhost", "name", "user", "source", "protocol")] \
                if isinstance(row, dict) else [str(row)]
        for pair in zip(sorted(theirs, key=order), sorted(ours, key=order)):
            yield from differences(*pair, f"{path}[]")
    elif theirs != ours:
        yield f"{path} is {json.dumps(ours)[:90]}, not {json.dumps(theirs)[:90]}"


def compare(theirs, ours):
    if theirs[0] != ours[0]:
        return [f"status is {ours[0]}, not {theirs[0]}"]
    # RabbitMQ's reasons for 400 are often Erlang terms.
    return [each for each in differences(theirs[1], ours[1]) if theirs[0] != 400 or not each.startswith(".reason")]


class ComparisonTest(unittest.TestCase):
    maxDiff = None

    def test_only_intended_differences(self):
        try:
            rabbit = RabbitMq(settings={"collect_statistics_interval": 500}, management=True, streams=True, plugins=PLUGINS)
        except programs.Missing as why:
            self.skipTest(str(why))
        self.addCleanup(rabbit.close)
        if not rabbit.installation.version.startswith("4.2."):
            self.skipTest("the table of differences is for RabbitMQ 4.2, which comes from conda-forge")
        rabbit.start()
        brokers = (rabbit, self.enterContext(Node(management=True, streams=True)))
        for broker in brokers:
            restore(broker)
        await_that(lambda: "messages" in rabbit.api("GET", "/queues/orders/invoices")[1], "RabbitMQ has statistics")
        found, requests = set(), 0
        for method, route, path, body in examples():
            for variant, changes in variants(path, body):
                answers = [ask(broker, **{"method": method, "path": path, "body": body, "login": broker.login} | changes)
                           for broker in brokers]
                found |= {f"{method} {route}, {variant}: {each}" for each in compare(*answers)}
                requests += 1
                for broker, (status, _) in zip(brokers, answers):
                    if method != "GET" and status < 300:
                        restore(broker)
        self.assertGreater(requests, 700)
        table = tomllib.loads((programs.ROOT / "tests/http_api/differences.toml").read_text())["difference"]
        patterns = [re.compile(pattern) for entry in table for pattern in entry["patterns"]]
        unintended = sorted(each for each in found if not any(pattern.search(each) for pattern in patterns))
        print(f"{requests} requests, {len(found)} differences, {len(unintended)} not in the table")
        if unintended:
            self.fail("\n" + "\n".join(unintended))


if __name__ == "__main__":
    runner.main()
