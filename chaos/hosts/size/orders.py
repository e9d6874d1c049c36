"""An application that publishes to a virtual host as soon as it can connect."""

import asyncio
import contextlib
import time

from chaos.hosts import amqp, clients
from chaos.hosts.sites import TimedLedger, await_that
from chaos.hosts.size.applications import TIMEOUT
from chaos.hosts.size.plan import PASSWORD

_QUEUE, _EXCHANGE = "orders", "by-topic"
_RATE = 100  # Messages per second.


class Orders:
    """Its queue exists from declare() until the end of publishing()."""

    def __init__(self, site, vhost):
        self.ledger, self._site, self._vhost = TimedLedger(), site, vhost

    def _connect(self, server):
        return amqp.Channel.connect(server.address, self._vhost.user, PASSWORD, TIMEOUT, TIMEOUT, self._vhost.name)

    async def declare(self):
        with contextlib.closing(await self._connect(self._site[0].server)) as channel:
            await channel.ask("queue.declare", {"queue": _QUEUE, "durable": True}, "queue.declare-ok", TIMEOUT)
            await channel.ask("queue.bind", {"queue": _QUEUE, "exchange": _EXCHANGE, "routing-key": _QUEUE},
                              "queue.bind-ok", TIMEOUT)

    @contextlib.asynccontextmanager
    async def publishing(self):
        """Publishes while the block runs, and then receives the messages."""
        site = self._site
        publisher = clients.Publisher(site.nodes, 0, self.ledger, _QUEUE, _RATE, exchange=_EXCHANGE)
        consumer = clients.Consumer(site.nodes, 0, self.ledger, _QUEUE)
        publisher.connect = consumer.connect = self._connect
        tasks = [asyncio.create_task(publisher.run())]
        try:
            yield
            ended = time.time()
            await await_that(lambda: self.ledger.last_confirms.get(publisher.name, (0,))[0] > ended,
                             "an order is confirmed", site.wait_max)
            publisher.stops = True
            await tasks[0]
            tasks.append(asyncio.create_task(consumer.run()))
            await await_that(lambda: {"name": _QUEUE, "messages": 0} in (
                site[0].ctl("list_queues", "-p", self._vhost.name, "name", "messages") or ()),
                "the orders are received", site.wait_max, every=1)
        finally:
            await clients.cancel(tasks)
        await site.ctl("delete_queue", "-p", self._vhost.name, _QUEUE)
