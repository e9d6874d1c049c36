"""Messages with two priorities wait in a queue through all faults. Afterwards the urgent ones must arrive first."""

from chaos.hosts import amqp
from chaos.hosts.clients import Publisher, Worker
from chaos.hosts.ledger import Reception
from chaos.hosts.options import Count
from tests.harness.amqp import wire

OPTIONS = {"rate": Count(20, "messages per second for each priority", at_least=1)}

_LOW, _HIGH = 1, 9


class _Reader(Worker):
    """Starts when the publishers have stopped, and takes one message at a time."""

    def __init__(self, site, queue, urgent_publisher):
        super().__init__(site.nodes, 0)
        self.is_late = True
        self._ledger, self._queue, self._urgent_publisher = site.ledger, queue, urgent_publisher

    async def work(self, channel):
        reception, has_seen_low = Reception(self._ledger, self._queue), False
        while not self.stops:
            got = await channel.get(self._queue)
            if got is None:
                raise amqp.Lost("the queue is empty")
            tag, redelivered, body = got
            if reception.take(*got) is not None:
                stream, number, _ = self._ledger.find(self._queue, body)
                is_urgent = stream.publisher == self._urgent_publisher
                # A redelivered message may have been held for an earlier connection.
                if is_urgent and has_seen_low and not redelivered:
                    self._ledger.fault("overtaken", f"urgent {stream.name(number)} came after one of low priority")
                has_seen_low = has_seen_low or not is_urgent
            channel.acknowledge(tag)


async def prepare(site):
    await site.declare(site.prefix, {"x-queue-type": wire.Value("S", "quorum")})
    low, high = (Publisher(site.nodes, number, site.ledger, site.prefix, site.options.rate, priority=priority)
                 for number, priority in enumerate((_LOW, _HIGH)))
    return [low, high], [_Reader(site, site.prefix, high.name)]
