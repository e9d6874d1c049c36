"""Reply codes, parts of frames, and the base class of the tests of the stream protocol."""

import concurrent.futures
import os
import struct
import unittest

from tests.harness.stream_client import StreamClient, blob, u8, u16, u64

OK, NO_STREAM, ID_IN_USE, ID_UNKNOWN, EXISTS, NOT_AVAILABLE = range(1, 7)
REFUSED, PRECONDITION, NO_PUBLISHER, NO_OFFSET = range(16, 20)
AGAINST_RABBITMQ = "AGAINST_RABBITMQ" in os.environ
only_warren = unittest.skipIf(AGAINST_RABBITMQ, "RabbitMQ 4.2 differs; see docs/streams.md")


def together(function, *arguments):
    """Like map(). For refusals, which take three seconds each."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        return list(pool.map(function, *arguments))


def at(offset):
    return u16(4) + u64(offset)


def group(name, **more):
    return {"single-active-consumer": "true", "name": name} | {key.replace("_", "-"): more[key] for key in more}


def sub_batch(records, data, compression=0, uncompressed=None):
    return struct.pack(">BHI", 0x80 | compression << 4, records, uncompressed or len(data)) + blob(data)


class Case(unittest.TestCase):
    def socket(self, port, tls=None):
        client = StreamClient(port, tls)
        self.addCleanup(client.close)
        return client

    def connect_to(self, node, login=None, **choices):
        client = self.socket(node.stream_port)
        self.assertEqual(client.handshake(login or node.login, **choices), OK)
        return client

    def fill(self, client, stream, ids, publisher=200):
        """Publishes one chunk for each id."""
        self.assertEqual(client.code("declare_publisher", u8(publisher), "", stream), OK)
        for number in ids:
            client.publish(publisher, {number: blob(b"%d" % number)})
            self.assertEqual(client.confirms(1), [number])
        self.assertEqual(client.code("delete_publisher", u8(publisher)), OK)

    def answer_update(self, client, is_active, start=u16(0)):
        fields = client.next("consumer_update")
        correlation, subscription, active = fields.take(4), fields.number("B"), fields.number("B")
        self.assertEqual(active, is_active)
        client.send("consumer_update", correlation, u16(OK), start, is_response=True)
        return subscription

    def assert_silent(self, client):
        client.code("query_offset", "none", self.stream)
        self.assertEqual(client.unread, [])
