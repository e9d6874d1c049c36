"""Times at which two connections owned the same exclusive queue."""

from chaos.hosts.bounds import AtMost

BOUND = AtMost(0)


def measure(trial):
    return trial.ledger.counts["owners"], trial.ledger.examples["owners"]
