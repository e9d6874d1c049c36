"""A DNS server for the names of the hosts, whose answers can be late."""

import contextlib
import pathlib
import socket
import struct
import subprocess
import threading

_HEADER = struct.Struct(">6H")  # Id, flags, and the numbers of questions and of three kinds of records.
_ANSWER, _NO_SUCH_NAME = 0x8580, 3  # Flags: an authoritative answer from a server that offers recursion.
_TYPE_A = b"\x00\x01"


def host_name(host):
    return f"n{host}.chaos.test"


def answer(query, addresses):
    """Returns the answer to a query with one question (RFC 1035, 4.1). `addresses` maps names to IPv4 addresses.
    No answer may be cached."""
    labels, at = [], _HEADER.size
    while length := query[at]:
        labels.append(query[at + 1:at + 1 + length].decode("ascii", "replace"))
        at += 1 + length
    address = addresses.get(".".join(labels).lower())
    record = b""
    if address and query[at + 1:at + 3] == _TYPE_A:
        record = struct.pack(">HHHIH", 0xC000 | _HEADER.size, 1, 1, 0, 4) + socket.inet_aton(address)
    header = _HEADER.pack(_HEADER.unpack_from(query)[0], _ANSWER | (0 if address else _NO_SUCH_NAME), 1,
                          len(record) > 0, 0, 0)
    return header + query[_HEADER.size:at + 5] + record


class NameServer:
    """Until close(), it is the only resolver of this program's mount namespace, which the nodes share.

    `delay` is the seconds for which each answer is held back."""

    def __init__(self, folder, own_address, addresses):
        self.delay = 0
        self._addresses = addresses
        self._socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self._socket.bind((own_address, 53))
        self._thread = threading.Thread(target=self._serve, daemon=True)
        self._thread.start()
        self._replaced = []
        for name, text in (("resolv.conf", f"nameserver {own_address}\nsearch .\n"),
                           ("nsswitch.conf", "passwd: files\ngroup: files\nhosts: files dns\n")):
            own = pathlib.Path(folder, name)
            own.write_text(text, encoding="ascii")
            subprocess.run(["mount", "--bind", own, f"/etc/{name}"], check=True)
            self._replaced.append(f"/etc/{name}")

    def _serve(self):
        while True:
            query, client = self._socket.recvfrom(512)
            if not query:
                return
            with contextlib.suppress(IndexError):  # The query is incomplete.
                later = threading.Timer(self.delay, self._send, (answer(query, self._addresses), client))
                later.daemon = True
                later.start()

    def _send(self, data, client):
        with contextlib.suppress(OSError):  # The server was closed meanwhile.
            self._socket.sendto(data, client)

    def close(self):
        for path in self._replaced:
            subprocess.run(["umount", "--lazy", path], check=False)
        self._socket.sendto(b"", self._socket.getsockname())
        self._thread.join()
        self._socket.close()
