"""Queues that disappeared after their declaration, or that exist after their deletion, was confirmed."""

from chaos.hosts.bounds import AtMost

BOUND = AtMost(0)


def measure(trial):
    wrong = [f"'{name}' {'has disappeared' if should_exist else 'exists again'}"
             for name, should_exist in trial.ledger.definitions.items()
             if should_exist is not None and name in trial.existing and trial.existing[name] != should_exist]
    return len(wrong), wrong[:10]
