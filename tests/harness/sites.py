"""An active cluster and its standby, on loopback."""

import contextlib
import struct
import time

from tests.harness import programs
from tests.harness.broker import Broker
from tests.harness.ports import free_port
from tests.harness.waiting import TIMEOUT, await_that
from tests.harness.warren import Cluster

SECRET = "the-secret-of-two-sites-in-a-test"


def clock_environment(node):
    """Returns the variables that give a program the wall clock of the node; see Site.use_clock()."""
    return {"LD_PRELOAD": programs.path("warren-wall-clock.so"), "ASAN_OPTIONS": "allocator_release_to_os_interval_ms=-1",
            "CHAOS_WALL_CLOCK": str(node.folder / "wall-clock")}


class Site(Cluster):
    """A Cluster whose nodes have a port for the other site. Its nodes are named NAME1, NAME2, ..."""

    def __init__(self, name, size=1, settings=None, definitions=None, **choices):
        super().__init__([f"{name}{number + 1}" for number in range(size)], settings, definitions, **choices)
        self.name = name
        for node in self.values():
            node.settings["warren.standby.listener"] = f"127.0.0.1:{free_port()}"
        # For the other site. A test may replace them with those of proxies.
        self.addresses = [node.settings["warren.standby.listener"] for node in self.values()]

    @property
    def node(self):
        """The first node that runs."""
        return next(node for node in self.values() if node.group)

    def status(self):
        return self.node.rows("standby", "status")

    def await_status(self, **wanted):
        """Waits until the status has these values, and returns it."""
        return await_that(lambda: wanted.items() <= (status := self.status()).items() and status,
                          lambda: f"{self.name} has {wanted}: {self.status()}")

    def await_clients(self):
        for node in self.values():
            if node.group:
                node.await_amqp()

    def kill(self):
        for node in self.values():
            node.kill()

    def use_clock(self, seconds_ahead):
        """Gives the nodes a wall clock that set_clock() can change. Call it before they start."""
        self.set_clock(seconds_ahead)
        for node in self.values():
            node.command[:0] = ["env", *(f"{name}={value}" for name, value in clock_environment(node).items())]

    def set_clock(self, seconds_ahead):
        for node in self.values():
            path = node.folder / "wall-clock"
            with open(path, "r+b" if path.exists() else "wb") as clock:
                clock.write(struct.pack("=q", seconds_ahead))


class Sites:
    """The sites `east` and `west` with these numbers of nodes. A with statement starts them, makes west the standby of
    east unless `paired` is false, and calls close() at its end. Only east loads the `definitions`; both have the user
    ADMIN. The other arguments are those of each Node.

    `active` and `standby` are the sites by role. switchover() and failover() exchange them."""

    def __init__(self, east=1, west=1, settings=None, definitions=None, *, paired=True, **choices):
        self.active = self.east = Site("east", east, settings, definitions, **choices)
        self.standby = self.west = Site("west", west, settings, **choices)
        self._is_paired = paired

    __enter__, __exit__ = Broker.__enter__, Broker.__exit__

    @property
    def nodes(self):
        return [*self.east.values(), *self.west.values()]

    def start(self):
        for node in self.nodes:
            node.launch()
        for node in self.nodes:
            node.await_ready()
        if self._is_paired:
            self.pair()

    def close(self):
        with contextlib.ExitStack() as stack:
            stack.callback(self.east.close)
            stack.callback(self.west.close)

    def pair(self, *options, seconds=TIMEOUT, secret_text=SECRET):
        """Returns when the standby follows. The `options` are for `standby follow`."""
        secret = self.active.node.folder / "site-secret"
        secret.write_text(secret_text)
        self.active.node.ctl("standby", "allow", *self.standby.addresses, "--secret-file", secret)
        self.standby.node.ctl("standby", "follow", *self.active.addresses, "--secret-file", secret, *options)
        self.await_copy(seconds)

    def await_copy(self, seconds=TIMEOUT):
        """Waits until the standby has a complete cut from after this call, and returns its status. It then has all
        changes that the active site had committed before the call."""
        since = time.time() * 1e6

        def is_current(status):
            return status.get("last_cut_us", 0) > since and status.get("is_healthy") and status
        return await_that(lambda: is_current(self.standby.status()),
                          lambda: f"{self.standby.name} follows: {self.standby.status()}", seconds)

    def switchover(self):
        self.standby.node.ctl("standby", "switchover")
        self.exchange_roles()

    def failover(self):
        """Promotes the standby, and returns the report. The other site is not touched."""
        report = self.standby.node.rows("standby", "promote", "--force")
        self.exchange_roles()
        return report

    def exchange_roles(self):
        """Call it after a promotion. Waits until the promoted site serves clients."""
        self.active, self.standby = self.standby, self.active
        self.active.await_clients()
