"""The rows of the comparison of clusters. Each returns the figures of one round."""

import dataclasses
import functools
import os
import statistics
import threading
import time

from bench.broker.load import Failed
from bench.cluster import disk
from bench.cluster.fleet import Fleet

_DRAIN = 60


def _run(cluster, tool, arguments, seconds, uris=None):
    """Runs the load tool with all nodes. Returns its summary and the CPU time of the brokers in
    seconds."""
    before = cluster.cpu_seconds()
    summary = tool.run(["--uris", ",".join(uris or cluster.uris), "-z", seconds, "--drain", _DRAIN,
                        "-f", "persistent", "--quorum-queue", *arguments],
                       timeout=seconds + _DRAIN + 120)
    return summary, cluster.cpu_seconds() - before


@dataclasses.dataclass(frozen=True)
class Load:
    """A row that is one run of warren-perf. `latency` names the part of its summary with the percentiles."""

    arguments: str
    figures: str = "rate cpu_per_100k p50 p99"
    latency: str = "confirm_ms"

    def __call__(self, cluster, tool, scale):
        summary, cpu = _run(cluster, tool, self.arguments.split(), scale.seconds)
        messages = summary["received"]["total"] + summary["drained"]
        latency = summary[self.latency]
        if messages == 0 or latency is None:
            raise Failed(f"nothing was measured: {messages} messages were received, {self.latency} is {latency}")
        figures = {
            "rate": (summary["received"]["median"], "msg/s"),
            "confirm_rate": (summary["confirmed"]["median"], "msg/s"),
            "cpu": (cpu / summary["seconds"] * 100, "% of a core"),
            "cpu_per_100k": (cpu / messages * 1e5, "s"),
            "cpu_per_gb": (cpu / (messages * summary["size"]) * 1e9, "s"),
            "p50": (latency["p50"], "ms"),
            "p99": (latency["p99"], "ms"),
            "p999": (latency["p99.9"], "ms"),
        }
        return {name: figures[name] for name in self.figures.split()}


def quorum_1k_w256_librabbitmq(cluster, tool, scale):
    """The row quorum_1k_w256 with another client library: RabbitMQ's C client."""
    before = cluster.cpu_seconds()
    figures = tool.run_librabbitmq(
        ["--publish", cluster.uris[0], "--consume", cluster.uris[1], "--size", 1024, "--window", 256,
         "--seconds", scale.seconds], timeout=scale.seconds + 60)
    cpu = cluster.cpu_seconds() - before
    sent, _ = figures.pop("sent")
    return {**figures, "cpu_per_100k": (cpu / sent * 1e5, "s")}


def work_queue(consumers, cluster, tool, scale):
    """Consumers with a prefetch of 1 take messages from a queue that does not become empty."""
    queue = ["-h", cluster.uris[0], "-u", f"work-{time.monotonic_ns()}", "--quorum-queue", "-f", "persistent",
             "--auto-delete", "false"]
    backlog = int(scale.seconds * 25_000 * consumers ** 0.4)
    tool.run([*queue, "-s", 100, "-c", 2000, "-x", 1, "-y", 0, "-C", backlog], timeout=300)
    # The end of the run leaves gaps: one consumer may get a message while an earlier one is on its way to another.
    summary = tool.run([*queue, "-x", 0, "-y", consumers, "-q", 1, "-z", scale.seconds, "--allow-loss"],
                       timeout=scale.seconds + 120)
    if summary["received"]["total"] >= backlog:
        raise Failed(f"the consumers have emptied the queue of {backlog} messages; the row needs more")
    return {"rate": (summary["received"]["median"], "msg/s")}


def _idle_cpu(cluster, seconds):
    before = cluster.cpu_seconds()
    time.sleep(seconds)
    return (cluster.cpu_seconds() - before) / seconds / len(cluster.nodes) * 100, "% of a core"


def disk_alone(cluster, _tool, scale):
    """The disk without a broker: the limits for the latency of small messages and for the rate of large ones."""
    syncs = disk.sync_seconds(int(2000 * scale.pace))
    nodes = len(cluster.nodes)
    return {"sync_p50": (statistics.median(syncs) * 1e3, "ms"), "sync_p99": (syncs[len(syncs) * 99 // 100] * 1e3, "ms"),
            "mib_per_node": (disk.bytes_per_second(nodes, scale.pace) / nodes / (1 << 20), "MiB/s")}


def idle(cluster, _tool, scale):
    time.sleep(scale.pace)
    cpu = _idle_cpu(cluster, 8 * scale.pace)
    threads = sum(len(os.listdir(f"/proc/{pid}/task")) for pid in cluster.nodes[0].group.pids())
    return {"rss": (cluster.resident_bytes() / (1 << 20), "MiB"), "cpu": cpu, "threads": (threads, "threads")}


def many_queues(factor, cluster, tool, scale):
    """Declares quorum queues one after another. Measures the memory and CPU time that each of them
    needs."""
    queues = factor * scale.queues
    before = cluster.resident_bytes()
    begun = time.monotonic()
    tool.run(["-h", cluster.uris[0], "--quorum-queue", "--queue-pattern", f"many-{factor}-%d",
              "--queue-pattern-from", 1, "--queue-pattern-to", queues, "-x", 1, "-y", 0, "-C",
              1, "-f", "persistent", "--auto-delete", "false"], timeout=600 * factor)
    declared = time.monotonic() - begun
    time.sleep(2 * scale.pace)
    cpu = _idle_cpu(cluster, 8 * scale.pace)
    kib = (cluster.resident_bytes() - before) / queues / 1024
    return {"declare_s": (declared, "s"), "kib_each": (kib, "KiB"), "idle_cpu": cpu}


def backlog_1m(cluster, tool, scale):
    """A queue with many messages. Measures their memory, the time until they are available after a
    restart of all nodes, and the speed of consuming them."""
    queue = ["-u", f"backlog-{time.monotonic_ns()}", "--quorum-queue", "-f", "persistent",
             "--auto-delete", "false"]
    before = cluster.resident_bytes()
    tool.run(["-h", cluster.uris[0], *queue, "-s", 100, "-c", 5000, "-x", 1, "-y", 0, "-C",
              scale.backlog], timeout=600)
    time.sleep(2 * scale.pace)
    taken = (cluster.resident_bytes() - before) / (1 << 20)
    cluster.stop()
    begun = time.monotonic()
    cluster.start()
    first = [*queue, "-x", 0, "-y", 1, "-q", 1, "-D", 1]
    tool.run(["-h", cluster.uris[0], *first], timeout=300)
    restarted = time.monotonic() - begun
    summary = tool.run(["-h", cluster.uris[0], *queue, "-x", 0, "-y", 1, "-q", 2000, "-A", 200, "-D",
                        scale.backlog - 1], timeout=600)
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
             timeout=60)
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


# The prefetch is as large as the largest confirm window of all rows.
_FAST_CONSUMER = "-q 2000 -A 100"
_QUEUES = "--queue-pattern bench-%d --queue-pattern-from 1 --queue-pattern-to {0} -x {0} -y {0}"

# In the order of execution. Rows with little load come first, because brokers clean up for a while after a high load.
ALL = {
    "disk": disk_alone,
    "idle": idle,
    "steady_50": Load("-s 1024 -c 2000 -r 50 -q 500", "rate cpu p50 p99", "end_to_end_ms"),
    "steady_1k": Load("-s 1024 -c 2000 -r 1000 -q 500", "rate cpu p50 p99 p999", "end_to_end_ms"),
    "steady_5k": Load("-s 1024 -c 2000 -r 5000 -q 500", "rate cpu p50 p99 p999", "end_to_end_ms"),
    "steady_5k_100q": Load(f"-s 1024 -c 2000 -r 50 -q 500 {_QUEUES.format(100)}", "rate cpu p50 p99", "end_to_end_ms"),
    "fleet": Fleet("--quorum-queue"),
    "fleet_balanced": Fleet("--quorum-queue --queue-args x-queue-leader-locator=balanced"),
    "fleet_classic": Fleet("--auto-delete false"),
    "sync_confirm": Load("-s 1024 -c 1 -q 10", "rate p50 p99"),
    "prefetch_1": functools.partial(work_queue, 1),
    "prefetch_1_20c": functools.partial(work_queue, 20),
    "sync_100p": Load(f"-s 1024 -c 1 -x 100 {_FAST_CONSUMER}", "confirm_rate p50 p99"),
    "sync_100p_prefetch_1": Load("-s 1024 -c 1 -x 100 -y 20 -q 1", "confirm_rate rate p50 p99"),
    "fleet.search": Fleet("--quorum-queue").capacity,
    "quorum_1k_w256": Load(f"-s 1024 -c 256 {_FAST_CONSUMER}"),
    "quorum_1k_w256.librabbitmq": quorum_1k_w256_librabbitmq,
    "quorum_1k_w2000": Load(f"-s 1024 -c 2000 {_FAST_CONSUMER}"),
    "quorum_16b_w2000": Load(f"-s 16 -c 2000 {_FAST_CONSUMER}"),
    "quorum_64k_w64": Load("-s 65536 -c 64 -q 256", "rate cpu_per_gb p50 p99"),
    "quorum_1m_w8": Load("-s 1048576 -c 8 -q 32", "rate cpu_per_gb p50 p99"),
    "quorum_10q": Load(f"-s 1024 -c 256 {_FAST_CONSUMER} {_QUEUES.format(10)}"),
    "quorum_100q_w32": Load(f"-s 1024 -c 32 {_FAST_CONSUMER} {_QUEUES.format(100)}"),
    "quorum_100q": Load(f"-s 1024 -c 256 {_FAST_CONSUMER} {_QUEUES.format(100)}"),
    "failover_gap": failover_gap,
    "stop_gap": stop_gap,
    "rolling_gap": rolling_gap,
    # These rows leave queues behind: first one with many messages, then many queues, which nodes
    # would have to load at every start.
    "backlog_1m": backlog_1m,
    "queues_1k": functools.partial(many_queues, 1),
    "queues_10k": functools.partial(many_queues, 10),
}

# These rows run only once, because they take long or depend on their own earlier results.
ONCE = {"fleet.search", "queues_1k", "queues_10k", "backlog_1m", "failover_gap", "stop_gap", "rolling_gap"}
