"""Sets the wall clock of one node, or of all, forward or back. The monotonic clock is not changed."""

from chaos.hosts.faults._targets import TARGET, names, order
from chaos.hosts.options import Choice, Count, Duration

MACHINE = {"own_clock": True}

OPTIONS = {
    "node": TARGET,
    "nodes": Count(1, "how many nodes; 0: all"),
    "by": Duration(3600, "difference to the right time"),
    "direction": Choice("either", "of the jump", {
        "either": "chosen by the seed", "forward": "into the future", "back": "into the past"}),
    "lasts": Duration(5, "until the clock is right again"),
}


def inject(fault):
    options = fault.options
    victims = order(fault)[:options.nodes or None]
    is_back = options.direction == "back" or options.direction == "either" and fault.random.random() < 0.5
    ahead = int(-options.by if is_back else options.by)
    fault.tells(f"{names(fault, victims)} by {ahead:+d} s")
    for victim in victims:
        fault.cluster[victim].set_clock(ahead)
    try:
        yield options.lasts
    finally:
        for victim in victims:
            fault.cluster[victim].set_clock(0)
