"""Options in scenario files: which values they take, and what is wrong with a value."""

import difflib
import re

_UNITS = {"ms": 0.001, "s": 1, "m": 60, "h": 3600}


def seconds(text):
    """Returns the seconds of a duration such as "500ms", "10s", "5m" or "1h"."""
    found = re.fullmatch(r"(\d+(?:\.\d+)?)\s*(ms|s|m|h)", str(text).strip())
    if not found:
        raise ValueError(f"{text!r} is not a duration; write it like \"500ms\", \"10s\" or \"5m\"")
    return float(found[1]) * _UNITS[found[2]]


def near(word, known):
    """Returns "; did you mean 'x'?" or the list of known words."""
    close = difflib.get_close_matches(str(word), known, 1)
    if close:
        return f"; did you mean '{close[0]}'?"
    return f"; possible: {', '.join(sorted(known))}" if known else ""


class Option:
    """A value with a default. `read` returns the value, or raises ValueError with what would be right."""

    form = ""  # What a user may write.

    def __init__(self, default, explanation):
        self.default, self.explanation = default, explanation

    def read(self, value):
        raise NotImplementedError


class Duration(Option):
    form = "a duration"

    def read(self, value):
        return seconds(value)


class Count(Option):
    """An integer that is at least 0."""

    form = "a number"

    def __init__(self, default, explanation, at_least=0):
        super().__init__(default, explanation)
        self._at_least = at_least

    def read(self, value):
        if not isinstance(value, int) or isinstance(value, bool) or value < self._at_least:
            raise ValueError(f"{value!r} is not a whole number from {self._at_least} on")
        return value


class Flag(Option):
    form = "true | false"

    def read(self, value):
        if not isinstance(value, bool):
            raise ValueError(f"{value!r} is neither true nor false")
        return value


class Share(Option):
    form = "0.0 to 1.0"

    def read(self, value):
        if not isinstance(value, (int, float)) or not 0 <= value <= 1:
            raise ValueError(f"{value!r} is not a number from 0 to 1, such as 0.1")
        return float(value)


class Amount(Option):
    form = "a number above 0"

    def read(self, value):
        if not isinstance(value, (int, float)) or isinstance(value, bool) or value <= 0:
            raise ValueError(f"{value!r} is not a number above 0, such as 0.5")
        return float(value)


class Choice(Option):
    """One of a few words, each with its explanation."""

    def __init__(self, default, explanation, choices):
        super().__init__(default, explanation)
        self.choices = choices
        self.form = " | ".join(choices)

    def read(self, value):
        if value not in self.choices:
            raise ValueError(f"{value!r} is not possible{near(value, list(self.choices))}")
        return value


class Text(Option):
    form = "a text"

    def read(self, value):
        if not isinstance(value, str):
            raise ValueError(f"{value!r} is not a text in quotes")
        return value


class Texts(Option):
    form = "a list of texts"

    def read(self, value):
        if not isinstance(value, list) or not all(isinstance(each, str) for each in value):
            raise ValueError(f"{value!r} is not a list of texts, such as [\"n0\", \"n1\"]")
        return value
