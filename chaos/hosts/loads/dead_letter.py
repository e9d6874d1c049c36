"""Messages expire in one queue and are dead-lettered, at least once, to another one, which has consumers."""

from chaos.hosts.clients import Consumer, Publisher
from chaos.hosts.options import Count, Duration
from tests.harness.amqp import wire

OPTIONS = {
    "ttl": Duration(1, "time after which a message expires"),
    "publishers": Count(2, "number of publishers", at_least=1),
    "consumers": Count(2, "number of consumers of dead letters", at_least=1),
    "rate": Count(200, "messages per second in all", at_least=1),
    "members": Count(0, "initial replicas of both queues; 0: as many as usual"),
}


async def prepare(site):
    options = site.options
    source, target = f"{site.prefix}-source", f"{site.prefix}-dead"
    quorum = {"x-queue-type": wire.Value("S", "quorum")}
    if options.members:
        quorum["x-quorum-initial-group-size"] = wire.Value("I", options.members)
    await site.declare(target, quorum)
    await site.declare(source, {
        **quorum,
        "x-message-ttl": wire.Value("I", int(options.ttl * 1000)),
        "x-dead-letter-exchange": wire.Value("S", ""),
        "x-dead-letter-routing-key": wire.Value("S", target),
        "x-dead-letter-strategy": wire.Value("S", "at-least-once"),
        "x-overflow": wire.Value("S", "reject-publish"),
    })
    publishers = [Publisher(site.nodes, each, site.ledger, source, options.rate / options.publishers,
                            goes_to=target) for each in range(options.publishers)]
    # At least once: a dead letter may come twice, and in another order.
    consumers = [Consumer(site.nodes, each, site.ledger, target, is_exact=False)
                 for each in range(options.consumers)]
    return publishers, consumers
