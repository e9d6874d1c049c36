"""An operator or an application disturbs the links of the load 'links'."""

import asyncio

from chaos.hosts import amqp
from chaos.hosts.options import Choice, Duration

OPTIONS = {
    "what": Choice("permission", "what happens", {
        "permission": "the shovels' user may not publish at the destination",
        "full": "the queues of the shovels, and one of two queues of the federated exchange, refuse all messages",
        "refused": "a message is published that is too large for the destination",
        "deleted": "the empty destination queue of a shovel is deleted",
        "exchange": "the source exchanges are deleted and declared again; publishers then wait for 5 seconds",
        "changed": "the shovels get another user, and all links another prefetch count",
        "unrelated": "other shovels are defined and deleted"}),
    "lasts": Duration(8, "of 'permission' and 'full'"),
}
DESTINATION_SETTINGS = {"max_message_size": "4096"}

_NOTICE_WITHIN = 5
_DRAIN_WITHIN = 30


def inject(fault):
    if fault.links is None:
        raise RuntimeError("the fault 'links' needs the load 'links'")
    fault.tells(OPTIONS["what"].choices[fault.options.what])
    try:
        yield from _FAULTS[fault.options.what](fault, fault.links)
    except amqp.Lost as trouble:
        raise RuntimeError(str(trouble)) from None


def _permission(fault, links):
    links.permit("^$")
    try:
        yield fault.options.lasts
    finally:
        links.permit(".*")


def _full(fault, links):
    links.destination.operate("set_policy", "full", "(shovel-out|shovel-exchange-out|exchange-other)$",
                              '{"max-length": 0, "overflow": "reject-publish"}', "--apply-to", "queues")
    receivers = [link.receiver for link in links.all if link.is_shovel]
    try:
        for receiver in receivers:
            receiver.pauses = True
        yield fault.options.lasts
    finally:
        for receiver in receivers:
            receiver.pauses = False
        links.destination.operate("clear_policy", "full")


def _refused(_, links):
    for link in links.all:
        asyncio.run(links.source.publish(link, bytes(5000)))
    yield 1


def _while_paused(fault, links, chosen, action, then):
    """Lets the publishers wait, because the messages of a deleted queue or a missing binding are lost."""
    for link in chosen:
        link.publisher.pauses = True
    try:
        yield 1  # For the confirms of the last messages.
        yield from fault.until(lambda: not any(links.ledger.waiting(link.queue) for link in chosen), _DRAIN_WITHIN)
        for link in chosen:
            asyncio.run(action(link))
        yield then
    finally:
        for link in chosen:
            link.publisher.pauses = False


def _deleted(fault, links):
    chosen = [link for link in links.all if link.kind == "shovel"]
    yield from _while_paused(fault, links, chosen,
                             lambda link: links.destination.ask("queue.delete", {"queue": link.queue}), 0)


def _exchange(fault, links):
    async def declare_again(link):
        await links.source.ask("exchange.delete", {"exchange": link.source})
        await links.source.declare_exchange(link.source)

    yield from _while_paused(fault, links, [link for link in links.all if link.is_from_exchange], declare_again,
                             _NOTICE_WITHIN)


def _changed(fault, links):
    links.change_user()
    links.define(prefetch=fault.random.randrange(10, 1000))
    yield 1


def _unrelated(_, links):
    for number in range(4):
        links.home.operate("set_parameter", "shovel", f"a{number}",
                           '{"src-uri": "amqp://", "src-queue": "a", "dest-uri": "amqp://", "dest-queue": "b"}')
        yield 0.5
    for number in range(4):
        links.home.operate("clear_parameter", "shovel", f"a{number}")


_FAULTS = {"permission": _permission, "full": _full, "refused": _refused, "deleted": _deleted, "exchange": _exchange,
           "changed": _changed, "unrelated": _unrelated}
