"""Confirmed messages that no consumer has received, after all queues were drained."""

from chaos.hosts.bounds import AtMost

BOUND = AtMost(0)


def measure(trial):
    return trial.lost()
