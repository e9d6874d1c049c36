"""The rows with many slow queues. Each queue has a consumer, and a publisher that waits for each confirm."""

import dataclasses
import math
import statistics
import time

from bench.broker.load import Failed

_QUEUES = 200
_RATE = 5  # Messages per second and queue.
_P99_MS_MAX = 50
_DOUBLINGS_MAX = 8
_BISECTIONS = 3


@dataclasses.dataclass(frozen=True)
class Fleet:
    """`arguments` choose the kind of the queues. They are declared on the first node, and clients use all nodes."""

    arguments: str

    def __call__(self, cluster, tool, scale):
        used = {}

        def measure():
            time.sleep(scale.pace)
            begun, cpu, wake_ups = time.monotonic(), cluster.cpu_seconds(), cluster.wake_ups()
            time.sleep(scale.seconds)
            used.update(cpu=cluster.cpu_seconds() - cpu, wake_ups=cluster.wake_ups() - wake_ups,
                        seconds=time.monotonic() - begun)

        summary = tool.run_during(self._load(cluster, scale, _RATE), measure)
        rate, latency = summary["confirmed"]["median"], summary["confirm_ms"]
        if not rate:
            raise Failed("nothing was measured: no message was confirmed")
        return {"rate": (rate, "msg/s"), "cpu": (used["cpu"] / used["seconds"] * 100, "% of a core"),
                "p50": (latency["p50"], "ms"), "p99": (latency["p99"], "ms"),
                "wake_ups": (used["wake_ups"] / used["seconds"] / rate, "per message")}

    def capacity(self, cluster, tool, scale):
        """Searches the highest rate whose p99 stays below the limit, to within a tenth. 0: even 1 msg/s is too much.

        The p99 is that of the median second, without the first seconds, in which each queue gets its first message."""
        best = 0
        warm_up = 2 if scale.pace == 1 else 0

        def holds(rate):
            nonlocal best
            seconds = scale.seconds + warm_up
            summary = tool.run([*self._load(cluster, scale, rate), "-z", seconds], timeout=seconds + 300)
            confirmed = summary["confirmed"]["median"]
            p99s = [each["confirm_p99_ms"] or math.inf for each in summary["intervals"][warm_up:]]
            if not p99s or statistics.median(p99s) >= _P99_MS_MAX:
                return False
            best = max(best, confirmed)
            return confirmed >= 0.9 * rate * _queues(scale)

        low = 1
        if holds(low) and scale.pace == 1:  # A tiny run does not search.
            while low < 2 ** _DOUBLINGS_MAX and holds(2 * low):
                low *= 2
            high = 2 * low
            for _ in range(_BISECTIONS):
                middle = (low * high) ** 0.5
                low, high = (middle, high) if holds(middle) else (low, middle)
        return {"capacity": (best, "msg/s")}

    def _load(self, cluster, scale, rate):
        queues = _queues(scale)
        return ["--uris", ",".join(cluster.uris), "-f", "persistent", "-s", 1024, "-c", 1, "-q", 100, "-r", rate,
                "--queue-pattern", f"fleet-{time.monotonic_ns()}-%d", "--queue-pattern-from", 1,
                "--queue-pattern-to", queues, "-x", queues, "-y", queues, *self.arguments.split()]


def _queues(scale):
    return min(_QUEUES, scale.queues)
