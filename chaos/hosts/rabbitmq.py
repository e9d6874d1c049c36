"""RabbitMQ on the same hosts and under the same faults: for comparison."""

import json
import pathlib
import re
import signal
import subprocess
import time

from chaos.hosts import stream_protocol
from chaos.hosts.member import Group, Member
from tests.harness import processes, rabbitmq
from tests.harness.amqp.player import Server

_USER, _PASSWORD = "chaos", "chaos-password"


class RabbitNode(Member):
    def __init__(self, folder, number, network, hosts, settings, installation):
        super().__init__(f"n{number}")
        self.server = Server((network.address(number), 5672), _USER, _PASSWORD, seconds=5)
        self.member = f"rabbit@{network.address(number)}"
        self._prefix = network.inside(number)
        self._box = pathlib.Path(folder) / self.name
        self._box.mkdir()
        self._server = self._epmd = None
        lines = {f"cluster_formation.classic_config.nodes.{host + 1}": f"rabbit@{network.address(host)}"
                 for host in hosts}
        lines.update({"cluster_formation.peer_discovery_backend": "classic_config",
                      "listeners.tcp.default": "5672", "default_user": _USER, "default_pass": _PASSWORD,
                      "disk_free_limit.absolute": "1MB", "cluster_partition_handling": "pause_minority"})
        lines.update({key: value for key, value in settings.items() if not key.startswith("warren.")})
        (self._box / "rabbitmq.conf").write_text("".join(f"{key} = {value}\n" for key, value in lines.items()))
        (self._box / "plugins").write_text("[rabbitmq_stream].\n" if stream_protocol.PLUGIN in settings else "[].\n")
        cookie = pathlib.Path(folder) / ".erlang.cookie"
        if not cookie.exists():
            cookie.write_text("CHAOS")
            cookie.chmod(0o400)
        self._installation = installation
        self._environment = self._installation.environment(self._box, self.member) | {
            "HOME": str(folder), "RABBITMQ_USE_LONGNAME": "true"}

    def start(self):
        if self._epmd is None:
            # If the server started it, it would survive the server.
            self._epmd = processes.Group([*self._prefix, self._installation.epmd])
        self._is_frozen, self._has_served, self._is_stopping = False, False, False
        self._server = processes.Group([*self._prefix, self._installation.scripts / "rabbitmq-server"],
                                       self._environment, self._box / "output")

    def runs(self):
        return self._server is not None and self._server.alive()

    def kill(self):
        self._server.kill()

    def terminate(self):
        self._is_stopping = True
        self._server.signal(signal.SIGTERM)

    def freeze(self):
        self._is_frozen = True
        self._server.freeze()

    def thaw(self):
        self._server.thaw()
        self._is_frozen = False

    def close(self):
        if self.runs():
            self.kill()
        if self._epmd is not None:
            self._epmd.kill()

    def _run(self, program, *words):
        return subprocess.run([*self._prefix, self._installation.scripts / program, "-n", self.member,
                               "--longnames", *words], env=self._environment, capture_output=True, text=True,
                              timeout=60, check=False)

    def ctl(self, program, *words):
        """Returns the rows that a command prints; None if it fails."""
        done = self._run(program, *words, "--formatter", "json")
        try:
            return json.loads(done.stdout) if done.returncode == 0 else None
        except ValueError:
            return None

    def rows(self, *words):
        return self.ctl("rabbitmqctl", *words)

    def describe_leaders(self):
        """Returns {queue: a text with the name of its leader's node}. A classic queue has no column `leader`, and the
        pid names its node only as text."""
        lines = self._run("rabbitmqctl", "list_queues", "--silent", "name", "leader", "pid").stdout.splitlines()
        return dict(line.split("\t", 1) for line in lines if "\t" in line)

    def operate(self, *words):
        """Runs a command of rabbitmqctl that changes something. Returns whether it has succeeded."""
        return self._run("rabbitmqctl", *words).returncode == 0

    def last_words(self):
        return (self._box / "output").read_text(errors="replace")[-2000:]


class RabbitCluster(Group):
    subject = "RabbitMQ"

    def __init__(self, folder, network, hosts, settings, with_mirrors=False):
        installation = rabbitmq.find(with_mirrors)
        super().__init__([RabbitNode(folder, host, network, hosts, settings, installation) for host in hosts], network)

    def start(self):
        """The first node creates the cluster; the others must find it."""
        for node in self.nodes:
            node.start()
            end = time.monotonic() + 60
            while not node.serves() and time.monotonic() < end:
                time.sleep(0.1)

    def leader(self, queue):
        asked = next((node for node in self.nodes if node.serves()), None)  # One question takes seconds.
        text = asked.describe_leaders().get(queue, "") if asked else ""
        found = [(match.start(), number) for number, node in enumerate(self.nodes)
                 if (match := re.search(rf"{re.escape(node.member)}(?!\d)", text))]
        return min(found)[1] if found else None

    def stop(self):
        self.network.heal()
        for node in self.nodes:
            node.close()
