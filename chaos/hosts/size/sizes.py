"""The sizes of the installation, and their reduction to what a machine can hold."""

import dataclasses
import math
import os
import pathlib
import re
import resource
import shutil

_GB = 1_000_000_000
_OTHER_FILES = 2000  # Open files of a process that are not connections of applications.
_SHARDS_PER_CORE = 16  # With more, the default timeouts of the nodes are too short.
# The needs of both sites and of the clients at the full size.
_MEMORY_BYTES = 6 * _GB
_DISK_BYTES = 24 * _GB


@dataclasses.dataclass(frozen=True)
class Sizes:
    shards: int = 32
    vhosts: int = 50
    queues: int = 5000
    bindings: int = 50_000
    connections: int = 10_000
    links: int = 200
    backlog_bytes: int = 2 * _GB

    def scaled(self, share):
        return Sizes(*(max(least, round(size * share))
                       for size, least in zip(dataclasses.astuple(self), dataclasses.astuple(_SMALLEST))))

    def __str__(self):
        return ", ".join(f"{size:,} {name.replace('_', ' ')}" for name, size in dataclasses.asdict(self).items())


_SMALLEST = Sizes(2, 2, 30, 60, 30, 4, 1_000_000)  # Each vhost still has each kind of queue, client and link.


@dataclasses.dataclass(frozen=True)
class Room:
    """The free resources of a machine."""

    open_files: int
    memory_bytes: int
    disk_bytes: int

    @classmethod
    def claim(cls, folder):
        """Raises the limit of open files to its maximum, for this program and its nodes, and measures the room."""
        _, open_files = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (open_files, open_files))
        memory = int(re.search(r"MemAvailable: *(\d+)", pathlib.Path("/proc/meminfo").read_text("ascii"))[1]) * 1024
        for name in ("memory.max", "memory/memory.limit_in_bytes"):  # The limit of a container.
            limit = pathlib.Path("/sys/fs/cgroup", name)
            if limit.exists() and (text := limit.read_text("ascii").strip()).isdigit():
                memory = min(memory, int(text))
        return cls(open_files, memory, shutil.disk_usage(folder).free)


def fit(share, room):
    """Returns the sizes for this share of the full size, and a line for each reduction that the room requires."""
    reasons = []
    for name, free, needed in (("memory", room.memory_bytes, _MEMORY_BYTES), ("disk space", room.disk_bytes, _DISK_BYTES)):
        if free < needed * share:
            share = free / needed
            reasons.append(f"all sizes are reduced to {share:.0%}, because only {free / _GB:.1f} GB of {name} are free")
    sizes = Sizes().scaled(share)
    if sizes.connections > (most := max(room.open_files - _OTHER_FILES, _SMALLEST.connections)):
        sizes = dataclasses.replace(sizes, connections=most)
        if most < sizes.queues:  # Queues need their consumers.
            sizes = Sizes().scaled(most / Sizes().connections)
        reasons.append(f"the connections are reduced to {most:,}, "
                       f"because a process may open only {room.open_files:,} files")
    return sizes, reasons


def timeout_factor(shards):
    """Returns warren.cluster.timeout_factor for this number of shards on the machine. In production, each shard has a core.
    Here a thread may wait for a core so long that its node seems to be down."""
    return math.ceil(shards / len(os.sched_getaffinity(0)) / _SHARDS_PER_CORE)
