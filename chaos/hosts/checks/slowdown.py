"""Percent by which the wait for confirms has grown in the second half of a run."""

import statistics

from bounds import AtMost

BOUND = AtMost(None)  # Faults delay confirms, so only runs without faults expect something.

_WAIT_MIN = 0.005  # Shorter waits count as this long, because they depend on the scheduler more than on the broker.


def measure(trial):
    """Compares the middle fifth of the time with confirms to the last fifth, by the longest wait of each half second."""
    waits = [wait for wait in trial.record.waits if wait > 0]
    fifth = len(waits) // 5
    if fifth == 0:
        return 0, []
    before, after = (max(statistics.median(part), _WAIT_MIN) for part in (waits[2 * fifth:3 * fifth], waits[-fifth:]))
    return max(round(100 * (after - before) / before), 0), [f"from {before * 1000:.0f} to {after * 1000:.0f} ms"]
