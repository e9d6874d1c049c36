"""Free TCP ports."""

import contextlib
import pathlib
import random
import socket

_reservations = []


def free_port():
    """Returns a free port on loopback. No other call returns it while this process runs, in any process.

    The port is not in the range for client connections: otherwise a client could take it while its server is down."""
    first_of_clients = int(pathlib.Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split()[0])
    while True:
        port = random.SystemRandom().randrange(10_000, max(first_of_clients, 20_000))
        if reserve(port):
            with contextlib.suppress(OSError), socket.socket() as probe:
                probe.bind(("127.0.0.1", port))
                return port


def reserve(port):
    """Returns whether the port was not reserved yet. The lock is an abstract socket, which ends with its process."""
    lock = socket.socket(socket.AF_UNIX)
    try:
        lock.bind(f"\0warren-test-port-{port}")
    except OSError:
        lock.close()
        return False
    _reservations.append(lock)
    return True
