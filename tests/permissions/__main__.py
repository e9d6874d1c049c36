"""Tests every operation with every combination of permissions, and compares the answers with
table.py.

usage: python3 -m tests.permissions [--bin FOLDER [--late-backend] | --address HOST:PORT [--user U --password P]]

A running server must have loaded the definitions of --write-definitions. There are eight users, one
for each combination of configure, write and read. Their permissions apply to names that start with
own-. Each operation is tested with all combinations of permitted and other resources. Exits with 1
if an answer differs from the table.
"""

import argparse
import collections
import itertools
import json
import pathlib
import sys

from tests.harness import programs
from tests.harness.amqp import wire
from tests.harness.amqp.player import Player, Server
from tests.harness.definitions import ADMIN, permissions, with_admin
from tests.harness.warren import Node
from tests.permissions.table import ANY, CONFIGURE, OPERATIONS, READ, TOPIC_OPERATIONS, WRITE

PASSWORD = "matrix-password"
OWN = "^own-"
RESOURCES = {"e": ("own-exchange", "foreign-exchange"), "f": ("own-other", "foreign-other"),
             "q": ("own-queue", "foreign-queue")}
KEYS = ("news.today", "gossip.today")  # Only the first key matches the pattern below.
TOPIC_PATTERN = "^news\\."


def users():
    """Returns name -> permissions. They apply to names that start with own-."""
    found = {}
    for held in itertools.product((False, True), repeat=3):
        names = [p for p, has in zip((CONFIGURE, WRITE, READ), held) if has]
        found["matrix-" + ("-".join(names) or "nothing")] = frozenset(names)
    return found


def topic_users():
    """Returns name -> permissions (write, read) that are limited to keys matching the pattern."""
    return {"matrix-topics-" + ("-".join(limited) or "free"): frozenset(limited)
            for limited in ((), (WRITE,), (READ,), (WRITE, READ))}


def definitions():
    extra = {"users": [], "permissions": [], "topic_permissions": []}
    for name, held in users().items():
        tags = ["administrator"] if not held else []  # The tag must not grant any permission.
        extra["users"].append({"name": name, "password": PASSWORD, "tags": tags})
        extra["permissions"].append(permissions(
            name, **{p: OWN if p in held else "^$" for p in (CONFIGURE, WRITE, READ)}))
    for name, limited in topic_users().items():
        extra["users"].append({"name": name, "password": PASSWORD})
        extra["permissions"].append(permissions(name))
        if limited:
            extra["topic_permissions"].append({
                "user": name, "vhost": "/", "exchange": "own-topic",
                **{p: TOPIC_PATTERN if p in limited else ".*" for p in (WRITE, READ)}})
    return extra


def filled(value, names):
    if isinstance(value, dict):
        return {key: wire.Value("S", filled(each, names)) for key, each in value.items()}
    return value.format(**names) if isinstance(value, str) else value


class Matrix:
    def __init__(self, server, suffix):
        self._suffix = suffix  # Of the users' names. It selects the backend.
        self._server = server
        self._player = Player(server)
        self._channels = collections.Counter()  # connection -> number of channels opened so far
        self.checked, self.faults = 0, []

    def run(self):
        self._prepare()
        try:
            for user, held in users().items():
                self._user(user, OPERATIONS, self._choices, self._allows(held))
            for user, limited in topic_users().items():
                self._user(user, TOPIC_OPERATIONS, self._topics, self._allows_topic(limited))
        finally:
            self._player.finish()
            self._clean()

    def _prepare(self):
        """Creates the resources that the operations need, as the administrator."""
        self._player.open("ADMIN", {})
        for name in (*RESOURCES["e"], *RESOURCES["f"]):
            self._ask("ADMIN", "exchange.declare", {"exchange": name, "type": "direct"}, None)
        self._ask("ADMIN", "exchange.declare", {"exchange": "own-topic", "type": "topic"}, None)
        for name in RESOURCES["q"]:
            self._ask("ADMIN", "queue.declare", {"queue": name}, None)

    def _clean(self):
        self._player.open("ADMIN", {})
        self._channels.clear()
        for name in (*RESOURCES["e"], *RESOURCES["f"], "own-topic"):
            self._ask("ADMIN", "exchange.delete", {"exchange": name}, None)
        for name in RESOURCES["q"]:
            self._ask("ADMIN", "queue.delete", {"queue": name}, None)
        self._player.finish()

    def _user(self, user, operations, choices, allows):
        user += self._suffix
        self._player.open(user, {"user": user, "password": PASSWORD})
        for operation in operations:
            if operation.generation > self._server.generation:
                continue
            for names in choices(operation):
                wanted = [filled(name, names) for permission, kind, name in operation.needs
                          if not allows(permission, filled(name, names))]
                self._judge(user, operation, names, wanted)

    def _choices(self, operation):
        """Yields all combinations of permitted and other names for the placeholders in the
        operation."""
        text = repr((operation.fields, operation.needs))
        letters = [letter for letter in RESOURCES if f"{{{letter}}}" in text]
        for chosen in itertools.product((0, 1), repeat=len(letters)):
            names = {letter: RESOURCES[letter][0] for letter in RESOURCES}
            names.update((letter, RESOURCES[letter][i]) for letter, i in zip(letters, chosen))
            yield names

    def _topics(self, _):
        for key in KEYS:
            yield {"e": "own-topic", "f": RESOURCES["f"][0], "q": RESOURCES["q"][0], "k": key}

    @staticmethod
    def _allows(held):
        def allows(permission, name):
            return name.startswith("own-") and (permission in held or permission == ANY and bool(held))

        return allows

    @staticmethod
    def _allows_topic(limited):
        return lambda permission, key: permission not in limited or key.startswith("news.")

    def _judge(self, user, operation, names, refused):
        """`refused` are the names for which permissions are missing; empty if the operation is
        allowed."""
        self.checked += 1
        fields = {key: filled(value, names) for key, value in operation.fields.items()}
        code, text = self._ask(user, operation.method, fields, operation.content)
        if operation.method.endswith(".declare") and not code and not fields.get("passive"):
            kind = operation.method.split(".")[0]
            self._ask("ADMIN", f"{kind}.delete", {kind: fields[kind]}, None)
        what = f"{user}: {operation.title} {names}"
        if not refused and code:
            self.faults.append(f"{what}: is allowed, but: {code} {text}")
        elif refused and not code:
            self.faults.append(f"{what}: must be refused for {refused}, but is allowed")
        elif refused:
            named = any(f"'{name}'" in text for name in refused)
            if code != 403 or not named or f"refused for user '{user}'" not in text:
                self.faults.append(f"{what}: 403 for one of {refused}, but: {code} {text}")

    def _ask(self, name, method, fields, content):
        """Runs an operation on a new channel. Returns (reply code or 0, text)."""
        self._channels[name] += 1
        channel, player = self._channels[name], self._player
        connection = player._connections[name]
        player._open_channel(name, channel)
        player._say(name, channel, method, fields)
        if content is not None:
            connection.send(wire.content_frames(channel, content, b"x", connection.frame_max))
        # Some operations have no answer. Then the next answer shows whether the operation was
        # refused.
        player._say(name, channel, "channel.flow", {"active": True})
        while True:
            frame = connection.next(channel, self._server.seconds)
            if frame is None or frame.name in ("eof", "connection.close"):
                raise RuntimeError(f"{name}: {method}: the connection is lost: {frame}")
            if frame.name == "channel.close":
                player._say(name, channel, "channel.close-ok", {})
                return frame.fields["reply-code"], frame.fields["reply-text"]
            if frame.name == "channel.flow-ok" and method != "channel.flow":
                break
            if frame.name == "channel.flow-ok":
                method = ""
        player._say(name, channel, "channel.close", {"reply-code": 200})
        while (frame := connection.next(channel, self._server.seconds)).name != "channel.close-ok":
            pass
        return 0, ""


def report(server, suffix=""):
    matrix = Matrix(server, suffix)
    matrix.run()
    for fault in matrix.faults:
        print(f"FAILED {fault}")
    print(f"{matrix.checked - len(matrix.faults)} passed, {len(matrix.faults)} failed")
    return 1 if matrix.faults or not matrix.checked else 0


def main():
    parser = argparse.ArgumentParser(description="Tests every operation with every combination of permissions.")
    programs.add_option(parser)
    parser.add_argument("--address", help="HOST:PORT of a running server")
    parser.add_argument("--user", default=ADMIN[0])
    parser.add_argument("--password", default=ADMIN[1])
    parser.add_argument("--write-definitions", type=pathlib.Path, metavar="FILE")
    parser.add_argument("--late-backend", action="store_true",
                        help="log in as users of a backend that answers late, who are not in the catalog")
    options = parser.parse_args()
    if options.write_definitions:
        options.write_definitions.write_text(json.dumps(with_admin(definitions())))
        return 0
    if options.address:
        host, _, port = options.address.rpartition(":")
        server = Server((host, int(port)), options.user, options.password)
        print(f"against {server.look()}")
        return report(server)
    node = Node(definitions=definitions())
    if options.late_backend:
        node.command += ["--planted-bug", "late-backend"]
    with node:
        return report(node.server(), "@late" if options.late_backend else "")


if __name__ == "__main__":
    sys.exit(main())
