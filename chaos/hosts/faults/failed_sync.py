"""The disk of one node reports errors when it is synced. The node must stop, and is started again."""

from chaos.hosts.faults._targets import TARGET, names, order
from chaos.hosts.options import Duration

MACHINE = {"faulty_disk": True}

OPTIONS = {
    "node": TARGET,
    "lasts": Duration(3, "until the disk works and the node is started"),
}


def inject(fault):
    victim = order(fault)[0]
    node = fault.cluster[victim]
    fault.tells(names(fault, [victim]))
    node.set_disk(fails=True)
    try:
        yield fault.options.lasts
    finally:
        node.set_disk()
        if node.runs():
            node.kill()  # A process that continues after a failed sync may believe what is not on disk.
        node.start()
