"""Stops nodes, damages their files, and starts them again.

A node may refuse to start with damaged files. Then its data is deleted, as an operator would do, if the other
nodes are a majority. A node that finds the damage later may exit with `disk.failed`, which is no crash."""

import os

from chaos.hosts.faults._targets import TARGET, names, order
from chaos.hosts.options import Choice, Count, Duration

OPTIONS = {
    "node": TARGET,
    "nodes": Count(1, "how many are damaged at once; 0: all"),
    "how": Choice("flip", "what is done to the files", {
        "flip": "single bits are inverted", "truncate": "files lose their last tenth"}),
    "files": Choice("log", "which files", {
        "log": "the write-ahead log", "store": "the database behind it", "streams": "the files of streams",
        "all": "all of them"}),
    "times": Count(10, "bits, or files, per node", at_least=1),
    "timeout": Duration(60, "limit until all queues have all their replicas again"),
}

_BLOCK, _TRIES = 64, 1000  # Most of a preallocated file is zero: damage there would have no effect.


def nodes_min(_):
    return 3


def _damage(path, how, random):
    size = path.stat().st_size
    if how == "truncate":
        os.truncate(path, size * 9 // 10)
        return
    with open(path, "r+b") as file:
        for _ in range(_TRIES):
            at = random.randrange(size)
            file.seek(at)
            data = bytearray(file.read(_BLOCK))
            if any(data):
                break
        data[0] ^= 1 << random.randrange(8)
        file.seek(at)
        file.write(data)


def inject(fault):
    options = fault.options
    yield from fault.until(fault.cluster.is_redundant, options.timeout)
    victims = order(fault)[:options.nodes or None]
    nodes = [fault.cluster[victim] for victim in victims]
    fault.tells(f"{names(fault, victims)}: {options.how} {options.files}")
    fault.cluster.kill(victims)
    try:
        for node in nodes:
            files = [path for path in node.files(options.files) if path.stat().st_size > 0]
            node.has_damaged_files = True
            for _ in range(options.times if files else 0):
                _damage(fault.random.choice(files), options.how, fault.random)
    finally:
        for node in nodes:
            node.start()
    for node in nodes:
        yield from fault.until(lambda node=node: node.serves() or not node.runs(), options.timeout)
        if not node.runs() and 2 * len(nodes) < len(fault.cluster):
            fault.tells(f"{names(fault, victims)}: {options.how} {options.files}; {node.name} refused to start")
            node.lose_data()
            node.start(after_refusal=True)
            yield from fault.until(node.serves, options.timeout)
    yield from fault.until(fault.cluster.is_redundant, options.timeout)
