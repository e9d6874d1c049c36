"""Injects the faults of a scenario, as its schedule says."""

import contextlib
import heapq
import itertools
import random
import time

from chaos.hosts.record import Fault, Record
from chaos.hosts.recovery import Recovery

_STEP, _LONG_STEP = 0.05, 0.3


class Injection:
    """One fault that is being injected: what the files of `faults/` work with.

    Their function `inject` is a generator. It yields the seconds after which it continues, and undoes
    the fault in `finally`, since it is closed when the run ends."""

    def __init__(self, cluster, options, entry, record, queue, generator):
        self.cluster, self.options, self.random = cluster, options, generator
        self.queue = queue  # Its leader is meant by the targets "leader" and "follower".
        self.links = record.links
        self._entry, self._record = entry, record

    def now(self):
        return self._record.now()

    def tells(self, text):
        """Sets the text that reports show for the fault. The fault begins with the first call: what comes before,
        such as the search for a leader, does not count."""
        if not self._entry.text:
            self._entry.begin = self._entry.struck = self.now()
        self._entry.text = text

    def strikes(self):
        """Tells that the fault takes effect now: the times until nodes react count from here. Only faults that do
        so several times need to call this."""
        self._entry.struck = self.now()

    @staticmethod
    def until(holds, timeout):
        """Waits until holds() is true, or for `timeout` seconds."""
        end = time.monotonic() + timeout
        while not holds() and time.monotonic() < end:
            yield _LONG_STEP  # Some conditions start a process.


def groups(faults):
    """Returns lists of faults that are injected together."""
    found = []
    for fault in faults:
        if fault.options.together and found:
            found[-1].append(fault)
        else:
            found.append([fault])
    return found


@contextlib.contextmanager
def conditions(scenario, cluster, seed):
    """Injects the faults that last throughout a run, until the block ends. Yields a description of each."""
    with contextlib.ExitStack() as stack:
        entries, generator = [], random.Random(seed)
        for part in scenario.conditions:
            entries.append(Fault(part.kind, 0, 0))
            steps = part.module.inject(Injection(cluster, part.options, entries[-1], Record(), None, generator))
            next(stack.enter_context(contextlib.closing(steps)))
        yield [f"{entry.kind}: {entry.text}" for entry in entries]


class Nemesis:
    def __init__(self, scenario, cluster, record, load, seed):
        self._groups = groups([fault for fault in scenario.faults if fault not in scenario.conditions])
        self._schedule, self._awaits_recovery = scenario.schedule, scenario.expect["unrecovered"] is not None
        self._cluster, self._record, self._load = cluster, record, load
        self._queue = load.queues[0] if load.queues else None
        self._random = random.Random(seed)

    def run(self, duration):
        """Returns when the time is over and the last fault has ended, or when the cluster has not recovered."""
        once = self._schedule.order == "once"
        end = self._record.now() + duration
        calm = min(self._schedule.calm, duration / 4)  # A short run has faults, too.
        for group in self._order():
            if not once and self._record.now() + calm >= end:
                break
            time.sleep(calm)
            self._record.is_disturbed = True
            entries = self._inject(group)
            self._await_healed(entries)
            self._record.is_disturbed = False
            if self._awaits_recovery and not self._await_recovered(entries):
                return
        time.sleep(calm if once else max(0, end - self._record.now()))

    def _order(self):
        if not self._groups or self._schedule.order == "once":
            return self._groups
        if self._schedule.order == "random":
            return iter(lambda: self._random.choice(self._groups), None)
        return itertools.cycle(self._groups)

    def _inject(self, group):
        """Runs the faults of a group at the same time, on this thread."""
        now = self._record.now()
        waiting = []  # (when it continues, its number, its steps)
        entries = [None] * len(group)
        for number, part in enumerate(group):
            heapq.heappush(waiting, (now + part.options.after, number, self._steps(part, entries, number)))
        try:
            while waiting:
                due, number, steps = waiting[0]
                time.sleep(max(0, due - self._record.now()))
                pause = next(steps, None)
                heapq.heappop(waiting)
                if pause is not None:
                    heapq.heappush(waiting, (self._record.now() + pause, number, steps))
        finally:
            for _, _, steps in waiting:
                steps.close()
        return entries

    def _steps(self, part, entries, number):
        now = self._record.now()
        entry = entries[number] = Fault(part.kind, now, now)
        self._record.faults.append(entry)
        injection = Injection(self._cluster, part.options, entry, self._record, self._queue, self._random)
        try:
            yield from part.module.inject(injection)
        finally:
            entry.end = self._record.now()

    def _await_healed(self, entries):
        end = max(entry.end for entry in entries)
        deadline = end + self._schedule.heal_within
        while not self._all_serve(end):
            if self._record.now() > deadline:
                return
            time.sleep(_STEP)
        healed = max(states[-1][0] for states in self._record.states.values())
        for entry in entries:
            entry.healed = max(0.0, healed - end)

    def _await_recovered(self, entries):
        """Returns whether the cluster has recovered in time."""
        last = max(entries, key=lambda entry: entry.end)
        recovery = Recovery(self._cluster, self._load, self._record, last.end)
        while obstacle := recovery.obstacle():
            if self._record.now() > last.end + self._schedule.heal_within:
                last.unrecovered = obstacle
                return False
            time.sleep(_LONG_STEP)
        last.recovered = self._record.now() - last.end
        return True

    def _all_serve(self, since):
        """Returns whether all nodes have been seen serving after this time."""
        return all(state == "serving" and seen > since for state, seen in self._record.latest())
