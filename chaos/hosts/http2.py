"""Encodes gRPC calls as HTTP/2 frames (RFC 9113, RFC 7541), without a gRPC library."""

_HEADERS, _SETTINGS, _DATA, _PING, _GOAWAY, _CONTINUATION = 1, 4, 0, 6, 7, 9
_END_HEADERS, _END_STREAM = 4, 1


def _frame(kind, flags, stream, payload):
    return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload


def _text(text):
    return bytes([len(text)]) + text.encode()


_PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + _frame(_SETTINGS, 0, 0, b"")


def endless_headers(first, further):
    """Returns all data that a client sends on a new connection for one block of headers in these parts, without its end."""
    return _PREFACE + _frame(_HEADERS, 0, 1, first) + b"".join(_frame(_CONTINUATION, 0, 1, part) for part in further)


def goodbyes(count):
    """Returns all data that a client sends on a new connection to report an error this many times."""
    return _PREFACE + _frame(_GOAWAY, 0, 0, (1).to_bytes(8, "big")) * count


def ping(eight_bytes):
    """Returns a frame whose answer repeats these bytes."""
    return _frame(_PING, 0, 0, eight_bytes)


def calls(paths, message):
    """Returns all data that a client sends on a new connection for calls of these methods, each with one message."""
    said = [_PREFACE]
    for number, path in enumerate(paths):
        headers = {":method": "POST", ":scheme": "http", ":path": path, ":authority": "node",
                   "te": "trailers", "content-type": "application/grpc"}
        block = b"".join(b"\0" + _text(name) + _text(value) for name, value in headers.items())
        stream = 2 * number + 1
        said += [_frame(_HEADERS, _END_HEADERS, stream, block),
                 _frame(_DATA, _END_STREAM, stream, b"\0" + len(message).to_bytes(4, "big") + message)]
    return b"".join(said)
