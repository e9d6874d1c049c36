"""Declares and deletes queues all the time. What was confirmed must neither disappear nor reappear."""

import asyncio

from chaos.hosts.clients import Worker
from chaos.hosts.options import Choice, Count
from tests.harness.amqp import wire

OPTIONS = {
    "type": Choice("quorum", "type of the queues", {"quorum": "replicated", "classic": "on one node"}),
    "clients": Count(2, "number of clients", at_least=1),
    "queues": Count(10, "queues that each client keeps", at_least=1),
    "pause": Count(50, "milliseconds between two commands"),
}


class _Definer(Worker):
    def __init__(self, site, number):
        super().__init__(site.nodes, number)
        self._site, self._number = site, number
        self._next = 0
        self._kept = []

    async def work(self, channel):
        definitions, options = self._site.ledger.definitions, self._site.options
        arguments = {"x-queue-type": wire.Value("S", options.type)}
        while not self.stops:
            if len(self._kept) >= options.queues:
                name = self._kept.pop(0)
                definitions[name] = None  # Not known until the answer comes.
                await channel.ask("queue.delete", {"queue": name}, "queue.delete-ok")
                definitions[name] = False
            else:
                name = f"{self._site.prefix}-{self._number}-{self._next}"
                self._next += 1
                definitions[name] = None
                await channel.ask("queue.declare", {"queue": name, "durable": True, "arguments": arguments},
                                  "queue.declare-ok")
                definitions[name] = True
                self._kept.append(name)
            await asyncio.sleep(options.pause / 1000)
            await self.await_resume()
            channel.check()


async def prepare(site):
    return [_Definer(site, number) for number in range(site.options.clients)], []
