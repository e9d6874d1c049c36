"""The process of one node cannot open further files or sockets. It is started again if it stops."""

from chaos.hosts.faults._targets import TARGET, names, order
from chaos.hosts.options import Duration

MACHINE = {}  # Only for nodes of Warren that this program has started.

OPTIONS = {
    "node": TARGET,
    "lasts": Duration(3, "until it has its former limit again"),
}


def inject(fault):
    victim = order(fault)[0]
    node = fault.cluster[victim]
    fault.tells(names(fault, [victim]))
    try:
        with node.without_descriptors():
            yield fault.options.lasts
    finally:
        if not node.runs():
            node.start()
