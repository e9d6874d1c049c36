"""Queues with a single active consumer: one consumer gets all messages until its connection ends."""

from chaos.hosts.clients import Consumer, Publisher
from chaos.hosts.options import Count
from tests.harness.amqp import wire

OPTIONS = {
    "queues": Count(2, "number of queues", at_least=1),
    "consumers": Count(3, "per queue", at_least=2),
    "rate": Count(200, "messages per second in all", at_least=1),
}


class Activity:
    """Which connection gets the messages of a queue.

    A message that was published after connection B had received something, and that comes to connection A, shows
    that the queue has made A active after B. If the role returns to a connection while both still exist, two
    consumers were active at the same time, or the queue has changed its mind."""

    def __init__(self, ledger, queue):
        self._ledger, self._queue = ledger, queue
        self._active, self._since = None, 0.0
        self._displaced = set()  # Connections that were active and still exist.

    def received(self, connection, published):
        if connection is self._active or self._active is not None and published < self._since:
            return
        if connection in self._displaced:
            self._ledger.fault("overlapping", f"two consumers of '{self._queue}' received messages in turns")
            self._displaced.clear()
        if self._active is not None:
            self._displaced.add(self._active)
        self._active, self._since = connection, self._ledger.now()

    def ended(self, connection):
        self._displaced.discard(connection)
        if connection is self._active:
            self._active = None


class _Consumer(Consumer):
    def __init__(self, site, number, queue, activity):
        super().__init__(site.nodes, number, site.ledger, queue)
        self._activity = activity

    def on_received(self, channel, published):
        self._activity.received(channel, published)

    async def work(self, channel):
        try:
            await super().work(channel)
        finally:
            self._activity.ended(channel)


async def prepare(site):
    options, publishers, consumers = site.options, [], []
    arguments = {"x-queue-type": wire.Value("S", "quorum"), "x-single-active-consumer": wire.Value("t", True)}
    for number in range(options.queues):
        queue = f"{site.prefix}-{number}"
        await site.declare(queue, arguments)
        activity = Activity(site.ledger, queue)
        publishers.append(Publisher(site.nodes, number, site.ledger, queue, options.rate / options.queues))
        consumers += [_Consumer(site, number + each, queue, activity) for each in range(options.consumers)]
    return publishers, consumers
