"""Follows a run: the state and the resources of each node, the speed of this machine, and the progress."""

import contextlib
import functools
import threading

from chaos.hosts import usage
from chaos.hosts.record import THIS_MACHINE

_STATE_INTERVAL, _SLOW_STATE_INTERVAL, _RESOURCES_INTERVAL, _PROGRESS_INTERVAL = 0.1, 0.5, 5, 60


class Monitor:
    """Calls on_progress(record) once a minute. In a slow world, states are read less often, because the health checks
    would take much of the nodes' CPU time."""

    def __init__(self, nodes, record, on_progress, is_slow=False):
        self._record, self._stops = record, threading.Event()
        self._threads = []
        for node in nodes:
            self._repeat(_SLOW_STATE_INTERVAL if is_slow else _STATE_INTERVAL,
                         functools.partial(self._read_state, node))
            self._repeat(_RESOURCES_INTERVAL, functools.partial(self._measure, node.name, node.resources))
        self._repeat(_RESOURCES_INTERVAL, functools.partial(self._measure, THIS_MACHINE, usage.measure_machine))
        self._repeat(_PROGRESS_INTERVAL, functools.partial(on_progress, record), first_after=_PROGRESS_INTERVAL)

    def start(self):
        for thread in self._threads:
            thread.start()

    def stop(self):
        self._stops.set()
        for thread in self._threads:
            thread.join()

    def _repeat(self, interval, action, first_after=0):
        """Each action has its own thread, because a frozen node or a slow disk can block it."""
        def run():
            pause = first_after
            while not self._stops.wait(pause):
                action()
                pause = interval

        self._threads.append(threading.Thread(target=run, daemon=True))

    def _read_state(self, node):
        begun = self._record.now()
        self._record.state(node.name, node.state(), begun)

    def _measure(self, source, measure):
        now = self._record.now()
        with contextlib.suppress(OSError, TypeError):  # A node's process may end at any time.
            for name, amount in measure().items():
                self._record.resources[source, name].append((now, amount))
