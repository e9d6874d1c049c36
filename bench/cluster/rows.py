"""The rows of the comparison of clusters. Each returns the figures of one round."""

import statistics
import threading
import time

from bench.broker.load import Failed

_DRAIN = 60
_PERCENTILES = {"p50": "p50", "p99": "p99", "p999": "p99.9"}


def _run(cluster, tool, arguments, seconds, uris=None):
    """Runs the load tool with all nodes. Returns its summary and the CPU time of the brokers in
    seconds."""
    before = cluster.cpu_seconds()
    summary = tool.run(["--uris", ",".join(uris or cluster.uris), "-z", seconds, "--drain", _DRAIN,
                        "-f", "persistent", "--quorum-queue", *arguments],
                       patience=seconds + _DRAIN + 120)
    return summary, cluster.cpu_seconds() - before


def _latency(summary, which, *names):
    if summary[which] is None:
        raise Failed(f"nothing was measured: {which}")
    return {name: (summary[which][_PERCENTILES[name]], "ms") for name in names}


def _throughput(cluster, tool, scale, *arguments):
    # The prefetch is as large as the largest confirm window of all rows.
    summary, cpu = _run(cluster, tool, ["-q", 2000, "-A", 100, *arguments], scale.seconds)
    messages = max(summary["received"]["total"] + summary["drained"], 1)
    return {
        "rate": (summary["received"]["median"], "msg/s"),
        "cpu_per_100k": (cpu / messages * 1e5, "s"),
        **_latency(summary, "confirm_ms", "p50", "p99"),
    }


def quorum_1k_w256(cluster, tool, scale):
    return _throughput(cluster, tool, scale, "-s", 1024, "-c", 256)


def quorum_1k_w2000(cluster, tool, scale):
    return _throughput(cluster, tool, scale, "-s", 1024, "-c", 2000)


def quorum_16b_w2000(cluster, tool, scale):
    return _throughput(cluster, tool, scale, "-s", 16, "-c", 2000)


def quorum_1k_w256_librabbitmq(cluster, tool, scale):
    """The same with another client library: RabbitMQ's C client."""
    before = cluster.cpu_seconds()
    figures = tool.run_librabbitmq(
        ["--publish", cluster.uris[0], "--consume", cluster.uris[1], "--size", 1024, "--window", 256,
         "--seconds", scale.seconds], patience=scale.seconds + 60)
    cpu = cluster.cpu_seconds() - before
    sent, _ = figures.pop("sent")
    return {**figures, "cpu_per_100k": (cpu / sent * 1e5, "s")}


def _many(cluster, tool, scale, queues):
    return _throughput(cluster, tool, scale, "-s", 1024, "-c", 256, "--queue-pattern",
                       "bench-%d", "--queue-pattern-from", 1, "--queue-pattern-to", queues, "-x",
                       queues, "-y", queues)


def quorum_10q(cluster, tool, scale):
    return _many(cluster, tool, scale, 10)


def quorum_100q(cluster, tool, scale):
    return _many(cluster, tool, scale, 100)


def steady_5k(cluster, tool, scale):
    """5,000 messages per second. Measures the latency from publisher to consumer."""
    summary, cpu = _run(cluster, tool, ["-s", 1024, "-c", 2000, "-r", 5000, "-q", 500],
                        scale.seconds)
    return {**_latency(summary, "end_to_end_ms", "p50", "p99", "p999"),
            "cpu": (cpu / summary["seconds"] * 100, "% of a core")}


def sync_confirm(cluster, tool, scale):
    """One message at a time. The next one follows after the confirm."""
    summary, _ = _run(cluster, tool, ["-s", 1024, "-c", 1, "-q", 10], scale.seconds)
    return _latency(summary, "confirm_ms", "p50", "p99")


def _idle_cpu(cluster, seconds):
    before = cluster.cpu_seconds()
    time.sleep(seconds)
    return (cluster.cpu_seconds() - before) / seconds / len(cluster.nodes) * 100, "% of a core"


def idle(cluster, _tool, scale):
    time.sleep(scale.pace)
    cpu = _idle_cpu(cluster, 3 * scale.pace)
    return {"rss": (cluster.resident_bytes() / (1 << 20), "MiB"), "cpu": cpu}


def queues_1k(cluster, tool, scale):
    """Declares quorum queues one after another. Measures the memory and CPU time that each of them
    needs."""
    before = cluster.resident_bytes()
    begun = time.monotonic()
    tool.run(["-h", cluster.uris[0], "--quorum-queue", "--queue-pattern", "many-%d",
              "--queue-pattern-from", 1, "--queue-pattern-to", scale.queues, "-x", 1, "-y", 0, "-C",
              1, "-f", "persistent", "--auto-delete", "false"], patience=600)
    declared = time.monotonic() - begun
    time.sleep(2 * scale.pace)
    cpu = _idle_cpu(cluster, 3 * scale.pace)
    kib = (cluster.resident_bytes() - before) / scale.queues / 1024
    return {"declare_s": (declared, "s"), "kib_each": (kib, "KiB"), "idle_cpu": cpu}


def backlog_1m(cluster, tool, scale):
    """A queue with many messages. Measures their memory, the time until they are available after a
    restart of all nodes, and the speed of consuming them."""
    queue = ["-u", f"backlog-{time.monotonic_ns()}", "--quorum-queue", "-f", "persistent",
             "--auto-delete", "false"]
    before = cluster.resident_bytes()
    tool.run(["-h", cluster.uris[0], *queue, "-s", 100, "-c", 5000, "-x", 1, "-y", 0, "-C",
              scale.backlog], patience=600)
    time.sleep(2 * scale.pace)
    taken = (cluster.resident_bytes() - before) / (1 << 20)
    cluster.stop()
    begun = time.monotonic()
    cluster.start()
    first = [*queue, "-x", 0, "-y", 1, "-q", 1, "-D", 1]
    tool.run(["-h", cluster.uris[0], *first], patience=300)
    restarted = time.monotonic() - begun
    summary = tool.run(["-h", cluster.uris[0], *queue, "-x", 0, "-y", 1, "-q", 2000, "-A", 200, "-D",
                        scale.backlog - 1], patience=600)
    return {"rss": (taken, "MiB"), "restart_s": (restarted, "s"),
            "drain_rate": (summary["received"]["total"] / summary["seconds"], "msg/s")}


# ---- Node failures ------------------------------------------------------------------------------


def _gap(cluster, tool, home, trouble, seconds, publisher=None):
    """Publishes to a queue declared on the node `home`, and calls `trouble` with the number of its
    leader, usually the same node. The publisher uses another node. Returns the longest time
    until a confirm, and the number of lost messages."""
    name = f"gap-{time.monotonic_ns()}"
    queue = ["-u", name, "--auto-delete", "false"]
    tool.run(["-h", cluster.uris[home], *queue, "--quorum-queue", "-f", "persistent", "-C", 1],
             patience=60)
    leader = cluster.await_caught_up(name)
    if publisher is None:
        publisher = (leader + 1) % len(cluster.nodes)
    outcome = {}

    def publish():
        try:
            outcome["summary"], _ = _run(
                cluster, tool, [*queue, "-s", 1024, "-c", 2000, "-r", 5000, "--allow-loss"], seconds,
                uris=[cluster.uris[publisher]])
        except Failed as failure:
            outcome["failure"] = failure

    load = threading.Thread(target=publish)
    load.start()
    time.sleep(seconds / 3)
    try:
        trouble(leader)
    finally:
        load.join()
    if "failure" in outcome:
        raise outcome["failure"]
    summary = outcome["summary"]
    return summary["confirm_ms"]["max"], summary["checked"]["lost"]


def failover_gap(cluster, tool, scale):
    """Repeatedly kills the node that leads the queue. Each time, waits until all nodes are running
    and have caught up. The nodes take turns."""
    gaps, lost = [], 0
    for number in range(scale.kills):
        gap, missing = _gap(cluster, tool, number % len(cluster.nodes), cluster.kill, 4 * scale.pace)
        gaps.append(gap)
        lost += missing
        cluster.start_missing()
    return {"median": (statistics.median(gaps), "ms"), "worst": (max(gaps), "ms"),
            "kills": (len(gaps), "times"), "lost": (lost, "messages")}


def stop_gap(cluster, tool, scale):
    """Stops the node that leads the queue with SIGSTOP, and lets it continue later."""
    gaps = []
    for number in range(scale.stops):
        gap, _ = _gap(cluster, tool, number % len(cluster.nodes),
                      lambda leader: cluster.nodes[leader].group.freeze(), 4 * scale.pace)
        gaps.append(gap)
        for node in cluster.nodes:
            node.group.thaw()
        time.sleep(2)
    return {"worst": (max(gaps), "ms")}


def rolling_gap(cluster, tool, scale):
    """Restarts one node after another, while clients of another node publish and consume."""
    gaps, lost = [], 0
    for publisher in range(scale.rolling_restarts):
        others = [number for number in range(len(cluster.nodes)) if number != publisher]

        def restart(_leader, others=others):
            for number in others:
                cluster.nodes[number].stop()
                cluster.start_missing()
                time.sleep(scale.pace)

        gap, missing = _gap(cluster, tool, others[0], restart, 8 * scale.pace, publisher=publisher)
        gaps.append(gap)
        lost += missing
    return {"worst": (max(gaps), "ms"), "lost": (lost, "messages")}


# In the order of execution.
ALL = {
    "idle": idle,
    "quorum_1k_w256": quorum_1k_w256,
    "quorum_1k_w256.librabbitmq": quorum_1k_w256_librabbitmq,
    "quorum_1k_w2000": quorum_1k_w2000,
    "quorum_16b_w2000": quorum_16b_w2000,
    "quorum_10q": quorum_10q,
    "quorum_100q": quorum_100q,
    "steady_5k": steady_5k,
    "sync_confirm": sync_confirm,
    "failover_gap": failover_gap,
    "stop_gap": stop_gap,
    "rolling_gap": rolling_gap,
    # These rows leave queues behind: first one with many messages, then many queues, which nodes
    # would have to load at every start.
    "backlog_1m": backlog_1m,
    "queues_1k": queues_1k,
}

# These rows run only once, because they take long or depend on their own earlier results.
ONCE = {"queues_1k", "backlog_1m", "failover_gap", "stop_gap", "rolling_gap"}
