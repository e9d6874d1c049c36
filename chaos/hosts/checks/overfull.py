"""Times at which a queue had more messages than its length limit permits."""

from chaos.hosts.bounds import AtMost

BOUND = AtMost(0)


def measure(trial):
    return trial.ledger.counts["overfull"], trial.ledger.examples["overfull"]
