"""The rows about a large stream and many streams. Each needs a new cluster, and yields (name, value, unit)."""

import asyncio
import datetime
import shutil
import statistics
import time

from bench.broker.load import Failed
from bench.cluster import disk
from bench.streams.streams import PROTOCOLS, Stream, on_connection
from tests.harness.waiting import await_that

_KIB, _MIB = 1 << 10, 1 << 20
_SEGMENTS = 10
_LOG_MESSAGES = 500_000  # More than the write-ahead log holds.
_CONNECTIONS = 12

# The highest values that are acceptable.
AIMS = {"write_amplification": 2.1, "rss": 32, "restart.s": 2, "subscribe.offset.worst": 50, "subscribe.time.worst": 50,
        "idle.kib": 16}


def _settled_memory(cluster, scale):
    """A node returns free memory to the system when it is quiet."""
    time.sleep(6 * scale.pace)
    return cluster.resident_bytes()


def large(cluster, tool, scale):
    size = scale.large * _KIB
    needed = len(cluster.nodes) * size * 1.3
    if shutil.disk_usage(cluster.nodes[0].folder).free < needed:
        raise Failed(f"the row needs {needed / 1e9:.0f} GB in {cluster.nodes[0].folder.parent}; set TMPDIR")
    idle = _settled_memory(cluster, scale)
    stream = Stream(cluster, "large", {"stream-max-segment-size-bytes": size // _SEGMENTS})
    begun = time.time()
    yield from _fill(cluster, tool, stream, scale.large)
    ended = time.time()
    yield "rss.under_load", (cluster.resident_bytes() - idle) / _MIB, "MiB"
    yield "rss", (_settled_memory(cluster, scale) - idle) / _MIB, "MiB"
    yield "restart.s", _restart(cluster, tool, stream), "s"
    shares = [number / scale.positions for number in range(scale.positions)]
    times = [datetime.datetime.fromtimestamp(begun + share * (ended - begun), datetime.timezone.utc) for share in shares]
    yield from _subscribe(cluster, tool, stream, "offset", [int(share * scale.large) for share in shares])
    yield from _subscribe(cluster, tool, stream, "time", [each.isoformat() for each in times])
    yield "rss.after_restart", (_settled_memory(cluster, scale) - idle) / _MIB, "MiB"
    yield from _retention(cluster, tool, stream, scale, size // _SEGMENTS)


def _fill(cluster, tool, stream, messages):
    """The first messages fill the write-ahead log. From then on, each new message makes an old one leave the log."""
    first = min(messages // 2, _LOG_MESSAGES)
    tool.run([*stream.publisher("stream", _KIB), "-C", first], timeout=600)
    before = disk.written_bytes(cluster)
    summary = tool.run([*stream.publisher("stream", _KIB), "-C", messages - first], timeout=3000)
    if summary["nacked"]["total"]:
        raise Failed(f"{summary['nacked']['total']} messages were refused")
    yield "fill.rate", summary["confirmed"]["mean"], "msg/s"
    if written := disk.written_bytes(cluster) - before:
        yield "write_amplification", written / len(cluster.nodes) / ((messages - first) * _KIB), "times"


def _restart(cluster, tool, stream):
    """Returns the time from the start of all nodes until the stream has confirmed a message and delivered one."""
    cluster.stop()
    begun, failures = time.monotonic(), []
    cluster.start()

    def works():
        try:
            return (tool.run([*stream.publisher("stream", _KIB), "-C", 1], timeout=60)["nacked"]["total"] == 0
                    and tool.run([*stream.consumers("stream", 1, "last"), "-D", 1], timeout=60))
        except Failed as failure:
            failures.append(failure)
            return False

    await_that(works, lambda: f"the stream works after a restart: {failures[-1:]}", error=Failed)
    return time.monotonic() - begun


def _subscribe(cluster, tool, stream, kind, starts):
    """Measures the time from a subscription to its first message. No file is in the page cache."""
    waits = []
    for start in starts:
        for protocol in PROTOCOLS:
            disk.drop_cache(cluster)
            waits.append(tool.run([*stream.consumers(protocol, 1, start), "-D", 1], timeout=60)["seconds"] * 1000)
    yield f"subscribe.{kind}.median", statistics.median(waits), "ms"
    yield f"subscribe.{kind}.worst", max(waits), "ms"


def _retention(cluster, tool, stream, scale, kept_bytes):
    """Measures the longest wait for a confirm under a light load: first as it is, then while a policy deletes most of
    the stream."""
    publisher = [*stream.publisher("stream", _KIB), "-r", 1000]
    usual = tool.run([*publisher, "-z", 3 * scale.pace], timeout=120)
    before = disk.used_bytes(cluster)

    def delete():
        cluster.nodes[0].ctl("set_policy", "short", f"^{stream.name}$", f'{{"max-length-bytes": {kept_bytes}}}',
                             "--apply-to", "streams")
        await_that(lambda: stream.first_offset() > 0, "retention has deleted messages", every=0.1, error=Failed)
        time.sleep(3 * scale.pace)  # Files are removed afterwards.

    during = tool.run_during(publisher, delete)
    yield "retention.freed", (before - disk.used_bytes(cluster)) / len(cluster.nodes) / 1e9, "GB"
    yield "retention.confirm_wait.worst", during["confirm_ms"]["max"], "ms"
    yield "retention.confirm_wait.worst_before", usual["confirm_ms"]["max"], "ms"


def idle(cluster, _tool, scale):
    """Each stream has one message, and a replica on every node."""
    names = iter(range(scale.streams))

    async def create(connection):
        confirms = asyncio.Queue()
        connection.on_confirm = confirms.put_nowait
        for number in names:
            await connection.create(f"idle-{number}", {"initial-cluster-size": len(cluster.nodes)})
            await connection.declare_publisher(f"idle-{number}")
            connection.publish([(1, bytes(100))])
            try:
                await asyncio.wait_for(confirms.get(), 60)
            except TimeoutError:
                connection.check()
                raise Failed(f"'idle-{number}' has not confirmed its message") from None
            await connection.delete_publisher()

    async def create_all():
        nodes = cluster.nodes
        await asyncio.gather(*(on_connection(nodes[number % len(nodes)], create) for number in range(_CONNECTIONS)))

    before = _settled_memory(cluster, scale)
    begun = time.monotonic()
    asyncio.run(create_all())
    yield "idle.create_s", time.monotonic() - begun, "s"
    yield "idle.kib", (_settled_memory(cluster, scale) - before) / scale.streams / _KIB, "KiB"
    cpu, seconds = cluster.cpu_seconds(), 3 * scale.pace
    time.sleep(seconds)
    yield "idle.cpu", (cluster.cpu_seconds() - cpu) / seconds / len(cluster.nodes) * 100, "% of a core"


ALL = {"large": large, "idle": idle}
