"""The values and frames of AMQP 1.0 and a simple client, without the product's code."""

import collections
import socket
import struct

from tests.harness.waiting import TIMEOUT

SASL_HEADER, HEADER = b"AMQP\3\1\0\0", b"AMQP\0\1\0\0"
OPEN, BEGIN, ATTACH, FLOW, TRANSFER, DISPOSITION, DETACH, END, CLOSE = range(0x10, 0x19)
ACCEPTED, REJECTED, RELEASED, MODIFIED, SOURCE, TARGET = range(0x24, 0x2a)
SASL_INIT, SASL_OUTCOME = 0x41, 0x44
MESSAGE_HEADER, ANNOTATIONS, PROPERTIES, APPLICATION_PROPERTIES, DATA, VALUE = 0x70, 0x72, 0x73, 0x74, 0x75, 0x77
HEARTBEAT = b"\0\0\0\x08\2\0\0\0"
# Properties, application properties, two data sections and a footer, none of them in its shortest encoding.
BARE = bytes.fromhex("00800000000000000073 d0 0000000a 00000001 b1 00000001 69"
                     "005374 d1 00000010 00000002 a1 01 6e 81 0000000000000005"
                     "005375 b0 00000001 61  005375 a0 01 62"
                     "005378 d1 0000000c 00000002 a3 05 782d73756d 43")
MESSAGE = bytes.fromhex("005370 c0 02 01 41  005372 c1 07 02 a3 03 782d61 41") + BARE

Described = collections.namedtuple("Described", "descriptor value")
Frame = collections.namedtuple("Frame", "code fields payload")  # Missing fields are None.
_CONSTANTS = {0x40: None, 0x41: True, 0x42: False, 0x43: 0, 0x44: 0, 0x45: ()}
_WIDTHS = {5: 1, 6: 2, 7: 4, 8: 8, 9: 16}


class Symbol(str):
    pass


class Encoded(bytes):
    """A value that is already encoded."""


def encode(value):
    """An int becomes a uint."""
    if isinstance(value, Encoded):
        return value
    if value is None or isinstance(value, bool):
        return {None: b"\x40", True: b"\x41", False: b"\x42"}[value]
    if isinstance(value, int):
        return struct.pack(">BI", 0x70, value)
    if isinstance(value, Described):
        is_code = isinstance(value.descriptor, int)
        return b"\0" + (bytes([0x53, value.descriptor]) if is_code else encode(Symbol(value.descriptor))) + encode(value.value)
    if isinstance(value, (str, bytes)):
        code, data = (0xb0, value) if isinstance(value, bytes) else (0xb3 if isinstance(value, Symbol) else 0xb1, value.encode())
        return struct.pack(">BI", code, len(data)) + data
    elements = [each for pair in value.items() for each in pair] if isinstance(value, dict) else value
    data = b"".join(map(encode, elements))
    return struct.pack(">BII", 0xd1 if isinstance(value, dict) else 0xd0, len(data) + 4, len(elements)) + data


def decode(data, at=0):
    """Returns a value and the position after it. All types of a fixed width become unsigned numbers; an array stays encoded."""
    code, at = data[at], at + 1
    if code == 0:
        descriptor, at = decode(data, at)
        value, at = decode(data, at)
        return Described(descriptor, value), at
    if code in _CONSTANTS:
        return _CONSTANTS[code], at
    if code >> 4 in _WIDTHS:
        return int.from_bytes(data[at:(end := at + _WIDTHS[code >> 4])], "big"), end
    width = 4 if code & 0x10 else 1
    end = at + width + int.from_bytes(data[at:at + width], "big")
    if not 0xc0 <= code < 0xe0:
        return data[at + width:end].decode() if code < 0xc0 and code & 0xf else data[at + width:end], end
    elements = decode_all(data[at + 2 * width:end])
    return dict(zip(elements[::2], elements[1::2])) if code & 1 else elements, end


def decode_all(data):
    values, at = [], 0
    while at < len(data):
        value, at = decode(data, at)
        values.append(value)
    return values


def frame(code, fields, payload=b"", channel=0):
    body = encode(Described(code, fields)) + payload
    return struct.pack(">IBBH", 8 + len(body), 2, code == SASL_INIT, channel) + body


def split(data):
    """Returns the whole frames in these bytes, without protocol headers and heartbeats; and the rest."""
    frames, at = [], 0
    while len(data) - at >= 8:
        size = 8 if data.startswith(b"AMQP", at) else int.from_bytes(data[at:at + 4], "big")
        if at + size > len(data):
            break
        if size > 8:
            (code, fields), end = decode(data, at + 8)
            frames.append(Frame(code, [*fields, *[None] * 14], data[end:at + size]))
        at += size
    return frames, data[at:]


def log_in(user, password, vhost="/", frame_max=131072, idle_ms=None):
    """Returns all that a client sends up to its open."""
    return (SASL_HEADER + frame(SASL_INIT, [Symbol("PLAIN"), f"\0{user}\0{password}".encode()]) + HEADER
            + frame(OPEN, ["warren-tests", f"vhost:{vhost}", frame_max, None, idle_ms]))


def begin(window=100_000, channel=0):
    return frame(BEGIN, [None, 0, window, 100_000], channel=channel)


def attach(handle, address, receives, channel=0, filters=None):
    source = Described(SOURCE, [address if receives else None, *[None] * 6, filters])
    target = Described(TARGET, [None if receives else address])
    return frame(ATTACH, [f"link-{handle}", handle, receives, None, None, source, target, None, None, 0], channel=channel)


def transfer(handle, number, payload, has_more=False, channel=0):
    return frame(TRANSFER, [handle, number, b"%d" % number, 0, False, has_more], payload, channel)


def durable(body):
    return encode(Described(MESSAGE_HEADER, [True])) + encode(Described(DATA, body))


class Client:
    """Has one session. Each message uses a link of its own, and must fit into a frame."""

    def __init__(self, broker, login=None, vhost="/"):
        self._socket = socket.create_connection(("127.0.0.1", broker.port), TIMEOUT)
        self._frames, self._rest, self._links, self._sent, self._received = collections.deque(), b"", 0, 0, 0
        self._socket.sendall(log_in(*(login or broker.login), vhost) + begin())
        self.next(BEGIN)

    def close(self):
        self._socket.close()

    def next(self, code):
        """Skips other frames. Raises ConnectionError if the server ends something."""
        while True:
            while not self._frames:
                if not (data := self._socket.recv(1 << 20)):
                    raise ConnectionError("the server has closed the connection")
                frames, self._rest = split(self._rest + data)
                self._frames += frames
            found = self._frames.popleft()
            if found.code == code:
                return found
            if found.code in (DETACH, END, CLOSE):
                raise ConnectionError(list(filter(None, found.fields)))

    def attach(self, address, receives, filters=None):
        self._links += 1
        self._socket.sendall(attach(self._links, address, receives, filters=filters))
        self.next(ATTACH)
        return self._links

    def _detach(self, handle):
        self._socket.sendall(frame(DETACH, [handle, True]))
        self.next(DETACH)

    def _transfer(self, handle, message):
        self._socket.sendall(transfer(handle, self._sent, message))
        self._sent += 1

    def _take(self, handle):
        self._socket.sendall(frame(FLOW, [self._received, 100_000, self._sent, 100_000, handle, 0, 1]))
        self._received += 1
        return self.next(TRANSFER)

    def send(self, address, message):
        """Returns the code of the outcome."""
        handle = self.attach(address, receives=False)
        while self.next(FLOW).fields[4] is None:
            pass
        self._transfer(handle, message)
        outcome = self.next(DISPOSITION).fields[4].descriptor
        self._detach(handle)
        return outcome

    def hold(self, address):
        """Receives a message, and neither settles it nor detaches."""
        self._take(self.attach(address, receives=True))

    def receive(self, address, outcome=Described(ACCEPTED, []), filters=None):
        handle = self.attach(address, True, filters)
        found = self._take(handle)
        self._socket.sendall(frame(DISPOSITION, [True, found.fields[1], None, True, outcome]))
        self._detach(handle)
        return found.payload
