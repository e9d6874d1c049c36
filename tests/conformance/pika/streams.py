"""The checks of streams over AMQP 0-9-1. test.py runs them."""

import contextlib
import datetime
import time
import uuid

import pika
import pika.exceptions

from tests.conformance import checks
from tests.conformance.checks import check, expect
from tests.harness.waiting import await_that


def connect():
    credentials = pika.PlainCredentials(checks.USER, checks.PASSWORD)
    return pika.BlockingConnection(pika.ConnectionParameters(checks.HOST, checks.PORT, credentials=credentials))


@contextlib.contextmanager
def stream(messages=0, **arguments):
    """Yields a channel with confirms, and a stream whose messages are their offsets."""
    name = f"conformance-stream-{uuid.uuid4()}"
    arguments = {"x-" + key.replace("_", "-"): value for key, value in arguments.items()}
    with connect() as connection:
        channel = connection.channel()
        channel.queue_declare(name, durable=True, arguments={"x-queue-type": "stream", **arguments})
        channel.confirm_delivery()
        for number in range(messages):
            channel.basic_publish("", name, str(number))
        try:
            yield channel, name
        finally:
            with connect() as other:
                other.channel().queue_delete(name)


class Reader(contextlib.AbstractContextManager):
    """A consumer on a connection of its own, which a cluster gives to another node."""

    def __init__(self, name, start=None, prefetch=100, **arguments):
        self.connection = connect()
        self.channel = self.connection.channel()
        self.channel.basic_qos(prefetch_count=prefetch)
        self.got = []
        arguments |= {} if start is None else {"x-stream-offset": start}
        self.channel.basic_consume(name, lambda _, *message: self.got.append(message), arguments=arguments)

    def __exit__(self, *_):
        self.connection.close()

    def wait(self, count):
        while len(self.got) < count:
            self.connection.process_data_events(0.1)
        return [properties.headers["x-stream-offset"] for _, properties, _ in self.got]


def first_offset(name, start):
    with Reader(name, start) as reader:
        return reader.wait(1)[0]


def refusal(action):
    """Returns the reply code with which the broker closes the channel or the connection."""
    connection = connect()
    try:
        action(connection.channel())
    except (pika.exceptions.ChannelClosedByBroker, pika.exceptions.ConnectionClosedByBroker) as error:
        return error.reply_code
    finally:
        if connection.is_open:
            connection.close()
    return None


@check
def stream_refuses_invalid_declarations():
    def declare(name="conformance-refused", arguments=None, **flags):
        return refusal(lambda channel: channel.queue_declare(
            name, **{"durable": True, **flags}, arguments={"x-queue-type": "stream", **(arguments or {})}))
    expect([declare(durable=False), declare(exclusive=True), declare(auto_delete=True), declare("")], [406] * 4)
    for key, value in [("x-max-age", "5d"), ("x-max-age", "0D"), ("x-max-age", 10), ("x-message-ttl", 1),
                       ("x-max-length", 1), ("x-stream-max-segment-size-bytes", -1), ("x-initial-cluster-size", 0)]:
        expect((key, declare(arguments={key: value})), (key, 406))


@check
def stream_refuses_what_only_queues_can_do():
    def consume(channel, prefetch=10, **options):
        channel.basic_qos(prefetch_count=prefetch)
        channel.basic_consume(name, lambda *_: None, **options)
    with stream() as (_, name):
        expect(refusal(lambda channel: channel.basic_get(name)), 540)
        expect(refusal(lambda channel: channel.queue_purge(name)), 540)
        expect(refusal(lambda channel: consume(channel, auto_ack=True)), 540)
        expect(refusal(lambda channel: consume(channel, prefetch=0)), 406)
        expect(refusal(lambda channel: consume(channel, arguments={"x-priority": 1})), 406)
        expect(refusal(lambda channel: consume(channel, arguments={"x-stream-offset": "yesterday"})), 406)


@check
def stream_starts_at_every_kind_of_offset():
    with stream(20) as (channel, name):
        past = datetime.datetime(2001, 1, 1)
        expect([first_offset(name, start) for start in ("first", "last", 0, 7, 19, "1h", past)], [0, 19, 0, 7, 19, 0, 0])
        with contextlib.ExitStack() as stack:
            readers = [stack.enter_context(Reader(name, start))
                       for start in (None, "next", 1000, datetime.datetime(2100, 1, 1))]
            channel.basic_publish("", name, "new")
            expect([reader.wait(1) for reader in readers], [[20]] * 4)


@check
def stream_starts_at_a_time():
    with stream(5) as (channel, name):
        second = int(time.time()) + 2  # The broker's clock may differ by less than a second.
        time.sleep(second + 1 - time.time())
        channel.basic_publish("", name, "late")
        expect(first_offset(name, datetime.datetime.fromtimestamp(second, datetime.timezone.utc)), 5)


@check
def stream_gives_one_credit_for_each_settlement():
    with stream(10) as (_, name), Reader(name, "first", prefetch=3) as reader:
        expect(reader.wait(3), [0, 1, 2])
        reader.channel.basic_ack(2)
        reader.channel.basic_nack(1, requeue=True)
        reader.channel.basic_reject(3, requeue=False)
        reader.wait(6)
        reader.channel.queue_declare(name, passive=True)
        reader.connection.process_data_events(0.1)
        expect(reader.wait(6), [0, 1, 2, 3, 4, 5])
        expect({method.redelivered for method, _, _ in reader.got}, {False})


@check
def stream_keeps_properties_and_large_bodies():
    sent = pika.BasicProperties(content_type="text/plain", delivery_mode=2, priority=3, correlation_id="c",
                                reply_to="r", message_id="m", timestamp=1700000000, type="t", app_id="a",
                                headers={"text": "v", "number": -5, "x-table": {"flag": True}})
    with stream() as (channel, name):
        channel.queue_bind(name, "amq.topic", name)
        channel.basic_publish("amq.topic", name, b"\0\xff" * 1_000_000, sent)
        with Reader(name, "first") as reader:
            reader.wait(1)
            method, properties, body = reader.got[0]
    sent.headers["x-stream-offset"] = 0
    expect((method.exchange, method.routing_key, vars(properties)), ("amq.topic", name, vars(sent)))
    expect(body == b"\0\xff" * 1_000_000, True)


@check
def stream_skips_chunks_by_filter():
    with stream() as (channel, name):
        for value in ("a", "b", None, "c", "a"):
            headers = {"x-stream-filter-value": value} if value else None
            channel.basic_publish("", name, "", pika.BasicProperties(headers=headers))
        for arguments, offsets in [({"x-stream-filter": "a"}, [0, 4]), ({"x-stream-filter": ["b", "c"]}, [1, 3]),
                                   ({"x-stream-filter": "c", "x-stream-match-unfiltered": True}, [2, 3])]:
            with Reader(name, "first", **arguments) as reader:
                expect(reader.wait(2), offsets)


@check
def stream_deletes_old_segments():
    with stream(max_length_bytes=10_000, stream_max_segment_size_bytes=1000) as (channel, name):
        for _ in range(100):
            channel.basic_publish("", name, "x" * 500)
        await_that(lambda: 75 <= first_offset(name, "first") <= 90, "about 10,000 bytes remain")


@check
def stream_takes_dead_letters():
    with stream() as (channel, name):
        source = channel.queue_declare("", exclusive=True, arguments={
            "x-message-ttl": 0, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": name}).method.queue
        channel.basic_publish("", source, "dead")
        with Reader(name, "first") as reader:
            reader.wait(1)
            _, properties, body = reader.got[0]
    death = properties.headers["x-death"][0]
    expect((body, death["reason"], death["queue"], death["count"]), (b"dead", "expired", source, 1))


@check
def stream_cancels_its_consumers_when_it_is_deleted():
    with stream(1) as (channel, name), Reader(name, "first") as reader:
        cancelled = []
        reader.channel.add_on_cancel_callback(cancelled.append)
        reader.wait(1)
        channel.queue_delete(name, if_unused=True, if_empty=True)
        while not cancelled:
            reader.connection.process_data_events(0.1)
