"""Messages that came a second time without the flag `redelivered`."""

from chaos.hosts.bounds import AtMost

BOUND = AtMost(0)


def measure(trial):
    return trial.ledger.counts["unflagged"], trial.ledger.examples["unflagged"]
