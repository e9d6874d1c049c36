"""A fast AMQP client for load, on asyncio: one connection with one channel.

Methods are encoded and decoded by `wire`, except for those that a load exchanges thousands of times per
second: publishes, confirms, deliveries and acknowledgements.
"""

import asyncio
import struct

from tests.harness.amqp import wire

_FRAME = struct.Struct(">BHI")
_IDS = struct.Struct(">I")
_TAG = struct.Struct(">QB")
_SIZE = struct.Struct(">Q")
_DELIVER, _GET_OK = 60 << 16 | 60, 60 << 16 | 71
_ACK, _NACK = 60 << 16 | 80, 60 << 16 | 120
_CLOSES = ("connection.close", "channel.close", "basic.cancel")


class Lost(Exception):
    """The connection has ended, or the server refused a command or did not answer in time."""


class Channel(asyncio.Protocol):
    """Callbacks run on the event loop. `on_batch` runs after each piece of received data."""

    def __init__(self):
        self.on_confirm = None  # (last tag, whether it covers all before, whether accepted)
        self.on_delivery = None  # (tag, redelivered, body)
        self.keeps_methods, self._delivery = False, None  # For routing_key(); it slows a consumer down.
        self.on_batch = None
        self.ended = asyncio.Event()
        self._transport = None
        self._rest = b""
        self._answer = None  # A future, while a command waits for its answer.
        self._content = None  # [ids, tag, redelivered, bytes left, parts]
        self._why = None  # Why the connection is of no more use.
        self._silent = 0  # Heartbeat intervals without any data from the server.
        self._beat = 0

    # For users

    @classmethod
    async def connect(cls, address, user, password, heartbeat=3, timeout=5, vhost="/"):
        """Opens a connection to (host, port), and a channel."""
        loop = asyncio.get_running_loop()
        channel = None
        try:
            async with asyncio.timeout(timeout):
                _, channel = await loop.create_connection(cls, *address)
                await channel._open(user, password, heartbeat, vhost)
        except (OSError, TimeoutError) as trouble:
            if channel is not None:
                channel.close()
            raise Lost(f"no connection: {trouble or 'no answer in time'}") from None
        except BaseException:
            if channel is not None:
                channel.close()
            raise
        channel._beat = heartbeat
        loop.call_later(heartbeat, channel._check_heartbeat)
        return channel

    def routing_key(self):
        """Returns that of the latest delivery. Requires `keeps_methods`."""
        return wire.decode_method(self._delivery)[1]["routing-key"]

    def check(self):
        """Raises Lost if the connection is of no more use."""
        if self._why is not None:
            raise Lost(self._why)

    async def ask(self, method, fields, answer, timeout=10, number=1):
        """Sends a command and returns the fields of its answer, which must be `answer`."""
        name, values = await self._exchange(wire.method_frame(number, method, fields), timeout, method)
        if name != answer:
            raise Lost(f"{method} was answered by {name}")
        return values

    async def get(self, queue, timeout=10):
        """Returns (tag, redelivered, body) of the queue's next message; None if it is empty."""
        asked = wire.method_frame(1, "basic.get", {"queue": queue})
        name, values = await self._exchange(asked, timeout, "basic.get")
        return values if name == "basic.get-ok" else None

    async def publish(self, queue, body, frame_max, timeout=10, exchange=""):
        """Publishes a persistent message and waits for its confirm. Requires confirm.select, and no `on_confirm`."""
        frames = (wire.method_frame(1, "basic.publish", {"exchange": exchange, "routing-key": queue})
                  + wire.content_frames(1, {"delivery-mode": 2}, body, frame_max))
        name, _ = await self._exchange(frames, timeout, "basic.publish")
        if name != "basic.ack":
            raise Lost(f"basic.publish was answered by {name}")

    def socket(self):
        return self._transport.get_extra_info("socket")

    def write(self, data):
        if self._why is None:
            self._transport.write(data)

    def acknowledge(self, tag, multiple=True):
        self.write(_FRAME.pack(wire.METHOD, 1, 13) + _IDS.pack(_ACK) + _TAG.pack(tag, multiple)
                   + bytes([wire.FRAME_END]))

    async def finish(self):
        """Closes the connection after the server has processed everything that was sent."""
        await self.ask("connection.close", {"reply-code": 200}, "connection.close-ok", number=0)

    def close(self):
        """Ends the connection at once, as if the client had been killed."""
        self._end("closed")

    # For asyncio

    def connection_made(self, transport):
        self._transport = transport

    def connection_lost(self, _):
        self._end("the connection has ended")

    def data_received(self, data):
        self._silent = 0
        if self._rest:
            data = self._rest + data
        at, end = 0, len(data)
        while end - at >= 8:
            kind, _, size = _FRAME.unpack_from(data, at)
            after = at + size + 8
            if after > end:
                break
            if data[after - 1] != wire.FRAME_END:
                self._end("the server sent no valid frame")
                return
            if kind == wire.METHOD:
                self._method(data, at + 7, after - 1)
            elif kind == wire.HEADER:
                self._content[3] = _SIZE.unpack_from(data, at + 11)[0]
                if self._content[3] == 0:
                    self._finish_content()
            elif kind == wire.BODY:
                self._content[3] -= size
                self._content[4].append(data[at + 7:after - 1])
                if self._content[3] <= 0:
                    self._finish_content()
            at = after
        self._rest = data[at:]
        if self.on_batch is not None:
            self.on_batch()

    # Inside

    async def _open(self, user, password, heartbeat, vhost):
        start = await self._exchange(wire.PROTOCOL_HEADER, 5, "the protocol header")
        if start[0] != "connection.start":
            raise Lost(f"the server began with {start[0]}")
        capabilities = {name: wire.Value("t", True) for name in
                        ("publisher_confirms", "basic.nack", "consumer_cancel_notify",
                         "authentication_failure_close")}
        tune = await self.ask("connection.start-ok", {
            "client-properties": {"product": wire.Value("S", "warren-chaos"),
                                  "capabilities": wire.Value("F", capabilities)},
            "mechanism": "PLAIN", "response": f"\0{user}\0{password}", "locale": "en_US",
        }, "connection.tune", number=0)
        self.write(wire.method_frame(0, "connection.tune-ok", {
            "channel-max": tune["channel-max"], "frame-max": tune["frame-max"], "heartbeat": heartbeat}))
        await self.ask("connection.open", {"virtual-host": vhost}, "connection.open-ok", number=0)
        await self.ask("channel.open", {}, "channel.open-ok")

    async def _exchange(self, data, timeout, what):
        self.check()
        self._answer = asyncio.get_running_loop().create_future()
        self._transport.write(data)
        try:
            return await asyncio.wait_for(self._answer, timeout)
        except TimeoutError:
            self._end(f"{what} was not answered within {timeout} s")
            raise Lost(self._why) from None
        finally:
            self._answer = None

    def _method(self, data, at, end):
        ids = _IDS.unpack_from(data, at)[0]
        if ids == _DELIVER:
            tag, redelivered = _TAG.unpack_from(data, at + 5 + data[at + 4])
            self._content = [ids, tag, redelivered == 1, 0, []]
            if self.keeps_methods:
                self._delivery = bytes(data[at:end])
        elif ids == _GET_OK:
            tag, redelivered = _TAG.unpack_from(data, at + 4)
            self._content = [ids, tag, redelivered == 1, 0, []]
        elif ids in (_ACK, _NACK) and self.on_confirm is not None:
            tag, bits = _TAG.unpack_from(data, at + 4)
            self.on_confirm(tag, bits & 1 == 1, ids == _ACK)
        else:
            name, fields = wire.decode_method(bytes(data[at:end]))
            if name in _CLOSES:
                self._end(f"{name}: {fields.get('reply-code', '')} {fields.get('reply-text', '')}".strip())
            elif self._answer is not None and not self._answer.done():
                self._answer.set_result((name, fields))

    def _finish_content(self):
        ids, tag, redelivered, _, parts = self._content
        body = parts[0] if len(parts) == 1 else b"".join(parts)
        if ids == _GET_OK:
            if self._answer is not None and not self._answer.done():
                self._answer.set_result(("basic.get-ok", (tag, redelivered, body)))
        elif self.on_delivery is not None:
            self.on_delivery(tag, redelivered, body)

    def _check_heartbeat(self):
        """Runs once per heartbeat interval."""
        if self._why is not None:
            return
        self._silent += 1
        if self._silent > 2:
            self._end("the server has been silent for two heartbeat intervals")
            return
        self._transport.write(_FRAME.pack(wire.HEARTBEAT, 0, 0) + bytes([wire.FRAME_END]))
        asyncio.get_running_loop().call_later(self._beat, self._check_heartbeat)

    def _end(self, why):
        if self._why is not None:
            return
        self._why = why
        self.ended.set()
        if self._answer is not None and not self._answer.done():
            self._answer.set_exception(Lost(why))
        if self._transport is not None:
            self._transport.abort()
