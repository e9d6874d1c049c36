"""The virtual hosts of the installation with their queues and links, and the history of each queue."""

import collections
import dataclasses
import itertools

from chaos.hosts.nodes import ADMINISTRATOR

PASSWORD = "application-password"
BODY_BYTES = 4000
LENGTH_MAX = 2
EXCHANGES = {"by-topic": "topic", "by-key": "direct"}

# `use` says where messages end: in the "backlog", with "consumers", in a "link", "expired", or dropped for "maxlen".
# Queues for "replies" have consumers that declare them, and get no messages.
Kind = collections.namedtuple("Kind", "type use arguments", defaults=[{}])
KINDS = {
    "quorum": Kind("quorum", "backlog"),
    "classic": Kind("classic", "backlog"),
    "mirrored": Kind("classic", "backlog"),
    "priority": Kind("classic", "backlog", {"x-max-priority": 5}),
    "stream": Kind("stream", "backlog"),
    "jobs": Kind("quorum", "consumers"),
    "tasks": Kind("classic", "consumers"),
    "expiring": Kind("quorum", "expired", {"x-message-ttl": 0}),
    "limited": Kind("classic", "maxlen", {"x-max-length": LENGTH_MAX}),
    "transient": Kind("classic", "replies"),
    "exclusive": Kind("classic", "replies"),
}
_SOURCE, _DESTINATION = Kind("quorum", "link"), Kind("quorum", "consumers")


@dataclasses.dataclass(eq=False)
class Queue:
    vhost: str
    name: str  # Unique in the cluster. Begins with the name of its kind.
    kind: Kind
    bindings: list = dataclasses.field(default_factory=list)  # (exchange, routing key)
    destination: "Queue" = None  # The queue to which a link moves the messages.
    published: int = 0
    departures: collections.Counter = dataclasses.field(default_factory=collections.Counter)

    @property
    def is_durable(self):
        return self.kind.use != "replies"

    @property
    def is_exclusive(self):
        return self.name.startswith("exclusive")

    @property
    def is_replicated(self):
        return self.kind.type != "classic" or self.name.startswith("mirrored")

    @property
    def arguments(self):
        return {"x-queue-type": self.kind.type, **self.kind.arguments}

    @property
    def messages(self):
        return self.published - self.departures.total()

    def count(self, confirmed):
        """Adds confirmed messages to the history. Returns how many messages the queue must have discarded for them."""
        self.published += confirmed
        if self.kind.use in ("expired", "maxlen"):
            discarded = max(0, self.messages - LENGTH_MAX * (self.kind.use == "maxlen"))
            self.departures[self.kind.use] += discarded
            return discarded
        if self.kind.use != "backlog":
            self.departures["acknowledged"] += confirmed
        if self.destination:
            self.destination.count(confirmed)
        return 0

    def begin_again(self):
        """The queue was created again, and its messages were published to it again."""
        self.published, self.departures = self.messages, collections.Counter()


class Vhost:
    """`sizes` maps "queues", "bindings", "connections" and "links" to the part of this vhost."""

    def __init__(self, number, sizes):
        self.name, self.user, self.connections = f"vhost-{number}", f"user-{number}", sizes["connections"]
        self.totals = collections.Counter()  # Messages that no consumer gets, by the names of docs/balance.md.
        names = itertools.islice(itertools.cycle(KINDS), sizes["queues"] - 2 * sizes["links"])
        self.queues = [Queue(self.name, f"{name}-{number}-{index}", KINDS[name]) for index, name in enumerate(names)]
        sources = [Queue(self.name, f"source-{number}-{index}", _SOURCE,
                         destination=Queue(self.name, f"destination-{number}-{index}", _DESTINATION))
                   for index in range(sizes["links"])]
        self.shovels, self.upstreams = sources[::2], sources[1::2]  # A link has the name of its source.
        self.queues += sources + [source.destination for source in sources]
        durable = [queue for queue in self.queues if queue.is_durable]
        for index, queue in zip(range(sizes["bindings"]), itertools.cycle(durable)):
            queue.bindings.append((list(EXCHANGES)[len(queue.bindings) % 2], f"{queue.name}.{index}"))

    def first(self, kind):
        return next(queue for queue in self.queues if queue.name.startswith(kind))

    def definitions(self):
        """Returns the objects that an administrator creates, in the format of a definitions file."""
        uri, everything = f"amqp:///{self.name}", {"write": ".*", "read": ".*"}

        def policy(name, pattern, definition):
            return {"name": name, "pattern": pattern, "apply-to": "queues", "priority": 0, "definition": definition}

        in_vhost = {
            "permissions": [{"user": user, "configure": ".*", **everything} for user in (self.user, ADMINISTRATOR)],
            "topic_permissions": [{"user": self.user, "exchange": "by-topic", **everything}],
            "exchanges": [{"name": name, "type": kind, "durable": True} for name, kind in EXCHANGES.items()],
            "policies": [policy("mirrored", "^mirrored-", {"ha-mode": "all"}),
                         *(policy(each.name, f"^{each.destination.name}$", {"federation-upstream": each.name})
                           for each in self.upstreams)],
            "parameters": [
                *({"component": "shovel", "name": each.name, "value": {
                    "src-uri": uri, "src-queue": each.name, "dest-uri": uri, "dest-queue": each.destination.name}}
                  for each in self.shovels),
                *({"component": "federation-upstream", "name": each.name, "value": {"uri": uri, "queue": each.name}}
                  for each in self.upstreams)],
        }
        return {"vhosts": [{"name": self.name}], "users": [{"name": self.user, "password": PASSWORD, "tags": []}],
                **{kind: [row | {"vhost": self.name} for row in rows] for kind, rows in in_vhost.items()}}


def plan(sizes):
    """Returns the vhosts. The first one has half of everything, and the others share the rest."""
    def part(total, number):
        return total - total // 2 if number == 0 else len(range(number - 1, total // 2, sizes.vhosts - 1))

    return [Vhost(number, {name: part(total, number) for name, total in dataclasses.asdict(sizes).items()})
            for number in range(sizes.vhosts)]


def definitions(vhosts):
    merged = collections.defaultdict(list)
    for vhost in vhosts:
        for kind, rows in vhost.definitions().items():
            merged[kind] += rows
    return dict(merged)
