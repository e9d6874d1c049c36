"""The links of one node fail and recover again and again."""

from chaos.hosts.faults._targets import TARGET, names, order
from chaos.hosts.options import Duration

COMMANDS = ("block", "unblock")  # For clusters that are not started by warren-chaos.

OPTIONS = {
    "node": TARGET,
    "down": Duration(0.3, "time without the links"),
    "up": Duration(0.2, "time with the links"),
    "lasts": Duration(5, "until the links remain up"),
}


def inject(fault):
    network, (victim, *others) = fault.cluster.network, order(fault)
    links = network.between([victim], others)
    fault.tells(f"links of {names(fault, [victim])}")
    end = fault.now() + fault.options.lasts
    while fault.now() < end:
        fault.strikes()
        network.block(links)
        try:
            yield fault.options.down
        finally:
            network.unblock(links)
        yield fault.options.up
