"""After the faults, the operator does what the runbooks and the status of the clusters advise."""

import json
import time

from chaos.hosts.everything import applications
from chaos.hosts.everything.flows import FLOWS
from chaos.hosts.everything.installation import ask
from chaos.hosts.everything.judge import diagnose

_OUTAGES = ("queue_unavailable", "no_majority", "second_cluster", "replaced_site")  # Kinds of findings.


class Recovery:
    """Thread safety: one thread, while no step runs."""

    def __init__(self, operator, chores):
        self._operator, self._installation, self._history = operator, operator.installation, operator.history
        self._chores = list(dict.fromkeys(chores))  # (node or None, words)
        self._saved = None  # The folder of a rejoin, until its messages are restored.
        self._served_at = None
        self._deleted = {}  # Queue -> the excuse for its messages, until it is declared again.

    def obstacle(self):
        """Takes the next step. Returns what is still wrong; None if the service is restored."""
        self._installation.start_stopped_nodes()
        found = (self._repair_members() or self._repair_roles() or self._do_chores() or self._await_nodes()
                 or self._follow_doctor() or self._declare_deleted() or self._restore_saved() or self._return_copies())
        if found:
            self._served_at = None
        return found or self._await_service()

    def _on_active(self, *words):
        return self._operator.attempt(self._operator.random.choice(self._installation.active.nodes), words)

    def _repair_members(self):
        for site in self._installation.sites:
            views = {node: {each["node"] for each in (ask([node], "cluster_status") or {}).get("members", ())}
                     for node in site.nodes}
            member = max(views, key=lambda node: len(views[node]))
            for node, view in views.items():
                if len(views[member]) > 1 and view == {node.member} and node.member not in views[member]:
                    self._operator.attempt(node, ("join_cluster", f"{member.address}:25672", "--for-good"))
            if partial := {node.name: sorted(view) for node, view in views.items() if len(view) != len(site)}:
                return f"these nodes do not know all members: {partial}"
        return None

    def _repair_roles(self):
        statuses = self._installation.statuses()
        for site, status in statuses.items():
            if status.get("role") == "replaced":
                self._saved = self._saved or self._installation.folder / f"rejoin-{time.monotonic_ns()}"
                report = self._operator.attempt(site[0], ("standby", "rejoin", self._saved))
                self._operator.note(json.dumps(report))
        roles = [status.get("role", "unknown") for status in statuses.values()]
        return None if sorted(roles) == ["active", "standby"] else f"the sites have the roles {roles}: {list(statuses.values())}"

    def _do_chores(self):
        self._chores = [(node, words) for node, words in self._chores
                        if (self._operator.attempt(node, words) if node else self._on_active(*words)) is None]
        return f"these commands fail: {[words for _, words in self._chores]}" if self._chores else None

    def _await_nodes(self):
        for node in self._installation.active.nodes:
            if (done := node.attempt("check_running")).returncode != 0:
                if "revive" in done.stderr:
                    self._operator.attempt(node, ("revive",))
                return f"{node.name}: {done.stderr.strip()}"
        return None

    def _restore_saved(self):
        if self._saved and self._saved.exists() and self._on_active("restore", self._saved, "--append") is None:
            return "the messages of the rejoin cannot be restored"
        self._saved = None
        return None

    def _return_copies(self):
        if self._on_active("standby", "check") is None:
            return f"`standby check` fails: {list(self._installation.statuses().values())}"
        for site, status in self._installation.statuses().items():
            copies = status.get("set_aside")
            for copy in filter(lambda each: each["state"] != "comparing", copies or ()):
                force = ["--force"] * (copy["state"] == "unknown")
                if force:
                    self._history.may_double.add(copy["name"])
                # That queue is always full, and a return stops at a full queue.
                words = ("discard", copy["id"]) if copy["name"] == "prices" else ("return", copy["id"], *force)
                if copy["cause"] in ("lost", "missing"):  # Its queue may have been deleted on purpose.
                    self._history.purged.pop(copy["name"], None)
                self._operator.attempt(site[0], ("standby", *words))
            if copies:
                return f"copies are set aside: {copies}"
        return None

    def _follow_doctor(self):
        findings = diagnose(self._installation.active[0])
        if findings is None:
            return "`doctor` does not answer"
        for finding in findings:
            if finding["kind"] == "unfinished_restore":
                self._on_active("restore", "--abort")
            elif finding["severity"] != "critical" or finding["kind"] not in _OUTAGES:
                continue
            elif "resume_voting" in finding["next_step"] and self._resume_voting(finding["name"]):
                pass
            elif "recover_majority" in finding["next_step"] and self._history.gone_back:
                for row in self._on_active("recover_majority", "--for-good") or ():
                    if "delete the queue and declare it again" in row["result"]:
                        self._delete_lost(row["name"])
            return f"`doctor` reports {finding}"
        return None

    def _delete_lost(self, queue):
        """Only a queue that may have a single replica can lose all of them. For any other, the round fails."""
        if queue in FLOWS and not FLOWS[queue].is_replicated and queue not in self._deleted:
            self._deleted[queue] = self._history.excuse("unroutable", [queue], time.time())
        if queue in self._deleted:
            self._on_active("delete_queue", queue)

    def _declare_deleted(self):
        if self._deleted and not applications.declare_all(self._operator, list(self._deleted), were_deleted=True):
            return f"these queues cannot be declared again: {list(self._deleted)}"
        while self._deleted:
            self._deleted.popitem()[1].end()
        return None

    def _resume_voting(self, queue):
        """Returns whether a node has accepted the command."""
        return any(self._operator.attempt(node, ("resume_voting",)) is not None for node in self._installation.active.nodes
                   if any(fields.get("queue") == queue for _, fields in node.entries("group.cannot_vote")))

    def _await_service(self):
        self._served_at = self._served_at or time.time()
        self._operator.sleep(0.5)
        if silent := [queue for queue in FLOWS if self._history.last_confirms.get(queue, (0,))[0] < self._served_at]:
            return f"the publishers of {silent} get no confirms"
        if all(site.is_redundant() for site in self._installation.sites):
            return None
        critical = {node.name: ask([node], "list_critical_queues") for node in self._installation.pair.nodes}
        for node in self._installation.pair.nodes:  # The operator may have removed a replica, also before a switchover.
            self._operator.attempt(node, ("grow", node.name, "even"))
        return f"these nodes are needed for a majority: { {name: rows for name, rows in critical.items() if rows != []} }"
