"""The case `everything`: all features in one installation, under faults, with an operator who tries every command."""

import asyncio
import collections
import concurrent.futures
import contextlib
import dataclasses
import itertools
import pathlib
import random
import subprocess
import sys
import tempfile
import threading
import time

from chaos.hosts import amqp
from chaos.hosts.everything import commands, disturbances, intrusion  # noqa: F401; they add actions.
from chaos.hosts.everything import flows, judge, plan, promises, revocations
from chaos.hosts.everything.applications import Applications
from chaos.hosts.everything.history import History, clock
from chaos.hosts.everything.installation import VHOST, Installation, Settings
from chaos.hosts.everything.operator import ACTIONS, GaveUp, Operator
from chaos.hosts.everything.recovery import Recovery
from chaos.hosts.sites import await_that
from chaos.hosts.stage import Failed, NotStarted, Outcome
from chaos.hosts.trial import Verdict

_LASTS = 1500  # Seconds, unless --for is given.
_RECOVERS_WITHIN = 150
_QUIET = 30  # Seconds without a message, after which the missing ones are lost. Longer while a queue has some.
_STREAM_KEEPS = 25 * 60  # Seconds; less than its retention.
_THREADS = 100
_CHECKS = {
    "lost": "Confirmed messages that were never delivered, and that no exception covers.",
    "false_status": "Statuses that said that all is well when it was not; commands that succeeded without effect.",
    "unrecovered": "Rounds after which the advice of the clusters did not restore the service.",
    "unexpected": "Messages that were changed, or that came from the wrong queue.",
    "disordered": "Messages that came after a later one of the same publisher.",
    "duplicated": "Messages that came again after their acknowledgement, or that a backlog had twice.",
    "unflagged": "Messages that came again without the redelivered flag.",
    "crashed": "Nodes that have crashed.",
}


class _Run:
    """Plays rounds on one installation, until one of them breaks a rule."""

    def __init__(self, installation, known_commands, pairs, diary):
        """`diary` is a file for the steps of the operator."""
        self.installation, self.history, self.chores = installation, History(), []
        self.promises = []  # That steps could not try during their faults.
        self.steps, self._diary, self._has_ended = [], diary, threading.Event()
        self._known_commands, self._pairs = known_commands, pairs
        self._applications = Applications(installation, self.history)
        self._lanes = {lane: threading.Lock() for each in ACTIONS.values() for lane in each.lanes}
        self._operator = Operator(self, plan.Step(0, 0, "recovery", "plain", 0))
        self._loop = None

    def note(self, text):
        self._diary.write(f"{clock(time.time())} {text}\n")

    def sleep(self, seconds):
        """Raises GaveUp if the run ends meanwhile."""
        if self._has_ended.wait(seconds):
            raise GaveUp("the run has ended")

    def call(self, coroutine):
        """Runs a client on the event loop, for another thread."""
        return asyncio.run_coroutine_threadsafe(coroutine, self._loop).result()

    async def play(self, rounds, keeps_going):
        self._loop = asyncio.get_running_loop()
        self._loop.set_default_executor(concurrent.futures.ThreadPoolExecutor(_THREADS))
        try:
            await self._start()
        except (Failed, GaveUp, amqp.Lost) as failure:
            raise NotStarted(str(failure)) from None
        try:
            for steps in rounds:
                self.steps += steps
                problems = self.history.problems
                known = {check: len(problems[check]) for check in _CHECKS}
                await self._play_round(steps)
                for check, count in known.items():
                    if new := problems[check][count:]:
                        print(f"everything: round {steps[0].round}: {check}: {len(new)}, such as {new[0]:.300}", file=sys.stderr)
                if problems["unrecovered"] or any(problems.values()) and not keeps_going:
                    break
        finally:
            self._has_ended.set()
            await self._applications.stop()

    async def _start(self):
        installation, insist = self.installation, self._operator.insist
        await installation.start()
        for words in (("add_vhost", VHOST), *flows.definitions(installation.remote[0])):
            await asyncio.to_thread(insist, *words)
        if "list_vhost_quotas" in self._known_commands:
            set_quotas = self._operator.later if installation.is_old else insist
            await asyncio.to_thread(set_quotas, "set_vhost_limits", flows.QUOTAS)
        await self._applications.start()
        installation.set_clocks(0)
        await await_that(installation.federation_runs, "the federation link runs", every=0.5)
        await await_that(installation.active.is_redundant, "any one node may fail", every=0.5)

    async def _play_round(self, steps):
        history, began, spans = self.history, time.monotonic(), []
        await asyncio.to_thread(self._operator.insist, "standby", "check")
        discarded = judge.discarded(await self._ask("balance"))
        history.begin_round()
        self.note(f"round {steps[0].round} begins")
        self._applications.pause_publishers(False)
        watching = asyncio.create_task(self._watch())
        try:
            now = time.monotonic()
            await asyncio.gather(*(asyncio.to_thread(self._play_step, step, now, spans) for step in steps))
            obstacle = await asyncio.to_thread(self._recover) or await asyncio.to_thread(self._try_promise, steps[0].round)
        finally:
            watching.cancel()
            with contextlib.suppress(asyncio.CancelledError):
                await watching  # Raises the error of a watcher that has ended early.
        self._pairs.add(spans)
        if obstacle := obstacle or await self._drain():
            history.problems["unrecovered"].append(obstacle)
        else:
            judge.judge_messages(history, discarded, None if self.installation.is_old else await self._ask("balance"))
            judge.judge_definitions(history, await self._ask("export_definitions", "-"))
            await revocations.judge(history, self.installation.active.nodes)
        self.installation.is_old = False
        history.problems["crashed"] = [node.name for node in self.installation.nodes if node.crashed()]
        print(f"everything: round {steps[0].round} took {time.monotonic() - began:.0f} s; {self._pairs.percent} % of all "
              f"pairs have met; acknowledged {history.counts['acknowledged']:,}", file=sys.stderr)

    async def _ask(self, *words):
        if words[0] not in self._known_commands:
            return None
        return await asyncio.to_thread(self._operator.insist, *words)

    def _play_step(self, step, round_began, spans):
        action, operator = ACTIONS[step.action], Operator(self, step)
        self.sleep(max(0, round_began + step.at - time.monotonic()))
        with contextlib.ExitStack() as stack:
            for lane in sorted(action.lanes):
                stack.enter_context(self._lanes[lane])
            if "processes" in action.lanes:
                self.installation.start_stopped_nodes()
            began = time.monotonic()
            if action.kind != "command":
                operator.note(f"begins, {step.manner}")
            try:
                action.play(operator)
            except GaveUp as why:
                operator.note(f"gives up: {why}")
            if action.kind != "command":
                operator.note("ends")
            spans.append((step.action, began, time.monotonic()))

    async def _watch(self):
        watcher = judge.Watcher(self.installation, self.history)
        while True:
            self.installation.keep_backup_running()
            await asyncio.to_thread(self.installation.statuses)
            await asyncio.to_thread(watcher.look)
            await asyncio.sleep(4)

    def _recover(self):
        """Returns what was still wrong when the time was over; None if the service is restored."""
        recovery, end = Recovery(self._operator, self.chores), time.monotonic() + _RECOVERS_WITHIN
        self.chores = []
        while (obstacle := recovery.obstacle()) and time.monotonic() < end:
            self._operator.note(f"{obstacle:.600}")
            self.sleep(1)
        return obstacle

    def _try_promise(self, turn):
        """Requires: the service is restored. Returns what is wrong afterwards, as _recover() does."""
        for promise in (*self.promises, promises.PROMISES[turn % len(promises.PROMISES)]):
            self._operator.note(f"tries whether {promise.__name__.replace('_', ' ')}")
            if broken := promise(self._operator):
                self.history.problems["false_status"].append(broken)
        self.promises = []
        return self._recover()

    async def _drain(self):
        """Receives all messages. Returns a text if a queue keeps some."""
        history, applications = self.history, self._applications
        applications.pause_publishers(True)
        applications.read_backlogs(True)
        received, quiet_since, filled = None, None, {}
        unread = {(stream, number) for stream, number, _ in history.confirmed_since(time.time() - _STREAM_KEEPS)}
        unread &= history.in_stream
        while received != history.counts["received"] or time.monotonic() < quiet_since + _QUIET * (4 if filled else 1):
            if received != history.counts["received"]:
                received, quiet_since = history.counts["received"], time.monotonic()
            await asyncio.to_thread(self._operator.attempt, self.installation.active[0], ("redrive", "mails.failed"))
            unread -= (read := await applications.read_stream())
            history.in_stream |= read
            filled = {row["name"]: row.get("messages") for row in await self._ask("list_queues", "name", "messages")
                      if row.get("messages") != 0 and row["name"] != "events"
                      and (row["name"] in flows.FLOWS or row["name"] in flows.DEAD_LETTER_QUEUES)}
            if not filled and not unread and history.owed().keys() <= {"prices"}:
                break
        applications.read_backlogs(False)
        history.in_stream -= unread  # Later rounds do not wait for them.
        history.problems["lost"] += sorted(f"{stream.name(number)} is no longer in the stream" for stream, number in unread)
        return f"these queues keep messages: {filled}" if filled else None


def _known_commands(programs):
    return commands.summaries(subprocess.run([pathlib.Path(programs, "warrenctl"), "help"], capture_output=True,
                                             text=True, check=True).stdout)


def _actions(programs):
    known = _known_commands(programs)
    return [each for each in ACTIONS.values() if all(command in known for command in each.commands)]


def _play(programs, settings, rounds, pairs, logs=None, keeps_going=False):
    """`rounds` yields the steps of each round. Returns the ended _Run."""
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="warren-chaos-"))
        logs = logs or pathlib.Path(folder, "logs")
        logs.mkdir(parents=True, exist_ok=True)
        diary = stack.enter_context(open(logs / "operator.log", "w", encoding="utf-8", buffering=1))
        run = _Run(Installation(stack, folder, programs, settings), _known_commands(programs), pairs, diary)
        try:
            asyncio.run(run.play(rounds, keeps_going))
        except GaveUp as why:
            run.history.problems["unrecovered"].append(str(why))
        finally:
            (logs / "pairs.txt").write_text(pairs.to_text())
            run.installation.save_output_of_backup(logs)
            for node in run.installation.nodes:
                node.save_log(logs)
    return run


def _rounds(steps):
    return (list(group) for _, group in itertools.groupby(steps, lambda step: step.round))


def _broken(run):
    return {check for check, texts in run.history.problems.items() if texts}


def _outcome(runs, pairs, scenario_lines):
    histories = [run.history for run in runs]
    problems = {check: [text for history in histories for text in history.problems[check]] for check in _CHECKS}
    verdicts = [Verdict(check, "0", f"{len(texts):,}", not texts, texts[:10], _CHECKS[check])
                for check, texts in problems.items()]
    if scenario_lines:
        verdicts.append(Verdict("scenario", "no failure", "a file with these lines repeats the steps", False,
                                scenario_lines, "The steps that have led to the failure."))
    totals = collections.Counter({**{check: len(texts) for check, texts in problems.items()},
                                  "pairs_percent": pairs.percent, "steps": sum(len(run.steps) for run in runs)})
    for history in histories:
        totals.update({"acknowledged": history.counts["acknowledged"],
                       **{f"claims.{name}": count for name, count in history.claims.items()},
                       **{f"excused.{name.replace(' ', '_')}": count for name, count in history.excused.items()}})
    return Outcome({}, verdicts, {f"everything.{name}": count for name, count in totals.items()})


def _logs(options, name):
    return options.report and pathlib.Path(options.report, "logs", name)


def everything(programs, lasts, seed, options):
    """All features in one installation, under all faults, while an operator runs commands and runbooks at random."""
    generator = random.Random(seed)
    settings = Settings.draw(generator)
    print(f"everything: seed {seed}, {settings}", file=sys.stderr)

    actions, end = _actions(programs), time.monotonic() + lasts
    pairs, numbers, runs = plan.Pairs(actions), itertools.count(1), []

    def rounds():
        once = "upgrade" if settings.upgrades else "loss"
        while True:
            yield plan.draw_round(next(numbers), generator, actions, pairs, once)
            once = "loss"
            if time.monotonic() >= end:
                return

    # An installation that has not recovered is replaced.
    while not runs or options.keep_going and time.monotonic() < end:
        name = f"everything-{seed}" + (f"-{len(runs) + 1}" if runs else "")
        runs.append(_play(programs, settings, rounds(), pairs, _logs(options, name), options.keep_going))
    if not (run := next(filter(_broken, runs), None)):
        return _outcome(runs, pairs, [])
    shortens_until = time.monotonic() + options.shorten_for

    def fails(steps):
        if time.monotonic() >= shortens_until:
            return None
        print(f"everything: {sorted(_broken(run))} after {len(run.steps)} steps; tries {len(steps)} of them", file=sys.stderr)
        return bool(_broken(_play(programs, settings_for(steps), _rounds(steps), plan.Pairs(actions))) & _broken(run))

    def settings_for(steps):
        return dataclasses.replace(settings, upgrades=any(step.action == "upgrade" for step in steps))

    shortest = plan.shorten(run.steps, fails) if run.steps else []
    return _outcome(runs, pairs, plan.to_text(settings_for(shortest), shortest).splitlines())


everything.lasts = _LASTS
everything.has_seed = True


def replay(settings, steps):
    """Returns a case that plays these steps."""
    def play(programs, _lasts, _seed, options):
        pairs = plan.Pairs(_actions(programs))
        return _outcome([_play(programs, settings, _rounds(steps), pairs, _logs(options, "everything"))], pairs, [])

    play.has_seed = True
    return play
