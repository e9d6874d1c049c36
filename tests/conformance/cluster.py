"""One node, or a cluster of three nodes behind one address, like behind a load balancer."""

import contextlib
import itertools
import socket
import threading

from tests.harness.ports import free_port
from tests.harness.warren import Cluster, Node

NODES = ("a", "b", "c")
# The environment variable for each port of clients, and the key that configures it.
_LISTENERS = {"AMQP_TLS_PORT": "listeners.ssl.default",
              "MQTT_PORT": "mqtt.listeners.tcp.1", "MQTT_TLS_PORT": "mqtt.listeners.ssl.1",
              "WEB_MQTT_PORT": "web_mqtt.tcp.listener", "WEB_MQTT_TLS_PORT": "web_mqtt.ssl.listener",
              "STOMP_PORT": "stomp.listeners.tcp.1", "STOMP_TLS_PORT": "stomp.listeners.ssl.1",
              "STREAM_PORT": "stream.listeners.tcp.1", "STREAM_TLS_PORT": "stream.listeners.ssl.1",
              "WEB_AMQP_PORT": "web_amqp.tcp.listener", "WEB_AMQP_TLS_PORT": "web_amqp.ssl.listener",
              "WEB_STOMP_PORT": "web_stomp.tcp.listener", "WEB_STOMP_TLS_PORT": "web_stomp.ssl.listener"}


@contextlib.contextmanager
def started(first, tls):
    """Runs a new cluster during the block, or one node if `first` is None. Yields the environment
    variables for its ports. Each port for clients serves all nodes: the first connection goes to node
    number `first`, and every other one to the following node. `tls` contains the nodes' settings for
    TLS. In a cluster, queues are quorum queues where possible."""
    settings = {f"warren.plugins.rabbitmq_{name}": "true" for name in ("web_amqp", "web_mqtt", "web_stomp", "stream")} | tls
    if first is None:
        server = Node(settings=settings, management=True, metrics=True)
        nodes = [server]
    else:
        server = Cluster(NODES, {"default_queue_type": "quorum", "mqtt.durable_queue_type": "quorum", **settings},
                         management=True, metrics=True)
        nodes = [server[name] for name in NODES[first:] + NODES[:first]]
    ports = {variable: [free_port() for _ in nodes] for variable in _LISTENERS}
    for variable, key in _LISTENERS.items():
        for node, port in zip(nodes, ports[variable]):
            node.settings[key] = f"127.0.0.1:{port}"
    ports["AMQP_PORT"] = [node.port for node in nodes]
    known = {"MANAGEMENT_PORT": str(nodes[0].management_port), "WARREN_NODES": ":".join(node.data for node in nodes),
             "METRICS_PORTS": ":".join(str(node.metrics_port) for node in nodes)}
    with server, contextlib.ExitStack() as stack:
        for variable, own in ports.items():
            targets = [("127.0.0.1", port) for port in own]
            known[variable] = str(own[0] if first is None else stack.enter_context(_balanced(targets))[1])
        yield known


@contextlib.contextmanager
def _balanced(targets):
    """Yields an address that forwards connections to `targets` in turn."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=_accept, args=(listener, itertools.cycle(targets)),
                         daemon=True).start()
        try:
            yield listener.getsockname()
        finally:
            listener.shutdown(socket.SHUT_RDWR)  # Ends the pending accept(); close() would not.


def _accept(listener, targets):
    while True:
        try:
            client, _ = listener.accept()
        except OSError:
            return
        ends = client, socket.create_connection(next(targets))
        for end in ends:
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for source, sink in (ends, ends[::-1]):
            threading.Thread(target=_pass_on, args=(source, sink), daemon=True).start()


def _pass_on(source, sink):
    """Forwards data until `source` closes its side. If one connection breaks, closes both."""
    try:
        while data := source.recv(1 << 16):
            sink.sendall(data)
        sink.shutdown(socket.SHUT_WR)
    except OSError:
        for end in (source, sink):
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)
