"""Measures the resources that a node's process uses, and how fast this machine is."""

import contextlib
import os
import pathlib
import re
import tempfile
import time

_TICKS = os.sysconf("SC_CLK_TCK")  # Per second.


def measure(pid, data):
    """Returns {name: amount} for the process `pid` with the data folder `data`.

    The store keeps its files open, and merges small ones only when it has more than 32. So their number rises and falls
    over minutes, and is reported as "store-files". A file that the store has deleted but not closed is a leak,
    and counts in "files". "cpu" is in seconds since the process began.
    """
    process = pathlib.Path(f"/proc/{pid}")
    status = (process / "status").read_text(encoding="ascii")
    user, system = (process / "stat").read_bytes().rpartition(b")")[2].split()[11:13]
    return {"cpu": (int(user) + int(system)) / _TICKS,
            "memory": 1024 * int(re.search(r"VmRSS:\s+(\d+) kB", status)[1]),
            "threads": int(re.search(r"Threads:\s+(\d+)", status)[1]),
            "files": sum(not target.endswith(".sst") for target in _each(os.readlink, (process / "fd").iterdir())),
            "store-files": len(list(data.glob("store/*.sst"))),
            "disk": sum(_each(os.path.getsize, data.rglob("*")))}


def peak_memory(pid):
    """Returns the most bytes that the process has ever occupied."""
    return 1024 * int(re.search(r"VmHWM:\s+(\d+) kB", pathlib.Path(f"/proc/{pid}/status").read_text("ascii"))[1])


def measure_machine():
    """Returns {name: seconds} of figures that show how fast this machine is.

    "cpu": used by this program so far. "stolen": taken from an average core by the hypervisor so far.
    "sync": needed just now to write a page to the disk that has the nodes' data.
    """
    with open("/proc/stat", encoding="ascii") as stat:
        stolen = int(stat.readline().split()[8]) / _TICKS / os.cpu_count()
    with tempfile.TemporaryFile(buffering=0) as file:
        file.write(bytes(4096))
        begun = time.monotonic()
        os.fdatasync(file.fileno())
        return {"cpu": time.process_time(), "stolen": stolen, "sync": time.monotonic() - begun}


def _each(read, paths):
    """Yields read(path) for the paths that still exist."""
    for path in paths:
        with contextlib.suppress(FileNotFoundError):
            yield read(path)
