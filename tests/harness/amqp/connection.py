"""A connection to the server. Sends bytes, and sorts the received frames by channel."""

import collections
import dataclasses
import contextlib
import select
import socket
import time

from tests.harness.amqp import methods, wire
from tests.harness.amqp.values import show


@dataclasses.dataclass
class Frame:
    """A received frame: a method together with its content, or a frame of another kind."""

    name: str  # Name of the method, or: heartbeat, header, body, raw, eof
    fields: dict = dataclasses.field(default_factory=dict)
    properties: dict = None
    body: bytes = b""

    def __str__(self):
        # Fields with the value zero are omitted, as in scripts.
        said = [f"{name}={show(value)}" for name, value in self.fields.items()
                if value not in (0, "", False) and value != {}]
        text = " ".join([self.name] + said)
        if self.properties is not None:
            shown = " ".join(f"{name}={show(value)}" for name, value in self.properties.items())
            text += f" | {shown}" if shown else ""
            text += f" | {show(self.body.decode('utf-8', 'surrogateescape'))}"
        elif self.body:
            text += f" {show(self.body)}"
        return text


class Connection:
    """Keeps received frames in one inbox per channel. Use it on one thread."""

    def __init__(self, address, log):
        self._socket = socket.create_connection(address, timeout=10)
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._readable = select.poll()  # Unlike select(), it supports any number of open files.
        self._readable.register(self._socket, select.POLLIN)
        self._buffer = bytearray()
        self._partial = {}  # channel -> [Frame, remaining bytes; None before the header]
        self._log = log
        self.inbox = collections.defaultdict(collections.deque)
        self.raw = False  # While set, received bytes are not parsed.
        self.eof = False
        self.frame_max = 0
        self.channel_max = 0
        self.greeting = {}
        self.probed = set()

    def send(self, data):
        try:
            self._socket.sendall(data)
        except (BrokenPipeError, ConnectionResetError):
            pass  # The server has closed the connection. Its last frames can still be read.

    def half_close(self):
        self._socket.shutdown(socket.SHUT_WR)

    @contextlib.contextmanager
    def corked(self):
        """The frames that are sent meanwhile arrive together."""
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)
        yield
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 0)

    def close(self):
        self._socket.close()

    def reset(self):
        """Closes the connection with a reset, as if the client had been killed."""
        self._socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, b"\1\0\0\0\0\0\0\0")
        self._socket.close()

    def next(self, channel, seconds):
        """Returns the next frame on `channel`; None after a timeout. At the end: the frame eof."""
        deadline = time.monotonic() + seconds
        while not self.inbox[channel]:
            if self.eof:
                return Frame("eof")
            if channel != 0 and any(f.name == "connection.close" for f in self.inbox[0]):
                return next(f for f in self.inbox[0] if f.name == "connection.close")
            if not self._read(deadline - time.monotonic()):
                return None
        return self.inbox[channel].popleft()

    def take_raw(self, count, seconds):
        deadline = time.monotonic() + seconds
        self.raw = True
        while len(self._buffer) < count and not self.eof:
            if not self._read(deadline - time.monotonic()):
                break
        taken = bytes(self._buffer[:count])
        del self._buffer[:count]
        self.raw = False
        self._parse()
        return taken

    def _read(self, seconds):
        if seconds <= 0:
            return False
        if not self._readable.poll(max(1, 1000 * seconds)):
            return False
        try:
            data = self._socket.recv(1 << 18)
        except ConnectionResetError:
            data = b""
        if not data:
            self.eof = True
            self._log("<", "eof")
            return True
        self._buffer += data
        if not self.raw:
            self._parse()
        return True

    def _parse(self):
        while not self.raw and self._buffer:
            # The server answers with its protocol header if it rejects ours.
            if self._buffer[:1] == b"A":
                if len(self._buffer) < 8:
                    return
                self._put(0, Frame("raw", body=bytes(self._buffer[:8])))
                del self._buffer[:8]
                continue
            if len(self._buffer) < 7:
                return
            size = int.from_bytes(self._buffer[3:7], "big")
            if len(self._buffer) < size + 8:
                return
            kind, channel = self._buffer[0], int.from_bytes(self._buffer[1:3], "big")
            payload, end = bytes(self._buffer[7 : size + 7]), self._buffer[size + 7]
            del self._buffer[: size + 8]
            if end != wire.FRAME_END:
                raise wire.WireError(f"a frame ends in {end}")
            if self.frame_max and size + 8 > self.frame_max:
                raise wire.WireError(f"a frame of {size + 8} bytes, where {self.frame_max} is most")
            self._accept(kind, channel, payload)

    def _accept(self, kind, channel, payload):
        if kind == wire.HEARTBEAT:
            self._log("<", "heartbeat")
            self.inbox["heartbeat"].append(Frame("heartbeat"))
        elif kind == wire.METHOD:
            name, fields = wire.decode_method(payload)
            if channel in self._partial:
                raise wire.WireError(f"{name} came in the midst of content")
            frame = Frame(name, fields)
            if methods.BY_NAME[name].has_content:
                self._partial[channel] = [frame, None]
            else:
                self._put(channel, frame)
        elif kind == wire.HEADER:
            self._header(channel, payload)
        elif kind == wire.BODY:
            self._body(channel, payload)
        else:
            raise wire.WireError(f"a frame of type {kind}")

    def _header(self, channel, payload):
        if self._partial.get(channel, [None, 0])[1] is not None:
            raise wire.WireError("a content header without its method")
        _, size, properties = wire.decode_header(payload)
        self._partial[channel][0].properties = properties
        self._partial[channel][1] = size
        self._finish(channel)

    def _body(self, channel, payload):
        if not self._partial.get(channel, [None, 0])[1]:
            raise wire.WireError("a body frame that nothing announced")
        frame = self._partial[channel][0]
        frame.body += payload
        self._partial[channel][1] -= len(payload)
        if self._partial[channel][1] < 0:
            raise wire.WireError("more body than its header announced")
        self._finish(channel)

    def _finish(self, channel):
        if self._partial[channel][1] == 0:
            self._put(channel, self._partial.pop(channel)[0])

    def _put(self, channel, frame):
        self._log("<", f"{channel} {frame}")
        self.inbox[channel].append(frame)
