"""What the old version stores for the tests, and the checks that a later version has all of it.

The stored data contain exactly what fill() wrote, so do not change it. Nothing here depends on the date.
"""

import contextlib
import json

from tests.harness.amqp.wire import Value
from tests.harness.definitions import hashed, permissions
from tests.harness.stream_app import StreamApp
from tests.harness.stream_client import u8
from tests.harness.waiting import await_that
from tests.links.stream_user import StreamUser
from tests.standby.clients import ask, bodies_of, numbers, table

# Small segments, so that a few large messages move the earlier entries from the write-ahead log to the store behind it,
# and those of streams to their files.
SETTINGS = {"shards": 2, "warren.storage.segment_size": "5MiB", "warren.storage.segments_kept": 1,
            "warren.storage.reserve": 0, "max_message_size": "200KiB"}
_WORK_QUEUES = ("classic", "quorum")
_LARGE = [b"%04d" % number + bytes(200_000) for number in range(100)]
_PROPERTIES = {"content-type": "text/plain", "correlation-id": "c", "timestamp": 1_700_000_000, "delivery-mode": 2,
               "headers": table({"text": "é", "number": -5, "flag": True})}


def _queue(name, kind, vhost="/", **arguments):
    return {"name": name, "vhost": vhost, "durable": True, "auto_delete": False,
            "arguments": {"x-queue-type": kind} | {f"x-{key.replace('_', '-')}": each for key, each in arguments.items()}}


_DEFINITIONS = {
    "vhosts": [{"name": "shop"}],
    "users": [{"name": "alice", "password_hash": hashed("secret"), "tags": ["monitoring"]}],
    "permissions": [permissions("alice", "shop", configure="^$")],
    "topic_permissions": [{"user": "alice", "vhost": "shop", "exchange": "amq.topic", "write": "^a", "read": "^b"}],
    "exchanges": [{"name": "orders", "vhost": "/", "type": "topic", "durable": True, "auto_delete": False}],
    "queues": [_queue("classic", "classic"), _queue("quorum", "quorum"), _queue("large", "quorum"),
               _queue("priorities", "classic", max_priority=5), _queue("limited", "quorum"),
               _queue("rejecting", "quorum", dead_letter_exchange="", dead_letter_routing_key="dead"),
               _queue("dead", "classic"), _queue("routed", "quorum"), _queue("from", "quorum"), _queue("to", "quorum"),
               _queue("events", "stream"), _queue("archive", "stream"), _queue("private", "quorum", "shop")],
    "bindings": [{"source": "orders", "vhost": "/", "destination": "routed", "destination_type": "queue",
                  "routing_key": "eu.#", "arguments": {}}],
    "policies": [{"name": "short", "vhost": "/", "pattern": "^limited$", "apply-to": "queues", "priority": 1,
                  "definition": {"max-length": 3}}],
    "parameters": [{"component": "shovel", "vhost": "/", "name": "move", "value": {
        "src-uri": "amqp://", "src-queue": "from", "dest-uri": "amqp://", "dest-queue": "to"}}],
    "global_parameters": [{"name": "owner", "value": "the tests"}],
}


def _publish(node, queue, bodies, **properties):
    with contextlib.closing(node.client()) as client:
        client.publish_confirmed(queue, bodies, **properties)


def _get(client, queue):
    """Waits for a message, which remains unacknowledged."""
    return await_that(lambda: (frame := client.ask("basic.get", {"queue": queue})).name == "basic.get-ok" and frame,
                      f"a message in {queue}")


def _await_length(node, queue, length):
    await_that(lambda: {"name": queue, "messages": length} in node.rows("list_queues", "name", "messages"),
               f"{queue} has {length} messages")


def _alice(node):
    return node.client(user="alice", password="secret", vhost="shop")


def fill(node):
    """The node must have SETTINGS and the stream protocol. It restarts once. A client of it still holds messages
    afterwards, so stop the node before check()."""
    (node.folder / "contents.json").write_text(json.dumps(_DEFINITIONS))
    node.ctl("import_definitions", node.folder / "contents.json")
    for queue in _WORK_QUEUES:
        _publish(node, queue, numbers(10), **_PROPERTIES)
    for priority in (1, 5, 3):
        _publish(node, "priorities", [b"%d" % priority], priority=priority)
    _publish(node, "limited", numbers(5))
    _publish(node, "from", numbers(5))
    _publish(node, "rejecting", [b"rejected"])
    _alice(node).publish_confirmed("private", [b"private"])
    client = node.client()
    client.say("basic.reject", {"delivery-tag": _get(client, "rejecting").fields["delivery-tag"], "requeue": False})
    _await_length(node, "dead", 1)
    _await_length(node, "to", 5)
    with StreamUser(node, "events") as user:
        user.publish(numbers(10))
        user.store("reader", 4)
    with contextlib.closing(StreamApp(node)) as app:
        app.declare_publisher(0, "events", "writer")
        app.append(0, 77, _stream_entry(b"10"))
    _publish(node, "large", _LARGE[:2])
    _publish(node, "archive", _LARGE)
    node.stop()
    node.start()

    # These changes are only in the write-ahead log. A consumer acknowledges the odd messages, and holds the even ones.
    client = node.client()
    for queue in _WORK_QUEUES:
        _publish(node, queue, numbers(10, 20), **_PROPERTIES)
        for frame in [_get(client, queue) for _ in range(6)][1::2]:
            client.say("basic.ack", {"delivery-tag": frame.fields["delivery-tag"]})
        _await_length(node, queue, 17)
    with StreamUser(node, "events") as user:
        await_that(user.is_served, "the stream is served")
        user.publish([b"11"])


def _stream_entry(body):
    return (len(body) + 5).to_bytes(4, "big") + b"\x00\x53\x75\xa0" + u8(len(body)) + body


def check(test, node):
    """Checks all contents, and that they still work. Consumes the messages."""
    _check_definitions(test, node)
    _check_queues(test, node)
    _check_stream(test, node)
    client = node.client()
    ask(client, "confirm.select", {})
    for exchange, key, queue in (("orders", "eu.paris", "routed"), ("", "from", "to")):
        client.publish(exchange, key, b"new")
        test.assertEqual(client.next().name, "basic.ack")
        test.assertEqual(_get(node.client(), queue).body, b"new")


def _check_definitions(test, node):
    node.ctl("export_definitions", node.folder / "exported.json")
    exported = json.loads((node.folder / "exported.json").read_text())
    for section, objects in _DEFINITIONS.items():
        for wanted in objects:
            test.assertIn(wanted, [{key: each.get(key) for key in wanted} for each in exported[section]])


def _check_queues(test, node):
    client = node.client()
    for queue in _WORK_QUEUES:
        _publish(node, queue, [b"20"], **_PROPERTIES)
        frames = client.take_all(queue)
        test.assertEqual(bodies_of(frames), numbers(0, 6, 2) + numbers(6, 21))
        test.assertTrue(all(frame.fields["redelivered"] for frame in frames[:3]))
        for frame in frames:
            frame.properties["headers"] = {name: value for name, value in frame.properties["headers"].items()
                                           if name not in ("x-delivery-count", "x-acquired-count")}
            test.assertEqual(frame.properties, _PROPERTIES)
    test.assertTrue(bodies_of(client.take_all("large")) == _LARGE[:2])
    test.assertEqual(bodies_of(client.take_all("priorities")), [b"5", b"3", b"1"])
    test.assertEqual(bodies_of(client.take_all("to")), numbers(5))
    _publish(node, "limited", [b"5"])
    test.assertEqual(bodies_of(client.take_all("limited")), numbers(3, 6))
    test.assertEqual(bodies_of(_alice(node).take_all("private")), [b"private"])
    test.assertEqual(client.take_all("rejecting"), [])
    dead, = client.take_all("dead")
    test.assertEqual((dead.body, dead.properties["headers"]["x-first-death-queue"]), (b"rejected", Value("S", "rejecting")))


def _check_stream(test, node):
    with StreamUser(node, "events") as user, contextlib.closing(StreamApp(node)) as app:
        await_that(user.is_served, "the stream is served")
        app.declare_publisher(0, "events", "writer")
        app.append(0, 77, _stream_entry(b"a duplicate"))
        app.append(0, 78, _stream_entry(b"12"))
        test.assertEqual([(each.offset, each.body) for each in user.read_through(b"12")], list(enumerate(numbers(13))))
        test.assertEqual(user.stored("reader"), 4)
    client = node.client()
    ask(client, "basic.qos", {"prefetch-count": len(_LARGE)})
    ask(client, "basic.consume", {"queue": "archive", "arguments": table({"x-stream-offset": "first"})})
    test.assertTrue([client.next().body for _ in _LARGE] == _LARGE)
