"""Stops the processes of nodes with SIGSTOP, and continues them: like a long pause of a virtual machine."""

from chaos.hosts.faults._targets import TARGET, names, order
from chaos.hosts.options import Count, Duration

COMMANDS = ("pause", "resume")  # For clusters that are not started by warren-chaos.

OPTIONS = {
    "node": TARGET,
    "nodes": Count(1, "how many are paused at once; 0: all"),
    "lasts": Duration(3, "until they continue"),
}


def inject(fault):
    victims = order(fault)[:fault.options.nodes or None]
    fault.tells(names(fault, victims))
    for victim in victims:
        fault.cluster[victim].freeze()
    try:
        yield fault.options.lasts
    finally:
        for victim in victims:
            fault.cluster[victim].thaw()
