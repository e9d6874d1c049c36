"""What happens during a run, by time: confirms, deliveries, states of nodes, faults."""

import collections
import dataclasses
import itertools
import math
import time

BUCKET = 0.5  # Seconds per value of a series.
THIS_MACHINE = "machine"  # In `Record.resources`, in place of a node: the machine on which this program runs.
_WAIT_MIN = 0.005  # Shorter waits count as this long, because they depend on the scheduler more than on the broker.


@dataclasses.dataclass
class Fault:
    kind: str
    begin: float  # Seconds since the run began.
    struck: float  # When it last took effect: a fault can do that several times.
    end: float = None
    text: str = ""
    fenced: list = dataclasses.field(default_factory=list)  # Seconds until a node stopped serving.
    healed: float = None  # Seconds from the end until all nodes served again.
    recovered: float = None  # Seconds from the end until the cluster had recovered; see checks/unrecovered.py.
    unrecovered: str = None  # What the cluster lacked when the time for that was over.


Sample = collections.namedtuple("Sample", "amount node moment")


class Record:
    """Each part has one writer: the event loop (confirms, deliveries), a thread of the monitor, the nemesis."""

    def __init__(self):
        self._monotonic, self.wall = time.monotonic(), time.time()
        self.confirms, self.deliveries = [], []  # Messages per bucket.
        self.waits = []  # The longest wait for a confirm per bucket.
        self.latencies = collections.Counter()  # Milliseconds -> confirms.
        self.states = collections.defaultdict(list)  # Node -> [(seconds, state)]
        self.leaders = collections.defaultdict(list)  # Queue -> [(seconds, node or None)]
        self.resources = collections.defaultdict(list)  # (node, name) -> [(seconds, amount)]
        self.faults = []
        self.gaps = []  # (seconds, begin, route), for each time without confirms of half a second.
        # (begin, link) -> seconds, for each time in which a link was reported as running although messages waited and
        # none arrived. None: there are no links.
        self.false_running = None
        self.standstills = {}  # The same for times without a fault, whatever was reported.
        self.links = None  # Those of the load 'links'.
        self.is_disturbed = False  # From the start of a fault until all nodes serve again.
        self._last_confirm = {}  # Route -> time. A route is a queue, or a queue and the node of a pinned publisher.
        self._seen = {}  # Node -> when its state was last determined.

    def now(self):
        return time.monotonic() - self._monotonic

    def peak(self, name):
        """Returns the largest sample of the resource `name` on any node; None if there is none."""
        return max((Sample(amount, node, moment) for (node, resource), samples in self.resources.items()
                    if resource == name for moment, amount in samples), default=None)

    def longest_waits(self, buckets):
        """Returns the longest wait of each of these buckets. A bucket without a confirm counts with its length."""
        waits = [self.waits[bucket] if bucket < len(self.waits) else 0 for bucket in buckets]
        return [max(wait or BUCKET, _WAIT_MIN) for wait in waits]

    def confirmed(self, route, waited):
        now = self.now()
        _add(self.confirms, now, 1)
        _most(self.waits, now, waited)
        self.latencies[round(waited * 1000)] += 1
        before = self._last_confirm.get(route, now)
        if now - before >= BUCKET:
            self._gap(before, now, route)
        self._last_confirm[route] = now

    def is_confirmed_since(self, route, moment):
        return self._last_confirm.get(route, -1) > moment

    def received(self):
        _add(self.deliveries, self.now(), 1)

    def publishers_stop(self):
        """From now on no confirms are expected. Returns the routes that had some."""
        now = self.now()
        for route, before in self._last_confirm.items():
            if now - before >= BUCKET:
                self._gap(before, now, route)
        routes, self._last_confirm = list(self._last_confirm), {}
        return routes

    def publishers_resume(self, routes):
        """From now on confirms are expected again for these routes. The pause is no gap."""
        self._last_confirm = dict.fromkeys(routes, self.now())

    def _gap(self, begin, end, route):
        self.gaps.append((end - begin, begin, route))
        for bucket in range(int(begin / BUCKET), int(end / BUCKET) + 1):
            _most(self.waits, bucket * BUCKET, end - begin)

    def state(self, node, state, seen):
        """A node had this state at the time `seen`."""
        if not self.states[node] or self.states[node][-1][1] != state:
            self.states[node].append((seen, state))
            if state == "fenced" and self.faults and self.faults[-1].end is None:
                # The monitor may have begun its check just before the fault.
                self.faults[-1].fenced.append(max(0.0, seen - self.faults[-1].struck))
        self._seen[node] = seen

    def latest(self):
        """Returns (state, when it was last seen) for each node."""
        return [(states[-1][1], self._seen[node]) for node, states in list(self.states.items())]

    def leadership(self, elections):
        """Returns [(seconds, node)] for a queue whose elections are [(seconds, node)]. The node is None while the last
        elected one is dead or paused. A node that has died leads again only after another election."""
        changes, elections = [], sorted(elections)
        for (begin, node), (end, _) in zip(elections, [*elections[1:], (math.inf, None)]):
            changes.append((begin, node))
            for (_, before), (moment, state) in itertools.pairwise([(0, None), *self.states.get(node, [])]):
                if not begin < moment < end:
                    continue
                # The monitor can miss a short time in which a node is down.
                if state == "down" or state == "starting" and before not in (None, "down"):
                    changes.append((moment, None))
                    break
                if "paused" in (before, state):
                    changes.append((moment, None if state == "paused" else node))
        return changes

    def during(self, moment):
        """Returns the end of a sentence about something that began at this time."""
        fault = self.fault_at(moment + 0.5)
        return f", after {fault.kind} ({fault.text})" if fault else ""

    def fault_at(self, moment):
        """Returns the last fault that began before; None if there was none."""
        before = [fault for fault in self.faults if fault.begin <= moment]
        return before[-1] if before else None


def _add(series, now, count):
    bucket = int(now / BUCKET)
    while len(series) <= bucket:
        series.append(0)
    series[bucket] += count


def _most(series, now, value):
    bucket = int(now / BUCKET)
    while len(series) <= bucket:
        series.append(0)
    series[bucket] = max(series[bucket], value)


def percentile(values, share):
    ordered = sorted(values)
    return ordered[min(len(ordered) - 1, int(len(ordered) * share))] if ordered else 0
