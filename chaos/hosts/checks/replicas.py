"""Queues whose replicas do not hold the same log at the end, or that lack replicas."""

from chaos.hosts.bounds import AtMost

BOUND = AtMost(0)


def measure(trial):
    return len(trial.unequal), trial.unequal
