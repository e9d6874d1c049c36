"""The longest time from the end of a fault until all nodes served clients again."""

from chaos.hosts.bounds import Within

BOUND = Within(30)


def measure(trial):
    late = [fault for fault in trial.record.faults if fault.end is not None and fault.healed is None]
    if late:
        return None, [f"{fault.kind} ({fault.text}) at {fault.begin:.1f} s" for fault in late]
    healed = [(fault.healed, fault) for fault in trial.record.faults if fault.healed is not None]
    worst = sorted(healed, key=lambda each: each[0], reverse=True)[:3]
    return worst[0][0] if worst else 0, [f"{seconds:.2f} s after {fault.kind} ({fault.text})"
                                         for seconds, fault in worst]
