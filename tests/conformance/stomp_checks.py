"""The checks that both STOMP clients must pass. A program sets `Client.library` to its subclass of Client."""

import collections
import contextlib
import json
import os
import subprocess
import uuid

import pika

from tests.conformance import checks
from tests.conformance.checks import LOGIN, Skip, check, expect, setting
from tests.harness import http_client, programs
from tests.harness.waiting import await_that

Frame = collections.namedtuple("Frame", "command headers body")


def unique():
    return f"stomp-{uuid.uuid4()}"


class Client(contextlib.AbstractContextManager):
    """A connection. Subclasses have PROTOCOL, a constructor (version, login, tls), close(), call(command, headers,
    body), which uses the library's function for the command, and next(), which waits for a Frame."""

    library = None
    version = "1.2"

    def __exit__(self, *_):
        self.close()

    def expect(self, command):
        frame = self.next()
        if frame.command != command:
            raise AssertionError(f"{command} was expected, not {frame}")
        return frame

    def ask(self, command, headers, body=b""):
        """Waits for the receipt. Returns the frames that have arrived before it."""
        self.call(command, {**headers, "receipt": "asked"}, body)
        frames = []
        while (frame := self.next()).command == "MESSAGE":
            frames.append(frame)
        expect((frame.command, frame.body, frame.headers.get("receipt-id")), ("RECEIPT", b"", "asked"))
        return frames

    def naming(self, message):
        """Returns the headers for ACK and NACK."""
        if self.version == "1.2":
            return {"id": message.headers["ack"]}
        return {name: message.headers[name] for name in ("message-id", "subscription")}


def connect(version="1.2", login=LOGIN, tls=False, answer="CONNECTED"):
    client = Client.library(version, login, tls)
    client.version, client.answer = version, client.expect(answer)
    return client


@contextlib.contextmanager
def amqp_queue():
    """Yields a channel of pika with confirms, and a new queue."""
    parameters = pika.ConnectionParameters(checks.HOST, checks.PORT, credentials=pika.PlainCredentials(*LOGIN))
    with pika.BlockingConnection(parameters) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        queue = channel.queue_declare(unique(), durable=True).method.queue
        try:
            yield channel, queue
        finally:
            connection.channel().queue_delete(queue)


def take(channel, queue):
    """Waits for a message. Returns its method, properties and body."""
    return await_that(lambda: (got := channel.basic_get(queue, auto_ack=True))[0] and got, f"{queue} has a message")


def api(method, path, body=None):
    answer = http_client.request(int(setting("MANAGEMENT_PORT")), f"/api{path}", method, body, login=LOGIN)
    expect((answer.status < 300, path), (True, path))
    return json.loads(answer.body or "null")


def ctl(*words, everywhere=False):
    """Runs warrenctl on the first node, or on all. Returns the outputs."""
    nodes = setting("WARREN_NODES").split(":")
    return "".join(subprocess.run([f"{os.environ['WARREN_BIN']}/warrenctl", "-n", node, *words], text=True, check=True,
                                  stdout=subprocess.PIPE, cwd=programs.ROOT).stdout
                   for node in (nodes if everywhere else nodes[:1]))


@contextlib.contextmanager
def new_user(write=".*"):
    """Yields a login that all nodes know."""
    name = unique()
    api("PUT", f"/users/{name}", {"password": name, "tags": ""})
    try:
        api("PUT", f"/permissions/%2F/{name}", {"configure": ".*", "write": write, "read": ".*"})
        await_everywhere(name, "list_permissions")
        yield name, name
    finally:
        api("DELETE", f"/users/{name}")


def await_everywhere(text, *command):
    nodes = len(setting("WARREN_NODES").split(":"))
    await_that(lambda: ctl(*command, everywhere=True).count(text) >= nodes, f"{command} prints {text} on all nodes")


def connection_of(login):
    return await_that(lambda: [each for each in api("GET", "/connections") if each["user"] == login[0]],
                      "the connection is listed")[0]


@check
def message_to_pika():
    with amqp_queue() as (channel, queue), connect() as client:
        client.ask("SEND", {"destination": f"/queue/{queue}", "persistent": "true", "content-type": "a/b",
                            "correlation-id": "c", "own": "é:\n"}, b"\0\xff" * 100_000)
        _, properties, body = take(channel, queue)
        expect((properties.delivery_mode, properties.content_type, properties.correlation_id), (2, "a/b", "c"))
        expect((properties.headers["own"], body == b"\0\xff" * 100_000), ("é:\n", True))


@check
def message_from_pika():
    with amqp_queue() as (channel, queue), connect() as client:
        client.ask("SUBSCRIBE", {"id": "s", "destination": f"/topic/{queue}.*"})
        for body in (b"", "é".encode(), b"\0\xff" * 100_000):
            properties = pika.BasicProperties(message_id="m", headers={"number": 7})
            channel.basic_publish("amq.topic", f"{queue}.k", body, properties)
            frame = client.expect("MESSAGE")
            expect([frame.headers[name] for name in ("destination", "amqp-message-id", "number")],
                   [f"/topic/{queue}.k", "m", "7"])
            expect(frame.body == body, True)


@check
def reply_from_pika():
    with amqp_queue() as (channel, queue), connect() as client:
        client.ask("SEND", {"destination": f"/amq/queue/{queue}", "reply-to": "/temp-queue/t"}, b"question")
        channel.basic_publish("", take(channel, queue)[1].reply_to, b"answer")
        frame = client.expect("MESSAGE")
        expect((frame.headers["subscription"], frame.body), ("/temp-queue/t", b"answer"))


@check
def acknowledgements_in_all_versions():
    for version, mode, left in (("1.0", "client", [b"3"]), ("1.1", "client-individual", [b"1", b"3"]),
                                ("1.2", "client", [b"3"]), ("1.2", "auto", [])):
        with amqp_queue() as (channel, queue), connect(version) as client:
            expect(client.answer.headers["version"], version)
            client.ask("SUBSCRIBE", {"id": "s", "destination": f"/queue/{queue}", "ack": mode})
            for body in (b"1", b"2", b"3"):
                channel.basic_publish("", queue, body)
            messages = [client.expect("MESSAGE") for _ in range(3)]
            if mode != "auto":
                client.call("ACK", client.naming(messages[1]))
            client.ask("UNSUBSCRIBE", {"id": "s"})
            expect([take(channel, queue)[2] for _ in left], left)
            expect(channel.basic_get(queue)[0], None)


@check
def nack_redelivers():
    with amqp_queue() as (channel, queue), connect() as client:
        client.ask("SUBSCRIBE", {"id": "s", "destination": queue, "ack": "client", "prefetch-count": "1"})
        channel.basic_publish("", queue, b"1")
        client.call("NACK", client.naming(client.expect("MESSAGE")))
        expect(client.expect("MESSAGE").headers["redelivered"], "true")


@check
def transactions():
    with amqp_queue() as (channel, queue), connect() as client:
        for end in ("ABORT", "COMMIT"):
            client.call("BEGIN", {"transaction": end})
            client.call("SEND", {"destination": queue, "transaction": end}, end.encode())
            client.call(end, {"transaction": end})
        client.ask("SEND", {"destination": queue}, b"last")
        expect([take(channel, queue)[2] for _ in range(2)], [b"COMMIT", b"last"])


@check
def tls():
    with connect(tls=True) as client:
        client.ask("SEND", {"destination": "/topic/none"})


@check
def missing_permission_ends_the_connection():
    with new_user(write="^$") as login, connect(login=login) as client:
        client.call("SEND", {"destination": "/topic/k", "receipt": "r"})
        headers = client.expect("ERROR").headers
        expect((headers["message"], headers["receipt-id"]), ("access_refused", "r"))
        client.expect("CLOSED")


@check
def oversized_frame_ends_only_its_connection():
    with connect() as other, connect() as client:
        client.call("SEND", {"destination": "/topic/k", "long": "x" * 300_000})
        expect(client.expect("ERROR").headers["message"], "Malformed frame")
        client.expect("CLOSED")
        other.ask("SEND", {"destination": "/topic/none"})


@check
def listed_limited_and_closed_by_an_operator():
    with amqp_queue() as (_, queue), new_user() as login, connect(login=login) as client:
        client.ask("SUBSCRIBE", {"id": queue, "destination": queue})
        row = connection_of(login)
        expect(row["protocol"], f"{client.PROTOCOL} 1.2")
        rows = json.loads(ctl("list_connections", "user", "protocol", "--formatter", "json"))
        expect([client.PROTOCOL in str(each["protocol"]) for each in rows if each["user"] == login[0]], [True])
        await_that(lambda: f"T_{queue}" in ctl("list_consumers"), "warrenctl lists the consumer")
        await_that(lambda: f"T_{queue}" in str(api("GET", "/consumers")), "the HTTP API lists the consumer")
        api("PUT", f"/user-limits/{login[0]}/max-connections", {"value": 0})
        await_everywhere("max-connections", "list_user_limits", "--user", login[0])
        with connect(login=login, answer="ERROR") as refused:
            expect(b"connection limit" in refused.answer.body, True)
        ctl("close_all_user_connections", login[0], "maintenance")
        expect(b"maintenance" in client.expect("ERROR").body, True)
        client.expect("CLOSED")


@check
def alarm_blocks_a_publisher():
    with amqp_queue() as (channel, queue), new_user() as login, connect(login=login) as client:
        ctl("set_vm_memory_high_watermark", "0", everywhere=True)
        try:
            await_that(lambda: all(node["mem_alarm"] for node in api("GET", "/nodes")), "all nodes have the alarm")
            client.call("SEND", {"destination": queue, "receipt": "r"}, b"waits")
            await_that(lambda: connection_of(login)["state"] == "blocked", "the connection is blocked")
            expect(channel.basic_get(queue)[0], None)
        finally:
            ctl("set_vm_memory_high_watermark", "0.6", everywhere=True)
        client.expect("RECEIPT")
        expect(take(channel, queue)[2], b"waits")


@check
def events_and_traces():
    with amqp_queue() as (channel, queue), new_user() as login:
        channel.queue_bind(queue, "amq.rabbitmq.event", "connection.created")
        await_everywhere("connection.created", "list_bindings")
        with connect(login=login) as client:
            headers = take(channel, queue)[1].headers
            expect((headers["user"], client.PROTOCOL in str(headers["protocol"])), (login[0], True))
            channel.queue_bind(queue, "amq.rabbitmq.trace", "publish.amq.topic")
            await_everywhere("publish.amq.topic", "list_bindings")
            ctl("trace_on", everywhere=True)
            try:
                client.ask("SEND", {"destination": "/topic/traced"}, b"traced")
                _, properties, body = take(channel, queue)
            finally:
                ctl("trace_off", everywhere=True)
            expect((properties.headers["user"], body), (login[0], b"traced"))


@check
def metrics():
    def received():
        pages = (http_client.request(int(port), "/metrics").body for port in setting("METRICS_PORTS").split(":"))
        return sum(float(line.split()[-1]) for page in pages for line in page.splitlines()
                   if line.startswith(b'rabbitmq_global_messages_received_total{protocol="stomp"'))
    before = received()
    with connect() as client:
        client.ask("SEND", {"destination": "/topic/none"})
        await_that(lambda: received() == before + 1, "the message is counted")


@check
def reads_a_stream_from_an_offset_and_with_a_filter():
    name = unique()
    common = {"destination": f"/queue/{name}", "x-queue-type": "stream"}
    with connect() as client, amqp_queue() as (channel, _):
        for value in "abc":
            client.ask("SEND", {**common, "x-stream-filter-value": value}, value.encode())
        for number, (headers, body) in enumerate([
                ({"x-stream-offset": "first"}, b"a"), ({"x-stream-offset": "offset=1"}, b"b"),
                ({"x-stream-offset": "timestamp=1", "x-stream-filter": "c,d"}, b"c")]):
            early = client.ask("SUBSCRIBE", {**common, **headers, "id": str(number), "ack": "client",
                                             "prefetch-count": "1"})
            expect((early[0] if early else client.expect("MESSAGE")).body, body)
        channel.queue_delete(name)
