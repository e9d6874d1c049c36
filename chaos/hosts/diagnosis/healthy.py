"""A healthy cluster with everything that a careless rule would mistake for an incident."""

import concurrent.futures
import itertools
import threading

from chaos.hosts.diagnosis import findings
from chaos.hosts.diagnosis.examination import EVERY, Surprises
from chaos.hosts.stage import Failed
from chaos.hosts.witness import TROUBLE

_BEFORE_RESTARTS, _AFTER_RESTARTS = 180, 120  # Seconds.


def _dead_letters_to(queue):
    return {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": queue}


def _every(number, answer):
    """Returns a worker's `answer` that fails one of so many deliveries."""
    deliveries = itertools.count(1)
    return lambda frame: "ack" if next(deliveries) % number else answer


def _start_applications(scene):
    nodes = scene.cluster.nodes

    def flow(queue, rate, arguments=None, kind="quorum", **choices):
        scene.queue(queue, arguments, kind)
        scene.worker(queue, nodes[::-1], **choices)
        return scene.producer(queue, rate, nodes)

    flow("steady", 50, prefetch=100)
    flow("classic", 10, kind="classic")
    # Rejected messages wait in a queue without consumers, and return when they expire.
    scene.queue("jobs.retry", {"x-message-ttl": 20_000, **_dead_letters_to("jobs")})
    flow("jobs", 20, _dead_letters_to("jobs.retry"), answer=_every(5, "reject"))
    flow("calls", 20, {"x-delayed-retry-type": "failed", "x-delayed-retry-min": 2000}, answer=_every(10, "requeue"))
    # Dead letters arrive all the time, and stay.
    scene.queue("orders.rejected")
    flow("orders", 20, _dead_letters_to("orders.rejected"), answer=_every(5, "reject"))
    # 1,500 messages within 5 s of each minute; the worker needs half a minute for them.
    bursts, rates = flow("bursts", 0, pause=0.02), itertools.cycle([300] + [0] * 11)
    scene.repeat(lambda: setattr(bursts, "rate", next(rates)), every=5)
    flow("reports", 0.09, pause=10, prefetch=1)
    flow("idle", 0)
    scene.queue("unused")
    scene.queue("history", kind="stream")
    scene.producer("history", 10, nodes)
    flow("imported", 0)
    scene.queue("outbox")
    scene.shovel("outbox", "outbox", "imported")
    scene.producer("outbox", 10, nodes)


def watch(scene):
    """Asks the nodes in turn for five minutes, during which each restarts once. Returns the Surprises."""
    _start_applications(scene)
    surprises, restarting, ends = Surprises(), set(), threading.Event()

    def ask_in_turn():
        for node in itertools.cycle(scene.cluster.nodes):
            if ends.wait(EVERY):
                return
            may_be_down = node in restarting
            try:
                surprises.note(node, findings.look(node))
            except (Failed, *TROUBLE):
                if not may_be_down and node not in restarting:
                    raise

    # This thread restarts the nodes, because a node ends with the thread that has started it.
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        asking = pool.submit(ask_in_turn)
        try:
            concurrent.futures.wait([asking], _BEFORE_RESTARTS)
            for node in scene.cluster.nodes:
                restarting.add(node)
                scene.restart(node.number)
                restarting.remove(node)
            concurrent.futures.wait([asking], _AFTER_RESTARTS)
        finally:
            ends.set()
        asking.result()
    return surprises
