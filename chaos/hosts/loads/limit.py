"""A publisher is faster than the consumer of a queue with a length limit. The queue must refuse the excess."""

import asyncio

from chaos.hosts.clients import Publisher, Worker
from chaos.hosts.ledger import Reception
from chaos.hosts.options import Count
from tests.harness.amqp import wire

OPTIONS = {
    "length": Count(100, "the queue's x-max-length", at_least=1),
    "rate": Count(200, "messages per second that are published; half as many at most are consumed", at_least=1),
}


class _Reader(Worker):
    """Takes one message at a time, and checks the queue's length before each one."""

    def __init__(self, site, queue):
        super().__init__(site.nodes, 1)
        self._ledger, self._queue, self._options = site.ledger, queue, site.options
        self._connections = 0

    async def work(self, channel):
        self._connections += 1
        reception = Reception(self._ledger, self._queue)
        while not self.stops:
            answer = await channel.ask("queue.declare", {"queue": self._queue, "passive": True}, "queue.declare-ok")
            # Each lost connection can return two messages to a full queue: its last one, and the next one.
            if answer["message-count"] > self._options.length + 2 * (self._connections - 1):
                self._ledger.fault("overfull", f"'{self._queue}' had {answer['message-count']} messages")
            if (got := await channel.get(self._queue)) is not None:
                reception.take(*got)
                channel.acknowledge(got[0])
            await asyncio.sleep(2 / self._options.rate)


async def prepare(site):
    await site.declare(site.prefix, {
        "x-queue-type": wire.Value("S", "quorum"),
        "x-max-length": wire.Value("I", site.options.length),
        "x-overflow": wire.Value("S", "reject-publish"),
    })
    return [Publisher(site.nodes, 0, site.ledger, site.prefix, site.options.rate)], [_Reader(site, site.prefix)]
