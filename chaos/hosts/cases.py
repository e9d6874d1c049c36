"""Tests of clusters whose nodes fail or cannot reach each other, with real processes.

Cases from RabbitMQ's test suite have the same names as there. If Warren behaves differently, the case says so.
"""

import concurrent.futures
import contextlib
import time

from chaos.hosts.nodes import Machine
from chaos.hosts.stage import Failed, case
from tests.harness.amqp.wire import Value

_ALL_DOWN = {"cluster_partition_handling": "pause_if_all_down",
             "cluster_partition_handling.pause_if_all_down.recover": "ignore"}


def _if_all_down(*names):
    listed = {f"cluster_partition_handling.pause_if_all_down.nodes.{number}": name
              for number, name in enumerate(names, 1)}
    return {**_ALL_DOWN, **listed}


def _cuts(node):
    """Returns the broken connections of the last partition that has ended, as the node reports them."""
    over = [row["cuts"] for row in node.ctl("partition_history") or [] if row["ended"]]
    return sorted(over[-1]) if over else []


# ---- pause_minority -----------------------------------------------------------------------------


@case(nodes=3)
def pause_minority_on_down(stage):
    witness = stage.witness()
    stage.cluster[1].kill()
    stage.expect_progress(witness)
    stage.expect_never_fenced(0, 2)
    stage.cluster[2].kill()
    stage.await_fenced(0)
    stage.cluster[1].start()
    stage.cluster[2].start()
    stage.await_serving(0, 1, 2)


@case(nodes=3)
def pause_minority_on_blocked(stage):
    witness = stage.witness()
    stage.cluster.cut([0], [1, 2])
    stage.await_fenced(0)
    stage.expect_progress(witness)
    time.sleep(3)  # A node records partitions only after it has run for 3 seconds.
    stage.cluster.network.heal()
    stage.await_serving(0)
    stage.expect_never_fenced(1, 2)
    stage.await_that(lambda: _cuts(stage.cluster[1]) == ["n0 | n1", "n0 | n2"], 10,
                     "n1 reports the partition and its end")


@case(nodes=2)
def pause_minority_false_promises(stage):
    """Messages that were confirmed before or during a partition are not lost, also in a classic queue."""
    stage.witness()
    stage.witness(queue="unmirrored", arguments={})
    stage.cluster.cut([0], [1])
    stage.await_fenced(0, 1)
    stage.cluster.network.heal()
    stage.await_serving(0, 1)


@case(nodes=4)
def an_even_split_pauses_both_sides(stage):
    stage.witness()
    stage.let_all_vote()
    stage.cluster.cut([0, 1], [2, 3])
    stage.await_fenced(0, 1, 2, 3)
    stage.cluster.network.heal()
    stage.await_serving(0, 1, 2, 3)


@case(nodes=3)
def partial_pause_minority(stage):
    """One link is cut. RabbitMQ pauses both of its nodes. Warren pauses at most one, because each of them
    has a majority with the third node."""
    witness = stage.witness()
    stage.cluster.cut([0], [1])
    time.sleep(2)  # Longer than a lease.
    fenced = [node.name for node in stage.cluster.nodes if not node.serves()]
    if len(fenced) > 1:
        raise Failed(f"fenced: {', '.join(fenced)}")
    stage.expect_progress(witness)


@case(nodes=3)
def partial_to_full(stage):
    """The two links of a node are cut one after the other."""
    witness = stage.witness()
    stage.cluster.cut([0], [1])
    stage.cluster.cut([0], [2])
    stage.await_fenced(0)
    stage.expect_progress(witness)
    stage.cluster.network.heal()
    stage.await_serving(0)


@case(nodes=3)
def partial_false_positive(stage):
    """A node loses both links while another node is suspended. That node must not see a partial partition
    when it continues: both other nodes serve clients."""
    witness = stage.witness()
    stage.cluster[2].freeze()
    stage.cluster.cut([0], [1])
    stage.cluster.cut([0], [2])
    stage.cluster[2].thaw()
    stage.await_fenced(0)
    stage.await_serving(1, 2)
    stage.expect_progress(witness)


@case(nodes=3)
def prompt_disconnect_detection(stage):
    """During a partition, list_queues does not wait for each queue on the other side."""
    stage.witness()
    stage.cluster.cut([0], [1, 2])
    begun = time.monotonic()
    if stage.cluster[0].ctl("list_queues", timeout=15) is None:
        raise Failed("list_queues did not answer")
    stage.seconds["list"].append(time.monotonic() - begun)
    stage.await_fenced(0)


# ---- pause_if_all_down --------------------------------------------------------------------------


@case(nodes=3, settings=_if_all_down("n2"))
def pause_if_all_down_on_down(stage):
    witness = stage.witness()
    stage.cluster[1].kill()
    stage.expect_progress(witness)
    stage.expect_never_fenced(0, 2)
    stage.cluster[2].kill()
    stage.await_fenced(0)
    stage.cluster[1].start()
    stage.cluster[2].start()
    stage.await_serving(0, 1, 2)


@case(nodes=3, settings=_if_all_down("n2"))
def pause_if_all_down_on_blocked(stage):
    witness = stage.witness()
    stage.cluster.cut([0], [1, 2])
    stage.await_fenced(0)
    stage.expect_progress(witness)
    stage.cluster.network.heal()
    stage.await_serving(0)


@case(nodes=2, settings=_if_all_down("n1"))
def pause_if_all_down_false_promises(stage):
    """The side with the listed node continues to serve its queues. No confirmed message is lost."""
    stage.witness()
    stage.witness(queue="unmirrored", arguments={})
    stage.cluster.cut([0], [1])
    stage.await_fenced(0)
    stage.cluster.network.heal()
    stage.await_serving(0, 1)


@case(nodes=3, settings=_if_all_down("n1"))
def partial_pause_if_all_down(stage):
    """The link to the listed node is cut. RabbitMQ pauses the other node of the link. Warren does not, because the
    listed node can still be reached through the third one."""
    witness = stage.witness()
    stage.cluster.cut([0], [1])
    stage.expect_progress(witness)
    stage.cluster.network.heal()


# ---- autoheal and ignore ------------------------------------------------------------------------


def _serves_alone(stage):
    """Checks that a node without connections to others serves its queues, but refuses new definitions."""
    stage.witness()
    own = stage.witness(queue="own", arguments={}, nodes=[stage.cluster[0]])
    since = time.time()
    stage.cluster.cut([0], [1, 2])
    stage.await_that(lambda: any(at > since for at in stage.cluster[0].events("node.lease_lost")), 10,
                     "n0 has lost its lease")
    time.sleep(0.2)  # Until it has changed its state.
    stage.expect_progress(own)
    if stage.cluster[0].ctl("add_vhost", "alone") is not None:
        raise Failed("n0 has created a virtual host without a majority")
    stage.cluster.network.heal()
    stage.expect_never_fenced(0, 1, 2)


@case(nodes=3, settings={"cluster_partition_handling": "ignore"})
def ignore(stage):
    """With the mode ignore, both sides serve clients during a partition, and the cluster is whole afterwards."""
    _serves_alone(stage)


@case(nodes=3, settings={"cluster_partition_handling": "autoheal"})
def autoheal(stage):
    """With the mode autoheal, the cluster recovers after one, two or all links were cut."""
    witness = stage.witness()
    for sides in ([[1], [2]], [[0, 1], [2]], [[0], [1], [2]]):
        stage.cluster.cut(*sides)
        time.sleep(1)  # Longer than a lease.
        stage.cluster.network.heal()
        stage.expect_progress(witness, within=20)
    _serves_alone(stage)


@case(nodes=3, settings={"cluster_partition_handling": "autoheal"})
def autoheal_multiple_partial_partitions(stage):
    witness = stage.witness()
    for number in range(6):
        stage.cluster.cut([0], [1 + number % 2])
        time.sleep(0.3)
        stage.cluster.network.heal()
    stage.expect_progress(witness, within=20)


@case(nodes=3, settings={**_if_all_down("n1", "n2"),
                         "cluster_partition_handling.pause_if_all_down.recover": "autoheal"})
def autoheal_after_pause_if_all_down(stage):
    witness = stage.witness()
    stage.cluster.cut([0], [1], [2])
    stage.await_fenced(0)
    stage.cluster.network.heal()
    stage.await_serving(0)
    stage.expect_progress(witness, within=20)


# ---- Other faults -------------------------------------------------------------------------------


@case(nodes=3)
def one_way_cut(stage):
    """A node receives packets from the others, but they receive none from it; then the reverse."""
    witness = stage.witness()
    for other in (1, 2):
        stage.cluster.network.cut_one_way(0, other)
    stage.await_fenced(0)
    stage.expect_progress(witness)
    stage.cluster.network.heal()
    stage.await_serving(0)
    for other in (1, 2):
        stage.cluster.network.cut_one_way(other, 0)
    stage.await_fenced(0)
    stage.expect_progress(witness)


@case(nodes=3)
def flapping_link(stage):
    witness = stage.witness()
    for _ in range(6):
        stage.cluster.cut([0], [1, 2])
        time.sleep(0.3)
        stage.cluster.network.heal()
        time.sleep(0.2)
    stage.expect_progress(witness, within=20)


@case(nodes=3)
def a_stopped_leader_wakes_up(stage):
    """Leaders of queues are suspended for 2 seconds. When they continue, they must not act as leaders any more."""
    witness = stage.witness(publish_to=stage.cluster.nodes[1:])
    pinned = stage.witness(queue="pinned", publish_to=[stage.cluster[0]])
    for node in (stage.cluster[0], stage.cluster[1]):
        node.freeze()
        time.sleep(2)
        node.thaw()
        stage.expect_progress(witness, within=20)
        stage.expect_progress(pinned, within=20)


@case(nodes=3)
def a_node_starts_in_a_minority(stage):
    witness = stage.witness()
    stage.cluster[0].kill()
    stage.cluster.cut([0], [1, 2])
    stage.cluster[0].start()
    time.sleep(2)
    if stage.cluster[0].serves():
        raise Failed("n0 serves clients, although it has not reached a majority since its start")
    stage.expect_progress(witness)
    stage.cluster.network.heal()
    stage.await_serving(0)


@case(nodes=3)
def every_node_is_killed_in_turn(stage):
    witness = stage.witness()
    for node in stage.cluster.nodes:
        node.kill()
        stage.expect_progress(witness)
        node.start()
        stage.await_serving(node.number, as_unfenced=False)


@case(nodes=3)
def a_majority_is_killed_and_started(stage):
    """Two nodes are killed at the same time, then all. The cluster serves clients soon after their restart."""
    witness = stage.witness()
    for victims in ((1, 2), (0, 1, 2)):
        for number in victims:
            stage.cluster[number].kill()
        for number in victims:
            stage.cluster[number].start()
        stage.seconds["restart"].append(stage.expect_progress(witness, within=20))
        stage.await_serving(0, 1, 2, as_unfenced=False)


@case(nodes=3, machine=Machine(disk="400m"), settings={"warren.storage.segment_size": "8MiB", "max_message_size": "1MiB"})
def a_node_starts_on_a_full_disk(stage):
    """The disk has no free block, not even one of the lock file."""
    witness, node = stage.witness(), stage.cluster[0]
    stage.expect_progress(witness)
    node.kill()
    node.empty_lock_file()
    node.fill_disk()
    node.start()
    stage.await_that(lambda: not node.runs() or node.count_starts() == 2, 60, "the node has started or ended")
    if not node.runs():
        raise Failed(f"{node.name} does not start on a full disk")
    node.free_disk()
    stage.await_serving(0, within=60)
    stage.expect_progress(witness)


@case(nodes=4, settings={"warren.cluster.replace_after": "1s"})
def a_lost_member_is_replaced(stage):
    witness = stage.witness(nodes=stage.cluster.nodes[:1])
    members = stage.cluster[0].ctl("list_queues", "name", "members")[0]["members"]
    victim = next(node for node in stage.cluster.nodes[1:] if f"warren@{node.name}" in members)
    victim.kill()

    def is_replaced():
        rows = stage.cluster[0].ctl("quorum_status", witness.queue) or []
        names = {row["Node Name"] for row in rows if row["Membership"] == "voter"}
        return len(names) == 3 and f"warren@{victim.name}" not in names

    stage.await_that(is_replaced, 20, "the queue has three members without the lost node")
    stage.expect_progress(witness)
    victim.start()


# By default, the consumers of a lost node keep their messages for longer than the witness waits.
@case(nodes=3, settings={"consumer_disconnected_timeout": "2s"})
def a_node_that_lost_its_data_comes_back(stage):
    """A node that lost its data returns as a new member with the same name."""
    witness = stage.witness()
    stage.cluster[2].kill()
    stage.cluster[2].lose_data()
    stage.cluster[2].start()
    stage.await_serving(2, as_unfenced=False)
    members = stage.cluster[0].ctl("cluster_status")["members"]
    if [member["running"] for member in members] != [True] * 3:
        raise Failed(f"the cluster has other members: {members}")
    stage.await_members(witness.queue, "n0", "n1", "n2")
    stage.expect_progress(witness)


@case(nodes=3)
def a_publisher_does_not_reach_the_leader(stage):
    """The link between a publisher's node and the queue's leader is cut. The third node becomes the leader."""
    leader, cut_off = stage.cluster[1], stage.cluster[2]
    _declare_quorum(leader, "led-by-n1")
    witness = stage.witness(queue="led-by-n1", nodes=[cut_off])
    since = time.time()
    stage.cluster.cut([1], [2])
    stage.await_that(lambda: any(at > since for at in cut_off.events("peer.suspected")), 10,
                     "n2 suspects n1")
    stage.expect_progress(witness)


@case(nodes=3)
def a_queue_is_deleted_while_it_grows(stage):
    """A queue is deleted while `grow` waits for its new member. The command reports this."""
    first, away = stage.cluster[0], stage.cluster[2]
    _declare_quorum(first, "small", **{"x-quorum-initial-group-size": Value("I", 1)})
    away.kill()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        grown = pool.submit(first.ctl, "grow", away.name, "all", "--queue-pattern", "^small$")
        stage.await_that(lambda: {"name": "small", "members": ["warren@n0", "warren@n2"]}
                         in (first.ctl("list_queues", "name", "members") or []), 10, "the queue has a new member")
        first.ctl("delete_queue", "small")
        rows = grown.result()
    if [row["result"] for row in rows or []] != ["queue 'small' was deleted during the move"]:
        raise Failed(f"unexpected answer of grow: {rows}")
    away.start()


def _expect(frame, name, **fields):
    if frame is None or (frame.name, {key: frame.fields[key] for key in fields}) != (name, fields):
        raise Failed(f"expected {name} {fields or ''}, received {frame}")


def _declare(client, name):
    _expect(client.ask("queue.declare", {"queue": name, "durable": True}), "queue.declare-ok")
    _expect(client.ask("queue.bind", {"queue": name, "exchange": "amq.fanout"}), "queue.bind-ok")


def _declare_quorum(node, name, **arguments):
    client = node.client()
    _expect(client.ask("queue.declare", {"queue": name, "durable": True, "arguments": {
        "x-queue-type": Value("S", "quorum"), **arguments}}), "queue.declare-ok")
    client.close()


def _await_seen(stage, node, by):
    """Waits until `by` knows that `node` is running: this takes a moment after its start."""
    name = f"warren@{node.name}"

    def is_seen():
        members = (by.ctl("cluster_status") or {"members": []})["members"]
        return any(each["node"] == name and each["running"] for each in members)

    stage.await_that(is_seen, 10, f"{by.name} sees {node.name}")


def _expect_down(client, method):
    _expect(client.ask(method, {"queue": "down"}), "channel.close", **{"reply-code": 404})


def _expect_unknown(node, dead, queue):
    """Checks that no information is invented for a dead node: its connections, and the messages in its queue."""
    member = next(each for each in node.ctl("cluster_status")["members"]
                  if each["node"] == f"warren@{dead.name}")
    seen = (member["running"], member["has_majority"], member["reaches"])
    messages = {row["name"]: row["messages"] for row in node.ctl("list_queues", "name", "messages")}
    if seen != (False, None, []) or messages[queue] is not None:
        raise Failed(f"{dead.name} is down, but {node.name} reports {member}, {messages}")


@case(nodes=3)
def a_classic_queue_is_down_with_its_node(stage):
    """The node of a classic queue is killed. Clients of other nodes get the same errors as from RabbitMQ."""
    here, there = stage.cluster[0], stage.cluster[2]
    _await_seen(stage, there, by=here)
    with contextlib.ExitStack() as clients:
        def client(node):
            opened = node.client()
            clients.callback(opened.close)
            return opened

        publisher, consumer, early = client(here), client(here), client(here)
        owner = there.client()
        for name in ("down", "deleted"):
            _declare(owner, name)
        owner.close()
        _declare(publisher, "up")
        _expect(publisher.ask("confirm.select", {}), "confirm.select-ok")
        publisher.publish("", "down", b"kept")
        _expect(publisher.next(), "basic.ack")
        _expect(consumer.ask("basic.consume", {"queue": "deleted"}), "basic.consume-ok")

        there.kill()
        publisher.publish("", "down", b"under way")
        _expect_down(early, "queue.purge")
        _expect(publisher.next(), "basic.nack")
        _expect(consumer.next(), "basic.cancel")
        for method in ("queue.declare", "basic.get", "basic.consume"):
            _expect_down(client(here), method)
        _expect_unknown(here, there, "down")
        # A message that one of two queues refuses is nacked, although the other queue has stored it.
        publisher.publish("amq.fanout", "", b"to both")
        _expect(publisher.next(), "basic.nack")
        _expect(publisher.ask("basic.get", {"queue": "up", "no-ack": True}), "basic.get-ok")
        _expect(publisher.ask("queue.delete", {"queue": "deleted"}), "queue.delete-ok")

        there.start()
        stage.await_serving(2, as_unfenced=False)
        _expect(client(there).ask("queue.declare", {"queue": "down", "passive": True}),
                "queue.declare-ok", **{"message-count": 1})
        _await_seen(stage, there, by=here)
        publisher.publish("", "down", b"again")
        _expect(publisher.next(), "basic.ack")


@case(nodes=3)
def fenced_before_the_others_act(stage):
    """The majority creates nothing before the node without a majority has disconnected its clients."""
    stage.witness()
    since = time.time()
    stage.cluster.cut([0], [1, 2])
    if stage.cluster[1].ctl("add_vhost", "after") is None:
        raise Failed("the majority cannot create a virtual host")
    defined = time.time()
    stage.await_fenced(0)
    fenced = [at for at in stage.cluster[0].events("node.clients_refused") if at > since]
    if not fenced or fenced[0] > defined:
        raise Failed(f"n0 was fenced {fenced[0] - defined:.3f} s after the majority had created a "
                     "virtual host" if fenced else "n0 was not fenced")
