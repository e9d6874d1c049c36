"""Kills nodes with SIGKILL, and starts them again."""

from chaos.hosts.faults._targets import NODES, TARGET, names, several
from chaos.hosts.options import Duration

COMMANDS = ("kill", "start")  # For clusters that are not started by warren-chaos.

OPTIONS = {
    "node": TARGET,
    "nodes": NODES,
    "lasts": Duration(2, "until they are started again"),
}


def inject(fault):
    victims = several(fault)
    fault.tells(names(fault, victims))
    fault.cluster.kill(victims)
    try:
        yield fault.options.lasts
    finally:
        for victim in victims:
            fault.cluster[victim].start()
