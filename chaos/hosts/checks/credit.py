"""Messages beyond the credit or the window of a consumer of AMQP 1.0, and its drains without an answer."""

from chaos.hosts.bounds import AtMost

BOUND = AtMost(0)


def measure(trial):
    return trial.ledger.counts["credit"], trial.ledger.examples["credit"]
