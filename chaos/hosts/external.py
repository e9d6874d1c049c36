"""A cluster that somebody else runs: its nodes are known by their addresses, and commands inject the faults."""

import os
import string
import subprocess
import sys
import urllib.parse

from chaos.hosts.links import between
from chaos.hosts.member import Group, Member
from tests.harness.amqp.player import Server

# Name of a command in [commands] -> what it must do.
COMMANDS = {
    "kill": "end a node at once",
    "stop": "ask a node to stop",
    "start": "start a node",
    "pause": "stop a node's processes",
    "resume": "continue them",
    "block": "drop all packets from {node} to {to}",
    "unblock": "let them pass again",
}
FIELDS = ("node", "host", "to", "to_host")


class ExternalNode(Member):
    def __init__(self, address, commands):
        parts = urllib.parse.urlsplit(address)
        super().__init__(parts.hostname)
        user = urllib.parse.unquote(parts.username or "") or os.environ.get("CHAOS_USER", "guest")
        password = urllib.parse.unquote(parts.password or "") or os.environ.get("CHAOS_PASSWORD", "guest")
        self.server = Server((parts.hostname, parts.port or 5672), user, password, seconds=5)
        self._commands = commands
        self._runs = True

    def runs(self):
        return self._runs

    def run(self, command, to=None):
        fields = {"node": self.name, "host": self.server.address[0]}
        if to is not None:
            fields.update({"to": to.name, "to_host": to.server.address[0]})
        line = self._commands[command].format(**fields)
        done = subprocess.run(line, shell=True, capture_output=True, text=True, timeout=120, check=False)
        if done.returncode != 0:
            print(f"warren-chaos: `{line}` failed: {done.stderr.strip()}", file=sys.stderr)

    def start(self):
        self._has_served, self._runs = False, True
        self.run("start")

    def kill(self):
        self._runs = False
        self.run("kill")

    def terminate(self):
        self._runs = False
        self.run("stop")

    def freeze(self):
        self._is_frozen = True
        self.run("pause")

    def thaw(self):
        if self._is_frozen:
            self.run("resume")
        self._is_frozen = False


class _ExternalNetwork:
    between = staticmethod(between)

    def __init__(self, nodes):
        self._nodes, self._blocked = nodes, set()

    def block(self, links):
        for link in set(links) - self._blocked:
            self._nodes[link[0]].run("block", self._nodes[link[1]])
            self._blocked.add(link)

    def unblock(self, links):
        for link in set(links) & self._blocked:
            self._nodes[link[0]].run("unblock", self._nodes[link[1]])
            self._blocked.discard(link)

    def heal(self):
        self.unblock(set(self._blocked))


class ExternalCluster(Group):
    subject = "external cluster"

    def __init__(self, addresses, commands):
        nodes = [ExternalNode(address, commands) for address in addresses]
        super().__init__(nodes, _ExternalNetwork(nodes))

    def start(self):
        """The cluster runs already."""

    def stop(self):
        self.recover()


def wrong_command(name, line):
    """Returns what is wrong with a command of [commands]; None if nothing is."""
    if name not in COMMANDS:
        return f"there is no command '{name}'; possible: {', '.join(COMMANDS)}"
    try:
        used = {field for _, field, _, _ in string.Formatter().parse(line) if field is not None}
    except (ValueError, TypeError) as mistake:
        return f"{name}: {mistake}; write {{{{ and }}}} for braces"
    unknown = used - set(FIELDS if "block" in name else FIELDS[:2])
    return f"{name}: {{{unknown.pop()}}} is not known; possible: {', '.join(FIELDS)}" if unknown else None
