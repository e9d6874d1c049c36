"""Shovels and federation move messages from the first cluster to the second one.

Publishers use the first cluster, and consumers the second one. All the time, both clusters are asked for the states of
their links."""

import asyncio
import json

import amqp
import clients
import wire
from clients import Consumer, Publisher
from options import Choice, Count

OPTIONS = {
    "kind": Choice("all", "how messages are moved", {
        "all": "in each of these ways", "shovel": "by a shovel of the first cluster",
        "exchange": "by federation of an exchange", "queue": "by federation of a queue"}),
    "rate": Count(200, "messages per second for each link", at_least=1),
    "prefetch": Count(100, "of each consumer", at_least=1),
}

_PATIENCE = 60  # Until all links are running.
_PAUSE = 0.3  # Between two questions for the states.
_QUESTIONS = (("shovel_status", "name", "state", "blocked_status"), ("federation_status", "type", "status"))
_QUORUM = {"x-queue-type": wire.Value("S", "quorum")}


class Link:
    """A link, and what its cluster says about it."""

    def __init__(self, site, kind):
        self.kind = kind
        self.source = f"{site.prefix}-{kind}"
        # A federated queue has the same name in both clusters.
        self.queue = self.source if kind == "queue" else f"{self.source}-out"
        self.arrived = 0.0  # When a consumer received its last message.
        self._ledger, self._record = site.ledger, site.record
        self._since = None  # When it was first reported as running, with messages waiting all the time since then.

    def is_claimed(self, rows):
        """Returns whether these rows of `shovel_status` or `federation_status` say that messages can flow."""
        if self.kind == "shovel":
            return any(row["name"] == self.source and row["state"] == "running"
                       and row["blocked_status"] == "running" for row in rows)
        return any(row["type"] == self.kind and row["status"] == "running" for row in rows)

    def judge(self, rows, asked):
        """`rows` were the answer to a question at the time `asked`."""
        if not self.is_claimed(rows) or not self._ledger.waiting(self.queue):
            self._since = None
            return
        self._since = asked if self._since is None else self._since
        begin = max(self._since, self.arrived)
        if asked - begin > 1:
            self._record.false_running[begin, self.source] = asked - begin


class Receiver(Consumer):
    def __init__(self, site, link):
        # Links may reorder messages after a failure.
        super().__init__(site.clusters[1], 0, site.ledger, link.queue, site.options.prefetch, is_exact=False)
        self._link, self._record = link, site.record

    def on_received(self, channel, published):
        self._link.arrived = self._record.now()


class Observer:
    """Asks for the states of links as an operator does."""

    def __init__(self, site, links):
        self.stops, self.is_late = False, False
        self._site, self._links = site, links

    async def run(self):
        while not self.stops:
            for link, rows, asked in await self.ask():
                link.judge(rows, asked)
            await asyncio.sleep(_PAUSE)

    async def ask(self):
        """Returns (link, rows, when they were asked for) for each link."""
        found = []
        for nodes, command in zip(self._site.clusters, _QUESTIONS):
            links = [link for link in self._links if (link.kind == "shovel") == (command is _QUESTIONS[0])]
            asked = self._site.record.now()
            rows = await asyncio.to_thread(_rows, nodes, command) if links else []
            found += [(link, rows, asked) for link in links]
        return found

    async def await_running(self):
        end = self._site.record.now() + _PATIENCE
        while not all(link.is_claimed(rows) for link, rows, _ in await self.ask()):
            if self._site.record.now() > end:
                raise amqp.Lost(f"not all links are running after {_PATIENCE} s")
            await asyncio.sleep(_PAUSE)


def _rows(nodes, command):
    """Returns what the first node answers that runs."""
    for node in nodes:
        if node.runs() and (rows := node.ctl(*command, patience=1)) is not None:
            return rows or []
    return []


def _uris(nodes):
    return [f"amqp://{node.server.user}:{node.server.password}@{':'.join(map(str, node.server.address))}"
            for node in nodes]


async def _define(nodes, *words):
    if await asyncio.to_thread(nodes[0].ctl, *words) is None:
        raise amqp.Lost(f"'{words[0]}' has failed")


async def _create(site, link):
    """Declares the queues of a link, and defines it."""
    source, destination = site.clusters
    await clients.declare(destination, link.queue, _QUORUM)
    if link.kind != "exchange":
        await clients.declare(source, link.source, _QUORUM)
    if link.kind == "shovel":
        await _define(source, "set_parameter", "shovel", link.source, json.dumps({
            "src-uri": "amqp://", "src-queue": link.source, "dest-uri": _uris(destination), "dest-queue": link.queue,
            "reconnect-delay": 1}))
        return
    pattern = f"^{link.source}$"
    if link.kind == "exchange":
        pattern = "^amq.fanout$"
        server = destination[0].server
        channel = await amqp.Channel.connect(server.address, server.user, server.password)
        await channel.ask("queue.bind", {"queue": link.queue, "exchange": "amq.fanout"}, "queue.bind-ok")
        channel.close()
    await _define(destination, "set_policy", link.source, pattern, '{"federation-upstream": "first"}', "--apply-to",
                  f"{link.kind}s")


async def prepare(site):
    if len(site.clusters) != 2:
        raise amqp.Lost("the load 'links' needs two clusters: write clusters = 2 in [cluster]")
    site.record.false_running = {}
    source, destination = site.clusters
    await _define(source, "set_cluster_name", "first")
    await _define(destination, "set_cluster_name", "second")
    await _define(destination, "set_parameter", "federation-upstream", "first",
                  json.dumps({"uri": _uris(source), "reconnect-delay": 1}))
    kinds = ("shovel", "exchange", "queue") if site.options.kind == "all" else (site.options.kind,)
    links = [Link(site, kind) for kind in kinds]
    for link in links:
        await _create(site, link)
    observer = Observer(site, links)
    await observer.await_running()
    publishers = [Publisher(source, number, site.ledger, link.source, site.options.rate, goes_to=link.queue,
                            exchange="amq.fanout" if link.kind == "exchange" else "")
                  for number, link in enumerate(links)]
    return publishers, [observer, *(Receiver(site, link) for link in links)]
