"""Plants incidents side by side, and follows their findings until they have disappeared."""

import dataclasses
import re
import time

from chaos.hosts.diagnosis import findings
from chaos.hosts.diagnosis.incidents import Expected, Leftover
from chaos.hosts.trial import Verdict

EVERY = 2  # Seconds between two looks.
_WAIT_MAX = 30  # Seconds after its limits at which a phase ends anyway. The report then shows how late a finding was.
_HEALTHY = 45  # Seconds before the faults. The rules need the samples of 40 s.


@dataclasses.dataclass
class Course:
    """The history of an expected finding. `since` is the time of its fault, and later that of the cure."""

    incident: str
    expected: Expected
    since: float = None
    appeared: float = None  # Seconds after the fault.
    disappeared: float = None  # Seconds after the cure.
    shown: set = dataclasses.field(default_factory=set)  # The interfaces that showed it at the last look before the cure.
    text: str = ""
    mistakes: list = dataclasses.field(default_factory=list)

    def see_fault(self, view, now):
        self.shown = view.showing(self.expected.kind, self.expected.name)
        self.text = next((str(each) for each in view.api if _is_about(self.expected, each)), self.text)
        if self.appeared is None and self.shown == findings.INTERFACES:
            self.appeared = now - self.since

    def end_fault(self):
        if self.shown != findings.INTERFACES:
            missing = ", ".join(sorted(findings.INTERFACES - self.shown))
            self.mistakes.append(f"before the cure, it was missing in: {missing}")
        elif not re.search(self.expected.says, self.text):
            self.mistakes.append(f"its text lacks '{self.expected.says}'")

    def see_cure(self, view, now):
        if view.showing(self.expected.kind, self.expected.name):
            self.disappeared = None
        elif self.disappeared is None:
            self.disappeared = now - self.since

    def verdict(self):
        times = (self.appeared, self.disappeared)
        appeared, disappeared = ("never" if each is None else f"after {each:.0f} s" for each in times)
        limits = (self.expected.appears_within, self.expected.disappears_within)
        passed = not self.mistakes and all(each is not None and each <= limit for each, limit in zip(times, limits))
        return Verdict(f"{self.expected.kind} ({self.incident})", f"within {limits[0]} s and {limits[1]} s",
                       f"appeared {appeared}, disappeared {disappeared}", passed,
                       [*self.mistakes, *filter(None, [self.text])], "")


def _is_about(named, finding):
    return named.kind == finding.kind and re.fullmatch(named.name, finding.name)


class Surprises:
    """Warnings that should not be there, each with its first evidence."""

    def __init__(self):
        self._began, self._lines = time.monotonic(), {}

    def __len__(self):
        return len(self._lines)

    def note(self, node, view, explained=()):
        for finding in view.findings():
            if not any(_is_about(each, finding) or (each.kind == finding.kind and not finding.name) for each in explained):
                self._lines.setdefault(finding, f"after {time.monotonic() - self._began:.0f} s, on {node.name}: {finding}")

    def verdict(self, check, about):
        return Verdict(check, "0", str(len(self)), not self._lines, list(self._lines.values()), about)


def examine(scene, incidents, known):
    """Plants the incidents in this order, and cures them in the opposite one. Returns the verdicts of their findings, and
    the Surprises. `known` are findings that are true without any incident."""
    surprises, plays, explained = Surprises(), [], list(known)
    for incident in incidents:
        play = incident(scene)
        named = next(play)
        explained += named
        title = incident.__name__.replace("_", " ")
        plays.append((play, [Course(title, each) for each in named if isinstance(each, Expected)]))
    courses = [course for _, own in plays for course in own]

    def advance(some):
        for play, own in some:
            begun = time.monotonic()
            next(play, None)
            for course in own:
                course.since = begun

    def watch(seconds, explains, see, is_done):
        end = time.monotonic() + seconds
        while time.monotonic() < end and not is_done():
            time.sleep(EVERY)
            for number in {course.expected.asked for course in courses}:
                view = findings.look(scene.cluster[number])
                surprises.note(scene.cluster[number], view, explains)
                for course in courses:
                    if course.expected.asked == number:
                        see(course, view, time.monotonic())

    watch(_HEALTHY, known, lambda *_: None, lambda: False)
    advance(plays)
    watch(max(course.expected.appears_within for course in courses) + _WAIT_MAX,
          [each for each in explained if not isinstance(each, Leftover)], Course.see_fault,
          lambda: all(course.shown == findings.INTERFACES for course in courses))
    for course in courses:
        course.end_fault()
    advance(reversed(plays))
    watch(max(course.expected.disappears_within for course in courses) + _WAIT_MAX, explained, Course.see_cure,
          lambda: all(course.disappeared is not None for course in courses))
    return [course.verdict() for course in courses], surprises
