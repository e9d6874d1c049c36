"""Decides whether a cluster has recovered from a fault; see checks/unrecovered.py."""


class Recovery:
    """`since` is the end of the fault."""

    def __init__(self, cluster, load, record, since):
        self._cluster, self._load, self._record, self._since = cluster, load, record, since
        self._targets = {}  # Queue -> the end of its longest log at some time after the fault.

    def obstacle(self):
        """Returns what the cluster still lacks; None if it has recovered."""
        if absent := [f"{node.name} is {state}" for node in self._cluster.nodes if (state := node.state()) != "serving"]:
            return ", ".join(absent)
        if silent := [route for route in self._load.routes if not self._record.is_confirmed_since(route, self._since)]:
            return f"no confirm on {', '.join(silent)}"
        if lagging := [lag for queue, ends in self._cluster.log_ends(self._load.queues) if (lag := self._lag(queue, ends))]:
            return "; ".join(lagging)
        return None if self._cluster.is_redundant() else "some node is needed for a majority"

    def _lag(self, queue, ends):
        if not ends:
            return f"'{queue}' lacks a leader or a voting replica"
        # The logs keep growing, so a replica that is a little behind never equals the leader.
        target = self._targets.setdefault(queue, max(ends.values()))
        return f"not all replicas of '{queue}' have reached index {target}: {ends}" if min(ends.values()) < target else None
