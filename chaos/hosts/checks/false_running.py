"""The longest time in which a link was reported as running although messages waited and none arrived."""

from chaos.hosts.bounds import Within

BOUND = Within(5)


def measure(trial):
    found = trial.record.false_running or {}
    worst = sorted(((seconds, begin, link) for (begin, link), seconds in found.items()), reverse=True)[:5]
    return worst[0][0] if worst else 0, [f"{seconds:.2f} s of '{link}' from {begin:.1f} s on{trial.record.during(begin)}"
                                         for seconds, begin, link in worst]
