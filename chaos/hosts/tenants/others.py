"""The clients that the hostile tenant must not harm: those of a quiet vhost, and an administrator."""

import asyncio
import contextlib
import http.client
import itertools
import time

from chaos.hosts.amqp import Channel, Lost
from tests.harness.amqp import wire

VHOST = "%2F"
USER, PASSWORD = "quiet", "quiet-password"
QUEUES = ("quiet-0", "quiet-1", "quiet-2")
_RATE = 200  # Messages per second, in all queues together.
_WAIT_MAX = 30  # Seconds.


class Waits:
    """The longest wait of a client, and its failures."""

    def __init__(self):
        self.longest, self.what, self.failures = 0, "", []
        self.during = ""  # The current attacks.

    def note(self, since, what):
        if (wait := time.monotonic() - since) > self.longest:
            self.longest, self.what = wait, f"{what}, during {self.during}"

    def fail(self, why):
        self.failures.append(f"{why}, during {self.during}")


async def _connect(node):
    return await Channel.connect(node.server.address, USER, PASSWORD, heartbeat=_WAIT_MAX, timeout=_WAIT_MAX)


class QuietTenant(Waits):
    """Publishes on each node, consumes on the next one, and logs in every second. A message waits from the time when
    it is due, until it is confirmed and delivered."""

    def __init__(self, nodes):
        super().__init__()
        self._nodes, self._numbers = nodes, itertools.count()
        self._undelivered = {}  # Body -> when it was due.
        self._confirmed = set()

    def confirmed(self):
        return len(self._confirmed)

    def lost(self):
        return sorted(body.split()[0].decode() for body in self._confirmed & self._undelivered.keys())

    async def run(self, stops):
        await asyncio.gather(self._log_in(stops), *(self._keep_flowing(number, stops) for number in range(len(QUEUES))))

    async def _log_in(self, stops):
        for node in itertools.cycle(self._nodes):
            if stops.is_set():
                return
            began = time.monotonic()
            try:
                (await _connect(node)).close()
            except Lost as why:
                self.fail(f"a login at {node.name}: {why}")
            self.note(began, f"a login at {node.name}")
            await asyncio.sleep(1)

    async def _keep_flowing(self, number, stops):
        while not stops.is_set():
            try:
                with (contextlib.closing(await _connect(self._nodes[number])) as publisher,
                      contextlib.closing(await _connect(self._nodes[number - 1])) as consumer):
                    await self._flow(QUEUES[number], publisher, consumer, stops)
            except Lost as why:
                self.fail(f"{QUEUES[number]}: {why}")
                await asyncio.sleep(0.1)

    async def _flow(self, queue, publisher, consumer, stops):
        unconfirmed = {}  # Tag -> (body, when it was due).

        def on_confirm(last, covers_all, is_accepted):
            for tag in [tag for tag in unconfirmed if tag == last or covers_all and tag < last]:
                body, due = unconfirmed.pop(tag)
                self.note(due, f"a confirm of {queue}")
                if is_accepted:
                    self._confirmed.add(body)
                else:
                    self.fail(f"{queue} has refused a message")

        def on_delivery(tag, _, body):
            if body in self._undelivered:
                self.note(self._undelivered.pop(body), f"a delivery of {queue}")
            consumer.acknowledge(tag)

        publisher.on_confirm, consumer.on_delivery = on_confirm, on_delivery
        await publisher.ask("confirm.select", {}, "confirm.select-ok")
        await consumer.ask("basic.consume", {"queue": queue}, "basic.consume-ok")
        publish, due = wire.method_frame(1, "basic.publish", {"routing-key": queue}), time.monotonic()
        for tag in itertools.count(1):
            if stops.is_set():
                break
            publisher.check()
            consumer.check()
            body = (b"%d" % next(self._numbers)).ljust(100)
            unconfirmed[tag], self._undelivered[body] = (body, due), due
            publisher.write(publish + wire.content_frames(1, {"delivery-mode": 2}, body, 4096))
            due += len(QUEUES) / _RATE
            await asyncio.sleep(due - time.monotonic())
        while (unconfirmed or self._undelivered) and time.monotonic() < due + _WAIT_MAX:
            await asyncio.sleep(0.05)
        if unconfirmed:
            raise Lost(f"{len(unconfirmed)} messages were not confirmed within {_WAIT_MAX} s")


class Administrator(Waits):
    """Reads and changes things on each node in turn, with the HTTP API and with warrenctl."""

    def __init__(self, nodes):
        super().__init__()
        self._nodes = itertools.cycle(nodes)

    def request(self, node, verb, path, body=None):
        """Returns the body of the response; None after a failure."""
        began, what = time.monotonic(), f"{verb} {path} at {node.name}"
        try:
            answer = node.api(verb, path, body)
            if answer.status < 300:
                return answer.body
            self.fail(f"{what}: {answer.status} {answer.body[:200]}")
        except (OSError, http.client.HTTPException) as why:
            self.fail(f"{what}: {why!r}")
        finally:
            self.note(began, what)
        return None

    def work(self):
        node = next(self._nodes)
        self.request(node, "PUT", "/users/probe", {"password": "probe-password", "tags": ""})
        self.request(node, "DELETE", "/users/probe")
        self.request(node, "GET", "/overview")
        self.request(node, "GET", f"/queues/{VHOST}")
        began = time.monotonic()
        if node.ctl("list_vhosts") is None:
            self.fail(f"warrenctl at {node.name}")
        self.note(began, f"warrenctl at {node.name}")
