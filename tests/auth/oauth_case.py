"""The base class of the tests of the OAuth 2 backend."""

import itertools
import signal
import tempfile
import unittest

from tests.auth.oauth_provider import Provider
from tests.harness import certificates, tokens
from tests.harness.amqp import wire
from tests.harness.amqp.player import Mismatch
from tests.harness.warren import Node

_numbers = itertools.count()


class OauthCase(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.key = self.new_key("key")

    def new_key(self, kid, algorithm="ES256", **choices):
        return tokens.Key(self.folder, algorithm, kid, **choices)

    def provide(self, *keys):
        return self.enterContext(Provider(certificates.issue(self.folder), *keys))

    def make(self, settings=None, **own):
        """`own` are keys of auth_oauth2."""
        usual = {"auth_backends.1": "oauth2", "auth_backends.2": "internal", "log.console.level": "debug"}
        settings = usual | self.key.settings() | {f"auth_oauth2.{k}": v for k, v in own.items()} | (settings or {})
        return Node("node", settings, {"vhosts": [{"name": "/"}, {"name": "shop"}]}, management=True)

    def start(self, settings=None, **own):
        self.node = self.enterContext(self.make(settings, **own))

    def reload(self, settings):
        self.node.settings |= settings
        lines = [f"{key} = {value}\n" for key, value in self.node.settings.items() if value is not None]
        (self.node.folder / "warren.conf").write_text("".join(lines))
        self.node.group.signal(signal.SIGHUP)

    def connect(self, token, vhost="/"):
        # The name is ignored. Many refusals for one name would delay the test.
        return self.node.client(user=f"any{next(_numbers)}", password=token, vhost=vhost)

    def enters(self, token, vhost="/"):
        try:
            self.connect(token, vhost).close()
        except Mismatch:
            return False
        return True

    def declares(self, token, queue="q", vhost="/"):
        answer = self.connect(token, vhost).ask("queue.declare", {"queue": queue, "durable": True})
        return answer.name == "queue.declare-ok"

    def publishes(self, token, key, exchange="amq.topic", vhost="/"):
        client = self.connect(token, vhost)
        client.ask("confirm.select", {})
        client.publish(exchange, key, b"x")
        return client.next().name == "basic.ack"

    def api(self, token, path="/whoami", method="GET", body=None):
        return self.node.api(method, path, body, login=None, headers={"Authorization": f"Bearer {token}"})

    def explain(self, token, *words):
        return self.node.attempt("explain_access", "any", "--token", token, *words, "--formatter", "json").stdout

    def assert_refused(self, token, why):
        self.assertFalse(self.enters(token), why)
        _, steps = self.node.api("POST", "/auth/explain", {"user": "any", "password": token})
        self.assertIn(why, steps[0]["reason"])

    def update(self, client, token):
        client.connection.send(wire.method_frame(0, "connection.update-secret", {"new-secret": token}))
        return client.next(channel=0)
