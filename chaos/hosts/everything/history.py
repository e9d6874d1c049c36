"""What the clients and the operator know, and the losses that the documents permit."""

import collections
import dataclasses
import math
import time

from chaos.hosts.sites import TimedLedger

# The only reasons for which a confirmed message may be missing. The balance of a queue with a length limit is judged apart.
EXCEPTIONS = {
    "removed": "The operator has purged or deleted the queue, and the message was published before that had ended.",
    "not copied": "The message was confirmed after the last `standby check`, and all its replicas were lost.",
    "not backed up": "The message was confirmed after the backup began, and its virtual host was deleted.",
    "unroutable": "The queue was lost with its node or its only replica, and no client had declared it again.",
    "in transit": "A federation link was to bring the message to a queue or a virtual host that was lost.",
    "damaged": "The only replica of the queue was on a damaged disk.",
}


@dataclasses.dataclass
class Excuse:
    """Covers the messages that were confirmed after `since` and published until `until`, in seconds since 1970."""

    exception: str
    queues: list
    since: float = 0
    until: float = math.inf

    def end(self):
        self.until = time.time()

    def is_open(self):
        return self.until == math.inf

    def withdraw(self):
        self.queues = []


class History(TimedLedger):
    """Thread safety: the ledger belongs to the event loop. Any thread may add to the lists."""

    def __init__(self):
        super().__init__()
        self.arrived_at = {}  # Queue -> when a consumer last got a new message, or one that a failover repeats.
        self.problems = collections.defaultdict(list)  # Name of a check -> texts.
        self.excused = collections.Counter()  # Exception -> messages.
        self.claims = collections.Counter()  # Name of a status -> how often it has said that all is well.
        self.in_stream = set()  # (stream of the ledger, number) of the messages that the stream has had.
        self.revoked = []  # (user, command) of the revocations that must last.
        self._published_at = collections.defaultdict(list)
        self.begin_round()

    def begin_round(self):
        self.round_began = self.copied_until = time.time()
        self.excuses = []
        self.expected_definitions = {}  # A unique text -> (whether the definitions must contain it, the command).
        self.gone_back = {}  # Queue -> since when it may have lost or replaced data, so that its messages can repeat.
        self.doubled = []  # (queue, name) of the messages that came again.
        self.has_lost_definitions = False
        self.purged = {}  # Queue -> when its last successful purge or deletion began.
        self.may_double = set()  # A command has announced that it may add messages to these queues twice.
        for kind in ("unexpected", "disordered", "duplicated", "unflagged"):
            del self.counts[kind]
            self.examples[kind].clear()

    def publish(self, stream):
        self._published_at[stream].append(time.time())
        return super().publish(stream)

    def receive(self, stream, number, now):
        is_first = super().receive(stream, number, now)
        if is_first or stream.queue in self.gone_back:  # After a failover, a link may move its backlog again.
            self.arrived_at[stream.queue] = time.time()
        # If a queue loses a message before its confirm, the node of the publisher stores it again. A standby has both.
        if not is_first and (stream.queue not in self.gone_back
                             or 0 < self._confirmed_at[stream][number] < self.gone_back[stream.queue]):
            self.doubled.append((stream.queue, stream.name(number)))
        return is_first

    def go_back(self, queues):
        self.gone_back.update(dict.fromkeys(queues, time.time()))

    def fault(self, kind, text):
        if kind == "unexpected" or not any(f"'{queue}'" in text for queue in self.gone_back):
            super().fault(kind, text)

    def excuse(self, exception, queues, since=0):
        """Returns the Excuse, which lasts until its end() or that of the round."""
        assert exception in EXCEPTIONS
        self.excuses.append(Excuse(exception, list(queues), since))
        return self.excuses[-1]

    def confirmed_since(self, since, until=math.inf):
        """Yields (stream, number, time of the confirm) of the messages of this time."""
        for stream, times in list(self._confirmed_at.items()):
            yield from ((stream, number, at) for number, at in enumerate(times) if since < at <= until)

    def waiting_since(self, since, until=math.inf):
        """The same, for the messages that were not received."""
        return (each for each in self.confirmed_since(since, until) if not each[0].received_at[each[1]])

    def exception_for(self, stream, number):
        published_at, confirmed_at = self._published_at[stream][number], self._confirmed_at[stream][number]
        return next((each.exception for each in self.excuses
                     if stream.queue in each.queues and each.since < confirmed_at and published_at <= each.until), None)

    def owed(self):
        """Returns {queue: names} of the round's confirmed messages that were not received, and have no excuse."""
        found = collections.defaultdict(list)
        for stream, number, at in self.waiting_since(self.round_began):
            if not self.exception_for(stream, number):
                found[stream.queue].append(f"{stream.name(number)}, confirmed at {clock(at)}")
        return found

    def count_excused(self):
        self.excused.update(filter(None, (self.exception_for(stream, number)
                                          for stream, number, _ in self.waiting_since(self.round_began))))


def clock(seconds):
    """Returns a time as the logs of the nodes show it."""
    return time.strftime("%H:%M:%S", time.gmtime(seconds)) + f"{seconds % 1:.3f}"[1:]
