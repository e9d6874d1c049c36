"""Messages that remain in the queues after all were received and acknowledged, as their leaders count."""

from chaos.hosts.bounds import AtMost

BOUND = AtMost(0)


def measure(trial):
    return sum(trial.left.values()), [f"{count} in '{queue}'" for queue, count in trial.left.items() if count]
