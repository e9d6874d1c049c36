"""Blocks all packets between some of the nodes. Open connections fall silent, as if a switch had failed."""

import itertools

from chaos.hosts.faults._targets import TARGET, names, order
from chaos.hosts.options import Choice, Duration

_SHAPES = {
    "one": "one node is alone",
    "halves": "a random minority and a majority",
    "fixed-halves": "the first nodes and the last nodes",
    "all": "each node is alone",
    "partial": "two nodes miss each other, and others reach both",
    "mute": "one node is not heard, but hears the others",
    "deaf": "one node does not hear the others, but is heard",
    "bridge": "two halves, and one node that reaches all",
    "ring": "each node reaches a majority, but no two nodes the same one",
}

COMMANDS = ("block", "unblock")  # For clusters that are not started by warren-chaos.

OPTIONS = {
    "shape": Choice("one", "which nodes reach each other", _SHAPES),
    "node": TARGET,
    "lasts": Duration(5, "until the links work again"),
}


def nodes_min(options):
    return {"partial": 3, "bridge": 3, "ring": 4}.get(options.shape, 2)


def _ring(nodes):
    """Returns the pairs that miss each other if each node reaches only its neighbours: with five nodes
    one on each side, which makes a majority of three."""
    count, reach = len(nodes), (len(nodes) // 2 + 1) // 2
    return [(nodes[one], nodes[other]) for one, other in itertools.combinations(range(count), 2)
            if min(other - one, count - other + one) > reach]


def links(shape, nodes, between):
    """Returns (blocked links, groups of nodes). A node that reaches all groups is in none of them."""
    first, rest, half = nodes[:1], nodes[1:], len(nodes) // 2
    if shape == "one":
        return between(first, rest), [first, rest]
    if shape == "halves":
        return between(nodes[:half], nodes[half:]), [nodes[:half], nodes[half:]]
    if shape == "fixed-halves":
        nodes = sorted(nodes)
        return between(nodes[:half], nodes[half:]), [nodes[:half], nodes[half:]]
    if shape == "all":
        return list(itertools.permutations(nodes, 2)), [[node] for node in nodes]
    if shape == "partial":
        return between(first, nodes[1:2]), [first, nodes[1:2]]
    if shape == "mute":
        return [(nodes[0], other) for other in rest], [first, rest]
    if shape == "deaf":
        return [(other, nodes[0]) for other in rest], [first, rest]
    if shape == "bridge":
        left, right = rest[:len(rest) // 2], rest[len(rest) // 2:]
        return between(left, right), [left, right]
    # Each node is a group, so that reports show the order.
    return [link for one, other in _ring(nodes) for link in ((one, other), (other, one))], [[node] for node in nodes]


def inject(fault):
    network = fault.cluster.network
    blocked, sides = links(fault.options.shape, order(fault), network.between)
    fault.tells(f"{fault.options.shape}: {' | '.join(names(fault, side) for side in sides)}")
    network.block(blocked)
    try:
        yield fault.options.lasts
    finally:
        network.unblock(blocked)
