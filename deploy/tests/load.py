"""A steady load with confirms through a service of Kubernetes."""

import itertools
import time

from chaos.hosts.witness import Consumer, Publisher, ask, publish
from deploy.tests.kubernetes import await_that
from tests.harness.amqp import wire
from tests.harness.amqp.player import Server

_QUORUM = {"x-queue-type": wire.Value("S", "quorum")}
_PAUSE = 0.02  # Between two messages. Also the resolution of gaps.
_HEARTBEAT = 5  # Seconds.


class _SteadyPublisher(Publisher):
    """Publishes one message at a time, so that most of the machine remains for the cluster."""

    def __init__(self, queue, nodes):
        super().__init__(queue, nodes, _QUORUM)
        self._numbers = itertools.count()

    def work(self, client):
        ask(client, "queue.declare", {"queue": self._queue, "durable": True, "arguments": _QUORUM}, "queue.declare-ok")
        ask(client, "confirm.select", {}, "confirm.select-ok")
        while not self._stops.wait(_PAUSE):
            number = next(self._numbers)
            publish(client, self._queue, str(number).encode(), **{"delivery-mode": 2})
            self.confirmed[number] = time.time()


class Load:
    """Three quorum queues. Two have a consumer. `backlog` gets one only at the end, so its messages must survive
    everything. `user` is a name and a password. Change `address` if the service is created again."""

    QUEUES = ("first", "second", "backlog")

    def __init__(self, address, user):
        self.address, self._user = address, user
        self._publishers = {queue: _SteadyPublisher(queue, [self]) for queue in self.QUEUES}
        self._consumers = {queue: Consumer(queue, [self], _HEARTBEAT) for queue in self.QUEUES}

    @property
    def server(self):
        return Server((self.address, 5672), *self._user, seconds=2)

    def __enter__(self):
        for thread in (*self._publishers.values(), self._consumers["first"], self._consumers["second"]):
            thread.start()
        return self

    def __exit__(self, *_):
        for thread in (*self._publishers.values(), *self._consumers.values()):
            if thread.is_alive():
                thread.stop()

    def count(self):
        return sum(len(each.confirmed) for each in self._publishers.values())

    def await_confirms(self):
        before = {each: len(each.confirmed) for each in self._publishers.values()}
        await_that(lambda: all(len(each.confirmed) > count for each, count in before.items()),
                   "each queue confirms messages", 120)

    def gap(self, since):
        """Returns the longest time, in seconds, in which a publisher got no confirm."""
        gaps = []
        for each in self._publishers.values():
            times = [since, *(at for at in each.confirmed.copy().values() if at > since)]
            gaps += [after - at for at, after in zip(times, times[1:])]
        return max(gaps)

    def lost(self, queues=QUEUES[:-1]):
        """Returns how many of the messages that are confirmed by now do not arrive. Waits as long as others arrive."""
        missing = {queue: set(self._publishers[queue].confirmed.copy()) for queue in queues}
        fewest, deadline = None, None
        while True:
            count = sum(len(numbers - self._consumers[queue].received.copy()) for queue, numbers in missing.items())
            if count != fewest:
                fewest, deadline = count, time.monotonic() + 60
            if count == 0 or time.monotonic() > deadline:
                return count
            time.sleep(0.2)

    def lost_at_last(self):
        """As lost(), with the backlog. Call once."""
        self._consumers["backlog"].start()
        return self.lost(self.QUEUES)
