"""Tests of nodes whose wall clocks are wrong, or are set while the nodes run."""

import contextlib
import time

from chaos.hosts.nodes import Machine
from chaos.hosts.stage import Failed, case
from chaos.hosts.witness import ask, publish
from tests.harness.amqp import wire

_DAYS = 86400


def _declare(client, queue, ttl):
    arguments = {"x-queue-type": wire.Value("S", "quorum"), "x-message-ttl": wire.Value("l", ttl)}
    ask(client, "queue.declare", {"queue": queue, "durable": True, "arguments": arguments}, "queue.declare-ok")


def _count(stage, queue):
    """Returns the number of messages in the queue; None if the node does not answer."""
    client = stage.cluster[1].client()
    try:
        declared = client.ask("queue.declare", {"queue": queue, "passive": True})
        return declared.fields["message-count"] if declared is not None else None
    finally:
        client.close()


@case(nodes=3, machine=Machine(own_clock=True))
def a_wall_clock_is_set_back(stage):
    """A node's wall clock is set back by an hour. The node still reacts to a partition in time."""
    witness = stage.witness()
    stage.cluster[0].set_clock(3600)
    time.sleep(2)  # Until all waits that use the wall clock have begun with the wrong time.
    stage.cluster[0].set_clock(0)
    stage.cluster.cut([0], [1, 2])
    stage.await_fenced(0, within=5)
    stage.expect_progress(witness)
    stage.cluster.network.heal()
    stage.await_serving(0, within=10)


@case(nodes=3, machine=Machine(own_clock=True))
def wall_clocks_jump(stage):
    """Wall clocks jump by months. Messages still expire after their TTL, neither earlier nor later."""
    stage.witness()
    client = stage.cluster[1].client()
    client.ask("confirm.select", {})
    _declare(client, "lasting", 30 * _DAYS * 1000)
    _declare(client, "brief", 300)
    for jumps in ([90 * _DAYS, 0, 0], [0, 0, 0], [90 * _DAYS] * 3, [0, 0, 0], [-90 * _DAYS] * 3, [0, 0, 0]):
        for node, seconds in zip(stage.cluster.nodes, jumps):
            node.set_clock(seconds)
        for queue in ("lasting", "brief"):
            publish(client, queue, b"message")
        stage.await_that(lambda: _count(stage, "brief") == 0, 10,
                         f"a message expires with clocks that are {jumps} s ahead")
    if _count(stage, "lasting") != 6:
        raise Failed(f"{_count(stage, 'lasting')} of 6 messages with a long TTL are left")
    client.close()
    # Nodes start with wrong clocks and write future times to the log. Then they start with correct clocks.
    for seconds in (90 * _DAYS, 0):
        for node in stage.cluster.nodes:
            node.kill()
            node.set_clock(seconds)
        for node in stage.cluster.nodes:
            node.start()
        stage.await_serving(0, 1, 2, as_unfenced=False)
        client = stage.cluster[1].client()
        client.ask("confirm.select", {})
        publish(client, "brief", b"message")
        client.close()
    stage.await_that(lambda: _count(stage, "brief") == 0, 10,
                     "a message expires although the log contains future times")


@contextlib.contextmanager
def _confirming(stage):
    with contextlib.closing(stage.cluster[0].client()) as client:
        client.ask("confirm.select", {})
        yield client


def _read_stream(stage, stream, since):
    """Returns the bodies from the time `since` on, without the marks that this function publishes to find the end."""
    mark, bodies = b"mark %d" % time.monotonic_ns(), []
    with contextlib.closing(stage.cluster[0].client()) as reader, _confirming(stage) as writer:
        ask(reader, "basic.qos", {"prefetch-count": 1000}, "basic.qos-ok")
        ask(reader, "basic.consume", {"queue": stream, "arguments": {"x-stream-offset": wire.Value("T", int(since))}},
            "basic.consume-ok")
        for _ in range(30):  # The first marks may precede the position of the consumer.
            publish(writer, stream, mark)
            while frame := reader.next(1):
                if frame.body == mark:
                    return [body for body in bodies if not body.startswith(b"mark")]
                bodies.append(frame.body)
    raise Failed(f"the consumer of {stream} gets no new messages")


def _await_chunk_times(stage, stream, ahead):
    """Waits until new chunks have times that are about so many seconds ahead."""
    def follows():
        body = b"%d" % time.monotonic_ns()
        with _confirming(stage) as client:
            publish(client, stream, body)
        now = time.time() + ahead
        return body in _read_stream(stage, stream, now - 600) and body not in _read_stream(stage, stream, now + 600)
    stage.await_that(follows, 30, f"the times of chunks follow the clock, {ahead:+d} s")


def _restart(stage, nodes, down=0):
    """`down` is the downtime that the wall clocks show, with their earlier steps."""
    for node in nodes:
        node.kill()
        if down:
            node.set_clock(down)
    for node in nodes:
        node.start()
    stage.await_serving(*range(len(stage.cluster.nodes)), as_unfenced=False)


def _correct_clocks(stage):
    nodes = stage.cluster.nodes
    stream = {"x-queue-type": wire.Value("S", "stream"), "x-max-age": wire.Value("S", "30m")}
    with _confirming(stage) as client:
        _declare(client, "queue", 1_800_000)
        for name in ("busy", "idle", "fresh"):
            ask(client, "queue.declare", {"queue": name, "durable": True, "arguments": stream}, "queue.declare-ok")
        for name in ("queue", "idle"):
            publish(client, name, b"old")
    if len(nodes) > 1:
        nodes[0].set_clock(90 * _DAYS)
        _await_chunk_times(stage, "busy", 0)
    for stream, ahead in (("fresh", -3600), ("busy", 3600)):
        for node in nodes:
            node.set_clock(ahead)
        stage.await_that(lambda: all(abs(at - time.time() - ahead) < 600 for at in _log_times(nodes)), 30,
                         f"the times of logs follow the clock, {ahead:+d} s")
        _await_chunk_times(stage, stream, ahead)
    for restarted in (*([node] for node in nodes), nodes):
        _restart(stage, restarted)
    with _confirming(stage) as client:
        publish(client, "queue", b"new")
        publish(client, "idle", b"new")
        kept = [frame.body for frame in client.take_all("queue")], _read_stream(stage, "idle", 0)
    if kept != ([b"old", b"new"],) * 2:
        raise Failed(f"a step of the clock has deleted messages; left in the queue and the stream: {kept}")
    _restart(stage, nodes, down=7200)
    stage.await_that(lambda: not _read_stream(stage, "idle", 0), 30, "an hour of downtime counts as age")


def _log_times(nodes):
    """Returns the time that each node's log gives to a new connection."""
    for node in nodes:
        node.client().close()
    return [(node.events("connection.opened") or [0])[-1] for node in nodes]


@case(nodes=3, machine=Machine(own_clock=True))
def wall_clocks_are_corrected(stage):
    """Logs and streams follow the majority's clock. After restarts, only the downtime counts as age."""
    _correct_clocks(stage)


@case(nodes=1, machine=Machine(own_clock=True))
def the_clock_of_a_single_node_is_corrected(stage):
    """Logs and streams follow the clock. After a restart, only the downtime counts as age."""
    _correct_clocks(stage)
