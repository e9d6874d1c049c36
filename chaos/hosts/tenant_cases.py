"""Tests of a harmful policymaker in a virtual host of its own, and of strangers on the HTTP ports. Meanwhile, each node
must answer the clients of another virtual host within a second, and stay below 200 MiB."""

import base64
import concurrent.futures
import contextlib
import json
import socket

from chaos.hosts.stage import Failed, case
from chaos.hosts.witness import ask, publish
from tests.harness.amqp.client import Client
from tests.harness.amqp.player import Server
from tests.harness.amqp.wire import Value

_MIB = 1 << 20
_TENANT = ("tenant", "tenant-password")


@contextlib.contextmanager
def _attack(stage):
    """Yields a function that sends requests as the tenant, whose vhost is "own"."""
    node = stage.cluster[0]
    node.api("PUT", "/vhosts/own", {})
    node.api("PUT", f"/users/{_TENANT[0]}", {"password": _TENANT[1], "tags": "policymaker"})
    node.api("PUT", f"/permissions/own/{_TENANT[0]}", {"configure": ".*", "write": ".*", "read": ".*"})
    with stage.others_are_served():
        yield lambda *request: node.api(*request, login=_TENANT)
    peak = max(each.peak_memory() for each in stage.cluster.nodes) // _MIB
    print(f"  peak memory: {peak} MiB", flush=True)
    if peak >= 200:
        raise Failed(f"a node has occupied {peak} MiB")


def _expect(answer, *statuses):
    if answer.status not in statuses:
        raise Failed(f"expected the status {statuses}, not {answer.status}: {answer.body[:200]}")


def _declare_long_names(stage, count):
    queues = [{"name": f"{'a' * 240}{number}", "durable": True} for number in range(count)]
    _expect(stage.cluster[0].api("POST", "/definitions/own", {"queues": queues}), 204)


@case(nodes=3)
def a_link_that_names_a_device(stage):
    """A shovel's URI names a device that blocks its readers as its certificate file."""
    node = stage.cluster[0]
    usual = {"src-uri": "amqp://", "src-queue": "from", "dest-uri": "amqp://", "dest-queue": "to"}
    with _attack(stage) as tenant:
        _expect(tenant("PUT", "/parameters/shovel/own/stuck", {"value": usual | {
            "src-uri": "amqp:///own", "dest-uri": f"amqps://u:p@{node.address}:5672?cacertfile=/dev/ptmx",
            "workers": 12}}), 201)
        stage.await_that(lambda: b"/dev/ptmx" in node.api("GET", "/shovels").body, 20, "the shovel reports its file")
        _expect(node.api("PUT", "/parameters/shovel/%2F/honest", {"value": usual}), 201)
        stage.await_that(lambda: node.api("GET", "/queues/%2F/to").status == 200, 20, "another shovel starts")
        client = node.client()
        ask(client, "confirm.select", {}, "confirm.select-ok")
        publish(client, "from", b"message")
        stage.await_that(lambda: client.ask("basic.get", {"queue": "to"}).name == "basic.get-ok", 20,
                         "another shovel moves a message")
        client.close()


@case(nodes=3)
def patterns_that_backtrack(stage):
    """A policymaker compares 300 long names with patterns from cheap to very slow, in policies and in filters."""
    with _attack(stage) as tenant:
        _declare_long_names(stage, 300)
        patterns = [rf"{start}(?:a|a){{{times}}}\pL*+[\x00\x01]" for start in ("", "^") for times in range(1, 16)]
        for number, pattern in enumerate([*patterns, "(a+)+[^a0-9]"]):
            _expect(tenant("PUT", f"/policies/own/{number}", {"pattern": pattern, "definition": {"max-length": 1}}),
                    201, 400)
            escaped = "".join(f"%{byte:02X}" for byte in pattern.encode())
            _expect(tenant("GET", f"/queues/own?page=1&columns=name&use_regex=true&name={escaped}"), 200, 400)
        for policy in json.loads(tenant("GET", "/policies/own").body):
            _expect(tenant("DELETE", f"/policies/own/{policy['name']}"), 204)
        for number in range(30):  # Slow even in RE2, and together far too slow.
            _expect(tenant("PUT", f"/policies/own/{number}",
                           {"pattern": "[ab]*a[ab]{50}[c-x]", "definition": {"max-length": 1}}), 201, 400)


@case(nodes=3)
def requests_that_need_much_memory(stage):
    """A user sends bodies of 20 MB, and views messages whose headers have 120,000 values."""
    message = b'{"routing_key":"","properties":{},"payload_encoding":"string","payload":"%s"}' % (b"x" * 16_000_000)
    numbers = b'{"x":[%s0]}' % (b"0," * 9_900_000)
    with _attack(stage) as tenant:
        client = Client(Server((stage.cluster[0].address, 5672), *_TENANT, seconds=5), vhost="own")
        ask(client, "queue.declare", {"queue": "mail", "durable": True}, "queue.declare-ok")
        client.publish_confirmed("mail", [b""] * 20, headers={"h": Value("A", [Value("A", [Value("V", None)] * 4000)] * 30)})
        client.close()
        requests = [("PUT", "/queues/own/q", numbers), ("POST", "/exchanges/own/amq.direct/publish", numbers),
                    ("POST", "/exchanges/own/amq.direct/publish", message),
                    ("GET", "/queues/own/mail/messages?count=100")]
        with concurrent.futures.ThreadPoolExecutor(4) as threads:
            for answer in threads.map(lambda request: tenant(*request), requests * 4):
                _expect(answer, 200, 400, 503)


@case(nodes=3)
def stored_values_that_need_much_memory(stage):
    """A policymaker stores and lists parameters that need 70 times their size when they are parsed."""
    with _attack(stage) as tenant:
        for number in range(30):
            _expect(tenant("PUT", f"/global-parameters/{number}", {"value": [[0]] * 33_000}), 201)
        _expect(tenant("GET", "/global-parameters"), 200)
        _expect(stage.cluster[0].api("GET", "/definitions"), 200)


@case(nodes=3)
def strangers_that_neither_finish_nor_read(stage):
    """Without a login, clients send unfinished bodies, and do not read the metrics of 1,000 queues."""
    node = stage.cluster[0]
    login = base64.b64encode(b"nobody:nothing")
    with _attack(stage), contextlib.ExitStack() as crowd:
        _declare_long_names(stage, 1000)
        for _ in range(40):
            reader = crowd.enter_context(socket.socket())
            reader.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2048)
            reader.settimeout(30)
            reader.connect((node.address, 15692))
            reader.sendall(b"GET /metrics/per-object HTTP/1.1\r\nHost: x\r\n\r\n")
            reader.recv(1)
        for _ in range(10):
            writer = crowd.enter_context(socket.create_connection((node.address, 15672), 30))
            writer.sendall(b"POST /api/definitions HTTP/1.1\r\nHost: x\r\nAuthorization: Basic %s\r\n"
                           b"Content-Length: 19999999\r\n\r\n%s" % (login, b" " * 19_000_000))
        _expect(node.api("POST", "/definitions", {"comment": "x" * 5_000_000}), 204)
