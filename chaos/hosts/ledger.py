"""Which messages were published, confirmed, refused and received, and what is wrong with that.

Each message carries its identity: the run, a stream and its number in the stream. A stream is what one
publisher sends to one queue on one connection.

When is a second delivery a fault? A broker may deliver a message again until it has applied the
acknowledgement, and a client is not told when that happens. But a consumer with a prefetch of P gets its
delivery number N only after its queue has settled N - P of the earlier ones. Its acknowledgements are in
order, so the first N - P deliveries are settled for certain from then on. Data may also wait in a frozen
node's buffers. So a delivery counts as late only if a message that was published later came before it
on the same channel. Both together prove that the broker sent a message that it had settled.
"""

import array
import collections
import os
import struct
import time

from chaos.hosts.balance import History

_HEAD = struct.Struct(">8sIQd")  # Run, stream, number, time of publishing.
_CONFIRMED, _REFUSED, _RECEIVED = 1, 2, 4
_EXAMPLES = 10
_MARGIN = 0.005  # Seconds; times are stored with less precision than they are measured.


class Stream:
    """Messages are numbered from 0. `queue` is where consumers receive them. `route` names the way to it, which
    begins at `source`."""

    def __init__(self, number, queue, publisher, route, source):
        self.number, self.queue, self.publisher, self.route = number, queue, publisher, route
        self.source, self.deliveries, self.resent = source, 0, 0
        self.marks = bytearray()
        self.received_at = array.array("f")  # Seconds since the ledger began; 0: not yet.
        self.settled_at = array.array("f")

    def name(self, message):
        return f"message {message} of {self.publisher} to '{self.queue}'"


class Ledger:
    """Belongs to the thread of the event loop; counters may be read by others."""

    def __init__(self, record, body_bytes=100):
        self.counts = collections.Counter()
        self.examples = collections.defaultdict(list)  # Name of a count -> what was seen.
        self.definitions = {}  # Queue -> whether it must exist; None: not known.
        self._run = os.urandom(8)
        self._record = record
        self._filler = bytes(max(0, body_bytes - _HEAD.size))
        self._streams = []
        self._began = time.monotonic()

    def now(self):
        return time.monotonic() - self._began

    def open_stream(self, queue, publisher, route=None, source=None):
        stream = Stream(len(self._streams), queue, publisher, route or f"'{queue}'", source or queue)
        self._streams.append(stream)
        return stream

    @property
    def body_bytes(self):
        return _HEAD.size + len(self._filler)

    def publish(self, stream):
        """Returns the body of the stream's next message."""
        number = len(stream.marks)
        stream.marks.append(0)
        stream.received_at.append(0)
        stream.settled_at.append(0)
        self.counts["attempted"] += 1
        return _HEAD.pack(self._run, stream.number, number, self.now()) + self._filler

    def confirm(self, stream, number, accepted, waited):
        """The broker has accepted or refused a message, `waited` seconds after it was published."""
        if accepted:
            stream.marks[number] |= _CONFIRMED
            self.counts["acknowledged"] += 1
            self._record.confirmed(stream.route, waited)
        else:
            stream.marks[number] |= _REFUSED
            self.counts["refused"] += 1

    def find(self, queue, body):
        """Returns (stream, number, time of publishing) of a received body; None if nobody sent it."""
        if len(body) == self.body_bytes and body.endswith(self._filler):
            run, stream, number, published = _HEAD.unpack_from(body)
            if run == self._run and stream < len(self._streams):
                found = self._streams[stream]
                if found.queue == queue and number < len(found.marks):
                    return found, number, published
        self.fault("unexpected", f"{len(body)} bytes from '{queue}' that were never published to it")
        return None

    def receive(self, stream, number, now):
        """Returns whether this is the first delivery of the message."""
        stream.deliveries += 1
        if stream.marks[number] & _RECEIVED:
            self.counts["redelivered"] += 1
            return False
        stream.marks[number] |= _RECEIVED
        stream.received_at[number] = now
        self.counts["received"] += 1
        self._record.received()
        return True

    def fault(self, kind, text):
        self.counts[kind] += 1
        if len(self.examples[kind]) < _EXAMPLES:
            self.examples[kind].append(f"{text}, after {self.now():.1f} s")

    def lost(self):
        """Returns the number of confirmed messages that were not received, and examples."""
        count, examples = 0, []
        for stream in self._streams:
            missing = stream.marks.count(_CONFIRMED)  # Confirmed, and nothing else.
            count += missing
            at = -1
            for _ in range(min(missing, _EXAMPLES - len(examples))):
                at = stream.marks.index(_CONFIRMED, at + 1)
                examples.append(stream.name(at))
        return count, examples

    def histories(self):
        """Returns {queue: History} for the queues that were published to."""
        found = {}
        for stream in self._streams:
            history, marks = found.setdefault(stream.source, History(stream.queue)), collections.Counter(stream.marks)
            history.sent += len(stream.marks)
            history.stored += sum(count for mark, count in marks.items() if mark & (_CONFIRMED | _RECEIVED))
            history.received += sum(count for mark, count in marks.items() if mark & _RECEIVED)
            history.deliveries += stream.deliveries
            history.resent += stream.resent
        return found

    def waiting(self, queue):
        """Returns whether a confirmed message has not been received from this queue."""
        return any(_CONFIRMED in stream.marks for stream in self._streams if stream.queue == queue)

    def recovered(self):
        """Returns the number of messages that were received though they were never confirmed."""
        return sum(stream.marks.count(_RECEIVED) + stream.marks.count(_RECEIVED | _REFUSED)
                   for stream in self._streams)


class Reception:
    """What one consumer receives on one channel, and what is wrong with it.

    `prefetch` is 0 if the consumer does not get its messages by a subscription. `is_exact` is false for
    messages that come by a way that may reorder and repeat them, such as dead-lettering."""

    def __init__(self, ledger, queue, prefetch=0, is_exact=True):
        self._ledger, self._queue = ledger, queue
        self._prefetch, self._is_exact = prefetch, is_exact
        self._newest = ledger.now()  # Everything received from now on was sent after this time.
        self._last = {}  # Number of a stream -> the last message that came for the first time.
        self._unsettled = collections.deque()
        self.last_tag = 0

    def take(self, tag, redelivered, body):
        """Returns when the message was published; None if it is not a message of this run."""
        self.last_tag = tag
        ledger = self._ledger
        found = ledger.find(self._queue, body)
        if found is None:
            return None
        stream, number, published = found
        now = ledger.now()
        if not ledger.receive(stream, number, now):
            if self._is_exact:
                self._judge_repetition(stream, number, redelivered)
            elif not redelivered:
                ledger.fault("repeated", f"a second copy of {stream.name(number)} has arrived")
        if not redelivered and self._is_exact:
            last = self._last.get(stream.number, -1)
            if number <= last:
                ledger.fault("disordered", f"{stream.name(number)} came after message {last}")
            self._last[stream.number] = number
        self._newest = max(self._newest, published)
        if self._prefetch:
            self._unsettled.append((stream, number))
            if len(self._unsettled) > self._prefetch:
                settled, message = self._unsettled.popleft()
                settled.settled_at[message] = now
        return published

    def _judge_repetition(self, stream, number, redelivered):
        settled = stream.settled_at[number]
        if settled and self._newest > settled + _MARGIN:
            self._ledger.fault("duplicated", f"{stream.name(number)} came again though it was acknowledged "
                                             f"{self._ledger.now() - settled:.1f} s earlier")
        elif not redelivered and self._newest > stream.received_at[number] + _MARGIN:
            self._ledger.fault("unflagged", f"{stream.name(number)} came again without the redelivered flag")
