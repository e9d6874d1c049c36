"""Decides whether a history of a key-value store is linearizable.

Searches for an order of the operations that respects real time and explains every result (Wing and Gong, 1993), and
remembers the states that it has tried (Lowe, 2017). Keys are independent, so each is checked alone.
"""

import collections
import dataclasses
import math


@dataclasses.dataclass
class Operation:
    key: str
    written: str | None  # None for a read.
    began: float
    ended: float = math.inf
    result: str | None = None  # The value before the operation, at first "". None: the outcome is unknown.


def violated_keys(history):
    """Returns the keys whose operations are not linearizable."""
    by_key = collections.defaultdict(list)
    for operation in history:
        by_key[operation.key].append(operation)
    return [key for key, operations in by_key.items() if not _is_linearizable(operations)]


def _is_linearizable(operations):
    # A write with an unknown outcome may take effect at any later time, or never. If no result shows its value, the
    # history is linearizable with it exactly if it is without it.
    seen = {each.result for each in operations} - {None}
    operations = [each for each in operations if each.result is not None or each.written in seen]
    operations.sort(key=lambda each: each.began)
    required = sum(1 << at for at, each in enumerate(operations) if each.result is not None)
    waiting = [(0, "")]  # The operations that have taken effect, as bits, and the value after them.
    tried = set(waiting)
    while waiting:
        done, value = waiting.pop()
        if done & required == required:
            return True
        for at in _may_be_next(operations, done):
            operation = operations[at]
            state = (done | 1 << at, value if operation.written is None else operation.written)
            if operation.result in (None, value) and state not in tried:
                tried.add(state)
                waiting.append(state)
    return False


def _may_be_next(operations, done):
    """Yields the remaining operations that began before any remaining one had ended."""
    first_end = math.inf
    first_remaining = (~done & (done + 1)).bit_length() - 1
    for at in range(first_remaining, len(operations)):
        if operations[at].began > first_end:
            return
        if not done >> at & 1:
            first_end = min(first_end, operations[at].ended)
            yield at
