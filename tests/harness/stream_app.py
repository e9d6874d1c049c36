"""An application with the stream protocol, for tests that need publishers and consumers to look at."""

import struct

from tests.harness.stream_client import StreamClient, blob, u8, u16, u64


def entry(body):
    """Returns a message with this body."""
    return blob(b"\x00\x53\x75\xb0" + blob(body))


def compressed(records):
    """Returns a sub-batch that claims to be this many messages, compressed with gzip."""
    return struct.pack(">BHI", 0x90, records, 100 * records) + blob(b"packed")


class StreamApp(StreamClient):
    """Logs in at once. Its requests must succeed."""

    def __init__(self, broker, login=None):
        super().__init__(broker.stream_port)
        assert self.handshake(login or broker.login) == 1
        self.name = f"127.0.0.1:{self.socket.getsockname()[1]} -> 127.0.0.1:{broker.stream_port}"

    def declare_publisher(self, number, stream, reference=""):
        assert self.code("declare_publisher", u8(number), reference, stream) == 1

    def append(self, publisher, publishing_id, message):
        """Waits for the confirm, so each message gets its own chunk."""
        self.publish(publisher, {publishing_id: message})
        self.confirms(1)

    def accept_turn(self):
        """Waits until a single active consumer becomes active, and starts it as it has subscribed."""
        self.send("consumer_update", self.next("consumer_update").take(4), u16(1), u16(0), is_response=True)

    def store_offset(self, stream, reference, offset):
        self.send("store_offset", reference, stream, u64(offset))
        assert self.code("query_offset", reference, stream) == 1
