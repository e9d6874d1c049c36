"""Sends every method in every state in which it is illegal. The connection must end each time.

The states are: before the connection is open, channel 0 of an open connection, a closed channel,
and an open channel that receives methods which only a server may send. All fields are zero, because
the server must check the state first.
"""

import concurrent.futures

from tests.harness.amqp import methods, wire
from tests.harness.amqp.connection import Connection

STATES = {}
_WORKERS = 24  # RabbitMQ closes each rejected connection only after three seconds.


def state(name, channel, legal):
    """Registers a function that brings a connection into a state. `legal` returns True for methods
    that are allowed there."""

    def register(enter):
        STATES[name] = (enter, channel, legal)
        return enter

    return register


def _connect(server):
    connection = Connection(server.address, lambda arrow, text: None)
    connection.timeout = server.seconds
    return connection


def _take(connection, name):
    frame = connection.next(0, connection.timeout)
    if frame is None or frame.name != name:
        raise wire.WireError(f"{name} is missing on the way into the state; seen: {frame}")


def _say(connection, name, fields):
    connection.send(wire.method_frame(0, name, fields))


def _is_close(name):
    """A client may close the connection in any state. This is not tested here."""
    return name in ("connection.close", "connection.close-ok")


@state("nothing sent", 0, lambda name: False)
def _nothing(server):
    return _connect(server)


@state("starting", 0, lambda name: name == "connection.start-ok" or _is_close(name))
def _starting(server):
    connection = _connect(server)
    connection.send(wire.PROTOCOL_HEADER)
    _take(connection, "connection.start")
    return connection


@state("tuning", 0, lambda name: name == "connection.tune-ok" or _is_close(name))
def _tuning(server):
    connection = _starting(server)
    _say(connection, "connection.start-ok", {
        "mechanism": "PLAIN", "response": f"\0{server.user}\0{server.password}",
        "locale": "en_US"})
    _take(connection, "connection.tune")
    return connection


@state("opening", 0, lambda name: name == "connection.open" or _is_close(name))
def _opening(server):
    connection = _tuning(server)
    _say(connection, "connection.tune-ok", {
        "channel-max": 2047, "frame-max": 131072, "heartbeat": 0})
    return connection


@state("starting, on channel 1", 1, lambda name: False)
def _starting_1(server):
    return _starting(server)


@state("tuning, on channel 1", 1, lambda name: False)
def _tuning_1(server):
    return _tuning(server)


@state("opening, on channel 1", 1, lambda name: False)
def _opening_1(server):
    return _opening(server)


@state("open", 0, lambda name: _is_close(name) or name == "connection.update-secret")
def _open(server):
    connection = _opening(server)
    _say(connection, "connection.open", {"virtual-host": "/"})
    _take(connection, "connection.open-ok")
    return connection


@state("open, on a closed channel", 1, lambda name: name == "channel.open")
def _closed_channel(server):
    return _open(server)


@state("open, on an open channel", 1,
       lambda name: name not in methods.SERVER_ONLY and not name.startswith("connection.")
       and name != "channel.open" or name in ("channel.flow-ok", "basic.cancel-ok"))
def _open_channel(server):
    connection = _open(server)
    connection.send(wire.method_frame(1, "channel.open", {}))
    frame = connection.next(1, connection.timeout)
    if frame is None or frame.name != "channel.open-ok":
        raise wire.WireError("the channel does not open")
    return connection


def _frames(channel, name):
    """Returns the method, with its content if it has any: a server may wait for it before it checks
    the state."""
    method = methods.BY_NAME[name]
    # If the queue name is empty, RabbitMQ looks for the channel's last queue before it checks the
    # state.
    fields = {"queue": "sweep"} if ("queue", "shortstr") in method.fields else {}
    content = wire.content_frames(channel, {}, b"", 8192) if method.has_content else b""
    return wire.method_frame(channel, name, fields) + content


def _fault(server, enter, channel, name):
    """Returns None if the connection ends correctly, otherwise a description of what happened."""
    connection = enter(server)
    try:
        connection.send(_frames(channel, name))
        frame = connection.next(0, server.seconds)
        # The server may send its protocol header first.
        if frame is not None and frame.name == "raw":
            frame = connection.next(0, server.seconds)
        if frame is None:
            return f"{name}: nothing happens"
        if frame.name == "eof":
            return None
        code = frame.fields.get("reply-code")
        if frame.name != "connection.close" or not (501 <= code <= 505 or code == 530):
            return f"{name}: {frame}"
        _say(connection, "connection.close-ok", {})
        end = connection.next(0, server.seconds)
        return None if end is not None and end.name == "eof" else f"{name}: stays open after {code}"
    finally:
        connection.close()


def faults(title, server):
    """Tries the illegal methods in the state with this title. Returns a line for each one that is not refused."""
    enter, channel, legal = STATES[title]

    def look(name):
        try:
            return _fault(server, enter, channel, name)
        except (OSError, wire.WireError) as error:
            return f"{name}: {error}"

    with concurrent.futures.ThreadPoolExecutor(_WORKERS) as pool:
        found = pool.map(look, [method.name for method in methods.METHODS if not legal(method.name)])
    return "\n".join(f"    {fault}" for fault in found if fault)
