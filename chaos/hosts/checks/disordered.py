"""Messages that overtook an earlier one of the same publisher, other than by being redelivered."""

from chaos.hosts.bounds import AtMost

BOUND = AtMost(0)


def measure(trial):
    return trial.ledger.counts["disordered"], trial.ledger.examples["disordered"]
