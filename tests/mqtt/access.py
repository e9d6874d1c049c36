"""The permissions of each operation of MQTT, and the advisories of other brokers that concern logins."""

import contextlib
import socket
import tempfile

from tests.harness import mqtt, tokens
from tests.harness.definitions import ADMIN
from tests.harness.ports import free_port
from tests.harness.waiting import TIMEOUT, await_that
from tests.harness.warren import Node
from tests.mqtt.nodes import STORED, MqttTest, with_mqtt

QUEUE = {"configure queue", "write queue", "read queue"}
TO_PUBLISH, TO_READ = {"write exchange", "write topic"}, {"read exchange", "read topic"}
RIGHTS = QUEUE | TO_PUBLISH | TO_READ
USER = ("ann", "secret-of-ann")
REFUSED = 0x87


class WithNode(MqttTest):
    def start(self, settings=None):
        self.node = Node(settings=settings)
        with_mqtt(self.node)
        self.enterContext(self.node)


class Permissions(WithNode):
    """Each operation succeeds with just the rights that it needs, and is refused without any one of them."""

    def setUp(self):
        self.start({"mqtt.disconnect_on_unauthorized": "false"})
        self.node.ctl("add_user", *USER)

    def grant(self, rights):
        names = {"queue": "mqtt-subscription-.*", "exchange": "amq.topic"}
        patterns = ("|".join(name for kind, name in names.items() if f"{verb} {kind}" in rights) for verb in ("configure", "write", "read"))
        self.node.ctl("set_permissions", USER[0], *(f"^({each})$" for each in patterns))
        self.node.ctl("set_topic_permissions", USER[0], "amq.topic", *(".*" if f"{verb} topic" in rights else "^$" for verb in ("write", "read")))

    def check(self, needs, operation):
        """operation(name) returns a reason code."""
        for rights in (needs, *(RIGHTS - {each} for each in sorted(needs))):
            self.grant(rights)
            code = operation(mqtt.unique())
            self.assertEqual(code if code >= 0x80 else 0, 0 if rights == needs else REFUSED, f"without {RIGHTS - rights}")

    def log_in(self, client_id, **choices):
        return self.attempt(self.node, client_id, login=USER, **choices)

    def test_publishing(self):
        for choices in ({"qos": 1}, {"qos": 2}, {"retain": True}):
            self.check(TO_PUBLISH, lambda name, choices=choices: self.log_in(name).publish(name, b"x", **choices))

    def test_a_will(self):
        for delay in (0, 5):
            self.check(TO_PUBLISH, lambda name, delay=delay: self.log_in(
                name, will={"topic": name, "payload": b"", "will_delay": delay}, **STORED).connack.codes[0])

    def test_subscribing(self):
        for prefix, qos, choices in (("", 0, {}), ("", 1, STORED), ("$share/g/", 1, {})):
            self.check(QUEUE | TO_READ, lambda name, prefix=prefix, qos=qos, choices=choices:
                       self.log_in(name, **choices).subscribe(prefix + name, qos))

    def take_over(self, name, **choices):
        owner = self.subscriber(self.node, name, name, **STORED)
        code = self.log_in(name, **choices).connack.codes[0]
        if code == REFUSED:
            self.assertEqual(owner.publish(name), 0)
        return code

    def test_ending_a_session(self):
        self.check({"configure queue"}, self.take_over)

    def test_resuming_a_session(self):
        self.check({"configure queue", "read queue"} | TO_READ, lambda name: self.take_over(name, **STORED))

    def test_unsubscribing(self):
        for rights, wanted in ((RIGHTS, 0), (RIGHTS - {"write queue"}, REFUSED)):
            self.grant(rights)
            name = self.subscriber(self.node, "t", **STORED).id
            self.assertEqual(self.log_in(name, **STORED).unsubscribe("t"), (wanted,))

    def test_a_client_id_is_literal_in_patterns(self):  # CVE-2026-44838, CVE-2026-67407
        self.grant(RIGHTS)
        for pattern, ids in (("^{client_id}$", (".*", "a|b", "b+", "#", "+", "/")), ("^[{client_id}]$", ("a-z", "^x", "a]|[a-z"))):
            self.node.ctl("set_topic_permissions", USER[0], "amq.topic", pattern, pattern)
            self.assertEqual([self.log_in(each).publish("b") for each in ids], [REFUSED] * len(ids))
            self.assertEqual(self.log_in("b").publish("b"), 0x10)


def _connect(login):
    texts = b"".join(map(mqtt.string, (mqtt.unique(), *login)))
    return mqtt.packet("CONNECT", mqtt.string("MQTT") + bytes([4, 0xc2 if login else 2, 0, 0]) + texts)


def _frame(data, first=0x82):
    return bytes([first, 0x80 | len(data)]) + bytes(4) + data


class Logins(WithNode):
    def start(self, settings=None):
        self.web_port = free_port()
        super().start({"warren.plugins.rabbitmq_web_mqtt": "true", "web_mqtt.tcp.listener": f"127.0.0.1:{self.web_port}", **(settings or {})})

    def send(self, port, data):
        """Returns the connection, as a file."""
        connection = self.enterContext(socket.create_connection(("127.0.0.1", port), TIMEOUT))
        file = self.enterContext(connection.makefile("rwb"))
        file.write(data)
        file.flush()
        return file

    def upgrade(self, before="", headers=""):
        """Returns the head of the answer, and the connection."""
        file = self.send(self.web_port, (
            f"{before}GET /ws HTTP/1.1\r\nHost: h\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Protocol: mqtt\r\n"
            f"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n{headers}\r\n").encode())
        return b"".join(iter(lambda: file.readline().removesuffix(b"\r\n"), b"")).decode(), file

    @staticmethod
    def ask(file, frame):
        """Returns the content of the next frame."""
        file.write(frame)
        file.flush()
        return file.read(file.read(2)[1])

    def test_a_loopback_user_is_refused_behind_a_proxy(self):  # CVE-2026-67411
        user, password = ADMIN
        self.start({"mqtt.proxy_protocol": "true", "web_mqtt.proxy_protocol": "true", f"loopback_users.{user}": "true",
                    "anonymous_login_user": user, "anonymous_login_pass": password})
        for address in ("127.0.0.1", "192.0.2.1"):
            proxy = f"PROXY TCP4 {address} 127.0.0.1 1 2\r\n"
            for login in ((user, password), ()):
                answers = (self.send(self.node.mqtt_port, proxy.encode() + _connect(login)).read(4),
                           self.ask(self.upgrade(proxy)[1], _frame(_connect(login))))
                self.assertEqual([each[3] == 0 for each in answers], [address == "127.0.0.1"] * 2, (address, login))

    def test_websocket_has_no_compression(self):  # CVE-2026-67232
        self.start()
        head, file = self.upgrade(headers="Sec-WebSocket-Extensions: permessage-deflate\r\n")
        self.assertEqual((head[:12], "deflate" in head), ("HTTP/1.1 101", False))
        self.assertEqual(int.from_bytes(self.ask(file, _frame(_connect(()), first=0xc2))[:2]), 1002)

    def test_a_foreign_origin_is_refused(self):  # CVE-2026-67405
        self.start({"web_mqtt.allow_origins.1": "https://own.example"})
        self.assertEqual([self.upgrade(headers=f"Origin: https://{name}.example\r\n")[0][9:12] for name in ("own", "foreign")], ["101", "403"])

    def test_a_large_connect_ends_at_its_header(self):  # CVE-2017-7651, CVE-2026-67230
        self.start({"handshake_timeout": "600000"})
        header = b"\x10" + mqtt.varint(70_000)
        self.assertEqual(self.send(self.node.mqtt_port, header).read(), b"")
        self.assertEqual(self.ask(self.upgrade()[1], _frame(header))[:1], b"\3")  # The code for closing.

    def test_a_subscription_ends_with_its_token(self):  # GHSA-j6hc-926v-qwq2
        key = tokens.Key(self.enterContext(tempfile.TemporaryDirectory()), "ES256")
        self.start(key.settings() | {"auth_backends.1": "oauth2"})

        def subscribed():  # The token can expire first on a busy machine.
            client = self.attempt(self.node, login=("any", key.token("configure:*/*", "read:*/*/*", "write:*/*", seconds=4)))
            with contextlib.suppress(AssertionError, OSError):
                return client.connack.codes == (0,) and client.subscribe("t") == 1 and client
        self.assertEqual(await_that(subscribed, "a client subscribes").await_end(), 0xa0)
