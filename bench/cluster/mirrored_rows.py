"""The rows for mirrored classic queues and for changes of the type. Each returns the figures of one round."""

import concurrent.futures
import statistics
import threading
import time

from bench.broker.load import Failed

_PERSISTENT = ("-f", "persistent", "--auto-delete", "false")
_WAIT_MAX = 600  # Seconds in which a backlog must be published or copied.


def mirrored(cluster, tool, scale):
    """The load of quorum_1k_w256 on a mirrored queue and on a quorum queue. The order of the four runs cancels a steady
    change of the machine's speed."""
    cluster.nodes[0].ctl("set_policy", "mirrored", "^mirrored-", '{"ha-mode": "all", "ha-sync-mode": "automatic"}')
    names = {kind: f"{kind}-{time.monotonic_ns()}" for kind in ("mirrored", "quorum")}
    queues = {"mirrored": ["-u", names["mirrored"], *_PERSISTENT],
              "quorum": ["-u", names["quorum"], "--quorum-queue", *_PERSISTENT]}
    for queue in queues.values():
        tool.run(["-h", cluster.uris[0], *queue, "-C", 1], timeout=60)
    cluster.await_mirrors(names["mirrored"])
    cluster.await_caught_up(names["quorum"])
    rates = {kind: [] for kind in queues}
    for kind in ("quorum", "mirrored", "mirrored", "quorum"):
        summary = tool.run(["--uris", ",".join(cluster.uris), *queues[kind], "-z", 0.6 * scale.seconds, "--drain", 60,
                            "-s", 1024, "-c", 256, "-q", 2000, "-A", 100], timeout=scale.seconds + 180)
        rates[kind].append(summary["received"]["total"] / summary["seconds"])
    rate, quorum_rate = statistics.mean(rates["mirrored"]), statistics.mean(rates["quorum"])
    if not rate or not quorum_rate:
        raise Failed(f"nothing was measured: the rates are {rates}")
    return {"rate": (rate, "msg/s"), "quorum_rate": (quorum_rate, "msg/s"), "of_quorum": (rate / quorum_rate * 100, "%")}


def _consume(client, queue, stops):
    """Takes one message at a time, until `stops` is set. Returns their number and the longest wait, in seconds."""
    client.ask("basic.qos", {"prefetch-count": 1})
    client.ask("basic.consume", {"queue": queue})
    count, longest = 0, 0.0
    while not stops.wait(0.005):  # Slower than the publisher, so that the backlog stays.
        begun = time.monotonic()
        frame = client.next(_WAIT_MAX)
        if frame is None or frame.name != "basic.deliver":
            raise Failed(f"the consumer of '{queue}' has received {frame} instead of a message")
        count, longest = count + 1, max(longest, time.monotonic() - begun)
        client.say("basic.ack", {"delivery-tag": frame.fields["delivery-tag"]})
    return count, longest


def change_type(cluster, tool, scale):
    """Turns a classic queue with a backlog into a quorum queue and back, while clients of the other nodes use it.
    Measures their longest waits."""
    if not cluster.can_change_types:
        return {}
    name = f"changing-{time.monotonic_ns()}"
    load = ["-u", name, *_PERSISTENT, "-s", 100, "-x", 1, "-y", 0]
    tool.run(["-h", cluster.uris[0], *load, "-c", 5000, "-C", scale.backlog], timeout=_WAIT_MAX)
    seconds, stops = {}, threading.Event()

    def change():
        for kind, replicas in (("quorum", len(cluster.nodes)), ("classic", 1)):
            begun = time.monotonic()
            cluster.nodes[0].ctl("change_queue_type", name, kind)
            cluster.await_replicas(name, replicas, _WAIT_MAX)
            seconds[kind] = time.monotonic() - begun
            time.sleep(2 * scale.pace)  # Work that follows the change can delay clients, too.

    client = cluster.nodes[2].client()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        consumer = pool.submit(_consume, client, name, stops)
        try:
            summary = tool.run_during(["-h", cluster.uris[1], *load, "-c", 5000, "-r", 1000], change)
        finally:
            stops.set()
    taken, delivery_wait = consumer.result()
    if not taken or summary["nacked"]["total"]:
        raise Failed(f"{taken} messages were delivered, and {summary['nacked']['total']} were refused")
    cluster.nodes[0].ctl("delete_queue", name)
    waits = {"confirm_delay": summary["confirm_ms"]["max"], "delivery_delay": delivery_wait * 1e3}
    return {"delay": (max(waits.values()), "ms"), **{key: (wait, "ms") for key, wait in waits.items()},
            "to_quorum_s": (seconds["quorum"], "s"), "to_classic_s": (seconds["classic"], "s")}


ALL = {"mirrored": mirrored, "change_type": change_type}
ONCE = {"change_type"}
