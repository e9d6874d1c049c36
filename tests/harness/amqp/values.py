"""Parses values in scripts, and compares expected with received values.

  5  5l  5b  "text"  word  true  1.5  1.5f  null  time 5  bytes "..."  decimal 2 314
  [1, "two"]  {name: "value", other: [..]}       arrays and tables
  "ab"*1000                                      a repeated text
  0x0a0b                                         bytes in hexadecimal

The suffix of an integer is its field type in a table (default I): b B s u i l. Elsewhere, it has no
meaning. Expected values can also be:

  *              any value
  $name          any value at first, then an equal one
  "text"...      a text that starts with this
  {a: 1, ...}    a table with at least these fields
  5..7           an integer in this range
"""

import re
import dataclasses

from tests.harness.amqp.wire import Value


class Syntax(Exception):
    """A script contains a syntax error."""


@dataclasses.dataclass(frozen=True)
class Any:
    def __str__(self):
        return "*"


@dataclasses.dataclass(frozen=True)
class Variable:
    name: str

    def __str__(self):
        return f"${self.name}"


@dataclasses.dataclass(frozen=True)
class Prefix:
    text: object

    def __str__(self):
        return f"{show(self.text)}..."


@dataclasses.dataclass(frozen=True)
class Range:
    low: int
    high: int

    def __str__(self):
        return f"{self.low}..{self.high}"


@dataclasses.dataclass(frozen=True)
class Repeated:
    text: object
    times: int


_REST = "..."  # This key in an expected table allows additional fields.

_TOKEN = re.compile(
    r'\s*(?:(?P<text>"(?:\\.|[^"\\])*")|(?P<range>-?\d+\.\.\d+)|(?P<hex>0x[0-9a-fA-F]*)(?![\w.])'
    r"|(?P<real>-?\d+\.\d+)(?P<realkind>[fd]?)(?![\w.-])"
    r"|(?P<int>-?\d+)(?P<kind>[bBsuiIl]?)(?![\w.:/-])"
    r"|\$(?P<var>\w+)|(?P<rest>\.\.\.)|(?P<word>[\w./@#%+-]+)|(?P<mark>[][{}:,=|*<>]))"
)
_ESCAPES = {"n": "\n", "t": "\t", "0": "\0", "r": "\r"}


def _unquote(token):
    def one(match):
        what = match.group(1)
        if what.startswith("x"):
            return chr(int(what[1:], 16))
        return _ESCAPES.get(what, what)

    # \xNN is a single byte. It is represented as by the error handler that wire.py uses for
    # decoding.
    text = re.sub(r"\\(x[0-9a-fA-F]{2}|.)", one, token[1:-1])
    return text if text.isascii() or "\\x" not in token else _as_bytes(text)


def _as_bytes(text):
    return text.encode("latin-1").decode("utf-8", "surrogateescape")


class Tokens:
    """The tokens of a line."""

    def __init__(self, line):
        self._found = []
        at = 0
        line = line.rstrip()
        while at < len(line):
            match = _TOKEN.match(line, at)
            if not match:
                raise Syntax(f"invalid syntax: {line[at:].strip()}")
            self._found.append(match)
            at = match.end()
        self._at = 0

    def more(self):
        return self._at < len(self._found)

    def peek(self, ahead=0):
        at = self._at + ahead
        return self._found[at].group().strip() if at < len(self._found) else ""

    def glued(self):
        """True if there is no space between the last token and the next one."""
        return self.more() and not self._found[self._at].group()[0].isspace()

    def next(self):
        if not self.more():
            raise Syntax("the line ends too early")
        self._at += 1
        return self._found[self._at - 1]

    def word(self):
        return self.next().group().strip()

    def skip(self, text):
        if self.peek() != text:
            return False
        self._at += 1
        return True

    def want(self, text):
        if not self.skip(text):
            raise Syntax(f"'{text}' is expected, not '{self.peek()}'")


def _text(tokens, token):
    text = _unquote(token)
    if tokens.peek() == "*" and tokens.glued() and re.fullmatch(r"\d+", tokens.peek(1)):
        tokens.next()
        return text * int(tokens.word())
    if tokens.peek() == "*" and tokens.glued() and tokens.peek(1).startswith("$"):
        tokens.next()
        return Repeated(text, Variable(tokens.word()[1:]))
    if tokens.peek() == "..." and tokens.glued():
        tokens.next()
        return Prefix(text)
    return text


def parse(tokens, typed=False):
    """Parses the next value. With `typed`, returns a Value, for a field of a table."""

    def of(kind, data):
        return Value(kind, data) if typed else data

    match = tokens.next()
    found = match.groupdict()
    if found["text"]:
        return of("S", _text(tokens, found["text"]))
    if found["range"]:
        low, high = found["range"].split("..")
        return of("I", Range(int(low), int(high)))
    if found["hex"]:
        return of("x", bytes.fromhex(found["hex"][2:]))
    if found["real"]:
        return of(found["realkind"] or "d", float(found["real"]))
    if found["int"]:
        return of(found["kind"] or "I", int(found["int"]))
    if found["var"]:
        return Variable(found["var"])
    if found["mark"] == "*":
        return Any()
    if found["mark"] == "[":
        items = []
        while not tokens.skip("]"):
            items.append(parse(tokens, typed=True))
            tokens.skip(",")
        return of("A", items)
    if found["mark"] == "{":
        fields = _fields(tokens)
        return of("F", fields)
    return _word(match.group().strip(), tokens, of)


def _fields(tokens):
    fields = {}
    while not tokens.skip("}"):
        match = tokens.next()
        name = _unquote(match["text"]) if match["text"] else match.group().strip()
        if name != _REST:
            tokens.want(":")
            fields[name] = parse(tokens, typed=True)
        else:
            fields[_REST] = None
        tokens.skip(",")
    return fields


def _word(word, tokens, of):
    if word in ("true", "false"):
        return of("t", word == "true")
    if word == "null":
        return of("V", None)
    if word == "time":
        return Value("T", parse(tokens))
    if word == "bytes":
        data = parse(tokens)
        return Value("x", data if isinstance(data, bytes) else data.encode())
    if word == "decimal":
        return Value("D", (parse(tokens), parse(tokens)))
    if re.fullmatch(r"[][{}:,=|<>]|\.\.\.", word):
        raise Syntax(f"'{word}' is not a value")
    return of("S", word)


def fill(value, variables):
    """Returns the value to send, with variables replaced."""
    if isinstance(value, Variable):
        if value.name not in variables:
            raise Syntax(f"${value.name} is not bound yet")
        return variables[value.name]
    if isinstance(value, Repeated):
        return value.text * fill(value.times, variables)
    if isinstance(value, Value):
        return Value(value.kind, fill(value.data, variables))
    if isinstance(value, list):
        return [_typed(fill(item, variables)) for item in value]
    if isinstance(value, dict):
        return {name: _typed(fill(item, variables)) for name, item in value.items()}
    if isinstance(value, str):
        return re.sub(r"\$\{(\w+)\}", lambda m: _said(m.group(1), variables), value)
    if isinstance(value, (Any, Prefix, Range)):
        raise Syntax(f"{value} cannot be sent")
    return value


def _typed(item):
    if isinstance(item, (Value, type(None))):
        return item
    return Value("S" if isinstance(item, str) else "l", item)


def _said(name, variables):
    if name not in variables:
        raise Syntax(f"${name} is not bound yet")
    return str(plain(variables[name]))


def plain(value):
    return value.data if isinstance(value, Value) else value


def matches(expected, seen, variables):
    """Returns True if `seen` matches `expected`. Stores values of new variables."""
    if isinstance(expected, Any):
        return True
    if isinstance(expected, Variable):
        if expected.name in variables:
            return plain(variables[expected.name]) == plain(seen)
        variables[expected.name] = seen
        return True
    if isinstance(expected, Value):
        if not isinstance(seen, Value) or expected.kind != seen.kind:
            return isinstance(expected.data, (Any, Range)) and matches(
                expected.data, plain(seen), variables)
        return matches(expected.data, seen.data, variables)
    if isinstance(expected, Prefix):
        return isinstance(seen, str) and seen.startswith(fill(expected.text, variables))
    if isinstance(expected, Range):
        return isinstance(seen, int) and expected.low <= seen <= expected.high
    if isinstance(expected, Repeated):
        expected = fill(expected, variables)
    if isinstance(expected, dict):
        return _table_matches(expected, seen, variables)
    if isinstance(expected, list):
        return (isinstance(seen, list) and len(expected) == len(seen)
                and all(matches(e, s, variables) for e, s in zip(expected, seen)))
    if isinstance(expected, str):
        return fill(expected, variables) == seen
    return expected == seen


def _table_matches(expected, seen, variables):
    if not isinstance(seen, dict):
        return False
    names = set(expected) - {_REST}
    if not names <= set(seen) or (_REST not in expected and names != set(seen)):
        return False
    return all(matches(expected[name], seen[name], variables) for name in names)


_SUFFIX = {"I": "", "t": "", "S": "", "F": "", "A": "", "V": "", "d": ""}
_WORDS = {"T": "time ", "D": "decimal ", "x": "bytes "}


def _escaped(character):
    if character in '"\\':
        return "\\" + character
    if character.isprintable():
        return character
    code = ord(character)
    return f"\\x{code - 0xDC00 if 0xDC80 <= code <= 0xDCFF else code:02x}"


def show(value):
    """Returns the value in the syntax of scripts."""
    if isinstance(value, Value):
        return _WORDS.get(value.kind, "") + show(value.data) + (
            "" if value.kind in _WORDS else _SUFFIX.get(value.kind, value.kind))
    if isinstance(value, bool):
        return "true" if value else "false"
    if value is None:
        return "null"
    if isinstance(value, dict):
        return "{" + ", ".join(
            name if name == _REST else f"{name}: {show(item)}" for name, item in value.items()
        ) + "}"
    if isinstance(value, list):
        return "[" + ", ".join(map(show, value)) + "]"
    if isinstance(value, tuple):
        return " ".join(map(show, value))
    if isinstance(value, bytes):
        return "0x" + value.hex() if len(value) <= 80 else f"0x{value[:40].hex()}... ({len(value)})"
    if isinstance(value, str):
        shown = value if len(value) <= 300 else f"{value[:200]}... ({len(value)} characters)"
        return '"' + "".join(map(_escaped, shown)) + '"'
    return str(value)
