"""Faults that were injected."""

from chaos.hosts.bounds import AtLeast

BOUND = AtLeast(1)


def measure(trial):
    return len(trial.record.faults), []
