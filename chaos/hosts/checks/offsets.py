"""Offsets of a stream that a subscription has skipped or repeated, or at which readers got different messages."""

from chaos.hosts.bounds import AtMost

BOUND = AtMost(0)


def measure(trial):
    return trial.ledger.counts["offsets"], trial.ledger.examples["offsets"]
