"""Which nodes a fault affects: an option that many faults have."""

from chaos.hosts.options import Choice, Count

TARGET = Choice("any", "the first node that is affected", {
    "any": "chosen by the seed", "leader": "the node that leads the first queue",
    "follower": "another one than that"})
NODES = Count(1, "how many are affected at once; 0: all")


def order(fault):
    """Returns the numbers of all nodes in random order; the target comes first."""
    numbers = list(range(len(fault.cluster)))
    fault.random.shuffle(numbers)
    wanted = getattr(fault.options, "node", "any")
    if wanted != "any" and (leader := fault.cluster.leader(fault.queue)) is not None:
        numbers.sort(key=lambda number: (number == leader) != (wanted == "leader"))
    return numbers


def several(fault):
    """Returns the numbers of the affected nodes, for a fault with the option `nodes`."""
    return order(fault)[:fault.options.nodes or None]


def names(fault, numbers):
    return " ".join(fault.cluster[number].name for number in sorted(numbers))
