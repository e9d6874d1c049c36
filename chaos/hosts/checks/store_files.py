"""The largest number of files in a node's store."""

from chaos.hosts.bounds import AtMost

BOUND = AtMost(None)  # Depends on how many messages wait in the queues.


def measure(trial):
    peak = trial.record.peak("store-files")
    return (peak.amount, [f"{peak.node} after {peak.moment:.0f} s"]) if peak else (None, [])
