"""A healthy cluster with everything that a careless rule would mistake for an incident."""

import concurrent.futures
import itertools
import threading

from chaos.hosts.diagnosis import findings
from chaos.hosts.diagnosis.applications import dead_letters_to, one_in
from chaos.hosts.diagnosis.examination import EVERY, Surprises
from chaos.hosts.stage import Failed
from chaos.hosts.witness import TROUBLE, ask

_BEFORE_RESTARTS, _AFTER_RESTARTS = 180, 120  # Seconds.


def _start_applications(scene):
    nodes = scene.cluster.nodes

    def flow(queue, rate, arguments=None, kind="quorum", **choices):
        scene.queue(queue, arguments, kind)
        scene.worker(queue, nodes[::-1], **choices)
        return scene.producer(queue, rate, nodes)

    flow("steady", 50, prefetch=100)
    flow("classic", 10, kind="classic")
    # Rejected messages wait in a queue without consumers, and return when they expire.
    scene.queue("jobs.retry", {"x-message-ttl": 20_000, **dead_letters_to("jobs")})
    flow("jobs", 20, dead_letters_to("jobs.retry"), answer=one_in(5, "reject"))
    flow("calls", 20, {"x-delayed-retry-type": "failed", "x-delayed-retry-min": 2000}, answer=one_in(10, "requeue"))
    # Dead letters arrive all the time, and stay.
    scene.queue("orders.rejected")
    flow("orders", 20, dead_letters_to("orders.rejected"), answer=one_in(5, "reject"))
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


def start_unusual_applications(scene):
    """Starts the healthy loads of the blind tests. The rules know two of them only by the queue's past, which a new leader
    lacks, so they do not run during restarts."""
    scene.flow("warehouse", 10, kind="classic", prefetch=1000, answer=one_in(400, "ack all", otherwise="nothing"))
    # A delay of one minute.
    scene.flow("reminders", 0, kind="classic")
    scene.queue("reminders.later", {"x-message-ttl": 60_000, **dead_letters_to("reminders")}, "classic")
    scene.producer("reminders.later", 5)
    # Only the latest value is kept, and a dashboard reads it.
    scene.queue("price", {"x-max-length": 1}, "classic")
    scene.producer("price", 5)
    scene.repeat(lambda: _peek(scene, "price"), every=10)
    # A cron job.
    scene.queue("digest")
    scene.producer("digest", 4)
    scene.repeat(lambda: _drain(scene, "digest"), every=50)
    # Jobs of 70 s, and enough workers for them.
    scene.flow("videos", 0.05, pause=70, prefetch=1)
    for _ in range(3):
        scene.worker("videos", pause=70, prefetch=1)
    caller = scene.enter_context(scene.connect())
    scene.repeat(lambda: _call(caller), every=0.33)


def _peek(scene, queue):
    with scene.connect() as client:
        frame = ask(client, "basic.get", {"queue": queue}, "basic.get-ok")
        client.say("basic.reject", {"delivery-tag": frame.fields["delivery-tag"], "requeue": True})


def _drain(scene, queue):
    with scene.connect() as client:
        declared = ask(client, "queue.declare", {"queue": queue, "passive": True}, "queue.declare-ok")
        if count := declared.fields["message-count"]:
            ask(client, "basic.consume", {"queue": queue}, "basic.consume-ok")
            for _ in range(count):
                client.next()
            client.say("basic.ack", {"delivery-tag": count, "multiple": True})


def _call(client):
    """Uses a channel and a reply queue for one call. The client sends the reply itself."""
    queue = ask(client, "queue.declare", {"exclusive": True, "auto-delete": True}, "queue.declare-ok").fields["queue"]
    ask(client, "basic.consume", {"queue": queue, "no-ack": True}, "basic.consume-ok")
    client.publish("", queue, b"reply")
    client.next()
    ask(client, "channel.close", {"reply-code": 200}, "channel.close-ok")
    ask(client, "channel.open", {}, "channel.open-ok")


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
