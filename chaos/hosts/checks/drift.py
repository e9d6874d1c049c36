"""Percent by which the wait for confirms has grown in the second half of a run.

A shared machine can become slower, too; the check `slowdown` does not depend on that. The details here compare four
more figures at the same two times. If only the nodes need more CPU time per message, the broker is the cause. The
clients always do the same work: if they also need more, or the disk is slower, or the hypervisor takes more CPU time
away, the machine has changed.

If the run ends with turns for `slowdown`, the clients' CPU time includes the load of the fresh cluster, and is too high.
"""

import statistics

from chaos.hosts.bounds import AtMost
from chaos.hosts.record import BUCKET, THIS_MACHINE

BOUND = AtMost(None)  # Faults delay confirms, so only runs without faults expect something.


def measure(trial):
    """Compares the middle fifth of the time with confirms to the last fifth, by the longest wait of each half second."""
    record = trial.record
    buckets = [bucket for bucket, wait in enumerate(record.waits) if wait > 0]
    fifth = len(buckets) // 5
    if fifth == 0:
        return 0, []
    parts = buckets[2 * fifth:3 * fifth], buckets[-fifth:]
    before, after = (statistics.median(record.longest_waits(part)) for part in parts)
    earlier, later = (_causes(record, part[0], part[-1] + 1) for part in parts)
    details = [text.format(earlier[text], later[text]) for text in earlier if text in later]
    return max(round(100 * (after - before) / before), 0), [f"from {before * 1000:.0f} to {after * 1000:.0f} ms", *details]


def _causes(record, first_bucket, end_bucket):
    """Returns {format of a detail: figure} for the figures that were measured during these buckets."""
    begin, end = first_bucket * BUCKET, end_bucket * BUCKET
    samples = {key: [(moment, amount) for moment, amount in series if begin <= moment <= end]
               for key, series in record.resources.items()}
    samples = {key: series for key, series in samples.items() if len(series) > 1}
    messages_per_second = sum(record.confirms[first_bucket:end_bucket]) / (end - begin)
    nodes = [_per_second(series) for (source, name), series in samples.items()
             if name == "cpu" and source != THIS_MACHINE]
    found = {}
    if nodes and messages_per_second:
        found["CPU time of all nodes per message: from {:.0f} to {:.0f} µs"] = 1e6 * sum(nodes) / messages_per_second
    if (clients := samples.get((THIS_MACHINE, "cpu"))) and messages_per_second:
        found["CPU time of the clients per message: from {:.0f} to {:.0f} µs"] = (
            1e6 * _per_second(clients) / messages_per_second)
    if syncs := samples.get((THIS_MACHINE, "sync")):
        found["a sync of this machine's disk: from {:.1f} to {:.1f} ms"] = (
            1000 * statistics.median(seconds for _, seconds in syncs))
    if stolen := samples.get((THIS_MACHINE, "stolen")):
        found["CPU time taken by the hypervisor: from {:.1f} to {:.1f} %"] = 100 * _per_second(stolen)
    return found


def _per_second(samples):
    """Returns how fast a counter has risen. A node that restarts counts from 0 again, so falls are left out."""
    rise = sum(max(after - before, 0) for (_, before), (_, after) in zip(samples, samples[1:]))
    return rise / (samples[-1][0] - samples[0][0])
