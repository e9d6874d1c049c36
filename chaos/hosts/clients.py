"""Publishers and consumers that continue through all faults by connecting to another node."""

import asyncio
import itertools
import time

from chaos.hosts import amqp
from chaos.hosts.ledger import Reception
from tests.harness.amqp import wire

_TICK = 0.01
_RETRY = 0.1
_CONFIRM_TIMEOUT = 5  # Seconds; then the publisher connects to another node.


async def cancel(tasks):
    """Returns the results of the tasks, or their exceptions. Repeats, because wait_for() can swallow a cancellation."""
    while running := [task for task in tasks if task.cancel()]:
        await asyncio.wait(running, timeout=1)
    return await asyncio.gather(*tasks, return_exceptions=True)


class Worker:
    """Connects to the next node whenever a connection ends. `first` is the number of its first node."""

    def __init__(self, nodes, first):
        self._nodes = itertools.cycle(nodes[first % len(nodes):] + nodes[:first % len(nodes)])
        self.stops = False
        self.pauses = False  # True: it stays connected, but sends or takes nothing new.
        self.is_late = False  # True: it starts when all publishers have stopped.

    async def run(self):
        while not self.stops:
            channel = None
            try:
                channel = await self.connect(next(self._nodes).server)
                await self.work(channel)
                await channel.finish()
            except amqp.Lost:
                await asyncio.sleep(_RETRY)
            finally:
                if channel is not None:
                    channel.close()

    async def connect(self, server):
        return await amqp.Channel.connect(server.address, server.user, server.password)

    async def work(self, channel):
        """Uses the channel until `stops` is set or the connection is lost."""
        raise NotImplementedError

    def lag(self):
        """Returns what a reader of a stream has not received yet, as a text; None if it lacks nothing."""

    async def await_resume(self):
        while self.pauses and not self.stops:
            await asyncio.sleep(10 * _TICK)


class Publisher(Worker):
    """Publishes persistent messages with confirms: `rate` per second, or as fast as it can if that is 0.

    `goes_to` is the queue in which consumers find the messages, if it is not the one they are sent to. Without an
    `exchange`, they are sent to the queue itself. A `pinned` publisher uses only its first node, and waits for
    confirms without a limit."""

    def __init__(self, nodes, first, ledger, queue, rate=0, window=100, goes_to=None, exchange="", priority=None,
                 pinned=False):
        self._only_node = nodes[first % len(nodes)] if pinned else None
        super().__init__([self._only_node] if pinned else nodes, first)
        self._ledger, self._queue, self._goes_to = ledger, queue, goes_to or queue
        self._rate, self._window = rate, window
        self.name = f"publisher {first}"
        # Times without confirms are measured for each route.
        self.route = f"'{self._goes_to}'" + (f" through {self._only_node.name}" if pinned else "")
        properties = {"delivery-mode": 2} if priority is None else {"delivery-mode": 2, "priority": priority}
        head = wire.encode_header(ledger.body_bytes, properties)
        body = wire.frame(wire.BODY, 1, bytes(ledger.body_bytes))
        self._before = (wire.method_frame(1, "basic.publish", {"exchange": exchange, "routing-key": queue})
                        + wire.frame(wire.HEADER, 1, head) + body[:7])

    async def work(self, channel):
        await channel.ask("confirm.select", {}, "confirm.select-ok")
        stream = self._ledger.open_stream(self._goes_to, self.name, self.route, self._queue)
        waiting = {}  # Delivery tag -> when it was published. The message number is the tag - 1.

        def confirm(tag, multiple, accepted):
            now = time.monotonic()
            tags = list(itertools.takewhile(lambda each: each <= tag, waiting)) if multiple else (tag,)
            for each in tags:
                if (since := waiting.pop(each, None)) is not None:
                    self._ledger.confirm(stream, each - 1, accepted, now - since)
            if not self._rate:
                self._send(channel, stream, waiting, self._window)

        channel.on_confirm = confirm
        due, before = 0.0, time.monotonic()
        while not self.stops or waiting:
            if self.pauses:
                await self.await_resume()
                before = time.monotonic()
            now = time.monotonic()
            due, before = min(due + (now - before) * self._rate, self._window), now
            due -= self._send(channel, stream, waiting, int(due) if self._rate else self._window)
            if waiting and not self._only_node and now - next(iter(waiting.values())) > _CONFIRM_TIMEOUT:
                raise amqp.Lost("no confirm")
            await asyncio.sleep(_TICK)
            channel.check()

    def _send(self, channel, stream, waiting, count):
        """Publishes up to `count` messages, as far as the window permits. Returns how many."""
        count = min(count, self._window - len(waiting))
        if count <= 0 or self.stops or self.pauses:
            return 0
        now, parts = time.monotonic(), []
        for _ in range(count):
            body = self._ledger.publish(stream)
            waiting[len(stream.marks)] = now
            parts += (self._before, body, b"\xce")
        channel.write(b"".join(parts))
        return count


class Consumer(Worker):
    """Subscribes to a queue and acknowledges each message."""

    def __init__(self, nodes, first, ledger, queue, prefetch=100, is_exact=True):
        super().__init__(nodes, first)
        self._ledger, self._queue = ledger, queue
        self._prefetch, self._is_exact = prefetch, is_exact

    async def work(self, channel):
        await self.await_resume()
        await channel.ask("basic.qos", {"prefetch-count": self._prefetch}, "basic.qos-ok")
        reception = Reception(self._ledger, self._queue, self._prefetch, self._is_exact)
        acknowledged = 0

        def take(*delivery):
            published = reception.take(*delivery)
            if published is not None:
                self.on_received(channel, published)

        def acknowledge():
            nonlocal acknowledged
            if reception.last_tag > acknowledged:
                acknowledged = reception.last_tag
                channel.acknowledge(acknowledged)

        channel.on_delivery, channel.on_batch = take, acknowledge
        await channel.ask("basic.consume", {"queue": self._queue}, "basic.consume-ok")
        while not self.stops and not self.pauses:
            await asyncio.sleep(10 * _TICK)
            channel.check()

    def on_received(self, channel, published):
        """Called for each message. Loads override it for their own checks."""


class Poller(Worker):
    """Receives messages one at a time with basic.get."""

    def __init__(self, nodes, first, ledger, queue, is_exact=True):
        super().__init__(nodes, first)
        self._ledger, self._queue, self._is_exact = ledger, queue, is_exact

    async def work(self, channel):
        reception = Reception(self._ledger, self._queue, is_exact=self._is_exact)
        while not self.stops:
            got = await channel.get(self._queue)
            if got is None:
                await asyncio.sleep(_TICK)
                continue
            reception.take(*got)
            channel.acknowledge(got[0])


async def declare(nodes, queue, arguments, timeout=30):
    """Declares a durable queue, and tries one node after another until it succeeds. Returns the number of its
    messages. If `arguments` is None, the queue must exist."""
    fields = {"queue": queue, "durable": True, "passive": arguments is None, "arguments": arguments or {}}
    deadline = time.monotonic() + timeout
    for node in itertools.cycle(nodes):
        channel = None
        try:
            channel = await amqp.Channel.connect(node.server.address, node.server.user, node.server.password)
            return (await channel.ask("queue.declare", fields, "queue.declare-ok"))["message-count"]
        except amqp.Lost as trouble:
            if time.monotonic() > deadline:
                raise amqp.Lost(f"'{queue}' cannot be declared: {trouble}") from None
            await asyncio.sleep(_RETRY)
        finally:
            if channel is not None:
                channel.close()


async def exists(nodes, queue, timeout=10):
    """Returns whether a queue exists, according to the first node that answers."""
    end = time.monotonic() + timeout
    while True:
        try:
            await declare(nodes, queue, None, timeout=0)
            return True
        except amqp.Lost as trouble:
            if " 404 " in str(trouble):
                return False
            if time.monotonic() > end:
                raise
            await asyncio.sleep(_RETRY)
