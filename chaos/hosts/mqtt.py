"""Devices that use MQTT 3.1.1 on asyncio. Like real ones, they remember their packet ids when they reconnect."""

import asyncio
import contextlib
import itertools
import random
import struct
import time

from chaos.hosts import clients
from chaos.hosts.amqp import Lost
from tests.harness.mqtt import TYPES, packet, string

PLUGIN = "warren.plugins.rabbitmq_mqtt"
PORT = 1883
_KEEP_ALIVE = 6
_SILENCE_MAX = 5
_WINDOW = 20


def _short(number):
    return struct.pack(">H", number)


class Link:
    """One connection."""

    def __init__(self, reader, writer):
        self._reader, self._writer = reader, writer
        self._input = b""
        self._heard = self._pinged = time.monotonic()
        self.has_session = False

    @classmethod
    async def connect(cls, server, client_id, clean=False, will=None):
        """`will` is (topic, payload), and has QoS 2."""
        try:
            async with asyncio.timeout(_SILENCE_MAX):
                link = cls(*await asyncio.open_connection(server.address[0], PORT))
        except (OSError, TimeoutError) as trouble:
            raise Lost(f"no connection: {trouble or 'no answer in time'}") from None
        texts = (client_id, *(will or ()), server.user, server.password)
        link.send("CONNECT", string("MQTT") + bytes([4, 0xc0 | 2 * clean | 0x14 * bool(will)]) + _short(_KEEP_ALIVE)
                  + b"".join(map(string, texts)))
        try:
            link.has_session, code = await link.expect("CONNACK")
            if code != 0:
                raise Lost(f"CONNACK has the code {code}")
        except Lost:
            link.close()
            raise
        return link

    def send(self, name, body=b"", flags=None):
        if not self._writer.is_closing():
            self._writer.write(packet(name, body, flags))

    def publish(self, topic, payload, qos, packet_id, is_repeated=False, retains=False):
        self.send("PUBLISH", string(topic) + _short(packet_id) + payload, is_repeated << 3 | qos << 1 | retains)

    async def subscribe(self, topic, qos):
        self.send("SUBSCRIBE", _short(1) + string(topic) + bytes([qos]))
        if (await self.expect("SUBACK"))[2] != qos:
            raise Lost("the subscription was refused")

    async def read(self):
        """Returns (type, flags, body) of the next packet; None if none arrives soon."""
        if (found := self._take()) is not None:
            return found
        now = time.monotonic()
        if now - self._heard > _SILENCE_MAX:
            raise Lost("the server is silent")
        if now - self._pinged > 1:
            self._pinged = now
            self.send("PINGREQ")
        try:
            async with asyncio.timeout(0.02):
                data = await self._reader.read(1 << 16)
        except TimeoutError:
            return None
        except OSError:
            data = b""
        if not data:
            raise Lost("the connection has ended")
        self._input, self._heard = self._input + data, time.monotonic()
        return self._take()

    async def await_packet(self):
        end = time.monotonic() + 3 * _SILENCE_MAX
        while time.monotonic() < end:
            if (found := await self.read()) is not None and found[0] != "PINGRESP":
                return found
        raise Lost("no answer")

    async def expect(self, name):
        kind, _, body = await self.await_packet()
        if kind != name:
            raise Lost(f"{kind} has arrived instead of {name}")
        return body

    def _take(self):
        size = 0
        for at, byte in enumerate(self._input[1:5]):
            size |= (byte & 127) << 7 * at
            if byte < 128:
                if len(self._input) < at + 2 + size:
                    break
                first, body, self._input = self._input[0], self._input[at + 2:at + 2 + size], self._input[at + 2 + size:]
                return TYPES[first >> 4], first & 15, body
        return None

    async def finish(self):
        """Ends without DISCONNECT, so that the will is due."""
        self._writer.close()

    def close(self):
        self._writer.transport.abort()


def split(flags, body):
    """Returns the packet id and the payload of PUBLISH."""
    rest = body[2 + int.from_bytes(body[:2]):]
    return (rest[:2], rest[2:]) if flags & 6 else (None, rest)


class _Device(clients.Worker):
    """Has a stored session, which the cluster must never forget."""

    def __init__(self, nodes, first, ledger, client_id):
        super().__init__(nodes, first)
        self._ledger, self.id = ledger, client_id
        self._has_session = False

    async def open(self, server, will=None):
        link = await Link.connect(server, self.id, will=will)
        if self._has_session and not link.has_session:
            self._ledger.fault("sessions", f"'{self.id}' has lost its session")
        self._has_session = True
        return link


class Subscriber(_Device):
    """With QoS 2, it must get each message once. It moves to the next node every few seconds."""

    def __init__(self, nodes, first, ledger, client_id, qos, is_ordered=True):
        super().__init__(nodes, first, ledger, client_id)
        self.topic, self.queue = f"chaos/{client_id}", f"mqtt-subscription-{client_id}qos1"
        self._qos, self._is_ordered = qos, is_ordered
        self._unreleased = set()
        self._last = {}  # The number of a stream -> its latest message.

    async def subscribe(self, server):
        link = await self.open(server)
        await link.subscribe(self.topic, self._qos)
        link.close()

    async def connect(self, server):
        return await self.open(server)

    async def work(self, channel):
        moves_at = time.monotonic() + random.uniform(2, 15)
        while not self.stops and time.monotonic() < moves_at:
            kind, flags, body = await channel.read() or (None, 0, b"")
            if kind == "PUBREL":
                self._unreleased.discard(body[:2])
                channel.send("PUBCOMP", body[:2])
            elif kind == "PUBLISH":
                packet_id, payload = split(flags, body)
                is_once = flags & 6 == 4
                if packet_id not in self._unreleased:
                    self._take(payload, is_once)
                if is_once:
                    self._unreleased.add(packet_id)
                channel.send("PUBREC" if is_once else "PUBACK", packet_id)

    def _take(self, payload, is_once):
        if (found := self._ledger.find(self.queue, payload)) is None:
            return
        stream, number, _ = found
        if not self._ledger.receive(stream, number, self._ledger.now()):
            if is_once:
                self._ledger.fault("duplicated", f"{stream.name(number)} has arrived twice with QoS 2")
            return
        if self._is_ordered and number < self._last.get(stream.number, -1):
            self._ledger.fault("disordered", f"{stream.name(number)} came after message {self._last[stream.number]}")
        self._last[stream.number] = number


class Publisher(_Device):
    """Sends `rate` messages per second with QoS 2 to the subscriber `to`. Each connection leaves a will for `mourner`,
    if there is one."""

    def __init__(self, nodes, first, ledger, client_id, rate, to, mourner=None):
        super().__init__(nodes, first, ledger, client_id)
        self._rate, self._topic, self._will_topic, self._node_count = rate, to.topic, mourner and mourner.topic, len(nodes)
        self.route = f"'{to.queue}'"
        self._messages = ledger.open_stream(to.queue, f"'{client_id}'", self.route)
        self._wills = mourner and ledger.open_stream(mourner.queue, f"the wills of '{client_id}'", self.route)
        self._ids = itertools.cycle(range(1, 3 * _WINDOW))  # Few, so that they are reused.
        self._unreceived = {}  # Packet id -> (number, body, when it was sent)
        self._released = set()

    async def connect(self, server):
        if self._wills is None:
            return await self.open(server)
        number = len(self._wills.marks)
        self._wills.resent += self._node_count - 1  # Each node may try to publish it.
        link = await self.open(server, will=(self._will_topic, self._ledger.publish(self._wills)))
        self._ledger.confirm(self._wills, number, True, 0)
        return link

    async def work(self, channel):
        for packet_id in self._released:
            channel.send("PUBREL", _short(packet_id))
        self._messages.resent += len(self._unreceived)
        for packet_id, (_, body, _) in self._unreceived.items():
            channel.publish(self._topic, body, 2, packet_id, is_repeated=True)
        due, before = 0.0, time.monotonic()
        while not self.stops or self._unreceived or self._released:
            now = time.monotonic()
            due, before = min(due + (now - before) * self._rate, _WINDOW), now
            while due >= 1 and not self.stops and not self.pauses and len(self._unreceived) + len(self._released) < _WINDOW:
                due -= 1
                packet_id = next(each for each in self._ids if each not in self._unreceived and each not in self._released)
                self._unreceived[packet_id] = (len(self._messages.marks), self._ledger.publish(self._messages), now)
                channel.publish(self._topic, self._unreceived[packet_id][1], 2, packet_id)
            kind, _, body = await channel.read() or (None, 0, b"")
            if kind == "PUBREC":
                number, _, sent = self._unreceived.pop(int.from_bytes(body))
                self._ledger.confirm(self._messages, number, True, time.monotonic() - sent)
                self._released.add(int.from_bytes(body))
                channel.send("PUBREL", body)
            elif kind == "PUBCOMP":
                self._released.discard(int.from_bytes(body))


class Rival(clients.Worker):
    """Takes its own id at the next node. The earlier connection must then be unable to publish with QoS 2."""

    def __init__(self, nodes, first, ledger, client_id):
        super().__init__(nodes, first)
        self._ledger, self._id = ledger, client_id

    async def connect(self, server):
        await self.await_resume()
        return await Link.connect(server, self._id)

    async def work(self, channel):
        await asyncio.sleep(random.uniform(0, 1))  # Its node may be cut off meanwhile.
        with contextlib.closing(await self.connect(next(self._nodes).server)):
            channel.publish("chaos/unread", b"%d" % random.getrandbits(64), 2, 1)
            await channel.expect("PUBREC")
            self._ledger.fault("sessions", f"'{self._id}' has had two owners")


class Retainer(clients.Worker):
    """Raises a retained number, and then looks it up on the next node."""

    def __init__(self, nodes, first, ledger, client_id):
        super().__init__(nodes, first)
        self._ledger, self._id, self._topic = ledger, client_id, f"chaos/{client_id}"
        self._sent = self._stored = 0

    async def connect(self, server):
        await self.await_resume()
        return await Link.connect(server, self._id, clean=True)

    async def work(self, channel):
        await channel.subscribe(self._topic, 0)
        channel.send("PUBLISH", string(self._topic) + b"0")  # It follows the retained message.
        kind, flags, body = await channel.await_packet()
        if kind != "PUBLISH":
            raise Lost(f"{kind} has arrived instead of PUBLISH")
        found = int(split(flags, body)[1])
        if not self._stored <= found <= self._sent:
            self._ledger.fault("sessions", f"the retained number is {found}, although {self._stored} was acknowledged")
        self._sent += 1
        channel.publish(self._topic, b"%d" % self._sent, 1, 2, retains=True)
        while (await channel.await_packet())[0] != "PUBACK":
            pass
        self._stored = self._sent
        await asyncio.sleep(0.1)
