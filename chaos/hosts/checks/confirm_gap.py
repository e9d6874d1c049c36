"""The longest time in which no message of a queue was confirmed, though publishers tried.

If the publishers are pinned to their nodes, each node counts separately."""

from chaos.hosts.bounds import Within

BOUND = Within(20)


def measure(trial):
    gaps = sorted(trial.record.gaps, reverse=True)
    return gaps[0][0] if gaps else 0, [f"{seconds:.2f} s on {route} from {begin:.1f} s on{trial.record.during(begin)}"
                                       for seconds, begin, route in gaps[:5]]
