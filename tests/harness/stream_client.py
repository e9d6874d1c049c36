"""A client of the stream protocol that sends exactly the frames that a test asks for."""

import collections
import socket
import struct
import zlib

from tests.harness.waiting import TIMEOUT

KEYS = {name: key for key, name in enumerate(
    """declare_publisher publish confirm publish_error query_sequence delete_publisher subscribe deliver credit
    store_offset query_offset unsubscribe create delete metadata metadata_update peer_properties sasl_handshake
    authenticate tune open close heartbeat route partitions consumer_update versions stats create_super_stream
    delete_super_stream resolve""".split(), 1)}
_RESPONSE = 0x8000
FIRST, LAST, NEXT = (struct.pack(">H", number) for number in (1, 2, 3))
Chunk = collections.namedtuple("Chunk", "subscription committed offset records data")


def u8(number):
    return bytes([number])


def u16(number):
    return struct.pack(">H", number)


def u64(number):
    return struct.pack(">Q", number)


def blob(data):
    """Also the entry for one message."""
    return struct.pack(">I", len(data)) + data


def encode(*fields):
    """Bytes are encoded already. Texts, lists and dicts are the strings, arrays and maps of the protocol."""
    def one(field):
        if isinstance(field, str):
            return u16(len(field.encode())) + field.encode()
        if isinstance(field, dict):
            return one([encode(*item) for item in field.items()])
        return struct.pack(">I", len(field)) + encode(*field) if isinstance(field, list) else field
    return b"".join(map(one, fields))


class Fields:
    def __init__(self, data):
        self.rest = data

    def take(self, size):
        taken, self.rest = self.rest[:size], self.rest[size:]
        return taken

    def number(self, code):
        """`code` is one of the module struct."""
        return struct.unpack(f">{code}", self.take(struct.calcsize(f">{code}")))[0]

    def text(self):
        return self.take(self.number("H")).decode()

    def array(self, item):
        return [item() for _ in range(self.number("I"))]

    def map(self):
        return dict(self.array(lambda: (self.text(), self.text())))


class StreamClient:
    """Frames with other keys are kept while the client waits for one."""

    def __init__(self, port, tls=None):
        self.socket = socket.create_connection(("127.0.0.1", port), TIMEOUT)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_hostname="localhost")
        self._input = self.socket.makefile("rb")
        self.unread = []  # (key, version, Fields)
        self.server_properties = self.tune = self.advertised = None

    def close(self):
        self._input.close()
        self.socket.close()

    def send(self, name, *fields, version=1, is_response=False):
        self.socket.sendall(blob(u16(KEYS[name] | _RESPONSE * is_response) + u16(version) + encode(*fields)))

    def _read(self):
        try:
            size = self._input.read(4)
        except ConnectionResetError:
            return False
        if size:
            fields = Fields(self._input.read(int.from_bytes(size, "big")))
            self.unread.append((fields.number("H"), fields.number("H"), fields))
        return bool(size)

    def _next(self, key):
        while not any(frame[0] == key for frame in self.unread):
            if not self._read():
                raise AssertionError(f"closed before a frame with key {key:#x}; unread: {self.unread}")
        return self.unread.pop([frame[0] for frame in self.unread].index(key))[1:]

    def next(self, name, is_response=False):
        return self._next(KEYS[name] | _RESPONSE * is_response)[1]

    def await_end(self):
        while self._read():
            pass

    def ask(self, name, *fields):
        """Returns the code of the response, and its other Fields."""
        self.send(name, struct.pack(">I", 7), *fields)
        response = self.next(name, is_response=True)
        assert response.number("I") == 7
        return None if name == "metadata" else response.number("H"), response

    def code(self, name, *fields):
        return self.ask(name, *fields)[0]

    def authenticate(self, user, password, mechanism="PLAIN"):
        return self.code("authenticate", mechanism, blob(f"\0{user}\0{password}".encode()))

    def handshake(self, login, *, vhost="/", frame_max=0, heartbeat=0, mechanism="PLAIN"):
        """Returns the first code that is not 1, or else 1."""
        self.server_properties = self.ask("peer_properties", {"connection_name": "test"})[1].map()
        self.ask("sasl_handshake")
        if (code := self.authenticate(*login, mechanism)) != 1:
            return code
        self.tune = struct.unpack(">II", self.next("tune").rest)
        self.send("tune", struct.pack(">II", frame_max, heartbeat))
        code, response = self.ask("open", vhost)
        if code == 1:
            properties = response.map()
            self.advertised = properties["advertised_host"], int(properties["advertised_port"])
        return code

    def publish(self, publisher, entries):
        """`entries` maps publishing ids to encoded entries."""
        self.send("publish", u8(publisher), [u64(number) + entry for number, entry in entries.items()])

    def confirms(self, count):
        confirmed = []
        while len(confirmed) < count:
            fields = self.next("confirm")
            confirmed += struct.unpack(f">{len(fields.rest) // 8}Q", fields.rest[5:])
        return sorted(confirmed)

    def errors(self):
        """Returns the codes of the next PublishError by publishing id."""
        fields = self.next("publish_error")
        fields.take(1)
        return dict(fields.array(lambda: (fields.number("Q"), fields.number("H"))))

    def subscribe(self, number, stream, start=FIRST, credit=100, properties=None):
        return self.code("subscribe", u8(number), stream, start, u16(credit), properties or b"")

    def chunk(self):
        version, fields = self._next(KEYS["deliver"])
        subscription, committed = fields.number("B"), fields.number("Q") if version == 2 else None
        magic, records, offset, crc, size = struct.unpack(">H2xI16xQII8x", fields.take(48))
        assert (magic, crc, size) == (0x5000, zlib.crc32(fields.rest), len(fields.rest))
        return Chunk(subscription, committed, offset, records, fields.rest)

    def metadata(self, *streams):
        """Returns (code, the leader's address, the addresses of the replicas) by stream."""
        fields = self.ask("metadata", list(streams))[1]
        nodes = dict(fields.array(lambda: (fields.number("H"), (fields.text(), fields.number("I")))))
        return dict(fields.array(lambda: (fields.text(), (fields.number("H"), nodes.get(fields.number("H")),
                                                          set(fields.array(lambda: nodes[fields.number("H")]))))))
