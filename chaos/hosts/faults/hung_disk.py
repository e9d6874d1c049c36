"""No sync of some nodes' disks returns. The processes go on, and answer heartbeats."""

from chaos.hosts.faults._targets import NODES, TARGET, names, several
from chaos.hosts.options import Duration

MACHINE = {"faulty_disk": True}

OPTIONS = {
    "node": TARGET,
    "nodes": NODES,
    "lasts": Duration(12, "until the disks return"),
}

FOR_EVER = 10**6  # Seconds.


def inject(fault):
    victims = several(fault)
    fault.tells(names(fault, victims))
    for victim in victims:
        fault.cluster[victim].set_disk(delay=FOR_EVER)
    try:
        yield fault.options.lasts
    finally:
        for victim in victims:
            fault.cluster[victim].set_disk()
