"""Faults after which the cluster did not recover within `heal-within`.

A cluster has recovered when all nodes serve clients, all publishers get confirms, every replica has caught up, and any
one node may fail again. This is only measured if the scenario sets a bound. The first such fault is the last of a run."""

from chaos.hosts.bounds import AtMost

BOUND = AtMost(None)


def measure(trial):
    if trial.scenario.expect["unrecovered"] is None:
        return None, []
    late = [fault for fault in trial.record.faults if fault.unrecovered]
    return len(late), [f"after {fault.kind} ({fault.text}) at {fault.begin:.1f} s: {fault.unrecovered}" for fault in late]
