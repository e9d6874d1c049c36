"""An active cluster and its standby on separate hosts, and clients that know the nodes of both."""

import array
import asyncio
import collections
import contextlib
import itertools
import json
import math
import pathlib
import time

from chaos.hosts import clients, mqtt
from chaos.hosts.ledger import Ledger
from chaos.hosts.nodes import ADMINISTRATOR, Cluster, Machine
from chaos.hosts.stage import Failed
from tests.harness.amqp import wire

NODES = 3  # Of each site.
_PORT = 25682
_RATE = 100  # Messages per second of each publisher.


async def await_that(holds, what, within=60, every=0.05):
    """`holds` runs in another thread, so that the clients continue. `what` is a text, or a function that returns it."""
    end = time.monotonic() + within
    while not await asyncio.to_thread(holds):
        if time.monotonic() > end:
            raise Failed(f"not reached within {within} s: {what() if callable(what) else what}")
        await asyncio.sleep(every)


class Site(Cluster):
    def __init__(self, folder, network, programs, first, settings, count, machine):
        super().__init__(folder, network, count, programs, settings, machine, first)
        self.hosts = [node.number for node in self.nodes]
        self.wait_max = 60  # Seconds that a command, a start or a copy may take.

    def status(self):
        """Returns {} if the first node does not answer."""
        return self[0].ctl("standby", "status") or {}

    async def ctl(self, *words, more_seconds=0):
        """Returns the parsed output of a command that must succeed."""
        done = await asyncio.to_thread(self[0].attempt, *map(str, words), timeout=self.wait_max + more_seconds)
        if done.returncode != 0:
            raise Failed(f"{self[0].name}: warrenctl {' '.join(map(str, words))}: {done.stderr}")
        return json.loads(done.stdout or "{}")

    async def restart(self, meanwhile):
        """Kills all nodes, calls meanwhile(node) for each, and starts them."""
        await asyncio.to_thread(self.kill, range(len(self)))
        for node in self.nodes:
            await asyncio.to_thread(meanwhile, node)
        self.start()
        await self.await_serving()

    async def await_serving(self):
        for node in self.nodes:
            await await_that(node.serves, f"{node.name} serves clients", self.wait_max)


class Pair:
    """The sites `active` and `standby`, which exchange these names at each promotion."""

    def __init__(self, folder, network, programs, settings=None, sizes=(NODES, NODES), machine=Machine()):
        self.folder, self.network = pathlib.Path(folder), network
        self.active, self.standby = (Site(folder, network, programs, first, settings or {}, count, machine)
                                     for first, count in zip((0, sizes[0]), sizes))
        self.nodes = self.active.nodes + self.standby.nodes
        self.links = network.between(self.active.hosts, self.standby.hosts)

    async def start(self):
        await self.begin_to_copy()
        await self.await_copy()

    async def begin_to_copy(self):
        secret = self.folder / "site-secret"
        secret.write_text("chaos-secret-of-the-active-site-and-its-standby")
        for node in self.nodes:
            node.start()
        for site, verb, other in ((self.active, "allow", self.standby), (self.standby, "follow", self.active)):
            await site.await_serving()
            await await_that(site.is_redundant, "any one node may fail", every=0.2)
            addresses = [f"{node.address}:{_PORT}" for node in other.nodes]
            await site.ctl("standby", verb, *addresses, "--secret-file", secret)

    async def await_copy(self):
        """Waits until the standby has a complete cut from after this call, and the active site counts on it."""
        since = time.time() * 1e6

        def is_current():
            status = self.standby.status()
            return (status.get("is_healthy") and status.get("last_cut_us", 0) > since
                    and self.active.status().get("runs_alone") is False)

        await await_that(is_current, lambda: f"the standby follows: {self.standby.status()}", self.standby.wait_max, 0.2)

    async def promote(self, *words):
        """Runs `warrenctl standby` with these words on the standby, and returns its report."""
        report = await self.standby.ctl("standby", *words)
        self.active, self.standby = self.standby, self.active
        return report

    async def return_copies(self):
        """Returns the copies that the standby has set aside to the active site, and counts their messages."""
        await self.await_copy()
        await await_that(lambda: all("messages" in copy for copy in self.standby.status().get("set_aside", [{}])),
                         lambda: f"the standby has compared its old copies: {self.standby.status()}",
                         self.standby.wait_max, 0.2)
        copies = len(self.standby.status()["set_aside"])
        returned = await self.standby.ctl("standby", "return", "--all", more_seconds=copies)
        return sum(int(copy["messages"]) for copy in returned)

    async def rejoin(self):
        """Makes the replaced site the standby. Returns the folder with the messages that only it had."""
        saved = self.folder / f"saved-{time.monotonic_ns()}"
        await await_that(lambda: self.standby[0].operate("standby", "rejoin", saved, "--dry-run"),
                         lambda: f"the old site knows that it was replaced: {self.standby.status()}", every=0.2)
        await self.standby.ctl("standby", "rejoin", saved)
        return saved


class TimedLedger(Ledger):
    """Also knows when each message was confirmed, and by which host."""

    def __init__(self):
        super().__init__(record=self)
        self.longest_gap = 0  # Seconds between two confirms of a publisher. May be reset.
        self.last_confirms = {}  # Publisher -> (seconds since 1970, address of the host)
        self.repeated = []  # (queue, name) of each message that was received again.
        self._confirmed_at = collections.defaultdict(lambda: array.array("d"))

    def confirmed(self, *_):
        """Ledger reports to a Record, which this case does not need."""

    received = confirmed

    def publish(self, stream):
        self._confirmed_at[stream].append(0)
        return super().publish(stream)

    def confirm(self, stream, number, accepted, waited):
        super().confirm(stream, number, accepted, waited)
        if accepted:
            self._confirmed_at[stream][number] = now = time.time()
            self.longest_gap = max(self.longest_gap, now - self.last_confirms.get(stream.publisher, (now,))[0])
            self.last_confirms[stream.publisher] = now, stream.route

    def receive(self, stream, number, now):
        if not (is_first := super().receive(stream, number, now)):
            self.repeated.append((stream.queue, stream.name(number)))
        return is_first

    def missing(self):
        """Returns (time of the confirm, name) for each confirmed message that was not received."""
        return [(at, stream.name(number)) for stream, times in self._confirmed_at.items()
                for number, at in enumerate(times) if at and not stream.received_at[number]]


class _Publisher(clients.Publisher):
    async def connect(self, server):
        self.route = server.address[0]
        return await super().connect(server)


class Traffic:
    """A quorum queue, a classic one, and a queue of the type `backlog`, whose names begin with `name`. The queue
    NAME-backlog has no consumer before drain(). The clients try one node after the other, and know nothing about
    sites."""

    def __init__(self, pair, name, backlog="quorum"):
        self.ledger, self._pair = TimedLedger(), pair
        self._queues = {f"{name}-{role}": {"x-queue-type": wire.Value("S", kind)}
                        for role, kind in (("work", "quorum"), ("classic", "classic"), ("backlog", backlog))}
        self._tasks, self._publishers = {}, []

    async def __aenter__(self):
        for queue, arguments in self._queues.items():
            await clients.declare(self._pair.active.nodes, queue, arguments)
        await self.await_confirms(self.add_clients(), self._pair.active)
        return self

    async def __aexit__(self, failure, *_):
        await clients.cancel(self._tasks.values())
        for queue in () if failure else self._queues:
            await self._pair.active.ctl("delete_queue", queue)

    def add_clients(self):
        """Starts clients that try the active site first. Returns the publishers."""
        nodes, added = self._pair.active.nodes + self._pair.standby.nodes, []
        for number, queue in enumerate(self._queues):
            added.append(_Publisher(nodes, number, self.ledger, queue, _RATE))
            added[-1].name = f"publisher {len(self._publishers) + number}"
            self._start(added[-1])
            if not queue.endswith("backlog"):
                self._start(clients.Consumer(nodes, number + 1, self.ledger, queue, prefetch=10))
        self._publishers += added
        return added

    def _start(self, worker):
        self._tasks[worker] = asyncio.create_task(worker.run())

    async def await_confirms(self, publishers=None, site=None):
        """Waits until each of the publishers, or all, get a new confirm from this site, or from the active one."""
        since, addresses = time.time(), [node.address for node in (site or self._pair.active).nodes]
        for publisher in publishers or self._publishers:
            def is_served(name=publisher.name):
                at, address = self.ledger.last_confirms.get(name, (0, None))
                return at > since and address in addresses
            await await_that(is_served, f"{publisher.name} gets a confirm from one of {addresses}")

    async def drain(self):
        """Stops the publishers, and receives all messages of the active site. Returns those that came twice from the
        backlog."""
        nodes = self._pair.active.nodes
        for publisher in self._publishers:
            publisher.stops = True
        await asyncio.wait([self._tasks[each] for each in self._publishers], timeout=10)
        backlog = clients.Consumer(nodes, 0, self.ledger, list(self._queues)[-1])
        self._start(backlog)
        await self._await_empty_queues()
        backlog.stops = True
        with contextlib.suppress(TimeoutError):
            await asyncio.wait_for(self._tasks[backlog], 10)
        return [name for queue, name in self.ledger.repeated if queue == list(self._queues)[-1]]

    async def _await_empty_queues(self):
        """The backlog grows with the length of the run, so this fails only if the queues stop shrinking."""
        lengths, least = {}, math.inf

        def has_shrunk():
            nonlocal least
            rows = {row["name"]: row.get("messages") for row in self._pair.active[0].ctl("list_queues", "name", "messages") or []}
            lengths.update({queue: rows.get(queue) for queue in self._queues})
            if not all(isinstance(length, int) for length in lengths.values()) or sum(lengths.values()) >= least:
                return False
            least = sum(lengths.values())
            return True

        while least > 0:
            await await_that(has_shrunk, lambda: f"the consumers take further messages of {lengths}", every=0.2)


class Devices:
    """Pairs of MQTT clients with stored sessions and QoS 2, in a virtual host that exists only meanwhile. The nodes need
    SETTINGS. `faults` finally has all that the clients have lost or got twice."""

    _VHOST = "devices"
    SETTINGS = {mqtt.PLUGIN: "true", "mqtt.durable_queue_type": "quorum", "mqtt.vhost": _VHOST}

    def __init__(self, pair, pairs):
        self.ledger, self._pair, self.faults = TimedLedger(), pair, []
        self._subscribers = [mqtt.Subscriber(pair.nodes, number, self.ledger, f"to-{number}", 2) for number in range(pairs)]
        self._publishers = [mqtt.Publisher(pair.nodes, number, self.ledger, f"from-{number}", _RATE / pairs, to)
                            for number, to in enumerate(self._subscribers)]
        self._tasks = []

    async def __aenter__(self):
        site = self._pair.active
        await site.ctl("add_vhost", self._VHOST)
        await site.ctl("set_permissions", "-p", self._VHOST, ADMINISTRATOR, ".*", ".*", ".*")
        for each, node in zip(self._subscribers, itertools.cycle(site.nodes)):
            await each.subscribe(node.server)
        self._tasks = [asyncio.create_task(each.run()) for each in self._publishers + self._subscribers]
        return self

    async def __aexit__(self, failure, *_):
        try:
            if failure is None:
                await self._drain()
        finally:
            await clients.cancel(self._tasks)
        if failure is None:
            await self._pair.active.ctl("delete_vhost", self._VHOST)

    async def _drain(self):
        since, wait_max = time.time(), self._pair.active.wait_max
        await await_that(lambda: sum(at > since for at, _ in list(self.ledger.last_confirms.values())) == len(self._publishers),
                         "each publisher of MQTT gets a PUBREC", wait_max)
        for publisher in self._publishers:
            publisher.stops = True
        await asyncio.wait(self._tasks[:len(self._publishers)], timeout=wait_max)
        with contextlib.suppress(Failed):
            await await_that(lambda: not self.ledger.missing(), "the messages of MQTT arrive", wait_max)
        self.faults = [f"{name} is lost" for _, name in self.ledger.missing()]
        self.faults += [each for examples in self.ledger.examples.values() for each in examples]
