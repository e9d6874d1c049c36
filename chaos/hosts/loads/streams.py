"""Streams over the stream protocol: publishers with publishing ids, and readers on all nodes.

After each connection, a publisher sends its unconfirmed messages again, and some confirmed ones. Each node has two
readers for each stream: one follows the stream, and one reads all of it at the end. The nodes must serve the protocol
on port 5552."""

import asyncio
import collections
import time

from chaos.hosts import stream_protocol
from chaos.hosts.amqp import Lost
from chaos.hosts.clients import Worker
from chaos.hosts.options import Count
from chaos.hosts.stream_log import Position, StreamLog
from tests.harness.amqp import wire

SETTINGS = {stream_protocol.PLUGIN: "true"}

OPTIONS = {
    "streams": Count(2, "number of streams", at_least=1),
    "publishers": Count(2, "per stream", at_least=1),
    "rate": Count(1000, "messages per second in all", at_least=1),
    "window": Count(100, "messages that a publisher sends before it waits for confirms", at_least=1),
}

_TICK = 0.01
_CONFIRM_TIMEOUT = 5  # Seconds; then the publisher connects to another node.
_REPEATED = 5  # Confirmed messages that are sent again on each connection.


class _Client(Worker):
    async def connect(self, server):
        return await stream_protocol.Connection.connect((server.address[0], stream_protocol.PORT), server.user,
                                                        server.password)


class Publisher(_Client):
    """The publishing id of a message is its number in the ledger + 1."""

    def __init__(self, site, number, stream, rate, name=None):
        super().__init__(site.nodes, number)
        self._ledger, self._stream, self._rate, self._window = site.ledger, stream, rate, site.options.window
        self._source = site.ledger.open_stream(stream, name or f"publisher {number}")
        self.route = self._source.route
        self._waiting = {}  # Publishing id -> (body, when it was last sent), for unconfirmed messages.
        self._confirmed = collections.deque(maxlen=_REPEATED)  # (publishing id, body)

    async def work(self, channel):
        reference = self._source.publisher
        await channel.declare_publisher(self._stream, reference)
        self._check_sequence(await channel.sequence(self._stream, reference))
        channel.on_confirm = self._confirm
        due, before = 0.0, time.monotonic()
        self._waiting = {number: (body, before) for number, (body, _) in self._waiting.items()}
        if again := sorted([*self._confirmed, *((number, body) for number, (body, _) in self._waiting.items())]):
            channel.publish(again)
        while not self.stops or self._waiting:
            now = time.monotonic()
            due, before = min(due + (now - before) * self._rate, self._window), now
            if not self.stops and not self.pauses:
                due -= self._send(channel, min(int(due), self._window - len(self._waiting)), now)
            if self._waiting and now - next(iter(self._waiting.values()))[1] > _CONFIRM_TIMEOUT:
                raise Lost("no confirm")
            await asyncio.sleep(_TICK)
            channel.check()

    def _check_sequence(self, stored):
        confirmed = max(self._confirmed, default=(0,))[0]
        if not confirmed <= stored <= len(self._source.marks):
            self._ledger.fault("sequences", f"'{self._stream}' reports id {stored} for {self._source.publisher}, which "
                                            f"has sent {len(self._source.marks)} and got a confirm for {confirmed}")

    def _send(self, channel, count, now):
        first = len(self._source.marks) + 1
        messages = [(number, self._ledger.publish(self._source)) for number in range(first, first + count)]
        self._waiting.update((number, (body, now)) for number, body in messages)
        if messages:
            channel.publish(messages)
        return count

    def _confirm(self, numbers):
        now = time.monotonic()
        for number in numbers:
            if number in self._waiting:
                body, since = self._waiting.pop(number)
                self._confirmed.append((number, body))
                self._ledger.confirm(self._source, number - 1, True, now - since)


class _Reader(_Client):
    def __init__(self, node, log, is_late):
        super().__init__([node], 0)
        self.is_late, self._stream = is_late, log.name
        self._position = Position(log, f"the {'last' if is_late else 'first'} reader on {node.name}")

    async def work(self, channel):
        channel.on_chunk = self._position.take
        await channel.subscribe(self._stream, self._position.subscribe())
        while not self.stops:
            await asyncio.sleep(10 * _TICK)
            channel.check()

    def lag(self):
        return self._position.lag()


async def prepare(site):
    options, publishers, readers = site.options, [], []
    rate = options.rate / (options.streams * options.publishers)
    for number in range(options.streams):
        stream = f"{site.prefix}-{number}"
        await site.declare(stream, {"x-queue-type": wire.Value("S", "stream")})
        site.streams.add(stream)
        log = StreamLog(site.ledger, stream)
        publishers += [Publisher(site, number + each, stream, rate) for each in range(options.publishers)]
        readers += [_Reader(node, log, is_late) for node in site.nodes for is_late in (False, True)]
    return publishers, readers
