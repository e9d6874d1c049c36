"""Clients that behave like applications: they reconnect at once, to any node of both sites, and declare at each start."""

import asyncio
import collections
import contextlib
import math
import random
import time
import types

from chaos.hosts import amqp, amqp10, clients, mqtt, stream_protocol
from chaos.hosts.everything.flows import DEAD_LETTER_QUEUES, EXCHANGE, FEDERATED_EXCHANGE, FLOWS, QUORUM, TERMINAL
from chaos.hosts.everything.installation import VHOST
from chaos.hosts.ledger import Reception
from chaos.hosts.loads import streams
from tests.harness.amqp import wire

_RATE = 5  # Messages per second of each publisher.
_PREFETCHES = (1, 2, 10)
_BATCH, _BATCH_ONE_IN = 50, 50  # Now and then, a publisher has many messages instead of one.
_WORK_SECONDS = 0.25  # Until a slow consumer acknowledges a message, so that it always has some.
_REJECTS_ONE_IN = 5
_READS_WITHIN = 120  # Seconds; longer than any fault.
_STOMP_PORT = 61613


async def connect(server, vhost=VHOST):
    return await amqp.Channel.connect(server.address, server.user, server.password, vhost=vhost)


async def _declare_exchange(channel, name):
    await channel.ask("exchange.declare", {"exchange": name, "type": "topic", "durable": True}, "exchange.declare-ok")


async def declare(channel, flow):
    """Declares the flow's queues, and binds its own."""
    exchange = FEDERATED_EXCHANGE if flow.link == "in" else EXCHANGE
    await _declare_exchange(channel, exchange)
    for queue, arguments in ((flow.rejects_to, DEAD_LETTER_QUEUES.get(flow.rejects_to)), (flow.queue, flow.arguments)):
        if arguments is not None:
            await channel.ask("queue.declare", {"queue": queue, "durable": True, "arguments": arguments},
                              "queue.declare-ok")
    await channel.ask("queue.bind", {"queue": flow.queue, "exchange": exchange, "routing-key": f"*.{flow.queue}.#"},
                      "queue.bind-ok")


async def _declare_first(channel, flow):
    """Only the first declaration names the type of a queue whose type the operator changes."""
    if flow.queue == "moving":
        await channel.ask("queue.declare", {"queue": "moving", "durable": True, "arguments": QUORUM}, "queue.declare-ok")
    await declare(channel, flow)


def declare_all(operator, queues, were_deleted=False):
    """Declares these flows at the active site, from the thread of a step. Returns whether that has succeeded."""
    async def declare_each(server):
        with contextlib.closing(await connect(server)) as channel:
            for queue in queues:
                await (_declare_first if were_deleted else declare)(channel, FLOWS[queue])
        return True

    for node in operator.installation.active.nodes:
        with contextlib.suppress(amqp.Lost):
            return operator.call(declare_each(node.server))
    return False


class _Publisher(clients.Publisher):
    """Knows only its exchange and its routing key, unless its consumer is in the third cluster."""

    def __init__(self, nodes, number, ledger, flow):
        self._exchange, self._vhost = (FEDERATED_EXCHANGE, "/") if flow.link == "in" else (EXCHANGE, VHOST)
        super().__init__(nodes, number, ledger, f"shop.{flow.queue}.new", _RATE, goes_to=flow.queue,
                         exchange=self._exchange)
        self.name, self._flow = flow.queue, flow

    async def connect(self, server):
        return await connect(server, self._vhost)

    async def work(self, channel):
        await (declare(channel, self._flow) if self._flow.link == "out" else _declare_exchange(channel, self._exchange))
        await super().work(channel)

    def _send(self, channel, stream, waiting, count):
        is_batch = count > 0 and random.randrange(_BATCH_ONE_IN) == 0
        return min(count, super()._send(channel, stream, waiting, count + _BATCH * is_batch))


class _StreamPublisher(streams.Publisher):
    def __init__(self, nodes, number, ledger, flow):
        site = types.SimpleNamespace(nodes=nodes, ledger=ledger, options=types.SimpleNamespace(window=100))
        super().__init__(site, number, flow.queue, _RATE, name=flow.queue)

    async def connect(self, server):
        return await connect_to_streams(server)


async def connect_to_streams(server):
    return await stream_protocol.Connection.connect((server.address[0], stream_protocol.PORT), server.user,
                                                    server.password, vhost=VHOST)


class _Amqp10Publisher(amqp10.Publisher):
    vhost = VHOST

    def __init__(self, nodes, number, ledger, flow):
        super().__init__(nodes, number, ledger, flow.queue, _RATE, f"/exchanges/{EXCHANGE}/shop.{flow.queue}.new")
        self.name = flow.queue


class _StompConnection:
    def __init__(self, reader, writer):
        self._reader, self._writer = reader, writer

    async def exchange(self, head, body, answer):
        try:
            async with asyncio.timeout(5):
                self._writer.write(f"{head}\ncontent-length:{len(body)}\n\n".encode() + body + b"\0")
                frame = await self._reader.readuntil(b"\0")
        except (OSError, TimeoutError, asyncio.IncompleteReadError) as trouble:
            raise amqp.Lost(repr(trouble)) from None
        if not frame.lstrip().startswith(answer):
            raise amqp.Lost(repr(frame))

    async def finish(self):
        self.close()

    def close(self):
        self._writer.transport.abort()


async def connect_with_stomp(server):
    try:
        connection = _StompConnection(*await asyncio.wait_for(asyncio.open_connection(server.address[0], _STOMP_PORT), 5))
    except (OSError, TimeoutError) as trouble:
        raise amqp.Lost(repr(trouble)) from None
    try:
        await connection.exchange(f"CONNECT\naccept-version:1.2\nhost:{VHOST}\nlogin:{server.user}\n"
                                  f"passcode:{server.password}", b"", b"CONNECTED")
    except BaseException:
        connection.close()
        raise
    return connection


class _StompPublisher(clients.Worker):
    def __init__(self, nodes, number, ledger, flow):
        super().__init__(nodes, number)
        self._ledger, self._queue = ledger, flow.queue

    async def connect(self, server):
        return await connect_with_stomp(server)

    async def work(self, channel):
        stream = self._ledger.open_stream(self._queue, self._queue)
        while not self.stops:
            await self.await_resume()
            await channel.exchange(f"SEND\ndestination:/exchange/{EXCHANGE}/shop.{self._queue}.new\npersistent:true\n"
                                   "receipt:1", self._ledger.publish(stream), b"RECEIPT")
            self._ledger.confirm(stream, len(stream.marks) - 1, True, 0)
            await asyncio.sleep(1 / _RATE)


class _MqttPublisher(clients.Worker):
    """Has a stored session and a will. Its messages are retained too."""

    def __init__(self, nodes, number, ledger, flow):
        super().__init__(nodes, number)
        self._ledger, self._queue = ledger, flow.queue

    async def connect(self, server):
        return await mqtt.Link.connect(server, "till", will=("wills/till", b"gone"))

    async def work(self, channel):
        stream = self._ledger.open_stream(self._queue, self._queue)
        while not self.stops:
            if not self.pauses:
                channel.publish(f"shop/{self._queue}/new", self._ledger.publish(stream), 1, 1, retains=True)
                await channel.expect("PUBACK")
                self._ledger.confirm(stream, len(stream.marks) - 1, True, 0)
            await asyncio.sleep(1 / _RATE)
            await channel.read()


class _MqttConsumer(clients.Worker):
    """Resumes the session that the flow's queue and binding are, as after a migration."""

    def __init__(self, nodes, number, ledger, flow):
        super().__init__(nodes, number)
        self._ledger, self._queue = ledger, flow.queue

    async def connect(self, server):
        return await mqtt.Link.connect(server, TERMINAL)

    async def work(self, channel):
        reception, restarts_at = Reception(self._ledger, self._queue), time.monotonic() + random.uniform(2, 20)
        while not self.stops and time.monotonic() < restarts_at:
            kind, flags, body = await channel.read() or (None, 0, b"")
            if kind == "PUBLISH":
                packet_id, payload = mqtt.split(flags, body)
                reception.take(0, bool(flags & 8), payload)
                channel.send("PUBACK", packet_id)


class _Consumer(clients.Worker):
    """Restarts after some seconds, as in a deployment, or after some messages. While it pauses, it only declares."""

    def __init__(self, nodes, number, ledger, flow, rejected):
        super().__init__(nodes, number)
        self._ledger, self._flow, self._rejected = ledger, flow, rejected
        self.pauses, self.hurries = not flow.consumers, False

    async def connect(self, server):
        return await connect(server, "/" if self._flow.link == "out" else VHOST)

    async def work(self, channel):
        flow, consumes = self._flow, not self.pauses
        await declare(channel, flow)
        prefetch = random.choice(_PREFETCHES) if flow.consumers else _PREFETCHES[-1]
        reception = Reception(self._ledger, flow.queue, prefetch, is_exact=not flow.link and not flow.rejects_to)
        work, work_seconds = collections.deque(), random.choice((0, _WORK_SECONDS))  # `work` has delivery tags.
        last_tag = random.randint(10, 100) if flow.consumers else math.inf
        has_enough = asyncio.Event()

        def finish_oldest():
            channel.acknowledge(work.popleft(), multiple=False)

        def take(tag, redelivered, body):
            if (key := channel.routing_key()) != f"shop.{flow.queue}.new" and not flow.rejects_to and flow.link != "out":
                self._ledger.fault("unexpected", f"a message from '{flow.queue}' has the routing key '{key}'")
            if flow.rejects_to and hash(body) % _REJECTS_ONE_IN == 0 and body not in self._rejected:
                self._rejected.add(body)
                channel.write(wire.method_frame(1, "basic.reject", {"delivery-tag": tag, "requeue": False}))
            else:
                reception.take(tag, redelivered, body)
                work.append(tag)
                asyncio.get_running_loop().call_later(0 if self.hurries else work_seconds, finish_oldest)
            if tag >= last_tag:
                has_enough.set()

        if consumes:
            channel.on_delivery, channel.keeps_methods = take, True
            await channel.ask("basic.qos", {"prefetch-count": prefetch}, "basic.qos-ok")
            await channel.ask("basic.consume", {"queue": flow.queue, "consumer-tag": "c"}, "basic.consume-ok")
        # A backlog is read through one connection, so that each repeated message is a second copy.
        restarts_at = time.monotonic() + (random.uniform(2, 20) if flow.consumers or not consumes else math.inf)
        while not self.stops and self.pauses != consumes and time.monotonic() < restarts_at and not has_enough.is_set():
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(0.1):
                    await has_enough.wait()
            channel.check()
        if consumes and random.random() < 0.5:  # Finishes its work first.
            await channel.ask("basic.cancel", {"consumer-tag": "c"}, "basic.cancel-ok")
            await asyncio.sleep(2 * _WORK_SECONDS)


class Applications:
    """Thread safety: the event loop."""

    def __init__(self, installation, ledger):
        self._installation, self._ledger = installation, ledger
        self._publishers, self._consumers, self._late, self._tasks = [], [], [], []

    async def start(self):
        sites, remote = self._installation.pair.nodes, self._installation.remote.nodes
        with contextlib.closing(await connect(sites[0].server)) as channel:
            for flow in FLOWS.values():
                await _declare_first(channel, flow)
        consumers, rejected = self._consumers, set()
        for number, flow in enumerate(FLOWS.values()):
            kind = {"amqp": _Publisher, "stream": _StreamPublisher, "stomp": _StompPublisher,
                    "amqp10": _Amqp10Publisher, "mqtt": _MqttPublisher}[flow.protocol]
            self._publishers.append(kind(remote if flow.link == "in" else sites, number, self._ledger, flow))
            for each in range(max(flow.consumers, 1)):
                consumers.append(_Consumer(remote if flow.link == "out" else sites, number + each + 1, self._ledger,
                                           flow, rejected))
            if flow.consumers and flow.protocol == "amqp10":
                consumers.append(amqp10.Consumer(sites, number, self._ledger, flow.queue, _PREFETCHES[-1], fault="unexpected"))
                consumers[-1].vhost, consumers[-1].drain_seconds_max = VHOST, _READS_WITHIN
            if flow.protocol == "mqtt":
                consumers.append(_MqttConsumer(sites, number, self._ledger, flow))
            if not flow.consumers and flow.protocol != "stream":
                self._late.append(consumers[-1])
        self.pause_publishers(True)
        self._tasks = [asyncio.create_task(worker.run()) for worker in self._publishers + consumers]

    async def stop(self):
        for result in await clients.cancel(self._tasks):
            if isinstance(result, Exception):
                raise result

    def pause_publishers(self, pauses):
        for publisher in self._publishers:
            publisher.pauses = pauses

    def read_backlogs(self, reads):
        for consumer in self._consumers:
            consumer.hurries = reads
        for consumer in self._late:
            consumer.pauses = not reads

    async def read_stream(self):
        """Receives the stream from its beginning, until it is silent for a second. Returns the (stream of the ledger,
        number) of its messages."""
        ledger, chunks, messages = self._ledger, asyncio.Queue(), set()
        with contextlib.suppress(amqp.Lost, TimeoutError), contextlib.closing(
                await connect_to_streams(random.choice(self._installation.active.nodes).server)) as connection:
            connection.on_chunk = lambda _, bodies: chunks.put_nowait(bodies or [b"a damaged chunk"])
            await connection.subscribe("events", 0)
            connection.store_offset("events", "reader", 1)
            while True:
                found = (ledger.find("events", body) for body in await asyncio.wait_for(chunks.get(), 1))
                for stream, number, _ in filter(None, found):
                    messages.add((stream, number))
                    if not stream.received_at[number]:
                        ledger.receive(stream, number, ledger.now())
        return messages


async def read_all(node, queue):
    """Returns the bodies of all messages of a queue that has no other clients, and leaves them in it."""
    with contextlib.closing(await connect(node.server)) as channel:
        count = (await channel.ask("queue.declare", {"queue": queue, "passive": True}, "queue.declare-ok"))["message-count"]
        bodies = []
        channel.on_delivery = lambda _tag, _redelivered, body: bodies.append(body)
        await channel.ask("basic.consume", {"queue": queue}, "basic.consume-ok")
        end = time.monotonic() + _READS_WITHIN
        while len(bodies) < count and time.monotonic() < end:
            await asyncio.sleep(0.05)
            channel.check()
        return bodies
