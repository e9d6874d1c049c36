"""Runs an example as three processes, and talks to them through their standard input and output."""

import contextlib
import os
import pathlib
import queue
import subprocess
import tempfile
import threading

from tests.harness.ports import free_port
from tests.harness.waiting import TIMEOUT

NODES = (1, 2, 3)
END = "(end of output)"


class Process:
    def __init__(self, node, command, log):
        self.name = f"node {node}"
        with open(log, "a") as errors:
            self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors,
                                             text=True, env=os.environ | {"CLUSTER_SECRET": "of this test"})
        self._lines = queue.Queue()
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        for line in self._process.stdout:
            self._lines.put(line.rstrip("\n"))
        self._lines.put(END)

    def _expect(self, expected, answer, command):
        assert answer == expected, f"{self.name}: {command}: expected '{expected}', got '{answer}'"

    def has_output(self):
        return not self._lines.empty()

    def ready(self):
        self._expect("ready", self.answer(), "start")
        return self

    def send(self, command):
        self._process.stdin.write(command + "\n")
        self._process.stdin.flush()

    def answer(self):
        try:
            return self._lines.get(timeout=TIMEOUT)
        except queue.Empty:
            raise AssertionError(f"{self.name}: no answer within {TIMEOUT} s") from None

    def ask(self, command):
        self.send(command)
        return self.answer()

    def expect(self, command, expected):
        self._expect(expected, self.ask(command), command)

    def finish(self):
        """Closes the standard input, which ends the program."""
        self._process.stdin.close()
        self._expect(0, self._process.wait(timeout=TIMEOUT), "end of input")

    def kill(self):
        self._process.kill()
        self._process.wait()
        with contextlib.suppress(BrokenPipeError):
            self._process.stdin.close()


class Cluster:
    """The data and the addresses of the nodes. Prints their logs if the test fails."""

    def __init__(self, program):
        self._program = program
        self._folder = tempfile.TemporaryDirectory(prefix="warren-example-")
        self._path = pathlib.Path(self._folder.name)
        self._addresses = {node: f"127.0.0.1:{free_port()}" for node in NODES}
        self._started = []

    def start(self, node):
        peers = ",".join(f"{peer}={address}" for peer, address in self._addresses.items())
        command = [self._program, "--id", str(node), "--dir", self._path / f"node-{node}"]
        command += ["--listen", self._addresses[node], "--peers", peers]
        self._started.append(Process(node, command, self._path / f"node-{node}.log"))
        return self._started[-1]

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        for process in self._started:
            process.kill()
        for log in sorted(self._path.glob("*.log")) if failure else ():
            print(f"--- {log.name}\n{log.read_text()}")
        self._folder.cleanup()
