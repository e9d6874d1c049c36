"""Messages by which the balances of the queues contradict what clients have published and acknowledged."""

from chaos.hosts.bounds import AtMost

BOUND = AtMost(0)


def why_skipped(trial):
    return trial.why_no_balance


def measure(trial):
    return trial.unaccounted
