"""Encodes and decodes AMQP 0-9-1: field tables, methods, content headers and frames.

Independent of the broker's codec, because an error in both directions of the same codec would
remain undetected. Field values in tables are `Value`s, so that a test can distinguish an int from a
long.
"""

import dataclasses
import struct

from tests.harness.amqp import methods

METHOD, HEADER, BODY, HEARTBEAT = 1, 2, 3, 8
FRAME_END = 0xCE
PROTOCOL_HEADER = b"AMQP\x00\x00\x09\x01"


class WireError(Exception):
    """The received data is not valid AMQP."""


@dataclasses.dataclass(frozen=True)
class Value:
    """A field value. `kind` is its type octet, `data` the Python value (A: list, F: dict)."""

    kind: str
    data: object


# Type octet -> struct format, for types of a fixed size.
_FIXED = {
    "b": ">b", "B": ">B", "s": ">h", "u": ">H", "I": ">i", "i": ">I", "l": ">q", "f": ">f",
    "d": ">d", "T": ">Q",
}
_INTEGERS = {"octet": ">B", "short": ">H", "long": ">I", "longlong": ">Q"}


class Reader:
    """Reads values from the start of `bytes`."""

    def __init__(self, data):
        self._data = data
        self._at = 0

    def take(self, count):
        if self._at + count > len(self._data):
            raise WireError(f"{count} bytes wanted, {len(self._data) - self._at} there")
        self._at += count
        return self._data[self._at - count : self._at]

    def number(self, form):
        return struct.unpack(form, self.take(struct.calcsize(form)))[0]

    def at_end(self):
        return self._at == len(self._data)

    def text(self, form):
        return self.take(self.number(form)).decode("utf-8", "surrogateescape")

    def table(self):
        inner = Reader(self.take(self.number(">I")))
        fields = {}
        while not inner.at_end():
            name = inner.text(">B")
            if name in fields:
                raise WireError(f"the field {name} stands twice in a table")
            fields[name] = inner.value()
        return fields

    def value(self):
        kind = chr(self.number(">B"))
        if kind in _FIXED:
            return Value(kind, self.number(_FIXED[kind]))
        if kind == "t":
            return Value(kind, self.number(">B") != 0)
        if kind == "D":
            return Value(kind, (self.number(">B"), self.number(">I")))
        if kind == "S":
            return Value(kind, self.text(">I"))
        if kind == "x":
            return Value(kind, self.take(self.number(">I")))
        if kind == "V":
            return Value(kind, None)
        if kind == "F":
            return Value(kind, self.table())
        if kind == "A":
            inner, items = Reader(self.take(self.number(">I"))), []
            while not inner.at_end():
                items.append(inner.value())
            return Value(kind, items)
        raise WireError(f"a field has the unknown type {kind!r}")

    def field(self, kind):
        if kind in _INTEGERS:
            return self.number(_INTEGERS[kind])
        if kind == "table":
            return self.table()
        return self.text(">B" if kind == "shortstr" else ">I")


def _text(value):
    return value if isinstance(value, bytes) else value.encode("utf-8", "surrogateescape")


def encode_value(value):
    kind, data = value.kind, value.data
    if kind in _FIXED:
        body = struct.pack(_FIXED[kind], data)
    elif kind == "t":
        body = bytes([bool(data)])
    elif kind == "D":
        body = struct.pack(">BI", *data)
    elif kind in "Sx":
        body = struct.pack(">I", len(_text(data))) + _text(data)
    elif kind == "V":
        body = b""
    elif kind == "F":
        body = encode_table(data)
    elif kind == "A":
        items = b"".join(map(encode_value, data))
        body = struct.pack(">I", len(items)) + items
    else:
        raise ValueError(f"no such field type: {kind}")
    return kind.encode() + body


def encode_table(fields):
    parts = []
    for name, value in fields.items():
        parts.append(bytes([len(_text(name))]) + _text(name) + encode_value(value))
    body = b"".join(parts)
    return struct.pack(">I", len(body)) + body


def encode_field(kind, value):
    if kind in _INTEGERS:
        return struct.pack(_INTEGERS[kind], value)
    if kind == "table":
        return encode_table(value)
    return struct.pack(">B" if kind == "shortstr" else ">I", len(_text(value))) + _text(value)


def zero(kind):
    """The value of a field that was not set."""
    if kind == "bit":
        return False
    if kind == "table":
        return {}
    return 0 if kind in _INTEGERS else ""


def encode_method(name, values):
    """Returns the payload of a method frame. Fields that are not in `values` are zero."""
    method = methods.BY_NAME[name]
    out = bytearray(struct.pack(">HH", method.class_id, method.method_id))
    bits, used = 0, 0
    for field, kind in method.fields:
        value = values.get(field, zero(kind))
        if kind == "bit":
            bits |= bool(value) << used
            used += 1
            continue
        if used:
            out.append(bits)
            bits, used = 0, 0
        out += encode_field(kind, value)
    if used:
        out.append(bits)
    return bytes(out)


def decode_method(payload):
    """Returns (name, {field: value}) for the payload of a method frame."""
    reader = Reader(payload)
    ids = reader.number(">H"), reader.number(">H")
    if ids not in methods.BY_ID:
        raise WireError(f"there is no method {ids[0]}.{ids[1]}")
    method, values, bits, used = methods.BY_ID[ids], {}, 0, 8
    for field, kind in method.fields:
        if kind != "bit":
            values[field], used = reader.field(kind), 8
            continue
        if used == 8:
            bits, used = reader.number(">B"), 0
        values[field] = bool(bits >> used & 1)
        used += 1
    if not reader.at_end():
        raise WireError(f"{method.name} is longer than its fields")
    return method.name, values


def encode_header(body_size, properties, class_id=60):
    """Returns the payload of a content header frame."""
    flags, parts = 0, []
    for index, (name, kind) in enumerate(methods.PROPERTIES):
        if name in properties:
            flags |= 1 << (15 - index)
            parts.append(encode_field(kind, properties[name]))
    return struct.pack(">HHQH", class_id, 0, body_size, flags) + b"".join(parts)


def decode_header(payload):
    """Returns (class id, body size, {property: value}) of a content header frame's payload."""
    reader = Reader(payload)
    class_id, _, size, flags = (reader.number(f) for f in (">H", ">H", ">Q", ">H"))
    properties = {
        name: reader.field(kind)
        for index, (name, kind) in enumerate(methods.PROPERTIES)
        if flags >> (15 - index) & 1
    }
    if not reader.at_end():
        raise WireError("a content header is longer than its properties")
    return class_id, size, properties


def frame(kind, channel, payload):
    return struct.pack(">BHI", kind, channel, len(payload)) + payload + bytes([FRAME_END])


def method_frame(channel, name, values):
    return frame(METHOD, channel, encode_method(name, values))


def content_frames(channel, properties, body, frame_max):
    """Returns a header frame and as many body frames as `frame_max` requires."""
    piece = (frame_max or 131072) - 8
    frames = [frame(HEADER, channel, encode_header(len(body), properties))]
    frames += [frame(BODY, channel, body[i : i + piece]) for i in range(0, len(body), piece)]
    return b"".join(frames)
