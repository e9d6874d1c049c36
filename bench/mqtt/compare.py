"""Measures MQTT, and compares it with that of other brokers: ./dev bench mqtt --against rabbitmq mosquitto.

The load tool runs on the same machine. While one broker is measured, the others are stopped with SIGSTOP. Prints lines
`figure NAME VALUE UNIT`, a table, and a line for each aim. Progress goes to stderr.
"""

import concurrent.futures
import contextlib
import dataclasses
import resource
import statistics
import sys
import time

from bench.broker.comparing import new_parser, run_and_clean_up
from bench.broker.load import Failed, LoadTool
from bench.cluster.clusters import Cluster, RabbitMqCluster, WarrenCluster
from bench.cluster.compare import measure, report
from tests.harness import mqtt
from tests.harness.mosquitto import Mosquitto
from tests.harness.ports import free_port
from tests.harness.rabbitmq import RabbitMq
from tests.harness.warren import Node

_WARREN = "mqtt"  # The first part of the names of Warren's figures.
_STORED = ("-f", "persistent")
_QUORUM = {"mqtt.durable_queue_type": "quorum"}


@dataclasses.dataclass
class Scale:
    seconds: float = 4
    rounds: int = 3
    subscribers: int = 1000
    publishers: int = 10_000
    sessions: int = 100
    idle: int = 15_000
    offline: int = 20_000
    reconnecting: int = 10_000
    retained: int = 100_000
    pace: float = 1  # The factor for pauses.


TINY = Scale(seconds=0.3, rounds=1, subscribers=3, publishers=3, sessions=2, idle=10, offline=10, reconnecting=10,
             retained=100, pace=0.05)


def _uris(nodes):
    return ",".join(f"mqtt://guest:guest@127.0.0.1:{node.mqtt_port}" for node in nodes)


def _flow(cluster, tool, scale, *arguments):
    """Returns the received messages per second, and the nodes' CPU time for 100,000 of them. The clients need CPU
    time for connecting, so the measurement begins with the first line of the tool."""
    marks = []

    def wait():
        marks.append((time.monotonic(), cluster.cpu_seconds()))
        time.sleep(scale.seconds)
        marks.append((time.monotonic(), cluster.cpu_seconds()))

    summary = tool.run_during(["--uris", _uris(cluster.nodes), "-s", 100, "-b", 0, *arguments], wait)
    rate = summary["received"]["total"] / summary["seconds"]
    if not rate or summary["nacked"]["total"]:
        raise Failed(f"{summary['received']['total']} messages have arrived, and {summary['nacked']['total']} were refused")
    (begun, cpu_before), (ended, cpu) = marks
    return {"rate": (rate, "msg/s"), "cpu_per_100k": (max(cpu - cpu_before, 0.001) / (ended - begun) / rate * 1e5, "s")}


def _with_qos_0(publishers, subscribers, offered):
    """`offered` is the number of deliveries per second that the publishers ask for. A broker may drop what exceeds its
    speed. Without this limit, a fast broker would spend its time on messages that it drops."""
    def row(cluster, tool, scale):
        writers, readers = publishers(scale), subscribers(scale)
        rate = offered * scale.pace ** 2 / writers / readers
        return _flow(cluster, tool, scale, "-x", writers, "-y", readers, "-r", rate, "--allow-loss", "--drain", 0.1)
    return row


def _with_sessions(cluster, tool, scale, qos):
    return _flow(cluster, tool, scale, "--mqtt-qos", qos, *_STORED, "-x", scale.sessions, "-y", scale.sessions,
                 "--queue-pattern", "devices/%d", "--queue-pattern-from", 1, "--queue-pattern-to", scale.sessions)


def _qos_2(cluster, tool, scale):
    own, usual = (_with_sessions(cluster, tool, scale, qos) for qos in (2, 1))
    return own | {"ratio": (own["rate"][0] / usual["rate"][0], "times")}


def _growth(cluster, scale, count, change):
    """Returns the memory for each of `count` things that exist during the context `change`, on the first node."""
    group = cluster.nodes[0].group
    time.sleep(2 * scale.pace)
    before = group.resident_bytes()
    with change:
        time.sleep(2 * scale.pace)
        return {"kib": ((group.resident_bytes() - before) / count / 1024, "KiB")}


def _hold(tool, nodes, count, *arguments):
    return tool.hold_idle(_uris(nodes[:1]), count, 600, "-b", "0", *arguments)


def _idle(cluster, tool, scale):
    @contextlib.contextmanager
    def on_each_node():
        with contextlib.ExitStack() as stack:
            for node in cluster.nodes:
                stack.enter_context(_hold(tool, [node], scale.idle, "--id", node.name))
            yield
    return _growth(cluster, scale, scale.idle, on_each_node())


def _offline(cluster, tool, scale):
    @contextlib.contextmanager
    def leave_sessions():
        for part in range(10):
            with _hold(tool, cluster.nodes[part % 3:], scale.offline // 10, *_STORED, "--mqtt-qos", "1", "--auto-delete",
                       "false", "--id", f"offline{part}"):
                pass
        yield
    return _growth(cluster, scale, scale.offline, leave_sessions())


def _reconnect(cluster, tool, scale):
    kinds = (("--id", "clean"), ("--id", "stored", *_STORED, "--mqtt-qos", "1", "--auto-delete", "false"))
    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor() as pool:
        def connect(nodes):
            held = (_hold(tool, [node], scale.reconnecting // 2, *kind) for node, kind in zip(nodes, kinds))
            list(pool.map(stack.enter_context, held))

        connect(cluster.nodes[:1] * 2)
        cluster.await_caught_up("mqtt-subscription-stored-idle0-0qos1")
        cluster.kill(0)
        begun = time.monotonic()
        connect(cluster.nodes[1:])
        return {"s": (time.monotonic() - begun, "s")}


def _retained(cluster, _tool, scale):
    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor() as pool:
        writer, reader, other = (stack.enter_context(mqtt.Client(node.mqtt_port, login=node.login))
                                 for node in (cluster.nodes[1], cluster.nodes[0], cluster.nodes[0]))
        writer.send(b"".join(writer.encode_publish(f"state/{n}", bytes(100), retain=True) for n in range(scale.retained)))
        writer.publish("end")
        other.subscribe("$echo", 0)

        def read():
            begun = time.monotonic()
            reader.subscribe("#", 0)
            if len({reader.next().topic for _ in range(scale.retained)}) < scale.retained:
                raise Failed("a retained message has arrived twice")
            return time.monotonic() - begun

        reading, longest = pool.submit(read), 0
        while not longest or not reading.done():
            begun = time.monotonic()
            other.publish("$echo", qos=0)
            other.next()
            longest = max(longest, time.monotonic() - begun)
            time.sleep(0.005)
        return {"s": (reading.result(), "s"), "wait.ms": (1000 * longest, "ms")}


_SINGLE_ROWS = {"pair": _with_qos_0(lambda _: 1, lambda _: 1, 1_000_000),
                "fan_out": _with_qos_0(lambda _: 1, lambda scale: scale.subscribers, 1_000_000),
                "fan_in": _with_qos_0(lambda scale: scale.publishers, lambda _: 1, 200_000)}
_CLUSTER_ROWS = {"qos1": lambda *arguments: _with_sessions(*arguments, 1)}
# Each has a new cluster of Warren, because a node reuses its memory.
_OWN_ROWS = {"qos2": _qos_2, "idle": _idle, "offline": _offline, "retained": _retained, "reconnect": _reconnect}
_AIMS = {**dict.fromkeys((f"{row}.rate" for row in _SINGLE_ROWS), "at least 4 times RabbitMQ's, and at least Mosquitto's"),
         "qos1.rate": "at least 4 times RabbitMQ's", "qos2.ratio": "at least 0.3", "idle.kib": "at most 6",
         "offline.kib": "at most 16", "reconnect.s": "at most 15", "retained.s": "at most 5", "retained.wait.ms": "at most 100"}


def _with_mqtt(name, cluster):
    cluster.name = name
    for node in cluster.nodes:
        if not isinstance(node, Mosquitto):
            node.mqtt_port = free_port()
            node.settings |= _QUORUM | {"mqtt.listeners.tcp.1": f"127.0.0.1:{node.mqtt_port}"}
        if name == _WARREN:
            node.settings["warren.plugins.rabbitmq_mqtt"] = "true"
    return cluster


_SINGLES = {_WARREN: lambda: Cluster([Node(as_installed=True)]), "mosquitto": lambda: Cluster([Mosquitto()]),
            "rabbitmq": lambda: Cluster([RabbitMq(as_installed=True, plugins=["rabbitmq_mqtt"])])}
_CLUSTERS = {_WARREN: WarrenCluster, "rabbitmq": lambda: RabbitMqCluster(plugins=["rabbitmq_mqtt"])}


def parse(arguments):
    parser = new_parser("mqtt", __doc__, compares=False)
    parser.add_argument("--against", nargs="+", default=[], choices=["rabbitmq", "mosquitto"], help="also measure these brokers")
    parser.add_argument("--only", nargs="+", choices=[*_SINGLE_ROWS, *_CLUSTER_ROWS, *_OWN_ROWS], help="measure only these rows")
    parser.add_argument("--rounds", type=int, default=Scale.rounds, help="number of runs (default: %(default)s)")
    parser.add_argument("--seconds", type=float, default=Scale.seconds, help="duration of each run (default: %(default)s)")
    parser.add_argument("--tiny", action="store_true", help="only check that the comparison works, with short runs")
    return parser.parse_args(arguments)


def run(options, _stack):
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    scale, tool = TINY if options.tiny else Scale(seconds=options.seconds, rounds=options.rounds), LoadTool()
    names = [_WARREN, *options.against]
    own = [_OWN_ROWS] if options.tiny else [{name: row} for name, row in _OWN_ROWS.items()]
    parts = [(_SINGLES, _SINGLE_ROWS), (_CLUSTERS, _CLUSTER_ROWS), *(({_WARREN: WarrenCluster}, rows) for rows in own)]
    rounds, failures = {}, []
    for brokers, rows in parts:
        if not (rows := {name: row for name, row in rows.items() if name in (options.only or rows)}):
            continue
        with contextlib.ExitStack() as stack:
            clusters = [stack.enter_context(_with_mqtt(name, brokers[name]())) for name in names if name in brokers]
            more_rounds, more_failures = measure(clusters, tool, scale, rows, once=set(_OWN_ROWS) - {"qos2"})
        rounds, failures = rounds | more_rounds, failures + more_failures
    report(names, rounds, failures)
    for (row, key, unit), values in rounds.items():
        if f"{row}.{key}" in _AIMS and _WARREN in values:
            print(f"{_WARREN}.{row}.{key}: {statistics.median(values[_WARREN]):.6g} {unit} (aim: {_AIMS[f'{row}.{key}']})")
    return [f"{cluster}.{row}" for cluster, row in failures]


if __name__ == "__main__":
    sys.exit(run_and_clean_up(run, parse(sys.argv[1:])))
