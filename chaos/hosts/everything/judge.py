"""The rules that a run must keep, apart from its recovery."""

import json
import time

from chaos.hosts.everything.flows import FLOWS, SHOVEL
from chaos.hosts.everything.installation import ask

_PROMISE_SECONDS = 60  # A status may be this old.


class Claim:
    """A status that says that all is well, and so promises progress."""

    def __init__(self, text):
        self._text, self._since = text, None

    def judge(self, holds, progress_at, now):
        """Returns a text if the claim has held for too long without progress. `progress_at` maps names to times."""
        self._since = (self._since or now) if holds else None
        stalled = [name for name, at in progress_at.items() if holds and now - max(self._since, at) > _PROMISE_SECONDS]
        if not stalled:
            return None
        self._since = None
        return f"{self._text}, but {stalled} made no progress for {_PROMISE_SECONDS} s"


class Watcher:
    """Compares statuses with the clients' progress. Requires that the publishers do not pause."""

    def __init__(self, installation, history):
        self._installation, self._history = installation, history
        self._doctor, self._shovel, self._federation = map(
            Claim, ("`doctor` has no finding", "the shovel is running", "the federation link is running"))

    def look(self):
        nodes, history = self._installation.active.nodes, self._history
        findings = ask(nodes[:1], "doctor")
        shovels = ask(nodes, "shovel_status", "name", "state", "blocked_status") or ()
        links = ask(nodes, "federation_status", "status")
        confirmed_at = {queue: history.last_confirms.get(queue, (0,))[0] for queue in FLOWS}

        def arrival(queue):
            """A link has nothing to do unless its publisher gets confirms."""
            return {queue: history.arrived_at.get(queue, 0)} if confirmed_at[queue] > time.time() - 5 else {}

        for claim, holds, progress_at in (
                (self._doctor, findings is not None and all(each["kind"] != "missing_data" for each in findings),
                 {queue: at for queue, at in confirmed_at.items() if FLOWS[queue].link != "in"}),
                (self._shovel, {"name": SHOVEL, "state": "running", "blocked_status": "running"} in shovels,
                 arrival("exports")),
                (self._federation, links == [{"status": "running"}], arrival("news"))):
            if text := claim.judge(holds and bool(progress_at), progress_at, time.time()):
                history.problems["false_status"].append(text)


def discarded(balance):
    return {row["name"]: int(row.get("discarded") or 0) for row in (balance or {}).get("queues", ())}


def judge_messages(history, discarded_before, balance):
    """Requires: all queues are empty. `balance` is the output of `warrenctl balance`; None if there is no such command."""
    owed = history.owed()
    missing = owed.pop("prices", [])  # Its length limit drops most messages.
    counted = discarded(balance).get("prices", 0) - discarded_before.get("prices", 0)
    if balance and not history.has_gone_back and counted < len(missing):
        history.problems["lost"].append(f"'prices' lacks {len(missing)} messages, and has counted {counted} as discarded")
    for names in owed.values():
        history.problems["lost"] += names
    history.count_excused()
    for row in (balance or {}).get("queues", ()):
        if row["state"] == "counted" and row["in"] != row["out"] + row["present"]:
            history.problems["false_status"].append(f"the balance of '{row['name']}' does not add up: {row}")
    for kind in ("unexpected",) if history.has_gone_back else ("unexpected", "disordered", "duplicated", "unflagged"):
        history.problems[kind] += history.examples[kind]
    if not history.may_double:
        history.problems["duplicated"] += [f"{name} was in its queue twice" for queue, name in history.repeated
                                           if not FLOWS[queue].consumers]


def judge_definitions(history, definitions):
    text = json.dumps(definitions)
    for unique, (is_present, command) in () if history.has_gone_back else history.expected_definitions.items():
        if (unique in text) != is_present:
            history.problems["false_status"].append(f"`{command}` has succeeded without its effect")
