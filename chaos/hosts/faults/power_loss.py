"""Cuts the power of nodes: their processes end, and their disks lose everything that was not synced."""

from chaos.hosts.faults._targets import TARGET, names, order
from chaos.hosts.options import Count, Duration

MACHINE = {"faulty_disk": True}

OPTIONS = {
    "node": TARGET,
    "nodes": Count(0, "how many lose their power at once; 0: all"),
    "lasts": Duration(2, "until they are started again"),
}


def inject(fault):
    victims = order(fault)[:fault.options.nodes or None]
    fault.tells(names(fault, victims))
    fault.cluster.kill(victims)
    try:
        lost = [fault.cluster[victim].lose_unsynced(fault.random) for victim in victims]
        fault.tells(f"{names(fault, victims)}: {sum(lost)} unsynced writes lost")
        yield fault.options.lasts
    finally:
        for victim in victims:
            fault.cluster[victim].start()
