"""Shovels and federation move messages from the first cluster to the second one.

Publishers use the first cluster, and consumers the second one. All the time, both clusters are asked for the states of
their links. If one cluster runs RabbitMQ, the other one runs all links; Warren has no federation to RabbitMQ."""

import asyncio
import contextlib
import json

from chaos.hosts import amqp, clients
from chaos.hosts.clients import Consumer, Publisher
from chaos.hosts.options import Choice, Count
from chaos.hosts.rabbitmq import RabbitNode
from tests.harness.amqp import wire

OPTIONS = {
    "kind": Choice("all", "how messages are moved", {
        "all": "in each of these ways", "shovel": "by a shovel of the first cluster",
        "shovel-exchange": "by a shovel of the second cluster, from an exchange",
        "exchange": "by federation of an exchange", "queue": "by federation of a queue"}),
    "protocol": Choice("amqp091", "of the shovel from a queue", {"amqp091": "AMQP 0-9-1", "amqp10": "AMQP 1.0 at both ends"}),
    "rate": Count(200, "messages per second for each link", at_least=1),
    "prefetch": Count(100, "of each consumer", at_least=1),
}

_TIMEOUT = 60  # Until all links are running.
_PAUSE = 0.3  # Between two questions for the states.
_QUESTIONS = (("shovel_status", "name", "state", "blocked_status"), ("federation_status", "type", "status"))
_USERS = ("link-a", "link-b")  # Of shovels at the destination. The names are also the passwords.
_QUORUM = {"x-queue-type": wire.Value("S", "quorum")}


class Link:
    """A link, and what its cluster says about it."""

    def __init__(self, site, kind):
        self.kind = kind
        self.source = f"{site.prefix}-{kind}"
        # A federated queue has the same name in both clusters.
        self.queue = self.source if kind == "queue" else f"{self.source}-out"
        self.is_shovel, self.is_from_exchange = kind.startswith("shovel"), kind.endswith("exchange")
        self.home = None  # The Side that runs it.
        self.publisher = self.receiver = None
        self.arrived = 0.0  # When a consumer received its last message.
        self._ledger, self._record = site.ledger, site.record
        self._since = None  # When it was first reported as running, with messages waiting all the time since then.
        self._waits_since = None  # The same, whatever was reported, without a fault since then.

    def is_claimed(self, rows):
        """Returns whether these rows of `shovel_status` or `federation_status` say that messages can flow."""
        if self.is_shovel:
            return any(row["name"] == self.source and row["state"] == "running"
                       and row["blocked_status"] == "running" for row in rows)
        return any(row["type"] == self.kind and row["status"] == "running" for row in rows)

    def judge(self, rows, asked):
        """`rows` were the answer to a question at the time `asked`."""
        is_waiting = self._ledger.waiting(self.queue)
        if not is_waiting or self._record.is_disturbed:
            self._waits_since = None
        else:
            self._waits_since = asked if self._waits_since is None else self._waits_since
            if asked - (begin := max(self._waits_since, self.arrived)) > 1:
                self._record.standstills[begin, self.source] = asked - begin
        if not self.is_claimed(rows) or not is_waiting:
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


class Side:
    """One of the two clusters."""

    def __init__(self, nodes):
        self.nodes, self.is_warren = nodes, not isinstance(nodes[0], RabbitNode)

    def uris(self, user=None):
        return [f"amqp://{user or server.user}:{user or server.password}@{server.address[0]}:{server.address[1]}"
                for server in (node.server for node in self.nodes)]

    def operate(self, *words):
        if not self.nodes[0].operate(*words):
            raise amqp.Lost(f"'{words[0]}' has failed")

    async def _connect(self):
        server = self.nodes[0].server
        return await amqp.Channel.connect(server.address, server.user, server.password)

    async def ask(self, method, fields):
        with contextlib.closing(await self._connect()) as channel:
            await channel.ask(method, fields, f"{method}-ok")

    async def declare_exchange(self, name):
        await self.ask("exchange.declare", {"exchange": name, "type": "fanout", "durable": True})

    async def publish(self, link, body):
        with contextlib.closing(await self._connect()) as channel:
            await channel.ask("confirm.select", {}, "confirm.select-ok")
            await channel.publish(link.source, body, 131072, exchange=link.source if link.is_from_exchange else "")


class Links:
    """All links of the load, and their definitions. Faults change them."""

    def __init__(self, site, kinds):
        self.source, self.destination = map(Side, site.clusters)
        self.ledger, self._protocol = site.ledger, site.options.protocol
        self.home = self.destination if self.destination.is_warren else self.source
        self.all = [Link(site, kind) for kind in kinds if kind.startswith("shovel") or self.destination.is_warren]
        for link in self.all:
            link.home = self.source if link.kind == "shovel" and self.source.is_warren else self.home
        self._user = _USERS[0]

    def permit(self, write):
        for user in _USERS:
            self.destination.operate("set_permissions", user, ".*", write, ".*")

    def change_user(self):
        self._user = _USERS[self._user == _USERS[0]]

    async def declare(self, link):
        await clients.declare(self.destination.nodes, link.queue, _QUORUM)
        if link.is_from_exchange:
            await self.source.declare_exchange(link.source)
        else:
            await clients.declare(self.source.nodes, link.source, _QUORUM)
        if link.kind == "exchange":
            # A second queue, which can be full. Its messages expire, because it has no consumer.
            other = f"{link.source}-other"
            await clients.declare(self.destination.nodes, other, {**_QUORUM, "x-message-ttl": wire.Value("I", 1000)})
            await self.destination.declare_exchange(link.source)
            for queue in (link.queue, other):
                await self.destination.ask("queue.bind", {"queue": queue, "exchange": link.source})

    def create(self):
        self.source.operate("set_cluster_name", "first")
        self.destination.operate("set_cluster_name", "second")
        for user in _USERS:
            self.destination.operate("add_user", user, user)
        self.permit(".*")
        self.define(prefetch=1000)
        for link in self.all:
            if not link.is_shovel:
                self.destination.operate("set_policy", link.source, f"^{link.source}$",
                                         '{"federation-upstream": "first"}', "--apply-to", f"{link.kind}s")

    def define(self, prefetch):
        for link in filter(lambda link: link.is_shovel, self.all):
            source = ({"src-exchange": link.source, "refused-queue": f"{link.source}-refused"} if link.is_from_exchange
                      else {"src-queue": link.source})
            ends = {"src-uri": "amqp://" if link.home is self.source else self.source.uris(), **source, "dest-queue": link.queue}
            if self._protocol == "amqp10" and not link.is_from_exchange:
                ends = {"src-protocol": "amqp10", "src-uri": self.source.uris(), "src-address": f"/queues/{link.source}",
                        "dest-protocol": "amqp10", "dest-address": f"/queues/{link.queue}"}
            link.home.operate("set_parameter", "shovel", link.source, json.dumps({
                **ends, "dest-uri": self.destination.uris(self._user),
                "dest-queue-args": {"x-queue-type": "quorum"}, "src-prefetch-count": prefetch, "reconnect-delay": 1}))
        if self.destination.is_warren:
            self.destination.operate("set_parameter", "federation-upstream", "first", json.dumps({
                "uri": self.source.uris(), "prefetch-count": prefetch, "reconnect-delay": 1}))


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
        answers = {}
        for question in {(link.home, link.is_shovel) for link in self._links}:
            asked, command = self._site.record.now(), _QUESTIONS[not question[1]]
            answers[question] = await asyncio.to_thread(_rows, question[0].nodes, command), asked
        return [(link, *answers[link.home, link.is_shovel]) for link in self._links]

    async def await_running(self):
        end = self._site.record.now() + _TIMEOUT
        while not all(link.is_claimed(rows) for link, rows, _ in await self.ask()):
            if self._site.record.now() > end:
                raise amqp.Lost(f"not all links are running after {_TIMEOUT} s")
            await asyncio.sleep(_PAUSE)


def _rows(nodes, command):
    """Returns what the first node answers that runs."""
    for node in nodes:
        if node.runs() and (rows := node.ctl(*command, timeout=1)) is not None:
            return rows or []
    return []


async def prepare(site):
    if len(site.clusters) != 2:
        raise amqp.Lost("the load 'links' needs two clusters: write clusters = 2 in [cluster]")
    kinds = [kind for kind in OPTIONS["kind"].choices if kind != "all" and site.options.kind in ("all", kind)]
    links = Links(site, kinds)
    site.record.false_running, site.record.links = {}, links
    for link in links.all:
        await links.declare(link)
    await asyncio.to_thread(links.create)
    observer = Observer(site, links.all)
    await observer.await_running()
    for number, link in enumerate(links.all):
        link.publisher = Publisher(links.source.nodes, number, site.ledger, link.source, site.options.rate,
                                   goes_to=link.queue, exchange=link.source if link.is_from_exchange else "")
        link.receiver = Receiver(site, link)
    return [link.publisher for link in links.all], [observer, *(link.receiver for link in links.all)]
