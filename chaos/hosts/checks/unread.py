"""Readers of a stream that have not reached its end when the time for draining is over."""

from chaos.hosts.bounds import AtMost

BOUND = AtMost(0)


def measure(trial):
    return len(trial.lags), trial.lags
