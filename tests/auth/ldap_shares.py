"""One LDAP user asks about many names."""

import contextlib
import socket
import threading

from tests.auth import ldap_backend
from tests.auth.ldap_backend import BOB, account, in_group, ldap, queries
from tests.harness import runner
from tests.harness.waiting import await_that


class SharesTest(ldap_backend.LdapCase):
    def relay(self, marker, released):
        """Passes requests to slapd, but holds those with the marker. Returns its port, and the list of held requests."""
        listener, held = self.enterContext(socket.create_server(("127.0.0.1", 0))), []

        def copy(source, destination):
            with contextlib.suppress(OSError), source:
                while data := source.recv(65536):
                    if marker in data:
                        held.append(data)
                        released.wait()
                    destination.sendall(data)

        def serve():
            with contextlib.suppress(OSError):
                while True:
                    ends = listener.accept()[0], socket.create_connection(("127.0.0.1", self.slapd.port))
                    for each in ends, ends[::-1]:
                        threading.Thread(target=copy, args=each, daemon=True).start()
        threading.Thread(target=serve, daemon=True).start()
        return listener.getsockname()[1], held

    def test_a_flood_of_names_delays_neither_other_users_nor_a_revocation(self):
        groups = ", ".join(in_group(name) for name in ("${name}", "guests", "team"))
        self.start(queries(resource_access=f"{{'or', [{groups}]}}") | account("other_bind") |
                   {"warren.auth.refresh_interval": "1s", "warren.auth.timeout": 600_000})
        released = threading.Event()
        self.addCleanup(released.set)
        port, held = self.relay(b"flood", released)
        self.reload(ldap(port=port, connection_pool_size=8, timeout=600_000))
        reader, flooder = self.client("bob"), self.client("bob")
        self.assertTrue(self.declares("q", client=reader))
        self.assertEqual(reader.ask("basic.consume", {"queue": "q"}).name, "basic.consume-ok")
        for channel in range(2, 42):
            flooder.say("channel.open", {}, channel)
            flooder.say("queue.declare", {"queue": f"flood{channel}"}, channel)
        flooder.ask("basic.qos", {})
        await_that(lambda: len(held) >= 3, "the first questions have arrived")
        self.assertTrue(self.declares("other", "ann"))
        self.slapd.delete(BOB)
        self.assertEqual(reader.next().name, "basic.cancel")
        self.assertLess(len(held), 8)


if __name__ == "__main__":
    runner.main()
