"""A client of AMQP 1.0 on asyncio, and the publishers and consumers that use it."""

import asyncio
import random
import time

from chaos.hosts import clients
from chaos.hosts.amqp import Lost
from chaos.hosts.ledger import Reception
from tests.harness import amqp10 as wire

_SENDER, _RECEIVER = 0, 1  # Handles.
_WINDOW = 20


class Session(asyncio.Protocol):
    """A connection with one session, which can have one link in each direction. Messages must fit into a frame."""

    def __init__(self):
        self.on_outcome = None  # (first id, last id, whether accepted)
        self.on_message = None  # (id, whether it was acquired before, body)
        self.on_excess = None  # (what the server has exceeded)
        self.ended = asyncio.Event()
        self.is_draining = False
        self._transport, self._rest, self._why, self._silent = None, b"", None, 0
        self._attached = asyncio.Queue()
        self._handles = {}  # The server's -> ours.
        self._sent = self._sent_max = self._window_end = 0  # Messages; the server's credit and window.
        self._frames, self._frames_max = 0, _WINDOW  # Received.
        self._count = self._count_max = 0  # The receiver's delivery-count, and the highest that its credit has permitted.

    @classmethod
    async def connect(cls, address, user, password, heartbeat=3, timeout=5, vhost="/"):
        try:
            async with asyncio.timeout(timeout):
                _, session = await asyncio.get_running_loop().create_connection(cls, *address)
        except (OSError, TimeoutError) as trouble:
            raise Lost(f"no connection: {trouble or 'no answer in time'}") from None
        session._write(wire.log_in(user, password, vhost, idle_ms=heartbeat * 1000) + wire.begin(_WINDOW))
        session._beat(heartbeat)
        return session

    async def attach(self, address, receives, timeout=10):
        self._write(wire.attach(_RECEIVER if receives else _SENDER, address, receives))
        try:
            await asyncio.wait_for(self._attached.get(), timeout)
        except TimeoutError:
            self._end(f"attach was not answered within {timeout} s")
        self.check()

    def room(self):
        """Returns how many messages may be sent now."""
        return min(self._sent_max, self._window_end) - self._sent

    def send(self, bodies):
        self._write(b"".join(wire.transfer(_SENDER, self._sent + at, wire.durable(body)) for at, body in enumerate(bodies)))
        self._sent += len(bodies)

    def set_credit(self, credit, drains=False):
        self._count_max, self.is_draining = max(self._count_max, self._count + credit), drains
        self._flow(_RECEIVER, self._count, credit, None, drains)

    def accept(self, number):
        self._write(wire.frame(wire.DISPOSITION, [True, number, None, True, wire.Described(wire.ACCEPTED, [])]))

    def check(self):
        if self._why is not None:
            raise Lost(self._why)

    def socket(self):
        return self._transport.get_extra_info("socket")

    async def finish(self):
        self._write(wire.frame(wire.CLOSE, []))
        await self.ended.wait()

    def close(self):
        self._end("closed")

    def connection_made(self, transport):
        self._transport = transport

    def connection_lost(self, _):
        self._end("the connection has ended")

    def data_received(self, data):
        self._silent = 0
        frames, self._rest = wire.split(self._rest + data)
        for code, fields, payload in frames:
            if code == wire.TRANSFER:
                self._on_transfer(fields, payload)
            elif code == wire.FLOW:
                self._on_flow(*fields[:9])
            elif code == wire.DISPOSITION and fields[0]:
                self.on_outcome(fields[1], fields[2] or fields[1], fields[4].descriptor == wire.ACCEPTED)
            elif code == wire.BEGIN:
                self._window_end = fields[2]
            elif code == wire.ATTACH and fields[5] and fields[6]:
                self._handles[fields[1]] = _SENDER if fields[2] else _RECEIVER
                self._attached.put_nowait(None)
            elif code in (wire.DETACH, wire.END, wire.CLOSE):
                self._end(f"the server has sent {code:#x}: {list(filter(None, fields))}")
        if self._frames_max - self._frames < _WINDOW / 2:
            self._flow()

    def _on_transfer(self, fields, payload):
        self._frames, self._count = self._frames + 1, self._count + 1
        if self._frames > self._frames_max or self._count > self._count_max:
            self.on_excess("window" if self._frames > self._frames_max else "credit")
        sections = dict(wire.decode_all(payload))
        is_first = [*sections.get(wire.MESSAGE_HEADER, ()), *[False] * 4][3]
        self.on_message(fields[1], not is_first, sections[wire.DATA])

    def _on_flow(self, next_id, window, _next_outgoing_id, _outgoing_window, handle, count, credit, _available, drains):
        self._window_end = (next_id or 0) + window
        if self._handles.get(handle) == _SENDER:
            self._sent_max = (count or 0) + credit
        elif handle is not None and drains and credit == 0:
            self._count = self._count_max = count
            self.is_draining = False

    def _flow(self, *link):
        self._frames_max = self._frames + _WINDOW
        self._write(wire.frame(wire.FLOW, [self._frames, _WINDOW, self._sent, 100_000, *link]))

    def _write(self, data):
        if self._why is None and not self._transport.is_closing():
            self._transport.write(data)

    def _beat(self, seconds):
        self._silent += 1
        if self._silent > 3:
            self._end("the server has been silent for two heartbeat intervals")
        if self._why is None:
            self._write(wire.HEARTBEAT)
            asyncio.get_running_loop().call_later(seconds, self._beat, seconds)

    def _end(self, why):
        if self._why is None:
            self._why = why
            self.ended.set()
            self._attached.put_nowait(None)
            self._transport.abort()


class _Worker(clients.Worker):
    vhost = "/"

    async def connect(self, server):
        return await Session.connect(server.address, server.user, server.password, vhost=self.vhost)


class Publisher(_Worker):
    """Sends `rate` durable messages per second to `address`, for `queue`."""

    def __init__(self, nodes, first, ledger, queue, rate, address=None):
        super().__init__(nodes, first)
        self._ledger, self._queue, self._rate, self._address = ledger, queue, rate, address or f"/queues/{queue}"
        self.name, self.route = f"publisher {first} with AMQP 1.0", f"'{queue}'"

    async def work(self, channel):
        stream = self._ledger.open_stream(self._queue, self.name, self.route, self._queue)
        waiting = {}  # Number -> when it was sent.

        def settle(first, last, is_accepted):
            for number in range(first, last + 1):
                self._ledger.confirm(stream, number, is_accepted, time.monotonic() - waiting.pop(number))

        channel.on_outcome = settle
        await channel.attach(self._address, receives=False)
        due, before = 0.0, time.monotonic()
        while not self.stops or waiting:
            now = time.monotonic()
            due, before = min(due + (now - before) * self._rate, 100), now
            count = 0 if self.stops or self.pauses else max(0, min(int(due), 100 - len(waiting), channel.room()))
            waiting.update(dict.fromkeys(range(len(stream.marks), len(stream.marks) + count), now))
            channel.send([self._ledger.publish(stream) for _ in range(count)])
            due -= count
            if waiting and now - next(iter(waiting.values())) > 5:
                raise Lost("no outcome")
            await asyncio.sleep(0.01)
            channel.check()


class Consumer(_Worker):
    """Accepts each message. Raises and lowers its credit, and often drains. `fault` is what a wrong answer counts as."""

    drain_seconds_max = 30  # Must be longer than any fault: a queue without a leader cannot say that it is empty.

    def __init__(self, nodes, first, ledger, queue, credit, fault="credit"):
        super().__init__(nodes, first)
        self._ledger, self._queue, self._credit, self._fault = ledger, queue, credit, fault

    async def work(self, channel):
        reception = Reception(self._ledger, self._queue)

        def take(number, *delivery):
            reception.take(number, *delivery)
            channel.accept(number)

        channel.on_message = take
        channel.on_excess = lambda what: self._ledger.fault(self._fault, f"a message of '{self._queue}' exceeds the {what}")
        await channel.attach(f"/queues/{self._queue}", receives=True)
        while not self.stops:
            channel.set_credit(random.randint(0, self._credit), drains=random.randrange(3) == 0)
            deadline = time.monotonic() + self.drain_seconds_max
            while True:
                await asyncio.sleep(0.02)
                channel.check()
                if not channel.is_draining:
                    break
                if time.monotonic() > deadline:
                    self._ledger.fault(self._fault, f"a drain of '{self._queue}' has no answer after {self.drain_seconds_max} s")
                    raise Lost("no answer to a drain")
