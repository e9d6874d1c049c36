"""Checks what the readers of a stream receive: the same message at each offset, and each message at one offset."""

import array

_UNKNOWN = -1
_NUMBER_BITS = 40


class StreamLog:
    """The messages of one stream by offset, as the first reader of each offset has received them."""

    def __init__(self, ledger, name):
        self.ledger, self.name = ledger, name
        self._messages = array.array("q")  # The publisher's number in the ledger, and the message's number.
        self._last = {}  # Number of a publisher -> its last message so far.

    def __len__(self):
        return len(self._messages)

    def take(self, reader, offset, body):
        ledger = self.ledger
        found = ledger.find(self.name, body)
        if found is None:
            return
        source, number, _ = found
        message = source.number << _NUMBER_BITS | number
        if offset >= len(self._messages):
            self._messages.extend([_UNKNOWN] * (offset + 1 - len(self._messages)))
        if self._messages[offset] == message:
            return
        if self._messages[offset] != _UNKNOWN:
            ledger.fault("offsets", f"{reader} got {source.name(number)} at offset {offset}, which had another message")
            return
        self._messages[offset] = message
        if not ledger.receive(source, number, ledger.now()):
            ledger.fault("duplicated", f"{source.name(number)} is stored again, at offset {offset}")
        elif number < self._last.get(source.number, -1):
            ledger.fault("disordered", f"{source.name(number)} is stored after message {self._last[source.number]}")
        self._last[source.number] = number


class Position:
    """The progress of a reader that starts at offset 0, and subscribes again where it has stopped."""

    def __init__(self, log, reader):
        self._log, self._reader = log, reader
        self.next = 0  # The offset after the highest one that was received.
        self._expected = None  # The first offset of the subscription's next chunk; None before its first chunk.

    def subscribe(self):
        """Returns the offset for a new subscription."""
        self._expected = None
        return self.next

    def take(self, first, bodies):
        """Checks a chunk. `bodies` is None if it is damaged."""
        log = self._log
        if bodies is None:
            log.ledger.fault("unexpected", f"{self._reader} got a damaged chunk of '{log.name}' at offset {first}")
            self._expected = None
            return
        # A subscription may begin early: at the start of a chunk, or at the end of a replica that lags.
        due = min(first, self.next) if self._expected is None else self._expected
        if first != due:
            log.ledger.fault("offsets", f"{self._reader} got offset {first} of '{log.name}' instead of {due}")
        for offset, body in enumerate(bodies, first):
            log.take(self._reader, offset, body)
        self._expected = first + len(bodies)
        self.next = max(self.next, self._expected)

    def lag(self):
        """Returns what the reader lacks; None if it has everything that any reader has."""
        if self.next < len(self._log):
            return f"{self._reader} has read {self.next} of {len(self._log)} messages of '{self._log.name}'"
        return None
