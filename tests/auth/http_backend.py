"""The HTTP backend, and with it the parts that all backends share: chain, cache, diagnosis and owners of links."""

import base64
import concurrent.futures
import http.server
import os
import pathlib
import re
import signal
import socket
import ssl
import subprocess
import tempfile
import threading
import unittest
import urllib.parse
from unittest import mock

from tests.harness import certificates, http_client, programs, runner
from tests.harness.amqp.player import Mismatch
from tests.harness.amqp.wire import Value
from tests.harness.definitions import ADMIN, permissions
from tests.harness.waiting import TIMEOUT, await_that
from tests.harness.warren import Cluster, Node

PASSWORD = "canary &=+%/ password"
ANN = {"user": "ann", "password": PASSWORD}


class WebServer(http.server.ThreadingHTTPServer):
    """Accepts all users with PASSWORD, and allows all names that are not in `denied`."""

    request_queue_size = 128

    def __init__(self, certificate=None):
        super().__init__(("127.0.0.1", 0), Handler)
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate.certfile, certificate.keyfile)
            self.socket = context.wrap_socket(self.socket, server_side=True)
        self.url = f"{'https' if certificate else 'http'}://127.0.0.1:{self.server_port}"
        self.requests, self.denied, self.tags = [], {"secret"}, "Management"
        self.fixed = None  # A status and a body for all requests.
        self.running = threading.Event()
        self.running.set()
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def __exit__(self, *_):
        self.running.set()
        self.shutdown()
        self.server_close()

    def handle_error(self, *_):
        """The node closes connections whose answers are late or too long."""

    def settings(self):
        return {f"auth_http.{name}_path": f"{self.url}/{name}" for name in ("user", "vhost", "resource", "topic")}

    def asked(self, path):
        return [fields for _, each, fields in self.requests if each == path]

    def answer(self, path, fields):
        if path == "/user":
            return f"Allow {self.tags}\n" if fields.get("password", PASSWORD) == PASSWORD else "deny"
        names = {fields.get(name) for name in ("vhost", "name", "routing_key")}
        return "deny no reason" if names & self.denied else "allow"


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        path, _, form = self.path.partition("?")
        form = form or self.rfile.read(int(self.headers["Content-Length"])).decode()
        fields = dict(urllib.parse.parse_qsl(form, keep_blank_values=True))
        self.server.requests.append((self.command, path, fields))
        self.server.running.wait()
        status, body = self.server.fixed or (200, self.server.answer(path, fields))
        self.send_response(status)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body.encode())

    do_POST = do_GET

    def log_message(self, *_):
        pass


class BackendCase(unittest.TestCase):
    def start(self, settings=None, definitions=None, certificate=None):
        self.web = self.enterContext(WebServer(certificate))
        chain = {"auth_backends.1": "http", "auth_backends.2": "internal", "log.console.level": "debug"}
        self.node = Node("node", chain | self.web.settings() | (settings or {}), definitions, management=True,
                         metrics=True)
        self.enterContext(self.node)
        self.addCleanup(lambda: self.assertNotIn("canary", self.node.log()))

    def assert_refused(self, code=403, **login):
        with self.assertRaisesRegex(Mismatch, str(code)):
            self.node.client(**login)

    def declares(self, client, queue):
        return client.ask("queue.declare", {"queue": queue}).name == "queue.declare-ok"


class HttpBackendTest(BackendCase):
    def test_requests_have_the_parameters_of_rabbitmq(self):
        self.start()
        name = "a b&tags=administrator/../ü"
        client = self.node.client(user=name, password=PASSWORD)
        self.assertTrue(self.declares(client, "q&x"))
        client.publish("amq.topic", "k#", b"")
        client.publish("amq.topic", "secret", b"")
        self.assertEqual(client.next().fields["reply-code"], 403)
        user = {"username": name, "vhost": "/", "tags": "management"}
        self.assertEqual(self.web.requests[0], ("GET", "/user", {"username": name, "password": PASSWORD}))
        self.assertEqual(self.web.asked("/vhost"), [user | {"ip": "127.0.0.1"}])
        self.assertIn(user | {"resource": "queue", "name": "q&x", "permission": "configure"}, self.web.asked("/resource"))
        self.assertIn(user | {"resource": "topic", "name": "amq.topic", "permission": "write", "routing_key": "k#",
                              "variable_map.username": name, "variable_map.vhost": "/"}, self.web.asked("/topic"))

    def test_wrong_credentials_and_missing_permissions_are_refused(self):
        self.start({"auth_http.http_method": "post"}, {"vhosts": [{"name": "secret"}]})
        self.assert_refused(user="ann", password="wrong")
        self.assert_refused(user="ann", password="")
        self.assert_refused(530, vhost="secret", **ANN)
        self.assertFalse(self.declares(self.node.client(**ANN), "secret"))
        self.assertEqual({method for method, _, _ in self.web.requests}, {"POST"})
        self.assertEqual(self.node.api("GET", "/whoami", login=("ann", PASSWORD))[1]["tags"], ["management"])
        self.assertEqual(self.node.api("GET", "/users", login=("ann", PASSWORD))[0], 401)
        self.assertEqual(self.node.api("PUT", "/queues/%2F/secret", {}, login=("ann", PASSWORD))[0], 401)

    def test_nonsense_allows_nothing_and_the_next_backend_is_asked(self):
        self.start()
        for number, answer in enumerate([(500, "allow"), (302, "allow"), (200, "allowed"), (200, ""), (200, PASSWORD),
                                         (200, "allow" + " " * 100_000)]):
            self.web.fixed = None
            client = self.node.client(user=f"user{number}", password=PASSWORD)
            self.web.fixed = answer
            self.assertNotIn("canary", client.ask("queue.declare", {"queue": "q"}).fields["reply-text"])
            self.assertEqual(self.node.rows("explain_access", "ann")[0]["answer"], "error")
            self.assertTrue(self.declares(self.node.client(), "q"))
        self.assert_refused(**ANN)

    def test_authorities_of_the_system_are_those_of_openssl(self):
        own = certificates.issue(self.enterContext(tempfile.TemporaryDirectory()))
        with mock.patch.dict(os.environ, SSL_CERT_FILE=own.cacertfile):
            self.start(certificate=own)
        await_that(lambda: self.node.rows("explain_access", "ann")[0]["answer"] == "allowed", "the server is trusted")

    def test_certificate_of_the_server_is_verified(self):
        own, other = (certificates.issue(self.enterContext(tempfile.TemporaryDirectory())) for _ in range(2))
        self.start({"auth_http.ssl_options.cacertfile": other.cacertfile}, certificate=own)
        self.assert_refused(**ANN)
        self.assertEqual(self.web.requests, [])
        file = self.node.folder / "warren.conf"
        file.write_text(file.read_text().replace(other.cacertfile, own.cacertfile))
        self.node.group.process.send_signal(signal.SIGHUP)
        self.node.await_log("config.reloaded")
        # After a slow failure, a login waits only a second for the server.
        await_that(lambda: self.node.rows("explain_access", "ann")[0]["answer"] == "allowed", "the server answers")
        self.assertTrue(self.declares(self.node.client(**ANN), "q"))


class ChainTest(BackendCase):
    def test_connected_clients_and_other_users_continue_while_the_server_is_silent(self):
        self.start({"auth_http.request_timeout": 3000, "warren.auth.refresh_interval": 1000})
        client = self.node.client(**ANN)
        self.assertTrue(self.declares(client, "q"))
        self.web.running.clear()
        await_that(lambda: self.assertTrue(self.declares(client, "q")) or "auth.check_failed" in self.node.log(),
                   "the permission is asked for again")
        self.assertTrue(self.declares(self.node.client(), "other"))
        self.assertTrue(self.declares(client, "q"))
        self.assertFalse(self.declares(client, "new"))
        self.web.running.set()
        await_that(lambda: self.node.rows("explain_access", "ann")[0]["answer"] == "allowed", "the server answers")
        self.node.client(**ANN)

    def test_a_revoked_permission_cancels_an_idle_consumer(self):
        self.start({"warren.auth.refresh_interval": 1000})
        client = self.node.client(**ANN)
        self.assertTrue(self.declares(client, "q"))
        self.assertEqual(client.ask("basic.consume", {"queue": "q"}).name, "basic.consume-ok")
        self.web.denied.add("q")
        self.assertEqual(client.next().name, "basic.cancel")

    def test_the_questions_of_one_user_leave_room_for_the_others(self):
        self.start({"auth_http.request_timeout": 60_000, "warren.auth.timeout": 600_000})
        usual, workers, released = self.web.answer, threading.Semaphore(100), threading.Event()
        self.addCleanup(released.set)

        def answer(path, fields):
            with workers:
                if (path, fields["username"]) == ("/resource", "eve"):
                    released.wait()
                return usual(path, fields)

        self.web.answer = answer
        eve = self.node.client(user="eve", password=PASSWORD)
        for channel in range(2, 122):
            eve.say("channel.open", {}, channel)
            eve.say("queue.declare", {"queue": f"q{channel}"}, channel)
        await_that(lambda: len(self.web.asked("/resource")) >= 50, "the server has the first questions")
        self.assertTrue(self.declares(self.node.client(**ANN), "q"))
        self.assertLess(len(self.web.asked("/resource")), 100)
        released.set()
        await_that(lambda: len(self.web.asked("/resource")) > 120, "the server gets the other questions")

    def hold_requests_of_a_large_tenant(self, method, path):
        """Sends four requests of eve, whose permission checks hang. Returns the list of these checks."""
        self.start({"auth_http.request_timeout": 600_000, "warren.auth.timeout": 600_000})
        await_that(lambda: self.node.api("PUT", "/vhost-limits/%2F/max-memory-bytes", {"value": 10**9})[0] < 300, "quotas work")
        client = self.node.client(**ANN)
        self.assertTrue(self.declares(client, "q"))
        for _ in range(50):
            client.ask("basic.consume", {"queue": "q", "arguments": {"a": Value("S", "x" * 120_000)}})
        await_that(lambda: self.node.api("GET", "/vhost-quotas")[1][0]["quotas"]["max-memory-bytes"]["used"] > 17 << 20,
                   "the clients count")
        usual, held, released = self.web.answer, [], threading.Event()

        def answer(asked, fields):
            if (asked, fields["username"]) == ("/vhost", "eve"):
                held.append(fields)
                released.wait()
            return usual(asked, fields)

        self.web.answer = answer
        threads = self.enterContext(concurrent.futures.ThreadPoolExecutor(4))
        self.addCleanup(released.set)
        for _ in range(4):
            threads.submit(self.node.request, method, path, login=("eve", PASSWORD))
        await_that(lambda: held, "the server has the first question")
        return held

    def test_a_large_tenant_s_requests_about_messages_do_not_wait_for_each_other(self):
        held = self.hold_requests_of_a_large_tenant("GET", "/vhosts/%2F/find-message?id=x")
        await_that(lambda: len(held) > 1, "a second request runs")

    def test_a_large_tenant_cancels_one_consumer_at_a_time(self):
        held = self.hold_requests_of_a_large_tenant("DELETE", "/consumers/%2F/channel/tag")
        for _ in range(5):
            self.assertEqual(self.node.api("GET", "/whoami", login=("ann", PASSWORD))[0], 200)
        self.assertEqual(len(held), 1)

    def send_requests(self, count, path, user):
        """Returns the sockets, without waiting for the responses."""
        login = base64.b64encode(f"{user}:{PASSWORD}".encode()).decode()
        address = "127.0.0.1", self.node.management_port
        sockets = [self.enterContext(socket.create_connection(address, TIMEOUT)) for _ in range(count)]
        for each in sockets:
            each.sendall(f"GET /api{path} HTTP/1.1\r\nHost: x\r\nAuthorization: Basic {login}\r\n\r\n".encode())
        return sockets

    def test_the_pool_of_large_lists_refuses_no_request_because_it_has_watches(self):
        self.hold_requests_of_a_large_tenant("GET", "/consumers/%2F")
        sockets = self.send_requests(130, "/consumers", "eve")
        await_that(lambda: len(self.web.asked("/user")) > 130, "the first logins are checked")
        sockets += self.send_requests(140, "/consumers", "eve")
        await_that(lambda: len(self.web.asked("/user")) > 270, "all logins are checked")
        self.assertEqual(self.node.api("GET", "/whoami", login=("ann", PASSWORD))[0], 200)
        for each in sockets:
            each.setblocking(False)
            self.assertRaises(BlockingIOError, each.recv, 1)

    def test_a_burst_of_logins_from_one_address_waits_for_the_server(self):
        self.start({"auth_http.request_timeout": 600_000, "warren.auth.timeout": 600_000,
                    "warren.auth.pending_logins_per_address_max": 10})
        self.web.running.clear()
        sockets = self.send_requests(100, "/whoami", "ann")
        await_that(lambda: len(self.web.asked("/user")) > 60, "the server gets most logins at once")
        self.web.running.set()
        self.assertEqual({each.recv(12) for each in sockets}, {b"HTTP/1.1 200"})

    def test_waiting_logins_do_not_displace_a_connection_before_its_request(self):
        self.start({"auth_http.request_timeout": 600_000, "warren.auth.timeout": 600_000,
                    "management.tcp.max_connections": 8})
        self.web.running.clear()
        slow = None
        for number in range(12):
            if number == 8:
                slow = self.enterContext(socket.create_connection(("127.0.0.1", self.node.management_port), TIMEOUT))
            self.send_requests(1, "/whoami", "eve")
            await_that(lambda: len(self.web.asked("/user")) > number, "the login waits", every=0.01)
        slow.sendall(b"GET /api/version HTTP/1.1\r\nHost: x\r\n\r\n")
        self.assertEqual(slow.recv(12), b"HTTP/1.1 200")

    def test_the_status_403_revokes_a_permission(self):
        self.start()
        client = self.node.client(**ANN)
        self.assertTrue(self.declares(client, "q"))
        self.web.fixed = (403, "")
        self.node.ctl("clear_auth_backend_cache")
        self.assertFalse(self.declares(client, "q"))

    def test_many_routing_keys_do_not_displace_the_permissions_of_queues(self):
        self.start()
        client = self.node.client(**ANN)
        queues = [f"q{number}" for number in range(10)]
        self.assertTrue(all(self.declares(client, queue) for queue in queues))
        for number in range(600):
            client.publish("amq.topic", f"order.{number}", b"")
        self.assertTrue(self.declares(client, "last"))
        self.web.fixed = (500, "")
        self.node.ctl("clear_auth_backend_cache")
        self.assertTrue(all(self.declares(client, queue) for queue in queues))

    def test_the_http_api_does_not_hide_objects_when_a_check_fails(self):
        self.start(definitions={"vhosts": [{"name": name} for name in ("/", "a", "b")]})
        usual = self.web.answer
        self.web.answer = lambda path, fields: usual(path, fields) if path == "/user" else "nonsense"
        for path in ("/queues", "/queues/%2F/q", "/vhosts"):
            self.web.requests.clear()
            self.assertEqual(self.node.api("GET", path, login=("ann", PASSWORD))[0], 503, path)
            self.assertEqual(len(self.web.asked("/vhost")), 1)

    def test_a_pair_takes_the_permissions_from_authz_and_the_tags_from_both(self):
        self.start({"auth_backends.1": None, "auth_backends.1.authn": "http", "auth_backends.1.authz": "internal"},
                   {"users": [{"name": "ann", "password": "other", "tags": ["monitoring"]}],
                    "permissions": [permissions("ann", configure="^secret$")]})
        self.assertTrue(self.declares(self.node.client(**ANN), "secret"))
        self.assertFalse(self.declares(self.node.client(**ANN), "q"))
        self.assert_refused(user="bob", password=PASSWORD)
        self.assertEqual(self.node.api("GET", "/whoami", login=("ann", PASSWORD))[1]["tags"], ["management", "monitoring"])

    def test_the_http_api_may_have_its_own_chain(self):
        self.start({"auth_backends.1": None, "http_dispatch.auth_backends.1": "http"})
        self.assert_refused(**ANN)
        self.node.client()
        self.assertEqual(self.node.api("GET", "/whoami", login=("ann", PASSWORD))[0], 200)
        self.assertEqual(self.node.api("GET", "/whoami")[0], 401)

    def test_explain_access_and_metrics_show_each_backend(self):
        self.start()
        asked = {"user": ADMIN[0], "password": ADMIN[1], "exchange": "amq.topic", "key": "k", "right": "write"}
        rows = self.node.rows("explain_access", ADMIN[0], "--password", "-", "--exchange", "amq.topic", "--key", "k",
                              "--right", "write", stdin=ADMIN[1])
        for steps in (rows, self.node.api("POST", "/auth/explain", asked)[1]):
            self.assertEqual([(step["backend"], step["answer"], step["reason"]) for step in steps], [
                ("http", "refused", "the server answered deny"),
                ("internal", "allowed", f"user '{ADMIN[0]}', tags [administrator]"),
                ("internal", "allowed", "the user has permissions in the virtual host"),
                ("internal", "allowed", "the permission for write is '.*'"),
                ("internal", "allowed", "no topic permission restricts the exchange")])
        self.assertEqual([row["answer"] for row in self.node.rows("explain_access", "ann", "--queue", "secret")],
                         ["allowed", "allowed", "refused", "refused", "refused"])
        self.assertIn('rabbitmq_warren_auth_backend_calls_total{backend="http",call="permission",result="refused"} 3\n',
                      http_client.request(self.node.metrics_port, "/metrics").body.decode())

    def test_a_link_has_the_permissions_of_its_owner_and_not_of_an_internal_user_of_that_name(self):
        self.start()
        self.web.tags = "policymaker"
        admin = self.node.client()
        for queue in ("open", "secret", "out"):
            self.declares(admin, queue)
            self.node.client().publish_confirmed(queue, [] if queue == "out" else [queue.encode()])
        for source in ("secret", "open"):
            value = {"src-uri": "amqp://", "src-queue": source, "dest-uri": "amqp://", "dest-queue": "out"}
            self.assertEqual(self.node.api("PUT", f"/parameters/shovel/%2F/{source}", {"value": value},
                                           login=(ADMIN[0], PASSWORD))[0], 201)
        self.assertEqual([each.body for each in await_that(lambda: admin.take_all("out"), "a message is moved")], [b"open"])
        await_that(lambda: "ACCESS_REFUSED" in self.node.ctl("shovel_status", "--formatter", "json"), "a shovel is refused")
        self.assertEqual(len(admin.take_all("secret")), 1)

    def test_an_external_administrator_can_import_a_vhost(self):
        self.start()
        self.web.tags = "administrator"
        self.assertEqual(self.node.api("POST", "/definitions", {"vhosts": [{"name": "new"}]}, login=("ann", PASSWORD))[0], 204)

    def test_the_cache_is_cleared_on_all_nodes(self):
        web = self.enterContext(WebServer())
        nodes = self.enterContext(Cluster("ab", web.settings() | {
            "auth_backends.1": "cache", "auth_cache.cached_backend": "http", "auth_cache.cache_ttl": 3_600_000}))
        for _ in range(3):
            self.assertTrue(self.declares(nodes["b"].client(**ANN), "q"))
        self.assertEqual([path for _, path, _ in web.requests], ["/user", "/vhost", "/resource"])
        web.denied.add("q")
        connected = nodes["b"].client(**ANN)
        self.assertTrue(self.declares(connected, "q"))
        nodes["a"].ctl("clear_auth_backend_cache")
        self.assertFalse(self.declares(connected, "q"))
        self.assertFalse(self.declares(nodes["b"].client(**ANN), "q"))


class ConfigurationTest(unittest.TestCase):
    def check(self, text):
        file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "warren.conf")
        file.write_text(text)
        return subprocess.run([programs.path("warrend"), "--check-config", file], check=False, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def test_the_examples_of_the_guide_are_accepted(self):
        guide = pathlib.Path(__file__).parents[2].joinpath("docs/authentication.md").read_text()
        examples = re.findall(r"^```ini\n(# example: .*?)^```", guide, re.DOTALL | re.MULTILINE)
        self.assertGreaterEqual(len(examples), 5)
        for example in examples:
            ended = self.check(example)
            self.assertEqual(ended.returncode, 0, example + ended.stdout)

    def test_mistakes_are_named(self):
        for text, said, is_fault in [
                ("auth_backends.1 = kerberos", "internal, internal_loopback, ldap", True),
                ("auth_backends.1 = http\nauth_backends.1.authz = internal", "cannot be combined", True),
                ("auth_backends.1 = cache\nauth_cache.cached_backend = cache", "the cache itself", True),
                ("auth_backends.1 = http\nauth_http.ssl_options.crl_check = true", "revocation lists", True),
                ("auth_http.http_method = post", "until auth_backends names http", False)]:
            ended = self.check(text + "\n")
            self.assertIn(said, ended.stdout)
            self.assertEqual(ended.returncode != 0, is_fault, text)

    def test_a_password_that_looks_like_a_reference_is_not_shown(self):
        said = self.check("auth_ldap.other_bind.password = ab$(canary)cd\n").stdout
        self.assertIn("contains $(NAME)", said)
        self.assertNotIn("canary", said)


if __name__ == "__main__":
    runner.main()
