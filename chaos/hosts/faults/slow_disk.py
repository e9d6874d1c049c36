"""Each sync of some nodes' disks takes longer."""

from chaos.hosts.faults._targets import NODES, TARGET, names, several
from chaos.hosts.options import Duration

MACHINE = {"faulty_disk": True}
IS_CONDITION = True

OPTIONS = {
    "node": TARGET,
    "nodes": NODES,
    "delay": Duration(0.2, "added to each sync"),
    "lasts": Duration(5, "until the disks are as fast as before"),
}


def inject(fault):
    victims = several(fault)
    fault.tells(f"{names(fault, victims)} by {fault.options.delay * 1000:.0f} ms")
    for victim in victims:
        fault.cluster[victim].set_disk(delay=fault.options.delay)
    try:
        yield fault.options.lasts
    finally:
        for victim in victims:
            fault.cluster[victim].set_disk()
