"""The rows that compare rates. Each returns the figures of one round."""

import dataclasses

from bench.broker.load import Failed
from bench.cluster import disk
from bench.streams.streams import PROTOCOLS, Stream

_KIB = 1024
_RETENTION = {"max-length-bytes": 1_000_000_000}


def prepare(cluster, tool, scale, rows):
    """Creates the streams of these rows, in `cluster.streams`.

    The last one gets more messages than Warren's write-ahead log holds. So readers get messages from the files of their
    stream, as for most of a large stream. Publishers pay for moving earlier messages there."""
    cluster.streams = {}
    read = {row.stream for row in rows.values() if isinstance(row, Read)}
    for name, window in (("small_chunks", 1), ("backlog", None), ("published", None)):
        if name in read or name == "published":
            stream = cluster.streams[name] = Stream(cluster, name, {} if name in read else _RETENTION)
            tool.run([*stream.publisher("stream", _KIB, window), "-C", getattr(scale, name)], timeout=300)
    disk.sync(cluster)


def _figures(messages, seconds, cpu, tool_cpu):
    if messages == 0 or seconds == 0:
        raise Failed(f"nothing was measured: {messages} messages in {seconds} s")
    return {"rate": (messages / seconds, "msg/s"), "cpu_per_100k": (cpu / messages * 1e5, "s"),
            "tool_limit": (messages / max(tool_cpu, 0.001), "msg/s")}


@dataclasses.dataclass(frozen=True)
class Publish:
    protocol: str
    size: int
    aim: float  # The factor over RabbitMQ's rate.

    def __call__(self, cluster, tool, scale):
        publisher = cluster.streams["published"].publisher(self.protocol, self.size)
        cpu, moved = cluster.cpu_seconds(), disk.moved_bytes(cluster)
        summary = tool.run([*publisher, "-z", scale.seconds], timeout=scale.seconds + 60)
        cpu, moved = cluster.cpu_seconds() - cpu, disk.moved_bytes(cluster) - moved
        disk.sync(cluster)
        if summary["nacked"]["total"]:
            raise Failed(f"{summary['nacked']['total']} messages were refused")
        # All sent messages are confirmed, some of them after the measured time.
        sent = summary["sent"]["total"]
        figures = _figures(sent, summary["seconds"] + summary["drain_seconds"], cpu, summary["cpu_seconds"])
        figures["disk_limit"] = (scale.disk_speed / max(moved / sent, self.size * len(cluster.nodes)), "msg/s")
        return figures


@dataclasses.dataclass(frozen=True)
class Read:
    """Reads a stream from its beginning, again and again until the time is over."""

    protocol: str
    stream: str  # Also the name of its length in the scale.
    consumers: int
    aim: float

    def __call__(self, cluster, tool, scale):
        consumers = cluster.streams[self.stream].consumers(self.protocol, self.consumers, "first")
        messages = seconds = tool_cpu = 0
        cpu = cluster.cpu_seconds()
        while seconds < 0.9 * scale.seconds or messages == 0 and seconds < 60:
            # A short limit would end each attempt before its first message.
            limit = max(scale.seconds - seconds, 1)
            summary = tool.run([*consumers, "-D", getattr(scale, self.stream), "-z", limit], timeout=limit + 60)
            messages += summary["received"]["total"]
            seconds += max(summary["seconds"], 0.001)
            tool_cpu += summary["cpu_seconds"]
        return _figures(messages, seconds, cluster.cpu_seconds() - cpu, tool_cpu)


_AIMS = {"amqp": 3, "stream": 1}
_READ_AIMS = {"amqp": 3, "stream": 1.2}

# In the order of execution. Reading comes first, because brokers clean up for a while after publishing.
ALL = {
    **{f"read.1k.{each}": Read(each, "backlog", 1, _READ_AIMS[each]) for each in PROTOCOLS},
    **{f"read.1k.10_consumers.{each}": Read(each, "backlog", 10, _READ_AIMS[each]) for each in PROTOCOLS},
    **{f"read.small_chunks.{each}": Read(each, "small_chunks", 1, 2) for each in PROTOCOLS},
    **{f"publish.100b.{each}": Publish(each, 100, _AIMS[each]) for each in PROTOCOLS},
    **{f"publish.1k.{each}": Publish(each, _KIB, _AIMS[each]) for each in PROTOCOLS},
}
