"""Plays one scenario: a cluster, its clients, the faults, and the verdicts."""

import collections
import contextlib
import dataclasses
import subprocess
import time

from chaos.hosts import amqp, balance, load, nemesis, plugins, turns
from chaos.hosts.monitor import Monitor
from chaos.hosts.record import BUCKET, Record, percentile
from chaos.hosts.stage import Failed, Stage

_LEADER = "group.leads"


@dataclasses.dataclass
class Verdict:
    """Whether an expectation was met. `wanted` is empty if the figure is only reported."""

    check: str
    wanted: str
    measured: str
    passed: bool
    examples: list
    about: str


class Trial:
    """One run of a scenario, and everything that checks and reports look at afterwards."""

    def __init__(self, scenario, cluster, seed, fresh=None):
        """`fresh` is a second cluster. It starts near the end, and takes turns with the first one."""
        self.scenario, self.cluster, self.seed, self._fresh = scenario, cluster, seed, fresh
        self.record = Record()
        self.left = {}  # Queue -> messages that remained at the end.
        self.existing = {}  # Queue -> whether it exists at the end, for loads that declare and delete queues.
        self.unequal = []  # Queues with replicas that differ at the end.
        self.unaccounted = None, []  # See balance.compare(). None: the balances were not read.
        self.why_no_balance = None
        self.rounds = []  # A turns.Round for each pair of turns.
        self.verdicts = []
        self.trouble = None  # Why the run could not be finished.
        self.started_in = None  # Seconds until the cluster confirmed the first message. None: it never did.
        self._conditions = []  # Descriptions.
        self._is_drained = False  # The consumers have had their time to receive all messages.
        self._load = None

    @property
    def ledger(self):
        return self._load.ledger

    @property
    def lags(self):
        return self._load.lags

    @property
    def has_links(self):
        return self.record.false_running is not None

    @property
    def passed(self):
        return self.trouble is None and all(verdict.passed for verdict in self.verdicts)

    def lost(self):
        """Returns the number of lost messages, and examples. The number is None if the run has ended before the
        consumers could receive everything."""
        return self.ledger.lost() if self._is_drained else (None, [])

    def run(self, duration, on_progress=lambda record: None):
        stage = Stage(self.cluster)
        monitor = None
        rounds, duration = turns.plan(duration) if self._fresh else (0, duration)
        try:
            with nemesis.conditions(self.scenario, self.cluster, self.seed) as self._conditions:
                began, timeout = time.monotonic(), self.scenario.schedule.start_within
                _start(self.cluster, timeout)
                self.why_no_balance = balance.why_unavailable(self.cluster)
                self.record = Record()
                self._load = load.Load(self.scenario.loads, self.cluster.clusters, self.record,
                                       self.scenario.schedule.message_bytes)
                monitor = Monitor(self.cluster.nodes, self.record, on_progress, is_slow=bool(self.scenario.conditions))
                monitor.start()
                self._load.start()
                stage.await_that(self._load.works, timeout, "messages are confirmed")
                self.started_in = time.monotonic() - began
                nemesis.Nemesis(self.scenario, self.cluster, self.record, self._load, self.seed).run(duration)
            self.cluster.recover()
            stage.await_serving(*range(len(self.cluster)), as_unfenced=False, within=60)
            if rounds:
                self._take_turns(rounds)
            self._load.finish(self.scenario.schedule.drain_within)
            self._is_drained = True
            self.left = self._load.left()
            self.existing = self._load.existing()
            with contextlib.suppress(Failed):
                stage.await_that(self._are_replicas_equal, 20, "all replicas are equal")
            if self.why_no_balance is None:
                with contextlib.suppress(Failed):  # The last acknowledgements may still be under way.
                    stage.await_that(self._are_all_accounted_for, 10, "the balances agree with the clients", every=0.5)
        except (Failed, load.Failed, amqp.Lost) as failure:
            self.trouble = str(failure)
        except (OSError, RuntimeError, subprocess.SubprocessError) as failure:
            self.trouble = f"a fault could not be injected: {failure!r}"
        finally:
            if monitor is not None:
                monitor.stop()
            if self.started_in is not None:
                self._judge()
            if self._load is not None:
                self._load.close()
            self._read_leaders()

    def _take_turns(self, rounds):
        self._load.pause()
        fresh = load.Load(self.scenario.loads, self._fresh.clusters, Record(), self.scenario.schedule.message_bytes)
        with contextlib.closing(fresh):
            try:
                _start(self._fresh, self.scenario.schedule.start_within)
                fresh.start()
                Stage(self._fresh).await_that(fresh.works, 30, "messages are confirmed")
            except (Failed, load.Failed) as failure:
                raise Failed(f"the fresh cluster for the check 'slowdown' does not work: {failure}") from None
            fresh.pause()
            self.rounds = [turns.play_round(self._load, fresh) for _ in range(rounds)]
        self._load.resume()

    def _are_replicas_equal(self):
        self.unequal = self.cluster.unequal_replicas(set(self._load.queues))
        return not self.unequal

    def _are_all_accounted_for(self):
        self.unaccounted = self._load.unaccounted()
        return self.unaccounted[0] == 0

    def _judge(self):
        self.verdicts = [self.verdict_of(name) for name in plugins.find("checks")]

    def verdict_of(self, name):
        check, bound = plugins.find("checks")[name], self.scenario.expect[name]
        if why := hasattr(check, "why_skipped") and check.why_skipped(self):
            return Verdict(name, "", f"skipped, because {why}", True, [], plugins.summary(check))
        measured, examples = check.measure(self)
        wanted = "" if bound is None else check.BOUND.wanted(bound)
        passed = bound is None or check.BOUND.holds(measured, bound)
        if name in self.scenario.must_fail:
            wanted, passed = f"not {wanted}: this fault must be noticed", not passed
        return Verdict(name, wanted, check.BOUND.show(measured), passed, examples, plugins.summary(check))

    def _read_leaders(self):
        """Finds out from the nodes' logs which node led each queue, and when."""
        elections = collections.defaultdict(list)
        for node in self.cluster.nodes:
            for at, entry in node.entries(_LEADER):
                moment = at - self.record.wall
                if 0 <= moment <= self.record.now() and entry.get("queue", "").startswith("chaos-"):
                    elections[entry["queue"]].append((moment, node.name))
        for queue, each in elections.items():
            self.record.leaders[queue] = self.record.leadership(each)

    def figures(self):
        """Returns {name: value}, with the unit at the end of the value if there is one. A figure that was not measured
        is left out."""
        must_recover = self.scenario.expect["unrecovered"] is not None
        if self.started_in is None:
            return {"not_started": 1, **({"unrecovered": 1} if must_recover else {})}
        record, counts = self.record, self.ledger.counts
        fences = [seconds for fault in record.faults for seconds in fault.fenced]
        heals = [fault.healed for fault in record.faults if fault.healed is not None]
        kinds = [fault.kind for fault in record.faults]
        found = {"acknowledged": counts.get("acknowledged", 0), "faults": len(kinds)}
        found.update({f"faults.{kind}": kinds.count(kind) for kind in sorted(set(kinds))})
        if self._is_drained:
            found["lost"] = self.lost()[0]
        if self.unaccounted[0] is not None:
            found["unaccounted"] = self.unaccounted[0]
        found.update({name: counts.get(name, 0) for name in ("unexpected", "duplicated")})
        if self.has_links:
            found["duplicated"] = counts.get("repeated", 0)
            found["false_running.worst"] = max(record.false_running.values(), default=0.0)
            found["standstill.worst"] = max(record.standstills.values(), default=0.0)
        found["confirm_gap.worst"] = max((gap[0] for gap in record.gaps), default=0.0)
        if must_recover:
            found["unrecovered"] = sum(fault.unrecovered is not None for fault in record.faults)
            found["start"] = self.started_in
            if recoveries := [fault.recovered for fault in record.faults if fault.recovered is not None]:
                found["recovery.worst"] = max(recoveries)
        for name, values in (("fence", fences), ("heal", heals)):
            if values:
                found[f"{name}.p50"], found[f"{name}.p99"] = percentile(values, 0.5), percentile(values, 0.99)
        return found

    def report(self):
        """Returns everything that reports show, as plain values."""
        record = self.record
        return {
            "scenario": self.scenario.name, "title": self.scenario.title, "about": self.scenario.about,
            "seed": self.seed, "passed": self.passed, "trouble": self.trouble,
            "started": self.started_in is not None, "conditions": self._conditions, "must_fail": self.scenario.must_fail,
            "prefix": "slow" if self.scenario.conditions else "links" if self.has_links else "chaos",
            "subject": self.cluster.subject, "nodes": [node.name for node in self.cluster.nodes],
            "began": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(record.wall)),
            "seconds": round(record.now(), 1), "bucket": BUCKET,
            "figures": self.figures(),
            "verdicts": [dataclasses.asdict(verdict) for verdict in self.verdicts],
            "counts": dict(self.ledger.counts) if self._load else {},
            "confirm_latency_ms": {f"p{share}": _latency(record.latencies, share / 100) for share in (50, 99)},
            "faults": [dataclasses.asdict(fault) for fault in record.faults],
            "states": dict(record.states), "leaders": dict(record.leaders),
            "series": {"confirms": record.confirms, "deliveries": record.deliveries, "waits": record.waits},
            "rounds": [each._asdict() for each in self.rounds],
            "resources": {f"{source}.{name}": [(round(moment, 1), round(amount, 5)) for moment, amount in samples]
                          for (source, name), samples in record.resources.items()},
        }


def _start(cluster, timeout):
    stage = Stage(cluster)
    cluster.start()
    try:
        stage.await_that(lambda: all(node.serves() for node in cluster.nodes), timeout, "all nodes serve clients",
                         every=0.2)
    except Failed as failure:
        raise Failed(f"{failure}; {', '.join(f'{node.name} is {node.state()}' for node in cluster.nodes)}") from None
    if len(cluster) > 2:
        stage.await_that(cluster.is_redundant, timeout, "any node can be missed", every=0.1)


def _latency(latencies, share):
    """Returns the milliseconds within which this share of the messages was confirmed."""
    total, seen = sum(latencies.values()), 0
    for milliseconds, count in sorted(latencies.items()):
        seen += count
        if seen >= total * share:
            return milliseconds
    return None
