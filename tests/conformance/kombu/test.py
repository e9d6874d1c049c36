"""Tests kombu with py-amqp, and celery with a worker process."""

import contextlib
import importlib.util
import os
import pathlib
import ssl
import subprocess
import sys
import uuid

import celery
import kombu

from tests.conformance import checks
from tests.conformance.checks import Skip, check, expect

HERE = pathlib.Path(__file__).parent


def connect(**more):
    port = more.pop("port", checks.PORT)
    return kombu.Connection(hostname=checks.HOST, port=port, userid=checks.USER,
                            password=more.pop("password", checks.PASSWORD), virtual_host="/",
                            transport="pyamqp", **more)


def simple(connection):
    """Returns a SimpleQueue that is deleted with its consumer, or a quorum queue."""
    return connection.SimpleQueue(name(), queue_opts={"auto_delete": not checks.QUORUM},
                                  exchange_opts={"auto_delete": True})


def name():
    return f"conformance-kombu-{uuid.uuid4()}"


@check
def refuses_a_wrong_password():
    connection = connect(password="wrong")
    try:
        connection.connect()
    except Exception as error:  # kombu passes on the exceptions of py-amqp.
        expect(type(error).__name__, "AccessRefused")
        return
    raise AssertionError("AccessRefused was expected")


@check
def sends_and_receives_objects():
    with connect() as connection, simple(connection) as queue:
        for n in range(20):
            queue.put({"n": n, "list": [1, "two", None], "text": "ünï"}, headers={"h": n})
        for n in range(20):
            message = queue.get(timeout=10)
            expect(message.payload, {"n": n, "list": [1, "two", None], "text": "ünï"})
            expect(message.headers["h"], n)
            message.ack()
        expect(queue.qsize(), 0)


@check
def confirms_publishes():
    with connect(transport_options={"confirm_publish": True}) as connection:
        channel = connection.channel()
        queue = kombu.Queue(name(), durable=True, channel=channel)
        queue.declare()
        producer = kombu.Producer(channel)
        for n in range(20):
            producer.publish(str(n), routing_key=queue.name, delivery_mode=2)
        expect(channel.queue_declare(queue.name, passive=True).message_count, 20)
        queue.delete()


@check
def routes_by_topic_and_requeues():
    with connect() as connection:
        exchange = kombu.Exchange(name(), "topic", durable=False, auto_delete=True)
        queue = kombu.Queue(name(), exchange, routing_key="a.*", durable=False, auto_delete=True)
        seen = []

        def on_message(body, message):
            seen.append((body, message.delivery_info["redelivered"]))
            if len(seen) == 1:
                message.requeue()
            else:
                message.ack()

        with connection.Producer() as producer, connection.Consumer(queue, callbacks=[on_message]):
            producer.publish("x", exchange=exchange, routing_key="b.c")
            producer.publish("y", exchange=exchange, routing_key="a.b")
            while len(seen) < 2:
                connection.drain_events(timeout=10)
        expect(seen, [("y", False), ("y", True)])


@check
def compresses_and_carries_large_bodies():
    with connect() as connection, simple(connection) as queue:
        queue.put("x" * 2_000_000, compression="zlib")
        queue.put("y" * 2_000_000)
        for letter in "xy":
            message = queue.get(timeout=10)
            expect(message.payload == letter * 2_000_000, True)
            message.ack()


@check
def honours_priorities():
    with connect() as connection:
        channel = connection.channel()
        queue = kombu.Queue(name(), max_priority=10, channel=channel, auto_delete=True)
        queue.declare()
        producer = kombu.Producer(channel)
        for priority in (1, 9, 5):
            producer.publish(str(priority), routing_key=queue.name, priority=priority)
        seen = []
        while len(seen) < 3:
            message = queue.get(no_ack=True)
            if message is not None:
                seen.append(message.payload)
        expect(seen, ["9", "5", "1"])
        queue.delete()


@check
def beats_when_asked():
    with connect(heartbeat=2) as connection:
        connection.connect()
        for _ in range(4):
            connection.heartbeat_check()
            try:
                connection.drain_events(timeout=0.5)
            except TimeoutError:
                pass
        connection.channel()


@check
def speaks_tls():
    if not checks.TLS_PORT:
        raise Skip("no TLS port was given")
    options = {"ca_certs": checks.CA_FILE, "cert_reqs": ssl.CERT_REQUIRED,
               "server_hostname": "localhost"}
    with connect(port=checks.TLS_PORT, ssl=options) as connection:
        connection.channel()


@contextlib.contextmanager
def worker(module="tasks"):
    """Runs a worker process for this module. Yields its tasks."""
    os.environ["CONFORMANCE_QUEUE"] = name()
    spec = importlib.util.spec_from_file_location(module, HERE / f"{module}.py")
    tasks = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(tasks)
    process = subprocess.Popen(
        [sys.executable, "-m", "celery", "-A", module, "worker", "--pool", "solo",
         "--loglevel", "error", "--hostname", f"{os.environ['CONFORMANCE_QUEUE']}@localhost"],
        cwd=HERE, stdout=subprocess.DEVNULL, env={**os.environ, "PYTHONDONTWRITEBYTECODE": "1"})
    try:
        yield tasks
    finally:
        process.terminate()
        process.wait(30)
        with tasks.app.connection_for_write() as connection:
            for queue in tasks.app.conf.task_queues:
                connection.default_channel.queue_delete(queue.name)


@check
def celery_runs_tasks():
    with worker() as tasks:
        results = [tasks.add.delay(n, n) for n in range(20)]
        expect([result.get(timeout=30) for result in results], [2 * n for n in range(20)])
        expect(tasks.fragile.delay().get(timeout=30), 2)
        expect(tasks.add.apply_async((1, 2), countdown=0.1, priority=3).get(timeout=30), 3)
        expect(celery.chain(tasks.add.s(1, 1), tasks.add.s(5))().get(timeout=30), 7)
        expect([list(each.values())[0] for each in tasks.app.control.ping(timeout=5, limit=1)],
               [{"ok": "pong"}])


@check
def celery_with_default_settings_serves_three_queues():
    with worker("many_queues") as tasks:
        results = [tasks.add.apply_async((n, n), queue=queue)
                   for n in range(10) for queue in tasks.QUEUES]
        expect([result.get(timeout=30) for result in results],
               [2 * n for n in range(10) for _ in tasks.QUEUES])


checks.main()
