"""Measures the disk that has the nodes' data, and their use of it."""

import concurrent.futures
import contextlib
import os
import pathlib
import tempfile
import time

_PIECE = 4 << 20


def bytes_per_second(writers, seconds):
    """Returns the total speed of writers that each append to a file and sync it."""
    piece, begun = os.urandom(_PIECE), time.monotonic()

    def write(file):
        while file.tell() == 0 or time.monotonic() < begun + seconds:
            file.write(piece)
            os.fdatasync(file.fileno())
        return file.tell()

    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor(writers) as pool:
        files = [stack.enter_context(tempfile.TemporaryFile(buffering=0)) for _ in range(writers)]
        return sum(pool.map(write, files)) / (time.monotonic() - begun)


def sync_seconds(times):
    """Returns the sorted durations of writing and syncing one block of an existing file, as the log does."""
    block, durations = os.urandom(4096), []
    with tempfile.TemporaryFile(buffering=0) as file:
        file.write(bytes(times * len(block)))
        os.fsync(file.fileno())
        for number in range(times):
            begun = time.monotonic()
            os.pwrite(file.fileno(), block, number * len(block))
            os.fdatasync(file.fileno())
            durations.append(time.monotonic() - begun)
    return sorted(durations)


def _counted_bytes(cluster, *counters):
    total = 0
    for pid in (pid for node in cluster.nodes for pid in node.group.pids()):
        with contextlib.suppress(OSError), open(f"/proc/{pid}/io", encoding="ascii") as file:
            total += sum(int(value) for name, value in (line.split(":") for line in file) if name in counters)
    return total


def written_bytes(cluster):
    """Returns the bytes that the running nodes have written to the disk, or to the page cache for it. Returns 0 if
    Linux does not count them, as for a file system in memory."""
    return _counted_bytes(cluster, "write_bytes")


def moved_bytes(cluster):
    """Also counts the bytes that were read from the disk."""
    return _counted_bytes(cluster, "write_bytes", "read_bytes")


def _open_files(cluster):
    for path in (path for node in cluster.nodes for path in pathlib.Path(node.data).rglob("*")):
        try:
            file = open(path, "rb")
        except OSError:  # A folder, a socket, or a file that is gone.
            continue
        with file:
            yield file.fileno()


def sync(cluster):
    """RabbitMQ does not sync. Without this call, Linux would write its data during a later measurement."""
    for file in _open_files(cluster):
        os.fdatasync(file)


def drop_cache(cluster):
    for file in _open_files(cluster):
        os.posix_fadvise(file, 0, 0, os.POSIX_FADV_DONTNEED)


def used_bytes(cluster):
    return sum(os.fstat(file).st_blocks * 512 for file in _open_files(cluster))
