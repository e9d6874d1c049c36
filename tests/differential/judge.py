"""Compares Warren's answer with those of the versions of RabbitMQ.

Warren must follow one version from step to step. Where the versions part, it must accept what one of them accepts, and
it must follow the one that keeps more messages. The comparison ends at a step in which Warren follows no version,
because the brokers are then in different states.
"""

import dataclasses

from tests.differential.player import outline, with_ending

UNCHANGED = "as published"


@dataclasses.dataclass
class Difference:
    """`aspect` is one of:

    step        the outline of the observation is not that of a version that Warren has followed so far
    loss        it is that of one version, but the other one keeps more messages
    field       the message `subject` has arrived with another value in `field`
    consumers   the queue `subject` counts another number of consumers"""

    aspect: str
    steps: list  # With the ending.
    index: int
    answer: list
    references: dict  # version -> answer, of the versions that Warren has followed until this step
    subject: str = None
    field: str = None

    @property
    def step(self):
        return self.steps[self.index]

    @property
    def ours(self):
        return self._part(self.answer)

    @property
    def theirs(self):
        return {version: self._part(answer) for version, answer in self.references.items()}

    def _part(self, answer):
        seen = _at(answer, self.index)
        if self.aspect == "field":
            return _changes(seen).get((self.subject, self.field), UNCHANGED)
        if self.aspect == "consumers":
            return (seen["ready"][self.subject] or [0, 0])[1]
        return {key: value for key, value in seen.items() if key != "changed"}

    @property
    def kind(self):
        """Shortening keeps this."""
        return (self.aspect, self.field) if self.subject else (self.aspect, self.step[0], is_refused(self.ours))

    def __str__(self):
        about = {"step": "", "loss": " from the version that keeps more messages",
                 "field": f" in {self.field} of message {self.subject}",
                 "consumers": f" in the consumers of {self.subject}"}[self.aspect]
        steps = self.steps[:self.index + 1]
        lines = [f"  {number:3} {' '.join(str(each) or repr(each) for each in step)}"
                 for number, step in enumerate(steps, 1)]
        lines.append(f"  step {self.index + 1} differs{about}:")
        lines += [f"    {name:6} {part}" for name, part in {"Warren": self.ours, **self.theirs}.items()]
        return "\n".join(lines)


def is_refused(observation):
    return str(observation.get("reply")).startswith("refused")


def differences(program, answer, references):
    """Returns the differences in fields and in consumers, followed by at most one other difference."""
    steps, followed, found, loss = with_ending(program), references, [], []
    for index, seen in enumerate(answer):
        here = Difference("step", steps, index, answer, followed)
        accepting = {version: each for version, each in followed.items() if not is_refused(_at(each, index))}
        followed = {version: each for version, each in (accepting or followed).items()
                    if outline(_at(each, index)) == outline(seen)}
        if not followed:
            return [*found, dataclasses.replace(here, references=accepting or here.references)]
        if any(kept(each[index]) > kept(seen) for each in accepting.values()):
            loss = [dataclasses.replace(here, aspect="loss")]
        fields = {field for each in (answer, *followed.values()) for field in _changes(each[index])}
        details = [Difference("consumers", steps, index, answer, followed, queue) for queue in seen.get("ready", {})]
        details += [Difference("field", steps, index, answer, followed, *each) for each in sorted(fields)]
        found += [each for each in details if each.ours not in each.theirs.values()]
    return found + loss


def _at(answer, index):
    return answer[index] if index < len(answer) else {"reply": "disconnected"}


def _changes(observation):
    """Returns the values that are not as published, by message and field."""
    flags = {(event[:-1], "redelivered"): True
             for key in filter(str.isdigit, observation) for event in observation[key] if event.endswith("*")}
    return flags | {(message, field): value for message, fields in observation.get("changed", {}).items()
                    for field, value in fields.items()}


def arrivals(observation):
    """Returns the messages that have arrived, by channel."""
    return {int(key): [int(event.rstrip("*")) for event in observation[key] if event[0].isdigit()]
            for key in filter(str.isdigit, observation)}


def kept(observation):
    """Returns the number of messages that are ready after the step, or have arrived in it."""
    ready = sum(counts[0] for counts in observation.get("ready", {}).values() if counts)
    return ready + sum(map(len, arrivals(observation).values()))
