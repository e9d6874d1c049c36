"""Percent by which a node's memory, threads or open files have grown in the second half of a run."""

import statistics

from chaos.hosts.bounds import AtMost

BOUND = AtMost(None)  # Faults change all of these, so only runs without faults expect something.

_STEADY = ("memory", "threads", "files")  # The size of the store rises and falls: see disk.py and store_files.py.


def measure(trial):
    """Compares the middle fifth of the run with the last one."""
    end, found = trial.record.now(), []
    for (node, name), samples in trial.record.resources.items():
        middle = [amount for moment, amount in samples if 0.4 * end <= moment <= 0.6 * end]
        last = [amount for moment, amount in samples if moment >= 0.8 * end]
        if name in _STEADY and middle and last:
            before, after = statistics.median(middle), statistics.median(last)
            found.append((round(100 * (after - before) / before), f"{name} of {node}: from {before:,.0f} to {after:,.0f}"))
    found.sort(reverse=True)
    return max(found[0][0], 0) if found else None, [text for _, text in found[:3]]
