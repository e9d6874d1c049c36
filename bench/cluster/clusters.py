"""The compared clusters. Each has three nodes with the default settings of the broker."""

import contextlib
import json
import pathlib
import time

from bench.broker.load import Failed
from tests.harness import programs, warren
from tests.harness.broker import Broker
from tests.harness.rabbitmq import RabbitMq
from tests.harness.waiting import await_that

NODES = 3
_WAKING = 1


class Cluster:
    """A group of brokers that are started, measured and stopped together. A with statement starts and removes them."""

    name = ""
    can_change_types = False

    def __init__(self, nodes):
        self.nodes = nodes

    __enter__, __exit__ = Broker.__enter__, Broker.__exit__

    def start(self):
        for node in self.nodes:  # No node is ready before a majority runs.
            node.launch()
        self.await_serving()

    def close(self):
        with contextlib.ExitStack() as stack:
            for node in self.nodes:
                stack.callback(node.close)
                stack.callback(node.kill)

    @property
    def uris(self):
        return [node.uri for node in self.nodes]

    def _groups(self):
        return [node.group for node in self.nodes if node.group is not None]

    def cpu_seconds(self):
        return sum(group.cpu_seconds() for group in self._groups())

    def wake_ups(self):
        """Returns how often the threads of all nodes have waited."""
        waits = 0
        for pid in (pid for group in self._groups() for pid in group.pids()):
            for status in pathlib.Path(f"/proc/{pid}/task").glob("*/status"):
                with contextlib.suppress(OSError):  # The thread may have ended.
                    waits += int(status.read_text().split("\nvoluntary_ctxt_switches:")[1].split()[0])
        return waits

    def resident_bytes(self):
        """Returns the memory of the node that uses the most."""
        return max(group.resident_bytes() for group in self._groups())

    def freeze(self):
        for group in self._groups():
            group.freeze()

    def thaw(self):
        for group in self._groups():
            group.thaw()
        # After the nodes continue, they have no majority for a moment and may refuse clients.
        time.sleep(_WAKING)
        self.await_serving()

    def await_serving(self):
        for node in self.nodes:
            node.await_amqp()

    def stop(self):
        for node in self.nodes:
            node.stop()

    def kill(self, number):
        self.nodes[number].kill()

    def start_missing(self):
        for node in self.nodes:
            if node.group is None:
                node.launch()
                node.await_amqp()

    def await_caught_up(self, queue):
        """Waits until the queue has a member on each node and all members have the same log, so
        that any node may fail. Returns the number of the node with the leader."""
        def leader():
            members = self._members(queue)
            leaders = [node for node, state, _ in members if state == "leader"]
            have_same_log = len(members) == NODES and len({last for *_, last in members}) == 1
            return have_same_log and len(leaders) == 1 and leaders[0]

        found = await_that(leader, lambda: f"the members of '{queue}' have caught up: {self._members(queue)}",
                           error=Failed)
        return [node.member for node in self.nodes].index(found)

    def await_mirrors(self, queue):
        """Waits until the classic queue has a synchronised mirror on each other node."""
        await_that(lambda: len(self._column_of(queue, "synchronised_slave_pids") or []) == NODES - 1,
                   f"'{queue}' has synchronised mirrors", error=Failed)

    def _column_of(self, queue, column):
        """Returns a column of list_queues; None if it is unknown."""
        return next((row[column] for row in self._ask("list_queues", "name", column) or [] if row["name"] == queue), None)

    def _members(self, queue):
        """Returns (node, state, last log index) for each voter of the queue. Returns an empty list
        while another part of the cluster is not ready."""
        raise NotImplementedError

    def _ask(self, *words, **choices):
        """Returns the JSON output of a command; None if it fails."""
        done = self.nodes[0].attempt(*words, "--formatter", "json", **choices)
        return json.loads(done.stdout) if done.returncode == 0 else None


class WarrenCluster(Cluster):
    name = "cluster"  # Used in the names of its figures.
    can_change_types = True

    def __init__(self, **choices):
        names = [f"warren-{number}" for number in range(1, NODES + 1)]
        super().__init__(list(warren.Cluster(names, as_installed=True, **choices).values()))

    def await_replicas(self, queue, count, seconds):
        """Waits until the queue has this number of replicas, and all of them are complete."""
        await_that(lambda: len(self._column_of(queue, "members") or []) == count
                   and not self._column_of(queue, "missing_members"),
                   f"'{queue}' has {count} complete replicas", seconds, error=Failed)

    def _members(self, queue):
        # The catalog's group and all queues must remain available without any one node.
        if any(self._ask("list_critical_queues", "--member", node.name) != [] for node in self.nodes):
            return []
        return [(row["Node Name"], row["Raft State"], row["Last Log Index"])
                for row in self._ask("quorum_status", queue) or [] if row["Membership"] == "voter"]


class BaselineCluster(WarrenCluster):
    """Runs the warrend of another build. All other programs are still those of --bin."""

    name = "baseline"

    def __init__(self, folder, **choices):
        program = pathlib.Path(folder).resolve() / "warrend"
        if not program.exists():
            raise programs.Missing(f"there is no {program}; --against takes 'rabbitmq' or a folder with warrend")
        super().__init__(**choices)
        for node in self.nodes:
            node.command[0] = str(program)


class RabbitMqCluster(Cluster):
    name = "rabbitmq"

    def __init__(self, **choices):
        first = RabbitMq("rabbitmq-1", as_installed=True, **choices)
        super().__init__([first, *(RabbitMq(f"rabbitmq-{number}", beside=first, as_installed=True, **choices)
                                   for number in range(2, NODES + 1))])
        self._is_formed = False

    def start(self):
        if self._is_formed:
            super().start()
        else:
            first, *others = self.nodes
            first.start()
            for node in others:
                node.start()
                node.ctl("stop_app")
                node.ctl("join_cluster", first.member)
                node.ctl("start_app")
            self._is_formed = True
            self.await_serving()
        time.sleep(1)

    def _members(self, queue):
        index = "Log Index" if self.nodes[0].installation.version.startswith("3.10.") else "Last Log Index"
        return [(row["Node Name"], row["Raft State"], row[index])
                for row in self._ask("quorum_status", queue, program="rabbitmq-queues") or []]
