"""The attacks with the protocols for messages. Each function takes a Tenant, and is called again and again."""

import itertools

from chaos.hosts.tenants.hostile import FRAME_MAX, MESSAGE_MAX, VHOST, http_request, method, stream_frame, stream_request
from tests.harness import amqp10, mqtt
from tests.harness.amqp import wire
from tests.harness.amqp.wire import Value
from tests.harness.stream_app import entry
from tests.harness.stream_client import FIRST, u8, u16, u64

_BODY = bytes(MESSAGE_MAX)
_TABLE = {"padding": "p" * 120_000}  # It almost fills a frame.
_DECLARE_OK = b"\0\x32\0\x0b"
_QUORUM = {"x-queue-type": "quorum"}


def _table(fields):
    return {name: Value({str: "S", bool: "t", int: "l"}[type(each)], each) for name, each in fields.items()}


def _queue(name, arguments, durable=True):
    return method("queue.declare", {"queue": name, "durable": durable, "arguments": _table(arguments)})


def _bind(queue, exchange, key="", arguments=None):
    return method("queue.bind", {"queue": queue, "exchange": exchange, "routing-key": key,
                                 "arguments": _table(arguments or {})})


def _fan_out(exchange, count):
    queues = [f"{exchange}-{number}" for number in range(count)]
    return (method("exchange.declare", {"exchange": exchange, "type": "fanout", "durable": True})
            + b"".join(_queue(name, _QUORUM) + _bind(name, exchange) for name in queues))


def _message(key, body, exchange="", headers=None, channel=1):
    return (method("basic.publish", {"exchange": exchange, "routing-key": key}, channel)
            + wire.content_frames(channel, {"delivery-mode": 2, "headers": _table(headers or {})}, body, FRAME_MAX))


def _flood(peer, frames, times, reads=True):
    for _ in range(times):
        peer.send(frames, reads=reads)


# ---- AMQP 0-9-1


def largest_messages(tenant):
    for name, arguments, durable, confirms in (("replicated", _QUORUM, True, True),
                                               ("in-memory", {"x-queue-type": "classic"}, False, False)):
        peer = tenant.amqp()
        peer.send(_queue(name, arguments, durable), method("confirm.select") * confirms)
        _flood(peer, _message(name, _BODY), 10)


def most_messages(tenant):
    peer = tenant.amqp()
    peer.send(_fan_out("many", 20))
    _flood(peer, _message("", bytes(100), "many") * 1000, 20)


def headers_without_bodies(tenant):
    peer = tenant.amqp()
    peer.send(_queue("headers", _QUORUM | {"x-max-length-bytes": 1000}))
    _flood(peer, _message("headers", b"", headers=_TABLE), 200)


def delayed_messages(tenant):
    peer = tenant.amqp()
    peer.send(method("exchange.declare", {"exchange": "later", "type": "x-delayed-message", "durable": True,
                                          "arguments": _table({"x-delayed-type": "fanout"})}),
              _queue("delayed", _QUORUM | {"x-max-length-bytes": MESSAGE_MAX}), _bind("delayed", "later"))
    _flood(peer, _message("", _BODY, "later", {"x-delay": 10**9}), 10)


def dead_letters_that_multiply(tenant):
    peer = tenant.amqp()
    peer.send(_fan_out("dead", 10), _queue("dying", _QUORUM | {"x-message-ttl": 0, "x-dead-letter-exchange": "dead"}))
    _flood(peer, _message("dying", bytes(200_000)), 100)


def consumers_that_never_read(tenant):
    for name, kind, arguments in (("unacked", "quorum", {}), ("replayed", "stream", {"x-stream-offset": "first"})):
        peer = tenant.amqp()
        peer.send(_queue(name, {"x-queue-type": kind}), method("basic.qos", {"prefetch-count": 65535}),
                  method("basic.consume", {"queue": name, "arguments": _table(arguments)}))
        _flood(peer, _message(name, _BODY), 2, reads=False)


def messages_without_an_end(tenant):
    peer = tenant.amqp()
    for channel in range(2, 12):
        last_frame = MESSAGE_MAX % (FRAME_MAX - 8) + 8
        peer.send(method("channel.open", channel=channel), _message("nowhere", _BODY, channel=channel)[:-last_frame])


def transactions_without_an_end(tenant):
    peer = tenant.amqp()
    peer.send(_queue("uncommitted", _QUORUM), method("tx.select"))
    _flood(peer, _message("uncommitted", _BODY), 10)


def most_channels_and_consumers(tenant):
    peer = tenant.amqp()
    peer.send(_queue("idle", _QUORUM), reads=False)
    peer.expect(_DECLARE_OK)
    for channel in range(2, 2048):
        arguments = _table(_TABLE if channel % 10 == 0 else {})
        peer.send(method("channel.open", channel=channel),
                  method("basic.consume", {"queue": "idle", "arguments": arguments}, channel))


def most_small_consumers(tenant):
    """They cost little, but make long lists."""
    peer = tenant.amqp()
    peer.send(_queue("invoices", _QUORUM), reads=False)
    for channel in range(2, 2048):
        peer.send(method("channel.open", channel=channel), method("basic.consume", {"queue": "invoices"}, channel))


def most_connections(tenant):
    for _ in range(20):
        tenant.hold(5672).send(wire.PROTOCOL_HEADER)  # This handshake never ends.
        tenant.amqp()


def largest_definitions(tenant):
    peer = tenant.amqp()
    peer.send(_queue("bound", _QUORUM))
    for _ in range(20):
        peer.send(_bind("bound", "amq.headers", tenant.new_name(), _TABLE), reads=False)
        peer.expect(method("queue.bind-ok"))


def most_queues(tenant):
    peer = tenant.amqp()
    for number in range(50):
        name = tenant.new_name()
        peer.send(_queue(name, _QUORUM), method("queue.delete", {"queue": name}) * (number % 2), reads=False)
        peer.expect(_DECLARE_OK)


# ---- Patterns


def slowest_policies(tenant):
    """Each exchange gets the name that is slowest to compare and is still accepted. The pattern matches none of them."""
    def put_policy(query=""):
        tenant.api("PUT", f"/policies/{VHOST}/slow{query}",
                   {"pattern": "(?=a)a*?(?=b)", "definition": {"alternate-exchange": tenant.new_name()}})

    put_policy()
    length = 200
    for _ in range(100):
        if tenant.api("PUT", f"/exchanges/{VHOST}/{'a' * length}!{tenant.new_name()}", {"type": "fanout"}) == 400:
            length = length * 4 // 5
    put_policy("?dry_run=true")


def slowest_upstream_patterns(tenant):
    tenant.api("PUT", f"/policies/{VHOST}/upstreams",
               {"pattern": "^amq.direct$", "definition": {"federation-upstream-pattern": "^(?!x)(a+)+$"}})
    for _ in range(10):
        tenant.api("PUT", f"/parameters/federation-upstream/{VHOST}/{'a' * 40}!{tenant.new_name()}",
                   {"value": {"uri": "amqp://127.0.0.1:1"}})


# ---- Links and redrives


def links(tenant):
    """One shovel multiplies messages in a circle. The others are as large as possible."""
    local = f"amqp:///{VHOST}"
    tenant.amqp().send(_fan_out("circle", 2), _message("", _BODY, "circle"))
    shovel = {"src-uri": local, "src-queue": "circle-0", "dest-uri": local, "dest-exchange": "circle"}
    tenant.api("PUT", f"/parameters/shovel/{VHOST}/circle", {"value": shovel})
    tenant.api("PUT", f"/policies/{VHOST}/federated", {"pattern": "^circle", "definition": {"federation-upstream-set": "all"}})
    for uris in (90_000, 1000, 1):
        tenant.api("PUT", f"/parameters/shovel/{VHOST}/{tenant.new_name()}",
                   {"value": shovel | {"dest-uri": ["amqp://127.0.0.1:1"] * uris, "workers": 64, "paused": uris > 1}})
        tenant.api("PUT", f"/parameters/federation-upstream/{VHOST}/{tenant.new_name()}",
                   {"value": {"uri": ["amqp://127.0.0.1:1"] * uris}})


def slowest_redrives(tenant):
    """A redrive waits for the single active consumer, which never acknowledges."""
    peer, name = tenant.amqp(), tenant.new_name()
    peer.send(_queue(name, {"x-queue-type": "classic", "x-single-active-consumer": True, "x-expires": 30_000}),
              _message(name, b"") * 2, method("basic.qos", {"prefetch-count": 1}), method("basic.consume", {"queue": name}),
              reads=False)
    peer.expect(b"\0\x3c\0\x3c")  # basic.deliver
    for _ in range(20):
        tenant.hold(15672).send(http_request("POST", f"/queues/{VHOST}/{name}/redrive", b'{"rate": 1}'))


# ---- AMQP 1.0


def amqp10_values_and_unfinished_messages(tenant):
    peer = tenant.amqp10()
    values = amqp10.encode(amqp10.Described(0x77, amqp10.Encoded(amqp10.encode([None] * 100_000))))
    peer.send(amqp10.attach(0, "/queue/amqp10", False), *(amqp10.transfer(0, number, values) for number in range(100)))
    peer = tenant.amqp10()
    for handle in range(256):
        peer.send(amqp10.attach(handle, "/queue/amqp10", False), *[amqp10.transfer(handle, handle, bytes(100_000), True)] * 4)


def amqp10_filters_and_drains(tenant):
    _with_stream(tenant)
    condition = amqp10.Described("amqp:sql-filter", " OR ".join(["p.subject LIKE '%a%a%a%a%b'"] * 45))
    filters = {amqp10.Symbol("sql-filter"): condition,
               amqp10.Symbol("first"): amqp10.Described("rabbitmq:stream-offset-spec", "first")}
    peer = tenant.amqp10()
    peer.send(amqp10.attach(0, "/queues/log", False), *(amqp10.transfer(0, number, amqp10.encode(
        amqp10.Described(amqp10.PROPERTIES, [None, None, None, "a" * 60_000])) + amqp10.durable(b"")[-8:]) for number in range(50)))
    for handle in range(1, 256):
        peer.send(amqp10.attach(handle, "/queues/log", True, filters=filters),
                  *[amqp10.frame(amqp10.FLOW, [0, 100_000, 50, 100_000, handle, 0, 1000, None, True, True])] * 20)


# ---- MQTT


def mqtt_sessions_wills_and_retained_messages(tenant):
    for _ in range(5):
        name = tenant.new_name()
        peer = tenant.mqtt(name.ljust(4000, "i"), will=bytes(50_000))
        peer.send(*(mqtt.packet("PUBLISH", mqtt.string(f"{name}/{number}") + bytes(200_000), flags=1) for number in range(10)))


def mqtt_filters_and_unreleased_messages(tenant):
    peer = tenant.mqtt("filters", will=b"")
    peer.send(mqtt.packet("SUBSCRIBE", b"\0\1" + b"".join(mqtt.string(f"+/{number}/#") + b"\2" for number in range(50))))
    peer.send(*(mqtt.packet("PUBLISH", mqtt.string("a/1") + number.to_bytes(2), flags=4) for number in range(1, 2000)), reads=False)


# ---- STOMP and the stream protocol


def _stomp(tenant, over_websocket):
    send = b"SEND\ndestination:/queue/stomp\n%scontent-length:%d\n\n%s\0"
    _flood(tenant.stomp(over_websocket), send % (b"", len(_BODY), _BODY), 5)
    peer = tenant.stomp(over_websocket)
    peer.send(b"BEGIN\ntransaction:t\n\n\0")
    _flood(peer, send % (b"transaction:t\n", len(_BODY), _BODY), 5)
    tenant.stomp(over_websocket).send(
        *(b"SUBSCRIBE\nid:%d\nack:client\ndestination:/queue/stomp\n\n\0" % number for number in range(500)))
    tenant.stomp(over_websocket).send((send % (b"", len(_BODY), _BODY))[:-10])


def stomp(tenant):
    _stomp(tenant, over_websocket=False)


def stomp_over_websocket(tenant):
    _stomp(tenant, over_websocket=True)


def _with_stream(tenant):
    """A segment is deleted only as a whole, so the stream's limit has no effect."""
    peer = tenant.stream()
    peer.send(stream_request("create", "log", {"max-length-bytes": "1000000", "stream-max-segment-size-bytes": "3000000000"}),
              reads=False)
    peer.expect(b"\x80\x0d\0\1")
    return peer


def largest_stream_messages(tenant):
    peer, ids = _with_stream(tenant), itertools.count()
    peer.send(stream_request("declare_publisher", u8(1), "", "log"))
    for size, count in ((1_000_000, 1), (10, 2000)) * 10:
        peer.send(stream_frame("publish", u8(1), [u64(next(ids)) + entry(bytes(size)) for _ in range(count)]))


def largest_stream_subscriptions(tenant):
    peer = _with_stream(tenant)
    filters = {f"filter.{number}": f"{number:04}" + "f" * 1000 for number in range(120)}
    for number in range(256):
        peer.send(stream_request("subscribe", u8(number), "log", FIRST, u16(1000), filters if number % 2 else {}), reads=False)


ALL = (largest_messages, most_messages, headers_without_bodies, delayed_messages, dead_letters_that_multiply,
       consumers_that_never_read, messages_without_an_end, transactions_without_an_end, most_channels_and_consumers,
       most_small_consumers, most_connections, largest_definitions, most_queues, slowest_policies,
       slowest_upstream_patterns, links, slowest_redrives, stomp, stomp_over_websocket, largest_stream_messages,
       largest_stream_subscriptions, amqp10_values_and_unfinished_messages, amqp10_filters_and_drains,
       mqtt_sessions_wills_and_retained_messages, mqtt_filters_and_unreleased_messages)
