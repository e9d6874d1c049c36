"""Kills one node and deletes its data. It returns as a new node in its old place."""

from chaos.hosts.faults._targets import TARGET, names, order
from chaos.hosts.options import Duration

OPTIONS = {
    "node": TARGET,
    "lasts": Duration(2, "until the empty node starts"),
    "timeout": Duration(60, "limit until all queues have all their replicas again"),
}


def nodes_min(_):
    return 3


def inject(fault):
    # The other nodes must hold everything before a copy is destroyed.
    yield from fault.until(fault.cluster.is_redundant, fault.options.timeout)
    victim = order(fault)[0]
    fault.tells(names(fault, [victim]))
    node = fault.cluster[victim]
    node.kill()
    node.lose_data()
    try:
        yield fault.options.lasts
    finally:
        node.start()
    yield from fault.until(node.serves, fault.options.timeout)
    yield from fault.until(fault.cluster.is_redundant, fault.options.timeout)
