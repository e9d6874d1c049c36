"""What the clients know about the installation, as tables, and the comparison of an answer with these tables."""

import collections
import functools
import hashlib
import json

from chaos.hosts.ledger import Ledger
from chaos.hosts.nodes import ADMINISTRATOR
from chaos.hosts.size import plan

_BUILT_IN = {"": "direct", "amq.direct": "direct", "amq.fanout": "fanout", "amq.headers": "headers", "amq.match": "headers",
             "amq.topic": "topic", "amq.rabbitmq.trace": "topic"}


class BulkLedger(Ledger):
    """Its bodies cannot be compressed, so that the backlog has its full size on the disks."""

    def __init__(self):
        super().__init__(record=self, body_bytes=0)

    def confirmed(self, *_):
        """Ledger reports to a Record, which this suite does not need."""

    received = confirmed

    def publish(self, stream):
        return self._padded(super().publish(stream))

    def find(self, queue, body):
        head = body[:self.body_bytes]
        return super().find(queue, head if body == self._padded(head) else b"")

    def awaited(self, queues):
        """Returns those of the queues from which a message has not been received."""
        return {stream.queue for stream in self._streams if stream.queue in queues and not all(stream.received_at)}

    @staticmethod
    def _padded(head):
        return head + hashlib.shake_128(head).digest(plan.BODY_BYTES - len(head))


def copied_tables(vhosts):
    """Returns {table: rows} of the objects that a standby has too. Fields have the names of the HTTP API."""
    durable = [queue for vhost in vhosts for queue in vhost.queues if queue.is_durable]
    tables = _tables(vhosts, durable, collections.Counter())
    return {name: rows for name, rows in tables.items() if name not in ("balances", "totals")}


def active_tables(vhosts, applications, nodes):
    """Returns {table: rows} of the active site. All applications must be connected to its nodes."""
    members = {node.address: node.member for node in nodes}
    queues = [queue for vhost in vhosts for queue in vhost.queues]
    connections = [{"name": each.name, "vhost": each.vhost.name, "user": each.vhost.user, "node": members[each.address],
                    "protocol": each.protocol, "queue": each.queue.name, "reference": each.tag,
                    "consumer_count": int(each.protocol.startswith("amqp")),
                    "consumer_tag": {"amqp": each.tag, "amqp10": "1"}.get(each.protocol, "stream.subid-0")}
                   for each in applications]
    consumers = [row for row in connections if row["protocol"] != "stomp"]
    sources = [queue for queue in queues if queue.destination]
    counts = collections.Counter([row["queue"] for row in consumers] + [queue.name for queue in sources])

    def links(kind):
        return [{"vhost": vhost.name, "name": each.name, "to": each.destination.name, "state": "running"}
                for vhost in vhosts for each in getattr(vhost, kind)]

    return _tables(vhosts, queues, counts) | {
        "connections": connections,
        "channels": [row | {"name": f"{row['name']} ({0 if row['protocol'] == 'amqp10' else 1})"}
                     for row in connections if row["protocol"] != "stream"],
        "consumers": consumers,
        "shovels": links("shovels"),
        "federation": links("upstreams"),
        "nodes": [{"name": node.member, "running": True} for node in nodes],
        "overview": [{"queues": len(queues), "messages": sum(queue.messages for queue in queues),
                      "consumers": counts.total(),
                      "connections": len(connections) + 2 * len(sources)}],  # A link has a connection at each end.
    }


def _tables(vhosts, queues, consumers):
    defined = plan.definitions(vhosts)
    names = ["/", *(vhost.name for vhost in vhosts)]
    messages = {vhost.name: sum(queue.messages for queue in vhost.queues) for vhost in vhosts}
    return defined | {
        "vhosts": [{"name": name, "messages": messages.get(name, 0)} for name in names],
        "users": [*defined["users"], {"name": ADMINISTRATOR, "tags": ["administrator"]}],
        "permissions": [*defined["permissions"],
                        {"vhost": "/", "user": ADMINISTRATOR, "configure": ".*", "write": ".*", "read": ".*"}],
        "exchanges": [*(row | {"is_exported": True} for row in defined["exchanges"]),
                      *({"vhost": vhost, "name": name, "type": kind}
                        for vhost in names for name, kind in _BUILT_IN.items()),
                      {"vhost": "/", "name": "amq.rabbitmq.event", "type": "topic"}],
        "queues": [{"vhost": queue.vhost, "name": queue.name, "type": queue.kind.type, "durable": queue.is_durable,
                    "exclusive": queue.is_exclusive, "arguments": queue.arguments, "state": "running",
                    "messages": queue.messages, "consumers": consumers[queue.name],
                    "is_replicated": queue.is_replicated} for queue in queues],
        "bindings": [{"vhost": queue.vhost, "source": exchange, "destination": queue.name, "routing_key": key,
                      "is_exported": exchange != ""}
                     for queue in queues for exchange, key in [("", queue.name), *queue.bindings]],
        "balances": [{"vhost": queue.vhost, "name": queue.name, "state": "counted", "in": queue.published,
                      "out": queue.departures.total(), "present": queue.messages,
                      "discarded": queue.departures["expired"] + queue.departures["maxlen"],
                      "arrivals": {"published": queue.published}, "departures": queue.departures,
                      "states": {"ready": queue.messages}} for queue in queues],
        "totals": [{"vhost": vhost.name, "totals": vhost.totals} for vhost in vhosts],
    }


class Rows:
    """Says that an answer has exactly the rows of a table that match `where`, whose texts may name examples: "{vhost}".

    `fields` are the compared fields, separated by spaces. "a.b=c" means that the answer has the field c of the table in
    the member b of a. `within` is the member of the answer that has the rows, if it is not the answer itself."""

    def __init__(self, table, fields, within=None, **where):
        self.table, self._within, self._where = table, within, where
        self.fields = {word.partition("=")[0]: word.rpartition("=")[2] for word in fields.split()}

    def where(self, **more):
        rows = Rows(self.table, "", self._within, **self._where | more)
        rows.fields = self.fields
        return rows

    def contradiction(self, answer, tables, examples):
        """Returns how the answer differs from the table; None if it does not."""
        where = [(name, value.format(**examples) if isinstance(value, str) else value)
                 for name, value in self._where.items()]
        known = collections.Counter(tuple(_plain(row[name]) for name in self.fields.values())
                                    for row in tables[self.table] if all(row.get(name) == value for name, value in where))
        rows = _member(answer, self._within) if self._within else answer
        found = collections.Counter(tuple(_plain(_member(row, name)) for name in self.fields)
                                    for row in (rows if isinstance(rows, list) else [rows]) if not self._is_of_link(row))
        if found == known:
            return None
        return f"of {known.total():,} {self.table}, " + " and ".join(
            f"{rows.total():,} are {what}, such as {dict(zip(self.fields, min(rows, key=repr)))}"
            for what, rows in (("missing", known - found), ("unknown", found - known)) if rows)

    def _is_of_link(self, row):
        """Clients do not know the names that links choose. The overview and the queues have their numbers."""
        if self.table == "consumers":
            return str(_member(row, "queue.name") or row.get("queue_name")).startswith("source-")
        return self.table in ("connections", "channels") and str(row.get("name")).startswith("link ")


def _member(row, path):
    return functools.reduce(lambda value, name: value.get(name) if isinstance(value, dict) else None, path.split("."), row)


def _plain(value):
    """Returns a hashable form. Counts of a balance lose their zeros; warrenctl has them as a list."""
    if isinstance(value, list) and value and isinstance(value[0], dict):
        value = {each["name"]: each["messages"] for each in value}
    if isinstance(value, dict):
        kept = {name: each for name, each in value.items() if each != 0 or name.startswith("x-")}
        return json.dumps(kept, sort_keys=True)
    return tuple(value) if isinstance(value, list) else value
