"""A client of MQTT that sends and receives single packets, also wrong ones."""

import collections
import socket
import struct
import uuid

from tests.harness.definitions import ADMIN
from tests.harness.waiting import TIMEOUT

TYPES = (None, "CONNECT", "CONNACK", "PUBLISH", "PUBACK", "PUBREC", "PUBREL", "PUBCOMP", "SUBSCRIBE", "SUBACK",
         "UNSUBSCRIBE", "UNSUBACK", "PINGREQ", "PINGRESP", "DISCONNECT", "AUTH")
# The id and the encoding: a format of struct, v for a varint, s for a string, p for a pair of them.
PROPERTIES = {"payload_format": (1, "B"), "expiry": (2, "I"), "content_type": (3, "s"), "response_topic": (8, "s"),
              "correlation": (9, "s"), "subscription_id": (11, "v"), "session_expiry": (17, "I"),
              "assigned_id": (18, "s"), "keep_alive": (19, "H"), "auth_method": (21, "s"), "will_delay": (24, "I"),
              "reason_string": (31, "s"), "receive_max": (33, "H"), "alias_max": (34, "H"), "alias": (35, "H"),
              "qos_max": (36, "B"), "retain_available": (37, "B"), "user": (38, "p"), "packet_max": (39, "I"),
              "shared_available": (42, "B")}
NO_LOCAL, RETAIN_AS_PUBLISHED, RETAINED_IF_NEW, NO_RETAINED = 4, 8, 16, 32  # Options of a subscription, beside its QoS.

# `codes` are the reason codes. `properties` are pairs of a name and a value. The type after the end is CLOSED.
Packet = collections.namedtuple("Packet", "type id codes topic payload qos retain dup properties",
                                defaults=(None, (), None, None, 0, False, False, ()))


def unique():
    return uuid.uuid4().hex[:20]


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def string(text):
    data = text.encode() if isinstance(text, str) else text
    return struct.pack(">H", len(data)) + data


def packet(name, body=b"", flags=None):
    if flags is None:
        flags = 2 if name in ("PUBREL", "SUBSCRIBE", "UNSUBSCRIBE") else 0
    return bytes([TYPES.index(name) << 4 | flags]) + varint(len(body)) + body


class _Reader:
    def __init__(self, data):
        self.rest = data

    def take(self, size):
        taken, self.rest = self.rest[:size], self.rest[size:]
        assert len(taken) == size, "a packet is truncated"
        return taken

    def read(self, kind):
        if kind == "v":
            byte = self.read("B")
            return byte if byte < 128 else byte - 128 + (self.read("v") << 7)
        if kind == "s":
            return self.take(self.read("H")).decode(errors="surrogateescape")
        if kind == "p":
            return self.read("s"), self.read("s")
        return struct.unpack(f">{kind}", self.take(struct.calcsize(f">{kind}")))[0]

    def properties(self):
        reader, found = _Reader(self.take(self.read("v")) if self.rest else b""), []
        while reader.rest:
            number = reader.read("B")
            name, kind = next((name, kind) for name, (each, kind) in PROPERTIES.items() if each == number)
            found.append((name, reader.read(kind)))
        return tuple(found)


class Client:
    """Connects, and keeps the answer in `connack`. `version` is the protocol level. `will` has the arguments of
    publish(). The other arguments are properties."""

    def __init__(self, port, client_id=None, *, version=5, clean=True, login=ADMIN, will=None, keep_alive=0,
                 host="127.0.0.1", **properties):
        self.version, self.id = version, unique() if client_id is None else client_id
        self.socket = socket.create_connection((host, port), TIMEOUT)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._input = self.socket.makefile("rb")
        self._last_id = 0
        self._early = collections.deque()
        flags, payload = 2 * clean, string(self.id)
        if will:
            will = dict(will)
            flags |= 4 | will.pop("qos", 0) << 3 | will.pop("retain", False) << 5
            last = string(will.pop("topic")) + string(will.pop("payload"))
            payload += self.properties(will) + last
        for flag, value in zip((128, 64), login or ()):
            flags |= flag
            payload += string(value)
        self.send(packet("CONNECT", string("MQIsdp" if version == 3 else "MQTT") + struct.pack(">BBH", version, flags, keep_alive)
                         + self.properties(properties) + payload))
        self.connack = self.next()
        self.has_session = self.connack.retain

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.drop()

    def properties(self, values):
        """A list as a value repeats its property."""
        encoded = b""
        for name, given in values.items():
            number, kind = PROPERTIES[name]
            for value in given if isinstance(given, list) else [given]:
                encoded += bytes([number]) + (varint(value) if kind == "v" else string(value) if kind == "s" else
                                              b"".join(map(string, value)) if kind == "p" else struct.pack(f">{kind}", value))
        return varint(len(encoded)) + encoded if self.version == 5 else b""

    def send(self, data):
        self.socket.sendall(data)

    def acknowledge(self, name, packet_id):
        self.send(packet(name, struct.pack(">H", packet_id)))

    def next(self):
        return self._early.popleft() if self._early else self._read()

    def _read(self):
        try:
            first, size = self._input.read(1), 0
        except ConnectionResetError:
            first = b""
        if not first:
            return Packet("CLOSED")
        for shift in range(0, 28, 7):
            byte = self._input.read(1)[0]
            size |= (byte & 127) << shift
            if byte < 128:
                break
        name, body = TYPES[first[0] >> 4], _Reader(self._input.read(size))
        properties = body.properties if self.version == 5 else tuple
        if name == "PUBLISH":
            topic, qos = body.read("s"), first[0] >> 1 & 3
            return Packet(name, body.read("H") if qos else None, topic=topic, qos=qos, retain=bool(first[0] & 1),
                          dup=bool(first[0] & 8), properties=properties(), payload=body.rest)
        if name in ("SUBACK", "UNSUBACK"):
            return Packet(name, body.read("H"), properties=properties(), codes=tuple(body.rest))
        present = name == "CONNACK" and body.read("B") == 1
        packet_id = body.read("H") if name.startswith("PUB") else None
        return Packet(name, packet_id, (body.read("B") if body.rest else 0,), retain=present, properties=properties())

    def expect(self, name):
        """Returns the next packet that is not PUBLISH, which must have this type. next() returns the skipped ones."""
        while (answer := self._read()).type == "PUBLISH":
            self._early.append(answer)
        assert answer.type == name, f"{name} was expected, not {answer}"
        return answer

    def next_id(self):
        self._last_id = self._last_id % 65535 + 1
        return self._last_id

    def encode_publish(self, topic, payload=b"", qos=0, *, retain=False, dup=False, packet_id=None, **properties):
        number = struct.pack(">H", self.next_id() if packet_id is None else packet_id) if qos else b""
        return packet("PUBLISH", string(topic) + number + self.properties(properties) + payload, dup << 3 | qos << 1 | retain)

    def publish(self, topic, payload=b"", qos=1, **choices):
        """Completes the exchange, and returns the reason code."""
        self.send(self.encode_publish(topic, payload, qos, **choices))
        answer = self.expect("PUBACK" if qos == 1 else "PUBREC") if qos else Packet(None, codes=(0,))
        if qos == 2 and answer.codes[0] < 128:
            self.acknowledge("PUBREL", answer.id)
            self.expect("PUBCOMP")
        return answer.codes[0]

    def subscribe(self, topic_filter, options=1, **properties):
        """Returns the reason code."""
        self.send(packet("SUBSCRIBE", struct.pack(">H", self.next_id()) + self.properties(properties)
                         + string(topic_filter) + bytes([options])))
        return self.expect("SUBACK").codes[0]

    def unsubscribe(self, topic_filter):
        self.send(packet("UNSUBSCRIBE", struct.pack(">H", self.next_id()) + self.properties({}) + string(topic_filter)))
        return self.expect("UNSUBACK").codes

    def receive(self):
        """Returns the next message, after its whole exchange."""
        message = self.next()
        assert message.type == "PUBLISH", f"a message was expected, not {message}"
        if message.qos:
            self.acknowledge("PUBACK" if message.qos == 1 else "PUBREC", message.id)
        if message.qos == 2:
            self.acknowledge("PUBCOMP", self.expect("PUBREL").id)
        return message

    def receive_until(self, payload):
        """Returns the messages before the one with this payload."""
        messages = []
        while (message := self.receive()).payload != payload:
            messages.append(message)
        return messages

    def await_end(self):
        """Returns the reason code of DISCONNECT, or None if the connection ends without one."""
        reason = None
        while (each := self.next()).type != "CLOSED":
            reason = each.codes[0] if each.type == "DISCONNECT" else reason
        return reason

    def disconnect(self, reason=0, **properties):
        self.send(packet("DISCONNECT", bytes([reason]) + self.properties(properties) if self.version == 5 else b""))
        self.await_end()
        self.drop()

    def drop(self):
        self._input.close()
        self.socket.close()
