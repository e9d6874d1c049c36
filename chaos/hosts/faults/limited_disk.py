"""Disks serve only some requests per second, like small volumes in a cloud. Requires root and control groups.

Each node has a block device of its own during the whole scenario. The page cache of an affected node is emptied every
second, so that its reads are slow, too."""

import contextlib

from chaos.hosts.faults._targets import NODES, TARGET, names, several
from chaos.hosts.options import Count, Duration

MACHINE = {"limited_disk": True, "is_slow": True}
IS_CONDITION = True

OPTIONS = {
    "node": TARGET,
    "nodes": NODES,
    "requests": Count(100, "reads per second, and as many writes", at_least=2),
    "lasts": Duration(5, "until the limit ends"),
}


def inject(fault):
    victims = several(fault)
    fault.tells(f"{fault.options.requests} requests per second for {names(fault, victims)}")
    with contextlib.ExitStack() as limits:
        for victim in victims:
            limits.enter_context(fault.cluster[victim].limited_disk(fault.options.requests))
        yield fault.options.lasts
