"""The suite `planted`: a member of each suite must fail on nodes with a known bug, and for the expected reason.

It needs a warrend that was built with planted bugs. The programs of the packages have none."""

import contextlib
import dataclasses
import pathlib
import re
import shlex
import subprocess
import tempfile
import types

from chaos.hosts import all_cases, scenario, subjects, trial
from chaos.hosts.stage import Failed, Outcome

_SEED = 1


@dataclasses.dataclass
class Planted:
    """`member` is a case, or a scenario file whose first variant runs for `lasts` seconds. `reason` must match the
    error of the case, or a line "check: value; examples" of the scenario's failed checks."""

    bug: str
    member: str
    reason: str
    lasts: float = None
    fault_lasts: float = 8  # At most.

    @property
    def title(self):
        return f"{self.member} must find the bug {self.bug}"

    def play(self, programs):
        with _programs_with(self.bug, pathlib.Path(programs)) as faulty:
            failures = self._failures_of_scenario(faulty) if self.lasts else self._failures_of_case(faulty)
        found = [line for line in failures if re.search(self.reason, line)]
        if not found:
            raise Failed(f"{self.title}: expected a failure like '{self.reason}', got {failures or 'none'}")
        print(f"{self.member} has found {self.bug}: {found[0]}", flush=True)
        return Outcome()

    def _failures_of_case(self, programs):
        try:
            all_cases.ALL[self.member](programs)
        except Failed as failure:
            return str(failure).splitlines()[:1]
        return []

    def _failures_of_scenario(self, programs):
        found = scenario.read(scenario.FOLDER / f"{self.member}.toml")[0]
        found.schedule.drain_within = 10  # Lost messages never arrive.
        # Faults come sooner, and affect the leader, so that a short run finds the bug.
        found.schedule.calm = min(found.schedule.calm, 2)
        for fault in found.faults:
            fault.options.node, fault.options.lasts = "leader", min(fault.options.lasts, self.fault_lasts)
        with subjects.clusters(found, "warren", types.SimpleNamespace(hosts=None, bin=programs)) as (cluster, fresh):
            played = trial.Trial(found, cluster, _SEED, fresh)
            played.run(self.lasts)
        failures = ["; ".join([f"{verdict.check}: {verdict.measured}", *verdict.examples[:3]])
                    for verdict in played.verdicts if not verdict.passed]
        return failures + ([played.trouble] if played.trouble else [])


@contextlib.contextmanager
def _programs_with(bug, programs):
    """Yields a folder with these programs, in which warrend starts with the bug."""
    server = programs / "warrend"
    if "--planted-bug" not in subprocess.run([server, "--help"], capture_output=True, text=True, check=False).stdout:
        raise Failed(f"{server} has no planted bugs; use ./dev chaos planted in Warren's repository")
    with tempfile.TemporaryDirectory(prefix="warren-planted-") as name:
        folder = pathlib.Path(name)
        for path in programs.iterdir():
            if path != server:
                (folder / path.name).symlink_to(path)
        (folder / "warrend").write_text(f'#!/bin/sh\nexec {shlex.quote(str(server))} --planted-bug {bug} "$@"\n')
        (folder / "warrend").chmod(0o755)
        yield folder


ALL = {
    "planted/partitions": Planted("fenced-late", "fenced_before_the_others_act", r"^n0 was fenced .* after"),
    "planted/requests": Planted("request-without-ticket", "a_late_request_changes_nothing", r"^a (late|refused) "),
    "planted/jepsen-rabbitmq": Planted("confirm-before-quorum", "jepsen-rabbitmq/partitions", r"^lost: ", lasts=15),
    "planted/named": Planted("lease-lost-on-attach", "named/rabbitmq-15473", r"^(disordered|duplicated): ", lasts=20),
    "planted/hostile": Planted("unfinished-unlimited", "messages_without_an_end",
                               r"^the memory of n0 has grown|^n0 failed another client.*no confirm"),
    "planted/clock-ignored": Planted("clock-step-ignored", "wall_clocks_are_corrected", r"follow the clock"),
    "planted/clock-forgotten": Planted("clock-correction-forgotten", "wall_clocks_are_corrected",
                                       r"^a step of the clock has deleted messages"),
    "planted/hung-disk": Planted("stalled-leader-stays", "hung-disk", r"^confirm-gap: ", lasts=35, fault_lasts=30),
    "planted/soak": Planted("descriptor-leaked", "soak", r"^growth: .*files of", lasts=60),
    "planted/soak-slowdown": Planted("slower-with-age", "soak", r"^slowdown: \d", lasts=80),
}
