"""The clients that visit many queues and then disconnect: they declare, publish, or read the backlog."""

import asyncio
import contextlib
import itertools

from chaos.hosts import amqp
from chaos.hosts.ledger import Reception
from chaos.hosts.size.applications import TIMEOUT, declare
from chaos.hosts.size.plan import BODY_BYTES, PASSWORD
from tests.harness.amqp import wire

_CONNECTIONS_MAX = 24
_QUEUES_PER_CONNECTION = 7  # No divisor of the number of kinds, so each node gets queues of each kind.
_WINDOW = 200  # Unconfirmed or unacknowledged messages of a connection.
_PER_ROUND = 3  # Messages for each queue without a backlog, and unroutable ones for each such queue.
_HEADER = wire.frame(wire.HEADER, 1, wire.encode_header(BODY_BYTES, {"delivery-mode": 2}))


class Batches:
    def __init__(self, pair, vhosts, ledger):
        self._pair, self._vhosts, self._ledger = pair, vhosts, ledger
        self._rounds = 0
        self.backlog = [queue for vhost in vhosts for queue in vhost.queues if queue.kind.use == "backlog"]

    async def declare(self):
        async def visit(channel, _, queue):
            await declare(channel, queue)
            for exchange, key in queue.bindings:
                await channel.ask("queue.bind", {"queue": queue.name, "exchange": exchange, "routing-key": key},
                                  "queue.bind-ok", TIMEOUT)

        await self._visit(lambda queue: queue.is_durable, visit)

    async def fill(self, backlog_bytes):
        """The backlog is uneven: each hundredth queue has a hundred times the messages of the others."""
        weights = {queue: 100 if number % 100 == 0 else 1 for number, queue in enumerate(self.backlog)}
        unit = backlog_bytes / BODY_BYTES / sum(weights.values())

        async def visit(channel, _, queue):
            queue.count(await self._publish(channel, queue.bindings[0], max(1, round(unit * weights[queue])), queue))

        await self._visit(weights.__contains__, visit)

    async def publish_round(self):
        """Publishes to each durable queue without a backlog, in each round through another binding."""
        async def visit(channel, vhost, queue):
            is_kept = queue.kind.use in ("consumers", "link")
            binding = queue.bindings[self._rounds % len(queue.bindings)]
            confirmed = await self._publish(channel, binding, _PER_ROUND, (queue.destination or queue) if is_kept else None)
            discarded = queue.count(confirmed)
            if not is_kept:
                vhost.totals[queue.kind.use] += discarded
                unroutable = await self._publish(channel, (binding[0], "unbound"), _PER_ROUND, None)
                vhost.totals["unroutable"] += unroutable

        self._rounds += 1
        await self._visit(lambda queue: queue.is_durable and queue.kind.use != "backlog", visit)

    async def drain(self):
        """Receives the backlog. The ledger then knows which messages are lost."""
        async def visit(channel, _, queue):
            reception, arrivals = Reception(self._ledger, queue.name, _WINDOW), asyncio.Queue()
            channel.on_delivery = lambda *delivery: arrivals.put_nowait(delivery)
            await channel.ask("basic.qos", {"prefetch-count": _WINDOW}, "basic.qos-ok", TIMEOUT)
            found = await channel.ask("queue.declare", {"queue": queue.name, "passive": True}, "queue.declare-ok", TIMEOUT)
            arguments = {"x-stream-offset": wire.Value("S", "first")} if queue.kind.type == "stream" else {}
            consumer = {"queue": queue.name, "consumer-tag": queue.name, "arguments": arguments}
            await channel.ask("basic.consume", consumer, "basic.consume-ok", TIMEOUT)
            with contextlib.suppress(TimeoutError):
                for left in reversed(range(found["message-count"])):
                    async with asyncio.timeout(TIMEOUT):
                        reception.take(*await arrivals.get())
                    if left % (_WINDOW // 4) == 0:
                        channel.acknowledge(reception.last_tag)
            await channel.ask("basic.cancel", {"consumer-tag": queue.name}, "basic.cancel-ok", TIMEOUT)

        await self._visit(lambda queue: queue.kind.use == "backlog", visit)

    async def _publish(self, channel, binding, count, goes_to):
        """Returns `count` when all messages are confirmed. The ledger expects them in the queue `goes_to`, if any."""
        stream = goes_to and self._ledger.open_stream(goes_to.name, f"round {self._rounds}")
        start = wire.method_frame(1, "basic.publish", {"exchange": binding[0], "routing-key": binding[1]}) + _HEADER
        for first in range(0, count, _WINDOW):
            numbers = range(first, min(count, first + _WINDOW))
            await channel.publish_all([
                start + wire.frame(wire.BODY, 1, self._ledger.publish(stream) if stream else bytes(BODY_BYTES))
                for _ in numbers], TIMEOUT)
            for number in numbers if stream else ():
                self._ledger.confirm(stream, number, True, 0)
        return count

    async def _visit(self, is_chosen, visit):
        """Awaits visit(channel, vhost, queue) for the chosen queues, through all nodes of the active site."""
        limit, nodes = asyncio.Semaphore(_CONNECTIONS_MAX), itertools.cycle(self._pair.active.nodes)

        async def connect(node, vhost, queues):
            async with limit:
                channel = await _Channel.connect(node.server.address, vhost.user, PASSWORD, TIMEOUT, TIMEOUT, vhost.name)
                with contextlib.closing(channel):
                    await channel.ask("confirm.select", {}, "confirm.select-ok", TIMEOUT)
                    for queue in queues:
                        try:
                            await visit(channel, vhost, queue)
                        except amqp.Lost as trouble:
                            raise amqp.Lost(f"'{queue.name}' through {node.name}: {trouble}") from None
                    await channel.finish()

        chosen = {vhost: list(filter(is_chosen, vhost.queues)) for vhost in self._vhosts}
        await asyncio.gather(*(connect(next(nodes), vhost, queues[first:first + _QUEUES_PER_CONNECTION])
                               for vhost, queues in chosen.items()
                               for first in range(0, len(queues), _QUEUES_PER_CONNECTION)))


class _Channel(amqp.Channel):
    def __init__(self):
        super().__init__()
        self._published = 0

    async def publish_all(self, messages, timeout):
        """Sends encoded messages, and waits for their confirms. No fault is active, so a refusal is a failure."""
        waiting = set(range(self._published + 1, self._published + 1 + len(messages)))
        self._published += len(messages)
        confirms = asyncio.Queue()
        self.on_confirm = lambda *confirm: confirms.put_nowait(confirm)
        self.write(b"".join(messages))
        try:
            async with asyncio.timeout(timeout):
                while waiting:
                    tag, multiple, accepted = await confirms.get()
                    if not accepted:
                        raise amqp.Lost("a message was refused")
                    waiting -= {each for each in waiting if each <= tag} if multiple else {tag}
        except TimeoutError:
            self.check()
            raise amqp.Lost(f"no confirm within {timeout} s") from None
