"""The clients that stay connected. Each connects again when its connection ends, to a random node of the active site,
as through a load balancer."""

import asyncio
import itertools
import random

from chaos.hosts import amqp, amqp10, clients, stream_protocol
from chaos.hosts.ledger import Reception
from chaos.hosts.size.plan import PASSWORD
from tests.harness.amqp import wire

PREFETCH = 10
TIMEOUT = 60  # Seconds for an answer, and between heartbeats.
_HANDSHAKES_MAX = 100  # More at a time would time out in this program, not in the nodes.
_RETRIES_PER_SECOND = 1000  # Of all clients together, while no node accepts them.
_STOMP_PORT = 61613
_AFTER_THE_END = 1 << 60  # An offset in a stream.


async def declare(channel, queue):
    arguments = {name: wire.Value("S" if isinstance(value, str) else "I", value) for name, value in queue.arguments.items()}
    await channel.ask("queue.declare", {"queue": queue.name, "durable": queue.is_durable, "exclusive": queue.is_exclusive,
                                        "arguments": arguments}, "queue.declare-ok", TIMEOUT)


class Application(clients.Worker):
    """Consumes from one queue with AMQP 0-9-1. Subclasses use other protocols."""

    protocol = "amqp"

    def __init__(self, crowd, number, vhost, queue):
        super().__init__(crowd.pair.nodes, 0)
        self._nodes = iter(lambda: random.choice(crowd.pair.active.nodes), None)
        self._crowd, self.vhost, self.queue, self.tag = crowd, vhost, queue, f"application-{number}"
        self.name = self.address = None  # Of the connection and of its node, while the client is subscribed.
        self.trouble = None  # Why the last attempt has failed.

    async def connect(self, server):
        try:
            async with self._crowd.handshakes:
                return await self._open(server.address[0])
        except amqp.Lost as trouble:
            self.trouble = f"{self.tag} at {server.address[0]}: {trouble}"
            await asyncio.sleep(random.uniform(0, len(self._crowd.applications) / _RETRIES_PER_SECOND))
            raise

    async def work(self, channel):
        try:
            channel.check()
            ends = channel.socket().getsockname(), channel.socket().getpeername()
            await self._subscribe(channel)
            self.name, self.address = "%s:%d -> %s:%d" % (*ends[0], *ends[1]), ends[1][0]
            await channel.ended.wait()
            channel.check()
        except (amqp.Lost, OSError) as trouble:
            self.name, self.trouble = None, f"{self.tag} of '{self.queue.name}': {trouble}"
            self._crowd.disconnections += 1
            await asyncio.sleep(random.uniform(0, len(self._crowd.applications) / _RETRIES_PER_SECOND))
            raise amqp.Lost(trouble) from None

    def _open(self, host):
        return amqp.Channel.connect((host, 5672), self.vhost.user, PASSWORD, TIMEOUT, TIMEOUT, self.vhost.name)

    async def _subscribe(self, channel):
        reception = Reception(self._crowd.ledger, self.queue.name, PREFETCH)

        def take(tag, *delivery):
            reception.take(tag, *delivery)
            channel.acknowledge(tag)

        channel.on_delivery = take
        if not self.queue.is_durable:
            await declare(channel, self.queue)
        await channel.ask("basic.qos", {"prefetch-count": PREFETCH}, "basic.qos-ok", TIMEOUT)
        await channel.ask("basic.consume", {"queue": self.queue.name, "consumer-tag": self.tag},
                          "basic.consume-ok", TIMEOUT)


class _StreamApplication(Application):
    """Has a publisher and a subscription, which both stay idle."""

    protocol = "stream"

    def _open(self, host):
        return stream_protocol.Connection.connect((host, stream_protocol.PORT), self.vhost.user, PASSWORD, TIMEOUT, TIMEOUT,
                                                  self.vhost.name)

    async def _subscribe(self, channel):
        channel.on_chunk = lambda *_: None
        await channel.declare_publisher(self.queue.name, self.tag)
        await channel.subscribe(self.queue.name, _AFTER_THE_END)


class _Amqp10Application(Application):
    protocol = "amqp10"

    def _open(self, host):
        return amqp10.Session.connect((host, 5672), self.vhost.user, PASSWORD, TIMEOUT // 2, TIMEOUT, self.vhost.name)

    async def _subscribe(self, channel):
        reception = Reception(self._crowd.ledger, self.queue.name)

        def take(number, *delivery):
            reception.take(number, *delivery)
            channel.accept(number)
            channel.set_credit(PREFETCH)

        channel.on_message = take
        channel.on_excess = lambda what: self._crowd.ledger.fault("unexpected", f"the {what} of {self.tag} is exceeded")
        await channel.attach(f"/queues/{self.queue.name}", receives=True, timeout=TIMEOUT)
        channel.set_credit(PREFETCH)


class _StompConnection(asyncio.Protocol):
    def __init__(self):
        self.ended, self.answers, self._transport = asyncio.Event(), asyncio.Queue(), None

    def connection_made(self, transport):
        self._transport = transport

    def data_received(self, data):
        self.answers.put_nowait(data)

    def connection_lost(self, _):
        self.answers.put_nowait(b"")
        self.ended.set()

    async def log_in(self, vhost):
        self._transport.write(f"CONNECT\naccept-version:1.2\nhost:{vhost.name}\nlogin:{vhost.user}\n"
                              f"passcode:{PASSWORD}\n\n\0".encode())
        if not (answer := await self.answers.get()).startswith(b"CONNECTED"):
            raise amqp.Lost(f"CONNECT was answered by {answer}")

    def socket(self):
        return self._transport.get_extra_info("socket")

    def check(self):
        if self.ended.is_set():
            raise amqp.Lost("the connection has ended")

    def close(self):
        self._transport.abort()


class _StompApplication(Application):
    """Only logs in."""

    protocol = "stomp"

    async def _open(self, host):
        try:
            return (await asyncio.get_running_loop().create_connection(_StompConnection, host, _STOMP_PORT))[1]
        except OSError as trouble:
            raise amqp.Lost(f"no connection: {trouble}") from None

    async def _subscribe(self, channel):
        await channel.log_in(self.vhost)


class Crowd:
    """All applications. In each vhost, 2 % each use the stream protocol, STOMP and AMQP 1.0."""

    def __init__(self, pair, vhosts, ledger):
        self.pair, self.ledger = pair, ledger
        self.handshakes = asyncio.Semaphore(_HANDSHAKES_MAX)
        self.disconnections, self.applications, self._tasks = 0, [], []
        for vhost in vhosts:
            streams = itertools.cycle(queue for queue in vhost.queues if queue.kind.type == "stream")
            shared = [queue for queue in vhost.queues
                      if queue.kind.use in ("consumers", "replies") and not queue.is_exclusive]
            roles = itertools.chain(
                ((kind, next(streams)) for kind in (_StreamApplication, _StompApplication)
                 for _ in range(max(1, vhost.connections // 50))),
                ((_Amqp10Application, queue) for queue in itertools.islice(
                    itertools.cycle(each for each in shared if each.is_durable), max(1, vhost.connections // 50))),
                ((Application, queue) for queue in vhost.queues if queue.is_exclusive),
                ((Application, queue) for queue in itertools.cycle(shared)))
            for kind, queue in itertools.islice(roles, vhost.connections):
                self.applications.append(kind(self, len(self.applications), vhost, queue))

    def start(self):
        self._tasks = [asyncio.create_task(each.run()) for each in self.applications]

    async def stop(self):
        await clients.cancel(self._tasks)

    def absent(self):
        """Returns the reason for each application that is not connected to the active site."""
        addresses = {node.address for node in self.pair.active.nodes}
        return [each.trouble or f"{each.tag} waits" for each in self.applications
                if not each.name or each.address not in addresses]
