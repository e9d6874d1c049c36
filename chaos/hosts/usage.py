"""Measures the resources that a node's process uses."""

import contextlib
import os
import pathlib
import re


def measure(pid, data):
    """Returns {name: amount} for the process `pid` with the data folder `data`.

    The store keeps its files open, and merges small ones only when it has more than 32. So their number rises and falls
    over minutes, and is reported as "store-files". A file that the store has deleted but not closed is a leak,
    and counts in "files".
    """
    process = pathlib.Path(f"/proc/{pid}")
    status = (process / "status").read_text(encoding="ascii")
    return {"memory": 1024 * int(re.search(r"VmRSS:\s+(\d+) kB", status)[1]),
            "threads": int(re.search(r"Threads:\s+(\d+)", status)[1]),
            "files": sum(not target.endswith(".sst") for target in _each(os.readlink, (process / "fd").iterdir())),
            "store-files": len(list(data.glob("store/*.sst"))),
            "disk": sum(_each(os.path.getsize, data.rglob("*")))}


def _each(read, paths):
    """Yields read(path) for the paths that still exist."""
    for path in paths:
        with contextlib.suppress(FileNotFoundError):
            yield read(path)
