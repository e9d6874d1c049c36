"""A client that publishes to one stream, reads it, and stores offsets."""

import collections
import struct

from tests.harness.stream_client import FIRST, StreamClient, blob, u8, u16, u64
from tests.harness.waiting import await_that

Message = collections.namedtuple("Message", "offset time body")
_DATA = b"\x00\x53\x75\xa0"  # A short data section of AMQP 1.0.


def at_offset(offset):
    return u16(4) + u64(offset)


def at_time(ms):
    return u16(5) + u64(ms)


class StreamUser:
    """For a with statement. `broker` must have a replica of the stream."""

    def __init__(self, broker, stream, vhost="/"):
        self._stream, self._client = stream, StreamClient(broker.stream_port)
        assert self._client.handshake(broker.login, vhost=vhost) == 1

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._client.close()

    def is_served(self):
        """Returns whether the stream has a leader, and a replica in this broker."""
        return (self._client.code("query_sequence", "nobody", self._stream) == 1
                and self._client.subscribe(0, self._stream, credit=0) == 1
                and self._client.code("unsubscribe", u8(0)) == 1)

    def publish(self, bodies, sections=b""):
        """`sections` of AMQP 1.0 precede each body."""
        assert self._client.code("declare_publisher", u8(0), "", self._stream) == 1
        self._client.publish(0, {number: blob(sections + _DATA + u8(len(body)) + body)
                                 for number, body in enumerate(bodies)})
        self._client.confirms(len(bodies))
        assert self._client.code("delete_publisher", u8(0)) == 1

    def stored(self, name):
        code, fields = self._client.ask("query_offset", name, self._stream)
        return fields.number("Q") if code == 1 else None

    def store(self, name, offset):
        self._client.send("store_offset", name, self._stream, u64(offset))
        await_that(lambda: self.stored(name) == offset, f"the offset of {name} is stored")

    def read_through(self, last, start=FIRST):
        """Returns the messages up to the end of the chunk that has the body `last`."""
        assert self._client.subscribe(0, self._stream, start, credit=10000) == 1
        messages = []
        while all(each.body != last for each in messages):
            chunk = self._client.next("deliver")
            entries, time, offset = struct.unpack(">3xH4xq8xQ16x", chunk.take(49))
            for number in range(entries):
                data = chunk.take(chunk.number("I"))
                messages.append(Message(offset + number, time, data.removeprefix(_DATA)[1:]))
        assert self._client.code("unsubscribe", u8(0)) == 1
        self._client.unread.clear()
        return messages

    def resume(self, name, last):
        """Returns the bodies after the stored offset."""
        offset = self.stored(name)
        assert offset is not None, f"{name} has no offset"
        return [each.body for each in self.read_through(last, at_offset(offset + 1)) if each.offset > offset]
