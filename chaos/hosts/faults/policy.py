"""An operator changes or clears the policy of the mirrored queues, and later sets `ha-mode: all` again."""

import concurrent.futures

from chaos.hosts import mirroring
from chaos.hosts.faults._targets import names, order
from chaos.hosts.options import Choice, Count, Duration

OPTIONS = {
    "mode": Choice("none", "the policy meanwhile", {
        "none": "there is no policy", "exactly": "`count` replicas", "nodes": "`count` nodes, chosen by the seed"}),
    "count": Count(2, "for 'exactly' and 'nodes'", at_least=1),
    "lasts": Duration(5, "until the first policy is set again"),
    "timeout": Duration(120, "limit for each change, and until all queues have their mirrors again"),
}

_LOOK = 0.05


def nodes_min(options):
    return 1 if options.mode == "none" else options.count


def inject(fault):
    options, nodes = fault.options, fault.cluster.nodes
    chosen = order(fault)[:options.count]
    mode, text = {
        "none": (None, "cleared"),
        "exactly": ({"ha-mode": "exactly", "ha-params": options.count}, f"exactly {options.count}"),
        "nodes": ({"ha-mode": "nodes", "ha-params": [nodes[number].member for number in chosen]},
                  f"nodes {names(fault, chosen)}")}[options.mode]
    fault.tells(text)
    for each, lasts in ((mode, options.lasts), (mirroring.ALL, 0)):
        if not (yield from _meanwhile(mirroring.set_policy, nodes, each, options.timeout)):
            raise RuntimeError("no node has changed the policy in time")
        yield lasts
    # The checks 'unrecovered' and 'replicas' report mirrors that stay away.
    yield from _meanwhile(mirroring.await_mirrors, nodes, options.timeout)


def _meanwhile(function, *arguments):
    """Returns the result of a call on another thread, because a slow command must not prolong the other faults."""
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        result = pool.submit(function, *arguments)
        while not result.done():
            yield _LOOK
    return result.result()
