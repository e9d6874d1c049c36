"""Control groups of Linux, version 1 or 2, which limit the CPU time and the disk requests of nodes."""

import contextlib
import itertools
import os
import pathlib
import re

_PERIOD = 100_000  # Microseconds for which a share of a core is granted; Kubernetes uses the same.
_PREFIX = "warren-chaos-"
_NAMES_V1 = {"cpu": "cpu", "io": "blkio"}
_MOUNTS, _MEMBERSHIPS = "/proc/self/mounts", "/proc/self/cgroup"
_numbers = itertools.count()


class Unavailable(Exception):
    """This machine, or this user, has no control groups with the controller."""


class Cgroup:
    """A group of one controller: "cpu" or "io"."""

    def __init__(self, folder, controller, version):
        self._folder, self._controller, self._version = folder, controller, version
        self._children = []

    @classmethod
    def create(cls, controller, mounts=_MOUNTS, memberships=_MEMBERSHIPS):
        """Returns a new group. Raises Unavailable."""
        parent = cls._find_parent(controller, mounts, memberships)
        try:
            parent._remove_abandoned()
            return parent.child(f"{_PREFIX}{os.getpid()}-{next(_numbers)}")
        except OSError as trouble:
            raise Unavailable(f"no control group with the controller '{controller}' can be created in "
                              f"{parent._folder}: {trouble.strerror}") from None

    @classmethod
    def _find_parent(cls, controller, mounts, memberships):
        for line in pathlib.Path(mounts).read_text(encoding="utf-8").splitlines():
            _, place, kind, options = line.split()[:4]
            root = pathlib.Path(place)
            if kind == "cgroup" and _NAMES_V1[controller] in options.split(","):
                own = re.search(rf"[:,]{_NAMES_V1[controller]}(?:,[^:]*)?:/(.*)",
                                pathlib.Path(memberships).read_text(encoding="utf-8"))
                # In a container, the mounted folder may be this program's group itself.
                return cls(root / own[1] if own and (root / own[1]).is_dir() else root, controller, 1)
            # In version 2, only the root may have both processes and groups with limits.
            if kind == "cgroup2" and controller in (root / "cgroup.controllers").read_text(encoding="ascii").split():
                return cls(root, controller, 2)
        raise Unavailable(f"this machine has no control groups with the controller '{controller}'")

    def _remove_abandoned(self):
        """Removes the empty groups of earlier runs that were killed."""
        for folder in self._folder.glob(f"{_PREFIX}*"):
            if not pathlib.Path("/proc", folder.name.removeprefix(_PREFIX).split("-")[0]).exists():
                with contextlib.suppress(OSError):
                    for each in [*filter(pathlib.Path.is_dir, folder.iterdir()), folder]:
                        each.rmdir()

    def child(self, name):
        """Returns a new group inside this one."""
        if self._version == 2:
            self._write("cgroup.subtree_control", f"+{self._controller}")
        (self._folder / name).mkdir()
        self._children.append(Cgroup(self._folder / name, self._controller, self._version))
        return self._children[-1]

    def inside(self):
        """Returns the words that run a command in this group when they precede it."""
        return ["sh", "-c", 'echo $$ >"$0" && exec "$@"', str(self._folder / "cgroup.procs")]

    @contextlib.contextmanager
    def holding_this_process(self):
        """While the block runs, this program is in the group, with all its threads."""
        home = self._find_parent(self._controller, _MOUNTS, _MEMBERSHIPS)._folder
        if self._version == 2:
            home /= re.search(r"^0::/(.*)", pathlib.Path(_MEMBERSHIPS).read_text(encoding="utf-8"), re.MULTILINE)[1]
        self._write("cgroup.procs", os.getpid())
        try:
            yield
        finally:
            (home / "cgroup.procs").write_text(str(os.getpid()), encoding="ascii")

    def limit_cpu(self, cores):
        """Limits all processes of the group together to this many cores. None: no limit."""
        quota = cores and max(1000, round(cores * _PERIOD))  # The kernel accepts no less.
        if self._version == 2:
            self._write("cpu.max", f"{quota or 'max'} {_PERIOD}")
        else:
            self._write("cpu.cfs_period_us", _PERIOD)
            self._write("cpu.cfs_quota_us", quota or -1)

    def prefer(self):
        """Gives the group CPU time before other processes. So a limit inside it is also what the nodes really get on
        a busy machine."""
        self._write(*(("cpu.weight", 10_000) if self._version == 2 else ("cpu.shares", 102_400)))

    def limit_requests(self, device, per_second):
        """Limits the reads of a block device, and its writes, to this many each. None: no limit."""
        name = f"{os.major(device)}:{os.minor(device)}"
        if self._version == 2:
            self._write("io.max", f"{name} riops={per_second or 'max'} wiops={per_second or 'max'}")
        else:
            for direction in ("read", "write"):
                self._write(f"blkio.throttle.{direction}_iops_device", f"{name} {per_second or 0}")

    def remove(self):
        """Removes the group and those inside it. Their processes must have ended."""
        for child in self._children:
            child.remove()
        with contextlib.suppress(OSError):  # The next run removes it.
            self._folder.rmdir()

    def _write(self, name, value):
        (self._folder / name).write_text(str(value), encoding="ascii")


def unavailable(controller):
    """Returns why the controller cannot be used; None if it can."""
    try:
        Cgroup.create(controller).remove()
    except Unavailable as why:
        return str(why)
    return None
