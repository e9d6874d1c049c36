"""The operator of one step, and the table of the actions that steps can have."""

import contextlib
import dataclasses
import json
import random
import re
import subprocess
import time

from chaos.hosts.everything import flows
from chaos.hosts.everything.installation import VHOST, ask

MANNERS = {"plain": 6, "twice": 1.5, "interrupted": 1.5, "wrong-site": 1}  # With their weights.
LONG = "long"  # The manner of a fault that lasts longer than a status may be old.
_REFUSALS = ("no node is running with data directory", "this cluster is not the active site")
_COMMAND_SECONDS = 15
_INSISTS_SECONDS = 150  # Longer than any fault.


@dataclasses.dataclass(frozen=True)
class Action:
    """`lanes` name what it needs for itself: "processes", "disks", "clocks" or "roles"."""

    name: str
    play: object  # Takes an Operator.
    # "fault", "command", "procedure", or one of which a round has at most one: "loss", which loses data, and "upgrade".
    kind: str
    commands: tuple  # Of warrenctl. The action is left out if the programs lack one.
    lanes: tuple
    lasts: float  # Usual seconds, for the plan.


ACTIONS = {}


def action(kind, *commands, lanes=(), lasts=1, name=None):
    def add(play):
        key = name or play.__name__.replace("_", "-")
        ACTIONS[key] = Action(key, play, kind, commands, lanes, lasts)
        return play
    return add


class GaveUp(Exception):
    """A runbook cannot continue. The recovery at the end of the round takes over."""


class Operator:
    """`run` has the installation, the history, the diary and the chores. Thread safety: the thread of the step."""

    def __init__(self, run, step):
        self.installation, self.history, self.call, self.sleep = run.installation, run.history, run.call, run.sleep
        self.random, self.step, self._run = random.Random(step.seed), step, run
        self.may_have_acted = False  # A command of this step has not been refused.

    def note(self, text):
        self._run.note(f"{self.step.action}: {text}")

    def site(self, role="active"):
        is_active = (role == "active") != (self.step.manner == "wrong-site")
        return self.installation.active if is_active else self.installation.standby

    def node(self, role="active"):
        return self.random.choice(self.site(role).nodes)

    def pause(self, least=1, most=4):
        self.sleep(self.random.uniform(least, most))

    def ask(self, *words):
        return ask(self.installation.active.nodes, *words)

    def run(self, *words, node=None):
        """Runs a command in the manner of the step. Returns whether it has succeeded, and no repetition is pending."""
        assert words[0] in ACTIONS[self.step.action].commands, f"{self.step.action} does not list {words[0]}"
        node = node or self.node()
        if self.step.manner == "interrupted" and self.random.random() < 0.7:
            return self.attempt(node, words, killed_after=self.random.choice((0.03, 0.1, 0.3, 1))) is not None
        return None not in [self.attempt(node, words) for _ in range(1 + (self.step.manner == "twice"))]

    def attempt(self, node, words, killed_after=_COMMAND_SECONDS + 10):
        """Returns the parsed output; None unless the command has succeeded."""
        done, vhost = None, () if words[0] == "export_definitions" else ("-p", VHOST)
        with contextlib.suppress(subprocess.TimeoutExpired):
            done = subprocess.run(node.command(*vhost, "--timeout", _COMMAND_SECONDS, *words), capture_output=True,
                                  text=True, timeout=killed_after, check=False)
        result = "was interrupted" if done is None else f"ends with {done.returncode} {' '.join(done.stderr.split())}"
        self.note(f"{node.name}: {' '.join(map(str, words))}: {result:.400}")
        if done is not None and "set_permissions can set them" in done.stderr:
            self.later(*flows.PERMISSIONS)
            self.attempt(node, flows.PERMISSIONS)
        self.history.may_double.update(re.findall(r"cannot know which messages of queue '(.+?)'", done.stderr if done else ""))
        self.may_have_acted |= done is None or not any(text in done.stderr for text in _REFUSALS)
        return json.loads(done.stdout or "{}") if done is not None and done.returncode == 0 else None

    def insist(self, *words, node=None, unless=lambda: False):
        """Repeats a command until it succeeds, by default at the active site. Returns its output."""
        end = time.monotonic() + _INSISTS_SECONDS
        while time.monotonic() < end:
            if unless():
                return {}
            if (output := self.attempt(node or self.random.choice(self.installation.active.nodes), words)) is not None:
                return output
            self.sleep(1)
        raise GaveUp(f"{words[0]} keeps failing")

    def undo(self, *words, node=None):
        """Runs a command that may be repeated. The recovery does that, because an earlier command may still arrive."""
        self.later(*words, node=node)
        self.run(*words, node=node)

    def later(self, *words, node=None):
        """Leaves a command to the recovery, which repeats it until it succeeds."""
        self._run.chores.append((node, words))

    def try_later(self, promise):
        self._run.promises.append(promise)

    def define(self, text, *words):
        """Runs a command after whose success the definitions must contain this unique text."""
        return self._change(text, True, words)

    def undefine(self, text, *words):
        return self._change(text, False, words)

    def _change(self, text, is_present, words):
        self.history.expected_definitions.pop(text, None)
        if has_succeeded := self.run(*words):
            self.history.expected_definitions[text] = is_present, " ".join(words)
        return has_succeeded

    def unique(self):
        return f"u{self.random.getrandbits(48):012x}"
