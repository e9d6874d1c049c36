"""The scenarios for a single broker. Each returns the figures of one round."""

import time

from bench.broker.load import Failed

_DRAIN = 60  # Maximum time for receiving the remaining messages, in seconds.


def _run(broker, tool, arguments, seconds):
    """Runs the load tool with a broker. Returns its summary and the CPU time of the broker in
    seconds."""
    before = broker.group.cpu_seconds()
    summary = tool.run(["-h", broker.uri, "-z", seconds, "--drain", _DRAIN, *arguments],
                       timeout=seconds + _DRAIN + 60)
    return summary, broker.group.cpu_seconds() - before


def _latency(summary, which, percentile):
    if summary[which] is None:
        raise Failed(f"nothing was measured: {which}")
    return summary[which][percentile], "ms"


def _throughput(broker, tool, arguments, seconds, latency):
    summary, cpu = _run(broker, tool, arguments, seconds)
    messages = max(summary["received"]["total"] + summary["drained"], 1)
    figures = {
        "rate": (summary["received"]["median"], "msg/s"),
        "sent_rate": (summary["sent"]["median"], "msg/s"),
        "cpu_per_100k": (cpu / messages * 1e5, "s"),
        "p99": _latency(summary, latency, "p99"),
        "p50": _latency(summary, latency, "p50"),
    }
    if latency != "end_to_end_ms":
        figures["end_to_end_p99"] = _latency(summary, "end_to_end_ms", "p99")
    return figures


def transient_16b(broker, tool, scale):
    """One producer and one consumer at full speed, with automatic acks and without confirms."""
    return _throughput(broker, tool, ["-s", 16, "-a"], scale.seconds, "end_to_end_ms")


def transient_1k(broker, tool, scale):
    return _throughput(broker, tool, ["-s", 1024, "-a"], scale.seconds, "end_to_end_ms")


def durable_1k(broker, tool, scale):
    """Persistent messages to a durable queue, with confirms and up to 256 unconfirmed messages."""
    arguments = ["-s", 1024, "-f", "persistent", "-c", 256, "-q", 500, "-A", 50]
    return _throughput(broker, tool, arguments, scale.seconds, "confirm_ms")


def connections_1k(broker, tool, scale):
    """1,000 connections that publish 10 messages per second each, and one consumer."""
    arguments = ["-x", scale.connections, "-y", 1, "-r", 10, "-s", 100, "-a"]
    summary, cpu = _run(broker, tool, arguments, scale.seconds)
    return {
        "p99": _latency(summary, "end_to_end_ms", "p99"),
        "p50": _latency(summary, "end_to_end_ms", "p50"),
        "rate": (summary["received"]["median"], "msg/s"),
        "cpu": (cpu / summary["seconds"] * 100, "% of a core"),
    }


def _milliseconds(*steps):
    begin = time.monotonic()
    for step in steps:
        step()
    return (time.monotonic() - begin) * 1000


def idle_connection(broker, tool, scale):
    """Measures the broker's memory for an idle connection."""
    broker.stop()  # Earlier scenarios must not affect its memory.
    broker.start()
    time.sleep(scale.settling)
    before = broker.group.resident_bytes()
    with tool.hold_idle(broker.uri, scale.idle_connections, seconds=300):
        time.sleep(scale.settling)
        after = broker.group.resident_bytes()
    return {"kib": ((after - before) / scale.idle_connections / 1024, "KiB")}


def start(broker, _tool, scale):
    """Measures the time from the start command until the server answers a protocol header, with an
    empty folder. Also measures its idle memory."""
    broker.stop()
    broker.wipe()
    took = _milliseconds(broker.launch, broker.await_amqp)
    time.sleep(2 * scale.settling)
    return {
        "ms": (took, "ms"),
        "rss": (broker.group.resident_bytes() / (1 << 20), "MiB"),
    }


def restart(broker, _tool, _scale):
    """The same with the data of earlier scenarios."""
    broker.stop()
    return {"ms": (_milliseconds(broker.launch, broker.await_amqp), "ms")}


def handshake(broker, _tool, _scale):
    """Measures how long a new connection waits for the server's first frame."""
    waits = sorted(_milliseconds(broker.await_amqp) for _ in range(20))
    return {"ms": (waits[len(waits) // 2], "ms")}


# In the order of execution.
ALL = {
    "start": start,
    "idle_connection": idle_connection,
    "transient_16b": transient_16b,
    "transient_1k": transient_1k,
    "durable_1k": durable_1k,
    "connections_1k": connections_1k,
    "handshake": handshake,
    "restart": restart,
}

# Figures with names that differ from SCENARIO.KEY.
NAMES = {("start", "rss"): "idle.rss"}

# For these figures, the ratio to the other broker is printed.
RATIOS = {("transient_16b", "rate"), ("transient_1k", "rate"), ("durable_1k", "rate")}
