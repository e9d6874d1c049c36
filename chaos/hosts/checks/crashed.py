"""Nodes that ended without being asked to."""

from chaos.hosts.bounds import AtMost

BOUND = AtMost(0)


def measure(trial):
    crashed = [node for node in trial.cluster.nodes if node.crashed()]
    return len(crashed), [f"{node.name}\n{node.last_words()}".strip() for node in crashed]
