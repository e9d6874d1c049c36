"""A stream with three replicas, and the options with which the load tool uses it."""

import asyncio
import contextlib

from bench.broker.load import Failed
from chaos.hosts import stream_protocol
from tests.harness.waiting import await_that

PROTOCOLS = ("amqp", "stream")

# RabbitMQ stops reading from a channel with 256 unconfirmed messages, and is slower with a larger window. The window of
# the stream protocol is the default of RabbitMQ's Java client.
_PUBLISHER = {"amqp": ["-c", 256, "-f", "persistent"], "stream": ["-c", 10_000]}
# With the usual 10 credits, a reader of small chunks would mostly wait for round trips.
_CONSUMER = {"amqp": ["-q", 2000, "-A", 100], "stream": ["--initial-credits", 100]}


def ask(node, request):
    """Returns the result of the coroutine request(connection), with a new connection in the stream protocol."""
    return asyncio.run(on_connection(node, request))


async def on_connection(node, request):
    try:
        address = ("127.0.0.1", node.stream_port)
        with contextlib.closing(await stream_protocol.Connection.connect(address, *node.login, 0, 60)) as connection:
            return await request(connection)
    except stream_protocol.Lost as trouble:
        raise Failed(f"{node.name}: {trouble}") from None


class Stream:
    """Publishers connect to the leader, and consumers to another replica."""

    def __init__(self, cluster, name, arguments=None):
        """Creates the stream, and waits for its replicas."""
        self._cluster, self.name = cluster, name
        arguments = {"initial-cluster-size": len(cluster.nodes), **(arguments or {})}
        ask(cluster.nodes[0], lambda connection: connection.create(name, arguments))
        self._members()

    def _members(self):
        """Returns the node of the leader, and another one."""
        nodes = {node.stream_port: node for node in self._cluster.nodes}

        def complete():
            leader, others = ask(self._cluster.nodes[0], lambda connection: connection.members(self.name))
            return leader and len(others) == len(nodes) - 1 and (nodes[leader], nodes[max(others)])

        return await_that(complete, f"'{self.name}' has a leader and all replicas", error=Failed)

    def _options(self, node, protocol):
        uri = node.uri if protocol == "amqp" else "rabbitmq-stream://{}:{}@127.0.0.1:{}".format(*node.login,
                                                                                                 node.stream_port)
        return ["-h", uri, "-u", self.name, "--stream-queue", "--predeclared"]

    def publisher(self, protocol, size, window=None):
        limits = _PUBLISHER[protocol] if window is None else ["-c", window]
        return [*self._options(self._members()[0], protocol), "-y", 0, "-s", size, *limits]

    def consumers(self, protocol, count, start):
        return [*self._options(self._members()[1], protocol), "-x", 0, "-y", count, "-sco", start, *_CONSUMER[protocol]]

    def first_offset(self):
        return ask(self._members()[0], lambda connection: connection.first_offset(self.name))
