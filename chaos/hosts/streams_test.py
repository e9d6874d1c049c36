"""Shows that the checks of streams can fail: ./dev test chaos.streams"""

import asyncio
import types
import unittest

from chaos.hosts import stream_protocol
from chaos.hosts.ledger import Ledger
from chaos.hosts.loads import streams
from chaos.hosts.record import Record
from chaos.hosts.stream_log import Position, StreamLog
from tests.harness import runner

_KINDS = ("offsets", "duplicated", "disordered", "unexpected", "sequences")


def faults(ledger):
    return {kind: ledger.counts[kind] for kind in _KINDS if ledger.counts[kind]}


class StreamLogTest(unittest.TestCase):
    def setUp(self):
        self.ledger = Ledger(Record())
        source = self.ledger.open_stream("s", "publisher")
        self.bodies = [self.ledger.publish(source) for _ in range(4)]
        for number in range(4):
            self.ledger.confirm(source, number, True, 0)
        log = StreamLog(self.ledger, "s")
        self.reader, self.other = Position(log, "a"), Position(log, "b")

    def test_readers_that_agree_have_no_fault(self):
        self.reader.take(0, self.bodies)
        self.other.take(0, self.bodies[:1])
        self.assertEqual(self.other.lag(), "b has read 1 of 4 messages of 's'")
        self.other.take(1, self.bodies[1:])
        self.assertEqual((faults(self.ledger), self.ledger.lost()[0], self.other.lag()), ({}, 0, None))

    def test_a_confirmed_message_without_an_offset_is_lost(self):
        self.reader.take(0, self.bodies[:1] + self.bodies[2:])
        self.assertEqual(self.ledger.lost(), (1, ["message 1 of publisher to 's'"]))

    def test_a_message_at_two_offsets_is_duplicated(self):
        self.reader.take(0, self.bodies + self.bodies[3:])
        self.assertEqual(faults(self.ledger), {"duplicated": 1})

    def test_messages_of_a_publisher_stay_in_order(self):
        self.reader.take(0, [self.bodies[1], self.bodies[0]])
        self.assertEqual(faults(self.ledger), {"disordered": 1})

    def test_readers_must_get_the_same_message_at_an_offset(self):
        self.reader.take(0, self.bodies[:2])
        self.other.take(0, [self.bodies[0], self.bodies[2]])
        self.assertEqual(faults(self.ledger), {"offsets": 1})

    def test_a_subscription_must_not_skip_an_offset(self):
        self.reader.take(0, self.bodies[:1])
        self.reader.take(2, self.bodies[2:])
        self.assertEqual(faults(self.ledger), {"offsets": 1})

    def test_a_subscription_must_not_repeat_an_offset(self):
        self.reader.take(0, self.bodies[:2])
        self.reader.take(1, self.bodies[1:])
        self.assertEqual(faults(self.ledger), {"offsets": 1})

    def test_a_subscription_may_begin_early_but_not_late(self):
        self.reader.take(0, self.bodies[:2])
        self.assertEqual(self.reader.subscribe(), 2)
        self.reader.take(1, self.bodies[1:2])
        self.assertEqual(faults(self.ledger), {})
        self.reader.subscribe()
        self.reader.take(3, self.bodies[3:])
        self.assertEqual(faults(self.ledger), {"offsets": 1})

    def test_a_chunk_must_match_its_crc(self):
        header = bytes.fromhex("50000001 00000001" + "00" * 24 + "7b2fd042 0000000e" + "00" * 8)
        data = bytes.fromhex("0000000a 005375a00568656c6c6f")
        self.assertIsNotNone(stream_protocol.read_chunk(header + data)[1])
        self.reader.take(*stream_protocol.read_chunk(header + data[:-1] + b"x"))
        self.assertEqual(faults(self.ledger), {"unexpected": 1})


class _ForgetfulServer:
    """Confirms every message, reports no publishing id, and ends each connection after its first messages."""

    def __init__(self):
        self.on_confirm, self.frames = None, []

    async def declare_publisher(self, *_):
        self.frames = []

    async def sequence(self, *_):
        return 0

    def publish(self, messages):
        self.frames.append([number for number, _ in messages])
        self.on_confirm(self.frames[-1])

    def check(self):
        if self.frames:
            raise stream_protocol.Lost("ended")


class PublisherTest(unittest.TestCase):
    def test_confirmed_messages_are_sent_again_and_their_id_must_be_known(self):
        ledger, server = Ledger(Record()), _ForgetfulServer()
        site = types.SimpleNamespace(nodes=[None], ledger=ledger, options=types.SimpleNamespace(window=1))
        publisher = streams.Publisher(site, 0, "s", 1000)
        for expected in ({}, {"sequences": 1}):
            with self.assertRaises(stream_protocol.Lost):
                asyncio.run(publisher.work(server))
            self.assertEqual((server.frames[0], faults(ledger)), ([1], expected))


if __name__ == "__main__":
    runner.main()
