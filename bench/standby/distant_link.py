"""Proxies that put a distance between two sites, and count the bytes that pass."""

import asyncio
import contextlib
import threading

from tests.harness.ports import free_port


class DistantLink:
    """Replaces the addresses of the sites with those of proxies. Must be entered before the sites are paired."""

    def __init__(self, sites, round_trip):
        self.bytes = 0  # In both directions, as they are on the wire.
        self._sites, self._delay = sites, round_trip / 2
        self._is_open, self._ends = threading.Event(), threading.Event()
        self._thread = threading.Thread(target=lambda: asyncio.run(self._serve()), daemon=True)

    def __enter__(self):
        self._thread.start()
        self._is_open.wait()
        return self

    def __exit__(self, *_):
        self._ends.set()
        self._thread.join()

    async def _serve(self):
        async with contextlib.AsyncExitStack() as servers:
            for site in (self._sites.east, self._sites.west):
                for number, address in enumerate(site.addresses):
                    port = free_port()
                    servers.callback((await asyncio.start_server(
                        lambda *streams, target=address: self._forward(*streams, target), "127.0.0.1", port)).close)
                    site.addresses[number] = f"127.0.0.1:{port}"
            self._is_open.set()
            await asyncio.to_thread(self._ends.wait)

    async def _forward(self, reader, writer, target):
        with contextlib.closing(writer), contextlib.suppress(OSError, asyncio.CancelledError):
            other_reader, other_writer = await asyncio.open_connection(*target.split(":"))
            with contextlib.closing(other_writer):
                await asyncio.gather(self._pump(reader, other_writer), self._pump(other_reader, writer))

    async def _pump(self, reader, writer):
        """Delays each piece without waiting for the earlier ones, so that the distance does not limit the rate."""
        loop = asyncio.get_running_loop()
        with contextlib.suppress(OSError):
            while data := await reader.read(1 << 20):
                self.bytes += len(data)
                loop.call_later(self._delay, lambda data=data: writer.is_closing() or writer.write(data))
        await asyncio.sleep(self._delay)
        writer.close()
