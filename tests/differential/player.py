"""Plays a program on a broker, and returns all that its client sees.

The answer has an observation for each step, with these entries:

  reply     the broker's answer to the step
  ready     for each queue, its ready messages and its consumers after the step; None if it does not exist
  2, 3 ...  what arrived on this channel: a message by its number, with * if it is redelivered, or another event
  changed   for each message that arrived, each field that is not as the client has published it

After each step, the player waits until the broker is at rest. See Run._come_to_rest().
"""

import base64
import contextlib
import dataclasses
import http.client
import itertools
import json
import threading
import time

from tests.differential.generator import CHANNELS, EXPIRES, PUBLISHER, TTL
from tests.harness.amqp import wire
from tests.harness.amqp.client import Client
from tests.harness.waiting import TIMEOUT

_DRAIN, _CONTROL = 5, 6  # Channels.
_QUEUES = ("a", "b", "c")
_NAMES = (*_QUEUES, "x", "y", "z", "missing")  # Each run has its own objects: the broker sees them with a prefix.
_SECONDS = {TTL: 2, EXPIRES: 4}
_QUORUM_TICK = 5  # Seconds between two checks of RabbitMQ whether a quorum queue has expired.
_POLICIES = {"policy": "policies", "operator": "operator-policies"}
_SILENT_STEPS = ("exchange", "bind", "unbind")  # They move no messages.


class TooSlow(Exception):
    """The steps between two waits took so long that a TTL may have ended among them."""


class _Disconnected(Exception):
    """The broker has closed the connection."""


@dataclasses.dataclass(frozen=True)
class Pace:
    stretch: float = 1  # A factor for TTLs and waits.
    pause: float = 0  # Seconds before each round of the barrier.
    wait_max: float = 0.2  # Seconds for which a step waits for an expected observation.


class Target:
    """A broker on which many threads play. `turns` limits the runs that are not in a wait."""

    def __init__(self, server, http_port, turns, has_mirrors=True):
        self.server, self.turns, self.has_mirrors = server, turns, has_mirrors
        self._http_port, self._idle = http_port, []
        self._login = "Basic " + base64.b64encode(f"{server.user}:{server.password}".encode()).decode()
        self._numbers = itertools.count(time.time_ns() // 1000 % 10**10)
        self.request("PUT", "queues/%2F/fence", {"durable": True, "arguments": {"x-queue-type": "quorum"}})

    def play(self, program, pace=Pace(), expected=()):
        """Returns the answer. If answers are `expected`, each step waits for the outline of one of them, and the run
        ends at the first step that waits in vain."""
        while True:
            try:
                with self.turns, contextlib.closing(Run(self, f"r{next(self._numbers)}-", program, pace)) as run:
                    return run.play(expected)
            except TooSlow:
                if pace.stretch > 100:
                    raise
                pace = dataclasses.replace(pace, stretch=2 * pace.stretch)

    def request(self, method, path, body=None):
        """Returns the status. Connections stay open for the next request, until the broker closes them."""
        while True:
            try:
                connection, is_new = self._idle.pop(), False
            except IndexError:
                connection, is_new = http.client.HTTPConnection("127.0.0.1", self._http_port, timeout=TIMEOUT), True
            try:
                connection.request(method, f"/api/{path}", body and json.dumps(body).encode(),
                                   {"Authorization": self._login, "Content-Type": "application/json"})
                response = connection.getresponse()
                response.read()
            except ConnectionError:
                connection.close()
                if is_new:
                    raise
                continue
            self._idle.append(connection)
            return response.status


def with_ending(program):
    """Returns the steps that are played: at the end, all channels close, and a consumer empties each queue."""
    used = {step[1] for step in program if step[0] in ("consume", "get")}
    queues = {step[1] for step in program if step[0] == "queue"}
    return [*program, *(["close", each] for each in CHANNELS if each in used),
            *(["drain", each] for each in sorted(queues))]


def outline(observation):
    """Returns the observation without details: the fields and flags of messages, and the numbers of consumers."""
    events = {key: [each.rstrip("*") for each in value] for key, value in observation.items() if key.isdigit()}
    ready = {queue: counts and counts[0] for queue, counts in observation.get("ready", {}).items()}
    return {"reply": observation.get("reply"), **events, "ready": ready}


@dataclasses.dataclass
class _Channel:
    held: list = dataclasses.field(default_factory=list)  # The delivery tags that are not settled.
    consumers: dict = dataclasses.field(default_factory=dict)  # tag -> slow, quick or no-ack
    uncommitted: list = None  # In a transaction: the delivery tags that it settles.


class Run:
    """One connection that plays one program. The public methods after close() are the steps."""

    def __init__(self, target, prefix, program, pace):
        self._target, self._prefix, self._program, self._pace = target, prefix, program, pace
        text = json.dumps(program)
        self._timer = next((each for each in _SECONDS if f'"{each}"' in text), None)
        self._has_quorum = '"quorum"' in text
        self._hops = 2 if self._has_quorum and "dead-letter-exchange" in text else 1
        self._client = Client(target.server)
        self._connection = self._client.connection
        self._channels = {PUBLISHER: _Channel()}
        self._queues, self._exchanges, self._policies = {}, set(), set()  # _queues: name -> whether it exists
        self._published, self._seen, self._tags = {}, {}, itertools.count(1)
        self._is_confirming = False
        self._since = time.monotonic()  # The end of the last wait.

    def play(self, expected):
        answer, followed = [], expected
        with contextlib.suppress(_Disconnected):
            for index, (name, *arguments) in enumerate(with_ending(self._program)):
                self._seen = {}
                answer.append(self._seen)
                getattr(self, "close_channel" if name == "close" else name)(*arguments)
                wanted = [outline(each[index]) for each in followed if index < len(each)]
                if name not in _SILENT_STEPS:
                    self._come_to_rest(wanted)
                if self._timer and time.monotonic() - self._since > 0.85 * self._seconds(self._timer):
                    raise TooSlow(f"step {index + 1} of {self._program}")
                followed = [each for each in followed
                            if index < len(each) and outline(each[index]) == outline(self._seen)]
                if expected and not followed:
                    break
        return answer

    def close(self):
        """Deletes the objects of the run."""
        self._client.close()
        with contextlib.closing(Client(self._target.server)) as client:
            for name in self._exchanges:
                client.ask("exchange.delete", {"exchange": self._name(name)})
            for name in self._queues:
                if client.ask("queue.delete", {"queue": self._name(name)}).name == "channel.close":  # It is exclusive.
                    client.say("channel.close-ok", {})
                    client.ask("channel.open", {})
        for path in self._policies:
            self._target.request("DELETE", path)

    # Steps

    def exchange(self, name, kind, arguments):
        self._exchanges.add(name)
        self._ask(_CONTROL, "exchange.declare", {"exchange": self._name(name), "type": kind,
                                                 "arguments": self._table(arguments)})

    def queue(self, name, flags, arguments):
        if self._ask(_CONTROL, "queue.declare", {"queue": self._name(name), "arguments": self._table(arguments),
                                                 **dict.fromkeys(flags, True)}):
            self._queues[name] = True

    def bind(self, destination, source, key, arguments, verb="bind"):
        names = ("queue", "exchange") if destination in _QUEUES else ("destination", "source")
        self._ask(_CONTROL, f"{'queue' if destination in _QUEUES else 'exchange'}.{verb}",
                  {names[0]: self._name(destination), names[1]: self._name(source), "routing-key": self._name(key),
                   "arguments": self._table(arguments)})

    def unbind(self, *binding):
        self.bind(*binding, verb="unbind")

    def delete(self, name, condition):
        kind = "queue" if name in _QUEUES else "exchange"
        self._ask(_CONTROL, f"{kind}.delete", {kind: self._name(name), condition: True})

    def purge(self, queue):
        self._ask(_CONTROL, "queue.purge", {"queue": self._name(queue)})

    def policy(self, name, pattern, priority, definition, kind="policy"):
        scope = "exchanges" if "alternate-exchange" in definition else "queues"
        if "ha-mode" in definition and not self._target.has_mirrors:
            # RabbitMQ 4 refuses these keys. It gets the policy that has the same meaning for clients.
            scope = "classic_queues"
            definition = {key: value for key, value in definition.items() if not key.startswith("ha-")}
            definition = definition or {"max-length": 1 << 30}
        path = f"{_POLICIES[kind]}/%2F/{self._prefix}{name}"
        status = self._target.request("PUT", path, {
            "pattern": f"^{self._prefix}{pattern}", "priority": priority, "apply-to": scope,
            "definition": {key: self._setting(key, value) for key, value in definition.items()}})
        if status < 300:
            self._policies.add(path)
        else:
            self._seen["reply"] = f"refused {status}"

    def operator(self, *policy):
        self.policy(*policy, kind="operator")

    def clear(self, kind, name):
        if (path := f"{_POLICIES[kind]}/%2F/{self._prefix}{name}") in self._policies:
            self._policies.remove(path)
            if (status := self._target.request("DELETE", path)) >= 300:
                self._seen["reply"] = f"refused {status}"

    def publish(self, channel, exchange, key, number, properties):
        if channel == PUBLISHER and not self._is_confirming:
            self._is_confirming = bool(self._call(channel, "confirm.select", {}))
        self._published[number] = {"exchange": exchange, "routing-key": key} | _flat(properties)
        sent = dict(properties)
        if "headers" in sent:
            sent["headers"] = self._table(sent["headers"])
        if "expiration" in sent:
            sent["expiration"] = str(self._setting("expiration", sent["expiration"]))
        self._send(channel, "basic.publish",
                   {"exchange": self._name(exchange), "routing-key": self._name(key), "mandatory": True},
                   wire.content_frames(channel, sent, b"%10d" % number, 0))
        if channel != PUBLISHER:
            self._flush([channel])
        elif (confirm := self._reply(channel)) and confirm.name != "basic.ack":
            self._seen["reply"] = confirm.name

    def consume(self, channel, queue, speed, options):
        tag = f"c{next(self._tags)}"
        self._ask(channel, "basic.qos", {"prefetch-count": options.get("prefetch", 0), "global": "global" in options})
        arguments = self._table({key: value for key, value in options.items() if key.startswith("x-")})
        if channel in self._channels:
            self._channels[channel].consumers[tag] = speed
            self._ask(channel, "basic.consume", {
                "queue": self._name(queue), "consumer-tag": tag, "arguments": arguments, "no-ack": speed == "no-ack",
                "exclusive": "exclusive" in options})

    def cancel(self, channel):
        if consumers := channel in self._channels and self._channels[channel].consumers:
            self._ask(channel, "basic.cancel", {"consumer-tag": (tag := next(iter(consumers)))})
            consumers.pop(tag, None)

    def close_channel(self, channel):
        if channel in self._channels:
            self._ask(channel, "channel.close", {"reply-code": 200})
            self._channels.pop(channel, None)

    def get(self, channel, queue, speed):
        reply = self._ask(channel, "basic.get", {"queue": self._name(queue), "no-ack": speed == "no-ack"})
        if reply and reply.name == "basic.get-ok":
            self._receive(channel, reply, speed)

    def settle(self, channel, method, which, requeue):
        if not (state := self._channels.get(channel)) or not state.held:
            return
        tags = {"oldest": state.held[:1], "newest": state.held[-1:], "all": state.held}[which]
        state.held = [tag for tag in state.held if tag not in tags]
        if state.uncommitted is not None:
            state.uncommitted += tags
        self._send(channel, f"basic.{method}",
                   {"delivery-tag": tags[-1], "multiple": which == "all", "requeue": requeue})
        self._flush([channel])

    def recover(self, channel):
        if channel in self._channels:
            self._channels[channel].held = []
            self._ask(channel, "basic.recover", {"requeue": True})

    def tx(self, channel, verb):
        if self._ask(channel, f"tx.{verb}", {}):
            state = self._channels[channel]
            if verb == "rollback":
                state.held = sorted(state.held + state.uncommitted)
            state.uncommitted = [] if verb != "select" else state.uncommitted or []

    def wait(self):
        """Lets TTL and EXPIRES end. A longer wait would have the same result."""
        if self._timer:
            tick = _QUORUM_TICK if self._timer == EXPIRES and self._has_quorum else 0
            self._target.turns.release()
            time.sleep(self._seconds(self._timer) + tick + 1.5 * self._pace.stretch)
            self._target.turns.acquire()
            self._since = time.monotonic()

    def pause(self):
        """Lets a third of EXPIRES pass."""
        time.sleep(self._seconds(EXPIRES) / 3)

    def drain(self, queue):
        if self._queues.get(queue):
            self.consume(_DRAIN, queue, "no-ack", {})

    # The barrier

    def _come_to_rest(self, wanted):
        """Returns when all effects of the step have arrived, and quick consumers have acknowledged all they got.

        A round asks each queue for its counts, and then passes through each channel. Quorum queues answer before they
        have applied earlier commands. So a round begins with a command to another quorum queue, which shares their
        log. The broker is at rest if rounds bring nothing new."""
        deadline = time.monotonic() + self._pace.wait_max
        self._round(with_fence=False)
        quiet = 0
        while True:
            before = repr(self._seen)
            time.sleep(self._pace.pause)
            self._round(self._has_quorum)
            quiet = quiet + 1 if repr(self._seen) == before else 0
            if quiet < self._hops:
                continue
            if quick := [number for number, each in sorted(self._channels.items())
                         if each.held and each.uncommitted is None and "quick" in each.consumers.values()]:
                self.settle(quick[0], "ack", "all", False)
                quiet = -1
            elif not wanted or outline(self._seen) in wanted or time.monotonic() > deadline:
                return
            else:
                time.sleep(self._pace.wait_max / 10)

    def _round(self, with_fence):
        if with_fence:
            self._call(_CONTROL, "queue.purge", {"queue": "fence"})
        self._seen["ready"] = ready = {}
        for name, exists in self._queues.items():
            reply = exists and self._call(_CONTROL, "queue.declare", {"queue": self._name(name), "passive": True})
            self._queues[name] = bool(reply)
            ready[name] = [reply.fields["message-count"], reply.fields["consumer-count"]] if reply else None
        self._flush([number for number, each in self._channels.items() if each.consumers])

    def _flush(self, channels):
        """Returns when these channels have handled all requests, and have sent all that they have."""
        if channels:
            self._connection.send(b"".join(wire.method_frame(each, "basic.cancel", {"consumer-tag": "none"})
                                           for each in channels))
        for each in channels:
            self._reply(each)

    # Frames

    def _send(self, channel, method, fields, content=b""):
        if channel not in self._channels:
            self._channels[channel] = _Channel()
            self._call(channel, "channel.open", {})
        self._connection.send(wire.method_frame(channel, method, fields) + content)

    def _call(self, channel, method, fields):
        self._send(channel, method, fields)
        return self._reply(channel, is_observed=False)

    def _ask(self, channel, method, fields):
        """Like _call(), and the reply is a part of the observation."""
        self._send(channel, method, fields)
        reply = self._reply(channel)
        if reply and "message-count" in reply.fields:
            self._seen["reply"] = reply.fields["message-count"]
        return reply

    def _reply(self, channel, is_observed=True):
        """Returns the next frame that is not an event; None if the broker closes the channel."""
        while frame := self._connection.next(channel, TIMEOUT):
            if frame.name == "basic.deliver":
                self._receive(channel, frame, self._channels[channel].consumers.get(frame.fields["consumer-tag"]))
            elif frame.name == "basic.return":
                self._event(channel, f"returned {int(frame.body)} {frame.fields['reply-code']}")
            elif frame.name == "basic.cancel":
                self._channels[channel].consumers.pop(frame.fields["consumer-tag"], None)
                self._event(channel, "cancelled")
            elif frame.name in ("connection.close", "eof"):
                self._seen["reply"] = f"refused {frame.fields.get('reply-code')}, disconnected"
                raise _Disconnected
            elif frame.name == "channel.close":
                self._send(channel, "channel.close-ok", {})
                del self._channels[channel]
                self._is_confirming &= channel != PUBLISHER
                if is_observed or frame.fields["reply-code"] != 404:
                    self._seen["reply"] = f"refused {frame.fields['reply-code']}"
                return None
            else:
                return frame
        self._seen["reply"] = f"no answer within {TIMEOUT} s"
        raise _Disconnected

    def _event(self, channel, text):
        self._seen.setdefault(str(channel), []).append(text)

    def _receive(self, channel, frame, speed):
        number = int(frame.body)
        if speed != "no-ack":
            self._channels[channel].held.append(frame.fields["delivery-tag"])
        self._event(channel, f"{number}{'*' * frame.fields['redelivered']}")
        sent = self._published[number]
        got = self._plain({key: frame.fields[key] for key in ("exchange", "routing-key")} | _flat(frame.properties))
        for key in sorted(sent.keys() | got.keys()):
            if got.get(key) != (str(sent[key]) if key == "expiration" and key in sent else sent.get(key)):
                self._seen.setdefault("changed", {}).setdefault(str(number), {})[key] = got.get(key)

    # Values

    def _name(self, name):
        return self._prefix + name if name in _NAMES else name

    def _seconds(self, timer):
        return _SECONDS[timer] * self._pace.stretch

    def _setting(self, key, value):
        if value in (TTL, EXPIRES):
            return int(1000 * self._seconds(value))
        return self._name(value) if key.endswith(("-exchange", "-routing-key", "CC")) else value

    def _table(self, fields):
        def encode(key, value):
            if isinstance(value, list):
                return wire.Value("A", [encode(key, each) for each in value])
            value = self._setting(key, value)
            return wire.Value({bool: "t", int: "l", str: "S"}[type(value)], value)
        return {key: encode(key, value) for key, value in fields.items()}

    def _plain(self, value):
        """Returns a received value without all that differs between runs. Only the type `l` of numbers is implied."""
        if isinstance(value, wire.Value):
            if value.kind == "T":
                return "a time"
            return self._plain(value.data) if value.kind in "SAFtl" else f"{value.kind}:{value.data}"
        if isinstance(value, dict):
            return {key: self._plain(each) for key, each in sorted(value.items())}
        if isinstance(value, list):
            return [self._plain(each) for each in value]
        if value == str(self._setting("", TTL)):
            return TTL
        return value.removeprefix(self._prefix) if isinstance(value, str) else value


def _flat(properties):
    return {key: value for key, value in properties.items() if key != "headers"} | properties.get("headers", {})
