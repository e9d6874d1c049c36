"""An ordinary client that measures how long its node takes to answer while other clients attack the node."""

import threading
import time

from chaos.hosts.witness import TROUBLE, ask, publish

_PAUSE = 0.02


class Bystander(threading.Thread):
    """Repeatedly publishes a message, receives it, and requests the health check."""

    def __init__(self, node, logs_in, publishes):
        super().__init__(daemon=True)
        self.node = node
        self._logs_in = logs_in  # Opens a new connection in each round, and requests the health check.
        self._publishes = publishes  # False: only consumes messages that were published before.
        self._queue = f"bystander-{node.name}"
        self._stops = threading.Event()
        self.longest = 0  # Duration of the longest round, in seconds.
        self.rounds = 0
        self.trouble = None  # The error that has ended the thread.
        self._client = None
        self._open()
        ask(self._client, "queue.declare", {"queue": self._queue, "durable": True}, "queue.declare-ok")
        if not publishes:
            for _ in range(2000):
                publish(self._client, self._queue, b"message", **{"delivery-mode": 2})

    def run(self):
        try:
            while not self._stops.is_set():
                begun = time.monotonic()
                self._round()
                self.longest = max(self.longest, time.monotonic() - begun)
                self.rounds += 1
                self._stops.wait(_PAUSE)
        except TROUBLE as trouble:
            self.trouble = f"{type(trouble).__name__}: {trouble}"
        finally:
            self._client.connection.close()

    def stop(self):
        self._stops.set()
        self.join()

    def _open(self):
        self._client = self.node.client()
        ask(self._client, "confirm.select", {}, "confirm.select-ok")

    def _round(self):
        if self._logs_in:
            self._client.connection.close()
            self._open()
        if self._publishes:
            publish(self._client, self._queue, b"message", **{"delivery-mode": 2})
        ask(self._client, "basic.get", {"queue": self._queue, "no-ack": True}, "basic.get-ok")
        if self._logs_in and not self.node.is_live():
            raise EOFError("the health check failed")
