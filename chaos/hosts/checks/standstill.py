"""The longest time without a fault in which messages waited for a link and none arrived."""

from chaos.hosts.bounds import Within

BOUND = Within(10)


def measure(trial):
    worst = sorted(((seconds, begin, link) for (begin, link), seconds in trial.record.standstills.items()),
                   reverse=True)[:5]
    return worst[0][0] if worst else 0, [f"{seconds:.2f} s of '{link}' from {begin:.1f} s on"
                                         for seconds, begin, link in worst]
