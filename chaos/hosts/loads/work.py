"""Publishers with confirms and consumers with acknowledgements on work queues."""

from chaos.hosts import amqp, mirroring
from chaos.hosts.clients import Consumer, Poller, Publisher
from chaos.hosts.options import Choice, Count, Flag
from tests.harness.amqp import wire

OPTIONS = {
    "type": Choice("quorum", "type of the queues", {
        "quorum": "replicated", "classic": "on one node", mirroring.MARK: "classic, with the policy `ha-mode: all`"}),
    "queues": Count(2, "number of queues", at_least=1),
    "publishers": Count(2, "per queue", at_least=1),
    "pinned": Flag(False, "each publisher stays with one node, and waits for confirms without a limit"),
    "consumers": Count(2, "per queue", at_least=1),
    "rate": Count(1000, "messages per second in all; 0: as fast as they are confirmed"),
    "window": Count(100, "messages that a publisher sends before it waits for confirms", at_least=1),
    "prefetch": Count(100, "of each consumer", at_least=1),
    "consume": Choice("push", "how consumers get messages", {
        "push": "by subscription", "poll": "one by one with basic.get", "mixed": "half of them each way",
        "late": "by subscription, but only after the last message was published"}),
    "members": Count(0, "initial replicas of a quorum queue; 0: as many as usual"),
}

_MIRRORS_WITHIN = 60


async def prepare(site):
    options = site.options
    is_mirrored = options.type == mirroring.MARK
    if is_mirrored and not hasattr(site.nodes[0], "operate"):
        raise amqp.Lost("warren-chaos sets no policy in your cluster: use the type 'classic', and a policy for '^chaos-'")
    if is_mirrored and not mirroring.set_policy(site.nodes, mirroring.ALL, _MIRRORS_WITHIN):
        raise amqp.Lost("no node accepts a policy with ha-mode")
    arguments = {"x-queue-type": wire.Value("S", "classic" if is_mirrored else options.type)}
    if options.members and options.type == "quorum":
        arguments["x-quorum-initial-group-size"] = wire.Value("I", options.members)
    publishers, consumers = [], []
    rate = options.rate / (options.queues * options.publishers)
    for number in range(options.queues):
        queue = f"{site.prefix}-{mirroring.MARK}-{number}" if is_mirrored else f"{site.prefix}-{number}"
        await site.declare(queue, arguments)
        for each in range(options.publishers):
            publishers.append(Publisher(site.nodes, number + each, site.ledger, queue, rate, options.window,
                                        pinned=options.pinned))
        for each in range(options.consumers):
            polls = options.consume == "poll" or options.consume == "mixed" and each % 2 == 1
            consumer = (Poller(site.nodes, number + each, site.ledger, queue) if polls else
                        Consumer(site.nodes, number + each, site.ledger, queue, options.prefetch))
            consumer.is_late = options.consume == "late"
            consumers.append(consumer)
    if is_mirrored and not mirroring.await_mirrors(site.nodes, _MIRRORS_WITHIN):
        raise amqp.Lost("the queues have a policy with ha-mode, but get no synchronised mirrors")
    return publishers, consumers
