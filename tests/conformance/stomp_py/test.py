"""stomp.py, and the checks of STOMP that need a socket or a node of their own."""

import contextlib
import json
import logging
import queue
import socket
import ssl

import stomp

from tests.conformance import checks, stomp_checks
from tests.conformance.checks import Skip, check, expect
from tests.conformance.stomp_checks import LOGIN, Frame, setting
from tests.harness import programs
from tests.harness.ports import free_port
from tests.harness.waiting import await_that
from tests.harness.warren import Node


class StompPy(stomp_checks.Client, stomp.ConnectionListener):
    PROTOCOL = "STOMP"

    def __init__(self, version="1.2", login=LOGIN, tls=False, port=None, **options):
        address = [("localhost" if tls else checks.HOST,
                    port or int(setting("STOMP_TLS_PORT" if tls else "STOMP_PORT")))]
        kind = {"1.0": stomp.Connection10, "1.1": stomp.Connection11, "1.2": stomp.Connection12}[version]
        self._frames = queue.Queue()
        self._connection = kind(address, auto_decode=False, **options, **({} if version == "1.0" else {"vhost": "/"}))
        if tls:
            # stomp.py uses the socket in two threads. With TLS 1.3, a write can be lost while a session ticket is read.
            stomp.transport.DEFAULT_SSL_VERSION = ssl.PROTOCOL_TLSv1_2  # It ignores the parameter ssl_version.
            self._connection.set_ssl(address, ca_certs=checks.CA_FILE)
        self._connection.set_listener("test", self)
        self._connection.connect(*login)

    def on_message(self, frame):
        self._frames.put(Frame(frame.cmd, frame.headers, frame.body or b""))

    on_connected = on_receipt = on_error = on_message

    def on_heartbeat(self):
        if getattr(self._connection, "heartbeats", (0, 0))[1]:
            self._frames.put(Frame("HEARTBEAT", {}, b""))

    def on_disconnected(self):
        self._frames.put(Frame("CLOSED", {}, b""))

    def call(self, command, headers, body=b""):
        if command == "SEND":
            self._connection.send(headers["destination"], body, headers=headers)
        elif command == "SUBSCRIBE":
            self._connection.subscribe(headers["destination"], headers["id"], headers.get("ack", "auto"), headers)
        elif command in ("ACK", "NACK"):
            names = {"1.0": ["message-id"], "1.1": ["message-id", "subscription"], "1.2": ["id"]}[self.version]
            getattr(self._connection, command.lower())(*(headers[name] for name in names))
        else:
            getattr(self._connection, command.lower())(**headers)

    def next(self):
        return self._frames.get()

    def close(self):
        with contextlib.suppress(stomp.exception.NotConnectedException, OSError):
            self._connection.disconnect()


def until_closed(port, data):
    with socket.create_connection((checks.HOST, port)) as connection:
        connection.sendall(data)
        return connection.makefile("rb").read()


def once():
    setting("WARREN_BIN")
    if checks.QUORUM:
        raise Skip("runs without --cluster")


def is_open(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def own_node():
    """Returns a node whose plugins are not enabled, and its ports for STOMP and WebSocket."""
    once()
    programs.use(setting("WARREN_BIN"))
    ports = free_port(), free_port()
    return Node(settings={"stomp.listeners.tcp.1": f"127.0.0.1:{ports[0]}",
                          "web_stomp.tcp.listener": f"127.0.0.1:{ports[1]}"}), ports


@check
def malformed_frames_end_only_their_connection():
    connect = "CONNECT\nlogin:{}\npasscode:{}\n\n\0".format(*LOGIN).encode()
    with stomp_checks.connect() as other:
        for frame in (b"SEND\nno colon\n\n\0", b"SEND\na:\\t\n\n\0", b"SEND\ncontent-length:1\n\nlonger\0",
                      b"SEND\ncontent-length:5000000\n\n"):
            answer = until_closed(int(setting("STOMP_PORT")), connect + frame)
            expect(b"\0\nERROR\nmessage:Malformed frame\n" in answer, True)
        other.ask("SEND", {"destination": "/topic/none"})


@check
def the_last_frames_of_a_client_that_closes_with_unread_bytes_are_executed():
    with stomp_checks.amqp_queue() as (channel, name):
        with socket.create_connection((checks.HOST, int(setting("STOMP_PORT")))) as connection:
            connection.sendall("CONNECT\nlogin:{}\npasscode:{}\n\n\0".format(*LOGIN).encode())
            connection.recv(1)  # The unread rest makes the kernel reset the connection.
            connection.sendall(f"SEND\ndestination:/queue/{name}-new\n\nfirst\0"
                               f"SEND\ndestination:/amq/queue/{name}\n\nlast\0DISCONNECT\n\n\0".encode())
        expect(await_that(lambda: channel.basic_get(name, auto_ack=True)[2], "the last message arrives", 20), b"last")
        channel.queue_delete(f"{name}-new")


@check
def heartbeats_and_a_failed_login():
    once()
    port = int(setting("STOMP_PORT"))
    silent = "CONNECT\nlogin:{}\npasscode:{}\nheart-beat:1000,1000\n\n\0".format(*LOGIN).encode()
    with StompPy(login=(LOGIN[0], "wrong")) as refused, \
            StompPy(heartbeats=(1000, 1000), heart_beat_receive_scale=30.0) as client:
        expect(client.expect("CONNECTED").headers["heart-beat"], "1000,1000")
        expect(until_closed(port, silent).endswith(b"\n\n"), True)
        for _ in range(3):
            client.expect("HEARTBEAT")
        expect(refused.expect("ERROR").headers["message"], "Bad CONNECT")
        refused.expect("CLOSED")


@check
def plugins_open_and_close_the_ports():
    node, ports = own_node()
    with node:
        expect([is_open(port) for port in ports], [False, False])
        node.ctl("enable", "rabbitmq_web_stomp", program="rabbitmq-plugins")
        await_that(lambda: all(map(is_open, ports)), "both ports are open")
        with StompPy(port=ports[0]) as client:
            client.expect("CONNECTED")
        with socket.create_connection(("127.0.0.1", ports[1])) as early:
            node.ctl("disable", "rabbitmq_web_stomp", program="rabbitmq-plugins")
            early.sendall(b"GET /ws HTTP/1.1\r\nHost: h\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                          b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n")
            expect(early.recv(12), b"HTTP/1.1 503")
        await_that(lambda: not any(map(is_open, ports)), "both ports are closed")


@check
def enabled_plugins_file_and_a_receipt_before_kill():
    node, ports = own_node()
    (node.folder / "enabled_plugins").write_text("[rabbitmq_management,rabbitmq_stomp].\n")
    with node:
        expect([is_open(port) for port in ports], [True, False])
        with StompPy(port=ports[0]) as client:
            client.expect("CONNECTED")
            client.ask("SEND", {"destination": "/queue/q", "persistent": "true"}, b"kept")
            node.restart()
        with StompPy(port=ports[0]) as client:
            client.expect("CONNECTED")
            client.call("SUBSCRIBE", {"destination": "/amq/queue/q", "id": "s"})
            expect(client.expect("MESSAGE").body, b"kept")


@check
def migration_check_accepts_stomp():
    with own_node()[0] as new, stomp_checks.connect():
        old = f"http://{LOGIN[0]}@{checks.HOST}:{setting('MANAGEMENT_PORT')}"
        rows = json.loads(new.attempt("migrate", "check", old, "--formatter", "json", stdin=LOGIN[1]).stdout)
        expect({row["result"] for row in rows if "stomp" in row["subject"].lower()}, {"works"})
        expect(any(row["subject"].endswith("connections with STOMP 1.2") for row in rows), True)


if __name__ == "__main__":
    logging.disable()
    stomp_checks.Client.library = StompPy
    checks.main(seconds=30)
