"""Publishers and consumers of AMQP 1.0 on quorum queues. Consumers change their credit all the time, and often drain."""

from chaos.hosts import amqp10, clients
from chaos.hosts.options import Count
from tests.harness.amqp import wire

OPTIONS = {
    "queues": Count(2, "number of queues; every second one has two consumers", at_least=1),
    "rate": Count(1000, "messages per second in all", at_least=1),
    "credit": Count(100, "the highest credit of a consumer", at_least=1),
}


async def prepare(site):
    options, publishers, consumers = site.options, [], []
    rate = options.rate / options.queues / 3
    for number in range(options.queues):
        queue = f"{site.prefix}-{number}"
        await site.declare(queue, {"x-queue-type": wire.Value("S", "quorum")})
        publishers.append(clients.Publisher(site.nodes, number + 2, site.ledger, queue, rate))  # Its messages are converted.
        for first in (number, number + 1):
            publishers.append(amqp10.Publisher(site.nodes, first, site.ledger, queue, rate))
        consumers += [amqp10.Consumer(site.nodes, number + each, site.ledger, queue, options.credit)
                      for each in range(1 + number % 2)]
    return publishers, consumers
