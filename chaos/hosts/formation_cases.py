"""Tests of nodes that start without data, or while their cluster is not available."""

import pathlib
import tempfile

from chaos.hosts.stage import Failed, case

# Reading so many files takes far longer than stopping two nodes. The change of the catalog follows.
_FILES = 2000


# By default, the consumers of a lost node keep their messages for longer than the witness waits.
@case(nodes=3, settings={"consumer_disconnected_timeout": "2s"})
def the_first_seed_returns_empty_and_early(stage):
    """All nodes are killed, and the first seed loses its disk. It starts long before the others, and joins them."""
    first, *others = stage.cluster.nodes
    witness = stage.witness()
    stage.await_members(witness.queue, "n0", "n1", "n2")
    holder = first.client()  # Never acknowledges its message, which must return to the queue.
    holder.ask("basic.qos", {"prefetch-count": 1})
    holder.ask("basic.consume", {"queue": witness.queue})
    if holder.next() is None:
        raise Failed("a second consumer gets no message")
    for node in stage.cluster.nodes:
        node.kill()
    first.lose_data()
    created, waited = (len(first.events(name)) for name in ("cluster.created", "cluster.waits_to_join"))
    first.start()
    stage.await_that(lambda: first.serves() or len(first.events("cluster.waits_to_join")) >= waited + 2, 60,
                     "n0 waits")
    if len(first.events("cluster.created")) > created:
        raise Failed("n0 has created a second cluster")
    for node in others:
        node.start()
    stage.await_serving(0, 1, 2, within=60, as_unfenced=False)
    stage.await_members(witness.queue, "n0", "n1", "n2", within=60)
    stage.expect_progress(witness)


@case(nodes=3)
def a_start_outlasts_a_cluster_that_does_not_answer(stage):
    """The other nodes stop answering while a starting node changes the catalog, for longer than a change may take."""
    starting, *others = stage.cluster.nodes
    starting.stop()
    with tempfile.TemporaryDirectory(prefix="warren-definitions-") as folder:
        pathlib.Path(folder, "0.json").write_text('{"queues": [{"vhost": "/", "name": "amq.skipped"}]}')
        unread = ", ".join(["{}"] * 10_000)
        for number in range(1, _FILES):
            pathlib.Path(folder, f"{number}.json").write_text(f'{{"vhosts": [{{"name": "imported"}}], "x": [{unread}]}}')
        starting.configure({"load_definitions": folder})
        starting.start()
        stage.await_that(lambda: starting.events("definitions.skipped"), 60, "n0 reads definitions")
        for node in others:
            node.freeze()
        stage.await_that(lambda: starting.events("cluster.start_retried") or not starting.runs(), 120,
                         "a change of n0 times out")
        if not starting.runs():
            raise Failed("n0 has exited")
        for node in others:
            node.thaw()
        stage.await_serving(0, within=300, as_unfenced=False)
