"""Servers for tests: a running one, or warrend started in a temporary folder."""

import contextlib
import json
import pathlib
import random
import signal
import socket
import subprocess
import tempfile
import time

from password import hashed
from player import Server

ADMIN = ("suite", "suite-password")


def definitions(extra):
    """Returns definitions with the administrator and the objects in `extra`, by section."""
    whole = {
        "users": [user(*ADMIN, tags=["administrator"])],
        "vhosts": [{"name": "/"}],
        "permissions": [permissions(ADMIN[0])],
    }
    for section, objects in extra.items():
        known = whole.setdefault(section, [])
        known += [_expanded(section, each) for each in objects if _expanded(section, each) not in known]
    # The administrator needs access to every vhost in order to delete objects after a test.
    for vhost in whole["vhosts"][1:]:
        whole["permissions"].append(permissions(ADMIN[0], vhost["name"]))
    return whole


def user(name, password, tags=()):
    return {"name": name, "password_hash": hashed(password), "tags": list(tags),
            "hashing_algorithm": "rabbit_password_hashing_sha256", "limits": {}}


def permissions(name, vhost="/", configure=".*", write=".*", read=".*"):
    return {"user": name, "vhost": vhost, "configure": configure, "write": write, "read": read}


def _expanded(section, each):
    """Scripts contain plain passwords; definitions need their hashes."""
    if section == "users" and "password" in each:
        return user(each["name"], each["password"], each.get("tags", ()))
    return each


def free_port():
    """Returns a free port on loopback. It is not in the range for client connections: otherwise a
    client that checks whether the server is running could connect to itself."""
    first_of_clients = int(pathlib.Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split()[0])
    while True:
        with contextlib.suppress(OSError), socket.socket() as probe:
            probe.bind(("127.0.0.1", random.randrange(10_000, max(first_of_clients, 20_000))))
            return probe.getsockname()[1]


@contextlib.contextmanager
def started(binary, settings=None, extra=None, seconds=10):
    """Runs `binary` with these settings and definitions until the block ends. Yields a Server."""
    with tempfile.TemporaryDirectory(prefix="warren-test-") as folder:
        node = _Node(binary, folder, settings or {}, extra or {})
        try:
            node.await_ready()
            yield Server(("127.0.0.1", node.port), *ADMIN, seconds)
            node.check()
        finally:
            node.end()


@contextlib.contextmanager
def started_cluster(binary, names, settings_of=None, seconds=10):
    """Starts nodes with these names on loopback. `settings_of` has additional settings for some of
    them. Yields {name: (Server, data directory)}."""
    peers = {name: f"127.0.0.1:{free_port()}" for name in names}
    seeds = {f"cluster_formation.classic_config.nodes.{number}": peer
             for number, peer in enumerate(peers.values(), 1)}
    with contextlib.ExitStack() as stack:
        nodes = {}
        for name, peer in peers.items():
            folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="warren-test-"))
            nodes[name] = _Node(binary, folder, {
                "node_name": name, "warren.cluster.listener": peer, "warren.cluster.secret": "test",
                "disk_free_limit.absolute": "1MB", **seeds, **(settings_of or {}).get(name, {})}, {})
            stack.callback(nodes[name].end)
        for node in nodes.values():
            node.await_ready()
        yield {name: (Server(("127.0.0.1", node.port), *ADMIN, seconds), node.data)
               for name, node in nodes.items()}
        for node in nodes.values():
            node.check()


@contextlib.contextmanager
def launched_node(binary, settings):
    """Starts a node that a test can kill and start again. Does not wait until it is ready."""
    with tempfile.TemporaryDirectory(prefix="warren-test-") as folder:
        node = _Node(binary, folder, settings, {})
        try:
            yield node
        finally:
            node.end()


@contextlib.contextmanager
def started_node(binary, settings):
    """Like launched_node(), but waits until the node is ready."""
    with launched_node(binary, settings) as node:
        node.await_ready()
        yield node


class _Node:
    def __init__(self, binary, folder, settings, extra):
        box = pathlib.Path(folder)
        (box / "definitions.json").write_text(json.dumps(definitions(extra)))
        self.port = free_port()
        self.data = str(box / "data")
        self._log = box / "log"
        keys = {
            "data_dir": self.data,
            "listeners.tcp.default": f"127.0.0.1:{self.port}",
            "load_definitions": box / "definitions.json",
            "warren.http.enabled": "false",
            "warren.management.enabled": "false",
            **settings,
        }
        lines = "".join(f"{key} = {value}\n" for key, value in keys.items())
        (box / "warren.conf").write_text(lines)
        self._command = [binary, "--config", box / "warren.conf"]
        self.start()

    def start(self):
        with open(self._log, "wb") as log:
            self.process = subprocess.Popen(self._command, stdout=log, stderr=subprocess.STDOUT,
                                            stdin=subprocess.DEVNULL)

    def await_ready(self, seconds=30):
        """Waits until the node's log says that it is ready."""
        deadline = time.monotonic() + seconds
        while "\nready " not in self._log.read_text(errors="replace"):
            self.check()
            if time.monotonic() > deadline:
                raise self._failure(f"the server is not ready after {seconds} s")
            time.sleep(0.01)  # A pause between two checks; the node cannot notify us.

    def check(self):
        if self.process.poll() is not None:
            raise self._failure(f"the server ended with status {self.process.returncode}")

    def server(self, seconds=10):
        return Server(("127.0.0.1", self.port), *ADMIN, seconds)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def log(self):
        """Returns the output since the last start."""
        return self._log.read_text(errors="replace")

    def last_words(self):
        return self.log()[-4000:]

    def _failure(self, what):
        return RuntimeError(f"{what}; the end of its log:\n{self.last_words()}")

    def end(self):
        _end(self.process)


def _end(process):
    if process.poll() is None:
        process.send_signal(signal.SIGTERM)
        try:
            process.wait(20)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
            raise RuntimeError("the server did not stop within 20 s of SIGTERM") from None
