"""Clients and other activities whose behaviour an incident changes while they run."""

import contextlib
import itertools
import threading
import time

from chaos.hosts.witness import TROUBLE, Walker, ask
from tests.harness.amqp import wire

POISON = b"poison"
_TICK = 0.1  # Seconds between two batches of a producer.
_BODY = bytes(100)
# The methods that a worker sends for a delivery.
_ANSWERS = {"ack": [("basic.ack", {})],
            "ack all": [("basic.ack", {"multiple": True})],
            "ack twice": [("basic.ack", {})] * 2,
            "requeue": [("basic.reject", {"requeue": True})],
            "reject": [("basic.reject", {"requeue": False})],
            "nothing": []}


def named(name):
    """Returns the settings of a Client with this connection name."""
    return {"properties": {"connection_name": wire.Value("S", name)}}


def dead_letters_to(queue):
    return {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": queue}


def always(answer):
    return lambda frame: answer


def one_in(number, answer, otherwise="ack"):
    """Returns a worker's `answer` that gives this answer to one of so many deliveries."""
    deliveries = itertools.count(1)
    return lambda frame: otherwise if next(deliveries) % number else answer


def for_poison(answer):
    return lambda frame: answer if frame.body == POISON else "ack"


class Producer(Walker):
    """Publishes `rate` messages a second with confirms. It does not repeat refused messages."""

    def __init__(self, nodes, key, rate, exchange=""):
        super().__init__(nodes)
        self.rate, self.body, self.properties = rate, _BODY, {"delivery-mode": 2}
        self._exchange, self._key = exchange, key

    def work(self, client):
        ask(client, "confirm.select", {}, "confirm.select-ok")
        due, before = 0, time.monotonic()
        while not self._stops.wait(_TICK):
            now = time.monotonic()
            due, before = due + (now - before) * self.rate, now
            while due >= 1:
                client.publish(self._exchange, self._key, self.body, **self.properties)
                due -= 1
            while frame := client.next(0.001):
                if frame.name not in ("basic.ack", "basic.nack"):
                    raise EOFError(str(frame))


class Worker(Walker):
    """Consumes a queue, and needs `pause` seconds for each message. `answer(frame)` returns a key of _ANSWERS.
    While `hangs` is set, it keeps its connection and answers nothing."""

    def __init__(self, nodes, queue, pause=0, answer=always("ack"), prefetch=10, **settings):
        super().__init__(nodes, **settings)
        self.pause, self.answer, self.hangs = pause, answer, False
        self._queue, self._prefetch = queue, prefetch

    def work(self, client):
        ask(client, "basic.qos", {"prefetch-count": self._prefetch}, "basic.qos-ok")
        ask(client, "basic.consume", {"queue": self._queue}, "basic.consume-ok")
        while not self._stops.is_set():
            if self.hangs:
                self._stops.wait(_TICK)
                continue
            frame = client.next(0.5)
            self.keep_alive(client, frame)
            if frame is None:
                continue
            if frame.name != "basic.deliver":
                raise EOFError(str(frame))
            self._stops.wait(self.pause)
            for method, fields in _ANSWERS[self.answer(frame)]:
                client.say(method, {"delivery-tag": frame.fields["delivery-tag"], **fields})


class Repeater(threading.Thread):
    """Calls `action` every so many seconds, or as often as it can. An error of a client ends only that call."""

    def __init__(self, action, every):
        super().__init__(daemon=True)
        self._action, self._every = action, every
        self._stops = threading.Event()

    def run(self):
        due = time.monotonic()
        while not self._stops.wait(due - time.monotonic()):
            due = max(due + self._every, time.monotonic())
            with contextlib.suppress(*TROUBLE):
                self._action()

    def stop(self):
        self._stops.set()
        self.join()
