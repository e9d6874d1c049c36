"""Tests of harmful clients. Meanwhile, each node must answer other clients within a second."""

import contextlib
import itertools
import socket
import time

from chaos.hosts import http2, stream_protocol
from chaos.hosts.nodes import Machine
from chaos.hosts.stage import Failed, case
from chaos.hosts.witness import TROUBLE, ask, publish
from tests.harness.amqp import wire
from tests.harness.amqp.client import Client
from tests.harness.amqp.player import Server
from tests.harness.amqp.wire import Value

_MIB = 1 << 20
_USER, _PASSWORD = "app", "app-password"


def _app(stage):
    """Creates a user with permissions for names that begin with "app." and for the default exchange."""
    first = stage.cluster[0]
    first.ctl("add_user", _USER, _PASSWORD)
    first.ctl("set_permissions", _USER, r"^app\.", r"^(app\.|amq\.default$)", r"^app\.")
    server = Server((first.address, 5672), _USER, _PASSWORD, seconds=5)

    def may_log_in():
        try:
            Client(server).close()
            return True
        except TROUBLE:
            return False

    stage.await_that(may_log_in, 10, "the user can log in")
    return server


def _again_and_again(seconds, attack):
    """Calls attack() repeatedly for this time, but at least three times. Ignores lost connections."""
    end = time.monotonic() + seconds
    times = 0
    while times < 3 or time.monotonic() < end:
        with contextlib.suppress(*TROUBLE):
            attack()
        times += 1


def _expect_memory(stage, before, growth_max):
    for node, had in zip(stage.cluster.nodes, before):
        growth = node.memory() - had
        if growth > growth_max:
            raise Failed(f"the memory of {node.name} has grown by {growth / _MIB:.0f} MiB")


def _memory(stage):
    return [node.memory() for node in stage.cluster.nodes]


def _publish_frames(channel, key, size, properties=None, exchange=""):
    """Returns the frames of a message before its body."""
    return (wire.method_frame(channel, "basic.publish", {"exchange": exchange, "routing-key": key})
            + wire.frame(wire.HEADER, channel, wire.encode_header(size, properties or {})))


@case(nodes=3, settings={"vm_memory_high_watermark.absolute": "1GB"})
def messages_without_an_end(stage):
    """A client sends the beginning of a large message on each of 200 channels."""
    server = _app(stage)
    # The default quota of the virtual host would stop the client too, and hide a fault in the node's own limit.
    if not stage.cluster[0].operate("set_vhost_limits", '{"max-memory-bytes": 100000000000}'):
        raise Failed("the quota cannot be raised")
    before = _memory(stage)
    size = 15 * _MIB
    part = wire.frame(wire.BODY, 1, b"x" * 100_000)

    def attack():
        client = Client(server)
        try:
            for channel in range(2, 202):
                client.connection.send(wire.method_frame(channel, "channel.open", {})
                                       + _publish_frames(channel, "app.q", size))
                numbered = part[:1] + channel.to_bytes(2, "big") + part[3:]
                for _ in range(size // 100_000):
                    client.connection.send(numbered)
        finally:
            client.connection.close()

    with stage.others_are_served():
        _again_and_again(5, attack)
    _expect_memory(stage, before, 400 * _MIB)


@case(nodes=3, machine=Machine(descriptors=400),
      settings={"warren.storage.segment_size": "8MiB", "max_message_size": "1MiB"})
def more_connections_than_descriptors(stage):
    """Clients open more connections to each port of a node than the process has file descriptors."""
    first = stage.cluster[0]
    client = first.client()
    ask(client, "confirm.select", {}, "confirm.select-ok")
    ask(client, "queue.declare", {"queue": "large", "durable": True}, "queue.declare-ok")
    with stage.others_are_served(logs_in=False), contextlib.ExitStack() as crowd:
        for port in (5672, 25672, 15692):
            for _ in range(450):
                with contextlib.suppress(OSError):
                    crowd.enter_context(socket.create_connection((first.address, port), 2))
        for _ in range(30):  # For these messages, the node's log must open new files.
            publish(client, "large", b"x" * 1_000_000, **{"delivery-mode": 2})
    client.close()
    stage.await_serving(0, as_unfenced=False)


@case(nodes=3, machine=Machine(disk="300m"),
      settings={"warren.storage.segment_size": "8MiB", "max_message_size": "1MiB"})
def a_full_disk(stage):
    """A client publishes until the disk is full. Other clients can still consume."""
    server = _app(stage)
    client = Client(server)
    ask(client, "queue.declare", {"queue": "app.q", "durable": True}, "queue.declare-ok")
    ask(client, "confirm.select", {}, "confirm.select-ok")
    with stage.others_are_served(publishes=False):
        for _ in range(1000):
            client.publish("", "app.q", b"x" * 500_000, **{"delivery-mode": 2})
            if client.next(2) is None:  # It is blocked.
                break
        alarms = stage.cluster[0].ctl("alarms")
        if "disk" not in str(alarms):
            raise Failed(f"the publisher is blocked without a disk alarm; alarms: {alarms}")
    client.connection.close()
    ask(Client(server), "queue.purge", {"queue": "app.q"}, "queue.purge-ok")
    stage.await_that(lambda: stage.cluster[0].ctl("alarms") == [], 30, "the disk alarm ends")


@case(nodes=3)
def a_message_that_is_hard_to_route(stage):
    """A client publishes messages with 450 routing keys in CC to a topic exchange with 243 costly patterns."""
    server = _app(stage)
    client = Client(server)
    ask(client, "exchange.declare", {"exchange": "app.topic", "type": "topic"}, "exchange.declare-ok")
    ask(client, "queue.declare", {"queue": "app.q"}, "queue.declare-ok")
    for words in itertools.product("abc", repeat=5):
        ask(client, "queue.bind", {"queue": "app.q", "exchange": "app.topic",
                                   "routing-key": ".".join(f"#.{word}" for word in (*words, "z"))},
            "queue.bind-ok")
    client.close()
    key = "a.b.c" + ".a.b.c" * 39
    keys = Value("A", [Value("S", key + f".{number}") for number in range(450)])
    message = _publish_frames(1, key, 0, {"headers": {"CC": keys}}, exchange="app.topic")

    def attack():
        sender = Client(server)
        try:
            for _ in range(20):
                sender.connection.send(message)
                refused = sender.next(2)
                if refused is None or refused.fields.get("reply-code") != 406:
                    raise Failed(f"expected an error 406, received {refused}")
                sender.connection.send(wire.method_frame(1, "channel.close-ok", {}))
                ask(sender, "channel.open", {}, "channel.open-ok")
        finally:
            sender.connection.close()

    with stage.others_are_served():
        _again_and_again(8, attack)


@case(nodes=3)
def a_consumer_that_never_reads(stage):
    """A client with 20 consumers of large messages does not read from its socket."""
    server = _app(stage)
    client = Client(server)
    ask(client, "queue.declare", {"queue": "app.q", "durable": True}, "queue.declare-ok")
    ask(client, "confirm.select", {}, "confirm.select-ok")
    for _ in range(60):
        publish(client, "app.q", b"x" * 8 * _MIB)
    before = _memory(stage)
    with stage.others_are_served():
        for number in range(20):
            client.say("basic.consume", {"queue": "app.q", "consumer-tag": str(number),
                                         "no-ack": number % 2 == 0, "nowait": True})
        time.sleep(5)
        _expect_memory(stage, before, 200 * _MIB)
    client.connection.close()


@case(nodes=3)
def large_arguments(stage):
    """A client creates bindings and consumers with as many arguments as fit into a frame."""
    server = _app(stage)
    client = Client(server)
    ask(client, "exchange.declare", {"exchange": "app.headers", "type": "headers"},
        "exchange.declare-ok")
    ask(client, "queue.declare", {"queue": "app.q"}, "queue.declare-ok")
    before = _memory(stage)
    many = {f"{number:0115}": Value("I", number) for number in range(1000)}
    with stage.others_are_served():
        for number in range(20):
            ask(client, "queue.bind", {"queue": "app.q", "exchange": "app.headers", "arguments": {
                "x-match": Value("S", "any"), "number": Value("I", number), **many}}, "queue.bind-ok")
            client.say("basic.consume", {"queue": "app.q", "arguments": many})
            client.next()
        _expect_memory(stage, before, 400 * _MIB)
    client.connection.close()


@case(nodes=3)
def strangers_at_the_peer_port(stage):
    """Clients without the cluster's secret send many calls and invalid data to the port for other nodes."""
    victim = stage.cluster[0]
    before = _memory(stage)
    heard = bytearray()

    def attack():
        with contextlib.ExitStack() as crowd:
            crowd.enter_context(contextlib.suppress(OSError))
            connections = [crowd.enter_context(socket.create_connection((victim.address, 25672), 2))
                           for _ in range(100)]
            for number, connection in enumerate(connections):
                with contextlib.suppress(OSError):
                    connection.sendall(b"\xff" * 1000 if number % 10 == 0 else
                                       http2.calls(["/warren.Peer/Challenge", "/warren.Peer/Stream"] * 20,
                                                   b"\0" * 1000))
            for connection in connections:
                with contextlib.suppress(OSError):
                    connection.settimeout(0.1)
                    heard.extend(connection.recv(10_000))

    witness = stage.witness()
    with stage.others_are_served():
        _again_and_again(5, attack)
        stage.expect_progress(witness)
    # The answers contain random bytes, in which short texts could appear by chance.
    for secret in [node.address for node in stage.cluster.nodes[1:]] + ["rabbit", "warren@"]:
        if secret.encode() in heard:
            raise Failed(f"a client without the secret has received '{secret}'")
    stage.expect_never_fenced(0, 1, 2)
    _expect_memory(stage, before, 300 * _MIB)


@case(nodes=3)
def costly_frames_at_the_peer_port(stage):
    """Clients without the cluster's secret send frames that cost Debian's gRPC much time or memory, as in CVE-2023-33953."""
    victim = stage.cluster[0]
    repeated_field = http2.endless_headers(b"\x40\1a\0", [b"\xbe" * 240] * 40_000)
    repeated_long_name = http2.endless_headers(b"\x40\x7f\xa1\x1e" + b"a" * 4000 + b"\0" + b"\xbe" * 4100, [])
    endless_number = http2.endless_headers(b"\0\x7f", [b"\x80" * 16_000] * 64 + [b"\x80"] * 6000)
    before = victim.peak_memory()
    witness = stage.witness()
    with stage.others_are_served(), contextlib.ExitStack() as crowd:
        for data in [repeated_long_name] * 20 + [repeated_field, endless_number, http2.goodbyes(3_000_000)]:
            connection = crowd.enter_context(socket.create_connection((victim.address, 25672), 3))
            with contextlib.suppress(OSError):  # The node stops reading.
                connection.sendall(data)
        stage.expect_progress(witness)
    stage.expect_never_fenced(0, 1, 2)
    growth = victim.peak_memory() - before
    if growth > 100 * _MIB:
        raise Failed(f"the memory of {victim.name} has grown by {growth / _MIB:.0f} MiB")


@case(nodes=3)
def costly_greetings(stage):
    """Clients that have not logged in send costly or incomplete requests to the ports for AMQP and health checks."""
    first = stage.cluster[0]
    fields = b"".join(b"\x04" + number.to_bytes(4, "big") + b"V" for number in range(1300))
    start_ok = (wire.encode_method("connection.start-ok", {"mechanism": "PLAIN", "locale": "en_US"}))
    at = len(b"\0\x0a\0\x0b")
    start_ok = start_ok[:at] + len(fields).to_bytes(4, "big") + fields + start_ok[at + 4:]
    greeting = wire.PROTOCOL_HEADER + wire.frame(wire.METHOD, 0, start_ok)

    def attack():
        with contextlib.ExitStack() as crowd:
            for _ in range(100):
                idle = crowd.enter_context(socket.create_connection((first.address, 15692), 2))
                idle.sendall(b"GET /metrics HTTP/1.1\r\n")
            for _ in range(200):
                with socket.create_connection((first.address, 5672), 2) as connection:
                    connection.sendall(greeting)

    with stage.others_are_served():
        _again_and_again(5, attack)


@case(nodes=3, settings={stream_protocol.PLUGIN: "true"})
def costly_stream_greetings(stage):
    """Clients of the stream protocol that have not logged in send 1,100 properties, again and again."""
    greetings = 20 * stream_protocol.greeting({f"{number:03x}": "" for number in range(1100)})

    def attack():
        with contextlib.ExitStack() as stack:
            address = (stage.cluster[0].address, stream_protocol.PORT)
            crowd = [stack.enter_context(socket.create_connection(address, 5)) for _ in range(300)]
            for connection in crowd:
                connection.sendall(greetings)
            for connection in crowd:
                connection.recv(1)

    with stage.others_are_served():
        _again_and_again(5, attack)


@case(nodes=3)
def malformed_headers(stage):
    """Messages with invalid headers, or headers nested 14,000 levels deep, expire and are dead-lettered."""
    server = _app(stage)
    client = Client(server)
    ask(client, "queue.declare", {"queue": "app.dead"}, "queue.declare-ok")
    ask(client, "queue.declare", {"queue": "app.q", "arguments": {
        "x-message-ttl": Value("I", 1), "x-dead-letter-exchange": Value("S", ""),
        "x-dead-letter-routing-key": Value("S", "app.dead")}}, "queue.declare-ok")
    ask(client, "basic.consume", {"queue": "app.dead", "no-ack": True}, "basic.consume-ok")
    nested = b""
    for _ in range(14_000):
        nested = b"\1hF" + len(nested).to_bytes(4, "big") + nested
    headers = [nested, b"\1hF" + b"\xff" * 4, b"\xff" * 50, b"\1h?"]

    def attack():
        sender = Client(server)
        try:
            for table in headers:
                properties = len(table).to_bytes(4, "big") + table
                header = b"\0\x3c\0\0" + (1).to_bytes(8, "big") + b"\x20\0" + properties
                sender.connection.send(
                    wire.method_frame(1, "basic.publish", {"routing-key": "app.q"})
                    + wire.frame(wire.HEADER, 1, header) + wire.frame(wire.BODY, 1, b"x"))
        finally:
            sender.connection.close()

    with stage.others_are_served():
        _again_and_again(3, attack)
        client.publish("", "app.q", b"sound")
        while (frame := client.next()) is not None and frame.body != b"sound":
            pass
        if frame is None:
            raise Failed("a valid message after invalid ones is not dead-lettered")
    client.close()
