"""Tests of nodes whose wall clocks are wrong, or are set while the nodes run."""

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
