"""The largest size of a node's data folder, in MiB."""

import math

from chaos.hosts.bounds import AtMost

BOUND = AtMost(None)  # Depends on the settings and on the load.


def measure(trial):
    peak = trial.record.peak("disk")
    return (math.ceil(peak.amount / 2**20), [f"{peak.node} after {peak.moment:.0f} s"]) if peak else (None, [])
