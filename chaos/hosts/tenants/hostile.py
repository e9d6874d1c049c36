"""The hostile tenant: its quotas, its connections, and the processes in which its attacks run."""

import base64
import collections
import contextlib
import http.client
import itertools
import json
import multiprocessing
import os
import resource
import select
import socket
import threading
import time
import traceback

from chaos.hosts import stream_protocol
from chaos.hosts.stage import Failed
from tests.harness import amqp10, mqtt, stream_client
from tests.harness.amqp import wire

MIB = 1 << 20
VHOST = USER = "hostile"
PASSWORD = "hostile-password"
MESSAGE_MAX = 2 * MIB  # A node may exceed the stored bytes by one message, so the quota must be far larger.
QUOTAS = {"max-stored-bytes": 192 * MIB, "max-memory-bytes": 96 * MIB, "max-definition-bytes": 64 * MIB,
          "max-message-rate": 2000, "max-byte-rate": 16 * MIB, "max-connection-rate": 50, "max-declaration-rate": 100,
          "max-connections": 600, "max-queues": 200}
FRAME_MAX = 131072
PROCESSES = multiprocessing.get_context("fork")

_WAIT_MAX = 3  # Seconds after which an attack leaves a request to the node, and goes on.
_HELD_MAX = 100  # Open connections of each Tenant.
_LOGIN = f"\0{USER}\0{PASSWORD}"
_BASIC = base64.b64encode(f"{USER}:{PASSWORD}".encode())
_NUMBERS = itertools.count()


class Peer:
    """A connection that never closes by itself. It reads only in expect(), and in send() with `reads`."""

    def __init__(self, connection):
        self.socket = connection
        self.wrap = lambda data: data

    def send(self, *parts, reads=True):
        rest, poll = memoryview(self.wrap(b"".join(parts))), select.poll()
        poll.register(self.socket, select.POLLOUT | select.POLLIN * reads)
        while rest:
            ready = poll.poll(1000 * _WAIT_MAX)
            if not ready:
                raise TimeoutError("the node does not read")
            if ready[0][1] & select.POLLIN:
                self._receive()
            else:
                rest = rest[self.socket.send(rest[:MIB]):]

    def expect(self, mark):
        received = b""
        while mark not in received:
            received = received[-len(mark):] + self._receive()

    def _receive(self):
        if data := self.socket.recv(MIB):
            return data
        raise ConnectionError("the node has closed the connection")


def method(name, fields=None, channel=1):
    return wire.method_frame(channel, name, fields or {})


def stream_frame(name, *fields):
    return stream_client.blob(stream_client.u16(stream_client.KEYS[name]) + b"\0\1" + stream_client.encode(*fields))


def stream_request(name, *fields):
    return stream_frame(name, bytes(4), *fields)


def http_request(verb, path, body=b""):
    return (b"%s /api%s HTTP/1.1\r\nHost: h\r\nAuthorization: Basic %s\r\nContent-Type: application/json\r\n"
            b"Content-Length: %d\r\n\r\n%s" % (verb.encode(), path.encode(), _BASIC, len(body), body))


def status_of(connection):
    """Reads a response, or the beginning of an endless one. Returns its status; None if none comes in time."""
    try:
        with http.client.HTTPResponse(connection) as response:
            response.begin()
            if "event-stream" not in response.headers.get("content-type", ""):
                response.read()
            return response.status
    except (OSError, http.client.HTTPException):
        return None


class Tenant:
    """The connections of one thread to one node. They stay open until newer ones replace them.

    `source` must differ from the address of the other clients, because a node limits some things for each address."""

    def __init__(self, address, source):
        self._address, self._source = address, source
        self._held = collections.deque()

    @staticmethod
    def new_name():
        return f"{os.getpid()}-{next(_NUMBERS)}"

    def connect(self, port):
        connection = socket.create_connection((self._address, port), _WAIT_MAX, (self._source, 0))
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 16)
        return connection

    def hold(self, port):
        if len(self._held) == _HELD_MAX:
            self._held.popleft().close()
        self._held.append(self.connect(port))
        return Peer(self._held[-1])

    def amqp(self):
        """Returns a connection with the channel 1."""
        peer = self.hold(5672)
        peer.send(wire.PROTOCOL_HEADER, method("connection.start-ok", {
            "mechanism": "PLAIN", "response": _LOGIN, "locale": "en_US",
            "client-properties": {"padding": wire.Value("S", "p" * 7000)}}, 0), reads=False)
        peer.expect(b"\0\x0a\0\x1e")  # connection.tune
        peer.send(method("connection.tune-ok", {"channel-max": 2047, "frame-max": FRAME_MAX}, 0),
                  method("connection.open", {"virtual-host": VHOST}, 0), method("channel.open"), reads=False)
        peer.expect(method("channel.open-ok"))
        return peer

    def amqp10(self):
        """Returns a connection with a session on the channel 0."""
        peer = self.hold(5672)
        peer.send(amqp10.log_in(USER, PASSWORD, VHOST), amqp10.begin(), reads=False)
        peer.expect(bytes([0, 0x53, amqp10.BEGIN]))
        return peer

    def mqtt(self, client_id, will):
        """Returns a connection of version 3.1.1 with a stored session."""
        peer = self.hold(1883)
        texts = (client_id, "wills", will, f"{VHOST}:{USER}", PASSWORD)
        peer.send(mqtt.packet("CONNECT", mqtt.string("MQTT") + b"\4\xf4\0\0" + b"".join(map(mqtt.string, texts))), reads=False)
        peer.expect(b"\x20\2")
        return peer

    def stomp(self, over_websocket):
        peer = self.hold(15674 if over_websocket else 61613)
        if over_websocket:
            peer.send(b"GET /ws HTTP/1.1\r\nHost: h\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                      b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n")
            peer.expect(b"\r\n\r\n")
            peer.wrap = _websocket_frame
        peer.send(f"CONNECT\naccept-version:1.2\nhost:{VHOST}\nlogin:{USER}\npasscode:{PASSWORD}\n\n\0".encode())
        peer.expect(b"CONNECTED")
        return peer

    def stream(self):
        peer = self.hold(stream_protocol.PORT)
        peer.send(stream_request("peer_properties", {}), stream_request("sasl_handshake"),
                  stream_request("authenticate", "PLAIN", stream_client.blob(_LOGIN.encode())), reads=False)
        peer.expect(b"\0\x14\0\1")  # Tune
        peer.send(stream_frame("tune", bytes(8)), stream_request("open", VHOST), reads=False)
        peer.expect(b"advertised_host")
        return peer

    def api(self, verb, path, body=b""):
        """Returns the status; None if the answer does not come in time."""
        with self.connect(15672) as connection:
            with contextlib.suppress(OSError):  # A refusal may come before the end of the body.
                connection.sendall(http_request(verb, path, body if isinstance(body, bytes) else json.dumps(body).encode()))
            return status_of(connection)


def _websocket_frame(data):
    size = len(data)
    length = (bytes([0x80 | size]) if size < 126 else b"\xfe" + size.to_bytes(2, "big") if size < 1 << 16
              else b"\xff" + size.to_bytes(8, "big"))
    return b"\x82" + length + bytes(4) + data  # The mask is 0.


@contextlib.contextmanager
def attacking(nodes, attacks):
    """While the block runs, calls each attack(tenant) again and again for each node.

    The attacks have a process of their own with a low priority, so that they do not delay the clients that measure."""
    sources = [node.address.rpartition(".")[0] + ".1" for node in nodes[1:] + nodes[:1]]
    work = [(attack, Tenant(node.address, source)) for attack in attacks for node, source in zip(nodes, sources)]
    process = PROCESSES.Process(target=_attack, args=(work, os.getpid()), daemon=True)
    process.start()
    try:
        yield
        if not process.is_alive():
            raise Failed("the process of the attacks has ended; see its output above")
    finally:
        process.kill()
        process.join()


def _attack(work, parent):
    def repeat(attack, tenant):
        try:
            while True:
                with contextlib.suppress(OSError):
                    attack(tenant)
                time.sleep(0.05)
        except Exception:  # A mistake in an attack must not look like a harmless attack.
            traceback.print_exc()
            os._exit(1)

    os.nice(10)
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    for arguments in work:
        threading.Thread(target=repeat, args=arguments, daemon=True).start()
    while os.getppid() == parent:
        time.sleep(1)
