"""Fills the disk of one node. The node has a small disk of its own during the whole scenario."""

from chaos.hosts.faults._targets import TARGET, names, order
from chaos.hosts.options import Duration

MACHINE = {"disk": "400m"}
SETTINGS = {"warren.storage.segment_size": "8MiB", "max_message_size": "1MiB"}  # To fit on that disk.

OPTIONS = {
    "node": TARGET,
    "lasts": Duration(5, "until there is room again"),
}


def inject(fault):
    victim = order(fault)[0]
    fault.tells(names(fault, [victim]))
    fault.cluster[victim].fill_disk()
    try:
        yield fault.options.lasts
    finally:
        fault.cluster[victim].free_disk()
