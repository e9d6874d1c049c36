"""A cluster of three nodes behind one address, like behind a load balancer."""

import contextlib
import itertools
import socket
import threading

from tests.harness.ports import free_port
from tests.harness.warren import Cluster

NODES = ("a", "b", "c")


@contextlib.contextmanager
def started(first, tls):
    """Runs a new cluster during the block. Yields a port for AMQP and one for TLS, each for all
    nodes. The first connection goes to node number `first`, and every other one to the following
    node. `tls` contains the nodes' settings for TLS. Queues are quorum queues where possible."""
    nodes = Cluster(NODES, {"default_queue_type": "quorum", **tls})
    tls_ports = {name: free_port() for name in NODES}
    for name, port in tls_ports.items():
        nodes[name].settings["listeners.ssl.default"] = f"127.0.0.1:{port}"
    order = NODES[first:] + NODES[:first]
    with nodes, _balanced([("127.0.0.1", nodes[name].port) for name in order]) as address, \
            _balanced([("127.0.0.1", tls_ports[name]) for name in order]) as tls_address:
        yield address[1], tls_address[1]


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
