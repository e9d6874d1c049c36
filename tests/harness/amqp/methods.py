"""The methods of AMQP 0-9-1 with RabbitMQ's extensions, as a compact table.

Each line is a class with its id, or, if indented, a method: its id, its name, `+content` if it has
content, and its arguments as `field:type`. Consecutive bits share an octet. wire.py uses this table
to encode and decode.
"""

import dataclasses

_TABLE = """
connection 10
  10 start          version-major:octet version-minor:octet server-properties:table mechanisms:longstr locales:longstr
  11 start-ok       client-properties:table mechanism:shortstr response:longstr locale:shortstr
  20 secure         challenge:longstr
  21 secure-ok      response:longstr
  30 tune           channel-max:short frame-max:long heartbeat:short
  31 tune-ok        channel-max:short frame-max:long heartbeat:short
  40 open           virtual-host:shortstr capabilities:shortstr insist:bit
  41 open-ok        known-hosts:shortstr
  50 close          reply-code:short reply-text:shortstr class-id:short method-id:short
  51 close-ok
  60 blocked        reason:shortstr
  61 unblocked
  70 update-secret  new-secret:longstr reason:shortstr
  71 update-secret-ok
channel 20
  10 open           out-of-band:shortstr
  11 open-ok        channel-id:longstr
  20 flow           active:bit
  21 flow-ok        active:bit
  40 close          reply-code:short reply-text:shortstr class-id:short method-id:short
  41 close-ok
access 30
  10 request        realm:shortstr exclusive:bit passive:bit active:bit write:bit read:bit
  11 request-ok     ticket:short
exchange 40
  10 declare        ticket:short exchange:shortstr type:shortstr passive:bit durable:bit auto-delete:bit internal:bit nowait:bit arguments:table
  11 declare-ok
  20 delete         ticket:short exchange:shortstr if-unused:bit nowait:bit
  21 delete-ok
  30 bind           ticket:short destination:shortstr source:shortstr routing-key:shortstr nowait:bit arguments:table
  31 bind-ok
  40 unbind         ticket:short destination:shortstr source:shortstr routing-key:shortstr nowait:bit arguments:table
  51 unbind-ok
queue 50
  10 declare        ticket:short queue:shortstr passive:bit durable:bit exclusive:bit auto-delete:bit nowait:bit arguments:table
  11 declare-ok     queue:shortstr message-count:long consumer-count:long
  20 bind           ticket:short queue:shortstr exchange:shortstr routing-key:shortstr nowait:bit arguments:table
  21 bind-ok
  30 purge          ticket:short queue:shortstr nowait:bit
  31 purge-ok       message-count:long
  40 delete         ticket:short queue:shortstr if-unused:bit if-empty:bit nowait:bit
  41 delete-ok      message-count:long
  50 unbind         ticket:short queue:shortstr exchange:shortstr routing-key:shortstr arguments:table
  51 unbind-ok
basic 60
  10 qos            prefetch-size:long prefetch-count:short global:bit
  11 qos-ok
  20 consume        ticket:short queue:shortstr consumer-tag:shortstr no-local:bit no-ack:bit exclusive:bit nowait:bit arguments:table
  21 consume-ok     consumer-tag:shortstr
  30 cancel         consumer-tag:shortstr nowait:bit
  31 cancel-ok      consumer-tag:shortstr
  40 publish +content      ticket:short exchange:shortstr routing-key:shortstr mandatory:bit immediate:bit
  50 return +content       reply-code:short reply-text:shortstr exchange:shortstr routing-key:shortstr
  60 deliver +content      consumer-tag:shortstr delivery-tag:longlong redelivered:bit exchange:shortstr routing-key:shortstr
  70 get            ticket:short queue:shortstr no-ack:bit
  71 get-ok +content       delivery-tag:longlong redelivered:bit exchange:shortstr routing-key:shortstr message-count:long
  72 get-empty      cluster-id:shortstr
  80 ack            delivery-tag:longlong multiple:bit
  90 reject         delivery-tag:longlong requeue:bit
  100 recover-async requeue:bit
  110 recover       requeue:bit
  111 recover-ok
  120 nack          delivery-tag:longlong multiple:bit requeue:bit
confirm 85
  10 select         nowait:bit
  11 select-ok
tx 90
  10 select
  11 select-ok
  20 commit
  21 commit-ok
  30 rollback
  31 rollback-ok
"""

# The content properties of the class basic, starting with the highest flag bit.
PROPERTIES = (
    ("content-type", "shortstr"),
    ("content-encoding", "shortstr"),
    ("headers", "table"),
    ("delivery-mode", "octet"),
    ("priority", "octet"),
    ("correlation-id", "shortstr"),
    ("reply-to", "shortstr"),
    ("expiration", "shortstr"),
    ("message-id", "shortstr"),
    ("timestamp", "longlong"),
    ("type", "shortstr"),
    ("user-id", "shortstr"),
    ("app-id", "shortstr"),
    ("cluster-id", "shortstr"),
)

# The server decides whether an error closes the connection or only the channel. Every reply text
# starts with the name of its code.
REPLY_NAMES = {
    311: "CONTENT_TOO_LARGE",
    312: "NO_ROUTE",
    313: "NO_CONSUMERS",
    320: "CONNECTION_FORCED",
    402: "INVALID_PATH",
    403: "ACCESS_REFUSED",
    404: "NOT_FOUND",
    405: "RESOURCE_LOCKED",
    406: "PRECONDITION_FAILED",
    501: "FRAME_ERROR",
    502: "SYNTAX_ERROR",
    503: "COMMAND_INVALID",
    504: "CHANNEL_ERROR",
    505: "UNEXPECTED_FRAME",
    506: "RESOURCE_ERROR",
    530: "NOT_ALLOWED",
    540: "NOT_IMPLEMENTED",
    541: "INTERNAL_ERROR",
}


@dataclasses.dataclass(frozen=True)
class Method:
    name: str  # For example queue.declare
    class_id: int
    method_id: int
    has_content: bool
    fields: tuple  # (name, type) of each


def _read(table):
    class_name, class_id = "", 0
    for line in table.strip().split("\n"):
        words = line.split()
        if not line.startswith(" "):
            class_name, class_id = words[0], int(words[1])
            continue
        content = "+content" in words
        fields = tuple(tuple(word.split(":")) for word in words[2 + content :])
        yield Method(f"{class_name}.{words[1]}", class_id, int(words[0]), content, fields)


METHODS = tuple(_read(_TABLE))
BY_NAME = {method.name: method for method in METHODS}
BY_ID = {(method.class_id, method.method_id): method for method in METHODS}

# Methods that only a server sends. basic.ack, basic.nack and basic.cancel are sent by both sides.
SERVER_ONLY = frozenset(
    name
    for name in BY_NAME
    if name.endswith("-ok") and name not in ("connection.start-ok", "connection.secure-ok",
                                             "connection.tune-ok", "connection.close-ok",
                                             "channel.close-ok", "channel.flow-ok")
) | {"connection.start", "connection.secure", "connection.tune", "connection.blocked",
     "connection.unblocked", "basic.return", "basic.deliver", "basic.get-empty"}
