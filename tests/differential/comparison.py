"""Finds the differences of a program that the table does not explain, and shortens such a program."""

import contextlib
import json
import threading

from tests.differential import generator, intended, judge
from tests.differential.player import Pace, Target
from tests.harness import rabbitmq
from tests.harness.programs import Missing
from tests.harness.warren import Cluster, Node

VERSIONS = ("3.10", "4.2")
THREADS = 48  # Programs at the same time. Most of them wait for a turn, or for a TTL.
_TURNS = 5
# A barrier can end too early on a busy machine. So a difference counts only if it remains at each of these paces.
PACES = (Pace(), Pace(stretch=1.5, pause=0.02, wait_max=1), Pace(stretch=4, pause=0.1, wait_max=4))


@contextlib.contextmanager
def warren(nodes=1):
    """Starts Warren, and returns its Target."""
    with Cluster("abcde"[:nodes], management=True) if nodes > 1 else Node(management=True) as started:
        node = started["a"] if nodes > 1 else started
        yield Target(node.server(), node.management_port, threading.Semaphore(_TURNS))


class RabbitMqs(contextlib.ExitStack):
    """The answers of each version. They are kept in `folder`, and a server starts only for a new one."""

    def __init__(self, folder):
        super().__init__()
        self._folder, self._targets, self._lock = folder, {}, threading.Lock()

    def answers(self, program, pace):
        """Plays the program again unless `pace` is the first one."""
        answers = {}
        for version in VERSIONS:
            file = self._folder / version / f"{generator.digest(program)}.json"
            if pace == PACES[0] and file.exists():
                answers[version] = json.loads(file.read_text())
                continue
            answers[version] = self._target(version).play(program, pace)
            file.parent.mkdir(parents=True, exist_ok=True)
            (draft := file.with_suffix(f".{threading.get_native_id()}")).write_text(json.dumps(answers[version]))
            draft.rename(file)
        return answers

    def _target(self, version):
        with self._lock:
            if version not in self._targets:
                has_mirrors = version.startswith("3.")
                installation = rabbitmq.find(with_mirrors=has_mirrors)
                if not installation.version.startswith(f"{version}."):
                    raise Missing(f"the comparison needs RabbitMQ {version}, not {installation.version}: "
                                  "run ./dev setup rabbitmq with micromamba, or set RABBITMQ_HOME")
                server = self.enter_context(rabbitmq.RabbitMq(
                    settings={"management_agent.disable_metrics_collector": "true", "log.console.level": "error"},
                    management=True, installation=installation))
                self.callback(server.kill)  # A regular stop takes seconds.
                self._targets[version] = Target(server.server(), server.management_port, threading.Semaphore(_TURNS),
                                                has_mirrors)
            return self._targets[version]


def compare(program, target, answers, paces=PACES):
    """Returns the differences outside the table, and the titles of the entries that explain the others.
    `answers(program, pace)` returns RabbitMQ's answers by version."""
    for pace in paces:
        references = answers(program, pace)
        found = judge.differences(program, target.play(program, pace, list(references.values())), references)
        entries = [intended.entry_for(each) for each in found]
        if all(entries):
            break
    return [each for each, entry in zip(found, entries) if not entry], {entry.title for entry in entries if entry}


def shorten(difference, differences_of):
    """Removes steps and settings while `differences_of(program)` has one of the same kind. Returns the last one."""
    program, position = difference.steps[:difference.index + 1], 0
    while position < len(candidates := list(_shorter(program))):
        same = [each for each in differences_of(candidates[position]) if each.kind == difference.kind]
        if same:
            program, difference = candidates[position], same[0]
        else:
            position += 1
    return difference


def _shorter(program):
    for index in reversed(range(len(program))):
        yield program[:index] + program[index + 1:]
    for index, step in enumerate(program):
        for key in step[-1] if isinstance(step[-1], dict) else ():
            rest = {other: value for other, value in step[-1].items() if other != key}
            yield [*program[:index], [*step[:-1], rest], *program[index + 1:]]
