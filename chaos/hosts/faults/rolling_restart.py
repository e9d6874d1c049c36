"""Restarts all nodes, one after the other. Each must serve before the next one stops."""

from chaos.hosts.options import Duration, Text

COMMANDS = ("stop", "start")  # For clusters that are not started by warren-chaos.

OPTIONS = {
    "bin": Text("", "folder of the programs with which the nodes start: another version makes it an upgrade"),
    "timeout": Duration(60, "limit for the stop and the start of one node"),
}


def inject(fault):
    fault.tells(" ".join(node.name for node in fault.cluster.nodes))
    for node in fault.cluster.nodes:
        node.terminate()
        yield from fault.until(lambda node=node: not node.runs(), fault.options.timeout)
        if fault.options.bin:
            node.use(fault.options.bin)
        node.start()
        yield from fault.until(node.serves, fault.options.timeout)
        yield from fault.until(fault.cluster.is_redundant, fault.options.timeout)
