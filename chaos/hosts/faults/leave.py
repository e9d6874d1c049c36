"""Removes one node from the cluster for good. An empty node of the same name joins in its place."""

from chaos.hosts.faults._targets import TARGET, names, order
from chaos.hosts.options import Duration

OPTIONS = {
    "node": TARGET,
    "lasts": Duration(3, "until the new node starts"),
    "timeout": Duration(60, "limit for each step, and until all queues have all their replicas again"),
}


def nodes_min(_):
    return 4  # Three must remain, so that queues keep three replicas.


def inject(fault):
    timeout = fault.options.timeout
    yield from fault.until(fault.cluster.is_redundant, timeout)
    victim, other = order(fault)[:2]
    node = fault.cluster[victim]
    fault.tells(names(fault, [victim]))
    node.kill()
    try:
        yield from fault.until(lambda: fault.cluster.forget(victim, by=other), timeout)
        node.lose_data()
        yield fault.options.lasts
    finally:
        node.start()
    yield from fault.until(node.serves, timeout)
    yield from fault.until(fault.cluster.is_redundant, timeout)
