"""Messages that the broker has confirmed."""

from chaos.hosts.bounds import AtLeast

BOUND = AtLeast(1)


def measure(trial):
    return trial.ledger.counts["acknowledged"], []
