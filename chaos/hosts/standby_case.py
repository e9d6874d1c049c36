"""The case `standby`: promotions between two sites, and losses of data at the active one, under load."""

import asyncio
import collections
import contextlib
import itertools
import random
import tempfile
import time

from chaos.hosts import amqp
from chaos.hosts.bounds import AtLeast, AtMost, Within
from chaos.hosts.network import Network
from chaos.hosts.nodes import Node
from chaos.hosts.sites import NODES, Devices, Pair, Traffic, await_that
from chaos.hosts.stage import Failed, NotStarted, Outcome
from chaos.hosts.trial import Verdict

_LASTS = 600  # Seconds, unless --for is given. Half of the time is for switchovers.
_SWITCHOVER_EVERY = 10  # Seconds.
_SWITCHOVER_MAX = 3  # Seconds without a confirm.
_DELAY = 0.005  # Seconds in each direction between the sites.

# Counts that must be 0.
_FAULTS = {
    "switchover.lost": "Confirmed messages that switchovers have lost.",
    "switchover.duplicated": "Messages that came again after a switchover, though their acknowledgement was committed.",
    "switchover.mqtt": "Sessions of MQTT that switchovers have lost, and messages with QoS 2 that they have lost or doubled.",
    "both.lost": "Messages that a failover has lost, though they were confirmed with standby-confirm: both.",
    "local.lost_before_cut": "Messages that a failover has lost, though they were confirmed before its reported cut.",
    "rejoin.unaccounted": "Confirmed messages that were neither consumed, nor in a queue, nor saved by rejoin.",
    "return.lost": "Messages confirmed with both that were neither consumed nor returned after a loss of data.",
    "return.duplicated": "Messages that came twice from a backlog after the return of its copy.",
    "unflagged": "Messages that came again without the redelivered flag.",
    "disordered": "Messages that came after a later one of the same publisher.",
    "unexpected": "Messages that were never published.",
    "crashed": "Nodes that have crashed.",
}
# Counts that must not be 0, because the checks would have had nothing to find.
_PROOFS = {
    "local.lost": "Messages that were confirmed after the cut of a failover, and missing until the rejoin.",
    "rejoin.restored": "Messages that only the replaced one of two active sites had.",
    "return.empty_disk": "Messages that the standby has returned after a node of the active site lost its disk.",
    "return.restored_directory": "Messages that it has returned after the active site's directories were restored.",
}


class _Run:
    def __init__(self, pair):
        self.pair = pair
        self.counts = collections.Counter()
        self.examples = collections.defaultdict(list)
        self.seconds = collections.defaultdict(list)

    def note(self, check, names):
        self.counts[check] += len(names)
        self.examples[check] += names[:5]

    def note_missing(self, check, traffic):
        self.note(check, [name for _, name in traffic.ledger.missing()])

    def note_faults(self, traffic, **checks):
        """`checks` maps the kinds of faults of a Ledger to the names of checks."""
        self.counts["acknowledged"] += traffic.ledger.counts["acknowledged"]
        for kind, check in {"unexpected": "unexpected", **checks}.items():
            self.counts[check] += traffic.ledger.counts[kind]
            self.examples[check] += traffic.ledger.examples[kind]

    async def switchovers(self, count):
        """Before every third one, a node of either site is killed and started again."""
        pair, begun = self.pair, time.monotonic()
        async with Traffic(pair, "switchover") as traffic:
            for number in range(1, count + 1):
                if number % 3 == 0:
                    node = random.choice(pair.nodes)
                    node.kill()
                    node.start()
                await asyncio.sleep(begun + (number - 0.5) * _SWITCHOVER_EVERY - time.monotonic())
                await pair.active.await_serving()
                await pair.await_copy()
                await traffic.await_confirms()
                traffic.ledger.longest_gap = 0
                await pair.promote("switchover")
                await traffic.await_confirms()
                self.seconds["standby.switchover"].append(traffic.ledger.longest_gap)
                self.counts["switchovers"] += 1
            await traffic.drain()
            self.note_missing("switchover.lost", traffic)
            self.note_faults(traffic, duplicated="switchover.duplicated",
                             unflagged="unflagged", disordered="disordered")

    async def lose_site(self, traffic, cut_for):
        """Kills the active site, whose link fails `cut_for` seconds earlier, and promotes the standby. Then lets the
        old site return. Returns the report of the promotion."""
        pair = self.pair
        await pair.await_copy()
        await asyncio.sleep(random.uniform(0.5, 2))
        await asyncio.to_thread(pair.network.block, pair.links)
        await asyncio.sleep(cut_for)
        await asyncio.to_thread(pair.active.kill, range(NODES))
        begun = time.monotonic()
        report = await pair.promote("promote", "--force")
        await traffic.await_confirms()
        self.seconds["standby.failover"].append(time.monotonic() - begun)
        self.counts["failovers"] += 1
        if report["incomplete_queues"]:
            raise Failed(f"the promotion reports incomplete queues, though all nodes were running: {report}")
        await traffic.drain()
        pair.network.heal()
        pair.standby.start()
        return report

    async def confirm_in_both(self, name):
        await self.pair.await_copy()  # Until then, a promoted site ignores the policy.
        await self.pair.active.ctl("set_policy", "both", f"^{name}-", '{"standby-confirm": "both"}')

    async def failover_with_both(self, name):
        await self.confirm_in_both(name)
        async with Traffic(self.pair, name) as traffic:
            await self.lose_site(traffic, random.choice((0, 0.5)))
            self.note_missing("both.lost", traffic)
            self.note_faults(traffic, unflagged="unflagged", disordered="disordered")
            await self.pair.rejoin()

    async def failover_with_local(self, name):
        async with Traffic(self.pair, name) as traffic:
            cut = (await self.lose_site(traffic, random.uniform(0.2, 1)))["last_cut_us"] / 1e6
            missing = traffic.ledger.missing()
            self.counts["local.lost"] += len(missing)
            self.note("local.lost_before_cut",
                      [f"{message}, {cut - at:.3f} s before the cut" for at, message in missing if at < cut])
            self.note_faults(traffic, unflagged="unflagged", disordered="disordered")
            await self.restore(traffic)

    async def two_active_sites(self, name):
        pair = self.pair
        async with Traffic(pair, name) as traffic:
            await pair.await_copy()
            await asyncio.to_thread(pair.network.block, pair.links)
            await pair.promote("promote", "--force")
            await pair.active.await_serving()
            await traffic.await_confirms(site=pair.standby)
            await traffic.await_confirms(traffic.add_clients())
            await asyncio.sleep(random.uniform(1, 3))
            pair.network.heal()
            await traffic.await_confirms()  # The old site has disconnected its clients.
            await traffic.drain()
            self.counts["two_active_sites"] += 1
            self.counts["rejoin.restored"] += len(traffic.ledger.missing())
            self.note_faults(traffic)
            await self.restore(traffic)

    async def empty_disk(self, name):
        """The node of a classic queue with a backlog starts again without its data."""
        site = self.pair.active
        await self.confirm_in_both(name)
        async with Traffic(self.pair, name, backlog="classic") as traffic:
            await asyncio.sleep(random.uniform(0.5, 2))
            home = site[await asyncio.to_thread(site.leader, f"{name}-backlog")]
            home.kill()
            await asyncio.to_thread(home.lose_data)
            home.start()
            await self.return_copies(traffic, "return.empty_disk")

    async def restored_directory(self, name):
        """The active site goes back to a copy of its data directories."""
        site = self.pair.active
        await self.confirm_in_both(name)
        async with Traffic(self.pair, name) as traffic:
            await site.restart(Node.save_data)
            await traffic.await_confirms()
            await asyncio.sleep(random.uniform(0.5, 2))
            await site.restart(Node.restore_data)
            await self.return_copies(traffic, "return.restored_directory")

    async def return_copies(self, traffic, proof):
        await self.pair.active.await_serving()
        await traffic.await_confirms()  # Production continues, with new copies.
        self.counts[proof] += await self.pair.return_copies()
        repeated = await traffic.drain()
        self.note_missing("return.lost", traffic)
        self.note("return.duplicated", repeated)
        self.note_faults(traffic)

    async def restore(self, traffic):
        await self.pair.active.ctl("restore", await self.pair.rejoin(), "--append")
        await traffic.drain()
        self.note_missing("rejoin.unaccounted", traffic)

    async def play(self, lasts):
        try:
            await self.pair.start()
        except Failed as failure:
            raise NotStarted(str(failure)) from None
        end = time.monotonic() + lasts
        async with Devices(self.pair, 3) as devices:
            await self.switchovers(max(2, round(lasts / 2 / _SWITCHOVER_EVERY)))
        self.note("switchover.mqtt", devices.faults)
        rounds = (self.failover_with_both, self.empty_disk, self.failover_with_local, self.restored_directory,
                  self.two_active_sites)
        for number, play_round in enumerate(itertools.cycle(rounds)):
            if number >= len(rounds) and time.monotonic() > end:
                break
            await play_round(f"round{number}")
            await await_that(self.pair.active.is_redundant, "any one node may fail", every=0.2)
        await self.pair.await_copy()
        self.note("crashed", [node.name for node in self.pair.nodes if node.crashed()])

    def outcome(self):
        def verdict(check, bound, measured, about):
            return Verdict(check, bound.wanted(bound.default), bound.show(measured),
                           bound.holds(measured, bound.default), self.examples[check][:10], about)

        return Outcome(self.seconds, [
            *(verdict(check, AtMost(0), self.counts[check], about) for check, about in _FAULTS.items()),
            *(verdict(check, AtLeast(1), self.counts[check], about) for check, about in _PROOFS.items()),
            verdict("switchover.s", Within(_SWITCHOVER_MAX), max(self.seconds["standby.switchover"]),
                    "The longest time in which a publisher got no confirm during a switchover."),
        ], {f"standby.{name}": count for name, count in sorted(self.counts.items())})


def standby(programs, lasts):
    """An active cluster and its standby: switchovers, failovers, two active sites, rejoins, and losses of data."""
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="warren-chaos-"))
        network = stack.enter_context(contextlib.closing(Network(2 * NODES)))
        run = _Run(Pair(folder, network, programs, Devices.SETTINGS))
        stack.enter_context(network.bad(run.pair.links, delay=_DELAY))
        stack.callback(run.pair.active.stop)
        stack.callback(run.pair.standby.stop)
        try:
            asyncio.run(run.play(lasts))
        except (Failed, amqp.Lost) as failure:
            logs = "".join(f"\n--- {node.name}\n{node.last_words()}" for node in run.pair.nodes)
            kind = NotStarted if isinstance(failure, NotStarted) else Failed
            raise kind(f"{failure}; until then: {dict(run.counts)}{logs}") from None
        return run.outcome()


standby.lasts = _LASTS
