"""Nodes get only a part of a core, like containers with a CPU limit. Requires root and control groups."""

from chaos.hosts.faults._targets import NODES, TARGET, names, several
from chaos.hosts.options import Amount, Duration, Flag

MACHINE = {"limited_cpu": True, "is_slow": True}
IS_CONDITION = True

OPTIONS = {
    "node": TARGET,
    "nodes": NODES,
    "cores": Amount(0.1, "for each affected node"),
    "shared": Flag(False, "all nodes of the cluster share these cores"),
    "lasts": Duration(5, "until the limit ends"),
}


def inject(fault):
    options = fault.options
    if options.shared:
        groups = [fault.cluster.cgroups["cpu"]]
        fault.tells(f"{options.cores:g} cores for all nodes together")
    else:
        victims = several(fault)
        groups = [fault.cluster[victim].cgroups["cpu"] for victim in victims]
        fault.tells(f"{options.cores:g} cores for each of {names(fault, victims)}")
    try:
        for group in groups:
            group.limit_cpu(options.cores)
        yield options.lasts
    finally:
        for group in groups:
            group.limit_cpu(None)
