"""A client of the stream protocol on asyncio: one connection with at most one publisher and one subscription."""

import asyncio
import itertools
import struct
import zlib

from chaos.hosts.amqp import Lost

PORT = 5552
PLUGIN = "warren.plugins.rabbitmq_stream"  # The setting that enables the protocol.

(_DECLARE_PUBLISHER, _PUBLISH, _CONFIRM, _ERROR, _QUERY_SEQUENCE, _DELETE_PUBLISHER, _SUBSCRIBE, _DELIVER,
 _CREDIT) = range(1, 10)
_CREATE, _METADATA = 13, 15
_PEER_PROPERTIES, _SASL_HANDSHAKE, _SASL_AUTHENTICATE, _TUNE, _OPEN = range(17, 22)
_HEARTBEAT, _STATS = 23, 28
_STORE_OFFSET = 10
_RESPONSE = 0x8000
_OK = b"\0\1"
_AT_OFFSET = 4
_NO_LEADER = 0xFFFF
_CREDITS = 100  # Chunks that a subscription requests in advance.
_DATA_SECTION = b"\x00\x53\x75\xb0"  # Of AMQP 1.0, with a size of four bytes.
_HEAD = struct.Struct(">IHH")  # Size, key, version.
_CHUNK = struct.Struct(">xxHI16xQII8x")  # Entries, records, first offset, CRC, size of the data.
_SIZE = struct.Struct(">I")


def _string(text):
    return struct.pack(">H", len(text.encode())) + text.encode()


def _map(pairs):
    return _SIZE.pack(len(pairs)) + b"".join(_string(name) + _string(str(value)) for name, value in pairs.items())


def greeting(properties):
    """Returns the frame that a client sends first."""
    fields = _SIZE.pack(0) + _map(properties)  # After a correlation id.
    return _HEAD.pack(4 + len(fields), _PEER_PROPERTIES, 1) + fields


class _Fields:
    """Reads the fields of a response in order."""

    def __init__(self, data):
        self._data, self._at = data, 0

    def number(self, form):
        (value,) = struct.unpack_from(">" + form, self._data, self._at)
        self._at += struct.calcsize(">" + form)
        return value

    def string(self):
        return self.number(f"{self.number('H')}s").decode()

    def array(self, read):
        return [read() for _ in range(self.number("I"))]


def read_chunk(chunk):
    """Returns the first offset and the bodies of a chunk that has only messages of this client. The bodies are None if
    the data does not match the header."""
    entries, records, first, crc, size = _CHUNK.unpack_from(chunk)
    data, bodies, at = chunk[_CHUNK.size:], [], 0
    while at + 4 <= len(data):
        end = at + 4 + _SIZE.unpack_from(data, at)[0]
        bodies.append(data[at + 8 + len(_DATA_SECTION):end])
        at = end
    is_intact = at == len(data) == size and zlib.crc32(data) == crc and entries == records == len(bodies)
    return first, bodies if is_intact else None


class Connection:
    """Callbacks run on the event loop. A refused request or message ends the connection."""

    def __init__(self, reader, writer, heartbeat):
        self.on_confirm = None  # (publishing ids)
        self.on_chunk = None  # (first offset, bodies); see read_chunk().
        self.ended = asyncio.Event()
        self._writer, self._heartbeat = writer, heartbeat
        self._answers = asyncio.Queue()  # Responses and Tune; None after the end.
        self._why = None  # Why the connection is of no more use.
        self._correlation_ids = itertools.count(1)
        self._silent = 0  # Heartbeat intervals without a frame from the server.
        self._reading = asyncio.create_task(self._read(reader))

    @classmethod
    async def connect(cls, address, user, password, heartbeat=3, timeout=5, vhost="/"):
        """Opens a connection to (host, port)."""
        try:
            async with asyncio.timeout(timeout):
                connection = cls(*await asyncio.open_connection(*address), heartbeat)
        except (OSError, TimeoutError) as trouble:
            raise Lost(f"no connection: {trouble or 'no answer in time'}") from None
        try:
            await connection._open(f"\0{user}\0{password}".encode(), timeout, vhost)
        except BaseException:
            connection.close()
            raise
        return connection

    def check(self):
        """Raises Lost if the connection is of no more use."""
        if self._why is not None:
            raise Lost(self._why)

    def socket(self):
        return self._writer.get_extra_info("socket")

    async def finish(self):
        self.close()

    def close(self):
        self._end("closed")

    async def create(self, stream, arguments):
        await self._ask(_CREATE, _string(stream) + _map(arguments), timeout=60)

    async def members(self, stream):
        """Returns the port of the leader, None if there is none, and the ports of the other replicas."""
        fields = _Fields(await self._exchange(_METADATA, _SIZE.pack(1) + _string(stream), 10))
        nodes = fields.array(lambda: (fields.number("H"), fields.string(), fields.number("I")))
        ports = {_NO_LEADER: None} | {reference: port for reference, _, port in nodes}
        [(*_, leader, others)] = fields.array(lambda: (fields.string(), fields.number("H"), ports[fields.number("H")],
                                                       fields.array(lambda: ports[fields.number("H")])))
        return leader, others

    async def first_offset(self, stream):
        fields = await self._ask(_STATS, _string(stream))
        return dict(fields.array(lambda: (fields.string(), fields.number("q"))))["first_chunk_id"]

    async def declare_publisher(self, stream, reference=""):
        await self._ask(_DECLARE_PUBLISHER, b"\0" + _string(reference) + _string(stream))

    async def delete_publisher(self):
        await self._ask(_DELETE_PUBLISHER, b"\0")

    async def sequence(self, stream, reference):
        """Returns the highest publishing id that the stream has stored for the reference; 0 if there is none."""
        return (await self._ask(_QUERY_SEQUENCE, _string(reference) + _string(stream))).number("Q")

    def publish(self, messages):
        """Sends a list of (publishing id, body) in one frame."""
        entries = (struct.pack(">QI4sI", number, len(body) + 8, _DATA_SECTION, len(body)) + body
                   for number, body in messages)
        self._send(_PUBLISH, b"\0" + _SIZE.pack(len(messages)) + b"".join(entries))

    def store_offset(self, stream, reference, offset):
        self._send(_STORE_OFFSET, _string(reference) + _string(stream) + struct.pack(">Q", offset))

    async def subscribe(self, stream, offset):
        await self._ask(_SUBSCRIBE, b"\0" + _string(stream) + struct.pack(">HQH", _AT_OFFSET, offset, _CREDITS))

    async def _open(self, login, timeout, vhost):
        await self._ask(_PEER_PROPERTIES, _map({"product": "warren-chaos"}), timeout)
        await self._ask(_SASL_HANDSHAKE, b"", timeout)
        await self._ask(_SASL_AUTHENTICATE, _string("PLAIN") + _SIZE.pack(len(login)) + login, timeout)
        self._send(_TUNE, (await self._answer(timeout))[:4] + _SIZE.pack(self._heartbeat))
        await self._ask(_OPEN, _string(vhost), timeout)
        if self._heartbeat:
            self._beat()

    def _send(self, key, fields):
        if self._why is None:
            self._writer.write(_HEAD.pack(len(fields) + 4, key, 1) + fields)

    async def _ask(self, key, fields, timeout=10):
        """Returns the fields of the response after its code."""
        answer = await self._exchange(key, fields, timeout)
        if answer[:2] != _OK:
            self._end(f"command {key} was refused with code {int.from_bytes(answer[:2], 'big')}")
        self.check()
        return _Fields(answer[2:])

    async def _exchange(self, key, fields, timeout):
        self._send(key, _SIZE.pack(next(self._correlation_ids)) + fields)
        return (await self._answer(timeout))[4:]

    async def _answer(self, timeout):
        self.check()
        try:
            async with asyncio.timeout(timeout):
                answer = await self._answers.get()
        except TimeoutError:
            self._end(f"no answer within {timeout} s")
        self.check()
        return answer

    async def _read(self, reader):
        try:
            while self._why is None:
                size, key, _ = _HEAD.unpack(await reader.readexactly(_HEAD.size))
                self._take(key, await reader.readexactly(size - 4))
        except (OSError, asyncio.IncompleteReadError):
            pass
        finally:
            self._end("the connection has ended")

    def _take(self, key, fields):
        self._silent = 0
        if key == _DELIVER:
            self.on_chunk(*read_chunk(fields[1:]))
            self._send(_CREDIT, b"\0\0\1")
        elif key == _CONFIRM:
            self.on_confirm(struct.unpack_from(f">{(len(fields) - 5) // 8}Q", fields, 5))
        elif key == _TUNE or key & _RESPONSE and key != _CREDIT | _RESPONSE:
            self._answers.put_nowait(fields)
        elif key != _HEARTBEAT:  # PublishError, MetadataUpdate, Close, or refused credit.
            self._end(f"the server sent command {key & ~_RESPONSE}: {fields[:60]}")

    def _beat(self):
        self._silent += 1
        if self._silent > 3:
            self._end("the server has been silent for three heartbeat intervals")
        if self._why is None:
            self._send(_HEARTBEAT, b"")
            asyncio.get_running_loop().call_later(self._heartbeat, self._beat)

    def _end(self, why):
        if self._why is None:
            self._why = why
            self.ended.set()
            self._answers.put_nowait(None)
            self._writer.transport.abort()
            self._reading.cancel()
