"""Parses scripts into directives and steps. README.md describes the language."""

import dataclasses
import json
import pathlib
import re

from tests.harness.amqp import methods, values
from tests.harness.amqp.values import Syntax, Tokens

_STEP = re.compile(
    r"(?:(?P<connection>[A-Z]\w*)(?:/(?P<first>\d+))?\s+|(?P<second>\d+)\s+)?"
    r"(?P<verb>>|<|channel closed|connection closed|refused|confirmed|nacked|quiet|until|connect|open channel"
    r"|open|close|drop|half-close|any order|repeat|end)(?:\s+(?P<rest>.*))?$"
)
_DIRECTIVE = re.compile(r"(?P<word>needs|define)\s+(?P<rest>.*)$")
_BLOCKS = ("any order", "repeat")


@dataclasses.dataclass
class Message:
    """A method with its arguments and perhaps content; or frame, header, body, raw or heartbeat."""

    name: str
    fields: dict
    properties: object = None  # A dict or Any; None means no content
    body: object = ""
    rest: bool = False  # "...": fields that are not named may have any value
    only: bool = False  # Without its content


@dataclasses.dataclass
class Step:
    line: int
    text: str
    verb: str
    connection: str
    channel: int  # None means the default of the method
    rest: str
    generation: int  # 3 or 4: only for this version of RabbitMQ; 0: for all
    inner: list = dataclasses.field(default_factory=list)


@dataclasses.dataclass
class Script:
    path: pathlib.Path
    about: str
    steps: list
    settings: dict
    definitions: dict  # As in RabbitMQ's definitions file: section -> list of objects
    generation: int = 0  # 4: requires the behavior of RabbitMQ 4
    reason: str = ""

    @property
    def name(self):
        return self.path.stem


def read(path):
    path = pathlib.Path(path)
    script = Script(path, "", [], {}, {})
    open_blocks = [script.steps]
    for number, raw in enumerate(path.read_text().split("\n"), start=1):
        line = raw.strip()
        if line.startswith("#"):
            script.about = script.about or line.lstrip("# ")
        elif line:
            try:
                _line(script, open_blocks, number, line)
            except (Syntax, ValueError) as error:
                raise Syntax(f"{path}:{number}: {error}") from None
    if len(open_blocks) != 1:
        raise Syntax(f"{path}: a block has no end")
    if not script.about:
        raise Syntax(f"{path}: the first comment says what the script shows; there is none")
    return script


def _line(script, open_blocks, number, line):
    directive = _DIRECTIVE.match(line)
    if directive:
        _directive(script, directive["word"], directive["rest"])
        return
    step = _step(number, line)
    if step.verb == "end":
        if len(open_blocks) == 1:
            raise Syntax("there is nothing to end")
        open_blocks.pop()
        return
    open_blocks[-1].append(step)
    if step.verb in _BLOCKS:
        open_blocks.append(step.inner)


def _directive(script, word, rest):
    if word == "define":
        section, _, text = rest.partition(" ")
        script.definitions.setdefault(section, []).append(json.loads(text))
        return
    what, _, text = rest.partition(" ")
    if what == "setting":
        key, _, value = text.partition("=")
        script.settings[key.strip()] = value.strip()
    elif what == "rabbitmq":
        generation, _, reason = text.partition(":")
        script.generation, script.reason = int(generation.split(".")[0]), reason.strip()
    else:
        raise Syntax("needs setting KEY = VALUE, or needs rabbitmq 4: REASON")


def _step(number, line):
    generation, text = 0, line
    if text.startswith("@"):
        generation, text = int(text[1]), text[2:].strip()
    match = _STEP.match(text)
    if not match:
        raise Syntax(f"no step is written so: {text}")
    channel = match["first"] or match["second"]
    if match["verb"] in "<>":
        message(match["rest"] or "")  # Reports syntax errors before the script starts.
    return Step(number, line, match["verb"], match["connection"] or "A",
                None if channel is None else int(channel), match["rest"] or "", generation)


def message(text):
    """Parses the text after > or <."""
    tokens = Tokens(text)
    only = tokens.skip("only")
    name = tokens.word()
    if name == "raw" or name == "body" or name == "frame":
        parts = []
        while tokens.more():
            parts.append(values.parse(tokens))
        return Message(name, {"parts": parts})
    if name in ("eof", "heartbeat"):
        return Message(name, {})
    if name not in methods.BY_NAME and name not in ("header", "content"):
        raise Syntax(f"there is no method {name}")
    found = Message(name, {}, only=only)
    known = dict(methods.BY_NAME[name].fields) if name in methods.BY_NAME else {
        "class": "short", "size": "longlong"}
    found.fields, found.rest = _pairs(tokens, known, bits=known)
    if name == "content" or (name in methods.BY_NAME and methods.BY_NAME[name].has_content):
        found.properties = {}
    while tokens.skip("|"):
        _segment(tokens, found)
    if tokens.more():
        raise Syntax(f"too much: {tokens.peek()}")
    return found


def _segment(tokens, found):
    """Parses properties or a body. The first token shows which of them it is."""
    if tokens.peek() == "*":
        tokens.next()
        found.properties = values.Any()
    elif tokens.peek().startswith(('"', "0x", "$")):
        found.body = values.parse(tokens)
    else:
        found.properties, _ = _pairs(tokens, dict(methods.PROPERTIES), bits={})


def _pairs(tokens, known, bits):
    """Parses `field=value ...` up to the next segment; a bit needs no value. Returns (fields, True
    if they end with "...")."""
    fields = {}
    while tokens.more() and tokens.peek() != "|":
        name = tokens.word()
        if name == "...":
            return fields, True
        if name not in known:
            raise Syntax(f"there is no field {name}; there are: {', '.join(known)}")
        if tokens.skip("="):
            fields[name] = values.parse(tokens)
        elif bits.get(name) == "bit":
            fields[name] = True
        else:
            raise Syntax(f"{name} needs a value")
    return fields, False


def settings(text):
    """Parses `key=value ...` with any keys."""
    tokens, found = Tokens(text), {}
    while tokens.more():
        name = tokens.word()
        tokens.want("=")
        found[name] = values.parse(tokens)
    return found
