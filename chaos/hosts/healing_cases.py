"""Tests of local definitions, which nodes create without a majority, and of merging them afterwards."""

import time

from chaos.hosts.stage import Failed, case
from chaos.hosts.witness import TROUBLE

_AUTOHEAL = {"cluster_partition_handling": "autoheal"}


def _has(node, queue, passive=True):
    """Returns whether clients of the node can use the queue. list_queues would also list queues of other nodes."""
    try:
        client = node.client()
    except TROUBLE:
        return False
    answer = client.ask("queue.declare", {"queue": queue, "passive": passive, "durable": True})
    client.close()
    return answer is not None and answer.name == "queue.declare-ok"


def _split(stage, *sides, alone):
    """Cuts the links between `sides`. Waits until the nodes `alone` have noticed that they have no majority.
    Before that, their requests may still reach the majority."""
    since = time.time()
    stage.cluster.cut(*sides)
    for number in alone:
        node = stage.cluster[number]
        stage.await_that(lambda node=node: any(at > since for at in node.events("node.lease_lost")),
                         10, f"{node.name} has lost its lease")
    time.sleep(0.2)  # Until they have changed their state.


def _define(stage, number, queue, messages):
    """Declares a classic queue as soon as the node allows it, and publishes this number of messages."""
    node = stage.cluster[number]
    stage.await_that(lambda: _has(node, queue, passive=False), 10,
                     f"'{queue}' can be declared on {node.name}")
    client = node.client()
    client.ask("confirm.select", {})
    for message in range(messages):
        client.publish("", queue, f"{node.name} {message}".encode(), **{"delivery-mode": 2})
        confirm = client.next(10)
        if confirm is None or confirm.name != "basic.ack":
            raise Failed(f"{node.name} does not confirm a message to '{queue}': {confirm}")
    client.close()


def _contents(node, queue):
    """Returns the publishing node of each message in the queue; None if it cannot be used. Removes no message."""
    try:
        client = node.client()
    except TROUBLE:
        return None
    bodies = []
    while True:
        got = client.ask("basic.get", {"queue": queue})
        if got is None or got.name not in ("basic.get-ok", "basic.get-empty"):
            return None
        if got.name == "basic.get-empty":
            break
        bodies.append(got.body.decode().split()[0])
    client.close()
    return bodies


def _await_healed(stage, queues):
    """Waits until all nodes have these queues with these messages: {name: publishing node of each message}."""
    for name, bodies in queues.items():
        for node in stage.cluster.nodes:
            stage.await_that(lambda node=node, name=name: _has(node, name), 20,
                             f"{node.name} knows '{name}'")
        stage.await_that(lambda name=name, bodies=bodies:
                         _contents(stage.cluster[0], name) == bodies, 10,
                         f"'{name}' contains the messages {bodies}")


@case(nodes=3, settings=_AUTOHEAL)
def provisional_definitions_are_healed(stage):
    """Both sides of a partition declare the same queue. After the merge, the minority's queue has a new name, and no
    message is lost."""
    witness = stage.witness()
    _split(stage, [0], [1, 2], alone=[0])
    _define(stage, 0, "alone", 3)
    _define(stage, 0, "both", 4)
    _define(stage, 1, "both", 5)
    stage.cluster.network.heal()
    healed = stage.await_that(lambda: stage.cluster[1].ctl("healing_history"), 20, "it is healed")
    stage.seconds["heal"].append(healed)
    _await_healed(stage, {"alone": ["n0"] * 3, "both": ["n1"] * 5, "both.healed.n0.1": ["n0"] * 4})
    stage.expect_never_fenced(1, 2)
    stage.expect_progress(witness)
    fates = {row["name"]: (row["fate"], row["messages"])
             for row in stage.cluster[2].ctl("healing_history")}
    if fates != {"alone": ("adopted", 3), "both": ("renamed", 4)}:
        raise Failed(f"unexpected results in healing_history: {fates}")


@case(nodes=4, settings=_AUTOHEAL)
def two_halves_are_healed(stage):
    """No side has a majority. The side with more clients keeps the names of its queues, and no message is lost."""
    stage.let_all_vote()
    _split(stage, [0, 1], [2, 3], alone=[0, 1, 2, 3])
    _define(stage, 0, "both", 2)
    _define(stage, 3, "both", 3)
    _define(stage, 2, "other", 1)
    clients = [stage.cluster[2].client() for _ in range(3)]
    stage.cluster.network.heal()
    healed = stage.await_that(lambda: stage.cluster[1].ctl("healing_history"), 20, "it is healed")
    stage.seconds["heal"].append(healed)
    _await_healed(stage, {"both": ["n3"] * 3, "other": ["n2"], "both.healed.n0.1": ["n0"] * 2})
    for client in clients:
        client.close()


@case(nodes=3, settings=_AUTOHEAL)
def a_second_cut_during_healing(stage):
    stage.witness()
    _split(stage, [0], [1, 2], alone=[0])
    _define(stage, 0, "alone", 3)
    for moment in (0.1, 0.3, 0.6):
        stage.cluster.network.heal()
        time.sleep(moment)
        stage.cluster.cut([0], [1, 2])
        time.sleep(1)
    stage.cluster.network.heal()
    _await_healed(stage, {"alone": ["n0"] * 3})


@case(nodes=3, settings=_AUTOHEAL)
def nodes_die_during_healing(stage):
    """Each node is killed once during a merge, including the one with the local definitions."""
    stage.witness()
    for round_number, victim in enumerate((1, 2, 0)):
        _split(stage, [0], [1, 2], alone=[0])
        _define(stage, 0, f"alone-{round_number}", 2)
        stage.cluster.network.heal()
        time.sleep(0.4)
        stage.cluster[victim].kill()
        time.sleep(0.5)
        stage.cluster[victim].start()
        stage.await_serving(victim, as_unfenced=False)
        _await_healed(stage, {f"alone-{round_number}": ["n0"] * 2})


@case(nodes=3, settings={"cluster_partition_handling": "ignore"})
def an_operator_heals(stage):
    """With the mode ignore, local definitions are merged only by the command `heal`."""
    _split(stage, [0], [1, 2], alone=[0])
    _define(stage, 0, "alone", 3)
    stage.cluster.network.heal()
    time.sleep(3)
    if _has(stage.cluster[1], "alone") or _contents(stage.cluster[0], "alone") != ["n0"] * 3:
        raise Failed("the definitions were merged without the command")
    stage.await_that(lambda: stage.cluster[2].ctl("heal") is not None, 20, "the command heal succeeds on n2")
    _await_healed(stage, {"alone": ["n0"] * 3})


@case(nodes=3, settings=_AUTOHEAL)
def temporary_queues_of_a_node_that_is_cut_off(stage):
    """The majority deletes the queues. When the node returns, it disconnects their clients, and no others."""
    node, other = stage.cluster[2], stage.cluster[0]
    owner, consumer, unconcerned = node.client(), node.client(), node.client()
    owner.ask("queue.declare", {"queue": "exclusive", "exclusive": True})
    consumer.ask("queue.declare", {"queue": "transient"})
    consumer.ask("basic.consume", {"queue": "transient"})
    _split(stage, [0, 1], [2], alone=[2])
    stage.await_that(lambda: len(other.events("queue.temporary_deleted")) == 2, 30, "the queues are deleted")
    if owner.ask("basic.get", {"queue": "exclusive"}).name != "basic.get-empty":
        raise Failed(f"{node.name} does not serve its queue during the partition")
    stage.cluster.network.heal()
    for client in (owner, consumer):
        frame = client.next(30, channel=0)
        if frame is None or "was deleted while" not in frame.fields.get("reply-text", ""):
            raise Failed(f"a client of a deleted queue is not disconnected: {frame}")
    if unconcerned.ask("basic.qos", {}).name != "basic.qos-ok":
        raise Failed("another client was disconnected")
    listed = {(row["name"], row["fate"]) for row in node.ctl("healing_history")}
    if listed != {("exclusive", "discarded"), ("transient", "discarded")}:
        raise Failed(f"healing_history lists {listed}")
