"""Tests of certificate revocation lists."""

import http.server
import pathlib
import signal
import socket
import ssl
import subprocess
import tempfile
import threading
import unittest

from tests.harness import certificates, runner
from tests.harness.ports import free_port
from tests.harness.waiting import TIMEOUT, await_that
from tests.harness.warren import Node

EXPIRED = ("-crl_lastupdate", "20200101000000Z", "-crl_nextupdate", "20200102000000Z")


def openssl(*words):
    return subprocess.run(["openssl", *map(str, words)], capture_output=True, check=True).stdout


class Authority:
    """Issues certificates that name `url` as the address of its revocation list."""

    def __init__(self, folder, name, url, parent=None):
        self.stem, self.url = folder / name, url
        self.above = b""  # The intermediate certificates that its clients must send.
        self._create(self.stem, parent, "CA:TRUE")
        if parent:
            self.above = self.stem.with_suffix(".pem").read_bytes()
        self.stem.with_suffix(".index").touch()
        self.stem.with_suffix(".conf").write_text(
            f"[ca]\ndefault_ca = own\n[own]\ndatabase = {self.stem}.index\ndefault_md = sha256\ndefault_crl_days = 7\n"
            f"certificate = {self.stem}.pem\nprivate_key = {self.stem}.key\n")

    @staticmethod
    def _create(stem, issuer, constraints):
        signing = ("-CA", f"{issuer.stem}.pem", "-CAkey", f"{issuer.stem}.key",
                   "-addext", f"crlDistributionPoints=URI:{issuer.url}") if issuer else ()
        if "CA:TRUE" in constraints:
            signing += ("-addext", "keyUsage=critical,keyCertSign,cRLSign")
        openssl("req", "-x509", "-newkey", *certificates.EC, "-nodes", "-subj", f"/CN={stem.name}", "-keyout",
                f"{stem}.key", "-out", f"{stem}.pem", "-addext", f"basicConstraints=critical,{constraints}", *signing)

    def issue(self, name):
        stem = self.stem.with_name(name)
        self._create(stem, self, "CA:FALSE")
        with stem.with_suffix(".pem").open("ab") as file:
            file.write(self.above)
        return stem

    def revoke(self, stem):
        openssl("ca", "-config", f"{self.stem}.conf", "-revoke", f"{stem}.pem")

    def list(self, *options):
        return openssl("ca", "-config", f"{self.stem}.conf", "-gencrl", *options)


class ListServer(http.server.ThreadingHTTPServer):
    """Serves `lists` by path, while `is_open` is set."""

    def __init__(self):
        self.lists, self.requests, self.is_open = {}, [], threading.Event()
        self.is_open.set()
        server = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                server.requests.append(self.path)
                server.is_open.wait(5 * TIMEOUT)
                self.send_response(200 if self.path in server.lists else 404)
                self.end_headers()
                self.wfile.write(server.lists.get(self.path, b""))

            def log_message(self, *_):
                pass

        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_):
        self.is_open.set()
        self.shutdown()
        self.server_close()


class RevocationTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="warren-crl-")))
        self.web = self.enterContext(ListServer())
        self.root = Authority(self.folder, "root", f"{self.web.url}/root")
        self.good, self.revoked = self.root.issue("good"), self.root.issue("revoked")
        self.root.revoke(self.revoked)
        self.lists = self.folder / "lists"
        self.lists.mkdir()
        self.from_directory = {"ssl_options.crl_sources.1": "dir", "ssl_options.crl_sources.1.path": self.lists}

    def node(self, check, settings):
        self.port = free_port()
        return Node(settings={
            **certificates.issue(self.folder).settings("ssl_options"), "shards": 1,
            "ssl_options.cacertfile": f"{self.root.stem}.pem", "ssl_options.verify": "verify_peer",
            "ssl_options.crl_check": check, "listeners.ssl.default": f"127.0.0.1:{self.port}",
            "handshake_timeout": "5m", "ssl_handshake_timeout": "5m", **settings})

    def start(self, check, settings=None):
        return self.enterContext(self.node(check, settings or {}))

    def greet(self, client, version=ssl.TLSVersion.TLSv1_3):
        context = ssl.create_default_context(cafile=self.folder / "authority.pem")
        context.maximum_version = version
        context.load_cert_chain(f"{client}.pem", f"{client}.key")
        plain = self.enterContext(socket.create_connection(("127.0.0.1", self.port), TIMEOUT))
        connection = self.enterContext(context.wrap_socket(plain, server_hostname="localhost"))
        connection.sendall(b"AMQP\0\0\x09\x01")
        return connection

    def is_admitted(self, client, **choices):
        try:
            return self.greet(client, **choices).recv(1) == b"\x01"
        except (ssl.SSLError, ConnectionError):
            return False

    def test_a_directory_of_lists_refuses_a_revoked_certificate_and_is_reloaded(self):
        (self.lists / "root.crl").write_bytes(self.root.list())
        node = self.start("true", self.from_directory)
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            self.assertTrue(self.is_admitted(self.good, version=version))
            self.assertFalse(self.is_admitted(self.revoked, version=version))
        node.await_log("certificate revoked")
        self.root.revoke(self.good)
        (self.lists / "root.crl").write_bytes(self.root.list())
        node.group.signal(signal.SIGHUP)
        await_that(lambda: not self.is_admitted(self.good), node.log)
        self.assertEqual(self.web.requests, [])

    def test_a_damaged_list_prevents_the_start(self):
        (self.lists / "root.crl").write_bytes(self.root.list()[:-60])
        with self.assertRaisesRegex(AssertionError, "root.crl' is no readable revocation list"):
            self.start("best_effort", self.from_directory)

    def test_only_best_effort_accepts_an_expired_list_and_still_obeys_it(self):
        (self.lists / "root.crl").write_bytes(self.root.list(*EXPIRED))
        self.start("true", self.from_directory)
        self.assertFalse(self.is_admitted(self.good))
        node = self.start("best_effort", self.from_directory)
        self.assertTrue(self.is_admitted(self.good))
        self.assertFalse(self.is_admitted(self.revoked))
        node.await_log("connection.revocation_unknown")

    def test_peer_does_not_check_the_intermediate_authority(self):
        middle = Authority(self.folder, "middle", f"{self.web.url}/middle", self.root)
        client = middle.issue("client")
        self.root.revoke(middle.stem)
        self.web.lists = {"/root": self.root.list(), "/middle": middle.list()}
        waits = {"ssl_options.crl_sources.1": "http", "ssl_options.crl_sources.1.timeout": "5m"}
        self.start("peer", waits)
        self.assertTrue(self.is_admitted(client))
        self.start("true", waits)
        self.assertFalse(self.is_admitted(client))

    def test_handshakes_wait_for_one_download_while_the_node_serves_other_clients(self):
        (self.lists / "root.pem").write_bytes(self.root.list())
        self.web.lists["/root"] = openssl("crl", "-in", self.lists / "root.pem", "-outform", "DER")
        self.web.is_open.clear()
        node = self.start("true", {"ssl_options.crl_sources.1": "http", "ssl_options.crl_sources.1.timeout": "5m"})
        good, revoked = self.greet(self.good), self.greet(self.revoked)
        await_that(lambda: self.web.requests, node.log)
        node.client()
        self.web.is_open.set()
        self.assertEqual(good.recv(1), b"\x01")
        node.await_log("certificate revoked")
        with self.assertRaises((ssl.SSLError, ConnectionError, IndexError)):
            revoked.recv(1)[0]
        self.assertEqual(self.web.requests, ["/root"])

    def test_a_forged_list_is_ignored_and_the_download_is_repeated(self):
        (self.folder / "other").mkdir()
        forger = Authority(self.folder / "other", "root", f"{self.web.url}/forger")
        self.web.lists["/root"] = forger.list()
        node = self.start("true")
        await_that(lambda: self.assertFalse(self.is_admitted(self.good)) or "has signed" in node.log(), node.log)
        self.assertFalse(self.is_admitted(forger.issue("stranger")))
        self.web.lists["/root"] = self.root.list()
        await_that(lambda: self.is_admitted(self.good), node.log, every=0.5)
        self.assertFalse(self.is_admitted(self.revoked))
        self.assertNotIn("/forger", self.web.requests)


if __name__ == "__main__":
    runner.main()
