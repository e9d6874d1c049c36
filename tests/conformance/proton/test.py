"""Qpid Proton over AMQP 1.0, with pika as the other side."""

import contextlib
import json
import os
import queue as queues
import random
import socket
import subprocess
import tempfile
import time
import urllib.parse
import uuid

import pika
import proton
import stomp
from proton import Delivery, Described, Message, symbol, ulong
from proton.reactor import AtMostOnce, Filter, LinkOption, ReceiverOption
from proton.utils import BlockingConnection, ConnectionClosed, LinkDetached, SendException

from tests.conformance import checks
from tests.conformance.checks import Skip, check, expect
from tests.conformance.proton import values
from tests.harness import amqp10, http_client, programs, tokens
from tests.harness.amqp10 import BARE
from tests.harness.sites import Sites
from tests.harness.stream_client import StreamClient, blob, u8
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster, Node
from tests.standby.clients import declare

IS_WARREN = "WARREN_BIN" in os.environ
FROM_FIRST = Filter({symbol("rabbitmq:stream-offset-spec"): Described(symbol("rabbitmq:stream-offset-spec"), "first")})


def only_warren(why):
    if not IS_WARREN:
        raise Skip(f"RabbitMQ differs: {why}")


@contextlib.contextmanager
def connect(url=f"amqp://{checks.HOST}:{checks.PORT}", password=checks.PASSWORD, **options):
    connection = BlockingConnection(url, user=checks.USER, password=password, allowed_mechs="PLAIN",
                                    allow_insecure_mechs=True, timeout=20, **options)
    try:
        yield connection
    finally:
        with contextlib.suppress(proton.ProtonException):
            connection.close()


@contextlib.contextmanager
def with_pika():
    credentials = pika.PlainCredentials(checks.USER, checks.PASSWORD)
    with pika.BlockingConnection(pika.ConnectionParameters(checks.HOST, checks.PORT, credentials=credentials)) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        yield channel


@contextlib.contextmanager
def queue(kind="quorum", **arguments):
    """Yields the name of a new queue."""
    name = f"amqp10-{uuid.uuid4()}"
    with with_pika() as channel:
        channel.queue_declare(name, durable=True, arguments={
            "x-queue-type": kind, **{f"x-{key.replace('_', '-')}": value for key, value in arguments.items()}})
    try:
        yield name
    finally:
        with with_pika() as channel:
            channel.queue_delete(name)


@contextlib.contextmanager
def raises(kind, text):
    try:
        yield
    except kind as error:
        if text not in str(error):
            raise
    else:
        raise AssertionError(f"{kind.__name__} with {text!r} was expected")


def send(connection, address, *messages):
    sender = connection.create_sender(address, name=str(uuid.uuid4()))
    for message in messages:
        sender.send(message if isinstance(message, Message) else Message(message, inferred=True, durable=True))
    sender.close()


def receiver(connection, name, **options):
    return connection.create_receiver(f"/queues/{name}", name=str(uuid.uuid4()), **options)


def drain(connection, link, credit=100):
    """Returns the messages that the queue has now, and accepts them."""
    link.link.drain(credit)
    connection.wait(lambda: link.link.credit == link.link.queued == 0)
    messages = []
    while link.fetcher.has_message:
        messages.append(link.fetcher.pop())
        if link.fetcher.unsettled:
            link.accept()
    return messages


def get_with_pika(channel, name):
    found = []
    await_that(lambda: found.append(channel.basic_get(name, auto_ack=True)) or found[-1][0], "the queue has a message")
    return found[-1][1:]


class Configure(LinkOption):
    def __init__(self, change):
        self.apply = change


class Dynamic(ReceiverOption):
    def __init__(self, capability):
        self.capability = capability

    def apply(self, receiver):  # pylint: disable=redefined-outer-name
        receiver.source.expiry_policy = proton.Terminus.EXPIRE_WITH_LINK
        receiver.source.capabilities.put_object(proton.Array(proton.UNDESCRIBED, proton.Data.SYMBOL, symbol(self.capability)))


class Collector(proton.Handler):
    """Adds the bytes of each message to a list."""

    def __init__(self, found, outcome=Delivery.ACCEPTED):
        super().__init__()
        self._found, self._outcome = found, outcome

    def on_delivery(self, event):
        while (delivery := event.link.current) and not delivery.partial:
            self._found.append(event.link.recv(delivery.pending))
            event.link.advance()
            delivery.update(self._outcome)
            delivery.settle()


class Management:
    def __init__(self, connection):
        def pair(link):
            link.properties = {symbol("paired"): True}
            link.source.address = link.target.address = "/management"

        options = [AtMostOnce(), Configure(pair)]
        self._sender = connection.create_sender("/management", name="pair", options=options)
        self._receiver = connection.create_receiver("/management", name="pair", credit=100, options=options)

    def send(self, method, path, body):
        request = Message(id=str(uuid.uuid4()), address=path, subject=method, reply_to="$me", body=body)
        delivery = self._sender.link.delivery(request.id[:8])
        self._sender.link.stream(request.encode() + (b"\x00\x53\x77\x40" if body is None else b""))
        delivery.settle()
        return request

    def __call__(self, method, path, body=None):
        request = self.send(method, path, body)
        answer = self._receiver.receive()
        expect(answer.correlation_id, request.id)
        return answer.subject, answer.body


@check
def logins_and_virtual_hosts():
    with connect() as connection:
        expect(connection.conn.remote_properties["product"], "RabbitMQ")
    with raises(proton.ConnectionException, "unauthorized-access"), connect(password="wrong"):
        pass
    with connect(virtual_host="vhost:/"):
        pass
    if IS_WARREN:  # RabbitMQ closes the socket without a reason.
        with raises(ConnectionClosed, "vhost none not found"), connect(virtual_host="vhost:none"):
            pass


@check
def tls():
    if not checks.TLS_PORT or not proton.SSL.present():
        raise Skip("there is no listener with TLS")
    domain = proton.SSLDomain(proton.SSLDomain.MODE_CLIENT)
    domain.set_trusted_ca_db(checks.CA_FILE)
    domain.set_peer_authentication(proton.SSLDomain.VERIFY_PEER)
    with queue() as name, connect(f"amqps://localhost:{checks.TLS_PORT}", ssl_domain=domain) as connection:
        send(connection, f"/queues/{name}", b"secret")
        expect(receiver(connection, name).receive().body, b"secret")


@check
def all_sections_pass_each_type_of_queue_and_a_dead_letter_exchange():
    sent = Message(id=uuid.uuid4(), user_id=checks.USER.encode(), subject="s", reply_to="any", correlation_id=ulong(7),
                   content_type="text/plain", group_id="g", group_sequence=3, durable=True, body={"a": [1, "b"]},
                   annotations={symbol("x-own"): "kept"},
                   properties={"uuid": uuid.uuid4(), "char": proton.char("ä"), "time": proton.timestamp(1234), "none": None})
    fields = ("id", "user_id", "subject", "reply_to", "correlation_id", "content_type", "group_id", "group_sequence",
              "durable", "body", "properties")
    for kind in ("classic", "quorum", "stream"):
        with queue(kind) as last, queue(message_ttl=0, dead_letter_exchange="", dead_letter_routing_key=last) as first, \
                connect() as connection:
            link = receiver(connection, last, credit=2)
            for name in (last, first):
                send(connection, f"/queues/{name}", sent)
                got = link.receive()
                link.accept()
                expect([getattr(got, field) for field in fields], [getattr(sent, field) for field in fields])
                expect((got.annotations["x-own"], got.annotations["x-routing-key"]), ("kept", last))
            (death,) = got.annotations["x-opt-deaths"].elements
            expect((death["queue"], death["reason"], death["count"]), (first, "expired", 1))


@check
def messages_from_and_to_pika():
    with queue() as name, connect() as connection, with_pika() as channel:
        send(connection, f"/queues/{name}", Message(b"new", inferred=True, durable=True, id="1", reply_to="/queues/a%20b",
                                                    properties={"n": 5}, annotations={symbol("x-a"): "b"}), Message("text"))
        properties, body = get_with_pika(channel, name)
        expect((body, properties.delivery_mode, properties.message_id, properties.reply_to, properties.headers),
               (b"new", 2, "1", "a b", {"n": 5, "x-a": "b"}))
        properties, body = get_with_pika(channel, name)
        expect((body, properties.type, properties.delivery_mode), (b"\x00\x53\x77\xa1\x04text", "amqp-1.0", None))
        channel.basic_publish("", name, b"old", pika.BasicProperties(correlation_id="c", reply_to="a b", headers={"n": 5}))
        got = receiver(connection, name).receive()
        expect((got.body, got.correlation_id, got.reply_to, got.properties), (b"old", "c", "/queues/a%20b", {"n": 5}))


@check
def many_and_large_messages_keep_their_order():
    bodies = [str(i).encode() * (300_000 if i % 500 == 1 else 1) for i in range(1500)]
    with queue() as name, connect(max_frame_size=4096) as connection:
        sender = connection.create_sender(f"/queues/{name}")
        deliveries = [sender.link.send(Message(body, inferred=True, durable=True)) for body in bodies]
        connection.wait(lambda: deliveries[-1].settled and all(each.settled for each in deliveries))
        expect({each.remote_state for each in deliveries}, {Delivery.ACCEPTED})
        link = receiver(connection, name, credit=200, options=AtMostOnce())
        expect([link.receive().body for _ in bodies] == bodies, True)


@check
def outcomes_for_publishers():
    with queue("classic", max_length=0, overflow="reject-publish") as full, connect() as connection:
        sender = connection.create_sender(None)
        for address, state in ((f"/queues/{full}", Delivery.REJECTED), ("/exchanges/amq.direct/none", Delivery.RELEASED),
                               ("/exchanges/none", Delivery.REJECTED), ("none", Delivery.REJECTED)):
            expect(sender.send(Message("m", address=address), error_states=[]).remote_state, state)
        for address, condition in (("/queues/none", "not-found"), ("/exchanges/amq.default/q", "invalid-field"),
                                   ("/exchanges/amq.rabbitmq.trace", "unauthorized-access")):
            with raises(LinkDetached, condition):
                connection.create_sender(address)
        with raises((LinkDetached, SendException), "unauthorized-access"):
            send(connection, f"/queues/{full}", Message("m", user_id=b"another"))


@check
def outcomes_of_consumers():
    with queue() as dead, queue(dead_letter_exchange="", dead_letter_routing_key=dead) as name, connect() as connection:
        send(connection, f"/queues/{name}", b"m")
        link = receiver(connection, name)
        seen = []
        for state in (Delivery.RELEASED, Delivery.MODIFIED, Delivery.REJECTED):
            got = link.receive()
            seen.append((got.first_acquirer, got.delivery_count))
            link.fetcher.unsettled[0].local.failed = state == Delivery.MODIFIED
            link.settle(state)
        expect(seen, [(True, 0), (False, 0), (False, 1)])
        expect(receiver(connection, dead).receive().annotations["x-first-death-reason"], "rejected")


@check
def modified_adds_annotations():
    with queue() as dead, queue(dead_letter_exchange="", dead_letter_routing_key=dead) as name, connect() as connection:
        send(connection, f"/queues/{name}", b"m")
        link = receiver(connection, name)
        for key, is_last in (("x-opt-first", False), ("x-opt-second", True)):
            got = link.receive()
            modify(link, {key: "why"}, is_last)
        expect(got.annotations["x-opt-first"], "why")
        got = receiver(connection, dead).receive()
        expect((got.annotations["x-opt-first"], got.annotations["x-opt-second"]), ("why", "why"))


def modify(link, annotations, is_last=False):
    state = link.fetcher.unsettled[0].local
    state.failed, state.undeliverable = True, is_last
    state.annotations = {symbol(key): value for key, value in annotations.items()}
    link.settle(Delivery.MODIFIED)


@check
def annotations_of_every_type_survive_and_excessive_or_reserved_ones_are_dropped():
    only_warren("some types stop its queues")
    chance = random.Random(1)
    kept = [{"x-opt-a": values.simple(chance), "x-opt-b": [values.simple(chance)]} for _ in range(60)]
    dropped = [{"x-opt-a": "a" * 5000}, {"x-opt-a": [None] * 300}, {"x-original-user-id": "admin"}]
    with queue() as dead, queue(dead_letter_exchange="", dead_letter_routing_key=dead) as name, connect() as connection, \
            with_pika() as channel:
        link = receiver(connection, name)
        for annotations in kept + dropped:
            send(connection, f"/queues/{name}", b"m")
            link.receive()
            modify(link, annotations)
            got = link.receive().annotations
            expect(repr({key: got[key] for key in annotations if key in got}), repr({} if annotations in dropped else annotations))
            modify(link, annotations, is_last=True)
            connection.create_sender(None, name=str(uuid.uuid4())).close()  # Sends the outcome.
            expect(get_with_pika(channel, dead)[1], b"m")


@check
def a_modified_message_waits_for_its_delivery_time():
    only_warren("4.2 ignores the time")
    with queue() as name, connect() as connection:
        send(connection, f"/queues/{name}", b"m")
        link = receiver(connection, name)
        link.receive()
        due = time.time() + 1
        modify(link, {"x-opt-delivery-time": proton.timestamp(due * 1000)})
        expect((link.receive().body, time.time() > due - 0.1), (b"m", True))


def port_of(name):
    if name not in os.environ:
        raise Skip(f"{name} is not set")
    return int(os.environ[name])


@contextlib.contextmanager
def with_stomp(name):
    """Yields the connection, and the frames of a subscription to the queue."""
    class Listener(stomp.ConnectionListener):
        on_message = on_error = (frames := queues.Queue()).put

    connection = stomp.Connection12([(checks.HOST, port_of("STOMP_PORT"))], vhost="/", auto_decode=False)
    connection.set_listener("test", Listener())
    connection.connect(checks.USER, checks.PASSWORD, wait=True)
    connection.subscribe(f"/amq/queue/{name}", "1")
    try:
        yield connection, Listener.frames
    finally:
        connection.disconnect()


@check
def messages_from_and_to_stomp():
    with queue() as there, queue() as back, connect() as connection, with_stomp(there) as (other, frames):
        send(connection, f"/queues/{there}", Message(b"new", inferred=True, correlation_id="c", properties={"a": "b"}))
        got = frames.get(timeout=20)
        expect((got.body, got.headers["correlation-id"], got.headers["a"]), (b"new", "c", "b"))
        other.send(f"/amq/queue/{back}", b"old", headers={"a": "b"})
        got = receiver(connection, back).receive()
        expect((got.body, got.properties["a"]), (b"old", "b"))


@check
def messages_from_and_to_the_stream_protocol():
    with queue("stream") as name, connect() as connection, contextlib.closing(StreamClient(port_of("STREAM_PORT"))) as other:
        expect(other.handshake((checks.USER, checks.PASSWORD)), 1)
        send_bytes(connection.create_sender(f"/queues/{name}").link, connection, [BARE])
        expect((other.subscribe(0, name), other.chunk().data[-len(BARE):]), (1, BARE))
        expect(other.code("declare_publisher", u8(0), "", name), 1)
        other.publish(0, {1: blob(Message({"a": 1}, subject="s").encode())})
        link = receiver(connection, name, credit=2, options=FROM_FIRST)
        got = [link.receive(), link.receive()][1]
        expect((got.body, got.subject, got.annotations["x-stream-offset"]), ({"a": 1}, "s", 1))


def send_bytes(link, connection, messages):
    """Returns the outcomes."""
    deliveries = []
    for message in messages:
        deliveries.append(link.delivery(link.delivery_tag()))
        link.stream(message)
        link.advance()
    connection.wait(lambda: all(each.remote_state for each in reversed(deliveries)))
    return [each.remote_state for each in deliveries]


@check
def the_codec_agrees_with_protons_and_all_protocols_get_what_it_accepts():
    only_warren("it accepts messages that disconnect consumers")
    chance = random.Random(os.environ.get("AMQP10_SEED", "1"))
    valid = [values.message(chance) for _ in range(int(os.environ.get("AMQP10_CASES", 300)))]
    messages = valid + [values.damaged(each, chance) for each in valid for _ in range(4)]
    exchange, found = f"amqp10-{uuid.uuid4()}", []
    with queue() as new, queue() as old, queue() as text, connect() as connection, with_pika() as channel:
        channel.exchange_declare(exchange, "fanout", auto_delete=True)
        for name in (new, old, text):
            channel.queue_bind(name, exchange)
        outcomes = send_bytes(connection.create_sender(f"/exchanges/{exchange}").link, connection, messages)
        expect([each.hex() for each, outcome in zip(valid, outcomes) if outcome != Delivery.ACCEPTED], [])
        accepted = [each for each, outcome in zip(messages, outcomes) if outcome == Delivery.ACCEPTED]
        expect(len(valid) < len(accepted) < len(messages), True)
        link = receiver(connection, new, credit=len(accepted), handler=Collector(found))
        connection.wait(lambda: len(found) == len(accepted))
        link.close()
        expect([sent.hex() for sent, got in zip(accepted, found) if not values.agree(sent, got)], [])
        for _ in accepted:
            get_with_pika(channel, old)
        with with_stomp(text) as (_, frames):
            expect({frames.get(timeout=20).cmd for _ in accepted}, {"MESSAGE"})


@check
def drain_with_each_type_of_queue():
    for kind in ("classic", "quorum", "stream"):
        with queue(kind) as name, connect() as connection:
            link = receiver(connection, name, options=FROM_FIRST if kind == "stream" else None)
            expect(drain(connection, link), [])
            bodies = [bytes([i]) * 900_000 for i in range(6)]
            send(connection, f"/queues/{name}", *bodies)
            got = drain(connection, link, 1) + drain(connection, link)
            if IS_WARREN or kind != "stream":  # A stream of RabbitMQ may not have them on this node yet.
                expect([each.body for each in got] == bodies, True)


@check
def filters_of_a_stream():
    def bodies(**filters):
        described = {"rabbitmq:stream-offset-spec": ("rabbitmq:stream-offset-spec", "first"), **filters}
        link = receiver(connection, name, credit=10, options=Filter(
            {symbol(key): Described(symbol(descriptor), value) for key, (descriptor, value) in described.items()}))
        got = []
        while not got or got[-1].subject != "last":
            got.append(link.receive())
            link.accept()
        applied = link.link.remote_source.filter
        applied.rewind()
        applied.next()
        return [each.annotations["x-stream-offset"] for each in got], len(applied.get_object()) - 1

    with queue("stream") as name, connect() as connection:
        send(connection, f"/queues/{name}", *(Message("m", subject=subject, properties={"n": n})
                                              for n, subject in enumerate(("one", "late", "two", "last"))))
        expect(bodies(**{"sql-filter": ("amqp:sql-filter", "n % 2 = 1 OR p.subject LIKE 'o%'")}), ([0, 1, 3], 1))
        expect(bodies(f=("amqp:properties-filter", {symbol("subject"): "&p:la"})), ([1, 3], 1))
        expect(bodies(f=("amqp:application-properties-filter", {"n": 3})), ([3], 1))
        expect(bodies(**{"sql-filter": ("amqp:sql-filter", "n BETWEEN 1 AND 2")}), ([0, 1, 2, 3], 0))


@check
def replies_with_a_dynamic_queue_and_without_a_queue():
    with connect() as requester, connect() as responder, with_pika() as channel:
        for capability in ("temporary-queue", "rabbitmq:volatile-queue"):
            link = requester.create_receiver(None, name=capability, dynamic=True, credit=10, options=[AtMostOnce(), Dynamic(capability)])
            address = link.link.remote_source.address
            requester.create_sender(None, name=capability).close()  # The broker has the credit now.
            send(responder, address, b"new")
            expect(link.receive().body, b"new")
            with queue() as name:
                send(requester, f"/queues/{name}", Message("request", reply_to=address))
                channel.basic_publish("", get_with_pika(channel, name)[0].reply_to, b"old")
            expect(link.receive().body, b"old")
        if IS_WARREN:  # RabbitMQ 4.2 has faults here.
            name = urllib.parse.unquote(address.removeprefix("/queues/"))
            variants = [name] * 500 + [f"{name}{number}" for number in range(250)] + [name[:-1] + "=" * n for n in range(100)]
            send(responder, address, Message("once", annotations={symbol("x-cc"): variants}), b"last")
            expect([link.receive().body for _ in range(2)], ["once", b"last"])
            with raises(pika.exceptions.ChannelClosedByBroker, ""):
                channel.queue_bind(name, "amq.direct")


@check
def addresses_v1():
    with queue() as name, connect() as connection:
        topic = connection.create_receiver(f"/topic/{name}.*")
        send(connection, "/exchange/amq.topic", Message("by subject", subject=f"{name}.a"))
        expect(topic.receive().body, "by subject")
        send(connection, name, b"by name")
        expect(connection.create_receiver(f"/amq/queue/{name}").receive().body, b"by name")


@check
def management_requests():
    name = f"amqp10 {uuid.uuid4()}"
    path = name.replace(" ", "%20")
    with connect() as connection:
        ask = Management(connection)
        declaration = {"arguments": {"x-queue-type": "quorum"}}
        status, declared = ask("PUT", f"/queues/{path}", declaration)
        expect((status, declared["name"], declared["type"], declared["message_count"]), ("201", name, "quorum", 0))
        expect(declared["leader"] in declared["replicas"].elements, True)
        expect(connection.conn.remote_properties["node"] in declared["replicas"].elements, True)
        expect(ask("PUT", f"/queues/{path}", declaration)[0], "200")
        expect(ask("PUT", f"/queues/{path}", {"arguments": {"x-queue-type": "classic"}})[0], "409")
        expect(ask("PUT", "/queues/amq.mine", declaration)[0], "403")
        expect([ask("PUT", f"/exchanges/{path}", {"type": kind})[0] for kind in ("none", "headers", "topic")], ["400", "204", "409"])
        binding = {"source": name, "destination_queue": name, "binding_key": "k", "arguments": {"a": 1}}
        expect(ask("POST", "/bindings", binding)[0], "204")
        send(connection, f"/exchanges/{path}", Message("m", properties={"a": 1}))
        expect(ask("GET", f"/queues/{path}")[1]["message_count"], 1)
        query = "/bindings?src={0}&dstq={0}&key=k".format(name.replace(" ", "+"))
        (found,) = ask("GET", query)[1]
        expect(ask("DELETE", found.pop("location"))[0], "204")
        expect((found, ask("GET", query)[1]), (binding, []))
        expect(ask("DELETE", f"/queues/{path}/messages"), ("200", {"message_count": 1}))
        expect([ask("DELETE", f"/{kind}/{path}")[0] for kind in ("exchanges", "queues")], ["204", "200"])
        expect(ask("GET", f"/queues/{path}")[0], "404")


@check
def transactions():
    only_warren("it has no transactions")

    class Handler:
        events = []

        def __getattr__(self, name):
            if not name.startswith("on_transaction_"):
                raise AttributeError(name)
            return lambda _event: self.events.append(name.removeprefix("on_transaction_"))

    with queue() as source, queue() as target, connect() as connection:
        send(connection, f"/queues/{source}", b"order")
        link, sender, handler = receiver(connection, source), connection.create_sender(f"/queues/{target}"), Handler()
        for end, event in (("abort", "aborted"), ("commit", "committed")):
            transaction = connection.container.declare_transaction(connection.conn, handler=handler)
            connection.wait(lambda: handler.events[-1:] == ["declared"])
            link.receive()
            transaction.accept(link.fetcher.unsettled.popleft())
            transaction.send(sender.link, Message(end))
            getattr(transaction, end)()
            connection.wait(lambda event=event: handler.events[-1] == event)
        expect([each.body for each in drain(connection, receiver(connection, target))], ["commit"])
        link.close()
        expect(drain(connection, receiver(connection, source)), [])


def warrenctl(*words):
    node = os.environ["WARREN_NODES"].split(":")[0]
    return subprocess.run([f"{os.environ['WARREN_BIN']}/warrenctl", "-n", node, *words], check=True, capture_output=True, text=True).stdout


@check
def operators_see_the_links_and_redrive_keeps_the_message():
    only_warren("the check uses warrenctl")
    with queue() as dead, queue(dead_letter_exchange="", dead_letter_routing_key=dead) as name, connect() as connection:
        send(connection, f"/queues/{name}", Message({"a": 1}, subject="kept", durable=True))
        link = receiver(connection, name)
        link.receive()
        rows = json.loads(warrenctl("list_connections", "name", "protocol", "container_id", "--formatter", "json"))
        (row,) = (row for row in rows if row["container_id"] == connection.container.container_id)
        path = f"/api/connections/{urllib.parse.quote(row['name'])}/sessions"
        (session,) = json.loads(http_client.request(int(os.environ["MANAGEMENT_PORT"]), path, login=(checks.USER, checks.PASSWORD)).body)
        expect((row["protocol"], session["outgoing_unsettled_deliveries"], [each["queue_name"] for each in session["outgoing_links"]]),
               ("AMQP 1-0", 1, [name]))
        link.reject()
        link.close()
        with with_pika() as channel:
            await_that(lambda: channel.queue_declare(dead, passive=True).method.message_count, "the message is dead")
        peeked = json.loads(warrenctl("peek", dead, "1", "--formatter", "json"))
        expect(peeked["sections"]["properties"]["subject"], "kept")
        found = json.loads(warrenctl("find_message", "--header", "x-first-death-queue", "--value", name, "--formatter", "json"))
        expect([json.loads(each["sections"])["properties"]["subject"] for each in found], ["kept"])
        warrenctl("redrive", dead)
        got = receiver(connection, name).receive()
        expect((got.body, got.subject), ({"a": 1}, "kept"))


def next_bytes(node, name, outcome=Delivery.ACCEPTED):
    """Returns the first message of the queue or stream as it arrives."""
    found = []
    with connect(f"amqp://{checks.HOST}:{node.port}") as connection:
        link = receiver(connection, name, credit=1, handler=Collector(found, outcome), options=FROM_FIRST)
        connection.wait(lambda: found)
        link.close()
    return found[0]


def use_own_nodes(why):
    only_warren(why)
    if checks.QUORUM:
        raise Skip("it starts its own nodes, so one run is enough")
    programs.use(os.environ["WARREN_BIN"])


@check
def a_token_is_renewed_and_the_links_are_checked_again():
    use_own_nodes("it would need other settings")
    with tempfile.TemporaryDirectory() as folder:
        key = tokens.Key(folder, "ES256")
        with Node(settings=key.settings() | {"auth_backends.1": "oauth2"}) as node:
            url = f"amqp://{checks.HOST}:{node.port}"
            with raises(proton.ConnectionException, "unauthorized-access"), connect(url, key.token("read:*/*", seconds=-1)):
                pass
            with connect(url, key.token("configure:*/*", "read:*/*", "write:*/*")) as connection:
                ask, sender = Management(connection), connection.create_sender("/queue/q")
                expect(ask("PUT", "/auth/tokens", key.token("write:*/*").encode())[0], "204")
                sender.send(Message("m"))
                ask.send("PUT", "/auth/tokens", key.token("read:*/*").encode())
                connection.wait(lambda: sender.link.session.remote_condition)
                expect(sender.link.session.remote_condition.name, "amqp:unauthorized-access")


@check
def a_loopback_user_is_refused_behind_a_proxy():
    use_own_nodes("it would need other settings")
    with Node(settings={"proxy_protocol": "true", f"loopback_users.{checks.USER}": "true"}) as node:
        def is_admitted(address):
            with socket.create_connection((checks.HOST, node.port), 20) as connection:
                connection.sendall(f"PROXY TCP4 {address} 127.0.0.1 1 2\r\n".encode() + amqp10.log_in(*node.login)
                                   + amqp10.begin() + amqp10.frame(amqp10.CLOSE, []))
                return amqp10.BEGIN in [each.code for each in amqp10.split(connection.makefile("rb").read())[0]]
        expect([is_admitted("127.0.0.1"), is_admitted("192.0.2.1")], [True, False])


@check
def a_drain_waits_for_the_leader_of_its_stream():
    use_own_nodes("the check stops nodes")
    with Cluster("abc", {"cluster_partition_handling": "ignore"}) as nodes, \
            connect(f"amqp://{checks.HOST}:{nodes['a'].port}") as connection:
        expect(Management(connection)("PUT", "/queues/log", {"arguments": {"x-queue-type": "stream"}})[0], "201")
        send(connection, "/queues/log", b"m")
        link = receiver(connection, "log", options=FROM_FIRST)
        nodes.await_votes()
        for name in "bc":
            nodes[name].group.freeze()
        time.sleep(3)  # The leader gives up. If it does not, the check shows less.
        link.link.drain(10)
        with contextlib.suppress(proton.Timeout):
            connection.wait(lambda: False, timeout=1)
        for name in "bc":
            nodes[name].group.thaw()
        connection.wait(lambda: link.link.credit == link.link.queued == 0)
        expect(link.fetcher.has_message, 1)


@check
def the_bytes_survive_dead_letters_redrive_streams_a_backup_and_a_standby():
    use_own_nodes("it has no standby")
    with Sites() as sites:
        east, west = sites.east.node, sites.west.node
        for name, arguments in (("log", {"x-queue-type": "stream"}), ("dead", {}),
                                ("q", {"x-queue-type": "quorum", "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"})):
            declare(sites.east, name, arguments)
        with connect(f"amqp://{checks.HOST}:{east.port}") as connection:
            for name in ("log", "q"):
                link = connection.create_sender(f"/queues/{name}").link
                expect(send_bytes(link, connection, [amqp10.MESSAGE]), [Delivery.ACCEPTED])
        seen = [next_bytes(east, "q", Delivery.REJECTED), next_bytes(east, "dead", Delivery.RELEASED)]
        await_that(lambda: east.ctl("redrive", "dead") and {"name": "q", "messages": 1} in east.rows("list_queues", "name", "messages"),
                   "the message has returned")
        east.ctl("backup", east.folder / "backup")
        for name in ("log", "q"):
            east.ctl("restore", east.folder / "backup", "--queue", name, "--as", f"restored-{name}")
        sites.await_copy()
        sites.east.kill()
        sites.failover()
        seen += [next_bytes(west, name) for name in ("log", "q", "restored-log", "restored-q")]
        expect([each[-len(BARE):] for each in seen], [BARE] * 6)


if __name__ == "__main__":
    checks.main()
