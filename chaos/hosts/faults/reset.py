"""Connections between one node and the others are reset, as by a firewall that has lost its state."""

from chaos.hosts.faults._targets import TARGET, names, order
from chaos.hosts.options import Duration

OPTIONS = {
    "node": TARGET,
    "lasts": Duration(1, "until connections last again"),
}


def inject(fault):
    network, (victim, *others) = fault.cluster.network, order(fault)
    fault.tells(f"connections of {names(fault, [victim])}")
    with network.bad(network.between([victim], others), reset=True):
        yield fault.options.lasts
