"""Lets an old cluster and a fresh one take turns under the same load. `checks/slowdown.py` judges the result."""

import collections
import math
import statistics
import time

from chaos.hosts.record import BUCKET

_TURN = 5  # Seconds; much shorter than the minutes for which a shared machine is busy.
_SETTLE = 2  # Seconds of a turn that do not count: the other cluster still works, for example on expired messages.
_ROUNDS_MIN, _ROUNDS_MAX = 3, 30

# The result of two turns that follow each other, in seconds.
Round = collections.namedtuple("Round", "old fresh")


def plan(duration):
    """Returns the number of rounds in a run of `duration` seconds, and the seconds that remain before them."""
    rounds = min(max(int(duration / 4 / (2 * _TURN)), _ROUNDS_MIN), _ROUNDS_MAX)
    return rounds, max(duration - rounds * 2 * _TURN, 0)


def play_round(old, fresh):
    """Both loads pause before and after the round."""
    return Round(old=_turn(old), fresh=_turn(fresh))


def _turn(load):
    """Returns the mean of the longest waits per bucket. Unlike a median, it shows a stall that comes once a second."""
    load.resume()
    first = math.ceil((load.record.now() + _SETTLE) / BUCKET)
    time.sleep(_TURN)
    end = int(load.record.now() / BUCKET)
    load.pause()
    return statistics.mean(load.record.longest_waits(range(first, end)))
