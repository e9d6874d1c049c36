"""Percent by which confirms take longer at the end of a run than on a cluster that has just started.

If a scenario sets a limit for this check, a fresh cluster starts near the end of the run. It gets the same load, and
the two clusters take turns of five seconds. A machine that becomes slower therefore affects both alike. The turns take
the last quarter of the run, but at least 30 seconds and at most five minutes. With a cluster that warren-chaos has not
started, use `drift`.
"""

import statistics

from chaos.hosts.bounds import AtMost

BOUND = AtMost(None)  # It needs a second cluster, so only long runs expect something.


def measure(trial):
    """Takes the median over all rounds, so that a disturbance during a few turns does not count."""
    if not trial.rounds:
        return None, []
    ratio = statistics.median(each.old / each.fresh for each in trial.rounds)
    old, fresh = (1000 * statistics.median(waits) for waits in zip(*trial.rounds))
    return max(round(100 * (ratio - 1)), 0), [
        f"{old:.0f} ms on the old cluster and {fresh:.0f} ms on a fresh one, in {len(trial.rounds)} rounds"]
