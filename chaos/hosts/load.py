"""Runs the clients of a scenario in an event loop on a thread of its own."""

import asyncio
import dataclasses
import functools
import threading
import time

from chaos.hosts import amqp, amqp10, balance, clients, mqtt
from chaos.hosts.ledger import Ledger

_QUIET = 0.5  # Seconds without a delivery, after which consumers stop.
_LATE_ROUNDS_MAX = 3


class Failed(Exception):
    """The load could not begin."""


@dataclasses.dataclass
class Site:
    """What a file of `loads/` works with: its function `prepare` declares queues and returns
    (publishers, consumers)."""

    nodes: list
    ledger: Ledger
    options: object
    prefix: str  # The names of the queues begin with it.
    queues: list  # Names of all queues that loads have declared.
    clusters: list  # The nodes of each cluster, if they form several.
    record: object
    streams: set  # The queues that keep their messages.

    async def declare(self, queue, arguments):
        await clients.declare(self.nodes, queue, arguments)
        self.queues.append(queue)


class Load:
    def __init__(self, parts, clusters, record, body_bytes=100):
        self._parts, self._clusters = parts, clusters
        self._nodes = [node for nodes in clusters for node in nodes]
        self.record = record
        self.ledger = Ledger(record, body_bytes)
        self.queues = []  # Names.
        self.lags = []  # Descriptions of the readers that finish() has left behind.
        self._streams = set()
        self._publishers, self._consumers = [], []
        self._paused_queues = []
        self._loop = asyncio.new_event_loop()
        self._tasks = {}  # Worker -> task
        self._thread = threading.Thread(target=self._loop.run_forever, daemon=True)

    def start(self):
        """Returns when all queues exist and the clients run."""
        self._thread.start()
        try:
            asyncio.run_coroutine_threadsafe(self._start(), self._loop).result()
        except amqp.Lost as trouble:
            raise Failed(str(trouble)) from None

    async def _start(self):
        for number, part in enumerate(self._parts):
            site = Site(self._nodes, self.ledger, part.options, f"chaos-{part.kind}-{number}",
                        self.queues, self._clusters, self.record, self._streams)
            publishers, consumers = await part.module.prepare(site)
            self._publishers += publishers
            self._consumers += consumers
        self._run([worker for worker in self._consumers + self._publishers if not worker.is_late])

    def _run(self, workers):
        for worker in workers:
            self._tasks[worker] = self._loop.create_task(worker.run())

    @property
    def routes(self):
        """Returns the routes on which confirms are expected; see Record."""
        return sorted({each.route for each in self._publishers if hasattr(each, "route")})

    def works(self):
        """Returns whether the cluster has confirmed something."""
        return self.ledger.counts["acknowledged"] > 0 or any(list(self.ledger.definitions.values()))

    def pause(self):
        """Stops publishing until resume(). All clients stay connected."""
        for publisher in self._publishers:
            publisher.pauses = True
        self._paused_queues = self._call(self.record.publishers_stop)

    def resume(self):
        self._call(functools.partial(self.record.publishers_resume, self._paused_queues))
        for publisher in self._publishers:
            publisher.pauses = False

    def finish(self, timeout):
        """Stops publishing and waits until all confirmed messages were received. Returns the seconds
        that this took; None after `timeout`."""
        began = time.monotonic()
        self.record.publishers_stop()
        for publisher in self._publishers:
            publisher.stops = True
        drained, late = None, [consumer for consumer in self._consumers if consumer.is_late]
        while time.monotonic() - began < timeout:
            # The loop's thread changes the ledger, so it also counts.
            if late and self._call(self._have_published):
                self._call(functools.partial(self._run, late))
                late = []
            if not late and self._call(self._is_drained):
                drained = time.monotonic() - began
                break
            time.sleep(0.1)
        if drained is None:
            self.lags = self._call(self._lags)
        self._stop_consumers()
        return drained

    def left(self, timeout=10):
        """Returns {queue: number of messages} that remain although the consumers have finished.

        An unconfirmed message may reach its queue after that, for example when a partition ends. This is no fault, so
        the consumers run again. If they only get messages that they had acknowledged, the earlier numbers count."""
        found = self._await_empty(timeout)
        for _ in range(_LATE_ROUNDS_MAX):
            if not any(found.values()) or not self._receive_late_messages(timeout):
                break
            found = self._await_empty(timeout)
        return found

    def _receive_late_messages(self, timeout):
        """Runs the consumers until the queues are empty. Returns whether a message came for the first time."""
        before = self.ledger.counts["received"]
        self._call(self._restart_consumers)
        self._await_empty(timeout)
        self._stop_consumers()
        return self.ledger.counts["received"] > before

    def _restart_consumers(self):
        of_queues = (clients.Consumer, clients.Poller, amqp10.Consumer, mqtt.Subscriber)
        ended = [each for each in self._consumers if isinstance(each, of_queues) and each in self._tasks and self._tasks[each].done()]
        for consumer in ended:
            consumer.stops = False
        self._run(ended)

    def _stop_consumers(self, timeout=10):
        """Waits for a pause in the deliveries, because a consumer that closes cannot acknowledge any more."""
        end, deliveries = time.monotonic() + timeout, None
        while time.monotonic() < end:
            before, deliveries = deliveries, (self.ledger.counts["received"], self.ledger.counts["redelivered"])
            if deliveries == before:
                break
            time.sleep(_QUIET)
        for consumer in self._consumers:
            consumer.stops = True

    def _await_empty(self, timeout):
        """Returns {queue: number of messages}, when all are empty or after `timeout`. Acknowledgements
        of the last messages may still be under way."""
        end = time.monotonic() + timeout
        while True:
            found = {queue: self._call(functools.partial(self._count, queue)) for queue in self.queues
                     if queue not in self._streams}
            if not any(found.values()) or time.monotonic() > end:
                return found
            time.sleep(0.2)

    async def _count(self, queue):
        """Returns the number of a queue's messages. A queue that is gone counts as a lost definition."""
        if await clients.exists(self._nodes, queue):
            return await clients.declare(self._nodes, queue, None)
        self.ledger.definitions[queue] = True
        return 0

    def existing(self, count_max=200):
        """Returns {queue: whether it exists} for the last queues that loads have declared or deleted."""
        names = [name for name, should_exist in self.ledger.definitions.items() if should_exist is not None]
        return {name: self._call(functools.partial(clients.exists, self._nodes, name))
                for name in names[-count_max:]}

    def unaccounted(self):
        """Compares the balances of the queues with the ledger; see balance.compare()."""
        return balance.compare(self._call(self.ledger.histories), balance.fetch(self._nodes), self._streams)

    def close(self):
        """Ends all clients at once."""
        if not self._thread.is_alive():
            return
        self._call(self._cancel)
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()

    def _call(self, function):
        async def called():
            result = function()
            return await result if asyncio.iscoroutine(result) else result

        return asyncio.run_coroutine_threadsafe(called(), self._loop).result()

    def _have_published(self):
        return all(self._tasks[publisher].done() for publisher in self._publishers)

    def _is_drained(self):
        return self._have_published() and self.ledger.lost()[0] == 0 and not self._lags()

    def _lags(self):
        return [lag for consumer in self._consumers if isinstance(consumer, clients.Worker)
                and (lag := consumer.lag())]

    async def _cancel(self):
        # Before Python 3.12, asyncio.wait_for() drops a cancellation that coincides with its result.
        while running := [task for task in self._tasks.values() if not task.done()]:
            for task in running:
                task.cancel()
            await asyncio.wait(running, timeout=0.1)
        await asyncio.gather(*self._tasks.values(), return_exceptions=True)
