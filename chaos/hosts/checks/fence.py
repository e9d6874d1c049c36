"""The longest time from a fault until a node that had lost its majority stopped serving clients."""

from chaos.hosts.bounds import Within

BOUND = Within(5)


def measure(trial):
    fenced = [(seconds, fault) for fault in trial.record.faults for seconds in fault.fenced]
    worst = sorted(fenced, key=lambda each: each[0], reverse=True)[:3]
    return worst[0][0] if worst else 0, [f"{seconds:.2f} s after {fault.kind} ({fault.text})"
                                         for seconds, fault in worst]
