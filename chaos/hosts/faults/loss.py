"""A part of the packets from and to one node is lost."""

from chaos.hosts.faults._targets import TARGET, names, order
from chaos.hosts.options import Duration, Share

IS_CONDITION = True

OPTIONS = {
    "node": TARGET,
    "share": Share(0.1, "of the packets"),
    "lasts": Duration(5, "until all packets arrive again"),
}


def inject(fault):
    network, (victim, *others) = fault.cluster.network, order(fault)
    fault.tells(f"{fault.options.share:.0%} of the packets of {names(fault, [victim])}")
    with network.bad(network.between([victim], others), loss=fault.options.share):
        yield fault.options.lasts
