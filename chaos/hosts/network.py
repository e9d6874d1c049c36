"""Separate hosts on one machine, and a router between them that can block, delay and lose packets.

Each host is a network namespace with one address. Packets from one host to another pass through the
namespace of this program. It drops the packets of blocked links: open connections fall silent, as if
a switch had failed. This program itself reaches all hosts at any time.
"""

import collections
import contextlib
import itertools
import os
import pathlib
import subprocess
import sys

from chaos.hosts.links import between
from chaos.hosts.name_server import NameServer, host_name

_INSIDE = "CHAOS_HAS_OWN_NETWORK"


def enter_own_network():
    """Starts this program again in a network of its own, with mounts of its own: nothing is left of them
    when it ends. Takes no root: who has none gets a user namespace as well."""
    if os.environ.get(_INSIDE):
        _run("ip", "link", "set", "lo", "up")
        with open("/proc/sys/net/ipv4/ip_forward", "w", encoding="ascii") as setting:
            setting.write("1")
        return
    as_root = [] if os.geteuid() == 0 else ["--user", "--map-root-user"]
    os.environ[_INSIDE] = "1"
    command = ["unshare", *as_root, "--net", "--mount", "--", sys.executable, *sys.orig_argv[1:]]
    os.execvp(command[0], command)


def _run(*words):
    done = subprocess.run(words, capture_output=True, text=True, timeout=30, check=False)
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(words)}: {done.stderr.strip()}")


class Network:
    """Blocks, delays and resets links; see `links.py`."""

    between = staticmethod(between)
    has_proxies = False

    def __init__(self, hosts):
        self._holders = []  # One process per host, which keeps its namespace.
        self._blocked = collections.Counter()  # Link -> number of faults that block it.
        self.name_server = None  # See use_names().
        self._tables = itertools.count(1000)  # Numbers of routing tables.
        with open("/proc/sys/net/ipv4/conf/all/rp_filter", "w", encoding="ascii") as setting:
            setting.write("0")  # Packets of a bad link come back from another device.
        for host in range(hosts):
            self._add(host)

    def _add(self, host):
        # The process writes a line when it is in its namespace. It ends with this program, which holds
        # its input.
        holder = subprocess.Popen(["unshare", "--net", "--", "sh", "-c", "echo; read _"],
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self._holders.append(holder)
        holder.stdout.readline()
        link = f"host{host}"
        _batch([f"link add {link} type veth peer name eth0 netns {holder.pid}",
                f"address add 10.77.{host}.1/24 dev {link}", f"link set {link} up"])
        _batch([f"address add {self.address(host)}/24 dev eth0", "link set lo up", "link set eth0 up",
                f"route add default via 10.77.{host}.1"], self.inside(host))

    def address(self, host):
        return f"10.77.{host}.2"

    def peer_address(self, host):
        """Returns where other nodes reach the node of the host."""
        return host_name(host) if self.name_server else self.address(host)

    def use_names(self, folder):
        """Starts a DNS server, which keeps its files in the folder. From now on, peer addresses are names."""
        self.name_server = NameServer(folder, "10.77.0.1",
                                      {host_name(host): self.address(host) for host in range(len(self._holders))})

    def inside(self, host):
        """Returns the words that run a command on the host when they precede it."""
        return ["nsenter", "--target", str(self._holders[host].pid), "--net", "--"]

    def namespace(self, host):
        """Returns the file of the host's namespace, for programs that enter it themselves."""
        return f"/proc/{self._holders[host].pid}/ns/net"

    def block(self, links):
        """Drops all packets of the links. A link that is blocked twice must be unblocked twice."""
        links = set(links)
        self._rules("add", [link for link in links if not self._blocked[link]])
        self._blocked.update(links)

    def unblock(self, links):
        links = {link for link in links if self._blocked[link]}
        self._rules("del", [link for link in links if self._blocked[link] == 1])
        self._blocked.subtract(links)

    def cut_one_way(self, sender, receiver):
        if not self._blocked[sender, receiver]:
            self.block([(sender, receiver)])

    def cut(self, some, others):
        """Blocks what is not blocked yet between each of `some` and each of `others`."""
        self.block([link for link in between(some, others) if not self._blocked[link]])

    def heal(self):
        """Unblocks all links."""
        self._rules("del", [link for link, times in self._blocked.items() if times])
        self._blocked.clear()

    @contextlib.contextmanager
    def bad(self, links, delay=0, jitter=0, loss=0, reset=False):
        """While the block runs, packets of the links are late by `delay` seconds, more or less `jitter`; a share
        of them is lost; or their connections are reset. `bad_link.py` does that."""
        options = [f"--delay={delay}", f"--jitter={jitter}", f"--loss={loss}", *["--reset"] * reset]
        table = next(self._tables)
        device = f"bad{table}"
        program = subprocess.Popen([sys.executable, pathlib.Path(__file__).with_name("bad_link.py"), device,
                                    *options], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        rules = [f"pref 200 iif host{sender} to {self.address(receiver)} lookup {table}"
                 for sender, receiver in links]
        try:
            program.stdout.readline()  # The device exists.
            _batch([f"link set {device} up", f"route add default dev {device} table {table}",
                    *(f"rule add {rule}" for rule in rules)])
            try:
                yield
            finally:
                _batch([f"rule del {rule}" for rule in rules])
        finally:
            program.communicate()  # The program ends with its input, and the device with the program.

    def _rules(self, verb, links):
        _batch([f"rule {verb} pref 100 iif host{sender} to {self.address(receiver)} blackhole"
                for sender, receiver in links])

    def close(self):
        self.heal()
        if self.name_server:
            self.name_server.close()
        for host, holder in enumerate(self._holders):
            holder.communicate()  # The process ends with its input.
            subprocess.run(["ip", "link", "del", f"host{host}"], capture_output=True, check=False)
        self._holders.clear()


def _batch(commands, prefix=()):
    """Runs these commands of `ip` in one process."""
    if not commands:
        return
    done = subprocess.run([*prefix, "ip", "-batch", "-"], input="\n".join(commands) + "\n",
                          capture_output=True, text=True, timeout=30, check=False)
    if done.returncode != 0:
        raise RuntimeError(f"ip {'; '.join(commands)}: {done.stderr.strip()}")
