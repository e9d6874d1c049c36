"""Times at which two consumers of a queue with a single active consumer were active."""

from chaos.hosts.bounds import AtMost

BOUND = AtMost(0)


def measure(trial):
    return trial.ledger.counts["overlapping"], trial.ledger.examples["overlapping"]
