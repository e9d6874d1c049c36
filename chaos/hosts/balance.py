"""Compares the balances that the broker reports for its queues with the history of the clients."""

import collections
import contextlib
import dataclasses
import http.client
import json

_PROTOCOL = 11  # The version of the protocol between nodes from which queues count their messages.


@dataclasses.dataclass
class History:
    """Numbers of the messages that were published to one queue."""

    goes_to: str  # The queue in which consumers receive them: the same one, or its dead-letter queue.
    sent: int = 0
    stored: int = 0  # Confirmed or received.
    received: int = 0  # Each of them is acknowledged in the end.
    deliveries: int = 0  # Includes repetitions.
    resent: int = 0  # Further copies, which the queue must drop as duplicates.


def why_unavailable(cluster):
    """Returns why the balances of a new cluster will not match the clients' history; None if they must."""
    if cluster.subject != "Warren":
        return "this is not a cluster of Warren that warren-chaos has started"
    if len(cluster.clusters) > 1:
        return "clients do not see the messages that links publish and acknowledge"
    status = cluster.nodes[0].ctl("cluster_status")
    if status is not None and int(status.get("protocol", 0)) < _PROTOCOL:
        return f"the nodes began with a protocol version below {_PROTOCOL}, which has no balances"
    return None


def fetch(nodes):
    """Returns {queue: its balance}; {} if no node answers."""
    for node in nodes:
        with contextlib.suppress(OSError, http.client.HTTPException):
            if (answer := node.api("GET", "/balance/%2F")).status == 200:
                return {row["name"]: row for row in json.loads(answer.body)["queues"]}
    return {}


def compare(histories, rows, streams=()):
    """Returns the number of messages that are not accounted for, and a line for each contradiction.

    `histories` and `rows` map the names of queues to their History and to their row of GET /api/balance/VHOST. The
    queues must be drained. A wrong number contradicts several others, so only the largest error of a queue counts."""
    errors, lines = collections.Counter(), []
    for source, history in histories.items():
        for queue in sorted({source, history.goes_to}):
            row = rows.get(queue, {"state": "missing"})
            if row["state"] != "counted":
                errors[queue] = history.stored
                lines += [f"the balance of '{queue}' is {row['state']}"] * (history.stored > 0)
                continue
            rules = (_of_stream if queue in streams else _of_queue if source == history.goes_to else
                     _of_source if queue == source else _of_target)
            for name, counted, least, most in (*_sums(row), *rules(history, row)):
                if (error := max(least - counted, counted - most)) > 0:
                    errors[queue] = max(errors[queue], error)
                    expected = f"{least:,}" if least == most else f"{least:,} to {most:,}"
                    lines.append(f"'{queue}' counts {counted:,} messages as {name}, instead of {expected}")
    return sum(errors.values()), lines


# The following functions yield (name, the broker's number, its minimum, its maximum).

def _exactly(name, counted, expected):
    return name, counted, expected, expected


def _sums(row):
    yield _exactly("in", row["in"], sum(row["arrivals"].values()))
    yield _exactly("out", row["out"], sum(row["departures"].values()))
    yield _exactly("out or present", row["out"] + row["present"], row["in"])


def _only(row, group, *names):
    for name, counted in row[group].items():
        if name not in names:
            yield _exactly(name, counted, 0)


def _of_stream(history, row):
    yield _exactly("published", row["arrivals"]["published"], history.received)
    yield from _only(row, "departures")


def _published(history, row):
    duplicates = min(row["departures"].get("duplicate", 0), history.resent)
    yield "published", row["arrivals"]["published"] - duplicates, history.stored, history.sent
    yield "stored", row["in"] - row["departures"]["refused"] - duplicates, history.stored, history.sent
    yield from _only(row, "arrivals", "published")


def _of_queue(history, row):
    yield from _published(history, row)
    # Clients cannot see how often a delivery has failed.
    acknowledged, dead = row["departures"]["acknowledged"], row["departures"]["delivery_limit"]
    yield "acknowledged", acknowledged, history.received - dead, history.received
    yield "duplicate", row["departures"].get("duplicate", 0), 0, history.resent
    yield from _only(row, "departures", "acknowledged", "refused", "delivery_limit", "duplicate")
    yield _exactly("discarded", row["discarded"], dead)


def _of_source(history, row):
    yield from _published(history, row)
    yield _exactly("expired", row["departures"]["expired"], history.received)
    yield from _only(row, "departures", "expired", "refused")
    yield _exactly("dead_lettered", row["fates"]["dead_lettered"], history.received)
    yield from _only(row, "fates", "dead_lettered")


def _of_target(history, row):
    """A dead letter may arrive more than once."""
    yield from _only(row, "arrivals", "dead_letter")
    yield "acknowledged", row["departures"]["acknowledged"], history.received, history.deliveries
    yield from _only(row, "departures", "acknowledged", "duplicate")
