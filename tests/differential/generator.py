"""Makes a program from a seed.

A program is a list of steps, and a step is a list: the name of a method of `player.Run`, and its arguments. Any steps
can be removed from a program, and the rest is still a program.

No answer may depend on a race. So a queue gets dead letters from one queue only, only one queue has a short TTL, and a
channel consumes from one queue.
"""

import hashlib
import json
import random

TTL, EXPIRES = "TTL", "EXPIRES"  # Times that end during each step `wait`, and never between two of them.
HOUR = 3_600_000
_ELEVEN_YEARS = 11 * 366 * 24 * HOUR
PUBLISHER, CHANNELS = 1, (2, 3, 4)
FIRST_MIXED_SEED = 5001  # Programs of lower seeds have one theme each. The others combine the themes.

_MIRRORS = ({"ha-mode": "all"}, {"ha-mode": "all", "ha-sync-mode": "automatic"}, {"ha-mode": "exactly", "ha-params": 2},
            {"ha-mode": "exactly", "ha-params": 3, "ha-promote-on-shutdown": "always"})
# They change nothing for clients. But a version may refuse one, or skip a policy that has one.
_NEUTRAL_KEYS = (
    ("queue-mode", "lazy"), ("queue-version", 1), ("queue-version", 2), ("queue-master-locator", "min-masters"),
    ("queue-leader-locator", "balanced"), ("consumer-timeout", HOUR), ("max-in-memory-length", 10),
    ("stream-filter-size-bytes", 32), ("max-age", "1D"), ("message-ttl", HOUR), ("expires", HOUR),
    ("delivery-limit", 50), ("dead-letter-strategy", "at-most-once"), ("ha-mode", "all"), ("target-group-size", 3),
    ("message-ttl", _ELEVEN_YEARS), ("max-length-bytes", 1 << 20), ("stream-max-segment-size-bytes", 1 << 20))
_ODD_ARGUMENTS = (
    ("x-queue-mode", "lazy"), ("x-queue-mode", "default"), ("x-queue-mode", "idle"), ("x-queue-version", 1),
    ("x-queue-version", 2), ("x-consumer-timeout", HOUR), ("x-queue-master-locator", "min-masters"),
    ("x-queue-leader-locator", "balanced"), ("x-max-in-memory-length", 10), ("x-max-in-memory-bytes", 1000),
    ("x-ha-policy", "all"), ("x-message-ttl", HOUR), ("x-message-ttl", -1), ("x-message-ttl", "60000"),
    ("x-message-ttl", _ELEVEN_YEARS), ("x-expires", HOUR), ("x-expires", 0), ("x-max-length", -1),
    ("x-max-priority", 0), ("x-max-priority", 255), ("x-max-priority", 256), ("x-overflow", "reject-publish-dlx"),
    ("x-overflow", "drop-tail"), ("x-delivery-limit", 50), ("x-delivery-limit", -1), ("x-max-age", "1D"),
    ("x-dead-letter-routing-key", "k"), ("x-dead-letter-strategy", "at-most-once"), ("x-single-active-consumer", False),
    ("x-quorum-initial-group-size", 1), ("x-owner", "billing"))
_KEYS = ("k", "k.l", "k.l.m", "l", "", "k..m")
_TOPICS = (*_KEYS, "#", "*", "k.*", "k.#", "#.m", "*.l.#", "*.*.*")


def generate(seed):
    return _Generator(seed).program


def digest(program):
    return hashlib.sha256(json.dumps(program).encode()).hexdigest()[:16]


class _Generator:
    def __init__(self, seed):
        self._random = random.Random(seed).random  # Only random() is the same in all versions of Python.
        self.program = []
        self._kind = ("classic", "mirrored", "quorum", "quorum", "classic")[seed % 5]
        self._mirrors = self._pick(*_MIRRORS) if self._kind == "mirrored" else {}
        self._is_quorum = self._kind == "quorum"
        self._messages = 0
        self._sources = ["a"]  # The queues that clients read.
        self._exchange = ""  # It routes the key a to the queue a.
        self._reads = {}  # channel -> the queue that it reads
        self._speeds = {}  # channel -> how its consumers acknowledge
        self._in_transaction = set()
        self._priorities = self._expirations = (None,)
        self._consumer_priorities = self._chance(0.3)
        self._has_active_consumer = False
        if self._mirrors:
            self._add("policy", "mirrors", "", 0, self._mirrors)
        if seed >= FIRST_MIXED_SEED:
            self._mixture()
        else:
            self._pick(*[self._consumers] * 6, *[self._limits] * 4, *[self._policies] * 3, *[self._routing] * 2,
                       *[self._arguments] * 2, *[self._ttl] * 2, self._expiry)()

    def _chance(self, share):
        return self._random() < share

    def _pick(self, *choices):
        return choices[int(self._random() * len(choices))]

    def _add(self, *step):
        self.program.append(list(step))

    def _mix(self, count, *makers):
        for _ in range(count):
            self._pick(*makers)()

    # Themes

    def _consumers(self):
        arguments = self._with_priorities(0.3)
        if self._chance(0.35):
            arguments["x-single-active-consumer"] = self._has_active_consumer = True
            self._consumer_priorities = self._chance(0.5)
        if self._chance(0.4):
            arguments |= self._arguments_of(self._dead_letters())
        if self._is_quorum and self._chance(0.5):
            arguments["x-delivery-limit"] = self._pick(0, 1, 1, 2)
        flags = None if self._is_quorum else self._pick(*[["durable"]] * 5, [], ["auto-delete"], ["exclusive"])
        self._queue("a", arguments, flags)
        self._publish()
        transactions = [self._transaction] * self._pick(0, 0, 4)
        self._mix(self._pick(6, 9, 12), *self._traffic(), self._consume, self._leave, *transactions)

    def _limits(self):
        settings = self._limit() | (self._dead_letters() if self._chance(0.7) else {})
        if self._is_quorum and settings.get("overflow") == "reject-publish" and self._chance(0.4):
            settings["dead-letter-strategy"] = "at-least-once"
        self._configure("a", settings, self._with_priorities(0.15))
        self._publish()
        self._mix(self._pick(5, 8, 10), *self._traffic(), self._publish, *[self._transaction] * self._pick(0, 0, 0, 3))

    def _policies(self):
        dead_letters = self._dead_letters()

        def change():
            if self._chance(0.2):
                name = self._pick("p", "q", "mirrors", "o")
                self._add("clear", "operator" if name == "o" else "policy", name)
            elif self._chance(0.15):
                self._add("operator", "o", "a$", 0, {"max-length": self._pick(1, 2, 4)})
            else:
                definition = self._pick(self._limit(), dead_letters, dead_letters | self._limit(), {})
                if not definition or self._chance(0.6):
                    definition = dict([self._pick(*_NEUTRAL_KEYS)]) | definition
                name, priority = self._pick(("p", 1), ("q", 2))
                pattern = self._pick(*["a$"] * 8, "(a|z)$", "(?!b|c)", "[\\w-.]*a$", "z")
                self._add("policy", name, pattern, priority, definition | (self._mirrors if self._chance(0.7) else {}))

        self._queue("a", self._arguments_of(self._pick({}, {}, self._limit(), dead_letters)))
        self._publish()
        change()
        self._mix(self._pick(4, 7), change, change, self._publish, self._publish, self._reject_one, self._consume,
                  self._settle)

    def _routing(self):
        queues, types = ("a", "b", "c")[:self._pick(2, 2, 3)], {}
        for queue in queues:
            self._queue(queue, {}, is_quorum=self._is_quorum and queue == "a")
        for name in "zyx":
            types[name] = self._pick("direct", "topic", "topic", "fanout", "headers")
            alternate = self._pick(None, None, "z", "y", "", "missing")
            by_policy = alternate is not None and self._chance(0.25)
            self._add("exchange", name, types[name],
                      {} if alternate is None or by_policy else {"alternate-exchange": alternate})
            if by_policy:
                self._add("policy", name, f"{name}$", 1, {"alternate-exchange": alternate})
        bindings = []

        def headers():
            return {name: self._pick(1, 2, "1") for name in ("h", "i", "x-j") if self._chance(0.5)}

        def bind():
            source = self._pick("x", "x", "y", "z")
            arguments = {}
            if types[source] == "headers":
                arguments = headers() | self._pick({}, *({"x-match": each} for each in ("all", "any", "any-with-x")))
            bindings.append([self._pick(*queues, *queues, "y", "z", "x"), source,
                             self._pick(*(_TOPICS if types[source] == "topic" else _KEYS[:4])), arguments])
            self._add("bind", *bindings[-1])

        def publish():
            copies = {name: [self._pick(*_KEYS, "a")] for name in ("CC", "BCC") if self._chance(0.15)}
            self._publish(self._pick("x", "x", "x", "y", "y", ""), self._pick(*_KEYS, "a", "b"), headers() | copies, 1)

        self._mix(self._pick(3, 5, 7), bind)
        self._mix(9, *[publish] * 12, bind, lambda: self._add("unbind", *self._pick(*bindings)),
                  lambda: self._add("delete", self._pick("b", "y", "z"), self._pick(None, "if-unused")))

    def _arguments(self):
        arguments = dict(self._pick(*_ODD_ARGUMENTS) for _ in range(self._pick(1, 1, 2)))
        self._queue("a", arguments)
        self._publish()
        self._queue("a", self._pick(arguments, {}, arguments | dict([self._pick(*_ODD_ARGUMENTS)])),
                    self._pick(*[None] * 5, [], ["durable", "auto-delete"]))
        self._mix(3, self._get, self._consume, self._settle,
                  lambda: self._add("delete", "a", self._pick(None, "if-unused", "if-empty")))

    def _ttl(self):
        ttl = {"message-ttl": self._pick(TTL, TTL, TTL, TTL, 0, HOUR)}
        changes = []
        if self._chance(0.25):  # The usual way to retry later.
            self._queue("b", self._arguments_of({"message-ttl": TTL, "dead-letter-exchange": "",
                                                 "dead-letter-routing-key": "a"}))
            self._configure("a", {"dead-letter-exchange": "", "dead-letter-routing-key": "b"}, {})
            changes = [self._reject_one] * 4
        else:
            dead_letters = self._dead_letters(may_return=False) if self._chance(0.8) else {}
            if self._chance(0.4):
                self._expirations = self._pick((TTL,), (TTL, TTL, None, HOUR), (0, None))
                ttl = self._pick({}, {}, ttl)
            elif self._chance(0.4):
                changes = [lambda: self._add("policy", "q", "a$", 2, {"message-ttl": self._pick(TTL, HOUR)} |
                                             dead_letters | self._mirrors), lambda: self._add("clear", "policy", "q")]
            self._configure("a", ttl | dead_letters, self._with_priorities(0.1))
        for _ in range(self._pick(1, 1, 2)):
            self._publish()
            self._mix(self._pick(1, 3, 4), *self._traffic(), *changes, *changes)
            self._add("wait")
        self._mix(2, self._settle, self._get, self._leave)

    def _expiry(self):
        is_late = self._chance(0.4)
        self._configure("a", {} if is_late else {"expires": EXPIRES}, {})
        self._publish()
        self._mix(self._pick(0, 1, 2), self._get, self._get, self._consume, self._leave)
        if is_late:
            self._add("wait")
            self._add("policy", "q", "a$", 2, {"expires": EXPIRES} | self._mirrors)
            self._add("pause")
        elif self._chance(0.2):
            self._add("clear", "policy", "p")
        self._add("wait")

    def _mixture(self):
        """Draws each feature independently of the others."""
        has_ttl, has_changes = self._chance(0.15), self._chance(0.4)
        dead_letters = self._dead_letters(may_return=not has_ttl) if self._chance(0.65) else {}

        def settings():
            drawn = (self._limit() if self._chance(0.65) else {}) | (dead_letters if self._chance(0.85) else {})
            if self._is_quorum and self._chance(0.35):
                drawn["delivery-limit"] = self._pick(0, 1, 2)
            return drawn | ({"message-ttl": TTL} if has_ttl else {})

        def change():
            name, priority = self._pick(("p", 1), ("q", 2))
            disputed = self._pick({}, {}, {"queue-leader-locator": "balanced"}, {"max-in-memory-length": 10})
            if definition := settings() | disputed | (self._mirrors if self._chance(0.7) else {}):
                self._add("policy", name, "a$", priority, definition)
            else:
                self._add("clear", "policy", name)

        arguments = self._with_priorities(0.25)
        if self._chance(0.6):
            arguments["x-single-active-consumer"] = self._has_active_consumer = True
        self._configure("a", {} if has_changes and self._chance(0.5) else settings(), arguments)
        if self._chance(0.2):
            self._exchange = "y"
            self._add("exchange", "y", "topic", {})
            self._queue("c", {}, is_quorum=False)
            for queue in "ac":
                self._add("bind", queue, "y", self._pick("#", "*"), {})
        steps = [*self._traffic(), self._consume, self._leave, *[change] * (3 * has_changes),
                 *[self._transaction] * self._pick(0, 0, 0, 3)]
        self._mix(self._pick(0, 1, 2), self._consume)
        self._publish()
        self._mix(self._pick(5, 8), *steps)
        if has_ttl:
            self._add("wait")
        self._mix(3, *steps)

    # Settings

    def _queue(self, name, arguments, flags=None, is_quorum=None):
        is_quorum = self._is_quorum if is_quorum is None else is_quorum
        self._add("queue", name, ["durable"] if flags is None else flags,
                  ({"x-queue-type": "quorum"} if is_quorum else {}) | arguments)

    @staticmethod
    def _arguments_of(settings):
        return {f"x-{key}": value for key, value in settings.items()}

    def _configure(self, queue, settings, arguments):
        """Declares the queue, and gives it the settings by arguments or by a policy."""
        if settings and self._chance(0.35):
            self._add("policy", "p", f"{queue}$", 1, settings | self._mirrors)
            settings = {}
        self._queue(queue, arguments | self._arguments_of(settings))

    def _limit(self):
        limit = self._pick(*({"max-length": count} for count in (0, 1, 2, 2, 3, 5)), {"max-length-bytes": 25})
        overflows = ["drop-head", "reject-publish"] + ["reject-publish", "reject-publish-dlx"] * (not self._is_quorum)
        return limit | ({"overflow": self._pick(*overflows)} if self._chance(0.5) else {})

    def _with_priorities(self, share):
        if not self._chance(share):
            return {}
        self._priorities = self._pick((None, 0, 1, 2, 3), (None, 1, 5, 9), (0, 4, 200))
        return {} if self._is_quorum or self._chance(0.1) else {"x-max-priority": self._pick(1, 3, 10)}

    def _dead_letters(self, may_return=True):
        """Declares the queue b, and returns the settings with which the queue a sends its dead letters there."""
        back = {"dead-letter-exchange": "", "dead-letter-routing-key": "a"} if may_return and self._chance(0.2) else {}
        self._queue("b", self._arguments_of(back), is_quorum=self._is_quorum and self._chance(0.3))
        self._sources = ["a", "a", "a", "b"]
        if self._chance(0.6):
            return {"dead-letter-exchange": "", "dead-letter-routing-key": "b"}
        self._add("exchange", "x", "direct", {})
        key = self._pick("a", "k")
        self._add("bind", "b", "x", key, {})
        return {"dead-letter-exchange": "x"} | ({} if key == "a" else {"dead-letter-routing-key": key})

    # Clients

    def _traffic(self):
        return [*[self._publish] * 3, *[self._settle] * 5, self._consume, self._consume, self._get, self._leave,
                self._rarity]

    def _publish(self, exchange=None, key="a", headers=None, count=None, channel=PUBLISHER):
        for _ in range(count or self._pick(1, 1, 2, 3, 4)):
            properties = {"priority": self._pick(*self._priorities), "expiration": self._pick(*self._expirations),
                          "delivery-mode": self._pick(2, 2, 2, None), "headers": headers or None,
                          "message-id": self._pick(None, None, None, "id")}
            self._messages += 1
            self._add("publish", channel, self._exchange if exchange is None else exchange, key, self._messages,
                      {name: value for name, value in properties.items() if value is not None})

    def _reader(self, *channels):
        channel = self._pick(*channels)
        return channel, self._reads.setdefault(channel, self._pick(*self._sources))

    def _consume(self):
        channel, queue = self._reader(*[each for each in CHANNELS if each not in self._speeds] or CHANNELS)
        options = {"prefetch": self._pick(1, 1, 1, 2, 3, 0)}
        if self._consumer_priorities and self._chance(0.6):
            options["x-priority"] = self._pick(-1, 1, 5)
        if not self._is_quorum and self._chance(0.15):
            options[self._pick("global", "global", "exclusive")] = True
        speed = self._speeds.setdefault(channel, self._pick("slow", "slow", "slow", "slow", "quick", "no-ack"))
        self._add("consume", channel, queue, "slow" if channel in self._in_transaction else speed, options)

    def _get(self):
        if self._has_active_consumer and self._chance(0.9):  # Most such queues refuse basic.get.
            self._consume()
        else:
            self._add("get", *self._reader(*CHANNELS), self._pick("slow", "slow", "slow", "no-ack"))

    def _reject_one(self):
        channel, queue = self._reader(*CHANNELS)
        self._add("get", channel, queue, "slow")
        self._add("settle", channel, "reject", "newest", False)

    def _settle(self):
        if not self._reads:
            self._pick(self._consume, self._consume, self._get)()
        channel = self._pick(*self._reads)
        method = self._pick("ack", "ack", "nack", "nack", "reject", "reject", "recover")
        if method == "recover":
            self._add("recover", channel)
        else:
            which = self._pick("oldest", "oldest", "newest", "oldest" if method == "reject" else "all")
            self._add("settle", channel, method, which, method != "ack" and self._chance(0.6))

    def _leave(self):
        if self._reads:
            channel, how = self._pick(*self._reads), self._pick("cancel", "close")
            self._add(how, channel)
            self._speeds.pop(channel, None)
            if how == "close":
                del self._reads[channel]
                self._in_transaction.discard(channel)

    def _transaction(self):
        channel, _ = self._reader(*self._reads or CHANNELS)
        if channel not in self._in_transaction:
            self._in_transaction.add(channel)
            self._add("tx", channel, "select")
        if self._chance(0.6):
            self._publish(count=self._pick(1, 2), channel=channel)
        else:
            self._add("settle", channel, self._pick("ack", "reject"), "oldest", self._chance(0.5))
        if self._chance(0.85):
            self._add("tx", channel, self._pick("commit", "commit", "rollback"))

    def _rarity(self):
        if self._chance(0.4):
            self._add(*self._pick(["purge", "a"], ["purge", "a"], ["delete", "a", None], ["delete", "b", None]))
