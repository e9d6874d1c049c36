"""Nodes and clusters of Warren on loopback."""

import contextlib
import subprocess

from tests.harness import programs
from tests.harness.broker import Broker
from tests.harness.ports import free_port
from tests.harness.processes import Group
from tests.harness.waiting import TIMEOUT, await_that


class Node(Broker):
    """A warrend. See Broker for the arguments. `metrics` opens `metrics_port`, and `peers` the `peer_address`."""

    # The runner of tests sets these two. The settings of a node take precedence.
    timeout_factor = None  # For nodes with peers.
    disk_reserve = None

    def __init__(self, name="node", settings=None, definitions=None, *, metrics=False, peers=False, **choices):
        self.command = [programs.path("warrend")]  # Tests may add words before and after the program.
        self.installed = None  # The folder of install().
        super().__init__(name, settings, definitions, **choices)
        self.metrics_port = free_port() if metrics else None
        self.peer_address = f"127.0.0.1:{free_port()}" if peers else None
        own = {"data_dir": self.data, "node_name": name, "warren.storage.reserve": self.disk_reserve}
        if choices.get("as_installed"):
            self.command.append("--dev")
            own |= {"prometheus.tcp.port": 0, "management.tcp.port": 0}
        else:
            own |= {"warren.http.enabled": str(metrics).lower(),
                    "warren.management.enabled": str(self.management_port is not None).lower()}
        if metrics:
            own |= {"prometheus.tcp.ip": "127.0.0.1", "prometheus.tcp.port": self.metrics_port}
        if self.stream_port:
            own |= {"warren.plugins.rabbitmq_stream": "true", "warren.plugins.rabbitmq_stream_management":
                    "true" if self.management_port else None}
        if peers:
            own |= {"warren.cluster.listener": self.peer_address, "warren.cluster.secret": "test",
                    "warren.cluster.timeout_factor": self.timeout_factor}
        self.settings = own | self.settings

    @property
    def member(self):
        """The node's name in the output of warrenctl."""
        return f"warren@{self.name}"

    def install(self, folder):
        """Uses the programs in this folder from now on; None: those of --bin. A running server is not restarted."""
        self.command[self.command.index(programs.path("warrend", self.installed))] = programs.path("warrend", folder)
        self.installed = folder

    def _run(self, configuration):
        (self.folder / "warren.conf").write_text(configuration)
        return Group([*self.command, "--config", self.folder / "warren.conf"], log=self._log)

    def await_ready(self):
        """Reads the log, because a connection would appear in events and statistics."""
        self.await_log("\nready ")

    def stop(self):
        group, self.group = self.group, None
        if group and not group.stop(TIMEOUT):
            raise AssertionError(f"{self.name} did not stop within {TIMEOUT} s of SIGTERM{self._end_of_log()}")

    def attempt(self, *words, stdin="", program=None, target=None):
        """`target` replaces the data directory as the value of -n."""
        return subprocess.run([programs.path(program or "warrenctl", self.installed), "-n", target or self.data, *words],
                              input=stdin, text=True, capture_output=True, timeout=5 * TIMEOUT, check=False)


class Cluster(dict):
    """Nodes by name, which are the seeds in this order. The other arguments are those of each Node. A with statement
    starts them, and calls close() at its end. Before that, tests may change the `settings` of single nodes."""

    def __init__(self, names="abc", settings=None, definitions=None, **choices):
        super().__init__({name: Node(name, settings, definitions, peers=True, **choices) for name in names})
        seeds = {f"cluster_formation.classic_config.nodes.{number}": node.peer_address
                 for number, node in enumerate(self.values(), 1)}
        for node in self.values():
            node.settings |= seeds

    __enter__, __exit__ = Broker.__enter__, Broker.__exit__

    def start(self):
        for node in self.values():  # No node is ready before the others run.
            node.launch()
        for node in self.values():
            node.await_ready()

    def await_votes(self):
        """Waits until any one node may fail. New nodes and new replicas do not vote at first."""
        for node in self.values():
            await_that(lambda: node.attempt("check_if_node_is_quorum_critical").returncode == 0,
                       f"the cluster can do without {node.name}", every=0.2)

    def close(self):
        with contextlib.ExitStack() as stack:
            for node in self.values():
                stack.callback(node.close)
