"""Proxies between two sites that count or slow bytes, and cut the link at an exact step."""

import contextlib
import select
import socket
import threading
import time

from tests.harness.ports import free_port


class Link:
    """Replaces the addresses of the sites with those of proxies. Must be entered before the sites are paired."""

    def __init__(self, sites, bytes_per_second=None):
        self._rate = bytes_per_second
        self.bytes = 0  # In both directions, as they are on the wire.
        self._must_cut, self._has_cut, self._ends = None, None, False
        self._targets, self._partners = {}, {}  # By listener, and by connection.
        for site in (sites.east, sites.west):
            for number, address in enumerate(site.addresses):
                port = free_port()
                self._targets[socket.create_server(("127.0.0.1", port))] = int(address.split(":")[1])
                site.addresses[number] = f"127.0.0.1:{port}"
        self._thread = threading.Thread(target=self._serve, daemon=True)

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *_):
        self._ends = True
        self._thread.join()
        for each in [*self._targets, *self._partners]:
            each.close()

    def cut_when(self, holds):
        """No byte passes that a site has sent after holds() became true."""
        self._must_cut = holds

    @property
    def is_cut(self):
        return self._must_cut is not None and self._has_cut is self._must_cut

    def heal(self):
        self._must_cut = None

    def _serve(self):
        while not self._ends:
            for each in select.select([*self._targets, *self._partners], [], [], 0.1)[0]:
                if each in self._targets:
                    self._accept(each)
                elif each in self._partners and not self._forward(each):
                    partner = self._partners.pop(each)
                    self._partners.pop(partner).close()
                    partner.close()

    def _accept(self, listener):
        caller = listener.accept()[0]
        try:
            called = socket.create_connection(("127.0.0.1", self._targets[listener]))
        except OSError:
            caller.close()
            return
        for each in (caller, called):
            each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._partners |= {caller: called, called: caller}

    def _forward(self, connection):
        """Returns whether the connection stays."""
        with contextlib.suppress(OSError):
            data, holds = connection.recv(1 << 16 if self._rate else 1 << 20), self._must_cut
            if holds and (self._has_cut is holds or holds()):
                self._has_cut = holds
            elif data:
                self.bytes += len(data)
                if self._rate:
                    time.sleep(len(data) / self._rate)
                self._partners[connection].sendall(data)
                return True
        return False
