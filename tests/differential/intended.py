"""The table of intended differences. docs/differences-from-rabbitmq.md must contain the title of each entry.

An entry describes what Warren does instead, as exactly as possible, so that it excuses no fault. Its docstring is the
reason. Only an entry that names a setting in `drops_with` can excuse a step after which Warren has fewer messages than
each version, and only in a program that has set it.
"""

import collections
import itertools
import re

from tests.differential.generator import TTL
from tests.differential.judge import UNCHANGED, arrivals, is_refused, kept
from tests.differential.player import outline

Entry = collections.namedtuple("Entry", "title aspects drops_with applies")
TABLE = []
_LIMITS = ("max-length", "max-length-bytes")


def entry_for(difference):
    """Returns the entry that explains how Warren differs from one of the versions, or None."""
    cases = [Case(difference, version) for version in difference.references]
    entries = [entry for entry in TABLE if difference.aspect in entry.aspects]
    if difference.aspect == "step" and all(kept(case.ours) < kept(case.theirs) for case in cases):
        given = {*cases[0].settings("a"), *(key for each in cases[0].properties.values() for key in each)}
        entries = [entry for entry in entries if given & set(entry.drops_with)]
    return next((entry for entry in entries if any(map(entry.applies, cases))), None)


def _entry(title, *aspects, drops_with=()):
    return lambda applies: TABLE.append(Entry(title, aspects or ("step",), drops_with, applies))


class Case:
    """A difference from one version, and the facts about the steps until then."""

    def __init__(self, difference, version):
        self.version, self.step = version, difference.step
        self.subject, self.field = difference.subject, difference.field
        self.ours, self.theirs = difference.ours, difference.theirs[version]
        self.steps = difference.steps[:difference.index + 1]
        self.history = list(zip(self.steps, difference.answer))
        self.properties = {step[4]: step[5] for step in self.steps if step[0] == "publish"}

    def _definitions(self, queue):
        """Yields the arguments of the queue, and all policies that have matched its name."""
        for step, seen in self.history:
            if step[0] in ("policy", "operator") and re.match(step[2].replace("w-.", "w.-"), queue):
                yield step[4]
            elif step[:2] == ["queue", queue] and not is_refused(seen):
                yield {key.removeprefix("x-"): value for key, value in step[3].items()}

    def settings(self, queue):
        return {key: value for each in self._definitions(queue) for key, value in each.items()}

    def overflows(self, queue):
        """Returns the overflow of each length limit that the queue may have."""
        return {each.get("overflow", "drop-head") for each in self._definitions(queue) if each.keys() & _LIMITS}

    def is_quorum(self, queue):
        return self.settings(queue).get("queue-type") == "quorum"

    def drops_head(self, queue):
        return "drop-head" in self.overflows(queue)

    def priority(self, message):
        """Returns the level that the message has in Warren's queue a."""
        wanted = self.properties[message].get("priority", 0)
        if self.is_quorum("a"):
            return min(max(wanted, 4), 31)
        return min(wanted, self.settings("a").get("max-priority", 0))

    def is_before(self, message, other):
        return (-self.priority(message), message) < (-self.priority(other), other)

    def source(self, channel):
        """Returns the queue that the channel reads."""
        if self.step[0] == "drain":
            return self.step[1]
        reads = [step[2] for step in self.steps if step[0] in ("consume", "get") and step[1] == channel]
        return reads[-1] if reads else None

    def was_delivered(self, message):
        """Whether the message has arrived in an earlier step."""
        return any(message in each for _, seen in self.history[:-1] for each in arrivals(seen).values())

    def committed(self):
        """Returns the steps of the transaction that this step ends."""
        own = [step for step in self.steps[:-1] if step[1:2] == self.step[1:2]]
        return list(itertools.takewhile(lambda step: step[0] != "tx", reversed(own)))

    def has_same_counts(self):
        return all(outline(self.ours)[key] == outline(self.theirs)[key] for key in ("reply", "ready"))

    def surplus(self, queue):
        """Returns how many more ready messages the queue has in Warren."""
        return (outline(self.ours)["ready"].get(queue) or 0) - (outline(self.theirs)["ready"].get(queue) or 0)

    def swap(self):
        """If only the choice of messages differs: returns the queue, and each side's first such message."""
        ours, theirs = arrivals(self.ours), arrivals(self.theirs)
        if not self.has_same_counts() or _each(len, ours) != _each(len, theirs):
            return None
        return next(((self.source(channel), our, their) for channel in ours
                     for our, their in zip(ours[channel], theirs[channel]) if our != their), None)


def _each(function, by_channel):
    return {channel: function(messages) for channel, messages in by_channel.items()}


def _all(observation):
    return sorted(sum(arrivals(observation).values(), []))


# Consumers

@_entry("Consumers of equal priority take turns in the order of their start")
def _(case):
    """RabbitMQ's order depends on when each consumer last got a message or credit. Neither order is promised."""
    ours, theirs = _each(sorted, arrivals(case.ours)), _each(sorted, arrivals(case.theirs))
    channels = {channel for channel in ours | theirs if ours.get(channel) != theirs.get(channel)}
    if len(channels) < 2 or not case.has_same_counts() or _all(case.ours) != _all(case.theirs):
        return False
    shared = set.intersection(*({(step[2], step[4].get("x-priority", 0)) for step in case.steps
                                 if step[:2] == ["consume", channel]} for channel in channels))
    return any(not case.settings(queue).get("single-active-consumer") for queue, _ in shared)


@_entry("A quorum queue counts its consumers like a classic queue", "consumers")
def _(case):
    """RabbitMQ omits waiting consumers, and counts a client that holds a message after basic.get or basic.cancel."""
    consumers = collections.Counter()
    for step, seen in case.history:
        if step[0] in ("consume", "drain") and not is_refused(seen):
            consumers[step[1]] += step[2 if step[0] == "consume" else 1] == case.subject
        elif step[0] == "cancel":
            consumers[step[1]] = max(consumers[step[1]] - 1, 0)
        elif step[0] == "close" or is_refused(seen):
            consumers[step[1]] = 0
    return case.is_quorum(case.subject) and case.ours == consumers.total()


@_entry("A single active consumer continues if its successor leaves")
def _(case):
    """RabbitMQ 4.2 sends it nothing until it has settled all its messages, although no other consumer takes over."""
    left = [step[4].get("x-priority", 0) for step in case.steps if step[:2] == ["consume", *case.step[1:2]]]
    served = [step[4].get("x-priority", 0) for step in case.steps
              if step[0] == "consume" and step[1] in arrivals(case.ours)]
    return (case.version == "4.2" and case.is_quorum("a") and case.settings("a").get("single-active-consumer")
            and case.step[0] in ("cancel", "close") and not _all(case.theirs) and kept(case.ours) == kept(case.theirs)
            and left and served and min(served) < max(left))


@_entry("Of waiting consumers with equal priority, the oldest becomes the single active one")
def _(case):
    """So it is in RabbitMQ 3.10. The quorum queues of 4.2 prefer the one with the larger prefetch."""
    ours, theirs = arrivals(case.ours), arrivals(case.theirs)
    if (case.version != "4.2" or not case.is_quorum("a") or not case.settings("a").get("single-active-consumer")
            or len(ours) != 1 or len(theirs) != 1 or ours.keys() == theirs.keys()):
        return False
    consumers = [(step[1], step[4].get("x-priority", 0), step[4].get("prefetch") or float("inf"))
                 for step in case.steps if step[0] == "consume" and step[2] == "a"]
    return kept(case.ours) >= kept(case.theirs) and any(
        older[0] in ours and newer[0] in theirs and older[1] == newer[1] and older[2] < newer[2]
        for older, newer in itertools.combinations(consumers, 2))


@_entry("Messages from `basic.get` do not count towards a prefetch limit")
def _(case):
    """RabbitMQ counts those that a channel holds when it sets a global limit, and no later ones."""
    if case.step[0] != "consume" or "global" not in case.step[4]:
        return False
    channel = case.step[1]
    ours, theirs = (arrivals(seen).get(channel, []) for seen in (case.ours, case.theirs))
    gets = sum(step[:2] == ["get", channel] and step[3] == "slow" for step in case.steps)
    return 0 < len(ours) - len(theirs) <= gets and len(ours) <= case.step[4].get("prefetch", 0)


# Order

@_entry("The settlements of a transaction take effect together")
def _(case):
    """RabbitMQ delivers a newer message for the first one, before it requeues the message of the next one."""
    if case.step[0] != "tx" or not (swap := case.swap()):
        return False
    _, ours, theirs = swap
    return case.was_delivered(ours) and not case.was_delivered(theirs)


@_entry("Messages that arrive together are delivered by priority")
def _(case):
    """RabbitMQ gives each message of a transaction to a waiting consumer before it looks at the next one."""
    if case.step[0] != "tx" or not (swap := case.swap()):
        return False
    _, ours, theirs = swap
    published = {step[4] for step in case.committed() if step[0] == "publish"}
    return {ours, theirs} <= published and case.priority(ours) > case.priority(theirs)


@_entry("Requeued messages keep their position and priority")
def _(case):
    """RabbitMQ returns a channel's messages consumer by consumer. Its quorum queues keep them in a list of their own,
    in the order of their return. That also decides which message a length limit drops. Under a global prefetch,
    basic.recover lets a newer message pass."""
    if not (swap := case.swap()):
        return False
    queue, ours, theirs = swap
    if case.is_quorum("a") and case.drops_head("a"):
        older, newer = (ours, theirs) if queue == "b" else (theirs, ours)
        if older < newer and case.was_delivered(older) and (queue == "b" or older not in _all(case.ours)):
            return True
    if not case.was_delivered(ours) or not case.is_before(ours, theirs):
        return False
    if case.was_delivered(theirs):
        return case.is_quorum(queue) or case.step[0] in ("recover", "close")
    return case.step[0] == "recover" and any(step[0] == "consume" and "global" in step[4] for step in case.steps)


@_entry("Priorities of quorum queues are strict")
def _(case):
    """So they are in RabbitMQ 4.3. Version 3.10 ignores them, and 4.2 mixes those above 4 with the others."""
    if not (swap := case.swap()):
        return False
    queue, ours, theirs = swap
    return case.is_quorum(queue) and case.priority(ours) > case.priority(theirs)


# Limits and TTL

@_entry("`drop-head` drops the oldest message of the lowest priority")
def _(case):
    """RabbitMQ drops the message that is next, which is the most urgent one."""
    if not (swap := case.swap()) or not case.drops_head("a"):
        return False
    queue, ours, theirs = swap
    if len(set(map(case.priority, case.properties))) < 2:
        return False
    if queue == "b":  # It gets the dropped messages.
        return case.priority(ours) <= case.priority(theirs)
    return case.is_before(ours, theirs)


@_entry("`reject-publish` is exact", drops_with=_LIMITS)
def _(case):
    """RabbitMQ's quorum queues begin to refuse messages above the limit, and continue until they are well below it."""
    if not case.is_quorum("a") or "reject-publish" not in case.overflows("a"):
        return False
    excess = kept(case.theirs) - kept(case.ours)
    if case.step[0] == "tx":  # A refused message fails the commit.
        return case.ours.get("reply") == "refused 406" and not is_refused(case.theirs)
    outcome = case.ours.get("reply"), case.theirs.get("reply"), excess
    return outcome in (("basic.nack", None, 1), (None, "basic.nack", -1))


@_entry("A policy with `reject-publish` drops no messages")
def _(case):
    """RabbitMQ's classic queues drop their oldest messages down to a new limit, whatever the overflow is."""
    return (case.step[0] in ("policy", "operator", "clear") and not case.is_quorum("a") and not is_refused(case.ours)
            and case.surplus("a") > 0 and bool(case.overflows("a") - {"drop-head"}))


@_entry("A policy that only one version applies can set a length limit", "step", "loss", drops_with=_LIMITS)
def _(case):
    """Warren applies it if it refuses messages instead of deleting them, or if it asks for mirrors."""
    key = "queue-leader-locator" if case.version == "3.10" else "max-in-memory-length"
    policies = [step[4] for step in case.steps if step[0] == "policy" and key in step[4] and step[4].keys() & _LIMITS]
    if case.is_quorum("a") or not policies:
        return False
    if case.ours.get("reply") == "basic.nack":
        return any("reject" in each.get("overflow", "") for each in policies)
    return case.version == "4.2" and case.surplus("a") < 0 and any("ha-mode" in each for each in policies)


@_entry("TTL is exact", drops_with=("message-ttl", "expiration"))
def _(case):
    """RabbitMQ keeps an expired message until it reaches the head of the queue."""
    ttls = [each.get("expiration") for each in case.properties.values()]
    if len(set(ttls)) > 1:
        due = ttls.count(0) + ttls.count(TTL) * (["wait"] in case.steps)
    else:
        # A policy gives its TTL only to later messages.
        later = itertools.dropwhile(lambda step: step[0] != "policy" or step[4].get("message-ttl") not in (0, TTL),
                                    case.steps)
        due = sum(step[0] == "publish" for step in later)
    lost = kept(case.theirs) - kept(case.ours)
    return 0 < -case.surplus("a") <= due and lost in (0, 0 if "b" in case.ours["ready"] else -case.surplus("a"))


@_entry("A queue serves its consumers before it drops a message")
def _(case):
    """RabbitMQ applies the length limit first, although a consumer could take the message."""
    ours, theirs = ({message for channel, messages in arrivals(seen).items() if case.source(channel) == "a"
                     for message in messages} for seen in (case.ours, case.theirs))
    has_more = ours > theirs or case.surplus("a") > 0 and any(map(case.was_delivered, ours - theirs))
    return case.drops_head("a") and has_more and kept(case.ours) >= kept(case.theirs) and case.surplus("a") >= 0


@_entry("A transaction stores its messages before its settlements", drops_with=_LIMITS)
def _(case):
    """So a crash cannot lose both. In RabbitMQ the settlements can overtake them, and make room below the limit."""
    if case.step[0] != "tx" or not case.overflows("a"):
        return False
    kinds = [step[0] for step in case.committed()]
    return ({"publish", "settle"} <= set(kinds) and case.ours.get("reply") == case.theirs.get("reply")
            and 0 <= kept(case.theirs) - kept(case.ours) <= kinds.count("publish"))


# Requests that only Warren accepts

@_entry("`if-unused` and `if-empty` work for quorum queues")
def _(case):
    """RabbitMQ closes the connection."""
    return case.step[0] == "delete" and case.theirs.get("reply") == "refused 540, disconnected"


@_entry("Some arguments are not checked")
def _(case):
    """They choose how RabbitMQ stores or places a queue. RabbitMQ refuses some values, and a change."""
    if case.step[0] != "queue" or is_refused(case.ours) or not is_refused(case.theirs):
        return False
    declarations = [step[3] for step in case.steps if step[:2] == case.step[:2]]
    if not case.is_quorum(case.step[1]) and len({each.get("x-queue-leader-locator") for each in declarations}) > 1:
        return True
    arguments = {key for each in declarations for key in each}
    return bool(arguments & {"x-queue-mode", "x-queue-master-locator"})


# Fields

@_entry("Messages have the headers of RabbitMQ 4.3", "field")
def _(case):
    """Older versions lack some, and 3.10 sets x-delivery-count in the first delivery."""
    is_new = case.field == "x-acquired-count" or case.field.startswith("x-last-death-") and case.version == "3.10"
    return (is_new and case.theirs == UNCHANGED
            or (case.field, case.ours, case.theirs) == ("x-delivery-count", UNCHANGED, 0))


@_entry("A requeued message expires before a length limit applies", "field")
def _(case):
    """RabbitMQ's classic queues apply the limit first, and name it as the reason."""
    return (case.drops_head("a") and ["wait"] in case.steps
            and str(case.ours).replace("expired", "maxlen") == str(case.theirs).replace("expired", "maxlen")
            and str(case.ours).count("expired") > str(case.theirs).count("expired"))


@_entry("A dead letter is a new message for its queue", "field")
def _(case):
    """Between quorum queues, RabbitMQ 4.2 shows the deliveries by the earlier queue, and 3.10 does not."""
    is_dead_letter = "x-death" in case.history[-1][1].get("changed", {}).get(case.subject, {})
    return (case.version == "4.2" and is_dead_letter and case.field in ("redelivered", "x-delivery-count")
            and case.theirs != UNCHANGED and (case.ours == UNCHANGED or case.ours < case.theirs))
