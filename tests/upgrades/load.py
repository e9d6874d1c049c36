"""Clients that continue through upgrades, and the account of their messages."""

import itertools
import json
import types

from chaos.hosts.witness import Consumer, Walker, ask
from tests.harness.waiting import await_that
from tests.standby.clients import table

_PAUSE = 0.1  # Between two messages of a publisher.
_QUEUES = {"work": "quorum", "backlog": "quorum", "plain": "classic", "feed": "stream", "outbox": "quorum"}


def _entrances(nodes):
    return [types.SimpleNamespace(server=node.server()) for node in nodes]


def _declare(client, queue, kind):
    ask(client, "queue.declare", {"queue": queue, "durable": True, "arguments": table({"x-queue-type": kind})},
        "queue.declare-ok")


class _Publisher(Walker):
    """Publishes each number once."""

    def __init__(self, nodes, exchange, key):
        super().__init__(_entrances(nodes))
        self._target, self._numbers = (exchange, key), itertools.count()
        self.confirmed = []

    def work(self, client):
        ask(client, "confirm.select", {}, "confirm.select-ok")
        while not self._stops.wait(_PAUSE):
            number = next(self._numbers)
            client.publish(*self._target, b"%d" % number, **{"delivery-mode": 2})
            frame = client.next()
            if frame is None or frame.name != "basic.ack":
                raise EOFError(f"no confirm, but {frame}")
            self.confirmed.append(number)


class Load:
    """Publishes to the cluster whose clients use `nodes`, for a with statement. The first node declares these:

    work, feed         a quorum queue with a consumer; a stream
    backlog, plain     a quorum queue and a classic one, which keep their messages until check()
    outbox             the source of a shovel to the queue `shovelled` of the node `far`
    amq.fanout         the upstream of a federated exchange of `far`, which routes to its queue `federated`"""

    def __init__(self, nodes, far):
        self._far = far
        client = nodes[0].client()
        for queue, kind in _QUEUES.items():
            _declare(client, queue, kind)
        self._link(nodes)
        self._publishers = {queue: _Publisher(nodes[at % 3:] + nodes[:at % 3], "", queue) for at, queue in enumerate(_QUEUES)}
        self._publishers["shovelled"] = self._publishers.pop("outbox")
        self._publishers["federated"] = _Publisher(nodes, "amq.fanout", "")
        self._consumers = {"work": Consumer("work", _entrances(nodes[::-1])),
                           **{queue: Consumer(queue, _entrances([far])) for queue in ("shovelled", "federated")}}

    def _link(self, nodes):
        client = self._far.client()
        for queue in ("shovelled", "federated"):
            _declare(client, queue, "quorum")
        ask(client, "queue.bind", {"queue": "federated", "exchange": "amq.fanout"}, "queue.bind-ok")
        nodes[0].ctl("set_parameter", "shovel", "out", json.dumps({
            "src-uri": "amqp://", "src-queue": "outbox", "dest-uri": self._far.uri, "dest-queue": "shovelled",
            "reconnect-delay": 1}))
        self._far.ctl("set_parameter", "federation-upstream", "up",
                      json.dumps({"uri": [node.uri for node in nodes], "reconnect-delay": 1}))
        self._far.ctl("set_policy", "federate", "^amq.fanout$", '{"federation-upstream": "up"}', "--apply-to", "exchanges")
        await_that(lambda: "amq.fanout" in nodes[0].ctl("list_bindings", "source_name"), "the upstream has the binding")

    def __enter__(self):
        for thread in (*self._publishers.values(), *self._consumers.values()):
            thread.start()
        self.await_progress()
        return self

    def __exit__(self, *_):
        for thread in (*self._publishers.values(), *self._consumers.values()):
            thread.stop()

    def await_progress(self):
        """Waits until each publisher has got further confirms, and each consumer has all confirmed messages."""
        before = {queue: len(each.confirmed) for queue, each in self._publishers.items()}
        for queue, each in self._publishers.items():
            await_that(lambda: len(each.confirmed) >= before[queue] + 5, f"messages for {queue} are confirmed")
        for queue, each in self._consumers.items():
            confirmed = set(self._publishers[queue].confirmed)
            await_that(lambda: not confirmed - each.received.copy(),
                       lambda: f"{queue} delivers the confirmed messages {sorted(confirmed - each.received.copy())}")

    def check(self, test, node):
        """Checks that no confirmed message is lost. Those without a consumer must be in order, and not duplicated."""
        self.await_progress()
        self.__exit__()
        node.client().publish_confirmed("feed", [b"-1"])
        reader = node.client()
        ask(reader, "basic.qos", {"prefetch-count": 60_000}, "basic.qos-ok")
        ask(reader, "basic.consume", {"queue": "feed", "arguments": table({"x-stream-offset": "first"})}, "basic.consume-ok")
        found = {"feed": list(iter(lambda: int(reader.next(60).body), -1))}
        for queue in ("backlog", "plain"):
            found[queue] = [int(frame.body) for frame in node.client().take_all(queue)]
        for queue, numbers in found.items():
            confirmed = self._publishers[queue].confirmed
            wanted = set(confirmed)
            test.assertEqual([number for number in numbers if number in wanted], confirmed, queue)
            test.assertEqual(len(numbers), len(set(numbers)), queue)
