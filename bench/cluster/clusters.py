"""The compared clusters. Each has three nodes with the default settings of the broker."""

import contextlib
import json
import os
import subprocess
import time

from brokers import RabbitMq, Warren
from load import Failed
from processes import Group, Missing, await_amqp, free_port

NODES = 3
_WAKING = 1
_CATCHING_UP = 60


class Cluster:
    """A group of brokers that are started, measured and stopped together."""

    name = ""

    def __init__(self):
        self.nodes = []

    def start(self):
        raise NotImplementedError

    @property
    def uris(self):
        return [node.uri for node in self.nodes]

    def _groups(self):
        return [node.group for node in self.nodes if node.group is not None]

    def cpu_seconds(self):
        return sum(group.cpu_seconds() for group in self._groups())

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
        self.await_serving(patience=60)

    def await_serving(self, patience):
        for node in self.nodes:
            if await_amqp(node.port, node.group, patience=patience) is None:
                raise Missing(f"{node.name} does not serve; see what it said in {node.log}")

    def stop(self):
        for node in self.nodes:
            node.stop()

    def kill(self, number):
        """Kills a node. Unlike a power failure, this keeps file contents that are still in the page
        cache."""
        node = self.nodes[number]
        with contextlib.suppress(ProcessLookupError):
            node.group.process.kill()
        node.stop()

    def start_missing(self):
        for node in self.nodes:
            if node.group is None:
                node.start()

    def await_caught_up(self, queue):
        """Waits until the queue has a member on each node and all members have the same log, so
        that any node may fail. Returns the number of the node with the leader."""
        deadline = time.monotonic() + _CATCHING_UP
        while time.monotonic() < deadline:
            members = self._members(queue)
            leaders = [node for node, state, _ in members if state == "leader"]
            if len(members) == NODES and len(leaders) == 1 and len({last for *_, last in members}) == 1:
                return [node.member for node in self.nodes].index(leaders[0])
            time.sleep(0.02)
        raise Failed(f"the members of '{queue}' have not caught up after {_CATCHING_UP} s: {members}")

    def _members(self, queue):
        """Returns (node, state, last log index) for each voter of the queue. Returns an empty list
        while another part of the cluster is not ready."""
        raise NotImplementedError


def _rows(command, env=None):
    """Returns the JSON output of a command; None if it fails."""
    done = subprocess.run([*command, "--formatter", "json"], env=env, capture_output=True, text=True,
                          timeout=120, check=False)
    return json.loads(done.stdout) if done.returncode == 0 else None


class _WarrenNode(Warren):
    def __init__(self, folder, program, number):
        self.name = f"warren-{number}"  # Also the name of its folder.
        super().__init__(folder, program)
        self.peer_port = free_port()
        self.seeds = []

    @property
    def member(self):
        return f"warren@{self.name}"

    def launch(self):
        settings = {
            "data_dir": os.path.join(self.folder, self.data),
            "node_name": self.name,
            "listeners.tcp.default": f"127.0.0.1:{self.port}",
            "prometheus.tcp.port": 0,
            "management.tcp.port": 0,
            "warren.cluster.listener": f"127.0.0.1:{self.peer_port}",
            "warren.cluster.secret": "bench",
        }
        for number, seed in enumerate(self.seeds, 1):
            settings[f"cluster_formation.classic_config.nodes.{number}"] = seed
        options = [word for key, value in settings.items() for word in ("--set", f"{key}={value}")]
        return Group([self.program, "--dev", *options], log=self.log)


class WarrenCluster(Cluster):
    name = "cluster"  # Used in the names of its figures.

    def __init__(self, folder, program):
        super().__init__()
        self.control = os.path.join(os.path.dirname(program), "warrenctl")
        self.nodes = [_WarrenNode(folder, program, number) for number in range(1, NODES + 1)]
        seeds = [f"127.0.0.1:{node.peer_port}" for node in self.nodes]
        for node in self.nodes:
            node.seeds = seeds

    def start(self):
        # The first node waits for a majority, so all must be started before waiting for one.
        for node in self.nodes:
            node.group = node.launch()
        self.await_serving(patience=60)

    def _ask(self, *words):
        first = self.nodes[0]
        return _rows([self.control, "-n", os.path.join(first.folder, first.data), *words])

    def _members(self, queue):
        # The catalog's group and all queues must remain available without any one node.
        if any(self._ask("list_critical_queues", "--member", node.name) != [] for node in self.nodes):
            return []
        return [(row["Node Name"], row["Raft State"], row["Last Log Index"])
                for row in self._ask("quorum_status", queue) or [] if row["Membership"] == "voter"]


class _RabbitNode(RabbitMq):
    def __init__(self, folder, number, home):
        self.name = f"rabbitmq-{number}"
        super().__init__(folder)
        self.home = home
        self.epmd_port = None

    def environment(self, epmd_port):
        # All nodes need the same cookie.
        return super().environment(epmd_port) | {"HOME": self.home}

    @property
    def member(self):
        return self.node

    def launch(self):
        return self.launch_in(self.environment(self.epmd_port))


class RabbitMqCluster(Cluster):
    name = "rabbitmq"

    def __init__(self, folder):
        super().__init__()
        self.nodes = [_RabbitNode(folder, number, folder) for number in range(1, NODES + 1)]
        self.epmd = None
        self.is_formed = False

    def start(self):
        first, *others = self.nodes
        # Not owned by the first node, because the others need it to find each other after that node
        # was killed.
        port = first.start_epmd()
        self.epmd, first.epmd = first.epmd, None
        for node in self.nodes:
            node.epmd_port = port
        if self.is_formed:
            for node in self.nodes:
                node.group = node.launch()
        else:
            first.start()
            for node in others:
                node.start()
                node.ctl("stop_app")
                node.ctl("join_cluster", first.node)
                node.ctl("start_app")
            self.is_formed = True
        self.await_serving(patience=120)
        time.sleep(1)

    def stop(self):
        super().stop()
        if self.epmd is not None:
            self.epmd.stop()
            self.epmd = None

    def _members(self, queue):
        first = self.nodes[0]
        tool = first.script("rabbitmq-queues")
        rows = _rows([tool, "-n", first.node, "quorum_status", queue], first.environment(first.epmd_port))
        index = "Log Index" if first.installation.version.startswith("3.10.") else "Last Log Index"
        return [(row["Node Name"], row["Raft State"], row[index]) for row in rows or []]
