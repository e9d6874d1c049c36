"""Tests of recovery after a majority of the nodes was lost permanently."""

import concurrent.futures
import contextlib

from chaos.hosts.nodes import Machine
from chaos.hosts.stage import Failed, case
from chaos.hosts.witness import TROUBLE
from tests.harness.amqp.wire import Value

_MESSAGES = 200


def _fill(node, queue, **arguments):
    client = node.client()
    client.ask("queue.declare", {"queue": queue, "durable": True, "arguments": arguments})
    client.ask("confirm.select", {})
    for message in range(_MESSAGES):
        client.publish("", queue, str(message).encode(), **{"delivery-mode": 2})
        confirm = client.next()
        if confirm is None or confirm.name != "basic.ack":
            raise Failed(f"'{queue}' does not confirm: {confirm}")
    client.close()


def _empty(node, queue):
    """Removes and returns all messages of the queue; None if it cannot be used yet."""
    with contextlib.suppress(*TROUBLE):
        client = node.client()
        bodies = []
        while (got := client.ask("basic.get", {"queue": queue, "no-ack": True})) is not None:
            if got.name == "basic.get-empty":
                client.close()
                return bodies
            bodies.append(got.body.decode())
    return None


def _lose(stage, *numbers):
    for number in numbers:
        stage.cluster[number].kill()
        stage.cluster[number].lose_data()


def _recover(stage, node, lost):
    """Runs recover_majority on `node`, which has a replica of the queue 'kept', but not of 'away'."""
    # The command works only when the node has noticed that the others are down.
    stage.await_that(lambda: node.ctl("recover_majority", lost) is not None, 20, f"{lost} are gone")
    seen = {row["name"]: row["result"] for row in node.ctl("recover_majority", lost)}
    if seen != {"": "would continue", "kept": "would continue",
                "away": "would be lost: all its members are on lost nodes"}:
        raise Failed(f"unexpected preview of recover_majority: {seen}")
    rows = node.ctl("recover_majority", lost, "--for-good")
    results = {row["name"]: (row["result"], row["goes_on_at"]) for row in rows or []}
    here = f"warren@{node.name}"
    if results != {"": ("ok", here), "kept": ("ok", here), "away": ("lost", "")}:
        raise Failed(f"unexpected results of recover_majority: {rows}")


@case(nodes=3)
def a_majority_is_lost_for_good(stage):
    """Two of three nodes are lost permanently, and the third one still runs. It continues alone."""
    first = stage.cluster[0]
    _fill(first, "kept", **{"x-queue-type": Value("S", "quorum")})
    _fill(stage.cluster[2], "away")
    if first.ctl("recover_majority", "n1,n2", "--for-good") is not None:
        raise Failed("recover_majority accepts running nodes as lost")
    _lose(stage, 1, 2)
    if first.ctl("recover_majority", "n1", "--for-good") is not None:
        raise Failed("recover_majority succeeds although a lost node was not named")
    _recover(stage, first, "n1,n2")
    stage.await_serving(0)
    if _empty(first, "kept") != [str(message) for message in range(_MESSAGES)]:
        raise Failed("confirmed messages are lost")
    witness = stage.witness(nodes=[first])
    # New nodes replace the lost ones, and the queue gets three members again.
    for number in (1, 2):
        stage.cluster[number].start()
        stage.await_serving(number, as_unfenced=False)
    stage.await_members(witness.queue, "n0", "n1", "n2")
    stage.expect_progress(witness)


@case(nodes=3)
def the_last_node_starts_alone(stage):
    """Two of three nodes are lost permanently, and the third one is restarted. It accepts recover_majority."""
    first = stage.cluster[0]
    _fill(first, "kept", **{"x-queue-type": Value("S", "quorum")})
    _fill(stage.cluster[2], "away")
    # These messages are on the disks of two nodes, of which only the first one remains.
    stage.cluster[1].kill()
    _fill(first, "kept", **{"x-queue-type": Value("S", "quorum")})
    _lose(stage, 2)
    first.kill()
    stage.cluster[1].lose_data()
    first.start()
    _recover(stage, first, "n1,n2")
    stage.await_serving(0)
    if _empty(first, "kept") != [str(message) for message in range(_MESSAGES)] * 2:
        raise Failed("confirmed messages are lost")
    for number in (1, 2):
        stage.cluster[number].start()


@case(nodes=5)
def two_of_five_are_left(stage):
    """Three of five nodes are lost permanently. The remaining node with the longest log continues, and the other one
    becomes its follower."""
    stage.let_all_vote()
    first, last = stage.cluster[0], stage.cluster[4]
    _fill(first, "kept", **{"x-queue-type": Value("S", "quorum"),
                            "x-quorum-initial-group-size": Value("I", 5)})
    last.kill()
    _fill(first, "kept", **{"x-queue-type": Value("S", "quorum"),
                            "x-quorum-initial-group-size": Value("I", 5)})
    _lose(stage, 0, 1, 2)
    last.start()
    stage.await_that(lambda: last.ctl("recover_majority", "n0,n1,n2"), 20, "n0, n1 and n2 are gone")
    rows = last.ctl("recover_majority", "n0,n1,n2", "--for-good")
    results = {row["name"]: (row["result"], row["goes_on_at"]) for row in rows or []}
    if results.get("kept") != ("ok", "warren@n3") or results.get("", [""])[0] != "ok":
        raise Failed(f"unexpected results of recover_majority: {rows}")
    stage.await_serving(3, 4)

    def voters():
        rows = last.ctl("quorum_status", "kept") or []
        return {row["Node Name"] for row in rows if row["Membership"] == "voter"}

    stage.await_that(lambda: voters() == {"warren@n3", "warren@n4"}, 20, "both nodes have a replica of the queue")
    if _empty(last, "kept") != [str(message) for message in range(_MESSAGES)] * 2:
        raise Failed("confirmed messages are lost")
    for number in (0, 1, 2):
        stage.cluster[number].start()


def _replace_disks(stage, *numbers):
    _lose(stage, *numbers)
    for number in numbers:
        stage.cluster[number].start()
    stage.await_serving(*numbers, within=60, as_unfenced=False)


@case(nodes=5)
def a_queue_loses_two_disks(stage):
    """Two nodes of a queue join again with empty disks. The cluster forgets their old ids, but the queue cannot. It is
    recovered while all nodes run, and a queue that has kept its majority is not touched."""
    first = stage.cluster[0]
    _fill(first, "kept", **{"x-queue-type": Value("S", "quorum")})
    _fill(first, "wide", **{"x-queue-type": Value("S", "quorum"), "x-quorum-initial-group-size": Value("I", 5)})
    others = sorted(int(row["Node Name"][-1]) for row in first.ctl("quorum_status", "kept"))[1:]
    stage.await_votes()
    _replace_disks(stage, *others)
    stage.await_that(lambda: first.events("queue.majority_lost"), 20, "n0 logs that the queue needs an operator")

    caller = stage.cluster[others[0]]
    if caller.ctl("recover_majority", "--queue-pattern", "^other", "--for-good") != []:
        raise Failed("recover_majority ignores its pattern")
    for options, result in (((), "would continue"), (("--for-good",), "ok")):
        rows = caller.ctl("recover_majority", *options)
        if [(row["name"], row["goes_on_at"], row["result"]) for row in rows or []] != [("kept", "warren@n0", result)]:
            raise Failed(f"unexpected results of recover_majority {options}: {rows}")
    stage.await_that(lambda: [row["Membership"] for row in first.ctl("quorum_status", "kept") or []] == ["voter"] * 3,
                     30, "the queue has three voters again")
    # The new replicas must have the messages. They may not know yet that they vote, so n0 hands the queue over.
    if first.ctl("drain", timeout=60) is None:
        raise Failed("n0 cannot be drained")
    first.kill()
    for queue in ("kept", "wide"):
        if _empty(caller, queue) != [str(message) for message in range(_MESSAGES)]:
            raise Failed(f"confirmed messages of '{queue}' are lost")
    first.start()


@case(nodes=3)
def a_replaced_node_gets_its_classic_queues_back(stage):
    """A node joins again with an empty disk. Its durable classic queue is empty, but bound as before. While the node is
    only down, the queue keeps its messages."""
    first, home = stage.cluster[0], stage.cluster[2]

    def routed():
        client = first.client()
        client.ask("confirm.select", {})
        client.publish("amq.direct", "key", b"routed", **{"delivery-mode": 2})
        confirm = client.next()
        client.close()
        return confirm is not None and confirm.name == "basic.ack"

    def messages():
        return {row["name"]: row["messages"] for row in first.ctl("list_queues", "name", "messages") or []}

    _fill(home, "classic")
    client = home.client()
    client.ask("queue.bind", {"queue": "classic", "exchange": "amq.direct", "routing-key": "key"})
    client.close()
    home.kill()
    home.start()
    stage.await_that(lambda: messages() == {"classic": _MESSAGES}, 30, "the queue is back with its messages")
    if first.events("queue.recreated"):
        raise Failed("a restart has recreated a queue")

    _replace_disks(stage, 2)
    stage.await_that(lambda: messages() == {"classic": 0}, 20, "the queue exists and is empty")
    stage.await_that(routed, 20, "a message is confirmed")
    if set(_empty(home, "classic") or []) != {"routed"}:
        raise Failed("the queue has lost its binding")
    if len(first.events("queue.recreated")) != 1:
        raise Failed("n0 has not logged the queue once")


def _needed_for(node):
    return {row["type"] for row in node.ctl("list_critical_queues") or []}


@case(nodes=3)
def only_one_of_two_nodes_may_stop(stage):
    """Two nodes ask to stop at the same time, and the third one stays. Only one of them is released."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        hooks = {pool.submit(node.ctl, "prepare_to_stop", timeout=90): node for node in stage.cluster.nodes[1:]}
        done, waiting = concurrent.futures.wait(hooks, return_when=concurrent.futures.FIRST_COMPLETED)
        if len(done) != 1 or done.pop().result() is None:
            raise Failed("not exactly one node was released")
        second = waiting.pop()
        before = len(hooks[second].events("node.waits_to_stop"))
        stage.await_that(lambda: second.done() or len(hooks[second].events("node.waits_to_stop")) > before + 2, 60,
                         "the second node is refused three times")
        if second.done():
            raise Failed("both nodes were released")
        hooks[second].ctl("stop_waiting")
    for node in hooks.values():
        node.ctl("revive")


@case(nodes=3)
def a_relay_is_needed(stage):
    """Two nodes reach each other only through the third one, so it may not stop."""
    stage.cluster.cut([0], [1])
    stage.await_that(lambda: stage.cluster[0].events("peer.suspected") or stage.cluster[0].events("peer.relayed"), 20,
                     "n0 notices the cut")
    stage.await_that(lambda: all("catalog" in _needed_for(stage.cluster[2]) for _ in range(20)), 30, "n2 is needed")
    if stage.cluster[2].ctl("prepare_to_stop", timeout=5) is not None:
        raise Failed("the relay was released")


@case(nodes=3, machine=Machine(faulty_disk=True))
def a_hung_replica_protects_nothing(stage):
    """The disk of one node hangs while the node still answers. The other members of its queue may not stop."""
    first, hung = stage.cluster[0], stage.cluster[2]
    _fill(first, "kept", **{"x-queue-type": Value("S", "quorum")})
    stage.await_votes()
    hung.set_disk(delay=20)
    _fill(first, "kept", **{"x-queue-type": Value("S", "quorum")})
    # The catalog's replica on that disk may be noticed earlier.
    stage.await_that(lambda: any(entry.get("queue") == "kept" for _, entry in first.entries("group.member_behind")), 30,
                     "n0 notices the hung replica")
    needed_for = _needed_for(stage.cluster[1])
    hung.set_disk()
    if "quorum" not in needed_for:
        raise Failed("n1 may stop, although the queue would confirm nothing without it")
