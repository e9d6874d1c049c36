"""Runs a script with a server."""

import collections
import time

from tests.harness.amqp import methods, script as scripts, values, wire
from tests.harness.amqp.connection import Connection, Frame
from tests.harness.amqp.values import Syntax, fill, matches, show

PROBE = 2040  # The player uses this channel for its own commands.
_CAPABILITIES = ("publisher_confirms", "exchange_exchange_bindings", "basic.nack",
                 "consumer_cancel_notify", "connection.blocked", "authentication_failure_close")
_LEVEL = {"connection": 0}


class Mismatch(Exception):
    """The server's answer is not the expected one."""

    def __init__(self, expected, seen):
        super().__init__(f"expected {expected}, seen {seen}")
        self.expected, self.seen = expected, seen


class Server:
    """Address, credentials and version of a server."""

    def __init__(self, address, user, password, seconds=10):
        self.address, self.user, self.password = address, user, password
        self.seconds = seconds
        self.generation = 4
        self.product = ""

    def look(self):
        """Reads the server's product and version, which determine the applicable scripts."""
        player = Player(self)
        opened = player.open("A", {})
        properties = opened.greeting["server-properties"]
        self.product = properties["product"].data
        version = properties["version"].data
        if self.product == "RabbitMQ":
            self.generation = 3 if version.startswith("3.") else 4
        player.finish()
        return f"{self.product} {version}"


class Player:
    """Connections, channels and variables during one run of a script."""

    def __init__(self, server):
        self._server = server
        self._connections = {}
        self._channels = collections.defaultdict(set)  # connection -> open channels
        self._declared = {}  # (vhost, kind, name), in order; finish() deletes them
        self._vhosts = {}
        self.variables = {"user": server.user, "password": server.password}
        self.transcript = collections.deque(maxlen=60)
        self.at = None  # The current step.

    def play(self, script):
        first = script.steps[0] if script.steps else None
        if first is None or first.verb not in ("connect", "open"):
            self.open("A", {})
            self._open_channel("A", 1)
        self._block(script.steps)
        self.at = None
        self._nothing_left()

    def finish(self):
        """Closes all connections and deletes everything declared by the script. Never fails."""
        for name, connection in self._connections.items():
            try:
                if not connection.eof and connection.greeting:
                    self._say(name, 0, "connection.close", {"reply-code": 200})
                    while (frame := connection.next(0, 2)) is not None:
                        if frame.name in ("connection.close-ok", "eof"):
                            break
            except (OSError, wire.WireError):
                pass
            connection.close()
        self._connections.clear()
        by_vhost = collections.defaultdict(list)
        for vhost, kind, name in self._declared:
            by_vhost[vhost].append((kind, name))
        self._declared = {}
        for vhost, things in by_vhost.items():
            self._delete(vhost, things)

    def _delete(self, vhost, things):
        try:
            self.open("CLEANUP", {"vhost": vhost})
            for number, (kind, name) in enumerate(things, start=1):
                self._say("CLEANUP", number, "channel.open", {})
                self._say("CLEANUP", number, f"{kind}.delete", {kind: name})
                connection = self._connections["CLEANUP"]
                connection.next(number, 5)
                connection.next(number, 5)
            self._say("CLEANUP", 0, "connection.close", {"reply-code": 200})
            self._connections["CLEANUP"].next(0, 2)
        except (OSError, wire.WireError, Mismatch):
            pass
        if "CLEANUP" in self._connections:
            self._connections.pop("CLEANUP").close()

    # Steps

    def _block(self, steps):
        for step in steps:
            if step.generation not in (0, self._server.generation):
                continue
            self.at = step
            self._step(step)

    def _step(self, step):
        verb = step.verb
        if verb == ">":
            self._send(step)
        elif verb == "<":
            self._expect(step)
        elif verb == "any order":
            self._any_order(step.inner)
        elif verb == "repeat":
            self._repeat(step)
        elif verb in ("confirmed", "nacked"):
            self._confirmed(step)
        elif verb in ("channel closed", "connection closed"):
            self._closed(step)
        elif verb == "refused":
            self._refused(step)
        elif verb == "quiet":
            self._quiet(step)
        elif verb == "until":
            self._until(step)
        else:
            self._whole_connection(step)

    def _whole_connection(self, step):
        name = step.connection
        words = step.rest.split(None, 1)
        if step.verb == "open channel":
            where = step.rest.split("/")
            self._open_channel(where[0] if len(where) == 2 else "A", int(where[-1]))
            return
        if words and words[0][0].isupper() and "=" not in words[0]:
            name, rest = words[0], words[1] if len(words) == 2 else ""
        else:
            rest = step.rest
        if step.verb == "connect":
            self._connect(name)
        elif step.verb == "open":
            settings = fill(scripts.settings(rest), self.variables)
            self.open(name, {key: values.plain(value) for key, value in settings.items()})
        elif step.verb == "close":
            self._say(name, 0, "connection.close", {"reply-code": 200})
            self._want(name, 0, scripts.Message("connection.close-ok", {}))
            self._connections.pop(name).close()
        elif step.verb == "drop":
            self._connections.pop(name).reset()
        elif step.verb == "half-close":
            self._connections[name].half_close()

    def _connect(self, name):
        def log(arrow, text):
            self.transcript.append(f"{name} {arrow} {text}")

        self._connections[name] = Connection(self._server.address, log)
        self._channels[name] = set()
        self._vhosts[name] = "/"
        return self._connections[name]

    def open(self, name, settings):
        connection = self._connect(name)
        connection.send(wire.PROTOCOL_HEADER)
        connection.greeting = self._get(name, 0, "connection.start").fields
        user = settings.get("user", self._server.user)
        password = settings.get("password", self._server.password)
        capabilities = {each: wire.Value("t", True) for each in _CAPABILITIES}
        capabilities.update(settings.get("capabilities", {}))
        self._say(name, 0, "connection.start-ok", {
            "client-properties": {**settings.get("properties", {}), "product": wire.Value("S", "scenarios"),
                                  "capabilities": wire.Value("F", capabilities)},
            "mechanism": "PLAIN", "response": f"\0{user}\0{password}", "locale": "en_US"})
        tune = self._get(name, 0, "connection.tune").fields
        connection.frame_max = settings.get("frame-max", tune["frame-max"])
        connection.channel_max = settings.get("channel-max", tune["channel-max"])
        self._say(name, 0, "connection.tune-ok", {
            "channel-max": connection.channel_max, "frame-max": connection.frame_max,
            "heartbeat": settings.get("heartbeat", 0)})
        self._vhosts[name] = settings.get("vhost", "/")
        self._say(name, 0, "connection.open", {"virtual-host": self._vhosts[name]})
        self._get(name, 0, "connection.open-ok")
        return connection

    def _open_channel(self, name, channel):
        self._say(name, channel, "channel.open", {})
        self._get(name, channel, "channel.open-ok")

    def _repeat(self, step):
        tokens = values.Tokens(step.rest)
        times = fill(values.parse(tokens), self.variables)
        name = tokens.word() if tokens.skip("as") else "i"
        for index in range(1, times + 1):
            self.variables[name] = index
            self._block(step.inner)

    # Sending

    def _channel_of(self, step, method):
        if step.channel is not None:
            return step.channel
        return 0 if method.startswith("connection.") else 1

    def _connection(self, name):
        if name not in self._connections:
            raise Syntax(f"there is no connection {name}")
        return self._connections[name]

    def _say(self, name, channel, method, fields):
        self.transcript.append(f"{name} > {channel} {Frame(method, fields)}")
        self._connection(name).send(wire.method_frame(channel, method, fields))

    def _send(self, step):
        sent = scripts.message(step.rest)
        connection = self._connection(step.connection)
        channel = self._channel_of(step, sent.name)
        fields = fill(sent.fields, self.variables) if "parts" not in sent.fields else sent.fields
        fields = {name: values.plain(value) for name, value in fields.items()}
        if sent.name in ("raw", "body", "frame", "heartbeat", "header", "content"):
            self.transcript.append(f"{step.connection} > {step.rest[:200]}")
            connection.send(self._bytes(sent, channel, fields, connection.frame_max))
            return
        self._say(step.connection, channel, sent.name, fields)
        if sent.properties is not None and not sent.only:
            properties = {name: values.plain(value)
                          for name, value in fill(sent.properties, self.variables).items()}
            body = self._body(sent.body)
            connection.send(wire.content_frames(channel, properties, body, connection.frame_max))
        if sent.name in ("queue.declare", "exchange.declare") and not fields.get("passive"):
            kind = sent.name.split(".")[0]
            if fields.get(kind) and not fields[kind].startswith("amq."):
                self._declared[(self._vhosts[step.connection], kind, fields[kind])] = True
        if sent.name == "channel.close-ok":
            self._channels[step.connection].discard(channel)

    def _body(self, body):
        body = values.plain(fill(body, self.variables))
        return body if isinstance(body, bytes) else str(body).encode("utf-8", "surrogateescape")

    def _bytes(self, sent, channel, fields, frame_max):
        if sent.name == "heartbeat":
            return wire.frame(wire.HEARTBEAT, channel if channel != 1 else 0, b"")
        if sent.name == "header":
            properties = fill(sent.properties or {}, self.variables)
            return wire.frame(wire.HEADER, channel, wire.encode_header(
                fields.get("size", 0), properties, fields.get("class", 60)))
        if sent.name == "content":
            properties = fill(sent.properties, self.variables)
            return wire.content_frames(channel, properties, self._body(sent.body), frame_max)
        parts = fields["parts"]
        if sent.name == "frame":
            kind, number, *payload = parts
            return wire.frame(kind, number, b"".join(map(self._body, payload)))
        data = b"".join(map(self._body, parts))
        return data if sent.name == "raw" else wire.frame(wire.BODY, channel, data)

    # Expecting

    def _get(self, name, channel, method):
        return self._want(name, channel, scripts.Message(method, {}, rest=True))

    def _want(self, name, channel, expected):
        """Returns the next frame on the channel. It must match `expected`."""
        shown = _show(expected)
        seen = self._connection(name).next(channel, self._server.seconds)
        if seen is None:
            raise Mismatch(shown, f"nothing for {self._server.seconds:g} s")
        if not self._is(expected, seen):
            raise Mismatch(shown, seen)
        if seen.name == "channel.open-ok":
            self._channels[name].add(channel)
        elif seen.name == "channel.close-ok":
            self._channels[name].discard(channel)
        elif seen.name == "connection.close-ok":
            self._channels[name].clear()
        elif seen.name == "queue.declare-ok" and channel != PROBE:
            self._declared[(self._vhosts[name], "queue", seen.fields["queue"])] = True
        return seen

    def _is(self, expected, seen):
        if expected.name != seen.name:
            return False
        variables = dict(self.variables)
        if seen.name not in ("eof", "heartbeat"):
            kinds = dict(methods.BY_NAME[seen.name].fields)
            for field, kind in kinds.items():
                if expected.rest and field not in expected.fields:
                    continue
                want = values.plain(expected.fields.get(field, wire.zero(kind)))
                if not matches(want, seen.fields[field], variables):
                    return False
            if seen.properties is not None and not self._content_is(expected, seen, variables):
                return False
        self.variables.update(variables)
        return True

    def _content_is(self, expected, seen, variables):
        if not isinstance(expected.properties, values.Any):
            want = {k: values.plain(v) for k, v in (expected.properties or {}).items()}
            if not matches(want, seen.properties, variables):
                return False
        if isinstance(expected.body, (values.Any, values.Variable)):
            return matches(expected.body, seen.body.decode("utf-8", "surrogateescape"), variables)
        return self._body(expected.body) == seen.body

    def _expect(self, step):
        expected = scripts.message(step.rest)
        name = step.connection
        if expected.name == "raw":
            want = b"".join(map(self._body, expected.fields["parts"]))
            seen = self._connection(name).next(0, self._server.seconds)
            if seen is None or seen.name != "raw" or seen.body != want:
                raise Mismatch(f"the bytes {show(want)}", seen or "nothing")
        elif expected.name == "heartbeat":
            self._want(name, "heartbeat", expected)
        elif expected.name == "eof":
            self._eof(name)
        else:
            self._want(name, self._channel_of(step, expected.name), expected)

    def _eof(self, name):
        connection = self._connection(name)
        seen = connection.next(0, self._server.seconds)
        if seen is None or seen.name != "eof":
            raise Mismatch("the end of the connection", seen or "nothing, and it stays open")
        left = [str(f) for channel in connection.inbox.values() for f in channel
                if f.name != "heartbeat"]
        if left:
            raise Mismatch("nothing more before the end", left[0])
        self._connections.pop(name).close()

    def _any_order(self, steps):
        """Each received frame must match one of the remaining expected frames."""
        waiting = [step for step in steps if step.generation in (0, self._server.generation)]
        while waiting:
            messages = [scripts.message(step.rest) for step in waiting]
            channels = {(s.connection, self._channel_of(s, m.name))
                        for s, m in zip(waiting, messages)}
            self.at = waiting[0]
            name, channel = sorted(channels, key=str)[0]
            seen = self._connection(name).next(channel, self._server.seconds)
            for step, expected in zip(waiting, messages):
                here = (step.connection, self._channel_of(step, expected.name)) == (name, channel)
                if here and seen is not None and self._is(expected, seen):
                    waiting.remove(step)
                    break
            else:
                wanted = " or ".join(map(_show, messages))
                raise Mismatch(wanted, seen or f"nothing for {self._server.seconds:g} s")

    def _confirmed(self, step):
        """Waits for acks or nacks, single or multiple, that cover exactly these delivery tags."""
        word = "basic.ack" if step.verb == "confirmed" else "basic.nack"
        wanted = values.parse(values.Tokens(step.rest))
        first, last = (wanted.low, wanted.high) if isinstance(wanted, values.Range) else (
            (fill(wanted, self.variables),) * 2)
        missing = set(range(first, last + 1))
        channel = 1 if step.channel is None else step.channel
        while missing:
            seen = self._get(step.connection, channel, word)
            tag = seen.fields["delivery-tag"]
            covered = {t for t in missing if t <= tag} if seen.fields["multiple"] else {tag}
            if tag not in missing:
                raise Mismatch(f"{step.verb} {sorted(missing)}", seen)
            missing -= covered

    def _closed(self, step):
        """Expects that the server closes a channel or the connection with an error. Answers with
        close-ok."""
        whole = step.verb == "connection closed"
        channel = 0 if whole else (1 if step.channel is None else step.channel)
        close = "connection.close" if whole else "channel.close"
        self._want(step.connection, channel, _reason(close, step.rest))
        self._say(step.connection, channel, f"{close}-ok", {})
        self._channels[step.connection].discard(channel)
        if whole:
            self._connection(step.connection).greeting = {}
            self._eof(step.connection)

    def _refused(self, step):
        """Expects an error before the connection is open. The server may report the reason or only
        close the connection. RabbitMQ usually closes it without a reason after three seconds,
        because it does not trust the client yet."""
        connection = self._connection(step.connection)
        seen = connection.next(0, self._server.seconds)
        if seen is None or seen.name != "eof":
            expected = _reason("connection.close", step.rest)
            if seen is None or not self._is(expected, seen):
                raise Mismatch(f"{_show(expected)}, or the end", seen or "nothing")
            self._say(step.connection, 0, "connection.close-ok", {})
        connection.greeting = {}
        if seen.name != "eof":
            self._eof(step.connection)

    # Commands of the player itself

    def _probe(self, name, method, fields):
        if PROBE not in self._channels[name]:
            self._open_channel(name, PROBE)
        self._say(name, PROBE, method, fields)
        return self._get(name, PROBE, f"{method}-ok")

    def _quiet(self, step):
        """Expects that nothing arrives on the channel. Sends commands and waits for their answers
        instead of waiting for a certain time."""
        queue = step.rest.strip().strip('"')
        if queue:
            self._probe(step.connection, "queue.declare", {
                "queue": values.plain(fill(values.parse(values.Tokens(queue)), self.variables)),
                "passive": True})
        self._round_trip(step.connection, 1 if step.channel is None else step.channel)

    def _round_trip(self, name, channel):
        if channel in self._channels[name]:
            self._say(name, channel, "channel.flow", {"active": True})
            self._want(name, channel, scripts.Message("channel.flow-ok", {"active": True}))
        elif self._channels[name]:
            self._probe(name, "channel.flow", {"active": True})

    def _until(self, step):
        """Repeatedly reads the counts of a queue until they have the expected values."""
        tokens = values.Tokens(step.rest)
        queue = values.plain(fill(values.parse(tokens), self.variables))
        wanted, _ = scripts._pairs(tokens, {"messages": 0, "consumers": 0}, {})
        deadline = time.monotonic() + self._server.seconds
        while True:
            seen = self._probe(step.connection, "queue.declare", {"queue": queue, "passive": True})
            counts = {"messages": seen.fields["message-count"],
                      "consumers": seen.fields["consumer-count"]}
            if all(counts[each] == value for each, value in wanted.items()):
                return
            if time.monotonic() > deadline:
                raise Mismatch(f"queue {queue} with {wanted}", counts)
            time.sleep(0.002)  # Only a pause between two checks.

    def _nothing_left(self):
        """Checks at the end of the script that there are no unexpected frames."""
        for name, connection in self._connections.items():
            for channel in sorted(self._channels[name] - {PROBE}):
                self._round_trip(name, channel)
            for channel, frames in connection.inbox.items():
                if frames and channel != "heartbeat":
                    raise Mismatch(f"nothing more on channel {channel} of {name}", frames[0])


def _reason(close, text):
    """Converts `CODE TEXT by METHOD` to the expected close method. METHOD may be none, or * for
    any."""
    text, _, cause = text.partition(" by ")
    tokens = values.Tokens(text)
    code, reply = values.parse(tokens), values.parse(tokens)
    ids = (0, 0)
    if cause.strip() == "*":
        ids = (values.Any(), values.Any())
    elif cause.strip() not in ("", "none"):
        method = methods.BY_NAME[cause.strip()]
        ids = (method.class_id, method.method_id)
    return scripts.Message(close, {
        "reply-code": code, "reply-text": reply, "class-id": ids[0], "method-id": ids[1]})


def _show(expected):
    frame = Frame(expected.name, expected.fields, None, b"")
    text = str(frame) + (" ..." if expected.rest else "")
    if expected.properties is None:
        return text
    if isinstance(expected.properties, values.Any):
        shown = "*"
    else:
        shown = " ".join(f"{name}={show(value)}" for name, value in expected.properties.items())
    body = expected.body
    return text + (f" | {shown}" if shown else "") + f" | {show(body)}"
