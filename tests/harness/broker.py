"""The parts that a node of Warren and a RabbitMQ server have in common."""

import contextlib
import json
import pathlib
import shutil
import socket
import tempfile

from tests.harness import http_client
from tests.harness.amqp import wire
from tests.harness.amqp.client import Client
from tests.harness.amqp.player import Server
from tests.harness.definitions import ADMIN, with_admin
from tests.harness.ports import free_port
from tests.harness.waiting import TIMEOUT, await_that


class Broker:
    """A server in a temporary folder, on a free port. A with statement starts it, and calls close() at its end.

    `settings` are the lines of its configuration file, which each launch writes again; None omits a line.
    `definitions` are objects by section, which it loads together with the user ADMIN.
    `management` enables the HTTP API, and `streams` the stream protocol on `stream_port`.
    `as_installed` is for benchmarks: the server keeps its default settings, and its user is guest."""

    def __init__(self, name, settings=None, definitions=None, *, management=False, streams=False, as_installed=False):
        self.name = name
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="warren-test-"))
        self.data = str(self.folder / "data")
        self.port = free_port()
        self.management_port = free_port() if management else None
        self.stream_port = free_port() if streams else None
        self.login = ("guest", "guest") if as_installed else ADMIN
        self.group = None  # The processes, from launch() until stop() or kill().
        self.settings = {"listeners.tcp.default": f"127.0.0.1:{self.port}"}
        if management:
            self.settings |= {"management.tcp.ip": "127.0.0.1", "management.tcp.port": self.management_port}
        if streams:
            self.settings |= {"stream.listeners.tcp.default": f"127.0.0.1:{self.stream_port}",
                              "stream.advertised_host": "127.0.0.1", "stream.advertised_port": self.stream_port}
        if not as_installed:
            self.settings |= {"load_definitions": self.folder / "definitions.json", "disk_free_limit.absolute": "1MB"}
            self.define(definitions or {})
        self.settings |= settings or {}
        self._log = self.folder / "output"
        self._clients = []

    def define(self, definitions):
        """Replaces the definitions for the next launch."""
        (self.folder / "definitions.json").write_text(json.dumps(with_admin(definitions)))

    def __enter__(self):
        with contextlib.ExitStack() as on_failure:
            on_failure.callback(self.close)
            self.start()
            on_failure.pop_all()
        return self

    def __exit__(self, *_):
        self.close()

    # The process

    def launch(self):
        """Starts the server without waiting for it."""
        self._log.write_bytes(b"")
        lines = [f"{key} = {value}\n" for key, value in self.settings.items() if value is not None]
        self.group = self._run("".join(lines))

    def _run(self, configuration):
        """Returns the Group of a new server with this text in its configuration file."""
        raise NotImplementedError

    def start(self):
        self.launch()
        self.await_ready()

    def await_ready(self):
        self.await_amqp()

    def await_amqp(self):
        """Waits until the server answers a protocol header. Returns within a millisecond of that."""
        def answers():
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.port), 5) as connection:
                connection.sendall(wire.PROTOCOL_HEADER)
                return connection.recv(1) == bytes([wire.METHOD])
            return False
        self._await(answers, "accepts clients", every=0.001)

    def await_log(self, text):
        self._await(lambda: text in self.log(), f"logs {text!r}", every=0.02)

    def _await(self, holds, what, every):
        await_that(lambda: holds() or self.check(), lambda: f"{self.name} {what}{self._end_of_log()}",
                   2 * TIMEOUT, every)

    def check(self):
        """Fails if the server has ended."""
        if not self.group.alive():
            raise AssertionError(f"{self.name} ended with status {self.group.process.returncode}{self._end_of_log()}")

    def log(self):
        """Returns the output since the last launch."""
        return self._log.read_text(errors="replace")

    def _end_of_log(self):
        return f"; the end of its log:\n{self.log()[-4000:]}"

    def kill(self):
        """Unlike a power failure, this keeps file contents that are still in the page cache."""
        if self.group:
            self.group.kill()
        self.group = None

    def stop(self):
        if self.group:
            self.group.stop()
        self.group = None

    def restart(self):
        """Kills the server, and starts it again."""
        self.kill()
        self.start()

    def wipe(self):
        """Deletes the data of the stopped server."""
        shutil.rmtree(self.data)

    def close(self):
        """Closes its clients, stops the server and deletes its files. Fails if it had ended by itself."""
        with contextlib.ExitStack() as stack:
            stack.callback(shutil.rmtree, self.folder, ignore_errors=True)
            stack.callback(self.stop)
            for client in self._clients:
                client.connection.close()
            if self.group:
                self.check()

    # Clients and tools

    @property
    def uri(self):
        return "amqp://{}:{}@127.0.0.1:{}".format(*self.login, self.port)

    def server(self, seconds=TIMEOUT):
        return Server(("127.0.0.1", self.port), *self.login, seconds)

    def client(self, **settings):
        """Returns a new connection with one channel."""
        self._clients.append(Client(self.server(), **settings))
        return self._clients[-1]

    def attempt(self, *words, stdin="", program=None):
        """Runs warrenctl or rabbitmqctl, or another `program` of the broker. Returns the ended process."""
        raise NotImplementedError

    def ctl(self, *words, code=0, **choices):
        """Like attempt(), but the command must end with `code`. Returns its output; its errors unless `code` is 0."""
        ended = self.attempt(*words, **choices)
        if ended.returncode != code:
            raise AssertionError(f"{self.name}: {words} ended with {ended.returncode}, not {code}:\n"
                                 f"{ended.stdout}{ended.stderr}")
        return ended.stdout if code == 0 else ended.stderr

    def rows(self, *words, **choices):
        """Like ctl(), with the output as parsed JSON."""
        return json.loads(self.ctl(*words, "--formatter", "json", **choices))

    def request(self, method, path, body=None, **choices):
        """Sends a request to the HTTP API, and returns the http_client.Answer. `path` is the part after /api."""
        path = f"{self.settings.get('management.path_prefix', '')}/api{path}"
        return http_client.request(self.management_port, path, method, body, **{"login": self.login, **choices})

    def api(self, method, path, body=None, **choices):
        """Like request(). Returns the status and the parsed JSON."""
        answer = self.request(method, path, body, **choices)
        return answer.status, json.loads(answer.body or "null")
