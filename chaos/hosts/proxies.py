"""Hosts for machines that permit no network namespaces: addresses of the loopback device, and proxies.

Node N listens at 127.77.0.N+1. Other nodes reach it at 127.78.0.N+1, where a proxy of this program forwards
what they send. The proxy holds back the data of blocked links: as with a real network, the data arrives
after the link works again, if the connection still exists.
"""

import asyncio
import contextlib
import os
import pathlib
import random
import threading

from chaos.hosts.links import between

PEER_PORT = 25672
_RETRANSMISSION = 0.2  # Seconds by which a lost packet delays its connection.
_CHUNK = 65536


class _Forwarder:
    """One connection between two nodes."""

    def __init__(self, network, link):
        self._network, self._link = network, link
        self._writers = []

    def reset(self):
        for writer in self._writers:
            writer.transport.abort()

    async def run(self, reader, writer, address):
        self._writers.append(writer)
        with contextlib.suppress(OSError):
            other_reader, other_writer = await asyncio.open_connection(*address)
            self._writers.append(other_writer)
            sender, receiver = self._link
            await asyncio.gather(self._pump(reader, other_writer, (sender, receiver)),
                                 self._pump(other_reader, writer, (receiver, sender)))
        self.reset()

    async def _pump(self, reader, writer, link):
        with contextlib.suppress(OSError):
            while data := await reader.read(_CHUNK):
                await self._network.pass_link(link)
                writer.write(data)
                await writer.drain()
        self.reset()


class ProxyNetwork:
    """Has the same methods as `Network`."""

    between = staticmethod(between)
    has_proxies = True

    def __init__(self, hosts):
        self._hosts = hosts
        self._pids = {}  # Host -> function that returns the process of its node.
        self._blocked, self._bad = {}, {}  # Link -> number of faults; link -> (delay, jitter, loss, reset).
        self._forwarders = {}  # Forwarder -> link
        self._loop = asyncio.new_event_loop()
        self._freed = None
        self._thread = threading.Thread(target=self._loop.run_forever, daemon=True)
        self._thread.start()
        self._run(self._listen())

    def _run(self, coroutine):
        return asyncio.run_coroutine_threadsafe(coroutine, self._loop).result()

    async def _listen(self):
        self._freed = asyncio.Condition()
        self._servers = [await asyncio.start_server(lambda reader, writer, host=host: self._accept(host, reader, writer),
                                                    self.peer_address(host), PEER_PORT)
                         for host in range(self._hosts)]

    @staticmethod
    def address(host):
        return f"127.77.0.{host + 1}"

    @staticmethod
    def peer_address(host):
        return f"127.78.0.{host + 1}"

    @staticmethod
    def inside(_):
        return []

    def watch(self, host, pid):
        """`pid` returns the process that runs on the host: connections are told apart by their process."""
        self._pids[host] = pid

    async def _accept(self, receiver, reader, writer):
        sender = self._owner(writer.get_extra_info("peername"))
        forwarder = _Forwarder(self, (sender, receiver))
        self._forwarders[forwarder] = (sender, receiver)
        try:
            await forwarder.run(reader, writer, (self.address(receiver), PEER_PORT))
        finally:
            del self._forwarders[forwarder]

    def _owner(self, peer):
        """Returns the host whose process has opened the connection from this address; None if none has."""
        host, port = peer[:2]
        local = "".join(f"{int(part):02X}" for part in reversed(host.split("."))) + f":{port:04X}"
        tables = [pathlib.Path(f"/proc/net/{name}").read_text(encoding="ascii") for name in ("tcp", "tcp6")]
        rows = [line.split() for table in tables for line in table.splitlines()]
        # In the second table an IPv4 address stands behind a prefix.
        inodes = {fields[9] for fields in rows if fields[1].endswith(local)}
        for number, pid in self._pids.items():
            with contextlib.suppress(OSError, TypeError):
                for entry in pathlib.Path(f"/proc/{pid()}/fd").iterdir():
                    with contextlib.suppress(OSError):
                        target = os.readlink(entry)
                        if target.startswith("socket:[") and target[8:-1] in inodes:
                            return number
        return None

    async def pass_link(self, link):
        """Returns when data may pass."""
        delay, jitter, loss, _ = self._bad.get(link, (0, 0, 0, False))
        pause = max(0, delay + random.uniform(-1, 1) * jitter) + _RETRANSMISSION * (random.random() < loss)
        if pause:
            await asyncio.sleep(pause)
        if self._blocked.get(link):
            async with self._freed:
                await self._freed.wait_for(lambda: not self._blocked.get(link))

    async def _change(self, links, difference):
        for link in links:
            self._blocked[link] = max(0, self._blocked.get(link, 0) + difference)
        async with self._freed:
            self._freed.notify_all()

    def block(self, links):
        self._run(self._change(set(links), 1))

    def unblock(self, links):
        self._run(self._change(set(links), -1))

    def cut_one_way(self, sender, receiver):
        if not self._blocked.get((sender, receiver)):
            self.block([(sender, receiver)])

    def cut(self, some, others):
        self.block([link for link in between(some, others) if not self._blocked.get(link)])

    def heal(self):
        for link, times in list(self._blocked.items()):
            for _ in range(times):
                self.unblock([link])

    @contextlib.contextmanager
    def bad(self, links, delay=0, jitter=0, loss=0, reset=False):
        self._bad.update(dict.fromkeys(links, (delay, jitter, loss, reset)))
        if reset:
            self._run(self._reset(set(links)))
        try:
            yield
        finally:
            for link in links:
                self._bad.pop(link, None)

    async def _reset(self, links):
        for forwarder, link in list(self._forwarders.items()):
            if link in links:
                forwarder.reset()

    def close(self):
        self.heal()
        self._run(self._close())
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()

    async def _close(self):
        for server in self._servers:
            server.close()
        for forwarder in list(self._forwarders):
            forwarder.reset()
        await asyncio.sleep(0)
