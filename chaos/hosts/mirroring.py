"""The policy that mirrors the classic queues of the loads, with the commands of Warren and of RabbitMQ 3."""

import contextlib
import json
import subprocess
import time

MARK = "mirrored"  # The names of the queues contain it.
ALL = {"ha-mode": "all"}

_POLICY = "chaos-mirrored"
_RETRY = 0.3


def is_used(scenario):
    return any(getattr(load.options, "type", None) == MARK for load in scenario.loads)


def set_policy(nodes, mode, timeout):
    """Sets the policy with the keys of `mode`, or clears it if that is None. Returns whether a node has done it."""
    if mode is None:
        return _on_any(nodes, lambda node: node.operate("clear_policy", _POLICY) or _lacks_policy(node), timeout)
    words = ("set_policy", _POLICY, f"^chaos-.*-{MARK}-", json.dumps({**mode, "ha-sync-mode": "automatic"}),
             "--apply-to", "queues")
    return _on_any(nodes, lambda node: node.operate(*words), timeout)


def await_mirrors(nodes, timeout):
    """Returns whether each queue has got a synchronised mirror on all other nodes, or on two in a larger cluster."""
    def has_mirrors(node):
        rows = [row for row in node.rows("list_queues", "name", "synchronised_slave_pids") or []
                if f"-{MARK}-" in row["name"]]
        return rows and all(len(row["synchronised_slave_pids"] or []) >= min(len(nodes) - 1, 2) for row in rows)

    return _on_any(nodes, has_mirrors, timeout)


def _lacks_policy(node):
    """A command that has failed may still have had its effect."""
    rows = node.rows("list_policies")
    return rows is not None and all(row["name"] != _POLICY for row in rows)


def _on_any(nodes, succeeds, timeout):
    end = time.monotonic() + timeout
    while time.monotonic() < end:
        for node in nodes:
            with contextlib.suppress(subprocess.TimeoutExpired):
                if node.serves() and succeeds(node):
                    return True
        time.sleep(_RETRY)
    return False
