#!/usr/bin/env python3
"""Installs a build of Warren, builds this example with the installed files, and runs it as three
processes. Kills one after another, and checks that no confirmed message is lost.

usage: embed_test.py (--build BUILD_DIR | --prefix INSTALLED) [--cmake CMAKE] [-D NAME=VALUE ...]
"""

import argparse
import os
import pathlib
import queue
import shutil
import socket
import subprocess
import sys
import tempfile
import threading

EXAMPLE = pathlib.Path(__file__).resolve().parent
NODES = (1, 2, 3)
PATIENCE = 60  # Maximum time for one answer, in seconds.


def run(*command, **environment):
    """Runs a command, and returns its output."""
    done = subprocess.run(
        command,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=600,
        env=os.environ | environment,
    )
    if done.returncode != 0:
        sys.exit(f"FAILED: {' '.join(map(str, command))}\n{done.stdout}")
    return done.stdout


def link_with_pkg_config(prefix, build):
    """Links the example's object file with the libraries that pkg-config names."""
    (libraries,) = prefix.glob("lib/**/pkgconfig")
    modules = ("warren-replication", "warren-transport_grpc")
    flags = run("pkg-config", "--cflags", "--libs", *modules, PKG_CONFIG_PATH=str(libraries)).split()
    (compiled,) = build.glob("CMakeFiles/embed.dir/*.o")
    run("c++", "-o", build / "embed-pkg-config", compiled, "-Wl,--start-group", *flags, "-Wl,--end-group")


def build_example(arguments, box):
    """Builds the example in a separate folder, with an installed Warren. Returns the program's path."""
    prefix, build = arguments.prefix or box / "prefix", box / "build"
    if arguments.build:
        run(arguments.cmake, "--install", arguments.build, "--prefix", prefix)
    definitions = [f"-D{definition}" for definition in arguments.definitions]
    run(
        *(arguments.cmake, "-S", EXAMPLE, "-B", build, "-G", "Ninja"),
        *(f"-DCMAKE_PREFIX_PATH={prefix}", *definitions),
    )
    run(arguments.cmake, "--build", build)
    if shutil.which("pkg-config"):
        link_with_pkg_config(prefix, build)
    return build / "embed"


class Addresses:
    """Reserves an address for each node. The ports are bound during the test, so no other process gets
    them, but this process does not listen. Nodes can listen there, because they set SO_REUSEADDR."""

    def __init__(self):
        self._sockets = {}
        for node in NODES:
            held = socket.socket()
            held.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            held.bind(("127.0.0.1", 0))
            self._sockets[node] = held

    def of(self, node):
        host, port = self._sockets[node].getsockname()
        return f"{host}:{port}"

    def close(self):
        for held in self._sockets.values():
            held.close()


class Node:
    """A process of the example, with its standard input and output."""

    def __init__(self, program, node, addresses, box):
        peers = ",".join(f"{peer}={addresses.of(peer)}" for peer in NODES)
        self.name = f"node {node}"
        self._process = subprocess.Popen(
            [program, "--id", str(node), "--dir", box / f"node-{node}"]
            + ["--listen", addresses.of(node), "--peers", peers],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=open(box / f"node-{node}.log", "a"),
            text=True,
        )
        self._lines = queue.Queue()
        threading.Thread(target=self._read, daemon=True).start()
        self._expect("ready", self._answer())

    def _read(self):
        for line in self._process.stdout:
            self._lines.put(line.rstrip("\n"))
        self._lines.put("(end of output)")

    def _answer(self):
        try:
            return self._lines.get(timeout=PATIENCE)
        except queue.Empty:
            return f"(no answer within {PATIENCE} s)"

    def _expect(self, expected, answer, command=""):
        if answer != expected:
            raise AssertionError(f"{self.name}: {command}: expected '{expected}', got '{answer}'")

    def ask(self, command):
        self._process.stdin.write(command + "\n")
        self._process.stdin.flush()
        return self._answer()

    def expect(self, command, expected):
        self._expect(expected, self.ask(command), command)

    def finish(self):
        """Closes the standard input, which ends the broker."""
        self._process.stdin.close()
        self._expect(0, self._process.wait(timeout=PATIENCE), "end of input")

    def kill(self):
        self._process.kill()
        self._process.wait()


def try_broker(start):
    """Checks that no message is lost while each node fails once. `start(node)` starts a node."""
    nodes = {node: start(node) for node in NODES}
    _, two, three = nodes.values()

    # "ok" means that a majority has created the queue. Nodes that have just started may not be connected
    # yet. Declaring the queue on each node ensures that all have a replica before one of them is killed.
    for node in nodes.values():
        node.expect("declare orders", "ok")
    two.expect("get orders", "empty")
    for number in range(1, 31):
        nodes[1 + number % 3].expect(f"publish orders message {number}", "ok")
    three.expect("get orders", "ok message 1")

    # Each node fails once, so the queue's leader fails, too. All confirmed messages must remain, in their
    # order.
    published, taken = 30, 1
    for victim in NODES:
        nodes[victim].kill()
        left, right = (nodes[node] for node in NODES if node != victim)
        for _ in range(5):
            published += 1
            left.expect(f"publish orders message {published}", "ok")
        for _ in range(5):
            taken += 1
            right.expect("get orders", f"ok message {taken}")
        nodes[victim] = start(victim)
        taken += 1
        nodes[victim].expect("get orders", f"ok message {taken}")

    while taken < published:
        taken += 1
        nodes[1].expect("get orders", f"ok message {taken}")
    nodes[2].expect("get orders", "empty")

    nodes[1].expect("delete orders", "ok")
    nodes[2].expect("get orders", "error: the answer was lost")
    answer = nodes[3].ask("declare orders")  # A deleted name cannot be declared again.
    assert answer.startswith("error: FAILED_PRECONDITION"), answer
    for node in nodes.values():
        node.finish()


def main():
    parser = argparse.ArgumentParser()
    source = parser.add_mutually_exclusive_group(required=True)
    source.add_argument("--build", help="build folder of Warren, which is installed first")
    source.add_argument("--prefix", type=pathlib.Path, help="folder in which Warren is installed")
    parser.add_argument("--cmake", default="cmake")
    parser.add_argument("-D", dest="definitions", action="append", default=[])
    arguments = parser.parse_args()

    started = []
    with tempfile.TemporaryDirectory(prefix="warren-embed-") as folder:
        box = pathlib.Path(folder)
        addresses = Addresses()
        try:
            program = build_example(arguments, box)

            def start(node):
                started.append(Node(program, node, addresses, box))
                return started[-1]

            try_broker(start)
        except Exception:
            for log in sorted(box.glob("node-*.log")):
                print(f"--- {log.name}\n{log.read_text()}")
            raise
        finally:
            for node in started:
                node.kill()
            addresses.close()
    print("embed: nothing was lost")


if __name__ == "__main__":
    main()
