"""Received messages that were never published to their queue, or whose content has changed."""

from chaos.hosts.bounds import AtMost

BOUND = AtMost(0)


def measure(trial):
    return trial.ledger.counts["unexpected"], trial.ledger.examples["unexpected"]
