"""What all nodes under test have in common, whichever broker they run."""

import concurrent.futures
import socket


class Member:
    """`name`, `server` (address, user and password for AMQP) and `crashed()` come from subclasses, as do the
    commands that faults use: start, kill, terminate, freeze, thaw. A fault that needs a missing command
    cannot be injected."""

    def __init__(self, name):
        self.name = name
        self._is_frozen = False
        self._has_served = False  # Since its last start.
        self._is_stopping = False  # It was asked to stop.

    def runs(self):
        raise NotImplementedError

    def serves(self):
        """Returns whether the node accepts AMQP clients."""
        try:
            with socket.create_connection(self.server.address, timeout=0.5) as connection:
                connection.sendall(b"AMQP\x00\x00\x09\x01")
                return connection.recv(1) == b"\x01"
        except OSError:
            return False

    def state(self):
        """Returns "down", "paused", "stopping", "starting", "serving", or "fenced": running without clients."""
        if not self.runs():
            return "down"
        if self._is_frozen:
            return "paused"
        if self._is_stopping:
            return "stopping"
        if self.serves():
            self._has_served = True
            return "serving"
        return "fenced" if self._has_served else "starting"

    def crashed(self):
        return False

    def resources(self):
        """Returns {name: amount} of what the process uses; {} if that is not known."""
        return {}

    def entries(self, _):
        """Returns (seconds since 1970, fields) of log lines with an event, for brokers that log such lines."""
        return []

    def last_words(self):
        return ""

    def save_log(self, _):
        """Copies the node's log into a folder, if this program has it."""


class Group:
    """A cluster: `nodes`, and a `network` whose links can be blocked."""

    subject = ""  # Name of the broker.

    def __init__(self, nodes, network):
        self.nodes, self.network = nodes, network

    @property
    def clusters(self):
        """Returns the nodes of each cluster, if they form several."""
        return [self.nodes]

    def __getitem__(self, number):
        return self.nodes[number]

    def __len__(self):
        return len(self.nodes)

    def start(self):
        for node in self.nodes:
            node.start()

    def kill(self, numbers):
        """Kills several nodes at the same time."""
        with concurrent.futures.ThreadPoolExecutor(len(numbers)) as pool:
            list(pool.map(lambda number: self.nodes[number].kill(), numbers))

    def recover(self):
        """Ends all faults: every link works, and every node runs."""
        self.network.heal()
        for node in self.nodes:
            if node.runs():
                node.thaw()
            else:
                node.start()

    def is_redundant(self):
        """Returns whether the cluster and all queues can do without any one node."""
        return all(node.serves() for node in self.nodes)

    def leader(self, _):
        """Returns the number of the node that leads a queue; None if it is not known."""

    def log_ends(self, _):
        """Yields (queue, {node: last index of its replica}) for these quorum queues, if the broker reports that. A queue
        that lacks a leader or a voting replica has no such dictionary."""
        return []

    def unequal_replicas(self, _):
        """Returns a line for each quorum queue that lacks replicas, or whose replicas hold different logs."""
        return []
