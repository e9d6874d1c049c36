"""Urgent messages that were delivered after a message of lower priority, although they were in the queue."""

from chaos.hosts.bounds import AtMost

BOUND = AtMost(0)


def measure(trial):
    return trial.ledger.counts["overtaken"], trial.ledger.examples["overtaken"]
