"""Clients that publish and consume in the background, reconnect after failures, and can move to another server."""

import contextlib
import itertools
import threading

from tests.harness.amqp.client import Client
from tests.harness.amqp.player import Mismatch
from tests.harness.amqp.wire import Value


class _Worker:
    def __init__(self, server):
        self.server = server  # Setting it moves the client.
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def stop(self):
        self._stop.set()
        self._thread.join()

    def _run(self):
        while not self._stop.wait(0.2):
            server = self.server
            with contextlib.suppress(OSError, Mismatch), contextlib.closing(Client(server)) as client:
                self._begin(client)
                while not self._stop.is_set() and server is self.server and self._step(client):
                    pass


class Publisher(_Worker):
    """Publishes numbers to the exchange "in", with the name of each queue as routing key. Its sequence numbers repeat,
    like those of an application that restarts."""

    def __init__(self, server, queues):
        self.confirmed = {queue: [] for queue in queues}
        self._numbers = itertools.count()
        super().__init__(server)

    @staticmethod
    def properties(number):
        return {"priority": number % 5, "delivery-mode": 2, "headers": {
            "x-producer-id": Value("S", "billing"), "x-producer-sequence": Value("l", number % 7 + 1)}}

    def _begin(self, client):
        client.ask("confirm.select", {})
        self._published = 0

    def _step(self, client):
        """Returns whether the connection can still be used."""
        for queue, confirmed in self.confirmed.items():
            numbers = list(itertools.islice(self._numbers, 5))
            for number in numbers:
                client.publish("in", queue, b"%d" % number, **self.properties(number))
            # Each round uses one queue, whose confirms arrive in order.
            self._published += len(numbers)
            while (frame := client.next()) and frame.name == "basic.ack":
                if frame.fields["delivery-tag"] == self._published:
                    break
            else:
                return False
            confirmed += numbers
        return not self._stop.wait(0.05)


class Consumer(_Worker):
    """Stores the properties of each message in `received`, by number. Rejects a message instead if `rejects(number)`."""

    def __init__(self, server, queue, received, rejects=lambda number: False):
        self._queue, self._received, self._rejects = queue, received, rejects
        super().__init__(server)

    def _begin(self, client):
        client.ask("basic.qos", {"prefetch-count": 20})
        client.say("basic.consume", {"queue": self._queue, "consumer-tag": "c"})

    def _step(self, client):
        frame = client.next(0.2)
        if frame is None or frame.name != "basic.deliver":
            return frame is None or frame.name == "basic.consume-ok"
        tag = {"delivery-tag": frame.fields["delivery-tag"]}
        if self._rejects(int(frame.body)):
            client.say("basic.reject", {**tag, "requeue": False})
        else:
            self._received[int(frame.body)] = frame.properties
            client.say("basic.ack", tag)
        return True
