"""Times that a stream reported a publishing id below a confirmed one, or one that was never sent."""

from chaos.hosts.bounds import AtMost

BOUND = AtMost(0)


def measure(trial):
    return trial.ledger.counts["sequences"], trial.ledger.examples["sequences"]
