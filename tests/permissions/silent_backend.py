"""Clients that wait for an authentication backend which never answers delay no other client."""

import base64
import socket
import unittest

from tests.harness import runner
from tests.harness.amqp import wire
from tests.harness.amqp.player import Player
from tests.harness.definitions import ADMIN
from tests.harness.waiting import await_that
from tests.harness.warren import Node

WAITING = 40  # More than the node has threads.


class SilentBackendTest(unittest.TestCase):
    """broker/testing/late_backend.h describes the users."""

    def setUp(self):
        node = Node(management=True)
        node.command += ["--planted-bug", "late-backend"]
        self.node = self.enterContext(node)

    def send_request(self, user, method, path, body=""):
        """Sends an HTTP request without waiting for the answer."""
        login = base64.b64encode(f"{user}:{ADMIN[1]}".encode()).decode()
        connection = self.enterContext(socket.create_connection(("127.0.0.1", self.node.management_port)))
        connection.sendall(f"{method} /api{path} HTTP/1.1\r\nHost: test\r\nAuthorization: Basic {login}\r\n"
                           f"Content-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())

    def assert_others_are_served(self):
        for user in (ADMIN[0], f"{ADMIN[0]}@late"):
            for number in range(8):  # Connections are spread over the shards.
                client, queue = self.node.client(user=user), f"{user}-{number}"
                self.assertEqual(client.ask("queue.declare", {"queue": queue}).name, "queue.declare-ok")
                client.publish_confirmed(queue, [b"body"])
                self.assertEqual(len(client.take_all(queue)), 1)
            login = (user, ADMIN[1])
            self.assertEqual(self.node.api("GET", "/whoami", login=login)[1]["name"], user)
            self.assertEqual(self.node.api("PUT", f"/queues/%2F/{user}", {}, login=login)[0], 201)
        self.assertNotIn({"name": "never"}, self.node.rows("list_queues", "name"))
        self.node.stop()  # Waiting clients do not delay the shutdown either.

    def test_amqp_logins(self):
        player = Player(self.node.server())
        for number in range(WAITING):
            connection = player._connect(str(number))
            self.addCleanup(connection.close)
            connection.send(wire.PROTOCOL_HEADER)
            player._get(str(number), 0, "connection.start")
            player._say(str(number), 0, "connection.start-ok", {
                "mechanism": "PLAIN", "response": f"\0{ADMIN[0]}@no-login\0{ADMIN[1]}", "locale": "en_US"})
        self.assert_others_are_served()

    def test_amqp_permissions(self):
        for _ in range(WAITING // 2):
            self.node.client(user=f"{ADMIN[0]}@no-rights").say("queue.declare", {"queue": "never"})
            self.node.client(user=f"{ADMIN[0]}@no-rights").publish("amq.fanout", "", b"body")
        await_that(lambda: len(self.node.rows("list_connections", "name")) == WAITING, "waiting clients are listed")
        self.assert_others_are_served()

    def test_http_logins(self):
        for _ in range(WAITING):
            self.send_request(f"{ADMIN[0]}@no-login", "GET", "/whoami")
        self.assert_others_are_served()

    def test_http_permissions(self):
        for _ in range(WAITING):
            self.send_request(f"{ADMIN[0]}@no-rights", "PUT", "/queues/%2F/never", "{}")
        self.assert_others_are_served()


if __name__ == "__main__":
    runner.main()
