"""Requests that change a queue or the catalog, and that arrive late or get no answer."""

import concurrent.futures
import contextlib
import time

from chaos.hosts.stage import Failed, case
from tests.harness import http_client

_DELAY = 3  # Seconds. A node suspects its peer sooner, and repeats its requests through a third node.
_BINDING = {"queue": "bound", "exchange": "amq.direct", "routing-key": "key"}
_UNKNOWN = "the outcome is unknown"


def _expect(frame, name):
    if frame is None or frame.name != name:
        raise Failed(f"expected {name}, got {frame}")
    return frame.fields


def _count(client, queue):
    """Returns the number of messages; None if the queue does not exist."""
    frame = client.ask("queue.declare", {"queue": queue, "passive": True})
    return None if frame and frame.name == "channel.close" else _expect(frame, "queue.declare-ok")["message-count"]


@case(nodes=3)
def a_late_request_changes_nothing(stage):
    """The first copies of a purge, a refused deletion and an unbinding arrive seconds after their answers."""
    with contextlib.ExitStack() as stack:
        home, publisher, purger, deleter, unbinder = (
            stack.enter_context(contextlib.closing(stage.cluster[number].client())) for number in (0, 0, 2, 2, 2))
        for queue in ("purged", "kept", "bound"):
            _expect(home.ask("queue.declare", {"queue": queue, "durable": True}), "queue.declare-ok")
        _expect(home.ask("queue.bind", _BINDING), "queue.bind-ok")
        home.publish_confirmed("kept", [b"old"])
        with stage.cluster.network.bad([(2, 0)], delay=_DELAY):
            purger.say("queue.purge", {"queue": "purged"})
            deleter.say("queue.delete", {"queue": "kept", "if-empty": True})
            unbinder.say("queue.unbind", _BINDING)
            _expect(purger.next(40), "queue.purge-ok")
            publisher.publish_confirmed("purged", [b"new"] * 10)
            _expect(deleter.next(40), "channel.close")
            _expect(home.ask("queue.purge", {"queue": "kept"}), "queue.purge-ok")
            _expect(unbinder.next(40), "queue.unbind-ok")
            _expect(home.ask("queue.bind", _BINDING), "queue.bind-ok")
            time.sleep(2 * _DELAY)  # The late copies arrive, and nothing must happen.
        keys = [row["routing_key"] for row in stage.cluster[0].ctl("list_bindings", "routing_key")]
        faults = {"a late purge has deleted confirmed messages": _count(home, "purged") != 10,
                  "a refused deletion has deleted its queue": _count(home, "kept") is None,
                  "a late unbinding has removed a new binding": "key" not in keys}
        if any(faults.values()):
            raise Failed("; ".join(text for text, has_happened in faults.items() if has_happened))


@case(nodes=3)
def a_change_without_an_answer_has_an_unknown_outcome(stage):
    """A queue has lost its majority, so requests to it end after 30 seconds."""
    node = stage.cluster[0]
    arguments = {"x-queue-type": "quorum", "x-quorum-initial-group-size": 2}
    if node.api("PUT", "/queues/%2F/q", {"durable": True, "arguments": arguments}).status != 201:
        raise Failed("the queue was not declared")
    members = {row["Node Name"] for row in node.ctl("quorum_status", "q")}
    other = next(each for each in stage.cluster.nodes[1:] if f"warren@{each.name}" in members)
    other.kill()

    def by_amqp(method, fields):
        with contextlib.closing(node.client()) as client:
            client.say(method, {"queue": "q", **fields})
            return str(client.next(60, channel=0))

    def by_http():
        answer = http_client.request(15672, "/api/queues/%2F/q/contents", "DELETE", host=node.address, seconds=60,
                                     login=(node.server.user, node.server.password))
        return answer.body.decode() if answer.status == 503 else f"status {answer.status}"

    with concurrent.futures.ThreadPoolExecutor(5) as threads:
        answers = {"queue.purge": threads.submit(by_amqp, "queue.purge", {}),
                   "queue.delete": threads.submit(by_amqp, "queue.delete", {"if-empty": True}),
                   "HTTP": threads.submit(by_http),
                   "warrenctl": threads.submit(lambda: node.attempt("purge_queue", "q", timeout=60).stderr),
                   "warrenctl --timeout": threads.submit(lambda: node.attempt("purge_queue", "q", timeout=10).stderr)}
    other.start()
    wrong = {name: answer.result() for name, answer in answers.items() if _UNKNOWN not in answer.result()}
    if wrong:
        raise Failed(f"these answers do not say that {_UNKNOWN}: {wrong}")
