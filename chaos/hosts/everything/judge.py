"""The rules that a run must keep, apart from its recovery."""

import contextlib
import http.client
import json
import subprocess
import time

from chaos.hosts.everything.flows import FLOWS, SHOVEL
from chaos.hosts.everything.installation import ask

STATUS_SECONDS, CHECK_SECONDS = 60, 30  # A status and a health check may be this old.
# The applications and the operator cause these on purpose, and none of them says that publishers have to wait.
_USUAL_FINDINGS = ("no_consumer", "aging_messages", "growing_queue", "discarded_messages", "connection_churn", "queue_churn",
                   "unroutable_messages", "lost_messages", "unsafe_configuration", "mirrored_queues", "repeated_elections",
                   "alarm_forecast")
_HEALTH_CHECKS = ("alarms", "is-in-service", "ready-to-serve-clients", "virtual-hosts", "threads", "standby",
                  "quorum-queues-without-elected-leaders/all-vhosts", "node-is-quorum-critical")


class Claim:
    """A status that says that all is well, and so promises progress."""

    def __init__(self, name, text, seconds=STATUS_SECONDS):
        self.name, self._text, self._seconds, self._since = name, text, seconds, None

    def judge(self, holds, progress_at, now):
        """Returns a text if the claim has held for too long without progress. `progress_at` maps names to times."""
        self._since = (self._since or now) if holds else None
        stalled = [name for name, at in progress_at.items() if holds and now - max(self._since, at) > self._seconds]
        if not stalled:
            return None
        self._since = None
        return f"{self._text}, but {stalled} made no progress for {self._seconds} s"


def diagnose(node):
    """Returns the findings of `doctor`, whose exit code is not 0 if it has some; None if it does not answer."""
    with contextlib.suppress(subprocess.TimeoutExpired):
        return json.loads(node.attempt("doctor", timeout=10).stdout or "null") if node.is_awake() else None
    return None


def _is_usual(finding):
    """The links in the vhost "/" are those of intrusion.py, which must not run."""
    vhosts = {each.get("vhost") for each in (finding, *(finding.get("others") or ()))}
    return finding["kind"] in _USUAL_FINDINGS or finding["kind"] == "dead_link" and vhosts == {"/"}


def _passes(node, check):
    try:
        return node.is_awake() and node.api("GET", f"/health/checks/{check}").status == 200
    except (OSError, http.client.HTTPException):
        return False


class Watcher:
    """Compares statuses with the clients' progress. Requires that the publishers do not pause."""

    def __init__(self, installation, history):
        self._installation, self._history = installation, history
        self._doctor = Claim("doctor", "`doctor` has only its usual findings")
        self._shovel = Claim("shovel", "the shovel is running")
        self._federation = Claim("federation", "the federation link is running")
        self._checks = Claim("health_checks", "all health checks pass on all nodes", CHECK_SECONDS)

    def look(self):
        nodes, history = self._installation.active.nodes, self._history
        findings = diagnose(nodes[0])
        shovels = ask(nodes, "shovel_status", "name", "state", "blocked_status") or ()
        federation_runs = self._installation.federation_runs()
        is_healthy = all(_passes(node, check) for node in nodes for check in _HEALTH_CHECKS)
        confirmed_at = {queue: history.last_confirms.get(queue, (0,))[0] for queue in FLOWS}
        of_site = {queue: at for queue, at in confirmed_at.items() if FLOWS[queue].link != "in"}
        if self._installation.is_old:  # Their clients are refused until the upgrade is complete.
            of_site = {queue: at for queue, at in of_site.items() if FLOWS[queue].protocol not in ("amqp10", "mqtt")}

        def arrival(queue):
            """A link has nothing to do unless its publisher gets confirms."""
            return {queue: history.arrived_at.get(queue, 0)} if confirmed_at[queue] > time.time() - 5 else {}

        for claim, holds, progress_at in (
                (self._doctor, findings is not None and all(map(_is_usual, findings)), of_site),
                (self._checks, is_healthy, of_site),
                (self._shovel, {"name": SHOVEL, "state": "running", "blocked_status": "running"} in shovels,
                 arrival("exports")),
                (self._federation, federation_runs, arrival("news"))):
            history.claims[claim.name] += bool(holds and progress_at)
            if text := claim.judge(holds and bool(progress_at), progress_at, time.time()):
                history.problems["false_status"].append(text)


def discarded(balance):
    return {row["name"]: int(row.get("discarded") or 0) for row in (balance or {}).get("queues", ())}


def judge_messages(history, discarded_before, balance):
    """Requires: all queues are empty. `balance` is the output of `warrenctl balance`; None if there is no such command."""
    owed = history.owed()
    missing = owed.pop("prices", [])  # Its length limit drops most messages.
    counted = discarded(balance).get("prices", 0) - discarded_before.get("prices", 0)
    if balance and "prices" not in history.gone_back and counted < len(missing):
        history.problems["lost"].append(f"'prices' lacks {len(missing)} messages, and has counted {counted} as discarded")
    for names in owed.values():
        history.problems["lost"] += names
    history.count_excused()
    for row in (balance or {}).get("queues", ()):
        if row["state"] == "counted" and row["in"] != row["out"] + row["present"]:
            history.problems["false_status"].append(f"the balance of '{row['name']}' does not add up: {row}")
    for kind in ("unexpected", "disordered", "duplicated", "unflagged"):
        history.problems[kind] += history.examples[kind]
    for queue, began in history.purged.items():
        history.problems["false_status"] += [
            f"{stream.name(number)} has outlasted a successful purge or deletion"
            for stream, number, _ in history.confirmed_since(history.round_began, began)
            if stream.queue == queue and stream.received_at[number] and queue not in history.gone_back][:1]
    history.problems["duplicated"] += [f"{name} was in its queue twice" for queue, name in history.doubled
                                       if not FLOWS[queue].consumers and queue not in history.may_double]


def judge_definitions(history, definitions):
    text = json.dumps(definitions)
    for unique, (is_present, command) in () if history.has_lost_definitions else history.expected_definitions.items():
        if (unique in text) != is_present:
            history.problems["false_status"].append(f"`{command}` has succeeded without its effect")
