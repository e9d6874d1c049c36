"""A block device for one node, so that a limit on its requests slows down no other file system."""

import contextlib
import os
import pathlib
import subprocess
import tempfile


def mount(image, folder, size):
    """Creates a file system in the sparse file `image`, and mounts it. The device ends with the mount.

    It has no journal, because the kernel would write that outside of the node's control group."""
    for command in (["truncate", "--size", size.upper(), image],
                    ["mkfs.ext4", "-q", "-O", "^has_journal", image],
                    ["mount", "-o", "loop,noinit_itable", image, folder]):
        subprocess.run(command, capture_output=True, text=True, check=True,
                       env={**os.environ, "PATH": os.environ["PATH"] + ":/usr/sbin:/sbin"})


def drop_cache(folder):
    """Removes the files below the folder from the page cache, so that the next reads reach the device."""
    for parent, _, names in os.walk(folder):
        for name in names:
            # The file may be gone, or a socket.
            with contextlib.suppress(OSError), open(os.path.join(parent, name), "rb") as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def unavailable():
    """Returns why such devices cannot be created; None if they can."""
    with tempfile.TemporaryDirectory(prefix="warren-chaos-") as name:
        folder = pathlib.Path(name, "data")
        folder.mkdir()
        try:
            mount(folder.with_name("image"), folder, "4m")
        except (OSError, subprocess.CalledProcessError) as trouble:
            return f"no loop device can be mounted: {' '.join(str(getattr(trouble, 'stderr', trouble)).split())}"
        subprocess.run(["umount", folder], check=False)
    return None
