"""Clients compete for an exclusive queue. At any time one connection at most may own it."""

import asyncio

from chaos.hosts import amqp
from chaos.hosts.clients import Worker
from chaos.hosts.options import Count

OPTIONS = {
    "clients": Count(4, "number of clients", at_least=2),
    "hold": Count(500, "milliseconds for which a client keeps the queue"),
}

_PAUSE = 0.05


class _Ownership:
    """Which connections own the queue, as far as clients know."""

    def __init__(self, ledger, queue):
        self._ledger, self.queue = ledger, queue
        self._since = {}  # Connection -> when the server told it that it owns the queue.

    def begin(self, channel):
        self._since[channel] = self._ledger.now()

    def confirm(self, channel, asked):
        """The server has confirmed the ownership of a connection, which asked at the time `asked`."""
        for other, since in self._since.items():
            if other is not channel and self._since[channel] < since < asked:
                self._ledger.fault("owners", f"two connections owned '{self.queue}'")

    def end(self, channel):
        self._since.pop(channel, None)


class _Client(Worker):
    def __init__(self, site, number, ownership):
        super().__init__(site.nodes, number)
        self._ledger, self._ownership = site.ledger, ownership
        self._hold = site.options.hold / 1000

    async def work(self, channel):
        queue = {"queue": self._ownership.queue, "exclusive": True}
        try:
            await channel.ask("queue.declare", queue, "queue.declare-ok")  # 405 ends the channel.
            self._ownership.begin(channel)
            end = self._ledger.now() + self._hold
            while self._ledger.now() < end:
                asked = self._ledger.now()
                await channel.ask("queue.declare", queue, "queue.declare-ok")
                self._ownership.confirm(channel, asked)
                await asyncio.sleep(_PAUSE)
            # The owner deletes its queue before others may have it.
            self._ownership.end(channel)
            await channel.ask("queue.delete", {"queue": self._ownership.queue}, "queue.delete-ok")
        finally:
            self._ownership.end(channel)
        if not self.stops:
            raise amqp.Lost("another client's turn")


async def prepare(site):
    ownership = _Ownership(site.ledger, f"{site.prefix}-owned")
    return [_Client(site, number, ownership) for number in range(site.options.clients)], []
