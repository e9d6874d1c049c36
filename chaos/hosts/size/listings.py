"""The listing commands and routes. The programs name them; this file says how to call them, and what they must answer."""

import dataclasses
import re
import urllib.parse

from chaos.hosts.size.knowledge import Rows
from chaos.hosts.tenants.routes import read_routes

_QUEUES = Rows("queues", "name vhost type durable exclusive arguments state messages consumers")
_BINDINGS = Rows("bindings", "vhost source destination routing_key")
_EXCHANGES = Rows("exchanges", "vhost name type")
_CONNECTIONS = Rows("connections", "name vhost user node")
_STREAM_CONNECTIONS = _CONNECTIONS.where(protocol="stream")
_CHANNELS = Rows("channels", "name vhost user consumer_count")
_PERMISSIONS = Rows("permissions", "vhost user configure write read")
_TOPICS = Rows("topic_permissions", "vhost user exchange write read")
_POLICIES = Rows("policies", "vhost name pattern definition")
_PARAMETERS = Rows("parameters", "vhost component name value")
_PUBLISHERS = Rows("connections", "queue.name=queue reference connection_details.name=name", protocol="stream")
_SUBSCRIPTIONS = Rows("connections", "queue.name=queue connection_details.name=name", protocol="stream")
_SHOVELS = Rows("shovels", "vhost name state dest_queue=to")
_FEDERATION = Rows("federation", "vhost upstream=name status=state queue=to")
_BALANCE_FIELDS = "name state in out present discarded arrivals departures states"
_BALANCE = [Rows("balances", _BALANCE_FIELDS, "queues", vhost="{vhost}"), Rows("totals", "totals", vhost="{vhost}")]
_VHOST_DEFINITIONS = [
    Rows("queues", "name durable arguments", "queues", exclusive=False),
    Rows("bindings", "source destination routing_key", "bindings", is_exported=True),
    Rows("exchanges", "name type", "exchanges", is_exported=True),
    Rows("policies", "name pattern definition", "policies"),
    Rows("parameters", "component name value", "parameters")]
_DEFINITIONS = [*_VHOST_DEFINITIONS, Rows("vhosts", "name", "vhosts"), Rows("users", "name tags", "users"),
                Rows("permissions", "vhost user configure write read", "permissions")]

# The answers of routes. {vhost} and {user} in a route select the rows.
_ROUTES = {pattern: rows if isinstance(rows, list) else [rows] for patterns, rows in {
    "overview": Rows("overview", "object_totals.queues=queues object_totals.consumers=consumers "
                                 "object_totals.connections=connections queue_totals.messages=messages"),
    "nodes": Rows("nodes", "name running"),
    "vhosts": Rows("vhosts", "name messages"),
    "users": Rows("users", "name tags"),
    "queues queues/detailed queues/{vhost}": _QUEUES,
    "queues/{vhost}/{name}": _QUEUES.where(name="{queue}"),
    "raft-groups raft-groups/{vhost}": Rows("queues", "vhost name", is_replicated=True),
    "exchanges exchanges/{vhost}": _EXCHANGES,
    "bindings bindings/{vhost}": _BINDINGS,
    "exchanges/{vhost}/{name}/bindings/source": _BINDINGS.where(source="{exchange}"),
    "queues/{vhost}/{name}/bindings": _BINDINGS.where(destination="{queue}"),
    "permissions users/{user}/permissions vhosts/{vhost}/permissions": _PERMISSIONS,
    "topic-permissions users/{user}/topic-permissions vhosts/{vhost}/topic-permissions": _TOPICS,
    "policies policies/{vhost}": _POLICIES,
    "parameters": _PARAMETERS,
    "parameters/{component} parameters/{component}/{vhost}": _PARAMETERS.where(component="{component}"),
    "connections vhosts/{vhost}/connections connections/username/{user}": _CONNECTIONS,
    "connections/{name}": _CONNECTIONS.where(name="{connection}"),
    "channels vhosts/{vhost}/channels": _CHANNELS,
    "channels/{name} connections/{name}/channels": _CHANNELS.where(name="{channel}"),
    "consumers consumers/{vhost}": Rows("consumers", "queue.vhost=vhost queue.name=queue consumer_tag"),
    "stream/connections stream/connections/{vhost}": _STREAM_CONNECTIONS,
    "stream/publishers stream/publishers/{vhost}": _PUBLISHERS,
    "stream/consumers stream/consumers/{vhost}": _SUBSCRIPTIONS,
    "shovels shovels/{vhost}": _SHOVELS,
    "federation-links federation-links/{vhost} federation-links/state/{state}": _FEDERATION,
    "definitions all-configuration": _DEFINITIONS,
    "definitions/{vhost}": _VHOST_DEFINITIONS,
    "balance/{vhost}": _BALANCE,
    "balance/{vhost}/{name}": Rows("balances", _BALANCE_FIELDS, name="{queue}"),
}.items() for pattern in patterns.split()}
# The example for {name}, by the beginning of a route. The first match counts.
_NAMES = {"stream/connections": "{stream_connection}", "stream": "{stream}", "queues": "{queue}", "balance": "{queue}",
          "exchanges": "{exchange}", "connections": "{connection}", "channels": "{channel}", "policies": "mirrored",
          "parameters": "{shovel}", "shovels": "{shovel}", "global-parameters": "cluster_name",
          "operator-policies": "absent", "trace": "absent"}
_ABSENT = re.compile(r".*/absent$|parameters/vhost-limits/")  # Objects that nobody has created.


def _columns(command, rows):
    return f"{command} {' '.join(rows.fields)}", [rows]


# The command lines, and their answers. Other commands get examples for the arguments in their help.
_COMMANDS = {line.split()[0]: (line, rows) for line, rows in [
    _columns("list_queues", _QUEUES.where(vhost="{vhost}")),
    _columns("list_exchanges", _EXCHANGES.where(vhost="{vhost}")),
    _columns("list_bindings",
             Rows("bindings", "source_name=source destination_name=destination routing_key", vhost="{vhost}")),
    _columns("list_connections", _CONNECTIONS),
    _columns("list_stomp_connections", _CONNECTIONS.where(protocol="stomp")),
    _columns("list_stream_connections", Rows("connections", "conn_name=name vhost user node", protocol="stream")),
    _columns("list_stream_publishers",
             Rows("connections", "stream=queue reference node", protocol="stream", vhost="{vhost}")),
    _columns("list_stream_consumers", Rows("connections", "stream=queue node", protocol="stream", vhost="{vhost}")),
    _columns("list_channels", _CHANNELS),
    _columns("list_consumers", Rows("consumers", "queue_name=queue consumer_tag", vhost="{vhost}")),
    _columns("list_vhosts", Rows("vhosts", "name")),
    _columns("list_users", Rows("users", "user=name tags")),
    _columns("list_permissions", _PERMISSIONS.where(vhost="{vhost}")),
    _columns("list_user_permissions {user}", _PERMISSIONS.where(user="{user}")),
    _columns("list_topic_permissions", _TOPICS.where(vhost="{vhost}")),
    _columns("list_user_topic_permissions {user}", _TOPICS.where(user="{user}")),
    _columns("list_policies", _POLICIES.where(vhost="{vhost}")),
    _columns("list_policies_with_classic_queue_mirroring", _POLICIES.where(name="mirrored")),
    _columns("list_parameters", _PARAMETERS.where(vhost="{vhost}")),
    _columns("shovel_status", Rows("shovels", "vhost name state destination_queue=to")),
    _columns("federation_status", _FEDERATION),
    _columns("quorum_status {queue}", Rows("nodes", "")),  # A row for each node.
    _columns("stream_status {stream}", Rows("nodes", "node=name")),
    ("trace_route {exchange} {properties}", [Rows("queues", "name type", name="{queue}")]),
    ("cluster_status", [Rows("nodes", "node=name running", "members")]),
    ("balance", _BALANCE),
    ("export_definitions -", _DEFINITIONS),
    ("report", []),
    ("standby status", []),
    ("find_message --id absent", []),
]}
_LISTS = re.compile(r"list_\w+ |\w+_status |\w+ +(List|Show|Count|Find) ")
# Their times count as those of operations: `report` runs eight lists for each vhost, and a search lasts up to five seconds.
NO_LISTS = ("report", "find_message", "find-message")
EXIT_CODES = {"doctor": (0, 1)}  # It may warn of the queues that drop messages.

_EXEMPT = {
    "/api/live": "never ends; the pages of the UI use it",
    "/api/aliveness-test/{vhost}": "declares a queue",
    "/api/connections/{name}/sessions": "no application uses AMQP 1.0",
    "decrypt_conf_value": "asks no node",
    "hash_password": "asks no node",
    "log_tail": "the nodes log to standard error",
    "log_location": "the nodes log to standard error",
    "list_stream_group_consumers": "no application has a group of consumers",
    "activate_stream_consumer": "no application has a group of consumers",
}


@dataclasses.dataclass
class Listing:
    """A command or a route. `text` is its command line or its path, and may name examples: "{vhost}". A listing without
    `rows` must only succeed in time."""

    name: str
    text: str
    rows: list

    @property
    def is_route(self):
        return self.text.startswith("/")

    @property
    def status(self):
        return 404 if _ABSENT.match(self.text[1:]) else 200

    def path(self, examples):
        return self.text.format(**{name: urllib.parse.quote(value, safe="") for name, value in examples.items()})

    def words(self, examples):
        selection = [] if self.rows is _DEFINITIONS else ["--vhost", examples["vhost"]]
        return [*(word.format(**examples) for word in self.text.split()), *selection]


BALANCE = Listing("balance/{vhost}", "/balance/{vhost}", _BALANCE)


def main(listings, part, parts):
    """Returns the compared routes for the whole cluster, the balance, and one part of the compared commands."""
    compared = [each for each in listings if each.rows]
    return ([each for each in compared if each.is_route and ("{" not in each.text or each.name == BALANCE.name)]
            + [each for each in compared if not each.is_route][part::parts])


def routes(node):
    """Returns a Listing for each GET route that the node has."""
    found = {route.pattern.removeprefix("/api/"): route for route in read_routes(node)
             if route.verb == "GET" and route.pattern not in _EXEMPT}
    listings = []
    for pattern, route in found.items():
        where = {name: f"{{{name}}}" for name in ("vhost", "user") if f"{{{name}}}" in pattern}
        name = next((name for start, name in _NAMES.items() if pattern.startswith(start)), "{name}")
        query = "".join(route.path.partition("?")[1:])
        listings.append(Listing(pattern, f"/{pattern.replace('{name}', name)}{query}",
                                [rows.where(**where) for rows in _ROUTES.get(pattern, [])]))
    return listings


def commands(help_of):
    """Returns a Listing for each command that lists or shows something. help_of(*words) returns warrenctl's help."""
    summaries = dict(re.findall(r"^  ([a-z]\w+)\s+(\S.*)", help_of(), re.MULTILINE))
    listings = []
    for name, summary in summaries.items():
        if name in _COMMANDS:
            listings.append(Listing(name, *_COMMANDS[name]))
        elif _LISTS.match(f"{name} {summary} ") and name not in _EXEMPT:
            arguments = re.findall(r"<(.+?)>", help_of(name).splitlines()[0])
            listings.append(Listing(name, " ".join([name, *(f"{{{each}}}" for each in arguments)]), []))
    return listings


def missing(listings):
    """Returns the commands and routes that this file describes, and that were not found."""
    return sorted({*_ROUTES, *_COMMANDS} - {each.name for each in listings})


def examples(vhost, applications, node):
    """Returns the values for the arguments of commands and the variables of routes."""
    queue, shovel = vhost.first("quorum"), vhost.shovels[0].name
    by_protocol = {each.protocol: each for each in applications if each.vhost is vhost}
    exchange, key = queue.bindings[0]
    return {"vhost": vhost.name, "user": vhost.user, "node": node.member, "member": node.member,
            "queue": queue.name, "destination": queue.name, "kind": "q", "position": "1", "pattern": "^quorum",
            "exchange": exchange, "source": exchange, "properties": key, "stream": vhost.first("stream").name,
            "connection": by_protocol["amqp"].name, "channel": f"{by_protocol['amqp'].name} (1)",
            "stream_connection": by_protocol["stream"].name, "component": "shovel", "shovel": shovel, "state": "running",
            "port": "5672", "protocols": "amqp", "within": "1", "unit": "months", "password": "example"}
