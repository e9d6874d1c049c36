"""Clients that continue through all faults, and then check that no confirmed message is lost."""

import itertools
import threading
import time

from tests.harness.amqp import wire
from tests.harness.amqp.client import Client
from tests.harness.amqp.player import Mismatch

TROUBLE = (OSError, wire.WireError, Mismatch, EOFError)
_WINDOW = 20  # Messages that wait for their confirms.
_PACE = 0.002


class Walker(threading.Thread):
    """A thread with one connection. After an error, it connects to the next node.

    `heartbeat` is the timeout of the connection in seconds. Unless it is 0, work() must call keep_alive().
    `settings` are those of Client."""

    def __init__(self, nodes, heartbeat=0, **settings):
        super().__init__(daemon=True)
        self._settings = settings
        self._heartbeat, self._sent_at, self._heard_at = heartbeat, 0, 0
        self._nodes = itertools.cycle(nodes)
        self._stops = threading.Event()

    def run(self):
        while not self._stops.is_set():
            client = None
            try:
                client = Client(next(self._nodes).server, heartbeat=self._heartbeat, **self._settings)
                self._heard_at = time.monotonic()
                self.work(client)
            except TROUBLE:
                self._stops.wait(0.05)  # A pause before the next attempt.
            finally:
                if client is not None:
                    client.connection.close()

    def stop(self):
        self._stops.set()
        self.join()

    def work(self, client):
        raise NotImplementedError

    def keep_alive(self, client, frame):
        """Exchanges heartbeats, and raises EOFError if the node is silent. `frame` is the result of client.next()."""
        if not self._heartbeat:
            return
        now = time.monotonic()
        if client.connection.inbox.pop("heartbeat", None) or frame is not None:
            self._heard_at = now
        if now - self._heard_at > 2 * self._heartbeat:
            raise EOFError("missed heartbeats")
        if now - self._sent_at > self._heartbeat / 2:
            client.connection.send(wire.frame(wire.HEARTBEAT, 0, b""))
            self._sent_at = now


def ask(client, method, fields, answer):
    frame = client.ask(method, fields)
    if frame is None or frame.name != answer:
        raise EOFError(f"{method} was answered by {frame}")
    return frame


def publish(client, queue, body, **properties):
    """Publishes a message and waits for its confirm."""
    client.publish("", queue, body, **properties)
    frame = client.next()
    if frame is None or frame.name != "basic.ack":
        raise EOFError(f"no confirm of a message to '{queue}', but {frame}")


class Publisher(Walker):
    """Publishes numbered messages with confirms."""

    def __init__(self, queue, nodes, arguments):
        super().__init__(nodes)
        self._queue, self._arguments = queue, arguments
        self._next = 0
        self.confirmed = {}  # Number of a message -> when it was confirmed, in seconds since 1970.

    def work(self, client):
        ask(client, "queue.declare", {"queue": self._queue, "durable": True,
                                       "arguments": self._arguments}, "queue.declare-ok")
        ask(client, "confirm.select", {}, "confirm.select-ok")
        waiting = {}  # Delivery tag -> number
        for tag in itertools.count(1):
            if self._stops.is_set() and not waiting:
                return
            if not self._stops.is_set():
                waiting[tag] = self._next
                client.publish("", self._queue, str(self._next).encode(),
                               **{"delivery-mode": 2, "message-id": str(self._next)})
                self._next += 1
            while waiting:
                # Wait for confirms if the window is full or no more messages will be published.
                is_full = len(waiting) >= _WINDOW or self._stops.is_set()
                frame = client.next(5 if is_full else _PACE)
                if frame is None and not is_full:
                    break
                self._settle(frame, waiting)

    def _settle(self, frame, waiting):
        if frame is None or frame.name not in ("basic.ack", "basic.nack"):
            raise EOFError(f"no confirm, but {frame}")
        last, now = frame.fields["delivery-tag"], time.time()
        tags = [tag for tag in waiting if tag <= last] if frame.fields["multiple"] else [last]
        for tag in tags:
            number = waiting.pop(tag)
            if frame.name == "basic.ack":
                self.confirmed[number] = now


class Consumer(Walker):
    """Consumes all messages of the queue, and acknowledges each. Without a `heartbeat`, it never leaves a host that has
    failed without closing the connection: it sends nothing while it waits."""

    def __init__(self, queue, nodes, heartbeat=0):
        super().__init__(nodes, heartbeat)
        self._queue = queue
        self.received = set()

    def work(self, client):
        ask(client, "basic.qos", {"prefetch-count": 100}, "basic.qos-ok")
        ask(client, "basic.consume", {"queue": self._queue}, "basic.consume-ok")
        while not self._stops.is_set():
            frame = client.next(0.2)
            self.keep_alive(client, frame)
            if frame is None:
                continue
            if frame.name != "basic.deliver":
                raise EOFError(str(frame))
            self.received.add(int(frame.body))
            client.say("basic.ack", {"delivery-tag": frame.fields["delivery-tag"]})


class Witness:
    """A queue with a publisher and a consumer that run all the time."""

    def __init__(self, nodes, queue, arguments=None, publish_to=None):
        self.queue = queue
        quorum = {"x-queue-type": wire.Value("S", "quorum")}
        self.publisher = Publisher(queue, publish_to or nodes,
                                   quorum if arguments is None else arguments)
        self.consumer = Consumer(queue, nodes)

    def start(self):
        self.publisher.start()
        self.consumer.start()

    def count(self):
        return len(self.publisher.confirmed)

    def judge(self, seconds=30):
        """Stops publishing and waits for the remaining messages. Returns the numbers of confirmed messages that are
        missing."""
        self.publisher.stop()
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            if self.publisher.confirmed.keys() <= self.consumer.received:
                break
            time.sleep(0.02)
        self.consumer.stop()
        return sorted(self.publisher.confirmed.keys() - self.consumer.received)
