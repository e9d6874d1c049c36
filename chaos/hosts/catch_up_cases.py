"""Tests of replicas that have missed large messages."""

import asyncio
import math
import os
import time
import zlib

from chaos.hosts import amqp
from chaos.hosts.stage import Failed, case
from tests.harness.amqp import wire

_LARGEST = 255 << 20  # Larger values of max_message_size count as this.
_FRAME_MAX = 131072
_TIMEOUT = 120


def _on_channel(node, work):
    """Returns the result of the coroutine work(channel)."""
    async def run():
        server = node.server
        channel = await amqp.Channel.connect(server.address, server.user, server.password, heartbeat=_TIMEOUT)
        try:
            return await work(channel)
        finally:
            channel.close()

    try:
        return asyncio.run(run())
    except amqp.Lost as trouble:
        raise Failed(f"{node.name} has failed a client: {trouble}") from None


def _publish(node, queue, sizes, on_confirm=lambda seconds: None):
    """Declares a quorum queue, and publishes random messages with these sizes. Returns their checksums."""
    async def work(channel):
        await channel.ask("queue.declare", {"queue": queue, "durable": True,
                                            "arguments": {"x-queue-type": wire.Value("S", "quorum")}}, "queue.declare-ok")
        await channel.ask("confirm.select", {}, "confirm.select-ok")
        checksums = []
        for size in sizes:
            body = os.urandom(size)
            checksums.append(zlib.crc32(body))
            begun = time.monotonic()
            await channel.publish(queue, body, _FRAME_MAX, _TIMEOUT)
            on_confirm(time.monotonic() - begun)
        return checksums

    return _on_channel(node, work)


def _receive(node, queue):
    """Returns the checksums of all messages of the queue."""
    async def work(channel):
        checksums = []
        while (got := await channel.get(queue, _TIMEOUT)) is not None:
            checksums.append(zlib.crc32(got[2]))
        return checksums

    return _on_channel(node, work)


def _await_caught_up(stage, queue):
    def has_equal_replicas():
        ends = dict(stage.cluster.log_ends([queue]))[queue]
        return ends and len(ends) == 3 and len(set(ends.values())) == 1

    stage.await_that(has_equal_replicas, _TIMEOUT / 2, f"all three replicas of '{queue}' have the same log", every=0.3)


def _catch_up(stage, sizes):
    """n2 misses messages with these sizes, and n0 and n1 lose their data after each other. In the end, n2 must have
    passed on the only copy."""
    cluster = stage.cluster
    expected = {queue: _publish(cluster[0], queue, [1]) for queue in ("large", "small")}
    for queue in expected:
        _await_caught_up(stage, queue)
    cluster[2].kill()
    expected["large"] += _publish(cluster[0], "large", sizes)
    expected["small"] += _publish(cluster[0], "small", [100] * 100)
    cluster[2].start()
    for number in (2, 0, 1):
        if number != 2:
            cluster[number].kill()
            cluster[number].lose_data()
            cluster[number].start()
        stage.await_serving(0, 1, 2, within=_TIMEOUT, as_unfenced=False)
        for queue in expected:
            _await_caught_up(stage, queue)
        stage.await_votes()
    for queue, checksums in expected.items():
        if (received := _receive(cluster[2], queue)) != checksums:
            raise Failed(f"'{queue}' has {len(received)} messages, of which {len(set(received) & set(checksums))} are "
                         f"right; expected {len(checksums)}")


@case(nodes=3)
def a_node_catches_up_on_large_messages(stage):
    """A node has missed 300 MB in messages of 5 MB. It receives them, and passes them on to new replicas."""
    _catch_up(stage, [5_000_000] * 60)


@case(nodes=3, settings={"max_message_size": _LARGEST, "warren.cluster.timeout_factor": 8})
def a_node_catches_up_on_the_largest_message(stage):
    """A node has missed a message of the largest size that can be configured.

    On a busy machine, such a message delays heartbeats for longer than a lease; see docs/timeouts.md."""
    _catch_up(stage, [_LARGEST, 1000])


@case(nodes=3, settings={"max_message_size": 64 << 20})
def others_wait_no_longer_than_a_very_large_message(stage):
    """While a client publishes and receives messages of 64 MiB, other clients are served and no node loses its lease.

    Another client shares the log with such a message, so its wait depends on the speed of the machine. The limit is
    the time that the slowest large message needs for its confirm, but at least a second."""
    cluster = stage.cluster
    confirms = stage.seconds["large_confirm"]
    with stage.others_are_served(within=math.inf):
        sent = _publish(cluster[0], "large", [64 << 20] * 4, confirms.append)
        if _receive(cluster[1], "large") != sent:
            raise Failed("the received messages differ from those that were published")
    if (waited := max(stage.seconds["served"])) > max(1, *confirms):
        raise Failed(f"another client waited {waited:.2f} s; the slowest large message took {max(confirms):.2f} s")
    stage.expect_never_fenced(0, 1, 2)
