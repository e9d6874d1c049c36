"""The steps of a run: drawing them, their scenario file, and making a failing one shorter."""

import collections
import dataclasses
import itertools
import json
import tomllib

from chaos.hosts import scenario
from chaos.hosts.everything.installation import Settings
from chaos.hosts.everything.operator import ACTIONS, LONG, MANNERS
from chaos.hosts.options import near

_ROUND_SECONDS = 30  # In which the steps of a round begin.
_DISTURBANCE_EVERY, _COMMAND_EVERY = 4, 0.8  # Seconds.
_MEETS_WITHIN = 10  # Seconds after the end of a fault or a procedure.


@dataclasses.dataclass(frozen=True)
class Step:
    round: int
    at: float  # Seconds after the beginning of its round.
    action: str
    manner: str
    seed: int  # For its nodes, durations and other details.


class Pairs:
    """A pair is a fault or a procedure, and an action that begins during it or soon after."""

    def __init__(self, actions):
        self.possible = {(first.name, second.name) for first, second in itertools.product(actions, repeat=2)
                         if first.kind != "command" and not {first.kind, second.kind} <= {"loss", "upgrade"}}
        self.met = set()
        self.drawn = collections.Counter()  # (action, manner) of the losses and the long faults.

    def of(self, name, at, spans):
        """Returns the pairs of an action that begins at this time. `spans` has (action, begin, end)."""
        return self.possible & {(first, name) for first, begin, end in spans if begin < at <= end + _MEETS_WITHIN}

    def add(self, spans):
        for name, begin, _ in spans:
            self.met |= self.of(name, begin, spans)

    def to_text(self):
        """Returns a line for each pair, so that several runs can be combined."""
        return "".join(f"{' '.join(pair)} {'met' if pair in self.met else 'open'}\n" for pair in sorted(self.possible))

    @property
    def percent(self):
        return 100 * len(self.met) // len(self.possible)


def draw_round(number, random, actions, pairs, once="loss"):
    """Returns steps that prefer the pairs which have not met. `once` is the kind that the round has at most once."""
    steps, spans, planned = [], [], set(pairs.met)

    def add(at, kinds, manner=None):
        """The actions of a rare kind or manner take turns, and wait for their lanes."""
        busy = {lane for name, begin, end in spans if begin <= at < end for lane in ACTIONS[name].lanes}
        is_rare = manner or kinds == (once,)
        free = [each for each in actions if each.kind in kinds and (is_rare or not busy & set(each.lanes))]
        if is_rare:
            fewest = min((pairs.drawn[each.name, manner] for each in free), default=0)
            free = [each for each in free if pairs.drawn[each.name, manner] == fewest]
        unmet = [first for first, _ in pairs.possible - planned]

        def gain(each):
            """A disturbance also makes pairs with the actions after it."""
            return len(pairs.of(each.name, at, spans) - planned) + 3 * unmet.count(each.name) / len(actions)

        if free:
            chosen = max(free, key=lambda each: gain(each) + random.random())
            planned.update(pairs.of(chosen.name, at, spans))
            spans.append((chosen.name, at, at + chosen.lasts))
            pairs.drawn[chosen.name, manner] += bool(is_rare)
            usual = "plain" if not chosen.commands else random.choices(list(MANNERS), list(MANNERS.values()))[0]
            steps.append(Step(number, round(at, 2), chosen.name, manner or usual, random.getrandbits(32)))
        return bool(free)

    slots = sorted((random.uniform(0, _ROUND_SECONDS), kinds) for kinds, every in (
        (("fault", "procedure"), _DISTURBANCE_EVERY), (("command",), _COMMAND_EVERY))
        for _ in range(round(_ROUND_SECONDS / every)))
    # Rounds without a loss also judge the order of messages, repetitions and the effects of commands.
    once_at = random.uniform(0, _ROUND_SECONDS / 2) if random.random() < 0.65 else _ROUND_SECONDS
    if once == "upgrade":
        add(0, (once,))
        once_at = _ROUND_SECONDS
    elif once_at == _ROUND_SECONDS or random.random() < 0.3:
        add(0, ("fault",), LONG)
    for at, kinds in slots:
        if at > once_at and add(at - 0.01, (once,)):
            once_at = _ROUND_SECONDS
        add(at, kinds)
    return steps


def shorten(steps, fails):
    """Returns fewer steps for which fails(steps) is true. It returns None if there is no time for another attempt."""
    last = [step for step in steps if step.round == steps[-1].round]
    if last != steps and fails(last):
        steps = last
    size = len(steps) // 2
    while size > 0:
        begin = 0
        while begin < len(steps):
            fewer = steps[:begin] + steps[begin + size:]
            if (has_failed := fails(fewer) if fewer else False) is None:
                return steps
            steps, begin = (fewer, begin) if has_failed else (steps, begin + size)
        size //= 2
    return steps


def to_text(settings, steps):
    def fields(each):
        return [f"{name.replace('_', '-')} = {json.dumps(value)}" for name, value in dataclasses.asdict(each).items()]

    return "\n".join(["[everything]", *fields(settings), "steps = [",
                      *(f"  {{ {', '.join(fields(step))} }}," for step in steps), "]"])


def read(path):
    """Returns the settings and the steps of a scenario file; None if it is an ordinary scenario."""
    try:
        with open(path, "rb") as file:
            table = tomllib.load(file).get("everything")
    except (tomllib.TOMLDecodeError, UnicodeDecodeError):
        return None
    if table is None:
        return None
    try:
        steps = [Step(**fields) for fields in table.pop("steps", [])]
        settings = Settings(**{name.replace("-", "_"): value for name, value in table.items()})
    except TypeError as mistake:
        raise scenario.Invalid(f"{path}: {mistake}") from None
    for step in steps:
        for word, known in ((step.action, ACTIONS), (step.manner, [*MANNERS, LONG])):
            if word not in known:
                raise scenario.Invalid(f"{path}: a step has the unknown word '{word}'{near(word, list(known))}")
    return settings, steps
