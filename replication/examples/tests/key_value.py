"""Builds replication/examples/key_value with the installed package. Kills each of its three processes under load, also directly
after the group was created, and checks that the history is linearizable."""

import concurrent.futures
import dataclasses
import itertools
import random
import time

from replication.examples.tests.cluster import END, NODES, Cluster
from replication.examples.tests.linearizability import Operation, violated_keys
from replication.examples.tests.package import ROOT, installed_package
from tests.harness.waiting import await_that

KEYS = ("x", "y", "z")
PENDING = 4  # Commands of each process.
ANSWERS = 100  # Of each running process between two faults. A killed process misses a snapshot.


class Client:
    """Keeps commands pending on one process, and adds them to the history."""

    values = itertools.count()

    def __init__(self, process, history, threads):
        self.process, self.answers, self.stops = process, 0, False
        self._history, self._pending, self._lines = history, {}, itertools.count(1)
        self.thread = threads.submit(self._run)

    def _send(self):
        written = f"v{next(self.values)}" if random.random() < 0.6 else None
        operation = Operation(random.choice(KEYS), written, time.monotonic())
        self._history.append(operation)
        self._pending[str(next(self._lines))] = operation
        self.process.send(f"put {operation.key} {written}" if written else f"get {operation.key}")

    def _run(self):
        self.process.ready()
        while self._pending or not self.stops:
            while len(self._pending) < PENDING and not self.stops:
                self._send()
            if not self._pending:
                break
            answer = self.process.answer()
            assert answer != END, f"{self.process.name} has ended"
            line, status, value = answer.split(" ", 2)
            operation = self._pending.pop(line)
            assert status in ("ok", "UNKNOWN:", "DEADLINE_EXCEEDED:"), answer
            if status == "ok":
                operation.ended, operation.result = time.monotonic(), value
                self.answers += 1

    def has_answers(self, count):
        if self.thread.done():
            self.thread.result()  # Raises the thread's error.
        return self.answers >= count


class Load:
    """A client for each running process."""

    def __init__(self, cluster, threads):
        self._cluster, self._threads, self._clients = cluster, threads, {}
        self.history = []

    def add(self, node, process=None):
        self._clients[node] = Client(process or self._cluster.start(node), self.history, self._threads)

    def kill(self, *nodes):
        for node in nodes:
            client = self._clients.pop(node)
            client.has_answers(0)
            client.process.kill()

    def await_progress(self):
        for client, goal in [(each, each.answers + ANSWERS) for each in self._clients.values()]:
            await_that(lambda: client.has_answers(goal), f"{client.process.name} answers", every=0.005)

    def finish(self):
        for client in self._clients.values():
            client.stops = True
        for client in self._clients.values():
            client.thread.result()
        for client in self._clients.values():
            client.process.finish()


def run_with_faults(program, first_victim):
    """Returns the history of a new cluster."""
    with concurrent.futures.ThreadPoolExecutor(len(NODES) * 2) as threads, Cluster(program) as cluster:
        load = Load(cluster, threads)
        processes = {node: cluster.start(node) for node in NODES}
        await_that(lambda: any(each.has_output() for each in processes.values()), "the group exists", every=0.001)
        processes.pop(first_victim).kill()
        for node, process in processes.items():
            load.add(node, process)
        load.await_progress()
        load.add(first_victim)
        load.await_progress()
        # Each process in turn, so the leader is among them; then all at once.
        for victims in [(node,) for node in NODES] + [NODES] if first_victim == NODES[-1] else ():
            load.kill(*victims)
            load.await_progress()
            for node in victims:
                load.add(node)
            load.await_progress()
        load.finish()
        return load.history


def with_a_stale_read(history):
    """Returns the history and one more read, which misses a completed write."""
    write = next(each for each in history if each.written and each.result is not None)
    read = dataclasses.replace(write, written=None, began=write.ended + 1e-9, ended=write.ended + 2e-9)
    return history + [read]


def main():
    lines = len((ROOT / "replication/examples/key_value/main.cc").read_text().splitlines())
    assert lines <= 150, f"the example has {lines} lines; keep it within 150"
    with installed_package() as package:
        program = package.build_example("key_value")
        for victim in NODES:
            began = time.monotonic()
            history = run_with_faults(program, victim)
            for key in violated_keys(history):
                print(*(each for each in history if each.key == key), sep="\n")
                raise AssertionError(f"the history of key {key} is not linearizable")
            assert violated_keys(with_a_stale_read(history)), "the checker has accepted a stale read"
            unknown = sum(each.result is None for each in history)
            print(f"node {victim} killed first: {len(history)} operations are linearizable, {unknown} without an "
                  f"answer, in {time.monotonic() - began:.1f} s")


if __name__ == "__main__":
    main()
