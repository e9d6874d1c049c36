"""Packets from and to some nodes are late."""

from chaos.hosts.faults._targets import NODES, TARGET, names, several
from chaos.hosts.options import Duration

IS_CONDITION = True

OPTIONS = {
    "node": TARGET,
    "nodes": NODES,
    "delay": Duration(0.05, "added to each packet, in each direction"),
    "jitter": Duration(0.02, "the delay varies by up to this time"),
    "lasts": Duration(5, "until packets are in time again"),
}


def inject(fault):
    network, victims, options = fault.cluster.network, several(fault), fault.options
    links = {link for link in network.between(victims, range(len(fault.cluster))) if link[0] != link[1]}
    fault.tells(f"{names(fault, victims)} by {options.delay * 1000:.0f} ms")
    with network.bad(links, options.delay, options.jitter):
        yield options.lasts
