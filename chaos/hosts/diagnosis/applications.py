"""Clients and other activities whose behaviour an incident changes while they run."""

import contextlib
import threading
import time

from chaos.hosts.witness import TROUBLE, Walker, ask

POISON = b"poison"
_TICK = 0.1  # Seconds between two batches of a producer.
_BODY = bytes(100)


class Producer(Walker):
    """Publishes `rate` messages a second with confirms. It does not repeat refused messages."""

    def __init__(self, nodes, key, rate, exchange=""):
        super().__init__(nodes)
        self.rate = rate
        self._exchange, self._key = exchange, key

    def work(self, client):
        ask(client, "confirm.select", {}, "confirm.select-ok")
        due, before = 0, time.monotonic()
        while not self._stops.wait(_TICK):
            now = time.monotonic()
            due, before = due + (now - before) * self.rate, now
            while due >= 1:
                client.publish(self._exchange, self._key, _BODY, **{"delivery-mode": 2})
                due -= 1
            while frame := client.next(0.001):
                if frame.name not in ("basic.ack", "basic.nack"):
                    raise EOFError(str(frame))


class Worker(Walker):
    """Consumes a queue, and needs `pause` seconds for each message. `answer(frame)` returns "ack", "requeue" or
    "reject". While `hangs` is set, it keeps its connection and answers nothing."""

    def __init__(self, nodes, queue, pause=0, answer=lambda frame: "ack", prefetch=10):
        super().__init__(nodes)
        self.pause, self.answer, self.hangs = pause, answer, False
        self._queue, self._prefetch = queue, prefetch

    def work(self, client):
        ask(client, "basic.qos", {"prefetch-count": self._prefetch}, "basic.qos-ok")
        ask(client, "basic.consume", {"queue": self._queue}, "basic.consume-ok")
        while not self._stops.is_set():
            if self.hangs:
                self._stops.wait(_TICK)
            elif frame := client.next(0.5):
                if frame.name != "basic.deliver":
                    raise EOFError(str(frame))
                self._stops.wait(self.pause)
                tag, answer = {"delivery-tag": frame.fields["delivery-tag"]}, self.answer(frame)
                if answer == "ack":
                    client.say("basic.ack", tag)
                else:
                    client.say("basic.reject", {**tag, "requeue": answer == "requeue"})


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
