"""Tests pika with its blocking connection."""

import decimal
import ssl
import time
import uuid
from datetime import datetime

import pika
import pika.exceptions

import tests.conformance.pika.streams  # noqa: F401 (it registers its checks)
from tests.conformance import checks
from tests.conformance.checks import Skip, check, expect


def parameters(**more):
    credentials = pika.PlainCredentials(more.pop("user", checks.USER),
                                        more.pop("password", checks.PASSWORD))
    return pika.ConnectionParameters(checks.HOST, more.pop("port", checks.PORT),
                                     credentials=credentials, **more)


class Session:
    """A connection with a channel and its own queues."""

    def __init__(self, **more):
        self.connection = pika.BlockingConnection(parameters(**more))
        self.channel = self.connection.channel()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.connection.is_open:
            self.connection.close()

    def queue(self, arguments=None):
        """Returns an exclusive queue, or a quorum queue if no priorities are needed."""
        if checks.QUORUM and "x-max-priority" not in (arguments or {}):
            # Only exclusive queues get their names from the server.
            name = f"conformance-pika-{uuid.uuid4()}"
            self.channel.queue_declare(name, durable=True, arguments=arguments)
            return name
        return self.channel.queue_declare("", exclusive=True, arguments=arguments).method.queue

    def get(self, queue, auto_ack=True):
        """Returns the next message of a queue. Waits until there is one."""
        for _ in range(2000):
            method, properties, body = self.channel.basic_get(queue, auto_ack)
            if method is not None:
                return method, properties, body
            self.connection.sleep(0.002)
        raise AssertionError(f"nothing comes to {queue}")


def refused(exception, code, action):
    try:
        action()
    except exception as error:
        expect(getattr(error, "reply_code", code), code)
        return
    raise AssertionError(f"{exception.__name__} was expected")


@check
def refuses_a_wrong_password():
    refused(pika.exceptions.ProbableAuthenticationError, 403,
            lambda: pika.BlockingConnection(parameters(password="wrong")))


@check
def refuses_an_unknown_vhost():
    refused(pika.exceptions.ProbableAccessDeniedError, 530,
            lambda: pika.BlockingConnection(parameters(virtual_host="no-such-vhost")))


def has_quorum_queues_by_default():
    with Session() as s:
        queue = s.queue()
        s.channel.queue_declare(queue, durable=True, arguments={"x-queue-type": "quorum"})
        refused(pika.exceptions.ChannelClosedByBroker, 406, lambda: s.channel.queue_declare(
            queue, durable=True, arguments={"x-queue-type": "classic"}))


if checks.QUORUM:
    check(has_quorum_queues_by_default)


@check
def publishes_with_confirms_and_consumes():
    with Session() as s:
        queue = s.queue()
        s.channel.confirm_delivery()
        for n in range(50):
            s.channel.basic_publish("", queue, str(n).encode(),
                                    pika.BasicProperties(delivery_mode=2), mandatory=True)
        seen = []
        for method, _, body in s.channel.consume(queue, inactivity_timeout=10):
            seen.append(int(body))
            s.channel.basic_ack(method.delivery_tag)
            if len(seen) == 50:
                break
        s.channel.cancel()
        expect(seen, list(range(50)))
        expect(s.channel.queue_declare(queue, passive=True).method.message_count, 0)


@check
def returns_what_has_no_route():
    with Session() as s:
        s.channel.confirm_delivery()
        try:
            s.channel.basic_publish("", "nobody-is-there", b"x", mandatory=True)
        except pika.exceptions.UnroutableError as error:
            expect(error.messages[0].body, b"x")
            return
    raise AssertionError("UnroutableError was expected")


@check
def redelivers_what_is_rejected():
    with Session() as s:
        queue = s.queue()
        s.channel.basic_publish("", queue, b"x")
        method, _, _ = s.get(queue, auto_ack=False)
        expect(method.redelivered, False)
        s.channel.basic_reject(method.delivery_tag, requeue=True)
        method, _, _ = s.get(queue, auto_ack=False)
        expect(method.redelivered, True)
        s.channel.basic_nack(method.delivery_tag, requeue=False)
        expect(s.channel.basic_get(queue)[0], None)


@check
def recovers_what_is_unacked():
    with Session() as s:
        queue = s.queue()
        s.channel.basic_publish("", queue, b"x")
        s.get(queue, auto_ack=False)
        s.channel.basic_recover(requeue=True)
        expect(s.get(queue)[0].redelivered, True)


@check
def commits_and_rolls_back():
    with Session() as s:
        queue = s.queue()
        s.channel.tx_select()
        s.channel.basic_publish("", queue, b"lost")
        s.channel.tx_rollback()
        s.channel.basic_publish("", queue, b"kept")
        s.channel.tx_commit()
        expect(s.get(queue)[2], b"kept")
        s.channel.tx_commit()
        expect(s.channel.basic_get(queue)[0], None)


@check
def routes_by_every_kind_of_exchange():
    with Session() as s:
        queue = s.queue()
        for kind, key, arguments, hit, miss in (
                ("direct", "a", None, ("a", None), ("b", None)),
                ("topic", "*.b.#", None, ("a.b.c", None), ("b", None)),
                ("fanout", "", None, ("anything", None), None),
                ("headers", "", {"x-match": "any", "k": 1}, ("", {"k": 1}), ("", {"k": 2}))):
            exchange = f"conformance-{kind}"
            s.channel.exchange_declare(exchange, kind, auto_delete=True)
            s.channel.queue_bind(queue, exchange, key, arguments)
            for target in filter(None, (miss, hit)):
                s.channel.basic_publish(exchange, target[0], kind.encode(),
                                        pika.BasicProperties(headers=target[1]))
            method, _, body = s.get(queue)
            expect((body, method.exchange, method.routing_key),
                   (kind.encode(), exchange, hit[0]))
            expect(s.channel.basic_get(queue)[0], None)
            s.channel.queue_unbind(queue, exchange, key, arguments)


@check
def binds_exchanges_to_exchanges():
    with Session() as s:
        queue = s.queue()
        s.channel.exchange_declare("conformance-source", "topic", auto_delete=True)
        s.channel.exchange_declare("conformance-target", "fanout")
        s.channel.exchange_bind("conformance-target", "conformance-source", "a.#")
        s.channel.queue_bind(queue, "conformance-target")
        s.channel.basic_publish("conformance-source", "a.b", b"x")
        expect(s.get(queue)[2], b"x")
        s.channel.exchange_unbind("conformance-target", "conformance-source", "a.#")
        s.channel.exchange_delete("conformance-target")


@check
def keeps_headers_of_every_type():
    with Session() as s:
        queue = s.queue()
        headers = {"bool": True, "int": -5, "long": 2**40, "text": "ünï", "bytes": b"\x00\xff",
                   "none": None, "list": [1, "two", [3]], "table": {"a": {"b": "c"}},
                   "decimal": decimal.Decimal("3.14"), "time": datetime(2024, 1, 2, 3, 4, 5)}
        properties = pika.BasicProperties(
            content_type="text/plain", content_encoding="utf-8", headers=headers, priority=3,
            correlation_id="c", reply_to="r", expiration="60000", message_id="m", timestamp=123,
            type="t", user_id=checks.USER, app_id="a", cluster_id="cl", delivery_mode=2)
        s.channel.basic_publish("", queue, b"x", properties)
        expect(s.get(queue)[1], properties)


@check
def carries_large_bodies():
    with Session() as s:
        queue = s.queue()
        body = bytes(range(256)) * 8192
        s.channel.basic_publish("", queue, body)
        expect(s.get(queue)[2] == body, True)


@check
def has_many_channels():
    with Session() as s:
        queue = s.queue()
        channels = [s.connection.channel() for _ in range(100)]
        for channel in channels:
            channel.basic_publish("", queue, b"x")
        for _ in channels:
            s.get(queue)
        for channel in channels:
            channel.close()


@check
def limits_by_prefetch():
    with Session() as s:
        queue = s.queue()
        seen = []
        s.channel.basic_qos(prefetch_count=2)
        s.channel.basic_consume(queue, lambda ch, method, p, body: seen.append(method.delivery_tag))
        for _ in range(5):
            s.channel.basic_publish("", queue, b"x")
        while len(seen) < 2:
            s.connection.process_data_events(1)
        while s.channel.queue_declare(queue, passive=True).method.message_count < 3:
            pass  # Messages published without confirms may not be counted yet.
        s.connection.process_data_events(0)
        expect(len(seen), 2)
        s.channel.basic_ack(seen[-1], multiple=True)
        while len(seen) < 4:
            s.connection.process_data_events(1)


@check
def says_when_a_queue_is_deleted():
    with Session() as s, Session() as other:
        queue = "conformance-pika-notify"
        s.channel.queue_declare(queue)
        told = []
        s.channel.add_on_cancel_callback(told.append)
        s.channel.basic_consume(queue, lambda *_: None)
        other.channel.queue_delete(queue)
        while not told:
            s.connection.process_data_events(1)
        expect(told[0].method.NAME, "Basic.Cancel")


@check
def refuses_others_an_exclusive_queue():
    with Session() as s, Session() as other:
        queue = s.channel.queue_declare("", exclusive=True).method.queue
        refused(pika.exceptions.ChannelClosedByBroker, 405,
                lambda: other.channel.queue_declare(queue, passive=True))


@check
def closes_one_channel_for_a_soft_error():
    with Session() as s:
        refused(pika.exceptions.ChannelClosedByBroker, 404,
                lambda: s.channel.queue_declare("no-such-queue", passive=True))
        channel = s.connection.channel()
        channel.queue_declare("", exclusive=True)
        refused(pika.exceptions.ChannelClosedByBroker, 406,
                lambda: channel.exchange_declare("amq.direct", "fanout", durable=True))


@check
def dead_letters_what_expires():
    with Session() as s:
        target = s.queue()
        source = s.queue({"x-message-ttl": 20, "x-dead-letter-exchange": "",
                          "x-dead-letter-routing-key": target})
        s.channel.basic_publish("", source, b"x", pika.BasicProperties(headers={"mine": 1}))
        headers = s.get(target)[1].headers
        expect(headers["mine"], 1)
        death = headers["x-death"][0]
        expect((death["reason"], death["queue"], death["count"], death["routing-keys"]),
               ("expired", source, 1, [source]))


@check
def orders_by_priority():
    with Session() as s:
        queue = s.queue({"x-max-priority": 5})
        s.channel.confirm_delivery()
        for priority in (1, 5, 3):
            s.channel.basic_publish("", queue, str(priority).encode(),
                                    pika.BasicProperties(priority=priority))
        expect([s.get(queue)[2] for _ in range(3)], [b"5", b"3", b"1"])


@check
def answers_by_direct_reply_to():
    with Session() as s, Session() as server:
        queue = server.queue()
        answers = []
        s.channel.basic_consume("amq.rabbitmq.reply-to", lambda c, m, p, body: answers.append(body),
                                auto_ack=True)
        s.channel.basic_publish("", queue, b"question",
                                pika.BasicProperties(reply_to="amq.rabbitmq.reply-to"))
        _, properties, body = server.get(queue)
        server.channel.basic_publish("", properties.reply_to, body + b" answered")
        while not answers:
            s.connection.process_data_events(1)
        expect(answers, [b"question answered"])


@check
def lives_on_heartbeats_alone():
    with Session(heartbeat=1) as s:
        # The connection must survive three heartbeat intervals without other traffic.
        s.connection.sleep(3)
        s.queue()


@check
def is_cut_off_when_it_stops_to_beat():
    s = Session(heartbeat=1)
    deadline = time.monotonic() + 15
    # Uses the socket directly, so that pika does not send heartbeats.
    sock = s.connection._impl._transport._sock
    sock.settimeout(15)
    while time.monotonic() < deadline:
        try:
            if not sock.recv(4096):
                return
        except BlockingIOError:
            time.sleep(0.05)
        except ConnectionResetError:
            return
    raise AssertionError("the connection is still open")


@check
def speaks_tls():
    if not checks.TLS_PORT:
        raise Skip("no TLS port was given")
    context = ssl.create_default_context(cafile=checks.CA_FILE)
    options = pika.SSLOptions(context, "localhost")
    with Session(port=checks.TLS_PORT, ssl_options=options) as s:
        queue = s.queue()
        s.channel.basic_publish("", queue, b"x" * 300000)
        expect(len(s.get(queue)[2]), 300000)


checks.main()
