"""Tests that strangers keep nobody out of any port, and that all ports survive a lack of descriptors."""

import contextlib
import json
import os
import resource
import socket
import time
import unittest

from chaos.hosts import http2
from tests.harness import http_client
from tests.harness.sites import Sites
from tests.harness.stream_app import StreamApp
from tests.harness.waiting import TIMEOUT, await_that
from tests.harness.warren import Node

_DESCRIPTORS = 400
_ATTEMPTS_SECONDS = 2  # A standby tries to connect more often. Nothing shows an attempt that waits.
_PATIENT = {"handshake_timeout": "5m", "management.tcp.request_timeout": "5m"}


def _port_of(address):
    return int(address.rsplit(":", 1)[1])


def _connect(target, source="127.0.0.2"):
    """`target` is a port, or the path of a Unix socket."""
    if isinstance(target, int):
        return socket.create_connection(("127.0.0.1", target), TIMEOUT, (source, 0))
    connection = socket.socket(socket.AF_UNIX)
    connection.connect(target)
    return connection


@contextlib.contextmanager
def _strangers(target, source="127.0.0.2"):
    with contextlib.ExitStack() as crowd:
        for _ in range(_DESCRIPTORS):
            with contextlib.suppress(ConnectionError):  # The node may reset it at once.
                crowd.enter_context(_connect(target, source))
        yield


def _works(action):
    try:
        action()
    except Exception:  # noqa: BLE001 - each kind of client has its own errors
        return False
    return True


@contextlib.contextmanager
def _with_free_descriptors(node, count):
    pid = node.group.process.pid
    free = sorted(set(range(_DESCRIPTORS)) - set(map(int, os.listdir(f"/proc/{pid}/fd"))))
    before = resource.prlimit(pid, resource.RLIMIT_NOFILE)
    resource.prlimit(pid, resource.RLIMIT_NOFILE, (free[count], before[1]))
    try:
        yield
    finally:
        resource.prlimit(pid, resource.RLIMIT_NOFILE, before)


class OutgoingConnectionsTest(unittest.TestCase):
    def test_shovels_leave_the_reserved_descriptors(self):
        node = Node()
        node.command[:0] = ("prlimit", f"--nofile={_DESCRIPTORS}")
        self.enterContext(node)
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=_DESCRIPTORS))
        uri = f"amqp://127.0.0.1:{silent.getsockname()[1]}"
        value = {"src-uri": uri, "src-queue": "a", "dest-uri": uri, "dest-queue": "b"}
        definitions = node.folder / "shovels.json"
        definitions.write_text(json.dumps({"parameters": [
            {"vhost": "/", "component": "shovel", "name": f"s{number}", "value": value}
            for number in range(_DESCRIPTORS)]}))
        node.ctl("import_definitions", definitions)
        await_that(lambda: "too few file descriptors" in node.ctl("shovel_status", "--formatter", "json"),
                   "a shovel is refused")
        self.assertLess(len(os.listdir(f"/proc/{node.group.process.pid}/fd")), _DESCRIPTORS - 50)

    def test_a_shovel_connects_while_clients_have_all_their_descriptors(self):
        node = Node()
        node.command[:0] = ("prlimit", f"--nofile={_DESCRIPTORS}")
        self.enterContext(node)
        server = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        server.settimeout(TIMEOUT)
        clients = []
        self.assertFalse(all(_works(lambda: clients.append(node.client())) for _ in range(_DESCRIPTORS)))
        uri = f"amqp://127.0.0.1:{server.getsockname()[1]}"
        node.ctl("set_parameter", "shovel", "s",
                 json.dumps({"src-uri": uri, "src-queue": "a", "dest-uri": uri, "dest-queue": "b"}))
        server.accept()[0].close()


class ListenersTest(unittest.TestCase):
    def start_sites(self):
        self.sites = Sites(settings=_PATIENT, management=True, streams=True, metrics=True)
        for node in self.sites.nodes:
            node.command[:0] = ("prlimit", f"--nofile={_DESCRIPTORS}")
        self.enterContext(self.sites)
        self.node = node = self.sites.east.node
        self.targets = {"amqp": node.port, "stream": node.stream_port, "management": node.management_port,
                        "metrics": node.metrics_port, "peers": _port_of(node.peer_address),
                        "sites": _port_of(self.sites.east.addresses[0]), "admin": os.path.join(node.data, "admin.sock")}

    def await_service(self):
        """The node may still be busy with the strangers, but must admit others before these time out."""
        node = self.node
        for what, action in (("AMQP", lambda: node.client().close()), ("streams", lambda: StreamApp(node).close()),
                             ("HTTP", lambda: node.api("GET", "/whoami")),
                             ("metrics", lambda: http_client.request(node.metrics_port, "/health/live")),
                             ("warrenctl", lambda: node.ctl("list_users", "--timeout", "5"))):
            await_that(lambda action=action: _works(action), f"{what} works")

    def await_new_link(self):
        self.sites.west.node.restart()
        self.sites.await_copy()

    def test_silent_connections_keep_nobody_out(self):
        self.start_sites()
        for name, target in self.targets.items():
            with self.subTest(name), _strangers(target):
                self.await_service()
                if name == "sites":
                    self.await_new_link()

    def test_silent_connections_make_room_for_their_own_address(self):
        node = self.enterContext(Node(settings=_PATIENT | {"warren.half_open_max_per_address": 8}))
        with _strangers(node.port, source="127.0.0.1"):
            await_that(lambda: _works(node.client), "a client logs in")

    def test_the_port_for_nodes_stops_reading_from_a_stranger_with_many_frames(self):
        node = self.enterContext(Node(peers=True))

        def is_answered(frames):
            heard = b""
            with _connect(_port_of(node.peer_address)) as stranger, contextlib.suppress(ConnectionError):
                stranger.sendall(http2.goodbyes(frames) + http2.ping(b"stranger"))
                while b"stranger" not in heard and (more := stranger.recv(4096)):
                    heard += more
            return b"stranger" in heard

        self.assertTrue(is_answered(1000))
        self.assertFalse(is_answered(1100))

    def test_all_ports_work_again_after_a_lack_of_descriptors(self):
        self.start_sites()
        with contextlib.ExitStack() as waiting, _with_free_descriptors(self.node, 0):
            for target in reversed(self.targets.values()):
                with contextlib.suppress(ConnectionError):
                    waiting.enter_context(_connect(target))
            self.node.await_log("listener.accept_failed")
        self.await_service()
        self.await_new_link()

    def test_a_standby_without_descriptors_survives_its_attempts_to_connect(self):
        self.start_sites()
        standby = self.sites.west.node
        self.node.kill()
        standby.await_log("standby.disconnected")
        for count in (2, 1, 0):
            with _with_free_descriptors(standby, count):
                time.sleep(_ATTEMPTS_SECONDS)
            standby.check()
        self.node.start()
        self.sites.await_copy()

    def test_a_port_that_could_not_be_opened_opens_later(self):
        node = self.enterContext(Node(settings={"shards": 8}, metrics=True))  # Each shard has a socket.
        node.ctl("suspend_listeners")
        with _with_free_descriptors(node, 4):
            node.ctl("resume_listeners")
            node.await_log("listener.not_opened")
            self.assertEqual(http_client.request(node.metrics_port, "/health/ready").status, 503)
        node.await_amqp()
        await_that(lambda: http_client.request(node.metrics_port, "/health/ready").status == 200, "the node is ready")
