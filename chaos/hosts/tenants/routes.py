"""The attack on the HTTP API: each route of the node's route table gets the largest, the most and the slowest requests."""

import contextlib
import dataclasses
import json
import re
import time
import urllib.parse

from chaos.hosts.stage import Failed
from chaos.hosts.tenants import hostile, others
from chaos.hosts.tenants.hostile import PROCESSES, VHOST, http_request

_ROW = re.compile(r"^\| ([A-Z]+) \| `(/\S*)` \| ([^|]+) \|.*\| `api \1 '?([^\s'`]+)'?(?: '(.*)')?` \|$", re.MULTILINE)
_PADDINGS = (19_000_000, 2_000_000, 1_000_000, 120_000, 7000)  # Slightly below the limits of the API.
_AT_ONCE = 24
_CONNECTION = urllib.parse.quote("10.0.0.7:41234 -> 10.0.0.1:5672")
_HISTORIES = "&".join(f"{name}_age=86400&{name}_incr=5" for name in ("lengths", "msg_rates", "data_rates", "node_stats"))
_COSTLY_QUERY = f"{_HISTORIES}&sort=name&count=100"


@dataclasses.dataclass(frozen=True)
class Route:
    """`path` and `body` are the route's example, which uses the vhost "orders", its queue "invoices" and "alice"."""

    verb: str
    pattern: str
    access: str
    path: str
    body: str

    def request(self, vhost=VHOST, queue="invoices"):
        user = hostile.USER if self.verb == "GET" else others.USER
        path = self.path.replace("/orders", f"/{vhost}").replace("/invoices", f"/{queue}").replace("alice", user)
        body = self.body.replace("///orders", f"///{VHOST}").replace("warren@node1", "warren@n0")
        return self.verb, path.replace("warren@node1", "warren@n0"), body.encode()


def read_routes(node):
    """Returns the routes that the node has. It generates the page from its route table."""
    page = node.api("GET", "/index.html").body.decode()
    routes = [Route(*row) for row in _ROW.findall(page)]
    if not routes or len(routes) != page.count("| `api "):
        raise Failed(f"only {len(routes)} routes of /api/index.html could be read")
    return routes


def _padded(body, size):
    """Puts the padding where a node keeps it, if the body has such a field."""
    fields, padding = json.loads(body) if body.startswith(b"{") else {}, "p" * size
    if isinstance(fields.get("value"), dict):
        fields["value"]["dest-uri"] = ["amqp://127.0.0.1:1"] * (size // 22)
    elif name := next((name for name in ("payload", "value") if isinstance(fields.get(name), str)), None):
        fields[name] = padding
    else:
        name = "definition" if "definition" in fields else "arguments"
        fields[name] = fields.get(name, {}) | {"padding": padding}
    return json.dumps(fields).encode()


def _with_own_connection(tenant, path):
    """Replaces the example of a connection's name, unless a quota refuses a new connection."""
    if _CONNECTION in path:
        with contextlib.suppress(OSError):
            peer = tenant.stream() if path.startswith("/stream/") else tenant.amqp()
            if path.startswith("/consumers/"):
                peer.send(hostile.method("basic.consume", {"queue": "invoices", "consumer-tag": "worker-1"}))
            name = "%s:%d -> %s:%d" % (*peer.socket.getsockname(), *peer.socket.getpeername())
            return path.replace(_CONNECTION, urllib.parse.quote(name))
    return path


class RouteAttack:
    """Its counters are shared with the processes of the attacks."""

    def __init__(self, routes):
        self.routes = routes
        self._next = PROCESSES.RawValue("q")  # Without a lock, because the processes are killed.
        self._tried = PROCESSES.RawArray("b", len(routes))
        self._accepted = PROCESSES.RawArray("b", len(routes))

    def untried(self):
        return [f"{route.verb} {route.pattern}" for route, done in zip(self.routes, self._tried) if not done]

    def accepted(self):
        return sum(self._accepted)

    def attacks(self):
        return [self._declare_examples, self._try_next, self._try_next]

    def _declare_examples(self, tenant):
        """Creates the objects that the examples name. Other requests delete them again."""
        for route in self.routes:
            creates = route.verb == "PUT" or route.verb == "POST" and route.path.startswith("/bindings/")
            if creates and route.access != "administrator":
                tenant.api(*route.request())
        tenant.api("PUT", f"/queues/{VHOST}/parked", {"durable": True})
        tenant.api("POST", f"/exchanges/{VHOST}/events/publish",
                   {"routing_key": "paid", "properties": {}, "payload": "p" * 100_000, "payload_encoding": "string"})
        time.sleep(0.5)  # Leaves most of the declaration rate to the other attacks.

    def _try_next(self, tenant):
        number = self._next.value % len(self.routes)
        self._next.value += 1
        route = self.routes[number]
        verb, path, body = route.request()
        path = _with_own_connection(tenant, path)
        status = tenant.api(verb, path, body)
        statuses = [status, *self._largest(tenant, verb, path, body, is_refused=status in (401, 403))]
        tenant.api(*route.request(others.VHOST, others.QUEUES[0]))  # The quiet vhost would notice an effect.
        self._most(tenant, http_request(verb, path, body))
        self._slowest(tenant, verb, path, body)
        self._accepted[number] |= any(each is not None and each < 400 for each in statuses)
        self._tried[number] = True

    @staticmethod
    def _largest(tenant, verb, path, body, is_refused):
        """Yields the statuses. Requests get smaller until one is accepted."""
        separator = "&" if "?" in path else "?"
        if verb == "GET":
            query = "&".join(["watch=1:/api/queues"] * 15) if path.startswith("/live") else _COSTLY_QUERY
            yield tenant.api(verb, f"{path}{separator}{query}")
        for size in _PADDINGS[:1] if is_refused else _PADDINGS if body else _PADDINGS[1:2]:
            padded = _padded(body, size)
            yield (status := tenant.api(verb, path, padded))
            if status is not None and status < 400:
                yield tenant.api(verb, f"{path}{separator}dry_run=true", padded)
                return

    @staticmethod
    def _most(tenant, request):
        with contextlib.ExitStack() as stack, contextlib.suppress(OSError):
            connections = [stack.enter_context(tenant.connect(15672)) for _ in range(_AT_ONCE)]
            for connection in connections:
                connection.sendall(request)
            all(hostile.status_of(connection) for connection in connections)

    @staticmethod
    def _slowest(tenant, verb, path, body):
        """One connection never reads its responses, and one never ends its request."""
        for data in (http_request(verb, path, body) * 5, http_request(verb, path, body.ljust(100_000))[:-1]):
            with contextlib.suppress(OSError):
                tenant.hold(15672).send(data, reads=False)
